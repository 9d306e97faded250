#include "gossip/sync/audit.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/floors/floor_store.h"
#include "gossip/floors/proving.h"
#include "gossip/members/absence.h"
#include "gossip/members/cuts.h"
#include "gossip/sync/pages.h"

enum {
    STAMP_SIZE = 3 * 8,
    /* So a comparison takes a few hundredths of the peer's time. */
    PAUSE_MS = 64,
    BUDGET_PAUSE_MS = 1000,
    /* In a large cluster: so many comparisons at once, and then one an hour. */
    AUDITS_MAX = 32,
    /* A comparison that takes longer lets another peer have its turn. */
    HOURS_MAX = 24,
};

struct audit {
    struct fetch fetch;
    uint64_t end_ms;
    uint8_t stamp[STAMP_SIZE]; /* Of both nodes at the beginning. */
    uint64_t passed;           /* Our floor when we asked for the page. */
    struct floor_commit commit;
};

void audit_clear(struct gossip_node *node)
{
    if (node->audit == NULL)
        return;
    node->peers.items[node->audit->fetch.peer]->audit_ms =
        node->now_ms + absence_hour_ms(node) / 60;
    fetch_clear(&node->audit->fetch);
    floor_commit_clear(&node->audit->commit);
    free(node->audit);
    node->audit = NULL;
}

bool audit_is_needed(const struct gossip_node *node)
{
    if (!node->floor.exists || node->floor.marks.taken > 0)
        return node->floor.exists;
    for (size_t i = 0; i < node->authors.count; i++) {
        if (author_is_contested(node->authors.items[i], node->authors.items[i]->stored.floor))
            return true;
    }
    return false;
}

static bool has_our_floor(const struct gossip_node *node, const struct peer *peer)
{
    for (uint32_t i = 0; i < node->authors.count; i++) {
        const struct author *author = node->authors.items[i];
        uint64_t has = gossip_vclock_get(&peer->holdings.clock, i);

        if (has < author->stored.floor && has < author_have(author))
            return false;
    }
    return true;
}

static struct blob_key key_of(const struct peer *peer)
{
    return (struct blob_key){SPACE_AUDITS, peer->certificate.node, GOSSIP_ID_SIZE};
}

static void ask(struct gossip_node *node, const struct query *query, uint64_t pause_ms)
{
    node->audit->passed = node->floor.marks.passed;
    fetch_page(node, &node->audit->fetch, query, pause_ms);
}

int audit_review(struct gossip_node *node, uint32_t number)
{
    const struct peer *peer = node->peers.items[number];
    const struct rate rate = {1, absence_hour_ms(node), AUDITS_MAX};
    uint8_t stamp[STAMP_SIZE];
    struct writer last = {0};
    bool is_done;
    int error;

    if (node->audit != NULL || node->floor.is_taking || node->read_only ||
        peer->audit_ms > node->now_ms || (peer->holdings.flags & RECEIPT_SHOWS_VALUES) == 0 ||
        !audit_is_needed(node) || peer->holdings.cuts != cuts_sum(node) ||
        !has_our_floor(node, peer))
        return GOSSIP_OK;
    put_fixed(stamp, node->floor.marks.taken, 8);
    put_fixed(stamp + 8, peer->holdings.revision, 8);
    put_fixed(stamp + 16, peer->holdings.cuts, 8);
    error = blob_get(node->floor.table, key_of(peer), &last);
    is_done = last.size == STAMP_SIZE && memcmp(last.data, stamp, STAMP_SIZE) == 0;
    free(last.data);
    if (error < 0 || is_done || !bucket_take_one(&node->audits, &rate, node->now_ms))
        return error < 0 ? error : GOSSIP_OK;
    node->audit = malloc(sizeof(*node->audit));
    if (node->audit == NULL)
        return GOSSIP_ERR_NOMEM;
    memcpy(node->audit->stamp, stamp, STAMP_SIZE);
    node->audit->end_ms = node->now_ms + HOURS_MAX * UINT64_C(3600000);
    floor_commit_begin(node, kept_of(node), &node->audit->commit);
    fetch_start(node, number, &node->audit->fetch);
    ask(node, &(struct query){.kind = QUERY_PLACES}, 0);
    return GOSSIP_OK;
}

/* Whether this value lies below our floor and we lack it: 1 or 0. */
static int is_missing(struct gossip_node *node, const struct place *place)
{
    uint32_t number = authors_find(&node->authors, place_author(place));
    int has;

    if (number == NO_AUTHOR || place_seq(place) > node->authors.items[number]->stored.floor ||
        author_is_contested(node->authors.items[number], place_seq(place)))
        return 0;
    has = kept_has(kept_of(node), place);
    return has < 0 ? has : !has;
}

/* Reads the item after next->after, and moves that on. If it lists a value that we lack, makes next
 * the query for it. */
