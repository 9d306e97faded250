/*
 * Checks whether a node may write an event as it does: its dot, its stamp and its epoch.
 */
#include "cmd/lab/sim/checker/checker_state.h"

#include <inttypes.h>

#include "gossip/clocks/hlc.h"

/* Checks the stamp and the time of an event. The stamp must be past those of all events that the
 * node had delivered, as far as these may move its clock, and not before its wall clock. It must
 * not be further ahead than anything can have moved it; one more millisecond allows for a full
 * counter. The event also has the wall clock's time, whatever the stamp is. */
static void check_stamp(struct checker *checker, unsigned number, uint32_t event)
{
    struct node_record *node = &checker->nodes[number];
    uint64_t stamp = checker->history.events[event].hlc;
    uint64_t wall_ms = node->wall_ms < hlc_ms(INT64_MAX) ? node->wall_ms : hlc_ms(INT64_MAX);

    checker->stats.checks += 3;
    if (stamp <= node->hlc_least || hlc_ms(stamp) < wall_ms)
        checker_report(checker, INVARIANT_MONOTONIC,
                       "n%u writes with stamp %" PRIx64 " at %" PRIx64
                       " by its wall clock, after stamp %" PRIx64 "\n  %s",
                       number + 1, stamp, hlc_make(node->wall_ms, 0), node->hlc_least,
                       checker_event_text(checker, event).text);
    else if (hlc_ms(stamp) > node->wall_most_ms + GOSSIP_HLC_AHEAD_MS + 1)
        checker_report(checker, INVARIANT_BOUNDS,
                       "n%u writes with stamp %" PRIx64
                       ", and its wall clock was never past %" PRIx64 "\n  %s",
                       number + 1, stamp, hlc_make(node->wall_most_ms, 0),
                       checker_event_text(checker, event).text);
    else if (checker->history.events[event].wall_ms != wall_ms)
        checker_report(checker, INVARIANT_BYTES,
                       "n%u writes at %" PRIu64 " ms by its wall clock, and tells %" PRIu64
                       " ms\n  %s",
                       number + 1, wall_ms, checker->history.events[event].wall_ms,
                       checker_event_text(checker, event).text);
    node->hlc_least = stamp;
}

void checker_follow_stamp(struct node_record *node, uint64_t stamp)
{
    uint64_t read_ms = node->run_wall_ms > 0 && node->run_wall_ms < node->wall_ms
                           ? node->run_wall_ms
                           : node->wall_ms;
    uint64_t furthest = hlc_make(read_ms + GOSSIP_HLC_AHEAD_MS, UINT16_MAX);

    if (stamp > furthest)
        stamp = furthest;
    if (stamp > node->hlc_least)
        node->hlc_least = stamp;
}

/* Whether node may write this event: it must be the next one of the epoch that the node writes in.
 * Its dot must be free, unless the node could not know that it is taken. */
static bool may_write(struct checker *checker, unsigned number, uint32_t author,
                      const struct gossip_event_record *record)
{
    const struct node_record *node = &checker->nodes[number];
    uint32_t taken = history_find(&checker->history, author, record->seq);
    /* In one save, the record of the new epoch can come after events of the old one. */
    bool is_before = author == node->saving.own && author != node->own &&
                     counts_get(&node->have, node->own) == 0;
    bool must_open = is_before ? node->saving.must_open : node->must_open;
    bool may_fork = is_before ? node->saving.may_fork : node->may_fork;
    struct dot_text dot = checker_dot_text(checker, author, record->seq);

    checker->stats.checks += 4;
    if (!checker_is_own(checker, number, author)) {
        checker_report(checker, INVARIANT_BYTES, "n%u saves %s%s, which its author has not written",
                       number + 1, taken == HISTORY_NONE ? "" : "another content for ", dot.text);
        return false;
    }
    if (author != node->own && !is_before) {
        checker_report(checker, INVARIANT_NO_REUSE, "n%u writes %s, of an epoch that it has closed",
                       number + 1, dot.text);
        return false;
    }
    if (must_open) {
        checker_report(checker, INVARIANT_NO_REUSE,
                       "n%u writes %s: its disk was set back, and it goes on in the old epoch",
                       number + 1, dot.text);
        return false;
    }
    if (taken != HISTORY_NONE)
        checker_check_guard(checker, number, taken);
    if (taken != HISTORY_NONE && !may_fork) {
        checker_report(checker, INVARIANT_NO_REUSE,
                       "n%u saves another content for a dot that has one\n  %s\n  %zu bytes, hash "
                       "%02x%02x%02x%02x",
                       number + 1, checker_event_text(checker, taken).text, record->body_size,
                       record->hash[0], record->hash[1], record->hash[2], record->hash[3]);
        return false;
    }
    return true;
}

