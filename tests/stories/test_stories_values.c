/*
 * Stories about values by key, and about events that say what their writer had seen.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/base/splitmix.h"
#include "gossip/values.h"

enum { A, B, C };
constexpr int PATIENCE_MS = 5 * STORY_MINUTE_MS;
/* By then new nodes have asked their peers, and write at once. */
constexpr int READY_MS = 3 * STORY_SECOND_MS;

static const char KEY[] = "cart";

static bool has_all_seeds(void)
{
    return !story_is_short() && !getenv("GOSSIP_TEST_SEED");
}

/* value NULL: a delete. context may be NULL. */
static struct gossip_publication writing(const char *key, const char *value, const char *context)
{
    return (struct gossip_publication){.size = sizeof(struct gossip_publication),
                                       .key = key,
                                       .data = value,
                                       .data_size = value ? strlen(value) : 0,
                                       .deletes = value == nullptr,
                                       .context = context};
}

static void put(struct world *world, unsigned node, const char *value, const char *context)
{
    struct gossip_publication publication = writing(KEY, value, context);

    assert_int_equal(world_tell_with(world, node, &publication), GOSSIP_OK);
}

/* The caller frees the context. */
static char *read_context(struct world *world, unsigned node)
{
    char *context = world_context(world, node, KEY);

    assert_non_null(context);
    return context;
}

/* The values that node shows, the newest first, joined by spaces. A delete is "-". Lent until the
 * next call. */
static const char *ask(struct world *world, unsigned node, struct gossip_query query)
{
    static char text[256];
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values;
    size_t used = 0;
    size_t count = 0;
    int found;

    query.size = sizeof(query);
    query.partial = true;
    text[0] = '\0';
    assert_int_equal(gossip_values_open(world_gossip(world, node), &query, &values), GOSSIP_OK);
    while ((found = gossip_values_next(values, &value)) > 0) {
        used += (size_t)snprintf(text + used, sizeof(text) - used, "%s%.*s", used > 0 ? " " : "",
                                 value.data ? (int)value.data_size : 1,
                                 value.data ? (const char *)value.data : "-");
        assert_true(used < sizeof(text));
        count += value.data != nullptr;
    }
    gossip_values_close(values);
    assert_int_equal(found, 0);
    if (query.match == GOSSIP_MATCH_KEY)
        assert_int_equal(value.count, count); /* By this a reader of the newest knows of others. */
    return text;
}

static const char *get(struct world *world, unsigned node)
{
    return ask(world, node, (struct gossip_query){.key = KEY});
}

static void settle(struct world *world)
{
    world_heal(world);
    assert_true(world_run_until(world, world_agrees, PATIENCE_MS));
}

static void assert_everywhere(struct world *world, const char *values)
{
    for (unsigned i = 0; i < world_nodes(world); i++)
        assert_string_equal(get(world, i), values);
}

/* A has written value, and all nodes show it. */
static struct world *begin_with_value(struct story *story, unsigned nodes, const char *value)
{
    struct world *world = story_begin(story, nodes);

    put(world, A, value, nullptr);
    settle(world);
    world_run(world, STORY_SECOND_MS); /* All learn that they have caught up. */
    assert_everywhere(world, value);
    return world;
}

/* ---- Scenarios. ---- */

/* The add stays, though the remove is newer. A gets the add first, B the remove. */
STORY(add_against_remove)
{
    struct world *world = begin_with_value(story, 2, "one");

    story_part_all(world);
    put(world, A, "two", nullptr);
    world_run(world, STORY_SECOND_MS);
    put(world, B, nullptr, nullptr);
    assert_string_equal(get(world, B), "");
    settle(world);
    assert_everywhere(world, "two");
    for (unsigned i = A; i <= B; i++)
        assert_string_equal(ask(world, i, (struct gossip_query){.key = KEY, .with_deletes = true}),
                            "- two");
    story_end(story);
}

