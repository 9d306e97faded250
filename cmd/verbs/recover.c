/* Repairs a node whose store is damaged, missing, or a copy of another node's store. */
#include "cmd/base/args/command.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/directory.h"
#include "cmd/base/text.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/node/health/advice.h"
#include "cmd/verbs/client/files.h"
#include "cmd/verbs/client/node_directory.h"
#include "cmd/verbs/common/recover_files.h"
#include "gossip/base/crypto.h"
#include "gossip/format/identity.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/read.h"
#include "gossip/membership.h"
#include "store/base/lock.h"
#include "store/base/new_file.h"
#include "store/sqlite/sqlite.h"

constexpr int EXPLANATION_SIZE = 1024;
constexpr int LOST_KEYS_SIZE = 2000;

#define RESUMED                                                                                    \
    "An interrupted recovery was completed; the old files are kept beside the new ones, with its " \
    "time in their names.\n"
#define KEPT "This node keeps its key: make sure that no other node uses it.\n"

struct recover_options {
    bool new_key;
    bool keep_key;
    bool empty;
    bool force;
    const char *name;
    const char *cluster;
};

struct recovering {
    struct directory directory;
    struct gossip_identity *identity;
    bool had_store;
    bool has_key; /* The old store has named its key. */
    uint8_t key[GOSSIP_KEY_SIZE];
    bool has_resumed; /* An interrupted recovery was completed, and another one follows. */
    bool has_new_key;
    struct write_limit limit; /* Of the old store's key, as that store has it. */
    bool has_double; /* The node does not know yet whether it is the original or the copy. */
    struct gossip_salvaged salvaged;
    struct gossip_recovered recovered;
    struct gossip_floor_recovery floor;
    char lost_keys[LOST_KEYS_SIZE]; /* Keys of lost values, as many as fit. */
    char stamp[ASIDE_STAMP_SIZE];
    /* Some valid events wait for missing ones. They go to the file ASIDE_WAITING. */
    bool has_waiting;
    int waiting_file;  /* ASIDE_WAITING, while the new store is built. */
    int waiting_error; /* The errno of a failed write to it. */
    char *archive;     /* Its path after it got its final name. */
};

/* ---- The new store. ---- */

/* Passes on the records of the old store, and notes the key that the store names. */
struct showing {
    struct recovering *recovering;
    gossip_record_visit *visit;
    void *context;
};

static int show_record(void *context, const struct gossip_record *record)
{
    const struct gossip_meta_record *meta = &record->as.meta;
    struct showing *showing = context;

    if (record->kind == GOSSIP_RECORD_META && strcmp(meta->name, "key") == 0 &&
        meta->bytes != nullptr && meta->size == GOSSIP_KEY_SIZE) {
        memcpy(showing->recovering->key, meta->bytes, GOSSIP_KEY_SIZE);
        showing->recovering->has_key = true;
    }
    return showing->visit(showing->context, record);
}

static int show_salvage(void *context, gossip_record_visit *visit, void *visit_context)
{
    struct recovering *recovering = context;
    struct showing showing = {recovering, visit, visit_context};

    recovering->salvaged = (struct gossip_salvaged){};
    if (!recovering->had_store)
        return GOSSIP_OK;
    return gossip_sqlite_salvage(directory_path(&recovering->directory, ASIDE_SALVAGE).text,
                                 show_record, &showing, &recovering->salvaged);
}

static int write_waiting(void *context, const uint8_t *bytes, size_t size)
{
    struct recovering *recovering = context;

    if (!recovering->has_waiting) {
        recovering->waiting_file = directory_create(&recovering->directory, ASIDE_WAITING);
        recovering->has_waiting = recovering->waiting_file >= 0;
    }
    if (recovering->has_waiting &&
        new_file_fill(recovering->waiting_file, (const char *)bytes, size))
        return GOSSIP_OK;
    recovering->waiting_error = errno;
    return GOSSIP_ERR_IO;
}

/* Makes the file durable before any file is moved. */
static int close_waiting(struct recovering *recovering, int error)
{
    if (!recovering->has_waiting)
        return error;
    if (error == GOSSIP_OK && fsync(recovering->waiting_file) < 0) {
        recovering->waiting_error = errno;
        error = GOSSIP_ERR_IO;
    }
    close(recovering->waiting_file);
    return error;
}

