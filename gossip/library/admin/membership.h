/* Listing the members, and what they have received. */
#ifndef GOSSIP_LIBRARY_MEMBERSHIP_H
#define GOSSIP_LIBRARY_MEMBERSHIP_H

#include "gossip/gossip.h"
#include "gossip/membership.h"
#include "gossip/retention.h"

/* As gossip_member_get(), but it is no look. */
int host_member(const struct gossip *gossip, size_t index, struct gossip_member *ret_member);

/* As gossip_members_ask(), for one wait: it costs nothing once that has ended. */
void host_ask_members(struct gossip *gossip);

/* Whether pruning, which has been held back for this reason and for so long, should wait further.
 * Beyond its patience it waits only for the members' answers on a slow line. */
bool host_pruning_waits(const struct gossip *gossip, enum gossip_kept kept, uint64_t waited_ms,
                        uint64_t patience_ms);

/* Whether the member with this index, which is not the node itself, has confirmed the event. */
bool host_has_receipt(const struct gossip *gossip, size_t index, struct gossip_dot dot,
                      bool is_direct);

/* Whether that member says that it has pruned the event, and this node cannot check that claim. */
bool host_has_unchecked_receipt(const struct gossip *gossip, size_t index, struct gossip_dot dot);

/* As gossip_received_by() or gossip_received_directly_by(), but the node asks nobody for it. */
int host_count_receipts(const struct gossip *gossip, struct gossip_dot dot, bool is_direct);

/* The same for a wait that goes on: the node keeps asking. */
int host_await_receipts(const struct gossip *gossip, struct gossip_dot dot, bool is_direct);

/* A wait for peers to be in step goes on, so for a few periods a light push causes exchanges. */
void host_note_wait(struct gossip *gossip);

/* Asks members for their receipts without the usual pause. */
void host_hurry_receipts(struct gossip *gossip);

/* How many own events no member is known to have; 0 if there is no other member. */
uint64_t host_count_only_copies(const struct gossip *gossip);

/* The name in the key's certificate, lent until the node runs; NULL if none is known. */
const char *host_name_of(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE]);

/* The rights in the key's certificate, with its expiry; 0 if none is known. */
uint32_t host_rights_of(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE]);

/* As former_find(). */
bool *host_former_authors(const struct gossip *gossip);

/* The next author of key from number on that may be its latest epoch; UINT32_MAX: none. */
uint32_t host_next_late_epoch(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE],
                              uint32_t number);

/* A number that changes whenever the names of authors may have changed without a new author or
 * record. */
uint64_t host_names_revision(const struct gossip *gossip);

/* Whether the cluster has or had a limited member; and whether key is known as one without a limit.
 */
bool host_knows_limited(const struct gossip *gossip);
bool host_is_unlimited(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE]);

/* The event by which this node has left the cluster; seq 0: it has not. */
struct gossip_dot host_departure(const struct gossip *gossip);

#endif
