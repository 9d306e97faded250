#include "gossip/library/ancestor.h"

#include <stdlib.h>

#include "gossip/library/service.h"
#include "gossip/values/siblings.h"

struct search {
    struct gossip_vclock clock; /* The ancestor is among these events. */
    struct beside *spared;      /* For each value: events in its clock that it does not replace. */
    size_t count;
};

static int leave_out(struct search *search, struct gossip_dot dot)
{
    if (!gossip_vclock_covers_dot(&search->clock, dot.author, dot.seq))
        return GOSSIP_OK;
    return gossip_vclock_set(&search->clock, dot.author, dot.seq - 1);
}

/* Narrows the search to the events that one value replaces. */
static int narrow(struct search *search, struct gossip *gossip, struct gossip_dot value)
{
    struct gossip_event event;
    struct frame frame;
    int error = gossip_event_get(gossip, value, &event);

    if (error < 0)
        return error;
    if (!frame_read(gossip->shown.record.body, gossip->shown.record.body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    beside_field_find(&frame, &search->spared[search->count++]);
    gossip_vclock_meet(&search->clock, event.clock);
    return leave_out(search, value);
}

static bool is_spared(const struct search *search, const struct keyed_event *event)
{
    for (size_t i = 0; i < search->count; i++)
        if (beside_names(&search->spared[i], event->hash))
            return true;
    return false;
}

int ancestor_find(struct gossip *gossip, const char *key, struct gossip_event *ret_event)
{
    struct siblings siblings = {0};
    struct search search = {0};
    bool is_found = false;
    int error = siblings_find(gossip->node, key, gossip_clock(gossip), &siblings);

    if (error >= 0) {
        search.spared = calloc(siblings.count + 1, sizeof(*search.spared));
        error = search.spared ? gossip_vclock_copy(&search.clock, gossip_clock(gossip))
                              : GOSSIP_ERR_NOMEM;
    }
    for (size_t i = 0; i < siblings.count && error >= 0; i++)
        if (!siblings.events[i].is_delete)
            error = narrow(&search, gossip, siblings.events[i].dot);
    while (error >= 0 && search.count > 0 && !is_found) {
        error = siblings_find(gossip->node, key, &search.clock, &siblings);
        if (error < 0 || siblings.count == 0)
            break;
        is_found = !is_spared(&search, &siblings.events[0]);
        error = is_found ? gossip_event_get(gossip, siblings.events[0].dot, ret_event)
                         : leave_out(&search, siblings.events[0].dot);
    }
    siblings_clear(&siblings);
    gossip_vclock_clear(&search.clock);
    free(search.spared);
    return error < 0 ? error : is_found;
}
