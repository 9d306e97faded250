/* The names of what campaigns count, and the sums over many runs. */
#include "tests/campaign/campaign.h"
#include "tests/support/checks.h"

#include <stdio.h>

static const char *const floor_reasons[FLOOR_REASONS] = {
    [REASON_GIVER_WAS_AWAY] = "giver was away",
    [REASON_AUTHOR_WAS_AWAY] = "author was away",
    [REASON_WAS_DOWN] = "new or long down",
    [REASON_WAS_SET_BACK] = "set back",
    [REASON_ALL_HAVE_PRUNED] = "all have pruned",
    [REASON_IS_YOUNG] = "young store",
    [REASON_FORCED] = "forced by a limit",
    [REASON_LOST_OWN_EVENTS] = "lost own events",
    [REASON_OTHER_BRANCH] = "another own branch",
    [REASON_LONG_GAP] = "long gap",
    [REASON_BY_ORDER] = "by order",
    [REASON_IS_OBSERVER] = "observer",
};

static const char *const readiness_reasons[READINESS_REASONS] = {
    [LACKING_PEER_AHEAD] = "lacking, peer ahead",
    [LACKING_ONLY_STUCK_PEERS] = "lacking, only stuck peers",
    [LACKING_NEVER_FILLED] = "lacking, never filled",
    [UNDECIDED_PEER_AWAITED] = "undecided, peer awaited",
    [UNDECIDED_NO_ANSWER] = "undecided, no answer",
    [SO_FAR_ALONE] = "so far, alone",
    [SO_FAR_PEER_REACHED] = "so far, peer reached",
    [SO_FAR_WAITED_IN_VAIN] = "so far, waited in vain",
    [SETTLED_ALL_REACHED] = "settled, all reached",
    [SETTLED_SOURCE_REACHED] = "settled, source reached",
    [FILLED_BY_SOURCE] = "filled, by source",
    [FILLED_DESPITE_LIMITED] = "filled, despite limited",
    [FILLED_ALL_IN_STEP] = "filled, all in step",
    [FILLED_DRAINED] = "filled, drained",
    [FILLED_NEW_CLUSTER] = "filled, new cluster",
    [FILLED_ALONE] = "filled, alone",
};

