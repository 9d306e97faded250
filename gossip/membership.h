/*
 * Members: who takes part, which events each one has, and leaving. docs/how-to/members.md.
 *
 * A node knows what members have told it since it and they last started. Of members that it does
 * not hear, it knows what its neighbours report.
 */
#ifndef GOSSIP_MEMBERSHIP_H
#define GOSSIP_MEMBERSHIP_H

#include "gossip/gossip.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Whether a member still takes part. */
enum gossip_member_state {
    GOSSIP_MEMBER_ACTIVE,
    GOSSIP_MEMBER_LEFT,
    /* It was put out, or the member that admitted it was: see gossip_standing(). */
    GOSSIP_MEMBER_EVICTED,
};

/* Why a member keeps this node from pruning. */
enum gossip_hold {
    GOSSIP_HOLD_NONE,    /* It has all events, is absent, or no longer takes part. */
    GOSSIP_HOLD_LACKS,   /* The events that it has not confirmed stay. */
    GOSSIP_HOLD_UNKNOWN, /* All events stay: it has not told what it has. */
    GOSSIP_HOLD_OLD,     /* All events stay: its version or its store cannot take a floor. */
};

/* A version as one number. Later versions have greater ones. */
#define GOSSIP_VERSION_NUMBER(major, minor, patch) ((major) << 16 | (minor) << 8 | (patch))

/* What is known of a member. Set size before the call. */
struct gossip_member {
    size_t size; /* sizeof(struct gossip_member) */
    uint8_t key[GOSSIP_KEY_SIZE];
    const char *name; /* Lent until gossip_run(). */
    enum gossip_member_state state;
    enum gossip_hold hold;
    bool is_self;
    bool is_absent; /* Not heard for gossip_options.absent_ms: nothing is kept for it. */
    const struct gossip_vclock
        *has; /* Lent likewise: the events that it has confirmed as saved. NULL: it has not told. */
    uint64_t lacks;    /* How many of the events delivered here it has not confirmed. */
    uint64_t away_ms;  /* For how long this node has run without word of it, across restarts. */
    uint64_t version;  /* Its GOSSIP_VERSION_NUMBER(); 0: it has not told. A member tells when it is
                          asked: see GOSSIP_ASK_VERSIONS and gossip_members_ask(). */
    bool is_overtaken; /* gossip_options.store_max has pruned events that it has not confirmed. */
    bool is_indirect;  /* This node does not hear it, and others do. */
    bool is_reported;  /* has, hold and version are partly a neighbour's word. */
    uint64_t expiry_ms; /* It is removed after so long a silence; 0: never. */
    /* It takes part, and is not known to have every eviction, removal and renewal that this node
     * has. Until it has, a revoked key can act through it. */
    bool lacks_revocation;
    const uint8_t *issuer; /* Lent: the key of the member that admitted it. NULL: the cluster's. */
    unsigned rights;       /* What all its certificates give together; also after it is out. */
    const char
        *writes; /* Lent: "none", or the prefix to which it is limited. NULL: it has no limit. */
    bool has_overstepped; /* Since its start, this node has refused an event beyond that limit. */
};

/* Add this to the rights in gossip_identity_create() for a member that goes by itself: after so
 * many seconds of silence, up to 16,777,215, it holds nothing back, and a node with the right to
 * remove or evict removes it. */
#define GOSSIP_EXPIRE_AFTER(seconds) ((unsigned)(seconds) << 8)

/* Add this too, and the member is removed only gossip_options.absent_ms after that. Until then it
 * can return. */
#define GOSSIP_MAY_RETURN 0x80U

/* A right in place of GOSSIP_RIGHT_EVICT: to remove members that expire, and nothing else. */
#define GOSSIP_RIGHT_REMOVE (GOSSIP_RIGHT_EVICT | 4U)

