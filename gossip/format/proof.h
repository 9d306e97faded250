/*
 * Proofs that an author has written two different events with one dot. A proof has two chains
 * without bodies, each from that dot to a seal. See docs/reference/protocol.md, "Signed records". A
 * proof needs no signature besides the author's own seals in it.
 */
#ifndef GOSSIP_PROOF_H
#define GOSSIP_PROOF_H

#include "gossip/format/certificate.h"
#include "gossip/format/event.h"

/* The next required seal is never further away. */
constexpr int PROOF_LINKS_MAX = GOSSIP_SEAL_EVERY;
constexpr int PROOF_LINK_SIZE = 4 + GOSSIP_HASH_SIZE;

/* The longest branch, with its header: previous, links, seal. */
constexpr int PROOF_BRANCH_MAX = 3 + 34 + 3 + PROOF_LINKS_MAX * PROOF_LINK_SIZE + 66;
/* Type, key, epoch, seq, branches. */
constexpr int PROOF_MAX = 1 + 34 + 10 + 10 + 2 * PROOF_BRANCH_MAX;

/* The type of half a proof. No signed record has this type. */
constexpr int PROOF_HALF_TYPE = 5;
constexpr int PROOF_HALF_MAX = 1 + 34 + 10 + 10 + PROOF_BRANCH_MAX;

/* One event in a proof. */
struct proof_link {
    uint32_t body_size;
    uint8_t inner[GOSSIP_HASH_SIZE];
};

/* The chain from the forked dot to a sealed event. */
struct proof_branch {
    uint8_t previous[GOSSIP_HASH_SIZE]; /* Hash of the event before the dot. */
    struct proof_link links[PROOF_LINKS_MAX];
    size_t link_count;
    uint8_t seal[GOSSIP_SIGNATURE_SIZE]; /* Seal of the last link's event. */
};

struct proof {
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    uint64_t seq;
    struct proof_branch a; /* The branch with the lesser hash at seq. */
    struct proof_branch b;
    uint8_t id[GOSSIP_HASH_SIZE]; /* Id of the record. */
    uint8_t bytes[PROOF_MAX];
    size_t size;
};

/* Makes a proof of two branches, in any order. Each leads from seq to a seal and does not go past a
 * multiple of GOSSIP_SEAL_EVERY. Their hashes at seq must differ. Does not check the seals. */
void proof_make(const struct gossip_crypto *crypto, const struct chain_owner *owner, uint64_t seq,
                const struct proof_branch *one, const struct proof_branch *other,
                struct proof *ret_proof);

/* Reads a record and checks its form, but neither hashes nor seals. */
bool proof_read(const struct gossip_crypto *crypto, const uint8_t *bytes, size_t size,
                struct proof *ret_proof);

/* Whether a proof that has been read or made is true. *ret_cut is then the seq from which on the
 * author's events do not count. Does not check whether the author is a member. */
bool proof_verify(const struct gossip_crypto *crypto, const uint8_t cluster[GOSSIP_KEY_SIZE],
                  const struct proof *proof, uint64_t *ret_cut);

/* One side of a proof, for a node that has the other side. Also serves as a witness
 * (history/witness.h). It is not a signed record. */
struct proof_half {
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    uint64_t seq;
    struct proof_branch branch;
    uint8_t id[GOSSIP_HASH_SIZE]; /* Computed like that of a record. */
    uint8_t bytes[PROOF_HALF_MAX];
    size_t size;
};

/* Makes half a proof of a branch. The branch leads from seq to a seal and does not go past a
 * multiple of GOSSIP_SEAL_EVERY. */
void proof_half_make(const struct gossip_crypto *crypto, const struct chain_owner *owner,
                     uint64_t seq, const struct proof_branch *branch, struct proof_half *ret_half);

/* Reads half a proof and checks its form, but neither hashes nor the seal. */
bool proof_half_read(const struct gossip_crypto *crypto, const uint8_t *bytes, size_t size,
                     struct proof_half *ret_half);

/* Whether the author has sealed the branch. *ret_hash is then the hash at seq. */
bool proof_half_verify(const struct gossip_crypto *crypto, const uint8_t cluster[GOSSIP_KEY_SIZE],
                       const struct proof_half *half, uint8_t ret_hash[GOSSIP_HASH_SIZE]);

/* Whether the branch continues this chain of an author. */
bool proof_half_follows(const struct proof_half *half, const struct chain_owner *owner,
                        const struct chain *chain);

/* The two hashes at the forked dot, the lesser first. */
void proof_hashes(const struct gossip_crypto *crypto, const uint8_t cluster[GOSSIP_KEY_SIZE],
                  const struct proof *proof, uint8_t ret_a[GOSSIP_HASH_SIZE],
                  uint8_t ret_b[GOSSIP_HASH_SIZE]);

#endif
