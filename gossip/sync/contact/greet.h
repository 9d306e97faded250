/*
 * Hellos and welcomes: how nodes find each other, and prove who is at an address.
 */
#ifndef GOSSIP_GREET_H
#define GOSSIP_GREET_H

#include "gossip/state/state.h"

enum gossip_verdict greet_receive(struct gossip_node *node, enum datagram_kind kind,
                                  const struct gossip_datagram *datagram, int *ret_error);

/* The boot and address of a peer are proven. Box counters up to counter count as seen. */
int greet_proven(struct gossip_node *node, uint32_t peer, const struct gossip_address *address,
                 uint64_t boot_id, uint64_t counter);

/* Answers the hello of a process with our own key. NOMEM. */
int greet_answer_clone(struct gossip_node *node, const struct gossip_address *address,
                       const struct wire_hello *hello, uint64_t claim);

/* Sends the hello of a challenge, with the secret of entry. NOMEM. */
int greet_challenge(struct gossip_node *node, const struct keyring_entry *entry,
                    const struct challenge *challenge);

/* A box of a boot of peer that seems to have ended has come from address. NOMEM. */
int greet_past_boot(struct gossip_node *node, struct peer *peer,
                    const struct gossip_address *address, uint64_t boot_id);

/* A box of a peer opens, but its boot or address is not proven yet. Sends our hello to the
 * address. */
int greet_unproven(struct gossip_node *node, uint32_t peer, const struct gossip_address *address);
bool greet_token_fits(struct gossip_node *node, uint32_t peer, const struct gossip_address *address,
                      uint64_t boot_id, const uint8_t *token);

/* The advertised address has become known after the start. Tells the peers. */
void greet_advertise(struct gossip_node *node);

void greet_start(struct gossip_node *node);

void greet_check(const struct gossip_node *node, const struct sample *sample);

#endif
