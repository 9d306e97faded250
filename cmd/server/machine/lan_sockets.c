#include "cmd/server/machine/lan_sockets.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "gossip/format/datagram.h"
#include "store/base/node_files.h"
#include "transport/address.h"

constexpr int LAN_PORT = 17001;
enum { OF_IPV4, OF_IPV6, FAMILIES };

struct lan_sockets {
    struct lan_medium base;
    int sockets[FAMILIES];         /* -1: the machine lacks that family. */
    unsigned turn;                 /* They are read in turn, so that none starves. */
    uint8_t data[BEACON_SIZE + 1]; /* A longer datagram must not look like a beacon. */
};

static bool can_broadcast(const struct ifaddrs *item)
{
    int family = item->ifa_addr ? item->ifa_addr->sa_family : AF_UNSPEC;
    unsigned needed = IFF_UP | IFF_RUNNING | (family == AF_INET ? IFF_BROADCAST : IFF_MULTICAST);

    return (family == AF_INET || family == AF_INET6) &&
           (item->ifa_flags & (needed | IFF_LOOPBACK | IFF_POINTOPOINT)) == needed;
}

/* Lists the addresses that are link-local, or the others. Returns their number. */
static size_t list_some(const struct ifaddrs *all, bool wants_link_local,
                        struct lan_source *ret_sources, size_t capacity)
{
    size_t count = 0;

    for (const struct ifaddrs *item = all; item && count < capacity; item = item->ifa_next) {
        struct lan_source *source = &ret_sources[count];
        union socket_address copy;
        size_t size;

        if (!can_broadcast(item))
            continue;
        size = item->ifa_addr->sa_family == AF_INET ? sizeof(copy.ipv4) : sizeof(copy.ipv6);
        memcpy(&copy, item->ifa_addr, size);
        if (address_from_socket(&copy, size, &source->address) != GOSSIP_OK ||
            address_is_link_local(&source->address) != wants_link_local)
            continue;
        source->interface = if_nametoindex(item->ifa_name);
        count += source->interface != 0;
    }
    return count;
}

/* Hundreds of containers must not crowd a real address out of the list. */
static int list(struct lan_medium *, struct lan_source *ret_sources, size_t capacity)
{
    struct ifaddrs *all;
    size_t count;

    if (getifaddrs(&all) < 0)
        return -1;
    count = list_some(all, false, ret_sources, capacity);
    count += list_some(all, true, ret_sources + count, capacity - count);
    freeifaddrs(all);
    return (int)count;
}

static void put_control(struct msghdr *header, int level, int type, const void *data, size_t size)
{
    struct cmsghdr *control = CMSG_FIRSTHDR(header);

    control->cmsg_level = level;
    control->cmsg_type = type;
    control->cmsg_len = CMSG_LEN(size);
    memcpy(CMSG_DATA(control), data, size);
    header->msg_controllen = CMSG_SPACE(size);
}

static int broadcast(struct lan_medium *medium, const struct lan_source *source,
                     const uint8_t *data, size_t size)
{
    static const struct gossip_address everybody[FAMILIES] = {
        {{[10] = 0xff, 0xff, 255, 255, 255, 255}, LAN_PORT}, {{0xff, 0x02, [15] = 1}, LAN_PORT}};
    int family = address_is_ipv4(&source->address) ? OF_IPV4 : OF_IPV6;
    alignas(struct cmsghdr) uint8_t controls[CMSG_SPACE(sizeof(struct in6_pktinfo))] = {};
    union socket_address from;
    union socket_address to;
    struct msghdr header = {.msg_name = &to,
                            .msg_namelen = address_to_socket(&everybody[family], &to),
                            .msg_iov = &(struct iovec){(void *)(uintptr_t)data, size},
                            .msg_iovlen = 1,
                            .msg_control = controls,
                            .msg_controllen = sizeof(controls)};

    address_to_socket(&source->address, &from);
    if (family == OF_IPV4) {
        struct in_pktinfo info = {.ipi_ifindex = (int)source->interface,
                                  .ipi_spec_dst = from.ipv4.sin_addr};

        put_control(&header, IPPROTO_IP, IP_PKTINFO, &info, sizeof(info));
    } else {
        struct in6_pktinfo info = {.ipi6_addr = from.ipv6.sin6_addr,
                                   .ipi6_ifindex = source->interface};

        put_control(&header, IPPROTO_IPV6, IPV6_PKTINFO, &info, sizeof(info));
    }
    return sendmsg(((struct lan_sockets *)medium)->sockets[family], &header, 0) < 0 ? errno : 0;
}