/* Refuses the store of another member of the cluster. Damage cannot explain the wrong key: it does
 * not turn one member's key into another's. */
static enum exit_code check_owner(const struct recovering *recovering, const struct gossip *gossip)
{
    const char *path = recovering->directory.path;
    struct gossip_peer peer;

    if (recovering->has_new_key || !recovering->has_key ||
        identity_had_key(recovering->identity, recovering->key))
        return EXIT_OK;
    for (size_t i = 0; host_peer(gossip, i, &peer) == GOSSIP_OK; i++) {
        if (memcmp(peer.key, recovering->key, GOSSIP_KEY_SIZE) != 0)
            continue;
        complain("recover: %s/%s is the store of %s, and %s/%s the key of %s, so nothing was "
                 "changed; put the right one there, or move the store away: without one, recover "
                 "begins with an empty store, and the rest comes from peers; to use another "
                 "cluster's data, " COPY_VALUES,
                 path, DIRECTORY_STORE, peer.name, path, DIRECTORY_KEY,
                 gossip_identity_name(recovering->identity));
        return EXIT_CONFIGURATION;
    }
    return EXIT_OK;
}

static void note_limit(struct recovering *recovering, const struct gossip *gossip)
{
    struct gossip_member member = {.size = sizeof(member)};

    for (size_t i = 0; recovering->has_key && host_member(gossip, i, &member) >= 0; i++) {
        if (!member.writes || memcmp(member.key, recovering->key, GOSSIP_KEY_SIZE) != 0)
            continue;
        if (limit_read(member.writes, &recovering->limit) != nullptr)
            recovering->limit = (struct write_limit){.is_set = true};
    }
}

/* Opens a node on a store, without a network. */
static int open_node(const struct recovering *recovering, struct gossip_store *store,
                     struct explanation *explanation, struct gossip **ret_gossip)
{
    return directory_start(
        recovering->directory.path,
        (struct gossip_options){.store = store, .identity = recovering->identity}, explanation,
        nullptr, ret_gossip);
}

static void note_lost(void *context, const char *key)
{
    char *keys = context;
    size_t size = strlen(keys);

    if (size + strlen(key) + sizeof(", ") <= LOST_KEYS_SIZE)
        snprintf(keys + size, LOST_KEYS_SIZE - size, "%s%s", size > 0 ? ", " : "", key);
}

static enum exit_code fill_store(struct recovering *recovering, struct gossip_store *store)
{
    /* A new key has no events that could be lost, and no other process uses it. */
    const struct gossip_record fresh[] = {
        {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "backup", .number = 0}},
        {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "cloned", .number = 0}},
    };
    struct gossip *gossip;
    enum exit_code code;
    struct explanation explanation;
    int error = open_node(recovering, store, &explanation, &gossip);

    if (error < 0)
        return exit_explained(error, &explanation);
    recovering->floor = (struct gossip_floor_recovery){.size = sizeof(recovering->floor),
                                                       .tell_lost = note_lost,
                                                       .context = recovering->lost_keys};
    error = gossip_recover_floor(gossip, show_salvage, recovering, write_waiting, recovering,
                                 &recovering->recovered, &recovering->floor);
    error = close_waiting(recovering, error);
    code = error == GOSSIP_OK ? check_owner(recovering, gossip) : EXIT_OK;
    note_limit(recovering, gossip);
    gossip_destroy(gossip);
    if (code != EXIT_OK)
        return code;
    if (error == GOSSIP_OK && recovering->has_new_key)
        error = store->ops->save(store, fresh, sizeof(fresh) / sizeof(fresh[0]));
    if (error == GOSSIP_OK)
        error = files_has_double(store, &recovering->has_double);
    if (error == GOSSIP_OK)
        error = sqlite_store_empty_log(store);
    if (error == GOSSIP_OK)
        return EXIT_OK;
    if (recovering->waiting_error != 0) {
        errno = recovering->waiting_error;
        return complain_of_system("cannot write", ASIDE_WAITING,
                                  "make room, or look at the disk, and try again");
    }
    complain("recover: cannot build the new store: %s: %s; the old one was left as it is",
             gossip_strerror(error), store->ops->explain(store));
    return exit_for(error);
}

