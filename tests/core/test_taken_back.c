/*
 * The values that a cut takes back. Each case tests one condition, in a halted world (halted.h).
 */
#include "tests/core/halted.h"

GUARD(cut_names_each_value_that_it_takes_back)
{
    static const char *const keys[] = {"a", "b", "c", NULL, "d", "e"};

    halt(2);
    put(n1, "x");
    put(n1, "y");
    for (size_t i = 0; i < 6; i++)
        put(n2, keys[i]);
    carry(n2, n1, MESSAGE_PART);
    prune_all_but(n1, 3);
    prove_fork(n1, n2, 8);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), 0);
    prove_fork(n1, n2, 7);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), 1);
    assert_string_equal(n1->batch.texts[n1->batch.notice_count - 1], "e");
    prove_fork(n1, n2, 4);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), 3);
    prove_fork(n1, n2, 3);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), 4);
    assert_string_equal(n1->batch.texts[n1->batch.notice_count - 1], "b");
    assert_int_equal(n1->stats.contested, 5);
}

GUARD(cut_counts_the_values_that_it_cannot_name)
{
    enum { NAMED_MAX = 4096 };

    halt(1);
    for (size_t i = 0; i < NAMED_MAX + 2; i++)
        OK(try_publish(n1, &(struct publish_terms){.key = "a"}, 1));
    commit(n1);
    prove_fork(n1, n1, 2);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), NAMED_MAX + 1);
    assert_int_equal(n1->batch.notices[n1->batch.notice_count - 1].number, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(cut_names_each_value_that_it_takes_back),
        GUARD_TEST(cut_counts_the_values_that_it_cannot_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
