/*
 * A site behind one line that all its peers share: it pays for each event about once, as a writer
 * and as a reader, and no peer on which it relies can hold events back for long.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/library/service.h"
#include "gossip/members/nat.h"
#include "gossip/state/state.h"
#include "gossip/sync/send/fitness.h"
#include "gossip/sync/send/flow.h"
#include "gossip/sync/send/forward.h"
#include "gossip/sync/send/serve.h"
#include "gossip/sync/send/uplink.h"
#include "tests/campaign/site.h"

constexpr int NODES = 10;
constexpr int SITE = NODES - 1;
constexpr int SEEDS = 3;
constexpr int MEGABYTE = 1000000;

static const struct virtual_access wide;
static const struct virtual_access megabit = {
    .down = 10000 * ACCESS_KBIT, .up = 1000 * ACCESS_KBIT, .queue_ms = ACCESS_QUEUE_MS};

/* For the stories whose figures chance moves. */
static struct story_figure percents, times;

static void note_percent(uint64_t percent)
{
    assert_true(percent >= 95);
    story_note(&percents, percent);
}

static struct world *begin(struct story *story, unsigned nodes, const struct virtual_access *site)
{
    struct world *world =
        story_begin_with(story, nodes, &(struct world_options){.payload_max = MEGABYTE});

    site_connect(world, site, &wide);
    return world;
}

static struct gossip_node *core_of(struct world *world, unsigned node)
{
    return world_gossip(world, node)->node;
}

/* The node behind a peer of the site. */
static unsigned node_of(struct world *world, const struct peer *peer)
{
    assert_non_null(peer);
    return world_find_key(world, peer->certificate.key);
}

static const struct peer *forwarder_of(struct world *world)
{
    return node_forwarder(core_of(world, site_node(world)));
}

static const struct forwarding *forwarding_of(struct world *world)
{
    return &core_of(world, site_node(world))->forwarding;
}

static struct site_figures fill_half(struct world *world, const struct virtual_access *link,
                                     size_t size)
{
    struct site_figures figures =
        site_write(world, &(struct site_writing){size, link->up / 2, 10 * STORY_SECOND_MS,
                                                 10 * STORY_SECOND_MS});

    assert_true(figures.is_done);
    return figures;
}

STORY(narrow_writer_sends_one_copy, .stores = IN_MEMORY, .seeds = SEEDS, .is_dear = true)
{
    for (unsigned i = 0; i < (story_is_short() ? 2 : 4); i++) {
        struct world *world = begin(story, i < 2 ? NODES : 30, &megabit);
        struct site_figures figures = fill_half(world, &megabit, i % 2 == 0 ? 200 : 60000);

        assert_in_range(figures.up_percent + figures.down_percent, 95, 150);
        assert_in_range(figures.median_ms, 1, 1000);
        story_end(story);
    }
}

STORY(writer_on_lte_keeps_up, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin(story, NODES, &access_profiles[ACCESS_LTE]);
    struct site_figures figures = fill_half(world, &access_profiles[ACCESS_LTE], 60000);

    assert_in_range(figures.up_percent + figures.down_percent, 95, 150);
    assert_in_range(figures.median_ms, 1, 500);
    story_end(story);
}

STORY(writer_returns_to_direct_pushes, .stores = IN_MEMORY, .seeds = SEEDS, .is_dear = true)
{
    struct world *world = begin(story, NODES, &megabit);

    /* It writes less. */
    fill_half(world, &megabit, 60000);
    assert_non_null(forwarder_of(world));
    site_write(world, &(struct site_writing){200, 500, 0, 40 * STORY_SECOND_MS});
    assert_null(forwarder_of(world));

    /* Its line gets better. */
    fill_half(world, &megabit, 60000);
    assert_non_null(forwarder_of(world));
    virtual_network_set_access(world_network(world), SITE, &wide);
    site_write(world, &(struct site_writing){6000, megabit.up / 10, 0, 4 * STORY_MINUTE_MS});
    assert_null(forwarder_of(world));
    story_end(story);
}

STORY(wide_writer_pushes_directly, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin(story, NODES, &wide);

    assert_in_range(fill_half(world, &megabit, 60000).longest_ms, 1, 10);
    assert_null(forwarder_of(world));
    story_end(story);
}

/* The first nodes and the site run with --single-copy. The site has chosen its forwarder. */
static struct world *begin_metered(struct story *story, unsigned also_metered)
{
    struct world *world = begin(story, NODES, &access_profiles[ACCESS_BUFFERBLOAT]);

