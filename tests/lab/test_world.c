/*
 * The virtual world itself: that time, faults and the checker do what they say; and how soon the
 * nodes of a calm one have an event.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/lab/sim/world/world.h"
#include "gossip/format/identity.h"
#include "gossip/library/lifecycle.h"
#include "tests/campaign/spreading.h"
#include "tests/support/worlds.h"

static const struct virtual_link usual = {.latency_ms = 5, .jitter_ms = 40, .loss_ppm = 50000};

static void require_sound(struct world *world)
{
    const struct violation *violation = world_violation(world);

    if (violation->invariant != INVARIANT_NONE)
        fail_msg("at %llu ms: %s: %s", (unsigned long long)violation->time_ms,
                 invariant_name(violation->invariant), violation->witness);
}

/* A busy minute of five nodes, and then quiet. The onlooker watches the node that restarts. */
static uint64_t watch_minute(uint64_t seed, enum world_store store, enum world_crypto crypto,
                             struct onlooker onlooker)
{
    struct world_options options = {.seed = seed, .nodes = 5, .store = store, .crypto = crypto};
    struct world *world = world_create(&options);
    const struct gossip_address stranger = {.port = 1};
    uint64_t trace;

    virtual_network_set_default(world_network(world), &usual);
    for (unsigned i = 0; i < 200; i++) {
        char text[32];

        snprintf(text, sizeof(text), "event %u", i);
        world_publish(world, i % 5, text, strlen(text));
        world_run(world, 300);
        if (i == 60)
            world_kill(world, 2, VIRTUAL_DAMAGE_LOST);
        if (i == 100) {
            world_start(world, 2);
            host_set_onlooker(world_gossip(world, 2), onlooker);
            virtual_network_inject(world_network(world), 2, &stranger, (const uint8_t *)"junk", 4);
        }
    }
    assert_true(world_run_until(world, world_in_step, 60000));
    world_examine(world);
    require_sound(world);
    trace = world_trace(world);
    world_destroy(world);
    return trace;
}

static uint64_t run_minute(uint64_t seed, enum world_store store, enum world_crypto crypto)
{
    return watch_minute(seed, store, crypto, (struct onlooker){});
}

static void count_activity(void *context, const struct activity *activity)
{
    ((unsigned *)context)[activity->kind]++;
}

/* So --verbose changes nothing that a node sends or saves. */
static void test_onlooker_changes_nothing(void **)
{
    unsigned counts[ACTIVITY_REFUSAL + 1] = {};

    assert_int_equal(
        watch_minute(1, WORLD_SQLITE, WORLD_STANDIN, (struct onlooker){count_activity, counts}),
        run_minute(1, WORLD_SQLITE, WORLD_STANDIN));
    for (enum activity_kind kind = 0; kind <= ACTIVITY_REFUSAL; kind++)
        if (counts[kind] == 0)
            fail_msg("no activity of kind %d", (int)kind);
}

static void test_minute_over_memory(void **)
{
    assert_int_equal(run_minute(1, WORLD_MEMORY, WORLD_STANDIN),
                     run_minute(1, WORLD_MEMORY, WORLD_STANDIN));
    assert_int_not_equal(run_minute(1, WORLD_MEMORY, WORLD_STANDIN),
                         run_minute(2, WORLD_MEMORY, WORLD_STANDIN));
}

static void test_minute_over_sqlite(void **)
{
    assert_int_equal(run_minute(1, WORLD_SQLITE, WORLD_STANDIN),
                     run_minute(1, WORLD_SQLITE, WORLD_STANDIN));
}

static void test_minute_with_sodium(void **)
{
    run_minute(1, WORLD_SQLITE, WORLD_SODIUM);
}

/* A node that has met another finds it again by what it has stored; of one that has moved since it
 * is told again. */
