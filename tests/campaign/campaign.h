/*
 * A campaign carries out a plan in a world and then ends all faults. All nodes must then agree and
 * fall quiet. It counts what was covered.
 */
#ifndef GOSSIP_LAB_CAMPAIGN_H
#define GOSSIP_LAB_CAMPAIGN_H

#include "tests/campaign/plan.h"

/* What a node's status can ask of its operator. */
enum operator_step {
    STEP_RAISE_LIMIT,
    STEP_ADMIT,
    STEP_DISMISS,
    STEP_REMOVE_LEFT,
    STEP_RENEW_AGAIN,
    STEP_JOIN_AGAIN,
    STEP_REMOVE_GONE,
    STEP_BOOTSTRAP,
    STEP_RETIRE_LEFT,
    STEP_EVICT_LIAR,
    STEP_TAKE_FLOOR,
    STEP_CHOOSE_SIDE,
    OPERATOR_STEPS,
};

const char *operator_step_name(enum operator_step step);

/* The counts of one run, or the sum of many. */
struct campaign_coverage {
    uint64_t runs;
    uint64_t simulated_ms;
    uint64_t nodes;
    uint64_t lost_by_kind;
    uint64_t converged_ms_max; /* The longest time that nodes took to agree after the faults had
                                  ended. */
    uint64_t actions[ACTIONS];
    uint64_t above[GOSSIP_BUDGETS]; /* How often something was above a budget. Counts only nodes
                                       that were up at the end, since their last start. */
    struct world_stats world;
    struct rogue_stats rogue;
    struct virtual_network_stats network;
    struct virtual_disk_stats disk;
    struct checker_stats checker;
    uint64_t excused[EXCUSES]; /* Runs that have met each limit, */
    uint64_t excused_runs;     /* and any of them. */
    uint64_t steps[OPERATOR_STEPS];
    uint64_t slow_nats; /* Runs that needed more time to fall quiet. */
    uint64_t left_full; /* Runs in which a node stayed full, and behind. */
    uint64_t invited;
    uint64_t moved_all;
    uint64_t stalled_deaths;
    uint64_t swaps;
    uint64_t expired;  /* Members. */
    uint64_t expiries; /* Of values, as nodes have shown them. */
    uint64_t ready;    /* Processes. */
    uint64_t
        held_back; /* Runs in which a condition has waited for values that were on their way. */
    uint64_t node_keys;
    uint64_t cluster_keys;
    uint64_t cut_off_by_copies;
    uint64_t forwarders;          /* Chosen while the faults lasted. */
    uint64_t forwarders_replaced; /* Of those: in the place of another one, */
    uint64_t forwarders_lying;    /* and the rogue. */
    uint64_t forwarders_hit;      /* Faults that were aimed at one. */
    uint64_t single_copies;       /* Writers whose bytes were held against one copy. */
    uint64_t catch_ups;           /* Whose bytes were judged. */
};

struct campaign_result {
    struct violation violation; /* Its invariant is NONE if no violation was found. */
    uint64_t trace;
    struct campaign_coverage coverage;
};

/* Carries out plan, with the usual budget where its options have none. narrator is as in world.h,
 * and may be NULL. */
void campaign_run(const struct plan *plan, world_narrator *narrator, void *context,
                  struct campaign_result *ret_result);

void campaign_coverage_add(struct campaign_coverage *sum, const struct campaign_coverage *run);

/* Calls show for every count, in the order of the struct. */
typedef void campaign_count(void *context, const char *name, uint64_t count);
void campaign_coverage_show(const struct campaign_coverage *coverage, campaign_count *show,
                            void *context);

#endif
