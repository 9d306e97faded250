#include "transport/virtual/virtual.h"

#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/gossip.h"
#include "tests/support/allocation.h"

constexpr int HOSTS = 4;
constexpr int MANY = 4000;
constexpr int SHOWN_MAX = GOSSIP_DATAGRAM_MAX + 1;

/* A network with hosts 0 to 3, each open at its address. */
struct world {
    struct virtual_network *network;
    struct gossip_transport *transports[HOSTS];
    uint64_t now_ms;
};

static struct gossip_address address_of(unsigned number)
{
    struct gossip_address address = {.port = (uint16_t)(7000 + number)};

    address.ip[10] = 0xff;
    address.ip[11] = 0xff;
    address.ip[12] = 10;
    address.ip[15] = (uint8_t)(number + 1);
    return address;
}

static void open_host(struct world *world, unsigned host, unsigned address)
{
    struct gossip_address place = address_of(address);

    world->transports[host] = virtual_network_open(world->network, host, &place);
    assert_non_null(world->transports[host]);
}

static void close_host(struct world *world, unsigned host)
{
    world->transports[host]->ops->close(world->transports[host]);
    world->transports[host] = nullptr;
}

static struct world begin_with_seed(uint64_t seed, const struct virtual_link *link)
{
    struct world world = {.network = virtual_network_create(seed, HOSTS)};

    assert_non_null(world.network);
    for (unsigned i = 0; i < HOSTS; i++)
        open_host(&world, i, i);
    virtual_network_set_default(world.network, link);
    return world;
}

static struct world begin(const struct virtual_link *link)
{
    return begin_with_seed(1, link);
}

static void end(struct world *world)
{
    for (unsigned i = 0; i < HOSTS; i++) {
        if (world->transports[i] != nullptr)
            close_host(world, i);
    }
    assert_int_equal(virtual_network_failures(world->network), 0);
    virtual_network_destroy(world->network);
}

static void advance(struct world *world, uint64_t ms)
{
    world->now_ms += ms;
    virtual_network_advance(world->network, world->now_ms);
}

static void send_bytes(struct world *world, unsigned from, unsigned address, const void *data,
                       size_t size)
{
    struct gossip_datagram datagram = {address_of(address), data, size};

    world->transports[from]->ops->send(world->transports[from], &datagram, 1);
}

/* What a datagram of the tests says: its number, as text. */
static void send_number(struct world *world, unsigned from, unsigned address, uint32_t number)
{
    send_bytes(world, from, address, &number, sizeof(number));
}

static bool receive_one(struct world *world, unsigned host, struct gossip_datagram *ret_datagram)
{
    return world->transports[host]->ops->receive(world->transports[host], ret_datagram, 1) == 1;
}

static uint32_t receive_number(struct world *world, unsigned host)
{
    struct gossip_datagram datagram;
    uint32_t number;

    assert_true(receive_one(world, host, &datagram));
    assert_int_equal(datagram.size, sizeof(number));
    memcpy(&number, datagram.data, sizeof(number));
    return number;
}

static size_t waiting(const struct world *world, unsigned host)
{
    return virtual_network_waiting(world->network, host);
}

static struct virtual_network_stats stats_of(const struct world *world)
{
    struct virtual_network_stats stats;

    virtual_network_stats(world->network, &stats);
    return stats;
}

/* Whatever was sent, copied or injected has had one end, once nothing is on its way. */
static void check_ends(const struct world *world, uint64_t injected)
{
    struct virtual_network_stats stats = stats_of(world);

    assert_int_equal(virtual_network_due(world->network), UINT64_MAX);
    assert_int_equal(stats.sent + stats.duplicated + injected,
                     stats.delivered + stats.astray + stats.lost + stats.lost_in_bursts +
                         stats.lost_in_cuts + stats.lost_in_flaps + stats.lost_in_queues +
                         stats.lost_at_nats);
}

/* Sends many numbers from 0 to 1, one a millisecond, and lets them arrive. */
static void send_many(struct world *world, uint64_t rest_ms)
{
    for (uint32_t i = 0; i < MANY; i++) {
        send_number(world, 0, 1, i);
        advance(world, 1);
    }
    advance(world, rest_ms);
    check_ends(world, 0);
}

static void test_perfect_link(void **)
{
    struct world world = begin(&(struct virtual_link){});
    struct gossip_datagram datagrams[2 * HOSTS];
    struct gossip_transport_stats stats;
    struct gossip_address address;
    struct gossip_address expected = address_of(1);
    unsigned host;

    assert_int_equal(world.transports[1]->ops->poll_fd(world.transports[1]), -1);
    world.transports[1]->ops->address(world.transports[1], &address);
    assert_memory_equal(&address, &expected, sizeof(address));
    assert_false(virtual_network_take_woken(world.network, &host));

    for (uint32_t i = 0; i < 5; i++)
        send_number(&world, 0, 1, i);
    send_bytes(&world, 1, 1, nullptr, 0); /* To itself, and nothing in it. */
    assert_int_equal(waiting(&world, 1), 0);
    assert_int_equal(virtual_network_due(world.network), 0);
    advance(&world, 0);
    assert_int_equal(virtual_network_due(world.network), UINT64_MAX);
    assert_int_equal(waiting(&world, 1), 6);
    assert_true(virtual_network_take_woken(world.network, &host));
    assert_int_equal(host, 1);
    assert_false(virtual_network_take_woken(world.network, &host));

    assert_int_equal(world.transports[1]->ops->receive(world.transports[1], datagrams, 0), 0);
    assert_int_equal(world.transports[1]->ops->receive(world.transports[1], datagrams, 2), 2);
    expected = address_of(0);
    for (uint32_t i = 0; i < 2; i++) {
        assert_int_equal(datagrams[i].size, sizeof(i));
        assert_memory_equal(datagrams[i].data, &i, sizeof(i));
        assert_memory_equal(&datagrams[i].address, &expected, sizeof(expected));
    }
    assert_int_equal(world.transports[1]->ops->receive(world.transports[1], datagrams, 8), 4);
    assert_int_equal(datagrams[3].size, 0);
    assert_int_equal(datagrams[3].address.port, address_of(1).port);
    assert_int_equal(world.transports[1]->ops->receive(world.transports[1], datagrams, 8), 0);

    world.transports[0]->ops->stats(world.transports[0], &stats);
    assert_int_equal(stats.sent, 5);
    assert_int_equal(stats.sent_bytes, 20);
    assert_int_equal(stats.received, 0);
    world.transports[1]->ops->stats(world.transports[1], &stats);
    assert_int_equal(stats.sent, 1);
    assert_int_equal(stats.received, 6);
    assert_int_equal(stats.received_bytes, 20);
    assert_int_equal(stats_of(&world).delivered, 6);
    check_ends(&world, 0);
    end(&world);
}

/* Port 0 is no address, also here. */
static void test_port_0(void **)
{
    struct world world = begin(&(struct virtual_link){});
    struct gossip_datagram datagram = {{{}, 0}, (const uint8_t *)"x", 1};
    struct gossip_transport_stats stats;

    world.transports[0]->ops->send(world.transports[0], &datagram, 1);
    world.transports[0]->ops->stats(world.transports[0], &stats);
    assert_int_equal(stats.send_failed, 1);
    assert_int_equal(stats.sent, 0);
    assert_int_equal(stats_of(&world).sent, 0);
    end(&world);
}

