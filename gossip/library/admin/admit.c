#include "gossip/library/admin/admit.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/options.h"
#include "gossip/history/coverage.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/library/handle.h"
#include "gossip/members/members.h"
#include "gossip/members/renewals.h"
#include "gossip/membership.h"
#include "gossip/sync/contact/authentication.h"

/* The size of the struct in its first release, which is the least that a caller may pass. */
constexpr int STRANGER_LEAST = offsetof(struct gossip_stranger, heard_ms) + sizeof(uint64_t);

static int check_right(const struct gossip_node *node, const struct gossip_cluster *cluster,
                       unsigned rights)
{
    const struct certificate *own = &node->identity->certificate;

    if (node->standing.end != nullptr || node->has_left)
        return node->has_left ? GOSSIP_ERR_LEFT : GOSSIP_ERR_EVICTED;
    if (cluster != nullptr)
        return renewals_check(node, cluster);
    /* Only the cluster's key can give rights. So our right to admit must come from it, and we
     * cannot pass rights on. */
    return !own->has_issuer && (own->rights & GOSSIP_RIGHT_ADMIT) != 0 &&
                   (rights & RIGHTS_MASK) == 0
               ? GOSSIP_OK
               : GOSSIP_ERR_PERMISSION;
}

int admit_check(const struct gossip *gossip, const struct gossip_cluster *cluster, unsigned rights)
{
    int error = check_writable(gossip);

    return error < 0 ? error : check_right(gossip->node, cluster, rights);
}

/* A new node starts with a single cluster key. We give it the one that signed our certificate, so
 * that it can verify us as its issuer. */
static void grant_as_issuer(const struct gossip_node *node, struct grant *grant)
{
    struct wire_hello own = {};
    const struct keyring_entry *entry =
        authentication_show(node, authentication_newest(node), &own);
    bool is_read =
        certificate_read(node->crypto, own.certificate.data, own.certificate.size, &grant->issuer);

    assert(is_read);
    memcpy(grant->gate, entry->secret, sizeof(grant->gate));
    grant->renewal = entry->renewal;
}

/* Caps the expiry in a new member's rights at our own, so that a member that expires cannot admit
 * one that outlasts it. */
static unsigned inherit_expiry(unsigned rights, unsigned own)
{
    uint64_t expiry_ms = rights_expiry_ms(rights);

    if (rights_expiry_ms(own) == 0)
        return rights;
    if (expiry_ms == 0)
        return (rights & RIGHTS_MASK) | (own & ~(unsigned)RIGHTS_MASK);
    rights &= own | ~GOSSIP_MAY_RETURN;
    if (expiry_ms <= rights_expiry_ms(own))
        return rights;
    return (rights & (GOSSIP_EXPIRE_AFTER(1) - 1)) | GOSSIP_EXPIRE_AFTER(own >> EXPIRY_SHIFT);
}

void admit_grant(const struct gossip *gossip, const struct gossip_cluster *cluster,
                 const uint8_t key[GOSSIP_KEY_SIZE], const char *name, unsigned rights,
                 const struct write_limit *limit, struct grant *ret_grant)
{
    const struct gossip_node *node = gossip->node;
    struct signer signer =
        cluster != nullptr ? cluster_signer(cluster) : identity_signer(node->identity);

    if (cluster == nullptr)
        rights = inherit_expiry(rights, node->identity->certificate.rights);
    *ret_grant = (struct grant){};
    memcpy(ret_grant->cluster, node->identity->cluster, GOSSIP_KEY_SIZE);
    certificate_make_limited(node->crypto, &signer, key, name, rights, limit,
                             &ret_grant->certificate);
    if (cluster == nullptr) {
        grant_as_issuer(node, ret_grant);
        return;
    }
    memcpy(ret_grant->gate, cluster->gate, sizeof(ret_grant->gate));
    ret_grant->renewal = cluster->renewal;
}

bool admit_has(const struct gossip *gossip, const struct grant *grant)
{
    return records_find(&gossip->node->records, grant->certificate.id) != nullptr &&
           gossip_standing(gossip, grant->certificate.key) == GOSSIP_STANDING_MEMBER;
}

int admit_take(struct gossip *gossip, const struct gossip_cluster *cluster,
               const struct grant *grant)
{
    int error = cluster != nullptr ? own_records_take_cluster(gossip, cluster) : GOSSIP_OK;

    if (error >= 0 && cluster != nullptr)
        error = admit_certify_self(gossip, cluster);
    if (error >= 0)
        error = own_records_take(gossip, grant->certificate.bytes, grant->certificate.size);
    return error < 0 ? error : own_records_push(gossip, grant->certificate.id);
}

