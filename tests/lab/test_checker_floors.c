/*
 * The checker finds wrong pruning. Each crime changes the memory or the store of a real node, or
 * tells the checker of a commit that no node would make.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "cmd/lab/sim/checker/checker_state.h"
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/floors/floor_store.h"
#include "gossip/library/service.h"
#include "gossip/values/key_index.h"
#include "gossip/values/sole.h"

/* Each crime begins here: n2 has put V, and n1 has replaced it by R. All three nodes have both, and
 * n1 knows that. */
constexpr int ABSENT = 10 * STORY_MINUTE_MS;

static const struct gossip_retention nothing = {.size = sizeof(nothing)};

static struct gossip_node *n1(struct world *world)
{
    return world_gossip(world, 0)->node;
}

static void prune(struct world *world)
{
    world_prune(world, 0, &nothing, &(struct gossip_pruned){});
}

static void write_alone(struct world *world)
{
    world_isolate(world, 0);
    story_tells(world, 0, "alone");
}

static void believe_all(struct world *world)
{
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(
            gossip_vclock_copy(&n1(world)->peers.items[i]->holdings.clock, &n1(world)->have),
            GOSSIP_OK);
}

static void ignore_member(struct world *world)
{
    write_alone(world);
    believe_all(world);
    prune(world);
}

static void give_up_early(struct world *world)
{
    world_stop(world, 2);
    story_tells(world, 0, "news");
    world_run(world, ABSENT / 2);
    n1(world)->options.absent_ms = ABSENT / 4;
    prune(world);
}

/* A member's time begins with the first certificate of its key, even if it shows another itself. */
static void give_up_recertified(struct world *world)
{
    struct signer signer = identity_signer(world_identity(world, 1));
    struct gossip_record record = {.kind = GOSSIP_RECORD_SIGNED};
    struct certificate other;

    certificate_make(world->crypto, &signer, world_identity(world, 2)->key, "n3", 0, &other);
    record.as.signed_record.type = GOSSIP_SIGNED_CERTIFICATE;
    record.as.signed_record.bytes = other.bytes;
    record.as.signed_record.size = other.size;
    memcpy(record.as.signed_record.id, other.id, GOSSIP_HASH_SIZE);
    checker_forget_members(world_checker(world), 0);
    checker_learn_member(world_checker(world), 0, &record, true);
    give_up_early(world);
}

static void prune_only_copy(struct world *world)
{
    write_alone(world);
    world_run(world, 2 * ABSENT);
    believe_all(world);
    prune(world);
}

static void overcount(struct world *world)
{
    write_alone(world);
    believe_all(world);
}

static void invent_leaving(struct world *world)
{
    n1(world)->peers.items[0]->has_left = true;
}

static void forget_leaving(struct world *world)
{
    assert_true(world_leave(world, 0));
    world_run(world, STORY_SECOND_MS);
    n1(world)->has_left = false;
}

static void prune_unasked(struct world *world)
{
    assert_int_equal(gossip_prune(world_gossip(world, 0), &nothing,
                                  &(struct gossip_pruned){.size = sizeof(struct gossip_pruned)}),
                     GOSSIP_OK);
}

static void prune_against(struct world *world, struct gossip_retention retention)
{
    checker_set_retention(world_checker(world), &retention);
    prune_unasked(world);
    checker_set_retention(world_checker(world), nullptr);
}

static void ignore_age(struct world *world)
{
    prune_against(world, (struct gossip_retention){.keep_ms = STORY_HOUR_MS});
}

static void ignore_bytes(struct world *world)
{
    prune_against(world, (struct gossip_retention){.keep_bytes = 300});
}

static void ignore_count(struct world *world)
{
    prune_against(world, (struct gossip_retention){.keep_events = 1});
}

static void ignore_keep_from(struct world *world)
{
    prune_against(world, (struct gossip_retention){.keep_from = 2});
}

static void ignore_reader(struct world *world)
{
    checker_cursor(world_checker(world), 0, 1);
    prune(world);
}

static void ignore_count_in_a_jam(struct world *world)
{
    world_gossip(world, 0)->room.is_jammed = true;
    ignore_count(world);
}

/* Only a limit may drop a replaced put with a ttl. */
static void prune_only_copy_in_a_jam(struct world *world)
{
    struct gossip_publication put = story_put_of("brief", nullptr);

    put.ttl_ms = STORY_HOUR_MS;
    world_isolate(world, 0);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(world_tell_with(world, 0, &put), GOSSIP_OK);
    world_run(world, 2 * ABSENT);
    believe_all(world);
    world_gossip(world, 0)->room.is_jammed = true;
    world_prune(world, 0, &(struct gossip_retention){.size = sizeof(nothing), .keep_events = 1},
                &(struct gossip_pruned){});
}

