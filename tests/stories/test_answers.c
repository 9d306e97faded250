/*
 * What one member asks, claims or says costs the others little: reads of the store, datagrams to
 * third parties, and time are bounded, whoever it is.
 */
#include "gossip/state/rtt.h"
#include "tests/support/evil.h"

#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/base/bytes.h"
#include "gossip/library/service.h"

constexpr int NODES = 3;
constexpr int VICTIMS = 1000;
constexpr int LARGE = 60000;

struct stage {
    struct world *world;
    struct evil *evil;
};

static struct stage stage;

/* What the store of the first node has shown. */
static struct {
    const struct gossip_store_ops *ops;
    struct gossip_store_ops counting;
    uint64_t events;
    uint64_t bytes;
} reads;

/* What was sent to the host that nobody lives at. */
static struct {
    uint64_t bytes;
    unsigned datagrams;
    unsigned of_port[VICTIMS];
} victims;

static struct gossip_node *inside(unsigned node)
{
    return world_gossip(stage.world, node)->node;
}

static void begin_with(unsigned nodes, unsigned nodes_max, uint64_t seed)
{
    static const struct virtual_link link = {.latency_ms = 5, .jitter_ms = 35};
    const struct world_options options = {.seed = seed,
                                          .nodes = nodes,
                                          .nodes_max = nodes_max,
                                          .crypto = WORLD_SODIUM,
                                          .unchecked = true};

    stage.world = world_create(&options);
    virtual_network_set_default(world_network(stage.world), &link);
    assert_true(world_run_until(stage.world, story_in_step, 60000));
    stage.evil = evil_create(stage.world, "mallory");
    for (unsigned i = 0; i < nodes; i++)
        assert_true(evil_join(stage.evil, i));
    world_run(stage.world, 100);
}

static int begin(void **)
{
    begin_with(NODES, NODES, 7);
    return 0;
}

static int end(void **)
{
    if (reads.ops != nullptr)
        world_store(stage.world, 0)->ops = reads.ops;
    reads.ops = nullptr;
    evil_destroy_all(stage.world);
    world_destroy(stage.world);
    memset(&victims, 0, sizeof(victims));
    return 0;
}

struct counted_visit {
    gossip_record_visit *visit;
    void *context;
};

static int count_event(void *context, const struct gossip_record *record)
{
    const struct counted_visit *reader = context;

    reads.events++;
    reads.bytes += record->as.event.body_size;
    return reader->visit(reader->context, record);
}

static int read_counted(struct gossip_store *store, uint32_t author, uint64_t first, uint64_t last,
                        gossip_record_visit *visit, void *context)
{
    return reads.ops->read(store, author, first, last, count_event,
                           &(struct counted_visit){visit, context});
}

static void count_reads(void)
{
    struct gossip_store *store = world_store(stage.world, 0);

    if (reads.ops == nullptr) {
        reads.ops = store->ops;
        reads.counting = *store->ops;
        reads.counting.read = read_counted;
        store->ops = &reads.counting;
    }
    reads.events = reads.bytes = 0;
}

static uint64_t have(unsigned node, const uint8_t *id)
{
    uint32_t number = authors_find(&inside(node)->authors, id);

    return number == NO_AUTHOR ? 0 : author_have(inside(node)->authors.items[number]);
}

static void send_pull(const struct wire_pull *pull)
{
    uint8_t message[GOSSIP_PLAIN_MAX];

    evil_send(stage.evil, 0, MESSAGE_PULL, message,
              wire_encode_pull(pull, message, sizeof(message) - 1));
}