/* The first event of an epoch names the last dot of the epoch before that counts at its node, with
 * or without the cuts that are in the same save. */
static void check_last_known(struct checker *checker, unsigned number, uint32_t event)
{
    const struct node_record *node = &checker->nodes[number];
    uint64_t have = counts_get(&node->have, node->closed);
    uint64_t named = counts_get(&checker->history.events[event].claimed, node->closed);

    checker->stats.checks++;
    if (named != checker_have(node, node->closed) &&
        named != checker_counted(have, counts_get(&node->cuts_before, node->closed)))
        checker_report(
            checker, INVARIANT_CAUSAL,
            "n%u opens an epoch after seq %" PRIu64 " of the one before, and holds %s", number + 1,
            named, checker_dot_text(checker, node->closed, checker_have(node, node->closed)).text);
}

/* The first event of an epoch must open it, unless it is the node's first epoch. No other event
 * may. */
static void check_opening(struct checker *checker, unsigned number, uint32_t event)
{
    const struct history_event *written = &checker->history.events[event];
    bool is_first = written->seq == 1 && checker->history.authors[written->author].is_opened;

    if (is_first && checker->nodes[number].closed != HISTORY_NONE)
        check_last_known(checker, number, event);

    checker->stats.checks++;
    if ((written->kind == GOSSIP_EVENT_EPOCH_OPEN) != is_first)
        checker_report(checker, INVARIANT_MONOTONIC,
                       "n%u writes an event of kind %" PRIu64 " %s\n  %s", number + 1,
                       written->kind, is_first ? "first in a new epoch" : "where no epoch begins",
                       checker_event_text(checker, event).text);
}

uint32_t checker_create_event(struct checker *checker, unsigned number, uint32_t author,
                              const struct gossip_event_record *record)
{
    struct history *history = &checker->history;
    struct node_record *node = &checker->nodes[number];
    char reason[HISTORY_TEXT_MAX];
    struct dot_text dot;
    uint32_t before = checker_held_event(node, author, record->seq - 1);
    struct counts truth = {};
    uint32_t event;
    uint32_t other;

    if (!may_write(checker, number, author, record))
        return HISTORY_NONE;
    dot = checker_dot_text(checker, author, record->seq);
    for (uint32_t i = 0; i < history->author_count; i++) {
        if (checker_have(node, i) > 0)
            counts_set(&truth, i, checker_have(node, i));
    }
    event = history_add(history, author, before, number, checker->time_ms, record, &node->delivered,
                        &truth, reason);
    counts_clear(&truth);
    if (event == HISTORY_NONE) {
        checker_report(checker, INVARIANT_CAUSAL, "n%u writes %s: %s", number + 1, dot.text,
                       reason);
        return HISTORY_NONE;
    }
    history->events[event].start = node->starts;
    checker->stats.events++;
    checker->stats.forks += history->events[event].other != HISTORY_NONE ||
                            history_find(history, author, record->seq) != event;
    checker->stats.left += history->events[event].kind == GOSSIP_EVENT_LEAVE;
    checker->stats.reissued += history->events[event].supersedes != nullptr;
    if (before != HISTORY_NONE && history->events[before].hlc >= history->events[event].hlc)
        checker_report(checker, INVARIANT_MONOTONIC,
                       "n%u writes %s with stamp %" PRIx64 " after stamp %" PRIx64, number + 1,
                       dot.text, history->events[event].hlc, history->events[before].hlc);
    check_stamp(checker, number, event);
    check_opening(checker, number, event);
    if (history->events[event].supersedes != nullptr)
        checker_check_copy(checker, number, &history->events[event]);
    else
        checker_check_request(checker, number, event,
                              (struct gossip_dot){record->author, record->seq});
    other = history_check(history, event, &checker->lots);
    if (other != HISTORY_NONE)
        checker_report(checker, INVARIANT_CAUSAL,
                       "clocks say that the first happened %sbefore the second, and it did%s\n"
                       "  %s\n  %s",
                       history_claims_before(history, other, event) ? "" : "not ",
                       history_before(history, other, event) ? "" : " not",
                       checker_event_text(checker, other).text,
                       checker_event_text(checker, event).text);
    return event;
}
