/*
 * GOSSIP_TEST_SHIFT=N gives each virtual world another seed, for scripts/shake. A change of the
 * protocol does the same to a test: its steps stay, and all that chance decides falls otherwise.
 *
 * The linker puts this in front of the simulator (--wrap). A story still sees its own seed, by
 * which many choose their cases, and the lab still prints the seed that it was given.
 */
#include <stdio.h>
#include <stdlib.h>

#include "cmd/lab/sim/world/world.h"

/* A world chooses its cryptography and its disks by the seed's remainder. That stays the same. */
constexpr int SHIFT_SEEDS = 2520;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names. */
typeof(world_create) __real_world_create, __wrap_world_create;

struct world *__wrap_world_create(const struct world_options *options)
{
    const char *shift = getenv("GOSSIP_TEST_SHIFT");
    const char *marker = getenv("GOSSIP_TEST_SHIFTED");
    struct world_options shifted = *options;

    if (marker != nullptr)
        (void)remove(marker); /* Tells scripts/shake that this test has seeds. */
    if (shift != nullptr)
        shifted.seed += SHIFT_SEEDS * strtoull(shift, nullptr, 10);
    return __real_world_create(&shifted);
}
/* NOLINTEND(bugprone-reserved-identifier) */
