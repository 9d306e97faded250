/*
 * A plain put replaces the values that its node holds. If it has to wait, those are the values that
 * the node held when it was asked: what arrives meanwhile stays, as a conflict. This module notes
 * the node's clock for such puts. A put that need not wait pays nothing.
 */
#ifndef GOSSIP_WAITING_PUTS_H
#define GOSSIP_WAITING_PUTS_H

#include "gossip/node.h"

struct publication;

/* Notes the present clock, if publication is a plain put that has none yet. The node must not be
 * ahead of its store. Returns how many bytes that has taken, or NOMEM. */
int waiting_puts_note(struct gossip *gossip, struct publication *publication);

/* The same for all publications that are in no batch yet. NOMEM. */
int waiting_puts_note_all(struct gossip *gossip);

/* Whether the put must wait further, until the index of keys can tell what has arrived. */
bool waiting_puts_need_index(struct gossip *gossip, const struct publication *publication);

/* NULL is allowed. */
void waiting_puts_release(struct held_when_asked *held);

#endif
