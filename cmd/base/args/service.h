/*
 * The nodes that systemd runs on this machine, as gossip@NAME. A user who has made a service often
 * goes on typing commands without --dir, and must not be led to make a second cluster.
 */
#ifndef CMD_ARGS_SERVICE_H
#define CMD_ARGS_SERVICE_H

#include "cmd/base/args/command.h"

#define SERVICE_HOME    "/var/lib/gossip"
#define SERVICE_BACKUPS "/var/backups/gossip"

/* The NAME of the service that has its node in path, as a part of path; NULL if it is no such. */
const char *service_name(const char *path);

/* How to start the node in path; lent until the next call. A service that has failed would only
 * fail again, so its step begins with the journal. */
const char *service_start_step(const char *path);

/* For a verb that would use the default directory, usual. If only a service has a node, this gives
 * a verb that changes nothing the service's directory, and ends any other verb. Returns true in
 * both cases. Otherwise it may only print a hint. */
bool service_takes_over(struct command_line *line, const char *usual);

#endif
