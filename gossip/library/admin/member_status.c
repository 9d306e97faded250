#include "gossip/library/admin/member_status.h"

#include <string.h>

#include "gossip/library/admin/evict.h"
#include "gossip/library/admin/health.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/handle.h"
#include "gossip/library/read.h"
#include "gossip/members/former.h"
#include "gossip/members/holdings.h"
#include "gossip/members/presence.h"
#include "gossip/members/symptoms.h"

/* Whether a peer's key is out, and a member that takes part has its name. */
static bool has_successor(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE])
{
    const struct gossip_node *node = gossip->node;
    const struct peers *peers = &node->peers;
    uint32_t number = peers_find_key(peers, key);
    const char *name;

    if (number == NO_PEER || peers->items[number]->end == nullptr)
        return false;
    name = peers->items[number]->certificate.name;
    for (size_t i = 0; i < peers->current_count; i++)
        if (strcmp(peers->items[peers->current[i]]->certificate.name, name) == 0)
            return true;
    return node->standing.end == nullptr && strcmp(node->identity->certificate.name, name) == 0;
}

static bool has_lost_events(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE])
{
    struct gossip_author author;

    for (uint32_t i = 0; gossip_author(gossip, i, &author) == GOSSIP_OK; i++)
        if (author.contested > 0 && !author.is_forked &&
            memcmp(author.key, key, GOSSIP_KEY_SIZE) == 0)
            return true;
    return false;
}

bool member_is_replaced(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE])
{
    return gossip_standing(gossip, key) == GOSSIP_STANDING_EVICTED &&
           !evict_is_only_removed(gossip, key) && has_successor(gossip, key) &&
           !has_lost_events(gossip, key);
}

static enum shown_state state_of(const struct gossip *gossip, const struct member_status *status)
{
    static const enum shown_state by_progress[] = {
        [GOSSIP_PROGRESS_CAUGHT_UP] = SHOWN_ALIVE,  [GOSSIP_PROGRESS_FOLLOWING] = SHOWN_ALIVE,
        [GOSSIP_PROGRESS_BEHIND] = SHOWN_BEHIND,    [GOSSIP_PROGRESS_STUCK] = SHOWN_STUCK,
        [GOSSIP_PROGRESS_BUDGET] = SHOWN_THROTTLED, [GOSSIP_PROGRESS_TOO_OLD] = SHOWN_TOO_OLD,
        [GOSSIP_PROGRESS_UNHEARD] = SHOWN_UNHEARD,
    };
    const struct gossip_member *member = &status->member;
    enum shown_state state = by_progress[status->health.progress];

    if (member->state == GOSSIP_MEMBER_LEFT)
        return SHOWN_LEFT;
    if (member->state == GOSSIP_MEMBER_EVICTED) {
        if (gossip_standing(gossip, member->key) == GOSSIP_STANDING_ORPHANED)
            return SHOWN_ORPHANED;
        if (member_is_replaced(gossip, member->key))
            return SHOWN_REPLACED;
        return status->is_removed ? SHOWN_REMOVED : SHOWN_EVICTED;
    }
    if (gossip->options.transport == nullptr || !status->takes_part)
        return member->is_self ? SHOWN_SELF : SHOWN_UNKNOWN;
    if (member->is_self && (state == SHOWN_ALIVE || state == SHOWN_UNHEARD))
        return SHOWN_SELF;
    return state == SHOWN_ALIVE && member->is_indirect ? SHOWN_INDIRECT : state;
}

static enum reach reach_of(const struct gossip_node *node, const struct peer *peer)
{
    if (peer->has_left && peer->end == nullptr)
        return REACH_LEFT;
    if (peer->state == GOSSIP_PEER_ALIVE)
        return REACH_ALIVE;
    if (presence_is_indirect(node, peer))
        return REACH_INDIRECT;
    return peer->state == GOSSIP_PEER_SILENT ? REACH_SILENT : REACH_UNREACHED;
}

static void judge_peer(const struct gossip_node *node, const struct peer *peer,
                       struct member_status *status)
{
    const struct answerer *two = symptoms_two_processes(node, peer);

    status->reach = reach_of(node, peer);
    status->is_former = former_is_member(node, peer);
    status->has_stopped = presence_has_stopped(node, peer);
    if (!holdings_takes_part(peer))
        return;
    if (two == nullptr)
        status->greets_from = symptoms_one_way(node, peer);
    else
        status->cut_off_at = &two[two[0].boot_id == peer->boot_id].address;
}

struct member_status member_status(struct gossip *gossip, size_t index)
{
    struct member_status status = {.state = SHOWN_UNKNOWN,
                                   .member.size = sizeof(status.member),
                                   .health.size = sizeof(status.health),
                                   .round_trip_ms = gossip_peer_round_trip_ms(gossip, index)};

    if (host_peer(gossip, index, &status.peer) == GOSSIP_OK)
        judge_peer(gossip->node, gossip->node->peers.items[index], &status);
    if (host_member(gossip, index, &status.member) < 0)
        return status;
    status.takes_part = health_judge(gossip, index, &status.health) == GOSSIP_OK;
    status.is_out = status.member.state == GOSSIP_MEMBER_EVICTED;
    status.is_removed = status.is_out && evict_is_only_removed(gossip, status.member.key);
    status.state = state_of(gossip, &status);
    return status;
}

bool member_tells_of_stop(const struct gossip *gossip, const struct gossip_notice *notice)
{
    const struct peers *peers = &gossip->node->peers;

    for (size_t i = 0; notice->kind == GOSSIP_NOTICE_PEER_SILENT && i < peers->count; i++) {
        if (peer_key_digits(&peers->items[i]->certificate) == notice->number)
            return presence_has_stopped(gossip->node, peers->items[i]);
    }
    return false;
}
