/*
 * `gossip delete --prefix` and `--all`.
 */
#ifndef CMD_DELETE_PREFIX_H
#define CMD_DELETE_PREFIX_H

#include "cmd/base/args/command.h"

struct prefix_deletion {
    const char *prefix;
    uint32_t retry_ms; /* These three are as in struct ask. */
    bool has_limit;
    uint64_t received_by;
    bool fails_over;
    bool only_checks;
};

/* Lists the keys first, and deletes each with its context, so that a value that is put meanwhile
 * stays. Prints a line for each event. */
enum exit_code delete_prefix(const struct command_line *line,
                             const struct prefix_deletion *deletion);

#endif
