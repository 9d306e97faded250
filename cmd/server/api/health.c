/* /healthz, /readyz and /v1/problems, for programs that start and watch processes. */
#include "cmd/server/api/state.h"

#include "cmd/base/json_writer.h"
#include "cmd/server/node/health/problems.h"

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

    if (has_failed(api, ret_reason))
        return false;
    if (!api->stop_asked && !api->refuses_publications)
        return problems_is_ready(&subject, ret_reason);
    text_add(ret_reason, "stopping: the node ends");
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

void api_handle_problems(struct api *, const struct subject *subject,
                         const struct api_request *request, struct api_response *response)
{
    struct text *body = &response->body;
    bool has[PROBLEMS];

    problems_look(subject, has);
    if (!request->plain) {
        json_open(body, nullptr);
        json_open_list(body, "problems");
    }
    for (enum finding i = 0; i < PROBLEMS; i++) {
        if (has[i] && request->plain) {
            problem_text(subject, i, true, body);
            text_add(body, "\n");
        } else if (has[i]) {
            json_put_string(body, nullptr, finding_word(i));
        }
    }
    if (!request->plain) {
        json_close_list(body);
        json_close(body);
    }
    api_answer(response, request->plain);
}
