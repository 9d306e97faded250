/*
 * Many nodes that all write, and near nodes behind NATs. All join the first node.
 */
#include "cmd/server/node/health/problems.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/state/targets.h"
#include "gossip/sync/contact/liveness.h"
#include "tests/support/by_hand.h"

enum { HUB, WRITER, GONE };

static unsigned alarms;

static void count_alarm(void *, uint64_t, const char *line)
{
    alarms += strstr(line, "notices: peer-silent") != nullptr;
}

static struct world *begin_crowd(struct story *story, unsigned nodes, uint32_t latency_ms,
                                 uint32_t nat_ms, const char *settings)
{
    struct world *world =
        story_begin_with(story, nodes, &(struct world_options){.stopped = true, .unchecked = true});
    char lines[128];

    virtual_network_set_default(world_network(world),
                                &(struct virtual_link){.latency_ms = latency_ms});
    snprintf(lines, sizeof(lines), "%sjoin = %s\n", settings, world_name(HUB).text);
    for (unsigned i = 0; i < nodes; i++) {
        world_configure(world, i, i == HUB ? settings : lines);
        if (i != HUB && nat_ms > 0)
            world_set_nat(world, i, nat_ms);
        world_start(world, i);
    }
    for (unsigned i = 0; i < nodes; i++)
        story_tells(world, i, "up");
    world_set_narrator(world, count_alarm, nullptr);
    world_run(world, 6 * (uint64_t)STORY_MINUTE_MS);
    return world;
}

static bool all_know_of_a_death(struct world *world)
{
    return alarms >= world_nodes(world) - 1;
}

static void await_news_of_death(struct world *world, uint64_t ms)
{
    alarms = 0;
    world_kill(world, GONE, VIRTUAL_DAMAGE_NONE);
    assert_true(world_run_until(world, all_know_of_a_death, ms));
}

static struct gossip_node *node_of(struct world *world, unsigned number)
{
    return world_gossip(world, number)->node;
}

static uint64_t count_duplicates(struct world *world)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < world_nodes(world); i++)
        sum += i == GONE || world_state(world, i) != WORLD_UP
                   ? 0
                   : story_stats(world, i).datagrams[GOSSIP_DATAGRAM_DUPLICATE];
    return sum;
}

/* The lists of peers that the running nodes hold. While GONE is down, each of them misses it. */
static unsigned count_lists(struct world *world)
{
    unsigned lists = 0;

    for (unsigned i = 0; i < world_nodes(world); i++) {
        for (size_t k = 0; world_state(world, i) == WORLD_UP && k < world_nodes(world) - 1; k++)
            lists += node_of(world, i)->peers.items[k]->spread.id_count > 0;
    }
    return lists;
}

static void assert_return_is_no_flood(struct world *world)
{
    uint64_t duplicates;
    uint64_t seq;

    assert_true(count_lists(world) >= world_nodes(world));
    world_start(world, GONE);
    world_run(world, 500);
    duplicates = count_duplicates(world);
    seq = story_tells(world, GONE, "back");
    world_run(world, 200);
    for (unsigned i = 0; i < world_nodes(world); i++)
        assert_true(world_state(world, i) != WORLD_UP || story_have(world, i, GONE) >= seq);
    assert_in_range(count_duplicates(world) - duplicates, 0, 2 * world_nodes(world));
}

STORY(few_tell_of_a_death_and_none_passes_the_next_put_on, .stores = IN_MEMORY, .seeds = 2,
      .is_dear = true)
{
    constexpr int NODES = 60;
    struct world *world = begin_crowd(story, NODES, 1, 0, "probe-period = 5s\n");

    await_news_of_death(world, 25 * STORY_SECOND_MS);
    world_run(world, 5 * STORY_SECOND_MS);
    assert_in_range(count_lists(world), 0, 18 * NODES);
    assert_return_is_no_flood(world);
    story_end(story);
}

STORY(cluster_is_large_also_while_many_are_down, .stores = IN_MEMORY, .seeds = 2, .is_dear = true)
{
    constexpr int NODES = 40;
    constexpr int DOWN = 10;
    struct world *world = begin_crowd(story, NODES, 1, 0, "probe-period = 5s\n");

    for (unsigned i = 0; i < DOWN; i++)
        world_kill(world, GONE + i, VIRTUAL_DAMAGE_NONE);
    world_run(world, STORY_MINUTE_MS);
    world_start(world, GONE + 1); /* A return makes the nodes tell their lists anew. */
    world_run(world, STORY_MINUTE_MS);
    assert_return_is_no_flood(world);
    story_end(story);
}

