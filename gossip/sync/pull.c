/*
 * Pulls: a node asks one peer at a time for exactly the events that are missing, and a few peers if
 * it does not know their author yet. A window is what one answer holds. It grows while windows
 * arrive whole, and halves when one does not.
 */
#include "gossip/sync/pull.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/least.h"
#include "gossip/members/absence.h"
#include "gossip/members/lacks.h"
#include "gossip/state/museum.h"
#include "gossip/state/outbox.h"
#include "gossip/state/pace.h"
#include "gossip/sync/flow.h"
#include "gossip/sync/race.h"
#include "gossip/sync/records_first.h"
#include "gossip/sync/spread.h"

enum {
    /* A pull ends after this many times our patience, whatever still comes. Only the end of a run
     * shows whether its bytes are events. */
    PULL_PATIENCES = 20,
    REPAIR_MS = 1000,
    REPAIR_MAX_MS = 16000,
    /* How long a gap may stay before we ask for it. Datagrams overtake one another, so the missing
     * part is often on its way. */
    GAP_PATIENCE_MS = 40,
    /* The same for an event that another one waits for. */
    WAIT_PATIENCE_MS = 10,
    /* Most bytes that a want or a gap takes, and the bytes that all of them share. */
    WANT_SIZE = 44,
    GAP_SIZE = 14,
    WANTS_ROOM = 1000,
    /* We drop a run after this long without a new part. Digests will show it again. */
    RUN_PATIENCE_MS = 60000,
    /* After a window was lost, we try a larger one again after this many whole windows. Each time
     * that fails, we wait for twice as many. */
    WHOLES_MIN = 64,
    WHOLES_MAX = 4096,
    /* If at least one part in 8 is missing, and at least 8 parts, the window was too large for the
     * path. Fewer are lost by chance. */
    CROWDED_PART = 8,
    CROWDED_MIN = 8,
    /* After so many pulls in a row that brought nothing, each waits twice as long as the last. */
    FAILS_FREE = 3,
    FAILS_MAX = FAILS_FREE + 8,
    /* We ask no further peer for an unknown author while so many keep their promise to send it. */
    ASKED_MAX = 3,
    /* While so many bytes wait for a missing part, we ask for nothing after them. An answer may
     * bring the other three quarters of what we can hold. */
    WAITING_MAX = GOSSIP_RUNS_BYTES / 4,
};

/* A window has come whole, so the next one may be larger. It does not grow past the size at which
 * one was lost: a full socket buffer or router queue costs more than many small windows. */
static void widen(struct peer *peer)
{
    size_t limit = peer->window_limit == 0 ? GOSSIP_WINDOW_BYTES : peer->window_limit;

    if (peer->window_bytes >= limit && limit < GOSSIP_WINDOW_BYTES &&
        ++peer->wholes >= peer->patience) {
        limit += limit / 4;
        peer->window_limit = limit;
        peer->wholes = 0;
    }
    peer->window_bytes = peer->window_bytes * 2 < limit ? peer->window_bytes * 2 : limit;
    if (peer->window_bytes > GOSSIP_WINDOW_BYTES)
        peer->window_bytes = GOSSIP_WINDOW_BYTES;
}

/* A window has not come whole. If only a few parts are missing, that is chance and not the size of
 * the window. */
static void narrow(struct peer *peer)
{
    uint32_t missing = peer->pull.count - peer->pull.received;
    bool is_probe = peer->window_limit != 0 && peer->window_bytes >= peer->window_limit;

    if (peer->pull.count > 0 &&
        (missing < CROWDED_MIN || missing < peer->pull.count / CROWDED_PART)) {
        widen(peer);
        return;
    }
    peer->patience = is_probe ? peer->patience * 2 : WHOLES_MIN;
    if (peer->patience > WHOLES_MAX)
        peer->patience = WHOLES_MAX;
    peer->window_bytes = peer->window_bytes / 2 > GOSSIP_WINDOW_BYTES_MIN ? peer->window_bytes / 2
                                                                          : GOSSIP_WINDOW_BYTES_MIN;
    if (peer->pull.count > 0)
        peer->window_limit = peer->window_bytes;
    peer->wholes = 0;
}

struct plan {
    struct wire_pull message;
    size_t room;
};

static void plan_range(struct plan *plan, const uint8_t *author, uint64_t first, uint64_t last,
                       const struct wire_gap *gaps, size_t gap_count)
{
    struct wire_want *want;
    size_t size = WANT_SIZE + gap_count * GAP_SIZE;

    if (plan->message.want_count == GOSSIP_WANTS_MAX || plan->room < size)
        return; /* It goes into a later window. */
    plan->room -= size;
    want = &plan->message.wants[plan->message.want_count++];
    want->author = author;
    want->first = first;
    want->last = last;
    want->gap_count = gap_count;
    if (gap_count > 0)
        memcpy(want->gaps, gaps, gap_count * sizeof(*gaps));
}