/* Of what was too long, one byte more than may be is shown. */
static void test_oversized(void **)
{
    struct world world = begin(&(struct virtual_link){});
    struct gossip_datagram datagram;
    uint8_t data[3000];

    for (size_t i = 0; i < sizeof(data); i++)
        data[i] = (uint8_t)(i * 7);
    for (size_t size = GOSSIP_DATAGRAM_MAX - 1; size < GOSSIP_DATAGRAM_MAX + 4; size++) {
        send_bytes(&world, 0, 1, data, size);
        advance(&world, 0);
        assert_true(receive_one(&world, 1, &datagram));
        assert_int_equal(datagram.size, size < SHOWN_MAX ? size : SHOWN_MAX);
        assert_memory_equal(datagram.data, data, datagram.size);
    }
    send_bytes(&world, 0, 1, data, sizeof(data));
    assert_true(virtual_network_inject(world.network, 1, &datagram.address, data, sizeof(data)));
    advance(&world, 0);
    assert_int_equal(waiting(&world, 1), 2);
    for (unsigned i = 0; i < 2; i++) {
        assert_true(receive_one(&world, 1, &datagram));
        assert_int_equal(datagram.size, SHOWN_MAX);
    }
    end(&world);
}

/* By the time of arrival, and what arrives at once in the order sent. */
static void test_order(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 100});
    static const unsigned expected[] = {10, 11, 20, 21, 0, 1, 2, 3};
    unsigned host;

    assert_true(
        virtual_network_set_link(world.network, 1, 3, &(struct virtual_link){.latency_ms = 10}));
    assert_true(
        virtual_network_set_link(world.network, 2, 3, &(struct virtual_link){.latency_ms = 50}));
    send_number(&world, 0, 3, 0);
    send_number(&world, 0, 3, 1);
    send_number(&world, 2, 3, 20);
    send_number(&world, 1, 3, 10);
    send_number(&world, 0, 3, 2);
    send_number(&world, 1, 3, 11);
    send_number(&world, 2, 3, 21);
    send_number(&world, 0, 3, 3);
    send_number(&world, 3, 0, 99);
    assert_int_equal(virtual_network_due(world.network), 10);
    advance(&world, 9);
    assert_int_equal(waiting(&world, 3), 0);
    advance(&world, 1);
    assert_int_equal(waiting(&world, 3), 2);
    assert_int_equal(virtual_network_due(world.network), 50);
    advance(&world, 1000);
    assert_int_equal(waiting(&world, 3), 8);
    for (size_t i = 0; i < 8; i++)
        assert_int_equal(receive_number(&world, 3), expected[i]);

    /* Host 3 has been emptied since it was woken; host 0 has not. */
    assert_true(virtual_network_take_woken(world.network, &host));
    assert_int_equal(host, 0);
    assert_false(virtual_network_take_woken(world.network, &host));
    end(&world);
}

static void test_latency(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 30, .jitter_ms = 20});
    unsigned counts[51] = {};

    for (unsigned i = 0; i < MANY; i++) {
        uint64_t due;

        send_number(&world, 0, 1, i);
        due = virtual_network_due(world.network) - world.now_ms;
        assert_in_range(due, 30, 50);
        counts[due]++;
        advance(&world, 50);
        assert_int_equal(receive_number(&world, 1), i);
    }
    for (unsigned i = 30; i <= 50; i++)
        assert_in_range(counts[i], MANY / 21 / 2, MANY / 21 * 2);
    end(&world);
}

/* Half of them take it once, a quarter twice, and nobody more than ten times. */
static void test_tail(void **)
{
    struct world world =
        begin(&(struct virtual_link){.latency_ms = 5, .tail_ppm = 500000, .tail_ms = 100});
    unsigned counts[11] = {};

    for (unsigned i = 0; i < 4 * MANY; i++) {
        uint64_t due;

        send_number(&world, 0, 1, i);
        due = virtual_network_due(world.network) - world.now_ms;
        assert_int_equal(due % 100, 5);
        assert_in_range(due, 5, 1005);
        counts[due / 100]++;
        advance(&world, 1005);
        receive_number(&world, 1);
    }
    assert_int_equal(stats_of(&world).delayed_by_tail, 4 * MANY - counts[0]);
    assert_in_range(counts[0], 2 * MANY * 9 / 10, 2 * MANY * 11 / 10);
    assert_in_range(counts[1], MANY * 9 / 10, MANY * 11 / 10);
    assert_in_range(counts[2], MANY / 2 * 8 / 10, MANY / 2 * 12 / 10);
    assert_in_range(counts[5], MANY / 16 * 6 / 10, MANY / 16 * 14 / 10);
    assert_true(counts[10] > 0);
    end(&world);
}

static void test_loss(void **)
{
    static const uint32_t chances[] = {0, 10000, 300000, 1000000};

    for (size_t i = 0; i < sizeof(chances) / sizeof(chances[0]); i++) {
        struct world world = begin(&(struct virtual_link){.loss_ppm = chances[i]});
        uint64_t expected = (uint64_t)MANY * chances[i] / 1000000;
        uint64_t spread = chances[i] % 1000000 == 0 ? 0 : expected / 2;

        send_many(&world, 0);
        assert_in_range(stats_of(&world).lost, expected - spread, expected + spread);
        assert_int_equal(waiting(&world, 1), MANY - stats_of(&world).lost);
        end(&world);
    }
}

/* Bursts of up to 50 datagrams, one a millisecond; losses stand together. */
static void test_bursts(void **)
{
    struct world world = begin(&(struct virtual_link){.burst_ppm = 10000, .burst_ms = 50});
    uint64_t lost;
    unsigned bursts = 0;
    uint32_t expected = 0;

    send_many(&world, 0);
    lost = stats_of(&world).lost_in_bursts;
    assert_in_range(lost, MANY / 20, MANY / 2);
    assert_int_equal(waiting(&world, 1), MANY - lost);
    while (waiting(&world, 1) > 0) {
        uint32_t number = receive_number(&world, 1);

        bursts += number != expected;
        expected = number + 1;
    }
    assert_in_range(bursts, MANY / 400, MANY / 50);
    assert_true(lost / bursts > 10 && lost / bursts < 60);
    end(&world);
}

/* A burst is of one link, also where links do as the default. */
static void test_burst_of_one_link(void **)
{
    struct world world = begin(&(struct virtual_link){.burst_ppm = 1000000, .burst_ms = 1000000});

    send_number(&world, 0, 1, 1);
    assert_int_equal(stats_of(&world).lost_in_bursts, 1);
    assert_true(virtual_network_set_link(world.network, 0, 2, &(struct virtual_link){}));
    send_number(&world, 0, 2, 1);
    /* The default begins anew, and ends what bursts there were. */
    virtual_network_set_default(world.network,
                                &(struct virtual_link){.burst_ppm = 1, .burst_ms = 1});
    send_number(&world, 0, 1, 1);
    assert_int_equal(stats_of(&world).lost_in_bursts, 1);
    advance(&world, 0);
    assert_int_equal(waiting(&world, 1), 1);
    assert_int_equal(waiting(&world, 2), 1);
    end(&world);
}

