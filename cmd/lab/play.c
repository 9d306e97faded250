#include "cmd/lab/play.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/exit.h"
#include "cmd/lab/judge.h"
#include "cmd/lab/allocate.h"
#include "cmd/lab/play_members.h"

enum {
    SAMPLE_MS = 1000,
    LOOK_MS = 10,
    /* A node that has just started asks its peers what they know of it. Until then, for up to ten
     * seconds, it writes nothing. */
    ANSWER_MS = 15000,
    /* An expectation that took less than this was not waited for: a real place needs a moment to
     * judge it, a virtual one does not. */
    MOMENT_MS = 100,
};

/* A repeated statement or a load, which goes on while later statements are carried out. */
struct repeated {
    size_t index; /* Of the statement. */
    uint64_t began_ms;
    uint64_t until_ms;
    uint64_t count; /* How often it has happened. */
    bool is_told;   /* Its user was told that a turn was left out. */
};

/* The present expectation or get, until it is judged or answered. */
struct asked {
    bool is_waiting;
    size_t index;       /* Of the statement. */
    bool is_settling;   /* First wait until what was published is on disk, ... */
    uint64_t settle_ms; /* ... but not past this time. */
    uint64_t began_ms;  /* When that wait was over. */
    uint64_t end_ms;
    uint64_t version;   /* Of the journal, when it was last judged. */
    bool is_unanswered; /* A node could not show its values: ask again soon. */
};

struct play {
    const struct script *script;
    struct stage *stage;
    struct outcome *outcome;
    struct repeated *repeated;
    size_t repeated_count;
    size_t repeated_capacity;
    struct asked asked;
    const struct reading **reads; /* What each get has shown, by the index of its statement. */
    size_t read_capacity;
    uint64_t sample_ms; /* When to read the clocks next. */
    uint64_t late_ms;   /* How far real time is behind the script; 0 in virtual time. */
    struct script_link links[SCRIPT_NODES_MAX][SCRIPT_NODES_MAX];
    bool is_cut[SCRIPT_NODES_MAX][SCRIPT_NODES_MAX];
    unsigned part[SCRIPT_NODES_MAX];
    uint64_t published; /* How many made-up events were published. */
    bool has_started;   /* play_start() was called. */
    bool failed;        /* The run cannot go on; a check says why. */
    bool is_refused;    /* The last statement was not carried out, and the run can go on. */
    bool has_left_out;  /* The last turn of a repeated statement has left out a node. */
};

static uint64_t now(const struct play *play)
{
    return play->stage->ops->now_ms(play->stage);
}

static struct check *add_check(struct play *play, unsigned line)
{
    struct outcome *outcome = play->outcome;
    struct check *check;

    outcome->checks =
        room_for(outcome->checks, &outcome->capacity, outcome->count + 1, sizeof(*check));
    check = &outcome->checks[outcome->count++];
    *check = (struct check){.line = line, .time_ms = now(play)};
    for (size_t i = 0; i < play->script->count; i++)
        if (line > 0 && play->script->statements[i].line == line)
            script_words(play->script, &play->script->statements[i], check->title,
                         sizeof(check->title));
    return check;
}

/* Ends the run if the stage could not do what it was told. */
static void require(struct play *play, unsigned line, bool is_done)
{
    struct check *check;

    if (is_done || play->failed)
        return;
    play->failed = true;
    check = add_check(play, line);
    if (line == 0)
        snprintf(check->title, sizeof(check->title), "the run can go on");
    text_print(&check->witness, "%s\n", play->stage->explanation);
}

/* ---- Links. ---- */

static void set_link(struct play *play, unsigned line, unsigned from, unsigned to)
{
    bool passes = !play->is_cut[from][to] && play->part[from] == play->part[to];

    if (from != to)
        require(play, line,
                play->stage->ops->set_link(play->stage, from, to,
                                           passes ? &play->links[from][to] : NULL));
}

static bool has(uint64_t nodes, unsigned node)
{
    return (nodes >> node & 1) != 0;
}

