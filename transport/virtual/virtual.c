#include "transport/virtual/virtual.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/least.h"
#include "gossip/base/splitmix.h"
#include "transport/faults/virtual_flights.h"
#include "transport/virtual/virtual_links.h"

constexpr int TAIL_MAX = 10;
constexpr int FLIPS_MAX = 8;
constexpr int OVERWRITTEN_MAX = 8;
constexpr int QUEUE_DEFAULT = 65536;
constexpr int ACCESS_QUEUE_LEAST = 4 * GOSSIP_DATAGRAM_MAX;
constexpr int SLOTS_MIN = 16;
constexpr int NOBODY = -1;
constexpr int NAT_PORT_FIRST = 32768;

struct virtual_transport {
    struct gossip_transport base;
    struct virtual_network *network;
    unsigned host;
    struct gossip_address address; /* The address that others see, if there is no NAT. */
    struct gossip_address bound;   /* The address at which it was opened. */
    struct gossip_transport_stats stats;
    struct flights inbox;
    struct flights lent;
    struct flights outbox; /* Datagrams sent while the host is held. */
    bool is_held;
};

/* An address to which a host behind a NAT has sent. Answers get in until end_ms. */
struct flow {
    struct gossip_address to;
    uint64_t end_ms;
};

struct nat {
    uint32_t timeout_ms; /* 0: there is no NAT. */
    uint16_t mappings;   /* How many there were. It decides the port. */
    struct flow *flows;
    size_t count;
    size_t capacity;
};

/* One direction of an access link. */
struct line {
    struct link link;
    struct virtual_load load;
};

struct host {
    struct nat nat;
    struct line down;
    struct line up;
    uint32_t site;
    struct virtual_transport *transport; /* NULL if closed. */
    struct gossip_address address;       /* Its address, or the last one if closed; port 0: none. */
    unsigned part;
    bool is_woken;
};

struct virtual_network {
    struct splitmix lots;
    uint64_t now_ms;
    struct virtual_network_stats stats;
    uint64_t failures;

    struct host *hosts;
    unsigned host_max;
    int *addresses; /* A hash table of hosts by address, at most half full. */
    size_t address_slots;
    unsigned *woken; /* A ring of hosts whose inboxes have filled; each at most once. */
    unsigned woken_first;
    unsigned woken_count;

    struct sky sky;
    struct links links;

    virtual_network_tap *tap;
    void *tap_context;
};

static uint64_t mix(uint64_t value)
{
    struct splitmix once = {value};

    return splitmix_next(&once);
}

static bool addresses_equal(const struct gossip_address *a, const struct gossip_address *b)
{
    return a->port == b->port && memcmp(a->ip, b->ip, sizeof(a->ip)) == 0;
}

/* Returns the slot of the address, or the free slot where it belongs. */
static size_t address_slot(const struct virtual_network *network,
                           const struct gossip_address *address)
{
    uint64_t halves[2];
    size_t slot;

    memcpy(halves, address->ip, sizeof(halves));
    slot = (size_t)mix(mix(mix(halves[0]) ^ halves[1]) ^ address->port);
    for (;; slot++) {
        int host = network->addresses[slot & (network->address_slots - 1)];

        if (host == NOBODY || addresses_equal(&network->hosts[host].address, address))
            return slot & (network->address_slots - 1);
    }
}

/* Returns the host that has the address, or had it last; NOBODY if there is none. */
static int host_at(const struct virtual_network *network, const struct gossip_address *address)
{
    return network->addresses[address_slot(network, address)];
}

/* Gives the address to host alone. Addresses move rarely, so we simply build the table again. */
static void give_address(struct virtual_network *network, unsigned host,
                         const struct gossip_address *address)
{
    int other = host_at(network, address);

    if (other == (int)host)
        return;
    if (other != NOBODY) {
        assert(network->hosts[other].transport == nullptr); /* Its last owner is closed. */
        network->hosts[other].address.port = 0;
    }
    if (other == NOBODY && network->hosts[host].address.port == 0) {
        network->addresses[address_slot(network, address)] = (int)host;
        network->hosts[host].address = *address;
        return;
    }
    network->hosts[host].address = *address;
    for (size_t i = 0; i < network->address_slots; i++)
        network->addresses[i] = NOBODY;
    for (unsigned i = 0; i < network->host_max; i++) {
        if (network->hosts[i].address.port != 0)
            network->addresses[address_slot(network, &network->hosts[i].address)] = (int)i;
    }
}