static void test_joins_once(void **)
{
    struct world_options options = {.seed = 5, .nodes = 3, .joins_once = true};
    struct world *world = world_create(&options);

    world_tell(world, 1, "one");
    assert_true(world_run_until(world, world_in_step, 60000));
    for (unsigned i = 0; i < 3; i++)
        world_kill(world, i, VIRTUAL_DAMAGE_NONE);
    world_start(world, 0);
    world_start(world, 1);
    assert_int_equal(world_tell(world, 1, "two"), 2);
    assert_true(world_run_until(world, world_in_step, 60000));
    world_stop(world, 0);
    world_stop(world, 1);
    world_move(world, 0);
    world_start(world, 0);
    world_start(world, 2);
    assert_true(world_run_until(world, world_in_step, 60000));
    require_sound(world);
    world_destroy(world);
}

/* Who has sent boxes to where another was before has not met it where it is now. */
static void test_joins_once_both_move(void **)
{
    static const struct virtual_link link = {.latency_ms = 5};

    for (unsigned ms = 0; ms < 40; ms++) {
        struct world_options options = {.seed = 5, .nodes = 2, .joins_once = true};
        struct world *world = world_create(&options);

        virtual_network_set_default(world_network(world), &link);
        world_run(world, ms);
        for (unsigned i = 0; i < 2; i++) {
            world_stop(world, i);
            world_move(world, i);
            world_run(world, 2000);
        }
        world_start(world, 0);
        world_start(world, 1);
        assert_true(world_run_until(world, world_in_step, 60000));
        require_sound(world);
        world_destroy(world);
    }
}

/* What is sent after a quiet while is under way as long as its link says. */
static void test_latency_after_quiet(void **)
{
    static const struct virtual_link link = {.latency_ms = 40};
    struct world_options options = {.seed = 5, .nodes = 2};
    struct world *world = world_create(&options);

    virtual_network_set_default(world_network(world), &link);
    assert_true(world_run_until(world, world_in_step, 60000));
    for (unsigned i = 0; i < 10; i++) {
        world_run(world, 700 + 50 * i);
        world_tell(world, i % 2, "on its way");
        world_run(world, 39);
        assert_false(world_agrees(world));
        world_run(world, 1);
        assert_true(world_agrees(world));
    }
    require_sound(world);
    world_destroy(world);
}

/* Nodes that are told of nobody any more find each other after a split of hours, all the same. */
static void test_long_split(void **)
{
    struct world_options options = {.seed = 5, .nodes = 4, .joins_once = true};
    struct world *world = world_create(&options);

    assert_true(world_run_until(world, world_in_step, 60000));
    for (unsigned i = 0; i < 4; i++)
        world_kill(world, i, VIRTUAL_DAMAGE_NONE);
    for (unsigned i = 0; i < 4; i++)
        world_start(world, i);
    assert_true(world_run_until(world, world_in_step, 60000));
    world_split(world, 2);
    world_run(world, 6 * 3600000);
    assert_int_equal(world_tell(world, 1, "one"), 1);
    assert_int_equal(world_tell(world, 3, "two"), 1);
    world_heal(world);
    assert_true(world_run_until(world, world_in_step, 120000));
    require_sound(world);
    world_destroy(world);
}

/* Who is apart stays so, whatever splits and heals, until it rejoins. */
static void test_apart(void **)
{
    struct world_options options = {.seed = 7, .nodes = 3};
    struct world *world = world_create(&options);

    assert_true(world_run_until(world, world_in_step, 60000));
    world_isolate(world, 1);
    world_tell(world, 0, "one");
    world_split(world, 1);
    world_run(world, 10000);
    world_heal(world);
    world_run(world, 60000);
    assert_false(world_agrees(world));
    world_rejoin(world, 1);
    assert_true(world_run_until(world, world_in_step, 120000));
    require_sound(world);
    world_destroy(world);
}

/* The author of a key that writes now, as node shows it. */
static struct gossip_author author_of(struct world *world, unsigned node, unsigned other)
{
    struct gossip_author author;
    uint32_t number = 0;

