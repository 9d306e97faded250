/* Evicting a member. */
#include "cmd/server/api/state.h"

#include <string.h>

#include "cmd/answers/json.h"
#include "cmd/answers/members.h"
#include "cmd/answers/plain.h"
#include "cmd/base/full_disk.h"
#include "gossip/library/service.h"

static void answer_refusal(struct api_response *response, int error)
{
    switch (error) {
    case GOSSIP_ERR_PERMISSION:
        api_answer_error(response, 403, EXIT_PERMISSION,
                         "this node may not evict, and no cluster key came with the request",
                         "name the file with the cluster's key: gossip evict --cluster KEYFILE");
        break;
    case GOSSIP_ERR_FOREIGN:
        api_answer_error(response, 403, EXIT_CONFIGURATION,
                         "the key is that of another cluster; nothing was changed",
                         "`gossip status --json` shows the public key of this node's cluster");
        break;
    case GOSSIP_ERR_RENEWED:
        api_answer_error(response, 403, EXIT_CONFIGURATION,
                         "the cluster's key has been renewed since; nothing was changed",
                         "name the file that the last `gossip renew cluster` has written");
        break;
    case GOSSIP_ERR_EVICTED:
        api_answer_error(response, 403, EXIT_PERMISSION,
                         "this node is out of the cluster itself; nothing was changed",
                         "name the file with the cluster's key, or ask another node");
        break;
    case GOSSIP_ERR_FULL:
        api_answer_error(response, 507, EXIT_NO, FULL_DISK "; nothing was changed",
                         FULL_DISK_REMEDY);
        break;
    default:
        api_answer_failure(response, error);
        break;
    }
}

/* Finds the key of the member to evict. Returns false if it has answered with an error. */
static bool read_member(const struct view *view, const struct api_request *request,
                        uint8_t ret_key[GOSSIP_KEY_SIZE], struct api_response *response)
{
    const char *name = api_argument(request, "name");
    struct text explanation = {0};
    int error;

    if (!name) {
        api_answer_error(response, 400, EXIT_USAGE, "the argument name is missing",
                         "name the member to evict");
        return false;
    }
    error = members_find(view, name, ret_key, &explanation);
    if (explanation.failed)
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
    else if (error == GOSSIP_ERR_NOT_FOUND)
        api_answer_error(response, 404, EXIT_NO, explanation.data,
                         "`gossip peers` shows all that are known here");
    else if (error < 0)
        api_answer_error(response, 409, EXIT_NO, explanation.data,
                         "name it by the digits of its key");
    text_clear(&explanation);
    if (error < 0)
        return false;
    if (memcmp(ret_key, gossip_identity_key(view->identity), GOSSIP_KEY_SIZE) != 0 ||
        api_is_set(request, "force"))
        return true;
    api_answer_error(response, 409, EXIT_NO, "that is this node itself; nothing was changed",
                     "with --force it is evicted, and cannot come back");
    return false;
}

/* Reads the cluster's key from the body. *ret_cluster is NULL if the body is
 * empty. INVALID, NOMEM. */
static int read_cluster(const struct api_request *request, struct gossip_cluster **ret_cluster)
{
    *ret_cluster = NULL;
    if (request->size == 0)
        return GOSSIP_OK;
    return request->size > API_BODY_MAX
               ? GOSSIP_ERR_INVALID
               : gossip_cluster_from_text(request->body, request->size, ret_cluster, NULL);
}

/* Evicts the member and saves the eviction before anybody hears of it. EXISTS: the
 * member was evicted before. */
static int evict(const struct view *view, const uint8_t *key, const struct gossip_cluster *cluster)
{
    int error = gossip_evict(view->gossip, key, cluster);

    return error < 0 ? error : service_save(view->gossip);
}

/* Answers a request that only checks: with the number of peers that are alive. */
static void answer_checked(const struct view *view, bool plain, struct api_response *response)
{
    struct gossip_peer peer;
    size_t alive = 0;

    for (size_t i = 0; i < gossip_peer_count(view->gossip); i++)
        alive += gossip_peer(view->gossip, i, &peer) == GOSSIP_OK &&
                 view_peer_state(view, i, &peer) == VIEW_ALIVE;
    text_print(&response->body, plain ? "%zu\n" : "{\"alive\":%zu}", alive);
    api_answer(response, plain);
}

void api_handle_evict(struct api *api, const struct view *view, const struct api_request *request,
                      struct api_response *response)
{
    uint8_t key[GOSSIP_KEY_SIZE];
    struct gossip_cluster *cluster;
    bool is_check = api_is_set(request, "check");
    int error;

    (void)api;
    if (!read_member(view, request, key, response))
        return;
    error = read_cluster(request, &cluster);
    if (error == GOSSIP_ERR_INVALID) {
        api_answer_error(response, 400, EXIT_CONFIGURATION, "the body is no cluster key",
                         "send the file that `gossip init` has made, or nothing");
        return;
    }
    if (error >= 0)
        error = is_check ? evict_check(view->gossip, key, cluster) : evict(view, key, cluster);
    gossip_cluster_destroy(cluster);
    if (error < 0 && error != GOSSIP_ERR_EXISTS) {
        answer_refusal(response, error);
        return;
    }
    if (is_check)
        answer_checked(view, request->plain, response);
    if (is_check)
        return;
    if (request->plain)
        plain_evicted(view, key, &response->body);
    else
        json_evicted(view, key, error == GOSSIP_ERR_EXISTS, &response->body);
    api_answer(response, request->plain);
}
