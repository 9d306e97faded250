/*
 * Memory for a tool that ends when there is none.
 */
#ifndef GOSSIP_LAB_ALLOCATE_H
#define GOSSIP_LAB_ALLOCATE_H

#include <stddef.h>

#include "cmd/base/text.h"

/* Makes room for count items of size bytes; items may move. *capacity is how many fit. New room is
 * zero. Ends the process if there is no memory. */
void *room_for(void *items, size_t *capacity, size_t count, size_t size);

/* Makes room for one more of items, counts it, and points to it. The arguments are evaluated more
 * than once. */
#define ROOM_ADD(items, count, capacity)                                                           \
    ((items) = room_for(items, &(capacity), (count) + 1, sizeof(*(items))), &(items)[(count)++])

/* From now on the process ends by abort(), so that its exit code is not taken for its own. */
void room_set_library(void);

/* Ends the process, because there is no memory. */
[[noreturn]] void room_give_up(void);

/* calloc() that ends the process when there is no memory. */
void *room_new(size_t size);

/* Copies size bytes, and adds a NUL. Ends the process when there is no memory. */
char *room_copy(const void *data, size_t size);

/* The same for a string; NULL for NULL. */
char *room_string(const char *string);

/* asprintf() that ends the process when there is no memory. */
char *room_print(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* The string of text, lent; never NULL. Ends the process if there was no memory for it. */
const char *room_text(const struct text *text);

#endif
