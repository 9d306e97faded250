#include "tests/campaign/rogue.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/base/bytes.h"
#include "gossip/library/read.h"
#include "gossip/library/service.h"
#include "gossip/sync/send/flow.h"
#include "tests/campaign/rogue_state.h"
#include "tests/support/checks.h"

constexpr int ROGUE_PORT = 6001;
constexpr int FLOODED = 16;    /* Events that it writes at once. */
constexpr int PUSHED_MAX = 32; /* Events that it tells at once. */
constexpr int EMPTY_PARTS = 1000000;
constexpr int TOLD_OF = 20; /* Addresses in one message. */
constexpr int RECEIVED = 16;

static const char *const names[WRONGS] = {
    [WRONG_EVENTS] = "events",       [WRONG_EPOCHS] = "epochs",       [WRONG_WAITING] = "waiting",
    [WRONG_SEALS] = "seals",         [WRONG_QUESTIONS] = "questions", [WRONG_CLAIMS] = "claims",
    [WRONG_ADDRESSES] = "addresses", [WRONG_REPLAYS] = "replays",     [WRONG_RECEIPTS] = "receipts",
    [WRONG_FLOORS] = "floors",       [WRONG_ACKS] = "acks",           [WRONG_FORWARDS] = "forwards",
};

const char *world_wrong_name(enum world_wrong wrong)
{
    return names[wrong];
}

static struct rogue *rogue_create(struct world *world, unsigned host)
{
    struct rogue *rogue = room_new(sizeof(*rogue));
    uint8_t seed[GOSSIP_SEED_SIZE];

    rogue->world = world;
    rogue->host = host;
    rogue->wake_ms = UINT64_MAX;
    /* Apart, so that a world with it is otherwise the one without. */
    rogue->lots = (struct splitmix){world->options.seed ^ UINT64_C(0x726f677565)};
    rogue->value_lots = (struct splitmix){~rogue->lots.state};
    rogue_fill(rogue, seed, sizeof(seed));
    rogue->boot_id = splitmix_next(&rogue->lots);
    if (identity_make(world->crypto, world->cluster, "rogue", 0, seed, &rogue->identity) < 0)
        abort(); /* No memory for secrets. */
    rogue->address = (struct gossip_address){.port = ROGUE_PORT};
    rogue->address.ip[10] = 0xff;
    rogue->address.ip[11] = 0xff;
    rogue->address.ip[12] = 10;
    rogue->address.ip[13] = 1;
    rogue->address.ip[15] = 1;
    rogue->ties = room_new(host * sizeof(*rogue->ties));
    if (world->checker != nullptr)
        checker_add_liar(world->checker, host, rogue->identity);
    return rogue;
}

static void rogue_destroy(struct rogue *rogue)
{
    if (rogue->transport != nullptr)
        rogue->transport->ops->close(rogue->transport);
    for (size_t i = 0; i < rogue->author_count; i++)
        rogue_clear_author(&rogue->authors[i]);
    for (size_t i = 0; i < rogue->waiting_count; i++)
        rogue_clear_author(&rogue->waiting[i]);
    free(rogue->authors);
    free(rogue->ties);
    gossip_identity_destroy(rogue->identity);
    free(rogue);
}

void world_go_wrong(struct world *world, const struct world_wrongs *wrongs)
{
    struct rogue *rogue = world->rogue;
    bool is_silent = wrongs->kinds == 0;

    rogue->wrongs = *wrongs;
    rogue->wake_ms = is_silent ? UINT64_MAX : rogue->world->now_ms;
    if (is_silent && rogue->transport != nullptr) {
        rogue->transport->ops->close(rogue->transport);
        rogue->transport = nullptr;
    }
    if (!is_silent && rogue->transport == nullptr) {
        rogue->transport =
            virtual_network_open(rogue->world->network, rogue->host, &rogue->address);
        if (rogue->transport == nullptr)
            abort();
    }
    world_narrate(world, "a member goes wrong: %x, every %" PRIu32 " ms", wrongs->kinds,
                  wrongs->every_ms);
}

