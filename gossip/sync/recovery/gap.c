#include "gossip/sync/recovery/gap.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/least.h"
#include "gossip/floors/proving.h"
#include "gossip/floors/take.h"
#include "gossip/format/roster.h"
#include "gossip/history/coverage.h"
#include "gossip/history/departure.h"
#include "gossip/members/absence.h"
#include "gossip/members/cuts.h"
#include "gossip/members/holdings.h"
#include "gossip/members/lacks.h"
#include "gossip/members/members.h"
#include "gossip/publish/epoch.h"
#include "gossip/state/museum.h"
#include "gossip/state/outbox.h"
#include "gossip/sync/contact/dialer.h"
#include "gossip/sync/fetch/audit.h"
#include "gossip/sync/fetch/pull.h"
#include "gossip/sync/progress/receipts.h"
#include "gossip/sync/send/pages.h"

constexpr int PACKED_SHARE = 64;
/* After a gap opens we wait this long before taking a floor, since another peer may bring the
 * events. */
constexpr int GRACE_PERIODS = 3;
/* The same, if some peer may still have the events. */
constexpr int LONG_GRACE_PERIODS = 8;
constexpr int RETRY_PERIODS_MAX = 300;
/* The same if a fork was in the way, which seldom ends without an operator. */
constexpr int FORKED_RETRY_PERIODS_MAX = 3600;
/* The time limit for taking a floor, after which we try another peer. Each timeout doubles the
 * limit for that peer, so a floor of any size arrives in the end. For the only giver, the limit
 * counts from its last progress. */
constexpr int TAKE_MS = 15 * 60 * 1000;
/* The limit after one giver has run out of time, since our own link may be the slow one. */
constexpr int SLOW_TAKE_MS = 8 * TAKE_MS;
/* A giver that has begun to send keeps its turn through this much silence. */
constexpr int OUTAGE_PERIODS = 30;
/* The pause before the next page, if the last one has used up a member's budget. */
constexpr int BUDGET_PAUSE_MS = 1000;

/* Our attempt to take the floor of a peer, the "giver". gap_check() asserts that node->floor.stage
 * matches the state of take, that no floor is accepted without a reason, and that pages are fetched
 * exactly until all values are here. */
struct gap {
    uint64_t due_ms;    /* When to look for a peer whose floor to take; UINT64_MAX: never. */
    struct take *take;  /* NULL: none is being taken. */
    uint64_t end_ms;    /* When its last page must be here. */
    uint64_t limit_ms;  /* The time that this attempt was given. */
    uint64_t turn_ms;   /* Until then we wait for a silent giver, although another one answers. */
    uint64_t chunk_ms;  /* When the last part of a page arrived. */
    bool has_timed_out; /* Some attempt has. */
    uint64_t values;    /* How many have arrived in this attempt. */
    uint64_t bytes;     /* The same for the bytes of pages. */
    struct fetch fetch;
    enum {
        SCREEN_FIRST, /* No page of authors has come. */
        /* No page so far gives us a reason to take this floor, so we have dropped them. */
        SCREEN_SKIPPING,
        SCREEN_PASSED, /* A page has given us a reason. */
    } screen;
    enum floor_reason reason; /* Why we may take this floor. */
    bool has_version;
    uint8_t version[PAGE_VERSION_SIZE];
    struct roster roster; /* Empty unless the giver packs its items. */
};

