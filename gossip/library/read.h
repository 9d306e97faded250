/*
 * What a program can read from a node: events, clocks, relations, peers, figures.
 */
#ifndef GOSSIP_LIBRARY_READ_H
#define GOSSIP_LIBRARY_READ_H

#include "gossip/gossip.h"

/* A look: a user asks what the members have. The node then finds that out, which costs traffic
 * between far nodes (pace_note_look()). The second call counts only a look at another member. */
void host_note_look(const struct gossip *gossip);
void host_note_look_at(const struct gossip *gossip, size_t index);

/* As gossip_peer(), but it is no look. */
int host_peer(const struct gossip *gossip, size_t index, struct gossip_peer *ret_peer);

/* As held_memory(). */
size_t host_held_memory(const struct gossip *gossip);

/* The time between two exchanges, and how long the node has run. */
uint64_t host_period_ms(const struct gossip *gossip);
uint64_t host_running_ms(const struct gossip *gossip);

/* The address of the peer that has brought a recent delivery, or NULL. */
const struct gossip_address *host_sender(const struct gossip *gossip, uint64_t delivery,
                                         bool *ret_is_pulled);

#endif
