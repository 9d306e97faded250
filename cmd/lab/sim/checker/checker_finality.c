/*
 * The end check. It judges by what nodes have had and writers have seen, not by the events that
 * still count. So a cut or a floor cannot make a loss right. A copy stands for its original.
 */
#include "cmd/lab/sim/checker/checker_state.h"

#include <string.h>

static const struct history_event *event_at(const struct checker *checker, uint32_t number)
{
    return &checker->history.events[number];
}

/* The event that number is a copy of; else number itself. */
static uint32_t original_of(const struct checker *checker, uint32_t number)
{
    const uint8_t *hash = event_at(checker, number)->supersedes;

    for (uint32_t i = 0; hash != nullptr && i < number; i++) {
        if (memcmp(event_at(checker, i)->hash, hash, GOSSIP_HASH_SIZE) == 0)
            return i;
    }
    return number;
}

/* The next of an original and its copies, after the event before; HISTORY_NONE: there is none. */
static uint32_t next_issue(const struct checker *checker, uint32_t before)
{
    const uint8_t *hash = checker_original_hash(event_at(checker, before));

    for (uint32_t i = before + 1; i < checker->history.event_count; i++) {
        const struct history_event *copy = event_at(checker, i);

        if (copy->supersedes != nullptr && !copy->is_void &&
            memcmp(copy->supersedes, hash, GOSSIP_HASH_SIZE) == 0)
            return i;
    }
    return HISTORY_NONE;
}

/* Whether write is no copy, has the key of put, covers its dot, and does not spare it. */
static bool covers(const struct history_event *write, const struct history_event *put)
{
    return write != put && write->supersedes == nullptr && put->key != nullptr &&
           history_has_key(write, put->key) && counts_include(&write->claimed, put) &&
           !history_spares(write, put);
}

/* The same, and its writer had this very event, not another one under that dot. */
static bool has_seen(const struct checker *checker, uint32_t write, uint32_t put)
{
    return covers(event_at(checker, write), event_at(checker, put)) &&
           history_before(&checker->history, put, write);
}

/* ---- Forks. ---- */

/* The event with this seq in the chain that ends with last. */
static uint32_t ancestor(const struct checker *checker, uint32_t last, uint64_t seq)
{
    while (event_at(checker, last)->seq > seq)
        last = event_at(checker, last)->before;
    return last;
}

static size_t count_branches(const struct history *history, uint32_t author)
{
    size_t count = 0;

    for (size_t i = 0; i < history->event_count; i++)
        count += history->events[i].author == author && !history->events[i].is_void;
    /* Each event that is not the last of a branch is the one before another. */
    for (uint32_t i = 0; i < history->event_count; i++) {
        uint32_t next = history->events[i].author != author || history->events[i].is_void
                            ? HISTORY_NONE
                            : history_find(history, author, history->events[i].seq + 1);

        while (next != HISTORY_NONE && history->events[next].before != i)
            next = history->events[next].other;
        count -= next != HISTORY_NONE;
    }
    return count;
}

/* Whether the context of write can mean a branch without put: that branch reaches the number named,
 * and began before write by their stamps. */
static bool has_rival(const struct checker *checker, const struct history_event *write,
                      uint32_t put)
{
    const struct history *history = &checker->history;
    const struct history_event *event = event_at(checker, put);

    for (uint32_t i =
             history_find(history, event->author, counts_get(&write->claimed, event->author));
         i != HISTORY_NONE; i = history->events[i].other) {
        if (ancestor(checker, i, event->seq) != put &&
            event_at(checker, ancestor(checker, i, history->authors[event->author].fork))->hlc <
                write->hlc)
            return true;
    }
    return false;
}

/* Whether the owner has given up its own branch for a floor. It cannot compare with that one then.
 */
static bool has_yielded(const struct history *history, uint32_t author)
{
    for (size_t i = 0; i < history->event_count; i++) {
        if (history->events[i].author == author && history->events[i].is_yielded_to)
            return true;
    }
    return false;
}

