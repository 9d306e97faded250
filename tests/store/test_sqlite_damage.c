/*
 * The SQLite store when its rows or bytes were changed.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "tests/store/sqlite_fixture.h"

static void test_damaged_rows(void **state)
{
    static const char *const cases[] = {
        "UPDATE meta SET value = 'text'",
        "UPDATE meta SET value = 1.5",
        "UPDATE meta SET value = -1",
        "UPDATE meta SET name = 'a' || char(0) || 'b'",
        "UPDATE authors SET id = x'00'",
        "UPDATE authors SET key = zeroblob(33)",
        "UPDATE authors SET epoch = zeroblob(0)",
        "UPDATE authors SET head_hash = x''",
        "UPDATE authors SET mentions_hash = zeroblob(31)",
        "UPDATE authors SET number = -1",
        "UPDATE authors SET number = 4294967296",
        "UPDATE authors SET have = -1",
        "UPDATE mentions SET author = -1",
        "UPDATE mentions SET position = 0",
        "UPDATE mentions SET mentioned = 4294967296",
        "UPDATE records SET id = zeroblob(31)",
        "UPDATE records SET type = 256",
        "UPDATE peers SET key = zeroblob(31)",
        "UPDATE peers SET address = 'example.org:80'",
        "UPDATE peers SET address = '192.0.2.1'",
        "UPDATE peers SET address = '192.0.2.1:65536'",
        "UPDATE peers SET address = '192.0.2.1:'",
        "UPDATE peers SET address = '192.0.2.1:+1'",
        "UPDATE peers SET address = '[::1:80'",
        "UPDATE peers SET address = '[::1]'",
        "UPDATE peers SET address = '[::g]:80'",
        "UPDATE peers SET address = ':80'",
        "UPDATE peers SET address = ''",
        "UPDATE peers SET address = printf('%.*c', 200, '1') || ':80'",
        "UPDATE events SET author = -1",
        "UPDATE events SET seq = 0",
        "UPDATE events SET seq = -5",
        "UPDATE events SET hash_seal = zeroblob(0)",
        "UPDATE events SET hash_seal = zeroblob(33)",
        "UPDATE events SET hash_seal = zeroblob(95)",
        "UPDATE events SET hash_seal = zeroblob(97)",
    };
    struct place *place = *state;

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
        struct gossip_record records[6];
        uint64_t shown = 0;

        make_event(1, records);
        records[2] = (struct gossip_record){.kind = GOSSIP_RECORD_META, .as.meta = {.name = "m"}};
        records[3] =
            (struct gossip_record){.kind = GOSSIP_RECORD_MENTION, .as.mention = {.index = 1}};
        records[4] =
            (struct gossip_record){.kind = GOSSIP_RECORD_SIGNED,
                                   .as.signed_record = {.bytes = (const uint8_t *)"x", .size = 1}};
        records[5] = (struct gossip_record){.kind = GOSSIP_RECORD_PEER};
        assert_int_equal(store->ops->save(store, records, COUNT(records)), GOSSIP_OK);
        assert_int_equal(read_all(store, &shown), GOSSIP_OK);
        assert_true(shown == 7);
        close_store(store);
        run_sql(place->path, cases[i]);
        store = open_store(place, GOSSIP_SQLITE_OPEN);
        if (read_all(store, &shown) != GOSSIP_ERR_DAMAGED)
            fail_msg("not noticed: %s", cases[i]);
        assert_non_null(strstr(store->ops->explain(store), "a row of table"));
        assert_int_equal(save_event(store, 2), GOSSIP_ERR_DAMAGED);
        close_store(store);
        remove_files(place);
    }
}

static int count_damaged(void *context, const struct gossip_record *record)
{
    unsigned *counts = context;

    counts[record->as.event.is_damaged]++;
    return 0;
}

/* An event that is another than was saved, in whatever part, is shown as damaged, and the others as
 * they are; and nothing more is saved. */
