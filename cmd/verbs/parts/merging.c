#include "cmd/verbs/parts/merging.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/json_writer.h"
#include "gossip/base/least.h"

const char *merging_editor(void)
{
    const char *editor = getenv("VISUAL");

    if (!editor || !*editor)
        editor = getenv("EDITOR");
    return editor && *editor ? editor : "vi";
}

/* Whether the first word of command is this program. */
static bool runs(const char *command, const char *program)
{
    const char *slash = memrchr(command, '/', strcspn(command, " "));
    const char *name = slash ? slash + 1 : command;
    size_t size = strcspn(name, " ");

    return strlen(program) == size && memcmp(program, name, size) == 0;
}

/* Without the terminal an editor would seem to hang, and its screen would become the value. */
static bool is_editor(const char *command)
{
    static const char *const names[] = {
        "ed",   "editor",          "emacs", "emacsclient", "hx",     "joe",
        "kak",  "mcedit",          "mg",    "micro",       "nano",   "nvim",
        "pico", "sensible-editor", "vi",    "vim",         "vimdiff"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (runs(command, names[i]))
            return true;
    return strcmp(command, merging_editor()) == 0;
}

void merging_prepare(struct merging *merging)
{
    struct merge_tool *tool = &merging->tool;

    tool->is_editor = tool->is_editor || is_editor(tool->command);
    /* Of three values, diff3 would take the second for the ancestor, and undo its changes. */
    merging->with_base = merging->with_base || runs(tool->command, "diff3");
    if (strcmp(tool->command, "diff3") == 0)
        tool->command = "diff3 -m -E"; /* Alone it prints a report, which would become the value. */
    ask_add(&merging->question, "base", merging->with_base ? "1" : nullptr);
}

/* Merges one value after the other into the newest, each time with the ancestor between them. */
static enum exit_code merge_three_way(struct merge_tool *tool, const struct json_values *values,
                                      struct text *ret_merged)
{
    static char base_name[] = "base";
    static char merged_name[] = "merged";
    struct json_value three[3] = {values->items[0], values->base};
    enum exit_code code = EXIT_OK;

    three[1].dot = base_name;
    for (size_t i = 1; i < values->count && code == EXIT_OK; i++) {
        struct text next = {};

        three[2] = values->items[i];
        code = merge_tool_run(tool, three, 3, &next);
        text_clear(ret_merged);
        *ret_merged = next;
        three[0] = (struct json_value){
            .dot = merged_name, .data = (uint8_t *)next.data, .size = next.size};
    }
    return code;
}

enum exit_code merging_run(struct merging *merging, const struct json_values *values,
                           struct text *ret_merged)
{
    if (!merging->tool.command) {
        text_add_bytes(ret_merged, values->items[0].data, values->items[0].size);
        if (!ret_merged->failed)
            return EXIT_OK;
        return complain_of_memory("resolve: no memory to merge with");
    }
    if (!merging->with_base)
        return merge_tool_run(&merging->tool, values->items, values->count, ret_merged);
    if (!values->is_base_pruned)
        return merge_three_way(&merging->tool, values, ret_merged);
    complain(
        "resolve: the values' common ancestor, if they had one, is pruned; nothing was written; "
        "merge without it, as with --edit, or resolve at a node that keeps more events");
    return EXIT_NO;
}

uint64_t merging_ttl_ms(const struct json_values *values)
{
    uint64_t longest = 0;

    for (size_t i = 0; i < values->count; i++) {
        if (values->items[i].ttl_ms == 0)
            return 0;
        longest = most(longest, values->items[i].ttl_ms);
    }
    return longest;
}

void merging_show_work(const struct merging *merging, const struct text *merged)
{
    complain("%s: so that your work is not lost, this is what you saved:", merging->tool.verb);
    if (merging->line->json)
        fwrite(merged->data, 1, merged->size, stderr);
    else
        keyed_print_value(merged->data, merged->size);
}

enum exit_code merging_write(const struct merging *merging, const struct json_values *values,
                             const struct text *merged)
{
    struct ask question = {.method = "PUT",
                           .path = "/v1/value",
                           .arguments = {{"key", merging->tool.key}},
                           .body = merged->data,
                           .size = merged->size,
                           .context = values->context,
                           .retry_ms = merging->question.retry_ms,
                           .plain = !merging->line->json,
                           .writes = true,
                           .unsure = "the key may or may not be changed: look with `gossip get`"};
    enum exit_code code;

    ask_add_number(&question, "ttl_ms", merging_ttl_ms(values));
    code = ask(&question, merging->line->directory);
    if (code != EXIT_OK && merging->tool.is_editor)
        merging_show_work(merging, merged);
    return code;
}

enum exit_code merging_read(const struct merging *merging, struct json_values *ret_values)
{
    return keyed_get(merging->question, merging->line->directory, merging->tool.key, ret_values);
}

bool merging_repeats(const struct json_values *values, const void *data, size_t size)
{
    for (size_t i = 0; i < values->count; i++)
        if (values->items[i].size != size ||
            (size > 0 && memcmp(values->items[i].data, data, size) != 0))
            return false;
    return true;
}

enum exit_code merging_tell_unchanged(const struct merging *merging, const struct json_value *value,
                                      const char *words)
{
    struct text text = {};

    if (merging->line->json) {
        json_open(&text, nullptr);
        json_put_string(&text, "dot", value->dot);
        json_put_flag(&text, "unchanged", true);
        json_close_line(&text);
    } else {
        text_print(&text, "%s %s\n", value->dot, words);
    }
    return output_print(&text);
}