static bool receive(struct lan_medium *medium, struct gossip_datagram *ret_datagram)
{
    struct lan_sockets *lan = (struct lan_sockets *)medium;

    for (int i = 0; i < FAMILIES; i++) {
        int descriptor = lan->sockets[lan->turn++ % FAMILIES];
        union socket_address from;
        socklen_t from_size = sizeof(from);
        ssize_t size = descriptor < 0 ? -1
                                      : recvfrom(descriptor, lan->data, sizeof(lan->data), 0,
                                                 &from.any, &from_size);

        if (size < 0 || address_from_socket(&from, from_size, &ret_datagram->address) < 0)
            continue;
        ret_datagram->data = lan->data;
        ret_datagram->size = (size_t)size;
        return true;
    }
    return false;
}

static bool switch_on(int descriptor, int level, int option)
{
    return setsockopt(descriptor, level, option, &(int){1}, sizeof(int)) == 0;
}

/* On failure returns false and sets errno. */
static bool open_socket(struct lan_sockets *lan, int family)
{
    static const struct gossip_address everywhere[FAMILIES] = {{{[10] = 0xff, 0xff}, LAN_PORT},
                                                               {{}, LAN_PORT}};
    union socket_address address;
    socklen_t size = address_to_socket(&everywhere[family], &address);
    int descriptor = socket(address.any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    lan->sockets[family] = descriptor;
    if (descriptor < 0)
        return errno == EAFNOSUPPORT;
    return switch_on(descriptor, SOL_SOCKET, SO_REUSEADDR) &&
           (family == OF_IPV4 ? switch_on(descriptor, SOL_SOCKET, SO_BROADCAST)
                              : switch_on(descriptor, IPPROTO_IPV6, IPV6_V6ONLY)) &&
           bind(descriptor, &address.any, size) == 0 &&
           epoll_ctl(lan->base.poll_fd, EPOLL_CTL_ADD, descriptor,
                     &(struct epoll_event){.events = EPOLLIN}) == 0;
}

int lan_sockets_open(const struct gossip_address *bound, struct lan_medium **ret_medium,
                     struct explanation *explanation)
{
    struct lan_sockets *lan;

    if (address_is_loopback(bound))
        return explain(explanation, GOSSIP_ERR_INVALID,
                       "--lan needs an address that other machines reach, but the node listens on "
                       "loopback; use --listen :%u",
                       (unsigned)bound->port);
    lan = malloc(sizeof(*lan));
    if (!lan)
        return explain(explanation, GOSSIP_ERR_NOMEM,
                       "no memory for --lan; free some and try again");
    *ret_medium = &lan->base;
    *lan = (struct lan_sockets){
        .base = {gossip_system_time(), epoll_create1(EPOLL_CLOEXEC), list, broadcast, receive},
        .sockets = {-1, -1}};
    if (lan->base.poll_fd >= 0 && open_socket(lan, OF_IPV4) && open_socket(lan, OF_IPV6))
        return GOSSIP_OK;
    if (errno != EADDRINUSE)
        return explain_given(explanation, "cannot open the sockets of", "--lan",
                             "close something and try again");
    return explain(
        explanation, GOSSIP_ERR_IN_USE,
        "--lan needs UDP port %d, which is taken; stop what uses it (\"ss -ulnp\" names it)",
        LAN_PORT);
}

void lan_sockets_close(struct lan_medium *medium)
{
    struct lan_sockets *lan = (struct lan_sockets *)medium;

    if (!lan)
        return;
    for (int i = 0; i < FAMILIES; i++)
        if (lan->sockets[i] >= 0)
            close(lan->sockets[i]);
    if (medium->poll_fd >= 0)
        close(medium->poll_fd);
    free(lan);
}
