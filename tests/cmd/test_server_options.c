/*
 * The options and the directory of a whole node, and its end. Each case tests one condition.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <fcntl.h>
#include <ftw.h>
#include <pthread.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "cmd/server/server.h"
#include "gossip/directory.h"
#include "gossip/library/node_status.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/renewal.h"
#include "tests/cmd/server_fixture.h"
#include "tests/support/scratch.h"
#include "tests/support/skipped_time.h"
#include "transport/address.h"

/* They are only read, so nothing listens. */
static void test_unsafe_options_are_refused(void **)
{
    static const char *const rows[] = {
        "--http=192.0.2.1:80", "--http=:80",         "--http-open",     "--page=192.0.2.1:80",
        "--page=a.example:80", "--page-host=a",      "--faults=file",   "--without=push",
        "--absent-after=0s",   "--unheard-after=0s", "--store-max=1MB", "--budget=events=0",
        "--budget=eventsx1",   "--restorable=2",     "--rate-max=1",
    };

    for (size_t i = 0; i <= sizeof(rows) / sizeof(rows[0]); i++) {
        char texts[3][32] = {"--dir=a", "--listen=127.0.0.1:0"};
        struct command_line line = {
            .command = &(struct command){.name = "node", .options = node_option_table},
            .words = (char *[]){texts[0], texts[1], texts[2], nullptr}};
        struct node_options options;
        bool is_read;

        snprintf(texts[2], sizeof(texts[2]), "%s", i == 0 ? "--restorable" : rows[i - 1]);
        is_read = node_options_read(&line, &options) == GOSSIP_OK;
        settings_clear(&options.settings);
        if (is_read != (i == 0))
            fail_msg("%s", texts[2]);
    }
}

static void test_options_reach_the_node(void **)
{
    const struct gossip_options *options;

    assert_int_equal(start(""), GOSSIP_OK);
    options = &server->gossip->options;
    assert_true(node_status(server->gossip).is_restorable);
    assert_true(options->retention == nullptr && options->saver != nullptr);
    assert_int_equal(start("--restorable=no --keep 1h --store-max 8MB --absent-after 1h"),
                     GOSSIP_OK);
    options = &server->gossip->options;
    assert_int_equal(options->flags, GOSSIP_ASK_VERSIONS | GOSSIP_NEVER_RESTORED);
    assert_true(options->retention != nullptr && options->store_max >= 8000000);
    assert_int_equal(options->absent_ms, 60 * MINUTE_MS);
}

static void *let_go(void *directory)
{
    nanosleep(&(struct timespec){.tv_nsec = 50'000'000}, nullptr);
    gossip_directory_close(directory);
    return nullptr;
}

static void test_a_wait_for_the_store_leaves_the_warning(void **)
{
    struct gossip_directory_options options = {.size = sizeof(options), .listen = "127.0.0.1:0"};
    struct gossip_directory *directory;
    pthread_t thread;

    assert_int_equal(gossip_directory_open("a", &options, nullptr, 0, &directory), GOSSIP_OK);
    assert_int_equal(pthread_create(&thread, nullptr, let_go, directory), 0);
    assert_int_equal(start("--period 1s --period 2s"), GOSSIP_OK);
    pthread_join(thread, nullptr);
    assert_non_null(strstr(why, "--period takes one value"));
}

static void test_new_node_replaces_no_file(void **)
{
    static const char *const names[] = {"b/node.key", "b/store.db", "b/cluster.key",
                                        "b/node.key.next"};

    assert_int_equal(mkdir("b", 0700), 0);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        close(creat(names[i], 0600));
        assert_int_equal(create("b"), GOSSIP_ERR_EXISTS);
        assert_non_null(strstr(why, i < 3 ? "is not a complete node" : "gossip join"));
        assert_int_equal(unlink(names[i]), 0);
    }
}

static void test_writer_is_answered_at_the_end(void **)
{
    int client;

    assert_int_equal(start(""), GOSSIP_OK);
    client = dial("a");
    say(client, "PUT /v1/value?key=k&received_by=1&timeout_ms=3600000", "", "v");
    for (unsigned i = 0; gossip_last_delivery(server->gossip) == 0 && i < TURNS_MAX; i++)
        pass(1);
    pass(1);
    assert_non_null(server->gossip->unconfirmed.first);
    gossip_server_close(server);
    server = nullptr;
    assert_int_equal(hear(client), 504);
}

/* Its memory may be ahead of its store. */
static void test_node_that_has_failed_shows_nothing(void **)
{
    const char *answer;

    assert_int_equal(start(""), GOSSIP_OK);
    server->gossip->failed = GOSSIP_ERR_IO;
    assert_int_equal(gossip_server_run(server, 0), GOSSIP_ERR_IO);
    server->gossip->failed = GOSSIP_OK;
    assert_int_equal(gossip_server_run(server, 0), GOSSIP_ERR_IO);
    assert_int_equal(gossip_server_ask(server, "GET /v1/clock", false, &answer), 500);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_unsafe_options_are_refused, enter, leave),
        cmocka_unit_test_setup_teardown(test_options_reach_the_node, enter, leave),
        cmocka_unit_test_setup_teardown(test_new_node_replaces_no_file, enter, leave),
        cmocka_unit_test_setup_teardown(test_a_wait_for_the_store_leaves_the_warning, enter, leave),
        cmocka_unit_test_setup_teardown(test_writer_is_answered_at_the_end, enter, leave),
        cmocka_unit_test_setup_teardown(test_node_that_has_failed_shows_nothing, enter, leave),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
