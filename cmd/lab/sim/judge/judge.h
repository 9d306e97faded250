/*
 * Judges expectations. It uses only the journal of a run, so it works the same for every place.
 */
#ifndef GOSSIP_LAB_JUDGE_H
#define GOSSIP_LAB_JUDGE_H

#include "cmd/base/text.h"
#include "cmd/lab/sim/judge/journal.h"
#include "cmd/lab/sim/script/script.h"

/* Whether the expectation in statement holds now. If not, adds lines to ret_witness that say what
 * was seen where. */
bool judge(const struct journal *journal, const struct script *script,
           const struct statement *statement, struct text *ret_witness);

/* Whether no node has ended by itself. An end is no fault if the script expects it, or had made the
 * node's disk fail. */
bool judge_ends(const struct journal *journal, const struct script *script,
                struct text *ret_witness);

/* Whether an `expect member` without `on` names member, and no other node is there to be asked. */
bool judge_lacks_hearer(const struct journal *journal, const struct statement *statement,
                        unsigned member);

#endif