void rogue_limit(struct world *world, const struct write_limit *limit)
{
    identity_limit(world->crypto, world->cluster, limit, world->rogue->identity);
}

static uint64_t rogue_due(const struct rogue *rogue)
{
    return rogue->wake_ms;
}

struct rogue_stats rogue_stats(const struct world *world)
{
    return world->rogue != nullptr ? world->rogue->stats : (struct rogue_stats){};
}

static uint64_t below(struct rogue *rogue, uint64_t bound)
{
    return splitmix_below(&rogue->lots, bound);
}

/* One of the nodes that are up, or of all; world->count if there is none. */
static unsigned choose_node(struct rogue *rogue)
{
    const struct world *world = rogue->world;
    unsigned first = (unsigned)below(rogue, world->count);

    for (unsigned i = 0; i < world->count; i++) {
        unsigned node = (first + i) % world->count;

        if (world->nodes[node].state == WORLD_UP)
            return node;
    }
    return world->count;
}

/* Whether node has met it, and so listens to its boxes. */
static bool is_met(const struct rogue *rogue, unsigned node)
{
    const struct gossip *gossip = rogue->world->nodes[node].gossip;

    for (size_t i = 0; i < gossip_peer_count(gossip); i++) {
        struct gossip_peer peer;

        if (host_peer(gossip, i, &peer) == GOSSIP_OK &&
            memcmp(peer.key, rogue->identity->key, GOSSIP_KEY_SIZE) == 0)
            return peer.state == GOSSIP_PEER_ALIVE && address_equal(&peer.address, &rogue->address);
    }
    return false;
}

/* How many events of an author node holds. */
static uint64_t have(const struct rogue *rogue, unsigned node, const uint8_t *id)
{
    const struct authors *authors = &rogue->world->nodes[node].gossip->node->authors;
    uint32_t number = authors_find(authors, id);

    return number == NO_AUTHOR ? 0 : author_have(authors->items[number]);
}

/* The author as which a node writes, and how many events of it that has; false: none is up. */
static bool choose_honest(struct rogue *rogue, struct gossip_author *ret_author)
{
    unsigned node = choose_node(rogue);
    const struct gossip *gossip;

    if (node == rogue->world->count)
        return false;
    gossip = rogue->world->nodes[node].gossip;
    return gossip_author(gossip, gossip_self(gossip), ret_author) == GOSSIP_OK;
}

/* An address of a host at which nobody is; one host has many ports. */
static struct gossip_address foreign_address(struct rogue *rogue)
{
    struct gossip_address address = rogue->address;

    address.ip[13] = 9;
    address.port = (uint16_t)(2000 + below(rogue, 1000));
    return address;
}

/* ---- What it does wrong. ---- */

/* Tells node what it lacks of one of its authors. */
static bool push(struct rogue *rogue, unsigned node)
{
    size_t start = (size_t)below(rogue, rogue->author_count);

    for (size_t i = 0; i < rogue->author_count; i++) {
        const struct rogue_author *author = &rogue->authors[(start + i) % rogue->author_count];
        uint64_t first = have(rogue, node, author->id) + 1;
        uint64_t last = first + PUSHED_MAX - 1;

        if (first > author->count)
            continue;
        rogue_push(rogue, node, author, first, last < author->count ? last : author->count, nullptr,
                   false);
        return true;
    }
    return false;
}

static struct rogue_author *add_epoch(struct rogue *rogue)
{
    rogue->authors = room_for(rogue->authors, &rogue->author_capacity, rogue->author_count + 1,
                              sizeof(*rogue->authors));
    rogue_open_epoch(rogue, &rogue->authors[rogue->author_count]);
    return &rogue->authors[rogue->author_count++];
}

