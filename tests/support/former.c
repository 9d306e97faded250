#include "tests/support/former.h"

#include <stdio.h>
#include <stdlib.h>

#include "gossip/format/archive.h"
#include "gossip/format/eviction.h"
#include "gossip/format/identity.h"

constexpr int LIVE = 20;
constexpr int DAY_MS = 86400000;

struct member {
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t secret[GOSSIP_SECRET_SIZE];
    uint8_t id[GOSSIP_ID_SIZE];
    struct chain chain;
};

struct fleet {
    const struct gossip_cluster *cluster;
    gossip_archive_write *write;
    void *context;
    struct archive_writer archive;
    struct member *members;
    struct member **by_id;
    struct frame_entry *entries;
    size_t count;
    uint64_t ms;
};

static const uint8_t epoch[GOSSIP_EPOCH_SIZE] = {1};

static void flush(struct fleet *fleet, int error)
{
    if (error < 0 || fleet->write(fleet->context, fleet->archive.bytes, fleet->archive.size) < 0)
        abort();
}

static void add_members(struct fleet *fleet)
{
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    struct signer root = cluster_signer(fleet->cluster);
    struct gossip_identity *inviter;
    static struct eviction removal;

    if (gossip_identity_create(fleet->cluster, "inviter", GOSSIP_RIGHT_ADMIT, gossip_system_time(),
                               &inviter) < 0)
        abort();
    flush(fleet, archive_write_record(&fleet->archive, inviter->certificate.bytes,
                                      inviter->certificate.size));
    for (size_t i = 0; i < fleet->count; i++) {
        struct signer signer = {fleet->cluster->key, inviter->key, inviter->secret, 0};
        struct member *member = fleet->by_id[i] = &fleet->members[i];
        struct certificate certificate;
        char name[GOSSIP_SEED_SIZE] = "";

        snprintf(name, sizeof(name), "pod-%zu", i);
        crypto->key_pair((const uint8_t *)name, member->key, member->secret);
        author_id(crypto, member->key, epoch, member->id);
        certificate_make(crypto, &signer, member->key, name, 0, &certificate);
        flush(fleet, archive_write_record(&fleet->archive, certificate.bytes, certificate.size));
    }
    for (size_t i = 0; i <= fleet->count; i++) {
        eviction_make_removal(crypto, &root,
                              i < fleet->count ? fleet->members[i].key : inviter->key, 1, &removal);
        flush(fleet, archive_write_record(&fleet->archive, removal.bytes, removal.size));
    }
    gossip_identity_destroy(inviter);
}

static void add_event(struct fleet *fleet, struct member *member, const struct frame_entry *entries,
                      size_t count, const char *key)
{
    static uint8_t body[GOSSIP_BODY_MAX];
    size_t size = frame_size(GOSSIP_EVENT_APPLICATION, entries, count);
    struct chain before = member->chain;
    uint8_t seal[GOSSIP_SIGNATURE_SIZE];
    struct writer stream = {};
    struct frame frame;

    frame_write(body, fleet->ms++ << 16, GOSSIP_EVENT_APPLICATION, entries, count);
    if (key != nullptr) {
        key_field_write(body + size, key);
        size += key_field_size(key);
    }
    payload_field_write(body + size, "0123456789", 10);
    size += payload_field_size(10);
    if (!frame_read(body, size, &frame) || archive_add_body(&stream, body, size) < 0)
        abort();
    chain_advance(&member->chain, gossip_crypto_sodium(),
                  &(struct chain_owner){fleet->cluster->key, member->key, epoch}, body, size,
                  &frame);
    seal_sign(gossip_crypto_sodium(), member->chain.hash, member->secret, seal);
    flush(fleet, archive_write_run(&fleet->archive,
                                   &(struct archive_run){member->key, epoch, before.seq + 1,
                                                         before.seq + 1, before.hash, seal,
                                                         .stream = {stream.data, stream.size}}));
    free(stream.data);
}

static void add_first(struct fleet *fleet, size_t number)
{
    struct member *member = &fleet->members[number];
    char key[32] = "last";
    size_t count = 0;

    for (size_t i = 0; i < fleet->count; i++) {
        if (count == GOSSIP_CONTEXT_ENTRIES_MAX) {
            add_event(fleet, member, fleet->entries, count, nullptr);
            count = 0;
        }
        if (fleet->by_id[i] < member)
            fleet->entries[count++] =
                (struct frame_entry){0, fleet->by_id[i]->id, fleet->by_id[i]->chain.seq};
    }
    if (number % 10 == 5)
        snprintf(key, sizeof(key), "pod/%zu", number);
    add_event(fleet, member, fleet->entries, count, key);
}

/* It names those that have gone since the member came, and those that have come. */
static void add_last(struct fleet *fleet, struct member *member)
{
    size_t count = 0;

    for (size_t i = 0, mention = 0; i < fleet->count; i++) {
        const struct member *other = fleet->by_id[i];

        mention += other < member;
        if (other < member && member - other < LIVE)
            fleet->entries[count++] = (struct frame_entry){mention, nullptr, other->chain.seq};
    }
    for (size_t i = 0; i < fleet->count; i++) {
        const struct member *other = fleet->by_id[i];

        if (other > member && other - member < LIVE)
            fleet->entries[count++] = (struct frame_entry){0, other->id, other->chain.seq};
    }
    add_event(fleet, member, fleet->entries, count, nullptr);
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp((*(struct member *const *)a)->id, (*(struct member *const *)b)->id,
                  GOSSIP_ID_SIZE);
}

void former_write(const struct gossip_cluster *cluster, size_t count, gossip_archive_write *write,
                  void *context)
{
    struct gossip_time *time = gossip_system_time();
    struct fleet fleet = {cluster,
                          write,
                          context,
                          .members = calloc(count + 1, sizeof(*fleet.members)),
                          .by_id = calloc(count + 1, sizeof(*fleet.by_id)),
                          .entries = calloc(count + 1, sizeof(*fleet.entries)),
                          .count = count,
                          .ms = time->ops->wall_ms(time) - (42 + count / LIVE) * (uint64_t)DAY_MS};

    if (fleet.members == nullptr || fleet.by_id == nullptr || fleet.entries == nullptr)
        abort();
    flush(&fleet, archive_write_header(&fleet.archive, gossip_crypto_sodium(), cluster->key));
    add_members(&fleet);
    qsort(fleet.by_id, count, sizeof(*fleet.by_id), compare_ids);
    for (size_t i = 0; i < count + LIVE; i++, fleet.ms += DAY_MS / LIVE) {
        if (i >= LIVE)
            add_last(&fleet, &fleet.members[i - LIVE]);
        if (i < count)
            add_first(&fleet, i);
    }
    flush(&fleet, archive_write_end(&fleet.archive));
    archive_writer_clear(&fleet.archive);
    free(fleet.members);
    free(fleet.by_id);
    free(fleet.entries);
}
