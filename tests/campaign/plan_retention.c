/* Adds pruning, leaving, joining and long absences to a plan. */
#include "tests/campaign/plan.h"

#include <stdlib.h>

#include "gossip/base/least.h"
#include "gossip/base/splitmix.h"

constexpr int SECOND_MS = 1000;

static bool one_in(struct splitmix *lots, uint64_t number)
{
    return splitmix_below(lots, number) == 0;
}

/* Some node, at some time while the faults last. */
static struct action draw_action(const struct plan *plan, struct splitmix *lots,
                                 enum action_kind kind)
{
    struct action action = {.kind = kind};

    action.node = (unsigned)splitmix_below(lots, plan->options.nodes);
    action.at_ms = splitmix_below(lots, plan->wild_ms);
    return action;
}

static void add_later(struct plan *plan, struct action action, enum action_kind kind,
                      uint64_t delay_ms)
{
    action.kind = kind;
    action.at_ms += delay_ms;
    plan_add(plan, &action);
}

static struct gossip_retention draw_rules(struct splitmix *lots)
{
    struct gossip_retention retention = {.size = sizeof(retention)};
    struct splitmix copy = *lots;

    if (one_in(lots, 3))
        retention.keep_ms = splitmix_between(lots, 1, 30 * SECOND_MS);
    if (one_in(lots, 4))
        retention.keep_bytes = splitmix_between(lots, 1, 10000);
    if (one_in(lots, 4))
        retention.keep_events = splitmix_between(lots, 1, 30);
    if (one_in(lots, 16))
        retention.keep_from = splitmix_between(lots, 1, 100);
    /* With such small slices, a few replaced puts are enough for a compaction. The lots are a copy,
     * so that a seed keeps the rest of its plan. */
    if (one_in(&copy, 2)) {
        retention.flags = GOSSIP_PRUNE_STEADILY | (one_in(&copy, 2) ? GOSSIP_PRUNE_PATIENTLY : 0);
        retention.values_max = 2;
    }
    return retention;
}

/* All nodes prune, also those that join. Else nobody would need a floor. */
static void draw_pruning(struct plan *plan, struct splitmix *lots)
{
    plan->retention = draw_rules(lots);
    plan->prune_every_ms = splitmix_between(lots, SECOND_MS, 8 * SECOND_MS);
    for (uint64_t i = splitmix_below(lots, 4); i > 0; i--) {
        struct action action =
            draw_action(plan, lots, one_in(lots, 2) ? ACTION_KEEP : ACTION_PRUNE);

        action.retention = draw_rules(lots);
        plan_add(plan, &action);
    }
}

/* A node or a part of the network is away for about the limit or longer, while nodes write. */
static void draw_absence(struct plan *plan, struct splitmix *lots)
{
    static const enum action_kind ways[][2] = {{ACTION_STOP, ACTION_START},
                                               {ACTION_PAUSE, ACTION_RESUME},
                                               {ACTION_ISOLATE, ACTION_REJOIN},
                                               {ACTION_SPLIT, ACTION_HEAL}};
    const enum action_kind *way = ways[splitmix_below(lots, 4)];
    struct action action = draw_action(plan, lots, way[0]);
    uint64_t away_ms = splitmix_between(lots, plan->options.absent_ms, 3 * plan->options.absent_ms);

    plan_add(plan, &action);
    add_later(plan, action, way[1], away_ms);
    if (plan->wild_ms < action.at_ms + away_ms)
        plan->wild_ms = action.at_ms + away_ms;
    for (uint64_t i = splitmix_between(lots, 2, 6); i > 0; i--) {
        action.node = (unsigned)splitmix_below(lots, plan->options.nodes);
        action.number = splitmix_between(lots, 1, 4);
        action.size = splitmix_below(lots, 100);
        add_later(plan, action, ACTION_PUBLISH, splitmix_below(lots, away_ms));
    }
}

