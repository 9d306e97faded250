/*
 * Skew: how far the wall clocks of peers are from ours. No rule of the protocol depends on wall
 * clocks, but people read the times of events. So a node tells its user of a wrong clock.
 *
 * The time in an event proves nothing, because the event may be old. It only raises a suspicion.
 * The evidence is a peer's answer to a question, whose age the round trip bounds:
 *
 *   question   1, token (8 bytes), the asker's wall clock (8 bytes)
 *   answer     2, the same token,  the answerer's wall clock
 *
 * A node asks a peer if an event or a question of that peer has an odd time. It asks several peers
 * (a "survey") if one of them differs, if its own clock has jumped, or if its program wishes so.
 * While a clock differs, it repeats the survey each hour. So nodes whose clocks are right send
 * nothing for this.
 */
#ifndef GOSSIP_SKEW_H
#define GOSSIP_SKEW_H

#include "gossip/base/bytes.h"
#include "gossip/state/state.h"

/* What the fresh answers say. */
struct skew_verdict {
    size_t agreeing;  /* Peers whose clock is within a minute of ours. */
    size_t differing; /* The others. If there are none, the rest is zero. */
    /* If several peers agree with each other and outnumber all others and us, our clock is the
     * wrong one. Then this is their number; else 0. */
    size_t outvoting;
    uint32_t peer;    /* One of those, or else of the differing ones. */
    int64_t ahead_ms; /* How far its clock is ahead of ours; negative: behind. */
};

/* The times are the present ones, which may be later than those of the last step. */
struct skew_verdict skew_judge(const struct gossip_node *node, uint64_t now_ms, uint64_t wall_ms);

/* Plans a survey for a little after the node has met a peer. */
void skew_want(struct gossip_node *node);

enum gossip_verdict skew_receive(struct gossip_node *node, uint32_t number, struct reader message,
                                 int *ret_error);

int skew_time(struct gossip_node *node);
uint64_t skew_deadline(const struct gossip_node *node);

#endif
