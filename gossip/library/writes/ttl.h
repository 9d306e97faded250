/*
 * Values that expire. A node that has held a value for its ttl writes a delete of it.
 *
 * Time is the node's own running time. The table has it, and an entry for each value: when to look
 * at it next. They are saved now and then, apart from the events. Losing them only delays.
 */
#ifndef GOSSIP_TTL_H
#define GOSSIP_TTL_H

#include "gossip/values/kept.h"

constexpr int TTL_KEY_SIZE = 8 + 4 + 8; /* An entry's key is a running time, an author and a seq. */

/* All zero at the start. */
struct ttl {
    bool is_loaded;
    uint64_t zero_ms; /* The monotonic time at the running time 0; it may have wrapped around. */

    /* The next three fields are saved, with the running time. */
    uint64_t scanned;  /* The events up to this delivery number have their entries. */
    uint64_t revision; /* All values that existed at this values_revision() have their entries. */
    bool is_used;      /* The node has had a value that expires. */

    /* A search for values that came without their event, or that a cut has brought back. */
    struct {
        bool is_open;
        uint64_t after; /* The search has done the events up to this delivery. */
        uint64_t end;   /* Where it stops reading events, and goes on with the kept values. */
        struct place place;
    } search;

    bool has_found; /* A value with a ttl was found in this run. */
    struct table_changes changes;
    bool is_unsaved; /* A search has ended, and that is not saved yet. */
    /* The key of the last saved entry that we have handled. changes holds the removals up to it. */
    uint8_t done[TTL_KEY_SIZE];
    uint64_t saved_due;   /* When the next saved entry after done is due; UINT64_MAX: none. */
    uint64_t unsaved_due; /* When the first entry in changes is due. */
    /* The running time for which we last planned a delete of another node's value. */
    uint64_t slot;
    size_t asked;     /* Deletes that we have requested, and whose results have not come. */
    uint64_t save_ms; /* When to save next. From here on, times are by the monotonic clock. */
    uint64_t save_every_ms;
    uint64_t saved_scanned; /* scanned at the last save. While both are equal, the node is idle. */
    uint64_t idle_ms; /* An idle node delays its save by this much, a fraction of the next ttl. */
    uint64_t idle_max_ms; /* A limit on that delay. It starts small after a restart, and doubles. */
    bool is_broken;       /* The store is damaged. */
    uint64_t pause_ms;    /* Write and save nothing before then. */
    uint64_t deadline_ms;
};

void ttl_clear(struct ttl *ttl);

/* Does a few milliseconds of work. Call it after the batches of a run. IO, NOMEM. */
int ttl_work(struct gossip *gossip);

/* When there is more; UINT64_MAX: not without a new event. */
uint64_t ttl_deadline_ms(const struct gossip *gossip);

/* Takes the result of queue_expire(). */
void ttl_note_result(struct gossip *gossip, const struct publish_terms *terms, int error);

#endif
