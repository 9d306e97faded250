/*
 * Which members are up, for the views that leave out the values of the others.
 *
 * presence.h says who is heard. A view must not flicker, and must not sound better than the facts,
 * so these rules come on top:
 *
 *   1. A member that we have lost stays up until the witnesses' verdict.
 *   2. The word of others counts only until ten periods after we have lost them.
 *   3. A member that is back stays down until we are in step with it, for at most two periods. It
 *      may have deleted its values meanwhile.
 *   4. A node that has just started gives no answer until it has heard all members, for at most ten
 *      periods. One that was rebuilt (rebuild.h) keeps its last answer for as long.
 *
 * All this runs only while such a view is open, and it sends nothing.
 */
#ifndef GOSSIP_READS_ALIVE_H
#define GOSSIP_READS_ALIVE_H

#include "gossip/gossip.h"

/* All zero at first. */
struct alive {
    size_t views;
    uint64_t opened_ms;           /* When the first of them was opened. */
    bool is_settled;              /* There is an answer: see rule 4. */
    uint64_t digest;              /* Of the members that are up. */
    uint64_t due_ms;              /* When to review them although nothing has happened. */
    struct alive_member *members; /* By the peer's number. */
    size_t capacity;
};

/* The members that were up at one moment. All zero: none. */
struct writers {
    uint64_t *keys; /* The first bytes of each, ascending. */
    size_t count;
    uint64_t digest;
};

/* Each such view calls the first once, and the second at its end. */
void alive_open(struct gossip *gossip);
void alive_close(struct gossip *gossip);

/* Call this after each run. NOMEM. */
int alive_review(struct gossip *gossip);
uint64_t alive_deadline_ms(const struct gossip *gossip);

/* Right after a review that has settled: sets writers to the members that are up. NOMEM. */
int alive_list(const struct gossip *gossip, struct writers *writers);

bool writers_have(const struct writers *writers, const uint8_t key[GOSSIP_KEY_SIZE]);
void writers_clear(struct writers *writers);

#endif
