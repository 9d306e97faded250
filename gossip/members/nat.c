#include "gossip/members/nat.h"

#include "gossip/base/least.h"
#include "gossip/members/presence.h"
#include "gossip/state/keepalive.h"
#include "gossip/state/pace.h"
#include "gossip/state/rtt.h"

constexpr int OPEN_MS = 150000;  /* A path that stays open for so long has no usual NAT. */
constexpr int YOUTH_MS = 240000; /* For so long, no path has been idle long enough to show that. */
constexpr int LAPSES_OF_NAT = 2;
constexpr int LAPSES_APART_MS = 1800000;
constexpr int LAPSES_KEPT_MS = 86400000;
constexpr int VAIN_TESTS_MAX = 8;
constexpr int TESTS_APART_PERIODS = 3;

const struct peer *nat_gateway(const struct gossip_node *node)
{
    const struct peer *gateway =
        node->nat.has_gateway ? node->peers.items[node->nat.gateway] : nullptr;

    return gateway != nullptr && peer_is_there(gateway) ? gateway : nullptr;
}

bool nat_has_lapses(const struct gossip_node *node)
{
    return node->now_ms < node->nat.lapses_end_ms;
}

bool nat_has_failed_test(const struct gossip_node *node)
{
    return node->nat.has_failed_test;
}

bool nat_has_other_sign(const struct gossip_node *node, const struct peer *peer)
{
    for (size_t i = 0; i < node->peers.met_count; i++) {
        const struct peer *other = node->peers.items[node->peers.met[i]];

        if (other != peer && other->state == GOSSIP_PEER_ALIVE && other->nat.is_closed)
            return true;
    }
    return nat_has_lapses(node);
}

/* Whether a NAT may be before this node at that time. */
static bool may_have_nat(const struct gossip_node *node, uint64_t when_ms)
{
    const struct nat *nat = &node->nat;

    return nat->open_ms < OPEN_MS && (when_ms < node->lasting.start.ms + YOUTH_MS ||
                                      nat->has_failed_test || when_ms < nat->lapses_end_ms);
}

/* A short round trip does not rule a NAT out. */
static bool may_cross_nat(const struct gossip_node *node, const struct peer *peer)
{
    return peer->answers > 0 && !presence_is_beside(node, peer);
}

/* Whether the gateway and peer hear each other, so that the gateway would pass its events on to us.
 */
static bool is_behind_gateway(const struct gossip_node *node, const struct peer *peer)
{
    const struct peer *gateway = nat_gateway(node);

    return gateway != nullptr && gateway != peer && (gateway->in_step || gateway->is_following) &&
           !presence_are_apart(gateway, peer);
}

bool nat_may_be_closed(const struct gossip_node *node, const struct peer *peer)
{
    uint64_t idle_ms = node->now_ms - peer->presence.heard_ms;

    if (node->lasting.without != 0)
        return false; /* An experiment keeps to the plain rules. */
    if (peer->nat.is_closed)
        return true;
    if (!may_cross_nat(node, peer) || idle_ms <= KEEP_LEAST_MS)
        return false;
    return nat_has_lapses(node) || (node->nat.open_ms < OPEN_MS && idle_ms > node->nat.open_ms);
}

bool nat_any_may_be_closed(const struct gossip_node *node)
{
    const struct peer *gateway = nat_gateway(node);

    for (size_t i = 0; i < node->peers.met_count && gateway != nullptr; i++) {
        const struct peer *peer = node->peers.items[node->peers.met[i]];

        if (peer != gateway && peer_is_there(peer) && nat_may_be_closed(node, peer))
            return true;
    }
    return false;
}

bool nat_is_tested(const struct gossip_node *node, const struct peer *peer)
{
    return peer->presence.suspicion == SUSPICION_NONE && peer->number != node->turns.watched &&
           nat_may_be_closed(node, peer) && is_behind_gateway(node, peer);
}

bool nat_leaves_to_gateway(const struct gossip_node *node, const struct peer *peer)
{
    return (nat_has_lapses(node) || peer->nat.is_closed) && is_behind_gateway(node, peer);
}

bool nat_awaits_answer(const struct gossip_node *node, const struct peer *peer)
{
    return peer->presence.missed > 0 && !nat_leaves_to_gateway(node, peer);
}

static bool has_other_gateway(const struct gossip_node *node, const struct peer *peer)
{
    return node->nat.has_gateway && node->nat.gateway != peer->number;
}

bool nat_is_reported(const struct gossip_node *node, const struct peer *peer)
{
    if (peer->state != GOSSIP_PEER_ALIVE || !has_other_gateway(node, peer))
        return false;
    if (peer->nat.is_closed || nat_has_lapses(node))
        return true;
    /* A link that has broken in one direction lets the peer's datagrams through. */
    return peer->nat.waiting_ms != 0 && node->now_ms - peer->nat.waiting_ms > peer_patience(peer);
}

bool nat_is_expected(const struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.met_count && nat_gateway(node) != nullptr; i++) {
        const struct peer *peer = node->peers.items[node->peers.met[i]];

        if (peer->state != GOSSIP_PEER_ALIVE || !nat_may_be_closed(node, peer))
            continue;
        /* On a LAN, we wait until the test of a path has failed. */
        if (peer->nat.is_closed ||
            (peer->near_ms >= RTT_LAN_MS && may_have_nat(node, node->now_ms)))
            return true;
    }
    return false;
}