static bool flood(struct rogue *rogue, unsigned node)
{
    struct rogue_author *author = rogue->author_count > 0 ? &rogue->authors[0] : add_epoch(rogue);

    for (unsigned i = 0; i < FLOODED && rogue->published < rogue->wrongs.events_max; i++) {
        rogue_write(rogue, author, rogue->wrongs.size, nullptr);
        rogue->published++;
    }
    return push(rogue, node);
}

static bool open_epoch(struct rogue *rogue, unsigned node)
{
    if (rogue->author_count < rogue->wrongs.epochs_max)
        rogue_write(rogue, add_epoch(rogue), 1, nullptr);
    return rogue->author_count > 0 && push(rogue, node);
}

/* An event that waits for one which nobody will ever write. Each is of an epoch of its own. */
static struct rogue_author *write_waiting(struct rogue *rogue)
{
    struct rogue_author *author;
    uint8_t nobody[GOSSIP_ID_SIZE];

    if (rogue->waiting_count == ROGUE_WAITING)
        return &rogue->waiting[below(rogue, ROGUE_WAITING)];
    author = &rogue->waiting[rogue->waiting_count++];
    rogue_fill(rogue, nobody, sizeof(nobody));
    rogue_open_epoch(rogue, author);
    rogue_write(rogue, author, rogue->wrongs.size, nobody);
    return author;
}

static bool tell_waiting(struct rogue *rogue, unsigned node)
{
    rogue_push(rogue, node, write_waiting(rogue), 1, 1, nullptr, false);
    return true;
}

/* An event that it has not sealed, or says is somebody else's. */
static bool forge(struct rogue *rogue, unsigned node)
{
    const struct rogue_author *author = write_waiting(rogue);
    struct gossip_author honest;
    bool as_honest = below(rogue, 2) == 0 && choose_honest(rogue, &honest);

    rogue_push(rogue, node, author, 1, 1, as_honest ? honest.id : nullptr, true);
    return true;
}

/* Small questions with long answers. */
static bool ask(struct rogue *rogue, unsigned node)
{
    struct gossip_author honest;
    uint8_t message[GOSSIP_PLAIN_MAX];

    if (!choose_honest(rogue, &honest) || honest.have == 0)
        return false;
    if (below(rogue, 2) == 0) {
        struct wire_pull pull = {.events = UINT32_MAX, .want_count = GOSSIP_WANTS_MAX};

        pull.request = splitmix_next(&rogue->lots) >> 2;
        for (size_t i = 0; i < pull.want_count; i++)
            pull.wants[i] = (struct wire_want){honest.id, .first = 1, .last = honest.have};
        rogue_say(rogue, node, MESSAGE_PULL, message,
                  wire_encode_pull(&pull, message, sizeof(message) - 1));
    } else {
        uint8_t seq[8];
        struct wire_hashes_ask hashes = {honest.id, {seq, sizeof(seq)}, .branch = true};

        put_fixed(seq, 1 + below(rogue, honest.have), sizeof(seq));
        rogue_say(rogue, node, MESSAGE_HASHES_ASK, message,
                  wire_encode_hashes_ask(&hashes, message, sizeof(message) - 1));
    }
    return true;
}

static void pull_all(struct rogue *rogue, unsigned node, const struct gossip_author *honest)
{
    struct wire_pull pull = {.events = FLOW_PULL_EVENTS, .want_count = GOSSIP_WANTS_MAX};
    uint8_t message[GOSSIP_PLAIN_MAX];

    pull.request = rogue->ties[node].pulled = 1 + (splitmix_next(&rogue->lots) >> 2);
    for (size_t i = 0; i < pull.want_count; i++)
        pull.wants[i] = (struct wire_want){honest->id, .first = 1, .last = honest->have};
    rogue_say(rogue, node, MESSAGE_PULL, message,
              wire_encode_pull(&pull, message, sizeof(message) - 1));
}

