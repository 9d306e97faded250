/* Nodes on loopback addresses, all with one port. This needs no root, and only the nodes themselves
 * cut links. */
#include "cmd/lab/local/local_state.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

constexpr int PORT_TRIES = 100;
/* Below the ports that systems choose for others (RFC 6335: from 49152; Linux: from 32768). So
 * a node that was down finds its port still free. */
constexpr int PORT_MIN = 15000;
constexpr int PORT_MAX = 32000;

static bool is_free(uint16_t port, unsigned index)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(0x7f4d0101U + index)}};
    int descriptor = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_bound = descriptor >= 0 && bind(descriptor, (const struct sockaddr *)&address,
                                            (socklen_t)sizeof(address)) == 0;

    if (descriptor >= 0)
        close(descriptor);
    return is_bound;
}

static bool open_loopback(struct local *local)
{
    for (unsigned i = 0; i < PORT_TRIES; i++) {
        uint16_t lot;
        uint16_t port;
        unsigned index = 0;

        if (getrandom(&lot, sizeof(lot), 0) != (ssize_t)sizeof(lot))
            return local_explain(local, "cannot draw", "a port", "try again");
        port = (uint16_t)(PORT_MIN + lot % (PORT_MAX - PORT_MIN));
        while (index < local->count && is_free(port, index))
            index++;
        for (unsigned node = 0; node < local->count; node++)
            snprintf(local->nodes[node].address, sizeof(local->nodes[node].address),
                     "127.77.1.%u:%u", node + 1, port);
        if (index == local->count)
            return true;
    }
    return local_explain(local, "cannot find a free port on", "127.77.1.1 and those that follow",
                         "end what listens there");
}

static bool add_loopback(struct local *local, unsigned node)
{
    unsigned port = 0;

    /* All nodes use the first node's port. */
    if (sscanf(local->nodes[0].address, "127.77.1.1:%u", &port) != 1)
        return false;
    snprintf(local->nodes[node].address, sizeof(local->nodes[node].address), "127.77.1.%u:%u",
             node + 1, port);
    return is_free((uint16_t)port, node);
}

const struct local_network local_loopback = {.open = open_loopback, .add = add_loopback};
