/*
 * Binds UDP sockets to addresses that no other socket shares, with the options that our datagrams
 * need.
 */
#ifndef TRANSPORT_BIND_H
#define TRANSPORT_BIND_H

#include "gossip/base/explanation.h"
#include "gossip/transport.h"
#include "transport/system.h"

struct bound_socket {
    int descriptor; /* Non-blocking, closed on exec. */
    struct gossip_address address;
};

/*
 * Binds a UDP socket to each of addresses. All have the same port; if it is 0, the system chooses
 * one port for all. Skips addresses that this machine does not have, if another one can be bound: a
 * name may stand for several machines, and a machine may lack IPv6. ret_sockets has room for count
 * sockets, which are the caller's to close. NOT_FOUND (this machine has none of the addresses),
 * IN_USE, PERMISSION, IO, NOMEM; each is explained.
 */
int bind_sockets(const struct transport_system *system, const struct gossip_address *addresses,
                 size_t count, struct explanation *explanation, struct bound_socket *ret_sockets,
                 size_t *ret_count);

/* Opens a socket at the IP address of local and at a port that the system chooses, which exchanges
 * datagrams only with peer. Never waits. Returns false if the system refuses. */
bool bind_spare(const struct gossip_address *local, const struct gossip_address *peer,
                struct bound_socket *ret_socket);

#endif
