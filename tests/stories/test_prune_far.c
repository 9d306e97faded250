/*
 * One `gossip prune` at a shop that keeps its events for a week, and so has not lately asked what
 * the others have. Nobody looks at its peers before, as the lab does where it knows the time.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "gossip/library/admin/membership.h"
#include "tests/campaign/site.h"

enum { OFFICE, WRITER, PRUNER, CLOSING = 4, NODES = 6 };
constexpr int EVENTS = 31;
constexpr int PATIENCE_MS = 1000;
enum layout { MESH, STAR, NATS, FORGETFUL_NATS, LAYOUTS };

/* Returns just after the last event. */
static struct world *begin(struct story *story, const struct virtual_access *line,
                           enum layout layout)
{
    static const uint32_t nat_ms[LAYOUTS] = {[NATS] = 120000, [FORGETFUL_NATS] = 30000};
    struct world *world = story_begin(story, NODES);

    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 1});
    if (layout == STAR)
        site_make_star(world);
    for (unsigned i = 0; i < NODES; i++) {
        world_stop(world, i);
        world_configure(world, i, "keep = 7d\n");
        if (i != OFFICE) {
            virtual_network_set_access(world_network(world), i, line);
            world_set_nat(world, i, nat_ms[layout]);
        }
    }
    for (unsigned i = 0; i < NODES; i++)
        world_start(world, i);
    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    for (unsigned i = 0; i < EVENTS; i++) {
        world_run(world, 10 * (uint64_t)STORY_SECOND_MS);
        story_tells(world, WRITER, "x");
    }
    return world;
}

/* Waits as POST /v1/prune does. */
static void prunes_all_after(struct story *story, uint64_t seconds)
{
    const struct gossip_retention all = {.size = sizeof(all)};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    struct world *world = story->world;
    uint64_t events = 0;
    uint64_t begun_ms;

    world_run(world, seconds * STORY_SECOND_MS);
    begun_ms = world_now(world);
    world_ask_members(world, PRUNER);
    do {
        world_run(world, 10);
        assert_int_equal(world_prune(world, PRUNER, &all, &pruned), GOSSIP_OK);
        events += pruned.events;
    } while (host_pruning_waits(world_gossip(world, PRUNER), pruned.kept,
                                world_now(world) - begun_ms, PATIENCE_MS));
    assert_int_equal(events, EVENTS);
    story_end(story);
}

STORY(prune_learns_what_peers_have, .seeds = 2, .is_dear = true)
{
    for (enum layout layout = 0; layout < LAYOUTS; layout++) {
        begin(story, &access_profiles[ACCESS_LTE], layout);
        prunes_all_after(story, 5);
    }
}

STORY(prune_waits_for_answers_on_a_slow_line, .seeds = 2, .is_dear = true)
{
    for (enum layout layout = 0; layout <= NATS; layout++) {
        begin(story, &access_profiles[ACCESS_SATELLITE], layout);
        prunes_all_after(story, 30);
        begin(story, &access_profiles[ACCESS_2G], layout);
        prunes_all_after(story, 30);
    }
}

/* A shop that stops tells the others what it has. They also ask it now and then. */
STORY(prune_knows_what_a_closed_shop_had, .seeds = 2, .is_dear = true)
{
    for (enum layout layout = 0; layout <= NATS; layout++) {
        struct world *world = begin(story, &(struct virtual_access){.latency_ms = 40}, layout);

        if (layout == MESH) {
            world_run(world, 2 * (uint64_t)STORY_SECOND_MS);
            world_stop(world, CLOSING);
        } else {
            world_run(world, 7 * (uint64_t)STORY_MINUTE_MS);
            world_kill(world, CLOSING, VIRTUAL_DAMAGE_NONE);
        }
        prunes_all_after(story, 180);
    }
}

int main(void)
{
    return STORIES_RUN();
}
