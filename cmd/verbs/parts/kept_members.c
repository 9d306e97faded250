#include "cmd/verbs/parts/kept_members.h"

#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/verbs/client/files.h"
#include "cmd/verbs/common/recover_files.h"
#include "gossip/format/frame.h"
#include "gossip/format/identity.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/library/lifecycle.h"
#include "gossip/library/read.h"
#include "gossip/library/reads/lacking.h"

constexpr size_t AUTHORS_MOST = 1 << 20; /* A higher number is damage. */

struct kept_author {
    uint8_t key[GOSSIP_KEY_SIZE];
    bool has_left;
};

static struct kept_author *find_author(const struct kept_members *kept, size_t number)
{
    return !kept->authors.failed && number < kept->authors.size / sizeof(struct kept_author)
               ? (struct kept_author *)kept->authors.data + number
               : nullptr;
}

static void note_author(struct kept_members *kept, const struct gossip_author_record *record)
{
    while (record->number < AUTHORS_MOST && !kept->authors.failed &&
           !find_author(kept, record->number))
        text_add_bytes(&kept->authors, &(struct kept_author){}, sizeof(struct kept_author));
    if (find_author(kept, record->number))
        memcpy(find_author(kept, record->number)->key, record->key, GOSSIP_KEY_SIZE);
}

static void note_event(struct kept_members *kept, const struct gossip_event_record *event)
{
    struct kept_author *author = find_author(kept, event->author);
    struct frame frame;

    if (author && frame_read(event->body, event->body_size, &frame))
        author->has_left = frame.kind == GOSSIP_EVENT_LEAVE;
}

/* The event that says so is not kept, so the node would wait for such a member. */
static bool has_left(const struct kept_members *kept, struct gossip_signed record)
{
    struct certificate certificate;
    const struct kept_author *author;

    if (!certificate_read(gossip_crypto_sodium(), record.bytes, record.size, &certificate))
        return false;
    for (size_t i = 0; (author = find_author(kept, i)) != nullptr; i++) {
        if (author->has_left && memcmp(author->key, certificate.key, GOSSIP_KEY_SIZE) == 0)
            return true;
    }
    return false;
}

static int note_record(void *context, const struct gossip_record *record)
{
    const struct gossip_signed_record *found = &record->as.signed_record;
    struct kept_members *kept = context;

    if (record->kind == GOSSIP_RECORD_AUTHOR)
        note_author(kept, &record->as.author);
    if (record->kind == GOSSIP_RECORD_EVENT)
        note_event(kept, &record->as.event);
    if (record->kind == GOSSIP_RECORD_PEER)
        text_add_bytes(&kept->peers, &record->as.peer, sizeof(record->as.peer));
    if (record->kind == GOSSIP_RECORD_SIGNED && found->size > 0 &&
        (found->bytes[0] == GOSSIP_SIGNED_CERTIFICATE ||
         found->bytes[0] == GOSSIP_SIGNED_EVICTION || found->bytes[0] == GOSSIP_SIGNED_RENEWAL)) {
        text_add_bytes(&kept->records, &found->size, sizeof(found->size));
        text_add_bytes(&kept->records, found->bytes, found->size);
    }
    return GOSSIP_OK;
}

void kept_members_read(const struct directory *directory, struct kept_members *ret_kept)
{
    enum exit_code code;
    int error = GOSSIP_OK;

    code = aside_copy(directory, true, &ret_kept->fault);
    if (code == EXIT_OK)
        error = gossip_sqlite_salvage(directory_path(directory, ASIDE_SALVAGE).text, note_record,
                                      ret_kept, &(struct gossip_salvaged){});
    if (ret_kept->records.failed || ret_kept->peers.failed || ret_kept->authors.failed)
        error = GOSSIP_ERR_NOMEM;
    if (code == EXIT_OK && error < 0)
        explanation_set(&ret_kept->fault, "%s", gossip_strerror(error));
}

static bool next_record(const struct text *records, size_t *at, struct gossip_signed *ret_record)
{
    if (records->failed || *at == records->size)
        return false;
    *ret_record =
        (struct gossip_signed){.type = GOSSIP_SIGNED_CERTIFICATE}; /* Only its bytes count. */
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

static bool lacks_member(const struct files *files, const struct kept_members *kept)
{
    struct certificate certificate;
    struct gossip_signed record;

    for (size_t at = 0; next_record(&kept->records, &at, &record);) {
        if (certificate_read(gossip_crypto_sodium(), record.bytes, record.size, &certificate) &&
            !has_left(kept, record) && !identity_had_key(files->identity, certificate.key) &&
            !knows(files->gossip, certificate.key))
            return true;
    }
    return false;
}

/* A record may need a later one, such as its issuer's certificate. So this goes round until none is
 * new. */
static int give_records(struct gossip *gossip, const struct kept_members *kept)
{
    struct gossip_signed record;
    bool has_news = true;
    int error = GOSSIP_OK;

    while (has_news && error >= 0) {
        has_news = false;
        for (size_t at = 0; error >= 0 && next_record(&kept->records, &at, &record);) {
            uint8_t id[GOSSIP_HASH_SIZE];

            record_id(gossip_crypto_sodium(), record.bytes, record.size, id);
            if (host_record(gossip, id).size > 0 || has_left(kept, record))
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
    enum exit_code code = kept->records.size > 0 ? files_open(directory, &files) : EXIT_OK;
    int error = GOSSIP_OK;

    if (*kept->fault.text)
        complain("restore: the node may know only the members of the backup, because the old store "
                 "cannot be read: %s",
                 kept->fault.text);
    if (code == EXIT_OK && files.gossip && lacks_member(&files, kept)) {
        /* Else the next start would take it for a node that has met these members. */
        if (host_lacks_stage(files.gossip) || host_has_never_had_values(files.gossip))
            error = host_note_joiner(files.gossip, true);
        if (error >= 0)
            error = give_records(files.gossip, kept);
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
    text_clear(&kept->authors);
}
