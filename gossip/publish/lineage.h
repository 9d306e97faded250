/*
 * What an own put or delete behind a fork had replaced. Its copy has the clock of now, and must
 * replace no more and no less: the same events, and the copies of those in its own branch.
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
    BRANCH_FORGOTTEN, /* It comes from a peer. */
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

/* original is the last event of lineage. Returns whether only lineage knows its context. */
bool keyed_original_knows_less(const struct keyed_original *original,
                               const struct lineage *lineage);

/* Call this if the event that lineage_advance() got last has its copy already. If that event has
 * replaced original, the copy of original gets no key: it would come too late to be replaced. */
void keyed_original_note_later(struct keyed_original *original, const struct lineage *lineage,
                               const struct frame *frame);

/* Whether events that it had seen are missing here. A copy that is written now leaves them as
 * siblings. */
bool keyed_original_lacks_past(const struct gossip_node *node,
                               const struct keyed_original *original);

/* Decides whether a copy that is written now has the key, and finds its field beside if so. Returns
 * an enum gossip_reissued. INDEXING, DAMAGED, IO, NOMEM. */
int keyed_original_judge(struct gossip_node *node, struct keyed_original *original,
                         struct beside *ret_beside);

#endif
