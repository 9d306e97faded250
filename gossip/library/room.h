/*
 * Keeps a node within its room: prunes when gossip_options.store_max demands it, finds a way out of
 * a full disk, and gives free room back. docs/how-to/disk.md.
 */
#ifndef GOSSIP_ROOM_H
#define GOSSIP_ROOM_H

#include "gossip/format/page.h"
#include "gossip/library/weighing.h"
#include "gossip/retention.h"

/* After so many floors without room, a limit has pruned all that it can for them. */
enum { ROOM_FLOOR_FALLS = 5 };

/* All zero at first. */
struct room {
    bool is_held;      /* The store holds back a reserve. */
    bool is_exhausted; /* Not even the reserve has taken the last save. */
    bool is_urgent;    /* The batch has a removal of a member. */
    bool is_due;       /* room_work() has something to look at. */
    bool is_shrinking;
    bool is_forcing;   /* The limit prunes right now. */
    uint64_t retry_ms; /* Shrinking has found no room: do not try before then. */
    uint64_t commits;  /* At the last look. */

    uint64_t others;      /* The files beside the store, */
    uint64_t others_ms;   /* and when to measure them again. */
    uint64_t wanted;      /* What a large save has needed, beyond the usual free room, */
    uint64_t wanted_ms;   /* and when to forget that. */
    uint64_t floor_falls; /* Attempts in a row to take a floor that had no room. */
    uint64_t floor_ms;    /* The next one waits until then, */
    uint64_t floor_used;  /* or until the store uses less than it did in that pause. */
    uint64_t small_ms;    /* The disk was full: batches are small until then. */
    bool is_jammed;       /* As in struct space. */
    uint64_t jammed_ms;   /* Until then, floors may follow from that. */

    bool is_near;
    bool is_full;      /* No publication but a delete has room. */
    uint64_t full_ms;  /* Since when. */
    bool is_limited;   /* The limit has refused the last save that failed, not the disk. */
    bool is_impatient; /* Exports and peers that take the floor have had their time. */
    bool is_told;      /* Publications are refused, and a notice has said so. */
    uint64_t wait_ms;  /* Publications wait for room until then. */
    enum gossip_kept kept;
    uint64_t pruned;
    uint64_t pruned_until;
    uint64_t tell_pruned_ms; /* Not before these times. */
    uint64_t tell_full_ms;

    struct weighing weighing;
    bool is_blocked; /* Pruning has had no room for the values that it keeps. */
    bool may_borrow; /* They were weighed since, and it will free more than they take. */

    uint64_t diverged_ms; /* Until then, a floor may make the node give up a branch of its own. */
    uint64_t borrowed;    /* Of gossip_options.store_spare, */
    uint64_t borrowed_ms; /* until then. */
    uint64_t usable;      /* gossip_usage.usable without that. */

    bool is_dropping; /* See raise_drop_kept(). */
    struct place dropped;
    uint64_t dropped_at; /* The last delivery when that last began. */
    bool is_purging;     /* The same for contested values, */
    struct place purged;
    uint64_t purged_at;      /* and the revision when that last began. */
    uint64_t abandoned;      /* spent_count_abandoned(), */
    uint64_t abandoned_at;   /* at this spent_revision(). */
    uint64_t copies;         /* floor.copies_passed at the last look, */
    uint64_t copies_ms;      /* when that will have stood still for a while, */
    uint64_t copies_settled; /* and what it was when it last had. */
};

/* Call this before the node's start is saved. INVALID if the store cannot keep store_max. */
int room_start(struct gossip *gossip);

/* Call this for each new node, and when read_only has changed. */
void room_brief(struct gossip *gossip);

/* Call these when a save has found no room, and when room was made. */
void room_note_full(struct gossip *gossip, bool is_floor);
void room_note_freed(struct gossip *gossip);

/* Whether publications have no room, and wait because the node is making some; and whether the
 * limit refuses them instead. */
bool room_is_awaited(const struct gossip *gossip);
bool room_is_refused(const struct gossip *gossip);

/* When the node must look at its room again; UINT64_MAX: never. */
uint64_t room_deadline_ms(const struct gossip *gossip);

/* prune_slice(), which also works if the values that it keeps have no room. */
int room_prune(struct gossip *gossip, const struct gossip_retention *retention, unsigned flags,
               struct gossip_pruned *pruned);

/* Whether an export of all events leaves enough of store_max: 1 or 0. */
int room_has_export(struct gossip *gossip);

/* Whether the node was jammed lately, and keeps events only by number or size. */
bool room_may_skip_export(const struct gossip *gossip);

/* Does a slice of work, right after a batch. DAMAGED, IO, NOMEM. */
bool room_has_work(const struct gossip *gossip);
int room_work(struct gossip *gossip);

#endif
