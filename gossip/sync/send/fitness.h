/*
 * Fitness: what nodes tell each other of their lines, so that a writer can choose a forwarder, a
 * narrow node whom to serve, and a reader its source.
 *
 * THE PROBLEM
 *
 * Trying each peer would take as long as the transfer. But what a peer says may be old or false.
 *
 * THE STATES
 *
 * For each peer, the fitness is unknown, asked for, or told. What it has told is a level and
 * a rate. A new boot of the peer makes both unknown.
 *
 * THE RULES
 *
 *   1. Each message about forwarding carries the sender's fitness, so this file writes and reads
 *      those messages. docs/reference/protocol.md has their bytes.
 *   2. A rate is a hint, and orders peers only by a factor of two. Who relies on a peer watches it.
 *   3. A peer that ignores several questions in a row is asked again only after a pause.
 *
 * fitness_check() asserts the limits of what is told and asked.
 */
#ifndef GOSSIP_FITNESS_H
#define GOSSIP_FITNESS_H

#include "gossip/base/bytes.h"
#include "gossip/state/state.h"

/* For an answer of so few parts, neither side need know the rate of the other. */
constexpr int FEW_PARTS = 8;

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
    size_t size; /* If the message is shorter than this, zeros follow it. */
};

/* Sends a message with our own fitness. NOMEM. */
int fitness_send(struct gossip_node *node, struct peer *peer, struct forward_message message);

/* Reads a message, and notes the peer's fitness. Returns false if it is malformed. */
bool fitness_read(struct gossip_node *node, struct peer *peer, struct reader bytes,
                  struct forward_message *ret_message);

enum forward_fitness fitness_own(const struct gossip_node *node);

/* What peer has said, as far as that still counts. */
enum forward_fitness fitness_of(const struct gossip_node *node, const struct peer *peer);

/* What peer can probably send in a second: what it has said, or a guess. */
uint64_t fitness_rate(const struct peer *peer);

/* The same, but a peer that we were told to join and that has found no limit may well have none. */
uint64_t fitness_hope(const struct gossip_node *node, const struct peer *peer);

/* Whether a is clearly better placed than b to pass events on. */
bool fitness_outranks(const struct gossip_node *node, const struct peer *a, const struct peer *b);

/* The same, but only by their lines. */
bool fitness_surpasses(const struct peer *a, const struct peer *b);

/* Tells peer our rate, if we know one. NOMEM. */
int fitness_announce(struct gossip_node *node, struct peer *peer);

/* The same, but only if peer has been told a very different one. */
int fitness_announce_change(struct gossip_node *node, struct peer *peer);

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

void fitness_check(const struct gossip_node *node, const struct sample *sample);

#endif
