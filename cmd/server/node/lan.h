/*
 * --lan: when the node broadcasts a beacon (gossip/sync/contact/beacons.h), and on which networks.
 * Each network gets a few in its first two minutes, and then one a minute.
 */
#ifndef CMD_LAN_H
#define CMD_LAN_H

#include "cmd/server/node/log.h"
#include "gossip/transport.h"

constexpr int LAN_NETWORKS_MAX = 64;

/* An address of this machine, on an interface that can broadcast. */
struct lan_source {
    uint32_t interface; /* Not 0. */
    struct gossip_address address;
};

/* The local networks. lan_sockets.c has those of this machine; a virtual world has its own. */
struct lan_medium {
    struct gossip_time *time;
    int poll_fd; /* Readable if receive() has something. */

    /* Returns how many sources there are now, or -1 if that cannot be told. */
    int (*list)(struct lan_medium *medium, struct lan_source *ret_sources, size_t capacity);

    /* Returns 0 or an errno. */
    int (*send)(struct lan_medium *medium, const struct lan_source *source, const uint8_t *data,
                size_t size);

    /* Takes the next datagram, which is lent until the next call; false if none waits. */
    bool (*receive)(struct lan_medium *medium, struct gossip_datagram *ret_datagram);
};

/* Set medium, and leave the rest at zero. Without a medium the calls do nothing. */
struct lan {
    struct lan_medium *medium;
    uint64_t due_ms;
    struct lan_network {
        uint32_t interface;
        uint64_t digest; /* Of our addresses there. */
        unsigned round;  /* Beacons so far. */
        uint64_t due_ms;
        bool is_told; /* The log has shown a failure. */
    } networks[LAN_NETWORKS_MAX];
    size_t count;
};

/* The longest time to wait before lan_run(); -1: no limit. */
int lan_timeout_ms(const struct lan *lan);

/* Call this in each turn of the loop; is_ready: the medium has datagrams. The node listens at
 * bound. */
void lan_run(struct lan *lan, bool is_ready, struct gossip *gossip,
             const struct gossip_address *bound, struct log *log);

#endif
