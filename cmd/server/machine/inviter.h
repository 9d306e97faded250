/*
 * Lets holders of invitations in. Their requests come to the node's own UDP port, so the inviter
 * wraps the transport and takes them out before the gossip sees them.
 */
#ifndef CMD_INVITER_H
#define CMD_INVITER_H

#include "cmd/server/invite/book.h"
#include "cmd/server/node/log.h"
#include "gossip/base/explanation.h"

struct inviter;

/* Reads the directory's invitations, and replaces *transport by one that wraps it. Closing that one
 * also frees *ret_inviter. directory and identity are lent until then. */
int inviter_open(const struct directory *directory, const struct gossip_identity *identity,
                 struct gossip_transport **transport, struct inviter **ret_inviter,
                 struct explanation *explanation);

struct invite_book *inviter_book(struct inviter *inviter);

/* Whether the node could admit by this invitation now. Takes over given, a cluster's key or NULL,
 * and holds it in memory while invitations with has_given_key are open. Errors as of admit_check();
 * and those of reading cluster.key, if the node has no right of its own. */
int inviter_prepare(struct inviter *inviter, const struct gossip *gossip,
                    const struct invitation *invitation, struct gossip_cluster *given);

/* Lets the node remove members that have expired with cluster.key, if that is in the directory. */
void inviter_lend_key(struct inviter *inviter, struct gossip *gossip);
bool inviter_may_remove(struct inviter *inviter, const struct gossip *gossip);

/* Answers the requests that have come. Call it after each gossip_run(), and after
 * inviter_timeout_ms() at the latest; -1: no limit. It may run the gossip. */
void inviter_run(struct inviter *inviter, struct gossip *gossip, struct log *log);
int inviter_timeout_ms(const struct inviter *inviter);

#endif
