#include "gossip/sync/liveness.h"

#include "gossip/state/pace.h"
#include "gossip/sync/flow.h"
#include "gossip/sync/greet.h"

enum {
    /* At 5 % loss each way one exchange in ten stays unanswered by chance; three in a row, one in a
     * thousand. */
    MISSED_TO_SILENCE = 3,
    /* Where every third fails, three in a row are common. */
    MISSED_IF_HARD_TO_HEAR = 6,
    /* Another peer has missed it as well. */
    MISSED_IF_HEARD_OF = 2,
    LOOKED_AROUND = 8, /* Peers that are asked when another has fallen silent. */
};

/* Whether peer answers, but left more than a quarter of our exchanges without an answer. Then some
 * more missed answers tell little, about this peer and about others. */
static bool is_hard_to_hear(const struct peer *peer)
{
    return peer->answers * 4 < (peer->exchanges - peer->missed) * 3;
}

bool liveness_is_unheard(const struct gossip_node *node, const struct peer *peer)
{
    return peer->heard_ms + node_periods(node, MISSED_TO_SILENCE) < node->now_ms;
}

/* A broken link or switch often takes several peers at once. So when one falls silent, the node
 * asks some others from which nothing has come lately. */
static void look_around(struct gossip_node *node, const struct peer *lost)
{
    size_t start = (size_t)random_below(&node->random, node->peers.count);
    size_t count = 0;

    if (is_hard_to_hear(lost))
        return;
    for (size_t i = 0; i < node->peers.count && count < LOOKED_AROUND; i++) {
        struct peer *peer = node->peers.items[(start + i) % node->peers.count];

        if (peer->state != GOSSIP_PEER_ALIVE || peer->exchange != EXCHANGE_NONE ||
            !liveness_is_unheard(node, peer))
            continue;
        peer_want_exchange(&node->peers, peer);
        count++;
    }
}

static int fall_silent(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];
    struct target *target;
    int error;

    peer_note_lost(peer, GOSSIP_PEER_SILENT);
    peer->silent_ms = node->now_ms;
    node_hearing_changed(node);
    look_around(node, peer);
    targets_stir(&node->peers);
    flow_reset(node, peer);
    path_doubt(&peer->path);
    greet_seek(node, 1); /* Other nodes may know where the peer is now. */
    targets_make_room(&node->peers);
    error = targets_add(&node->peers, &peer->address, number, node->now_ms, node->options.period_ms,
                        &target);
    if (error == GOSSIP_OK) {
        target->kept = true;
        /* We do not send a hello at once: the peer has just left several questions without an
         * answer. */
        target->due_ms = node->now_ms + node->options.period_ms;
        target->interval_ms = node_periods(node, 2);
    } else if (error != GOSSIP_ERR_LIMIT) {
        return error;
    }
    suspicion_confirm(node, peer);
    return GOSSIP_OK;
}

/* How many exchanges in a row a peer may leave without an answer before we call it silent. */
static unsigned misses_allowed(const struct peer *peer)
{
    if (peer->suspicion == SUSPICION_HEARD_OF)
        return MISSED_IF_HEARD_OF;
    return is_hard_to_hear(peer) ? MISSED_IF_HARD_TO_HEAR : MISSED_TO_SILENCE;
}

uint64_t liveness_patience(const struct gossip_node *node, const struct peer *peer)
{
    uint64_t patience = peer_patience(peer);

    if (peer->suspicion == SUSPICION_HEARD_OF && peer->answers > 0 && !is_hard_to_hear(peer))
        return patience;
    /* The round trip to this peer was not measured yet. */
    return patience > node->options.period_ms && peer->answers > 0 ? patience
                                                                   : node->options.period_ms;
}

int liveness_review(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];

    if (peer->state != GOSSIP_PEER_ALIVE || !peer_has_open_exchange(peer) ||
        node->now_ms - peer->asked_ms < liveness_patience(node, peer))
        return GOSSIP_OK;
    peer_end_exchange(peer);
    if (flow_busy_until(node, peer) > node->now_ms)
        return GOSSIP_OK; /* The peer is there, and the exchange waits in a queue. */
    if (peer->missed++ == 0) {
        peer->quiet_ms = peer->heard_ms < peer->asked_ms ? peer->asked_ms - peer->heard_ms : 0;
        relay_missed(node, number);
    }
    peer->in_step = false;
    if (peer->missed >= misses_allowed(peer))
        return fall_silent(node, number);
    peer_want_exchange(&node->peers, peer);
    if (peer->missed + 1 == misses_allowed(peer))
        suspicion_begin(node, peer);
    return GOSSIP_OK;
}
