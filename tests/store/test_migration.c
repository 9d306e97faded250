/*
 * Tables of an earlier version, made up, become ours when a store is opened: wholly, or not at all,
 * wherever the machine dies and whatever becomes of what it had not synced.
 */
#include <inttypes.h>
#include <setjmp.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/gossip.h"
#include "store/sqlite/migration.h"
#include "store/sqlite/schema.h"
#include "store/sqlite/sqlite.h"
#include "store/virtual/virtual_operations.h"
#include "tests/support/scratch.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

constexpr int METAS = 40;
constexpr int EVENTS = 12;

/* Rows of version 2 had no checksums. */
#define TO_VERSION_2                                                                               \
    "DROP VIEW log; "                                                                              \
    "ALTER TABLE events RENAME TO events_3; "                                                      \
    "CREATE TABLE events (delivery INTEGER PRIMARY KEY, author INTEGER NOT NULL, "                 \
    "seq INTEGER NOT NULL, hash_seal BLOB NOT NULL, body BLOB NOT NULL) STRICT; "                  \
    "INSERT INTO events SELECT delivery, author, seq, hash_seal, body FROM events_3; "             \
    "DROP TABLE events_3; "                                                                        \
    "CREATE UNIQUE INDEX events_by_author ON events (author, seq); "                               \
    "ALTER TABLE contexts RENAME TO contexts_3; "                                                  \
    "CREATE TABLE contexts (delivery INTEGER PRIMARY KEY, context BLOB NOT NULL) STRICT; "         \
    "INSERT INTO contexts SELECT delivery, context FROM contexts_3; "                              \
    "DROP TABLE contexts_3; DROP TABLE entries; DROP INDEX onces_by_delivery; "                    \
    "CREATE VIEW log AS SELECT delivery, length(hash_seal) > 32 AS sealed FROM events; "

/* Version 0, which never was, had no peers, and its meta table another name. */
static const char to_version_0[] = TO_VERSION_2
    "DROP TABLE peers; ALTER TABLE meta RENAME TO facts; DROP TABLE onces; PRAGMA user_version = 0";
static char to_version_1[8192];

static const char *sql_of(const char *name)
{
    for (size_t i = 0; i < schema_object_count; i++)
        if (strcmp(schema_objects[i].name, name) == 0)
            return schema_objects[i].sql;
    fail_msg("no object %s", name);
    return nullptr;
}

static char to_version_2[1024];
static char to_version_3[8192];
static char to_version_4[2048];
static char to_version_5[1024];
static const char back_to_version_4[] =
    "DROP TABLE entries; DROP INDEX onces_by_delivery; PRAGMA user_version = 4";
/* Version 3 said less of its checksums. */
static const char back_to_version_3[] =
    "DROP TABLE entries; DROP INDEX onces_by_delivery; PRAGMA writable_schema = ON; "
    "UPDATE sqlite_schema SET sql = replace(sql, ' Not\n                                   "
    "-- negative: as version 3 computed it.\n', '\n') WHERE name = 'events'; "
    "PRAGMA writable_schema = RESET; PRAGMA user_version = 3";
static const char back_to_version_2[] = TO_VERSION_2 "PRAGMA user_version = 2";
static const char back_to_version_1[] = TO_VERSION_2 "DROP TABLE onces; PRAGMA user_version = 1";

static const struct migration steps[] = {{0, to_version_1}, {1, to_version_2}, {2, to_version_3},
                                         {3, to_version_4}, {4, to_version_5}, {5, ""}};
static const struct migration no_way[] = {
    {0, "DROP TABLE facts; DROP TABLE nothing"}, {1, "DROP TABLE meta; DROP TABLE nothing"},
    {2, "DROP TABLE meta; DROP TABLE nothing"},  {3, "DROP TABLE meta; DROP TABLE nothing"},
    {4, "DROP TABLE meta; DROP TABLE nothing"},  {5, "DROP TABLE meta; DROP TABLE nothing"}};

static void run_sql(struct virtual_disk *disk, const char *sql)
{
    sqlite3 *db;

    assert_int_equal(
        sqlite3_open_v2("node.db", &db, SQLITE_OPEN_READWRITE, virtual_vfs_name(disk->vfs)),
        SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, "PRAGMA locking_mode = EXCLUSIVE", nullptr, nullptr, nullptr),
                     SQLITE_OK);
    if (sqlite3_exec(db, sql, nullptr, nullptr, nullptr) != SQLITE_OK)
        fail_msg("%s: %s", sql, sqlite3_errmsg(db));
    assert_int_equal(sqlite3_close(db), SQLITE_OK);
}

