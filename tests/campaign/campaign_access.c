/* Access links in a campaign. I17: what steady writing and a catch-up may cost on a narrow line. */
#include "tests/campaign/campaign_state.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>

#include "cmd/lab/sim/world/access.h"
#include "gossip/base/least.h"
#include "gossip/library/service.h"
#include "tests/campaign/site.h"
#include "tests/support/worlds.h"

/* By then nodes have forgotten which lines were narrow, and which forwarders have failed. */
constexpr int FORGOTTEN_MS = 600 * SECOND_MS;
constexpr int PATIENCE_MS = 600 * SECOND_MS;
constexpr int EVENT_SIZE = 4000;
constexpr int WRITER_UP = 256 * ACCESS_KBIT;
constexpr int SKIPPED_EVENTS = 35; /* At half of that rate, these take 10 s. */
constexpr int COUNTED_EVENTS = 50;
constexpr int MISSED_EVENTS = 60;
/* A line may carry so much of the needed bytes. Beside that it carries the exchanges of each
 * period, and after a start the greetings and first exchanges with each peer. */
constexpr int ALLOWED_PERCENT = 250;
constexpr int EXCHANGE_BYTES = 500;
constexpr int MEETING_BYTES = 8000;

/* ---- While the faults last. ---- */

/* The node that forwards for a writer; UINT_MAX if that is the rogue, or there is none. */
static unsigned find_forwarder(struct world *world, unsigned writer)
{
    const struct gossip *gossip = world_gossip(world, writer);

    if (gossip == nullptr || node_forwarder(gossip->node) == nullptr)
        return UINT_MAX;
    return world_find_key(world, node_forwarder(gossip->node)->certificate.key);
}

unsigned access_aim(struct campaign *campaign, const struct action *action)
{
    struct campaign_node *writer = &campaign->nodes[action->node];

    if (action->aim == AIM_NODE)
        return action->node;
    if (action->aim == AIM_FORWARDER) {
        writer->victim = find_forwarder(campaign->world, action->node) + 1;
        campaign->coverage.forwarders_hit += writer->victim > 0;
    }
    return writer->victim - 1;
}

void access_set(struct campaign *campaign, unsigned node, const struct virtual_access *access)
{
    virtual_network_set_access(world_network(campaign->world), node, access);
    campaign->nodes[node].line_rate = (uint32_t)least(access->up, access->down);
}

void access_observe(struct campaign *campaign, unsigned number)
{
    const struct gossip_node *node = world_gossip(campaign->world, number)->node;
    uint32_t forwarder = node_forwarder(node) == nullptr ? NO_PEER : node_forwarder(node)->number;
    uint32_t *known = &campaign->nodes[number].forwarder;

    if (forwarder != NO_PEER && forwarder + 1 != *known && !campaign->is_calm) {
        campaign->coverage.forwarders++;
        campaign->coverage.forwarders_replaced += *known != 0;
        campaign->coverage.forwarders_lying += find_forwarder(campaign->world, number) == UINT_MAX;
    }
    *known = forwarder == NO_PEER ? 0 : forwarder + 1;
}

/* ---- After them. ---- */

uint64_t access_extra_ms(const struct campaign *campaign)
{
    const struct world *world = campaign->world;
    const struct history *history = &world->checker->history;
    uint64_t rate = UINT64_MAX;
    uint64_t bytes = 0;

    for (unsigned i = 0; i < world->count; i++) {
        if (campaign->nodes[i].line_rate > 0)
            rate = least(rate, campaign->nodes[i].line_rate);
    }
    /* A hub must send every copy of the events that fill such lines, within its --rate-max. */
    if (rate != UINT64_MAX && world->options.rate_max > 0 && campaign->plan->layout != LAYOUT_MESH)
        rate = least(rate, world->options.rate_max);
    for (size_t i = 0; i < history->event_count; i++)
        bytes += site_needed(1, history->events[i].size);
    return bytes * world->count * SECOND_MS / rate;
}

void access_end(struct campaign *campaign)
{
    for (unsigned i = 0; i < world_nodes(campaign->world); i++)
        access_set(campaign, i, &(struct virtual_access){});
}

static bool write_event(struct campaign *campaign, unsigned node)
{
    static const char payload[EVENT_SIZE];
    bool is_taken = world_publish(campaign->world, node, payload, sizeof(payload));

    campaign->published_bytes += is_taken ? sizeof(payload) : 0;
    return is_taken;
}

static void await_agreement(struct campaign *campaign, unsigned site, const char *work)
{
    struct world *world = campaign->world;
    uint64_t bytes = site_needed(SKIPPED_EVENTS + COUNTED_EVENTS, EVENT_SIZE) * (world->count - 1);
    /* One node may have to send every copy, and --rate-max can forbid that in the usual time. */
    uint64_t bound_ms =
        PATIENCE_MS +
        (world->options.rate_max == 0 ? 0 : bytes * SECOND_MS / world->options.rate_max);

    if (!world_run_until(world, world_agrees, bound_ms) && world_is_sound(world))
        checker_report(world->checker, INVARIANT_AGREEMENT,
                       "%" PRIu64 " s after %s on the line of n%u, the nodes do not agree",
                       bound_ms / SECOND_MS, work, site + 1);
}