/* Like gossip_identity_create(), for a member that writes only keys under a prefix, and events
 * without a key. Other publications have the result PERMISSION, and no node takes them. writes is
 * that prefix, which ends in a separator such as /; or "none", or "all". Name and prefix have at
 * most 46 bytes together. A limited member may expire, but has no rights. INVALID, IO, NOMEM. */
int gossip_identity_create_limited(const struct gossip_cluster *cluster, const char *name,
                                   unsigned rights, const char *writes, struct gossip_time *time,
                                   struct gossip_identity **ret_identity);

/* How many members are known. Their numbers are those of gossip_peer(); the last one is this node.
 */
size_t gossip_member_count(const struct gossip *gossip);

/* Shows a member. NOT_FOUND, INVALID (size), and the error that has stopped the node. */
int gossip_member_get(const struct gossip *gossip, size_t index, struct gossip_member *ret_member);

/* How a member stands to this node, or this node to the members that answer it. Later ones are
 * worse.
 */
enum gossip_progress {
    GOSSIP_PROGRESS_CAUGHT_UP, /* It is known to lack nothing. */
    GOSSIP_PROGRESS_FOLLOWING, /* It lacks only what is new. */
    GOSSIP_PROGRESS_BEHIND,    /* It has lacked an event for ten periods, and advances. */
    GOSSIP_PROGRESS_STUCK,     /* For thirty periods it has not advanced, or only greeted. */
    GOSSIP_PROGRESS_BUDGET,    /* It takes an author's events no faster than a budget allows. */
    GOSSIP_PROGRESS_TOO_OLD,   /* Its version cannot take a floor, or read limited members. */
    /* For a member: no node hears it. For this node: it hears no member. */
    GOSSIP_PROGRESS_UNHEARD,
};

/* The judgement of a member. Set size before the call. */
struct gossip_health {
    size_t size; /* sizeof(struct gossip_health) */
    enum gossip_progress progress;
    uint64_t for_ms; /* From BEHIND on: for how long it has lagged, stood still or been unheard. */
    uint8_t author[GOSSIP_ID_SIZE]; /* The author of an event that it lacks. */
    uint64_t seq;                   /* The seq of that event; 0: none is known. */
    size_t holder;                  /* The member that has that event. */
    bool lacks_values; /* Only this node: it has never had all values, lacks what peers had at
its start, or takes a floor. Keys may be missing or old. */
    /* Set only for this node: it has caught up with some member since its start. */
    bool has_caught_up;
};

/* Judges a member that takes part; the last one is this node. It reads no store. NOT_FOUND (also if
 * the member has left or is out), INVALID (size), and the error that has stopped the node. */
int gossip_health(struct gossip *gossip, size_t index, struct gossip_health *ret_health);

/* Begins an exchange with each member, says hello to those that do not answer, and returns a mark
 * for the next two calls. */
uint64_t gossip_catch_up(struct gossip *gossip);

/* Whether this node has all that a member had when the mark was made. Call it after each
 * gossip_run(). */
bool gossip_has_caught_up(struct gossip *gossip, size_t index, uint64_t mark);

/* Likewise, whether the member has answered an exchange that began after the mark. */
bool gossip_has_answered(struct gossip *gossip, size_t index, uint64_t mark);

/* Finds when the oldest event was written that a member lacks and this node still holds, in
 * milliseconds since 1970. Returns 1, or 0 if there is none. Reads one event for each author that
 * it lacks. NOT_FOUND, DAMAGED, IO, NOMEM. */
int gossip_member_lacks_since(struct gossip *gossip, size_t index, uint64_t *ret_time_ms);

/* Makes gossip_run() ask the members what they have: at once, and for a few periods again while
 * they lack an event. Without this call the node learns it from exchanges, which takes a period
 * for each member. From then on, the node also finds it out after each event, which costs
 * traffic between far nodes.
 *
 * gossip_member_get(), gossip_health(), gossip_member_lacks_since() and the next two calls are
 * looks, as gossip_peer() is. So a program that polls them needs this call only for quicker
 * answers. */
