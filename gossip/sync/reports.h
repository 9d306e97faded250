/*
 * Reports: a neighbour tells of members that this node does not hear: when they were last heard,
 * and which of the neighbour's events and records they have. A node passes on what it was told, so
 * chains of gateways work. It believes only word that is newer than what it has, so word that goes
 * round in a circle grows old.
 *
 * A report is the neighbour's word, unsigned. A liar can make a node prune early. So the rule that
 * the only copy of an event stays needs a receipt.
 */
#ifndef GOSSIP_REPORTS_H
#define GOSSIP_REPORTS_H

#include "gossip/base/bytes.h"
#include "gossip/state/state.h"

/* Asks at once about the members that may lack something. NOMEM. */
int reports_want(struct gossip_node *node);

/* Whether each neighbour has lately reported on all members that we do not hear. NOT_FOUND: not
 * yet, and they are being asked. OLD: the version of one knows no reports. */
int reports_survey(struct gossip_node *node);

enum gossip_verdict reports_answer(struct gossip_node *node, uint32_t peer, struct reader message,
                                   int *ret_error);
enum gossip_verdict reports_receive(struct gossip_node *node, uint32_t peer, struct reader message,
                                    int *ret_error);

int reports_time(struct gossip_node *node);
uint64_t reports_deadline(const struct gossip_node *node);
void reports_clear(struct gossip_node *node);

/* This neighbour hears other nodes than before, so it has the next turn to be asked. */
void reports_ask_first(struct gossip_node *node, uint32_t neighbour);

/* Call this when a neighbour falls silent. We may have missed its news that a member is back. */
void reports_note_loss(struct gossip_node *node);

#endif
