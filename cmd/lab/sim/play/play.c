#include "cmd/lab/sim/play/play.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/judge/judge.h"
#include "cmd/lab/sim/play/play_state.h"
#include "gossip/base/least.h"

struct check *play_add_check(struct play *play, unsigned line)
{
    const struct statement *statement = script_statement_in(play->script, line);
    struct outcome *outcome = play->outcome;
    struct check *check = ROOM_ADD(outcome->checks, outcome->count, outcome->capacity);

    *check = (struct check){.line = line, .time_ms = play_now(play)};
    if (statement)
        script_words(play->script, statement, check->title, sizeof(check->title));
    return check;
}

/* Ends an advice with a check that leaves these nodes out. */
static void advise_others(const struct play *play, struct node_set nodes, struct check *check)
{
    constexpr int NAMES_MAX = 2;
    struct node_set others = node_set_without(node_set_below(play->script->node_count), nodes);
    struct text names = {};
    size_t size = strlen(check->advice);

    for (unsigned i = 0, named = 0; i < play->script->node_count && named < NAMES_MAX; i++) {
        if (node_set_has(&others, i)) {
            text_print(&names, " %s", play->script->nodes[i].name);
            named++;
        }
    }
    if (names.size > 0)
        snprintf(check->advice + size, sizeof(check->advice) - size,
                 ", or name the others, as in `expect converged%s`", names.data);
    text_clear(&names);
}

/* The end of a process whose goodbye may have failed this check, or NULL. Without the goodbye, its
 * peers would have taken up to SILENCE_MS to notice. */
static const struct journal_entry *find_goodbye(const struct play *play,
                                                const struct statement *statement)
{
    constexpr int SILENCE_MS = 30000;
    const struct journal *journal = play->stage->journal;
    bool is_of_member = statement->expectation == EXPECT_MEMBER;
    bool wants_peers = is_of_member
                           ? statement->member >= MEMBER_SILENT &&
                                 statement->is_negated == (statement->member == MEMBER_SILENT)
                           : statement->expectation == EXPECT_HEALTHY && !statement->is_negated;

    for (size_t i = journal->entry_count;
         statement->kind == STATEMENT_EXPECT && wants_peers && i-- > 0 &&
         journal->entries[i].time_ms + SILENCE_MS > play_now(play);) {
        const struct journal_entry *end = &journal->entries[i];

        if (end->kind != JOURNAL_ENDED || end->code != 0 || end->line == 0 ||
            (is_of_member && !node_set_has(&statement->others, end->node)))
            continue;
        for (unsigned peer = 0; peer < journal->node_count; peer++)
            if (play_runs(play, peer) && node_set_has(&journal->nodes[peer].silent, end->node))
                return end;
    }
    return nullptr;
}

void play_advise(const struct play *play, struct check *check)
{
    const struct statement *statement = script_statement_in(play->script, check->line);
    struct node_set back = play->for_return.nodes;
    const struct journal_entry *goodbye;

    if (!statement)
        return;
    goodbye = find_goodbye(play, statement);
    if (!statement->is_negated)
        back = node_set_common(back, statement->is_all
                                         ? statement->others
                                         : node_set_union(statement->nodes, statement->others));
    if (statement->kind == STATEMENT_EXPECT && !node_set_is_empty(play->asked.held_for)) {
        snprintf(check->advice, sizeof(check->advice),
                 "it held without %s, but `within` waits for a node that comes back; give it a "
                 "time that ends before that",
                 play->script->nodes[node_set_first(&play->asked.held_for)].name);
        if (!statement_has(statement, TRAIT_OF_MEMBERS))
            advise_others(play, play->asked.held_for, check);
    } else if (!node_set_is_empty(back)) {
        snprintf(check->advice, sizeof(check->advice),
                 "line %u has waited until %s was back; to go on while that node is down, give "
                 "`within` there a time that ends before its return",
                 play->for_return.line, play->script->nodes[node_set_first(&back)].name);
        advise_others(play, play->for_return.nodes, check);
    } else if (goodbye) {
        snprintf(
            check->advice, sizeof(check->advice),
            "%s said goodbye when line %u stopped it, so its peers knew at once; for an outage "
            "that they must find out by themselves, write `kill`",
            play->script->nodes[goodbye->node].name, goodbye->line);
    } else if (play->for_writes.line > 0 && play->written == play->written_then &&
               statement->kind == STATEMENT_EXPECT && !statement_has(statement, TRAIT_OF_MEMBERS)) {
        snprintf(check->advice, sizeof(check->advice),
                 "line %u has waited for the writes of %s, so they could spread; to end the node "
                 "at once, begin that line with `at +0s`",
                 play->for_writes.line,
                 play->script->nodes[node_set_first(&play->for_writes.nodes)].name);
    }
}

