#include "gossip/state/authors.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/gossip.h"
#include "gossip/state/held.h"

constexpr int HINTS_PER_AUTHOR = 4;
constexpr int HINTS_TRIED = 4;

void authors_clear(struct authors *authors)
{
    for (size_t i = 0; i < authors->count; i++) {
        assert(authors->items[i]->held_first == nullptr);
        mentions_clear(authors->items[i]);
        free(authors->items[i]->proof);
        free(authors->items[i]->copied.issued.hashes);
        free(authors->items[i]->refused_branch);
        free(authors->items[i]->tail_witness);
        free(authors->items[i]->stored_witness);
        if (authors->items[i]->base != nullptr)
            free(authors->items[i]->base->context.data);
        free(authors->items[i]->base);
        free(authors->items[i]);
    }
    free(authors->items);
    free(authors->by_id);
    free(authors->by_key);
    free(authors->ids);
    free(authors->cache);
    free(authors->hints);
    trie_clear(&authors->trie);
    memset(authors, 0, sizeof(*authors));
}

size_t authors_place(const struct authors *authors, const uint8_t id[GOSSIP_ID_SIZE])
{
    size_t low = 0;
    size_t high = authors->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (memcmp(authors->ids[authors->by_id[middle]], id, GOSSIP_ID_SIZE) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static uint32_t *hint_of(const struct authors *authors, const uint8_t *id)
{
    /* Long lists ascend by id, so they pass through the hints in order. */
    uint64_t bits = (uint64_t)id[0] << 16 | (uint64_t)id[1] << 8 | id[2];
    uint32_t *hint = &authors->hints[bits * authors->capacity * HINTS_PER_AUTHOR >> 24];

    for (int i = 1;
         i < HINTS_TRIED && *hint != 0 && memcmp(authors->ids[*hint], id, GOSSIP_ID_SIZE) != 0; i++)
        hint++;
    return hint;
}

uint32_t authors_find(const struct authors *authors, const uint8_t id[GOSSIP_ID_SIZE])
{
    uint32_t hint = authors->count == 0 ? NO_AUTHOR : *hint_of(authors, id);
    size_t place;

    if (hint == NO_AUTHOR || memcmp(authors->ids[hint], id, GOSSIP_ID_SIZE) == 0)
        return hint;
    place = authors_place(authors, id);
    if (place == authors->count)
        return NO_AUTHOR;
    if (memcmp(authors->items[authors->by_id[place]]->stored.id, id, GOSSIP_ID_SIZE) != 0)
        return NO_AUTHOR;
    return authors->by_id[place];
}

struct author *authors_get(const struct authors *authors, const uint8_t id[GOSSIP_ID_SIZE])
{
    uint32_t number = authors_find(authors, id);

    return number == NO_AUTHOR ? nullptr : authors->items[number];
}

static int authors_reserve(struct authors *authors)
{
    size_t capacity = authors->capacity == 0 ? 16 : authors->capacity * 2;
    struct author **items;
    uint32_t *by_id;
    uint32_t *by_key;
    uint32_t *hints;
    void *ids;
    struct mentions_cache *cache;

    if (authors->count < authors->capacity)
        return GOSSIP_OK;
    items = realloc(authors->items, capacity * sizeof(*items));
    if (items == nullptr)
        return GOSSIP_ERR_NOMEM;
    authors->items = items;
    by_id = realloc(authors->by_id, capacity * sizeof(*by_id));
    if (by_id == nullptr)
        return GOSSIP_ERR_NOMEM;
    authors->by_id = by_id;
    by_key = realloc(authors->by_key, capacity * sizeof(*by_key));
    if (by_key == nullptr)
        return GOSSIP_ERR_NOMEM;
    authors->by_key = by_key;
    ids = realloc(authors->ids, capacity * GOSSIP_ID_SIZE);
    if (ids == nullptr)
        return GOSSIP_ERR_NOMEM;
    authors->ids = ids;
    if (trie_reserve(&authors->trie, capacity) < 0)
        return GOSSIP_ERR_NOMEM;
    cache = realloc(authors->cache, sizeof(*cache) + capacity * sizeof(*cache->spare));
    if (cache == nullptr)
        return GOSSIP_ERR_NOMEM;
    if (authors->cache == nullptr)
        cache->count = 0;
    authors->cache = cache;
    hints = calloc(capacity * HINTS_PER_AUTHOR + HINTS_TRIED, sizeof(*hints));
    if (hints == nullptr)
        return GOSSIP_ERR_NOMEM;
    free(authors->hints);
    authors->hints = hints;
    authors->capacity = capacity;
    for (uint32_t i = 0; i < authors->count; i++)
        *hint_of(authors, items[i]->stored.id) = i;
    return GOSSIP_OK;
}

void authors_mark_dirty(struct authors *authors, uint32_t number)
{
    authors->items[number]->dirty = true;
    if (authors->dirty_end == 0 || number < authors->dirty_from)
        authors->dirty_from = number;
    if (number >= authors->dirty_end)
        authors->dirty_end = number + 1;
}

uint64_t authors_sum_cuts(const struct authors *authors)
{
    uint64_t sum = 0;

    for (const struct author *author = authors->cut; author != nullptr; author = author->next_cut)
        sum += (get_fixed(author->stored.id, 8) | 1) * author->stored.cut;
    return sum;
}

void authors_set_cut(struct authors *authors, struct author *author, uint64_t cut)
{
    if (author->stored.cut == 0 && cut != 0) {
        author->next_cut = authors->cut;
        authors->cut = author;
    }
    author->stored.cut = cut;
}

void author_note_saved(struct author *author)
{
    author->saved = author->stored.have;
    author->saved_unsealed = author->stored.unsealed_size;
    memcpy(author->saved_hash, author->stored.head_hash, GOSSIP_HASH_SIZE);
}

void author_forget_unstored(struct author *author)
{
    if (author->in_run.first_written > author->stored.have)
        author->in_run.first_written = 0;
    if (author->in_run.confirmed > author->stored.have)
        author->in_run.confirmed = author->stored.have;
    if (author->in_run.covered > author->stored.have)
        author->in_run.covered = author->stored.have;
    if (author->in_run.parted > author->stored.have)
        author->in_run.parted = 0;
}

void author_stir(struct authors *authors, struct author *author)
{
    authors->counted += author_have(author) - author->counted;
    author->counted = author_have(author);
    author->leaf_fits = false;
    trie_stir(&authors->trie, author->stored.id);
}

struct chain author_stored_chain(const struct author *author)
{
    struct chain chain = {.seq = author->stored.have,
                          .mentions = author->stored.mentions,
                          .unsealed_size = author->stored.unsealed_size};

    memcpy(chain.hash, author->stored.head_hash, GOSSIP_HASH_SIZE);
    memcpy(chain.mentions_hash, author->stored.mentions_hash, GOSSIP_HASH_SIZE);
    return chain;
}

static int compare_key(const struct authors *authors, size_t place, const uint8_t *key)
{
    return memcmp(authors->items[authors->by_key[place]]->stored.key, key, GOSSIP_KEY_SIZE);
}

static size_t place_of_key(const struct authors *authors, const uint8_t *key)
{
    size_t low = 0;

    for (size_t high = authors->count; low < high;) {
        size_t middle = low + (high - low) / 2;

        if (compare_key(authors, middle, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool authors_have_key(const struct authors *authors, const uint8_t key[GOSSIP_KEY_SIZE])
{
    size_t place = place_of_key(authors, key);

    return place < authors->count && compare_key(authors, place, key) == 0;
}

int authors_add(struct authors *authors, const struct gossip_author_record *record)
{
    struct author *author;
    size_t place;
    int error = authors_reserve(authors);

    if (error < 0)
        return error;
    assert(record->number == authors->count);
    assert(authors_find(authors, record->id) == NO_AUTHOR);
    author = calloc(1, sizeof(*author));
    if (author == nullptr)
        return GOSSIP_ERR_NOMEM;
    authors_set_cut(authors, author, record->cut);
    author->stored = *record;
    author_note_saved(author);
    author->batch_first = NO_INDEX;
    author->batch_last = NO_INDEX;
    author->tail = author_stored_chain(author);
    author->claim = (struct claim){.peer = UINT32_MAX};
    author->source = UINT32_MAX;

    place = authors_place(authors, record->id);
    memmove(authors->by_id + place + 1, authors->by_id + place,
            (authors->count - place) * sizeof(*authors->by_id));
    authors->by_id[place] = record->number;
    place = place_of_key(authors, record->key);
    memmove(authors->by_key + place + 1, authors->by_key + place,
            (authors->count - place) * sizeof(*authors->by_key));
    authors->by_key[place] = record->number;
    memcpy(authors->ids[record->number], record->id, GOSSIP_ID_SIZE);
    *hint_of(authors, record->id) = record->number;
    authors->items[authors->count++] = author;
    author_stir(authors, author);
    return GOSSIP_OK;
}

int authors_add_new(struct authors *authors, const struct gossip_crypto *crypto,
                    const uint8_t key[GOSSIP_KEY_SIZE], const uint8_t epoch[GOSSIP_EPOCH_SIZE])
{
    struct gossip_author_record record = {.number = (uint32_t)authors->count};
    int error;

    memcpy(record.key, key, GOSSIP_KEY_SIZE);
    memcpy(record.epoch, epoch, GOSSIP_EPOCH_SIZE);
    author_id(crypto, key, epoch, record.id);
    error = authors_add(authors, &record);
    if (error >= 0)
        authors_mark_dirty(authors, record.number);
    return error;
}

uint64_t author_have(const struct author *author)
{
    if (author->stored.cut != 0 && author->stored.have >= author->stored.cut)
        return author->stored.cut - 1;
    return author->stored.have;
}

const uint8_t *author_head(const struct author *author)
{
    static const uint8_t none[GOSSIP_HASH_SIZE];

    if (author->stored.cut == 1)
        return none;
    return author_have(author) < author->stored.have ? author->cut_hash : author->stored.head_hash;
}

bool author_is_contested(const struct author *author, uint64_t seq)
{
    return author->stored.cut != 0 && seq >= author->stored.cut;
}

void author_note_named(struct author *author, const struct author *by, uint64_t seq)
{
    if (author->named < seq && memcmp(author->stored.key, by->stored.key, GOSSIP_KEY_SIZE) != 0)
        author->named = seq;
}

uint64_t author_missing(const struct author *author, uint64_t needed)
{
    /* Events from the cut on never come. */
    if (author != nullptr && author->stored.cut != 0 && needed >= author->stored.cut)
        needed = author->stored.cut - 1;
    return author == nullptr || author_have(author) < needed ? needed : 0;
}

bool authors_lack(const struct authors *authors, const uint8_t id[GOSSIP_ID_SIZE], uint64_t seq)
{
    return author_missing(authors_get(authors, id), seq) > 0;
}

struct frame_entries author_waits(const struct author *author)
{
    struct frame frame;
    bool is_frame = frame_read(author->held_first->body, author->held_first->body_size, &frame);

    assert(author->blocked && is_frame);
    return frame_entries(&frame);
}

bool authors_next_wait(const struct authors *authors, const struct author *author,
                       struct frame_entries *entries, struct frame_entry *ret_entry)
{
    while (frame_next(entries, ret_entry)) {
        uint32_t number = ret_entry->id != nullptr
                              ? authors_find(authors, ret_entry->id)
                              : mentions_get(authors, author, ret_entry->mention - 1);
        const struct author *other = number == NO_AUTHOR ? nullptr : authors->items[number];

        ret_entry->seq = author_missing(other, ret_entry->seq);
        if (other != nullptr)
            ret_entry->id = other->stored.id;
        if (ret_entry->seq > 0)
            return true;
    }
    return false;
}

uint64_t authors_tail(const struct authors *authors, const uint8_t id[GOSSIP_ID_SIZE])
{
    uint32_t number = authors_find(authors, id);

    return number == NO_AUTHOR ? 0 : authors->items[number]->tail.seq;
}

uint64_t authors_cut(const struct authors *authors, const uint8_t id[GOSSIP_ID_SIZE])
{
    uint32_t number = authors_find(authors, id);

    return number == NO_AUTHOR ? 0 : authors->items[number]->stored.cut;
}
