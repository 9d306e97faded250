/*
 * What networks and clocks do to a few nodes: loss, copies, disorder, damage, splits, links of one
 * direction, links that come and go, moves; wall clocks that jump or are wrong, processes that
 * stand still, and years; counters past what 32 bits hold. Everything comes to everybody, in causal
 * order.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/clocks/hlc.h"
#include "gossip/format/event.h"
#include "gossip/format/identity.h"
#include "gossip/library/service.h"
#include "gossip/state/contexts.h"

#define YEAR_MS  (365 * 24 * INT64_C(3600000))
#define BEGAN_MS INT64_C(1800000000000) /* What the wall clocks of a world begin with. */
#define PERCENT  UINT32_C(10000)

/* Each node that is up writes in turn, two events a second. */
static void chat(struct world *world, unsigned events)
{
    for (unsigned i = 0; i < events; i++) {
        unsigned node = i % world_nodes(world);

        if (world_state(world, node) == WORLD_UP)
            assert_true(world_publish(world, node, "chat", 4));
        world_run(world, 500);
    }
}

/* How many datagrams were refused at node, for whatever a link can have done to them. */
static uint64_t refused(struct world *world, unsigned node)
{
    struct gossip_stats stats = story_stats(world, node);
    uint64_t sum = 0;

    for (enum gossip_verdict i = GOSSIP_DATAGRAM_SHORT; i < GOSSIP_DATAGRAM_VERDICTS; i++)
        sum +=
            i == GOSSIP_DATAGRAM_DUPLICATE || i == GOSSIP_DATAGRAM_UNASKED ? 0 : stats.datagrams[i];
    return sum;
}

static uint64_t sent(struct world *world)
{
    struct virtual_network_stats stats;

    virtual_network_stats(world_network(world), &stats);
    return stats.sent;
}

/* Four nodes talk over such links, and come to agree over them. */
static struct world *talk_over(struct story *story, const struct virtual_link *link)
{
    struct world *world = story_begin(story, 4);

    virtual_network_set_default(world_network(world), link);
    chat(world, 40);
    assert_true(world_run_until(world, world_in_step, 5 * STORY_MINUTE_MS));
    assert_string_equal(story_clock(world, 3), "{n1:10 n2:10 n3:10 n4:10}");
    return world;
}

/* A tenth, a third, half of all datagrams is lost. */
STORY(loss)
{
    static const uint32_t percents[] = {10, 33, 50};

    for (size_t i = 0; i < sizeof(percents) / sizeof(percents[0]); i++) {
        struct virtual_link link = {
            .latency_ms = 5, .jitter_ms = 35, .loss_ppm = percents[i] * PERCENT};

        talk_over(story, &link);
        story_end(story);
    }
}

/* For seconds nothing passes. */
STORY(bursts_of_loss)
{
    struct virtual_link link = {
        .latency_ms = 5, .jitter_ms = 35, .burst_ppm = 5 * PERCENT, .burst_ms = 5000};

    talk_over(story, &link);
    story_end(story);
}

/* Of each datagram come up to a hundred copies. None is answered twice. */
STORY(copies)
{
    struct virtual_link once = {.latency_ms = 5, .jitter_ms = 35};
    struct virtual_link often = once;
    uint64_t usual;
    struct world *world;

    often.duplicate_ppm = 100 * PERCENT;
    often.duplicate_max = 100;
    world = talk_over(story, &once);
    usual = sent(world);
    story_end(story);
    world = talk_over(story, &often);
    assert_in_range(sent(world), 1, 2 * usual);
    story_end(story);
}

/* Half of all datagrams are overtaken by what was sent up to ten seconds later. */
STORY(disorder)
{
    struct virtual_link link = {
        .latency_ms = 5, .jitter_ms = 35, .reorder_ppm = 50 * PERCENT, .reorder_ms = 10000};

    talk_over(story, &link);
    story_end(story);
}

/* One in five takes a second, one in ten two, one in twenty three ... */
STORY(heavy_tail)
{
    struct virtual_link link = {
        .latency_ms = 5, .jitter_ms = 35, .tail_ppm = 20 * PERCENT, .tail_ms = 1000};

    talk_over(story, &link);
    story_end(story);
}

