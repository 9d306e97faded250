/*
 * The system's clocks: the monotonic one for deadlines, and the wall clock.
 */
#ifndef CMD_NOW_H
#define CMD_NOW_H

#include "gossip/gossip.h"

#include <limits.h>

static inline uint64_t now_of(struct gossip_time *time)
{
    return time->ops->monotonic_ms(time);
}

static inline uint64_t now_ms(void)
{
    return now_of(gossip_system_time());
}

static inline uint64_t now_wall_ms(void)
{
    struct gossip_time *time = gossip_system_time();

    return time->ops->wall_ms(time);
}

/* A timeout for poll() that ends at due_ms; UINT64_MAX: never. */
static inline int timeout_of(struct gossip_time *time, uint64_t due_ms)
{
    uint64_t now = now_of(time);

    if (due_ms == UINT64_MAX)
        return -1;
    return due_ms <= now ? 0 : due_ms - now < INT_MAX ? (int)(due_ms - now) : INT_MAX;
}

static inline int timeout_until(uint64_t due_ms)
{
    return timeout_of(gossip_system_time(), due_ms);
}

#endif
