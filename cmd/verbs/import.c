/* `gossip import`: add events from an exported file, or check the file. */
#include "cmd/base/args/command.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/input.h"
#include "cmd/base/console/output.h"
#include "cmd/base/directory.h"
#include "cmd/base/text.h"
#include "cmd/base/text_file.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/node/health/advice.h"
#include "cmd/server/node/health/names.h"
#include "cmd/server/node/health/revocations.h"
#include "cmd/server/node/health/subject.h"
#include "cmd/verbs/client/files.h"
#include "cmd/verbs/client/node_directory.h"
#include "gossip/format/archive.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/library/readable.h"

/* The archive's file. It is read several times. */
struct source {
    const char *path;
    const char *cluster; /* The key that it must be of, as text; or NULL. */
    bool is_only_checked;
    int file;
    int error;         /* The errno of a failed read; 0: none. */
    bool may_drop;     /* Its floor may drop values of the node. */
    bool is_confirmed; /* Do not ask about records of revoked keys. */
    struct gossip_archive_floor floor;
    bool has_limited;        /* It has the certificate of a limited member. */
    bool is_by_unlimited;    /* It has one of its signer without a limit. */
    struct text revocations; /* The ids of those in it that the node lacks. */
};

static int read_source(void *context, void *buffer, size_t size)
{
    struct source *source = context;
    ssize_t count = input_read_some(source->file, buffer, size < 65536 ? size : 65536);

    if (count >= 0)
        return (int)count;
    source->error = errno;
    return GOSSIP_ERR_IO;
}

/* Copies a stream to a file without a name, which can be read more than once. Of one that
 * is no archive, the start is enough to say what it is. */
static enum exit_code copy_stream(const char *path, int *ret_file)
{
    const char *place = getenv("TMPDIR");
    struct text name = {};
    enum exit_code code;

    text_print(&name, "%s/gossip-import-XXXXXX", place && *place ? place : "/tmp");
    *ret_file = name.failed ? -1 : mkostemp(name.data, O_CLOEXEC);
    if (*ret_file < 0 || unlink(name.data) < 0)
        code = complain_of_system("cannot make a copy of", input_name(path),
                                  "name another place in TMPDIR");
    else
        code = input_copy_if(path, ARCHIVE_MAGIC_START,
                             &(struct output){.path = name.data, .file = *ret_file});
    text_clear(&name);
    return code;
}

static enum exit_code open_source(const char *path, struct source *source)
{
    static const char database[] = "SQLite format 3";
    char start[sizeof(database)];
    struct stat status;
    bool is_stream =
        strcmp(path, "-") == 0 || (stat(path, &status) == 0 && S_ISFIFO(status.st_mode));
    enum exit_code code = EXIT_OK;

    source->path = input_name(path);
    if (is_stream)
        code = copy_stream(path, &source->file);
    else if ((source->file = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK)) < 0)
        code =
            complain_of_system("cannot read", path, "name a file that `gossip export` has written");
    if (code != EXIT_OK)
        return code;
    if (fstat(source->file, &status) < 0 || !S_ISREG(status.st_mode) ||
        lseek(source->file, 0, SEEK_SET) < 0)
        complain("%s is not a file; name one that `gossip export` has written", path);
    else if (pread(source->file, start, sizeof(start), 0) == sizeof(start) &&
             memcmp(start, database, sizeof(start)) == 0)
        complain(
            "%s is a backup, not an export; check it with `gossip verify`; if it is to replace the "
            "store of its own node, use `gossip restore`; for another cluster's data, " COPY_VALUES,
            source->path);
    else
        return EXIT_OK;
    return EXIT_CONFIGURATION;
}

