/*
 * When hellos go, and to which addresses. greet.h has what they prove. Hellos to an address that
 * does not answer slow down, from one a period to one a minute.
 *
 * So the two sides of a partition could stay apart for a minute after it has ended. That is why a
 * node also seeks the members that are lost: no peer hears them, and they have not said goodbye.
 *
 *   1. The nodes of one side together send one more hello in each period, to one lost member.
 *   2. That pause grows with the age of the loss. Seeking ends once it is a minute.
 *   3. Seeks take at most a tenth of a narrow line, and have a daily allowance.
 *   4. A node that was told to keep a pace, by WITHOUT_SLOWDOWN or probe_ms, keeps that one.
 *   5. A seek never changes when the usual hellos go.
 */
#ifndef GOSSIP_DIALER_H
#define GOSSIP_DIALER_H

#include "gossip/state/targets.h"

struct gossip_node;
struct sample;

/* How this node has learnt of an address. */
enum target_source { TARGET_JOIN, TARGET_STORED, TARGET_HEARSAY };

/* Adds an address that gets a hello now, unless it is known. LIMIT (too many), NOMEM. */
int dialer_add(struct gossip_node *node, const struct gossip_address *address, uint32_t peer,
               enum target_source source);

/* Adds the saved addresses of the members that take part. If they are too many, those that are
 * absent or expire come last. NOMEM. */
int dialer_add_saved(struct gossip_node *node);

/* Makes these the configured addresses, which are tried for ever; earlier ones no longer are. Each
 * gets a hello at once, even if a peer there is alive. All alive peers are asked whether they still
 * are: when names resolve to new addresses, nodes have moved. LIMIT (too many), NOMEM; then nothing
 * has changed. */
int dialer_configure(struct peers *peers, const struct gossip_address *addresses, size_t count,
                     uint64_t now_ms, uint64_t interval_ms);

/* Something has come from address. Sends our hello there within a period. LIMIT, NOMEM. */
int dialer_try(struct gossip_node *node, uint32_t peer, const struct gossip_address *address);

/* Something has come from an address, and we do not know which peer is there. Sends a hello there
 * now or within a period, at most one a period. NOMEM. */
int dialer_try_unknown(struct gossip_node *node, const struct gossip_address *address, bool now);

/* Lets a target that was only heard of get one more hello, at soon_ms at the latest. Call it when
 * something has come from there. */
void dialer_allow_one(struct peers *peers, struct target *target, uint64_t soon_ms);

/* Something waits for this peer. If it is silent, its next hello goes within a period. */
void dialer_hurry(struct gossip_node *node, const struct peer *peer);

/* The target gets hellos although its peer is alive, until it answers. */
void dialer_urge(const struct gossip_node *node, struct target *target);

/* The first hello to a new target goes only at due_ms. */
void dialer_put_off(struct target *target, uint64_t due_ms);

/* The node at target has asked for a hello with the secret of entry. Sends it now. NOMEM. */
int dialer_retry(struct gossip_node *node, struct target *target,
                 const struct keyring_entry *entry);

/* This node has written an event. A few addresses whose hellos have slowed down get one at once. */
void dialer_wake(struct gossip_node *node);

/* A member may be at address. Sends one hello there now, with the secret of entry. NOMEM. */
int dialer_once(struct gossip_node *node, const struct gossip_address *address,
                const struct keyring_entry *entry);

/* Somebody waits for all members. Those that do not answer get a few hellos now, beside their usual
 * ones. Returns how long their answers may take. */
uint64_t dialer_call(struct gossip_node *node);

/* The address of peer is proven, so it is tried for ever. Sets *ret_is_found if we have greeted it
 * although it is no join. NOMEM. */
int dialer_note_proven(struct gossip_node *node, const struct peer *peer, bool *ret_is_found);

/* The peer at target has answered: with a welcome to our hello of sent_ms, or at another of its
 * addresses. */
void dialer_note_welcome(struct gossip_node *node, struct target *target, uint32_t peer,
                         uint64_t sent_ms);
void dialer_note_answered(struct gossip_node *node, struct target *target, uint32_t peer);

int dialer_note_silent(struct gossip_node *node, const struct peer *peer); /* NOMEM. */

/* Our own hello has come back from target. */
void dialer_note_self(struct gossip_node *node, struct target *target);

/* A peer has moved. We no longer try its old address for ever. */
void dialer_note_moved(struct gossip_node *node, const struct gossip_address *address);

/* A node of another cluster says hello. If address is one to join, gossip_join() shows that. */
void dialer_note_foreign(struct gossip_node *node, const struct gossip_address *address);

int dialer_time(struct gossip_node *node);
uint64_t dialer_deadline(const struct gossip_node *node);
void dialer_check(const struct gossip_node *node, const struct sample *sample);

#endif
