/*
 * Writes that a fork has taken from a reader. The copy of a put that was replaced has no key, and
 * no reader shows it. A reader that had not read the original before the cut has missed that put.
 */
#ifndef GOSSIP_LOST_WRITES_H
#define GOSSIP_LOST_WRITES_H

#include "gossip/library/reads/reader_steps.h"

/* The events that a reader had read before they were cut off. All zero: none. */
struct read_originals {
    uint8_t (*hashes)[GOSSIP_HASH_SIZE]; /* Sorted. */
    size_t count;
    size_t capacity;
    uint64_t version; /* Changes with the cuts, and with the reader's places behind them. */
};

/* Whether frame is a copy without a key, whose original the reader is not known to have read: 1 or
 * 0. IO, DAMAGED, NOMEM. */
struct frame;
int lost_writes_has(struct gossip_reader *reader, const struct frame *frame);

#endif