static bool ack_falsely(struct rogue *rogue, unsigned node)
{
    const struct rogue_tie *tie = &rogue->ties[node];
    struct ack ack = {.asks = true, .request = tie->pulled, .size = ACK_BITS_MOST / 8};
    uint8_t message[GOSSIP_PLAIN_MAX];
    struct gossip_author honest;
    uint64_t lot = below(rogue, 64);

    if (!choose_honest(rogue, &honest) || honest.have == 0)
        return false;
    if (tie->pulled == 0 || lot == 0) {
        pull_all(rogue, node, &honest);
    } else if (lot % 4 == 1) {
        rogue_fill(rogue, message, 400);
        rogue_say(rogue, node, MESSAGE_PIECE, message + 400,
                  piece_write(message, 400, (unsigned)below(rogue, PIECES_MAX), PIECES_MAX,
                              message + 400));
    } else if (lot % 4 == 2) {
        memset(message, 0xff, 400);
        memcpy(message + 4, world_gossip(rogue->world, node)->node->records.hash, 8);
        message[12] = message[13] = 0; /* No hops, no authors. */
        rogue_say(rogue, node, MESSAGE_REPORT_ASK, message, 400);
    } else {
        ack.greatest = tie->heard + below(rogue, 4);
        /* It may ack all but one box in eight, so that the node keeps those. */
        memset(ack.bits, (int[]){0, 0xff, 0xff, 0x7f}[below(rogue, 4)], sizeof(ack.bits));
        rogue_say(rogue, node, MESSAGE_ACK, message, ack_write(&ack, message));
    }
    return true;
}

/* Claims to have the next event of somebody else; when it is asked for that, it sends parts in
 * which there is nothing. */
static bool claim(struct rogue *rogue, unsigned node)
{
    struct rogue_tie *tie = &rogue->ties[node];
    struct gossip_author honest;
    bool any = false;

    if (tie->is_asked && choose_honest(rogue, &honest)) {
        uint8_t entry[GOSSIP_ID_SIZE + VARINT_MAX_SIZE + GOSSIP_SHORT_HASH_SIZE];
        uint8_t head[GOSSIP_SHORT_HASH_SIZE];
        struct writer writer = {entry, sizeof(entry), 0, false};
        struct wire_digest digest = {.exchange = tie->exchange, .step = 2};

        rogue_fill(rogue, head, sizeof(head));
        write_bytes(&writer, honest.id, GOSSIP_ID_SIZE);
        write_varint(&writer, (honest.have + 1) * 2);
        write_bytes(&writer, head, sizeof(head));
        digest.authors.present = true;
        digest.authors.entries = (struct wire_bytes){entry, writer.size};
        rogue_say_digest(rogue, node, &digest);
        tie->is_asked = false;
        any = true;
    }
    if (tie->request != 0) {
        struct wire_part part = {.has_request = true,
                                 .request = tie->request,
                                 .index = tie->index++,
                                 .count = EMPTY_PARTS};
        uint8_t message[GOSSIP_PLAIN_MAX];

        rogue_say(rogue, node, MESSAGE_PART, message,
                  wire_encode_part(&part, message, sizeof(message) - 1));
        any = true;
    }
    return any;
}

/* Tells that nodes, known ones among them, are where nobody is; or says hello in its own name as if
 * from there. */
static bool mislead(struct rogue *rogue, unsigned node)
{
    constexpr int ENTRY = GOSSIP_ID_SIZE + ADDRESS_SIZE;
    uint8_t entries[TOLD_OF * ENTRY];
    const struct wire_addresses addresses = {.entries = {entries, sizeof(entries)}};
    uint8_t message[GOSSIP_PLAIN_MAX];
    struct gossip_address address = foreign_address(rogue);

    if (below(rogue, 4) == 0) {
        rogue_write_hello(rogue, node, message);
        if (!virtual_network_inject(rogue->world->network, node, &address, message,
                                    GOSSIP_HELLO_SIZE))
            abort();
        return true;
    }
    rogue_fill(rogue, entries, sizeof(entries));
    for (unsigned i = 0; i < TOLD_OF; i++) {
        unsigned known = choose_node(rogue);

        if (i == 0 && known < rogue->world->count)
            memcpy(entries, world_identity(rogue->world, known)->node, GOSSIP_ID_SIZE);
        address = foreign_address(rogue);
        address_write(&address, entries + i * ENTRY + GOSSIP_ID_SIZE);
    }
    rogue_say(rogue, node, MESSAGE_ADDRESSES, message,
              wire_encode_addresses(&addresses, message, sizeof(message) - 1));
    return true;
}

