/*
 * What stands beside a store's file: side file, marker, the identity of the file; copies of a store
 * in use; and taking a store away.
 */
#include <inttypes.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

#include "gossip/base/bytes.h"
#include "gossip/base/crypto.h"
#include "gossip/format/fingerprint.h"
#include "gossip/gossip.h"
#include "store/base/file_identity.h"
#include "store/virtual/virtual_disk.h"
#include "tests/support/scratch.h"

struct place {
    char directory[128];
    char path[160];
    char copy[160];
};

static int setup(void **state)
{
    struct place *place = calloc(1, sizeof(*place));

    assert_non_null(place);
    assert_true(scratch_directory("edges", place->directory, sizeof(place->directory)));
    snprintf(place->path, sizeof(place->path), "%s/store.db", place->directory);
    snprintf(place->copy, sizeof(place->copy), "%s/copy.db", place->directory);
    *state = place;
    return 0;
}

static int teardown(void **state)
{
    struct place *place = *state;
    char command[256];

    snprintf(command, sizeof(command), "rm -rf '%s'", place->directory);
    assert_int_equal(system(command), 0);
    free(place);
    return 0;
}

static struct gossip_store *open_store(const char *path, enum gossip_sqlite_mode mode)
{
    char explanation[512] = "";
    struct gossip_store *store;
    int error = gossip_sqlite_open(path, mode, explanation, sizeof(explanation), &store);

    if (error != GOSSIP_OK)
        fail_msg("%s: %s", path, explanation);
    return store;
}

static void put_number(struct gossip_store *store, const char *name, uint64_t number)
{
    struct gossip_record record = {.kind = GOSSIP_RECORD_META,
                                   .as.meta = {.name = name, .number = number}};

    assert_int_equal(store->ops->save(store, &record, 1), GOSSIP_OK);
}

struct found {
    const char *name;
    uint64_t number; /* UINT64_MAX: there is none. */
};

static int find_number(void *context, const struct gossip_record *record)
{
    struct found *found = context;

    if (record->kind == GOSSIP_RECORD_META && strcmp(record->as.meta.name, found->name) == 0)
        found->number = record->as.meta.number;
    return 0;
}

static uint64_t get_number(struct gossip_store *store, const char *name)
{
    struct found found = {name, UINT64_MAX};

    assert_int_equal(store->ops->load(store, find_number, &found), 0);
    return found.number;
}

static void add_event(struct gossip_store *store, uint64_t number)
{
    static uint8_t body[2000];
    struct gossip_record record = {.kind = GOSSIP_RECORD_EVENT,
                                   .as.event = {.delivery = number,
                                                .author = 1,
                                                .seq = number,
                                                .body = body,
                                                .body_size = sizeof(body)}};

    assert_int_equal(store->ops->save(store, &record, 1), GOSSIP_OK);
}

static bool is_there(const char *path, const char *ending)
{
    char text[200];

    snprintf(text, sizeof(text), "%s%s", path, ending);
    return access(text, F_OK) == 0;
}

static void test_side_file(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place->path, GOSSIP_SQLITE_CREATE);
    struct gossip_side side = {{1, 2, 3, 4, 5, 6, 7, 8}, 1024, 3};
    struct gossip_side read;
    struct stat status;
    char path[200];
    uint8_t bytes[64];
    size_t size;
    FILE *file;

    assert_int_equal(store->ops->read_side(store, &read), GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(store->ops->write_side(store, &side), GOSSIP_OK);
    side.mark = UINT64_C(1) << 62;
    assert_int_equal(store->ops->write_side(store, &side), GOSSIP_OK);
    assert_int_equal(store->ops->read_side(store, &read), GOSSIP_OK);
    assert_memory_equal(&read, &side, sizeof(side));
    snprintf(path, sizeof(path), "%s.side", place->path);
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_false(is_there(place->path, ".side.new"));

    /* Every bit of it counts. */
    file = fopen(path, "r+");
    assert_non_null(file);
    size = fread(bytes, 1, sizeof(bytes), file);
    assert_int_equal(size, 40);
    for (size_t bit = 0; bit < 8 * size; bit++) {
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        rewind(file);
        assert_int_equal(fwrite(bytes, 1, size, file), size);
        assert_int_equal(fflush(file), 0);
        assert_int_equal(store->ops->read_side(store, &read), GOSSIP_ERR_DAMAGED);
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    fclose(file);
    for (off_t shorter = 0; shorter < 40; shorter++) {
        assert_int_equal(truncate(path, shorter), 0);
        assert_int_equal(store->ops->read_side(store, &read), GOSSIP_ERR_DAMAGED);
    }
    /* It is no reason to stop saving. */
    put_number(store, "m", 1);
    assert_int_equal(store->ops->write_side(store, &side), GOSSIP_OK);
    assert_int_equal(store->ops->read_side(store, &read), GOSSIP_OK);
    store->ops->close(store);
}

static void test_marker(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place->path, GOSSIP_SQLITE_CREATE);
    struct gossip_marker marker = {{9}, 1};
    const struct gossip_marker none = {{}, 0};
    struct gossip_marker read;
    char path[200];

    assert_int_equal(store->ops->read_marker(store, &read), GOSSIP_OK);
    assert_memory_equal(&read, &none, sizeof(none));
    assert_string_equal(store->ops->explain(store), ""); /* Nothing has failed. */
    for (uint32_t i = 1; i < 5; i++) {
        marker.crashes = i;
        assert_int_equal(store->ops->write_marker(store, &marker), GOSSIP_OK);
        store->ops->close(store);
        store = open_store(place->path, GOSSIP_SQLITE_OPEN);
        assert_int_equal(store->ops->read_marker(store, &read), GOSSIP_OK);
        assert_memory_equal(&read, &marker, sizeof(marker));
    }
    snprintf(path, sizeof(path), "%s.marker", place->path);
    assert_int_equal(truncate(path, 20), 0);
    assert_int_equal(store->ops->read_marker(store, &read), GOSSIP_OK);
    assert_memory_equal(&read, &none, sizeof(none));
    store->ops->close(store);
}

