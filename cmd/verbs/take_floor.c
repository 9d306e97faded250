#include "cmd/args/command.h"

#include "cmd/verbs/ask.h"

static enum exit_code run(const struct command *command, int argc, char **argv)
{
    struct command_line line;

    command_line_start(&line, command, argc, argv);
    while (command_line_next(&line) != -1)
        continue;
    if (!command_line_check(&line, 1, 1))
        return line.code;
    return ask(&(struct ask){.method = "POST",
                             .path = "/v1/take-floor",
                             .arguments = {{"name", argv[optind]}},
                             .plain = !line.json,
                             .unsure = "look with `gossip status`"},
               line.directory);
}

const struct command command_take_floor = {
    .name = "take-floor",
    .group = GROUP_FILES,
    .offers = OFFER_AUTHOR,
    .summary = "go on without the events that a member has pruned too early",
    .usage = "[--dir D] [--json] NAME",
    .text =
        "Ends the gap `ignored` that `gossip status` shows. The running node takes the values of\n"
        "the member NAME in place of the events that this member has pruned.\n",
    .notes =
        "A value that the member lacks is then gone here too. The node first saves the events\n"
        "that it loses as an export in its directory, and its log names the file.\n",
    .json = "{\"taking\":\"n2\",\"key\":\"64 hex digits\"}",
    .examples = "  gossip take-floor --dir n1 n2\n",
    .run = run,
};
