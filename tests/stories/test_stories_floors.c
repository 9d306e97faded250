/*
 * Leaving, evictions and forks where nodes prune. The checker watches.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "gossip/library/disk/rebuild.h"
#include "gossip/library/renew.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/reader.h"
#include "gossip/renewal.h"
#include "gossip/transport.h"
#include "tests/support/checks.h"

constexpr int ABSENT = 5 * STORY_MINUTE_MS;

static const struct gossip_retention nothing = {.size = sizeof(nothing)};

static struct world *begin(struct story *story, unsigned nodes, uint64_t observers)
{
    struct world *world = story_begin_with(
        story, nodes, &(struct world_options){.absent_ms = ABSENT, .observers = observers});

    story_meet(world);
    return world;
}

static void settle(struct world *world)
{
    world_run(world, 2 * STORY_MINUTE_MS);
}

static void restart(struct world *world, unsigned node)
{
    world_kill(world, node, VIRTUAL_DAMAGE_LOST);
    world_start(world, node);
}

static enum gossip_kept prune(struct world *world, unsigned node)
{
    struct gossip_pruned pruned;

    world_ask_members(world, node);
    world_run(world, 15 * STORY_SECOND_MS);
    assert_int_equal(world_prune(world, node, &nothing, &pruned), GOSSIP_OK);
    return pruned.kept;
}

static void prunes_all(struct world *world, unsigned node)
{
    assert_int_equal(prune(world, node), GOSSIP_KEPT_NOTHING);
}

static struct checker_stats stats_of(struct world *world)
{
    struct checker_stats stats;

    checker_stats(world_checker(world), &stats);
    return stats;
}

static enum gossip_member_state state_of(struct world *world, unsigned node, unsigned other)
{
    struct gossip_member member = {.size = sizeof(member)};

    for (size_t i = 0; memcmp(member.key, world_identity(world, other)->key, GOSSIP_KEY_SIZE) != 0;
         i++)
        assert_int_equal(gossip_member_get(world_gossip(world, node), i, &member), GOSSIP_OK);
    return member.state;
}

static void end_with(struct story *story, const char *values)
{
    assert_true(world_in_step(story->world));
    assert_string_equal(story_values(story->world, 0), values);
    assert_true(world_values_agree(story->world));
    story_end(story);
}

/* n5 has gone. The others prune without it. All know its state: the observer n4, a node and an
 * observer that join from the floor, and all of them after a restart. */
static void end_without_n5(struct story *story, enum gossip_member_state state, const char *values)
{
    struct world *world = story->world;

    world_heal(world);
    story_tells(world, 0, "n5 never gets this");
    settle(world);
    for (unsigned i = 0; i < 3; i++)
        prunes_all(world, i);
    world_add(world);
    world_add(world);
    settle(world);
    assert_int_equal(stats_of(world).floors_taken, 1);
    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (i == 4)
            continue;
        assert_int_equal(state_of(world, i, 4), state);
        restart(world, i);
        assert_int_equal(state_of(world, i, 4), state);
    }
    world_run(world, 10 * STORY_SECOND_MS);
    end_with(story, values);
}

static enum gossip_progress progress_of_first_peer(struct world *world)
{
    struct gossip_health health = {.size = sizeof(health)};

    assert_int_equal(gossip_health(world_gossip(world, 0), 0, &health), GOSSIP_OK);
    return health.progress;
}

STORY(old_member_is_named_and_gets_the_floor_after_its_upgrade, .seeds = 2)
{
    struct world *world = begin(story, 2, 0);
    struct gossip_cluster *next;

    world_stop(world, 1);
    story_puts(world, 0, "old");
    story_puts(world, 0, "new");
    world_add(world);
    world_run(world, 2 * ABSENT);
    prunes_all(world, 0);
    world_stop(world, 2);
    world_start(world, 1);
    world_gossip(world, 1)->node->receipts.version = GOSSIP_VERSION_NUMBER(0, 12, 0);
    settle(world);
    assert_int_equal(progress_of_first_peer(world), GOSSIP_PROGRESS_TOO_OLD);
    assert_int_equal(stats_of(world).floors_taken, 0);
    assert_int_equal(gossip_cluster_create_next(world_cluster(world), gossip_system_time(), &next),
                     GOSSIP_OK);
    assert_int_equal(renew_check_cluster(world_gossip(world, 0), next, false), GOSSIP_ERR_OLD);
    assert_int_equal(renew_check_cluster(world_gossip(world, 0), next, true), GOSSIP_OK);
    gossip_cluster_destroy(next);
    story_tells(world, 1, "of the old node");
    story_await(world, 0, 1, 1);

    restart(world, 1);
    world_start(world, 2);
    world_run(world, 3 * ABSENT);
    assert_int_equal(progress_of_first_peer(world), GOSSIP_PROGRESS_CAUGHT_UP);
    end_with(story, "new");
}

