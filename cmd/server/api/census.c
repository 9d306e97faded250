#include "cmd/server/api/census.h"

#include <stdio.h>

#include "cmd/base/now.h"
#include "gossip/values.h"

enum { SLICE_MS = 50 };

static uint64_t count_changes(struct gossip *gossip)
{
    struct gossip_floor floor = {.size = sizeof(floor)};

    return gossip_signed_count(gossip) +
           (gossip_floor(gossip, &floor) == GOSSIP_OK ? floor.taken : 0);
}

/* Returns 1 if keys are left. With deletes, no call passes over a million deleted keys. */
static int count_slice(struct census *census, struct gossip *gossip)
{
    struct gossip_query query = {.size = sizeof(query),
                                 .key = "",
                                 .match = GOSSIP_MATCH_PREFIX,
                                 .with_deletes = true,
                                 .after = *census->after ? census->after : NULL};
    struct gossip_value value = {.size = sizeof(value)};
    uint64_t end_ms = now_ms() + SLICE_MS;
    struct gossip_values *values;
    int found = gossip_values_open(gossip, &query, &values);

    if (found < 0)
        return found;
    do {
        found = gossip_values_next(values, &value);
        if (found <= 0 || value.index > 0)
            continue;
        census->so_far.keys += value.count > 0;
        census->so_far.conflicts += value.count > 1;
        snprintf(census->after, sizeof(census->after), "%s", value.key);
    } while (found > 0 && now_ms() < end_ms);
    gossip_values_close(values);
    return found;
}

const struct key_count *census_go_on(struct census *census, struct gossip *gossip)
{
    if (!*census->after) {
        if (census->has_count && census->delivery == gossip_last_delivery(gossip) &&
            census->changes == count_changes(gossip))
            return &census->count;
        census->so_far = (struct key_count){0};
        census->delivery = gossip_last_delivery(gossip);
        census->changes = count_changes(gossip);
    }
    switch (count_slice(census, gossip)) {
    case 0:
        census->count = census->so_far;
        census->has_count = true;
        *census->after = '\0';
        break;
    case 1:
        break;
    default: /* An old figure would mislead. A damaged store shows in other figures. */
        *census = (struct census){0};
    }
    return census->has_count ? &census->count : NULL;
}
