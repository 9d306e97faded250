/*
 * How to find the last event without reading the first ones.
 *
 * order.c shows the events by their key (hlc, author id, seq): of all events whose context has been
 * shown, the one with the least key comes next. Let r be the event with the greatest key of all.
 * When r is shown, only events that have seen r are left. (Any other event, and all that it waits
 * for, has a lesser key than r, and so came before r.) So r is the last event, unless others have
 * seen r. Then the last of those is the last event, and it is found in the same way. An event can
 * have a lesser key than one that it has seen only if a clock was far ahead, because nodes do not
 * follow such a stamp.
 *
 * The stamps of an author only grow, so the greatest key is among the last events of the authors.
 * When the last event has been shown, it is taken away, and the search begins again.
 *
 * The order of the requested events depends only on what they have seen. So of authors that are not
 * requested, only the events that requested ones have seen count.
 */
#include "gossip/library/reads/log_tail.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/clocks/hlc.h"
#include "gossip/history/rewind.h"
#include "gossip/library/handle.h"
#include "gossip/library/readable.h"

/* The last event of an author that has not been shown. */
struct tail {
    uint64_t first; /* The author's first event. None is left when seq is less. */
    uint64_t seq;
    bool is_asked_for; /* This event is requested, and perhaps earlier ones; else none is. */
    bool is_read;      /* The next field is valid. */
    struct rewind_event event;
    struct rewind *rewind; /* Finds its clock; NULL: not needed yet. */
};

struct log_tail {
    struct gossip *gossip;
    enum gossip_log_kind kind;
    struct log_tail_bounds bounds;
    uint64_t after_delivery;
    struct tail *tails; /* By author. */
    uint32_t count;
    uint32_t shown; /* The author whose tail was shown last and must be taken away; or NO_AUTHOR. */
    struct gossip_vclock clock;
};

static bool is_left(const struct tail *tail)
{
    return tail->seq >= tail->first;
}

/* Finds the delivery number of the event after. Events that have seen it were delivered later. */
static int find_after(struct log_tail *log)
{
    struct gossip_event event;
    int error;

    if (log->bounds.after.seq == 0)
        return GOSSIP_OK;
    error = gossip_event_get(log->gossip, log->bounds.after, &event);
    log->after_delivery = error < 0 ? 0 : event.delivery;
    return error;
}

/* Leaves out the events below the floor, which may rise between two calls. */
static void skip_pruned(struct log_tail *log)
{
    const struct authors *authors = &log->gossip->node->authors;

    for (uint32_t i = 0; i < log->count; i++) {
        struct tail *tail = &log->tails[i];

        if (is_left(tail) && tail->first <= author_last_gone(authors->items[i]))
            tail->first = author_last_gone(authors->items[i]) + 1;
    }
}

int log_tail_open(struct gossip *gossip, enum gossip_log_kind kind,
                  const struct log_tail_bounds *bounds, struct log_tail **ret_log)
{
    const struct authors *authors = &gossip->node->authors;
    struct log_tail *log;
    int error = check_readable(gossip);

    if (error < 0)
        return error;
    log = calloc(1, sizeof(*log));
    if (log == nullptr)
        return GOSSIP_ERR_NOMEM;
    *log = (struct log_tail){.gossip = gossip, .kind = kind, .bounds = *bounds, .shown = NO_AUTHOR};
    log->tails = calloc(authors->count + 1, sizeof(*log->tails));
    error = log->tails == nullptr ? GOSSIP_ERR_NOMEM : find_after(log);
    if (error < 0) {
        log_tail_close(log);
        return error;
    }
    log->count = (uint32_t)authors->count;
    for (uint32_t i = 0; i < log->count; i++) {
        const struct author *author = authors->items[i];
        struct tail *tail = &log->tails[i];
        uint64_t counts = author_have(author);
        uint64_t end = bounds->ends == nullptr ? UINT64_MAX : gossip_vclock_get(bounds->ends, i);

        tail->first = kind == GOSSIP_LOG_EVENTS ? author->stored.floor + 1 : counts + 1;
        tail->seq = kind == GOSSIP_LOG_EVENTS ? counts : author->stored.have;
        tail->is_asked_for = end >= tail->first;
        if (tail->is_asked_for && end < tail->seq)
            tail->seq = end; /* No requested event has seen a later one. */
    }
    *ret_log = log;
    return GOSSIP_OK;
}

