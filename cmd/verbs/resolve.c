/* `gossip resolve`: merge the values of a key into one. */
#include "cmd/base/args/command.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/args/when.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/now.h"
#include "cmd/verbs/parts/resolve_prefix.h"
#include "gossip/base/least.h"

/* How old equal values must be before resolve writes them once more. Their writer goes first. */
constexpr int OWN_AGE_MS = 2000;
constexpr int OWN_SPREAD_MS = 1000;
constexpr int OTHER_AGE_MS = 5000;
constexpr int OTHER_SPREAD_MS = 5000;
constexpr int LOOK_MS = 100;

struct resolving {
    struct merging merging;
    const char *prefix;
    bool takes_newest;
    bool has_changed; /* The values have changed during the wait, so all begins again. */
};

/* Draws how long it takes until value is old enough. */
static enum exit_code draw_wait(const struct resolving *resolving, const struct json_value *value,
                                uint64_t *ret_wait_ms)
{
    struct gossip_time *time = gossip_system_time();
    struct text status = {};
    enum exit_code code = ask(
        &(struct ask){.method = "GET", .path = "/v1/status", .is_passive = true, .answer = &status},
        resolving->merging.line->directory);
    char *author = code == EXIT_OK ? json_read_string(status.data, status.size, "author") : nullptr;
    size_t size = strcspn(value->dot, ":");
    bool is_own = author && strlen(author) == size && memcmp(author, value->dot, size) == 0;
    uint64_t now = now_wall_ms();
    uint64_t written_ms;
    uint64_t age_ms;
    uint32_t lot;

    if (time->ops->random(time, (uint8_t *)&lot, sizeof(lot)) < 0)
        lot = (uint32_t)now; /* It only has to differ between the nodes. */
    if (when_read(value->time, now, &written_ms) != nullptr || written_ms > now)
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
        struct json_values present = {};

        poll(nullptr, 0, (int)least(LOOK_MS, timeout_until(end_ms)));
        code = merging_read(&resolving->merging, &present);
        resolving->has_changed = code == EXIT_OK && strcmp(present.context, values->context) != 0;
        json_values_clear(&present);
    } while (code == EXIT_OK && !resolving->has_changed && now_ms() < end_ms);
    return code;
}

static enum exit_code resolve(struct resolving *resolving, const struct json_values *values)
{
    struct merging *merging = &resolving->merging;
    struct text text = {};
    enum exit_code code;

    if (values->count == 0)
        return keyed_complain_of_none(merging->tool.key);
    if (values->count == 1)
        return merging_tell_unchanged(merging, values->items,
                                      "is the only value; nothing to resolve");
    if (merging->only_equal && values->has_delete) {
        complain("resolve: a delete stands beside the values, so nothing was written; to decide, "
                 "put or delete the key");
        return EXIT_CONFLICT;
    }
    if (merging->only_equal && !merging_repeats(values, values->items->data, values->items->size)) {
        complain(
            "resolve: the values differ, so nothing was written; use --newest, --with or --edit");
        return EXIT_CONFLICT;
    }
    code = merging_run(merging, values, &text);
    if (code == EXIT_OK && merging->tool.command && merging_repeats(values, text.data, text.size))
        code = await_others(resolving, values);
    if (code == EXIT_OK && !resolving->has_changed)
        code = merging_write(merging, values, &text);
    text_clear(&text);
    return code;
}

static bool read_options(struct command_line *line, struct resolving *resolving)
{
    struct merging *merging = &resolving->merging;
    struct merge_tool *tool = &merging->tool;

    if (!command_line_read(line, resolving) ||
        !command_line_check(line, !resolving->prefix, !resolving->prefix) ||
        (!resolving->prefix && !keyed_check(line, line->arguments[0])))
        return false;
    tool->key = line->arguments[0];
    if (tool->command)
        tool->command += strspn(tool->command, " \t\n;");
    else if (tool->is_editor)
        tool->command = merging_editor();
    if ((tool->command != nullptr) + resolving->takes_newest + merging->only_equal != 1 ||
        (tool->command && !*tool->command))
        command_line_refuse(line, "say how to merge: with one of --with COMMAND, --edit, --newest "
                                  "and --equal");
    else if (merging->with_base && !tool->command)
        command_line_refuse(line, "--base is for --with");
    else if (merging->only_checks && !resolving->prefix)
        command_line_refuse(line, "--check is for --prefix; `gossip get` shows one key");
    else if (tool->command)
        merging_prepare(merging);
    return !line->ended;
}

