/*
 * The addresses that nodes tell each other. An address that was told is only tried: see greet.h.
 */
#ifndef GOSSIP_ADDRESSES_H
#define GOSSIP_ADDRESSES_H

#include "gossip/state/state.h"

/* Tells a newly proven peer where others are, and tells a few of them where the new peer is. That
 * is enough: the new peer says hello to the others, and a node that misses an address asks for it.
 * Telling everybody would take n^3 datagrams to bring n nodes together. */
int addresses_introduce(struct gossip_node *node, uint32_t number);

/* Tells a peer that another process with its key may be at address. */
int addresses_tell_where(struct gossip_node *node, uint32_t number,
                         const struct gossip_address *address);

/* Something has come from address. Sends our hello there soon, at most one a period. */
int addresses_try(struct gossip_node *node, uint32_t peer, const struct gossip_address *address);

/* Asks one alive peer about nodes whose address we do not know, and about silent ones. A silent
 * node may have moved, and other nodes may hear it. */
int addresses_ask(struct gossip_node *node);

/* Our requests for receipts may have ended at the NATs of some peers. Asks the gateway to tell
 * them, so that they open their paths to us. Returns 1 if there are such peers. NOMEM. */
int addresses_open_paths(struct gossip_node *node);

/* Handles addresses of nodes, or a peer's question for them. */
enum gossip_verdict addresses_receive(struct gossip_node *node, uint32_t peer,
                                      struct reader message, int *ret_error);

/* Handles addresses of nodes that the sender does not hear itself. */
enum gossip_verdict addresses_receive_hearsay(struct gossip_node *node, uint32_t peer,
                                              struct reader message, int *ret_error);

/* An exchange with peer begins. Tells it where others reach us, the first few times. NOMEM. */
int addresses_advertise(struct gossip_node *node, struct peer *peer);

/* Tells asker where we hear peer. NOMEM. */
int addresses_vouch(struct gossip_node *node, uint32_t asker, const struct peer *peer);

/* The next few exchanges tell peer the address of options.advertised, if there is one. */
void addresses_plan_advertising(const struct gossip_node *node, struct peer *peer);

int addresses_time(struct gossip_node *node);
uint64_t addresses_deadline(const struct gossip_node *node);

#endif
