/*
 * One member at its worst among ten nodes: what the others write arrives all the same, and what it
 * costs them is bounded.
 */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/base/least.h"
#include "gossip/format/datagram.h"
#include "gossip/library/service.h"
#include "tests/campaign/rogue.h"
#include "tests/support/story.h"

constexpr int NODES = 10;
constexpr int EVENTS = 600; /* Of the honest nodes, */
constexpr int EVERY_MS = 300;
constexpr int MINUTES = EVENTS * EVERY_MS / STORY_MINUTE_MS;
constexpr int DELIVERIES = EVENTS * (NODES - 1);
constexpr int LATE_MAX_MS = 60000;
constexpr int LATEST_MS = 1000;
constexpr int WRONG_EVERY_MS = 20; /* and of what the member does. */
constexpr int WRONG_SIZE = 200;
/* Its budgets, so small that it meets them; and how many periods' worth it has at first. */
constexpr int EVENTS_A_MINUTE = 600;
constexpr int EPOCHS_A_DAY = 2;
constexpr int SEALS_A_MINUTE = 10;
constexpr int HELD_BYTES = 65536;
constexpr int AT_ONCE = 10;

/* What all nodes did and had, in one world. */
struct cost {
    uint64_t late_ms[DELIVERIES]; /* Ascending. */
    size_t deliveries;
    uint64_t deeds;    /* Of the member, */
    uint64_t verified; /* and signatures that the nodes checked, */
    uint64_t forged;   /* datagrams whose signature they found wrong, */
    uint64_t read_bytes;
    uint64_t saved_events;
    uint64_t sent; /* Apart from an ack for every second part that the member has sent. */
    uint64_t sent_bytes;
    uint64_t authors;    /* Known at the end, at all nodes. */
    uint64_t held_bytes; /* The most that any node had at a time. */
};

static struct cost *cost;
static struct world *world;
static uint64_t told_ms[EVENTS];
static const struct gossip_crypto *crypto;
static const struct gossip_store_ops *store_ops;

/* The checker reads and verifies stores too, between the nodes' batches. That does not count. */
static bool is_in_batch(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        if (!world_gossip(world, i)->node->step.is_taken)
            return true;
    }
    return false;
}

static bool verify_counted(const uint8_t signature[GOSSIP_SIGNATURE_SIZE], const void *data,
                           size_t size, const uint8_t key[GOSSIP_KEY_SIZE])
{
    cost->verified += is_in_batch();
    return crypto->verify(signature, data, size, key);
}

struct counted_visit {
    gossip_record_visit *visit;
    void *context;
};

static int count_read(void *context, const struct gossip_record *record)
{
    const struct counted_visit *reader = context;

    if (is_in_batch())
        cost->read_bytes += record->as.event.body_size;
    return reader->visit(reader->context, record);
}

static int read_counted(struct gossip_store *store, uint32_t author, uint64_t first, uint64_t last,
                        gossip_record_visit *visit, void *context)
{
    return store_ops->read(store, author, first, last, count_read,
                           &(struct counted_visit){visit, context});
}

static int save_counted(struct gossip_store *store, const struct gossip_record *records,
                        size_t count)
{
    for (size_t i = 0; i < count; i++)
        cost->saved_events += records[i].kind == GOSSIP_RECORD_EVENT;
    return store_ops->save(store, records, count);
}

/* An event has come to a node. */
static void note_event(void *, unsigned node, const struct gossip_event *event)
{
    char text[16] = "";
    unsigned number;

    if (event->size == 0 || event->size >= sizeof(text) || event->data[0] != 'h')
        return;
    memcpy(text, event->data, event->size);
    number = (unsigned)strtoul(text + 1, nullptr, 10);
    if (number % NODES != node)
        cost->late_ms[cost->deliveries++] = world_now(world) - told_ms[number];
}

static void count_work(void)
{
    static struct gossip_crypto counting_crypto;
    static struct gossip_store_ops counting_ops;

    crypto = world_gossip(world, 0)->node->crypto;
    counting_crypto = *crypto;
    counting_crypto.verify = verify_counted;
    store_ops = world_store(world, 0)->ops;
    counting_ops = *store_ops;
    counting_ops.read = read_counted;
    counting_ops.save = save_counted;
    for (unsigned i = 0; i < NODES; i++) {
        world_gossip(world, i)->node->crypto = &counting_crypto;
        world_store(world, i)->ops = &counting_ops;
    }
}

