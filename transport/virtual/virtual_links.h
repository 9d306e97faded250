/*
 * The links of a virtual network: what each link does, and its state. Most links do the same as the
 * default and have no state; these take no memory.
 */
#ifndef GOSSIP_TRANSPORT_VIRTUAL_LINKS_H
#define GOSSIP_TRANSPORT_VIRTUAL_LINKS_H

#include "transport/virtual/virtual.h"

struct link {
    uint64_t ends; /* The numbers of both hosts. */
    struct virtual_link does;
    bool is_set;         /* It has settings of its own; else does is a copy of the default. */
    uint64_t generation; /* Of the copied default. If that has changed, it is copied again. */
    uint64_t set_ms;     /* Flaps are counted from this time. */
    uint64_t burst_end_ms;
    uint64_t backlog;    /* Thousandths of bytes that had not left at backlog_ms. In this unit, a
                            millisecond's share of the bandwidth is a whole number. */
    uint64_t backlog_ms; /* When backlog was computed. */
};

/* All zero at first: then all links are perfect. */
struct links {
    struct link fallback; /* The default. */
    struct link *links;   /* Never removed: at most one for each direction of a pair. */
    size_t count;
    size_t capacity;
    uint32_t *slots; /* A hash table of indexes into links, plus 1; 0 is free. At most half full. */
    size_t slot_count;
};

void links_clear(struct links *links);

void links_set_default(struct links *links, const struct virtual_link *does, uint64_t now_ms);

/* does NULL: as the default. Returns false, and changes nothing, when there is no memory. */
bool links_set(struct links *links, unsigned from, unsigned to, const struct virtual_link *does,
               uint64_t now_ms);

const struct virtual_link *links_get(const struct links *links, unsigned from, unsigned to);

/* Returns the link for a datagram. The caller may change its state, if the link does anything that
 * needs state. Lent until the next call. NULL when there is no memory. */
struct link *links_use(struct links *links, unsigned from, unsigned to);

#endif
