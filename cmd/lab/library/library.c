/* The calls of gossip/sim.h: a run whose script comes in parts. */
#include "gossip/sim.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/play/run_record.h"
#include "cmd/lab/sim/world/world.h"
#include "gossip/base/options.h"
#include "store/virtual/virtual_disk.h"

#define SCRIPT_NAME "script.lab" /* As in the results. */

/* The struct of the first version ends here. */
constexpr int PROGRAM_LEAST = offsetof(struct gossip_sim_program, end) + sizeof(void (*)(void *));

struct gossip_sim {
    struct gossip_sim_program program;
    uint64_t seed;
    struct script script;
    struct run run;
    struct stage *stage; /* NULL before the first lines, and after the finish. */
    struct play *play;
    bool is_finished;
    bool is_playing; /* So a call can only come from the program. */
    struct text explanation;
    struct text warnings;
};

static atomic_flag is_open = ATOMIC_FLAG_INIT;

int gossip_sim_open(uint64_t seed, const struct gossip_sim_program *program,
                    struct gossip_sim **ret_sim)
{
    struct gossip_sim_program copy;
    struct gossip_sim *sim;

    if (!program || !options_read(&copy, sizeof(copy), PROGRAM_LEAST, program) || !copy.start)
        return GOSSIP_ERR_INVALID;
    if (atomic_flag_test_and_set(&is_open))
        return GOSSIP_ERR_LOCKED;
    room_set_library();
    sim = room_new(sizeof(*sim));
    sim->program = copy;
    sim->seed = seed;
    script_start(&sim->script, SCRIPT_NAME);
    *ret_sim = sim;
    return GOSSIP_OK;
}

static int refuse(struct gossip_sim *sim, int error, const char *reason)
{
    text_clear(&sim->explanation);
    text_add(&sim->explanation, reason);
    return error;
}

/* Explains the failed checks, and returns how many there are. */
static int count_failures(struct gossip_sim *sim)
{
    const struct outcome *outcome = &sim->run.outcome;
    int count = 0;

    text_clear(&sim->explanation);
    for (size_t i = 0; i < outcome->count; i++)
        count += !outcome->checks[i].passed && !outcome->checks[i].was_not_reached;
    if (count == 0)
        return 0;
    text_print(&sim->explanation, "with seed %" PRIu64 ":\n", sim->seed);
    report_print_failures(&(struct report){.outcome = outcome}, &sim->explanation);
    return count;
}

/* The world is made at the first call, with all its nodes and settings. */
static bool check_later(const struct gossip_sim *sim, size_t first, struct explanation *explanation)
{
    for (size_t i = first; sim->stage && i < sim->script.count; i++) {
        const struct statement *statement = &sim->script.statements[i];

        if (statement->kind == STATEMENT_CLONE || statement_has(statement, TRAIT_SETTING))
            return script_fail(&sim->script, statement->line, explanation,
                               "found %s, expected it in the first call",
                               statement_name(statement->kind));
    }
    return true;
}

/* The number in an error counts the lines of all calls, so the line itself is shown too. */
static int refuse_line(struct gossip_sim *sim, const char *error, const char *lines,
                       unsigned before)
{
    unsigned long line = strtoul(error + strlen(SCRIPT_NAME ":"), nullptr, 10);

    refuse(sim, GOSSIP_ERR_INVALID, error);
    for (; line > before + 1 && strchr(lines, '\n'); line--)
        lines = strchr(lines, '\n') + 1;
    lines += strspn(lines, " \t");
    if (line == before + 1 && strcspn(lines, "\r\n") > 0) {
        size_t length = strcspn(lines, "\r\n");

        text_add(&sim->explanation, "\n    ");
        text_add_escaped(&sim->explanation, lines,
                         length < SCRIPT_LINE_MAX ? length : SCRIPT_LINE_MAX, TEXT_ESCAPE_SCRIPT);
    }
    return GOSSIP_ERR_INVALID;
}

