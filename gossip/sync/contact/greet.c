/*
 * Hellos and welcomes, certificates and tokens. A node stores
 * something about an address only when the address is proven. A responder proves its address by the
 * nonce that it echoes, an initiator by the token that it echoes.
 */
#include "gossip/sync/contact/greet.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/least.h"
#include "gossip/members/absence.h"
#include "gossip/members/holdings.h"
#include "gossip/members/lacks.h"
#include "gossip/members/members.h"
#include "gossip/members/nat.h"
#include "gossip/members/presence.h"
#include "gossip/members/standing.h"
#include "gossip/members/symptoms.h"
#include "gossip/state/keepalive.h"
#include "gossip/state/outbox.h"
#include "gossip/state/pace.h"
#include "gossip/state/rtt.h"
#include "gossip/sync/contact/addresses.h"
#include "gossip/sync/contact/authentication.h"
#include "gossip/sync/contact/dialer.h"
#include "gossip/sync/contact/liveness.h"
#include "gossip/sync/fetch/records_first.h"
#include "gossip/sync/send/flow.h"
#include "gossip/sync/send/neighbours.h"
#include "gossip/sync/send/uplink.h"

constexpr int CHALLENGED_PERIODS = 30;
constexpr int SECOND_MS = 1000;
constexpr int CROWD = 10; /* A node that meets more peers in a second is in a crowd. */

static const struct rate of_strangers = {GOSSIP_STRANGERS_PER_SECOND, SECOND_MS,
                                         GOSSIP_STRANGERS_PER_SECOND};
static const struct rate of_hellos = {GOSSIP_HELLOS_PER_SECOND, SECOND_MS, GOSSIP_HELLOS_MAX};
static const struct rate of_greeted = {1, SECOND_MS, GREETED_MAX};
static const struct rate of_meetings = {CROWD, SECOND_MS, CROWD};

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
    token_make(node->crypto, node->greeter.token_key, address, receiver, hello->boot_id,
               node->now_ms / GOSSIP_TOKEN_SLOT_MS, token);
    return authentication_send_greeting(node, entry, &message, receiver, address);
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
        token_make(node->crypto, node->greeter.token_key, address,
                   node->peers.items[number]->certificate.node, boot_id, slot - age, expected);
        if (gossip_equal(expected, token, sizeof(expected)))
            return true;
    }
    return false;
}

[[nodiscard]] static int save_address(struct gossip_node *node, struct peer *peer)
{
    struct gossip_record record = {.kind = GOSSIP_RECORD_PEER};

    /* No interface has the last zone. Such an address ends with its connection, and the saved one
     * must lead back to the peer after a restart. */
    if (node->space.is_read_only || address_equal(&peer->address, &peer->saved) ||
        address_zone(&peer->address) == UINT32_MAX)
        return GOSSIP_OK;
    peer_note_saved(&node->peers, peer);
    memcpy(record.as.peer.key, peer->certificate.key, GOSSIP_KEY_SIZE);
    record.as.peer.address = peer->address;
    return batch_save(&node->batch, &record);
}

/*
 * Begins to talk with a peer that has just been proven. is_found: we had its address, and have
 * greeted it, although it is no join.
 *
 * While a crowd meets, any two nodes know different certificates. Each exchange then draws lists,
 * searches and pulls for what the next hellos bring anyway. So we put our own exchange off until
 * the crowd has met (watch.c), unless we need it to prove our address. And a peer that we have
 * found has been met by others, who have told it where the rest are. A node that hears no join
 * of its own puts nothing off, since newcomers learn from its exchange whether they are ready.
 */
static int begin_talk(struct gossip_node *node, struct peer *peer, bool is_found)
{
    bool is_crowded = !bucket_take_one(&node->greeter.meetings, &of_meetings, node->now_ms) &&
                      presence_find_join(node) != NO_PEER;

    node_wake(node);
    if (is_crowded)
        node->greeter.crowded_ms = peer->put_off_ms = node->now_ms;
    else
        peer_want_exchange(&node->peers, peer);
    return is_crowded && is_found ? GOSSIP_OK : addresses_introduce(node, peer->number);
}

