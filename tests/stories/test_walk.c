/*
 * Finding what differs among more authors than a list shows: what it costs, how fast many come
 * together.
 */
#include "tests/support/evil.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/base/bytes.h"
#include "gossip/library/service.h"
#include "gossip/base/splitmix.h"
#include "gossip/sync/walk.h"

constexpr int NODES = 2;
constexpr int LATENCY_MS = 10;
constexpr int KINDS = MESSAGE_KINDS;

static struct gossip_node *inside(struct world *world, unsigned node)
{
    return world_gossip(world, node)->node;
}

/* ---- What passes between the two. ---- */

static struct wire {
    struct world *world;
    uint8_t key[32];
    bool loses_parts;      /* Events that nobody has asked for. */
    uint64_t bytes[NODES]; /* Sent by each, until a pull for events was. */
    unsigned messages[KINDS];
    bool has_pull;
    uint64_t begin_ms; /* When the last exchange before it began, */
    uint64_t pull_ms;  /* and when it was sent. */
} wire;

static bool watch(void *, unsigned from, unsigned to, const struct gossip_datagram *datagram)
{
    static struct wire_arena arena;
    uint8_t plain[GOSSIP_PLAIN_MAX];
    struct wire_digest digest;
    struct wire_pull pull;
    struct wire_part part;
    size_t size;

    if (datagram->data[4] != DATAGRAM_BOX || to == UINT_MAX)
        return false;
    size = box_open(gossip_crypto_sodium(), wire.key, datagram->data, datagram->size, plain);
    assert_true(size > 0);
    if (wire.loses_parts && plain[0] == MESSAGE_PART &&
        wire_decode_part(&arena, plain + 1, size - 1, &part) && !part.has_request)
        return true;
    wire.messages[plain[0]]++;
    if (plain[0] == MESSAGE_PULL && !wire.has_pull) {
        assert_true(wire_decode_pull(&arena, plain + 1, size - 1, &pull));
        wire.has_pull = pull.want_count > 0;
        wire.pull_ms = world_now(wire.world);
    }
    if (!wire.has_pull)
        wire.bytes[from] += datagram->size;
    if (plain[0] != MESSAGE_DIGEST)
        return false;
    assert_true(wire_decode_digest(&arena, plain + 1, size - 1 - GOSSIP_SIGNATURE_SIZE, &digest));
    if (digest.step != 1)
        return false;
    if (!wire.has_pull)
        wire.begin_ms = world_now(wire.world);
    return false;
}

/* Two nodes that have met. */
static struct world *begin(uint64_t seed)
{
    static const struct virtual_link link = {.latency_ms = LATENCY_MS};
    struct world_options options = {
        .seed = seed, .nodes = NODES, .crypto = WORLD_SODIUM, .unchecked = true};
    struct world *world = world_create(&options);

    virtual_network_set_default(world_network(world), &link);
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    return world;
}

static void listen(struct world *world)
{
    memset(&wire, 0, sizeof(wire));
    wire.world = world;
    assert_true(pair_key(gossip_crypto_sodium(), world_identity(world, 0),
                         gossip_identity_key(world_identity(world, 1)), wire.key));
    world_set_tap(world, watch, nullptr);
}

static void end(struct world *world)
{
    world_set_tap(world, nullptr, nullptr);
    world_destroy(world);
}

/* ---- One of many. ---- */

static int compare_numbers(const void *a, const void *b)
{
    uint64_t first = *(const uint64_t *)a;
    uint64_t second = *(const uint64_t *)b;

    return first < second ? -1 : first > second;
}

/* Both nodes know so many authors more, of whom digests tell and nothing else. */
static void add_known(struct world *world, size_t count, struct splitmix *lots)
{
    uint64_t *ids = calloc(count + 1, sizeof(*ids));

    assert_non_null(ids);
    for (size_t i = 0; i < count; i++)
        ids[i] = splitmix_next(lots);
    qsort(ids, count, sizeof(*ids), compare_numbers); /* Each is added at the end. */
    for (unsigned i = 0; i < NODES; i++) {
        struct authors *authors = &inside(world, i)->authors;

        if (count > 0)
            world_gossip(world, i)->checks = 0; /* These authors are made up. */
        for (size_t j = 0; j < count; j++) {
            struct gossip_author_record record = {
                .number = (uint32_t)authors->count, .have = 1, .floor = 1};

            put_fixed(record.id, ids[j], 8);
            put_fixed(record.key, ids[j], 8);
            assert_int_equal(authors_add(authors, &record), GOSSIP_OK);
        }
    }
    free(ids);
}

/* One author of 100,000 has an event more at one node. The pull for it is sent after some small
 * messages; once in step, nodes say as little as any. */
