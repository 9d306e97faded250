/*
 * What a step sends and reports: messages to peers, and notices to the program. The batch keeps all
 * of it until the records are saved.
 */
#ifndef GOSSIP_OUTBOX_H
#define GOSSIP_OUTBOX_H

#include "gossip/state/state.h"

/* Encrypts a message for a peer whose address is proven, and queues it. A message is a kind and its
 * bytes; a digest also gets a signature. NOMEM. */
int node_send(struct gossip_node *node, uint32_t peer, enum message_kind kind,
              const uint8_t *message, size_t size);

/* Encodes and sends a request for hashes of events, as node_send() does. */
int node_ask_hashes(struct gossip_node *node, uint32_t peer, const struct wire_hashes_ask *ask);

/* Whether this node and a peer have a common key for boxes. Computes it at the first call. */
bool node_pair(struct gossip_node *node, uint32_t peer);

/* Tells the program that something has happened. peer may be NO_PEER. NOMEM. */
int node_notice(struct gossip_node *node, enum gossip_notice_kind kind, uint32_t peer,
                struct gossip_dot dot, uint64_t number);

/* Saves a signed record with this batch. NOMEM. */
[[nodiscard]] int node_save_record(struct gossip_node *node, const struct signed_record *record);

/* Whether the store keeps events. Without them the node is an observer: it delivers events and
 * moves its clock, but it writes no events and has none to show. */
bool node_keeps_events(const struct gossip_node *node);

/* Whether the disk is so full that not even a delete can be saved. */
bool node_saves_nothing(const struct gossip_node *node);

/* A number that is the same at nodes that know the same cuts. */
uint64_t cuts_sum(const struct gossip_node *node);

/* The verdict on a datagram that was not taken in. error may be GOSSIP_OK. */
static inline enum gossip_verdict no_room(int error, int *ret_error)
{
    *ret_error = error;
    return GOSSIP_DATAGRAM_NO_ROOM;
}

/* A machine that is resumed from a snapshot with its memory has forgotten boxes that it has sent.
 * This moves the counter for peer past those. */
void node_skip_counters(const struct gossip_node *node, struct peer *peer);

#endif