void play_require(struct play *play, unsigned line, bool is_done)
{
    struct check *check;

    if (is_done || play->failed)
        return;
    play->failed = true;
    check = play_add_check(play, line);
    if (line == 0)
        snprintf(check->title, sizeof(check->title), "the run can go on");
    text_print(&check->witness, "%s\n", play->stage->explanation.text);
    play_advise(play, check);
}

bool play_is_at(const struct play *play, const struct statement *statement, unsigned node)
{
    return node_set_has(&statement->nodes, node) && play_runs(play, node) &&
           !(statement->is_all && play->stage->journal->nodes[node].is_out);
}

bool play_fits(const struct play *play, const struct statement *statement, unsigned node)
{
    const struct journal_node *known = &play->stage->journal->nodes[node];

    if (statement_has(statement, TRAIT_WRITES) || statement->kind == STATEMENT_RUN)
        return play_is_at(play, statement, node);
    return statement_fits(statement->kind, journal_process(play->stage->journal, node)) &&
           !(statement->kind == STATEMENT_INVITE && known->has_run) &&
           !(statement->kind == STATEMENT_RESTORE_STORE && known->backup != STATEMENT_BACKUP_STORE);
}

void play_omit(struct play *play, enum omission kind, unsigned line)
{
    omissions_add(&play->stage->journal->omissions, kind, 1, line);
}

void play_note(struct play *play, const struct statement *statement)
{
    char line[512];

    script_words(play->script, statement, line, sizeof(line));
    journal_done(play->stage->journal, play_now(play), statement->line, line);
}

/* ---- Time. ---- */

static bool comes_back(const struct play *play, unsigned node, uint64_t end_ms,
                       uint64_t script_end_ms)
{
    for (size_t i = 0; i < play->ending_count; i++) {
        const struct ending *ending = &play->endings[i];

        if (ending->deed.number == play->holders[node] && ending->due_ms < end_ms &&
            ending->script_ms < script_end_ms)
            return true;
    }
    for (size_t i = 0; i < play->repeated_count; i++) {
        const struct statement *statement = &play->script->statements[play->repeated[i].index];

        if ((statement->kind == STATEMENT_START || statement->kind == STATEMENT_RESUME) &&
            node_set_has(&statement->nodes, node) && play_fits(play, statement, node) &&
            play_next_due(play, &play->repeated[i]) < script_end_ms)
            return true;
    }
    return false;
}

struct node_set play_returning(const struct play *play, uint64_t end_ms, uint64_t script_end_ms)
{
    struct node_set nodes = {};

    for (unsigned i = 0; i < play->script->node_count; i++)
        if (!play_runs(play, i) && comes_back(play, i, end_ms, script_end_ms))
            node_set_add(&nodes, i);
    return nodes;
}

