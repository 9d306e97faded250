/* What a node's program writes and reads, and checks of what it reads. */
#include "tests/support/worlds.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/library/reads/census.h"

bool world_publish(struct world *world, unsigned number, const void *payload, size_t size)
{
    const struct gossip_publication publication = {
        .size = sizeof(publication), .data = payload, .data_size = size};

    return world_publish_with(world, number, &publication);
}

uint64_t world_tell(struct world *world, unsigned number, const char *text)
{
    const struct gossip_publication publication = {
        .size = sizeof(publication), .data = text, .data_size = strlen(text)};

    if (world_tell_with(world, number, &publication) < 0)
        return 0;
    return world->nodes[number].last_result.dot.seq;
}

char *world_context(struct world *world, unsigned number, const char *key)
{
    const struct gossip_query query = {.size = sizeof(query), .key = key};
    char *context = nullptr;

    return world_read(world, number, &query, &context) ? context : nullptr;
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
        checker_report(
            world->checker, INVARIANT_VALUES,
            "n%u has %" PRIu64 " keys and %" PRIu64 " + %" PRIu64 " conflicts, but counts %" PRIu64
            " and %" PRIu64 ", and lists %" PRIu64 " + %" PRIu64,
            number + 1, all[0], all[1], all[2], count->keys, count->conflicts, known[1], known[2]);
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
