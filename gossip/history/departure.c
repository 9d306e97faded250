#include "gossip/history/departure.h"

#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/hex.h"
#include "gossip/state/outbox.h"

/* The meta record's name: "left " and the author's id in hex. Its value is the id and the seq. */
static const char prefix[] = "left ";

enum { NAME_SIZE = sizeof(prefix) + 2 * GOSSIP_ID_SIZE, VALUE_SIZE = GOSSIP_ID_SIZE + 8 };

uint32_t departure_find(const struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE])
{
    for (uint32_t i = 0; i < node->authors.count; i++) {
        const struct author *author = node->authors.items[i];

        if (author->has_left && author->stored.cut == 0 &&
            memcmp(author->stored.key, key, GOSSIP_KEY_SIZE) == 0)
            return i;
    }
    return NO_AUTHOR;
}

static void note(struct gossip_node *node, const uint8_t *key, bool has_left)
{
    uint32_t peer = peers_find_key(&node->peers, key);

    if (peer != NO_PEER)
        node->peers.items[peer]->has_left = has_left;
    else if (memcmp(key, node->identity->key, GOSSIP_KEY_SIZE) == 0)
        node->has_left = has_left;
    if (peer != NO_PEER && has_left)
        targets_hand_over(&node->peers, peer);
    targets_stir(&node->peers);
}

void departure_review(struct gossip_node *node, const struct author *author)
{
    const uint8_t *key = author->stored.key;

    note(node, key,
         (author->has_left && author->stored.cut == 0) || departure_find(node, key) != NO_AUTHOR);
}

int departure_save(struct batch *batch, const struct author *author, uint64_t seq)
{
    char name[NAME_SIZE];
    uint8_t value[VALUE_SIZE];

    hex_write_after(prefix, author->stored.id, GOSSIP_ID_SIZE, name);
    memcpy(value, author->stored.id, GOSSIP_ID_SIZE);
    put_fixed(value + GOSSIP_ID_SIZE, seq, 8);
    return batch_save_bytes(batch, name, value, sizeof(value));
}

int departure_note(struct gossip_node *node, struct author *author, const struct frame *frame)
{
    struct gossip_dot dot = {author->stored.number, author->stored.have};
    uint32_t peer;
    int error;

    if (!author->has_left && frame->kind != GOSSIP_EVENT_LEAVE)
        return GOSSIP_OK;
    author->has_left = frame->kind == GOSSIP_EVENT_LEAVE;
    departure_review(node, author);
    if (!author->has_left)
        return GOSSIP_OK;
    peer = peers_find_key(&node->peers, author->stored.key);
    if (peer != NO_PEER)
        node->peers.items[peer]->left_ms = node->now_ms;
    error = node_notice(node, GOSSIP_NOTICE_LEFT, peer, dot, 0);
    if (error < 0 || node_keeps_events(node))
        return error;
    return departure_save(&node->batch, author, dot.seq);
}

bool departure_is_in(const struct gossip_meta_record *meta)
{
    return strncmp(meta->name, prefix, sizeof(prefix) - 1) == 0 && meta->bytes != NULL &&
           meta->size == VALUE_SIZE;
}

void departure_load(struct gossip_node *node, const struct gossip_meta_record *meta)
{
    struct author *author = departure_is_in(meta) ? authors_get(&node->authors, meta->bytes) : NULL;

    if (author == NULL || author->stored.have != get_fixed(meta->bytes + GOSSIP_ID_SIZE, 8))
        return;
    author->has_left = true;
    departure_review(node, author);
}
