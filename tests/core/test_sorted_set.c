/*
 * The sorted set, against a sorted array: over both built-in tables, with crashes and with damage.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/base/bytes.h"
#include "gossip/base/splitmix.h"
#include "gossip/values/sorted_set.h"
#include "store/virtual/virtual_disk.h"

constexpr int ITEMS = 2400;

static struct item items[ITEMS];

/* Items that share long beginnings. Some are as long as an item can be. */
static int draw_items(void **)
{
    struct splitmix lots = {1};

    for (size_t i = 0; i < ITEMS; i++) {
        size_t size = i % 9 == 0 ? ITEM_MAX - 3 : 1 + splitmix_below(&lots, 30);

        for (size_t j = 0; j < size; j++)
            items[i].bytes[j] = splitmix_below(&lots, 4) == 0 ? 0xfe : 0;
        put_fixed(items[i].bytes + size, i, 2);
        items[i].size = size + 2;
    }
    return 0;
}

static int compare(const void *a, const void *b)
{
    return item_compare(a, b);
}

/* Reads the whole set, which must have the first count items. Returns the first error. */
static int read_all(struct sorted_set *set, size_t count)
{
    static struct item sorted[ITEMS];
    struct item item = {.size = 1};
    size_t done = 0;
    int found;

    memcpy(sorted, items, count * sizeof(*items));
    qsort(sorted, count, sizeof(*sorted), compare);
    while ((found = sorted_set_seek(set, &item, &item)) > 0) {
        assert_true(done < count);
        assert_int_equal(item_compare(&item, &sorted[done++]), 0);
        item.bytes[item.size++] = 0;
    }
    assert_true(found < 0 || done == count);
    return found;
}

/* Adds the items from the mark up to count, so many to a flush. Returns the first error. */
static int fill(struct sorted_set *set, size_t count, size_t every)
{
    int error = GOSSIP_OK;

    for (size_t i = sorted_set_mark(set); i < count && error >= 0; i++) {
        error = sorted_set_add(set, &items[i]);
        if (error >= 0 && (i + 1) % every == 0)
            error = sorted_set_flush(set, i + 1);
        while (error >= 0 && sorted_set_needs_compaction(set))
            error = sorted_set_compact(set, 3 * every);
    }
    return error;
}

static struct sorted_set *open_set(struct gossip_store *store)
{
    struct sorted_set *set;

    assert_int_equal(sorted_set_open(gossip_store_table(store), &set), GOSSIP_OK);
    return set;
}

/* Compaction lags behind, so that several levels are half merged when the set is opened again. */
static void test_any_order_of_calls(void **)
{
    struct splitmix lots = {2};
    struct gossip_store *store;
    struct sorted_set *set;
    size_t refused = 0;

    assert_int_equal(gossip_memory_open(&store), GOSSIP_OK);
    set = open_set(store);
    for (size_t count = 0; count < ITEMS;) {
        const struct item *sought = &items[splitmix_below(&lots, count + 1)];
        struct item found;

        assert_int_equal(sorted_set_add(set, &items[count++]), GOSSIP_OK);
        assert_int_equal(sorted_set_seek(set, sought, &found), 1);
        assert_int_equal(item_compare(&found, sought), 0);
        refused += !sorted_set_may_flush(set);
        if (splitmix_below(&lots, 3) == 0 && sorted_set_may_flush(set))
            assert_int_equal(sorted_set_flush(set, count), GOSSIP_OK);
        if (count > ITEMS / 3 && sorted_set_needs_compaction(set))
            assert_int_equal(sorted_set_compact(set, 1 + splitmix_below(&lots, 12)), GOSSIP_OK);
        if (splitmix_below(&lots, 300) == 0) {
            sorted_set_close(set);
            set = open_set(store);
            count = sorted_set_mark(set);
            assert_int_equal(read_all(set, count), 0);
        }
    }
    assert_true(refused > 0);
    assert_int_equal(read_all(set, ITEMS), 0);
    sorted_set_close(set);
    store->ops->close(store);
}

struct counting_table {
    struct gossip_table base;
    struct gossip_table *inner;
    size_t scans;
};