static void test_duplicates(void **)
{
    struct world world = begin(
        &(struct virtual_link){.jitter_ms = 100, .duplicate_ppm = 250000, .duplicate_max = 3});
    static unsigned counts[MANY];
    unsigned by_count[5] = {};
    uint64_t duplicated;

    memset(counts, 0, sizeof(counts));
    send_many(&world, 100);
    duplicated = stats_of(&world).duplicated;
    assert_in_range(duplicated, MANY / 2 * 8 / 10, MANY / 2 * 12 / 10);
    assert_int_equal(waiting(&world, 1), MANY + duplicated);
    while (waiting(&world, 1) > 0)
        counts[receive_number(&world, 1)]++;
    for (unsigned i = 0; i < MANY; i++) {
        assert_in_range(counts[i], 1, 4);
        by_count[counts[i]]++;
    }
    assert_in_range(by_count[1], MANY * 7 / 10, MANY * 8 / 10);
    for (unsigned i = 2; i <= 4; i++)
        assert_in_range(by_count[i], MANY / 12 * 7 / 10, MANY / 12 * 13 / 10);
    end(&world);
}

static void test_hundredfold(void **)
{
    struct world world =
        begin(&(struct virtual_link){.duplicate_ppm = 1000000, .duplicate_max = 100});
    uint64_t duplicated;

    for (unsigned i = 0; i < 1000; i++)
        send_number(&world, 0, 1, i);
    duplicated = stats_of(&world).duplicated;
    assert_in_range(duplicated, 45000, 56000);
    advance(&world, 0);
    check_ends(&world, 0);
    assert_int_equal(waiting(&world, 1), 1000 + duplicated);
    end(&world);

    /* 0 means 1. */
    world = begin(&(struct virtual_link){.duplicate_ppm = 1000000});
    send_number(&world, 0, 1, 5);
    advance(&world, 0);
    assert_int_equal(waiting(&world, 1), 2);
    end(&world);
}

static void test_reorder(void **)
{
    struct world world =
        begin(&(struct virtual_link){.latency_ms = 10, .reorder_ppm = 100000, .reorder_ms = 40});
    unsigned overtaken = 0;
    unsigned by_few = 0;
    uint32_t last = 0;

    send_many(&world, 100);
    assert_in_range(stats_of(&world).reordered, MANY / 20, MANY / 5);
    assert_int_equal(waiting(&world, 1), MANY);
    while (waiting(&world, 1) > 0) {
        uint32_t number = receive_number(&world, 1);

        if (number < last) {
            assert_in_range(last - number, 1, 40);
            overtaken++;
            by_few += last - number <= 20;
        }
        last = number > last ? number : last;
    }
    assert_in_range(overtaken, MANY / 20, MANY / 5);
    assert_in_range(by_few, overtaken / 3, overtaken * 2 / 3);
    end(&world);
}

static unsigned bits_between(const uint8_t *a, const uint8_t *b, size_t size)
{
    unsigned bits = 0;

    for (size_t i = 0; i < size; i++)
        bits += (unsigned)__builtin_popcount(a[i] ^ b[i]);
    return bits;
}

/* Each byte is hit, headers too, and nothing grows or shrinks; also single bytes. */
static void test_corruption(void **)
{
    struct world world = begin(&(struct virtual_link){.corrupt_ppm = 500000});
    uint8_t data[100];
    unsigned hits[sizeof(data)] = {};
    unsigned overwritten[sizeof(data)] = {}; /* Four bits at once in a byte. */
    unsigned single_bits = 0;
    uint64_t altered = 0;

    memset(data, 0x5a, sizeof(data));
    for (unsigned i = 0; i < MANY; i++) {
        size_t size = i % 2 == 0 ? 1 : sizeof(data);
        struct gossip_datagram datagram;
        unsigned bits;

        send_bytes(&world, 0, 1, data, size);
        advance(&world, 1);
        assert_true(receive_one(&world, 1, &datagram));
        assert_int_equal(datagram.size, size);
        bits = bits_between(datagram.data, data, size);
        assert_in_range(bits, 0, 64);
        single_bits += bits == 1;
        altered += bits > 0;
        for (size_t j = 0; j < size; j++) {
            hits[j] += datagram.data[j] != data[j];
            overwritten[j] += bits_between(datagram.data + j, data + j, 1) >= 4;
        }
    }
    assert_int_equal(stats_of(&world).corrupted, altered);
    assert_in_range(altered, MANY * 4 / 10, MANY * 6 / 10);
    assert_in_range(single_bits, MANY / 50, MANY / 5);
    for (size_t i = 0; i < sizeof(data); i++) {
        assert_in_range(hits[i], MANY / 200, MANY);
        assert_true(overwritten[i] > 0);
        assert_int_equal(data[i], 0x5a); /* What was sent is the sender's. */
    }

    /* Of nothing, nothing can be altered. */
    for (unsigned i = 0; i < 20; i++)
        send_bytes(&world, 0, 1, nullptr, 0);
    assert_int_equal(stats_of(&world).corrupted, altered);
    end(&world);
}

static void test_truncation(void **)
{
    struct world world = begin(&(struct virtual_link){.truncate_ppm = 1000000});
    uint8_t data[64];
    unsigned shorter[sizeof(data)] = {};
    unsigned longer = 0;
    unsigned longest = 0;
    struct gossip_datagram datagram;

    memset(data, 0x5a, sizeof(data));
    for (unsigned i = 0; i < MANY; i++) {
        send_bytes(&world, 0, 1, data, sizeof(data));
        advance(&world, 1);
        assert_true(receive_one(&world, 1, &datagram));
        assert_int_not_equal(datagram.size, sizeof(data));
        assert_in_range(datagram.size, 0, SHOWN_MAX);
        if (datagram.size > longest)
            longest = (unsigned)datagram.size;
        if (datagram.size > sizeof(data)) {
            longer++;
            assert_memory_equal(datagram.data, data, sizeof(data));
        } else {
            shorter[datagram.size]++;
            assert_memory_equal(datagram.data, data, datagram.size);
        }
    }
    assert_int_equal(stats_of(&world).truncated, MANY);
    assert_in_range(longer, MANY * 4 / 10, MANY * 6 / 10);
    assert_in_range(longest, GOSSIP_DATAGRAM_MAX - 50, SHOWN_MAX);
    for (size_t i = 0; i < sizeof(data); i++)
        assert_true(shorter[i] > 0);

    /* Nothing can only grow, and the longest only shrink. */
    for (unsigned i = 0; i < 100; i++) {
        uint8_t most[SHOWN_MAX] = {};

        send_bytes(&world, 0, 1, nullptr, 0);
        send_bytes(&world, 0, 1, most, sizeof(most));
        advance(&world, 1);
        assert_true(receive_one(&world, 1, &datagram));
        assert_in_range(datagram.size, 1, SHOWN_MAX);
        assert_true(receive_one(&world, 1, &datagram));
        assert_in_range(datagram.size, 0, GOSSIP_DATAGRAM_MAX);
    }
    end(&world);
}

