#include "gossip/state/keepalive.h"
#include "gossip/state/peers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/base/bytes.h"
#include "gossip/state/rtt.h"
#include "gossip/sync/contact/dialer.h"
#include "tests/support/property.h"

static struct gossip_address address(unsigned number)
{
    struct gossip_address address = {.port = (uint16_t)(number + 1)};

    address.ip[15] = 1;
    return address;
}

/* The table is full: what was only heard of and has kept silent gives way, and nothing else. */
static void test_full_table(void **)
{
    struct peers peers = {};
    struct gossip_address next = address(TARGETS_MAX);
    struct target *target;

    for (unsigned i = 0; i < TARGETS_MAX; i++) {
        struct gossip_address known = address(i);

        assert_int_equal(targets_add(&peers, &known, NO_PEER, 0, 1000, &target), GOSSIP_OK);
        assert_true(address_equal(&target->address, &known));
        target->kept = i == 3;
        target->configured = i == 5;
    }
    targets_make_room(&peers);
    assert_int_equal(targets_add(&peers, &next, NO_PEER, 0, 1000, &target), GOSSIP_ERR_LIMIT);
    peers.targets[3].tries = 100;
    peers.targets[5].tries = 100;
    targets_make_room(&peers);
    assert_int_equal(targets_add(&peers, &next, NO_PEER, 0, 1000, &target), GOSSIP_ERR_LIMIT);
    peers.targets[7].tries = 1;
    peers.targets[9].tries = 2;
    assert_int_equal(targets_add(&peers, &next, NO_PEER, 0, 1000, &target), GOSSIP_ERR_LIMIT);
    targets_make_room(&peers);
    assert_int_equal(targets_add(&peers, &next, NO_PEER, 0, 1000, &target), GOSSIP_OK);
    assert_true(address_equal(&target->address, &next));
    assert_int_equal(peers.target_count, TARGETS_MAX);
    next = address(9);
    assert_null(targets_find(&peers, &next));
    next = address(7);
    assert_non_null(targets_find(&peers, &next));
    /* What is there already needs no room. */
    assert_int_equal(targets_add(&peers, &next, NO_PEER, 0, 1000, &target), GOSSIP_OK);
    assert_int_equal(target->tries, 1);
    peers_clear(&peers);
}

/* Names have moved: other addresses are tried for ever, at once. */
static void test_configure(void **)
{
    struct peers peers = {};
    struct gossip_address given[] = {address(1), address(2), address(2)};
    struct gossip_address later[] = {address(2), address(3)};
    struct gossip_address many[TARGETS_MAX + 1];
    struct target *target;

    assert_int_equal(dialer_configure(&peers, given, 3, 5, 1000), GOSSIP_OK);
    assert_int_equal(peers.target_count, 2);
    targets_find(&peers, &given[1])->due_ms = 70000;
    targets_find(&peers, &given[0])->tries = 100;
    assert_int_equal(dialer_configure(&peers, later, 2, 10, 1000), GOSSIP_OK);
    assert_int_equal(peers.target_count, 3);
    for (size_t i = 0; i < 2; i++) {
        target = targets_find(&peers, &later[i]);
        assert_true(target->configured && target->due_ms == 10);
        assert_false(target_rests(&peers, target));
    }
    target = targets_find(&peers, &given[0]); /* It is given up after some more hellos. */
    assert_true(!target->configured && target->tries == 0);

    /* What was only heard of gives way, and what a peer was last heard at does not. */
    target->kept = true;
    for (unsigned i = 0; i <= TARGETS_MAX; i++)
        many[i] = address(10 + i);
    assert_int_equal(dialer_configure(&peers, many, TARGETS_MAX + 1, 20, 1000), GOSSIP_ERR_LIMIT);
    assert_int_equal(dialer_configure(&peers, many, TARGETS_MAX, 20, 1000), GOSSIP_ERR_LIMIT);
    assert_true(targets_find(&peers, &later[0])->configured);
    assert_int_equal(dialer_configure(&peers, many, TARGETS_MAX - 1, 20, 1000), GOSSIP_OK);
    assert_int_equal(peers.target_count, TARGETS_MAX);
    assert_non_null(targets_find(&peers, &given[0]));
    assert_null(targets_find(&peers, &later[0]));
    assert_int_equal(dialer_configure(&peers, nullptr, 0, 30, 1000), GOSSIP_OK);
    assert_false(targets_find(&peers, &many[0])->configured);
    peers_clear(&peers);
}

/* Patience follows the slowest answer at once, and comes back from it slowly. */
static void test_patience(void **)
{
    struct peer peer = {.rtt_ms = RTT_UNKNOWN_MS};

    assert_int_equal(peer_patience(&peer), 1000);
    peer_note_rtt(&peer, 10000);
    assert_int_equal(peer_patience(&peer), 20200);
    peer_note_rtt(&peer, 100000);
    assert_int_equal(peer_patience(&peer), PATIENCE_MAX_MS);
    for (unsigned i = 0; i < 100; i++)
        peer_note_rtt(&peer, 1);
    assert_in_range(peer_patience(&peer), 200, 210);
}

