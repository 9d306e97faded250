#include "cmd/server/answers/log_filter.h"

#include <stdlib.h>

#include "gossip/base/array.h"

void log_filter_clear(struct log_filter *filter)
{
    free(filter->authors);
    gossip_vclock_clear(&filter->before.clock);
    gossip_vclock_clear(&filter->after.clock);
    gossip_vclock_clear(&filter->apart.clock);
    *filter = (struct log_filter){};
}

int log_anchor_set(struct gossip *gossip, struct gossip_dot dot, struct log_anchor *anchor)
{
    struct gossip_event event;
    int error = gossip_event_get(gossip, dot, &event);

    if (error < 0)
        return error;
    /* Behind a cut, several events can have this dot. We cannot know which one is meant. */
    if (event.contested)
        return GOSSIP_ERR_INVALID;
    error = gossip_vclock_copy(&anchor->clock, event.clock);
    if (error >= 0)
        anchor->dot = dot;
    return error;
}

/* How an event relates to the anchor. An event came before another if the
 * other's clock covers it. */
static enum gossip_relation relation_of(const struct gossip_event *event,
                                        const struct log_anchor *anchor)
{
    if (event->dot.author == anchor->dot.author && event->dot.seq == anchor->dot.seq)
        return GOSSIP_EQUAL;
    if (gossip_vclock_covers_dot(&anchor->clock, event->dot.author, event->dot.seq))
        return GOSSIP_BEFORE;
    if (gossip_vclock_covers_dot(event->clock, anchor->dot.author, anchor->dot.seq))
        return GOSSIP_AFTER;
    return GOSSIP_CONCURRENT;
}

static bool stands(const struct gossip_event *event, const struct log_anchor *anchor,
                   enum gossip_relation relation)
{
    return anchor->dot.seq == 0 || relation_of(event, anchor) == relation;
}

bool log_filter_is_of(const struct log_filter *filter, uint32_t author)
{
    for (size_t i = 0; i < filter->author_count; i++)
        if (filter->authors[i] == author)
            return true;
    return filter->authors == nullptr;
}

bool log_is_published(const struct gossip_event *event)
{
    return event->kind != GOSSIP_EVENT_CONTEXT && event->kind != GOSSIP_EVENT_EPOCH_OPEN &&
           event->kind != GOSSIP_EVENT_LEAVE;
}

bool log_filter_shows(const struct log_filter *filter, const struct gossip_event *event)
{
    return (filter->all || log_is_published(event)) && event->time_ms >= filter->since_ms &&
           log_filter_is_of(filter, event->dot.author) &&
           stands(event, &filter->before, GOSSIP_BEFORE) &&
           stands(event, &filter->after, GOSSIP_AFTER) &&
           stands(event, &filter->apart, GOSSIP_CONCURRENT);
}

bool log_filter_is_narrow(const struct log_filter *filter)
{
    return filter->is_keyed || log_filter_has_bounds(filter);
}

bool log_filter_has_bounds(const struct log_filter *filter)
{
    return filter->since_ms > 0 || filter->authors || filter->before.dot.seq != 0 ||
           filter->after.dot.seq != 0 || filter->apart.dot.seq != 0;
}

void log_found_clear(struct log_found *found)
{
    free(found->dots);
    *found = (struct log_found){};
}

int log_found_add(struct log_found *found, struct gossip_dot dot)
{
    struct gossip_dot *dots =
        array_reserve(found->dots, &found->capacity, found->count + 1, sizeof(*dots));

    if (!dots)
        return GOSSIP_ERR_NOMEM;
    found->dots = dots;
    found->dots[found->count++] = dot;
    return GOSSIP_OK;
}

bool log_found_take(struct log_found *found, struct gossip_dot *ret_dot)
{
    if (found->count == 0)
        return false;
    *ret_dot = found->dots[--found->count];
    return true;
}