/* Tells the checker that the floor of n1 covers all that writer has written. */
static void tell_floor(struct world *world, unsigned writer, int result, bool is_durable)
{
    const struct gossip_node *node = world_gossip(world, writer)->node;
    struct gossip_record record = {.kind = GOSSIP_RECORD_AUTHOR,
                                   .as.author = node->authors.items[node->self]->stored};

    record.as.author.number = story_author(world, 0, writer);
    record.as.author.floor = record.as.author.have;
    checker_set_retention(world_checker(world), &nothing);
    checker_committed(world_checker(world), 0,
                      &(struct gossip_commit){.records = &record, .record_count = 1}, result,
                      is_durable);
}

static void leave_cause_above(struct world *world)
{
    tell_floor(world, 0, GOSSIP_OK, true);
}

static void skip_sync(struct world *world)
{
    tell_floor(world, 1, GOSSIP_OK, false);
}

static void lose_floor(struct world *world)
{
    tell_floor(world, 1, GOSSIP_OK, true);
}

static void go_on_after_failure(struct world *world)
{
    tell_floor(world, 1, GOSSIP_ERR_IO, false);
}

static void take_needless_floor(struct world *world)
{
    story_tells(world, 1, "on its way");
    tell_floor(world, 1, GOSSIP_OK, true);
}

static void remove_above_floor(struct world *world)
{
    const struct gossip_commit commit = {.removals = &(struct gossip_removal){0, 1},
                                         .removal_count = 1};

    checker_committed(world_checker(world), 0, &commit, GOSSIP_OK, true);
}

/* Prunes V and R at n1. Then removes R from the kept values, or adds V. */
static void change_kept(struct world *world, bool removes)
{
    const struct gossip_retention one = {.size = sizeof(one), .keep_events = !removes};
    struct kept_event event = {};
    struct floor_commit commit;

    assert_int_equal(world_prune(world, 0, &one, &(struct gossip_pruned){}), GOSSIP_OK);
    assert_int_equal(kept_next(kept_of(n1(world)), STORY_KEY, &event), 1);
    assert_true(kept_get_links(kept_of(n1(world)), &event) >= 0);
    prune(world);
    assert_true(world_values_agree(world));
    floor_commit_begin(n1(world), kept_of(n1(world)), &commit);
    assert_int_equal(removes ? kept_remove(&commit.changes, &event)
                             : kept_add(&commit.changes, &event.place, &event.excerpt),
                     GOSSIP_OK);
    assert_int_equal(floor_commit_save(n1(world), &commit), GOSSIP_OK);
    floor_commit_clear(&commit);
    kept_event_clear(&event);
    key_index_soles(n1(world))->revision++; /* No real change of the floor leaves that as it is. */
    assert_false(world_values_agree(world));
    world_read_all(world);
}

static void lose_value(struct world *world)
{
    change_kept(world, true);
}

static void bring_value_back(struct world *world)
{
    change_kept(world, false);
}

static void test_crimes(void **)
{
    static const struct {
        void (*commit)(struct world *world);
        enum invariant invariant;
        const char *words;
    } crimes[] = {
        {prune, INVARIANT_NONE, ""},
        {ignore_member, INVARIANT_RETENTION, "n2 lacks, which is present"},
        {give_up_early, INVARIANT_RETENTION, "n3 lacks, which is present"},
        {give_up_recertified, INVARIANT_RETENTION, "n3 lacks, which is present"},
        {prune_only_copy, INVARIANT_RETENTION, "no other member has"},
        {overcount, INVARIANT_RETENTION, "2 members have an event, and 0 have"},
        {invent_leaving, INVARIANT_RETENTION, "has left"},
        {forget_leaving, INVARIANT_RETENTION, "whether n1 has left"},
        {prune_unasked, INVARIANT_RETENTION, "nobody has asked"},
        {ignore_age, INVARIANT_RETENTION, "its retention keeps"},
        {ignore_bytes, INVARIANT_RETENTION, "its retention keeps"},
        {ignore_count, INVARIANT_RETENTION, "its retention keeps"},
        {ignore_keep_from, INVARIANT_RETENTION, "its reader"},
        {ignore_reader, INVARIANT_RETENTION, "its reader"},
        {prune_only_copy_in_a_jam, INVARIANT_RETENTION, "no other member has"},
        {ignore_count_in_a_jam, INVARIANT_RETENTION, "its retention keeps"},
        {leave_cause_above, INVARIANT_RETENTION, "a cause of it above"},
        {skip_sync, INVARIANT_DURABLE, "a crash could undo"},
        {lose_floor, INVARIANT_DURABLE, "another floor than it has saved"},
        {go_on_after_failure, INVARIANT_DURABLE, "outcome is unknown"},
        {take_needless_floor, INVARIANT_RETENTION, "had to keep for it"},
        {remove_above_floor, INVARIANT_RETENTION, "above its floor"},
        {lose_value, INVARIANT_VALUES, "does not show this"},
        {bring_value_back, INVARIANT_VALUES, "a key with 1 values"},
    };

    for (size_t i = 0; i < sizeof(crimes) / sizeof(crimes[0]); i++) {
        struct world *world =
            world_create(&(struct world_options){.seed = 1, .nodes = 3, .absent_ms = ABSENT});
        const struct violation *violation = world_violation(world);

        story_puts(world, 1, "V");
        story_meet(world);
        story_puts(world, 0, "R");
        world_ask_members(world, 0);
        world_run(world, 10 * STORY_SECOND_MS);
        crimes[i].commit(world);
        world_examine(world);
        if (violation->invariant != crimes[i].invariant ||
            strstr(violation->witness, crimes[i].words) == nullptr)
            fail_msg("crime %zu: %s: %s", i, invariant_name(violation->invariant),
                     violation->witness);
        world_destroy(world);
    }
}

