/*
 * The SQLite store when the disk or the memory fails, or the process dies.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

#include "tests/store/sqlite_fixture.h"

/* A full disk at each write of a save: nothing has changed, and with room it goes on. */
static void test_full_disk(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    uint64_t events = 0;
    unsigned failures = 0;

    for (unsigned place_of_failure = 1;; place_of_failure++) {
        int error;

        arm(WRITE, place_of_failure, SQLITE_FULL);
        disk.sticky = true;
        error = save_event(store, events + 1);
        if (error == GOSSIP_OK)
            break;
        assert_int_equal(error, GOSSIP_ERR_FULL);
        assert_non_null(strstr(store->ops->explain(store), "make room"));
        assert_int_equal(save_event(store, events + 1), GOSSIP_ERR_FULL);
        assert_true(count_events(store) == events);
        disarm();
        assert_true(count_events(store) == events);
        assert_int_equal(save_event(store, ++events), GOSSIP_OK);
        assert_true(count_events(store) == events);
        failures++;
    }
    events++;
    disarm();
    assert_in_range(failures, 3, 1000);
    close_store(store);
    store = open_store(place, GOSSIP_SQLITE_OPEN);
    assert_true(count_events(store) == events);
    close_store(store);
}

/* On a failed write or sync the outcome is unknown: nothing more is written, and the file tells. */
static void test_failed_writes_stop_the_store(void **state)
{
    static const struct {
        enum operation operation;
        int code;
    } cases[] = {{WRITE, SQLITE_IOERR_WRITE}, {SYNC, SQLITE_IOERR_FSYNC}};
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    uint64_t events = 0;
    unsigned came_back = 0;
    unsigned stayed_away = 0;

    for (size_t i = 0; i < COUNT(cases); i++) {
        for (unsigned place_of_failure = 1;; place_of_failure++) {
            uint64_t found;
            int error;

            arm(cases[i].operation, place_of_failure, cases[i].code);
            error = save_event(store, events + 1);
            if (disk.failures == 0) {
                assert_int_equal(error, GOSSIP_OK);
                disarm();
                events++;
                break;
            }
            assert_int_equal(error, GOSSIP_ERR_IO);
            assert_non_null(strstr(store->ops->explain(store), "unknown"));
            assert_int_equal(save_event(store, events + 1), GOSSIP_ERR_IO);
            assert_int_equal(store->ops->save(store, nullptr, 0), GOSSIP_ERR_IO);
            assert_int_equal(disk.failures, 1); /* The disk was not asked again. */
            disarm();
            close_store(store);
            store = open_store(place, GOSSIP_SQLITE_OPEN);
            found = count_events(store);
            assert_in_range(found, events, events + 1);
            came_back += found > events;
            stayed_away += found == events;
            events = found;
        }
    }
    /* Both happen, which is why nobody may guess. */
    assert_true(came_back > 0);
    assert_true(stayed_away > 0);
    close_store(store);
}

/* Fills the log up to where the next save makes a checkpoint; returns how many events there are. */
static uint64_t fill_log(struct gossip_store *store)
{
    uint64_t events = 0;

    while (sqlite_store_wal_pages(store) < 990)
        assert_int_equal(save_event(store, ++events), GOSSIP_OK);
    return events;
}

/* The file system copies on write: without room not even the same bytes can be written again, which
 * a start does with the log of a killed process. The store is opened, shows what it holds and saves
 * nothing; when there is room the log comes first. */
