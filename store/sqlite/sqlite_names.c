#include "store/sqlite/sqlite_names.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "store/base/node_files.h"
#include "store/sqlite/sqlite_backup.h"

enum { PATIENCE_MS = 2000, PAUSE_MS = 10 };

enum name_state { NAME_OURS, NAME_MISSING, NAME_TAKEN };

static const char *last_part(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash == NULL ? path : slash + 1;
}

/* A name that cannot be looked up counts as ours: that says nothing about the file. The first file
 * that is found under a name is ours too, since SQLite makes the log of some stores late. */
static enum name_state look_up(int directory, const char *name, struct file_number *known)
{
    struct file_number found;

    if (!file_number_read(directory, name, &found))
        return errno == ENOENT && known->inode != 0 ? NAME_MISSING : NAME_OURS;
    if (known->inode == 0)
        *known = found;
    return file_number_is(found, *known) ? NAME_OURS : NAME_TAKEN;
}

static enum name_state look_up_database(struct sqlite_names *names,
                                        const struct sqlite_database *database)
{
    return look_up(names->directory, last_part(database->path), &names->database);
}

static enum name_state look_up_log(struct sqlite_names *names)
{
    return look_up(names->directory, last_part(names->log_path), &names->log);
}

bool sqlite_names_are_lost(struct sqlite_names *names, const struct sqlite_database *database)
{
    return names->directory >= 0 &&
           (look_up_database(names, database) != NAME_OURS || look_up_log(names) != NAME_OURS);
}

/* The root of a process is its own parent, and has no name that could be looked up. */
static bool has_directory_moved(struct sqlite_names *names)
{
    struct file_number parent;

    if (!file_number_read(names->directory, "..", &parent))
        return errno == ENOENT;
    return !file_number_is(parent, names->own) &&
           (look_up(names->directory, "..", &names->parent) != NAME_OURS ||
            look_up(names->directory, names->from_parent, &names->own) != NAME_OURS);
}

int sqlite_names_start(struct sqlite_names *names, struct sqlite_database *database)
{
    char *directory;
    int error = GOSSIP_OK;

    if (!file_system_is_real(database->files))
        return GOSSIP_OK;
    directory = strndup(database->path, (size_t)(last_part(database->path) - database->path));
    if (directory == NULL)
        return GOSSIP_ERR_NOMEM;
    names->directory = open(directory[0] ? directory : ".", O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (names->directory < 0 || !file_number_read(names->directory, ".", &names->own))
        error = file_failed(&database->explanation, directory, "open it");
    if (strlen(directory) > 0)
        directory[strlen(directory) - 1] = '\0';
    names->from_parent = file_beside("../", last_part(directory));
    names->log_path = file_beside(database->path, "-wal");
    names->rescued_path = file_beside(database->path, RESCUED_ENDING);
    free(directory);
    if (error < 0)
        return error;
    if (names->from_parent == NULL || names->log_path == NULL || names->rescued_path == NULL)
        return GOSSIP_ERR_NOMEM;
    /* The first look notes the files. A directory that its parent does not show, such as one that
     * is reached through /proc, has no name to lose. */
    (void)sqlite_names_are_lost(names, database);
    if (has_directory_moved(names))
        strcpy(names->from_parent, ".");
    return GOSSIP_OK;
}

void sqlite_names_clear(struct sqlite_names *names)
{
    if (names->directory >= 0)
        close(names->directory);
    free(names->from_parent);
    free(names->log_path);
    free(names->rescued_path);
}

/* A checkpoint overwrites the database in place. That is safe only if the next start finds that
 * database, and no other log that it would apply to it. */
static bool may_checkpoint(struct sqlite_names *names, const struct sqlite_database *database)
{
    return look_up_database(names, database) == NAME_OURS && look_up_log(names) == NAME_MISSING;
}

/* Without the first check, each try would fill the disk for a moment. */
static int write_copy(struct sqlite_names *names, struct sqlite_room *room)
{
    struct sqlite_database *database = room->database;
    struct sqlite_backup *backup = NULL;
    struct gossip_usage usage;
    struct statvfs volume;
    int result = sqlite_room_free_reserve(room);

    if (result >= 0)
        result = sqlite_room_measure(room, &usage);
    if (result >= 0 && fstatvfs(names->directory, &volume) == 0 && volume.f_blocks > 0 &&
        (uint64_t)volume.f_bfree * volume.f_frsize < usage.used + usage.free)
        return GOSSIP_ERR_FULL;
    if (result >= 0)
        result = sqlite_backup_begin(database->db, database->files, names->rescued_path,
                                     &database->explanation, &backup);
    while (result == 0)
        result = sqlite_backup_step(backup, &database->explanation);
    sqlite_backup_end(backup);
    return result;
}

static enum store_files rescue(struct sqlite_names *names, struct sqlite_room *room)
{
    struct sqlite_database *database = room->database;
    bool checkpoints = may_checkpoint(names, database);
    const char *lost =
        look_up_database(names, database) == NAME_OURS ? names->log_path : database->path;
    int error = checkpoints ? sqlite_room_release(room) : write_copy(names, room);
    struct explanation detail = database->explanation;

    if (error < 0) {
        explanation_set(&database->explanation, "%s: " FILE_NOT_RESCUED ": %s", lost,
                        error == GOSSIP_ERR_FULL ? "there is no room" : detail.text);
        return STORE_FILES_STRANDED;
    }
    if (checkpoints)
        explanation_set(&detail, "all that was acknowledged is in the database now; start again");
    else
        node_files_tell_rescued(database->path, &detail);
    explanation_set(&database->explanation, "%s: was deleted or replaced while in use; %s", lost,
                    detail.text);
    /* With that, closing leaves alone whatever has the names now. */
    database->failure = GOSSIP_ERR_IO;
    return checkpoints ? STORE_FILES_CHECKPOINTED : STORE_FILES_COPIED;
}

/* Somebody may be removing the whole directory, which a new file would hinder. A checkpoint makes
 * no file, so it need not wait; if it fails, rescue() tries again. */
static enum store_files await_names(struct sqlite_names *names, struct sqlite_room *room)
{
    for (unsigned ms = 0; sqlite_names_are_lost(names, room->database); ms += PAUSE_MS) {
        if (has_directory_moved(names))
            return STORE_FILES_MOVED;
        if (ms == 0 && may_checkpoint(names, room->database))
            (void)sqlite_database_copy_log(room->database);
        if (ms >= PATIENCE_MS)
            return rescue(names, room);
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000L}, NULL);
    }
    return names->state;
}

enum store_files sqlite_names_check(struct sqlite_names *names, struct sqlite_room *room)
{
    if (room->database->failure != GOSSIP_OK)
        return names->state;
    names->state =
        names->state == STORE_FILES_STRANDED ? rescue(names, room) : await_names(names, room);
    return names->state;
}

enum store_files sqlite_names_look(struct sqlite_names *names, struct sqlite_room *room)
{
    if (names->directory >= 0 && sqlite_names_check(names, room) <= STORE_FILES_MOVED)
        names->state = has_directory_moved(names) ? STORE_FILES_MOVED : STORE_FILES_KEPT;
    return names->state;
}
