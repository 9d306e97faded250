/*
 * The requests to an experiment by hand. Statements are carried out one after the other, and each
 * is written to the script before it is done.
 *
 * An expectation or a get changes nothing, so it is written when it is over. While it waits, others
 * may ask for the status or end the experiment.
 */
#include "cmd/verbs/lab/hand/hand_state.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/units.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/play/lines.h"
#include "cmd/lab/sim/script/script_check.h"

/* ---- The script. ---- */

/* Removes from the file what is not in the script any more. */
static void cut_file(struct hand *hand)
{
    if (hand->stored > hand->script->size)
        hand->stored = hand->script->size;
    if (ftruncate(hand->file, (off_t)hand->stored) < 0)
        complain_of_system("cannot take the last line from", hand->path, "remove it yourself");
}

/* Removes the last statement from the script and from its file: it was not carried out. */
static void take_back(struct hand *hand)
{
    script_take_back(hand->script);
    cut_file(hand);
}

enum exit_code hand_write_script(struct hand *hand)
{
    const char *text = hand->script->text + hand->stored;
    size_t size = hand->script->size - hand->stored;

    /* One write, so that the file has only whole lines if this process is killed. */
    errno = ENOSPC; /* If there is room for a part of it, write() sets no error. */
    if (write(hand->file, text, size) == (ssize_t)size) {
        hand->stored = hand->script->size;
        return EXIT_OK;
    }
    complain_of_system("cannot write", hand->path, "check the disk and try again");
    cut_file(hand);
    return EXIT_INPUT_OUTPUT;
}

/* Adds a statement to the script, with the time since the last one. On an error returns false and
 * sets explanation. */
static bool add_words(struct hand *hand, const char *words, struct explanation *explanation)
{
    uint64_t now_ms = hand_now(hand);
    const struct stage_ops *ops = hand->stage->ops;
    struct text line = {};
    bool is_added;

    text_print(&line, "at +%" PRIu64 "ms %s", script_pause(hand->script, now_ms - hand->last_ms),
               words);
    text_pad(&line, 56);
    text_print(&line, "# %s", units_write_exactly(now_ms).text);
    is_added = script_add(hand->script, room_text(&line), explanation);
    text_clear(&line);
    if (is_added && !script_check_place(hand->script, ops->name, ops->abilities, explanation)) {
        script_take_back(hand->script);
        return false;
    }
    return is_added;
}

static const struct statement *last_statement(const struct hand *hand)
{
    return &hand->script->statements[hand->script->count - 1];
}

/* Whether the last statement makes sense for the nodes as they are now. The script alone does not
 * always tell: a process may have ended by itself. */
static bool check_now(const struct hand *hand, struct explanation *explanation)
{
    const struct statement *statement = last_statement(hand);
    const struct journal *journal = hand->stage->journal;

    for (unsigned i = 0; i < journal->node_count; i++) {
        if (node_set_has(&statement->nodes, i) && !statement->is_all && statement->every_ms == 0 &&
            !script_check_process(hand->script, statement, i, journal_process(journal, i),
                                  explanation))
            return false;
    }
    return true;
}

/* Carries out the last statement of the script. Unless it only asks, it must be in the file. */
static void carry_out(struct hand *hand)
{
    play_statement(hand->play, hand->script->count - 1);
    if (!play_is_waiting(hand->play))
        hand->last_ms = hand_now(hand);
}

void hand_note_ends(struct hand *hand)
{
    const struct journal *journal = hand->stage->journal;
    struct explanation explanation;
    char words[SCRIPT_NAME_MAX + 64];

    for (unsigned i = 0; i < hand->script->node_count; i++) {
        bool is_new =
            hand->was_up[i] && !journal->nodes[i].is_up && journal->nodes[i].ended_by_itself;

        hand->was_up[i] = journal->nodes[i].is_up;
        if (!is_new)
            continue;
        snprintf(words, sizeof(words), "kill %s", hand->script->nodes[i].name);
        /* The process is gone, even if that cannot be written to the script. */
        if (!add_words(hand, words, &explanation))
            complain("lab: the end of %s cannot be written down: %s", hand->script->nodes[i].name,
                     explanation.text);
        else if (hand_write_script(hand) == EXIT_OK)
            carry_out(hand);
        else
            take_back(hand);
    }
}

/* ---- Requests. ---- */

/* The run has failed, so no statement can be carried out. */
static void tell_failure(const struct hand *hand, struct hand_answer *what)
{
    struct explanation explanation;

    explanation_set(&explanation, "the experiment cannot go on: %s; `gossip lab down` ends it",
                    play_failure(hand->play));
    hand_refuse(what, EXIT_NO, explanation.text);
}

