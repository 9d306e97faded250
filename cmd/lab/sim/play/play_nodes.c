/* Carries out a statement at one node. */
#include "cmd/lab/sim/play/play_state.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

/* ---- Processes and machines. ---- */

static bool kill_node(struct play *play, const struct statement *statement, unsigned node)
{
    return play->stage->ops->kill(play->stage, statement->line, node);
}

static bool lose_power(struct play *play, const struct statement *statement, unsigned node)
{
    return play->stage->ops->lose_power(play->stage, statement->line, node, statement->damage);
}

/* It also stops a node that a fault has paused meanwhile. */
static bool stop(struct play *play, const struct statement *statement, unsigned node)
{
    return !play->stage->journal->nodes[node].is_up ||
           play->stage->ops->stop(play->stage, statement->line, node);
}

static bool start(struct play *play, const struct statement *statement, unsigned node)
{
    bool has_run = play->stage->journal->nodes[node].has_run;

    play->unread[node] = 0;
    if (statement->program && play->stage->ops->install)
        play->stage->ops->install(play->stage, node, statement->program);
    if (!play->stage->ops->start(play->stage, statement->line, node))
        return false;
    if (has_run)
        play->recovered_ms = play_now(play) + RECOVERY_MS;
    return true;
}

/* With `for`, the end of that time starts the node. */
static bool restart(struct play *play, const struct statement *statement, unsigned node)
{
    if (!stop(play, statement, node))
        return false;
    if (statement->kind == STATEMENT_REBOOT)
        play->stage->ops->reboot(play->stage, node);
    return statement->for_ms > 0 || start(play, statement, node);
}

/* Any setting may make a node prune. */
static bool configure(struct play *play, const struct statement *statement, unsigned node)
{
    if (play->stage->journal->nodes[node].has_run)
        play->unread[node] = statement->line;
    play->stage->configured = (size_t)(statement - play->script->statements) + 1;
    play->stage->journal->may_have_floors = true;
    return true;
}

static bool set_access(struct play *play, const struct statement *statement, unsigned node)
{
    return play->stage->ops->access(play->stage, node, &statement->access);
}

static bool set_nat(struct play *play, const struct statement *statement, unsigned node)
{
    play->hidden = (statement->time_ms > 0 ? node_set_union : node_set_without)(play->hidden,
                                                                                node_set_of(node));
    return play->stage->ops->nat(play->stage, node, (uint32_t)statement->time_ms);
}

static bool move(struct play *play, const struct statement *, unsigned node)
{
    return play->stage->ops->move(play->stage, node);
}

static bool point_name(struct play *play, const struct statement *statement, unsigned node)
{
    return play->stage->ops->point_name(play->stage, node, statement->others);
}

static bool pause_or_resume(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;
    bool pauses = statement->kind == STATEMENT_PAUSE;
    bool is_done = pauses ? stage->ops->pause(stage, node) : stage->ops->resume(stage, node);

    journal_paused(stage->journal, node, pauses);
    return is_done;
}

static bool skew(struct play *play, const struct statement *statement, unsigned node)
{
    return play->stage->ops->skew(play->stage, node,
                                  (int64_t)statement->time_ms * (statement->is_negative ? -1 : 1));
}

static bool drift(struct play *play, const struct statement *statement, unsigned node)
{
    return play->stage->ops->drift(
        play->stage, node, (int32_t)statement->drift_ppm * (statement->is_negative ? -1 : 1));
}

static bool set_disk(struct play *play, const struct statement *statement, unsigned node)
{
    return play->stage->ops->disk(play->stage, node, statement->disk,
                                  statement->disk == DISK_SLOW ? statement->time_ms
                                                               : statement->size);
}

/* ---- Files. ---- */

static bool run_verb(struct play *play, const struct statement *statement, unsigned node)
{
    return play->stage->ops->verb(play->stage, statement->kind, node);
}

static bool back_up(struct play *play, const struct statement *statement, unsigned node)
{
    if (!(statement->kind == STATEMENT_BACKUP ? play->stage->ops->backup(play->stage, node)
                                              : run_verb(play, statement, node)))
        return false;
    journal_backed_up(play->stage->journal, node, statement->kind);
    return true;
}

