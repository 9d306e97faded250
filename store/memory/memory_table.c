#include "store/memory/memory_table.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/bytes.h"
#include "gossip/gossip.h"
#include "store/memory/memory.h"

struct memory_entry {
    struct gossip_entry entry;
    struct memory_entry *next; /* In a save: the entry after this one. */
    uint8_t bytes[];           /* The key, then the value. */
};

static int compare(const struct gossip_entry *a, const struct gossip_entry *b)
{
    if (a->space != b->space)
        return a->space < b->space ? -1 : 1;
    return bytes_compare(a->key, a->key_size, b->key, b->key_size);
}

/* The place of the first entry that is not less than sought. */
static size_t place_of(const struct memory_table *table, const struct gossip_entry *sought)
{
    size_t low = 0;

    for (size_t high = table->count; low < high;) {
        size_t middle = low + (high - low) / 2;

        if (compare(&table->entries[middle]->entry, sought) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void free_all(struct memory_entry *first)
{
    while (first != nullptr) {
        struct memory_entry *next = first->next;

        free(first);
        first = next;
    }
}

/* Returns a list of copies; NULL without memory. */
static struct memory_entry *copy_all(const struct gossip_entry *entries, size_t count)
{
    struct memory_entry *first = nullptr;

    for (; count > 0; count--) {
        const struct gossip_entry *entry = &entries[count - 1];
        struct memory_entry *copy = malloc(sizeof(*copy) + entry->key_size + entry->value_size);

        if (copy == nullptr)
            break;
        copy->entry = *entry;
        copy->entry.key = memcpy(copy->bytes, entry->key, entry->key_size);
        if (entry->value != nullptr)
            copy->entry.value =
                memcpy(copy->bytes + entry->key_size, entry->value, entry->value_size);
        copy->next = first;
        first = copy;
    }
    if (count == 0)
        return first;
    free_all(first);
    return nullptr;
}

/* Takes copy into the table, which has room for it. */
static void put(struct memory_table *table, struct memory_entry *copy)
{
    size_t place = place_of(table, &copy->entry);
    struct memory_entry **slot = &table->entries[place];
    size_t removed = place < table->count && compare(&(*slot)->entry, &copy->entry) == 0;
    size_t added = copy->entry.value != nullptr;

    if (removed)
        free(*slot);
    memmove(slot + added, slot + removed, (table->count - place - removed) * sizeof(void *));
    table->count = table->count + added - removed;
    if (added)
        *slot = copy;
    else
        free(copy);
}

[[nodiscard]] static int table_commit(struct gossip_table *base, const struct gossip_commit *commit)
{
    size_t count = commit->entry_count;
    struct memory_table *table = (struct memory_table *)base;
    struct memory_entry *copy = nullptr;
    struct memory_entry **wider;
    int error = memory_store_check_process(table->store);

    if (error < 0)
        return error;
    wider =
        array_reserve(table->entries, &table->capacity, table->count + count + 1, sizeof(void *));
    if (wider != nullptr) {
        table->entries = wider;
        copy = copy_all(commit->entries, count);
    }
    if (copy == nullptr && count > 0) {
        explanation_set(table->explanation, "out of memory: nothing was stored");
        return GOSSIP_ERR_NOMEM;
    }
    if (commit->record_count > 0)
        error = table->store->ops->save(table->store, commit->records, commit->record_count);
    if (error < 0) {
        free_all(copy);
        return error;
    }
    memory_store_remove(table->store, commit->removals, commit->removal_count);
    while (copy != nullptr) {
        struct memory_entry *next = copy->next;

        put(table, copy);
        copy = next;
    }
    return GOSSIP_OK;
}

[[nodiscard]] static int table_save(struct gossip_table *table, const struct gossip_entry *entries,
                                    size_t count)
{
    return table_commit(table, &(struct gossip_commit){.entries = entries, .entry_count = count});
}

static int table_scan(struct gossip_table *base, uint32_t space, const uint8_t *from,
                      size_t from_size, gossip_entry_visit *visit, void *context)
{
    const struct memory_table *table = (struct memory_table *)base;
    size_t place = place_of(table, &(struct gossip_entry){space, from, from_size, nullptr, 0});
    int result = 0;

    while (result == 0 && place < table->count && table->entries[place]->entry.space == space)
        result = visit(context, &table->entries[place++]->entry);
    return result;
}

void memory_table_start(struct memory_table *table, struct gossip_store *store,
                        struct explanation *explanation)
{
    static const struct gossip_table_ops ops = {
        .size = sizeof(ops), .save = table_save, .scan = table_scan, .commit = table_commit};

    *table = (struct memory_table){.base.ops = &ops, .store = store, .explanation = explanation};
}

void memory_table_clear(struct memory_table *table)
{
    for (size_t i = 0; i < table->count; i++)
        free(table->entries[i]);
    free(table->entries);
}