/* Plans to ask peer for the missing events of an author up to last. Leaves out what the peer has
 * sent already, and asks only for the gaps of an unfinished run. */
static void plan_author(struct gossip_node *node, uint32_t peer, const struct need *need,
                        struct plan *plan)
{
    uint32_t number = authors_find(&node->authors, need->author);
    size_t planned = plan->message.want_count;
    uint64_t waiting = 0;
    uint64_t seq = 1;

    /* A peer answers a want that begins at the cut with the record that made the cut. */
    if (need->cut != 0 && need->cut <= GOSSIP_COUNTER_MAX)
        plan_range(plan, need->author, need->cut, need->cut, NULL, 0);
    if (number != NO_AUTHOR)
        seq = node->authors.items[number]->tail.seq + 1;
    while (seq <= need->last && plan->message.want_count < GOSSIP_WANTS_MAX) {
        struct wire_gap gaps[GOSSIP_GAPS_MAX];
        struct run *run = runs_at(&node->runs, need->author, seq, peer);
        size_t gap_count;

        if (run == NULL || run->first > need->last) {
            if (waiting < WAITING_MAX || plan->message.want_count == planned)
                plan_range(plan, need->author, seq, need->last, NULL, 0);
            return;
        }
        if (run->first > seq)
            plan_range(plan, need->author, seq, run->first - 1, NULL, 0);
        if (!run_is_whole(run)) {
            gap_count = run_gaps(run, gaps, GOSSIP_GAPS_MAX);
            plan_range(plan, need->author, run->first, run->last, gaps,
                       (size_t)least(gap_count, GOSSIP_GAPS_MAX));
            /* The run needs another pull, which must not wait behind later runs. */
            if (gap_count > GOSSIP_GAPS_MAX)
                return;
        }
        waiting += run->size;
        seq = run->last + 1;
    }
}

static uint64_t tail_of(const struct gossip_node *node, const uint8_t *id)
{
    uint32_t number = authors_find(&node->authors, id);

    return number == NO_AUTHOR ? 0 : node->authors.items[number]->tail.seq;
}

static uint64_t cut_of(const struct gossip_node *node, const uint8_t *id)
{
    uint32_t number = authors_find(&node->authors, id);

    return number == NO_AUTHOR ? 0 : node->authors.items[number]->stored.cut;
}

/* If even the nearest peer answers slowly, the delay is on our own line. No other peer would be
 * quicker then, so promises may last longer. */
static void measure_line(struct gossip_node *node)
{
    uint64_t nearest_ms = PATIENCE_MAX_MS;

    for (size_t i = 0; i < node->peers.met_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.met[i]];

        if (peer->state == GOSSIP_PEER_ALIVE && peer->answers > 0)
            nearest_ms = least(nearest_ms, peer_patience(peer));
    }
    node->pulls.promise_max_ms = most(GOSSIP_PROMISE_MS, 2 * nearest_ms);
}

static bool is_line_slow(const struct gossip_node *node)
{
    return node->pulls.promise_max_ms > GOSSIP_PROMISE_MS;
}

/* Until then we ask no other peer for the events that this peer says it has. */
static uint64_t promise_end(const struct gossip_node *node, const struct peer *peer)
{
    return node->now_ms +
           least(peer_patience(peer) << is_line_slow(node), node->pulls.promise_max_ms);
}

/* Only an author's own runs keep others from being asked for it. Else a peer could hold it back by
 * sending events of another author. */
static uint64_t trust_end(const struct gossip_node *node, const struct peer *peer,
                          const struct pull_want *want)
{
    return want->proven_ms + race_trust_ms(node, peer);
}

/* From now on we trust the peer for this author as long as for the whole pull. With is_first_only,
 * that happens only if nothing of the author has come yet. */
static void renew_trust(struct pull *pull, const uint8_t *author, bool is_first_only)
{
    for (size_t i = 0; i < pull->want_count; i++) {
        struct pull_want *want = &pull->wants[i];

        if (memcmp(want->author, author, GOSSIP_ID_SIZE) == 0 &&
            !(is_first_only && want->is_begun)) {
            want->proven_ms = pull->proven_ms;
            want->is_begun = true;
        }
    }
}

/* Since when peer has been leaving an author out of its answers; 0 if it has not. */
static uint64_t left_out_since(const struct gossip_node *node, const struct peer *peer,
                               uint32_t author)
{
    if (node->now_ms >= peer->pull.left_out_until)
        return 0;
    if (author == NO_AUTHOR)
        return peer->pull.unknown_ms;
    return node->authors.items[author]->asked_peer == peer->number
               ? node->authors.items[author]->left_out_ms
               : 0;
}