/* Whether node holds a write that tells it, beyond doubt, that put was replaced. */
static bool can_tell(const struct checker *checker, const struct node_record *node, uint32_t put)
{
    bool is_stored = event_set_has(&node->delivered, put);

    if (!is_stored && has_yielded(&checker->history, event_at(checker, put)->author))
        return false;
    for (uint32_t i = 0; i < checker->history.event_count; i++) {
        const struct history_event *write = event_at(checker, i);

        if (!event_set_has(&node->delivered, i) || checker_is_below(node, write) ||
            history_is_contested(&checker->history, write->author, write->seq) ||
            !has_seen(checker, i, put))
            continue;
        if (is_stored ? write->author == node->own
                      : write->author != node->own && !has_rival(checker, write, put))
            return true;
    }
    return false;
}

/* Whether write covers the dot of put but had seen another branch, and stamps or two restores hide
 * that from the owner. */
static bool misleads(const struct checker *checker, uint32_t write, uint32_t put)
{
    return covers(event_at(checker, write), event_at(checker, put)) &&
           !has_seen(checker, write, put) &&
           (!has_rival(checker, event_at(checker, write), put) ||
            count_branches(&checker->history, event_at(checker, put)->author) > 2);
}

bool checker_judge_copy(struct checker *checker, unsigned number, uint32_t copy)
{
    const struct node_record *node = &checker->nodes[number];
    bool may_be_replaced = false;
    bool is_told = false;

    for (uint32_t put = original_of(checker, copy); put != copy; put = next_issue(checker, put)) {
        is_told = is_told || can_tell(checker, node, put);
        for (uint32_t i = 0; i < copy && !may_be_replaced; i++)
            may_be_replaced =
                event_set_has(&node->delivered, i) &&
                (has_seen(checker, original_of(checker, i), put) || misleads(checker, i, put));
    }
    checker->history.events[copy].is_in_doubt = !is_told;
    return may_be_replaced && event_at(checker, copy)->payload != nullptr;
}

/* Whether a node with another key has held the event, or a put or delete that had seen it. */
static bool has_reached_others(const struct checker *checker, uint32_t event)
{
    for (uint32_t i = event; i < checker->history.event_count; i++) {
        const struct history_event *later = event_at(checker, i);

        if (later->is_spread &&
            (i == event || (later->key != nullptr && later->supersedes == nullptr &&
                            history_before(&checker->history, event, i))))
            return true;
    }
    return false;
}

bool checker_is_split(const struct checker *checker, uint32_t author)
{
    const struct history *history = &checker->history;
    const struct history_author *forked = &history->authors[author];

    for (uint64_t seq = forked->fork; seq != 0 && seq <= forked->count; seq++) {
        size_t reached = 0;
        bool is_pruned = false;

        for (uint32_t i = history_find(history, author, seq); i != HISTORY_NONE;
             i = history->events[i].other) {
            is_pruned = is_pruned || history->events[i].is_pruned;
            reached += history_is_forked(history, author, seq) && has_reached_others(checker, i);
        }
        /* A proof brings both branches to other nodes. */
        if (is_pruned && (reached > 1 || forked->is_proven))
            return true;
    }
    return false;
}

/* ---- The limits. Each function returns EXCUSES if none explains what has happened. ---- */

struct ending {
    struct checker *checker;
    const unsigned *nodes;
    size_t count;
    struct event_set had; /* Originals. */
    struct event_set shown_issues;
};

/* Whether the author can write an event again: it takes part, and has not left in that branch. */
static bool has_writer(const struct ending *ending, uint32_t number)
{
    const struct checker *checker = ending->checker;
    const struct history_event *event = event_at(checker, number);

    for (uint32_t i = number; i < checker->history.event_count; i++) {
        if (event_at(checker, i)->kind == GOSSIP_EVENT_LEAVE &&
            event_at(checker, i)->author == event->author &&
            ancestor(checker, i, event->seq) == number)
            return false;
    }
    return checker_has_writer(checker, ending->nodes, ending->count, event->author);
}

