/*
 * Three ways to merge concurrent values, over the public calls. Copy what you need.
 * merges.c shows what each loses, and docs/how-to/modelling.md says which to choose.
 *
 * Functions return an enum gossip_error if they fail. Those that write give a ticket, as
 * gossip_publish() does: the new value can be read once gossip_result_pop() has brought its result.
 */
#ifndef EXAMPLES_MERGE_H
#define EXAMPLES_MERGE_H

#include "gossip/values.h"

#include <stdio.h>
#include <string.h>

static inline int open_key(struct gossip *node, const char *key, struct gossip_values **ret_values)
{
    const struct gossip_query query = {.size = sizeof(query), .key = key};

    return gossip_values_open(node, &query, ret_values);
}

/* Writes data in place of the values that were read, and of no others. NULL deletes them. The new
 * value has no ttl. */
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

/* Appends the items of a value. LIMIT. */
static inline int list_add_all(struct list *list, const struct gossip_value *value)
{
    const char *text = (const char *)value->data;
    int error = GOSSIP_OK;

    for (size_t at = 0, size; at < value->data_size && error >= 0; at += size + 1) {
        size = item_size(text + at, value->data_size - at);
        error = list_add(list, text + at, size);
    }
    return error;
}

/* Ends a conflict. Returns 1, or 0 if there is no conflict, and no ticket. */
static inline int merge_union(struct gossip *node, const char *key, uint64_t *ret_ticket)
{
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values = NULL;
    struct list all = {.size = 0};
    int result = open_key(node, key, &values);

    while (result >= 0 && (result = gossip_values_next(values, &value)) == 1)
        result = list_add_all(&all, &value);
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

#endif
