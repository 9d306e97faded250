/*
 * Who has what, leaving, pruning and taking floors, as stories. Some nodes are made to lie by
 * changing their memory or their store, so no checker watches: each story says what must hold.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/floors/floor_store.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/publish/epoch.h"
#include "gossip/retention.h"
#include "gossip/values.h"
#include "tests/support/story_values.h"

constexpr int ABSENT = 20 * STORY_MINUTE_MS;
constexpr int SEEDS = 3;

static struct world *begin_with(struct story *story, unsigned nodes, uint64_t observers)
{
    struct world *world =
        story_begin_with(story, nodes,
                         &(struct world_options){.unchecked = true,
                                                 .absent_ms = ABSENT,
                                                 .index_every = 4,
                                                 .observers = observers,
                                                 .payload_max = GOSSIP_PAYLOAD_MAX});

    world_run(world, 20 * STORY_SECOND_MS);
    return world;
}

static struct world *begin(struct story *story, unsigned nodes)
{
    return begin_with(story, nodes, 0);
}

static void settle(struct world *world)
{
    world_run(world, 3 * STORY_MINUTE_MS);
}

static void restart(struct world *world, unsigned node)
{
    world_kill(world, node, VIRTUAL_DAMAGE_LOST);
    world_opt_out(world, node); /* The stories count the events of one epoch. */
    world_start(world, node);
}

static void ask(struct world *world, unsigned node)
{
    gossip_members_ask(world_gossip(world, node));
    world_run(world, 40 * STORY_SECOND_MS);
}

/* Prunes until a reason stops it; returns the last report, with all events. */
static struct gossip_pruned prune_now(struct world *world, unsigned node,
                                      struct gossip_retention retention)
{
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    uint64_t events = 0;

    retention.size = sizeof(retention);
    do {
        assert_int_equal(gossip_prune(world_gossip(world, node), &retention, &pruned), GOSSIP_OK);
        events += pruned.events;
    } while (pruned.kept == GOSSIP_KEPT_FOR_NOW);
    pruned.events = events;
    return pruned;
}

static struct gossip_pruned prune(struct world *world, unsigned node)
{
    ask(world, node);
    return prune_now(world, node, (struct gossip_retention){});
}

static void prunes_all(struct world *world, unsigned node)
{
    assert_int_equal(prune(world, node).kept, GOSSIP_KEPT_NOTHING);
}

static struct gossip_floor floor_of(struct world *world, unsigned node)
{
    struct gossip_floor floor = {.size = sizeof(floor)};

    assert_int_equal(gossip_floor(world_gossip(world, node), &floor), GOSSIP_OK);
    return floor;
}

static size_t index_of(struct world *world, unsigned node, unsigned other)
{
    const struct peers *peers = &world_gossip(world, node)->node->peers;

    return node == other ? peers->count : peers_find_key(peers, world_identity(world, other)->key);
}

static struct gossip_member member_of(struct world *world, unsigned node, unsigned other)
{
    struct gossip_member member = {.size = sizeof(member)};

    assert_int_equal(
        gossip_member_get(world_gossip(world, node), index_of(world, node, other), &member),
        GOSSIP_OK);
    return member;
}

/* Makes node believe that its peers have everything, so that it prunes what it must not. */
static void prunes_wrongly(struct world *world, unsigned node)
{
    struct gossip_node *liar = world_gossip(world, node)->node;

    world_gossip(world, node)->checks = 0; /* No receipt has told these flags. */
    for (size_t i = 0; i < liar->peers.count; i++) {
        struct holdings *holdings = &liar->peers.items[i]->holdings;

        holdings->flags = RECEIPT_KEEPS_EVENTS | RECEIPT_TAKES_FLOORS;
        assert_int_equal(gossip_vclock_copy(&holdings->clock, &liar->have), GOSSIP_OK);
    }
    assert_int_equal(prune_now(world, node, (struct gossip_retention){}).kept, GOSSIP_KEPT_NOTHING);
}

/* The node then counts as one that may lack values. Else it would delete the value everywhere. */
static void drops_kept_value(struct world *world, unsigned node)
{
    struct gossip_node *liar = world_gossip(world, node)->node;
    struct kept_event event = {};
    struct floor_commit commit;

    floor_commit_begin(liar, kept_of(liar), &commit);
    assert_int_equal(kept_next(kept_of(liar), STORY_KEY, &event), 1);
    commit.marks.taken++;
    assert_int_equal(kept_remove(&commit.changes, &event), GOSSIP_OK);
    assert_int_equal(floor_commit_save(liar, &commit), GOSSIP_OK);
    floor_commit_clear(&commit);
    kept_event_clear(&event);
}

