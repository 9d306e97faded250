#include "gossip/sync/send/pages.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/floors/give.h"
#include "gossip/floors/prune.h"
#include "gossip/history/departure.h"
#include "gossip/history/issued.h"
#include "gossip/members/holdings.h"
#include "gossip/members/lacks.h"
#include "gossip/state/museum.h"
#include "gossip/state/outbox.h"
#include "gossip/state/rtt.h"
#include "gossip/sync/send/flow.h"

constexpr int WINDOW_MAX = 64;       /* One request names its chunks in a mask of this many bits. */
constexpr int WIDE_WINDOW_MAX = 256; /* The window for large pages, which takes several requests. */
constexpr int WINDOW_MIN = 8;
constexpr int ATTEMPTS_MAX = 20;
/* We give up sooner on the first page of a floor: no work is lost yet, and another peer may
 * answer. */
constexpr int FIRST_ATTEMPTS_MAX = 4;
constexpr int OFFERED_MAX = 4;
/* After a peer asks for a page of our floor, we do not prune for this long, so that its pages
 * fit together. */
constexpr int STILL_PERIODS = 10;
/* To write a page costs about as much as to read so many bytes of events. */
constexpr int FLOOR_PAGE_COST = 65536;
constexpr int VALUES_PAGE_COST = 1 << 20;

struct offered_page {
    uint32_t peer;
    uint64_t request;
    uint64_t used_ms;
    uint8_t hash[GOSSIP_HASH_SIZE];
    struct writer page; /* Empty: there is none. */
};

static size_t chunks_of(size_t size)
{
    return (size + PAGE_CHUNK - 1) / PAGE_CHUNK;
}

static size_t chunk_size(size_t size, size_t chunk)
{
    return chunk + 1 < chunks_of(size) ? PAGE_CHUNK : size - chunk * PAGE_CHUNK;
}

/* ---- Asking. ---- */

void fetch_start(const struct gossip_node *node, uint32_t peer, struct fetch *fetch)
{
    *fetch = (struct fetch){
        .peer = peer, .boot_id = node->peers.items[peer]->boot_id, .window = WINDOW_MAX / 2};
}

void fetch_clear(struct fetch *fetch)
{
    free(fetch->bytes);
    fetch->bytes = nullptr;
    fetch->state = FETCH_IDLE;
    memset(fetch->has, 0, sizeof(fetch->has));
}

void fetch_page(struct gossip_node *node, struct fetch *fetch, const struct query *query,
                uint64_t pause_ms)
{
    fetch_clear(fetch);
    fetch->state = FETCH_ASKING;
    fetch->request = random_below(&node->random, UINT64_MAX);
    fetch->query = *query;
    fetch->due_ms = node->now_ms + pause_ms;
    fetch->attempts = fetch->awaited = 0;
}

static bool is_large(const struct query *query)
{
    return query->kind == QUERY_LINKS || query->kind == QUERY_BARE || query->is_packed;
}

/* The window of large pages doubles until the first loss. */
static void adapt_window(struct fetch *fetch)
{
    unsigned most = is_large(&fetch->query) ? WIDE_WINDOW_MAX : WINDOW_MAX;

    if (fetch->awaited > fetch->window / 2 && fetch->window > WINDOW_MIN)
        fetch->window /= 2;
    else if (fetch->awaited == 0)
        fetch->window += is_large(&fetch->query) && !fetch->has_lost ? fetch->window : 1;
    if (fetch->window > most)
        fetch->window = most;
    fetch->has_lost = fetch->has_lost || fetch->awaited > fetch->window / 4;
}

/* Sends one request for the missing chunks among the WINDOW_MAX from first on, as far as the window
 * allows. */
static int ask_from(struct gossip_node *node, struct fetch *fetch, size_t first, size_t count)
{
    uint8_t bytes[GOSSIP_PLAIN_MAX - 1];
    struct writer message = {bytes, sizeof(bytes), 0, false};
    uint64_t wanted = 0;

    for (size_t i = 0; i < WINDOW_MAX && first + i < count && fetch->awaited < fetch->window; i++) {
        wanted |= (uint64_t)!fetch->has[first + i] << i;
        fetch->awaited += !fetch->has[first + i];
    }
    write_fixed(&message, fetch->request, 8);
    write_fixed(&message, first, 2);
    write_fixed(&message, wanted, 8);
    query_write(&fetch->query, &message);
    return wanted == 0 ? GOSSIP_OK
                       : node_send(node, fetch->peer, MESSAGE_PAGE_ASK, bytes, message.size);
}

static int ask(struct gossip_node *node, struct fetch *fetch)
{
    size_t count = fetch->bytes == nullptr ? WIDE_WINDOW_MAX : chunks_of(fetch->size);
    size_t first = 0;
    int error;

    adapt_window(fetch);
    while (fetch->has[first])
        first++;
    fetch->awaited = 0;
    fetch->attempts++;
    fetch->due_ms = node->now_ms + fetch->attempts * peer_patience(node->peers.items[fetch->peer]);
    do {
        error = ask_from(node, fetch, first, count);
        first += WINDOW_MAX;
    } while (error >= 0 && is_large(&fetch->query) && first < count);
    return error;
}