/* Returns 1, or 0 if there is a gap with this peer already. NOMEM. */
static int open_gap(struct gossip_node *node, struct peer *peer, uint64_t seq)
{
    struct holdings *holdings = &peer->holdings;

    if (node->gap == nullptr)
        node->gap = calloc(1, sizeof(*node->gap));
    if (node->gap == nullptr)
        return GOSSIP_ERR_NOMEM;
    if (node->gap->due_ms == UINT64_MAX)
        node->gap->due_ms = node->now_ms;
    if (lacks_noted_gap(node, peer) != GOSSIP_GAP_NONE)
        return 0;
    holdings->gap.seq = seq;
    holdings->gap.since_ms = node->now_ms;
    holdings->gap.due_ms = node->now_ms + node_periods(node, GRACE_PERIODS);
    holdings->gap.state = GOSSIP_GAP_WAITING;
    holdings->gap.is_trusted = false;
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
    if (result <= 0)
        return result < 0 ? no_room(result, ret_error) : GOSSIP_DATAGRAM_DUPLICATE;
    memcpy(peer->holdings.gap.author, author, GOSSIP_ID_SIZE);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

int gap_review(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];

    if (MUSEUM(KEEP_BRANCH) || !lacks_suspects_fork(node, peer))
        return GOSSIP_OK;
    /* Only the owner of a fork can mend it, and needs a floor for that only if peer has pruned. */
    if (!holdings_differ_in_own(node, peer) || (peer->holdings.flags & RECEIPT_HAS_FLOOR) == 0)
        return GOSSIP_OK;
    return open_gap(node, peer, 0) < 0 ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

void gap_note_in_step(struct peer *peer)
{
    peer->holdings.gap.state = GOSSIP_GAP_NONE;
}

bool gap_trust(struct gossip_node *node, struct peer *peer)
{
    enum gossip_gap state = lacks_gap(node, peer);

    if (state != GOSSIP_GAP_WAITING && state != GOSSIP_GAP_IGNORED)
        return state == GOSSIP_GAP_TAKING;
    peer->holdings.gap.is_trusted = true;
    peer->holdings.gap.state = GOSSIP_GAP_WAITING;
    peer->holdings.gap.due_ms = node->gap->due_ms = node->now_ms;
    return true;
}

/* ---- Who may take a floor. ---- */

/* Whether every peer that answers has pruned what we lack, or keeps no events. */
static bool have_all_pruned(const struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.count; i++) {
        const struct peer *peer = node->peers.items[i];

        if (peer->state != GOSSIP_PEER_ALIVE || lacks_noted_gap(node, peer) != GOSSIP_GAP_NONE)
            continue;
        if (!peer->holdings.has_receipt || (peer->holdings.flags & RECEIPT_KEEPS_EVENTS) != 0)
            return false;
    }
    return true;
}

/* Members keep the events that they know we lack. Returns why they may have been wrong about this
 * store, and so have pruned in good faith: an enum floor_reason, or an error. */
static int why_unknown(struct gossip_node *node)
{
    uint64_t began_ms;
    int error;

    if (node->lasting.start.was_away)
        return REASON_WAS_DOWN;
    if (node->lasting.start.was_set_back)
        return REASON_WAS_SET_BACK;
    if (have_all_pruned(node))
        return REASON_ALL_HAVE_PRUNED;
    error = floor_began(node, &began_ms);
    if (error < 0)
        return error;
    return began_ms + node->options.absent_ms / 2 > node->wall_ms ? REASON_IS_YOUNG : REASON_NONE;
}

/* Returns a reason that lets us skip pruned events of any author by taking giver's floor. unknown
 * is the result of why_unknown(). It is no excuse for a giver that we have been in step with, since
 * that giver knew what we lack. */
static enum floor_reason why_skip_any(const struct gossip_node *node, const struct peer *giver,
                                      const struct take *take, enum floor_reason unknown)
{
    bool has_witnesses = !MUSEUM(NEED_TWO) || have_all_pruned(node);

    if (!node_keeps_events(node))
        return REASON_IS_OBSERVER;
    if (has_witnesses && absence_was_long(node, giver))
        return REASON_GIVER_WAS_AWAY;
    if (unknown != REASON_NONE && !giver->absence.was_in_step)
        return unknown;
    if (take->is_forced)
        return REASON_FORCED;
    if (has_witnesses && node->now_ms - giver->holdings.gap.since_ms >= node->options.absent_ms / 2)
        return REASON_LONG_GAP;
    return giver->holdings.gap.is_trusted ? REASON_BY_ORDER : REASON_NONE;
}

/* Returns a reason that lets us skip the pruned events of one member's key. The giver may never
 * have had these events, if it took its own floor from that member. */
