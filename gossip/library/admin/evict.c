#include "gossip/library/admin/evict.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/format/eviction.h"
#include "gossip/format/identity.h"
#include "gossip/history/branch.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/library/handle.h"
#include "gossip/members/cuts.h"
#include "gossip/members/members.h"
#include "gossip/members/renewals.h"
#include "gossip/members/revocations.h"
#include "gossip/members/standing.h"
#include "gossip/membership.h"
#include "gossip/state/museum.h"
#include "gossip/state/outbox.h"

/* What an eviction leaves of its key. There is room for all authors and records. */
struct remains {
    struct eviction_last *last;
    size_t count;
};

static bool has_epoch(const struct remains *remains, const uint8_t *epoch)
{
    for (size_t i = 0; i < remains->count; i++) {
        if (memcmp(remains->last[i].epoch, epoch, GOSSIP_EPOCH_SIZE) == 0)
            return true;
    }
    return false;
}

struct sealed {
    struct eviction_last last; /* seq 0: none was found. */
};

static int note_sealed(void *context, const struct gossip_record *record)
{
    struct sealed *sealed = context;

    if (record->as.event.seal == nullptr)
        return 0;
    sealed->last.seq = record->as.event.seq;
    memcpy(sealed->last.hash, record->as.event.hash, GOSSIP_HASH_SIZE);
    return 0;
}

/* Adds the last event of an author that has a seal and counts here. If that is pruned, adds the
 * event at the floor: the eviction vouches for it, and a cut below it stays. */
static int add_author(struct gossip_node *node, const struct author *author,
                      struct remains *remains)
{
    uint64_t have = author_have(author);
    uint64_t first = have > GOSSIP_SEAL_EVERY ? have - GOSSIP_SEAL_EVERY + 1 : 1;
    struct sealed sealed = {.last.seq = 0};
    int error;

    if (have == 0)
        return GOSSIP_OK;
    if (author->base != nullptr) {
        sealed.last.seq = author->stored.floor;
        memcpy(sealed.last.hash, author->base->chain.hash, GOSSIP_HASH_SIZE);
    }
    error = events_read(&node->contexts, author->stored.number, first, have, note_sealed, &sealed);
    if (error < 0 || sealed.last.seq == 0)
        return error < 0 ? error : GOSSIP_OK;
    memcpy(sealed.last.epoch, author->stored.epoch, GOSSIP_EPOCH_SIZE);
    remains->last[remains->count++] = sealed.last;
    return GOSSIP_OK;
}

/* Adds event seq of an author. It needs no seal, because the eviction vouches for it. */
static int add_event(struct gossip_node *node, const struct author *author, uint64_t seq,
                     struct remains *remains)
{
    struct eviction_last last = {.seq = seq};
    int found = 1;

    if (seq == 0)
        return GOSSIP_OK;
    if (seq == author_have(author))
        memcpy(last.hash, author_head(author), GOSSIP_HASH_SIZE);
    else
        found = branch_hash(node, author->stored.number, seq, last.hash);
    if (found <= 0)
        return found < 0 ? found : GOSSIP_ERR_DAMAGED;
    memcpy(last.epoch, author->stored.epoch, GOSSIP_EPOCH_SIZE);
    remains->last[remains->count++] = last;
    return GOSSIP_OK;
}

/* Adds the certificates of members that the evicted one has admitted, so that these members stay.
 * Each certificate looks like the last event of an epoch. */
static void add_admitted(const struct gossip_node *node, const uint8_t *key,
                         struct remains *remains)
{
    for (size_t i = 0; i < node->records.count; i++) {
        const struct signed_record *record = node->records.items[i];
        struct eviction_last last = {.seq = GOSSIP_COUNTER_MAX};
        struct certificate certificate;

        if (!record_certificate(node->crypto, record, &certificate) || !certificate.has_issuer ||
            memcmp(certificate.issuer, key, GOSSIP_KEY_SIZE) != 0 ||
            standing_is_void(node, &certificate))
            continue;
        memcpy(last.epoch, certificate.id, GOSSIP_EPOCH_SIZE);
        memcpy(last.hash, certificate.id, GOSSIP_HASH_SIZE);
        if (!has_epoch(remains, last.epoch))
            remains->last[remains->count++] = last;
    }
}

