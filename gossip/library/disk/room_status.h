/* What the server shows of the room in a store, and what it tells pruning. */
#ifndef GOSSIP_ROOM_STATUS_H
#define GOSSIP_ROOM_STATUS_H

#include "gossip/gossip.h"

/* What struct gossip_room leaves out. */
struct host_room {
    bool is_at_limit;      /* The limit keeps the node from writing, and not the disk. */
    bool has_met_limit;    /* The same for the last slice that had no room. */
    bool is_over;          /* The store has yet to come down to its limit, */
    bool is_pruning_down;  /* and pruning makes progress. */
    bool cannot_shrink;    /* Only `gossip compact` gives its free room back. */
    uint64_t volume_lacks; /* Unless 0, pruning down needs about so much more free room. */
    /* Unless 0, the files beside the store take so much, and no pruning could make room for a
     * write of the node's own. */
    uint64_t others_in_the_way;
    bool is_crowded_out; /* No pruning could make room for the events of peers either. */
};
struct host_room host_room(const struct gossip *gossip);

/* Tells the first delivery number that the host's own readers have yet to read. Pruning that begins
 * before the limit spares them. */
void host_note_streams(struct gossip *gossip, uint64_t first_unread);

/* Estimates from a few samples what pruning these oldest events would leave of the store: its
 * gossip_room.used afterwards. It returns used itself if it cannot tell. */
uint64_t host_used_after_pruning(struct gossip *gossip, uint64_t used, uint64_t events);

/* The sum of values and forks in struct gossip_room, without measuring the store. */
uint64_t host_counted_values(const struct gossip *gossip);

#endif
