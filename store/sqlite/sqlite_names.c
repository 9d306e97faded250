#include "store/sqlite/sqlite_names.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "gossip/base/hex.h"
#include "store/base/node_files.h"
#include "store/sqlite/sqlite_backup.h"
#include "store/sqlite/sqlite_file.h"

enum { PATIENCE_MS = 2000, PAUSE_MS = 10 };

enum name_state { NAME_OURS, NAME_MISSING, NAME_TAKEN };

/* ---- Looking. ---- */

static const char *last_part(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash == NULL ? path : slash + 1;
}

/* A name that cannot be looked up counts as ours: that says nothing about the file. The first file
 * that is found under a name is ours too, since SQLite makes the log of some stores late. */
static enum name_state look_up(struct watched_name *watched)
{
    struct file_number found;

    if (watched->name == NULL)
        return NAME_OURS;
    if (!file_number_read(watched->directory, watched->name, &found))
        return errno == ENOENT && watched->file.inode != 0 ? NAME_MISSING : NAME_OURS;
    if (watched->file.inode == 0)
        watched->file = found;
    return file_number_is(found, watched->file) ? NAME_OURS : NAME_TAKEN;
}

/* A link may be made anew, as long as it leads to the same file. */
static bool has_database(struct sqlite_names *names)
{
    struct stat status;

    if (look_up(&names->database) != NAME_OURS)
        return false;
    return look_up(&names->link) == NAME_OURS ||
           (fstatat(names->link.directory, names->link.name, &status, 0) == 0 &&
            file_number_is((struct file_number){status.st_ino, status.st_dev},
                           names->database.file));
}

bool sqlite_names_are_lost(struct sqlite_names *names)
{
    return !has_database(names) || look_up(&names->log) != NAME_OURS;
}

static bool is_directory_removed(const struct sqlite_names *names)
{
    struct stat status;

    return fstat(names->home.directory, &status) == 0 && status.st_nlink == 0;
}

/* The root of a process is its own parent, and has no name that could be looked up. */
static bool has_directory_moved(struct sqlite_names *names)
{
    struct file_number parent;

    if (is_directory_removed(names))
        return true;
    return file_number_read(names->home.directory, "..", &parent) &&
           !file_number_is(parent, names->home.file) &&
           (look_up(&names->parent) != NAME_OURS || look_up(&names->home) != NAME_OURS);
}

/* Opens the directory of an absolute path. */
static int watch(struct watched_name *watched, const char *path, struct explanation *explanation)
{
    char directory[PATH_MAX];

    snprintf(directory, sizeof(directory), "%.*s", (int)(last_part(path) - path), path);
    watched->directory = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (watched->directory < 0)
        return file_failed(explanation, directory, "open it");
    watched->name = last_part(path);
    return GOSSIP_OK;
}

/* Resolves the links of a path but the last. Returns NULL without memory. */
static char *resolve_directory(const struct file_system *files, const char *path)
{
    char *written = strndup(path, (size_t)(last_part(path) - path));
    char *directory = written == NULL ? NULL : file_anchor(files, *written ? written : ".");
    char *whole = NULL;

    if (directory != NULL && asprintf(&whole, "%s/%s", strcmp(directory, "/") == 0 ? "" : directory,
                                      last_part(path)) < 0)
        whole = NULL;
    free(written);
    free(directory);
    return whole;
}

