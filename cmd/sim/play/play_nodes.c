/* Carries out a statement at one node. */
#include "cmd/sim/play/play_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/allocate.h"
#include "cmd/sim/play/play_members.h"

/* Whether a statement about a node's files must be skipped, because the node runs. */
static bool is_left_out(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;

    if (!stage->journal->nodes[node].is_up)
        return false;
    if (statement->is_all || statement->every_ms == 0)
        return statement->is_all;
    journal_notice(stage->journal, play_now(play), node,
                   "its files are not copied, because it runs");
    play->has_left_out = true;
    return true;
}

static void do_to_node(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;
    const struct stage_ops *ops = stage->ops;
    const struct journal_node *seen = &stage->journal->nodes[node];
    unsigned line = statement->line;
    bool is_done = true;

    switch (statement->kind) {
    case STATEMENT_KILL:
        is_done = !seen->is_up || ops->kill(stage, line, node);
        break;
    case STATEMENT_POWER_LOSS:
        is_done = !seen->is_up || ops->lose_power(stage, line, node, statement->damage);
        break;
    case STATEMENT_STOP:
        is_done = !seen->is_up || ops->stop(stage, line, node);
        break;
    case STATEMENT_START:
        if (!seen->is_up && statement->program && ops->install)
            ops->install(stage, node, statement->program);
        is_done = seen->is_up || ops->start(stage, line, node);
        break;
    case STATEMENT_PAUSE:
        if (seen->is_up && !seen->is_paused) {
            is_done = ops->pause(stage, node);
            journal_paused(stage->journal, node, true);
        }
        break;
    case STATEMENT_RESUME:
        if (seen->is_up && seen->is_paused) {
            is_done = ops->resume(stage, node);
            journal_paused(stage->journal, node, false);
        }
        break;
    case STATEMENT_BACKUP:
    case STATEMENT_RESTORE:
    case STATEMENT_CLONE:
        if (is_left_out(play, statement, node))
            return;
        if (seen->is_up) {
            snprintf(stage->explanation, sizeof(stage->explanation), "%s runs: stop it before",
                     play->script->nodes[node].name);
            is_done = false;
        } else if (statement->kind == STATEMENT_BACKUP) {
            is_done = ops->backup(stage, node);
            if (is_done)
                journal_backed_up(stage->journal, node);
        } else if (statement->kind == STATEMENT_CLONE) {
            is_done = ops->clone(stage, node, statement->copy);
        } else if (!statement->is_all || seen->has_backup) {
            is_done = ops->restore(stage, node, statement->is_machine);
            if (is_done)
                journal_restored(stage->journal, play_now(play), line, node);
        }
        break;
    case STATEMENT_PRUNE:
    case STATEMENT_LEAVE:
    case STATEMENT_EVICT:
    case STATEMENT_REMOVE:
    case STATEMENT_RENEW:
    case STATEMENT_ADMIT:
    case STATEMENT_TAKE_FLOOR:
        is_done = play_member(stage, play->script, statement, node);
        break;
    case STATEMENT_SKEW:
        is_done = ops->skew(stage, node,
                            statement->is_negative ? -(int64_t)statement->time_ms
                                                   : (int64_t)statement->time_ms);
        break;
    case STATEMENT_DRIFT:
        is_done = ops->drift(stage, node,
                             (int32_t)statement->drift_ppm * (statement->is_negative ? -1 : 1));
        break;
    case STATEMENT_DISK:
        is_done = ops->disk(stage, node, statement->disk,
                            statement->disk == DISK_SLOW ? statement->time_ms : statement->size);
        break;
    default:
        break;
    }
    if (!is_done && play->script->by_hand && stage->is_unchanged) {
        journal_notice(stage->journal, play_now(play), node, stage->explanation);
        play->is_refused = true;
        return;
    }
    play_require(play, line, is_done);
}

static void publish(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;
    uint64_t count = statement->kind == STATEMENT_LOAD ? 1 : statement->number;
    struct gossip_publication publication = {
        .size = sizeof(publication),
        .data = statement->text,
        .data_size = statement->size,
        .key = statement->key,
        .deletes = statement->kind == STATEMENT_DELETE,
        .context = statement->read > 0 ? play_reading(play, statement->read)->context : NULL,
    };

    if (!play_is_at(play, statement, node))
        return;
    for (uint64_t i = 0; i < count && !play->failed; i++) {
        size_t size = statement->size;
        char text[32];
        size_t digits;
        char *data;

        journal_asked(stage->journal, play_now(play), statement->line, node, statement->key);
        if (statement->text || publication.deletes) {
            play_require(play, statement->line, stage->ops->publish(stage, node, &publication));
            continue;
        }
        digits = (size_t)snprintf(text, sizeof(text), "%" PRIu64, ++play->published);
        if (size == 0)
            size = digits;
        data = room_new(size);
        memset(data, '.', size);
        memcpy(data, text, size < digits ? size : digits);
        publication.data = data;
        publication.data_size = size;
        play_require(play, statement->line, stage->ops->publish(stage, node, &publication));
        free(data);
    }
}

void play_publish_in_turn(struct play *play, const struct repeated *repeated)
{
    const struct statement *statement = &play->script->statements[repeated->index];
    unsigned count = play->script->node_count;
    unsigned wanted;
    unsigned able = 0;

    for (unsigned i = 0; i < count; i++)
        able += play_is_at(play, statement, i);
    if (able == 0)
        return;
    wanted = (unsigned)(repeated->count % able);
    for (unsigned i = 0; i < count; i++) {
        if (!play_is_at(play, statement, i))
            continue;
        if (wanted-- == 0) {
            publish(play, statement, i);
            return;
        }
    }
}

void play_at_node(struct play *play, const struct statement *statement, unsigned node)
{
    if (statement->kind != STATEMENT_PUBLISH && !statement_writes_key(statement))
        do_to_node(play, statement, node);
    else if (play_runs(play, node))
        publish(play, statement, node);
    else if (!statement->is_all && statement->every_ms == 0)
        journal_notice(play->stage->journal, play_now(play), node,
                       "it writes nothing, because it does not run");
}