int fetch_time(struct gossip_node *node, struct fetch *fetch)
{
    bool is_first = fetch->query.kind == QUERY_AUTHORS && fetch->query.after.size == 0 &&
                    fetch->bytes == nullptr;
    const struct peer *peer;

    if (fetch_deadline(fetch) > node->now_ms)
        return GOSSIP_OK;
    peer = node->peers.items[fetch->peer];
    if (peer->state == GOSSIP_PEER_ALIVE && peer->boot_id == fetch->boot_id &&
        fetch->attempts < (is_first ? FIRST_ATTEMPTS_MAX : ATTEMPTS_MAX))
        return ask(node, fetch);
    fetch->state = FETCH_FAILED;
    return GOSSIP_OK;
}

void fetch_persist(const struct gossip_node *node, struct fetch *fetch)
{
    if (fetch->attempts > ATTEMPTS_MAX / 2)
        fetch->attempts = ATTEMPTS_MAX / 2;
    if (node->peers.items[fetch->peer]->state != GOSSIP_PEER_ALIVE)
        fetch->due_ms = node->now_ms + node->options.period_ms;
}

uint64_t fetch_deadline(const struct fetch *fetch)
{
    return fetch->state == FETCH_ASKING ? fetch->due_ms : UINT64_MAX;
}

enum gossip_verdict fetch_receive(struct gossip_node *node, struct fetch *fetch, uint32_t peer,
                                  struct reader message, int *ret_error)
{
    uint64_t request = read_fixed(&message, 8);
    const uint8_t *hash = read_bytes(&message, PAGE_HASH_SIZE);
    size_t size = (size_t)read_fixed(&message, 4);
    size_t chunk = (size_t)read_fixed(&message, 2);

    if (message.failed || size == 0 || size > PAGE_MAX || chunk >= chunks_of(size) ||
        message.size - message.offset != chunk_size(size, chunk))
        return GOSSIP_DATAGRAM_MALFORMED;
    if (fetch->state != FETCH_ASKING || fetch->peer != peer || fetch->request != request ||
        fetch->boot_id != node->peers.items[peer]->boot_id)
        return GOSSIP_DATAGRAM_UNASKED;
    if (fetch->bytes == nullptr) {
        fetch->bytes = malloc(size);
        fetch->size = size;
        fetch->missing = chunks_of(size);
        memcpy(fetch->hash, hash, PAGE_HASH_SIZE);
    }
    if (fetch->bytes == nullptr)
        return no_room(GOSSIP_ERR_NOMEM, ret_error);
    if (size != fetch->size || memcmp(hash, fetch->hash, PAGE_HASH_SIZE) != 0) {
        fetch->state = FETCH_FAILED; /* The peer has written the page again, and it has changed. */
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    if (fetch->has[chunk])
        return GOSSIP_DATAGRAM_DUPLICATE;
    memcpy(fetch->bytes + chunk * PAGE_CHUNK, message.data + message.offset,
           chunk_size(size, chunk));
    fetch->has[chunk] = true;
    fetch->attempts = 0;
    fetch->awaited -= fetch->awaited > 0;
    fetch->due_ms =
        node->now_ms + (fetch->awaited == 0 ? 0 : peer_patience(node->peers.items[peer]));
    if (--fetch->missing == 0)
        fetch->state = FETCH_WHOLE;
    return GOSSIP_DATAGRAM_ACCEPTED;
}

static int charge(struct gossip_node *node, const struct budget_origin *origin,
                  const uint8_t *author, uint64_t count, size_t size)
{
    int takes = budget_takes_events(node, origin, author, GOSSIP_COUNTER_MAX);

    if (takes < 0)
        return takes;
    budget_note_events(node, origin, count, size);
    return !takes;
}

int fetch_charge_giver(struct gossip_node *node, const struct fetch *fetch, size_t size)
{
    const struct certificate *giver = &node->peers.items[fetch->peer]->certificate;

    return charge(node, &(struct budget_origin){giver->key, fetch->peer, node->wall_ms},
                  giver->node, 0, size);
}

int fetch_charge(struct gossip_node *node, const struct fetch *fetch, const struct page_item *item)
{
    struct excerpt excerpt;
    bool is_excerpt = excerpt_read(item->bytes, item->size, &excerpt);
    uint32_t number;

    assert(is_excerpt);
    number = authors_find(&node->authors, excerpt.author);
    if (number == NO_AUTHOR)
        return fetch_charge_giver(node, fetch, item->size);
    return charge(node,
                  &(struct budget_origin){node->authors.items[number]->stored.key, fetch->peer,
                                          frame_time_ms(&excerpt.frame)},
                  excerpt.author, 1, excerpt.body_size);
}

/* ---- Answering. ---- */

void pages_clear(struct gossip_node *node)
{
    for (size_t i = 0; node->pages != nullptr && i < OFFERED_MAX; i++)
        free(node->pages[i].page.data);
    free(node->pages);
}

/* The page of this peer, or else the one that was not used for the longest time. */
static struct offered_page *place_for(struct gossip_node *node, uint32_t peer)
{
    struct offered_page *oldest = node->pages;

