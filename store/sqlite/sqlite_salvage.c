/*
 * Salvage: reads what is left of a damaged database, table by table and row by row, and skips pages
 * that cannot be read. Rows are shown as they are; the caller must verify them.
 *
 * SQLite only copies the log into the file. Its description of the tables, the schema, may be
 * damaged, so a table is known by what is left of its name, and a row by its form.
 */
#include "gossip/store.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/format/salvaged.h"
#include "gossip/gossip.h"
#include "gossip/values/segment.h"
#include "store/base/record.h"
#include "store/sqlite/checksum.h"
#include "store/sqlite/schema.h"
#include "store/sqlite/sqlite.h"
#include "store/sqlite/sqlite_database.h"
#include "store/sqlite/sqlite_tree.h"

constexpr int TEXT_MAX = 1024;

/* The texts of a row: in the file they are not terminated. */
typedef bool salvage_row(const struct tree_row *row, char text[TEXT_MAX],
                         struct gossip_record *record);

struct salvage {
    salvage_row *read;
    enum gossip_record_kind kind;
    gossip_record_visit *visit;
    void *context;
    struct gossip_salvaged told;
    uint64_t rows;  /* Of this table, if none before was unreadable. */
    bool is_whole;  /* No row of this table was unreadable. */
    bool is_pruned; /* An author has a floor. */
    bool is_index;  /* The rows are those of the index of entries. */
    struct writer entry;
};

/* A flipped bit turns a blob into a text of the same bytes. */
static bool has_bytes(const struct tree_column *column)
{
    return column->type == TREE_BLOB || column->type == TREE_TEXT;
}

/* Returns the bytes of a column that must have this size; NULL: it has not. */
static const uint8_t *fixed(const struct tree_column *column, size_t size)
{
    return has_bytes(column) && column->size == size ? column->bytes : nullptr;
}

static bool number(const struct tree_column *column, uint64_t max, uint64_t *ret_number)
{
    if (column->type != TREE_NUMBER || column->number < 0 || (uint64_t)column->number > max)
        return false;
    *ret_number = (uint64_t)column->number;
    return true;
}

static bool text(const struct tree_column *column, char ret_text[TEXT_MAX])
{
    if (!has_bytes(column) || column->size >= TEXT_MAX ||
        memchr(column->bytes, '\0', column->size) != nullptr)
        return false;
    memcpy(ret_text, column->bytes, column->size);
    ret_text[column->size] = '\0';
    return true;
}

static bool salvage_meta(const struct tree_row *row, char name[TEXT_MAX],
                         struct gossip_record *record)
{
    struct gossip_meta_record *meta = &record->as.meta;

    if (row->columns[0].type != TREE_TEXT || row->columns[0].size == 0 ||
        !text(&row->columns[0], name) || row->columns[2].type != TREE_NULL)
        return false;
    meta->name = name;
    if (!has_bytes(&row->columns[1]))
        return number(&row->columns[1], INT64_MAX, &meta->number);
    meta->bytes = row->columns[1].bytes;
    meta->size = row->columns[1].size;
    return true;
}

static bool salvage_author(const struct tree_row *row, char[TEXT_MAX], struct gossip_record *record)
{
    struct gossip_author_record *author = &record->as.author;
    const uint8_t *key = fixed(&row->columns[2], GOSSIP_KEY_SIZE);
    const uint8_t *epoch = fixed(&row->columns[3], GOSSIP_EPOCH_SIZE);
    uint64_t have;

    if (key == nullptr || epoch == nullptr || row->number < 0 || row->number > UINT32_MAX)
        return false;
    author->number = (uint32_t)row->number;
    memcpy(author->key, key, GOSSIP_KEY_SIZE);
    memcpy(author->epoch, epoch, GOSSIP_EPOCH_SIZE);
    if (!number(&row->columns[4], INT64_MAX, &have) ||
        !number(&row->columns[5], have, &author->floor))
        author->floor = 0;
    return true;
}

