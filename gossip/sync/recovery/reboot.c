#include "gossip/sync/recovery/reboot.h"

#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/members/holdings.h"
#include "gossip/members/revocations.h"
#include "gossip/publish/epoch.h"
#include "gossip/state/museum.h"
#include "gossip/state/outbox.h"
#include "gossip/state/rtt.h"

/* A round of questions lasts this many timeouts. That allows for a few lost datagrams. In a longer
 * round, our lost events could move to a member that has answered already. */
constexpr int ROUND_PATIENCES = 4;
/* A lost first digest is repeated after one period, and a missing address is sought after two. */
constexpr int HOPEFUL_PERIODS = 3;

unsigned reboot_start(struct gossip_node *node, const struct gossip_node_config *config,
                      bool is_new)
{
    const struct gossip_author_record *own = &node->authors.items[node->self]->stored;
    struct reboot *reboot = &node->amnesia.reboot;
    struct twin_range range;

    reboot->pause_ms = node->options.period_ms;
    reboot->stored_peers = node->peers.count;
    if (config->twin == nullptr || (node->options.flags & GOSSIP_NEVER_RESTORED) != 0 || is_new ||
        MUSEUM(TRUST_REBOOT))
        return 0;
    reboot->may_lack_events = config->boot_count == 0 || node->lasting.may_lack_events;
    if (config->boot_count != 0 || !config->twin->ops->read(config->twin, own, &range))
        return 0;
    if (own->have < range.least)
        return GOSSIP_EVIDENCE_SIDE;
    /* A store that is ahead of its twin has run elsewhere, and may have been restored there. */
    reboot->may_lack_events =
        own->have > range.most || (node->options.flags & GOSSIP_RESTORABLE_START) != 0;
    return 0;
}

void reboot_remember(struct gossip_node *node)
{
    node->lasting.may_lack_events = node->amnesia.reboot.may_lack_events;
}

/* A member that has left may still pass events on. */
static bool must_answer(const struct peer *peer)
{
    return holdings_takes_part(peer) || peer->state == GOSSIP_PEER_ALIVE;
}

/* Whether all members are alive, so that a round can succeed. With no known member it cannot:
 * members may have joined after the snapshot, and hold our lost events. */
static bool can_all_answer(const struct gossip_node *node)
{
    size_t count = 0;

    for (size_t i = 0; i < node->peers.count; i++) {
        const struct peer *peer = node->peers.items[i];

        if (must_answer(peer) && (peer->state != GOSSIP_PEER_ALIVE || peer->answers == 0))
            return false;
        count += must_answer(peer);
    }
    return count > 0;
}

uint64_t reboot_wait_ms(const struct gossip_node *node)
{
    if (node->amnesia.evidence != 0 || node->authors.items[node->self]->stored.cut != 0)
        return node->options.period_ms; /* An epoch is due whatever the members answer. */
    for (size_t i = 0; i < node->amnesia.reboot.stored_peers; i++) {
        const struct peer *peer = node->peers.items[i];

        if (must_answer(peer) && peer->state != GOSSIP_PEER_ALIVE)
            return node->options.period_ms;
    }
    return node_periods(node, HOPEFUL_PERIODS);
}

/* Whether peer has confirmed that it holds no lost event of ours. It must also have the same
 * records, or it might know a member that we have forgotten and so do not ask. */
static bool has_vouched(const struct gossip_node *node, const struct peer *peer)
{
    return !must_answer(peer) ||
           (peer->vouch == VOUCH_GIVEN && peer->holdings.records == node->records.count);
}

static void begin_round(struct gossip_node *node)
{
    uint64_t patience = 0;

    for (size_t i = 0; i < node->peers.count; i++) {
        struct peer *peer = node->peers.items[i];

        peer->vouch = VOUCH_ASKED;
        peer->vouch_after = peer_last_box(peer);
        revocations_doubt_same(peer);
        if (must_answer(peer) && patience < peer_patience(peer))
            patience = peer_patience(peer);
    }
    node->amnesia.reboot.round_peers = node->peers.count;
    node->amnesia.reboot.end_ms = node->now_ms + ROUND_PATIENCES * patience;
}

static int ask(struct gossip_node *node)
{
    struct reboot *reboot = &node->amnesia.reboot;
    int error = GOSSIP_OK;

    reboot->due_ms = reboot->end_ms;
    for (uint32_t i = 0; i < node->peers.count && error >= 0; i++) {
        struct peer *peer = node->peers.items[i];

        if (has_vouched(node, peer) || peer->state != GOSSIP_PEER_ALIVE)
            continue;
        if (reboot->due_ms > node->now_ms + peer_patience(peer))
            reboot->due_ms = node->now_ms + peer_patience(peer);
        peer_want_exchange(&node->peers, peer);
        if (peer->vouch == VOUCH_ASKED)
            error = epoch_ask(node, i);
    }
    return error;
}

bool reboot_receive(struct gossip_node *node, uint32_t number, const struct wire_hashes *hashes)
{
    const struct author *own = node->authors.items[node->self];
    struct peer *peer = node->peers.items[number];
    bool knows_more = hashes->have > author_have(own);

    if (!node->amnesia.reboot.may_lack_events || peer->vouch != VOUCH_ASKED ||
        node->step.box_counter <= peer->vouch_after ||
        memcmp(hashes->author, own->stored.id, GOSSIP_ID_SIZE) != 0)
        return false;
    for (size_t i = 0; i < hashes->entries.size; i += WIRE_HASHES_ENTRY_SIZE)
        knows_more = knows_more || get_fixed(hashes->entries.data + i, 8) > author_have(own);
    peer->vouch = knows_more ? VOUCH_NONE : VOUCH_GIVEN;
    return true;
}

static bool is_asking(const struct gossip_node *node)
{
    return node->amnesia.reboot.may_lack_events && node->amnesia.evidence == 0 &&
           !node_saves_nothing(node);
}

int reboot_time(struct gossip_node *node)
{
    struct reboot *reboot = &node->amnesia.reboot;
    size_t vouched = 0;

    if (!is_asking(node))
        return GOSSIP_OK;
    /* An answer has shown us a member that the round does not ask. A write may be waiting, so the
     * next round begins without a pause. */
    if (reboot->end_ms != 0 && reboot->round_peers < node->peers.count) {
        reboot->end_ms = 0;
        reboot->due_ms = node->now_ms;
    }
    if (reboot->end_ms != 0 && reboot->end_ms <= node->now_ms) {
        reboot->end_ms = 0;
        reboot->due_ms = node->now_ms + reboot->pause_ms;
        if (reboot->pause_ms < GOSSIP_PERIOD_MAX_MS)
            reboot->pause_ms *= 2;
    }
    if (reboot->end_ms == 0) {
        if (reboot->due_ms > node->now_ms || !can_all_answer(node))
            return GOSSIP_OK;
        begin_round(node);
    }
    while (vouched < node->peers.count && has_vouched(node, node->peers.items[vouched]))
        vouched++;
    reboot->may_lack_events = vouched < node->peers.count;
    return reboot->may_lack_events && reboot->due_ms <= node->now_ms ? ask(node) : GOSSIP_OK;
}

uint64_t reboot_deadline(const struct gossip_node *node)
{
    const struct reboot *reboot = &node->amnesia.reboot;

    return is_asking(node) && reboot->due_ms > node->now_ms ? reboot->due_ms : UINT64_MAX;
}
