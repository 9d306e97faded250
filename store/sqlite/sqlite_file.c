#include "store/sqlite/sqlite_file.h"

#include <errno.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/hex.h"
#include "gossip/base/typed.h"
#include "gossip/gossip.h"
#include "store/base/node_files.h"
#include "store/sqlite/checksum.h"
#include "store/sqlite/migration.h"
#include "store/sqlite/schema.h"

/* The start of every SQLite file (https://sqlite.org/fileformat2.html#the_database_header). */
constexpr int HEADER_SIZE = 100;
constexpr int HEADER_WRITE_VERSION = 18; /* 2: its journal is a WAL. */
constexpr int HEADER_USER_VERSION = 60;
constexpr int HEADER_APPLICATION_ID = 68;

/* Everything that belongs to a database. The side file comes last. */
static const char *const endings[] = {"-wal",        "-journal",  ".reserve",     ".marker",
                                      ".marker.new", ".side.new", RESCUED_ENDING, ".side"};
constexpr int ENDINGS = sizeof(endings) / sizeof(endings[0]);

static bool is_beside(struct sqlite_database *database, const char *ending, int *error)
{
    struct file_system *files = database->files;
    char *beside = file_beside(database->path, ending);
    enum file_kind kind = FILE_MISSING;
    uint64_t size;

    if (beside == nullptr)
        *error = GOSSIP_ERR_NOMEM;
    else
        *error = files->ops->examine(files, beside, &kind, &size, &database->explanation);
    free(beside);
    return kind != FILE_MISSING;
}

/* Refuses a new file at the path while a file with this ending is left there. */
static int check_left(struct sqlite_database *database, const char *ending)
{
    int error;

    if (!is_beside(database, ending, &error))
        return error;
    explanation_set(&database->explanation, "%s%s: is left of an earlier store; move it away first",
                    database->path, ending);
    return GOSSIP_ERR_EXISTS;
}

int sqlite_file_check_log(struct sqlite_database *database)
{
    int error = check_left(database, "-wal");

    return error == GOSSIP_OK ? check_left(database, "-journal") : error;
}

int sqlite_file_check_rescued(struct file_system *files, const char *path,
                              struct explanation *explanation)
{
    char *copy = file_beside(path, RESCUED_ENDING);
    enum file_kind kind = FILE_MISSING;
    struct explanation step;

    if (copy == nullptr)
        return GOSSIP_ERR_NOMEM;
    /* If that fails, so does opening the store, which tells more. */
    (void)files->ops->examine(files, copy, &kind, &(uint64_t){}, &step);
    free(copy);
    if (kind == FILE_MISSING)
        return GOSSIP_OK;
    node_files_tell_rescued(path, &step);
    explanation_set(explanation, RESCUED_REFUSAL, path, step.text);
    return GOSSIP_ERR_INVALID;
}

/* The copy of an earlier store must not keep a new one from being opened. */
static int set_rescued_aside(struct sqlite_database *database)
{
    char *from = file_beside(database->path, RESCUED_ENDING);
    char *to = file_beside(database->path, EARLIER_ENDING);
    int error = GOSSIP_ERR_NOMEM;

    if (from != nullptr && to != nullptr && is_beside(database, RESCUED_ENDING, &error))
        error = database->files->ops->rename(database->files, from, to, &database->explanation);
    free(from);
    free(to);
    return error;
}

int sqlite_file_check_free(struct sqlite_database *database)
{
    int error;

    if (is_beside(database, "", &error)) {
        explanation_set(&database->explanation,
                        "%s: exists already; open it, or choose another path", database->path);
        return GOSSIP_ERR_EXISTS;
    }
    if (error == GOSSIP_OK)
        error = sqlite_file_check_log(database);
    /* A side file shows that events were written before, and an empty store would number its events
     * from 1 again. */
    return error == GOSSIP_OK ? check_left(database, ".side") : error;
}

/* Explains a failure of SQLite's file functions. Must be called at once, because it reads errno. */
static int plain_failed(struct sqlite_database *database, int code)
{
    sqlite3_vfs *vfs = sqlite3_vfs_find(database->files->vfs);

    return sqlite_database_failed_with(database, PHASE_OPENING, code,
                                       vfs->xGetLastError(vfs, 0, nullptr));
}

/* A file opened with SQLite's own file functions. If this process opened and closed the database in
 * another way, it would lose the locks that it may hold on it. */