static void fingerprint_of(const char *path, uint8_t *ret_fingerprint)
{
    struct gossip_store *store = open_store(path, GOSSIP_SQLITE_OPEN);

    assert_int_equal(store->ops->fingerprint(store, ret_fingerprint), GOSSIP_OK);
    store->ops->close(store);
}

static void run(const char *verb, const char *from, const char *to)
{
    char command[512];

    snprintf(command, sizeof(command), "%s '%s' '%s'", verb, from, to);
    assert_int_equal(system(command), 0);
}

/* It stays over restarts and renames, and no copy has it. */
static void test_fingerprint(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place->path, GOSSIP_SQLITE_CREATE);
    uint8_t first[GOSSIP_HASH_SIZE];
    uint8_t later[GOSSIP_HASH_SIZE];

    assert_int_equal(store->ops->fingerprint(store, first), GOSSIP_OK);
    store->ops->close(store);
    for (int i = 0; i < 3; i++) {
        fingerprint_of(place->path, later);
        assert_memory_equal(first, later, sizeof(first));
    }
    run("cp -p", place->path, place->copy);
    fingerprint_of(place->copy, later);
    assert_memory_not_equal(first, later, sizeof(first));
    run("mv", place->path, place->copy);
    fingerprint_of(place->copy, later);
    assert_memory_equal(first, later, sizeof(first));
    run("cp", place->copy, place->path);
    fingerprint_of(place->path, later);
    assert_memory_not_equal(first, later, sizeof(first));
}

/* The first version saved one hash of file and machine, and took the host name for an id where
 * there was none. What it has saved is compared as it did; where that differs, it tells nothing. */
static void test_fingerprint_of_the_first_version(void **state)
{
    static const char domain[] = "gossip/fingerprint/1";
    struct place *place = *state;
    struct gossip_store *store = open_store(place->path, GOSSIP_SQLITE_CREATE);
    struct file_identity identity;
    struct explanation explanation;
    uint8_t numbers[16];
    uint8_t saved[GOSSIP_HASH_SIZE];
    uint8_t now[GOSSIP_HASH_SIZE];

    assert_int_equal(store->ops->fingerprint(store, now), GOSSIP_OK);
    store->ops->close(store);
    assert_int_equal(file_identity_read(place->path, &identity, &explanation), GOSSIP_OK);
    put_fixed(numbers, identity.inode, 8);
    put_fixed(numbers + 8, (uint64_t)identity.birth_ns, 8);
    for (int i = 0; i < 2; i++) {
        const char *machine = i == 0 ? identity.first_machine : "1f0c4a7e9b2d";

        gossip_crypto_sodium()->hash(saved,
                                     (const struct gossip_piece[]){{domain, sizeof(domain)},
                                                                   {numbers, sizeof(numbers)},
                                                                   {machine, strlen(machine)}},
                                     3);
        assert_int_equal(fingerprint_compare(saved, now),
                         i == 0 ? FINGERPRINT_SAME : FINGERPRINT_UNSURE);
    }
}

/* What is known of both places decides; what one of them cannot tell does not. */
static void test_fingerprint_parts(void **)
{
    static const struct fingerprint_place before = {7, 1000, "a machine", "a machine"};
    static const struct {
        struct fingerprint_place now;
        enum fingerprint_change change;
    } cases[] = {
        {{7, 1000, "a machine", "a machine"}, FINGERPRINT_SAME},
        {{7, 1000, "", "a host"}, FINGERPRINT_SAME},
        {{7, 0, "a machine", "a machine"}, FINGERPRINT_SAME},
        {{7, 1000, "another", "another"}, FINGERPRINT_UNSURE},
        {{8, 1000, "a machine", "a machine"}, FINGERPRINT_OTHER},
        {{8, 0, "", "a host"}, FINGERPRINT_OTHER},
        {{7, 1001, "a machine", "a machine"}, FINGERPRINT_OTHER},
    };
    uint8_t saved[GOSSIP_HASH_SIZE];
    uint8_t now[GOSSIP_HASH_SIZE];

    fingerprint_make(&before, saved);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        fingerprint_make(&cases[i].now, now);
        assert_int_equal(fingerprint_compare(saved, now), cases[i].change);
        assert_int_equal(fingerprint_compare(now, saved), cases[i].change);
    }
    /* Of another store's fingerprints it is known only whether they are the same. */
    memset(saved, 9, sizeof(saved));
    assert_int_equal(fingerprint_compare(saved, saved), FINGERPRINT_SAME);
    memset(now, 8, sizeof(now));
    assert_int_equal(fingerprint_compare(saved, now), FINGERPRINT_OTHER);
}

/* A machine that is set back keeps its files; a person who copies makes new ones; another machine
 * is another. */