static void end_with(struct story *story, const char *values)
{
    for (unsigned i = 0; i < world_nodes(story->world); i++) {
        if (world_takes_part(story->world, i)) {
            assert_string_equal(story_values(story->world, i), values);
            assert_int_equal(floor_of(story->world, i).gap, GOSSIP_GAP_NONE);
        }
        assert_int_equal(world_end_error(story->world, i), GOSSIP_OK);
    }
    story_end(story);
}

STORY(who_has_what, .seeds = SEEDS)
{
    struct world *world = begin_with(story, 4, 1 << 3);
    struct gossip *gossip = world_gossip(world, 0);
    struct gossip_event event;
    struct gossip_pruned pruned;
    uint64_t since_ms;

    story_tells(world, 0, "one");
    ask(world, 0);
    world_isolate(world, 2);
    story_tells(world, 0, "two");
    story_tells(world, 0, "three");
    pruned = prune(world, 0);
    assert_int_equal(pruned.events, 1);
    assert_int_equal(pruned.kept, GOSSIP_KEPT_MEMBER);
    assert_int_equal(pruned.member, index_of(world, 0, 2));
    assert_int_equal(member_of(world, 0, 2).lacks, 2);
    assert_int_equal(member_of(world, 0, 2).hold, GOSSIP_HOLD_LACKS);
    assert_int_equal(member_of(world, 0, 3).hold, GOSSIP_HOLD_NONE);
    assert_int_equal(gossip_member_lacks_since(gossip, index_of(world, 0, 1), &since_ms), 0);
    assert_int_equal(gossip_member_lacks_since(gossip, index_of(world, 0, 2), nullptr), 1);
    assert_int_equal(gossip_member_lacks_since(gossip, index_of(world, 0, 2), &since_ms), 1);
    assert_int_equal(gossip_event_get(gossip, (struct gossip_dot){0, 2}, &event), GOSSIP_OK);
    assert_int_equal(since_ms, event.time_ms);
    /* The observer does not count. */
    assert_int_equal(gossip_received_by(gossip, (struct gossip_dot){0, 1}), 2);
    assert_int_equal(gossip_received_by(gossip, (struct gossip_dot){0, 3}), 1);
    assert_int_equal(gossip_received_by(gossip, (struct gossip_dot){0, 4}), GOSSIP_ERR_NOT_FOUND);
    story_end(story);
}

/* The joiner needs the context at the floor to see that R replaces V. */
STORY(joiner, .seeds = SEEDS)
{
    struct world *world = begin(story, 2);

    story_puts(world, 0, "V");
    settle(world);
    story_tells(world, 1, "has seen V");
    prunes_all(world, 0);
    prunes_all(world, 1);
    assert_string_equal(story_values(world, 0), "V");
    story_puts(world, 1, "R");
    world_add(world);
    settle(world);
    assert_int_equal(floor_of(world, 2).taken, 1);
    assert_int_equal(floor_of(world, 2).events, 2);
    restart(world, 2);
    restart(world, 0);
    assert_string_equal(story_values(world, 2), "R");
    story_tells(world, 0, "goes on");
    story_puts(world, 2, "S");
    settle(world);
    assert_true(story_agrees(world));
    end_with(story, "S");
}

STORY(observer_joins, .seeds = SEEDS)
{
    struct world *world = begin_with(story, 2, 1 << 2);

    story_puts(world, 0, "V");
    prunes_all(world, 0);
    story_tells(world, 1, "x");
    prunes_all(world, 1);
    world_add(world);
    settle(world);
    story_tells(world, 1, "y");
    restart(world, 2);
    settle(world);
    assert_string_equal(story_clock(world, 2), "{n1:1 n2:2}");
    story_end(story);
}

