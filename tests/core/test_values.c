/*
 * The calls of gossip/values.h at one node: what they show and refuse, also after restarts, with a
 * full or damaged disk, and without memory.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/library/lifecycle.h"
#include "gossip/library/service.h"
#include "gossip/publish/publish.h"
#include "gossip/values.h"
#include "gossip/values/siblings.h"
#include "store/virtual/virtual_disk.h"
#include "tests/support/allocation.h"

constexpr int EVERY = 4;
constexpr int TEXT_MAX = 4096;

#define WRITE(...) write_one((struct gossip_publication){__VA_ARGS__})
#define READ(...)  read_all((struct gossip_query){__VA_ARGS__})

static struct gossip_cluster *cluster;
static struct gossip_identity *identity;
static struct virtual_disk *disk;
static struct gossip_store *store; /* Counts its calls. */
static struct gossip *gossip;
static char context[TEXT_MAX]; /* Of the last read. */

static uint64_t no_time(void *)
{
    return 0;
}

static void create(size_t every, struct gossip_table *table)
{
    const struct gossip_options options = {.size = sizeof(options),
                                           .store = store,
                                           .time = gossip_system_time(),
                                           .identity = identity,
                                           .table = table};

    assert_int_equal(lifecycle_create(&options, nullptr, every, 0, &gossip), GOSSIP_OK);
}

static void start(enum gossip_sqlite_mode mode, size_t every)
{
    assert_int_equal(virtual_disk_open_store(disk, "node.db", mode, nullptr, 0, &store), GOSSIP_OK);
    assert_int_equal(gossip_metrics_open(store, no_time, nullptr, &store), GOSSIP_OK);
    create(every, nullptr);
}

static void stop(void)
{
    gossip_destroy(gossip);
    store->ops->close(store);
}

static void restart(size_t every)
{
    stop();
    start(GOSSIP_SQLITE_OPEN, every);
}

static int begin(void **)
{
    assert_int_equal(gossip_cluster_create(gossip_system_time(), &cluster), GOSSIP_OK);
    assert_int_equal(gossip_identity_create(cluster, "n1", 0, gossip_system_time(), &identity),
                     GOSSIP_OK);
    disk = virtual_disk_create(1);
    start(GOSSIP_SQLITE_CREATE, EVERY);
    return 0;
}

static int end(void **)
{
    stop();
    virtual_disk_destroy(disk);
    gossip_identity_destroy(identity);
    gossip_cluster_destroy(cluster);
    return 0;
}

static void run(void)
{
    for (unsigned i = 0; gossip_timeout_ms(gossip) == 0; i++) {
        assert_true(i < 1000);
        assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    }
}

static uint64_t events_shown(void)
{
    struct gossip_store_metrics metrics;

    gossip_metrics_read(store, &metrics);
    return metrics.calls[GOSSIP_STORE_READ].records + metrics.calls[GOSSIP_STORE_FOLLOW].records;
}

/* data is a text. Returns the error of the call or of its result. */
static int write_one(struct gossip_publication publication)
{
    struct gossip_result result;
    uint64_t ticket;
    int error;

    publication.size = sizeof(publication);
    publication.data_size = publication.data == nullptr ? 0 : strlen(publication.data);
    error = gossip_publish_with(gossip, &publication, &ticket);
    if (error < 0)
        return error;
    run();
    assert_int_equal(gossip_result_pop(gossip, &result), 1);
    return result.error;
}

static void put(const char *key, const char *value)
{
    assert_int_equal(WRITE(.key = key, .data = value), GOSSIP_OK);
}

/* Puts k0 = k0, k1 = k1 ... */
static void put_many(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char key[16];

        snprintf(key, sizeof(key), "k%u", i);
        put(key, key);
    }
}

/* Returns " key=value|sibling key=value", with "-" for a delete; or the text of an error. */
static const char *read_all(struct gossip_query query)
{
    static char text[TEXT_MAX];
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values = nullptr;
    int length = 0;
    int found;

    query.size = sizeof(query);
    text[0] = '\0';
    found = gossip_values_open(gossip, &query, &values);
    while (found >= 0 && (found = gossip_values_next(values, &value)) != 0) {
        if (found == GOSSIP_ERR_NOMEM)
            found = gossip_values_next(values, &value);
        if (found <= 0)
            break;
        length += value.index == 0 ? sprintf(text + length, " %s=", value.key)
                                   : sprintf(text + length, "|");
        length += value.data == nullptr
                      ? sprintf(text + length, "-")
                      : sprintf(text + length, "%.*s", (int)value.data_size, value.data);
    }
    if (found >= 0 && query.match == GOSSIP_MATCH_KEY)
        snprintf(context, sizeof(context), "%s", gossip_values_context(values));
    gossip_values_close(values);
    return found < 0 ? gossip_strerror(found) : text;
}