/* How long a pull may bring nothing. A peer that repeats lost parts gets time for that. */
static uint64_t pull_patience(const struct gossip_node *node, const struct peer *peer)
{
    unsigned fails = peer->pull.fails > FAILS_FREE ? peer->pull.fails - FAILS_FREE : 0;
    uint64_t patience = peer_patience(peer)
                        << (fails + (peer->acks && peer->pull.count > 0) + is_line_slow(node));

    return patience < PATIENCE_MAX_MS ? patience : PATIENCE_MAX_MS;
}

/* While a fork keeps us apart from peer, we would refuse its branch, and hold back all that follows
 * from it. Only a floor gives the peer another branch, and that changes its revision. */
static bool is_in_vain(const struct gossip_node *node, const struct peer *peer,
                       const struct author *author)
{
    return (author->blocked ||
            (author->disagreed && peer->pull.refused_at == peer->holdings.revision + 1)) &&
           lacks_gap(node, peer) == GOSSIP_GAP_FORKED && !MUSEUM(ASK_AGAIN);
}

/* An author is unknown until its first run is whole, so it has no asked_peer yet. That run may have
 * megabytes, which must not come from all peers at once. On a slow line, or once a peer
 * sends the run, one trusted peer is enough. */
static bool is_asked_enough(const struct gossip_node *node, const uint8_t *author)
{
    unsigned asked = 0;

    for (size_t i = 0; i < node->peers.count && asked < ASKED_MAX; i++) {
        const struct peer *peer = node->peers.items[i];

        if (!peer->pull.open || peer->failed || peer->pull.promise_ms == UINT64_MAX)
            continue;
        for (size_t j = 0; j < peer->pull.want_count; j++) {
            if (memcmp(peer->pull.wants[j].author, author, GOSSIP_ID_SIZE) == 0 &&
                node->now_ms < trust_end(node, peer, &peer->pull.wants[j]))
                asked += peer->pull.brought || is_line_slow(node) ? ASKED_MAX : 1;
        }
    }
    return asked >= ASKED_MAX;
}

int pull_begin(struct gossip_node *node, uint32_t number, const struct need *needs, size_t count,
               const uint8_t *records, size_t record_count)
{
    struct peer *peer = node->peers.items[number];
    struct plan plan = {.room = WANTS_ROOM};
    uint8_t message[GOSSIP_PLAIN_MAX];
    bool is_waiting;
    size_t size;

    if (node->space.is_read_only || peer->state != GOSSIP_PEER_ALIVE)
        return GOSSIP_OK;
    if (peer->pull.open) {
        peer->pull.again = true;
        peer->pull.is_kept = peer->pull.is_kept || record_count > 0;
        return GOSSIP_OK;
    }
    is_waiting = count > 0 && records_first_waits(peer);
    if (is_waiting && record_count == 0)
        records_first_hurry(node, peer);
    if (is_waiting)
        count = 0;
    if (count > 0)
        measure_line(node);
    peer->pull.is_kept = false;
    peer->pull.want_count = 0;
    if (peer->pull.wants == NULL &&
        (peer->pull.wants = calloc(GOSSIP_WANTS_MAX, sizeof(*peer->pull.wants))) == NULL)
        return GOSSIP_ERR_NOMEM;
    if (record_count > NEEDED_RECORDS_MAX)
        record_count = NEEDED_RECORDS_MAX;
    if (record_count > 0) {
        plan.message.records = (struct wire_bytes){records, record_count * GOSSIP_ID_SIZE};
        plan.room -= record_count * GOSSIP_ID_SIZE;
    }
    for (size_t i = 0; i < count && peer->pull.want_count < GOSSIP_WANTS_MAX; i++) {
        uint32_t author = authors_find(&node->authors, needs[i].author);
        size_t before = plan.message.want_count;
        uint64_t left_out_ms = left_out_since(node, peer, author);
        uint64_t proven_ms = left_out_ms != 0 ? left_out_ms : node->now_ms;

        if ((node->lasting.without & WITHOUT_EXCHANGE) != 0 && author != node->self)
            continue;
        if ((needs[i].cut == 0 || author == NO_AUTHOR) &&
            budget_postpones_author(node, number, needs[i].author,
                                    tail_of(node, needs[i].author) + 1))
            continue;
        if (author != NO_AUTHOR) {
            struct author *asked = node->authors.items[author];
            bool is_promised = asked->asked_until > node->now_ms && asked->asked_peer != number;

            if ((asked->refused != 0 || is_in_vain(node, peer, asked)) && needs[i].cut == 0)
                continue;
            /* Another peer is sending these events. But this one may be nearly done. */
            if (is_promised && !race_is_nearly_won(node, peer, asked)) {
                peer->passed_over = true;
                continue;
            }
            plan_author(node, number, &needs[i], &plan);
            if (plan.message.want_count > before && !peer->failed && !is_promised) {
                asked->asked_peer = number;
                asked->asked_until =
                    least(promise_end(node, peer), proven_ms + race_trust_ms(node, peer));
            }
        } else if (is_asked_enough(node, needs[i].author)) {
            peer->passed_over = true;
        } else {
            plan_author(node, number, &needs[i], &plan);
        }
        if (plan.message.want_count > before) {
            struct pull_want *want = &peer->pull.wants[peer->pull.want_count++];

            memcpy(want->author, needs[i].author, GOSSIP_ID_SIZE);
            want->number = author;
            want->last = needs[i].last;
            want->cut = needs[i].cut;
            want->tail = tail_of(node, needs[i].author);
            want->had = cut_of(node, needs[i].author);
            want->proven_ms = proven_ms;
            want->is_begun = left_out_ms != 0;
        }
    }
    if (plan.message.want_count == 0 && record_count == 0)
        return GOSSIP_OK;
    random_bytes(&node->random, (uint8_t *)&plan.message.request, sizeof(plan.message.request));
    plan.message.events = FLOW_PULL_EVENTS;
    plan.message.size = (uint32_t)peer->window_bytes;
    size = wire_encode_pull(&plan.message, message, sizeof(message) - 1);
    assert(size > 0);

    peer->pull.open = true;
    peer->pull.request = plan.message.request;
    peer->pull.count = 0;
    peer->pull.received = 0;
    peer->pull.more = false;
    peer->pull.brought = false;
    peer->pull.again = false;
    peer->pull.records = record_count > 0 ? node->records.count : 0;
    peer->pull.has_refused = false;
    peer->pull.begun_ms = node->now_ms;
    peer->pull.deadline_ms = node->now_ms + pull_patience(node, peer);
    peer->pull.promise_ms = promise_end(node, peer);
    peer->pull.proven_ms = node->now_ms;
    race_enter(peer);
    peer_stir(&node->peers, peer);
    if (is_waiting)
        records_first_hurry(node, peer);
    node->stats.pulls++;
    return node_send(node, number, MESSAGE_PULL, message, size);
}

