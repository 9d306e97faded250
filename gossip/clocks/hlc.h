/*
 * Hybrid logical clocks: Kulkarni, Demirbas, Madappa, Avva, Leone, "Logical Physical Clocks", 2014.
 * A stamp is 48 bits of milliseconds since 1970 and 16 bits of counter; stamps compare as numbers.
 */
#ifndef GOSSIP_HLC_H
#define GOSSIP_HLC_H

#include <stdint.h>

static inline uint64_t hlc_make(uint64_t wall_ms, uint16_t counter)
{
    return wall_ms << 16 | counter;
}

static inline uint64_t hlc_ms(uint64_t stamp)
{
    return stamp >> 16;
}

/* Returns the stamp of a new event: later than *clock, and not before wall_ms. Sets *clock to it.
 * When the counter is full, the stamp takes the next millisecond early. A wall clock of more than
 * 47 bits counts as the last millisecond of 47 bits. At the last stamp, 2^63 - 1, the clock stands
 * still. */
uint64_t hlc_tick(uint64_t *clock, uint64_t wall_ms);

/* Moves *clock when an event with this stamp is received, past *clock and past stamp: clock
 * (100,5), wall 90 and stamp (99,7) give (100,6). The clock follows a stamp no further than
 * GOSSIP_HLC_AHEAD_MS after wall_ms. Returns whether the stamp was further ahead than that. *clock
 * never goes back, nor beyond its last stamp. */
bool hlc_merge(uint64_t *clock, uint64_t stamp, uint64_t wall_ms);

#endif