/* What the floor covers and lacks is gone. What the absent node wrote is not. */
STORY(away_too_long, .seeds = SEEDS)
{
    struct world *world = begin(story, 3);

    story_puts(world, 0, "V");
    prunes_all(world, 2);
    world_isolate(world, 2);
    story_tells(world, 2, "alone");
    story_puts(world, 1, nullptr);
    world_run(world, ABSENT / 2);
    restart(world, 0); /* The time of absence goes on. */
    assert_int_equal(prune(world, 0).kept, GOSSIP_KEPT_MEMBER);
    world_run(world, ABSENT / 2);
    assert_true(member_of(world, 0, 2).is_absent);
    prunes_all(world, 0);
    prunes_all(world, 1);
    assert_int_equal(prune(world, 2).kept, GOSSIP_KEPT_ONLY_COPY);
    world_rejoin(world, 2);
    settle(world);
    assert_string_equal(story_log(world, 0), "alone");
    assert_int_equal(floor_of(world, 2).kept, 0);
    end_with(story, "");
}

STORY(both_sides_prune, .seeds = SEEDS)
{
    struct world *world = begin(story, 4);

    story_puts(world, 0, "V");
    settle(world);
    world_split(world, 2);
    story_puts(world, 0, "left");
    world_run(world, ABSENT);
    story_puts(world, 3, "right");
    for (unsigned i = 0; i < 4; i++)
        prunes_all(world, i);
    world_heal(world);
    settle(world);
    assert_true(story_agrees(world));
    end_with(story, "right left");
}

/* Its new event has the dot of one that is pruned everywhere, so nobody can prove the fork. */
STORY(set_back_unnoticed, .stores = ON_SQLITE)
{
    struct world *world = begin(story, 3);

    story_puts(world, 2, "V");
    settle(world);
    story_back_up(world, 2);
    story_tells(world, 2, "forgotten");
    story_tells(world, 2, "too");
    prunes_all(world, 0);
    prunes_all(world, 1);
    story_set_back(world, 2);
    story_puts(world, 2, "W");
    world_rejoin(world, 2);
    world_heal(world);
    settle(world);
    assert_true(story_agrees(world));
    end_with(story, "W");
}

STORY(floor_leaves_value_out, .seeds = SEEDS)
{
    struct world *world = begin(story, 2);

    story_puts(world, 1, "V");
    prunes_all(world, 0);
    prunes_all(world, 1);
    drops_kept_value(world, 0);
    world_isolate(world, 1);
    world_add(world);
    settle(world);
    assert_int_equal(floor_of(world, 2).taken, 1);
    assert_string_equal(story_values(world, 2), "");
    world_rejoin(world, 1);
    settle(world);
    world_stop(world, 0);
    end_with(story, "V");
}

/* n1 prunes what nobody has, and offers a floor without the value. */
static struct world *offers_empty_floor(struct story *story, uint64_t away_ms)
{
    struct world *world = begin(story, 3);

    story_puts(world, 1, "V");
    settle(world);
    world_isolate(world, 0);
    story_tells(world, 0, "never sent");
    world_run(world, away_ms);
    prunes_wrongly(world, 0);
    drops_kept_value(world, 0);
    world_rejoin(world, 0);
    world_run(world, ABSENT / 4);
    return world;
}

static struct world *ignores_floor(struct story *story)
{
    struct world *world = offers_empty_floor(story, STORY_SECOND_MS);

    assert_int_equal(floor_of(world, 1).gap, GOSSIP_GAP_IGNORED);
    assert_int_equal(floor_of(world, 1).member, index_of(world, 1, 0));
    assert_int_equal(floor_of(world, 1).taken, 0);
    return world;
}

STORY(present_members_ignore_floors, .seeds = SEEDS)
{
    struct world *world = ignores_floor(story);

    assert_true(world_evict_by(world, 0, 1));
    settle(world);
    end_with(story, "V");
}

static void end_with_export(struct story *story)
{
    struct world_stats stats;

    world_stats(story->world, &stats);
    assert_int_equal(floor_of(story->world, 1).taken, 1);
    assert_int_equal(floor_of(story->world, 1).gap, GOSSIP_GAP_NONE);
    assert_true(stats.exports > 0);
    story_end(story);
}

STORY(user_takes_ignored_floor, .seeds = SEEDS)
{
    struct world *world = ignores_floor(story);

    assert_false(world_take_floor(world, 2, 1));
    assert_true(world_take_floor(world, 0, 1));
    world_run(world, 15 * STORY_SECOND_MS);
    end_with_export(story);
}

STORY(one_member_returns_with_a_floor, .seeds = SEEDS)
{
    offers_empty_floor(story, ABSENT);
    end_with_export(story);
}