static void test_virtual_fingerprint(void **)
{
    struct virtual_disk *disk = virtual_disk_create(1);
    struct virtual_disk *other = virtual_disk_create(2);
    struct virtual_disk_image *image;
    struct gossip_store *store;
    uint8_t fingerprints[4][GOSSIP_HASH_SIZE];

    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store), 0);
    store->ops->fingerprint(store, fingerprints[0]);
    store->ops->close(store);
    image = virtual_disk_copy(disk, false);
    for (int i = 1; i < 4; i++) {
        struct virtual_disk *there = i == 3 ? other : disk;

        assert_true(i == 1 ? virtual_disk_restore(there, image)
                           : virtual_disk_copy_back(there, image));
        assert_int_equal(
            virtual_disk_open_store(there, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store), 0);
        assert_int_equal(store->ops->fingerprint(store, fingerprints[i]), GOSSIP_OK);
        store->ops->close(store);
    }
    assert_memory_equal(fingerprints[0], fingerprints[1], GOSSIP_HASH_SIZE);
    for (int i = 2; i < 4; i++)
        for (int j = 0; j < i; j++)
            assert_memory_not_equal(fingerprints[i], fingerprints[j], GOSSIP_HASH_SIZE);
    virtual_disk_image_destroy(image);
    virtual_disk_destroy(disk);
    virtual_disk_destroy(other);
}

/* The side file is all there or as it was, wherever the machine dies over it. */
static void test_side_file_over_crashes(void **)
{
    unsigned olds = 0;
    unsigned news = 0;

    for (enum virtual_damage damage = 0; damage < VIRTUAL_DAMAGES; damage++) {
        for (uint64_t operation = 1; operation < 12; operation++) {
            struct virtual_disk *disk = virtual_disk_create(operation);
            struct gossip_side side = {{1}, 100, 1};
            struct gossip_store *store;
            int error;

            assert_int_equal(
                virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store),
                0);
            assert_int_equal(store->ops->write_side(store, &side), GOSSIP_OK);
            side.mark = 200;
            virtual_disk_crash_at(disk, operation);
            error = store->ops->write_side(store, &side);
            store->ops->close(store);
            virtual_disk_crash(disk);
            virtual_disk_restart(disk, damage);
            assert_int_equal(
                virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store),
                0);
            assert_int_equal(store->ops->read_side(store, &side), GOSSIP_OK);
            assert_true(side.mark == 200 || (side.mark == 100 && error < 0));
            olds += side.mark == 100;
            news += side.mark == 200;
            store->ops->close(store);
            virtual_disk_destroy(disk);
        }
    }
    assert_true(olds > 0 && news > 0);
}

static void save_number(struct gossip_store *store, const char *name, uint64_t number)
{
    struct gossip_record record = {.kind = GOSSIP_RECORD_META,
                                   .as.meta = {.name = name, .number = number}};

    assert_int_equal(store->ops->save(store, &record, 1), GOSSIP_OK);
}

static int take_number(void *context, const struct gossip_record *record)
{
    *(uint64_t *)context = record->as.meta.number;
    return GOSSIP_OK;
}

/* A log was copied into the database, which could not be synced; and then the log is damaged. What
 * is shown of the database is made durable first. */
static void test_database_under_a_damaged_log(void **)
{
    struct virtual_disk *disk = virtual_disk_create(1);
    struct gossip_store *store;
    uint64_t number = 0;

    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store), 0);
    save_number(store, "m", 1);
    virtual_disk_fail(disk, VIRTUAL_TRUNCATE, 1, 1);
    store->ops->close(store);
    assert_true(virtual_disk_is_unsynced(disk, "node.db"));
    assert_true(virtual_disk_flip(disk, "node.db-wal", 0, 7));
    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store), 0);
    assert_int_equal(store->ops->load(store, take_number, &number), GOSSIP_OK);
    assert_true(number == 1);
    virtual_disk_crash(disk);
    store->ops->close(store);
    virtual_disk_restart(disk, VIRTUAL_DAMAGE_LOST);
    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store), 0);
    number = 0;
    assert_int_equal(store->ops->load(store, take_number, &number), GOSSIP_OK);
    assert_true(number == 1);
    store->ops->close(store);
    virtual_disk_destroy(disk);
}

/* The same where a sync of the last checkpoint has failed: what the machine shows of the database
 * its disk does not have, and no later sync will write it. What was shown stays. */
static void test_database_whose_sync_had_failed(void **)
{
    for (unsigned sync = 1; sync <= 4; sync++) {
        struct virtual_disk *disk = virtual_disk_create(1);
        struct gossip_store *store;
        uint64_t shown = 0;
        uint64_t kept = 0;

        assert_int_equal(
            virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store), 0);
        save_number(store, "m", 1);
        virtual_disk_fail(disk, VIRTUAL_SYNC, sync, 1);
        store->ops->close(store);
        virtual_disk_fail(disk, VIRTUAL_SYNC, 0, 0);
        if (virtual_disk_flip(disk, "node.db-wal", 0, 7)) {
            assert_int_equal(
                virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store),
                0);
            assert_int_equal(store->ops->load(store, take_number, &shown), GOSSIP_OK);
            virtual_disk_crash(disk);
            store->ops->close(store);
            virtual_disk_restart(disk, VIRTUAL_DAMAGE_LOST);
            assert_int_equal(
                virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store),
                0);
            assert_int_equal(store->ops->load(store, take_number, &kept), GOSSIP_OK);
            store->ops->close(store);
            assert_true(kept == shown);
        }
        virtual_disk_destroy(disk);
    }
}

static uint64_t events_in(struct gossip_store *store)
{
    uint64_t count = 0;

    while (store->ops->has(store, 1, count + 1) == 1)
        count++;
    return count;
}

