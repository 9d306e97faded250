/*
 * The log orders events by their stamps, unless an event has seen one with a greater stamp. That
 * happens only if a clock was far ahead, and the place of such an event depends on events with
 * other keys. So the search sorts by stamps, and gives up if it has found such an event.
 */
#include "gossip/library/reads/key_log.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/least.h"
#include "gossip/library/handle.h"
#include "gossip/library/readable.h"
#include "gossip/values/key_index.h"

/* So many items of the index take about as long as one event of the log. */
constexpr size_t ITEMS_PER_STEP = 16;

struct found {
    struct gossip_dot dot;
    uint64_t hlc;
    uint8_t author[GOSSIP_ID_SIZE];
};

struct key_log {
    struct gossip *gossip;
    struct gossip_vclock clock; /* What the node held at the opening. */
    char prefix[GOSSIP_VALUE_KEY_MAX + 1];
    struct item place;           /* In the index. */
    size_t last;                 /* Only so many are wanted of each author; 0: all. */
    struct gossip_vclock passed; /* These events are not among those. */
    size_t trimmed;              /* How many were left after the others were last dropped. */
    bool is_listed;
    struct found *found;
    size_t count;
    size_t capacity;
    size_t count_max;
    size_t stamped;               /* So many have their stamp. When all have it, they are sorted. */
    size_t checked;               /* So many have seen only lesser stamps, */
    struct gossip_vclock earlier; /* namely those of these events. */
    struct event_copy copy;
};

void key_log_close(struct key_log *log)
{
    if (log == nullptr)
        return;
    gossip_vclock_clear(&log->clock);
    gossip_vclock_clear(&log->earlier);
    gossip_vclock_clear(&log->passed);
    event_copy_clear(&log->copy);
    free(log->found);
    free(log);
}

int key_log_open(struct gossip *gossip, const char *prefix, size_t last, size_t count_max,
                 struct key_log **ret_log)
{
    struct key_log *log = malloc(sizeof(*log));

    if (log == nullptr)
        return GOSSIP_ERR_NOMEM;
    *log = (struct key_log){.gossip = gossip, .last = last, .count_max = count_max};
    memcpy(log->prefix, prefix, strlen(prefix) + 1);
    if (gossip_vclock_copy(&log->clock, &gossip->node->have) < 0) {
        key_log_close(log);
        return GOSSIP_ERR_NOMEM;
    }
    *ret_log = log;
    return GOSSIP_OK;
}

static int by_dot_descending(const void *a, const void *b)
{
    const struct gossip_dot *x = &((const struct found *)a)->dot;
    const struct gossip_dot *y = &((const struct found *)b)->dot;

    if (x->author != y->author)
        return x->author < y->author ? 1 : -1;
    return (x->seq < y->seq) - (x->seq > y->seq);
}

/* The last events of all are among the last ones of each author. */
static int trim(struct key_log *log)
{
    size_t left = 0;
    int error = GOSSIP_OK;

    if (log->last == 0 || log->count == 0)
        return GOSSIP_OK;
    qsort(log->found, log->count, sizeof(*log->found), by_dot_descending);
    for (size_t i = 0; i < log->count && error >= 0; i++) {
        struct gossip_dot dot = log->found[i].dot;

        if (left >= log->last && log->found[left - log->last].dot.author == dot.author)
            error = gossip_vclock_raise(&log->passed, dot.author, dot.seq);
        else
            log->found[left++] = log->found[i];
    }
    log->count = log->trimmed = left;
    return error;
}

static int add(struct key_log *log, struct gossip_dot dot)
{
    struct found *found;

    if (!gossip_vclock_covers_dot(&log->clock, dot.author, dot.seq) ||
        gossip_vclock_covers_dot(&log->passed, dot.author, dot.seq) ||
        dot.seq <= log->gossip->node->authors.items[dot.author]->stored.floor)
        return KEY_LOG_SEARCHING;
    if (log->count == log->count_max)
        return KEY_LOG_TOO_MANY;
    found = array_reserve(log->found, &log->capacity, log->count + 1, sizeof(*found));
    if (found == nullptr)
        return GOSSIP_ERR_NOMEM;
    log->found = found;
    found[log->count++] = (struct found){.dot = dot};
    return log->count > 2 * log->trimmed + ITEMS_PER_STEP ? trim(log) : KEY_LOG_SEARCHING;
}

