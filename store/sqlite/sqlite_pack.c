#include "store/sqlite/sqlite_pack.h"

#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

#include "store/sqlite/schema.h"

#define HAS_FLOOR "EXISTS (SELECT 1 FROM authors WHERE floor > 0)"

int sqlite_pack_is_needed(sqlite3 *db, bool *ret_is_needed)
{
    sqlite3_stmt *statement = nullptr;
    int code = sqlite3_prepare_v2(
        db, "SELECT freelist_count > 0 OR " HAS_FLOOR " FROM pragma_freelist_count", -1, &statement,
        nullptr);

    if (code == SQLITE_OK)
        code = sqlite3_step(statement);
    *ret_is_needed = code == SQLITE_ROW && sqlite3_column_int(statement, 0) != 0;
    sqlite3_finalize(statement);
    return code == SQLITE_ROW ? SQLITE_OK : code;
}

/* The new file has no name of its own yet, so it needs no journal. */
int sqlite_pack_begin(struct sqlite_pack *pack)
{
    sqlite3_stmt *statement = nullptr;
    int code = sqlite3_prepare_v2(pack->from, "PRAGMA page_size", -1, &statement, nullptr);
    char text[256];
    int page_size;

    if (code == SQLITE_OK)
        code = sqlite3_step(statement);
    page_size = code == SQLITE_ROW ? sqlite3_column_int(statement, 0) : 0;
    sqlite3_finalize(statement);
    if (code != SQLITE_ROW)
        return code;
    snprintf(text, sizeof(text),
             "PRAGMA page_size = %d; PRAGMA journal_mode = OFF; PRAGMA auto_vacuum = INCREMENTAL; "
             "BEGIN; "
             "PRAGMA application_id = %d; PRAGMA user_version = %d",
             page_size, SCHEMA_APPLICATION_ID, SCHEMA_VERSION);
    code = sqlite3_exec(pack->to, text, nullptr, nullptr, nullptr);
    for (size_t i = 0; i < schema_object_count && code == SQLITE_OK; i++)
        code = sqlite3_exec(pack->to, schema_objects[i].sql, nullptr, nullptr, nullptr);
    return code;
}

void sqlite_pack_clear(struct sqlite_pack *pack)
{
    sqlite3_finalize(pack->select);
    sqlite3_finalize(pack->insert);
    pack->select = pack->insert = nullptr;
}

/* The index of keys (spaces 1 and 2) may name keys that were pruned. A node makes it again. */
static int begin_table(struct sqlite_pack *pack, const char *name)
{
    static const char values[] = "?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?";
    char text[192];
    int code;

    snprintf(text, sizeof(text), "SELECT * FROM %s%s", name,
             strcmp(name, "entries") == 0 ? " WHERE space > 2 OR NOT " HAS_FLOOR
                                            " ORDER BY space, key"
                                          : "");
    code = sqlite3_prepare_v2(pack->from, text, -1, &pack->select, nullptr);
    if (code != SQLITE_OK)
        return code;
    snprintf(text, sizeof(text), "INSERT INTO %s VALUES (%.*s)", name,
             2 * sqlite3_column_count(pack->select) - 1, values);
    return sqlite3_prepare_v2(pack->to, text, -1, &pack->insert, nullptr);
}

/* Returns SQLITE_OK, or SQLITE_DONE at the end of the table. */
static int copy_row(struct sqlite_pack *pack, size_t *bytes)
{
    int code = sqlite3_step(pack->select);

    if (code != SQLITE_ROW)
        return code;
    code = SQLITE_OK;
    for (int i = 0; i < sqlite3_column_count(pack->select) && code == SQLITE_OK; i++) {
        code = sqlite3_bind_value(pack->insert, i + 1, sqlite3_column_value(pack->select, i));
        *bytes += sqlite3_column_type(pack->select, i) == SQLITE_BLOB
                      ? (size_t)sqlite3_column_bytes(pack->select, i)
                      : 32;
    }
    if (code == SQLITE_OK)
        code = sqlite3_step(pack->insert);
    sqlite3_reset(pack->insert);
    return code == SQLITE_DONE ? SQLITE_OK : code;
}

int sqlite_pack_step(struct sqlite_pack *pack, size_t bytes)
{
    int code = SQLITE_OK;

    for (size_t done = 0;
         done < bytes && code == SQLITE_OK && pack->object < schema_object_count;) {
        const struct schema_object *object = &schema_objects[pack->object];

        if (strcmp(object->type, "table") != 0)
            code = SQLITE_DONE;
        else
            code =
                pack->select == nullptr ? begin_table(pack, object->name) : copy_row(pack, &done);
        if (code == SQLITE_DONE) {
            sqlite_pack_clear(pack);
            pack->object++;
            code = SQLITE_OK;
        }
    }
    if (code != SQLITE_OK || pack->object < schema_object_count)
        return code;
    code = sqlite3_exec(pack->to, "COMMIT; PRAGMA journal_mode = WAL", nullptr, nullptr, nullptr);
    return code == SQLITE_OK ? SQLITE_DONE : code;
}