/* A copy that is made while the store is written to is some state that was committed. */
static void test_backup(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place->path, GOSSIP_SQLITE_CREATE);
    const struct gossip_side side = {{1}, 1, 1};
    uint64_t events = 300;
    uint64_t copied;
    unsigned steps = 0;
    int result;

    for (uint64_t i = 1; i <= events; i++)
        add_event(store, i);
    assert_int_equal(store->ops->write_side(store, &side), GOSSIP_OK);
    assert_int_equal(store->ops->backup_begin(store, place->copy), GOSSIP_OK);
    while ((result = store->ops->backup_step(store)) == 0) {
        add_event(store, ++events);
        assert_false(is_there(place->copy, ""));
        steps++;
    }
    assert_int_equal(result, 1);
    assert_true(steps > 1);
    assert_int_equal(events_in(store), events);
    assert_true(is_there(place->copy, ""));
    assert_false(is_there(place->copy, ".copying"));
    assert_false(is_there(place->copy, ".side"));
    assert_int_equal(get_number(store, "backup"), UINT64_MAX);
    assert_int_equal(store->ops->backup_begin(store, place->copy), GOSSIP_ERR_EXISTS);
    store->ops->close(store);
    store = open_store(place->copy, GOSSIP_SQLITE_OPEN);
    copied = events_in(store);
    assert_true(copied >= 300 && copied <= events);
    assert_int_equal(get_number(store, "backup"), 1);
    add_event(store, copied + 1);
    store->ops->close(store);
}

static void test_backup_given_up(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place->path, GOSSIP_SQLITE_CREATE);

    for (uint64_t i = 1; i <= 300; i++)
        add_event(store, i);
    assert_int_equal(store->ops->backup_begin(store, "/nowhere/at/all.db"), GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(store->ops->backup_begin(store, place->copy), GOSSIP_OK);
    assert_int_equal(store->ops->backup_step(store), 0);
    store->ops->backup_end(store);
    store->ops->backup_end(store);
    assert_false(is_there(place->copy, ".copying"));
    assert_int_equal(store->ops->backup_begin(store, place->copy), GOSSIP_OK);
    store->ops->close(store); /* Gives it up too. */
    assert_false(is_there(place->copy, ".copying"));
    assert_false(is_there(place->copy, ""));
}

static int step_to_end(struct gossip_store *store)
{
    int result;

    while ((result = store->ops->backup_step(store)) == 0)
        continue;
    return result;
}

/* Of two stores that are copied to one file, one is refused, and the other's copy is whole. */
static void test_two_backups_to_one_file(void **state)
{
    struct place *place = *state;
    struct gossip_store *stores[2];
    char path[200];

    for (uint64_t i = 0; i < 2; i++) {
        snprintf(path, sizeof(path), "%s%" PRIu64, place->path, i);
        stores[i] = open_store(path, GOSSIP_SQLITE_CREATE);
        for (uint64_t j = 1; j <= 200 + i; j++)
            add_event(stores[i], j);
    }
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(stores[i]->ops->backup_begin(stores[i], place->copy), GOSSIP_OK);
        assert_int_equal(stores[i]->ops->backup_step(stores[i]), 0);
        assert_int_equal(stores[1 - i]->ops->backup_begin(stores[1 - i], place->copy),
                         GOSSIP_ERR_LOCKED);
        assert_non_null(strstr(stores[1 - i]->ops->explain(stores[1 - i]), "copy.db: another "));
        if (i == 0)
            stores[i]->ops->backup_end(stores[i]);
        else
            assert_int_equal(step_to_end(stores[i]), 1);
        assert_false(is_there(place->copy, ".copying"));
        assert_false(is_there(place->copy, ".copying.lock"));
    }
    assert_int_equal(stores[0]->ops->backup_begin(stores[0], place->copy), GOSSIP_ERR_EXISTS);
    for (size_t i = 0; i < 2; i++)
        stores[i]->ops->close(stores[i]);
    stores[0] = open_store(place->copy, GOSSIP_SQLITE_OPEN);
    assert_int_equal(events_in(stores[0]), 201);
    stores[0]->ops->close(stores[0]);
}

/* The number that was saved last, by what a process finds that dies of it. */
static uint64_t last_number(struct virtual_disk *disk)
{
    struct gossip_store *store;
    uint64_t number;

    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store), 0);
    number = get_number(store, "m");
    virtual_disk_crash(disk);
    store->ops->close(store);
    virtual_disk_restart(disk, VIRTUAL_DAMAGE_LOST);
    return number;
}

/* A commit that a flipped bit of the log hides, with all behind it, is made again to the last bit:
 * then what follows it in the log is there again, as if the bit had never flipped. Another commit
 * in its place ends the log for good. */
static void test_log_that_is_whole_again(void **)
{
    constexpr int SAVES = 6;
    constexpr int FRAME = 24 + 4096;

    for (uint64_t again = 3; again <= 4; again++) {
        struct virtual_disk *disk = virtual_disk_create(1);
        struct gossip_store *store;
        uint64_t first;

        assert_int_equal(
            virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store), 0);
        put_number(store, "m", 1);
        put_number(store, "m", 2);
        first = virtual_disk_size(disk, "node.db-wal");
        for (uint64_t i = 3; i <= SAVES; i++)
            put_number(store, "m", i);
        assert_true(virtual_disk_size(disk, "node.db-wal") == first + (SAVES - 2) * FRAME);
        virtual_disk_crash(disk);
        store->ops->close(store);
        virtual_disk_restart(disk, VIRTUAL_DAMAGE_LOST);
        assert_true(last_number(disk) == SAVES);

        assert_true(virtual_disk_flip(disk, "node.db-wal", first + FRAME / 2, 3));
        assert_true(last_number(disk) == 2);
        assert_int_equal(
            virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store), 0);
        put_number(store, "m", again);
        virtual_disk_crash(disk);
        store->ops->close(store);
        virtual_disk_restart(disk, VIRTUAL_DAMAGE_LOST);
        assert_true(last_number(disk) == (again == 3 ? SAVES : again));
        virtual_disk_destroy(disk);
    }
}