void pull_note_progress(struct gossip_node *node)
{
    node->pulls.pulled_ms = node->now_ms;
}

bool pull_claim_long_range(struct gossip_node *node, const struct peer *peer)
{
    if (peer->pull.open || node->pulls.records_from_ms > node->now_ms)
        return false;
    node->pulls.records_from_ms = node->now_ms + node->options.period_ms + 2 * peer_patience(peer);
    return true;
}

/* We did not ask some peers because this one was to send the events. We ask them now. On a
 * slow line we ask only a few, because the digests of all would fill it for seconds. */
static void ask_others(struct gossip_node *node, uint32_t number)
{
    size_t left = is_line_slow(node) ? ASKED_MAX : SIZE_MAX;

    for (size_t i = 0; i < node->peers.count && left > 0; i++) {
        struct peer *other = node->peers.items[i];

        if (other->passed_over && i != number) {
            peer_want_exchange(&node->peers, other);
            left -= other->state == GOSSIP_PEER_ALIVE;
        }
        other->passed_over = false;
    }
}

static bool has_moved(const struct gossip_node *node, const struct pull_want *want)
{
    return tail_of(node, want->author) > want->tail || cut_of(node, want->author) != want->had;
}

/* Notes which authors an answer has left out, so that the next pull wins no time for them. Unknown
 * authors share one time, which begins anew whenever one of them has come. */
static void note_left_out(struct gossip_node *node, struct peer *peer)
{
    struct pull *pull = &peer->pull;
    uint64_t unknown_ms = 0;
    bool has_new_author = false;

    for (size_t i = 0; i < pull->want_count; i++) {
        const struct pull_want *want = &pull->wants[i];
        uint32_t author = authors_find(&node->authors, want->author);
        bool is_left_out = !has_moved(node, want);

        if (is_left_out)
            pull->left_out_until = node->now_ms + race_trust_ms(node, peer);
        has_new_author = has_new_author || (!is_left_out && want->tail == 0);
        if (author == NO_AUTHOR)
            unknown_ms = want->proven_ms;
        else if (!is_left_out || node->authors.items[author]->asked_peer == peer->number)
            node->authors.items[author]->left_out_ms = is_left_out ? want->proven_ms : 0;
    }
    if (unknown_ms != 0 || has_new_author)
        pull->unknown_ms = has_new_author ? 0 : unknown_ms;
}

