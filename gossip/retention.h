/*
 * Pruning: removing old events that all members have. Values stay. docs/retention.md.
 *
 * The events that a node has removed are below its floor. A node that needs them takes that floor,
 * with its values, instead; gossip_run() does this by itself. Set the size of each struct first.
 */
#ifndef GOSSIP_RETENTION_H
#define GOSSIP_RETENTION_H

#include "gossip/gossip.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Which events stay. An event goes only if no rule keeps it. 0: there is no such rule. */
struct gossip_retention {
    size_t size;          /* sizeof(struct gossip_retention) */
    uint64_t keep_ms;     /* Events younger than this stay. */
    uint64_t keep_bytes;  /* The newest events stay that take about this much room. */
    uint64_t keep_events; /* The newest so many stay. */
    uint64_t keep_from;   /* Events from this delivery number on stay, for a reader of your own. */
    bool prunes_unread;   /* Else the events stay that gossip_event_pop() has not passed. */
};

/* Why the oldest event that is left stays. All later ones stay with it. */
enum gossip_kept {
    GOSSIP_KEPT_NOTHING,   /* No event is left. */
    GOSSIP_KEPT_FOR_NOW,   /* This call has done enough. Run the node, and call again. */
    GOSSIP_KEPT_RETAINED,  /* keep_ms, keep_bytes or keep_events. */
    GOSSIP_KEPT_UNREAD,    /* keep_from, or gossip_event_pop(). */
    GOSSIP_KEPT_MEMBER,    /* A member holds it back: see gossip_member.hold. */
    GOSSIP_KEPT_ONLY_COPY, /* No other member is known to have it. */
    GOSSIP_KEPT_BUSY,      /* The node starts, or gives or takes a floor. Try again later. */
    GOSSIP_KEPT_UNSEALED,  /* The seal that would prove it to others has not arrived. */
};

/* What one call of gossip_prune() has done. */
struct gossip_pruned {
    size_t size;     /* sizeof(struct gossip_pruned) */
    uint64_t events; /* How many have gone below the floor. */
    uint64_t bytes;  /* About the room that they took. */
    enum gossip_kept kept;
    size_t member; /* For GOSSIP_KEPT_MEMBER: the number of one such member. */
};

/* Removes some of the oldest events, in one commit of a few milliseconds. The first call makes the
 * node ask its members what they have, so it may remove nothing. The file does not get smaller:
 * later events use the room. INVALID (a size; or the store's table has no commit), OBSERVER, FULL,
 * NOMEM; IO and DAMAGED stop the node, as in gossip_run(). */
int gossip_prune(struct gossip *gossip, const struct gossip_retention *retention,
                 struct gossip_pruned *ret_pruned);

/* Whether this node lacks events that a peer has pruned. */
enum gossip_gap {
    GOSSIP_GAP_NONE,
    GOSSIP_GAP_WAITING, /* It waits whether another peer brings them, or to try again. */
    GOSSIP_GAP_TAKING,  /* It takes the peer's floor. */
    GOSSIP_GAP_IGNORED, /* It is not new, set back or long away, so the peer had to keep them. */
    GOSSIP_GAP_FORKED,  /* It holds other events under the same dots, and cannot take the floor. */
    GOSSIP_GAP_UNABLE,  /* Its store cannot take a floor. */
};

/* This node's floor. gossip_author() shows each author's part of it. */
struct gossip_floor {
    size_t size;     /* sizeof(struct gossip_floor) */
    uint64_t events; /* Events below it. */
    uint64_t kept;   /* Of those, how many stay: values, and copies written after forks. */
    uint64_t taken;  /* How often this store has taken a floor. */
    enum gossip_gap gap;
    size_t member; /* If there is a gap: the number of that peer. */
};

/* Shows the floor. INVALID (size), and the error that has stopped the node. */
int gossip_floor(const struct gossip *gossip, struct gossip_floor *ret_floor);

#ifdef __cplusplus
}
#endif

#endif
