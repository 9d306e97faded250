/*
 * A real node for the datagram fuzzer to talk to. It has values and a floor, so it says what is
 * too hard to find by mutation. The fuzzer carries its datagrams, and may alter them.
 */
#ifndef TESTS_FUZZ_PARTNER_H
#define TESTS_FUZZ_PARTNER_H

#include "gossip/format/identity.h"
#include "gossip/gossip.h"

enum partner_deed {
    PARTNER_PUTS,
    PARTNER_WRITES_MUCH,
    PARTNER_PRUNES,
    PARTNER_EVICTS,
    PARTNER_REMOVES,
    PARTNER_RENEWS,
    PARTNER_LEAVES,
    PARTNER_DEEDS,
};

struct partner_options {
    const struct gossip_crypto *crypto;
    const struct gossip_cluster *cluster;
    const struct gossip_identity *identity;
    const uint8_t *victim; /* The key that it evicts or removes. */
    struct gossip_address other;
    const uint64_t *now_ms;
};

struct partner;

/* Everything in options is lent. */
struct partner *partner_create(const struct partner_options *options);
void partner_destroy(struct partner *partner);

void partner_do(struct partner *partner, enum partner_deed deed);

/* Gives it a datagram. If too many wait, it is lost. */
void partner_give(struct partner *partner, const struct gossip_datagram *datagram);

/* Lets it run; and takes the next datagram that it has sent. Returns its size, or 0. */
void partner_run(struct partner *partner);
size_t partner_take(struct partner *partner, uint8_t ret_data[GOSSIP_DATAGRAM_MAX]);

#endif
