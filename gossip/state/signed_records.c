#include "gossip/state/signed_records.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/gossip.h"

void records_clear(struct records *records)
{
    for (size_t i = 0; i < records->count; i++)
        free(records->items[i]);
    free(records->items);
    free(records->evictions);
    free(records->pieces);
    memset(records, 0, sizeof(*records));
}

static int compare_id(const void *item, const void *key)
{
    return memcmp((*(struct signed_record *const *)item)->id, key, GOSSIP_ID_SIZE);
}

/* items has count records, ascending by id. Returns the place of the first one whose id is not
 * below id. */
static size_t find_place(struct signed_record *const *items, size_t count, const uint8_t *id)
{
    return array_place(items, count, sizeof(*items), id, compare_id);
}

size_t records_place(const struct records *records, const uint8_t id[GOSSIP_ID_SIZE])
{
    return find_place(records->items, records->count, id);
}

const struct signed_record *records_find(const struct records *records,
                                         const uint8_t id[GOSSIP_ID_SIZE])
{
    size_t place = records_place(records, id);

    if (place < records->count && memcmp(records->items[place]->id, id, GOSSIP_ID_SIZE) == 0)
        return records->items[place];
    return NULL;
}

static void insert(struct signed_record **items, size_t *count, struct signed_record *record)
{
    size_t place = find_place(items, *count, record->id);

    memmove(items + place + 1, items + place, (*count - place) * sizeof(*items));
    items[place] = record;
    ++*count;
}

int records_add(struct records *records, const struct gossip_crypto *crypto, const uint8_t *bytes,
                size_t size, const struct signed_record **ret_record)
{
    struct signed_record *record;

    if (records->count == records->capacity) {
        size_t capacity = records->capacity == 0 ? 16 : records->capacity * 2;
        struct signed_record **items = realloc(records->items, capacity * sizeof(*items));
        struct gossip_piece *pieces;

        if (items == NULL)
            return GOSSIP_ERR_NOMEM;
        records->items = items;
        items = realloc(records->evictions, capacity * sizeof(*items));
        if (items == NULL)
            return GOSSIP_ERR_NOMEM;
        records->evictions = items;
        pieces = realloc(records->pieces, (capacity + 1) * sizeof(*pieces));
        if (pieces == NULL)
            return GOSSIP_ERR_NOMEM;
        records->pieces = pieces;
        records->capacity = capacity;
    }
    record = malloc(sizeof(*record) + size);
    if (record == NULL)
        return GOSSIP_ERR_NOMEM;
    record_id(crypto, bytes, size, record->id);
    record->type = bytes[0];
    record->is_fresh = record->is_alarm = false;
    record->size = size;
    memcpy(record->bytes, bytes, size);

    assert(records_find(records, record->id) == NULL);
    insert(records->items, &records->count, record);
    if (record->type == GOSSIP_SIGNED_EVICTION)
        insert(records->evictions, &records->eviction_count, record);
    records->renewal_count += record->type == GOSSIP_SIGNED_RENEWAL;
    *ret_record = record;
    return GOSSIP_OK;
}

void records_hash(struct records *records, const struct gossip_crypto *crypto)
{
    struct gossip_piece nothing;
    struct gossip_piece *pieces = records->count == 0 ? &nothing : records->pieces;
    size_t count = 1;

    pieces[0] = (struct gossip_piece){GOSSIP_DOMAIN_RECORDS, sizeof(GOSSIP_DOMAIN_RECORDS)};
    for (size_t i = 0; i < records->count; i++) {
        if (records->items[i]->type == GOSSIP_SIGNED_PROOF)
            continue;
        pieces[count++] = (struct gossip_piece){records->items[i]->id, GOSSIP_HASH_SIZE};
    }
    crypto->hash(records->hash, pieces, count);
}

bool record_certificate(const struct gossip_crypto *crypto, const struct signed_record *record,
                        struct certificate *ret_certificate)
{
    struct wire_arena arena;

    return certificate_read(crypto, &arena, record->bytes, record->size, ret_certificate);
}

bool record_eviction(const struct gossip_crypto *crypto, const struct signed_record *record,
                     struct eviction *ret_eviction)
{
    struct wire_arena arena;

    return eviction_read(crypto, &arena, record->bytes, record->size, ret_eviction);
}

bool record_proof(const struct gossip_crypto *crypto, const struct signed_record *record,
                  struct proof *ret_proof)
{
    struct wire_arena arena;

    return proof_read(crypto, &arena, record->bytes, record->size, ret_proof);
}