/* The one function that knows every count: its name, and whether it is a sum or a maximum. */
static void walk_coverage(struct campaign_coverage *coverage, const struct campaign_coverage *other,
                          campaign_count *show, void *context)
{
    char name[64];

#define COUNT(member, label)                                                                       \
    do {                                                                                           \
        if (other != nullptr)                                                                      \
            coverage->member += other->member;                                                     \
        if (show != nullptr)                                                                       \
            show(context, label, coverage->member);                                                \
    } while (0)

    COUNT(runs, "seeds");
    COUNT(simulated_ms, "simulated ms");
    COUNT(nodes, "nodes");
    COUNT(world.steps, "steps");
    COUNT(world.published, "published");
    COUNT(world.refused, "publications refused");
    COUNT(checker.events, "events");
    COUNT(checker.deliveries, "deliveries");
    COUNT(checker.popped, "deliveries shown");
    COUNT(checker.pairs, "pairs checked");
    COUNT(checker.pairs_exact, "pairs checked by bit sets");
    COUNT(checker.relations, "relations asked");
    COUNT(checker.checks, "checks");
    COUNT(checker.datagrams, "datagrams");
    COUNT(checker.boxes, "boxes opened");
    COUNT(checker.claims, "claims compared");
    COUNT(checker.streamed, "event bytes compared");
    COUNT(checker.restarts, "starts compared");
    COUNT(checker.unknown, "saves of unknown outcome");
    COUNT(checker.returned, "of those, had come to pass");
    COUNT(world.starts, "fault: starts");
    COUNT(world.kills, "fault: kills");
    COUNT(world.stops, "fault: stops");
    COUNT(world.deaths, "fault: ends by itself");
    COUNT(world.pauses, "fault: pauses");
    COUNT(world.clock_jumps, "fault: clock jumps");
    COUNT(world.clock_drifts, "fault: clock drifts");
    COUNT(checker.set_back_seen, "disks set back so that it shows");
    COUNT(checker.set_back_unseen, "disks set back so that it may not");
    COUNT(checker.epochs, "epochs opened anew");
    COUNT(checker.forks, "forks");
    COUNT(checker.cuts, "cuts saved");
    COUNT(checker.contested, "events behind cuts");
    COUNT(checker.reissued, "events issued again");
    COUNT(checker.branches_dropped, "branches dropped");
    COUNT(checker.excused, "causes behind cuts");
    COUNT(checker.puts, "puts");
    COUNT(checker.deletes, "deletes");
    COUNT(checker.with_condition, "events with a condition");
    COUNT(checker.additions, "additions");
    COUNT(checker.sums_read, "sums that were checked");
    COUNT(checker.reads_by_row[ROW_NEW], "reads at a node that never had the values");
    COUNT(checker.reads_by_row[ROW_CATCHING_UP], "reads at a node that catches up");
    COUNT(checker.reads_by_row[ROW_CUT_OFF], "reads at a restarted node that hears nobody");
    COUNT(checker.reads_by_row[ROW_OUT], "reads at a node that is out");
    COUNT(checker.deletes_by_row[ROW_NEW], "deletes at a node that never had the values");
    COUNT(checker.deletes_by_row[ROW_CATCHING_UP], "deletes at a node that catches up");
    COUNT(checker.deletes_by_row[ROW_CUT_OFF], "deletes at a restarted node that hears nobody");
    COUNT(checker.deletes_by_row[ROW_OUT], "deletes at a node that is out");
    COUNT(checker.with_context, "events with a context");
    COUNT(checker.with_seen, "events with a cursor");
    COUNT(checker.with_beside, "events that spare others");
    COUNT(checker.reissued_puts, "puts issued again");
    COUNT(checker.reissued_deletes, "deletes issued again");
    COUNT(checker.keys_lost, "issued again without their key");
    COUNT(checker.keys_read, "keys read");
    COUNT(checker.conflicts_read, "conflicts read");
    COUNT(checker.refused_early, "refused: not here yet");
    COUNT(checker.refused_stale, "refused: stale");
    COUNT(checker.refused_indexing, "refused: indexing");
    COUNT(world.table_saves, "saves of the index");
    COUNT(world.table_saves_failed, "of those, failed");
    for (enum readiness_reason i = READINESS_NO_REASON + 1; i < READINESS_REASONS; i++) {
        snprintf(name, sizeof(name), "readiness: %s", readiness_reasons[i]);
        COUNT(world.verdicts[i], name);
    }
    COUNT(checker.pruned, "retention: events pruned");
    COUNT(checker.pruned_past_absent, "retention: lacked by the absent");
    COUNT(checker.floors_taken, "retention: floors taken");
    for (enum floor_reason i = REASON_NONE + 1; i < FLOOR_REASONS; i++) {
        snprintf(name, sizeof(name), "floor taken: %s", floor_reasons[i]);
        COUNT(world.floors[i], name);
    }
    COUNT(checker.floors_unknown, "retention: unknown outcomes");
    COUNT(checker.floors_returned, "of those, had raised a floor");
    COUNT(checker.left, "retention: members left");
    COUNT(rogue.pages, "retention: the rogue's pages");
    COUNT(checker.values_found, "values found below floors");
    for (enum checker_excuse i = 0; i < EXCUSES; i++) {
        snprintf(name, sizeof(name), "excused: %s", checker_excuse_name(i));
        COUNT(excused[i], name);
    }
    for (enum operator_step i = 0; i < OPERATOR_STEPS; i++) {
        snprintf(name, sizeof(name), "step: %s", operator_step_name(i));
        COUNT(steps[i], name);
    }
    COUNT(slow_nats, "quiet only after learning NATs");
    COUNT(left_full, "joint: nodes left full");
    COUNT(invited, "joint: guests invited");
    COUNT(stalled_deaths, "deaths after a stall");
    COUNT(swaps, "addresses swapped");
    COUNT(moved_all, "joint: all nodes moved at once");
    COUNT(world.beacons, "joint: beacons");
    COUNT(expired, "joint: members expired");
    COUNT(expiries, "joint: expiries shown");
    COUNT(ready, "joint: processes got ready");
    COUNT(held_back, "joint: runs in which a condition waited for values");
    COUNT(node_keys, "joint: node keys renewed");
    COUNT(cluster_keys, "joint: cluster keys renewed");
    COUNT(network.lost_at_nats, "joint: lost at NATs");
    COUNT(lost_by_kind, "swarm: messages lost by their kind");
    COUNT(forwarders, "access: forwarders chosen");
    COUNT(forwarders_replaced, "access: forwarders replaced");
    COUNT(forwarders_lying, "access: the rogue chosen");
    COUNT(forwarders_hit, "access: faults of forwarders");
    COUNT(single_copies, "access: writers held to one copy");
    COUNT(catch_ups, "access: catch-ups judged");
    COUNT(excused_runs, "seeds with an excuse");
    COUNT(checker.forks_past_strangers, "forks past forgotten members");
    COUNT(checker.finals, "puts judged at the end");
    COUNT(checker.pruned_by_limit, "events that a limit has pruned");
    COUNT(world.exports, "retention: exports before floors");
    COUNT(world.backups, "backups");
    COUNT(world.restored, "fault: machines set back");
    COUNT(world.restored_databases, "fault: databases set back");
    COUNT(world.copied_back, "fault: files copied back");
    COUNT(world.copied_over, "fault: files copied over");
    COUNT(world.clones, "fault: clones");
    COUNT(world.short_cursors, "short cursors tried");
    COUNT(world.put_away, "clones put away");
    COUNT(cut_off_by_copies, "peers that a hidden copy has taken from its original");
    COUNT(world.flips, "fault: files with wrong bits");
    COUNT(world.flips_harmless, "of those, without effect");
    COUNT(world.flips_set_back, "of those, an earlier commit");
    COUNT(world.rebuilt, "of those, rebuilt");
    COUNT(world.moves, "fault: moves");
    COUNT(world.evictions, "fault: evictions");
    for (enum world_wrong i = 0; i < WRONGS; i++) {
        snprintf(name, sizeof(name), "%s wrong %s",
                 i < WRONG_RECEIPTS   ? "fault: a member's"
                 : i < WRONG_ACKS     ? "retention:"
                 : i < WRONG_FORWARDS ? "layouts:"
                                      : "access:",
                 world_wrong_name(i));
        COUNT(rogue.wrongs[i], name);
    }
    for (enum gossip_budget i = 0; i < GOSSIP_BUDGETS; i++) {
        snprintf(name, sizeof(name), "above a budget: %s", gossip_budget_name(i));
        COUNT(above[i], name);
    }
    COUNT(network.lost, "fault: datagrams lost");
    COUNT(network.lost_in_bursts, "fault: lost in bursts");
    COUNT(network.lost_in_cuts, "fault: lost in cuts");
    COUNT(network.lost_in_flaps, "fault: lost in flaps");
    COUNT(network.lost_in_queues, "fault: lost in queues");
    COUNT(network.duplicated, "fault: duplicated");
    COUNT(network.reordered, "fault: reordered");
    COUNT(network.corrupted, "fault: corrupted");
    COUNT(network.truncated, "fault: truncated");
    COUNT(network.delayed_by_tail, "fault: late by a tail");
    COUNT(network.queued, "fault: queued for bandwidth");
    COUNT(network.astray, "fault: astray");
    for (size_t i = 0; i < VIRTUAL_OPERATIONS; i++) {
        snprintf(name, sizeof(name), "file operations: %s",
                 operation_name((enum virtual_operation)i));
        COUNT(disk.operations[i], name);
    }
    for (size_t i = 0; i < VIRTUAL_OPERATIONS; i++) {
        snprintf(name, sizeof(name), "fault: failed %s", operation_name((enum virtual_operation)i));
        COUNT(disk.failed[i], name);
    }
    for (size_t i = 0; i < VIRTUAL_DAMAGES; i++) {
        snprintf(name, sizeof(name), "fault: crashes, damage %s",
                 damage_name((enum virtual_damage)i));
        COUNT(disk.crashes[i], name);
    }
    COUNT(disk.full, "fault: disk full");
    COUNT(disk.lost, "fault: writes lost");
    COUNT(disk.torn, "fault: writes torn");
    COUNT(disk.shuffled, "fault: writes reordered");
    COUNT(disk.flipped, "fault: bits flipped");
    for (size_t i = 0; i < ACTIONS; i++) {
        snprintf(name, sizeof(name), "action: %s", action_name((enum action_kind)i));
        COUNT(actions[i], name);
    }
#undef COUNT
    if (other != nullptr && other->converged_ms_max > coverage->converged_ms_max)
        coverage->converged_ms_max = other->converged_ms_max;
    if (show != nullptr)
        show(context, "longest way to agreement, ms", coverage->converged_ms_max);
}

void campaign_coverage_add(struct campaign_coverage *sum, const struct campaign_coverage *run)
{
    walk_coverage(sum, run, nullptr, nullptr);
}

void campaign_coverage_show(const struct campaign_coverage *coverage, campaign_count *show,
                            void *context)
{
    struct campaign_coverage copy = *coverage;

    walk_coverage(&copy, nullptr, show, context);
}
