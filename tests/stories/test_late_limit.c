/*
 * A store gets a limit that it has outgrown.
 */
#include "gossip/library/disk/room.h"
#include "gossip/library/disk/room_status.h"
#include "tests/support/by_hand.h"

enum { OWNER, PEER, KIB = 1 << 10, MIB = 1 << 20, LIMIT = 4 * MIB, AT_ONCE = 100, HOT_KEYS = 20 };

static struct world *world;

static struct gossip_publication put_of(const char *prefix, unsigned number, size_t size)
{
    static const char value[5000];
    static char key[24];

    snprintf(key, sizeof(key), "%s/%u", prefix, number);
    return (struct gossip_publication){.size = sizeof(struct gossip_publication),
                                       .key = key,
                                       .deletes = size == 0,
                                       .data = size == 0 ? nullptr : value,
                                       .data_size = size};
}

/* With the size 0, it deletes. */
static void write_keys(const char *prefix, unsigned count, unsigned keys, size_t size)
{
    for (unsigned i = 0; i < count; i++) {
        struct gossip_publication put = put_of(prefix, i % keys, size);

        assert_true(world_publish_with(world, OWNER, &put));
        if (i % AT_ONCE == AT_ONCE - 1 || i == count - 1)
            world_run(world, 2 * STORY_SECOND_MS);
    }
}

static int try_key(const char *prefix, unsigned number, size_t size)
{
    struct gossip_publication put = put_of(prefix, number, size);

    return world_tell_with(world, OWNER, &put);
}

static struct gossip_room room_now(void)
{
    struct gossip_room room = {.size = sizeof(room)};

    assert_int_equal(gossip_room(world_gossip(world, OWNER), &room), GOSSIP_OK);
    return room;
}

static uint64_t count_pruned(void)
{
    return world_gossip(world, OWNER)->node->floor.marks.passed;
}

static void restart_with(uint64_t limit)
{
    char line[48];

    snprintf(line, sizeof(line), "store-max = %lluB\n", (unsigned long long)limit);
    world_stop(world, OWNER);
    world_configure(world, OWNER, limit == 0 ? "" : line);
    world_start(world, OWNER);
}

static void begin_limited(struct story *story, uint64_t limit)
{
    world = story_begin_with(story, 2,
                             &(struct world_options){.has_reserve = true, .examine_every = 100000});
    restart_with(limit);
    story_meet(world);
}

/* Small settings that stay, and then overwrites of a few large values. */
static void begin_grown(struct story *story, uint64_t limit, unsigned settings, unsigned overwrites)
{
    begin_limited(story, limit);
    write_keys("conf", settings, settings, 2);
    write_keys("state", overwrites, HOT_KEYS, 3000);
    story_meet(world);
}

static bool is_within_limit(struct world *told)
{
    return world_state(told, OWNER) == WORLD_UP && !told->nodes[OWNER].has_late_limit;
}

static bool has_crashed_or_is_within_limit(struct world *told)
{
    return world_state(told, OWNER) != WORLD_UP || is_within_limit(told);
}

static void require_writes(void)
{
    assert_true(world_run_until(world, is_within_limit, 2 * (uint64_t)STORY_MINUTE_MS));
    world_run(world, 10 * STORY_SECOND_MS);
    assert_int_equal(try_key("after", 0, 1), GOSSIP_OK);
    story_meet(world);
    assert_true(world_values_agree(world));
}

STORY(store_prunes_down_and_keeps_the_usual_history, .stores = ON_SQLITE, .seed = 1,
      .is_dear = true)
{
    static const uint64_t first_limits[] = {LIMIT, 0, 8 * (uint64_t)LIMIT};
    uint64_t usual = 0;

    for (size_t i = 0; i < COUNT_OF(first_limits); i++) {
        uint64_t history;

        begin_grown(story, first_limits[i], 500, 1500);
        if (i > 0)
            restart_with(LIMIT);
        require_writes();
        history = world_gossip(world, OWNER)->node->delivery - count_pruned();
        usual = i == 0 ? history : usual;
        assert_in_range(history, usual / 3 * 2, usual / 2 * 3);
        story_end(story);
    }
}

