/*
 * libsodium with a memory: whether a key or a signature is valid, and which key two nodes share, is
 * computed only once. In a virtual world every node verifies the same events. A signature made here
 * with a sound key is known to be valid.
 *
 * The memory belongs to the process, is for one thread, and is bounded: new answers replace old
 * ones. Forget them between runs whose speed is compared.
 */
#ifndef GOSSIP_LAB_REMEMBERING_H
#define GOSSIP_LAB_REMEMBERING_H

#include "gossip/base/crypto.h"

const struct gossip_crypto *remembering_crypto(void); /* Never NULL. */
void remembering_crypto_forget(void);

#endif
