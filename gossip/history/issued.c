#include "gossip/history/issued.h"

#include <string.h>

#include "gossip/format/frame.h"
#include "gossip/base/array.h"

void issued_look_again(struct gossip_node *node)
{
    node->reissue.has_issued = false; /* An event written again may now be cut off. */
    node->reissue.is_due = true;
    node->reissue.seeks = true;
    node->reissue.learn_ms = 0;
    for (size_t i = 0; i < node->peers.count; i++)
        node->peers.items[i]->shown = SHOWN_NOTHING;
}

static int compare_hashes(const void *a, const void *b)
{
    return memcmp(a, b, GOSSIP_HASH_SIZE);
}

static size_t issued_place(const struct reissue *reissue, const uint8_t *hash)
{
    return array_place(reissue->issued, reissue->issued_count, GOSSIP_HASH_SIZE, hash,
                       compare_hashes);
}

bool issued_has(const struct reissue *reissue, const uint8_t *hash)
{
    size_t place = issued_place(reissue, hash);

    return place < reissue->issued_count && compare_hashes(reissue->issued[place], hash) == 0;
}

int issued_add(struct reissue *reissue, const uint8_t *hash)
{
    size_t place = issued_place(reissue, hash);
    void *issued;

    if (issued_has(reissue, hash))
        return GOSSIP_OK;
    issued = array_reserve(reissue->issued, &reissue->issued_capacity, reissue->issued_count + 1,
                           GOSSIP_HASH_SIZE);
    if (issued == NULL)
        return GOSSIP_ERR_NOMEM;
    reissue->issued = issued;
    memmove(reissue->issued + place + 1, reissue->issued + place,
            (reissue->issued_count - place) * GOSSIP_HASH_SIZE);
    memcpy(reissue->issued[place], hash, GOSSIP_HASH_SIZE);
    reissue->issued_count++;
    return GOSSIP_OK;
}

int issued_note(struct gossip_node *node, uint32_t number, const struct frame *frame)
{
    const uint8_t *hash;

    /* Before the first search there is no list yet. The search will find this event. */
    if (!node->reissue.has_issued ||
        memcmp(node->authors.items[number]->stored.key, node->identity->key, GOSSIP_KEY_SIZE) !=
            0 ||
        !supersedes_find(frame, &hash))
        return GOSSIP_OK;
    return issued_add(&node->reissue, hash);
}