static void test_full_disk_at_opening(void **state)
{
    static const struct {
        unsigned operations;
        int code;
        int system_error; /* 0: SQLite says itself that the disk is full. */
    } cases[] = {
        {WRITE, SQLITE_FULL, 0},
        {DATABASE_WRITE, SQLITE_FULL, 0},
        {WRITE | DATABASE_WRITE, SQLITE_IOERR_WRITE, EDQUOT},
        {SYNC, SQLITE_IOERR_FSYNC, ENOSPC},
        {DATABASE_SYNC, SQLITE_IOERR_FSYNC, EDQUOT},
    };
    struct place *place = *state;

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);

        close_store(store);
        assert_int_equal(in_child(die_with_store, place), 0);
        arm(cases[i].operations, 1, cases[i].code);
        disk.sticky = true;
        disk.system_error = cases[i].system_error;
        store = open_store(place, GOSSIP_SQLITE_OPEN);
        assert_true(disk.failures > 0);
        assert_true(count_events(store) == 1);
        assert_int_equal(store->ops->save(store, nullptr, 0), GOSSIP_ERR_FULL);
        assert_int_equal(save_event(store, 2), GOSSIP_ERR_FULL);
        assert_non_null(strstr(store->ops->explain(store), "make room"));
        close_store(store); /* The log stays as it is: the database is not to be ahead of it. */
        store = open_store(place, GOSSIP_SQLITE_OPEN);
        assert_true(count_events(store) == 1);
        disarm();
        assert_int_equal(store->ops->save(store, nullptr, 0), GOSSIP_OK);
        assert_int_equal(save_event(store, 2), GOSSIP_OK);
        assert_true(count_events(store) == 2);
        close_store(store);
        remove_files(place);
    }
}

/* A quota is a full disk. A sync that finds no room leaves a commit behind whose outcome is
 * unknown. */
static void test_quota(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);

    arm(WRITE, 1, SQLITE_IOERR_WRITE);
    disk.sticky = true;
    disk.system_error = EDQUOT;
    assert_int_equal(save_event(store, 1), GOSSIP_ERR_FULL);
    assert_non_null(strstr(store->ops->explain(store), "make room"));
    disarm();
    assert_true(count_events(store) == 0);
    assert_int_equal(save_event(store, 1), GOSSIP_OK);
    arm(SYNC, 1, SQLITE_IOERR_FSYNC);
    disk.system_error = ENOSPC;
    assert_int_equal(save_event(store, 2), GOSSIP_ERR_IO);
    assert_non_null(strstr(store->ops->explain(store), "unknown"));
    disarm();
    close_store(store);
    store = open_store(place, GOSSIP_SQLITE_OPEN);
    assert_in_range(count_events(store), 1, 2);
    close_store(store);
}

/* A checkpoint that finds no room does no harm. */
static void test_full_disk_at_checkpoint(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    uint64_t events = fill_log(store);

    while (sqlite_store_wal_pages(store) < 1000) {
        arm(DATABASE_WRITE, 1, SQLITE_FULL);
        disk.sticky = true;
        assert_int_equal(save_event(store, ++events), GOSSIP_OK);
    }
    assert_true(disk.failures > 0);
    disarm();
    assert_true(count_events(store) == events);
    while (sqlite_store_wal_pages(store) >= 1000)
        assert_int_equal(save_event(store, ++events), GOSSIP_OK); /* Tried again in time. */
    assert_true(count_events(store) == events);
    close_store(store);
}

/* One that fails otherwise stops the store; what was saved is there. */
static void test_failed_checkpoint_stops_the_store(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    uint64_t events = fill_log(store);
    int error = GOSSIP_OK;

    while (error == GOSSIP_OK) {
        assert_true(events < 2000);
        arm(DATABASE_SYNC, 1, SQLITE_IOERR_FSYNC);
        error = save_event(store, ++events);
    }
    assert_int_equal(error, GOSSIP_ERR_IO);
    assert_non_null(strstr(store->ops->explain(store), "what was stored is safe"));
    disarm();
    assert_int_equal(save_event(store, events + 1), GOSSIP_ERR_IO);
    close_store(store);
    store = open_store(place, GOSSIP_SQLITE_OPEN);
    assert_true(count_events(store) == events);
    close_store(store);
}

/* A page that cannot be read now is no damage: nobody is told to recover, nothing is written after
 * it, and the next process finds everything. */