int gossip_sim_do(struct gossip_sim *sim, const char *lines)
{
    const struct script_extent before = script_extent(&sim->script);
    struct explanation explanation;
    int failures;

    if (sim->is_playing)
        return refuse(sim, GOSSIP_ERR_INVALID, "the program must not call the sim");
    if (sim->is_finished)
        return refuse(sim, GOSSIP_ERR_STOPPED, "the run is finished: open another sim");
    if (!lines)
        return refuse(sim, GOSSIP_ERR_INVALID, "the lines are NULL");
    if (!script_add_lines(&sim->script, lines, &explanation) ||
        !check_later(sim, before.count, &explanation) ||
        !script_check_place(&sim->script, "sim", stage_program_ops.abilities, &explanation)) {
        script_go_back(&sim->script, &before);
        return refuse_line(sim, explanation.text, lines, before.line_count);
    }
    if (!sim->stage) {
        run_open(&sim->run, &sim->script);
        sim->stage = stage_sim_open(&sim->script, sim->seed, &sim->run.journal, &sim->program);
        sim->play = play_begin(&sim->script, sim->seed, sim->stage, &sim->run.outcome);
    }
    sim->is_playing = true;
    play_from(sim->play, before.count);
    sim->is_playing = false;
    failures = count_failures(sim);
    return play_failure(sim->play) ? GOSSIP_ERR_STOPPED : failures;
}

void *gossip_sim_state(struct gossip_sim *sim, const char *name)
{
    int node = sim->stage && name ? script_find_node(&sim->script, name, strlen(name)) : -1;

    return node < 0 ? nullptr : stage_sim_state(sim->stage, (unsigned)node);
}

void gossip_sim_wake(const struct gossip_sim_machine *machine, uint32_t ms)
{
    world_wake_program(machine->time, ms);
}

bool gossip_sim_is_disk_broken(const struct gossip_sim_machine *machine)
{
    return world_is_disk_broken(machine->time);
}

static void end_run(struct gossip_sim *sim, bool is_played_out)
{
    struct stage *stage = sim->stage;

    if (!stage)
        return;
    sim->is_playing = true;
    if (is_played_out)
        play_out(sim->play);
    play_end(sim->play);
    sim->stage = nullptr;
    run_close(&sim->run, &sim->script, sim->seed, stage);
    sim->is_playing = false;
    sim->is_finished = true;
}

static bool write_results(struct gossip_sim *sim, const char *out, bool has_failed)
{
    const struct text script = {.data = sim->script.text, .size = sim->script.size};
    struct results results = {};
    enum exit_code code;

    code = results_begin(out, "sim", &script, &results);
    if (code == EXIT_OK)
        code = run_write_files(&results, sim->run.report.place, sim->seed, &sim->run);
    code = results_end(&results, code);
    if (code != EXIT_OK) {
        text_print(&sim->explanation, "%s\n", results.explanation.text);
    } else if (has_failed) {
        text_add(&sim->explanation, "as a page: gossip lab report ");
        text_add_quoted(&sim->explanation, results.directory);
        text_add(&sim->explanation, "\n");
    }
    sim->run.report.directory = nullptr;
    results_clear(&results);
    return code == EXIT_OK;
}

int gossip_sim_finish(struct gossip_sim *sim, const char *out)
{
    int failures;

    if (sim->is_playing)
        return refuse(sim, GOSSIP_ERR_INVALID, "the program must not call the sim");
    if (!sim->stage && !sim->is_finished)
        return refuse(sim, GOSSIP_ERR_INVALID, "nothing was played: call gossip_sim_do() first");
    end_run(sim, true);
    failures = count_failures(sim);
    return !out || write_results(sim, out, failures > 0) ? failures : GOSSIP_ERR_IO;
}

const char *gossip_sim_explain(const struct gossip_sim *sim)
{
    return room_text(&sim->explanation);
}

const char *gossip_sim_warnings(struct gossip_sim *sim)
{
    struct omissions omissions = sim->run.journal.omissions;

    /* A test may check these in its own code. */
    omissions.counts[OMISSION_UNCHECKED_WRITE] = omissions.counts[OMISSION_UNCHECKED_CHANGE] = 0;
    text_clear(&sim->warnings);
    omissions_print(&omissions, &sim->warnings);
    return room_text(&sim->warnings);
}

void gossip_sim_close(struct gossip_sim *sim)
{
    if (!sim)
        return;
    end_run(sim, false);
    if (sim->is_finished) {
        run_clear(&sim->run);
        virtual_disk_uninstall();
    }
    script_clear(&sim->script);
    text_clear(&sim->explanation);
    text_clear(&sim->warnings);
    free(sim);
    atomic_flag_clear(&is_open);
}
