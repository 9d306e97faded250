#include "transport/sources.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/gossip.h"
#include "transport/address.h"

static struct gossip_address peer_number(unsigned number)
{
    struct gossip_address address;

    assert_int_equal(address_from_text("10.0.0.0:7001", &address), GOSSIP_OK);
    address.ip[13] = (uint8_t)(number >> 16);
    address.ip[14] = (uint8_t)(number >> 8);
    address.ip[15] = (uint8_t)number;
    return address;
}

static void test_last_heard_counts(void **)
{
    struct sources *sources = sources_create();
    struct gossip_address peer = peer_number(1);
    struct gossip_address other = peer;
    struct source source;

    assert_false(sources_choose(sources, &peer, 0, &source));
    sources_heard(sources, &peer, &(struct source){.socket = 1, .ip = {1}}, 5);
    sources_heard(sources, &peer, &(struct source){.socket = 2, .ip = {2}}, 6);
    assert_true(sources_choose(sources, &peer, 7, &source));
    assert_int_equal(source.socket, 2);
    assert_int_equal(source.ip[0], 2);
    other.port++;
    assert_false(sources_choose(sources, &other, 7, &source));
    sources_forget(sources, &other);
    sources_forget(sources, &peer);
    assert_false(sources_choose(sources, &peer, 8, &source));
    sources_destroy(sources);
}

/* Nothing comes back from a peer for as long as it was sent to: both ways are tried, in turn. */
static void test_doubt(void **)
{
    struct sources *sources = sources_create();
    struct gossip_address peer = peer_number(1);
    struct gossip_address neighbour;
    struct source source;
    int kept = 0;

    sources_heard(sources, &peer, &(struct source){.ip = {1}}, 0);
    /* Quiet for long is no reason to doubt, as long as nothing was sent. */
    assert_true(sources_choose(sources, &peer, 1000000, &source));
    assert_true(sources_choose(sources, &peer, 1009999, &source));
    for (int i = 0; i < 10; i++)
        kept += sources_choose(sources, &peer, 1010000, &source);
    assert_int_equal(kept, 5);
    sources_heard(sources, &peer, &(struct source){.ip = {1}}, 1010001);
    for (int i = 0; i < 10; i++)
        assert_true(sources_choose(sources, &peer, 1010002, &source));

    /* Without its link nobody reaches a link-local peer. */
    assert_int_equal(address_from_text("[fe80::1]:7001", &neighbour), GOSSIP_OK);
    sources_heard(sources, &neighbour, &(struct source){.ip = {1}, .interface = 3}, 0);
    for (int i = 0; i < 10; i++) {
        assert_true(sources_choose(sources, &neighbour, 50000 * (uint64_t)i, &source));
        assert_int_equal(source.interface, 3);
    }
    sources_destroy(sources);
}

/* However many strangers there are, whoever was heard just now is known. */
static void test_bounded(void **)
{
    constexpr int STRANGERS = 100000;
    struct sources *sources = sources_create();
    struct source source;
    unsigned known = 0;

    for (unsigned i = 0; i < STRANGERS; i++) {
        struct gossip_address peer = peer_number(i);

        sources_heard(sources, &peer, &(struct source){.ip = {1}}, i);
        assert_true(sources_choose(sources, &peer, i, &source));
    }
    for (unsigned i = 0; i < STRANGERS; i++) {
        struct gossip_address peer = peer_number(i);
        bool is_known = sources_choose(sources, &peer, STRANGERS, &source);

        known += is_known;
        if (i + 1024 >= STRANGERS)
            assert_true(is_known);
    }
    assert_in_range(known, 1024, 4096);
    sources_destroy(sources);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_last_heard_counts),
        cmocka_unit_test(test_doubt),
        cmocka_unit_test(test_bounded),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
