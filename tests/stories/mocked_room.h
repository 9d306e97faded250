/* Helpers for the tests that mock the size of a store and the saver of exports. */
#ifndef TESTS_MOCKED_ROOM_H
#define TESTS_MOCKED_ROOM_H

#include "tests/support/by_hand.h"

#include "gossip/format/archive.h"
#include "gossip/format/token.h"
#include "gossip/view.h"

constexpr int MIB = 1 << 20;
constexpr int TTL_MS = 5000;
constexpr int TURN_MS = 2000;
constexpr int PATIENCE_MS = 128000;
constexpr int NEVER_MS = 200000;

static inline size_t count_values(struct gossip *gossip)
{
    const struct gossip_query all = {sizeof(all), "", GOSSIP_MATCH_PREFIX};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values;
    size_t count = 0;

    assert_int_equal(gossip_values_open(gossip, &all, &values), GOSSIP_OK);
    while (gossip_values_next(values, &value) == 1)
        count++;
    gossip_values_close(values);
    return count;
}

constexpr int LIMIT = 16 * MIB;
constexpr int STEP = LIMIT / 16;
constexpr int USABLE = 12 * MIB;
constexpr int PRUNES_AT = USABLE - 2 * STEP;
constexpr int FULL_AT = USABLE - STEP - STEP / 8;

/* What the store and the saver say of their room. */
static struct gossip_usage usage;
static uint64_t others;
static uint64_t store_limit;
static struct gossip_table_ops mocked_ops;

static inline int measure_store(struct gossip_table *, struct gossip_usage *ret_usage)
{
    *ret_usage = usage;
    return GOSSIP_OK;
}

static inline void limit_store(struct gossip_table *, uint64_t bytes)
{
    store_limit = bytes;
}

static struct mock_saver {
    struct gossip_saver base;
    int write_error;
    int finish_error;
    unsigned finished;
    unsigned discarded;
} saver;

static inline int write_export(struct gossip_saver *, const uint8_t *, size_t)
{
    return saver.write_error;
}

static inline int finish_export(struct gossip_saver *, const char **ret_name)
{
    *ret_name = "export";
    saver.finished += saver.finish_error == GOSSIP_OK;
    return saver.finish_error;
}

static inline void discard_export(struct gossip_saver *)
{
    saver.discarded++;
}

static inline int measure_exports(struct gossip_saver *, uint64_t *ret_bytes)
{
    *ret_bytes = others;
    return GOSSIP_OK;
}

static inline void mock_saver(struct gossip *gossip)
{
    static const struct gossip_saver_ops ops = {sizeof(ops), write_export, finish_export,
                                                discard_export, measure_exports};

    saver = (struct mock_saver){.base.ops = &ops};
    others = 0;
    gossip->options.saver = &saver.base;
}

/* The first of two nodes has two values that the other has too. */
static inline struct gossip *begin_limited(struct story *story)
{

    struct world *world = begin_with(story, 2, (struct world_options){.store_max = LIMIT});
    struct gossip *gossip = pause_all(world);

    put(gossip, "a", 0);
    put(gossip, "b", 0);
    settle(world);
    mocked_ops = *gossip->node->floor.table->ops;
    mocked_ops.measure = measure_store;
    mocked_ops.limit = limit_store;
    gossip->node->floor.table->ops = &mocked_ops;
    usage = (struct gossip_usage){.usable = USABLE};
    mock_saver(gossip);
    return gossip;
}

/* A node alone, with so many values. */
static inline struct gossip *begin_with_values(struct story *story, unsigned count)
{
    struct gossip *gossip = pause_all(begin(story, 1));

    for (unsigned i = 0; i < count; i++)
        put(gossip, (char[]){(char)('a' + i), '\0'}, 0);
    return gossip;
}

#endif
