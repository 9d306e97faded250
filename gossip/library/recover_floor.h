/*
 * Recovers the floor of a damaged store. Its entries come in no order and may not fit into memory,
 * so they wait in spare spaces of the new store's table. Then the new node takes what can be
 * verified, as it takes the floor of a peer.
 *
 * Errors: FULL, IO, DAMAGED, NOMEM; PRUNED if the new store cannot have a floor.
 */
#ifndef GOSSIP_RECOVER_FLOOR_H
#define GOSSIP_RECOVER_FLOOR_H

#include "gossip/floors/anchor.h"
#include "gossip/format/salvaged.h"
#include "gossip/library/floor_install.h"

/* Set the first two, and leave the rest zero. */
struct left_floor {
    struct gossip *gossip;
    struct gossip_floor_recovery *report;
    bool has_entries;
    struct table_changes waiting; /* Not saved yet. */
    struct arena arena;
    struct references *references; /* The references of the old store; NULL: it has none. */
    struct roster roster;          /* Used to keep the anchors packed in memory. */
    struct writer opened;
    struct anchor *anchors; /* Ascending by id. After left_floor_take(), only verified ones. */
    size_t count;
    size_t capacity;
    struct floor_marks marks;
    bool has_marks; /* The old marks were readable. Otherwise marks comes from the newest anchor. */
    bool is_mixed;  /* The marks are older than an anchor, so any other row may be outdated too. */
    bool has_pieces; /* The space PIECES has been filled, from which lost links are rebuilt. */
};

int left_floor_add(struct left_floor *floor, enum salvaged_kind kind,
                   const struct gossip_entry *entry);

/* Adds bytes that may be a reference. */
int left_floor_offer(struct left_floor *floor, const uint8_t *bytes, size_t size);

/* The whole author of an anchor, lent until the next call. */
int left_floor_open(struct left_floor *floor, const struct anchor *anchor,
                    struct page_author *ret_author);

/* Adds the entries of report->table, if there is one. */
int left_floor_scan(struct left_floor *floor);

/* Finds the anchors and the marks, after the last entry. */
int left_floor_read(struct left_floor *floor);

/* Gives the floor to the node, which must have the signed records. The node is made again.
 * expected: how many of the old store's authors say that they have a floor. */
int left_floor_take(struct left_floor *floor, size_t expected);

void left_floor_clear(struct left_floor *floor);

#endif