    for (unsigned i = 0; i < NODES; i++) {
        if (i < also_metered || i == SITE)
            core_of(world, i)->options.flags |= GOSSIP_SINGLE_COPY;
        /* What the nodes have told each other is from before they had the option. */
        for (size_t j = 0; j < NODES - 1; j++)
            core_of(world, i)->peers.items[j]->fitness = (struct fitness){};
    }
    world_run(world, 5 * STORY_MINUTE_MS);
    return world;
}

STORY(option_sends_one_copy_from_the_start, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin_metered(story, 0);
    struct site_figures figures = site_write(world, &(struct site_writing){8000, 8000, 0, 1});

    assert_in_range(figures.up_percent, 95, 120);
    assert_in_range(figures.longest_ms, 1, 150);
    story_end(story);
}

static struct story_figure metered_choices;

/* A writer keeps a forwarder that works. With one seed in fifteen, it has taken a metered one
 * before the only other peer has answered. By chance alone it would do so with eight in nine. */
static void judge_metered_peers_are_chosen_last(void)
{
    story_bound(&metered_choices, 0, 1);
}

STORY(metered_peers_are_chosen_last, .stores = IN_MEMORY, .seeds = 7,
      .then = judge_metered_peers_are_chosen_last)
{
    struct world *world = begin_metered(story, NODES - 2);

    story_tells(world, SITE, "x");
    story_note(&metered_choices, node_of(world, forwarder_of(world)) != NODES - 2);
    story_end(story);
}

static bool all_have(struct world *world, uint64_t seq, unsigned but)
{
    for (unsigned i = 0; i < SITE; i++) {
        if (i != but && story_have(world, i, SITE) < seq)
            return false;
    }
    return true;
}

/* Loses what could be an event on its way from one node to all others but one. */
static bool lose_large(void *context, unsigned from, unsigned to,
                       const struct gossip_datagram *datagram)
{
    const struct story_lost *lost = context;

    return from == lost->from && to != lost->to && datagram->size > 700;
}

STORY(forwarder_cannot_hold_events_back, .stores = IN_MEMORY, .seeds = SEEDS)
{
    enum { DIES, STALLS, IS_FULL, PASSES_NOTHING, SERVES_ONLY_MONITOR, WAYS };
    static const char payload[600];

    for (unsigned way = 0; way < WAYS; way++) {
        struct world *world = begin_metered(story, 0);
        uint64_t seq = story_tells(world, SITE, "x");
        struct story_lost lost = {node_of(world, forwarder_of(world)), NODES};

        world_run(world, 5 * STORY_MINUTE_MS);
        if (way == SERVES_ONLY_MONITOR)
            lost.to = node_of(world, forwarding_of(world)->monitor);
        if (way == DIES)
            world_kill(world, lost.from, VIRTUAL_DAMAGE_NONE);
        else if (way == STALLS)
            world_pause(world, lost.from);
        else if (way == IS_FULL)
            world_fail_saves(world, lost.from, GOSSIP_ERR_FULL);
        else
            world_set_tap(world, lose_large, &lost);
        assert_true(world_publish(world, SITE, payload, sizeof(payload)));
        world_run(world, 25);
        assert_false(all_have(world, seq + 1, lost.from));
        world_run(world, 4975);
        if (!all_have(world, seq + 1, lost.from))
            fail_msg("in way %u, some node lacks the event after 5 s", way);
        story_end(story);
    }
}

STORY(lost_push_does_not_depose_the_forwarder, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin_metered(story, 0);
    uint64_t seq = story_tells(world, SITE, "x");
    const struct peer *forwarder = forwarder_of(world);
    struct story_lost lost = {SITE, node_of(world, forwarder), 1};

    world_run(world, 5 * STORY_MINUTE_MS);
    world_set_tap(world, story_lose, &lost);
    assert_true(world_publish(world, SITE, "y", 1));
    world_run(world, 5 * STORY_SECOND_MS);
    assert_int_equal(lost.left, 0);
    assert_true(all_have(world, seq + 1, NODES));
    assert_ptr_equal(forwarder_of(world), forwarder);
    story_end(story);
}

/* The site asks a peer again and again to pass on its old events. */
STORY(writer_cannot_make_its_forwarder_repeat_events, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin_metered(story, 0);
    struct gossip_node *site = core_of(world, SITE);
    uint8_t message[2 + GOSSIP_ID_SIZE + 8] = {[1] = FITNESS_WIDE};
    unsigned forwarder;
    uint64_t before;

    site_write(world, &(struct site_writing){8000, 8000, 0, 5 * STORY_SECOND_MS});
    forwarder = node_of(world, node_forwarder(site));
    memcpy(message + 2, site->authors.items[site->self]->stored.id, GOSSIP_ID_SIZE);
    put_fixed(message + 2 + GOSSIP_ID_SIZE, 1, 8);
    world_run(world, STORY_MINUTE_MS);
    before = story_stats(world, forwarder).bytes_sent;
    for (unsigned i = 0; i < 40; i++) {
        struct gossip_node *core = core_of(world, forwarder);
        int error = GOSSIP_OK;

        message[0] = i % 2 == 0 ? FORWARD_OFFER : FORWARD_PASS;
        core->step.is_taken = false;
        batch_start(&core->batch, &core->authors);
        forward_receive(core, peers_find_key(&core->peers, site->identity->key),
                        (struct reader){message, sizeof(message)}, &error);
        assert_int_equal(error, GOSSIP_OK);
        world_tell(world, forwarder, "turn");
        world_run(world, STORY_SECOND_MS);
    }
    /* Once, the events go to eight peers. */
    assert_in_range(story_stats(world, forwarder).bytes_sent - before, 1,
                    2 * 8 * site_needed(5, 8000));
    story_end(story);
}