/* Why neither an original nor a copy of it counts. */
static enum checker_excuse why_gone(const struct ending *ending, uint32_t original)
{
    const struct checker *checker = ending->checker;
    enum checker_excuse excuse = EXCUSES;

    for (uint32_t i = original; i != HISTORY_NONE; i = next_issue(checker, i)) {
        const struct history_event *event = event_at(checker, i);

        if (!history_is_contested(&checker->history, event->author, event->seq)) {
            if (event_set_has(&checker->nodes[ending->nodes[0]].delivered, i))
                return EXCUSES;
            /* No proof shows a fork whose other branch is pruned. */
            if (history_is_forked(&checker->history, event->author, event->seq) &&
                !event->is_spread && !has_writer(ending, i))
                excuse = EXCUSE_OWNER_GONE;
        } else if (checker->nodes[event->node].is_liar) {
            excuse = EXCUSE_LIAR;
        } else if (history_is_evicted(&checker->history, event)) {
            excuse = EXCUSE_EVICTION;
        } else if (!has_writer(ending, i)) {
            excuse = EXCUSE_OWNER_GONE;
        } else if (event->is_overlooked) {
            excuse = EXCUSE_HASH;
        }
    }
    return excuse;
}

/* The excuse, if this key was written in a fork that could not be mended. */
static enum checker_excuse why_unmended(const struct checker *checker, const char *key)
{
    for (uint32_t i = 0; i < checker->history.event_count; i++) {
        const struct history_event *event = event_at(checker, i);
        const struct history_author *author = &checker->history.authors[event->author];

        if (author->fork == 0 || event->seq < author->fork || !history_has_key(event, key) ||
            checker->nodes[event->node].is_liar)
            continue;
        if (checker_is_split(checker, event->author))
            return EXCUSE_SPLIT;
        if (author->is_unmended)
            return EXCUSE_LIAR;
    }
    return EXCUSES;
}

/* A node that has taken no floor still has each value that it got, and brings it to the others. */
static bool have_all_taken_floors(const struct ending *ending)
{
    for (size_t i = 0; i < ending->count; i++) {
        if (!ending->checker->nodes[ending->nodes[i]].has_taken_floor)
            return false;
    }
    return true;
}

static enum checker_excuse why_lost(const struct ending *ending, uint32_t put)
{
    const struct checker *checker = ending->checker;

    for (uint32_t i = put; i != HISTORY_NONE; i = next_issue(checker, i)) {
        const struct history_event *issue = event_at(checker, i);

        if (issue->is_withheld)
            return EXCUSE_LIAR;
        if (issue->is_damaged)
            return EXCUSE_DAMAGED;
        /* checker_check_copy() has asked for the reason. */
        if (issue->key == nullptr && event_set_has(&checker->nodes[ending->nodes[0]].delivered, i))
            return EXCUSE_MISJUDGED;
    }
    /* It was pruned as replaced, and then an eviction took back the write that had replaced it. */
    for (uint32_t i = put; i < checker->history.event_count; i++) {
        const struct history_event *write = event_at(checker, i);

        if (write->is_pruned && history_is_evicted(&checker->history, write) &&
            history_is_contested(&checker->history, write->author, write->seq) &&
            has_seen(checker, i, put))
            return EXCUSE_EVICTION;
        /* Or a node at its limit has dropped it for a write that only an evicted node had. */
        if (event_at(checker, put)->is_pruned && write->has_met_limit &&
            checker->history.authors[write->author].evicted != 0 && has_seen(checker, i, put) &&
            have_all_taken_floors(ending))
            return EXCUSE_EVICTION;
    }
    return why_gone(ending, put);
}

/* Why issue is shown although write has seen it, or its original. */
static enum checker_excuse why_back(const struct ending *ending, uint32_t issue, uint32_t write)
{
    const struct checker *checker = ending->checker;
    enum checker_excuse excuse = why_gone(ending, write);

