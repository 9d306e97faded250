#include "cmd/lab/sim/world/remembering.h"

#include <string.h>

#include "cmd/lab/base/allocate.h"

constexpr int ANSWERS_MAX = 65536; /* Of each kind; 7 MiB in all. */
constexpr int NAME_SIZE = 16;
constexpr int SHARED_SIZE = 32;

/* Questions are found by a hash from libsodium, so that altered bytes are never taken for verified
 * ones. A new question replaces the old one in its place. */
struct verdict {
    uint8_t name[NAME_SIZE];
    bool is_known;
    bool answer;
};

struct agreement {
    struct verdict verdict;
    uint8_t shared[SHARED_SIZE];
};

/* Allocated at the first use: most runs of the command need none of it, and a leak checker would
 * search it at each exit. */
static struct {
    struct verdict verifications[ANSWERS_MAX];
    struct verdict pairs[ANSWERS_MAX]; /* Whether the halves of a secret key belong together. */
    struct verdict keys[ANSWERS_MAX];
    struct agreement agreements[ANSWERS_MAX];
} *known;

static size_t name_question(const char *kind, const struct gossip_piece *pieces, size_t count,
                            uint8_t ret_name[NAME_SIZE])
{
    uint8_t key[NAME_SIZE] = {};

    memcpy(key, kind, strlen(kind));
    gossip_crypto_sodium()->keyed_hash(ret_name, key, sizeof(key), pieces, count);
    return (size_t)(ret_name[0] | ret_name[1] << 8);
}

static_assert(ANSWERS_MAX == 1 << 16, "two bytes of a name are a place");

/* Whether the answer is known. If not, reserves its place; the caller must set the answer. */
static bool recall(struct verdict *verdict, const uint8_t name[NAME_SIZE])
{
    if (verdict->is_known && memcmp(verdict->name, name, NAME_SIZE) == 0)
        return true;
    verdict->is_known = true;
    memcpy(verdict->name, name, NAME_SIZE);
    return false;
}

static struct verdict *find_verification(const uint8_t signature[GOSSIP_SIGNATURE_SIZE],
                                         const void *data, size_t size,
                                         const uint8_t key[GOSSIP_KEY_SIZE],
                                         uint8_t ret_name[NAME_SIZE])
{
    const struct gossip_piece pieces[] = {
        {signature, GOSSIP_SIGNATURE_SIZE}, {key, GOSSIP_KEY_SIZE}, {data, size}};

    return &known->verifications[name_question("verify", pieces, 3, ret_name)];
}

static bool remembering_verify(const uint8_t signature[GOSSIP_SIGNATURE_SIZE], const void *data,
                               size_t size, const uint8_t key[GOSSIP_KEY_SIZE])
{
    uint8_t name[NAME_SIZE];
    struct verdict *verdict = find_verification(signature, data, size, key, name);

    if (!recall(verdict, name))
        verdict->answer = gossip_crypto_sodium()->verify(signature, data, size, key);
    return verdict->answer;
}

static bool remembering_key_valid(const uint8_t key[GOSSIP_KEY_SIZE])
{
    const struct gossip_piece piece = {key, GOSSIP_KEY_SIZE};
    uint8_t name[NAME_SIZE];
    struct verdict *verdict = &known->keys[name_question("key", &piece, 1, name)];

    if (!recall(verdict, name))
        verdict->answer = gossip_crypto_sodium()->key_valid(key);
    return verdict->answer;
}

/* Whether the public half of a secret key belongs to its seed. Only then do its signatures
 * verify. */
static bool is_pair(const uint8_t secret[GOSSIP_SECRET_SIZE])
{
    const struct gossip_piece piece = {secret, GOSSIP_SECRET_SIZE};
    uint8_t name[NAME_SIZE];
    struct verdict *verdict = &known->pairs[name_question("pair", &piece, 1, name)];
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t made[GOSSIP_SECRET_SIZE];

    if (!recall(verdict, name)) {
        gossip_crypto_sodium()->key_pair(secret, key, made);
        verdict->answer = memcmp(made, secret, sizeof(made)) == 0;
    }
    return verdict->answer;
}

/* A signature that was made here verifies, so its answer is known already. */
static void remembering_sign(uint8_t ret_signature[GOSSIP_SIGNATURE_SIZE], const void *data,
                             size_t size, const uint8_t secret[GOSSIP_SECRET_SIZE])
{
    const uint8_t *key = secret + GOSSIP_SEED_SIZE;
    uint8_t name[NAME_SIZE];
    struct verdict *verdict;

    gossip_crypto_sodium()->sign(ret_signature, data, size, secret);
    if (!is_pair(secret))
        return;
    verdict = find_verification(ret_signature, data, size, key, name);
    if (!recall(verdict, name))
        verdict->answer = true;
}

static bool remembering_agree(uint8_t ret_shared[SHARED_SIZE],
                              const uint8_t secret[GOSSIP_SECRET_SIZE],
                              const uint8_t key[GOSSIP_KEY_SIZE])
{
    const struct gossip_piece pieces[] = {{secret, GOSSIP_SECRET_SIZE}, {key, GOSSIP_KEY_SIZE}};
    uint8_t name[NAME_SIZE];
    struct agreement *place = &known->agreements[name_question("agree", pieces, 2, name)];

    if (!recall(&place->verdict, name))
        place->verdict.answer = gossip_crypto_sodium()->agree(place->shared, secret, key);
    if (place->verdict.answer)
        memcpy(ret_shared, place->shared, sizeof(place->shared));
    return place->verdict.answer;
}

const struct gossip_crypto *remembering_crypto(void)
{
    static struct gossip_crypto table;

    if (known == nullptr)
        known = room_new(sizeof(*known));
    table = *gossip_crypto_sodium();
    table.key_valid = remembering_key_valid;
    table.sign = remembering_sign;
    table.verify = remembering_verify;
    table.agree = remembering_agree;
    return &table;
}

void remembering_crypto_forget(void)
{
    if (known != nullptr)
        memset(known, 0, sizeof(*known));
}
