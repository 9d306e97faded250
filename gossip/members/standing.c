/*
 * Who takes part. This depends only on the set of records, not on their order, so nodes with the
 * same records agree. A member that is out gets only welcomes, the eviction, and the certificate
 * that verifies the eviction.
 */
#include "gossip/members/standing.h"

#include <assert.h>
#include <string.h>

#include "gossip/members/members.h"
#include "gossip/state/outbox.h"
#include "gossip/state/pace.h"
#include "gossip/state/targets.h"

/* Whether an eviction of the issuer makes this certificate void. A removal does not. */
static bool voids(const struct eviction *eviction, const uint8_t *issuer, const uint8_t *id)
{
    return memcmp(eviction->key, issuer, GOSSIP_KEY_SIZE) == 0 && eviction_cut(eviction, id) != 0 &&
           !eviction_names(eviction, id);
}

/* Whether an eviction or removal puts key out. A signer without the full right to evict can remove
 * only members whose certificates expire. */
static bool excludes(const struct gossip_node *node, const struct eviction *eviction,
                     const uint8_t *key)
{
    const struct certificate *known = members_certificate(node, key);

    return eviction_excludes(eviction, node->identity->cluster, key) &&
           (!eviction->has_issuer || members_may_evict(node, eviction->issuer) ||
            memcmp(eviction->key, key, GOSSIP_KEY_SIZE) == 0 ||
            (known != nullptr && rights_expiry_ms(known->rights) != 0));
}

/* Finds an eviction of key that does not name the certificate spared. spared is NULL: any eviction
 * or removal of key. With is_settled, fresh ones are left out. */
static const struct signed_record *find_eviction(const struct gossip_node *node, const uint8_t *key,
                                                 const uint8_t *spared, bool is_settled)
{
    const struct signed_record *record;
    size_t place = 0;

    while ((record = records_next_about(&node->records, GOSSIP_SIGNED_EVICTION, key, &place)) !=
           nullptr) {
        struct eviction eviction;

        if (!(is_settled && record->is_fresh) &&

            record_eviction(node->crypto, record, &eviction) &&
            (spared == nullptr ? excludes(node, &eviction, key) : voids(&eviction, key, spared)))
            return record;
    }
    return nullptr;
}

bool standing_is_named(const struct gossip_node *node, const uint8_t *key)
{
    return find_eviction(node, key, nullptr, false) != nullptr;
}

static const struct signed_record *void_by(const struct gossip_node *node,
                                           const struct certificate *certificate, bool is_settled)
{
    return certificate->has_issuer
               ? find_eviction(node, certificate->issuer, certificate->id, is_settled)
               : nullptr;
}

bool standing_is_void(const struct gossip_node *node, const struct certificate *certificate)
{
    return node->standing.has_evictions && void_by(node, certificate, false) != nullptr;
}

/* If all certificates of key are void because their issuers were evicted, returns one of those
 * evictions; else NULL. */
static const struct signed_record *all_void_by(const struct gossip_node *node, const uint8_t *key,
                                               bool is_settled)
{
    const struct signed_record *end = nullptr;
    const struct signed_record *record;
    size_t place = 0;

    while ((record = records_next_about(&node->records, GOSSIP_SIGNED_CERTIFICATE, key, &place)) !=
           nullptr) {
        struct certificate certificate;

        if (!record_certificate(node->crypto, record, &certificate) ||
            memcmp(certificate.key, key, GOSSIP_KEY_SIZE) != 0)
            continue;
        end = void_by(node, &certificate, is_settled);
        if (end == nullptr)
            return nullptr;
    }
    return end;
}

static const struct signed_record *find_end(const struct gossip_node *node, const uint8_t *key,
                                            bool is_settled)
{
    const struct certificate *known = members_certificate(node, key);
    const struct signed_record *end;

    if (!node->standing.has_evictions)
        return nullptr;
    end = find_eviction(node, key, nullptr, is_settled);
    /* A member that the cluster's key has admitted cannot be out through its issuer. That is the
     * usual case, and needs no search. */
    if (end != nullptr || known == nullptr || !known->has_issuer)
        return end;
    return all_void_by(node, key, is_settled);
}

const struct signed_record *standing_end(const struct gossip_node *node, const uint8_t *key)
{
    return find_end(node, key, false);
}

bool standing_is_long_out(const struct gossip_node *node, const uint8_t *key)
{
    return find_end(node, key, true) != nullptr;
}