static void test_one_of_many(void **)
{
    const size_t many = story_is_short() ? 20000 : 100000;
    struct splitmix lots = {7};

    for (unsigned round = 0; round < 6; round++) {
        struct world *world = begin(round + 1);
        unsigned author = round % NODES;

        add_known(world, round < 4 ? many : 1000, &lots);
        assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
        listen(world);
        wire.loses_parts = true;
        story_tells(world, author, "x");
        story_await(world, 1 - author, author, 1);
        printf("%zu authors: %u and %u bytes and %u ms until the pull\n",
               inside(world, 0)->authors.count, (unsigned)wire.bytes[0], (unsigned)wire.bytes[1],
               (unsigned)(wire.pull_ms - wire.begin_ms));
        assert_in_range(wire.bytes[0], 1, 1300);
        assert_in_range(wire.bytes[1], 1, 1300);
        assert_in_range(wire.pull_ms - wire.begin_ms, 1, 8 * LATENCY_MS);

        assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
        memset(wire.messages, 0, sizeof(wire.messages));
        wire.has_pull = false;
        memset(wire.bytes, 0, sizeof(wire.bytes));
        world_run(world, 5 * STORY_MINUTE_MS);
        assert_int_equal(wire.messages[MESSAGE_TREE], 0);
        assert_true(wire.messages[MESSAGE_DIGEST] > 2);
        assert_true(wire.bytes[0] + wire.bytes[1] < 250 * wire.messages[MESSAGE_DIGEST]);
        end(world);
    }
}

/* ---- Many of them. ---- */

/* Writes one event of each of so many new authors, and tells it to the nodes in whom: a bit each.
 */
static void add_told(struct evil *evil, size_t count, unsigned whom, uint64_t *epoch)
{
    for (size_t i = 0; i < count; i++) {
        struct evil_author author;

        evil_author_start(&author, evil, ++*epoch);
        evil_publish(&author, nullptr, 0, "x");
        for (unsigned j = 0; j < NODES; j++) {
            if ((whom >> j & 1) != 0)
                evil_push(evil, j, &author, 1, 1, nullptr);
        }
        evil_author_clear(&author);
    }
}

struct sets {
    size_t known;  /* Authors both have, of whom only digests tell; */
    size_t common; /* others they both have; */
    size_t first;  /* those only the first has, */
    size_t second; /* and only the second. */
};

/* Two nodes with these sets meet again; returns how long it takes until they agree. */
static uint64_t come_together(const struct sets *sets, uint64_t seed)
{
    struct world *world = begin(seed);
    struct evil *evil = evil_create(world, "crowd");
    struct splitmix lots = {seed};
    uint64_t begin_ms;
    uint64_t epoch = 0;

    story_part_all(world);
    add_known(world, sets->known, &lots);
    for (unsigned i = 0; i < NODES; i++)
        assert_true(evil_join(evil, i));
    add_told(evil, sets->common, 3, &epoch);
    add_told(evil, sets->first, 1, &epoch);
    add_told(evil, sets->second, 2, &epoch);
    evil_destroy_all(world);
    story_link(world, 0, 1);
    listen(world);
    begin_ms = world_now(world);
    assert_true(world_run_until(world, story_agrees, 10 * (uint64_t)STORY_MINUTE_MS));
    begin_ms = world_now(world) - begin_ms;
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    printf("%zu known, %zu common, %zu and %zu apart: %u ms, %u digests, %u trees, %u pulls\n",
           sets->known, sets->common, sets->first, sets->second, (unsigned)begin_ms,
           wire.messages[MESSAGE_DIGEST], wire.messages[MESSAGE_TREE], wire.messages[MESSAGE_PULL]);
    end(world);
    return begin_ms;
}

static void test_many_apart(void **)
{
    static const struct {
        struct sets sets;
        uint64_t within_ms;
        bool is_small;
    } cases[] = {
        {{0, 0, 60, 0}, 1200, true},      {{0, 0, 30, 30}, 1200, true},
        {{0, 60, 60, 0}, 1200, true},     {{0, 0, 500, 500}, 3000, false},
        {{0, 0, 3000, 0}, 8000, false},   {{0, 0, 0, 3000}, 8000, false},
        {{20000, 0, 20, 0}, 1500, false}, {{20000, 0, 300, 300}, 5000, false},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        struct story_figure times = {};

        for (uint64_t seed = 7; seed < (cases[i].is_small ? 12 : 8); seed++) {
            uint64_t took_ms = come_together(&cases[i].sets, seed);

            story_note(&times, took_ms);
        }
        story_bound(&times, cases[i].within_ms,
                    cases[i].within_ms + 400 * (uint64_t)cases[i].is_small);
    }
}

/* None, or some below bound. */
static size_t some(struct splitmix *lots, size_t bound)
{
    size_t count = (size_t)splitmix_below(lots, bound);

    return splitmix_below(lots, 3) == 0 ? 0 : count;
}

/* Whatever two nodes have, they come together. */
static void test_any_sets(void **)
{
    const char *text = getenv("GOSSIP_TEST_SEED");
    uint64_t first = text == nullptr ? 1 : strtoull(text, nullptr, 10);
    uint64_t seeds = text == nullptr && !story_is_short() ? 20 : 1;

    for (uint64_t seed = first; seed < first + seeds; seed++) {
        struct splitmix lots = {seed};
        struct sets sets;

        sets.known = some(&lots, 3000);
        sets.common = some(&lots, 100);
        sets.first = some(&lots, 120);
        sets.second = some(&lots, 120);
        printf("seed: GOSSIP_TEST_SEED=%" PRIu64 "\n", seed);
        come_together(&sets, seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DEAR(test_one_of_many, nullptr, nullptr),
        cmocka_unit_test(test_many_apart),
        cmocka_unit_test(test_any_sets),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
