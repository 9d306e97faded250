/*
 * Tracks which events behind a cut ("originals") their owner has written again ("copies"), so that
 * none is copied twice. publish/reissue.h explains the repair of a fork.
 */
#ifndef GOSSIP_ISSUED_H
#define GOSSIP_ISSUED_H

#include "gossip/state/state.h"

/* Copies or originals that take fewer bytes than this are not worth listing or removing: their
 * author alone takes more room. */
constexpr int ISSUED_WEIGHT_LEAST = 4096;

/* About the room that an event takes below the floor. */
uint64_t issued_weight(const struct frame *frame);

/* Whether the owner of a fork writes this contested event again. */
bool issued_is_wanted(const struct frame *frame);

/* Returns the hash by which a copy would name this event: its own, or its original's if it is a
 * copy itself. The result points into hash or frame. */
const uint8_t *issued_original(const struct frame *frame, const uint8_t *hash);

/* Fills issued from the copies and lists of a key that count and are below the floor. DAMAGED, IO,
 * NOMEM. */
int issued_find_kept(struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE],
                     struct issued *issued);

bool issued_has(const struct issued *issued, const uint8_t *hash);
void issued_clear(struct issued *issued);

/* The store is searched in slices, so that clients are served meanwhile. issued_slice() is the
 * weight of the events that one slice reads. issued_spend() subtracts an event, and returns whether
 * nothing is left. A search must begin anew if issued_version() changes, as by a cut or by pruning.
 */
uint64_t issued_slice(const struct gossip_node *node);
bool issued_spend(uint64_t *left, const struct frame *frame);
uint64_t issued_version(const struct gossip_node *node);

/* Finds all that this node has written again, for node->reissue. Returns 1 if it must be called
 * again. DAMAGED, IO, NOMEM. */
int issued_find_own(struct gossip_node *node);

/* Call this for each delivered event. It notes own copies and lists. NOMEM. */
int issued_note(struct gossip_node *node, struct gossip_dot dot, const struct frame *frame);

/* Notes how far a branch of an own author reaches. NOMEM. */
int issued_note_branch(struct reissue *reissue, const struct known_branch *branch);

/* Appends a list of the own copies and branches that no list names yet. */
void issued_write_list(const struct gossip_node *node, struct writer *writer);

/* Call this when an own author was cut: the node looks for events behind the cut, to write them
 * again. */
void issued_look_again(struct gossip_node *node);

#endif