bool admit_accept(const struct gossip_crypto *crypto, const struct grant *grant,
                  struct gossip_identity *identity)
{
    memcpy(identity->cluster, grant->cluster, sizeof(identity->cluster));
    memcpy(identity->gate, grant->gate, sizeof(identity->gate));
    identity->renewal = grant->renewal;
    identity->certificate = grant->certificate;
    identity->has_issuer = grant->certificate.has_issuer;
    identity->issuer = grant->issuer;
    return identity_is_sound(crypto, identity);
}

/* Returns the refused node with this index, skipping those that have become members since. */
static const struct stranger *find_stranger(const struct gossip_node *node, size_t index)
{
    for (size_t i = 0; i < node->lasting.start.refused.count; i++) {
        const struct stranger *stranger = &node->lasting.start.refused.items[i];

        if (peers_find_key(&node->peers, stranger->key) == NO_PEER && index-- == 0)
            return stranger;
    }
    return nullptr;
}

int gossip_stranger_get(const struct gossip *gossip, size_t index,
                        struct gossip_stranger *ret_stranger)
{
    const struct stranger *stranger = find_stranger(gossip->node, index);
    struct gossip_stranger shown = {.size = ret_stranger != nullptr ? ret_stranger->size
                                                                    : sizeof(shown)};

    if (shown.size < STRANGER_LEAST)
        return GOSSIP_ERR_INVALID;
    if (stranger == nullptr)
        return GOSSIP_ERR_NOT_FOUND;
    memcpy(shown.key, stranger->key, GOSSIP_KEY_SIZE);
    shown.name = stranger->name;
    shown.address = stranger->address;
    shown.heard_ms = gossip->node->now_ms - stranger->heard_ms;
    if (ret_stranger != nullptr)
        options_write(ret_stranger, &shown, sizeof(shown));
    return GOSSIP_OK;
}

int gossip_admit(struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE],
                 const struct gossip_cluster *cluster)
{
    const struct stranger *stranger;
    struct grant grant;
    /* Admitting may use the reserve of a full disk. The stranger may be the very member that we
     * must hand events to before we can prune. */
    int error = check_reserve(gossip);

    if (error >= 0)
        error = check_right(gossip->node, cluster, 0);
    if (error < 0)
        return error;
    for (size_t i = 0; (stranger = find_stranger(gossip->node, i)) != nullptr; i++) {
        if (memcmp(stranger->key, key, GOSSIP_KEY_SIZE) != 0)
            continue;
        admit_grant(gossip, cluster, key, stranger->name, stranger->expiry, &stranger->limit,
                    &grant);
        error = admit_take(gossip, cluster, &grant);
        gossip_wipe(&grant, sizeof(grant));
        gossip->is_batch_urgent = gossip->is_batch_urgent || error >= 0;
        return error == GOSSIP_ERR_LIMIT && gossip->read_only ? GOSSIP_ERR_FULL : error;
    }
    return GOSSIP_ERR_NOT_FOUND;
}

uint32_t admit_renewed_rights(const struct gossip_node *node, const struct certificate *certificate)
{
    struct certificate direct;

    if (!certificate->has_issuer)
        return certificate->rights;
    return members_issuer(node, certificate->key, UINT32_MAX, &direct)
               ? direct.rights
               : certificate->rights & ~(uint32_t)RIGHTS_MASK;
}

int admit_certify(struct gossip *gossip, const struct gossip_cluster *cluster,
                  const struct certificate *known)
{
    struct signer signer = cluster_signer(cluster);
    const struct peers *peers = &gossip->node->peers;
    uint32_t peer = peers_find_key(peers, known->key);
    bool is_free = peer != NO_PEER && !coverage_is_limited(peers->items[peer]);
    struct certificate certificate;
    int error;

    certificate_make_limited(gossip->node->crypto, &signer, known->key, known->name,
                             admit_renewed_rights(gossip->node, known),
                             is_free ? &(struct write_limit){} : &known->limit, &certificate);
    error = own_records_take(gossip, certificate.bytes, certificate.size);
    return error == GOSSIP_ERR_EXISTS ? GOSSIP_OK : error;
}

int admit_certify_self(struct gossip *gossip, const struct gossip_cluster *cluster)
{
    const struct gossip_node *node = gossip->node;
    const struct keyring_entry *entry = keyring_find(&node->keyring, &cluster->renewal);

    return entry == nullptr || entry->has_certificate ||
                   node->identity->renewal.generation >= cluster->renewal.generation
               ? GOSSIP_OK
               : admit_certify(gossip, cluster, &node->identity->certificate);
}
