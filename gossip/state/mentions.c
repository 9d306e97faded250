#include "gossip/state/mentions.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/gossip.h"
#include "gossip/state/authors.h"

/* The least number of authors in a set. Unlike a packed context, a set needs no stored reference,
 * so it pays off for short lists too. */
constexpr int SET_LEAST = 16;

constexpr int BLOCK = 32;
constexpr int BLOCKS_PER_WORD = 2;
constexpr int CACHED_MAX = 1 << 20;

void mentions_clear(struct author *author)
{
    free(author->mentions.words.items);
    free(author->mentions.unpacked);
    free(author->mentions.bits);
    author->mentions = (struct mentions){};
    author->stored.mentions = 0;
}

int words_add(struct words *words, uint32_t word)
{
    uint32_t *items = array_reserve(words->items, &words->capacity, words->count + 1, sizeof(word));

    if (items == nullptr)
        return GOSSIP_ERR_NOMEM;
    words->items = items;
    items[words->count++] = word;
    return GOSSIP_OK;
}

/* The number of words in an item. An item is one author's number, or a set: a first word, pairs of
 * words, and a checksum. The pairs encode a bitmap in runs of equal 32-bit blocks: each has the
 * index at which its run ends, and the bits. */
static size_t size_of(const uint32_t *item)
{
    return *item < MENTIONS_SET ? 1 : 2 * (size_t)(*item - MENTIONS_SET) + 2;
}

static uint32_t checksum_of(const uint32_t *set)
{
    uint32_t sum = 0;

    for (size_t i = 0; i + 1 < size_of(set); i++)
        sum = sum * 31 + set[i];
    return sum;
}

static int compare_end(const void *pair, const void *block)
{
    return *(const uint32_t *)pair <= *(const uint32_t *)block ? -1 : 1;
}

static uint32_t bits_of(const uint32_t *set, uint32_t block)
{
    size_t pairs = *set - MENTIONS_SET;
    size_t place = array_place(set + 1, pairs, 2 * sizeof(*set), &block, compare_end);

    return place == pairs ? 0 : set[2 + 2 * place];
}

static bool has(const uint32_t *item, uint32_t number)
{
    return *item < MENTIONS_SET ? *item == number
                                : (bits_of(item, number / BLOCK) >> number % BLOCK & 1) != 0;
}

static int add_set(const uint32_t *numbers, size_t count, size_t author_count, struct words *words)
{
    size_t blocks = author_count / BLOCK + 2;
    uint32_t *bits = calloc(blocks, sizeof(*bits));
    size_t start = words->count;
    int error = bits == nullptr ? GOSSIP_ERR_NOMEM : words_add(words, MENTIONS_SET);

    for (size_t i = 0; i < count && error >= 0; i++)
        bits[numbers[i] / BLOCK] |= UINT32_C(1) << numbers[i] % BLOCK;
    for (uint32_t end = 1; end < blocks && error >= 0; end++) {
        if (bits[end] == bits[end - 1])
            continue;
        words->items[start]++;
        error = words_add(words, end);
        if (error >= 0)
            error = words_add(words, bits[end - 1]);
    }
    free(bits);
    return error < 0 ? error : words_add(words, checksum_of(words->items + start));
}

int mentions_pack(const struct authors *authors, const struct words *numbers, size_t least,
                  struct words *words)
{
    const uint32_t *items = numbers->items;
    int error = GOSSIP_OK;

    for (size_t first = 0, end = 1; first < numbers->count && error >= 0; first = end++) {
        size_t start = words->count;

        while (end < numbers->count &&
               memcmp(authors->ids[items[end - 1]], authors->ids[items[end]], GOSSIP_ID_SIZE) < 0)
            end++;
        if (least != 0 && end - first >= (least == PACK_LEAST ? SET_LEAST : least)) {
            error = add_set(items + first, end - first, authors->count, words);
            if (words->count - start < end - first || least < PACK_LEAST)
                continue;
        }
        for (words->count = start; first < end && error >= 0; first++)
            error = words_add(words, items[first]);
    }
    return error;
}

/* How many authors a set has; 0 if it is damaged. */
static size_t count_set(const uint32_t *set, size_t author_count)
{
    const uint32_t *checksum = set + size_of(set) - 1;
    uint64_t block = 0;
    size_t count = 0;

    for (const uint32_t *pair = set + 1; pair < checksum; block = *pair, pair += 2) {
        uint64_t end = ((uint64_t)*pair - 1) * BLOCK;

        for (uint32_t bits = pair[1]; bits != 0; bits >>= 1, end++)
            count += (bits & 1) * (*pair - block);
        if (*pair <= block || end > author_count)
            return 0;
    }
    return *checksum == checksum_of(set) ? count : 0;
}

