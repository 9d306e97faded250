/* Answers about files and keys, and errors. */
#include "cmd/server/answers/json.h"

#include "cmd/base/args/rights.h"
#include "cmd/base/json_writer.h"
#include "gossip/format/identity.h"

void json_archive(const struct gossip_archive *archive, const struct gossip_imported *imported,
                  const struct gossip_archive_floor *floor, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_hex(ret_text, "cluster", archive->cluster, GOSSIP_KEY_SIZE);
    json_put_number(ret_text, "authors", archive->authors);
    json_put_number(ret_text, "events", archive->events);
    json_put_number(ret_text, "records", archive->records);
    if (imported) {
        json_put_number(ret_text, "new", imported->events);
        json_put_number(ret_text, "waiting", imported->waiting);
        json_put_number(ret_text, "refused", imported->refused);
    }
    json_put_string(ret_text, "signer", *floor->signer_name ? floor->signer_name : nullptr);
    if (*floor->signer_name) {
        json_put_hex(ret_text, "signer_key", floor->signer, GOSSIP_KEY_SIZE);
        json_put_flag(ret_text, "all_authors", floor->has_all_authors);
    }
    if (floor->events > 0) {
        json_put_number(ret_text, "pruned", floor->events);
        json_put_number(ret_text, "values", floor->kept);
        json_put_number(ret_text, "skipped", floor->skipped);
        json_put_number(ret_text, "removed", floor->removed);
        json_put_number(ret_text, "dropped", floor->dropped);
    }
    json_close(ret_text);
}

void json_recovered(const char *directory, const struct gossip_recovered *recovered,
                    const struct gossip_floor_recovery *floor, uint64_t unreadable,
                    const char *kept, bool cloned, const char *archive, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_string(ret_text, "recovered", directory);
    json_put_number(ret_text, "found", recovered->found);
    json_put_number(ret_text, "events", recovered->events);
    json_put_number(ret_text, "unreadable", unreadable);
    json_put_string(ret_text, "kept", kept);
    json_put_flag(ret_text, "cloned", cloned);
    json_put_number(ret_text, "waiting", recovered->waiting);
    json_put_string(ret_text, "archive", archive);
    if (floor->events + floor->lost + floor->lost_authors > 0) {
        json_put_number(ret_text, "pruned", floor->events);
        json_put_number(ret_text, "values", floor->kept);
        json_put_number(ret_text, "lost_values", floor->lost);
        json_put_number(ret_text, "lost_authors", floor->lost_authors);
    }
    json_close(ret_text);
}

void json_backup(const char *path, bool done, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_string(ret_text, "backup", path);
    json_put_flag(ret_text, "done", done);
    json_close(ret_text);
}

void json_faults(size_t count, const struct faults_stats *stats, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_number(ret_text, "faults", count);
    json_put_number(ret_text, "cut", stats->cut);
    json_put_number(ret_text, "lost", stats->lost);
    json_put_number(ret_text, "duplicated", stats->duplicated);
    json_put_number(ret_text, "delayed", stats->delayed);
    json_put_number(ret_text, "overflowed", stats->overflowed);
    if (stats->unmatched > 0)
        json_put_number(ret_text, "unmatched", stats->unmatched);
    json_close(ret_text);
}

void json_verified(uint64_t events, uint64_t faults, uint64_t forks, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_number(ret_text, "events", events);
    json_put_number(ret_text, "faults", faults);
    json_put_number(ret_text, "forks", forks);
    json_close(ret_text);
}

void json_compacted(uint64_t before, uint64_t after, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_number(ret_text, "before", before);
    json_put_number(ret_text, "after", after);
    json_close(ret_text);
}

void json_made(const struct gossip_identity *identity, const char *directory,
               const char *cluster_key, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_string(ret_text, "node", gossip_identity_name(identity));
    json_put_hex(ret_text, "key", gossip_identity_key(identity), GOSSIP_KEY_SIZE);
    json_put_hex(ret_text, "cluster", gossip_identity_cluster(identity), GOSSIP_KEY_SIZE);
    json_put_string(ret_text, "dir", directory);
    json_put_string(ret_text, "cluster_key", cluster_key);
    json_close(ret_text);
}

void json_error(const char *error, const char *hint, size_t line, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_string(ret_text, "error", error);
    if (hint)
        json_put_string(ret_text, "hint", hint);
    if (line > 0)
        json_put_number(ret_text, "line", line);
    json_close(ret_text);
}

void json_identity(const struct gossip_identity *identity, struct text *ret_text)
{
    const struct certificate *certificate = &identity->certificate;

    json_open(ret_text, nullptr);
    json_put_string(ret_text, "node", certificate->name);
    json_put_hex(ret_text, "key", identity->key, GOSSIP_KEY_SIZE);
    json_put_hex(ret_text, "cluster", identity->cluster, GOSSIP_KEY_SIZE);
    json_open_list(ret_text, "rights");
    if (certificate->rights & GOSSIP_RIGHT_ADMIT)
        json_put_string(ret_text, nullptr, "admit");
    if (certificate->rights & GOSSIP_RIGHT_EVICT)
        json_put_string(ret_text, nullptr, rights_to_put_out(certificate->rights));
    json_close_list(ret_text);
    if (certificate->has_issuer)
        json_put_hex(ret_text, "issuer", certificate->issuer, GOSSIP_KEY_SIZE);
    else
        json_put_null(ret_text, "issuer");
    json_put_hex(ret_text, "certificate", certificate->bytes, certificate->size);
    json_close(ret_text);
}

void json_count(const char *field, uint64_t count, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_number(ret_text, field, count);
    json_close(ret_text);
}

void json_word(const char *field, const char *word, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_string(ret_text, field, word);
    json_close(ret_text);
}

void json_yes(const char *field, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_flag(ret_text, field, true);
    json_close(ret_text);
}
