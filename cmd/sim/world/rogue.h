/*
 * A member that goes wrong: its key and certificate are good, and what it does is not. It is no
 * node of the world. It has a host and an address of its own on the virtual network, and writes its
 * datagrams by hand. The checker knows every event that it has published, and judges what nodes
 * make of these like any other.
 */
#ifndef GOSSIP_LAB_ROGUE_H
#define GOSSIP_LAB_ROGUE_H

#include "cmd/sim/world/world.h"

struct rogue;

/* Silent at first. host is its number on the network and with the checker. */
struct rogue *rogue_create(struct world *world, unsigned host);
void rogue_destroy(struct rogue *rogue); /* NULL is allowed. */

/* What it does from now on: see world_go_wrong(). */
void rogue_set(struct rogue *rogue, const struct world_wrongs *wrongs);

/* When it acts next; UINT64_MAX: it is silent. NULL is allowed. */
uint64_t rogue_due(const struct rogue *rogue);

/* Acts, if it is time. NULL is allowed. */
void rogue_run(struct rogue *rogue);

/* Takes what has come for it. */
void rogue_hear(struct rogue *rogue);

/* Some node has sent this datagram, which may be sent again one day. */
void rogue_record(struct rogue *rogue, unsigned to, const struct gossip_address *from,
                  const struct gossip_datagram *datagram);

/* How often it has done each. */
const uint64_t *rogue_done(const struct rogue *rogue);

#endif
