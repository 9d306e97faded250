/* `gossip export`: write events to a file that anybody can verify. */
#include "cmd/base/args/command.h"

#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include "cmd/verbs/common/ask.h"

struct export_options {
    const char *author;
};

static enum exit_code run(struct command_line *line)
{
    struct ask question = {.method = "GET", .path = "/v1/export", .files = true};
    struct export_options options = {};

    if (!command_line_read(line, &options) || !command_line_check(line, 0, 1))
        return line->code;
    ask_add(&question, "author", options.author);
    if (line->count > 0 && strcmp(line->arguments[0], "-") != 0)
        question.out = line->arguments[0];
    if (!question.out && isatty(STDOUT_FILENO)) {
        command_line_refuse(line, "an archive is not shown on a terminal: name a file");
        return line->code;
    }
    return ask(&question, line->directory);
}

static const struct command_option export_options[] = {
    {.name = "author",
     OPTION_TEXT(struct export_options, author),
     .value = "A",
     .offers = OFFER_AUTHOR,
     .text = "only events of A, in all its epochs (n1#ab12: in that one)"},
    {.name = nullptr},
};

const struct command command_export = {
    .name = "export",
    .group = GROUP_FILES,
    .is_long = true,
    .offers = OFFER_FILE,
    .summary = "write events to a file that anybody can verify",
    .usage = "[--dir D] [--author A] [FILE]",
    .text =
        "Writes the node's events to FILE, which must not exist, or to standard output, with all\n"
        "signatures: anybody can verify the file with the cluster's public key alone. The node\n"
        "signs that it is complete. Events that no longer count are left out.\n"
        "Works on a running and on a stopped node.\n",
    .notes = "If events are pruned, the file carries the floor with its values; with --author it\n"
             "has only the events that are left.\n",
    .options = export_options,
    .examples = "  gossip export --dir n1 all.events\n"
                "  gossip export --dir n1 --author n2 | ssh elsewhere 'cat > n2.events'\n",
    .run = run,
};
