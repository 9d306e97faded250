/*
 * What has become of one publication, for a mailbox that must answer before the result has come.
 * The gossip and the mailbox own a completion together, so either may end first, in any thread.
 */
#ifndef GOSSIP_COMPLETION_H
#define GOSSIP_COMPLETION_H

#include "gossip/values.h"

struct completion;

/* Like gossip_publish_with(). The caller releases *ret_completion. */
int completion_publish(struct gossip *gossip, const struct gossip_publication *publication,
                       uint64_t *ret_ticket, struct completion **ret_completion);

/* Ends the wait for a publication. If the node has not begun to write it, it is withdrawn, and the
 * result carries `error`. Otherwise the result is the outcome so far. If that is unknown, the
 * result carries `error` too, but never STOPPED, which would mean that nothing was written. The
 * result has no ticket. */
struct gossip_result completion_decide(struct completion *completion, int error);

/* The functions below take NULL too. */

void completion_release(struct completion *completion);

/* For the node's thread: completion_begin() returns false if the publication was withdrawn, and
 * completion_note() records its outcome. */
bool completion_begin(struct completion *completion);
void completion_note(struct completion *completion, const struct gossip_result *result, int error);

#endif