static void test_conflict(void **)
{
    put("cart", "old");
    put("cart", "book");
    assert_string_equal(READ(.key = "cart"), " cart=book");
    assert_int_equal(WRITE(.key = "cart", .data = "pen", .context = context), GOSSIP_OK);
    restart(EVERY);
    assert_int_equal(WRITE(.key = "cart", .deletes = true, .context = context), GOSSIP_OK);
    assert_int_equal(WRITE(.key = "cart", .data = "lamp", .context = context), GOSSIP_OK);
    assert_string_equal(READ(.key = "cart", .with_deletes = true), " cart=lamp|-|pen");
    assert_string_equal(READ(.key = "cart"), " cart=lamp|pen");
    assert_int_equal(WRITE(.key = "cart", .context = context), GOSSIP_OK);
    assert_string_equal(READ(.key = "cart", .with_deletes = true), " cart=");
    assert_int_equal(WRITE(.key = "cart", .deletes = true), GOSSIP_OK);
    assert_string_equal(READ(.key = "cart"), "");
}

static void test_stale_context(void **)
{
    assert_string_equal(READ(.key = "k"), "");
    for (unsigned i = 0; i < GOSSIP_BESIDE_MAX; i++)
        put("k", "busy");
    assert_int_equal(WRITE(.key = "k", .data = "late", .context = context), GOSSIP_OK);
    assert_int_equal(WRITE(.key = "k", .data = "later", .context = context), GOSSIP_ERR_STALE);
    assert_string_equal(READ(.key = "k"), " k=late|busy");
}

static void test_pages(void **)
{
    static const char *const keys[] = {"b/2", "a", "b", "b/\xc3\xa4", "b/1", "b/1\1", "c", "b/3"};
    const enum gossip_match prefix = GOSSIP_MATCH_PREFIX;

    for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++)
        put(keys[i], "");
    assert_int_equal(WRITE(.key = "b/3", .deletes = true), GOSSIP_OK);
    assert_string_equal(READ(.key = "", .match = prefix), " a= b= b/1= b/1\1= b/2= b/\xc3\xa4= c=");
    assert_string_equal(READ(.key = "b/1", .match = prefix, .after = "a"), " b/1= b/1\1=");
    assert_string_equal(READ(.key = "b/1", .match = prefix, .after = "b/1"), " b/1\1=");
    assert_string_equal(READ(.key = "b", .match = prefix, .after = "b/2", .with_deletes = true),
                        " b/3=- b/\xc3\xa4=");
    assert_string_equal(READ(.key = "b", .match = prefix, .after = "c"), "");
    assert_string_equal(READ(.key = "\xff", .match = prefix), "");
}

static void test_values_are_as_at_the_opening(void **)
{
    const struct gossip_query query = {sizeof(query), "", GOSSIP_MATCH_PREFIX};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values;

    put("k7", "then");
    assert_int_equal(gossip_values_open(gossip, &query, &values), GOSSIP_OK);
    put_many(40);
    assert_int_equal(gossip_values_next(values, &(struct gossip_value){}), GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_values_next(values, &value), 1);
    assert_memory_equal(value.data, "then", 4);
    assert_int_equal(value.count, 1);
    assert_int_equal(gossip_values_next(values, &value), 0);
    gossip_values_close(values);
}

static void test_refusals(void **)
{
    static const uint8_t other_cluster[GOSSIP_KEY_SIZE];
    char *foreign = token_encode(TOKEN_CONTEXT, other_cluster, nullptr, 0);
    char key[GOSSIP_VALUE_KEY_MAX + 2] = "";
    const char *const bad[] = {"", "\xc3", "\xed\xa0\x80", memset(key, 'k', sizeof(key) - 1)};

    for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
        assert_int_equal(WRITE(.key = bad[i]), GOSSIP_ERR_INVALID);
        assert_string_equal(READ(.key = bad[i]), gossip_strerror(GOSSIP_ERR_INVALID));
    }
    put(key + 1, "longest");
    assert_non_null(strstr(READ(.key = key + 1), "k=longest"));
    assert_int_equal(WRITE(.key = "other", .context = context), GOSSIP_ERR_INVALID);
    assert_int_equal(WRITE(.context = context), GOSSIP_ERR_INVALID);
    assert_int_equal(WRITE(.seen = context), GOSSIP_ERR_INVALID);
    assert_int_equal(WRITE(.deletes = true), GOSSIP_ERR_INVALID);
    assert_int_equal(WRITE(.key = "k", .data = "x", .deletes = true), GOSSIP_ERR_INVALID);
    assert_int_equal(WRITE(.key = "k", .context = foreign), GOSSIP_ERR_FOREIGN);
    while (context[0] != '\0') {
        context[strlen(context) - 1] = '\0';
        assert_int_equal(WRITE(.key = key + 1, .context = context), GOSSIP_ERR_INVALID);
    }
    assert_int_equal(gossip_last_delivery(gossip), 1);
    free(foreign);
}

