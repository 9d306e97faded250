/*
 * A histogram of durations, exact to a sixteenth. The histograms of many runs can be added.
 */
#ifndef GOSSIP_LAB_TIMES_H
#define GOSSIP_LAB_TIMES_H

#include <stddef.h>
#include <stdint.h>

/* 16 slots for each doubling up to 2^24 ms (4.7 hours); the last slot has all that is longer. */
constexpr int TIMES_PARTS = 16;
constexpr int TIMES_SLOTS = 21 * TIMES_PARTS;

struct times {
    uint64_t counts[TIMES_SLOTS];
    uint64_t longest_ms; /* The exact value. */
};

void times_add(struct times *times, uint64_t ms);
void times_sum(struct times *sum, const struct times *other);
uint64_t times_count(const struct times *times);

/* The shortest and the longest time of a slot; and the time within which per_thousand of a thousand
 * were done: 500 is the median. The last two never exceed longest_ms. Without any times, they are
 * 0. */
uint64_t times_slot_ms(size_t slot);
uint64_t times_slot_most(const struct times *times, size_t slot);
uint64_t times_within(const struct times *times, unsigned per_thousand);

#endif
