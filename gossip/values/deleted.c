#include "gossip/values/deleted.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/state/outbox.h"

enum { STRETCHES_MAX = 1024 };

/* A range of keys without a value: it includes from, and ends just short of before. */
struct keys {
    char from[GOSSIP_VALUE_KEY_MAX + 1];
    char before[GOSSIP_VALUE_KEY_MAX + 1]; /* Empty: there is no end. */
    uint64_t count;                        /* About how many keys it has. */
    uint64_t delivery;                     /* When it last grew. */
};

struct deleted {
    struct keys *items[STRETCHES_MAX]; /* Ascending. */
    size_t count;
    /* Tells when the stretches are outdated, since a cut or a peer can bring values back without an
     * event. */
    uint64_t version;
};

static void drop(struct deleted *deleted, size_t index)
{
    free(deleted->items[index]);
    memmove(&deleted->items[index], &deleted->items[index + 1],
            (--deleted->count - index) * sizeof(struct keys *));
}

static void drop_all(struct deleted *deleted)
{
    while (deleted->count > 0)
        drop(deleted, deleted->count - 1);
}

void deleted_destroy(struct deleted *deleted)
{
    if (deleted != NULL)
        drop_all(deleted);
    free(deleted);
}

static void check_version(const struct gossip_node *node, struct deleted *deleted)
{
    uint64_t version = cuts_sum(node) + node->floor.marks.found;

    if (deleted->version != version)
        drop_all(deleted);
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

static void set_key(char to[GOSSIP_VALUE_KEY_MAX + 1], const char *key)
{
    memmove(to, key == NULL ? "" : key, key == NULL ? 1 : strlen(key) + 1);
}

/* Inserts a stretch. If the list is full, first drops the stretch with the fewest keys. */
static int insert(struct deleted *deleted, const struct keys *keys)
{
    struct keys *copy = malloc(sizeof(*copy));
    size_t place = 0;

    if (copy == NULL)
        return GOSSIP_ERR_NOMEM;
    *copy = *keys;
    if (deleted->count == STRETCHES_MAX) {
        for (size_t i = 1; i < deleted->count; i++)
            place = deleted->items[i]->count < deleted->items[place]->count ? i : place;
        drop(deleted, place);
    }
    place = place_of(deleted, copy->from);
    memmove(&deleted->items[place + 1], &deleted->items[place],
            (deleted->count++ - place) * sizeof(struct keys *));
    deleted->items[place] = copy;
    return GOSSIP_OK;
}

int deleted_add(struct gossip_node *node, struct deleted **all, const char *key, const char *next)
{
    struct keys keys = {.count = 1, .delivery = node->delivery};
    struct deleted *deleted = *all != NULL ? *all : (*all = calloc(1, sizeof(**all)));
    size_t place;

    if (deleted == NULL)
        return GOSSIP_ERR_NOMEM;
    check_version(node, deleted);
    set_key(keys.from, key);
    set_key(keys.before, next);
    place = place_of(deleted, key);
    if (place > 0 && compare_end(deleted->items[place - 1], key) >= 0)
        set_key(keys.from, deleted->items[--place]->from);
    while (place < deleted->count && compare_end(&keys, deleted->items[place]->from) >= 0) {
        if (keys.before[0] != '\0' && compare_end(deleted->items[place], keys.before) > 0)
            set_key(keys.before, deleted->items[place]->before);
        keys.count += deleted->items[place]->count;
        drop(deleted, place);
    }
    return insert(deleted, &keys);
}

int deleted_remove(struct deleted *deleted, const char *key, const char *next)
{
    size_t place = place_of(deleted, key);
    struct keys *left;
    struct keys right;

    if (place == 0 || compare_end(deleted->items[place - 1], key) <= 0)
        return GOSSIP_OK;
    left = deleted->items[place - 1];
    right = *left;
    set_key(left->before, key);
    if (next != NULL && compare_end(&right, next) > 0)
        right.count = left->count = (left->count + 1) / 2;
    else
        next = NULL;
    if (strcmp(left->from, key) == 0)
        drop(deleted, place - 1);
    set_key(right.from, next);
    return next == NULL ? GOSSIP_OK : insert(deleted, &right);
}

const char *deleted_find(struct gossip_node *node, struct deleted *deleted, const char *key,
                         uint64_t delivery)
{
    size_t place = deleted == NULL ? 0 : place_of(deleted, key);

    if (place == 0 || compare_end(deleted->items[place - 1], key) <= 0 ||
        deleted->items[place - 1]->delivery > delivery)
        return NULL;
    check_version(node, deleted);
    return deleted->count == 0 ? NULL : deleted->items[place - 1]->before;
}