static bool salvage_signed(const struct tree_row *row, char[TEXT_MAX], struct gossip_record *record)
{
    struct gossip_signed_record *shown = &record->as.signed_record;
    const struct tree_column *bytes = &row->columns[2];

    if (fixed(&row->columns[0], GOSSIP_HASH_SIZE) == nullptr || !has_bytes(bytes) ||
        bytes->size == 0 || bytes->size > GOSSIP_RECORD_MAX)
        return false;
    shown->bytes = bytes->bytes;
    shown->size = bytes->size;
    shown->type = bytes->bytes[0];
    return true;
}

static bool salvage_peer(const struct tree_row *row, char address[TEXT_MAX],
                         struct gossip_record *record)
{
    struct gossip_peer_record *peer = &record->as.peer;
    const uint8_t *key = fixed(&row->columns[0], GOSSIP_KEY_SIZE);

    if (key == nullptr || !text(&row->columns[1], address))
        return false;
    memcpy(peer->key, key, GOSSIP_KEY_SIZE);
    return record_address_from_text(address, &peer->address);
}

static bool salvage_event(const struct tree_row *row, char[TEXT_MAX], struct gossip_record *record)
{
    struct gossip_event_record *event = &record->as.event;
    const struct tree_column *hash_seal = &row->columns[3];
    const struct tree_column *body = &row->columns[4];
    uint64_t author;

    if (row->number < 0 || !number(&row->columns[1], UINT32_MAX, &author) ||
        !number(&row->columns[2], INT64_MAX, &event->seq) || !has_bytes(hash_seal) ||
        hash_seal->size < GOSSIP_HASH_SIZE || !has_bytes(body) || body->size > GOSSIP_BODY_MAX)
        return false;
    event->delivery = (uint64_t)row->number;
    event->author = (uint32_t)author;
    memcpy(event->hash, hash_seal->bytes, GOSSIP_HASH_SIZE);
    if (hash_seal->size == GOSSIP_HASH_SIZE + GOSSIP_SIGNATURE_SIZE)
        event->seal = hash_seal->bytes + GOSSIP_HASH_SIZE;
    event->body = body->bytes;
    event->body_size = body->size;
    return true;
}

/* Each table comes after those that verify it. */
static const struct {
    enum gossip_record_kind kind;
    const char *name;
    salvage_row *read;
} tables[] = {
    {GOSSIP_RECORD_META, "meta", salvage_meta},
    {GOSSIP_RECORD_AUTHOR, "authors", salvage_author},
    {GOSSIP_RECORD_SIGNED, "records", salvage_signed},
    {GOSSIP_RECORD_PEER, "peers", salvage_peer},
    {GOSSIP_RECORD_EVENT, "events", salvage_event},
};
enum { TABLES = sizeof(tables) / sizeof(tables[0]), ENTRIES = TABLES, ENTRIES_INDEX, ROOTS };

/* ---- Where the tables begin. ---- */

/* Whether a column begins with this word. One byte may be damaged. */
static bool resembles(const struct tree_column *column, const char *word, bool is_whole)
{
    size_t size = strlen(word);
    size_t wrong = 0;

    if (!has_bytes(column) || column->size < size || (is_whole && column->size != size))
        return false;
    for (size_t i = 0; i < size; i++)
        wrong += column->bytes[i] != (uint8_t)word[i];
    return wrong <= 1;
}

static bool is_entries_index(const struct tree_row *row)
{
    return resembles(&row->columns[1], "sqlite_autoindex_entries_1", true);
}

static bool is_schema(void *, const struct tree_row *row)
{
    return row->columns[3].type == TREE_NUMBER &&
           (has_bytes(&row->columns[4]) || is_entries_index(row));
}

/* Notes the first page of a table. The schema names the table three times; an index has the name of
 * its table once. */
static int take_root(void *context, const struct tree_row *row)
{
    uint32_t *roots = context;
    char start[32];

    if (row != nullptr && is_entries_index(row))
        roots[ENTRIES_INDEX] = (uint32_t)row->columns[3].number;
    for (size_t i = 0; row != nullptr && i <= ENTRIES; i++) {
        const char *name = i == ENTRIES ? "entries" : tables[i].name;

        snprintf(start, sizeof(start), "CREATE TABLE %s ", name);
        if (resembles(&row->columns[1], name, true) + resembles(&row->columns[2], name, true) +
                resembles(&row->columns[4], start, false) >=
            2)
            roots[i] = (uint32_t)row->columns[3].number;
    }
    return 0;
}

