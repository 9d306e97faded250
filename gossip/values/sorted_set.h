/*
 * A sorted set of short byte strings in the store's table: a log-structured merge
 * tree (O'Neil and others, 1996) with tiers. New items gather in memory and are saved as one
 * segment. Eight segments of a level are merged into one of the next level, a slice at a time.
 *
 * With a row for each item, items in random order would make each commit write a page for each.
 */
#ifndef GOSSIP_SORTED_SET_H
#define GOSSIP_SORTED_SET_H

#include "gossip/values/segment.h"

struct sorted_set;

/* Opens the set in table, which is lent until the close. DAMAGED, IO, NOMEM. */
int sorted_set_open(struct gossip_table *table, struct sorted_set **ret_set);

/* Items that were not flushed are lost. NULL is allowed. */
void sorted_set_close(struct sorted_set *set);

/* Adds a new item, in memory. It is shorter than ITEM_MAX, not empty, and less than item_end.
 * NOMEM. */
int sorted_set_add(struct sorted_set *set, const struct item *item);

/* Finds the first item that is not less than from, which is not empty. Returns 1, or 0 if there is
 * none. DAMAGED, IO, NOMEM. */
int sorted_set_seek(struct sorted_set *set, const struct item *from, struct item *ret_item);

/* The same among the items that have from's bytes up to its first zero byte, which it must have.
 * This usually reads one block, however many segments there are. */
int sorted_set_find(struct sorted_set *set, const struct item *from, struct item *ret_item);

/* The number that was given with the last flush; 0 before the first. */
uint64_t sorted_set_mark(const struct sorted_set *set);

/* Whether a flush is possible now. If not, there are too many segments: compact first. */
bool sorted_set_may_flush(const struct sorted_set *set);

/* Saves the items in memory, together with mark, in one commit. FULL, DAMAGED, IO, NOMEM. */
[[nodiscard]] int sorted_set_flush(struct sorted_set *set, uint64_t mark);

/* Lets compaction remove the items that were flushed with this mark or a lesser one. They go in
 * whole segments, so some stay for a while. */
void sorted_set_expire(struct sorted_set *set, uint64_t mark);

/* Whether segments are to be merged or removed. */
bool sorted_set_needs_compaction(const struct sorted_set *set);

/* Does a slice of that work, for about limit items, in one commit. Errors as for a flush. */
int sorted_set_compact(struct sorted_set *set, size_t limit);

#endif