void log_tail_close(struct log_tail *log)
{
    if (log == nullptr)
        return;
    for (uint32_t i = 0; i < log->count; i++)
        rewind_destroy(log->tails[i].rewind);
    gossip_vclock_clear(&log->clock);
    free(log->tails);
    free(log);
}

/* The clock of an author's tail, without the tail itself. */
static int clock_of(struct log_tail *log, uint32_t number, const struct gossip_vclock **ret_clock)
{
    struct tail *tail = &log->tails[number];

    if (tail->rewind == nullptr)
        tail->rewind = rewind_create(number);
    if (tail->rewind == nullptr)
        return GOSSIP_ERR_NOMEM;
    return rewind_to(tail->rewind, &log->gossip->node->contexts, tail->seq, ret_clock);
}

static int has_seen(struct log_tail *log, uint32_t number, struct gossip_dot dot, uint64_t delivery,
                    bool *ret_seen)
{
    const struct gossip_vclock *clock;
    int error;

    *ret_seen = log->tails[number].event.delivery > delivery;
    if (!*ret_seen || number == dot.author)
        return GOSSIP_OK;
    error = clock_of(log, number, &clock);
    if (error >= 0)
        *ret_seen = gossip_vclock_covers_dot(clock, dot.author, dot.seq);
    return error;
}

/* If an author's last event is outside the bounds, so are all its earlier ones. */
static int check_bounds(struct log_tail *log, uint32_t number)
{
    const struct log_tail_bounds *bounds = &log->bounds;
    struct tail *tail = &log->tails[number];

    if ((bounds->starts != nullptr &&
         gossip_vclock_covers_dot(bounds->starts, number, tail->seq)) ||
        hlc_ms(tail->event.hlc) < bounds->since_ms)
        tail->is_asked_for = false;
    if (!tail->is_asked_for || bounds->after.seq == 0)
        return GOSSIP_OK;
    return has_seen(log, number, bounds->after, log->after_delivery, &tail->is_asked_for);
}

static int read_tail(struct log_tail *log, uint32_t number)
{
    struct tail *tail = &log->tails[number];
    int error;

    if (tail->is_read || !is_left(tail))
        return GOSSIP_OK;
    error =
        rewind_look(tail->rewind, &log->gossip->node->contexts, number, tail->seq, &tail->event);
    if (error < 0)
        return error;
    tail->is_read = true;
    return tail->is_asked_for ? check_bounds(log, number) : GOSSIP_OK;
}

/* Whether the key of a is greater than that of b. b may be NO_AUTHOR. */
static bool is_greater(const struct log_tail *log, uint32_t a, uint32_t b)
{
    const struct authors *authors = &log->gossip->node->authors;

    if (b == NO_AUTHOR)
        return true;
    if (log->tails[a].event.hlc != log->tails[b].event.hlc)
        return log->tails[a].event.hlc > log->tails[b].event.hlc;
    return memcmp(authors->items[a]->stored.id, authors->items[b]->stored.id, GOSSIP_ID_SIZE) > 0;
}

/* Finds the event with the greatest key among those that have seen the tail of author last. If last
 * is NO_AUTHOR, searches all. */
static int find_greatest(struct log_tail *log, uint32_t last, uint32_t *ret_greatest)
{
    uint32_t greatest = NO_AUTHOR;

    for (uint32_t i = 0; i < log->count; i++) {
        bool counts = true;
        int error = read_tail(log, i);

        if (error < 0)
            return error;
        if (i == last || !is_left(&log->tails[i]) || !is_greater(log, i, greatest))
            continue;
        if (log->kind == GOSSIP_LOG_CONTESTED)
            counts = log->tails[i].is_asked_for;
        else if (last != NO_AUTHOR)
            error = has_seen(log, i, (struct gossip_dot){last, log->tails[last].seq},
                             log->tails[last].event.delivery, &counts);
        if (error < 0)
            return error;
        if (counts)
            greatest = i;
    }
    *ret_greatest = greatest;
    return GOSSIP_OK;
}

