/* When a datagram leaves from a spare port. */
#include "transport/spares.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "gossip/gossip.h"
#include "transport/address.h"

constexpr int START_MS = 1000;
constexpr int SECOND_MS = 1000;
constexpr int HOUR_S = 3600;

static struct spares spares;
static struct gossip_address peer;
static uint64_t now_ms;

static int begin(void **)
{
    spares_clear(&spares);
    now_ms = START_MS;
    return address_from_text("203.0.113.1:7001", &peer);
}

static int end(void **)
{
    spares_clear(&spares);
    return 0;
}

static int send_after(uint64_t seconds, bool is_greeting)
{
    now_ms += seconds * SECOND_MS;
    spares_expire(&spares, now_ms);
    return (int)spares_choose(&spares, &peer, is_greeting, 0, now_ms).order;
}

static void get_answer(void)
{
    while (send_after(1, true) == WAY_USUAL)
        assert_true(now_ms < START_MS + HOUR_S * SECOND_MS);
    spares_heard(&spares, &peer, true, now_ms + 1);
}

static void move(void)
{
    get_answer();
    for (int i = 0; i < 3; i++)
        assert_int_equal(send_after(1, false), WAY_USUAL);
    assert_int_equal(send_after(1, false), WAY_SPARE);
}

static void test_tries_are_rare_and_never_end(void **state)
{
    static const uint64_t pauses_s[] = {1, 12, 29, 44, 66};

    for (size_t i = 0; i < sizeof(pauses_s) / sizeof(*pauses_s); i++) {
        uint64_t tried_ms = START_MS + pauses_s[i] * SECOND_MS;

        begin(state);
        while (now_ms < 24ULL * HOUR_S * SECOND_MS) {
            int way = send_after(pauses_s[i], true);

            assert_in_range(now_ms - tried_ms, way == WAY_USUAL ? 0 : 10000, 66000);
            assert_int_not_equal(way, WAY_SPARE);
            tried_ms = way == WAY_USUAL ? tried_ms : now_ms;
        }
    }
}

static void test_some_addresses_get_no_try(void **)
{
    static const char *const near[] = {"127.0.0.1:7001", "[::1]:7001"};

    for (int i = 0; i < 100; i++) {
        assert_int_equal(send_after(1, false), WAY_USUAL);
        assert_int_equal(spares_choose(&spares, &peer, true, now_ms - 500, now_ms).order,
                         WAY_USUAL);
    }
    for (int i = 0; i < 200; i++) {
        assert_int_equal(address_from_text(near[i / 100], &peer), GOSSIP_OK);
        assert_int_equal(send_after(1, true), WAY_USUAL);
    }
}

/* As a shop greets another behind its NAT, while it hears the office. */
static void test_rare_greetings_get_no_copy(void **)
{
    struct gossip_address office = peer;
    unsigned tries = 0;

    office.port++;
    for (int i = 0; i <= 100; i++) {
        int way;

        spares_heard(&spares, &office, false, now_ms + 1);
        way = send_after(60, true);
        assert_true(way == WAY_USUAL || way == WAY_SPARE);
        tries += way == WAY_SPARE;
    }
    assert_int_equal(tries, 25);
}

static void test_at_most_eight_are_open(void **)
{
    unsigned tries = 0;

    for (int round = 0; round < 2; round++, now_ms += 11ULL * SECOND_MS)
        for (peer.port = 1; peer.port <= 500; peer.port++)
            tries += send_after(0, true) != WAY_USUAL;
    assert_int_equal(tries, SPARES_MAX);
    spares_expire(&spares, now_ms);
    assert_int_equal(spares.busy_count, 0);
}

static void test_an_answer_at_the_usual_port_moves_nobody(void **)
{
    get_answer();
    now_ms++;
    for (int i = 0; i < 50; i++)
        assert_int_equal(send_after(0, false), WAY_USUAL);
    spares_heard(&spares, &peer, false, now_ms);
    assert_int_equal(send_after(5, false), WAY_USUAL);
    assert_int_equal(spares.busy_count, 0);
}

static void test_the_usual_flow_rests_and_is_tried_again(void **)
{
    move();
    for (int second = 1; second <= 300; second++)
        assert_int_equal(send_after(1, false),
                         second % 150 == 0 ? WAY_USUAL_THEN_SPARE : WAY_SPARE);
    spares_heard(&spares, &peer, false, now_ms);
    assert_int_equal(send_after(0, false), WAY_USUAL);
}

static void test_a_dead_spare_port_is_replaced(void **)
{
    move();
    for (int second = 0; second < 10; second++)
        assert_int_equal(send_after(1, true), WAY_SPARE);
    assert_int_equal(send_after(1, true), WAY_SPARE_THEN_USUAL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(test_##name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(tries_are_rare_and_never_end),
        TEST(some_addresses_get_no_try),
        TEST(rare_greetings_get_no_copy),
        TEST(at_most_eight_are_open),
        TEST(an_answer_at_the_usual_port_moves_nobody),
        TEST(the_usual_flow_rests_and_is_tried_again),
        TEST(a_dead_spare_port_is_replaced),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