/* Some joiners lose power while they take a floor. */
static void draw_joiner(struct plan *plan, struct splitmix *lots)
{
    struct action action = draw_action(plan, lots, ACTION_ADD);

    plan_add(plan, &action);
    action.node = plan->options.nodes;
    action.number = splitmix_between(lots, 1, 4);
    add_later(plan, action, ACTION_PUBLISH, splitmix_below(lots, 20 * SECOND_MS));
    if (one_in(lots, 2))
        return;
    action.number = splitmix_between(lots, 1, 60);
    action.damage = (enum virtual_damage)splitmix_below(lots, VIRTUAL_DAMAGES);
    add_later(plan, action, ACTION_CRASH_AT, 2 * SECOND_MS);
    add_later(plan, action, ACTION_START, 12 * SECOND_MS);
}

/* Moves action on by up to ms, and adds it as this kind. */
static void add_next(struct plan *plan, struct splitmix *lots, struct action *action,
                     enum action_kind kind, uint64_t ms)
{
    action->kind = kind;
    action->at_ms += splitmix_between(lots, ms / 4, ms);
    action->number = splitmix_between(lots, 1, 8);
    plan_add(plan, action);
    if (plan->wild_ms < action->at_ms)
        plan->wild_ms = action->at_ms;
}

/* A machine is set back unnoticed and writes on, when others may have pruned what it forgot.
 * Returns when it is back among them. */
static uint64_t draw_late_fork(struct plan *plan, struct splitmix *lots)
{
    struct action action = draw_action(plan, lots, ACTION_BACKUP);

    plan_add(plan, &action);
    add_next(plan, lots, &action, ACTION_PUBLISH, 4 * SECOND_MS);
    add_next(plan, lots, &action, ACTION_ISOLATE, 20 * SECOND_MS);
    add_next(plan, lots, &action, ACTION_RESTORE, SECOND_MS);
    add_next(plan, lots, &action, ACTION_START, 0);
    add_next(plan, lots, &action, ACTION_PUBLISH, SECOND_MS);
    add_next(plan, lots, &action, ACTION_REJOIN, 30 * SECOND_MS);
    return action.at_ms;
}

/* A node that is cut off evicts a member whose newer events the others may prune. */
static void draw_lagging_eviction(struct plan *plan, struct splitmix *lots)
{
    struct action action = draw_action(plan, lots, ACTION_ISOLATE);

    plan_add(plan, &action);
    action.other = action.node;
    action.node = (unsigned)splitmix_below(lots, plan->options.nodes);
    add_next(plan, lots, &action, ACTION_PUBLISH, SECOND_MS);
    add_next(plan, lots, &action, ACTION_EVICT, 4 * plan->options.absent_ms);
    action.node = action.other;
    add_next(plan, lots, &action, ACTION_REJOIN, SECOND_MS);
}

void plan_draw_retention(struct plan *plan, uint64_t seed)
{
    struct splitmix lots = {seed ^ UINT64_C(0x7072756e)};

    for (size_t i = 0; i < plan->action_count; i++) {
        for (enum world_wrong j = WRONG_RECEIPTS;
             plan->actions[i].kind == ACTION_WRONG && j <= WRONG_FLOORS; j++)
            plan->actions[i].wrongs.kinds |= (uint32_t)!one_in(&lots, 4) << j;
    }
    /* With the limit as shipped, no node can wait until it may take a floor. */
    if (!one_in(&lots, 4))
        plan->options.absent_ms = splitmix_between(&lots, 10, 40) * SECOND_MS;
    if (plan->options.absent_ms > 0 && !one_in(&lots, 3))
        draw_absence(plan, &lots);
    draw_pruning(plan, &lots);
    if (one_in(&lots, 2))
        draw_joiner(plan, &lots);
    while (one_in(&lots, 4)) {
        struct action action = draw_action(plan, &lots, ACTION_LEAVE);

        plan_add(plan, &action);
        add_later(plan, action, ACTION_RETIRE, splitmix_below(&lots, 20 * SECOND_MS));
    }
    if (one_in(&lots, 10))
        draw_late_fork(plan, &lots);
    if (plan->options.absent_ms > 0 && one_in(&lots, 6))
        draw_lagging_eviction(plan, &lots);
}