/* By SQLite's header. A store that has lost it gets the usual pages. */
static bool had_small_pages(const struct directory *directory)
{
    int file = openat(directory->descriptor, DIRECTORY_STORE, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    uint8_t size[2];
    bool is_small =
        file >= 0 && pread(file, size, 2, 16) == 2 && size[0] * 256 + size[1] == SMALL_PAGE_SIZE;

    if (file >= 0)
        close(file);
    return is_small;
}

static enum exit_code build_store(struct recovering *recovering)
{
    struct gossip_store *store;
    enum exit_code code;

    recovering->directory.has_small_pages = had_small_pages(&recovering->directory);
    code = directory_store(&recovering->directory, ASIDE_BUILDING, GOSSIP_SQLITE_CREATE, &store);
    if (code != EXIT_OK)
        return code;
    code = fill_store(recovering, store);
    store->ops->close(store);
    return code;
}

/* Whether no event could be kept, though the old store had some or may have had some. */
static bool is_all_lost(const struct recovering *recovering)
{
    return recovering->had_store && recovering->recovered.events == 0 && !recovering->has_waiting &&
           recovering->floor.events == 0 &&
           (recovering->floor.lost + recovering->floor.lost_authors > 0 ||
            recovering->recovered.found > 0 || recovering->salvaged.unreadable > 0 ||
            recovering->salvaged.records == 0);
}

static enum exit_code refuse_to_lose(const struct recovering *recovering)
{
    const char *path = recovering->directory.path;

    if (recovering->has_key && !recovering->has_new_key &&
        !identity_had_key(recovering->identity, recovering->key)) {
        complain("recover: %s/%s says that it is the store of another key than %s/%s, and no event "
                 "of it can be verified, as if it were of another cluster, so nothing was changed; "
                 "put the files that belong together there; or, where only the store is wrong, "
                 "move it away: without one, recover begins with an empty store, and the rest "
                 "comes from peers; to use another cluster's data, " COPY_VALUES,
                 path, DIRECTORY_STORE, path, DIRECTORY_KEY);
        return EXIT_CONFIGURATION;
    }
    if (recovering->has_new_key && recovering->recovered.found > 0)
        complain("recover: none of the %" PRIu64 " events of %s/%s can be verified in the cluster "
                 "that --cluster names, so nothing was changed; name the key of the cluster that "
                 "the store is of, or begin a new node with `gossip init`; for a separate "
                 "cluster, " COPY_VALUES,
                 recovering->recovered.found, path, DIRECTORY_STORE);
    else
        complain("recover: no event of %s/%s can be verified, so nothing was changed; move it "
                 "and its -wal away, and put a backup there; without one, `gossip recover --dir %s "
                 "--empty` starts an empty store: "
                 "events that only this node had are lost, and the rest comes from its peers",
                 path, DIRECTORY_STORE, shell_word(path).text);
    return EXIT_DAMAGED;
}

/* ---- A sound store. ---- */

static void count_fault(void *context, const char *)
{
    uint64_t *faults = context;

    (*faults)++;
}

/* Checks the store as `gossip verify` does. */
static int find_faults(const struct recovering *recovering, struct gossip_store *store,
                       uint64_t *ret_faults)
{
    struct gossip *gossip;
    struct explanation explanation;
    int error = open_node(recovering, store, &explanation, &gossip);

    if (error < 0)
        return error;
    error = gossip_sqlite_check(store, count_fault, ret_faults);
    if (error == GOSSIP_OK)
        error = gossip_verify(gossip, count_fault, ret_faults, nullptr);
    gossip_destroy(gossip);
    return error;
}

/* Checks the copy of the old store, not the original: opening a store can change its files. */
static enum exit_code check_old(const struct recovering *recovering, bool *ret_is_sound)
{
    char explanation[EXPLANATION_SIZE];
    struct file_path path = directory_path(&recovering->directory, ASIDE_SALVAGE);
    struct gossip_store *store;
    uint64_t faults = 0;
    int error = sqlite_store_open(directory_files(&recovering->directory), path.text,
                                  GOSSIP_SQLITE_OPEN, explanation, sizeof(explanation), &store);

    if (error == GOSSIP_OK) {
        error = find_faults(recovering, store, &faults);
        if (error < 0)
            snprintf(explanation, sizeof(explanation), "%s", store->ops->explain(store));
        store->ops->close(store);
    }
    *ret_is_sound = error == GOSSIP_OK && faults == 0;
    if (error == GOSSIP_OK || error == GOSSIP_ERR_DAMAGED || error == GOSSIP_ERR_FOREIGN)
        return EXIT_OK;
    complain("recover: cannot check %s/%s, so nothing was changed: %s: %s",
             recovering->directory.path, DIRECTORY_STORE, gossip_strerror(error), explanation);
    return exit_for(error);
}

/* Refuses a store without faults. A new epoch stays in the clocks of all later events, so do not
 * open one for nothing. */
static enum exit_code refuse_sound(const struct recovering *recovering)
{
    const char *path = recovering->directory.path;

    if (recovering->has_double)
        complain(
            "recover: %s/%s has no fault that `gossip verify` could find, so nothing was changed; "
            "but the node has stopped because another process ran with its key: if this is the "
            "copy, `gossip recover --dir %s --new-key --name N --cluster KEYFILE` makes it a node "
            "of its own; if it is the original, end the copy, and start this one again",
            path, DIRECTORY_STORE, shell_word(path).text);
    else
        complain("recover: %s/%s has no fault that `gossip verify` could find, so nothing was "
                 "changed; start the node; `gossip recover --dir %s --force` builds a new store "
                 "all the same, and the node goes on in a new epoch",
                 path, DIRECTORY_STORE, shell_word(path).text);
    return EXIT_NO;
}

/* Refuses a store of a newer version. This version would lose what it does not know. */
static enum exit_code refuse_newer(const struct recovering *recovering)
{
    struct file_path path = directory_path(&recovering->directory, ASIDE_SALVAGE);
    int result = sqlite_store_is_newer(file_system_real(), path.text);

    if (result == 0)
        return EXIT_OK;
    if (result < 0) {
        complain_of_memory("recover: no memory to look into the store");
        return exit_for(result);
    }
    complain(
        "recover: %s/%s was made by a newer version of gossip, so nothing was changed; use that "
        "version",
        recovering->directory.path, DIRECTORY_STORE);
    return EXIT_CONFIGURATION;
}

/* ---- Keys. ---- */

/* A new key must not free a limited member. If the old one is lost, the store tells. */
static struct write_limit old_limit(const struct recovering *recovering)
{
    const struct directory *directory = &recovering->directory;
    struct gossip_identity *old = nullptr;
    struct write_limit limit = recovering->limit;
    struct explanation explanation;

    if (node_files_identity(directory->descriptor, directory->path, &explanation, &old) >= 0)
        limit = old->certificate.limit;
    gossip_identity_destroy(old);
    return limit;
}

static enum exit_code make_key(struct command_line *line, const struct recover_options *options,
                               struct recovering *recovering)
{
    struct gossip_cluster *cluster;
    struct write_limit limit = old_limit(recovering);
    enum exit_code code = directory_cluster(options->cluster, &cluster);
    int error;

    if (code != EXIT_OK)
        return code;
    error = gossip_identity_create_limited(cluster, options->name, 0, limit_text(&limit),
                                           gossip_system_time(), &recovering->identity);
    gossip_cluster_destroy(cluster);
    if (error == GOSSIP_ERR_INVALID) {
        command_line_refuse(
            line, "the name \"%s\" does not fit: 1 to 32 of A-Z a-z 0-9 . _ - are allowed%s",
            options->name, limit.is_set ? ", and 46 bytes together with the node's prefix" : "");
        return line->code;
    }
    return exit_for(complain_of_making_key("recover", error));
}

/* Writes the new key beside the old one. It replaces the old key together with the store. */
static enum exit_code write_key(const struct recovering *recovering)
{
    char *text = gossip_secret_alloc(GOSSIP_IDENTITY_TEXT_MAX);
    enum exit_code code;

    if (!text) {
        complain("recover: no memory that could hold a secret; free some, or raise `ulimit -v`");
        return EXIT_MEMORY;
    }
    gossip_identity_to_text(recovering->identity, text);
    code = exit_for(directory_write(&recovering->directory, ASIDE_KEY, text, strlen(text)));
    gossip_secret_free(text);
    return code;
}

/* ---- Output. ---- */

/* Sets the archive's final path, if there is an archive. */
static void name_archive(struct recovering *recovering)
{
    char name[sizeof(DIRECTORY_STORE) + ASIDE_STAMP_SIZE + sizeof(ASIDE_WAITING_ENDING)];

    if (!recovering->has_waiting)
        return;
    snprintf(name, sizeof(name), "%s.%s%s", DIRECTORY_STORE, recovering->stamp,
             ASIDE_WAITING_ENDING);
    free(recovering->archive);
    recovering->archive = directory_file(&recovering->directory, name);
}

static void tell_of_waiting(const struct recovering *recovering, struct text *text)
{
    if (recovering->recovered.waiting > 0)
        text_print(text, "%" PRIu64 " more are valid, but wait", recovering->recovered.waiting);
    else
        text_add(text, "Some valid events wait");
    text_print(text,
               " for missing ones; %s holds them. When the node has met its peers, stop it and run "
               "`gossip import --dir %s %s`.\n",
               recovering->archive, shell_word(recovering->directory.path).text,
               shell_word(recovering->archive).text);
}

/* Tells what the node will do at its next start. */
static void tell_of_start(const struct recovering *recovering, struct text *text)
{
    const char *path = recovering->directory.path;

    if (recovering->has_new_key) {
        text_add(text,
                 "It is a node of its own now, and begins with its first event. It is a member of "
                 "the same cluster: it finds the others by itself, and its writes and deletes "
                 "reach them.\nIf you want a separate cluster, do not start it: " COPY_VALUES
                 ".\n");
        return;
    }
    if (recovering->has_double)
        text_print(text,
                   "The node has stopped because another process ran with its key, and does so "
                   "again while that one runs. If this is the copy, `gossip recover --dir %s "
                   "--new-key --name N --cluster KEYFILE` makes it a node of its own.\n",
                   shell_word(path).text);
    text_add(text, "At its next start the node asks its peers for what they hold of it, and "
                   "goes on in a new epoch.\n");
}

static enum exit_code tell(const struct recovering *recovering, const char *state, bool json)
{
    const char *path = recovering->directory.path;
    struct text text = {};

    if (json) {
        json_recovered(path, &recovering->recovered, &recovering->floor,
                       recovering->salvaged.unreadable,
                       recovering->stamp[0] ? recovering->stamp : nullptr, recovering->has_double,
                       recovering->archive, &text);
        text_add(&text, "\n");
    } else {
        text_add(&text, state);
        if (recovering->archive)
            tell_of_waiting(recovering, &text);
        if (recovering->stamp[0])
            text_print(&text,
                       "The old files are kept in %s, with .%s in their names.\n"
                       "They take room beside --store-max: if you miss nothing once the node has "
                       "caught up, remove them.\n",
                       path, recovering->stamp);
        tell_of_start(recovering, &text);
    }
    return output_print(&text);
}

static void tell_of_floor(const struct recovering *recovering, struct text *text)
{
    const struct gossip_floor_recovery *floor = &recovering->floor;
    const char *keys = recovering->lost_keys;

    if (floor->events + floor->lost + floor->lost_authors == 0)
        return;
    text_print(text,
               "The store was pruned: %" PRIu64 " of %" PRIu64
               " values below its floor are verified and kept.\n",
               floor->kept, floor->kept + floor->lost);
    if (keys[0] != '\0') {
        text_add(text, "Among the keys that have lost a value: ");
        text_add_escaped(text, keys, strlen(keys), TEXT_ESCAPE_TERMINAL);
        text_add(text, "\n");
    }
    if (floor->lost_authors > 0)
        text_print(text, "The floor of %" PRIu64 " author%s is lost, with all values below it.\n",
                   floor->lost_authors, floor->lost_authors == 1 ? "" : "s");
    if (floor->lost + floor->lost_authors > 0)
        text_add(text, "Peers bring lost values back. If there is no peer, restore a backup.\n");
}

static enum exit_code tell_recovered(const struct recovering *recovering, bool json)
{
    const struct gossip_recovered *recovered = &recovering->recovered;
    struct text state = {};
    enum exit_code code;

    if (!recovering->had_store)
        text_print(&state, "%s has an empty store now: there was none.\n",
                   recovering->directory.path);
    else
        text_print(&state,
                   "%s%" PRIu64 " of %" PRIu64
                   " events that could be read are verified and kept%s.\n",
                   recovering->has_resumed ? RESUMED : "", recovered->events, recovered->found,
                   recovering->salvaged.unreadable > 0 ? "; others could not be read" : "");
    tell_of_floor(recovering, &state);
    code = tell(recovering, state.data && !state.failed ? state.data : "", json);
    text_clear(&state);
    return code;
}

/* ---- The ways to recover. ---- */

/* Builds all new files beside the old ones. If this fails, the old ones are unchanged. */
static enum exit_code build(struct command_line *line, const struct recover_options *options,
                            struct recovering *recovering)
{
    const struct directory *directory = &recovering->directory;
    enum exit_code code = aside_clean(directory);
    bool is_sound = false;

    if (code == EXIT_OK)
        code = options->new_key ? make_key(line, options, recovering)
                                : directory_key(directory, &recovering->identity);
    if (code == EXIT_OK)
        code = directory_has(directory, DIRECTORY_STORE, &recovering->had_store);
    if (code == EXIT_OK && recovering->had_store)
        code = aside_copy(directory, options->force, nullptr);
    if (code == EXIT_OK && recovering->had_store)
        code = refuse_newer(recovering);
    if (code == EXIT_OK)
        code = build_store(recovering);
    if (code == EXIT_OK && is_all_lost(recovering) && !options->empty)
        code = refuse_to_lose(recovering);
    if (code == EXIT_OK && recovering->had_store && !options->new_key && !options->force)
        code = check_old(recovering, &is_sound);
    if (code == EXIT_OK && is_sound)
        code = refuse_sound(recovering);
    if (code == EXIT_OK && options->new_key)
        code = write_key(recovering);
    return code == EXIT_OK ? aside_finish_building(directory) : code;
}

/* Fails if another process has the old database open, even only for reading. When it closes the
 * database, SQLite would delete the log of the new store, which has the same name. All other errors
 * are ignored here; the next steps report them. */
static enum exit_code check_unused(const struct recovering *recovering)
{
    char explanation[EXPLANATION_SIZE];
    struct file_path path = directory_path(&recovering->directory, DIRECTORY_STORE);
    int error =
        sqlite_store_check_unused(file_system_real(), path.text, explanation, sizeof(explanation));

    if (error != GOSSIP_ERR_LOCKED)
        return EXIT_OK;
    complain("recover: %s", explanation);
    return exit_for(error);
}

static enum exit_code rebuild(struct command_line *line, const struct recover_options *options,
                              struct recovering *recovering)
{
    const struct directory *directory = &recovering->directory;
    enum exit_code code = check_unused(recovering);

    if (code != EXIT_OK)
        return code;
    code = build(line, options, recovering);
    /* Only now is the store's limit verified, and the new store has a certificate without it. */
    if (code == EXIT_OK && options->new_key && !recovering->identity->certificate.limit.is_set &&
        old_limit(recovering).is_set) {
        gossip_identity_destroy(recovering->identity);
        recovering->identity = nullptr;
        recovering->has_waiting = false;
        recovering->lost_keys[0] = '\0';
        code = build(line, options, recovering);
    }
    if (code == EXIT_OK)
        code = check_unused(recovering);
    if (code != EXIT_OK) {
        aside_clean(directory);
        return code;
    }
    code = aside_switch(directory, recovering->stamp);
    name_archive(recovering);
    if (code == EXIT_OK)
        code = aside_clean(directory);
    return code == EXIT_OK ? tell_recovered(recovering, line->json) : code;
}

/* ---- An interrupted recovery. ---- */

/* Finds out what an interrupted recovery was about to do. Asks its new store, because a new key may
 * have replaced the old one already. */
static enum exit_code look_at_pending(struct recovering *recovering)
{
    char explanation[EXPLANATION_SIZE];
    struct file_path path = directory_path(&recovering->directory, ASIDE_RECOVERED);
    uint64_t backup;
    struct gossip_store *store;
    int error = sqlite_store_open(directory_files(&recovering->directory), path.text,
                                  GOSSIP_SQLITE_OPEN, explanation, sizeof(explanation), &store);

    if (error < 0) {
        complain("recover: an interrupted recovery cannot be completed: %s; move the old store, "
                 "%s/%s.TIME, back to %s, and run it again",
                 explanation, recovering->directory.path, DIRECTORY_STORE, DIRECTORY_STORE);
        return exit_for(error);
    }
    error = files_read_meta(store, "backup", &backup);
    if (error >= 0)
        error = files_has_double(store, &recovering->has_double);
    if (error < 0)
        complain("recover: cannot read %s/%s: %s", recovering->directory.path, ASIDE_RECOVERED,
                 store->ops->explain(store));
    store->ops->close(store);
    recovering->has_new_key = backup == 0;
    return error < 0 ? exit_for(error) : EXIT_OK;
}

/* Whether the completed recovery did what the options ask for. */
static enum exit_code is_all(const struct recover_options *options, struct recovering *recovering,
                             bool *ret_is_all)
{
    enum exit_code code;

    *ret_is_all = !options->new_key && !options->keep_key;
    if (!options->new_key || !recovering->has_new_key)
        return EXIT_OK;
    code = directory_key(&recovering->directory, &recovering->identity);
    if (code != EXIT_OK)
        return code;
    *ret_is_all = strcmp(gossip_identity_name(recovering->identity), options->name) == 0;
    gossip_identity_destroy(recovering->identity);
    recovering->identity = nullptr;
    return EXIT_OK;
}

/* Completes an interrupted recovery. If nothing is left to do, sets *ret_is_all
 * and prints the result. */
static enum exit_code resume(const struct command_line *line, const struct recover_options *options,
                             struct recovering *recovering, bool *ret_is_all)
{
    const char *path = recovering->directory.path;
    enum exit_code code = look_at_pending(recovering);

    if (code == EXIT_OK && options->keep_key && recovering->has_new_key) {
        complain("recover: in %s a recovery with --new-key was interrupted, so this seems to be "
                 "the copy; `gossip recover --dir %s` completes it; if this is the original, move "
                 "the old key, %s.TIME, and the old store, %s.TIME, back",
                 path, shell_word(path).text, DIRECTORY_KEY, DIRECTORY_STORE);
        return EXIT_CONFIGURATION;
    }
    if (code == EXIT_OK)
        code = directory_has(&recovering->directory, ASIDE_WAITING, &recovering->has_waiting);
    if (code == EXIT_OK)
        code = aside_switch(&recovering->directory, recovering->stamp);
    name_archive(recovering);
    recovering->has_waiting = false;
    if (code == EXIT_OK)
        code = aside_clean(&recovering->directory);
    if (code == EXIT_OK)
        code = is_all(options, recovering, ret_is_all);
    recovering->stamp[0] = '\0'; /* Other files may have an earlier stamp. */
    if (code == EXIT_OK && *ret_is_all)
        return tell(recovering, RESUMED, line->json);
    recovering->has_resumed = true;
    recovering->has_new_key = options->new_key;
    recovering->has_double = false;
    return code;
}

static enum exit_code recover(struct command_line *line, const struct recover_options *options,
                              struct recovering *recovering)
{
    bool is_pending = false;
    bool is_all = false;
    int lock;
    enum exit_code code = aside_lock(&recovering->directory, &lock);

    if (code != EXIT_OK)
        return code;
    code = aside_is_pending(&recovering->directory, &is_pending);
    if (code == EXIT_OK && is_pending)
        code = resume(line, options, recovering, &is_all);
    /* With --keep-key, the store stays; keep_key() does the rest. */
    if (code == EXIT_OK && !is_all && !options->keep_key)
        code = rebuild(line, options, recovering);
    lock_release(lock);
    return code;
}

/* Tells a node that it is the original: it had stopped because another process used its key. */
static enum exit_code keep_key(const struct command_line *line, struct recovering *recovering)
{
    struct explanation explanation;
    const struct gossip_record records[] = {
        {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "cloned", .number = 0}},
        {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "backup", .number = 1}},
    };
    bool has_double = false;
    struct gossip_store *store;
    enum exit_code code = exit_explained(
        directory_identity(&recovering->directory, &recovering->identity, &explanation),
        &explanation);
    int error;

    if (code == EXIT_OK)
        code = directory_store(&recovering->directory, DIRECTORY_STORE, GOSSIP_SQLITE_OPEN, &store);
    if (code != EXIT_OK)
        return code;
    error = files_has_double(store, &has_double);
    if (error == GOSSIP_OK && !has_double && !recovering->has_resumed) {
        complain("recover: the node of %s has not stopped because of a double, so nothing was "
                 "changed: it starts, and keeps its key",
                 recovering->directory.path);
        store->ops->close(store);
        return EXIT_NO;
    }
    if (error == GOSSIP_OK)
        error = store->ops->save(store, records, 2);
    if (error < 0) {
        complain("recover: %s", store->ops->explain(store));
        code = exit_for(error);
    }
    store->ops->close(store);
    return code == EXIT_OK
               ? tell(recovering, recovering->has_resumed ? RESUMED KEPT : KEPT, line->json)
               : code;
}