void gossip_members_ask(struct gossip *gossip);

/* Returns how many other members have confirmed that they saved this event. Only those count that
 * take part and keep events. Call gossip_members_ask() once before you wait for a number. NOT_FOUND
 * (not delivered here, or behind a cut). */
int gossip_received_by(const struct gossip *gossip, struct gossip_dot dot);

/* The same without the members of which only a neighbour has told. A neighbour can lie. */
int gossip_received_directly_by(const struct gossip *gossip, struct gossip_dot dot);

/* Writes this node's last event, which says that it leaves for good; the result comes from
 * gossip_result_pop(). A second call gives the same dot, as repeated. Later publications have the
 * result LEFT. Run the node until gossip_received_by() shows that another member has the event,
 * then stop it. It waits while the node may have a fork to mend, and so do the program's later
 * publications, because results keep their order. Clients of a server get LEFT at once. It gives up
 * a missing branch five minutes after the last cut or copy. LIMIT, OBSERVER, NOMEM. */
int gossip_leave(struct gossip *gossip, uint64_t *ret_ticket);

/* Puts members out that are gone, and takes nothing back: all events that any member has of them
 * count. For a stolen key call gossip_evict(). keys has count keys, one after the other. The right,
 * the errors and when it is durable are as for gossip_evict(), but an observer can do it too.
 * EXISTS (all are out already), INVALID (count is 0). */
int gossip_remove(struct gossip *gossip, const uint8_t *keys, size_t count,
                  const struct gossip_cluster *cluster);

/* Like gossip_evict(), but keeps only the event last of key, and the key's events that this one had
 * seen. With seq 0 it keeps none. It may follow another eviction: the lowest cut counts. INVALID
 * (last is of another key), NOT_FOUND (it is not here, or behind a cut), PRUNED (an event that
 * would be taken back is pruned), and the errors of gossip_evict(). */
int gossip_evict_after(struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE],
                       struct gossip_dot last, const struct gossip_cluster *cluster);

/* Shows an alarm: a record that an evicted, removed, left or replaced key has signed, and that came
 * after this node knew of that; or a second renewal of one key. The record counts. Either the key
 * is stolen, or it signed in a partition. *ret_record is lent until gossip_run(). NOT_FOUND past
 * the last one. */
int gossip_alarm_get(const struct gossip *gossip, size_t index, struct gossip_signed *ret_record);

/* Ends all alarms of this node; durable after the next gossip_run(). With the cluster's key or the
 * right to evict it ends the same alarms at all members, and returns 1; else 0. FOREIGN, RENEWED,
 * LEFT, FULL, and the errors of gossip_run(). */
int gossip_alarms_dismiss(struct gossip *gossip, const struct gossip_cluster *cluster);

/* A node that was refused because a replaced key of the cluster, or a removed member, has signed
 * its certificate. Whoever has that key can make one, with any name. Set size before the call. */
struct gossip_stranger {
    size_t size; /* sizeof(struct gossip_stranger) */
    uint8_t key[GOSSIP_KEY_SIZE];
    const char *name; /* Lent until gossip_run(). */
    struct gossip_address address;
    uint64_t heard_ms; /* How long ago it was refused last. */
};

/* Shows one of the last 16 since the start. NOT_FOUND past the last one, INVALID (size). */
int gossip_stranger_get(const struct gossip *gossip, size_t index,
                        struct gossip_stranger *ret_stranger);

/* Makes such a stranger a member: with the cluster's key, or with this node's own right to admit if
 * cluster is NULL. It is durable after the next gossip_run(). NOT_FOUND (no stranger has this key),
 * PERMISSION, RENEWED, FOREIGN, EVICTED, LEFT, LIMIT, FULL, and the errors of gossip_run(). */
int gossip_admit(struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE],
                 const struct gossip_cluster *cluster);

#ifdef __cplusplus
}
#endif

#endif