void plan_shifts(struct plan *plan, uint64_t seed)
{
    struct splitmix lots = {seed ^ UINT64_C(0x7368696674)};
    uint64_t shift_ms = plan->options.absent_ms > 0 ? plan->options.absent_ms / 2 : 30 * SECOND_MS;
    struct action action = draw_action(plan, &lots, ACTION_BACKUP);
    unsigned last = plan->options.nodes - 1;

    if (plan->options.nodes < 3 || !one_in(&lots, 4))
        return;
    action.node = last;
    plan_add(plan, &action);
    for (uint64_t turns = splitmix_between(&lots, 3, 8); turns > 0; turns--) {
        add_next(plan, &lots, &action, ACTION_PUBLISH, shift_ms / 4);
        add_next(plan, &lots, &action, ACTION_STOP, shift_ms);
        if (action.node == last && one_in(&lots, 4))
            add_next(plan, &lots, &action, ACTION_RESTORE, 0);
        action.node = action.node == last ? last - 1 : last;
        add_next(plan, &lots, &action, ACTION_START, SECOND_MS);
    }
    plan_sort(plan);
}

void plan_remove(struct plan *plan)
{
    for (size_t i = 0; i < plan->action_count; i++) {
        if (plan->actions[i].kind == ACTION_EVICT)
            plan->actions[i].kind = ACTION_REMOVE;
    }
}

/* Machines are restored together, while another node may be cut off. */
static void draw_common_restore(struct plan *plan, struct splitmix *lots)
{
    struct action first = draw_action(plan, lots, ACTION_BACKUP);
    uint64_t restored_ms = splitmix_between(lots, SECOND_MS, 30 * SECOND_MS);

    for (unsigned i = 0; i < plan->options.nodes; i++) {
        struct action action = {
            .node = i, .at_ms = first.at_ms, .number = splitmix_between(lots, 1, 4)};

        if (i != first.node && !one_in(lots, 3))
            continue;
        add_later(plan, action, ACTION_BACKUP, 0);
        add_later(plan, action, ACTION_PUBLISH, splitmix_below(lots, restored_ms));
        add_later(plan, action, ACTION_RESTORE, restored_ms);
        add_later(plan, action, ACTION_START, restored_ms + 1);
        add_later(plan, action, ACTION_PUBLISH, restored_ms + 2);
    }
    if (plan->wild_ms < first.at_ms + restored_ms + 20 * SECOND_MS)
        plan->wild_ms = first.at_ms + restored_ms + 20 * SECOND_MS;
}

void plan_restorable(struct plan *plan, uint64_t seed)
{
    struct splitmix lots = {seed ^ UINT64_C(0x72657374)};

    plan->options.never_restored = 0;
    plan->allows_no_excuse = true;
    plan->options.store = WORLD_SQLITE;
    plan_remove(plan);
    if (one_in(&lots, 2))
        draw_late_fork(plan, &lots);
    if (one_in(&lots, 2))
        draw_common_restore(plan, &lots);
    if (plan->options.nodes > 2 && one_in(&lots, 2)) {
        struct action action = draw_action(plan, &lots, ACTION_DIE);

        plan_add(plan, &action);
        action.other = (unsigned)splitmix_below(&lots, plan->options.nodes);
        add_next(plan, &lots, &action, ACTION_REMOVE, 30 * SECOND_MS);
    }
    plan_sort(plan);
}

/* A file appears whole or grows in steps, and may go again. Most sizes are about where a node
 * stops writing, and then stops following its peers. */
static void draw_other_files(struct plan *plan, struct splitmix *lots)
{
    struct action action = draw_action(plan, lots, ACTION_OTHER_FILES);
    uint64_t percent =
        splitmix_between(lots, one_in(lots, 3) ? 1 : 70, one_in(lots, 3) ? 150 : 100);
    uint64_t steps = one_in(lots, 2) ? 1 : splitmix_between(lots, 2, 12);
    uint64_t pause_ms = (plan->wild_ms - action.at_ms) / (steps + 1);

    for (uint64_t step = 1; step <= steps; step++) {
        action.number = GOSSIP_STORE_MAX_LEAST / 100 * percent * step / steps;
        add_later(plan, action, ACTION_OTHER_FILES, (step - 1) * pause_ms);
    }
    action.number = 0;
    if (one_in(lots, 3))
        add_later(plan, action, ACTION_OTHER_FILES, steps * pause_ms);
}