/* Whether statement changes the link in this direction. */
static bool is_about(const struct statement *statement, unsigned from, unsigned to)
{
    return (has(statement->nodes, from) && has(statement->others, to)) ||
           (statement->is_both_ways && has(statement->nodes, to) && has(statement->others, from));
}

static void change_links(struct play *play, const struct statement *statement)
{
    unsigned count = play->script->node_count;
    struct script_link link;

    for (unsigned i = 0; i < count && statement->kind == STATEMENT_PARTITION; i++) {
        for (size_t j = 0; j < statement->part_count; j++)
            if (has(statement->parts[j], i))
                play->part[i] = (unsigned)j + 1;
    }
    if (statement->kind == STATEMENT_HEAL && !statement->has_arrow)
        memset(play->part, 0, sizeof(play->part));
    for (unsigned i = 0; i < count; i++) {
        for (unsigned j = 0; j < count; j++) {
            bool before = !play->is_cut[i][j];

            link = play->links[i][j];
            if (is_about(statement, i, j)) {
                if (statement->kind == STATEMENT_CUT)
                    play->is_cut[i][j] = true;
                else if (statement->kind == STATEMENT_HEAL)
                    play->is_cut[i][j] = false;
                else if (statement->kind == STATEMENT_LINK)
                    play->links[i][j] = statement->link;
            }
            /* Setting a link resets it, so leave the others alone. */
            if (statement->kind == STATEMENT_PARTITION ||
                (statement->kind == STATEMENT_HEAL && !statement->has_arrow) ||
                before == play->is_cut[i][j] ||
                memcmp(&link, &play->links[i][j], sizeof(link)) != 0)
                set_link(play, statement->line, i, j);
        }
    }
}

/* ---- Nodes. ---- */

static bool runs(const struct play *play, unsigned node)
{
    return play->stage->journal->nodes[node].is_up && !play->stage->journal->nodes[node].is_paused;
}

/* Whether a statement writes or reads at node. A star leaves out nodes that are no members now. */
static bool is_at(const struct play *play, const struct statement *statement, unsigned node)
{
    return has(statement->nodes, node) && runs(play, node) &&
           !(statement->is_all && play->stage->journal->nodes[node].is_out);
}

/* Whether a statement about a node's files must be left out for now, because the node runs. */
static bool is_left_out(struct play *play, const struct statement *statement, unsigned node)
{
    struct stage *stage = play->stage;

    if (!stage->journal->nodes[node].is_up)
        return false;
    if (statement->is_all || statement->every_ms == 0)
        return statement->is_all;
    journal_notice(stage->journal, now(play), node, "its files are not copied, because it runs");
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
    case STATEMENT_STOP:
        is_done = !seen->is_up || ops->stop(stage, line, node);
        break;
    case STATEMENT_START:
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
                journal_restored(stage->journal, now(play), line, node);
        }
        break;
    case STATEMENT_PRUNE:
    case STATEMENT_LEAVE:
    case STATEMENT_EVICT:
        is_done = play_member(stage, play->script, statement, node);
        break;
    case STATEMENT_SKEW:
        is_done = ops->skew(stage, node,
                            statement->is_negative ? -(int64_t)statement->time_ms
                                                   : (int64_t)statement->time_ms);
        break;
    case STATEMENT_DISK:
        is_done = ops->disk(stage, node, statement->disk,
                            statement->disk == DISK_SLOW ? statement->time_ms : statement->size);
        break;
    default:
        break;
    }
    if (!is_done && play->script->by_hand && stage->is_unchanged) {
        journal_notice(stage->journal, now(play), node, stage->explanation);
        play->is_refused = true;
        return;
    }
    require(play, line, is_done);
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

    if (!is_at(play, statement, node))
        return; /* Part of *, or script_check() could not know that it does not run. */
    for (uint64_t i = 0; i < count && !play->failed; i++) {
        size_t size = statement->size;
        char text[32];
        char *data;

        journal_asked(stage->journal, now(play), statement->line, node, statement->key);
        if (statement->text || publication.deletes) {
            require(play, statement->line, stage->ops->publish(stage, node, &publication));
            continue;
        }
        snprintf(text, sizeof(text), "%" PRIu64, ++play->published);
        if (size == 0)
            size = strlen(text);
        data = room_new(size);
        memset(data, '.', size);
        memcpy(data, text, size < strlen(text) ? size : strlen(text));
        publication.data = data;
        publication.data_size = size;
        require(play, statement->line, stage->ops->publish(stage, node, &publication));
        free(data);
    }
}