/* Runs sql, and the process is killed: what it has written is in the log. */
static void leave_log(struct virtual_disk *disk, const char *sql)
{
    sqlite3 *db;

    assert_int_equal(
        sqlite3_open_v2("node.db", &db, SQLITE_OPEN_READWRITE, virtual_vfs_name(disk->vfs)),
        SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, "PRAGMA locking_mode = EXCLUSIVE", nullptr, nullptr, nullptr),
                     SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, sql, nullptr, nullptr, nullptr), SQLITE_OK);
    virtual_disk_crash(disk);
    sqlite3_close(db);
    virtual_disk_restart(disk, VIRTUAL_DAMAGE_NONE);
}

static int open_store(struct virtual_disk *disk, char ret_explanation[512],
                      struct gossip_store **ret_store)
{
    return virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, ret_explanation, 512,
                                   ret_store);
}

static int count_meta(void *context, const struct gossip_record *record)
{
    uint64_t *sum = context;

    assert_int_equal(record->kind, GOSSIP_RECORD_META);
    *sum += record->as.meta.number;
    return 0;
}

static int check_event(void *context, const struct gossip_record *record)
{
    const struct gossip_event_record *event = &record->as.event;
    uint64_t *count = context;

    assert_true(event->delivery == ++*count && event->seq == *count && event->author == 3);
    assert_false(event->is_damaged);
    assert_int_equal(event->hash[0], *count);
    assert_int_equal(event->body_size, *count % 5);
    assert_int_equal(event->seal != nullptr, *count % 2 == 0);
    assert_int_equal(event->context_size, *count % 3 == 0 ? 7 : 0);
    return 0;
}

/* A store of an earlier version with something in it. */
static struct virtual_disk_image *make_old(const char *to_old, const char *more)
{
    struct virtual_disk *disk = virtual_disk_create(1);
    struct virtual_disk_image *image;
    struct gossip_store *store;

    assert_non_null(disk);
    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store),
        GOSSIP_OK);
    for (uint64_t i = 0; i < METAS; i++) {
        char name[32];
        struct gossip_record record = {.kind = GOSSIP_RECORD_META,
                                       .as.meta = {.name = name, .number = i}};

        snprintf(name, sizeof(name), "name %" PRIu64, i);
        assert_int_equal(store->ops->save(store, &record, 1), GOSSIP_OK);
    }
    for (uint64_t i = 1; i <= EVENTS; i++) {
        static const uint8_t seal[GOSSIP_SIGNATURE_SIZE] = {7};
        struct gossip_record record = {.kind = GOSSIP_RECORD_EVENT,
                                       .as.event = {.delivery = i,
                                                    .author = 3,
                                                    .seq = i,
                                                    .hash = {(uint8_t)i},
                                                    .body = (const uint8_t *)"body",
                                                    .body_size = i % 5,
                                                    .seal = i % 2 == 0 ? seal : nullptr}};

        if (i % 3 == 0) {
            record.as.event.context = (const uint8_t *)"context";
            record.as.event.context_size = 7;
        }
        assert_int_equal(store->ops->save(store, &record, 1), GOSSIP_OK);
    }
    store->ops->close(store);
    run_sql(disk, to_old);
    if (more != nullptr)
        run_sql(disk, more);
    image = virtual_disk_copy(disk, false);
    assert_non_null(image);
    virtual_disk_destroy(disk);
    return image;
}

static struct virtual_disk *disk_with(const struct virtual_disk_image *image, uint64_t seed)
{
    struct virtual_disk *disk = virtual_disk_create(seed);

    assert_non_null(disk);
    assert_true(virtual_disk_restore(disk, image));
    return disk;
}

static void require_whole(struct virtual_disk *disk, const char *story)
{
    struct gossip_store *store;
    char explanation[512] = "";
    uint64_t sum = 0;
    uint64_t events = 0;

    if (open_store(disk, explanation, &store) != GOSSIP_OK)
        fail_msg("%s: %s", story, explanation);
    assert_int_equal(store->ops->load(store, count_meta, &sum), 0);
    assert_int_equal(store->ops->follow(store, 0, check_event, &events), 0);
    assert_int_equal(events, EVENTS);
    store->ops->close(store);
    if (sum != METAS * (METAS - 1) / 2)
        fail_msg("%s: something is missing", story);
}

