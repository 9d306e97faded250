/*
 * What the tests of golden bytes share: the members of tests/vectors, and a node to talk to.
 */
#ifndef TESTS_GOLDEN_H
#define TESTS_GOLDEN_H

#include "gossip/format/datagram.h"
#include "gossip/node.h"
#include "gossip/state/state.h"
#include "tests/support/vectors.h"

struct members {
    struct gossip_cluster *cluster;
    struct gossip_identity *alice;
    struct gossip_identity *bob;
    struct gossip_identity *dave;
};

/* A node that alice, who is the test, has said hello to with golden bytes, and proven herself to.
 */
struct meeting {
    struct members members;
    struct vectors *hello;
    struct vectors *certificates;
    struct gossip_store *store;
    struct gossip_node *node;
    const struct gossip_identity *identity; /* Of the node. */
    uint8_t key[32];                        /* Of alice and the node. */
    uint64_t counter;
    struct gossip_effects effects; /* Of the last step. */
};

/* Fails the test unless the field has these bytes. */
void check(const struct vectors *vectors, const char *field, const void *data, size_t size);

struct members members_create(void);

void members_destroy(struct members *members);

void meeting_save(struct meeting *meeting);

/* What becomes of a datagram from alice's address. */
enum gossip_verdict meeting_receive(struct meeting *meeting, const uint8_t *data, size_t size);

/* What becomes of a message of alice. */
enum gossip_verdict meeting_tell(struct meeting *meeting, enum message_kind kind,
                                 const uint8_t *message, size_t size);

/* The golden hello, and the token of the welcome that comes for it. */
void meeting_hello(struct meeting *meeting, uint8_t ret_token[GOSSIP_TOKEN_SIZE]);

void meeting_prove(struct meeting *meeting, const uint8_t token[GOSSIP_TOKEN_SIZE]);

/* The node is bob's or dave's, who has written none of the golden events. */
void meeting_start(struct meeting *meeting, bool with_bob);

void meeting_end(struct meeting *meeting);

#endif
