/*
 * The displayed order: a topological order by causality (Kahn 1962). Of all events whose context
 * has been shown, the one with the least (hlc, author id, seq) comes next. So the order depends
 * only on the set of events. Only one event of each author is in memory.
 */
#ifndef GOSSIP_LIBRARY_ORDER_H
#define GOSSIP_LIBRARY_ORDER_H

#include "gossip/gossip.h"

/* Copies the key of the event that a log has just shown. Returns false if it has none. */
bool host_log_key(const struct gossip_log *log, char ret_key[GOSSIP_VALUE_KEY_MAX + 1]);

#endif
