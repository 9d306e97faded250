/*
 * Checks an archive, and uses nothing but the archive. It follows each author's chain from its
 * first event, or from its event at the floor.
 */
#include "gossip/library/archive_floor.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/format/eviction.h"
#include "gossip/format/proven.h"

struct checking {
    struct archive_reader reader;
    const struct gossip_crypto *crypto;
    const uint8_t *cluster;
    struct keyring keyring;
    struct records records; /* The records read so far. */
    struct authors authors; /* The tail of each is where its chain stands. */
    struct gossip_archive_floor floor;
    struct writer contexts; /* Of the floor's authors, until all of these are known. */
    size_t *noted;          /* By some bits of an entry: where it may stand in contexts already. */
    struct place place;     /* Of the last kept event. */
    struct proven proven;
};

/* Finds a certificate of key. If rights is not 0, the cluster's key must have signed the
 * certificate, and it must give all these rights. */
static bool find_certificate(struct checking *checking, const uint8_t *key, uint32_t rights,
                             struct certificate *ret_certificate)
{
    const struct signed_record *record;
    size_t place = 0;

    while ((record = records_next_about(&checking->records, GOSSIP_SIGNED_CERTIFICATE, key,
                                        &place)) != nullptr) {
        if (record_certificate(checking->crypto, record, ret_certificate) &&
            memcmp(ret_certificate->key, key, GOSSIP_KEY_SIZE) == 0 &&
            (rights == 0 ||
             (!ret_certificate->has_issuer && (ret_certificate->rights & rights) == rights)))
            return true;
    }
    return false;
}

static bool certificate_fits(struct checking *checking, const struct wire_bytes *bytes)
{
    struct certificate certificate;
    struct certificate issuer;
    bool has_issuer = false;

    if (!certificate_read(checking->crypto, bytes->data, bytes->size, &certificate))
        return false;
    if (certificate.has_issuer)
        has_issuer = find_certificate(checking, certificate.issuer, GOSSIP_RIGHT_ADMIT, &issuer);
    return certificate_verify(checking->crypto, &checking->keyring, &certificate,
                              has_issuer ? &issuer : nullptr);
}

static bool eviction_fits(struct checking *checking, const struct wire_bytes *bytes)
{
    struct eviction eviction;
    struct certificate issuer;
    bool has_issuer = false;

    if (!eviction_read(checking->crypto, bytes->data, bytes->size, &eviction))
        return false;
    if (eviction.has_issuer)
        has_issuer = find_certificate(checking, eviction.issuer, GOSSIP_RIGHT_EVICT, &issuer);
    return eviction_verify(checking->crypto, &checking->keyring, &eviction,
                           has_issuer ? &issuer : nullptr);
}

static bool proof_fits(struct checking *checking, const struct wire_bytes *bytes)
{
    struct proof proof;
    uint64_t cut;

    return proof_read(checking->crypto, bytes->data, bytes->size, &proof) &&
           proof_verify(checking->crypto, checking->cluster, &proof, &cut);
}

/* Returns 1 if the renewal fits, and adds its key to those that may sign. */
static int take_renewal(struct checking *checking, const struct wire_bytes *bytes)
{
    struct keyring_entry *entry;
    struct renewal renewal;
    int error;

    if (!renewal_read(checking->crypto, bytes->data, bytes->size, &renewal) ||
        !keyring_verify_renewal(checking->crypto, &checking->keyring, &renewal))
        return 0;
    error = keyring_add(checking->crypto, &checking->keyring, &renewal, &entry);
    return error == GOSSIP_ERR_NOMEM ? error : error >= 0;
}

