/*
 * Plans in which more members write in turns than a pull can name, and more than may wait unasked.
 * Meanwhile one node is away, the others may be split, and some are killed. At the end a new node
 * joins.
 */
#include "tests/campaign/plan.h"

#include "gossip/base/splitmix.h"

constexpr int SECOND_MS = 1000;
constexpr int MEET_MS = 10000;
constexpr int TURN_MS = 60;
constexpr int TURNS = 400;
constexpr int KILLS = 3;

static void add(struct plan *plan, uint64_t at_ms, enum action_kind kind, uint64_t node)
{
    plan_add(plan, &(struct action){.at_ms = at_ms, .kind = kind, .node = (unsigned)node});
}

void plan_draw_writers(struct plan *plan, uint64_t seed)
{
    struct splitmix lots = {seed};
    struct world_options *options = &plan->options;
    uint64_t end_ms = MEET_MS + TURNS * TURN_MS;
    bool is_large = seed % 2 == 0; /* Then their bytes are too many, and otherwise their number. */
    unsigned away;

    *plan = (struct plan){
        .wild_ms = end_ms + 3 * SECOND_MS, .quiet_ms = 240 * SECOND_MS, .late_joiner = true};
    options->seed = splitmix_next(&lots);
    options->nodes = (unsigned)splitmix_between(&lots, GOSSIP_WANTS_MAX + 2, GOSSIP_WANTS_MAX + 8);
    options->nodes_max = options->nodes + 8;
    options->store = splitmix_below(&lots, 3) == 0 ? WORLD_SQLITE : WORLD_MEMORY;
    options->period_ms = SECOND_MS;
    options->fanout = 1;
    options->payload_max = GOSSIP_PAYLOAD_DEFAULT;
    options->keys = 48;
    plan->keyed_percent = is_large ? 50 : 5;
    plan->joins_first_only = splitmix_below(&lots, 2) == 0;
    plan->links.latency_ms = (uint32_t)splitmix_between(&lots, 1, 25);
    plan->links.jitter_ms = (uint32_t)splitmix_below(&lots, 10);
    away = options->nodes - 1;

    add(plan, MEET_MS, ACTION_STOP, away);
    if (splitmix_below(&lots, 2) == 0)
        add(plan, MEET_MS + SECOND_MS, ACTION_SPLIT, splitmix_between(&lots, 1, away));
    for (uint64_t at_ms = MEET_MS; at_ms < end_ms; at_ms += TURN_MS)
        plan_add(plan, &(struct action){.at_ms = at_ms,
                                        .kind = ACTION_PUBLISH,
                                        .node = (unsigned)splitmix_below(&lots, away),
                                        .number = is_large ? 1 : 14,
                                        .size = is_large ? 15000 : 20});
    add(plan, end_ms, ACTION_HEAL, 0);
    add(plan, end_ms, ACTION_START, away);
    for (unsigned i = 0; i < KILLS; i++) {
        uint64_t at_ms = end_ms + splitmix_below(&lots, 2 * SECOND_MS);

        add(plan, at_ms, ACTION_KILL, splitmix_below(&lots, options->nodes));
    }
    plan_sort(plan);
}
