/*
 * Exchanges: two nodes compare what they hold, and ask each other for what they lack.
 */
#ifndef GOSSIP_EXCHANGE_H
#define GOSSIP_EXCHANGE_H

#include "gossip/state/state.h"

int exchange_begin(struct gossip_node *node, uint32_t peer);
enum gossip_verdict exchange_receive(struct gossip_node *node, uint32_t peer, struct reader message,
                                     int *ret_error);

/* About the datagram that begins an exchange. */
constexpr int OPENING_BYTES = 250;

/* Whether a routine exchange with peer makes sense now. */
bool exchange_suits(const struct gossip_node *node, const struct peer *peer);

#endif
