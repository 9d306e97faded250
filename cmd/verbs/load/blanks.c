#include "cmd/verbs/load/blanks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/crypto.h"

/* How a key was written first. A pipe can be long, so only a hash of the key is kept. */
struct load_spelling {
    uint64_t hash; /* 0: the slot is free. */
    uint32_t line;
    uint16_t before; /* Blanks. */
    uint16_t after;
};

static uint64_t hash_of(const char *key)
{
    uint64_t hash = gossip_table_hash(key, strlen(key));

    return hash ? hash : 1;
}

static struct load_spelling *slot_of(const struct load_blanks *blanks, uint64_t hash)
{
    size_t at = (size_t)(hash ^ hash >> 32) & (blanks->capacity - 1);

    while (blanks->slots[at].hash && blanks->slots[at].hash != hash)
        at = (at + 1) & (blanks->capacity - 1);
    return &blanks->slots[at];
}

static void grow(struct load_blanks *blanks)
{
    struct load_spelling *old = blanks->slots;
    size_t count = blanks->capacity;

    blanks->capacity = count > 0 ? 2 * count : 64;
    blanks->slots = room_new(blanks->capacity * sizeof(*old));
    for (size_t i = 0; i < count; i++)
        if (old[i].hash)
            *slot_of(blanks, old[i].hash) = old[i];
    free(old);
}

bool load_blanks_trim(struct load_blanks *blanks, struct load_input *input, char *key)
{
    size_t before = strspn(key, " ");
    size_t size = strlen(key + before);
    size_t after = 0;
    struct load_spelling spelling;
    struct load_spelling *first;

    for (; size > 0 && key[before + size - 1] == ' '; size--)
        after++;
    memmove(key, key + before, size);
    key[size] = '\0';
    if (size == 0)
        return true; /* An empty key has its own refusal. */
    if (before + after > 0 && blanks->trimmed++ == 0)
        blanks->line = input->number;
    if (blanks->count >= blanks->capacity / 4 * 3)
        grow(blanks);
    spelling = (struct load_spelling){hash_of(key), (uint32_t)input->number, (uint16_t)before,
                                      (uint16_t)after};
    first = slot_of(blanks, spelling.hash);
    if (!first->hash) {
        *first = spelling;
        blanks->count++;
    }
    return (first->before == spelling.before && first->after == spelling.after) ||
           load_input_refuse(input,
                             "only blanks around it tell this key from that of line %" PRIu32
                             "; rename or remove one of the two",
                             first->line);
}

void load_blanks_clear(struct load_blanks *blanks)
{
    free(blanks->slots);
    *blanks = (struct load_blanks){};
}
