#include "gossip/history/rewind.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"

/* Entries that one rewind keeps. In a busy cluster each event raises almost as many entries as
 * there are authors, and the newest events are read with one rewind per author. */
constexpr int RAISED_MAX = 1024;

struct entry {
    uint32_t author;
    uint64_t before; /* The author's counter before an event raised it. */
};

/* An event that can be undone. */
struct step {
    struct rewind_event event;
    size_t raised; /* Index of its first entry in the raised entries. */
};

struct rewind {
    const struct contexts *contexts; /* The node's contexts, valid only during the present call. */
    uint32_t author;
    struct gossip_vclock clock; /* The context of event last, without the event itself. */
    uint64_t last;              /* 0: none. */
    size_t count;               /* The number of steps. The last one is that of the event last. */
    struct step steps[GOSSIP_CHECKPOINT_EVERY];
    struct entry *raised;
    size_t raised_count;
    size_t raised_capacity;
};

struct rewind *rewind_create(uint32_t author)
{
    struct rewind *rewind = calloc(1, sizeof(*rewind));

    if (rewind != nullptr)
        rewind->author = author;
    return rewind;
}

void rewind_destroy(struct rewind *rewind)
{
    if (rewind == nullptr)
        return;
    gossip_vclock_clear(&rewind->clock);
    free(rewind->raised);
    free(rewind);
}

/* Whether going back is enough to reach event seq. */
static bool reaches(const struct rewind *rewind, uint64_t seq)
{
    return seq <= rewind->last && rewind->last - seq < rewind->count;
}

static bool read_event(const struct gossip_event_record *record, struct frame *ret_frame,
                       struct rewind_event *ret_event)
{
    if (!frame_read(record->body, record->body_size, ret_frame))
        return false;
    *ret_event = (struct rewind_event){.hlc = ret_frame->hlc,
                                       .time_ms = frame_time_ms(ret_frame),
                                       .kind = ret_frame->kind,
                                       .delivery = record->delivery};
    return true;
}

static int look(void *context, const struct gossip_record *record)
{
    struct frame frame;

    return read_event(&record->as.event, &frame, context) ? 1 : GOSSIP_ERR_DAMAGED;
}

int rewind_look(const struct rewind *rewind, const struct contexts *contexts, uint32_t author,
                uint64_t seq, struct rewind_event *ret_event)
{
    int found;

    if (rewind != nullptr && reaches(rewind, seq)) {
        *ret_event = rewind->steps[rewind->count - 1 - (size_t)(rewind->last - seq)].event;
        return GOSSIP_OK;
    }
    found = events_read(contexts, author, seq, seq, look, ret_event);
    if (found < 0)
        return found;
    return found == 0 ? GOSSIP_ERR_DAMAGED : GOSSIP_OK;
}

/* Drops the oldest steps, to keep fewer entries. */
static void forget(struct rewind *rewind)
{
    size_t gone = 0;
    size_t raised;

    while (gone + 1 < rewind->count &&
           rewind->raised_count - rewind->steps[gone].raised > RAISED_MAX / 2)
        gone++;
    raised = rewind->steps[gone].raised;
    rewind->count -= gone;
    memmove(rewind->steps, rewind->steps + gone, rewind->count * sizeof(rewind->steps[0]));
    for (size_t i = 0; i < rewind->count; i++)
        rewind->steps[i].raised -= raised;
    rewind->raised_count -= raised;
    memmove(rewind->raised, rewind->raised + raised,
            rewind->raised_count * sizeof(rewind->raised[0]));
}

static int keep(struct rewind *rewind, uint32_t author, uint64_t before)
{
    if (rewind->raised_count == rewind->raised_capacity) {
        struct entry *wider = array_reserve(rewind->raised, &rewind->raised_capacity,
                                            rewind->raised_count + 1, sizeof(*wider));

        if (wider == nullptr)
            return GOSSIP_ERR_NOMEM;
        rewind->raised = wider;
    }
    rewind->raised[rewind->raised_count++] = (struct entry){author, before};
    return GOSSIP_OK;
}