void play_note_check(struct play *play, const struct statement *statement)
{
    bool is_early = false;
    bool is_down = false;
    bool is_alone = false;
    bool has_passed = play->outcome->checks[play->outcome->count - 1].passed;

    for (size_t i = 0; i < play->repeated_count; i++)
        is_early = is_early || (play->repeated[i].is_fresh &&
                                play_next_due(play, &play->repeated[i]) != UINT64_MAX);
    for (unsigned i = 0; i < play->script->node_count; i++) {
        is_down = is_down || (node_set_has(&statement->others, i) && !play_runs(play, i));
        is_alone = is_alone || judge_lacks_hearer(play->stage->journal, statement, i);
    }
    if (statement->is_negated && statement->is_within && statement->stays_ms == 0 &&
        play->asked.was_true_at_once)
        play_omit(play, OMISSION_TRUE_AT_ONCE, statement->line);
    if (is_early && statement->stays_ms == 0)
        play_omit(play, OMISSION_EARLY_CHECK, statement->line);
    if (is_down && statement->member == MEMBER_ACTIVE && !statement->is_negated && has_passed)
        play_omit(play, OMISSION_ACTIVE_BUT_DOWN, statement->line);
    if (is_alone && statement->member >= MEMBER_SILENT && has_passed)
        play_omit(play, OMISSION_NOBODY_ASKED, statement->line);
    play->unchecked = (struct omissions){};
    play_settle_owed(play, statement);
}

/* A user at the keyboard is told of the first turn that was left out. The journal tells of each. */
static void tell_left_out(struct play *play, struct repeated *repeated)
{
    const struct statement *statement = &play->script->statements[repeated->index];
    char words[512];

    if (!play->stage->warn || repeated->is_told || (!play->is_refused && !play->has_left_out))
        return;
    script_words(play->script, statement, words, sizeof(words));
    play->stage->warn("lab: `%s` is left out for now: %s", words,
                      play->is_refused ? play->stage->explanation.text : "a node runs");
    repeated->is_told = true;
}

/* Samples are rare after the first day, and the looks before a prune come with them. */
static void sample_in_time_for_looks(struct play *play)
{
    if (play->sample_ms > play_now(play) + SAMPLE_MS)
        play->sample_ms = least(play->sample_ms, play_looks_due_ms(play));
}

static void do_due(struct play *play)
{
    play_end_faults(play, 0);
    for (size_t i = 0; i < play->repeated_count && !play->failed; i++) {
        struct repeated *repeated = &play->repeated[i];
        const struct statement *statement = &play->script->statements[repeated->index];

        while (play_next_due(play, repeated) <= play_now(play) && !play->failed) {
            play_end_faults(play, play_next_due(play, repeated));
            if (play_now(play) - play_next_due(play, repeated) >= LATE_MS)
                play_omit(play, OMISSION_LATE, statement->line);
            if (statement->kind == STATEMENT_LOAD) {
                play_publish_in_turn(play, repeated);
            } else {
                play_perform(play, repeated->index, play_next_due(play, repeated));
                tell_left_out(play, repeated);
            }
            repeated->count++;
        }
    }
    if (play_now(play) >= play->sample_ms && !play->failed) {
        play_require(play, 0, play->stage->ops->read_clocks(play->stage));
        play_require(play, 0, play->stage->ops->count_traffic(play->stage));
        play_require(play, 0, play_look_before_prunes(play));
        play->sample_ms =
            play_now(play) + (play_now(play) <= SCRIPT_DAY_MS ? SAMPLE_MS : LATE_SAMPLE_MS);
        sample_in_time_for_looks(play);
    }
}

static void pass(struct play *play, uint64_t until_ms)
{
    uint64_t due = play->sample_ms < until_ms ? play->sample_ms : until_ms;

    for (size_t i = 0; i < play->repeated_count; i++)
        if (play_next_due(play, &play->repeated[i]) < due)
            due = play_next_due(play, &play->repeated[i]);
    for (size_t i = 0; i < play->ending_count; i++)
        if (play->endings[i].due_ms < due)
            due = play->endings[i].due_ms;
    play_require(play, 0, play->stage->ops->advance(play->stage, due));
    if (!play->failed)
        do_due(play);
}

static void wait_until(struct play *play, uint64_t until_ms)
{
    sample_in_time_for_looks(play);
    do_due(play); /* The last statement may have taken so long that repeated ones are due. */
    while (play_now(play) < until_ms && !play->failed)
        pass(play, until_ms);
}

