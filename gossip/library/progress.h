/*
 * How far a reader has come with each author. A cursor is this as text. `gossip watch` and
 * gossip_event_pop() keep one for their reader.
 *
 * Calls that read the store can return IO, DAMAGED and NOMEM. They leave shown events valid.
 */
#ifndef GOSSIP_PROGRESS_H
#define GOSSIP_PROGRESS_H

#include "gossip/library/host.h"

/* All zero: the reader has passed nothing. */
struct progress {
    struct token_entry *passed; /* By author number: the last event passed; seq 0: none. */
    size_t count;
    size_t capacity;
    struct token unknown; /* What its cursor covers of authors that the node has yet to meet. */
};

void progress_clear(struct progress *progress);

/* Makes room for all authors that the node knows. Call it before progress_pass(). NOMEM. */
int progress_reserve(struct progress *progress, const struct gossip *gossip);

bool progress_has_passed(const struct progress *progress, struct gossip_dot dot);

/* Notes that the reader has passed event, unless it has passed a later one of that author. */
void progress_pass(struct progress *progress, const struct gossip_event *event);

/* A cursor may cover events that arrive only later. If such an event turns out to have another hash
 * than the cursor says, the cursor meant another branch. This then forgets the reader's progress
 * with that author, and returns true: read from the first event again. */
bool progress_refute(struct progress *progress, const struct gossip_event *event);

/* Passes all events up to a delivery number. */
int progress_pass_until(struct progress *progress, struct gossip *gossip, uint64_t delivery);

/* The same for a reader that has passed the floor and all events up to after. What it has passed
 * beyond stays passed. */
int progress_pass_between(struct progress *progress, struct gossip *gossip, uint64_t after,
                          uint64_t delivery);

/* Passes the events of a cursor, also those that are still to come. Reports each entry that does
 * not fit. If it may mean other events than the node's, passes none of that author's: better twice
 * than never. A short cursor becomes its long form, if that can be found. */
int progress_resume(struct progress *progress, struct gossip *gossip, struct token *cursor,
                    progress_report *report, void *context);

/* Passes the events below the floor, and reports each author of which the reader has missed some.
 */
int progress_pass_floor(struct progress *progress, const struct gossip *gossip,
                        progress_report *report, void *context);

/* Moves the reader of gossip_event_pop() past events that were pruned. Pushes a notice if it had
 * not read them all. */
int progress_follow_floor(struct gossip *gossip);

/* Finds the delivery number just before the first event that the reader has not passed. */
int progress_find_start(struct progress *progress, struct gossip *gossip, progress_report *report,
                        void *context, uint64_t *ret_after);

/* The last event of an author below the floor that counts. */
struct author;
struct token_entry progress_floor_of(const struct author *author);

/* progress_write_cursor() writes the cursor into room and returns it. room must come from malloc(),
 * with the size that progress_cursor_room() gives. */
size_t progress_cursor_room(const struct progress *progress, size_t authors);
char *progress_write_cursor(const struct progress *progress, const struct gossip *gossip,
                            void *room);

/* Returns the cursor, the caller's to free; NULL without memory. */
char *progress_cursor(const struct progress *progress, const struct gossip *gossip);

#endif
