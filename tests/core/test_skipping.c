/*
 * A reader of a prefix reads few events beside its own. The world is halted (halted.h).
 */
#include "gossip/library/reads/reader.h"
#include "gossip/view.h"
#include "tests/core/counted_reads.h"

static char cursor[64];

/* Returns how many keys the view shows until it is current. */
static unsigned drain(struct gossip_view *view)
{
    struct gossip_change change = {.size = sizeof(change)};
    unsigned keys = 0;
    int found;

    while ((found = gossip_view_next(view, &change)) == 1) {
        keys += change.kind == GOSSIP_CHANGE_KEY;
        if (change.kind == GOSSIP_CHANGE_CURRENT)
            snprintf(cursor, sizeof(cursor), "%s", change.cursor);
    }
    OK(found);
    return keys;
}

static struct gossip_view *open_view(const char *prefix, const char *after)
{
    struct gossip_view *view;

    OK(gossip_view_open(world_gossip(halted_world, 0), prefix, after, &view));
    return view;
}

GUARD(many_views_read_other_keys_once)
{
    constexpr int VIEWS = 20;
    constexpr int OTHERS = 500;
    struct gossip_view *views[VIEWS];

    halt(2);
    for (size_t i = 0; i < VIEWS; i++)
        drain(views[i] = open_view("flag/", nullptr));
    put_many(n1, "flax", OTHERS, OTHERS, 1);
    put(n1, "flag/a");
    count_reads(n1);
    for (size_t i = 0; i < VIEWS; i++) {
        assert_int_equal(drain(views[i]), 1);
        gossip_view_close(views[i]);
    }
    assert_in_range(events_shown, 1, 2 * OTHERS);
}

/* Returns how many events with the prefix a watch shows. */
static unsigned watch(struct gossip_reader *reader, const char *prefix)
{
    struct gossip_event event;
    unsigned count = 0;

    while (reader->after < n1->delivery) {
        int result = reader_skip(reader, prefix, n1->delivery);

        assert_true(result >= 0);
        if (result != SKIPPED_SOME && reader_step(reader, &event) == 1)
            count += strncmp(reader->notes.key, prefix, strlen(prefix)) == 0;
    }
    return count;
}

GUARD(readers_far_behind_read_their_own_keys)
{
    for (int is_large = 0; is_case(is_large, 2); is_large++) {
        unsigned others = is_large ? 256 : 3000;
        struct gossip_reader *reader;
        struct gossip_view *view;
        char *token;

        halt(2);
        put(n1, "flag/old");
        drain(view = open_view("flag/", nullptr));
        gossip_view_close(view);
        for (unsigned i = 0; i < 2; i++) {
            put(n1, "flag/a");
            put_many(n1, "k", others, others, is_large ? 20000 : 1);
        }
        count_reads(n1);
        assert_int_equal(drain(view = open_view("flag/", cursor)), 1);
        assert_in_range(events_shown, 1, 150);
        gossip_view_close(view);
        assert_int_equal(drain(view = open_view("flag/", cursor)), 0);
        gossip_view_close(view);

        count_reads(n1);
        OK(gossip_reader_open(world_gossip(halted_world, 0), nullptr, &reader));
        assert_int_equal(watch(reader, "flag/"), 3);
        assert_in_range(events_shown, 1, 150);
        OK(gossip_token(world_gossip(halted_world, 0), &token));
        assert_string_equal(gossip_reader_cursor(reader), token);
        free(token);
        gossip_reader_close(reader);
    }
}

GUARD(prefix_may_be_longer_than_a_glance)
{
    struct gossip_view *view;
    char key[101] = "";

    halt(2);
    memset(key, 'a', sizeof(key) - 1);
    drain(view = open_view(key, nullptr));
    put(n1, key);
    key[90] = 'b';
    put(n1, key);
    assert_int_equal(drain(view), 1);
    gossip_view_close(view);
}

/* Neither later writes nor pruning change what a listing shows of the events that it has copied. */
GUARD(long_listing_is_sorted_and_whole)
{
    constexpr int KEYS = 2000;
    struct gossip_change change = {.size = sizeof(change)};
    char last[GOSSIP_VALUE_KEY_MAX + 1] = "";
    struct gossip_view *view;
    unsigned count = 0;

    halt(2);
    put_many(n1, "k", KEYS, KEYS, 2);
    erase(n1, "k800");
    put(n2, "k700");
    carry(n2, n1, MESSAGE_PART);
    commit(n1);
    view = open_view("k", nullptr);
    while (gossip_view_next(view, &change) == 1 && change.kind != GOSSIP_CHANGE_CURRENT) {
        if (change.kind != GOSSIP_CHANGE_KEY)
            continue;
        assert_true(strcmp(last, change.key) < 0);
        snprintf(last, sizeof(last), "%s", change.key);
        assert_true(strcmp(last, "k700") == 0 ? change.count == 2 : change.data_size == 2);
        if (++count == KEYS - 500) {
            put(n1, "k999");
            prune_all_but(n1, KEYS - 600);
        }
    }
    assert_int_equal(count, KEYS - 1);
    assert_int_equal(drain(view), 1);
    gossip_view_close(view);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(many_views_read_other_keys_once),
        GUARD_TEST(readers_far_behind_read_their_own_keys),
        GUARD_TEST(prefix_may_be_longer_than_a_glance),
        GUARD_TEST(long_listing_is_sorted_and_whole),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
