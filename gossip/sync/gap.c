#include "gossip/sync/gap.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/floors/take.h"
#include "gossip/format/roster.h"
#include "gossip/members/absence.h"
#include "gossip/members/holdings.h"
#include "gossip/state/museum.h"
#include "gossip/state/outbox.h"
#include "gossip/sync/audit.h"
#include "gossip/sync/pages.h"
#include "gossip/sync/receipts.h"

enum {
    /* For so many periods, other peers may bring the events. */
    GRACE_PERIODS = 3,
    /* The same, if some peer may still have the events. */
    LONG_GRACE_PERIODS = 8,
    RETRY_PERIODS_MAX = 300,
    /* A fork that can be proven is proven within a few round trips. */
    PROOF_PERIODS = 30,
    /* Then another giver has its turn. Each attempt that runs out of time doubles the time for that
     * giver, so a floor of any size arrives in the end. */
    TAKE_MS = 15 * 60 * 1000,
    /* After a page of an author that has used up its budget. */
    BUDGET_PAUSE_MS = 1000,
};

struct gap {
    uint64_t due_ms;   /* When to look for a peer whose floor to take; UINT64_MAX: never. */
    struct take *take; /* NULL: none is being taken. */
    uint64_t end_ms;   /* When its last page must be here. */
    struct fetch fetch;
    bool is_allowed;  /* Some author has shown that we may take this floor. */
    bool has_skipped; /* Pages came before that, and were not kept. */
    bool has_version;
    uint8_t version[PAGE_VERSION_SIZE];
    struct roster roster; /* Empty unless the giver packs its items. */
};

static uint64_t periods(const struct gossip_node *node, unsigned count)
{
    return (uint64_t)count * node->period_ms;
}

int gap_tell(struct gossip_node *node, uint32_t peer, const uint8_t author[GOSSIP_ID_SIZE],
             uint64_t seq)
{
    uint8_t message[GOSSIP_ID_SIZE + 8];

    memcpy(message, author, GOSSIP_ID_SIZE);
    put_fixed(message + GOSSIP_ID_SIZE, seq, 8);
    return node_send(node, peer, MESSAGE_PRUNED, message, sizeof(message));
}

static enum gossip_gap lack_state(const struct gossip_node *node, const struct peer *peer)
{
    const struct holdings *holdings = &peer->holdings;

    if (node->floor.is_taking && node->gap != NULL && node->gap->fetch.peer == peer->number)
        return GOSSIP_GAP_TAKING;
    if (holdings->gap == GOSSIP_GAP_NONE || peer->state != GOSSIP_PEER_ALIVE ||
        (holdings->gap_seq == 0
             ? !holdings_differ_in_own(node, peer)
             : !authors_lack(&node->authors, holdings->gap_author, holdings->gap_seq)))
        return GOSSIP_GAP_NONE;
    return node_keeps_events(node) && node->floor.table == NULL ? GOSSIP_GAP_UNABLE : holdings->gap;
}

bool gap_suspects_fork(const struct gossip_node *node, const struct peer *peer)
{
    return peer->state == GOSSIP_PEER_ALIVE && holdings_differ(node, peer) &&
           peer->holdings.differs_ms + periods(node, PROOF_PERIODS) <= node->now_ms;
}

enum gossip_gap gap_state(const struct gossip_node *node, const struct peer *peer)
{
    enum gossip_gap state = lack_state(node, peer);

    if (state == GOSSIP_GAP_WAITING && holdings_differ_in_own(node, peer))
        return state;
    if (state <= GOSSIP_GAP_WAITING && gap_suspects_fork(node, peer) &&
        (node->floor.exists || (peer->holdings.flags & RECEIPT_HAS_FLOOR) != 0))
        return GOSSIP_GAP_FORKED;
    return state;
}

/* Returns 1, or 0 if there is a gap with this peer already. NOMEM. */
static int open_gap(struct gossip_node *node, struct peer *peer, uint64_t seq)
{
    struct holdings *holdings = &peer->holdings;

    if (node->gap == NULL)
        node->gap = calloc(1, sizeof(*node->gap));
    if (node->gap == NULL)
        return GOSSIP_ERR_NOMEM;
    if (node->gap->due_ms == UINT64_MAX)
        node->gap->due_ms = node->now_ms;
    if (lack_state(node, peer) != GOSSIP_GAP_NONE)
        return 0;
    holdings->gap_seq = seq;
    holdings->gap_ms = node->now_ms;
    holdings->gap_due_ms = node->now_ms + periods(node, GRACE_PERIODS);
    holdings->gap = GOSSIP_GAP_WAITING;
    holdings->is_trusted = false;
    return 1;
}