/* ---- Options. ---- */

static bool read_options(struct command_line *line, struct recover_options *ret_options)
{
    struct recover_options options = {};

    if (!command_line_read(line, &options) || !command_line_check(line, 0, 0))
        return false;
    if (options.new_key && options.keep_key)
        command_line_refuse(line, "either --new-key or --keep-key: a copy, or the original");
    else if (options.keep_key && (options.empty || options.force))
        command_line_refuse(line, "--keep-key changes no event; --empty and --force do not go with "
                                  "it");
    else if (options.new_key != (options.name != nullptr) ||
             options.new_key != (options.cluster != nullptr))
        command_line_refuse(line,
                            "--new-key, --name N and --cluster KEYFILE go together: the cluster "
                            "admits a new node");
    *ret_options = options;
    return !line->ended;
}

static enum exit_code run(struct command_line *line)
{
    struct recover_options options;
    struct recovering recovering = {};
    struct explanation explanation;
    enum exit_code code;

    if (!read_options(line, &options))
        return line->code;
    code = directory_open(line->directory, EXIT_CONFIGURATION, &recovering.directory);
    if (code != EXIT_OK)
        return code;
    recovering.has_new_key = options.new_key;
    code = exit_explained(node_files_check_rescued(recovering.directory.descriptor,
                                                   recovering.directory.path, &explanation),
                          &explanation);
    if (code == EXIT_OK)
        code = recover(line, &options, &recovering);
    if (code == EXIT_OK && options.keep_key)
        code = keep_key(line, &recovering);
    gossip_identity_destroy(recovering.identity);
    free(recovering.archive);
    directory_close(&recovering.directory);
    return code;
}

