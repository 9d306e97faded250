/*
 * The system's monotonic clock, for deadlines.
 */
#ifndef CMD_NOW_H
#define CMD_NOW_H

#include "gossip/gossip.h"

static inline uint64_t now_ms(void)
{
    struct gossip_time *time = gossip_system_time();

    return time->ops->monotonic_ms(time);
}

#endif
