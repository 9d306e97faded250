/*
 * Joint plans: the faults of a plan with retention, in a cluster that uses all features together.
 * Nodes run as `gossip node` does, and join their parents by name. To draw one more feature, add a
 * row to `features`.
 */
#include "tests/campaign/plan.h"

#include <inttypes.h>

#include "gossip/base/least.h"
#include "gossip/base/splitmix.h"
#include "gossip/membership.h"

constexpr int SECOND_MS = 1000;
constexpr int NODES_USUAL = 6;
constexpr int NODES_MAX = 100;
constexpr int LINE_MAX_NODES = 9;
constexpr int GUESTS_MAX = 3;
constexpr int FAULTS_MAX = 60; /* Actions that stay of the plan with retention. */
constexpr int STORE_MAX_EVERY = 16;
constexpr int STORE_MAX_REST = 13; /* The seeds with this remainder have --store-max. */
constexpr int FULL_EVERY = 11;     /* One seed in so many leaves a node full. */
constexpr int WILD_MS = 300 * SECOND_MS;

struct drawing {
    struct plan *plan;
    struct splitmix lots;
};

static uint64_t between(struct drawing *drawing, uint64_t low, uint64_t high)
{
    return splitmix_between(&drawing->lots, low, high);
}

static uint64_t seconds(struct drawing *drawing, uint64_t low, uint64_t high)
{
    return between(drawing, low * SECOND_MS, high * SECOND_MS);
}

static bool one_in(struct drawing *drawing, uint64_t number)
{
    return splitmix_below(&drawing->lots, number) == 0;
}

/* Others join such a node, so it is behind no NAT. */
static unsigned count_parents(const struct plan *plan)
{
    return layout_parent(plan->layout, plan->options.nodes - 1) + 1;
}

/* Some time, and some node: often the first, and sometimes the first that is added. */
static struct action somewhere(struct drawing *drawing)
{
    struct action action = {.at_ms = between(drawing, 0, WILD_MS)};

    if (!one_in(drawing, 4))
        action.node = (unsigned)between(drawing, 0, drawing->plan->options.nodes);
    return action;
}

/* Moves action on by ms, and adds it as this kind. */
static void then(struct drawing *drawing, struct action *action, uint64_t ms, enum action_kind kind)
{
    action->kind = kind;
    action->at_ms += ms;
    plan_add(drawing->plan, action);
    drawing->plan->wild_ms = most(drawing->plan->wild_ms, action->at_ms);
}

/* ---- Features. ---- */

static void draw_ttl(struct drawing *drawing)
{
    drawing->plan->ttl_percent = (unsigned)between(drawing, 10, 60);
}

static void draw_received_by(struct drawing *drawing)
{
    /* To draw a number here would change the plan of every seed. */
    drawing->plan->condition_percent =
        (const unsigned[]){0, 0, 20, 40, 60, 0, 40}[drawing->plan->options.seed % 7];
    drawing->plan->received_percent = (unsigned)between(drawing, 5, 40);
}

static void draw_rate(struct drawing *drawing)
{
    struct plan *plan = drawing->plan;

    plan->options.rate_max = between(drawing, GOSSIP_RATE_LEAST, 50000);
    /* A hub sends each node the events of each other one. */
    plan->options.rate_max *= most(1, plan->options.nodes * plan->options.nodes / 256);
}

static void draw_never_restored(struct drawing *drawing)
{
    drawing->plan->options.never_restored = UINT64_MAX;
}

static void draw_service(struct drawing *drawing)
{
    struct action action = somewhere(drawing);

    action.at_ms /= 4;
    action.number = seconds(drawing, 30, 90);
    while (action.at_ms < WILD_MS) {
        action.number++;
        then(drawing, &action, action.number / 3, ACTION_REGISTER);
    }
}

static void draw_program(struct drawing *drawing)
{
    struct action action = somewhere(drawing);

    action.at_ms /= 4;
    while (action.at_ms < WILD_MS) {
        uint64_t pause_ms = seconds(drawing, 0, 20);

        action.number = one_in(drawing, 2) ? between(drawing, 1, 3) : UINT32_MAX;
        then(drawing, &action, pause_ms, one_in(drawing, 2) ? ACTION_VIEW : ACTION_READ);
    }
}

