/* Writes that a node made a second or more after the script had asked for them. */
#ifndef GOSSIP_LAB_LATE_WRITES_H
#define GOSSIP_LAB_LATE_WRITES_H

#include "cmd/lab/sim/judge/journal.h"

/* Adds a section of the summary, unless there are none. */
void late_writes_print(const struct journal *journal, const struct script *script,
                       struct text *ret_text);

#endif