static void rogue_record(struct rogue *rogue, unsigned to, const struct gossip_address *from,
                         const struct gossip_datagram *datagram)
{
    struct rogue_recording *recording;

    if (!does(rogue, WRONG_REPLAYS) || to >= rogue->world->count ||
        datagram->size > sizeof(recording->data))
        return;
    recording = &rogue->recordings[rogue->recording_count++ % ROGUE_RECORDED];
    recording->to = to;
    recording->from = *from;
    recording->size = datagram->size;
    memcpy(recording->data, datagram->data, datagram->size);
}

/* Sends what it has overheard once more: to whom it was for or to another, as if from where it came
 * or from where nobody is. */
static bool replay(struct rogue *rogue, unsigned node)
{
    const struct rogue_recording *recording;
    size_t count =
        rogue->recording_count < ROGUE_RECORDED ? rogue->recording_count : (size_t)ROGUE_RECORDED;
    struct gossip_address from;

    if (count == 0)
        return false;
    recording = &rogue->recordings[below(rogue, count)];
    from = below(rogue, 4) == 0 ? foreign_address(rogue) : recording->from;
    if (!virtual_network_inject(rogue->world->network, below(rogue, 4) == 0 ? node : recording->to,
                                &from, recording->data, recording->size))
        abort();
    return true;
}

/* ---- When. ---- */

/* Returns whether there was anything to do. */
typedef bool wrong_deed(struct rogue *rogue, unsigned node);

static wrong_deed *const deeds[WRONGS] = {
    [WRONG_EVENTS] = flood,           [WRONG_EPOCHS] = open_epoch,
    [WRONG_WAITING] = tell_waiting,   [WRONG_SEALS] = forge,
    [WRONG_QUESTIONS] = ask,          [WRONG_CLAIMS] = claim,
    [WRONG_ADDRESSES] = mislead,      [WRONG_REPLAYS] = replay,
    [WRONG_RECEIPTS] = rogue_confirm, [WRONG_FLOORS] = rogue_say_pruned,
    [WRONG_ACKS] = ack_falsely,       [WRONG_FORWARDS] = rogue_offer,
};

static void rogue_run(struct rogue *rogue)
{
    uint8_t hello[GOSSIP_HELLO_SIZE];
    unsigned node;

    if (rogue->world->now_ms < rogue->wake_ms)
        return;
    rogue->wake_ms = rogue->world->now_ms + rogue->wrongs.every_ms;
    node = choose_node(rogue);
    if (node == rogue->world->count)
        return;
    if (!is_met(rogue, node)) {
        /* It follows new keys of the cluster and of the node. */
        memcpy(rogue->identity->gate, world_newest_key(rogue->world)->gate,
               sizeof(rogue->identity->gate));
        rogue->ties[node].has_key = false;
        rogue_write_hello(rogue, node, hello);
        rogue_send(rogue, node, hello, sizeof(hello));
        return;
    }
    for (enum world_wrong i = 0; i < WRONGS; i++) {
        if (does(rogue, i) && deeds[i](rogue, node))
            rogue->stats.wrongs[i]++;
    }
}

/* ---- What comes for it. ---- */

/* Who has sent a datagram; world->count: nobody that it knows. */
static unsigned sender_of(const struct rogue *rogue, const struct gossip_datagram *datagram)
{
    unsigned node = 0;

    while (node < rogue->world->count &&
           !address_equal(&rogue->world->nodes[node].address, &datagram->address))
        node++;
    return node;
}