static void test_failed_reads(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    unsigned failures = 0;

    for (uint64_t i = 1; i <= 100; i++)
        assert_int_equal(save_event(store, i), GOSSIP_OK);
    close_store(store);
    for (unsigned place_of_failure = 1;; place_of_failure++) {
        uint64_t shown = 0;
        int error;

        store = nullptr;
        arm(READ, place_of_failure, SQLITE_IOERR_READ);
        error = try_open(place, GOSSIP_SQLITE_OPEN, &store);
        if (error == GOSSIP_OK)
            error = store->ops->follow(store, 0, add_visit, &shown);
        if (error == GOSSIP_OK) {
            assert_int_equal(disk.failures, 0);
            assert_true(shown == 100);
            close_store(store);
            break;
        }
        assert_int_equal(error, GOSSIP_ERR_IO);
        failures++;
        disarm();
        if (store == nullptr) {
            assert_non_null(strstr(place->explanation, "try again"));
            assert_null(strstr(place->explanation, "recover"));
            continue;
        }
        assert_non_null(strstr(store->ops->explain(store), "try again"));
        assert_null(strstr(store->ops->explain(store), "recover"));
        assert_int_equal(save_event(store, 101), GOSSIP_ERR_IO);
        close_store(store);
    }
    assert_true(failures > 10);
}

static void count_faults(void *context, const char *)
{
    (*(unsigned *)context)++;
}

/* Nor does a check of the database take it for damage. */
static void test_failed_reads_of_a_check(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    unsigned failures = 0;

    for (uint64_t i = 1; i <= 100; i++)
        assert_int_equal(save_event(store, i), GOSSIP_OK);
    close_store(store);
    for (unsigned place_of_failure = 1;; place_of_failure++) {
        unsigned faults = 0;
        bool has_failed;
        int error;

        store = open_store(place, GOSSIP_SQLITE_OPEN);
        arm(READ, place_of_failure, SQLITE_IOERR_READ);
        error = gossip_sqlite_check(store, count_faults, &faults);
        has_failed = disk.failures > 0;
        disarm();
        close_store(store);
        assert_int_equal(faults, 0);
        if (!has_failed)
            assert_int_equal(error, GOSSIP_OK);
        else if (error != GOSSIP_OK) /* What is not needed for the answer may fail. */
            assert_int_equal(error, GOSSIP_ERR_IO);
        failures += error == GOSSIP_ERR_IO;
        if (!has_failed)
            break;
    }
    assert_true(failures > 5);
}

/* Whichever allocation of SQLite fails: nothing has changed, or the store says that it does not
 * know and stops. It never says that nothing has changed when something has. */
static void test_no_memory_to_save(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    uint64_t events = 0;
    unsigned refused = 0;

    for (int sticky = 0; sticky < 2; sticky++) {
        for (unsigned place_of_failure = 1;; place_of_failure++) {
            uint64_t found;
            int error;

            /* Cold: all that a save may need has to be allocated. */
            close_store(store);
            store = open_store(place, GOSSIP_SQLITE_OPEN);
            limit_memory(place_of_failure, sticky != 0);
            error = save_event(store, events + 1);
            if (memory.failures == 0) {
                assert_int_equal(error, GOSSIP_OK);
                limit_memory(0, false);
                events++;
                break;
            }
            limit_memory(0, false);
            if (error == GOSSIP_OK) {
                events++; /* SQLite could do without. */
            } else if (error == GOSSIP_ERR_NOMEM) {
                assert_non_null(strstr(store->ops->explain(store), "nothing was changed"));
                assert_true(count_events(store) == events);
                assert_int_equal(save_event(store, ++events), GOSSIP_OK);
                refused++;
            } else {
                assert_int_equal(error, GOSSIP_ERR_IO);
                assert_int_equal(save_event(store, events + 1), GOSSIP_ERR_IO);
                close_store(store);
                store = open_store(place, GOSSIP_SQLITE_OPEN);
                found = count_events(store);
                assert_in_range(found, events, events + 1);
                events = found;
            }
            assert_true(count_events(store) == events);
        }
    }
    assert_true(refused > 0);
    close_store(store);
}

