#include "gossip/members/members.h"

#include <string.h>

#include "gossip/history/coverage.h"
#include "gossip/members/renewals.h"
#include "gossip/members/revocations.h"
#include "gossip/members/standing.h"
#include "gossip/state/outbox.h"
#include "gossip/state/pace.h"

bool members_is_self(const struct gossip_node *node, const uint8_t *key)
{
    return memcmp(key, node->identity->key, GOSSIP_KEY_SIZE) == 0;
}

bool members_may_evict(const struct gossip_node *node, const uint8_t *key)
{
    uint32_t number = peers_find_key(&node->peers, key);

    return number == NO_PEER ? node->standing.may_evict && members_is_self(node, key)
                             : node->peers.items[number]->may_evict;
}

static bool is_self_signed(const struct certificate *certificate)
{
    return certificate->has_issuer &&
           memcmp(certificate->issuer, certificate->key, GOSSIP_KEY_SIZE) == 0;
}

/* Whether a is preferred to b, of two certificates for one key. All nodes must choose the same: one
 * without an expiry, and then the least id. A self-signed one comes last, so that a member cannot
 * lift its own expiry. */
static bool counts_before(const struct certificate *a, const struct certificate *b)
{
    bool a_lasts = rights_expiry_ms(a->rights) == 0;
    bool b_lasts = rights_expiry_ms(b->rights) == 0;

    if (is_self_signed(a) != is_self_signed(b))
        return is_self_signed(b);
    return a_lasts != b_lasts ? a_lasts : memcmp(a->id, b->id, GOSSIP_HASH_SIZE) < 0;
}

int members_add(struct gossip_node *node, const struct certificate *certificate)
{
    const struct signed_record *record;
    uint32_t number = peers_find_key(&node->peers, certificate->key);
    struct peer *peer;
    int error = GOSSIP_OK;

    if (records_find(&node->records, certificate->id) == nullptr) {
        error = records_add(&node->records, node->crypto, certificate->bytes, certificate->size,
                            &record);
        if (error < 0)
            return error;
    }
    if (members_is_self(node, certificate->key)) {
        renewals_note_own(node, certificate);
        coverage_note(node, nullptr, certificate);
        return standing_note_right(node, nullptr, certificate);
    }
    if (number == NO_PEER) {
        error = peers_add(&node->peers, certificate, &number);
        if (error < 0)
            return error;
        node->peers.items[number]->absence =
            (struct absence){.since_ms = node->now_ms, .since_wall_ms = node->wall_ms};
    }
    peer = node->peers.items[number];
    if (counts_before(certificate, &peer->certificate))
        peer->certificate = *certificate;
    coverage_note(node, peer, certificate);
    error = standing_note_right(node, peer, certificate);
    return error < 0 ? error : standing_review(node, number);
}

/* Whether another key that is not out has the same name as this certificate. */
static bool has_namesake(const struct gossip_node *node, const struct certificate *certificate)
{
    const struct certificate *own = &node->identity->certificate;

    if (certificate->name[0] == '\0' || members_is_self(node, certificate->key) ||
        standing_end(node, certificate->key) != nullptr)
        return false;
    for (size_t i = 0; i < node->peers.count; i++) {
        const struct certificate *other = &node->peers.items[i]->certificate;

        if (node->peers.items[i]->end == nullptr && strcmp(other->name, certificate->name) == 0 &&
            memcmp(other->key, certificate->key, GOSSIP_KEY_SIZE) != 0)
            return true;
    }
    return strcmp(own->name, certificate->name) == 0;
}

static int admit(struct gossip_node *node, const struct certificate *certificate)
{
    bool is_known = members_certificate(node, certificate->key) != nullptr;
    int error;

    if (records_find(&node->records, certificate->id) != nullptr)
        return GOSSIP_OK;
    error = batch_save_signed(&node->batch, GOSSIP_SIGNED_CERTIFICATE, certificate->id,
                              certificate->bytes, certificate->size);
    if (error < 0)
        return error;
    error = members_add(node, certificate);
    if (error >= 0)
        error = revocations_judge(node, records_find(&node->records, certificate->id));
    if (error >= 0 && !is_known)
        error = revocations_note_member(node);
    if (error < 0)
        return error;
    node_wake(node);
    /* After a renewal every member gets a new certificate. That is no new member, so there is no
     * notice. */
    if (is_known && certificate->generation > 0)
        return GOSSIP_OK;
    node_hearing_changed(node);
    error = node_notice(node, GOSSIP_NOTICE_MEMBER, peers_find_key(&node->peers, certificate->key),
                        (struct gossip_dot){}, peer_key_digits(certificate));
    if (error < 0 || !has_namesake(node, certificate))
        return error;
    return node_notice(node, GOSSIP_NOTICE_NAMESAKE, peers_find_key(&node->peers, certificate->key),
                       (struct gossip_dot){}, peer_key_digits(certificate));
}