/* Drops the flows that have ended. Returns the one to this address; NULL if there is none. */
static struct flow *find_flow(struct nat *nat, uint64_t now_ms, const struct gossip_address *to)
{
    struct flow *found = nullptr;
    size_t kept = 0;

    for (size_t i = 0; i < nat->count; i++) {
        if (nat->flows[i].end_ms <= now_ms)
            continue;
        nat->flows[kept] = nat->flows[i];
        if (addresses_equal(&nat->flows[kept].to, to))
            found = &nat->flows[kept];
        kept++;
    }
    nat->count = kept;
    return found;
}

/* Lets a datagram out through the NAT of its host, if there is one. False without memory. */
static bool map(struct virtual_network *network, const struct virtual_transport *from,
                const struct gossip_address *to)
{
    struct nat *nat = &network->hosts[from->host].nat;
    struct flow *flow = find_flow(nat, network->now_ms, to);
    struct gossip_address outside = from->address;

    if (nat->timeout_ms == 0)
        return true;
    if (nat->count == 0)
        nat->mappings++;
    outside.port = (uint16_t)(NAT_PORT_FIRST | nat->mappings);
    give_address(network, from->host, &outside);
    if (flow == nullptr) {
        flow = array_reserve(nat->flows, &nat->capacity, nat->count + 1, sizeof(*flow));
        if (flow == nullptr)
            return false;
        nat->flows = flow;
        flow += nat->count++;
    }
    *flow = (struct flow){*to, network->now_ms + nat->timeout_ms};
    return true;
}

static void deliver(struct virtual_network *network, unsigned number, struct flight *flight)
{
    struct host *host = &network->hosts[number];

    flights_append(&host->transport->inbox, flight);
    network->stats.delivered++;
    if (!host->is_woken) {
        host->is_woken = true;
        network->woken[(network->woken_first + network->woken_count++) % network->host_max] =
            number;
    }
}

/* Faults. A fault that is off draws no random number. */

static bool is_down(const struct virtual_network *network, const struct link *link)
{
    uint64_t up_ms = link->does.flap_up_ms;
    uint64_t down_ms = link->does.flap_down_ms;

    return up_ms > 0 && (network->now_ms - link->set_ms) % (up_ms + down_ms) >= up_ms;
}

static bool is_in_burst(struct virtual_network *network, struct link *link)
{
    if (link->does.burst_ms == 0)
        return false;
    if (network->now_ms < link->burst_end_ms)
        return true;
    if (!splitmix_happens(&network->lots, link->does.burst_ppm))
        return false;
    link->burst_end_ms = network->now_ms + splitmix_between(&network->lots, 1, link->does.burst_ms);
    return true;
}

/* Puts size bytes into the queue of the link. Returns false if they do not fit; else tells when the
 * last of them will have left. A datagram that finds the queue empty always fits. */
static bool enqueue(struct virtual_network *network, struct link *link, size_t size,
                    uint64_t *ret_wait_ms)
{
    uint64_t bandwidth = link->does.bandwidth;
    uint64_t queue_size = link->does.queue_size == 0 ? QUEUE_DEFAULT : link->does.queue_size;
    uint64_t passed_ms = network->now_ms - link->backlog_ms;

    if (bandwidth == 0) {
        *ret_wait_ms = 0;
        return true;
    }
    link->backlog_ms = network->now_ms;
    link->backlog -= passed_ms > link->backlog / bandwidth ? link->backlog : passed_ms * bandwidth;
    if (link->backlog > 0) {
        if (link->backlog + size * 1000 > queue_size * 1000)
            return false;
        network->stats.queued++;
    }
    link->backlog += size * 1000;
    *ret_wait_ms = (link->backlog + bandwidth - 1) / bandwidth;
    return true;
}

