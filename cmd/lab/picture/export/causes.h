/*
 * The causal order of a picture's events, as a graph without edges that follow from others.
 *
 * Clocks may count events that are pruned, filtered out or cut; an edge then starts at the last one
 * that is here. After a fork a clock can mean two events; it means the one that its writer was
 * shown.
 */
#ifndef CMD_PICTURE_EXPORT_CAUSES_H
#define CMD_PICTURE_EXPORT_CAUSES_H

#include "cmd/lab/picture/picture.h"

struct caused {
    uint32_t branch;    /* An author has one branch, and one more for each fork. */
    struct counts past; /* How many events of each branch: the event and all before it. */
    size_t first, end;  /* Its part of causes.direct. */
    bool has_twin;      /* Another event has the same dot. */
};

struct causes {
    struct caused *events; /* As in the picture. */
    size_t event_count;
    uint32_t *direct; /* Events. A cause has a smaller number than its effect. */
    size_t direct_count, direct_capacity;
};

void causes_find(const struct picture *picture, struct causes *ret_causes);
void causes_clear(struct causes *causes);

#endif
