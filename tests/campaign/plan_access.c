/* Plans with access links: narrow lines, writers that fill them, and faults of their forwarders. */
#include "tests/campaign/plan.h"

#include <assert.h>

#include "cmd/lab/sim/world/access.h"
#include "gossip/base/least.h"
#include "gossip/base/splitmix.h"
#include "tests/campaign/site.h"

constexpr int SECOND_MS = 1000;
constexpr int NODES_LEAST = 4; /* A writer, a forwarder, a monitor, and one to replace either. */
constexpr int NODES_USUAL = 10;
constexpr int WRITING_LEAST_MS = 10 * SECOND_MS;
constexpr int WRITING_MOST_MS = 30 * SECOND_MS;
/* Events a minute, for the steady writers and the measurements. */
constexpr int BUDGET_ADDED = 200;

static bool one_in(struct splitmix *lots, uint64_t number)
{
    return splitmix_below(lots, number) == 0;
}

static struct virtual_access draw_profile(struct splitmix *lots)
{
    return access_profiles[splitmix_below(lots, ACCESS_PROFILES)];
}

static void draw_lines(struct plan *plan, struct splitmix *lots)
{
    bool has_all = one_in(lots, 4);

    assert(plan->options.nodes > 0 && plan->wild_ms > 0);
    for (unsigned i = 0; i < plan->options.nodes_max; i++) {
        struct action action = {.kind = ACTION_ACCESS, .node = i, .access = draw_profile(lots)};

        /* A node that joins later gets its line later, if at all. */
        action.is_early = i < plan->options.nodes;
        action.at_ms = action.is_early ? 0 : splitmix_below(lots, plan->wild_ms);
        if (has_all || one_in(lots, 4))
            plan_add(plan, &action);
    }
    for (uint64_t i = splitmix_below(lots, 6); i > 0; i--) {
        struct action action = {.kind = ACTION_ACCESS};

        action.node = (unsigned)splitmix_below(lots, plan->options.nodes);
        action.at_ms = splitmix_below(lots, plan->wild_ms);
        if (!one_in(lots, 3))
            action.access = draw_profile(lots);
        plan_add(plan, &action);
    }
}

/* The last nodes stand behind one line, until they get lines of their own. */
static void draw_site(struct plan *plan, struct splitmix *lots)
{
    struct action action = {.kind = ACTION_ACCESS, .at_ms = 1, .access = draw_profile(lots)};

    action.access.site = 1;
    for (uint64_t i = splitmix_between(lots, 2, least(plan->options.nodes - 1, 8)); i > 0; i--) {
        action.node = plan->options.nodes - (unsigned)i;
        plan_add(plan, &action);
    }
}

/* Whichever node forwards for the writer at that time fails for some seconds. */
static void draw_forwarder_fault(struct plan *plan, struct splitmix *lots, unsigned writer,
                                 uint64_t at_ms)
{
    static const enum action_kind ways[][2] = {{ACTION_KILL, ACTION_START},
                                               {ACTION_STOP, ACTION_START},
                                               {ACTION_PAUSE, ACTION_RESUME},
                                               {ACTION_ISOLATE, ACTION_REJOIN},
                                               {ACTION_ACCESS, ACTION_ACCESS}};
    const enum action_kind *way = ways[splitmix_below(lots, sizeof(ways) / sizeof(*ways))];
    struct action action = {.at_ms = at_ms,
                            .kind = way[0],
                            .node = writer,
                            .aim = AIM_FORWARDER,
                            .access = access_profiles[ACCESS_2G]};

    action.damage = (enum virtual_damage)splitmix_below(lots, VIRTUAL_DAMAGES);
    plan_add(plan, &action);
    action = (struct action){.kind = way[1], .node = writer, .aim = AIM_SAME};
    action.at_ms = at_ms + splitmix_between(lots, SECOND_MS, 8 * SECOND_MS);
    plan_add(plan, &action);
}

