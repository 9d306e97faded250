/*
 * The lesser and the greater of two numbers, and their difference.
 */
#ifndef GOSSIP_LEAST_H
#define GOSSIP_LEAST_H

#include <stdint.h>

static inline uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t most(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* 0 if part is the greater one. */
static inline uint64_t less(uint64_t from, uint64_t part)
{
    return from > part ? from - part : 0;
}

#endif
