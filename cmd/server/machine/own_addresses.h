/*
 * Notices when this machine's IP addresses change. Then it may have moved to another network, and
 * the addresses of its peers may be out of date too.
 */
#ifndef CMD_OWN_ADDRESSES_H
#define CMD_OWN_ADDRESSES_H

#include <stdint.h>

struct own_addresses {
    int events; /* Readable if addresses may have changed; -1: the system does not tell. */
    uint64_t digest;
    bool is_due; /* They could not be read after the last event. */
};

void own_addresses_open(struct own_addresses *ret_addresses);
void own_addresses_close(struct own_addresses *addresses);

/* Whether the addresses have changed since the last call or since own_addresses_open(). */
bool own_addresses_changed(struct own_addresses *addresses);

#endif
