/*
 * Hellos and welcomes, certificates, tokens, and the addresses that nodes pass on. A node stores
 * something about an address only when the address is proven. A responder proves its address by the
 * nonce that it echoes, an initiator by the token that it echoes.
 */
#include "gossip/sync/greet.h"

#include <assert.h>
#include <string.h>

#include "gossip/members/standing.h"
#include "gossip/members/members.h"
#include "gossip/state/outbox.h"
#include "gossip/state/pace.h"
#include "gossip/sync/door.h"

enum {
    /* How many peers learn of a newly proven peer at once. In a large cluster others tell the
     * rest. */
    INTRODUCED_TO = 4,
    INTRODUCED_TO_IF_MANY = 1,
    MANY = 8,
    ADDRESSES_SHOWN = 30, /* What fits into a datagram. */
    /* How long we wait for a late welcome from an address that we only heard of. */
    WELCOME_PERIODS = 10,
    TOKEN_FRESH_MS = GOSSIP_TOKEN_SLOT_MS,
    SECOND_MS = 1000,
};

static const struct rate of_strangers = {GOSSIP_STRANGERS_PER_SECOND, SECOND_MS,
                                         GOSSIP_STRANGERS_PER_SECOND};
static const struct rate of_hellos = {GOSSIP_HELLOS_PER_SECOND, SECOND_MS, GOSSIP_HELLOS_MAX};
static const struct rate of_greeted = {1, SECOND_MS, GREETED_MAX};
static const struct rate of_told = {GOSSIP_TOLD_PER_SECOND, SECOND_MS, GOSSIP_TOLD_MAX};

/* Sends a hello or welcome with the secret of entry. message has what is special to its kind. */
static int send_greeting(struct gossip_node *node, const struct keyring_entry *entry,
                         struct wire_hello *message, const uint8_t *receiver,
                         const struct gossip_address *address)
{
    uint8_t data[GOSSIP_HELLO_SIZE];
    size_t size;

    message->boot_count = node->boot_count;
    message->boot_id = node->boot_id;
    door_show(node, entry, message);
    size = greeting_write(node->crypto, node->identity,
                          receiver == NULL ? DATAGRAM_HELLO : DATAGRAM_WELCOME, message, receiver,
                          data);
    greeting_set_tag(node->crypto, entry->secret, data, size);
    return batch_send(&node->batch, address, data, size);
}

static int send_hello(struct gossip_node *node, struct target *target,
                      const struct keyring_entry *entry)
{
    struct sent_hello *hello = &target->hellos[target->sent++ % HELLOS_KEPT];

    random_bytes(&node->random, hello->nonce, sizeof(hello->nonce));
    hello->waiting = true;
    hello->sent_ms = node->now_ms;
    return send_greeting(node, entry, &(struct wire_hello){.nonce = hello->nonce}, NULL,
                         &target->address);
}

static int send_welcome_to(struct gossip_node *node, const struct keyring_entry *entry,
                           const uint8_t *receiver, uint64_t counter,
                           const struct gossip_address *address, const struct wire_hello *hello)
{
    uint8_t nonce[GOSSIP_NONCE_SIZE];
    uint8_t token[GOSSIP_TOKEN_SIZE];
    struct wire_hello message = {.nonce = nonce,
                                 .echo = hello->nonce,
                                 .token = token,
                                 .has_counter = true,
                                 .counter = counter};

    random_bytes(&node->random, nonce, sizeof(nonce));
    token_make(node->crypto, node->token_key, address, receiver, hello->boot_id,
               node->now_ms / GOSSIP_TOKEN_SLOT_MS, token);
    return send_greeting(node, entry, &message, receiver, address);
}

static int send_welcome(struct gossip_node *node, const struct keyring_entry *entry,
                        uint32_t number, const struct gossip_address *address,
                        const struct wire_hello *hello)
{
    const struct peer *peer = node->peers.items[number];

    return send_welcome_to(node, entry, peer->certificate.node, peer->counter, address, hello);
}

bool greet_token_fits(struct gossip_node *node, uint32_t number,
                      const struct gossip_address *address, uint64_t boot_id, const uint8_t *token)
{
    uint64_t slot = node->now_ms / GOSSIP_TOKEN_SLOT_MS;
    uint8_t expected[GOSSIP_TOKEN_SIZE];

    for (unsigned age = 0; age <= 1 && age <= slot; age++) {
        token_make(node->crypto, node->token_key, address,
                   node->peers.items[number]->certificate.node, boot_id, slot - age, expected);
        if (gossip_equal(expected, token, sizeof(expected)))
            return true;
    }
    return false;
}

