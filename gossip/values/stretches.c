#include "gossip/values/stretches.h"

#include <stdlib.h>
#include <string.h>

constexpr int SETS = 256;
constexpr int WAYS = 8;

static int compare_names(const void *a, const void *b)
{
    return memcmp(a, b, BESIDE_HASH_SIZE);
}

/* The stretch with this id, or else the shortest one of its set. */
static struct stretch *place_of(const struct gossip_node *node, const uint8_t *id)
{
    struct stretch *set = node->stretches + id[0] * WAYS;
    struct stretch *shortest = set;

    for (size_t i = 0; i < WAYS; i++) {
        if (memcmp(set[i].id, id, GOSSIP_HASH_SIZE) == 0)
            return &set[i];
        if (set[i].last - set[i].first < shortest->last - shortest->first)
            shortest = &set[i];
    }
    return shortest;
}

void stretch_find(const struct gossip_node *node, const char *key, uint32_t author,
                  struct beside *names, struct stretch *ret_stretch)
{
    const struct gossip_piece pieces[] = {{key, strlen(key) + 1},
                                          {node->authors.items[author]->stored.id, GOSSIP_ID_SIZE},
                                          {names->hashes, names->count * BESIDE_HASH_SIZE}};
    const struct stretch *known;

    *ret_stretch = (struct stretch){};
    qsort(names->hashes, names->count, BESIDE_HASH_SIZE, compare_names);
    node->crypto->hash(ret_stretch->id, pieces, sizeof(pieces) / sizeof(*pieces));
    known = node->stretches == nullptr ? nullptr : place_of(node, ret_stretch->id);
    if (known != nullptr && memcmp(known->id, ret_stretch->id, GOSSIP_HASH_SIZE) == 0)
        *ret_stretch = *known;
}

int stretch_keep(struct gossip_node *node, const struct stretch *stretch)
{
    if (node->stretches == nullptr)
        node->stretches = calloc(SETS, WAYS * sizeof(*stretch));
    if (node->stretches == nullptr)
        return GOSSIP_ERR_NOMEM;
    *place_of(node, stretch->id) = *stretch;
    return GOSSIP_OK;
}

void stretches_forget(struct gossip_node *node)
{
    free(node->stretches);
    node->stretches = nullptr;
}
