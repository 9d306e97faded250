#include "gossip/format/fingerprint.h"

#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/crypto.h"

constexpr int PLACE_INODE = 0;
constexpr int PLACE_BIRTH = 4;
constexpr int PLACE_MACHINE = 8;
constexpr int PLACE_FIRST = 16;
constexpr int PLACE_CHECK = 24;
constexpr int PLACE_END = GOSSIP_HASH_SIZE;

/* Writes the beginning of a hash to the bytes from offset to end. Always uses the same hash
 * function, whatever cryptography the node uses, since the store makes the fingerprint. */
static void put_hash(uint8_t *fingerprint, size_t offset, size_t end, const void *data, size_t size)
{
    static const char domain[] = "gossip/fingerprint/2";
    uint8_t hash[GOSSIP_HASH_SIZE];

    gossip_crypto_sodium()->hash(
        hash, (const struct gossip_piece[]){{domain, sizeof(domain)}, {data, size}}, 2);
    memcpy(fingerprint + offset, hash, end - offset);
}

/* One hash over everything, as the first version saved it. */
static void hash_first(const struct fingerprint_place *place, uint8_t ret_hash[GOSSIP_HASH_SIZE])
{
    static const char domain[] = "gossip/fingerprint/1";
    uint8_t numbers[16];

    put_fixed(numbers, place->inode, 8);
    put_fixed(numbers + 8, place->birth_ns, 8);
    gossip_crypto_sodium()->hash(
        ret_hash,
        (const struct gossip_piece[]){{domain, sizeof(domain)},
                                      {numbers, sizeof(numbers)},
                                      {place->first_machine, strlen(place->first_machine)}},
        3);
}

void fingerprint_make(const struct fingerprint_place *place,
                      uint8_t ret_fingerprint[GOSSIP_HASH_SIZE])
{
    uint8_t first[GOSSIP_HASH_SIZE];
    uint8_t number[8];

    memset(ret_fingerprint, 0, GOSSIP_HASH_SIZE);
    put_fixed(number, place->inode, sizeof(number));
    put_hash(ret_fingerprint, PLACE_INODE, PLACE_BIRTH, number, sizeof(number));
    put_fixed(number, place->birth_ns, sizeof(number));
    if (place->birth_ns != 0)
        put_hash(ret_fingerprint, PLACE_BIRTH, PLACE_MACHINE, number, sizeof(number));
    if (*place->machine != '\0')
        put_hash(ret_fingerprint, PLACE_MACHINE, PLACE_FIRST, place->machine,
                 strlen(place->machine));
    hash_first(place, first);
    memcpy(ret_fingerprint + PLACE_FIRST, first, PLACE_CHECK - PLACE_FIRST);
    put_hash(ret_fingerprint, PLACE_CHECK, PLACE_END, ret_fingerprint, PLACE_CHECK);
}

static bool has_parts(const uint8_t *fingerprint)
{
    uint8_t check[GOSSIP_HASH_SIZE];

    put_hash(check, PLACE_CHECK, PLACE_END, fingerprint, PLACE_CHECK);
    return memcmp(fingerprint + PLACE_CHECK, check + PLACE_CHECK, PLACE_END - PLACE_CHECK) == 0;
}

/* Whether a part is known in both fingerprints and differs. */
static bool differ(const uint8_t *saved, const uint8_t *now, size_t offset, size_t end)
{
    static const uint8_t unknown[GOSSIP_HASH_SIZE];
    size_t size = end - offset;

    return memcmp(saved + offset, unknown, size) != 0 && memcmp(now + offset, unknown, size) != 0 &&
           memcmp(saved + offset, now + offset, size) != 0;
}

enum fingerprint_change fingerprint_compare(const uint8_t saved[GOSSIP_HASH_SIZE],
                                            const uint8_t now[GOSSIP_HASH_SIZE])
{
    if (memcmp(saved, now, GOSSIP_HASH_SIZE) == 0)
        return FINGERPRINT_SAME;
    if (!has_parts(now))
        return FINGERPRINT_OTHER;
    if (!has_parts(saved))
        return memcmp(saved, now + PLACE_FIRST, PLACE_CHECK - PLACE_FIRST) == 0
                   ? FINGERPRINT_SAME
                   : FINGERPRINT_UNSURE;
    if (differ(saved, now, PLACE_INODE, PLACE_BIRTH) ||
        differ(saved, now, PLACE_BIRTH, PLACE_MACHINE))
        return FINGERPRINT_OTHER;
    return differ(saved, now, PLACE_MACHINE, PLACE_FIRST) ? FINGERPRINT_UNSURE : FINGERPRINT_SAME;
}