/* 1,000 bytes a second: 100 bytes take 100 ms, and wait for those before them. */
static void test_bandwidth(void **)
{
    struct world world =
        begin(&(struct virtual_link){.latency_ms = 7, .bandwidth = 1000, .queue_size = 300});
    uint8_t data[1000] = {};

    for (uint8_t i = 0; i < 5; i++) {
        data[0] = i;
        send_bytes(&world, 0, 1, data, 100);
    }
    /* 100 bytes on their way and 200 in the queue fill it; the rest is lost. */
    assert_int_equal(stats_of(&world).queued, 2);
    assert_int_equal(stats_of(&world).lost_in_queues, 2);
    send_bytes(&world, 0, 2, data, 100); /* Another link, another queue. */
    assert_int_equal(stats_of(&world).queued, 2);
    for (unsigned i = 1; i <= 3; i++) {
        assert_int_equal(virtual_network_due(world.network), 100 * i + 7);
        advance(&world, 100 * i + 7 - world.now_ms);
        assert_int_equal(waiting(&world, 1), i);
    }
    check_ends(&world, 0);

    /* Idle since 300: what comes now goes at once, though it is longer than the queue. */
    send_bytes(&world, 0, 1, data, 400);
    assert_int_equal(virtual_network_due(world.network), 307 + 400 + 7);
    advance(&world, 350); /* 50 bytes are left, and then those of this one. */
    send_bytes(&world, 0, 1, data, 250);
    send_bytes(&world, 0, 1, data, 1);
    assert_int_equal(stats_of(&world).lost_in_queues, 3);
    assert_int_equal(stats_of(&world).queued, 3);
    advance(&world, 57);
    assert_int_equal(virtual_network_due(world.network), 307 + 650 + 7);
    end(&world);

    /* Times are rounded up, and the remainders are not lost: 3 times a third is 1. */
    world = begin(&(struct virtual_link){.bandwidth = 3000000});
    for (unsigned i = 1; i <= 9; i++) {
        send_bytes(&world, 0, 1, data, 1000);
        assert_int_equal(waiting(&world, 1), 0);
    }
    for (unsigned i = 1; i <= 3; i++) {
        assert_int_equal(virtual_network_due(world.network), i);
        advance(&world, 1);
        assert_int_equal(waiting(&world, 1), 3 * i);
    }
    /* 0 means 65536: of 100 KB in one moment about two thirds pass. */
    for (unsigned i = 0; i < 250; i++)
        send_bytes(&world, 0, 1, data, 400);
    assert_int_equal(stats_of(&world).lost_in_queues, 250 - 65536 / 400);
    /* To set a link is to begin anew. */
    assert_true(virtual_network_set_link(world.network, 0, 1,
                                         &(struct virtual_link){.bandwidth = 1000000}));
    send_bytes(&world, 0, 1, data, 400);
    assert_int_equal(stats_of(&world).lost_in_queues, 250 - 65536 / 400);
    end(&world);
}

/* Up 100, down 50, from when the link was set. */
/* With its headers, such a datagram takes 100 ms on a line of 10,000 bytes a second. */
static void send_kilobyte(struct world *world, unsigned from, unsigned address)
{
    static const uint8_t data[1000 - VIRTUAL_HEADER_SIZE];

    send_bytes(world, from, address, data, sizeof(data));
}

static void test_access_is_shared(void **)
{
    struct world world = begin(&(struct virtual_link){});

    virtual_network_set_access(world.network, 0,
                               &(struct virtual_access){.down = 20000, .up = 10000});
    for (unsigned i = 1; i < HOSTS; i++) {
        send_kilobyte(&world, 0, i);
        send_kilobyte(&world, i, 0);
    }
    advance(&world, 0);
    for (unsigned ms = 0; ms <= 300; ms++) {
        assert_int_equal(waiting(&world, 0), ms < 150 ? ms / 50 : 3);
        for (unsigned i = 1; i < HOSTS; i++)
            assert_int_equal(waiting(&world, i), ms >= 100 * i);
        advance(&world, 1);
    }
    assert_int_equal(virtual_network_up(world.network, 0).bytes, 3000);
    assert_int_equal(virtual_network_down(world.network, 0).datagrams, 3);
    assert_int_equal(virtual_network_down(world.network, 1).bytes, 1000);
    check_ends(&world, 0);
    end(&world);
}

static void test_access_delays_add_up(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 7});

    virtual_network_set_access(world.network, 0, &(struct virtual_access){.latency_ms = 100});
    virtual_network_set_access(world.network, 1, &(struct virtual_access){.latency_ms = 20});
    send_number(&world, 0, 1, 1);
    send_number(&world, 2, 3, 2);
    for (unsigned ms = 0; ms <= 127; ms++) {
        assert_int_equal(waiting(&world, 1), ms == 127);
        assert_int_equal(waiting(&world, 3), ms >= 7);
        advance(&world, 1);
    }
    virtual_network_set_access(world.network, 0, &(struct virtual_access){});
    send_number(&world, 0, 2, 3);
    advance(&world, 7);
    assert_int_equal(receive_number(&world, 2), 3);
    check_ends(&world, 0);
    end(&world);
}

/* A queue holds what the line sends in its time, but at least four full datagrams. */
static void test_access_queue(void **)
{
    static const struct {
        uint32_t queue_ms;
        bool is_up;
        size_t passed;
    } cases[] = {{1000, true, 10}, {1000, false, 10}, {1, true, 4}, {1, false, 4}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct world world = begin(&(struct virtual_link){});
        unsigned to = cases[i].is_up ? 1 : 0;

        virtual_network_set_access(world.network, 0,
                                   &(struct virtual_access){10000, 10000, cases[i].queue_ms});
        for (unsigned j = 0; j < 20; j++)
            send_kilobyte(&world, 1 - to, to);
        for (unsigned ms = 0; ms < 2000; ms++)
            advance(&world, 1);
        assert_int_equal(waiting(&world, to), cases[i].passed);
        assert_int_equal(stats_of(&world).lost_in_queues, 20 - cases[i].passed);
        assert_int_equal(
            (cases[i].is_up ? virtual_network_up : virtual_network_down)(world.network, 0).bytes,
            20000);
        check_ends(&world, 0);
        end(&world);
    }
}

static void test_access_loses_both_ways(void **)
{
    struct world world = begin(&(struct virtual_link){});

    virtual_network_set_access(world.network, 0, &(struct virtual_access){.loss_ppm = 500000});
    for (uint32_t i = 0; i < 200; i++) {
        send_number(&world, 0, 1, i);
        send_number(&world, 1, 0, i);
        send_number(&world, 1, 2, i);
    }
    advance(&world, 1);
    assert_in_range(waiting(&world, 0), 70, 130);
    assert_in_range(waiting(&world, 1), 70, 130);
    assert_int_equal(waiting(&world, 2), 200);
    check_ends(&world, 0);
    end(&world);
}

