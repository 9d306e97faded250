#include "gossip/library/reads/alive.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/least.h"
#include "gossip/library/admin/health.h"
#include "gossip/library/handle.h"
#include "gossip/members/holdings.h"
#include "gossip/members/presence.h"

constexpr int BACK_PERIODS = 2;
constexpr int MEETING_PERIODS = 10;

struct alive_member {
    uint64_t key;
    bool is_up;
    uint64_t flips_ms; /* When is_up changes at the latest, by rule 3 or 4; 0: it is right. */
};

static uint64_t digits_of(const uint8_t *key)
{
    return get_fixed(key, 8);
}

static const struct peer *current(const struct gossip_node *node, size_t index)
{
    return node->peers.items[node->peers.current[index]];
}

void alive_open(struct gossip *gossip)
{
    if (gossip->alive.views++ == 0)
        gossip->alive.opened_ms = handle_now_ms(gossip);
}

void alive_close(struct gossip *gossip)
{
    if (--gossip->alive.views > 0)
        return;
    free(gossip->alive.members);
    gossip->alive = (struct alive){};
}

static bool is_long_lost(const struct gossip_node *node, const struct peer *peer)
{
    return peer->state != GOSSIP_PEER_ALIVE &&
           node->now_ms >= peer->presence.silent_ms + node_periods(node, MEETING_PERIODS);
}

static bool is_cut_off(const struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.current_count; i++) {
        if (!is_long_lost(node, current(node, i)))
            return false;
    }
    return true;
}

static bool is_heard(const struct gossip_node *node, const struct peer *peer, bool has_nobody)
{
    if (peer->state == GOSSIP_PEER_ALIVE)
        return true;
    if (has_nobody || !presence_is_indirect(node, peer))
        return false;
    if (peer->state == GOSSIP_PEER_SILENT && node->now_ms < presence_vouched_until(node, peer))
        return true;
    /* The informant may only be slower than we to notice a death. */
    if (peer->reported.heard_ms < presence_settled_ms(node, peer))
        return false;
    return !is_long_lost(node, node->peers.items[peer->reported.informant]);
}

/* Whether we have lost the member, and have not had the first verdict yet. */
static bool awaits_verdict(const struct gossip_node *node, const struct peer *peer)
{
    if (peer->state != GOSSIP_PEER_SILENT || presence_has_ended(peer))
        return false;
    return peer->presence.verdict_ms != UINT64_MAX && !presence_is_indirect(node, peer);
}

/* Whether we cannot tell yet who is up. Without a past, we would not know whether a member that has
 * just greeted us was down, so we also wait until rule 3 makes no difference. */
static bool is_unsettled(struct gossip *gossip)
{
    const struct gossip_node *node = gossip->node;
    bool is_new = node->now_ms < node->lasting.start.ms + node_periods(node, MEETING_PERIODS);
    uint64_t back_ms = node_periods(node, BACK_PERIODS);

    for (size_t i = 0; i < node->peers.current_count; i++) {
        const struct peer *peer = current(node, i);

        if (!holdings_takes_part(peer))
            continue;
        if (is_new && peer->state == GOSSIP_PEER_UNREACHED && !presence_is_heard(node, peer))
            return true;
        if (peer->state != GOSSIP_PEER_ALIVE || peer->in_step)
            continue;
        if (node->now_ms < peer->presence.alive_ms + back_ms &&
            (is_new || node->now_ms < gossip->alive.opened_ms + back_ms))
            return true;
    }
    return is_new && !health_poll_values(gossip);
}

/* Changes member->is_up once it has been wrong for so many periods. */
static void flip_after(const struct gossip_node *node, struct alive_member *member,
                       unsigned periods)
{
    member->flips_ms = least(member->flips_ms == 0 ? UINT64_MAX : member->flips_ms,
                             node->now_ms + node_periods(node, periods));
    if (member->flips_ms <= node->now_ms)
        *member = (struct alive_member){member->key, !member->is_up, 0};
}

static void review_member(const struct gossip_node *node, const struct peer *peer, bool has_nobody,
                          struct alive_member *member)
{
    bool is_there =
        is_heard(node, peer, has_nobody) || (member->is_up && awaits_verdict(node, peer));
    /* This node knows nothing of a member that was up, so it must have been rebuilt. */
    bool is_forgotten = peer->state == GOSSIP_PEER_UNREACHED && peer->reported.heard_ms == 0;

