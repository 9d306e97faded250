/*
 * What `resolve` and `edit` share: making one value of those that a key has, and writing it.
 */
#ifndef CMD_MERGING_H
#define CMD_MERGING_H

#include "cmd/verbs/common/keyed.h"
#include "cmd/verbs/parts/merge_tool.h"

struct merging {
    struct command_line *line;
    struct ask question;    /* For reading. */
    struct merge_tool tool; /* Without a command, the newest value is taken. */
    bool with_base;
    bool only_equal;
    bool only_checks;
};

const char *merging_editor(void);

/* Completes the tool by what its command is known to need. */
void merging_prepare(struct merging *merging);

/* Reads the values of tool.key. Clear ret_values in any case. */
enum exit_code merging_read(const struct merging *merging, struct json_values *ret_values);

/* Whether all values are these bytes. */
bool merging_repeats(const struct json_values *values, const void *data, size_t size);

enum exit_code merging_run(struct merging *merging, const struct json_values *values,
                           struct text *ret_merged);

/* The merged value lives as long as the one that would have lived longest. 0: for ever. */
uint64_t merging_ttl_ms(const struct json_values *values);

/* Writes merged in place of values, and prints the event's name. */
enum exit_code merging_write(const struct merging *merging, const struct json_values *values,
                             const struct text *merged);

/* Prints what an editor has saved, after it could not be written. */
void merging_show_work(const struct merging *merging, const struct text *merged);

/* Says that nothing is written, because the key has this one value. */
enum exit_code merging_tell_unchanged(const struct merging *merging, const struct json_value *value,
                                      const char *words);

#endif