/* A load publishes at one node after the other; those that do not run are left out. */
static void publish_in_turn(struct play *play, const struct repeated *repeated)
{
    const struct statement *statement = &play->script->statements[repeated->index];
    unsigned count = play->script->node_count;
    unsigned wanted;
    unsigned able = 0;

    for (unsigned i = 0; i < count; i++)
        able += is_at(play, statement, i);
    if (able == 0)
        return;
    wanted = (unsigned)(repeated->count % able);
    for (unsigned i = 0; i < count; i++) {
        if (!is_at(play, statement, i))
            continue;
        if (wanted-- == 0) {
            publish(play, statement, i);
            return;
        }
    }
}

static void note(struct play *play, const struct statement *statement)
{
    char line[512];

    script_words(play->script, statement, line, sizeof(line));
    journal_done(play->stage->journal, now(play), statement->line, line);
}

static void note_network(const struct play *play)
{
    struct journal_network *network = room_new(sizeof(*network));

    for (unsigned from = 0; from < play->script->node_count; from++) {
        counts_set(&network->sides, from, play_part(play, from));
        for (unsigned to = 0; to < play->script->node_count; to++) {
            if (from == to || !play_is_cut(play, from, to))
                continue;
            network->cuts = room_for(network->cuts, &network->cut_capacity, network->cut_count + 1,
                                     sizeof(*network->cuts));
            network->cuts[network->cut_count++] = (struct journal_cut){from, to};
        }
    }
    journal_network(play->stage->journal, now(play), network);
}

/* A clone is a machine beside its original, in the same part and with the same links. */
static void link_clone(struct play *play, const struct statement *statement)
{
    unsigned copy = statement->copy;
    unsigned node = (unsigned)__builtin_ctzll(statement->nodes);

    play->part[copy] = play->part[node];
    for (unsigned i = 0; i < play->script->node_count; i++) {
        play->links[i][copy] = play->links[i][node];
        play->links[copy][i] = play->links[node][i];
        play->is_cut[i][copy] = play->is_cut[i][node];
        play->is_cut[copy][i] = play->is_cut[node][i];
    }
    play->links[node][copy] = play->links[copy][node] = (struct script_link){0};
    for (unsigned i = 0; i < play->script->node_count; i++) {
        set_link(play, statement->line, i, copy);
        set_link(play, statement->line, copy, i);
    }
    note_network(play);
}

static void perform(struct play *play, const struct statement *statement)
{
    size_t noted;

    switch (statement->kind) {
    case STATEMENT_NODES:
    case STATEMENT_PERIOD:
    case STATEMENT_ABSENT_AFTER:
    case STATEMENT_LOAD:
    case STATEMENT_GET:
    case STATEMENT_EXPECT:
    case STATEMENTS:
        return;
    case STATEMENT_LINK:
    case STATEMENT_PARTITION:
    case STATEMENT_CUT:
    case STATEMENT_HEAL:
        note(play, statement);
        change_links(play, statement);
        if (statement->kind != STATEMENT_LINK)
            note_network(play);
        return;
    default:
        break;
    }
    noted = play->stage->journal->entry_count;
    note(play, statement);
    play->is_refused = play->has_left_out = false;
    for (unsigned i = 0; i < play->script->node_count && !play->failed && !play->is_refused; i++) {
        if (!has(statement->nodes, i))
            continue;
        if (statement->kind == STATEMENT_PUBLISH || statement_writes_key(statement))
            publish(play, statement, i);
        else
            do_to_node(play, statement, i);
    }
    if (play->is_refused && statement->every_ms == 0)
        play->stage->journal->entries[noted].line = 0; /* The next statement gets this line. */
    else if (statement->kind == STATEMENT_CLONE && !play->failed)
        link_clone(play, statement);
}

