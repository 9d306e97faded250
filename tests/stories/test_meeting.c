/*
 * A crowd that starts together. Signatures take most of its time, so this counts the datagrams that
 * have one.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "gossip/format/datagram.h"

constexpr int NODES = 100;
constexpr int PAIRS = NODES * (NODES - 1) / 2;
constexpr int APART_MS = 10;

static uint64_t sent[DATAGRAM_UPDATE + 1];

static bool count(void *, unsigned, unsigned, const struct gossip_datagram *datagram)
{
    sent[datagram->data[4]]++;
    return false;
}

static bool have_met(struct world *world)
{
    for (unsigned i = NODES; i-- > 0;) {
        struct gossip_peer peer;

        for (size_t j = 0; j < NODES - 1; j++) {
            if (gossip_peer(world_gossip(world, i), j, &peer) < 0 ||
                peer.state != GOSSIP_PEER_ALIVE)
                return false;
        }
    }
    return true;
}

static void test_work_for_each_pair(void **)
{
    struct world *world = world_create(
        &(struct world_options){.seed = 1, .nodes = NODES, .stopped = true, .unchecked = true});
    uint64_t exchanges = 0;

    virtual_network_set_default(world_network(world),
                                &(struct virtual_link){.latency_ms = 5, .jitter_ms = 20});
    world_set_tap(world, count, nullptr);
    for (unsigned i = 0; i < NODES; i++) {
        world_configure(world, i, i == 0 ? "" : "join = n1\n");
        world_start(world, i);
        world_run(world, APART_MS);
    }
    while (!have_met(world) && world_now(world) < STORY_MINUTE_MS)
        world_run(world, 50);
    for (unsigned i = 0; i < NODES; i++)
        exchanges += story_stats(world, i).exchanges;
    print_message("%u ms; for each pair %.2f hellos, %.2f exchanges and %.2f boxes\n",
                  (unsigned)world_now(world), (double)sent[DATAGRAM_HELLO] / PAIRS,
                  (double)exchanges / PAIRS, (double)sent[DATAGRAM_BOX] / PAIRS);
    assert_true(world_now(world) < 2 * STORY_SECOND_MS);
    assert_in_range(sent[DATAGRAM_HELLO], PAIRS, PAIRS * 12 / 10);
    assert_in_range(exchanges, PAIRS, PAIRS * 21 / 10);
    assert_in_range(sent[DATAGRAM_BOX], PAIRS, PAIRS * 22);

    /* An exchange that was put off is made up for. */
    world_run(world, 5 * STORY_SECOND_MS);
    for (unsigned i = 0; i < NODES; i++) {
        struct gossip_peer peer;

        for (size_t j = 0; gossip_peer(world_gossip(world, i), j, &peer) == GOSSIP_OK; j++)
            assert_true(peer.answered > 0);
    }
    world_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {DEAR(test_work_for_each_pair, nullptr, nullptr)};

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
