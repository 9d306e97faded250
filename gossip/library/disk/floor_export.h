/*
 * What a node does before a floor removes events that it was not told to prune: it writes an
 * export, and names the values that the floor may drop wrongly.
 */
#ifndef GOSSIP_FLOOR_EXPORT_H
#define GOSSIP_FLOOR_EXPORT_H

#include "gossip/floors/take.h"

struct floor_export {
    struct gossip_export *archive; /* NULL: none is being written. */
    uint64_t until;                /* The last export has the deliveries up to here. */
    uint64_t events;               /* How many events that export has. */
    bool is_done;       /* The export is complete, or was skipped because the disk is jammed. */
    int refused;        /* The saver's error, when floor_export_work() has returned one. */
    struct query query; /* The next values to look at. Kind 0: there are none. */
};

/* Does a slice of the work. Returns 1 if more is left, and 0 if the floor may be saved. Errors of
 * the saver, of an export and of take.h. */
int floor_export_work(struct gossip *gossip, const struct take *take);

/* Call this when no floor is being taken any more. */
void floor_export_end(struct gossip *gossip);

/* Shows a page of the present values that the floor covers and does not have. Begin with a query of
 * the kind QUERY_PLACES. Its kind is 0 after the last page. INDEXING, DAMAGED, IO, NOMEM. */
typedef int dropped_visit(void *context, const struct place *place);
int floor_export_find_dropped(struct gossip_node *node, const struct take *take,
                              struct query *query, dropped_visit *visit, void *context);

#endif
