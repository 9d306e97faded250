#include "cmd/args/command.h"

#include <inttypes.h>
#include <stdio.h>

#include "cmd/args/amount.h"
#include "cmd/verbs/ask.h"

enum {
    DEFAULT_MS = 2000,
    LAST_MS = 3600 * 1000,
    ANSWER_MS = 25 * 3600 * 1000, /* The node ends the request after a day. */
};

static enum exit_code prune(const struct command_line *line, const struct gossip_retention *rules,
                            uint32_t timeout_ms)
{
    enum { RULES = 3 };
    const char *const names[RULES] = {"keep_ms", "keep_bytes", "keep_events"};
    const uint64_t amounts[RULES] = {rules->keep_ms, rules->keep_bytes, rules->keep_events};
    char texts[RULES][24];
    char timeout[16];
    struct ask question = {.method = "POST",
                           .path = "/v1/prune",
                           .plain = !line->json,
                           .unsure = "some events may be pruned: repeat the command",
                           .patience_ms = ANSWER_MS};

    for (size_t i = 0; i < RULES; i++) {
        snprintf(texts[i], sizeof(texts[i]), "%" PRIu64, amounts[i]);
        ask_add(&question, names[i], amounts[i] > 0 ? texts[i] : NULL);
    }
    ask_add(&question, "all", amount_has_rule(rules) ? NULL : "1");
    snprintf(timeout, sizeof(timeout), "%" PRIu32, timeout_ms);
    ask_add(&question, "timeout_ms", timeout);
    return ask(&question, line->directory);
}

static enum exit_code run(const struct command *command, int argc, char **argv)
{
    struct gossip_retention rules = {0};
    struct command_line line;
    uint32_t timeout_ms = DEFAULT_MS;
    bool has_age = false;
    int option;

    command_line_start(&line, command, argc, argv);
    while (!line.ended && (option = command_line_next(&line)) != -1) {
        if (option == 'K')
            amount_read_keep(&line, &rules);
        else if (option == 'T')
            command_line_read_duration(&line, "--timeout", 0, LAST_MS, &timeout_ms);
        else if (has_age || rules.keep_ms > 0)
            command_line_refuse(&line,
                                "--older-than is the second rule of its kind; give one time");
        else
            has_age = amount_read_time(&line, "--older-than", &rules.keep_ms);
    }
    if (command_line_check(&line, 0, 0) && !has_age && !amount_has_rule(&rules))
        command_line_refuse(&line, "say which events stay: --older-than 30d, or --keep 10GB");
    return line.ended ? line.code : prune(&line, &rules, timeout_ms);
}

static const struct command_option options[] = {
    {.name = "older-than",
     .id = 'O',
     .value = "TIME",
     .text = "remove only events older than this: 90s, 10min, 12h, 30d; 0s for all"},
    {.name = "keep",
     .repeats = true,
     .id = 'K',
     .value = "AMOUNT",
     .text = "keep the newest events: for a time (30d), of a size (10GB) or by number (1e6); with "
             "several rules, an event stays if any of them keeps it"},
    {.name = "timeout",
     .id = 'T',
     .value = "TIME",
     .text = "how long to wait for a member or reader that holds pruning back (2s)"},
    {.name = NULL},
};

const struct command command_prune = {
    .name = "prune",
    .group = GROUP_FILES,
    .is_long = true,
    .summary = "remove old events that all members have",
    .usage = "[--dir D] [--older-than TIME] [--keep AMOUNT]... [--timeout TIME] [--json]",
    .text =
        "Removes the oldest events from this node, and prints what stays and why. Values stay,\n"
        "and so do events that a member or a connected reader still needs. You cannot undo\n"
        "this. Needs a running node, which goes on with its other work.\n",
    .notes = "The node then gives the free room back to the file system. `gossip node --keep`\n"
             "prunes all the time.\n",
    .json = "one object: pruned, bytes, kept, why, waits_for, floor",
    .options = options,
    .examples = "  gossip prune --dir n1 --older-than 30d\n"
                "  gossip prune --dir n1 --keep 10GB\n",
    .run = run,
};
