/*
 * The uplink: all that a node concludes about its own line.
 *
 * THE PROBLEM
 *
 * Congestion control sees each peer alone (congestion.h), but a site has one line for all of them.
 * If that line is full, the node must send fewer copies. If the queues are at the peers' ends
 * instead, turning peers away only wastes the line.
 *
 * THE STATES
 *
 *   wide      The node pushes to all peers, and answers all.
 *   narrow    It gathers its events into full datagrams, sends one copy of them (forward.h), and
 *             serves few peers at a time (slots.h). Its capacity is the best second of acks.
 *
 * THE RULES
 *
 *   1. A line becomes narrow if the flows to most peers are congested together, if it has more than
 *      a second's work by its gauged rate (gauge.h) or by rate_max, or if direct pushes would
 *      exceed rate_max. With a forwarder, one congested flow is enough if exchanges with other
 *      peers meet a queue too.
 *   2. A flow is no evidence if it has little to send, or about the rate of its peer's uplink.
 *      Neither is the time for which slow disks hold acks back (flow.h), nor an outage: a full line
 *      still brings something.
 *   3. A line is wide again once direct pushes would have needed less than half of it for a while.
 *   4. Only a trial shows that a line has got better. A node that keeps writing tries direct pushes
 *      after two minutes, and then less and less often, but not while a flow is congested.
 *
 * uplink_check() asserts that a narrow line has its trial planned.
 */
#ifndef GOSSIP_UPLINK_H
#define GOSSIP_UPLINK_H

#include "gossip/state/state.h"

/* The rate of a line of which nothing is known but that a train has found no limit. */
constexpr int RATE_WIDE = INT32_MAX;

/* Our guess for such a line, and for a peer that has told no rate. Jitter hides the limit of lines
 * from about 3 Mbit/s on, so greater rates order nobody. */
constexpr int UNLIMITED_RATE = 4000000 / 8;

/* What a push adds to its events on the line. */
constexpr int COPY_OVERHEAD = 320;

/* Events that fit two datagrams together are small. */
constexpr int SMALL_BYTES = 2048;

/* A train has found this rate (gauge.h); 0: what it has found is outdated. */
void uplink_note_gauged(struct gossip_node *node, uint64_t rate);

/* Whether the line is full although it carries only a fraction of its gauged rate. */
bool uplink_is_below_gauge(const struct gossip_node *node);

/* The bytes a second that the line carries, by all evidence and within rate_max; RATE_WIDE; or 0 if
 * there is no evidence. */
uint64_t uplink_rate(const struct gossip_node *node);

/* The same, but without evidence it is a careful guess from the round trip. */
uint64_t uplink_guess(const struct gossip_node *node);

/* All bytes that peers have acked so far. */
uint64_t uplink_acked(const struct gossip_node *node);

/* Whether what goes to peer takes nothing of the line. rate_max counts the LAN too. */
bool uplink_spares(const struct gossip_node *node, const struct peer *peer);

/* A peer has acked so many bytes of a flow. */
void uplink_note_acked(struct gossip_node *node, struct flow *flow, uint64_t bytes);

/* How much of the line a flow has lately taken in a second; and how much all flows have. */
uint64_t uplink_share(const struct gossip_node *node, const struct flow *flow);
uint64_t uplink_throughput(const struct gossip_node *node);

/* The node has new events of this size for all its peers. Judges the line. */
void uplink_note_events(struct gossip_node *node, uint64_t bytes);

/* Judges the line, at most ten times a second. */
void uplink_judge(struct gossip_node *node);

/* The new events would need so many direct copies. If a gauged line cannot carry those in a second,
 * it is narrow from now on, and need not be overrun first. */
void uplink_note_copies(struct gossip_node *node, size_t copies);

/* The narrow line has had no room for a peer, so it stays narrow for a while. */
void uplink_note_full(struct gossip_node *node);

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

/* Whether the line is narrow; and whether it is so and carries less than 256 kbit/s. */
bool uplink_is_narrow(const struct gossip_node *node);
bool uplink_is_very_narrow(const struct gossip_node *node);

/* For how long a narrow line has not been busy. */
uint64_t uplink_idle_ms(const struct gossip_node *node);

/* Whether there were new events for all peers in the last second. */
bool uplink_has_events(const struct gossip_node *node);

/* The most bytes that the line has lately carried in a second. */
uint64_t uplink_capacity(const struct gossip_node *node);

/* A save has held back all datagrams between these times. The second call says how long saves have
 * lately taken, in the steps of an ack; 0 on a quick disk. */
void uplink_note_save(struct gossip_node *node, uint64_t begun_ms, uint64_t ended_ms);
uint64_t uplink_save_ms(const struct gossip_node *node);

/* If even the nearest peer answers slowly, the delay is on our own line, and no other peer would be
 * quicker. The first call looks at that. The second says how long it is worth waiting for one peer,
 * and the third whether that is longer than usual. */
void uplink_measure_delay(struct gossip_node *node);
uint64_t uplink_patience_ms(const struct gossip_node *node);
bool uplink_is_slow(const struct gossip_node *node);

/* The round trip to the nearest peer, of which our own line has a part; 0 if none is measured. */
void uplink_note_trip(struct gossip_node *node, const struct peer *peer);
uint64_t uplink_trip_ms(const struct gossip_node *node);

/* The same without the peers beside us, whose datagrams do not cross our line. */
uint64_t uplink_crossing_ms(const struct gossip_node *node);

/* How long a slow line takes for so many bytes; 0 on any other. */
uint64_t uplink_slow_ms(const struct gossip_node *node, uint64_t bytes);

/* The least pause between routine exchanges with peer. It is 0 unless its round trip is so long
 * that the line is probably narrow and full. Digests would then take much of it from the events. */
uint64_t uplink_least_pause(const struct peer *peer);

/* All such peers share that pause. Whether it allows an exchange with peer now; and one begins. */
bool uplink_has_turn(const struct gossip_node *node, const struct peer *peer);
void uplink_take_turn(struct gossip_node *node, const struct peer *peer);

void uplink_check(const struct gossip_node *node, const struct sample *sample);

#endif