static int update_bits(struct mentions *mentions, size_t author_count)
{
    size_t at = mentions->bits == nullptr ? 0 : mentions->read;
    size_t had = mentions->block_count;
    uint32_t *bits = array_reserve(mentions->bits, &mentions->block_count, author_count / BLOCK + 1,
                                   sizeof(*bits));

    if (bits == nullptr)
        return GOSSIP_ERR_NOMEM;
    memset(bits + had, 0, (mentions->block_count - had) * sizeof(*bits));
    mentions->bits = bits;
    for (const uint32_t *item; at < mentions->words.count; at += size_of(item)) {
        item = mentions->words.items + at;
        if (*item < MENTIONS_SET)
            bits[*item / BLOCK] |= UINT32_C(1) << *item % BLOCK;
        for (uint32_t i = 0; *item >= MENTIONS_SET && i < mentions->block_count; i++)
            bits[i] |= bits_of(item, i);
    }
    return GOSSIP_OK;
}

int mentions_add(struct author *author, uint32_t word, size_t author_count)
{
    struct mentions *mentions = &author->mentions;
    int error = words_add(&mentions->words, word);
    const uint32_t *item;
    size_t count;

    if (error < 0)
        return error;
    item = mentions->words.items + mentions->read;
    if (*item >= MENTIONS_SET && *item - MENTIONS_SET > author_count)
        return GOSSIP_ERR_DAMAGED;
    if (mentions->words.count - mentions->read < size_of(item))
        return GOSSIP_OK;
    count = *item >= MENTIONS_SET ? count_set(item, author_count)
                                  : word < author_count && !mentions_have(author, word);
    if (count == 0 || author->stored.mentions + count > author_count)
        return GOSSIP_ERR_DAMAGED;
    if ((mentions->bits != nullptr ||
         mentions->words.count * BLOCKS_PER_WORD > author_count / BLOCK) &&
        update_bits(mentions, author_count) < 0) {
        mentions->words.count--;
        return GOSSIP_ERR_NOMEM;
    }
    author->stored.mentions += count;
    mentions->read = mentions->words.count;
    if (*item >= MENTIONS_SET) {
        mentions->packed_words = mentions->read;
        mentions->packed = (size_t)author->stored.mentions;
        free(mentions->unpacked);
        mentions->unpacked = nullptr;
    }
    return GOSSIP_OK;
}

static const uint32_t *unpack(const struct authors *authors, struct mentions *mentions)
{
    struct mentions_cache *cache = authors->cache;
    const uint32_t *item = mentions->words.items;
    uint32_t *numbers;

    if (cache->count > CACHED_MAX) {
        for (size_t i = 0; i < authors->count; i++) {
            free(authors->items[i]->mentions.unpacked);
            authors->items[i]->mentions.unpacked = nullptr;
        }
        cache->count = 0;
    }
    cache->count += mentions->packed;
    mentions->unpacked = calloc(mentions->packed, sizeof(*numbers));
    numbers = mentions->unpacked != nullptr ? mentions->unpacked : cache->spare;
    for (size_t count = 0; count < mentions->packed; item += size_of(item)) {
        if (*item < MENTIONS_SET)
            numbers[count++] = *item;
        for (size_t i = 0; *item >= MENTIONS_SET && i < authors->count; i++) {
            if (has(item, authors->by_id[i]))
                numbers[count++] = authors->by_id[i];
        }
    }
    return numbers;
}

uint32_t mentions_get(const struct authors *authors, const struct author *author, uint64_t index)
{
    const struct mentions *mentions = &author->mentions;

    assert(index < author->stored.mentions);
    if (index >= mentions->packed)
        return mentions->words.items[mentions->packed_words + index - mentions->packed];
    if (mentions->unpacked != nullptr)
        return mentions->unpacked[index];
    return unpack(authors, &authors->items[author->stored.number]->mentions)[index];
}

bool mentions_have(const struct author *author, uint32_t other)
{
    const struct mentions *mentions = &author->mentions;

    if (mentions->bits != nullptr)
        return other / BLOCK < mentions->block_count &&
               (mentions->bits[other / BLOCK] >> other % BLOCK & 1) != 0;
    for (size_t at = 0; at < mentions->read; at += size_of(mentions->words.items + at)) {
        if (has(mentions->words.items + at, other))
            return true;
    }
    return false;
}

uint64_t mentions_find(const struct authors *authors, const struct author *author, uint32_t other)
{
    uint64_t *hint = &authors->items[other]->mentions.hint;

    if (*hint < author->stored.mentions && mentions_get(authors, author, *hint) == other)
        return *hint + 1;
    if (!mentions_have(author, other))
        return 0;
    for (*hint = 0; mentions_get(authors, author, *hint) != other;)
        ++*hint;
    return *hint + 1;
}