/* This store has filled quickly, and has room for a compaction, which would take most events. */
STORY(no_compaction_follows_at_once, .stores = ON_SQLITE, .seed = 1, .is_dear = true)
{
    begin_grown(story, 0, 500, 3500);
    restart_with(3 * (uint64_t)LIMIT);
    require_writes();
    assert_in_range(room_now().used, LIMIT, 2 * LIMIT);
    story_end(story);
}

/* The events fit, but their values must first grow by more than the limit leaves. */
STORY(limit_at_about_the_present_size, .stores = ON_SQLITE, .seed = 1)
{
    begin_grown(story, 0, 2000, 480);
    restart_with(LIMIT);
    assert_in_range(room_now().used, LIMIT / 2, world_gossip(world, OWNER)->room.usable);
    require_writes();
    story_end(story);
}

STORY(deletes_do_not_enlarge_a_store_whose_values_fit, .stores = ON_SQLITE, .seed = 1)
{
    uint64_t used;

    begin_limited(story, 0);
    world_stop(world, PEER);
    write_keys("state", 1500, HOT_KEYS, 3000);
    restart_with(LIMIT);
    world_run(world, STORY_MINUTE_MS);
    used = room_now().used;
    assert_int_equal(try_key("state", 0, 0), GOSSIP_ERR_FULL);
    write_keys("state", 500, 500, 0);
    assert_int_equal(room_now().used, used);
    assert_int_equal(room_now().kept, GOSSIP_KEPT_ONLY_COPY);
    world_start(world, PEER);
    assert_true(world_run_until(world, story_in_step, 5 * (uint64_t)STORY_MINUTE_MS));
    require_writes();
    story_end(story);
}

/* The deleted values are the newest, so all others must be pruned before any room is freed. */
STORY(deleting_values_that_do_not_fit_is_a_way_out, .stores = ON_SQLITE, .seed = 1, .is_dear = true)
{
    static const struct {
        unsigned staying;
        unsigned going;
        size_t size;
    } cases[] = {{150, 1000, 3000}, {1000, 7500, 200}};

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        uint64_t used;

        begin_limited(story, 0);
        write_keys("stays", cases[i].staying, cases[i].staying, cases[i].size);
        write_keys("goes", cases[i].going, cases[i].going, cases[i].size);
        write_keys("gone", 1, 1, 0);
        story_meet(world);
        restart_with(LIMIT);
        world_run(world, STORY_MINUTE_MS);
        used = room_now().used;
        assert_int_equal(try_key("after", 0, 1), GOSSIP_ERR_FULL);
        write_keys("absent", 500, 500, 0);
        assert_int_equal(try_key("gone", 0, 0), GOSSIP_ERR_FULL);
        assert_int_equal(room_now().used, used);
        assert_in_range(count_pruned(), 0, 1);
        assert_int_equal(host_room(world_gossip(world, OWNER)).volume_lacks, 0);
        write_keys("goes", cases[i].going, cases[i].going, 0);
        require_writes();
        story_end(story);
    }
}

STORY(restart_of_a_full_store_refuses_no_delete, .stores = ON_SQLITE, .seed = 1)
{
    begin_limited(story, LIMIT);
    write_keys("fills", 1000, 1000, 3000);
    restart_with(LIMIT);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(try_key("after", 0, 1), GOSSIP_ERR_FULL);
    assert_int_equal(try_key("absent", 0, 0), GOSSIP_OK);
    story_end(story);
}

