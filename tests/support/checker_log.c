/* Checks the order of a node's log. */
#include "tests/support/checks.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/lab/sim/checker/checker_state.h"

/* Whether the log has shown what event is a consequence of, as far as that counts. */
static bool has_shown_causes(const struct history *history, const struct node_record *node,
                             const struct counts *shown, const struct history_event *event)
{
    for (uint32_t i = 0; i < history->author_count; i++) {
        uint64_t needed = checker_counted(counts_get(&event->truth, i), counts_get(&node->cuts, i));

        if (counts_get(shown, i) < needed)
            return false;
    }
    return true;
}

/* How many events above the floor of node are behind cuts, or are not. */
static size_t count_stored(const struct checker *checker, const struct node_record *node,
                           bool are_cut)
{
    size_t count = 0;

    for (uint32_t i = 0; i < checker->history.author_count; i++) {
        for (uint64_t seq = counts_get(&node->have, i); seq > counts_get(&node->floors, i); seq--)
            count += checker_is_cut(node, i, seq) == are_cut;
    }
    return count;
}

/* Of the authors' next events after shown, whose causes are in it, the one that the displayed order
 * has next; HISTORY_NONE if there is none. */
static uint32_t next_in_log(const struct history *history, const struct node_record *node,
                            const struct counts *shown)
{
    uint32_t first = HISTORY_NONE;

    for (uint32_t i = 0; i < history->author_count; i++) {
        uint64_t seq = counts_get(shown, i) + 1;
        uint32_t next =
            seq > checker_have(node, i) ? HISTORY_NONE : checker_held_event(node, i, seq);
        const struct history_event *event;
        int order;

        if (next == HISTORY_NONE)
            continue;
        event = &history->events[next];
        if (!has_shown_causes(history, node, shown, event))
            continue;
        order = first == HISTORY_NONE || event->hlc < history->events[first].hlc ? -1
                : event->hlc > history->events[first].hlc
                    ? 1
                    : memcmp(history->authors[i].id,
                             history->authors[history->events[first].author].id, GOSSIP_ID_SIZE);
        if (order < 0)
            first = next;
    }
    return first;
}

/* What lies behind cuts is shown on request: all of it, and nothing else. */
static void read_contested(struct checker *checker, unsigned number, struct gossip *gossip)
{
    const struct node_record *node = &checker->nodes[number];
    size_t contested = count_stored(checker, node, true);
    struct gossip_event event;
    struct gossip_log *log;
    size_t count = 0;
    int found = gossip_log_open(gossip, GOSSIP_LOG_CONTESTED, &log);

    if (found < 0) {
        checker_report(checker, INVARIANT_BOUNDS, "n%u shows no log: %s", number + 1,
                       gossip_strerror(found));
        return;
    }
    while ((found = gossip_log_next(log, &event)) == 1) {
        uint32_t author = checker_author(node, event.dot.author);

        checker->stats.checks++;
        count++;
        if (author == HISTORY_NONE || !checker_is_cut(node, author, event.dot.seq))
            checker_report(checker, INVARIANT_ORDER,
                           "the log of n%u shows seq %" PRIu64 " of author number %" PRIu32
                           " as contested, and it is not",
                           number + 1, event.dot.seq, event.dot.author);
    }
    gossip_log_close(log);
    if (found < 0 || count != contested)
        checker_report(checker, INVARIANT_ORDER,
                       "the log of n%u shows %zu of %zu contested events%s%s", number + 1, count,
                       contested, found < 0 ? ": " : "", found < 0 ? gossip_strerror(found) : "");
}

void checker_read_log(struct checker *checker, unsigned number, struct gossip *gossip)
{
    struct node_record *node = &checker->nodes[number];
    struct history *history = &checker->history;
    struct counts shown = {};
    struct gossip_event event;
    struct gossip_log *log;
    size_t count = 0;
    int found = gossip_log_open(gossip, GOSSIP_LOG_EVENTS, &log);

    if (found < 0) {
        checker_report(checker, INVARIANT_BOUNDS, "n%u shows no log: %s", number + 1,
                       gossip_strerror(found));
        return;
    }
    counts_copy(&shown, &node->floors);
    while ((found = gossip_log_next(log, &event)) == 1) {
        uint32_t author = checker_author(node, event.dot.author);
        uint32_t known =
            author == HISTORY_NONE ? HISTORY_NONE : checker_held_event(node, author, event.dot.seq);
        uint32_t next = next_in_log(history, node, &shown);

        checker->stats.checks++;
        if (known == HISTORY_NONE || next == HISTORY_NONE) {
            checker_report(checker, INVARIANT_ORDER,
                           "the log of n%u shows seq %" PRIu64 " of author number %" PRIu32
                           ", which is not there or was shown",
                           number + 1, event.dot.seq, event.dot.author);
            break;
        }
        if (known != next) {
            checker_report(checker, INVARIANT_ORDER,
                           "the log of n%u shows the second where the first is next\n  %s\n  %s",
                           number + 1, checker_event_text(checker, next).text,
                           checker_event_text(checker, known).text);
            break;
        }
        counts_set(&shown, author, event.dot.seq);
        count++;
    }
    gossip_log_close(log);
    counts_clear(&shown);
    if (found < 0 || (found == 0 && count != count_stored(checker, node, false)))
        checker_report(checker, INVARIANT_ORDER, "the log of n%u shows %zu of %zu events%s%s",
                       number + 1, count, count_stored(checker, node, false), found < 0 ? ": " : "",
                       found < 0 ? gossip_strerror(found) : "");
    read_contested(checker, number, gossip);
}