struct plain_file {
    sqlite3_filename name;
    sqlite3_file *file;
    bool is_readonly;
};

static void close_plain(struct plain_file *plain)
{
    if (plain->file != nullptr && plain->file->pMethods != nullptr)
        plain->file->pMethods->xClose(plain->file);
    sqlite3_free_filename(plain->name);
    free(plain->file);
}

static int open_plain(struct sqlite_database *database, const char *path, int flags,
                      struct plain_file *ret_plain)
{
    sqlite3_vfs *vfs = sqlite3_vfs_find(database->files->vfs);
    struct plain_file plain = {
        .name = sqlite3_create_filename(path, "", "", 0, nullptr),
        .file = calloc(1, (size_t)vfs->szOsFile),
    };
    int error;
    int code = SQLITE_NOMEM;

    if (plain.name != nullptr && plain.file != nullptr)
        code = vfs->xOpen(vfs, plain.name, plain.file, flags, &flags);
    if (code == SQLITE_OK) {
        plain.is_readonly = (flags & SQLITE_OPEN_READONLY) != 0;
        *ret_plain = plain;
        return GOSSIP_OK;
    }
    if ((code & 0xff) == SQLITE_CANTOPEN) {
        errno = vfs->xGetLastError(vfs, 0, nullptr);
        error = file_failed(&database->explanation, path, "open it");
    } else {
        error = sqlite_database_failed(database, PHASE_OPENING, code);
    }
    close_plain(&plain);
    return error;
}

int sqlite_file_check_unused(struct sqlite_database *database)
{
    struct plain_file plain;
    int error =
        open_plain(database, database->path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_MAIN_DB, &plain);
    int code;

    if (error < 0)
        return error;
    code = plain.file->pMethods->xLock(plain.file, SQLITE_LOCK_SHARED);
    /* A file that is open for reading only cannot be locked for writing. */
    if (code == SQLITE_OK && !plain.is_readonly)
        code = plain.file->pMethods->xLock(plain.file, SQLITE_LOCK_EXCLUSIVE);
    if (code != SQLITE_OK)
        error = sqlite_database_failed(database, PHASE_OPENING, code);
    plain.file->pMethods->xUnlock(plain.file, SQLITE_LOCK_NONE);
    close_plain(&plain);
    return error;
}

/* Reads the header. Bytes past the end of the file are 0. */
static int read_header(struct sqlite_database *database, uint8_t ret_header[HEADER_SIZE])
{
    struct plain_file plain;
    int error =
        open_plain(database, database->path, SQLITE_OPEN_READONLY | SQLITE_OPEN_MAIN_DB, &plain);
    int code;

    if (error < 0)
        return error;
    code = plain.file->pMethods->xRead(plain.file, ret_header, HEADER_SIZE, 0);
    if (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ)
        error = plain_failed(database, code);
    close_plain(&plain);
    return error;
}

static int judge_version(struct sqlite_database *database, uint64_t version)
{
    if (version == SCHEMA_VERSION || (version < SCHEMA_VERSION && migration_from((int)version)))
        return GOSSIP_OK;
    if (version > SCHEMA_VERSION) {
        explanation_set(&database->explanation,
                        "%s: was made by a newer version (its tables are of version %" PRIu64
                        ", ours of %d); use that version",
                        database->path, version, SCHEMA_VERSION);
        return GOSSIP_ERR_FOREIGN;
    }
    explanation_set(&database->explanation, "%s: its tables are of no version that ever was; %s",
                    database->path, sqlite_advice(PHASE_OPENING, GOSSIP_ERR_DAMAGED));
    return GOSSIP_ERR_DAMAGED;
}

