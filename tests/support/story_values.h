/*
 * For stories about one key: its puts, deletes and values.
 */
#ifndef TESTS_STORY_VALUES_H
#define TESTS_STORY_VALUES_H

#include "tests/support/story.h"

#define STORY_KEY "key"

/* A put of text; with NULL, a delete. context may be NULL. Both are lent. */
struct gossip_publication story_put_of(const char *text, const char *context);

/* Writes that, and returns the error of the result. */
int story_try_put(struct world *world, unsigned node, const char *text, const char *context);

/* Reads the key, and writes that with its context. This must succeed. */
void story_puts(struct world *world, unsigned node, const char *text);

/* The values of the key, the newest first, joined by spaces. Lent until the next call. */
const char *story_values(struct world *world, unsigned node);

/* Backs node up; and sets it back to that, cut off from all others, so that it cannot notice. */
void story_back_up(struct world *world, unsigned node);
void story_set_back(struct world *world, unsigned node);

/* Like story_meet(), and leaves time to repair forks. */
void story_settle(struct world *world);

#endif