static void test_once(void **)
{
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(WRITE(.key = "k", .once = "1", .once_size = 1), GOSSIP_OK);
    assert_int_equal(WRITE(.key = "l", .once = "1", .once_size = 1), GOSSIP_ERR_EXISTS);
    assert_int_equal(WRITE(.once = "1", .once_size = 1), GOSSIP_ERR_EXISTS);
    assert_int_equal(WRITE(.key = "k", .deletes = true, .once = "1", .once_size = 1),
                     GOSSIP_ERR_EXISTS);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(WRITE(.key = "k", .deletes = true, .once = "2", .once_size = 1),
                         GOSSIP_OK);
    assert_int_equal(gossip_last_delivery(gossip), 2);
}

/* Pops all events, and returns their keys. */
static const char *pop_keys(void)
{
    static char keys[TEXT_MAX];
    struct gossip_event event;

    keys[0] = '\0';
    while (gossip_event_pop(gossip, &event) == 1)
        assert_int_equal(gossip_event_key(gossip, event.dot, keys + strlen(keys)), 1);
    return keys;
}

/* The machine is set back, and writes other events under the same dots. */
static void test_cursor_after_a_restore(void **)
{
    struct virtual_disk_image *image;
    char *early;
    char *late;

    put("a", "1");
    assert_string_equal(pop_keys(), "a");
    put("b", "1");
    assert_int_equal(gossip_cursor(gossip, &early), GOSSIP_OK);
    image = virtual_disk_copy(disk, true);
    put("c", "1");
    assert_string_equal(pop_keys(), "bc");
    assert_int_equal(gossip_cursor(gossip, &late), GOSSIP_OK);
    assert_string_equal(READ(.key = "c"), " c=1");
    restart(EVERY);
    assert_int_equal(gossip_resume(gossip, late), 0);
    assert_string_equal(pop_keys(), "");

    stop();
    assert_true(virtual_disk_restore(disk, image));
    start(GOSSIP_SQLITE_OPEN, EVERY);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(WRITE(.seen = late), GOSSIP_ERR_NOT_FOUND);
        assert_int_equal(WRITE(.key = "c", .context = context), GOSSIP_ERR_NOT_FOUND);
        assert_int_equal(gossip_resume(gossip, late), 1);
        assert_string_equal(pop_keys(), i == 0 ? "ab" : "abd");
        put("d", "1");
    }
    assert_int_equal(gossip_resume(gossip, early), 0);
    assert_int_equal(gossip_resume(gossip, "c1"), GOSSIP_ERR_INVALID);
    assert_string_equal(pop_keys(), "bdd");
    assert_int_equal(WRITE(.key = "a", .data = "2", .seen = early), GOSSIP_OK);
    assert_int_equal(WRITE(.key = "b", .data = "2", .seen = early), GOSSIP_OK);
    assert_string_equal(READ(.key = "", .match = GOSSIP_MATCH_PREFIX), " a=2 b=2|1 d=1");
    virtual_disk_image_destroy(image);
    free(early);
    free(late);
}

/* As after an upgrade: the events are there, and the table is empty. */
static void test_keys_are_listed_in_slices(void **)
{
    uint64_t before;

    restart(1000);
    put_many(100);
    restart(EVERY);
    assert_string_equal(READ(.key = "k0"), gossip_strerror(GOSSIP_ERR_INDEXING));
    for (unsigned i = 0; i < 10; i++) {
        before = events_shown();
        assert_int_equal(gossip_run(gossip), GOSSIP_OK);
        assert_in_range(events_shown() - before, 0, EVERY + 1);
    }
    restart(EVERY);
    put("k99", "new");
    assert_string_equal(READ(.key = "k0"), " k0=k0");
    assert_string_equal(READ(.key = "k99"), " k99=new");
    assert_int_equal(gossip_verify(gossip, nullptr, nullptr, nullptr), GOSSIP_OK);
}