/* ---- Their rows. ---- */

static bool fits(void *context, const struct tree_row *row)
{
    const struct salvage *salvage = context;
    struct gossip_record record = {.kind = salvage->kind};
    char text[TEXT_MAX];

    return salvage->read(row, text, &record);
}

static int show(void *context, const struct tree_row *row)
{
    struct salvage *salvage = context;
    struct gossip_record record = {.kind = salvage->kind};
    char text[TEXT_MAX];
    int result;

    if (row == nullptr || !salvage->read(row, text, &record)) {
        salvage->told.unreadable++;
        salvage->is_whole = false;
        return 0;
    }
    /* Authors have the numbers 0, 1, 2 ... An author with a damaged number would lose its events.
     */
    if (record.kind == GOSSIP_RECORD_AUTHOR && salvage->is_whole)
        record.as.author.number = (uint32_t)salvage->rows;
    if (record.kind == GOSSIP_RECORD_AUTHOR && record.as.author.floor > 0)
        salvage->is_pruned = true;
    salvage->rows++;
    salvage->told.records++;
    salvage->told.events += record.kind == GOSSIP_RECORD_EVENT;
    result = salvage->visit(salvage->context, &record);
    return result < 0 ? result : 0;
}

/* The table has space, key, value and checksum; its index has space, key and row number. */
static bool fits_entries(void *context, const struct tree_row *row)
{
    const struct salvage *salvage = context;
    const struct tree_column *columns = row->columns;
    uint64_t space;

    if (!number(&columns[0], UINT32_MAX, &space) || !has_bytes(&columns[1]) ||
        columns[1].size > SALVAGED_KEY_MAX || columns[4].type != TREE_NULL)
        return false;
    return salvage->is_index ? columns[2].type == TREE_NUMBER : has_bytes(&columns[2]);
}

static int show_entry(void *context, const struct tree_row *row)
{
    struct salvage *salvage = context;
    enum salvaged_kind kind = SALVAGED_LISTED;
    struct gossip_record record;
    struct gossip_entry entry;
    int result;

    if (row == nullptr) {
        salvage->told.unreadable += salvage->is_pruned && !salvage->is_index;
        return 0;
    }
    entry = (struct gossip_entry){(uint32_t)row->columns[0].number, row->columns[1].bytes,
                                  row->columns[1].size, (const uint8_t *)"", 0};
    if (entry.space < SPACE_MARKS) /* The index of keys follows from the events. */
        return 0;
    if (!salvage->is_index) {
        entry.value = row->columns[2].bytes;
        entry.value_size = row->columns[2].size;
        kind = row->columns[3].number == checksum_entry(&entry) ? SALVAGED_SOUND : SALVAGED_DAMAGED;
    }
    if (!salvaged_write(kind, &entry, &salvage->entry, &record))
        return GOSSIP_ERR_NOMEM;
    result = salvage->visit(salvage->context, &record);
    return result < 0 ? result : 0;
}

static int show_entries(struct salvage *salvage, struct tree *tree, const uint32_t roots[ROOTS])
{
    int result = 0;

    if (roots[ENTRIES] == 0 && !salvage->is_pruned) /* Older stores have no such table. */
        return 0;
    for (size_t i = ENTRIES; i < ROOTS && result == 0; i++) {
        salvage->is_index = i == ENTRIES_INDEX;
        result =
            tree_walk(tree, roots[i], &(struct tree_visitor){fits_entries, show_entry, salvage});
    }
    return result;
}

static int show_tables(struct salvage *salvage, struct tree *tree)
{
    uint32_t roots[ROOTS] = {};
    int result =
        tree_walk(tree, TREE_SCHEMA_ROOT, &(struct tree_visitor){is_schema, take_root, roots});

    for (size_t i = 0; i < TABLES && result == 0; i++) {
        if (tables[i].kind == GOSSIP_RECORD_EVENT)
            result = show_entries(salvage, tree, roots);
        if (result != 0)
            break;
        salvage->kind = tables[i].kind;
        salvage->read = tables[i].read;
        salvage->rows = 0;
        salvage->is_whole = true;
        result = tree_walk(tree, roots[i], &(struct tree_visitor){fits, show, salvage});
    }
    return result;
}

