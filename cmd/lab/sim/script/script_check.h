/*
 * Checks whether a script can be played: times do not go back, a process that is to end runs,
 * numbers are not too large, and the place can do all that the script needs.
 */
#ifndef GOSSIP_LAB_SCRIPT_CHECK_H
#define GOSSIP_LAB_SCRIPT_CHECK_H

#include "cmd/lab/sim/script/script.h"

/* Whether a statement of this kind makes sense for a process in this state. */
bool statement_fits(enum statement_kind kind, enum process process);

/* Checks the script without its dropped statements, and sets script->end_ms. On an error returns
 * false and sets explanation. */
bool script_check(struct script *script, struct explanation *explanation);

/* Whether statement makes sense for this node, which it names and whose process is in this state.
 * If not, sets explanation. */
bool script_check_process(const struct script *script, const struct statement *statement,
                          unsigned node, enum process process, struct explanation *explanation);

/* The line of the first check that does not wait for a `load` or `every` above it; 0: none. */
unsigned script_find_early_check(const struct script *script);

/* Whether place, which has these abilities (bits), can play the script, and the programs that the
 * script names can be run. If not, sets explanation. */
bool script_check_place(const struct script *script, const char *place, unsigned abilities,
                        struct explanation *explanation);

#endif