static void draw_guest(struct drawing *drawing)
{
    struct action action = {.at_ms = between(drawing, 0, WILD_MS / 3)};

    action.node = (unsigned)between(drawing, 0, count_parents(drawing->plan) - 1);
    if (!one_in(drawing, 4))
        action.number = GOSSIP_EXPIRE_AFTER(between(drawing, 60, 150));
    if (action.number != 0 && one_in(drawing, 3))
        action.number |= GOSSIP_MAY_RETURN;
    then(drawing, &action, 0, ACTION_INVITE);
}

static void draw_nats(struct drawing *drawing)
{
    const struct plan *plan = drawing->plan;

    for (unsigned i = count_parents(plan); i < plan->options.nodes + GUESTS_MAX; i++) {
        struct action action = {.node = i, .number = seconds(drawing, 30, 120)};

        action.is_early = i < plan->options.nodes && !one_in(drawing, 4);
        if (!one_in(drawing, 4))
            then(drawing, &action, action.is_early ? 0 : between(drawing, 0, WILD_MS), ACTION_NAT);
    }
}

static void draw_relocation(struct drawing *drawing)
{
    struct action action = somewhere(drawing);

    then(drawing, &action, 0, ACTION_RELOCATE);
}

static void draw_name(struct drawing *drawing)
{
    struct action action = somewhere(drawing);

    action.other = (unsigned)between(drawing, 0, drawing->plan->options.nodes - 1);
    action.node %= count_parents(drawing->plan);
    then(drawing, &action, 0, ACTION_NAME);
    action.number = between(drawing, 1, 2);
    then(drawing, &action, seconds(drawing, 1, 120), ACTION_NAME);
}

static void draw_node_key(struct drawing *drawing)
{
    struct action action = somewhere(drawing);

    then(drawing, &action, 0, ACTION_RENEW_NODE);
}

static void draw_cluster_key(struct drawing *drawing)
{
    struct action action = {.at_ms = between(drawing, 0, WILD_MS)};

    then(drawing, &action, 0, ACTION_RENEW_CLUSTER);
}

static void draw_backup(struct drawing *drawing)
{
    struct action action = somewhere(drawing);

    then(drawing, &action, 0, ACTION_BACKUP_STORE);
    then(drawing, &action, seconds(drawing, 1, 100), ACTION_RESTORE_STORE);
    then(drawing, &action, seconds(drawing, 0, 10), ACTION_START);
}

static void draw_night(struct drawing *drawing)
{
    struct action action = somewhere(drawing);

    then(drawing, &action, 0, ACTION_REBOOT);
    then(drawing, &action, seconds(drawing, 1, 200), ACTION_START);
}

/* Longer than a ttl or an expiry. Some nodes start again meanwhile. */
static void draw_isolation(struct drawing *drawing)
{
    struct action action = somewhere(drawing);

    then(drawing, &action, 0, ACTION_ISOLATE);
    if (one_in(drawing, 2)) {
        then(drawing, &action, seconds(drawing, 0, 30), ACTION_STOP);
        then(drawing, &action, 0, ACTION_START);
    }
    then(drawing, &action, seconds(drawing, 60, 240), ACTION_REJOIN);
}

/* All nodes lose power, and start in any order. */
static void draw_blackout(struct drawing *drawing)
{
    uint64_t at_ms = one_in(drawing, 4) ? 0 : between(drawing, 0, WILD_MS);

    for (unsigned i = 0; i < drawing->plan->options.nodes + GUESTS_MAX; i++) {
        struct action action = {.node = i, .damage = VIRTUAL_DAMAGE_LOST};

        then(drawing, &action, at_ms, ACTION_KILL);
        then(drawing, &action, seconds(drawing, 0, 60), ACTION_START);
    }
}

