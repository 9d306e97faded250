#include "cmd/server/api/api.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/answers/json.h"
#include "cmd/answers/names.h"
#include "cmd/server/api/live.h"
#include "cmd/server/api/routes.h"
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
    api->keeping.rules.flags = GOSSIP_KEEP_AFTER_ARRIVAL;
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
    if (api->watchers[api->asker] < WATCHERS_MAX)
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

/* ---- Requests. ---- */

void api_refuse_method(const char *allow, struct api_response *response)
{
    api_answer_error(response, 405, EXIT_USAGE, "this path does not take that method",
                     "the header Allow names the right one");
    snprintf(response->allow, sizeof(response->allow), "%s", allow);
}

void api_handle_probe(struct api *api, const struct api_request *request,
                      struct api_response *ret_response)
{
    const struct route *route;

    *ret_response = (struct api_response){0};
    route = route_find(request, true, ret_response);
    if (route)
        route->probe(api, ret_response);
}

void api_refuse_body(struct api_response *ret_response)
{
    *ret_response = (struct api_response){0};
    api_answer_error(ret_response, 413, EXIT_NO,
                     "the body is larger than 1048576 bytes; nothing was done",
                     "send less at once");
}

void api_refuse_user(struct api_response *ret_response)
{
    *ret_response = (struct api_response){0};
    api_answer_error(ret_response, 403, EXIT_PERMISSION,
                     "this socket serves only the node's user and root",
                     "ask its operator to start the node with --readers or --writers");
}

void api_refuse_expectation(struct api_response *ret_response)
{
    *ret_response = (struct api_response){0};
    api_answer_error(ret_response, 417, EXIT_USAGE, "the header Expect is not 100-continue",
                     "leave it out");
}

void api_refuse_host(const char *hint, struct api_response *ret_response)
{
    struct api_response response = {0};

    api_answer_error(&response, 403, EXIT_USAGE,
                     "the request is for another host than this machine", hint);
    *ret_response = response;
}

static void handle_subject(struct api *api, api_handler *handle, const struct api_request *request,
                           struct api_response *response)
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
           &(struct subject){.gossip = api->options.gossip,
                             .joins = api->options.joins,
                             .unheard_ms = api->options.unheard_ms,
                             .identity = api->options.identity,
                             .transport = api->options.transport,
                             .names = names,
                             .pruning = api_keeping(api),
                             .colour = request->plain && api_is_set(request, "colour")},
           request, response);
    names_destroy(names);
}

void api_handle(struct api *api, const struct api_request *request,
                struct api_response *ret_response)
{
    struct api_request routed = *request;
    struct api_response checked = {0};

    *ret_response = (struct api_response){0};
    routed.route = route_find(request, false, ret_response);
    if (!routed.route)
        return;
    api->asker = request->asker;
    if (request->asker > routed.route->least) {
        api_answer_error(ret_response, 403, EXIT_PERMISSION,
                         request->asker == API_READER
                             ? "this socket is only for reading"
                             : "this socket is only for reading and writing",
                         routed.route->least == API_WRITER
                             ? "use the directory of --writers"
                             : "ask the node's operator, who uses the node's own directory");
    } else if (routed.route->probe) {
        routed.route->probe(api, ret_response);
    } else if (api->failed < 0) {
        api_answer_failure(ret_response, api->failed);
    } else if (!route_check(routed.route, request, &checked)) {
        *ret_response = checked;
        return;
    } else if (routed.route->handle) {
        handle_subject(api, routed.route->handle, &routed, ret_response);
    } else {
        api_handle_publish(api, &routed, ret_response);
    }
    if (ret_response->notice.size == 0 && checked.notice.size > 0)
        text_add(&ret_response->notice, checked.notice.data);
    api_response_clear(&checked);
}
