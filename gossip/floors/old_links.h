/*
 * The links of the values that a compaction copies from below the floor.
 *
 * Values are copied in the order of their keys, and links are stored under their seals. So to copy
 * the links with each value would rewrite a scattered page each time. Instead we count who uses
 * which links, and afterwards copy these in their own order, each once.
 *
 * Errors: DAMAGED, IO, NOMEM.
 */
#ifndef GOSSIP_OLD_LINKS_H
#define GOSSIP_OLD_LINKS_H

#include "gossip/values/kept.h"

/* All zero at first. */
struct old_links {
    struct link_use *uses; /* A hash table, with an entry for each seal. */
    size_t capacity;
    size_t count;   /* Of the entries whose links are not copied yet. */
    uint64_t salt;  /* Another one in each compaction, so that no collision lasts. */
    bool has_begun; /* The copying, which has come up to key. */
    uint8_t key[LINKS_KEY_SIZE];
};

void old_links_clear(struct old_links *links);

/* Adds a kept event that was read to changes. Its links follow later, unless the table is full. */
int old_links_add(struct gossip_node *node, struct old_links *links, struct kept_event *event,
                  struct kept_changes *changes);

/* Adds the next few links to changes. Returns 1 if more are left. NOT_FOUND: two seals have one
 * hash, so their users cannot be told apart. */
int old_links_copy(struct gossip_node *node, struct old_links *links, struct kept_changes *changes);

#endif
