/*
 * The limit of a SQLite store, its reserve, and packed backups. Each case tests one condition.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "gossip/base/least.h"
#include "gossip/directory.h"
#include "gossip/floors/floor_store.h"
#include "gossip/library/service.h"
#include "gossip/values/segment.h"
#include "store/base/files.h"
#include "store/base/lock.h"
#include "store/base/node_files.h"
#include "store/sqlite/sqlite.h"
#include "store/virtual/virtual_disk.h"
#include "tests/store/files_fixture.h"
#include "tests/support/scratch.h"

static struct gossip_table *table;
static struct explanation explanation;

static void open_store(const char *name, enum gossip_sqlite_mode mode)
{
    gossip_store_close(store);
    store = nullptr;
    assert_int_equal(virtual_disk_open_store(disk, name, mode, nullptr, 0, &store), GOSSIP_OK);
    table = gossip_store_table(store);
}

static struct gossip_usage measure(void)
{
    struct gossip_usage usage;

    assert_int_equal(table->ops->measure(table, &usage), GOSSIP_OK);
    return usage;
}

/* Saves events until there is no room. Returns how many. */
static uint64_t fill(enum gossip_need need, size_t size, uint64_t room)
{
    uint64_t before = saved;
    int error;

    table->ops->need(table, need);
    while ((error = save_event(size)) == GOSSIP_OK)
        assert_in_range(virtual_disk_used(disk), 0, room);
    assert_int_equal(error, GOSSIP_ERR_FULL);
    assert_int_equal(store->ops->has(store, 0, saved + 1), 0);
    return saved - before;
}

static int remove_until(enum gossip_need need, uint64_t last)
{
    table->ops->need(table, need);
    return table->ops->commit(
        table, &(struct gossip_commit){.removals = &(struct gossip_removal){.last = last},
                                       .removal_count = 1});
}

static void test_each_need_gets_more_of_the_limit(void **)
{
    const struct gossip_record small = {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "boot"}};

    open_store("node.db", GOSSIP_SQLITE_CREATE);
    table->ops->limit(table, LIMIT);
    assert_true(fill(GOSSIP_NEED_KEEP, BODY, LIMIT) > 100);
    assert_true(fill(GOSSIP_NEED_WRITE, BODY, LIMIT) >= 14);
    assert_true(measure().was_limited);
    assert_in_range(measure().used, measure().usable - 2 * BODY, measure().usable);
    assert_true(fill(GOSSIP_NEED_DELETE, BODY, LIMIT) >= 10);
    assert_true(fill(GOSSIP_NEED_PRUNE, BODY, LIMIT) >= 3);

    /* Above its share a need gets only what takes no more room. A write does not even get that. */
    table->ops->need(table, GOSSIP_NEED_WRITE);
    assert_int_equal(store->ops->save(store, &small, 1), GOSSIP_ERR_FULL);
    table->ops->need(table, GOSSIP_NEED_KEEP);
    assert_int_equal(store->ops->save(store, &small, 1), GOSSIP_OK);
    assert_int_equal(remove_until(GOSSIP_NEED_KEEP, 1), GOSSIP_OK);
    assert_false(measure().was_limited);
}

static void test_large_saves_keep_the_limit(void **)
{
    open_store("node.db", GOSSIP_SQLITE_CREATE);
    table->ops->limit(table, LIMIT);
    for (unsigned i = 0; i < 3; i++) {
        fill(GOSSIP_NEED_WRITE, 30 * (size_t)BODY >> i, LIMIT);
        fill(GOSSIP_NEED_PRUNE, BODY, LIMIT);
        assert_int_equal(remove_until(GOSSIP_NEED_PRUNE, saved), GOSSIP_OK);
    }
}

static uint64_t longest_log_under(uint64_t limit)
{
    uint64_t longest = 0;

    table->ops->limit(table, limit);
    for (unsigned i = 0; i < 40; i++) {
        assert_int_equal(save_event(1), GOSSIP_OK);
        longest = most(longest, sqlite_store_wal_pages(store));
    }
    return longest;
}

/* The limit sinks while other files take its room. */
static void test_checkpoints_follow_the_present_limit(void **)
{
    uint64_t usual;

    open_store("node.db", GOSSIP_SQLITE_CREATE);
    usual = longest_log_under(LIMIT);
    assert_true(usual > 10);
    table->ops->limit(table, 1);
    assert_in_range(longest_log_under(FLOOR_LIFTED_LIMIT), 0, usual / 4);
    assert_in_range(longest_log_under(LIMIT), usual - usual / 4, usual + usual / 4);
}

/* Another program takes each byte that the store gives back. */
static void take_all_room(void)
{
    virtual_disk_set_room(disk, virtual_disk_used(disk));
}

static void test_reserve_is_for_making_room(void **)
{
    open_store("node.db", GOSSIP_SQLITE_CREATE);
    table->ops->limit(table, 0);
    virtual_disk_set_room(disk, LIMIT);
    assert_true(fill(GOSSIP_NEED_WRITE, BODY, LIMIT) > 40);
    assert_false(measure().was_limited);
    assert_true(measure().reserve >= 192 * KIB);
    take_all_room();
    open_store("node.db", GOSSIP_SQLITE_OPEN);
    assert_true(virtual_disk_size(disk, "node.db.reserve") >= 192 * KIB);
    table->ops->limit(table, 0);
    assert_int_equal(measure().reserve, virtual_disk_size(disk, "node.db.reserve"));
    fill(GOSSIP_NEED_WRITE, BODY, LIMIT);

    take_all_room();
    table->ops->need(table, GOSSIP_NEED_WRITE);
    assert_int_equal(store->ops->write_side(store, &(struct gossip_side){.mark = 1}),
                     GOSSIP_ERR_FULL);
    table->ops->need(table, GOSSIP_NEED_DELETE);
    assert_int_equal(store->ops->write_side(store, &(struct gossip_side){.mark = 1}), GOSSIP_OK);
    assert_true(fill(GOSSIP_NEED_DELETE, BODY, LIMIT) >= 3);
    assert_true(measure().reserve >= 48 * KIB);
    take_all_room();
    for (uint64_t last = 1; last <= 40; last++)
        assert_int_equal(remove_until(GOSSIP_NEED_PRUNE, last), GOSSIP_OK);
    while (measure().free > 0)
        assert_int_equal(table->ops->shrink(table), 1);
    assert_int_equal(table->ops->shrink(table), 0);
    assert_true(fill(GOSSIP_NEED_WRITE, BODY, LIMIT) >= 10);
}

