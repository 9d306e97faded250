/*
 * A store of a program, whose files lose their names. tests/process/cli_lost_files.py has nodes.
 */
#include "tests/store/sqlite_fixture.h"

#include <assert.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

static struct gossip_store *store_with_events(struct place *place)
{
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_CREATE);

    for (uint64_t i = 1; i <= 3; i++)
        assert_int_equal(save_event(store, i), GOSSIP_OK);
    return store;
}

static uint64_t count_after_opening(struct place *place)
{
    struct gossip_store *store = open_store(place, GOSSIP_SQLITE_OPEN);
    uint64_t count = count_events(store);

    close_store(store);
    return count;
}

static void no_save_succeeds_into_a_deleted_log(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = store_with_events(place);

    assert_int_equal(unlink(beside(place, "-wal")), 0);
    assert_int_equal(save_event(store, 4), GOSSIP_ERR_IO);
    assert_non_null(strstr(store->ops->explain(store), "-wal: was deleted or replaced"));
    assert_int_equal(save_event(store, 5), GOSSIP_ERR_IO);
    close_store(store);
    assert_false(exists(beside(place, ".rescued")));
    assert_in_range(count_after_opening(place), 3, 4);
}

static void closing_rescues_and_spares_the_log_of_another(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = store_with_events(place);
    FILE *other;

    assert_int_equal(unlink(beside(place, "-wal")), 0);
    other = fopen(beside(place, "-wal"), "w");
    assert(other != nullptr);
    assert_true(fputs("theirs", other) >= 0 && fclose(other) == 0);
    close_store(store);
    assert_int_equal(size_of(beside(place, "-wal")), 6);
    assert_int_equal(try_open(place, GOSSIP_SQLITE_OPEN, &store), GOSSIP_ERR_INVALID);
    assert_non_null(strstr(place->explanation, "give the copy the store's name"));

    assert_int_equal(unlink(beside(place, "-wal")), 0);
    assert_int_equal(rename(beside(place, ".rescued"), place->path), 0);
    assert_int_equal(count_after_opening(place), 3);
}

/* Tests of programs do that between their cases. */
static void a_new_store_can_take_the_place_of_a_deleted_one(void **state)
{
    struct place *place = *state;
    struct gossip_store *store = store_with_events(place);

    assert_int_equal(unlink(beside(place, "-wal")), 0);
    assert_int_equal(unlink(place->path), 0);
    close_store(store);
    assert_int_equal(try_open(place, GOSSIP_SQLITE_OPEN, &store), GOSSIP_ERR_INVALID);
    close_store(open_store(place, GOSSIP_SQLITE_CREATE));
    assert_int_equal(count_after_opening(place), 0);
    assert_int_equal(unlink(beside(place, ".rescued.earlier")), 0);
}

static void a_removed_directory_is_no_loss_by_any_path(void **state)
{
    struct place *place = *state;
    char path[sizeof(place->directory) + 16];
    struct gossip_store *store;

    snprintf(path, sizeof(path), "%s/.//store", place->directory);
    assert_int_equal(gossip_sqlite_open(path, GOSSIP_SQLITE_CREATE, nullptr, 0, &store), GOSSIP_OK);
    remove_files(place);
    assert_int_equal(rmdir(place->directory), 0);
    assert_int_equal(save_event(store, 1), GOSSIP_OK);
    close_store(store);
    assert_int_equal(mkdir(place->directory, 0700), 0);
}

/* A directory in the place of the copy keeps the store stranded, as a full disk would. */
static void a_node_without_a_transport_waits_for_its_rescue(void **state)
{
    struct place *place = *state;
    struct gossip_options options = {.size = sizeof(options), .time = gossip_system_time()};
    struct gossip_cluster *cluster;
    struct gossip_identity *identity;
    struct gossip_result result;
    struct gossip *gossip;

    assert_int_equal(gossip_cluster_create(options.time, &cluster), GOSSIP_OK);
    assert_int_equal(gossip_identity_create(cluster, "n1", 0, options.time, &identity), GOSSIP_OK);
    options.identity = identity;
    options.store = open_store(place, GOSSIP_SQLITE_CREATE);
    assert_int_equal(gossip_create(&options, &gossip), GOSSIP_OK);
    for (int is_lost = 0; is_lost < 2; is_lost++) {
        if (is_lost)
            assert_true(unlink(place->path) == 0 && mkdir(beside(place, ".rescued"), 0700) == 0);
        assert_int_equal(gossip_publish(gossip, "x", 1, &(uint64_t){}), GOSSIP_OK);
        assert_int_equal(gossip_run(gossip), GOSSIP_OK);
        assert_int_equal(gossip_result_pop(gossip, &result), 1);
        assert_int_equal(result.error, is_lost ? GOSSIP_ERR_IO : GOSSIP_OK);
    }
    assert_int_equal(rmdir(beside(place, ".rescued")), 0);
    gossip_destroy(gossip);
    close_store(options.store);
    assert_true(size_of(beside(place, ".rescued")) > 0);
    gossip_identity_destroy(identity);
    gossip_cluster_destroy(cluster);
}

/* Neither change may look like a loss, and a real loss must still be noticed. */
static int live_as_daemon(struct place *place)
{
    constexpr int NOBODY = 65534;
    struct gossip_store *store = store_with_events(place);

    if (chroot(place->directory) != 0 || chdir("/") != 0 || seteuid(NOBODY) != 0)
        return CANNOT_RUN;
    if (save_event(store, 4) != GOSSIP_OK || seteuid(0) != 0 || save_event(store, 5) != GOSSIP_OK)
        return 1;
    if (unlink(strrchr(beside(place, "-wal"), '/')) != 0)
        return 2;
    return save_event(store, 6) == GOSSIP_ERR_IO ? 0 : 3;
}

static void a_daemon_may_change_its_root_and_user(void **state)
{
    struct place *place = *state;
    int code = in_child(live_as_daemon, place);

    if (code == CANNOT_RUN)
        skip(); /* It needs root. */
    assert_int_equal(code, 0);
    assert_in_range(count_after_opening(place), 5, 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(no_save_succeeds_into_a_deleted_log),
        TEST(closing_rescues_and_spares_the_log_of_another),
        TEST(a_new_store_can_take_the_place_of_a_deleted_one),
        TEST(a_removed_directory_is_no_loss_by_any_path),
        TEST(a_node_without_a_transport_waits_for_its_rescue),
        TEST(a_daemon_may_change_its_root_and_user),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
