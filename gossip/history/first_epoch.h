/*
 * Which epoch of a key is its first. The name alone means this epoch, for ever.
 *
 * An epoch that follows another begins with an event that names the one before it. So the first
 * epoch is the one whose first event names no other epoch of its key. All nodes agree on that, and
 * no later event can change it. A key has several such epochs only if its node lost all trace of
 * its earlier events; then the name alone means none of them.
 */
#ifndef GOSSIP_FIRST_EPOCH_H
#define GOSSIP_FIRST_EPOCH_H

#include "gossip/state/state.h"

/* Whether the first event of an author is here and names no other epoch of its key. If that event
 * cannot be read, looks at what the author has named in all its events. */
bool first_epoch_is(struct gossip_node *node, uint32_t author);

/* Call this when event seq of an author names another author for the first time, before that is
 * noted. It saves what a store without events could not find out later. NOMEM. */
int first_epoch_note(struct gossip_node *node, struct author *author, uint64_t seq, uint32_t named);

/* Reads whether an epoch follows another of its key. Stores without events keep this in a meta
 * record; stores of earlier versions have no such record. Returns false if meta is not the record
 * of author id. */
bool first_epoch_read(const struct gossip_meta_record *meta, const uint8_t id[GOSSIP_ID_SIZE],
                      enum epoch_place *ret_place);

/* Saves whether an author is the first epoch of its key. An observer keeps no events, and could not
 * find that out later. NOMEM. */
[[nodiscard]] int first_epoch_save(struct batch *batch, const struct author *author, bool is_first);

#endif