static enum exit_code complain_of_archive(const struct source *source,
                                          const struct gossip_archive *archive, int error)
{
    if (error == GOSSIP_ERR_DAMAGED && strstr(archive->fault, ARCHIVE_COMPRESSED)) {
        complain("cannot read %s: %s; nothing was imported: unpack it first", source->path,
                 archive->fault);
        return EXIT_DAMAGED;
    }
    if (error == GOSSIP_ERR_DAMAGED) {
        complain("%s is damaged: at byte %" PRIu64 ", %s; nothing was imported: export it again",
                 source->path, archive->offset, archive->fault);
        return EXIT_DAMAGED;
    }
    if (source->error != 0) {
        errno = source->error;
        return complain_of_system("cannot read", source->path, "check the disk");
    }
    complain("cannot read %s: %s; free some memory and try again", source->path,
             gossip_strerror(error));
    return exit_for(error);
}

/* Checks the whole archive before we import any of it. */
static enum exit_code check(struct source *source, struct gossip_archive *ret_archive)
{
    int error = gossip_archive_check_floor(read_source, source, ret_archive, &source->floor);

    if (error < 0)
        return complain_of_archive(source, ret_archive, error);
    if (lseek(source->file, 0, SEEK_SET) < 0)
        return complain_of_system("cannot read again", source->path, "copy it to a file");
    return EXIT_OK;
}

static enum exit_code compare_cluster(const struct source *source,
                                      const struct gossip_archive *archive,
                                      const uint8_t cluster[GOSSIP_KEY_SIZE])
{
    if (memcmp(archive->cluster, cluster, GOSSIP_KEY_SIZE) == 0)
        return EXIT_OK;
    complain("%s is of another cluster; export it from a node of this one", source->path);
    return EXIT_NO;
}

/* Prints that events wait for missing ones, and names the first. */
static enum exit_code complain_of_waiting(const struct source *source, struct gossip *gossip,
                                          uint64_t waiting)
{
    struct gossip_held held;
    struct names *names;
    struct text first = {};

    if (gossip_held(gossip, &held, 1) > 0 && names_of(gossip, &names) == GOSSIP_OK) {
        text_print(&first, ", the first (%s:%" PRIu64 ") for ", names_get(names, held.dot.author),
                   held.dot.seq);
        subject_add_author(&(struct subject){.gossip = gossip, .names = names}, held.waits_id,
                           &first);
        text_print(&first, ":%" PRIu64, held.waits_seq);
        names_destroy(names);
    }
    complain("%s: %" PRIu64 " events were left out: they wait for events that are not here%s; "
             "import those first",
             source->path, waiting, first.data && !first.failed ? first.data : "");
    text_clear(&first);
    return EXIT_NO;
}

static enum exit_code complain_of_floor(const struct source *source, int error)
{
    if (error == GOSSIP_ERR_PRUNED)
        complain(
            "%s is of a pruned store, and its floor lacks %" PRIu64
            " of this node's values, so no event was imported; pruned events may have replaced "
            "them, but the file cannot prove that: if you trust it, add --drop-values",
            source->path, source->floor.dropped);
    else
        complain("%s is of a pruned store, and this node holds other events under the same names, "
                 "so no event was imported; start the node and let it meet its peers",
                 source->path);
    return EXIT_NO;
}

static void tell_of_floor(const struct gossip_archive_floor *floor, bool is_import,
                          struct text *text)
{
    if (floor->events == 0)
        return;
    text_print(text,
               "\n%" PRIu64 " older events were pruned; the file has %" PRIu64 " of them as values",
               floor->events, floor->kept);
    if (floor->skipped > 0)
        text_print(text,
                   "\nthe floor was taken: %" PRIu64 " events skipped, %" PRIu64
                   " pruned here, %" PRIu64 " values dropped",
                   floor->skipped, floor->removed, floor->dropped);
    else if (is_import)
        text_add(text, "\nnothing was pruned here");
}

static void tell_of_signer(const struct gossip_archive_floor *floor, struct text *text)
{
    if (!*floor->signer_name) {
        text_add(text,
                 "\nnobody has signed that the file is complete: events may have been taken out");
        return;
    }
    text_print(text, "\n%s (key ", floor->signer_name);
    text_add_hex(text, floor->signer, 8);
    text_print(text, ") has signed that the file is complete%s",
               floor->has_all_authors ? "" : " for the authors that it has");
}

