#include "gossip/history/first_epoch.h"

#include <string.h>

#include "gossip/state/outbox.h"
#include "gossip/base/hex.h"

static const char *name_of(const struct gossip_node *node, const uint8_t *key)
{
    uint32_t peer = peers_find_key(&node->peers, key);

    return (peer == NO_PEER ? &node->identity->certificate : &node->peers.items[peer]->certificate)
        ->name;
}

/* Whether an author belongs to the node with this key. A node keeps its name when it renews its
 * key. */
static bool is_of_node(const struct gossip_node *node, uint32_t author, const uint8_t *key)
{
    return strcmp(name_of(node, node->authors.items[author]->stored.key), name_of(node, key)) == 0;
}

/* Whether an author has named another epoch of its node, in any event. */
static bool has_named_epoch(const struct gossip_node *node, const struct author *author)
{
    for (uint64_t i = 0; i < author->stored.mentions; i++)
        if (is_of_node(node, mentions_get(&node->authors, author, i), author->stored.key))
            return true;
    return false;
}

struct first_event {
    const struct gossip_node *node;
    const struct author *author;
    bool is_here;
    bool follows;
};

static int look(void *context, const struct gossip_record *record)
{
    const struct gossip_event_record *event = &record->as.event;
    struct first_event *first = context;
    struct frame_entries entries;
    struct frame_entry entry;
    const char *name = name_of(first->node, first->author->stored.key);
    struct frame frame;

    if (!frame_read(event->body, event->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    entries = frame_entries(&frame);
    while (frame_next(&entries, &entry)) {
        uint32_t named = context_author(&first->node->contexts, first->author, &entry);

        first->follows =
            first->follows ||
            (named != NO_AUTHOR &&
             strcmp(name_of(first->node, first->node->authors.items[named]->stored.key), name) ==
                 0);
    }
    first->is_here = true;
    return 1;
}

/* The meta record's name: "epoch " and the author's id in hex. Its number is 1 if the author named
 * the other epoch in its first event. */
static const char prefix[] = "epoch ";

constexpr int NAME_SIZE = sizeof(prefix) + 2 * GOSSIP_ID_SIZE;

bool first_epoch_read(const struct gossip_meta_record *meta, const uint8_t id[GOSSIP_ID_SIZE],
                      enum epoch_place *ret_place)
{
    char name[NAME_SIZE];

    if (strncmp(meta->name, prefix, sizeof(prefix) - 1) != 0 || meta->bytes != nullptr)
        return false;
    hex_write_after(prefix, id, GOSSIP_ID_SIZE, name);
    if (strcmp(meta->name, name) != 0)
        return false;
    *ret_place = meta->number == 1 ? EPOCH_FOLLOWS : EPOCH_FIRST;
    return true;
}

int first_epoch_save(struct batch *batch, const struct author *author, bool is_first)
{
    char name[NAME_SIZE];

    hex_write_after(prefix, author->stored.id, GOSSIP_ID_SIZE, name);
    return batch_save_number(batch, name, !is_first);
}

int first_epoch_note(struct gossip_node *node, struct author *author, uint64_t seq, uint32_t named)
{
    if (node_keeps_events(node) || !is_of_node(node, named, author->stored.key) ||
        has_named_epoch(node, author))
        return GOSSIP_OK;
    author->epoch_place = seq == 1 ? EPOCH_FOLLOWS : EPOCH_FIRST;
    return first_epoch_save(&node->batch, author, seq != 1);
}

static int load(void *context, const struct gossip_record *record)
{
    const struct gossip_node *node = context;

    if (record->kind != GOSSIP_RECORD_META)
        return 1; /* Meta records come first: stop here. */
    for (size_t i = 0; i < node->authors.count; i++) {
        struct author *author = node->authors.items[i];

        first_epoch_read(&record->as.meta, author->stored.id, &author->epoch_place);
    }
    return 0;
}

bool first_epoch_is(struct gossip_node *node, uint32_t number)
{
    struct author *author = node->authors.items[number];
    struct first_event first = {.node = node, .author = author};

    if (author->stored.have == 0)
        return false;
    if (author->base != nullptr)
        return author->base->is_first_epoch;
    if (author->epoch_place != EPOCH_UNKNOWN)
        return author->epoch_place == EPOCH_FIRST;
    if (!node_keeps_events(node))
        first.is_here = node->options.store->ops->load(node->options.store, load, node) >= 0;
    else
        first.is_here = events_read(&node->contexts, number, 1, 1, look, &first) > 0;
    if (author->epoch_place != EPOCH_UNKNOWN)
        return author->epoch_place == EPOCH_FIRST;
    if (!first.is_here || !node_keeps_events(node))
        first.follows = has_named_epoch(node, author);
    if (first.is_here)
        author->epoch_place = first.follows ? EPOCH_FOLLOWS : EPOCH_FIRST;
    return !first.follows;
}
