/*
 * A short form for the items of a floor. Each member's context names nearly all authors before it,
 * at their last events, so a floor would grow with the square of its authors. A roster lists these
 * events once, about in the order in which the authors came. An item then names stretches of it.
 *
 * This works on bytes, and knows nothing of what they mean: any item comes back as it was.
 */
#ifndef GOSSIP_ROSTER_H
#define GOSSIP_ROSTER_H

#include "gossip/base/arena.h"
#include "gossip/format/page.h"

constexpr int ROSTER_LEAST = 16; /* With fewer authors nothing is gained. */

struct roster_entry;

/* All zero: empty. */
struct roster {
    struct roster_entry *entries; /* Ascending by id. */
    uint32_t *by_rank;
    size_t count;
    /* Rejects most unknown ids quickly: one bit for each 15-bit prefix of an id. */
    uint8_t filter[4096];
};

void roster_clear(struct roster *roster);

/* Adds one entry to the bytes of a PAGE_ROSTER. */
void roster_write_entry(struct writer *bytes, const uint8_t id[GOSSIP_ID_SIZE], uint64_t seq);

/* Reads these bytes into an empty roster. FORGED, NOMEM. */
int roster_read(const uint8_t *bytes, size_t size, struct roster *roster);

/* Changes the seq of the entry that was written as number rank, from 0. */
void roster_set_seq(struct roster *roster, size_t rank, uint64_t seq);

/* Makes *item a PAGE_PACKED whose bytes are in buffer, if that is shorter. NOMEM. */
int roster_pack(const struct roster *roster, struct page_item *item, struct writer *buffer);

/* The reverse; other items stay as they are. FORGED, NOMEM. */
int roster_unpack(const struct roster *roster, struct page_item *item, struct writer *buffer);

/* Moves an author that was read into arena, packed if there is a roster. It then lacks its
 * mentions, its event's body and that frame's entries. Returns how many bytes it takes. NOMEM. */
int roster_keep_author(const struct roster *roster, struct arena *arena,
                       struct page_author *author);

/* Makes the copy of such an author whole again, lent from buffer. NOMEM. */
int roster_open_author(const struct roster *roster, struct writer *buffer,
                       struct page_author *author);

#endif
