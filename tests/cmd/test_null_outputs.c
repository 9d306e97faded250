/*
 * Public calls take NULL for each ret_ pointer that a caller may not need (gossip.h, "NULL"), and
 * do their work all the same.
 */
#include "gossip/server.h"

#include <assert.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ftw.h>
#include <string.h>

#include "gossip/directory.h"
#include "gossip/mailbox.h"
#include "gossip/membership.h"
#include "gossip/reader.h"
#include "gossip/retention.h"
#include "gossip/view.h"
#include "tests/support/scratch.h"

/* Calls until it returns 0, which must take so many items. */
#define assert_yields(call, expected)                                                              \
    do {                                                                                           \
        for (int item = 0; item < (expected); item++)                                              \
            assert_int_equal(call, 1);                                                             \
        assert_int_equal(call, 0);                                                                 \
    } while (0)

static const struct gossip_publication put = {
    .size = sizeof(put), .key = "k", .data = "v", .data_size = 1};

static char place[64];
static struct gossip_directory *directory;
static struct gossip *node;

static int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

static void open_node(void)
{
    assert_int_equal(gossip_directory_open("a", nullptr, nullptr, 99, &directory), GOSSIP_OK);
    node = gossip_directory_node(directory);
}

static int enter(void **)
{
    const struct gossip_new_node founder = {.size = sizeof(founder), .name = "a", .founds = true};

    assert_true(scratch_directory("null", place, sizeof(place)));
    assert_int_equal(chdir(place), 0);
    assert_int_equal(gossip_directory_create("a", &founder, nullptr, 99), 1);
    open_node();
    return 0;
}

static void close_node(void)
{
    gossip_directory_close(directory);
    directory = nullptr;
}

static int leave(void **)
{
    close_node();
    return chdir("/") < 0 || nftw(place, remove_one, 8, FTW_DEPTH | FTW_PHYS) < 0;
}

static void write_three(void)
{
    assert_int_equal(gossip_publish(node, "a", 1, nullptr), GOSSIP_OK);
    assert_int_equal(gossip_publish_once(node, "b", 1, "once", 4, nullptr), GOSSIP_OK);
    assert_int_equal(gossip_publish_with(node, &put, nullptr), GOSSIP_OK);
    assert_int_equal(gossip_run(node), GOSSIP_OK);
}

static void test_writes(void **)
{
    const struct gossip_retention nothing = {.size = sizeof(nothing)};
    struct gossip_result result;

    write_three();
    assert_yields(gossip_result_pop(node, nullptr), 3);
    assert_yields(gossip_event_pop(node, nullptr), 3);
    assert_int_equal(gossip_prune(node, &nothing, nullptr), GOSSIP_OK);
    assert_int_equal(gossip_event_get(node, (struct gossip_dot){gossip_self(node), 1}, nullptr),
                     GOSSIP_ERR_PRUNED);
    assert_int_equal(gossip_leave(node, nullptr), GOSSIP_OK);
    assert_int_equal(gossip_run(node), GOSSIP_OK);
    assert_int_equal(gossip_result_pop(node, &result), 1);
    assert_int_equal(result.dot.seq, 4);
    assert_int_equal(gossip_notice_pop(node, nullptr), 1);
}

