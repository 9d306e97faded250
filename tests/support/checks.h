/*
 * What only tests ask of the checker. cmd/lab/sim/checker/checker.h has the rest.
 */
#ifndef TESTS_CHECKS_H
#define TESTS_CHECKS_H

#include "cmd/lab/sim/checker/checker.h"

/* ---- checker_forks.c ---- */

/* Call this when these nodes agree. Checks events behind the cut of a fork that one of the nodes
 * holds, and one that can still write has written: each must have been written again, once. */
void checker_reissues(struct checker *checker, const unsigned *nodes, size_t count);

/* Whether a fork below a floor explains that these nodes do not agree. is_noticed: at least two of
 * them show a gap that lasts. Notes the excuse. */
bool checker_excuse_apart(struct checker *checker, const unsigned *nodes, size_t count,
                          bool is_noticed);

const char *checker_excuse_name(enum checker_excuse excuse);

/* ---- checker_liar.c ---- */

/* Adds the rogue, which is no node of the world, and may lie. It has a number like a node. */
void checker_add_liar(struct checker *checker, unsigned node,
                      const struct gossip_identity *identity);

/* The rogue has opened this epoch. Returns the author's number. */
uint32_t checker_opened(struct checker *checker, unsigned node, const uint8_t id[GOSSIP_ID_SIZE],
                        const uint8_t epoch[GOSSIP_EPOCH_SIZE]);

/* The rogue has written an event after the event before; HISTORY_NONE: it is the author's first.
 * The event depends only on the earlier events of its author. Returns the event's number. */
uint32_t checker_wrote(struct checker *checker, uint32_t author, uint32_t before,
                       const struct gossip_event_record *record);

/* The rogue has left the value with this dot out of a floor. */
void checker_withheld(struct checker *checker, const uint8_t id[GOSSIP_ID_SIZE], uint64_t seq);

/* The rogue has claimed to have the events of this node. */
void checker_note_false_receipt(struct checker *checker, unsigned node);

/* ---- checker_log.c ---- */

/* Checks the order of a node's log: it has every event once, and always goes on with the least
 * stamp and author among the events whose causes were shown. */
void checker_read_log(struct checker *checker, unsigned node, struct gossip *gossip);

#endif