static int compare_epochs(const void *a, const void *b)
{
    const struct eviction_last *x = a;
    const struct eviction_last *y = b;

    return memcmp(x->epoch, y->epoch, GOSSIP_EPOCH_SIZE);
}

/* *ret_is_news: whether a new eviction would change anything. It would if the key is not evicted
 * yet, or if this node lacks events that earlier evictions have left: these events are then
 * lost. kept has the events that are to stay; NULL: all. */
static int find_remains(struct gossip_node *node, const uint8_t *key,
                        const struct gossip_vclock *kept, struct remains *ret_remains,
                        bool *ret_is_news)
{
    *ret_is_news = kept != nullptr || !cuts_key_is_evicted(node, key);
    ret_remains->last =
        calloc(node->authors.count + node->records.count + 1, sizeof(*ret_remains->last));
    if (ret_remains->last == nullptr)
        return GOSSIP_ERR_NOMEM;
    for (size_t i = 0; i < node->authors.count; i++) {
        const struct author *author = node->authors.items[i];
        int error;

        if (memcmp(author->stored.key, key, GOSSIP_KEY_SIZE) != 0)
            continue;
        *ret_is_news |= author_have(author) + 1 < author->stored.cut;
        error = kept == nullptr
                    ? add_author(node, author, ret_remains)
                    : add_event(node, author, gossip_vclock_get(kept, (uint32_t)i), ret_remains);
        if (error < 0)
            return error;
    }
    add_admitted(node, key, ret_remains);
    qsort(ret_remains->last, ret_remains->count, sizeof(*ret_remains->last), compare_epochs);
    return GOSSIP_OK;
}

/* victim is a member that is to be removed, or NULL for any that expires. */
static int check_right(const struct gossip_node *node, const struct gossip_cluster *cluster,
                       bool is_removal, const struct certificate *victim)
{
    const struct certificate *own = &node->identity->certificate;

    if (node->has_left)
        return GOSSIP_ERR_LEFT;
    if (cluster != nullptr)
        return renewals_check(node, cluster);
    if (node->standing.end != nullptr)
        return GOSSIP_ERR_EVICTED;
    return certificate_may_evict(own) ||
                   (!own->has_issuer && (own->rights & GOSSIP_RIGHT_EVICT) != 0 && is_removal &&
                    (victim == nullptr || rights_expiry_ms(victim->rights) != 0))
               ? GOSSIP_OK
               : GOSSIP_ERR_PERMISSION;
}

static int check(const struct gossip *gossip, const uint8_t *key,
                 const struct gossip_cluster *cluster, bool is_removal)
{
    const struct certificate *victim = nullptr;
    int error = check_reserve(gossip);

    if (error >= 0 && key != nullptr)
        victim = members_certificate(gossip->node, key);
    if (error >= 0)
        error = check_right(gossip->node, cluster, is_removal, victim);
    return error >= 0 && key != nullptr && victim == nullptr ? GOSSIP_ERR_NOT_FOUND : error;
}

int remove_check(const struct gossip *gossip, const uint8_t *key,
                 const struct gossip_cluster *cluster)
{
    return check(gossip, key, cluster, true);
}

int evict_check(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE],
                const struct gossip_cluster *cluster)
{
    return check_reserve(gossip) >= 0 && !node_keeps_events(gossip->node)
               ? GOSSIP_ERR_OBSERVER
               : check(gossip, key, cluster, false);
}