/* Waits until published events are on disk. */
static void settle(struct play *play)
{
    uint64_t end_ms = play_now(play) + ANSWER_MS;

    while (!play->failed && play_now(play) < end_ms &&
           play->stage->ops->waiting(play->stage, node_set_below(play->script->node_count), true) >
               0)
        pass(play, play_now(play) + LOOK_MS);
}

/* Waits until the writes that nodes have been asked for so far are on disk. Under a load a node may
 * never be idle, so it is enough that it owes only later writes. */
static void await_writes(struct play *play, const struct statement *statement)
{
    struct stage *stage = play->stage;
    uint64_t end_ms = play_now(play) + ANSWER_MS;
    uint32_t earlier[SCRIPT_NODES_MAX];

    memcpy(earlier, play->writes, sizeof(earlier));
    for (unsigned i = 0; i < play->script->node_count; i++) {
        while (node_set_has(&statement->nodes, i) && !play->failed && play_now(play) < end_ms &&
               stage->ops->waiting(stage, node_set_of(i), true) > 0) {
            uint32_t later = play->writes[i] - earlier[i];

            if (later > 0 && stage->journal->nodes[i].owed <= later)
                break;
            pass(play, play_now(play) + LOOK_MS);
            play->for_writes = (struct delay){statement->line, node_set_of(i)};
            play->written_then = play->written;
        }
    }
}

/* ---- The whole script. ---- */

/* Whether the statement holds before any node starts: no time has passed, and it sets links, clocks
 * or slow disks. */
static bool is_early(const struct statement *statement)
{
    return !statement->is_at && statement->every_ms == 0 && statement_has(statement, TRAIT_EARLY);
}

/* A repetition begins at the script's time, not at the time that this place has reached. Otherwise
 * its last turn would come after the end in real time, and before it in virtual time. */
static void begin_repeating(struct play *play, size_t index, uint64_t began_ms)
{
    const struct statement *statement = &play->script->statements[index];

    *ROOM_ADD(play->repeated, play->repeated_count, play->repeated_capacity) =
        (struct repeated){.index = index,
                          .began_ms = began_ms,
                          .is_fresh = statement_wants_later_check(statement),
                          .until_ms = statement->until_ms + (statement->is_lasting ? began_ms : 0)};
    if (statement->kind == STATEMENT_LOAD)
        play_note(play, statement);
    do_due(play);
    play->is_refused = false; /* The journal tells it of a single turn; the others still come. */
}

/* Counts what the end of the run cuts short. */
static void sum_up_omissions(struct play *play)
{
    struct journal *journal = play->stage->journal;

    for (size_t i = 0; i < play->repeated_count; i++)
        for (struct repeated *left = &play->repeated[i]; play_next_due(play, left) != UINT64_MAX;
             left->count++)
            play_omit(play, OMISSION_LEFT_OUT, play->script->statements[left->index].line);
    for (unsigned i = 0; i < journal->node_count; i++) {
        omissions_add(&journal->omissions, OMISSION_UNANSWERED, journal->nodes[i].owed, 0);
        omissions_add(&journal->omissions, OMISSION_UNREAD_CONFIG, play->unread[i] > 0,
                      play->unread[i]);
    }
    omissions_merge(&journal->omissions, &play->unchecked);
}

static void finish(struct play *play)
{
    struct stage *stage = play->stage;
    struct text witness = {};
    struct check *check;
    char found[STAGE_WITNESS_MAX] = "";
    char title[sizeof(check->title)];
    bool passed;

    check = play_add_check(play, 0);
    snprintf(check->title, sizeof(check->title), "no node ended by itself");
    check->passed = judge_ends(stage->journal, play->script, &witness);
    check->witness = witness;
    if (!stage->ops->verdict(stage, title, sizeof(title), &passed, found, sizeof(found)))
        return;
    check = play_add_check(play, 0);
    snprintf(check->title, sizeof(check->title), "%s", title);
    check->passed = passed;
    if (!passed)
        text_add(&check->witness, found);
}