    while (gossip_author(world_gossip(world, node), number, &author) == GOSSIP_OK &&
           memcmp(author.key, world_identity(world, other)->key, GOSSIP_KEY_SIZE) != 0)
        number++;
    return author;
}

/* Wherever an eviction ends an author, what others write then names what still counts of it, and
 * the evicted one writes no more. */
static void test_evictions(void **)
{
    unsigned ends[5] = {};

    for (uint64_t lot = 0; lot < 64; lot++) {
        struct world_options options = {.seed = 5, .nodes = 3};
        struct world *world = world_create(&options);
        struct gossip_author evicted;
        struct gossip_event event;

        assert_true(world_run_until(world, world_in_step, 60000));
        for (unsigned i = 0; i < 4; i++) {
            assert_int_equal(world_tell(world, 2, "counts, perhaps"), i + 1);
            assert_true(world_run_until(world, world_in_step, 60000)); /* With a seal each. */
        }
        assert_true(world_evict(world, 2, 0, lot));
        assert_true(world_run_until(world, world_in_step, 60000));
        assert_int_equal(world_tell(world, 2, "too late"), 0);
        assert_int_equal(world_tell(world, 1, "after"), 1);
        evicted = author_of(world, 1, 2);
        assert_in_range(evicted.cut, 1, 5);
        assert_int_equal(evicted.have, evicted.cut - 1);
        ends[evicted.have]++;
        assert_int_equal(
            gossip_event_get(world_gossip(world, 1),
                             (struct gossip_dot){gossip_self(world_gossip(world, 1)), 1}, &event),
            GOSSIP_OK);
        assert_int_equal(gossip_vclock_get(event.clock, evicted.number), evicted.have);
        assert_true(world_run_until(world, world_in_step, 60000));
        world_examine(world);
        require_sound(world);
        world_destroy(world);
    }
    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++)
        assert_int_not_equal(ends[i], 0);
}

/* How large the database has become while its node ran and wrote. */
static uint64_t size_while_running(uint64_t checkpoint_pages)
{
    struct world_options options = {
        .seed = 6, .nodes = 1, .store = WORLD_SQLITE, .checkpoint_pages = checkpoint_pages};
    struct world *world = world_create(&options);
    static const char text[1000] = "";
    uint64_t size;

    for (unsigned i = 0; i < 50; i++) {
        assert_true(world_publish(world, 0, text, sizeof(text)));
        world_run(world, 10);
    }
    require_sound(world);
    size = virtual_disk_size(world_disk(world, 0), "node.db");
    world_destroy(world);
    return size;
}

static void test_checkpoints(void **)
{
    assert_true(size_while_running(4) > size_while_running(0) + 25 * 1000);
}

static void count_event(void *context, unsigned node, const struct gossip_event *)
{
    unsigned *counts = context;

    counts[node]++;
}

/* What else happens past a violation is seen, where that is asked for; nothing more is held against
 * it. A store that is set back then is shown from where it ends, as before. */
static void test_goes_on(void **)
{
    for (unsigned goes_on = 0; goes_on < 2; goes_on++) {
        struct world_options options = {
            .seed = 5, .nodes = 2, .store = WORLD_SQLITE, .goes_on = goes_on == 1};
        struct world *world = world_create(&options);
        unsigned counts[2] = {};
        uint64_t before_ms;

        world_set_application(world, count_event, counts);
        world_run(world, 5000);
        assert_int_equal(world_tell(world, 0, "kept"), 1);
        world_stop(world, 0);
        world_backup(world, 0);
        world_start(world, 0);
        assert_int_equal(world_tell(world, 0, "lost"), 2);
        world_run(world, 1000);
        assert_int_equal(counts[0], 2);
        require_sound(world);
        checker_report(world_checker(world), INVARIANT_BOUNDS, "the first");
        checker_report(world_checker(world), INVARIANT_BOUNDS, "the second");
        assert_int_equal(world_stands_still(world), goes_on == 0);
        world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
        assert_true(world_copy_back(world, 0));
        world_start(world, 0);
        before_ms = world_now(world);
        world_run(world, 60000);
        world_examine(world);
        assert_false(world_is_sound(world));
        assert_string_equal(world_violation(world)->witness, "the first");
        if (goes_on == 1) {
            assert_int_equal(world_now(world), before_ms + 60000);
            assert_int_equal(counts[0], 3); /* "lost" comes back from the other. */
            assert_int_equal(world_tell(world, 0, "after"), 2);
            world_run(world, 1000);
            assert_int_equal(counts[0], 4); /* The event that opens its new epoch is for nobody. */
            assert_int_equal(counts[1], 3);
        }
        world_destroy(world);
    }
}

