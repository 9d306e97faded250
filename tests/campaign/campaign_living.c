/* I16: no living member is put out, and no living value. */
#include "tests/campaign/campaign_state.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/least.h"
#include "gossip/format/frame.h"

/* Within this time neighbours talk, and a node notices that one has fallen silent. */
constexpr int NOTICE_MS = 45 * SECOND_MS;

/* Whether the node was removed since the last call. */
static bool take_removal(struct campaign *campaign, unsigned number)
{
    bool was_out = campaign->nodes[number].is_out;

    campaign->nodes[number].is_out = world_is_evicted(campaign->world, number);
    return campaign->nodes[number].is_out && !was_out;
}

void living_note(struct campaign *campaign, const struct action *action)
{
    uint64_t now_ms = world_now(campaign->world);

    if (action->kind >= ACTION_LINKS && action->kind <= ACTION_HEAL)
        campaign->steady_ms = now_ms;
    else if (action->kind != ACTION_PUBLISH &&
             (action->kind < ACTION_REGISTER || action->kind > ACTION_INVITE))
        campaign->nodes[action->node].steady_ms = now_ms;
    if (action->kind == ACTION_EVICT || action->kind == ACTION_REMOVE)
        take_removal(campaign, action->node);
}

/* Whether a has lately answered b, or b has answered a, and nothing has come between them. */
static bool are_talking(const struct campaign *campaign, unsigned a, unsigned b)
{
    const struct world *world = campaign->world;
    const struct checker *checker = world->checker;
    uint64_t heard_ms = most(checker->pairs[a * checker->node_max + b].heard_ms,
                             checker->pairs[b * checker->node_max + a].heard_ms);
    uint64_t steady_ms =
        most(campaign->steady_ms, most(campaign->nodes[a].steady_ms, campaign->nodes[b].steady_ms));

    return world_state(world, b) == WORLD_UP && !world_has_left(world, b) &&
           heard_ms + NOTICE_MS > world->now_ms && steady_ms + NOTICE_MS < world->now_ms &&
           traffic_has_way(campaign, a, b) && traffic_has_way(campaign, b, a);
}

static void reach(const struct campaign *campaign, unsigned from, bool *is_reached)
{
    is_reached[from] = true;
    for (unsigned i = 0; i < campaign->world->count; i++) {
        if (!is_reached[i] && !campaign->nodes[i].is_out && are_talking(campaign, from, i))
            reach(campaign, i, is_reached);
    }
}

void living_judge_removals(struct campaign *campaign, unsigned number)
{
    const struct world *world = campaign->world;
    bool *is_reached;

    if (campaign->evictions_judged == world->eviction_count)
        return;
    campaign->evictions_judged = world->eviction_count;
    is_reached = room_new(world->count * sizeof(*is_reached));
    reach(campaign, number, is_reached);
    for (unsigned i = 0; i < world->count; i++) {
        if (!take_removal(campaign, i))
            continue;
        campaign->coverage.expired++;
        campaign->nodes[i].has_expired = true;
        if (is_reached[i])
            checker_report(world->checker, INVARIANT_LIVING,
                           "n%u removes n%u, and reaches a member that hears it", number + 1,
                           i + 1);
        else if (campaign->nodes[number].reached_ms + NOTICE_MS < world->now_ms)
            checker_report(world->checker, INVARIANT_LIVING, "n%u removes n%u, and hears nobody",
                           number + 1, i + 1);
    }
    free(is_reached);
}

static uint64_t ttl_of(const struct history_event *event)
{
    struct frame frame;

    return frame_read(event->body, event->size, &frame) ? frame_ttl_ms(&frame) : 0;
}

bool living_is_expiry(const struct history_event *event)
{
    return event->key != nullptr && event->payload == nullptr && ttl_of(event) > 0;
}

/* An expiry names its put only by the ttl, so the writers give each put another one. */
static const struct history_event *put_of(const struct checker *checker,
                                          const struct history_event *expiry)
{
    const struct history_event *put = checker->history.events;

    while (!history_has_key(put, expiry->key) || ttl_of(put) != ttl_of(expiry))
        put++;
    return put;
}

void living_judge_event(void *context, unsigned number, const struct gossip_event *event)
{
    struct campaign *campaign = context;
    struct checker *checker = campaign->world->checker;
    const struct node_record *node = &checker->nodes[number];
    uint32_t held =
        checker_held_event(node, checker_author(node, event->dot.author), event->dot.seq);
    const struct history_event *expiry =
        held == HISTORY_NONE ? nullptr : &checker->history.events[held];
    uint64_t lived_ms;

    if (expiry == nullptr || !living_is_expiry(expiry))
        return;
    campaign->coverage.expiries++;
    lived_ms = expiry->time_ms - put_of(checker, expiry)->time_ms;
    if (lived_ms + lived_ms / 500 < ttl_of(expiry)) /* Clocks drift by a thousandth. */
        checker_report(checker, INVARIANT_LIVING,
                       "n%u deletes a value with a ttl of %" PRIu64 " ms after %" PRIu64 " ms",
                       expiry->node + 1, ttl_of(expiry), lived_ms);
}

void living_judge_report(struct checker *checker, unsigned number, uint32_t event)
{
    const struct history *history = &checker->history;
    const struct node_record *node = &checker->nodes[number];
    const struct history_event *renewal = nullptr; /* Which still stands. */
    const struct history_event *put;

    if (!living_is_expiry(&history->events[event]))
        return;
    put = put_of(checker, &history->events[event]);
    for (uint32_t i = 0; i < event; i++) {
        const uint8_t *original = history->events[i].supersedes;

        if (original != nullptr && memcmp(original, put->hash, GOSSIP_HASH_SIZE) == 0)
            return; /* A copy has the same ttl, and nothing has renewed that one. */
    }
    for (size_t i = 0; i < node->delivery_count && node->deliveries[i] != event; i++) {
        const struct history_event *write =
            node->deliveries[i] == HISTORY_NONE ? put : &history->events[node->deliveries[i]];

        if (write == put || !history_has_key(write, put->key))
            continue;
        if (write->author == put->author && write->payload != nullptr &&
            history_replaces(write, put) &&
            !history_is_contested(history, write->author, write->seq))
            renewal = write;
        else if (renewal != nullptr && history_replaces(write, renewal))
            renewal = nullptr;
    }
    if (renewal != nullptr)
        checker_report(
            checker, INVARIANT_LIVING,
            "the reader at n%u reports a value as deleted that was renewed in time\n  %s",
            number + 1, checker_event_text(checker, event).text);
}
