/* `gossip peers`: show the other nodes. */
#include "cmd/base/args/command.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include "cmd/server/answers/fields.h"
#include "cmd/verbs/common/ask.h"

/* A terminal that a program has made for itself tells no width, and counts as a pipe. */
static bool is_narrow_terminal(void)
{
    constexpr int WHOLE_TABLE_COLUMNS = 190;
    struct winsize size;

    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 &&
           size.ws_col < WHOLE_TABLE_COLUMNS;
}

static enum exit_code run_peers(struct command_line *line)
{
    struct ask question = {.method = "GET", .path = "/v1/peers"};

    if (!command_line_read(line, nullptr) || !command_line_check(line, 0, 0))
        return line->code;
    question.plain = !line->json;
    ask_add_number(&question, "former", command_line_has(line, "former"));
    ask_add_number(&question, "short", command_line_has(line, "short"));
    /* Scripts rely on all columns, and only keys tell former members apart. */
    if (question.plain && !command_line_has(line, "former") && is_narrow_terminal())
        ask_add(&question, "narrow", "1");
    return ask(&question, line->directory);
}

static const struct command_option peers_options[] = {{ASK_FORMER}, {ASK_SHORT}, {.name = nullptr}};

const struct command command_peers = {
    .name = "peers",
    .group = GROUP_STATE,
    .summary = "show the other nodes",
    .usage = "[--dir D] [--former | --short] [--json]",
    .text = "Shows each known node: its address, its state, and whether it had the same\n"
            "events at the last exchange. LACKS counts the events that it is not known to have,\n"
            "and tells when the oldest was written. A terminal narrower than 190 characters\n"
            "gets fewer columns, except with --former. Needs a running node.\n",
    .json = "one object a line",
    .fields = peer_fields,
    .options = peers_options,
    .examples = "  gossip peers --dir n1\n"
                "  gossip peers --dir n1 --json | jq -r 'select(.state==\"silent\").name'\n",
    .run = run_peers,
};