/* Both values stay, all nodes agree which is the newest, and a union replaces both. */
STORY(two_devices)
{
    struct world *world = story_begin(story, 3);
    unsigned phone = story->seed % 2;
    char *both;

    story_part_all(world);
    put(world, phone, "phone", nullptr);
    world_run(world, STORY_SECOND_MS);
    put(world, 1 - phone, "laptop", nullptr);
    settle(world);
    assert_everywhere(world, "laptop phone");
    both = read_context(world, C);
    put(world, C, "laptop,phone", both);
    free(both);
    settle(world);
    assert_everywhere(world, "laptop,phone");
    story_end(story);
}

/* The customer A cancels while the restaurant B prepares. */
STORY(order_states)
{
    struct world *world = begin_with_value(story, 2, "placed");

    put(world, B, "accepted", nullptr);
    settle(world);
    assert_everywhere(world, "accepted");
    story_part_all(world);
    put(world, A, "cancelled", nullptr);
    world_run(world, STORY_SECOND_MS);
    put(world, B, "prepared", nullptr);
    settle(world);
    assert_everywhere(world, "prepared cancelled");
    for (unsigned i = A; i <= B; i++) {
        assert_string_equal(story_event_clock(world, i, A, 2), "{n1:2 n2:1}");
        assert_string_equal(story_event_clock(world, i, B, 2), "{n1:1 n2:2}");
        assert_int_equal(story_relation(world, i, A, 2, B, 2), GOSSIP_CONCURRENT);
        assert_string_equal(story_clock(world, i), "{n1:2 n2:2}");
    }
    story_end(story);
}

constexpr int CAUGHT_MAX = 8;

/* Datagrams from one node to C, kept to be delivered later. */
struct caught {
    unsigned from;
    size_t count;
    size_t sizes[CAUGHT_MAX];
    uint8_t data[CAUGHT_MAX][GOSSIP_DATAGRAM_MAX];
};

/* Loses all datagrams. */
static bool catch_datagram(void *context, unsigned from, unsigned to,
                           const struct gossip_datagram *datagram)
{
    struct caught *caught = context;

    if (caught && from == caught->from && to == C) {
        assert_true(caught->count < CAUGHT_MAX);
        memcpy(caught->data[caught->count], datagram->data, datagram->size);
        caught->sizes[caught->count++] = datagram->size;
    }
    return true;
}

/* Three versions reach C in each of the six orders. Book waits for Pen, which it replaces. */
STORY(three_versions, .seeds = 4)
{
    enum { PEN, BOOK, LAMP, VERSIONS };
    static const char *const names[VERSIONS] = {"Pen", "Book", "Lamp"};
    static const struct {
        unsigned version;
        const char *shown;
    } orders[][VERSIONS] = {
        {{PEN, "Pen"}, {BOOK, "Book"}, {LAMP, "Lamp Book"}},
        {{PEN, "Pen"}, {LAMP, "Lamp Pen"}, {BOOK, "Lamp Book"}},
        {{BOOK, ""}, {PEN, "Book"}, {LAMP, "Lamp Book"}},
        {{BOOK, ""}, {LAMP, "Lamp"}, {PEN, "Lamp Book"}},
        {{LAMP, "Lamp"}, {PEN, "Lamp Pen"}, {BOOK, "Lamp Book"}},
        {{LAMP, "Lamp"}, {BOOK, "Lamp"}, {PEN, "Lamp Book"}},
    };

    for (size_t order = 0; order < sizeof(orders) / sizeof(orders[0]); order++) {
        struct world *world = story_begin(story, 3);
        struct caught caught[VERSIONS] = {{.from = A}, {.from = A}, {.from = B}};

        world_run(world, READY_MS);
        world_set_tap(world, catch_datagram, nullptr);
        world_run(world, 100); /* What was on its way arrives. */
        for (unsigned i = 0; i < VERSIONS; i++) {
            world_set_tap(world, catch_datagram, &caught[i]);
            put(world, caught[i].from, names[i], nullptr);
            world_run(world, 50);
        }
        world_set_tap(world, catch_datagram, nullptr);
        for (unsigned i = 0; i < VERSIONS; i++) {
            const struct caught *next = &caught[orders[order][i].version];
            struct gossip_address from = world_address(world, next->from);

            for (size_t j = 0; j < next->count; j++)
                story_inject(world, C, &from, next->data[j], next->sizes[j]);
            assert_string_equal(get(world, C), orders[order][i].shown);
        }
        world_set_tap(world, nullptr, nullptr);
        settle(world);
        assert_everywhere(world, "Lamp Book");
        story_end(story);
    }
}