int sqlite_file_examine(struct sqlite_database *database)
{
    uint8_t header[HEADER_SIZE];
    enum file_kind kind;
    uint64_t size;
    int error = database->files->ops->examine(database->files, database->path, &kind, &size,
                                              &database->explanation);

    if (error < 0)
        return error;
    if (kind == FILE_OTHER) {
        explanation_set(&database->explanation, "%s: is not a regular file; name a store's file",
                        database->path);
        return GOSSIP_ERR_FOREIGN;
    }
    if (size == 0) {
        explanation_set(&database->explanation,
                        "%s: is empty, which no store ever is; put a backup there, with no "
                        "old -wal beside it, or run "
                        "`gossip recover`",
                        database->path);
        return GOSSIP_ERR_DAMAGED;
    }
    error = read_header(database, header);
    if (error < 0)
        return error;
    if (typed_compressor(header, sizeof(header)) != nullptr) {
        explanation_set(&database->explanation,
                        "%s: is compressed with %s, and must be unpacked first", database->path,
                        typed_compressor(header, sizeof(header)));
        return GOSSIP_ERR_FOREIGN;
    }
    if (memcmp(header, "SQLite format 3", 16) != 0) {
        explanation_set(&database->explanation,
                        "%s: is not an SQLite database; name a store's file, or restore a backup "
                        "if this was one",
                        database->path);
        return GOSSIP_ERR_FOREIGN;
    }
    if (get_fixed(header + HEADER_APPLICATION_ID, 4) != SCHEMA_APPLICATION_ID) {
        explanation_set(&database->explanation,
                        "%s: is the database of another program (application id %" PRIu64
                        ", not %d); name a store's file",
                        database->path, get_fixed(header + HEADER_APPLICATION_ID, 4),
                        SCHEMA_APPLICATION_ID);
        return GOSSIP_ERR_FOREIGN;
    }
    error = judge_version(database, get_fixed(header + HEADER_USER_VERSION, 4));
    if (error < 0)
        return error;
    /* SQLite would write this journal back into the database. A store that uses a WAL never has
     * one. */
    if (header[HEADER_WRITE_VERSION] == 2 && is_beside(database, "-journal", &error)) {
        explanation_set(&database->explanation,
                        "%s-journal: does not belong to this store; move it away", database->path);
        return GOSSIP_ERR_DAMAGED;
    }
    return error;
}

/* Makes the tables in the empty file path. Afterwards the log is empty. */
static int build(struct sqlite_database *database, const char *path)
{
    char text[128];
    int error = sqlite_database_connect(database, path);
    int code;

    if (error < 0)
        return error;
    snprintf(text, sizeof(text), "PRAGMA page_size = %d; PRAGMA auto_vacuum = INCREMENTAL",
             database->files->page_size > 0 ? (int)database->files->page_size : SCHEMA_PAGE_SIZE);
    code = sqlite3_exec(database->db, text, nullptr, nullptr, nullptr);
    if (code != SQLITE_OK)
        return sqlite_database_failed(database, PHASE_OPENING, code);
    error = sqlite_database_use_log(database);
    if (error < 0)
        return error;
    snprintf(text, sizeof(text), "BEGIN; PRAGMA application_id = %d; PRAGMA user_version = %d",
             SCHEMA_APPLICATION_ID, SCHEMA_VERSION);
    code = sqlite3_exec(database->db, text, nullptr, nullptr, nullptr);
    for (size_t i = 0; i < schema_object_count && code == SQLITE_OK; i++)
        code = sqlite3_exec(database->db, schema_objects[i].sql, nullptr, nullptr, nullptr);
    if (code == SQLITE_OK)
        code = sqlite3_exec(database->db, "COMMIT", nullptr, nullptr, nullptr);
    if (code == SQLITE_OK)
        code = sqlite3_wal_checkpoint_v2(database->db, "main", SQLITE_CHECKPOINT_TRUNCATE, nullptr,
                                         nullptr);
    return code == SQLITE_OK ? GOSSIP_OK : sqlite_database_failed(database, PHASE_OPENING, code);
}

int sqlite_file_discard(struct file_system *files, const char *path,
                        struct explanation *explanation)
{
    static const char *const parts[] = {"-wal", "-journal", ""};
    int error = GOSSIP_OK;

    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]) && error == GOSSIP_OK; i++) {
        char *beside = file_beside(path, parts[i]);

        error =
            beside == nullptr ? GOSSIP_ERR_NOMEM : files->ops->remove(files, beside, explanation);
        free(beside);
    }
    return error;
}

/* Makes the file under a temporary name and then renames it, so that a crash leaves a complete
 * store or none. The lock is held, so a file that has the temporary name is left from such a crash.
 */
