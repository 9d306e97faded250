/*
 * A view works in rounds. It fixes the node's clock, shows each key that an event since the last
 * round has written, and says CURRENT. A view of living writers also fixes who is up (alive.h), and
 * if that has changed, it first walks through its keys. Any other cause of a change is
 * a RESET, and a new listing.
 */
#ifndef GOSSIP_LIBRARY_VIEW_H
#define GOSSIP_LIBRARY_VIEW_H

#include "gossip/gossip.h"
#include "gossip/view.h"

/* The delivery number of the next event that the view will look at. */
uint64_t host_view_unread(const struct gossip_view *view);

/* After a CURRENT, replaces a clock by the events for which gossip_view_has() is true. NOMEM. */
int host_view_clock(const struct gossip_view *view, struct gossip_vclock *ret_clock);

/* Lets a view that is current pass the events of other keys. Returns whether none is left.
 * Otherwise gossip_view_next() has work, or an error. */
bool host_view_skip(struct gossip_view *view);

/* Whether a view of living writers has news although no event has come; and whether its present
 * round shows the values of an author. */
bool host_view_has_other_writers(const struct gossip_view *view);
bool host_view_shows(const struct gossip_view *view, uint32_t author);

/* If a view shows a key at an event, another with the same basis shows the same there, unless its
 * round ends later. */
struct view_spot {
    uint64_t delivery;
    uint64_t end;
    uint64_t basis[3];
};

/* Like reader_skip() and reader_pass_own(). The first fills *ret_spot with SKIPPED_TO_OWN. */
int host_view_peek(struct gossip_view *view, struct view_spot *ret_spot);
void host_view_pass_own(struct gossip_view *view);

/* The spot of the key that was just shown. Returns false within a listing. */
bool host_view_spot(const struct gossip_view *view, struct view_spot *ret_spot);

#endif
