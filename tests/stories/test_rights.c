/*
 * The end of a key's rights, and taking its writes back.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/membership.h"

enum { OFFICE, LOST, OTHER };

static const uint8_t *key_of(struct world *world, unsigned node)
{
    return world_identity(world, node)->key;
}

static enum gossip_standing standing_of(struct world *world, unsigned node)
{
    return gossip_standing(world_gossip(world, OFFICE), key_of(world, node));
}

STORY(removed_key_opens_no_door, .seeds = 2)
{
    struct world *world =
        story_begin_with(story, 1, &(struct world_options){.unchecked = true, .nodes_max = 4});
    unsigned lost = world_add_stopped(world);
    unsigned early = world_add_stopped(world);
    unsigned late = world_add_stopped(world);

    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_invite(world, lost, OFFICE, GOSSIP_RIGHT_ADMIT), GOSSIP_OK);
    world_start(world, lost);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_invite(world, early, lost, 0), GOSSIP_OK);
    world_run(world, STORY_MINUTE_MS);
    world_isolate(world, lost);
    assert_true(world_remove(world, lost, OFFICE, false));
    assert_int_equal(world_invite(world, late, lost, 0), GOSSIP_OK);
    story_tells(world, OFFICE, "secret");
    for (unsigned i = early; i <= late; i++) {
        world_introduce(world, i, OFFICE);
        world_start(world, i);
        world_run(world, 5 * STORY_MINUTE_MS);
    }
    assert_string_equal(story_log(world, early), "secret");
    assert_int_equal(standing_of(world, late), GOSSIP_STANDING_UNKNOWN);
    assert_true(world_admit(world, late, OFFICE));
    world_run(world, 10 * STORY_MINUTE_MS);
    assert_string_equal(story_log(world, late), "secret");
    story_end(story);
}

STORY(guest_may_return_like_its_issuer, .seeds = 1)
{
    const unsigned expiry = GOSSIP_EXPIRE_AFTER(3600) | GOSSIP_MAY_RETURN;
    struct world *world =
        story_begin_with(story, 1, &(struct world_options){.unchecked = true, .nodes_max = 3});
    unsigned door = world_add_stopped(world);
    unsigned guest = world_add_stopped(world);

    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_invite(world, door, OFFICE, GOSSIP_RIGHT_ADMIT | expiry), GOSSIP_OK);
    world_start(world, door);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_invite(world, guest, door, 0), GOSSIP_OK);
    assert_int_equal(world_identity(world, guest)->certificate.rights, expiry);
    world_start(world, guest);
    story_end(story);
}

static int evict_after(struct world *world, struct gossip_dot last)
{
    int error =
        gossip_evict_after(world_gossip(world, OFFICE), key_of(world, LOST), last, world->cluster);

    world_wake(world, &world->nodes[OFFICE]);
    world_run(world, STORY_MINUTE_MS);
    return error;
}

static void prune_all(struct world *world, unsigned node)
{
    const struct gossip_retention all = {.size = sizeof(all), .prunes_unread = true};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};

    world_ask_members(world, node);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_prune(world, node, &all, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.kept, GOSSIP_KEPT_NOTHING);
}

static void open_epoch(struct world *world)
{
    world_stop(world, LOST);
    world_backup(world, LOST);
    assert_true(world_copy_back(world, LOST));
    world_start(world, LOST);
    story_meet(world);
}

/* The last good event has no seal. A node that gets it only after the cut must still prune it. */
STORY(writes_are_taken_back_in_all_epochs, .stores = ON_SQLITE)
{
    struct world *world = story_begin_with(story, 3, &(struct world_options){.unchecked = true});
    struct gossip_publication puts[] = {story_put_of("good", nullptr),
                                        story_put_of("bad", nullptr)};
    struct gossip_dot last;
    unsigned node;

    story_meet(world);
    story_tells(world, LOST, "first");
    open_epoch(world);
    story_tells(world, LOST, "second");
    world_stop(world, OTHER);
    assert_true(world_publish_with(world, LOST, &puts[0]));
    assert_true(world_publish_with(world, LOST, &puts[1]));
    world_run(world, STORY_MINUTE_MS);
    last = (struct gossip_dot){(uint32_t)gossip_author_count(world_gossip(world, OFFICE)) - 1, 3};
    open_epoch(world);
    story_puts(world, LOST, "worse");
    story_meet(world);
    assert_int_equal(gossip_author_count(world_gossip(world, OFFICE)), 1 + 3);
    world_stop(world, LOST);
    assert_true(story->seed % 2 == 0 || world_evict_by(world, LOST, OFFICE));
    assert_int_equal(evict_after(world, last), GOSSIP_OK);
    assert_int_equal(evict_after(world, last), GOSSIP_ERR_EXISTS);
    world_start(world, OTHER);
    story_meet(world);
    assert_string_equal(story_log(world, OTHER), "first  second good");
    prune_all(world, OFFICE);
    prune_all(world, OTHER);
    last.seq--;
    assert_int_equal(evict_after(world, last), GOSSIP_ERR_PRUNED);
    world_stop(world, OFFICE);
    node = world_add_stopped(world);
    world_introduce(world, node, OTHER);
    world_start(world, node);
    world_run(world, 5 * STORY_MINUTE_MS);
    assert_string_equal(story_values(world, node), "good");
    story_end(story);
}

/* A laptop was idle for long, so only the thief's events are above the floor. */
STORY(last_good_event_is_at_the_floor, .seeds = 1)
{
    struct world *world = story_begin_with(story, 2, &(struct world_options){.unchecked = true});

    story_meet(world);
    story_puts(world, LOST, "good");
    prune_all(world, OFFICE);
    story_puts(world, LOST, "bad");
    story_meet(world);
    assert_int_equal(evict_after(world, (struct gossip_dot){story_author(world, OFFICE, LOST), 1}),
                     GOSSIP_OK);
    assert_string_equal(story_values(world, OFFICE), "good");
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