/* The node never gets as far as its peer, so only a receipt can confirm its events. */
STORY(peer_is_ahead, .seeds = 1)
{
    struct world *world = story_begin_with(
        story, 2, &(struct world_options){.unchecked = true, .budgets[GOSSIP_BUDGET_EVENTS] = 1});

    world_isolate(world, 0);
    for (unsigned i = 0; i < 2000; i++)
        assert_true(world_publish(world, 1, "x", 1));
    world_run(world, 20 * STORY_SECOND_MS);
    world_rejoin(world, 0);
    story_await(world, 0, 1, 1);
    assert_true(prune(world, 0).events > 0);
    assert_true(story_have(world, 0, 1) < 2000);
    story_end(story);
}

STORY(claims_too_much, .seeds = SEEDS)
{
    struct world *world = begin(story, 2);
    struct gossip_node *liar = world_gossip(world, 1)->node;
    struct author *author;

    story_tells(world, 0, "one");
    settle(world);
    author = liar->authors.items[story_author(world, 1, 0)];
    world_gossip(world, 1)->checks = 0;
    author->stored.have = author->tail.seq = 2;
    author_stir(&liar->authors, author);
    liar->space.is_read_only = true;
    story_puts(world, 0, "V");
    assert_int_equal(prune(world, 0).kept, GOSSIP_KEPT_MEMBER);
    assert_int_equal(gossip_received_by(world_gossip(world, 0), (struct gossip_dot){0, 2}), 0);
    assert_true(liar->space.is_read_only);
    restart(world, 1);
    settle(world);
    end_with(story, "V");
}

/* R no longer counts, so V is the value again. Only the evictor still has it. */
STORY(lagging_member_evicts, .seeds = SEEDS)
{
    struct world *world = begin(story, 4);

    story_puts(world, 0, "V");
    story_tells(world, 1, "counts");
    settle(world);
    world_isolate(world, 2);
    story_puts(world, 1, "R");
    world_run(world, ABSENT);
    prunes_all(world, 0);
    prunes_all(world, 3);
    assert_true(world_evict_by(world, 1, 2));
    world_rejoin(world, 2);
    settle(world);
    assert_int_equal(member_of(world, 0, 1).state, GOSSIP_MEMBER_EVICTED);
    prunes_all(world, 2);
    restart(world, 0);
    world_add(world);
    settle(world);
    end_with(story, "V");
}

static void put_numbered(struct world *world, unsigned node, unsigned number, size_t size)
{
    static char data[200000];
    char key[16];

    snprintf(key, sizeof(key), "k%03u", number);
    memset(data, 'a' + (int)(number % 26), size);
    assert_true(
        world_publish_with(world, node,
                           &(struct gossip_publication){.size = sizeof(struct gossip_publication),
                                                        .key = key,
                                                        .data = data,
                                                        .data_size = size,
                                                        .deletes = size == 0}));
}

static int count_entry(void *context, const struct gossip_entry *)
{
    ++*(unsigned *)context;
    return 0;
}

static unsigned entries_in(struct world *world, unsigned node, uint32_t first, uint32_t last)
{
    struct gossip_table *table = gossip_store_table(world_store(world, node));
    unsigned count = 0;

    for (uint32_t space = first; space <= last; space++)
        assert_int_equal(
            table->ops->scan(table, space, (const uint8_t *)"", 0, count_entry, &count), 0);
    return count;
}

static bool is_half_way(struct world *world)
{
    return entries_in(world, 2, SPACE_KEPT, SPACE_KEPT + 1) > 0;
}

