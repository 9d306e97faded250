/* The members that a store knows, which `restore` carries over into the store that replaces it. */
#ifndef GOSSIP_CMD_KEPT_MEMBERS_H
#define GOSSIP_CMD_KEPT_MEMBERS_H

#include "cmd/base/directory.h"
#include "cmd/base/exit.h"
#include "cmd/base/text.h"

struct kept_members {
    struct text records; /* Certificates, evictions and renewals, each after its size_t size. */
    struct text peers;   /* Of struct gossip_peer_record. */
    struct text authors; /* Whose they are, and whether they have left, by their numbers. */
    struct explanation fault; /* Why the store could not be read; or empty. */
};

/* Reads what can be read of the directory's store, which the caller has locked. */
void kept_members_read(const struct directory *directory, struct kept_members *ret_kept);

/* Gives the records to the directory's present store, if it lacks a member. The node verifies them
 * as it does those of a peer. Warns if some could not be read. */
enum exit_code kept_members_give(const struct directory *directory,
                                 const struct kept_members *kept);

void kept_members_clear(struct kept_members *kept);

#endif
