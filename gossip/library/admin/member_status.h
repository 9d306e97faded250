/*
 * The one judgement of a member, which every output turns into its words. It causes no traffic.
 */
#ifndef GOSSIP_MEMBER_STATUS_H
#define GOSSIP_MEMBER_STATUS_H

#include "gossip/membership.h"

/* What people read of a member, in every verb and on the live page: docs/how-to/live.md. JSON and
 * metrics have their own words. */
enum shown_state {
    SHOWN_ALIVE,
    SHOWN_INDIRECT,
    SHOWN_BEHIND,
    SHOWN_THROTTLED,
    SHOWN_STUCK,
    SHOWN_TOO_OLD,
    SHOWN_UNHEARD,
    SHOWN_UNKNOWN,
    SHOWN_SELF, /* From here on it is no peer that takes part. */
    SHOWN_LEFT,
    SHOWN_REMOVED,
    SHOWN_EVICTED,
    SHOWN_ORPHANED,
    SHOWN_REPLACED,
    SHOWN_STATES,
};

/* The state of a peer: as in gossip_peer(), but "indirect" if it is not heard here and
 * other nodes hear it, and "left" once it has left. */
enum reach {
    REACH_UNREACHED,
    REACH_ALIVE,
    REACH_SILENT,
    REACH_INDIRECT,
    REACH_LEFT,
    REACHES,
};

/* What it points to is lent until the node runs. */
struct member_status {
    bool takes_part; /* It is this node, or neither out nor left. Else health is all zero. */
    enum shown_state state;
    enum reach reach;
    struct gossip_member member;
    struct gossip_peer peer; /* All zero for this node. */
    struct gossip_health health;
    uint64_t round_trip_ms; /* UINT64_MAX: it is not known. */
    bool is_out;            /* Evicted, removed or orphaned. */
    bool is_removed;        /* And not evicted as well. */
    bool is_former;         /* As former_is_member(). */
    bool has_stopped;       /* It has said goodbye, and has not been heard since. */
    /* It runs twice: at its usual address, and here, where we do not talk with it. Or NULL. */
    const struct gossip_address *cut_off_at;
    /* Its greetings arrive from here, but our answers do not seem to get there. Or NULL. */
    const struct gossip_address *greets_from;
};

/* index is as for gossip_member_get(). Without such a member, the state is SHOWN_UNKNOWN. */
struct member_status member_status(struct gossip *gossip, size_t index);

/* Whether key is evicted without a loss of events, and its name goes on under another key. No
 * record tells `renew node` from such an eviction after which a new node got the name. */
bool member_is_replaced(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Whether this notice that a peer is silent comes of its goodbye. */
bool member_tells_of_stop(const struct gossip *gossip, const struct gossip_notice *notice);

#endif
