/* `gossip edit`: change a value in an editor. */
#include "cmd/base/args/command.h"

#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/verbs/parts/merging.h"

/* Most editors end a file with a newline, which would turn 443 into another value. */
static void drop_added_newline(const struct json_value *old, struct text *edited)
{
    bool had_none = old->size > 0 ? old->data[old->size - 1] != '\n'
                                  : !memchr(edited->data, '\n', edited->size - 1);

    if (had_none && edited->data[edited->size - 1] == '\n')
        edited->data[--edited->size] = '\0';
}

/* The write has replaced only what was read, so a value that has come meanwhile is still there. */
static enum exit_code look_for_others(const struct merging *merging)
{
    struct json_values values = {};
    enum exit_code code = merging_read(merging, &values);

    if (code == EXIT_OK && (values.count > 1 || values.has_delete)) {
        complain("edit: somebody has %s the key meanwhile; your edit is written%s",
                 values.count > 1 ? "written" : "deleted",
                 values.count > 1 ? " beside the other value; edit the key again to merge them"
                                  : " all the same");
        code = EXIT_CONFLICT;
    }
    json_values_clear(&values);
    return code;
}

static enum exit_code edit(struct merging *merging, const struct json_values *values)
{
    static char name[] = "new";
    const struct json_value none = {.dot = name};
    const struct json_value *first = values->count > 0 ? values->items : &none;
    struct text edited = {};
    enum exit_code code =
        merge_tool_run(&merging->tool, first, values->count > 0 ? values->count : 1, &edited);

    if (code == EXIT_OK)
        drop_added_newline(first, &edited);
    if (code == EXIT_OK && values->count == 1 && merging_repeats(values, edited.data, edited.size))
        code = merging_tell_unchanged(merging, first, "is unchanged; nothing was written");
    else if (code == EXIT_OK && (code = merging_write(merging, values, &edited)) == EXIT_OK)
        code = look_for_others(merging);
    text_clear(&edited);
    return code;
}

static enum exit_code run(struct command_line *line)
{
    struct merging merging = {
        .line = line,
        .question = {.retry_ms = ASK_RETRY_MS, .wants_complete = true},
        .tool = {.verb = "edit", .command = merging_editor(), .is_editor = true}};
    struct json_values values = {};
    enum exit_code code;

    if (!command_line_read(line, &merging) || !command_line_check(line, 1, 1) ||
        !keyed_check(line, line->arguments[0]))
        return line->code;
    merging.tool.key = line->arguments[0];
    code = merging_read(&merging, &values);
    if (code == EXIT_OK)
        code = edit(&merging, &values);
    json_values_clear(&values);
    return code;
}

static const struct command_option options[] = {
    KEYED_TIMEOUT_OPTION(struct merging),
    {},
};

const struct command command_edit = {
    .name = "edit",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "change a value in an editor",
    .usage = "[--dir D] [--timeout TIME] [--json] KEY",
    .text = "Opens the value of KEY in VISUAL, EDITOR or vi, and writes what you save. Of a key\n"
            "with several values it opens all, and you save the first. Needs a running node.\n",
    .notes =
        "If somebody writes the key meanwhile, both values stay, and edit exits with 5. If it\n"
        "cannot write, it prints what you have saved, or names its file. The value keeps its ttl,\n"
        "and gets no final newline that it did not have.\n",
    .json = "{\"dot\":\"n1:3\"}; with \"unchanged\":true if you have saved the same value",
    .options = options,
    .examples = "  gossip edit --dir n1 config/db\n",
    .run = run,
};
