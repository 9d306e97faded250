/*
 * Sets of the nodes of a script, by their numbers. A set that is all zero is empty.
 */
#ifndef GOSSIP_LAB_NODE_SET_H
#define GOSSIP_LAB_NODE_SET_H

#include <stdint.h>

constexpr int NODE_SET_MAX = 300;
constexpr int NODE_SET_WORDS = (NODE_SET_MAX + 63) / 64;

struct node_set {
    uint64_t words[NODE_SET_WORDS];
};

static inline bool node_set_has(const struct node_set *set, unsigned node)
{
    return (set->words[node / 64] >> node % 64 & 1) != 0;
}

static inline void node_set_add(struct node_set *set, unsigned node)
{
    set->words[node / 64] |= UINT64_C(1) << node % 64;
}

struct node_set node_set_of(unsigned node);
struct node_set node_set_below(unsigned count);
struct node_set node_set_union(struct node_set a, struct node_set b);
struct node_set node_set_common(struct node_set a, struct node_set b);
struct node_set node_set_without(struct node_set a, struct node_set b);
unsigned node_set_count(struct node_set set);
bool node_set_is_empty(struct node_set set);

/* The lowest number in set, which must not be empty. */
unsigned node_set_first(const struct node_set *set);

#endif
