#include "store/sqlite/sqlite_entries.h"

#include <sqlite3.h>

#include "gossip/gossip.h"
#include "store/sqlite/checksum.h"

#define REMOVED "FROM events WHERE author = ?1 AND seq <= ?2"

static const char *const statement_texts[ENTRY_STATEMENTS] = {
    [ENTRY_PUT] = "INSERT INTO entries (space, key, value, checksum) VALUES (?1, ?2, ?3, ?4) "
                  "ON CONFLICT (space, key) DO UPDATE SET value = ?3, checksum = ?4",
    [ENTRY_REMOVE] = "DELETE FROM entries WHERE space = ?1 AND key = ?2",
    [ENTRY_SCAN] = "SELECT space, key, value, checksum FROM entries "
                   "WHERE space = ?1 AND key >= ?2 ORDER BY key",
    [ENTRY_CHECK] = "SELECT space, key, value, checksum FROM entries ORDER BY space, key",
    [ENTRY_REMOVE_CONTEXTS] =
        "DELETE FROM contexts WHERE delivery IN (SELECT delivery " REMOVED ")",
    [ENTRY_REMOVE_ONCES] = "DELETE FROM onces WHERE delivery IN (SELECT delivery " REMOVED ")",
    [ENTRY_REMOVE_EVENTS] = "DELETE " REMOVED,
};

void sqlite_entries_clear(struct sqlite_entries *entries)
{
    for (size_t i = 0; i < ENTRY_STATEMENTS; i++)
        sqlite3_finalize(entries->statements[i]);
}

/* Returns SQLite's code. */
static int prepare(struct sqlite_entries *entries, enum entry_statement which)
{
    if (entries->statements[which] != nullptr)
        return SQLITE_OK;
    return sqlite3_prepare_v3(entries->database->db, statement_texts[which], -1,
                              SQLITE_PREPARE_PERSISTENT, &entries->statements[which], nullptr);
}

/* Prepares a statement and binds its first two values. Returns SQLite's code. */
static int begin(struct sqlite_entries *entries, enum entry_statement which, uint32_t space,
                 const uint8_t *key, size_t key_size)
{
    int code = prepare(entries, which);

    if (code == SQLITE_OK)
        code = sqlite3_bind_int64(entries->statements[which], 1, space);
    if (code == SQLITE_OK)
        code = sqlite3_bind_blob64(entries->statements[which], 2, key, key_size, SQLITE_STATIC);
    return code;
}

/* Runs a statement that changes rows. code is the result of preparing and binding it. */
static int run(struct sqlite_entries *entries, sqlite3_stmt *statement, int code)
{
    if (code == SQLITE_OK)
        code = sqlite3_step(statement);
    sqlite3_reset(statement);
    if (code != SQLITE_DONE)
        return sqlite_database_failed(entries->database, PHASE_SAVING, code);
    return GOSSIP_OK;
}

int sqlite_entries_put(struct sqlite_entries *entries, const struct gossip_entry *entry)
{
    enum entry_statement which = entry->value == nullptr ? ENTRY_REMOVE : ENTRY_PUT;
    int code = begin(entries, which, entry->space, entry->key, entry->key_size);
    sqlite3_stmt *statement = entries->statements[which];

    if (code == SQLITE_OK && which == ENTRY_PUT)
        code = sqlite3_bind_blob64(statement, 3, entry->value, entry->value_size, SQLITE_STATIC);
    if (code == SQLITE_OK && which == ENTRY_PUT)
        code = sqlite3_bind_int64(statement, 4, checksum_entry(entry));
    return run(entries, statement, code);
}

int sqlite_entries_remove_events(struct sqlite_entries *entries,
                                 const struct gossip_removal *removal)
{
    int64_t last = removal->last < INT64_MAX ? (int64_t)removal->last : INT64_MAX;
    int error = GOSSIP_OK;

    for (int which = ENTRY_REMOVE_CONTEXTS; which <= ENTRY_REMOVE_EVENTS && error >= 0; which++) {
        int code = prepare(entries, which);
        sqlite3_stmt *statement = entries->statements[which];

        if (code == SQLITE_OK)
            code = sqlite3_bind_int64(statement, 1, removal->author);
        if (code == SQLITE_OK)
            code = sqlite3_bind_int64(statement, 2, last);
        error = run(entries, statement, code);
    }
    return error;
}

/* SQLite shows NULL for an empty blob. */
static const uint8_t *blob_of(sqlite3_stmt *row, int column, size_t *ret_size)
{
    const uint8_t *bytes = sqlite3_column_blob(row, column);

    *ret_size = bytes == nullptr ? 0 : (size_t)sqlite3_column_bytes(row, column);
    return bytes == nullptr ? (const uint8_t *)"" : bytes;
}

/* Reads the next row. Returns 1, or 0 at the end. */
static int next_entry(struct sqlite_database *database, sqlite3_stmt *row,
                      struct gossip_entry *ret_entry)
{
    int code = sqlite3_step(row);
    bool has_blobs;

    if (code != SQLITE_ROW)
        return code == SQLITE_DONE ? 0 : sqlite_database_failed(database, PHASE_READING, code);
    has_blobs =
        sqlite3_column_type(row, 1) == SQLITE_BLOB && sqlite3_column_type(row, 2) == SQLITE_BLOB;
    ret_entry->space = (uint32_t)sqlite3_column_int64(row, 0);
    ret_entry->key = blob_of(row, 1, &ret_entry->key_size);
    ret_entry->value = blob_of(row, 2, &ret_entry->value_size);
    if ((sqlite3_errcode(database->db) & 0xff) == SQLITE_NOMEM)
        return sqlite_database_failed(database, PHASE_READING, SQLITE_NOMEM);
    if (!has_blobs || sqlite3_column_int64(row, 3) != checksum_entry(ret_entry))
        return sqlite_database_damaged(database, "entries", "is not as it was written");
    return 1;
}

int sqlite_entries_scan(struct sqlite_entries *entries, uint32_t space, const uint8_t *from,
                        size_t from_size, gossip_entry_visit *visit, void *context)
{
    struct sqlite_database *database = entries->database;
    int code = begin(entries, ENTRY_SCAN, space, from, from_size);
    int result = code == SQLITE_OK ? 0 : sqlite_database_failed(database, PHASE_READING, code);
    sqlite3_stmt *statement = entries->statements[ENTRY_SCAN];
    struct gossip_entry entry;

    while (result == 0 && (result = next_entry(database, statement, &entry)) > 0) {
        database->busy = true;
        result = visit(context, &entry);
        database->busy = false;
    }
    sqlite3_reset(statement);
    return result;
}

/* The statement keeps its place from call to call. */
int sqlite_entries_check(struct sqlite_entries *entries, size_t bytes)
{
    int code = prepare(entries, ENTRY_CHECK);

    if (code != SQLITE_OK)
        return sqlite_database_failed(entries->database, PHASE_READING, code);
    for (size_t checked = 0; checked < bytes;) {
        struct gossip_entry entry = {};
        int found = next_entry(entries->database, entries->statements[ENTRY_CHECK], &entry);

        if (found <= 0) {
            sqlite3_reset(entries->statements[ENTRY_CHECK]);
            return found < 0 ? found : 1;
        }
        checked += sizeof(entry) + entry.key_size + entry.value_size;
    }
    return 0;
}