STORY(leaves, .seeds = 1)
{
    struct world *world = begin(story, 5, 1 << 3 | 1 << 6);

    story_puts(world, 4, "V");
    for (unsigned i = 0; i < 3; i++) {
        assert_true(world_leave(world, 4));
        world_run(world, 10 * STORY_SECOND_MS);
        assert_int_equal(world_last_result(world, 4).dot.seq, 2);
        assert_int_equal(world_last_result(world, 4).repeated, i > 0);
        assert_int_equal(story_try_put(world, 4, "too late", nullptr), GOSSIP_ERR_LEFT);
        if (i == 1)
            prunes_all(world, 4);
        restart(world, 4);
    }
    world_retire(world, 4);
    end_without_n5(story, GOSSIP_MEMBER_LEFT, "V");
}

/* n3 and the observer n4 talk to this node only. */
static void hear_from(struct world *world, unsigned node, bool restarts)
{
    story_part_all(world);
    story_link(world, 2, node);
    story_link(world, 3, node);
    world_run(world, 70 * STORY_SECOND_MS);
    for (unsigned i = 2; i < 4 && restarts; i++)
        restart(world, i);
}

/* n1 knows that n5 has left, and n2 evicts it. The seed's bits choose whether n2 knew, which of the
 * two the others hear first, and whether they restart. */
STORY(leaves_and_is_evicted, .seeds = 8)
{
    struct world *world = begin(story, 5, 1 << 3 | 1 << 6);
    bool evictor_knows = (story->seed & 1) != 0;
    unsigned first = story->seed >> 1 & 1;

    story_puts(world, 4, "V");
    story_meet(world);
    story_part_all(world);
    story_link(world, 4, 0);
    if (evictor_knows)
        story_link(world, 4, 1);
    story_puts(world, 4, "last");
    assert_true(world_leave(world, 4));
    world_run(world, 10 * STORY_SECOND_MS);
    world_retire(world, 4);
    assert_true(world_evict_by(world, 4, 1));
    hear_from(world, first, (story->seed & 4) != 0);
    for (unsigned i = 2; i < 4; i++)
        assert_int_equal(state_of(world, i, 4),
                         first == 0 ? GOSSIP_MEMBER_LEFT : GOSSIP_MEMBER_EVICTED);
    hear_from(world, 1 - first, (story->seed & 4) != 0);
    end_without_n5(story, GOSSIP_MEMBER_EVICTED, evictor_knows ? "last" : "V");
}

/* The eviction comes when the leaving is below all floors. */
STORY(evicted_below_floors, .seeds = 1)
{
    struct world *world = begin(story, 5, 1 << 3 | 1 << 6);

    story_puts(world, 4, "V");
    assert_true(world_leave(world, 4));
    for (unsigned i = 0; i < 3; i++)
        prunes_all(world, i);
    world_retire(world, 4);
    assert_true(world_evict_by(world, 4, 1));
    end_without_n5(story, GOSSIP_MEMBER_EVICTED, "V");
}

/* V is below all floors, and R above. When R is cut off, V is the value again. */
STORY(cut_above_floor, .seeds = 2)
{
    struct world *world = begin(story, 3, 0);

    story_puts(world, 0, "V");
    for (unsigned i = 0; i < 3; i++)
        prunes_all(world, i);
    world_isolate(world, 2);
    story_puts(world, 1, "R");
    assert_int_equal(prune(world, 0), GOSSIP_KEPT_MEMBER);
    assert_string_equal(story_values(world, 0), "R");
    assert_true(world_evict_by(world, 1, 2));
    world_rejoin(world, 2);
    settle(world);
    assert_int_equal(stats_of(world).values_found, 0);
    end_with(story, "V");
}