enum gossip_verdict gap_receive(struct gossip_node *node, uint32_t number, struct reader message,
                                int *ret_error)
{
    struct peer *peer = node->peers.items[number];
    const uint8_t *author = read_bytes(&message, GOSSIP_ID_SIZE);
    uint64_t seq = read_fixed(&message, 8);
    int result;

    if (message.failed || message.offset != message.size || seq == 0 || seq > GOSSIP_COUNTER_MAX)
        return GOSSIP_DATAGRAM_MALFORMED;
    result = authors_lack(&node->authors, author, seq) ? open_gap(node, peer, seq) : 0;
    if (result < 0)
        *ret_error = result;
    if (result <= 0)
        return result < 0 ? GOSSIP_DATAGRAM_NO_ROOM : GOSSIP_DATAGRAM_DUPLICATE;
    memcpy(peer->holdings.gap_author, author, GOSSIP_ID_SIZE);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

int gap_review(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];

    if (MUSEUM(KEEP_BRANCH) || !gap_suspects_fork(node, peer) ||
        !holdings_differ_in_own(node, peer) || (peer->holdings.flags & RECEIPT_HAS_FLOOR) == 0)
        return GOSSIP_OK;
    return open_gap(node, peer, 0) < 0 ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

bool gap_trust(struct gossip_node *node, struct peer *peer)
{
    enum gossip_gap state = gap_state(node, peer);

    if (state != GOSSIP_GAP_WAITING && state != GOSSIP_GAP_IGNORED)
        return state == GOSSIP_GAP_TAKING;
    peer->holdings.is_trusted = true;
    peer->holdings.gap = GOSSIP_GAP_WAITING;
    peer->holdings.gap_due_ms = node->gap->due_ms = node->now_ms;
    return true;
}

/* ---- Who may take a floor. ---- */

/* Whether every peer that answers has pruned what we lack, or keeps no events. */
static bool have_all_pruned(const struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.count; i++) {
        const struct peer *peer = node->peers.items[i];

        if (peer->state == GOSSIP_PEER_ALIVE && lack_state(node, peer) == GOSSIP_GAP_NONE &&
            (!peer->holdings.has_receipt || (peer->holdings.flags & RECEIPT_KEEPS_EVENTS) != 0))
            return false;
    }
    return true;
}

/* Whether members may not know what this store lacks: 1 or 0. If all peers have pruned, that shows
 * a store that was set back without any other sign. */
static int is_new_or_old(struct gossip_node *node)
{
    uint64_t began_ms;
    int error;

    if (node->was_away || node->amnesia.was_set_back || have_all_pruned(node))
        return 1;
    error = floor_began(node, &began_ms);
    return error < 0 ? error : began_ms + node->absent_ms / 2 > node->wall_ms;
}

/* A member that we have been in step with knows what we have, and keeps the rest for us. */
static bool may_have_pruned(const struct gossip_node *node, const struct peer *peer,
                            bool is_unknown)
{
    return absence_was_long(node, peer) || (is_unknown && !peer->absence.was_in_step);
}

/* Whether we may take this floor: 1 or 0. The peer may have its floor from the member whose events
 * we would skip. */
static int may_take(struct gossip_node *node, const struct peer *peer, const struct take *take)
{
    int is_unknown = node_keeps_events(node) ? is_new_or_old(node) : 1;
    bool may_skip_any;

    if (is_unknown < 0)
        return is_unknown;
    may_skip_any = !node_keeps_events(node) || (is_unknown && !peer->absence.was_in_step) ||
                   peer->holdings.is_trusted || take->is_forced ||
                   ((!MUSEUM(NEED_TWO) || have_all_pruned(node)) &&
                    (absence_was_long(node, peer) ||
                     node->now_ms - peer->holdings.gap_ms >= node->absent_ms / 2));
    for (size_t i = 0; i < take->count; i++) {
        const struct page_author *author = &take->authors[i];
        uint32_t member = peers_find_key(&node->peers, author->key);

        if (take_skips(node, author) &&
            (may_skip_any || member == NO_PEER ||
             (member != peer->number &&
              may_have_pruned(node, node->peers.items[member], is_unknown))))
            return 1;
    }
    /* Our own seal on another chain shows that this store was set back. */
    return take_has_other_branch(node, take);
}

