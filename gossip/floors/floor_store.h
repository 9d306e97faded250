/*
 * The floor in the store: its marks, and each author's base. docs/stores.md, "The floor".
 *
 * Only the driver saves here, between two batches. Errors: FULL (nothing has changed), DAMAGED, IO,
 * NOMEM; after the last three the node must be made again.
 */
#ifndef GOSSIP_FLOOR_STORE_H
#define GOSSIP_FLOOR_STORE_H

#include "gossip/values/kept.h"

/* Finds whether the store can have a floor; and loads the marks and the bases, after the authors.
 */
void floor_start(struct gossip_node *node);
int floor_load(struct gossip_node *node);

/* Reads the marks from a space. Only a recovery has them in another than SPACE_MARKS. */
int floor_read_marks(struct gossip_table *table, uint32_t space, struct floor_marks *ret_marks);

/* Reads the base that the store has for an author. base is all zero, or an earlier one. */
int floor_read_base(struct gossip_table *table, const uint8_t id[GOSSIP_ID_SIZE],
                    struct base *base);

/* Gives that base to an author of the node. */
int floor_load_base(struct gossip_node *node, struct author *author);

/* Reads an author's event at the floor, with its context. It is lent from blob. */
int floor_read_author(const struct gossip_node *node, const uint8_t id[GOSSIP_ID_SIZE],
                      struct writer *blob, struct page_author *ret_author);

/* Finds when the first event that was delivered here was written; now, if there was none. */
int floor_began(struct gossip_node *node, uint64_t *ret_wall_ms);

/* What one commit changes. */
struct floor_commit {
    struct floor_marks marks;
    struct kept_changes changes;
    struct batch records;
    size_t anchor_bytes;
    struct gossip_removal *removals;
    size_t removal_count;
    size_t removal_capacity;
    bool is_urgent; /* The values that it keeps may take the room that is held for deletes. */
};

/* Begins a commit that changes the events kept on this side. */
void floor_commit_begin(const struct gossip_node *node, struct kept side,
                        struct floor_commit *commit);
void floor_commit_clear(struct floor_commit *commit);

/* Adds an author's new record and base. last is its event at the floor, with this context; mentions
 * are as for anchor_write(). */
int floor_commit_base(struct gossip_node *node, struct floor_commit *commit,
                      const struct gossip_author_record *record, const struct base *base,
                      const struct gossip_vclock *context, const struct excerpt *last,
                      const uint8_t *mentions);

/* The same for a floor at a stored event. NOT_FOUND as in proving_write(). */
int floor_commit_raise(struct gossip_node *node, struct floor_commit *commit,
                       struct gossip_dot dot);

/* Adds the base and the anchors that an author has, packed. */
int floor_commit_repack(struct gossip_node *node, struct floor_commit *commit,
                        const struct author *author);

/* Adds the removal of an author's events up to this one. */
int floor_commit_remove(struct floor_commit *commit, struct gossip_dot dot);

/* Saves the commit, and gives the node the new marks. */
int floor_commit_save(struct gossip_node *node, struct floor_commit *commit);

/* The same for a commit that removes something. It may use the store's reserve. */
int floor_commit_prune(struct gossip_node *node, struct floor_commit *commit);

/* Gives the node marks that have only passed or measured events. The next commit saves them. */
void floor_note_marks(struct gossip_node *node, const struct floor_marks *marks);

/* Whether the store has the functions for room. The second says what the following saves are for.
 */
bool floor_has_reserve(const struct gossip_node *node);
void floor_need(const struct gossip_node *node, enum gossip_need need);

/* Gives the node the floors of a saved commit that has only raised them. */
int floor_commit_apply(struct gossip_node *node, const struct floor_commit *commit);

/* Makes an author end at its floor, which is right before its cut. Its contested events become
 * leftovers; the last of them has this delivery number. */
int floor_drop_branch(struct gossip_node *node, struct author *author, uint64_t last_delivery);

/* Removes some leftovers: events below the floor or of a dropped branch, and entries of the spare
 * side. A patch there is applied. */
int floor_sweep(struct gossip_node *node);

void floor_check(const struct gossip_node *node, const struct sample *sample);

#endif
