#include "store/sqlite/sqlite_names.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "store/base/node_files.h"
#include "store/sqlite/sqlite_backup.h"
#include "store/sqlite/sqlite_file.h"

constexpr int PATIENCE_MS = 2000;
constexpr int PAUSE_MS = 10;
constexpr int COPY_PAUSE_MS = 250;
constexpr int ANSWER_SIZE = 128;

enum name_state { NAME_OURS, NAME_MISSING, NAME_TAKEN };

/* ---- Looking. ---- */

static const char *last_part(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash == nullptr ? path : slash + 1;
}

/* A name that cannot be looked up counts as ours: that says nothing about the file. The first file
 * that is found under a name is ours too, since SQLite makes the log of some stores late. */
static enum name_state look_up(struct watched_name *watched)
{
    struct file_number found;

    if (watched->name == nullptr)
        return NAME_OURS;
    if (!file_number_read(watched->directory, watched->name, &found))
        return errno == ENOENT && watched->file.inode != 0 ? NAME_MISSING : NAME_OURS;
    if (watched->file.inode == 0)
        watched->file = found;
    watched->size = found.size;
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

bool sqlite_names_are_removed(struct sqlite_names *names)
{
    return names->is_watching && names->state <= STORE_FILES_MOVED &&
           (names->state == STORE_FILES_MOVED || is_directory_removed(names)) &&
           sqlite_names_are_lost(names);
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
    char *directory = written == nullptr ? nullptr : file_anchor(files, *written ? written : ".");
    char *whole = nullptr;

    if (directory != nullptr &&
        asprintf(&whole, "%s/%s", strcmp(directory, "/") == 0 ? "" : directory, last_part(path)) <
            0)
        whole = nullptr;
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
    names->written = file_absolute(given);
    if (names->given == nullptr || names->written == nullptr || names->log_path == nullptr)
        return GOSSIP_ERR_NOMEM;
    snprintf(directory, sizeof(directory), "%.*s",
             (int)(last_part(names->given) - names->given) - 1, names->given);
    names->from_parent = file_beside("../", last_part(directory));
    error = names->from_parent == nullptr
                ? GOSSIP_ERR_NOMEM
                : watch(&names->database, database->path, &database->explanation);
    if (error == GOSSIP_OK && readlink(given, directory, 1) > 0)
        error = watch(&names->link, names->given, &database->explanation);
    if (error < 0)
        return error;
    names->log = (struct watched_name){names->database.directory, last_part(names->log_path), {}};
    names->home.directory = names->parent.directory =
        names->link.name != nullptr ? names->link.directory : names->database.directory;
    names->home.name = names->from_parent;
    names->parent.name = "..";
    names->is_watching = file_number_read(names->home.directory, ".", &names->home.file);
    /* The first look notes the files. A directory that its parent does not show has no name to
     * lose. */
    (void)sqlite_names_are_lost(names);
    if (has_directory_moved(names))
        names->home.name = nullptr;
    return GOSSIP_OK;
}

void sqlite_names_clear(struct sqlite_names *names)
{
    if (names->database.name != nullptr)
        close(names->database.directory);
    if (names->link.name != nullptr)
        close(names->link.directory);
    free(names->given);
    free(names->written);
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

enum likeness { LIKENESS_UNKNOWN, LIKENESS_SAME, LIKENESS_OTHER };

/* Asks the open store and the one at path the same question. */
static enum likeness compare(struct sqlite_database *database, char *path, bool reads_log,
                             const char *sql)
{
    struct sqlite_database other = {.files = database->files, .path = path, .pin = -1};
    char answers[2][ANSWER_SIZE] = {"", ""};

    if (sqlite_file_ask(&other, reads_log, sql, answers[0], ANSWER_SIZE) < 0 || !*answers[0] ||
        sqlite_database_ask(database, sql, answers[1], ANSWER_SIZE) < 0 || !*answers[1])
        return LIKENESS_UNKNOWN;
    return strcmp(answers[0], answers[1]) == 0 ? LIKENESS_SAME : LIKENESS_OTHER;
}

/* Somebody may have emptied the directory and made a new node there, which a copy would block. */
static bool is_of_other_node(struct sqlite_names *names, struct sqlite_database *database)
{
    char path[PATH_MAX];

    return !has_database(names) && find_path(names, path) &&
           compare(database, path, false, SELECT_OWN_KEY) == LIKENESS_OTHER;
}

static bool is_at_its_path(const struct sqlite_names *names)
{
    struct file_number found;

    return file_number_read(AT_FDCWD, names->written, &found) &&
           file_number_is(found,
                          names->link.name != nullptr ? names->link.file : names->database.file);
}

/* Whether the path leads to a store of this node in another directory, as after a move to another
 * volume. To ask a store costs several commits, so only a thorough look asks a stranger again. */
static bool is_superseded(struct sqlite_names *names, struct sqlite_database *database,
                          bool is_thorough)
{
    struct file_number stranger = names->stranger;
    struct file_number home;
    struct file_number found;
    enum likeness likeness;
    char path[PATH_MAX];
    struct stat status;

    names->stranger = (struct file_number){};
    if (stat(names->written, &status) < 0)
        return false;
    found = (struct file_number){status.st_ino, status.st_dev};
    snprintf(path, sizeof(path), "%.*s.", (int)(last_part(names->written) - names->written),
             names->written);
    if (file_number_is(found, names->database.file) || !file_number_read(AT_FDCWD, path, &home) ||
        file_number_is(home, names->home.file))
        return false;
    likeness = !is_thorough && file_number_is(found, stranger)
                   ? LIKENESS_OTHER
                   : compare(database, names->written, true, SELECT_OWN_KEY);
    if (likeness == LIKENESS_OTHER)
        names->stranger = found;
    return likeness == LIKENESS_SAME;
}

/* That store began as a copy of ours. So it has all if it has our records, and our last event under
 * the same delivery number. */
static bool successor_has_all(struct sqlite_names *names, struct sqlite_database *database)
{
    char sql[320];

    snprintf(sql, sizeof(sql),
             "SELECT (SELECT count(*) FROM records) || ' ' || coalesce((SELECT "
             "hex(substr(hash_seal, 1, 32)) FROM events WHERE delivery = %" PRIu64
             "), (SELECT total(floor) FROM authors))",
             names->acknowledged);
    return compare(database, names->written, true, sql) == LIKENESS_SAME;
}

/* If we made a checkpoint between the copies of the database and of its log, the last pages are
 * there, and earlier ones are not. */
static bool is_successor_whole(struct sqlite_names *names, const struct sqlite_database *database)
{
    struct sqlite_database other = {.files = database->files, .path = names->written, .pin = -1};
    char answer[ANSWER_SIZE] = "";

    return sqlite_file_ask(&other, true, "PRAGMA quick_check(1)", answer, sizeof(answer)) >= 0 &&
           strcmp(answer, "ok") == 0;
}

/* A checkpoint overwrites the database in place. That is safe only if the next start finds that
 * database, and no other log that it would apply to it. */
static bool may_checkpoint(struct sqlite_names *names)
{
    return has_database(names) && look_up(&names->log) == NAME_MISSING;
}

/* No start could finish a checkpoint whose log has no name, so it must not run out of room. */
[[nodiscard]] static int checkpoint(struct sqlite_database *database)
{
    int error =
        database->failure != GOSSIP_OK ? database->failure : sqlite_database_allocate(database);

    return error < 0 ? error : sqlite_database_copy_log(database);
}

/* No save follows, so the rescue may have the reserve's room. It works without that too. */
static void drop_reserve(const struct sqlite_names *names, const struct sqlite_room *room)
{
    (void)unlinkat(names->database.directory, last_part(room->reserve_path), 0);
}

/* Without the check of the volume, each try would fill the disk for a moment. */
static int write_copy(struct sqlite_room *room, const char *store)
{
    struct sqlite_database *database = room->database;
    struct sqlite_backup *backup = nullptr;
    char path[PATH_MAX + sizeof(RESCUED_ENDING)];
    struct gossip_usage usage;
    struct statvfs volume;
    int result = sqlite_room_measure(room, &usage);

    snprintf(path, sizeof(path), "%.*s", (int)(last_part(store) - store), store);
    if (result >= 0 && statvfs(path, &volume) == 0 && volume.f_blocks > 0 &&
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

static enum store_files strand(struct sqlite_database *database, const char *lost, int error)
{
    struct explanation detail = database->explanation;

    explanation_set(&database->explanation, "%s: " FILE_NOT_RESCUED ": %s", lost,
                    error == GOSSIP_ERR_FULL ? "there is no room" : detail.text);
    return STORE_FILES_STRANDED;
}

/* Writes a copy beside path, and explains what has happened to lost. */
static enum store_files rescue_by_copy(struct sqlite_room *room, const char *path, const char *lost)
{
    struct explanation step;
    int error = write_copy(room, path);

    if (error < 0)
        return strand(room->database, lost, error);
    node_files_tell_rescued(path, &step);
    explanation_set(&room->database->explanation, "%s: was deleted or replaced while in use; %s",
                    lost, step.text);
    return STORE_FILES_COPIED;
}

static enum store_files rescue(struct sqlite_names *names, struct sqlite_room *room)
{
    struct sqlite_database *database = room->database;
    const char *lost =
        has_database(names) && look_up(&names->log) != NAME_OURS ? names->log_path : names->given;
    char path[PATH_MAX];

    drop_reserve(names, room);
    /* While the store was stranded, the names may have come back. */
    if (may_checkpoint(names) ? checkpoint(database) == GOSSIP_OK : !sqlite_names_are_lost(names)) {
        explanation_set(
            &database->explanation,
            "%s: was deleted or replaced while in use, but all that was acknowledged is in place "
            "now; start the node again, and delete no file of a store that is in use",
            lost);
        return STORE_FILES_IN_PLACE;
    }
    if (find_path(names, path))
        return rescue_by_copy(room, path, lost);
    explanation_set(&database->explanation, "its directory cannot be reached by a path");
    return strand(database, lost, GOSSIP_ERR_NOT_FOUND);
}

static enum store_files give_way(struct sqlite_names *names, struct sqlite_room *room)
{
    struct sqlite_database *database = room->database;
    char path[PATH_MAX];

    /* The copy may still be under way. */
    for (unsigned ms = 0; ms < PATIENCE_MS && !successor_has_all(names, database);
         ms += COPY_PAUSE_MS)
        nanosleep(&(struct timespec){.tv_nsec = COPY_PAUSE_MS * 1000000L}, nullptr);
    if (successor_has_all(names, database) && is_successor_whole(names, database)) {
        explanation_set(&database->explanation,
                        "%s: now leads to a copy of the store, which has all that was "
                        "acknowledged; start the node again",
                        names->written);
        return STORE_FILES_IN_PLACE;
    }
    if (sqlite_names_are_lost(names))
        return rescue_by_copy(room, names->written, names->written);
    explanation_set(&database->explanation,
                    "%s: now leads to a copy of the store that lacks acknowledged writes; to keep "
                    "them, put the directory of %s in its place before you start the node",
                    names->written, find_path(names, path) ? path : "the original");
    return STORE_FILES_LACKING;
}

/* Copies the bytes of the open database, which are those of its last checkpoint. */
static bool copy_database(const struct sqlite_database *database, const char *store)
{
    char path[PATH_MAX + sizeof(RESCUED_ENDING)];
    struct explanation ignored;
    ssize_t count = -1;
    off_t offset = 0;
    int copy;

    snprintf(path, sizeof(path), "%s" RESCUED_ENDING, store);
    if (database->files->ops->make(database->files, path, &ignored) < 0)
        return false;
    copy = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    while (copy >= 0 && (count = sendfile(copy, database->pin, &offset, INT_MAX)) > 0)
        ;
    if (count == 0)
        count = fsync(copy);
    if (copy >= 0)
        close(copy);
    if (count < 0)
        unlink(path);
    return count == 0;
}

/* The log is short, and the database has lost its name too. */
static void rescue_checkpoint(const struct sqlite_names *names, struct sqlite_database *database)
{
    char path[PATH_MAX];

    explanation_set(&database->explanation,
                    "%s: was deleted or replaced while in use, and its log was shortened; %s",
                    names->given,
                    find_path(names, path) && copy_database(database, path)
                        ? "the writes up to the last checkpoint are in the file beside it that "
                          "ends in " RESCUED_ENDING ", and the next start says how to restore that"
                        : "nothing could be rescued, so restore a backup");
}

/* The events that are gone may have reached peers or programs. A start without the side file opens
 * an epoch, so that their names are not used again. */
static enum store_files note_shortening(const struct sqlite_names *names,
                                        struct sqlite_database *database)
{
    struct explanation loss = database->explanation;
    int directory = openat(names->database.directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char side[NAME_MAX + 1];

    snprintf(side, sizeof(side), "%s.side", names->database.name);
    if ((unlinkat(names->database.directory, side, 0) < 0 && errno != ENOENT) || directory < 0 ||
        fsync(directory) < 0)
        explanation_set(&database->explanation, "%s; but first make sure that %s is removed",
                        loss.text, side);
    if (directory >= 0)
        close(directory);
    return STORE_FILES_LACKING;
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
            (void)checkpoint(room->database);
        if (ms >= PATIENCE_MS) {
            names->is_given_up = is_of_other_node(names, room->database);
            return names->is_given_up ? STORE_FILES_MOVED : rescue(names, room);
        }
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000L}, nullptr);
    }
    return names->state;
}

static enum store_files find_state(struct sqlite_names *names, struct sqlite_room *room,
                                   bool is_thorough)
{
    struct sqlite_database *database = room->database;
    enum store_files state = names->state;
    bool is_lost = sqlite_names_are_lost(names);
    /* The look at the names has brought both sizes. */
    bool is_usual = !is_thorough && !is_lost && state == STORE_FILES_KEPT &&
                    is_at_its_path(names) && names->log.size >= database->lengths.log &&
                    names->database.size >= database->lengths.database;

    if (sqlite_database_check_lengths(database, is_usual ? CHECK_SEAM : CHECK_ALL) < 0) {
        if (database->lengths.state == LENGTHS_SHORT_LOG && !has_database(names) &&
            !is_of_other_node(names, database))
            rescue_checkpoint(names, database);
        return note_shortening(names, database);
    }
    if (is_usual || names->is_given_up || database->failure == GOSSIP_ERR_DAMAGED)
        return state;
    if (is_superseded(names, database, is_thorough))
        return give_way(names, room);
    state = state == STORE_FILES_STRANDED ? rescue(names, room) : await_names(names, room);
    if (state > STORE_FILES_MOVED || names->is_given_up || !is_thorough)
        return state;
    return has_directory_moved(names) ? STORE_FILES_MOVED : STORE_FILES_KEPT;
}

static enum store_files update(struct sqlite_names *names, struct sqlite_room *room,
                               bool is_thorough)
{
    if (names->is_watching && names->state <= STORE_FILES_STRANDED)
        names->state = find_state(names, room, is_thorough);
    /* With that, closing leaves alone whatever has the names now. */
    if (names->state > STORE_FILES_STRANDED)
        room->database->failure = GOSSIP_ERR_IO;
    return names->state;
}

enum store_files sqlite_names_check(struct sqlite_names *names, struct sqlite_room *room)
{
    return update(names, room, false);
}

enum store_files sqlite_names_look(struct sqlite_names *names, struct sqlite_room *room)
{
    return update(names, room, true);
}
