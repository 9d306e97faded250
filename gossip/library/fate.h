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

/* Withdraws the publication if the node has not begun to write it; the result then has error.
 * Otherwise the result is what is known by now. If nothing is known, it has error, but never
 * STOPPED. It has no ticket. */
struct gossip_result fate_decide(struct fate *fate, int error);

/* The functions below take NULL too. */

void fate_release(struct fate *fate);

/* For the gossip: whether it may write the publication, and then what has become of it. */
bool fate_begin(struct fate *fate);
void fate_note(struct fate *fate, const struct gossip_result *result, int error);

#endif
