/* Nodes that seem to have run for ages: their counts do not begin at 1. */
#include "cmd/lab/sim/world/world_state.h"

#include "cmd/lab/base/allocate.h"

/* Creates the node's store with the number of its last start. */
void world_age_store(struct world_node *node)
{
    const struct gossip_record record = {
        .kind = GOSSIP_RECORD_META,
        .as.meta = {.name = "boot", .number = node->world->options.counted}};
    struct gossip_store *store;

    if (node->world->options.counted == 0 || node->is_observer)
        return;
    if ((node->disk == nullptr
             ? gossip_memory_open(&store)
             : virtual_disk_open_store(node->disk, WORLD_STORE_NAME, GOSSIP_SQLITE_CREATE, nullptr,
                                       0, &store)) < 0 ||
        store->ops->save(store, &record, 1) < 0)
        room_give_up(); /* The disk has no faults yet. */
    if (node->disk == nullptr)
        node->store = store;
    else
        store->ops->close(store);
}

void world_age_node(struct world_node *node)
{
    struct gossip_node *inner = node->gossip->node;
    uint64_t counted = node->world->options.counted;

    if (counted == 0 || node->is_observer)
        return;
    if (inner->delivery == 0)
        inner->delivery = counted;
    for (size_t i = 0; i < inner->peers.count; i++) {
        struct peer *peer = inner->peers.items[i];

        if (peer->counter < counted)
            peer->counter = counted;
    }
}
