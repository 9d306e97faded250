/*
 * Admits a key whose secret this node never sees: for invitations.
 */
#ifndef GOSSIP_ADMIT_H
#define GOSSIP_ADMIT_H

#include "gossip/format/identity.h"

struct gossip_node;

/* What makes a key pair a member's identity. */
struct grant {
    uint8_t cluster[GOSSIP_KEY_SIZE];
    uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE];
    struct renewal renewal; /* As in an identity. */
    struct certificate certificate;
    struct certificate issuer; /* If the certificate has one. */
};

/* Whether this node can admit with these rights: by the cluster's key, or by its own right if
 * cluster is NULL. PERMISSION, RENEWED, FOREIGN, EVICTED, LEFT, FULL, NOMEM. */
int admit_check(const struct gossip *gossip, const struct gossip_cluster *cluster, unsigned rights);

/* Signs, and changes nothing. admit_check() must have agreed, and the name must be valid and fit
 * the limit. The same arguments give the same certificate. */
void admit_grant(const struct gossip *gossip, const struct gossip_cluster *cluster,
                 const uint8_t key[GOSSIP_KEY_SIZE], const char *name, unsigned rights,
                 const struct write_limit *limit, struct grant *ret_grant);

/* Whether the node has this certificate already, and its key is not out. */
bool admit_has(const struct gossip *gossip, const struct grant *grant);

/* Makes the key a member. The next run saves that. LIMIT (the budget of certificates), and the
 * errors of a step. */
int admit_take(struct gossip *gossip, const struct gossip_cluster *cluster,
               const struct grant *grant);

/* Completes an identity of identity_begin(). Returns whether everything fits. */
bool admit_accept(const struct gossip_crypto *crypto, const struct grant *grant,
                  struct gossip_identity *identity);

/* The rights for a key's new certificate. Only the cluster's key can give rights. So if a member
 * has issued this certificate, we look for another one from the cluster's key. Without one, we keep
 * just the expiry. */
uint32_t admit_renewed_rights(const struct gossip_node *node,
                              const struct certificate *certificate);

/* Gives a known key a certificate from a renewed cluster key. Errors as of admit_take(). */
int admit_certify(struct gossip *gossip, const struct gossip_cluster *cluster,
                  const struct certificate *known);

/* Gives this node a certificate from the renewed cluster key, if a restore has lost that. A node
 * that is invited under this key accepts no other inviter. Errors as of
 * admit_take(). */
int admit_certify_self(struct gossip *gossip, const struct gossip_cluster *cluster);

#endif
