/* Reads at a node that lacks its values: they wait, fail, or say so. The library has the rule. */
#include "cmd/server/api/routes.h"

#include <string.h>

#include "cmd/base/json_writer.h"
#include "gossip/base/least.h"
#include "gossip/library/admin/health.h"
#include "gossip/library/reads/lacking.h"

/* 0: the request takes what is there. */
static enum gossip_use use_of(const struct api *api, const struct api_request *request)
{
    enum route_reads reads = request->route->reads;
    const char *after;

    if (reads == READS_NOTHING)
        return 0;
    if (api_is_set(request, "complete"))
        return api_wants_complete(api, request) ? GOSSIP_USE_ACT : 0;
    if (reads == READS_VALUES)
        return api_is_set(request, "partial") ? 0 : GOSSIP_USE_READ;
    after = request->route->handle == api_handle_watch ? api_argument(request, "after") : nullptr;
    return after && strcmp(after, "now") == 0 && !api_is_set(request, "partial") ? GOSSIP_USE_ACT
                                                                                 : 0;
}

uint64_t api_retry_in_ms(struct api *api, const struct api_response *response, uint64_t waited_ms)
{
    struct gossip *gossip = api->options.gossip;

    if (gossip_values_ready(gossip, response->retry, 0) != GOSSIP_ERR_INDEXING)
        return 0;
    if (response->timeout_ms != UINT32_MAX)
        return response->timeout_ms - least(waited_ms, response->timeout_ms);
    return host_values_patience_ms(gossip, waited_ms);
}

static bool is_out(int error)
{
    return error == GOSSIP_ERR_LEFT || error == GOSSIP_ERR_EVICTED;
}

static void refuse(struct api *api, int error, struct api_response *response)
{
    const struct subject subject = api_subject(api);

    if (is_out(error))
        api_answer_failure(response, error);
    else if (!subject.transport)
        api_answer_error(response, 503, EXIT_NO_NODE,
                         "the node has never had all values, and is not running",
                         "start it with `gossip node` and its usual options; " PARTIAL_STEP);
    else if (!host_has_never_had_values(subject.gossip))
        api_answer_error(response, 504, EXIT_TIMED_OUT, "the node still lacks its values",
                         "`gossip status` says what it waits for; " PARTIAL_STEP);
    else
        api_answer_error(response, 504, EXIT_TIMED_OUT,
                         "the node still lacks its values, and has never had them",
                         BOOTSTRAP_STEP "; " PARTIAL_STEP);
}

static int judge(struct api *api, enum gossip_use use)
{
    struct gossip *gossip = api->options.gossip;
    int error = gossip_values_ready(gossip, use, 0);

    /* A backup has no home: whoever reads one knows that it is old. */
    if (!api->options.transport && !api->options.home && use == GOSSIP_USE_READ)
        return GOSSIP_OK;
    if (error >= 0 && !api->options.transport && host_has_never_had_values(gossip))
        return GOSSIP_ERR_INDEXING;
    /* The read itself reports other errors. */
    return error == GOSSIP_ERR_INDEXING || is_out(error) ? error : GOSSIP_OK;
}

bool api_put_read_off(struct api *api, const struct api_request *request,
                      struct api_response *response)
{
    enum gossip_use use = use_of(api, request);
    int error = use == 0 ? GOSSIP_OK : judge(api, use);
    bool may_answer;

    /* A node that is out gets no more events, and still shows those that it has. */
    if (error >= 0 ||
        (is_out(error) && request->route->reads != READS_VALUES && api_is_set(request, "complete")))
        return false;
    may_answer = error == GOSSIP_ERR_INDEXING && use == GOSSIP_USE_READ &&
                 !host_has_never_had_values(api->options.gossip);
    if (error != GOSSIP_ERR_INDEXING || !request->may_wait || api->ends) {
        if (!may_answer)
            refuse(api, error, response);
        return !may_answer;
    }
    /* At a restarted node, such a view waits within its stream for as long as its client likes. */
    if (request->route->handle == api_handle_view && use == GOSSIP_USE_ACT &&
        !api_is_set(request, "dump") && !api_argument(request, "timeout_ms") &&
        !host_has_never_had_values(api->options.gossip))
        return false;
    if (!api_has_room(api, request, WATCHER_WAIT, response)) {
        if (may_answer)
            api_response_clear(response);
        return !may_answer;
    }
    *response =
        (struct api_response){.pending = true,
                              .retry = use,
                              .put_off_at = gossip_last_delivery(api->options.gossip),
                              .timeout_ms = (uint32_t)api_number(request, "timeout_ms", UINT32_MAX),
                              .watchers = watchers_enter(api, request, WATCHER_WAIT)};
    return true;
}

static void tell_of_being_out(struct api_response *response)
{
    response->complete = "no";
    api_add_notice(response, "this node is out of its cluster, so keys may be missing or old");
}

static bool is_stopped_among_others(const struct api *api)
{
    const struct subject subject = api_subject(api);

    return !subject.transport && subject.home && subject_count_others(&subject) > 0;
}

void api_tell_completeness(struct api *api, const struct api_request *request,
                           struct api_response *response)
{
    struct gossip *gossip = api->options.gossip;
    enum route_reads reads = request->route->reads;
    bool is_read = response->status == 200 || response->status == 404 || response->status == 409;

    if (reads < READS_EVENTS || !is_read)
        return;
    if (!api_wants_complete(api, request) &&
        !(reads == READS_VALUES ? host_is_complete(gossip) : health_poll_values(gossip))) {
        if (reads == READS_VALUES && is_out(host_admit(gossip, GOSSIP_USE_READ)))
            tell_of_being_out(response);
        else
            api_tell_incomplete(response);
        return;
    }
    response->complete = "yes";
    if (api_is_set(request, "complete") && is_stopped_among_others(api))
        api_add_notice(response, "the node is stopped, and other members may have newer values");
}

void api_handle_bootstrap(struct api *, const struct subject *subject,
                          const struct api_request *request, struct api_response *response)
{
    int result = gossip_bootstrap(subject->gossip);

    if (result == GOSSIP_ERR_EXISTS) {
        api_answer_error(response, 409, EXIT_NO,
                         "a member answers, and has more than this node; nothing was changed",
                         "run `gossip wait caught-up`");
        return;
    }
    if (result < 0) {
        api_answer_unchanged(subject, response, result);
        return;
    }
    if (request->plain) {
        text_add(&response->body, result > 0
                                      ? "the node takes what it has for its cluster's values\n"
                                      : "the node has had its cluster's values already\n");
    } else {
        json_open(&response->body, nullptr);
        json_put_flag(&response->body, "bootstrapped", result > 0);
        json_close(&response->body);
    }
    api_answer(response, request->plain);
}