/* ---- Taking it. ---- */

/* Ends the attempt. The pause before the next one grows with the age of the gap. */
static void give_up(struct gossip_node *node, enum gossip_gap why)
{
    struct gap *gap = node->gap;
    struct holdings *holdings = &node->peers.items[gap->fetch.peer]->holdings;
    uint64_t pause_ms = (node->now_ms - holdings->gap_ms) / 4;

    take_destroy(node, gap->take);
    gap->take = NULL;
    fetch_clear(&gap->fetch);
    roster_clear(&gap->roster);
    gap->due_ms = node->now_ms + node->period_ms;
    if (pause_ms > periods(node, RETRY_PERIODS_MAX))
        pause_ms = periods(node, RETRY_PERIODS_MAX);
    holdings->gap_due_ms = node->now_ms + pause_ms;
    holdings->gap = why;
}

/* Gives up after an error. Returns it if it concerns the node, and not only this floor. */
static int settle(struct gossip_node *node, int error)
{
    if (error >= 0)
        return GOSSIP_OK;
    if (error == GOSSIP_ERR_EXISTS)
        give_up(node, GOSSIP_GAP_FORKED);
    else if (error == GOSSIP_ERR_PERMISSION)
        give_up(node, GOSSIP_GAP_IGNORED);
    else
        give_up(node, GOSSIP_GAP_WAITING);
    return error == GOSSIP_ERR_EXISTS || error == GOSSIP_ERR_PERMISSION ||
                   error == GOSSIP_ERR_FORGED || error == GOSSIP_ERR_NOT_FOUND ||
                   error == GOSSIP_ERR_LIMIT
               ? GOSSIP_OK
               : error;
}

static void fetch_authors(struct gossip_node *node, struct gap *gap)
{
    struct query query = {.kind = QUERY_AUTHORS,
                          .is_packed = node->peers.items[gap->fetch.peer]->acks};

    fetch_page(node, &gap->fetch, &query, 0);
}

static int begin(struct gossip_node *node)
{
    struct gap *gap = node->gap;
    uint64_t grace_ms = have_all_pruned(node) ? 0 : periods(node, LONG_GRACE_PERIODS);
    const struct peer *chosen = NULL;

    gap->due_ms = UINT64_MAX;
    for (size_t i = 0; i < node->peers.count; i++) {
        const struct peer *peer = node->peers.items[i];
        enum gossip_gap state = lack_state(node, peer);

        if (state == GOSSIP_GAP_NONE || state == GOSSIP_GAP_UNABLE)
            continue;
        gap->due_ms = node->now_ms + node->period_ms;
        node->receipts.are_wanted = true; /* They tell who is an observer. */
        if (peer->holdings.gap_due_ms <= node->now_ms &&
            peer->holdings.gap_ms + grace_ms <= node->now_ms &&
            (chosen == NULL || peer->holdings.gap_due_ms < chosen->holdings.gap_due_ms))
            chosen = peer;
    }
    if (chosen == NULL || node->read_only || node->floor.room_ms > node->now_ms)
        return GOSSIP_OK;
    gap->has_version = gap->is_allowed = gap->has_skipped = false;
    gap->end_ms = node->now_ms + TAKE_MS + chosen->holdings.overtime_ms;
    fetch_start(node, chosen->number, &gap->fetch);
    fetch_authors(node, gap);
    /* Its flags say how it gives the floor, and whether a limit has forced that. */
    return receipts_ask(node, chosen->number) < 0 ? GOSSIP_ERR_NOMEM : take_begin(&gap->take);
}

static int is_allowed(struct gossip_node *node, struct gap *gap)
{
    const struct peer *peer = node->peers.items[gap->fetch.peer];

    gap->take->is_forced = (peer->holdings.flags & RECEIPT_IS_FORCED) != 0;
    return may_take(node, peer, gap->take);
}

/* Keeps no page of authors until one shows that we may take the floor. Returns 1 if we must then
 * begin again with the first page. */
static int screen_authors(struct gossip_node *node, struct gap *gap)
{
    int result = gap->is_allowed ? 0 : is_allowed(node, gap);

    if (gap->is_allowed || result < 0)
        return result;
    gap->is_allowed = result > 0;
    if (gap->is_allowed && !gap->has_skipped)
        return 0;
    take_forget_authors(gap->take);
    gap->has_skipped = true;
    return result;
}

