/*
 * The local networks of this machine. Beacons go to 255.255.255.255 and to ff02::1, which no router
 * passes on, and which an interface receives without joining a group. All nodes of a machine share
 * the port.
 */
#ifndef CMD_LAN_SOCKETS_H
#define CMD_LAN_SOCKETS_H

#include "cmd/server/node/lan.h"
#include "gossip/base/explanation.h"

/* For a node that listens at bound. INVALID (it listens on loopback), IN_USE, IO,
 * NOMEM. Close *ret_medium in either case; NULL is allowed. */
int lan_sockets_open(const struct gossip_address *bound, struct lan_medium **ret_medium,
                     struct explanation *explanation);
void lan_sockets_close(struct lan_medium *medium);

#endif