static int check_record(struct checking *checking, const struct wire_bytes *bytes)
{
    const struct signed_record *record;
    uint8_t id[GOSSIP_HASH_SIZE];
    int fits;

    switch (bytes->data[0]) {
    case GOSSIP_SIGNED_CERTIFICATE:
        fits = certificate_fits(checking, bytes);
        break;
    case GOSSIP_SIGNED_EVICTION:
        fits = eviction_fits(checking, bytes);
        break;
    case GOSSIP_SIGNED_PROOF:
        fits = proof_fits(checking, bytes);
        break;
    case GOSSIP_SIGNED_RENEWAL:
        fits = take_renewal(checking, bytes);
        break;
    default:
        return archive_fault(&checking->reader, "the record is of a type that is not known");
    }
    if (fits < 0)
        return fits;
    if (!fits)
        return archive_fault(&checking->reader, "the record's signature does not fit");
    record_id(checking->crypto, bytes->data, bytes->size, id);
    if (records_find(&checking->records, id) != nullptr)
        return archive_fault(&checking->reader, "the record is there twice");
    checking->reader.told->records++;
    return records_add(&checking->records, checking->crypto, bytes->data, bytes->size, &record);
}

static bool proof_vouches(struct checking *checking, const struct signed_record *record,
                          const struct chain_owner *owner, const struct chain *chain,
                          const uint8_t *link)
{
    uint8_t next[GOSSIP_HASH_SIZE];
    const uint8_t *hash = chain->hash;
    struct proof proof;
    uint64_t cut;

    if (!record_proof(checking->crypto, record, &proof) ||
        !proof_verify(checking->crypto, checking->cluster, &proof, &cut) ||
        memcmp(proof.key, owner->key, GOSSIP_KEY_SIZE) != 0 ||
        memcmp(proof.epoch, owner->epoch, GOSSIP_EPOCH_SIZE) != 0 || cut != chain->seq + 1)
        return false;
    if (link != nullptr) {
        event_hash(checking->crypto, owner, cut, chain->hash, (uint32_t)get_fixed(link, 4),
                   link + 4, next);
        hash = next;
    }
    return (cut == proof.seq) == (link == nullptr) &&
           (memcmp(proof.a.previous, hash, GOSSIP_HASH_SIZE) == 0 ||
            memcmp(proof.b.previous, hash, GOSSIP_HASH_SIZE) == 0);
}

static bool eviction_vouches(struct checking *checking, const struct signed_record *record,
                             const struct chain_owner *owner, const struct chain *chain)
{
    struct eviction eviction;

    if (!record_eviction(checking->crypto, record, &eviction) ||
        memcmp(eviction.key, owner->key, GOSSIP_KEY_SIZE) != 0)
        return false;
    for (size_t i = 0; i < eviction.last_count; i++)
        if (memcmp(eviction.last[i].epoch, owner->epoch, GOSSIP_EPOCH_SIZE) == 0)
            return eviction.last[i].seq == chain->seq &&
                   memcmp(eviction.last[i].hash, chain->hash, GOSSIP_HASH_SIZE) == 0;
    return false;
}

/* Whether a record vouches for the last event before a cut. Then this event needs no seal. */
static bool cut_vouches(struct checking *checking, const struct chain_owner *owner,
                        const struct chain *chain, const uint8_t *link)
{
    for (size_t i = 0; i < checking->records.count; i++) {
        const struct signed_record *record = checking->records.items[i];

        if (record->type == GOSSIP_SIGNED_PROOF &&
            proof_vouches(checking, record, owner, chain, link))
            return true;
        if (record->type == GOSSIP_SIGNED_EVICTION && link == nullptr &&
            eviction_vouches(checking, record, owner, chain))
            return true;
    }
    return false;
}

/* Whether a witness shows how the chain goes on to a seal. Then the event at chain needs none. */
static bool witness_vouches(struct checking *checking, const struct chain_owner *owner,
                            const struct chain *chain, const struct wire_bytes *witness)
{
    struct proof_half half;
    uint8_t hash[GOSSIP_HASH_SIZE];

    return proof_half_read(checking->crypto, witness->data, witness->size, &half) &&
           proof_half_verify(checking->crypto, checking->cluster, &half, hash) &&
           proof_half_follows(&half, owner, chain);
}

/* An author may have no events only if an eviction cuts it at its first event. */
static int check_author(struct checking *checking, const struct archive_run *author)
{
    for (size_t i = 0; i < checking->records.count; i++) {
        const struct signed_record *record = checking->records.items[i];
        struct eviction eviction;

        if (record_eviction(checking->crypto, record, &eviction) &&
            memcmp(eviction.key, author->key, GOSSIP_KEY_SIZE) == 0 &&
            eviction_cut(&eviction, author->epoch) == 1)
            return GOSSIP_OK;
    }
    return archive_fault(&checking->reader, "an author has no events, and no eviction says so");
}

