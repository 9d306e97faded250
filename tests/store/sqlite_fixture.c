#include "tests/store/sqlite_fixture.h"

#include <dirent.h>
#include <setjmp.h>
#include <signal.h>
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

#include "tests/support/scratch.h"

int setup(void **state)
{
    static struct place place;

    disarm();
    limit_memory(0, false);
    assert_true(scratch_directory("sqlite", place.directory, sizeof(place.directory)));
    snprintf(place.path, sizeof(place.path), "%s/store.db", place.directory);
    place.explanation[0] = '\0';
    *state = &place;
    return 0;
}

const char *beside(const struct place *place, const char *ending)
{
    static char paths[4][128];
    static unsigned next;
    char *path = paths[next++ % COUNT(paths)];

    snprintf(path, sizeof(paths[0]), "%s%s", place->path, ending);
    return path;
}

void remove_files(const struct place *place)
{
    DIR *directory = opendir(place->directory);
    struct dirent *entry;

    assert_non_null(directory);
    while ((entry = readdir(directory)) != nullptr) {
        char path[512];

        snprintf(path, sizeof(path), "%s/%s", place->directory, entry->d_name);
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            assert_int_equal(remove(path), 0);
    }
    closedir(directory);
}

int teardown(void **state)
{
    struct place *place = *state;

    disarm();
    limit_memory(0, false);
    remove_files(place);
    return rmdir(place->directory);
}

bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

off_t size_of(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 ? status.st_size : -1;
}

int try_open(struct place *place, enum gossip_sqlite_mode mode, struct gossip_store **ret_store)
{
    place->explanation[0] = '\0';
    return gossip_sqlite_open(place->path, mode, place->explanation, sizeof(place->explanation),
                              ret_store);
}

struct gossip_store *open_store(struct place *place, enum gossip_sqlite_mode mode)
{
    struct gossip_store *store = nullptr;
    int error = try_open(place, mode, &store);

    if (error < 0)
        print_message("%d: %s\n", error, place->explanation);
    assert_int_equal(error, GOSSIP_OK);
    return store;
}

void close_store(struct gossip_store *store)
{
    store->ops->close(store);
}

void make_event(uint64_t number, struct gossip_record ret_records[2])
{
    static const uint8_t seal[GOSSIP_SIGNATURE_SIZE] = {0x5e};
    static uint8_t body[200];

    memset(body, (int)number & 0xff, sizeof(body));
    ret_records[0] = (struct gossip_record){.kind = GOSSIP_RECORD_EVENT,
                                            .as.event = {.delivery = number,
                                                         .seq = number,
                                                         .body = body,
                                                         .body_size = sizeof(body),
                                                         .seal = seal}};
    ret_records[1] =
        (struct gossip_record){.kind = GOSSIP_RECORD_AUTHOR, .as.author = {.have = number}};
}

int save_event(struct gossip_store *store, uint64_t number)
{
    struct gossip_record records[2];

    make_event(number, records);
    return store->ops->save(store, records, 2);
}

int tally_visit(void *context, const struct gossip_record *record)
{
    struct tally *tally = context;

    if (record->kind == GOSSIP_RECORD_EVENT) {
        tally->events++;
        assert_true(record->as.event.seq == tally->events);
    } else if (record->kind == GOSSIP_RECORD_AUTHOR) {
        tally->have = record->as.author.have;
    } else {
        tally->others++;
    }
    return 0;
}

uint64_t count_events(struct gossip_store *store)
{
    struct tally tally = {};

    assert_int_equal(store->ops->load(store, tally_visit, &tally), 0);
    assert_int_equal(store->ops->follow(store, 0, tally_visit, &tally), 0);
    assert_true(tally.events == tally.have);
    return tally.events;
}

void run_sql(const char *path, const char *sql)
{
    sqlite3 *db;
    char *message = nullptr;

    assert_int_equal(sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, "unix"),
                     SQLITE_OK);
    sqlite3_db_config(db, SQLITE_DBCONFIG_DEFENSIVE, 0, nullptr);
    if (sqlite3_exec(db, sql, nullptr, nullptr, &message) != SQLITE_OK)
        fail_msg("%s: %s", sql, message);
    sqlite3_close(db);
}

void assert_sql(const char *path, const char *sql, const char *expected)
{
    sqlite3 *db;
    sqlite3_stmt *statement;
    const char *found;

    assert_int_equal(sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, "unix"), SQLITE_OK);
    assert_int_equal(sqlite3_prepare_v2(db, sql, -1, &statement, nullptr), SQLITE_OK);
    assert_int_equal(sqlite3_step(statement), SQLITE_ROW);
    found = (const char *)sqlite3_column_text(statement, 0);
    assert_string_equal(found == nullptr ? "NULL" : found, expected);
    sqlite3_finalize(statement);
    sqlite3_close(db);
}

int in_child(int work(struct place *place), struct place *place)
{
    pid_t child;
    int status;

    fflush(nullptr);
    child = fork();
    assert_true(child >= 0);
    if (child == 0)
        _exit(work(place));
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

int die_with_store(struct place *place)
{
    struct gossip_store *store;

    if (try_open(place, GOSSIP_SQLITE_OPEN, &store) == GOSSIP_OK &&
        save_event(store, 1) == GOSSIP_OK)
        return 0; /* _exit() closes nothing. */
    return 1;
}

int add_visit(void *context, const struct gossip_record *)
{
    (*(uint64_t *)context)++;
    return 0;
}

int read_all(struct gossip_store *store, uint64_t *shown)
{
    int error = store->ops->load(store, add_visit, shown);

    if (error == GOSSIP_OK)
        error = store->ops->follow(store, 0, add_visit, shown);
    return error == GOSSIP_OK ? store->ops->read(store, 0, 0, UINT64_MAX, add_visit, shown) : error;
}
