/*
 * I15:
 * A node is ready if it can write, was once complete, and has what each answering peer had at its
 * start. A peer on another branch of a fork counts as not answering. Until then it judges no
 * condition while it lacks what such a peer had.
 */
#include "tests/campaign/campaign_state.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/least.h"
#include "gossip/library/writes/queue.h"
#include "gossip/members/lacks.h"

/* By then a node has given up waiting for peers, also for those that had answered. */
constexpr int ALONE_MS = 90 * SECOND_MS;
constexpr int LIMITED_MS = 59 * SECOND_MS;

void ready_clear(struct campaign *campaign, unsigned number)
{
    struct campaign_node *node = &campaign->nodes[number];

    for (unsigned i = 0; node->had != nullptr && i < campaign->world->options.nodes_max; i++)
        counts_clear(&node->had[i]);
    free(node->had);
    node->had = nullptr;
}

static void note_start(struct campaign *campaign, unsigned number)
{
    const struct world *world = campaign->world;
    struct campaign_node *node = &campaign->nodes[number];

    ready_clear(campaign, number);
    node->starts = world->checker->nodes[number].starts;
    node->was_owed = false;
    node->started_ms = node->steady_ms = world->now_ms;
    node->had = room_new(world->options.nodes_max * sizeof(*node->had));
    for (unsigned i = 0; i < world->count; i++) {
        if (world->nodes[i].disk_is == CHECKER_AS_IT_WAS)
            counts_copy(&node->had[i], &world->checker->nodes[i].durable);
    }
}

/* An event that other had at the start of node, and still has, and node lacks; or HISTORY_NONE. */
static uint32_t find_lacking(const struct campaign *campaign, unsigned number, unsigned other)
{
    const struct checker *checker = campaign->world->checker;
    const struct node_record *peer = &checker->nodes[other];

    if (peer->was_set_back && peer->set_back_ms >= campaign->nodes[number].started_ms)
        return HISTORY_NONE;
    for (uint32_t i = 0; i < checker->history.author_count; i++) {
        uint64_t had =
            least(counts_get(&campaign->nodes[number].had[other], i), checker_have(peer, i));
        uint64_t next = counts_get(&checker->nodes[number].have, i) + 1;

        if (next <= had && !history_is_contested(&checker->history, i, next))
            return checker_held_event(peer, i, next);
    }
    return HISTORY_NONE;
}

/* A node takes no floor of a limited member, and waits for it only so long. That time begins
 * with its process, even if a pause delays its first run. */
static bool excuse_limited(const struct campaign *campaign, unsigned number, unsigned other)
{
    struct checker *checker = campaign->world->checker;
    const struct node_record *peer = &checker->nodes[other];
    bool is_excused =
        peer->identity->certificate.limit.is_set &&
        (!counts_cover(&checker->nodes[number].have, &peer->floors) ||
         campaign->world->nodes[number].started_ms + LIMITED_MS <= campaign->world->now_ms);

    checker->stats.excuses[EXCUSE_LIMITED] |= is_excused;
    return is_excused;
}

/* The peer may already have cut the fork whose branch the node still holds. */
static bool is_on_other_branch(struct world *world, unsigned number, unsigned other)
{
    const struct checker *checker = world->checker;

    for (uint32_t i = 0; i < checker->history.author_count; i++) {
        if (checker->history.authors[i].fork != 0 &&
            checker_is_cut(&checker->nodes[other], i, checker_have(&checker->nodes[number], i)))
            return true;
    }
    return operator_sees_fork(world, number, other);
}

/* By an exchange of its own. */
static bool has_answered(const struct peer *peer)
{
    return peer->answers > 0 || peer->in_step;
}

/* A node need not wait for a peer whose events do not come, and a swarm can lose all messages of a
 * kind that they or the peer's floor need. */
static bool is_kept_stuck(const struct campaign *campaign, const struct gossip_node *node,
                          const struct peer *peer)
{
    const uint32_t needed = 1U << MESSAGE_PIECE | 1U << MESSAGE_ACK | 1U << MESSAGE_PRUNED |
                            1U << MESSAGE_PAGE_ASK | 1U << MESSAGE_PAGE;

    return (campaign->kinds_met & needed) != 0 &&
           lacks_judge_ours(node, peer) == GOSSIP_PROGRESS_STUCK;
}

/* An event that an answering peer had at the start of node, and that node lacks; or HISTORY_NONE.
 */
