/*
 * The way in which a run fails. Almost any script fails a check once its heal or its events are
 * removed, so a shorter script must do more than fail in the same line.
 */
#ifndef GOSSIP_LAB_FAILURE_SIGNATURE_H
#define GOSSIP_LAB_FAILURE_SIGNATURE_H

#include "cmd/lab/sim/play/play.h"

/* check is a failed check of the run of script that journal tells of. script is lent. */
struct failure_signature *failure_signature_take(const struct script *script,
                                                 const struct journal *journal,
                                                 const struct check *check);
void failure_signature_destroy(struct failure_signature *signature);

/* Whether other is the same check, has seen the same kind of thing, and had no fault in force that
 * signature had not. */
bool failure_signature_is_kept(const struct failure_signature *signature,
                               const struct failure_signature *other);

/* Whether statement, which may be NULL, is an expectation that can become true by waiting. */
bool failure_signature_can_wait(const struct statement *statement);

#endif