/* What is wrong with the store is told apart from what is wrong with the copy. */
static void test_backup_of_damage(void **)
{
    struct virtual_disk *disk = virtual_disk_create(1);
    struct gossip_store *store;

    assert_non_null(disk);
    virtual_disk_install(1);
    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store),
        GOSSIP_OK);
    put_number(store, "m", 1);
    for (uint64_t i = 1; i <= 300; i++)
        add_event(store, i);
    store->ops->close(store);

    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store),
        GOSSIP_OK);
    assert_int_equal(store->ops->backup_begin(store, "copy.db"), GOSSIP_OK);
    virtual_disk_fail(disk, VIRTUAL_WRITE, 1, UINT64_MAX);
    assert_int_equal(step_to_end(store), GOSSIP_ERR_IO);
    assert_non_null(strstr(store->ops->explain(store), "copy.db"));
    virtual_disk_fail(disk, VIRTUAL_WRITE, 1, 0);
    assert_true(virtual_disk_size(disk, "copy.db.copying") == 0);
    store->ops->close(store);

    /* Opened anew, it has no pages in memory that it could copy instead. */
    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store),
        GOSSIP_OK);
    assert_int_equal(store->ops->backup_begin(store, "copy.db"), GOSSIP_OK);
    virtual_disk_fail(disk, VIRTUAL_READ, 3, 1);
    assert_int_equal(step_to_end(store), GOSSIP_ERR_IO);
    assert_non_null(strstr(store->ops->explain(store), "the store is as it was"));
    assert_true(virtual_disk_size(disk, "copy.db.copying") == 0);
    add_event(store, 301); /* It goes on, until it reads that page itself. */
    store->ops->close(store);

    /* The first page of table meta, which the copy is marked in. */
    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store),
        GOSSIP_OK);
    assert_true(virtual_disk_flip(disk, "node.db", 2 * UINT64_C(4096), 1));
    assert_int_equal(store->ops->backup_begin(store, "copy.db"), GOSSIP_OK);
    assert_int_equal(step_to_end(store), GOSSIP_ERR_DAMAGED);
    assert_non_null(strstr(store->ops->explain(store), "node.db: cannot be copied"));
    assert_true(virtual_disk_size(disk, "copy.db") == 0);
    store->ops->close(store);
    virtual_disk_destroy(disk);
}

/* Changes the byte that follows a whole hundred bytes from: to is what it becomes. */
static void change_byte(const char *path, uint8_t from, uint8_t to)
{
    constexpr int BEFORE = 100;
    FILE *file = fopen(path, "r+b");
    unsigned same = 0;
    int next = 0;

    assert_non_null(file);
    while (same < BEFORE && (next = getc(file)) != EOF)
        same = next == from ? same + 1 : 0;
    assert_true(same == BEFORE);
    assert_int_equal(fseek(file, 0, SEEK_CUR), 0); /* Between reading and writing. */
    assert_int_equal(putc(to, file), to);
    assert_int_equal(fclose(file), 0);
}

/* Bits that have flipped in an event are not copied as if nothing were wrong with them. */
static void test_backup_of_flipped_bits(void **state)
{
    constexpr int BODY = 0xb5;
    constexpr int CONTEXT = 0xc5;
    constexpr int SIZE = 700;
    struct place *place = *state;
    struct gossip_store *store = open_store(place->path, GOSSIP_SQLITE_CREATE);
    uint8_t body[SIZE];
    uint8_t context[SIZE];
    struct gossip_record record = {.kind = GOSSIP_RECORD_EVENT,
                                   .as.event = {.delivery = 201,
                                                .author = 1,
                                                .seq = 201,
                                                .body = body,
                                                .body_size = sizeof(body),
                                                .context = context,
                                                .context_size = sizeof(context)}};
    static const uint8_t bytes[] = {BODY, CONTEXT};

    memset(body, BODY, sizeof(body));
    memset(context, CONTEXT, sizeof(context));
    for (uint64_t i = 1; i <= 200; i++)
        add_event(store, i);
    assert_int_equal(store->ops->save(store, &record, 1), GOSSIP_OK);
    store->ops->close(store);
    for (size_t i = 0; i < sizeof(bytes) / sizeof(bytes[0]); i++) {
        change_byte(place->path, bytes[i], bytes[i] ^ 4);
        store = open_store(place->path, GOSSIP_SQLITE_OPEN);
        assert_int_equal(store->ops->backup_begin(store, place->copy), GOSSIP_OK);
        assert_int_equal(step_to_end(store), GOSSIP_ERR_DAMAGED);
        assert_non_null(strstr(store->ops->explain(store), "event 201 (author 1, seq 201)"));
        assert_non_null(strstr(store->ops->explain(store), "gossip verify"));
        assert_false(is_there(place->copy, ""));
        assert_false(is_there(place->copy, ".copying"));
        store->ops->close(store);
        change_byte(place->path, bytes[i], bytes[i]);
    }
    store = open_store(place->path, GOSSIP_SQLITE_OPEN);
    assert_int_equal(store->ops->backup_begin(store, place->copy), GOSSIP_OK);
    assert_int_equal(step_to_end(store), 1);
    store->ops->close(store);
}

