/*
 * Some tests verify the same signatures thousands of times, and most of their time would go into
 * that. The linker puts this in front of libsodium (--wrap). An answer is used again only for the
 * very same bytes, so a flipped bit is noticed as ever. One thread only.
 *
 * cmd/lab/sim/world/remembering.h does the same for the nodes of a world. But it does not reach
 * nodes that a test makes itself, nor functions such as gossip_recover().
 */
#include <sodium.h>
#include <string.h>

constexpr int QUESTION_MAX = 320;
constexpr int ANSWERS_MAX = 1024;

struct answer {
    uint8_t question[QUESTION_MAX];
    size_t size;
    int result;
};

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names. */
typeof(crypto_core_ed25519_is_valid_point) __real_crypto_core_ed25519_is_valid_point,
    __wrap_crypto_core_ed25519_is_valid_point;
typeof(crypto_sign_verify_detached) __real_crypto_sign_verify_detached,
    __wrap_crypto_sign_verify_detached;

/* Finds the answer by the first bytes of the question, which are nearly random. If the question is
 * new, it replaces the old one there, and the caller must set the result. */
static struct answer *find(const uint8_t *question, size_t size, bool *ret_is_known)
{
    static struct answer answers[ANSWERS_MAX];
    struct answer *answer = &answers[(question[0] | question[1] << 8) % ANSWERS_MAX];

    *ret_is_known = answer->size == size && memcmp(answer->question, question, size) == 0;
    if (!*ret_is_known) {
        memcpy(answer->question, question, size);
        answer->size = size;
    }
    return answer;
}

int __wrap_crypto_core_ed25519_is_valid_point(const uint8_t *point)
{
    bool is_known;
    struct answer *answer = find(point, crypto_core_ed25519_BYTES, &is_known);

    if (!is_known)
        answer->result = __real_crypto_core_ed25519_is_valid_point(point);
    return answer->result;
}

int __wrap_crypto_sign_verify_detached(const uint8_t *signature, const uint8_t *data,
                                       unsigned long long size, const uint8_t *key)
{
    constexpr int HEAD = crypto_sign_BYTES + crypto_sign_PUBLICKEYBYTES;
    uint8_t question[QUESTION_MAX];
    struct answer *answer;
    bool is_known;

    if (size == 0 || size > QUESTION_MAX - HEAD)
        return __real_crypto_sign_verify_detached(signature, data, size, key);
    memcpy(question, signature, crypto_sign_BYTES);
    memcpy(question + crypto_sign_BYTES, key, crypto_sign_PUBLICKEYBYTES);
    memcpy(question + HEAD, data, size);
    answer = find(question, HEAD + size, &is_known);
    if (!is_known)
        answer->result = __real_crypto_sign_verify_detached(signature, data, size, key);
    return answer->result;
}
/* NOLINTEND(bugprone-reserved-identifier) */
