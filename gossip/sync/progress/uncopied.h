/*
 * Own events that no member is known to have.
 *
 * What members have confirmed is kept only in memory. So a node that hears no member saves where
 * such events begin: the meta record "uncopied" has the author's number in 4 bytes and the seq
 * in 8.
 */
#ifndef GOSSIP_UNCOPIED_H
#define GOSSIP_UNCOPIED_H

#include "gossip/state/state.h"

void uncopied_load(struct gossip_node *node, const struct gossip_meta_record *meta);
int uncopied_time(struct gossip_node *node);
/* No peer will fetch more in this run, so the mark is due. */
void uncopied_note_stop(struct gossip_node *node);

/* 0 if there is no other member. */
uint64_t uncopied_count(const struct gossip_node *node);

#endif
