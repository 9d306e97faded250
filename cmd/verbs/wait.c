/* `gossip wait`: wait until a node is up, in step, or has certain events. */
#include "cmd/base/args/command.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/directory.h"
#include "cmd/base/now.h"
#include "cmd/base/text.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/api/api.h"
#include "cmd/verbs/client/client.h"
#include "cmd/verbs/client/remote.h"
#include "cmd/verbs/common/ask.h"
#include "gossip/base/least.h"
#include "store/base/lock.h"

constexpr int DEFAULT_MS = 60000;
constexpr int LAST_MS = 24 * 3600 * 1000;
/* More time for the answer that the time is over: the node's disk may stall. */
constexpr int GRACE_MS = 30000;
constexpr int LAUNCH_MS = 5000; /* A node that was just launched has locked its store by then. */
constexpr int LEAST_MS = 1000; /* A name server and a host get so long, even if the time is over. */
constexpr int LOOK_MS = 20;    /* The time between two looks whether a node is up. */

/* Asks whether the node answers, and returns as client_head(). A node that is ending may still
 * accept a connection. */
static int ask_for_life(struct client *client, int patience_ms)
{
    struct http_head head;

    client->patience_ms = patience_ms;
    return client_send(client, "GET", "/v1/start", true, nullptr, 0) ? client_head(client, &head)
                                                                     : HTTP_ERR_AWAY;
}

/* Looks once. EXIT_OK: a node is up. EXIT_NO_NODE, without an error message: not yet. */
static enum exit_code look(const char *path, bool must_answer, uint64_t end_ms)
{
    struct directory directory;
    struct client client;
    struct stat status;
    enum exit_code code;

    if (!remote_is_url(path) && stat(path, &status) < 0 && errno == ENOENT)
        return EXIT_NO_NODE;
    code = client_locate(path, EXIT_CONFIGURATION, &directory, nullptr);
    if (code != EXIT_OK)
        return code;
    end_ms = most(end_ms, now_ms() + LEAST_MS);
    code = client_connect_until(&directory, end_ms, &client, nullptr);
    if (code == EXIT_OK) {
        int error = HTTP_OK;

        /* A proxy takes connections also while the node is away. */
        if (remote_is_url(path))
            error = ask_for_life(
                &client, (int)least(most((uint64_t)timeout_until(end_ms), LEAST_MS), GRACE_MS));
        else if (must_answer)
            error = ask_for_life(&client, GRACE_MS);
        /* The request that follows says what else has answered, and waits for a node that stalls.
         */
        if (error != HTTP_OK && (must_answer || (error != HTTP_ERR_FOREIGN && !client.timed_out)))
            code = EXIT_NO_NODE;
        client_close(&client);
    }
    directory_close(&directory);
    return code;
}

/* Waits for a node. Neither the node nor its directory need exist yet. */
static enum exit_code wait_up(const char *path, uint32_t timeout_ms, bool json)
{
    uint64_t end_ms = now_ms() + timeout_ms;
    struct text line = {};
    struct stat status;
    enum exit_code code;

    while ((code = look(path, true, end_ms)) == EXIT_NO_NODE && now_ms() < end_ms)
        nanosleep(&(struct timespec){.tv_nsec = LOOK_MS * 1000000L}, nullptr);
    if (code == EXIT_NO_NODE) {
        if (remote_is_url(path))
            remote_complain_of_absence(path, nullptr);
        else if (stat(path, &status) < 0 && strstr(path, "://"))
            complain("no node is up on %s: the URL of a node is http://HOST:PORT", path);
        else if (stat(path, &status) < 0)
            complain(
                "no node is up on %s: there is no such directory; `gossip init --dir %s` makes one",
                path, shell_word(path).text);
        else
            complain("no node is up on %s; if it was started, its log tells why it has ended",
                     path);
        return EXIT_TIMED_OUT;
    }
    if (code != EXIT_OK)
        return code;
    if (json)
        json_yes("up", &line);
    else
        text_print(&line, "the node on %s is up", path);
    text_add(&line, "\n");
    return output_print(&line);
}

/* Waits for a node that is starting, and takes that time from *timeout_ms. If none comes to a
 * directory, the request says so. */
