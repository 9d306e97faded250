/* Puts a backup in the place of a stopped node's store. */
#include "cmd/base/args/command.h"

#include <errno.h>
#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/input.h"
#include "cmd/base/json_writer.h"
#include "cmd/server/node/health/advice.h"
#include "cmd/verbs/client/node_directory.h"
#include "cmd/verbs/common/recover_files.h"
#include "cmd/verbs/parts/kept_members.h"
#include "cmd/verbs/verify.h"
#include "gossip/format/identity.h"
#include "store/base/lock.h"
#include "store/sqlite/sqlite.h"

struct writes {
    const struct gossip_identity *own;
    bool has_any; /* The backup has an event of this node. */
};

static int note_writes(void *context, const struct gossip_record *record)
{
    struct writes *writes = context;

    if (record->kind == GOSSIP_RECORD_AUTHOR && record->as.author.have > 0 &&
        identity_had_key(writes->own, record->as.author.key))
        writes->has_any = true;
    return GOSSIP_OK;
}

static enum exit_code check(const struct command_line *line, const struct gossip_identity *own,
                            const char *backup, struct files *files, bool *ret_has_written)
{
    /* A plain copy of a store lacks this mark, which makes the node open a new epoch. */
    static const struct gossip_record mark = {.kind = GOSSIP_RECORD_META,
                                              .as.meta = {.name = "backup", .number = 1}};
    struct writes writes = {.own = own};
    enum exit_code code;
    int error;

    if (memcmp(files->identity->cluster, own->cluster, GOSSIP_KEY_SIZE) != 0 ||
        !identity_had_key(own, files->identity->key)) {
        complain("restore: %s is a backup of another node, called %s; nothing was changed: name a "
                 "backup of the node in %s; for another cluster's data, " COPY_VALUES,
                 backup, gossip_identity_name(files->identity), line->directory);
        return EXIT_CONFIGURATION;
    }
    code = verify_quietly(files, backup, line->json);
    if (code != EXIT_OK)
        return code;
    error = files->store->ops->load(files->store, note_writes, &writes);
    *ret_has_written = writes.has_any;
    if (error == GOSSIP_OK)
        error = files->store->ops->save(files->store, &mark, 1);
    if (error == GOSSIP_OK)
        error = sqlite_store_empty_log(files->store);
    if (error < 0)
        complain("restore: cannot build the new store: %s; the old one was left as it is",
                 files->store->ops->explain(files->store));
    return exit_for(error);
}

/* stamp is NULL if there was no store. A node that has no event of its own takes its new epoch for
 * its first, until a peer shows it another: see first_epoch.h. */
static enum exit_code tell(const struct command_line *line, const char *stamp, bool has_written)
{
    struct text text = {};

    if (line->json) {
        json_open(&text, nullptr);
        json_put_string(&text, "restored", line->directory);
        json_put_string(&text, "kept", stamp);
        if (!has_written)
            json_put_flag(&text, "names_may_repeat", true);
        json_close_line(&text);
        return output_print(&text);
    }
    text_add(&text, "the backup is sound, and is the node's store now\n");
    if (stamp)
        text_print(&text,
                   "the old files are kept as " DIRECTORY_STORE ".%s*\n"
                   "they take room beside --store-max: if you miss nothing once the node has "
                   "caught up, remove them\n",
                   stamp);
    text_add(
        &text,
        "start the node: it fetches later events from its peers, and goes on in a new epoch\n");
    if (!has_written)
        text_add(&text,
                 "the backup is from before the node's first write: if the node writes before a "
                 "peer answers,\nits events can get the short names of earlier ones; so "
                 "run `gossip wait in-step` before you write\n");
    return output_print(&text);
}

struct restored {
    char stamp[ASIDE_STAMP_SIZE];
    bool had_store;
    bool has_written;
    struct kept_members members;
};

