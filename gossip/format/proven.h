/*
 * Seals that were verified, each with the links that lead to it. Up to 64 kept values share a seal,
 * but they come in the order of their keys. Without this cache, each would cost a signature.
 */
#ifndef GOSSIP_PROVEN_H
#define GOSSIP_PROVEN_H

#include "gossip/format/excerpt.h"

struct proven_seal;

/* All zero: none. */
struct proven {
    struct proven_seal **buckets;
    size_t bytes;
};

void proven_clear(struct proven *proven);

/* Whether owner has written an excerpt that has a seal. The cache never changes the answer. If it
 * is full or lacks memory, the call only takes longer. */
bool proven_check(struct proven *proven, const struct gossip_crypto *crypto,
                  const struct chain_owner *owner, const struct excerpt *excerpt);

/* The links that an excerpt with a seal needs, if they were verified; else NULL. Lent until the
 * next proven_check() has returned. */
const uint8_t *proven_links(const struct proven *proven, const struct excerpt *excerpt);

#endif
