/* A node's program reads values and cursors, and the checker compares them with its record. */
#include "cmd/lab/sim/world/world_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/library/reads/census.h"
#include "gossip/library/service.h"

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

char *world_context(struct world *world, unsigned number, const char *key)
{
    const struct gossip_query query = {.size = sizeof(query), .key = key};
    char *context = nullptr;

    return world_read(world, number, &query, &context) ? context : nullptr;
}

char *world_cursor(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];
    char *cursor;
    int error;

    if (!world_can_read(node) || !world_end_read(node, gossip_cursor(node->gossip, &cursor)))
        return nullptr;
    if (world_checker_of(node) == nullptr)
        return cursor;
    checker_read_cursor(world->checker, number, cursor);
    error = world_check_cursors(node, cursor);
    if (error >= 0 || world_end_read(node, error))
        return cursor;
    free(cursor);
    return nullptr;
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

/* Counts the keys, those with several values, and those with one beside a delete. */
static int count_listed(struct gossip *gossip, uint64_t conflicts, uint64_t counts[3])
{
    struct gossip_listing_query query = {
        .size = sizeof(query), .conflicts = conflicts, .partial = true};
    struct gossip_listed listed = {.size = sizeof(listed)};
    struct gossip_listing *listing = nullptr;
    int found;

    query.with_values = conflicts == 0; /* So that it takes none of the short cuts of the census. */
    found = gossip_listing_open(gossip, &query, &listing);
    while (listing != nullptr &&
           ((found = gossip_listing_next(listing, &listed)) > 0 || found == GOSSIP_ERR_INDEXING)) {
        counts[0] += found > 0;
        counts[1] += found > 0 && listed.count > 1;
        counts[2] += found > 0 && listed.conflict == GOSSIP_CONFLICT_DELETE;
    }
    gossip_listing_close(listing);
    return found;
}

void world_check_census(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];
    const struct census_count *count;
    uint64_t all[3] = {};
    uint64_t known[3] = {};
    int error;

    if (!world_can_read(node) || node->gossip->is_saving || world_checker_of(node) == nullptr)
        return;
    error = count_listed(node->gossip, 0, all);
    while (error >= 0 && !census_is_current(node->gossip))
        error = census_work(node->gossip);
    if (error >= 0)
        error = count_listed(node->gossip, GOSSIP_CONFLICT_ANY, known);
    count = error < 0 ? nullptr : census_last(node->gossip);
    if (count != nullptr && (count->keys != all[0] || count->conflicts != all[1] ||
                             known[1] != all[1] || known[2] != all[2]))
        checker_report(world->checker, INVARIANT_VALUES,
                       "n%u counts or lists other keys or conflicts than it has", number + 1);
    world_end_read(node, error);
}

void world_read_all(struct world *world)
{
    constexpr int PATIENCE_MS = 1000;
    static const struct gossip_query all = {
        .size = sizeof(all), .key = "", .match = GOSSIP_MATCH_PREFIX, .with_deletes = true};

    for (unsigned i = 0; i < world->count; i++) {
        if (world->nodes[i].state != WORLD_UP || world_checker_of(&world->nodes[i]) == nullptr ||
            world_read(world, i, &all, nullptr))
            continue;
        world_run(world, PATIENCE_MS);
        if (!world_read(world, i, &all, nullptr))
            checker_report(world->checker, INVARIANT_VALUES,
                           "n%u still shows no values after %d ms", i + 1, PATIENCE_MS);
    }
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
