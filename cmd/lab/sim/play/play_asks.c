/* Waits for expectations and gets. */
#include "cmd/lab/sim/play/play_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/units.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/judge/judge.h"
#include "gossip/base/least.h"

/* ---- Values. ---- */

/* The reading is the caller's. */
static struct reading *read_at(struct play *play, const struct statement *statement, unsigned node,
                               const char *key)
{
    struct reading *reading = reading_create(node, key);

    reading->is_sum = statement->expectation == EXPECT_SUM;
    if (play_runs(play, node) && !play->failed)
        play_require(play, statement->line, play->stage->ops->read_values(play->stage, reading));
    else
        reading_fail(reading, "it does not run");
    if (reading->problem)
        play->asked.is_unanswered = true;
    play->asked.is_put_off |= reading->is_put_off;
    return reading;
}

static void read_key(struct play *play, const struct statement *statement, const char *key)
{
    for (unsigned i = 0; i < play->script->node_count; i++)
        if (play_is_at(play, statement, i))
            journal_add_reading(play->stage->journal, read_at(play, statement, i, key));
}

static int compare_keys(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Reads the key of an expectation; if it has none, all keys that were written. */
static void read_keys(struct play *play, const struct statement *statement)
{
    struct journal *journal = play->stage->journal;
    const char **keys;
    size_t count = 0;

    journal_forget_readings(journal);
    if (statement->key) {
        read_key(play, statement, statement->key);
        return;
    }
    /* A key can be written before the journal has its event, and a program writes without asking.
     */
    keys = room_new((journal->entry_count + journal->event_count + 1) * sizeof(*keys));
    for (size_t i = 0; i < journal->entry_count; i++)
        if (journal->entries[i].kind == JOURNAL_ASKED && journal->entries[i].text)
            keys[count++] = journal->entries[i].text;
    for (size_t i = 0; i < journal->event_count; i++)
        if (journal->events[i].key)
            keys[count++] = journal->events[i].key;
    qsort((void *)keys, count, sizeof(*keys), compare_keys);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || strcmp(keys[i - 1], keys[i]) != 0)
            read_key(play, statement, keys[i]);
    free((void *)keys);
}

/* Carries out a get. False if the node must be asked again. */
static bool get(struct play *play, const struct statement *statement)
{
    struct stage *stage = play->stage;
    unsigned node = node_set_first(&statement->nodes);
    struct reading *reading = read_at(play, statement, node, statement->key);
    bool is_over = play->failed || !play_runs(play, node) || play_now(play) >= play->asked.end_ms;

    play->is_refused = false;
    if (!play->failed && !reading->problem) {
        play_note(play, statement);
        journal_read(stage->journal, play_now(play), statement->line, reading);
        play->reads = room_for(play->reads, &play->read_capacity, play->asked.index + 1,
                               sizeof(struct reading *));
        play->reads[play->asked.index] = reading;
        return true;
    }
    if (is_over && !play->failed) {
        explanation_set(&stage->explanation, "%s cannot show the key: %s",
                        play->script->nodes[node].name, reading->problem);
        if (play->script->by_hand)
            play->is_refused = true;
        else
            play_require(play, statement->line, false);
    }
    reading_destroy(reading);
    return is_over;
}

/* ---- Expectations. ---- */

static bool judge_now(struct play *play, const struct statement *statement, struct text *witness)
{
    if (statement_has(statement, TRAIT_OF_VALUES)) {
        read_keys(play, statement);
        if (play->failed || !judge(play->stage->journal, play->script, statement, witness))
            return false;
        /* A real node can show a value before the journal has its event. The next expectation may
         * count that event, so let the journal catch up. */
        play_require(play, statement->line, play->stage->ops->read_clocks(play->stage));
        return !play->failed;
    }
    if (statement_has(statement, TRAIT_OF_MEMBERS | TRAIT_OF_STATE)) {
        const struct stage_ops *ops = play->stage->ops;

        for (unsigned i = 0; i < play->script->node_count && !play->failed; i++)
            if (node_set_has(&statement->nodes, i) && play_runs(play, i))
                play_require(play, statement->line,
                             (statement_has(statement, TRAIT_OF_STATE)
                                  ? ops->read_state
                                  : ops->read_members)(play->stage, i));
        play->asked.is_unanswered = true; /* No event shows a change. */
    }
    if (statement_has(statement, TRAIT_OF_OUTPUT)) {
        play_read_outputs(play, statement);
        play->asked.is_unanswered = true;
    }
    if (statement_has(statement, TRAIT_OF_OUTPUT | TRAIT_OF_STATE | TRAIT_FINAL) ||
        statement->member >= MEMBER_SILENT)
        play->asked.again_ms = play_now(play) + SLOW_LOOK_MS;
    if (statement_has(statement, TRAIT_OF_TRAFFIC))
        play_require(play, statement->line, play->stage->ops->count_traffic(play->stage));
    if (statement_has(statement, TRAIT_OF_CLOCKS))
        play_require(play, statement->line, play->stage->ops->read_clocks(play->stage));
    return !play->failed && judge(play->stage->journal, play->script, statement, witness);
}

