#include "cmd/server/api/api.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/answers/json.h"
#include "cmd/answers/names.h"
#include "cmd/server/api/live.h"
#include "cmd/server/api/state.h"
#include "cmd/server/api/wait.h"

int api_create(const struct api_options *options, struct api **ret_api)
{
    struct gossip_time *time = gossip_system_time();
    struct api *api = malloc(sizeof(*api));

    if (!api)
        return GOSSIP_ERR_NOMEM;
    *api = (struct api){.options = *options,
                        .keeping = {.rules = options->keep, .kept = GOSSIP_KEPT_FOR_NOW},
                        .start_ms = time->ops->wall_ms(time),
                        .live = live_create()};
    api->keeping.rules.alone_ms = GOSSIP_ALONE_MS;
    if (!api->live) {
        free(api);
        return GOSSIP_ERR_NOMEM;
    }
    *ret_api = api;
    return GOSSIP_OK;
}

void api_destroy(struct api *api)
{
    if (!api)
        return;
    assert(!api->streams);
    if (api->backup.running)
        api->options.store->ops->backup_end(api->options.store);
    api_forget_backup(&api->backup);
    live_destroy(api->live);
    free(api);
}

bool api_stop_asked(const struct api *api)
{
    return api->stop_asked;
}

void api_refuse_publications(struct api *api)
{
    api->refuses_publications = true;
}

void api_end_streams(struct api *api)
{
    api->ends = true;
}

bool api_has_room(const struct api *api, struct api_response *response)
{
    if (api->watchers < WATCHERS_MAX)
        return true;
    api_answer_error(response, 503, EXIT_NO, "too many requests watch or wait already",
                     "end one of them");
    return false;
}

void api_fail(struct api *api, int error)
{
    api->failed = error;
}

void api_response_clear(struct api_response *response)
{
    text_clear(&response->body);
    text_clear(&response->notice);
    api_stream_close(response->stream);
    api_lines_destroy(response->lines);
    api_wait_close(response->wait);
    *response = (struct api_response){0};
}

/* ---- Answers. ---- */

void api_answer_error(struct api_response *response, int status, enum exit_code exit_code,
                      const char *error, const char *hint)
{
    api_response_clear(response);
    response->status = status;
    response->exit_code = exit_code;
    response->type = "application/json";
    json_error(error, hint, &response->body);
    text_add(&response->body, "\n");
    if (response->body.failed)
        text_clear(&response->body);
}

void api_answer_failure(struct api_response *response, int error)
{
    switch (error) {
    case GOSSIP_ERR_NOMEM:
        api_answer_error(response, 503, EXIT_MEMORY, "the node has no memory left for this answer",
                         "try again");
        break;
    case GOSSIP_ERR_DAMAGED:
        api_answer_error(response, 500, EXIT_DAMAGED, "what is stored contradicts itself",
                         "stop the node and run `gossip verify`");
        break;
    case GOSSIP_ERR_IO:
        api_answer_error(response, 500, EXIT_INPUT_OUTPUT, "the store could not be read",
                         "look at the node's log and at the disk");
        break;
    case GOSSIP_ERR_INDEXING:
        api_answer_error(response, 503, EXIT_TIMED_OUT, "the node is still indexing its keys",
                         "try again in a moment");
        break;
    case GOSSIP_ERR_PRUNED:
        api_answer_error(response, 410, EXIT_NO, "the answer needs events that are pruned here",
                         "ask a node that keeps more of them");
        break;
    case GOSSIP_ERR_OBSERVER:
        api_answer_error(response, 501, EXIT_NO,
                         "this node is an observer, and keeps no events or values",
                         "ask a node that keeps them");
        break;
    default:
        api_answer_error(response, 500, EXIT_NO, gossip_strerror(error), "look at the node's log");
        break;
    }
}

void api_answer(struct api_response *response, bool plain)
{
    if (!plain)
        text_add(&response->body, "\n");
    if (response->body.failed) {
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        return;
    }
    response->status = 200;
    response->exit_code = EXIT_OK;
    response->type = plain ? "text/plain; charset=utf-8" : "application/json";
}

const char *api_argument_bytes(const struct api_request *request, const char *name,
                               size_t *ret_size)
{
    return request->argument ? request->argument(request->context, name, ret_size) : NULL;
}

const char *api_argument(const struct api_request *request, const char *name)
{
    size_t size;

    return api_argument_bytes(request, name, &size);
}

bool api_read_token(const struct api_request *request, const char *name, struct text *ret_text,
                    struct api_response *response)
{
    const char *value = api_argument(request, name);
    const char *body = request->body;
    size_t size = request->size;

    if (!value && size > API_BODY_MAX) {
        api_answer_error(response, 413, EXIT_USAGE, "the token is larger than 1048576 bytes",
                         "a token or cursor is copied whole, as it was printed");
        return false;
    }
    while (!value && size > 0 && (body[size - 1] == '\n' || body[size - 1] == '\r'))
        size--;
    if (value)
        text_add(ret_text, value);
    else if (size > 0)
        text_add_bytes(ret_text, body, size);
    if (ret_text->failed)
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
    return !ret_text->failed;
}

bool api_is_set(const struct api_request *request, const char *name)
{
    const char *value = api_argument(request, name);

    return value && strcmp(value, "1") == 0;
}

/* ---- The handler of each request. ---- */