/* Whether the link accepts a datagram; then also how long the datagram waits in the queue. */
static bool enter(struct virtual_network *network, struct link *link, size_t size,
                  uint64_t *ret_wait_ms)
{
    struct virtual_network_stats *stats = &network->stats;
    uint64_t *counter = nullptr;

    if (link->does.is_cut)
        counter = &stats->lost_in_cuts;
    else if (link->does.size_max != 0 && size > link->does.size_max)
        counter = &stats->lost;
    else if (is_down(network, link))
        counter = &stats->lost_in_flaps;
    else if (is_in_burst(network, link))
        counter = &stats->lost_in_bursts;
    else if (splitmix_happens(&network->lots, link->does.loss_ppm))
        counter = &stats->lost;
    else if (!enqueue(network, link, size, ret_wait_ms))
        counter = &stats->lost_in_queues;
    if (counter == nullptr)
        return true;
    (*counter)++;
    return false;
}

/* Draws how often tail_ms is added: once, and each further time with half the chance. */
static unsigned draw_tail(struct splitmix *lots)
{
    uint64_t coins = splitmix_next(lots);
    unsigned count = 1;

    while (count < TAIL_MAX && (coins & 1) == 1) {
        coins >>= 1;
        count++;
    }
    return count;
}

static uint64_t draw_delay(struct virtual_network *network, const struct virtual_link *does)
{
    struct splitmix *lots = &network->lots;
    uint64_t delay_ms = does->latency_ms;

    if (does->jitter_ms > 0)
        delay_ms += splitmix_between(lots, 0, does->jitter_ms);
    if (does->tail_ms > 0 && splitmix_happens(lots, does->tail_ppm)) {
        delay_ms += (uint64_t)draw_tail(lots) * does->tail_ms;
        network->stats.delayed_by_tail++;
    }
    if (does->reorder_ms > 0 && splitmix_happens(lots, does->reorder_ppm)) {
        delay_ms += splitmix_between(lots, 1, does->reorder_ms);
        network->stats.reordered++;
    }
    return delay_ms;
}

/* The host whose line a datagram of this host takes: the first one of its site. Counts the bytes.
 */
static struct host *use_line(struct virtual_network *network, unsigned host, size_t size)
{
    struct host *first = network->hosts;

    if (network->hosts[host].site == 0)
        return &network->hosts[host];
    network->stats.shared_bytes += size + VIRTUAL_HEADER_SIZE;
    while (first->site != network->hosts[host].site)
        first++;
    return first;
}

static bool share_site(const struct virtual_network *network, unsigned from, int to)
{
    return to != NOBODY && network->hosts[from].site != 0 &&
           network->hosts[from].site == network->hosts[to].site;
}

/* Whether a datagram passes one direction of an access link; then also how long that takes. */
static bool pass(struct virtual_network *network, struct line *line, size_t size, uint64_t *ret_ms)
{
    line->load.bytes += size + VIRTUAL_HEADER_SIZE;
    line->load.datagrams++;
    if (!enter(network, &line->link, size + VIRTUAL_HEADER_SIZE, ret_ms))
        return false;
    line->load.waited_ms += *ret_ms;
    *ret_ms += draw_delay(network, &line->link.does);
    return true;
}

static void truncate_or_extend(struct splitmix *lots, struct flight *flight)
{
    bool ends_early = splitmix_below(lots, 2) == 0;
    size_t size;

    if (flight->size == 0)
        ends_early = false;
    if (flight->size == FLIGHT_SIZE_MAX)
        ends_early = true;
    if (ends_early) {
        flight->size = (size_t)splitmix_below(lots, flight->size);
        return;
    }
    size = (size_t)splitmix_between(lots, flight->size + 1, FLIGHT_SIZE_MAX);
    while (flight->size < size) {
        uint64_t bytes = splitmix_next(lots);

        for (unsigned i = 0; i < 8 && flight->size < size; i++)
            flight->data[flight->size++] = (uint8_t)(bytes >> 8 * i);
    }
}

