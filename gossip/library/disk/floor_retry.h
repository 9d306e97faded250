/*
 * When a node tries again to take a floor that did not fit. Each attempt fetches as much as fits,
 * and makes the node prune more. So the first attempts follow each other at once, and then the
 * pauses grow.
 */
#ifndef GOSSIP_FLOOR_RETRY_H
#define GOSSIP_FLOOR_RETRY_H

#include <stdint.h>

/* After so many failures, pruning more has stopped helping. */
constexpr int FLOOR_RETRY_AT_ONCE = 5;
constexpr int FLOOR_RETRY_PAUSE_MAX_MS = 60 * 60000;

/* All zero: no floor has failed. */
struct floor_retry {
    uint64_t failures; /* Attempts in a row that had no room. */
    uint64_t due_ms;   /* The next attempt waits until then. */
    uint64_t pause_ms; /* The length of that pause. */
    bool awaits_disk;  /* The disk is full even without the leftovers of the last attempt. */
    uint64_t used;     /* The room in use during that pause; 0: it is yet to be measured. */
};

/* A save has found no room. is_floor: it was that of a floor. hit_limit: store_max was the reason,
 * not the disk. */
void floor_retry_note_full(struct floor_retry *retry, bool is_floor, bool hit_limit,
                           uint64_t now_ms);

/* A floor is saved. */
void floor_retry_note_taken(struct floor_retry *retry);

/* Ends the pause, because there is more room. */
void floor_retry_hurry(struct floor_retry *retry);

/* Ends the pause once the store has shrunk. Call this and the next function only when the leftovers
 * of the failed attempt are gone, since sweeping them makes no new room. */
void floor_retry_watch_store(struct floor_retry *retry, uint64_t used, uint64_t now_ms);

/* If the disk stays full, the store notices new room by itself, and the next attempt waits for
 * that. Call this when the store has just looked. */
void floor_retry_watch_disk(struct floor_retry *retry, bool is_full, bool is_jammed,
                            uint64_t now_ms);

#endif
