/*
 * The hub's port, and the streams of those that call it.
 *
 * A caller is a stranger until the node has a present member at its address. Strangers stay for ten
 * seconds, and the oldest gives way to a new one. Behind a proxy all callers have one address, so
 * nothing is limited by it.
 */
#ifndef CMD_WEBSOCKET_PORT_H
#define CMD_WEBSOCKET_PORT_H

#include "cmd/server/websocket/stream.h"
#include "gossip/gossip.h"

constexpr int PORT_PLACES_MAX = 1024;

struct websocket_port {
    int listener; /* -1: there is none. epoll reports it with a pointer to the port. */
    int epoll;
    struct splitmix random;
    size_t places;
    struct stream *streams[PORT_PLACES_MAX]; /* NULL: the place is free. */
    uint64_t rest_ms;                        /* The listener is not polled until then; 0: it is. */
    uint64_t due_ms;                         /* Of port_review(). */
    uint64_t reviewed_ms;
    uint64_t members; /* Streams, as of the last review. */
    uint64_t strangers;
};

/* Takes listener over, which may be -1. Returns false without memory. */
bool port_open(struct websocket_port *port, int listener, int epoll, uint64_t seed);
void port_close(struct websocket_port *port);

void port_accept(struct websocket_port *port);

/* NULL if no caller has this address. */
struct stream *port_find(const struct websocket_port *port, const struct gossip_address *address);

/* A stream has ended, or may have become a member's. */
void port_stir(struct websocket_port *port);

/* Tells members from strangers, and closes the streams whose time is over. */
void port_review(struct websocket_port *port, const struct gossip *gossip);

#endif