STORY(idle_metered_cluster_asks_once, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin_metered(story, NODES);
    const struct peer *peer = core_of(world, SITE)->peers.items[0];
    uint64_t said_ms = peer->fitness.said_ms;

    assert_int_equal(peer->fitness.level, FITNESS_METERED);
    world_run(world, STORY_HOUR_MS);
    assert_int_equal(peer->fitness.said_ms, said_ms);
    story_end(story);
}

STORY(outage_does_not_end_forwarding, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin(story, 4, &megabit);
    struct site_figures figures;

    /* All that a writer asks in vain while its line is down. */
    for (size_t i = 0; i < 3; i++) {
        struct fitness *forward = &core_of(world, 3)->peers.items[i]->fitness;

        forward->offers = 4;
        forward->said_ms = core_of(world, 3)->now_ms;
    }
    world_run(world, STORY_MINUTE_MS);
    figures = fill_half(world, &megabit, 60000);
    assert_in_range(figures.up_percent, 95, 140);
    story_end(story);
}

STORY(put_and_stop_needs_no_forwarder, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin_metered(story, 0);
    uint64_t seq = story_tells(world, SITE, "x");
    unsigned forwarder = node_of(world, forwarder_of(world));

    world_run(world, STORY_MINUTE_MS);
    world_kill(world, forwarder, VIRTUAL_DAMAGE_NONE);
    assert_true(world_publish(world, SITE, "y", 1));
    world_run(world, 5);
    world_stop(world, SITE);
    world_run(world, 200);
    world_start(world, SITE); /* story_have() asks it for its author. */
    assert_true(all_have(world, seq + 1, forwarder));
    story_end(story);
}

STORY(write_that_waits_for_members_is_as_fast, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin_metered(story, 0);
    uint64_t begun_ms = world_now(world);

    assert_int_equal(
        world_tell_with(world, SITE,
                        &(struct gossip_publication){.size = sizeof(struct gossip_publication),
                                                     .data = "x",
                                                     .data_size = 1,
                                                     .received_by = 2}),
        GOSSIP_OK);
    assert_in_range(world_now(world) - begun_ms, 30, 80);
    story_end(story);
}

/* The forwarder does not hear two nodes, and nobody else does either. */
STORY(peers_that_the_forwarder_does_not_hear_get_pushes, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin_metered(story, 0);
    struct site_figures figures;

    for (unsigned i = 0; i < 2 * SITE; i++) {
        if (i % SITE != i / SITE)
            story_unlink(world, i / SITE, i % SITE);
    }
    world_run(world, 10 * STORY_MINUTE_MS);
    figures = site_write(world, &(struct site_writing){8000, 8000, 0, 10 * STORY_SECOND_MS});
    assert_in_range(figures.longest_ms, 1, 400);
    assert_in_range(figures.up_percent, 290, 400);
    story_end(story);
}

static const struct virtual_access quarter_megabit = {.down = 2500 * ACCESS_KBIT,
                                                      .up = 256 * ACCESS_KBIT,
                                                      .queue_ms = ACCESS_QUEUE_MS,
                                                      .latency_ms = 20};

STORY(rate_limit_counts_as_a_narrow_line, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin(story, NODES, &wide);
    struct site_figures figures;

    core_of(world, SITE)->options.rate_max = megabit.up;
    figures = fill_half(world, &megabit, 4000);
    assert_in_range(figures.up_percent, 95, 150);
    assert_in_range(figures.median_ms, 1, 1000);
    story_end(story);
}

/* All peers ask for the backlog, and flows to all of them would overrun the line. */
STORY(backlog_crosses_the_line_about_once, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin(story, story_is_short() ? NODES : 30, &quarter_megabit);
    struct site_figures figures = site_return(world, 50, 40000);

    assert_true(figures.is_done);
    assert_in_range(figures.up_percent, 95, 250);
    story_end(story);
}

/* With one seed in twenty, the writer keeps its old rate throughout, and sends a copy to each peer.
 */