static enum floor_reason why_skip_key(const struct gossip_node *node, const struct peer *giver,
                                      const uint8_t *key, enum floor_reason unknown)
{
    uint32_t member = peers_find_key(&node->peers, key);

    if (member == NO_PEER)
        return REASON_LOST_OWN_EVENTS;
    if (member == giver->number)
        return REASON_NONE;
    if (absence_was_long(node, node->peers.items[member]))
        return REASON_AUTHOR_WAS_AWAY;
    return node->peers.items[member]->absence.was_in_step ? REASON_NONE : unknown;
}

/* Whether we have pruned the own event in which giver differs, and a member has it too. With the
 * floor of giver we would only change sides, and then differ from that member. */
static bool is_own_branch_final(const struct gossip_node *node, const struct peer *giver)
{
    struct gossip_dot dot = giver->holdings.differs;
    const struct author *author = node->authors.items[dot.author];

    return holdings_differ_in_own(node, giver) &&
           dot.seq <= least(author->stored.floor, author->in_run.confirmed);
}

/* Why we may take this floor: an enum floor_reason, or an error. */
static int why_take(struct gossip_node *node, const struct peer *giver, const struct take *take)
{
    int result = node_keeps_events(node) ? why_unknown(node) : REASON_NONE;
    enum floor_reason unknown = (enum floor_reason)result;
    enum floor_reason of_any;

    if (result < 0)
        return result;
    of_any = why_skip_any(node, giver, take, unknown);
    for (size_t i = 0; i < take->count; i++) {
        enum floor_reason reason = of_any;

        if (!take_skips(node, &take->authors[i]))
            continue;
        if (reason == REASON_NONE)
            reason = why_skip_key(node, giver, take->authors[i].key, unknown);
        if (reason != REASON_NONE)
            return (int)reason;
    }
    /* If the floor has our own signature on a chain that differs from ours, this store was set
     * back. */
    result = is_own_branch_final(node, giver) ? 0 : take_has_other_branch(node, take);
    return result > 0 ? REASON_OTHER_BRANCH : result;
}

/* ---- Taking it. ---- */

/* Ends the attempt. The pause before the next one grows with the age of the gap. */
static void give_up(struct gossip_node *node, enum gossip_gap why)
{
    struct gap *gap = node->gap;
    struct holdings *holdings = &node->peers.items[gap->fetch.peer]->holdings;
    uint64_t pause_ms = (node->now_ms - holdings->gap.since_ms) / 4;

    take_destroy(node, gap->take);
    gap->take = nullptr;
    fetch_clear(&gap->fetch);
    roster_clear(&gap->roster);
    gap->due_ms = node->now_ms + node->options.period_ms;
    pause_ms =
        least(pause_ms, node_periods(node, why == GOSSIP_GAP_FORKED ? FORKED_RETRY_PERIODS_MAX
                                                                    : RETRY_PERIODS_MAX));
    holdings->gap.due_ms = node->now_ms + pause_ms;
    holdings->gap.state = why;
}

/* Gives up after an error. Returns it if it concerns the node, and not only this floor. */
static int settle(struct gossip_node *node, int error)
{
    if (error >= 0)
        return GOSSIP_OK;
    switch (error) {
    case GOSSIP_ERR_EXISTS:
        give_up(node, GOSSIP_GAP_FORKED);
        return GOSSIP_OK;
    case GOSSIP_ERR_PERMISSION:
        /* We may not take the floor. If we lack no event, the gap was opened for a fork, which
         * stays. */
        give_up(node,
                node->floor.giver->holdings.gap.seq == 0 ? GOSSIP_GAP_FORKED : GOSSIP_GAP_IGNORED);
        return GOSSIP_OK;
    case GOSSIP_ERR_FORGED:
    case GOSSIP_ERR_NOT_FOUND:
    case GOSSIP_ERR_LIMIT:
        give_up(node, GOSSIP_GAP_WAITING);
        return GOSSIP_OK;
    default:
        give_up(node, GOSSIP_GAP_WAITING);
        return error;
    }
}

static void fetch_authors(struct gossip_node *node, struct gap *gap)
{
    struct query query = {.kind = QUERY_AUTHORS, .is_packed = true};

    fetch_page(node, &gap->fetch, &query, 0);
}