/* A clone needs room for a node that was not there at the start. */
static bool make_room(struct hand *hand, struct explanation *explanation)
{
    struct stage *stage = hand->stage;

    if (last_statement(hand)->kind != STATEMENT_CLONE)
        return true;
    if (!stage->ops->add) {
        explanation_set(explanation,
                        "a machine cannot be added on %s while nodes run; clone in a script",
                        stage->ops->name);
        return false;
    }
    if (!stage->ops->add(stage)) {
        explanation_set(explanation, "no machine can be added: %s", stage->explanation.text);
        return false;
    }
    if (stage->journal->node_count < hand->script->node_count)
        journal_add_node(stage->journal);
    return true;
}

static void tell_check(const struct hand *hand, const struct guest *guest, struct hand_answer *what)
{
    const struct check *check = &hand->run.outcome.checks[hand->run.outcome.count - 1];

    if (guest->is_json)
        lines_check(check, &what->out);
    else
        report_print_check(check, &what->out);
    what->code = check->passed ? EXIT_OK : EXIT_NO;
}

static void add_chosen_json(const struct hand *hand, struct text *text)
{
    struct node_set chosen = play_chosen(hand->play);

    json_open_list(text, "chosen");
    for (unsigned i = 0; i < hand->script->node_count; i++)
        if (node_set_has(&chosen, i))
            json_put_string(text, nullptr, hand->script->nodes[i].name);
    json_close_list(text);
}

static void tell_done(const struct hand *hand, const struct guest *guest, uint64_t time_ms,
                      struct hand_answer *what)
{
    const struct statement *statement = last_statement(hand);
    const struct reading *reading = statement->kind == STATEMENT_GET
                                        ? play_reading(hand->play, hand->script->count - 1)
                                        : nullptr;
    char words[SCRIPT_LINE_MAX + 1];

    script_words(hand->script, statement, words, sizeof(words));
    if (guest->is_json) {
        json_open(&what->out, nullptr);
        json_put_number(&what->out, "time_ms", time_ms);
        json_put_number(&what->out, "line", statement->line);
        json_put_string(&what->out, "text", words);
        if (statement->is_random)
            add_chosen_json(hand, &what->out);
        if (reading)
            lines_reading(reading, &what->out);
        json_close_line(&what->out);
        return;
    }
    text_print(&what->out, "%s  ", units_write_exactly(time_ms).text);
    text_add_escaped(&what->out, words, strlen(words), TEXT_ESCAPE_SCRIPT);
    if (statement->is_random)
        script_print_chosen(hand->script, statement, play_chosen(hand->play), &what->out);
    if (reading) {
        text_add(&what->out, ": ");
        reading_print(reading, &what->out);
    }
    text_add(&what->out, "\n");
}

/* Carries out a guest's statement. False if there is no answer yet, because an expectation or a get
 * has to be waited for. */
static bool do_statement(struct hand *hand, const struct guest *guest, struct hand_answer *what)
{
    struct explanation explanation = {};
    uint64_t time_ms = hand_now(hand);
    uint64_t last_ms = hand->last_ms;
    bool asks;

    if (play_failure(hand->play)) {
        tell_failure(hand, what);
        return true;
    }
    if (!add_words(hand, guest->line, &explanation)) {
        hand_refuse(what, EXIT_USAGE, explanation.text);
        return true;
    }
    if (!check_now(hand, &explanation)) {
        script_take_back(hand->script);
        hand_refuse(what, EXIT_USAGE, explanation.text);
        return true;
    }
    asks = statement_has(last_statement(hand), TRAIT_ASKS);
    if (!asks)
        what->code = hand_write_script(hand);
    if (what->code != EXIT_OK) {
        take_back(hand);
        return true;
    }
    if (make_room(hand, &explanation)) {
        carry_out(hand);
        if (play_refusal(hand->play))
            explanation_set(&explanation, "%s", play_refusal(hand->play));
    }
    if (*explanation.text) {
        take_back(hand);
        hand->last_ms = last_ms;
        hand_refuse(what, EXIT_NO, explanation.text);
        return true;
    }
    if (asks) {
        hand->waiting = guest->socket;
        return false;
    }
    if (play_failure(hand->play))
        tell_failure(hand, what);
    else
        tell_done(hand, guest, time_ms, what);
    return true;
}