/* SQLite's index of the log is in pages of 32 KiB, one for some 4,000 pages of the log. The second
 * is wanted when a large commit has been written and synced: it is there after a restart. */
static void test_no_memory_after_the_commit(void **state)
{
    constexpr int EVENTS = 17;
    constexpr int INDEX_PAGE = 32768;
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    struct gossip_record records[2 * EVENTS];
    uint8_t *body = calloc(1, GOSSIP_BODY_MAX);

    assert_non_null(body);
    for (uint64_t i = 0; i < EVENTS; i++) {
        make_event(i + 1, &records[2 * i]);
        records[2 * i].as.event.body = body;
        records[2 * i].as.event.body_size = GOSSIP_BODY_MAX;
    }
    limit_memory(1, false);
    memory.size = INDEX_PAGE;
    assert_int_equal(store->ops->save(store, records, COUNT(records)), GOSSIP_ERR_IO);
    assert_int_equal(memory.failures, 1);
    limit_memory(0, false);
    assert_non_null(strstr(store->ops->explain(store), "unknown"));
    assert_int_equal(save_event(store, 1), GOSSIP_ERR_IO);
    close_store(store);
    store = open_store(place, GOSSIP_SQLITE_OPEN);
    assert_true(count_events(store) == EVENTS);
    close_store(store);
    free(body);
}

static void test_no_memory_to_open_or_read(void **state)
{
    static const enum gossip_sqlite_mode modes[] = {GOSSIP_SQLITE_CREATE, GOSSIP_SQLITE_OPEN};
    struct place *place = *state;
    struct gossip_store *store;
    uint8_t *body = calloc(1, 100000);
    char *name = calloc(1, 20001);
    struct gossip_record records[] = {
        {.kind = GOSSIP_RECORD_EVENT,
         .as.event = {.delivery = 1, .seq = 1, .body = body, .body_size = 100000}},
        {.kind = GOSSIP_RECORD_META, .as.meta = {.name = name, .bytes = body, .size = 20000}},
        {.kind = GOSSIP_RECORD_PEER},
        {.kind = GOSSIP_RECORD_SIGNED, .as.signed_record = {.bytes = body, .size = 20000}},
    };

    assert_non_null(body);
    assert_non_null(name);
    memset(name, 'n', 20000);
    for (size_t i = 0; i < COUNT(modes); i++) {
        for (unsigned place_of_failure = 1;; place_of_failure += 1 + place_of_failure / 100) {
            int error;

            limit_memory(place_of_failure, false);
            error = try_open(place, modes[i], &store);
            if (error == GOSSIP_OK && memory.failures == 0)
                break;
            limit_memory(0, false);
            if (error == GOSSIP_OK) {
                close_store(store);
                if (modes[i] == GOSSIP_SQLITE_CREATE)
                    remove_files(place);
                continue;
            }
            if (error != GOSSIP_ERR_NOMEM)
                fail_msg("%d: %s", error, place->explanation);
            assert_string_equal(place->explanation, "out of memory");
            assert_true(exists(place->path) == (modes[i] == GOSSIP_SQLITE_OPEN));
        }
        limit_memory(0, false);
        if (modes[i] == GOSSIP_SQLITE_CREATE)
            assert_int_equal(store->ops->save(store, records, COUNT(records)), GOSSIP_OK);
        close_store(store);
    }
    for (unsigned place_of_failure = 1;; place_of_failure += 1 + place_of_failure / 100) {
        uint64_t shown = 0;
        int error;

        store = open_store(place, GOSSIP_SQLITE_OPEN);
        limit_memory(place_of_failure, false);
        error = read_all(store, &shown);
        if (memory.failures == 0) {
            assert_int_equal(error, GOSSIP_OK);
            assert_true(shown == COUNT(records) + 1);
            close_store(store);
            break;
        }
        limit_memory(0, false);
        if (error != GOSSIP_OK)
            assert_int_equal(error, GOSSIP_ERR_NOMEM);
        assert_int_equal(store->ops->save(store, records, COUNT(records)), GOSSIP_OK);
        close_store(store);
    }
    free(body);
    free(name);
}

