/*
 * Plays a script on a stage: carries out each statement at its time, and judges each expectation
 * where it stands. It can play a whole script, or single statements as a user types them.
 */
#ifndef GOSSIP_LAB_PLAY_H
#define GOSSIP_LAB_PLAY_H

#include "cmd/base/text.h"
#include "cmd/lab/sim/judge/journal.h"
#include "cmd/lab/sim/play/stage.h"
#include "cmd/lab/sim/script/script.h"
#include "cmd/lab/sim/script/wiring.h"

struct check {
    unsigned line;   /* 0: the check is not in the script. */
    char title[256]; /* The statement, as the script has it. */
    bool passed;
    bool was_not_reached; /* The run ended before it. */
    uint64_t time_ms;     /* When it was judged. */
    uint64_t took_ms;     /* How long it was waited for. */
    struct text witness;  /* Lines that say what was seen; empty if it passed. */
    struct text without;  /* The names of the nodes that its star left out, with blanks between. */
    char advice[320];     /* How the script's timing may explain a failure; or empty. */
};

struct outcome {
    struct check *checks;
    size_t count;
    size_t capacity;
    bool passed;
    uint64_t end_ms;
};

/* Plays the whole script, and adds the stage's own check. seed decides `any` and `random`. */
void play(const struct script *script, uint64_t seed, struct stage *stage,
          struct outcome *ret_outcome);

/* Plays a script in parts. All arguments are lent until play_end(). Statements and nodes may be
 * added to script meanwhile. */
struct play *play_begin(const struct script *script, uint64_t seed, struct stage *stage,
                        struct outcome *ret_outcome);

/* Starts the nodes, except those that the script has down at first. Only the first call does
 * something. */
void play_start(struct play *play);

/* Plays the statements from first on, each at its time. Starts the nodes, if no statement does. */
void play_from(struct play *play, size_t first);

/* Lets time pass until repeated statements and faults have ended. */
void play_out(struct play *play);

/* Carries out this statement now, whatever time it has. An expectation or a get only begins here:
 * let time pass until play_is_waiting() returns false, and carry out nothing else before. */
void play_statement(struct play *play, size_t index);

/* Judges the present expectation if it can be judged now. Returns whether it must still be waited
 * for. */
bool play_is_waiting(struct play *play);

/* Lets time pass until until_ms, or until there is something to look at. */
void play_pass(struct play *play, uint64_t until_ms);

/* Drops the present expectation, without a check. */
void play_give_up(struct play *play);

/* What the get with this index has shown, lent by the journal. It must have been carried out. */
const struct reading *play_reading(const struct play *play, size_t index);

/* The nodes that the seed has chosen for the last statement. */
struct node_set play_chosen(const struct play *play);

/* Why the run cannot go on; NULL: it can. */
const char *play_failure(const struct play *play);

/* Why the last statement was not carried out, although the run can go on; NULL: it was. Only for
 * scripts that are typed by hand: any other run ends if a statement fails. */
const char *play_refusal(const struct play *play);

/* The links between the nodes as they are now, lent until play_end(). */
const struct wiring *play_wiring(const struct play *play);

/* Adds the checks that every run has, and frees play. */
void play_end(struct play *play);

void outcome_clear(struct outcome *outcome);

/* The first check that failed; NULL: none. */
const struct check *outcome_failure(const struct outcome *outcome);

#endif
