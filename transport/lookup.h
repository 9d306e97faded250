/*
 * Looks up "HOST:PORT" and returns all its addresses.
 *
 * For a name, this asks the system's resolver, which may take seconds.
 */
#ifndef TRANSPORT_LOOKUP_H
#define TRANSPORT_LOOKUP_H

#include "gossip/base/explanation.h"
#include "gossip/transport.h"
#include "transport/system.h"

enum lookup_purpose {
    LOOKUP_TO_LISTEN, /* An empty host: all addresses of both families. Port 0: any port. */
    LOOKUP_TO_SEND,   /* The host must not be empty, and the port must not be 0. */
};

/* Returns at least one address and none twice, each with the port of text. *ret_addresses is the
 * caller's to free with free(). INVALID, NOT_FOUND, IO (the resolver failed), NOMEM; each is
 * explained. */
int lookup(const struct transport_system *system, const char *text, enum lookup_purpose purpose,
           struct explanation *explanation, struct gossip_address **ret_addresses,
           size_t *ret_count);

#endif