int sqlite_file_create(struct sqlite_database *database)
{
    struct file_system *files = database->files;
    char *creating = file_beside(database->path, ".creating");
    char *wal = file_beside(database->path, ".creating-wal");
    struct explanation ignored;
    int error = creating == nullptr || wal == nullptr
                    ? GOSSIP_ERR_NOMEM
                    : sqlite_file_discard(files, creating, &database->explanation);

    if (error == GOSSIP_OK)
        error = set_rescued_aside(database);
    if (error == GOSSIP_OK)
        error = files->ops->make(files, creating, &database->explanation);
    if (error == GOSSIP_OK) {
        error = build(database, creating);
        sqlite_database_disconnect(database);
        database->failure = GOSSIP_OK; /* It was that of the temporary file. */
        if (error == GOSSIP_OK)
            error = files->ops->remove(files, wal, &database->explanation); /* It is empty. */
        if (error == GOSSIP_OK)
            error = files->ops->rename(files, creating, database->path, &database->explanation);
        if (error < 0) /* If it stays, the next attempt removes it. */
            sqlite_file_discard(files, creating, &ignored);
    }
    if (error == GOSSIP_OK) {
        error = files->ops->sync_directory(files, database->path, &database->explanation);
        if (error < 0) /* If it stays, it is an empty store that can be opened. */
            sqlite_file_discard(files, database->path, &ignored);
    }
    free(creating);
    free(wal);
    return error;
}

[[nodiscard]] static int sync_file(sqlite3_file *file)
{
    return file->pMethods->xSync(file, SQLITE_SYNC_FULL);
}

/* Writes the same bytes again, from offset from up to end. */
static int write_anew(sqlite3_file *file, sqlite3_int64 from, sqlite3_int64 end)
{
    uint8_t buffer[4096];
    int code = SQLITE_OK;

    for (sqlite3_int64 done = from; done < end && code == SQLITE_OK; done += sizeof(buffer)) {
        int now =
            end - done < (sqlite3_int64)sizeof(buffer) ? (int)(end - done) : (int)sizeof(buffer);

        code = file->pMethods->xRead(file, buffer, now, done);
        if (code == SQLITE_OK)
            code = file->pMethods->xWrite(file, buffer, now, done);
    }
    return code;
}

