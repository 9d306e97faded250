/*
 * Four ways to merge concurrent values, over the public calls. Copy what you need.
 * docs/explanation/values.md says what each loses, and merges.c shows it.
 *
 * Functions return an enum gossip_error if they fail. Those that write give a ticket, as
 * gossip_publish() does: the new value can be read once gossip_result_pop() has brought its result.
 */
#ifndef EXAMPLES_MERGE_H
#define EXAMPLES_MERGE_H

#include "gossip/values.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static inline int open_key(struct gossip *node, const char *key, struct gossip_values **ret_values)
{
    const struct gossip_query query = {.size = sizeof(query), .key = key};

    return gossip_values_open(node, &query, ret_values);
}

/* Writes data in place of the values that were read, and of no others. NULL deletes them. */
static inline int replace(struct gossip *node, const char *key, const struct gossip_values *read,
                          const void *data, size_t size, uint64_t *ret_ticket)
{
    const struct gossip_publication publication = {.size = sizeof(publication),
                                                   .key = key,
                                                   .data = data,
                                                   .data_size = size,
                                                   .deletes = data == NULL,
                                                   .context = gossip_values_context(read)};

    return gossip_publish_with(node, &publication, ret_ticket);
}

/* ---- Newest: the last writer wins. ---- */

/* Ends a conflict. Returns how many values that drops; 0: there is no conflict, and no ticket. */
static inline int merge_newest(struct gossip *node, const char *key, uint64_t *ret_ticket)
{
    struct gossip_value newest = {.size = sizeof(newest)};
    struct gossip_values *values = NULL;
    int result = open_key(node, key, &values);

    if (result >= 0)
        result = gossip_values_next(values, &newest);
    if (newest.count > 1)
        result = replace(node, key, values, newest.data, newest.data_size, ret_ticket);
    gossip_values_close(values);
    if (result < 0)
        return result;
    return newest.count > 1 ? (int)newest.count - 1 : 0;
}

/* ---- Union: a value is a list, "book,pen", and every item stays. ---- */

struct list {
    char text[4096];
    size_t size;
};

/* The size of the first item in text[size]. */
static inline size_t item_size(const char *text, size_t size)
{
    const char *comma = memchr(text, ',', size);

    return comma == NULL ? size : (size_t)(comma - text);
}

/* Appends an item, unless the list has it. LIMIT. */
static inline int list_add(struct list *list, const char *item, size_t size)
{
    for (size_t at = 0, other; at < list->size; at += other + 1) {
        other = item_size(list->text + at, list->size - at);
        if (other == size && memcmp(list->text + at, item, size) == 0)
            return GOSSIP_OK;
    }
    if (size >= sizeof(list->text) - list->size)
        return GOSSIP_ERR_LIMIT;
    if (list->size > 0)
        list->text[list->size++] = ',';
    memcpy(list->text + list->size, item, size);
    list->size += size;
    return GOSSIP_OK;
}

/* Ends a conflict. Returns 1, or 0 if there is no conflict, and no ticket. */
static inline int merge_union(struct gossip *node, const char *key, uint64_t *ret_ticket)
{
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values = NULL;
    struct list all = {.size = 0};
    int result = open_key(node, key, &values);

    while (result >= 0 && (result = gossip_values_next(values, &value)) == 1) {
        const char *text = (const char *)value.data;

        for (size_t at = 0, size; at < value.data_size && result >= 0; at += size + 1) {
            size = item_size(text + at, value.data_size - at);
            result = list_add(&all, text + at, size);
        }
    }
    if (result >= 0 && value.count > 1)
        result = replace(node, key, values, all.text, all.size, ret_ticket);
    gossip_values_close(values);
    return result < 0 ? result : value.count > 1;
}

/* ---- Set: each element is a key, "cart/book". A query for "cart/" lists them. ---- */

static inline int set_add(struct gossip *node, const char *key, uint64_t *ret_ticket)
{
    const struct gossip_publication publication = {.size = sizeof(publication), .key = key};

    return gossip_publish_with(node, &publication, ret_ticket);
}

