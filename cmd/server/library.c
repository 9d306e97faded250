/* The calls of gossip/server.h that only programs need. */
#include "cmd/server/server.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/secrets.h"
#include "cmd/server/api/routes.h"
#include "cmd/server/invite/new_node.h"
#include "gossip/base/hex.h"
#include "gossip/format/identity.h"
#include "gossip/library/lifecycle.h"
#include "store/new_directory.h"
#include "transport/address.h"

constexpr int ARGUMENTS_MAX = 16;

/* A secret may stand where a path or a value should. Returns error. */
static int hand_over(int error, struct explanation *explanation, char *ret_explanation, size_t size)
{
    secrets_hide(explanation->text);
    explanation_copy(explanation, ret_explanation, size);
    return error;
}

/* ---- Making a node. ---- */

/* Returns what is wrong, or NULL. */
static const char *read_new_node(const struct gossip_new_node *given, struct gossip_new_node *wish,
                                 struct guest *guest)
{
    const char *fault = new_directory_read_wish(given, wish);

    if (fault)
        return fault;
    guest->name = wish->name;
    guest->timeout_ms = wish->timeout_ms > 0 ? wish->timeout_ms : GUEST_TIMEOUT_MS;
    return wish->invitation
               ? invite_line_read(wish->invitation, strlen(wish->invitation), &guest->line)
               : nullptr;
}

static int make_node(const char *path, const struct gossip_new_node *given,
                     struct explanation *explanation)
{
    struct guest guest = {.verb = "join"};
    struct gossip_new_node wish = {};
    const char *fault = path ? read_new_node(given, &wish, &guest) : "path is NULL";
    struct new_node node = {.verb = wish.invitation ? "join" : "init",
                            .guest = wish.invitation ? &guest : nullptr};
    int error = fault ? GOSSIP_ERR_INVALID : GOSSIP_OK;

    if (fault)
        explanation_set(explanation, "cannot make a node: %s", fault);
    else if (!node.guest)
        error = new_node_make_keys(&node, wish.name, wish.rights, wish.cluster, explanation);
    if (error == GOSSIP_OK)
        error = new_node_make(&node, path, explanation);
    new_node_clear(&node);
    gossip_wipe(&guest.line, sizeof(guest.line));
    return error == GOSSIP_ERR_UNCONFIRMED ? GOSSIP_ERR_NOT_FOUND : error;
}

int gossip_directory_create(const char *path, const struct gossip_new_node *node,
                            char *ret_explanation, size_t size)
{
    bool is_there = path && new_directory_has_node(path);
    locale_t before = server_enter();
    struct explanation explanation = {};
    int error = hand_over(is_there ? GOSSIP_OK : make_node(path, node, &explanation), &explanation,
                          ret_explanation, size);

    server_leave(before);
    return error < 0 ? error : !is_there;
}

/* ---- Running one. ---- */

/* NULL without memory. */
static char **copy_words(char *const words[])
{
    size_t count = 0;
    size_t size = 0;
    char **copy;
    char *next;

    for (; words && words[count]; count++)
        size += strlen(words[count]) + 1;
    copy = calloc(1, (count + 1) * sizeof(*copy) + size);
    if (!copy)
        return nullptr;
    next = (char *)(copy + count + 1);
    for (size_t i = 0; i < count; i++) {
        copy[i] = next;
        next = stpcpy(next, words[i]) + 1;
    }
    return copy;
}

static int check_address(const char *option, const char *text, struct explanation *explanation)
{
    struct address_parts parts;
    const char *reason;

    if (!text || address_parse(text, &parts, &reason) == GOSSIP_OK)
        return GOSSIP_OK;
    return explain(explanation, GOSSIP_ERR_INVALID, "--%s \"%s\": %s", option, text, reason);
}

static int check_addresses(const struct node_options *options, struct explanation *explanation)
{
    int error = check_address("listen", options->listen, explanation);

    for (size_t i = 0; i < options->join_count && error == GOSSIP_OK; i++)
        error = check_address("join", options->joins[i], explanation);
    return error < 0 ? error : check_address("advertise", options->advertise, explanation);
}

/* Without ret_server it only checks. */
static int open_server(char *const options[], char *ret_explanation, size_t size,
                       struct gossip_server **ret_server)
{
    static const struct command node = {.name = "node", .options = node_option_table};
    struct gossip_server *server = calloc(1, sizeof(*server));
    char **words = copy_words(options);
    struct command_line given = {.command = &node, .words = words, .is_of_program = true};
    locale_t before = server_enter();
    int error = GOSSIP_ERR_NOMEM;

    if (!server || !words)
        explanation_set(&given.explanation, "no memory to start a node; free some and try again");
    else
        error = node_options_read(&given, &server->options);
    if (error == GOSSIP_OK) {
        server->explanation = given.explanation;
        error = ret_server ? server_start(server)
                           : check_addresses(&server->options, &server->explanation);
        given.explanation = server->explanation;
    }
    if (error == GOSSIP_OK && ret_server) {
        server->words = words;
        *ret_server = server;
    } else {
        if (server)
            settings_clear(&server->options.settings);
        free(words);
        free(server);
    }
    server_leave(before);
    return hand_over(error, &given.explanation, ret_explanation, size);
}