/* Of two puts at one node the second stays, also if they share a commit. */
STORY(put_twice)
{
    struct world *world = begin_with_value(story, 2, "first");
    struct gossip_publication third = writing(KEY, "third", nullptr);

    put(world, A, "second", nullptr);
    settle(world);
    assert_everywhere(world, "second");
    assert_true(world_publish_with(world, A, &third));
    put(world, A, "fourth", nullptr);
    settle(world);
    assert_everywhere(world, "fourth");
    story_end(story);
}

/* The item comes back neither from a node that still shows it, nor after a restart. */
STORY(stays_removed)
{
    struct world *world = begin_with_value(story, 2, "pen");
    char *shown = read_context(world, B);

    story_part_all(world);
    put(world, B, nullptr, shown);
    free(shown);
    world_run(world, STORY_SECOND_MS);
    assert_string_equal(get(world, A), "pen");
    settle(world);
    assert_everywhere(world, "");
    world_kill(world, A, VIRTUAL_DAMAGE_LOST);
    world_start(world, A);
    story_meet(world);
    assert_everywhere(world, "");
    story_end(story);
}

/* B reads the old value until the network has healed. */
STORY(read_apart)
{
    struct world *world = begin_with_value(story, 2, "5");

    story_part_all(world);
    put(world, A, "10", nullptr);
    world_run(world, 20 * (uint64_t)STORY_SECOND_MS);
    assert_string_equal(get(world, A), "10");
    assert_string_equal(get(world, B), "5");
    settle(world);
    assert_everywhere(world, "10");
    story_end(story);
}

/* Each editor reads the version before, and replaces it. */
STORY(fifty_one_editors, .seeds = 1, .is_dear = true)
{
    constexpr int EDITORS = 51;
    struct world *world = story_begin_with(story, EDITORS, &(struct world_options){});
    char version[16] = "";

    for (unsigned i = 0; i < EDITORS; i++) {
        char *shown;

        if (i > 0)
            story_await(world, i, i - 1, 1);
        world_run(world, 1);
        assert_string_equal(get(world, i), version);
        shown = read_context(world, i);
        snprintf(version, sizeof(version), "v%u", i + 1);
        put(world, i, version, shown);
        free(shown);
    }
    settle(world);
    assert_everywhere(world, "v51");
    for (unsigned i = 0; i < EDITORS; i++)
        for (unsigned j = i + 1; j < EDITORS; j++)
            assert_int_equal(story_relation(world, i, i, 1, j, 1), GOSSIP_BEFORE);
    story_end(story);
}

/* ---- Two users. ---- */

static unsigned any_node(struct world *world, struct splitmix *lots)
{
    return (unsigned)splitmix_below(lots, world_nodes(world));
}

static enum virtual_damage any_damage(struct splitmix *lots)
{
    return (enum virtual_damage)splitmix_below(lots, VIRTUAL_DAMAGES);
}

/* Cuts a link, and restarts a node: in most runs that of the user who writes next. */
static void disturb(struct world *world, struct splitmix *lots, unsigned writer)
{
    unsigned from = any_node(world, lots);
    unsigned node = splitmix_below(lots, 2) ? writer : any_node(world, lots);

    story_unlink(world, from, (from + 1) % world_nodes(world));
    if (splitmix_below(lots, 3) == 0)
        world_stop(world, node);
    else
        world_kill(world, node, any_damage(lots));
    world_run(world, splitmix_below(lots, STORY_SECOND_MS));
    if (splitmix_below(lots, 2))
        world_heal(world);
    world_start(world, node);
    if (splitmix_below(lots, 2))
        world_run(world, splitmix_below(lots, STORY_SECOND_MS));
}

