#include "cmd/verbs/load/repeats.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/crypto.h"

struct load_repeat {
    uint64_t key[2];
    uint64_t value;
    uint64_t place;
    uint64_t line; /* 0: the slot is free. */
};

/* The hashes only tell the user's own rows apart, so their keys are no secret. */
static void hash_key(const char *key, uint64_t ret_hash[2])
{
    ret_hash[0] = gossip_table_hash(key, strlen(key));
    ret_hash[1] = gossip_short_hash((const uint8_t[GOSSIP_SHORT_KEY_SIZE]){1}, key, strlen(key));
}

/* The slot of key, or the free one where it belongs. */
static struct load_repeat *find(const struct load_repeats *repeats, const uint64_t key[2])
{
    size_t at = (size_t)key[0];

    for (;; at++) {
        struct load_repeat *slot = &repeats->slots[at & (repeats->capacity - 1)];

        if (slot->line == 0 || memcmp(slot->key, key, sizeof(slot->key)) == 0)
            return slot;
    }
}

static void grow(struct load_repeats *repeats)
{
    struct load_repeats old = *repeats;

    repeats->capacity = old.capacity > 0 ? 2 * old.capacity : 1024;
    repeats->slots = room_new(repeats->capacity * sizeof(*repeats->slots));
    for (size_t i = 0; i < old.capacity; i++)
        if (old.slots[i].line != 0)
            *find(repeats, old.slots[i].key) = old.slots[i];
    free(old.slots);
}

uint64_t load_repeats_note(struct load_repeats *repeats, const struct json_values *row,
                           uint64_t place, uint64_t line)
{
    struct load_repeat now = {.place = place, .line = line > 0 ? line : 1};
    struct load_repeat *slot;
    uint64_t other;

    hash_key(row->key, now.key);
    for (size_t i = 0; i < row->count; i++)
        now.value +=
            row->items[i].size > 0 ? gossip_table_hash(row->items[i].data, row->items[i].size) : 1;
    if (repeats->count >= repeats->capacity / 4 * 3)
        grow(repeats);
    slot = find(repeats, now.key);
    other = slot->value != now.value ? slot->line : 0;
    repeats->count += slot->line == 0;
    repeats->has_repeats = repeats->has_repeats || slot->line != 0;
    *slot = now;
    return other;
}

bool load_repeats_has(const struct load_repeats *repeats, const char *key, uint64_t place)
{
    uint64_t hashed[2];

    if (!repeats->has_repeats)
        return false;
    hash_key(key, hashed);
    return find(repeats, hashed)->place > place;
}

void load_repeats_clear(struct load_repeats *repeats)
{
    free(repeats->slots);
    *repeats = (struct load_repeats){};
}
