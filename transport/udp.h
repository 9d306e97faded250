/*
 * The UDP transport, over system calls that tests replace.
 */
#ifndef TRANSPORT_UDP_H
#define TRANSPORT_UDP_H

#include "gossip/transport.h"
#include "transport/system.h"

/* Like gossip_udp_open() and gossip_udp_resolve(). system must outlive the transport. */
int udp_open(const struct transport_system *system, const char *listen, char *ret_explanation,
             size_t size, struct gossip_transport **ret_transport);
int udp_resolve(const struct transport_system *system, const char *text,
                struct gossip_address *ret_addresses, size_t capacity, char *ret_explanation,
                size_t size);

/* It is told of each datagram that the system refuses to send, with the errno. It must not call the
 * transport. All zero: there is none. */
struct udp_onlooker {
    void (*note_refusal)(void *context, const struct gossip_address *address, int failure);
    void *context;
};
void udp_set_onlooker(struct gossip_transport *transport, struct udp_onlooker onlooker);

#endif
