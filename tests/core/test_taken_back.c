/*
 * The values that a cut takes back. Each case tests one condition, in a halted world (halted.h).
 */
#include "tests/core/halted.h"

#include <stdio.h>

#include "gossip/members/taken_back.h"

constexpr int NAMED_MAX = 4096;

GUARD(cut_names_each_value_that_it_takes_back)
{
    static const char *const keys[] = {"a", "b", "c", nullptr, "d", "e"};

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
    OK(taken_back_finish(n1));
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), 3);
    prove_fork(n1, n2, 3);
    OK(taken_back_finish(n1));
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), 4);
    assert_string_equal(n1->batch.texts[n1->batch.notice_count - 1], "b");
    assert_int_equal(n1->stats.contested, 5);
}

GUARD(cut_counts_the_values_that_it_cannot_name)
{
    halt(1);
    for (size_t i = 0; i < NAMED_MAX + 2; i++)
        OK(try_publish(n1, &(struct publish_terms){.key = "a"}, 1));
    commit(n1);
    prove_fork(n1, n1, 2);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), NAMED_MAX + 1);
    assert_int_equal(n1->batch.notices[n1->batch.notice_count - 1].number, 2);
}

/* A stop after the batch must lose no name, and one cut must not use up the lines of another. */
GUARD(batch_names_the_kept_values_of_each_of_its_cuts)
{
    struct gossip_effects effects;
    uint64_t counted = 0;
    size_t named_of_n2 = 0;

    halt(2);
    put(n2, "z");
    carry(n2, n1, MESSAGE_PART);
    for (unsigned i = 0; i < NAMED_MAX + 2; i++) {
        struct publish_terms terms = {};

        snprintf(terms.key, sizeof(terms.key), "%05u", i);
        OK(try_publish(n1, &terms, i == 0 ? 30000 : 1)); /* The first has several chunks. */
    }
    prune_all_but(n1, 0);
    prove_fork(n1, n1, 2);
    prove_fork(n1, n2, 2);
    OK(gossip_node_take(n1, &effects));
    for (size_t i = 0; i < effects.notice_count; i++) {
        const struct gossip_notice *notice = &effects.notices[i];

        if (notice->kind != GOSSIP_NOTICE_TAKEN_BACK)
            continue;
        if (notice->dot.author == author_of(n1, n2)->stored.number)
            named_of_n2 += effects.texts[i] != nullptr;
        else
            counted += notice->number;
    }
    assert_int_equal(named_of_n2, 1);
    assert_int_equal(counted, 2);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), NAMED_MAX + 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(cut_names_each_value_that_it_takes_back),
        GUARD_TEST(cut_counts_the_values_that_it_cannot_name),
        GUARD_TEST(batch_names_the_kept_values_of_each_of_its_cuts),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