static void draw_undone_leaving(struct drawing *drawing)
{
    struct action action = {.node = drawing->plan->options.nodes - 1};

    if (action.node == 0)
        return;
    then(drawing, &action, between(drawing, 0, WILD_MS), ACTION_BACKUP_STORE);
    then(drawing, &action, seconds(drawing, 1, 30), ACTION_LEAVE);
    then(drawing, &action, seconds(drawing, 1, 90), ACTION_RESTORE_STORE);
    then(drawing, &action, 0, ACTION_START);
}

/* In half of these plans the nodes write more than fits. */
static void draw_store_max(struct drawing *drawing)
{
    struct plan *plan = drawing->plan;

    plan->options.store_max = GOSSIP_STORE_MAX_LEAST;
    plan->options.store_spare = 2 * GOSSIP_STORE_MAX_LEAST; /* As with --store-max 30%. */
    if (one_in(drawing, 2))
        return;
    plan->options.rate_max *= 16;
    if (!one_in(drawing, 4))
        plan->retention =
            (struct gossip_retention){.size = sizeof(plan->retention), .keep_events = 1000000};
    for (uint64_t bytes = 0; bytes < GOSSIP_STORE_MAX_LEAST;) {
        struct action action = somewhere(drawing);

        action.node %= plan->options.nodes;
        action.number = between(drawing, 1, 12);
        action.size = between(drawing, 2000, 30000);
        bytes += action.number * action.size;
        then(drawing, &action, 0, ACTION_PUBLISH);
    }
}

/* Each has its own random numbers, so a new row at the end leaves the others as they are. */
static const struct {
    void (*draw)(struct drawing *drawing);
    unsigned one_in; /* Of so many plans, one has it, */
    unsigned most;   /* up to so many times. */
} features[] = {
    {draw_ttl, 2, 1},
    {draw_received_by, 2, 1},
    {draw_rate, 3, 1},
    {draw_never_restored, 8, 1},
    {draw_service, 2, 2},
    {draw_program, 1, 2},
    {draw_guest, 2, GUESTS_MAX},
    {draw_nats, 2, 1},
    {draw_relocation, 3, 2},
    {draw_node_key, 3, 2},
    {draw_cluster_key, 3, 2},
    {draw_backup, 3, 2},
    {draw_night, 2, 3},
    {draw_isolation, 2, 2},
    {draw_blackout, 5, 1},
    {draw_undone_leaving, 12, 1},
    {draw_name, 4, 1},
};

/* ---- The faults beneath. ---- */

/* Fits an action of the plan with retention to this cluster. Returns whether it stays. */
static bool adapt(const struct plan *plan, struct action *action)
{
    action->node %= plan->options.nodes + 1;
    action->other %= plan->options.nodes;
    switch (action->kind) {
    case ACTION_PUBLISH:
        action->number = 1 + action->number % 4;
        action->size %= 3000;
        return true;
    case ACTION_STORM:
        action->number = 1 + action->number % 3;
        return true;
    case ACTION_SKEW: /* Stamps that are further ahead are trouble until the clock is there. */
        action->offset %= 300 * SECOND_MS;
        return true;
    case ACTION_DRIFT:
        action->offset %= 1000;
        return true;
    case ACTION_ADD:
        action->node %= count_parents(plan);
        return true;
    case ACTION_EVICT:
        if (action->number % 2 == 0)
            action->kind = ACTION_REMOVE;
        return action->node >= count_parents(plan);
    case ACTION_LEAVE:
        return action->node >= count_parents(plan);
    default:
        return action->kind != ACTION_KEEP;
    }
}

/* Keeps some of the faults, and spreads them over the whole time. */
static void adapt_all(struct drawing *drawing)
{
    struct plan *plan = drawing->plan;
    size_t count = plan->action_count;

    plan->action_count = 0;
    for (size_t i = 0; i < count; i++) {
        struct action action = plan->actions[i];
        bool is_rare = action.kind >= ACTION_BACKUP || action.kind == ACTION_ISOLATE;
        bool ends_fault = action.kind == ACTION_START || action.kind == ACTION_RESUME ||
                          action.kind == ACTION_REJOIN || action.kind == ACTION_HEAL ||
                          action.number == UINT64_MAX;

        action.at_ms = action.at_ms * WILD_MS / plan->wild_ms;
        if ((is_rare || ends_fault || between(drawing, 1, count) <= FAULTS_MAX) &&
            adapt(plan, &action))
            plan->actions[plan->action_count++] = action;
    }
    plan->wild_ms = WILD_MS;
}