static int save_address(struct gossip_node *node, struct peer *peer)
{
    struct gossip_record record = {.kind = GOSSIP_RECORD_PEER};

    if (node->read_only || address_equal(&peer->address, &peer->saved))
        return GOSSIP_OK;
    peer->saved = peer->address;
    memcpy(record.as.peer.key, peer->certificate.key, GOSSIP_KEY_SIZE);
    record.as.peer.address = peer->address;
    return batch_save(&node->batch, &record);
}

static void write_entry(const struct peer *peer, const struct gossip_address *address,
                        uint8_t *ret_entry)
{
    memcpy(ret_entry, peer->certificate.node, GOSSIP_ID_SIZE);
    address_write(address, ret_entry + GOSSIP_ID_SIZE);
}

static int send_entries(struct gossip_node *node, uint32_t to, enum message_kind kind,
                        const uint8_t *entries, size_t size)
{
    struct wire_addresses addresses = {.entries = {entries, size}};
    uint8_t message[GOSSIP_PLAIN_MAX];

    if (size == 0)
        return GOSSIP_OK;
    return node_send(node, to, kind, message,
                     wire_encode_addresses(&addresses, message, sizeof(message) - 1));
}

/* Tells a newly proven peer where others are, and tells a few of them where the new peer is. That
 * is enough: the new peer says hello to the others, and a node that misses an address asks for it.
 * Telling everybody would take n^3 datagrams to bring n nodes together. */
static int introduce(struct gossip_node *node, uint32_t number)
{
    uint8_t entries[ADDRESSES_SHOWN * (GOSSIP_ID_SIZE + ADDRESS_SIZE)];
    uint8_t entry[GOSSIP_ID_SIZE + ADDRESS_SIZE];
    size_t told = 0;
    size_t size = 0;
    size_t start = (size_t)random_below(&node->random, node->peers.count);

    write_entry(node->peers.items[number], &node->peers.items[number]->address, entry);
    for (size_t i = 0; i < node->peers.count; i++) {
        uint32_t other = (uint32_t)((start + i) % node->peers.count);
        int error;

        if (other == number || node->peers.items[other]->state != GOSSIP_PEER_ALIVE)
            continue;
        if (size == sizeof(entries))
            break;
        write_entry(node->peers.items[other], &node->peers.items[other]->address, entries + size);
        size += sizeof(entry);
        if (told == (node->peers.count > MANY ? INTRODUCED_TO_IF_MANY : INTRODUCED_TO))
            continue;
        told++;
        error = send_entries(node, other, MESSAGE_ADDRESSES, entry, sizeof(entry));
        if (error < 0)
            return error;
    }
    return send_entries(node, number, MESSAGE_ADDRESSES, entries, size);
}

/* Tells a peer that another process with its key may be at address. */
static int tell_where(struct gossip_node *node, uint32_t number,
                      const struct gossip_address *address)
{
    uint8_t entry[GOSSIP_ID_SIZE + ADDRESS_SIZE];

    write_entry(node->peers.items[number], address, entry);
    return send_entries(node, number, MESSAGE_ADDRESSES, entry, sizeof(entry));
}

/* A peer has moved. We no longer try its old address for ever. */
static void forget_address(struct gossip_node *node, const struct gossip_address *address)
{
    struct target *target = targets_find(&node->peers, address);

    if (target != NULL && !target->configured) {
        target->kept = false;
        target->tries = 0;
    }
}

