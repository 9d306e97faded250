#include "gossip/library/reads/ancestor.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/library/handle.h"
#include "gossip/values/kept.h"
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

/* Shows a value as of the floor. */
static int show_kept(struct gossip *gossip, const char *key, const struct keyed_event *value,
                     struct gossip_event *ret_event)
{
    struct gossip_event_record record = {.author = value->dot.author, .seq = value->dot.seq};
    struct kept_event kept = {};
    struct frame frame;
    int result;

    place_make(key, value->author, value->dot.seq, &kept.place);
    result = kept_get(kept_of(gossip->node), &kept);
    if (result == 0)
        result = GOSSIP_ERR_DAMAGED;
    record.body = kept.excerpt.body;
    record.body_size = kept.excerpt.body_size;
    memcpy(record.hash, value->hash, GOSSIP_HASH_SIZE);
    if (result >= 0)
        result = event_copy_take(&gossip->shown, &record);
    kept_event_clear(&kept);
    if (result < 0)
        return result;
    if (!frame_read(gossip->shown.record.body, record.body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    *ret_event = (struct gossip_event){.dot = value->dot,
                                       .kind = frame.kind,
                                       .hlc = frame.hlc,
                                       .time_ms = frame_time_ms(&frame),
                                       .hash = gossip->shown.record.hash};
    payload_find(&frame, &ret_event->data, &ret_event->size);
    return GOSSIP_OK;
}

int ancestor_find(struct gossip *gossip, const char *key, struct gossip_event *ret_event)
{
    struct siblings siblings = {};
    struct search search = {};
    struct kept_event kept = {};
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
        if (error == GOSSIP_ERR_PRUNED)
            error = show_kept(gossip, key, &siblings.events[0], ret_event);
    }
    siblings_clear(&siblings);
    gossip_vclock_clear(&search.clock);
    free(search.spared);
    /* We found no ancestor. If the key has a value below the floor, there may have been one that is
     * pruned, so the answer is PRUNED. */
    if (error >= 0 && !is_found && gossip->node->floor.exists)
        error = kept_next(kept_of(gossip->node), key, &kept);
    kept_event_clear(&kept);
    if (error > 0 && !is_found)
        return GOSSIP_ERR_PRUNED;
    return error < 0 ? error : is_found;
}