/* After a long partition, one pair meets before the others. The finder passes events on to the
 * peers that have sent it their lists. Among few nodes, it does so even after a restart. */
STORY(first_to_meet_after_a_heal_passes_events_on, .stores = IN_MEMORY, .seeds = 4, .is_dear = true)
{
    constexpr int CUT_OFF = 2;
    bool is_small = story->seed % 2 == 0;
    unsigned rest = is_small ? 8 : 34;
    unsigned finder = rest - 1;
    unsigned writer = rest;
    struct world *world = begin_crowd(story, rest + CUT_OFF, 1, 0, "");
    unsigned served = 0;
    uint64_t seq;

    for (unsigned i = 0; i < rest * CUT_OFF; i++)
        story_unlink(world, i % rest, rest + i / rest);
    seq = story_tells(world, writer, "apart");
    world_run(world, 5 * (uint64_t)STORY_MINUTE_MS);
    if (is_small) {
        world_kill(world, writer, VIRTUAL_DAMAGE_NONE);
        world_start(world, writer);
        world_run(world, STORY_MINUTE_MS);
    }
    story_link(world, finder, writer);
    story_await(world, finder, writer, seq);
    world_run(world, 100);
    for (unsigned i = 0; i < finder; i++)
        served += story_have(world, i, writer) == seq;
    assert_in_range(served, 1, finder);
    story_end(story);
}

/* Many have told that they miss the member, but it lives, and only a list gets its events passed
 * on. */
STORY(last_to_lose_a_living_member_still_tells_its_list, .stores = IN_MEMORY, .seeds = 2,
      .is_dear = true)
{
    constexpr int NODES = 40;
    constexpr int FIRST = 10;
    constexpr int LAST = FIRST + 8;
    struct world *world = begin_crowd(story, NODES, 1, 0, "probe-period = 5s\n");

    for (unsigned i = FIRST; i <= LAST; i++) {
        story_unlink(world, GONE, i);
        /* A write is pushed to only some of the peers, so it may take several. */
        for (unsigned writes = 0;
             peer_with(world_gossip(world, i), key_of(world, GONE))->state == GOSSIP_PEER_ALIVE;
             writes++) {
            assert_in_range(writes, 0, 40);
            story_tells(world, i, "finds the link broken");
            world_run(world, 20 * STORY_SECOND_MS);
        }
        world_run(world, STORY_MINUTE_MS);
    }
    for (unsigned i = LAST + 1; i < NODES; i++)
        assert_int_equal(peer_with(world_gossip(world, i), key_of(world, LAST))->spread.id_count,
                         1);
    story_end(story);
}

/* The hub hears of the death from six others, before it would tell anybody. */
STORY(quiet_gateway_answers_with_its_list, .stores = IN_MEMORY, .seeds = 2, .is_dear = true)
{
    constexpr int NODES = 40;
    struct world *world = begin_crowd(story, NODES, 1, 0, "probe-period = 5s\n");
    struct gossip_node *node = node_of(world, WRITER);

    node->peers.items[peers_find_node(&node->peers, world_identity(world, GONE)->node)]
        ->nat.is_closed = true;
    node_of(world, HUB)->pace.tell_ms = node_of(world, HUB)->now_ms + STORY_HOUR_MS;
    await_news_of_death(world, 30 * STORY_SECOND_MS);
    story_end(story);
}

/* Requests that name authors would add a kilobyte for each peer. */
STORY(newly_met_peer_is_asked_about_no_author, .stores = IN_MEMORY, .seeds = 1, .is_dear = true)
{
    constexpr int NODES = 60;
    constexpr int BYTES_A_PEER = 2500;
    struct world *world = begin_crowd(story, NODES, 1, 0, "");
    struct gossip_node *node;

    world_stop(world, WRITER);
    world_start(world, WRITER);
    story_tells(world, HUB, "so that nobody is in step at once");
    world_run(world, STORY_MINUTE_MS);
    node = node_of(world, WRITER);
    for (size_t i = 0; i < node->peers.count; i++)
        assert_int_not_equal(node->peers.items[i]->holdings.version, 0);
    assert_in_range(story_stats(world, WRITER).bytes_sent / NODES, 1, BYTES_A_PEER);
    story_end(story);
}

/* Small and large events of a site and of the hub arrive at once, although idle paths have closed.
 * More than 32 nodes would use relays. */