/* One copy of its events takes 20 to 90 % of its uplink. A narrow one keeps the run short. */
static void draw_writer(struct plan *plan, struct splitmix *lots)
{
    struct action line = {.kind = ACTION_ACCESS, .access = draw_profile(lots)};
    struct action write = {.kind = ACTION_PUBLISH};
    uint64_t every_ms = splitmix_between(lots, 150, 1000);
    uint64_t end_ms;
    uint64_t bytes;

    line.node = write.node = (unsigned)splitmix_below(lots, plan->options.nodes);
    line.at_ms = splitmix_below(lots, plan->wild_ms);
    line.access.up = (uint32_t)least(line.access.up, splitmix_between(lots, 64, 256) * ACCESS_KBIT);
    plan_add(plan, &line);
    end_ms = line.at_ms + splitmix_between(lots, WRITING_LEAST_MS, WRITING_MOST_MS);
    bytes = line.access.up * every_ms / SECOND_MS * splitmix_between(lots, 20, 90) / 100;
    write.number = splitmix_between(lots, 1, 3);
    write.size = bytes * bytes / site_needed(1, bytes) / write.number;
    for (write.at_ms = line.at_ms; write.at_ms < end_ms; write.at_ms += every_ms)
        plan_add(plan, &write);
    for (uint64_t at_ms = line.at_ms; at_ms < end_ms;) {
        at_ms += splitmix_between(lots, 8 * SECOND_MS, 16 * SECOND_MS);
        draw_forwarder_fault(plan, lots, line.node, at_ms);
    }
    plan->wild_ms = most(plan->wild_ms, end_ms);
}

static void draw_lies(struct plan *plan, struct splitmix *lots)
{
    struct action action = {.kind = ACTION_WRONG, .wrongs.kinds = 1U << WRONG_FORWARDS};

    for (size_t i = 0; i < plan->action_count; i++) {
        if (plan->actions[i].kind == ACTION_WRONG)
            plan->actions[i].wrongs.kinds |= 1U << WRONG_FORWARDS;
    }
    if (plan->is_joint || (plan->options.rogue == nullptr && !one_in(lots, 4)))
        return;
    plan->options.rogue = &rogue_ops;
    action.wrongs.every_ms = (uint32_t)splitmix_between(lots, 50, 500);
    plan_add(plan, &action);
}

void plan_draw_access(struct plan *plan, uint64_t seed)
{
    const struct plan_faults faults = {.moves = true,
                                       .restores = true,
                                       .copies = true,
                                       .flips = true,
                                       .evicts = true,
                                       .ages = true,
                                       .wrongs = true,
                                       .values = true,
                                       .retention = seed % 3 == 1};
    struct splitmix lots = {seed ^ UINT64_C(0x61636365)};
    struct world_options *options = &plan->options;

    if (seed % 3 == 2)
        plan_draw_joint(plan, seed);
    else
        plan_draw(plan, seed, &faults);
    if (!plan->is_joint && options->nodes < NODES_LEAST && !one_in(&lots, 4)) {
        unsigned added =
            (unsigned)splitmix_between(&lots, NODES_LEAST, NODES_USUAL) - options->nodes;

        options->nodes += added;
        options->nodes_max += added;
    }
    plan->has_access = true;
    if (one_in(&lots, 2))
        plan->single_copies = splitmix_next(&lots);
    if (one_in(&lots, 2))
        plan->single_copies &= splitmix_next(&lots);
    if (options->budgets[GOSSIP_BUDGET_EVENTS] > 0)
        options->budgets[GOSSIP_BUDGET_EVENTS] += BUDGET_ADDED;
    draw_lines(plan, &lots);
    for (uint64_t i = splitmix_between(&lots, 1, 2); i > 0; i--)
        draw_writer(plan, &lots);
    draw_lies(plan, &lots);
    if (options->nodes > 2 && one_in(&lots, 2))
        draw_site(plan, &lots);
    plan_sort(plan);
}

bool plan_is_single_copy(const struct plan *plan, unsigned node)
{
    return (plan->single_copies >> node % 64 & 1) != 0;
}
