/*
 * Reads a counter: the sum of its authors' totals (values/counter.h).
 */
#ifndef GOSSIP_LIBRARY_SUM_H
#define GOSSIP_LIBRARY_SUM_H

#include "gossip/gossip.h"

/* Whether key is that of a known author's total of a counter. */
bool host_is_total(const struct gossip *gossip, const char *key);

#endif