    if (is_there == member->is_up)
        member->flips_ms = 0;
    else if (is_there)
        flip_after(node, member, peer->in_step ? 0 : BACK_PERIODS);
    else
        flip_after(node, member, is_forgotten ? MEETING_PERIODS : 0);
}

static bool is_self_up(const struct gossip_node *node)
{
    return !node->has_left && node->standing.end == nullptr;
}

static int reserve(struct alive *alive, size_t count)
{
    size_t before = alive->capacity;
    struct alive_member *members =
        array_reserve(alive->members, &alive->capacity, count + 1, sizeof(*members));

    if (members == nullptr)
        return GOSSIP_ERR_NOMEM;
    memset(members + before, 0, (alive->capacity - before) * sizeof(*members));
    alive->members = members;
    return GOSSIP_OK;
}

/* A rebuilt node numbers its peers anew. */
static struct alive_member *find_member(struct alive *alive, const struct peer *peer)
{
    struct alive_member *member = &alive->members[peer->number];
    uint64_t key = digits_of(peer->certificate.key);

    for (size_t i = 0; i < alive->capacity && member->key != key; i++) {
        struct alive_member other = alive->members[i];

        if (other.key == key) {
            alive->members[i] = *member;
            *member = other;
        }
    }
    return member;
}

int alive_review(struct gossip *gossip)
{
    const struct gossip_node *node = gossip->node;
    struct alive *alive = &gossip->alive;
    uint64_t soon_ms = node->now_ms + node->options.period_ms;
    bool has_nobody;

    if (alive->views == 0)
        return GOSSIP_OK;
    alive->due_ms = soon_ms;
    if (!alive->is_settled && is_unsettled(gossip))
        return GOSSIP_OK;
    if (reserve(alive, node->peers.count) < 0)
        return GOSSIP_ERR_NOMEM;
    has_nobody = is_cut_off(node);
    alive->due_ms = UINT64_MAX;
    alive->digest = is_self_up(node) ? digits_of(node->identity->key) : 0;
    for (size_t i = 0; i < node->peers.current_count; i++) {
        const struct peer *peer = current(node, i);
        struct alive_member *member = find_member(alive, peer);

        if (member->key != digits_of(peer->certificate.key))
            *member = (struct alive_member){
                .key = digits_of(peer->certificate.key),
                .is_up = !alive->is_settled &&
                         (is_heard(node, peer, has_nobody) || awaits_verdict(node, peer))};
        review_member(node, peer, has_nobody, member);
        alive->digest += member->is_up ? member->key : 0;
        if (member->flips_ms != 0)
            alive->due_ms = least(alive->due_ms, member->flips_ms);
        /* The word of others begins and ends to count with time, and without a timer of the core.
         */
        if (peer->state != GOSSIP_PEER_ALIVE && (member->is_up || presence_is_reported(node, peer)))
            alive->due_ms = least(alive->due_ms, soon_ms);
    }
    alive->is_settled = true;
    return GOSSIP_OK;
}

uint64_t alive_deadline_ms(const struct gossip *gossip)
{
    return gossip->alive.views == 0 ? UINT64_MAX : gossip->alive.due_ms;
}

static int compare_keys(const void *a, const void *b)
{
    return (*(const uint64_t *)a > *(const uint64_t *)b) -
           (*(const uint64_t *)a < *(const uint64_t *)b);
}

int alive_list(const struct gossip *gossip, struct writers *writers)
{
    const struct gossip_node *node = gossip->node;
    const struct alive *alive = &gossip->alive;
    uint64_t *keys = realloc(writers->keys, (node->peers.current_count + 1) * sizeof(*keys));

    if (keys == nullptr)
        return GOSSIP_ERR_NOMEM;
    *writers = (struct writers){.keys = keys, .digest = alive->digest};
    if (is_self_up(node))
        keys[writers->count++] = digits_of(node->identity->key);
    for (size_t i = 0; i < node->peers.current_count; i++) {
        const struct alive_member *member = &alive->members[current(node, i)->number];

        if (member->is_up)
            keys[writers->count++] = member->key;
    }
    qsort(keys, writers->count, sizeof(*keys), compare_keys);
    return GOSSIP_OK;
}

bool writers_have(const struct writers *writers, const uint8_t key[GOSSIP_KEY_SIZE])
{
    uint64_t digits = digits_of(key);

    return writers->count > 0 &&
           bsearch(&digits, writers->keys, writers->count, sizeof(digits), compare_keys) != nullptr;
}

void writers_clear(struct writers *writers)
{
    free(writers->keys);
    *writers = (struct writers){};
}