/* The shortest round trip follows a route that has become longer, but not a passing queue. */
static void test_shortest_trip_ages(void **)
{
    struct peer peer = {.rtt_ms = 100, .near_ms = 100, .least_ms = 100};
    uint64_t now_ms = 0;

    for (; now_ms < 600000; now_ms += 1000) {
        peers_note_answer(nullptr, &peer, now_ms, now_ms + (now_ms % 50000 == 0 ? 3 : 60));
        assert_int_equal(peer.least_ms, 3);
    }
    for (; now_ms < 730000; now_ms += 1000)
        peers_note_answer(nullptr, &peer, now_ms, now_ms + 60);
    assert_int_equal(peer.least_ms, 60);
}

/* A thousand peers are found by node id and by key, those that are not there are not, and what is
 * due for one is found among all. */
static void test_found(void **)
{
    constexpr int MANY = 1000;
    uint64_t seed = random_start();
    struct peers peers = {};
    struct certificate certificates[MANY] = {};
    uint32_t number;

    for (uint32_t i = 0; i < MANY; i++) {
        put_fixed(certificates[i].node, random_next(&seed), 8);
        put_fixed(certificates[i].key, random_next(&seed), 8);
        assert_int_equal(peers_find_node(&peers, certificates[i].node), NO_PEER);
        assert_int_equal(peers_find_key(&peers, certificates[i].key), NO_PEER);
        assert_int_equal(peers_add(&peers, &certificates[i], &number), GOSSIP_OK);
        assert_int_equal(number, i);
        assert_int_equal(peers_next_due(&peers, 0, 0), i); /* Nobody knows yet what is due. */
        deadlines_set(&peers.due, i, 10 + i);
    }
    for (uint32_t i = 0; i < MANY; i++) {
        assert_int_equal(peers_find_node(&peers, certificates[i].node), i);
        assert_int_equal(peers_find_key(&peers, certificates[i].key), i);
        assert_int_equal(peers.by_key[peers_place_of_key(&peers, certificates[i].key)], i);
    }
    assert_int_equal(peers_next_due(&peers, 0, 9), NO_PEER);
    peer_stir(&peers, peers.items[700]);
    assert_int_equal(peers_next_due(&peers, 0, 9), 700);
    assert_int_equal(peers_next_due(&peers, 701, 9), NO_PEER);
    peers_stir(&peers);
    for (uint32_t i = 0; i < MANY; i++)
        assert_int_equal(peers_next_due(&peers, i, 0), i);
    peers_clear(&peers);
}

/* A peer fell silent after a long pause, and speaks again by itself: a firewall was in the way,
 * unless another peer fell silent at about the same time. */
static void test_firewall(void **)
{
    constexpr int SILENT_MS = 10 * 3600000;
    constexpr int MINUTE_MS = 60000;
    static const struct {
        uint64_t other_silent_ms; /* 0: never. */
        uint64_t quiet_ms;
        uint64_t keep_ms;
    } cases[] = {
        {0, 2 * MINUTE_MS, KEEP_FIRST_MS},
        {0, KEEP_LEAST_MS - 1, 0},
        {SILENT_MS - 3 * MINUTE_MS, 2 * MINUTE_MS, KEEP_FIRST_MS},
        {SILENT_MS - MINUTE_MS, 2 * MINUTE_MS, 0},
        {SILENT_MS, 2 * MINUTE_MS, 0},
        {SILENT_MS + MINUTE_MS, 2 * MINUTE_MS, 0},
        {SILENT_MS + 3 * MINUTE_MS, 2 * MINUTE_MS, KEEP_FIRST_MS},
        {2 * SILENT_MS, 2 * MINUTE_MS, KEEP_FIRST_MS},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct peers peers = {};
        struct certificate certificates[2] = {{.node = {1}, .key = {1}}, {.node = {2}, .key = {2}}};
        uint32_t number;

        for (size_t j = 0; j < 2; j++)
            assert_int_equal(peers_add(&peers, &certificates[j], &number), GOSSIP_OK);
        peers.items[0]->presence.silent_ms = SILENT_MS;
        peers.items[0]->presence.quiet_ms = cases[i].quiet_ms;
        peers.items[1]->presence.silent_ms = cases[i].other_silent_ms;
        peers_note_firewall(&peers, peers.items[0]);
        if (peers.items[0]->presence.keep_ms != cases[i].keep_ms)
            fail_msg("case %zu: kept open every %u ms", i,
                     (unsigned)peers.items[0]->presence.keep_ms);
        peers_clear(&peers);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_full_table), cmocka_unit_test(test_configure),
        cmocka_unit_test(test_patience),   cmocka_unit_test(test_found),
        cmocka_unit_test(test_firewall),   cmocka_unit_test(test_shortest_trip_ages),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