static int list_next(struct key_log *log)
{
    int result = KEY_LOG_SEARCHING;

    for (size_t i = 0; i < ITEMS_PER_STEP && result == KEY_LOG_SEARCHING; i++) {
        struct gossip_dot dot;

        result = key_index_next_under(log->gossip->node, log->prefix, &log->place, &dot);
        log->is_listed = result == 0;
        if (result <= 0)
            return result < 0 ? result : trim(log);
        result = add(log, dot);
    }
    return result;
}

static int read_stamp(struct key_log *log, struct gossip_dot dot, uint64_t *ret_hlc)
{
    int error = event_copy_read(log->gossip, dot, &log->copy);
    struct frame frame;

    if (error < 0)
        return error;
    if (!frame_read(log->copy.record.body, log->copy.record.body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    *ret_hlc = frame.hlc;
    return GOSSIP_OK;
}

static int by_stamp(const void *a, const void *b)
{
    const struct found *x = a;
    const struct found *y = b;
    int order = memcmp(x->author, y->author, GOSSIP_ID_SIZE);

    if (x->hlc != y->hlc)
        return x->hlc < y->hlc ? -1 : 1;
    return order != 0 ? order : (x->dot.seq > y->dot.seq) - (x->dot.seq < y->dot.seq);
}

static int stamp_next(struct key_log *log)
{
    struct found *found = &log->found[log->stamped];
    int error = read_stamp(log, found->dot, &found->hlc);

    if (error < 0)
        return error;
    memcpy(found->author, log->gossip->node->authors.items[found->dot.author]->stored.id,
           GOSSIP_ID_SIZE);
    if (++log->stamped == log->count)
        qsort(log->found, log->count, sizeof(*found), by_stamp);
    return KEY_LOG_SEARCHING;
}

/* Compares the next event with one of those that it had seen. An author's stamps only grow, so the
 * last seen event of each author stands for all. */
static int check_next(struct key_log *log)
{
    struct gossip_node *node = log->gossip->node;
    const struct found *found = &log->found[log->checked];
    const struct gossip_vclock *context;
    int error = context_of(&node->contexts, found->dot.author, found->dot.seq, &context);

    if (error < 0)
        return error;
    for (size_t i = 0; i < context->count; i++) {
        uint32_t author = context->authors[i];
        uint64_t seq = least(context->counters[i], gossip_vclock_get(&log->clock, author));
        uint64_t hlc = 0;

        if (author == found->dot.author || seq <= node->authors.items[author]->stored.floor ||
            seq <= gossip_vclock_get(&log->earlier, author))
            continue;
        error = read_stamp(log, (struct gossip_dot){author, seq}, &hlc);
        if (error >= 0)
            error = gossip_vclock_raise(&log->earlier, author, seq);
        if (error < 0)
            return error;
        return hlc < found->hlc ? KEY_LOG_SEARCHING : KEY_LOG_GIVEN_UP;
    }
    log->checked++;
    return KEY_LOG_SEARCHING;
}

int key_log_search(struct key_log *log, unsigned steps)
{
    struct gossip_node *node = log->gossip->node;
    int result = check_readable(log->gossip);

    if (result >= 0)
        result = node->keys == nullptr ? KEY_LOG_GIVEN_UP : key_index_prepare(node);
    for (unsigned i = 0; i < steps && result == KEY_LOG_SEARCHING; i++) {
        if (!log->is_listed)
            result = list_next(log);
        else if (log->stamped < log->count)
            result = stamp_next(log);
        else
            result = log->checked < log->count ? check_next(log) : KEY_LOG_FOUND;
    }
    return result == GOSSIP_ERR_INDEXING || result == GOSSIP_ERR_PRUNED ? KEY_LOG_GIVEN_UP : result;
}

int key_log_next(struct key_log *log, struct gossip_event *ret_event)
{
    while (log->count > 0) {
        int error = gossip_event_get(log->gossip, log->found[--log->count].dot, ret_event);

        if (error != GOSSIP_ERR_PRUNED)
            return error < 0 ? error : 1;
    }
    return 0;
}