/* Bits are flipped and bytes overwritten. Whatever was touched is refused, and counted. */
STORY(corruption)
{
    struct virtual_link link = {.latency_ms = 5, .jitter_ms = 35, .corrupt_ppm = 30 * PERCENT};
    struct world *world = talk_over(story, &link);

    for (unsigned i = 0; i < 4; i++)
        assert_true(refused(world, i) > 0);
    story_end(story);
}

/* Datagrams end early, or go on with bytes of somebody else. */
STORY(truncation)
{
    struct virtual_link link = {.latency_ms = 5, .jitter_ms = 35, .truncate_ppm = 30 * PERCENT};
    struct world *world = talk_over(story, &link);

    for (unsigned i = 0; i < 4; i++)
        assert_true(refused(world, i) > 0);
    story_end(story);
}

/* One is cut off from four. Both sides go on. */
STORY(one_against_four)
{
    struct world *world = story_begin(story, 5);

    world_split(world, 1);
    chat(world, 10);
    world_run(world, 10 * STORY_SECOND_MS);
    assert_string_equal(story_clock(world, 0), "{n1:2}");
    for (unsigned i = 1; i < 5; i++)
        assert_string_equal(story_clock(world, i), "{n2:2 n3:2 n4:2 n5:2}");
    story_meet(world);
    story_end(story);
}

/* Three parts of two each. */
STORY(thirds)
{
    struct world *world = story_begin(story, 6);

    for (unsigned i = 0; i < 6; i++)
        virtual_network_set_part(world_network(world), i, i / 2);
    chat(world, 6);
    world_run(world, 20 * STORY_SECOND_MS);
    assert_string_equal(story_clock(world, 0), "{n1:1 n2:1}");
    assert_string_equal(story_clock(world, 1), "{n1:1 n2:1}");
    assert_string_equal(story_clock(world, 2), "{n3:1 n4:1}");
    assert_string_equal(story_clock(world, 5), "{n5:1 n6:1}");
    story_meet(world);
    story_end(story);
}

/* Where the network is split changes all the time. */
STORY(rotating_split)
{
    struct world *world = story_begin(story, 5);

    for (unsigned round = 0; round < 8; round++) {
        world_split(world, 1 + round % 4);
        chat(world, 20);
    }
    story_meet(world);
    assert_string_equal(story_clock(world, 0), "{n1:32 n2:32 n3:32 n4:32 n5:32}");
    story_end(story);
}

/* n1 is not heard by n2. It is by n3, and n3 by n2. */
STORY(one_way_cut)
{
    struct world *world = story_begin(story, 3);

    world_cut(world, 0, 1);
    chat(world, 30);
    assert_true(world_run_until(world, world_agrees, STORY_MINUTE_MS));
    story_meet(world);
    story_end(story);
}

/* All talk to n1, and nobody else to anybody. */
STORY(hub)
{
    struct world *world = story_begin(story, 5);

    story_part_all(world);
    for (unsigned i = 1; i < 5; i++)
        story_link(world, 0, i);
    chat(world, 30);
    assert_true(world_run_until(world, world_agrees, STORY_MINUTE_MS));
    story_meet(world);
    story_end(story);
}

/* Each hears only the one before it. An address is proven by an answer, so in such a ring
 * nobody is: what holds is that nothing false comes of it, and that it is over when it is over. */
STORY(ring_of_one_way_links)
{
    struct world *world = story_begin(story, 4);

    story_part_all(world);
    for (unsigned i = 0; i < 4; i++)
        world_mend(world, i, (i + 1) % 4);
    chat(world, 40);
    world_run(world, STORY_MINUTE_MS);
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(story_have(world, i, i), 10);
    story_meet(world);
    for (unsigned i = 0; i < 4; i++)
        assert_string_equal(story_clock(world, i), "{n1:10 n2:10 n3:10 n4:10}");
    story_end(story);
}

/* One node after another is clogged, and then each is free again in another order. */
STORY(clogged_one_by_one)
{
    static const unsigned order[] = {2, 0, 3, 1};
    struct world *world = story_begin(story, 4);

    for (unsigned clogged = 0; clogged < 4; clogged++) {
        for (unsigned other = 0; other < 4; other++) {
            if (other != clogged)
                story_unlink(world, clogged, other);
        }
        chat(world, 8);
    }
    for (unsigned freed = 0; freed < 4; freed++) {
        for (unsigned i = 0; i < freed; i++)
            story_link(world, order[freed], order[i]);
        chat(world, 8);
    }
    story_meet(world);
    assert_string_equal(story_clock(world, 0), "{n1:16 n2:16 n3:16 n4:16}");
    story_end(story);
}

