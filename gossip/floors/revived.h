/*
 * A revived value: a put that was replaced, and that a peer shows all the same. A liar has slipped
 * it below that peer's floor, where no event is left to refute it.
 *
 * Our word would count no more than the liar's. So we write a new delete that spares all our values
 * of the key. It changes no value here, and removes the revived one everywhere.
 *
 * key_index_prepare() must have succeeded. Errors: DAMAGED, IO, NOMEM.
 */
#ifndef GOSSIP_REVIVED_H
#define GOSSIP_REVIVED_H

#include "gossip/format/page.h"
#include "gossip/state/state.h"

/* Returns 1 if the value at place, which a peer shows, is revived and no delete of ours is on its
 * way yet; else 0. The peer must have our cuts, our floor and the events of clock. A value below
 * our floor that we do not keep counts as replaced, so the caller must be sure that we lack
 * none. */
int revived_is(struct gossip_node *node, const struct gossip_vclock *clock,
               const struct place *place);

/* A count of the kept events. All zero: it has not begun. */
struct recount {
    uint64_t passed; /* The version of the floor when the count began. */
    struct place place;
    uint64_t sum;
};

/* Does one step of checking that no kept event is missing, by the saved sum of their places. If our
 * disk had lost a value, we would take it for replaced and delete it everywhere. Returns 1 when all
 * are found, 0 if steps are left, and DAMAGED if the sum differs. Begins anew if the floor has
 * moved. */
int revived_recount(struct gossip_node *node, struct recount *recount);

/* Whether this node may write the delete now. */
bool revived_may_delete(const struct gossip_node *node);

/* Writes the delete for a key that peer has shown, and tells the user. */
int revived_delete(struct gossip_node *node, uint32_t peer, const char *key);

#endif
