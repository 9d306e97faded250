#include "gossip/values/sole.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/crypto.h"
#include "gossip/base/least.h"
#include "gossip/base/small_limits.h"

/* A slot has the top 16 bits of a key's hash. Below them is a delivery number; or else KEPT, an
 * author's number and a seq. 0 is an empty slot. */
constexpr unsigned TAG_SHIFT = 48;
constexpr unsigned AUTHOR_SHIFT = 32;
constexpr uint64_t KEPT = UINT64_C(1) << 47;

constexpr size_t WAYS = 8; /* One line of the processor's cache. */
constexpr size_t SLOTS_LEAST = SHIPPED_OR_SMALL(8192, 8);
constexpr size_t SLOTS_MAX = SHIPPED_OR_SMALL(1 << 20, 32);

uint64_t soles_revision(const struct gossip_node *node)
{
    uint64_t sum = node->floor.marks.taken + node->floor.marks.found;

    for (const struct author *author = node->authors.cut; author != nullptr;
         author = author->next_cut) {
        const struct gossip_author_record *stored = &author->stored;

        if (stored->cut <= stored->have)
            sum += (get_fixed(stored->id, 8) | 1) * stored->cut;
    }
    return sum;
}

static bool is_of(uint64_t slot, uint64_t hash)
{
    return slot != 0 && (slot ^ hash) >> TAG_SHIFT == 0;
}

/* The slot with this hash; or else an empty one; or else any. */
static uint64_t *slot_of(const struct soles *soles, uint64_t hash)
{
    uint64_t *bucket = &soles->slots[hash & (soles->count - WAYS)];
    uint64_t *spare = &bucket[hash % WAYS];

    for (size_t i = 0; i < WAYS; i++) {
        if (is_of(bucket[i], hash))
            return &bucket[i];
        if (bucket[i] == 0)
            spare = &bucket[i];
    }
    return spare;
}

struct sole soles_find(const struct gossip_node *node, const struct soles *soles, const char *key)
{
    uint64_t hash;
    uint64_t slot;

    if (soles->count == 0 || soles->revision != soles_revision(node))
        return (struct sole){};
    hash = gossip_table_hash(key, strlen(key));
    slot = *slot_of(soles, hash);
    if (!is_of(slot, hash))
        return (struct sole){};
    if ((slot & KEPT) == 0)
        return (struct sole){.delivery = slot % KEPT};
    return (struct sole){.kept = {(uint32_t)(slot % KEPT >> AUTHOR_SHIFT), (uint32_t)slot}};
}

/* A table that grows starts empty. So once it is half full, it grows at once to hold all keys, of
 * which there are no more than stored events. Returns false without memory. */
static bool make_room(const struct gossip_node *node, struct soles *soles)
{
    uint64_t keys = node->delivery - node->floor.marks.passed + node->floor.marks.kept;
    uint64_t revision = soles_revision(node);
    size_t count = most(soles->count, SLOTS_LEAST);

    if (soles->used > count / 2 && keys > count)
        while (count < SLOTS_MAX && count < 2 * keys)
            count *= 2;
    if (count == soles->count && soles->revision == revision)
        return true;
    free(soles->slots);
    *soles = (struct soles){.slots = calloc(count, sizeof(*soles->slots)), .revision = revision};
    soles->count = soles->slots == nullptr ? 0 : count;
    return soles->count > 0;
}

void soles_note(const struct gossip_node *node, struct soles *soles, const char *key,
                struct sole sole)
{
    uint64_t hash = gossip_table_hash(key, strlen(key));
    uint64_t author = (uint64_t)sole.kept.author << AUTHOR_SHIFT;
    uint64_t *slot;

    if (sole.delivery >= KEPT || author >= KEPT || sole.kept.seq > UINT32_MAX ||
        !make_room(node, soles))
        return;
    slot = slot_of(soles, hash);
    soles->used += *slot == 0;
    *slot = hash >> TAG_SHIFT << TAG_SHIFT |
            (sole.delivery > 0 ? sole.delivery : KEPT | author | sole.kept.seq);
}

void soles_forget(struct soles *soles, const struct frame *frame)
{
    const uint8_t *key;
    uint64_t *slot;
    uint64_t hash;
    size_t size;

    if (soles->count == 0 || !key_field_find(frame, &key, &size))
        return;
    hash = gossip_table_hash(key, size);
    slot = slot_of(soles, hash);
    if (is_of(*slot, hash)) {
        *slot = 0;
        soles->used--;
    }
}
