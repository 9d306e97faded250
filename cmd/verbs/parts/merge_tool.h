/*
 * Runs a user's command that merges values. It gets them as files in a private directory, which is
 * removed afterwards, also if a signal ends the merge. Only an editor's saved work stays after a
 * failure.
 */
#ifndef CMD_MERGE_TOOL_H
#define CMD_MERGE_TOOL_H

#include "cmd/base/exit.h"
#include "cmd/server/answers/json.h"

struct merge_tool {
    const char *verb;
    const char *command; /* For sh. The files are added as arguments. */
    const char *key;     /* The command gets it as GOSSIP_KEY. */
    bool is_editor;      /* It keeps standard input and output. */
    bool is_interrupted; /* A signal has ended its last run. */
};

/* Runs the tool on values; a value's dot names its file. ret_merged gets the first file if the tool
 * has saved it, else what the tool has printed. Prints an error unless it returns EXIT_OK. */
enum exit_code merge_tool_run(struct merge_tool *tool, const struct json_value *values,
                              size_t count, struct text *ret_merged);

#endif