/* A run that has ended early has failed anyway, and has had no chance to check the rest. */
static void judge_strictly(struct play *play)
{
    struct text witness = {};
    struct check *check;

    if (play->failed)
        return;
    play_tell_owed(play, &witness);
    play->stage->journal->omissions.is_lax = witness.size > 0;
    if (!play->script->is_strict) {
        text_clear(&witness);
        return;
    }
    check = play_add_check(play, 0);
    snprintf(check->title, sizeof(check->title), "the script checks all that it does (--strict)");
    check->passed = witness.size == 0 && !witness.failed;
    check->witness = witness;
}

struct play *play_begin(const struct script *script, uint64_t seed, struct stage *stage,
                        struct outcome *ret_outcome)
{
    struct play *play = room_new(sizeof(*play));
    const struct statement *keep = script_setting(script, STATEMENT_KEEP);
    struct splitmix lots = {~seed}; /* Other numbers than those of the stage. */

    *ret_outcome = (struct outcome){};
    *play = (struct play){
        .script = script, .stage = stage, .outcome = ret_outcome, .ahead.index = SIZE_MAX};
    play->wiring = wiring_create(script);
    for (size_t i = 0; i < STATEMENTS; i++) {
        play->lots[i] = splitmix_split(&lots);
        if (i == STATEMENT_TIME) /* Not after the last, or a new kind would change older texts. */
            play->mark_lots = splitmix_split(&lots);
    }
    stage->journal->may_have_floors = keep && keep->keep.size > 0;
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
            play_require(play, 0, play->stage->ops->start(play->stage, 0, i));
}

static void carry_out(struct play *play, size_t index, uint64_t script_ms)
{
    const struct statement *statement = &play->script->statements[index];
    bool has_time = statement->is_at || statement->kind == STATEMENT_WAIT;

    for (size_t i = 0; i < play->repeated_count && has_time; i++)
        play->repeated[i].is_fresh = false;
    if (statement_has(statement, TRAIT_SETTLES) && statement->every_ms == 0) {
        uint64_t began_ms = play_now(play);

        settle(play);
        script_ms += play_now(play) - began_ms;
    }
    /* The script's time stays, so that a `for` is over where later lines expect it. By hand, each
     * statement has a time that nobody has typed. */
    if (statement_has(statement, TRAIT_PATIENT) && statement->every_ms == 0 &&
        (!statement->is_at || play->script->by_hand))
        await_writes(play, statement);
    play->is_refused = false;
    if (play->failed && statement->kind == STATEMENT_EXPECT)
        play_add_check(play, statement->line)->was_not_reached = true;
    else if (play->failed || statement->kind == STATEMENT_TIME)
        return;
    else if (statement->kind == STATEMENT_WAIT)
        wait_until(play, play_now(play) + statement->time_ms);
    else if (statement->every_ms > 0 || statement->kind == STATEMENT_LOAD)
        begin_repeating(play, index, script_ms);
    else if (statement_has(statement, TRAIT_ASKS))
        play_ask(play, index, script_ms);
    else
        play_perform(play, index, script_ms);
}

void play_statement(struct play *play, size_t index)
{
    carry_out(play, index, play_now(play) - play->late_ms);
}

bool play_is_waiting(struct play *play)
{
    if (play->asked.is_waiting)
        play_look(play);
    return play->asked.is_waiting;
}

