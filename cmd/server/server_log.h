/*
 * The lines that a whole node logs when it starts, runs and fails.
 */
#ifndef CMD_SERVER_SERVER_LOG_H
#define CMD_SERVER_SERVER_LOG_H

#include "cmd/server/server.h"

/* Logs that the node is ready, and warns of options that are risky or have no effect. */
void server_log_start(struct gossip_server *server);

void server_log_notices(struct gossip_server *server);

/* next says what the user can do. */
void server_log_failure(struct gossip_server *server, int error, const char *next);

#endif
