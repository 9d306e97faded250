#include "store/sqlite/sqlite_backup.h"

#include <inttypes.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/gossip.h"
#include "store/sqlite/sqlite_database.h"
#include "store/sqlite/sqlite_file.h"
#include "store/sqlite/sqlite_pack.h"
#include "store/sqlite/sqlite_rows.h"

/* Few enough that a node with a thousand commits a second hardly notices a step. */
constexpr int PAGES_PER_STEP = 64;
constexpr int CHECKED_PER_STEP = 64 * 4096; /* Bytes. */
constexpr int STEPS_PER_SYNC = 12;          /* About 3 MB. */

struct sqlite_backup {
    struct file_system *files;
    char *path;
    char *copying; /* The path of the copy until it is complete. */
    char *lock_path;
    int lock;    /* On the file lock_path, or -1: one backup at a time is written to path. */
    sqlite3 *db; /* The store's connection, lent. */
    sqlite3 *copy;
    sqlite3_backup *backup; /* NULL once all pages are copied. */
    unsigned steps;         /* That have written to a copy. */
    bool is_made;           /* The file copying exists. */

    /* The check of the copy. Its explanations have the store's path: the damage is there too. */
    struct sqlite_database checked;
    struct sqlite_rows *rows;
    size_t part;

    /* A copy that has free pages is packed into a second file, which then takes its place. */
    char *packing;
    struct sqlite_pack pack;
    bool is_packing; /* That file exists. */
};

/* Explains a failure of the copy. It says nothing about the store, so it is never DAMAGED. */
static int failed(const struct sqlite_backup *backup, int code, struct explanation *explanation)
{
    int error = sqlite_classify(PHASE_READING, code, 0);

    explanation_set(explanation, "%s: copying failed: %s (SQLite %d); the store is as it was",
                    backup->path, sqlite3_errstr(code), code);
    return error == GOSSIP_ERR_FULL || error == GOSSIP_ERR_NOMEM ? error : GOSSIP_ERR_IO;
}

/* Explains a failure to read pages. Damaged pages are the store's, even if they are found in the
 * copy: DAMAGED. But if the copy's file cannot be read, that says nothing about the store. */
static int failed_at_pages(const struct sqlite_backup *backup, bool in_copy, int code,
                           struct explanation *explanation)
{
    int error = sqlite_classify(PHASE_READING, code, 0);

    if (error != GOSSIP_ERR_DAMAGED || (in_copy && (code & 0xff) == SQLITE_IOERR))
        return failed(backup, code, explanation);
    explanation_set(explanation,
                    "%s: cannot be copied: %s (SQLite %d); stop its node and run `gossip verify`, "
                    "which tells what is damaged",
                    sqlite3_db_filename(backup->db, "main"), sqlite3_errstr(code), code);
    return error;
}

static int check_free(const struct sqlite_backup *backup, struct explanation *explanation)
{
    struct sqlite_database new = {.files = backup->files, .path = backup->path};
    enum file_kind kind;
    uint64_t size;
    int error = backup->files->ops->examine(backup->files, backup->path, &kind, &size, explanation);

    if (error < 0)
        return error;
    if (kind != FILE_MISSING) {
        explanation_set(explanation, "%s: exists already; choose another name for the copy",
                        backup->path);
        return GOSSIP_ERR_EXISTS;
    }
    error = sqlite_file_check_log(&new);
    if (error < 0)
        *explanation = new.explanation;
    return error;
}

static int lock_copy(struct sqlite_backup *backup, struct explanation *explanation)
{
    int error = backup->files->ops->lock(backup->files, backup->lock_path, backup->path,
                                         &backup->lock, explanation);

    if (error == GOSSIP_ERR_LOCKED)
        explanation_set(explanation,
                        "%s: another backup is being written there; choose another name for the "
                        "copy, or wait until that one has ended",
                        backup->path);
    return error;
}

/* Removes the lock file while the lock is held. Whoever has opened the file meanwhile sees that it
 * has lost its name. */
static void unlock_copy(struct sqlite_backup *backup)
{
    struct explanation ignored;

    if (backup->lock < 0)
        return;
    backup->files->ops->remove(backup->files, backup->lock_path, &ignored);
    backup->files->ops->unlock(backup->files, backup->lock);
}

static int connect_to(const struct sqlite_backup *backup, const char *path, sqlite3 **ret_db)
{
    int code = sqlite3_open_v2(path, ret_db,
                               SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX |
                                   SQLITE_OPEN_PRIVATECACHE | SQLITE_OPEN_EXRESCODE,
                               backup->files->vfs);

    /* Nobody else opens the copy, so its log needs no shared index. */
    return code != SQLITE_OK
               ? code
               : sqlite3_exec(*ret_db, "PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = FULL",
                              nullptr, nullptr, nullptr);
}

static int open_copy(struct sqlite_backup *backup, struct explanation *explanation)
{
    int code = connect_to(backup, backup->copying, &backup->copy);

    if (code != SQLITE_OK)
        return failed(backup, code, explanation);
    backup->backup = sqlite3_backup_init(backup->copy, "main", backup->db, "main");
    return backup->backup == nullptr
               ? failed(backup, sqlite3_extended_errcode(backup->copy), explanation)
               : GOSSIP_OK;
}