static const struct {
    const char *method;
    const char *path;
    api_view_handler *handle; /* NULL: a publication, which needs no view. */
} routes[] = {
    {"POST", "/v1/events", NULL},
    {"GET", "/v1/value", api_handle_value},
    {"PUT", "/v1/value", NULL},
    {"DELETE", "/v1/value", NULL},
    {"GET", "/v1/keys", api_handle_keys},
    {"GET", "/v1/log", api_handle_log},
    {"GET", "/v1/watch", api_handle_watch},
    {"GET", "/v1/wait", api_handle_wait},
    {"GET", "/v1/clock", api_handle_clock},
    {"GET", "/v1/relation", api_handle_relation},
    {"GET", "/v1/peers", api_handle_peers},
    {"GET", "/v1/members", api_handle_members},
    {"GET", "/v1/status", api_handle_status},
    {"GET", "/v1/live", api_handle_live},
    {"GET", "/v1/start", api_handle_start},
    {"GET", "/v1/problems", api_handle_problems},
    {"GET", "/v1/proofs", api_handle_proofs},
    {"GET", "/v1/proof", api_handle_proof},
    {"GET", "/v1/proof/record", api_handle_proof_record},
    {"GET", "/v1/export", api_handle_export},
    {"POST", "/v1/backup", api_handle_backup_begin},
    {"GET", "/v1/backup", api_handle_backup},
    {"GET", "/v1/invitations", api_handle_invitations},
    {"POST", "/v1/invitations", api_handle_invite},
    {"DELETE", "/v1/invitations", api_handle_revoke},
    {"POST", "/v1/renew", api_handle_renew},
    {"POST", "/v1/evict", api_handle_evict},
    {"POST", "/v1/remove", api_handle_remove},
    {"POST", "/v1/admit", api_handle_admit},
    {"POST", "/v1/take-floor", api_handle_take_floor},
    {"POST", "/v1/leave", api_handle_leave},
    {"POST", "/v1/prune", api_handle_prune},
    {"POST", "/v1/stop", api_handle_stop},
    {"POST", "/v1/faults", api_handle_faults},
};

static const struct {
    const char *path;
    api_probe_handler *handle;
} probes[] = {
    {"/healthz", api_handle_healthz},
    {"/readyz", api_handle_readyz},
    {"/metrics", api_handle_metrics},
};

void api_refuse_method(const char *allow, struct api_response *response)
{
    api_answer_error(response, 405, EXIT_USAGE, "this path does not take that method",
                     "the header Allow names the right one");
    response->allow = allow;
}

/* Returns false if the path is not a probe. */
static bool handle_probe(struct api *api, const struct api_request *request,
                         struct api_response *response)
{
    for (size_t i = 0; i < sizeof(probes) / sizeof(probes[0]); i++) {
        if (strcmp(probes[i].path, request->path) != 0)
            continue;
        if (strcmp(request->method, "GET") == 0 || strcmp(request->method, "HEAD") == 0)
            probes[i].handle(api, response);
        else
            api_refuse_method("GET, HEAD", response);
        return true;
    }
    return false;
}

void api_handle_probe(struct api *api, const struct api_request *request,
                      struct api_response *ret_response)
{
    struct api_response response = {0};

    if (!handle_probe(api, request, &response))
        api_answer_error(&response, 404, EXIT_USAGE, "there is nothing at this path",
                         "ask for /healthz, /readyz or /metrics; all else is on the node's socket");
    *ret_response = response;
}

void api_refuse_host(const char *hint, struct api_response *ret_response)
{
    struct api_response response = {0};

    api_answer_error(&response, 403, EXIT_USAGE,
                     "the request is for another host than this machine", hint);
    *ret_response = response;
}

/* C code would read such an argument only up to the zero byte, and so misread it. */
static void refuse_zero(const char *name, struct api_response *response)
{
    struct text message = {0};

    text_print(&message, "the argument %s has a zero byte", name);
    if (message.failed)
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
    else
        api_answer_error(response, 400, EXIT_USAGE, message.data, "leave out the %00");
    text_clear(&message);
}

static void handle_view(struct api *api, api_view_handler *handle,
                        const struct api_request *request, struct api_response *response)
{
    struct names *names;
    int error = names_of(api->options.gossip, &names);

    if (error < 0) {
        api_answer_failure(response, error);
        return;
    }
    if (api_is_set(request, "full"))
        names_show_all(names);
    handle(api,
           &(struct view){.gossip = api->options.gossip,
                          .joins = api->options.joins,
                          .identity = api->options.identity,
                          .transport = api->options.transport,
                          .names = names,
                          .pruning = api_keeping(api),
                          .colour = request->plain && api_is_set(request, "colour")},
           request, response);
    names_destroy(names);
}

/* For the header Allow. method is one of those that the path takes. */
static const char *methods_of(const char *path, const char *method)
{
    if (strcmp(path, "/v1/value") == 0)
        return "GET, PUT, DELETE";
    return strcmp(path, "/v1/invitations") == 0 ? "GET, POST, DELETE" : method;
}

void api_handle(struct api *api, const struct api_request *request,
                struct api_response *ret_response)
{
    struct api_response response = {0};
    const char *allow = NULL;

    if (handle_probe(api, request, &response)) {
        *ret_response = response;
        return;
    }
    if (api->failed < 0) {
        api_answer_failure(&response, api->failed);
        *ret_response = response;
        return;
    }
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        if (strcmp(routes[i].path, request->path) != 0)
            continue;
        allow = methods_of(routes[i].path, routes[i].method);
        if (strcmp(routes[i].method, request->method) != 0)
            continue;
        if (request->with_zero)
            refuse_zero(request->with_zero, &response);
        else if (routes[i].handle)
            handle_view(api, routes[i].handle, request, &response);
        else
            api_handle_publish(api, request, &response);
        *ret_response = response;
        return;
    }
    if (allow) {
        api_refuse_method(allow, &response);
    } else {
        api_answer_error(&response, 404, EXIT_USAGE, "there is nothing at this path",
                         "docs/reference/api.md, or gossip-api(7), lists all paths");
    }
    *ret_response = response;
}
