#include "gossip/sync/contact/refuse.h"

#include "gossip/format/eviction.h"
#include "gossip/members/members.h"
#include "gossip/members/standing.h"
#include "gossip/sync/contact/authentication.h"
#include "gossip/sync/send/serve.h"

/* We advance by this many generations per message. A datagram holds more renewals, which leaves
 * room for rivals of one generation. */
constexpr int RENEWALS_AT_ONCE = 4;

/* An evicted node can verify its eviction only with the cluster keys and the certificate behind it.
 * So we send those first, without any secret. */
static int tell_signers(struct gossip_node *node, uint32_t number, const struct eviction *eviction)
{
    struct certificate issuer = {.generation = eviction->generation};
    bool has_issuer =
        eviction->has_issuer && members_issuer(node, eviction->issuer, GOSSIP_RIGHT_EVICT, &issuer);
    int error = GOSSIP_OK;

    for (uint32_t i = 1; i <= issuer.generation && error >= 0; i += RENEWALS_AT_ONCE)
        error = authentication_tell(node, number, i);
    if (error < 0 || !has_issuer)
        return error;
    return serve_record(node, number, issuer.id, issuer.bytes, issuer.size);
}

int refuse_tell(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];
    const struct signed_record *end = peer->end;
    struct eviction eviction;
    int error = GOSSIP_OK;

    if (peer->has_been_told && node->now_ms - peer->told_ms < node->options.period_ms)
        return GOSSIP_OK;
    peer->has_been_told = true;
    peer->told_ms = node->now_ms;
    if (record_eviction(node->crypto, end, &eviction))
        error = tell_signers(node, number, &eviction);
    return error < 0 ? error : serve_record(node, number, end->id, end->bytes, end->size);
}

int refuse_time(struct gossip_node *node)
{
    int error = GOSSIP_OK;

    if (!node->standing.has_untold)
        return GOSSIP_OK;
    node->standing.has_untold = false;
    for (uint32_t i = 0; i < node->peers.count && error >= 0; i++) {
        struct peer *peer = node->peers.items[i];

        if (standing_take_untold(peer) && peer->end != nullptr)
            error = refuse_tell(node, i);
    }
    return error;
}
