#include "gossip/sync/contact/beacons.h"

#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/sync/contact/authentication.h"
#include "gossip/sync/contact/dialer.h"

/* A peer counts as on our network until two of its beacons in a row have not come. */
constexpr int LOCAL_MS = 150000;
/* After two renewals have raced, neither side knows the other's secret. So one beacon in so
 * many tries the older secrets in turn. */
constexpr int OLDER_EVERY = 5;

bool beacons_make(struct gossip_node *node, const struct gossip_address *from, unsigned round,
                  uint8_t ret_data[BEACON_SIZE])
{
    unsigned tries = round % OLDER_EVERY == OLDER_EVERY - 1 ? 1 + round / OLDER_EVERY : 0;
    struct beacon beacon = {.address = *from};

    if (node->standing.end != nullptr)
        return false;
    random_bytes(&node->random, beacon.nonce, sizeof(beacon.nonce));
    memcpy(beacon.sender, node->identity->node, GOSSIP_ID_SIZE);
    beacon_write(node->crypto, authentication_choose(node, tries)->secret, &beacon, ret_data);
    return true;
}

/* Returns the entry whose secret fits, or NULL. */
static const struct keyring_entry *open_beacon(const struct gossip_node *node,
                                               const struct gossip_datagram *datagram,
                                               struct beacon *ret_beacon)
{
    for (size_t i = node->keyring.count; i-- > 0;) {
        const struct keyring_entry *entry = node->keyring.items[i];

        if (entry->has_secret && beacon_open(node->crypto, entry->secret, datagram, ret_beacon))
            return entry;
    }
    return nullptr;
}

/* All members on a network get a beacon, and it must not draw a hello from each. So of those that
 * hear each other, only the one whose id is nearest to the nonce answers. */
static bool is_our_turn(const struct gossip_node *node, uint64_t nonce, uint64_t now_ms)
{
    uint64_t ours = get_fixed(node->identity->node, 8) ^ nonce;

    for (size_t i = 0; i < node->peers.met_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.met[i]];

        if (peer->state == GOSSIP_PEER_ALIVE && peer->local_until_ms > now_ms &&
            (get_fixed(peer->certificate.node, 8) ^ nonce) < ours)
            return false;
    }
    return true;
}

static bool is_answered(const struct beacons *beacons, uint64_t nonce)
{
    for (unsigned i = 0; i < beacons->count && i < BEACONS_KEPT; i++) {
        if (beacons->nonces[i] == nonce)
            return true;
    }
    return false;
}

int beacons_receive(struct gossip_node *node, const struct gossip_datagram *datagram,
                    uint64_t now_ms)
{
    static const struct rate rate = {GOSSIP_HELLOS_PER_SECOND, 1000, GOSSIP_HELLOS_MAX};
    struct beacon beacon;
    const struct keyring_entry *entry = open_beacon(node, datagram, &beacon);
    uint32_t number;
    uint64_t nonce;
    int error;

    if (entry == nullptr || node->standing.end != nullptr ||
        memcmp(beacon.sender, node->identity->node, GOSSIP_ID_SIZE) == 0)
        return 0;
    number = peers_find_node(&node->peers, beacon.sender);
    if (number != NO_PEER) {
        node->peers.items[number]->local_until_ms = now_ms + LOCAL_MS;
        if (node->peers.items[number]->state == GOSSIP_PEER_ALIVE)
            return 0;
    }
    nonce = get_fixed(beacon.nonce, 8);
    if (is_answered(&node->beacons, nonce) || !is_our_turn(node, nonce, now_ms) ||
        !bucket_take_one(&node->beacons.answers, &rate, now_ms))
        return 0;
    node->beacons.nonces[node->beacons.count++ % BEACONS_KEPT] = nonce;
    error = dialer_once(node, &beacon.address, entry);
    return error < 0 ? error : 1;
}
