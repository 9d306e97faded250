/* Waits until members have the revocations of this node, and dismisses alarms. */
#include "cmd/server/node/health/advice.h"
#include "cmd/server/node/health/revocations.h"

#include <string.h>

#include "cmd/base/json_writer.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/api/state.h"
#include "cmd/server/api/wait.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/admin/own_records.h"

/* How long an answer waits for the members that somebody hears. */
constexpr int SPREADING_MS = 3000;

/* ---- The answer to a request that revokes. ---- */

static bool is_getting_it(const struct subject *subject, size_t index)
{
    return members_lacks_revocation(subject, index) && !members_is_out_of_reach(subject, index);
}

static bool has_spread(const struct subject *subject, const struct api_wait *)
{
    return !members_any(subject, is_getting_it);
}

static void answer_revoked(const struct subject *subject, const struct api_wait *wait,
                           struct api_response *response)
{
    text_add_bytes(&response->body, wait->body.data, wait->body.size);
    if (wait->notice.size > 0)
        text_add(&response->notice, wait->notice.data);
    if (!wait->plain && !response->body.failed) {
        response->body.size = (size_t)(strrchr(response->body.data, '}') - response->body.data);
        json_put_members(&response->body, "lacking", subject, members_lacks_revocation, nullptr);
        json_close(&response->body);
    }
    if (members_any(subject, members_lacks_revocation)) {
        api_add_notice(response, "");
        revocations_add_lacking(subject, &response->notice);
        advice_add(subject, "; `gossip wait revocations{dir}` waits for the end of that", SIZE_MAX,
                   &response->notice);
    }
    api_answer(response, wait->plain);
}

void api_answer_revoked(struct api *api, const struct subject *subject,
                        const struct api_request *request, struct api_response *response)
{
    static const struct api_condition spread = {.is_met = has_spread, .answer = answer_revoked};
    struct api_wait done = {
        .plain = request->plain, .body = response->body, .notice = response->notice};
    struct api_wait *wait;

    if (done.body.failed || done.notice.failed) {
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        return;
    }
    response->body = response->notice = (struct text){};
    host_ask_members(subject->gossip);
    /* The change is made. So if the request cannot wait, it is answered at once. */
    wait = api->ends || watchers_refuse(api, request, WATCHER_WAIT)
               ? nullptr
               : api_wait_open(api, request, &spread);
    if (!wait) {
        answer_revoked(subject, &done, response);
        text_clear(&done.body);
        text_clear(&done.notice);
        return;
    }
    wait->body = done.body;
    wait->notice = done.notice;
    api_wait_begin(wait, subject, SPREADING_MS, response);
}

/* ---- for=revocations ---- */

static bool is_complete(const struct subject *subject, const struct api_wait *)
{
    return !members_any(subject, members_lacks_revocation);
}

static void answer_complete(const struct subject *subject, const struct api_wait *wait,
                            struct api_response *response)
{
    size_t count = subject_count_others(subject);

    if (wait->plain)
        text_print(&response->body,
                   "no member lacks an eviction, removal or renewal of this node (%zu other%s)\n",
                   count, count == 1 ? "" : "s");
    else
        json_count("confirmed_by", count, &response->body);
    if (host_alarm_count(subject->gossip) > 0)
        api_add_notice(response, "a revoked key has signed meanwhile; see `gossip status`");
    api_answer(response, wait->plain);
}

static void explain_incomplete(const struct subject *subject, const struct api_wait *,
                               struct text *ret_text)
{
    revocations_add_lacking(subject, ret_text);
}

void api_await_revocations(const struct subject *subject, struct api_wait *wait)
{
    static const struct api_condition complete = {
        .is_met = is_complete,
        .answer = answer_complete,
        .explain = explain_incomplete,
        .hint = "start such members, or `gossip remove` those that are gone, and wait again"};

    wait->condition = &complete;
    host_ask_members(subject->gossip);
}
