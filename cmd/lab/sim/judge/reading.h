/*
 * A reading: the values of one key, as one node has shown them; or what a command, which is the key
 * then, has printed there. If there is no memory, the process ends.
 */
#ifndef GOSSIP_LAB_READING_H
#define GOSSIP_LAB_READING_H

#include "cmd/base/text.h"
#include "cmd/lab/sim/script/script.h"

struct reading {
    unsigned node;
    char *key;
    bool is_sum;                /* key is a counter, and the only value is its sum. */
    struct script_text *values; /* The newest first; without deletes. */
    size_t count;
    size_t capacity;
    struct text writes; /* Names the event of each value. */
    char *context;
    char *problem; /* Why the node has shown nothing, safe for a terminal. NULL: it has answered. */
    bool is_put_off; /* The problem is READING_PUT_OFF: a user's read would wait. */
};

#define READING_PUT_OFF "it waits for its cluster's values"

/* Makes a reading without values. key is copied. reading_destroy() takes NULL. */
struct reading *reading_create(unsigned node, const char *key);
void reading_destroy(struct reading *reading);

/* Both copy their argument. */
void reading_add(struct reading *reading, const void *data, size_t size);
void reading_fail(struct reading *reading, const char *problem);

/* Notes the event of the value that was added last. time is any text for its time. */
void reading_add_write(struct reading *reading, const char *node, uint64_t seq, const char *time);

/* Takes the exit code and the output of a command. Line ends at the end of it do not count. */
void reading_take_output(struct reading *reading, int code, const char *output, size_t size);

/* Whether reading has exactly these values, each as often, in any order. */
bool reading_has(const struct reading *reading, const struct script_text *values, size_t count);

/* Whether its first values are these, in this order. */
bool reading_starts_with(const struct reading *reading, const struct script_text *values,
                         size_t count);

/* Adds the values as a script would have them: "pen" "book", or none. Safe for a terminal. */
void reading_print(const struct reading *reading, struct text *ret_text);

/* Adds one key or value in the same way. */
void reading_quote(const char *data, size_t size, struct text *ret_text);

#endif
