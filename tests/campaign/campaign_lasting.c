/* I13 and I17 while a fault lasts: a node that stays behind is quiet, and somebody says so. */
#include "tests/campaign/campaign_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "gossip/library/service.h"
#include "gossip/membership.h"

constexpr int MINUTE_MS = 60 * SECOND_MS;
constexpr int FULL_SECONDS = 600;
constexpr int FULL_BYTES_A_SECOND = 2000;
constexpr int BACK_MS = 10 * SECOND_MS;
/* Together more than the room that a store holds back, and less than the least limit allows. */
constexpr int VALUES = 40;
constexpr int VALUE_SIZE = 20000;

/* What node knows of other, if both take part and it hears other; else NULL. */
static const struct peer *find_heard(struct world *world, unsigned node, unsigned other)
{
    const struct peers *peers;
    uint32_t number;

    if (!world_takes_part(world, node) || !world_takes_part(world, other))
        return nullptr;
    peers = &world_gossip(world, node)->node->peers;
    number = peers_find_key(peers, world_identity(world, other)->key);
    return number != NO_PEER && peers->items[number]->state == GOSSIP_PEER_ALIVE
               ? peers->items[number]
               : nullptr;
}

static bool reports(struct world *world, unsigned node, const char *problem)
{
    struct text reason = {};
    bool does = !world_is_healthy(world, node, &reason) && strstr(reason.data, problem) != nullptr;

    text_clear(&reason);
    return does;
}

static bool reports_split(struct world *world, unsigned node)
{
    return reports(world, node, "gap: ") || reports(world, node, "stuck: ");
}

void lasting_require_no_silence(struct campaign *campaign)
{
    struct world *world = campaign->world;

    for (unsigned i = 0; i < world->count && world->rogue == nullptr; i++) {
        for (unsigned j = 0; j < i; j++) {
            if (find_heard(world, i, j) != nullptr && find_heard(world, j, i) != nullptr &&
                !reports_split(world, i) && !reports_split(world, j) &&
                world_values_differ(world, i, j))
                checker_report(world->checker, INVARIANT_HEALTH,
                               "n%u and n%u show different values, and neither reports a problem",
                               j + 1, i + 1);
        }
    }
}

static void write_values(struct campaign *campaign, unsigned node)
{
    static const char filler[VALUE_SIZE];

    for (unsigned i = 0; i < VALUES; i++) {
        char key[16];
        const struct gossip_publication put = {
            .size = sizeof(put), .key = key, .data = filler, .data_size = sizeof(filler)};

        snprintf(key, sizeof(key), "load/%u", i);
        if (world_publish_with(campaign->world, node, &put))
            campaign->published_bytes += sizeof(filler);
        world_run(campaign->world, SECOND_MS / 4);
    }
}

static bool is_ahead(const struct world *world, unsigned node, unsigned other)
{
    const struct checker *checker = world->checker;

    for (uint32_t i = 0; i < checker->history.author_count; i++) {
        if (checker_have(&checker->nodes[node], i) > checker_have(&checker->nodes[other], i))
            return true;
    }
    return false;
}

static void require_reports(struct campaign *campaign, unsigned full)
{
    struct world *world = campaign->world;
    struct text reason = {};

    if (!reports(world, full, "read-only: ") && !reports(world, full, "gap: "))
        checker_report(world->checker, INVARIANT_HEALTH, "n%u is full, and does not say so",
                       full + 1);
    for (unsigned i = 0; i < world->count; i++) {
        bool is_neighbour =
            campaign->layout.parents[i] == full || campaign->layout.parents[full] == i;

        if (!is_neighbour || find_heard(world, i, full) == nullptr || !is_ahead(world, i, full))
            continue;
        if (!reports(world, i, "stuck: "))
            checker_report(world->checker, INVARIANT_HEALTH, "n%u does not say that n%u is stuck",
                           i + 1, full + 1);
        if (!world_is_ready(world, i, &reason) && !reports(world, i, "read-only: "))
            checker_report(world->checker, INVARIANT_READY,
                           "n%u is not ready while n%u is full\n  %s", i + 1, full + 1,
                           reason.data);
    }
    text_clear(&reason);
}

static void judge_full(struct campaign *campaign, unsigned full, unsigned writer)
{
    struct world *world = campaign->world;
    size_t deliveries;
    uint64_t before;
    uint64_t rate;

    /* A node is full once it has used up the room that it holds back. On a slow link that takes
     * long. */
    do {
        deliveries = world->checker->nodes[full].delivery_count;
        before = campaign->nodes[full].received;
        world_run(world, (uint64_t)FULL_SECONDS * SECOND_MS);
    } while (world->checker->nodes[full].delivery_count > deliveries);
    if (!world_is_sound(world) || !world_takes_part(world, full) || !is_ahead(world, writer, full))
        return; /* It has made room by pruning. */
    campaign->coverage.left_full++;
    rate = (campaign->nodes[full].received - before) / FULL_SECONDS;
    world_narrate(world, "n%u has received %" PRIu64 " bytes a second while full", full + 1, rate);
    if (rate >= FULL_BYTES_A_SECOND)
        checker_report(world->checker, INVARIANT_TRAFFIC,
                       "n%u is full, and receives %" PRIu64 " bytes a second", full + 1, rate);
    require_reports(campaign, full);
}

/* The usual times assume faster links than a --rate-max leaves. */
static uint64_t sending_ms(const struct world *world)
{
    uint64_t rate = world->options.rate_max;

    return rate == 0 ? 0 : (uint64_t)VALUES * VALUE_SIZE * world->count * SECOND_MS / rate;
}

void lasting_fill_node(struct campaign *campaign)
{
    struct world *world = campaign->world;
    unsigned writer = world_first_member(world);
    unsigned full =
        (unsigned)splitmix_between(&campaign->lots, 1, world->count > 1 ? world->count - 1 : 1);
    struct gossip_room room = {.size = sizeof(room)};

    if (full >= world->count || full == writer || !world_takes_part(world, full))
        return;
    world->options.has_reserve = true; /* As every real node has. */
    world_stop(world, full);
    world_start(world, full);
    world_run(world, MINUTE_MS);
    world_fill_disk(world, full, 0);
    write_values(campaign, writer);
    world_run(world, 2 * (uint64_t)MINUTE_MS + sending_ms(world));
    judge_full(campaign, full, writer);
    world_fill_disk(world, full, UINT64_MAX);
    world_run(world, BACK_MS);
    if (world_takes_part(world, full) && reports(world, full, "read-only: ") &&
        !(gossip_room(world_gossip(world, full), &room) == GOSSIP_OK && room.is_full))
        checker_report(world->checker, INVARIANT_RETURN, "n%u has room again, and does not write",
                       full + 1);
    if (world->options.rate_max > 0)
        (void)world_run_until(world, world_in_step, sending_ms(world));
}