/* ---- Time. ---- */

static uint64_t next_due(const struct play *play, const struct repeated *repeated)
{
    const struct statement *statement = &play->script->statements[repeated->index];
    uint64_t due;

    if (statement->kind == STATEMENT_LOAD)
        due = repeated->began_ms + repeated->count * statement->time_ms / statement->number;
    else
        due = repeated->began_ms + repeated->count * statement->every_ms;
    return due <= repeated->until_ms ? due : UINT64_MAX;
}

/* A user at the keyboard is told of the first turn that was left out. The journal tells of each. */
static void tell_left_out(struct play *play, struct repeated *repeated)
{
    const struct statement *statement = &play->script->statements[repeated->index];
    char words[512];

    if (!play->script->by_hand || repeated->is_told || (!play->is_refused && !play->has_left_out))
        return;
    script_words(play->script, statement, words, sizeof(words));
    complain("lab: `%s` is left out for now: %s", words,
             play->is_refused ? play->stage->explanation : "a node runs");
    repeated->is_told = true;
}

static void do_due(struct play *play)
{
    for (size_t i = 0; i < play->repeated_count && !play->failed; i++) {
        struct repeated *repeated = &play->repeated[i];
        const struct statement *statement = &play->script->statements[repeated->index];

        while (next_due(play, repeated) <= now(play) && !play->failed) {
            if (statement->kind == STATEMENT_LOAD) {
                publish_in_turn(play, repeated);
            } else {
                perform(play, statement);
                tell_left_out(play, repeated);
            }
            repeated->count++;
        }
    }
    if (now(play) >= play->sample_ms && !play->failed) {
        require(play, 0, play->stage->ops->read_clocks(play->stage));
        require(play, 0, play->stage->ops->count_traffic(play->stage));
        play->sample_ms = now(play) + SAMPLE_MS;
    }
}

static void pass(struct play *play, uint64_t until_ms)
{
    uint64_t due = play->sample_ms < until_ms ? play->sample_ms : until_ms;

    for (size_t i = 0; i < play->repeated_count; i++)
        if (next_due(play, &play->repeated[i]) < due)
            due = next_due(play, &play->repeated[i]);
    require(play, 0, play->stage->ops->advance(play->stage, due));
    if (!play->failed)
        do_due(play);
}

static void wait_until(struct play *play, uint64_t until_ms)
{
    do_due(play); /* The last statement may have taken so long that repeated ones are due. */
    while (now(play) < until_ms && !play->failed)
        pass(play, until_ms);
}

/* Waits until published events are on disk. */
static void settle(struct play *play)
{
    uint64_t end_ms = now(play) + ANSWER_MS;

    while (!play->failed && now(play) < end_ms && play->stage->ops->waiting(play->stage, true) > 0)
        pass(play, now(play) + LOOK_MS);
}

/* ---- Values. ---- */

/* The reading is the caller's. */
static struct reading *read_at(struct play *play, unsigned line, unsigned node, const char *key)
{
    struct reading *reading = reading_create(node, key);

    if (runs(play, node) && !play->failed)
        require(play, line, play->stage->ops->read_values(play->stage, reading));
    else
        reading_fail(reading, "it does not run");
    if (reading->problem)
        play->asked.is_unanswered = true;
    return reading;
}

/* Reads key at the nodes of an expectation, unless the journal has it already. */
static void read_key(struct play *play, const struct statement *statement, const char *key)
{
    struct journal *journal = play->stage->journal;

    for (size_t i = 0; i < journal->reading_count; i++)
        if (strcmp(journal->readings[i]->key, key) == 0)
            return;
    for (unsigned i = 0; i < play->script->node_count; i++)
        if (is_at(play, statement, i))
            journal_add_reading(journal, read_at(play, statement->line, i, key));
}

