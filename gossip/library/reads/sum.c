#include "gossip/library/reads/sum.h"

#include "gossip/values.h"

#include <stdckdint.h>
#include <string.h>

#include "gossip/base/options.h"
#include "gossip/library/handle.h"
#include "gossip/values/counter.h"

/* Totals may leave the range of 64 bits and come back, in whatever order they are read. */
struct sum {
    int64_t low;
    int64_t wraps;
};

static int add_total(const char *prefix, const struct gossip_listed *listed, struct sum *sum)
{
    struct gossip_value value = {.size = sizeof(value)};
    int found = gossip_values_next(listed->values, &value);
    int64_t total;

    if (found < 0)
        return found;
    if (!counter_has_key(prefix, listed->key))
        return GOSSIP_ERR_FOREIGN;
    if (listed->count > 1)
        return GOSSIP_ERR_STALE;
    if (!counter_read_total(value.data, value.data_size, &total))
        return GOSSIP_ERR_FOREIGN;
    if (ckd_add(&sum->low, sum->low, total))
        sum->wraps += total < 0 ? -1 : 1;
    return GOSSIP_OK;
}

int gossip_sum(struct gossip *gossip, const struct gossip_query *given, int64_t *ret_sum,
               char *ret_key)
{
    struct gossip_listed listed = {.size = sizeof(listed)};
    struct gossip_listing *listing = nullptr;
    char prefix[GOSSIP_VALUE_KEY_MAX + 1];
    struct gossip_query query;
    struct sum sum = {};
    int result;

    if (!options_read(&query, sizeof(query), sizeof(query), given) || query.key == nullptr ||
        query.match != GOSSIP_MATCH_KEY || query.after != nullptr ||
        !counter_prefix(query.key, prefix))
        return GOSSIP_ERR_INVALID;
    result = gossip_listing_open(
        gossip,
        &(struct gossip_listing_query){.size = sizeof(struct gossip_listing_query),
                                       .prefix = prefix,
                                       .delimiter = "/",
                                       .with_values = true,
                                       .partial = query.partial},
        &listing);
    /* The index was complete at the opening, so INDEXING only offers a pause. */
    while (result >= 0 && (result = gossip_listing_next(listing, &listed)) != 0) {
        if (result == GOSSIP_ERR_INDEXING)
            result = GOSSIP_OK;
        else if (result > 0 && !listed.is_folder)
            result = add_total(prefix, &listed, &sum);
    }
    if (ret_key != nullptr && listed.key != nullptr &&
        (result == GOSSIP_ERR_STALE || result == GOSSIP_ERR_FOREIGN))
        memcpy(ret_key, listed.key, strlen(listed.key) + 1);
    gossip_listing_close(listing);
    if (result < 0 || sum.wraps != 0)
        return result < 0 ? result : GOSSIP_ERR_LIMIT;
    *ret_sum = sum.low;
    return GOSSIP_OK;
}

bool host_is_total(const struct gossip *gossip, const char *key)
{
    uint8_t id[GOSSIP_ID_SIZE];

    return counter_read_author(key, id) && authors_find(&gossip->node->authors, id) != NO_AUTHOR;
}