void greet_advertise(struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.met_count; i++) {
        struct peer *peer = node->peers.items[node->peers.met[i]];

        addresses_plan_advertising(node, peer);
        if (peer_is_there(peer))
            peer_want_exchange(&node->peers, peer);
    }
}

int greet_proven(struct gossip_node *node, uint32_t number, const struct gossip_address *address,
                 uint64_t boot_id, uint64_t counter)
{
    struct peer *peer = node->peers.items[number];
    const struct gossip_address before = peer->address;
    bool has_restarted = peer->has_boot && peer->boot_id != boot_id;
    bool is_double =
        peer->state == GOSSIP_PEER_ALIVE && has_restarted && !address_equal(&before, address);
    bool is_new = peer->state != GOSSIP_PEER_ALIVE || !peer->has_boot || peer->boot_id != boot_id ||
                  !address_equal(&peer->address, address);
    bool is_found = false;
    int error;

    /* The process that we called silent speaks to us again, by itself or from a new address. A
     * firewall may have been in the way. */
    if (peer->state == GOSSIP_PEER_SILENT && peer->boot_id == boot_id &&
        (counter == 0 || !address_equal(&peer->address, address)))
        peers_note_firewall(&node->peers, peer);
    if (peer->state != GOSSIP_PEER_ALIVE || peer->boot_id != boot_id)
        liveness_forget_goodbye(peer);
    symptoms_note_proven(peer, boot_id);
    if (peer->state == GOSSIP_PEER_ALIVE)
        holdings_drop_reports(peer);
    else if (peer->holdings.is_reported)
        peer_forget_holdings(peer);
    /* The path to a peer includes our own line, and the peer's may be as slow. */
    if (!peer->has_boot)
        peer_assume_rtt(peer, most(peer->rtt_ms, 2 * uplink_trip_ms(node)));
    if (is_new)
        peer_forget_nearness(peer);
    if (!peer->has_boot || peer->boot_id != boot_id) {
        const struct lack lack = peer->holdings.theirs;

        if (peer_set_boot(peer, boot_id, counter) < 0)
            return GOSSIP_ERR_NOMEM;
        lacks_inherit(peer, &lack);
        flow_reset(node, peer);
        pace_note_start_of_peer(node);
    }
    if (!address_equal(&peer->address, address)) {
        dialer_note_moved(node, &peer->address);
        path_forget(&peer->path);
    }
    peer_set_address(peer, address);
    if (peer->end != nullptr)
        return GOSSIP_OK; /* The peer is out. Now that its address is proven, it can be told so. */
    if (absence_is_over_limit(node, peer))
        neighbours_pass_on_return(node, peer->certificate.node);
    liveness_note_met(node, peer);
    nat_note_greeting(peer);
    peer_note_heard(peer, node->now_ms);
    if (peer->state != GOSSIP_PEER_ALIVE) {
        neighbours_note_alive(node, peer, has_restarted);
        peer_note_alive(&node->peers, peer, node->now_ms);
    }
    peer_stir(&node->peers, peer);
    error = dialer_note_proven(node, peer, &is_found);
    if (error < 0 || !is_new)
        return error;
    node_hearing_changed(node);
    reports_soon_of_all(node);
    peer_forget_comparison(peer);
    peer_note_shown(peer, SHOWN_NOTHING);
    records_first_begin(peer);
    addresses_plan_advertising(node, peer);
    reissue_met(node);
    error = save_address(node, peer);
    if (error < 0)
        return error;
    error = node_notice(node, GOSSIP_NOTICE_PEER_ALIVE, number, (struct gossip_dot){},
                        peer_key_digits(&peer->certificate));
    if (error < 0)
        return error;
    error = is_double ? addresses_tell_where(node, number, &before) : GOSSIP_OK;
    return error < 0 ? error : begin_talk(node, peer, is_found);
}

/* Finds our hello with this nonce, and the target that got it. Returns NULL if no such hello waits
 * for its welcome. */