/* Holds back the long datagrams from n3 to n1, which bring V, and keeps the first. */
struct held_page {
    size_t size;
    uint8_t data[GOSSIP_DATAGRAM_MAX];
};

static bool hold_page(void *context, unsigned from, unsigned to,
                      const struct gossip_datagram *datagram)
{
    struct held_page *held = context;

    if (from != 2 || to != 0 || datagram->size < 1000)
        return false;
    if (held->size == 0) {
        held->size = datagram->size;
        memcpy(held->data, datagram->data, datagram->size);
    }
    return true;
}

/* n1 lacks V after a cut below its floor. While V is on its way, it is deleted, and n1 prunes the
 * delete. */
STORY(value_arrives_after_its_delete, .seeds = 2)
{
    struct world *world = begin(story, 3, 0);
    const struct gossip_address from = world_address(world, 2);
    struct held_page held = {};
    struct gossip_pruned pruned;
    char value[751] = "";

    story_puts(world, 0, memset(value, 'V', sizeof(value) - 1));
    story_meet(world);
    world_isolate(world, 2);
    story_puts(world, 1, "R");
    world_run(world, ABSENT);
    prunes_all(world, 0);
    assert_true(world_evict_by(world, 1, 2));
    world_set_tap(world, hold_page, &held);
    world_rejoin(world, 2);
    for (unsigned ms = 0; held.size == 0 && ms < ABSENT; ms += 10)
        world_run(world, 10);
    assert_int_not_equal(held.size, 0);
    story_puts(world, 2, nullptr);
    story_await(world, 0, 2, 1);
    world_ask_members(world, 0);
    world_run(world, 200);
    assert_int_equal(world_prune(world, 0, &nothing, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.events, 1);
    assert_non_null(world_gossip(world, 0)->node->audits.present);
    story_inject(world, 0, &from, held.data, held.size);
    world_set_tap(world, nullptr, nullptr);
    settle(world);
    end_with(story, "");
}

static void write_key(struct world *world, unsigned node, unsigned number, const char *text)
{
    struct gossip_publication put = story_put_of(text, nullptr);
    char key[32];

    snprintf(key, sizeof(key), "shelf/%010u", number);
    put.key = key;
    assert_true(world_publish_with(world, node, &put));
}

static void fill_keys(struct world *world, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        write_key(world, 0, i, "V");
        if (i % 100 == 99)
            world_run(world, STORY_SECOND_MS);
    }
    story_settle(world);
}

static bool count_bytes(void *context, unsigned from, unsigned to,
                        const struct gossip_datagram *datagram)
{
    (void)from, (void)to;
    *(uint64_t *)context += datagram->size;
    return false;
}

/* n3 has joined from a floor, so it and n1 compare their values again when n2 is evicted. The two
 * lists would take over 500 kB. */
STORY(eviction_that_cuts_nothing_costs_little, .stores = IN_MEMORY, .seeds = 1, .is_dear = true)
{
    struct world *world = begin(story, 2, 0);
    uint64_t bytes = 0;

    fill_keys(world, 5000);
    prunes_all(world, 0);
    prunes_all(world, 1);
    world_add(world);
    settle(world);
    assert_int_equal(stats_of(world).floors_taken, 1);
    world_retire(world, 1);
    settle(world);
    world_set_tap(world, count_bytes, &bytes);
    assert_true(world_evict_by(world, 1, 0));
    settle(world);
    world_set_tap(world, nullptr, nullptr);
    print_message("two minutes with an eviction: %u bytes\n", (unsigned)bytes);
    assert_in_range(bytes, 1, 30000);
    end_with(story, "");
}

/* n2 replaces or deletes some of many values, and n1 prunes these. n3 never sees that, so its
 * eviction of n2 cuts nothing that it knows. n1 gets each value back, wherever it is in the list,
 * and reads little else. */
