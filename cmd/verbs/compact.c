/* Writes the store of a stopped node anew, without its free room. */
#include "cmd/base/args/command.h"

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/units.h"
#include "cmd/server/answers/json.h"
#include "cmd/verbs/client/files.h"
#include "cmd/verbs/client/node_directory.h"
#include "store/sqlite/sqlite.h"

static enum exit_code compact(const struct command_line *line, struct files *files)
{
    struct gossip_room before = {.size = sizeof(before)};
    struct gossip_room after = before;
    struct text text = {};
    int error = gossip_room(files->gossip, &before);

    if (error == GOSSIP_OK)
        error = sqlite_store_compact(files->store);
    if (error == GOSSIP_OK)
        error = gossip_room(files->gossip, &after);
    if (error < 0) {
        complain("compact: %s%s", files->store->ops->explain(files->store),
                 error != GOSSIP_ERR_FULL ? ""
                                          : "; it needs room for the store's contents once in the "
                                            "node's directory and once in TMPDIR");
        return exit_for(error);
    }
    if (line->json) {
        json_compacted(before.files, after.files, &text);
        text_add(&text, "\n");
    } else {
        text_print(&text, "the files of %s take %s now; before, %s\n", line->directory,
                   units_write_size(after.files).text, units_write_size(before.files).text);
    }
    return output_print(&text);
}

static enum exit_code run(struct command_line *line)
{
    struct directory directory;
    struct files files;
    enum exit_code code;

    if (!command_line_read(line, nullptr) || !command_line_check(line, 0, 0))
        return line->code;
    code = directory_open(line->directory, EXIT_CONFIGURATION, &directory);
    if (code != EXIT_OK)
        return code;
    code = files_open(&directory, &files);
    if (code == EXIT_OK) {
        code = compact(line, &files);
        files_close(&files);
    }
    directory_close(&directory);
    return code;
}

const struct command command_compact = {
    .name = "compact",
    .group = GROUP_FILES,
    .is_long = true,
    .summary = "give a stopped node's free room back",
    .usage = "[--dir D] [--json]",
    .text = "Writes the store anew, without the room that pruning has freed. A running node gives\n"
            "that room back by itself, but a large store from before 0.3.0 needs this once. Works\n"
            "on a stopped node, and needs room for a copy of the contents, here and in TMPDIR.\n",
    .json = "the bytes of all files: {\"before\":27000000,\"after\":90000}",
    .examples = "  gossip stop --dir n1 && gossip compact --dir n1\n",
    .run = run,
};