/* ---- The file. ---- */

/* Opens a database so that no code in it runs. Returns SQLite's code. The caller closes the
 * connection, also after an error. */
static int open_copy(struct file_system *files, const char *path, sqlite3 **ret_db)
{
    int code = sqlite3_open_v2(path, ret_db,
                               SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX |
                                   SQLITE_OPEN_PRIVATECACHE | SQLITE_OPEN_EXRESCODE,
                               files->vfs);

    if (code == SQLITE_OK)
        code = sqlite3_exec(*ret_db,
                            "PRAGMA locking_mode = EXCLUSIVE; PRAGMA writable_schema = ON; "
                            "PRAGMA trusted_schema = OFF; PRAGMA cell_size_check = ON; "
                            "PRAGMA mmap_size = 0; PRAGMA temp_store = MEMORY",
                            nullptr, nullptr, nullptr);
    return code == SQLITE_OK ? sqlite3_db_config(*ret_db, SQLITE_DBCONFIG_DEFENSIVE, 1, nullptr)
                             : code;
}

/* Tells whether the tables, indexes and views are exactly ours. Returns SQLite's code. */
static int has_our_schema(sqlite3 *db, bool *ret_is_ours)
{
    sqlite3_stmt *statement = nullptr;
    bool is_ours = true;
    size_t count = 0;
    int code = sqlite3_prepare_v2(db, "SELECT name, sql FROM sqlite_schema WHERE sql IS NOT NULL",
                                  -1, &statement, nullptr);

    while (code == SQLITE_OK && sqlite3_step(statement) == SQLITE_ROW) {
        const char *name = (const char *)sqlite3_column_text(statement, 0);
        const char *sql = (const char *)sqlite3_column_text(statement, 1);
        size_t i = 0;

        while (
            i < schema_object_count && name != nullptr && sql != nullptr &&
            (strcmp(schema_objects[i].name, name) != 0 || strcmp(schema_objects[i].sql, sql) != 0))
            i++;
        is_ours = is_ours && i < schema_object_count;
        count++;
    }
    *ret_is_ours = is_ours && count == schema_object_count;
    return code == SQLITE_OK ? sqlite3_finalize(statement) : code;
}

int sqlite_store_is_newer(struct file_system *files, const char *path)
{
    sqlite3_stmt *version = nullptr;
    sqlite3 *db = nullptr;
    bool is_newer = false;
    bool is_ours = false;
    int code = open_copy(files, path, &db);

    if (code == SQLITE_OK)
        code = sqlite3_prepare_v2(db, "PRAGMA user_version", -1, &version, nullptr);
    if (code == SQLITE_OK && sqlite3_step(version) == SQLITE_ROW)
        is_newer = sqlite3_column_int64(version, 0) > SCHEMA_VERSION;
    if (code == SQLITE_OK)
        code = sqlite3_finalize(version);
    if (code == SQLITE_OK && is_newer)
        code = has_our_schema(db, &is_ours);
    sqlite3_close(db);
    if ((code & 0xff) == SQLITE_NOMEM)
        return GOSSIP_ERR_NOMEM;
    return code == SQLITE_OK && is_newer && !is_ours;
}

/* What SQLite must find at the start of the file to open it at all. Every store has the same bytes
 * there. https://www.sqlite.org/fileformat2.html#the_database_header */
constexpr int START_SIZE = 24;

struct start {
    uint8_t bytes[START_SIZE];
    bool is_mended;
};

/* The second page is SQLite's map of pointers, which begins with those of our tables' roots. */
static bool has_small_pages(sqlite3_file *file)
{
    static const uint8_t roots[] = {1, 0, 0, 0, 0, 1, 0, 0, 0, 0};
    uint8_t found[sizeof(roots)];

    return file->pMethods->xRead(file, found, sizeof(found), SMALL_PAGE_SIZE) == SQLITE_OK &&
           memcmp(found, roots, sizeof(roots)) == 0;
}