static void values_come_back_from_a_long_list(struct story *story)
{
    constexpr int KEYS = 2100;
    static const unsigned lost[][3] = {
        {0, 127, 508}, {509, 1016, KEYS - 1}, {1017, 1524, 1300}, {2032, 2033, 1525}};
    struct world *world = begin(story, 3, 0);
    uint64_t bytes = 0;

    fill_keys(world, KEYS);
    world_isolate(world, 2);
    for (unsigned i = 0; i < 3; i++)
        write_key(world, 1, lost[story->seed % 4][i], i == 1 ? nullptr : "R");
    world_run(world, ABSENT);
    prunes_all(world, 0);
    world_retire(world, 1);
    assert_true(world_evict_by(world, 1, 2));
    world_set_tap(world, count_bytes, &bytes);
    world_rejoin(world, 2);
    settle(world);
    world_set_tap(world, nullptr, nullptr);
    assert_int_equal(stats_of(world).values_found, 3);
    assert_in_range(bytes, 1, 250000); /* Whole lists take 400 kB or more. */
    end_with(story, "");
}

static void test_values_come_back_from_a_long_list(void **)
{
    story_tell_over(values_come_back_from_a_long_list, WORLD_MEMORY, 4);
    story_tell_over(values_come_back_from_a_long_list, WORLD_SQLITE, 1);
}

/* Only n2 gets "first". n3 is set back, writes "second" with the same dot, and prunes it. n1 does
 * not prune, so it proves the fork when n2 is back. */
STORY(fork_below_floor, .stores = ON_SQLITE, .seeds = 3)
{
    struct world *world = begin(story, 3, 0);

    story_tells(world, 2, "before");
    story_meet(world);
    story_back_up(world, 2);
    world_isolate(world, 0);
    story_tells(world, 2, "first");
    story_await(world, 1, 2, 2);
    world_stop(world, 1);
    story_set_back(world, 2);
    story_puts(world, 2, "second");
    world_rejoin(world, 0);
    world_heal(world);
    world_run(world, ABSENT);
    prunes_all(world, 2);
    world_start(world, 1);
    settle(world);
    for (unsigned round = 0; round < 2; round++) {
        assert_int_equal(stats_of(world).reissued_puts, 1);
        for (unsigned i = 0; i < 3; i++)
            prunes_all(world, i);
        restart(world, 2);
        settle(world);
    }
    world_add(world);
    settle(world);
    assert_int_equal(stats_of(world).reissued_puts, 1);
    end_with(story, "second");
}

/* n1 gets only the first event that n3 will forget, so it can prove the fork. n4 gets the rest. */
static struct world *begin_pruned_branch(struct story *story)
{
    struct world *world = begin(story, 4, 0);

    story_puts(world, 1, "old");
    story_meet(world);
    story_back_up(world, 2);
    story_tells(world, 2, "first");
    story_meet(world);
    world_stop(world, 0);
    world_run(world, ABSENT);
    return world;
}

static void fork_pruned_branch(struct world *world)
{
    story_set_back(world, 2);
    story_tells(world, 2, "second");
    world_start(world, 0);
    story_link(world, 0, 2);
    settle(world);
}

/* The seed chooses whether n4 stores more events above its floor. */
STORY(holder_has_pruned_the_branch, .stores = ON_SQLITE, .seeds = 4)
{
    struct world *world = begin_pruned_branch(story);
    bool has_more = story->seed % 2 == 0;

    world_isolate(world, 1);
    world_run(world, ABSENT);
    story_puts(world, 2, "kept");
    prunes_all(world, 3);
    for (unsigned i = 0; i < 100 && has_more; i++)
        story_tells(world, 2, "stored");
    if (has_more)
        story_puts(world, 2, "stored");
    world_run(world, STORY_SECOND_MS);
    fork_pruned_branch(world);
    world_rejoin(world, 1);
    story_meet(world);
    settle(world);
    assert_int_equal(story_stats(world, 2).reissued, has_more ? 104 : 3);
    restart(world, 2);
    settle(world);
    assert_int_equal(story_stats(world, 2).reissued, 0);
    end_with(story, has_more ? "stored" : "kept old");
}

