/* /healthz and /readyz, for programs that start and watch processes. */
#include "cmd/server/api/state.h"

#include "cmd/answers/health.h"
#include "cmd/server/api/problems.h"

static void answer(struct api_response *response, int status)
{
    text_add(&response->body, "\n");
    if (response->body.failed) /* Without memory, send only the status. */
        text_clear(&response->body);
    response->status = status;
    response->exit_code = status == 200 ? EXIT_OK : EXIT_NO;
    response->type = "text/plain; charset=utf-8";
}

void api_handle_healthz(struct api *api, struct api_response *response)
{
    if (api->failed < 0) {
        text_print(&response->body, "failed: %s; the node's log tells more",
                   gossip_strerror(api->failed));
        answer(response, 503);
        return;
    }
    text_add(&response->body, "ok");
    answer(response, 200);
}

/* The problem for which the node writes no event that counts or lacks its values, although it has
 * started; PROBLEMS: there is none. */
static enum problem_kind find_obstacle(const struct api *api)
{
    const struct subject subject = {.gossip = api->options.gossip,
                                    .identity = api->options.identity};
    struct gossip_stats stats;
    struct gossip_start start;

    gossip_stats(subject.gossip, &stats);
    if (subject_has_left(&subject))
        return PROBLEM_LEFT;
    if (stats.read_only)
        return PROBLEM_READ_ONLY;
    if (subject_is_out(&subject, gossip_identity_key(subject.identity)))
        return PROBLEM_EVICTED;
    gossip_start_state(subject.gossip, &start);
    return start.state == GOSSIP_START_READY && health_of_self(&subject).lacks_values
               ? PROBLEM_NO_VALUES
               : PROBLEMS;
}

bool api_is_ready(const struct api *api)
{
    struct gossip_start start;

    gossip_start_state(api->options.gossip, &start);
    return api->failed == GOSSIP_OK && !api->stop_asked && !api->refuses_publications &&
           find_obstacle(api) == PROBLEMS && start.state == GOSSIP_START_READY;
}

void api_handle_readyz(struct api *api, struct api_response *response)
{
    struct gossip_start start;

    if (api_is_ready(api)) {
        text_add(&response->body, "ready");
        answer(response, 200);
        return;
    }
    gossip_start_state(api->options.gossip, &start);
    if (api->failed < 0)
        text_print(&response->body, "failed: %s; the node's log tells more",
                   gossip_strerror(api->failed));
    else if (api->stop_asked || api->refuses_publications)
        text_add(&response->body, "stopping: the node ends");
    else if (find_obstacle(api) != PROBLEMS)
        problem_text(find_obstacle(api), &response->body);
    else
        plain_start(&start, &response->body);
    answer(response, 503);
}
