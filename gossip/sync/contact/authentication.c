/*
 * Records that members pass on are valid under every key that the cluster has had. Only here does
 * it matter whether a key is current: a stranger gets in with the current secret and a certificate
 * of a current key, and a known member with any.
 */
#include "gossip/sync/contact/authentication.h"

#include <string.h>

#include "gossip/base/least.h"
#include "gossip/members/holdings.h"
#include "gossip/members/members.h"
#include "gossip/members/renewals.h"
#include "gossip/members/standing.h"
#include "gossip/state/museum.h"
#include "gossip/state/outbox.h"
#include "gossip/sync/fetch/records_first.h"
#include "gossip/sync/send/spread.h"

constexpr int TOLD_SIZE = RENEWAL_SIZE + 1 + GOSSIP_CLUSTER_SECRET_SIZE;
constexpr int ASK_PAUSE_MAX_MS = 120000;

enum gossip_verdict authentication_open(struct gossip_node *node, enum datagram_kind kind,
                                        const struct gossip_datagram *datagram,
                                        struct greeting *ret_greeting,
                                        const struct keyring_entry **ret_entry)
{
    enum gossip_verdict verdict = GOSSIP_DATAGRAM_FOREIGN;

    for (size_t i = node->keyring.count; i-- > 0 && verdict == GOSSIP_DATAGRAM_FOREIGN;) {
        *ret_entry = node->keyring.items[i];
        if ((*ret_entry)->has_secret)
            verdict = greeting_open(node->crypto, (*ret_entry)->secret, kind, datagram->data,
                                    datagram->size, &node->arena, ret_greeting);
    }
    return verdict;
}

/* Returns the newest entry that has a secret, after skipping `newer` such entries. Wraps round
 * after the oldest. */
static const struct keyring_entry *with_secret(const struct keyring *keyring, size_t newer)
{
    for (size_t i = keyring->count - 1;; i = (i == 0 ? keyring->count : i) - 1) {
        if (keyring->items[i]->has_secret && newer-- == 0)
            return keyring->items[i];
    }
}

const struct keyring_entry *authentication_newest(const struct gossip_node *node)
{
    return with_secret(&node->keyring, 0);
}

/* The newest secret that we may hand on; NULL: there is none. */
static const struct keyring_entry *newest_released(const struct gossip_node *node)
{
    for (size_t i = node->keyring.count; i-- > 0;) {
        const struct keyring_entry *entry = node->keyring.items[i];

        if (entry->has_secret && !entry->is_withheld)
            return entry;
    }
    return nullptr;
}

/* We withhold a new secret until we have the evictions that came before it (records_first.h).
 * Members cannot get it from us meanwhile, so we go on accepting the previous one. */
bool authentication_is_current(const struct gossip_node *node, const struct keyring_entry *entry)
{
    const struct keyring_entry *newest = newest_released(node);

    return newest == nullptr || entry->renewal.generation >= newest->renewal.generation;
}

/* A node that does not answer may know only an older secret, or that of a renewal that has raced
 * with ours. Nearly all nodes have the oldest one, so its turn comes as often as the newest's. */
const struct keyring_entry *authentication_choose(const struct gossip_node *node, unsigned tries)
{
    const struct keyring *keyring = &node->keyring;
    size_t count = 0;

    for (size_t i = 0; i < keyring->count; i++)
        count += keyring->items[i]->has_secret;
    if (count <= 2)
        return with_secret(keyring, tries % 2);
    return with_secret(keyring, tries % 3 == 0   ? 0
                                : tries % 3 == 2 ? count - 1
                                                 : 1 + tries / 3 % (count - 2));
}

const struct keyring_entry *authentication_show(const struct gossip_node *node,
                                                const struct keyring_entry *entry,
                                                struct wire_hello *message)
{
    const struct gossip_identity *identity = node->identity;
    const struct signed_record *record;

