#include "gossip/sync/contact/clone.h"

#include "gossip/members/symptoms.h"
#include "gossip/publish/epoch.h"
#include "gossip/sync/contact/addresses.h"
#include "gossip/state/state.h"
#include "gossip/sync/contact/dialer.h"
#include "gossip/sync/contact/greet.h"

/* A meeting with a clone is open until so long after its last word. */
constexpr int OPEN_PERIODS = 5;
/* A copy that has run for this long counts as in use, even if it has written nothing. */
constexpr int SETTLED_MS = 600000;
/* A clone that was silent for longer than this counts as a new one. */
constexpr int FORGOTTEN_MS = 600000;
/* The least pause between challenges of one peer, which replayed hellos can cause too. */
constexpr int CHALLENGE_PERIODS = 5;

/* From the weakest claim to the strongest. */
enum standing {
    STANDS_AS_COPY = 1, /* The store shows signs of a restore, and no new epoch has opened since. */
    STANDS_NEW,         /* The node still asks whether it may write. */
    STANDS_IN_USE,
};

static uint64_t age_ms(const struct gossip_node *node)
{
    return node->now_ms - node->lasting.start.ms;
}

static enum standing standing_of(const struct gossip_node *node)
{
    if (node->amnesia.began_with_evidence && age_ms(node) < SETTLED_MS)
        return STANDS_AS_COPY;
    return start_is_over(&node->amnesia) ? STANDS_IN_USE : STANDS_NEW;
}

/* Makes a claim of the standing, the time since the start, and chance, in this order. It is never 0
 * and fits into a counter. */
static uint64_t make_claim(const struct gossip_node *node)
{
    constexpr int AGE_BITS = 40;
    constexpr int CHANCE_BITS = 16;
    uint64_t age = age_ms(node) >> AGE_BITS == 0 ? age_ms(node) : (UINT64_C(1) << AGE_BITS) - 1;

    return (uint64_t)standing_of(node) << (AGE_BITS + CHANCE_BITS) | age << CHANCE_BITS |
           (node->boot.id & ((UINT64_C(1) << CHANCE_BITS) - 1));
}

static void meet(struct gossip_node *node, uint64_t boot_id)
{
    struct clone *clone = &node->clone;

    if (!clone->is_met || clone->boot_id != boot_id ||
        node->now_ms - clone->heard_ms > FORGOTTEN_MS)
        *clone = (struct clone){.is_met = true, .boot_id = boot_id, .claim = make_claim(node)};
    clone->heard_ms = node->now_ms;
}

int clone_hello(struct gossip_node *node, const struct gossip_address *address,
                const struct wire_hello *hello)
{
    int error;

    meet(node, hello->boot_id);
    error = greet_answer_clone(node, address, hello, node->clone.claim);
    return error < 0 ? error : dialer_try_unknown(node, address, false);
}

int clone_welcome(struct gossip_node *node, const struct gossip_address *address,
                  const struct wire_hello *welcome)
{
    meet(node, welcome->boot_id);
    if (welcome->counter > node->clone.claim)
        return epoch_yield(node, address);
    node->clone.is_settled = true; /* The clone stops when it hears our claim. */
    return GOSSIP_OK;
}

bool clone_is_open(const struct gossip_node *node)
{
    const struct clone *clone = &node->clone;

    return clone->is_met && !clone->is_settled &&
           node->now_ms - clone->heard_ms < node_periods(node, OPEN_PERIODS);
}

int clone_challenge(struct gossip_node *node, struct peer *peer, const struct keyring_entry *entry,
                    const struct gossip_address *address, const struct wire_hello *hello)
{
    struct challenge *challenge = &peer->rings->challenge;

    if (peer->state != GOSSIP_PEER_ALIVE || !peer_boot_is_past(peer, hello->boot_id) ||
        node->now_ms - challenge->sent_ms < node_periods(node, CHALLENGE_PERIODS) + peer->rtt_ms)
        return GOSSIP_OK;
    *challenge = (struct challenge){.is_open = true, .address = *address, .sent_ms = node->now_ms};
    random_bytes(&node->random, challenge->nonce, sizeof(challenge->nonce));
    return greet_challenge(node, entry, challenge);
}

static struct peer *find_challenged(const struct gossip_node *node,
                                    const struct gossip_address *address, const uint8_t *nonce)
{
    for (size_t i = 0; i < node->peers.met_count; i++) {
        struct peer *peer = node->peers.items[node->peers.met[i]];
        const struct challenge *challenge = &peer->rings->challenge;

        if (peer->state == GOSSIP_PEER_ALIVE && challenge->is_open &&
            address_equal(&challenge->address, address) &&
            gossip_equal(challenge->nonce, nonce, GOSSIP_NONCE_SIZE))
            return peer;
    }
    return nullptr;
}

enum gossip_verdict clone_receive_response(struct gossip_node *node,
                                           const struct gossip_address *address,
                                           const struct greeting *welcome)
{
    struct peer *peer = find_challenged(node, address, welcome->message.echo);

    if (peer == nullptr)
        return GOSSIP_DATAGRAM_UNASKED;
    if (!greeting_verify(node->crypto, node->identity->cluster, DATAGRAM_WELCOME, welcome,
                         peer->certificate.key, node->identity->node))
        return GOSSIP_DATAGRAM_FORGED;
    peer->rings->challenge.is_open = false;
    symptoms_note_process(node, peer, welcome->message.boot_id, address,
                          peer->rings->challenge.sent_ms);
    peer_want_exchange(&node->peers, peer); /* Now it is the turn of the boot that we know. */
    return GOSSIP_DATAGRAM_ACCEPTED;
}