/* Reads the key of an expectation; if it has none, all keys that were written. */
static void read_keys(struct play *play, const struct statement *statement)
{
    journal_forget_readings(play->stage->journal);
    if (statement->key) {
        read_key(play, statement, statement->key);
        return;
    }
    for (const struct statement *before = play->script->statements; before < statement; before++)
        if (statement_writes_key(before) && !before->is_dropped)
            read_key(play, statement, before->key);
}

/* Carries out a get. False if the node must be asked again. */
static bool get(struct play *play, const struct statement *statement)
{
    struct stage *stage = play->stage;
    unsigned node = (unsigned)__builtin_ctzll(statement->nodes);
    struct reading *reading = read_at(play, statement->line, node, statement->key);
    bool is_over = play->failed || !runs(play, node) || now(play) >= play->asked.end_ms;

    play->is_refused = false;
    if (!play->failed && !reading->problem) {
        note(play, statement);
        journal_read(stage->journal, now(play), statement->line, reading);
        play->reads = room_for(play->reads, &play->read_capacity, play->asked.index + 1,
                               sizeof(struct reading *));
        play->reads[play->asked.index] = reading;
        return true;
    }
    if (is_over && !play->failed) {
        snprintf(stage->explanation, sizeof(stage->explanation), "%s cannot show the key: %s",
                 play->script->nodes[node].name, reading->problem);
        if (play->script->by_hand)
            play->is_refused = true;
        else
            require(play, statement->line, false);
    }
    reading_destroy(reading);
    return is_over;
}

/* ---- Expectations. ---- */

static bool needs_clocks(const struct statement *statement)
{
    return statement->expectation == EXPECT_CONVERGED || statement->expectation == EXPECT_CLOCK;
}

static bool judge_now(struct play *play, const struct statement *statement, struct text *witness)
{
    if (statement->expectation == EXPECT_VALUES || statement->expectation == EXPECT_SAME_VALUES) {
        read_keys(play, statement);
        if (play->failed || !judge(play->stage->journal, play->script, statement, witness))
            return false;
        /* A real node can show a value before the journal has its event. The next expectation may
         * count that event, so let the journal catch up. */
        require(play, statement->line, play->stage->ops->read_clocks(play->stage));
        return !play->failed;
    }
    if (statement->expectation == EXPECT_PRUNED || statement->expectation == EXPECT_MEMBER) {
        require(play, statement->line, play_read_members(play->stage, statement->nodes));
        play->asked.is_unanswered = true; /* No event shows a change. */
    }
    if (needs_clocks(statement))
        require(play, statement->line, play->stage->ops->read_clocks(play->stage));
    return !play->failed && judge(play->stage->journal, play->script, statement, witness);
}

static void ask(struct play *play, size_t index)
{
    play->asked = (struct asked){.is_waiting = true,
                                 .index = index,
                                 .is_settling = true,
                                 .settle_ms = now(play) + ANSWER_MS};
}

static void add_judgement(struct play *play, bool passed, const struct text *witness)
{
    const struct statement *statement = &play->script->statements[play->asked.index];
    struct check *check = add_check(play, statement->line);
    char line[320];

    check->passed = passed;
    check->took_ms = now(play) - play->asked.began_ms;
    check->witness = *witness;
    snprintf(line, sizeof(line), "%s: %s", passed ? "ok" : "FAILED", check->title);
    journal_checked(play->stage->journal, now(play), statement->line, line,
                    !passed || check->took_ms > 0);
}