    while (entry != nullptr && !entry->has_certificate &&
           entry->renewal.generation > identity->renewal.generation)
        entry = keyring_parent(&node->keyring, entry);
    if (entry != nullptr && entry->has_certificate) {
        record = records_find(&node->records, entry->certificate);
        message->certificate = (struct wire_bytes){record->bytes, record->size};
        message->issuer = (struct wire_bytes){};
        return entry;
    }
    message->certificate =
        (struct wire_bytes){identity->certificate.bytes, identity->certificate.size};
    if (identity->has_issuer)
        message->issuer = (struct wire_bytes){identity->issuer.bytes, identity->issuer.size};
    return keyring_find(&node->keyring, &identity->renewal);
}

static bool takes_part(const struct gossip_node *node, uint32_t peer)
{
    return peer != NO_PEER && holdings_takes_part(node->peers.items[peer]);
}

/* Whether the certificate rests on a replaced cluster key, and is not among our records. A thief of
 * the old key could have made it. */
static bool is_outdated(const struct gossip_node *node, const struct certificate *certificate,
                        const struct wire_hello *message)
{
    uint32_t current = keyring_generation(&node->keyring);
    struct certificate root = *certificate;

    if (current == 0 ||
        (certificate->has_issuer &&
         !certificate_read(node->crypto, message->issuer.data, message->issuer.size, &root)))
        return false;
    return root.generation < current && records_find(&node->records, root.id) == nullptr;
}

/* Whether a removed member has issued this certificate, and it is new to us. A removal leaves that
 * member's certificates valid, so without this check its key could admit new nodes for ever. */
static bool is_by_removed(const struct gossip_node *node, const struct certificate *certificate)
{
    return certificate->has_issuer && records_find(&node->records, certificate->id) == nullptr &&
           standing_is_named(node, certificate->issuer);
}

/* Whether the certificate is signed by any key that the cluster has had, or by a member that such a
 * key has admitted. */
static bool is_genuine(const struct gossip_node *node, const struct certificate *certificate,
                       const struct wire_hello *message)
{
    struct certificate issuer;

    if (certificate->has_issuer &&
        !certificate_read(node->crypto, message->issuer.data, message->issuer.size, &issuer))
        return false;
    return certificate_verify(node->crypto, &node->keyring, certificate,
                              certificate->has_issuer ? &issuer : nullptr);
}

/* Refuses a stranger, and lists it in place of the one that was heard longest ago. */
static enum gossip_verdict refuse(struct gossip_node *node, const struct certificate *certificate,
                                  const struct wire_hello *message,
                                  const struct gossip_address *address, int *ret_error)
{
    struct gossip_notice notice = {.kind = GOSSIP_NOTICE_STRANGER,
                                   .address = *address,
                                   .number = peer_key_digits(certificate)};
    struct strangers *refused = &node->lasting.start.refused;
    struct stranger *place = refused->items;

    for (size_t i = 0; i < refused->count; i++) {
        struct stranger *stranger = &refused->items[i];

        if (memcmp(stranger->key, certificate->key, GOSSIP_KEY_SIZE) == 0) {
            stranger->address = *address;
            stranger->heard_ms = node->now_ms;
            return GOSSIP_DATAGRAM_REFUSED;
        }
        if (stranger->heard_ms < place->heard_ms)
            place = stranger;
    }
    if (MUSEUM(LOCK_OUT) || !is_genuine(node, certificate, message))
        return GOSSIP_DATAGRAM_REFUSED;
    if (refused->count < STRANGERS_MAX)
        place = &refused->items[refused->count++];
    *place = (struct stranger){.address = *address,
                               .heard_ms = node->now_ms,
                               .limit = certificate->limit,
                               .expiry = certificate->rights & ~(uint32_t)RIGHTS_MASK};
    memcpy(place->key, certificate->key, GOSSIP_KEY_SIZE);
    memcpy(place->name, certificate->name, sizeof(place->name));
    memcpy(notice.name, certificate->name, sizeof(notice.name));
    *ret_error = batch_notice(&node->batch, &notice);
    return GOSSIP_DATAGRAM_REFUSED;
}