static void judge_writer_finds_that_its_line_has_got_worse(void)
{
    story_bound(&percents, 250, 1200);
    story_bound(&times, 5 * (uint64_t)STORY_SECOND_MS, 20 * (uint64_t)STORY_SECOND_MS);
}

/* All nodes are far enough apart to gauge their lines, so no peer seems wider than the site. */
STORY(writer_finds_that_its_line_has_got_worse, .stores = IN_MEMORY, .seeds = 5,
      .then = judge_writer_finds_that_its_line_has_got_worse)
{
    static const struct virtual_access before = {
        .down = MEGABYTE, .up = MEGABYTE, .queue_ms = ACCESS_QUEUE_MS, .latency_ms = 20};
    static const struct virtual_access after = {
        .down = MEGABYTE, .up = 256 * ACCESS_KBIT, .queue_ms = ACCESS_QUEUE_MS, .latency_ms = 20};
    struct world *world = story_begin_with(story, NODES, &(struct world_options){});
    struct site_figures figures;

    site_connect(world, &before, &before);
    site_write(world, &(struct site_writing){200, 500, 0, 8 * STORY_MINUTE_MS});
    assert_in_range(uplink_rate(core_of(world, SITE)), MEGABYTE / 2, 2 * MEGABYTE);
    virtual_network_set_access(world_network(world), SITE, &after);
    figures = fill_half(world, &after, 4000);
    note_percent(figures.up_percent);
    story_note(&times, figures.took_ms);
    story_end(story);
}

/* Single seeds give from 150 to 330 %. */
static void judge_limited_peers_share_the_copies(void)
{
    story_bound(&percents, 250, 400);
    story_bound(&times, 6000, 12000);
}

/* No node can send more than two copies, so none can be the forwarder. */
STORY(limited_peers_share_the_copies, .stores = IN_MEMORY,
      .then = judge_limited_peers_share_the_copies)
{
    static const struct virtual_access line = {
        .down = MEGABYTE, .up = 256 * ACCESS_KBIT, .queue_ms = ACCESS_QUEUE_MS, .latency_ms = 20};
    struct world *world = story_begin_with(
        story, 7, &(struct world_options){.payload_max = MEGABYTE, .rate_max = line.up * 5 / 4});
    struct site_figures figures;

    site_connect(world, &line, &wide);
    figures = fill_half(world, &line, 4000);
    note_percent(figures.up_percent);
    story_note(&times, figures.median_ms);
    story_end(story);
}

/* What the site has learnt of its wide line must not let it serve all peers at once. */
STORY(backlog_crosses_a_line_that_has_got_worse, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin(story, NODES, &wide);
    struct site_figures figures;

    site_write(world, &(struct site_writing){60000, megabit.up, 0, 2 * STORY_SECOND_MS});
    world_run(world, STORY_MINUTE_MS);
    virtual_network_set_access(world_network(world), SITE, &quarter_megabit);
    figures = site_return(world, 500, 2000);
    assert_true(figures.is_done);
    assert_in_range(figures.up_percent, 95, 300);
    story_end(story);
}

/* The peer of the site that has a slot; NO_PEER if there is none. */
static uint32_t find_holder(struct world *world)
{
    const struct peers *peers = &core_of(world, SITE)->peers;

    for (uint32_t i = 0; i < peers->count; i++) {
        const struct flow *flow = peers->items[i]->flow;

        if (flow != nullptr && flow->slot == SLOT_HELD && flow_is_answering(flow))
            return i;
    }
    return NO_PEER;
}

static bool has_holder(struct world *world)
{
    return find_holder(world) != NO_PEER;
}

/* The backlog takes the line over two minutes. No node may wait that long for the next events. */
STORY(peer_with_a_slot_cannot_hold_events_back, .stores = IN_MEMORY, .seeds = SEEDS,
      .is_dear = true)
{
    enum { PASSES_NOTHING, TRICKLES, DIES, WAYS };

    for (unsigned way = 0; way < WAYS; way++) {
        struct world *world = begin(story, NODES, &quarter_megabit);
        struct story_lost lost = {.to = NODES};
        uint64_t seq = 0;

        site_write_offline(world, 4000, 1000);
        assert_true(world_run_until(world, has_holder, 2 * STORY_MINUTE_MS));
        world_run(world, 10 * STORY_SECOND_MS);
        assert_true(world_run_until(world, has_holder, STORY_MINUTE_MS));
        lost.from =
            node_of(world, core_of(world, site_node(world))->peers.items[find_holder(world)]);
        if (way == PASSES_NOTHING)
            world_set_tap(world, lose_large, &lost);
        else if (way == TRICKLES)
            virtual_network_set_access(
                world_network(world), lost.from,
                &(struct virtual_access){.down = 2000, .up = 2000, .queue_ms = 2000});
        else
            world_kill(world, lost.from, VIRTUAL_DAMAGE_NONE);
        seq = story_have(world, (lost.from + 1) % SITE, SITE);
        world_run(world, 30 * STORY_SECOND_MS);
        if (!all_have(world, seq + 200, lost.from))
            fail_msg("in way %u, some node has got fewer than 200 events in 30 s", way);
        story_end(story);
    }
}

