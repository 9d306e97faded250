#include "cmd/server/node/lan.h"

#include <errno.h>
#include <string.h>

#include "cmd/base/now.h"
#include "gossip/base/bytes.h"
#include "gossip/base/least.h"
#include "gossip/format/datagram.h"
#include "gossip/library/admin/ways.h"
#include "transport/address.h"

/* The pause between two beacons doubles from the first time to the second. */
constexpr int PAUSE_MS = 1000;
constexpr int PAUSE_MAX_MS = 61000;
constexpr int DOUBLINGS_MAX = 6;
/* How often we look for new networks. A cable that is plugged in may change no address, so the
 * events of own_addresses.h would not do. */
constexpr int LOOK_MS = 2000;
constexpr int SOURCES_MAX = 256;
constexpr int RECEIVED_AT_ONCE = 64;

struct sources {
    struct lan_source items[SOURCES_MAX];
    size_t count;
};

/* Whether a node that is bound so can talk to an address of this family. */
static bool has_family(const struct gossip_address *bound, const struct gossip_address *address)
{
    return (address_is_any(bound) && !address_is_ipv4(bound)) ||
           address_is_ipv4(bound) == address_is_ipv4(address);
}

/* Lists the sources at which the node listens, with its port. */
static bool find_sources(struct lan *lan, const struct gossip_address *bound,
                         struct sources *ret_sources)
{
    int count = lan->medium->list(lan->medium, ret_sources->items, SOURCES_MAX);

    ret_sources->count = 0;
    for (int i = 0; i < count; i++) {
        struct lan_source source = ret_sources->items[i];

        source.address.port = bound->port;
        if (address_is_any(bound) ? has_family(bound, &source.address)
                                  : address_equal(bound, &source.address))
            ret_sources->items[ret_sources->count++] = source;
    }
    return count >= 0;
}

/* Changes if an interface is in another network; 0: it has no source. Of IPv6 only the prefixes
 * count, since temporary addresses come and go. */
static uint64_t digest_of(const struct sources *sources, uint32_t interface)
{
    uint64_t digest = 0;

    for (size_t i = 0; i < sources->count; i++) {
        const struct gossip_address *address = &sources->items[i].address;
        uint64_t part = get_fixed(address->ip + (address_is_ipv4(address) ? 8 : 0), 8);

        if (sources->items[i].interface == interface)
            digest |= part * UINT64_C(0x9e3779b97f4a7c15) | 1;
    }
    return digest;
}

static const struct lan_network *find_network(const struct lan_network *networks, size_t count,
                                              uint32_t interface)
{
    for (size_t i = 0; i < count; i++)
        if (networks[i].interface == interface)
            return &networks[i];
    return nullptr;
}

/* Each container's port of a bridge has a link-local address. If there are more networks than
 * places, those with another address come first. */
static void update_networks(struct lan *lan, const struct sources *sources)
{
    struct lan_network before[LAN_NETWORKS_MAX];
    size_t before_count = lan->count;

    memcpy(before, lan->networks, before_count * sizeof(*before));
    lan->count = 0;
    for (size_t i = 0; i < 2 * sources->count && lan->count < LAN_NETWORKS_MAX; i++) {
        const struct lan_source *source = &sources->items[i % sources->count];
        struct lan_network network = {.interface = source->interface};
        const struct lan_network *known;

        if ((i < sources->count && address_is_link_local(&source->address)) ||
            find_network(lan->networks, lan->count, source->interface))
            continue;
        network.digest = digest_of(sources, source->interface);
        known = find_network(before, before_count, source->interface);
        lan->networks[lan->count++] = known && known->digest == network.digest ? *known : network;
    }
}

/* We cannot know which of our addresses the others reach. So IPv4 and IPv6 take turns, and so do
 * the addresses of each. */
static const struct lan_source *choose_source(const struct sources *sources,
                                              const struct lan_network *network)
{
    const struct lan_source *of_family[2][SOURCES_MAX];
    size_t counts[2] = {};
    size_t family;

    for (size_t i = 0; i < sources->count; i++) {
        family = !address_is_ipv4(&sources->items[i].address);
        if (sources->items[i].interface == network->interface)
            of_family[family][counts[family]++] = &sources->items[i];
    }
    family = network->round % 2;
    family = counts[family] > 0 ? family : !family;
    return counts[family] == 0 ? nullptr : of_family[family][network->round / 2 % counts[family]];
}

/* These end by themselves: the address is still tentative, or the interface has just gone. */
static bool is_passing(int failure)
{
    return failure == EINVAL || failure == EADDRNOTAVAIL || failure == ENETUNREACH ||
           failure == ENETDOWN || failure == ENODEV || failure == ENXIO || failure == EAGAIN;
}

static void send_beacon(struct lan *lan, struct lan_network *network,
                        const struct lan_source *source, struct gossip *gossip, struct log *log)
{
    uint8_t data[BEACON_SIZE];
    int failure = 0;

    if (source && host_make_beacon(gossip, &source->address, network->round, data))
        failure = lan->medium->send(lan->medium, source, data, sizeof(data));
    if (failure == 0 || is_passing(failure) || network->is_told)
        return;
    network->is_told = true;
    log_begin(log, MESSAGE_LAN_FAILED);
    log_add_address(log, FIELD_ADDRESS, &source->address);
    log_add(log, FIELD_REASON, strerror(failure));
    log_add(log, FIELD_NEXT, "let the firewall pass UDP port 17001, or name a member with --join");
    log_end(log);
}

static void send_due(struct lan *lan, const struct gossip_address *bound, struct gossip *gossip,
                     struct log *log)
{
    uint64_t now = now_of(lan->medium->time);
    struct sources sources;

    lan->due_ms = now + LOOK_MS;
    if (!find_sources(lan, bound, &sources))
        return;
    update_networks(lan, &sources);
    for (struct lan_network *network = lan->networks; network < lan->networks + lan->count;
         network++) {
        if (network->due_ms <= now) {
            send_beacon(lan, network, choose_source(&sources, network), gossip, log);
            network->due_ms =
                now +
                least((uint64_t)PAUSE_MS << least(network->round, DOUBLINGS_MAX), PAUSE_MAX_MS);
            network->round++;
        }
        lan->due_ms = least(lan->due_ms, network->due_ms);
    }
}

void lan_run(struct lan *lan, bool is_ready, struct gossip *gossip,
             const struct gossip_address *bound, struct log *log)
{
    struct gossip_datagram datagram;

    if (!lan->medium)
        return;
    for (int i = 0;
         is_ready && i < RECEIVED_AT_ONCE && lan->medium->receive(lan->medium, &datagram); i++) {
        if (has_family(bound, &datagram.address))
            host_receive_beacon(gossip, &datagram);
    }
    if (lan_timeout_ms(lan) == 0)
        send_due(lan, bound, gossip, log);
}

int lan_timeout_ms(const struct lan *lan)
{
    return lan->medium ? timeout_of(lan->medium->time, lan->due_ms) : -1;
}
