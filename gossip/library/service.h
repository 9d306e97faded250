/*
 * The loop around a node. gossip.h declares its calls: gossip_run(), gossip_timeout_ms() and
 * gossip_poll_fd().
 */
#ifndef GOSSIP_SERVICE_H
#define GOSSIP_SERVICE_H

#include "gossip/library/handle.h"

/* Tells once that our stamps are ahead of the wall clock, and again only after the clock has caught
 * up. */
void service_watch_stamps(struct gossip *gossip);

#endif