/* own: the steps that are built in, NULL; or made up. */
static void crash_at_every_operation(const char *to_old, const struct migration *own, size_t count)
{
    static const enum virtual_damage damages[] = {VIRTUAL_DAMAGE_NONE, VIRTUAL_DAMAGE_LOST,
                                                  VIRTUAL_DAMAGE_TORN, VIRTUAL_DAMAGE_SHUFFLED};
    struct virtual_disk_image *image = make_old(to_old, nullptr);
    unsigned crashes = 0;
    unsigned old = 0;
    bool crashed = true;

    migration_replace(own, count);
    for (uint64_t at = 1; crashed; at++) {
        for (size_t i = 0; i < COUNT(damages); i++) {
            struct virtual_disk *disk = disk_with(image, at);
            struct gossip_store *store;
            char explanation[512];
            char story[64];

            snprintf(story, sizeof(story), "crash at operation %" PRIu64, at);
            virtual_disk_crash_at(disk, at);
            if (open_store(disk, explanation, &store) == GOSSIP_OK) {
                (void)sqlite_store_empty_log(store); /* A write keeps the new tables. */
                store->ops->close(store);
            }
            crashed = virtual_disk_is_crashed(disk);
            virtual_disk_crash_at(disk, 0);
            if (crashed) {
                virtual_disk_restart(disk, damages[i]);
                crashes++;
                /* A step that cannot be taken tells which of the two it is. */
                migration_replace(no_way, COUNT(no_way));
                if (open_store(disk, explanation, &store) == GOSSIP_OK) {
                    store->ops->close(store);
                } else {
                    assert_non_null(strstr(explanation, "opening failed"));
                    old++;
                }
                migration_replace(own, count);
            }
            require_whole(disk, story);
            virtual_disk_destroy(disk);
        }
    }
    migration_replace(nullptr, 0);
    virtual_disk_image_destroy(image);
    print_message("migration: %u crashes, %u left the old tables and %u the new\n", crashes, old,
                  crashes - old);
    assert_true(old > 0 && old < crashes);
}

static void test_crash_at_every_operation(void **)
{
    crash_at_every_operation(to_version_0, steps, COUNT(steps));
}

/* The steps that were really taken: a file of version 1 had no table of onces, */
static void test_version_1(void **)
{
    crash_at_every_operation(back_to_version_1, nullptr, 0);
}

/* one of version 2 no checksums, */
static void test_version_2(void **)
{
    crash_at_every_operation(back_to_version_2, nullptr, 0);
}

/* and in one of version 3 they were others. */
static void test_version_3(void **)
{
    crash_at_every_operation(back_to_version_3, nullptr, 0);
}

/* Version 4 had no table of entries. */
static void test_version_4(void **)
{
    crash_at_every_operation(back_to_version_4, nullptr, 0);
}

/* Version 5 had no packed rows. */
static void test_version_5(void **)
{
    crash_at_every_operation(
        "PRAGMA user_version = 5; PRAGMA writable_schema = ON; "
        "UPDATE sqlite_schema SET sql = replace(sql, "
        "'    -- From 2^31 on, a number begins a packed set of authors.\n', '')",
        nullptr, 0);
}

static int find_entry(void *, const struct gossip_entry *)
{
    return 1;
}

/* The early form of version 5 had another index of keys, which must go. */
static void test_early_version_5(void **)
{
    struct virtual_disk_image *image =
        make_old("DROP INDEX onces_by_delivery; INSERT INTO entries VALUES (1, x'01', x'02', 0); "
                 "PRAGMA user_version = 5",
                 "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, "
                 "'The index of keys, the floor, and the values below it.', "
                 "'What the node computes from its events: the index of keys. Local, unsigned.')");
    struct virtual_disk *disk = disk_with(image, 1);
    struct gossip_store *store;
    struct gossip_table *table;
    char explanation[512];

    require_whole(disk, "early version 5");
    assert_int_equal(open_store(disk, explanation, &store), GOSSIP_OK);
    table = gossip_store_table(store);
    assert_int_equal(table->ops->scan(table, 1, (const uint8_t *)"", 0, find_entry, nullptr), 0);
    store->ops->close(store);
    virtual_disk_destroy(disk);
    virtual_disk_image_destroy(image);
}