/* What the exchanges since that time may have cost. The node begins some, and answers as many. */
static uint64_t exchange_bytes(const struct world *world, uint64_t since_ms)
{
    return (world->now_ms - since_ms) / world->options.period_ms * world->options.fanout * 2 *
           EXCHANGE_BYTES;
}

static void judge_bytes(struct campaign *campaign, unsigned site, const char *work, uint64_t bytes,
                        uint64_t needed, uint64_t beside)
{
    uint64_t allowed = needed * ALLOWED_PERCENT / 100 + beside;

    world_narrate(campaign->world,
                  "%s takes %" PRIu64 " bytes on the line of n%u; needed %" PRIu64
                  ", allowed %" PRIu64,
                  work, bytes, site + 1, needed, allowed);
    if (bytes > allowed)
        checker_report(campaign->world->checker, INVARIANT_TRAFFIC,
                       "%s takes %" PRIu64 " bytes on the line of n%u; %" PRIu64
                       " are needed, and %" PRIu64 " allowed",
                       work, bytes, site + 1, needed, allowed);
}

/* One copy is enough where a peer hears all others and will forward. Else each peer may need one.
 */
static uint64_t count_copies(const struct campaign *campaign, unsigned site)
{
    const struct plan *plan = campaign->plan;
    const struct world *world = campaign->world;
    uint64_t peers = world_members_up(world) - 1;

    if (plan->layout != LAYOUT_MESH || campaign->coverage.actions[ACTION_NAT] > 0)
        return peers;
    /* All nodes have this limit, so no peer could forward. Only the option asks for one copy. */
    if (world->options.rate_max > 0 && world->options.rate_max <= WRITER_UP &&
        !plan_is_single_copy(plan, site))
        return peers;
    for (unsigned i = 0; i < world->count; i++) {
        if (i != site && world_takes_part(world, i) &&
            (!plan_is_single_copy(plan, i) || plan_is_single_copy(plan, site)))
            return 1;
    }
    return peers;
}

static void judge_writer(struct campaign *campaign, unsigned site)
{
    static const struct virtual_access line = {
        .down = 10 * WRITER_UP, .up = WRITER_UP, .queue_ms = ACCESS_QUEUE_MS, .latency_ms = 20};
    struct world *world = campaign->world;
    uint64_t copies = count_copies(campaign, site);
    uint64_t begun_ms = 0;
    uint64_t before = 0;

    access_set(campaign, site, &line);
    for (unsigned i = 0; i < SKIPPED_EVENTS + COUNTED_EVENTS; i++) {
        if (i == SKIPPED_EVENTS) {
            begun_ms = world->now_ms;
            before = virtual_network_up(world->network, site).bytes;
        }
        write_event(campaign, site);
        world_run(world, 2 * site_needed(1, EVENT_SIZE) * SECOND_MS / WRITER_UP);
    }
    await_agreement(campaign, site, "steady writing");
    /* With several copies the line is too narrow, so the first events are still waiting for it. */
    judge_bytes(
        campaign, site, "steady writing", virtual_network_up(world->network, site).bytes - before,
        copies * site_needed(COUNTED_EVENTS + (copies > 1 ? SKIPPED_EVENTS : 0), EVENT_SIZE),
        exchange_bytes(world, begun_ms));
    campaign->coverage.single_copies += copies == 1;
    access_end(campaign);
}

static uint64_t floors_taken(struct world *world)
{
    struct checker_stats stats;

    checker_stats(world->checker, &stats);
    return stats.floors_taken;
}

static void judge_catch_up(struct campaign *campaign, unsigned site, unsigned writer)
{
    struct world *world = campaign->world;
    uint64_t floors = floors_taken(world);
    uint64_t begun_ms;
    uint64_t before;

    world_stop(world, site);
    for (unsigned i = 0; i < MISSED_EVENTS; i++)
        write_event(campaign, writer);
    world_run(world, 3 * SECOND_MS);
    access_set(campaign, site, &access_profiles[ACCESS_2G]);
    begun_ms = world->now_ms;
    before = virtual_network_down(world->network, site).bytes;
    world_start(world, site);
    await_agreement(campaign, site, "a catch-up");
    /* A floor brings all values, so the events do not say what is needed. */
    if (floors_taken(world) == floors) {
        judge_bytes(campaign, site, "a catch-up",
                    virtual_network_down(world->network, site).bytes - before,
                    site_needed(MISSED_EVENTS, EVENT_SIZE),
                    exchange_bytes(world, begun_ms) + world->count * MEETING_BYTES);
        campaign->coverage.catch_ups++;
    }
    access_end(campaign);
}

void access_require_thrift(struct campaign *campaign)
{
    struct world *world = campaign->world;
    unsigned site = world->count - 1;

    world_run(world, FORGOTTEN_MS);
    if (!world_is_sound(world) || world_members_up(world) < 2)
        return;
    while (!world_takes_part(world, site))
        site--;
    judge_writer(campaign, site);
    world_run(world, 10 * SECOND_MS);
    if (world_is_sound(world))
        judge_catch_up(campaign, site, world_first_member(world));
}
