#include "cmd/server/machine/own_addresses.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <netinet/in.h>
#include <stddef.h>
#include <sys/socket.h>
#include <unistd.h>

/* The hash FNV-1a. */
static uint64_t digest_of(const void *data, size_t size)
{
    const uint8_t *bytes = data;
    uint64_t digest = UINT64_C(14695981039346656037);

    for (size_t i = 0; i < size; i++)
        digest = (digest ^ bytes[i]) * UINT64_C(1099511628211);
    return digest;
}

/* Computes a digest that does not depend on the order of the addresses. Leaves out link-local ones:
 * they change with each container that the machine starts, and no peer uses them. */
static bool read_all(uint64_t *ret_digest)
{
    struct ifaddrs *addresses;
    uint64_t digest = 0;

    if (getifaddrs(&addresses) < 0)
        return false;
    for (const struct ifaddrs *item = addresses; item; item = item->ifa_next) {
        const struct sockaddr_in *ipv4 = (const void *)item->ifa_addr;
        const struct sockaddr_in6 *ipv6 = (const void *)item->ifa_addr;

        if (ipv4 && ipv4->sin_family == AF_INET && ntohl(ipv4->sin_addr.s_addr) >> 16 != 0xa9fe)
            digest += digest_of(&ipv4->sin_addr, sizeof(ipv4->sin_addr));
        else if (ipv6 && ipv6->sin6_family == AF_INET6 && !IN6_IS_ADDR_LINKLOCAL(&ipv6->sin6_addr))
            digest += digest_of(&ipv6->sin6_addr, sizeof(ipv6->sin6_addr));
    }
    freeifaddrs(addresses);
    *ret_digest = digest;
    return true;
}

void own_addresses_open(struct own_addresses *ret_addresses)
{
    struct sockaddr_nl groups = {.nl_family = AF_NETLINK,
                                 .nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};
    int events = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);

    if (events >= 0 && bind(events, (const struct sockaddr *)&groups, sizeof(groups)) < 0) {
        close(events);
        events = -1;
    }
    *ret_addresses = (struct own_addresses){.events = events};
    (void)read_all(&ret_addresses->digest); /* If this fails, the first event counts as a change. */
}

void own_addresses_close(struct own_addresses *addresses)
{
    if (addresses->events >= 0)
        close(addresses->events);
    addresses->events = -1;
}

bool own_addresses_changed(struct own_addresses *addresses)
{
    uint64_t digest;
    uint8_t event[4096];
    ssize_t size;

    if (addresses->events < 0)
        return false;
    /* ENOBUFS: the socket had no room for some events. */
    while ((size = recv(addresses->events, event, sizeof(event), 0)) > 0 ||
           (size < 0 && (errno == EINTR || errno == ENOBUFS)))
        addresses->is_due = true;
    /* An event need not be a change: routers often renew the lifetimes of IPv6 addresses. */
    if (!addresses->is_due || !read_all(&digest))
        return false;
    addresses->is_due = false;
    if (digest == addresses->digest)
        return false;
    addresses->digest = digest;
    return true;
}