enum { FULL, AWAY, JOINER };

static bool has_pruned(struct world *world)
{
    return n1(world)->floor.marks.passed >= 3;
}

static bool has_joined(struct world *world)
{
    return world_gossip(world, JOINER)->node->floor.exists;
}

/* The first node has a value below its floor, and can prune nothing more. */
static struct world *keep_a_value(struct story *story)
{
    struct world *world = story_begin_with(
        story, 2, &(struct world_options){.stopped = true, .has_reserve = true, .nodes_max = 3});

    for (unsigned i = FULL; i <= AWAY; i++) {
        world_configure(world, i, "keep = 1\n");
        world_start(world, i);
    }
    story_puts(world, FULL, "kept");
    for (unsigned i = 0; i < 3; i++)
        story_tells(world, FULL, "pruned");
    assert_true(world_run_until(world, has_pruned, STORY_HOUR_MS));
    world_stop(world, AWAY);
    return world;
}

static void take_the_floor(struct world *world)
{
    world_add(world);
    assert_true(world_run_until(world, has_joined, STORY_HOUR_MS));
    assert_in_range(story_have(world, JOINER, FULL), 3, 4);
}

/* A full node has dropped the kept value of a key whose delete it cannot prune. A joiner has just
 * taken its floor, and lacks that delete. */
static struct world *join_a_full_node(struct story *story)
{
    struct world *world = keep_a_value(story);

    story_puts(world, FULL, nullptr);
    world_fill_disk(world, FULL, 0);
    for (unsigned i = 0; n1(world)->floor.marks.kept > 0; i++) {
        assert_in_range(i, 0, 1000);
        (void)world_tell(world, FULL, "fills the rest");
        world_run(world, STORY_SECOND_MS);
    }
    world_fill_disk(world, FULL, UINT64_MAX);
    take_the_floor(world);
    assert_string_equal(story_values(world, JOINER), "");
    return world;
}

STORY(joiner_may_lack_a_deleted_key, .stores = ON_SQLITE)
{
    world_read_all(join_a_full_node(story));
    story_end(story);
}

static void require_found(struct story *story)
{
    world_read_all(story->world);
    assert_int_equal(world_violation(story->world)->invariant, INVARIANT_VALUES);
    world_destroy(story->world);
    story->world = nullptr;
}

STORY(ready_joiner_may_not, .stores = ON_SQLITE)
{
    struct world *world = join_a_full_node(story);

    world_gossip(world, JOINER)->node->readiness.supply = SUPPLY_SO_FAR;
    require_found(story);
}

/* With odd seeds a later put has replaced the value, but the key still lives. */
STORY(full_node_may_lose_no_living_key, .stores = ON_SQLITE)
{
    struct world *world = keep_a_value(story);
    struct kept_event event = {};
    struct floor_commit commit;

    if (story->seed % 2 == 1)
        story_puts(world, FULL, "newer");
    assert_int_equal(kept_next(kept_of(n1(world)), STORY_KEY, &event), 1);
    floor_commit_begin(n1(world), kept_of(n1(world)), &commit);
    assert_int_equal(kept_remove(&commit.changes, &event), GOSSIP_OK);
    commit.marks.is_thinned = true;
    world_gossip(world, FULL)->room.is_full = true;
    checker_set_retention(world_checker(world), &nothing);
    assert_int_equal(floor_commit_prune(n1(world), &commit), GOSSIP_OK);
    checker_set_retention(world_checker(world), nullptr);
    world_gossip(world, FULL)->room.is_full = false;
    floor_commit_clear(&commit);
    kept_event_clear(&event);
    if (story->seed % 2 == 1)
        take_the_floor(world);
    require_found(story);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_crimes),
    };

    return STORIES_RUN_WITH(tests);
}