static int take_own(struct gossip *gossip, const struct eviction *eviction)
{
    int error = own_records_take(gossip, eviction->bytes, eviction->size);

    return error < 0 ? error : own_records_note_revocation(gossip, eviction->id);
}

static struct signer signer_of(const struct gossip *gossip, const struct gossip_cluster *cluster)
{
    return cluster != nullptr ? cluster_signer(cluster) : identity_signer(gossip->node->identity);
}

static int take_parts(struct gossip *gossip, const uint8_t *key, const struct remains *remains,
                      const struct gossip_cluster *cluster)
{
    struct signer signer = signer_of(gossip, cluster);
    int result = cluster != nullptr ? own_records_take_cluster(gossip, cluster) : GOSSIP_OK;
    bool is_new = false;
    size_t next = 0;

    if (result < 0)
        return result;
    do {
        struct eviction part;

        next = eviction_make_part(gossip->node->crypto, &signer, key, remains->last, remains->count,
                                  next, &part);
        result = take_own(gossip, &part);
        is_new = is_new || result >= 0;
    } while (next < remains->count && (result >= 0 || result == GOSSIP_ERR_EXISTS));
    return result == GOSSIP_ERR_EXISTS && is_new ? GOSSIP_OK : result;
}

static int evict(struct gossip *gossip, const uint8_t *key, const struct gossip_vclock *kept,
                 const struct gossip_cluster *cluster)
{
    struct remains remains = {};
    bool is_news = false;
    /* A cut may release held events, and their stamps are held against the wall clock. */
    int error = handle_step_time(gossip);

    if (error >= 0)
        error = find_remains(gossip->node, key, kept, &remains, &is_news);
    if (error >= 0)
        error = is_news ? take_parts(gossip, key, &remains, cluster) : GOSSIP_ERR_EXISTS;
    free(remains.last);
    return error;
}

int gossip_evict(struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE],
                 const struct gossip_cluster *cluster)
{
    int error = evict_check(gossip, key, cluster);

    return error < 0 ? error : evict(gossip, key, nullptr, cluster);
}

int evict_foresee(struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE], struct gossip_dot last,
                  struct gossip_vclock *clock)
{
    struct gossip_node *node = gossip->node;
    const struct gossip_vclock *seen = &(struct gossip_vclock){};
    int error = gossip_vclock_copy(clock, &node->have);

    if (error >= 0 && last.seq > 0) {
        if (!gossip_vclock_covers_dot(&node->have, last.author, last.seq))
            return GOSSIP_ERR_NOT_FOUND;
        if (memcmp(node->authors.items[last.author]->stored.key, key, GOSSIP_KEY_SIZE) != 0)
            return GOSSIP_ERR_INVALID;
        error = context_of(&node->contexts, last.author, last.seq, &seen);
    }
    for (uint32_t i = 0; i < node->authors.count && error >= 0; i++) {
        const struct author *author = node->authors.items[i];
        uint64_t seq = i == last.author ? last.seq : gossip_vclock_get(seen, i);

        if (memcmp(author->stored.key, key, GOSSIP_KEY_SIZE) == 0 && seq < author_have(author))
            error =
                seq < author->stored.floor ? GOSSIP_ERR_PRUNED : gossip_vclock_set(clock, i, seq);
    }
    return error;
}

int gossip_evict_after(struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE],
                       struct gossip_dot last, const struct gossip_cluster *cluster)
{
    struct gossip_vclock kept = {};
    int error = evict_check(gossip, key, cluster);

    if (error >= 0)
        error = evict_foresee(gossip, key, last, &kept);
    if (error >= 0)
        error = evict(gossip, key, &kept, cluster);
    gossip_vclock_clear(&kept);
    return error;
}

bool evict_is_only_removed(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE])
{
    return standing_is_named(gossip->node, key) && !cuts_key_is_evicted(gossip->node, key);
}

