#include "cmd/sim/play/play_members.h"

#include <inttypes.h>
#include <stdio.h>

enum { RECEIPTS_MS = 1000 };

static bool runs(const struct stage *stage, unsigned node)
{
    return stage->journal->nodes[node].is_up && !stage->journal->nodes[node].is_paused;
}

/* A repeated statement does not wait for receipts: they are there at its next turn. */
static bool prune(struct stage *stage, const struct statement *statement, unsigned node)
{
    const struct gossip_retention rules = {
        .size = sizeof(rules), .keep_ms = statement->time_ms, .keep_events = statement->number};
    struct stage_pruned pruned = {.why = "failed"};
    char line[96];

    stage->journal->may_have_floors = true;
    if (!stage->ops->prune(stage, node, &rules, statement->every_ms > 0 ? 0 : RECEIPTS_MS, &pruned))
        return false;
    snprintf(line, sizeof(line), "pruned %" PRIu64 " events; kept: %s", pruned.events, pruned.why);
    journal_notice(stage->journal, stage->ops->now_ms(stage), node, line);
    return true;
}

static bool order(struct stage *stage, const struct script *script, enum statement_kind kind,
                  unsigned node, unsigned by)
{
    struct journal_node *evicted = &stage->journal->nodes[node];
    bool is_first = !evicted->is_evicted;

    if (!runs(stage, by)) {
        snprintf(stage->explanation, sizeof(stage->explanation),
                 "%s does not run: start or resume it first", script->nodes[by].name);
        stage->is_unchanged = true;
        return false;
    }
    if (!stage->ops->order(stage, kind, node, by))
        return false;
    if (kind == STATEMENT_REMOVE && !evicted->is_evicted) {
        evicted->is_out = evicted->is_removed = true;
        journal_out(stage->journal, stage->ops->now_ms(stage), node);
    }
    if (kind != STATEMENT_EVICT)
        return true;
    evicted->is_out = evicted->is_evicted = true;
    if (!stage->ops->read_clocks(stage))
        return false;
    for (uint32_t i = 0; i < stage->journal->author_count; i++) {
        uint64_t held = counts_get(&stage->journal->nodes[by].clock, i);

        if (is_first || held < counts_get(&evicted->counted, i))
            counts_set(&evicted->counted, i, held);
    }
    journal_out(stage->journal, stage->ops->now_ms(stage), node);
    return true;
}

bool play_member(struct stage *stage, const struct script *script,
                 const struct statement *statement, unsigned node)
{
    if (statement_is_order(statement))
        return order(stage, script, statement->kind, node, node_set_first(&statement->others));
    if (!runs(stage, node))
        return true;
    if (statement->kind == STATEMENT_PRUNE)
        return prune(stage, statement, node);
    stage->journal->nodes[node].is_out = true;
    journal_out(stage->journal, stage->ops->now_ms(stage), node);
    return stage->ops->leave(stage, node);
}

bool play_read_members(struct stage *stage, struct node_set nodes)
{
    for (unsigned i = 0; i < stage->journal->node_count; i++)
        if (node_set_has(&nodes, i) && runs(stage, i) && !stage->ops->read_members(stage, i))
            return false;
    return true;
}
