#include "gossip/library/event_copy.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/floors/floor_store.h"
#include "gossip/library/handle.h"
#include "gossip/library/readable.h"
#include "gossip/state/museum.h"

int event_copy_take(struct event_copy *copy, const struct gossip_event_record *record)
{
    if (copy->capacity < record->body_size) {
        uint8_t *memory = realloc(copy->memory, record->body_size);

        if (memory == nullptr)
            return GOSSIP_ERR_NOMEM;
        copy->memory = memory;
        copy->capacity = record->body_size;
    }
    copy->record = *record;
    if (record->body_size > 0)
        memcpy(copy->memory, record->body, record->body_size);
    copy->record.body = copy->memory;
    copy->record.context = nullptr;
    copy->record.context_size = 0;
    if (record->seal != nullptr) {
        memcpy(copy->seal, record->seal, sizeof(copy->seal));
        copy->record.seal = copy->seal;
    }
    return GOSSIP_OK;
}

void event_copy_clear(struct event_copy *copy)
{
    free(copy->memory);
    memset(copy, 0, sizeof(*copy));
}

int event_show(struct gossip *gossip, const struct event_copy *copy, struct gossip_vclock *clock,
               struct gossip_event *ret_event)
{
    const struct gossip_event_record *record = &copy->record;
    const struct gossip_vclock *context;
    struct gossip_event event = {.delivery = record->delivery,
                                 .dot = {record->author, record->seq}};
    struct frame frame;
    int error;

    if (!frame_read(record->body, record->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    error = context_of_record(&gossip->node->contexts, record, &context);
    if (error >= 0)
        error = gossip_vclock_copy(clock, context);
    if (error >= 0)
        error = gossip_vclock_set(clock, record->author, record->seq);
    if (MUSEUM(TICK_ON_MERGE) && error >= 0)
        error = gossip_vclock_set(clock, record->author,
                                  record->seq + gossip_vclock_get(context, record->author));
    if (error < 0)
        return error;
    event.kind = frame.kind;
    event.hlc = frame.hlc;
    event.time_ms = frame_time_ms(&frame);
    event.clock = clock;
    event.hash = record->hash;
    event.contested = author_is_contested(gossip->node->authors.items[record->author], record->seq);
    supersedes_find(&frame, &event.supersedes);
    if (!payload_find(&frame, &event.data, &event.size)) {
        event.data = nullptr;
        event.size = 0;
    }
    if (ret_event != nullptr)
        *ret_event = event;
    return GOSSIP_OK;
}

bool event_is_for_applications(const struct gossip_event *event)
{
    return event->kind != GOSSIP_EVENT_CONTEXT && event->kind != GOSSIP_EVENT_EPOCH_OPEN &&
           event->kind != GOSSIP_EVENT_LEAVE && !event->contested;
}

static int take_one(void *context, const struct gossip_record *record)
{
    int error = record->as.event.is_damaged ? GOSSIP_ERR_DAMAGED
                                            : event_copy_take(context, &record->as.event);

    return error < 0 ? error : 1;
}

int event_copy_after(struct gossip *gossip, uint64_t after, struct event_copy *copy)
{
    return events_follow(&gossip->node->contexts, floor_skip_leftovers(gossip->node, after),
                         take_one, copy);
}

int event_copy_read(struct gossip *gossip, struct gossip_dot dot, struct event_copy *copy)
{
    const struct gossip_node *node = gossip->node;
    int found = check_readable(gossip);

    if (found < 0)
        return found;
    if (dot.author >= node->authors.count || dot.seq == 0 ||
        dot.seq > node->authors.items[dot.author]->stored.have)
        return GOSSIP_ERR_NOT_FOUND;
    if (dot.seq <= node->authors.items[dot.author]->stored.floor)
        return GOSSIP_ERR_PRUNED;
    found = events_read(&node->contexts, dot.author, dot.seq, dot.seq, take_one, copy);
    if (found <= 0)
        return found < 0 ? found : GOSSIP_ERR_DAMAGED;
    return GOSSIP_OK;
}

static bool holds(const struct event_copy *copy, struct gossip_dot dot)
{
    return dot.seq != 0 && copy->record.author == dot.author && copy->record.seq == dot.seq;
}

int event_frame_read(struct gossip *gossip, struct gossip_dot dot, struct event_copy *other,
                     const struct event_copy **ret_copy, struct frame *ret_frame)
{
    const struct event_copy *copy = holds(&gossip->popped, dot) ? &gossip->popped : &gossip->shown;
    int error = check_readable(gossip);

    if (error >= 0 && !holds(copy, dot)) {
        copy = other;
        error = event_copy_read(gossip, dot, other);
    }
    if (error >= 0 && !frame_read(copy->record.body, copy->record.body_size, ret_frame))
        error = GOSSIP_ERR_DAMAGED;
    *ret_copy = copy;
    return error;
}