/* Starts at a checkpoint, whose event is stored with its context. */
static int start(void *context, const struct gossip_record *record)
{
    struct rewind *rewind = context;
    const struct gossip_event_record *event = &record->as.event;
    struct frame frame;
    int error;

    if (event->context == nullptr || !read_event(event, &frame, &rewind->steps[0].event))
        return GOSSIP_ERR_DAMAGED;
    error = context_read(rewind->contexts, event->context, event->context_size, &rewind->clock);
    if (error < 0)
        return error;
    rewind->steps[0].raised = 0;
    rewind->count = 1;
    rewind->last = event->seq;
    return GOSSIP_OK;
}

/* Goes forward by one event. */
static int advance(void *context, const struct gossip_record *record)
{
    struct rewind *rewind = context;
    const struct gossip_event_record *event = &record->as.event;
    const struct author *author = rewind->contexts->authors->items[event->author];
    struct frame_entries entries;
    struct frame_entry entry;
    struct frame frame;

    if (event->seq != rewind->last + 1 || rewind->count == GOSSIP_CHECKPOINT_EVERY ||
        !read_event(event, &frame, &rewind->steps[rewind->count].event))
        return GOSSIP_ERR_DAMAGED;
    rewind->steps[rewind->count].raised = rewind->raised_count;
    entries = frame_entries(&frame);
    while (frame_next(&entries, &entry)) {
        uint32_t number = context_author(rewind->contexts, author, &entry);
        uint64_t before;
        int error;

        if (number == NO_AUTHOR)
            return GOSSIP_ERR_DAMAGED;
        before = gossip_vclock_get(&rewind->clock, number);
        if (before >= entry.seq)
            continue;
        error = keep(rewind, number, before);
        if (error >= 0)
            error = gossip_vclock_set(&rewind->clock, number, entry.seq);
        if (error < 0)
            return error;
    }
    rewind->count++;
    rewind->last = event->seq;
    if (rewind->raised_count > RAISED_MAX)
        forget(rewind);
    return GOSSIP_OK;
}

static int fill(struct rewind *rewind, uint64_t seq)
{
    uint64_t base = seq - seq % GOSSIP_CHECKPOINT_EVERY;
    const struct base *floor = rewind->contexts->authors->items[rewind->author]->base;
    int error = GOSSIP_OK;

    gossip_vclock_clear(&rewind->clock);
    rewind->last = 0;
    rewind->count = rewind->raised_count = 0;
    if (floor != nullptr && base <= floor->chain.seq) {
        base = rewind->last = floor->chain.seq;
        error = seq <= base ? GOSSIP_ERR_DAMAGED
                            : context_read(rewind->contexts, floor->context.data,
                                           floor->context.size, &rewind->clock);
    } else if (base > 0) {
        error = events_read(rewind->contexts, rewind->author, base, base, start, rewind);
        if (error >= 0 && rewind->last != base)
            error = GOSSIP_ERR_DAMAGED;
    }
    if (error >= 0 && base < seq) {
        rewind->count = 0; /* The event at the checkpoint cannot be undone. */
        error = events_read(rewind->contexts, rewind->author, base + 1, seq, advance, rewind);
        if (error >= 0 && rewind->last != seq)
            error = GOSSIP_ERR_DAMAGED;
    }
    if (error < 0)
        rewind->last = rewind->count = 0; /* An error can leave it half-way. */
    return error;
}

/* Undoes what the last event raised. */
static int go_back(struct rewind *rewind)
{
    size_t raised = rewind->steps[rewind->count - 1].raised;

    while (rewind->raised_count > raised) {
        const struct entry *entry = &rewind->raised[--rewind->raised_count];
        int error = gossip_vclock_set(&rewind->clock, entry->author, entry->before);

        if (error < 0)
            return error;
    }
    rewind->last--;
    rewind->count--;
    return GOSSIP_OK;
}

int rewind_to(struct rewind *rewind, const struct contexts *contexts, uint64_t seq,
              const struct gossip_vclock **ret_clock)
{
    int error;

    rewind->contexts = contexts;
    error = reaches(rewind, seq) ? GOSSIP_OK : fill(rewind, seq);
    while (error >= 0 && rewind->last > seq)
        error = go_back(rewind);
    if (error >= 0)
        *ret_clock = &rewind->clock;
    return error;
}