/* One pull reads about what one window may bring, however often and in whatever way it asks. */
static void test_one_budget_for_a_whole_pull(void **)
{
    static const struct wire_gap gap = {.offset = 0, .size = 1};
    const uint64_t most = 4 * GOSSIP_WINDOW_BYTES;
    static char text[LARGE + 1];
    uint8_t honest[GOSSIP_ID_SIZE];
    const struct {
        uint32_t size;
        uint64_t step;     /* From where one want begins to where the next does. */
        uint64_t distance; /* To where each ends. */
        size_t gap_count;
    } cases[] = {
        {0, 0, 59, 0},         {UINT32_MAX, 0, 59, 0}, {UINT32_MAX, 1, 59, 0},
        {UINT32_MAX, 2, 0, 0}, {0, 1, 9, 0},           {UINT32_MAX, 0, 16, 1},
    };

    memset(text, 'x', LARGE);
    for (unsigned i = 0; i < 60; i++)
        story_tells(stage.world, 0, text);
    world_run(stage.world, 20000);
    evil_honest_id(stage.world, 0, honest);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct wire_pull pull = {.request = i + 1,
                                 .events = UINT32_MAX,
                                 .size = cases[i].size,
                                 .want_count = GOSSIP_WANTS_MAX};

        for (unsigned j = 0; j < GOSSIP_WANTS_MAX; j++) {
            uint64_t first = 1 + j * cases[i].step;

            pull.wants[j] = (struct wire_want){.author = honest,
                                               .first = first,
                                               .last = first + cases[i].distance,
                                               .gap_count = cases[i].gap_count,
                                               .gaps = {gap}};
        }
        count_reads();
        send_pull(&pull);
        if (reads.bytes > most)
            fail_msg("case %zu: one pull reads %llu bytes", i, (unsigned long long)reads.bytes);
    }
}

/* However often a member asks, what is read for it is bounded: so much at once, and then a second.
 */
static void test_questions_without_end(void **)
{
    constexpr int A_SECOND = 1000;
    constexpr int SECONDS = 4;
    static const struct wire_gap gap = {.offset = 0, .size = 1};
    static char text[LARGE + 1];
    uint8_t honest[GOSSIP_ID_SIZE];
    struct wire_pull pull = {.events = UINT32_MAX, .want_count = GOSSIP_WANTS_MAX};
    uint64_t before = 0;

    memset(text, 'x', LARGE);
    for (unsigned i = 0; i < 60; i++)
        story_tells(stage.world, 0, text);
    world_run(stage.world, 20000);
    evil_honest_id(stage.world, 0, honest);
    for (unsigned i = 0; i < GOSSIP_WANTS_MAX; i++)
        pull.wants[i] = (struct wire_want){
            .author = honest, .first = 1, .last = 16, .gap_count = 1, .gaps = {gap}};
    count_reads();
    for (unsigned i = 0; i < SECONDS; i++) {
        before = reads.bytes;
        for (unsigned j = 0; j < A_SECOND; j++) {
            pull.request++;
            send_pull(&pull);
        }
        evil_forget(stage.evil);
        world_run(stage.world, 1000);
    }
    assert_in_range(reads.bytes, GOSSIP_ANSWERS_BYTES,
                    GOSSIP_ANSWERS_BYTES + (SECONDS + 1) * (uint64_t)GOSSIP_ANSWERS_PER_SECOND);
    assert_in_range(reads.bytes - before, 1, 2 * GOSSIP_ANSWERS_PER_SECOND);
    /* Others are answered as before. */
    story_await(stage.world, 1, 0, story_tells(stage.world, 0, text));
}