static void mend_start(sqlite3_file *file, struct start *ret_start)
{
    uint8_t sound[START_SIZE + 1] = "SQLite format 3\0\0\0\2\2\0\x40\x20\x20";
    uint8_t *found = ret_start->bytes;
    uint64_t page_size;

    ret_start->is_mended = false;
    if (file->pMethods->xRead(file, found, START_SIZE, 0) != SQLITE_OK)
        return;
    page_size = get_fixed(found + 16, 2);
    if (page_size == 0 || (page_size & (page_size - 1)) != 0)
        page_size = has_small_pages(file) ? SMALL_PAGE_SIZE : SCHEMA_PAGE_SIZE;
    put_fixed(sound + 16, page_size, 2);
    ret_start->is_mended = memcmp(found, sound, START_SIZE) != 0 &&
                           file->pMethods->xWrite(file, sound, START_SIZE, 0) == SQLITE_OK;
}

/* Copies the log into the file. After damage the file is read as it is. Other failures are errors:
 * the newest events would be left out. */
static int take_log(sqlite3 *db)
{
    /* SQLite opens the log at the first read. */
    int code = sqlite3_exec(db, "PRAGMA schema_version", nullptr, nullptr, nullptr);
    sqlite3_file *log = nullptr;
    int refusal = 0;

    if (code == SQLITE_OK)
        code = sqlite3_wal_checkpoint_v2(db, "main", SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr);
    /* SQLite calls it damage if the disk refuses a read. */
    if (code == SQLITE_CORRUPT &&
        sqlite3_file_control(db, "main", SQLITE_FCNTL_JOURNAL_POINTER, &log) == SQLITE_OK &&
        log != nullptr && log->pMethods != nullptr &&
        log->pMethods->xFileControl(log, SQLITE_FCNTL_LAST_ERRNO, &refusal) == SQLITE_OK &&
        refusal != 0)
        return GOSSIP_ERR_IO;
    if (code == SQLITE_FULL)
        return GOSSIP_ERR_FULL;
    if ((code & 0xff) == SQLITE_NOMEM || code == SQLITE_IOERR_NOMEM)
        return GOSSIP_ERR_NOMEM;
    return (code & 0xff) == SQLITE_CANTOPEN ||
                   ((code & 0xff) == SQLITE_IOERR && code != SQLITE_IOERR_SHORT_READ)
               ? GOSSIP_ERR_IO
               : GOSSIP_OK;
}

int sqlite_store_salvage(struct file_system *files, const char *path, gossip_record_visit *visit,
                         void *context, struct gossip_salvaged *ret_salvaged)
{
    struct salvage salvage = {.visit = visit, .context = context};
    struct tree *tree = nullptr;
    sqlite3_file *file = nullptr;
    struct start start;
    sqlite3 *db;
    int error = sqlite_database_begin(&(struct sqlite_database){}, files);
    int code;

    if (error < 0)
        return error;
    code = open_copy(files, path, &db);
    if ((code & 0xff) == SQLITE_NOMEM)
        error = GOSSIP_ERR_NOMEM;
    /* That says nothing about the file. */
    if ((code & 0xff) == SQLITE_CANTOPEN && file_error(sqlite3_system_errno(db)) == GOSSIP_ERR_FULL)
        error = GOSSIP_ERR_FULL;
    if (code == SQLITE_OK &&
        sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, &file) == SQLITE_OK &&
        file->pMethods != nullptr) {
        mend_start(file, &start);
        error = take_log(db);
        code = error == GOSSIP_OK ? tree_open(file, &tree) : error;
        if (code == GOSSIP_OK)
            error = show_tables(&salvage, tree);
        else if (code == GOSSIP_ERR_NOMEM)
            error = code; /* After another error, nothing is left that has a form. */
        tree_close(tree);
        free(salvage.entry.data);
        if (start.is_mended) /* So that nobody takes the copy for a sound store. */
            file->pMethods->xWrite(file, start.bytes, START_SIZE, 0);
    }
    sqlite3_close(db);
    if (error >= 0 && ret_salvaged != nullptr)
        *ret_salvaged = salvage.told;
    return error;
}

int gossip_sqlite_salvage(const char *path, gossip_record_visit *visit, void *context,
                          struct gossip_salvaged *ret_salvaged)
{
    return sqlite_store_salvage(file_system_real(), path, visit, context, ret_salvaged);
}