/* Nobody knows what the failed commit has left in the log. */
static void test_failed_store_writes_nothing_at_its_close(void **)
{
    uint64_t operations;

    open_store("node.db", GOSSIP_SQLITE_CREATE);
    table->ops->limit(table, 0);
    assert_int_equal(save_event(BODY), GOSSIP_OK);
    virtual_disk_fail(disk, VIRTUAL_SYNC, 1, 1);
    assert_int_equal(save_event(BODY), GOSSIP_ERR_IO);
    operations = virtual_disk_operations(disk);
    assert_int_equal(table->ops->shrink(table), GOSSIP_ERR_IO);
    gossip_store_close(store);
    store = nullptr;
    assert_int_equal(virtual_disk_operations(disk), operations);
}

static int back_up(void)
{
    int result = store->ops->backup_begin(store, "copy.db");

    if (result < 0)
        return result;
    assert_int_equal(table->ops->shrink(table), 0); /* It would move pages under the copy. */
    while (result == 0)
        result = store->ops->backup_step(store);
    store->ops->backup_end(store);
    return result;
}

/* A store with free pages is packed. Whichever write fails, the copy is whole or is not there. */
static void test_packed_backup_is_whole(void **)
{
    constexpr int SPACES = 5;
    constexpr int KEPT = 2;
    const struct gossip_record pruned = {.kind = GOSSIP_RECORD_AUTHOR,
                                         .as.author = {.have = 1 + KEPT, .floor = 1}};
    int result = 0;

    open_store("node.db", GOSSIP_SQLITE_CREATE);
    for (uint32_t space = 1; space <= SPACES; space++) {
        const struct gossip_entry entry = {space, (const uint8_t *)"k", 1, (const uint8_t *)"v", 1};

        assert_int_equal(table->ops->save(table, &entry, 1), GOSSIP_OK);
    }
    while (saved <= KEPT)
        assert_int_equal(save_event(BODY), GOSSIP_OK);
    assert_int_equal(store->ops->save(store, &pruned, 1), GOSSIP_OK);
    assert_int_equal(remove_until(GOSSIP_NEED_PRUNE, 1), GOSSIP_OK);
    for (uint64_t at = 1; result != 1; at++) {
        assert_int_equal(virtual_disk_size(disk, "copy.db"), 0);
        open_store("node.db", GOSSIP_SQLITE_OPEN);
        virtual_disk_fail(disk, VIRTUAL_WRITE, at, 1);
        result = back_up();
        virtual_disk_fail(disk, VIRTUAL_WRITE, 0, 0);
        assert_int_equal(virtual_disk_size(disk, "copy.db.packing"), 0);
        assert_int_equal(virtual_disk_size(disk, "copy.db.copying"), 0);
    }
    gossip_store_close(store);
    store = nullptr;
    virtual_disk_crash(disk);
    virtual_disk_restart(disk, VIRTUAL_DAMAGE_LOST);
    open_store("copy.db", GOSSIP_SQLITE_OPEN);
    assert_int_equal(measure().free, 0);
    assert_int_equal(store->ops->has(store, 0, 2) + store->ops->has(store, 0, 3), KEPT);
    for (uint32_t space = 1; space <= SPACES; space++) {
        unsigned count = 0;

        assert_int_equal(
            table->ops->scan(table, space, (const uint8_t *)"", 0, count_entry, &count), 0);
        assert_int_equal(count, space > SPACE_BLOCKS); /* The index is made again. */
    }
}

static void test_reserve_without_room_stays_as_it_was(void **)
{
    struct file_system *files = file_system_real();
    struct stat status;
    rlim_t before;
    int error;

    assert_int_equal(files->ops->allocate(files, "reserve", 2 * (uint64_t)BODY, &explanation),
                     GOSSIP_OK);
    assert_true(stat("reserve", &status) == 0 && status.st_blocks >= 2 * BODY / 512);
    assert_int_equal(files->ops->allocate(files, "reserve", BODY, &explanation), GOSSIP_OK);
    before = limit_files(2 * (rlim_t)BODY);
    error = files->ops->allocate(files, "reserve", LIMIT, &explanation);
    limit_files(before);
    assert_true(error < 0);
    assert_int_equal(size_of("reserve"), BODY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_each_need_gets_more_of_the_limit, enter, leave),
        cmocka_unit_test_setup_teardown(test_large_saves_keep_the_limit, enter, leave),
        cmocka_unit_test_setup_teardown(test_checkpoints_follow_the_present_limit, enter, leave),
        cmocka_unit_test_setup_teardown(test_reserve_is_for_making_room, enter, leave),
        cmocka_unit_test_setup_teardown(test_failed_store_writes_nothing_at_its_close, enter,
                                        leave),
        cmocka_unit_test_setup_teardown(test_packed_backup_is_whole, enter, leave),
        cmocka_unit_test_setup_teardown(test_reserve_without_room_stays_as_it_was, enter, leave),
    };

    virtual_disk_install(1);
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