/* How often Bob wrote at Ann's node, at another that held her value, and at one that did not. */
static struct {
    unsigned same_node;
    unsigned held;
    unsigned apart;
} bob_wrote;

static void judge_two_users(void)
{
    print_message("one node: %u runs; the other value was there: %u, was not: %u\n",
                  bob_wrote.same_node, bob_wrote.held, bob_wrote.apart);
    if (has_all_seeds())
        assert_true(bob_wrote.same_node >= 100 && bob_wrote.held >= 100 && bob_wrote.apart >= 100);
}

/* Ann and Bob read one value, and both write. Neither replaces what the other has written. Over
 * each of two stores, with other lots. */
STORY(two_users, .seeds = 500, .then = judge_two_users)
{
    struct splitmix lots = {2 * story->seed + story->store};
    struct world *world = begin_with_value(story, 2 + story->seed % 2, "milk");
    unsigned ann = any_node(world, &lots);
    unsigned bob = any_node(world, &lots);
    char *anns = read_context(world, ann);
    char *bobs = read_context(world, bob);

    disturb(world, &lots, ann);
    put(world, ann, "book", anns);
    world_run(world, splitmix_between(&lots, 1, 50));
    disturb(world, &lots, bob);
    put(world, bob, "pen", bobs);
    free(anns);
    free(bobs);
    if (ann == bob)
        bob_wrote.same_node++;
    else if (strstr(get(world, bob), "book"))
        bob_wrote.held++;
    else
        bob_wrote.apart++;
    settle(world);
    assert_everywhere(world, "pen book");
    story_end(story);
}

/* ---- What a writer had seen. ---- */

/* Asks for an event whose writer has seen what the node's program was shown so far. */
static void edit(struct world *world, unsigned node, const char *text)
{
    struct gossip_publication publication = writing(nullptr, text, nullptr);
    char *cursor = world_cursor(world, node);

    assert_non_null(cursor);
    publication.seen = cursor;
    assert_true(world_publish_with(world, node, &publication));
    free(cursor);
}

static unsigned overtaken; /* Runs in which A held the edit of B when it wrote. */

static void judge_seen_at_restart(void)
{
    if (has_all_seeds())
        assert_true(overtaken >= STORY_SEEDS);
}

/* B edits while A is down. A's user edits right after the start, and mostly A gets B's edit before
 * it writes. An event without a cursor, asked for at the same time, tells whether it did. */
STORY(seen_at_restart, .then = judge_seen_at_restart)
{
    struct world *world = story_begin(story, 2);

    story_tells(world, A, "cart=");
    settle(world);
    world_stop(world, A);
    story_tells(world, B, "cart=book");
    world_run(world, STORY_SECOND_MS);
    world_start(world, A);
    world_run(world, 0);
    edit(world, A, "cart=pen");
    story_tells(world, A, "no cursor");
    settle(world);
    for (unsigned i = A; i <= B; i++)
        assert_int_equal(story_relation(world, i, B, 1, A, 2), GOSSIP_CONCURRENT);
    overtaken += story_relation(world, A, B, 1, A, 3) == GOSSIP_BEFORE;
    story_end(story);
}

/* B's edit arrives in the same gossip_run() that writes two edits of A. They come after B's
 * earlier edits, which A's program was shown, and are concurrent with this one. */