static const struct command_option recover_options[] = {
    {.name = "empty",
     OPTION_FLAG(struct recover_options, empty),
     .text = "start an empty store if no event can be verified; events that only this node had are "
             "lost"},
    {.name = "force",
     OPTION_FLAG(struct recover_options, force),
     .text = "build a new store even if the old one is sound, for a new epoch; leave out parts "
             "that the disk cannot read"},
    {.name = "new-key",
     OPTION_FLAG(struct recover_options, new_key),
     .text = "for a copy of another node: make it a node of its own in the same cluster, called N; "
             "it keeps the events "
             "as those of the other node"},
    {.name = "name",
     OPTION_TEXT(struct recover_options, name),
     .value = "N",
     .text = "with --new-key: 1 to 32 of A-Z a-z 0-9 . _ -"},
    {.name = "cluster",
     OPTION_TEXT(struct recover_options, cluster),
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "with --new-key: the key of the cluster"},
    {.name = "keep-key",
     OPTION_FLAG(struct recover_options, keep_key),
     .text = "for a node that stopped because a copy of it ran: forget that"},
    {.name = nullptr},
};

const struct command command_recover = {
    .name = "recover",
    .is_drastic = true,
    .group = GROUP_FILES,
    .is_long = true,
    .summary = "repair a stopped node whose store is damaged, missing or a copy",
    .usage = "[--dir D] [--empty | --force] [--json]\n"
             "                      | --new-key --name N --cluster KEYFILE | --keep-key",
    .text =
        "Builds a new store from all events and values that verify, even if parts of the old file\n"
        "cannot be read. The old files are kept, with a date in their names. At its next start\n"
        "the node fetches the rest from other nodes, and goes on in a new epoch, so it uses no\n"
        "event's name twice.\n"
        "\n"
        "Valid events that depend on missing ones go to an archive; `gossip import` it later. If\n"
        "the node has a key and no store, it gets an empty one. If nothing is wrong, recover\n"
        "changes nothing and exits with 1.\n",
    .json = "{\"recovered\":\"n1\",\"found\":12,\"events\":12,\"unreadable\":0, "
            "\"kept\":\"20260102T030405Z\", \"cloned\":false, "
            "\"waiting\":0,\"archive\":null}; with a floor also pruned, values, lost_values and "
            "lost_authors",
    .options = recover_options,
    .examples = "  gossip recover --dir n1\n"
                "  gossip recover --dir n1-copy --new-key --name n7 --cluster n1/cluster.key\n",
    .run = run,
};