/* Replaces the only place in a file where these bytes stand. */
static void change_bytes(const char *path, const uint8_t *from, const uint8_t *to, size_t size)
{
    static uint8_t bytes[1 << 20];
    FILE *file = fopen(path, "r+b");
    const uint8_t *found;
    size_t count;

    assert_non_null(file);
    count = fread(bytes, 1, sizeof(bytes), file);
    assert_true(count < sizeof(bytes));
    found = memmem(bytes, count, from, size);
    assert_non_null(found);
    assert_null(memmem(found + 1, count - (size_t)(found + 1 - bytes), from, size));
    assert_int_equal(fseek(file, found - bytes, SEEK_SET), 0);
    assert_int_equal(fwrite(to, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

/* A flipped bit has made a text of an event's body, or of its hash. The bytes are the same, but no
 * store shows such an event. */
static void test_backup_of_another_type(void **state)
{
    /* The types of hash, body and checksum. https://www.sqlite.org/fileformat2.html#record_format
     */
    static const uint8_t types[] = {12 + 2 * 32, 0x80 | (12 + 2 * 2000) >> 7,
                                    (12 + 2 * 2000) & 0x7f, 4};
    struct place *place = *state;
    struct gossip_store *store = open_store(place->path, GOSSIP_SQLITE_CREATE);

    add_event(store, 1);
    store->ops->close(store);
    for (size_t i = 0; i < 3; i += 2) {
        uint8_t changed[sizeof(types)];

        memcpy(changed, types, sizeof(types));
        changed[i] |= 1;
        change_bytes(place->path, types, changed, sizeof(types));
        store = open_store(place->path, GOSSIP_SQLITE_OPEN);
        assert_int_equal(store->ops->backup_begin(store, place->copy), GOSSIP_OK);
        assert_int_equal(step_to_end(store), GOSSIP_ERR_DAMAGED);
        assert_non_null(strstr(store->ops->explain(store), "store.db: cannot be copied: a row of "
                                                           "table events is not of the form"));
        assert_false(is_there(place->copy, ""));
        store->ops->close(store);
        change_bytes(place->path, changed, types, sizeof(types));
    }
}

/* Saves a record of each kind, and some events. */
static void fill_with_all(struct gossip_store *store)
{
    static const uint8_t bytes[100] = {GOSSIP_SIGNED_CERTIFICATE, 1, 2, 3};
    static const uint8_t once[GOSSIP_ONCE_HASH_SIZE] = {7};
    const struct gossip_record records[] = {
        {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "m", .number = 5}},
        {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "n", .bytes = bytes, .size = 9}},
        {.kind = GOSSIP_RECORD_AUTHOR, .as.author = {.number = 0, .have = 2}},
        {.kind = GOSSIP_RECORD_AUTHOR, .as.author = {.number = 1, .id = {1}, .have = 2}},
        {.kind = GOSSIP_RECORD_MENTION, .as.mention = {.author = 1, .index = 1, .mentioned = 0}},
        {.kind = GOSSIP_RECORD_SIGNED,
         .as.signed_record = {.id = {3}, .type = 1, .bytes = bytes, .size = sizeof(bytes)}},
        {.kind = GOSSIP_RECORD_PEER, .as.peer = {.key = {4}, .address = {.ip = {1}, .port = 7000}}},
        {.kind = GOSSIP_RECORD_EVENT,
         .as.event = {.delivery = 1, .author = 1, .seq = 1, .body = bytes, .body_size = 20}},
        {.kind = GOSSIP_RECORD_EVENT,
         .as.event = {.delivery = 2,
                      .author = 1,
                      .seq = 2,
                      .seal = bytes,
                      .body = bytes,
                      .body_size = 30,
                      .context = bytes,
                      .context_size = 40,
                      .once = once}},
    };

    assert_int_equal(store->ops->save(store, records, sizeof(records) / sizeof(records[0])),
                     GOSSIP_OK);
}

static int expect_sound(void *, const struct gossip_record *record)
{
    return record->kind == GOSSIP_RECORD_EVENT && record->as.event.is_damaged ? GOSSIP_ERR_DAMAGED
                                                                              : 0;
}

/* Whatever bit of the store's file has flipped: a backup that is made can be opened, and all its
 * rows can be read. */
static void test_backup_of_any_flipped_bit(void **)
{
    constexpr int STRIDE = 127;
    struct virtual_disk *disk = virtual_disk_create(1);
    struct virtual_disk_image *image;
    struct gossip_store *store;
    uint64_t refused = 0;
    uint64_t made = 0;
    uint64_t size;

    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store),
        GOSSIP_OK);
    fill_with_all(store);
    store->ops->close(store);
    image = virtual_disk_copy(disk, false);
    size = virtual_disk_size(disk, "node.db");
    for (uint64_t bit = 0; bit < 8 * size; bit += STRIDE) {
        char explanation[512] = "";
        int error;

        assert_true(virtual_disk_restore(disk, image));
        assert_true(virtual_disk_flip(disk, "node.db", bit / 8, bit % 8));
        if (virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store) < 0)
            continue;
        assert_int_equal(store->ops->backup_begin(store, "copy.db"), GOSSIP_OK);
        error = step_to_end(store);
        refused += error < 0;
        if (error < 0 && error != GOSSIP_ERR_DAMAGED)
            fail_msg("bit %" PRIu64 ": %s", bit, store->ops->explain(store));
        store->ops->close(store);
        if (error < 0)
            continue;
        made++;
        error = virtual_disk_open_store(disk, "copy.db", GOSSIP_SQLITE_OPEN, explanation,
                                        sizeof(explanation), &store);
        if (error >= 0) {
            error = store->ops->load(store, expect_sound, nullptr);
            if (error >= 0)
                error = store->ops->follow(store, 0, expect_sound, nullptr);
            if (error < 0)
                snprintf(explanation, sizeof(explanation), "%s", store->ops->explain(store));
            store->ops->close(store);
        }
        if (error < 0)
            fail_msg("with bit %" PRIu64 " of %" PRIu64 " flipped: %s", bit, 8 * size, explanation);
    }
    virtual_disk_image_destroy(image);
    virtual_disk_destroy(disk);
    print_message("%" PRIu64 " backups were made, %" PRIu64 " refused\n", made, refused);
    assert_true(made > 0 && refused > 0);
}

