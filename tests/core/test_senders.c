#include "gossip/state/senders.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

static struct peer first, second;
static struct peer *items[] = {&first, &second};
static const struct peers peers = {.items = items};

static void test_only_noted_deliveries_have_a_sender(void **)
{
    struct senders senders = {};
    bool is_pulled = false;

    senders_note(&senders, 2, 0, false);
    senders_note(&senders, 4, 0, false);
    senders_note(&senders, 5, 1, false);
    senders_note(&senders, 6, NO_PEER, false);
    assert_null(senders_find(&senders, &peers, 1, &is_pulled));
    assert_ptr_equal(senders_find(&senders, &peers, 2, &is_pulled), &first.address);
    assert_null(senders_find(&senders, &peers, 3, &is_pulled));
    assert_ptr_equal(senders_find(&senders, &peers, 4, &is_pulled), &first.address);
    assert_ptr_equal(senders_find(&senders, &peers, 5, &is_pulled), &second.address);
    assert_null(senders_find(&senders, &peers, 6, &is_pulled));
    assert_null(senders_find(&senders, &peers, 7, &is_pulled));
    senders_note(&senders, 7, 1, false);
    senders_note(&senders, 8, 1, true);
    assert_true(senders_find(&senders, &peers, 8, &is_pulled) && is_pulled);
    assert_true(senders_find(&senders, &peers, 7, &is_pulled) && !is_pulled);
}

static void test_only_changes_of_sender_take_room(void **)
{
    struct senders senders = {};
    bool is_pulled = false;
    uint64_t delivery = 0;

    for (uint32_t i = 0; i < 2 * SENDERS_KEPT; i++)
        senders_note(&senders, ++delivery, 0, false);
    for (uint32_t i = 1; i < SENDERS_KEPT; i++)
        senders_note(&senders, ++delivery, i % 2, false);
    assert_ptr_equal(senders_find(&senders, &peers, 1, &is_pulled), &first.address);
    senders_note(&senders, ++delivery, 0, false);
    assert_null(senders_find(&senders, &peers, 1, &is_pulled));
    assert_ptr_equal(senders_find(&senders, &peers, delivery - 1, &is_pulled), &second.address);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_noted_deliveries_have_a_sender),
        cmocka_unit_test(test_only_changes_of_sender_take_room),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