/* How a long chain began is shown without reading all that came after. */
static void test_branch_of_an_old_event(void **)
{
    constexpr int EVENTS = 2048;
    struct evil_author author;
    uint8_t seq[8];
    struct wire_hashes_ask ask = {.seqs = {seq, sizeof(seq)}, .branch = true};
    uint8_t message[GOSSIP_PLAIN_MAX];

    evil_author_start(&author, stage.evil, 1);
    while (author.count < EVENTS) {
        uint64_t first = author.count + 1;

        for (unsigned i = 0; i < GOSSIP_SEAL_EVERY; i++)
            evil_publish(&author, nullptr, 0, "an event");
        evil_push(stage.evil, 0, &author, first, author.count, nullptr);
    }
    world_run(stage.world, 2000);
    assert_int_equal(have(0, author.id), EVENTS);
    ask.author = author.id;
    put_fixed(seq, 70, sizeof(seq));
    evil_forget(stage.evil);
    count_reads();
    evil_send(stage.evil, 0, MESSAGE_HASHES_ASK, message,
              wire_encode_hashes_ask(&ask, message, sizeof(message) - 1));
    assert_true(reads.events > 0);
    assert_in_range(reads.events, 1, 4 * GOSSIP_SEAL_EVERY);
    evil_author_clear(&author);
}

static bool is_victim(const struct gossip_address *address)
{
    return address->ip[12] == 10 && address->ip[13] == 9;
}

static bool count_victims(void *, unsigned, unsigned to, const struct gossip_datagram *datagram)
{
    if (to == UINT_MAX && is_victim(&datagram->address)) {
        victims.bytes += datagram->size;
        victims.datagrams++;
        victims.of_port[datagram->address.port - 2000]++;
    }
    return to == UINT_MAX;
}

/* One host, many ports. */
static struct gossip_address victim(unsigned number)
{
    struct gossip_address address = world_address(stage.world, 0);

    address.ip[12] = 10;
    address.ip[13] = 9;
    address.ip[14] = 0;
    address.ip[15] = 1;
    address.port = (uint16_t)(2000 + number);
    return address;
}

/* Boxes of a member that seem to come from elsewhere. */
static void test_boxes_from_false_addresses(void **)
{
    uint8_t data[GOSSIP_DATAGRAM_MAX];
    uint8_t byte = 0;

    world_set_tap(stage.world, count_victims, nullptr);
    for (unsigned i = 0; i < 100; i++) {
        struct gossip_address from = victim(i);
        size_t size = evil_box(stage.evil, 0, MESSAGE_PULL, &byte, 0, data);

        story_inject(stage.world, 0, &from, data, size);
    }
    world_run(stage.world, 1200000);
    assert_in_range(victims.datagrams, 0, 2);
}

/* Writes a hello as it was heard on its way while a node ran. */
static void record_hello(unsigned node, uint8_t data[GOSSIP_HELLO_SIZE])
{
    const struct gossip_identity *identity = world_identity(stage.world, node);
    const uint8_t nonce[GOSSIP_NONCE_SIZE] = {1};
    const struct wire_hello hello = {
        .certificate = {identity->certificate.bytes, identity->certificate.size},
        .boot_count = 1,
        .boot_id = 1,
        .nonce = nonce};

    greeting_write(gossip_crypto_sodium(), identity, DATAGRAM_HELLO, &hello, nullptr, data);
}

/* A recorded hello of a node that is down draws no more than it sends. */
static void test_recorded_hello(void **)
{
    uint8_t data[GOSSIP_HELLO_SIZE];

    record_hello(2, data);
    world_kill(stage.world, 2, VIRTUAL_DAMAGE_NONE);
    world_run(stage.world, 60000);
    world_set_tap(stage.world, count_victims, nullptr);
    for (unsigned i = 0; i < 100; i++) {
        struct gossip_address from = victim(i);

        story_inject(stage.world, 0, &from, data, sizeof(data));
    }
    world_run(stage.world, 1200000);
    assert_in_range(victims.bytes, 1, 2 * sizeof(data));
}

