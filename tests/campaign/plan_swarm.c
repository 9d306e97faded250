/*
 * Adds to any plan what the others never draw. Each of the three parts is on in half of the runs.
 *
 * Links lose all messages of some kinds for a time. That reaches the rules for the last unanswered
 * question, which random loss hardly does. People look at nodes. And in a joint plan, each node has
 * settings of its own.
 */
#include "tests/campaign/plan.h"

#include "gossip/base/splitmix.h"
#include "gossip/format/datagram.h"

constexpr int LOSSES_MAX = 6;
constexpr int LOOKS_MAX = 40;

static bool one_in(struct splitmix *lots, uint64_t number)
{
    return splitmix_below(lots, number) == 0;
}

#define ONE_OF(lots, array) ((array)[splitmix_below(lots, sizeof(array) / sizeof(*(array)))])

static uint32_t draw_kinds(struct splitmix *lots)
{
    static const enum message_kind firsts_of_releases[] = {MESSAGE_SPREAD, MESSAGE_ACK,
                                                           MESSAGE_RECORD_SEARCH, MESSAGE_GOODBYE};
    uint32_t kinds = 0;

    if (one_in(lots, 2))
        return UINT32_MAX << ONE_OF(lots, firsts_of_releases);
    /* Without digests, pulls or parts, a node would rightly call its peers stuck. */
    for (enum message_kind kind = MESSAGE_ADDRESSES; kind < MESSAGE_KINDS; kind++)
        kinds |= (uint32_t)one_in(lots, 4) << kind;
    return kinds;
}

/* Half of the losses are there from the start, and half last until the faults end. */
static void add_loss(struct plan *plan, struct splitmix *lots)
{
    struct action loss = {.kind = ACTION_LOSE_KINDS};

    loss.at_ms = one_in(lots, 2) ? 0 : splitmix_below(lots, plan->wild_ms + 1);
    loss.node = (unsigned)splitmix_below(lots, plan->options.nodes);
    loss.other = one_in(lots, 2) ? loss.node : (unsigned)splitmix_below(lots, plan->options.nodes);
    loss.number = draw_kinds(lots);
    plan_add(plan, &loss);
    if (one_in(lots, 2)) {
        loss.at_ms = splitmix_between(lots, loss.at_ms, plan->wild_ms);
        loss.number = 0;
        plan_add(plan, &loss);
    }
}

static void add_look(struct plan *plan, struct splitmix *lots)
{
    struct action look = {.kind = one_in(lots, 2) ? ACTION_LOOK : ACTION_ASK_MEMBERS};

    look.at_ms = splitmix_below(lots, plan->wild_ms + 1);
    look.node = (unsigned)splitmix_below(lots, plan->options.nodes);
    plan_add(plan, &look);
}

void plan_swarm(struct plan *plan, uint64_t seed)
{
    struct splitmix lots = {seed ^ UINT64_C(0x737761726d)};
    uint64_t losses = one_in(&lots, 2) ? splitmix_between(&lots, 1, LOSSES_MAX) : 0;
    uint64_t looks = one_in(&lots, 2) ? splitmix_between(&lots, 1, LOOKS_MAX) : 0;

    for (uint64_t i = 0; i < losses; i++)
        add_loss(plan, &lots);
    for (uint64_t i = 0; i < looks; i++)
        add_look(plan, &lots);
    if (plan->is_joint && one_in(&lots, 2))
        plan->own_settings = splitmix_next(&lots) | 1;
    plan_sort(plan);
}

void plan_own_settings(const struct plan *plan, unsigned node, struct text *ret_lines)
{
    static const char *const choices[][4] = {
        {"keep =\n", "keep =\nkeep = 1\n", "keep =\nkeep = 3kB\n", "keep =\nkeep = 5s\n"},
        {"alone-after = 1ms\n", "alone-after = 1s\n", "alone-after = 30s\n",
         "alone-after = 1min\n"},
        {"restorable = start\n", "restorable = start\n", "restorable = yes\n", "restorable = no\n"},
        {"period = 100ms\n", "period = 250ms\n", "period = 500ms\n", "period = 2s\n"},
        {"single-copy = yes\n", "lan = yes\n", "lan = yes\n", "fanout = 3\n"},
    };
    struct splitmix all = {plan->own_settings};
    struct splitmix own = {plan->own_settings ^ (uint64_t)(node + 1) << 32};

    if (plan->own_settings == 0)
        return;
    for (size_t i = 0; i < sizeof(choices) / sizeof(*choices); i++) {
        if (one_in(&all, 2) && !one_in(&own, 3))
            text_add(ret_lines, ONE_OF(&own, choices[i]));
    }
    for (size_t i = 0; i < plan->action_count; i++) {
        if (plan->actions[i].kind == ACTION_NAME)
            return; /* The world needs an address for an advertised name. */
    }
    if (one_in(&all, 3))
        text_print(ret_lines, "advertise = %s\n", world_name(node).text);
}
