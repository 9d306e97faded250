/*
 * References: earlier states of the node's clock, with the ids of its authors. Long contexts are
 * stored as their difference from one. A reference never changes, and is itself stored as its
 * difference from the one before. docs/stores.md, "Packing".
 *
 * Errors: DAMAGED, NOMEM. A node whose packing has failed must be made again.
 *
 * In the stored forms, numbers without a size are varints.
 *
 *   reference  SipHash of the rest (8 bytes); its index (3 bytes); and for up to 2,048 authors that
 *              differ from the reference before: the number, the seq, and the id of a new author.
 *   name       A reference's index, and the first 4 bytes of its hash.
 *   context    Of a checkpoint or a base: 80 00; the number of entries; a name; the authors, as
 *              pairs of a number of blocks of 32 and the bits of each; and for each seq that
 *              differs, its distance from the last such entry, and the seq.
 *   value      In the spaces 5, 7, 8 and 9: 80 and 16 zero bytes; a name; and a packed item of kind
 *              0, with the reference as its roster (format/roster.h).
 */
#ifndef GOSSIP_REFERENCES_H
#define GOSSIP_REFERENCES_H

#include "gossip/format/roster.h"
#include "gossip/state/batch.h"

struct references {
    const struct authors *authors; /* This and have point into the node. */
    const struct gossip_vclock *have;
    size_t least; /* As PACK_LEAST; 0: nothing is packed. */

    /* The references as they are stored. One that has not been loaded yet is empty. */
    struct writer *items;
    size_t capacity;
    size_t count; /* How many references are in use. */
    size_t saved; /* How many of them are saved as meta records. */

    struct reference_author *named; /* The authors that the references name, by local number. */
    size_t named_count;
    size_t named_capacity;
    struct reference_change *changes;
    size_t change_count;
    size_t change_capacity;
    struct roster roster;
    size_t roster_of; /* The counters in roster are those after this many references. */
};

/* NULL without memory. A recovery reads an old store with all arguments zero. */
struct references *references_create(const struct authors *authors,
                                     const struct gossip_vclock *have, size_t least);
void references_destroy(struct references *references); /* NULL is allowed. */

/* Whether a list of so many authors is to be packed. */
static inline bool references_pack(const struct references *references, uint64_t count)
{
    return references->least != 0 && count >= references->least;
}

/* To load, pass each stored reference to references_offer(), in any order. It returns 1, or 0 if
 * the bytes are no reference. Then references_use() applies them up to the first missing one.
 * Outside a recovery, a missing one is DAMAGED. */
bool references_is_in(const struct gossip_meta_record *meta);
int references_offer(struct references *references, const uint8_t *bytes, size_t size);
int references_use(struct references *references);

/* Adds a reference if there are new authors, or many new counters. coming is a clock that the node
 * is about to reach, or NULL. */
int references_update(struct references *references, const struct gossip_vclock *coming);

/* Packed bytes are unreadable without their references. So add the new references to the same save
 * with the first call, and make the second when it has succeeded. */
[[nodiscard]] int references_save(const struct references *references, struct batch *batch);
void references_note_saved(struct references *references);

/* Appends a packed context to a writer that can grow, or reads one. */
int references_pack_context(struct references *references, const struct gossip_vclock *clock,
                            struct writer *bytes);
int references_unpack_context(const struct references *references, const uint8_t *bytes,
                              size_t size, struct gossip_vclock *clock);

/* Whether a stored context is packed, and how many entries it has. */
bool context_is_packed(const uint8_t *bytes, size_t size);
uint64_t context_count(const uint8_t *bytes, size_t size);

/* Packs an anchor or an excerpt in its place, if that is shorter; and the reverse. */
int references_pack_blob(struct references *references, struct writer *blob);
int references_unpack_blob(struct references *references, struct writer *blob);

/* Reads the newest reference into an empty roster. */
int references_roster(const struct references *references, struct roster *roster);

#endif
