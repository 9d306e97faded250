/*
 * The programs of the datagram fuzzer, and what they have reached.
 */
#ifndef TESTS_FUZZ_DATAGRAM_H
#define TESTS_FUZZ_DATAGRAM_H

#include "gossip/format/datagram.h"
#include "gossip/format/page.h"
#include "gossip/format/proof.h"

/* The bytes that follow each are in parentheses. */
enum operation {
    DATAGRAM, /* As it is: from (1), size (2), bytes. */
    PASS,     /* Time: 16 ms (1) times. */
    JOIN,     /* A member (1) says hello and sends the token back; as a new boot if bit 1 is set. */
    MESSAGE,  /* In a box of a member (1): size (2), kind and bytes. A digest is signed. */
    EVENTS,   /* A member's (1) next events, sealed: how (1), count (1), then each event. */
    CLAIM,    /* A digest of a member (1): step (1), author (1), have (8). */
    PULL,    /* By a member (1): author (1), first (1), last (1), gaps (1), each offset and size. */
    PUBLISH, /* Size (1). */
    RESTART,
    FULL,   /* The disk is, or is not any more (1). */
    TALK,   /* With the partner: rounds (1), each of 16 ms (1) times. */
    DEED,   /* Of the partner (1). */
    ALTER,  /* A later box of the partner: kind (1), how many pass first (1), and a change. */
    RECORD, /* From a member (1): type (1), signer (1), subject (1), and a change; then signed. */
    BEACON, /* Of a member (1), or of the node itself: from (1), nonce (1), and a change. */
    OPERATIONS,
};

/* A change is: offset (2), bits to flip there (1), and bytes to cut off the end (1). */

constexpr int RECORD_TYPES = GOSSIP_SIGNED_RENEWAL + 1;

/* What the node has read without finding it forged or malformed, over all programs so far. */
struct reached {
    bool messages[MESSAGE_KINDS];
    bool records[RECORD_TYPES];
    bool pages[QUERY_LIST_HASH + 1]; /* Answers, by their query. */
    bool has_taken_floor;
    bool has_answered_beacon;
};
extern struct reached fuzz_datagram_reached;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#endif
