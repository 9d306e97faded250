#include "gossip/sync/review.h"

#include "gossip/members/nat.h"
#include "gossip/members/presence.h"
#include "gossip/state/pace.h"
#include "gossip/sync/exchange.h"
#include "gossip/sync/send/uplink.h"

/* Whether we have not compared with peer since the last event, or that was still on its way. */
static bool is_unreviewed(const struct gossip_node *node, const struct peer *peer)
{
    return peer_is_there(peer) && (peer->in_step_number != node->delivery || peer->is_following) &&
           !nat_leaves_to_gateway(node, peer);
}

/* The peer that was compared longest ago. The watched one comes first, since that spares its check.
 * NULL if none may be asked now. */
static struct peer *find_unreviewed(const struct gossip_node *node, bool *ret_has_any)
{
    struct peer *best = nullptr;

    for (size_t i = 0; i < node->peers.met_count; i++) {
        struct peer *peer = node->peers.items[node->peers.met[i]];

        if (!is_unreviewed(node, peer))
            continue;
        *ret_has_any = true;
        if (!exchange_suits(node, peer))
            continue;
        if (peer->number == node->turns.watched &&
            node->now_ms - peer->in_step_ms >= node_periods(node, MISSED_TO_SILENCE))
            return peer;
        if (best == nullptr || peer->in_step_ms < best->in_step_ms)
            best = peer;
    }
    return best;
}

int review_time(struct gossip_node *node)
{
    uint32_t left = pace_fanout(node);
    bool has_more = false;
    int error = GOSSIP_OK;
    struct peer *peer;

    if (node->pace.review_ms == 0 || node->pace.review_ms > node->now_ms)
        return GOSSIP_OK;
    if (node->pace.interval_ms == node->options.period_ms)
        left -= node->options.fanout; /* The rounds do their part. */
    while (error >= 0 && (peer = find_unreviewed(node, &has_more)) != nullptr && left-- > 0 &&
           uplink_take_routine(node, ROUTINE_EXCHANGES, OPENING_BYTES)) {
        uplink_take_turn(node, peer);
        error = exchange_begin(node, peer->number);
    }
    pace_note_review(node, has_more);
    return error;
}

int review_last(struct gossip_node *node)
{
    int error = GOSSIP_OK;

    for (size_t i = 0; i < node->peers.met_count && node->light.pushed_ms != 0 && error >= 0; i++) {
        if (is_unreviewed(node, node->peers.items[node->peers.met[i]]))
            error = exchange_begin(node, node->peers.met[i]);
    }
    return error;
}
