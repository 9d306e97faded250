/*
 * Creates and destroys a gossip: its options, their defaults, and the order of a start and a stop.
 */
#ifndef GOSSIP_LIFECYCLE_H
#define GOSSIP_LIFECYCLE_H

#include "gossip/base/builtin_store.h"
#include "gossip/base/twin.h"
#include "gossip/gossip.h"
#include "gossip/state/activity.h"

/* Does the work of gossip_create(). It takes twin over, also if it fails; with NULL the node never
 * doubts its store. The index of keys is saved after index_every events: simulations use a small
 * number, so that a few events fill several levels of it. pack_least is as in struct
 * gossip_node_config. For both, 0 is the usual value. */
int lifecycle_create(const struct gossip_options *options, struct twin *twin, size_t index_every,
                     size_t pack_least, struct gossip **ret_gossip);

/* For experiments. without has bits of enum without. */
void host_switch_off(struct gossip *gossip, unsigned without);

/* Runs the node. Returns OK only if all that it was given is saved; else FULL, NOMEM, or an error
 * of gossip_run(). */
[[nodiscard]] int host_save(struct gossip *gossip);

/* In a child of fork() that closes its store: all later calls fail with CHILD. */
void host_disown(struct gossip *gossip);

/* What the store says about its last failure. */
const char *host_store_explanation(const struct gossip *gossip);

/* As builtin_store_files(), for the node's store. */
enum store_files host_store_files(const struct gossip *gossip, bool looks);

void host_set_onlooker(struct gossip *gossip, struct onlooker onlooker);

/* Call this before the last run. That then saves which own events are only here. */
void host_note_stop(struct gossip *gossip);

/* Sends the own events that wait for others to go with them, and the goodbyes. If this fails, peers
 * notice the silence, and ask for the events after the next start. gossip_destroy() does this,
 * unless a host that will run the node no more has done so before. */
void host_send_rest(struct gossip *gossip);

#endif