static bool restore(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;
    bool is_of_files = statement->kind == STATEMENT_RESTORE;

    if (stage->journal->nodes[node].backup !=
        (is_of_files ? STATEMENT_BACKUP : STATEMENT_BACKUP_STORE))
        return statement->is_all || stage_refuse(stage, "there is no backup of it");
    if (!(is_of_files ? stage->ops->restore(stage, node, statement->restored)
                      : run_verb(play, statement, node)))
        return false;
    journal_restored(stage->journal, play_now(play), statement->line, node);
    return true;
}

static bool clone_node(struct play *play, const struct statement *statement, unsigned node)
{
    return play->stage->ops->clone(play->stage, node, statement->copy);
}

/* The node runs. A star or a repeated statement skips it; any other statement fails. */
static bool spare_files(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;

    if (statement->is_all)
        return true;
    if (statement->every_ms == 0)
        return stage_fail(stage, "%s runs: stop it before", play->script->nodes[node].name);
    journal_notice(stage->journal, play_now(play), node,
                   "its files are not copied, because it runs");
    play->has_left_out = true;
    return true;
}

/* ---- Writes. ---- */

struct script_text play_fill(struct play *play, const char *text, size_t size,
                             const struct script_marks *marks, unsigned node)
{
    struct script_text filled = {room_new(size + marks->count * SCRIPT_NAME_MAX + 1), 0};
    uint64_t number = 0; /* The same for each \# of a text. */
    size_t done = 0;

    for (size_t i = 0; i <= marks->count; i++) {
        size_t end = i < marks->count ? marks->items[i].at : size;
        uint32_t most = i < marks->count ? marks->items[i].most : 0;

        memcpy(filled.data + filled.size, text + done, end - done);
        filled.size += end - done;
        done = end;
        if (i == marks->count)
            break;
        if (most == MARK_NAME) {
            filled.size =
                (size_t)(stpcpy(filled.data + filled.size, play->script->nodes[node].name) -
                         filled.data);
            continue;
        }
        if (most == 0 && number == 0)
            number = ++play->marked;
        filled.size += (size_t)snprintf(
            filled.data + filled.size, SCRIPT_MARK_SIZE + 1, "%" PRIu32,
            (uint32_t)(most == 0 ? number : splitmix_between(&play->mark_lots, 1, most)));
    }
    return filled;
}

/* Its number, and dots up to size. */
static struct script_text make_up(struct play *play, size_t size)
{
    char text[32];
    size_t digits = (size_t)snprintf(text, sizeof(text), "%" PRIu64, ++play->published);
    struct script_text made = {.size = size == 0 ? digits : size};

    made.data = memset(room_new(made.size), '.', made.size);
    memcpy(made.data, text, made.size < digits ? made.size : digits);
    return made;
}

static bool publish(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;
    uint64_t count = statement->kind == STATEMENT_LOAD ? 1 : statement->number;
    struct gossip_publication publication = {
        .size = sizeof(publication),
        .deletes = statement->kind == STATEMENT_DELETE,
        .context = statement->read > 0 ? play_reading(play, statement->read)->context : nullptr,
        .condition = statement->condition,
        .complete = statement->complete,
        .ttl_ms = statement->ttl_ms,
        .received_by = statement->received_by,
        .adds = statement->kind == STATEMENT_ADD,
        .amount = statement->amount,
    };

    if (!play_is_at(play, statement, node))
        return true;
    if (play->written == 0 && !stage->ops->count_traffic(stage)) /* For what the events cost. */
        return false;
    if ((play->written += count) > SCRIPT_EVENTS_MAX)
        return stage_fail(stage, "a run writes at most %d events", SCRIPT_EVENTS_MAX);
    omissions_add(&play->unchecked, OMISSION_UNCHECKED_WRITE, count, statement->line);
    play_owe_write(play, statement, node);
    for (uint64_t i = 0; i < count && !play->failed; i++) {
        struct script_text key = {};
        struct script_text text = {};

        if (statement->key)
            key = play_fill(play, statement->key, strlen(statement->key), &statement->key_marks,
                            node);
        if (statement->text)
            text = play_fill(play, statement->text, statement->size, &statement->text_marks, node);
        else if (!publication.deletes && !publication.adds)
            text = make_up(play, statement->size);
        publication.key = key.data;
        publication.data = text.data;
        publication.data_size = text.size;
        play->writes[node]++;
        journal_asked(stage->journal, play_now(play), statement->line, node, key.data);
        play_require(play, statement->line, stage->ops->publish(stage, node, &publication));
        free(key.data);
        free(text.data);
    }
    return true;
}

