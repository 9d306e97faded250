/*
 * Beacons: how members on one local network find each other when no address that they know works.
 *
 * A node broadcasts a beacon now and then. A member that does not hear the sender answers with a
 * hello, and the usual greeting decides the rest. So a beacon admits nobody and proves no address.
 * Beacons have a port of their own, which the server opens: cmd/server/node/lan.h.
 */
#ifndef GOSSIP_BEACONS_H
#define GOSSIP_BEACONS_H

#include "gossip/state/state.h"

/* Makes a beacon that leaves from the IP address of from, and names its port. round counts the
 * beacons on that network. Returns false if the node is out of the cluster. */
bool beacons_make(struct gossip_node *node, const struct gossip_address *from, unsigned round,
                  uint8_t ret_data[BEACON_SIZE]);

/* Handles what has come to the port of beacons. Other clusters share that port, so nothing is
 * counted. Returns 1 if a hello is now due, 0 if not, or NOMEM. */
int beacons_receive(struct gossip_node *node, const struct gossip_datagram *datagram,
                    uint64_t now_ms);

#endif
