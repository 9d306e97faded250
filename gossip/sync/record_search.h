/*
 * Two nodes find the few signed records in which they differ, among many. They compare sums of ever
 * smaller ranges of ids, and keep nothing between two messages. What the search misses, the lists
 * of digests show in time.
 */
#ifndef GOSSIP_RECORD_SEARCH_H
#define GOSSIP_RECORD_SEARCH_H

#include "gossip/state/state.h"

/* Call this for each exchange that peer opens. May begin a search if one is needed. NOMEM. */
int record_search_offer(struct gossip_node *node, struct peer *peer, bool is_needed);

/* Answers with smaller ranges, and pulls the records that are missing here. NOMEM. */
enum gossip_verdict record_search_receive(struct gossip_node *node, uint32_t peer,
                                          struct reader message, int *ret_error);

#endif
