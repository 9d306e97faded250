/*
 * Remembers where the only sibling of a key is, for keys that were read. The next read of such a
 * key needs one row of the store, and no index. Any write of the key makes it forget, and so does a
 * peer's floor or a cut.
 */
#ifndef GOSSIP_SOLE_H
#define GOSSIP_SOLE_H

#include "gossip/state/state.h"

/* All zero: none. Its owner frees slots. They take at most 8 MiB, which is for a million keys. */
struct soles {
    uint64_t *slots;
    size_t count;
    size_t used;
    uint64_t revision;
};

/* One of the two is set, or neither if nothing is known. */
struct sole {
    uint64_t delivery;      /* Of an event above the floor. */
    struct gossip_dot kept; /* The key has no other event that counts. */
};

/* The event may be one of another key, or pruned by now, so the caller must check that. */
struct sole soles_find(const struct gossip_node *node, const struct soles *soles, const char *key);

/* Without memory it notes nothing. */
void soles_note(const struct gossip_node *node, struct soles *soles, const char *key,
                struct sole sole);

/* Call this for each event that is delivered. */
void soles_forget(struct soles *soles, const struct frame *frame);

/* Changes whenever values change without an event: by a peer's floor, or by a cut. */
uint64_t soles_revision(const struct gossip_node *node);

#endif