/* A pull has ended, so we may ask other peers for the same events. If this peer did not send all
 * that it said it had, we ask them at once. Returns false if no chain has grown or was cut, and not
 * for the first time. */
static bool end_pull(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];
    bool had_failed = peer->failed;
    size_t moved = 0;

    peer->pull.open = false;
    /* Whoever ends the pull may want an exchange with this peer. */
    peer_stir(&node->peers, peer);
    for (size_t i = 0; i < peer->pull.want_count; i++) {
        const struct pull_want *want = &peer->pull.wants[i];
        uint32_t author = authors_find(&node->authors, want->author);

        moved += has_moved(node, want);
        if (author != NO_AUTHOR && node->authors.items[author]->asked_peer == number)
            node->authors.items[author]->asked_until = 0;
    }
    note_left_out(node, peer);
    if (moved == peer->pull.want_count) {
        peer->failed = false;
        return true;
    }
    if (moved == 0)
        peer->failed = true;
    ask_others(node, number);
    return moved > 0 || !had_failed || MUSEUM(ASK_AGAIN);
}

/* Whether we have refused a part of the answer, or had no room for it. */
static bool is_spoiled(const struct gossip_node *node, const struct pull *pull)
{
    return pull->has_refused || (pull->count > 0 && pull->dropped != node->stats.dropped);
}

/* A window has come whole. The next one may be larger, and there may be more to ask for. */
static int window_whole(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];
    struct need needs[GOSSIP_WANTS_MAX];
    size_t count = peer->pull.want_count;
    bool may_help = end_pull(node, number);

    node->stats.pulls_whole++;
    if (peer->pull.records != 0)
        records_first_note_answer(peer, node->records.count > peer->pull.records);
    /* The same question would bring the same answer. */
    if (!may_help && is_spoiled(node, &peer->pull))
        return GOSSIP_OK;
    /* A peer that has pruned what we lack would answer the next pull with nothing, too. */
    if (peer->pull.again && (peer->pull.brought || lacks_gap(node, peer) == GOSSIP_GAP_NONE))
        peer_want_exchange(&node->peers, peer);
    widen(peer);
    if (!peer->pull.brought)
        return GOSSIP_OK; /* The peer has no more than we do, whatever it claims. */
    /* The pull has filled a gap, so the next gap is another loss, and need not wait for the pause.
     */
    if (may_help && !peer->failed && node->pulls.repair_ms != UINT64_MAX)
        node->pulls.repair_ms = least(node->pulls.repair_ms, node->now_ms + GAP_PATIENCE_MS);
    if (!peer->pull.more) {
        peer_want_exchange(&node->peers, peer); /* The next exchange shows whether that was all. */
        return GOSSIP_OK;
    }
    for (size_t i = 0; i < count; i++) {
        memcpy(needs[i].author, peer->pull.wants[i].author, GOSSIP_ID_SIZE);
        needs[i].last = peer->pull.wants[i].last;
        needs[i].cut = cut_of(node, peer->pull.wants[i].author) == peer->pull.wants[i].had
                           ? peer->pull.wants[i].cut
                           : 0;
    }
    return pull_begin(node, number, needs, count, NULL, 0);
}

static bool mark_part(struct pull *pull, const struct wire_part *part)
{
    uint8_t bit = (uint8_t)(1 << part->index % 8);

    if (pull->seen[part->index / 8] & bit)
        return false;
    pull->seen[part->index / 8] |= bit;
    pull->received++;
    return true;
}

/* Something new has come, so more is probably on its way. */
static void postpone(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];
    struct pull *pull = &peer->pull;
    uint64_t patience;
    uint64_t end;

    pull->fails = 0;
    patience = pull_patience(node, peer);
    end = (peer->acks ? pull->proven_ms : pull->begun_ms) + PULL_PATIENCES * patience;
    /* The source must still be sending when it has to race against a second one. */
    if (peer->acks && pull->race.begun_ms != 0)
        end = most(end, pull->proven_ms + 2 * race_trust_ms(node, peer));
    pull->deadline_ms = node->now_ms + patience < end ? node->now_ms + patience : end;
    /* The deadline can also move forward, if our patience is shorter now. */
    peer_stir(&node->peers, peer);
}

static bool is_asked_for(const struct pull *pull, const struct wire_run_part *run)
{
    for (size_t i = 0; i < pull->want_count; i++) {
        if (memcmp(pull->wants[i].author, run->author, GOSSIP_ID_SIZE) == 0)
            return run->first <= pull->wants[i].last;
    }
    return false;
}

