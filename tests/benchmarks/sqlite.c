/*
 * The limit of what a node can do: how many rows a second SQLite takes, with the tables, rows and
 * sizes of a node that publishes, but nothing computed: no hash, no signature, no checksum.
 *
 *     benchmark_sqlite BATCH ROWS
 */
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>

#include "store/sqlite/schema.h"
#include "tests/benchmarks/node.h"

/* Of an event with that payload, and with no news of others. */
constexpr int BODY_SIZE = PAYLOAD_SIZE + 15;
constexpr int CONTEXT_SIZE = 3;
constexpr int ID_SIZE = GOSSIP_ID_SIZE;

static sqlite3 *database;
static uint8_t bytes[BODY_SIZE];

static void require_sqlite(int code)
{
    if (code == SQLITE_OK || code == SQLITE_DONE)
        return;
    fprintf(stderr, "benchmark_sqlite: %s\n", sqlite3_errmsg(database));
    exit(1);
}

static void execute(const char *sql)
{
    require_sqlite(sqlite3_exec(database, sql, nullptr, nullptr, nullptr));
}

static sqlite3_stmt *prepare(const char *sql)
{
    sqlite3_stmt *statement;

    require_sqlite(sqlite3_prepare_v2(database, sql, -1, &statement, nullptr));
    return statement;
}

static void run(sqlite3_stmt *statement)
{
    require_sqlite(sqlite3_step(statement));
    sqlite3_reset(statement);
}

static void bind_bytes(sqlite3_stmt *statement, int column, int size)
{
    require_sqlite(sqlite3_bind_blob(statement, column, bytes, size, SQLITE_STATIC));
}

static void open_database(void)
{
    require_sqlite(sqlite3_open("raw.db", &database));
    execute("PRAGMA page_size = 4096; PRAGMA locking_mode = EXCLUSIVE;"
            "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL");
    for (size_t i = 0; i < schema_object_count; i++)
        execute(schema_objects[i].sql);
}

/* The rows of a node: an event each, a context with every 64th; and in each commit the author, with
 * its clock, and the time of its last event. */
static void write_rows(unsigned long rows, unsigned long batch)
{
    sqlite3_stmt *event = prepare("INSERT INTO events VALUES (?1, 0, ?1, ?2, ?3, ?4)");
    sqlite3_stmt *context = prepare("INSERT INTO contexts VALUES (?1, ?2, ?3)");
    sqlite3_stmt *author = prepare("INSERT OR REPLACE INTO authors "
                                   "VALUES (0, ?1, ?2, ?3, ?4, 0, 0, ?2, 0, ?2, 0)");
    sqlite3_stmt *clock = prepare("INSERT OR REPLACE INTO meta VALUES ('hlc', ?1)");

    bind_bytes(event, 3, BODY_SIZE);
    bind_bytes(context, 2, CONTEXT_SIZE);
    bind_bytes(author, 1, ID_SIZE);
    bind_bytes(author, 2, GOSSIP_HASH_SIZE);
    bind_bytes(author, 3, GOSSIP_EPOCH_SIZE);
    for (unsigned long row = 0; row < rows;) {
        unsigned long end = row + batch < rows ? row + batch : rows;

        execute("BEGIN IMMEDIATE");
        while (row++ < end) {
            bool is_sealed = row == end || row % GOSSIP_CHECKPOINT_EVERY == 0;

            sqlite3_bind_int64(event, 1, (sqlite3_int64)row);
            bind_bytes(event, 2, GOSSIP_HASH_SIZE + (is_sealed ? GOSSIP_SIGNATURE_SIZE : 0));
            sqlite3_bind_int64(event, 4, random());
            run(event);
            if (row % GOSSIP_CHECKPOINT_EVERY != 0)
                continue;
            sqlite3_bind_int64(context, 1, (sqlite3_int64)row);
            sqlite3_bind_int64(context, 3, random());
            run(context);
        }
        row = end;
        sqlite3_bind_int64(author, 4, (sqlite3_int64)row);
        run(author);
        sqlite3_bind_int64(clock, 1, (sqlite3_int64)row);
        run(clock);
        execute("COMMIT");
    }
    sqlite3_finalize(event);
    sqlite3_finalize(context);
    sqlite3_finalize(author);
    sqlite3_finalize(clock);
}

int main(int count, char **arguments)
{
    static const char usage[] = "BATCH ROWS";
    unsigned long batch = number_argument(count == 3 ? arguments[1] : "", usage);
    unsigned long rows = number_argument(arguments[2], usage);
    double began;

    require(gossip_system_time()->ops->random(gossip_system_time(), bytes, sizeof(bytes)),
            "random bytes");
    open_database();
    began = seconds();
    write_rows(rows, batch);
    printf("{\"events_per_second\": %.1f}\n", (double)rows / (seconds() - began));
    sqlite3_close(database);
    return 0;
}
