/* Shrinking and compacting lose nothing, wherever the machine dies. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/gossip.h"
#include "store/sqlite/sqlite.h"
#include "store/virtual/virtual_disk.h"

constexpr int EVENTS = 120;
constexpr int KEPT = 20;
constexpr int BODY = 3000;

static struct gossip_store *open_store(struct virtual_disk *disk, enum gossip_sqlite_mode mode)
{
    struct gossip_store *store;

    assert_int_equal(virtual_disk_open_store(disk, "node.db", mode, nullptr, 0, &store), GOSSIP_OK);
    return store;
}

/* The events that stay are at the end of the file, so they must move. */
static struct virtual_disk_image *make_pruned(void)
{
    struct virtual_disk *disk = virtual_disk_create(1);
    struct gossip_store *store = open_store(disk, GOSSIP_SQLITE_CREATE);
    struct gossip_table *table = gossip_store_table(store);
    struct gossip_removal removal = {.author = 1, .last = EVENTS - KEPT};
    struct virtual_disk_image *image;
    uint8_t body[BODY];

    for (uint64_t i = 1; i <= EVENTS; i++) {
        struct gossip_record record = {
            .kind = GOSSIP_RECORD_EVENT,
            .as.event = {.delivery = i, .author = 1, .seq = i, .body = body, .body_size = BODY}};

        memset(body, (int)i, BODY);
        assert_int_equal(store->ops->save(store, &record, 1), GOSSIP_OK);
    }
    assert_int_equal(table->ops->commit(
                         table, &(struct gossip_commit){.removals = &removal, .removal_count = 1}),
                     GOSSIP_OK);
    store->ops->close(store);
    image = virtual_disk_copy(disk, false);
    virtual_disk_destroy(disk);
    return image;
}

static int check_event(void *context, const struct gossip_record *record)
{
    uint64_t *last = context;
    uint8_t body[BODY];

    memset(body, (int)++*last, BODY);
    assert_false(record->as.event.is_damaged);
    assert_int_equal(record->as.event.seq, *last);
    assert_memory_equal(record->as.event.body, body, BODY);
    return GOSSIP_OK;
}

static void refuse_fault(void *, const char *fault)
{
    fail_msg("%s", fault);
}

static void check_whole(struct virtual_disk *disk)
{
    struct gossip_store *store = open_store(disk, GOSSIP_SQLITE_OPEN);
    uint64_t last = EVENTS - KEPT;

    assert_int_equal(store->ops->follow(store, 0, check_event, &last), GOSSIP_OK);
    assert_int_equal(last, EVENTS);
    assert_int_equal(gossip_sqlite_check(store, refuse_fault, nullptr), GOSSIP_OK);
    store->ops->close(store);
}

static int shrink(struct gossip_store *store)
{
    struct gossip_table *table = gossip_store_table(store);
    int more = 1;

    table->ops->limit(table, 0);
    while (more > 0)
        more = table->ops->shrink(table);
    return more;
}

static void crash_everywhere(int (*work)(struct gossip_store *store))
{
    struct virtual_disk_image *image = make_pruned();
    uint64_t at = 0;

    for (bool has_crashed = true; has_crashed;) {
        at++;
        for (enum virtual_damage damage = 0; damage < VIRTUAL_DAMAGES; damage++) {
            struct virtual_disk *disk = virtual_disk_create(at);
            struct gossip_store *store;
            int error;

            assert_true(virtual_disk_restore(disk, image));
            store = open_store(disk, GOSSIP_SQLITE_OPEN);
            virtual_disk_crash_at(disk, at);
            error = work(store);
            store->ops->close(store);
            has_crashed = virtual_disk_is_crashed(disk);
            if (has_crashed) {
                virtual_disk_restart(disk, damage);
            } else {
                virtual_disk_crash_at(disk, 0);
                assert_int_equal(error, GOSSIP_OK);
                assert_in_range(virtual_disk_size(disk, "node.db"), KEPT * BODY, 3 * KEPT * BODY);
            }
            check_whole(disk);
            virtual_disk_destroy(disk);
        }
    }
    assert_true(at > KEPT);
    virtual_disk_image_destroy(image);
}

static void test_crash_while_shrinking(void **)
{
    crash_everywhere(shrink);
}

static void test_crash_while_compacting(void **)
{
    crash_everywhere(sqlite_store_compact);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_crash_while_shrinking),
        cmocka_unit_test(test_crash_while_compacting),
    };

    virtual_disk_install(1);
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