/* Some of the events that we asked for have come, so we still need not ask other peers for them. */
static void prolong_promise(struct gossip_node *node, uint32_t number,
                            const struct wire_run_part *run)
{
    struct peer *peer = node->peers.items[number];
    struct pull *pull = &peer->pull;
    bool is_proven = tail_of(node, run->author) >= run->last;
    uint64_t end;
    bool may_resume;

    if (is_proven)
        pull->proven_ms = node->pulls.pulled_ms = node->now_ms;
    /* An answer brings one author after another, so the time of each begins with its first part. */
    renew_trust(pull, run->author, !is_proven);
    if (lacks_note_part(node, peer, run))
        node->pulls.pulled_ms = node->now_ms;
    end = pull->proven_ms + race_trust_ms(node, peer);
    /* On a slow line, a peer that goes on after a pause gets its promise back. The peers that were
     * asked meanwhile hardly get through, and each of them would make us ask another. */
    may_resume = is_line_slow(node) && node->now_ms < end && !peer->failed;
    if (pull->promise_ms == UINT64_MAX ? !may_resume : pull->promise_ms >= end)
        return;
    pull->promise_ms = least(promise_end(node, peer), end);
    peer_stir(&node->peers, peer);
    for (size_t i = 0; i < pull->want_count; i++) {
        struct pull_want *want = &pull->wants[i];
        bool was_unknown = want->number == NO_AUTHOR;
        struct author *author;

        if (was_unknown)
            want->number = authors_find(&node->authors, want->author);
        if (want->number == NO_AUTHOR)
            continue;
        author = node->authors.items[want->number];
        /* While the author was unknown, nobody could note which peer we asked. */
        if (((was_unknown || may_resume) && author->asked_until <= node->now_ms) ||
            (author->asked_peer == number && author->asked_until > 0)) {
            author->asked_peer = number;
            author->asked_until = least(pull->promise_ms, trust_end(node, peer, want));
        }
    }
}

/* The peer goes on with another window. Returns false if we would not have asked for one: we had no
 * room for its runs, or another peer is bringing the events. */
static bool goes_on(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];
    uint64_t end = peer->pull.proven_ms + race_trust_ms(node, peer);

    if (peer->pull.dropped != node->stats.dropped || node->space.is_read_only)
        return false;
    if (node->now_ms < end)
        peer->pull.promise_ms = least(promise_end(node, peer), end);
    peer_stir(&node->peers, peer);
    for (size_t i = 0; i < peer->pull.want_count; i++) {
        struct pull_want *want = &peer->pull.wants[i];
        struct author *author;

        want->number = authors_find(&node->authors, want->author);
        if (want->number == NO_AUTHOR || tail_of(node, want->author) >= want->last)
            continue;
        author = node->authors.items[want->number];
        if (author->asked_until > node->now_ms && author->asked_peer != number) {
            /* The other peer keeps its promise, but must not stop one that is nearly done. */
            if (!race_leads(node, peer, node->peers.items[author->asked_peer], author))
                return false;
            continue;
        }
        author->asked_peer = number;
        author->asked_until = least(peer->pull.promise_ms, trust_end(node, peer, want));
    }
    return true;
}

/* The peer has lost a race. Our next ack tells it to stop, and the winner has its promise back. */
static void yield(struct gossip_node *node, struct peer *peer, struct peer *winner)
{
    uint32_t author = authors_find(&node->authors, winner->pull.race.author);

    peer->pull.open = false;
    peer->passed_over = true;
    for (size_t i = 0; i < peer->pull.want_count; i++) {
        uint32_t number = authors_find(&node->authors, peer->pull.wants[i].author);

        if (number != NO_AUTHOR && node->authors.items[number]->asked_peer == peer->number)
            node->authors.items[number]->asked_until = 0;
    }
    if (peer->pull.want_count > 1)
        peer_want_exchange(&node->peers, peer);
    winner->failed = false;
    renew_trust(&winner->pull, winner->pull.race.author, false);
    winner->pull.promise_ms = promise_end(node, winner);
    peer_stir(&node->peers, winner);
    if (author != NO_AUTHOR) {
        node->authors.items[author]->asked_peer = winner->number;
        node->authors.items[author]->asked_until = winner->pull.promise_ms;
    }
}

/* The answer has so many parts, as far as the peer knows by now. */
static int expect_parts(struct pull *pull, uint32_t count)
{
    size_t size = (count + 7) / 8;
    size_t used = (pull->count + 7) / 8;

    if (pull->seen_size < size) {
        uint8_t *seen = realloc(pull->seen, size);

        if (seen == NULL)
            return GOSSIP_ERR_NOMEM;
        pull->seen = seen;
        pull->seen_size = size;
    }
    memset(pull->seen + used, 0, size - used);
    pull->count = count;
    return GOSSIP_OK;
}

int pull_note_part(struct gossip_node *node, uint32_t number, const struct wire_part *part,
                   enum gossip_verdict verdict)
{
    struct peer *peer = node->peers.items[number];
    struct pull *pull = &peer->pull;
    bool new_data = verdict == GOSSIP_DATAGRAM_ACCEPTED &&
                    (part->run.present || part->record.present || part->has_introduction);

