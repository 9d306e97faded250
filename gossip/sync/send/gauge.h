/*
 * The gauge: how fast is the node's own uplink, before anything has filled it?
 *
 * THE PROBLEM
 *
 * Flows show the rate of a line only once they overrun it (uplink.h). A site that writes one small
 * event a minute never gets that far, but its copies for twenty peers still take a second. And a
 * reader should know which of its sources are slow before it has waited for each.
 *
 * So the node sends a train: a few small questions to one peer, then ballast to other peers, then
 * more questions. Only our own line has carried the ballast, so an honest peer's answers have
 * a gap that shows its rate (tailgating: Lai and Baker, 2000).
 *
 * THE STATES
 *
 *   waiting    A train is due at gauge.due_ms, if the node has enough far peers then.
 *   running    The train has left. It ends when each of its sections has been answered.
 *   resting    The rate is known, or several trains were lost. No timer runs.
 *
 * THE RULES
 *
 *   1. Only far peers that are known to answer get trains. A node sends one after its first
 *      meetings, and again only if it has had events since.
 *   2. The gap counts from the last answer before the ballast to the first one behind it. So jitter
 *      makes a line seem faster, and hardly ever slower. A shaper that lets bursts through does the
 *      same. The flows correct that later.
 *   3. A second train to another peer checks a limit, and the greater rate counts. So one peer that
 *      answers late cannot make the line seem slow for long. A train counts as lost if it finds
 *      far less than the line has just carried.
 *   4. A line can get worse. If it is full far below its rate, that rate is dropped. The cause may
 *      also be at the peers, so the next rate holds for two minutes.
 *   5. The train fits the shortest queue that lines have, which is four full datagrams.
 *
 * gauge_check() asserts the states.
 */
#ifndef GOSSIP_GAUGE_H
#define GOSSIP_GAUGE_H

#include "gossip/sync/send/fitness.h"

/* Call this when an exchange with peer was answered. Plans a train if one is needed. */
void gauge_review(struct gossip_node *node, const struct peer *peer);

/* A peer has answered a question about its fitness. NOMEM. */
int gauge_note_answer(struct gossip_node *node, const struct peer *peer,
                      struct forward_message answer);

/* NOMEM. */
int gauge_time(struct gossip_node *node);
uint64_t gauge_deadline(const struct gossip_node *node);
void gauge_check(const struct gossip_node *node, const struct sample *sample);

#endif