/* A member tells of addresses at which nobody is. */
static void tell_of_victims(unsigned first)
{
    constexpr int ENTRY = GOSSIP_ID_SIZE + ADDRESS_SIZE;
    constexpr int SHOWN = 30;
    uint8_t entries[SHOWN * ENTRY] = {};
    const struct wire_addresses addresses = {.entries = {entries, sizeof(entries)}};
    uint8_t message[GOSSIP_PLAIN_MAX];

    for (unsigned i = 0; i < SHOWN; i++) {
        struct gossip_address address = victim(first + i);

        put_fixed(entries + i * ENTRY, first + i, GOSSIP_EPOCH_SIZE);
        address_write(&address, entries + i * ENTRY + GOSSIP_ID_SIZE);
    }
    evil_send(stage.evil, 0, MESSAGE_ADDRESSES, message,
              wire_encode_addresses(&addresses, message, sizeof(message) - 1));
}

static void test_addresses_told_of(void **)
{
    world_set_tap(stage.world, count_victims, nullptr);
    for (unsigned i = 0; i < 33; i++)
        tell_of_victims(i * 30);
    world_run(stage.world, 1200000);
    assert_true(victims.datagrams > 0);
    assert_in_range(victims.datagrams, 1, GOSSIP_HELLOS_TOLD * (GOSSIP_TOLD_MAX + 1));
    for (unsigned i = 0; i < VICTIMS; i++)
        assert_in_range(victims.of_port[i], 0, GOSSIP_HELLOS_TOLD);
}

static bool has_met(unsigned node)
{
    for (size_t i = 0; i < inside(node)->peers.count; i++) {
        if (inside(node)->peers.items[i]->state == GOSSIP_PEER_ALIVE)
            return true;
    }
    return false;
}

/* The recorded hello comes a thousand times a second, to each node. */
static void flood(const uint8_t *data, uint64_t ms)
{
    const struct gossip_address from = victim(1);

    for (uint64_t i = 0; i < ms; i++) {
        for (unsigned node = 0; node < NODES; node++)
            story_inject(stage.world, node, &from, data, GOSSIP_HELLO_SIZE);
        world_run(stage.world, 1);
    }
}

/* Neither a new node nor the one whose hello it was is kept out. */
static void test_joining_through_a_flood(void **)
{
    for (unsigned seed = 7; seed < 11; seed++) {
        uint8_t data[GOSSIP_HELLO_SIZE];
        unsigned added;

        begin_with(NODES, NODES + 1, seed);
        record_hello(2, data);
        world_set_tap(stage.world, count_victims, nullptr);
        flood(data, 1500);
        added = world_add(stage.world);
        assert_true(added != UINT_MAX);
        flood(data, 1000);
        assert_true(has_met(added));
        world_kill(stage.world, 2, VIRTUAL_DAMAGE_NONE);
        world_start(stage.world, 2);
        flood(data, 1000);
        assert_true(has_met(2));
        end(nullptr);
    }
}

/* A member that says it has what an honest author writes next, answers late, and then brings
 * nothing, again and again. */
struct liar {
    uint64_t asked;   /* When the exchange that it leaves open was begun, */
    uint64_t seen;    /* and when it saw that. */
    bool is_slow;     /* It has been late for long enough to be waited for. */
    uint64_t request; /* What it was asked for. */
    uint64_t last;    /* When it answered. */
    uint32_t index;
};

static void take_pulls(struct liar *liar)
{
    static struct wire_arena arena;
    struct evil_message message;
    struct wire_pull pull;

    while (evil_take_kind(stage.evil, 2, MESSAGE_PULL, &message)) {
        if (wire_decode_pull(&arena, message.data, message.size, &pull))
            liar->request = pull.request;
    }
}

