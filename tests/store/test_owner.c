/* Root uses a store of another user's, who shall be able to use it afterwards. */
#include "store/base/owner.h"

#include <dirent.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "gossip/gossip.h"
#include "gossip/store.h"

constexpr int USER = 65534;
constexpr int GROUP = 65533;

static char directory[64];

static int set_up(void **)
{
    snprintf(directory, sizeof(directory), "/tmp/gossip-owner-XXXXXX");
    return mkdtemp(directory) == nullptr;
}

/* Calls visit for each file; directory is left as it is. */
static void for_each(void (*visit)(const char *path))
{
    DIR *entries = opendir(directory);
    const struct dirent *entry;

    assert_non_null(entries);
    while ((entry = readdir(entries)) != nullptr) {
        char path[512];

        snprintf(path, sizeof(path), "%s/%s", directory, entry->d_name);
        if (entry->d_name[0] != '.')
            visit(path);
    }
    closedir(entries);
}

static void remove_file(const char *path)
{
    assert_int_equal(unlink(path), 0);
}

static void give_away(const char *path)
{
    assert_int_equal(chown(path, USER, GROUP), 0);
}

static void require_given(const char *path)
{
    struct stat status;

    assert_int_equal(stat(path, &status), 0);
    if (status.st_uid != USER || status.st_gid != GROUP)
        fail_msg("%s belongs to %u:%u", path, (unsigned)status.st_uid, (unsigned)status.st_gid);
}

static int tear_down(void **)
{
    for_each(remove_file);
    return rmdir(directory);
}

static void save(struct gossip_store *store, uint64_t number)
{
    const struct gossip_record record = {.kind = GOSSIP_RECORD_META,
                                         .as.meta = {.name = "test", .number = number}};

    assert_int_equal(store->ops->save(store, &record, 1), GOSSIP_OK);
}

static int open_sqlite(const char *path, bool create, struct gossip_store **ret_store)
{
    return gossip_sqlite_open(path, create ? GOSSIP_SQLITE_CREATE : GOSSIP_SQLITE_OPEN, nullptr, 0,
                              ret_store);
}

static int open_file(const char *path, bool create, struct gossip_store **ret_store)
{
    return gossip_file_open(path, create ? GOSSIP_FILE_CREATE : GOSSIP_FILE_OPEN, nullptr, 0,
                            ret_store);
}

/* All that root makes beside a store belongs to the store's owner; a new store is root's. */
static void check_store(int (*open_store)(const char *path, bool create,
                                          struct gossip_store **ret_store))
{
    struct gossip_store *store;
    char path[128];
    char lock[160];

    if (geteuid() != 0) {
        print_message("only root can give files away\n");
        skip();
    }
    snprintf(path, sizeof(path), "%s/store", directory);
    snprintf(lock, sizeof(lock), "%s.lock", path);
    assert_int_equal(open_store(path, true, &store), GOSSIP_OK);
    store->ops->close(store);
    for_each(give_away);
    assert_int_equal(unlink(lock), 0);
    assert_int_equal(open_store(path, false, &store), GOSSIP_OK);
    save(store, 1);
    if ((store->ops->abilities & GOSSIP_STORE_SIDE) != 0)
        assert_int_equal(store->ops->write_side(store, &(struct gossip_side){.mark = 1}),
                         GOSSIP_OK);
    if ((store->ops->abilities & GOSSIP_STORE_MARKER) != 0)
        assert_int_equal(store->ops->write_marker(store, &(struct gossip_marker){.crashes = 1}),
                         GOSSIP_OK);
    for_each(require_given);
    save(store, 2);
    store->ops->close(store);
    for_each(require_given);
}

static void test_sqlite(void **)
{
    check_store(open_sqlite);
}

static void test_file(void **)
{
    check_store(open_file);
}

/* A link to something else that somebody has put where a file is to be made is not given away. */
static void test_links(void **)
{
    const struct owner owner = {.is_known = true, .user = USER, .group = GROUP};
    struct stat status;
    char target[128];
    char path[128];
    int file;

    if (geteuid() != 0)
        skip();
    snprintf(target, sizeof(target), "%s/target", directory);
    snprintf(path, sizeof(path), "%s/path", directory);
    file = owner_open(target, O_WRONLY, (struct owner){.is_known = false});
    assert_true(file >= 0);
    close(file);
    assert_int_equal(link(target, path), 0);
    file = owner_open(path, O_WRONLY, owner);
    assert_true(file >= 0);
    close(file);
    assert_int_equal(stat(target, &status), 0);
    assert_int_equal(status.st_uid, 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(symlink(target, path), 0);
    assert_true(owner_open(path, O_WRONLY, owner) < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_sqlite, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_file, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_links, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
