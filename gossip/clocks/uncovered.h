/*
 * Walks the entries of a clock that another does not cover, from the newest author back. Clocks
 * mostly differ there, and are equal in long stretches of former authors.
 */
#ifndef GOSSIP_UNCOVERED_H
#define GOSSIP_UNCOVERED_H

#include <string.h>

#include "gossip/vclock.h"

/* *index begins as other->count, and *rest as clock->count. Lowers *index to the next entry of
 * other that is above clock; false: there is none. */
static inline bool uncovered_next(const struct gossip_vclock *clock,
                                  const struct gossip_vclock *other, size_t *rest, size_t *index)
{
    constexpr int BLOCK = 64;

    for (size_t i = *rest, j = *index; j > 0;) {
        if (j % BLOCK == 0 && i >= BLOCK &&
            memcmp(clock->counters + i - BLOCK, other->counters + j - BLOCK,
                   BLOCK * sizeof(*clock->counters)) == 0 &&
            memcmp(clock->authors + i - BLOCK, other->authors + j - BLOCK,
                   BLOCK * sizeof(*clock->authors)) == 0) {
            i -= BLOCK;
            j -= BLOCK;
            continue;
        }
        for (j--; i > 0 && clock->authors[i - 1] > other->authors[j];)
            i--;
        if (i == 0 || clock->authors[i - 1] < other->authors[j] ||
            clock->counters[--i] < other->counters[j]) {
            *rest = i;
            *index = j;
            return true;
        }
    }
    return false;
}

#endif
