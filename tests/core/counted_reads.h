/*
 * Counts the events that a halted node reads from its store, so that tests can judge cost without a
 * clock.
 */
#ifndef TESTS_COUNTED_READS_H
#define TESTS_COUNTED_READS_H

#include <stdio.h>

#include "tests/core/halted.h"

static uint64_t events_shown;
static const struct gossip_store_ops *uncounted_ops;

struct counted_visit {
    gossip_record_visit *visit;
    void *context;
};

static inline int count_event(void *context, const struct gossip_record *record)
{
    const struct counted_visit *counted = context;

    events_shown++;
    return counted->visit(counted->context, record);
}

static inline int counted_read(struct gossip_store *store, uint32_t author, uint64_t first,
                               uint64_t last, gossip_record_visit *visit, void *context)
{
    return uncounted_ops->read(store, author, first, last, count_event,
                               &(struct counted_visit){visit, context});
}

static inline int counted_follow(struct gossip_store *store, uint64_t after,
                                 gossip_record_visit *visit, void *context)
{
    return uncounted_ops->follow(store, after, count_event,
                                 &(struct counted_visit){visit, context});
}

/* Counts from 0. */
static inline void count_reads(struct gossip_node *node)
{
    static struct gossip_store_ops ops;

    events_shown = 0;
    if (node->options.store->ops == &ops)
        return;
    uncounted_ops = node->options.store->ops;
    ops = *uncounted_ops;
    ops.read = counted_read;
    ops.follow = counted_follow;
    node->options.store->ops = &ops;
}

/* Writes count puts of so many bytes, to the keys from prefix0 to just below keys in turn. */
static inline void put_many(struct gossip_node *node, const char *prefix, unsigned keys,
                            unsigned count, size_t size)
{
    for (unsigned i = 1; i <= count; i++) {
        struct publish_terms terms = {};

        snprintf(terms.key, sizeof(terms.key), "%s%u", prefix, i % keys);
        OK(try_publish(node, &terms, size));
        if (i % 64 == 0 || i == count || size > 1000) {
            commit(node);
            lose_mail();
        }
    }
}

#endif