/* What does not come to our tables is refused, and is as it was. */
static void refuse(const char *more, const struct migration *way, size_t count, int expected,
                   const char *part)
{
    struct virtual_disk_image *image = make_old(to_version_0, more);
    struct virtual_disk *disk = disk_with(image, 1);
    struct gossip_store *store;
    char explanation[512] = "";

    migration_replace(way, count);
    assert_int_equal(open_store(disk, explanation, &store), expected);
    if (strstr(explanation, part) == nullptr)
        fail_msg("\"%s\" does not say \"%s\"", explanation, part);
    migration_replace(steps, COUNT(steps));
    if (expected != GOSSIP_ERR_FOREIGN)
        require_whole(disk, "after the refusal");
    migration_replace(nullptr, 0);
    virtual_disk_destroy(disk);
    virtual_disk_image_destroy(image);
}

static void test_refusals(void **)
{
    const struct migration too_little[] = {{0, "ALTER TABLE facts RENAME TO meta"},
                                           {1, to_version_2},
                                           {2, to_version_3},
                                           {3, to_version_4},
                                           {4, to_version_5},
                                           {5, ""}};
    static const struct migration nowhere[] = {{0, ""}};

    refuse(nullptr, nullptr, 0, GOSSIP_ERR_DAMAGED, "no version that ever was");
    refuse(nullptr, nowhere, COUNT(nowhere), GOSSIP_ERR_DAMAGED, "nothing leads on from version 1");
    refuse(nullptr, too_little, COUNT(too_little), GOSSIP_ERR_DAMAGED, "is not as it must be");
    refuse(nullptr, no_way, COUNT(no_way), GOSSIP_ERR_DAMAGED, "opening failed");
    refuse("CREATE TABLE extra (x)", steps, COUNT(steps), GOSSIP_ERR_FOREIGN, "table extra");
    refuse("PRAGMA user_version = 7", steps, COUNT(steps), GOSSIP_ERR_FOREIGN, "newer version");
}

/* There is room to open an old store, but none to commit its new tables. It can be read, and saves
 * succeed once there is room. */
static void test_full_disk(void **)
{
    const struct gossip_record record = {.kind = GOSSIP_RECORD_META,
                                         .as.meta = {.name = "late", .number = 0}};
    struct virtual_disk_image *image = make_old(back_to_version_2, nullptr);
    struct virtual_disk *disk = disk_with(image, 1);
    struct gossip_store *store;
    char explanation[512] = "";

    assert_int_equal(open_store(disk, explanation, &store), GOSSIP_OK);
    virtual_disk_set_room(disk, virtual_disk_used(disk));
    for (unsigned i = 0; i < 2; i++) {
        uint64_t events = 0;

        assert_int_equal(store->ops->save(store, &record, 1), GOSSIP_ERR_FULL);
        assert_int_equal(store->ops->follow(store, 0, check_event, &events), 0);
        assert_int_equal(events, EVENTS);
    }
    virtual_disk_set_room(disk, UINT64_MAX);
    assert_int_equal(store->ops->save(store, &record, 1), GOSSIP_OK);
    store->ops->close(store);
    require_whole(disk, "after a full disk");
    virtual_disk_destroy(disk);
    virtual_disk_image_destroy(image);
}

/* Else a node that is upgraded on a full disk could never prune. */
static void test_full_disk_with_a_reserve(void **)
{
    const struct gossip_record record = {.kind = GOSSIP_RECORD_META, .as.meta.name = "late"};
    struct virtual_disk_image *image = make_old("", nullptr);
    struct virtual_disk *disk = disk_with(image, 1);
    char explanation[512];

    for (unsigned is_full = 0; is_full < 2; is_full++) {
        struct gossip_store *store;
        struct gossip_table *table;

        if (is_full) {
            run_sql(disk, "PRAGMA user_version = 5");
            virtual_disk_set_room(disk, virtual_disk_used(disk));
        }
        assert_int_equal(open_store(disk, explanation, &store), GOSSIP_OK);
        table = gossip_store_table(store);
        table->ops->limit(table, 0);
        table->ops->need(table, is_full ? GOSSIP_NEED_DELETE : GOSSIP_NEED_WRITE);
        assert_int_equal(store->ops->save(store, &record, 1), GOSSIP_OK);
        store->ops->close(store);
    }
    virtual_disk_destroy(disk);
    virtual_disk_image_destroy(image);
}