static int accept_floor(struct gossip_node *node, struct gap *gap)
{
    int result = is_allowed(node, gap);

    gap->take->shares_commits = true;
    if (result <= 0)
        return result < 0 ? result : GOSSIP_ERR_PERMISSION;
    result = take_admit(node, gap->take, gap->fetch.peer);
    if (result < 0)
        return result;
    audit_clear(node);
    result = take_accept(node, gap->take);
    return result <= 0 ? result : amnesia_found(node, GOSSIP_EVIDENCE_EVENTS);
}

/* Whether a page is of the same floor as the ones before. */
static bool read_version(struct gap *gap, struct reader *page)
{
    struct page_item item;

    if (!page_next(page, &item) || item.kind != PAGE_VERSION || item.size != PAGE_VERSION_SIZE)
        return false;
    if (!gap->has_version)
        memcpy(gap->version, item.bytes, item.size);
    gap->has_version = true;
    return memcmp(gap->version, item.bytes, item.size) == 0;
}

/* Returns 1 if the item has used up a budget. */
static int read_item(struct gossip_node *node, struct gap *gap, const struct page_item *item)
{
    int error;

    if (gap->take->state == TAKE_AUTHORS && item->kind == PAGE_ROSTER)
        return roster_read(item->bytes, item->size, &gap->roster);
    if (gap->take->state == TAKE_AUTHORS)
        return item->kind == PAGE_PROOF || item->kind == PAGE_AUTHOR
                   ? take_author(node, gap->take, item)
                   : GOSSIP_ERR_FORGED;
    if (gap->fetch.query.kind == QUERY_LINKS)
        return item->kind == PAGE_LINKS ? taken_links_add(&gap->take->links, item)
                                        : GOSSIP_ERR_FORGED;
    error = item->kind == PAGE_VALUE || item->kind == PAGE_COPY ? take_kept(node, gap->take, item)
                                                                : GOSSIP_ERR_FORGED;
    return error < 0 ? error : fetch_charge(node, &gap->fetch, item);
}

static int read_page(struct gossip_node *node, struct gap *gap)
{
    struct reader page = {gap->fetch.bytes, gap->fetch.size, 0, false};
    enum query_kind kind = gap->fetch.query.kind;
    struct page_item item = {0};
    struct query next = {0};
    struct writer unpacked = {0};
    size_t size = page.size; /* With all items unpacked. */
    uint64_t pause_ms = 0;
    int result = read_version(gap, &page) ? GOSSIP_OK : GOSSIP_ERR_FORGED;

    while (result >= 0 && page_next(&page, &item) && item.kind != PAGE_NEXT) {
        size -= item.size;
        result = roster_unpack(&gap->roster, &item, &unpacked);
        size += item.size;
        /* An honest giver stops at PAGE_MAX, and one more plain page. */
        if (result >= 0)
            result = size > 3 * (size_t)PAGE_MAX || item.kind == PAGE_NEXT
                         ? GOSSIP_ERR_FORGED
                         : read_item(node, gap, &item);
        if (result > 0)
            pause_ms = BUDGET_PAUSE_MS * (1 + size / PAGE_ENOUGH);
    }
    free(unpacked.data);
    /* With too many links for the memory, each value brings its own. */
    if (result == GOSSIP_ERR_LIMIT && kind == QUERY_LINKS) {
        taken_links_clear(&gap->take->links);
        fetch_page(node, &gap->fetch, &(struct query){.kind = QUERY_KEPT}, 0);
        return GOSSIP_OK;
    }
    if (result < 0)
        return result;
    if (page.failed || (item.kind == PAGE_NEXT && !query_read(item.bytes, item.size, &next)))
        return GOSSIP_ERR_FORGED;
    /* Only the last page of a kind is short, so a peer cannot hold us up with empty ones. */
    if (next.kind == kind ? size < PAGE_ENOUGH
                          : next.kind != (kind == QUERY_AUTHORS ? QUERY_KEPT
                                          : kind == QUERY_LINKS ? QUERY_BARE
                                                                : 0))
        return GOSSIP_ERR_FORGED;
    result = kind == QUERY_AUTHORS ? fetch_charge_giver(node, &gap->fetch, size) : 0;
    if (result > 0)
        pause_ms = BUDGET_PAUSE_MS * (1 + size / PAGE_ENOUGH);
    if (result >= 0)
        result = kind == QUERY_AUTHORS ? screen_authors(node, gap) : 0;
    if (result > 0) {
        roster_clear(&gap->roster);
        fetch_authors(node, gap);
        return GOSSIP_OK;
    }
    if (result >= 0 && kind == QUERY_AUTHORS && next.kind == QUERY_KEPT)
        result = accept_floor(node, gap);
    if (result < 0)
        return result;
    fetch_clear(&gap->fetch);
    if (kind == QUERY_AUTHORS && next.kind == QUERY_KEPT &&
        (node->peers.items[gap->fetch.peer]->holdings.flags & RECEIPT_SHARES_LINKS) != 0)
        next = (struct query){.kind = QUERY_LINKS};
    next.is_packed = gap->roster.count > 0 && next.kind != QUERY_LINKS;
    if (next.kind == QUERY_AUTHORS || (next.kind != 0 && node_keeps_events(node)))
        fetch_page(node, &gap->fetch, &next, pause_ms);
    else
        take_end(node, gap->take);
    return GOSSIP_OK;
}

