/* `gossip resolve`: merge the values of a key into one. */
#include "cmd/args/command.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/args/when.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/now.h"
#include "cmd/base/output.h"
#include "cmd/verbs/common/keyed.h"
#include "cmd/verbs/parts/merge_tool.h"
#include "gossip/base/least.h"

/* How old equal values must be before resolve writes them once more. Their writer goes first. */
enum { OWN_AGE_MS = 2000, OWN_SPREAD_MS = 1000, OTHER_AGE_MS = 5000, OTHER_SPREAD_MS = 5000 };
enum { LOOK_MS = 100 };

struct resolving {
    struct command_line *line;
    struct ask question;
    struct merge_tool tool;
    bool with_base;
    bool has_changed; /* The values have changed during the wait, so all begins again. */
};

static const char *users_editor(void)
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
    return strcmp(command, users_editor()) == 0;
}

/* Merges one value after the other into the newest, each time with the ancestor between them. */
static enum exit_code merge_three_way(const struct merge_tool *tool,
                                      const struct json_values *values, struct text *ret_merged)
{
    static char base_name[] = "base";
    static char merged_name[] = "merged";
    struct json_value three[3] = {values->items[0], values->base};
    enum exit_code code = EXIT_OK;

    three[1].dot = base_name;
    for (size_t i = 1; i < values->count && code == EXIT_OK; i++) {
        struct text next = {0};

        three[2] = values->items[i];
        code = merge_tool_run(tool, three, 3, &next);
        text_clear(ret_merged);
        *ret_merged = next;
        three[0] = (struct json_value){
            .dot = merged_name, .data = (uint8_t *)next.data, .size = next.size};
    }
    return code;
}

/* The merged value lives as long as the one that would have lived longest. 0: for ever. */
static uint64_t longest_ttl_ms(const struct json_values *values)
{
    uint64_t longest = 0;

    for (size_t i = 0; i < values->count; i++) {
        if (values->items[i].ttl_ms == 0)
            return 0;
        longest = most(longest, values->items[i].ttl_ms);
    }
    return longest;
}

static enum exit_code write_merged(const struct resolving *resolving,
                                   const struct json_values *values, const struct text *merged)
{
    struct ask question = {.method = "PUT",
                           .path = "/v1/value",
                           .arguments = {{"key", resolving->tool.key}},
                           .body = merged->data,
                           .size = merged->size,
                           .context = values->context,
                           .retry_ms = resolving->question.retry_ms,
                           .plain = !resolving->line->json,
                           .writes = true,
                           .unsure = "the key may or may not be changed: look with `gossip get`"};
    enum exit_code code;

    ask_add_number(&question, "ttl_ms", longest_ttl_ms(values));
    code = ask(&question, resolving->line->directory);
    if (code != EXIT_OK && resolving->tool.is_editor && !resolving->line->json) {
        complain("resolve: so that your work is not lost, this is what you saved:");
        keyed_print_value(merged->data, merged->size);
    }
    return code;
}

static enum exit_code read_values(const struct resolving *resolving, struct json_values *ret_values)
{
    struct text answer = {0};
    enum exit_code code = keyed_get(resolving->question, resolving->line->directory,
                                    resolving->tool.key, &answer, ret_values);

    text_clear(&answer);
    return code;
}

static bool repeats_all(const struct json_values *values, const struct text *merged)
{
    for (size_t i = 0; i < values->count; i++)
        if (values->items[i].size != merged->size ||
            (merged->size > 0 && memcmp(values->items[i].data, merged->data, merged->size) != 0))
            return false;
    return true;
}

/* Draws how long it takes until value is old enough. */
static enum exit_code draw_wait(const struct resolving *resolving, const struct json_value *value,
                                uint64_t *ret_wait_ms)
{
    struct gossip_time *time = gossip_system_time();
    struct text status = {0};
    enum exit_code code = ask(
        &(struct ask){.method = "GET", .path = "/v1/status", .is_passive = true, .answer = &status},
        resolving->line->directory);
    char *author = code == EXIT_OK ? json_read_string(status.data, status.size, "author") : NULL;
    size_t size = strcspn(value->dot, ":");
    bool is_own = author && strlen(author) == size && memcmp(author, value->dot, size) == 0;
    uint64_t now = now_wall_ms();
    uint64_t written_ms;
    uint64_t age_ms;
    uint32_t lot;

    if (time->ops->random(time, (uint8_t *)&lot, sizeof(lot)) < 0)
        lot = (uint32_t)now; /* It only has to differ between the nodes. */
    if (when_read(value->time, now, &written_ms) != NULL || written_ms > now)
        written_ms = now;
    age_ms = is_own ? OWN_AGE_MS + lot % OWN_SPREAD_MS : OTHER_AGE_MS + lot % OTHER_SPREAD_MS;
    *ret_wait_ms = age_ms - least(age_ms, now - written_ms);
    free(author);
    text_clear(&status);
    return code;
}

/* Nodes that resolve one conflict at the same time write equal values, which conflict again. If all
 * resolved those at once, that would never end. So each waits whether another one does it. */
static enum exit_code await_others(struct resolving *resolving, const struct json_values *values)
{
    uint64_t wait_ms;
    enum exit_code code = draw_wait(resolving, &values->items[0], &wait_ms);
    uint64_t end_ms = now_ms() + wait_ms;

