/* The twin of a virtual node, which lasts until its machine boots. */
#include "cmd/lab/sim/world/world_state.h"

#include <string.h>

static bool read_twin(struct twin *base, const struct gossip_author_record *author,
                      struct twin_range *ret_range)
{
    const struct world_twin *twin = (struct world_twin *)base;

    if (memcmp(twin->author, author->id, GOSSIP_ID_SIZE) != 0)
        return false;
    *ret_range = twin->range;
    return true;
}

static bool write_twin(struct twin *base, const struct gossip_author_record *author,
                       struct twin_range range)
{
    struct world_twin *twin = (struct world_twin *)base;

    memcpy(twin->author, author->id, GOSSIP_ID_SIZE);
    twin->range = range;
    return true;
}

/* A virtual machine has room for one twin only. */
static void remove_others(struct twin *, const struct gossip_author_record *)
{
}

static void close_twin(struct twin *)
{
}

struct twin *world_twin(struct world_node *node)
{
    static const struct twin_ops ops = {read_twin, write_twin, remove_others, close_twin};

    if (node->twin.base.ops == nullptr || node->twin.reboots != node->reboots)
        node->twin = (struct world_twin){.base.ops = &ops, .reboots = node->reboots};
    return &node->twin.base;
}