STORY(near_nodes_behind_nats, .stores = IN_MEMORY, .seeds = 4, .is_dear = true)
{
    static const char large[8000];
    struct world *world =
        begin_crowd(story, story->seed % 2 ? 8 : 40, story->seed % 4 < 2 ? 2 : 8, 30000, "");

    alarms = 0;
    for (unsigned turn = 0; turn < 4; turn++) {
        world_run(world, 5 * (uint64_t)STORY_MINUTE_MS);
        assert_true(
            world_publish(world, turn % 2 ? HUB : WRITER, large, turn < 2 ? 9 : sizeof(large)));
        world_run(world, STORY_SECOND_MS);
        assert_true(story_agrees(world));
    }
    assert_int_equal(alarms, 0);
    await_news_of_death(world, 40 * STORY_SECOND_MS);
    story_end(story);
}

/* Its members have not chosen that silence, so it does not show that their paths stay open. */
STORY(hub_expects_nats_after_its_own_absence, .stores = IN_MEMORY, .seeds = 2, .is_dear = true)
{
    struct world *world = begin_crowd(story, 40, 2, 30000, "");
    unsigned relays = 0;

    assert_true(node_of(world, HUB)->pace.has_near_nats);
    /* It pushes to all itself, so each relay that it has asked for adds copies. */
    for (size_t i = 0; i < node_of(world, HUB)->peers.count; i++)
        relays += node_of(world, HUB)->peers.items[i]->spread.relay.asked > 0;
    assert_in_range(relays, 0, 24);
    if (story->seed % 2)
        world_pause(world, HUB);
    else
        story_part_all(world);
    world_run(world, 4 * (uint64_t)STORY_MINUTE_MS);
    if (story->seed % 2)
        world_resume(world, HUB);
    else
        world_heal(world);
    world_run(world, 6 * (uint64_t)STORY_MINUTE_MS);
    assert_true(node_of(world, HUB)->pace.has_near_nats);
    story_end(story);
}

STORY(death_on_a_lan_is_no_sign_of_a_nat, .stores = IN_MEMORY, .seeds = 4)
{
    constexpr int NODES = 8;
    struct world *world = begin_crowd(story, NODES, 1, 0, "");
    struct gossip_node *node = node_of(world, WRITER);

    node->peers.items[peers_find_node(&node->peers, world_identity(world, GONE)->node)]
        ->nat.is_closed = true;
    node->nat.has_failed_test = true;
    await_news_of_death(world, STORY_MINUTE_MS);
    world_run(world, 2 * (uint64_t)STORY_MINUTE_MS);
    for (unsigned i = 0; i < NODES; i++)
        assert_true(i == GONE ||
                    !(node_of(world, i)->nat.has_failed_test || node_of(world, i)->pace.is_remote));
    story_end(story);
}

/* As after a catch-up from a slow source, all have asked each other to pass events on. */
STORY(lan_stops_expecting_nats, .stores = IN_MEMORY, .seeds = 2, .is_dear = true)
{
    constexpr int NODES = 36;
    struct world *world = begin_crowd(story, NODES, 1, 0, "");
    struct gossip_node *hub = node_of(world, HUB);
    struct gossip_node *node = node_of(world, WRITER);

    for (size_t i = 0; i < node->peers.count; i++)
        node->peers.items[i]->nat.has_offered = hub->peers.items[i]->nat.has_offered = true;
    story_tells(world, WRITER, "so that it reviews its peers");
    world_run(world, 5 * STORY_SECOND_MS);
    assert_true(node->pace.has_near_nats);
    world_run(world, 20 * (uint64_t)STORY_MINUTE_MS);
    for (unsigned i = 0; i < NODES; i++) {
        assert_false(node_of(world, i)->pace.has_near_nats || node_of(world, i)->pace.is_remote);
        assert_int_equal(liveness_deadline(node_of(world, i)), UINT64_MAX);
    }
    story_end(story);
}

STORY(more_members_than_addresses_are_told, .stores = IN_MEMORY, .seeds = 1)
{
    struct world *world = begin(story, 1);
    struct gossip *gossip = pause_all(world);

    for (uint64_t count = 1; count <= TARGETS_MAX + 1; count++) {
        uint8_t seed[GOSSIP_SEED_SIZE] = {};
        struct gossip_identity *member;
        struct telling telling = {};

        put_fixed(seed, count, 8);
        assert_int_equal(
            identity_make(gossip->node->crypto, world_cluster(world), "m", 0, seed, &member),
            GOSSIP_OK);
        assert_int_equal(
            own_records_take(gossip, member->certificate.bytes, member->certificate.size),
            GOSSIP_OK);
        gossip_identity_destroy(member);
        assert_int_equal(cause_of_members(&(struct subject){.gossip = gossip}, &telling) != nullptr,
                         count > TARGETS_MAX);
        telling_clear(&telling);
    }
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
