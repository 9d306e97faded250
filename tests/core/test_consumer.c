/*
 * A program that keeps the delivery number of the last event that it has dealt with, over a store
 * that is set back to a backup: it is told so, and misses no event.
 */
#include "gossip/gossip.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

struct place {
    char directory[64];
    char path[96];
    char copy[96];
    struct gossip_cluster *cluster;
    struct gossip_identity *identity;
};

/* Opens the store; returns what gossip_create() does. */
static int open_at(const struct place *place, uint64_t after, struct gossip_store **ret_store,
                   struct gossip **ret_gossip)
{
    assert_int_equal(gossip_sqlite_open(place->path, GOSSIP_SQLITE_OPEN, nullptr, 0, ret_store),
                     GOSSIP_OK);
    return gossip_create(&(struct gossip_options){.size = sizeof(struct gossip_options),
                                                  .store = *ret_store,
                                                  .time = gossip_system_time(),
                                                  .identity = place->identity,
                                                  .after = after},
                         ret_gossip);
}

/* A life of the program: goes on from the number that it has kept, publishes so many events, deals
 * with all that it gets, and adds their texts to ret_dealt (NULL: it takes none). Returns the
 * number to keep, or the error of the start. */
static int64_t live(const struct place *place, uint64_t after, const char *texts, char *ret_dealt)
{
    struct gossip_store *store;
    struct gossip_event event;
    struct gossip *gossip;
    uint64_t ticket;
    int error = open_at(place, after, &store, &gossip);

    if (error < 0) {
        store->ops->close(store);
        return error;
    }
    for (; *texts != '\0'; texts++)
        assert_int_equal(gossip_publish(gossip, texts, 1, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    while (ret_dealt != nullptr && gossip_event_pop(gossip, &event) == 1) {
        assert_int_equal(event.kind, GOSSIP_EVENT_APPLICATION); /* Nobody has published another. */
        after = event.delivery;
        strncat(ret_dealt, (const char *)event.data, event.size);
    }
    gossip_destroy(gossip);
    store->ops->close(store);
    return (int64_t)after;
}

static void back_up(const struct place *place)
{
    struct gossip_store *store;
    int result;

    assert_int_equal(gossip_sqlite_open(place->path, GOSSIP_SQLITE_OPEN, nullptr, 0, &store),
                     GOSSIP_OK);
    result = store->ops->backup_begin(store, place->copy);
    while (result == 0)
        result = store->ops->backup_step(store);
    assert_int_equal(result, 1);
    store->ops->close(store);
}

static void restore(const struct place *place)
{
    char log[128];

    snprintf(log, sizeof(log), "%s-wal", place->path);
    unlink(log);
    assert_int_equal(rename(place->copy, place->path), 0);
}

static int begin(void **state)
{
    struct place *place = calloc(1, sizeof(*place));
    struct gossip_store *store;

    assert_non_null(place);
    strcpy(place->directory, "/tmp/gossip-consumer-XXXXXX");
    assert_non_null(mkdtemp(place->directory));
    snprintf(place->path, sizeof(place->path), "%s/store.db", place->directory);
    snprintf(place->copy, sizeof(place->copy), "%s/copy.db", place->directory);
    assert_int_equal(gossip_cluster_create(gossip_system_time(), &place->cluster), GOSSIP_OK);
    assert_int_equal(
        gossip_identity_create(place->cluster, "n1", 0, gossip_system_time(), &place->identity),
        GOSSIP_OK);
    assert_int_equal(gossip_sqlite_open(place->path, GOSSIP_SQLITE_CREATE, nullptr, 0, &store),
                     GOSSIP_OK);
    store->ops->close(store);
    *state = place;
    return 0;
}

static int end(void **state)
{
    struct place *place = *state;
    char lock[128];

    gossip_store_remove(place->path, nullptr, 0);
    snprintf(lock, sizeof(lock), "%s.lock", place->path);
    unlink(lock);
    rmdir(place->directory);
    gossip_identity_destroy(place->identity);
    gossip_cluster_destroy(place->cluster);
    free(place);
    return 0;
}

static void test_ordinary_restarts(void **state)
{
    const struct place *place = *state;
    char dealt[32] = "";
    int64_t after = 0;

    for (int i = 0; i < 3; i++)
        after = live(place, (uint64_t)after, "ab", dealt);
    assert_string_equal(dealt, "ababab");
    assert_int_equal(after, 6);
    assert_int_equal(live(place, 7, "", nullptr), GOSSIP_ERR_SET_BACK);
    assert_int_equal(live(place, UINT64_MAX, "", nullptr), GOSSIP_ERR_SET_BACK);
}

/* The number that was kept is past the end of the restored store. */
static void test_past_the_end(void **state)
{
    const struct place *place = *state;
    char dealt[32] = "";
    int64_t after = live(place, 0, "abcd", dealt);

    back_up(place);
    after = live(place, (uint64_t)after, "efghij", dealt);
    assert_int_equal(after, 10);
    restore(place);
    assert_int_equal(live(place, 10, "kl", dealt), GOSSIP_ERR_SET_BACK);
    after = live(place, 4, "kl", dealt);
    assert_string_equal(dealt, "abcdefghijkl");
    /* Its numbers are those of the store again. */
    assert_int_equal(live(place, (uint64_t)after, "m", dealt), after + 1);
    assert_string_equal(dealt, "abcdefghijklm");
}

/* Somebody else has written to the restored store before the program comes: the number that it has
 * kept is another event's now. */
static void test_grown_past_it(void **state)
{
    const struct place *place = *state;
    char dealt[32] = "";
    int64_t after = live(place, 0, "abcd", dealt);

    back_up(place);
    assert_int_equal(live(place, (uint64_t)after, "ef", dealt), 6);
    restore(place);
    live(place, 0, "ghijklmn", nullptr);
    live(place, 0, "op", nullptr);
    assert_int_equal(live(place, 6, "", dealt), GOSSIP_ERR_SET_BACK);
    assert_int_equal(live(place, 5, "", dealt), GOSSIP_ERR_SET_BACK);
    dealt[0] = '\0';
    after = live(place, 4, "", dealt);
    assert_string_equal(dealt, "ghijklmnop");
    assert_int_equal(live(place, (uint64_t)after, "q", dealt), after + 1);
    assert_string_equal(dealt, "ghijklmnopq");
}

static int fail_to_save(struct gossip_store *, const struct gossip_record *, size_t)
{
    return GOSSIP_ERR_IO;
}

/* The first event after a restore costs a commit. */
static void test_failed_commit_ends_the_node(void **state)
{
    const struct place *place = *state;
    const struct gossip_store_ops *real;
    struct gossip_store_ops failing;
    struct gossip_store *store;
    struct gossip_event event;
    struct gossip *gossip;

    live(place, 0, "a", nullptr);
    back_up(place);
    restore(place);
    live(place, 0, "b", nullptr);
    assert_int_equal(open_at(place, 1, &store, &gossip), GOSSIP_OK);
    real = store->ops;
    failing = *real;
    failing.save = fail_to_save;
    store->ops = &failing;
    assert_int_equal(gossip_event_pop(gossip, &event), GOSSIP_ERR_IO);
    store->ops = real;
    assert_int_equal(gossip_run(gossip), GOSSIP_ERR_IO);
    gossip_destroy(gossip);
    store->ops->close(store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_ordinary_restarts, begin, end),
        cmocka_unit_test_setup_teardown(test_past_the_end, begin, end),
        cmocka_unit_test_setup_teardown(test_grown_past_it, begin, end),
        cmocka_unit_test_setup_teardown(test_failed_commit_ends_the_node, begin, end),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
