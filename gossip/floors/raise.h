/*
 * Raises the floor over the oldest events, and keeps the values as of the new floor. Those that
 * only events above the floor replace stay too: a cut may take these events away.
 *
 * Errors as in floor_store.h.
 */
#ifndef GOSSIP_RAISE_H
#define GOSSIP_RAISE_H

#include "gossip/floors/floor_store.h"

struct raised_put;

/* One slice. */
struct raise {
    struct floor_commit commit;
    struct gossip_vclock floors; /* Those that rise. */
    struct raised_put *puts;     /* What is to be kept, or no longer. */
    size_t count;
    size_t capacity;
    struct gossip_vclock sealed; /* The seals that its excerpts may lead to. */
    size_t values_max;           /* 0: the default. */
    bool is_thinning;            /* It keeps only present values. */
    size_t read_size;            /* What it reads beside its own events, about. */
};

void raise_begin(const struct gossip_node *node, struct raise *raise);
void raise_clear(struct raise *raise);

/* Adds the next event of an author, after its causes. */
int raise_over(struct gossip_node *node, struct raise *raise,
               const struct gossip_event_record *event, const struct frame *frame);

/* Whether the slice has enough work, and should take no further event. */
bool raise_is_full(const struct raise *raise);

/* Saves it. NOT_FOUND as in proving_write(). */
int raise_save(struct gossip_node *node, struct raise *raise);

/* Removes some copies that came with a floor or from an earlier version, and that a list names.
 * Returns 0 once there is no such work. */
int raise_apply_lists(struct gossip_node *node);

/* For a store without room: removes some contested values that nobody needs (spent.h); and if
 * asked, those of deleted keys, before the floor has reached their deletes. Goes on after *place.
 * Returns 1 if more are left to look at. */
int raise_drop_kept(struct gossip_node *node, bool drops_deleted, struct place *place);

#endif
