/*
 * What on this machine keeps datagrams from an address. Advice names that before it blames the
 * peer.
 */
#ifndef CMD_OBSTACLE_H
#define CMD_OBSTACLE_H

#include "gossip/transport.h"

struct obstacle {
    const char *cause;
    const char *step;
};

/* Asks the system, and sends nothing. bound is the address of the node's socket. Returns a
 * constant; NULL if one of the addresses seems to be in reach, or if there is none. */
const struct obstacle *obstacle_find(const struct gossip_address *bound,
                                     const struct gossip_address *addresses, size_t count);

#endif
