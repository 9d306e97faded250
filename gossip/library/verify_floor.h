/*
 * The part of gossip_verify() that checks the floor: each author's base against its event at the
 * floor, each kept event against its seal, and the marks against what is stored.
 */
#ifndef GOSSIP_VERIFY_FLOOR_H
#define GOSSIP_VERIFY_FLOOR_H

#include "gossip/state/state.h"

/* Gets one fault. author is NULL if the fault is not that of one event. */
typedef void verify_floor_report(void *context, const struct author *author, uint64_t seq,
                                 const char *fault);

/* The node must have a floor. Faults are no errors. IO, NOMEM. */
int verify_floor(struct gossip_node *node, verify_floor_report *report, void *context);

/* For a node without a floor: the table must have none either. */
int verify_no_floor(struct gossip_node *node, verify_floor_report *report, void *context);

#endif
