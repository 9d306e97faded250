/*
 * The lines of --verbose: exchanges, pulls, saved clocks and refused datagrams.
 */
#ifndef CMD_VERBOSE_H
#define CMD_VERBOSE_H

#include "cmd/server/node/log.h"

struct verbose;

/* From now on collects the activities of gossip. NOMEM. */
int verbose_open(struct gossip *gossip, struct gossip_transport *udp, struct log *log,
                 struct verbose **ret_verbose);

/* Logs what was collected. Call it between two runs. NULL is allowed here and below. */
void verbose_run(struct verbose *verbose);

void verbose_close(struct verbose *verbose);

#endif
