/*
 * The table of addresses that a node says hello to unasked. sync/contact/dialer.h decides when.
 */
#ifndef GOSSIP_TARGETS_H
#define GOSSIP_TARGETS_H

#include "gossip/state/peers.h"

struct keyring_entry;

constexpr int TARGETS_MAX = 1024;
/* Hellos to one address that may wait for their welcome. On a slow path the welcome comes
 * late. */
constexpr int HELLOS_KEPT = 16;
constexpr int SEEKS_KEPT = 4; /* They have their own ring, so that they push no other hello out. */

/* An address that we say hello to. */
struct target {
    struct gossip_address address;
    uint32_t peer;   /* The peer that is probably there, or NO_PEER. */
    bool configured; /* By the user: try it for ever. */
    bool kept;       /* A peer was last proven here: try it for ever. */
    bool is_hearsay; /* The peer that named it does not hear the node there. */
    bool is_self;    /* It is our own address. */
    bool is_foreign; /* The last hello from there was of another cluster. */
    /* Say hello even if the peer there is alive: its boot or address may have changed. */
    bool urgent;
    /* dialer_once() has asked for a hello with this secret; or NULL. */
    const struct keyring_entry *once;
    struct sent_hello {
        bool waiting; /* For its welcome. */
        uint8_t nonce[GOSSIP_NONCE_SIZE];
        uint64_t sent_ms;
    } hellos[HELLOS_KEPT + SEEKS_KEPT]; /* The last ones, in two rings. */
    unsigned seeks;       /* Hellos that have sought it; the counts below leave them out. */
    unsigned sent;        /* Hellos sent so far. */
    unsigned tries;       /* Hellos since the last sign of life from there. */
    uint64_t due_ms;      /* When the next hello may go. */
    uint64_t interval_ms; /* From that hello to the next; it grows each time. */
};

/* The target at address, or NULL; lent until a target is added or removed. */
struct target *targets_find(struct peers *peers, const struct gossip_address *address);

/* Adds an address that gets a hello at due_ms and then every interval_ms, ever more slowly. If the
 * address is there already, it keeps its pace. *ret_target is lent as above. LIMIT (too many),
 * NOMEM. */
int targets_add(struct peers *peers, const struct gossip_address *address, uint32_t peer,
                uint64_t due_ms, uint64_t interval_ms, struct target **ret_target);

/* Makes room in a full table for an address that has been proven: removes an address that was only
 * heard of and has not answered. Do not call it for an address that was only heard of, or nothing
 * would bound our hellos. */
void targets_make_room(struct peers *peers);

void targets_remove(struct peers *peers, struct target *target);

/* Several keys can have been proven last at one address, as when a machine gets a new key. So each
 * kept target of a peer that is gone passes to one of them that is neither out nor has left. */
void targets_hand_over(struct peers *peers, uint32_t gone);

/* Whether a target that was only heard of has got all its hellos. It still waits for a late
 * welcome, and is then removed. */
bool target_is_spent(const struct target *target);

/* Makes sure that targets_add() has room for each of these addresses, which the user has named.
 * LIMIT (too many), NOMEM; then nothing has changed. */
int targets_make_room_for(struct peers *peers, const struct gossip_address *addresses,
                          size_t count);

bool target_is_among(const struct target *target, const struct gossip_address *addresses,
                     size_t count);

/* The peer with this number is at the address of target. */
void target_set_peer(struct peers *peers, struct target *target, uint32_t peer);

/* Whether a target needs no hello: the peer there is alive or has left, and the target is not
 * urgent, nor has a single hello been asked for. */
bool target_rests(const struct peers *peers, const struct target *target);

#endif
