/*
 * What one run of a script leaves behind, in memory and in files.
 */
#ifndef GOSSIP_LAB_RUN_RECORD_H
#define GOSSIP_LAB_RUN_RECORD_H

#include "cmd/lab/sim/play/report.h"
#include "cmd/lab/sim/play/results.h"

struct run {
    struct journal journal;
    struct outcome outcome;
    struct figures figures;
    struct text repeat; /* The command that repeats the run. */
    struct report report;
    struct text logs[SCRIPT_NODES_MAX]; /* Of each node; empty: it has none. */
};

/* Play the script between run_open() and run_close(), with run's journal and outcome. run_close()
 * closes the stage, and makes the report. */
void run_open(struct run *run, const struct script *script);
void run_close(struct run *run, const struct script *script, uint64_t seed, struct stage *stage);
void run_clear(struct run *run);

/* Writes the files that are made at the end of a run, to a directory that exists. place and seed
 * are for versions.json, the only file if run is NULL. On an error goes on with the other files. */
enum exit_code run_write_files(struct results *results, const char *place, uint64_t seed,
                               struct run *run);

#endif