/* Every link is up for a second and down for a second. Nothing piles up. */
STORY(flapping)
{
    struct virtual_link link = {
        .latency_ms = 5, .jitter_ms = 35, .flap_up_ms = 1000, .flap_down_ms = 1000};
    struct world *world = talk_over(story, &link);
    uint64_t before = sent(world);

    world_run(world, STORY_MINUTE_MS);
    /* Six datagrams a second from each at most: it asks three peers, and answers as many. */
    assert_in_range(sent(world) - before, 1, 6 * 4 * 60);
    story_end(story);
}

static uint16_t port_of(struct world *world, unsigned node, unsigned other)
{
    for (size_t i = 0; i < gossip_peer_count(world_gossip(world, node)); i++) {
        struct gossip_peer peer;

        assert_int_equal(gossip_peer(world_gossip(world, node), i, &peer), GOSSIP_OK);
        if (memcmp(peer.key, gossip_identity_key(world_identity(world, other)), GOSSIP_KEY_SIZE) ==
            0)
            return peer.address.port;
    }
    return 0;
}

/* One after another is started again at another address. It says hello from there, and the
 * others follow. */
STORY(moves)
{
    struct world *world = story_begin(story, 3);

    for (unsigned moved = 0; moved < 3; moved++) {
        world_stop(world, moved);
        world_move(world, moved);
        world_run(world, 10 * STORY_SECOND_MS);
        world_start(world, moved);
        story_tells(world, moved, "here");
        story_meet(world);
        for (unsigned i = 0; i < 3; i++) {
            if (i != moved)
                assert_int_equal(port_of(world, i, moved), world_address(world, moved).port);
        }
    }
    assert_string_equal(story_clock(world, 0), "{n1:1 n2:1 n3:1}");
    story_end(story);
}

/* A router forgets, and a running node is seen at another address from then on. It does not
 * know; the others prove the new address and follow. */
STORY(address_changes_unnoticed)
{
    struct world *world = story_begin(story, 3);

    story_tells(world, 0, "here");
    story_meet(world);
    for (unsigned i = 0; i < 3; i++) {
        world_move(world, 1);
        world_run(world, 90 * STORY_SECOND_MS);
        story_tells(world, 1, "still here");
        story_tells(world, 2, "you too");
        story_meet(world);
        assert_int_equal(port_of(world, 0, 1), world_address(world, 1).port);
        assert_int_equal(port_of(world, 2, 1), world_address(world, 1).port);
    }
    story_end(story);
}

/* The last event that node has written. */
static struct gossip_event last_event(struct world *world, unsigned node)
{
    struct gossip *gossip = world_gossip(world, node);
    struct gossip_dot dot = {gossip_self(gossip), story_have(world, node, node)};
    struct gossip_event event;

    assert_int_equal(gossip_event_get(gossip, dot, &event), GOSSIP_OK);
    return event;
}

static uint64_t last_stamp(struct world *world, unsigned node)
{
    return last_event(world, node).hlc;
}

/* The wall clock of n1 jumps while it runs, and again while it is down. Its events go on by
 * one, its stamps never back, and its timers do not care. */
STORY(wall_clock_jumps)
{
    static const int64_t jumps[] = {-STORY_HOUR_MS, -YEAR_MS, -BEGAN_MS, YEAR_MS};

    for (size_t i = 0; i < sizeof(jumps) / sizeof(jumps[0]); i++) {
        struct world *world = story_begin(story, 2);
        uint64_t stamp;

        assert_int_equal(story_tells(world, 0, "before"), 1);
        stamp = last_stamp(world, 0);
        world_set_skew(world, 0, jumps[i]);
        assert_int_equal(story_tells(world, 0, "meanwhile"), 2);
        assert_true(last_stamp(world, 0) > stamp);
        stamp = last_stamp(world, 0);
        assert_true(world_run_until(world, story_in_step, 10 * STORY_SECOND_MS));
        story_tells(world, 1, "answer");
        assert_true(world_run_until(world, story_in_step, 10 * STORY_SECOND_MS));
        world_kill(world, 0, VIRTUAL_DAMAGE_LOST);
        world_set_skew(world, 0, -jumps[i] / 2);
        world_start(world, 0);
        assert_int_equal(story_tells(world, 0, "after"), 3);
        assert_true(last_stamp(world, 0) > stamp);
        story_meet(world);
        assert_string_equal(story_log(world, 1), "before meanwhile answer after");
        story_end(story);
    }
}

