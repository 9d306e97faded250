/*
 * Plans: one seed is one plan, and over many seeds everything that is on comes up.
 */
#include "tests/campaign/plan.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "cmd/lab/sim/world/trace.h"

constexpr int SEEDS = 2000;

static const struct plan_faults usual = {.restores = true,
                                         .copies = true,
                                         .flips = true,
                                         .evicts = true,
                                         .nights = true,
                                         .ages = true,
                                         .wrongs = true};
static const struct plan_faults all = {.moves = true,
                                       .restores = true,
                                       .copies = true,
                                       .flips = true,
                                       .evicts = true,
                                       .nights = true,
                                       .ages = true,
                                       .wrongs = true};

static struct plan_faults with_retention(struct plan_faults faults)
{
    faults.retention = true;
    return faults;
}

static void trace_link(struct trace *trace, const struct virtual_link *link)
{
    const uint32_t numbers[] = {
        link->latency_ms,    link->jitter_ms,        link->tail_ppm,   link->tail_ms,
        link->loss_ppm,      link->burst_ppm,        link->burst_ms,   link->duplicate_ppm,
        link->duplicate_max, link->reorder_ppm,      link->reorder_ms, link->corrupt_ppm,
        link->truncate_ppm,  link->bandwidth,        link->queue_size, link->flap_up_ms,
        link->flap_down_ms,  (uint32_t)link->is_cut,
    };

    trace_bytes(trace, numbers, sizeof(numbers));
}

/* Every byte of a plan but those between its members. */
static uint64_t trace_plan(const struct plan *plan)
{
    const struct world_options *options = &plan->options;
    const uint64_t shape[] = {
        options->seed,
        options->nodes,
        options->nodes_max,
        options->store,
        options->crypto,
        options->period_ms,
        options->payload_max,
        options->fanout,
        options->choice,
        options->unconnected,
        options->unchecked,
        options->stopped,
        options->examine_every,
        options->counted,
        plan->action_count,
        plan->wild_ms,
        plan->quiet_ms,
        plan->late_joiner,
        options->rogue != nullptr,
        options->budgets[GOSSIP_BUDGET_EVENTS],
    };
    struct trace trace = {};

    trace_bytes(&trace, shape, sizeof(shape));
    trace_link(&trace, &plan->links);
    for (size_t i = 0; i < plan->action_count; i++) {
        const struct action *action = &plan->actions[i];
        const uint64_t numbers[] = {
            action->at_ms,
            action->kind,
            action->node,
            action->other,
            action->number,
            action->size,
            action->times,
            (uint64_t)action->offset,
            action->damage,
            action->operation,
            action->is_early,
            action->is_dropped,
            action->wrongs.kinds,
            action->wrongs.every_ms,
            action->wrongs.size,
            action->wrongs.events_max,
            action->wrongs.epochs_max,
        };

        trace_bytes(&trace, numbers, sizeof(numbers));
        trace_link(&trace, &action->link);
    }
    return trace.hash;
}

static uint64_t trace_seed(uint64_t seed, const struct plan_faults *faults)
{
    struct plan plan;
    uint64_t hash;

    plan_draw(&plan, seed, faults);
    hash = trace_plan(&plan);
    plan_clear(&plan);
    return hash;
}

static void test_one_seed_one_plan(void **)
{
    for (uint64_t seed = 0; seed < SEEDS / 4; seed++) {
        assert_true(trace_seed(seed, &usual) == trace_seed(seed, &usual));
        assert_true(trace_seed(seed, &all) == trace_seed(seed, &all));
        assert_true(trace_seed(seed, &usual) != trace_seed(seed + 1, &usual));
    }
}

/* Most seeds have values, and keep their actions. */
static void test_values_change_no_action(void **)
{
    struct plan_faults faults = all;
    unsigned with_keys = 0;
    unsigned with_small_index = 0;

    faults.values = true;
    for (uint64_t seed = 0; seed < 200; seed++) {
        struct plan plan;

        plan_draw(&plan, seed, &faults);
        assert_true(trace_plan(&plan) == trace_seed(seed, &all));
        with_keys += plan.options.keys > 0;
        with_small_index += plan.options.index_every > 0;
        plan_clear(&plan);
    }
    assert_in_range(with_keys, 160, 190);
    assert_in_range(with_small_index, 60, 120);
}