    if (excuse != EXCUSES)
        return excuse;
    /* The owner cannot write again what a pruned write has replaced. */
    for (uint32_t i = write; i != HISTORY_NONE; i = next_issue(checker, i)) {
        const struct history_event *event = event_at(checker, i);

        if (event->is_pruned && history_is_contested(&checker->history, event->author, event->seq))
            return EXCUSE_UNTOLD;
    }
    return event_at(checker, issue)->is_in_doubt ? EXCUSE_UNTOLD : EXCUSES;
}

static void judge(const struct ending *ending, unsigned number, enum checker_excuse excuse,
                  uint32_t put, uint32_t write)
{
    struct checker *checker = ending->checker;

    if (excuse == EXCUSES)
        excuse = why_unmended(checker, event_at(checker, put)->key);
    if (excuse != EXCUSES)
        checker->stats.excuses[excuse] = true;
    else if (write == HISTORY_NONE)
        checker_report(checker, INVARIANT_FINALITY,
                       "n%u does not show a put that a node has had and no writer has seen\n  %s",
                       number + 1, checker_event_text(checker, put).text);
    else
        checker_report(
            checker, INVARIANT_FINALITY,
            "n%u shows the first, although the writer of the second has seen it\n  %s\n  %s",
            number + 1, checker_event_text(checker, put).text,
            checker_event_text(checker, write).text);
}

static void judge_put(const struct ending *ending, unsigned number, uint32_t put)
{
    struct checker *checker = ending->checker;
    uint32_t shown = put;
    bool is_seen = false;

    checker->stats.finals++;
    checker->stats.checks++;
    while (shown != HISTORY_NONE && !event_set_has(&ending->shown_issues, shown))
        shown = next_issue(checker, shown);
    for (uint32_t issue = put; issue != HISTORY_NONE; issue = next_issue(checker, issue)) {
        for (uint32_t i = issue; i < checker->history.event_count; i++) {
            if (!event_set_has(&ending->had, i) || !has_seen(checker, i, issue))
                continue;
            if (shown == HISTORY_NONE)
                return;
            is_seen = true;
            judge(ending, number, why_back(ending, shown, i), shown, i);
        }
    }
    if (shown == HISTORY_NONE && !is_seen)
        judge(ending, number, why_lost(ending, put), put, HISTORY_NONE);
}

static int read_shown(struct ending *ending, const struct node_record *node, struct gossip *gossip)
{
    static const struct gossip_query all = {
        .size = sizeof(all), .key = "", .match = GOSSIP_MATCH_PREFIX, .partial = true};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values = nullptr;
    int found = gossip_values_open(gossip, &all, &values);

    while (found >= 0 && (found = gossip_values_next(values, &value)) == 1) {
        uint32_t event =
            checker_held_event(node, checker_author(node, value.dot.author), value.dot.seq);

        if (event != HISTORY_NONE) /* Else I10 is violated. */
            event_set_add(&ending->shown_issues, event);
    }
    gossip_values_close(values);
    return found;
}

int checker_finality(struct checker *checker, const unsigned *nodes, size_t count, unsigned number,
                     struct gossip *gossip)
{
    struct ending ending = {.checker = checker, .nodes = nodes, .count = count};
    int error = read_shown(&ending, &checker->nodes[number], gossip);

    for (uint32_t i = 0; i < checker->history.event_count; i++) {
        for (size_t j = 0; j < count; j++) {
            const struct node_record *node = &checker->nodes[nodes[j]];

            if (event_set_has(&node->delivered, i) || event_set_has(&node->displaced, i)) {
                event_set_add(&ending.had, original_of(checker, i));
                break;
            }
        }
    }
    for (uint32_t i = 0; i < checker->history.event_count && error >= 0; i++) {
        const struct history_event *event = event_at(checker, i);

        if (event_set_has(&ending.had, i) && event->key != nullptr && event->payload != nullptr)
            judge_put(&ending, number, i);
    }
    event_set_clear(&ending.had);
    event_set_clear(&ending.shown_issues);
    return error;
}
