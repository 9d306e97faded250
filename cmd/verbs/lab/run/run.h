/*
 * Runs of scripts: from the user's request to the results on screen and in files.
 *
 * A function that returns an enum exit_code has complained, unless it returns EXIT_OK, or EXIT_NO
 * because a check failed.
 */
#ifndef GOSSIP_LAB_RUN_H
#define GOSSIP_LAB_RUN_H

#include <limits.h>
#include <signal.h>

#include "cmd/base/exit.h"
#include "cmd/base/text.h"
#include "cmd/verbs/lab/run/sweep.h"
#include "cmd/lab/sim/play/run_record.h"

/* What the process of one script tells that of a suite. */
struct run_digest {
    char directory[PATH_MAX]; /* Of the results. */
    char failure[16384];      /* A line about the first failure, then its checks. */
};

/* What the user asks for. */
struct run_wish {
    const struct stage_place *place;
    const char *out;  /* Where the directories of results are made. */
    const char *name; /* The script's name, as it was typed. */
    uint64_t seed;    /* The first seed. */
    uint64_t last;    /* The last seed. */
    bool is_shrinking;
    bool is_strict;
    bool is_json;
    bool is_csv;
    struct parameters *parameters; /* Of --set. */
    struct sweep_figure figure;
    unsigned jobs;             /* How many runs are played at once. */
    struct run_digest *digest; /* NULL: the script is not part of a suite. */
};

/* The verdicts of many runs, until their script is saved. Two lines for each run: its JSON without
 * `again`, and the options that repeat it. */
struct verdicts {
    struct text lines;
};

/* ---- Scripts (load.c). ---- */

/* NULL: no script of this name comes with the command. */
const struct ready_script *ready_find(const char *name);

/* Reads the file of this name. If there is none, takes the script that comes with the command. */
enum exit_code run_read(const char *name, struct text *ret_text);

/* Reads and checks source, with the present values of the parameters. An error in it is reported
 * with file and line. Clear script in either case. */
enum exit_code run_load(const struct run_wish *wish, const struct text *source,
                        struct script *ret_script);

/* ---- One run (run.c). ---- */

/* run_close(), and the command that repeats the run. If a signal has ended the run, it ends this
 * process by that signal. */
void run_finish(const struct run_wish *wish, const struct script *script, uint64_t seed,
                struct stage *stage, struct run *run);

/* Opens the stage of a run that is open. Complains if it returns NULL. */
struct stage *run_open_stage(const struct run_wish *wish, const struct script *script,
                             uint64_t seed, struct run *run);

/* Opens a run, plays the whole script and closes it. On false there is no stage, and this has
 * complained. Clear run in either case. */
bool run_play(const struct run_wish *wish, const struct script *script, uint64_t seed,
              struct run *ret_run);

/* Writes the results to a new directory: those of run, unless it is NULL, and seeds, unless it is
 * NULL. On an error writes what there is room for; ret_results says where, if anywhere. Signals are
 * blocked meanwhile. */
enum exit_code run_write(const struct run_wish *wish, const struct script *script, struct run *run,
                         const struct verdicts *seeds, struct results *ret_results);

/* Shows and clears summary. If wish asks for it and run, which may be NULL, has failed, also
 * removes the statements that the failure does not need, saves the rest in results, and shows it:
 * after a text, or inside a JSON object (run_shrink.c). */
enum exit_code run_conclude(const struct run_wish *wish, const struct run *run,
                            struct results *results, struct text *summary);
void run_end_progress(void);

/* Plays the script with one seed, and shows the results. */
enum exit_code run_once(const struct run_wish *wish, const struct script *script);

/* Plays script, which was loaded from source, with every seed (run_many.c). */
enum exit_code run_many(const struct run_wish *wish, const struct text *source,
                        const struct script *script);

/* Plays source with every case of the parameters and every seed (run_sweep.c). */
enum exit_code run_sweep(const struct run_wish *wish, const struct text *source);

struct run_suite {
    char **names;
    size_t count;
    const char *junit;                     /* The file of the report; NULL: none. */
    enum exit_code (*play)(void *context); /* The script of wish. Runs in a copy of the process. */
    void *context;
};

/* Gives wish each name in turn, and plays it (run_suite.c). After a signal it writes the report,
 * and ends this process by that signal. */
enum exit_code run_suite(struct run_wish *wish, const struct run_suite *suite);

/* ---- What they share. ---- */

/* Prints what has gone wrong with the results since the last call. */
void run_tell_of_results(struct results *results);

/* results_begin(), and a suite learns of the directory. */
enum exit_code run_begin_results(const struct run_wish *wish, const struct text *script,
                                 struct results *ret_results);

/* Adds the lines of run for struct verdicts to saved, and its JSON to shown if wish asks for that.
 * with_parameters: the saved script will still have them. */
void run_print_verdict(const struct run_wish *wish, const struct run *run, bool with_parameters,
                       struct text *saved, struct text *shown);
enum exit_code run_write_verdicts(const struct run_wish *wish, struct results *results,
                                  enum exit_code code, const struct verdicts *verdicts);

/* Adds "gossip lab run DIRECTORY/FILE --on PLACE". directory may be NULL. */
void run_print_command(const struct run_wish *wish, const char *directory, const char *file,
                       struct text *ret_text);

/* Adds a line of JSON about the runs of many seeds. */
void run_print_seeds(const struct run_wish *wish, uint64_t passed, uint64_t failed,
                     struct text *text);

/* Adds a string to the JSON object in the last line of text. */
void run_add_field(struct text *text, const char *name, const char *value);

/* Quotes word for a shell. */
void run_quote(const char *word, char *ret_text, size_t size);

/* Ends this process by the signal, as if nothing had caught it. Clean up before this call. */
void run_end_by(int signal);

#endif
