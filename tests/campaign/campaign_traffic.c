/* I17: after the faults, traffic is bounded by what there is to tell. */
#include "tests/campaign/campaign_state.h"

#include <inttypes.h>
#include <limits.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/least.h"
#include "gossip/state/targets.h"

constexpr int IDLE_MS = 120 * SECOND_MS;
/* A node learns that it is behind a NAT from ways to peers that close, one by one. */
constexpr int NAT_LEARNING_MS = 1800 * SECOND_MS;
constexpr int JUDGED_EVERY = 1024;
/* What each node may send: for each peer that it asks in a period, to meet a member, and for
 * each event and each kilobyte of events. */
constexpr int EXCHANGE_DATAGRAMS = 12;
constexpr int MEETING_DATAGRAMS = 100;
constexpr int EVENT_DATAGRAMS = 8;

bool traffic_has_way(const struct campaign *campaign, unsigned from, unsigned to)
{
    const struct world *world = campaign->world;

    return layout_links(&campaign->layout, from, to) &&
           world->nodes[from].part == world->nodes[to].part &&
           !virtual_network_link(world->network, from, to).is_cut;
}

/* How many exchanges a node may begin in ms. In a swarm it can have shorter rounds than the rest.
 */
static uint64_t exchanges_of(const struct world *world, unsigned node, uint64_t ms)
{
    const struct gossip *gossip = world->nodes[node].gossip;
    uint64_t period_ms = world->options.period_ms > 0 ? world->options.period_ms : SECOND_MS;
    uint64_t usual = ms / period_ms * (world->options.fanout + 1);

    if (gossip == nullptr || gossip->node == nullptr)
        return usual;
    return most(usual, ms / gossip->node->options.period_ms * (gossip->node->options.fanout + 1));
}

static void judge_sum(const struct campaign *campaign)
{
    const struct world *world = campaign->world;
    const struct history *history = &world->checker->history;
    uint64_t calm_ms = world->now_ms - campaign->calm_ms;
    uint64_t allowed = world->count * MEETING_DATAGRAMS;

    for (size_t i = 0; i < history->event_count; i++)
        allowed += (1 + history->events[i].size / 1000) * EVENT_DATAGRAMS;
    allowed *= world->count;
    for (unsigned i = 0; i < world->count; i++)
        allowed += exchanges_of(world, i, calm_ms) * EXCHANGE_DATAGRAMS;
    if (campaign->calm_sent > allowed)
        checker_report(world->checker, INVARIANT_TRAFFIC,
                       "in %" PRIu64 " s after the faults %u nodes sent %" PRIu64
                       " datagrams for %zu events; %" PRIu64 " are allowed",
                       calm_ms / SECOND_MS, world->count, campaign->calm_sent, history->event_count,
                       allowed);
}

void traffic_lose_kinds(struct campaign *campaign, unsigned from, unsigned to, uint32_t kinds)
{
    size_t count = campaign->world->options.nodes_max;

    if (campaign->lost_kinds == nullptr)
        campaign->lost_kinds = room_new(count * count * sizeof(*campaign->lost_kinds));
    campaign->lost_kinds[from * count + to] = kinds;
    for (size_t i = 0; i < count && from == to; i++)
        campaign->lost_kinds[from * count + i] = campaign->lost_kinds[i * count + from] = kinds;
}

/* The checker has just opened this box, so it knows the key. */
unsigned traffic_message_kind(const struct checker *checker, unsigned from, unsigned to,
                              const struct gossip_datagram *datagram)
{
    const struct pair *pair = &checker->pairs[from * checker->node_max + to];
    uint8_t plain[GOSSIP_PLAIN_MAX];
    enum datagram_kind kind;

    if (!pair->is_fit ||
        datagram_kind(datagram->data, datagram->size, &kind) != GOSSIP_DATAGRAM_ACCEPTED ||
        kind != DATAGRAM_BOX ||
        box_open(checker->crypto, pair->key, datagram->data, datagram->size, plain) == 0)
        return 0;
    return plain[0] < MESSAGE_KINDS ? plain[0] : 0;
}

static bool is_of_lost_kind(struct campaign *campaign, unsigned from, unsigned to,
                            const struct gossip_datagram *datagram)
{
    uint32_t kinds = campaign->lost_kinds == nullptr || campaign->is_calm
                         ? 0
                         : campaign->lost_kinds[from * campaign->world->options.nodes_max + to];
    unsigned kind =
        kinds != 0 ? traffic_message_kind(campaign->world->checker, from, to, datagram) : 0;

    if (kind == 0 || (kinds >> kind & 1) == 0)
        return false;
    campaign->kinds_met |= 1U << kind;
    return true;
}

bool traffic_pass(void *context, unsigned from, unsigned to, const struct gossip_datagram *datagram)
{
    struct campaign *campaign = context;
    enum datagram_kind kind;

    if (from == UINT_MAX || to == UINT_MAX)
        return false;
    if (is_of_lost_kind(campaign, from, to, datagram)) {
        campaign->coverage.lost_by_kind++;
        return true;
    }
    if (campaign->is_calm && ++campaign->calm_sent % JUDGED_EVERY == 0)
        judge_sum(campaign);
    if (campaign->is_calm && traffic_has_way(campaign, from, to))
        campaign->nodes[to].received += datagram->size;
    if (campaign->plan->is_joint && traffic_has_way(campaign, from, to) &&
        datagram_kind(datagram->data, datagram->size, &kind) == GOSSIP_DATAGRAM_ACCEPTED &&
        kind == DATAGRAM_BOX)
        campaign->nodes[to].reached_ms = world_now(campaign->world) + 1;
    /* Other plans make their layout of cuts while the faults last. */
    return (campaign->plan->is_joint || campaign->is_calm) &&
           !layout_links(&campaign->layout, from, to);
}