static void test_times_ascend(void **)
{
    unsigned nights = 0;

    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct plan plan;
        bool early = true;

        plan_draw(&plan, seed, &all);
        assert_true(plan.wild_ms >= 10000);
        if (plan.wild_ms > 3600000)
            nights++;
        else
            assert_true(plan.wild_ms <= 300000);
        /* What a member writes above a budget takes longer. */
        if (plan.options.budgets[GOSSIP_BUDGET_EVENTS] == 0)
            assert_int_equal(plan.quiet_ms, 240000);
        else
            assert_in_range(plan.quiet_ms, 240000 + 120000, 240000 + 7 * 60000);
        for (size_t i = 0; i < plan.action_count; i++) {
            const struct action *action = &plan.actions[i];

            if (i > 0)
                assert_true(plan.actions[i - 1].at_ms <= action->at_ms);
            early = early && action->at_ms == 0;
            if (action->is_early)
                assert_true(early);
            assert_true(action->node < plan.options.nodes);
            assert_true(action->other < plan.options.nodes);
            assert_false(action->is_dropped);
        }
        plan_clear(&plan);
    }
    assert_in_range(nights, SEEDS / 20, SEEDS / 5);
}

/* How often each thing has been drawn. */
struct drawn {
    unsigned kinds[ACTIONS];
    unsigned damages[VIRTUAL_DAMAGES];
    unsigned operations[VIRTUAL_OPERATIONS];
    unsigned stores[2];
    unsigned cryptos[2];
    unsigned choices[GOSSIP_CHOOSE_MOST_RELIABLE + 1];
    unsigned early;
    unsigned late_joiners;
    unsigned old;      /* With nodes that have counted far. */
    unsigned links[9]; /* With each kind of fault. */
};

static void count_link(struct drawn *drawn, const struct virtual_link *link)
{
    drawn->links[0] += link->tail_ppm > 0 && link->tail_ms > 0;
    drawn->links[1] += link->loss_ppm > 0;
    drawn->links[2] += link->burst_ppm > 0 && link->burst_ms > 0;
    drawn->links[3] += link->duplicate_ppm > 0;
    drawn->links[4] += link->reorder_ppm > 0 && link->reorder_ms > 0;
    drawn->links[5] += link->corrupt_ppm > 0;
    drawn->links[6] += link->truncate_ppm > 0;
    drawn->links[7] += link->bandwidth > 0;
    drawn->links[8] += link->flap_up_ms > 0 && link->flap_down_ms > 0;
}

static void draw_all(const struct plan_faults *faults, struct drawn *ret_drawn)
{
    struct drawn drawn = {};

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct plan plan;

        plan_draw(&plan, seed, faults);
        drawn.stores[plan.options.store]++;
        drawn.cryptos[plan.options.crypto]++;
        drawn.choices[plan.options.choice]++;
        drawn.late_joiners += plan.late_joiner;
        drawn.old += plan.options.counted > 0;
        count_link(&drawn, &plan.links);
        for (size_t i = 0; i < plan.action_count; i++) {
            const struct action *action = &plan.actions[i];

            drawn.kinds[action->kind]++;
            drawn.early += action->is_early;
            if (action->kind == ACTION_KILL || action->kind == ACTION_CRASH_AT)
                drawn.damages[action->damage]++;
            if (action->kind == ACTION_FAIL_DISK)
                drawn.operations[action->operation]++;
            count_link(&drawn, &action->link);
        }
        plan_clear(&plan);
    }
    *ret_drawn = drawn;
}

static void require_all(const unsigned *counts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (counts[i] == 0)
            fail_msg("number %zu of %zu is never drawn", i, count);
    }
}