int greet_proven(struct gossip_node *node, uint32_t number, const struct gossip_address *address,
                 uint64_t boot_id, uint64_t counter)
{
    struct peer *peer = node->peers.items[number];
    const struct gossip_address before = peer->address;
    bool is_double = peer->state == GOSSIP_PEER_ALIVE && peer->has_boot &&
                     peer->boot_id != boot_id && !address_equal(&before, address);
    struct target *target;
    bool is_new = peer->state != GOSSIP_PEER_ALIVE || !peer->has_boot || peer->boot_id != boot_id ||
                  !address_equal(&peer->address, address);
    int error;

    /* The process that we called silent speaks to us again, by itself or from a new address. A
     * firewall may have been in the way. */
    if (peer->state == GOSSIP_PEER_SILENT && peer->boot_id == boot_id &&
        (counter == 0 || !address_equal(&peer->address, address)))
        peers_note_firewall(&node->peers, peer);
    if (!peer->has_boot || peer->boot_id != boot_id) {
        peer_set_boot(peer, boot_id, counter);
        peer->pull.open = false;
    }
    if (!address_equal(&peer->address, address))
        forget_address(node, &peer->address);
    peer->address = *address;
    if (peer->end != NULL)
        return GOSSIP_OK; /* The peer is out. Now that its address is proven, it can be told so. */
    peer_note_heard(peer, node->now_ms);
    peer->state = GOSSIP_PEER_ALIVE;
    peer_stir(&node->peers, peer);
    targets_stir(&node->peers);
    targets_make_room(&node->peers);
    error = targets_add(&node->peers, address, number, node->now_ms + node->period_ms,
                        node->period_ms, &target);
    if (error == GOSSIP_OK) {
        target->urgent = false;
        target->kept = true;
        target->is_hearsay = false;
    } else if (error != GOSSIP_ERR_LIMIT) {
        return error;
    }
    if (!is_new)
        return GOSSIP_OK;
    node_hearing_changed(node);
    peer->in_step = false;
    peer->shown = SHOWN_NOTHING;
    reissue_met(node);
    error = save_address(node, peer);
    if (error < 0)
        return error;
    error = node_notice(node, GOSSIP_NOTICE_PEER_ALIVE, number, (struct gossip_dot){0},
                        peer_key_digits(&peer->certificate));
    if (error < 0)
        return error;
    node_wake(node);
    peer_want_exchange(peer);
    error = is_double ? tell_where(node, number, &before) : GOSSIP_OK;
    return error < 0 ? error : introduce(node, number);
}

/* Finds our hello with this nonce, and the target that got it. Returns NULL if no such hello waits
 * for its welcome. */
static struct sent_hello *hello_by_nonce(struct gossip_node *node, const uint8_t *nonce,
                                         struct target **ret_target)
{
    for (size_t i = 0; i < node->peers.target_count; i++) {
        struct target *target = &node->peers.targets[i];

        for (size_t j = 0; j < HELLOS_KEPT; j++) {
            struct sent_hello *hello = &target->hellos[j];

            if (hello->waiting && gossip_equal(hello->nonce, nonce, GOSSIP_NONCE_SIZE)) {
                *ret_target = target;
                return hello;
            }
        }
    }
    return NULL;
}

static bool has_heard(const struct heard_hellos *heard, const uint8_t *nonce)
{
    for (unsigned i = 0; i < heard->count && i < HELLOS_HEARD; i++) {
        if (memcmp(heard->nonces[i], nonce, GOSSIP_NONCE_SIZE) == 0)
            return true;
    }
    return false;
}

/* Decides whether to check the signature of a hello, which takes long. Anybody who has heard hellos
 * can send them again, from any address. Known hellos get no answer. The others use up only the
 * budget of the node that signed them. */
static enum gossip_verdict screen_hello(struct gossip_node *node, const uint8_t *key,
                                        const struct wire_hello *hello)
{
    uint32_t number = peers_find_key(&node->peers, key);
    struct heard_hellos *heard = &node->own_hellos;
    uint64_t boot_count = node->boot_count;
    bool may_look;

    if (number != NO_PEER) {
        heard = &node->peers.items[number]->hellos;
        boot_count = node->peers.items[number]->greeting.boot_count;
    }
    if (number == NO_PEER && !members_is_self(node, key))
        may_look = bucket_take_one(&node->strangers, &of_strangers, node->now_ms);
    else if (has_heard(heard, hello->nonce))
        return GOSSIP_DATAGRAM_REPLAYED;
    else
        may_look = bucket_take_one(&heard->of_boots[hello->boot_count > boot_count], &of_hellos,
                                   node->now_ms);
    return may_look ? GOSSIP_DATAGRAM_ACCEPTED : GOSSIP_DATAGRAM_LIMITED;
}

static void note_hello(struct heard_hellos *heard, const uint8_t *nonce)
{
    memcpy(heard->nonces[heard->count++ % HELLOS_HEARD], nonce, GOSSIP_NONCE_SIZE);
}

/* Something has come from address. Sends our hello there soon, at most one a period. */
static int try_address(struct gossip_node *node, uint32_t peer,
                       const struct gossip_address *address)
{
    uint64_t soon = node->now_ms + node->period_ms;
    struct target *target;
    int error = targets_add(&node->peers, address, peer, node->now_ms, node->period_ms, &target);

    if (error >= 0)
        target->is_hearsay = false;
    if (error >= 0 && target->due_ms > soon && !target_is_spent(target)) {
        targets_stir(&node->peers);
        target->interval_ms = node->period_ms;
        target->due_ms = soon;
    }
    return error;
}

