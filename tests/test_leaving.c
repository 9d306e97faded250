/*
 * What nodes log of a member that has left.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "tests/story.h"

struct called_silent {
    unsigned left;
    unsigned stopped;
};

static void count_notices(void *context, uint64_t time_ms, const char *line)
{
    struct called_silent *called = context;

    (void)time_ms;
    called->left += strstr(line, "notices: peer-silent n3") != NULL;
    called->stopped += strstr(line, "notices: peer-silent n4") != NULL;
}

/* n3 leaves and stops. n4 only stops, and both other nodes say so. */
static void member_that_has_left_is_not_silent(struct story *story)
{
    struct world *world = story_begin(story, 4);
    struct called_silent called = {0};

    story_meet(world);
    world_set_narrator(world, count_notices, &called);
    assert_true(world_leave(world, 2));
    world_run(world, STORY_MINUTE_MS);
    assert_true(world_has_left(world, 2));
    world_stop(world, 2);
    world_stop(world, 3);
    world_run(world, 10 * STORY_MINUTE_MS);
    assert_int_equal(called.stopped, 2);
    assert_int_equal(called.left, 0);
    world_stop(world, 0);
    world_start(world, 0);
    world_run(world, 10 * STORY_MINUTE_MS);
    assert_int_equal(called.left, 0);
    story_end(story);
}

LONG_STORY(member_that_has_left_is_not_silent, 3)

int main(void)
{
    const struct CMUnitTest tests[] = {STORY_TEST(member_that_has_left_is_not_silent)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
