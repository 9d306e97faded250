/*
 * The floor in the store: its marks (struct floor_marks), and each author's "base", which is the
 * state of its chain at the floor. docs/stores.md, "The floor".
 *
 * Only the loop around the node saves here, between two batches. Errors: FULL (nothing has
 * changed), DAMAGED, IO, NOMEM; after the last three the node must be made again.
 *
 * These are the floor's entries in the table, by the spaces of values/segment.h. Numbers without a
 * size are varints, and long values are cut into chunks (values/blobs.h).
 *
 *   3       "floor": the marks, in the order of their struct. Those that 0.2.0 does not write count
 *           as 0.
 *   4       An author's id: its base. That is the hash, the hash of mentions, the seq, the bytes
 *           since the last required seal, 1 for a first epoch, and the full context.
 *   5, 7    An author's id: its anchor (anchor.h). That is the author's number; the marks taken,
 *           passed and side at that time; the size and bytes of its certificate; and its item of a
 *           page.
 *   6       A member's id: the state of both nodes when they last compared values, as three numbers
 *           of 8 bytes.
 *   8, 9    A value's key, a zero byte, the author's id and the seq (8 bytes): its excerpt. Copies
 *           and their lists have the empty key. In a patch, one zero byte stands for a value that
 *           is to go.
 *   10, 11  An author's id and a seal: one byte that counts the excerpts with this seal, and the
 *           links that they share.
 *   12      "arrivals": up to 40 pairs of a delivery number and the time by which it had arrived,
 *           with 8 bytes each.
 *   13      A zero byte: the node's running time, and how far it has looked for values that expire.
 *           A running time, an author's number and a seq: three bytes from the hash of a value that
 *           is to be checked at that time.
 *   20      An index (4 bytes): the second copy of a reference (state/references.h).
 *   32-63   The old store's entries, during a recovery.
 *
 * To drop the branch of a fork, one commit lowers have to the floor, and the events then go in
 * slices.
 */
#ifndef GOSSIP_FLOOR_STORE_H
#define GOSSIP_FLOOR_STORE_H

#include "gossip/values/kept.h"

/* At a start: the first finds out whether the store can have a floor. The second loads the marks
 * and the bases; call it after the authors are loaded. */
void floor_start(struct gossip_node *node);
int floor_load(struct gossip_node *node);

/* Reads the marks from a space of the table. That is SPACE_MARKS, except during a recovery. */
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
    /* The commit may also use the room in the store that is held back for deletes, and exceed
     * space.soft_limit. */
    bool is_urgent;
};

/* Begins a commit that changes the events kept on this side. */
void floor_commit_begin(const struct gossip_node *node, struct kept side,
                        struct floor_commit *commit);
void floor_commit_clear(struct floor_commit *commit);

/* Adds an author's new record and base. last is its event at the floor, with this context; mentions
 * are as for anchor_write(). */
[[nodiscard]] int floor_commit_base(struct gossip_node *node, struct floor_commit *commit,
                                    const struct gossip_author_record *record,
                                    const struct base *base, const struct gossip_vclock *context,
                                    const struct excerpt *last, const uint8_t *mentions);

/* The same for a floor at a stored event. NOT_FOUND as in proving_write(). */
[[nodiscard]] int floor_commit_raise(struct gossip_node *node, struct floor_commit *commit,
                                     struct gossip_dot dot);

/* Adds an author's existing base and anchors to the commit again, in packed form. */
[[nodiscard]] int floor_commit_repack(struct gossip_node *node, struct floor_commit *commit,
                                      const struct author *author);

/* Adds the removal of an author's events up to this one. */
[[nodiscard]] int floor_commit_remove(struct floor_commit *commit, struct gossip_dot dot);

/* Saves the commit, and gives the node the new marks. */
[[nodiscard]] int floor_commit_save(struct gossip_node *node, struct floor_commit *commit);

/* The same for a commit that removes something. It may use the store's reserve. */
[[nodiscard]] int floor_commit_prune(struct gossip_node *node, struct floor_commit *commit);

/* Updates the marks in memory after a step that has only skipped or measured events, and removed
 * none. The next commit saves them. */
void floor_note_marks(struct gossip_node *node, const struct floor_marks *marks);

/* The first returns whether the store holds room back for a full disk. The second tells the store
 * what the next saves are for, which decides how much of that room they may use. */
bool floor_has_reserve(const struct gossip_node *node);
void floor_need(const struct gossip_node *node, enum gossip_need need);

/* The store's limit during the saves that may exceed space.soft_limit. */
constexpr uint64_t FLOOR_LIFTED_LIMIT = UINT64_MAX / 2;

/* After a commit that has only pruned is saved, updates the authors' floors in memory. */
[[nodiscard]] int floor_commit_apply(struct gossip_node *node, const struct floor_commit *commit);

/* Drops the branch behind an author's cut, once its floor stands right before that cut.
 * floor_sweep() later deletes the events. last_delivery is that of the last of them. */
int floor_drop_branch(struct gossip_node *node, struct author *author, uint64_t last_delivery);

/* Removes some leftovers: events below the floor or of a dropped branch, and entries of the spare
 * side. A patch there is applied. */
int floor_sweep(struct gossip_node *node);

/* Returns a delivery number that the same events follow as follow after. It lies past the leftovers
 * of a compaction, which events_follow() would read one by one. */
uint64_t floor_skip_leftovers(const struct gossip_node *node, uint64_t after);

void floor_check(const struct gossip_node *node, const struct sample *sample);

#endif