static enum exit_code tell(const struct source *source, const struct gossip_archive *archive,
                           const struct gossip_imported *imported, bool json)
{
    struct text text = {};

    if (json) {
        json_archive(archive, imported, &source->floor, &text);
    } else {
        text_print(&text, "%" PRIu64 " events of %" PRIu64 " authors and %" PRIu64 " records, ",
                   archive->events, archive->authors, archive->records);
        if (imported)
            text_print(&text, "%" PRIu64 " events new here", imported->events);
        else
            text_add(&text, "all valid; of the cluster ");
        if (!imported) {
            text_add_hex(&text, archive->cluster, GOSSIP_KEY_SIZE);
            tell_of_signer(&source->floor, &text);
        }
        tell_of_floor(&source->floor, imported != nullptr, &text);
    }
    text_add(&text, "\n");
    return output_print(&text);
}

/* Imports the archive several times, until a pass brings no new events. A pass drops waiting events
 * if there is no room; the next pass reads them again. */
static int take_in(struct source *source, struct gossip *gossip, struct gossip_archive *archive,
                   struct gossip_imported *ret_imported)
{
    struct gossip_archive again;
    struct gossip_imported total = {};
    struct gossip_imported pass = {.waiting = 1};

    do {
        struct gossip_archive_floor floor = source->floor;
        int error;

        floor.size = offsetof(struct gossip_archive_floor, signer_name); /* check() has found it. */
        error = gossip_import_floor(gossip, read_source, source, source->may_drop, &again, &pass,
                                    &floor);
        if (source->floor.skipped == 0)
            source->floor = floor;
        if (error < 0) {
            *archive = again;
            return error;
        }
        total.events += pass.events;
        total.waiting = pass.waiting;
        total.refused = pass.refused;
        if (lseek(source->file, 0, SEEK_SET) < 0)
            return GOSSIP_ERR_IO;
    } while (pass.events > 0 && total.events < archive->events);
    *ret_imported = total;
    return GOSSIP_OK;
}

static void tell_of_losses(struct gossip *gossip)
{
    struct gossip_notice notice;

    while (gossip_notice_pop(gossip, &notice) == 1) {
        const char *text = gossip_notice_text(gossip);

        if (notice.kind == GOSSIP_NOTICE_EXPORTED)
            complain("import: the floor prunes events here, so they are saved in %s", text);
        else if (notice.kind == GOSSIP_NOTICE_VALUE_DROPPED)
            complain("import: the floor drops the value of %s", text);
        else if (notice.kind == GOSSIP_NOTICE_TAKEN_BACK && *text)
            complain("import: a cut takes back a write of %s", text);
        else if (notice.kind == GOSSIP_NOTICE_TAKEN_BACK)
            complain("import: a cut takes back %" PRIu64 " more events", notice.number);
        else if (notice.kind == GOSSIP_NOTICE_LOST)
            complain("import: %" PRIu64 " more messages are left out", notice.number);
    }
}

static void tell_of_record(const struct subject *subject, const char *verb, const uint8_t *bytes,
                           size_t size)
{
    struct text text = {};

    revocations_describe(subject, bytes, size, &text);
    complain("import: %s: %s", verb, text.failed ? "a record" : text.data);
    text_clear(&text);
}

/* Notes the evictions, removals and renewals that are new here. Returns how many of them a revoked
 * key has signed. */
