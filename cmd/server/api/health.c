/* /healthz and /readyz, for programs that start and watch processes. */
#include "cmd/server/api/state.h"

#include "cmd/answers/health.h"
#include "cmd/server/api/problems.h"

/* Unless it is well, the body has the reason. */
static void answer(struct api_response *response, bool is_well, const char *word)
{
    text_print(&response->body, "%s\n", is_well ? word : "");
    if (response->body.failed) /* Without memory, send only the status. */
        text_clear(&response->body);
    response->status = is_well ? 200 : 503;
    response->exit_code = is_well ? EXIT_OK : EXIT_NO;
    response->type = API_TEXT;
}

static bool has_failed(const struct api *api, struct text *ret_reason)
{
    if (api->failed < 0)
        text_print(ret_reason, "failed: %s; the node's log tells more",
                   gossip_strerror(api->failed));
    return api->failed < 0;
}

void api_handle_healthz(struct api *api, struct api_response *response)
{
    answer(response, !has_failed(api, &response->body), "ok");
}

/* If the node is not ready, adds the first reason. */
static bool is_ready(const struct api *api, struct text *ret_reason)
{
    const struct subject subject = api_subject(api);
    struct gossip_stats stats;
    struct gossip_start start;

    if (has_failed(api, ret_reason))
        return false;
    gossip_stats(subject.gossip, &stats);
    gossip_start_state(subject.gossip, &start);
    if (api->stop_asked || api->refuses_publications)
        text_add(ret_reason, "stopping: the node ends");
    else if (subject_has_left(&subject))
        problem_text(PROBLEM_LEFT, ret_reason);
    else if (stats.read_only)
        problem_text(PROBLEM_READ_ONLY, ret_reason);
    else if (subject_is_out(&subject, gossip_identity_key(subject.identity)))
        problem_text(PROBLEM_EVICTED, ret_reason);
    else if (start.state != GOSSIP_START_READY)
        plain_start(&start, ret_reason);
    else if (health_of_self(&subject).lacks_values)
        problem_text(PROBLEM_NO_VALUES, ret_reason);
    else
        return true;
    return false;
}

bool api_is_ready(const struct api *api)
{
    return is_ready(api, &(struct text){.failed = true}); /* Such a text takes nothing. */
}

void api_handle_readyz(struct api *api, struct api_response *response)
{
    answer(response, is_ready(api, &response->body), "ready");
}
