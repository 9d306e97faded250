/* A node's program reads values, and the checker compares them with its record. */
#include "cmd/lab/sim/world/world_state.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

/* A node that was told something since its last run has not saved it, so the checker cannot know
 * it. */
bool world_can_read(const struct world_node *node)
{
    return node->state == WORLD_UP && !node->is_observer && !world_stands_still(node->world) &&
           !node->gossip->is_stale &&
           (node->gossip->node->step.is_taken || node->gossip->node->batch.record_count == 0);
}

bool world_end_read(struct world_node *node, int error)
{
    trace_number(&node->world->trace, (uint64_t)-error);
    if (error < 0 && error != GOSSIP_ERR_INDEXING)
        world_died(node, "cannot read", error, node->store->ops->explain(node->store));
    else if (gossip_timeout_ms(node->gossip) == 0)
        world_wake(node->world, node);
    return error >= 0;
}

bool world_read(struct world *world, unsigned number, const struct gossip_query *query,
                char **ret_context)
{
    struct world_node *node = &world->nodes[number];
    struct gossip_values *values = nullptr;
    struct gossip_query partial = *query;
    int error;

    if (!world_can_read(node))
        return false;
    partial.partial = true;
    error = gossip_values_open(node->gossip, &partial, &values);
    if (error >= 0 && world_checker_of(node) != nullptr) {
        struct gossip_values *strict = nullptr;
        int opened;

        partial.partial = false;
        opened = gossip_values_open(node->gossip, &partial, &strict);
        gossip_values_close(strict);
        world_tell_readiness(node);
        checker_read_verdict(world->checker, number, world_standing(node),
                             readiness_admit(node->gossip->node, GOSSIP_USE_READ,
                                             readiness_has_values(node->gossip->node),
                                             node->gossip->node->readiness.stage >= FILL_DONE),
                             opened);
        error = checker_read_values(world->checker, number, query, values);
    }
    if (error >= 0 && ret_context != nullptr)
        *ret_context = room_string(gossip_values_context(values));
    gossip_values_close(values);
    return world_end_read(node, error);
}

bool world_read_sum(struct world *world, unsigned number, const char *key, int64_t *ret_sum,
                    int *ret_error)
{
    const struct gossip_query query = {.size = sizeof(query), .key = key, .partial = true};
    struct world_node *node = &world->nodes[number];
    int error;

    if (!world_can_read(node))
        return false;
    *ret_sum = 0;
    *ret_error = error = gossip_sum(node->gossip, &query, ret_sum, nullptr);
    if (error == GOSSIP_ERR_STALE || error == GOSSIP_ERR_FOREIGN || error == GOSSIP_ERR_LIMIT ||
        error == GOSSIP_ERR_INVALID)
        error = GOSSIP_OK;
    /* A script may put any key below a counter, and add any amount. */
    if (error >= 0 && world_checker_of(node) != nullptr &&
        (*ret_error >= 0 || *ret_error == GOSSIP_ERR_STALE))
        checker_read_sum(world->checker, number, key, *ret_error, *ret_sum);
    return world_end_read(node, error);
}

static bool trace_values(struct world_node *node, struct trace *trace)
{
    static const struct gossip_query all = {
        .size = sizeof(all), .key = "", .match = GOSSIP_MATCH_PREFIX, .partial = true};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values = nullptr;
    int found = gossip_values_open(node->gossip, &all, &values);

    while (found >= 0 && (found = gossip_values_next(values, &value)) == 1) {
        trace_bytes(trace, value.key, strlen(value.key));
        trace_bytes(trace, value.data, value.data_size);
        trace_number(trace, value.hlc);
    }
    gossip_values_close(values);
    return world_end_read(node, found);
}

bool world_values_differ(struct world *world, unsigned first, unsigned second)
{
    struct trace traces[2] = {{}};

    return world_can_read(&world->nodes[first]) && trace_values(&world->nodes[first], &traces[0]) &&
           world_can_read(&world->nodes[second]) &&
           trace_values(&world->nodes[second], &traces[1]) && traces[0].hash != traces[1].hash;
}

void world_judge_finality(struct world *world)
{
    unsigned *nodes = room_new(world->count * sizeof(*nodes));
    size_t count = 0;

    for (unsigned i = 0; i < world->count; i++) {
        if (world_takes_part(world, i) && world_checker_of(&world->nodes[i]) != nullptr)
            nodes[count++] = i;
    }
    for (size_t i = 0; i < count; i++) {
        struct world_node *node = &world->nodes[nodes[i]];

        if (!world_can_read(node) ||
            !world_end_read(node,
                            checker_finality(world->checker, nodes, count, nodes[i], node->gossip)))
            checker_report(world->checker, INVARIANT_VALUES, "n%u shows no values", nodes[i] + 1);
    }
    free(nodes);
}

bool world_values_agree(struct world *world)
{
    uint64_t first = 0;

    for (unsigned i = 0, seen = 0; i < world->count; i++) {
        struct world_node *node = &world->nodes[i];
        struct trace trace = {};

        if (!world_takes_part(world, i) || node->is_observer)
            continue;
        if (!world_can_read(node) || !trace_values(node, &trace) ||
            (seen++ > 0 && trace.hash != first))
            return false;
        first = trace.hash;
    }
    return true;
}
