/* `gossip evict`: put out a member whose key is stolen, and cut its events. */
#include "cmd/base/args/command.h"

#include <stddef.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/input.h"
#include "cmd/base/directory.h"
#include "cmd/verbs/client/node_directory.h"
#include "cmd/verbs/common/ask.h"
#include "gossip/base/crypto.h"

constexpr int STEP_MS = 10000;
constexpr int GRACE_MS = 5000;

struct evict_options {
    const char *cluster;
    const char *after;
    bool force;
    bool yes;
};

/* Only those events of the member will count that this node holds. So first get what other
 * nodes have, if possible. */
static void get_in_step(const char *directory)
{
    enum exit_code code =
        ask(&(struct ask){.method = "GET",
                          .path = "/v1/wait",
                          .arguments = {{"for", "in-step"}, {"timeout_ms", "10000"}},
                          .drops_answer = true,
                          .patience_ms = STEP_MS + GRACE_MS},
            directory);

    if (code == EXIT_TIMED_OUT)
        complain("evict: not in step yet; the events that this node has will count");
}

static enum exit_code evict(const struct command_line *line, const struct evict_options *options,
                            const char *key)
{
    struct text answer = {};
    struct ask question = {
        .method = "POST",
        .path = "/v1/evict",
        .arguments = {{"name", line->arguments[0]},
                      {"force", options->force ? "1" : "0"},
                      {"check", "1"},
                      {options->after ? "after" : nullptr, options->after}},
        .retry_ms = options->after ? ASK_RETRY_MS : 0,
        .body = key,
        .size = strlen(key),
        .plain = true,
        .answer = &answer,
        .unsure = "it may be evicted: look with `gossip peers`, or repeat the command"};
    enum exit_code code = ask(&question, line->directory);
    const char *warning;

    /* The answer has the number of peers that are alive, and then a line for each warning. */
    if (code == EXIT_OK && answer.data && answer.data[0] != '0') {
        get_in_step(line->directory);
        text_clear(&answer);
        code = ask(&question, line->directory);
    }
    warning = code == EXIT_OK && answer.data ? strchr(answer.data, '\n') : nullptr;
    if (warning && warning[1]) {
        for (; warning && warning[1]; warning = strchr(warning + 1, '\n'))
            complain("evict: %.*s", (int)strcspn(warning + 1, "\n"), warning + 1);
        if (!options->yes && !input_confirm("evict", "evict all the same?"))
            code = EXIT_NO;
    }
    text_clear(&answer);
    if (code != EXIT_OK)
        return code;
    question.arguments[2].value = "0";
    question.plain = !line->json;
    question.answer = nullptr;
    return ask(&question, line->directory);
}

static enum exit_code run(struct command_line *line)
{
    struct evict_options options = {};
    char key[GOSSIP_IDENTITY_TEXT_MAX];
    enum exit_code code;

    if (!command_line_read(line, &options) || !command_line_check(line, 1, 1))
        return line->code;
    code = directory_cluster_text(line->directory, options.cluster, key);
    if (code == EXIT_OK)
        code = evict(line, &options, key);
    gossip_wipe(key, sizeof(key));
    return code;
}

static const struct command_option options[] = {
    {.name = "after",
     OPTION_TEXT(struct evict_options, after),
     .value = "EVENT",
     .text = "keep only EVENT and the member's events that it had seen; --after none keeps no "
             "event. The "
             "command first shows the value that each key will have"},
    {.name = "cluster",
     OPTION_TEXT(struct evict_options, cluster),
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "the cluster's secret key (cluster.key in the node's directory; without it the node "
             "needs the right to evict)"},
    {.name = "force",
     OPTION_FLAG(struct evict_options, force),
     .text = "allow the node to evict itself"},
    {.name = "yes",
     OPTION_FLAG(struct evict_options, yes),
     .text = "go on without asking; without a terminal, the answer is otherwise no"},
    {.name = nullptr},
};

const struct command command_evict = {
    .name = "evict",
    .is_drastic = true,
    .group = GROUP_RUN,
    .offers = OFFER_AUTHOR,
    .summary = "put out a member whose key is stolen, and cut its events",
    .usage = "[--dir D] [--after EVENT] [--cluster KEYFILE] [--force] [--yes] [--json] NAME",
    .text =
        "Puts a member out for ever. Its events that the running node holds still count. All\n"
        "others are taken back at every node, even if members have confirmed them. For a member\n"
        "that is only gone, use `gossip remove`. The machine can come back as a new node.\n",
    .notes =
        "NAME is a member's name, its name in clocks (n2#ab12), or at least eight digits of its\n"
        "key as `gossip peers` shows them.\n"
        "\n"
        "The node first waits up to 10 s until it has the events of the nodes that answer.\n"
        "The command warns of members that do not answer, and then asks, or needs --yes.\n"
        "Members that the evicted one had admitted stay. The answer lists them, and the last\n"
        "writes of the member. A second eviction with --after takes those back.\n"
        "\n"
        "The key can still read and sign through a member that lacks the eviction. The answer\n"
        "names such members, and `gossip wait revocations` waits until there is none.\n",
    .json = "{\"evicted\":\"n2\",\"key\":\"64 hex digits\",\"from\":[\"n2:6\"],\"admitted\":[],"
            "\"unheard\":[],\"repeated\":false,\"lacking\":[]}",
    .options = options,
    .examples = "  gossip evict --dir n1 n2\n"
                "  gossip evict --dir n1 --after n2:41 n2\n"
                "  gossip evict --dir n3 --cluster n1/cluster.key 5df6e0e2761359d3\n",
    .run = run,
};