    if (code != EXIT_OK)
        return code;
    do {
        struct json_values present = {0};

        poll(NULL, 0, (int)least(LOOK_MS, timeout_until(end_ms)));
        code = read_values(resolving, &present);
        resolving->has_changed = code == EXIT_OK && strcmp(present.context, values->context) != 0;
        json_values_clear(&present);
    } while (code == EXIT_OK && !resolving->has_changed && now_ms() < end_ms);
    return code;
}

static enum exit_code resolve(struct resolving *resolving, const struct json_values *values)
{
    struct text text = {0};
    enum exit_code code;

    if (values->count == 0)
        return keyed_complain_of_none(resolving->tool.key);
    if (values->count == 1) {
        if (resolving->line->json) {
            json_open(&text, NULL);
            json_put_string(&text, "dot", values->items[0].dot);
            json_put_flag(&text, "unchanged", true);
            json_close_line(&text);
        } else {
            text_print(&text, "%s is the only value; nothing to resolve\n", values->items[0].dot);
        }
        return output_print(&text);
    }
    if (resolving->with_base && values->is_base_pruned) {
        complain("resolve: the values' common ancestor, if they had one, is pruned; nothing was "
                 "written; "
                 "merge without it, as with --edit, or resolve at a node that keeps more events");
        return EXIT_NO;
    }
    if (resolving->with_base)
        code = merge_three_way(&resolving->tool, values, &text);
    else
        code = merge_tool_run(&resolving->tool, values->items, values->count, &text);
    if (code == EXIT_OK && repeats_all(values, &text))
        code = await_others(resolving, values);
    if (code == EXIT_OK && !resolving->has_changed)
        code = write_merged(resolving, values, &text);
    text_clear(&text);
    return code;
}

static bool read_options(struct resolving *resolving)
{
    struct command_line *line = resolving->line;
    struct merge_tool *tool = &resolving->tool;

    if (!command_line_read(line, resolving) || !command_line_check(line, 1, 1) ||
        !keyed_check(line, line->arguments[0]))
        return false;
    tool->key = line->arguments[0];
    if (tool->command)
        tool->command += strspn(tool->command, " \t\n;");
    else if (tool->is_editor)
        tool->command = users_editor();
    if (!tool->command || !*tool->command) {
        command_line_refuse(line, "say how to merge: --with COMMAND, or --edit");
        return false;
    }
    tool->is_editor = tool->is_editor || is_editor(tool->command);
    /* Of three values, diff3 would take the second for the ancestor, and undo its changes. */
    resolving->with_base = resolving->with_base || runs(tool->command, "diff3");
    if (strcmp(tool->command, "diff3") == 0)
        tool->command = "diff3 -m -E"; /* Alone it prints a report, which would become the value. */
    return true;
}

static enum exit_code run_resolve(struct command_line *line)
{
    struct resolving resolving = {.line = line,
                                  .question = {.retry_ms = ASK_RETRY_MS, .wants_complete = true}};
    enum exit_code code;

    if (!read_options(&resolving))
        return line->code;
    ask_add(&resolving.question, "base", resolving.with_base ? "1" : NULL);
    do {
        struct json_values values = {0};

        resolving.has_changed = false;
        code = read_values(&resolving, &values);
        if (code == EXIT_OK)
            code = resolve(&resolving, &values);
        json_values_clear(&values);
    } while (resolving.has_changed);
    return code;
}

static const struct command_option resolve_options[] = {
    {.name = "with",
     OPTION_TEXT(struct resolving, tool.command),
     .value = "COMMAND",
     .offers = OFFER_FILE,
     .text = "a shell command; the files are added as arguments, and GOSSIP_KEY is the key"},
    {.name = "edit",
     OPTION_FLAG(struct resolving, tool.is_editor),
     .text = "COMMAND is an editor (default: VISUAL, EDITOR or vi): it keeps the terminal, and you "
             "save the first file; implied for well-known editors"},
    {.name = "base",
     OPTION_FLAG(struct resolving, with_base),
     .text = "merge two values at a time, with their common ancestor as a file between them; "
             "implied for diff3"},
    KEYED_TIMEOUT_OPTION(struct resolving),
    {.name = NULL},
};

const struct command command_resolve = {
    .name = "resolve",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "merge the values of a key into one",
    .usage = "[--dir D] [OPTION]... KEY (--with COMMAND | --edit)",
    .text =
        "Runs COMMAND with a file for each value of KEY, the newest first. COMMAND prints the\n"
        "merged value, or saves it in the first file. resolve writes that value in place of the\n"
        "others, and prints the event's name. Needs a running node.\n",
    .notes = "If COMMAND fails or gives no value, nothing is written (exit code 1). A value that\n"
             "somebody writes meanwhile stays. If KEY has only one value, COMMAND is not run.\n"
             "If all values have a ttl, the merged one gets the longest.\n"
             "\n"
             "If all values equal the merged one, resolve waits up to 10 seconds, because another\n"
             "node may be resolving them too. It is still best to let only one node resolve.\n"
             "\n"
             "The files are in a private directory in TMPDIR, and are removed afterwards.\n",
    .json = "{\"dot\":\"n1:3\"}; with \"unchanged\":true if there was only one value",
    .options = resolve_options,
    .examples = "  gossip resolve --dir n1 cart/ann --with 'sort -u'\n"
                "  gossip resolve --dir n1 notes --with diff3\n"
                "  gossip resolve --dir n1 notes --with vimdiff\n"
                "  gossip resolve --dir n1 notes --edit\n",
    .run = run_resolve,
};
