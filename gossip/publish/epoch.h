/*
 * Epochs: when a node goes on as a new author, and what it saves for that.
 */
#ifndef GOSSIP_EPOCH_H
#define GOSSIP_EPOCH_H

#include "gossip/state/state.h"

/* Whether the epoch ends before the next own event. */
bool epoch_is_due(const struct gossip_node *node);

/* Whether the store is known to have all events of the present epoch that any member has. */
bool epoch_has_all_events(const struct gossip_node *node);

/* Opens a new epoch and writes its first event. From then on node->self is the new author.
 * NOMEM. */
int epoch_open(struct gossip_node *node);

/* Makes the random bits of a new epoch. They never come from a clock, which can repeat (Riak's
 * issue 1865). */
void epoch_mint(struct gossip_node *node, uint8_t ret_epoch[GOSSIP_EPOCH_SIZE]);

/* Whether own events may be written now. */
bool epoch_may_write(const struct gossip_node *node);

/* Call this when an epoch is opened. That answers all evidence, also evidence that arrives later:
 * the next start finds none, and the count of boots skips all boots that the node can have
 * forgotten. NOMEM. */
int epoch_answered(struct gossip_node *node);

/* Saves for the next start how the store's file is recognised, and the evidence that it was set
 * back. NOMEM. */
[[nodiscard]] int epoch_save_evidence(struct gossip_node *node, unsigned evidence);

/* Whether no member has confirmed the event of amnesia.alone_seq. */
bool epoch_is_unconfirmed(const struct gossip_node *node);

/* Remembers, for the life of the process, whether it began with a store that was set back. */
void epoch_note_start(struct gossip_node *node);

/* Notes a sign that the store was set back. bit is one of enum gossip_evidence. NOMEM. */
int epoch_note_evidence(struct gossip_node *node, unsigned bit);

/* Another process at address has our key, and it goes on instead of this node. Notes that for this
 * start and the next. NOMEM. */
int epoch_yield(struct gossip_node *node, const struct gossip_address *address);

/* Asks a peer what it has of our present epoch. NOMEM. */
int epoch_ask(struct gossip_node *node, uint32_t peer);

#endif