/* A real full file system: what is there can be read, and with room it goes on. */
static int fill_file_system(struct place *place)
{
    struct gossip_store *store;
    char ballast[128];
    uint64_t events = 0;
    int descriptor;
    int error;

    if (unshare(CLONE_NEWNS) < 0 || mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) < 0 ||
        mount("tmpfs", place->directory, "tmpfs", 0, "size=512k") < 0)
        return CANNOT_RUN;
    snprintf(ballast, sizeof(ballast), "%s/ballast", place->directory);
    descriptor = open(ballast, O_WRONLY | O_CREAT, 0600);
    if (descriptor < 0 || posix_fallocate(descriptor, 0, 256 * 1024) != 0)
        return 1;
    close(descriptor);
    if (try_open(place, GOSSIP_SQLITE_CREATE, &store) != GOSSIP_OK)
        return 2;
    while ((error = save_event(store, events + 1)) == GOSSIP_OK)
        if (++events > 10000)
            return 3;
    if (error != GOSSIP_ERR_FULL || count_events(store) != events)
        return 4;
    if (save_event(store, events + 1) != GOSSIP_ERR_FULL)
        return 5;
    /* A store on a full disk can be closed and opened, to be read. */
    store->ops->close(store);
    if (try_open(place, GOSSIP_SQLITE_OPEN, &store) != GOSSIP_OK || count_events(store) != events)
        return 6;
    if (unlink(ballast) < 0)
        return 7;
    for (int i = 0; i < 15; i++)
        if (save_event(store, ++events) != GOSSIP_OK)
            return 8;
    store->ops->close(store);
    if (try_open(place, GOSSIP_SQLITE_OPEN, &store) != GOSSIP_OK || count_events(store) != events)
        return 9;
    store->ops->close(store);
    /* And the same file, read-only. */
    if (mount(nullptr, place->directory, nullptr, MS_REMOUNT | MS_RDONLY, nullptr) < 0)
        return CANNOT_RUN;
    return try_open(place, GOSSIP_SQLITE_OPEN, &store) == GOSSIP_ERR_PERMISSION ? 0 : 10;
}

static void test_full_file_system(void **state)
{
    struct place *place = *state;
    int result = in_child(fill_file_system, place);

    if (result == CANNOT_RUN) {
        print_message("cannot mount here\n");
        skip();
    }
    assert_int_equal(result, 0);
}

/* A limit on the size of files is no full disk to SQLite: the store stops, and the file tells. */
static int reach_file_limit(struct place *place)
{
    struct rlimit limit = {100000, 100000};
    struct gossip_store *store;
    uint64_t events = 0;
    int error;

    signal(SIGXFSZ, SIG_IGN);
    if (try_open(place, GOSSIP_SQLITE_CREATE, &store) != GOSSIP_OK)
        return 1;
    if (setrlimit(RLIMIT_FSIZE, &limit) < 0)
        return CANNOT_RUN;
    while ((error = save_event(store, events + 1)) == GOSSIP_OK)
        if (++events > 10000)
            return 2;
    return error == GOSSIP_ERR_IO && save_event(store, events + 1) == GOSSIP_ERR_IO ? 0 : 3;
}

static void test_file_limit(void **state)
{
    struct place *place = *state;

    assert_int_equal(in_child(reach_file_limit, place), 0);
    close_store(open_store(place, GOSSIP_SQLITE_OPEN));
}

constexpr int CRASH_EVENTS = 8;

/* Makes a store if there is none, saves events until there are CRASH_EVENTS, and closes it; tells
 * through descriptor of each save that has returned. */