static bool is_off(enum action_kind kind)
{
    return kind == ACTION_MOVE || kind >= ACTION_PRUNE;
}

static void test_everything_comes_up(void **)
{
    struct drawn drawn;

    draw_all(&usual, &drawn);
    for (enum action_kind kind = ACTION_PUBLISH; kind < ACTIONS; kind++) {
        if (is_off(kind) != (drawn.kinds[kind] == 0))
            fail_msg("%s is drawn %u times", action_name(kind), drawn.kinds[kind]);
    }
    require_all(drawn.damages, VIRTUAL_DAMAGES);
    require_all(drawn.operations, VIRTUAL_OPERATIONS);
    require_all(drawn.stores, 2);
    require_all(drawn.choices, GOSSIP_CHOOSE_MOST_RELIABLE + 1);
    require_all(drawn.links, sizeof(drawn.links) / sizeof(drawn.links[0]));
    assert_int_equal(drawn.cryptos[WORLD_SODIUM], SEEDS / 10);
    assert_true(drawn.early > 0);
    assert_true(drawn.late_joiners > 0);
    assert_true(drawn.old > 0);
}

static void test_capabilities_switch_faults_on(void **)
{
    static const struct plan_faults moves = {.moves = true};
    static const struct plan_faults restores = {.restores = true};
    static const struct plan_faults copies = {.copies = true};
    static const struct plan_faults flips = {.flips = true};
    struct drawn drawn;
    const struct plan_faults every = with_retention(all);

    draw_all(&every, &drawn);
    require_all(drawn.kinds, ACTION_DIE); /* The rest comes with plan_restorable(). */
    draw_all(&moves, &drawn);
    assert_true(drawn.kinds[ACTION_MOVE] > 0);
    assert_int_equal(drawn.kinds[ACTION_BACKUP] + drawn.kinds[ACTION_CLONE], 0);
    draw_all(&restores, &drawn);
    assert_int_equal(drawn.kinds[ACTION_MOVE] + drawn.kinds[ACTION_CLONE], 0);
    assert_true(drawn.kinds[ACTION_BACKUP] > 0 && drawn.kinds[ACTION_RESTORE] > 0);
    draw_all(&copies, &drawn);
    assert_int_equal(drawn.kinds[ACTION_BACKUP] + drawn.kinds[ACTION_FLIP], 0);
    assert_true(drawn.kinds[ACTION_CLONE] > 0);
    draw_all(&flips, &drawn);
    assert_int_equal(drawn.kinds[ACTION_CLONE], 0);
    assert_true(drawn.kinds[ACTION_FLIP] > 0);
}

/* A swarm keeps the actions of its plan in their order, and draws each of its parts in some runs.
 */
static void test_a_swarm_only_adds(void **)
{
    unsigned added[ACTIONS] = {};
    unsigned differing = 0;
    struct text drawn = {};

    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct text settings[2] = {};
        struct plan plain;
        struct plan swarm;
        size_t kept = 0;

        plan_draw_joint(&plain, seed);
        plan_draw_joint(&swarm, seed);
        plan_swarm(&swarm, seed);
        for (size_t i = 0; i < swarm.action_count; i++) {
            const struct action *action = &swarm.actions[i];

            assert_true(i == 0 || swarm.actions[i - 1].at_ms <= action->at_ms);
            if (action->kind >= ACTION_LOSE_KINDS) {
                added[action->kind]++;
                continue;
            }
            assert_int_equal(action->kind, plain.actions[kept].kind);
            assert_int_equal(action->at_ms, plain.actions[kept++].at_ms);
        }
        assert_int_equal(kept, plain.action_count);
        plan_own_settings(&plain, 0, &settings[0]);
        assert_int_equal(settings[0].size, 0);
        for (unsigned i = 0; i < 2; i++)
            plan_own_settings(&swarm, i, &settings[i]);
        differing += settings[0].size != settings[1].size;
        plan_own_settings(&swarm, 0, &drawn);
        text_clear(&settings[0]);
        text_clear(&settings[1]);
        plan_clear(&plain);
        plan_clear(&swarm);
    }
    require_all(added + ACTION_LOSE_KINDS, ACTIONS - ACTION_LOSE_KINDS);
    assert_in_range(differing, 20, 60);
    assert_non_null(strstr(drawn.data, "restorable = start"));
    assert_non_null(strstr(drawn.data, "alone-after = "));
    text_clear(&drawn);
}

