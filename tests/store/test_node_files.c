/*
 * A node's exports and key files, and other processes at its store. Each case tests one condition.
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

#include "gossip/directory.h"
#include "gossip/library/node_status.h"
#include "gossip/library/service.h"
#include "store/base/files.h"
#include "store/base/lock.h"
#include "store/base/node_files.h"
#include "store/virtual/virtual_disk.h"
#include "tests/store/files_fixture.h"
#include "tests/support/scratch.h"

static struct gossip_table *table;
static struct explanation explanation;
static struct explanation explanation;

static int count_record(void *context, const struct gossip_record *)
{
    ++*(unsigned *)context;
    return 0;
}

static bool child_is_refused(void)
{
    unsigned count = 0;
    struct gossip_usage usage;
    const int errors[] = {
        save_event(1),
        store->ops->load(store, count_record, &count),
        store->ops->read(store, 0, 1, 1, count_record, &count),
        store->ops->follow(store, 0, count_record, &count),
        store->ops->has(store, 0, 1),
        store->ops->find_once(store, (uint8_t[GOSSIP_ONCE_HASH_SIZE]){}, count_record, &count),
        table->ops->scan(table, 1, (const uint8_t *)"", 0, count_entry, &count),
        table->ops->measure(table, &usage),
        table->ops->shrink(table),
    };

    gossip_store_close(store);
    for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++) {
        if (errors[i] != GOSSIP_ERR_CHILD)
            return false;
    }
    return true;
}

static void test_child_leaves_the_store_alone(void **)
{
    uint64_t reserve;
    uint64_t size;
    pid_t child;
    int status;

    assert_int_equal(gossip_sqlite_open("node.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &store),
                     GOSSIP_OK);
    table = gossip_store_table(store);
    table->ops->limit(table, 0);
    assert_int_equal(save_event(BODY), GOSSIP_OK);
    reserve = size_of("node.db.reserve");
    size = size_of("node.db");
    assert_true(reserve >= 256 * KIB);
    child = fork();
    if (child == 0)
        _exit(!child_is_refused());
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_int_equal(size_of("node.db.reserve"), reserve);
    assert_int_equal(size_of("node.db"), size);
}

static void make_file(const char *path, const char *text, mode_t mode)
{
    int file = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);

    assert_int_equal(write(file, text, strlen(text)), strlen(text));
    assert_int_equal(fchmod(file, mode), 0);
    close(file);
}

/* A lock of another descriptor stands for one of another process. */
static void test_pin_notices_a_reader(void **)
{
    static const off_t bytes[] = {0x40000000, 0x40000001, 0x40000000 + 511};
    int pin;

    make_file("node.db", "", 0600);
    for (size_t i = 0; i < sizeof(bytes) / sizeof(bytes[0]); i++) {
        struct flock lock = {.l_type = F_RDLCK, .l_start = bytes[i], .l_len = 1};
        int reader = open("node.db", O_RDONLY);

        assert_int_equal(fcntl(reader, F_OFD_SETLK, &lock), 0);
        assert_int_equal(lock_pin("node.db", &pin, &explanation), GOSSIP_ERR_LOCKED);
        close(reader);
    }
    assert_int_equal(lock_pin("none", &pin, &explanation), GOSSIP_ERR_NOT_FOUND);
}

static struct gossip_saver *begin_export(void)
{
    struct gossip_saver *saver;

    assert_int_equal(gossip_saver_open(".", &saver), GOSSIP_OK);
    assert_int_equal(saver->ops->write(saver, (const uint8_t *)"all", 3), GOSSIP_OK);
    return saver;
}

static uint64_t measure_exports(struct gossip_saver *saver)
{
    uint64_t bytes;

    assert_int_equal(saver->ops->measure(saver, &bytes), GOSSIP_OK);
    return bytes;
}

static void test_export_replaces_no_file(void **)
{
    struct gossip_saver *savers[3];
    const char *names[3];
    uint64_t bytes;

    make_file("store.db", "precious", 0600);
    assert_int_equal(symlink("store.db", "before-floor.part"), 0);
    for (size_t i = 0; i < 3; i++) {
        savers[i] = begin_export();
        assert_int_equal(savers[i]->ops->finish(savers[i], &names[i]), GOSSIP_OK);
        assert_int_equal(size_of(names[i]), 3);
        for (size_t j = 0; j < i; j++)
            assert_string_not_equal(names[i], names[j]);
    }
    assert_int_equal(size_of("store.db"), strlen("precious"));

    /* Only in a node's directory do other files count, and there the store counts itself. */
    bytes = measure_exports(savers[0]);
    make_file("store.db.old", "x", 0600);
    assert_true(bytes > 0 && measure_exports(savers[0]) == bytes);
    make_file(DIRECTORY_KEY, "", 0600);
    bytes = measure_exports(savers[0]);
    assert_int_equal(unlink("store.db"), 0);
    assert_int_equal(measure_exports(savers[0]), bytes);
    assert_int_equal(unlink("store.db.old"), 0);
    assert_true(measure_exports(savers[0]) < bytes);
    for (size_t i = 0; i < 3; i++)
        gossip_saver_close(savers[i]);
}