static int find_last(struct log_tail *log, uint32_t *ret_last)
{
    uint32_t last = NO_AUTHOR;
    uint32_t next;
    int error;

    while ((error = find_greatest(log, last, &next)) >= 0 && next != NO_AUTHOR) {
        last = next;
        /* Contested events are ordered by their key alone, since what they have seen may not be in
         * this log. */
        if (log->kind == GOSSIP_LOG_CONTESTED)
            break;
    }
    *ret_last = last;
    return error;
}

/* Of authors that are not requested, leaves only the events that requested ones have seen. */
static int leave_seen(struct log_tail *log)
{
    struct gossip_vclock seen = {};
    int error = GOSSIP_OK;

    for (uint32_t i = 0; i < log->count && error >= 0; i++) {
        const struct gossip_vclock *clock;

        if (!is_left(&log->tails[i]) || !log->tails[i].is_asked_for)
            continue;
        error = clock_of(log, i, &clock);
        if (error >= 0)
            error = gossip_vclock_merge(&seen, clock);
    }
    for (uint32_t i = 0; i < log->count && error >= 0; i++) {
        struct tail *tail = &log->tails[i];
        uint64_t last = gossip_vclock_get(&seen, i);

        if (tail->is_asked_for || tail->seq <= last)
            continue;
        tail->seq = last;
        tail->is_read = false;
    }
    gossip_vclock_clear(&seen);
    return error;
}

/* Counts the authors that may have requested events, and finds one of them. */
static int count_asked_for(struct log_tail *log, uint32_t *ret_count, uint32_t *ret_one)
{
    *ret_count = 0;
    for (uint32_t i = 0; i < log->count; i++) {
        const struct tail *tail = &log->tails[i];
        int error = tail->is_asked_for ? read_tail(log, i) : GOSSIP_OK;

        if (error < 0)
            return error;
        if (!tail->is_asked_for || !is_left(tail))
            continue;
        ++*ret_count;
        *ret_one = i;
    }
    return GOSSIP_OK;
}

static int show(struct log_tail *log, uint32_t number, struct gossip_event *ret_event)
{
    const struct tail *tail = &log->tails[number];
    const struct gossip_vclock *clock;
    int error = clock_of(log, number, &clock);

    if (error >= 0)
        error = gossip_vclock_copy(&log->clock, clock);
    if (error >= 0)
        error = gossip_vclock_set(&log->clock, number, tail->seq);
    if (error < 0)
        return error;
    *ret_event = (struct gossip_event){.delivery = tail->event.delivery,
                                       .dot = {number, tail->seq},
                                       .kind = tail->event.kind,
                                       .hlc = tail->event.hlc,
                                       .time_ms = tail->event.time_ms,
                                       .clock = &log->clock,
                                       .contested = log->kind == GOSSIP_LOG_CONTESTED};
    log->shown = number;
    return 1;
}

int log_tail_next(struct log_tail *log, struct gossip_event *ret_event)
{
    uint32_t count;
    uint32_t last;
    int error = check_readable(log->gossip);

    if (error < 0)
        return error;
    if (log->shown != NO_AUTHOR) {
        log->tails[log->shown].seq--;
        log->tails[log->shown].is_read = false;
        log->shown = NO_AUTHOR;
    }
    skip_pruned(log);
    error = count_asked_for(log, &count, &last);
    if (error < 0 || count == 0)
        return error;
    if (count > 1) {
        error = find_last(log, &last);
        if (error >= 0 && !log->tails[last].is_asked_for) {
            error = leave_seen(log);
            if (error >= 0)
                error = find_last(log, &last);
        }
        if (error < 0)
            return error;
        /* This can happen only if the store has an event before one that it has seen. */
        if (!log->tails[last].is_asked_for)
            return GOSSIP_ERR_DAMAGED;
    }
    return show(log, last, ret_event);
}
