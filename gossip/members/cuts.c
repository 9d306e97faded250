/*
 * Cuts: from which event on an author's events do not count. An author is cut if it forked (a proof
 * shows this) or if its key was evicted. The lowest cut of all records counts, so the order in
 * which they arrive does not matter. Below the cut nothing changes.
 */
#include "gossip/members/cuts.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/hex.h"
#include "gossip/format/eviction.h"
#include "gossip/history/branch.h"
#include "gossip/history/deliver.h"
#include "gossip/history/departure.h"
#include "gossip/history/issued.h"
#include "gossip/history/witness.h"
#include "gossip/members/members.h"
#include "gossip/members/renewals.h"
#include "gossip/members/revocations.h"
#include "gossip/members/standing.h"
#include "gossip/members/taken_back.h"
#include "gossip/state/museum.h"
#include "gossip/state/outbox.h"
#include "gossip/state/pace.h"

/* ---- What records tell. ---- */

/* Finds the eviction with the lowest cut for this key and epoch, and that cut. NULL: there is
 * none. epoch is NULL: any eviction of the key. */
static const struct signed_record *find_eviction(const struct gossip_node *node, const uint8_t *key,
                                                 const uint8_t *epoch, uint64_t *ret_cut)
{
    const struct signed_record *found = nullptr;
    uint64_t least = 0;
    const struct signed_record *record;
    size_t place = 0;

    while ((record = records_next_about(&node->records, GOSSIP_SIGNED_EVICTION, key, &place)) !=
           nullptr) {
        struct eviction eviction;
        uint64_t cut;

        if (!record_eviction(node->crypto, record, &eviction) ||
            memcmp(eviction.key, key, GOSSIP_KEY_SIZE) != 0)
            continue;
        cut = epoch == nullptr ? 1 : eviction_cut(&eviction, epoch);
        if (cut != 0 && (found == nullptr || cut < least)) {
            found = record;
            least = cut;
        }
    }
    *ret_cut = least;
    return found;
}

uint64_t cuts_of_key(const struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE],
                     const uint8_t epoch[GOSSIP_EPOCH_SIZE])
{
    uint64_t cut;

    find_eviction(node, key, epoch, &cut);
    return cut;
}

bool cuts_key_is_evicted(const struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE])
{
    uint64_t cut;

    return find_eviction(node, key, nullptr, &cut) != nullptr;
}

const struct signed_record *cuts_record(const struct gossip_node *node, const struct author *author)
{
    uint64_t cut;

    if (author->stored.cut == 0)
        return nullptr;
    return author->proof != nullptr
               ? author->proof
               : find_eviction(node, author->stored.key, author->stored.epoch, &cut);
}

/* Finds the hash that the eviction names as that of the last event that counts. */
static bool hash_in_eviction(const struct gossip_node *node, const struct author *author,
                             uint8_t ret_hash[GOSSIP_HASH_SIZE])
{
    uint64_t cut;
    const struct signed_record *record =
        find_eviction(node, author->stored.key, author->stored.epoch, &cut);
    struct eviction eviction;

    if (record == nullptr || !record_eviction(node->crypto, record, &eviction))
        return false;
    for (size_t i = 0; i < eviction.last_count; i++) {
        if (memcmp(eviction.last[i].epoch, author->stored.epoch, GOSSIP_EPOCH_SIZE) != 0)
            continue;
        memcpy(ret_hash, eviction.last[i].hash, GOSSIP_HASH_SIZE);
        return true;
    }
    return false;
}

static bool eviction_vouches(const struct gossip_node *node, const struct author *author,
                             const uint8_t *hash)
{
    uint8_t named[GOSSIP_HASH_SIZE];

    return hash_in_eviction(node, author, named) && memcmp(named, hash, sizeof(named)) == 0;
}

