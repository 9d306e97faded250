/*
 * Writes the pages that show this node's floor and its values to others.
 */
#ifndef GOSSIP_GIVE_H
#define GOSSIP_GIVE_H

#include "gossip/format/page.h"
#include "gossip/format/roster.h"
#include "gossip/state/state.h"

/* Writes the page that a query names to an empty writer that can grow. A whole floor begins with
 * QUERY_AUTHORS before the first place. NOT_FOUND (this node has no floor, or no values), INDEXING,
 * DAMAGED, IO, NOMEM. */
int give_page(struct gossip_node *node, const struct query *query, struct writer *page);

/* Returns 1 if our values after a place, up to last_key, have the hash of a peer's PAGE_LIST_HASH.
 * Returns 0 if they differ, or if we cannot list them now. Without last_key, the list goes to the
 * end. DAMAGED, IO, NOMEM. */
int give_has_list(struct gossip_node *node, struct place after, const char *last_key,
                  const uint8_t hash[GOSSIP_HASH_SIZE]);

/* The only page for a member that has left: the last event of this author, which says so. Errors as
 * of give_page(). */
int give_departure(struct gossip_node *node, uint32_t author, struct writer *page);

/* Writes the bytes of the floor's PAGE_ROSTER, and reads them into an empty roster. With too few
 * authors both stay empty. NOMEM. */
int give_roster(const struct gossip_node *node, struct writer *bytes, struct roster *roster);

/* As give_page(), for a query of the floor with is_packed. One such page holds several plain ones;
 * *ret_read is their size. */
int give_packed_page(struct gossip_node *node, const struct query *query, struct writer *page,
                     size_t *ret_read);

#endif