static enum exit_code run_resolve(struct command_line *line)
{
    struct resolving resolving = {{.line = line,
                                   .question = {.retry_ms = ASK_RETRY_MS, .wants_complete = true},
                                   .tool.verb = "resolve"}};
    enum exit_code code;

    if (!read_options(line, &resolving))
        return line->code;
    if (resolving.prefix)
        return resolve_prefix(&resolving.merging, resolving.prefix);
    do {
        struct json_values values = {};

        resolving.has_changed = false;
        code = merging_read(&resolving.merging, &values);
        if (code == EXIT_OK)
            code = resolve(&resolving, &values);
        json_values_clear(&values);
    } while (resolving.has_changed);
    return code;
}

static const struct command_option resolve_options[] = {
    {.name = "with",
     OPTION_TEXT(struct resolving, merging.tool.command),
     .value = "COMMAND",
     .offers = OFFER_FILE,
     .text = "a shell command; the files are added as arguments, and GOSSIP_KEY is the key"},
    {.name = "edit",
     OPTION_FLAG(struct resolving, merging.tool.is_editor),
     .text = "COMMAND is an editor (default: VISUAL, EDITOR or vi): it keeps the terminal, and you "
             "save the first file; implied for well-known editors"},
    {.name = "base",
     OPTION_FLAG(struct resolving, merging.with_base),
     .text = "merge two values at a time, with their common ancestor as a file between them; "
             "implied for diff3"},
    {.name = "newest",
     OPTION_FLAG(struct resolving, takes_newest),
     .text = "keep the newest value, and drop the others"},
    {.name = "equal",
     OPTION_FLAG(struct resolving, merging.only_equal),
     .text = "only where all values are equal: keep that value"},
    {.name = "prefix",
     OPTION_BY(keyed_read_prefix, struct resolving, prefix),
     .value = "PREFIX",
     .offers = OFFER_KEY,
     .text = "instead of KEY, all keys that begin with PREFIX and have several values; '' for all"},
    {.name = "check",
     OPTION_FLAG(struct resolving, merging.only_checks),
     .text = "with --prefix: write nothing, and show what each key would get"},
    KEYED_TIMEOUT_OPTION(struct merging), /* It is the first member. */
    {.name = nullptr},
};

const struct command command_resolve = {
    .name = "resolve",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "merge the values of a key into one",
    .usage = "[--dir D] [OPTION]... (KEY | --prefix PREFIX)\n"
             "                      (--with COMMAND | --edit | --newest | --equal)",
    .text =
        "Runs COMMAND with a file for each value of KEY, the newest first. COMMAND prints the\n"
        "merged value, or saves it in the first file. resolve writes that value in place of the\n"
        "others, and prints the event's name. Needs a running node.\n",
    .notes =
        "If COMMAND fails or gives no value, nothing is written (exit code 1). A value that\n"
        "somebody writes meanwhile stays. If KEY has only one value, COMMAND is not run.\n"
        "If all values have a ttl, the merged one gets the longest.\n"
        "\n"
        "If all values of KEY equal the result of COMMAND, resolve waits up to 10 seconds,\n"
        "because another node may be resolving them too. It is still best to let only one node\n"
        "resolve.\n"
        "\n"
        "With --prefix, it skips a key that has a put beside a delete, is a total of a counter, "
        "or\n"
        "is written meanwhile. It goes on after a key for which COMMAND fails. `gossip undo`\n"
        "brings the conflicts back, except those with a ttl.\n"
        "\n"
        "The files are in a private directory in TMPDIR, and are removed afterwards.\n",
    .json = "{\"dot\":\"n1:3\"}; with \"unchanged\":true if there was only one value; with "
            "--prefix, keys, written, skipped, failed and the range for undo, and with --check "
            "before that one object for each key",
    .options = resolve_options,
    .examples = "  gossip resolve --dir n1 cart/ann --with 'sort -u'\n"
                "  gossip resolve --dir n1 notes --with diff3\n"
                "  gossip resolve --dir n1 notes --with vimdiff\n"
                "  gossip resolve --dir n1 notes --edit\n"
                "  gossip resolve --dir n1 --prefix config/ --equal\n"
                "  gossip resolve --dir n1 --prefix config/ --newest --check\n",
    .run = run_resolve,
};
