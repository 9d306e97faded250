/*
 * An anchor: an author's event at the floor, with all that a recovery needs to go on from there.
 * The whole floor may depend on one author, so the store has each anchor twice.
 */
#ifndef GOSSIP_ANCHOR_H
#define GOSSIP_ANCHOR_H

#include "gossip/format/page.h"
#include "gossip/state/state.h"

/* All pointers are lent. */
struct anchor {
    uint64_t number; /* Of the author, in this store. */
    /* taken, passed and side are the floor_marks of the commit that wrote the anchor. */
    uint64_t taken;
    uint64_t passed;
    uint64_t side;
    struct wire_bytes certificate; /* May be empty. */
    struct page_author shown;
};

/* Appends an anchor to a writer that can grow. mentions are as in struct page_author; NULL: the
 * author's own, as far as context has them. */
void anchor_write(const struct gossip_node *node, const struct floor_marks *marks,
                  const struct author *author, const struct base *base,
                  const struct gossip_vclock *context, const struct excerpt *last,
                  const uint8_t *mentions, struct writer *blob);

/* Whether the bytes have the form of an anchor. */
bool anchor_read(const uint8_t *bytes, size_t size, struct anchor *ret_anchor);

#endif