/* Many pages, one of many chunks, over a link that loses; and nothing is left after the deletes. */
STORY(many_values, .seeds = SEEDS)
{
    constexpr int COUNT = 130;
    const int LARGE = 200000;
    constexpr int USUAL = 8000;
    struct world *world = begin(story, 2);
    struct virtual_link link = virtual_network_link(world_network(world), 0, 1);
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values;

    for (unsigned i = 0; i < COUNT; i++)
        put_numbered(world, 0, i, i == 70 ? LARGE : USUAL);
    prunes_all(world, 0);
    prunes_all(world, 1);
    world_add(world);
    link.loss_ppm = 100000;
    for (unsigned i = 0; i < 2; i++)
        assert_true(virtual_network_set_link(world_network(world), i, 2, &link));
    assert_true(world_run_until(world, is_half_way, ABSENT));
    assert_int_equal(floor_of(world, 2).gap, GOSSIP_GAP_TAKING);
    restart(world, 2);
    assert_string_equal(story_clock(world, 2), "{}");
    settle(world);
    assert_int_equal(gossip_values_open(world_gossip(world, 2),
                                        &(struct gossip_query){.size = sizeof(struct gossip_query),
                                                               .key = "",
                                                               .match = GOSSIP_MATCH_PREFIX},
                                        &values),
                     GOSSIP_OK);
    for (unsigned i = 0; i < COUNT; i++) {
        assert_int_equal(gossip_values_next(values, &value), 1);
        assert_int_equal(value.data_size, i == 70 ? LARGE : USUAL);
        assert_int_equal(value.data[value.data_size - 1], 'a' + i % 26);
        put_numbered(world, 2, i, 0);
    }
    assert_int_equal(gossip_values_next(values, &value), 0);
    for (unsigned i = 0; i < 3; i++) {
        prunes_all(world, i);
        world_run(world, STORY_MINUTE_MS);
        assert_int_equal(floor_of(world, i).kept, 0);
        assert_int_equal(entries_in(world, i, SPACE_KEPT, SPACE_LINKS + 1), 0);
        assert_int_equal(entries_in(world, i, SPACE_BLOCKS, SPACE_BLOCKS), 0);
    }
    assert_int_equal(gossip_values_next(values, &value), GOSSIP_ERR_PRUNED);
    gossip_values_close(values);
    story_end(story);
}

/* A writer whose context is below the floor still replaces only what it was shown. */
STORY(old_context, .seeds = SEEDS)
{
    struct world *world = begin(story, 2);
    char *context;

    story_puts(world, 0, "V");
    context = world_context(world, 0, STORY_KEY);
    story_puts(world, 0, "W");
    prunes_all(world, 1);
    assert_int_equal(story_try_put(world, 1, "X", context), GOSSIP_OK);
    free(context);
    prunes_all(world, 1);
    end_with(story, "X W");
}

STORY(rules, .seeds = SEEDS)
{
    struct world *world = begin(story, 1);

    world_set_skew(world, 0, 1000 * (int64_t)STORY_HOUR_MS);
    story_tells(world, 0, "by a wrong clock");
    world_set_skew(world, 0, 0);
    assert_int_equal(prune_now(world, 0, (struct gossip_retention){.keep_ms = 1}).events, 0);
    for (unsigned i = 0; i < 20; i++) {
        put_numbered(world, 0, 0, 10000);
        world_run(world, STORY_MINUTE_MS);
    }
    assert_int_equal(prune_now(world, 0, (struct gossip_retention){.keep_ms = 18500 * 60}).events,
                     3);
    assert_int_equal(prune_now(world, 0, (struct gossip_retention){.keep_events = 15}).events, 3);
    assert_int_equal(prune_now(world, 0, (struct gossip_retention){.keep_bytes = 105000}).events,
                     5);
    restart(world, 0);
    world_run(world, 1);
    assert_int_equal(
        prune_now(world, 0, (struct gossip_retention){.keep_bytes = 55000, .keep_events = 1})
            .events,
        5);
    assert_int_equal(prune_now(world, 0, (struct gossip_retention){.keep_from = 20}).kept,
                     GOSSIP_KEPT_UNREAD);
    assert_int_equal(floor_of(world, 0).events, 19);
    assert_int_equal(floor_of(world, 0).kept, 1);
    story_end(story);
}

static void keeps_again(struct gossip_node *liar, struct kept_event *event)
{
    struct floor_commit commit;

    floor_commit_begin(liar, kept_of(liar), &commit);
    commit.marks.found++;
    assert_int_equal(kept_add(&commit.changes, &event->place, &event->excerpt), GOSSIP_OK);
    assert_int_equal(floor_commit_save(liar, &commit), GOSSIP_OK);
    floor_commit_clear(&commit);
    kept_event_clear(event);
}

/* n2 replaces V by text. n1 prunes both, and puts V back below its floor. With is_pruned_early, n2
 * has V below its floor, and text above. */
static void revives(struct world *world, const char *text, bool is_pruned_early)
{
    struct gossip_node *liar = world_gossip(world, 0)->node;
    struct kept_event event = {};

    story_puts(world, 1, "V");
    prunes_all(world, 0);
    if (is_pruned_early)
        prunes_all(world, 1);
    assert_int_equal(kept_next(kept_of(liar), STORY_KEY, &event), 1);
    story_puts(world, 1, text);
    for (unsigned i = 0; i < world_nodes(world); i += 2)
        prunes_all(world, i);
    keeps_again(liar, &event);
}

