#include "store/sqlite/checksum.h"

#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/crypto.h"

/* SQLite stores a number of 32 bits, sign included, in four bytes. Table version 3 has the first 31
 * bits of a BLAKE2b-256 hash, never negative. Newer checksums are always negative. */
constexpr int NUMBER_SIZE = 8;
constexpr int NUMBERS_SIZE = 4 * NUMBER_SIZE;
constexpr int OLD_SIZE = 4;
constexpr int NEW_BITS = 31;

/* The part of a row with a fixed size. It is hashed before the blobs. */
struct start {
    uint8_t bytes[NUMBERS_SIZE];
    size_t size;
};

static struct start start_of_event(uint64_t delivery, uint32_t author, uint64_t seq,
                                   size_t hash_seal_size)
{
    struct start start = {.size = NUMBERS_SIZE};

    put_fixed(start.bytes, delivery, NUMBER_SIZE);
    put_fixed(start.bytes + NUMBER_SIZE, author, NUMBER_SIZE);
    put_fixed(start.bytes + 2 * NUMBER_SIZE, seq, NUMBER_SIZE);
    put_fixed(start.bytes + 3 * NUMBER_SIZE, hash_seal_size, NUMBER_SIZE);
    return start;
}

static struct start start_of_context(uint64_t delivery)
{
    struct start start = {.size = NUMBER_SIZE};

    put_fixed(start.bytes, delivery, NUMBER_SIZE);
    return start;
}

static int64_t old_checksum(const struct gossip_piece *pieces, size_t count)
{
    uint8_t hash[GOSSIP_HASH_SIZE];

    gossip_crypto_sodium()->hash(hash, pieces, count);
    return (int64_t)(get_fixed(hash, OLD_SIZE) >> 1);
}

/* The hash of each piece is part of the key for the next piece. */
static int64_t new_checksum(const struct gossip_piece *pieces, size_t count)
{
    uint8_t key[GOSSIP_SHORT_KEY_SIZE] = {};
    uint64_t hash = 0;

    for (size_t i = 0; i < count; i++) {
        hash = gossip_short_hash(key, pieces[i].data, pieces[i].size);
        put_fixed(key, hash, sizeof(hash));
    }
    return -1 - (int64_t)(hash >> (64 - NEW_BITS));
}

int64_t checksum_event(uint64_t delivery, uint32_t author, uint64_t seq, const void *hash_seal,
                       size_t hash_seal_size, const void *body, size_t body_size)
{
    struct start start = start_of_event(delivery, author, seq, hash_seal_size);

    return new_checksum((const struct gossip_piece[]){{start.bytes, start.size},
                                                      {hash_seal, hash_seal_size},
                                                      {body, body_size}},
                        3);
}

int64_t checksum_context(uint64_t delivery, const void *context, size_t context_size)
{
    struct start start = start_of_context(delivery);

    return new_checksum(
        (const struct gossip_piece[]){{start.bytes, start.size}, {context, context_size}}, 2);
}

int64_t checksum_entry(const struct gossip_entry *entry)
{
    uint8_t space[NUMBER_SIZE];

    put_fixed(space, entry->space, sizeof(space));
    return new_checksum((const struct gossip_piece[]){{space, sizeof(space)},
                                                      {entry->key, entry->key_size},
                                                      {entry->value, entry->value_size}},
                        3);
}

bool checksum_fits_event(int64_t checksum, uint64_t delivery, uint32_t author, uint64_t seq,
                         const void *hash_seal, size_t hash_seal_size, const void *body,
                         size_t body_size)
{
    struct start start = start_of_event(delivery, author, seq, hash_seal_size);
    const struct gossip_piece pieces[] = {
        {start.bytes, start.size}, {hash_seal, hash_seal_size}, {body, body_size}};

    return checksum == (checksum < 0 ? new_checksum : old_checksum)(pieces, 3);
}

bool checksum_fits_context(int64_t checksum, uint64_t delivery, const void *context,
                           size_t context_size)
{
    struct start start = start_of_context(delivery);
    const struct gossip_piece pieces[] = {{start.bytes, start.size}, {context, context_size}};

    return checksum == (checksum < 0 ? new_checksum : old_checksum)(pieces, 2);
}