STORY(seen_in_batch)
{
    struct world *world = story_begin(story, 2);

    world_run(world, READY_MS);
    for (uint64_t round = 1; round <= 10; round++) {
        uint64_t last = 3 * round;

        edit(world, A, "one");
        edit(world, A, "two");
        assert_true(world_publish(world, A, "no cursor", 9));
        world_pause(world, A);
        story_tells(world, B, "edit");
        world_run(world, 100);
        world_resume(world, A);
        story_await(world, B, A, last);
        for (uint64_t seq = last - 2; seq < last; seq++) {
            assert_int_equal(story_relation(world, B, B, round, A, seq), GOSSIP_CONCURRENT);
            if (round > 1)
                assert_int_equal(story_relation(world, B, B, round - 1, A, seq), GOSSIP_BEFORE);
        }
        assert_int_equal(story_relation(world, B, B, round, A, last), GOSSIP_BEFORE);
    }
    story_end(story);
}

/* ---- A counter. ---- */

constexpr int SHOPS = 10;
constexpr int SALES = 150;

/* Adds up all values under a prefix, so that an old value which stays spoils the sum. */
static long sum(struct world *world, unsigned node, const char *prefix)
{
    const char *text =
        ask(world, node, (struct gossip_query){.key = prefix, .match = GOSSIP_MATCH_PREFIX});
    long total = 0;

    while (*text) {
        char *end;

        total += strtol(text, &end, 10);
        assert_ptr_not_equal(end, text);
        text = end;
    }
    return total;
}

/* A shop reads its own share of the stock, and writes the new one. If the node crashes meanwhile,
 * the shop writes the same number again: the first try may or may not be on disk. */
static void change_stock(struct world *world, struct splitmix *lots, unsigned shop, long change)
{
    struct gossip_publication publication;
    char key[32];
    char share[32];

    snprintf(key, sizeof(key), "stock/%02u", shop);
    snprintf(share, sizeof(share), "%ld", sum(world, shop, key) + change);
    publication = writing(key, share, nullptr);
    if (splitmix_below(lots, 10) == 0) {
        enum virtual_damage damage = any_damage(lots);

        world_crash_at(world, shop, splitmix_between(lots, 1, 12), damage);
        assert_true(world_publish_with(world, shop, &publication));
        world_run(world, 1);
        if (world_state(world, shop) == WORLD_UP)
            world_kill(world, shop, damage);
        world_crash_at(world, shop, 0, damage);
        world_start(world, shop);
    }
    assert_int_equal(world_tell_with(world, shop, &publication), GOSSIP_OK);
}

static void open_shop(struct world *world, unsigned shop)
{
    if (world_state(world, shop) == WORLD_DOWN)
        world_start(world, shop);
    world_run(world, 1);
}

/* Stock as one key a node: ten shops sell and refill through cuts and crashes. */
STORY(stock_counter, .seeds = 3, .is_dear = true)
{
    struct splitmix lots = {2 * story->seed + story->store};
    struct world *world = story_begin(story, SHOPS);
    unsigned behind = 0;
    long stock = 0;

    for (unsigned i = 0; i < SALES; i++) {
        unsigned shop = any_node(world, &lots);
        unsigned other = any_node(world, &lots);
        long change = (long)splitmix_below(&lots, 200) - 90;

        if (i % 25 == 0) {
            world_heal(world);
            world_split(world, (unsigned)splitmix_between(&lots, 1, SHOPS - 1));
        }
        if (i % 5 == 0 && other != shop)
            world_cut(world, shop, other);
        if (i % 10 == 0 && world_state(world, other) == WORLD_UP)
            world_kill(world, other, any_damage(&lots));
        open_shop(world, shop);
        change_stock(world, &lots, shop, change);
        stock += change;
        world_run(world, splitmix_below(&lots, 300));
        behind += sum(world, shop, "stock/") != stock;
    }
    assert_true(behind > SALES / 2); /* The cuts have kept the shops apart. */
    for (unsigned i = 0; i < SHOPS; i++)
        open_shop(world, i);
    settle(world);
    for (unsigned i = 0; i < SHOPS; i++)
        assert_int_equal(sum(world, i, "stock/"), stock);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