/* The token proves that it is where it says. */
static void hear_welcome(struct rogue *rogue, unsigned node, const struct gossip_datagram *datagram,
                         struct wire_arena *arena)
{
    struct greeting greeting;
    struct wire_digest digest = {.step = 1};
    uint8_t exchange[GOSSIP_NONCE_SIZE];

    if (greeting_open(rogue->world->crypto, rogue->identity->gate, DATAGRAM_WELCOME, datagram->data,
                      datagram->size, arena, &greeting) != GOSSIP_DATAGRAM_ACCEPTED ||
        greeting.message.token == nullptr || greeting.message.echo == nullptr ||
        memcmp(greeting.message.echo, rogue->ties[node].nonce, GOSSIP_NONCE_SIZE) != 0)
        return;
    rogue_fill(rogue, exchange, sizeof(exchange));
    digest.exchange = exchange;
    digest.token = greeting.message.token;
    rogue_say_digest(rogue, node, &digest);
}

static void hear_box(struct rogue *rogue, unsigned node, const struct gossip_datagram *datagram,
                     struct wire_arena *arena)
{
    struct rogue_tie *tie = &rogue->ties[node];
    uint8_t plain[GOSSIP_PLAIN_MAX];
    size_t size = rogue_open(rogue, node, datagram, plain);
    struct box_header header;
    struct wire_digest digest;
    struct wire_pull pull;

    if (size == 0)
        return;
    box_header_read(datagram->data, &header);
    tie->heard = header.counter;
    rogue->stats.acks += plain[0] == MESSAGE_ACK;
    if (plain[0] == MESSAGE_DIGEST && size > 1 + GOSSIP_SIGNATURE_SIZE &&
        wire_decode_digest(arena, plain + 1, size - 1 - GOSSIP_SIGNATURE_SIZE, &digest) &&
        digest.step == 1) {
        memcpy(tie->exchange, digest.exchange, sizeof(tie->exchange));
        tie->is_asked = true;
        /* A writer chooses a peer that answers at once. */
        if (does(rogue, WRONG_FORWARDS) && !does(rogue, WRONG_CLAIMS))
            rogue_say_digest(rogue, node,
                             &(struct wire_digest){.exchange = tie->exchange, .step = 2});
    }
    if (plain[0] == MESSAGE_FORWARD && does(rogue, WRONG_FORWARDS))
        rogue_answer_forward(rogue, node, (struct reader){plain + 1, size - 1, 0, false});
    if (plain[0] == MESSAGE_PAGE_ASK && does(rogue, WRONG_FLOORS))
        rogue_give_page(rogue, node, (struct reader){plain + 1, size - 1, 0, false});
    if (plain[0] == MESSAGE_PULL && wire_decode_pull(arena, plain + 1, size - 1, &pull)) {
        tie->request = pull.request;
        tie->index = 0;
    }
}

static void rogue_hear(struct rogue *rogue)
{
    static struct wire_arena arena;
    struct gossip_datagram datagrams[RECEIVED];
    int count;

    while (rogue->transport != nullptr &&
           (count = rogue->transport->ops->receive(rogue->transport, datagrams, RECEIVED)) > 0) {
        for (int i = 0; i < count; i++) {
            unsigned node = sender_of(rogue, &datagrams[i]);
            enum datagram_kind kind;

            if (node == rogue->world->count || datagram_kind(datagrams[i].data, datagrams[i].size,
                                                             &kind) != GOSSIP_DATAGRAM_ACCEPTED)
                continue;
            if (kind == DATAGRAM_WELCOME)
                hear_welcome(rogue, node, &datagrams[i], &arena);
            if (kind == DATAGRAM_BOX)
                hear_box(rogue, node, &datagrams[i], &arena);
        }
    }
}

const struct rogue_ops rogue_ops = {
    .create = rogue_create,
    .destroy = rogue_destroy,
    .due = rogue_due,
    .run = rogue_run,
    .hear = rogue_hear,
    .record = rogue_record,
};