static void test_export_that_is_not_durable_is_an_error(void **)
{
    static const uint8_t many[BODY];

    for (unsigned fault = 0; fault < 5; fault++) {
        struct gossip_saver *saver = begin_export();
        rlim_t before = limit_files(fault < 2 ? 1 : LIMIT);
        const char *name;
        int error;

        failing_sync = fault == 2 ? 1 : fault == 4 ? 2 : 0;
        if (fault == 3)
            unlink("before-floor.part");
        error = fault < 2 ? saver->ops->write(saver, many, fault == 0 ? sizeof(many) : 1)
                          : saver->ops->finish(saver, &name);
        limit_files(before);
        assert_true(error < 0);
        saver->ops->discard(saver);
        assert_int_equal(measure_exports(saver) > 0, fault == 4);
        gossip_saver_close(saver);
    }
}

static void make_keys(void)
{
    char text[GOSSIP_IDENTITY_TEXT_MAX];
    struct gossip_identity *identity;
    struct gossip_cluster *cluster;

    assert_int_equal(gossip_cluster_create(gossip_system_time(), &cluster), GOSSIP_OK);
    assert_int_equal(gossip_identity_create(cluster, "a", 0, gossip_system_time(), &identity),
                     GOSSIP_OK);
    gossip_cluster_to_text(cluster, text);
    make_file("key", text, 0600);
    gossip_identity_to_text(identity, text);
    make_file(DIRECTORY_KEY, text, 0600);
    gossip_identity_destroy(identity);
    gossip_cluster_destroy(cluster);
}

static int read_key(const char *path, bool is_given)
{
    struct gossip_cluster *cluster = nullptr;
    int error = node_files_cluster(path, is_given, &explanation, &cluster);

    gossip_cluster_destroy(cluster);
    return error;
}

static void test_key_that_others_can_use_is_refused(void **)
{
    static const mode_t modes[] = {0640, 0620, 0610, 0604, 0602, 0601, 0444, 0460, 0540};

    make_keys();
    for (size_t i = 0; i < sizeof(modes) / sizeof(modes[0]); i++) {
        assert_int_equal(chmod("key", modes[i]), 0);
        assert_int_equal(read_key("key", true), GOSSIP_ERR_PERMISSION);
    }
    assert_int_equal(chmod("key", 0440), 0);
    assert_int_equal(read_key("key", true), GOSSIP_OK);
    assert_int_equal(read_key("key", false), GOSSIP_ERR_PERMISSION);
    assert_int_equal(read_key("-", false), GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(mkfifo("pipe", 0600), 0);
    assert_int_equal(read_key("pipe", false), GOSSIP_ERR_INVALID);
    assert_non_null(strstr(explanation.text, "is not a file"));
    assert_int_equal(read_key(".", true), GOSSIP_ERR_INVALID);
}

static void test_root_follows_only_harmless_links(void **)
{
    static const char *const names[] = {"cluster.key", "cluster.key.next", "store.db", "clock.json",
                                        "api.sock",    "invitations",      "inviter",  "node.key"};

    make_keys();
    if (geteuid() != 0 || chown("key", USER, USER) < 0)
        skip(); /* Only root can give files away. */
    assert_int_equal(unlink(DIRECTORY_KEY), 0);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        assert_int_equal(symlink("key", names[i]), 0);
        assert_int_equal(chown("key", USER, USER), 0);
        assert_int_equal(read_key(names[i], true), GOSSIP_OK);
        assert_int_equal(lchown(names[i], USER, USER), 0);
        assert_int_equal(read_key(names[i], true), GOSSIP_OK);
        assert_int_equal(chown("key", USER + 1, USER), 0);
        assert_int_equal(read_key(names[i], true), GOSSIP_ERR_PERMISSION);
        if (i == 0)
            make_file("store.db", "", 0600); /* A harmless file after the link hides nothing. */
        assert_int_equal(node_files_open(".", "", &explanation), GOSSIP_ERR_PERMISSION);
        unlink("store.db");
        unlink(names[i]);
    }
}

static void test_directory_brings_saver_and_twin(void **)
{
    const struct gossip_options *options;
    struct gossip_directory *directory;

    make_keys();
    assert_int_equal(gossip_directory_open(".", nullptr, nullptr, 0, &directory),
                     GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(gossip_sqlite_open(DIRECTORY_STORE, GOSSIP_SQLITE_CREATE, nullptr, 0, &store),
                     GOSSIP_OK);
    gossip_store_close(store);
    store = nullptr;
    assert_int_equal(gossip_directory_open(".", nullptr, nullptr, 0, &directory), GOSSIP_OK);
    options = &gossip_directory_node(directory)->options;
    assert_non_null(options->saver);
    assert_true(node_status(gossip_directory_node(directory)).is_restorable);
    gossip_directory_close(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_child_leaves_the_store_alone, enter, leave),
        cmocka_unit_test_setup_teardown(test_pin_notices_a_reader, enter, leave),
        cmocka_unit_test_setup_teardown(test_export_replaces_no_file, enter, leave),
        cmocka_unit_test_setup_teardown(test_export_that_is_not_durable_is_an_error, enter, leave),
        cmocka_unit_test_setup_teardown(test_key_that_others_can_use_is_refused, enter, leave),
        cmocka_unit_test_setup_teardown(test_root_follows_only_harmless_links, enter, leave),
        cmocka_unit_test_setup_teardown(test_directory_brings_saver_and_twin, enter, leave),
    };

    virtual_disk_install(1);
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
