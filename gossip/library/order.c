#include "gossip/library/order.h"

#include "gossip/library/handle.h"
#include "gossip/library/readable.h"

#include <stdlib.h>
#include <string.h>

enum head_state {
    HEAD_UNREAD, /* The author's next event has not been read. */
    HEAD_WAITS,  /* The event waits until a dot is shown. */
    HEAD_READY,
    HEAD_NONE, /* The author has no more events. */
};

struct head {
    enum head_state state;
    uint64_t next; /* Seq of the author's next event. */
    uint64_t last; /* Seq of the last event, when the log was opened. */
    uint64_t hlc;
    uint32_t waits_author;
    uint64_t waits_seq;
    struct event_copy copy;
};

struct gossip_log {
    struct gossip *gossip;
    enum gossip_log_kind kind;
    struct head *heads;
    size_t count;
    struct event_copy shown; /* Lent to the caller. */
    struct gossip_vclock clock;
};

/* Leaves out the events below the floor. Returns whether the log would have shown any of them. */
static bool skip_pruned(struct gossip_log *log)
{
    const struct authors *authors = &log->gossip->node->authors;
    bool has_skipped = false;

    for (size_t i = 0; i < log->count; i++) {
        struct head *head = &log->heads[i];

        if (head->next > head->last || head->next > author_last_gone(authors->items[i]))
            continue;
        head->next = author_last_gone(authors->items[i]) + 1;
        head->state = HEAD_UNREAD;
        has_skipped = true;
    }
    return has_skipped;
}

int gossip_log_open(struct gossip *gossip, enum gossip_log_kind kind, struct gossip_log **ret_log)
{
    const struct authors *authors = &gossip->node->authors;
    struct gossip_log *log;
    int error = check_readable(gossip);

    if (error < 0)
        return error;
    log = calloc(1, sizeof(*log));
    if (log == nullptr)
        return GOSSIP_ERR_NOMEM;
    log->gossip = gossip;
    log->kind = kind;
    log->heads = calloc(authors->count + 1, sizeof(*log->heads));
    if (log->heads == nullptr) {
        gossip_log_close(log);
        return GOSSIP_ERR_NOMEM;
    }
    log->count = authors->count;
    for (size_t i = 0; i < log->count; i++) {
        const struct author *author = authors->items[i];
        uint64_t counts = author_have(author);

        log->heads[i].next = kind == GOSSIP_LOG_EVENTS ? 1 : counts + 1;
        log->heads[i].last = kind == GOSSIP_LOG_EVENTS ? counts : author->stored.have;
    }
    skip_pruned(log);
    notice_reading(gossip);
    *ret_log = log;
    return GOSSIP_OK;
}

bool host_log_key(const struct gossip_log *log, char ret_key[GOSSIP_VALUE_KEY_MAX + 1])
{
    struct frame frame;

    return frame_read(log->shown.record.body, log->shown.record.body_size, &frame) &&
           frame_copy_key(&frame, ret_key);
}

void gossip_log_close(struct gossip_log *log)
{
    if (log == nullptr)
        return;
    for (size_t i = 0; i < log->count; i++)
        event_copy_clear(&log->heads[i].copy);
    event_copy_clear(&log->shown);
    gossip_vclock_clear(&log->clock);
    free(log->heads);
    free(log);
}

static int take_head(void *context, const struct gossip_record *record)
{
    int error = event_copy_take(context, &record->as.event);

    return error < 0 ? error : 1;
}

/* Finds a dot that an event waits for. The author's previous event has been shown, so only what the
 * context has gained since then needs a look. */
static int find_wait(struct gossip_log *log, uint32_t number)
{
    const struct gossip_node *node = log->gossip->node;
    const struct author *author = node->authors.items[number];
    struct head *head = &log->heads[number];
    struct frame frame;
    struct frame_entries entries;
    struct frame_entry entry;

    if (!frame_read(head->copy.record.body, head->copy.record.body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    head->hlc = frame.hlc;
    head->state = HEAD_READY;
    if (log->kind == GOSSIP_LOG_CONTESTED)
        return GOSSIP_OK; /* What contested events have seen may not be in this log. */
    entries = frame_entries(&frame);
    while (frame_next(&entries, &entry)) {
        uint32_t other;
        uint64_t needed = entry.seq;

        if (entry.id == nullptr && entry.mention > author->stored.mentions)
            return GOSSIP_ERR_DAMAGED;
        other = entry.id != nullptr ? authors_find(&node->authors, entry.id)
                                    : mentions_get(&node->authors, author, entry.mention - 1);
        if (other == NO_AUTHOR || other >= log->count)
            return GOSSIP_ERR_DAMAGED;
        if (needed > log->heads[other].last)
            needed = log->heads[other].last; /* This log does not show what is behind a cut. */
        if (log->heads[other].next <= needed) {
            head->state = HEAD_WAITS;
            head->waits_author = other;
            head->waits_seq = needed;
            return GOSSIP_OK;
        }
    }
    return GOSSIP_OK;
}

static int read_head(struct gossip_log *log, uint32_t number)
{
    struct head *head = &log->heads[number];
    int found;

    if (head->next > head->last) {
        head->state = HEAD_NONE;
        return GOSSIP_OK;
    }
    found = events_read(&log->gossip->node->contexts, number, head->next, head->next, take_head,
                        &head->copy);
    if (found <= 0)
        return found < 0 ? found : GOSSIP_ERR_DAMAGED;
    return find_wait(log, number);
}

static bool comes_first(const struct gossip_log *log, uint32_t a, uint32_t b)
{
    const struct authors *authors = &log->gossip->node->authors;

    if (log->heads[a].hlc != log->heads[b].hlc)
        return log->heads[a].hlc < log->heads[b].hlc;
    return memcmp(authors->items[a]->stored.id, authors->items[b]->stored.id, GOSSIP_ID_SIZE) < 0;
}

static void exchange(struct event_copy *a, struct event_copy *b)
{
    struct event_copy copy = *a;

    *a = *b;
    *b = copy;
    /* A seal is stored inside its copy, so the pointers must follow. */
    if (a->record.seal != nullptr)
        a->record.seal = a->seal;
    if (b->record.seal != nullptr)
        b->record.seal = b->seal;
}

int gossip_log_next(struct gossip_log *log, struct gossip_event *ret_event)
{
    uint32_t first = NO_AUTHOR;
    bool waits = false;
    int error = check_readable(log->gossip);

    if (error < 0)
        return error;
    if (log->gossip->node->floor.exists && skip_pruned(log))
        return GOSSIP_ERR_PRUNED;
    for (uint32_t i = 0; i < log->count; i++) {
        struct head *head = &log->heads[i];

        error = GOSSIP_OK;
        if (head->state == HEAD_UNREAD)
            error = read_head(log, i);
        else if (head->state == HEAD_WAITS && log->heads[head->waits_author].next > head->waits_seq)
            error = find_wait(log, i);
        if (error < 0)
            return error;
        waits = waits || head->state == HEAD_WAITS;
        if (head->state == HEAD_READY && (first == NO_AUTHOR || comes_first(log, i, first)))
            first = i;
    }
    if (first == NO_AUTHOR)
        return waits ? GOSSIP_ERR_DAMAGED : 0; /* Stored events cannot wait in a circle. */
    exchange(&log->shown, &log->heads[first].copy);
    error = event_show(log->gossip, &log->shown, &log->clock, ret_event);
    if (error < 0) {
        exchange(&log->shown, &log->heads[first].copy); /* The next call shows it. */
        return error;
    }
    log->heads[first].next++;
    log->heads[first].state = HEAD_UNREAD;
    return 1;
}
