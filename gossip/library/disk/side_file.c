#include "gossip/library/disk/side_file.h"

#include <string.h>

#include "gossip/base/least.h"
#include "gossip/library/handle.h"
#include "gossip/publish/epoch.h"

constexpr int TWIN_RETRY_MS = 60000;
constexpr int TWIN_REFRESH_MS = 1000;

int side_file_write(struct gossip *gossip, bool is_saved)
{
    struct gossip_store *store = gossip->options.store;
    struct gossip_side side = {.boot = gossip->node->boot.count};
    const struct gossip_author_record *own = gossip_node_own(gossip->node);
    uint64_t have = own->have;
    bool same_epoch;
    int error;

    if ((store->ops->abilities & GOSSIP_STORE_SIDE) == 0)
        return GOSSIP_OK;
    memcpy(side.epoch, own->epoch, GOSSIP_EPOCH_SIZE);
    /* Without a network, the first batch saves the boot. The side file must not name the boot
     * earlier. */
    if (!gossip->has_side && !is_saved)
        return GOSSIP_OK;
    same_epoch = gossip->has_side && memcmp(side.epoch, gossip->side.epoch, GOSSIP_EPOCH_SIZE) == 0;
    if (is_saved || !same_epoch)
        gossip->saved_have = is_saved ? have : 0;
    if (same_epoch && have <= gossip->side.mark)
        return GOSSIP_OK;
    /* The lease counts from what is saved. A mark further ahead would show a store that was set
     * back, if the process ended before this batch is saved. */
    side.mark = gossip->saved_have + GOSSIP_LEASE < have ? have : gossip->saved_have + GOSSIP_LEASE;
    side.mark = least(side.mark, GOSSIP_COUNTER_MAX);
    error = store->ops->write_side(store, &side);
    if (error < 0)
        return error;
    gossip->side = side;
    gossip->has_side = true;
    return GOSSIP_OK;
}

void side_file_write_twin(struct gossip *gossip, bool is_saved)
{
    const struct author *own = gossip->node->authors.items[gossip->node->self];
    struct twin_range range = {is_saved ? own->stored.have : own->saved, own->stored.have};
    struct own_twin *twin = &gossip->twin;
    bool had_failed = twin->has_failed;
    bool is_other = memcmp(twin->author, own->stored.id, GOSSIP_ID_SIZE) != 0;

    if (twin->place == nullptr || gossip->is_start_unsaved || !epoch_has_all_events(gossip->node))
        return;
    if (gossip->node->now_ms < twin->retry_ms &&
        (had_failed ||
         (!is_other && twin->range.least == range.least && twin->range.most == range.most)))
        return;
    memcpy(twin->author, own->stored.id, GOSSIP_ID_SIZE);
    twin->range = range;
    twin->has_failed = !twin->place->ops->write(twin->place, &own->stored, range);
    twin->retry_ms = gossip->node->now_ms + (twin->has_failed ? TWIN_RETRY_MS : TWIN_REFRESH_MS);
    /* The twin of an earlier epoch would vouch for a snapshot from that epoch. */
    if (is_other && gossip->node->amnesia.is_minted && !twin->is_of_copy)
        twin->place->ops->remove_others(twin->place, &own->stored);
    if (!had_failed && side_file_lacks_twin(gossip))
        notice_push_kind(gossip, GOSSIP_NOTICE_NO_TWIN);
}

bool side_file_lacks_twin(const struct gossip *gossip)
{
    return gossip->twin.has_failed &&
           (gossip->options.flags & (GOSSIP_NEVER_RESTORED | GOSSIP_RESTORABLE_START)) == 0;
}