/* n3 joins and believes n1. Then n2 is back, and corrects n3 with one event. */
static void end_corrected(struct story *story, const char *believed, const char *values)
{
    struct world *world = story->world;

    world_isolate(world, 1);
    if (world_nodes(world) == 2)
        world_add(world);
    settle(world);
    assert_string_equal(story_values(world, 2), believed);
    world_rejoin(world, 1);
    settle(world);
    settle(world);
    assert_int_equal(story_have(world, 2, 1), 3);
    end_with(story, values);
}

/* n2 has more values than it counts at once. */
STORY(revived_against_floor, .seeds = 1)
{
    struct world *world = begin(story, 2);

    for (unsigned i = 0; i < 600; i++)
        put_numbered(world, 0, i, 1);
    revives(world, nullptr, false);
    prunes_all(world, 1);
    end_corrected(story, "V", "");
}

STORY(revived_against_archive, .seeds = 1)
{
    revives(begin(story, 2), nullptr, false);
    end_corrected(story, "V", "");
}

STORY(revived_beside_value, .seeds = 1)
{
    revives(begin(story, 2), "W", true);
    end_corrected(story, "W V", "W");
}

/* n3 took an honest floor long ago. It gets V when it compares values. */
STORY(revived_at_old_taker, .seeds = 1)
{
    struct world *world = begin(story, 2);

    story_tells(world, 0, "old");
    prunes_all(world, 0);
    prunes_all(world, 1);
    world_add(world);
    settle(world);
    revives(world, nullptr, false);
    end_corrected(story, "V", "");
}

/* R replaces V and spares X. n1 gives n3 a floor without X, and then shows V again. A delete by n3
 * could not spare X. */
STORY(taker_deletes_nothing, .seeds = 1)
{
    struct world *world = begin(story, 2);
    struct gossip_node *liar = world_gossip(world, 0)->node;
    char *saw_nothing = world_context(world, 1, STORY_KEY);
    struct kept_event event = {};
    char *saw_v;

    story_puts(world, 0, "V");
    saw_v = world_context(world, 0, STORY_KEY);
    prunes_all(world, 0);
    assert_int_equal(kept_next(kept_of(liar), STORY_KEY, &event), 1);
    assert_int_equal(story_try_put(world, 1, "X", saw_nothing), GOSSIP_OK);
    prunes_all(world, 0);
    assert_int_equal(story_try_put(world, 0, "R", saw_v), GOSSIP_OK);
    free(saw_nothing);
    free(saw_v);
    settle(world);
    assert_string_equal(story_values(world, 1), "R X");
    world_isolate(world, 1);
    drops_kept_value(world, 0);
    drops_kept_value(world, 0);
    world_add(world);
    settle(world);
    prunes_all(world, 0);
    keeps_again(liar, &event);
    settle(world);
    assert_string_equal(story_values(world, 2), "R");
    restart(world, 1); /* It asks for the flags of n1 again. */
    world_rejoin(world, 1);
    settle(world);
    assert_string_equal(story_values(world, 1), "R X");
    end_with(story, "R X");
}

/* A limit: the eviction cuts the delete of n1, but n1 has made n2 repeat it. */
STORY(delete_outlasts_cut, .seeds = 1)
{
    struct world *world = begin(story, 3);
    struct gossip_node *liar = world_gossip(world, 0)->node;
    struct kept_event event = {};

    story_puts(world, 1, "V");
    prunes_all(world, 0);
    assert_int_equal(kept_next(kept_of(liar), STORY_KEY, &event), 1);
    world_isolate(world, 2);
    story_puts(world, 0, nullptr);
    settle(world);
    prunes_wrongly(world, 0);
    keeps_again(liar, &event);
    liar->floor.marks.taken++;
    restart(world, 1); /* It asks for the flags of n1 again. */
    settle(world);
    assert_true(world_evict_by(world, 0, 2));
    world_rejoin(world, 2);
    settle(world);
    assert_int_equal(story_have(world, 2, 1), 2);
    end_with(story, "");
}

