/*
 * What only tests do to a virtual world. cmd/lab/sim/world/world.h has the rest.
 */
#ifndef TESTS_WORLDS_H
#define TESTS_WORLDS_H

#include "cmd/lab/sim/world/world.h"

/* ---- world_calls.c and world_cursors.c ---- */

/* As world_publish_with(), for a plain event. */
bool world_publish(struct world *world, unsigned node, const void *payload, size_t size);

/* As world_tell_with(), for text. Returns the seq; 0 if node is not up or has refused the event. */
uint64_t world_tell(struct world *world, unsigned node, const char *text);

/* Read the context of a key, and the cursor of the node's program. The caller frees them. NULL
 * where world_read() returns false. */
char *world_context(struct world *world, unsigned node, const char *key);
char *world_cursor(struct world *world, unsigned node);

/* Holds the node's count of keys, and its list of conflicts, against its values. */
void world_check_census(struct world *world, unsigned node);

/* Reads all keys at every node that is up. Time passes if a node still lists its keys. */
void world_read_all(struct world *world);

/* ---- world_links.c ---- */

/* Gives node another address. If node runs, it does not notice, as behind a router that forgets. */
void world_move(struct world *world, unsigned node);

/* Links: world_cut() cuts one direction, and world_mend() resets it to the default. world_split()
 * makes two parts. world_heal() undoes all cuts and splits. */
void world_cut(struct world *world, unsigned from, unsigned to);
void world_mend(struct world *world, unsigned from, unsigned to);
void world_split(struct world *world, unsigned first_of_second_part);
void world_heal(struct world *world);

/* world_isolate() cuts node off from all others until world_rejoin(), whatever heals before. */
void world_isolate(struct world *world, unsigned node);
void world_rejoin(struct world *world, unsigned node);

/* ---- world_machines.c ---- */

/* Add a node, and the first also starts it. UINT_MAX if there are nodes_max nodes. */
unsigned world_add(struct world *world);
unsigned world_add_stopped(struct world *world);

/* Stops node for good. Events that only this node has are lost. */
void world_retire(struct world *world, unsigned node);

/* Whether all nodes are up that are not retired. */
bool world_is_all_up(const struct world *world);

void world_set_single_copy(struct world *world, unsigned node); /* From its next start on. */
void world_opt_out(struct world *world, unsigned node); /* GOSSIP_NEVER_RESTORED, likewise. */

/* From now on all processes of node prune when they run, at most every so many ms. retention is
 * copied; NULL: they do not. */
void world_keep(struct world *world, unsigned node, const struct gossip_retention *retention,
                uint64_t every_ms);

/* Sets the store_max of all nodes, from their next start on. */
void world_set_limit(struct world *world, uint64_t bytes);

/* From now on, files beside the store of node take so much of its limit, but no room on its disk.
 */
void world_set_other_files(struct world *world, unsigned node, uint64_t bytes);

/* Multiplies the store_max of all nodes, from their next start on. */
void world_raise_limit(struct world *world, unsigned factor);

/* From now on every save of node fails with this error (FULL, IO or NOMEM) and saves nothing, with
 * either store. GOSSIP_OK: saves work again. */
void world_fail_saves(struct world *world, unsigned node, int error);

/* ---- world_records.c ---- */

/* Evicts the key of node with the cluster's key, and tells the node told. lot decides from which
 * events on the key's authors no longer count. False if told cannot be told now. */
bool world_evict(struct world *world, unsigned node, unsigned told, uint64_t lot);

/* Tells every node that is up of every eviction: the node that was told first may have lost it. */
void world_tell_evictions(struct world *world);
void world_tell_evictions_to(struct world *world, unsigned node);

/* As world_renew(), but first repeats the renewals that told lacks, as the command does. */
bool world_renew_again(struct world *world, unsigned told);

#endif