bool cuts_vouch(const struct gossip_node *node, const struct author *author,
                const uint8_t hash[GOSSIP_HASH_SIZE], const uint8_t *link)
{
    struct chain_owner owner = {node->identity->cluster, author->stored.key, author->stored.epoch};
    uint8_t next[GOSSIP_HASH_SIZE];
    struct proof proof;

    if (author->stored.cut == 0)
        return false;
    if (author->proof == nullptr)
        return eviction_vouches(node, author, hash);
    if (!record_proof(node->crypto, author->proof, &proof))
        return false;
    if (memcmp(proof.a.previous, proof.b.previous, GOSSIP_HASH_SIZE) == 0)
        return memcmp(proof.a.previous, hash, GOSSIP_HASH_SIZE) == 0;
    /* The branches differ already in the event at the cut. The proof has only hashes of that event,
     * so compute its hash from the link. */
    if (link == nullptr)
        return false;
    event_hash(node->crypto, &owner, author->stored.cut, hash, (uint32_t)get_fixed(link, 4),
               link + 4, next);
    return memcmp(proof.a.previous, next, GOSSIP_HASH_SIZE) == 0 ||
           memcmp(proof.b.previous, next, GOSSIP_HASH_SIZE) == 0;
}

int cuts_link(struct gossip_node *node, uint32_t number, uint8_t ret_link[WIRE_LINK_SIZE])
{
    const struct author *author = node->authors.items[number];

    if (author->has_cut_link) {
        memcpy(ret_link, author->cut_link, WIRE_LINK_SIZE);
        return 1;
    }
    return branch_link(node, number, author->stored.cut, ret_link);
}

/* ---- Cutting. ---- */

/* Events that wait for a dot behind the cut now wait only for the last event before it. */
static void lower_waits(struct gossip_node *node, const struct author *author)
{
    for (uint32_t i = held_next(&node->held, 0); i != NO_AUTHOR;
         i = held_next(&node->held, i + 1)) {
        struct author *other = node->authors.items[i];

        if (other->blocked && other->waits_seq >= author->stored.cut &&
            memcmp(other->waits_id, author->stored.id, GOSSIP_ID_SIZE) == 0)
            other->waits_seq = author->stored.cut - 1;
    }
}

/* Finds the hash of the last event that counts, in the record that made the cut. Returns false if
 * it is not there: if the branches of a proof differ already in the event at the cut, the proof has
 * only hashes of that event. */
static bool hash_before_cut(const struct gossip_node *node, const struct author *author,
                            uint8_t ret_hash[GOSSIP_HASH_SIZE])
{
    struct proof proof;

    memset(ret_hash, 0, GOSSIP_HASH_SIZE);
    if (author->stored.cut == 1)
        return true;
    if (author->proof == nullptr)
        return hash_in_eviction(node, author, ret_hash);
    if (!record_proof(node->crypto, author->proof, &proof) ||
        memcmp(proof.a.previous, proof.b.previous, GOSSIP_HASH_SIZE) != 0)
        return false;
    memcpy(ret_hash, proof.a.previous, GOSSIP_HASH_SIZE);
    return true;
}

/* Lowers an observer's floor to a cut below it, because no event is left to show there. The record
 * has the hash of the last event that counts. If it does not, our digests differ from those of
 * other nodes in this author. */
static int lower_floor(struct gossip_node *node, struct author *author)
{
    hash_before_cut(node, author, author->cut_hash);
    author->stored.have = author->stored.cut - 1;
    author->stored.floor = author->stored.have;
    memcpy(author->stored.head_hash, author->cut_hash, GOSSIP_HASH_SIZE);
    author->tail = author_stored_chain(author); /* Nothing will be appended to it. */
    authors_mark_dirty(&node->authors, author->stored.number);
    return gossip_vclock_set(&node->have, author->stored.number, author->stored.have);
}

/* Makes what is stored and held back of an author fit its cut. */
static int settle(struct gossip_node *node, struct author *author)
{
    uint64_t cut = author->stored.cut;
    int result;

    author_stir(&node->authors, author);
    if (author->tail.seq >= cut && author->stored.have < cut) {
        struct proof_branch branch;

        /* The held-back event with the seal is dropped below, so keep a witness. */
        result = branch_find(node, author->stored.number, cut, &branch);
        if (result > 0)
            result = witness_note(node, author, cut, &branch);
        if (result < 0)
            return result;
    }
    while (author->held_last != nullptr && author->held_last->chain.seq >= cut)
        held_drop_last(&node->held, author);
    if (author->stored.have < cut)
        return GOSSIP_OK;
    if (cut <= author->stored.floor && !node_keeps_events(node))
        return lower_floor(node, author);
    if (cut <= author->stored.floor) {
        hash_before_cut(node, author, author->cut_hash);
        return gossip_vclock_set(&node->have, author->stored.number, cut - 1);
    }
    result = branch_hash(node, author->stored.number, cut - 1, author->cut_hash);
    if (result <= 0)
        return result < 0 ? result : GOSSIP_ERR_DAMAGED;
    return gossip_vclock_set(&node->have, author->stored.number, cut - 1);
}

