#include "gossip/library/renew.h"

#include "gossip/library/lifecycle.h"
#include "gossip/renewal.h"

#include <string.h>

#include "gossip/library/admin/admit.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/library/handle.h"
#include "gossip/members/cuts.h"
#include "gossip/members/holdings.h"
#include "gossip/members/members.h"
#include "gossip/members/renewals.h"
#include "gossip/publish/epoch.h"
#include "gossip/state/outbox.h"
#include "gossip/sync/contact/authentication.h"
#include "gossip/sync/recovery/forgotten.h"

uint32_t gossip_generation(const struct gossip *gossip)
{
    return keyring_generation(&gossip->node->keyring);
}

/* ---- The cluster's key. ---- */

int renew_check_cluster(const struct gossip *gossip, const struct gossip_cluster *next, bool force)
{
    const struct gossip_node *node = gossip->node;
    int error = check_writable(gossip);

    if (error >= 0)
        error = next->renewal.generation == 0 ? GOSSIP_ERR_INVALID : renewals_check(node, next);
    if (error < 0)
        return error;
    if (node->standing.end != nullptr || node->has_left)
        return node->has_left ? GOSSIP_ERR_LEFT : GOSSIP_ERR_EVICTED;
    if (keyring_find(&node->keyring, &next->renewal) != nullptr)
        return GOSSIP_OK;
    for (size_t i = 0; i < node->peers.count && !force; i++) {
        if (holdings_takes_part(node->peers.items[i]) && holdings_is_too_old(node->peers.items[i]))
            return GOSSIP_ERR_OLD;
    }
    return GOSSIP_OK;
}

static int tell_peers(struct gossip *gossip, uint32_t generation)
{
    struct gossip_node *node = gossip->node;
    int error = GOSSIP_OK;

    for (uint32_t i = 0; i < node->peers.count && error >= 0; i++) {
        if (node->peers.items[i]->state == GOSSIP_PEER_ALIVE)
            error = authentication_tell(node, i, generation);
    }
    if (error < 0)
        gossip->is_stale = true;
    return error;
}

int gossip_renew_cluster(struct gossip *gossip, const struct gossip_cluster *next, bool force)
{
    const struct gossip_node *node = gossip->node;
    int error = renew_check_cluster(gossip, next, force);

    if (error >= 0)
        error = own_records_take_cluster(gossip, next);
    if (error >= 0)
        error = admit_certify(gossip, next, &node->identity->certificate);
    for (size_t i = 0; i < node->peers.count && error >= 0; i++) {
        if (holdings_takes_part(node->peers.items[i]))
            error = admit_certify(gossip, next, &node->peers.items[i]->certificate);
    }
    if (error >= 0)
        error = own_records_note_revocation(gossip, next->renewal.id);
    return error < 0 ? error : tell_peers(gossip, next->renewal.generation);
}

uint32_t renew_count_held(const struct gossip *gossip)
{
    return renewals_held(gossip->node);
}

int renew_take_earlier(struct gossip *gossip, const uint8_t bytes[RENEWAL_SIZE])
{
    const struct gossip_node *node = gossip->node;
    struct renewal renewal;
    int error = check_writable(gossip);

    if (error < 0)
        return error;
    if (!renewal_read(node->crypto, bytes, RENEWAL_SIZE, &renewal) ||
        !keyring_has(&node->keyring, renewal.generation - 1, renewal.signer))
        return GOSSIP_ERR_FORGED;
    error = own_records_take(gossip, bytes, RENEWAL_SIZE);
    return error == GOSSIP_ERR_EXISTS ? GOSSIP_OK : error;
}

/* ---- The node's key. ---- */

uint64_t renew_count_signed(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE])
{
    const struct gossip_node *node = gossip->node;
    const struct authors *authors = &node->authors;
    uint64_t count = 0;

    for (size_t i = 0; i < authors->count; i++) {
        if (memcmp(authors->items[i]->stored.key, key, GOSSIP_KEY_SIZE) == 0)
            count += author_have(authors->items[i]);
    }
    for (size_t i = 0; i < node->records.count; i++) {
        const struct signed_record *record = node->records.items[i];
        struct certificate certificate;

        count += record_certificate(node->crypto, record, &certificate) && certificate.has_issuer &&
                 memcmp(certificate.issuer, key, GOSSIP_KEY_SIZE) == 0;
    }
    return count;
}

bool renew_may_lose_at(const struct gossip *gossip, size_t index)
{
    const struct gossip_node *node = gossip->node;
    const struct peer *peer = node->peers.items[index];

    if (!holdings_takes_part(peer) || node->standing.end != nullptr)
        return false;
    if (node->forgotten.is_open)
        return forgotten_may_be_at(node, peer);
    /* A node that has written without confirmation may have been set back without noticing. */
    return !epoch_has_all_events(node) || node->amnesia.alone_seq != 0;
}

