#include "gossip/state/senders.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

static struct peer first, second;
static struct peer *items[] = {&first, &second};
static const struct peers peers = {.items = items};

static void test_only_noted_deliveries_have_a_sender(void **state)
{
    struct senders senders = {0};

    (void)state;
    senders_note(&senders, 2, 0);
    senders_note(&senders, 4, 0);
    senders_note(&senders, 5, 1);
    senders_note(&senders, 6, NO_PEER);
    assert_null(senders_find(&senders, &peers, 1));
    assert_ptr_equal(senders_find(&senders, &peers, 2), &first.address);
    assert_null(senders_find(&senders, &peers, 3));
    assert_ptr_equal(senders_find(&senders, &peers, 4), &first.address);
    assert_ptr_equal(senders_find(&senders, &peers, 5), &second.address);
    assert_null(senders_find(&senders, &peers, 6));
    assert_null(senders_find(&senders, &peers, 7));
}

static void test_only_changes_of_sender_take_room(void **state)
{
    struct senders senders = {0};
    uint64_t delivery = 0;

    (void)state;
    for (uint32_t i = 0; i < 2 * SENDERS_KEPT; i++)
        senders_note(&senders, ++delivery, 0);
    for (uint32_t i = 1; i < SENDERS_KEPT; i++)
        senders_note(&senders, ++delivery, i % 2);
    assert_ptr_equal(senders_find(&senders, &peers, 1), &first.address);
    senders_note(&senders, ++delivery, 0);
    assert_null(senders_find(&senders, &peers, 1));
    assert_ptr_equal(senders_find(&senders, &peers, delivery - 1), &second.address);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_noted_deliveries_have_a_sender),
        cmocka_unit_test(test_only_changes_of_sender_take_room),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
