#include "tests/museum/plans.h"

#include "gossip/membership.h"

constexpr int SECOND_MS = 1000;
constexpr int MEET_MS = 10 * SECOND_MS; /* By then all nodes know each other. */
constexpr int NODES_MIN = 3;
constexpr int NODES_MAX = 5;

void plan_draw_usual(struct plan *plan, uint64_t seed)
{
    static const struct plan_faults faults;

    plan_draw(plan, seed, &faults);
}

void plan_draw_nights(struct plan *plan, uint64_t seed)
{
    plan_draw(plan, seed, &(struct plan_faults){.nights = true});
}

void plan_draw_empty(struct plan *plan, uint64_t seed)
{
    struct splitmix lots = {seed};

    plan_draw_usual(plan, seed);
    for (size_t i = 0; i < plan->action_count; i++) {
        if (plan->actions[i].kind == ACTION_PUBLISH && splitmix_below(&lots, 8) == 0)
            plan->actions[i].size = 0;
    }
}

static void add(struct plan *plan, uint64_t at_ms, enum action_kind kind, unsigned node,
                unsigned other)
{
    struct action action = {.at_ms = at_ms, .kind = kind, .node = node, .other = other};

    plan_add(plan, &action);
}

static void add_publication(struct plan *plan, uint64_t at_ms, unsigned node, uint64_t number,
                            uint64_t size)
{
    struct action action = {
        .at_ms = at_ms, .kind = ACTION_PUBLISH, .node = node, .number = number, .size = size};

    plan_add(plan, &action);
}

void plan_draw_flood(struct plan *plan, uint64_t seed)
{
    struct splitmix lots = {seed};
    struct world_options *options = &plan->options;
    bool is_large = splitmix_below(&lots, 2) == 0;
    uint64_t at_ms = MEET_MS;
    uint64_t batches;
    unsigned deaf;
    unsigned cause;
    unsigned writer;

    *plan = (struct plan){.quiet_ms = 240 * SECOND_MS};
    options->seed = splitmix_next(&lots);
    options->nodes = (unsigned)splitmix_between(&lots, NODES_MIN, NODES_MAX);
    options->nodes_max = options->nodes;
    options->store = splitmix_below(&lots, 2) == 0 ? WORLD_MEMORY : WORLD_SQLITE;
    options->period_ms = SECOND_MS;
    options->fanout = 1;
    options->payload_max = GOSSIP_PAYLOAD_DEFAULT;
    plan->links.latency_ms = (uint32_t)splitmix_between(&lots, 1, 20);
    plan->links.jitter_ms = (uint32_t)splitmix_between(&lots, 0, 10);
    deaf = (unsigned)splitmix_below(&lots, options->nodes);
    cause = (deaf + 1) % options->nodes;
    writer = (deaf + 2) % options->nodes;

    for (unsigned i = 0; i < options->nodes; i++) {
        if (i != deaf)
            add(plan, at_ms, ACTION_CUT, deaf, i);
    }
    add(plan, at_ms, ACTION_CUT, cause, deaf);
    add_publication(plan, at_ms, cause, 1, 20);
    at_ms += 200;
    /* Each batch is small enough to be pushed unasked, and together they are about as much as may
     * be held back: sometimes less, sometimes more. */
    batches = is_large ? splitmix_between(&lots, 400, 800) : splitmix_between(&lots, 60, 120);
    for (uint64_t i = 0; i < batches; i++) {
        add_publication(plan, at_ms, writer, is_large ? 1 : 50, is_large ? 7500 : 60);
        at_ms += is_large ? 4 : 20;
    }
    at_ms += splitmix_between(&lots, 100, 5000);
    add(plan, at_ms, ACTION_HEAL, 0, 0);
    plan->wild_ms = at_ms + SECOND_MS;
}

/* The last action ends the faults. */
static void write_plan(struct plan *plan, uint64_t seed, unsigned nodes,
                       const struct action *actions, size_t count)
{
    *plan = (struct plan){.options = {.seed = seed,
                                      .nodes = nodes,
                                      .store = WORLD_SQLITE,
                                      .period_ms = SECOND_MS,
                                      .fanout = 1,
                                      .keys = 2,
                                      .unconnected = true},
                          .links = {.latency_ms = 10},
                          .wild_ms = actions[count - 1].at_ms,
                          .quiet_ms = 240 * SECOND_MS,
                          .keyed_percent = 50,
                          .retention = {.size = sizeof(plan->retention)},
                          .is_joint = true};
    for (size_t i = 0; i < count; i++)
        plan_add(plan, &actions[i]);
}

void plan_draw_undone_leaving(struct plan *plan, uint64_t seed)
{
    static const struct action actions[] = {
        {5000, ACTION_BACKUP_STORE, .node = 2},
        {10000, ACTION_LEAVE, .node = 2},
        {20000, ACTION_PUBLISH, .number = 3},
        {90000, ACTION_RESTORE_STORE, .node = 2},
    };

    write_plan(plan, seed, 3, actions, sizeof(actions) / sizeof(*actions));
}

void plan_draw_late_start(struct plan *plan, uint64_t seed)
{
    static const struct action actions[] = {
        {0, ACTION_ISOLATE, .node = 1, .is_early = true},
        {1000, ACTION_PUBLISH, .number = 8},
        {30000, ACTION_REJOIN, .node = 1},
    };

    write_plan(plan, seed, 2, actions, sizeof(actions) / sizeof(*actions));
}

void plan_draw_lonely_server(struct plan *plan, uint64_t seed)
{
    static const struct action actions[] = {
        {1000, ACTION_INVITE, .number = GOSSIP_EXPIRE_AFTER(90)},
        {2000, ACTION_INVITE, .number = GOSSIP_EXPIRE_AFTER(90)},
        {20000, ACTION_ISOLATE, .node = 0},
        {400000, ACTION_REJOIN, .node = 0},
    };

    write_plan(plan, seed, 1, actions, sizeof(actions) / sizeof(*actions));
}

void plan_draw_pruned_fork(struct plan *plan, uint64_t seed)
{
    static const struct action actions[] = {
        {1000, ACTION_PUBLISH, .node = 2, .number = 3},
        {5000, ACTION_BACKUP, .node = 2},
        {10000, ACTION_SPLIT, .node = 3},
        {15000, ACTION_PUBLISH, .node = 2, .number = 5},
        {20000, ACTION_RESTORE, .node = 2},
        {20000, ACTION_SPLIT, .node = 2},
        {23000, ACTION_START, .node = 2},
        {40000, ACTION_PUBLISH, .node = 2, .number = 30, .size = 100},
        {50000, ACTION_PUBLISH, .number = 10},
        {150000, ACTION_PRUNE, .node = 0, .retention = {.size = sizeof(struct gossip_retention)}},
        {150000, ACTION_PRUNE, .node = 1, .retention = {.size = sizeof(struct gossip_retention)}},
        {160000, ACTION_HEAL, .node = 0},
    };

    write_plan(plan, seed, 4, actions, sizeof(actions) / sizeof(*actions));
    plan->options.absent_ms = 30 * SECOND_MS;
    plan->options.never_restored = UINT64_MAX;
    plan->retention.keep_events = 1000;
}
