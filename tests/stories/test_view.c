/*
 * Views, listings, and the cursors that they give. Each case tests one condition.
 */
#include "gossip/format/archive.h"
#include "gossip/format/token.h"
#include "gossip/library/reads/census.h"
#include "gossip/values/siblings.h"
#include "gossip/view.h"
#include "tests/stories/mocked_room.h"
#include "tests/support/by_hand.h"

static char view_cursor[64];

/* Up to so many changes: R for a reset, C for current, and the keys. Lent until the next call. */
static const char *changes_of(struct gossip_view *view, size_t most)
{
    static char text[32];
    struct gossip_change change = {.size = sizeof(change)};
    size_t size = 0;

    while (size < most && size + 1 < sizeof(text) && gossip_view_next(view, &change) == 1) {
        text[size++] = *(change.kind == GOSSIP_CHANGE_KEY     ? change.key
                         : change.kind == GOSSIP_CHANGE_RESET ? "R"
                                                              : "C");
        if (change.kind == GOSSIP_CHANGE_CURRENT)
            snprintf(view_cursor, sizeof(view_cursor), "%s", change.cursor);
    }
    text[size] = '\0';
    return text;
}

static bool resets(struct gossip *gossip, const char *prefix, const char *cursor)
{
    struct gossip_view *view;
    struct gossip_change change = {.size = sizeof(change)};

    assert_int_equal(gossip_view_open(gossip, prefix, cursor, &view), GOSSIP_OK);
    assert_int_equal(gossip_view_next(view, &change), 1);
    gossip_view_close(view);
    return change.kind == GOSSIP_CHANGE_RESET;
}

STORY(cursor_fits_only_its_own_copy, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct gossip_view *view;
    char wrong[3][sizeof(view_cursor) + 1];
    char long_prefix[GOSSIP_VALUE_KEY_MAX + 2] = "";

    put(gossip, "a", 0);
    settle(world);
    assert_int_equal(gossip_view_open(gossip, "", nullptr, &view), GOSSIP_OK);
    assert_string_equal(changes_of(view, SIZE_MAX), "RaC");
    gossip_view_close(view);
    assert_false(resets(gossip, "", view_cursor));
    assert_true(resets(gossip, "a", view_cursor));
    memcpy(world_gossip(world, 1)->node->amnesia.fingerprint, gossip->node->amnesia.fingerprint, 8);
    assert_true(resets(world_gossip(world, 1), "", view_cursor));
    gossip->node->amnesia.fingerprint[0] ^= 1;
    assert_true(resets(gossip, "", view_cursor));
    gossip->node->amnesia.fingerprint[0] ^= 1;
    gossip->node->floor.marks.found++;
    assert_true(resets(gossip, "", view_cursor));
    gossip->node->floor.marks.found--;
    gossip->node->delivery--;
    assert_true(resets(gossip, "", view_cursor));
    gossip->node->delivery++;
    /* After a restore another event has this delivery number. */
    author_of(world, 0)->stored.id[0] ^= 2;
    assert_true(resets(gossip, "", view_cursor));
    author_of(world, 0)->stored.id[0] ^= 2;
    assert_int_equal(prune_with(gossip, keep_none), 1);
    assert_false(resets(gossip, "", view_cursor));
    author_of(world, 0)->stored.head_hash[0] ^= 1;
    assert_true(resets(gossip, "", view_cursor));
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        snprintf(wrong[i], sizeof(wrong[i]), "%s%s", view_cursor, i == 0 ? "0" : "");
        if (i > 0)
            wrong[i][i] = 'x';
        assert_int_equal(gossip_view_open(gossip, "", wrong[i], &view), GOSSIP_ERR_INVALID);
    }
    memset(long_prefix, 'a', sizeof(long_prefix) - 1);
    assert_int_equal(gossip_view_open(gossip, long_prefix, nullptr, &view), GOSSIP_ERR_INVALID);
    story_end(story);
}

STORY(view_holds_pruning_for_a_minute, .stores = IN_MEMORY, .seed = 1)
{
    struct gossip *gossip = begin_with_values(story, 1);
    struct gossip_view *view;

    assert_int_equal(gossip_view_open(gossip, "", nullptr, &view), GOSSIP_OK);
    assert_int_equal(readers_first_needed(gossip), UINT64_MAX); /* It will list the values. */
    assert_string_equal(changes_of(view, SIZE_MAX), "RaC");
    put(gossip, "b", 0);
    pass(story->world, gossip, STORY_MINUTE_MS - 1);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    pass(story->world, gossip, 1);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    assert_string_equal(changes_of(view, SIZE_MAX), "RabC");

    /* The floor passes a listing. */
    gossip->node->floor.marks.found++;
    assert_string_equal(changes_of(view, 2), "Ra");
    put(gossip, "b", 0);
    pass(story->world, gossip, STORY_MINUTE_MS);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    assert_string_equal(changes_of(view, SIZE_MAX), "RabC");

    /* Values change without an event in the middle of a round. */
    put(gossip, "c", 0);
    assert_string_equal(changes_of(view, 1), "c");
    gossip->node->floor.marks.taken++;
    assert_string_equal(changes_of(view, SIZE_MAX), "RabcC");

    /* A round ends where it began, and shows a key once. */
    put(gossip, "a", 0);
    put(gossip, "b", 0);
    put(gossip, "a", 0);
    assert_string_equal(changes_of(view, 1), "b");
    put(gossip, "d", 0);
    assert_string_equal(changes_of(view, SIZE_MAX), "aCdC");
    gossip_view_close(view);
    story_end(story);
}

