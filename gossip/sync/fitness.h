/*
 * Fitness: what nodes tell each other of their lines, so that a writer can choose a forwarder.
 *
 * Each message about forwarding carries the sender's fitness, so this file also writes and reads
 * those messages. docs/reference/protocol.md has their bytes. forward.h is the writer's side, and
 * forwarder.h the other one.
 */
#ifndef GOSSIP_FITNESS_H
#define GOSSIP_FITNESS_H

#include "gossip/base/bytes.h"
#include "gossip/state/state.h"

/* What a message asks or says. */
enum forward_step {
    FORWARD_OFFER,  /* How well could you forward? Stop, if you do. */
    FORWARD_PASS,   /* Pass my events on, from this one. */
    FORWARD_CHECK,  /* See to it that all nodes have my events up to this one. */
    FORWARD_ANSWER, /* Added to each of the three. */
};

struct forward_message {
    unsigned step;
    const uint8_t *author; /* NULL is sent as zeros. */
    uint64_t seq;
};

/* Sends a message with our own fitness. NOMEM. */
int fitness_send(struct gossip_node *node, const struct peer *peer, struct forward_message message);

/* Reads a message, and notes the peer's fitness. Returns false if it is malformed. */
bool fitness_read(struct gossip_node *node, struct peer *peer, struct reader bytes,
                  struct forward_message *ret_message);

enum forward_fitness fitness_own(const struct gossip_node *node);

/* What peer has said, as far as that still counts. */
enum forward_fitness fitness_of(const struct gossip_node *node, const struct peer *peer);

/* Whether peer has lately said that it cannot send much. */
bool fitness_is_narrow(const struct gossip_node *node, const struct peer *peer);

/* Asks peer for its fitness. NOMEM. */
int fitness_ask(struct gossip_node *node, struct peer *peer);

/* Whether we wait for the answer to that question, and whether it is worth asking it now. */
bool fitness_is_asked(const struct gossip_node *node, const struct peer *peer);
bool fitness_is_worth_asking(const struct gossip_node *node, const struct peer *peer);

/* Tells a peer from which we hold events back that our line is dear. Otherwise it would soon take
 * our events for an empty promise, and call itself ready without them. NOMEM. */
int fitness_tell(struct gossip_node *node, struct peer *peer);

#endif