void hand_look(struct hand *hand)
{
    struct hand_answer what = {};
    bool is_get = last_statement(hand)->kind == STATEMENT_GET;
    uint64_t last_ms = hand->last_ms;
    unsigned number = 0;

    if (hand->waiting < 0 || play_is_waiting(hand->play))
        return;
    while (hand->guests[number].socket != hand->waiting)
        number++;
    hand->waiting = -1;
    hand->last_ms = hand_now(hand);
    if (play_failure(hand->play)) {
        tell_failure(hand, &what);
    } else if (is_get && play_refusal(hand->play)) {
        script_take_back(hand->script);
        hand->last_ms = last_ms;
        hand_refuse(&what, EXIT_NO, play_refusal(hand->play));
    } else {
        enum exit_code written = hand_write_script(hand);

        if (is_get)
            tell_done(hand, &hand->guests[number], hand->last_ms, &what);
        else
            tell_check(hand, &hand->guests[number], &what);
        what.code = first_error(what.code, written);
    }
    hand_answer(hand, number, &what);
}

void hand_tell_status(struct hand *hand, bool is_json, struct text *ret_text)
{
    char words[SCRIPT_LINE_MAX + 1] = "";
    struct hand_view view = {.script = hand->script,
                             .stage = hand->stage,
                             .wiring = play_wiring(hand->play),
                             .path = hand->path,
                             .waiting = hand->waiting >= 0 ? words : nullptr};

    if (hand->waiting >= 0)
        script_words(hand->script, last_statement(hand), words, sizeof(words));
    if (is_json)
        hand_print_status_json(&view, ret_text);
    else
        hand_print_status(&view, ret_text);
}

static void do_status(struct hand *hand, const struct guest *guest, struct hand_answer *what)
{
    if (play_failure(hand->play) || !hand->stage->ops->read_clocks(hand->stage))
        hand_refuse(what, EXIT_NO, hand->stage->explanation.text);
    hand_tell_status(hand, guest->is_json, &what->out);
}

/* Adds the expectations that hold for every experiment. They are in the script too, so that it
 * lasts as long when it is played again. */
static void judge_all(struct hand *hand)
{
    static const char *const words[] = {"expect causal", "expect no-duplicates",
                                        "expect monotonic"};

    hand->stage->wake = -1; /* New requests must wait for the end. */
    if (hand->waiting >= 0) {
        play_give_up(hand->play);
        script_take_back(hand->script);
    }
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]) && !play_failure(hand->play); i++) {
        struct explanation explanation;

        if (!add_words(hand, words[i], &explanation)) {
            complain("lab: cannot write down `%s`: %s", words[i], explanation.text);
            return;
        }
        carry_out(hand);
        while (play_is_waiting(hand->play))
            play_pass(hand->play, UINT64_MAX);
        hand->last_ms = hand_now(hand);
    }
}

/* Ends all nodes, and writes and shows the results. False if a signal came first. */
static bool do_down(struct hand *hand, const struct guest *guest, struct hand_answer *what)
{
    struct run *run = &hand->run;
    struct stage *stage = hand->stage;
    enum exit_code written;

    judge_all(hand);
    written = hand_write_script(hand);
    play_end(hand->play);
    hand->play = nullptr;
    hand->stage = nullptr;
    if (stage->signal != 0) {
        stage->ops->close(stage);
        return false;
    }
    run_finish(hand->wish, hand->script, 0, stage, run);
    what->code = run_write_files(&hand->results, run->report.place, hand->wish->seed, run);
    what->code = results_finish(&hand->results, first_error(what->code, written));
    run_tell_of_results(&hand->results);
    if (what->code == EXIT_OK && !run->outcome.passed)
        what->code = EXIT_NO;
    if (guest->is_json)
        lines_verdict(&run->report, &what->out);
    else
        report_print(&run->report, &what->out);
    return true;
}

void hand_do_asked(struct hand *hand)
{
    for (unsigned i = 0; i < hand->guest_count && !hand->is_over;) {
        const struct guest *guest = &hand->guests[i];
        struct hand_answer what = {};
        unsigned before = hand->guest_count;

        if (guest->line && strcmp(guest->line, "down") == 0) {
            bool is_done = do_down(hand, guest, &what);

            hand->is_over = true;
            hand_home_leave(hand->home);
            if (is_done)
                hand_answer(hand, i, &what);
            return;
        }
        if (guest->line && strcmp(guest->line, "status") == 0) {
            do_status(hand, guest, &what);
            hand_answer(hand, i, &what);
        } else if (guest->line && hand->waiting < 0 && do_statement(hand, guest, &what)) {
            hand_answer(hand, i, &what);
        }
        i += hand->guest_count == before;
    }
}
