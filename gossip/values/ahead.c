#include "gossip/values/ahead.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/bytes.h"

/* A step of a listing looks at three entries: of the last key, of its own, and of the next. */
constexpr int ENTRIES_NEEDED = 3;
constexpr int ENTRIES_MAX = 128;
constexpr int BYTES_MAX = 65536;

struct ahead {
    struct gossip_table base;
    struct gossip_table *table;
    struct floor_marks marks; /* When the entries were read. */
    char from[GOSSIP_VALUE_KEY_MAX + 1];
    struct gossip_entry entries[ENTRIES_MAX];
    size_t count;
    size_t wanted;
    size_t at; /* Where the last search ended. */
    bool has_end;
    size_t size;
    uint8_t bytes[BYTES_MAX];
};

static bool is_before(const struct gossip_entry *entry, const uint8_t *from, size_t size)
{
    return bytes_compare(entry->key, entry->key_size, from, size) < 0;
}

/* Moves ahead->at to the first cached entry at or after from. Returns whether the cache holds the
 * next count entries of the table, or all that are left. */
static bool find(struct ahead *ahead, const uint8_t *from, size_t size, size_t count)
{
    while (ahead->at > 0 && !is_before(&ahead->entries[ahead->at - 1], from, size))
        ahead->at--;
    while (ahead->at < ahead->count && is_before(&ahead->entries[ahead->at], from, size))
        ahead->at++;
    return (ahead->has_end || ahead->at + count <= ahead->count) &&
           (ahead->at > 0 ||
            bytes_compare((const uint8_t *)ahead->from, strlen(ahead->from), from, size) <= 0);
}

static int scan(struct gossip_table *base, uint32_t space, const uint8_t *from, size_t size,
                gossip_entry_visit *visit, void *context)
{
    struct ahead *ahead = (struct ahead *)base;
    int result = 0;

    if (space == SPACE_KEPT + ahead->marks.side && find(ahead, from, size, 1)) {
        for (size_t i = ahead->at; i < ahead->count && result == 0; i++)
            result = visit(context, &ahead->entries[i]);
        if (result != 0 || ahead->has_end)
            return result;
        from = ahead->entries[ahead->count - 1].key;
        size = ahead->entries[ahead->count - 1].key_size + 1;
    }
    return ahead->table->ops->scan(ahead->table, space, from, size, visit, context);
}

/* Copies an entry into the cache. We put a zero byte behind its key: with that byte it is the next
 * possible key, at which a scan can go on. */
static int copy_entry(void *context, const struct gossip_entry *entry)
{
    struct ahead *ahead = context;
    uint8_t *key = ahead->bytes + ahead->size;

    if (entry->key_size + entry->value_size >= BYTES_MAX - ahead->size)
        return 1;
    memcpy(key, entry->key, entry->key_size);
    key[entry->key_size] = 0;
    memcpy(key + entry->key_size + 1, entry->value, entry->value_size);
    ahead->size += entry->key_size + 1 + entry->value_size;
    ahead->entries[ahead->count++] = (struct gossip_entry){
        entry->space, key, entry->key_size, key + entry->key_size + 1, entry->value_size};
    return ahead->count == ahead->wanted || ahead->count == ENTRIES_MAX;
}

static bool is_fresh(const struct gossip_node *node, const struct ahead *ahead)
{
    return ahead != nullptr && memcmp(&ahead->marks, &node->floor.marks, sizeof(ahead->marks)) == 0;
}

int ahead_read(const struct gossip_node *node, struct ahead **ahead, const char *key, size_t count)
{
    static const struct gossip_table_ops ops = {.size = sizeof(ops), .scan = scan};
    struct kept kept = kept_of(node);
    struct ahead *copy = *ahead;
    int result;

    /* Do not cache while a patch is being applied (side > 1). Entries then change although the
     * marks do not, so we could not tell that the cache is stale. */
    if (!node->floor.exists || kept.side > 1 || count <= ENTRIES_NEEDED ||
        (is_fresh(node, copy) && find(copy, (const uint8_t *)key, strlen(key), ENTRIES_NEEDED)))
        return GOSSIP_OK;
    if (copy == nullptr && (copy = *ahead = malloc(sizeof(*copy))) == nullptr)
        return GOSSIP_ERR_NOMEM;
    copy->base.ops = &ops;
    copy->table = kept.table;
    copy->marks = node->floor.marks;
    copy->count = copy->at = copy->size = 0;
    copy->wanted = count;
    memcpy(copy->from, key, strlen(key) + 1);
    result = kept.table->ops->scan(kept.table, SPACE_KEPT + kept.side, (const uint8_t *)key,
                                   strlen(key), copy_entry, copy);
    copy->has_end = result == 0;
    return result < 0 ? result : GOSSIP_OK;
}

struct kept ahead_kept(const struct gossip_node *node, struct ahead *ahead)
{
    struct kept kept = kept_of(node);

    kept.table = is_fresh(node, ahead) ? &ahead->base : kept.table;
    return kept;
}