static void live(struct place *place, int descriptor)
{
    struct gossip_store *store;
    struct tally tally = {};
    int error = try_open(place, GOSSIP_SQLITE_OPEN, &store);

    if (error == GOSSIP_ERR_NOT_FOUND)
        error = try_open(place, GOSSIP_SQLITE_CREATE, &store);
    if (error != GOSSIP_OK || store->ops->follow(store, 0, tally_visit, &tally) != 0)
        _exit(1);
    while (tally.events < CRASH_EVENTS) {
        if (save_event(store, ++tally.events) != GOSSIP_OK ||
            write(descriptor, "", 1) != 1) /* One byte an event. */
            _exit(2);
    }
    store->ops->close(store);
    _exit(0);
}

/* Runs live() until it is killed at a change of a file; returns whether it was, and how many saves
 * it told of. */
static bool live_and_die(struct place *place, unsigned kill_at, bool torn, uint64_t *ret_saves)
{
    int pipes[2];
    char bytes[CRASH_EVENTS];
    ssize_t size;
    pid_t child;
    int status;

    assert_int_equal(pipe(pipes), 0);
    fflush(nullptr);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        close(pipes[0]);
        arm(torn ? WRITE | DATABASE_WRITE : CHANGES, kill_at, SQLITE_OK);
        disk.kill = true;
        disk.torn = torn;
        live(place, pipes[1]);
    }
    close(pipes[1]);
    *ret_saves = 0;
    while ((size = read(pipes[0], bytes, sizeof(bytes))) > 0)
        *ret_saves += (uint64_t)size;
    close(pipes[0]);
    assert_int_equal(waitpid(child, &status, 0), child);
    if (WIFSIGNALED(status)) {
        assert_int_equal(WTERMSIG(status), SIGKILL);
        return true;
    }
    assert_int_equal(WEXITSTATUS(status), 0);
    return false;
}

/* Killed at each change of a file, at making, saving and closing: what was acknowledged is there,
 * and nothing but, perhaps, the one save that was not. */
static void test_death_at_any_change(void **state)
{
    struct place *place = *state;
    unsigned deaths = 0;

    for (int torn = 0; torn < 2; torn++) {
        bool died = true;

        for (unsigned kill_at = 1; died; kill_at++) {
            struct gossip_store *store;
            uint64_t saves;
            uint64_t found = 0;
            int error;

            died = live_and_die(place, kill_at, torn != 0, &saves);
            deaths += died;
            error = try_open(place, GOSSIP_SQLITE_OPEN, &store);
            if (error == GOSSIP_OK) {
                found = count_events(store);
                close_store(store);
                assert_sql(place->path, "PRAGMA integrity_check", "ok");
            } else {
                assert_int_equal(error, GOSSIP_ERR_NOT_FOUND); /* Not yet made; never by half. */
                assert_true(died && saves == 0);
            }
            assert_in_range(found, saves, saves + 1);
            if (!died)
                assert_true(found == CRASH_EVENTS);
            /* And it can go on from there. */
            store =
                open_store(place, error == GOSSIP_OK ? GOSSIP_SQLITE_OPEN : GOSSIP_SQLITE_CREATE);
            assert_int_equal(save_event(store, found + 1), GOSSIP_OK);
            assert_true(count_events(store) == found + 1);
            close_store(store);
            remove_files(place);
        }
    }
    print_message("killed %u times\n", deaths);
    assert_true(deaths > 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_full_disk),
        TEST(test_failed_writes_stop_the_store),
        TEST(test_full_disk_at_opening),
        TEST(test_quota),
        TEST(test_full_disk_at_checkpoint),
        TEST(test_failed_checkpoint_stops_the_store),
        TEST(test_failed_reads),
        TEST(test_failed_reads_of_a_check),
        TEST(test_no_memory_to_save),
        TEST(test_no_memory_after_the_commit),
        TEST(test_no_memory_to_open_or_read),
        TEST(test_full_file_system),
        TEST(test_file_limit),
        TEST(test_death_at_any_change),
    };

    install_faults();
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