static int begin(struct gossip_node *node)
{
    struct gap *gap = node->gap;
    uint64_t grace_ms = have_all_pruned(node) ? 0 : node_periods(node, LONG_GRACE_PERIODS);
    const struct peer *chosen = nullptr;

    gap->due_ms = UINT64_MAX;
    for (size_t i = 0; i < node->peers.count; i++) {
        struct peer *peer = node->peers.items[i];
        enum gossip_gap state = lacks_noted_gap(node, peer);

        if (state == GOSSIP_GAP_NONE || state == GOSSIP_GAP_UNABLE)
            continue;
        gap->due_ms = node->now_ms + node->options.period_ms;
        /* A limited member could leave others' values out of its floor, and we could not detect
         * that. So we take its floor only if the user says so. */
        if (coverage_is_limited(peer) && !peer->holdings.gap.is_trusted && !MUSEUM(ANY_FLOOR)) {
            if (peer->holdings.gap.since_ms + node_periods(node, PROOF_PERIODS) <= node->now_ms)
                peer->holdings.gap.state = GOSSIP_GAP_IGNORED;
            continue;
        }
        receipts_need(node); /* Receipts tell have_all_pruned() which peers keep no events. */
        if (node->now_ms < most(peer->holdings.gap.due_ms, peer->holdings.gap.since_ms + grace_ms))
            continue;
        if (chosen == nullptr || peer->holdings.gap.due_ms < chosen->holdings.gap.due_ms)
            chosen = peer;
    }
    if (chosen == nullptr || node->space.is_read_only || node->space.floor_ms > node->now_ms)
        return GOSSIP_OK;
    gap->has_version = false;
    gap->screen = SCREEN_FIRST;
    gap->values = gap->bytes = 0;
    gap->limit_ms =
        (gap->has_timed_out ? SLOW_TAKE_MS : TAKE_MS) + chosen->holdings.gap.overtime_ms;
    gap->end_ms = node->now_ms + gap->limit_ms;
    node->floor.giver = chosen;
    fetch_start(node, chosen->number, &gap->fetch);
    fetch_authors(node, gap);
    /* The giver's receipt says which kinds of pages it serves, and whether its size limit forced it
     * to prune. */
    return receipts_ask(node, chosen->number) < 0 ? GOSSIP_ERR_NOMEM : take_begin(&gap->take);
}

/* Notes whether the giver was forced to prune, and returns why we may take its floor, as why_take()
 * does. */
static int judge_floor(struct gossip_node *node, struct gap *gap)
{
    const struct peer *peer = node->peers.items[gap->fetch.peer];

    gap->take->is_forced = (peer->holdings.flags & RECEIPT_IS_FORCED) != 0;
    return why_take(node, peer, gap->take);
}

/* So that a peer cannot fill our memory with a floor that we may not take, we drop its pages of
 * authors until one gives us a reason. Returns 1 if we must then fetch the dropped pages again. */
static int screen_authors(struct gossip_node *node, struct gap *gap)
{
    bool has_skipped = gap->screen == SCREEN_SKIPPING;
    int result = gap->screen == SCREEN_PASSED ? 0 : judge_floor(node, gap);

    if (gap->screen == SCREEN_PASSED || result < 0)
        return result;
    gap->screen = result > 0 ? SCREEN_PASSED : SCREEN_SKIPPING;
    if (result > 0 && !has_skipped)
        return 0;
    take_forget_authors(gap->take);
    return result > 0;
}

