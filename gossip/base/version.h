/*
 * The oldest release beside which this one works. Older members are named, and get no floor.
 */
#ifndef GOSSIP_VERSION_H
#define GOSSIP_VERSION_H

#include "gossip/membership.h"

#define VERSION_OLDEST_TEXT "0.13.0"

/* version is as in struct gossip_member. A member that has not told it counts as new enough. */
static inline bool version_is_too_old(uint64_t version)
{
    return version != 0 && version < GOSSIP_VERSION_NUMBER(0, 13, 0);
}

#endif
