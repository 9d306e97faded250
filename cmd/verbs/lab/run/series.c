#include "cmd/verbs/lab/run/series.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cmd/base/console/child.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/verbs/lab/run/workers.h"

/* Which run is next. Of n workers, each plays every nth. */
struct turn {
    size_t case_index;
    uint64_t seed;
};

struct answer {
    struct played played;
    struct text saved; /* For struct verdicts. */
    struct text shown;
};

struct worker {
    pid_t pid; /* 0: it has ended. */
    FILE *answers;
};

static void advance(const struct run_wish *wish, struct turn *turn, unsigned count)
{
    while (count-- > 0)
        *turn = turn->seed < wish->last ? (struct turn){turn->case_index, turn->seed + 1}
                                        : (struct turn){turn->case_index + 1, wish->seed};
}

static bool is_left(const struct run_wish *wish, struct turn turn)
{
    return turn.case_index < parameters_cases(wish->parameters);
}

/* ---- One run. ---- */

static void destroy_trial(struct trial *trial)
{
    if (!trial)
        return;
    run_clear(&trial->run);
    script_clear(&trial->script);
    free(trial);
}

static enum exit_code play_trial(const struct series *series, struct turn turn,
                                 struct trial **ret_trial)
{
    struct trial *trial = room_new(sizeof(*trial));
    enum exit_code code;

    trial->case_index = turn.case_index;
    parameters_choose(series->wish->parameters, turn.case_index);
    code = run_load(series->wish, series->source, &trial->script);
    if (code == EXIT_OK && !run_play(series->wish, &trial->script, turn.seed, &trial->run))
        code = EXIT_NO;
    if (code == EXIT_OK)
        *ret_trial = trial;
    else
        destroy_trial(trial);
    return code;
}

/* Keeps the run if it is the first that failed. */
static enum exit_code play_turn(struct series *series, struct turn turn, struct answer *answer)
{
    struct played *played = &answer->played;
    const struct check *failure;
    struct trial *trial = nullptr;
    enum exit_code code = play_trial(series, turn, &trial);

    if (!trial)
        return code;
    failure = outcome_failure(&trial->run.outcome);
    played->case_index = turn.case_index;
    played->seed = turn.seed;
    played->passed = !failure;
    played->line = failure ? failure->line : 0;
    played->figures = trial->run.figures;
    snprintf(played->title, sizeof(played->title), "%s", failure ? failure->title : "");
    run_print_verdict(series->wish, &trial->run, series->with_parameters, &answer->saved,
                      &answer->shown);
    if (answer->saved.failed || answer->shown.failed)
        abort(); /* No memory. */
    if (failure && !series->first)
        series->first = trial;
    else
        destroy_trial(trial);
    return EXIT_OK;
}

static void clear_answer(struct answer *answer)
{
    text_clear(&answer->saved);
    text_clear(&answer->shown);
}

/* ---- Workers. ---- */

static bool send_text(FILE *file, const struct text *text)
{
    return fwrite(&text->size, sizeof(text->size), 1, file) == 1 &&
           (text->size == 0 || fwrite(text->data, text->size, 1, file) == 1);
}

static bool receive_text(FILE *file, struct text *text)
{
    size_t size;
    char *room;

    if (fread(&size, sizeof(size), 1, file) != 1)
        return false;
    room = size > 0 ? text_extend(text, size) : nullptr;
    return size == 0 || (room && fread(room, size, 1, file) == 1);
}

static enum exit_code work(struct series *series, struct turn turn, unsigned step, FILE *file)
{
    enum exit_code code = file ? EXIT_OK : EXIT_MEMORY;

    for (; is_left(series->wish, turn) && code == EXIT_OK; advance(series->wish, &turn, step)) {
        struct answer answer = {};

        code = play_turn(series, turn, &answer);
        if (code == EXIT_OK &&
            (fwrite(&answer.played, sizeof(answer.played), 1, file) != 1 ||
             !send_text(file, &answer.saved) || !send_text(file, &answer.shown) || fflush(file)))
            code = EXIT_INPUT_OUTPUT;
        clear_answer(&answer);
        series_clear(series);
    }
    return code;
}

static bool start_worker(struct series *series, struct turn turn, unsigned step,
                         struct worker *worker)
{
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) < 0)
        return false;
    worker->pid = worker_fork(SIGKILL);
    if (worker->pid == 0)
        exit(work(series, turn, step, fdopen(ends[1], "w")));
    close(ends[1]);
    worker->answers = worker->pid > 0 ? fdopen(ends[0], "r") : nullptr;
    if (!worker->answers)
        close(ends[0]);
    return worker->answers != nullptr;
}

