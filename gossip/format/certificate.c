#include "gossip/format/certificate.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/format/event.h"
#include "gossip/gossip.h"

bool name_is_valid(const char *name, size_t size)
{
    if (size == 0 || size > GOSSIP_NAME_MAX)
        return false;
    for (size_t i = 0; i < size; i++) {
        char c = name[i];

        if (!(c >= 'A' && c <= 'Z') && !(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') &&
            c != '.' && c != '_' && c != '-')
            return false;
    }
    return true;
}

bool limit_allows(const struct write_limit *limit, const void *key, size_t size)
{
    size_t length = strlen(limit->prefix);

    return !limit->is_set ||
           (length > 0 &&
            (size == 0 || (size >= length && memcmp(key, limit->prefix, length) == 0)));
}

bool limit_fits(const struct write_limit *limit, const char *name)
{
    return strlen(name) + strlen(limit->prefix) <= NAME_AND_PREFIX_MAX;
}

const char *limit_read(const char *text, struct write_limit *ret_limit)
{
    struct write_limit limit = {.is_set = strcmp(text, "all") != 0};
    size_t size = strlen(text);

    if (limit.is_set && strcmp(text, "none") != 0) {
        if (size >= sizeof(limit.prefix) || !key_is_valid(text, size))
            return "write all, none, or a prefix of 1 to 45 bytes of UTF-8";
        if (strchr(" !\"#$%&'()+,-./:;<=>?@[\\]^_`{|}~", text[size - 1]) == nullptr)
            return "end the prefix with a separator, as in shop1/: shop1 would cover shop10 too, "
                   "and * is no wildcard";
        memcpy(limit.prefix, text, size);
    }
    *ret_limit = limit;
    return nullptr;
}

const char *limit_text(const struct write_limit *limit)
{
    return !limit->is_set ? "all" : limit->prefix[0] == '\0' ? "none" : limit->prefix;
}

void record_id(const struct gossip_crypto *crypto, const uint8_t *bytes, size_t size,
               uint8_t ret_id[GOSSIP_HASH_SIZE])
{
    crypto->hash(ret_id,
                 (const struct gossip_piece[]){{GOSSIP_DOMAIN_RECORD, sizeof(GOSSIP_DOMAIN_RECORD)},
                                               {bytes, size}},
                 2);
}

constexpr int BODY_MAX = CERTIFICATE_MAX - 1 - GOSSIP_SIGNATURE_SIZE;
/* Domain, cluster key and body. */
constexpr int SIGNED_MAX = 32 + GOSSIP_KEY_SIZE + GOSSIP_RECORD_MAX;

static size_t signed_bytes(const char *domain, const uint8_t cluster[GOSSIP_KEY_SIZE],
                           const uint8_t *body, size_t body_size, uint8_t ret_bytes[SIGNED_MAX])
{
    struct writer writer = {ret_bytes, SIGNED_MAX, 0, false};

    write_bytes(&writer, domain, strlen(domain) + 1);
    write_bytes(&writer, cluster, GOSSIP_KEY_SIZE);
    write_bytes(&writer, body, body_size);
    assert(!writer.failed);
    return writer.size;
}

size_t record_sign(const struct gossip_crypto *crypto, const char *domain,
                   const uint8_t cluster[GOSSIP_KEY_SIZE], uint8_t *record, size_t body_size,
                   const uint8_t secret[GOSSIP_SECRET_SIZE])
{
    uint8_t bytes[SIGNED_MAX];
    size_t size = signed_bytes(domain, cluster, record + 1, body_size, bytes);

    crypto->sign(record + 1 + body_size, bytes, size, secret);
    return 1 + body_size + GOSSIP_SIGNATURE_SIZE;
}

bool record_verify(const struct gossip_crypto *crypto, const char *domain,
                   const uint8_t cluster[GOSSIP_KEY_SIZE], const uint8_t *record, size_t size,
                   const uint8_t signer[GOSSIP_KEY_SIZE])
{
    uint8_t bytes[SIGNED_MAX];
    size_t body_size = size - 1 - GOSSIP_SIGNATURE_SIZE;
    size_t signed_size = signed_bytes(domain, cluster, record + 1, body_size, bytes);

    return crypto->verify(record + 1 + body_size, bytes, signed_size, signer);
}

void certificate_make(const struct gossip_crypto *crypto, const struct signer *signer,
                      const uint8_t key[GOSSIP_KEY_SIZE], const char *name, uint32_t rights,
                      struct certificate *ret_certificate)
{
    certificate_make_limited(crypto, signer, key, name, rights, &(struct write_limit){},
                             ret_certificate);
}

void certificate_make_limited(const struct gossip_crypto *crypto, const struct signer *signer,
                              const uint8_t key[GOSSIP_KEY_SIZE], const char *name, uint32_t rights,
                              const struct write_limit *limit, struct certificate *ret_certificate)
{
    const uint8_t *issuer = signer->issuer;
    struct wire_certificate message = {
        .key = key,
        .name = {(const uint8_t *)name, strlen(name)},
        .rights = limit->is_set ? rights & ~(uint32_t)RIGHTS_MASK : rights,
        .is_limited = limit->is_set,
        .prefix = {(const uint8_t *)limit->prefix, strlen(limit->prefix)},
        .issuer = issuer,
        .generation = signer->generation,
    };
    struct certificate certificate = {.rights = message.rights,
                                      .limit = *limit,
                                      .has_issuer = issuer != nullptr,
                                      .generation = signer->generation};
    size_t body_size;

    assert(name_is_valid(name, strlen(name)) && limit_fits(limit, name));
    memcpy(certificate.key, key, GOSSIP_KEY_SIZE);
    node_id(crypto, key, certificate.node);
    memcpy(certificate.name, name, strlen(name));
    if (issuer != nullptr)
        memcpy(certificate.issuer, issuer, GOSSIP_KEY_SIZE);

    certificate.bytes[0] = GOSSIP_SIGNED_CERTIFICATE;
    body_size = wire_encode_certificate(&message, certificate.bytes + 1, BODY_MAX);
    assert(body_size > 0);
    certificate.size = record_sign(crypto, GOSSIP_DOMAIN_CERTIFICATE, signer->cluster,
                                   certificate.bytes, body_size, signer->secret);
    record_id(crypto, certificate.bytes, certificate.size, certificate.id);
    *ret_certificate = certificate;
}

bool certificate_read(const struct gossip_crypto *crypto, const uint8_t *bytes, size_t size,
                      struct certificate *ret_certificate)
{
    struct record_arena arena;
    struct wire_certificate message;
    struct certificate certificate = {};

    if (size <= 1 + GOSSIP_SIGNATURE_SIZE || size > CERTIFICATE_MAX ||
        bytes[0] != GOSSIP_SIGNED_CERTIFICATE)
        return false;
    if (!wire_decode_certificate(&arena, bytes + 1, size - 1 - GOSSIP_SIGNATURE_SIZE, &message))
        return false;
    if (!name_is_valid((const char *)message.name.data, message.name.size))
        return false;
    if ((message.is_limited && (message.rights & RIGHTS_MASK) != 0) ||
        message.name.size + message.prefix.size > NAME_AND_PREFIX_MAX ||
        (message.prefix.size > 0 && !key_is_valid(message.prefix.data, message.prefix.size)))
        return false;
    certificate.limit.is_set = message.is_limited;
    if (message.prefix.size > 0)
        memcpy(certificate.limit.prefix, message.prefix.data, message.prefix.size);
    memcpy(certificate.key, message.key, GOSSIP_KEY_SIZE);
    node_id(crypto, message.key, certificate.node);
    memcpy(certificate.name, message.name.data, message.name.size);
    certificate.rights = message.rights;
    certificate.generation = message.generation;
    certificate.has_issuer = message.issuer != nullptr;
    if (message.issuer != nullptr)
        memcpy(certificate.issuer, message.issuer, GOSSIP_KEY_SIZE);
    memcpy(certificate.bytes, bytes, size);
    certificate.size = size;
    record_id(crypto, bytes, size, certificate.id);
    *ret_certificate = certificate;
    return true;
}

static bool is_signed_by_cluster(const struct gossip_crypto *crypto, const struct keyring *keyring,
                                 const struct certificate *certificate)
{
    return keyring_verify(crypto, keyring, certificate->generation, GOSSIP_DOMAIN_CERTIFICATE,
                          certificate->bytes, certificate->size);
}

bool certificate_verify(const struct gossip_crypto *crypto, const struct keyring *keyring,
                        const struct certificate *certificate, const struct certificate *issuer)
{
    if (!crypto->key_valid(certificate->key))
        return false;
    if (!certificate->has_issuer)
        return is_signed_by_cluster(crypto, keyring, certificate);
    if (issuer == nullptr || issuer->has_issuer || !(issuer->rights & GOSSIP_RIGHT_ADMIT) ||
        memcmp(issuer->key, certificate->issuer, GOSSIP_KEY_SIZE) != 0)
        return false;
    return crypto->key_valid(issuer->key) && is_signed_by_cluster(crypto, keyring, issuer) &&
           record_verify(crypto, GOSSIP_DOMAIN_CERTIFICATE, keyring->cluster, certificate->bytes,
                         certificate->size, issuer->key);
}
