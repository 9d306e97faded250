#include "gossip/history/witness.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/history/branch.h"
#include "gossip/base/hex.h"

int witness_find(struct gossip_node *node, uint32_t number, uint64_t seq,
                 struct proof_half *ret_half)
{
    const struct author *author = node->authors.items[number];
    struct chain_owner owner = {node->identity->cluster, author->stored.key, author->stored.epoch};
    struct proof_branch branch;
    int found = branch_find(node, number, seq + 1, &branch);

    if (found > 0)
        proof_half_make(node->crypto, &owner, seq + 1, &branch, ret_half);
    return found;
}

static int keep(struct proof_half **place, const struct proof_half *half)
{
    if (*place == nullptr)
        *place = malloc(sizeof(**place));
    if (*place == nullptr)
        return GOSSIP_ERR_NOMEM;
    **place = *half;
    return GOSSIP_OK;
}

int witness_note(struct gossip_node *node, struct author *author, uint64_t seq,
                 const struct proof_branch *branch)
{
    struct chain_owner owner = {node->identity->cluster, author->stored.key, author->stored.epoch};
    struct proof_half half;

    proof_half_make(node->crypto, &owner, seq, branch, &half);
    return keep(&author->tail_witness, &half);
}

/* The meta record's name: "seal " and the author's id in hex. Its value is the half proof. */
static const char prefix[] = "seal ";

constexpr int NAME_SIZE = sizeof(prefix) + 2 * GOSSIP_ID_SIZE;

[[nodiscard]] static int save(struct gossip_node *node, const struct author *author)
{
    const struct proof_half *half = author->stored_witness;
    char name[NAME_SIZE];

    hex_write_after(prefix, author->stored.id, GOSSIP_ID_SIZE, name);
    return batch_save_bytes(&node->batch, name, half->bytes, half->size);
}

int witness_save(struct gossip_node *node)
{
    for (uint32_t i = node->authors.dirty_from; i < node->authors.dirty_end; i++) {
        struct author *author = node->authors.items[i];
        struct proof_half half;
        int result;

        if (!author->dirty || author->head_sealed || author->stored.have == 0 ||
            (author->stored_witness != nullptr &&
             author->stored_witness->seq == author->stored.have + 1))
            continue;
        result = witness_find(node, i, author->stored.have, &half);
        if (result == 0)
            continue; /* No seal is needed: the record that cut the author vouches for the event. */
        if (result > 0)
            result = keep(&author->stored_witness, &half);
        if (result >= 0)
            result = save(node, author);
        if (result < 0)
            return result;
    }
    return GOSSIP_OK;
}

bool witness_is_in(const struct gossip_meta_record *meta)
{
    return strncmp(meta->name, prefix, sizeof(prefix) - 1) == 0 && meta->bytes != nullptr;
}

int witness_load(struct gossip_node *node, const struct gossip_meta_record *meta)
{
    struct proof_half half;

    if (!witness_is_in(meta))
        return GOSSIP_OK;
    for (size_t i = 0; i < node->authors.count; i++) {
        struct author *author = node->authors.items[i];
        char name[NAME_SIZE];

        hex_write_after(prefix, author->stored.id, GOSSIP_ID_SIZE, name);
        if (strcmp(meta->name, name) != 0)
            continue;
        /* Ignore a witness that does not follow the last stored event: it is out of date. */
        if (!proof_half_read(node->crypto, meta->bytes, meta->size, &half) ||
            half.seq != author->stored.have + 1 ||
            memcmp(half.branch.previous, author->stored.head_hash, GOSSIP_HASH_SIZE) != 0)
            return GOSSIP_OK;
        return keep(&author->stored_witness, &half);
    }
    return GOSSIP_OK;
}

/* ---- Witnesses from peers and archives. ---- */

const struct proof_half *witness_of_run(const struct gossip_node *node, uint32_t peer,
                                        const struct chain_owner *owner, const struct chain *chain)
{
    if (peer == NO_PEER)
        return node->step.imported_witness != nullptr &&
                       proof_half_follows(node->step.imported_witness, owner, chain)
                   ? node->step.imported_witness
                   : nullptr;
    for (size_t i = 0; i < WITNESSES_OF_PEER && node->peers.items[peer]->has_boot; i++) {
        const struct proof_half *half = node->peers.items[peer]->rings->witnesses[i];

        if (half != nullptr && proof_half_follows(half, owner, chain))
            return half;
    }
    return nullptr;
}

enum gossip_verdict witness_receive(struct gossip_node *node, uint32_t number,
                                    const struct proof_half *half, int *ret_error)
{
    struct peer *peer;
    uint8_t hash[GOSSIP_HASH_SIZE];

    if (number == NO_PEER || !node->peers.items[number]->has_boot)
        return GOSSIP_DATAGRAM_UNASKED;
    if (node->space.is_read_only)
        return GOSSIP_DATAGRAM_NO_ROOM;
    peer = node->peers.items[number];
    if (!proof_half_verify(node->crypto, node->identity->cluster, half, hash))
        return GOSSIP_DATAGRAM_FORGED;
    *ret_error = keep(&peer->rings->witnesses[peer->next_witness], half);
    peer->next_witness = (peer->next_witness + 1) % WITNESSES_OF_PEER;
    return GOSSIP_DATAGRAM_ACCEPTED;
}