/* The same for an address at which this peer is not proven. */
static int greet_back(struct gossip_node *node, uint32_t number,
                      const struct gossip_address *address, struct target **ret_target)
{
    struct peer *peer = node->peers.items[number];
    int error;

    *ret_target = NULL;
    if (!bucket_take_one(&peer->greeted, &of_greeted, node->now_ms))
        return GOSSIP_OK;
    error = try_address(node, number, address);
    if (error < 0)
        return error == GOSSIP_ERR_LIMIT ? GOSSIP_OK : error;
    *ret_target = targets_find(&node->peers, address);
    target_allow_one(&node->peers, *ret_target, node->now_ms + node->period_ms);
    return GOSSIP_OK;
}

int greet_unproven(struct gossip_node *node, uint32_t number, const struct gossip_address *address)
{
    struct target *target;
    int error;

    if (node->peers.items[number]->end != NULL)
        return GOSSIP_OK;
    error = greet_back(node, number, address, &target);
    if (target != NULL && !target->urgent) {
        target->urgent = true;
        target->interval_ms = node->period_ms;
    }
    return error;
}

/* A peer that is not alive has said hello and got a welcome. The welcome can get lost, and so can
 * the token that the peer sends back. So the peer also gets our hello. At a new address we first
 * wait until the token is overdue. */
static int answer_hello(struct gossip_node *node, uint32_t number,
                        const struct gossip_address *address)
{
    bool is_new = targets_find(&node->peers, address) == NULL;
    struct target *target;
    int error = greet_back(node, number, address, &target);

    if (target != NULL && is_new)
        target->due_ms = node->now_ms + peer_patience(node->peers.items[number]);
    return error;
}

static void note_greeting(struct peer *peer, enum datagram_kind kind,
                          const struct greeting *greeting)
{
    peer->boot_count = greeting->message.boot_count;
    if (peer->boot_count < peer->greeting.boot_count ||
        greeting->body_size > sizeof(peer->greeting.body))
        return;
    peer->greeting.boot_count = peer->boot_count;
    peer->greeting.boot_id = greeting->message.boot_id;
    peer->greeting.kind = (uint8_t)kind;
    memcpy(peer->greeting.signature, greeting->signature, GOSSIP_SIGNATURE_SIZE);
    peer->greeting.size = greeting->body_size;
    memcpy(peer->greeting.body, greeting->body, greeting->body_size);
}

int greet_try(struct gossip_node *node, const struct gossip_address *address, bool now)
{
    int error = try_address(node, NO_PEER, address);
    struct target *target;

    if (error < 0)
        return error == GOSSIP_ERR_LIMIT ? GOSSIP_OK : error;
    target = targets_find(&node->peers, address);
    target_allow_one(&node->peers, target, node->now_ms + node->period_ms);
    if (now && (target->sent == 0 ||
                node->now_ms - target->hellos[(target->sent - 1) % HELLOS_KEPT].sent_ms >=
                    node->period_ms))
        target->due_ms = node->now_ms;
    return GOSSIP_OK;
}

int greet_answer_double(struct gossip_node *node, const struct gossip_address *address,
                        const struct wire_hello *hello, uint64_t claim)
{
    /* The other process has the same identity, and so that secret. */
    return send_welcome_to(node, keyring_find(&node->keyring, &node->identity->renewal),
                           node->identity->node, claim, address, hello);
}

/* A peer is alive at one address, and a hello with another boot comes from elsewhere: two processes
 * may have its key. We tell the one that we know where the other is, since it may not know any way
 * there. */
static int tell_of_double(struct gossip_node *node, uint32_t number,
                          const struct gossip_address *address, const struct wire_hello *hello)
{
    const struct peer *peer = node->peers.items[number];

    if (peer->state != GOSSIP_PEER_ALIVE || peer->boot_id == hello->boot_id ||
        address_equal(&peer->address, address))
        return GOSSIP_OK;
    return tell_where(node, number, address);
}

/* An evicted member can make any number of certificates. We accept a void one only if we hold it
 * already: it came from a member that had it before it knew of the eviction. */
static bool is_refused(const struct gossip_node *node, const struct certificate *certificate)
{
    return standing_is_void(node, certificate) &&
           records_find(&node->records, certificate->id) == NULL;
}

