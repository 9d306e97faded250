/* Carries out leave, invite, and the orders that one member gives about others. */
#include "cmd/lab/sim/play/play_state.h"

#include <stdlib.h>
#include <string.h>

bool play_order(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;
    enum statement_kind kind = statement->kind;
    unsigned by = node_set_first(&statement->others);
    struct journal_node *evicted = &stage->journal->nodes[node];
    bool is_first = !evicted->is_evicted;

    if (!play_runs(play, by))
        return stage_refuse(stage, "%s does not run: start or resume it first",
                            play->script->nodes[by].name);
    if (!stage->ops->order(stage, kind, node, by))
        return false;
    if (kind == STATEMENT_REMOVE && !evicted->is_evicted) {
        evicted->is_out = evicted->is_removed = true;
        journal_out(stage->journal, play_now(play), node);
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
    journal_out(stage->journal, play_now(play), node);
    return true;
}

bool play_invite(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;
    const struct script_node *nodes = play->script->nodes;
    unsigned by = node_set_first(&statement->others);
    struct write_limit limit = {};

    if (stage->journal->nodes[node].has_run)
        return statement->is_all || statement->every_ms > 0 ||
               stage_refuse(stage, "%s has run already", nodes[node].name);
    if (!play_runs(play, by))
        return stage_refuse(stage, "%s does not run: start or resume it first", nodes[by].name);
    if (!wiring_passes(play->wiring, node, by) || !wiring_passes(play->wiring, by, node) ||
        node_set_has(&play->hidden, by))
        return stage_refuse(stage, "%s cannot reach %s", nodes[node].name, nodes[by].name);
    if (statement->text) {
        struct script_text text =
            play_fill(play, statement->text, statement->size, &statement->text_marks, node);
        const char *fault = limit_read(strlen(text.data) == text.size ? text.data : "", &limit);

        free(text.data);
        if (fault || !limit_fits(&limit, nodes[node].name) || !limit_fits(&limit, "n1000"))
            return stage_refuse(stage, "writes: %s", fault ? fault : "the prefix is too long");
    }
    return stage->ops->invite(stage, node, by, statement->rights,
                              statement->text ? &limit : nullptr) &&
           stage->ops->start(stage, statement->line, node);
}

bool play_leave(struct play *play, const struct statement *, unsigned node)
{
    play->stage->journal->nodes[node].owed++;
    play->stage->journal->nodes[node].is_out = true;
    journal_out(play->stage->journal, play_now(play), node);
    return play->stage->ops->leave(play->stage, node);
}
