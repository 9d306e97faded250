/*
 * splitmix64 (Steele, Lea, Flood: Fast Splittable Pseudorandom Number Generators, 2014): random
 * numbers for simulations, where one seed decides everything. Never use it for secrets. A node's
 * own randomness is gossip/base/random.h.
 *
 * Draw only once in a statement: compilers evaluate arguments in different orders.
 */
#ifndef GOSSIP_SPLITMIX_H
#define GOSSIP_SPLITMIX_H

#include <stdint.h>

struct splitmix {
    uint64_t state; /* Starts as the seed. */
};

static inline uint64_t splitmix_next(struct splitmix *lots)
{
    uint64_t z = lots->state += UINT64_C(0x9e3779b97f4a7c15);

    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return z ^ z >> 31;
}

/* 0 to bound - 1; bound is not 0. For a small bound the bias is too small to notice. */
static inline uint64_t splitmix_below(struct splitmix *lots, uint64_t bound)
{
    return splitmix_next(lots) % bound;
}

/* low to high, both included. */
static inline uint64_t splitmix_between(struct splitmix *lots, uint64_t low, uint64_t high)
{
    return low + splitmix_below(lots, high - low + 1);
}

constexpr int SPLITMIX_CERTAIN = 1000000;

/* Whether something with this chance, in millionths, happens. If it is certain or impossible,
 * nothing is drawn. So the rest of a run stays the same when a fault is switched off. */
static inline bool splitmix_happens(struct splitmix *lots, uint32_t chance_ppm)
{
    if (chance_ppm == 0)
        return false;
    return chance_ppm >= SPLITMIX_CERTAIN || splitmix_below(lots, SPLITMIX_CERTAIN) < chance_ppm;
}

/* Makes a separate generator for one part of a simulation. */
static inline struct splitmix splitmix_split(struct splitmix *lots)
{
    uint64_t seed = splitmix_next(lots);

    return (struct splitmix){seed};
}

#endif