static void test_flaps(void **)
{
    struct world world = begin(&(struct virtual_link){});
    const struct virtual_link flapping = {.flap_up_ms = 100, .flap_down_ms = 50};
    uint64_t lost = 0;

    advance(&world, 1234);
    assert_true(virtual_network_set_link(world.network, 0, 1, &flapping));
    for (unsigned i = 0; i < 1000; i++) {
        lost += i % 150 >= 100;
        send_number(&world, 0, 1, i);
        send_number(&world, 1, 0, i);
        assert_int_equal(stats_of(&world).lost_in_flaps, lost);
        advance(&world, 1);
    }
    assert_int_equal(waiting(&world, 1), 1000 - lost);
    assert_int_equal(waiting(&world, 0), 1000);
    /* Always up. */
    assert_true(
        virtual_network_set_link(world.network, 0, 1, &(struct virtual_link){.flap_up_ms = 1}));
    for (unsigned i = 0; i < 10; i++) {
        send_number(&world, 0, 1, i);
        advance(&world, 1);
    }
    assert_int_equal(stats_of(&world).lost_in_flaps, lost);
    /* All links at once, from when that was said, which is at no multiple of 150. */
    advance(&world, 40);
    virtual_network_set_default(world.network, &flapping);
    advance(&world, 99);
    send_number(&world, 2, 3, 0);
    assert_int_equal(stats_of(&world).lost_in_flaps, lost);
    advance(&world, 1);
    send_number(&world, 2, 3, 0);
    assert_int_equal(stats_of(&world).lost_in_flaps, lost + 1);
    advance(&world, 50);
    send_number(&world, 2, 3, 0);
    assert_int_equal(stats_of(&world).lost_in_flaps, lost + 1);
    advance(&world, 0);
    check_ends(&world, 0);
    end(&world);
}

/* A ring of one-way links, and what is on its way when a link is cut. */
static void test_cuts(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 10});
    struct virtual_link cut = virtual_network_link(world.network, 0, 1);

    assert_int_equal(cut.latency_ms, 10);
    send_number(&world, 0, 1, 7);
    cut.is_cut = true;
    for (unsigned i = 0; i < HOSTS; i++) {
        for (unsigned j = 0; j < HOSTS; j++) {
            if (j != (i + 1) % HOSTS)
                assert_true(virtual_network_set_link(world.network, i, j, &cut));
        }
    }
    assert_true(virtual_network_set_link(world.network, 0, 1, &cut));
    advance(&world, 10);
    assert_int_equal(receive_number(&world, 1), 7);
    assert_true(virtual_network_set_link(world.network, 0, 1, nullptr));
    assert_false(virtual_network_link(world.network, 0, 1).is_cut);
    assert_true(virtual_network_link(world.network, 1, 0).is_cut);
    for (unsigned i = 0; i < HOSTS; i++) {
        for (unsigned j = 0; j < HOSTS; j++)
            send_number(&world, i, j, i);
    }
    advance(&world, 10);
    assert_int_equal(stats_of(&world).lost_in_cuts, HOSTS * (HOSTS - 1));
    for (unsigned i = 0; i < HOSTS; i++) {
        assert_int_equal(waiting(&world, i), 1);
        assert_int_equal(receive_number(&world, i), (i + HOSTS - 1) % HOSTS);
    }
    check_ends(&world, 0);
    end(&world);
}

/* A link set to something keeps it when the default changes; one that was reset follows. */
static void test_default(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 1});

    assert_true(virtual_network_set_link(world.network, 0, 1, nullptr)); /* As it was. */
    assert_true(
        virtual_network_set_link(world.network, 0, 1, &(struct virtual_link){.latency_ms = 2}));
    assert_true(
        virtual_network_set_link(world.network, 0, 2, &(struct virtual_link){.latency_ms = 2}));
    assert_true(virtual_network_set_link(world.network, 0, 2, nullptr));
    virtual_network_set_default(world.network, &(struct virtual_link){.latency_ms = 3});
    assert_int_equal(virtual_network_link(world.network, 0, 1).latency_ms, 2);
    assert_int_equal(virtual_network_link(world.network, 0, 2).latency_ms, 3);
    assert_int_equal(virtual_network_link(world.network, 0, 3).latency_ms, 3);
    for (unsigned i = 1; i < HOSTS; i++)
        send_number(&world, 0, i, i);
    advance(&world, 2);
    assert_int_equal(waiting(&world, 1), 1);
    assert_int_equal(waiting(&world, 2) + waiting(&world, 3), 0);
    advance(&world, 1);
    assert_int_equal(waiting(&world, 2) + waiting(&world, 3), 2);
    end(&world);
}

static void test_parts(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 5});

    send_number(&world, 0, 1, 1);
    virtual_network_set_part(world.network, 0, 1);
    virtual_network_set_part(world.network, 3, 1);
    for (unsigned i = 0; i < HOSTS; i++) {
        for (unsigned j = 0; j < HOSTS; j++)
            send_number(&world, i, j, 0);
    }
    advance(&world, 5);
    assert_int_equal(stats_of(&world).lost_in_cuts, 8);
    for (unsigned i = 0; i < HOSTS; i++)
        assert_int_equal(waiting(&world, i), i == 1 ? 3 : 2); /* What was on its way arrives. */
    virtual_network_set_part(world.network, 0, 0);
    virtual_network_set_part(world.network, 3, 0);
    send_number(&world, 0, 1, 1);
    assert_int_equal(stats_of(&world).lost_in_cuts, 8);
    advance(&world, 5);
    check_ends(&world, 0);
    end(&world);
}

/* Datagrams follow the address: to whoever has it when they arrive. */
static void test_close_and_open(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 10});
    struct gossip_transport_stats stats;
    struct gossip_address address;
    unsigned host;

    /* Closing drops the inbox, and wakes nobody. */
    send_number(&world, 0, 1, 1);
    advance(&world, 10);
    assert_int_equal(waiting(&world, 1), 1);
    close_host(&world, 1);
    assert_int_equal(waiting(&world, 1), 0);
    assert_false(virtual_network_take_woken(world.network, &host));

    /* Closed when it arrives. */
    send_number(&world, 0, 1, 2);
    advance(&world, 10);
    assert_int_equal(stats_of(&world).astray, 1);
    assert_int_equal(stats_of(&world).delivered, 1);

    /* Sent while it was closed, and it is open again in time. */
    send_number(&world, 0, 1, 3);
    advance(&world, 9);
    open_host(&world, 1, 1);
    advance(&world, 1);
    assert_int_equal(receive_number(&world, 1), 3);
    world.transports[1]->ops->stats(world.transports[1], &stats);
    assert_int_equal(stats.received, 1); /* Since it was opened. */

    /* Elsewhere: what was sent to the old address goes astray, then and later. */
    send_number(&world, 0, 1, 4);
    close_host(&world, 1);
    open_host(&world, 1, 8);
    world.transports[1]->ops->address(world.transports[1], &address);
    assert_int_equal(address.port, address_of(8).port);
    send_number(&world, 0, 1, 5);
    assert_int_equal(stats_of(&world).astray, 2);
    send_number(&world, 0, 8, 6);
    advance(&world, 10);
    assert_int_equal(stats_of(&world).astray, 3);
    assert_int_equal(receive_number(&world, 1), 6);

    /* Another host takes the address over, and what was sent to it. */
    send_number(&world, 0, 8, 7);
    close_host(&world, 1);
    close_host(&world, 2);
    open_host(&world, 2, 8);
    advance(&world, 10);
    assert_int_equal(receive_number(&world, 2), 7);
    open_host(&world, 1, 2); /* And the one left behind. */
    send_number(&world, 2, 2, 8);
    send_number(&world, 0, 77, 9); /* Never anybody's. */
    advance(&world, 10);
    assert_int_equal(receive_number(&world, 1), 8);
    assert_int_equal(stats_of(&world).astray, 4);

    /* Back again, to the host of the lesser number. */
    close_host(&world, 2);
    close_host(&world, 1);
    open_host(&world, 1, 8);
    send_number(&world, 0, 8, 10);
    send_number(&world, 0, 2, 11);
    advance(&world, 10);
    assert_int_equal(receive_number(&world, 1), 10);
    assert_int_equal(stats_of(&world).astray, 5);
    check_ends(&world, 0);
    end(&world);
}