int gossip_server_open(char *const options[], char *ret_explanation, size_t size,
                       struct gossip_server **ret_server)
{
    return open_server(options, ret_explanation, size, ret_server);
}

int gossip_server_check(char *const options[], char *ret_explanation, size_t size)
{
    return open_server(options, ret_explanation, size, nullptr);
}

struct gossip *gossip_server_node(const struct gossip_server *server)
{
    return server->gossip;
}

void gossip_server_close(struct gossip_server *server)
{
    locale_t before;

    if (!server)
        return;
    if (process_is_child(&server->process)) {
        gossip_server_disown(server);
        return;
    }
    before = server_enter();
    server_end(server);
    server_leave(before);
    settings_clear(&server->options.settings);
    free(server->words);
    free(server);
}

void gossip_server_disown(struct gossip_server *server)
{
    if (server->is_disowned)
        return;
    server->is_disowned = true;
    host_disown(server->gossip);
    for (size_t i = 0; i < API_ASKERS; i++) {
        http_disown(server->doors[i].http);
        if (server->doors[i].listener >= 0)
            close(server->doors[i].listener);
    }
    http_tcp_disown(server->probes.server);
    http_tcp_disown(server->page.server);
    if (server->probes.listener >= 0)
        close(server->probes.listener);
    if (server->page.listener >= 0)
        close(server->page.listener);
    gossip_transport_close(server->transport);
    server->store->ops->close(server->store);
}

/* ---- Requests. ---- */

static int digit_value(char digit)
{
    return hex_value(digit >= 'A' && digit <= 'F' ? (char)(digit - 'A' + 'a') : digit);
}

/* Decodes a part of a query in place. Returns its size. */
static size_t unescape(char *text)
{
    size_t size = 0;

    for (const char *at = text; *at; at++, size++) {
        uint8_t byte = *at == '+' ? ' ' : (uint8_t)*at;

        if (*at == '%' && digit_value(at[1]) >= 0 && digit_value(at[2]) >= 0) {
            byte = (uint8_t)(digit_value(at[1]) * 16 + digit_value(at[2]));
            at += 2;
        }
        text[size] = (char)byte;
    }
    text[size] = '\0';
    return size;
}

/* Cuts text into the parts of request. */
static bool read_request(char *text, struct api_argument *arguments, struct api_request *request)
{
    request->method = strsep(&text, " ");
    request->path = strsep(&text, "?");
    request->arguments = arguments;
    while (text && request->argument_count < ARGUMENTS_MAX) {
        char *value = strsep(&text, "&");
        char *name = strsep(&value, "=");

        if (unescape(name) > 0)
            arguments[request->argument_count++] =
                (struct api_argument){name, value, value ? unescape(value) : 0};
    }
    return request->path && !text;
}

static void answer(struct gossip_server *server, const struct route *route,
                   struct api_request request)
{
    struct file_path path = directory_path(&server->directory, DIRECTORY_CLUSTER);
    char key[GOSSIP_IDENTITY_TEXT_MAX] = "";
    struct gossip_cluster *cluster;
    struct explanation explanation;
    struct api_response late;

    if (route->body && node_files_cluster(path.text, false, &explanation, &cluster) >= 0) {
        gossip_cluster_to_text(cluster, key);
        gossip_cluster_destroy(cluster);
    }
    request.body = key;
    request.size = strlen(key);
    api_handle(server->api, &request, &server->answer);
    gossip_wipe(key, sizeof(key));
    /* A revocation is made by now, and would only wait for members to confirm it. */
    if (server->answer.wait && api_wait_look(server->api, server->answer.wait, true, &late)) {
        api_response_clear(&server->answer);
        server->answer = late;
    }
}

int gossip_server_ask(struct gossip_server *server, const char *request, bool as_json,
                      const char **ret_answer)
{
    struct api_argument arguments[ARGUMENTS_MAX];
    struct api_request parts = {.plain = !as_json};
    const struct route *route;
    int result = GOSSIP_ERR_INVALID;
    locale_t before;
    char *text;

    if (process_is_child(&server->process))
        return GOSSIP_ERR_CHILD;
    text = request ? strdup(request) : nullptr;
    if (!text)
        return request ? GOSSIP_ERR_NOMEM : result;
    before = server_enter();
    api_response_clear(&server->answer);
    if (read_request(text, arguments, &parts)) {
        route = route_find(&parts, false, &server->answer);
        if (route && !route->is_slow)
            answer(server, route, parts);
        if (!route || !route->is_slow)
            result = server->answer.status;
    }
    server_leave(before);
    free(text);
    if (result >= 0 && ret_answer)
        *ret_answer = server->answer.body.size > 0 ? server->answer.body.data : "";
    return result;
}