static void test_history_costs_a_reader_nothing(void **)
{
    uint64_t before;

    for (unsigned i = 0; i < 100; i++)
        put("counter", i < 99 ? "old" : "new");
    restart(EVERY);
    before = events_shown();
    assert_string_equal(READ(.key = "counter"), " counter=new");
    assert_in_range(events_shown() - before, 1, EVERY + 2);
}

/* A writer replaces its own value again and again, and spares another one, as the copies of a
 * branch do after a fork. */
static void test_long_conflict(void **)
{
    const uint8_t *key = gossip_identity_cluster(identity);
    struct beside beside = {.count = 1};
    struct gossip_event other;
    char *nothing = token_encode(TOKEN_CONTEXT, key, nullptr, 0);

    put("k", "other");
    assert_int_equal(gossip_event_pop(gossip, &other), 1);
    memcpy(beside.hashes[0], other.hash, BESIDE_HASH_SIZE);
    for (unsigned i = 0; i < 70; i++) {
        const struct gossip_input time = {.now_ms = gossip->node->now_ms};
        const struct publication_fields fields = {
            .key = "k", .beside = &beside, .payload = (const uint8_t *)"mine", .payload_size = 4};
        uint64_t before;

        assert_int_equal(gossip_node_step(gossip->node, &time), GOSSIP_OK);
        assert_int_equal(publish_fields(gossip->node, &fields), GOSSIP_OK);
        assert_int_equal(gossip_run(gossip), GOSSIP_OK);
        before = events_shown();
        assert_string_equal(READ(.key = "k"), " k=mine|other");
        assert_in_range(events_shown() - before, 1, 10);
    }
    assert_int_equal(WRITE(.key = "k", .data = "blind", .context = nothing), GOSSIP_ERR_STALE);
    assert_int_equal(WRITE(.key = "k", .data = "both", .context = context), GOSSIP_OK);
    assert_string_equal(READ(.key = "k"), " k=both");
    free(nothing);
}

static enum knowledge knows_only_the_last(void *, const struct keyed_event *event)
{
    return event->delivery == gossip_last_delivery(gossip) ? KNOWN_REPLACED : KNOWN_NOT;
}

/* A faulty member's put can leave the key's history out of its context. Reading again would not
 * help the next writer. */
static void test_fresh_context_is_never_stale(void **)
{
    struct beside beside;

    for (unsigned i = 0; i < GOSSIP_BESIDE_MAX + 1; i++)
        put("k", "v");
    gossip->node->amnesia.evidence = GOSSIP_EVIDENCE_MOVED;
    put("k", "by another author");
    assert_int_equal(siblings_beside(gossip->node, "k", gossip_clock(gossip), knows_only_the_last,
                                     nullptr, &beside),
                     BESIDE_COMPLETE);
}

static void test_full_disk(void **)
{
    restart(1000);
    put_many(40);
    restart(EVERY);
    virtual_disk_set_room(disk, virtual_disk_used(disk));
    assert_string_equal(READ(.key = "k39"), gossip_strerror(GOSSIP_ERR_INDEXING));
    run();
    assert_int_equal(WRITE(.key = "k39"), GOSSIP_ERR_FULL);
    READ(.key = "k39");
    run();
    assert_string_equal(READ(.key = "k39"), " k39=k39");
}

static const char *explain_nothing(struct gossip_store *)
{
    return "";
}

static void test_store_of_a_user(void **)
{
    static struct gossip_store_ops ops;
    struct gossip_table *table = gossip_store_table(store);

    put("k", "v");
    gossip_destroy(gossip);
    ops = *store->ops;
    ops.abilities = ~0U;
    ops.explain = explain_nothing;
    store->ops = &ops;
    create(EVERY, nullptr);
    assert_int_equal(WRITE(.key = "k"), GOSSIP_ERR_INVALID);
    assert_string_equal(READ(.key = "k"), gossip_strerror(GOSSIP_ERR_INVALID));
    assert_int_equal(WRITE(.data = "an event"), GOSSIP_OK);
    gossip_destroy(gossip);
    create(EVERY, table);
    assert_string_equal(READ(.key = "k"), " k=v");
}