/* The wall clocks are apart. What was seen is before what was written after it, nothing is
 * refused, and who hears from the future does not follow it there. */
STORY(skewed_clocks)
{
    static const int64_t skews[] = {500, 10000, STORY_HOUR_MS};

    for (size_t i = 0; i < sizeof(skews) / sizeof(skews[0]); i++) {
        struct world *world = story_begin(story, 3);
        uint64_t usual;
        uint64_t began;

        world_set_skew(world, 0, skews[i]);
        world_set_skew(world, 2, -skews[i]);
        story_tells(world, 1, "one");
        usual = hlc_ms(last_stamp(world, 1));
        began = world_now(world);
        story_meet(world);
        story_tells(world, 0, "two");
        story_meet(world);
        story_tells(world, 2, "three");
        story_meet(world);
        story_tells(world, 1, "four");
        assert_in_range(hlc_ms(last_stamp(world, 1)), usual,
                        usual + world_now(world) - began + GOSSIP_HLC_AHEAD_MS + 1);
        story_meet(world);
        for (unsigned j = 0; j < 3; j++) {
            assert_string_equal(story_log(world, j), "one two three four");
            assert_int_equal(story_stats(world, j).datagrams[GOSSIP_DATAGRAM_REFUSED], 0);
        }
        story_end(story);
    }
}

/* A wall clock at 0, and at ends of what numbers can tell. Events are as good as any, and the
 * stamps of the others stay where they are. */
STORY(absurd_clocks)
{
    static const int64_t skews[] = {-BEGAN_MS - STORY_MINUTE_MS, (INT64_C(1) << 48) - BEGAN_MS,
                                    INT64_MAX - BEGAN_MS - STORY_HOUR_MS};

    for (size_t i = 0; i < sizeof(skews) / sizeof(skews[0]); i++) {
        struct world *world = story_begin(story, 2);
        uint64_t stamp;

        world_set_skew(world, 0, skews[i]);
        story_tells(world, 0, "one");
        stamp = last_stamp(world, 0);
        story_tells(world, 0, "two");
        assert_true(last_stamp(world, 0) > stamp);
        story_meet(world);
        story_tells(world, 1, "three");
        assert_in_range(hlc_ms(last_stamp(world, 1)), BEGAN_MS,
                        BEGAN_MS + world_now(world) + GOSSIP_HLC_AHEAD_MS + 1);
        story_meet(world);
        world_set_skew(world, 0, 0);
        story_tells(world, 0, "four");
        assert_true(last_stamp(world, 0) > stamp);
        story_meet(world);
        assert_string_equal(story_log(world, 1), "one two three four");
        story_end(story);
    }
}

/* A wall clock that was eight hours ahead is put right while the node runs, or while it is
 * down. From then on its events bear the right time, at every node, though their stamps count on;
 * the node tells how far those are ahead, until the clock has come there. */
STORY(clock_that_was_ahead)
{
    for (unsigned i = 0; i < 2; i++) {
        struct world *world = story_begin(story, 2);
        uint64_t now;

        world_set_skew(world, 0, 8 * STORY_HOUR_MS);
        story_tells(world, 0, "ahead");
        if (i == 0)
            world_stop(world, 0);
        world_set_skew(world, 0, 0);
        if (i == 0)
            world_start(world, 0);
        story_tells(world, 0, "right");
        now = BEGAN_MS + world_now(world);
        assert_in_range(last_event(world, 0).time_ms, now - STORY_MINUTE_MS, now);
        assert_in_range(hlc_ms(last_stamp(world, 0)), now + 7 * STORY_HOUR_MS,
                        now + 9 * STORY_HOUR_MS);
        assert_in_range(gossip_stamps_ahead_ms(world_gossip(world, 0)), 7 * STORY_HOUR_MS,
                        8 * STORY_HOUR_MS);
        story_meet(world); /* The checker compares what each node shows. */
        assert_in_range(gossip_stamps_ahead_ms(world_gossip(world, 1)), 0, GOSSIP_HLC_AHEAD_MS + 1);
        world_run(world, 9 * STORY_HOUR_MS);
        assert_int_equal(gossip_stamps_ahead_ms(world_gossip(world, 0)), 0);
        story_end(story);
    }
}

