/*
 * For a reader of a prefix that is far behind: finds its unread events in the index of keys, and
 * jumps from one to the next. That costs by the keys under the prefix, and not by the other events.
 */
#ifndef GOSSIP_PREFIX_SEEK_H
#define GOSSIP_PREFIX_SEEK_H

#include "gossip/library/reads/reader_steps.h"

enum prefix_seek_stage {
    SEEK_NONE,
    SEEK_KEYS,
    SEEK_AUTHORS, /* For a watch: the events that may be copies without a key (lost_writes.h). */
    SEEK_DONE,
    SEEK_GIVEN_UP, /* It is cheaper to scan all events up to the horizon. */
};

/* All zero: none. */
struct prefix_seek {
    enum prefix_seek_stage stage;
    uint64_t horizon; /* The node's last delivery when it began. It knows nothing of later ones. */
    uint64_t steps;   /* How many it may still take. */
    uint64_t authors; /* How many have unread events. */
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    struct gossip_dot dot; /* Where to look next. */
    uint64_t *stops;       /* The delivery numbers that the reader must look at. */
    size_t count;
    size_t capacity;
    size_t next;
};

void prefix_seek_clear(struct prefix_seek *seek);

/* Begins a seek if cost, in rows, is high, and goes on with it. Returns SKIPPED_SOME if it must
 * be called again. After SKIPPED_ALL, the caller scans the events up to *until, which this may
 * have lowered. DAMAGED, IO, NOMEM. */
int prefix_seek_skip(struct gossip_reader *reader, const char *prefix, uint64_t cost,
                     uint64_t *until);

#endif