/* Finds the author of a run. Adds a new author if the archive has shown a certificate of its
 * key. */
static int find_author(struct checking *checking, const struct archive_run *run,
                       struct author **ret_author)
{
    struct certificate certificate;
    uint8_t id[GOSSIP_ID_SIZE];
    int error;

    author_id(checking->crypto, run->key, run->epoch, id);
    *ret_author = authors_get(&checking->authors, id);
    if (*ret_author != nullptr)
        return GOSSIP_OK;
    if (!find_certificate(checking, run->key, 0, &certificate))
        return archive_fault(&checking->reader, "its author's certificate is not there");
    error = authors_add_new(&checking->authors, checking->crypto, run->key, run->epoch);
    if (error < 0)
        return error;
    checking->reader.told->authors++;
    *ret_author = authors_get(&checking->authors, id);
    return GOSSIP_OK;
}

static int check_run(struct checking *checking, const struct archive_run *run)
{
    struct reader stream = {run->stream.data, run->stream.size, 0, false};
    struct chain_owner owner = {checking->cluster, run->key, run->epoch};
    struct author *author;
    struct chain *chain;
    bool vouched;
    int error = find_author(checking, run, &author);

    if (author == nullptr)
        return error;
    chain = &author->tail;
    if (run->first != chain->seq + 1)
        return archive_fault(&checking->reader, "events %llu to %llu come after %llu",
                             (unsigned long long)run->first, (unsigned long long)run->last,
                             (unsigned long long)chain->seq);
    if (memcmp(run->previous, chain->hash, GOSSIP_HASH_SIZE) != 0)
        return archive_fault(&checking->reader, "event %llu does not follow the one before",
                             (unsigned long long)run->first);
    for (uint64_t seq = run->first; seq <= run->last; seq++) {
        size_t size;
        const uint8_t *body = stream_read_body(&stream, &size);
        struct frame frame;

        if (body == nullptr || !frame_read(body, size, &frame))
            return archive_fault(&checking->reader, "event %llu is none", (unsigned long long)seq);
        if (chain_advance(chain, checking->crypto, &owner, body, size, &frame) && seq != run->last)
            return archive_fault(&checking->reader, "event %llu must bear a seal and does not",
                                 (unsigned long long)seq);
    }
    if (stream.offset != stream.size)
        return archive_fault(&checking->reader, "there is more than events %llu to %llu",
                             (unsigned long long)run->first, (unsigned long long)run->last);
    if (run->seal != nullptr)
        vouched = seal_verify(checking->crypto, chain->hash, run->key, run->seal);
    else if (run->witness.data != nullptr)
        vouched = witness_vouches(checking, &owner, chain, &run->witness);
    else
        vouched = cut_vouches(checking, &owner, chain, run->link);
    if (!vouched)
        return archive_fault(
            &checking->reader,
            "the seal of event %llu does not fit, so no signature covers events %llu to %llu",
            (unsigned long long)run->last, (unsigned long long)run->first,
            (unsigned long long)run->last);
    checking->reader.told->events += run->last - run->first + 1;
    return GOSSIP_OK;
}

/* Where the records cut an author; 0: nowhere. */
static uint64_t find_cut(struct checking *checking, const struct gossip_author_record *author)
{
    uint64_t least = 0;
    const struct signed_record *record;
    size_t place = 0;

    while ((record = records_next_about(&checking->records, 0, author->key, &place)) != nullptr) {
        struct eviction eviction;
        struct proof proof;
        uint64_t cut = 0;

        if (record_eviction(checking->crypto, record, &eviction) &&
            memcmp(eviction.key, author->key, GOSSIP_KEY_SIZE) == 0)
            cut = eviction_cut(&eviction, author->epoch);
        else if (!record_proof(checking->crypto, record, &proof) ||
                 memcmp(proof.key, author->key, GOSSIP_KEY_SIZE) != 0 ||
                 memcmp(proof.epoch, author->epoch, GOSSIP_EPOCH_SIZE) != 0 ||
                 !proof_verify(checking->crypto, checking->cluster, &proof, &cut))
            continue;
        if (cut != 0 && (least == 0 || cut < least))
            least = cut;
    }
    return least;
}