static int read_item(struct gossip_node *node, const struct page_item *item, struct query *next,
                     uint64_t *pause_ms)
{
    bool is_list = node->audit->fetch.query.kind == QUERY_PLACES;
    const struct author *author;
    struct excerpt excerpt;
    struct place place;
    int result;

    if (item->kind != (is_list ? PAGE_PLACE : PAGE_VALUE) ||
        !(is_list ? place_read(item->bytes, item->size, &place)
                  : page_read_kept(item, &excerpt, &place)) ||
        place_compare(&place, &next->after) <= 0)
        return GOSSIP_ERR_FORGED;
    result = is_missing(node, &place);
    if (result > 0 && is_list) {
        next->kind = QUERY_VALUES;
        return GOSSIP_OK;
    }
    next->after = place;
    if (result <= 0)
        return result;
    author = node->authors.items[authors_find(&node->authors, excerpt.author)];
    if (!proving_check(node, author->stored.key, author->stored.epoch, &excerpt))
        return GOSSIP_ERR_FORGED;
    result = fetch_charge(node, &node->audit->fetch, item);
    if (result > 0)
        *pause_ms += BUDGET_PAUSE_MS * (1 + item->size / PAGE_ENOUGH);
    return result < 0 ? result : kept_add(&node->audit->commit.changes, &place, &excerpt);
}

static int read_page(struct gossip_node *node, struct audit *audit)
{
    const struct peer *peer = node->peers.items[audit->fetch.peer];
    struct reader page = {audit->fetch.bytes, audit->fetch.size, 0, false};
    struct query next = {QUERY_PLACES, audit->fetch.query.after};
    uint64_t pause_ms = PAUSE_MS;
    struct page_item item;
    int error = GOSSIP_OK;

    if (!page_next(&page, &item) || item.kind != PAGE_VERSION || !has_our_floor(node, peer))
        return GOSSIP_ERR_FORGED;
    /* Meanwhile we may have pruned an event that replaces one of these values. */
    if (audit->fetch.query.kind == QUERY_VALUES && audit->passed != node->floor.marks.passed) {
        next.kind = QUERY_VALUES;
        node->floor.still_ms = node->now_ms + pause_ms + 2 * peer_patience(peer);
    }
    while (error >= 0 && next.kind == QUERY_PLACES && page_next(&page, &item) &&
           item.kind != PAGE_NEXT)
        error = read_item(node, &item, &next, &pause_ms);
    if (error < 0 || page.failed)
        return error < 0 ? error : GOSSIP_ERR_FORGED;
    if (item.kind == PAGE_NEXT &&
        (!query_read(item.bytes, item.size, &next) || next.kind != QUERY_PLACES ||
         place_compare(&next.after, &audit->fetch.query.after) <= 0))
        return GOSSIP_ERR_FORGED;
    if (item.kind == PAGE_NEXT || next.kind == QUERY_VALUES) {
        ask(node, &next, pause_ms);
        return GOSSIP_OK;
    }
    fetch_clear(&audit->fetch);
    return blob_put(&audit->commit.changes.table, key_of(peer),
                    &(struct writer){.data = audit->stamp, .size = STAMP_SIZE}, 0);
}

enum gossip_verdict audit_receive_page(struct gossip_node *node, uint32_t peer,
                                       struct reader message, int *ret_error)
{
    return node->audit == NULL ? GOSSIP_DATAGRAM_UNASKED
                               : fetch_receive(node, &node->audit->fetch, peer, message, ret_error);
}

int audit_time(struct gossip_node *node)
{
    struct audit *audit = node->audit;
    int error = GOSSIP_OK;

    if (audit == NULL)
        return GOSSIP_OK;
    if (audit->fetch.state == FETCH_WHOLE)
        error = read_page(node, audit);
    if (error >= 0)
        error = fetch_time(node, &audit->fetch);
    if (error < 0 || audit->fetch.state == FETCH_FAILED || audit->end_ms <= node->now_ms)
        audit_clear(node);
    return error == GOSSIP_ERR_FORGED ? GOSSIP_OK : error;
}

uint64_t audit_deadline(const struct gossip_node *node)
{
    return node->audit == NULL ? UINT64_MAX : fetch_deadline(&node->audit->fetch);
}

bool audit_has_work(const struct gossip_node *node)
{
    return node->audit != NULL && node->audit->commit.changes.table.count > 0;
}

int audit_work(struct gossip_node *node, struct gossip_notice *ret_notice)
{
    struct audit *audit = node->audit;
    const struct peer *peer = node->peers.items[audit->fetch.peer];
    uint64_t found = (uint64_t)audit->commit.changes.growth;
    int error;

    *ret_notice = (struct gossip_notice){
        .kind = GOSSIP_NOTICE_VALUES, .address = peer->address, .number = found};
    memcpy(ret_notice->name, peer->certificate.name, sizeof(ret_notice->name));
    audit->commit.marks = node->floor.marks;
    audit->commit.marks.found += found;
    error = floor_commit_save(node, &audit->commit);
    kept_changes_clear(&audit->commit.changes);
    if (error < 0 || audit->fetch.state == FETCH_IDLE)
        audit_clear(node);
    return error < 0 ? error : found > 0;
}