/* A process killed after any number of steps leaves a whole copy or none, and its store whole. */
static void test_backup_killed(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place->path, GOSSIP_SQLITE_CREATE);
    bool whole = false;

    for (uint64_t i = 1; i <= 300; i++)
        add_event(store, i);
    store->ops->close(store);
    for (unsigned steps = 0; !whole; steps++) {
        pid_t child = fork();
        int status;

        assert_true(child >= 0);
        if (child == 0) {
            store = open_store(place->path, GOSSIP_SQLITE_OPEN);
            if (store->ops->backup_begin(store, place->copy) == GOSSIP_OK)
                for (unsigned i = 0; i < steps; i++)
                    if (store->ops->backup_step(store) != 0)
                        break;
            raise(SIGKILL);
        }
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_true(WIFSIGNALED(status));
        store = open_store(place->path, GOSSIP_SQLITE_OPEN);
        assert_int_equal(events_in(store), 300);
        store->ops->close(store);
        whole = is_there(place->copy, "");
    }
    store = open_store(place->copy, GOSSIP_SQLITE_OPEN);
    assert_int_equal(events_in(store), 300);
    assert_int_equal(get_number(store, "backup"), 1);
    store->ops->close(store);
}

static void test_remove(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place->path, GOSSIP_SQLITE_CREATE);
    const struct gossip_side side = {{1}, 1, 1};
    const struct gossip_marker marker = {{1}, 1};
    char explanation[512] = "";
    FILE *file;

    assert_int_equal(store->ops->write_side(store, &side), GOSSIP_OK);
    assert_int_equal(store->ops->write_marker(store, &marker), GOSSIP_OK);
    assert_int_equal(gossip_store_remove(place->path, explanation, sizeof(explanation)),
                     GOSSIP_ERR_LOCKED);
    assert_non_null(strstr(explanation, place->path));
    assert_true(is_there(place->path, ".side"));
    put_number(store, "m", 1);
    store->ops->close(store);
    assert_int_equal(gossip_store_remove(place->path, nullptr, 0), GOSSIP_OK);
    assert_false(is_there(place->path, "") || is_there(place->path, ".side") ||
                 is_there(place->path, ".marker") || is_there(place->path, "-wal"));
    assert_int_equal(gossip_store_remove(place->path, explanation, sizeof(explanation)),
                     GOSSIP_ERR_NOT_FOUND);
    file = fopen(place->path, "w");
    assert_non_null(file);
    assert_true(fputs("somebody's letter, which is long enough to be read as a header and more so "
                      "that nobody takes it for an empty file\n",
                      file) >= 0);
    fclose(file);
    assert_int_equal(gossip_store_remove(place->path, explanation, sizeof(explanation)),
                     GOSSIP_ERR_FOREIGN);
    assert_true(is_there(place->path, ""));
}

/* Leaves a store as a killed process does: with a log, a side file and a marker. */
static void leave_store(struct virtual_disk *disk)
{
    const struct gossip_side side = {{1}, 1, 1};
    const struct gossip_marker marker = {{1}, 1};
    struct gossip_store *store;

    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store),
        GOSSIP_OK);
    put_number(store, "m", 1);
    assert_int_equal(store->ops->write_side(store, &side), GOSSIP_OK);
    assert_int_equal(store->ops->write_marker(store, &marker), GOSSIP_OK);
    put_number(store, "m", 2);
    virtual_disk_crash(disk);
    store->ops->close(store);
    virtual_disk_restart(disk, VIRTUAL_DAMAGE_NONE);
    assert_true(virtual_disk_size(disk, "node.db-wal") > 0);
}

/* Copies another store to the name of the removed one. The copy holds what the other store holds,
 * or there is none. */
static void check_backup_in_its_place(struct virtual_disk *disk)
{
    struct gossip_store *other;
    int error;

    assert_int_equal(
        virtual_disk_open_store(disk, "other.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &other),
        GOSSIP_OK);
    put_number(other, "m", 3);
    error = other->ops->backup_begin(other, "node.db");
    if (error == GOSSIP_OK)
        error = step_to_end(other);
    else
        assert_non_null(strstr(other->ops->explain(other), "is left of an earlier store"));
    other->ops->close(other);
    assert_true(virtual_disk_remove(disk, "other.db"));
    if (error == GOSSIP_ERR_EXISTS)
        return;
    assert_int_equal(error, 1);
    assert_int_equal(
        virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &other),
        GOSSIP_OK);
    assert_int_equal(get_number(other, "m"), 3);
    other->ops->close(other);
    assert_true(virtual_disk_remove(disk, "node.db"));
}

