/*
 * Stand-in cryptography for virtual worlds, behind the table of gossip/base/crypto.h.
 *
 * It keeps every promise that honest nodes need: altered bytes do not verify, a box opens only for
 * its two nodes, and different bytes have different hashes. It does not stop an attacker: a public
 * key is enough to sign and to open boxes. It costs a hundredth of the real one.
 */
#ifndef GOSSIP_LAB_STANDIN_H
#define GOSSIP_LAB_STANDIN_H

#include "gossip/base/crypto.h"

/* All functions are keyed hashes, with the same results on every machine and compiler. Keys look
 * like libsodium's: the secret key is the seed and the public key. The last bit of a public key is
 * 0. Bytes with that bit set are no key, nor are 32 bytes that are all 0 after the first. Never
 * NULL. */
const struct gossip_crypto *standin_crypto(void);

#endif