enum gossip_verdict
authentication_admit(struct gossip_node *node, const struct keyring_entry *entry,
                     const struct certificate *certificate, const struct wire_hello *message,
                     const struct gossip_address *address, uint32_t *ret_peer, int *ret_error)
{
    uint32_t known = peers_find_key(&node->peers, certificate->key);
    bool is_current = authentication_is_current(node, entry);
    enum gossip_verdict verdict;

    *ret_peer = known;
    if (!is_current || is_outdated(node, certificate, message) ||
        is_by_removed(node, certificate)) {
        if (known == NO_PEER)
            return refuse(node, certificate, message, address, ret_error);
        /* We also accept the greeting of an evicted member, so that we can tell it that it is
         * out. */
        return is_current || takes_part(node, known) || node->peers.items[known]->end != nullptr
                   ? GOSSIP_DATAGRAM_ACCEPTED
                   : GOSSIP_DATAGRAM_REFUSED;
    }
    verdict = members_admit(node, message->certificate, message->issuer, ret_peer, ret_error);
    if (known == NO_PEER && verdict == GOSSIP_DATAGRAM_ACCEPTED && *ret_error >= 0)
        *ret_error = spread_record(node, *ret_peer, certificate->id, true);
    /* A known member may show a certificate from a new cluster key that we cannot verify yet. We
     * let it in, because we can learn that key from it. */
    return known != NO_PEER && certificate->generation > 0 && *ret_error >= 0
               ? GOSSIP_DATAGRAM_ACCEPTED
               : verdict;
}

/* ---- Updates: for a member that cannot get in. ---- */

static bool descends_from(const struct keyring *keyring, const struct keyring_entry *entry,
                          const struct keyring_entry *ancestor)
{
    while (entry != nullptr && entry != ancestor)
        entry = keyring_parent(keyring, entry);
    return entry != nullptr;
}

/* A peer knows the cluster key of entry. Finds the next renewal that leads it towards our newest
 * released secret; NULL if we do not have that renewal. */
static const struct keyring_entry *find_next(const struct gossip_node *node,
                                             const struct keyring_entry *entry)
{
    for (const struct keyring_entry *next = newest_released(node); next != nullptr;) {
        const struct keyring_entry *parent = keyring_parent(&node->keyring, next);

        if (parent == nullptr || !next->has_secret)
            return nullptr;
        if (descends_from(&node->keyring, entry, parent))
            return next;
        next = parent;
    }
    return nullptr;
}

static const uint8_t no_secret[GOSSIP_CLUSTER_SECRET_SIZE];

static int send_update(struct gossip_node *node, uint32_t peer, const struct keyring_entry *next,
                       const struct gossip_address *address, const uint8_t *nonce)
{
    uint8_t box_nonce[GOSSIP_BOX_NONCE_SIZE];
    uint8_t data[UPDATE_SIZE];

    if (!node_pair(node, peer))
        return GOSSIP_OK;
    random_bytes(&node->random, box_nonce, sizeof(box_nonce));
    update_write(node->crypto, node->peers.items[peer]->pair_key,
                 &(struct update_header){nonce, node->identity->key}, box_nonce, &next->renewal,
                 takes_part(node, peer) ? next->secret : no_secret, data);
    return batch_send(&node->batch, address, data, sizeof(data));
}

int authentication_update(struct gossip_node *node, uint32_t peer,
                          const struct keyring_entry *entry, const struct gossip_address *address,
                          const uint8_t *nonce)
{
    const struct keyring_entry *next = find_next(node, entry);

    return next == nullptr || next->is_withheld ? GOSSIP_OK
                                                : send_update(node, peer, next, address, nonce);
}

