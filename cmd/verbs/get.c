/* `gossip get`: print the value of a key, or all if they conflict. */
#include "cmd/base/args/command.h"

#include <stdio.h>
#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/verbs/common/keyed.h"
#include "cmd/verbs/parts/merging.h"

static enum exit_code print_all(const struct json_values *values)
{
    struct text text = {};
    int width = 0;

    for (size_t i = 0; i < values->count; i++)
        if (width < (int)strlen(values->items[i].dot))
            width = (int)strlen(values->items[i].dot);
    for (size_t i = 0; i < values->count; i++) {
        const struct json_value *value = &values->items[i];

        text_print(&text, "%s  %-*s  ", value->time, width, value->dot);
        text_add_escaped(&text, value->data, value->size, TEXT_ESCAPE_TERMINAL);
        text_add(&text, "\n");
    }
    return output_print(&text);
}

/* Says that there is a conflict, and what to type next. */
static enum exit_code complain_of_conflict(const struct command_line *line, const char *key,
                                           const struct json_values *values)
{
    const char *end = *key == '-' ? "-- " : "";
    struct text directory = {};
    struct text name = {};

    text_add_quoted(&directory, line->directory);
    text_add_quoted(&name, key);
    if (line->json || directory.failed || name.failed) {
        complain("the key has %zu values; put one in their place, with their context",
                 values->count);
    } else {
        complain("%s has %zu values, whose writers did not know of each other; write one in their "
                 "place, or merge them:",
                 name.data, values->count);
        fprintf(stderr, "  gossip put --dir %s --context %s %s%s VALUE\n", directory.data,
                values->context, end, name.data);
        fprintf(stderr, "  gossip resolve --dir %s --edit %s%s\n", directory.data, end, name.data);
    }
    text_clear(&directory);
    text_clear(&name);
    return EXIT_CONFLICT;
}

static enum exit_code show(const struct command_line *line, const char *key, const char *backup,
                           struct text *answer, const struct json_values *values)
{
    bool are_equal =
        values->count > 0 && merging_repeats(values, values->items->data, values->items->size);
    bool is_one = line->json ? values->count == 1 : are_equal;
    enum exit_code code;

    if (line->json)
        code = output_print(answer);
    else if (is_one)
        code = keyed_print_value(values->items[0].data, values->items[0].size);
    else
        code = print_all(values);
    if (code != EXIT_OK || is_one)
        return code;
    if (backup) {
        complain("the key has %s in this backup",
                 values->count == 0 ? "no value" : "several values");
        return values->count == 0 ? EXIT_NO : EXIT_CONFLICT;
    }
    return values->count == 0 ? keyed_complain_of_none(key)
                              : complain_of_conflict(line, key, values);
}

struct get_options {
    struct ask question;
    bool newest;
    bool history;
    const char *event;
};

static enum exit_code show_history(const struct command_line *line, struct ask question)
{
    enum exit_code code;
    bool has_printed;

    question.method = "GET";
    question.path = "/v1/history";
    question.plain = !line->json;
    ask_add(&question, "key", line->arguments[0]);
    code = keyed_ask_and_print(question, line->directory, &has_printed);
    if (code != EXIT_OK || has_printed)
        return code;
    complain("no write of this key is stored here; `gossip keys` lists the keys that have a value");
    return EXIT_NO;
}

struct search {
    const char *event;
    struct json_values found; /* Empty until its line has come. */
};

static bool take_version(void *taker, const char *line, size_t size)
{
    struct search *search = taker;
    struct json_values version;
    bool is_read;

    if (search->found.count > 0)
        return true;
    is_read = json_read_version(line, size, &version);
    if (is_read && strcmp(version.items[0].dot, search->event) == 0)
        search->found = version;
    else
        json_values_clear(&version);
    return is_read;
}

