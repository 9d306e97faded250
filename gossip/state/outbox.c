#include "gossip/state/outbox.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/least.h"
#include "gossip/format/datagram.h"
#include "gossip/base/bytes.h"

int node_notice(struct gossip_node *node, enum gossip_notice_kind kind, uint32_t peer,
                struct gossip_dot dot, uint64_t number)
{
    struct gossip_notice notice = {.kind = kind, .dot = dot, .number = number};

    if (peer != NO_PEER) {
        memcpy(notice.name, node->peers.items[peer]->certificate.name, sizeof(notice.name));
        notice.address = node->peers.items[peer]->address;
    }
    return batch_notice(&node->batch, &notice);
}

bool node_pair(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];

    if (!peer->has_pair_key)
        peer->has_pair_key =
            pair_key(node->crypto, node->identity, peer->certificate.key, peer->pair_key);
    return peer->has_pair_key;
}

/* A virtual machine that is resumed twice from one snapshot draws the same random numbers twice.
 * Two different boxes with one nonce could be read by anyone who hears both. So the nonce also
 * depends on the receiver, the counter and the content. */
static void make_nonce(struct gossip_node *node, const struct box_header *header,
                       const uint8_t *plain, size_t size, uint8_t ret_nonce[GOSSIP_BOX_NONCE_SIZE])
{
    uint8_t counter[8];
    uint8_t hash[16];

    put_fixed(counter, header->counter, sizeof(counter));
    random_bytes(&node->random, ret_nonce, GOSSIP_BOX_NONCE_SIZE);
    node->crypto->keyed_hash(hash, ret_nonce, GOSSIP_BOX_NONCE_SIZE,
                             (const struct gossip_piece[]){{header->receiver, GOSSIP_ID_SIZE},
                                                           {counter, sizeof(counter)},
                                                           {plain, size}},
                             3);
    memcpy(ret_nonce, hash, sizeof(hash));
}

/* The forgotten run may have skipped too, any number of times. The wall clock gets us past that in
 * one step, and repeated skips do if the clock is wrong. */
void node_skip_counters(const struct gossip_node *node, struct peer *peer)
{
    const uint64_t skip = UINT64_C(1) << 28;
    const uint64_t skips_max = GOSSIP_COUNTER_MAX / 2 / skip;

    if (peer->counter / skip < skips_max)
        peer->counter =
            most(peer->counter + skip, least(node->wall_ms / 1000, skips_max / 2) * skip);
}

static struct box_header next_header(const struct gossip_node *node, const struct peer *peer)
{
    return (struct box_header){.receiver = peer->certificate.node,
                               .sender = node->identity->node,
                               .boot_id = node->boot.id,
                               .counter = peer->counter + 1};
}

/* Encrypts and queues one datagram. Most wait until the batch is saved. Pulls and acks may leave
 * earlier, because they claim nothing that a crash could make false. */
static int send_box(struct gossip_node *node, struct peer *peer, const uint8_t *plain, size_t size)
{
    struct box_header header = next_header(node, peer);
    uint8_t data[GOSSIP_DATAGRAM_MAX];
    uint8_t nonce[GOSSIP_BOX_NONCE_SIZE];

    peer->counter++;
    peer->sent_ms = node->now_ms;
    make_nonce(node, &header, plain, size, nonce);
    size = box_write(node->crypto, peer->pair_key, &header, nonce, plain, size, data);
    path_note_sent(&peer->path, header.counter, size, node->now_ms);
    return (plain[0] == MESSAGE_PULL || plain[0] == MESSAGE_ACK ? batch_ask : batch_send)(
        &node->batch, &peer->address, data, size);
}

int node_send(struct gossip_node *node, uint32_t number, enum message_kind kind,
              const uint8_t *message, size_t size)
{
    struct peer *peer = node->peers.items[number];
    uint8_t plain[GOSSIP_PLAIN_MAX];
    size_t plain_size = 1 + size;
    unsigned count;
    int error = GOSSIP_OK;

    if (node->standing.end != nullptr)
        return GOSSIP_OK; /* The message that we answer has put this node out. */
    /* The peer's address is proven. To unproven addresses this node sends only hellos. */
    assert(peer->state == GOSSIP_PEER_ALIVE || peer->end != nullptr);
    assert(plain_size <= sizeof(plain));
    if (!node_pair(node, number))
        return GOSSIP_OK; /* The peer's key is unfit for encryption. Admission refuses such keys. */
    plain[0] = (uint8_t)kind;
    memcpy(plain + 1, message, size);
    if (kind == MESSAGE_DIGEST) {
        struct box_header header = next_header(node, peer);

        assert(plain_size + GOSSIP_SIGNATURE_SIZE <= sizeof(plain));
        digest_sign(node->crypto, node->identity, &header, message, size, plain + plain_size);
        plain_size += GOSSIP_SIGNATURE_SIZE;
    }
    count = path_count_pieces(&peer->path, plain_size - 1, node->now_ms);
    if (count == 1)
        return send_box(node, peer, plain, plain_size);
    for (unsigned i = 0; i < count && error >= 0; i++) {
        uint8_t piece[GOSSIP_PLAIN_MAX] = {MESSAGE_PIECE};

        error =
            send_box(node, peer, piece, 1 + piece_write(plain, plain_size, i, count, piece + 1));
    }
    return error;
}

int node_ask_hashes(struct gossip_node *node, uint32_t peer, const struct wire_hashes_ask *ask)
{
    uint8_t message[GOSSIP_PLAIN_MAX - 1];
    size_t size = wire_encode_hashes_ask(ask, message, sizeof(message));

    assert(size > 0);
    return node_send(node, peer, MESSAGE_HASHES_ASK, message, size);
}

bool gossip_node_batch_is_full(const struct gossip_node *node)
{
    return !node->step.is_taken &&
           (node->batch.record_bytes >=
                (node->space.batch_bytes == 0 ? GOSSIP_BATCH_BYTES : node->space.batch_bytes) ||
            node->batch.datagram_bytes >= GOSSIP_BATCH_BYTES);
}

bool node_saves_nothing(const struct gossip_node *node)
{
    return node->space.is_read_only && !node->space.has_reserve;
}

bool node_keeps_events(const struct gossip_node *node)
{
    return (node->options.store->ops->abilities & GOSSIP_STORE_EVENTS) != 0;
}

int node_save_record(struct gossip_node *node, const struct signed_record *record)
{
    return batch_save_signed(&node->batch, record->type, record->id, record->bytes, record->size);
}

uint64_t cuts_sum(const struct gossip_node *node)
{
    uint64_t sum = node->records.eviction_sum;

    for (const struct author *author = node->authors.cut; author != nullptr;
         author = author->next_cut) {
        if (author->proof != nullptr)
            sum += (get_fixed(author->stored.id, 8) | 1) * author->stored.cut;
    }
    return sum;
}