void play_ask(struct play *play, size_t index, uint64_t script_ms)
{
    play->asked = (struct asked){.is_waiting = true,
                                 .index = index,
                                 .recovered_ms = play->recovered_ms,
                                 .asked_ms = play_now(play),
                                 .script_ms = script_ms,
                                 .is_settling = true,
                                 .settle_ms = play_now(play) + ANSWER_MS};
}

/* Whether the expectation means all nodes that run, and so can leave out others. */
static bool is_of_running(const struct statement *statement)
{
    return statement->is_all && statement->expectation != EXPECT_EXIT &&
           statement_has(statement, TRAIT_OF_NODES);
}

static void note_left_out(struct play *play, const struct statement *statement)
{
    for (unsigned i = 0; i < play->script->node_count && is_of_running(statement); i++)
        if (node_set_has(&statement->nodes, i) && !play_is_at(play, statement, i))
            node_set_add(&play->asked.without, i);
}

/* The nodes that do not run now, and that a `within` must wait for. An expectation that an outage
 * is noticed waits for none: their return would end the outage. */
static struct node_set find_returning(const struct play *play, const struct statement *statement)
{
    struct node_set nodes =
        play_returning(play, play->asked.end_ms, play->asked.script_ms + statement->within_ms);
    struct node_set members = {};

    if (statement->member >= MEMBER_SILENT)
        members = node_set_common(nodes, statement->others);
    if ((statement->expectation == EXPECT_HEALTHY && statement->is_negated) ||
        (!node_set_is_empty(members) &&
         (statement->member == MEMBER_SILENT) != statement->is_negated))
        return (struct node_set){};
    return is_of_running(statement) ? nodes : members;
}

/* Whether the expectation has been true with each node that comes back in its time. Under repeated
 * faults the nodes may never run all at once, so each may have its own moment. */
static bool covers_returning(struct play *play, const struct statement *statement, bool is_true,
                             struct text *witness)
{
    struct asked *asked = &play->asked;
    struct node_set missing = find_returning(play, statement);

    for (unsigned i = 0; i < play->script->node_count; i++) {
        if ((is_true && play_runs(play, i)) || play->stage->journal->nodes[i].is_out)
            node_set_add(&asked->covered, i);
        if (play_runs(play, i) && node_set_has(&asked->awaited, i) &&
            !node_set_has(&asked->returned, i)) {
            node_set_add(&asked->returned, i);
            asked->recovered_ms = play->recovered_ms;
        }
    }
    asked->awaited = missing;
    missing = node_set_without(node_set_union(missing, asked->returned), asked->covered);
    if (is_true)
        asked->held_for = node_set_union(asked->held_for, missing);
    for (unsigned i = 0; i < play->script->node_count && is_true; i++)
        if (node_set_has(&missing, i))
            text_print(witness, "it was not true while %s ran\n", play->script->nodes[i].name);
    if (statement_has(statement, TRAIT_OF_OUTPUT) &&
        play_now(play) < least(asked->recovered_ms, asked->end_ms))
        return false;
    return is_true && node_set_is_empty(missing);
}

bool play_outlasts_check(const struct play *play, const struct ending *ending)
{
    const struct asked *asked = &play->asked;
    const struct statement *statement;

    if (!asked->is_waiting || !asked->is_staying)
        return false;
    statement = &play->script->statements[asked->index];
    return !statement->is_within && ending->script_ms >= asked->script_ms + statement->stays_ms;
}

/* The wait for writes counts as a part of `for`. Otherwise a check would last longer than a fault
 * above it with the same `for`. */
static void begin_staying(struct play *play, const struct statement *statement)
{
    struct asked *asked = &play->asked;

    asked->is_staying = true;
    asked->true_ms = play_now(play);
    asked->end_ms = (statement->is_within ? asked->true_ms : asked->asked_ms) + statement->stays_ms;
}

/* Real time can be behind the script's, and then such a fault is due before the check ends. */
static void end_with_faults(struct play *play)
{
    for (size_t i = 0; i < play->ending_count; i++)
        if (play_outlasts_check(play, &play->endings[i]) &&
            play->endings[i].due_ms < play->asked.end_ms)
            play->asked.end_ms = play->endings[i].due_ms;
}