static enum exit_code await_start(const char *path, uint32_t *timeout_ms)
{
    uint64_t begun_ms = now_ms();
    uint64_t spent_ms = 0;
    enum exit_code code = EXIT_OK;
    char lock[PATH_MAX];
    long pid;

    snprintf(lock, sizeof(lock), "%s/" DIRECTORY_STORE ".lock", path);
    while ((spent_ms < *timeout_ms || (spent_ms == 0 && remote_is_url(path))) &&
           (remote_is_url(path) || access(path, F_OK) == 0) &&
           (code = look(path, false, begun_ms + *timeout_ms)) == EXIT_NO_NODE &&
           (spent_ms < LAUNCH_MS || lock_find_holder(lock, &pid))) {
        nanosleep(&(struct timespec){.tv_nsec = LOOK_MS * 1000000L}, nullptr);
        spent_ms = now_ms() - begun_ms;
    }
    if (remote_is_url(path))
        spent_ms = now_ms() - begun_ms; /* The last look may have taken long. */
    *timeout_ms = spent_ms < *timeout_ms ? *timeout_ms - (uint32_t)spent_ms : 0;
    if (code != EXIT_NO_NODE)
        return code;
    if (!remote_is_url(path))
        return EXIT_OK;
    remote_complain_of_absence(path, nullptr);
    return EXIT_NO_NODE;
}

/* Reads a token from standard input and removes its newline. */
static enum exit_code read_token(struct text *ret_token)
{
    char block[4096];
    ssize_t count;

    /* Stop when it is too large. The node will refuse it and say so. */
    while (
        ret_token->size <= API_BODY_MAX &&
        ((count = read(STDIN_FILENO, block, sizeof(block))) > 0 || (count < 0 && errno == EINTR)))
        if (count > 0)
            text_add_bytes(ret_token, block, (size_t)count);
    if (ret_token->size <= API_BODY_MAX && count < 0)
        return complain_of_system("cannot read", "standard input", "check what it comes from");
    if (ret_token->failed)
        return complain_of_memory("no memory for the token");
    while (ret_token->size > 0 && strchr("\r\n", ret_token->data[ret_token->size - 1]))
        ret_token->data[--ret_token->size] = '\0';
    if (ret_token->size > 0)
        return EXIT_OK;
    complain("standard input holds no token; `gossip clock --token` prints one");
    return EXIT_USAGE;
}

struct wait_options {
    uint32_t timeout_ms;
    const char *dot; /* The event of `received`; else NULL. */
    uint64_t by;
    bool is_direct;
    bool is_all;
};

/* Sends the request. A long token goes into the body. */
static enum exit_code wait_node(const struct command_line *line, const char *name,
                                const char *value, const struct wait_options *options)
{
    uint32_t timeout_ms = options->timeout_ms;
    enum exit_code code = await_start(line->directory, &timeout_ms);
    struct ask question = {.method = "GET",
                           .path = "/v1/wait",
                           .plain = !line->json,
                           .patience_ms = (int)timeout_ms + GRACE_MS};

    ask_add_timeout(&question, timeout_ms);
    if (strlen(value) > CLIENT_ARGUMENT_MAX) {
        question.body = value;
        question.size = strlen(value);
    } else {
        ask_add(&question, name, value);
    }
    ask_add(&question, "dot", options->dot);
    ask_add_number(&question, "all", options->is_all);
    ask_add_number(&question, "by", options->by);
    ask_add_number(&question, "direct", options->is_direct);
    return code != EXIT_OK ? code : ask(&question, line->directory);
}

static enum exit_code run(struct command_line *line)
{
    struct wait_options options = {.timeout_ms = DEFAULT_MS};
    struct text token = {};
    const char *what;
    enum exit_code code;

