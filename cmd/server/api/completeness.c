/* Reads at a node that lacks its values: they say so, or wait until the node has them. */
#include "cmd/server/api/routes.h"

#include "gossip/library/host.h"

enum { DEFAULT_MS = 60000, EARLY_MS = 3000 };

static bool is_complete(struct api *api)
{
    return !api->options.has_not_joined && health_poll_values(api->options.gossip);
}

bool api_may_retry(struct api *api, const struct api_response *response)
{
    return response->retry == RETRY_WHEN_COMPLETE ? is_complete(api)
                                                  : !host_is_early(api->options.gossip);
}

static bool put_off(struct api *api, enum api_retry retry, uint64_t timeout_ms,
                    struct api_response *response)
{
    *response =
        (struct api_response){.pending = true, .retry = retry, .timeout_ms = (uint32_t)timeout_ms};
    if (retry == RETRY_WHEN_COMPLETE) {
        response->watchers = &api->watchers[api->asker];
        ++*response->watchers;
    }
    return true;
}

bool api_put_read_off(struct api *api, const struct api_request *request,
                      struct api_response *response)
{
    bool may_wait = request->may_wait && !api->ends;

    if (!request->route->reads_values)
        return false;
    /* A view waits within its stream. At a new node it shows nothing for a moment, so its headers
     * wait as long, and then tell the truth about what follows. */
    if (request->route->handle == api_handle_view && api->options.transport)
        return may_wait && host_is_early(api->options.gossip) &&
               put_off(api, RETRY_AFTER_START, EARLY_MS, response);
    if (!api_is_set(request, "complete") || is_complete(api))
        return false;
    if (may_wait)
        return !api_has_room(api, request, VERB_WAITS_MAX, response) ||
               put_off(api, RETRY_WHEN_COMPLETE, api_number(request, "timeout_ms", DEFAULT_MS),
                       response);
    if (api->options.transport)
        api_answer_error(response, 504, EXIT_TIMED_OUT, "the node still lacks its values",
                         "`gossip status` says what it waits for");
    else
        api_answer_error(response, 503, EXIT_NO_NODE,
                         "the node has never had all values, and is not running",
                         "start it with `gossip node` and its usual options");
    return true;
}

void api_tell_incomplete(struct api_response *response)
{
    response->complete = "no";
    text_print(&response->notice, "%sthis node has not caught up, so keys may be missing or old",
               response->notice.size > 0 ? "; " : "");
}

/* A backup has no home: whoever reads one knows that it is old. */
static bool is_stopped_among_others(const struct api *api)
{
    const struct subject subject = api_subject(api);

    return !subject.transport && subject.home && subject_count_others(&subject) > 0;
}

void api_tell_completeness(struct api *api, const struct api_request *request,
                           struct api_response *response)
{
    bool is_read = response->status == 200 || response->status == 404 || response->status == 409;

    if (!request->route->reads_values || !is_read)
        return;
    if (!api_is_set(request, "complete") && !is_complete(api)) {
        api_tell_incomplete(response);
        return;
    }
    response->complete = "yes";
    if (api_is_set(request, "complete") && is_stopped_among_others(api))
        text_print(&response->notice,
                   "%sthe node is stopped, and other members may have newer values",
                   response->notice.size > 0 ? "; " : "");
}