static struct sent_hello *hello_by_nonce(struct gossip_node *node, const uint8_t *nonce,
                                         struct target **ret_target)
{
    for (size_t i = 0; i < node->peers.target_count; i++) {
        struct target *target = &node->peers.targets[i];

        for (size_t j = 0; j < HELLOS_KEPT + SEEKS_KEPT; j++) {
            struct sent_hello *hello = &target->hellos[j];

            if (hello->waiting && gossip_equal(hello->nonce, nonce, GOSSIP_NONCE_SIZE)) {
                *ret_target = target;
                return hello;
            }
        }
    }
    return nullptr;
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
                                        const struct wire_hello *hello, int *ret_error)
{
    uint32_t number = peers_find_key(&node->peers, key);
    struct heard_hellos *heard = &node->greeter.own_hellos;
    uint64_t boot_count = node->boot.count;
    bool may_look;

    if (number != NO_PEER) {
        if (peer_make_rings(node->peers.items[number]) < 0)
            return no_room(GOSSIP_ERR_NOMEM, ret_error);
        heard = &node->peers.items[number]->rings->hellos;
        boot_count = node->peers.items[number]->rings->greeting.boot_count;
    }
    if (number == NO_PEER && !members_is_self(node, key))
        may_look = bucket_take_one(&node->greeter.strangers, &of_strangers, node->now_ms);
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

/* As addresses_try(), for an address at which this peer is not proven. */
static int greet_back(struct gossip_node *node, uint32_t number,
                      const struct gossip_address *address, struct target **ret_target)
{
    struct peer *peer = node->peers.items[number];
    int error;

    *ret_target = nullptr;
    if (!bucket_take_one(&peer->greeted, &of_greeted, node->now_ms))
        return GOSSIP_OK;
    error = addresses_try(node, number, address);
    if (error < 0)
        return error == GOSSIP_ERR_LIMIT ? GOSSIP_OK : error;
    *ret_target = targets_find(&node->peers, address);
    dialer_allow_one(&node->peers, *ret_target, node->now_ms + node->options.period_ms);
    return GOSSIP_OK;
}

int greet_unproven(struct gossip_node *node, uint32_t number, const struct gossip_address *address)
{
    struct target *target;
    int error;

    if (node->peers.items[number]->end != nullptr)
        return GOSSIP_OK;
    error = greet_back(node, number, address, &target);
    if (target != nullptr)
        dialer_urge(node, target);
    return error;
}

/* A peer that is not alive has said hello and got a welcome. The welcome can get lost, and so can
 * the token that the peer sends back. So the peer also gets our hello. At a new address we first
 * wait until the token is overdue. */
static int answer_hello(struct gossip_node *node, uint32_t number,
                        const struct gossip_address *address)
{
    bool is_new = targets_find(&node->peers, address) == nullptr;
    struct target *target;
    int error = greet_back(node, number, address, &target);

    if (target != nullptr && is_new)
        dialer_put_off(target, node->now_ms + peer_patience(node->peers.items[number]));
    return error;
}

static int note_greeting(const struct gossip_node *node, struct peer *peer, enum datagram_kind kind,
                         const struct greeting *greeting)
{
    struct heard_greeting *heard;

    if (peer_make_rings(peer) < 0)
        return GOSSIP_ERR_NOMEM;
    /* The peer greets us, but does not answer our boxes. It may be taking them for replays. */
    if (peer->presence.unanswered > 1 && peer->boot_id == greeting->message.boot_id)
        node_skip_counters(node, peer);
    heard = &peer->rings->greeting;
    peer->boot_count = greeting->message.boot_count;
    if (peer->boot_count < heard->boot_count || greeting->body_size > GOSSIP_HELLO_SIZE)
        return GOSSIP_OK;
    if (heard->body == nullptr && (heard->body = malloc(GOSSIP_HELLO_SIZE)) == nullptr)
        return GOSSIP_ERR_NOMEM;
    heard->boot_count = peer->boot_count;
    heard->boot_id = greeting->message.boot_id;
    heard->kind = (uint8_t)kind;
    memcpy(heard->signature, greeting->signature, GOSSIP_SIGNATURE_SIZE);
    heard->size = greeting->body_size;
    memcpy(heard->body, greeting->body, greeting->body_size);
    return GOSSIP_OK;
}

int greet_answer_clone(struct gossip_node *node, const struct gossip_address *address,
                       const struct wire_hello *hello, uint64_t claim)
{
    /* The other process has the same identity, and so that secret. */
    return send_welcome_to(node, keyring_find(&node->keyring, &node->identity->renewal),
                           node->identity->node, claim, address, hello);
}

int greet_challenge(struct gossip_node *node, const struct keyring_entry *entry,
                    const struct challenge *challenge)
{
    return authentication_send_greeting(
        node, entry, &(struct wire_hello){.nonce = challenge->nonce}, nullptr, &challenge->address);
}

/* Late boxes are common after a restart, so only a hello begins the challenges. But hellos are rare
 * on a lossy link, and so the boxes keep them going. */
int greet_past_boot(struct gossip_node *node, struct peer *peer,
                    const struct gossip_address *address, uint64_t boot_id)
{
    const struct challenge *last = &peer->rings->challenge;

    /* A late greeting of an earlier boot can make the one that runs seem past. Only one process has
     * this address, and its welcome tells which. */
    if (address_equal(&peer->address, address) && presence_is_quiet(node, peer))
        return greet_unproven(node, peer->number, address);
    if (!address_equal(&last->address, address) ||
        node->now_ms - last->sent_ms >
            most(GOSSIP_HELLO_MAX_MS, node_periods(node, CHALLENGED_PERIODS)))
        return GOSSIP_OK;
    return clone_challenge(node, peer, authentication_choose(node, 0), address,
                           &(struct wire_hello){.boot_id = boot_id});
}

/* A peer is alive at one address, and a hello with another boot comes from elsewhere: two processes
 * may have its key. We tell the one that we know where the other is, since it may not know any way
 * there. */
static int tell_of_clone(struct gossip_node *node, uint32_t number,
                         const struct gossip_address *address, const struct wire_hello *hello)
{
    const struct peer *peer = node->peers.items[number];

    if (peer->state != GOSSIP_PEER_ALIVE || peer->boot_id == hello->boot_id ||
        address_equal(&peer->address, address))
        return GOSSIP_OK;
    return addresses_tell_where(node, number, address);
}

/* An evicted member can make any number of certificates. We accept a void one only if we hold it
 * already: it came from a member that had it before it knew of the eviction. */
static bool is_refused(const struct gossip_node *node, const struct certificate *certificate)
{
    return standing_is_void(node, certificate) &&
           records_find(&node->records, certificate->id) == nullptr;
}

static enum gossip_verdict receive_hello(struct gossip_node *node,
                                         const struct gossip_datagram *datagram,
                                         const struct greeting *greeting,
                                         const struct keyring_entry *entry, int *ret_error)
{
    struct certificate certificate;
    enum gossip_verdict verdict;
    struct target *target;
    uint32_t peer;

    if (!certificate_read(node->crypto, greeting->message.certificate.data,
                          greeting->message.certificate.size, &certificate))
        return GOSSIP_DATAGRAM_MALFORMED;
    verdict = screen_hello(node, certificate.key, &greeting->message, ret_error);
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED)
        return verdict;
    if (members_is_self(node, certificate.key)) {
        /* An address to join leads back to this node, or somebody has sent our hello back. We try
         * that address as rarely as possible. */
        if (hello_by_nonce(node, greeting->message.nonce, &target) != nullptr &&
            address_equal(&target->address, &datagram->address)) {
            dialer_note_self(node, target);
        } else if (greeting->message.boot_id != node->boot.id &&
                   greeting_verify(node->crypto, node->identity->cluster, DATAGRAM_HELLO, greeting,
                                   certificate.key, nullptr)) {
            note_hello(&node->greeter.own_hellos, greeting->message.nonce);
            *ret_error = clone_hello(node, &datagram->address, &greeting->message);
        }
        return GOSSIP_DATAGRAM_MISDIRECTED;
    }
    if (!greeting_verify(node->crypto, node->identity->cluster, DATAGRAM_HELLO, greeting,
                         certificate.key, nullptr))
        return GOSSIP_DATAGRAM_FORGED;
    if (is_refused(node, &certificate))
        return GOSSIP_DATAGRAM_REFUSED;
    verdict = authentication_admit(node, entry, &certificate, &greeting->message,
                                   &datagram->address, &peer, ret_error);
    /* We lack the key that has certified the sender. Only our own hello gets us an update. */
    if (verdict == GOSSIP_DATAGRAM_NO_ROOM && *ret_error >= 0 && !node->space.is_read_only &&
        node->keyring.missed_generation > keyring_generation(&node->keyring))
        *ret_error = dialer_try_unknown(node, &datagram->address, true);
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED || *ret_error < 0)
        return verdict;
    if (peer_make_rings(node->peers.items[peer]) < 0)
        return no_room(GOSSIP_ERR_NOMEM, ret_error);
    note_hello(&node->peers.items[peer]->rings->hellos, greeting->message.nonce);
    if (node->peers.items[peer]->end != nullptr) {
        int result = authentication_update_former(node, peer, entry, &datagram->address,
                                                  greeting->message.nonce);

        /* The welcome carries a token. With it the peer can prove its address, and then learns why
         * it is out. */
        if (result == 0)
            result = send_welcome(node, entry, peer, &datagram->address, &greeting->message);
        *ret_error = result < 0 ? result : GOSSIP_OK;
        return GOSSIP_DATAGRAM_REFUSED;
    }
    if (!authentication_is_current(node, entry)) {
        *ret_error =
            authentication_update(node, peer, entry, &datagram->address, greeting->message.nonce);
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    symptoms_note_hello(node, node->peers.items[peer], &datagram->address);
    *ret_error = note_greeting(node, node->peers.items[peer], DATAGRAM_HELLO, greeting);
    if (*ret_error >= 0)
        *ret_error = send_welcome(node, entry, peer, &datagram->address, &greeting->message);
    if (*ret_error >= 0)
        *ret_error = tell_of_clone(node, peer, &datagram->address, &greeting->message);
    if (*ret_error >= 0)
        *ret_error = clone_challenge(node, node->peers.items[peer], entry, &datagram->address,
                                     &greeting->message);
    if (*ret_error >= 0 && node->peers.items[peer]->state != GOSSIP_PEER_ALIVE)
        *ret_error = answer_hello(node, peer, &datagram->address);
    /* The peer speaks under another boot than the one that we think is alive. The boot is not
     * older, so this is no old hello that somebody sent again. We ask the known boot whether it is
     * still alive. */
    if (*ret_error >= 0 && node->peers.items[peer]->state == GOSSIP_PEER_ALIVE &&
        node->peers.items[peer]->boot_id != greeting->message.boot_id &&
        greeting->message.boot_count >= node->peers.items[peer]->rings->greeting.boot_count &&
        !peer_has_open_exchange(node->peers.items[peer]))
        peer_want_exchange(&node->peers, node->peers.items[peer]);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

static enum gossip_verdict receive_welcome(struct gossip_node *node,
                                           const struct gossip_datagram *datagram,
                                           const struct greeting *greeting,
                                           const struct keyring_entry *entry, int *ret_error)
{
    struct target *target = nullptr;
    struct sent_hello *hello = hello_by_nonce(node, greeting->message.echo, &target);
    struct certificate certificate;
    enum gossip_verdict verdict;
    struct peer *peer;
    uint32_t number;

    if (hello == nullptr)
        return clone_receive_response(node, &datagram->address, greeting);
    /* The nonce proves only the address that our hello went to. Somebody may have caught the
     * welcome and sent it on from another address, which we must not take for the peer's. */
    if (!address_equal(&target->address, &datagram->address))
        return GOSSIP_DATAGRAM_UNASKED;
    if (!certificate_read(node->crypto, greeting->message.certificate.data,
                          greeting->message.certificate.size, &certificate))
        return GOSSIP_DATAGRAM_MALFORMED;
    if (members_is_self(node, certificate.key) && greeting->message.boot_id == node->boot.id)
        return GOSSIP_DATAGRAM_MISDIRECTED;
    if (!greeting_verify(node->crypto, node->identity->cluster, DATAGRAM_WELCOME, greeting,
                         certificate.key, node->identity->node))
        return GOSSIP_DATAGRAM_FORGED;
    if (members_is_self(node, certificate.key)) {
        /* Another process has just signed our nonce with our key. */
        *ret_error = clone_welcome(node, &datagram->address, &greeting->message);
        return GOSSIP_DATAGRAM_MISDIRECTED;
    }
    if (is_refused(node, &certificate))
        return GOSSIP_DATAGRAM_REFUSED;
    verdict = authentication_admit(node, entry, &certificate, &greeting->message,
                                   &datagram->address, &number, ret_error);
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED || *ret_error < 0)
        return verdict;
    if (node->peers.items[number]->end != nullptr)
        return GOSSIP_DATAGRAM_REFUSED;
    peer = node->peers.items[number];
    /* A boot that answers a hello from after its goodbye was resumed from a snapshot. */
    if (presence_has_ended(peer) && peer->boot_id == greeting->message.boot_id &&
        hello->sent_ms < peer->presence.goodbye_ms)
        return GOSSIP_DATAGRAM_REPLAYED;
    hello->waiting = false;
    dialer_note_welcome(node, target, number, hello->sent_ms);
    if (note_greeting(node, peer, DATAGRAM_WELCOME, greeting) < 0)
        return no_room(GOSSIP_ERR_NOMEM, ret_error);
    symptoms_note_process(node, peer, greeting->message.boot_id, &datagram->address,
                          hello->sent_ms);
    peers_note_answer(&node->peers, peer, hello->sent_ms, node->now_ms);
    peer_stir(&node->peers, peer);
    peer->has_token = true;
    peer->token_ms = node->now_ms;
    memcpy(peer->token, greeting->message.token, GOSSIP_TOKEN_SIZE);
    *ret_error = greet_proven(node, number, &datagram->address, greeting->message.boot_id,
                              greeting->message.counter);
    uplink_note_trip(node, peer);
    /* We send the peer's token back at once, so that the peer knows our address too. */
    peer_want_exchange(&node->peers, peer);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

/* A node has refused the secret of our hello, and tells a newer one. We try again at once. */
static enum gossip_verdict receive_update(struct gossip_node *node,
                                          const struct gossip_datagram *datagram, int *ret_error)
{
    struct target *target = nullptr;
    struct sent_hello *hello =
        hello_by_nonce(node, update_header_read(datagram->data).echo, &target);
    const struct keyring_entry *entry;
    enum gossip_verdict verdict;

    if (hello == nullptr || !address_equal(&target->address, &datagram->address))
        return GOSSIP_DATAGRAM_UNASKED;
    if (!bucket_take_one(&node->greeter.strangers, &of_strangers, node->now_ms))
        return GOSSIP_DATAGRAM_LIMITED;
    verdict = authentication_receive_update(node, datagram, &entry, ret_error);
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED)
        return verdict;
    hello->waiting = false;
    *ret_error = dialer_retry(node, target, entry);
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
    verdict = authentication_open(node, kind, datagram, &greeting, &entry);
    symptoms_note_caller(node, &datagram->address, verdict == GOSSIP_DATAGRAM_FOREIGN);
    if (verdict == GOSSIP_DATAGRAM_FOREIGN)
        dialer_note_foreign(node, &datagram->address);
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED)
        return verdict;
    if (kind == DATAGRAM_WELCOME)
        return receive_welcome(node, datagram, &greeting, entry, ret_error);
    return receive_hello(node, datagram, &greeting, entry, ret_error);
}

void greet_start(struct gossip_node *node)
{
    random_bytes(&node->random, node->greeter.token_key, sizeof(node->greeter.token_key));
}

void greet_check(const struct gossip_node *, const struct sample *sample)
{
    if (sample->peer != nullptr && sample->peer->state == GOSSIP_PEER_ALIVE)
        assert(sample->peer->has_boot && sample->peer->address.port != 0);
}