    if (!command_line_read(line, &options) || !command_line_check(line, 1, 2))
        return line->code;
    what = line->arguments[0];
    if (options.is_all && strcmp(what, "in-step") != 0) {
        command_line_refuse(line, "--all goes with in-step");
        return line->code;
    }
    if (line->count == 2 && strcmp(what, "received") == 0) {
        options.dot = line->arguments[1];
        options.by = most(options.by, 1);
        return wait_node(line, "for", what, &options);
    }
    if (options.by > 0 || options.is_direct) {
        command_line_refuse(line, "%s goes with received EVENT",
                            options.by > 0 ? "--by" : "--direct");
        return line->code;
    }
    if (line->count == 1 && strcmp(what, "up") == 0)
        return wait_up(line->directory, options.timeout_ms, line->json);
    if (line->count == 1 && (strcmp(what, "in-step") == 0 || strcmp(what, "caught-up") == 0 ||
                             strcmp(what, "revocations") == 0))
        return wait_node(line, "for", what, &options);
    if (line->count == 1 || strcmp(what, "clock") != 0) {
        command_line_refuse_form(line,
                                 "say what to wait for: caught-up, up, in-step, or clock TOKEN; "
                                 "or received EVENT, or revocations");
        return line->code;
    }
    if (strcmp(line->arguments[1], "-") != 0)
        return wait_node(line, "clock", line->arguments[1], &options);
    code = read_token(&token);
    if (code == EXIT_OK)
        code = wait_node(line, "clock", token.data, &options);
    text_clear(&token);
    return code;
}

static const struct command_option wait_options[] = {
    {.name = "timeout",
     OPTION_SECONDS(struct wait_options, timeout_ms, 0, LAST_MS),
     .value = "TIME",
     .text = "how long at most: 500ms, 10s, 2m or 1h; 0 only looks (60s)"},
    {.name = "by",
     OPTION_COUNT(struct wait_options, by),
     .value = "K",
     .text = "for received: how many other members (1)"},
    {.name = "direct",
     OPTION_FLAG(struct wait_options, is_direct),
     .text = "for received: count only members that answer this node"},
    {.name = "all",
     OPTION_FLAG(struct wait_options, is_all),
     .text = "for in-step: leave out no member"},
    {.name = nullptr},
};

const struct command command_wait = {
    .name = "wait",
    .group = GROUP_STATE,
    .offers = OFFER_WORDS,
    .words = "up caught-up in-step clock received revocations",
    .summary = "wait until a node is up, in step, or has certain events",
    .usage = "[--dir D] [--timeout TIME] [--json]\n"
             "                   up | caught-up | in-step [--all] | clock TOKEN\n"
             "                   | received EVENT [--by K] [--direct] | revocations",
    .text =
        "up: waits until a node runs on the directory and answers. The directory need not exist\n"
        "yet.\n"
        "\n"
        "caught-up: waits until the node has every event that its peers have now. They may go\n"
        "on writing.\n"
        "\n"
        "in-step: waits until a new exchange shows that every node that answers has the same\n"
        "events, and there is at least one. While nodes write, that may never be so.\n"
        "\n"
        "Both first ask the members that this node does not hear, and give them one to three\n"
        "seconds, within the timeout. They leave out those that still do not answer, and name "
        "them\n"
        "on standard error, or in JSON as `without`. With --all, in-step leaves out nobody: every\n"
        "member must answer this node itself, and the timeout names those that do not.\n"
        "\n"
        "clock TOKEN: waits until the node has all events of a token of `gossip clock --token`,\n"
        "from this node or another one. If TOKEN is -, it is read from standard input.\n"
        "TOKEN may also name events, as n1:3 or '{n1:3 n2:1}'.\n"
        "\n"
        "received EVENT: waits until K other members have confirmed that they saved the event.\n"
        "\n"
        "revocations: waits until every member has confirmed all evictions, removals and renewals\n"
        "that this node has. Until then a revoked key can act through the others.\n",
    .notes = "After the timeout it exits with 4 and says what is missing. All but `wait up` exit\n"
             "with 3 if no node runs or begins to start within 5 s.\n",
    .json = "{\"up\":true}, {\"caught_up\":2}, {\"in_step\":2}, {\"confirmed_by\":2}, as clock, or "
            "{\"dot\":\"n1:7\",\"received_by\":2,\"indirect\":0}; after caught_up and in_step, "
            "without lists the members that were left out",
    .options = wait_options,
    .examples = "  gossip node --dir n1 --listen :7001 & gossip wait --dir n1 up\n"
                "  gossip wait --dir n1 caught-up\n"
                "  gossip wait --dir n1 in-step --all\n"
                "  gossip wait --dir n1 received $(gossip publish --dir n1 paid) --by 2\n"
                "  gossip wait --dir n2 clock $(gossip clock --dir n1 --token) --timeout 10s\n",
    .run = run,
};