static void add_judgement(struct play *play, bool passed, const struct text *witness)
{
    const struct asked *asked = &play->asked;
    const struct statement *statement = &play->script->statements[asked->index];
    struct check *check = play_add_check(play, statement->line);
    char line[320];

    check->passed = passed;
    check->took_ms = play_now(play) - asked->began_ms;
    check->witness = *witness;
    if (!passed)
        play_advise(play, check);
    else if (!node_set_is_empty(asked->held_for))
        play->for_return = (struct delay){statement->line, asked->held_for};
    if (asked->is_staying && passed)
        check->took_ms = statement->is_within ? asked->true_ms - asked->began_ms : 0;
    else if (asked->is_staying)
        text_print(&check->witness, "it was true only until %s\n",
                   units_write_exactly(play_now(play)).text);
    for (unsigned i = 0; i < play->script->node_count; i++)
        if (node_set_has(&asked->without, i))
            text_print(&check->without, "%s%s", check->without.size > 0 ? " " : "",
                       play->script->nodes[i].name);
    omissions_add_nodes(&play->stage->journal->omissions, room_text(&check->without));
    if (is_of_running(statement))
        play->unjudged = statement->spares_down ? (struct node_set){} : asked->without;
    snprintf(line, sizeof(line), "%s: %s", passed ? "ok" : "FAILED", check->title);
    journal_checked(play->stage->journal, play_now(play), statement->line, line,
                    !passed || check->took_ms > 0 || asked->is_staying);
    play_note_check(play, statement);
}

/* Judges the expectation once, and ends it unless that leaves its verdict open. */
static void expect(struct play *play, const struct statement *statement, bool is_first)
{
    struct asked *asked = &play->asked;
    struct text witness = {};
    bool passed = judge_now(play, statement, &witness);
    bool is_open;

    /* As a user's read would, it waits for the node. That counts against a `within`. */
    if (asked->is_put_off && !passed && !play->failed &&
        (asked->is_staying ? play_now(play) < asked->end_ms
                           : !statement->is_within && play_now(play) < asked->settle_ms)) {
        asked->is_settling = !asked->is_staying;
        text_clear(&witness);
        return;
    }
    if (is_first)
        asked->was_true_at_once = passed;
    if (statement->is_within && !asked->is_staying)
        passed = covers_returning(play, statement, passed, &witness);
    if (passed && statement->stays_ms > 0 && !asked->is_staying)
        begin_staying(play, statement);
    is_open = passed == asked->is_staying && play_now(play) < asked->end_ms;
    if (asked->is_staying || !is_open)
        note_left_out(play, statement);
    asked->version = play->stage->journal->version;
    asked->is_waiting = is_open && !play->failed;
    if (is_open || play->failed) {
        text_clear(&witness);
        return;
    }
    add_judgement(play, passed, &witness);
    if (asked->is_staying)
        play_end_faults(play, 0);
}

void play_look(struct play *play)
{
    struct asked *asked = &play->asked;
    const struct statement *statement = &play->script->statements[asked->index];
    bool is_first = asked->is_settling;

    end_with_faults(play);
    /* An expectation with its own time does not wait for slow disks. */
    if (asked->is_settling && !play->failed &&
        play->stage->ops->waiting(play->stage, node_set_below(play->script->node_count),
                                  !statement->is_at) > 0 &&
        play_now(play) < asked->settle_ms)
        return;
    if (asked->is_settling) {
        asked->is_settling = false;
        asked->began_ms = play_now(play);
        asked->end_ms = play_now(play) + (statement->is_within ? statement->within_ms : 0);
        if (statement->kind == STATEMENT_GET)
            asked->end_ms += ANSWER_MS;
    } else if (!play->failed && play_now(play) < asked->end_ms &&
               (play_now(play) < asked->again_ms ||
                (!asked->is_unanswered && play->stage->journal->version == asked->version))) {
        return;
    }
    asked->is_unanswered = asked->is_put_off = false;
    if (statement->kind == STATEMENT_GET)
        asked->is_waiting = !get(play, statement);
    else
        expect(play, statement, is_first);
}

uint64_t play_look_ms(const struct play *play)
{
    const struct asked *asked = &play->asked;
    uint64_t soon_ms = play_now(play) + LOOK_MS;

    if (asked->is_settling || (asked->is_unanswered && soon_ms < asked->end_ms))
        return soon_ms;
    return asked->end_ms;
}
