/*
 * Spare ports: a second way to an address that does not answer.
 *
 * A router or balancer may hold a dead entry for the flow from our usual port, for example one that
 * it made before it had its rule for NAT. Each greeting renews that entry, so it never expires. A
 * flow from another port gets a new entry.
 *
 *   TRYING    A rare greeting also leaves from a new socket, which is connected to that address.
 *   ANSWERED  The answer has come there. We still send from the usual port, because after an
 *             ordinary partition that works again too.
 *   MOVED     The usual port has stayed without an answer, so all leaves from the spare one. Each
 *             time that routers have had time to forget the usual flow, one copy tries it again.
 *
 * A datagram from that address at the usual port ends each of these states. This file only decides;
 * udp.c has the sockets.
 */
#ifndef TRANSPORT_SPARES_H
#define TRANSPORT_SPARES_H

#include <stddef.h>
#include <stdint.h>

#include "gossip/transport.h"

constexpr int SPARES_MAX = 8;

/* All zero at first. */
struct spares {
    struct spare {
        enum { SPARE_FREE, SPARE_TRYING, SPARE_ANSWERED, SPARE_MOVED } state;
        struct gossip_address peer;
        uint64_t since_ms; /* When the state began; of MOVED: when the usual flow was last used. */
        uint64_t wait_ms;  /* Of ANSWERED: how long the usual port may take. */
        unsigned sent;     /* Of ANSWERED: the datagrams that have left from the usual port. */
        uint64_t used_ms;  /* When a datagram last left for peer. */
        uint64_t greeted_ms; /* Of MOVED: the first greeting without an answer; 0: there is none. */
    } items[SPARES_MAX];
    size_t busy_count;
    uint64_t heard_ms; /* When any datagram last came. */
    struct greeted *greeted;
    size_t greeted_count;
};

/* How one datagram leaves. */
struct spare_way {
    enum { WAY_USUAL, WAY_SPARE, WAY_SPARE_THEN_USUAL, WAY_USUAL_THEN_SPARE } order;
    size_t index; /* Of the spare port. */
    bool
        is_new; /* It needs a new socket. If none opens, call spares_release() and send as usual. */
};

void spares_clear(struct spares *spares);

/* heard_ms: when peer was last heard at the usual port; 0: never. */
struct spare_way spares_choose(struct spares *spares, const struct gossip_address *peer,
                               bool is_greeting, uint64_t heard_ms, uint64_t now_ms);

/* A datagram from peer has come, at a spare port or at the usual one. */
void spares_heard(struct spares *spares, const struct gossip_address *peer, bool is_at_spare,
                  uint64_t now_ms);

/* Frees the spare ports that are no longer of use. The caller closes the sockets of free ones. */
void spares_expire(struct spares *spares, uint64_t now_ms);
void spares_release(struct spares *spares, size_t index);

#endif