/* Its peers do not hear each other, so the office must send each of them a copy. */
STORY(narrow_office_serves_all_shops, .stores = IN_MEMORY, .seeds = SEEDS)
{
    constexpr int COUNT = 10;
    constexpr int SIZE = 20000;
    unsigned nodes = story_is_short() ? NODES : 30;
    struct world *world = begin(story, nodes, &quarter_megabit);
    struct site_figures figures;

    for (unsigned i = 0; i < site_node(world); i++) {
        for (unsigned j = 0; j < i; j++)
            story_unlink(world, i, j);
    }
    world_run(world, 5 * STORY_MINUTE_MS);
    figures = site_return(world, COUNT, SIZE);
    assert_true(figures.is_done);
    assert_in_range(figures.up_percent / (nodes - 1), 95, 250);
    assert_in_range(figures.took_ms / STORY_SECOND_MS, 1,
                    30 + 2 * site_needed(COUNT, SIZE) * (nodes - 1) / quarter_megabit.up);
    story_end(story);
}

/* The peers to which the site pushes have just died. */
STORY(put_and_stop_on_a_full_line_reaches_all, .stores = IN_MEMORY, .seeds = SEEDS)
{
    for (unsigned is_forwarded = 0; is_forwarded < 2; is_forwarded++) {
        struct world *world = begin(story, NODES, &megabit);
        struct gossip_node *site = core_of(world, SITE);
        uint64_t seq;

        site->forwarding.pause_ms = is_forwarded ? 0 : UINT64_MAX;
        fill_half(world, &megabit, 4000);
        assert_int_equal(node_forwarder(site) != nullptr, is_forwarded);
        world_run(world, 3 * STORY_SECOND_MS); /* The monitor confirms all so far. */
        assert_in_range(uplink_copies(site), 0, 4);
        seq = story_have(world, SITE, SITE);
        for (size_t i = 0; i < site->peers.met_count; i++) {
            if (i < 4 || site->peers.items[site->peers.met[i]] == node_forwarder(site))
                world_kill(world, node_of(world, site->peers.items[site->peers.met[i]]),
                           VIRTUAL_DAMAGE_NONE);
        }
        assert_true(world_publish(world, SITE, "y", 1));
        world_run(world, 5);
        world_stop(world, SITE);
        world_run(world, 5 * STORY_SECOND_MS);
        world_isolate(world, SITE);
        world_start(world, SITE); /* story_have() asks it for its author. */
        for (unsigned i = 0; i < SITE; i++) {
            if (world_state(world, i) == WORLD_UP)
                assert_int_equal(story_have(world, i, SITE), seq + 1);
        }
        story_end(story);
    }
}

/* Loses all but the smallest datagrams from the site to one node, or to all with NODES. */
static bool lose_parts(void *context, unsigned from, unsigned to,
                       const struct gossip_datagram *datagram)
{
    const struct story_lost *lost = context;

    return from == lost->from && (lost->to == NODES || to == lost->to) && datagram->size > 380;
}

static bool is_turning_away(struct world *world)
{
    return core_of(world, site_node(world))->slots.takeover_ms != 0;
}

/* The line is found narrow before any byte is acked. Then it recovers, but for the peer with the
 * slot. */
STORY(line_of_unknown_width_keeps_nobody_waiting, .stores = IN_MEMORY, .seeds = SEEDS)
{
    static const uint8_t payload[1000];
    struct world *world = begin(story, 4, &wide);
    struct story_lost lost = {.from = 3, .to = NODES};
    uint64_t seq = story_have(world, 3, 3) + 100;

    world_set_tap(world, lose_parts, &lost);
    for (unsigned i = 0; i < 100; i++)
        assert_true(world_publish(world, 3, payload, sizeof(payload)));
    assert_true(world_run_until(world, is_turning_away, STORY_MINUTE_MS));
    lost.to = node_of(world, core_of(world, 3)->slots.newest);
    for (unsigned i = 0; i < 3; i++) {
        if (i != lost.to)
            story_unlink(world, i, lost.to);
    }
    world_run(world, 45 * STORY_SECOND_MS);
    assert_int_equal(story_have(world, (lost.to + 1) % 3, 3), seq);
    story_end(story);
}

/* A shop's whole machine is set back while the office serves the others. Only the office has the
 * shop's events, and the shop waits for them only briefly before it writes again. */