/* Flips no bit twice: the second flip would undo the first. */
static void flip_bits(struct splitmix *lots, struct flight *flight)
{
    uint64_t flipped[FLIPS_MAX];
    uint64_t count = splitmix_between(lots, 1, FLIPS_MAX);

    for (uint64_t i = 0; i < count; i++) {
        uint64_t bit = splitmix_below(lots, 8 * flight->size);
        bool again = false;

        for (uint64_t j = 0; j < i; j++)
            again = again || flipped[j] == bit;
        flipped[i] = bit;
        if (!again)
            flight->data[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
}

static void overwrite(struct splitmix *lots, struct flight *flight)
{
    uint64_t count = splitmix_between(lots, 1, OVERWRITTEN_MAX);
    uint64_t first = splitmix_below(lots, flight->size);

    for (uint64_t i = first; i < first + count && i < flight->size; i++)
        flight->data[i] ^= (uint8_t)splitmix_between(lots, 1, UINT8_MAX);
}

/* Truncates or extends a datagram first and corrupts it afterwards, so that corruption hits bytes
 * that are still there. */
static void damage(struct virtual_network *network, const struct virtual_link *does,
                   struct flight *flight)
{
    struct splitmix *lots = &network->lots;

    if (splitmix_happens(lots, does->truncate_ppm)) {
        truncate_or_extend(lots, flight);
        network->stats.truncated++;
    }
    if (splitmix_happens(lots, does->corrupt_ppm) && flight->size > 0) {
        if (splitmix_below(lots, 2) == 0)
            flip_bits(lots, flight);
        else
            overwrite(lots, flight);
        network->stats.corrupted++;
    }
}

static void fill(struct flight *flight, const struct gossip_address *from,
                 const struct gossip_address *to, const uint8_t *data, size_t size)
{
    flight->from = *from;
    flight->to = *to;
    flight->is_on_access = flight->is_local = false;
    flight->size = size < FLIGHT_SIZE_MAX ? size : FLIGHT_SIZE_MAX;
    if (flight->size > 0)
        memcpy(flight->data, data, flight->size);
}

static void fly(struct virtual_network *network, const struct virtual_link *does,
                const struct gossip_address *from, const struct gossip_datagram *datagram,
                uint64_t wait_ms, bool is_local)
{
    struct flight *flight = sky_get(&network->sky);

    if (flight == nullptr) {
        network->failures++;
        return;
    }
    fill(flight, from, &datagram->address, datagram->data, datagram->size);
    flight->is_on_access = flight->is_local = is_local;
    damage(network, does, flight);
    sky_depart(&network->sky, flight, network->now_ms + wait_ms + draw_delay(network, does));
}

static void travel(struct virtual_network *network, struct virtual_transport *from, unsigned to,
                   const struct gossip_datagram *datagram, uint64_t up_ms)
{
    struct link *link;
    uint64_t wait_ms;
    uint64_t more = 0;

    if (network->hosts[from->host].part != network->hosts[to].part) {
        network->stats.lost_in_cuts++;
        return;
    }
    link = links_use(&network->links, from->host, to);
    if (link == nullptr) {
        network->failures++;
        return;
    }
    if (!enter(network, link, datagram->size, &wait_ms))
        return;
    if (splitmix_happens(&network->lots, link->does.duplicate_ppm)) {
        uint32_t most = link->does.duplicate_max == 0 ? 1 : link->does.duplicate_max;

        more = splitmix_between(&network->lots, 1, most);
    }
    network->stats.duplicated += more;
    for (uint64_t i = 0; i <= more; i++)
        fly(network, &link->does, &network->hosts[from->host].address, datagram, up_ms + wait_ms,
            share_site(network, from->host, (int)to));
}

static int virtual_poll_fd(struct gossip_transport *)
{
    return -1;
}

static int virtual_receive(struct gossip_transport *transport,
                           struct gossip_datagram *ret_datagrams, size_t capacity)
{
    struct virtual_transport *virtual = (struct virtual_transport *)transport;
    int count = 0;

    sky_put_all(&virtual->network->sky, &virtual->lent);
    while (virtual->inbox.count > 0 && count < INT_MAX && (size_t)count < capacity) {
        struct flight *flight = flights_take(&virtual->inbox);

        flights_append(&virtual->lent, flight);
        ret_datagrams[count++] = (struct gossip_datagram){flight->from, flight->data, flight->size};
        virtual->stats.received++;
        virtual->stats.received_bytes += flight->size;
    }
    return count;
}

static void leave(struct virtual_network *network, struct virtual_transport *from,
                  const struct gossip_datagram *datagram)
{
    int to = host_at(network, &datagram->address);
    uint64_t up_ms = 0;

    if (!map(network, from, &datagram->address)) {
        network->failures++;
        return;
    }
    if (!share_site(network, from->host, to) &&
        !pass(network, &use_line(network, from->host, datagram->size)->up, datagram->size, &up_ms))
        return;
    if (to == NOBODY)
        network->stats.astray++;
    else
        travel(network, from, (unsigned)to, datagram, up_ms);
}

static void keep(struct virtual_network *network, struct virtual_transport *from,
                 const struct gossip_datagram *datagram)
{
    struct flight *flight = sky_get(&network->sky);

    if (flight == nullptr) {
        network->failures++;
        return;
    }
    fill(flight, &from->address, &datagram->address, datagram->data, datagram->size);
    flights_append(&from->outbox, flight);
}

static void virtual_send(struct gossip_transport *transport,
                         const struct gossip_datagram *datagrams, size_t count)
{
    struct virtual_transport *virtual = (struct virtual_transport *)transport;
    struct virtual_network *network = virtual->network;

    for (size_t i = 0; i < count; i++) {
        int to;

        if (datagrams[i].address.port == 0) {
            virtual->stats.send_failed++;
            continue;
        }
        virtual->stats.sent++;
        virtual->stats.sent_bytes += datagrams[i].size;
        network->stats.sent++;
        to = host_at(network, &datagrams[i].address);
        if (network->tap != nullptr &&
            network->tap(network->tap_context, virtual->host,
                         to == NOBODY ? UINT_MAX : (unsigned)to, &datagrams[i]))
            network->stats.lost++;
        else if (virtual->is_held)
            keep(network, virtual, &datagrams[i]);
        else
            leave(network, virtual, &datagrams[i]);
    }
}

static void virtual_address(struct gossip_transport *transport, struct gossip_address *ret_address)
{
    *ret_address = ((struct virtual_transport *)transport)->bound;
}

static void virtual_stats(struct gossip_transport *transport,
                          struct gossip_transport_stats *ret_stats)
{
    *ret_stats = ((struct virtual_transport *)transport)->stats;
}

static void virtual_close(struct gossip_transport *transport)
{
    struct virtual_transport *virtual = (struct virtual_transport *)transport;

    sky_put_all(&virtual->network->sky, &virtual->inbox);
    sky_put_all(&virtual->network->sky, &virtual->lent);
    virtual->network->stats.lost += virtual->outbox.count;
    sky_put_all(&virtual->network->sky, &virtual->outbox);
    virtual->network->hosts[virtual->host].transport = nullptr;
    free(virtual);
}

static const struct gossip_transport_ops virtual_ops = {
    .poll_fd = virtual_poll_fd,
    .receive = virtual_receive,
    .send = virtual_send,
    .address = virtual_address,
    .stats = virtual_stats,
    .close = virtual_close,
};

struct virtual_network *virtual_network_create(uint64_t seed, unsigned host_max)
{
    struct virtual_network *network = calloc(1, sizeof(*network));

    assert(host_max >= 1 && host_max <= INT_MAX);
    if (network == nullptr)
        return nullptr;
    network->lots.state = seed;
    network->host_max = host_max;
    network->address_slots = SLOTS_MIN;
    while (network->address_slots < 2 * (size_t)host_max)
        network->address_slots *= 2;
    network->hosts = calloc(host_max, sizeof(*network->hosts));
    network->woken = calloc(host_max, sizeof(*network->woken));
    network->addresses = calloc(network->address_slots, sizeof(*network->addresses));
    if (network->hosts == nullptr || network->woken == nullptr || network->addresses == nullptr) {
        virtual_network_destroy(network);
        return nullptr;
    }
    for (size_t i = 0; i < network->address_slots; i++)
        network->addresses[i] = NOBODY;
    return network;
}

void virtual_network_destroy(struct virtual_network *network)
{
    if (network == nullptr)
        return;
    for (unsigned i = 0; network->hosts != nullptr && i < network->host_max; i++) {
        assert(network->hosts[i].transport == nullptr);
        free(network->hosts[i].nat.flows);
    }
    sky_clear(&network->sky);
    links_clear(&network->links);
    free(network->addresses);
    free(network->woken);
    free(network->hosts);
    free(network);
}

struct gossip_transport *virtual_network_open(struct virtual_network *network, unsigned host,
                                              const struct gossip_address *address)
{
    struct virtual_transport *virtual;

    assert(host < network->host_max && network->hosts[host].transport == nullptr);
    assert(address->port != 0);
    virtual = calloc(1, sizeof(*virtual));
    if (virtual == nullptr)
        return nullptr;
    virtual->base.ops = &virtual_ops;
    virtual->network = network;
    virtual->host = host;
    virtual->address = *address;
    virtual->bound = *address;
    if (network->hosts[host].nat.timeout_ms == 0 ||
        memcmp(network->hosts[host].address.ip, address->ip, sizeof(address->ip)) != 0) {
        network->hosts[host].nat.count = 0;
        give_address(network, host, address);
    }
    network->hosts[host].transport = virtual;
    return &virtual->base;
}

void virtual_network_rebind(struct virtual_network *network, unsigned host,
                            const struct gossip_address *address)
{
    assert(host < network->host_max && network->hosts[host].transport != nullptr);
    assert(address->port != 0);
    network->hosts[host].transport->address = *address;
    network->hosts[host].nat.count = 0;
    give_address(network, host, address);
}

void virtual_network_set_nat(struct virtual_network *network, unsigned host, uint32_t timeout_ms)
{
    assert(host < network->host_max);
    network->hosts[host].nat.timeout_ms = timeout_ms;
    network->hosts[host].nat.count = 0;
    if (network->hosts[host].transport != nullptr)
        give_address(network, host, &network->hosts[host].transport->address);
}

void virtual_network_hold(struct virtual_network *network, unsigned host)
{
    assert(host < network->host_max && network->hosts[host].transport != nullptr);
    network->hosts[host].transport->is_held = true;
}

void virtual_network_release(struct virtual_network *network, unsigned host)
{
    struct virtual_transport *virtual;

    assert(host < network->host_max && network->hosts[host].transport != nullptr);
    virtual = network->hosts[host].transport;
    virtual->is_held = false;
    while (virtual->outbox.count > 0) {
        struct flight *flight = flights_take(&virtual->outbox);

        leave(network, virtual, &(struct gossip_datagram){flight->to, flight->data, flight->size});
        sky_put(&network->sky, flight);
    }
}

bool virtual_network_is_held(const struct virtual_network *network, unsigned host)
{
    assert(host < network->host_max);
    return network->hosts[host].transport != nullptr && network->hosts[host].transport->is_held;
}

void virtual_network_set_default(struct virtual_network *network, const struct virtual_link *link)
{
    links_set_default(&network->links, link, network->now_ms);
}

bool virtual_network_set_link(struct virtual_network *network, unsigned from, unsigned to,
                              const struct virtual_link *link)
{
    assert(from < network->host_max && to < network->host_max);
    return links_set(&network->links, from, to, link, network->now_ms);
}

struct virtual_link virtual_network_link(const struct virtual_network *network, unsigned from,
                                         unsigned to)
{
    assert(from < network->host_max && to < network->host_max);
    return *links_get(&network->links, from, to);
}

static struct link make_line(const struct virtual_access *access, uint32_t bandwidth)
{
    uint64_t queue_size = (uint64_t)bandwidth * access->queue_ms / 1000;

    return (struct link){
        .does = {.latency_ms = access->latency_ms,
                 .jitter_ms = access->jitter_ms,
                 .loss_ppm = access->loss_ppm,
                 .burst_ppm = access->burst_ppm,
                 .burst_ms = access->burst_ms,
                 .bandwidth = bandwidth,
                 .queue_size = (uint32_t)least(most(queue_size, ACCESS_QUEUE_LEAST), UINT32_MAX)}};
}

void virtual_network_set_access(struct virtual_network *network, unsigned host,
                                const struct virtual_access *access)
{
    assert(host < network->host_max);
    network->hosts[host].down.link = make_line(access, access->down);
    network->hosts[host].up.link = make_line(access, access->up);
    network->hosts[host].site = access->site;
}

struct virtual_load virtual_network_down(const struct virtual_network *network, unsigned host)
{
    assert(host < network->host_max);
    return network->hosts[host].down.load;
}

struct virtual_load virtual_network_up(const struct virtual_network *network, unsigned host)
{
    assert(host < network->host_max);
    return network->hosts[host].up.load;
}

void virtual_network_set_part(struct virtual_network *network, unsigned host, unsigned part)
{
    assert(host < network->host_max);
    network->hosts[host].part = part;
}

uint64_t virtual_network_due(const struct virtual_network *network)
{
    return sky_due(&network->sky);
}

/* A datagram has reached the access link of host. Returns whether it is through at once. Else it is
 * lost, or on its way again. */
static bool pass_down(struct virtual_network *network, unsigned host, struct flight *flight)
{
    uint64_t down_ms;

    if (!pass(network, &use_line(network, host, flight->size)->down, flight->size, &down_ms)) {
        sky_put(&network->sky, flight);
        return false;
    }
    flight->is_on_access = true;
    if (down_ms > 0)
        sky_depart(&network->sky, flight, network->now_ms + down_ms);
    return down_ms == 0;
}

void virtual_network_advance(struct virtual_network *network, uint64_t now_ms)
{
    assert(now_ms >= network->now_ms);
    network->now_ms = now_ms;
    while (network->sky.count > 0 && sky_due(&network->sky) <= now_ms) {
        struct flight *flight = sky_arrive(&network->sky);
        int host = host_at(network, &flight->to);

        if (host != NOBODY && !flight->is_on_access && !pass_down(network, (unsigned)host, flight))
            continue;
        if (host == NOBODY || network->hosts[host].transport == nullptr) {
            sky_put(&network->sky, flight);
            network->stats.astray++;
        } else if (network->hosts[host].nat.timeout_ms > 0 && !flight->is_local &&
                   find_flow(&network->hosts[host].nat, now_ms, &flight->from) == nullptr) {
            sky_put(&network->sky, flight);
            network->stats.lost_at_nats++;
        } else {
            deliver(network, (unsigned)host, flight);
        }
    }
}

bool virtual_network_take_woken(struct virtual_network *network, unsigned *ret_host)
{
    while (network->woken_count > 0) {
        unsigned host = network->woken[network->woken_first];

        network->woken_first = (network->woken_first + 1) % network->host_max;
        network->woken_count--;
        network->hosts[host].is_woken = false;
        if (virtual_network_waiting(network, host) > 0) {
            *ret_host = host;
            return true;
        }
    }
    return false;
}

size_t virtual_network_waiting(const struct virtual_network *network, unsigned host)
{
    assert(host < network->host_max);
    return network->hosts[host].transport == nullptr ? 0
                                                     : network->hosts[host].transport->inbox.count;
}

void virtual_network_set_tap(struct virtual_network *network, virtual_network_tap *tap,
                             void *context)
{
    network->tap = tap;
    network->tap_context = context;
}

bool virtual_network_inject(struct virtual_network *network, unsigned host,
                            const struct gossip_address *from, const uint8_t *data, size_t size)
{
    struct flight *flight;

    assert(host < network->host_max);
    if (network->hosts[host].transport == nullptr) {
        network->stats.astray++;
        return true;
    }
    flight = sky_get(&network->sky);
    if (flight == nullptr)
        return false;
    fill(flight, from, &network->hosts[host].address, data, size);
    deliver(network, host, flight);
    return true;
}

uint64_t virtual_network_failures(const struct virtual_network *network)
{
    return network->failures;
}

void virtual_network_stats(const struct virtual_network *network,
                           struct virtual_network_stats *ret_stats)
{
    *ret_stats = network->stats;
}