static void end_count(void)
{
    for (unsigned i = 0; i < NODES; i++)
        world_store(world, i)->ops = store_ops;
}

static void note_held(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        struct gossip_stats stats = story_stats(world, i);

        if (stats.held_bytes > cost->held_bytes)
            cost->held_bytes = stats.held_bytes;
    }
}

static int compare(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static void sum_up(void)
{
    for (enum world_wrong i = 0; i < WRONGS; i++)
        cost->deeds += rogue_stats(world).wrongs[i];
    for (unsigned i = 0; i < NODES; i++) {
        struct gossip_stats stats = story_stats(world, i);

        cost->sent += stats.datagrams_sent;
        cost->sent_bytes += stats.bytes_sent;
        cost->forged += stats.datagrams[GOSSIP_DATAGRAM_FORGED];
        cost->authors += gossip_author_count(world_gossip(world, i));
    }
    cost->sent -= least(rogue_stats(world).acks, rogue_stats(world).parts / 2);
    qsort(cost->late_ms, cost->deliveries, sizeof(cost->late_ms[0]), compare);
}

constexpr int SEED = 7;
constexpr int FLOOD_SEEDS = 5;

/* The nodes write in turn, while a member does what kinds say. */
static void live(uint64_t seed, uint32_t kinds, struct cost *ret_cost)
{
    static const struct virtual_link link = {.latency_ms = 5, .jitter_ms = 35};
    const struct world_options options = {.seed = seed,
                                          .nodes = NODES,
                                          .rogue = &rogue_ops,
                                          .budgets = {[GOSSIP_BUDGET_EVENTS] = EVENTS_A_MINUTE,
                                                      [GOSSIP_BUDGET_EPOCHS] = EPOCHS_A_DAY,
                                                      [GOSSIP_BUDGET_HELD_BYTES] = HELD_BYTES,
                                                      [GOSSIP_BUDGET_SEALS] = SEALS_A_MINUTE}};
    const struct world_wrongs wrongs = {.kinds = kinds,
                                        .every_ms = WRONG_EVERY_MS,
                                        .size = WRONG_SIZE,
                                        .events_max = 20000,
                                        .epochs_max = 2000};

    memset(ret_cost, 0, sizeof(*ret_cost));
    cost = ret_cost;
    world = world_create(&options);
    virtual_network_set_default(world_network(world), &link);
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    world_set_application(world, note_event, nullptr);
    count_work();
    world_go_wrong(world, &wrongs);
    for (unsigned i = 0; i < EVENTS; i++) {
        char text[16];

        snprintf(text, sizeof(text), "h%u", i);
        told_ms[i] = world_now(world);
        assert_true(world_publish(world, i % NODES, text, strlen(text)));
        world_run(world, EVERY_MS);
        note_held();
    }
    for (unsigned i = 0; cost->deliveries < DELIVERIES && i < LATE_MAX_MS / 100; i++)
        world_run(world, 100);
    if (!world_is_sound(world))
        fail_msg("%s", world_violation(world)->witness);
    sum_up();
    end_count();
    world_destroy(world);
}

static uint64_t within(const struct cost *of, unsigned percent)
{
    return of->late_ms[of->deliveries * percent / 100];
}

/* In a flood nearly one delivery in a hundred is late, so one seed's 99th percentile is chance. */
static uint64_t median_of_floods(const struct cost *first)
{
    static struct cost other;
    uint64_t ms[FLOOD_SEEDS] = {within(first, 99)};

    for (unsigned i = 1; i < FLOOD_SEEDS; i++) {
        live(i, 1u << WRONG_EVENTS, &other);
        assert_int_equal(other.deliveries, DELIVERIES);
        ms[i] = within(&other, 99);
    }
    qsort(ms, FLOOD_SEEDS, sizeof(ms[0]), compare);
    return ms[FLOOD_SEEDS / 2];
}

static uint64_t excess(uint64_t with, uint64_t without)
{
    return with > without ? with - without : 0;
}

static void test_one_member_at_its_worst(void **)
{
    static struct cost without;
    static struct cost with;

    live(SEED, 0, &without);
    assert_int_equal(without.deliveries, DELIVERIES);
    assert_int_equal(without.deeds, 0);
    for (enum world_wrong kind = 0; kind < WRONGS; kind++) {
        live(SEED, 1u << kind, &with);
        print_message("%s: 99 of 100 within %" PRIu64 " ms, all within %" PRIu64 " ms; %" PRIu64
                      " deeds, %" PRIu64 " signatures, %" PRIu64 " datagrams, %" PRIu64
                      " bytes read\n",
                      world_wrong_name(kind), within(&with, 99), with.late_ms[DELIVERIES - 1],
                      with.deeds, excess(with.verified, without.verified),
                      excess(with.sent, without.sent), excess(with.read_bytes, without.read_bytes));
        assert_true(with.deeds > EVENTS);
        assert_int_equal(with.deliveries, DELIVERIES);
        assert_in_range(kind == WRONG_EVENTS ? median_of_floods(&with) : within(&with, 99), 0,
                        2 * within(&without, 99));
        assert_in_range(with.late_ms[DELIVERIES - 1], 0, LATEST_MS);

        /* What is stored and held. */
        assert_in_range(with.saved_events - without.saved_events, 0,
                        NODES * (AT_ONCE + MINUTES + 1) * EVENTS_A_MINUTE);
        assert_in_range(with.authors - without.authors, 0,
                        NODES * NODES * (AT_ONCE + 1) * EPOCHS_A_DAY);
        assert_in_range(with.held_bytes, 0, HELD_BYTES);

        /* What is done, for each thing that it does. */
        assert_in_range(with.forged, 0, NODES * (AT_ONCE + MINUTES + 1) * SEALS_A_MINUTE);
        assert_in_range(excess(with.verified, without.verified), 0, 5 * with.deeds);
        /* Three datagrams, and an ack for every second part among them. */
        assert_in_range(excess(with.sent, without.sent), 0, 4 * with.deeds);
        /* An event that a node has stored may also have come along with an honest one. */
        assert_in_range(excess(with.sent_bytes, without.sent_bytes), 0,
                        1500 * with.deeds +
                            WRONG_SIZE * (with.saved_events - without.saved_events));
        assert_in_range(excess(with.read_bytes, without.read_bytes), 0, 16384 * with.deeds);
    }
}

constexpr int HEARD = 200;

/* Boxes in the order in which they were sent. */
struct heard {
    size_t count;
    struct {
        size_t size;
        uint8_t data[GOSSIP_DATAGRAM_MAX];
    } boxes[HEARD];
};

static bool hear(void *context, unsigned, unsigned, const struct gossip_datagram *datagram)
{
    struct heard *heard = context;
    enum datagram_kind kind;

    if (heard->count < HEARD &&
        datagram_kind(datagram->data, datagram->size, &kind) == GOSSIP_DATAGRAM_ACCEPTED &&
        kind == DATAGRAM_BOX) {
        heard->boxes[heard->count].size = datagram->size;
        memcpy(heard->boxes[heard->count++].data, datagram->data, datagram->size);
    }
    return false;
}

/* From one state, in which nodes have met, one of them goes on with this event. */
static void go_on(const char *text, struct heard *ret_heard)
{
    static const struct world_options options = {.seed = 7, .nodes = 3};

    ret_heard->count = 0;
    world = world_create(&options);
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    world_set_tap(world, hear, ret_heard);
    story_tells(world, 0, text);
    world_run(world, STORY_MINUTE_MS);
    world_destroy(world);
}

/* A virtual machine is resumed twice from one snapshot of its memory: no two boxes that differ have
 * one nonce, or both could be read. */
static void test_one_state_goes_on_twice(void **)
{
    constexpr int NONCE = GOSSIP_BOX_HEADER_SIZE - GOSSIP_BOX_NONCE_SIZE;
    static struct heard once;
    static struct heard again;
    size_t same = 0;

    go_on("buy", &once);
    go_on("sell", &again);
    assert_true(once.count > 10 && again.count > 10);
    for (size_t i = 0; i < once.count; i++) {
        for (size_t j = 0; j < again.count; j++) {
            const uint8_t *a = once.boxes[i].data;
            const uint8_t *b = again.boxes[j].data;

            if (memcmp(a + NONCE, b + NONCE, GOSSIP_BOX_NONCE_SIZE) != 0)
                continue;
            same++;
            assert_int_equal(once.boxes[i].size, again.boxes[j].size);
            assert_memory_equal(a, b, once.boxes[i].size);
        }
    }
    print_message("%zu of %zu boxes are the same\n", same, once.count);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DEAR(test_one_member_at_its_worst, nullptr, nullptr),
        cmocka_unit_test(test_one_state_goes_on_twice),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