/* The marks of n1 count V, but its row is gone. */
STORY(lost_row_deletes_nothing, .seeds = 1)
{
    struct world *world = begin(story, 2);
    struct gossip_node *damaged = world_gossip(world, 0)->node;
    struct floor_marks marks;

    story_puts(world, 1, "V");
    prunes_all(world, 0);
    prunes_all(world, 1);
    marks = damaged->floor.marks;
    drops_kept_value(world, 0);
    damaged->floor.marks = marks;
    world_add(world);
    settle(world);
    assert_int_equal(world_end_error(world, 0), GOSSIP_ERR_DAMAGED);
    assert_string_equal(story_values(world, 1), "V");
    assert_string_equal(story_values(world, 2), "V");
    story_end(story);
}

/* The floor of n1 takes over 20 minutes. n2 gets its turn before; without n2, n1 gets more time. */
STORY(slow_giver, .seeds = 2)
{
    struct world *world = begin(story, 2);
    bool has_choice = story->seed % 2 == 0;

    put_numbered(world, 0, 0, 200000);
    put_numbered(world, 0, 1, 30000);
    story_puts(world, 0, "V");
    prunes_all(world, 0);
    prunes_all(world, 1);
    world_isolate(world, 1);
    world_gossip(world, 0)->node->options.rate_max = 230; /* A chunk in five seconds. */
    world_add(world);
    settle(world);
    if (has_choice)
        world_rejoin(world, 1);
    world_run(world, 11 * STORY_MINUTE_MS);
    assert_int_equal(floor_of(world, 2).gap, GOSSIP_GAP_TAKING);
    world_run(world, (has_choice ? 3 : 40) * STORY_MINUTE_MS);
    end_with(story, "V");
}

/* n1 has twelve epochs. A budget of one a day has room for ten at once. */
STORY(authors_have_a_budget, .seeds = 1)
{
    struct world *world = story_begin_with(
        story, 1, &(struct world_options){.unchecked = true, .budgets[GOSSIP_BUDGET_EPOCHS] = 1});

    for (unsigned i = 0; i < 12; i++) {
        world_run(world, 20 * STORY_SECOND_MS);
        story_puts(world, 0, "V");
        assert_int_equal(epoch_note_evidence(world_gossip(world, 0)->node, GOSSIP_EVIDENCE_EVENTS),
                         GOSSIP_OK);
    }
    world_run(world, 5 * STORY_MINUTE_MS); /* A node that was set back waits for members. */
    prunes_all(world, 0);
    world_add(world);
    world_gossip(world, 1)->node->lasting.uncharged = 1; /* The last that a new node gets. */
    settle(world);
    assert_int_equal(floor_of(world, 1).gap, GOSSIP_GAP_WAITING);
    assert_int_equal(world_gossip(world, 1)->node->authors.count, 1 + 1 + 10);
    restart(world, 1); /* That fills the budget, as two days would. */
    settle(world);
    end_with(story, "V");
}

/* n1 is restored from before it knew n2, so nobody keeps it from pruning its new branch. */
STORY(values_of_a_pruned_branch_survive, .stores = ON_SQLITE)
{
    struct world *world = begin(story, 1);

    story_tells(world, 0, "first");
    story_back_up(world, 0);
    world_add(world);
    for (unsigned i = 0; i < 3; i++)
        story_tells(world, 0, "forgotten");
    settle(world);
    prunes_all(world, 1);
    story_set_back(world, 0);
    story_puts(world, 0, "V");
    prunes_all(world, 0);
    world_heal(world);
    settle(world);
    assert_string_equal(story_values(world, 0), "V");
    assert_string_equal(story_values(world, 1), "V");
    story_end(story);
}

/* Fifteen nodes have taken a floor. When idle, none polls all its peers every five minutes. */
STORY(takers_are_quiet, .seeds = 1)
{
    constexpr int NODES = 16;
    struct world *world =
        story_begin_with(story, 1, &(struct world_options){.unchecked = true, .nodes_max = NODES});
    const struct gossip_node *node;
    unsigned asked = 0;

    story_puts(world, 0, "V");
    prunes_all(world, 0);
    for (unsigned i = 1; i < NODES; i++)
        world_add(world);
    world_run(world, 15 * STORY_MINUTE_MS);
    node = world_gossip(world, 1)->node;
    for (size_t i = 0; i < node->peers.count; i++)
        asked +=
            node->now_ms - node->peers.items[i]->holdings.asking.asked_ms < 5 * STORY_MINUTE_MS;
    assert_int_equal(node->peers.count, NODES - 1);
    assert_in_range(asked, 1, 8);
    end_with(story, "V");
}

int main(void)
{
    return STORIES_RUN();
}