const struct certificate *members_certificate(const struct gossip_node *node, const uint8_t *key)
{
    uint32_t peer = peers_find_key(&node->peers, key);

    if (peer != NO_PEER)
        return &node->peers.items[peer]->certificate;
    return members_is_self(node, key) ? &node->identity->certificate : nullptr;
}

bool members_issuer(const struct gossip_node *node, const uint8_t *key, uint32_t right,
                    struct certificate *ret_issuer)
{
    const struct signed_record *record;
    size_t place = 0;

    while ((record = records_next_about(&node->records, GOSSIP_SIGNED_CERTIFICATE, key, &place)) !=
           nullptr) {
        if (record_certificate(node->crypto, record, ret_issuer) && !ret_issuer->has_issuer &&
            (ret_issuer->rights & right) != 0 && memcmp(ret_issuer->key, key, GOSSIP_KEY_SIZE) == 0)
            return true;
    }
    return false;
}

/* Whether we can save a certificate for key. On a full disk we use the reserve, but only to admit a
 * node that we had refused. */
static bool has_room_for(const struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE])
{
    const struct strangers *refused = &node->lasting.start.refused;

    for (size_t i = 0; i < refused->count && node->space.has_reserve; i++) {
        if (memcmp(refused->items[i].key, key, GOSSIP_KEY_SIZE) == 0)
            return true;
    }
    return !node->space.is_read_only;
}

enum gossip_verdict members_admit(struct gossip_node *node, struct wire_bytes bytes,
                                  struct wire_bytes issuer_bytes, uint32_t *ret_peer,
                                  int *ret_error)
{
    struct certificate certificate;
    struct certificate issuer;
    bool has_issuer = false;

    if (!certificate_read(node->crypto, bytes.data, bytes.size, &certificate))
        return GOSSIP_DATAGRAM_MALFORMED;
    if (records_find(&node->records, certificate.id) == nullptr) {
        if (!has_room_for(node, certificate.key))
            return GOSSIP_DATAGRAM_NO_ROOM;
        if (certificate.has_issuer) {
            if (issuer_bytes.data != nullptr) {
                if (!certificate_read(node->crypto, issuer_bytes.data, issuer_bytes.size, &issuer))
                    return GOSSIP_DATAGRAM_MALFORMED;
                has_issuer = true;
            } else {
                has_issuer = members_issuer(node, certificate.issuer, GOSSIP_RIGHT_ADMIT, &issuer);
                if (!has_issuer)
                    return GOSSIP_DATAGRAM_NO_ROOM; /* We ask again when the issuer is known. */
            }
        }
        if (has_issuer) {
            int takes = budget_takes_certificate(node, certificate.issuer, certificate.id);

            if (takes <= 0)
                return no_room(takes, ret_error);
        }
        if (!certificate_verify(node->crypto, &node->keyring, &certificate,
                                has_issuer ? &issuer : nullptr))
            return renewals_miss(node, has_issuer ? issuer.generation : certificate.generation)
                       ? GOSSIP_DATAGRAM_NO_ROOM
                       : GOSSIP_DATAGRAM_FORGED;
        if (has_issuer)
            *ret_error = admit(node, &issuer);
        if (*ret_error >= 0)
            *ret_error = admit(node, &certificate);
        if (*ret_error < 0)
            return GOSSIP_DATAGRAM_NO_ROOM;
        if (has_issuer)
            budget_note_certificate(node, certificate.issuer);
    }
    *ret_peer = members_is_self(node, certificate.key)
                    ? NO_PEER
                    : peers_find_key(&node->peers, certificate.key);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

enum gossip_verdict members_introduced(struct gossip_node *node,
                                       const struct wire_introduction *introduction,
                                       uint32_t *ret_peer, int *ret_error)
{
    enum gossip_verdict verdict =
        members_admit(node, introduction->certificate, introduction->issuer, ret_peer, ret_error);

    if (*ret_error < 0 || verdict != GOSSIP_DATAGRAM_ACCEPTED)
        return verdict;
    if (memcmp(introduction->key,
               *ret_peer == NO_PEER ? node->identity->key
                                    : node->peers.items[*ret_peer]->certificate.key,
               GOSSIP_KEY_SIZE) != 0)
        return GOSSIP_DATAGRAM_MALFORMED; /* The certificate is of another key. */
    return GOSSIP_DATAGRAM_ACCEPTED;
}

const struct certificate *members_issuer_of(const struct gossip_node *node,
                                            const struct certificate *certificate)
{
    return certificate->has_issuer ? members_certificate(node, certificate->issuer) : nullptr;
}