void plan_draw_joint(struct plan *plan, uint64_t seed)
{
    static const struct plan_faults faults = {
        .moves = true, .restores = true, .evicts = true, .values = true, .retention = true};
    struct drawing drawing = {plan, {seed ^ UINT64_C(0x6a6f696e74)}};
    struct world_options *options = &plan->options;
    bool is_large = seed % PLAN_LARGE_EVERY == PLAN_LARGE_EVERY - 1;

    plan_draw(plan, seed, &faults);
    plan->is_joint = options->unconnected = true;
    plan->layout = (enum layout_kind)between(&drawing, 0, LAYOUTS - 1);
    options->store = WORLD_SQLITE;
    options->nodes = (unsigned)(is_large ? between(&drawing, NODES_MAX / 4, NODES_MAX)
                                         : between(&drawing, 1, NODES_USUAL));
    if (plan->layout == LAYOUT_LINE && (is_large || one_in(&drawing, 16)))
        options->nodes = LINE_MAX_NODES;
    options->nodes_max = options->nodes + GUESTS_MAX + 2;
    options->period_ms = (uint32_t)most(options->period_ms, SECOND_MS / 2);
    options->keys = (unsigned)most(options->keys, 1);
    options->absent_ms *= 4;
    options->examine_every = 10000;
    plan->keyed_percent = (unsigned)most(plan->keyed_percent, 50);
    adapt_all(&drawing);
    for (size_t i = 0; i < sizeof(features) / sizeof(features[0]); i++) {
        struct drawing own = {plan, splitmix_split(&drawing.lots)};

        if (!one_in(&own, features[i].one_in))
            continue;
        for (uint64_t times = between(&own, 1, features[i].most); times > 0; times--)
            features[i].draw(&own);
    }
    if (!is_large && seed % STORE_MAX_EVERY == STORE_MAX_REST)
        draw_store_max(&drawing);
    plan->fills_node = !is_large && seed % FULL_EVERY == 0;
    plan_sort(plan);
}

uint64_t plan_probe_ms(const struct plan *plan)
{
    return plan->is_joint && plan->options.seed % 5 == 0 ? 5000 : 20000;
}

void plan_settings(const struct plan *plan, unsigned node, struct text *ret_lines)
{
    static const char *const choices[] = {[GOSSIP_CHOOSE_RANDOM] = "random",
                                          [GOSSIP_CHOOSE_ROUND_ROBIN] = "round-robin",
                                          [GOSSIP_CHOOSE_LEAST_RECENT] = "least-recent",
                                          [GOSSIP_CHOOSE_MOST_RELIABLE] = "most-reliable"};
    const struct world_options *options = &plan->options;

    text_print(ret_lines, "period = %" PRIu32 "ms\nfanout = %" PRIu32 "\nchoice = %s\n",
               options->period_ms, options->fanout, choices[options->choice]);
    if (plan->retention.keep_ms > 0)
        text_print(ret_lines, "keep = %" PRIu64 "ms\n", plan->retention.keep_ms);
    else if (plan->retention.size > 0 && plan->retention.keep_from == 0)
        text_print(ret_lines, "keep = %" PRIu64 "\n", 1 + plan->retention.keep_events);
    if (options->absent_ms > 0)
        text_print(ret_lines, "absent-after = %" PRIu64 "ms\n", options->absent_ms);
    if (options->rate_max > 0)
        text_print(ret_lines, "rate-max = %" PRIu64 "B/s\n", options->rate_max);
    if (plan_probe_ms(plan) < 20000)
        text_print(ret_lines, "probe-period = %" PRIu64 "ms\n", plan_probe_ms(plan));
    if (options->never_restored >> node % 64 & 1)
        text_add(ret_lines, "restorable = no\n");
}