static int find_revocations(struct source *source, const struct subject *subject)
{
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    struct gossip_archive archive = {};
    struct archive_reader reader;
    struct archive_block block;
    int result = archive_open(&reader, crypto, read_source, source, &archive);
    int count = 0;

    while (result >= 0 && (result = archive_next(&reader, &block)) > 0) {
        const struct wire_bytes *record = &block.record;
        uint8_t id[GOSSIP_HASH_SIZE];
        struct certificate certificate;

        if (block.kind == ARCHIVE_RECORD &&
            certificate_read(crypto, record->data, record->size, &certificate)) {
            source->has_limited |= certificate.limit.is_set;
            source->is_by_unlimited |=
                !certificate.limit.is_set &&
                memcmp(certificate.key, source->floor.signer, GOSSIP_KEY_SIZE) == 0;
        }
        if (block.kind != ARCHIVE_RECORD ||
            (record->data[0] != GOSSIP_SIGNED_EVICTION && record->data[0] != GOSSIP_SIGNED_RENEWAL))
            continue;
        record_id(crypto, record->data, record->size, id);
        if (host_record(subject->gossip, id).size > 0)
            continue;
        text_add_bytes(&source->revocations, id, GOSSIP_ID_SIZE);
        result = host_record_is_late(subject->gossip, record->data, record->size);
        if (result <= 0)
            continue;
        tell_of_record(subject, "a key that is out or replaced has signed", record->data,
                       record->size);
        count++;
    }
    archive_close(&reader);
    if (result >= 0 && lseek(source->file, 0, SEEK_SET) < 0)
        result = GOSSIP_ERR_IO;
    if (result >= 0 && source->revocations.failed)
        result = GOSSIP_ERR_NOMEM;
    return result < 0 ? result : count;
}

static enum exit_code look_at_revocations(struct source *source, const struct subject *subject,
                                          const struct gossip_archive *archive)
{
    int count = find_revocations(source, subject);

    if (count < 0)
        return complain_of_archive(source, archive,
                                   count == GOSSIP_ERR_DAMAGED ? GOSSIP_ERR_IO : count);
    if (source->floor.events > 0 && !source->is_by_unlimited &&
        (source->has_limited || host_knows_limited(subject->gossip))) {
        complain(
            "import: no member without a limit has signed %s, and its floor could change any value",
            source->path);
        count++;
    }
    return count == 0 || source->is_confirmed ||
                   input_confirm("import",
                                 "that counts at every node, for ever; import all the same?")
               ? EXIT_OK
               : EXIT_NO;
}

static void tell_of_revocations(const struct source *source, const struct subject *subject)
{
    for (size_t i = 0; i < source->revocations.size; i += GOSSIP_ID_SIZE) {
        struct gossip_signed record =
            host_record(subject->gossip, (const uint8_t *)source->revocations.data + i);

        if (record.size > 0)
            tell_of_record(subject, "taken", record.bytes, record.size);
    }
}

static enum exit_code import(struct source *source, struct files *files, bool json)
{
    struct gossip_archive archive;
    struct gossip_imported imported;
    struct subject subject = {.gossip = files->gossip, .identity = files->identity};
    enum exit_code code = check(source, &archive);
    int error;

    if (code == EXIT_OK)
        code = compare_cluster(source, &archive, gossip_identity_cluster(files->identity));
    if (code == EXIT_OK)
        code = look_at_revocations(source, &subject, &archive);
    if (code != EXIT_OK)
        return code;
    error = take_in(source, files->gossip, &archive, &imported);
    if (check_readable(files->gossip) >= 0)
        tell_of_revocations(source, &subject);
    tell_of_losses(files->gossip);
    if (error == GOSSIP_ERR_DAMAGED || source->error != 0)
        return complain_of_archive(source, &archive, error);
    if (error == GOSSIP_ERR_PRUNED || error == GOSSIP_ERR_EXISTS)
        return complain_of_floor(source, error);
    if (error < 0) {
        complain("import: %s: %s; what was committed before that stays", gossip_strerror(error),
                 files->store->ops->explain(files->store));
        return exit_for(error);
    }
    /* After a whole export, a new node has its cluster's values. */
    if (source->floor.has_all_authors && imported.waiting == 0 && imported.refused == 0 &&
        (error = gossip_bootstrap(files->gossip)) < 0) {
        complain("import: the events are saved, but not that the node has all values: %s; repeat "
                 "the command",
                 gossip_strerror(error));
        return exit_for(error);
    }
    code = tell(source, &archive, &imported, json);
    if (code == EXIT_OK && imported.waiting > 0)
        return complain_of_waiting(source, files->gossip, imported.waiting);
    return code;
}

