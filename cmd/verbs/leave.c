/* `gossip leave`: take this node out of the cluster, for ever. */
#include "cmd/base/args/command.h"

#include "cmd/base/console/complain.h"
#include "cmd/base/directory.h"
#include "cmd/base/now.h"
#include "cmd/verbs/common/ask.h"
#include "gossip/base/least.h"

constexpr int DEFAULT_MS = 60000;
constexpr int LAST_MS = 24 * 3600 * 1000;
constexpr int GRACE_MS = 30000;

/* Even with a shorter timeout, the node gets so long to save its last event. */
constexpr int COMMIT_MS = 2000;

static enum exit_code leave(const struct command_line *line, uint32_t timeout_ms)
{
    struct ask waiting = {.method = "GET",
                          .path = "/v1/wait",
                          .arguments = {{"for", "left"}},
                          .plain = !line->json,
                          .unsure = "start it again, and repeat the command",
                          .patience_ms = (int)timeout_ms + GRACE_MS};
    uint64_t end_ms = now_ms() + timeout_ms;
    enum exit_code code = ask(
        &(struct ask){
            .method = "POST",
            .path = "/v1/leave",
            .drops_answer = true,
            .quiet = true,
            .patience_ms = (int)most(timeout_ms, COMMIT_MS),
            .late = "leave: the node has not left yet, and does so as soon as it can; `gossip "
                    "status` says what it waits for. Repeat the command when another member is up",
            .unsure = "it may have left: repeat the command"},
        line->directory);

    ask_add_timeout(&waiting, less(end_ms, now_ms()));
    /* The files of a stopped node tell whether it has left before. */
    waiting.files = code == EXIT_NO_NODE;
    if (code == EXIT_OK || code == EXIT_NO_NODE)
        code = ask(&waiting, line->directory);
    if (code == EXIT_OK)
        code = ask(&(struct ask){.method = "POST",
                                 .path = "/v1/stop",
                                 .drops_answer = true,
                                 .unsure = "it may have stopped: look with `gossip status`",
                                 .ends = true},
                   line->directory);
    if (code == EXIT_OK && directory_holds(line->directory, DIRECTORY_CLUSTER))
        complain("leave: %s/" DIRECTORY_CLUSTER " is the cluster's key, and may be its only copy; "
                 "keep it before you remove the directory",
                 line->directory);
    return code;
}

struct leave_options {
    uint32_t timeout_ms;
};

static enum exit_code run(struct command_line *line)
{
    struct leave_options options = {DEFAULT_MS};

    if (!command_line_read(line, &options) || !command_line_check(line, 0, 0))
        return line->code;
    return leave(line, options.timeout_ms);
}

static const struct command_option options[] = {
    {.name = "timeout",
     OPTION_SECONDS(struct leave_options, timeout_ms, 0, LAST_MS),
     .value = "TIME",
     .text = "how long to wait for another member: 500ms, 10s, 2m or 1h (60s)"},
    {.name = nullptr},
};

const struct command command_leave = {
    .name = "leave",
    .is_drastic = true,
    .group = GROUP_RUN,
    .summary = "take this node out of the cluster, for ever",
    .usage = "[--dir D] [--timeout TIME] [--json]",
    .text = "Writes the running node's last event, waits until another member has it, and stops\n"
            "the node. Its events and values still count, and nobody keeps events for it any\n"
            "more. You cannot undo this. The machine can come back as a new node.\n",
    .notes =
        "After the timeout it exits with 4, and the node runs on. Repeat the command: it writes\n"
        "no second event. If the node has written alone or has a fork, it first waits for another\n"
        "member. It takes no writes meanwhile.\n",
    .json = "{\"dot\":\"n2:6\",\"received_by\":1,\"indirect\":0}",
    .options = options,
    .examples = "  gossip leave --dir n2\n",
    .run = run,
};
