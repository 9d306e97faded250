/* Finds the route of a request, checks who may ask it, and calls its handler. */
#include "cmd/server/api/api.h"

#include <stdio.h>
#include <string.h>

#include "cmd/server/api/routes.h"
#include "cmd/server/api/state.h"
#include "cmd/server/api/tokens.h"

static bool is_at(const struct route *route, const struct api_request *request, bool only_probes)
{
    size_t length = strlen(route->path);

    return strncmp(route->path, request->path, length) == 0 && (!only_probes || route->probe) &&
           (!request->path[length] ||
            (route->form == ROUTE_LIST && strcmp(request->path + length, ROUTE_ARRAY) == 0));
}

const struct route *route_find(const struct api_request *request, bool only_probes,
                               struct api_response *response)
{
    struct text allow = {};

    for (const struct route *route = routes; route < routes + route_count; route++)
        if (is_at(route, request, only_probes) &&
            strcmp(route->method, route_is_read(request) ? "GET" : request->method) == 0)
            return route;
    for (const struct route *route = routes; route < routes + route_count; route++)
        if (is_at(route, request, only_probes))
            text_print(&allow, "%s%s%s", allow.size ? ", " : "", route->method,
                       route->probe ? ", HEAD" : "");
    if (allow.failed)
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
    else if (allow.size > 0)
        api_refuse_method(allow.data, response);
    else
        api_answer_error(response, 404, EXIT_USAGE, "there is nothing at this path",
                         only_probes
                             ? "ask for /healthz, /readyz or /metrics; all else is on the node's "
                               "socket"
                             : "docs/reference/api.md, or gossip-api(7), lists all paths");
    text_clear(&allow);
    return nullptr;
}

void api_handle_probe(struct api *api, const struct api_request *request,
                      struct api_response *ret_response)
{
    const struct route *route;

    *ret_response = (struct api_response){};
    route = route_find(request, true, ret_response);
    if (route)
        route->probe(api, ret_response);
}

static void handle_subject(struct api *api, api_handler *handle, const struct api_request *request,
                           struct api_response *response)
{
    struct subject subject = api_subject(api);

    /* Values have no clock in their text, and to fold looks at every author. */
    subject.folding =
        handle == api_handle_value || handle == api_handle_sum || handle == api_handle_values
            ? FOLD_NONE
            : api_folding(request);
    subject.names = api_names(api, api_is_set(request, "full"), subject.folding);
    subject.colour = request->plain && api_is_set(request, "colour");
    if (subject.names)
        handle(api, &subject, request, response);
    else
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
}

static enum api_asker rank_of(const struct api_request *request)
{
    const struct permit *permit = request->permit;

    return !permit ? request->asker : permit->may_write ? API_WRITER : API_READER;
}

static bool may_ask(const struct api_request *request, struct api_response *response)
{
    const struct permit *permit = request->permit;
    enum api_asker rank = rank_of(request);
    bool is_for_writers = request->route->least == API_WRITER;
    char error[64];
    const char *shows = request->route->shows;

    if (rank <= request->route->least && !(shows && !*shows) &&
        !permit_shows(permit, shows ? api_argument(request, shows) : nullptr)) {
        char advice[sizeof(permit->prefix_text) + 96];

        snprintf(advice, sizeof(advice), "this request takes no key; in others, %s",
                 permit->prefix_text);
        api_answer_error(response, 403, EXIT_PERMISSION, PERMIT_UNSHOWN,
                         shows ? permit->prefix_text : advice);
        return false;
    }
    if (rank <= request->route->least)
        return true;
    snprintf(error, sizeof(error), "this %s is only for reading%s", permit ? "token" : "socket",
             rank == API_READER ? "" : " and writing");
    api_answer_error(response, 403, EXIT_PERMISSION, error,
                     !is_for_writers ? "ask the node's operator, who uses the node's own directory"
                     : permit        ? "ask the node's operator for a token that may write"
                                     : "use the directory of --writers");
    return false;
}

bool api_may_ask(const struct api_request *request, struct api_response *ret_response)
{
    struct api_request routed = *request;

    routed.route = route_find(request, false, ret_response);
    return routed.route &&
           (rank_of(request) <= routed.route->least || may_ask(&routed, ret_response));
}

void api_handle(struct api *api, const struct api_request *request,
                struct api_response *ret_response)
{
    struct api_request routed = *request;
    bool is_array;

    *ret_response = (struct api_response){};
    routed.route = route_find(request, false, ret_response);
    if (!routed.route)
        return;
    is_array = api_wants_array(&routed);
    routed.plain = request->plain && !is_array;
    api->asker = request->asker;
    if (!may_ask(&routed, ret_response))
        return;
    if (routed.route->probe) {
        routed.route->probe(api, ret_response);
    } else if (api_failure(api) < 0) {
        api_answer_failure(ret_response, api_failure(api));
    } else if (!route_check(routed.route, request, ret_response)) {
        return;
    } else if (routed.route->handle) {
        if (!api_put_read_off(api, &routed, ret_response))
            handle_subject(api, routed.route->handle, &routed, ret_response);
    } else {
        api_handle_publish(api, &routed, ret_response);
    }
    if (is_array && routed.route->handle && ret_response->status == 200) {
        api_make_array(ret_response);
        api_answer_as(ret_response, API_JSON);
    }
    api_tell_completeness(api, &routed, ret_response);
}