struct said {
    unsigned from;
    uint64_t count;
};

static bool count_said(void *context, unsigned from, unsigned, const struct gossip_datagram *)
{
    struct said *said = context;

    said->count += from == said->from;
    return false;
}

/* D20: a process stands still for a minute, and so does its clock's use. Then it catches up
 * once; no timer makes up for what it has missed. */
STORY(pause_of_a_minute)
{
    struct world *world = story_begin(story, 3);
    struct said said = {.from = 0};

    world_pause(world, 0);
    for (unsigned i = 0; i < 60; i++) {
        story_tells(world, 1 + i % 2, "goes on");
        world_run(world, STORY_SECOND_MS);
    }
    assert_string_equal(story_clock(world, 0), "{}");
    world_set_tap(world, count_said, &said);
    world_resume(world, 0);
    world_run(world, STORY_SECOND_MS);
    assert_in_range(said.count, 1, 80 + 60); /* It also answers one seek for each second. */
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    assert_string_equal(story_clock(world, 0), "{n2:30 n3:30}");
    story_end(story);
}

/* A node comes back after more than a year. It is welcome, and so is what it has. */
STORY(year_away)
{
    struct world *world = story_begin(story, 3);

    story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 0);
    story_tells(world, 1, "missed");
    world_run(world, STORY_MINUTE_MS);
    world_stop(world, 2);
    world_stop(world, 1);
    world_run(world, YEAR_MS + YEAR_MS / 4);
    world_start(world, 1);
    world_start(world, 2);
    world_run(world, STORY_HOUR_MS);
    world_start(world, 0);
    story_tells(world, 0, "new");
    story_meet(world);
    for (unsigned i = 0; i < 3; i++)
        assert_string_equal(story_log(world, i), "old missed new");
    story_end(story);
}

/* ---- Old clusters: three nodes whose authors have written 2^32 or 2^62 events, nearly, and have
 * been started, and have delivered, as often. Their stores are made by hand, of the last event of
 * each author; from there on everything is the nodes' own. ---- */

constexpr int OLD_NODES = 3;
constexpr int OLD_BODY_MAX = 64;
constexpr int OLD_LEFT = 64;       /* So many events are left to the limit, */
constexpr int OLD_BOOTS_PAST = 62; /* and so many fewer starts. */

/* The last event of an author, and the author after it. */
struct old_author {
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    uint8_t body[OLD_BODY_MAX];
    uint8_t seal[GOSSIP_SIGNATURE_SIZE];
    struct gossip_author_record row;
    struct gossip_event_record event;
};

/* seq is a multiple of 64, so that the event bears a seal and its context. */
static void make_author(struct world *world, unsigned node, uint64_t seq,
                        struct old_author *ret_author)
{
    static const uint8_t no_context[1];
    const struct gossip_identity *identity = world_identity(world, node);
    struct chain_owner owner = {identity->cluster, identity->key, ret_author->epoch};
    struct chain chain = {.seq = seq - 1};
    struct frame frame;
    size_t size = frame_size(GOSSIP_EVENT_APPLICATION, nullptr, 0);

