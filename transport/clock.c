#include "transport/clock.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "gossip/base/hex.h"
#include "gossip/gossip.h"

constexpr int MS_PER_SECOND = 1000;
constexpr int NS_PER_MS = 1000000;

static uint64_t to_ms(const struct timespec *time)
{
    return (uint64_t)time->tv_sec * MS_PER_SECOND + (uint64_t)time->tv_nsec / NS_PER_MS;
}

/* Prefers CLOCK_BOOTTIME, which goes on while the machine sleeps. CLOCK_MONOTONIC stops then, so
 * that tokens and silences would look younger than they are. It is used only where a sandbox
 * refuses CLOCK_BOOTTIME. The two clocks never alternate, because a sandbox does not change its
 * rules. */
static uint64_t monotonic_ms(struct gossip_time *base)
{
    struct system_time *time = (struct system_time *)base;
    struct timespec now;

    if (time->read_clock(CLOCK_BOOTTIME, &now) < 0) {
        int result = time->read_clock(CLOCK_MONOTONIC, &now);

        assert(result == 0); /* Every Linux has it. */
    }
    return to_ms(&now);
}

static uint64_t wall_ms(struct gossip_time *base)
{
    struct system_time *time = (struct system_time *)base;
    struct timespec now;
    int result = time->read_clock(CLOCK_REALTIME, &now);

    assert(result == 0);
    return now.tv_sec < 0 ? 0 : to_ms(&now); /* The wall clock may be set to before 1970. */
}

/* Blocks only just after the machine has started, until the kernel has randomness. Nothing better
 * can be done then. */
static int draw_random(struct gossip_time *base, uint8_t *buffer, size_t size)
{
    struct system_time *time = (struct system_time *)base;
    size_t drawn = 0;

    while (drawn < size) {
        ssize_t count = time->draw_bytes(buffer + drawn, size - drawn, 0);

        if (count > 0)
            drawn += (size_t)count;
        else if (count == 0 || errno != EINTR)
            return GOSSIP_ERR_IO;
    }
    return GOSSIP_OK;
}

const struct gossip_time_ops system_time_ops = {
    .monotonic_ms = monotonic_ms,
    .wall_ms = wall_ms,
    .random = draw_random,
};

struct gossip_time *gossip_system_time(void)
{
    static struct system_time system_time = {
        .base = {&system_time_ops},
        .read_clock = clock_gettime,
        .draw_bytes = getrandom,
    };

    return &system_time.base;
}

void gossip_system_boot(uint8_t ret_id[GOSSIP_BOOT_ID_SIZE])
{
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    char digits[2 * GOSSIP_BOOT_ID_SIZE];
    size_t count = 0;

    for (int c; file != nullptr && count < sizeof(digits) && (c = getc(file)) != EOF;) {
        if (c != '-')
            digits[count++] = (char)c;
    }
    if (file != nullptr)
        fclose(file);
    if (count < sizeof(digits) || !hex_read(digits, GOSSIP_BOOT_ID_SIZE, ret_id))
        memset(ret_id, 0, GOSSIP_BOOT_ID_SIZE);
}