/* The hello of the evicted node does not show which renewals it has already. So we send a random
 * one, and answer one hello in four with a normal welcome. The node says hello again after each
 * renewal that it takes. */
int authentication_update_former(struct gossip_node *node, uint32_t peer,
                                 const struct keyring_entry *entry,
                                 const struct gossip_address *address, const uint8_t *nonce)
{
    const struct keyring_entry *next = keyring_find(&node->keyring, &node->identity->renewal);

    if (next == nullptr || next->renewal.generation <= entry->renewal.generation ||
        random_below(&node->random, 4) == 0)
        return 0;
    for (uint64_t i =
             random_below(&node->random, next->renewal.generation - entry->renewal.generation);
         i > 0 && next != nullptr; i--)
        next = keyring_parent(&node->keyring, next);
    if (next == nullptr)
        return 0;
    return send_update(node, peer, next, address, nonce) < 0 ? GOSSIP_ERR_NOMEM : 1;
}

/* Whether to accept a renewal from sender. Anybody may bring a successor of our current key. But
 * the thief of an old key could sign a rival to an earlier renewal, so only a member may bring such
 * a one. */
static bool may_update(const struct gossip_node *node, const struct renewal *renewal,
                       const uint8_t *sender)
{
    return renewal->generation > keyring_generation(&node->keyring) ||
           keyring_find(&node->keyring, renewal) != nullptr ||
           takes_part(node, peers_find_key(&node->peers, sender));
}

enum gossip_verdict authentication_receive_update(struct gossip_node *node,
                                                  const struct gossip_datagram *datagram,
                                                  const struct keyring_entry **ret_entry,
                                                  int *ret_error)
{
    struct update_header header = update_header_read(datagram->data);
    enum gossip_verdict verdict = GOSSIP_DATAGRAM_FORGED;
    uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE];
    struct renewal renewal;
    uint8_t key[32];

    if (pair_key(node->crypto, node->identity, header.sender, key) &&
        update_open(node->crypto, key, datagram->data, &renewal, secret))
        verdict =
            may_update(node, &renewal, header.sender)
                ? renewals_take(node, &renewal,
                                gossip_equal(secret, no_secret, sizeof(secret)) ? nullptr : secret,
                                ret_error)
                : GOSSIP_DATAGRAM_REFUSED;
    gossip_wipe(key, sizeof(key));
    gossip_wipe(secret, sizeof(secret));
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED && verdict != GOSSIP_DATAGRAM_DUPLICATE)
        return verdict;
    *ret_entry = keyring_find(&node->keyring, &renewal);
    if (!(*ret_entry)->has_secret)
        *ret_entry = authentication_newest(node);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

/* ---- Between members that talk. ---- */

int authentication_review(struct gossip_node *node, uint32_t number)
{
    struct peer *peer = node->peers.items[number];
    uint32_t wanted = renewals_wanted(node);
    uint64_t pause_ms;
    uint8_t message[4];

    if (wanted == 0 || peer->renewals_known != node->keyring.count ||
        node->keyring.missed_generation != 0) {
        peer->renewals_known = (uint32_t)node->keyring.count;
        peer->renewals_since_ms = node->now_ms;
    }
    /* After a restore, no member may have the secret any more. So the longer we have asked in vain,
     * the less often we ask. */
    pause_ms = most(node->options.period_ms,
                    least((node->now_ms - peer->renewals_since_ms) / 4, ASK_PAUSE_MAX_MS));
    if (wanted == 0 || node->space.is_read_only || peer->state != GOSSIP_PEER_ALIVE ||
        (peer->renewals_ms != 0 && node->now_ms - peer->renewals_ms < pause_ms))
        return GOSSIP_OK;
    peer->renewals_ms = node->now_ms;
    node->keyring.missed_generation = 0;
    put_fixed(message, wanted, sizeof(message));
    return node_send(node, number, MESSAGE_RENEWALS_ASK, message, sizeof(message));
}