/* n3 is asked to leave before it knows of its fork. */
STORY(owner_reads_the_pruned_branch_before_it_leaves, .stores = ON_SQLITE, .seeds = 3)
{
    struct world *world = begin_pruned_branch(story);

    world_isolate(world, 1);
    world_run(world, ABSENT);
    story_puts(world, 2, "kept");
    prunes_all(world, 3);
    story_set_back(world, 2);
    story_tells(world, 2, "second");
    assert_true(world_leave(world, 2));
    world_start(world, 0);
    world_rejoin(world, 1);
    world_heal(world);
    settle(world);
    settle(world);
    assert_int_equal(state_of(world, 0, 2), GOSSIP_MEMBER_LEFT);
    world_retire(world, 2);
    end_with(story, "kept old");
}

static bool copy_waits_at_n3(struct world *world)
{
    return world_gossip(world, 2)->node->reissue.waiting_count > 0;
}

/* n2 has the whole branch, and comes back when "two" has its copy; with even seeds, while "two"
 * waits for that. "one" must not return. */
STORY(whole_branch_comes_after_the_pruned_one, .stores = ON_SQLITE, .seeds = 2)
{
    struct world *world = begin_pruned_branch(story);
    bool is_early = story->seed % 2 == 0;

    story_puts(world, 2, "one");
    story_puts(world, 2, "two");
    prunes_all(world, 3);
    world_stop(world, 1);
    fork_pruned_branch(world);
    world_heal(world);
    assert_true(world_run_until(world, copy_waits_at_n3, ABSENT));
    if (!is_early)
        settle(world);
    assert_int_equal(story_stats(world, 2).reissued, is_early ? 2 : 3);
    world_start(world, 1);
    settle(world);
    assert_int_equal(story_stats(world, 2).reissued, 4);
    end_with(story, is_early ? "two" : "two old");
}

/* n2 and n3 prune before they meet n1, which has pruned too. They are still new. */
STORY(joiners_have_floors, .seeds = 1)
{
    struct world *world = story_begin_with(story, 3, &(struct world_options){});

    world_split(world, 1);
    story_puts(world, 0, "V");
    story_tells(world, 1, "elsewhere");
    for (unsigned i = 0; i < 3; i++)
        prunes_all(world, i);
    restart(world, 1);
    restart(world, 2);
    world_run(world, 10 * STORY_SECOND_MS);
    world_heal(world);
    settle(world);
    end_with(story, "V");
}

static enum gossip_gap gap_of(struct world *world, unsigned node)
{
    struct gossip_floor floor = {.size = sizeof(floor)};

    assert_int_equal(gossip_floor(world_gossip(world, node), &floor), GOSSIP_OK);
    return floor.gap;
}

/* n3 writes more than it forgot, all others have pruned that, and n4 has the new branch. That is a
 * split. The others agree once n3 and n4 are removed. */
STORY(fork_without_proof, .stores = ON_SQLITE, .seeds = 1)
{
    static const unsigned nodes[] = {0, 1, 2, 3};
    struct world *world = begin(story, 4, 0);
    uint64_t exchanges;

    world_isolate(world, 3);
    world_run(world, ABSENT);
    story_back_up(world, 2);
    story_puts(world, 2, "V");
    story_tells(world, 2, "forgotten");
    prunes_all(world, 0);
    prunes_all(world, 1);
    story_set_back(world, 2);
    story_puts(world, 2, "W");
    assert_false(checker_excuse_apart(world_checker(world), nodes, 4, true));
    story_puts(world, 2, "X");
    story_puts(world, 2, "Y");
    world_rejoin(world, 3);
    world_heal(world);
    world_split(world, 2);
    settle(world);
    assert_int_equal(story_have(world, 3, 2), 3);
    world_heal(world);
    world_run(world, ABSENT);
    assert_true(checker_excuse_apart(world_checker(world), nodes, 4, true));
    assert_false(checker_excuse_apart(world_checker(world), nodes, 4, false));
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(gap_of(world, i), GOSSIP_GAP_FORKED);
    exchanges = story_stats(world, 2).exchanges;
    world_run(world, ABSENT);
    assert_in_range(story_stats(world, 2).exchanges - exchanges, 1, ABSENT / STORY_SECOND_MS / 5);
    assert_int_equal(prune(world, 2), GOSSIP_KEPT_MEMBER);
    assert_string_equal(story_log(world, 2), "W X Y");
    assert_true(world_remove(world, 2, 0, false) && world_remove(world, 3, 0, false));
    settle(world);
    assert_int_equal(gap_of(world, 0), GOSSIP_GAP_NONE);
    end_with(story, "V");
}