static enum exit_code restore(const struct command_line *line, const struct directory *directory,
                              const char *backup, struct restored *ret_restored)
{
    char *stamp = ret_restored->stamp;
    struct gossip_identity *own = nullptr;
    struct files files = {};
    bool is_pending = false;
    enum exit_code code = aside_is_pending(directory, &is_pending);

    if (code == EXIT_OK && is_pending)
        code = aside_switch(directory, stamp);
    if (code != EXIT_OK)
        return code;
    code = aside_clean(directory);
    if (code == EXIT_OK)
        code = directory_key(directory, &own);
    if (code == EXIT_OK)
        code = directory_has(directory, DIRECTORY_STORE, &ret_restored->had_store);
    if (code == EXIT_OK && ret_restored->had_store) {
        kept_members_read(directory, &ret_restored->members);
        code = aside_clean(directory);
    }
    if (code == EXIT_OK)
        code = files_open_copy(directory, ASIDE_BUILDING, backup, &files);
    if (code == EXIT_OK)
        code = check(line, own, input_name(backup), &files, &ret_restored->has_written);
    files_close(&files);
    gossip_identity_destroy(own);
    if (code == EXIT_OK)
        code = aside_finish_building(directory);
    /* After a failure in the middle of the switch, the next try needs the new store. */
    if (code == EXIT_OK && (code = aside_switch(directory, stamp)) != EXIT_OK)
        return code;
    aside_clean(directory);
    return code;
}

/* For such a directory, other verbs advise `init`, whose new key would not fit the backup. */
static bool is_lost(const struct directory *directory)
{
    return !directory_holds(directory->path, DIRECTORY_KEY) &&
           !directory_holds(directory->path, DIRECTORY_STORE) &&
           !directory_holds(directory->path, DIRECTORY_STORE RESCUED_ENDING) && errno == ENOENT;
}

static enum exit_code run(struct command_line *line)
{
    struct directory directory;
    struct explanation explanation;
    struct restored restored = {};
    bool has_key = false;
    enum exit_code code;
    int error;
    int lock;

    if (!command_line_read(line, nullptr) || !command_line_check(line, 1, 1))
        return line->code;
    error = directory_find(line->directory, &directory, &explanation);
    if (error >= 0 && is_lost(&directory)) {
        directory_close(&directory);
        error = GOSSIP_ERR_NOT_FOUND;
    }
    if (error == GOSSIP_ERR_NOT_FOUND)
        explanation_set(&explanation,
                        "restore: %s has no " DIRECTORY_KEY
                        ", and a backup has none; put your copy of it back there, or name the "
                        "node's own directory",
                        line->directory);
    if (error < 0)
        return exit_explained(error, &explanation);
    code = directory_has(&directory, DIRECTORY_KEY, &has_key);
    if (code == EXIT_OK && !has_key) {
        code = exit_for(node_files_check(directory.descriptor, directory.path, &explanation));
        complain("%s", explanation.text);
    }
    if (code == EXIT_OK)
        code = aside_lock(&directory, &lock);
    if (code == EXIT_OK) {
        code = restore(line, &directory, line->arguments[0], &restored);
        lock_release(lock);
    }
    if (code == EXIT_OK)
        code = kept_members_give(&directory, &restored.members);
    if (code == EXIT_OK)
        code = tell(line, restored.had_store ? restored.stamp : nullptr, restored.has_written);
    kept_members_clear(&restored.members);
    directory_close(&directory);
    return code;
}

const struct command command_restore = {
    .name = "restore",
    .is_drastic = true,
    .group = GROUP_FILES,
    .is_long = true,
    .offers = OFFER_FILE,
    .summary = "put a backup in the place of a stopped node's store",
    .usage = "[--dir D] [--json] FILE",
    .text =
        "Checks that FILE is a sound backup of this node, and only then makes it the node's "
        "store.\n"
        "It needs room for FILE beside the old files, which are kept with a date in their names.\n"
        "The node goes on knowing the members that have joined since the backup, if there is room\n"
        "to read them from a copy of the old store.\n"
        "At its next start the node fetches later events from other nodes, its own too, and goes\n"
        "on in a new epoch. If FILE is from before the node's first write, restore advises you to\n"
        "wait for a peer before you write, and its JSON has names_may_repeat.\n",
    .json = "{\"restored\":\"n1\",\"kept\":\"20260102T030405Z\"}",
    .examples = "  gossip stop --dir n1; gossip restore --dir n1 n1-monday.db\n",
    .run = run,
};
