#include "gossip/library/expiry.h"

#include <stdlib.h>

#include "gossip/library/service.h"
#include "gossip/members/absence.h"
#include "gossip/members/holdings.h"
#include "gossip/sync/reports.h"

/* Between two removals, so that one record names many members. */
enum { PAUSE_PERIODS = 10 };

static bool is_heard(const struct gossip_node *node, const struct peer *peer)
{
    return peer->state == GOSSIP_PEER_ALIVE || suspicion_is_indirect(node, peer);
}

static int list_silent(const struct gossip_node *node, uint64_t silent_ms, struct writer *keys)
{
    for (size_t i = 0; i < node->peers.count; i++) {
        const struct peer *peer = node->peers.items[i];
        uint64_t limit_ms = silent_ms != 0 ? silent_ms : rights_expiry_ms(peer->certificate.rights);

        if (limit_ms == 0 || !holdings_takes_part(peer) || is_heard(node, peer) ||
            absence_ms(node, peer) < limit_ms)
            continue;
        writer_reserve(keys, GOSSIP_KEY_SIZE);
        write_bytes(keys, peer->certificate.key, GOSSIP_KEY_SIZE);
    }
    return keys->failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

static int survey(struct gossip *gossip)
{
    int result = reports_survey(gossip->node);

    if (reports_deadline(gossip->node) < gossip->deadline_ms)
        gossip->deadline_ms = reports_deadline(gossip->node);
    return result;
}

int expiry_find_silent(struct gossip *gossip, uint64_t silent_ms, struct writer *keys)
{
    int error = list_silent(gossip->node, silent_ms, keys);

    if (error < 0 || keys->size == 0)
        return error;
    return survey(gossip);
}

bool expiry_hears_most(const struct gossip_node *node)
{
    size_t lasting = rights_expiry_ms(node->identity->certificate.rights) == 0;
    size_t heard = lasting;

    for (size_t i = 0; i < node->peers.count; i++) {
        const struct peer *peer = node->peers.items[i];

        if (!holdings_takes_part(peer) || rights_expiry_ms(peer->certificate.rights) != 0)
            continue;
        lasting++;
        heard += is_heard(node, peer);
    }
    return 2 * heard > lasting;
}

static int remove_expired(struct gossip *gossip, struct writer *keys,
                          const struct gossip_cluster *cluster)
{
    int error = remove_check(gossip, keys->data, cluster);

    if (error >= 0)
        error = survey(gossip);
    /* The last answer brings the next try. */
    gossip->expiry_ms =
        error == GOSSIP_ERR_NOT_FOUND
            ? 0
            : gossip->node->now_ms + PAUSE_PERIODS * (uint64_t)gossip->node->options.period_ms;
    if (error >= 0)
        error = gossip_remove(gossip, keys->data, keys->size / GOSSIP_KEY_SIZE, cluster);
    if (error >= 0)
        notice_push(gossip, &(struct gossip_notice){.kind = GOSSIP_NOTICE_EXPIRED,
                                                    .number = keys->size / GOSSIP_KEY_SIZE});
    return error;
}

int expiry_work(struct gossip *gossip)
{
    struct gossip_node *node = gossip->node;
    struct writer keys = {0};
    int error;

    if (gossip->expiry_ms > node->now_ms || gossip->options.transport == NULL || node->has_left)
        return GOSSIP_OK;
    gossip->expiry_ms = node->now_ms + node->options.period_ms;
    error = list_silent(node, 0, &keys);
    if (error >= 0 && keys.size > 0 && expiry_hears_most(node)) {
        struct gossip_cluster *cluster =
            gossip->key_reader.read == NULL || remove_check(gossip, keys.data, NULL) >= 0
                ? NULL
                : gossip->key_reader.read(gossip->key_reader.context);

        error = remove_expired(gossip, &keys, cluster);
        gossip_cluster_destroy(cluster);
    }
    free(keys.data);
    return error == GOSSIP_ERR_NOMEM || gossip->failed < 0 ? error : GOSSIP_OK;
}