/* The id that a reader at node shows for the put of "Y". */
static void read_id_of_y(struct world *world, unsigned node, char ret_id[2 * GOSSIP_ID_SIZE + 1])
{
    struct gossip_reader *reader;
    struct gossip_event event;
    int found;

    assert_int_equal(gossip_reader_open(world_gossip(world, node), nullptr, &reader), GOSSIP_OK);
    while ((found = gossip_reader_next(reader, &event)) != 0) {
        if (found == GOSSIP_ERR_PRUNED)
            assert_true(gossip_reader_accept_loss(reader) > 0);
        else if (event.size == 1 && *(const char *)event.data == 'Y')
            memcpy(ret_id, gossip_reader_id(reader), 2 * GOSSIP_ID_SIZE + 1);
        else
            assert_int_equal(found, 1);
    }
    gossip_reader_close(reader);
}

/* n2 forks where n1 has pruned, and joins again before they meet; a renewal must wait until then.
 * Its branch is the longer one, or the shorter. */
STORY(fork_of_a_former_key, .stores = ON_SQLITE, .seeds = 3)
{
    struct world *world = begin(story, 2, 0);
    bool is_renewed = story->seed % 3 == 0;
    char ids[2][2 * GOSSIP_ID_SIZE + 1] = {"original", "copy"};

    story_back_up(world, 1);
    story_puts(world, 1, "V");
    story_tells(world, 1, "forgotten");
    prunes_all(world, 0);
    story_set_back(world, 1);
    if (story->seed % 3 != 2) {
        story_puts(world, 1, "W");
        story_puts(world, 1, "X");
    }
    story_puts(world, 1, "Y");
    read_id_of_y(world, 1, ids[0]);
    world_stop(world, 1);
    assert_int_equal(world_renew_node(world, 1), GOSSIP_ERR_SET_BACK);
    if (!is_renewed) {
        assert_true(world_remove(world, 1, 0, false));
        assert_int_equal(world_join_again(world, 1, 0), GOSSIP_OK);
    }
    world_start(world, 1);
    world_heal(world);
    world_run(world, ABSENT);
    world_stop(world, 1);
    assert_true(!is_renewed || world_renew_node(world, 1) == GOSSIP_OK);
    world_start(world, 1);
    world_add(world);
    settle(world);
    read_id_of_y(world, 0, ids[1]);
    assert_string_equal(ids[0], ids[1]);
    end_with(story, "Y V");
}

/* n2 forks where n1 has pruned, and is told to leave before they meet. */
STORY(forked_node_leaves, .stores = ON_SQLITE, .seeds = 3)
{
    struct world *world = begin(story, 2, 0);

    story_back_up(world, 1);
    story_puts(world, 1, "V");
    story_tells(world, 1, "forgotten");
    prunes_all(world, 0);
    story_set_back(world, 1);
    story_puts(world, 1, "Y");
    assert_true(world_leave(world, 1));
    settle(world);
    world_rejoin(world, 1);
    world_heal(world);
    settle(world);
    assert_int_equal(state_of(world, 0, 1), GOSSIP_MEMBER_LEFT);
    world_retire(world, 1);
    end_with(story, "Y V");
}

/* "V" lasts, and "W" has a ttl and the same dot. n2 counts that ttl, and then takes n1's floor. */
STORY(ttl_spares_the_other_branch, .stores = ON_SQLITE, .seeds = 1)
{
    struct gossip_publication expiring = story_put_of("W", nullptr);
    struct world *world = begin(story, 2, 0);

    expiring.ttl_ms = 2 * (uint64_t)ABSENT;
    story_back_up(world, 1);
    story_puts(world, 1, "V");
    story_tells(world, 1, "forgotten");
    prunes_all(world, 0);
    story_set_back(world, 1);
    assert_int_equal(world_tell_with(world, 1, &expiring), GOSSIP_OK);
    settle(world);
    world_rejoin(world, 1);
    world_heal(world);
    world_run(world, ABSENT);
    assert_string_equal(story_values(world, 1), "W V");
    world_run(world, 3 * (uint64_t)ABSENT);
    end_with(story, "V");
}

