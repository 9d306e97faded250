/*
 * A year of ten members in fast motion. A day takes 10 s of the world's time. The retention (7
 * days) and the limit of absence (30 days) are in such days; all other timers are as shipped.
 * GOSSIP_TEST_YEARS=20 runs twenty seeds.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <inttypes.h>
#include <malloc.h>
#include <stdlib.h>

#include "cmd/lab/sim/world/world_state.h"
#include "tests/campaign/campaign_writers.h"

constexpr int DAY_MS = 10 * STORY_SECOND_MS;
constexpr int DAYS = 365;
constexpr int QUARTER = 91;
constexpr int MEMBERS = 10;
constexpr int STEADY = 2; /* The first nodes run until their memory is measured. */
constexpr int EVENTS_A_DAY = 8;
constexpr int PAYLOAD = 400;

struct year {
    struct world *world;
    struct splitmix lots;
    unsigned members[MEMBERS];
    unsigned first; /* The first of the members to which something happens in this quarter. */
};

static const struct gossip_retention week = {.size = sizeof(week), .keep_ms = 7 * DAY_MS};

static unsigned *member(struct year *year, unsigned role)
{
    return &year->members[STEADY + (year->first + role) % (MEMBERS - STEADY)];
}

/* In each quarter one member is off for six weeks, one is cut off for three and writes on, one is
 * restored from a backup that is seven weeks old, and one leaves for a new one. */
static void change_members(struct year *year, unsigned day)
{
    enum { OFF, CUT_OFF, RESTORED, REPLACED };
    struct world *world = year->world;

    switch (day % QUARTER) {
    case 1:
        year->first = (unsigned)splitmix_below(&year->lots, MEMBERS - STEADY);
        world_kill(world, *member(year, OFF), VIRTUAL_DAMAGE_TORN);
        story_back_up(world, *member(year, RESTORED));
        break;
    case 43:
        world_start(world, *member(year, OFF));
        break;
    case 50:
        world_stop(world, *member(year, RESTORED));
        assert_true((splitmix_below(&year->lots, 2) == 0 ? world_restore : world_copy_back)(
            world, *member(year, RESTORED)));
        world_start(world, *member(year, RESTORED));
        break;
    case 55:
        world_isolate(world, *member(year, CUT_OFF));
        break;
    case 60:
        assert_true(world_leave(world, *member(year, REPLACED)));
        break;
    case 62:
        assert_true(world_has_left(world, *member(year, REPLACED)));
        world_retire(world, *member(year, REPLACED));
        *member(year, REPLACED) = world_add(world);
        world_keep(world, *member(year, REPLACED), &week, 3 * DAY_MS);
        break;
    case 76:
        world_rejoin(world, *member(year, CUT_OFF));
        break;
    case QUARTER - 1:
        assert_true(world_run_until(world, world_in_step, DAY_MS));
        world_read_all(world);
        assert_true(world_values_agree(world));
        break;
    default:
        break;
    }
}

static uint64_t largest_database(const struct year *year)
{
    uint64_t largest = 0;

    for (unsigned i = 0; i < MEMBERS; i++) {
        uint64_t size =
            virtual_disk_size(world_disk(year->world, year->members[i]), WORLD_STORE_NAME);

        largest = size > largest ? size : largest;
    }
    return largest;
}

/* 0 unless malloc() is that of glibc. */
static uint64_t heap_bytes(void)
{
#ifdef __GLIBC__
    return mallinfo2().uordblks + mallinfo2().hblkhd;
#else
    return 0;
#endif
}

/* Restarts node, and returns how much memory its end has freed, without that of SQLite. */
static uint64_t memory_of(struct world *world, unsigned node)
{
    uint64_t bytes = heap_bytes();

    gossip_destroy(world->nodes[node].gossip);
    world->nodes[node].gossip = nullptr;
    bytes -= heap_bytes();
    world_stop(world, node);
    world_start(world, node);
    return bytes;
}

static void live_days(struct year *year, struct writers *writers, unsigned first, unsigned last)
{
    static const uint8_t payload[PAYLOAD];

    for (unsigned day = first; day <= last && world_is_sound(year->world); day++) {
        change_members(year, day < DAYS ? day : 0);
        for (unsigned i = 0; i < 2; i++) {
            unsigned node = year->members[splitmix_below(&year->lots, MEMBERS)];

            for (unsigned j = 0; j < EVENTS_A_DAY / 2; j++)
                writers_publish(writers, node, payload, sizeof(payload));
        }
        world_run(year->world, DAY_MS);
    }
    assert_true(world_is_sound(year->world));
}

static void live_year(struct story *story)
{
    const struct plan plan = {.keyed_percent = 50,
                              .options = {.keys = 24,
                                          .absent_ms = 30 * DAY_MS,
                                          .index_every = 64,
                                          .checkpoint_pages = 100,
                                          .examine_every = 10000}};
    struct world *world = story_begin_with(story, MEMBERS, &plan.options);
    struct writers *writers = writers_create(&plan, world);
    struct year year = {.world = world, .lots = {story->seed}};
    struct checker_stats stats;
    uint64_t disk[2];
    uint64_t memory[2];

    for (unsigned i = 0; i < MEMBERS; i++) {
        year.members[i] = i;
        world_keep(world, i, &week, 3 * DAY_MS);
    }
    world_run(world, DAY_MS);
    for (unsigned half = 0; half < 2; half++) {
        live_days(&year, writers, half * 2 * QUARTER + 1, half == 0 ? 2 * QUARTER : DAYS);
        disk[half] = largest_database(&year);
        memory[half] = memory_of(world, half);
    }
    writers_destroy(writers);
    checker_stats(world_checker(world), &stats);
    print_message("seed %" PRIu64 ": %" PRIu64 " events, %" PRIu64
                  " floors taken; in June and December: disk %" PRIu64 " and %" PRIu64
                  " kB, memory %" PRIu64 " and %" PRIu64 " kB\n",
                  story->seed, stats.events, stats.floors_taken, disk[0] / 1000, disk[1] / 1000,
                  memory[0] / 1000, memory[1] / 1000);
    assert_in_range(disk[1], 1, disk[0] + disk[0] / 4);
    assert_in_range(memory[1], 0, memory[0] + memory[0] / 4);
    assert_int_equal(stats.left, 4);
    assert_true(stats.floors_taken >= 3 * 4);
    for (enum checker_excuse i = 0; i < EXCUSES; i++)
        assert_int_equal(stats.excuses[i], 0);
    story_end(story);
}

static void test_year(void **)
{
    const char *years = getenv("GOSSIP_TEST_YEARS");
    uint64_t seeds = years == nullptr ? 1 : strtoull(years, nullptr, 10);

    if (seeds == 0)
        fail_msg("GOSSIP_TEST_YEARS takes a number from 1 on, not \"%s\"", years);
    story_tell_over(live_year, WORLD_SQLITE, seeds);
}

int main(void)
{
    const struct CMUnitTest tests[] = {DEAR(test_year, nullptr, story_teardown)};

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
