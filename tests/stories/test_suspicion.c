/*
 * Suspicion: a peer that only one node cannot hear is not called silent; one that has gone is, by
 * all and soon.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/membership.h"

constexpr int NODES = 5;
constexpr int MANY = 14;

/* How the nodes stand to each other, as their notices told. */
static unsigned told_silent[MANY]; /* By how many each was called silent. */

static void narrate(void *, uint64_t, const char *line)
{
    unsigned teller;
    unsigned peer;

    if (sscanf(line, "n%u notices: peer-silent n%u", &teller, &peer) == 2)
        told_silent[peer - 1]++;
}

static struct world *begin(struct story *story)
{
    struct world *world = story_begin(story, NODES);

    story_tells(world, 0, "x");
    story_meet(world);
    memset(told_silent, 0, sizeof(told_silent));
    world_set_narrator(world, narrate, nullptr);
    return world;
}

/* Whether node takes other for one that others hear. */
static bool is_indirect(struct world *world, unsigned node, unsigned other)
{
    struct gossip *gossip = world_gossip(world, node);
    const uint8_t *key = gossip_identity_key(world_identity(world, other));
    struct gossip_peer peer;

    for (size_t i = 0; gossip_peer(gossip, i, &peer) == GOSSIP_OK; i++) {
        if (memcmp(peer.key, key, GOSSIP_KEY_SIZE) == 0)
            return peer.state == GOSSIP_PEER_SILENT && gossip_peer_is_indirect(gossip, i);
    }
    return false;
}

/* For an hour two do not hear each other, and nobody is called silent; then one of them goes. */
STORY(only_the_way_is_gone, .stores = IN_MEMORY)
{
    struct world *world = begin(story);

    story_unlink(world, 0, 1);
    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS); /* Until they have asked each other. */
    for (unsigned i = 0; i < 60; i++) {
        assert_true(is_indirect(world, 0, 1));
        assert_true(is_indirect(world, 1, 0));
        world_run(world, STORY_MINUTE_MS);
    }
    for (unsigned i = 0; i < NODES; i++)
        assert_int_equal(told_silent[i], 0);
    world_kill(world, 1, VIRTUAL_DAMAGE_NONE);
    world_run(world, 6 * (uint64_t)STORY_MINUTE_MS);
    assert_false(is_indirect(world, 0, 1));
    assert_int_equal(told_silent[1], NODES - 1);
    story_link(world, 0, 1);
    story_end(story);
}

static bool is_known_to_all(struct world *)
{
    return told_silent[2] == NODES - 1;
}

/* One that has gone is called silent by all within seconds, while events are written. */
STORY(one_has_gone, .stores = IN_MEMORY)
{
    struct world *world = begin(story);
    uint64_t gone_ms;

    world_kill(world, 2, VIRTUAL_DAMAGE_NONE);
    gone_ms = world_now(world);
    for (unsigned i = 0; i < 200 && !is_known_to_all(world); i++) {
        story_tells(world, i % 2, "x");
        world_run(world, 50);
    }
    assert_true(world_now(world) - gone_ms < 10 * STORY_SECOND_MS);
    for (unsigned i = 0; i < NODES; i++)
        assert_int_equal(told_silent[i], i == 2 ? NODES - 1 : 0);
    story_end(story);
}

/* Node 0 does not hear node 1, until it has begun so many exchanges with it. */
static struct deafness {
    unsigned exchanges;
    unsigned asked; /* How often node 0 has asked others where node 1 is. */
} deafness;

static bool pass(void *, unsigned from, unsigned to, const struct gossip_datagram *datagram)
{
    if (from == 0 && to == 1 && deafness.exchanges > 0)
        deafness.exchanges--;
    /* A kind, and one field with one id. */
    if (from == 0 && to != 1 &&
        datagram->size == GOSSIP_BOX_HEADER_SIZE + GOSSIP_BOX_TAG_SIZE + 3 + GOSSIP_ID_SIZE)
        deafness.asked++;
    return from == 1 && to == 0 && deafness.exchanges > 0;
}

/* A peer leaves two exchanges without an answer, and answers the third at once: nobody is asked
 * about it. If it answers none, others are asked. */
STORY(answers_at_last, .stores = IN_MEMORY)
{
    struct world *world = begin(story);

    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS); /* They fall into step. */
    world_set_tap(world, pass, nullptr);
    deafness = (struct deafness){.exchanges = 3};
    world_run(world, 20 * (uint64_t)STORY_MINUTE_MS);
    assert_int_equal(deafness.exchanges, 0);
    assert_int_equal(deafness.asked, 0);
    deafness = (struct deafness){.exchanges = 1000};
    world_run(world, 20 * (uint64_t)STORY_MINUTE_MS);
    assert_true(deafness.asked > 0);
    world_set_tap(world, nullptr, nullptr);
    story_end(story);
}

/* As behind a NAT, only the way stays open that is used often: from the node before, by key. */
STORY(only_its_watcher_hears_it, .seeds = 2)
{
    struct world *world = story_begin(story, MANY);
    unsigned first = 0;
    unsigned last = 0;

    for (unsigned i = 0; i < MANY; i++) {
        const uint8_t *key = gossip_identity_key(world_identity(world, i));

        if (memcmp(key, gossip_identity_key(world_identity(world, first)), GOSSIP_KEY_SIZE) < 0)
            first = i;
        if (memcmp(key, gossip_identity_key(world_identity(world, last)), GOSSIP_KEY_SIZE) > 0)
            last = i;
    }
    story_meet(world);
    world_run(world, 2 * STORY_MINUTE_MS);
    memset(told_silent, 0, sizeof(told_silent));
    world_set_narrator(world, narrate, nullptr);
    for (unsigned i = 0; i < MANY; i++) {
        if (i != first && i != last)
            story_unlink(world, first, i);
        world_run(world, 30 * STORY_SECOND_MS);
    }
    world_run(world, 5 * STORY_MINUTE_MS);
    assert_int_equal(told_silent[first], 0);
    story_end(story);
}

/* n1 is the hub of many, and reaches n3 only by n2. n3 is back, and five others stay absent. */
STORY(hub_asks_who_has_news, .seeds = 3)
{
    struct world *world =
        story_begin_with(story, MANY, &(struct world_options){.absent_ms = 2 * STORY_MINUTE_MS});
    struct gossip_health health = {.size = sizeof(health)};
    unsigned unheard = 0;

    story_meet(world);
    story_unlink(world, 0, 2);
    for (unsigned i = 3; i < MANY; i++) {
        for (unsigned j = 1; j < i; j++)
            story_unlink(world, i, j);
    }
    for (unsigned i = 2; i < 8; i++)
        world_stop(world, i);
    world_stop(world, 0);
    world_start(world, 0);
    world_run(world, 10 * STORY_MINUTE_MS);
    world_start(world, 2);
    world_run(world, 30 * STORY_SECOND_MS);
    for (size_t i = 0; gossip_health(world_gossip(world, 0), i, &health) == GOSSIP_OK; i++)
        unheard += health.progress == GOSSIP_PROGRESS_UNHEARD;
    assert_int_equal(unheard, 5);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
