/*
 * Brings a branch of a fork to its owner, from a holder that the owner does not hear. The nodes
 * between them keep nothing. docs/reference/protocol.md, "The owner writes again".
 */
#ifndef GOSSIP_BRANCH_RELAY_H
#define GOSSIP_BRANCH_RELAY_H

#include "gossip/state/state.h"

/* Take in a question and an answer, or pass them on. */
enum gossip_verdict branch_relay_receive_ask(struct gossip_node *node, uint32_t peer,
                                             struct reader message, int *ret_error);
enum gossip_verdict branch_relay_receive(struct gossip_node *node, uint32_t peer,
                                         struct reader message, int *ret_error);

#endif
