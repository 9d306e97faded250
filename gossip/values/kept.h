/*
 * The events that are kept below the floor, as excerpts in the store's table: the values as of the
 * floor, and the copies after forks or their lists, so that nobody writes them once more.
 *
 * Up to 64 events share the links to one seal. These are stored once, with a count of their users.
 *
 * A floor that is taken gathers on the spare side: whole, or as a patch. A patch has the new events
 * with their links, and a tombstone at the place of each event that goes.
 *
 * Errors: DAMAGED, IO, NOMEM.
 */
#ifndef GOSSIP_KEPT_H
#define GOSSIP_KEPT_H

#include "gossip/format/page.h"
#include "gossip/state/state.h"
#include "gossip/values/blobs.h"

/* Shared links are stored under an author's id and a seal. */
constexpr int LINKS_KEY_SIZE = GOSSIP_ID_SIZE + GOSSIP_SIGNATURE_SIZE;

/* The bytes that an excerpt and its place add to an event, about. */
constexpr int WEIGHT_OF_PROOF = 250;

/* The table has two "sides" for kept events: one in use, and a spare on which a new floor is
 * gathered. This names one of them. */
struct kept {
    struct gossip_table *table;
    uint32_t side;
    struct references *references;
};

/* The side that is in use, and the other one. */
struct kept kept_of(const struct gossip_node *node);
struct kept kept_spare(const struct gossip_node *node);

/* The events of the floor that is being taken. */
struct kept kept_taken(const struct gossip_node *node);

/* A kept event that was read. All zero: before the first. */
struct kept_event {
    struct place place;
    struct excerpt excerpt;
    struct writer bytes;
    struct writer links;
};

void kept_event_clear(struct kept_event *event);

/* Moves place to the next one that is kept. Returns 1, or 0 at the end. */
int kept_next_place(struct kept kept, struct place *place);

/* Shows all places in order, much faster than kept_next_place() does. visit returns 0 or an error,
 * and must not use the store. */
typedef int kept_place_visit(void *context, const struct place *place);
int kept_visit_places(struct kept kept, kept_place_visit *visit, void *context);

/* Whether an event is kept at this place: 1 or 0. */
int kept_has(struct kept kept, const struct place *place);

/* Reads the event at event->place, without its links. Returns 1, or 0 if there is none. */
int kept_get(struct kept kept, struct kept_event *event);

/* Reads the next event of key, without its links; of any key if that is NULL. Returns 1, or 0 at
 * the end. */
int kept_next(struct kept kept, const char *key, struct kept_event *event);

/* Reads the links of an event that was read. */
int kept_get_links(struct kept kept, struct kept_event *event);

/* Whether an excerpt uses shared links, and the key under which these are stored. */
bool kept_shares_links(const struct excerpt *excerpt);
void kept_name_links(const struct excerpt *excerpt, uint8_t ret_key[LINKS_KEY_SIZE]);

/* Finds the first key of shared links, or moves key to the next. Returns 1, or 0 at the end. The
 * side must have no patch. */
int kept_next_links(struct kept kept, bool is_first, uint8_t key[LINKS_KEY_SIZE]);

/* A hash of a place. The sum of these tells a recovery whether it has found the right rows. */
uint64_t kept_summand(const struct place *place);

struct shared_links;

/* Changes of one side, to be saved together. Set kept, and leave the rest zero. */
struct kept_changes {
    struct kept kept;
    struct table_changes table;
    int64_t growth; /* By how much the number of kept events changes. */
    uint64_t sum;   /* The growth of floor_marks.sum. */
    int64_t bytes;  /* That of the sizes of their fields. */
    struct shared_links *links;
    size_t link_count;
    size_t link_capacity;
};

/* Add an event that is not kept yet, with its links; or remove one that was read. Each place
 * changes at most once. */
int kept_add(struct kept_changes *changes, const struct place *place,
             const struct excerpt *excerpt);
int kept_remove(struct kept_changes *changes, const struct kept_event *event);

/* kept_add() in two parts: an event without its links, and later the links of so many such events.
 * For the second, the excerpt is the one that is farthest from the seal. */
int kept_add_bare(struct kept_changes *changes, const struct place *place,
                  const struct excerpt *excerpt);
int kept_add_links(struct kept_changes *changes, const struct excerpt *excerpt, uint8_t users);

/* Adds a tombstone to a patch. */
int kept_add_tombstone(struct kept_changes *changes, const struct place *place);

/* Moves a part of the patch to the side of changes. Returns 1, or 0 if the patch was empty. */
int kept_apply_patch(struct kept_changes *changes);

/* Stores an event that was read once more, in packed form, if it names many authors. The event's
 * bytes are invalid afterwards. */
int kept_repack(struct kept_changes *changes, struct kept_event *event);

/* Completes changes->table. */
int kept_finish(struct kept_changes *changes);

/* Empties changes for the next ones of the same side. */
void kept_changes_clear(struct kept_changes *changes);

#endif
