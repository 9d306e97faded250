#include "gossip/history/departure.h"

#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/hex.h"
#include "gossip/state/outbox.h"
#include "gossip/state/targets.h"

/* The meta record's name: "left " and the author's id in hex. Its value is the id and the seq. */
static const char prefix[] = "left ";

constexpr int NAME_SIZE = sizeof(prefix) + 2 * GOSSIP_ID_SIZE;
constexpr int VALUE_SIZE = GOSSIP_ID_SIZE + 8;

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
    if (peer != NO_PEER)
        peers_note_standing(&node->peers, node->peers.items[peer]);
    if (peer != NO_PEER && has_left)
        targets_hand_over(&node->peers, peer);
    node->lasting.departures++;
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

    if (author->told_left != 0 || (!author->has_left && frame->kind != GOSSIP_EVENT_LEAVE))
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

int departure_learn(struct gossip_node *node, struct author *author, uint64_t seq)
{
    struct gossip_dot dot = {author->stored.number, seq};
    int error;

    if (author->has_left)
        return GOSSIP_OK;
    author->has_left = true;
    author->told_left = seq;
    departure_review(node, author);
    error = node_notice(node, GOSSIP_NOTICE_LEFT, NO_PEER, dot, 0);
    return error < 0 ? error : departure_save(&node->batch, author, seq);
}

bool departure_is_told(const struct gossip_node *node)
{
    uint32_t number = node->has_left ? departure_find(node, node->identity->key) : NO_AUTHOR;

    return number != NO_AUTHOR && node->authors.items[number]->told_left != 0;
}

struct gossip_dot departure_own(const struct gossip_node *node)
{
    uint32_t number = departure_find(node, node->identity->key);
    const struct author *author;

    if (number == NO_AUTHOR)
        return (struct gossip_dot){number, 0};
    author = node->authors.items[number];
    return (struct gossip_dot){number,
                               author->told_left != 0 ? author->told_left : author->stored.have};
}

bool departure_is_in(const struct gossip_meta_record *meta)
{
    return strncmp(meta->name, prefix, sizeof(prefix) - 1) == 0 && meta->bytes != nullptr &&
           meta->size == VALUE_SIZE;
}

void departure_load(struct gossip_node *node, const struct gossip_meta_record *meta)
{
    struct author *author =
        departure_is_in(meta) ? authors_get(&node->authors, meta->bytes) : nullptr;
    uint64_t seq = author == nullptr ? 0 : get_fixed(meta->bytes + GOSSIP_ID_SIZE, 8);

    if (author == nullptr ||
        (seq != author->stored.have &&
         memcmp(author->stored.key, node->identity->key, GOSSIP_KEY_SIZE) != 0))
        return;
    author->told_left = seq == author->stored.have ? 0 : seq;
    author->has_left = true;
    departure_review(node, author);
}