static enum gossip_verdict receive_hello(struct gossip_node *node,
                                         const struct gossip_datagram *datagram,
                                         const struct greeting *greeting,
                                         const struct keyring_entry *entry, int *ret_error)
{
    struct wire_arena arena;
    struct certificate certificate;
    enum gossip_verdict verdict;
    struct target *target;
    uint32_t peer;

    if (!certificate_read(node->crypto, &arena, greeting->message.certificate.data,
                          greeting->message.certificate.size, &certificate))
        return GOSSIP_DATAGRAM_MALFORMED;
    verdict = screen_hello(node, certificate.key, &greeting->message);
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED)
        return verdict;
    if (members_is_self(node, certificate.key)) {
        /* An address to join leads back to this node, or somebody has sent our hello back. We try
         * that address as rarely as possible. */
        if (hello_by_nonce(node, greeting->message.nonce, &target) != NULL &&
            address_equal(&target->address, &datagram->address)) {
            target->is_self = true;
            target->urgent = false;
            target->interval_ms = GOSSIP_HELLO_MAX_MS;
            target->due_ms = node->now_ms + GOSSIP_HELLO_MAX_MS;
        } else if (greeting->message.boot_id != node->boot_id &&
                   greeting_verify(node->crypto, node->identity->cluster, DATAGRAM_HELLO, greeting,
                                   certificate.key, NULL)) {
            note_hello(&node->own_hellos, greeting->message.nonce);
            *ret_error = double_hello(node, &datagram->address, &greeting->message);
        }
        return GOSSIP_DATAGRAM_MISDIRECTED;
    }
    if (!greeting_verify(node->crypto, node->identity->cluster, DATAGRAM_HELLO, greeting,
                         certificate.key, NULL))
        return GOSSIP_DATAGRAM_FORGED;
    if (is_refused(node, &certificate))
        return GOSSIP_DATAGRAM_REFUSED;
    verdict = door_admit(node, entry, &certificate, &greeting->message, &datagram->address, &peer,
                         ret_error);
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED || *ret_error < 0)
        return verdict;
    note_hello(&node->peers.items[peer]->hellos, greeting->message.nonce);
    if (node->peers.items[peer]->end != NULL) {
        /* The welcome carries a token. With it the peer can prove its address, and then learns why
         * it is out. */
        *ret_error = send_welcome(node, entry, peer, &datagram->address, &greeting->message);
        return GOSSIP_DATAGRAM_REFUSED;
    }
    if (!door_is_current(node, entry)) {
        *ret_error = door_update(node, peer, entry, &datagram->address, greeting->message.nonce);
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    note_greeting(node->peers.items[peer], DATAGRAM_HELLO, greeting);
    *ret_error = send_welcome(node, entry, peer, &datagram->address, &greeting->message);
    if (*ret_error >= 0)
        *ret_error = tell_of_double(node, peer, &datagram->address, &greeting->message);
    if (*ret_error >= 0 && node->peers.items[peer]->state != GOSSIP_PEER_ALIVE)
        *ret_error = answer_hello(node, peer, &datagram->address);
    /* The peer speaks under another boot than the one that we think is alive. The boot is not
     * older, so this is no old hello that somebody sent again. We ask the known boot whether it is
     * still alive. */
    if (*ret_error >= 0 && node->peers.items[peer]->state == GOSSIP_PEER_ALIVE &&
        node->peers.items[peer]->boot_id != greeting->message.boot_id &&
        greeting->message.boot_count >= node->peers.items[peer]->greeting.boot_count &&
        !peer_has_open_exchange(node->peers.items[peer])) {
        peer_want_exchange(node->peers.items[peer]);
        peer_stir(&node->peers, node->peers.items[peer]);
    }
    return GOSSIP_DATAGRAM_ACCEPTED;
}