/* n1 is set back to a time before n3 came, and removes the one member that it knows. n3 finds it
 * within minutes; or is a stranger for long, because the cluster has a new key. */
STORY(founder_keeps_its_branch, .stores = ON_SQLITE, .seeds = 2)
{
    const struct gossip_retention rules = {.size = sizeof(rules), .alone_ms = GOSSIP_ALONE_MS};
    struct world *world = begin(story, 2, 0);
    bool is_stranger = story->seed % 2 == 0;
    struct gossip_pruned pruned;

    world_retire(world, 1);
    story_back_up(world, 0);
    world_add(world);
    settle(world);
    story_puts(world, 0, "V");
    story_tells(world, 0, "forgotten");
    settle(world);
    story_set_back(world, 0);
    story_puts(world, 0, "W");
    assert_true(world_remove(world, 1, 0, false));
    if (is_stranger) {
        assert_true(world_renew(world, 0));
        world_heal(world);
        world_run(world, 2 * GOSSIP_ALONE_MS);
    }
    assert_int_equal(world_prune(world, 0, &rules, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.events, 0);
    assert_true(!is_stranger || world_admit(world, 2, 0));
    world_heal(world);
    world_run(world, ABSENT);
    end_with(story, "W V");
}

STORY(evicts_many_epochs, .stores = ON_SQLITE, .seeds = 1)
{
    constexpr int EPOCHS = 70;
    struct world *world = story_begin_with(
        story, 3, &(struct world_options){.budgets[GOSSIP_BUDGET_EPOCHS] = EPOCHS});
    struct gossip_author author;
    uint64_t counted = 0;

    story_meet(world);
    for (unsigned i = 0; i < EPOCHS; i++) {
        story_puts(world, 2, "V");
        world_stop(world, 2);
        world_backup(world, 2);
        assert_true(world_copy_back(world, 2));
        world_start(world, 2);
    }
    settle(world);
    assert_true(world_evict_by(world, 2, 0));
    settle(world);
    restart(world, 1);
    for (uint32_t i = 0; gossip_author(world_gossip(world, 1), i, &author) == GOSSIP_OK; i++) {
        assert_int_equal(author.contested, 0);
        counted += author.cut > 1;
    }
    assert_int_equal(counted, EPOCHS);
    assert_int_equal(gossip_verify(world_gossip(world, 1), nullptr, nullptr, nullptr), GOSSIP_OK);
    settle(world);
    end_with(story, "V");
}

/* An outbox repeats its last request as its first call, while the node still asks its peers. */
STORY(once_request_holds_pruning, .seeds = 1)
{
    const struct gossip_publication payment = {
        .size = sizeof(payment), .data = "pay", .data_size = 3, .once = "row-1", .once_size = 5};
    struct world *world = begin(story, 2, 0);
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    struct gossip *gossip = world_gossip(world, 0);
    uint64_t ticket;

    story_tells(world, 0, "first");
    world_ask_members(world, 0);
    settle(world);
    assert_int_equal(gossip_publish_with(gossip, &payment, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_prune(gossip, &nothing, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.kept, GOSSIP_KEPT_BUSY);
    assert_int_equal(pruned.events, 0);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE); /* The checker has not seen the request. */
    story_end(story);
}

/* n1 has one branch of n3, and evicts it. n2 has pruned the other branch past the cut, so it knows
 * no hash there but the one in the eviction. */
STORY(eviction_names_other_branch, .stores = ON_SQLITE, .seeds = 1)
{
    static const unsigned nodes[] = {0, 1};
    struct world *world = begin(story, 3, 0);

    story_puts(world, 0, "V");
    story_meet(world);
    story_back_up(world, 2);
    world_isolate(world, 1);
    story_tells(world, 2, "first branch");
    story_await(world, 0, 2, 1);
    world_stop(world, 0);
    story_set_back(world, 2);
    world_rejoin(world, 1);
    world_heal(world);
    story_tells(world, 2, "second branch");
    story_tells(world, 2, "and more of it");
    world_run(world, ABSENT);
    prunes_all(world, 1);
    world_isolate(world, 0);
    world_start(world, 0);
    assert_true(world_evict_by(world, 2, 0));
    world_rejoin(world, 0);
    settle(world);
    assert_int_equal(story_have(world, 1, 2), 1);
    assert_int_equal(gap_of(world, 1), GOSSIP_GAP_NONE);
    assert_true(checker_excuse_apart(world_checker(world), nodes, 2, false));
    assert_true(world_values_agree(world));
    story_end(story);
}

/* n3 is away for four fifths of the limit, and n1 has saved that. */
static struct world *begin_without_n3(struct story *story)
{
    struct world *world = story_begin_with(
        story, 3, &(struct world_options){.absent_ms = ABSENT, .has_reserve = true});

    story_meet(world);
    world_stop(world, 2);
    world_run(world, ABSENT / 5 * 4);
    return world;
}

/* n1 keeps a new event for n3, which it has heard just now, until the whole limit has passed. */
static void end_waiting_for_n3(struct story *story)
{
    struct world *world = story->world;

    story_tells(world, 0, "n3 lacks this");
    world_run(world, ABSENT / 2);
    assert_int_equal(prune(world, 0), GOSSIP_KEPT_MEMBER);
    world_run(world, ABSENT / 2);
    prunes_all(world, 0);
    story_end(story);
}

/* Whenever n1 takes its disk to have room again, a large event shows that it has not. */
static void write_in_vain(struct world *world, uint64_t ms)
{
    static const uint8_t large[60000];

    for (uint64_t end = world_now(world) + ms; world_now(world) < end;) {
        assert_true(world_publish(world, 0, large, sizeof(large)));
        world_run(world, STORY_SECOND_MS / 2);
    }
    assert_int_equal(world_last_result(world, 0).error, GOSSIP_ERR_FULL);
}

/* n3 is back for a while when the disk of n1 is full. n1 still knows that at its next start, when
 * no other node has heard n3 for the whole limit. */
STORY(returns_to_full_disk, .stores = ON_SQLITE)
{
    struct world *world = begin_without_n3(story);

    world_fill_disk(world, 0, 0);
    write_in_vain(world, 70 * STORY_SECOND_MS); /* Now it looks for room only once a minute. */
    world_start(world, 2);
    write_in_vain(world, 10 * STORY_SECOND_MS);
    world_stop(world, 2);
    world_kill(world, 0, VIRTUAL_DAMAGE_LOST);
    world_fill_disk(world, 0, UINT64_MAX);
    world_run(world, ABSENT);
    world_start(world, 0);
    end_waiting_for_n3(story);
}

/* n1 can save nothing at all while n3 is back, and is then made again from its store, as after each
 * save that finds no room. n2 is down, and cannot remind it. */
STORY(returns_unsaved)
{
    struct world *world = begin_without_n3(story);

    world_stop(world, 1);
    world_fail_saves(world, 0, GOSSIP_ERR_FULL);
    world_start(world, 2);
    world_run(world, 20 * STORY_SECOND_MS);
    world_stop(world, 2);
    assert_true(story_stats(world, 0).read_only);
    assert_int_equal(rebuild_node(world_gossip(world, 0)), GOSSIP_OK);
    world_fail_saves(world, 0, GOSSIP_OK);
    world_run(world, 40 * STORY_SECOND_MS);
    restart(world, 0);
    world_start(world, 1);
    end_waiting_for_n3(story);
}

/* The time goes on although n1 finds its disk full again and again, so that it can prune at last.
 */
STORY(absent_from_full_disk)
{
    struct world *world = begin_without_n3(story);

    story_tells(world, 0, "n3 lacks this");
    for (unsigned i = 0; i < 3; i++) {
        world_fail_saves(world, 0, GOSSIP_ERR_FULL);
        write_in_vain(world, ABSENT / 10);
        assert_int_equal(rebuild_node(world_gossip(world, 0)), GOSSIP_OK);
    }
    world_fail_saves(world, 0, GOSSIP_OK);
    prunes_all(world, 0);
    story_end(story);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DEAR(test_values_come_back_from_a_long_list, nullptr, story_teardown),
    };

    return STORIES_RUN_WITH(tests);
}