static int accept_floor(struct gossip_node *node, struct gap *gap)
{
    int result = judge_floor(node, gap);

    gap->take->shares_commits = true;
    if (result <= 0)
        return result < 0 ? result : GOSSIP_ERR_PERMISSION;
    gap->reason = (enum floor_reason)result;
    /* Other members refuse the floor of a limited giver. We mark ours as forced, so that they may
     * take it from us. */
    gap->take->is_forced |= coverage_is_limited(node->peers.items[gap->fetch.peer]);
    result = take_admit(node, gap->take, gap->fetch.peer);
    if (result < 0)
        return result;
    audit_clear(node);
    result = take_accept(node, gap->take);
    /* The floor skips events of our own, which we therefore cannot serve to our neighbours. We mark
     * it as forced, so that they may take it too. */
    gap->take->is_forced |= gap->take->own.count > 0 && !gap->take->has_other_branch;
    return result <= 0 ? result : epoch_note_evidence(node, GOSSIP_EVIDENCE_EVENTS);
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

/* This node may have left the cluster, and forgotten that through a restore. The peer then sends
 * our own signed leave event instead of a floor. If the item is that event, notes the departure and
 * returns NOT_FOUND. */
static int read_departure(struct gossip_node *node, const struct page_item *item)
{
    struct page_author shown;
    uint8_t id[GOSSIP_ID_SIZE];
    uint32_t number;
    int error = GOSSIP_OK;

    if (!page_read_author(item, &shown) || !members_is_self(node, shown.key) ||
        shown.last.seal == nullptr || shown.last.frame.kind != GOSSIP_EVENT_LEAVE)
        return GOSSIP_OK;
    if (!proving_check(node, shown.key, shown.epoch, &shown.last))
        return GOSSIP_ERR_FORGED;
    author_id(node->crypto, shown.key, shown.epoch, id);
    number = authors_find(&node->authors, id);
    if (number == NO_AUTHOR)
        error = cuts_add_author(node, shown.key, shown.epoch, &number);
    if (error < 0 || node->authors.items[number]->stored.cut != 0)
        return error;
    error = departure_learn(node, node->authors.items[number], shown.last.seq);
    return error < 0 ? error : GOSSIP_ERR_NOT_FOUND;
}

/* Returns 1 if the item has used up a budget. */
static int read_item(struct gossip_node *node, struct gap *gap, const struct page_item *item)
{
    int error = item->kind == PAGE_AUTHOR ? read_departure(node, item) : GOSSIP_OK;

    if (error < 0)
        return error;
    gap->take->roster = &gap->roster;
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
    gap->values += item->kind == PAGE_VALUE;
    return error < 0 ? error : fetch_charge(node, &gap->fetch, item);
}

/* The kind of page that must follow the last page of a kind; 0: the floor is complete. */
static enum query_kind kind_after(enum query_kind kind)
{
    if (kind == QUERY_AUTHORS)
        return QUERY_KEPT;
    return kind == QUERY_LINKS ? QUERY_BARE : 0;
}

static int read_page(struct gossip_node *node, struct gap *gap)
{
    struct reader page = {gap->fetch.bytes, gap->fetch.size, 0, false};
    enum query_kind kind = gap->fetch.query.kind;
    struct page_item item = {};
    struct query next = {0};
    struct writer unpacked = {};
    size_t size = page.size; /* With all items unpacked. */
    uint64_t pause_ms = 0;
    int result = read_version(gap, &page) ? GOSSIP_OK : GOSSIP_ERR_FORGED;

    while (result >= 0 && page_next(&page, &item) && item.kind != PAGE_NEXT) {
        size -= item.size;
        result = roster_unpack(&gap->roster, &item, &unpacked);
        size += item.size;
        /* Packed items can unpack to a huge size. An honest giver stays below this bound, so a
         * larger page is an attack. */
        if (result >= 0)
            result = size > 3 * (size_t)PAGE_MAX || item.kind == PAGE_NEXT
                         ? GOSSIP_ERR_FORGED
                         : read_item(node, gap, &item);
        if (result > 0)
            pause_ms = BUDGET_PAUSE_MS * (1 + size / PAGE_ENOUGH);
    }
    free(unpacked.data);
    /* The shared hash links that prove the values do not fit into memory. Ask instead for values
     * that each carry their own proof. */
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
    if (next.kind == kind ? size < PAGE_ENOUGH : next.kind != kind_after(kind))
        return GOSSIP_ERR_FORGED;
    /* Once we know that we need the floor, we charge the giver's budget little more than the packed
     * size, since the authors are stored packed too. */
    if (kind == QUERY_AUTHORS && gap->screen == SCREEN_PASSED)
        size = least(size, page.size + size / PACKED_SHARE);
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
    if (kind == QUERY_AUTHORS && next.kind == QUERY_KEPT)
        next = (struct query){.kind = QUERY_LINKS};
    next.is_packed = gap->roster.count > 0 && next.kind != QUERY_LINKS;
    if (next.kind == QUERY_AUTHORS || (next.kind != 0 && node_keeps_events(node)))
        fetch_page(node, &gap->fetch, &next, pause_ms);
    else
        take_end(node, gap->take);
    return GOSSIP_OK;
}

/* Whether another peer answers that could bring us events or a floor. */
static bool has_other_giver(const struct gossip_node *node, const struct gap *gap)
{
    for (size_t i = 0; i < node->peers.met_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.met[i]];

        if (peer->number == gap->fetch.peer || peer->state != GOSSIP_PEER_ALIVE ||
            coverage_is_limited(peer))
            continue;
        if (lacks_noted_gap(node, peer) != GOSSIP_GAP_NONE ||
            lacks_judge_ours(node, peer) != GOSSIP_PROGRESS_CAUGHT_UP)
            return true;
    }
    return false;
}

