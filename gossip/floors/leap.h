/*
 * Raises the floor over many events at once, if most of them are puts that replace each other.
 *
 * After each commit, the kept events must be the values as of the floor. So slices (raise.h) have
 * to keep each put, although a later slice removes it again. A leap leaves the floor where it is,
 * and gathers the values as of its target on the spare side of the table, in many small commits.
 * The last commit raises the floor and switches sides, and floor_sweep() removes the rest. A leap
 * that is interrupted has changed nothing, and is swept away too.
 *
 * Errors as in floor_store.h.
 */
#ifndef GOSSIP_LEAP_H
#define GOSSIP_LEAP_H

#include "gossip/floors/floor_store.h"

enum leap_stage {
    LEAP_PLANNING,  /* prune.c adds the events that may go. */
    LEAP_COPYING,   /* The kept events that stay are copied to the spare side. */
    LEAP_GATHERING, /* The puts that are values at the target follow. */
    LEAP_READY,
};

enum { LEAP_KEY_BITS = 1 << 19 };

struct leap {
    enum leap_stage stage;
    struct floor_marks marks; /* These three are as at its beginning, and must stay so. */
    uint64_t sweeps;
    uint64_t cuts;
    uint64_t keep_ms; /* The rule of age that its events have passed. */
    uint64_t idle_ms; /* If no slice comes until then, its leftovers may be swept. */

    struct gossip_vclock target; /* The new floor. */
    size_t authors;              /* How many floors rise. */
    uint64_t last;               /* The delivery number of its last event. */
    uint64_t events;
    uint64_t bytes;
    uint64_t puts;
    uint64_t values; /* About how many of the puts stay: the bits that are set in keys. */
    uint8_t keys[LEAP_KEY_BITS / 8];

    struct place copied; /* The last kept event that was looked at. */
    uint64_t copied_bytes;
    uint64_t gathered; /* The delivery number of the last event that was looked at. */
    uint64_t kept;     /* These two are the marks of the spare side. */
    uint64_t sum;
};

/* Makes node->floor.leap. The store must have a floor, and nothing to sweep. */
int leap_begin(struct gossip_node *node, uint64_t keep_ms);

/* Ends the leap, if there is one. Slices then prune its events, before another leap may begin. */
void leap_end(struct gossip_node *node);

/* Whether the leap can go on, because nothing else has changed the floor or the cuts. Call it
 * before each slice. */
bool leap_go_on(struct gossip_node *node, uint64_t keep_ms);

/* Whether a leap is using the spare side. A sweep would end it. */
bool leap_is_running(const struct gossip_node *node);

/* Adds the next event, which takes so much room. Returns 1, or 0 if the leap must end before it. */
int leap_add(struct gossip_node *node, const struct gossip_event_record *event,
             const struct frame *frame, uint64_t room);

/* Ends the planning. Returns whether the leap writes less than slices of so many values would. */
bool leap_close(struct leap *leap, size_t values_max);

/* Each of these saves a slice in its stage. events are the next ones after leap->gathered.
 * key_index_prepare() must have succeeded. NOT_FOUND: leave these events to slices. */
int leap_copy(struct gossip_node *node, size_t values_max);
int leap_gather(struct gossip_node *node, const struct batch *events, size_t values_max);
int leap_land(struct gossip_node *node, bool is_forced);

#endif