/* Many moves over few addresses keep the table of addresses right. */
static void test_moves(void **)
{
    struct world world = begin(&(struct virtual_link){});
    unsigned places[HOSTS] = {0, 1, 2, 3};
    uint64_t random = 7;

    for (unsigned i = 0; i < 5000; i++) {
        unsigned host = (unsigned)(random >> 33) % HOSTS;
        unsigned place = (unsigned)(random >> 40) % 6;
        bool is_taken = false;

        random = random * UINT64_C(6364136223846793005) + 1442695040888963407;
        for (unsigned j = 0; j < HOSTS; j++)
            is_taken = is_taken || (j != host && places[j] == place);
        if (is_taken)
            continue;
        close_host(&world, host);
        places[host] = place;
        open_host(&world, host, place);
        for (unsigned j = 0; j < HOSTS; j++)
            send_number(&world, host, places[j], j);
        advance(&world, 1);
        for (unsigned j = 0; j < HOSTS; j++)
            assert_int_equal(receive_number(&world, j), j);
    }
    assert_int_equal(stats_of(&world).astray, 0);
    end(&world);
}

struct tapped {
    unsigned count;
    unsigned from;
    unsigned to;
    struct gossip_datagram datagram;
    bool loses;
};

static bool note(void *context, unsigned from, unsigned to, const struct gossip_datagram *datagram)
{
    struct tapped *tapped = context;

    tapped->count++;
    tapped->from = from;
    tapped->to = to;
    tapped->datagram = *datagram;
    return tapped->loses;
}

static void test_tap(void **)
{
    struct world world = begin(&(struct virtual_link){.is_cut = true});
    struct tapped tapped = {};
    uint8_t data[2000];

    memset(data, 1, sizeof(data));
    virtual_network_set_tap(world.network, note, &tapped);
    send_bytes(&world, 2, 3, data, sizeof(data));
    assert_int_equal(tapped.count, 1);
    assert_int_equal(tapped.from, 2);
    assert_int_equal(tapped.to, 3);
    assert_int_equal(tapped.datagram.size, sizeof(data));
    assert_ptr_equal(tapped.datagram.data, data);
    assert_int_equal(tapped.datagram.address.port, address_of(3).port);
    send_bytes(&world, 1, 50, data, 1);
    assert_int_equal(tapped.count, 2);
    assert_int_equal(tapped.to, UINT_MAX);
    virtual_network_set_tap(world.network, nullptr, nullptr);
    send_bytes(&world, 1, 2, data, 1);
    assert_int_equal(tapped.count, 2);
    end(&world);
}

/* What the tap loses has left the sender, and reaches nobody. */
static void test_tap_that_loses(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 1});
    struct tapped tapped = {.loses = true};
    uint8_t data = 1;

    virtual_network_set_tap(world.network, note, &tapped);
    send_bytes(&world, 2, 3, &data, 1);
    tapped.loses = false;
    send_bytes(&world, 2, 3, &data, 1);
    advance(&world, 1);
    assert_int_equal(virtual_network_waiting(world.network, 3), 1);
    assert_int_equal(stats_of(&world).sent, 2);
    assert_int_equal(stats_of(&world).lost, 1);
    assert_int_equal(stats_of(&world).delivered, 1);
    end(&world);
}

/* No fault touches what is injected, and it is there at once. */
static void test_inject(void **)
{
    struct world world = begin(&(struct virtual_link){.is_cut = true});
    struct gossip_address stranger = address_of(99);
    struct gossip_datagram datagram;
    unsigned host;

    assert_true(virtual_network_inject(world.network, 2, &stranger, (const uint8_t *)"abc", 3));
    assert_int_equal(waiting(&world, 2), 1);
    assert_true(virtual_network_take_woken(world.network, &host));
    assert_int_equal(host, 2);
    assert_true(receive_one(&world, 2, &datagram));
    assert_int_equal(datagram.size, 3);
    assert_memory_equal(datagram.data, "abc", 3);
    assert_memory_equal(&datagram.address, &stranger, sizeof(stranger));
    close_host(&world, 2);
    assert_true(virtual_network_inject(world.network, 2, &stranger, (const uint8_t *)"abc", 3));
    assert_int_equal(stats_of(&world).astray, 1);
    check_ends(&world, 2);
    end(&world);
}

/* What was received stays as it is until the next receive, also while others are sent. */
static void test_lent(void **)
{
    struct world world = begin(&(struct virtual_link){});
    struct gossip_datagram lent[3];
    struct gossip_datagram other;

    for (uint32_t i = 0; i < 3; i++)
        send_number(&world, 0, 1, i);
    advance(&world, 0);
    assert_int_equal(world.transports[1]->ops->receive(world.transports[1], lent, 3), 3);
    for (uint32_t i = 0; i < 100; i++)
        send_number(&world, 0, i % 2 == 0 ? 1 : 2, 1000 + i);
    advance(&world, 0);
    assert_true(receive_one(&world, 2, &other));
    for (uint32_t i = 0; i < 3; i++)
        assert_memory_equal(lent[i].data, &i, sizeof(i));
    end(&world);
}

struct trace {
    uint64_t hash;
    uint64_t count;
};

static void trace_bytes(struct trace *trace, const void *data, size_t size)
{
    const uint8_t *bytes = data;

    for (size_t i = 0; i < size; i++)
        trace->hash = (trace->hash ^ bytes[i]) * UINT64_C(0x100000001b3);
}

static void trace_number(struct trace *trace, uint64_t number)
{
    for (unsigned i = 0; i < 8; i++) {
        uint8_t byte = (uint8_t)(number >> 8 * i);

        trace_bytes(trace, &byte, 1);
    }
}