STORY(volume_that_lacks_room_says_how_much, .stores = ON_SQLITE, .seed = 1)
{
    uint64_t lacks;

    begin_grown(story, 0, 2000, 1000);
    world_stop(world, OWNER);
    world_start(world, OWNER);
    world_fill_disk(world, OWNER, 20 * KIB);
    restart_with(LIMIT);
    world_run(world, STORY_MINUTE_MS);
    lacks = host_room(world_gossip(world, OWNER)).volume_lacks;
    assert_in_range(lacks, 1, room_now().used);
    assert_int_equal(try_key("after", 0, 1), GOSSIP_ERR_FULL);
    assert_int_equal(try_key("conf", 0, 0), GOSSIP_ERR_FULL);
    world_fill_disk(world, OWNER, lacks);
    require_writes();
    story_end(story);
}

/* The first slice passes the copies that have mended the fork, and the limit refuses it. That must
 * not look like progress. */
STORY(limit_after_a_mended_fork, .stores = ON_SQLITE, .seed = 1)
{
    begin_limited(story, 0);
    write_keys("early", 300, 300, 4);
    story_meet(world);
    world_stop(world, PEER);
    world_backup(world, PEER);
    for (unsigned branch = 0; branch < 2; branch++) {
        world_start(world, PEER);
        for (unsigned i = 0; i < 3; i++) {
            struct gossip_publication put = put_of(branch == 0 ? "before" : "after", i, 8);

            assert_int_equal(world_tell_with(world, PEER, &put), GOSSIP_OK);
        }
        story_meet(world);
        if (branch == 0) {
            world_kill(world, PEER, VIRTUAL_DAMAGE_NONE);
            assert_true(story_restore_unnoticed(world, PEER));
            story_part_all(world);
        }
    }
    assert_non_null(world_gossip(world, OWNER)->node->authors.cut);
    write_keys("late", 300, 300, 4);
    write_keys("state", 2400, HOT_KEYS, 4000);
    story_meet(world);
    restart_with(2 * (uint64_t)LIMIT);
    require_writes();
    story_end(story);
}

/* Only the peer's floor shows that the owner's events have a copy, and that floor finds no room.
 * The size decides which save fails first. */
STORY(limit_after_a_restore_to_pruned_events, .stores = ON_SQLITE, .seed = 1)
{
    for (unsigned count = 400; count <= 700; count += 100) {
        begin_limited(story, 0);
        write_keys("state", count, HOT_KEYS, 4000);
        world_stop(world, OWNER);
        world_backup(world, OWNER);
        world_start(world, OWNER);
        story_meet(world);
        write_keys("forgotten", 1, 1, 4);
        story_meet(world);
        story_prune_all(world, PEER, STORY_SECOND_MS);
        world_kill(world, OWNER, VIRTUAL_DAMAGE_NONE);
        assert_true(world_restore(world, OWNER));
        world_configure(world, OWNER, "store-max = 4MiB\n");
        world_start(world, OWNER);
        assert_true(world_run_until(world, story_in_step, 5 * (uint64_t)STORY_MINUTE_MS));
        require_writes();
        story_end(story);
    }
}

/* The node ends at a sync, which has saved what the seed decides. Then the power fails. */
STORY(crash_at_any_sync_loses_nothing, .stores = ON_SQLITE, .seed = 1, .is_dear = true)
{
    uint64_t crashes = 0;

    for (uint64_t sync = 1; crashes + 1 == sync; sync++) {
        begin_grown(story, 0, 300, 900);
        restart_with(LIMIT);
        world_fail_disk(world, OWNER, VIRTUAL_SYNC, sync, UINT64_MAX);
        assert_true(world_run_until(world, has_crashed_or_is_within_limit, STORY_HOUR_MS));
        crashes += world_state(world, OWNER) != WORLD_UP;
        world_kill(world, OWNER, (enum virtual_damage)(sync % VIRTUAL_DAMAGES));
        world_fail_disk(world, OWNER, VIRTUAL_SYNC, 0, 0);
        world_start(world, OWNER);
        require_writes();
        story_end(story);
    }
    assert_true(crashes > 5);
}

int main(void)
{
    return STORIES_RUN();
}
