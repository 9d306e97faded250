/*
 * What a renewed cluster key changes for hellos: which secret and certificate a node shows, whom it
 * lets in, and how a member that has missed a renewal catches up. docs/reference/protocol.md,
 * "Renewals".
 */
#ifndef GOSSIP_AUTHENTICATION_H
#define GOSSIP_AUTHENTICATION_H

#include "gossip/base/bytes.h"
#include "gossip/state/state.h"

/* Like greeting_open(), with each secret that the node knows. *ret_entry has the one that fits. */
enum gossip_verdict authentication_open(struct gossip_node *node, enum datagram_kind kind,
                                        const struct gossip_datagram *datagram,
                                        struct greeting *ret_greeting,
                                        const struct keyring_entry **ret_entry);

/* The entry with the newest secret that the node knows. */
const struct keyring_entry *authentication_newest(const struct gossip_node *node);

/* Whether the node knows no secret of a later generation, apart from withheld ones. */
bool authentication_is_current(const struct gossip_node *node, const struct keyring_entry *entry);

/* Chooses the cluster secret for the next hello to an address that has left so many hellos
 * unanswered. */
const struct keyring_entry *authentication_choose(const struct gossip_node *node, unsigned tries);

/* Puts into message the newest of our certificates that a peer which knows only the cluster key of
 * entry can verify, and its issuer's certificate. Returns the cluster key behind that
 * certificate. */
const struct keyring_entry *authentication_show(const struct gossip_node *node,
                                                const struct keyring_entry *entry,
                                                struct wire_hello *message);

/* Like members_admit(), for the sender of a greeting that bore entry's secret. certificate is the
 * one in message. REFUSED: only a replaced key or secret, or a removed member, speaks for the
 * sender. */
enum gossip_verdict
authentication_admit(struct gossip_node *node, const struct keyring_entry *entry,
                     const struct certificate *certificate, const struct wire_hello *message,
                     const struct gossip_address *address, uint32_t *ret_peer, int *ret_error);

/* An evicted node says hello. If our certificate comes from a newer cluster key than it knows, it
 * cannot verify our welcome, and never learns that it is out. So this may send it a renewal
 * instead, without the secret. Returns 1 if it has, 0 if not, or NOMEM. */
int authentication_update_former(struct gossip_node *node, uint32_t peer,
                                 const struct keyring_entry *entry,
                                 const struct gossip_address *address, const uint8_t *nonce);

/* A member has said hello with entry's secret, which has been replaced. Sends it the next renewal.
 * NOMEM. */
int authentication_update(struct gossip_node *node, uint32_t peer,
                          const struct keyring_entry *entry, const struct gossip_address *address,
                          const uint8_t *nonce);

/* Takes in such an answer. *ret_entry has the secret for the next hello. */
enum gossip_verdict authentication_receive_update(struct gossip_node *node,
                                                  const struct gossip_datagram *datagram,
                                                  const struct keyring_entry **ret_entry,
                                                  int *ret_error);

/* Call this when an alive peer has shown a digest. Asks it for missing renewals and secrets. */
int authentication_review(struct gossip_node *node, uint32_t peer);

/* Sends an alive peer the first renewals from this generation on, with their secrets. NOMEM. */
int authentication_tell(struct gossip_node *node, uint32_t peer, uint32_t generation);

/* Read MESSAGE_RENEWALS_ASK and MESSAGE_RENEWALS. */
enum gossip_verdict authentication_answer(struct gossip_node *node, uint32_t peer,
                                          struct reader message, int *ret_error);
enum gossip_verdict authentication_receive(struct gossip_node *node, uint32_t peer,
                                           struct reader message, int *ret_error);

/* Sends a hello or welcome with the secret of entry. message has what is special to its kind. */
int authentication_send_greeting(struct gossip_node *node, const struct keyring_entry *entry,
                                 struct wire_hello *message, const uint8_t *receiver,
                                 const struct gossip_address *address);

#endif