static int save_through(struct gossip_table *table, const struct gossip_entry *entries,
                        size_t count)
{
    struct gossip_table *inner = ((struct counting_table *)table)->inner;

    return inner->ops->save(inner, entries, count);
}

static int count_scan(struct gossip_table *table, uint32_t space, const uint8_t *from, size_t size,
                      gossip_entry_visit *visit, void *context)
{
    struct counting_table *counting = (struct counting_table *)table;

    counting->scans++;
    return counting->inner->ops->scan(counting->inner, space, from, size, visit, context);
}

static struct item named(size_t number, uint8_t version)
{
    struct item item = {.size = 0};

    item.size = (size_t)sprintf((char *)item.bytes, "%zx", number * 7919 % 65521) + 1;
    item.bytes[item.size++] = version;
    return item;
}

/* Even numbers have two items, in different segments; odd ones have none. */
static void find_names(struct sorted_set *set, size_t count)
{
    for (size_t number = 0; number < 2 * count; number++) {
        struct item from = named(number, number % 4 < 2 ? 0 : 2);
        struct item expected = named(number, number % 4 < 2 ? 1 : 2);
        struct item found;

        assert_int_equal(sorted_set_find(set, &from, &found), number % 2 == 0);
        assert_true(number % 2 == 1 || item_compare(&found, &expected) == 0);
    }
}

/* Lookups stay right while segments are merged and removed, and read only blocks with the name. */
static void test_find(void **)
{
    constexpr int EVERY = 500;
    constexpr int COUNT = 14 * EVERY;
    static const struct gossip_table_ops ops = {sizeof(ops), save_through, count_scan};
    struct counting_table table = {.base = {&ops}};
    struct gossip_store *store;
    struct sorted_set *set;

    assert_int_equal(gossip_memory_open(&store), GOSSIP_OK);
    table.inner = gossip_store_table(store);
    assert_int_equal(sorted_set_open(&table.base, &set), GOSSIP_OK);
    for (size_t i = 0; i < COUNT; i++) {
        struct item first = named(2 * i, 1);
        struct item second = named(2 * (i - EVERY), 2);

        assert_int_equal(sorted_set_add(set, &first), GOSSIP_OK);
        assert_int_equal(i < EVERY ? GOSSIP_OK : sorted_set_add(set, &second), GOSSIP_OK);
        if ((i + 1) % EVERY != 0)
            continue;
        assert_int_equal(sorted_set_flush(set, i + 1), GOSSIP_OK);
        find_names(set, i + 1 - EVERY);
        if (sorted_set_needs_compaction(set))
            assert_int_equal(sorted_set_compact(set, 6 * EVERY), GOSSIP_OK);
    }
    assert_false(sorted_set_needs_compaction(set));
    find_names(set, COUNT - EVERY);
    table.scans = 0;
    find_names(set, COUNT - EVERY);
    assert_in_range(table.scans, COUNT / 2, 2 * COUNT);
    sorted_set_close(set);
    store->ops->close(store);
}

static int collect(void *context, const struct gossip_entry *entry)
{
    return table_changes_add(context, entry);
}

/* After the merges each entry is needed, so none is left over; and none can go unnoticed. */
static void test_missing_entry(void **)
{
    constexpr int COUNT = 9 * 40;
    struct table_changes all = {};
    struct gossip_store *store;
    struct gossip_table *table;
    struct sorted_set *set;

    assert_int_equal(gossip_memory_open(&store), GOSSIP_OK);
    table = gossip_store_table(store);
    set = open_set(store);
    assert_int_equal(fill(set, COUNT, 40), GOSSIP_OK);
    sorted_set_close(set);
    for (uint32_t space = SPACE_MANIFEST; space <= SPACE_BLOCKS; space++)
        assert_int_equal(table->ops->scan(table, space, item_end.bytes, 0, collect, &all), 0);
    assert_true(all.count > 8);
    for (size_t i = 0; i < all.count; i++) {
        struct gossip_entry removal = all.entries[i];
        int error;

        removal.value = nullptr;
        assert_int_equal(table->ops->save(table, &removal, 1), GOSSIP_OK);
        set = nullptr;
        error = sorted_set_open(table, &set);
        assert_int_equal(error < 0 ? error : read_all(set, COUNT), GOSSIP_ERR_DAMAGED);
        sorted_set_close(set);
        assert_int_equal(table->ops->save(table, &all.entries[i], 1), GOSSIP_OK);
    }
    table_changes_clear(&all);
    store->ops->close(store);
}