static void test_reads(void **)
{
    const struct gossip_query query = {.size = sizeof(query), .key = "k"};
    struct gossip_history *history;
    struct gossip_reader *reader;
    struct gossip_values *values;
    struct gossip_view *view;
    struct gossip_log *log;

    write_three();
    assert_int_equal(gossip_event_get(node, (struct gossip_dot){gossip_self(node), 3}, nullptr), 0);
    assert_int_equal(gossip_event_after(node, 2, nullptr), 1);
    assert_int_equal(gossip_event_key(node, (struct gossip_dot){gossip_self(node), 1}, nullptr), 0);
    assert_int_equal(gossip_event_key(node, (struct gossip_dot){gossip_self(node), 3}, nullptr), 1);
    assert_int_equal(gossip_held(node, nullptr, 0), 0);
    assert_int_equal(gossip_author_find(node, "a", 1, nullptr), GOSSIP_OK);
    assert_int_equal(gossip_verify(node, nullptr, nullptr, nullptr), GOSSIP_OK);
    assert_int_equal(gossip_log_open(node, GOSSIP_LOG_EVENTS, &log), GOSSIP_OK);
    assert_yields(gossip_log_next(log, nullptr), 3);
    gossip_log_close(log);
    assert_int_equal(gossip_reader_open(node, nullptr, &reader), GOSSIP_OK);
    assert_yields(gossip_reader_next(reader, nullptr), 3);
    gossip_reader_close(reader);
    assert_int_equal(gossip_values_open(node, &query, &values), GOSSIP_OK);
    assert_yields(gossip_values_next(values, nullptr), 1);
    gossip_values_close(values);
    assert_int_equal(gossip_history_open(node, "k", &history), GOSSIP_OK);
    assert_yields(gossip_history_next(history, nullptr, nullptr), 1);
    gossip_history_close(history);
    assert_int_equal(gossip_view_open(node, "", nullptr, &view), GOSSIP_OK);
    assert_yields(gossip_view_next(view, nullptr),
                  3); /* The reset, the key, and the listing's end. */
    gossip_view_close(view);
}

static void test_mailbox(void **)
{
    struct gossip_mailbox *mailbox;
    struct gossip_result result;
    struct gossip_post *post;

    assert_int_equal(gossip_mailbox_open(nullptr, &mailbox), GOSSIP_OK);
    assert_int_equal(gossip_mailbox_post(mailbox, "a", 1, nullptr), GOSSIP_OK);
    assert_int_equal(gossip_mailbox_post_with(mailbox, &put, nullptr), GOSSIP_OK);
    assert_int_equal(gossip_mailbox_post(mailbox, "b", 1, &post), GOSSIP_OK);
    assert_int_equal(gossip_mailbox_submit(mailbox, &put, nullptr), GOSSIP_OK);
    gossip_mailbox_take(mailbox, node);
    assert_int_equal(gossip_run(node), GOSSIP_OK);
    while (gossip_result_pop(node, &result) == 1)
        assert_int_equal(gossip_mailbox_answer(mailbox, &result), 1);
    assert_int_equal(gossip_last_delivery(node), 4);
    assert_int_equal(gossip_post_wait(post, 0, nullptr), 1);
    assert_yields(gossip_mailbox_result_pop(mailbox, nullptr, nullptr), 1);
    gossip_post_destroy(post);
    gossip_mailbox_stop(mailbox, GOSSIP_ERR_STOPPED);
    gossip_mailbox_close(mailbox);
}

static int read_file(void *file, void *buffer, size_t size)
{
    return (int)fread(buffer, 1, size, file);
}

static FILE *rewound(FILE *file)
{
    assert_int_equal(fseek(file, 0, SEEK_SET), 0);
    return file;
}

static void test_archives(void **)
{
    struct gossip_export *export;
    FILE *file = fopen("archive", "w+");
    const uint8_t *bytes;
    size_t size;

    write_three();
    assert_int_equal(gossip_export_open(node, -1, &export), GOSSIP_OK);
    assert_int_equal(gossip_export_next(export, nullptr, nullptr), 1);
    gossip_export_close(export);
    assert_int_equal(gossip_export_open(node, -1, &export), GOSSIP_OK);
    assert(file != nullptr);
    while (gossip_export_next(export, &bytes, &size) == 1)
        assert_int_equal(fwrite(bytes, 1, size, file), size);
    gossip_export_close(export);
    assert_int_equal(gossip_archive_check(read_file, rewound(file), nullptr), GOSSIP_OK);
    assert_int_equal(gossip_archive_check_floor(read_file, rewound(file), nullptr, nullptr),
                     GOSSIP_OK);
    assert_int_equal(gossip_import(node, read_file, rewound(file), nullptr, nullptr), GOSSIP_OK);
    assert_int_equal(
        gossip_import_floor(node, read_file, rewound(file), false, nullptr, nullptr, nullptr),
        GOSSIP_OK);
    assert_int_equal(gossip_archive_check(read_file, file, nullptr),
                     GOSSIP_ERR_DAMAGED); /* Empty. */
    fclose(file);
}