bool renew_may_lose(const struct gossip *gossip)
{
    const struct gossip_node *node = gossip->node;

    if (cuts_key_is_evicted(node, node->identity->key))
        return false;
    for (size_t i = 0; i < node->peers.count; i++) {
        if (renew_may_lose_at(gossip, i))
            return true;
    }
    /* A store that was set back may have lost its members too. */
    return node->peers.current_count == 0 && node->forgotten.is_open &&
           (node->amnesia.evidence != 0 || node->forgotten.is_certain);
}

int renew_check_node(const struct gossip *gossip, bool accepts_loss)
{
    const struct gossip_node *node = gossip->node;
    int error = check_writable(gossip);

    if (error < 0)
        return error;
    if (!node_keeps_events(node) || node->has_left)
        return node->has_left ? GOSSIP_ERR_LEFT : GOSSIP_ERR_OBSERVER;
    if (cuts_key_is_evicted(node, node->identity->key))
        return GOSSIP_OK; /* The key is evicted already, so giving it up can lose no more events. */
    if (!accepts_loss && renew_may_lose(gossip))
        return GOSSIP_ERR_SET_BACK;
    if (!epoch_may_write(node) || node->amnesia.yielded_before ||
        node->authors.items[node->self]->stored.cut != 0)
        return GOSSIP_ERR_SET_BACK;
    if (node->reissue.waiting_count > 0 || node->reissue.search_ms != 0)
        return GOSSIP_ERR_SET_BACK;
    for (size_t i = 0; i < node->authors.count; i++) {
        const struct author *author = node->authors.items[i];

        if (!members_is_self(node, author->stored.key))
            continue;
        if (author->held_count > 0 ||
            (author->stored.have > 0 && author->stored.cut == 0 && !author->head_sealed))
            return GOSSIP_ERR_SET_BACK;
    }
    return GOSSIP_OK;
}

int renew_retire(struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE],
                 const struct gossip_cluster *cluster)
{
    const struct gossip_node *node = gossip->node;
    int error = GOSSIP_OK;

    if (cuts_key_is_evicted(node, key))
        return GOSSIP_OK;
    /* Give each member that this key has admitted a certificate from the cluster's key. Otherwise
     * another eviction of the key, by a node that does not know them, would put them out. */
    for (size_t i = 0; i < node->peers.count && error >= 0 && cluster != nullptr; i++) {
        const struct peer *peer = node->peers.items[i];

        if (holdings_takes_part(peer) && peer->certificate.has_issuer &&
            memcmp(peer->certificate.issuer, key, GOSSIP_KEY_SIZE) == 0)
            error = admit_certify(gossip, cluster, &peer->certificate);
    }
    return error < 0 ? error : gossip_evict(gossip, key, cluster);
}

static int make_successor(struct gossip *gossip, const struct gossip_cluster *cluster,
                          struct gossip_identity **ret_identity)
{
    const struct gossip_node *node = gossip->node;
    const struct certificate *own = &node->identity->certificate;
    struct gossip_time *time = gossip->options.time;
    uint8_t seed[GOSSIP_SEED_SIZE];
    int error = time->ops->random(time, seed, sizeof(seed));

    if (error >= 0)
        error = identity_make(node->crypto, cluster, own->name, admit_renewed_rights(node, own),
                              seed, ret_identity);
    gossip_wipe(seed, sizeof(seed));
    if (error < 0)
        return error;
    identity_limit(node->crypto, cluster, &own->limit, *ret_identity);
    identity_succeed(*ret_identity, node->identity);
    return GOSSIP_OK;
}

int gossip_renew_identity(struct gossip *gossip, const struct gossip_cluster *cluster,
                          struct gossip_identity **ret_identity)
{
    return renew_identity(gossip, cluster, false, ret_identity);
}

int renew_identity(struct gossip *gossip, const struct gossip_cluster *cluster, bool accepts_loss,
                   struct gossip_identity **ret_identity)
{
    struct gossip_identity *identity = nullptr;
    int error = renew_check_node(gossip, accepts_loss);

    if (error >= 0)
        error = renewals_check(gossip->node, cluster);
    if (error >= 0)
        error = make_successor(gossip, cluster, &identity);
    if (error >= 0)
        error = own_records_take_cluster(gossip, cluster);
    if (error >= 0)
        error = renew_retire(gossip, gossip->node->identity->key, cluster);
    if (error >= 0)
        error = host_save(gossip);
    if (error < 0) {
        gossip_identity_destroy(identity);
        return error;
    }
    *ret_identity = identity;
    return GOSSIP_OK;
}