void play_pass(struct play *play, uint64_t until_ms)
{
    if (play->asked.is_waiting && play_look_ms(play) < until_ms)
        until_ms = play_look_ms(play);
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

struct node_set play_chosen(const struct play *play)
{
    return play->chosen;
}

const char *play_failure(const struct play *play)
{
    return play->failed ? play->stage->explanation.text : nullptr;
}

const char *play_refusal(const struct play *play)
{
    return play->is_refused ? play->stage->explanation.text : nullptr;
}

const struct wiring *play_wiring(const struct play *play)
{
    return play->wiring;
}

void play_end(struct play *play)
{
    struct outcome *outcome = play->outcome;

    if (!play->failed) {
        play_require(play, 0, play->stage->ops->read_clocks(play->stage));
        play_require(play, 0, play->stage->ops->count_traffic(play->stage));
    }
    sum_up_omissions(play);
    finish(play);
    judge_strictly(play);
    outcome->end_ms = play_now(play);
    outcome->passed = outcome_failure(outcome) == nullptr;
    wiring_destroy(play->wiring);
    free(play->owed.writes);
    free(play->endings);
    free(play->settings);
    free(play->repeated);
    free(play->reads);
    free(play);
}

/* Returns the script's time afterwards. */
static uint64_t wait_for(struct play *play, size_t index)
{
    const struct statement *statement = &play->script->statements[index];
    uint64_t at_ms = statement->at_ms + (statement->is_relative ? play_now(play) : 0);

    if (statement->is_time_drawn)
        at_ms -= splitmix_between(&play->lots[statement->kind], 0, statement->at_ms);
    if (!statement->is_relative && at_ms >= play_now(play))
        play->for_return = (struct delay){}; /* The run is on time again. */
    play->ahead = (struct ahead){index, at_ms, .is_known = true, .is_timed = true};
    wait_until(play, at_ms);
    if (!statement->is_relative)
        play_end_faults(play, at_ms);
    return play_now(play) < at_ms ? play_now(play) : at_ms;
}

/* A script assumes that its statements take no time, except what is waited for. */
void play_from(struct play *play, size_t first)
{
    const struct script *script = play->script;
    uint64_t script_ms = first == 0 ? 0 : play_now(play) - play->late_ms;

    for (size_t i = first; i < script->count; i++) {
        const struct statement *statement = &script->statements[i];
        uint64_t began_ms;

        if (statement->is_dropped)
            continue;
        if (!is_early(statement))
            play_start(play);
        if (statement->is_at)
            script_ms = wait_for(play, i);
        began_ms = play_now(play);
        play->ahead =
            play_ahead_after((struct ahead){i + 1, began_ms, .is_known = true}, statement);
        carry_out(play, i, script_ms);
        while (play_is_waiting(play))
            play_pass(play, UINT64_MAX);
        if (statement->needs == ABILITY_COMMANDS && !statement_has(statement, TRAIT_SETTING))
            do_due(play); /* A command takes real time. */
        if (statement->received_by > 0 && statement->every_ms == 0)
            settle(play);
        if ((statement_has(statement, TRAIT_ASKS) || statement->received_by > 0) &&
            play_now(play) - began_ms >= MOMENT_MS)
            script_ms += play_now(play) - began_ms;
        if (statement->kind == STATEMENT_WAIT)
            script_ms += statement->time_ms;
    }
    play->ahead.index = SIZE_MAX;
    play->late_ms = play_now(play) - script_ms;
    play_start(play);
}

void play_out(struct play *play)
{
    for (size_t i = 0; i < play->repeated_count; i++)
        wait_until(play, play->repeated[i].until_ms);
    while (play->ending_count > 0 && !play->failed)
        wait_until(play, play->endings[0].due_ms);
    if (play->stage->journal->omissions.counts[OMISSION_LATE] > 0)
        settle(play); /* The nodes have had no time for the last turns. */
}

void play(const struct script *script, uint64_t seed, struct stage *stage,
          struct outcome *ret_outcome)
{
    struct play *play = play_begin(script, seed, stage, ret_outcome);

    play_from(play, 0);
    play_out(play);
    play_end(play);
}

const struct check *outcome_failure(const struct outcome *outcome)
{
    for (size_t i = 0; i < outcome->count; i++)
        if (!outcome->checks[i].passed && !outcome->checks[i].was_not_reached)
            return &outcome->checks[i];
    return nullptr;
}

void outcome_clear(struct outcome *outcome)
{
    for (size_t i = 0; i < outcome->count; i++) {
        text_clear(&outcome->checks[i].witness);
        text_clear(&outcome->checks[i].without);
    }
    free(outcome->checks);
    *outcome = (struct outcome){};
}
