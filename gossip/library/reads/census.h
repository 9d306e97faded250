/*
 * Counts the keys and the conflicts, and remembers which keys are in conflict.
 *
 * The first pass reads all keys. A later one reads the events since the last, and each of their
 * keys as it was and as it is. So a write does nothing for the census. All keys are read again
 * after a cut or a peer's floor, when those events or the old values are pruned, and when that is
 * less work.
 */
#ifndef GOSSIP_CENSUS_H
#define GOSSIP_CENSUS_H

#include "gossip/gossip.h"

struct census;

struct census_count {
    uint64_t keys;      /* That have a value. */
    uint64_t conflicts; /* That have several. */
    uint64_t began_ms;  /* When its pass began, by the node's clock. */
    uint64_t delivery;  /* The last one then. */
};

void census_destroy(struct census *census); /* NULL is allowed. */

/* Counts on, for about a millisecond. Returns 1 if the pass goes on, and 0 if it has ended or none
 * is needed. INDEXING (try again later), and the errors of gossip_values_open(), after which there
 * is no count. */
int census_work(struct gossip *gossip);

/* Whether a sample of the stored events has so many deletes that listings would be slow before the
 * first pass, which notes the deleted keys (values/deleted.h). */
bool census_meets_deletes(struct gossip *gossip);

/* That of the last pass that has ended; NULL if there is none. */
const struct census_count *census_last(const struct gossip *gossip);

/* Whether that count is still right, and how long ago its pass began. */
bool census_is_current(const struct gossip *gossip);
uint64_t census_age_ms(struct gossip *gossip);

/* Whether the next pass has less to do than one over all keys. */
bool census_is_near(const struct gossip *gossip);

/* Whether census_next_conflict() knows all conflicts as of this delivery, or of a later one. */
bool census_has_conflicts(const struct gossip *gossip, uint64_t delivery);

/* The first key that is not less than from, or with is_after greater, and may be in conflict, also
 * with a delete. NULL if there is none. It is lent until the next work. */
const char *census_next_conflict(const struct gossip *gossip, const char *from, bool is_after);

#endif
