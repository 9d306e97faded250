/*
 * Campaigns read the same large rows again and again, and a tenth of their time would go into the
 * rows' checksums. The linker puts this in front of libsodium's short hash. An answer is used again
 * only for the same key and the very same bytes, so a flipped bit is noticed as ever.
 */
#include <sodium.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

constexpr int LARGE = 1024;
constexpr int ANSWERS_MAX = 256;

struct answer {
    uint8_t key[crypto_shorthash_KEYBYTES];
    uint8_t hash[crypto_shorthash_BYTES];
    uint8_t *data;
    size_t size;
    size_t capacity;
};

int crypto_shorthash(uint8_t *out, const uint8_t *in, unsigned long long inlen, const uint8_t *k)
{
    static struct answer answers[ANSWERS_MAX];
    struct answer *answer = &answers[(k[0] + inlen) % ANSWERS_MAX];

    if (inlen < LARGE)
        return crypto_shorthash_siphash24(out, in, inlen, k);
    if (answer->size != inlen || memcmp(answer->key, k, sizeof(answer->key)) != 0 ||
        memcmp(answer->data, in, inlen) != 0) {
        answer->data = room_for(answer->data, &answer->capacity, inlen, 1);
        answer->size = inlen;
        memcpy(answer->data, in, inlen);
        memcpy(answer->key, k, sizeof(answer->key));
        crypto_shorthash_siphash24(answer->hash, in, inlen, k);
    }
    memcpy(out, answer->hash, sizeof(answer->hash));
    return 0;
}