void plan_small_disks(struct plan *plan, uint64_t seed)
{
    struct splitmix lots = {seed ^ UINT64_C(0x736d616c)};
    struct action absence;

    if (plan->options.nodes > 5)
        plan->options.nodes = 5;
    absence = draw_action(plan, &lots, ACTION_STOP);
    plan->options.store = WORLD_SQLITE;
    plan->options.store_max = GOSSIP_STORE_MAX_LEAST;
    plan->options.store_spare = 2 * GOSSIP_STORE_MAX_LEAST; /* As with --store-max 30%. */
    if (one_in(&lots, 2))
        plan->retention =
            (struct gossip_retention){.size = sizeof(plan->retention), .keep_events = 1000000};
    absence.at_ms /= 2;
    plan_add(plan, &absence);
    add_later(plan, absence, ACTION_START, plan->wild_ms / 2);
    for (uint64_t bytes = 0; bytes < GOSSIP_STORE_MAX_LEAST / 2 * 3;) {
        struct action action = draw_action(plan, &lots, ACTION_PUBLISH);

        action.number = splitmix_between(&lots, 1, 12);
        action.size = splitmix_between(&lots, 2000, 30000);
        bytes += action.number * action.size;
        plan_add(plan, &action);
    }
    /* The limit comes, or is lowered, when the stores have outgrown it. */
    if (one_in(&lots, 3)) {
        struct action limit = {.kind = ACTION_LIMIT, .number = plan->options.store_max};

        limit.at_ms = splitmix_between(&lots, plan->wild_ms / 2, plan->wild_ms - 1);
        plan->options.store_max *= one_in(&lots, 2) ? 0 : 2;
        if (one_in(&lots, 2)) { /* By then a fork has been mended. */
            limit.at_ms = most(limit.at_ms, draw_late_fork(plan, &lots) + 20 * SECOND_MS);
            plan->wild_ms = most(plan->wild_ms, limit.at_ms + 10 * SECOND_MS);
        }
        plan_add(plan, &limit);
        plan->options.has_reserve = true;
        plan->retention =
            (struct gossip_retention){.size = sizeof(plan->retention), .keep_events = 1000000};
    }
    for (unsigned i = 0; i < plan->options.nodes && !one_in(&lots, 3); i++)
        draw_other_files(plan, &lots);
    plan_sort(plan);
}

static void add_layout(struct plan *plan, uint64_t at_ms)
{
    struct layout layout = layout_make(plan->layout, plan->options.nodes);

    for (unsigned a = 0; a < plan->options.nodes; a++) {
        for (unsigned b = 0; b < plan->options.nodes; b++) {
            if (a != b && !layout_links(&layout, a, b))
                plan_add(plan, &(struct action){
                                   .at_ms = at_ms, .kind = ACTION_CUT, .node = a, .other = b});
        }
    }
    free(layout.parents);
}

static void make_narrow(struct virtual_link *link, struct splitmix *lots)
{
    if (one_in(lots, 2))
        link->size_max = (uint32_t)splitmix_between(lots, GOSSIP_HELLO_SIZE, GOSSIP_DATAGRAM_MAX);
    if (one_in(lots, 3)) {
        link->bandwidth = (uint32_t)splitmix_between(lots, 4000, 100000);
        link->queue_size = (uint32_t)splitmix_between(lots, 3000, 100000);
    }
}

void plan_layouts(struct plan *plan, uint64_t seed)
{
    struct splitmix lots = {seed ^ UINT64_C(0x6c61796f)};
    size_t count = plan->action_count;

    plan->layout = (enum layout_kind)(LAYOUT_STAR + splitmix_below(&lots, 3));
    make_narrow(&plan->links, &lots);
    add_layout(plan, one_in(&lots, 2) ? 0 : splitmix_below(&lots, plan->wild_ms / 2));
    for (size_t i = 0; i < count; i++) {
        struct action *action = &plan->actions[i];

        if (action->kind == ACTION_LINKS || action->kind == ACTION_LINK)
            make_narrow(&action->link, &lots);
        else if (action->kind == ACTION_WRONG)
            action->wrongs.kinds |= 1U << WRONG_ACKS;
        else if (action->kind == ACTION_HEAL && action->at_ms < plan->wild_ms)
            add_layout(plan, action->at_ms);
    }
    plan_sort(plan);
}