static enum gossip_verdict receive_welcome(struct gossip_node *node,
                                           const struct gossip_datagram *datagram,
                                           const struct greeting *greeting,
                                           const struct keyring_entry *entry, int *ret_error)
{
    struct target *target = NULL;
    struct sent_hello *hello = hello_by_nonce(node, greeting->message.echo, &target);
    struct wire_arena arena;
    struct certificate certificate;
    enum gossip_verdict verdict;
    struct peer *peer;
    uint32_t number;

    /* The nonce proves only the address that our hello went to. Somebody may have caught the
     * welcome and sent it on from another address, which we must not take for the peer's. */
    if (hello == NULL || !address_equal(&target->address, &datagram->address))
        return GOSSIP_DATAGRAM_UNASKED;
    if (!certificate_read(node->crypto, &arena, greeting->message.certificate.data,
                          greeting->message.certificate.size, &certificate))
        return GOSSIP_DATAGRAM_MALFORMED;
    if (members_is_self(node, certificate.key) && greeting->message.boot_id == node->boot_id)
        return GOSSIP_DATAGRAM_MISDIRECTED;
    if (!greeting_verify(node->crypto, node->identity->cluster, DATAGRAM_WELCOME, greeting,
                         certificate.key, node->identity->node))
        return GOSSIP_DATAGRAM_FORGED;
    if (members_is_self(node, certificate.key)) {
        /* Another process has just signed our nonce with our key. */
        *ret_error = double_welcome(node, &datagram->address, &greeting->message);
        return GOSSIP_DATAGRAM_MISDIRECTED;
    }
    if (is_refused(node, &certificate))
        return GOSSIP_DATAGRAM_REFUSED;
    verdict = door_admit(node, entry, &certificate, &greeting->message, &datagram->address, &number,
                         ret_error);
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED || *ret_error < 0)
        return verdict;
    if (node->peers.items[number]->end != NULL)
        return GOSSIP_DATAGRAM_REFUSED;
    hello->waiting = false;
    target->is_self = false;
    target->is_foreign = false;
    target->urgent = false;
    target->tries = 0;
    target->interval_ms = node->period_ms;
    target->peer = number;
    targets_stir(&node->peers);
    peer = node->peers.items[number];
    note_greeting(peer, DATAGRAM_WELCOME, greeting);
    peer_note_rtt(peer, node->now_ms - hello->sent_ms);
    peer_stir(&node->peers, peer);
    peer->has_token = true;
    peer->token_ms = node->now_ms;
    memcpy(peer->token, greeting->message.token, GOSSIP_TOKEN_SIZE);
    *ret_error = greet_proven(node, number, &datagram->address, greeting->message.boot_id,
                              greeting->message.counter);
    /* We send the peer's token back at once, so that the peer knows our address too. */
    peer_want_exchange(peer);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

/* A node of another cluster says hello. If address is one to join, gossip_join() shows that. */
static void note_foreign(struct gossip_node *node, const struct gossip_address *address)
{
    struct target *target = targets_find(&node->peers, address);

    if (target != NULL)
        target->is_foreign = true;
}

/* A node has refused the secret of our hello, and tells a newer one. We try again at once. */
static enum gossip_verdict receive_update(struct gossip_node *node,
                                          const struct gossip_datagram *datagram, int *ret_error)
{
    struct target *target = NULL;
    struct sent_hello *hello =
        hello_by_nonce(node, update_header_read(datagram->data).echo, &target);
    const struct keyring_entry *entry;
    enum gossip_verdict verdict;

    if (hello == NULL || !address_equal(&target->address, &datagram->address))
        return GOSSIP_DATAGRAM_UNASKED;
    if (!bucket_take_one(&node->strangers, &of_strangers, node->now_ms))
        return GOSSIP_DATAGRAM_LIMITED;
    verdict = door_receive_update(node, datagram, &entry, ret_error);
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED)
        return verdict;
    hello->waiting = false;
    target->is_foreign = false;
    *ret_error = send_hello(node, target, entry);
    return verdict;
}

enum gossip_verdict greet_receive(struct gossip_node *node, enum datagram_kind kind,
                                  const struct gossip_datagram *datagram, int *ret_error)
{
    const struct keyring_entry *entry;
    struct greeting greeting;
    enum gossip_verdict verdict;

    if (kind == DATAGRAM_UPDATE)
        return receive_update(node, datagram, ret_error);
    verdict = door_open(node, kind, datagram, &greeting, &entry);
    if (verdict == GOSSIP_DATAGRAM_FOREIGN)
        note_foreign(node, &datagram->address);
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED)
        return verdict;
    if (kind == DATAGRAM_WELCOME)
        return receive_welcome(node, datagram, &greeting, entry, ret_error);
    return receive_hello(node, datagram, &greeting, entry, ret_error);
}

