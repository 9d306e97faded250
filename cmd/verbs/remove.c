/* `gossip remove`: put out members that are gone, and keep what they wrote. */
#include "cmd/base/args/command.h"

#include "cmd/base/console/complain.h"
#include "cmd/base/directory.h"
#include "cmd/verbs/common/ask.h"

constexpr int NAMES_MAX = 200;

struct remove_options {
    const char *cluster;
    uint64_t silent_ms;
    bool force;
};

static enum exit_code run(struct command_line *line)
{
    struct ask question = {.method = "POST",
                           .path = "/v1/remove",
                           .unsure = "they may be removed: repeat the command"};
    struct remove_options options = {};
    struct text names = {};
    enum exit_code code;

    if (command_line_read(line, &options) && options.silent_ms > 0 && line->count > 0)
        command_line_refuse(line, "--silent-for takes the place of names");
    if (!command_line_check(line, options.silent_ms > 0 ? 0 : 1, NAMES_MAX))
        return line->code;
    for (int i = 0; i < line->count; i++)
        text_print(&names, "%s%s", i > 0 ? "," : "", line->arguments[i]);
    ask_add(&question, "name", names.data);
    ask_add_number(&question, "silent_for_ms", options.silent_ms);
    ask_add_number(&question, "force", options.force);
    question.retry_ms = options.silent_ms > 0 ? ASK_RETRY_MS : 0;
    question.plain = !line->json;
    code = names.failed
               ? complain_of_system("cannot ask the node on", line->directory, "free some memory")
               : ask_with_cluster_key(&question, line->directory, options.cluster);
    text_clear(&names);
    return code;
}

static const struct command_option options[] = {
    {.name = "cluster",
     OPTION_TEXT(struct remove_options, cluster),
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "the cluster's secret key (cluster.key in the node's directory; without it the node "
             "needs the right to evict, or for members that expire the right to remove)"},
    {.name = "silent-for",
     OPTION_TIME(struct remove_options, silent_ms),
     .value = "TIME",
     .text = "remove all members that no node has heard for so long, while this one ran"},
    {.name = "force",
     OPTION_FLAG(struct remove_options, force),
     .text = "allow the node to remove itself; with --silent-for, half of the members or more"},
    {.name = nullptr},
};

const struct command command_remove = {
    .name = "remove",
    .is_drastic = true,
    .group = GROUP_RUN,
    .offers = OFFER_AUTHOR,
    .summary = "put out members that are gone, and keep what they wrote",
    .usage =
        "[--dir D] [--cluster KEYFILE] [--force] [--json] NAME...\n"
        "       gossip remove [--dir D] [--cluster KEYFILE] [--force] [--json] --silent-for TIME",
    .text =
        "Puts members out for ever, at once. Nobody talks to them or keeps events for them any\n"
        "more, and their names are free. All that any member has of them still counts. For a\n"
        "stolen key use `gossip evict`, also after this command.\n",
    .notes =
        "NAME is as for `gossip evict`; up to 200 at once. If one is unknown, none is removed.\n"
        "The command names the members that lack the removal; `gossip wait revocations` waits for "
        "those.\n",
    .json = "{\"removed\":[{\"name\":\"n2\",\"key\":\"64 hex "
            "digits\"}],\"too_old\":[],\"repeated\":false,\"lacking\":[]}",
    .options = options,
    .examples = "  gossip remove --dir n1 n2 n3\n"
                "  gossip remove --dir n1 --silent-for 7d\n",
    .run = run,
};