int sqlite_names_start(struct sqlite_names *names, struct sqlite_database *database,
                       const char *given)
{
    char directory[PATH_MAX];
    int error;

    if (!file_system_is_real(database->files))
        return GOSSIP_OK;
    names->given = resolve_directory(database->files, given);
    names->log_path = file_beside(database->path, "-wal");
    if (names->given == NULL || names->log_path == NULL)
        return GOSSIP_ERR_NOMEM;
    snprintf(directory, sizeof(directory), "%.*s",
             (int)(last_part(names->given) - names->given) - 1, names->given);
    names->from_parent = file_beside("../", last_part(directory));
    error = names->from_parent == NULL
                ? GOSSIP_ERR_NOMEM
                : watch(&names->database, database->path, &database->explanation);
    if (error == GOSSIP_OK && readlink(given, directory, 1) > 0)
        error = watch(&names->link, names->given, &database->explanation);
    if (error < 0)
        return error;
    names->log = (struct watched_name){names->database.directory, last_part(names->log_path), {0}};
    names->home.directory = names->parent.directory =
        names->link.name != NULL ? names->link.directory : names->database.directory;
    names->home.name = names->from_parent;
    names->parent.name = "..";
    names->is_watching = file_number_read(names->home.directory, ".", &names->home.file);
    /* The first look notes the files. A directory that its parent does not show has no name to
     * lose. */
    (void)sqlite_names_are_lost(names);
    if (has_directory_moved(names))
        names->home.name = NULL;
    return GOSSIP_OK;
}

void sqlite_names_clear(struct sqlite_names *names)
{
    if (names->database.name != NULL)
        close(names->database.directory);
    if (names->link.name != NULL)
        close(names->link.directory);
    free(names->given);
    free(names->from_parent);
    free(names->log_path);
}

/* ---- Rescuing. ---- */

/* Finds the path that the store has now: a directory above it may have been renamed. */
static bool find_path(const struct sqlite_names *names, char ret_path[PATH_MAX])
{
    char descriptor[32];
    struct file_number found;
    ssize_t size = last_part(names->given) - names->given - 1;

    snprintf(descriptor, sizeof(descriptor), "/proc/self/fd/%d", names->home.directory);
    snprintf(ret_path, PATH_MAX, "%s", names->given);
    for (int tries = 0; tries < 2 && size >= 0; tries++) {
        memcpy(ret_path + size, "/", 2);
        if (file_number_read(AT_FDCWD, ret_path, &found) && file_number_is(found, names->home.file))
            return snprintf(ret_path + size, PATH_MAX - (size_t)size, "/%s",
                            last_part(names->given)) < PATH_MAX - size;
        size = readlink(descriptor, ret_path, PATH_MAX - 2);
    }
    return false;
}

/* Somebody may have emptied the directory and made a new node there, which a copy would block. */
static bool is_of_other_node(struct sqlite_names *names, struct sqlite_database *database)
{
    char path[PATH_MAX];
    char own[2 * GOSSIP_KEY_SIZE + 2];
    uint8_t keys[2][GOSSIP_KEY_SIZE];
    struct sqlite_database other = {.files = database->files, .path = path, .pin = -1};

    return !has_database(names) && find_path(names, path) &&
           sqlite_file_peek(&other, keys[0]) == 1 &&
           sqlite_database_ask(database, "SELECT lower(hex(value)) FROM meta WHERE name = 'key'",
                               own, sizeof(own)) == GOSSIP_OK &&
           strlen(own) == (size_t)2 * GOSSIP_KEY_SIZE && hex_read(own, GOSSIP_KEY_SIZE, keys[1]) &&
           memcmp(keys[0], keys[1], GOSSIP_KEY_SIZE) != 0;
}

/* A checkpoint overwrites the database in place. That is safe only if the next start finds that
 * database, and no other log that it would apply to it. */
static bool may_checkpoint(struct sqlite_names *names)
{
    return has_database(names) && look_up(&names->log) == NAME_MISSING;
}

/* No save follows, so the rescue may have the reserve's room. It works without that too. */
static void drop_reserve(const struct sqlite_names *names, const struct sqlite_room *room)
{
    (void)unlinkat(names->database.directory, last_part(room->reserve_path), 0);
}

