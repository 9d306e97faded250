/* The twin in /dev/shm: whose files it trusts, and which ones it removes. */
#include "store/base/twin_file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "gossip/base/bytes.h"

constexpr int OTHER_USER = 65534;

static struct gossip_author_record author;
static struct twin *twin;
static char path[96];

static const char *path_for(uid_t user)
{
    snprintf(path, sizeof(path), TWIN_FOLDER "/gossip-%u-%016" PRIx64 "-%016" PRIx64,
             (unsigned)user, get_fixed(author.key, 8), get_fixed(author.epoch, 8));
    return path;
}

static int set_up(void **)
{
    twin = twin_file_create((struct owner){});
    return twin == nullptr || getrandom(author.key, sizeof(author.key), 0) < 0;
}

static int tear_down(void **)
{
    twin->ops->close(twin);
    twin_file_remove(author.key);
    return 0;
}

static bool write_seq(uint64_t seq)
{
    return twin->ops->write(twin, &author, (struct twin_range){seq, seq + 1});
}

/* 0: there is no twin. */
static uint64_t read_seq()
{
    struct twin_range range;

    if (!twin->ops->read(twin, &author, &range))
        return 0;
    assert_int_equal(range.most, range.least + 1);
    return range.least;
}

static void restart(struct owner owner)
{
    twin->ops->close(twin);
    twin = twin_file_create(owner);
    assert_non_null(twin);
}

static void test_it_outlives_the_process_and_ends_with_its_epoch(void **)
{
    assert_int_equal(read_seq(), 0);
    assert_true(write_seq(7));
    restart((struct owner){});
    assert_int_equal(read_seq(), 7);
    assert_true(write_seq(8));
    author.epoch[0] ^= 1;
    assert_true(write_seq(1));
    author.epoch[0] ^= 1;
    assert_int_equal(read_seq(), 0);
}

static void test_only_an_own_plain_file_counts(void **)
{
    enum { OPEN_TO_OTHERS, SHORT, SYMBOLIC_LINK, HARD_LINK, PIPE, FOREIGN, CASES };
    char other[sizeof(path) + 1];

    snprintf(other, sizeof(other), "%s+", path_for(geteuid()));
    for (int why = 0; why < (geteuid() == 0 ? CASES : FOREIGN); why++) {
        assert_true(write_seq(7));
        restart((struct owner){});
        if (why == SYMBOLIC_LINK || why == PIPE)
            assert_int_equal(rename(path, other), 0);
        assert_int_equal(why == OPEN_TO_OTHERS  ? chmod(path, 0660)
                         : why == SHORT         ? truncate(path, 15)
                         : why == SYMBOLIC_LINK ? symlink(other, path)
                         : why == HARD_LINK     ? link(path, other)
                         : why == PIPE          ? mkfifo(path, 0600)
                                                : chown(path, OTHER_USER, OTHER_USER),
                         0);
        assert_int_equal(read_seq(), 0);
        assert_true(write_seq(8) || write_seq(8)); /* The first try clears the way. */
        assert_int_equal(read_seq(), 8);
        unlink(other);
    }
}

static void test_root_gives_it_to_the_owner_of_the_store(void **)
{
    struct stat status;

    if (geteuid() != 0)
        skip();
    restart((struct owner){.is_known = true, .user = OTHER_USER, .group = OTHER_USER});
    assert_true(write_seq(7));
    assert_int_equal(stat(path_for(OTHER_USER), &status), 0);
    assert_int_equal(status.st_uid, OTHER_USER);
    assert_int_equal(unlink(path), 0);
}

/* Under a user of its own, so that it sweeps no twin of another test. */
static void test_stale_twins_are_swept(void **)
{
    constexpr int STALE = 400;
    constexpr int KEPT = 256;
    const struct owner owner = {.is_known = true, .user = 100000 + (uid_t)getpid()};
    const struct timespec long_ago[2] = {};
    struct twin *running;
    unsigned left = 0;

    if (geteuid() != 0)
        skip();
    running = twin_file_create(owner);
    for (uint64_t i = 0; i <= STALE; i++) {
        restart(owner);
        put_fixed(author.epoch, i, 8);
        assert_true(i == 0 ? running->ops->write(running, &author, (struct twin_range){})
                           : write_seq(7));
        assert_int_equal(utimensat(AT_FDCWD, path_for(owner.user), long_ago, 0), 0);
    }
    for (uint64_t i = 0; i <= STALE; i++) {
        put_fixed(author.epoch, i, 8);
        left += unlink(path_for(owner.user)) == 0;
        assert_true(left > 0);
    }
    assert_in_range(left, KEPT, KEPT + 2);
    running->ops->close(running);
}

int main()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_it_outlives_the_process_and_ends_with_its_epoch,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_only_an_own_plain_file_counts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_root_gives_it_to_the_owner_of_the_store, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_stale_twins_are_swept, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
