/*
 * The system's clocks, which a test puts forward by skipped_ms. Wrap gossip_system_time.
 */
#ifndef TESTS_SKIPPED_TIME_H
#define TESTS_SKIPPED_TIME_H

#include "gossip/transport.h"

static uint64_t skipped_ms;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names. */
struct gossip_time *__real_gossip_system_time(void);
struct gossip_time *__wrap_gossip_system_time(void);
/* NOLINTEND(bugprone-reserved-identifier) */

static uint64_t later_monotonic_ms(struct gossip_time *time)
{
    time = __real_gossip_system_time();
    return time->ops->monotonic_ms(time) + skipped_ms;
}

static uint64_t later_wall_ms(struct gossip_time *time)
{
    time = __real_gossip_system_time();
    return time->ops->wall_ms(time) + skipped_ms;
}

static int real_random(struct gossip_time *time, uint8_t *buffer, size_t size)
{
    time = __real_gossip_system_time();
    return time->ops->random(time, buffer, size);
}

struct gossip_time *__wrap_gossip_system_time(void)
{
    static const struct gossip_time_ops ops = {later_monotonic_ms, later_wall_ms, real_random};
    static struct gossip_time time = {&ops};

    return &time;
}

#endif
