#include "tests/campaign/times.h"

/* Below 32 ms each millisecond has its own slot. Above, each doubling has 16 slots. */
static size_t slot_of(uint64_t ms)
{
    size_t doublings = 0;
    size_t slot;

    while (ms >> doublings >= 2 * TIMES_PARTS)
        doublings++;
    slot = doublings * TIMES_PARTS + (size_t)(ms >> doublings);
    return slot < TIMES_SLOTS ? slot : TIMES_SLOTS - 1;
}

uint64_t times_slot_ms(size_t slot)
{
    size_t doublings = slot < 2 * TIMES_PARTS ? 0 : slot / TIMES_PARTS - 1;

    return (uint64_t)(slot - doublings * TIMES_PARTS) << doublings;
}

void times_add(struct times *times, uint64_t ms)
{
    times->counts[slot_of(ms)]++;
    if (ms > times->longest_ms)
        times->longest_ms = ms;
}

void times_sum(struct times *sum, const struct times *other)
{
    for (size_t i = 0; i < TIMES_SLOTS; i++)
        sum->counts[i] += other->counts[i];
    if (other->longest_ms > sum->longest_ms)
        sum->longest_ms = other->longest_ms;
}

uint64_t times_count(const struct times *times)
{
    uint64_t count = 0;

    for (size_t i = 0; i < TIMES_SLOTS; i++)
        count += times->counts[i];
    return count;
}

uint64_t times_slot_most(const struct times *times, size_t slot)
{
    uint64_t most = slot + 1 < TIMES_SLOTS ? times_slot_ms(slot + 1) - 1 : times->longest_ms;

    return most < times->longest_ms ? most : times->longest_ms;
}

uint64_t times_within(const struct times *times, unsigned per_thousand)
{
    uint64_t wanted = (times_count(times) * per_thousand + 999) / 1000;
    uint64_t seen = 0;

    for (size_t i = 0; i < TIMES_SLOTS && wanted > 0; i++) {
        seen += times->counts[i];
        if (seen >= wanted)
            return times_slot_most(times, i);
    }
    return 0;
}