/* Stops saying hello to a peer that is out, except at configured addresses. */
static void forget_targets(struct gossip_node *node, uint32_t number)
{
    if (node->standing.end == nullptr)
        targets_hand_over(&node->peers, number);
    for (size_t i = node->peers.target_count; i > 0; i--) {
        struct target *target = &node->peers.targets[i - 1];

        if (target->peer == number && !target->configured)
            targets_remove(&node->peers, target);
    }
    targets_stir(&node->peers);
}

/* Stops sending to a peer and waiting for its answers. */
static void let_go(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];
    bool was_alive = peer->state == GOSSIP_PEER_ALIVE;

    forget_targets(node, number);
    if (was_alive)
        node_hearing_changed(node);
    peer_note_lost(peer, GOSSIP_PEER_UNREACHED);
    if (was_alive)
        peers_stir(&node->peers);
    peer_stir(&node->peers, peer);
}

int standing_review(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];
    bool was_out = peer->end != nullptr;

    peer->end = standing_end(node, peer->certificate.key);
    node->peers.out_count = node->peers.out_count - was_out + (peer->end != nullptr);
    peers_note_standing(&node->peers, peer);
    if (peer->end == nullptr || was_out)
        return GOSSIP_OK;
    if (peer->state == GOSSIP_PEER_ALIVE)
        peer->is_untold = node->standing.has_untold = true;
    let_go(node, number);
    return GOSSIP_OK;
}

/* If this node is out itself, it stops talking: no peer would listen. */
static int review_self(struct gossip_node *node)
{
    bool was_out = node->standing.end != nullptr;

    node->standing.end = standing_end(node, node->identity->key);
    if (node->standing.end == nullptr || was_out)
        return GOSSIP_OK;
    for (uint32_t i = 0; i < node->peers.count; i++)
        let_go(node, i);
    return node_notice(node, GOSSIP_NOTICE_EVICTED, NO_PEER, (struct gossip_dot){}, 0);
}

int standing_evicted(struct gossip_node *node, const struct eviction *eviction)
{
    bool is_removal = memcmp(eviction->key, node->identity->cluster, GOSSIP_KEY_SIZE) == 0 &&
                      peers_find_key(&node->peers, eviction->key) == NO_PEER;
    int error = GOSSIP_OK;

    node->standing.has_evictions = true;
    /* A removal does not affect the members that the removed one has admitted, so we review only
     * the keys that it names. */
    for (size_t i = 0; is_removal && i < eviction->last_count && error >= 0; i++) {
        uint32_t number = peers_find_key(&node->peers, eviction->last[i].hash);

        if (number != NO_PEER)
            error = standing_review(node, number);
    }
    for (uint32_t i = 0; !is_removal && i < node->peers.count && error >= 0; i++) {
        const struct certificate *certificate = &node->peers.items[i]->certificate;

        if (certificate->has_issuer ||
            eviction_excludes(eviction, node->identity->cluster, certificate->key))
            error = standing_review(node, i);
    }
    return error < 0 ? error : review_self(node);
}

int standing_start(struct gossip_node *node)
{
    node->standing.has_evictions = node->records.eviction_count > 0;
    if (!node->standing.has_evictions)
        return GOSSIP_OK;
    for (uint32_t i = 0; i < node->peers.count; i++) {
        int error = standing_review(node, i);

        if (error < 0)
            return error;
    }
    return review_self(node);
}

int standing_note_right(struct gossip_node *node, struct peer *peer,
                        const struct certificate *certificate)
{
    bool *may_evict = peer == nullptr ? &node->standing.may_evict : &peer->may_evict;
    uint8_t *rights = peer == nullptr ? &node->standing.rights : &peer->rights;

    if (!certificate->has_issuer)
        *rights |= (uint8_t)(certificate->rights & RIGHTS_MASK);
    if (*may_evict || !certificate_may_evict(certificate))
        return GOSSIP_OK;
    *may_evict = true;
    return node->standing.has_evictions ? standing_start(node) : GOSSIP_OK;
}

void standing_check(const struct gossip_node *node, const struct sample *sample)
{
    size_t out = 0;

    assert(node->standing.has_evictions == (node->records.eviction_count > 0));
    if (sample->peer != nullptr && sample->peer->state == GOSSIP_PEER_ALIVE)
        assert(sample->peer->end == nullptr && node->standing.end == nullptr);
    for (size_t i = 0; i < node->peers.count && sample->is_whole; i++)
        out += node->peers.items[i]->end != nullptr;
    assert(out == node->peers.out_count || !sample->is_whole);
}

bool standing_take_untold(struct peer *peer)
{
    bool is_untold = peer->is_untold;

    peer->is_untold = false;
    return is_untold;
}
