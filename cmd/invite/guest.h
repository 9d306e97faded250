/*
 * Uses an invitation: asks the inviter to admit a new key.
 */
#ifndef CMD_INVITE_GUEST_H
#define CMD_INVITE_GUEST_H

#include "cmd/invite/datagrams.h"

enum { GUEST_TIMEOUT_MS = 10000 };

struct guest {
    const char *verb; /* For errors. */
    struct invite_line line;
    const char *name;
    const struct gossip_identity *old; /* The identity that the new one replaces; or NULL. */
    uint64_t old_events;
    uint32_t timeout_ms;
    char answered[INVITE_ADDRESSES_SIZE]; /* Is set to the address at which the inviter is. */
};

/* Makes a key and has it admitted. *ret_identity is the caller's. Prints an error. */
enum exit_code guest_ask(struct guest *guest, struct gossip_identity **ret_identity);

#endif