constexpr int WORLDS = 40;
constexpr int LIMIT_MS = 240000;

/* Each figure may grow by a quarter before somebody has to say that it is meant to: then the new
 * one goes here. */
static const struct {
    uint64_t median_ms;
    uint64_t most_ms; /* 99 of 100 are done by then. */
} usual_times[SPREADINGS] = {
    [SPREADING_NEAR] = {28, 30},
    [SPREADING_FAR] = {247, 250},
    [SPREADING_LOSSY] = {1023, 4607},
};

static void require_usual(const char *links, const char *what, uint64_t ms, uint64_t usual_ms)
{
    if (ms > usual_ms + usual_ms / 4)
        fail_msg("over %s links %s takes %" PRIu64 " ms until all have it, and usually %" PRIu64,
                 links, what, ms, usual_ms);
}

static void test_as_soon_as_usual(void **)
{
    struct times times[SPREADINGS] = {};

    for (uint64_t seed = 1; seed <= WORLDS; seed++) {
        struct world_options options = {.seed = seed, .nodes = 2 + (unsigned)seed % 15};
        struct splitmix lots = {seed};
        struct world *world = world_create(&options);

        assert_true(world_run_until(world, world_in_step, LIMIT_MS));
        assert_true(spreading_measure(world, &lots, LIMIT_MS, times));
        assert_true(world_is_sound(world));
        world_destroy(world);
    }
    for (enum spreading kind = SPREADING_NEAR; kind < SPREADINGS; kind++)
        printf("%s links: median %" PRIu64 " ms, 99 of 100 within %" PRIu64 " ms, longest %" PRIu64
               " ms, of %" PRIu64 " events\n",
               spreading_name(kind), times_within(&times[kind], 500),
               times_within(&times[kind], 990), times[kind].longest_ms, times_count(&times[kind]));
    for (enum spreading kind = SPREADING_NEAR; kind < SPREADINGS; kind++) {
        require_usual(spreading_name(kind), "the median event", times_within(&times[kind], 500),
                      usual_times[kind].median_ms);
        require_usual(spreading_name(kind), "one event in a hundred",
                      times_within(&times[kind], 990), usual_times[kind].most_ms);
    }
}

static void test_times(void **)
{
    struct times times = {};
    struct times sum = {};

    assert_int_equal(times_within(&times, 500), 0);
    for (size_t slot = 0; slot + 1 < TIMES_SLOTS; slot++) {
        uint64_t ms = times_slot_ms(slot);
        struct times one = {};

        assert_true(ms < times_slot_ms(slot + 1));
        assert_true(times_slot_ms(slot + 1) - ms <= 1 + ms / TIMES_PARTS);
        times_add(&one, ms);
        times_add(&one, times_slot_ms(slot + 1) - 1);
        assert_int_equal(one.counts[slot], 2);
    }
    for (uint64_t ms = 1; ms <= 1000; ms++)
        times_add(&times, ms);
    times_sum(&sum, &times);
    times_sum(&sum, &times);
    assert_int_equal(times_count(&sum), 2000);
    assert_in_range(times_within(&sum, 500), 500, 500 + 500 / TIMES_PARTS);
    assert_in_range(times_within(&sum, 990), 990, 1000);
    assert_int_equal(times_within(&sum, 1000), 1000);
    times_add(&sum, UINT64_MAX);
    assert_true(times_within(&sum, 1000) == UINT64_MAX);
}

