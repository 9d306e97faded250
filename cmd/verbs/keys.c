/* `gossip keys`: list the keys that have a value. */
#include "cmd/base/args/command.h"

#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/verbs/common/keyed.h"

struct keys_options {
    struct ask question;
    uint64_t limit;
    const char *after;
    const char *delimiter;
    const char *match;
    const char *kind;
    bool conflicts;
    bool counts;
    bool with_values;
};

static void read_kind(struct command_line *line, void *field)
{
    if (option_find_word(line, &(unsigned){}))
        option_read_text(line, field);
}

static void read_filled(struct command_line *line, void *field)
{
    if (!*line->value)
        command_line_refuse(line, "--%s is empty", line->option->name);
    else
        keyed_read_prefix(line, field);
}

static enum exit_code run_keys(struct command_line *line)
{
    struct keys_options options = {
        .question = {.method = "GET", .path = "/v1/keys", .files = true, .retry_ms = ASK_RETRY_MS}};
    struct ask *question = &options.question;
    const char *prefix;
    enum exit_code code;
    bool has_printed;

    if (command_line_read(line, &options) && options.counts && options.with_values)
        command_line_refuse(line, "give either --count or --values");
    if (!command_line_check(line, 0, 1) ||
        !keyed_check_prefix(line, prefix = line->count > 0 ? line->arguments[0] : ""))
        return line->code;
    ask_add(question, "prefix", prefix);
    ask_add(question, "after", options.after);
    ask_add(question, "delimiter", options.delimiter);
    ask_add(question, "match", options.match);
    ask_add(question, "kind", options.kind);
    ask_add_number(question, "limit", options.limit);
    ask_add_number(question, "conflicts", options.conflicts);
    ask_add_number(question, "count", options.counts);
    ask_add_number(question, "values", options.with_values);
    /* A loop in a script takes each line for a key. */
    ask_add_number(question, "show_kinds", options.conflicts && isatty(STDOUT_FILENO));
    question->plain = !line->json;
    code = keyed_ask_and_print(*question, line->directory, &has_printed);
    if (code == EXIT_OK && !has_printed && strchr(prefix, '*'))
        complain(
            "keys: no key begins with these very letters; for a pattern, put --match before it");
    return code;
}

static const struct command_option keys_options[] = {
    {.name = "delimiter",
     OPTION_BY(read_filled, struct keys_options, delimiter),
     .value = "D",
     .text = "one level only: for all keys that have D after PREFIX, one folder that ends with D"},
    {.name = "match",
     OPTION_BY(read_filled, struct keys_options, match),
     .value = "GLOB",
     .text = "only keys that fit this pattern as a whole, such as '*db*'; * also fits a slash"},
    {.name = "values",
     OPTION_FLAG(struct keys_options, with_values),
     .text = "a line for each value, with a tab after the key"},
    {.name = "count", OPTION_FLAG(struct keys_options, counts), .text = "only their number"},
    {.name = "limit",
     OPTION_COUNT(struct keys_options, limit),
     .value = "N",
     .text = "only the first N"},
    {.name = "after",
     OPTION_BY(keyed_read_prefix, struct keys_options, after),
     .value = "KEY",
     .offers = OFFER_KEY,
     .text = "start after KEY, such as the last key or folder of the page before"},
    {.name = "conflicts",
     OPTION_FLAG(struct keys_options, conflicts),
     .text = "only keys in conflict; a terminal and --json also get the kind of each"},
    {.name = "kind",
     OPTION_BY(read_kind, struct keys_options, kind),
     .value = "KIND",
     .words = "different equal delete",
     .offers = OFFER_WORDS,
     .text = "only keys whose values are different, or equal, or that have a put beside a delete"},
    ASK_COMPLETE_OPTION(struct keys_options),
    ASK_PARTIAL_OPTION(struct keys_options),
    KEYED_TIMEOUT_OPTION(struct keys_options),
    {.name = nullptr},
};

const struct command command_keys = {
    .name = "keys",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "list the keys that have a value",
    .usage = "[--dir D] [--delimiter D] [--match GLOB] [--values | --count]\n"
             "                   [--limit N] [--after KEY] [--conflicts | --kind KIND] [--timeout "
             "TIME]\n"
             "                   [--complete | --partial] [--json] [PREFIX]",
    .text =
        "Lists the keys that begin with PREFIX and have a value, sorted byte by byte. Works on a\n"
        "running and on a stopped node. For the node's public key, see `gossip key`.\n",
    .notes =
        "Backslashes and control characters are escaped. --json has the exact keys and values.\n"
        "\n"
        "At a stopped node, this verb locks the directory until its output is read. So a loop "
        "such\n"
        "as `gossip keys | while read key; do gossip get \"$key\"; done` waits for its own lock,\n"
        "and fails if the list is long. Save the list in a file first, or use `gossip view`.\n",
    .json = "one object a line, with key and count (of its values), or with folder. A key in "
            "conflict also has conflict, and \"total\":true if it belongs to a counter. --values "
            "adds values, context and perhaps concurrent_delete, as in `get`. With --count, the "
            "object has only count",
    .options = keys_options,
    .examples = "  gossip keys --dir n1 cart/\n"
                "  gossip keys --dir n1 --delimiter /\n"
                "  gossip keys --dir n1 --match '*db*' --values\n"
                "  gossip keys --dir n1 --limit 100 --after cart/ann cart/\n"
                "  gossip keys --dir n1 --conflicts\n",
    .run = run_keys,
};
