#include "gossip/floors/diverged.h"

#include <string.h>

#include "gossip/history/branch.h"
#include "gossip/history/issued.h"
#include "gossip/publish/originals.h"
#include "gossip/state/museum.h"
#include "gossip/values/kept.h"

int diverged_compare(struct gossip_node *node, const struct author *author, uint64_t seq,
                     const uint8_t hash[GOSSIP_HASH_SIZE])
{
    uint8_t own[GOSSIP_HASH_SIZE];
    int found = seq == 0 ? 0 : branch_hash(node, author->stored.number, seq, own);

    if (found <= 0)
        return found < 0 ? found : CHAIN_UNKNOWN;
    return memcmp(own, hash, sizeof(own)) == 0 ? CHAIN_SAME : CHAIN_OTHER;
}

bool diverged_is_own(const struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE])
{
    return identity_seed_of(node->identity, key) != nullptr;
}

bool diverged_may_yield(const struct gossip_node *node, const struct author *author, uint64_t seq)
{
    return diverged_is_own(node, author->stored.key) && node->standing.end == nullptr &&
           !node->has_left && seq > author->stored.floor && seq > author->in_run.confirmed &&
           !MUSEUM(KEEP_BRANCH);
}

static void diverge_at(struct gossip_node *node, struct author *author, uint64_t seq)
{
    if (seq > author_have(author) || (author->diverged != 0 && author->diverged <= seq))
        return;
    author->diverged = seq;
    node->reissue.has_diverged = true;
    issued_look_again(node);
}

static void lower(struct gossip_node *node, struct author *author, uint64_t seq)
{
    diverge_at(node, author, seq > author->stored.floor ? seq : author->stored.floor + 1);
}

static int note_hash(struct gossip_node *node, struct author *author, uint64_t seq,
                     const uint8_t *hash)
{
    int match = MUSEUM(KEEP_BRANCH) ? CHAIN_UNKNOWN : diverged_compare(node, author, seq, hash);

    if (match == CHAIN_OTHER)
        lower(node, author, seq);
    if (match == CHAIN_SAME)
        author_note_confirmed(author, seq);
    return match < 0 ? match : GOSSIP_OK;
}

int diverged_note(struct gossip_node *node, struct author *author, const struct excerpt *kept)
{
    int error = note_hash(node, author, kept->seq, kept->hash);

    return error < 0 ? error : note_hash(node, author, kept->seq - 1, kept->previous);
}

static int take_stamp(void *context, const struct gossip_record *record)
{
    struct frame frame;

    if (!frame_read(record->as.event.body, record->as.event.body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    *(uint64_t *)context = frame.hlc;
    return 1;
}

/* A restored node that knew no member may have pruned its own branch, so that only its values are
 * left. Any of them with a stamp after hlc cannot be in the floor's chain, and shows where we
 * diverged. */
static int note_later_values(struct gossip_node *node, struct author *author, uint64_t hlc)
{
    struct kept_event kept = {};
    int found;

    while ((found = kept_next(kept_of(node), nullptr, &kept)) > 0) {
        if (kept.excerpt.frame.hlc > hlc &&
            memcmp(kept.excerpt.author, author->stored.id, GOSSIP_ID_SIZE) == 0)
            diverge_at(node, author, kept.excerpt.seq);
    }
    kept_event_clear(&kept);
    return found;
}

/* Stamps grow along a chain. So own events that are later than the floor's last one are not in its
 * chain. */
int diverged_begin(struct gossip_node *node, struct author *author, const struct excerpt *last)
{
    uint64_t low = author->stored.floor;
    int error = GOSSIP_OK;

    for (uint64_t high = author->stored.have; low < high;) {
        uint64_t seq = high - (high - low) / 2;
        uint64_t stamp = 0;

        error = events_read(&node->contexts, author->stored.number, seq, seq, take_stamp, &stamp);
        if (error < 0)
            return error;
        if (stamp > last->frame.hlc)
            high = seq - 1;
        else
            low = seq;
    }
    lower(node, author, low + 1);
    if (low > 0 && low == author->stored.floor)
        error = note_later_values(node, author, last->frame.hlc);
    return error < 0 ? error : diverged_note(node, author, last);
}

/* Events that this process wrote, and that no member has confirmed, count as diverged too. They
 * could be in the floor's chain only if the process was restored together with its memory. */
void diverged_end(struct gossip_node *node, struct author *author)
{
    uint64_t first = author->in_run.first_written;

    if (first != 0 && !MUSEUM(KEEP_BRANCH))
        lower(node, author,
              first > author->in_run.confirmed ? first : author->in_run.confirmed + 1);
}

void diverged_note_covered(struct author *author)
{
    uint64_t first = author->in_run.first_written;
    uint64_t parted = author->in_run.parted;
    uint64_t last;

    if (author->diverged != 0 && (parted == 0 || author->diverged < parted))
        parted = author->diverged;
    last = parted != 0 ? parted - 1 : author_have(author);
    author->in_run.parted = parted;
    author->in_run.covered = first != 0 && first <= last ? first - 1 : last;
}

void diverged_forget(struct gossip_node *node)
{
    if (!node->reissue.has_diverged)
        return;
    for (size_t i = 0; i < node->authors.count; i++)
        node->authors.items[i]->diverged = 0;
    node->reissue.has_diverged = false;
    originals_forget(node);
    issued_look_again(node);
}

/* Makes a fork on purpose, so that all members cut our author right after last. We sign two made-up
 * successors of last. No real body has their hashes, so nobody can hold them as events. */
static void make_proof(const struct gossip_node *node, const struct author *author,
                       const struct excerpt *last, struct proof *ret_proof)
{
    struct chain_owner owner = {node->identity->cluster, author->stored.key, author->stored.epoch};
    struct proof_branch branches[2];
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t secret[GOSSIP_SECRET_SIZE];

    node->crypto->key_pair(identity_seed_of(node->identity, owner.key), key, secret);
    for (size_t i = 0; i < 2; i++) {
        struct proof_link link = {.body_size = 1, .inner = {(uint8_t)i}};
        uint8_t hash[GOSSIP_HASH_SIZE];

        branches[i] = (struct proof_branch){.links = {link}, .link_count = 1};
        memcpy(branches[i].previous, last->hash, GOSSIP_HASH_SIZE);
        event_hash(node->crypto, &owner, last->seq + 1, last->hash, link.body_size, link.inner,
                   hash);
        seal_sign(node->crypto, hash, secret, branches[i].seal);
    }
    gossip_wipe(secret, sizeof(secret));
    proof_make(node->crypto, &owner, last->seq + 1, &branches[0], &branches[1], ret_proof);
}

int diverged_cut(struct gossip_node *node, const struct author *author, const struct excerpt *last,
                 struct floor_commit *commit, struct gossip_author_record *record)
{
    struct proof proof;
    int error = GOSSIP_OK;

    if (author->stored.cut == last->seq + 1)
        return GOSSIP_OK;
    record->cut = last->seq + 1;
    make_proof(node, author, last, &proof);
    if (author->proof != nullptr)
        error =
            batch_save_signed(&commit->records, GOSSIP_SIGNED_PROOF, author->proof->id, nullptr, 0);
    return error < 0 ? error
                     : batch_save_signed(&commit->records, GOSSIP_SIGNED_PROOF, proof.id,
                                         proof.bytes, proof.size);
}