static int take_removal(struct gossip *gossip, const uint8_t *keys, size_t count,
                        const struct gossip_cluster *cluster)
{
    struct signer signer = signer_of(gossip, cluster);
    int error = cluster != nullptr ? own_records_take_cluster(gossip, cluster) : GOSSIP_OK;
    struct eviction removal;

    eviction_make_removal(gossip->node->crypto, &signer, keys, count, &removal);
    return error < 0 ? error : take_own(gossip, &removal);
}

int gossip_remove(struct gossip *gossip, const uint8_t *keys, size_t count,
                  const struct gossip_cluster *cluster)
{
    uint8_t part[GOSSIP_EVICTION_EPOCHS_MAX * GOSSIP_KEY_SIZE];
    size_t part_count = 0;
    int result = count == 0 ? GOSSIP_ERR_INVALID : GOSSIP_OK;
    bool is_new = false;

    for (size_t i = 0; i < count && result >= 0; i++)
        result = remove_check(gossip, keys + i * GOSSIP_KEY_SIZE, cluster);
    for (size_t i = 0; i < count && result >= 0; i++) {
        const uint8_t *key = keys + i * GOSSIP_KEY_SIZE;

        if (!standing_is_named(gossip->node, key))
            memcpy(part + GOSSIP_KEY_SIZE * part_count++, key, GOSSIP_KEY_SIZE);
        if (part_count == 0 || (part_count < GOSSIP_EVICTION_EPOCHS_MAX && i + 1 < count))
            continue;
        for (size_t j = 0; MUSEUM(REMOVE_CUTS) && j < part_count; j++)
            gossip_evict(gossip, part + GOSSIP_KEY_SIZE * j, cluster);
        result = take_removal(gossip, part, part_count, cluster);
        part_count = 0;
        is_new = true;
    }
    return result >= 0 && !is_new ? GOSSIP_ERR_EXISTS : result;
}

int gossip_alarm_get(const struct gossip *gossip, size_t index, struct gossip_signed *ret_record)
{
    const struct signed_record *record = revocations_alarm(gossip->node, index);

    if (record == nullptr)
        return GOSSIP_ERR_NOT_FOUND;
    if (ret_record != nullptr)
        *ret_record = (struct gossip_signed){record->type, record->id, record->bytes, record->size};
    return GOSSIP_OK;
}

int gossip_alarms_dismiss(struct gossip *gossip, const struct gossip_cluster *cluster)
{
    uint8_t ids[GOSSIP_EVICTION_EPOCHS_MAX * GOSSIP_HASH_SIZE];
    int error = check_writable(gossip);
    int right = error < 0 ? error : check_right(gossip->node, cluster, false, nullptr);

    if (error < 0 || (right < 0 && cluster != nullptr))
        return right;
    for (size_t left = gossip->node->revocations.alarms; left > 0 && error >= 0;) {
        size_t count = 0;

        for (; left > 0 && count < GOSSIP_EVICTION_EPOCHS_MAX && error >= 0; left--) {
            const struct signed_record *record = revocations_alarm(gossip->node, 0);

            memcpy(ids + GOSSIP_HASH_SIZE * count++, record->id, GOSSIP_HASH_SIZE);
            error = own_records_dismiss(gossip, record);
        }
        if (error >= 0 && right >= 0)
            error = take_removal(gossip, ids, count, cluster);
        if (error == GOSSIP_ERR_EXISTS)
            error = GOSSIP_OK;
    }
    return error < 0 ? error : right >= 0;
}

enum gossip_standing gossip_standing(const struct gossip *gossip,
                                     const uint8_t key[GOSSIP_KEY_SIZE])
{
    const struct gossip_node *node = gossip->node;

    if (members_certificate(node, key) == nullptr)
        return GOSSIP_STANDING_UNKNOWN;
    if (standing_is_named(node, key))
        return GOSSIP_STANDING_EVICTED;
    return standing_end(node, key) != nullptr ? GOSSIP_STANDING_ORPHANED : GOSSIP_STANDING_MEMBER;
}
