#include "cmd/verbs/parts/kept_members.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/client/files.h"
#include "cmd/verbs/common/recover_files.h"
#include "gossip/format/identity.h"
#include "gossip/library/host.h"

static int note_record(void *context, const struct gossip_record *record)
{
    const struct gossip_signed_record *found = &record->as.signed_record;
    struct kept_members *kept = context;

    if (record->kind == GOSSIP_RECORD_PEER)
        text_add_bytes(&kept->peers, &record->as.peer, sizeof(record->as.peer));
    if (record->kind == GOSSIP_RECORD_SIGNED && found->size > 0 &&
        (found->bytes[0] == GOSSIP_SIGNED_CERTIFICATE ||
         found->bytes[0] == GOSSIP_SIGNED_EVICTION || found->bytes[0] == GOSSIP_SIGNED_RENEWAL)) {
        text_add_bytes(&kept->records, &found->size, sizeof(found->size));
        text_add_bytes(&kept->records, found->bytes, found->size);
    }
    return record->kind == GOSSIP_RECORD_EVENT; /* Events come last. */
}

void kept_members_read(const struct directory *directory, struct kept_members *ret_kept)
{
    char fault[512] = "";
    enum exit_code code;
    int error = GOSSIP_OK;

    complain_into(fault, sizeof(fault));
    code = aside_copy(directory, true);
    complain_into(nullptr, 0);
    if (code == EXIT_OK)
        error = gossip_sqlite_salvage(directory_path(directory, ASIDE_SALVAGE).text, note_record,
                                      ret_kept, &(struct gossip_salvaged){});
    if (ret_kept->records.failed || ret_kept->peers.failed)
        error = GOSSIP_ERR_NOMEM;
    if (code != EXIT_OK || error < 0)
        complain("restore: the node will know only the members of the backup, because the old "
                 "store cannot be read: %s",
                 code != EXIT_OK ? fault : gossip_strerror(error));
}

static bool next_record(const struct text *records, size_t *at, struct gossip_signed *ret_record)
{
    if (records->failed || *at == records->size)
        return false;
    memcpy(&ret_record->size, records->data + *at, sizeof(ret_record->size));
    ret_record->bytes = (const uint8_t *)records->data + *at + sizeof(ret_record->size);
    *at += sizeof(ret_record->size) + ret_record->size;
    return true;
}

static bool knows(struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE])
{
    struct gossip_peer peer;

    for (size_t i = 0; host_peer(gossip, i, &peer) == GOSSIP_OK; i++) {
        if (memcmp(peer.key, key, GOSSIP_KEY_SIZE) == 0)
            return true;
    }
    return false;
}

static bool lacks_member(const struct files *files, const struct text *records)
{
    struct certificate certificate;
    struct gossip_signed record;

    for (size_t at = 0; next_record(records, &at, &record);) {
        if (certificate_read(gossip_crypto_sodium(), record.bytes, record.size, &certificate) &&
            !identity_had_key(files->identity, certificate.key) &&
            !knows(files->gossip, certificate.key))
            return true;
    }
    return false;
}

/* A record may need a later one, such as its issuer's certificate. So this goes round until none is
 * new. */
static int give_records(struct gossip *gossip, const struct text *records)
{
    struct gossip_signed record;
    bool has_news = true;
    int error = GOSSIP_OK;

    while (has_news && error >= 0) {
        has_news = false;
        for (size_t at = 0; error >= 0 && next_record(records, &at, &record);) {
            uint8_t id[GOSSIP_HASH_SIZE];

            record_id(gossip_crypto_sodium(), record.bytes, record.size, id);
            if (host_record(gossip, id).size > 0)
                continue;
            error = host_take_record(gossip, record);
            has_news |= host_record(gossip, id).size > 0;
            if (error == GOSSIP_OK)
                error = host_save(gossip);
            else if (error == GOSSIP_ERR_EXISTS || error == GOSSIP_ERR_FORGED ||
                     error == GOSSIP_ERR_LIMIT)
                error = GOSSIP_OK;
        }
    }
    return error;
}

static int give_peers(const struct files *files, const struct text *peers)
{
    struct gossip_record record = {.kind = GOSSIP_RECORD_PEER};
    int error = GOSSIP_OK;

    for (size_t at = 0; !peers->failed && at < peers->size && error >= 0;
         at += sizeof(record.as.peer)) {
        memcpy(&record.as.peer, peers->data + at, sizeof(record.as.peer));
        if (knows(files->gossip, record.as.peer.key))
            error = files->store->ops->save(files->store, &record, 1);
    }
    return error;
}

enum exit_code kept_members_give(const struct directory *directory, const struct kept_members *kept)
{
    struct files files = {};
    enum exit_code code = kept->records.size > 0 ? files_open(directory, nullptr, &files) : EXIT_OK;
    int error = GOSSIP_OK;

    if (code == EXIT_OK && files.gossip && lacks_member(&files, &kept->records)) {
        error = give_records(files.gossip, &kept->records);
        if (error >= 0)
            error = give_peers(&files, &kept->peers);
    }
    if (error < 0)
        complain(
            "restore: the backup is the node's store now, but lacks members that the old store "
            "knew: %s; start the node with --join",
            gossip_strerror(error));
    files_close(&files);
    return code != EXIT_OK ? code : exit_for(error);
}

void kept_members_clear(struct kept_members *kept)
{
    text_clear(&kept->records);
    text_clear(&kept->peers);
}