/* All deliveries of a run in which everybody talks to everybody, byte for byte. */
static struct trace run(uint64_t seed, const struct virtual_link *link,
                        const struct virtual_link *other)
{
    struct world world = begin_with_seed(seed, link);
    struct trace trace = {UINT64_C(0xcbf29ce484222325), 0};

    assert_true(virtual_network_set_link(world.network, 1, 2, other));
    for (uint32_t i = 0; i < MANY; i++) {
        uint8_t data[300];
        unsigned host;

        memset(data, (int)(i % 251), sizeof(data));
        send_bytes(&world, i % HOSTS, i / HOSTS % HOSTS, data, i % sizeof(data));
        advance(&world, i % 3);
        while (virtual_network_take_woken(world.network, &host)) {
            struct gossip_datagram datagram;

            trace_number(&trace, world.now_ms);
            while (receive_one(&world, host, &datagram)) {
                trace_number(&trace, host);
                trace_number(&trace, datagram.address.port);
                trace_bytes(&trace, datagram.data, datagram.size);
                trace.count++;
            }
        }
    }
    end(&world);
    return trace;
}

static const struct virtual_link foul = {
    .latency_ms = 10,
    .jitter_ms = 50,
    .tail_ppm = 20000,
    .tail_ms = 200,
    .loss_ppm = 50000,
    .burst_ppm = 5000,
    .burst_ms = 100,
    .duplicate_ppm = 50000,
    .duplicate_max = 4,
    .reorder_ppm = 100000,
    .reorder_ms = 100,
    .corrupt_ppm = 50000,
    .truncate_ppm = 20000,
    .bandwidth = 20000,
    .flap_up_ms = 1000,
    .flap_down_ms = 100,
};

/* The number is the same with every compiler, and a change of it breaks every recorded seed. */
static void test_same_seed(void **)
{
    struct trace first = run(42, &foul, &(struct virtual_link){.jitter_ms = 7});
    struct trace second = run(42, &foul, &(struct virtual_link){.jitter_ms = 7});
    struct trace other = run(43, &foul, &(struct virtual_link){.jitter_ms = 7});

    assert_int_equal(first.count, second.count);
    assert_int_equal(first.hash, second.hash);
    assert_int_not_equal(first.hash, other.hash);
    assert_int_equal(first.count, 3920);
    assert_int_equal(first.hash, UINT64_C(0xcd73393141a67e05));
}

/* What is off, for whichever of its values is 0, changes nothing of the rest. */
static void test_off_draws_nothing(void **)
{
    static const struct virtual_link on = {.latency_ms = 3, .jitter_ms = 90, .loss_ppm = 100000};
    static const struct virtual_link off[] = {
        {.tail_ppm = 500000},  {.tail_ms = 500},        {.burst_ppm = 500000}, {.burst_ms = 500},
        {.duplicate_max = 50}, {.reorder_ppm = 500000}, {.reorder_ms = 500},   {.queue_size = 10},
        {.flap_down_ms = 500}, {.flap_up_ms = 10},
    };
    struct trace expected = run(5, &on, &on);

    assert_in_range(expected.count, MANY * 8 / 10, MANY);
    for (size_t i = 0; i < sizeof(off) / sizeof(off[0]); i++) {
        struct virtual_link both = off[i];
        struct trace trace;

        both.latency_ms = on.latency_ms;
        both.jitter_ms = on.jitter_ms;
        both.loss_ppm = on.loss_ppm;
        trace = run(5, &both, &both);
        assert_int_equal(trace.hash, expected.hash);
        assert_int_equal(trace.count, expected.count);
    }
}

/* Swizzle: hosts are cut off one by one and come back in another order. */
static void test_swizzle(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 1});
    static const unsigned back[HOSTS] = {2, 0, 3, 1};
    uint32_t expected = 0;

    for (unsigned round = 0; round < 2 * HOSTS; round++) {
        unsigned host = round < HOSTS ? round : back[round - HOSTS];
        struct virtual_link link = {.latency_ms = 1, .is_cut = round < HOSTS};

        for (unsigned i = 0; i < HOSTS; i++) {
            assert_true(virtual_network_set_link(world.network, i, host, &link));
            assert_true(virtual_network_set_link(world.network, host, i, &link));
        }
        for (unsigned i = 0; i < HOSTS; i++) {
            for (unsigned j = 0; j < HOSTS; j++) {
                expected += !virtual_network_link(world.network, i, j).is_cut;
                send_number(&world, i, j, 0);
            }
        }
        advance(&world, 1);
    }
    assert_int_equal(stats_of(&world).delivered, expected);
    assert_int_equal(stats_of(&world).lost_in_cuts, 2 * HOSTS * HOSTS * HOSTS - expected);
    end(&world);
}

/* A thousand hosts, each heard by some, with states of their own on every link used. */
static void test_thousand_hosts(void **)
{
    constexpr int THOUSAND = 1000;
    constexpr int ROUNDS = 20;
    static struct gossip_transport *transports[THOUSAND];
    struct virtual_network *network = virtual_network_create(9, THOUSAND);
    const struct virtual_link link = {
        .latency_ms = 5, .jitter_ms = 20, .burst_ppm = 1, .burst_ms = 1};
    struct virtual_network_stats stats;
    uint64_t received = 0;
    unsigned host;

    assert_non_null(network);
    virtual_network_set_default(network, &link);
    for (unsigned i = 0; i < THOUSAND; i++) {
        struct gossip_address address = address_of(i);

        transports[i] = virtual_network_open(network, i, &address);
        assert_non_null(transports[i]);
    }
    for (unsigned round = 0; round < ROUNDS; round++) {
        for (unsigned i = 0; i < THOUSAND; i++) {
            uint8_t data[900] = {(uint8_t)round};
            struct gossip_datagram datagram = {address_of((i + round * 37) % THOUSAND), data,
                                               sizeof(data)};

            transports[i]->ops->send(transports[i], &datagram, 1);
        }
        virtual_network_advance(network, 10 * (round + 1));
        while (virtual_network_take_woken(network, &host)) {
            struct gossip_datagram datagrams[64];

            received += (uint64_t)transports[host]->ops->receive(transports[host], datagrams, 64);
        }
    }
    virtual_network_advance(network, 10000);
    while (virtual_network_take_woken(network, &host))
        received += virtual_network_waiting(network, host);
    virtual_network_stats(network, &stats);
    assert_int_equal(received, stats.delivered);
    assert_int_equal(stats.delivered + stats.lost_in_bursts, THOUSAND * ROUNDS);
    assert_int_equal(virtual_network_failures(network), 0);
    for (unsigned i = 0; i < THOUSAND; i++)
        transports[i]->ops->close(transports[i]);
    virtual_network_destroy(network);
}