static enum exit_code show_version(const struct command_line *line, struct ask question,
                                   const char *event)
{
    struct search search = {.event = event};
    const struct json_value *version;
    enum exit_code code;

    question.method = "GET";
    question.path = "/v1/history";
    ask_add(&question, "key", line->arguments[0]);
    ask_add(&question, "event", event);
    code = keyed_ask_lines(question, line->directory, take_version, &search);
    version = search.found.items;
    if (code == EXIT_OK && version && version->data) {
        code = keyed_print_value(version->data, version->size);
    } else if (code == EXIT_OK) {
        complain("%s is %s; `gossip get --history` lists the key's versions, with their names",
                 event, version ? "a delete, and has no value" : "no stored write of this key");
        code = EXIT_NO;
    }
    json_values_clear(&search.found);
    return code;
}

static enum exit_code run_get(struct command_line *line)
{
    struct get_options options = {.question = {.files = true, .retry_ms = ASK_RETRY_MS}};
    struct json_values values = {};
    struct text answer = {};
    enum exit_code code;

    if (command_line_read(line, &options) && options.history && options.newest)
        command_line_refuse(line, "give either --history or --newest");
    if (!line->ended && options.event && (options.history || options.newest || line->json))
        command_line_refuse(
            line, "--event prints one value as it is; leave out --history, --newest and --json");
    if (!command_line_check_arguments(line, 1, 1) ||
        (!options.question.backup && !command_line_check_directory(line)) ||
        !keyed_check(line, line->arguments[0]))
        return line->code;
    if (options.event)
        return show_version(line, options.question, options.event);
    if (options.history)
        return show_history(line, options.question);
    ask_add_number(&options.question, "newest", options.newest);
    options.question.answer = &answer;
    code = keyed_get(options.question, line->directory, line->arguments[0], &values);
    if (code == EXIT_OK)
        code = show(line, line->arguments[0], options.question.backup, &answer, &values);
    json_values_clear(&values);
    text_clear(&answer);
    return code;
}

static const struct command_option get_options[] = {
    {.name = "newest",
     OPTION_FLAG(struct get_options, newest),
     .text = "of several values take the newest, which is the same at every node that has them"},
    {.name = "history",
     OPTION_FLAG(struct get_options, history),
     .text = "list the key's stored puts and deletes, the last first, with their names for `gossip "
             "undo`"},
    {.name = "event",
     OPTION_TEXT(struct get_options, event),
     .value = "EVENT",
     .offers = OFFER_DOT,
     .text = "print the value that this event has put, also an old one; --history shows the names"},
    ASK_BACKUP_OPTION(struct get_options),
    ASK_COMPLETE_OPTION(struct get_options),
    ASK_PARTIAL_OPTION(struct get_options),
    KEYED_TIMEOUT_OPTION(struct get_options),
    {.name = nullptr},
};

const struct command command_get = {
    .name = "get",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "print the value of a key, or all if they conflict",
    .usage = "[--dir D] [--newest | --history | --event EVENT] [OPTION]... KEY",
    .text =
        "Prints the value of KEY, byte for byte; on a terminal, control characters are escaped.\n"
        "Works on a running and on a stopped node.\n",
    .notes =
        "Values whose writers did not know of each other all stay: a conflict. Then get prints a\n"
        "line for each, the newest first, and exits with 5. If all are equal, only --json does\n"
        "that. Without a value it exits with 1.\n"
        "\n"
        "To change a value, take the context from --json and give it to `gossip put --if-match`.\n",
    .json = "one object: key, count, values (each with dot, time, hlc, perhaps ttl_ms, and data or "
            "data_base64), perhaps concurrent_delete, and context; also if there is no value. With "
            "--history, one such value a line, with present and perhaps deleted",
    .options = get_options,
    .examples = "  gossip get --dir n1 cart/ann\n"
                "  gossip get --dir n1 --history price/pen\n"
                "  gossip get --dir n1 --event n1:2 photo > old.jpg\n"
                "  gossip get --dir n1 --newest photo > photo.jpg\n"
                "  gossip get --dir n1 --json cart/ann | jq -r .context\n",
    .run = run_get,
};