/* Returns code, or the error of a worker that has sent all its answers and then failed. */
static enum exit_code end_workers(struct worker *workers, unsigned count, enum exit_code code)
{
    for (struct worker *worker = workers; worker < workers + count; worker++) {
        if (worker->pid > 0 && code != EXIT_OK)
            kill(worker->pid, SIGKILL);
        if (worker->pid > 0 && child_wait(worker->pid) != 0 && code == EXIT_OK) {
            complain("lab: a process has failed after its last run; try again with --jobs 1");
            code = EXIT_NO;
        }
        if (worker->answers)
            fclose(worker->answers);
    }
    return code;
}

/* Returns how many have started. None: this process plays by itself. Real processes are never
 * played side by side: they share their addresses, and would slow each other down. */
static unsigned start_workers(struct series *series, struct worker *workers)
{
    const struct run_wish *wish = series->wish;
    struct turn turn = {0, wish->seed};
    unsigned count = 0;

    for (struct turn next = turn; count < wish->jobs && is_left(wish, next); count++)
        advance(wish, &next, 1);
    if (count < 2 || wish->place != &stage_sim)
        return 0;
    for (unsigned i = 0; i < count; i++, advance(wish, &turn, 1)) {
        if (!start_worker(series, turn, count, &workers[i])) {
            end_workers(workers, i + 1, EXIT_MEMORY);
            return 0;
        }
    }
    return count;
}

static enum exit_code complain_of_turn(const struct run_wish *wish, struct turn turn,
                                       struct text *why)
{
    text_add(why, "; play it alone: ");
    run_print_command(wish, nullptr, wish->name, why);
    text_print(why, " --seed %" PRIu64, turn.seed);
    parameters_choose(wish->parameters, turn.case_index);
    parameters_print(wish->parameters, false, why);
    complain("lab: seed %" PRIu64 " %s", turn.seed, why->failed ? "has no result" : why->data);
    text_clear(why);
    return EXIT_NO;
}

/* The whole run is too large to send, so this process plays the first failure again. */
static enum exit_code receive(struct series *series, struct turn turn, struct worker *worker,
                              struct answer *answer)
{
    struct text why = {};
    enum exit_code code;

    if (fread(&answer->played, sizeof(answer->played), 1, worker->answers) != 1 ||
        !receive_text(worker->answers, &answer->saved) ||
        !receive_text(worker->answers, &answer->shown)) {
        int end;

        if (answer->saved.failed || answer->shown.failed)
            abort(); /* No memory. */
        end = child_wait(worker->pid);
        worker->pid = 0;
        text_add(&why, "has no result: its process ");
        worker_print_end(end, &why);
        text_add(&why, end == 128 + SIGKILL ? "; if memory ran out, use fewer --jobs" : "");
        return complain_of_turn(series->wish, turn, &why);
    }
    if (answer->played.passed || series->first)
        return EXIT_OK;
    code = play_trial(series, turn, &series->first);
    if (!series->first || !series->first->run.outcome.passed)
        return code;
    destroy_trial(series->first);
    series->first = nullptr;
    text_add(&why, "has failed once and passed once, which is a fault of the simulator");
    return complain_of_turn(series->wish, turn, &why);
}

/* ---- All runs. ---- */

static enum exit_code take(struct series *series, struct answer *answer)
{
    series->passed += answer->played.passed;
    series->failed += !answer->played.passed;
    omissions_merge(&series->omissions, &answer->played.figures.omissions);
    text_add_bytes(&series->verdicts.lines, answer->saved.data, answer->saved.size);
    series->note(series->context, &answer->played);
    return output_print(&answer->shown);
}

enum exit_code series_play(struct series *series)
{
    struct worker workers[WORKERS_MAX] = {};
    unsigned count = start_workers(series, workers);
    struct turn turn = {0, series->wish->seed};
    enum exit_code code = EXIT_OK;

    for (uint64_t i = 0; is_left(series->wish, turn) && code == EXIT_OK; i++) {
        struct answer answer = {};

        code = count > 0 ? receive(series, turn, &workers[i % count], &answer)
                         : play_turn(series, turn, &answer);
        if (code == EXIT_OK)
            code = take(series, &answer);
        clear_answer(&answer);
        advance(series->wish, &turn, 1);
    }
    run_end_progress();
    return end_workers(workers, count, code);
}

void series_clear(struct series *series)
{
    destroy_trial(series->first);
    series->first = nullptr;
    text_clear(&series->verdicts.lines);
}