/* Without the saves of how long members are away. */
static uint64_t commits(struct world *world)
{
    struct world_stats done;
    uint64_t sum = 0;

    for (unsigned i = 0; i < world_nodes(world); i++) {
        struct gossip_stats stats;

        if (world_state(world, i) != WORLD_UP)
            continue;
        gossip_stats(world_gossip(world, i), &stats);
        sum += stats.commits;
    }
    world_stats(world, &done);
    return sum - done.absence_saves;
}

/* Grows when a running node first meets a peer, and when it learns that all know a revocation. */
static uint64_t count_meetings(struct world *world)
{
    uint64_t count = 0;

    for (unsigned i = 0; i < world_nodes(world); i++) {
        const struct gossip *gossip = world_gossip(world, i);

        for (size_t j = 0; gossip != nullptr && j < gossip->node->peers.count; j++)
            count += gossip->node->peers.items[j]->has_boot;
        count += gossip != nullptr ? gossip->node->revocations.complete : 0;
    }
    return count;
}

/* The hellos that have sought lost members so far. *ret_allowed is how many the idle time may add:
 * one for each side in a period. */
static uint64_t count_seeks(struct world *world, uint64_t *ret_allowed)
{
    uint64_t count = 0;

    *ret_allowed = 0;
    for (unsigned i = 0; i < world_nodes(world); i++) {
        const struct gossip *gossip = world_gossip(world, i);
        uint64_t side = 1;

        if (gossip == nullptr)
            continue;
        for (size_t j = 0; j < gossip->node->peers.count; j++)
            side += gossip->node->peers.items[j]->state == GOSSIP_PEER_ALIVE;
        for (size_t j = 0; j < gossip->node->peers.target_count; j++)
            count += gossip->node->peers.targets[j].seeks;
        *ret_allowed += IDLE_MS / gossip->node->options.period_ms / side + 1;
    }
    return count;
}

/* In an idle cluster, nodes must save nothing, and send little more than signs of life. */
void traffic_require_idle(struct campaign *campaign)
{
    struct world *world = campaign->world;
    struct virtual_network_stats before;
    struct virtual_network_stats after;
    uint64_t commits_before;
    uint64_t addresses = world->stats.address_saves;
    uint64_t meetings = count_meetings(world);
    bool is_learning;
    uint64_t seeks_allowed;
    uint64_t seeks = count_seeks(world, &seeks_allowed);
    uint64_t nodes = world_members_up(world);
    /* Each node asks up to three peers every 30 s, as many again if it has not slowed down yet, and
     * the peer that it watches in each probe period. Every question has an answer. */
    uint64_t allowed =
        nodes * (IDLE_MS / 30000 * 3 * 2 + IDLE_MS / plan_probe_ms(campaign->plan)) * 2;
    /* Each node also asks at least one peer every 33 s. */
    uint64_t needed = nodes > 1 ? nodes * (IDLE_MS / 33000) * 2 : 0;

    /* With a fixed period, each node also begins a round in every period. */
    if ((world->options.without & WITHOUT_SLOWDOWN) != 0 && nodes > 1) {
        uint64_t rounds = nodes * (IDLE_MS / world->options.period_ms);

        allowed += rounds * world->options.fanout * 2;
        needed = rounds * 2 * 9 / 10;
    }
    /* With a limit of absence of seconds, both sides of an exchange can ask for a receipt. Each
     * node also asks for reports four times within that limit, and gets an answer. */
    if (campaign->plan->options.absent_ms > 0)
        allowed =
            3 * allowed + nodes * 2 * (4 * (uint64_t)IDLE_MS / campaign->plan->options.absent_ms);
    /* Nodes that differ also send lists, receipts and hashes, and try a floor now and then. */
    if (campaign->is_apart)
        allowed *= 4;
    commits_before = commits(world);
    virtual_network_stats(world_network(world), &before);
    world_run(world, IDLE_MS);
    virtual_network_stats(world_network(world), &after);
    allowed += least(count_seeks(world, &(uint64_t){}) - seeks, seeks_allowed);
    /* Two nodes that meet for the first time have news to save, so the cluster was not idle. */
    if (count_meetings(world) > meetings) {
        traffic_require_idle(campaign);
        return;
    }
    /* Two nodes behind NATs can find each other late, and each saves the other's address. */
    addresses = world->stats.address_saves - addresses;
    is_learning = after.lost_at_nats > (addresses > 0 ? 0 : before.lost_at_nats) &&
                  campaign->coverage.slow_nats == 0;
    if (commits(world) != commits_before + (is_learning ? addresses : 0))
        checker_report(world_checker(world), INVARIANT_AGREEMENT,
                       "in %d s without an event there were %" PRIu64 " commits", IDLE_MS / 1000,
                       commits(world) - commits_before);
    if (after.sent - before.sent < needed)
        checker_report(world_checker(world), INVARIANT_AGREEMENT,
                       "in %d s %" PRIu64 " nodes gave only %" PRIu64 " signs of life; %" PRIu64
                       " are needed",
                       IDLE_MS / 1000, nodes, after.sent - before.sent, needed);
    if (is_learning && (after.sent - before.sent > allowed || addresses > 0)) {
        campaign->coverage.slow_nats++;
        world_run(world, NAT_LEARNING_MS);
        traffic_require_idle(campaign);
        return;
    }
    if (after.sent - before.sent > allowed)
        checker_report(world_checker(world), INVARIANT_TRAFFIC,
                       "in %d s without an event %" PRIu64 " nodes sent %" PRIu64
                       " datagrams; %" PRIu64 " are allowed",
                       IDLE_MS / 1000, nodes, after.sent - before.sent, allowed);
}