/* A table of a user may have no checksums. Whatever its bytes are, the set stays in its memory and
 * comes to an end. */
static void test_wrong_bytes(void **)
{
    struct splitmix lots = {3};
    size_t refused = 0;

    for (unsigned round = 0; round < 300; round++) {
        struct table_changes all = {};
        struct item item = {.size = 1};
        uint8_t bytes[BLOCK_MAX];
        struct gossip_store *store;
        struct gossip_table *table;
        struct gossip_entry entry;
        struct sorted_set *set;
        int result;

        assert_int_equal(gossip_memory_open(&store), GOSSIP_OK);
        table = gossip_store_table(store);
        set = open_set(store);
        assert_int_equal(fill(set, 21, 3), GOSSIP_OK);
        sorted_set_close(set);
        assert_int_equal(table->ops->scan(table, 1 + round % 2, item.bytes, 0, collect, &all), 0);
        entry = all.entries[splitmix_below(&lots, all.count)];
        entry.value = memcpy(bytes, entry.value, entry.value_size);
        bytes[splitmix_below(&lots, entry.value_size)] ^= (uint8_t)(1 << round / 2 % 8);
        assert_int_equal(table->ops->save(table, &entry, 1), GOSSIP_OK);
        set = nullptr;
        result = sorted_set_open(table, &set);
        if (result >= 0)
            result = fill(set, 30, 3);
        while (result >= 0 && (result = sorted_set_seek(set, &item, &item)) > 0)
            item.bytes[item.size++] = 0;
        assert_true(result == 0 || result == GOSSIP_ERR_DAMAGED);
        refused += result < 0;
        sorted_set_close(set);
        table_changes_clear(&all);
        store->ops->close(store);
    }
    assert_true(refused > 50);
}

static struct gossip_store *open_store(struct virtual_disk *disk, enum gossip_sqlite_mode mode)
{
    struct gossip_store *store;

    assert_int_equal(virtual_disk_open_store(disk, "node.db", mode, nullptr, 0, &store), GOSSIP_OK);
    return store;
}

static void test_crash_at_every_operation(void **)
{
    constexpr int EVERY = 4;
    constexpr int COUNT = 9 * EVERY;
    uint64_t operation = 0;
    int error;

    do {
        struct virtual_disk *disk = virtual_disk_create(++operation);
        struct gossip_store *store = open_store(disk, GOSSIP_SQLITE_CREATE);
        struct sorted_set *set = open_set(store);
        uint64_t mark;

        virtual_disk_crash_at(disk, operation);
        error = fill(set, COUNT, EVERY);
        mark = sorted_set_mark(set);
        sorted_set_close(set);
        virtual_disk_crash(disk);
        store->ops->close(store);
        virtual_disk_restart(disk, VIRTUAL_DAMAGE_TORN);
        virtual_disk_crash_at(disk, 0);

        store = open_store(disk, GOSSIP_SQLITE_OPEN);
        set = open_set(store);
        assert_in_range(sorted_set_mark(set), mark, mark + EVERY);
        assert_int_equal(read_all(set, sorted_set_mark(set)), 0);
        assert_int_equal(fill(set, COUNT, EVERY), GOSSIP_OK);
        assert_int_equal(read_all(set, COUNT), 0);
        sorted_set_close(set);
        store->ops->close(store);
        virtual_disk_destroy(disk);
    } while (error < 0);
    assert_true(operation > 30);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_order_of_calls),
        cmocka_unit_test(test_find),
        cmocka_unit_test(test_missing_entry),
        cmocka_unit_test(test_wrong_bytes),
        cmocka_unit_test(test_crash_at_every_operation),
    };

    return cmocka_run_group_tests(tests, draw_items, nullptr);
}