/* The block is well formed and has its checksum, but lists another key. */
static int alter_block(void *ret_entry, const struct gossip_entry *entry)
{
    static uint8_t key[TEXT_MAX];
    static uint8_t value[TEXT_MAX];

    *(struct gossip_entry *)ret_entry = (struct gossip_entry){
        entry->space, memcpy(key, entry->key, entry->key_size), entry->key_size,
        memcpy(value, entry->value, entry->value_size), entry->value_size};
    *(uint8_t *)memchr(value, 'k', entry->value_size) = 'j';
    return 1;
}

static void test_wrong_index(void **)
{
    struct gossip_table *table = gossip_store_table(store);
    struct gossip_entry entry;

    put_many(EVERY);
    assert_int_equal(table->ops->scan(table, 2, (const uint8_t *)"", 0, alter_block, &entry), 1);
    assert_int_equal(table->ops->save(table, &entry, 1), GOSSIP_OK);
    assert_int_equal(gossip_verify(gossip, nullptr, nullptr, nullptr), GOSSIP_ERR_DAMAGED);
    assert_string_equal(READ(.key = "j0"), gossip_strerror(GOSSIP_ERR_DAMAGED));
}

/* The table has the last two pages of a small store, and rows lie at the end of a page. */
static void test_flipped_bit(void **)
{
    int result;

    put_many(EVERY);
    stop();
    /* Page 15 is the index of the table entries. */
    assert_true(virtual_disk_flip(disk, "node.db", 15 * 4096 - 12, 0));
    start(GOSSIP_SQLITE_OPEN, EVERY);
    result = store->ops->backup_begin(store, "copy.db");
    while (result == 0)
        result = store->ops->backup_step(store);
    assert_int_equal(result, GOSSIP_ERR_DAMAGED);
    assert_string_equal(READ(.key = "k0"), gossip_strerror(GOSSIP_ERR_DAMAGED));
    assert_non_null(strstr(store->ops->explain(store), "table entries"));
    assert_int_equal(gossip_verify(gossip, nullptr, nullptr, nullptr), GOSSIP_ERR_DAMAGED);
}

static void test_each_allocation_fails(void **)
{
    const char *no_memory = gossip_strerror(GOSSIP_ERR_NOMEM);
    size_t nth = 0;

    stop(); /* A virtual disk without memory is a disk that fails. */
    assert_int_equal(gossip_memory_open(&store), GOSSIP_OK);
    create(1, nullptr);
    put("a", "1");
    do {
        const char *text;
        int error;

        put("k", "first");
        READ(.key = "k");
        gossip_destroy(gossip);
        create(1, nullptr);
        put("k", "other");
        allocation_fail(++nth);
        do
            error = WRITE(.key = "k", .data = "mine", .context = context);
        while (error == GOSSIP_ERR_NOMEM);
        assert_int_equal(error, GOSSIP_OK);
        do
            text = READ(.key = "", .match = GOSSIP_MATCH_PREFIX);
        while (text == no_memory);
        assert_string_equal(text, " a=1 k=mine|other");
    } while (allocation_to_fail == 0);
    allocation_fail(0);
    assert_true(nth > 20);
    assert_int_equal(gossip_verify(gossip, nullptr, nullptr, nullptr), GOSSIP_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_conflict, begin, end),
        cmocka_unit_test_setup_teardown(test_stale_context, begin, end),
        cmocka_unit_test_setup_teardown(test_pages, begin, end),
        cmocka_unit_test_setup_teardown(test_values_are_as_at_the_opening, begin, end),
        cmocka_unit_test_setup_teardown(test_refusals, begin, end),
        cmocka_unit_test_setup_teardown(test_once, begin, end),
        cmocka_unit_test_setup_teardown(test_cursor_after_a_restore, begin, end),
        cmocka_unit_test_setup_teardown(test_keys_are_listed_in_slices, begin, end),
        cmocka_unit_test_setup_teardown(test_history_costs_a_reader_nothing, begin, end),
        cmocka_unit_test_setup_teardown(test_long_conflict, begin, end),
        cmocka_unit_test_setup_teardown(test_fresh_context_is_never_stale, begin, end),
        cmocka_unit_test_setup_teardown(test_full_disk, begin, end),
        cmocka_unit_test_setup_teardown(test_store_of_a_user, begin, end),
        cmocka_unit_test_setup_teardown(test_wrong_index, begin, end),
        cmocka_unit_test_setup_teardown(test_flipped_bit, begin, end),
        cmocka_unit_test_setup_teardown(test_each_allocation_fails, begin, end),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