/* A number that depends on all that the disk shows, durable or not. */
static uint64_t hash_of(const struct virtual_disk *disk)
{
    struct virtual_disk_image *image = virtual_disk_copy(disk, false);
    struct virtual_disk *same = disk_with(image, 1);
    uint64_t hash = virtual_disk_hash(same);

    virtual_disk_destroy(same);
    virtual_disk_image_destroy(image);
    return hash;
}

/* A node whose key the store does not have opens an old store. Nothing of it changes, whether the
 * store was closed or its process was killed. */
static void test_refusal_by_a_node(void **)
{
    struct gossip_options options = {.size = sizeof(options), .time = gossip_system_time()};
    struct gossip_identity *identities[2];
    struct gossip_cluster *cluster;

    assert_int_equal(gossip_cluster_create(options.time, &cluster), GOSSIP_OK);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(
            gossip_identity_create(cluster, i == 0 ? "n1" : "n2", 0, options.time, &identities[i]),
            GOSSIP_OK);
    for (unsigned is_killed = 0; is_killed < 2; is_killed++) {
        struct virtual_disk *disk = virtual_disk_create(1);
        char explanation[512] = "";
        struct gossip *gossip;
        uint64_t ticket;
        uint64_t hash;

        assert_int_equal(virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0,
                                                 &options.store),
                         GOSSIP_OK);
        options.identity = identities[0];
        assert_int_equal(gossip_create(&options, &gossip), GOSSIP_OK);
        assert_int_equal(gossip_publish(gossip, "x", 1, &ticket), GOSSIP_OK);
        assert_int_equal(gossip_run(gossip), GOSSIP_OK);
        gossip_destroy(gossip);
        options.store->ops->close(options.store);
        run_sql(disk, back_to_version_2);
        if (is_killed)
            leave_log(disk, "INSERT INTO meta VALUES ('in the log', 1)");
        assert_int_equal(virtual_disk_size(disk, "node.db-wal") > 0, is_killed);
        hash = hash_of(disk);

        options.identity = identities[1];
        assert_int_equal(open_store(disk, explanation, &options.store), GOSSIP_OK);
        assert_int_equal(gossip_create(&options, &gossip), GOSSIP_ERR_FOREIGN);
        options.store->ops->close(options.store);
        assert_true(hash_of(disk) == hash);

        options.identity = identities[0];
        assert_int_equal(open_store(disk, explanation, &options.store), GOSSIP_OK);
        assert_int_equal(gossip_create(&options, &gossip), GOSSIP_OK);
        assert_int_equal(gossip_verify(gossip, nullptr, nullptr, nullptr), GOSSIP_OK);
        gossip_destroy(gossip);
        options.store->ops->close(options.store);
        migration_replace(no_way, COUNT(no_way)); /* It has the new tables now. */
        assert_int_equal(open_store(disk, explanation, &options.store), GOSSIP_OK);
        options.store->ops->close(options.store);
        migration_replace(nullptr, 0);
        virtual_disk_destroy(disk);
    }
    for (unsigned i = 0; i < 2; i++)
        gossip_identity_destroy(identities[i]);
    gossip_cluster_destroy(cluster);
}

static void run_sql_on_file(const char *path, const char *sql)
{
    char *message = nullptr;
    sqlite3 *db;

    assert_int_equal(sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, "unix"), SQLITE_OK);
    if (sqlite3_exec(db, sql, nullptr, nullptr, &message) != SQLITE_OK)
        fail_msg("%s: %s", sql, message);
    assert_int_equal(sqlite3_close(db), SQLITE_OK);
}

