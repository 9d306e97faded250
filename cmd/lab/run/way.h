/*
 * The way in which a run fails. Almost any script fails a check once its heal or its events are
 * removed, so a shorter script must do more than fail in the same line.
 */
#ifndef GOSSIP_LAB_WAY_H
#define GOSSIP_LAB_WAY_H

#include "cmd/sim/play/play.h"

/* check is a failed check of the run of script that journal tells of. script is lent. */
struct way *way_take(const struct script *script, const struct journal *journal,
                     const struct check *check);
void way_destroy(struct way *way);

/* Whether other is the same check, has seen the same kind of thing, and had no fault in force that
 * way had not. */
bool way_is_kept(const struct way *way, const struct way *other);

/* Whether statement, which may be NULL, is an expectation that can become true by waiting. */
bool way_can_wait(const struct statement *statement);

#endif