/* In every fifth seed a member goes wrong, in each of the ways, and half of them meet a budget. */
static void test_members_that_go_wrong(void **)
{
    const struct plan_faults every = with_retention(all);
    unsigned kinds[WRONGS] = {};
    unsigned rogues = 0;
    unsigned limited = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct plan plan;

        plan_draw(&plan, seed, &every);
        rogues += plan.options.rogue != nullptr;
        limited += plan.options.budgets[GOSSIP_BUDGET_EVENTS] > 0;
        for (size_t i = 0; i < plan.action_count; i++) {
            const struct action *action = &plan.actions[i];

            if (action->kind != ACTION_WRONG)
                continue;
            assert_true(plan.options.rogue && action->wrongs.every_ms > 0);
            for (enum world_wrong j = 0; j < WRONGS; j++)
                kinds[j] += action->wrongs.kinds >> j & 1;
        }
        plan_clear(&plan);
    }
    assert_in_range(rogues, SEEDS / 6, SEEDS / 4);
    assert_in_range(limited, rogues / 3, 2 * rogues / 3);
    require_all(kinds, WRONG_ACKS); /* plan_layouts() adds that one. */
}

static bool is_same_action(const struct action *a, const struct action *b)
{
    return a->at_ms == b->at_ms && a->kind == b->kind && a->node == b->node &&
           a->other == b->other && a->number == b->number && a->size == b->size &&
           a->times == b->times && a->offset == b->offset && a->damage == b->damage &&
           a->operation == b->operation && a->is_early == b->is_early &&
           a->link.loss_ppm == b->link.loss_ppm && a->link.latency_ms == b->link.latency_ms;
}

/* What is done to whole disks leaves all else of a seed as it is without. */
static void test_disks_are_drawn_apart(void **)
{
    static const struct plan_faults none = {.moves = false};

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct plan with;
        struct plan without;
        size_t at = 0;

        plan_draw(&with, seed, &usual);
        plan_draw(&without, seed, &none);
        assert_true(with.options.seed == without.options.seed);
        assert_int_equal(with.options.nodes, without.options.nodes);
        assert_true(with.wild_ms >= without.wild_ms);
        for (size_t i = 0; i < without.action_count; i++, at++) {
            while (at < with.action_count &&
                   !is_same_action(&with.actions[at], &without.actions[i]))
                at++;
            assert_true(at < with.action_count);
        }
        plan_clear(&with);
        plan_clear(&without);
    }
}

/* What must not last is ended by a later action. */
static void test_what_begins_ends(void **)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct plan plan;
        int open_kills = 0;
        int open_pauses = 0;
        int open_cuts = 0;
        int open_disks = 0;
        int apart = 0;

        plan_draw(&plan, seed, &usual);
        for (size_t i = 0; i < plan.action_count; i++) {
            const struct action *action = &plan.actions[i];

            open_kills += action->kind == ACTION_KILL || action->kind == ACTION_STOP ||
                          action->kind == ACTION_CRASH_AT || action->kind == ACTION_FAIL_DISK ||
                          action->kind == ACTION_RESTORE ||
                          action->kind == ACTION_RESTORE_DATABASE ||
                          action->kind == ACTION_COPY_BACK || action->kind == ACTION_COPY_OVER ||
                          action->kind == ACTION_FLIP;
            open_kills -= action->kind == ACTION_START;
            open_pauses += action->kind == ACTION_PAUSE;
            open_pauses -= action->kind == ACTION_RESUME;
            open_cuts += action->kind == ACTION_CUT || action->kind == ACTION_RING ||
                         action->kind == ACTION_SPLIT;
            open_cuts -= action->kind == ACTION_HEAL;
            apart += action->kind == ACTION_ISOLATE;
            apart -= action->kind == ACTION_REJOIN;
            if (action->kind == ACTION_FULL_DISK)
                open_disks += action->number == UINT64_MAX ? -1 : 1;
        }
        assert_int_equal(open_kills, 0);
        assert_int_equal(open_pauses, 0);
        assert_true(open_cuts <= 0); /* Healing comes up by itself too. */
        assert_int_equal(open_disks, 0);
        assert_int_equal(apart, 0);
        plan_clear(&plan);
    }
}

