#include "tests/campaign/campaign_writers.h"

#include <stdlib.h>

#include "cmd/lab/base/allocate.h"
#include "tests/support/worlds.h"

constexpr int KEPT = 4;

/* Limited members may write the keys that begin with k0. */
#define COUNTER "k0sum"

/* Contexts of one key, or cursors. Later places are replaced less often. NULL: none yet. */
struct tokens {
    char *texts[KEPT];
};

struct writers {
    const struct plan *plan;
    struct world *world;
    struct splitmix lots;
    unsigned expiring; /* Puts so far. Each has another ttl. */
    struct tokens cursors;
    struct tokens contexts[]; /* By key. */
};

struct writers *writers_create(const struct plan *plan, struct world *world)
{
    struct writers *writers =
        room_new(sizeof(*writers) + plan->options.keys * sizeof(struct tokens));

    writers->plan = plan;
    writers->world = world;
    return writers;
}

void writers_destroy(struct writers *writers)
{
    for (size_t i = 0; i < KEPT; i++) {
        free(writers->cursors.texts[i]);
        for (unsigned j = 0; j < writers->plan->options.keys; j++)
            free(writers->contexts[j].texts[i]);
    }
    free(writers);
}

static unsigned below(struct writers *writers, unsigned bound)
{
    return (unsigned)splitmix_below(&writers->lots, bound);
}

/* Draws no number for a plan without the feature. */
static bool happens(struct writers *writers, unsigned percent)
{
    return percent > 0 && below(writers, 100) < percent;
}

/* Takes text over, and returns it. */
static const char *keep(struct writers *writers, struct tokens *tokens, char *text)
{
    size_t place = 0;

    while (place + 1 < KEPT && below(writers, 3) == 0)
        place++;
    if (text != nullptr) {
        free(tokens->texts[place]);
        tokens->texts[place] = text;
    }
    return text;
}

static const char *read_context(struct writers *writers, unsigned node, unsigned key)
{
    char name[GOSSIP_VALUE_KEY_MAX + 1];

    return keep(writers, &writers->contexts[key],
                world_context(writers->world, node, world_key(key, name)));
}

static void read_prefix(struct writers *writers, unsigned node)
{
    char prefix[GOSSIP_VALUE_KEY_MAX + 1];
    char after[GOSSIP_VALUE_KEY_MAX + 1];
    struct gossip_query query = {.size = sizeof(query), .match = GOSSIP_MATCH_PREFIX};

    query.key = world_key(below(writers, writers->plan->options.keys), prefix);
    prefix[below(writers, 4)] = '\0';
    query.with_deletes = below(writers, 2) == 0;
    if (below(writers, 2) == 0)
        query.after = world_key(below(writers, writers->plan->options.keys), after);
    world_read(writers->world, node, &query, nullptr);
}

void writers_read_counts(struct writers *writers, unsigned node)
{
    if (writers->plan->addition_percent == 0)
        return;
    world_read_sum(writers->world, node, COUNTER, &(int64_t){}, &(int){});
    world_check_census(writers->world, node);
}

void writers_begin(struct writers *writers, const struct action *action)
{
    const struct world_options *options = &writers->plan->options;

    if (options->keys == 0)
        return;
    /* Each action has its own random numbers, so that dropping one changes the others little. */
    writers->lots.state = options->seed ^ (uint64_t)(action - writers->plan->actions + 1) << 44;
    if (happens(writers, writers->plan->addition_percent / 2))
        writers_read_counts(writers, action->node);
    if (below(writers, 32) == 0)
        read_prefix(writers, action->node);
    if (below(writers, 8) == 0)
        read_context(writers, action->node, below(writers, options->keys));
    if (below(writers, 8) == 0)
        keep(writers, &writers->cursors, world_cursor(writers->world, action->node));
}

static const char *draw_context(struct writers *writers, unsigned node, unsigned key)
{
    switch (below(writers, 3)) {
    case 0:
        return read_context(writers, node, key);
    case 1:
        return writers->contexts[key].texts[below(writers, KEPT)];
    default:
        return nullptr;
    }
}

static const char *draw_cursor(struct writers *writers, unsigned node)
{
    switch (below(writers, 8)) {
    case 0:
        return keep(writers, &writers->cursors, world_cursor(writers->world, node));
    case 1:
        return writers->cursors.texts[below(writers, KEPT)];
    default:
        return nullptr;
    }
}

bool writers_publish(struct writers *writers, unsigned node, const void *payload, size_t size)
{
    struct gossip_publication publication = {
        .size = sizeof(publication), .data = payload, .data_size = size};
    char name[GOSSIP_VALUE_KEY_MAX + 1];

    if (writers->plan->options.keys == 0)
        return world_publish(writers->world, node, payload, size);
    if (happens(writers, writers->plan->addition_percent))
        return world_publish_with(
            writers->world, node,
            &(struct gossip_publication){.size = sizeof(publication),
                                         .key = COUNTER,
                                         .received_by =
                                             happens(writers, writers->plan->received_percent),
                                         .adds = true,
                                         .amount = (int64_t)below(writers, 2000000) - 500000});
    if (below(writers, 100) < writers->plan->keyed_percent) {
        unsigned key = below(writers, writers->plan->options.keys);

        publication.key = world_key(key, name);
        publication.context = draw_context(writers, node, key);
        publication.deletes = below(writers, 5) == 0;
        if (publication.deletes)
            publication.data_size = 0;
        else if (happens(writers, writers->plan->ttl_percent))
            publication.ttl_ms = 1000 * below(writers, 100) + ++writers->expiring;
    }
    if (happens(writers, writers->plan->received_percent))
        publication.received_by = 1 + below(writers, 2);
    if (publication.key == nullptr || !happens(writers, writers->plan->condition_percent))
        publication.seen = draw_cursor(writers, node);
    else if (publication.context != nullptr)
        publication.condition = GOSSIP_IF_UNCHANGED;
    else if (!publication.deletes)
        publication.condition = GOSSIP_IF_ABSENT;
    return world_publish_with(writers->world, node, &publication);
}

void writers_set_default(struct writers *writers, unsigned node)
{
    char name[GOSSIP_VALUE_KEY_MAX + 1];
    struct gossip_publication put = {
        .size = sizeof(put), .data = "default", .data_size = 7, .condition = GOSSIP_IF_ABSENT};

    if (writers->plan->options.keys == 0 || !happens(writers, writers->plan->condition_percent))
        return;
    put.key = world_key(below(writers, writers->plan->options.keys), name);
    put.complete = below(writers, 2);
    put.timeout_ms = below(writers, 4) == 0 ? 1 + below(writers, 20000) : 0;
    world_publish_with(writers->world, node, &put);
}

void writers_register(struct writers *writers, unsigned node, uint64_t ttl_ms)
{
    char name[GOSSIP_VALUE_KEY_MAX + 1];
    const struct gossip_publication put = {.size = sizeof(put),
                                           .key =
                                               world_key(writers->plan->options.keys + node, name),
                                           .data = "up",
                                           .data_size = 2,
                                           .ttl_ms = ttl_ms};

    world_publish_with(writers->world, node, &put);
}
