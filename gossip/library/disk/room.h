/*
 * Keeps a node within its room: prunes when gossip_options.store_max demands it, finds a way out of
 * a full disk, and gives free room back. docs/how-to/disk.md.
 */
#ifndef GOSSIP_ROOM_H
#define GOSSIP_ROOM_H

#include "gossip/format/page.h"
#include "gossip/library/disk/live_size.h"
#include "gossip/retention.h"

/* Each floor that does not fit makes the node prune more. After this many failures that has stopped
 * helping, so it pauses between attempts. */
enum { ROOM_FLOOR_FALLS = 5 };

/* All zero at first. */
struct room {
    bool is_held;      /* The store holds back a reserve. */
    bool is_exhausted; /* The last save did not fit even into the reserve. */
    bool is_urgent;    /* The batch removes or admits a member, so it may use the reserve. */
    bool is_due;       /* room_work() has something to look at. */
    bool is_shrinking;
    bool is_forcing;   /* The node is pruning right now to stay within store_max. */
    uint64_t retry_ms; /* Shrinking has found no room: do not try before then. */
    uint64_t commits;  /* The store's count of commits when we last measured it. */

    uint64_t others;         /* The size of the node's files beside the store. */
    uint64_t others_ms;      /* When to measure those files again. */
    uint64_t wanted;         /* Extra room to keep free, because a large save did not fit. */
    uint64_t wanted_ms;      /* When to forget wanted. */
    uint64_t floor_falls;    /* Attempts in a row to take a floor that had no room. */
    uint64_t floor_ms;       /* The next attempt waits until then. */
    uint64_t floor_pause_ms; /* The length of that pause. */
    bool floor_awaits_disk;  /* The disk is full even without the leftovers of the last attempt. */
    uint64_t floor_used; /* The room in use during that pause. If it falls, the pause ends early. */
    uint64_t small_ms;   /* The disk was full: batches are small until then. */
    bool is_jammed;      /* As in struct space. */
    uint64_t jammed_ms; /* Until then the node counts as recently jammed: room_may_skip_export(). */

    /* A try to write again fetches events, which are lost if they do not fit: room_probe(). */
    unsigned vain_tries; /* Tries in a row that have saved no event. */
    uint64_t tried_at;   /* The last saved delivery when the last try failed. */
    uint64_t tried_ms;
    uint64_t tried_left; /* How much store_max left free then. */

    bool has_ballast_fit;   /* The present try began because a ballast did fit. */
    uint64_t vain_ballasts; /* How many of the vain tries began so. */

    bool is_near;
    bool is_full;     /* No publication but a delete has room. */
    uint64_t full_ms; /* When is_full became true. */
    bool is_limited;  /* The last failed save hit store_max, not a full disk. */
    /* We have waited long enough for exports and for peers that take our floor, and prune
     * anyway. */
    bool is_impatient;
    bool is_told;     /* Publications are refused, and a notice has said so. */
    uint64_t wait_ms; /* Publications wait for room until then. */
    enum gossip_kept kept;
    uint64_t pruned;
    uint64_t pruned_until;
    /* The earliest times for the next notices of pruning and of a full store. */
    uint64_t tell_pruned_ms;
    uint64_t tell_full_ms;

    struct live_size live_size;
    bool is_blocked;     /* Pruning has failed, because the values that it must keep did not fit. */
    uint64_t blocked_at; /* The revision_of() the store when that happened. */
    uint64_t blocked_ms; /* Until then, pruning is tried again only with another revision. */
    /* Weighing has since shown that pruning will free more than those values take, so it may use
     * the room held for deletes. */
    bool may_borrow;

    /* Until then we expect that taking a floor may need copies of an own branch. */
    uint64_t diverged_ms;
    uint64_t borrowed;    /* How much of gossip_options.store_spare we may use now. */
    uint64_t borrowed_ms; /* When that ends. */
    uint64_t usable;      /* gossip_usage.usable without the borrowed room. */

    bool is_dropping; /* A pass is removing kept values of deleted keys: raise_drop_kept(). */
    struct place dropped;
    uint64_t dropped_at; /* The last delivery when that pass began. */
    bool is_purging;     /* A pass is removing kept values behind cuts. */
    struct place purged;
    uint64_t purged_at;      /* The revision, as purge() computes it, when that pass began. */
    uint64_t abandoned;      /* A cache of reclaimable_count_abandoned(). */
    uint64_t abandoned_at;   /* The reclaimable_revision() for which that cache holds. */
    uint64_t copies;         /* floor.copies_passed when we last looked. */
    uint64_t copies_ms;      /* When that count will have been unchanged for a minute. */
    uint64_t copies_settled; /* Its value when it last stood still for that long. */
};

/* Call this before the node's start is saved. INVALID if the store cannot keep store_max. */
int room_start(struct gossip *gossip);

/* Tells the core how much room it has. Call this each time the node is made, and when read_only has
 * changed. */
void room_brief(struct gossip *gossip);

/* Call these when a save has found no room, and when room was made. */
void room_note_full(struct gossip *gossip, bool is_floor);
void room_note_freed(struct gossip *gossip);

/* Call this when the node has been made again after a failed save without own publications. */
void room_note_try(struct gossip *gossip);

/* Whether a read-only node should try to write again: OK, FULL, or another error of the store. */
int room_probe(struct gossip *gossip);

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

/* Whether a floor may be taken without the export before it. That is so if the disk was jammed
 * lately, the store has no limit, and retention keeps events only by number or size. */
bool room_may_skip_export(const struct gossip *gossip);

/* Does a slice of work, right after a batch. DAMAGED, IO, NOMEM. */
bool room_has_work(const struct gossip *gossip);
int room_work(struct gossip *gossip);

#endif
