/*
 * The last nodes that were refused for an old key of the cluster.
 */
#ifndef GOSSIP_STRANGERS_H
#define GOSSIP_STRANGERS_H

#include "gossip/format/certificate.h"

constexpr int STRANGERS_MAX = 16;

struct stranger {
    uint8_t key[GOSSIP_KEY_SIZE];
    char name[GOSSIP_NAME_MAX + 1];
    struct gossip_address address;
    uint64_t heard_ms;
    uint32_t expiry; /* The bits of its certificate's rights that say when it expires. */
    struct write_limit limit;
};

struct strangers {
    struct stranger items[STRANGERS_MAX];
    size_t count;
};

#endif