STORY(restored_shop_gets_its_events_from_a_busy_office, .stores = ON_SQLITE, .seeds = SEEDS)
{
    struct world *world = begin(story, NODES, &quarter_megabit);
    uint32_t author = core_of(world, 0)->self;
    uint64_t seq;

    for (unsigned i = 0; i < SITE; i++) {
        for (unsigned j = 0; j < i; j++)
            story_unlink(world, i, j);
    }
    world_run(world, 5 * STORY_MINUTE_MS);
    world_stop(world, 0);
    world_backup(world, 0);
    world_start(world, 0);
    seq = story_tells(world, 0, "lost");
    story_await(world, SITE, 0, seq);
    world_stop(world, 0);
    assert_true(story_restore_unnoticed(world, 0));
    site_write_offline(world, 4, 500000);
    assert_true(world_run_until(world, is_turning_away, 2 * STORY_MINUTE_MS));
    world_run(world, 10 * STORY_SECOND_MS);
    world_start(world, 0);
    /* It goes on after its lost event, or begins a new epoch. */
    assert_true(story_tells(world, 0, "new") > seq || core_of(world, 0)->self != author);
    story_end(story);
}

/* Released versions before 0.3.0, and a node that fetches a branch, ask for answers that do not
 * flow. */
STORY(answer_that_does_not_flow_is_cut, .stores = IN_MEMORY, .seeds = SEEDS)
{
    static const uint8_t payload[MEGABYTE];
    struct world *world = begin(story, NODES, &megabit);
    struct gossip_node *site = core_of(world, SITE);
    struct wire_pull pull = {
        .request = 1, .events = GOSSIP_WINDOW_EVENTS, .size = GOSSIP_WINDOW_BYTES, .want_count = 1};
    uint64_t seq = story_have(world, SITE, SITE) + 1;
    int error = GOSSIP_OK;

    assert_true(world_publish(world, SITE, payload, sizeof(payload)));
    assert_true(world_run_until(world, world_agrees, 5 * STORY_MINUTE_MS));
    /* A peer may still be getting a second copy. */
    for (unsigned i = 0; i < 60 && site->flows.first != nullptr; i++)
        world_run(world, STORY_SECOND_MS / 4);
    world_run(world, 5 * STORY_SECOND_MS); /* No slot is reserved any more. */
    assert_true(site->uplink.is_narrow);
    pull.wants[0] = (struct wire_want){
        .author = site->authors.items[site->self]->stored.id, .first = seq, .last = seq};
    site->step.is_taken = false;
    batch_start(&site->batch, &site->authors);
    assert_int_equal(serve_pull(site, site->peers.met[0], &pull, &error), GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(error, GOSSIP_OK);
    assert_in_range(site->batch.datagram_count, 16, 32);
    world_tell(world, SITE, "turn");
    story_end(story);
}

/* Many peers may pull at once, before anything has shown that the line is narrow. */
STORY(answer_is_cut_if_the_flows_are_full, .stores = IN_MEMORY, .seeds = SEEDS)
{
    static const uint8_t payload[MEGABYTE];
    struct world *world = begin(story, NODES, &megabit);
    struct gossip_node *site = core_of(world, SITE);
    struct wire_pull pull = {
        .request = 1, .events = FLOW_PULL_EVENTS, .size = GOSSIP_WINDOW_BYTES, .want_count = 1};
    uint64_t seq = story_have(world, SITE, SITE) + 1;
    int error = GOSSIP_OK;

    world_isolate(world, SITE);
    assert_true(world_publish(world, SITE, payload, sizeof(payload)));
    world_run(world, 100);
    assert_false(site->uplink.is_narrow);
    pull.wants[0] = (struct wire_want){
        .author = site->authors.items[site->self]->stored.id, .first = seq, .last = seq};
    site->step.is_taken = false;
    batch_start(&site->batch, &site->authors);
    site->flows.bytes += GOSSIP_FLOWS_BYTES;
    assert_int_equal(serve_pull(site, site->peers.met[0], &pull, &error), GOSSIP_DATAGRAM_ACCEPTED);
    site->flows.bytes -= GOSSIP_FLOWS_BYTES;
    assert_int_equal(error, GOSSIP_OK);
    assert_in_range(site->batch.datagram_count, 16, 32);
    world_rejoin(world, SITE);
    world_tell(world, SITE, "turn");
    story_end(story);
}

/* The peer that the site has joined is no better than the one that has most of a run by now. */
STORY(late_gateway_does_not_take_a_slot, .stores = IN_MEMORY, .seeds = SEEDS)
{
    struct world *world = begin(story, NODES, &quarter_megabit);
    unsigned gateway = node_of(world, nat_gateway(core_of(world, SITE)));
    uint64_t seq = story_have(world, SITE, SITE);
    unsigned holders = 0;

    site_write_offline(world, 20, 40000);
    story_unlink(world, SITE, gateway);
    for (unsigned seconds = 0; uplink_acked(core_of(world, SITE)) < 400000; seconds++) {
        assert_in_range(seconds, 0, 120);
        world_run(world, STORY_SECOND_MS);
    }
    story_link(world, SITE, gateway);
    world_stop(world, gateway);
    world_start(world, gateway);
    world_run(world, 22 * STORY_SECOND_MS);
    for (unsigned i = 0; i < SITE; i++)
        holders += story_have(world, i, SITE) > seq;
    assert_int_not_equal(holders, 0);
    story_end(story);
}

STORY(slow_reader_fetches_each_event_once, .stores = IN_MEMORY, .seeds = SEEDS, .is_dear = true)
{
    static const struct {
        unsigned nodes;
        size_t size;
        uint64_t percent;
    } cases[] = {{NODES, 200, 150}, {NODES, 60000, 150}, {NODES, MEGABYTE, 160}, {30, 60000, 250}};

    for (unsigned i = 0; i < (story_is_short() ? 2 : 4); i++) {
        struct world *world = begin(story, cases[i].nodes, &access_profiles[ACCESS_2G]);
        struct site_figures figures = site_catch_up(world, MEGABYTE / cases[i].size, cases[i].size);

        assert_true(figures.is_done);
        assert_in_range(figures.up_percent + figures.down_percent, 95, cases[i].percent);
        story_end(story);
    }
}

/* The source sends one author after another, and each takes longer than it is trusted at first. */
STORY(slow_reader_fetches_several_authors_once, .stores = IN_MEMORY, .seeds = SEEDS)
{
    constexpr int AUTHORS = 3;
    constexpr int SIZE = 600000;
    static const uint8_t payload[SIZE];
    struct world *world = begin(story, NODES, &access_profiles[ACCESS_2G]);
    uint64_t needed = site_needed(AUTHORS, SIZE);
    uint64_t before;

    world_stop(world, SITE);
    for (unsigned i = 0; i < AUTHORS; i++)
        assert_true(world_publish(world, i, payload, sizeof(payload)));
    world_run(world, STORY_MINUTE_MS);
    before = virtual_network_down(world_network(world), SITE).bytes;
    world_start(world, SITE);
    assert_true(world_run_until(world, world_agrees, 10 * STORY_MINUTE_MS));
    assert_in_range(virtual_network_down(world_network(world), SITE).bytes - before, needed,
                    needed * 3 / 2);
    story_end(story);
}

static void judge_large_events_cross_an_awful_link_about_once(void)
{
    story_bound(&percents, 180, 250);
}

STORY(large_events_cross_an_awful_link_about_once, .stores = IN_MEMORY, .seeds = SEEDS,
      .then = judge_large_events_cross_an_awful_link_about_once, .is_dear = true)
{
    struct world *world = begin(story, NODES, &access_profiles[ACCESS_AWFUL]);
    struct site_figures figures = site_catch_up(world, 9, MEGABYTE);

    assert_true(figures.is_done);
    note_percent(figures.up_percent + figures.down_percent);
    story_end(story);
}

/* The first source sends 2 kB a second, so its event would take eight minutes. */
STORY(trickling_source_is_overtaken, .stores = IN_MEMORY, .seeds = SEEDS)
{
    static const uint8_t payload[MEGABYTE];
    struct world *world = begin(story, 3, &access_profiles[ACCESS_LTE]);
    uint64_t seq = story_have(world, 0, 0) + 1;

    world_stop(world, 2);
    assert_true(world_publish(world, 0, payload, sizeof(payload)));
    story_await(world, 1, 0, seq);
    core_of(world, 0)->options.rate_max = GOSSIP_RATE_LEAST;
    story_unlink(world, 1, 2);
    world_start(world, 2);
    world_run(world, 5 * STORY_SECOND_MS);
    assert_int_equal(core_of(world, 2)->runs.count, 1);
    story_link(world, 1, 2);
    world_run(world, 30 * STORY_SECOND_MS);
    assert_int_equal(story_have(world, 2, 0), seq);
    story_end(story);
}

/* The site gets no parts for a while, and then only those of its first source. */
struct source_pause {
    struct world *world;
    unsigned source;
    uint64_t from_ms;
};

static bool pause_source(void *context, unsigned from, unsigned to,
                         const struct gossip_datagram *datagram)
{
    struct source_pause *pause = context;
    uint64_t now_ms = world_now(pause->world);

    if (to != SITE || datagram->size < 1100)
        return false;
    if (now_ms < pause->from_ms) {
        pause->source = from;
        return false;
    }
    return from != pause->source || now_ms < pause->from_ms + 5 * STORY_SECOND_MS;
}

/* On a full line, the first parts of a second source are often lost. That must not make the site
 * ask one peer after another. */
STORY(source_that_goes_on_is_trusted_again, .stores = IN_MEMORY, .seeds = SEEDS)
{
    static const uint8_t payload[MEGABYTE];
    struct world *world = begin(story, NODES, &access_profiles[ACCESS_2G]);
    struct source_pause pause = {.world = world};
    uint64_t pulls;

    world_stop(world, SITE);
    assert_true(world_publish(world, 0, payload, sizeof(payload)));
    world_run(world, STORY_MINUTE_MS);
    world_start(world, SITE);
    pause.from_ms = world_now(world) + 10 * STORY_SECOND_MS;
    world_set_tap(world, pause_source, &pause);
    world_run(world, 22 * STORY_SECOND_MS);
    pulls = story_stats(world, SITE).pulls;
    world_run(world, 12 * STORY_SECOND_MS);
    assert_in_range(story_stats(world, SITE).pulls - pulls, 0, 1);
    world_set_tap(world, nullptr, nullptr);
    story_end(story);
}

/* Loses each copy of the part that ends the first run, for a while. */
struct tail_loss {
    struct world *world;
    uint64_t until_ms;
    size_t size;
};

static bool lose_tail(void *context, unsigned from, unsigned,
                      const struct gossip_datagram *datagram)
{
    struct tail_loss *loss = context;
    const struct gossip_node *reader = core_of(loss->world, 1);
    const struct run *first = reader->runs.first;

    if (from != 0 || first == nullptr || world_now(loss->world) >= loss->until_ms)
        return false;
    if (loss->size == 0 && datagram->size > 300 && datagram->size < 1100 &&
        run_arrived(first) > first->size / 2)
        loss->size = datagram->size;
    return datagram->size == loss->size;
}

STORY(large_runs_wait_for_a_lost_part, .stores = IN_MEMORY, .seeds = SEEDS)
{
    static const uint8_t payload[MEGABYTE];
    struct world *world = begin(story, 2, &access_profiles[ACCESS_BUFFERBLOAT]);
    struct tail_loss loss = {world};

    world_stop(world, 1);
    for (unsigned i = 0; i < 14; i++) {
        assert_true(world_publish(world, 0, payload, sizeof(payload)));
        world_run(world, i % 2 * 10); /* Two events make one run. */
    }
    world_start(world, 1);
    loss.until_ms = world_now(world) + 15 * STORY_SECOND_MS;
    world_set_tap(world, lose_tail, &loss);
    assert_true(world_run_until(world, world_agrees, 2 * STORY_MINUTE_MS));
    assert_int_not_equal(loss.size, 0);
    assert_int_equal(story_stats(world, 1).dropped, 0);
    story_end(story);
}

STORY(acks_fit_a_narrow_uplink, .stores = IN_MEMORY, .seeds = SEEDS)
{
    const struct virtual_access *link = &access_profiles[ACCESS_ASYMMETRIC];
    struct site_figures figures = site_catch_up(begin(story, 2, link), 100, 60000);

    assert_in_range(figures.took_ms, 3000, 2 * site_needed(100, 60000) * 1000 / link->down);
    story_end(story);
}

STORY(long_queue_stays_short, .stores = IN_MEMORY, .seeds = SEEDS, .is_dear = true)
{
    struct world *world = begin(story, NODES, &access_profiles[ACCESS_BUFFERBLOAT]);

    assert_in_range(site_catch_up(world, 200, 60000).queued_ms, 1, 120);
    story_end(story);
}

/* The sender saves 80 events a second on a disk that takes 10 ms, so it often wakes late. */
STORY(busy_sender_fills_the_link, .stores = ON_SQLITE, .seeds = SEEDS, .is_dear = true)
{
    static const uint8_t payload[60000];
    struct world *world = story_begin(story, 2);
    uint64_t begun_ms;

    story_await(world, 1, 0, story_tells(world, 0, "x"));
    world_stop(world, 1);
    for (unsigned i = 0; i < 100; i++) {
        assert_true(world_publish(world, 0, payload, sizeof(payload)));
        world_run(world, 10);
    }
    virtual_network_set_default(world_network(world),
                                &(struct virtual_link){.latency_ms = 45, .bandwidth = 1250000});
    world_slow_disk(world, 0, 10);
    begun_ms = world_now(world);
    world_start(world, 1);
    while (story_have(world, 1, 0) <= 100 && world_now(world) < begun_ms + 9000) {
        world_publish(world, 0, payload, 100);
        world_run(world, 12);
    }
    assert_true(story_have(world, 1, 0) > 100);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
