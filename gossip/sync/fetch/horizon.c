#include "gossip/sync/fetch/horizon.h"

#include <string.h>

#include "gossip/base/least.h"

/* The furthest horizon of one author. All together get AHEAD_AUTHORS times as much. */
constexpr int AHEAD_EVENTS = GOSSIP_PENDING_EVENTS * 3 / 4;
constexpr int AHEAD_BYTES = GOSSIP_PENDING_BYTES / 2;
constexpr int AHEAD_AUTHORS = 4;
/* With more, the epochs that one pull names would not fit into the room of their key. */
constexpr int SHORT_REST = 2 * GOSSIP_SEAL_EVERY;
/* Other peers may be bringing the awaited authors, so these leave room for more needs. */
constexpr int AWAITED_MAX = NEEDS_MAX * 3 / 4;

struct needs {
    struct need *items;
    size_t count;
};

bool horizon_applies(const struct gossip_node *node)
{
    for (uint32_t i = held_next(&node->held, 0); i != NO_AUTHOR;
         i = held_next(&node->held, i + 1)) {
        if (node->authors.items[i]->held_first->is_pulled)
            return true;
    }
    return false;
}

static bool is_crowded(const struct held *held)
{
    return held_memory(held) > HELD_MEMORY_MAX / 2;
}

/* Large events fill the room before they reach a horizon. */
static bool holds_enough(const struct held *held, const struct author *author)
{
    return author->held_bytes >
           (author->is_trimmed || is_crowded(held) ? 0 : held_key_bytes(held) / 2);
}

bool horizon_is_overrun(const struct gossip_node *node, const struct pull *pull)
{
    const struct held *held = &node->held;

    if (!horizon_applies(node))
        return false;
    for (size_t i = 0; i < pull->want_count; i++) {
        const struct author *author = authors_get(&node->authors, pull->wants[i].author);

        if (author != nullptr && author->tail.seq < pull->wants[i].last &&
            (author->held_bytes > held_key_bytes(held) / 2 ||
             (!pull->is_paced && author->held_count > GOSSIP_PENDING_EVENTS / 2)))
            return true;
    }
    return !pull->is_paced &&
           (held->count > GOSSIP_PENDING_EVENTS || held->bytes > GOSSIP_PENDING_BYTES);
}

static uint64_t horizon_of(const struct gossip_node *node, const struct author *author)
{
    uint64_t known = is_crowded(&node->held) ? 0 : least(node->stats.delivered, RECENT_DELIVERIES);
    uint64_t ahead = least(AHEAD_EVENTS, AHEAD_BYTES / (author->usual_size + 1));
    uint64_t recent = 0;
    uint64_t last;

    for (uint64_t i = 0; i < known; i++)
        recent += node->deliveries.recent[(node->delivery - i) % RECENT_DELIVERIES] ==
                  author->stored.number;
    ahead = least(ahead, ahead * AHEAD_AUTHORS * recent / RECENT_DELIVERIES);
    last = author->stored.have + GOSSIP_SEAL_EVERY + ahead;
    return least(last - last % GOSSIP_SEAL_EVERY, GOSSIP_COUNTER_MAX);
}

/* Adds an author up to its horizon, once. The peer probably has its events up to has. */
static void add(const struct gossip_node *node, const uint8_t *id, uint64_t has,
                struct needs *needs)
{
    const struct author *author = authors_get(&node->authors, id);
    uint64_t tail = author == nullptr ? 0 : author->tail.seq;
    struct need need = {};

    if (needs->count == NEEDS_MAX || has <= tail ||
        (author != nullptr && holds_enough(&node->held, author)))
        return;
    for (size_t i = 0; i < needs->count; i++) {
        if (memcmp(needs->items[i].author, id, GOSSIP_ID_SIZE) == 0)
            return;
    }
    memcpy(need.author, id, GOSSIP_ID_SIZE);
    need.last = author == nullptr ? GOSSIP_SEAL_EVERY : horizon_of(node, author);
    if (has <= (author == nullptr ? 0 : author->stored.have) + SHORT_REST &&
        !is_crowded(&node->held))
        need.last = most(need.last, has + GOSSIP_SEAL_EVERY - 1 - (has - 1) % GOSSIP_SEAL_EVERY);
    if (need.last > tail)
        needs->items[needs->count++] = need;
}

static void add_awaited(const struct gossip_node *node, const struct author *author,
                        struct needs *needs)
{
    struct frame_entries entries = author_waits(author);
    struct frame_entry entry;

    while (needs->count < AWAITED_MAX &&
           authors_next_wait(&node->authors, author, &entries, &entry)) {
        const struct author *other = authors_get(&node->authors, entry.id);

        if (other == nullptr || other->held_count == 0)
            add(node, entry.id, entry.seq, needs);
    }
}

/* The next author after this one whose first held-back event came from peer. NULL begins and ends.
 */
static const struct author *next_from(const struct gossip_node *node, const struct peer *peer,
                                      const struct author *author)
{
    for (uint32_t i = held_next(&node->held, author == nullptr ? 0 : author->stored.number + 1);
         i != NO_AUTHOR; i = held_next(&node->held, i + 1)) {
        if (node->authors.items[i]->blocked &&
            node->authors.items[i]->held_first->source == peer->number)
            return node->authors.items[i];
    }
    return nullptr;
}

size_t horizon_limit(const struct gossip_node *node, const struct peer *peer,
                     const struct need *shown, size_t count, struct need ret_needs[NEEDS_MAX])
{
    const struct author *first = next_from(node, peer, nullptr);
    const struct author *oldest = first;
    struct needs needs = {ret_needs, 0};

    /* A cut can end a wait. Own events tell a node that it was set back, before it writes. */
    for (size_t i = 0; i < count && needs.count < NEEDS_MAX; i++) {
        if (shown[i].cut != 0)
            needs.items[needs.count++] = shown[i];
        else if (authors_find(&node->authors, shown[i].author) == node->self)
            add(node, shown[i].author, shown[i].last, &needs);
    }
    for (const struct author *at = first; at != nullptr; at = next_from(node, peer, at))
        oldest = held_stamp(at) < held_stamp(oldest) ? at : oldest;
    if (oldest != nullptr)
        add_awaited(node, oldest, &needs);
    for (const struct author *at = first; at != nullptr; at = next_from(node, peer, at))
        add_awaited(node, at, &needs);
    for (size_t i = 0; i < count; i++)
        add(node, shown[i].author, shown[i].last, &needs);
    /* If it was a horizon that ended an author's events, the peer probably has more. */
    for (const struct author *at = first; at != nullptr; at = next_from(node, peer, at)) {
        if (at->tail.seq % GOSSIP_SEAL_EVERY == 0)
            add(node, at->stored.id, at->tail.seq + 1, &needs);
    }
    return needs.count;
}