static void lie(struct liar *liar, const uint8_t *honest)
{
    uint32_t number = peers_find_key(&inside(2)->peers, evil_identity(stage.evil)->key);
    const struct peer *peer = inside(2)->peers.items[number];
    uint64_t patience = peer->answers == 0 ? 1000 : peer_patience(peer);
    uint64_t now = world_now(stage.world);

    liar->is_slow = liar->is_slow || peer->rtt_ms >= 13000;
    if (peer_has_open_exchange(peer) && peer->asked_ms != liar->asked) {
        liar->asked = peer->asked_ms;
        liar->seen = now;
    }
    if (peer_has_open_exchange(peer) &&
        now - liar->seen + 250 >= (patience < 1000 ? 1000 : patience))
        evil_claim(stage.evil, 2, liar->is_slow ? honest : nullptr, 2, nullptr);
    if (liar->is_slow)
        take_pulls(liar);
    if (liar->request != 0 && now - liar->last > 10000) {
        const struct wire_part part = {.has_request = true,
                                       .request = liar->request,
                                       .index = liar->index++,
                                       .count = 1000000};
        uint8_t bytes[GOSSIP_PLAIN_MAX];

        evil_send(stage.evil, 2, MESSAGE_PART, bytes,
                  wire_encode_part(&part, bytes, sizeof(bytes) - 1));
        liar->last = now;
    }
}

static void test_promise_that_is_not_kept(void **)
{
    uint8_t honest[GOSSIP_ID_SIZE];
    struct liar liar = {};
    uint64_t published = 0;

    evil_honest_id(stage.world, 0, honest);
    story_tells(stage.world, 0, "first");
    world_run(stage.world, 5000);
    assert_int_equal(have(2, honest), 1);
    evil_forget(stage.evil);
    assert_true(evil_join(stage.evil, 2));
    world_cut(stage.world, 0, 2);
    world_cut(stage.world, 2, 0);
    while (have(2, honest) < 2 && world_now(stage.world) < 4000000) {
        lie(&liar, honest);
        if (published == 0 && liar.request != 0) {
            world_cut(stage.world, 1, 2); /* What is pushed is lost. */
            story_tells(stage.world, 0, "for all");
            published = world_now(stage.world);
            world_run(stage.world, 200);
            world_mend(stage.world, 1, 2);
        }
        world_run(stage.world, 100);
    }
    assert_true(published != 0);
    assert_int_equal(have(2, honest), 2);
    assert_in_range(world_now(stage.world) - published, 0, 10000);
}

/* After a start a node asks its peers what they know of it. None of its events counts, and a member
 * answers with the hash of event 0. */
static void test_hash_of_event_0(void **)
{
    struct gossip_node *node = inside(0);
    struct author *self = node->authors.items[node->self];
    const uint64_t cut = self->stored.cut;
    uint8_t entry[WIRE_HASHES_ENTRY_SIZE] = {};
    const struct wire_hashes hashes = {.author = self->stored.id,
                                       .entries = {entry, sizeof(entry)}};
    enum gossip_verdict verdict;
    int error = GOSSIP_OK;

    story_tells(stage.world, 0, "forked");
    world_run(stage.world, 5000);
    self->stored.cut = 1;
    node->amnesia.asked_count = 1;
    node->amnesia.asked[0].peer = 1;
    node->amnesia.asked[0].attempts = 1;
    node->amnesia.asked[0].has_answered = false;
    node->amnesia.asked[0].counter = 0;
    node->step.box_counter = 1;
    entry[8] = 1;
    assert_true(amnesia_receive(node, 1, &hashes, &verdict, &error));
    assert_int_equal(error, GOSSIP_OK);
    assert_int_equal(node->inquiries.count, 0);
    self->stored.cut = cut;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_promise_that_is_not_kept, begin, end),
        cmocka_unit_test_setup_teardown(test_one_budget_for_a_whole_pull, begin, end),
        DEAR(test_questions_without_end, begin, end),
        cmocka_unit_test_setup_teardown(test_branch_of_an_old_event, begin, end),
        cmocka_unit_test_setup_teardown(test_boxes_from_false_addresses, begin, end),
        cmocka_unit_test_setup_teardown(test_recorded_hello, begin, end),
        cmocka_unit_test_setup_teardown(test_addresses_told_of, begin, end),
        cmocka_unit_test_setup_teardown(test_hash_of_event_0, begin, end),
        cmocka_unit_test(test_joining_through_a_flood),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
