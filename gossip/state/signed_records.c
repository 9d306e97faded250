#include "gossip/state/signed_records.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/bytes.h"
#include "gossip/gossip.h"

struct record_name {
    uint64_t digits; /* The first bytes of a key. */
    const struct signed_record *record;
};

void records_clear(struct records *records)
{
    for (size_t i = 0; i < records->count; i++)
        free(records->items[i]);
    free(records->items);
    free(records->evictions);
    free(records->pieces);
    free(records->names);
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
    return nullptr;
}

static void insert(struct signed_record **items, size_t *count, struct signed_record *record)
{
    size_t place = find_place(items, *count, record->id);

    memmove(items + place + 1, items + place, (*count - place) * sizeof(*items));
    items[place] = record;
    ++*count;
}

/* A key without a record comes before all that have its digits. */
static int compare_names(const void *item, const void *key)
{
    const struct record_name *a = item;
    const struct record_name *b = key;

    if (a->digits != b->digits)
        return a->digits < b->digits ? -1 : 1;
    return b->record == nullptr ? 1 : memcmp(a->record->id, b->record->id, GOSSIP_ID_SIZE);
}

static void add_name(struct records *records, const uint8_t *key,
                     const struct signed_record *record)
{
    struct record_name name = {get_fixed(key, 8), record};
    struct record_name *names = records->names;
    size_t place = array_place(names, records->name_count, sizeof(name), &name, compare_names);

    memmove(names + place + 1, names + place, (records->name_count++ - place) * sizeof(name));
    names[place] = name;
}

static void add_names(struct records *records, const struct gossip_crypto *crypto,
                      const struct signed_record *record)
{
    struct certificate certificate;
    struct eviction eviction;
    struct proof proof;

    if (record_proof(crypto, record, &proof))
        add_name(records, proof.key, record);
    if (record_certificate(crypto, record, &certificate))
        add_name(records, certificate.key, record);
    if (!record_eviction(crypto, record, &eviction))
        return;
    add_name(records, eviction.key, record);
    for (size_t i = 0; i < eviction.last_count; i++)
        add_name(records, eviction.last[i].hash, record);
}

const struct signed_record *records_next_about(const struct records *records, uint8_t type,
                                               const uint8_t *key, size_t *place)
{
    struct record_name name = {get_fixed(key, 8), nullptr};

    if (*place == 0)
        *place =
            array_place(records->names, records->name_count, sizeof(name), &name, compare_names);
    while (*place < records->name_count && records->names[*place].digits == name.digits) {
        const struct signed_record *record = records->names[(*place)++].record;

        if (record->type == type || type == 0)
            return record;
    }
    return nullptr;
}

int records_add(struct records *records, const struct gossip_crypto *crypto, const uint8_t *bytes,
                size_t size, const struct signed_record **ret_record)
{
    struct record_name *names =
        array_reserve(records->names, &records->name_capacity,
                      records->name_count + 1 + GOSSIP_EVICTION_EPOCHS_MAX, sizeof(*names));
    struct signed_record *record;

    if (names == nullptr)
        return GOSSIP_ERR_NOMEM;
    records->names = names;
    if (records->count == records->capacity) {
        size_t capacity = records->capacity == 0 ? 16 : records->capacity * 2;
        struct signed_record **items = realloc(records->items, capacity * sizeof(*items));
        struct gossip_piece *pieces;

        if (items == nullptr)
            return GOSSIP_ERR_NOMEM;
        records->items = items;
        items = realloc(records->evictions, capacity * sizeof(*items));
        if (items == nullptr)
            return GOSSIP_ERR_NOMEM;
        records->evictions = items;
        pieces = realloc(records->pieces, (capacity + 1) * sizeof(*pieces));
        if (pieces == nullptr)
            return GOSSIP_ERR_NOMEM;
        records->pieces = pieces;
        records->capacity = capacity;
    }
    record = malloc(sizeof(*record) + size);
    if (record == nullptr)
        return GOSSIP_ERR_NOMEM;
    record_id(crypto, bytes, size, record->id);
    record->type = bytes[0];
    record->is_fresh = record->is_alarm = false;
    record->size = size;
    memcpy(record->bytes, bytes, size);

    assert(records_find(records, record->id) == nullptr);
    insert(records->items, &records->count, record);
    if (record->type == GOSSIP_SIGNED_EVICTION) {
        insert(records->evictions, &records->eviction_count, record);
        records->eviction_sum += get_fixed(record->id, 8);
    }
    records->renewal_count += record->type == GOSSIP_SIGNED_RENEWAL;
    add_names(records, crypto, record);
    records->is_hashed = false;
    *ret_record = record;
    return GOSSIP_OK;
}

const uint8_t *records_hash(struct records *records, const struct gossip_crypto *crypto)
{
    struct gossip_piece nothing;
    struct gossip_piece *pieces = records->count == 0 ? &nothing : records->pieces;
    size_t count = 1;

    if (records->is_hashed)
        return records->hash;
    pieces[0] = (struct gossip_piece){GOSSIP_DOMAIN_RECORDS, sizeof(GOSSIP_DOMAIN_RECORDS)};
    for (size_t i = 0; i < records->count; i++) {
        if (records->items[i]->type == GOSSIP_SIGNED_PROOF)
            continue;
        pieces[count++] = (struct gossip_piece){records->items[i]->id, GOSSIP_HASH_SIZE};
    }
    crypto->hash(records->hash, pieces, count);
    records->is_hashed = true;
    return records->hash;
}

bool record_certificate(const struct gossip_crypto *crypto, const struct signed_record *record,
                        struct certificate *ret_certificate)
{

    return certificate_read(crypto, record->bytes, record->size, ret_certificate);
}

bool record_eviction(const struct gossip_crypto *crypto, const struct signed_record *record,
                     struct eviction *ret_eviction)
{

    return eviction_read(crypto, record->bytes, record->size, ret_eviction);
}

bool record_proof(const struct gossip_crypto *crypto, const struct signed_record *record,
                  struct proof *ret_proof)
{

    return proof_read(crypto, record->bytes, record->size, ret_proof);
}