STORY(listing_skips_only_deleted_keys, .stores = IN_MEMORY, .seed = 1)
{
    const struct gossip_query all = {sizeof(all), "", GOSSIP_MATCH_PREFIX};
    const struct gossip_publication delete_a = {.key = "a", .deletes = true};
    struct gossip_value value = {.size = sizeof(value)};
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct signed_record proof = {};
    struct gossip_values *early;

    /* A listing that began before the put finds no value, and must not note that. */
    assert_int_equal(write_with(gossip, delete_a), GOSSIP_OK);
    assert_int_equal(gossip_values_open(gossip, &all, &early), GOSSIP_OK);
    put(gossip, "a", 0);
    assert_int_equal(gossip_values_next(early, &value), 0);
    gossip_values_close(early);
    assert_int_equal(count_values(gossip), 1);

    /* One that began before the delete still shows the value. */
    assert_int_equal(gossip_values_open(gossip, &all, &early), GOSSIP_OK);
    assert_int_equal(write_with(gossip, delete_a), GOSSIP_OK);
    assert_int_equal(count_values(gossip), 0);
    assert_int_equal(gossip_values_next(early, &value), 1);
    gossip_values_close(early);

    /* A concurrent put outlives a delete. */
    put(world_gossip(world, 1), "a", 0);
    settle(world);
    assert_int_equal(count_values(gossip), 1);
    put(gossip, "a", 0);
    assert_int_equal(write_with(world_gossip(world, 1), delete_a), GOSSIP_OK);
    settle(world);
    assert_int_equal(count_values(gossip), 1);

    /* A cut takes a delete back. */
    assert_int_equal(write_with(world_gossip(world, 1), delete_a), GOSSIP_OK);
    settle(world);
    assert_int_equal(count_values(gossip), 0);
    authors_set_cut(&gossip->node->authors, author_of(world, 1), 3);
    author_of(world, 1)->proof = &proof;
    assert_int_equal(count_values(gossip), 1);
    author_of(world, 1)->proof = nullptr;
    story_end(story);
}

static bool lose_long(void *, unsigned from, unsigned, const struct gossip_datagram *datagram)
{
    return from == 0 && datagram->size > 400;
}

/* A full store keeps an own event that nobody else has, and prunes a later put of n2, which is in
 * conflict with one of n1. */
STORY(census_counts_a_put_that_is_pruned_out_of_order, .stores = ON_SQLITE, .seeds = 2)
{
    static const char large[60000];
    const struct gossip_publication put = {.size = sizeof(put), .key = "a"};
    struct world *world = story_begin_with(story, 2, &(struct world_options){.store_max = 4 << 20});
    const struct floor_marks *marks;

    story_meet(world);
    story_part_all(world);
    world_set_tap(world, lose_long, nullptr);
    assert_true(world_publish(world, 0, large, sizeof(large)));
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(world_tell_with(world, i, &put), GOSSIP_OK);
    world_run(world, STORY_SECOND_MS);
    world_check_census(world, 0);
    assert_true(census_is_current(world_gossip(world, 0)));
    story_link(world, 0, 1);
    for (int i = 0; i < 40; i++) {
        assert_true(world_publish(world, 1, large, sizeof(large)));
        world_run(world, STORY_SECOND_MS);
    }
    marks = &world_gossip(world, 0)->node->floor.marks;
    assert_true(marks->passed == 0 && marks->last_gone > 1);
    world_check_census(world, 0);
    assert_true(census_is_current(world_gossip(world, 0)));
    assert_int_equal(census_last(world_gossip(world, 0))->conflicts, 1);
    story_end(story);
}

static bool is_at_seq(const struct gossip_node *, const void *context,
                      const struct keyed_event *write, uint64_t)
{
    return write->dot.seq == *(const uint64_t *)context;
}

/* Whether the event seq of n1 would replace the last event of n2. */
static int replaces(struct world *world, uint64_t seq)
{
    return siblings_find_over(
        world_gossip(world, 0)->node, "a",
        (struct gossip_dot){story_author(world, 0, 1), story_have(world, 0, 1)},
        author_head(author_of(world, 1)), is_at_seq, &seq);
}

STORY(write_replaces_only_what_it_has_seen, .stores = IN_MEMORY, .seed = 1)
{
    constexpr int MORE = 100;
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);

    put(gossip, "a", STORY_MINUTE_MS);
    put(world_gossip(world, 1), "a", 0);
    settle(world);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(siblings_count_with(gossip->node, "a",
                                             (struct gossip_dot){story_author(world, 0, i), 1}, 0),
                         2);
    assert_int_equal(replaces(world, 1), 0);
    resume_all(world);
    world_run(world, STORY_MINUTE_MS);
    pause_all(world);
    assert_int_equal(story_have(world, 0, 0), 2);
    assert_int_equal(replaces(world, 2), 0); /* The expiry has spared the other value. */

    /* Of many writes that have seen a put, the newest and the oldest are found. */
    put(world_gossip(world, 1), "a", 0);
    for (unsigned i = 0; i < 2 * MORE; i++) {
        if (i == MORE)
            settle(world);
        put(gossip, "a", 0);
    }
    assert_int_equal(replaces(world, 2 + 2 * MORE), 1);
    assert_int_equal(replaces(world, 2 + 2 * MORE - 31), 1);
    assert_int_equal(replaces(world, 3 + MORE), 1);
    assert_int_equal(replaces(world, 2 + MORE), 0);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
