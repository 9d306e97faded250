/*
 * Option structs that users of the library pass in. A user may have been compiled with an earlier
 * or later version of the library. Each struct starts with its size.
 */
#ifndef GOSSIP_OPTIONS_H
#define GOSSIP_OPTIONS_H

#include <stddef.h>

/* Copies given to ret_options, which has known bytes. Fields that an earlier version did not have
 * become zero, their default. The first version of the struct had least bytes. Returns false if
 * given is shorter than that, or if it sets a field that this version does not know. */
bool options_read(void *ret_options, size_t known, size_t least, const void *given);

/* Copies a result of known bytes to the user's struct, as far as that reaches. Keeps its size. */
void options_write(void *ret_given, const void *result, size_t known);

#endif
