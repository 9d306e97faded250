/*
 * The displayed order (order.c) from its end: the newest events come first. The effort grows with
 * the number of events that are read, not with the log.
 */
#ifndef GOSSIP_LOG_TAIL_H
#define GOSSIP_LOG_TAIL_H

#include "gossip/gossip.h"

struct log_tail;

/* Which events are requested. Its pointers must stay valid until log_tail_close(). */
struct log_tail_bounds {
    /* Only events that this clock covers; NULL: all. It must be the clock of an event or of
     * everything here, or the part of such a clock for some authors. */
    const struct gossip_vclock *ends;
    const struct gossip_vclock *starts; /* Only events that this clock does not cover; NULL: all. */
    uint64_t since_ms;                  /* Only events with this stamp (hlc) or a later one. */
    struct gossip_dot after;            /* Only events that have seen this one; seq 0: all. */
};

/* Opens the events of kind that are here now. The caller must close *ret_log before the gossip
 * is destroyed. NOMEM. */
int log_tail_open(struct gossip *gossip, enum gossip_log_kind kind,
                  const struct log_tail_bounds *bounds, struct log_tail **ret_log);

/* Shows the next event, in the reverse order of gossip_log_next(). Returns 1, or 0 at the end. Hash
 * and payload are left out; the clock is lent until the next call. Events that were pruned
 * meanwhile are left out. IO, DAMAGED, NOMEM. */
int log_tail_next(struct log_tail *log, struct gossip_event *ret_event);

void log_tail_close(struct log_tail *log); /* NULL is allowed. */

#endif
