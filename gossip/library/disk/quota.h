/*
 * The limit: how a node keeps its store within gossip_options.store_max. room.h says what it does
 * when it has no room all the same.
 *
 * THE STATES
 *
 * The store's size decides the state. thresholds.h has those sizes in a drawing.
 *
 *   roomy    There is nothing to do.
 *   tight    A quarter is left before pruning begins, or a compaction would soon lack room. A
 *            patient pruner lets no more events gather.
 *   near     A fifth is left. The user gets a notice, and the node asks what its members have.
 *   early    A compaction would just fit below the level, so the node runs one. It leaves what the
 *            program, the readers and the members need. Only a store that fills quickly has this
 *            state (is_quick), and only while its compactions pay (not is_late).
 *   paced    The store would reach the level by what its first slices add to it. So for each new
 *            event, the node prunes three of the oldest, whatever the program wanted to keep.
 *            Without new events it prunes nothing. A store skips this state while it gets ever new
 *            keys, and slices would free nothing.
 *   forced   The store is above the level, and the node prunes such slices as fast as it can. For a
 *            while it still waits for exports and for peers that take its floor, and then no longer
 *            (is_impatient).
 *   blocked  A forced slice has failed, because the values that it must keep did not fit.
 *   full     About one step is left (room.is_full), and that is kept for the events of peers. A
 *            write waits while pruning makes progress. Else it fails. Deletes go on.
 *   crowded  It is full, and other files leave so little of the limit that even an empty store
 *            would stay so. Pruning cannot bring writes back, so the node prunes only to take
 *            the events of its peers (prunes_to_follow).
 *   over     The store has not been below its level since the start, and it is blocked or far too
 *            large. Usually its limit is new or lower, and leaves no room for what pruning adds.
 *            The start may then exceed the limit, and so may one of two ways down: slices if the
 *            values fit, and otherwise the deletes that remove a value.
 */
#ifndef GOSSIP_QUOTA_H
#define GOSSIP_QUOTA_H

#include "gossip/library/disk/thresholds.h"
#include "gossip/node.h"
#include "gossip/retention.h"

enum blockage {
    UNBLOCKED,
    BLOCKED,
    /* The live size has since shown that pruning will free more than the values take, so it may use
     * the reserve for deletes. */
    BLOCKED_WITH_RESERVE,
};

enum crowding {
    UNCROWDED,
    CROWDED,     /* Pruning could make room for the events of peers. */
    CROWDED_OUT, /* Not even the values would fit. */
};

/* All zero at first, and for a store without a limit. */
struct quota {
    bool is_tight;
    bool is_near;
    enum crowding crowding;
    /* Other files have made the limit refuse events of a peer, and the node still lacks some. Its
     * slices may then exceed the limit, because the oldest events may be values. */
    bool prunes_to_follow;
    struct live_size live_size;
    struct link_count links; /* Counted only when the node is about to prune in order to follow. */
    uint64_t wanted;         /* Extra room to keep free, because a large save did not fit. */
    uint64_t wanted_ms;      /* When to forget wanted. */

    /* Early pruning. */
    bool is_quick;                 /* The store fills within an hour. */
    bool is_late;                  /* A compaction did not pay. */
    bool is_compacting;            /* We have begun the compaction that is running, if one is. */
    uint64_t spared_from;          /* It leaves the events after this delivery number. */
    struct gossip_retention asked; /* What the program last asked to keep; all zero: nothing. */
    uint64_t streams_from;         /* As host_note_streams() has told; 0: it has not. */

    /* Paced and forced pruning. */
    uint64_t counted;     /* The number of values at the last look. */
    uint64_t grows_until; /* Until this delivery, we take it that new keys keep coming. */
    uint64_t paced_until; /* Paced slices go on until pruned has reached this. */
    bool is_impatient;
    enum gossip_kept kept; /* Why it has last stopped. */
    uint64_t wait_ms;      /* Publications wait for room until then. */
    enum blockage blockage;
    uint64_t blocked_at; /* The revision_of() the store when a slice last failed. */
    uint64_t blocked_ms; /* Until then, pruning is tried again only with another revision. */
    bool awaits_count;   /* The values were still being counted when that slice failed. */

    /* A limit that is new or lower. */
    bool has_fitted; /* The store has been at or below its level in this process. */
    bool is_over;
    enum deletes deletes;  /* As in struct space. */
    uint64_t volume_lacks; /* As in struct host_room. */

    /* What others are told. */
    bool is_pruning; /* The limit is pruning right now, in any state. The checker reads this. */
    bool is_told;    /* Publications are refused, and a notice has said so. */
    uint64_t pruned; /* How many events the limit has pruned in this process. */
    uint64_t pruned_until; /* The delivery number of the last of them. */
    /* The earliest times for the next notices of pruning and of a full store. */
    uint64_t tell_pruned_ms;
    uint64_t tell_full_ms;
};

/* Call this after room_start(). DAMAGED, IO, NOMEM. */
int quota_start(struct gossip *gossip);

/* Call this after room_note_full(). If the limit has refused a floor or an unusually large batch,
 * we prune further before each new attempt. */
void quota_note_full(struct gossip *gossip, bool is_floor);

/* Call this when a floor from a peer is saved. */
void quota_note_floor_taken(struct gossip *gossip);

/* The program prunes by these rules, so early pruning leaves what they keep. */
void quota_note_retention(struct gossip *gossip, const struct gossip_retention *retention);

/* Whether early pruning is in a compaction, which other pruning would end. */
bool quota_is_compacting(const struct gossip *gossip);

/* Prunes as the state demands, within a look at the room (room.h). DAMAGED, IO, NOMEM. */
struct room_look;
int quota_work(struct gossip *gossip, struct room_look *look);

#endif
