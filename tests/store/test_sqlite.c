/*
 * Opening the SQLite store: its settings, its lock, and the files that it refuses.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

#include "store/sqlite/schema.h"
#include "tests/store/sqlite_fixture.h"

/* After a clean close one file holds everything, and a person can read it. */
static void test_file_is_readable(void **state)
{
    static const uint8_t ipv4[16] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 192, 0, 2, 1};
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    struct gossip_record records[4];
    struct stat status;

    make_event(1, records);
    memset(records[1].as.author.id, 0xab, GOSSIP_ID_SIZE);
    records[2] =
        (struct gossip_record){.kind = GOSSIP_RECORD_PEER, .as.peer = {.address.port = 7000}};
    memcpy(records[2].as.peer.address.ip, ipv4, sizeof(ipv4));
    records[3] = records[2];
    memset(records[3].as.peer.key, 1, GOSSIP_KEY_SIZE);
    memset(records[3].as.peer.address.ip, 0, 16);
    records[3].as.peer.address.ip[15] = 1;
    assert_int_equal(store->ops->save(store, records, COUNT(records)), GOSSIP_OK);
    assert_int_equal(stat(place->path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_int_equal(stat(beside(place, "-wal"), &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_false(exists(beside(place, "-shm"))); /* Exclusive. */
    close_store(store);
    assert_false(exists(beside(place, "-wal")));
    assert_true(exists(beside(place, ".lock")));

    assert_sql(place->path, "PRAGMA application_id", "1735618609");
    assert_sql(place->path, "PRAGMA user_version", "6");
    assert_sql(place->path, "PRAGMA journal_mode", "wal");
    assert_sql(place->path, "PRAGMA integrity_check", "ok");
    assert_sql(place->path, "SELECT author || ' ' || have FROM clock",
               "abababababababababababababababab 1");
    assert_sql(place->path, "SELECT author || ' ' || seq || ' ' || size || ' ' || sealed FROM log",
               "abababababababababababababababab 1 200 1");
    assert_sql(place->path, "SELECT group_concat(address, ' ') FROM peers",
               "192.0.2.1:7000 [::1]:7000");
    assert_sql(place->path,
               "SELECT count(*) FROM sqlite_schema WHERE type = 'table' AND sql "
               "NOT LIKE '% -- %'",
               "0"); /* Each table explains itself ... */
    assert_sql(place->path,
               "SELECT count(*) FROM sqlite_schema WHERE type = 'table' AND sql NOT LIKE "
               "'%STRICT%'",
               "0");
}

/* synchronous=FULL: the log is synced before a save returns. */
static void test_every_save_is_synced(void **state)
{
    struct gossip_store *store = open_store(*state, GOSSIP_SQLITE_CREATE);

    for (uint64_t i = 1; i <= 20; i++) {
        arm(SYNC, 0, SQLITE_OK);
        assert_int_equal(save_event(store, i), GOSSIP_OK);
        assert_true(disk.count >= 1);
    }
    disarm();
    close_store(store);
}

static sqlite3 *opened;

static int note_opened(sqlite3 *db)
{
    opened = db;
    return SQLITE_OK;
}

static int sync_at_once(void *context, int (*sync)(void *file), void *file)
{
    ++*(unsigned *)context;
    return sync(file);
}

/* A save that leaves its sync to a waiter switches SQLite's own off. Other writes rely on it. */
static void test_sync_is_on_again_after_a_deferred_one(void **state)
{
    struct gossip_store *store;
    sqlite3_stmt *setting;
    unsigned waits = 0;

    sqlite3_auto_extension((void (*)(void))note_opened);
    store = open_store(*state, GOSSIP_SQLITE_CREATE);
    sqlite3_reset_auto_extension();
    sqlite_store_set_waiter(store, sync_at_once, &waits);
    assert_int_equal(save_event(store, 1), GOSSIP_OK);
    assert_int_equal(waits, 1);
    assert_int_equal(sqlite3_prepare_v2(opened, "PRAGMA synchronous", -1, &setting, nullptr), 0);
    assert_int_equal(sqlite3_step(setting), SQLITE_ROW);
    assert_int_equal(sqlite3_column_int(setting, 0), 2); /* FULL */
    sqlite3_finalize(setting);
    close_store(store);
}

static void test_total_changes(void **state)
{
    struct gossip_store *store = open_store(*state, GOSSIP_SQLITE_CREATE);
    struct gossip_record records[2];
    uint64_t before = sqlite_store_total_changes(store);

    make_event(1, records);
    assert_int_equal(store->ops->save(store, records, 2), GOSSIP_OK);
    assert_true(sqlite_store_total_changes(store) == before + 2);
    arm(CHANGES, 0, SQLITE_OK);
    assert_int_equal(store->ops->save(store, records, 1), GOSSIP_OK);
    assert_int_equal(store->ops->save(store, nullptr, 0), GOSSIP_OK);
    assert_true(count_events(store) == 1);
    assert_true(sqlite_store_total_changes(store) == before + 2);
    assert_int_equal(disk.count, 0); /* What is there already costs nothing. */
    close_store(store);
}

/* The log is copied into the database as it grows, and starts anew. */
static void test_log_is_bounded(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    uint64_t greatest = 0;

    for (uint64_t i = 1; i <= 3000; i++) {
        assert_int_equal(save_event(store, i), GOSSIP_OK);
        if (sqlite_store_wal_pages(store) > greatest)
            greatest = sqlite_store_wal_pages(store);
    }
    assert_in_range(greatest, 1000, 1010);
    assert_in_range(size_of(beside(place, "-wal")), 1, 1100 * SCHEMA_PAGE_SIZE);
    assert_true(count_events(store) == 3000);
    close_store(store);
}

/* What an event of 200 bytes with a seal takes on the disk, all in all. */
static void test_size_of_an_event(void **state)
{
    constexpr int EVENTS = 20000;
    constexpr int AUTHORS = 5;
    constexpr int BATCH = 100;
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    uint64_t seqs[AUTHORS] = {};
    off_t empty = size_of(place->path);
    off_t size;

    for (uint64_t i = 0; i < EVENTS; i += BATCH) {
        struct gossip_record records[BATCH][2];

        for (uint64_t j = 0; j < BATCH; j++) {
            uint32_t author = (uint32_t)((i + j) * 7919 % 31 % AUTHORS);

            make_event(i + j + 1, records[j]);
            records[j][0].as.event.author = author;
            records[j][0].as.event.seq = ++seqs[author];
            records[j][1].as.author.number = author;
        }
        assert_int_equal(store->ops->save(store, records[0], 2 * BATCH), GOSSIP_OK);
    }
    close_store(store);
    size = size_of(place->path) - empty;
    print_message("%.1f bytes an event\n", (double)size / EVENTS);
    assert_true(size < 360 * EVENTS);
}

/* Runs one of the verbs below in a process that shares nothing with this one. A child alone would
 * inherit what SQLite remembers of its locks. */
static int in_process(const char *verb, struct place *place)
{
    pid_t child;
    int status;

    fflush(nullptr);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        execl("/proc/self/exe", "test_sqlite", verb, place->path, (char *)nullptr);
        _exit(99);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

/* Opens and closes the store; its error, or 100 where the holder is not named. */
static int open_in_process(struct place *place)
{
    struct gossip_store *store;
    int error = try_open(place, GOSSIP_SQLITE_OPEN, &store);

    if (error == GOSSIP_OK)
        store->ops->close(store);
    if (error == GOSSIP_ERR_LOCKED) {
        char pid[32];

        snprintf(pid, sizeof(pid), "process %ld:", (long)getppid());
        if (strstr(place->explanation, pid) == nullptr)
            return 100;
    }
    return -error;
}

/* Reads the database as any program would; SQLite's code. */
static int query_in_process(struct place *place)
{
    sqlite3 *db;
    int code = sqlite3_open_v2(place->path, &db, SQLITE_OPEN_READWRITE, "unix");

    if (code == SQLITE_OK)
        code = sqlite3_exec(db, "SELECT count(*) FROM events", nullptr, nullptr, nullptr);
    sqlite3_close(db);
    return code & 0xff;
}

/* Opens and closes the store; its error. */
static int try_in_process(struct place *place)
{
    struct gossip_store *store;
    int error = try_open(place, GOSSIP_SQLITE_OPEN, &store);

    if (error == GOSSIP_OK)
        store->ops->close(store);
    return -error;
}

static int remove_in_process(struct place *place)
{
    return -gossip_store_remove(place->path, nullptr, 0);
}

static const struct {
    const char *name;
    int (*run)(struct place *place);
} verbs[] = {
    {"open", open_in_process},
    {"query", query_in_process},
    {"try", try_in_process},
    {"remove", remove_in_process},
};

static void test_second_process_is_refused(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    struct gossip_store *second;
    int descriptor;

    assert_int_equal(in_process("open", place), -GOSSIP_ERR_LOCKED);
    assert_int_equal(in_process("query", place), SQLITE_BUSY);
    assert_int_equal(try_open(place, GOSSIP_SQLITE_OPEN, &second), GOSSIP_ERR_LOCKED);
    assert_int_equal(try_open(place, GOSSIP_SQLITE_CREATE, &second), GOSSIP_ERR_EXISTS);
    /* None of these attempts has taken SQLite's locks away. */
    assert_int_equal(in_process("query", place), SQLITE_BUSY);
    assert_int_equal(save_event(store, 1), GOSSIP_OK);

    /* This takes SQLite's own locks from this process. */
    descriptor = open(place->path, O_RDONLY);
    assert_true(descriptor >= 0);
    close(descriptor);
    assert_int_equal(in_process("query", place), SQLITE_BUSY);
    assert_int_equal(query_in_process(place), SQLITE_BUSY);
    assert_int_equal(in_process("open", place), -GOSSIP_ERR_LOCKED);
    assert_int_equal(save_event(store, 2), GOSSIP_OK);

    close_store(store);
    assert_int_equal(in_process("query", place), SQLITE_OK);
    assert_int_equal(in_process("open", place), 0);
    store = open_store(place, GOSSIP_SQLITE_OPEN);
    assert_true(count_events(store) == 2);
    close_store(store);
}

/* A reader that got in would remove the log when it ends, and later saves would go to a file
 * without a name. */
static int die_after_copy_and_reader(struct place *place)
{
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_OPEN);

    if (save_event(store, 1) < 0 || close(open(place->path, O_RDONLY)) < 0)
        return 1;
    in_process("query", place);
    _exit(save_event(store, 2) < 0);
}

static void test_program_reads_its_own_store(void **state)
{
    static const char *const modes[] = {"wal", "delete"};
    struct place *place = *state;

    for (size_t i = 0; i < COUNT(modes); i++) {
        struct gossip_store *store;
        char sql[64];

        close_store(open_store(place, GOSSIP_SQLITE_CREATE));
        snprintf(sql, sizeof(sql), "PRAGMA journal_mode = %s", modes[i]);
        assert_sql(place->path, sql, modes[i]);
        assert_int_equal(in_child(die_after_copy_and_reader, place), 0);
        store = open_store(place, GOSSIP_SQLITE_OPEN);
        assert_int_equal(count_events(store), 2);
        close_store(store);
        assert_int_equal(gossip_store_remove(place->path, nullptr, 0), GOSSIP_OK);
    }
}

/* A second name for the file, or a lock file that somebody removed, is no way in. */
static void test_lock_cannot_be_bypassed(void **state)
{
    struct place *place = *state;
    struct place other = *place;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    struct gossip_store *second;

    snprintf(other.path, sizeof(other.path), "%s/link.db", place->directory);
    assert_int_equal(symlink(place->path, other.path), 0);
    assert_int_equal(try_open(&other, GOSSIP_SQLITE_OPEN, &second), GOSSIP_ERR_LOCKED);
    assert_int_equal(in_process("open", &other), -GOSSIP_ERR_LOCKED);
    assert_int_equal(unlink(other.path), 0);
    assert_int_equal(link(place->path, other.path), 0);
    assert_int_equal(try_open(&other, GOSSIP_SQLITE_OPEN, &second), GOSSIP_ERR_LOCKED);
    assert_non_null(strstr(other.explanation, "another process"));
    assert_int_equal(unlink(beside(place, ".lock")), 0);
    assert_int_equal(try_open(place, GOSSIP_SQLITE_OPEN, &second), GOSSIP_ERR_LOCKED);
    assert_int_equal(save_event(store, 1), GOSSIP_OK);
    close_store(store);
    store = open_store(&other, GOSSIP_SQLITE_OPEN);
    assert_true(count_events(store) == 1);
    close_store(store);
}

/* What would tell of any write: size, time of the last change and inode of the store's files. */
struct touched {
    struct stat files[4];
};

static struct touched look_at_files(const struct place *place)
{
    static const char *const endings[] = {"", "-wal", ".side", ".marker"};
    struct touched touched;

    memset(&touched, 0, sizeof(touched));
    for (size_t i = 0; i < COUNT(endings); i++) {
        struct stat status;

        if (stat(beside(place, endings[i]), &status) < 0)
            continue;
        touched.files[i].st_ino = status.st_ino;
        touched.files[i].st_size = status.st_size;
        touched.files[i].st_mtim = status.st_mtim;
    }
    return touched;
}

static void assert_untouched(const struct place *place, const struct touched *before)
{
    struct touched now = look_at_files(place);

    assert_memory_equal(&now, before, sizeof(now));
}

/* Somebody has removed the lock file under a running node: SQLite's own lock is left, and whoever
 * comes next writes nothing, not even the same bytes again. */
static void test_no_write_without_sqlites_lock(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    struct touched before;

    for (uint64_t i = 1; i <= 10; i++)
        assert_int_equal(save_event(store, i), GOSSIP_OK);
    before = look_at_files(place);
    assert_true(before.files[1].st_size > 0);
    assert_int_equal(unlink(beside(place, ".lock")), 0);
    assert_int_equal(in_process("try", place), -GOSSIP_ERR_LOCKED);
    assert_untouched(place, &before);
    assert_int_equal(in_process("remove", place), -GOSSIP_ERR_LOCKED);
    assert_untouched(place, &before);
    assert_int_equal(save_event(store, 11), GOSSIP_OK);
    close_store(store);
    store = open_store(place, GOSSIP_SQLITE_OPEN);
    assert_true(count_events(store) == 11);
    close_store(store);
}

static void test_lock_dies_with_its_holder(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);

    close_store(store);
    assert_int_equal(in_child(die_with_store, place), 0);
    assert_true(size_of(beside(place, "-wal")) > 0);
    store = open_store(place, GOSSIP_SQLITE_OPEN);
    assert_true(count_events(store) == 1);
    close_store(store);
}

/* Somebody reads the database of a node that was killed, with a program that knows nothing of our
 * lock: whoever opens the store meanwhile writes nothing. The reader copies the log into the
 * database when it ends, and takes it away. */
static void test_reader_while_opening(void **state)
{
    struct place *place = *state;
    struct gossip_store *store;
    struct touched before;
    sqlite3_stmt *statement;
    sqlite3 *reader;

    close_store(open_store(place, GOSSIP_SQLITE_CREATE));
    assert_int_equal(in_child(die_with_store, place), 0);
    assert_int_equal(sqlite3_open_v2(place->path, &reader, SQLITE_OPEN_READWRITE, "unix"),
                     SQLITE_OK);
    assert_int_equal(
        sqlite3_prepare_v2(reader, "SELECT count(*) FROM log", -1, &statement, nullptr), SQLITE_OK);
    assert_int_equal(sqlite3_step(statement), SQLITE_ROW);
    assert_int_equal(sqlite3_column_int(statement, 0), 1);
    before = look_at_files(place);
    assert_true(before.files[1].st_size > 0);
    assert_int_equal(in_process("try", place), -GOSSIP_ERR_LOCKED);
    assert_int_equal(in_process("remove", place), -GOSSIP_ERR_LOCKED);
    assert_untouched(place, &before);
    sqlite3_finalize(statement);
    assert_int_equal(sqlite3_close(reader), SQLITE_OK);
    assert_false(exists(beside(place, "-wal")));
    store = open_store(place, GOSSIP_SQLITE_OPEN);
    assert_true(count_events(store) == 1);
    close_store(store);
}

/* Everything in the directory but the lock file, as one number. */
static uint64_t fingerprint(const struct place *place)
{
    static const char *const endings[] = {"", "-wal", "-journal", "-shm", ".creating", ".lock"};
    uint64_t hash = UINT64_C(0xcbf29ce484222325);

    for (size_t i = 0; i + 1 < COUNT(endings); i++) {
        FILE *file = fopen(beside(place, endings[i]), "r");
        int byte;

        hash = (hash ^ (uint64_t)(file != nullptr)) * UINT64_C(0x100000001b3);
        while (file != nullptr && (byte = fgetc(file)) != EOF)
            hash = (hash ^ (uint64_t)byte) * UINT64_C(0x100000001b3);
        if (file != nullptr)
            fclose(file);
    }
    return hash;
}

static void write_file(const char *path, const void *data, size_t size)
{
    FILE *file = fopen(path, "w");

    assert_non_null(file);
    assert_int_equal(fwrite(data, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

/* Opening fails with error, says expected, and changes no file. */
static void assert_refused(struct place *place, int error, const char *expected)
{
    uint64_t before = fingerprint(place);
    struct gossip_store *store = nullptr;
    int found = try_open(place, GOSSIP_SQLITE_OPEN, &store);

    if (found != error || strstr(place->explanation, expected) == nullptr)
        fail_msg("%d \"%s\" instead of %d \"%s\"", found, place->explanation, error, expected);
    assert_null(store);
    assert_non_null(strstr(place->explanation, "store.db")); /* Where. */
    assert_null(strchr(place->explanation, '\n'));
    assert_true(fingerprint(place) == before);
}

static void test_files_that_are_no_store(void **state)
{
    struct place *place = *state;
    char garbage[8192];

    assert_refused(place, GOSSIP_ERR_NOT_FOUND, "there is no store");
    assert_int_equal(mkdir(place->path, 0700), 0);
    assert_refused(place, GOSSIP_ERR_FOREIGN, "not a regular file");
    assert_int_equal(rmdir(place->path), 0);
    write_file(place->path, "", 0);
    assert_refused(place, GOSSIP_ERR_DAMAGED, "is empty");
    write_file(place->path, "root:x:0:0", 10);
    assert_refused(place, GOSSIP_ERR_FOREIGN, "not an SQLite database");
    memset(garbage, 'g', sizeof(garbage));
    write_file(place->path, garbage, sizeof(garbage));
    assert_refused(place, GOSSIP_ERR_FOREIGN, "not an SQLite database");
    assert_int_equal(unlink(place->path), 0);
    run_sql(place->path, "PRAGMA journal_mode = WAL; CREATE TABLE t (x)");
    assert_refused(place, GOSSIP_ERR_FOREIGN, "another program");
    /* Where nothing is ours, nothing of ours is left. */
    assert_false(exists(beside(place, ".lock")));
    snprintf(place->path, sizeof(place->path), "%s/missing/store.db", place->directory);
    assert_refused(place, GOSSIP_ERR_NOT_FOUND, "there is no store");
}

static void test_databases_that_are_not_as_made(void **state)
{
    static const struct {
        const char *sql;
        int error;
        const char *explanation;
    } cases[] = {
        {"PRAGMA user_version = 7", GOSSIP_ERR_FOREIGN, "newer version"},
        {"PRAGMA user_version = 0", GOSSIP_ERR_DAMAGED, "no version"},
        {"PRAGMA application_id = 7", GOSSIP_ERR_FOREIGN, "another program"},
        {"CREATE TABLE extra (x)", GOSSIP_ERR_FOREIGN, "table extra"},
        {"CREATE TABLE \"ex\ntra\" (x)", GOSSIP_ERR_FOREIGN, "table ex\\x0atra"},
        {"CREATE INDEX extra ON events (body)", GOSSIP_ERR_FOREIGN, "index extra"},
        {"CREATE VIEW extra AS SELECT 1", GOSSIP_ERR_FOREIGN, "view extra"},
        {"CREATE TRIGGER extra AFTER INSERT ON events BEGIN DELETE FROM events; END",
         GOSSIP_ERR_FOREIGN, "trigger extra"},
        {"DROP VIEW clock", GOSSIP_ERR_DAMAGED, "missing"},
        {"DROP TABLE peers", GOSSIP_ERR_DAMAGED, "missing"},
        {"DROP INDEX events_by_author", GOSSIP_ERR_DAMAGED, "missing"},
        {"DROP VIEW clock; CREATE VIEW clock AS SELECT 1", GOSSIP_ERR_DAMAGED, "view clock"},
        {"DROP VIEW clock; CREATE TABLE clock (x)", GOSSIP_ERR_DAMAGED, "table clock"},
        {"ALTER TABLE events ADD COLUMN x ANY", GOSSIP_ERR_DAMAGED, "table events"},
        {"PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = 'CREATE TABLE events (x' "
         "WHERE name = 'events'",
         GOSSIP_ERR_DAMAGED, "malformed"},
    };
    struct place *place = *state;

    for (size_t i = 0; i < COUNT(cases); i++) {
        close_store(open_store(place, GOSSIP_SQLITE_CREATE));
        run_sql(place->path, cases[i].sql);
        assert_refused(place, cases[i].error, cases[i].explanation);
        remove_files(place);
    }
}

/* What the shell may do to a database without harm. */
static void test_databases_that_were_tidied(void **state)
{
    static const char *const cases[] = {"ANALYZE", "VACUUM", "PRAGMA journal_mode = DELETE",
                                        "REINDEX", "PRAGMA auto_vacuum = FULL; VACUUM"};
    struct place *place = *state;

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);

        assert_int_equal(save_event(store, 1), GOSSIP_OK);
        close_store(store);
        run_sql(place->path, cases[i]);
        store = open_store(place, GOSSIP_SQLITE_OPEN);
        assert_int_equal(save_event(store, 2), GOSSIP_OK);
        assert_true(count_events(store) == 2);
        close_store(store);
        assert_sql(place->path, "PRAGMA journal_mode", "wal");
        remove_files(place);
    }
}

static void test_files_that_were_cut_off(void **state)
{
    static const off_t sizes[] = {1, 50, 99, 100, 511, 512, 1000, 4096, 8192, 12288};
    struct place *place = *state;

    for (size_t i = 0; i < COUNT(sizes); i++) {
        struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
        int error;

        assert_int_equal(save_event(store, 1), GOSSIP_OK);
        close_store(store);
        assert_int_equal(truncate(place->path, sizes[i]), 0);
        error = try_open(place, GOSSIP_SQLITE_OPEN, &store);
        if (error == GOSSIP_OK) { /* The loss shows where it is read. */
            struct tally tally = {};

            error = store->ops->load(store, tally_visit, &tally);
            if (error == GOSSIP_OK)
                error = store->ops->follow(store, 0, tally_visit, &tally);
            if (error == GOSSIP_ERR_DAMAGED)
                assert_int_equal(save_event(store, 2), GOSSIP_ERR_DAMAGED);
            close_store(store);
        }
        assert_true(error == GOSSIP_ERR_DAMAGED || error == GOSSIP_ERR_FOREIGN);
        remove_files(place);
    }
}

/* A rollback journal is never ours; SQLite would play it back over the store. */
static void test_stray_journal_is_refused(void **state)
{
    struct place *place = *state;

    close_store(open_store(place, GOSSIP_SQLITE_CREATE));
    write_file(beside(place, "-journal"), "journal", 7);
    assert_refused(place, GOSSIP_ERR_DAMAGED, "move it away");
}

/* A store that is refused keeps its log, too. */
static void test_refusal_leaves_the_log(void **state)
{
    struct place *place = *state;

    close_store(open_store(place, GOSSIP_SQLITE_CREATE));
    run_sql(place->path, "CREATE TRIGGER extra AFTER INSERT ON events BEGIN SELECT 1; END");
    {
        char copy[128];
        sqlite3 *db;

        /* A log that was not copied into the database, as after a crash. */
        assert_int_equal(sqlite3_open_v2(place->path, &db, SQLITE_OPEN_READWRITE, "unix"),
                         SQLITE_OK);
        sqlite3_db_config(db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
        assert_int_equal(
            sqlite3_exec(db, "INSERT INTO meta VALUES ('m', 1)", nullptr, nullptr, nullptr),
            SQLITE_OK);
        snprintf(copy, sizeof(copy), "%s-shm", place->path);
        sqlite3_close(db);
        unlink(copy);
    }
    assert_true(size_of(beside(place, "-wal")) > 0);
    assert_refused(place, GOSSIP_ERR_FOREIGN, "trigger extra");
    assert_true(size_of(beside(place, "-wal")) > 0);
}

static void test_creating(void **state)
{
    struct place *place = *state;
    struct gossip_store *store;

    write_file(place->path, "mine", 4);
    assert_int_equal(try_open(place, GOSSIP_SQLITE_CREATE, &store), GOSSIP_ERR_EXISTS);
    assert_non_null(strstr(place->explanation, "exists already"));
    assert_int_equal(size_of(place->path), 4);
    assert_int_equal(unlink(place->path), 0);

    /* SQLite would take this for the new file's log. */
    write_file(beside(place, "-wal"), "old", 3);
    assert_int_equal(try_open(place, GOSSIP_SQLITE_CREATE, &store), GOSSIP_ERR_EXISTS);
    assert_non_null(strstr(place->explanation, "-wal"));
    assert_false(exists(place->path));
    assert_int_equal(unlink(beside(place, "-wal")), 0);

    /* As a crash leaves it. */
    write_file(beside(place, ".creating"), "half", 4);
    write_file(beside(place, ".creating-wal"), "half", 4);
    close_store(open_store(place, GOSSIP_SQLITE_CREATE));
    assert_false(exists(beside(place, ".creating")));
    assert_false(exists(beside(place, ".creating-wal")));
    assert_int_equal(try_open(place, GOSSIP_SQLITE_CREATE, &store), GOSSIP_ERR_EXISTS);

    snprintf(place->path, sizeof(place->path), "%s/missing/store.db", place->directory);
    assert_int_equal(try_open(place, GOSSIP_SQLITE_CREATE, &store), GOSSIP_ERR_NOT_FOUND);
    assert_true(strlen(place->explanation) > 0);
    assert_int_equal(
        gossip_sqlite_open(place->path, GOSSIP_SQLITE_CREATE, place->explanation, 4, &store),
        GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(strlen(place->explanation), 3);
    assert_int_equal(gossip_sqlite_open(place->path, GOSSIP_SQLITE_CREATE, nullptr, 0, &store),
                     GOSSIP_ERR_NOT_FOUND);
}

/* As a user who may read the file and not write it. */
static int open_as_nobody(struct place *place)
{
    if (setgid(65534) < 0 || setuid(65534) < 0)
        return CANNOT_RUN;
    return open_in_process(place);
}

static void test_file_that_may_not_be_written(void **state)
{
    struct place *place = *state;
    uint64_t before;
    int result;

    close_store(open_store(place, GOSSIP_SQLITE_CREATE));
    assert_int_equal(chmod(place->directory, 0755), 0);
    before = fingerprint(place);
    if (geteuid() != 0) {
        assert_int_equal(chmod(place->path, 0400), 0);
        assert_int_equal(in_process("open", place), -GOSSIP_ERR_PERMISSION);
        return;
    }
    result = in_child(open_as_nobody, place);
    if (result == CANNOT_RUN) {
        print_message("cannot become another user here\n");
        skip();
    }
    assert_int_equal(result, -GOSSIP_ERR_PERMISSION); /* It may not even read. */
    assert_int_equal(chmod(place->path, 0644), 0);
    assert_int_equal(chmod(beside(place, ".lock"), 0666), 0);
    assert_int_equal(in_child(open_as_nobody, place), -GOSSIP_ERR_PERMISSION);
    assert_int_equal(chmod(place->directory, 0777), 0);
    assert_int_equal(in_child(open_as_nobody, place), -GOSSIP_ERR_PERMISSION);
    assert_true(fingerprint(place) == before);
}

int main(int count, char **arguments)
{
    const struct CMUnitTest tests[] = {
        TEST(test_file_is_readable),
        TEST(test_every_save_is_synced),
        TEST(test_sync_is_on_again_after_a_deferred_one),
        TEST(test_total_changes),
        TEST(test_log_is_bounded),
        TEST(test_size_of_an_event),
        TEST(test_second_process_is_refused),
        TEST(test_program_reads_its_own_store),
        TEST(test_lock_cannot_be_bypassed),
        TEST(test_no_write_without_sqlites_lock),
        TEST(test_lock_dies_with_its_holder),
        TEST(test_reader_while_opening),
        TEST(test_files_that_are_no_store),
        TEST(test_databases_that_are_not_as_made),
        TEST(test_databases_that_were_tidied),
        TEST(test_files_that_were_cut_off),
        TEST(test_stray_journal_is_refused),
        TEST(test_refusal_leaves_the_log),
        TEST(test_creating),
        TEST(test_file_that_may_not_be_written),
    };

    install_faults();
    if (count == 3) {
        struct place place;

        snprintf(place.path, sizeof(place.path), "%s", arguments[2]);
        for (size_t i = 0; i < COUNT(verbs); i++)
            if (strcmp(arguments[1], verbs[i].name) == 0)
                return verbs[i].run(&place);
        return 98;
    }
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
