#include "gossip/values/deleted.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"

/* Each living key may end a stretch. This is enough for 100,000 of them with 16 bytes each. */
constexpr int BYTES_MAX = 6 << 20;

/* A range of keys without a value: it includes from, and ends just short of before. */
struct keys {
    uint64_t count;     /* About how many keys it has. */
    uint64_t delivery;  /* When it last grew. */
    const char *before; /* Stands behind from. Empty: there is no end. */
    char from[];
};

struct deleted {
    struct keys **items; /* Ascending. */
    size_t count;
    size_t capacity;
    size_t bytes;
    /* Tells when the stretches are outdated, since a cut or a peer can bring values back without an
     * event. */
    uint64_t version;
};

static size_t size_of(const char *from, const char *before)
{
    return sizeof(struct keys) + strlen(from) + strlen(before) + 2;
}

static void release(struct deleted *deleted, struct keys *keys)
{
    deleted->bytes -= size_of(keys->from, keys->before);
    free(keys);
}

/* Drops the stretches that have at most so many keys. */
static void drop_short(struct deleted *deleted, uint64_t count)
{
    size_t left = 0;

    for (size_t i = 0; i < deleted->count; i++) {
        if (deleted->items[i]->count <= count)
            release(deleted, deleted->items[i]);
        else
            deleted->items[left++] = deleted->items[i];
    }
    deleted->count = left;
}

void deleted_destroy(struct deleted *deleted)
{
    if (deleted == nullptr)
        return;
    drop_short(deleted, UINT64_MAX);
    free(deleted->items);
    free(deleted);
}

static void check_version(const struct gossip_node *node, struct deleted *deleted)
{
    uint64_t version = authors_sum_cuts(&node->authors) + node->floor.marks.found;

    if (deleted->version != version)
        drop_short(deleted, UINT64_MAX);
    deleted->version = version;
}

/* How many stretches begin at key or before it. */
static size_t place_of(const struct deleted *deleted, const char *key)
{
    size_t low = 0;

    for (size_t high = deleted->count; low < high;) {
        size_t middle = low + (high - low) / 2;

        if (strcmp(deleted->items[middle]->from, key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Like strcmp() for the end of a stretch. */
static int compare_end(const struct keys *keys, const char *key)
{
    return keys->before[0] == '\0' ? 1 : strcmp(keys->before, key);
}

/* Puts a stretch in the place of those from first to just short of end. from may point into those,
 * and so may like->before. */
static int replace(struct deleted *deleted, size_t first, size_t end, const char *from,
                   const struct keys *like)
{
    struct keys **items = array_reserve(deleted->items, &deleted->capacity, deleted->count + 1,
                                        sizeof(struct keys *));
    size_t size = strlen(from) + 1;
    struct keys *keys;

    if (items == nullptr)
        return GOSSIP_ERR_NOMEM;
    deleted->items = items;
    keys = malloc(size_of(from, like->before));
    if (keys == nullptr)
        return GOSSIP_ERR_NOMEM;
    *keys = *like;
    memcpy(keys->from, from, size);
    keys->before = memcpy(keys->from + size, like->before, strlen(like->before) + 1);
    deleted->bytes += size_of(from, like->before);
    for (size_t i = first; i < end; i++)
        release(deleted, items[i]);
    if (end != first + 1)
        memmove(items + first + 1, items + end, (deleted->count - end) * sizeof(struct keys *));
    items[first] = keys;
    deleted->count = deleted->count + 1 - (end - first);
    return GOSSIP_OK;
}

/* Frees a good part at once, since each pass looks at all stretches. */
static void make_room(struct deleted *deleted)
{
    if (deleted->bytes <= BYTES_MAX)
        return;
    for (uint64_t count = 1; deleted->bytes > BYTES_MAX - BYTES_MAX / 8; count += 1 + count / 4)
        drop_short(deleted, count);
}

int deleted_add(struct gossip_node *node, struct deleted **all, const char *key, const char *next)
{
    struct keys keys = {
        .count = 1, .delivery = node->delivery, .before = next == nullptr ? "" : next};
    struct deleted *deleted = *all != nullptr ? *all : (*all = calloc(1, sizeof(**all)));
    size_t first;
    size_t end;

    if (deleted == nullptr)
        return GOSSIP_ERR_NOMEM;
    check_version(node, deleted);
    make_room(deleted);
    first = place_of(deleted, key);
    if (first > 0 && compare_end(deleted->items[first - 1], key) >= 0)
        key = deleted->items[--first]->from;
    for (end = first; end < deleted->count && compare_end(&keys, deleted->items[end]->from) >= 0;
         end++) {
        if (keys.before[0] != '\0' && compare_end(deleted->items[end], keys.before) > 0)
            keys.before = deleted->items[end]->before;
        keys.count += deleted->items[end]->count;
    }
    return replace(deleted, first, end, key, &keys);
}

int deleted_remove(struct deleted *deleted, const char *key, const char *next)
{
    size_t place = place_of(deleted, key);
    struct keys *whole;
    int error = GOSSIP_OK;

    if (place == 0 || compare_end(deleted->items[place - 1], key) <= 0)
        return GOSSIP_OK;
    whole = deleted->items[place - 1];
    if (next != nullptr && compare_end(whole, next) > 0) {
        whole->count = (whole->count + 1) / 2;
        error = replace(deleted, place, place, next, whole);
    }
    if (strcmp(whole->from, key) == 0) {
        release(deleted, whole);
        memmove(deleted->items + place - 1, deleted->items + place,
                (deleted->count-- - place) * sizeof(struct keys *));
    } else if (error >= 0) {
        error = replace(
            deleted, place - 1, place, whole->from,
            &(struct keys){.count = whole->count, .delivery = whole->delivery, .before = key});
    }
    if (error < 0)
        drop_short(deleted, UINT64_MAX); /* No stretch may hide the key. */
    make_room(deleted);
    return error;
}

const char *deleted_find(struct gossip_node *node, struct deleted *deleted, const char *key,
                         uint64_t delivery)
{
    size_t place = deleted == nullptr ? 0 : place_of(deleted, key);

    if (place == 0 || compare_end(deleted->items[place - 1], key) <= 0 ||
        deleted->items[place - 1]->delivery > delivery)
        return nullptr;
    check_version(node, deleted);
    return deleted->count == 0 ? nullptr : deleted->items[place - 1]->before;
}
