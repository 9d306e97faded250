/*
 * Nodes that keep their clocks in memory only, as a naive implementation does. Such a node starts
 * with its name and its peers, and counts its events from 1 again.
 */
#include "cmd/lab/sim/world/world_state.h"

#include <string.h>

#include "cmd/lab/base/allocate.h"

struct copying {
    struct gossip_store *to;
    const uint8_t *key;
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    bool has_started;
};

/* Without the count of boots, peers would take its datagrams for replays. */
static bool is_kept(const char *name)
{
    return strcmp(name, "cluster") == 0 || strcmp(name, "key") == 0 || strcmp(name, "epoch") == 0 ||
           strcmp(name, "boot") == 0;
}

static int find_epoch(void *context, const struct gossip_record *record)
{
    struct copying *copying = context;

    if (record->kind == GOSSIP_RECORD_META && strcmp(record->as.meta.name, "epoch") == 0) {
        memcpy(copying->epoch, record->as.meta.bytes, sizeof(copying->epoch));
        copying->has_started = true;
    }
    return GOSSIP_OK;
}

static int copy_kept(void *context, const struct gossip_record *record)
{
    const struct copying *copying = context;
    const struct gossip_author_record *author = &record->as.author;
    struct gossip_record blank = {.kind = GOSSIP_RECORD_AUTHOR};

    if (record->kind == GOSSIP_RECORD_AUTHOR &&
        memcmp(author->key, copying->key, GOSSIP_KEY_SIZE) == 0 &&
        memcmp(author->epoch, copying->epoch, GOSSIP_EPOCH_SIZE) == 0) {
        memcpy(blank.as.author.id, author->id, sizeof(author->id));
        memcpy(blank.as.author.key, author->key, sizeof(author->key));
        memcpy(blank.as.author.epoch, author->epoch, sizeof(author->epoch));
        return copying->to->ops->save(copying->to, &blank, 1);
    }
    /* The proof of a fork belongs to its author's history, which is forgotten. */
    if (record->kind == GOSSIP_RECORD_PEER ||
        (record->kind == GOSSIP_RECORD_SIGNED &&
         record->as.signed_record.type != GOSSIP_SIGNED_PROOF) ||
        (record->kind == GOSSIP_RECORD_META && is_kept(record->as.meta.name)))
        return copying->to->ops->save(copying->to, record, 1);
    return GOSSIP_OK;
}

int world_forget(struct world_node *node)
{
    struct copying copying = {.key = gossip_identity_key(node->identity)};
    struct gossip_side side = {};
    struct gossip_store *kept;
    int error = node->store->ops->load(node->store, find_epoch, &copying);

    if (error < 0 || !copying.has_started)
        return error;
    if (gossip_memory_open(&kept) < 0)
        room_give_up();
    copying.to = kept;
    error = node->store->ops->load(node->store, copy_kept, &copying);
    node->store->ops->close(node->store);
    node->store = nullptr;
    if (error >= 0)
        error = virtual_disk_remove_store(node->disk, WORLD_STORE_NAME, nullptr, 0);
    if (error >= 0)
        error = virtual_disk_open_store(node->disk, WORLD_STORE_NAME, GOSSIP_SQLITE_CREATE, nullptr,
                                        0, &node->store);
    copying.to = node->store;
    if (error >= 0)
        error = kept->ops->load(kept, copy_kept, &copying);
    memcpy(side.epoch, copying.epoch, sizeof(side.epoch)); /* Or it would notice the loss. */
    if (error >= 0)
        error = node->store->ops->write_side(node->store, &side);
    kept->ops->close(kept);
    node->cursor = 0;
    return error;
}