/* An event behind a cut may have nothing left that proves it. It does not count either. */
static bool excerpt_fits(struct checking *checking, const struct author *author,
                         const struct excerpt *excerpt)
{
    struct chain_owner owner = {checking->cluster, author->stored.key, author->stored.epoch};
    struct chain end = {.seq = author->stored.cut - 1};
    uint64_t count = end.seq - excerpt->seq;

    if (excerpt->seal != nullptr)
        return proven_check(&checking->proven, checking->crypto, &owner, excerpt);
    if (author_is_contested(author, excerpt->seq))
        return true;
    return author->stored.cut != 0 &&
           excerpt_follow(checking->crypto, &owner, excerpt, count, end.hash) &&
           (cut_vouches(checking, &owner, &end, nullptr) ||
            (count < excerpt->link_count &&
             cut_vouches(checking, &owner, &end, excerpt->links + count * PROOF_LINK_SIZE)));
}

static bool start_fits(struct checking *checking, const struct author *author,
                       const struct page_author *shown)
{
    uint8_t hash[GOSSIP_HASH_SIZE] = {};

    if (shown->last.seq == 0)
        return author->stored.cut != 0;
    for (size_t i = 0; i < shown->mention_count; i++)
        mentions_hash_add(checking->crypto, hash, shown->mentions + i * PAGE_MENTION_SIZE);
    return memcmp(hash, shown->last.mentions_hash, sizeof(hash)) == 0 &&
           memcmp(author->stored.id, shown->last.author, GOSSIP_ID_SIZE) == 0 &&
           excerpt_fits(checking, author, &shown->last);
}

