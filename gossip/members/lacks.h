/*
 * Who lags behind whom, as exchanges show it. Tracking every author for every peer would cost too
 * much. So for each peer and direction we follow one author with missing events, until those have
 * arrived. Then we draw the next at random, so an author whose events never arrive is soon found
 * even among busy ones.
 */
#ifndef GOSSIP_LACKS_H
#define GOSSIP_LACKS_H

#include "gossip/membership.h"
#include "gossip/state/state.h"

/* A fork that can be proven is proven within a few round trips, well within this time. */
constexpr int PROOF_PERIODS = 30;

/* An exchange shows that peer has so many events of an author, and whether it has a cut there. */
void lacks_note(struct gossip_node *node, struct peer *peer, const uint8_t id[GOSSIP_ID_SIZE],
                uint64_t has, bool is_cut);

/* A new part of a run has come from peer. Returns whether that was progress. */
bool lacks_note_part(const struct gossip_node *node, struct peer *peer,
                     const struct wire_run_part *run);

/* The first judges how well we get the events that peer has, and the second how well peer gets
 * ours: from CAUGHT_UP to STUCK. */
enum gossip_progress lacks_judge_ours(const struct gossip_node *node, const struct peer *peer);
enum gossip_progress lacks_judge_theirs(const struct gossip_node *node, const struct peer *peer);

/* Whether peer has lacked events for long, and has taken none meanwhile, as with a full disk. */
bool lacks_takes_nothing(const struct gossip_node *node, const struct peer *peer);

/* Whether peer lacks own events that came faster than its budget allows unless it prunes them, and
 * seems not to prune. */
bool lacks_is_outrun(const struct gossip_node *node, const struct peer *peer);

/* peer has started again, as a full node seems to after each failed save. That is no progress, so
 * we go on following what it lacked before. */
void lacks_inherit(struct peer *peer, const struct lack *before);

/* peer asks for a part of our floor. It is not stuck while it does. */
void lacks_note_page(const struct gossip_node *node, struct peer *peer);

/* peer and we are in step, so neither lacks anything. */
void lacks_end(struct peer *peer);

/* Whether peer has held other events than ours for longer than a proof takes. */
bool lacks_suspects_fork(const struct gossip_node *node, const struct peer *peer);

/* Whether we lack events that peer has pruned, and what sync/recovery/gap.c is doing about it. */
enum gossip_gap lacks_noted_gap(const struct gossip_node *node, const struct peer *peer);

/* The gap as users see it: that of lacks_noted_gap(), or FORKED if we and peer hold different
 * branches of a fork that pruning has made unprovable. */
enum gossip_gap lacks_gap(const struct gossip_node *node, const struct peer *peer);

#endif
