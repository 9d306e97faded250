#include "gossip/sync/uplink.h"

#include "gossip/base/least.h"
#include "gossip/sync/flow.h"

enum {
    SECOND_MS = 1000,
    JUDGE_PAUSE_MS = 100,
    /* Flows count as congested together if they were so within this time, or since the last events,
     * but at most CALM_MS ago. */
    TOGETHER_CONGESTED_MS = 2000,
    /* Above 50 Mbit/s the processors and disks of the peers are more likely to be the limit. */
    WIDE_RATE = 50000000 / 8,
    /* What a push adds to its events: a box, the head of a run, a hash and a seal. */
    PUSH_OVERHEAD = 280,
    CALM_MS = 30000,
    TRIAL_FIRST_MS = 120000,
    TRIAL_DOUBLINGS = 3,
    REMEMBERED_MS = 600000,
    /* Events wait as long as the line takes for this many bytes, within the bounds below. */
    GATHERED_BYTES = 4000,
    GATHER_LEAST_MS = 20,
    GATHER_MOST_MS = 500,
    GATHER_UNKNOWN_MS = 50,
};

/* Adds bytes to the count of the present second. Returns true if a new second has begun. */
static bool count(struct second *second, uint64_t now_ms, uint64_t bytes)
{
    bool is_new = now_ms - second->begun_ms >= SECOND_MS;

    if (is_new)
        *second = (struct second){.begun_ms = now_ms};
    second->bytes += bytes;
    return is_new;
}

void uplink_note_acked(struct gossip_node *node, uint64_t bytes)
{
    struct uplink *uplink = &node->uplink;

    if (count(&uplink->acked, node->now_ms, bytes) && !uplink->is_narrow)
        uplink->capacity -= uplink->capacity / 4; /* The line may have got worse. */
    uplink->capacity = most(uplink->capacity, uplink->acked.bytes);
}

/* Counts the alive peers, and those whose flows were congested since that time. */
static size_t count_peers(const struct gossip_node *node, uint64_t since_ms, size_t *ret_congested)
{
    size_t alive = 0;

    *ret_congested = 0;
    for (size_t i = 0; i < node->peers.met_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.met[i]];

        if (peer->state != GOSSIP_PEER_ALIVE)
            continue;
        alive++;
        /* If the line loses nearly everything, no round of a flow ends. Probes go unanswered. */
        *ret_congested +=
            peer->flow != NULL && (peer->flow->congested_ms > since_ms || peer->flow->probes >= 2);
    }
    return alive;
}

void uplink_note_events(struct gossip_node *node, uint64_t bytes)
{
    struct uplink *uplink = &node->uplink;
    uint64_t now_ms = node->now_ms;
    uint64_t span_ms = least(most(now_ms - uplink->judged_ms, TOGETHER_CONGESTED_MS), CALM_MS);
    uint64_t since_ms = now_ms - least(now_ms, span_ms);
    size_t congested;
    size_t alive;

    count(&uplink->written, now_ms, bytes + PUSH_OVERHEAD);
    if (now_ms - uplink->judged_ms < JUDGE_PAUSE_MS)
        return;
    uplink->judged_ms = now_ms;
    alive = count_peers(node, since_ms, &congested);
    if (!uplink->is_narrow && 2 * congested > alive && uplink->capacity < WIDE_RATE) {
        uplink->trials = uplink_was_narrow(node) ? uplink->trials + 1 : 0;
        uplink->trial_ms = now_ms + (TRIAL_FIRST_MS << least(uplink->trials, TRIAL_DOUBLINGS));
        uplink->is_narrow = true;
        uplink->found_ms = uplink->needed_ms = now_ms;
    }
    if (!uplink->is_narrow)
        return;
    if (2 * uplink->written.bytes * alive > uplink->capacity)
        uplink->needed_ms = now_ms;
    uplink->is_narrow = now_ms - uplink->needed_ms < CALM_MS && now_ms < uplink->trial_ms;
}

bool uplink_is_dear(const struct gossip_node *node)
{
    return node->uplink.is_narrow || (node->options.flags & GOSSIP_SINGLE_COPY) != 0;
}

bool uplink_was_narrow(const struct gossip_node *node)
{
    return node->uplink.needed_ms != 0 && node->now_ms - node->uplink.needed_ms < REMEMBERED_MS;
}

uint64_t uplink_gather_ms(const struct gossip_node *node)
{
    uint64_t ms = (uint64_t)GATHERED_BYTES * SECOND_MS / (node->uplink.capacity + 1);

    if (!node->uplink.is_narrow)
        return uplink_is_dear(node) ? GATHER_UNKNOWN_MS : 0;
    return least(most(ms, GATHER_LEAST_MS), GATHER_MOST_MS);
}