/* Lowers the cut of an author to cut. proof is the record that made the cut, and belongs to the
 * author from now on; NULL: an eviction made it. */
static int cut_author(struct gossip_node *node, struct author *author, uint64_t cut,
                      struct signed_record *proof)
{
    uint64_t counted = author_have(author);
    int error = GOSSIP_OK;

    assert(cut >= 1 && (author->stored.cut == 0 || cut <= author->stored.cut));
    if (author->proof != nullptr) {
        error = batch_save_signed(&node->batch, GOSSIP_SIGNED_PROOF, author->proof->id, nullptr, 0);
        free(author->proof);
    }
    author->proof = proof;
    if (error >= 0 && proof != nullptr)
        error = node_save_record(node, proof);
    authors_set_cut(&node->authors, author, cut);
    author->is_void = cut == 1 && proof == nullptr;
    authors_mark_dirty(&node->authors, author->stored.number);
    author->has_cut_link = false;
    if (error >= 0)
        error = settle(node, author);
    if (error < 0)
        return error;
    if (author->has_left)
        departure_review(node, author);
    author->cuts++;
    if (proof != nullptr && memcmp(author->stored.key, node->identity->key, GOSSIP_KEY_SIZE) == 0)
        issued_look_again(node);
    node->stats.contested += counted - author_have(author);
    if (counted > author_have(author))
        node->reports.cut_ms = node->now_ms;
    lower_waits(node, author);
    error = node_notice(node, GOSSIP_NOTICE_CUT, peers_find_key(&node->peers, author->stored.key),
                        (struct gossip_dot){author->stored.number, cut}, proof != nullptr);
    if (error >= 0)
        error = taken_back_tell(node, author, counted);
    if (error < 0)
        return error;
    node_wake(node);
    return deliver_waiting(node, author->stored.number);
}

int cuts_review(struct gossip_node *node, uint32_t number)
{
    struct author *author = node->authors.items[number];
    uint64_t cut = cuts_of_key(node, author->stored.key, author->stored.epoch);

    /* At the same cut an eviction replaces the proof, because every node has the eviction. */
    if (cut == 0 ||
        (author->stored.cut != 0 &&
         (cut > author->stored.cut || (cut == author->stored.cut && author->proof == nullptr))))
        return GOSSIP_OK;
    return cut_author(node, author, cut, nullptr);
}

/* ---- Taking in. ---- */

int cuts_add_author(struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE],
                    const uint8_t epoch[GOSSIP_EPOCH_SIZE], uint32_t *ret_author)
{
    int error = authors_add_new(&node->authors, node->crypto, key, epoch);

    if (error < 0)
        return error;
    *ret_author = (uint32_t)node->authors.count - 1;
    return cuts_review(node, *ret_author);
}

/* Whether all events of an author that count are here, delivered or held back. */
static bool is_complete(const struct author *author)
{
    return author->tail.seq + 1 >= author->stored.cut;
}

/* The cut that a proof claims: as in proof_verify(), but without verifying anything. */
static uint64_t cut_told(const struct proof *proof)
{
    return memcmp(proof->a.previous, proof->b.previous, GOSSIP_HASH_SIZE) == 0 ? proof->seq
                                                                               : proof->seq - 1;
}

/* Whether to keep this proof instead of ours, which has the same cut. Ours may show only hashes of
 * the event at the cut. The events that we still lack may lead to a third hash, which only another
 * proof shows. A proof that has the hash of the last event that counts needs no replacement. */
static bool may_vouch_better(const struct gossip_node *node, const struct author *author,
                             const struct proof *proof)
{
    struct proof kept;

    return author->proof != nullptr && author->stored.cut == cut_told(proof) &&
           !is_complete(author) && memcmp(author->proof->id, proof->id, GOSSIP_HASH_SIZE) != 0 &&
           record_proof(node->crypto, author->proof, &kept) && kept.seq != author->stored.cut;
}

/* Replaces the proof of an author by another one with the same cut. Nodes need not have the same
 * proof. */
static int exchange_proof(struct gossip_node *node, struct author *author,
                          struct signed_record *proof)
{
    int error = batch_save_signed(&node->batch, GOSSIP_SIGNED_PROOF, author->proof->id, nullptr, 0);

