/*
 * For how long members have not been heard. This counts the node's own running time, so neither a
 * wrong wall clock nor a long stop makes it give a member up.
 */
#ifndef GOSSIP_ABSENCE_H
#define GOSSIP_ABSENCE_H

#include "gossip/state/state.h"

uint64_t absence_ms(const struct gossip_node *node, const struct peer *peer);

/* Whether we and peer were apart for so long that one of us may have pruned events that the other
 * lacks, and we have not been in step since. */
bool absence_was_long(const struct gossip_node *node, const struct peer *peer);

/* The first returns after how long a silence we stop keeping events for a member. The second
 * returns whether peer has been silent for that long. */
uint64_t absence_limit_ms(const struct gossip_node *node, const struct certificate *member);
bool absence_is_over_limit(const struct gossip_node *node, const struct peer *peer);

/* Like absence_limit_ms(). But a member that may return after it has expired is removed later, and
 * this returns that later time. */
uint64_t absence_last_ms(const struct gossip_node *node, const struct certificate *member);

/* Call this when peer was heard so long ago, by this node or another. */
void absence_end(struct gossip_node *node, struct peer *peer, uint64_t ago_ms);

/* The limit of absence divided by 720: an hour by default, and at least a period. */
uint64_t absence_hour_ms(const struct gossip_node *node);

/* Saves the times once in that hour, while a member is away and not yet given up. NOMEM. */
int absence_time(struct gossip_node *node);

/* On a full disk absence_time() saves nothing, because a batch without room is dropped whole. The
 * caller then saves this record by itself, and notes when that has worked. Returns 1 with a record
 * that is lent until the next batch, 0 if none is due, or NOMEM. */
int absence_record(struct gossip_node *node, struct gossip_record *ret_record);
void absence_note_saved(struct gossip_node *node);

/* node was made again from the store: it takes the times of stale, which are newer. */
void absence_keep(struct gossip_node *node, const struct gossip_node *stale);

/* An exchange has shown that peer has the same as we. */
void absence_note_in_step(struct peer *peer);

/* Plans the first save. */
void absence_start(struct gossip_node *node);

/* At a start: whether a meta record holds the times, and loading it after the peers. */
bool absence_is_in(const struct gossip_meta_record *meta);
void absence_load(struct gossip_node *node, const struct gossip_meta_record *meta);

#endif