static void test_events_that_are_not_as_they_were_saved(void **state)
{
    static const char *const cases[] = {
        "UPDATE events SET body = CAST(body || x'00' AS BLOB) WHERE delivery = 2",
        "UPDATE events SET body = CAST(substr(body, 2) AS BLOB) WHERE delivery = 2",
        "UPDATE events SET hash_seal = zeroblob(length(hash_seal)) WHERE delivery = 2",
        "UPDATE events SET hash_seal = zeroblob(128 - length(hash_seal)) WHERE delivery = 2",
        "UPDATE events SET author = author + 1 WHERE delivery = 2",
        "UPDATE events SET seq = seq + 8 WHERE delivery = 2",
        "UPDATE events SET delivery = 9 WHERE delivery = 2",
        "UPDATE events SET checksum = checksum + 1 WHERE delivery = 2",
        "INSERT OR REPLACE INTO contexts VALUES (2, x'0102', 1)",
    };
    struct place *place = *state;

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
        unsigned counts[2] = {};

        for (uint64_t j = 1; j <= 3; j++)
            assert_int_equal(save_event(store, j), GOSSIP_OK);
        close_store(store);
        run_sql(place->path, cases[i]);
        store = open_store(place, GOSSIP_SQLITE_OPEN);
        if (store->ops->follow(store, 0, count_damaged, counts) != 0)
            fail_msg("%s: %s", cases[i], store->ops->explain(store));
        if (counts[false] != 2 || counts[true] != 1)
            fail_msg("%s: %u damaged, %u not", cases[i], counts[true], counts[false]);
        assert_non_null(strstr(store->ops->explain(store), "is not as it was written"));
        assert_int_equal(save_event(store, 4), GOSSIP_ERR_DAMAGED);
        close_store(store);
        remove_files(place);
    }
}

static void count_line(void *context, const char *line)
{
    unsigned *count = context;

    if (strstr(line, "context of an event that is not there: ") != nullptr)
        ++*count;
}

/* A log that ends early over a database into which half of it was copied: the context of an event
 * that is gone is never taken for that of the next one. */
static void test_contexts_without_events(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    unsigned lines = 0;

    assert_int_equal(save_event(store, 1), GOSSIP_OK);
    assert_int_equal(save_event(store, 2), GOSSIP_OK);
    close_store(store);
    run_sql(place->path, "INSERT INTO contexts VALUES (0, x'', 0)");
    store = open_store(place, GOSSIP_SQLITE_OPEN);
    assert_int_equal(gossip_sqlite_check(store, count_line, &lines), GOSSIP_ERR_DAMAGED);
    assert_int_equal(lines, 1);
    close_store(store);
    run_sql(place->path, "UPDATE contexts SET delivery = 3");
    assert_int_equal(try_open(place, GOSSIP_SQLITE_OPEN, &store), GOSSIP_ERR_DAMAGED);
    assert_non_null(strstr(place->explanation, "a row of table contexts is of an event that is "
                                               "not there"));
    run_sql(place->path, "UPDATE contexts SET delivery = 2");
    store = open_store(place, GOSSIP_SQLITE_OPEN);
    assert_int_equal(gossip_sqlite_check(store, count_line, &lines), GOSSIP_OK);
    close_store(store);
}

/* Whatever byte of the file is wrong, nothing crashes, and what is found wrong is called that. */
static void test_wrong_bytes(void **state)
{
    constexpr int STRIDE = 29;
    struct place *place = *state;
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);
    unsigned found = 0;
    off_t size;

    for (uint64_t i = 1; i <= 10; i++)
        assert_int_equal(save_event(store, i), GOSSIP_OK);
    close_store(store);
    size = size_of(place->path);
    for (off_t offset = 0; offset < size; offset += STRIDE) {
        int file = open(place->path, O_RDWR);
        uint8_t byte;
        uint8_t wrong;
        uint64_t shown = 0;
        int error;

        assert_true(file >= 0);
        assert_int_equal(pread(file, &byte, 1, offset), 1);
        wrong = byte ^ (uint8_t)(1 << (offset % 8));
        assert_int_equal(pwrite(file, &wrong, 1, offset), 1);
        error = try_open(place, GOSSIP_SQLITE_OPEN, &store);
        if (error == GOSSIP_OK) {
            error = read_all(store, &shown);
            close_store(store);
        }
        if (error != GOSSIP_OK) {
            assert_true(error == GOSSIP_ERR_DAMAGED || error == GOSSIP_ERR_FOREIGN);
            found++;
        }
        assert_int_equal(pwrite(file, &byte, 1, offset), 1);
        close(file);
    }
    assert_true(found > 20);
    store = open_store(place, GOSSIP_SQLITE_OPEN);
    assert_true(count_events(store) == 10);
    close_store(store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_damaged_rows),
        TEST(test_events_that_are_not_as_they_were_saved),
        TEST(test_contexts_without_events),
        TEST(test_wrong_bytes),
    };

    install_faults();
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
