/*
 * Loopback addresses, which only this machine can reach.
 */
#ifndef CMD_LOOPBACK_H
#define CMD_LOOPBACK_H

#include "gossip/base/explanation.h"
#include "gossip/gossip.h"

/* Reads "ADDR:PORT", where ADDR must be a loopback address. Returns NULL, or the reason
 * for an error message. */
const char *loopback_read(const char *text, struct gossip_address *ret_address);

/* Whether a Host header names this machine: localhost or a loopback address,
 * with or without a port. */
bool loopback_is_host(const char *host);

/* Listens for TCP on the address that option has given; with port 0 the system chooses one.
 * *ret_address is the real address. The caller closes *ret_socket. Returns an enum gossip_error,
 * such as IN_USE. */
int loopback_listen(const char *option, const struct gossip_address *address, int *ret_socket,
                    struct gossip_address *ret_address, struct explanation *explanation);

/* Whether this machine lacks the address at present. */
bool loopback_lacks_address(const struct gossip_address *address);

#endif
