#include "gossip/library/weighing.h"

#include <string.h>

#include "gossip/floors/prune.h"
#include "gossip/state/outbox.h"
#include "gossip/values/key_index.h"
#include "gossip/values/siblings.h"

enum {
    KEYS_AT_ONCE = 64,
    PAUSE_PERIODS = 5,
    PAUSE_MS_A_KEY = 2, /* So that weighing takes about a hundredth of the time. */
};

/* All values of a key count as large as the one that was read last. */
static int add_key(struct gossip_node *node, const char *key, struct weight *weight)
{
    struct siblings siblings = {.last.is_wanted = true};
    int error = siblings_find(node, key, &node->have, &siblings);
    size_t size = siblings.last.frame.fields_size;

    for (size_t i = 0; i < siblings.count; i++) {
        if (siblings.events[i].is_delete)
            continue;
        weight->bytes += prune_room_of(size + WEIGHT_OF_PROOF);
        weight->growth += siblings.events[i].delivery != 0 ? WEIGHT_OF_PROOF : 0;
    }
    weight->keys++;
    siblings_clear(&siblings);
    return error == GOSSIP_ERR_DAMAGED ? GOSSIP_OK : error; /* Its reader is told. */
}

int weighing_work(struct gossip_node *node, struct weighing *weighing)
{
    uint64_t version = node->delivery + marks_version(&node->floor.marks) + node->floor.marks.taken;
    int result;

    if (node->keys == NULL || weighing->due_ms > node->now_ms ||
        (weighing->due_ms != 0 && weighing->version == version))
        return 0;
    weighing->due_ms = 0;
    if (weighing->so_far.keys == 0)
        weighing->version = version;
    result = key_index_prepare(node);
    for (size_t i = 0; i < KEYS_AT_ONCE && result >= 0; i++) {
        char key[GOSSIP_VALUE_KEY_MAX + 1];

        result = key_index_next_key(node, weighing->after, weighing->so_far.keys > 0, key);
        if (result == 0)
            *weighing =
                (struct weighing){.last = weighing->so_far,
                                  .version = weighing->version,
                                  .due_ms = node->now_ms + node_periods(node, PAUSE_PERIODS) +
                                            PAUSE_MS_A_KEY * weighing->so_far.keys};
        if (result <= 0)
            break;
        memcpy(weighing->after, key, strlen(key) + 1);
        result = add_key(node, key, &weighing->so_far);
    }
    if (result < 0)
        return result == GOSSIP_ERR_INDEXING || result == GOSSIP_ERR_DAMAGED ? 0 : result;
    return weighing->due_ms == 0;
}