static int salvage(void *, gossip_record_visit *visit, void *visit_context)
{
    return gossip_sqlite_salvage("old.db", visit, visit_context, nullptr);
}

static void test_recovery(void **)
{
    struct gossip_floor_recovery floor = {.size = sizeof(floor)};
    struct gossip_store *store;

    write_three();
    for (int with_floor = 0; with_floor < 2; with_floor++) {
        close_node();
        assert_int_equal(rename("a/store.db", "old.db"), 0);
        assert_int_equal(gossip_store_remove("a/store.db", nullptr, 99), GOSSIP_OK);
        assert_int_equal(
            gossip_sqlite_open("a/store.db", GOSSIP_SQLITE_CREATE, nullptr, 99, &store), 0);
        gossip_store_close(store);
        open_node();
        assert_int_equal(
            with_floor
                ? gossip_recover_floor(node, salvage, nullptr, nullptr, nullptr, nullptr, &floor)
                : gossip_recover(node, salvage, nullptr, nullptr, nullptr, nullptr),
            GOSSIP_OK);
        assert_int_equal(gossip_last_delivery(node), 3);
    }
}

static void test_server(void **)
{
    char dir[] = "--dir=a", listen[] = "--listen=127.0.0.1:0", log[] = "--log-fd=none";
    char *options[] = {dir, listen, log, nullptr};
    struct gossip_server *server;

    close_node();
    assert_int_equal(gossip_server_check(options, nullptr, 99), GOSSIP_OK);
    assert_int_equal(gossip_server_open(options + 1, nullptr, 99, &server), GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_server_open(options, nullptr, 99, &server), GOSSIP_OK);
    assert_int_equal(gossip_server_ask(server, "GET /v1/status", true, nullptr), 200);
    gossip_server_close(server);
}

static void test_refusals_without_explanations(void **)
{
    const struct gossip_new_node nameless = {.size = sizeof(nameless)};
    struct gossip_transport *transport;
    struct gossip_identity *identity;
    struct gossip_vclock clock = {};
    struct gossip_directory *other;
    struct gossip_cluster *cluster;
    struct gossip_address address;
    struct gossip_store *store;

    assert_int_equal(gossip_directory_create("b", &nameless, nullptr, 99), GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_directory_open("b", nullptr, nullptr, 99, &other),
                     GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(gossip_sqlite_open("b", GOSSIP_SQLITE_OPEN, nullptr, 99, &store),
                     GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(gossip_file_open("b", GOSSIP_FILE_OPEN, nullptr, 99, &store),
                     GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(gossip_store_remove("a/store.db", nullptr, 99), GOSSIP_ERR_LOCKED);
    assert_int_equal(gossip_udp_open("", nullptr, 99, &transport), GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_udp_resolve("", &address, 1, nullptr, 99), GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_cluster_from_text("?", 1, &cluster, nullptr), GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_identity_from_text("?", 1, &identity, nullptr), GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_vclock_from_text(&clock, "?", 1, gossip_author_find, node, nullptr),
                     GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_vclock_from_json(&clock, "?", 1, gossip_author_find, node, nullptr),
                     GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_vclock_increment(&clock, 0, nullptr), GOSSIP_OK);
    gossip_vclock_clear(&clock);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_writes, enter, leave),
        cmocka_unit_test_setup_teardown(test_reads, enter, leave),
        cmocka_unit_test_setup_teardown(test_mailbox, enter, leave),
        cmocka_unit_test_setup_teardown(test_archives, enter, leave),
        cmocka_unit_test_setup_teardown(test_recovery, enter, leave),
        cmocka_unit_test_setup_teardown(test_server, enter, leave),
        cmocka_unit_test_setup_teardown(test_refusals_without_explanations, enter, leave),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