    memset(ret_author, 0, sizeof(*ret_author));
    memset(ret_author->epoch, (int)node + 1, sizeof(ret_author->epoch));
    memset(chain.hash, 0x77, sizeof(chain.hash)); /* Of events that nobody asks for. */
    frame_write(ret_author->body, 1 + node, GOSSIP_EVENT_APPLICATION, nullptr, 0);
    payload_field_write(ret_author->body + size, "old", 3);
    size += payload_field_size(3);
    assert_true(frame_read(ret_author->body, size, &frame));
    assert_true(chain_advance(&chain, world->crypto, &owner, ret_author->body, size, &frame));
    seal_sign(world->crypto, chain.hash, identity->secret, ret_author->seal);
    ret_author->row = (struct gossip_author_record){
        .number = node, .have = seq, .unsealed_size = chain.unsealed_size};
    author_id(world->crypto, identity->key, ret_author->epoch, ret_author->row.id);
    memcpy(ret_author->row.key, identity->key, GOSSIP_KEY_SIZE);
    memcpy(ret_author->row.epoch, ret_author->epoch, GOSSIP_EPOCH_SIZE);
    memcpy(ret_author->row.head_hash, chain.hash, GOSSIP_HASH_SIZE);
    ret_author->event = (struct gossip_event_record){.author = node,
                                                     .seq = seq,
                                                     .body = ret_author->body,
                                                     .body_size = size,
                                                     .seal = ret_author->seal,
                                                     .context = no_context,
                                                     .context_size = sizeof(no_context)};
    memcpy(ret_author->event.hash, chain.hash, GOSSIP_HASH_SIZE);
}

/* Fills the store of node, which has been started, has delivered and has written as often. */
static void make_store(struct world *world, unsigned node, const struct old_author *authors,
                       uint64_t count)
{
    struct world_node *inner = &world->nodes[node];
    const struct gossip_identity *identity = inner->identity;
    struct gossip_record records[4 + 2 * OLD_NODES] = {
        {.as.meta = {.name = "cluster", .bytes = identity->cluster, .size = GOSSIP_KEY_SIZE}},
        {.as.meta = {.name = "key", .bytes = identity->key, .size = GOSSIP_KEY_SIZE}},
        {.as.meta = {.name = "epoch", .bytes = authors[node].epoch, .size = GOSSIP_EPOCH_SIZE}},
        {.as.meta = {.name = "boot", .number = count + OLD_BOOTS_PAST}},
    };

    for (unsigned i = 0; i < 4; i++)
        records[i].kind = GOSSIP_RECORD_META;
    for (unsigned i = 0; i < OLD_NODES; i++) {
        records[4 + i].kind = GOSSIP_RECORD_AUTHOR;
        records[4 + i].as.author = authors[i].row;
        records[4 + OLD_NODES + i].kind = GOSSIP_RECORD_EVENT;
        records[4 + OLD_NODES + i].as.event = authors[i].event;
        records[4 + OLD_NODES + i].as.event.delivery = count + i;
    }
    if (inner->disk == nullptr)
        assert_int_equal(gossip_memory_open(&inner->store), GOSSIP_OK);
    else
        assert_int_equal(virtual_disk_open_store(inner->disk, WORLD_STORE_NAME,
                                                 GOSSIP_SQLITE_CREATE, nullptr, 0, &inner->store),
                         GOSSIP_OK);
    assert_int_equal(inner->store->ops->save(inner->store, records, 4 + 2 * OLD_NODES), GOSSIP_OK);
    inner->cursor = count + OLD_NODES - 1;
    if (inner->disk != nullptr) {
        struct gossip_side side = {.mark = count, .boot = count + OLD_BOOTS_PAST};

        memcpy(side.epoch, authors[node].epoch, sizeof(side.epoch));
        assert_int_equal(inner->store->ops->write_side(inner->store, &side), GOSSIP_OK);
        inner->store->ops->close(inner->store);
        inner->store = nullptr;
    }
}

static struct world *begin_old(struct story *story, uint64_t count)
{
    struct world_options options = {
        .stopped = true, .unchecked = true, .never_restored = UINT64_MAX};
    struct world *world = story_begin_with(story, OLD_NODES, &options);
    struct old_author authors[OLD_NODES];

    for (unsigned i = 0; i < OLD_NODES; i++)
        make_author(world, i, count, &authors[i]);
    for (unsigned i = 0; i < OLD_NODES; i++)
        make_store(world, i, authors, count);
    for (unsigned i = 0; i < OLD_NODES; i++)
        world_start(world, i);
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    return world;
}

/* From now on each box that node sends counts on from there. */
static void age_boxes(struct world *world, unsigned node, uint64_t count)
{
    struct peers *peers = &world_gossip(world, node)->node->peers;

    for (size_t i = 0; i < peers->count; i++)
        peers->items[i]->counter = count;
}

