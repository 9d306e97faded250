#include "cmd/lab/sim/script/node_set.h"

#include <assert.h>

struct node_set node_set_of(unsigned node)
{
    struct node_set set = {};

    node_set_add(&set, node);
    return set;
}

struct node_set node_set_below(unsigned count)
{
    struct node_set set = {};

    for (unsigned i = 0; i < count; i++)
        node_set_add(&set, i);
    return set;
}

struct node_set node_set_union(struct node_set a, struct node_set b)
{
    for (unsigned i = 0; i < NODE_SET_WORDS; i++)
        a.words[i] |= b.words[i];
    return a;
}

struct node_set node_set_common(struct node_set a, struct node_set b)
{
    for (unsigned i = 0; i < NODE_SET_WORDS; i++)
        a.words[i] &= b.words[i];
    return a;
}

struct node_set node_set_without(struct node_set a, struct node_set b)
{
    for (unsigned i = 0; i < NODE_SET_WORDS; i++)
        a.words[i] &= ~b.words[i];
    return a;
}

unsigned node_set_count(struct node_set set)
{
    unsigned count = 0;

    for (unsigned i = 0; i < NODE_SET_WORDS; i++)
        count += (unsigned)__builtin_popcountll(set.words[i]);
    return count;
}

bool node_set_is_empty(struct node_set set)
{
    return node_set_count(set) == 0;
}

unsigned node_set_first(const struct node_set *set)
{
    unsigned node = 0;

    assert(!node_set_is_empty(*set));
    while (!node_set_has(set, node))
        node++;
    return node;
}