    for (size_t i = 0; i < OFFERED_MAX; i++) {
        if (node->pages[i].peer == peer)
            return &node->pages[i];
        if (node->pages[i].used_ms < oldest->used_ms)
            oldest = &node->pages[i];
    }
    return oldest;
}

/* Leaves the page empty if there is none to give. */
static int write_page(struct gossip_node *node, const struct query *query,
                      struct offered_page *offered)
{
    bool is_of_floor = query_is_of_floor(query);
    struct writer *page = &offered->page;
    size_t read = query->kind == QUERY_LIST_HASH ? (LIST_HASH_PAGES - 1) * VALUES_PAGE_COST : 0;
    const struct peer *peer = node->peers.items[offered->peer];
    int error;

    if (peer->has_left)
        error = give_departure(node, departure_find(node, peer->certificate.key), page);
    else if (is_of_floor && query->is_packed)
        error = give_packed_page(node, query, page, &read);
    else
        error = give_page(node, query, page);
    budget_note_read(node, offered->peer,
                     (read > page->size ? read : page->size) +
                         (is_of_floor ? FLOOR_PAGE_COST : VALUES_PAGE_COST));
    if (error < 0 || page->size > PAGE_MAX) {
        page->size = 0;
        return error == GOSSIP_ERR_NOT_FOUND || error == GOSSIP_ERR_INDEXING ? GOSSIP_OK : error;
    }
    if (is_of_floor && holdings_hold(node, peer) != GOSSIP_HOLD_NONE)
        prune_wait(node, node_periods(node, STILL_PERIODS));
    node->crypto->hash(offered->hash, &(struct gossip_piece){page->data, page->size}, 1);
    return GOSSIP_OK;
}

static int send_chunk(struct gossip_node *node, const struct offered_page *offered, size_t chunk)
{
    uint8_t bytes[GOSSIP_PLAIN_MAX - 1];
    struct writer message = {bytes, sizeof(bytes), 0, false};

    write_fixed(&message, offered->request, 8);
    write_bytes(&message, offered->hash, PAGE_HASH_SIZE);
    write_fixed(&message, offered->page.size, 4);
    write_fixed(&message, chunk, 2);
    write_bytes(&message, offered->page.data + chunk * PAGE_CHUNK,
                chunk_size(offered->page.size, chunk));
    budget_note_read(node, offered->peer, message.size);
    return flow_add_chunk(node, node->peers.items[offered->peer], offered->request + chunk,
                          (struct wire_bytes){bytes, message.size});
}

/* Only the owner of an author gets the events behind its cut. */
static bool may_ask(const struct gossip_node *node, const struct peer *peer,
                    const struct query *query)
{
    const struct author *author = query->kind != QUERY_BRANCH || query->after.size == 0
                                      ? nullptr
                                      : authors_get(&node->authors, place_author(&query->after));

    if (peer->has_left)
        return query->kind == QUERY_AUTHORS && !MUSEUM(NEVER_TOLD);
    if (query->kind == QUERY_AUTHORS &&
        (holdings_is_too_old(peer) || holdings_must_tell_version(node, peer)))
        return false; /* It could misread our floor, and bring old values back. */
    return author == nullptr ||
           memcmp(author->stored.key, peer->certificate.key, GOSSIP_KEY_SIZE) == 0;
}

enum gossip_verdict pages_answer(struct gossip_node *node, uint32_t peer, struct reader message,
                                 int *ret_error)
{
    uint64_t request = read_fixed(&message, 8);
    size_t first = (size_t)read_fixed(&message, 2);
    uint64_t wanted = read_fixed(&message, 8);
    struct offered_page *offered;
    struct query query;

    if (message.failed ||
        !query_read(message.data + message.offset, message.size - message.offset, &query))
        return GOSSIP_DATAGRAM_MALFORMED;
    if (!may_ask(node, node->peers.items[peer], &query))
        return GOSSIP_DATAGRAM_REFUSED;
    if (!budget_may_answer(node) || !budget_may_read(node, peer))
        return GOSSIP_DATAGRAM_LIMITED;
    if (node->pages == nullptr)
        node->pages = calloc(OFFERED_MAX, sizeof(*node->pages));
    if (node->pages == nullptr)
        return no_room(GOSSIP_ERR_NOMEM, ret_error);
    offered = place_for(node, peer);
    if (offered->page.size == 0 || offered->peer != peer || offered->request != request) {
        free(offered->page.data);
        *offered = (struct offered_page){.peer = peer, .request = request};
        *ret_error = write_page(node, &query, offered);
    }
    offered->used_ms = node->now_ms;
    if (query_is_of_floor(&query) && query.kind != QUERY_AUTHORS)
        lacks_note_page(node, node->peers.items[peer]);
    for (size_t i = 0;
         i < WINDOW_MAX && first + i < chunks_of(offered->page.size) && *ret_error >= 0; i++) {
        if ((wanted >> i & 1) != 0)
            *ret_error = send_chunk(node, offered, first + i);
    }
    return GOSSIP_DATAGRAM_ACCEPTED;
}
