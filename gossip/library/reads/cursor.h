/*
 * How far a reader has come with each author. Programs keep it as text. `gossip watch` and
 * gossip_event_pop() keep one for their reader.
 *
 * Calls that read the store can return IO, DAMAGED and NOMEM. They leave shown events valid.
 */
#ifndef GOSSIP_CURSOR_H
#define GOSSIP_CURSOR_H

#include "gossip/library/reads/reader_steps.h"

/* All zero: the reader has passed nothing. */
struct cursor {
    struct token_entry *passed; /* By author number: the last event passed; seq 0: none. */
    size_t count;
    size_t capacity;
    struct token unknown; /* What its cursor covers of authors that the node has yet to meet. */
};

void cursor_clear(struct cursor *cursor);

/* Reserves memory for all authors that the node knows. Call it before cursor_pass(). NOMEM. */
int cursor_reserve(struct cursor *cursor, const struct gossip *gossip);

bool cursor_has_passed(const struct cursor *cursor, struct gossip_dot dot);

/* Notes that the reader has passed event, unless it has passed a later one of that author. */
void cursor_pass(struct cursor *cursor, const struct gossip_event *event);

/* A cursor may cover events that arrive only later. If such an event turns out to have another hash
 * than the cursor says, the cursor meant another branch. This then forgets how far the reader has
 * come with that author, and returns true: read from the first event again. */
bool cursor_refute(struct cursor *cursor, const struct gossip_event *event);

/* Passes all events up to a delivery number. */
int cursor_pass_until(struct cursor *cursor, struct gossip *gossip, uint64_t delivery);

/* Passes all events but those of the authors under which the node has written since its start. */
int cursor_pass_others(struct cursor *cursor, struct gossip *gossip);

/* cursor_pass_until() for a reader that has passed the floor and all events up to after. What it
 * has passed beyond stays passed. */
int cursor_pass_between(struct cursor *cursor, struct gossip *gossip, uint64_t after,
                        uint64_t delivery);

/* Passes the events of a cursor, also those that are still to come. Reports each entry that does
 * not fit. If it may mean other events than the node's, passes none of that author's: better twice
 * than never. A short cursor becomes its long form, if that can be found. */
int cursor_resume(struct cursor *cursor, struct gossip *gossip, struct token *token,
                  misfit_report *report, void *context);

/* Passes the events below the floor, and reports each author of which the reader has missed some.
 */
int cursor_pass_floor(struct cursor *cursor, const struct gossip *gossip, misfit_report *report,
                      void *context);

/* Moves the reader of gossip_event_pop() past events that were pruned. Pushes a notice if it had
 * not read them all. */
int cursor_follow_floor(struct gossip *gossip);

/* Finds the delivery number just before the first event that the reader has not passed. */
int cursor_find_start(struct cursor *cursor, struct gossip *gossip, misfit_report *report,
                      void *context, uint64_t *ret_after);

/* The last event of an author below the floor that counts. */
struct author;
struct token_entry cursor_floor_of(const struct author *author);

/* cursor_write_text() writes the cursor into buffer and returns it. buffer must come from malloc(),
 * with the size that cursor_text_capacity() gives. */
size_t cursor_text_capacity(const struct cursor *cursor, size_t authors);
char *cursor_write_text(const struct cursor *cursor, const struct gossip *gossip, void *buffer);

/* Returns the cursor, the caller's to free; NULL without memory. */
char *cursor_to_text(const struct cursor *cursor, const struct gossip *gossip);

/* The same for all that the node holds, without what it has written after the delivery asked_at.
 * IO, DAMAGED, NOMEM. */
int host_cursor_now(struct gossip *gossip, uint64_t asked_at, char **ret_cursor);

#endif