/* What the applications have been shown: each delivery once, in order. */
struct shown {
    uint64_t last[OLD_NODES];
    uint64_t count[OLD_NODES];
};

static void note_shown(void *context, unsigned node, const struct gossip_event *event)
{
    struct shown *shown = context;

    assert_true(event->delivery == shown->last[node] + 1);
    shown->last[node] = event->delivery;
    shown->count[node]++;
}

/* Each tells so many events, one after the other, and all hear of them. */
static void tell_rounds(struct world *world, uint64_t count, unsigned rounds, uint64_t *told)
{
    for (unsigned i = 0; i < rounds; i++) {
        for (unsigned j = 0; j < OLD_NODES; j++)
            assert_true(story_tells(world, j, "new") == count + *told + 1);
        ++*told;
        world_run(world, 100);
    }
    assert_true(world_run_until(world, story_in_step, 2 * STORY_MINUTE_MS));
    for (unsigned i = 0; i < OLD_NODES * OLD_NODES; i++)
        assert_true(story_have(world, i / OLD_NODES, i % OLD_NODES) == count + *told);
}

/* Seqs, deliveries, boots and boxes go past 2^32, with all that is kept, sent and shown. */
STORY(past_32_bits)
{
    const uint64_t count = (UINT64_C(1) << 32) - OLD_LEFT;
    struct world *world = begin_old(story, count);
    struct shown shown = {.last = {count + 2, count + 2, count + 2}};
    uint64_t told = 0;

    world_set_application(world, note_shown, &shown);
    for (unsigned i = 0; i < OLD_NODES; i++)
        age_boxes(world, i, UINT32_MAX - 20);
    tell_rounds(world, count, 30, &told);
    for (unsigned i = 0; i < 3 * OLD_NODES; i++) {
        world_kill(world, i % OLD_NODES, VIRTUAL_DAMAGE_LOST);
        world_start(world, i % OLD_NODES);
        assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    }
    tell_rounds(world, count, 40, &told);
    world_split(world, 1);
    for (unsigned i = 0; i < 100; i++)
        story_tells(world, 0, "apart");
    story_meet(world);
    assert_string_equal(story_clock(world, 2), "{n1:4294967402 n2:4294967302 n3:4294967302}");
    for (unsigned i = 0; i < OLD_NODES; i++) {
        assert_true(story_stats(world, i).boot == count + OLD_BOOTS_PAST + 4);
        assert_int_equal(shown.count[i], 3 * told + 100);
        assert_int_equal(story_relation(world, i, 0, count + 69, 1, count + 70), GOSSIP_BEFORE);
        assert_int_equal(story_relation(world, i, 0, count + 170, 1, count + 70), GOSSIP_AFTER);
        assert_int_equal(story_relation(world, i, 2, count + 2, 2, count + 2), GOSSIP_EQUAL);
    }
    assert_string_equal(story_event_clock(world, 1, 0, count + 170),
                        "{n1:4294967402 n2:4294967302 n3:4294967302}");
    story_end(story);
}

/* An author ends where its counter does: it is told so, and all hold what it has written. */
STORY(counter_ends)
{
    const uint64_t count = GOSSIP_COUNTER_MAX - OLD_LEFT;
    struct world *world = begin_old(story, count);
    uint64_t last = count;
    uint64_t seq;

    for (unsigned i = 0; i < OLD_NODES; i++)
        age_boxes(world, i, UINT64_MAX / 2 - 20);
    while ((seq = world_tell(world, 0, "near the end")) != 0) {
        assert_true(seq == last + 1);
        last = seq;
    }
    assert_in_range(GOSSIP_COUNTER_MAX - last, 0, 2);
    assert_int_equal(world->nodes[0].last_result.error, GOSSIP_ERR_LIMIT);
    assert_true(story_tells(world, 1, "goes on") == count + 1);
    world_kill(world, 0, VIRTUAL_DAMAGE_LOST);
    world_start(world, 0);
    assert_true(world_run_until(world, story_in_step, 2 * STORY_MINUTE_MS));
    for (unsigned i = 0; i < OLD_NODES; i++) {
        assert_true(story_have(world, i, 0) == last);
        assert_true(story_have(world, i, 1) == count + 1);
    }
    assert_int_equal(world_tell(world, 0, "no more"), 0);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
