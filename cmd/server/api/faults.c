/* Faults for experiments. Only a node started with --allow-faults takes them. */
#include "cmd/server/api/state.h"

#include <stdlib.h>

#include "cmd/base/args/fault_lines.h"
#include "cmd/server/answers/json.h"
#include "gossip/format/event.h"
#include "gossip/library/read.h"

void api_aim_faults(struct gossip_transport *faults, struct gossip *gossip)
{
    struct gossip_peer peer;

    for (size_t i = 0; host_peer(gossip, i, &peer) == GOSSIP_OK; i++) {
        uint8_t node[GOSSIP_ID_SIZE];

        node_id(gossip_crypto_sodium(), peer.key, node);
        if (peer.address.port != 0)
            faults_note_node(faults, &peer.address, node);
    }
}

static void set_faults(struct api *api, const struct api_request *request, struct fault *faults,
                       struct api_response *response)
{
    struct text explanation = {};
    struct faults_stats stats;
    size_t count;

    if (!fault_lines_read(request->body, request->size, faults, &count, &explanation)) {
        api_refuse(
            response, explanation.failed ? "a line is none" : explanation.data,
            "docs/reference/api.md, or gossip-api(7), explains the lines; nothing was changed");
        text_clear(&explanation);
        return;
    }
    faults_set(api->options.faults, faults, count);
    api_aim_faults(api->options.faults, api->options.gossip);
    faults_stats(api->options.faults, &stats);
    if (stats.unmatched > 0)
        text_add(&response->notice,
                 "a fault names a port at which no member is known, so it may cut nothing; if the "
                 "member has moved to another port, name its address without one");
    json_faults(count, &stats, &response->body);
    if (request->plain)
        text_add(&response->body, "\n");
    api_answer(response, request->plain);
}

void api_handle_faults(struct api *api, const struct subject *, const struct api_request *request,
                       struct api_response *response)
{
    struct fault *faults;

    if (!api->options.faults) {
        api_answer_error(response, 403, EXIT_PERMISSION,
                         "this node takes no faults: it was not started with --allow-faults",
                         "start it with `gossip node --allow-faults`, for experiments only");
        return;
    }
    if (request->size > API_BODY_MAX) {
        api_answer_error(response, 413, EXIT_NO, "the faults are larger than 1048576 bytes",
                         "send fewer; nothing was changed");
        return;
    }
    faults = calloc(FAULTS_MAX, sizeof(*faults));
    if (faults)
        set_faults(api, request, faults, response);
    else
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
    free(faults);
}
