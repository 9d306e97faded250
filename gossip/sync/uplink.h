/*
 * The uplink: is the node's own line too narrow for what it sends? Congestion control sees each
 * peer alone (congestion.h), but a site has one line for all of them.
 *
 * If the flows to most peers are congested at the same time, the queue is probably at our end. The
 * line then counts as narrow, and what the peers acked in the best second is its capacity. A narrow
 * writer gathers its events into full datagrams, and sends one copy of them (forward.h). A narrow
 * node serves few peers at a time (slots.h). The line also counts as narrow if direct pushes would
 * exceed options.rate_max.
 *
 * The line counts as wide again once direct pushes would have needed less than half of the capacity
 * for a while. The line itself may also get better, which only a trial shows. So a node that keeps
 * writing tries direct pushes again after two minutes, and then less and less often. It
 * puts the trial off while any of its flows is congested.
 */
#ifndef GOSSIP_UPLINK_H
#define GOSSIP_UPLINK_H

#include "gossip/state/state.h"

/* A peer has acked so many bytes. */
void uplink_note_acked(struct gossip_node *node, uint64_t bytes);

/* The node has new events of this size for all its peers. Judges the line. */
void uplink_note_events(struct gossip_node *node, uint64_t bytes);

/* Judges the line, at most ten times a second. */
void uplink_judge(struct gossip_node *node);

/* The narrow line has had no room for a peer, so it stays narrow for a while. */
void uplink_note_full(struct gossip_node *node);

/* Whether the peers have acked half of the capacity within about two such round trips. */
bool uplink_was_busy(const struct gossip_node *node, uint64_t rtt_ms);

/* How many copies of the new events fill half of a narrow line; UINT64_MAX on a wide one. */
uint64_t uplink_copies(const struct gossip_node *node);

/* Whether the node should send as few bytes as it can: its line is narrow, or paid by the byte. */
bool uplink_is_dear(const struct gossip_node *node);

/* Whether the line was narrow in the last minutes, even if it has had little to carry since. */
bool uplink_was_narrow(const struct gossip_node *node);

/* How long own events wait for more on a dear line, so that they share datagrams and a seal. */
uint64_t uplink_gather_ms(const struct gossip_node *node);

/* Whether the line has room for so many bytes of a routine that comes again anyway. Counts them.
 * Each peer causes such bytes in each period, so they alone could fill a narrow line. */
bool uplink_take_routine(struct gossip_node *node, enum routine routine, uint64_t bytes);

/* Whether the line is narrow; whether it is so and carries less than 256 kbit/s; and whether its
 * queue may still hold what was sent before it was found so. */
bool uplink_is_narrow(const struct gossip_node *node);
bool uplink_is_very_narrow(const struct gossip_node *node);
bool uplink_is_draining(const struct gossip_node *node);

/* For how long a narrow line has been so, and for how long of that it has not been busy. */
uint64_t uplink_narrow_ms(const struct gossip_node *node);
uint64_t uplink_idle_ms(const struct gossip_node *node);

/* Whether there were new events for all peers in the last second. */
bool uplink_has_events(const struct gossip_node *node);

/* The most bytes that the line has lately carried in a second. */
uint64_t uplink_capacity(const struct gossip_node *node);

/* What the line is known to carry at most, in bytes a second; 0: unknown. If it was never full,
 * only a single flow that lagged can show that: the first call notes its rate. */
void uplink_note_carried(struct gossip_node *node, uint64_t rate);
uint64_t uplink_limit(const struct gossip_node *node);

/* If even the nearest peer answers slowly, the delay is on our own line, and no other peer would be
 * quicker. The first call looks at that. The second says how long it is worth waiting for one peer,
 * and the third whether that is longer than usual. */
void uplink_measure_delay(struct gossip_node *node);
uint64_t uplink_patience_ms(const struct gossip_node *node);
bool uplink_is_slow(const struct gossip_node *node);

/* The least pause between routine exchanges with peer. It is 0 unless its round trip is so long
 * that the line is probably narrow and full. Digests would then take much of it from the events. */
uint64_t uplink_least_pause(const struct peer *peer);

void uplink_check(const struct gossip_node *node, const struct sample *sample);

#endif
