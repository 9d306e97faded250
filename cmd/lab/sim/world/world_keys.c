/* The keys that programs use, and a read of one while its node waits for the disk. */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/library/readable.h"

#include <stdio.h>
#include <string.h>

const char *world_key(unsigned number, char ret_key[GOSSIP_VALUE_KEY_MAX + 1])
{
    size_t size = (size_t)snprintf(ret_key, GOSSIP_VALUE_KEY_MAX + 1, "k%u%s", number / 3,
                                   number % 3 == 1 ? "\xc3\xa4" : "");

    if (number % 3 == 2) {
        memset(ret_key + size, '/', GOSSIP_VALUE_KEY_MAX - size);
        ret_key[GOSSIP_VALUE_KEY_MAX] = '\0';
    }
    return ret_key;
}

int world_read_during_sync(void *context, int (*sync)(void *file), void *file)
{
    struct world_node *node = context;
    struct world *world = node->world;
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    struct gossip_query query = {.size = sizeof(query), .partial = true};
    struct gossip_values *values = nullptr;

    if (world->options.keys == 0 || node->state != WORLD_UP || node->gossip == nullptr ||
        !host_is_saving(node->gossip) || world->checker == nullptr ||
        checker_violation(world->checker)->invariant != INVARIANT_NONE)
        return sync(file);
    /* The checker learns of the batch only after the save. An error of the disk fails that too. */
    query.key = world_key((unsigned)(node->saves % world->options.keys), key);
    world_tell_readiness(node);
    if (gossip_values_open(node->gossip, &query, &values) >= 0)
        (void)checker_read_values(world->checker, node->number, &query, values);
    gossip_values_close(values);
    return sync(file);
}