bool nat_is_before_most(const struct gossip_node *node, size_t peer_count)
{
    size_t offers = 0;

    for (size_t i = 0; i < node->peers.met_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.met[i]];

        offers += peer->state == GOSSIP_PEER_ALIVE && peer->nat.has_offered;
    }
    return 2 * offers > peer_count;
}

uint64_t nat_keepalive_ms(const struct gossip_node *node)
{
    const struct peer *gateway = nat_gateway(node);
    uint64_t due_ms;

    if (gateway == nullptr || !may_cross_nat(node, gateway) || node->lasting.without != 0)
        return UINT64_MAX;
    due_ms = gateway->sent_ms + most(node->nat.open_ms, KEEP_LEAST_MS + KEEP_LEAST_MS / 8);
    return may_have_nat(node, due_ms) ? due_ms : UINT64_MAX;
}

void nat_note_answer(struct gossip_node *node)
{
    node->nat.gateway = presence_find_join(node);
    node->nat.has_gateway = node->nat.gateway != NO_PEER;
}

void nat_note_box(struct gossip_node *node, struct peer *peer)
{
    struct nat *nat = &node->nat;
    uint64_t idle_ms = node->now_ms - most(peer->sent_ms, peer->presence.heard_ms);

    if (peer->state == GOSSIP_PEER_ALIVE && may_cross_nat(node, peer) && idle_ms > nat->open_ms) {
        /* No NAT is before this node, so its tests may well have failed by chance. */
        if (nat->open_ms < OPEN_MS && idle_ms >= OPEN_MS) {
            for (size_t i = 0; i < node->peers.count; i++)
                node->peers.items[i]->nat.is_closed = false;
        }
        nat->open_ms = idle_ms;
    }
    if (node->now_ms - nat->box_ms >= OPEN_MS / 2)
        nat->resumed_ms = node->now_ms;
    nat->box_ms = node->now_ms;
    /* Behind a NAT, it would have kept its path to us open, unless one of us was away. */
    if (idle_ms >= OPEN_MS && peer->state == GOSSIP_PEER_ALIVE &&
        peer->presence.heard_ms >= nat->resumed_ms)
        peer->nat.has_offered = false;
    peer->nat.is_closed = false;
}

void nat_note_greeting(struct peer *peer)
{
    peer->nat.is_closed = false;
}

/* Call this when nat_is_reported() may become true for some peer. */
static void plan_reports(struct gossip_node *node)
{
    if (pace_counts_copies(node))
        reports_resume(node);
}

void nat_note_request(struct gossip_node *node, struct peer *peer)
{
    if (peer->nat.waiting_ms == 0)
        peer->nat.waiting_ms = node->now_ms;
    if (has_other_gateway(node, peer))
        plan_reports(node);
}

void nat_note_told(struct peer *peer)
{
    if (peer->holdings.has_receipt) /* Else we still lack its flags. */
        peer->nat.waiting_ms = 0;
}

void nat_note_closed(struct gossip_node *node, struct peer *peer)
{
    if (!nat_may_be_closed(node, peer))
        return;
    if (!peer->nat.is_closed)
        plan_reports(node);
    peer->nat.is_closed = true;
    node->nat.has_failed_test = true;
}

bool nat_note_unanswered(struct gossip_node *node, struct peer *peer)
{
    if (!nat_is_tested(node, peer))
        return false;
    if (peer->asked_ms > peer->nat.tested_ms + node_periods(node, TESTS_APART_PERIODS))
        peer->nat.vain_tests = 0;
    peer->nat.tested_ms = node->now_ms;
    /* Something must need this peer, and would ask for ever if its misses did not count. */
    if (++peer->nat.vain_tests > VAIN_TESTS_MAX)
        return false;
    nat_note_closed(node, peer);
    return true;
}

void nat_note_unacked(struct gossip_node *node, struct peer *peer, uint64_t sent_ms)
{
    if (peer->presence.missed == 0 && peer->presence.heard_ms < sent_ms &&
        !nat_may_be_closed(node, peer))
        peer_note_missed(peer);
    peer_stir(&node->peers, peer);
}

void nat_note_lost(struct gossip_node *node, const struct peer *lost)
{
    if (lost->nat.is_closed && !peer_is_far(lost) && !nat_has_other_sign(node, lost))
        node->nat.has_failed_test = false;
}

void nat_note_lapse(struct gossip_node *node, const struct peer *peer)
{
    struct nat *nat = &node->nat;

    if (node->now_ms - nat->lapsed_ms > LAPSES_APART_MS)
        nat->lapses = 0;
    nat->lapses += nat->lapses == 0 || nat->lapsed != peer->number;
    nat->lapsed = peer->number;
    nat->lapsed_ms = node->now_ms;
    if (nat->lapses < LAPSES_OF_NAT || presence_find_join(node) == NO_PEER)
        return;
    if (!nat_has_lapses(node))
        plan_reports(node);
    nat->lapses_end_ms = node->now_ms + LAPSES_KEPT_MS;
}

void nat_note_offer(struct peer *peer)
{
    /* A far node asks its gateway in any case. */
    peer->nat.has_offered |= !peer_is_far(peer);
}
