/*
 * How often, and for how long, a node asks its neighbours about a member that it does not hear.
 * sync/progress/reports.h has the questions.
 */
#ifndef GOSSIP_REPORT_ROUNDS_H
#define GOSSIP_REPORT_ROUNDS_H

#include "gossip/state/state.h"

constexpr int REPORT_ROUND_MS = 60000;

/* The longest time between two questions about a member that we do not hear. */
uint64_t report_rounds_pause_ms(const struct gossip_node *node, const struct peer *member);

/* Whether the regular rounds still ask about a member. News over many hops can be late, so they go
 * on for four rounds past its limit of absence. */
bool report_rounds_include(const struct gossip_node *node, const struct peer *member);

/* Call this when a neighbour falls silent. We may have missed its news that a member is back. */
void report_rounds_note_loss(struct gossip_node *node);

#endif
