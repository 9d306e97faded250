/*
 * Whether the store's volume has room for patient pruning.
 *
 * A patient pruner lets events gather, and then needs room for all values once more (compaction.h).
 * So it must stop waiting while that room is still there, and begin no compaction without it.
 */
#ifndef GOSSIP_VOLUME_H
#define GOSSIP_VOLUME_H

#include "gossip/library/disk/live_size.h"

enum volume_room {
    VOLUME_AMPLE, /* Events may gather. */
    VOLUME_TIGHT, /* A compaction still fits, but it must begin now. */
    VOLUME_SHORT, /* Only slices fit. */
};

/* All zero at first. */
struct volume {
    bool is_low; /* It may soon be tight, so we count the values. */
    struct live_size live_size;
    uint64_t delivery; /* The last one at the last look. */
    uint64_t used;     /* The store's size a period ago, */
    uint64_t growth;   /* and by how much it has lately grown in a period. */
    /* The disk was full when the files had this size, and we believe that until full_ms. A user's
     * quota shows in no other way, nor does the room of a table that shows no SPACE_VOLUME. */
    uint64_t full_files;
    uint64_t full_ms;
};

/* Call this after room_note_full(). */
void volume_note_full(struct gossip *gossip);

/* Call this within each look at the room (room.h). IO, NOMEM. */
struct room_look;
int volume_work(struct gossip *gossip, const struct room_look *look);

enum volume_room volume_judge(struct gossip *gossip);

#endif