/* A removal that is interrupted leaves the whole store, or nothing that a new store or a backup of
 * the same name would read. It can be done again. */
static void test_interrupted_removal(void **)
{
    constexpr int OPERATIONS = 12;
    unsigned left = 0;

    virtual_disk_install(1);
    for (uint64_t at = 1; at <= OPERATIONS; at++) {
        for (unsigned damage = 0; damage < VIRTUAL_DAMAGES; damage++) {
            struct virtual_disk *disk = virtual_disk_create(at);
            struct gossip_store *store;
            int error;

            leave_store(disk);
            virtual_disk_crash_at(disk, at);
            virtual_disk_remove_store(disk, "node.db", nullptr, 0);
            virtual_disk_crash(disk);
            virtual_disk_restart(disk, damage);
            if (virtual_disk_size(disk, "node.db") > 0) {
                assert_int_equal(virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN,
                                                         nullptr, 0, &store),
                                 GOSSIP_OK);
                assert_int_equal(get_number(store, "m"), 2);
                store->ops->close(store);
            } else {
                left += virtual_disk_used(disk) > 0;
                check_backup_in_its_place(disk);
                error = virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0,
                                                &store);
                assert_true(error == GOSSIP_ERR_EXISTS || error == GOSSIP_OK);
                if (error == GOSSIP_OK) {
                    assert_int_equal(get_number(store, "m"), UINT64_MAX);
                    store->ops->close(store);
                }
            }
            if (virtual_disk_used(disk) > 0)
                assert_int_equal(virtual_disk_remove_store(disk, "node.db", nullptr, 0), GOSSIP_OK);
            assert_int_equal(virtual_disk_used(disk), 0);
            assert_int_equal(virtual_disk_remove_store(disk, "node.db", nullptr, 0),
                             GOSSIP_ERR_NOT_FOUND);
            virtual_disk_destroy(disk);
        }
    }
    assert_true(left > 0);
}

/* Whichever sync fails while a store is made, and be it the last one, of the directory, after which
 * the file has its name: there is no store, and one can be made at once. */
static void test_creation_over_failing_syncs(void **)
{
    uint64_t refused = 0;
    uint64_t passed_over = 0;

    virtual_disk_install(1);
    for (uint64_t number = 1;; number++) {
        struct virtual_disk *disk = virtual_disk_create(number);
        struct virtual_disk_stats stats;
        struct gossip_store *store;
        int error;

        assert_non_null(disk);
        virtual_disk_fail(disk, VIRTUAL_SYNC, number, 1);
        error = virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store);
        virtual_disk_fail(disk, VIRTUAL_SYNC, 1, 0);
        virtual_disk_stats(disk, &stats);
        if (error != GOSSIP_OK) {
            assert_int_equal(error, GOSSIP_ERR_IO);
            assert_true(virtual_disk_used(disk) == 0);
            assert_int_equal(
                virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store),
                GOSSIP_ERR_NOT_FOUND);
            assert_int_equal(
                virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store),
                GOSSIP_OK);
            refused++;
        } else {
            passed_over += stats.failed[VIRTUAL_SYNC];
        }
        put_number(store, "m", 1);
        store->ops->close(store);
        virtual_disk_destroy(disk);
        if (stats.failed[VIRTUAL_SYNC] == 0)
            break;
    }
    print_message("%" PRIu64 " syncs that a new store needs, %" PRIu64 " that it does not\n",
                  refused, passed_over);
    assert_true(refused >= 5);
    /* SQLite's own, of the directory with the log: the store syncs it again when all is there. */
    assert_true(passed_over <= 2);
}

/* A store whose side file is still there was taken away by somebody who did not know of it: an
 * empty one must not begin to count anew in its place. */
static void test_new_store_beside_a_side_file(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place->path, GOSSIP_SQLITE_CREATE);
    const struct gossip_side side = {{1}, 1, 1};

    assert_int_equal(store->ops->write_side(store, &side), GOSSIP_OK);
    store->ops->close(store);
    assert_int_equal(unlink(place->path), 0);
    assert_int_equal(gossip_sqlite_open(place->path, GOSSIP_SQLITE_CREATE, nullptr, 0, &store),
                     GOSSIP_ERR_EXISTS);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_side_file),
        TEST(test_marker),
        TEST(test_fingerprint),
        TEST(test_fingerprint_of_the_first_version),
        cmocka_unit_test(test_fingerprint_parts),
        cmocka_unit_test(test_virtual_fingerprint),
        cmocka_unit_test(test_side_file_over_crashes),
        cmocka_unit_test(test_database_under_a_damaged_log),
        cmocka_unit_test(test_database_whose_sync_had_failed),
        TEST(test_backup),
        TEST(test_backup_given_up),
        TEST(test_two_backups_to_one_file),
        TEST(test_backup_killed),
        TEST(test_backup_of_flipped_bits),
        TEST(test_backup_of_another_type),
        cmocka_unit_test(test_backup_of_any_flipped_bit),
        cmocka_unit_test(test_log_that_is_whole_again),
        cmocka_unit_test(test_backup_of_damage),
        TEST(test_remove),
        cmocka_unit_test(test_interrupted_removal),
        cmocka_unit_test(test_creation_over_failing_syncs),
        TEST(test_new_store_beside_a_side_file),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
