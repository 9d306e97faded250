/*
 * Plays one script with every case of its parameters and every seed. On the simulator several
 * processes play at once; what is shown and saved is the same as one after another.
 */
#ifndef GOSSIP_LAB_SERIES_H
#define GOSSIP_LAB_SERIES_H

#include "cmd/verbs/lab/run/run.h"

/* What is kept of each run. It goes through a pipe, so it holds no pointer. */
struct played {
    size_t case_index;
    uint64_t seed;
    bool passed;
    unsigned line; /* Of the first check that failed. */
    char title[sizeof(((struct check *)nullptr)->title)];
    struct figures figures;
};

/* A run with the script that was made for it. */
struct trial {
    struct script script;
    struct run run;
    size_t case_index;
};

/* Set the first five fields, and the rest to zero. */
struct series {
    const struct run_wish *wish;
    const struct text *source;
    bool with_parameters; /* The saved script will still have them. */
    void (*note)(void *context, const struct played *played); /* For each run, in order. */
    void *context;

    uint64_t passed;
    uint64_t failed;
    struct omissions omissions; /* Of all runs together. */
    struct verdicts verdicts;
    struct trial *first; /* That failed; NULL: none. */
};

/* Shows each verdict if wish asks for JSON. After an error series has the runs before it. */
enum exit_code series_play(struct series *series);
void series_clear(struct series *series);

#endif
