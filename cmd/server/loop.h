/*
 * The loop of a whole node: it waits, serves requests, and lets the gossip commit and send.
 */
#ifndef CMD_SERVER_LOOP_H
#define CMD_SERVER_LOOP_H

#include "cmd/server/server.h"

/* The store's waiter. On a slow disk, a thread syncs while the loop answers gets. */
[[nodiscard]] int loop_await_sync(void *context, int (*sync)(void *file), void *file);

/* Runs the gossip: it commits and sends. Then answers the requests that waited for this. */
int loop_run_gossip(struct gossip_server *server, bool is_last);

/* Gives clients a moment to read their answers. */
void loop_drain(struct gossip_server *server);

#endif
