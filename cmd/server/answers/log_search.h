/*
 * Finds the events that a log shows: all that match a filter, or the last of them. With a filter or
 * a limit it searches from the newest event back.
 */
#ifndef CMD_LOG_SEARCH_H
#define CMD_LOG_SEARCH_H

#include "cmd/server/answers/log_filter.h"

struct log_search;

/* Searches events of kind. limit: show only so many of the newest; 0: all. On success takes over
 * the filter's memory and empties *filter. NOMEM. */
int log_search_open(struct gossip *gossip, enum gossip_log_kind kind, struct log_filter *filter,
                    size_t limit, struct log_search **ret_search);

/* log_search_next() has looked at some events and found nothing yet. Serve other
 * requests, then call it again. */
constexpr int LOG_SEARCH_AGAIN = -1000;

/* Shows the next event, in the log's order. Returns 1, 0 at the end, LOG_SEARCH_AGAIN, or an error
 * of enum gossip_error: PRUNED if pruning has overtaken the reader. *ret_event is lent until the
 * next call. */
int log_search_next(struct log_search *search, struct gossip_event *ret_event);

void log_search_close(struct log_search *search); /* NULL is allowed. */

#endif
