/*
 * Values that expire. A node that has held a value for its ttl writes a delete of it.
 *
 * Time is the node's own running time. The table has it, and an entry for each value: when to look
 * at it next. They are saved now and then, apart from the events. Losing them only delays.
 */
#ifndef GOSSIP_TTL_H
#define GOSSIP_TTL_H

#include "gossip/values/kept.h"

enum { TTL_KEY_SIZE = 8 + 4 + 8 }; /* A running time, an author and a seq. */

/* All zero at the start. */
struct ttl {
    bool is_loaded;
    uint64_t zero_ms; /* The monotonic time at the running time 0; it may have wrapped around. */

    /* Saved, with the running time. */
    uint64_t scanned;  /* The events up to this delivery number have their entries. */
    uint64_t revision; /* So have all values as of this values_revision(). */
    bool is_used;      /* The node has had a value that expires. */

    /* A search for values that came without their event, or that a cut has brought back. */
    struct {
        bool is_open;
        uint64_t after; /* The events up to here are done, */
        uint64_t end;   /* and those past this are new. Then the kept ones follow. */
        struct place place;
    } search;

    bool has_found; /* In this run. */
    struct table_changes changes;
    bool is_unsaved;            /* A search has ended. */
    uint8_t done[TTL_KEY_SIZE]; /* The saved entries up to this one are in changes, as removed. */
    uint64_t saved_due;         /* The earliest other saved entry; UINT64_MAX: none. */
    uint64_t unsaved_due;       /* The earliest one in changes. */
    uint64_t slot;              /* The time of the last delete of another node's value. */
    size_t asked;               /* Deletes without a result. */
    uint64_t save_ms;           /* These are monotonic. */
    uint64_t save_every_ms;
    uint64_t saved_scanned; /* While scanned is still this, the node is idle, */
    uint64_t idle_ms;       /* and saves so much later: a share of the next ttl, */
    uint64_t idle_max_ms;   /* but no more than this, which doubles after a restart. */
    bool is_broken;         /* The store is damaged. */
    uint64_t pause_ms;      /* Write and save nothing before then. */
    uint64_t deadline_ms;
};

void ttl_clear(struct ttl *ttl);

/* Does a few milliseconds of work. Call it after the batches of a run. IO, NOMEM. */
int ttl_work(struct gossip *gossip);

/* When there is more; UINT64_MAX: not without a new event. */
uint64_t ttl_deadline_ms(const struct gossip *gossip);

/* Takes the result of publication_expire(). */
void ttl_note_result(struct gossip *gossip, const struct publish_terms *terms, int error);

#endif