static void test_actions_as_text(void **)
{
    static const struct {
        struct action action;
        const char *text;
    } cases[] = {
        {{.at_ms = 1005, .kind = ACTION_PUBLISH, .node = 2, .number = 3, .size = 40},
         "1.005 s publish n3, 3 events of 40 bytes"},
        {{.kind = ACTION_KILL, .damage = VIRTUAL_DAMAGE_TORN}, "0.000 s kill n1, damage torn"},
        {{.at_ms = 70000, .kind = ACTION_CUT, .node = 1, .other = 4}, "70.000 s cut n2 to n5"},
        {{.kind = ACTION_SKEW, .offset = -3}, "0.000 s skew n1, -3 ms"},
        {{.kind = ACTION_FULL_DISK, .number = UINT64_MAX}, "0.000 s full-disk n1, room again"},
        {{.kind = ACTION_CRASH_AT, .number = 7, .is_early = true},
         "0.000 s, before all, crash-at n1, at file operation 7, damage none"},
        {{.kind = ACTION_CLONE, .node = 4}, "0.000 s clone n5"},
        {{.kind = ACTION_WRONG,
          .wrongs = {.kinds = 1u << WRONG_EPOCHS | 1u << WRONG_REPLAYS,
                     .every_ms = 20,
                     .size = 9,
                     .events_max = 100,
                     .epochs_max = 3}},
         "0.000 s wrong every 20 ms: epochs replays; at most 100 events of 9 bytes, 3 epochs"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[256];

        action_text(&cases[i].action, text, sizeof(text));
        assert_string_equal(text, cases[i].text);
    }
}

/* Each has a writer behind a line, and all kinds of plans, aims and lies come up. */
static void test_access_is_drawn(void **)
{
    enum { JOINT, PRUNING, PLAIN, SINGLE_COPY, AIMED, LYING, KINDS };
    unsigned seen[KINDS] = {};

    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct plan plan;
        bool has_line = false;

        plan_draw_access(&plan, seed);
        seen[plan.is_joint ? JOINT : plan.retention.size > 0 ? PRUNING : PLAIN]++;
        seen[SINGLE_COPY] += plan_is_single_copy(&plan, 0);
        for (size_t i = 0; i < plan.action_count; i++) {
            const struct action *action = &plan.actions[i];

            assert_true(i == 0 || action->at_ms >= action[-1].at_ms);
            has_line = has_line || (action->kind == ACTION_ACCESS && action->access.up > 0);
            seen[AIMED] += action->aim == AIM_FORWARDER;
            seen[LYING] += action->wrongs.kinds >> WRONG_FORWARDS & 1;
        }
        assert_true(has_line);
        plan_clear(&plan);
    }
    require_all(seen, KINDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_seed_one_plan),
        cmocka_unit_test(test_values_change_no_action),
        cmocka_unit_test(test_times_ascend),
        cmocka_unit_test(test_everything_comes_up),
        cmocka_unit_test(test_capabilities_switch_faults_on),
        cmocka_unit_test(test_a_swarm_only_adds),
        cmocka_unit_test(test_members_that_go_wrong),
        cmocka_unit_test(test_disks_are_drawn_apart),
        cmocka_unit_test(test_what_begins_ends),
        cmocka_unit_test(test_actions_as_text),
        cmocka_unit_test(test_access_is_drawn),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