/* Wherever memory runs out, what was asked for has not happened, and the rest goes on. */
static void test_no_memory(void **)
{
    const struct virtual_link link = {.latency_ms = 1};
    struct world world = {};
    struct gossip_address address = address_of(1);
    size_t nth = 0;

    do {
        allocation_fail(++nth);
        world.network = virtual_network_create(1, HOSTS);
    } while (world.network == nullptr);
    assert_int_equal(nth, 5); /* After four that are needed. */
    allocation_fail(1);
    assert_null(virtual_network_open(world.network, 1, &address));
    open_host(&world, 0, 0);
    open_host(&world, 1, 1);

    for (size_t i = 1; i <= 2; i++) {
        allocation_fail(i);
        assert_false(virtual_network_set_link(world.network, 0, 1, &link));
        assert_int_equal(virtual_network_link(world.network, 0, 1).latency_ms, 0);
    }
    assert_true(virtual_network_set_link(world.network, 0, 1, &link));

    for (size_t i = 1; i <= 2; i++) { /* The heap, and a flight. */
        allocation_fail(i);
        send_number(&world, 0, 1, 1);
        assert_int_equal(virtual_network_failures(world.network), i);
    }
    assert_int_equal(virtual_network_due(world.network), UINT64_MAX);
    allocation_fail(1);
    assert_false(virtual_network_inject(world.network, 1, &address, nullptr, 0));
    send_number(&world, 0, 1, 2);
    advance(&world, 1);
    assert_int_equal(receive_number(&world, 1), 2);
    assert_int_equal(stats_of(&world).sent, 3);
    assert_int_equal(stats_of(&world).delivered, 1);

    /* Growing: of links with a state, and of the heap, which holds 64. */
    virtual_network_set_default(world.network, &(struct virtual_link){.bandwidth = 1000000000});
    allocation_fail(1); /* The flight; there is room for the link. */
    send_number(&world, 1, 0, 1);
    assert_int_equal(virtual_network_failures(world.network), 3);
    for (unsigned i = 0; i < 64; i++)
        send_number(&world, 0, 1, i);
    allocation_fail(1);
    send_number(&world, 0, 1, 64);
    assert_int_equal(virtual_network_failures(world.network), 4);
    send_number(&world, 0, 1, 65);
    advance(&world, 1);
    assert_int_equal(waiting(&world, 1), 65);

    close_host(&world, 0);
    close_host(&world, 1);
    virtual_network_destroy(world.network);
}

/* Memory is used again: nothing is allocated for what is like what was. */
static void test_memory_is_used_again(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 3, .bandwidth = 100000000});
    size_t before = 0;

    for (unsigned i = 0; i < 1000; i++) {
        struct gossip_datagram datagram;

        if (i == 100)
            before = allocation_count;
        for (unsigned j = 0; j < 10; j++)
            send_number(&world, j % HOSTS, 1, i);
        advance(&world, 1);
        while (receive_one(&world, 1, &datagram))
            ;
    }
    assert_int_equal(allocation_count, before);
    end(&world);
}

/* What is still on its way is freed with the network. */
static void test_destroy(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 10});

    for (unsigned i = 0; i < 10; i++)
        send_number(&world, 0, 1, i);
    end(&world);
    virtual_network_destroy(nullptr);
}

/* What is sent while a host is held leaves when it is released, in its order, and not at all where
 * its transport is closed before. */
static void test_held(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 5});

    virtual_network_hold(world.network, 0);
    assert_true(virtual_network_is_held(world.network, 0));
    for (uint32_t i = 0; i < 3; i++)
        send_number(&world, 0, 1, i);
    advance(&world, 100);
    assert_int_equal(waiting(&world, 1), 0);
    virtual_network_release(world.network, 0);
    assert_false(virtual_network_is_held(world.network, 0));
    advance(&world, 4);
    assert_int_equal(waiting(&world, 1), 0);
    advance(&world, 1);
    for (uint32_t i = 0; i < 3; i++)
        assert_int_equal(receive_number(&world, 1), i);

    virtual_network_hold(world.network, 0);
    send_number(&world, 0, 1, 3);
    close_host(&world, 0);
    assert_false(virtual_network_is_held(world.network, 0));
    open_host(&world, 0, 0);
    send_number(&world, 0, 1, 4);
    advance(&world, 5);
    assert_int_equal(receive_number(&world, 1), 4);
    assert_int_equal(stats_of(&world).lost, 1);
    check_ends(&world, 0);
    end(&world);
}

/* Host 0 sends to host 1. Returns where that has seen it. */
static struct gossip_address call_out(struct world *world)
{
    struct gossip_datagram datagram;

    send_number(world, 0, 1, 7);
    advance(world, 1);
    assert_true(receive_one(world, 1, &datagram));
    return datagram.address;
}

static bool gets_in(struct world *world, unsigned from, struct gossip_address to)
{
    struct gossip_datagram datagram = {to, (const uint8_t *)"x", 1};

    world->transports[from]->ops->send(world->transports[from], &datagram, 1);
    advance(world, 1);
    return receive_one(world, 0, &datagram);
}

static void test_nat(void **)
{
    struct world world = begin(&(struct virtual_link){.latency_ms = 1});
    struct gossip_address first;
    struct gossip_address second;

    virtual_network_set_nat(world.network, 0, 1000);
    assert_false(gets_in(&world, 1, address_of(0)));
    first = call_out(&world);
    assert_true(gets_in(&world, 1, first));
    assert_false(gets_in(&world, 2, first));
    assert_false(gets_in(&world, 1, address_of(0)));

    advance(&world, 900); /* Only what goes out keeps a mapping, also across a restart. */
    close_host(&world, 0);
    open_host(&world, 0, 0);
    assert_int_equal(call_out(&world).port, first.port);
    advance(&world, 900);
    assert_true(gets_in(&world, 1, first));
    advance(&world, 100);
    assert_false(gets_in(&world, 1, first));

    second = call_out(&world);
    assert_int_not_equal(second.port, first.port);
    assert_false(gets_in(&world, 1, first));
    virtual_network_set_nat(world.network, 0, 1000);
    assert_false(gets_in(&world, 1, second));
    assert_int_not_equal(call_out(&world).port, second.port);

    virtual_network_set_nat(world.network, 0, 0);
    assert_true(gets_in(&world, 2, address_of(0)));
    check_ends(&world, 0);
    end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_perfect_link),
        cmocka_unit_test(test_port_0),
        cmocka_unit_test(test_held),
        cmocka_unit_test(test_oversized),
        cmocka_unit_test(test_order),
        cmocka_unit_test(test_latency),
        cmocka_unit_test(test_tail),
        cmocka_unit_test(test_loss),
        cmocka_unit_test(test_bursts),
        cmocka_unit_test(test_burst_of_one_link),
        cmocka_unit_test(test_duplicates),
        cmocka_unit_test(test_hundredfold),
        cmocka_unit_test(test_reorder),
        cmocka_unit_test(test_corruption),
        cmocka_unit_test(test_truncation),
        cmocka_unit_test(test_bandwidth),
        cmocka_unit_test(test_access_is_shared),
        cmocka_unit_test(test_access_delays_add_up),
        cmocka_unit_test(test_access_queue),
        cmocka_unit_test(test_access_loses_both_ways),
        cmocka_unit_test(test_flaps),
        cmocka_unit_test(test_cuts),
        cmocka_unit_test(test_default),
        cmocka_unit_test(test_parts),
        cmocka_unit_test(test_close_and_open),
        cmocka_unit_test(test_moves),
        cmocka_unit_test(test_nat),
        cmocka_unit_test(test_tap),
        cmocka_unit_test(test_tap_that_loses),
        cmocka_unit_test(test_inject),
        cmocka_unit_test(test_lent),
        cmocka_unit_test(test_same_seed),
        cmocka_unit_test(test_off_draws_nothing),
        cmocka_unit_test(test_swizzle),
        cmocka_unit_test(test_thousand_hosts),
        cmocka_unit_test(test_no_memory),
        cmocka_unit_test(test_memory_is_used_again),
        cmocka_unit_test(test_destroy),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