static enum gossip_verdict take_entry(struct gossip_node *node, struct peer *teller,
                                      const uint8_t *entry, int *ret_error)
{
    struct gossip_address address;
    uint32_t peer = peers_find_node(&node->peers, entry);

    address_read(entry + GOSSIP_ID_SIZE, &address);
    if (address.port == 0)
        return GOSSIP_DATAGRAM_MALFORMED;
    if (peer != NO_PEER && (node->peers.items[peer]->state == GOSSIP_PEER_ALIVE ||
                            node->peers.items[peer]->end != NULL))
        return GOSSIP_DATAGRAM_DUPLICATE;
    if (!bucket_take_one(&teller->told, &of_told, node->now_ms))
        return GOSSIP_DATAGRAM_NO_ROOM; /* We ask for it again later. */
    /* Somebody else at this address uses our key. Our hello finds out: a process there proves its
     * key, or the address is our own. */
    if (memcmp(entry, node->identity->node, GOSSIP_ID_SIZE) == 0) {
        *ret_error = double_heard_of(node, &address);
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    if (peer != NO_PEER)
        suspicion_refute(node, node->peers.items[peer]);
    *ret_error = try_address(node, peer, &address);
    if (*ret_error == GOSSIP_ERR_LIMIT) {
        *ret_error = GOSSIP_OK;
        return GOSSIP_DATAGRAM_NO_ROOM;
    }
    return GOSSIP_DATAGRAM_ACCEPTED;
}

static struct target *target_of(const struct gossip_node *node, uint32_t peer)
{
    for (size_t i = 0; i < node->peers.target_count; i++) {
        if (node->peers.targets[i].peer == peer)
            return &node->peers.targets[i];
    }
    return NULL;
}

enum gossip_verdict greet_hearsay(struct gossip_node *node, const struct wire_addresses *addresses,
                                  int *ret_error)
{
    enum gossip_verdict verdict = GOSSIP_DATAGRAM_DUPLICATE;

    for (size_t i = 0; i < addresses->entries.size; i += GOSSIP_ID_SIZE + ADDRESS_SIZE) {
        const uint8_t *entry = addresses->entries.data + i;
        uint32_t peer = peers_find_node(&node->peers, entry);
        struct gossip_address address;
        struct target *target;

        address_read(entry + GOSSIP_ID_SIZE, &address);
        if (address.port == 0)
            return GOSSIP_DATAGRAM_MALFORMED;
        /* This address helps only if we know no other one of the peer. Known addresses keep their
         * pace. */
        if (peer == NO_PEER || node->peers.items[peer]->state == GOSSIP_PEER_ALIVE ||
            node->peers.items[peer]->end != NULL || target_of(node, peer) != NULL ||
            targets_find(&node->peers, &address) != NULL)
            continue;
        *ret_error =
            targets_add(&node->peers, &address, peer, node->now_ms, node->period_ms, &target);
        if (*ret_error == GOSSIP_ERR_LIMIT) {
            *ret_error = GOSSIP_OK;
            return GOSSIP_DATAGRAM_NO_ROOM;
        }
        if (*ret_error < 0)
            return GOSSIP_DATAGRAM_NO_ROOM;
        target->is_hearsay = true;
        verdict = GOSSIP_DATAGRAM_ACCEPTED;
    }
    return verdict;
}

/* Answers where nodes are. For nodes that we hear, sends their address. For others, sends an
 * address that we got from a node that hears them. We never pass on hearsay: a wrong address would
 * go round for ever. */
static int answer_ask(struct gossip_node *node, uint32_t peer, const struct wire_bytes *ask)
{
    uint8_t entries[2][ADDRESSES_SHOWN * (GOSSIP_ID_SIZE + ADDRESS_SIZE)];
    size_t sizes[2] = {0};
    int error;

    for (size_t i = 0; i < ask->size; i += GOSSIP_ID_SIZE) {
        uint32_t number = peers_find_node(&node->peers, ask->data + i);
        struct peer *other = number == NO_PEER ? NULL : node->peers.items[number];
        bool is_heard = other != NULL && other->state == GOSSIP_PEER_ALIVE;
        const struct target *target = other == NULL ? NULL : target_of(node, number);

        if (sizes[is_heard] == sizeof(entries[is_heard]) ||
            (is_heard ? !suspicion_vouch(node, other) : target == NULL || target->is_hearsay))
            continue;
        write_entry(other, is_heard ? &other->address : &target->address,
                    entries[is_heard] + sizes[is_heard]);
        sizes[is_heard] += GOSSIP_ID_SIZE + ADDRESS_SIZE;
    }
    error = send_entries(node, peer, MESSAGE_ADDRESSES, entries[true], sizes[true]);
    return error < 0 ? error
                     : send_entries(node, peer, MESSAGE_HEARSAY, entries[false], sizes[false]);
}

enum gossip_verdict greet_addresses(struct gossip_node *node, uint32_t peer,
                                    const struct wire_addresses *addresses, int *ret_error)
{
    enum gossip_verdict verdict = GOSSIP_DATAGRAM_DUPLICATE;

    for (size_t i = 0; i < addresses->entries.size; i += GOSSIP_ID_SIZE + ADDRESS_SIZE) {
        enum gossip_verdict taken =
            take_entry(node, node->peers.items[peer], addresses->entries.data + i, ret_error);

        if (*ret_error < 0 || taken == GOSSIP_DATAGRAM_MALFORMED)
            return taken;
        if (taken != GOSSIP_DATAGRAM_DUPLICATE)
            verdict = taken;
    }
    if (addresses->ask.size == 0)
        return verdict;
    *ret_error = answer_ask(node, peer, &addresses->ask);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

/* Asks one alive peer about nodes whose address we do not know, and about silent ones. A silent
 * node may have moved, and other nodes may hear it. */
static int ask_addresses(struct gossip_node *node)
{
    uint8_t message[GOSSIP_PLAIN_MAX];
    uint8_t ids[32 * GOSSIP_ID_SIZE];
    struct wire_addresses addresses = {.ask = {ids, 0}};
    uint32_t asked = NO_PEER;
    uint64_t alive = 0;

    for (uint32_t i = 0; i < node->peers.count; i++) {
        const struct peer *peer = node->peers.items[i];

        if (peer->state == GOSSIP_PEER_ALIVE) {
            if (random_below(&node->random, ++alive) == 0)
                asked = i;
        } else if (peer->end == NULL && !peer->has_left && addresses.ask.size < sizeof(ids) &&
                   (peer->state == GOSSIP_PEER_SILENT || target_of(node, i) == NULL)) {
            memcpy(ids + addresses.ask.size, peer->certificate.node, GOSSIP_ID_SIZE);
            addresses.ask.size += GOSSIP_ID_SIZE;
        }
    }
    if (asked == NO_PEER || addresses.ask.size == 0)
        return GOSSIP_OK;
    return node_send(node, asked, MESSAGE_ADDRESSES, message,
                     wire_encode_addresses(&addresses, message, sizeof(message) - 1));
}

/* Returns interval, give or take a tenth, so that nodes do not all send at the same time. */
static uint64_t jittered(struct gossip_node *node, uint64_t interval)
{
    return interval - interval / 10 + random_below(&node->random, interval / 5 + 1);
}

static int hello_due(struct gossip_node *node, struct target *target)
{
    uint64_t limit = node->period_ms > GOSSIP_HELLO_MAX_MS ? node->period_ms : GOSSIP_HELLO_MAX_MS;
    int error = send_hello(node, target, door_choose(node, target->tries));

    if (error < 0)
        return error;
    target->tries++;
    target->due_ms = node->now_ms + jittered(node, target->interval_ms);
    target->interval_ms = target->interval_ms * 2 < limit ? target->interval_ms * 2 : limit;
    if (target_is_spent(target))
        target->due_ms = node->now_ms + WELCOME_PERIODS * (uint64_t)node->period_ms;
    return GOSSIP_OK;
}

static uint64_t find_target_due(const struct gossip_node *node)
{
    uint64_t due = UINT64_MAX;

    for (size_t i = 0; i < node->peers.target_count; i++) {
        const struct target *target = &node->peers.targets[i];

        if (target->due_ms < due && !target_rests(&node->peers, target))
            due = target->due_ms;
    }
    return due;
}

static int greet_targets(struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.target_count;) {
        struct target *target = &node->peers.targets[i];
        int error;

        if (target_rests(&node->peers, target) || target->due_ms > node->now_ms) {
            i++;
            continue;
        }
        if (target_is_spent(target)) {
            targets_remove(&node->peers, target);
            continue;
        }
        error = hello_due(node, target);
        if (error < 0)
            return error;
        i++;
    }
    node->peers.target_due_ms = find_target_due(node);
    return GOSSIP_OK;
}

int greet_time(struct gossip_node *node)
{
    if (node->peers.target_due_ms <= node->now_ms) {
        int error = greet_targets(node);

        if (error < 0)
            return error;
    }
    if (node->addresses_ms <= node->now_ms) {
        node->addresses_ms = node->now_ms + jittered(node, node->addresses_interval_ms);
        if (node->addresses_interval_ms < GOSSIP_HELLO_MAX_MS)
            node->addresses_interval_ms *= 2;
        return ask_addresses(node);
    }
    return GOSSIP_OK;
}

uint64_t greet_deadline(const struct gossip_node *node)
{
    return node->addresses_ms < node->peers.target_due_ms ? node->addresses_ms
                                                          : node->peers.target_due_ms;
}
