/*
 * Acks: which of the last boxes of a peer have arrived. An ack says nothing of what is saved.
 */
#ifndef GOSSIP_ACK_H
#define GOSSIP_ACK_H

#include "gossip/base/bytes.h"
#include "gossip/limits.h"

constexpr int ACK_BITS_LEAST = 128;
constexpr int ACK_BITS_MOST = GOSSIP_REPLAY_WINDOW;
constexpr int ACK_SIZE_MAX = 1 + 8 + 8 + ACK_BITS_MOST / 8;
/* A node sends an ack at the end of a batch once this many bytes are unacknowledged. */
constexpr int ACK_BYTES = 2000;
/* During a long answer it leaves this pause between them. At 16 Mbit/s they then need little
 * more than an uplink of 128 kbit/s. */
constexpr int ACK_PAUSE_MS = 12;
/* The time of a save is told in this unit, so a quick disk has 0. */
constexpr int ACK_SAVE_UNIT_MS = 32;
constexpr int ACK_SAVE_MOST_MS = 63 * ACK_SAVE_UNIT_MS;

struct ack {
    bool asks;         /* The sender wants an ack in return. */
    uint64_t save_ms;  /* How long the sender's saves take, which hold back all that it sends. */
    uint64_t request;  /* The id of the pull whose answer the sender waits for; 0: none. */
    uint64_t greatest; /* The greatest counter that has arrived. */
    size_t size;       /* How many bytes of bits are in use. */
    uint8_t bits[ACK_BITS_MOST / 8];
};

size_t ack_write(const struct ack *ack, uint8_t ret_message[ACK_SIZE_MAX]); /* Returns its size. */
bool ack_read(struct reader message, struct ack *ret_ack);

/* Whether the ack tells of the box with this counter at all, and whether that box has arrived. */
bool ack_covers(const struct ack *ack, uint64_t counter);
bool ack_has(const struct ack *ack, uint64_t counter);

/* Notes that a box has arrived. The ack must cover it. */
void ack_add(struct ack *ack, uint64_t counter);

#endif
