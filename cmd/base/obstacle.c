#include "cmd/base/obstacle.h"

#include <errno.h>
#include <unistd.h>

#include "cmd/base/loopback.h"
#include "transport/address.h"

static const struct obstacle of_loopback = {
    "this node listens only on loopback, so its datagrams cannot leave this machine",
    "start it without --listen, or with an address that other machines can reach"};

static const struct obstacle of_route = {
    "this machine has no route to that address",
    "connect this machine to the network, or correct the address; `ip route` shows the routes"};

static bool lacks_route(const struct gossip_address *address)
{
    union socket_address receiver;
    socklen_t size = address_to_socket(address, &receiver);
    int probe = socket(receiver.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool lacks;

    if (probe < 0)
        return false;
    lacks = connect(probe, &receiver.any, size) < 0 &&
            (errno == ENETUNREACH || errno == EHOSTUNREACH || errno == EADDRNOTAVAIL);
    close(probe);
    return lacks;
}

const struct obstacle *obstacle_find(const struct gossip_address *bound,
                                     const struct gossip_address *addresses, size_t count)
{
    const struct obstacle *found = nullptr;

    for (const struct gossip_address *address = addresses; address < addresses + count; address++) {
        if (address->port == 0 || address_is_loopback(address) || address_is_stream(address))
            return nullptr;
        if (address_is_loopback(bound) && loopback_lacks_address(address))
            found = &of_loopback;
        else if (lacks_route(address))
            found = &of_route;
        else
            return nullptr;
    }
    return found;
}