/* Most contexts have the same entries. */
static int note_context(struct checking *checking, const struct page_author *shown)
{
    constexpr int PLACES = 1 << 20;
    struct writer *all = &checking->contexts;

    if (checking->noted == nullptr && all->size > PLACES)
        checking->noted = calloc(PLACES, sizeof(*checking->noted));
    for (size_t i = 0; i < shown->mention_count; i++) {
        const uint8_t *entry = shown->mentions + i * PAGE_MENTION_SIZE;

        if (checking->noted != nullptr) {
            size_t *at =
                &checking->noted[(get_fixed(entry, 4) + entry[PAGE_MENTION_SIZE - 1]) % PLACES];

            if (*at < all->size && memcmp(all->data + *at, entry, PAGE_MENTION_SIZE) == 0)
                continue;
            *at = all->size;
        }
        append_bytes(all, entry, PAGE_MENTION_SIZE);
    }
    return all->failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

static int check_start(struct checking *checking, const struct archive_block *block)
{
    size_t count = checking->authors.count;
    struct page_author shown;
    struct author *author;
    int error;

    if (!page_read_author(&block->item, &shown))
        return archive_fault(&checking->reader, "the author at the floor cannot be read");
    error = find_author(checking, &(struct archive_run){.key = shown.key, .epoch = shown.epoch},
                        &author);
    if (author == nullptr)
        return error;
    if (author->stored.number != count ||
        (block->kind == ARCHIVE_FLOOR && checking->authors.by_id[count] != count))
        return archive_fault(&checking->reader, "the author at the floor is out of order");
    author->stored.cut = find_cut(checking, &author->stored);
    if (!start_fits(checking, author, &shown))
        return archive_fault(&checking->reader, "nothing proves the author's event at the floor");
    if (shown.last.seq == 0)
        return GOSSIP_OK;
    author->tail = page_author_chain(&shown);
    checking->floor.events += shown.last.seq;
    return block->kind == ARCHIVE_FLOOR ? note_context(checking, &shown) : GOSSIP_OK;
}

static int check_contexts(struct checking *checking)
{
    for (size_t at = 0; at < checking->contexts.size; at += PAGE_MENTION_SIZE) {
        const struct author *author = authors_get(&checking->authors, checking->contexts.data + at);
        uint64_t seq = get_fixed(checking->contexts.data + at + GOSSIP_ID_SIZE, 8);

        if (author == nullptr || seq == 0 || seq > GOSSIP_COUNTER_MAX ||
            (author_is_contested(author, seq) ? author->stored.cut - 1 : seq) > author->tail.seq)
            return archive_fault(&checking->reader, "the floor depends on events above it");
    }
    checking->contexts.size = 0;
    return GOSSIP_OK;
}

static int check_kept(struct checking *checking, const struct page_item *item)
{
    const struct author *author;
    struct excerpt excerpt;
    struct place place;

    if (!page_read_kept(item, &excerpt, &place) || place_compare(&place, &checking->place) <= 0)
        return archive_fault(&checking->reader, "the value cannot be read, or is out of order");
    checking->place = place;
    author = authors_get(&checking->authors, excerpt.author);
    if (author == nullptr ||
        (excerpt.seq > author->tail.seq && !author_is_contested(author, excerpt.seq)))
        return archive_fault(&checking->reader, "the value is not below the floor");
    if (!excerpt_fits(checking, author, &excerpt))
        return archive_fault(&checking->reader, "the seal of the value does not fit");
    checking->floor.kept++;
    return GOSSIP_OK;
}

static int check_block(struct checking *checking, const struct archive_block *block)
{
    if (block->kind == ARCHIVE_RECORD)
        return check_record(checking, &block->record);
    if (block->kind == ARCHIVE_FLOOR)
        return block->item.kind == PAGE_AUTHOR ? check_start(checking, block)
                                               : check_kept(checking, &block->item);
    if (check_contexts(checking) < 0)
        return GOSSIP_ERR_DAMAGED;
    if (block->kind == ARCHIVE_START)
        return check_start(checking, block);
    return block->kind == ARCHIVE_AUTHOR ? check_author(checking, &block->run)
                                         : check_run(checking, &block->run);
}

static int check_signer(struct checking *checking)
{
    struct certificate certificate;

    if (!find_certificate(checking, checking->reader.signer, 0, &certificate))
        return archive_fault(&checking->reader, "its exporter's certificate is not there");
    memcpy(checking->floor.signer_name, certificate.name, sizeof(certificate.name));
    memcpy(checking->floor.signer, certificate.key, GOSSIP_KEY_SIZE);
    checking->floor.has_all_authors = checking->reader.has_all_authors;
    return GOSSIP_OK;
}

int gossip_archive_check(gossip_archive_read *read, void *context,
                         struct gossip_archive *ret_archive)
{
    struct gossip_archive_floor floor = {.size = sizeof(floor)};

    return gossip_archive_check_floor(read, context, ret_archive, &floor);
}

int gossip_archive_check_floor(gossip_archive_read *read, void *context,
                               struct gossip_archive *ret_archive,
                               struct gossip_archive_floor *ret_floor)
{
    struct gossip_archive unwanted;
    struct checking *checking;
    struct archive_block block;
    int result;

    if (ret_floor != nullptr && ret_floor->size < ARCHIVE_FLOOR_LEAST)
        return GOSSIP_ERR_INVALID;
    if (ret_archive == nullptr)
        ret_archive = &unwanted;
    checking = calloc(1, sizeof(*checking));
    if (checking == nullptr)
        return GOSSIP_ERR_NOMEM;
    checking->crypto = gossip_crypto_sodium();
    checking->cluster = ret_archive->cluster;
    checking->keyring = (struct keyring){.cluster = checking->cluster};
    result = archive_open(&checking->reader, checking->crypto, read, context, ret_archive);
    while (result >= 0 && (result = archive_next(&checking->reader, &block)) == 1)
        result = check_block(checking, &block);
    if (result >= 0)
        result = check_contexts(checking);
    if (result >= 0 && checking->reader.is_signed)
        result = check_signer(checking);
    archive_floor_show(checking->floor, ret_floor);
    free(checking->contexts.data);
    free(checking->noted);
    proven_clear(&checking->proven);
    archive_close(&checking->reader);
    keyring_clear(&checking->keyring);
    records_clear(&checking->records);
    authors_clear(&checking->authors);
    free(checking);
    return result;
}