int sqlite_backup_begin(sqlite3 *db, struct file_system *files, const char *path,
                        struct explanation *explanation, struct sqlite_backup **ret_backup)
{
    struct sqlite_backup *backup = calloc(1, sizeof(*backup));
    int error = GOSSIP_ERR_NOMEM;

    if (backup == nullptr)
        return GOSSIP_ERR_NOMEM;
    backup->files = files;
    backup->lock = -1;
    backup->db = db;
    backup->path = file_anchor(files, path);
    path = backup->path != nullptr ? backup->path : path;
    backup->copying = file_beside(path, ".copying");
    backup->packing = file_beside(path, ".packing");
    backup->lock_path = file_beside(path, ".copying.lock");
    backup->checked.path = strdup(sqlite3_db_filename(db, "main"));
    if (backup->path != nullptr && backup->copying != nullptr && backup->packing != nullptr &&
        backup->lock_path != nullptr && backup->checked.path != nullptr)
        error = check_free(backup, explanation);
    if (error == GOSSIP_OK)
        error = lock_copy(backup, explanation);
    if (error == GOSSIP_OK)
        error = sqlite_file_discard(files, backup->copying, explanation); /* Left by a kill. */
    if (error == GOSSIP_OK)
        error = files->ops->make(files, backup->copying, explanation);
    backup->is_made = error == GOSSIP_OK;
    if (error == GOSSIP_OK)
        error = open_copy(backup, explanation);
    if (error < 0) {
        sqlite_backup_end(backup);
        return error;
    }
    *ret_backup = backup;
    return GOSSIP_OK;
}

/* Explains why the copy's rows cannot be read. */
static int failed_at_rows(const struct sqlite_backup *backup, int error,
                          struct explanation *explanation)
{
    const char *text = backup->checked.explanation.text;
    size_t path_size = strlen(backup->checked.path);
    const char *end;

    /* The text begins with the path and ends with advice for a store that is opened. */
    if (strncmp(text, backup->checked.path, path_size) == 0 &&
        strncmp(text + path_size, ": ", 2) == 0)
        text += path_size + 2;
    end = strstr(text, "; ");
    if (error == GOSSIP_ERR_DAMAGED)
        explanation_set(explanation,
                        "%s: cannot be copied: %.*s; stop its node and run `gossip verify`, which "
                        "tells what is damaged",
                        backup->checked.path,
                        end == nullptr ? (int)strlen(text) : (int)(end - text), text);
    else
        explanation_set(explanation, "%s: copying failed: %.*s; the store is as it was",
                        backup->path, end == nullptr ? (int)strlen(text) : (int)(end - text), text);
    return error == GOSSIP_ERR_DAMAGED || error == GOSSIP_ERR_NOMEM ? error : GOSSIP_ERR_IO;
}

static int begin_check(struct sqlite_backup *backup, struct explanation *explanation)
{
    int error;

    backup->checked.db = backup->copy;
    backup->checked.files = backup->files;
    error = sqlite_rows_prepare(&backup->checked, &backup->rows);
    return error < 0 ? failed_at_rows(backup, error, explanation) : GOSSIP_OK;
}

/* Checks some more rows of the copy: otherwise damage would be found only when the backup is
 * needed. Returns 1 when all are checked. */
static int check_rows(struct sqlite_backup *backup, struct explanation *explanation)
{
    int result = sqlite_rows_check(backup->rows, &backup->part, CHECKED_PER_STEP);

    if (result < 0)
        return failed_at_rows(backup, result, explanation);
    if (result == 1) {
        sqlite_rows_free(backup->rows);
        backup->rows = nullptr;
    }
    return result;
}

/* Marks the copy as a backup. So the node that opens it knows that the copy may hold less than the
 * node has told others. */
static int mark(struct sqlite_backup *backup, struct explanation *explanation)
{
    int code = sqlite3_exec(backup->copy,
                            "INSERT INTO meta (name, value) VALUES ('backup', 1) "
                            "ON CONFLICT (name) DO UPDATE SET value = excluded.value",
                            nullptr, nullptr, nullptr);

    if (code == SQLITE_OK)
        code = sqlite3_wal_checkpoint_v2(backup->copy, nullptr, SQLITE_CHECKPOINT_TRUNCATE, nullptr,
                                         nullptr);
    return code == SQLITE_OK ? GOSSIP_OK : failed_at_pages(backup, true, code, explanation);
}

/* Gives the copy its name. Its content is durable already. If only the last sync fails, the copy
 * stays. */