/* Without the check of the volume, each try would fill the disk for a moment. */
static int write_copy(struct sqlite_names *names, struct sqlite_room *room, const char *store)
{
    struct sqlite_database *database = room->database;
    struct sqlite_backup *backup = NULL;
    char path[PATH_MAX + sizeof(RESCUED_ENDING)];
    struct gossip_usage usage;
    struct statvfs volume;
    int result = sqlite_room_measure(room, &usage);

    if (result >= 0 && fstatvfs(names->home.directory, &volume) == 0 && volume.f_blocks > 0 &&
        (uint64_t)volume.f_bfree * volume.f_frsize < usage.used + usage.free)
        return GOSSIP_ERR_FULL;
    snprintf(path, sizeof(path), "%s" RESCUED_ENDING, store);
    if (result >= 0)
        result = sqlite_backup_begin(database->db, database->files, path, &database->explanation,
                                     &backup);
    while (result == 0)
        result = sqlite_backup_step(backup, &database->explanation);
    sqlite_backup_end(backup);
    return result;
}

static enum store_files rescue(struct sqlite_names *names, struct sqlite_room *room)
{
    struct sqlite_database *database = room->database;
    const char *lost =
        has_database(names) && look_up(&names->log) != NAME_OURS ? names->log_path : names->given;
    /* While the store was stranded, the names may have come back. */
    bool is_in_place = may_checkpoint(names) || !sqlite_names_are_lost(names);
    struct explanation detail = {"its directory cannot be reached by a path"};
    char path[PATH_MAX];
    int error = GOSSIP_ERR_NOT_FOUND;

    drop_reserve(names, room);
    if (is_in_place || find_path(names, path)) {
        error = !is_in_place            ? write_copy(names, room, path)
                : may_checkpoint(names) ? sqlite_database_copy_log(database)
                                        : GOSSIP_OK;
        detail = database->explanation;
    }
    if (error < 0) {
        explanation_set(&database->explanation, "%s: " FILE_NOT_RESCUED ": %s", lost,
                        error == GOSSIP_ERR_FULL ? "there is no room" : detail.text);
        return STORE_FILES_STRANDED;
    }
    if (is_in_place)
        explanation_set(&detail, "all that was acknowledged is in place now; start again");
    else
        node_files_tell_rescued(path, &detail);
    explanation_set(&database->explanation, "%s: was deleted or replaced while in use; %s", lost,
                    detail.text);
    /* With that, closing leaves alone whatever has the names now. */
    database->failure = GOSSIP_ERR_IO;
    return is_in_place ? STORE_FILES_CHECKPOINTED : STORE_FILES_COPIED;
}

/* Somebody may be removing the whole directory, which a new file would hinder. A checkpoint makes
 * no file, so it need not wait; if it fails, rescue() tries again. */
static enum store_files await_names(struct sqlite_names *names, struct sqlite_room *room)
{
    char path[PATH_MAX];

    for (unsigned ms = 0; sqlite_names_are_lost(names); ms += PAUSE_MS) {
        /* Not every file system counts the links of a directory. */
        if (is_directory_removed(names) || (has_directory_moved(names) && !find_path(names, path)))
            return STORE_FILES_MOVED;
        if (ms == 0 && may_checkpoint(names))
            (void)sqlite_database_copy_log(room->database);
        if (ms >= PATIENCE_MS) {
            names->is_given_up = is_of_other_node(names, room->database);
            return names->is_given_up ? STORE_FILES_MOVED : rescue(names, room);
        }
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000L}, NULL);
    }
    return names->state;
}

enum store_files sqlite_names_check(struct sqlite_names *names, struct sqlite_room *room)
{
    if (names->is_watching && !names->is_given_up && room->database->failure == GOSSIP_OK)
        names->state =
            names->state == STORE_FILES_STRANDED ? rescue(names, room) : await_names(names, room);
    return names->state;
}

enum store_files sqlite_names_look(struct sqlite_names *names, struct sqlite_room *room)
{
    if (sqlite_names_check(names, room) <= STORE_FILES_MOVED && names->is_watching &&
        !names->is_given_up)
        names->state = has_directory_moved(names) ? STORE_FILES_MOVED : STORE_FILES_KEPT;
    return names->state;
}