/* Whether the event for which we take the floor is still missing. */
static bool lacks_pruned_event(const struct gossip_node *node)
{
    const struct peer_gap *noted = &node->floor.giver->holdings.gap;

    return noted->seq != 0 && authors_lack(&node->authors, noted->author, noted->seq);
}

static void note_chunk(const struct gossip_node *node, struct gap *gap, size_t size)
{
    gap->bytes += size;
    gap->turn_ms = node->now_ms + node_periods(node, OUTAGE_PERIODS);
    gap->chunk_ms = node->now_ms;
}

/* When the time is over, the only giver may go on as long as it makes progress. */
static void extend_time(const struct gossip_node *node, struct gap *gap)
{
    if (gap->screen == SCREEN_PASSED && lacks_pruned_event(node) && !has_other_giver(node, gap))
        gap->end_ms = most(gap->end_ms, gap->chunk_ms + TAKE_MS);
}

/* Keeps the pages through an outage, until end_ms at most. Taking a floor holds pruning back, and
 * after a fork own writes too. So a node without room or with such a fork does not wait. */
static void wait_for_giver(struct gossip_node *node, struct gap *gap)
{
    if (gap->screen != SCREEN_PASSED || !lacks_pruned_event(node) ||
        !holdings_takes_part(node->floor.giver))
        return;
    if (node->space.is_at_limit || node->reissue.has_diverged)
        return;
    if (!has_other_giver(node, gap))
        gap->turn_ms = node->now_ms + node_periods(node, OUTAGE_PERIODS);
    else if (node->now_ms < gap->turn_ms)
        dialer_hurry(node, node->floor.giver); /* The other giver hears it, so it is not sought. */
    if (node->now_ms < gap->turn_ms)
        fetch_persist(node, &gap->fetch);
}

void gap_progress(const struct gossip_node *node, uint64_t *ret_values, uint64_t *ret_bytes)
{
    bool is_fetching =
        floor_is_taking(&node->floor) && node->gap != nullptr; /* Not from an archive. */

    *ret_values = is_fetching ? node->gap->values : 0;
    *ret_bytes = is_fetching ? node->gap->bytes : 0;
}

enum gossip_verdict gap_receive_page(struct gossip_node *node, uint32_t peer, struct reader message,
                                     int *ret_error)
{
    struct gap *gap = node->gap;
    enum gossip_verdict verdict;

    if (gap == nullptr)
        return GOSSIP_DATAGRAM_UNASKED;
    verdict = fetch_receive(node, &gap->fetch, peer, message, ret_error);
    if (verdict == GOSSIP_DATAGRAM_ACCEPTED)
        note_chunk(node, gap, message.size);
    if (verdict == GOSSIP_DATAGRAM_ACCEPTED && gap->fetch.query.kind == QUERY_AUTHORS &&
        node->peers.items[peer]->holdings.gap.state == GOSSIP_GAP_WAITING)
        pull_note_progress(node);
    return verdict;
}

