#include "cmd/server/api/counting.h"

#include "cmd/base/now.h"
#include "gossip/base/least.h"
#include "gossip/library/reads/census.h"

constexpr uint64_t WANTED_MS = 300000;
constexpr uint64_t IDLE_SLICE_MS = 2;
/* A request takes several turns, and should not meet a slice in each. */
constexpr uint64_t IDLE_PAUSE_MS = 2;
constexpr uint64_t QUIET_MS = 1000;
/* After a pass, a node that goes on writing rests this many times as long. */
constexpr uint64_t REST_FACTOR = 50;

static void count_for(struct counting *counting, struct gossip *gossip, uint64_t ms)
{
    uint64_t end_ms = now_ms() + ms;
    int result;

    while ((result = census_work(gossip)) > 0 && now_ms() < end_ms)
        continue;
    counting->is_under_way = result > 0;
    if (result < 0 && result != GOSSIP_ERR_INDEXING)
        counting->wanted_ms = 0; /* A damaged store shows in other figures. */
    if (result > 0)
        return;
    counting->due_ms = now_ms() + QUIET_MS;
    counting->rest_ms = most(counting->rest_ms, now_ms() + REST_FACTOR * counting->idle_ms);
    counting->idle_ms = 0;
    counting->delivery = gossip_last_delivery(gossip);
}

void counting_begin(struct counting *counting, struct gossip *gossip)
{
    if (census_meets_deletes(gossip))
        counting->wanted_ms = now_ms() + WANTED_MS;
}

const struct key_count *counting_go_on(struct counting *counting, struct gossip *gossip,
                                       uint64_t ms)
{
    const struct census_count *count;

    counting->wanted_ms = now_ms() + WANTED_MS;
    count_for(counting, gossip, ms);
    if (counting->is_under_way)
        counting->due_ms = least(counting->due_ms, now_ms() + IDLE_PAUSE_MS);
    count = census_last(gossip);
    if (!count)
        return nullptr;
    counting->count =
        (struct key_count){count->keys, count->conflicts,
                           census_is_current(gossip) ? 0 : most(census_age_ms(gossip), 1)};
    return &counting->count;
}

uint64_t counting_due_ms(const struct counting *counting, const struct gossip *gossip)
{
    return counting->wanted_ms > counting->due_ms && counting->wanted_ms > now_ms() &&
                   !census_is_current(gossip)
               ? counting->due_ms
               : UINT64_MAX;
}

void counting_use_pause(struct counting *counting, struct gossip *gossip)
{
    if (counting_due_ms(counting, gossip) > now_ms())
        return;
    if (!counting->is_under_way && now_ms() < counting->rest_ms &&
        counting->delivery != gossip_last_delivery(gossip)) {
        counting->delivery = gossip_last_delivery(gossip);
        counting->due_ms = now_ms() + QUIET_MS;
        return;
    }
    counting->idle_ms += IDLE_SLICE_MS;
    counting->due_ms = now_ms() + IDLE_SLICE_MS + IDLE_PAUSE_MS;
    count_for(counting, gossip, IDLE_SLICE_MS);
}