enum gossip_verdict gap_receive_page(struct gossip_node *node, uint32_t peer, struct reader message,
                                     int *ret_error)
{
    return node->gap == NULL ? GOSSIP_DATAGRAM_UNASKED
                             : fetch_receive(node, &node->gap->fetch, peer, message, ret_error);
}

int gap_time(struct gossip_node *node)
{
    struct gap *gap = node->gap;
    int error = GOSSIP_OK;

    if (gap == NULL)
        return GOSSIP_OK;
    if (gap->take == NULL)
        error = gap->due_ms <= node->now_ms ? begin(node) : GOSSIP_OK;
    else if (gap->fetch.state == FETCH_WHOLE && !gap_has_work(node))
        error = settle(node, read_page(node, gap));
    if (error >= 0)
        error = fetch_time(node, &gap->fetch);
    if (gap->fetch.state == FETCH_ASKING && gap->end_ms <= node->now_ms) {
        struct holdings *holdings = &node->peers.items[gap->fetch.peer]->holdings;

        holdings->overtime_ms += TAKE_MS + holdings->overtime_ms;
        gap->fetch.state = FETCH_FAILED;
    }
    if (gap->fetch.state == FETCH_FAILED)
        give_up(node, GOSSIP_GAP_WAITING);
    return error;
}

uint64_t gap_deadline(const struct gossip_node *node)
{
    const struct gap *gap = node->gap;

    if (gap == NULL)
        return UINT64_MAX;
    if (gap->take == NULL)
        return gap->due_ms;
    return gap->fetch.state == FETCH_WHOLE ? node->now_ms + 1 : fetch_deadline(&gap->fetch);
}

bool gap_has_work(const struct gossip_node *node)
{
    return node->gap != NULL && node->gap->take != NULL && take_has_work(node, node->gap->take);
}

/* Another peer may have brought the events meanwhile. */
static bool is_needed(const struct gossip_node *node, const struct gap *gap)
{
    bool skips = gap->take->state != TAKE_TURNING || gap->take->has_other_branch;

    for (size_t i = 0; i < gap->take->count && !skips; i++)
        skips = take_skips(node, &gap->take->authors[i]);
    return skips && node->peers.items[gap->fetch.peer]->end == NULL;
}

struct take *gap_turning(const struct gossip_node *node)
{
    return gap_has_work(node) && take_turns_next(node->gap->take) && is_needed(node, node->gap)
               ? node->gap->take
               : NULL;
}

void gap_postpone(struct gossip_node *node)
{
    give_up(node, GOSSIP_GAP_UNSAVED);
}

int gap_work(struct gossip_node *node, struct gossip_notice *ret_notice)
{
    struct gap *gap = node->gap;
    const struct peer *peer = node->peers.items[gap->fetch.peer];
    int error = is_needed(node, gap) ? take_work(node, gap->take) : GOSSIP_ERR_NOT_FOUND;

    if (error < 0 || gap->take->state != TAKE_DONE)
        return settle(node, error);
    *ret_notice = (struct gossip_notice){
        .kind = GOSSIP_NOTICE_FLOOR, .address = peer->address, .number = gap->take->skipped};
    memcpy(ret_notice->name, peer->certificate.name, sizeof(ret_notice->name));
    return 1;
}

void gap_clear(struct gossip_node *node)
{
    if (node->gap == NULL)
        return;
    take_destroy(node, node->gap->take);
    fetch_clear(&node->gap->fetch);
    roster_clear(&node->gap->roster);
    free(node->gap);
}
