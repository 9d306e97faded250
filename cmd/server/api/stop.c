/* POST /v1/stop: gives the peers a moment to fetch the node's events, and says how many they lack.
 */
#include "cmd/server/api/state.h"

#include <inttypes.h>

#include "cmd/base/full_disk.h"
#include "cmd/base/json_writer.h"
#include "cmd/server/api/wait.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/lifecycle.h"

constexpr int FETCHING_MS = 2000;

static bool has_handed_over(const struct subject *subject, const struct api_wait *)
{
    return host_count_only_copies(subject->gossip) == 0 ||
           subject_count_peers(subject).by_reach[REACH_ALIVE] == 0;
}

static void answer_stopping(const struct subject *subject, const struct api_wait *wait,
                            struct api_response *response)
{
    uint64_t count = host_count_only_copies(subject->gossip);

    if (count > 0)
        text_print(
            &response->notice,
            "%" PRIu64
            " acknowledged %s only on this disk, as far as the node knows; " ONLY_COPIES_REMEDY,
            count, count == 1 ? "event is" : "events are");
    if (wait->plain) {
        text_add(&response->body, "stopping\n");
    } else {
        json_open(&response->body, nullptr);
        json_put_flag(&response->body, "stopping", true);
        json_put_number(&response->body, "only_copies", count);
        json_close(&response->body);
    }
    api_answer(response, wait->plain);
}

/* The node stops also if the client has gone meanwhile. */
static void stop(struct api *api)
{
    api->stop_asked = true;
}

void api_handle_stop(struct api *api, const struct subject *subject,
                     const struct api_request *request, struct api_response *response)
{
    static const struct api_condition handed_over = {
        .is_met = has_handed_over, .answer = answer_stopping, .end = stop};
    struct api_wait *wait;

    if (host_store_files(subject->gossip, false) == STORE_FILES_STRANDED) {
        api_answer_error(
            response, 507, EXIT_NO, STRANDED ", so a stop would lose writes",
            "`gossip status` says what helps; to stop all the same, send the node SIGTERM");
        return;
    }
    wait = api->ends || has_handed_over(subject, nullptr)
               ? nullptr
               : api_wait_open(api, request, &handed_over);
    if (!wait) {
        answer_stopping(subject, &(struct api_wait){.plain = request->plain}, response);
        stop(api);
        return;
    }
    host_ask_members(subject->gossip);
    api_wait_begin(wait, subject, FETCHING_MS, response);
}
