/*
 * A store that was set back unnoticed uses dots again. If peers have pruned the first use, no proof
 * can show that fork. The owner finds it when it takes their floor: it writes its own branch again,
 * and gives it up. docs/reference/protocol.md, "Floors".
 *
 * If its own branch is the longer one, events of later epochs may have seen its end, and other
 * nodes would wait for that for ever. So the owner makes a fork on purpose, which cuts the author.
 * To sign that after a renewal, a node keeps the seed of its previous key in node.key, unless that
 * key was allowed to do more than the new one.
 *
 * Errors: DAMAGED, IO, NOMEM.
 */
#ifndef GOSSIP_DIVERGED_H
#define GOSSIP_DIVERGED_H

#include "gossip/floors/floor_store.h"

/* Compares an event of a floor with our stored event of that dot. Returns an enum chain_match. */
enum chain_match { CHAIN_UNKNOWN, CHAIN_SAME, CHAIN_OTHER };
int diverged_compare(struct gossip_node *node, const struct author *author, uint64_t seq,
                     const uint8_t hash[GOSSIP_HASH_SIZE]);

/* Whether this node mends the forks of a key: its present one, or the one before. */
bool diverged_is_own(const struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Whether we may give up our chain of an author from seq on for the chain of a peer's floor,
 * although ours is longer. */
bool diverged_may_yield(const struct gossip_node *node, const struct author *author, uint64_t seq);

/* These find the first event at which our own chain differs from the chain in a peer's floor, and
 * set author->diverged. Call diverged_begin() with the floor's last event of the author,
 * diverged_note() with each kept one, and then diverged_end(). */
int diverged_begin(struct gossip_node *node, struct author *author, const struct excerpt *last);
int diverged_note(struct gossip_node *node, struct author *author, const struct excerpt *kept);
void diverged_end(struct gossip_node *node, struct author *author);

/* Notes which events of such an author may be pruned to make room for that floor. */
void diverged_note_covered(struct author *author);

/* Call this when the floor is taken or given up. Clears author->diverged, so that no more copies
 * are written for it. */
void diverged_forget(struct gossip_node *node);

/* Events of a later epoch may have seen the end of our longer chain, and would wait for ever at
 * other nodes. So this adds a proof that cuts the author right after the floor's last event. */
int diverged_cut(struct gossip_node *node, const struct author *author, const struct excerpt *last,
                 struct floor_commit *commit, struct gossip_author_record *record);

#endif
