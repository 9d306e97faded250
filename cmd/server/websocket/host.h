/*
 * What the WebSockets need of the node that runs them.
 */
#ifndef CMD_WEBSOCKET_HOST_H
#define CMD_WEBSOCKET_HOST_H

#include "gossip/gossip.h"

enum link_news { LINK_IS_IN_USE, LINK_HAS_CLOSED, LINK_HAS_FAILED };

struct websocket_host {
    struct gossip *gossip;
    uint64_t moved_ms;            /* When this machine's addresses last changed; 0: never. */
    void (*greet)(void *context); /* All UDP addresses that the user or an invitation has named. */
    void (*tell)(void *context, enum link_news news, const char *url, const char *reason);
    void *context;
};

#endif