/* Removes the adds that this node holds now. So a concurrent add wins. */
static inline int set_remove(struct gossip *node, const char *key, uint64_t *ret_ticket)
{
    struct gossip_values *values = NULL;
    int result = open_key(node, key, &values);

    if (result >= 0)
        result = replace(node, key, values, NULL, 0, ret_ticket);
    gossip_values_close(values);
    return result;
}

/* Returns 1 or 0. */
static inline int set_has(struct gossip *node, const char *key)
{
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values = NULL;
    int result = open_key(node, key, &values);

    if (result >= 0)
        result = gossip_values_next(values, &value);
    gossip_values_close(values);
    return result;
}

/* ---- Counter: each node writes only its own key, "stock/NODE", and readers add them up. ---- */

/* All that one node has added and taken away, written as "+12 -5". Both only grow. So if a restore
 * or a fork leaves a key with several values, the greater numbers count. */
struct share {
    int64_t added;
    int64_t taken;
};

/* 15 digits, so that the sum of thousands of shares cannot overflow. */
#define SHARE_MAX INT64_C(999999999999999)

/* Raises share to a value. INVALID if the value is no share. */
static inline int share_raise(struct share *share, const struct gossip_value *value)
{
    char text[40];
    int64_t added, taken;
    int end = 0;

    snprintf(text, sizeof(text), "%.*s", (int)value->data_size, (const char *)value->data);
    if (sscanf(text, "+%15" SCNd64 " -%15" SCNd64 "%n", &added, &taken, &end) != 2 ||
        (size_t)end != value->data_size || added < 0 || taken < 0)
        return GOSSIP_ERR_INVALID;
    share->added = added > share->added ? added : share->added;
    share->taken = taken > share->taken ? taken : share->taken;
    return GOSSIP_OK;
}

/* The key of this node's share ends in the start of its public key: names need not be unique. */
static inline int share_key(struct gossip *node, const char *prefix,
                            char ret_key[GOSSIP_VALUE_KEY_MAX + 1])
{
    struct gossip_author self;
    uint64_t id = 0;
    int result = gossip_author(node, gossip_self(node), &self);

    if (result < 0)
        return result;
    for (size_t i = 0; i < sizeof(id); i++)
        id = id << 8 | self.key[i];
    result = snprintf(ret_key, GOSSIP_VALUE_KEY_MAX + 1, "%s%016" PRIx64, prefix, id);
    return result > GOSSIP_VALUE_KEY_MAX ? GOSSIP_ERR_INVALID : GOSSIP_OK;
}

/* Adds amount, which may be negative. Wait for the result before you change the same counter again
 * at this node: else both changes start from the same share, and one may be lost. */
static inline int counter_add(struct gossip *node, const char *prefix, int32_t amount,
                              uint64_t *ret_ticket)
{
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values = NULL;
    struct share share = {0, 0};
    char key[GOSSIP_VALUE_KEY_MAX + 1], text[48];
    int result = share_key(node, prefix, key);

    if (result >= 0)
        result = open_key(node, key, &values);
    while (result >= 0 && (result = gossip_values_next(values, &value)) == 1)
        result = share_raise(&share, &value);
    if (amount > 0)
        share.added += amount;
    else
        share.taken -= amount;
    if (share.added > SHARE_MAX || share.taken > SHARE_MAX)
        result = GOSSIP_ERR_LIMIT;
    snprintf(text, sizeof(text), "+%" PRId64 " -%" PRId64, share.added, share.taken);
    if (result >= 0)
        result = replace(node, key, values, text, strlen(text), ret_ticket);
    gossip_values_close(values);
    return result;
}

static inline int counter_sum(struct gossip *node, const char *prefix, int64_t *ret_sum)
{
    const struct gossip_query query = {
        .size = sizeof(query), .key = prefix, .match = GOSSIP_MATCH_PREFIX};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values = NULL;
    struct share share = {0, 0};
    int64_t sum = 0;
    int result = gossip_values_open(node, &query, &values);

    while (result >= 0 && (result = gossip_values_next(values, &value)) == 1) {
        result = share_raise(&share, &value);
        if (value.index + 1 == value.count) { /* The last value of this key. */
            sum += share.added - share.taken;
            share = (struct share){0, 0};
        }
    }
    gossip_values_close(values);
    if (result >= 0)
        *ret_sum = sum;
    return result;
}

#endif