    /* The answer may wait in a queue behind this part. */
    if (pull->open && pull->count == 0 && new_data && peer->acks)
        postpone(node, number);
    /* No answer has more parts. */
    if (!pull->open || !part->has_request || part->request != pull->request ||
        part->count > GOSSIP_RUN_SIZE_MAX)
        return GOSSIP_OK;
    if (new_data && part->record.present)
        pull_note_progress(node);
    if (new_data && part->run.present && is_asked_for(pull, &part->run))
        prolong_promise(node, number, &part->run);
    if (part->run.present && is_asked_for(pull, &part->run)) {
        struct peer *winner = race_note_part(node, peer, &part->run, new_data);

        if (winner != NULL) {
            yield(node, peer, winner);
            return GOSSIP_OK;
        }
    }
    if (part->count == 0)
        return window_whole(node, number);
    /* Further windows would lie behind a run that we have not taken. */
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED && verdict != GOSSIP_DATAGRAM_DUPLICATE)
        pull->has_refused = true;
    if (verdict == GOSSIP_DATAGRAM_REFUSED || verdict == GOSSIP_DATAGRAM_FORGED)
        pull->refused_at = peer->holdings.revision + 1;
    if (pull->count > 0 && part->count > pull->count &&
        (pull->has_refused || !goes_on(node, number))) {
        if (end_pull(node, number) || !is_spoiled(node, pull))
            peer_want_exchange(&node->peers, peer);
        return GOSSIP_OK;
    }
    if (part->count > pull->count) {
        pull->dropped = node->stats.dropped;
        if (expect_parts(pull, part->count) < 0)
            return GOSSIP_ERR_NOMEM;
    }
    if (new_data)
        postpone(node, number);
    pull->more = pull->more || part->more;
    pull->brought = pull->brought || new_data;
    if (mark_part(pull, part) && pull->received == pull->count)
        return window_whole(node, number);
    /* The last part is here. A missing part was overtaken, or it is lost. */
    if (!peer->acks && pull->seen[(pull->count - 1) / 8] & 1 << (pull->count - 1) % 8 &&
        pull->deadline_ms > node->now_ms + GAP_PATIENCE_MS) {
        pull->deadline_ms = node->now_ms + GAP_PATIENCE_MS;
        peer_stir(&node->peers, node->peers.items[number]);
    }
    return GOSSIP_OK;
}

/* Keeps one need for each author. Else a pull would ask for the same events several times. */
static size_t add_need(struct need *needs, size_t count, const uint8_t *author, uint64_t last)
{
    size_t i = 0;

    while (i < count && memcmp(needs[i].author, author, GOSSIP_ID_SIZE) != 0)
        i++;
    if (i < count && needs[i].last >= last)
        return count;
    needs[i] = (struct need){.last = last};
    memcpy(needs[i].author, author, GOSSIP_ID_SIZE);
    return count + (i == count);
}

/* Collects what this node waits for, of what came from peer: the events that held-back events
 * depend on, and the missing parts of runs and what comes before them. */
static size_t find_needs(struct gossip_node *node, uint32_t peer, struct need *needs)
{
    size_t count = 0;

    for (uint32_t i = held_next(&node->held, 0); i != NO_AUTHOR && count < NEEDS_MAX;
         i = held_next(&node->held, i + 1)) {
        struct author *author = node->authors.items[i];
        struct frame_entries entries;
        struct frame_entry entry;

        if (!author->blocked || author->held_first->source != peer)
            continue;
        memcpy(author->asked_id, author->waits_id, GOSSIP_ID_SIZE);
        author->asked_seq = author->waits_seq;
        entries = author_waits(author);
        while (count < NEEDS_MAX && authors_next_wait(&node->authors, author, &entries, &entry)) {
            count = add_need(needs, count, entry.id, entry.seq);
            spread_note_missed(node, entry.id, entry.seq);
        }
    }
    for (const struct run *run = node->runs.first; run != NULL && count < NEEDS_MAX;
         run = run->next) {
        /* While the parts of a run keep coming, the missing ones are probably on their way. */
        if (run->source != peer ||
            node->now_ms - run->touched_ms < (run_is_whole(run) ? 1 : GAP_PATIENCE_MS))
            continue;
        count = add_need(needs, count, run->author, run_is_whole(run) ? run->first - 1 : run->last);
    }
    return count;
}

void pull_plan_repair(struct gossip_node *node)
{
    uint64_t soon_ms =
        node->now_ms + (node->held.has_new_wait ? WAIT_PATIENCE_MS : GAP_PATIENCE_MS);

    if (node->pulls.repair_ms == UINT64_MAX ||
        (node->held.has_new_wait && node->pulls.repair_ms > soon_ms))
        node->pulls.repair_ms = soon_ms;
}