/* A store with so many events of 300 bytes, and a table of them besides. */
static void make_large(const char *path, uint64_t events)
{
    constexpr int BATCH = 1000;
    static const uint8_t body[300];
    static struct gossip_record records[BATCH];
    struct gossip_store *store;

    assert_int_equal(gossip_sqlite_open(path, GOSSIP_SQLITE_CREATE, nullptr, 0, &store), GOSSIP_OK);
    for (uint64_t i = 0; i < events; i += BATCH) {
        for (uint64_t j = 0; j < BATCH; j++)
            records[j] = (struct gossip_record){.kind = GOSSIP_RECORD_EVENT,
                                                .as.event = {.delivery = i + j + 1,
                                                             .author = (uint32_t)((i + j) % 7),
                                                             .seq = (i + j) / 7 + 1,
                                                             .body = body,
                                                             .body_size = sizeof(body)}};
        assert_int_equal(store->ops->save(store, records, BATCH), GOSSIP_OK);
    }
    store->ops->close(store);
    run_sql_on_file(path, TO_VERSION_2
                    "CREATE TABLE past AS SELECT * FROM events; PRAGMA user_version = 2");
}

static int count_sound(void *context, const struct gossip_record *record)
{
    *(uint64_t *)context += !record->as.event.is_damaged;
    return 0;
}

/* The memory that SQLite takes to fill a new column of so many events and drop a table of as many.
 */
static int64_t memory_for(uint64_t events)
{
    static char sql[16384];
    const struct migration way[] = {{2, sql}, {3, to_version_4}, {4, to_version_5}, {5, ""}};
    struct gossip_store *store;
    char directory[64];
    char path[96];
    char command[128];
    char explanation[512] = "";
    uint64_t sound = 0;
    int64_t before;
    int64_t most;

    snprintf(sql, sizeof(sql), "DELETE FROM past; DROP TABLE past; %s", to_version_3);
    assert_true(scratch_directory("migration", directory, sizeof(directory)));
    snprintf(path, sizeof(path), "%s/store.db", directory);
    make_large(path, events);
    migration_replace(way, COUNT(way));
    before = sqlite3_memory_used();
    sqlite3_memory_highwater(1);
    if (gossip_sqlite_open(path, GOSSIP_SQLITE_OPEN, explanation, sizeof(explanation), &store) < 0)
        fail_msg("%s", explanation);
    most = sqlite3_memory_highwater(0) - before;
    migration_replace(nullptr, 0);
    assert_int_equal(store->ops->follow(store, 0, count_sound, &sound), 0);
    assert_true(sound == events);
    store->ops->close(store);
    snprintf(command, sizeof(command), "rm -r '%s'", directory);
    assert_int_equal(system(command), 0);
    return most;
}

/* Memory does not grow with the events, but for some bytes a page in the index of the log.
 * GOSSIP_MIGRATION_EVENTS=1000000 measures more of them. */
static void test_memory(void **)
{
    const char *text = getenv("GOSSIP_MIGRATION_EVENTS");
    uint64_t events = text == nullptr ? 100000 : strtoull(text, nullptr, 10);
    int64_t most = memory_for(events);

    print_message("%" PRIu64 " events are migrated in %.1f MiB\n", events,
                  (double)most / (1 << 20));
    assert_in_range(most, 1, 8 << 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_crash_at_every_operation),
        cmocka_unit_test(test_version_1),
        cmocka_unit_test(test_version_2),
        cmocka_unit_test(test_version_3),
        cmocka_unit_test(test_version_4),
        cmocka_unit_test(test_version_5),
        cmocka_unit_test(test_early_version_5),
        cmocka_unit_test(test_refusals),
        cmocka_unit_test(test_refusal_by_a_node),
        cmocka_unit_test(test_full_disk),
        cmocka_unit_test(test_full_disk_with_a_reserve),
        cmocka_unit_test(test_memory),
    };

    snprintf(to_version_1, sizeof(to_version_1),
             "%s; INSERT INTO meta SELECT * FROM facts; DROP TABLE facts; %s", sql_of("meta"),
             sql_of("peers"));
    snprintf(to_version_2, sizeof(to_version_2), "%s", migration_from(1)->sql);
    snprintf(to_version_3, sizeof(to_version_3), "%s", migration_from(2)->sql);
    snprintf(to_version_4, sizeof(to_version_4), "%s", migration_from(3)->sql);
    snprintf(to_version_5, sizeof(to_version_5), "%s", migration_from(4)->sql);
    sqlite3_initialize(); /* Before the virtual disk does it: test_memory() needs SQLite's counts.
                           */
    virtual_disk_install(1);
    return cmocka_run_group_tests_name("migration", tests, nullptr, nullptr);
}
