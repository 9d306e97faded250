/*
 * Finds the puts and deletes under a prefix by the index of keys, in the displayed order (order.c).
 * It goes through their items in the index, but reads only events that may be shown.
 */
#ifndef GOSSIP_KEY_LOG_H
#define GOSSIP_KEY_LOG_H

#include "gossip/gossip.h"

struct key_log;

/* Opens a search among the events that count now, which gives up if it finds more than count_max.
 * Unless last is 0, the caller takes only so many. It closes *ret_log before the gossip is
 * destroyed. NOMEM. */
int key_log_open(struct gossip *gossip, const char *prefix, size_t last, size_t count_max,
                 struct key_log **ret_log);

enum key_log_state {
    KEY_LOG_SEARCHING,
    KEY_LOG_FOUND,
    KEY_LOG_GIVEN_UP, /* The caller must read the log itself. */
    KEY_LOG_TOO_MANY, /* The same, because of count_max. */
};

/* Takes up to so many small steps. Returns an enum key_log_state. IO, DAMAGED, NOMEM. */
int key_log_search(struct key_log *log, unsigned steps);

/* After KEY_LOG_FOUND: as log_tail_next(). */
int key_log_next(struct key_log *log, struct gossip_event *ret_event);

void key_log_close(struct key_log *log); /* NULL is allowed. */

#endif
