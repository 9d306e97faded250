/*
 * Works out what an own put or delete behind a fork's cut had replaced. Its copy is written now and
 * has seen much more, but must replace the same: those events, and the copies of the earlier events
 * of its branch.
 *
 * A branch may come from a peer and never be stored. So its contexts are computed here, from the
 * cut on.
 */
#ifndef GOSSIP_LINEAGE_H
#define GOSSIP_LINEAGE_H

#include "gossip/format/page.h"
#include "gossip/state/state.h"

/* One branch of a forked author, as far as it was read. */
struct lineage;

enum branch_origin {
    BRANCH_STORED,
    BRANCH_FORGOTTEN, /* Our store has lost this branch, and a peer sends it. */
    BRANCH_PRUNED,    /* A peer has pruned its beginning. We may know the same branch already. */
};

/* Begins after event last of the author, which is stored or at the floor. DAMAGED, IO, NOMEM. */
int lineage_begin(struct gossip_node *node, uint32_t author, uint64_t last,
                  enum branch_origin origin, struct lineage **ret_lineage);

/* For a peer's pruned branch. The first begins with its values below the floor. The second takes
 * the context at that floor, and goes on with the events above. NOMEM. */
int lineage_begin_pruned(struct gossip_node *node, uint32_t author, struct lineage **ret_lineage);
int lineage_reach_floor(struct lineage *lineage, const struct page_author *floor);

/* Ends the caller's use. The lineage is freed when no keyed original uses it either. NULL is
 * allowed. */
void lineage_release(struct lineage *lineage);

/* Says whether the next events are values from below the floor. What these had seen is not known,
 * so their copies replace nothing. */
void lineage_set_pruned(struct lineage *lineage, bool is_pruned);

bool lineage_is_forgotten(const struct lineage *lineage);

uint32_t lineage_author(const struct lineage *lineage);

/* Whether any keyed original uses a lineage that its maker has not released. */
bool lineage_has_originals(const struct lineage *lineage);

/* Notes that a stored branch reaches seq, without advancing to there. NOMEM. */
int lineage_foresee(struct gossip_node *node, const struct lineage *lineage, uint64_t seq);

/* Call this for each event of the branch, in order. NOMEM. */
int lineage_advance(struct gossip_node *node, struct lineage *lineage, uint64_t seq,
                    const uint8_t hash[GOSSIP_HASH_SIZE], const struct frame *frame);

/* A put or delete of a branch: its key, and what it had seen. */
struct keyed_original;

/* Describes the event that lineage_advance() got last; it must have a key. NULL without memory. */
struct keyed_original *keyed_original_create(struct lineage *lineage, const struct frame *frame);
void keyed_original_destroy(struct keyed_original *original); /* NULL is allowed. */

/* The memory that keyed_original_create() would take now. */
size_t keyed_original_size(const struct lineage *lineage);

const char *keyed_original_key(const struct keyed_original *original);

/* Call this if the last event of lineage is an original that waits already. Returns whether lineage
 * knows what that event had seen, and original does not. */
bool keyed_original_knows_less(const struct keyed_original *original,
                               const struct lineage *lineage);

/* Call this if the last event of lineage has a copy already. If that event had replaced original, a
 * copy of original would now be the newer write and bring the old value back. So that copy is
 * marked to be written without its key. */
void keyed_original_note_later(struct keyed_original *original, const struct lineage *lineage,
                               const struct frame *frame);

/* Whether events that the original had seen are missing here. A copy that is written now could not
 * replace them, and they would become conflicts. */
bool keyed_original_lacks_past(const struct gossip_node *node,
                               const struct keyed_original *original);

/* Decides whether the copy of a put or delete can keep its key. If so, finds the values that the
 * copy must not replace (its field beside). Returns an enum gossip_reissued. INDEXING, DAMAGED, IO,
 * NOMEM. */
int keyed_original_judge(struct gossip_node *node, struct keyed_original *original,
                         struct beside *ret_beside);

#endif