static int name_copy(struct sqlite_backup *backup, struct explanation *explanation)
{
    static const char *const endings[] = {"-wal", "-journal"};
    struct file_system *files = backup->files;
    int error = check_free(backup, explanation);

    /* The log is empty and the journal is finished. SQLite keeps both files for the next
     * transaction, because the connection holds the copy exclusively. */
    for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]) && error == GOSSIP_OK; i++) {
        char *beside = file_beside(backup->copying, endings[i]);

        error =
            beside == nullptr ? GOSSIP_ERR_NOMEM : files->ops->remove(files, beside, explanation);
        free(beside);
    }
    if (error == GOSSIP_OK)
        error = files->ops->rename(files, backup->copying, backup->path, explanation);
    if (error == GOSSIP_OK)
        backup->is_made = false;
    if (error == GOSSIP_OK)
        error = files->ops->sync_directory(files, backup->path, explanation);
    return error;
}

/* Copies some more pages. Returns 1 when all are copied. */
static int copy_pages(struct sqlite_backup *backup, struct explanation *explanation)
{
    int code = sqlite3_backup_step(backup->backup, PAGES_PER_STEP);

    if (code == SQLITE_OK)
        return 0;
    if (code != SQLITE_DONE)
        return failed_at_pages(backup, false, code, explanation);
    code = sqlite3_backup_finish(backup->backup);
    backup->backup = nullptr;
    return code == SQLITE_OK ? 1 : failed(backup, code, explanation);
}

static int finish(struct sqlite_backup *backup, struct explanation *explanation)
{
    int error = mark(backup, explanation);
    int code;

    if (error < 0)
        return error;
    code = sqlite3_close(backup->copy);
    if (code != SQLITE_OK)
        return failed(backup, code, explanation);
    backup->copy = nullptr;
    error = name_copy(backup, explanation);
    return error < 0 ? error : 1;
}

/* Returns 1 if the copy is fine as it is. */
static int begin_packing(struct sqlite_backup *backup, struct explanation *explanation)
{
    bool is_needed;
    int code = sqlite_pack_is_needed(backup->copy, &is_needed);
    int error;

    if (code != SQLITE_OK || !is_needed)
        return code == SQLITE_OK ? 1 : failed(backup, code, explanation);
    error = sqlite_file_discard(backup->files, backup->packing, explanation); /* Left by a kill. */
    if (error == GOSSIP_OK)
        error = backup->files->ops->make(backup->files, backup->packing, explanation);
    if (error < 0)
        return error;
    backup->is_packing = true;
    backup->pack.from = backup->copy;
    code = connect_to(backup, backup->packing, &backup->pack.to);
    if (code == SQLITE_OK)
        code = sqlite_pack_begin(&backup->pack);
    return code == SQLITE_OK ? GOSSIP_OK : failed(backup, code, explanation);
}

/* Returns 1 when the packed file has taken the place of the copy. */
static int pack_rows(struct sqlite_backup *backup, struct explanation *explanation)
{
    int code = sqlite_pack_step(&backup->pack, CHECKED_PER_STEP);
    char *first = backup->copying;
    int error;

    if (code != SQLITE_DONE)
        return code == SQLITE_OK ? 0 : failed(backup, code, explanation);
    sqlite3_close(backup->copy);
    backup->copy = backup->pack.to;
    backup->pack.to = nullptr;
    backup->copying = backup->packing;
    backup->packing = first;
    error = sqlite_file_discard(backup->files, first, explanation);
    return error < 0 ? error : 1;
}

/* Syncs the copy now and then. Otherwise one step would wait until the disk has all of it. */
[[nodiscard]] static int sync_part(struct sqlite_backup *backup)
{
    sqlite3 *db = backup->is_packing ? backup->pack.to : backup->copy;
    sqlite3_file *file = nullptr;
    int code;

    if ((backup->backup == nullptr && !backup->is_packing) || ++backup->steps % STEPS_PER_SYNC != 0)
        return SQLITE_OK;
    code = sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    return code == SQLITE_OK ? file->pMethods->xSync(file, SQLITE_SYNC_NORMAL) : code;
}

int sqlite_backup_step(struct sqlite_backup *backup, struct explanation *explanation)
{
    int result = sync_part(backup);

    if (result != SQLITE_OK)
        return failed(backup, result, explanation);
    if (backup->backup != nullptr) {
        result = copy_pages(backup, explanation);
        return result == 1 ? begin_check(backup, explanation) : result;
    }
    if (backup->is_packing)
        result = pack_rows(backup, explanation);
    else if ((result = check_rows(backup, explanation)) == 1)
        result = begin_packing(backup, explanation);
    return result == 1 ? finish(backup, explanation) : result;
}

void sqlite_backup_end(struct sqlite_backup *backup)
{
    struct explanation ignored;

    if (backup == nullptr)
        return;
    sqlite3_backup_finish(backup->backup);
    sqlite_rows_free(backup->rows);
    sqlite_pack_clear(&backup->pack);
    sqlite3_close(backup->pack.to);
    sqlite3_close(backup->copy);
    if (backup->is_packing)
        sqlite_file_discard(backup->files, backup->packing, &ignored);
    if (backup->is_made) /* If this fails, the next backup does it. */
        sqlite_file_discard(backup->files, backup->copying, &ignored);
    unlock_copy(backup);
    free(backup->checked.path);
    free(backup->lock_path);
    free(backup->copying);
    free(backup->packing);
    free(backup->path);
    free(backup);
}
