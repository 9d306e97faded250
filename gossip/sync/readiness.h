/*
 * Whether this node has its values: it has had all of them once, and has what the peers that answer
 * had at its start. A node that has never had all says so in the exchanges that it begins, so that
 * another new node does not take a part for the whole.
 */
#ifndef GOSSIP_READINESS_H
#define GOSSIP_READINESS_H

#include "gossip/state/state.h"

/* At a start: takes a meta record if it is ours, and judges the node when all is loaded. */
void readiness_load(struct gossip_node *node, const struct gossip_meta_record *meta);
void readiness_start(struct gossip_node *node, bool is_offline);

/* Notes that this new node has created its cluster. Returns the record to save for later starts. */
struct gossip_record readiness_become_founder(struct gossip_node *node);

/* Writes our stage into the nonce of an exchange, and reads that of a peer. */
void readiness_tell(const struct gossip_node *node, const struct peer *peer,
                    uint8_t exchange[GOSSIP_NONCE_SIZE]);
void readiness_note_opening(struct gossip_node *node, struct peer *peer,
                            const uint8_t exchange[GOSSIP_NONCE_SIZE]);

/* Whether the node is new, and in the first seconds in which its values may still come. */
bool readiness_is_early(const struct gossip_node *node);

int readiness_time(struct gossip_node *node);
uint64_t readiness_deadline(const struct gossip_node *node);

#endif
