/*
 * Repair: asking for what has not come, although later things have.
 *
 * THE PROBLEM
 *
 * Pushes are not repeated, and datagrams overtake one another. So a run may lack parts, a whole run
 * may come before an earlier one, and an event may be held back until its causes come. The next
 * exchange would bring the rest, but only after a second or more. Yet what is missing is often
 * still on its way, and sometimes no node has it any more.
 *
 * THE STATES
 *
 *   quiet     Nothing waits, and no repair is due.
 *   planned   Something has begun to wait. It gets some milliseconds to arrive by itself.
 *   asking    The peers that sent what waits were asked, and are asked again after a pause.
 *
 * THE RULES
 *
 *   1. A repair asks the peer that has sent what waits. Exchanges find it at any other.
 *   2. The pause doubles while nothing is delivered, but has a bound.
 *   3. What cannot be completed is dropped in the end: a run after a minute without a new part, and
 *      held events when their source is out or absent. Exchanges show them again.
 *
 * repair_check() asserts the bound.
 */
#ifndef GOSSIP_REPAIR_H
#define GOSSIP_REPAIR_H

#include "gossip/state/state.h"

/* Call this when something has begun to wait. */
void repair_plan(struct gossip_node *node);

/* A pull has filled a gap, so the next gap is another loss, and need not wait for the pause. */
void repair_hurry(struct gossip_node *node);

/* NOMEM. */
int repair_time(struct gossip_node *node);
uint64_t repair_deadline(const struct gossip_node *node);
void repair_check(const struct gossip_node *node, const struct sample *sample);

#endif