/* Judges the expectation if there is something new to judge, or tries the get. */
static void look(struct play *play)
{
    struct asked *asked = &play->asked;
    const struct statement *statement = &play->script->statements[asked->index];
    struct text witness = {0};
    bool passed;

    /* An expectation with its own time does not wait for slow disks. */
    if (asked->is_settling && !play->failed &&
        play->stage->ops->waiting(play->stage, !statement->is_at) > 0 &&
        now(play) < asked->settle_ms)
        return;
    if (asked->is_settling) {
        asked->is_settling = false;
        asked->began_ms = now(play);
        asked->end_ms = now(play) + (statement->is_within ? statement->within_ms : 0);
        if (statement->kind == STATEMENT_GET)
            asked->end_ms += ANSWER_MS;
    } else if (!play->failed && !asked->is_unanswered &&
               play->stage->journal->version == asked->version && now(play) < asked->end_ms) {
        return;
    }
    asked->is_unanswered = false;
    if (statement->kind == STATEMENT_GET) {
        asked->is_waiting = !get(play, statement);
        return;
    }
    passed = judge_now(play, statement, &witness);
    if (!passed && now(play) < asked->end_ms && !play->failed) {
        text_clear(&witness);
        asked->version = play->stage->journal->version;
        return;
    }
    asked->is_waiting = false;
    if (play->failed)
        text_clear(&witness);
    else
        add_judgement(play, passed, &witness);
}

/* When to look again if nothing happens before. */
static uint64_t look_ms(const struct play *play)
{
    const struct asked *asked = &play->asked;
    uint64_t soon_ms = now(play) + LOOK_MS;

    if (asked->is_settling || (asked->is_unanswered && soon_ms < asked->end_ms))
        return soon_ms;
    return asked->end_ms;
}

/* ---- The whole script. ---- */

/* Whether the statement holds before any node starts: no time has passed, and it sets links, clocks
 * or slow disks. */
static bool is_early(const struct statement *statement)
{
    return !statement->is_at && statement->every_ms == 0 &&
           (statement->kind == STATEMENT_LINK || statement->kind == STATEMENT_PARTITION ||
            statement->kind == STATEMENT_CUT || statement->kind == STATEMENT_SKEW ||
            statement_is_setting(statement) ||
            (statement->kind == STATEMENT_DISK && statement->disk == DISK_SLOW));
}

/* A repetition begins at the script's time, not at the time that this place has reached. Otherwise
 * its last turn would come after the end in real time, and before it in virtual time. */
static void begin_repeating(struct play *play, size_t index)
{
    const struct statement *statement = &play->script->statements[index];
    uint64_t began_ms = now(play) - play->late_ms;

    play->repeated = room_for(play->repeated, &play->repeated_capacity, play->repeated_count + 1,
                              sizeof(*play->repeated));
    play->repeated[play->repeated_count++] =
        (struct repeated){.index = index,
                          .began_ms = began_ms,
                          .until_ms = statement->until_ms + (statement->is_lasting ? began_ms : 0)};
    if (statement->kind == STATEMENT_LOAD)
        note(play, statement);
    do_due(play);
    play->is_refused = false; /* The journal tells it of a single turn; the others still come. */
}

static void finish(struct play *play)
{
    struct stage *stage = play->stage;
    struct text witness = {0};
    struct check *check;
    char found[STAGE_WITNESS_MAX] = "";
    char title[sizeof(check->title)];
    bool passed;

    check = add_check(play, 0);
    snprintf(check->title, sizeof(check->title), "no node ended by itself");
    check->passed = judge_ends(stage->journal, play->script, &witness);
    check->witness = witness;
    if (!stage->ops->verdict(stage, title, sizeof(title), &passed, found, sizeof(found)))
        return;
    check = add_check(play, 0);
    snprintf(check->title, sizeof(check->title), "%s", title);
    check->passed = passed;
    if (!passed)
        text_add(&check->witness, found);
}

struct play *play_begin(const struct script *script, struct stage *stage,
                        struct outcome *ret_outcome)
{
    struct play *play = room_new(sizeof(*play));

    *ret_outcome = (struct outcome){0};
    *play = (struct play){.script = script, .stage = stage, .outcome = ret_outcome};
    return play;
}

void play_start(struct play *play)
{
    const struct script *script = play->script;

    if (play->has_started)
        return;
    play->has_started = true;
    for (unsigned i = 0; i < script->node_count; i++)
        if (!script->nodes[i].is_down && !script->nodes[i].is_copy)
            require(play, 0, play->stage->ops->start(play->stage, 0, i));
}

