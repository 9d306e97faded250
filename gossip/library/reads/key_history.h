/*
 * The history of one key. The index lists its events by author, so this merges those lists by the
 * order of delivery, and holds only one event of each author.
 */
#ifndef GOSSIP_LIBRARY_KEY_HISTORY_H
#define GOSSIP_LIBRARY_KEY_HISTORY_H

#include "gossip/gossip.h"
#include "gossip/values.h"

/* Lets a history that has shown nothing yet show only this write, if it has it. */
void history_only(struct gossip_history *history, struct gossip_dot dot);

#endif