void play_publish_in_turn(struct play *play, const struct repeated *repeated)
{
    const struct statement *statement = &play->script->statements[repeated->index];
    unsigned count = play->script->node_count;
    unsigned wanted;
    unsigned able = 0;

    for (unsigned i = 0; i < count; i++)
        able += play_is_at(play, statement, i);
    if (able == 0) {
        play_omit(play, OMISSION_LEFT_OUT, statement->line);
        return;
    }
    wanted = (unsigned)(repeated->count % able);
    for (unsigned i = 0; i < count; i++) {
        if (!play_is_at(play, statement, i))
            continue;
        if (wanted-- == 0) {
            play_require(play, statement->line, publish(play, statement, i));
            return;
        }
    }
}

/* ---- All of them. ---- */

#define WRITES_NOTHING "it writes nothing, because it does not run"

/* Settings, links, loads and questions have no row: they are not carried out node by node. */
static const struct action {
    play_action *fitting;   /* For a node whose process fits the statement, ... */
    play_action *otherwise; /* ... and for any other; NULL: it is left out. */
    const char *notice;     /* Says so, if the script names the node for a single turn. */
} actions[STATEMENTS] = {
    [STATEMENT_PUBLISH] = {publish, .notice = WRITES_NOTHING},
    [STATEMENT_PUT] = {publish, .notice = WRITES_NOTHING},
    [STATEMENT_DELETE] = {publish, .notice = WRITES_NOTHING},
    [STATEMENT_ADD] = {publish, .notice = WRITES_NOTHING},
    [STATEMENT_RUN] = {play_run,
                       .notice = "the command is left out, because the node does not run"},
    [STATEMENT_KILL] = {kill_node},
    [STATEMENT_POWER_LOSS] = {lose_power},
    [STATEMENT_STOP] = {stop, stop},
    [STATEMENT_PAUSE] = {pause_or_resume},
    [STATEMENT_START] = {start},
    [STATEMENT_RESUME] = {pause_or_resume},
    [STATEMENT_BACKUP] = {back_up, spare_files},
    [STATEMENT_RESTORE] = {restore, spare_files},
    [STATEMENT_CLONE] = {clone_node, spare_files},
    [STATEMENT_SKEW] = {skew},
    [STATEMENT_DRIFT] = {drift},
    [STATEMENT_DISK] = {set_disk},
    [STATEMENT_PRUNE] = {play_prune},
    [STATEMENT_LEAVE] = {play_leave},
    [STATEMENT_EVICT] = {play_order},
    [STATEMENT_REMOVE] = {play_order},
    [STATEMENT_RENEW] = {play_order},
    [STATEMENT_ADMIT] = {play_order},
    [STATEMENT_TAKE_FLOOR] = {play_order},
    [STATEMENT_CONFIG] = {configure},
    [STATEMENT_REBOOT] = {restart},
    [STATEMENT_RESTART] = {restart},
    [STATEMENT_NAT] = {set_nat},
    [STATEMENT_ACCESS] = {set_access},
    [STATEMENT_MOVE] = {move},
    [STATEMENT_NAME] = {point_name},
    [STATEMENT_INVITE] = {play_invite},
    [STATEMENT_BACKUP_STORE] = {back_up},
    [STATEMENT_RESTORE_STORE] = {restore, spare_files},
    [STATEMENT_RENEW_NODE] = {run_verb, spare_files},
};

void play_at_node(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;
    const struct action *action = &actions[statement->kind];
    bool fits = statement_fits(statement->kind, journal_process(stage->journal, node));
    play_action *act = fits ? action->fitting : action->otherwise;

    assert(action->fitting);
    if (!act && action->notice && !statement->is_all && statement->every_ms == 0)
        journal_notice(stage->journal, play_now(play), node, action->notice);
    if (!act || act(play, statement, node))
        return;
    if (stage->is_unchanged && statement->every_ms > 0 && statement_has(statement, TRAIT_ERRAND)) {
        journal_notice(stage->journal, play_now(play), node, stage->explanation.text);
        play_omit(play, OMISSION_LEFT_OUT, statement->line);
    } else if (play->script->by_hand && stage->is_unchanged) {
        journal_notice(stage->journal, play_now(play), node, stage->explanation.text);
        play->is_refused = true;
    } else {
        play_require(play, statement->line, false);
    }
}
