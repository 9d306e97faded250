#include "gossip/sync/fetch/forks.h"

#include <assert.h>
#include <string.h>

#include "gossip/history/branch.h"
#include "gossip/base/bytes.h"
#include "gossip/members/cuts.h"
#include "gossip/history/witness.h"
#include "gossip/members/lacks.h"
#include "gossip/state/outbox.h"
#include "gossip/state/rtt.h"
#include "gossip/sync/fetch/receive.h"
#include "gossip/sync/send/serve.h"

/* Questions to one peer about one author that may stay without an answer. After that the next
 * digest begins a new inquiry. */
constexpr int ATTEMPTS = 8;
constexpr int SEQ_SIZE = 8;
constexpr int HASHES_READ = 65536; /* Bytes that one answer reads, about. */

static struct inquiry *find(struct gossip_node *node, uint32_t author)
{
    for (size_t i = 0; i < node->inquiries.count; i++) {
        if (node->inquiries.items[i].author == author)
            return &node->inquiries.items[i];
    }
    return nullptr;
}

static void end(struct gossip_node *node, struct inquiry *inquiry)
{
    *inquiry = node->inquiries.items[--node->inquiries.count];
}

/* Chooses the seqs to ask about: all between low and high if there are few, else evenly spaced
 * ones. The last one before high is always among them. */
static size_t choose_seqs(const struct inquiry *inquiry, uint8_t ret_seqs[GOSSIP_HASHES_MAX * 8])
{
    uint64_t between = inquiry->high - inquiry->low - 1;
    uint64_t count = between < GOSSIP_HASHES_MAX ? between : GOSSIP_HASHES_MAX;

    for (uint64_t i = 1; i <= count; i++) {
        /* between * i / count, without an overflow of 64 bits. */
        uint64_t seq = inquiry->low + between / count * i + between % count * i / count;

        put_fixed(ret_seqs + (i - 1) * SEQ_SIZE, seq, SEQ_SIZE);
    }
    return (size_t)count * SEQ_SIZE;
}

static int ask(struct gossip_node *node, struct inquiry *inquiry)
{
    const struct author *author = node->authors.items[inquiry->author];
    const struct peer *peer = node->peers.items[inquiry->peer];
    uint8_t seqs[GOSSIP_HASHES_MAX * SEQ_SIZE];
    struct wire_hashes_ask message = {.author = author->stored.id};

    inquiry->due_ms = node->now_ms + peer_patience(peer);
    inquiry->attempts++;
    if (inquiry->high == inquiry->low + 1) {
        put_fixed(seqs, inquiry->high, SEQ_SIZE);
        message.seqs = (struct wire_bytes){seqs, SEQ_SIZE};
        message.branch = true;
    } else {
        message.seqs = (struct wire_bytes){seqs, choose_seqs(inquiry, seqs)};
    }
    return node_ask_hashes(node, inquiry->peer, &message);
}

int forks_begin(struct gossip_node *node, uint32_t number, uint32_t peer, uint64_t seq)
{
    const struct author *author = node->authors.items[number];
    struct inquiry *inquiry;

    bool is_refused = author->refused != 0 && seq >= author->refused;

    assert(seq >= 1);
    /* Below our floor there is nothing to compare with. */
    if (seq <= author->stored.floor && !is_refused)
        return GOSSIP_OK;
    if (node->space.is_read_only || peer == NO_PEER ||
        node->peers.items[peer]->state != GOSSIP_PEER_ALIVE || author_is_contested(author, seq) ||
        find(node, number) != nullptr || node->inquiries.count == INQUIRIES_MAX)
        return GOSSIP_OK;
    inquiry = &node->inquiries.items[node->inquiries.count++];
    *inquiry = (struct inquiry){.author = number, .peer = peer, .high = seq};
    /* The peer has not answered so far, probably because its half of the proof is pruned. */
    if (lacks_gap(node, node->peers.items[peer]) == GOSSIP_GAP_FORKED)
        inquiry->attempts = ATTEMPTS - 2;
    if (author->base != nullptr)
        inquiry->low = author->stored.floor - 1;
    /* Refused events are not stored. So we can only ask about the first refused one. */
    if (is_refused) {
        inquiry->high = author->refused;
        inquiry->low = author->refused - 1;
    }
    return ask(node, inquiry);
}

