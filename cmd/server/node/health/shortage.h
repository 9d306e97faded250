/*
 * Why a node is short of room, and what helps. Each advice fits the volume and the store: it names
 * no limit that the volume cannot hold, and no `prune` that would free nothing.
 */
#ifndef CMD_ANSWERS_SHORTAGE_H
#define CMD_ANSWERS_SHORTAGE_H

#include "cmd/server/node/health/causes.h"

/* Why a node that is read-only writes nothing, and what helps. The texts are constants. */
struct shown_full {
    const char *cause;
    const char *refusal; /* The cause, and that an event was not written. */
    const char *remedy;
};

struct shown_full shortage_explain(const struct subject *subject);

/* As in causes.h: one problem and two warnings. */
explainer cause_of_read_only, cause_of_low_disk, cause_of_limit;

/* Whether a volume is short of room for a store, whose limit is 0 if it has none. */
bool cause_is_disk_low(struct shown_volume volume, const struct gossip_room *room);

#endif
