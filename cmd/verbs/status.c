/* `gossip status`: say whether the node is well, and what to do if not. */
#include "cmd/base/args/command.h"

#include <stddef.h>
#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/verbs/common/ask.h"

/* Prints each problem of the node in one line. Returns EXIT_NO if there are any. */
static enum exit_code complain_of_problems(const char *directory)
{
    struct text problems = {};
    enum exit_code code = ask(
        &(struct ask){.method = "GET", .path = "/v1/problems", .plain = true, .answer = &problems},
        directory);

    for (const char *line = problems.data; code <= EXIT_NO && line && *line;) {
        int size = (int)strcspn(line, "\n");

        complain("%.*s", size, line);
        code = EXIT_NO;
        line += size + (line[size] == '\n');
    }
    text_clear(&problems);
    return code;
}

static enum exit_code run_status(struct command_line *line)
{
    struct ask question = {.method = "GET", .path = "/v1/status"};
    enum exit_code code;

    if (!command_line_read(line, nullptr) || !command_line_check(line, 0, 0))
        return line->code;
    question.plain = !line->json;
    ask_add_number(&question, "former", command_line_has(line, "former"));
    ask_add_number(&question, "short", command_line_has(line, "short"));
    code = ask(&question, line->directory);
    if (code != EXIT_OK || !command_line_has(line, "exit-code"))
        return code;
    return complain_of_problems(line->directory);
}

static const struct command_option status_options[] = {
    {.name = "exit-code",
     .text = "exit with 1 if something is wrong, and name it on standard error: read-only, "
             "waiting, set-back, evicted, alone, held, poisonous, stamps-ahead, left, gap, "
             "no-values, stuck, unheard, too-old, revoked-key, overstepped, leaving, api-tokens or "
             "runs-twice"},
    {ASK_FORMER},
    {ASK_SHORT},
    {.name = nullptr},
};

const struct command command_status = {
    .name = "status",
    .group = GROUP_STATE,
    .summary = "say whether the node is well, and what to do if not",
    .usage = "[--dir D] [--exit-code] [--former | --short] [--json]",
    .options = status_options,
    .text =
        "Begins with the verdict: ok, a warning or a problem, and then the likely step. Below it\n"
        "stand the node's version, its clock, whether it can write, the room on its volume, who\n"
        "holds pruning back, and counters since its start. Needs a running node.\n",
    .json = "one object",
    .examples = "  gossip status --dir n1\n"
                "  gossip status --dir n1 --exit-code > /dev/null || echo look after n1\n"
                "  gossip status --dir n1 --json | jq .datagrams.forged\n",
    .run = run_status,
};
