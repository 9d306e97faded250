/*
 * Renewing keys: the cluster's, and a node's own. docs/how-to/keys.md tells when, and what it
 * achieves.
 */
#ifndef GOSSIP_RENEWAL_H
#define GOSSIP_RENEWAL_H

#include "gossip/gossip.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Makes the signing key and the secret that follow those of cluster. The cluster's id stays. Save
 * *ret_cluster, and use it for nothing until gossip_renew_cluster() has succeeded. It is the
 * caller's to destroy. LIMIT (GOSSIP_RENEWALS_MAX), IO (no randomness), NOMEM. */
int gossip_cluster_create_next(const struct gossip_cluster *cluster, struct gossip_time *time,
                               struct gossip_cluster **ret_cluster);

/*
 * Makes next, from gossip_cluster_create_next(), the cluster's current key, and certifies all
 * members with it. Nodes that know of it admit nobody by an older key. It is durable, and on its
 * way to others, after the next gossip_run() that leaves the node able to write. Repeating the call
 * is harmless. Keep the replaced keys: if a restore undoes renewals, repeat each in turn.
 *
 * OLD (a member is known to be too old, and force is not set), RENEWED (next does not follow a
 * current key), FOREIGN (another cluster), INVALID (a first key), LIMIT, EVICTED,
 * LEFT, FULL, and the errors of gossip_run().
 */
int gossip_renew_cluster(struct gossip *gossip, const struct gossip_cluster *next, bool force);

/* How often the cluster's key has been renewed, as far as this node knows. */
uint32_t gossip_generation(const struct gossip *gossip);

/*
 * Gives this node a new key with the same name and rights, and evicts the old key after its last
 * event. The eviction is saved when the call returns, and this gossip is then out of the cluster.
 * Save *ret_identity, destroy the gossip, and create one with the new identity on the same store.
 * It goes on as a new author. After a crash in between, repeat the call.
 *
 * Events of the old key that only other nodes have would be lost. So after a reboot or a restore,
 * the node must first have been in step with all members. SET_BACK (it has not, or it has yet to
 * write some events again), RENEWED (cluster is not current),
 * FOREIGN, LEFT, OBSERVER, FULL, and the errors of gossip_run().
 */
int gossip_renew_identity(struct gossip *gossip, const struct gossip_cluster *cluster,
                          struct gossip_identity **ret_identity);

#ifdef __cplusplus
}
#endif

#endif