static uint32_t big_endian(const uint8_t bytes[4])
{
    return (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 | (uint32_t)bytes[2] << 8 | bytes[3];
}

/*
 * Writes all database pages again that have a frame in the log, valid or not: only these can have
 * been copied from it. If the log's header does not tell the page size, writes all pages again. (If
 * the page number in a frame is damaged, another page is written again.)
 * https://www.sqlite.org/fileformat2.html#walformat
 */
static int write_pages_anew(sqlite3_file *file, sqlite3_file *log)
{
    constexpr int HEADER = 32;
    constexpr int FRAME = 24;
    constexpr int PAGE_MIN = 512;
    constexpr int PAGE_MAX = 65536;
    uint8_t header[HEADER];
    sqlite3_int64 size;
    sqlite3_int64 log_size;
    uint32_t page_size;
    int code = file->pMethods->xFileSize(file, &size);

    if (code == SQLITE_OK)
        code = log->pMethods->xFileSize(log, &log_size);
    if (code != SQLITE_OK || log_size < HEADER)
        return code;
    code = log->pMethods->xRead(log, header, HEADER, 0);
    page_size = big_endian(header + 8);
    if (code != SQLITE_OK)
        return code;
    if (page_size < PAGE_MIN || page_size > PAGE_MAX || (page_size & (page_size - 1)) != 0)
        return write_anew(file, 0, size);
    for (sqlite3_int64 at = HEADER; at + FRAME <= log_size && code == SQLITE_OK;
         at += FRAME + page_size) {
        sqlite3_int64 end;

        code = log->pMethods->xRead(log, header, FRAME, at);
        end = (sqlite3_int64)big_endian(header) * page_size;
        if (code == SQLITE_OK && end >= page_size && end <= size)
            code = write_anew(file, end - page_size, end);
    }
    return code;
}

static int renew_files(sqlite3_file *file, sqlite3_file *log)
{
    sqlite3_int64 size;
    int code = log->pMethods->xFileSize(log, &size);

    if (code == SQLITE_OK)
        code = write_anew(log, 0, size);
    if (code == SQLITE_OK)
        code = sync_file(log);
    if (code == SQLITE_OK)
        code = write_pages_anew(file, log);
    return code == SQLITE_OK ? sync_file(file) : code;
}

/*
 * Makes durable what a killed process has left in the log, before anybody sees it. SQLite's lock on
 * the database must be held.
 *
 * The disk may not have all of the log. Either it was never synced, or the sync failed: then Linux
 * shows the data as long as the machine runs, but no later sync writes it. If the machine died now,
 * the node would forget events that others have seen, and all later commits, because a log ends at
 * its first hole. So the same bytes are written again. The database pages that were copied from the
 * log are written again too: if the log proves damaged, they may be all there is.
 *
 * Files that this process may not write are left alone: SQLite refuses them later.
 */
static int renew_log(struct sqlite_database *database)
{
    char *path = file_beside(database->path, "-wal");
    struct plain_file file;
    struct plain_file log;
    int error = GOSSIP_ERR_NOMEM;
    int code;

    if (path != nullptr)
        error = open_plain(database, path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_WAL, &log);
    free(path);
    if (error < 0)
        return error;
    error =
        open_plain(database, database->path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_MAIN_DB, &file);
    if (error == GOSSIP_OK) {
        code = log.is_readonly || file.is_readonly ? SQLITE_OK : renew_files(file.file, log.file);
        if (code != SQLITE_OK)
            error = plain_failed(database, code);
        close_plain(&file);
    }
    close_plain(&log);
    return error;
}

static int check_version(struct sqlite_database *database, uint64_t *ret_version)
{
    char answer[32];
    int error = sqlite_database_ask(database, "PRAGMA user_version", answer, sizeof(answer));

    if (error < 0)
        return error;
    *ret_version = strtoull(answer, nullptr, 10);
    return judge_version(database, *ret_version);
}

/* Checks one row of sqlite_schema. *seen counts the rows that are ours. */
static int judge_object(struct sqlite_database *database, const char *type, const char *name,
                        const char *sql, size_t *seen)
{
    /* Left by ANALYZE in the sqlite3 shell. */
    if (strncmp(name, "sqlite_stat", strlen("sqlite_stat")) == 0)
        return GOSSIP_OK;
    for (size_t i = 0; i < schema_object_count; i++) {
        if (strcmp(schema_objects[i].name, name) != 0)
            continue;
        (*seen)++;
        if (strcmp(schema_objects[i].type, type) == 0 && strcmp(schema_objects[i].sql, sql) == 0)
            return GOSSIP_OK;
        explanation_set(&database->explanation, "%s: %s %s is not as it must be; %s",
                        database->path, type, name,
                        sqlite_advice(PHASE_OPENING, GOSSIP_ERR_DAMAGED));
        return GOSSIP_ERR_DAMAGED;
    }
    explanation_set(&database->explanation,
                    "%s: has a %s %s, which no store has; drop it with the sqlite3 shell if you "
                    "know it, or restore a backup",
                    database->path, type, name);
    return GOSSIP_ERR_FOREIGN;
}

/* Accepts only our own tables, indexes and views, and only if all are there. A foreign database may
 * contain triggers, views and expressions that run when it is used. */
static int check_schema(struct sqlite_database *database)
{
    sqlite3_stmt *statement = nullptr;
    size_t seen = 0;
    int error = GOSSIP_OK;
    int code =
        sqlite3_prepare_v2(database->db,
                           "SELECT coalesce(type, ''), coalesce(name, ''), sql FROM sqlite_schema "
                           "WHERE sql IS NOT NULL",
                           -1, &statement, nullptr);

    while (code == SQLITE_OK && error == GOSSIP_OK &&
           (code = sqlite3_step(statement)) == SQLITE_ROW) {
        const char *type = (const char *)sqlite3_column_text(statement, 0);
        const char *name = (const char *)sqlite3_column_text(statement, 1);
        const char *sql = (const char *)sqlite3_column_text(statement, 2);

        code = SQLITE_OK;
        if (type == nullptr || name == nullptr || sql == nullptr)
            code = SQLITE_NOMEM;
        else
            error = judge_object(database, type, name, sql, &seen);
    }
    sqlite3_finalize(statement);
    if (code != SQLITE_OK && code != SQLITE_DONE)
        return sqlite_database_failed(database, PHASE_OPENING, code);
    if (error == GOSSIP_OK && seen != schema_object_count) {
        explanation_set(&database->explanation, "%s: some of its tables are missing; %s",
                        database->path, sqlite_advice(PHASE_OPENING, GOSSIP_ERR_DAMAGED));
        error = GOSSIP_ERR_DAMAGED;
    }
    return error;
}

/* An SQL function. Returns NULL for values that no row of ours has. The column is NOT NULL, so the
 * migration then fails. */
static void event_checksum(sqlite3_context *call, int, sqlite3_value **values)
{
    if (sqlite3_value_type(values[0]) == SQLITE_INTEGER &&
        sqlite3_value_type(values[1]) == SQLITE_INTEGER &&
        sqlite3_value_type(values[2]) == SQLITE_INTEGER)
        sqlite3_result_int64(call, checksum_event((uint64_t)sqlite3_value_int64(values[0]),
                                                  (uint32_t)sqlite3_value_int64(values[1]),
                                                  (uint64_t)sqlite3_value_int64(values[2]),
                                                  sqlite3_value_blob(values[3]),
                                                  (size_t)sqlite3_value_bytes(values[3]),
                                                  sqlite3_value_blob(values[4]),
                                                  (size_t)sqlite3_value_bytes(values[4])));
}

static void context_checksum(sqlite3_context *call, int, sqlite3_value **values)
{
    if (sqlite3_value_type(values[0]) == SQLITE_INTEGER)
        sqlite3_result_int64(call, checksum_context((uint64_t)sqlite3_value_int64(values[0]),
                                                    sqlite3_value_blob(values[1]),
                                                    (size_t)sqlite3_value_bytes(values[1])));
}

/* Adds the SQL functions that steps may call. */
static int add_functions(sqlite3 *db)
{
    constexpr int FLAGS = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_DIRECTONLY;
    int code = sqlite3_create_function(db, "event_checksum", 5, FLAGS, nullptr, event_checksum,
                                       nullptr, nullptr);

    return code != SQLITE_OK ? code
                             : sqlite3_create_function(db, "context_checksum", 2, FLAGS, nullptr,
                                                       context_checksum, nullptr, nullptr);
}

/* Runs statement once. If it has parameters, runs it for one range of events after the other. */
static int run_statement(sqlite3 *db, sqlite3_stmt *statement)
{
    constexpr int EVENTS_AT_ONCE = 5000;
    sqlite3_stmt *next = nullptr;
    int64_t last = 0;
    int code;

    if (sqlite3_bind_parameter_count(statement) == 0) {
        while ((code = sqlite3_step(statement)) == SQLITE_ROW)
            ;
        return code;
    }
    code = sqlite3_prepare_v2(
        db, "SELECT delivery FROM events WHERE delivery > ?1 ORDER BY delivery LIMIT 1", -1, &next,
        nullptr);
    while (code == SQLITE_OK) {
        int64_t first;

        sqlite3_bind_int64(next, 1, last);
        code = sqlite3_step(next);
        if (code != SQLITE_ROW)
            break;
        first = sqlite3_column_int64(next, 0);
        sqlite3_reset(next);
        last = first < INT64_MAX - EVENTS_AT_ONCE ? first + EVENTS_AT_ONCE - 1 : INT64_MAX;
        sqlite3_bind_int64(statement, 1, first);
        sqlite3_bind_int64(statement, 2, last);
        code = sqlite3_step(statement);
        if (code == SQLITE_DONE)
            code = sqlite3_reset(statement);
    }
    sqlite3_finalize(next);
    return code;
}

/* Runs all statements of sql. Returns SQLite's code. */
static int run_step(sqlite3 *db, const char *sql)
{
    int code = SQLITE_OK;

    while (code == SQLITE_OK && *sql != '\0') {
        sqlite3_stmt *statement = nullptr;

        code = sqlite3_prepare_v2(db, sql, -1, &statement, &sql);
        if (code == SQLITE_OK && statement != nullptr)
            code = run_statement(db, statement);
        sqlite3_finalize(statement);
        if (code == SQLITE_DONE)
            code = SQLITE_OK;
    }
    return code;
}

/* Migrates older tables and checks them, in a transaction that stays open. If the file is refused,
 * closing the connection rolls back. SQLite's defensive mode is off meanwhile, because steps may
 * write the text of tables. */
static int migrate(struct sqlite_database *database, uint64_t version)
{
    char text[64];
    char is_early[2] = "";
    int code = add_functions(database->db);
    int error = version == 5 ? sqlite_database_ask(database, migration_is_early_5, is_early,
                                                   sizeof(is_early))
                             : GOSSIP_OK;

    if (error < 0)
        return error;
    database->old_version = version;
    database->reads_old = version == 5 && is_early[0] != '1';
    if (code == SQLITE_OK)
        code = sqlite3_db_config(database->db, SQLITE_DBCONFIG_DEFENSIVE, 0, nullptr);
    if (code == SQLITE_OK)
        code = sqlite3_exec(database->db, "BEGIN IMMEDIATE", nullptr, nullptr, nullptr);
    if (code == SQLITE_OK && is_early[0] == '1')
        code = run_step(database->db, migration_from_early_5);
    while (code == SQLITE_OK && version < SCHEMA_VERSION) {
        const struct migration *step = migration_from((int)version);

        if (step == nullptr) {
            explanation_set(&database->explanation,
                            "%s: nothing leads on from version %" PRIu64 "; %s", database->path,
                            version, sqlite_advice(PHASE_OPENING, GOSSIP_ERR_DAMAGED));
            return GOSSIP_ERR_DAMAGED;
        }
        code = run_step(database->db, step->sql);
        version++;
    }
    snprintf(text, sizeof(text), "PRAGMA user_version = %d", SCHEMA_VERSION);
    if (code == SQLITE_OK)
        code = sqlite3_exec(database->db, text, nullptr, nullptr, nullptr);
    if (code == SQLITE_OK)
        code = sqlite3_db_config(database->db, SQLITE_DBCONFIG_DEFENSIVE, 1, nullptr);
    if (code != SQLITE_OK)
        return sqlite_database_failed(database, PHASE_OPENING, code);
    error = check_schema(database);
    database->is_migrating = error == GOSSIP_OK;
    return error;
}

static int check_or_migrate(struct sqlite_database *database, uint64_t version)
{
    return version != SCHEMA_VERSION ? migrate(database, version) : check_schema(database);
}

/* If the commit fails, SQLite rolls back to the old tables, which nobody here can read. So they are
 * migrated again. */
int sqlite_file_settle(struct sqlite_database *database)
{
    struct explanation explanation;
    int code;
    int error;

    if (!database->is_migrating)
        return GOSSIP_OK;
    if (sqlite3_get_autocommit(database->db) &&
        (error = migrate(database, database->old_version)) < 0)
        return database->failure = error;
    code = sqlite3_exec(database->db, "COMMIT", nullptr, nullptr, nullptr);
    if (code == SQLITE_OK) {
        database->is_migrating = false;
        return sqlite_database_use_log(database);
    }
    error = sqlite_database_failed(database, PHASE_COMMITTING, code);
    explanation = database->explanation;
    if (database->failure == GOSSIP_OK && sqlite3_get_autocommit(database->db) &&
        migrate(database, database->old_version) < 0)
        database->failure = error;
    database->explanation = explanation;
    return error;
}

int sqlite_file_end_transaction(struct sqlite_database *database)
{
    int code = SQLITE_OK;

    if (!database->is_migrating || !database->reads_old)
        return sqlite_file_settle(database);
    if (!sqlite3_get_autocommit(database->db))
        code = sqlite3_exec(database->db, "ROLLBACK", nullptr, nullptr, nullptr);
    return code == SQLITE_OK ? GOSSIP_OK : sqlite_database_failed(database, PHASE_READING, code);
}

int sqlite_file_renew(struct sqlite_database *database)
{
    int error = database->is_renewal_due ? renew_log(database) : GOSSIP_OK;

    if (error == GOSSIP_OK && database->is_renewal_due)
        error = database->files->ops->sync_directory(database->files, database->path,
                                                     &database->explanation);
    if (error == GOSSIP_OK)
        database->is_renewal_due = false;
    else if (error != GOSSIP_ERR_FULL && error != GOSSIP_ERR_NOMEM)
        database->failure = error;
    return error == GOSSIP_OK ? sqlite_file_settle(database) : error;
}

/* Nothing may be written before the database is locked: another program could be reading it, and
 * copy the log into it when it ends. To write the log again takes room on file systems that copy on
 * write. Without room the store can still be read. */
int sqlite_file_open(struct sqlite_database *database)
{
    uint64_t version = SCHEMA_VERSION;
    int error = GOSSIP_OK;

    database->had_log = is_beside(database, "-wal", &error);
    if (error == GOSSIP_OK)
        error = sqlite_database_connect(database, database->path);
    if (error == GOSSIP_OK)
        error = check_version(database, &version);
    if (error == GOSSIP_OK)
        error = sqlite_database_lock(database);
    if (error == GOSSIP_OK && database->had_log) {
        error = renew_log(database);
        database->is_renewal_due = error == GOSSIP_ERR_FULL;
        if (database->is_renewal_due)
            error = GOSSIP_OK;
    }
    if (error == GOSSIP_OK)
        error = check_or_migrate(database, version);
    if (error == GOSSIP_OK && !database->is_migrating)
        error = sqlite_database_use_log(database);
    return error;
}

/* SQLite reads an "immutable" file without its log. After a crash such a file may seem damaged. */
/* Without locks and in exclusive mode, SQLite keeps the index of the log in memory. */
int sqlite_file_ask(struct sqlite_database *database, bool reads_log, const char *sql,
                    char *ret_answer, size_t size)
{
    int error = GOSSIP_OK;
    bool has_log = reads_log && is_beside(database, "-wal", &error);
    sqlite3_str *builder = sqlite3_str_new(nullptr);
    int code = SQLITE_NOMEM;
    char *name;

    sqlite3_str_appendall(builder, "file:");
    for (const char *at = database->path; *at; at++)
        sqlite3_str_appendf(builder, "%%%02x", (unsigned char)*at);
    sqlite3_str_appendall(builder, has_log ? "?vfs=unix-none" : "?immutable=1");
    name = sqlite3_str_finish(builder);
    if (name != nullptr)
        code =
            sqlite3_open_v2(name, &database->db, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, nullptr);
    sqlite3_free(name);
    if (code == SQLITE_OK) /* The file may come from anywhere. */
        code = sqlite3_db_config(database->db, SQLITE_DBCONFIG_ENABLE_VIEW, 0, nullptr);
    if (code == SQLITE_OK)
        code = sqlite3_db_config(database->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
    if (code == SQLITE_OK && has_log)
        code = sqlite3_exec(database->db, "PRAGMA locking_mode = EXCLUSIVE", nullptr, nullptr,
                            nullptr);
    if (code != SQLITE_OK)
        error = sqlite_database_failed(database, PHASE_OPENING, code);
    else if (error == GOSSIP_OK)
        error = sqlite_database_ask(database, sql, ret_answer, size);
    sqlite_database_disconnect(database);
    return error;
}

int sqlite_file_peek(struct sqlite_database *database, uint8_t ret_key[GOSSIP_KEY_SIZE])
{
    char answer[2 * GOSSIP_KEY_SIZE + 2] = "";
    int error;
    bool has_log = is_beside(database, "-wal", &error);

    if (error == GOSSIP_OK)
        error = sqlite_file_ask(database, false, SELECT_OWN_KEY, answer, sizeof(answer));
    if (error < 0)
        return error == GOSSIP_ERR_DAMAGED && has_log ? 0 : error;
    return strlen(answer) == (size_t)2 * GOSSIP_KEY_SIZE &&
           hex_read(answer, GOSSIP_KEY_SIZE, ret_key);
}

int sqlite_file_keep(struct sqlite_database *database)
{
    int error = sqlite_database_count_log(database);

    if (error < 0)
        return error;
    return database->files->ops->sync_directory(database->files, database->path,
                                                &database->explanation);
}

int sqlite_file_check_rest(struct sqlite_database *database)
{
    bool is_left = false;
    int error;

    if (is_beside(database, "", &error))
        return GOSSIP_ERR_NOT_FOUND;
    for (size_t i = 0; i < ENDINGS && error == GOSSIP_OK && !is_left; i++)
        is_left = is_beside(database, endings[i], &error);
    return error == GOSSIP_OK && !is_left ? GOSSIP_ERR_NOT_FOUND : error;
}

/* Removes the database first. So an interrupted removal leaves nothing that could be opened without
 * its side file. The log may stay then, with events in it. */
int sqlite_file_remove(struct sqlite_database *database)
{
    struct file_system *files = database->files;
    int error = files->ops->remove(files, database->path, &database->explanation);

    if (error == GOSSIP_OK)
        error = files->ops->sync_directory(files, database->path, &database->explanation);
    for (size_t i = 0; i < ENDINGS && error == GOSSIP_OK; i++) {
        char *beside = file_beside(database->path, endings[i]);

        error = beside == nullptr ? GOSSIP_ERR_NOMEM
                                  : files->ops->remove(files, beside, &database->explanation);
        free(beside);
    }
    if (error == GOSSIP_OK)
        error = files->ops->sync_directory(files, database->path, &database->explanation);
    return error;
}