/* Held-back events may depend on an event that no node has any more, because its author lost it. So
 * we ask less and less often while nothing is delivered. */
static uint64_t repair_delay(struct gossip_node *node)
{
    uint64_t delay_ms = node->pulls.repair_delay_ms * 2;

    if (node->pulls.repair_delay_ms == 0 || node->stats.delivered != node->pulls.repair_delivered)
        delay_ms = REPAIR_MS;
    node->pulls.repair_delivered = node->stats.delivered;
    node->pulls.repair_delay_ms = delay_ms < REPAIR_MAX_MS ? delay_ms : REPAIR_MAX_MS;
    return node->pulls.repair_delay_ms;
}

static bool is_gone(const struct gossip_node *node, const struct peer *peer)
{
    return (peer->end != NULL || absence_is_over_limit(node, peer)) &&
           node->now_ms - peer->presence.heard_ms >= 2 * (uint64_t)REPAIR_MAX_MS;
}

/* A peer that is out or absent brings nothing more, so what it has left here could wait for ever.
 * If a member has these events, exchanges show them again. */
static void drop_orphans(struct gossip_node *node)
{
    for (uint32_t i = held_next(&node->held, 0); i != NO_AUTHOR;
         i = held_next(&node->held, i + 1)) {
        struct author *author = node->authors.items[i];
        uint32_t source = author->held_first->source;

        if (author->blocked && source != NO_PEER && is_gone(node, node->peers.items[source])) {
            node->stats.dropped += author->tail.seq - author->stored.have;
            held_drop_all(&node->held, author);
        }
    }
}

static int repair(struct gossip_node *node)
{
    bool is_waiting = false;

    held_note_wait(&node->held, false);
    drop_orphans(node);
    if (node->now_ms > RUN_PATIENCE_MS)
        node->stats.dropped += runs_expire(&node->runs, node->now_ms - RUN_PATIENCE_MS);
    for (uint32_t i = 0; i < node->peers.count; i++) {
        struct need needs[NEEDS_MAX];
        size_t count = find_needs(node, i, needs);
        int error;

        if (count == 0)
            continue;
        is_waiting = true;
        if (node->peers.items[i]->pull.open)
            continue;
        error = pull_begin(node, i, needs, count, NULL, 0);
        if (error < 0)
            return error;
    }
    /* The peer that sent an event may not have what the event depends on. Then exchanges find it at
     * any other peer. After a while those of an idle node are enough. */
    node->pulls.repair_ms = UINT64_MAX;
    if (is_waiting) {
        uint64_t delay_ms = repair_delay(node);

        node->pulls.repair_ms = node->now_ms + delay_ms;
        if (delay_ms < REPAIR_MAX_MS)
            node_wake(node);
    } else if (node->runs.count > 0) {
        pull_plan_repair(node);
    }
    return GOSSIP_OK;
}

int pull_time(struct gossip_node *node)
{
    for (uint32_t i = peers_next_due(&node->peers, 0, node->now_ms); i != NO_PEER;
         i = peers_next_due(&node->peers, i + 1, node->now_ms)) {
        struct peer *peer = node->peers.items[i];

        if (peer->pull.open && peer->pull.promise_ms <= node->now_ms) {
            peer->pull.promise_ms = UINT64_MAX;
            ask_others(node, i);
        }
        if (!peer->pull.open || peer->pull.deadline_ms > node->now_ms)
            continue;
        end_pull(node, i);
        narrow(peer);
        peer->pull.fails += !peer->pull.brought && peer->pull.fails < FAILS_MAX;
        peer_want_exchange(&node->peers, peer);
    }
    if (node->pulls.repair_ms <= node->now_ms)
        return repair(node);
    return GOSSIP_OK;
}

uint64_t pull_deadline(const struct gossip_node *node)
{
    /* The deadlines of single pulls are those of their peers. */
    return node->pulls.repair_ms;
}

void pull_check(const struct gossip_node *node, const struct sample *sample)
{
    const struct peer *peer = sample->peer;

    if (peer == NULL || !peer->pull.open)
        return;
    assert(peer->state == GOSSIP_PEER_ALIVE);
    assert(peer->pull.count == 0 || peer->pull.received < peer->pull.count);
    assert(peer->window_bytes >= GOSSIP_WINDOW_BYTES_MIN &&
           peer->window_bytes <= GOSSIP_WINDOW_BYTES);
    assert(peers_next_due(&node->peers, peer->number,
                          least(peer->pull.deadline_ms, peer->pull.promise_ms)) == peer->number);
}