enum gossip_verdict forks_receive(struct gossip_node *node, uint32_t peer,
                                  const struct wire_hashes *hashes, int *ret_error)
{
    uint32_t number = authors_find(&node->authors, hashes->author);
    struct inquiry *inquiry = number == NO_AUTHOR ? nullptr : find(node, number);
    uint64_t low;
    uint64_t high;

    if (inquiry == nullptr || inquiry->peer != peer || inquiry->high == inquiry->low + 1)
        return GOSSIP_DATAGRAM_UNASKED;
    low = inquiry->low;
    high = inquiry->high;
    for (size_t i = 0; i < hashes->entries.size; i += WIRE_HASHES_ENTRY_SIZE) {
        uint64_t seq = get_fixed(hashes->entries.data + i, SEQ_SIZE);
        uint8_t own[GOSSIP_HASH_SIZE];
        int result;

        if (seq <= low || seq >= high)
            continue;
        result = branch_hash(node, number, seq, own);
        if (result < 0)
            return no_room(result, ret_error);
        if (result == 0)
            continue;
        if (memcmp(own, hashes->entries.data + i + SEQ_SIZE, GOSSIP_HASH_SIZE) == 0)
            low = seq;
        else
            high = seq;
    }
    if (low == inquiry->low && high == inquiry->high) {
        /* The peer does not hold the events that it spoke of, or no longer does. */
        end(node, inquiry);
        return GOSSIP_DATAGRAM_DUPLICATE;
    }
    inquiry->low = low;
    inquiry->high = high;
    inquiry->attempts = 0;
    *ret_error = ask(node, inquiry);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

/* Finds our half of a proof at seq. Returns 1, 0 if there is none, or an error. */
static int own_branch(struct gossip_node *node, uint32_t number, uint64_t seq,
                      struct proof_branch *ret_branch)
{
    const struct author *author = node->authors.items[number];

    if (author->refused != 0 && author->refused == seq && author->refused_branch != nullptr) {
        *ret_branch = *author->refused_branch;
        return 1;
    }
    return branch_find(node, number, seq, ret_branch);
}

/* Makes a proof of both halves if they differ, and acts on it. */
static enum gossip_verdict prove(struct gossip_node *node, uint32_t number,
                                 const struct proof_half *half, int *ret_error)
{
    const struct author *author = node->authors.items[number];
    struct chain_owner owner = {node->identity->cluster, author->stored.key, author->stored.epoch};
    struct proof_branch branch;
    struct proof_half own;
    struct proof proof;
    uint8_t hashes[2][GOSSIP_HASH_SIZE];
    int result;

    if (!proof_half_verify(node->crypto, node->identity->cluster, half, hashes[0]))
        return GOSSIP_DATAGRAM_FORGED;
    result = own_branch(node, number, half->seq, &branch);
    if (result <= 0)
        return no_room(result, ret_error);
    proof_half_make(node->crypto, &owner, half->seq, &branch, &own);
    if (!proof_half_verify(node->crypto, node->identity->cluster, &own, hashes[1]))
        return no_room(GOSSIP_ERR_DAMAGED, ret_error); /* This seal was valid when it came. */
    if (memcmp(hashes[0], hashes[1], GOSSIP_HASH_SIZE) == 0)
        return GOSSIP_DATAGRAM_DUPLICATE;
    proof_make(node->crypto, &owner, half->seq, &half->branch, &branch, &proof);
    return cuts_take_proof(node, &proof, ret_error);
}

enum gossip_verdict forks_take_half(struct gossip_node *node, uint32_t peer,
                                    struct wire_bytes bytes, int *ret_error)
{
    struct proof_half half;
    struct inquiry *inquiry;
    uint8_t id[GOSSIP_ID_SIZE];
    uint32_t number;

    if (!proof_half_read(node->crypto, bytes.data, bytes.size, &half))
        return GOSSIP_DATAGRAM_MALFORMED;
    author_id(node->crypto, half.key, half.epoch, id);
    number = authors_find(&node->authors, id);
    inquiry = number == NO_AUTHOR ? nullptr : find(node, number);
    if (inquiry == nullptr || inquiry->peer != peer || inquiry->high != inquiry->low + 1 ||
        half.seq != inquiry->high) {
        enum gossip_verdict verdict = witness_receive(node, peer, &half, ret_error);

        if (*ret_error >= 0 && verdict == GOSSIP_DATAGRAM_ACCEPTED)
            *ret_error = receive_witnessed(node, peer, &half);
        return verdict;
    }
    end(node, inquiry);
    return prove(node, number, &half, ret_error);
}

/* ---- Answering. ---- */

static enum gossip_verdict answer_branch(struct gossip_node *node, uint32_t peer, uint32_t number,
                                         uint64_t seq, int *ret_error)
{
    const struct author *author = node->authors.items[number];
    struct chain_owner owner = {node->identity->cluster, author->stored.key, author->stored.epoch};
    struct proof_branch branch;
    struct proof_half half;

    *ret_error = own_branch(node, number, seq, &branch);
    if (*ret_error <= 0)
        return GOSSIP_DATAGRAM_ACCEPTED; /* There is nothing to show. The peer will ask others. */
    *ret_error = GOSSIP_OK;
    proof_half_make(node->crypto, &owner, seq, &branch, &half);
    *ret_error = serve_record(node, peer, half.id, half.bytes, half.size);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

constexpr int BOOT_MAX = 1 + GOSSIP_SIGNATURE_SIZE + GOSSIP_HELLO_SIZE;

/* Shows a peer that we have heard it under a greater boot count than that of the process that asks:
 * its store was set back. The order of hellos proves nothing, since they may come late. The message
 * then has room for only a few hashes; a peer that starts asks for one. */
static void show_boot(const struct peer *peer, uint8_t boot[BOOT_MAX], struct wire_hashes *hashes)
{
    const struct heard_greeting *heard = &peer->rings->greeting;

    if (heard->boot_count == 0 || heard->boot_id == peer->boot_id)
        return;
    boot[0] = heard->kind;
    memcpy(boot + 1, heard->signature, GOSSIP_SIGNATURE_SIZE);
    memcpy(boot + 1 + GOSSIP_SIGNATURE_SIZE, heard->body, heard->size);
    hashes->boot = (struct wire_bytes){boot, 1 + GOSSIP_SIGNATURE_SIZE + heard->size};
    if (hashes->entries.size > 4 * WIRE_HASHES_ENTRY_SIZE)
        hashes->entries.size = 4 * WIRE_HASHES_ENTRY_SIZE;
}

static int answer_hashes(struct gossip_node *node, uint32_t peer, const struct author *author,
                         const struct wire_hashes_ask *ask)
{
    /* The author may see all its own events, also those behind a cut: it writes them again. */
    bool shows_all = author != nullptr && memcmp(node->peers.items[peer]->certificate.key,
                                                 author->stored.key, GOSSIP_KEY_SIZE) == 0;
    struct wire_hashes hashes = {.author = ask->author};
    uint8_t entries[GOSSIP_HASHES_MAX * WIRE_HASHES_ENTRY_SIZE];
    uint8_t message[GOSSIP_PLAIN_MAX];
    uint8_t boot[BOOT_MAX];
    uint64_t before = 0;
    size_t size;

    if (author != nullptr)
        hashes.have = shows_all ? serve_branch_end(author) : author_have(author);
    hashes.entries.data = entries;
    for (size_t i = 0; i < ask->seqs.size; i += SEQ_SIZE) {
        uint64_t seq = get_fixed(ask->seqs.data + i, SEQ_SIZE);
        uint8_t *entry = entries + hashes.entries.size;
        int result;

        /* The oldest hash that we have stands for all that are pruned. */
        if (author != nullptr && author->base != nullptr && seq < author->stored.floor)
            seq = author->stored.floor;
        /* The author must also learn of its events that are held back here. */
        if (author == nullptr || seq <= before ||
            (seq > hashes.have && !(shows_all && author->stored.cut == 0)))
            continue;
        before = seq;
        result = branch_hash(node, author->stored.number, seq, entry + SEQ_SIZE);
        if (result < 0)
            return result;
        put_fixed(entry, seq, SEQ_SIZE);
        hashes.entries.size += result == 0 ? 0 : WIRE_HASHES_ENTRY_SIZE;
    }
    /* A node that has lost everything asks about an author that no peer knows: itself. */
    if (shows_all || author == nullptr)
        show_boot(node->peers.items[peer], boot, &hashes);
    size = wire_encode_hashes(&hashes, message, sizeof(message) - 1);
    assert(size > 0);
    return node_send(node, peer, MESSAGE_HASHES, message, size);
}

enum gossip_verdict forks_answer(struct gossip_node *node, uint32_t peer, struct reader message,
                                 int *ret_error)
{
    struct wire_hashes_ask ask;
    const struct author *author;
    uint64_t seq;

    if (!wire_decode_hashes_ask(&node->arena, message.data, message.size, &ask))
        return GOSSIP_DATAGRAM_MALFORMED;
    if (!budget_may_answer(node) || !budget_may_read(node, peer))
        return GOSSIP_DATAGRAM_LIMITED;
    budget_note_read(node, peer, HASHES_READ);
    author = authors_get(&node->authors, ask.author);
    if (author == nullptr || !ask.branch) {
        *ret_error = answer_hashes(node, peer, author, &ask);
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    seq = get_fixed(ask.seqs.data, SEQ_SIZE);
    if (author_is_contested(author, seq)) {
        *ret_error = serve_cut(
            node, peer, author->stored.number); /* The record of the cut is the full answer. */
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    if (seq == 0 || seq > author->tail.seq + (author->refused == seq))
        return GOSSIP_DATAGRAM_ACCEPTED;
    return answer_branch(node, peer, author->stored.number, seq, ret_error);
}

/* ---- Time. ---- */

int forks_time(struct gossip_node *node)
{
    for (size_t i = 0; i < node->inquiries.count;) {
        struct inquiry *inquiry = &node->inquiries.items[i];
        int error;

        if (inquiry->attempts >= ATTEMPTS ||
            node->peers.items[inquiry->peer]->state != GOSSIP_PEER_ALIVE ||
            author_is_contested(node->authors.items[inquiry->author], inquiry->high)) {
            end(node, inquiry);
            continue;
        }
        if (inquiry->due_ms <= node->now_ms) {
            error = ask(node, inquiry);
            if (error < 0)
                return error;
        }
        i++;
    }
    return GOSSIP_OK;
}

uint64_t forks_deadline(const struct gossip_node *node)
{
    uint64_t deadline = UINT64_MAX;

    for (size_t i = 0; i < node->inquiries.count; i++) {
        if (node->inquiries.items[i].due_ms < deadline)
            deadline = node->inquiries.items[i].due_ms;
    }
    return deadline;
}

void forks_check(const struct gossip_node *node, const struct sample *sample)
{
    const struct inquiries *inquiries = &node->inquiries;
    size_t count = 0;

    for (size_t i = 0; i < inquiries->count; i++) {
        assert(inquiries->items[i].low < inquiries->items[i].high);
        count += inquiries->items[i].author == sample->author->stored.number;
    }
    assert(count <= 1);
}