static uint32_t find_owed(struct campaign *campaign, unsigned number, unsigned *ret_other)
{
    struct world *world = campaign->world;
    const struct gossip_node *node = world_gossip(world, number)->node;

    for (size_t i = 0; i < node->peers.count; i++) {
        const struct peer *peer = node->peers.items[i];
        unsigned other = world_find_key(world, peer->certificate.key);
        uint32_t event = peer->state == GOSSIP_PEER_ALIVE && has_answered(peer) &&
                                 !peer->has_left && other != UINT_MAX &&
                                 world_takes_part(world, other) &&
                                 !is_on_other_branch(world, number, other)
                             ? find_lacking(campaign, number, other)
                             : HISTORY_NONE;

        if (event != HISTORY_NONE && !is_kept_stuck(campaign, node, peer) &&
            !excuse_limited(campaign, number, other)) {
            *ret_other = other;
            return event;
        }
    }
    return HISTORY_NONE;
}

static void report_owed(struct campaign *campaign, unsigned number, const char *deed,
                        unsigned other, uint32_t event)
{
    struct checker *checker = campaign->world->checker;

    checker_report(checker, INVARIANT_READY,
                   "n%u %s, and lacks what n%u, which answers, had at its start\n  %s", number + 1,
                   deed, other + 1, checker_event_text(checker, event).text);
}

/* Returns whether any peer answers. */
static bool judge_yes(struct campaign *campaign, unsigned number)
{
    struct world *world = campaign->world;
    const struct peers *peers = &world_gossip(world, number)->node->peers;
    bool is_answered = false;
    unsigned other = 0;
    uint32_t event = find_owed(campaign, number, &other);

    if (!campaign->nodes[number].was_ready && campaign->nodes[number].reached_ms == 0 &&
        campaign->layout.parents[number] != number)
        checker_report(world->checker, INVARIANT_READY,
                       "n%u is ready, and has never heard a member", number + 1);
    if (event != HISTORY_NONE)
        report_owed(campaign, number, "is ready", other, event);
    for (size_t i = 0; i < peers->count; i++)
        is_answered = is_answered || has_answered(peers->items[i]);
    return is_answered;
}

/* A peer may first answer in the very run in which a node that was cut off has judged a condition.
 * So the values count as on their way only if they were so before that run too. */
static void judge_conditions(struct campaign *campaign, unsigned number, bool is_unready)
{
    const struct world_node *machine = &campaign->world->nodes[number];
    struct campaign_node *node = &campaign->nodes[number];
    unsigned other = 0;
    uint32_t event = is_unready ? find_owed(campaign, number, &other) : HISTORY_NONE;

    if (event != HISTORY_NONE && node->was_owed && machine->judged > node->judged)
        report_owed(campaign, number, "judges a condition", other, event);
    node->was_owed = event != HISTORY_NONE;
    node->judged = machine->judged;
    campaign->coverage.held_back += node->was_owed && machine->asked_first != nullptr &&
                                    machine->asked_first->publication.condition != GOSSIP_ALWAYS;
}

static bool is_in_step(const struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.count; i++) {
        if (node->peers.items[i]->in_step)
            return true;
    }
    return false;
}

/* A store at its limit takes no write, as a full disk does not. Nor does a node that is leaving.
 * Both must still have their values. */
static bool only_cannot_write(struct gossip *gossip)
{
    struct gossip_room room = {.size = sizeof(room)};

    return (host_is_leaving(gossip) || (gossip_room(gossip, &room) == GOSSIP_OK && room.is_full)) &&
           gossip->node->readiness.supply != SUPPLY_LACKING;
}

void ready_judge(struct campaign *campaign, unsigned number)
{
    struct world *world = campaign->world;
    struct world_node *machine = &world->nodes[number];
    struct campaign_node *node = &campaign->nodes[number];
    bool is_well = !world_is_disk_broken(&machine->time) && !machine->is_filled;
    struct text reason = {};
    bool is_ready;

    if (node->starts != world->checker->nodes[number].starts)
        note_start(campaign, number);
    if (node->had == nullptr) {
        node->is_complete = node->is_complete || (is_well && is_in_step(machine->gossip->node) &&
                                                  world_is_ready(world, number, &reason));
        text_clear(&reason);
        return;
    }
    is_ready = world_is_ready(world, number, &reason);
    if (campaign->plan->condition_percent > 0)
        judge_conditions(campaign, number,
                         !is_ready && is_well && !only_cannot_write(machine->gossip));
    if (is_ready) {
        /* A node that was ready alone is judged again at the first answer. */
        if (judge_yes(campaign, number)) {
            campaign->coverage.ready++;
            ready_clear(campaign, number);
        }
        node->was_ready = true;
    } else if (node->is_complete && is_well && world_takes_part(world, number) &&
               most(node->reached_ms, node->steady_ms) + ALONE_MS < world->now_ms &&
               !only_cannot_write(machine->gossip)) {
        checker_report(world->checker, INVARIANT_READY,
                       "n%u was complete, hears nobody, and is not ready\n  %s", number + 1,
                       reason.data);
    }
    text_clear(&reason);
}
