/*
 * What has become of one publication, for a mailbox that must answer before the result has come.
 * The gossip and the mailbox own a fate together, so either may end first, in any thread.
 */
#ifndef GOSSIP_FATE_H
#define GOSSIP_FATE_H

#include "gossip/values.h"

struct fate;

/* Like gossip_publish_with(). The caller releases *ret_fate. */
int fate_publish(struct gossip *gossip, const struct gossip_publication *publication,
                 uint64_t *ret_ticket, struct fate **ret_fate);

/* Ends the wait for a publication. If the node has not begun to write it, it is withdrawn, and the
 * result carries `error`. Otherwise the result is the outcome so far. If that is unknown, the
 * result carries `error` too, but never STOPPED, which would mean that nothing was written. The
 * result has no ticket. */
struct gossip_result fate_decide(struct fate *fate, int error);

/* The functions below take NULL too. */

void fate_release(struct fate *fate);

/* For the node's thread: fate_begin() returns false if the publication was withdrawn, and
 * fate_note() records its outcome. */
bool fate_begin(struct fate *fate);
void fate_note(struct fate *fate, const struct gossip_result *result, int error);

#endif
