/*
 * A cache for the upper levels of the trie over a node's authors (digest.h). It keeps the hash of a
 * node until an author below the node changes. So a change costs one path, not the whole trie.
 */
#ifndef GOSSIP_TRIE_H
#define GOSSIP_TRIE_H

#include "gossip/limits.h"

#include <stddef.h>
#include <stdint.h>

/* How many authors stand below a node of the trie. With one author, the hash is that author's
 * leaf. */
enum trie_holds : uint8_t { TRIE_STALE, TRIE_NONE, TRIE_ONE, TRIE_MANY };

struct trie_node {
    uint8_t hash[GOSSIP_HASH_SIZE];
    enum trie_holds holds; /* STALE: compute the hash again. */
};

struct trie {
    struct trie_node *nodes; /* All nodes of the upper levels, from the root on. */
    unsigned levels;
};

/* Makes room for as many levels as this number of authors fills. NOMEM. */
int trie_reserve(struct trie *trie, size_t authors);
void trie_clear(struct trie *trie);

/* The node after the first depth half-bytes of id; NULL if that level is not cached. */
struct trie_node *trie_at(const struct trie *trie, const uint8_t id[GOSSIP_ID_SIZE],
                          unsigned depth);

/* Call this when the author with this id has changed. */
void trie_stir(struct trie *trie, const uint8_t id[GOSSIP_ID_SIZE]);

#endif