    free(author->proof);
    author->proof = proof;
    author->has_cut_link = false;
    author->cuts++;
    return error < 0 ? error : node_save_record(node, proof);
}

static struct signed_record *copy_record(const uint8_t *bytes, size_t size, uint8_t type,
                                         const uint8_t *id)
{
    struct signed_record *record = malloc(sizeof(*record) + size);

    if (record == nullptr)
        return nullptr;
    memcpy(record->id, id, GOSSIP_HASH_SIZE);
    record->type = type;
    record->size = size;
    memcpy(record->bytes, bytes, size);
    return record;
}

enum gossip_verdict cuts_take_proof(struct gossip_node *node, const struct proof *proof,
                                    int *ret_error)
{
    struct signed_record *record;
    struct author *author;
    uint8_t id[GOSSIP_ID_SIZE];
    uint32_t number;
    uint64_t cut;
    bool is_better;

    author_id(node->crypto, proof->key, proof->epoch, id);
    number = authors_find(&node->authors, id);
    author = number == NO_AUTHOR ? nullptr : node->authors.items[number];
    is_better = author != nullptr && may_vouch_better(node, author, proof);
    /* Check this first: it is cheaper than two signatures. A proof that does not lower the cut is
     * useless. */
    if (author != nullptr && author->stored.cut != 0 && author->stored.cut <= cut_told(proof) &&
        !is_better)
        return GOSSIP_DATAGRAM_DUPLICATE;
    if (!proof_verify(node->crypto, node->identity->cluster, proof, &cut))
        return GOSSIP_DATAGRAM_FORGED;
    if (node->space.is_read_only || members_certificate(node, proof->key) == nullptr)
        return GOSSIP_DATAGRAM_NO_ROOM; /* We ask again; certificates come by themselves. */
    if (number == NO_AUTHOR) {
        struct budget_origin origin = {.key = proof->key,
                                       .source = peers_find_key(&node->peers, proof->key)};

        *ret_error = budget_takes_author(node, &origin, id);
        if (*ret_error <= 0)
            return GOSSIP_DATAGRAM_NO_ROOM;
        budget_note_author(node, &origin);
        *ret_error = cuts_add_author(node, proof->key, proof->epoch, &number);
        if (*ret_error < 0)
            return GOSSIP_DATAGRAM_NO_ROOM;
    }
    author = node->authors.items[number];
    if (author->stored.cut != 0 && author->stored.cut <= cut && !is_better)
        return GOSSIP_DATAGRAM_DUPLICATE; /* An eviction has cut the new author already. */
    if (MUSEUM(STAND_STILL)) {
        author->refused = author->tail.seq + 1;
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    if (MUSEUM(FIRST_COMES) && author->stored.cut != 0)
        return GOSSIP_DATAGRAM_DUPLICATE;
    record = copy_record(proof->bytes, proof->size, GOSSIP_SIGNED_PROOF, proof->id);
    if (record == nullptr)
        return no_room(GOSSIP_ERR_NOMEM, ret_error);
    if (is_better) {
        *ret_error = exchange_proof(node, author, record);
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    node->stats.forks_proven++;
    runs_remove_until(&node->runs, author->stored.id, UINT64_MAX);
    *ret_error = cut_author(node, author, cut, record);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

enum gossip_verdict cuts_take_eviction(struct gossip_node *node, struct wire_bytes bytes,
                                       int *ret_error)
{
    const struct signed_record *record;
    struct eviction eviction;
    struct certificate issuer;
    bool has_issuer = false;
    bool is_removal;

    if (!eviction_read(node->crypto, bytes.data, bytes.size, &eviction))
        return GOSSIP_DATAGRAM_MALFORMED;
    if (records_find(&node->records, eviction.id) != nullptr)
        return GOSSIP_DATAGRAM_DUPLICATE;
    if (eviction.has_issuer) {
        has_issuer = members_issuer(node, eviction.issuer, GOSSIP_RIGHT_EVICT, &issuer);
        /* We ask again. A certificate may still come that gives the right. */
        if (!has_issuer || (!members_may_evict(node, eviction.issuer) &&
                            memcmp(eviction.key, node->identity->cluster, GOSSIP_KEY_SIZE) != 0))
            return GOSSIP_DATAGRAM_NO_ROOM;
    }
    if (!eviction_verify(node->crypto, &node->keyring, &eviction, has_issuer ? &issuer : nullptr))
        return renewals_miss(node, eviction.generation) ? GOSSIP_DATAGRAM_NO_ROOM
                                                        : GOSSIP_DATAGRAM_FORGED;
    if (node_saves_nothing(node))
        return GOSSIP_DATAGRAM_NO_ROOM;
    if (MUSEUM(FIRST_COMES) && museum_is_cut(node, eviction.key))
        return GOSSIP_DATAGRAM_DUPLICATE;
    *ret_error = records_add(&node->records, node->crypto, eviction.bytes, eviction.size, &record);
    if (*ret_error >= 0)
        *ret_error = node_save_record(node, record);
    if (*ret_error >= 0)
        *ret_error = revocations_judge(node, record);
    is_removal = memcmp(eviction.key, node->identity->cluster, GOSSIP_KEY_SIZE) == 0 &&
                 members_certificate(node, eviction.key) == nullptr;
    for (uint32_t i = 0; i < node->authors.count && *ret_error >= 0 && !is_removal; i++) {
        const struct author *author = node->authors.items[i];

        if (memcmp(author->stored.key, eviction.key, GOSSIP_KEY_SIZE) != 0)
            continue;
        runs_remove_until(&node->runs, author->stored.id, UINT64_MAX);
        *ret_error = cuts_review(node, i);
    }
    if (*ret_error >= 0)
        *ret_error = standing_evicted(node, &eviction);
    node_wake(node);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

bool cuts_is_waited_for(const struct gossip_node *node, const uint8_t id[GOSSIP_ID_SIZE])
{
    for (uint32_t i = held_next(&node->held, 0); i != NO_AUTHOR;
         i = held_next(&node->held, i + 1)) {
        const struct author *author = node->authors.items[i];

        if (author->blocked && memcmp(author->waits_id, id, GOSSIP_ID_SIZE) == 0)
            return true;
    }
    return false;
}

enum gossip_verdict cuts_take_introduction(struct gossip_node *node,
                                           const struct wire_introduction *introduction,
                                           int *ret_error)
{
    uint8_t id[GOSSIP_ID_SIZE];
    uint32_t number;

    author_id(node->crypto, introduction->key, introduction->epoch, id);
    if (authors_find(&node->authors, id) != NO_AUTHOR)
        return GOSSIP_DATAGRAM_DUPLICATE;
    /* Add an author without events only if held-back events wait for it. Any other author becomes
     * known by its events. */
    if (!cuts_is_waited_for(node, id))
        return GOSSIP_DATAGRAM_UNASKED;
    if (cuts_of_key(node, introduction->key, introduction->epoch) != 1 ||
        node->space.is_read_only || members_certificate(node, introduction->key) == nullptr)
        return GOSSIP_DATAGRAM_NO_ROOM; /* Wait until the eviction is here. */
    *ret_error = cuts_add_author(node, introduction->key, introduction->epoch, &number);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

static const char link_prefix[] = "link ";

void cuts_link_name(const uint8_t id[GOSSIP_ID_SIZE], char ret_name[CUT_LINK_NAME_SIZE])
{
    hex_write_after(link_prefix, id, GOSSIP_ID_SIZE, ret_name);
}

int cuts_keep_link(struct gossip_node *node, struct author *author,
                   const uint8_t link[WIRE_LINK_SIZE])
{
    char name[CUT_LINK_NAME_SIZE];
    uint8_t value[CUT_LINK_VALUE_SIZE];

    cuts_link_name(author->stored.id, name);
    put_fixed(value, author->stored.cut, 8);
    memcpy(value + 8, link, WIRE_LINK_SIZE);
    memcpy(author->cut_link, link, WIRE_LINK_SIZE);
    author->has_cut_link = true;
    return batch_save_bytes(&node->batch, name, value, sizeof(value));
}

/* ---- Starting. ---- */

int cuts_load_link(struct gossip_node *node, const struct gossip_meta_record *meta)
{
    if (strncmp(meta->name, link_prefix, sizeof(link_prefix) - 1) != 0)
        return GOSSIP_OK;
    for (size_t i = 0; i < node->authors.count; i++) {
        struct author *author = node->authors.items[i];
        char name[CUT_LINK_NAME_SIZE];

        cuts_link_name(author->stored.id, name);
        if (strcmp(meta->name, name) != 0)
            continue;
        if (meta->bytes == nullptr || meta->size != CUT_LINK_VALUE_SIZE)
            return GOSSIP_ERR_DAMAGED;
        /* Ignore the link if the cut has moved since. */
        if (get_fixed(meta->bytes, 8) == author->stored.cut) {
            memcpy(author->cut_link, meta->bytes + 8, WIRE_LINK_SIZE);
            author->has_cut_link = true;
        }
        return GOSSIP_OK;
    }
    return GOSSIP_ERR_DAMAGED;
}

int cuts_load_proof(struct gossip_node *node, const struct gossip_signed_record *signed_record)
{
    uint8_t id[GOSSIP_ID_SIZE];
    struct author *author;
    struct proof proof;
    uint32_t number;
    uint64_t cut;

    if (!proof_read(node->crypto, signed_record->bytes, signed_record->size, &proof) ||
        memcmp(proof.id, signed_record->id, GOSSIP_HASH_SIZE) != 0 ||
        !proof_verify(node->crypto, node->identity->cluster, &proof, &cut))
        return GOSSIP_ERR_DAMAGED;
    author_id(node->crypto, proof.key, proof.epoch, id);
    number = authors_find(&node->authors, id);
    if (number == NO_AUTHOR)
        return GOSSIP_ERR_DAMAGED;
    author = node->authors.items[number];
    if (author->proof != nullptr || author->stored.cut != cut)
        return GOSSIP_ERR_DAMAGED;
    author->proof = copy_record(proof.bytes, proof.size, GOSSIP_SIGNED_PROOF, proof.id);
    return author->proof == nullptr ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

int cuts_load_eviction(struct gossip_node *node, const struct gossip_signed_record *signed_record)
{
    const struct signed_record *record;
    struct eviction eviction;

    if (!eviction_read(node->crypto, signed_record->bytes, signed_record->size, &eviction) ||
        memcmp(eviction.id, signed_record->id, GOSSIP_HASH_SIZE) != 0 ||
        records_find(&node->records, eviction.id) != nullptr)
        return GOSSIP_ERR_DAMAGED;
    return records_add(&node->records, node->crypto, eviction.bytes, eviction.size, &record);
}

int cuts_check_loaded(struct gossip_node *node)
{
    for (size_t i = 0; i < node->records.eviction_count && i < RECORDS_CHECKED; i++) {
        struct eviction eviction;
        struct certificate issuer;

        if (!record_eviction(node->crypto, node->records.evictions[i], &eviction))
            continue;
        if (eviction.has_issuer &&
            !members_issuer(node, eviction.issuer, GOSSIP_RIGHT_EVICT, &issuer))
            return GOSSIP_ERR_DAMAGED;
        if (!eviction_verify(node->crypto, &node->keyring, &eviction,
                             eviction.has_issuer ? &issuer : nullptr))
            return GOSSIP_ERR_DAMAGED;
    }
    for (size_t i = 0; i < node->authors.count; i++) {
        struct author *author = node->authors.items[i];
        uint64_t evicted = cuts_of_key(node, author->stored.key, author->stored.epoch);
        int error;

        /* A node keeps a proof only if it cuts lower than the evictions. */
        if (author->proof != nullptr ? evicted != 0 && evicted <= author->stored.cut
                                     : evicted != author->stored.cut)
            return GOSSIP_ERR_DAMAGED;
        if (author->stored.cut == 0)
            continue;
        author->is_void = author->stored.cut == 1 && author->proof == nullptr;
        error = settle(node, author);
        if (error < 0)
            return error;
        node->stats.contested += author->stored.have - author_have(author);
    }
    return GOSSIP_OK;
}

int cuts_close(struct gossip_node *node, uint32_t number, bool *ret_links,
               uint8_t ret_link[WIRE_LINK_SIZE])
{
    const struct author *author = node->authors.items[number];
    uint8_t hash[GOSSIP_HASH_SIZE];
    int result;

    if (author->stored.cut <= 1 || author->stored.have + 1 < author->stored.cut)
        return 0;
    result = branch_hash(node, number, author->stored.cut - 1, hash);
    if (result <= 0)
        return result < 0 ? result : GOSSIP_ERR_DAMAGED;
    *ret_links = false;
    if (cuts_vouch(node, author, hash, nullptr))
        return 1;
    if (author->proof == nullptr)
        return 0;
    result = cuts_link(node, number, ret_link);
    if (result <= 0)
        return result;
    *ret_links = true;
    return cuts_vouch(node, author, hash, ret_link);
}
