#include "gossip/state/trie.h"

#include <stdlib.h>

#include "gossip/base/bytes.h"
#include "gossip/gossip.h"

/* Number of nodes above a level. */
static size_t nodes_above(unsigned level)
{
    return (((size_t)1 << 4 * level) - 1) / 15;
}

int trie_reserve(struct trie *trie, size_t authors)
{
    struct trie_node *nodes;
    unsigned levels = 1;

    while (authors >> 4 * levels != 0)
        levels++;
    if (levels <= trie->levels)
        return GOSSIP_OK;
    nodes = calloc(nodes_above(levels), sizeof(*nodes));
    if (nodes == nullptr)
        return GOSSIP_ERR_NOMEM;
    free(trie->nodes);
    trie->nodes = nodes;
    trie->levels = levels;
    return GOSSIP_OK;
}

void trie_clear(struct trie *trie)
{
    free(trie->nodes);
    *trie = (struct trie){};
}

struct trie_node *trie_at(const struct trie *trie, const uint8_t id[GOSSIP_ID_SIZE], unsigned depth)
{
    size_t place = 0;

    if (depth >= trie->levels)
        return nullptr;
    if (depth > 0)
        place = (size_t)(get_fixed(id, 8) >> (64 - 4 * depth));
    return &trie->nodes[nodes_above(depth) + place];
}

void trie_stir(struct trie *trie, const uint8_t id[GOSSIP_ID_SIZE])
{
    for (unsigned depth = 0; depth < trie->levels; depth++)
        trie_at(trie, id, depth)->holds = TRIE_STALE;
}