static enum exit_code run_import(const struct command_line *line, struct source *source)
{
    struct explanation failure;
    struct directory directory;
    struct files files;
    enum exit_code code = directory_open(line->directory, EXIT_CONFIGURATION, &directory);

    if (code != EXIT_OK)
        return code;
    code = exit_for(files_try(&directory, &failure, &files));
    if (code != EXIT_OK) {
        complain("%s%s", failure.text,
                 code == EXIT_LOCKED ? "; import works on a stopped node" : "");
    } else {
        code = import(source, &files, line->json);
        files_close(&files);
    }
    directory_close(&directory);
    return code;
}

static enum exit_code run(struct command_line *line)
{
    struct gossip_archive archive;
    struct source source = {.file = -1, .floor.size = sizeof(source.floor)};
    uint8_t cluster[GOSSIP_KEY_SIZE];
    enum exit_code code;

    if (!command_line_read(line, &source) || !command_line_check_arguments(line, 1, 1) ||
        (!source.is_only_checked && !command_line_check_directory(line)) ||
        (source.cluster && !command_line_read_key(line, "--cluster", source.cluster, cluster)))
        return line->code;
    code = open_source(line->arguments[0], &source);
    if (code == EXIT_OK && !source.is_only_checked) {
        code = run_import(line, &source);
    } else if (code == EXIT_OK) {
        code = check(&source, &archive);
        if (code == EXIT_OK && source.cluster)
            code = compare_cluster(&source, &archive, cluster);
        if (code == EXIT_OK)
            code = tell(&source, &archive, nullptr, line->json);
    }
    if (source.file >= 0)
        close(source.file);
    text_clear(&source.revocations);
    return code;
}

static const struct command_option import_options[] = {
    {.name = "drop-values",
     OPTION_FLAG(struct source, may_drop),
     .text = "take the file's floor even if it lacks values that this node has"},
    {.name = "yes",
     OPTION_FLAG(struct source, is_confirmed),
     .text = "go on without asking; without a terminal, the answer is otherwise no"},
    {.name = "check",
     OPTION_FLAG(struct source, is_only_checked),
     .text =
         "only verify the file, and name who has signed that it is complete; no node is needed"},
    {.name = "cluster",
     OPTION_TEXT(struct source, cluster),
     .value = "KEY",
     .text = "with --check: the public key of the cluster that it must belong to"},
    {.name = nullptr},
};

const struct command command_import = {
    .name = "import",
    .is_drastic = true,
    .group = GROUP_FILES,
    .is_long = true,
    .offers = OFFER_FILE,
    .summary = "add events from an exported file, or check the file",
    .usage = "[--dir D] [--drop-values] [--yes] [--json] FILE | --check FILE [--cluster KEY]",
    .text =
        "Adds the events of a file that `gossip export` has written. It first verifies the whole\n"
        "file, and refuses it if it was cut short or altered (exit code 65). Events that are here\n"
        "already are skipped. Works on a stopped node.\n",
    .notes = "Exits with 1 if events were left out because their causes are not here.\n"
             "If this node lacks events that were pruned before the export, it takes the\n"
             "file's floor with its values, and so prunes the same events.\n"
             "It names each eviction, removal and renewal that it brings. If a key that is out or\n"
             "replaced has signed one, it asks first, or needs --yes.\n"
             "After an export of all authors, a new node counts as having its cluster's values.\n",
    .json =
        "{\"cluster\":...,\"authors\":2,\"events\":12,\"records\":3,\"signer\":\"n1\",\"new\":12, "
        "\"waiting\":0,\"refused\":0}, the last three not of --check; with a signer also "
        "signer_key and all_authors; with a floor also pruned, values, skipped, removed and "
        "dropped",
    .options = import_options,
    .examples = "  gossip import --dir n3 all.events\n"
                "  gossip import --check all.events\n",
    .run = run,
};