int gap_time(struct gossip_node *node)
{
    struct gap *gap = node->gap;
    int error = GOSSIP_OK;

    if (gap == nullptr)
        return GOSSIP_OK;
    if (gap->take == nullptr)
        error = gap->due_ms <= node->now_ms ? begin(node) : GOSSIP_OK;
    else if (gap->fetch.state == FETCH_WHOLE && !gap_has_work(node))
        error = settle(node, read_page(node, gap));
    if (fetch_deadline(&gap->fetch) <= node->now_ms)
        wait_for_giver(node, gap);
    if (error >= 0)
        error = fetch_time(node, &gap->fetch);
    if (gap->fetch.state == FETCH_ASKING && gap->end_ms <= node->now_ms)
        extend_time(node, gap);
    if (gap->fetch.state == FETCH_ASKING && gap->end_ms <= node->now_ms) {
        struct holdings *holdings = &node->peers.items[gap->fetch.peer]->holdings;

        holdings->gap.overtime_ms += gap->limit_ms;
        gap->has_timed_out = true;
        gap->fetch.state = FETCH_FAILED;
    }
    if (gap->fetch.state == FETCH_FAILED)
        give_up(node, GOSSIP_GAP_WAITING);
    return error;
}

uint64_t gap_deadline(const struct gossip_node *node)
{
    const struct gap *gap = node->gap;

    if (gap == nullptr)
        return UINT64_MAX;
    if (gap->take == nullptr)
        return gap->due_ms;
    return gap->fetch.state == FETCH_WHOLE ? node->now_ms + 1 : fetch_deadline(&gap->fetch);
}

bool gap_has_work(const struct gossip_node *node)
{
    return node->gap != nullptr && node->gap->take != nullptr &&
           take_has_work(node, node->gap->take);
}

/* Whether the floor is still worth its last commit. Another peer may have brought the missing
 * events meanwhile, or the proof of our fork. After such a proof we need the floor only if it has
 * values of ours behind the cut, which we must write again. */
static bool is_needed(const struct gossip_node *node, const struct gap *gap)
{
    const struct gossip_vclock *own = &gap->take->own;
    bool skips = gap->take->state != TAKE_TURNING;

    for (size_t i = 0; i < own->count && gap->take->has_other_branch && !skips; i++) {
        const struct author *author = node->authors.items[own->authors[i]];

        skips =
            !author_is_contested(author, own->counters[i]) ||
            author_is_contested(author, gossip_vclock_get(&gap->take->own_kept, own->authors[i]));
    }
    for (size_t i = 0; i < gap->take->count && !skips; i++)
        skips = take_skips(node, &gap->take->authors[i]);
    return skips && node->peers.items[gap->fetch.peer]->end == nullptr;
}

struct take *gap_turning(const struct gossip_node *node)
{
    return gap_has_work(node) && take_turns_next(node->gap->take) && is_needed(node, node->gap)
               ? node->gap->take
               : nullptr;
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
    node->lasting.floor_reason = gap->reason;
    *ret_notice = (struct gossip_notice){
        .kind = GOSSIP_NOTICE_FLOOR, .address = peer->address, .number = gap->take->skipped};
    memcpy(ret_notice->name, peer->certificate.name, sizeof(ret_notice->name));
    return 1;
}

void gap_clear(struct gossip_node *node)
{
    if (node->gap == nullptr)
        return;
    take_destroy(node, node->gap->take);
    fetch_clear(&node->gap->fetch);
    roster_clear(&node->gap->roster);
    free(node->gap);
    node->gap = nullptr;
}

void gap_check(const struct gossip_node *node, const struct sample *sample)
{
    const struct gap *gap = node->gap;
    const struct take *take = gap == nullptr ? nullptr : gap->take;
    enum gossip_gap state =
        sample->peer == nullptr ? GOSSIP_GAP_NONE : sample->peer->holdings.gap.state;
    enum floor_stage stage = FLOOR_RESTING;

    assert(state != GOSSIP_GAP_TAKING && state != GOSSIP_GAP_UNABLE);
    assert(state == GOSSIP_GAP_NONE || gap != nullptr);
    if (take != nullptr && take->state != TAKE_AUTHORS)
        stage = take->state <= TAKE_KEPT ? FLOOR_FILLING : FLOOR_TURNING;
    assert(node->floor.stage == stage);
    assert(take == nullptr || node->floor.giver->number == gap->fetch.peer);
    assert(stage == FLOOR_RESTING || gap->reason != REASON_NONE);
    assert(gap == nullptr ||
           (gap->fetch.state != FETCH_IDLE) == (take != nullptr && stage != FLOOR_TURNING));
}
