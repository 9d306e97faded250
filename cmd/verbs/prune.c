/* `gossip prune`: remove old events that all members have. */
#include "cmd/base/args/command.h"

#include "cmd/base/args/amount.h"
#include "cmd/verbs/common/ask.h"

constexpr int DEFAULT_MS = 2000;
constexpr int LAST_MS = 3600 * 1000;
constexpr int ANSWER_MS = 25 * 3600 * 1000; /* The node ends the request after a day. */

struct prune_options {
    struct gossip_retention rules;
    bool has_age;
    uint32_t timeout_ms;
};

static void read_age(struct command_line *line, void *fields)
{
    struct prune_options *options = fields;

    if (options->has_age || options->rules.keep_ms > 0)
        command_line_refuse(line, "--older-than is the second rule of its kind; give one time");
    else
        options->has_age = option_find_amount(
            line, (struct command_range){MEASURE_TIME, 0, 0, UNITS_MAX}, &options->rules.keep_ms);
}

static enum exit_code run(struct command_line *line)
{
    struct prune_options options = {.timeout_ms = DEFAULT_MS};
    const struct gossip_retention *rules = &options.rules;
    struct ask question = {.method = "POST",
                           .path = "/v1/prune",
                           .unsure = "some events may be pruned: repeat the command",
                           .patience_ms = ANSWER_MS};

    if (command_line_read(line, &options) && command_line_check(line, 0, 0) && !options.has_age &&
        !amount_has_rule(rules))
        command_line_refuse(line, "say which events stay: --older-than 30d, or --keep 10GB");
    if (line->ended)
        return line->code;
    question.plain = !line->json;
    ask_add_number(&question, "keep_ms", rules->keep_ms);
    ask_add_number(&question, "keep_bytes", rules->keep_bytes);
    ask_add_number(&question, "keep_events", rules->keep_events);
    ask_add_number(&question, "all", !amount_has_rule(rules));
    ask_add_timeout(&question, options.timeout_ms);
    return ask(&question, line->directory);
}

static const struct command_option options[] = {
    {.name = "older-than",
     .read = read_age,
     .value = "TIME",
     .text = "remove only events older than this: 90s, 10min, 12h, 30d; 0s for all"},
    {.name = "keep",
     .repeats = true,
     OPTION_BY(amount_read_keep, struct prune_options, rules),
     .value = "AMOUNT",
     .text = "keep the newest events: for a time (30d), of a size (10GB) or by number (1e6); with "
             "several rules, an event stays if any of them keeps it"},
    {.name = "timeout",
     OPTION_SECONDS(struct prune_options, timeout_ms, 0, LAST_MS),
     .value = "TIME",
     .text =
         "how long to wait for a member or reader that holds pruning back (2s); unless it is 0, "
         "answers on a slow line get up to 15s"},
    {.name = nullptr},
};

const struct command command_prune = {
    .name = "prune",
    .is_drastic = true,
    .group = GROUP_FILES,
    .is_long = true,
    .summary = "remove old events that all members have",
    .usage = "[--dir D] [--older-than TIME] [--keep AMOUNT]... [--timeout TIME] [--json]",
    .text =
        "Removes the oldest events from this node, and prints what stays and why. Values stay,\n"
        "and so do events that a member or a connected reader still needs. You cannot undo\n"
        "this. Needs a running node, which goes on with its other work.\n",
    .notes =
        "The last line says how the store's size has changed. It can grow if most events are\n"
        "present values. The node gives free room back to the file system. `gossip node --keep`\n"
        "prunes all the time.\n",
    .json = "one object: pruned, bytes, kept, why, waits_for, floor, used_before, used",
    .options = options,
    .examples = "  gossip prune --dir n1 --older-than 30d\n"
                "  gossip prune --dir n1 --keep 10GB\n",
    .run = run,
};
