/*
 * Carries out prune. Between far nodes, a node must first learn what its peers have, and that would
 * delay the script. So the lab looks at the node's peers for some time before, as a user could.
 */
#include "cmd/lab/sim/play/play_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/base/kept.h"
#include "gossip/base/least.h"

constexpr int PATIENCE_MS = 1000;
constexpr int AHEAD_MS = 15000;
constexpr int SERIES_GAP_MS = 5 * SAMPLE_MS; /* After a longer pause, the looks begin anew. */

/* The nodes to look at now, and when the looks for a later prune begin. */
struct plan {
    uint64_t now_ms;
    struct node_set nodes;
    uint64_t next_ms;
};

static void add_prune(struct plan *plan, const struct statement *statement, uint64_t due_ms)
{
    if (statement->kind != STATEMENT_PRUNE || due_ms == UINT64_MAX)
        return;
    if (due_ms <= plan->now_ms + AHEAD_MS)
        plan->nodes = node_set_union(plan->nodes, statement->nodes);
    else
        plan->next_ms = least(plan->next_ms, due_ms - AHEAD_MS);
}

/* Follows the script's time through the lines to come, as far as it can matter before the next
 * sample. While a time is not known, ms is the earliest possible one. */
static void add_lines(const struct play *play, struct plan *plan)
{
    struct ahead ahead = play->ahead;
    uint64_t end_ms =
        plan->now_ms + AHEAD_MS + (plan->now_ms <= SCRIPT_DAY_MS ? SAMPLE_MS : LATE_SAMPLE_MS);

    for (; ahead.index < play->script->count && ahead.ms <= end_ms; ahead.index++) {
        const struct statement *statement = &play->script->statements[ahead.index];

        if (statement->is_dropped)
            continue;
        if (statement->is_at && !ahead.is_timed) {
            if (statement->is_time_drawn) {
                ahead.is_known = false;
            } else if (statement->is_relative) {
                ahead.ms += statement->at_ms;
            } else if (statement->at_ms >= most(ahead.ms, plan->now_ms)) {
                ahead.ms = statement->at_ms;
                ahead.is_known = true;
            }
        }
        if (ahead.is_known)
            add_prune(plan, statement, ahead.ms);
        ahead = play_ahead_after(ahead, statement);
    }
}

struct ahead play_ahead_after(struct ahead ahead, const struct statement *statement)
{
    ahead.is_timed = false;
    if (statement->kind == STATEMENT_WAIT)
        ahead.ms += statement->time_ms;
    ahead.ms += statement->stays_ms;
    if (statement->is_within || (statement->every_ms == 0 &&
                                 (statement->received_by > 0 || statement->kind == STATEMENT_RUN)))
        ahead.is_known = false;
    return ahead;
}

static struct plan make_plan(const struct play *play)
{
    struct plan plan = {.now_ms = play_now(play), .next_ms = UINT64_MAX};

    for (size_t i = 0; i < play->repeated_count; i++)
        add_prune(&plan, &play->script->statements[play->repeated[i].index],
                  play_next_due(play, &play->repeated[i]));
    add_lines(play, &plan);
    return plan;
}

uint64_t play_looks_due_ms(const struct play *play)
{
    struct plan plan = make_plan(play);

    return node_set_is_empty(plan.nodes) ? plan.next_ms : plan.now_ms + SAMPLE_MS;
}

bool play_look_before_prunes(struct play *play)
{
    struct plan plan = make_plan(play);

    for (unsigned i = 0; i < play->script->node_count; i++) {
        struct looks *looks = &play->looks[i];

        if (!node_set_has(&plan.nodes, i))
            continue;
        if (play->sample_ms > 0 &&
            (!looks->has_any || plan.now_ms > looks->last_ms + SERIES_GAP_MS))
            looks->enough_ms = plan.now_ms + AHEAD_MS - 3 * (uint64_t)SAMPLE_MS;
        looks->has_any = true;
        looks->last_ms = plan.now_ms;
        if (play_runs(play, i) && !play->stage->ops->look_at_peers(play->stage, i))
            return false;
    }
    return true;
}

static bool is_prepared(const struct play *play, unsigned node)
{
    const struct looks *looks = &play->looks[node];

    return looks->has_any && looks->last_ms >= looks->enough_ms &&
           play_now(play) <= looks->last_ms + AHEAD_MS;
}

static bool is_held_back(const struct stage_pruned *pruned)
{
    return strcmp(pruned->why, kept_word(GOSSIP_KEPT_NOTHING)) != 0 &&
           strcmp(pruned->why, kept_word(GOSSIP_KEPT_RETAINED)) != 0;
}

/* A prune with a timeout would outlast it on a slow line, so this repeats one without. */
static bool prune_in_time(struct play *play, unsigned node, const struct gossip_retention *rules,
                          struct stage_pruned *pruned)
{
    struct stage *stage = play->stage;
    uint64_t end_ms = play_now(play) + PATIENCE_MS;

    for (uint64_t pause_ms = LOOK_MS; play_runs(play, node); pause_ms += pause_ms / 2) {
        uint64_t until_ms;

        if (!stage->ops->prune(stage, node, rules, 0, pruned))
            return false;
        if (!is_held_back(pruned) || play_now(play) >= end_ms)
            break;
        until_ms = least(play_now(play) + pause_ms, end_ms);
        while (play_now(play) < until_ms)
            if (!stage->ops->advance(stage, until_ms))
                return false;
    }
    return true;
}

/* A repeated statement does not wait for receipts: they are there at its next turn. */
bool play_prune(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;
    const struct gossip_retention rules = {
        .size = sizeof(rules), .keep_ms = statement->time_ms, .keep_events = statement->number};
    struct stage_pruned pruned = {.why = "failed"};
    uint32_t patience_ms = statement->every_ms > 0 ? 0 : PATIENCE_MS;
    char line[96];

    stage->journal->may_have_floors = true;
    if (patience_ms > 0 && is_prepared(play, node)
            ? !prune_in_time(play, node, &rules, &pruned)
            : !stage->ops->prune(stage, node, &rules, patience_ms, &pruned))
        return false;
    snprintf(line, sizeof(line), "pruned %" PRIu64 " events; kept: %s", pruned.events, pruned.why);
    journal_notice(stage->journal, play_now(play), node, line);
    return true;
}