int authentication_tell(struct gossip_node *node, uint32_t peer, uint32_t generation)
{
    uint8_t bytes[GOSSIP_PLAIN_MAX - 1];
    struct writer message = {bytes, sizeof(bytes), 0, false};
    int error;

    for (size_t i = 1; i < node->keyring.count && message.size + TOLD_SIZE <= sizeof(bytes); i++) {
        const struct keyring_entry *entry = node->keyring.items[i];
        bool tells_secret = entry->has_secret && takes_part(node, peer) && !entry->is_withheld;

        if (entry->renewal.generation < generation)
            continue;
        write_bytes(&message, entry->renewal.bytes, RENEWAL_SIZE);
        write_fixed(&message, tells_secret, 1);
        if (tells_secret)
            write_bytes(&message, entry->secret, sizeof(entry->secret));
    }
    error = message.size == 0 ? GOSSIP_OK
                              : node_send(node, peer, MESSAGE_RENEWALS, bytes, message.size);
    gossip_wipe(bytes, sizeof(bytes));
    return error;
}

enum gossip_verdict authentication_answer(struct gossip_node *node, uint32_t peer,
                                          struct reader message, int *ret_error)
{
    uint64_t generation = read_fixed(&message, 4);

    if (message.failed || message.offset != message.size || generation == 0)
        return GOSSIP_DATAGRAM_MALFORMED;
    *ret_error = authentication_tell(node, peer, (uint32_t)generation);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

enum gossip_verdict authentication_receive(struct gossip_node *node, uint32_t peer,
                                           struct reader message, int *ret_error)
{
    enum gossip_verdict verdict = GOSSIP_DATAGRAM_DUPLICATE;

    do {
        const uint8_t *bytes = read_bytes(&message, RENEWAL_SIZE);
        uint64_t has_secret = read_fixed(&message, 1);
        const uint8_t *secret =
            has_secret ? read_bytes(&message, GOSSIP_CLUSTER_SECRET_SIZE) : nullptr;
        const struct keyring_entry *entry;
        enum gossip_verdict taken;
        struct renewal renewal;

        if (message.failed || has_secret > 1 ||
            !renewal_read(node->crypto, bytes, RENEWAL_SIZE, &renewal))
            return GOSSIP_DATAGRAM_MALFORMED;
        taken = renewals_take(node, &renewal, secret, ret_error);
        if (*ret_error < 0 || taken == GOSSIP_DATAGRAM_FORGED)
            return taken;
        entry = keyring_find(&node->keyring, &renewal);
        if (secret != nullptr && entry != nullptr && entry->is_withheld)
            records_first_note_secret(node, node->peers.items[peer], renewal.generation);
        if (taken != GOSSIP_DATAGRAM_DUPLICATE)
            verdict = taken;
    } while (message.offset < message.size);
    return verdict;
}

int authentication_send_greeting(struct gossip_node *node, const struct keyring_entry *entry,
                                 struct wire_hello *message, const uint8_t *receiver,
                                 const struct gossip_address *address)
{
    const struct onlooker *onlooker = &node->lasting.onlooker;
    uint8_t data[GOSSIP_HELLO_SIZE];
    size_t size;

    message->boot_count = node->boot.count;
    message->boot_id = node->boot.id;
    authentication_show(node, entry, message);
    size = greeting_write(node->crypto, node->identity,
                          receiver == nullptr ? DATAGRAM_HELLO : DATAGRAM_WELCOME, message,
                          receiver, data);
    greeting_set_tag(node->crypto, entry->secret, data, size);
    if (onlooker->note != nullptr)
        onlooker->note(onlooker->context,
                       &(struct activity){ACTIVITY_GREETING,
                                          .outcome = receiver == nullptr ? "hello" : "welcome",
                                          .address = *address});
    return batch_send(&node->batch, address, data, size);
}
