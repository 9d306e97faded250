/*
 * The one judgement of this node, for status, the warnings and the metrics. It causes no traffic.
 * Its cost grows with the members and authors, so it is not for each turn of a loop.
 */
#ifndef GOSSIP_NODE_STATUS_H
#define GOSSIP_NODE_STATUS_H

#include "gossip/gossip.h"
#include "gossip/state/activity.h"

constexpr int STATUS_CALLERS_MAX = 4;

/* Names are lent until the node runs, and NULL if there is no such member. */
struct node_status {
    bool is_removed;    /* It knows that it was removed, and of no eviction of its key. */
    bool is_restorable; /* It expects to be restored. */
    bool lacks_twin;
    size_t own_epochs;
    size_t hidden_writes; /* As reissue_count_awaiting_member(). */
    /* It refuses writes, because its files are removed and it hears no member. */
    bool keeps_no_writes;
    bool has_refused_unkept; /* It has refused one for that reason. */

    size_t members;   /* That take part and do not expire, with this node. */
    size_t unheard;   /* Of those, the ones that no node hears and that have not said goodbye. */
    bool is_minority; /* They are the majority, so this node may be the one that is cut off. */
    bool hears_most;  /* As member_expiry_hears_most(). */
    size_t excess_members; /* By so many they outnumber the addresses that a node can greet. */
    uint64_t left_out;     /* How often the node has had no place for the address of a member. */

    bool outruns_budget;   /* It has written faster than peers with its budgets take events. */
    bool outruns_epochs;   /* Its epochs are the reason. */
    const char *outrun;    /* A peer that does not prune, and whose budget this node outruns. */
    const char *held_back; /* A member whose events our budget is holding back. */
    const char
        *overrun; /* One whose events we take far beyond it, because others depend on them. */
    enum push_limit push_limit; /* Why it has lately pushed its events to only some peers. */

    uint64_t transfer_values; /* How much has arrived of the floor that it is taking. */
    uint64_t transfer_bytes;

    /* The first addresses from which another cluster keeps calling. */
    struct gossip_address callers[STATUS_CALLERS_MAX];
    size_t caller_count;

    struct status_clocks { /* As struct skew_verdict. */
        size_t agreeing;
        size_t differing;
        size_t outvoting;
        size_t peer;
        int64_t ahead_ms;
    } clocks;
};

struct node_status node_status(struct gossip *gossip);

/* One of its fields, for each turn. */
enum push_limit host_push_limit(const struct gossip *gossip);

#endif