/* n2 writes without end. The world stops at either budget, with or without a checker. */
static void test_budget(void **)
{
    static const struct {
        struct world_budget budget;
        const char *witness;
    } cases[] = {
        {{.steps = 300}, "over its budget of 300 steps; n2 has the most"},
        {{.datagrams = 300}, "over its budget of 300 datagrams; n2 has the most"},
        {{}, ""},
    };

    for (size_t i = 0; i < 2 * sizeof(cases) / sizeof(cases[0]); i++) {
        struct world *world = world_create(&(struct world_options){
            .seed = 1, .nodes = 3, .unchecked = i % 2 == 1, .budget = cases[i / 2].budget});
        bool is_limited = cases[i / 2].witness[0] != '\0';

        world_run(world, 5000);
        require_sound(world);
        for (unsigned j = 0; j < 400; j++) {
            world_publish(world, 1, "more", 4);
            world_run(world, 100);
        }
        assert_int_equal(world_violation(world)->invariant,
                         is_limited ? INVARIANT_BOUNDS : INVARIANT_NONE);
        assert_non_null(strstr(world_violation(world)->witness, cases[i / 2].witness));
        assert_int_equal(world_now(world) < 45000, is_limited);
        world_destroy(world);
    }
}

/* What a campaign does without a script: a guest behind a NAT finds its hub by name. */
static void test_operators(void **)
{
    struct world *world = world_create(&(struct world_options){
        .seed = 1, .nodes = 1, .nodes_max = 2, .store = WORLD_SQLITE, .unconnected = true});
    unsigned guest = world_add_stopped(world);
    struct text reason = {};

    world_configure(world, guest, "unheard-after = 1min\n");
    world_set_nat(world, guest, 30000);
    assert_int_equal(world_invite(world, guest, 0, 0), GOSSIP_OK);
    world_start(world, guest);
    assert_false(world_is_ready(world, guest, &reason));
    world_publish(world, 0, "first", 5);
    world_run(world, 60000);
    assert_true(world_is_ready(world, guest, &reason) && world_is_healthy(world, guest, &reason));
    assert_int_equal(world_invite(world, guest, 0, 0), GOSSIP_ERR_EXISTS);

    world_relocate(world, 0);
    world_publish(world, 0, "second", 6);
    assert_true(world_run_until(world, world_in_step, 300000));

    assert_int_equal(world_back_up_store(world, guest), GOSSIP_OK);
    assert_int_equal(world_restore_store(world, guest), GOSSIP_ERR_LOCKED);
    world_stop(world, guest);
    assert_int_equal(world_renew_node(world, guest), GOSSIP_OK);
    assert_int_equal(world_restore_store(world, guest), GOSSIP_OK);
    world_start(world, guest);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_run(world, 300000);
    assert_false(world_is_healthy(world, guest, &reason));
    assert_in_range(world_sent(world, guest), 1, 1000);
    assert_in_range(world_store_size(world, guest), 4096, 1 << 20);
    require_sound(world);
    text_clear(&reason);
    world_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_budget),
        cmocka_unit_test(test_operators),
        cmocka_unit_test(test_onlooker_changes_nothing),
        cmocka_unit_test(test_minute_over_memory),
        cmocka_unit_test(test_minute_over_sqlite),
        cmocka_unit_test(test_minute_with_sodium),
        cmocka_unit_test(test_joins_once),
        cmocka_unit_test(test_joins_once_both_move),
        cmocka_unit_test(test_checkpoints),
        cmocka_unit_test(test_latency_after_quiet),
        cmocka_unit_test(test_long_split),
        cmocka_unit_test(test_apart),
        cmocka_unit_test(test_evictions),
        cmocka_unit_test(test_goes_on),
        cmocka_unit_test(test_times),
        cmocka_unit_test(test_as_soon_as_usual),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