void play_statement(struct play *play, size_t index)
{
    const struct statement *statement = &play->script->statements[index];

    if (statement_settles(statement) && statement->every_ms == 0)
        settle(play);
    play->is_refused = false;
    if (play->failed && statement->kind == STATEMENT_EXPECT)
        add_check(play, statement->line)->was_not_reached = true;
    else if (play->failed)
        return;
    else if (statement->every_ms > 0 || statement->kind == STATEMENT_LOAD)
        begin_repeating(play, index);
    else if (statement_asks(statement))
        ask(play, index);
    else
        perform(play, statement);
}

bool play_is_waiting(struct play *play)
{
    if (play->asked.is_waiting)
        look(play);
    return play->asked.is_waiting;
}

void play_pass(struct play *play, uint64_t until_ms)
{
    if (play->asked.is_waiting && look_ms(play) < until_ms)
        until_ms = look_ms(play);
    pass(play, until_ms);
}

void play_give_up(struct play *play)
{
    play->asked.is_waiting = false;
}

const struct reading *play_reading(const struct play *play, size_t index)
{
    assert(index < play->read_capacity && play->reads[index]);
    return play->reads[index];
}

const char *play_failure(const struct play *play)
{
    return play->failed ? play->stage->explanation : NULL;
}

const char *play_refusal(const struct play *play)
{
    return play->is_refused ? play->stage->explanation : NULL;
}

unsigned play_part(const struct play *play, unsigned node)
{
    return play->part[node];
}

bool play_is_cut(const struct play *play, unsigned from, unsigned to)
{
    return play->is_cut[from][to];
}

const struct script_link *play_link(const struct play *play, unsigned from, unsigned to)
{
    return &play->links[from][to];
}

void play_end(struct play *play)
{
    struct outcome *outcome = play->outcome;

    if (!play->failed) {
        require(play, 0, play->stage->ops->read_clocks(play->stage));
        require(play, 0, play->stage->ops->count_traffic(play->stage));
    }
    finish(play);
    outcome->end_ms = now(play);
    outcome->passed = outcome_failure(outcome) == NULL;
    free(play->repeated);
    free(play->reads);
    free(play);
}

/* Adds the time that the statement took, because a script assumes that it takes none. An
 * expectation that had to be waited for does not count. */
static void note_lateness(struct play *play, const struct statement *statement, uint64_t began_ms)
{
    uint64_t took_ms = now(play) - began_ms;

    if (!statement_asks(statement) || took_ms < MOMENT_MS)
        play->late_ms += took_ms;
}

static void wait_for(struct play *play, const struct statement *statement)
{
    uint64_t at_ms = statement->at_ms + (statement->is_relative ? now(play) : 0);

    wait_until(play, at_ms);
    play->late_ms = now(play) > at_ms ? now(play) - at_ms : 0;
}

void play(const struct script *script, struct stage *stage, struct outcome *ret_outcome)
{
    struct play *play = play_begin(script, stage, ret_outcome);

    for (size_t i = 0; i < script->count; i++) {
        const struct statement *statement = &script->statements[i];
        uint64_t began_ms = now(play);

        if (statement->is_dropped)
            continue;
        if (!is_early(statement))
            play_start(play);
        play->late_ms += now(play) - began_ms;
        if (statement->is_at)
            wait_for(play, statement);
        began_ms = now(play);
        play_statement(play, i);
        while (play_is_waiting(play))
            play_pass(play, UINT64_MAX);
        note_lateness(play, statement, began_ms);
    }
    play_start(play);
    for (size_t i = 0; i < play->repeated_count; i++)
        wait_until(play, play->repeated[i].until_ms);
    play_end(play);
}

const struct check *outcome_failure(const struct outcome *outcome)
{
    for (size_t i = 0; i < outcome->count; i++)
        if (!outcome->checks[i].passed && !outcome->checks[i].was_not_reached)
            return &outcome->checks[i];
    return NULL;
}

void outcome_clear(struct outcome *outcome)
{
    for (size_t i = 0; i < outcome->count; i++)
        text_clear(&outcome->checks[i].witness);
    free(outcome->checks);
    *outcome = (struct outcome){0};
}
