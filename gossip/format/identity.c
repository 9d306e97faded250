#include "gossip/format/identity.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "gossip/format/event.h"
#include "gossip/base/typed.h"
#include "gossip/base/hex.h"
#include "gossip/membership.h"
#include "gossip/renewal.h"

int cluster_make(const struct gossip_crypto *crypto, const uint8_t *seed, const uint8_t *gate,
                 struct gossip_cluster **ret_cluster)
{
    struct gossip_cluster *cluster = gossip_secret_alloc(sizeof(*cluster));

    if (cluster == nullptr)
        return GOSSIP_ERR_NOMEM;
    memcpy(cluster->seed, seed, GOSSIP_SEED_SIZE);
    memcpy(cluster->gate, gate, GOSSIP_CLUSTER_SECRET_SIZE);
    crypto->key_pair(cluster->seed, cluster->key, cluster->secret);
    cluster->renewal = (struct renewal){};
    memcpy(cluster->renewal.key, cluster->key, GOSSIP_KEY_SIZE);
    *ret_cluster = cluster;
    return GOSSIP_OK;
}

int cluster_renew(const struct gossip_crypto *crypto, const struct gossip_cluster *cluster,
                  const uint8_t *seed, const uint8_t *gate, struct gossip_cluster **ret_cluster)
{
    struct gossip_cluster *renewed;
    int error = cluster->renewal.generation == GOSSIP_RENEWALS_MAX
                    ? GOSSIP_ERR_LIMIT
                    : cluster_make(crypto, seed, gate, &renewed);

    if (error < 0)
        return error;
    renewal_make(crypto, cluster, renewed->key, gate, &renewed->renewal);
    memcpy(renewed->key, cluster->key, GOSSIP_KEY_SIZE);
    *ret_cluster = renewed;
    return GOSSIP_OK;
}

/* Makes the first key of a cluster, or the one after older. */
static int draw_cluster(const struct gossip_cluster *older, struct gossip_time *time,
                        struct gossip_cluster **ret_cluster)
{
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    uint8_t bytes[GOSSIP_SEED_SIZE + GOSSIP_CLUSTER_SECRET_SIZE];
    const uint8_t *gate = bytes + GOSSIP_SEED_SIZE;
    int error = time->ops->random(time, bytes, sizeof(bytes));

    if (error >= 0)
        error = older == nullptr ? cluster_make(crypto, bytes, gate, ret_cluster)
                                 : cluster_renew(crypto, older, bytes, gate, ret_cluster);
    gossip_wipe(bytes, sizeof(bytes));
    return error;
}

int gossip_cluster_create(struct gossip_time *time, struct gossip_cluster **ret_cluster)
{
    return draw_cluster(nullptr, time, ret_cluster);
}

int gossip_cluster_create_next(const struct gossip_cluster *cluster, struct gossip_time *time,
                               struct gossip_cluster **ret_cluster)
{
    return draw_cluster(cluster, time, ret_cluster);
}

struct signer cluster_signer(const struct gossip_cluster *cluster)
{
    return (struct signer){cluster->key, nullptr, cluster->secret, cluster->renewal.generation};
}

struct signer identity_signer(const struct gossip_identity *identity)
{
    return (struct signer){identity->cluster, identity->key, identity->secret, 0};
}

void gossip_cluster_destroy(struct gossip_cluster *cluster)
{
    gossip_secret_free(cluster);
}

int identity_begin(const struct gossip_crypto *crypto, const uint8_t *seed,
                   struct gossip_identity **ret_identity)
{
    struct gossip_identity *identity = gossip_secret_alloc(sizeof(*identity));

    if (identity == nullptr)
        return GOSSIP_ERR_NOMEM;
    memset(identity, 0, sizeof(*identity));
    memcpy(identity->seed, seed, GOSSIP_SEED_SIZE);
    crypto->key_pair(identity->seed, identity->key, identity->secret);
    node_id(crypto, identity->key, identity->node);
    *ret_identity = identity;
    return GOSSIP_OK;
}

int identity_make(const struct gossip_crypto *crypto, const struct gossip_cluster *cluster,
                  const char *name, unsigned rights, const uint8_t *seed,
                  struct gossip_identity **ret_identity)
{
    struct signer signer = cluster_signer(cluster);
    struct gossip_identity *identity;
    int error = name_is_valid(name, strlen(name)) ? identity_begin(crypto, seed, &identity)
                                                  : GOSSIP_ERR_INVALID;

    if (error < 0)
        return error;
    memcpy(identity->cluster, cluster->key, GOSSIP_KEY_SIZE);
    memcpy(identity->gate, cluster->gate, GOSSIP_CLUSTER_SECRET_SIZE);
    identity->renewal = cluster->renewal;
    certificate_make(crypto, &signer, identity->key, name, rights, &identity->certificate);
    *ret_identity = identity;
    return GOSSIP_OK;
}

void identity_limit(const struct gossip_crypto *crypto, const struct gossip_cluster *cluster,
                    const struct write_limit *limit, struct gossip_identity *identity)
{
    struct signer signer = cluster_signer(cluster);
    struct certificate *own = &identity->certificate;

    certificate_make_limited(crypto, &signer, own->key, own->name, own->rights, limit, own);
}

void identity_succeed(struct gossip_identity *identity, const struct gossip_identity *older)
{
    size_t kept = older->previous_count - (older->previous_count == PREVIOUS_KEYS_MAX);
    const struct certificate *now = &identity->certificate;
    const struct certificate *before = &older->certificate;

    memcpy(identity->previous[0], older->key, GOSSIP_KEY_SIZE);
    memcpy(identity->previous + 1, older->previous, kept * GOSSIP_KEY_SIZE);
    identity->previous_count = kept + 1;
    identity->has_former =
        (before->rights & ~now->rights & RIGHTS_MASK & ~(uint32_t)RIGHT_ONLY_EXPIRING) == 0 &&
        (certificate_may_evict(now) || !certificate_may_evict(before)) &&
        (!now->limit.is_set ||
         (before->limit.is_set && strcmp(before->limit.prefix, now->limit.prefix) == 0));
    if (identity->has_former)
        memcpy(identity->former, older->seed, GOSSIP_SEED_SIZE);
}

const uint8_t *identity_seed_of(const struct gossip_identity *identity,
                                const uint8_t key[GOSSIP_KEY_SIZE])
{
    if (identity->has_former && memcmp(identity->previous[0], key, GOSSIP_KEY_SIZE) == 0)
        return identity->former;
    return memcmp(identity->key, key, GOSSIP_KEY_SIZE) == 0 ? identity->seed : nullptr;
}

bool identity_had_key(const struct gossip_identity *identity, const uint8_t key[GOSSIP_KEY_SIZE])
{
    for (size_t i = 0; i < identity->previous_count; i++) {
        if (memcmp(identity->previous[i], key, GOSSIP_KEY_SIZE) == 0)
            return true;
    }
    return memcmp(identity->key, key, GOSSIP_KEY_SIZE) == 0;
}

int gossip_identity_create(const struct gossip_cluster *cluster, const char *name, unsigned rights,
                           struct gossip_time *time, struct gossip_identity **ret_identity)
{
    uint8_t seed[GOSSIP_SEED_SIZE];
    int error = time->ops->random(time, seed, sizeof(seed));

    if (error >= 0)
        error = identity_make(gossip_crypto_sodium(), cluster, name, rights, seed, ret_identity);
    gossip_wipe(seed, sizeof(seed));
    return error;
}

int gossip_identity_create_limited(const struct gossip_cluster *cluster, const char *name,
                                   unsigned rights, const char *writes, struct gossip_time *time,
                                   struct gossip_identity **ret_identity)
{
    struct write_limit limit;
    int error;

    if (writes == nullptr || limit_read(writes, &limit) != nullptr || !limit_fits(&limit, name) ||
        (limit.is_set && (rights & RIGHTS_MASK) != 0))
        return GOSSIP_ERR_INVALID;
    error = gossip_identity_create(cluster, name, rights, time, ret_identity);
    if (error >= 0)
        identity_limit(gossip_crypto_sodium(), cluster, &limit, *ret_identity);
    return error;
}

void gossip_identity_destroy(struct gossip_identity *identity)
{
    gossip_secret_free(identity);
}

const char *gossip_identity_name(const struct gossip_identity *identity)
{
    return identity->certificate.name;
}

const uint8_t *gossip_identity_key(const struct gossip_identity *identity)
{
    return identity->key;
}

const uint8_t *gossip_identity_cluster(const struct gossip_identity *identity)
{
    return identity->cluster;
}

/* Whether a renewal is of this cluster and has brought this secret. */
static bool renewal_fits(const struct gossip_crypto *crypto, const uint8_t *cluster,
                         const struct renewal *renewal, const uint8_t *gate)
{
    return renewal_is_signed(crypto, cluster, renewal) && renewal_has_secret(crypto, renewal, gate);
}

bool identity_is_sound(const struct gossip_crypto *crypto, const struct gossip_identity *identity)
{
    static const char trial[] = "gossip/trial/1";
    uint8_t signature[GOSSIP_SIGNATURE_SIZE];
    struct keyring_entry entry = {.renewal = identity->renewal};
    struct keyring_entry *entries[] = {&entry};
    const struct keyring keyring = {identity->cluster, entries, 1, 1};

    if (identity->renewal.generation > 0 &&
        !renewal_fits(crypto, identity->cluster, &identity->renewal, identity->gate))
        return false;
    if (memcmp(identity->certificate.key, identity->key, GOSSIP_KEY_SIZE) != 0 ||
        !crypto->key_valid(identity->cluster))
        return false;
    crypto->sign(signature, trial, sizeof(trial), identity->secret);
    if (!crypto->verify(signature, trial, sizeof(trial), identity->key))
        return false;
    return certificate_verify(crypto, &keyring, &identity->certificate,
                              identity->has_issuer ? &identity->issuer : nullptr);
}

/* The text form: a title, then lines of a word and hex digits, in this order. Version 2 is for
 * keys that were renewed. */

static const char *const cluster_titles[] = {"gossip-cluster-key 1", "gossip-cluster-key 2"};
static const char *const identity_titles[] = {"gossip-node-key 1", "gossip-node-key 2"};

static void put_text(char *text, const char *line)
{
    size_t size = strlen(text);

    assert(size + strlen(line) < GOSSIP_IDENTITY_TEXT_MAX);
    memcpy(text + size, line, strlen(line) + 1);
}

static void put_hex(char *text, const char *word, const uint8_t *bytes, size_t size)
{
    size_t start;

    put_text(text, word);
    put_text(text, " ");
    start = strlen(text);
    assert(start + 2 * size < GOSSIP_IDENTITY_TEXT_MAX);
    hex_write(bytes, size, text + start);
    put_text(text, "\n");
}

void gossip_cluster_to_text(const struct gossip_cluster *cluster,
                            char ret_text[GOSSIP_IDENTITY_TEXT_MAX])
{
    bool is_renewed = cluster->renewal.generation > 0;

    ret_text[0] = '\0';
    put_text(ret_text, cluster_titles[is_renewed]);
    put_text(ret_text, "\n");
    put_hex(ret_text, "seed", cluster->seed, GOSSIP_SEED_SIZE);
    put_hex(ret_text, "secret", cluster->gate, GOSSIP_CLUSTER_SECRET_SIZE);
    if (!is_renewed)
        return;
    put_hex(ret_text, "cluster", cluster->key, GOSSIP_KEY_SIZE);
    put_hex(ret_text, "renewal", cluster->renewal.bytes, RENEWAL_SIZE);
}

/* The former seed stands last among the keys, if it has room. */
static void put_previous(char *text, const struct gossip_identity *identity)
{
    uint8_t entries[PREVIOUS_KEYS_MAX][GOSSIP_KEY_SIZE];
    size_t count = identity->previous_count;

    memcpy(entries, identity->previous, sizeof(entries));
    if (identity->has_former && count < PREVIOUS_KEYS_MAX)
        memcpy(entries[count++], identity->former, GOSSIP_SEED_SIZE);
    put_hex(text, "previous", (const uint8_t *)entries, count * GOSSIP_KEY_SIZE);
    gossip_wipe(entries, sizeof(entries));
}

void gossip_identity_to_text(const struct gossip_identity *identity,
                             char ret_text[GOSSIP_IDENTITY_TEXT_MAX])
{
    ret_text[0] = '\0';
    put_text(ret_text,
             identity_titles[identity->renewal.generation > 0 || identity->previous_count > 0]);
    put_text(ret_text, "\n");
    put_hex(ret_text, "seed", identity->seed, GOSSIP_SEED_SIZE);
    put_hex(ret_text, "cluster", identity->cluster, GOSSIP_KEY_SIZE);
    put_hex(ret_text, "secret", identity->gate, GOSSIP_CLUSTER_SECRET_SIZE);
    put_hex(ret_text, "certificate", identity->certificate.bytes, identity->certificate.size);
    if (identity->has_issuer)
        put_hex(ret_text, "issuer", identity->issuer.bytes, identity->issuer.size);
    if (identity->renewal.generation > 0)
        put_hex(ret_text, "renewal", identity->renewal.bytes, RENEWAL_SIZE);
    if (identity->previous_count > 0)
        put_previous(ret_text, identity);
}

static bool title_follows(struct typed *typed, const char *const titles[2], bool *ret_is_renewed)
{
    const char *line;
    size_t size;

    if (!typed_next(typed, &line, &size) || size != strlen(titles[0]))
        return false;
    *ret_is_renewed = memcmp(line, titles[1], size) == 0;
    return *ret_is_renewed || memcmp(line, titles[0], size) == 0;
}

/* Whether the next line begins with word. Does not take it. */
static bool is_next(struct typed typed, const char *word)
{
    const char *line;
    size_t size;

    return typed_next(&typed, &line, &size) && size >= strlen(word) &&
           memcmp(line, word, strlen(word)) == 0;
}

/* Takes the next line if it has this word and hex digits for at most capacity bytes. */
static bool hex_follows(struct typed *typed, const char *word, uint8_t *ret_bytes, size_t capacity,
                        size_t *ret_size)
{
    const char *line;
    size_t size;
    size_t start = strlen(word) + 1;

    if (!typed_next(typed, &line, &size) || size < start || (size - start) % 2 != 0 ||
        (size - start) / 2 > capacity || memcmp(line, word, start - 1) != 0 ||
        line[start - 1] != ' ')
        return false;
    *ret_size = (size - start) / 2;
    return hex_read(line + start, *ret_size, ret_bytes);
}

static bool key_follows(struct typed *typed, const char *word, uint8_t ret_bytes[32])
{
    size_t size;

    return hex_follows(typed, word, ret_bytes, 32, &size) && size == 32;
}

static int invalid_at(const struct typed *typed, size_t *ret_line)
{
    if (ret_line != nullptr)
        *ret_line = typed->line;
    return GOSSIP_ERR_INVALID;
}

static bool renewal_follows(struct typed *typed, struct renewal *ret_renewal)
{
    uint8_t bytes[RENEWAL_SIZE];
    size_t size;

    return hex_follows(typed, "renewal", bytes, sizeof(bytes), &size) &&
           renewal_read(gossip_crypto_sodium(), bytes, size, ret_renewal);
}

/* Reads the lines that only a renewed key has. They must fit its seed and its secret. */
static bool read_renewed(struct typed *typed, struct gossip_cluster *cluster)
{
    uint8_t signing[GOSSIP_KEY_SIZE];

    memcpy(signing, cluster->key, sizeof(signing));
    return key_follows(typed, "cluster", cluster->key) &&
           renewal_follows(typed, &cluster->renewal) &&
           memcmp(cluster->renewal.key, signing, sizeof(signing)) == 0 &&
           renewal_fits(gossip_crypto_sodium(), cluster->key, &cluster->renewal, cluster->gate);
}

int gossip_cluster_from_text(const char *text, size_t size, struct gossip_cluster **ret_cluster,
                             size_t *ret_line)
{
    struct gossip_cluster *cluster;
    struct typed typed;
    uint8_t seed[GOSSIP_SEED_SIZE];
    uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE];
    const char *rest;
    size_t rest_size;
    bool is_renewed;
    int error;

    typed_begin(&typed, text, size);
    if (!title_follows(&typed, cluster_titles, &is_renewed) || !key_follows(&typed, "seed", seed) ||
        !key_follows(&typed, "secret", gate))
        error = invalid_at(&typed, ret_line);
    else
        error = cluster_make(gossip_crypto_sodium(), seed, gate, &cluster);
    gossip_wipe(seed, sizeof(seed));
    gossip_wipe(gate, sizeof(gate));
    if (error < 0)
        return error;
    if ((is_renewed && !read_renewed(&typed, cluster)) || typed_next(&typed, &rest, &rest_size)) {
        gossip_cluster_destroy(cluster);
        return invalid_at(&typed, ret_line);
    }
    *ret_cluster = cluster;
    return GOSSIP_OK;
}

static bool certificate_follows(struct typed *typed, const char *word,
                                struct certificate *ret_certificate)
{
    uint8_t bytes[CERTIFICATE_MAX];
    size_t size;

    return hex_follows(typed, word, bytes, sizeof(bytes), &size) &&
           certificate_read(gossip_crypto_sodium(), bytes, size, ret_certificate);
}

/* Takes the last entry out of previous if it is the seed of the first. */
static void find_former(struct gossip_identity *identity)
{
    const uint8_t *last = identity->previous[identity->previous_count - 1];
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t secret[GOSSIP_SECRET_SIZE];

    gossip_crypto_sodium()->key_pair(last, key, secret);
    gossip_wipe(secret, sizeof(secret));
    identity->has_former = memcmp(key, identity->previous[0], sizeof(key)) == 0;
    if (!identity->has_former)
        return;
    memcpy(identity->former, last, GOSSIP_SEED_SIZE);
    identity->previous_count--;
}

/* Reads the lines of version 2. Each may be missing. */
static bool read_renewals(struct typed *typed, struct gossip_identity *identity)
{
    size_t size = 0;

    if (is_next(*typed, "renewal") && !renewal_follows(typed, &identity->renewal))
        return false;
    if (is_next(*typed, "previous") &&
        !hex_follows(typed, "previous", (uint8_t *)identity->previous, sizeof(identity->previous),
                     &size))
        return false;
    identity->previous_count = size / GOSSIP_KEY_SIZE;
    if (identity->previous_count > 1)
        find_former(identity);
    return size % GOSSIP_KEY_SIZE == 0;
}

int gossip_identity_from_text(const char *text, size_t size, struct gossip_identity **ret_identity,
                              size_t *ret_line)
{
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    struct typed typed;
    struct gossip_identity *identity = gossip_secret_alloc(sizeof(*identity));
    const char *rest;
    size_t rest_size;
    bool is_renewed;
    int error;

    if (identity == nullptr)
        return GOSSIP_ERR_NOMEM;
    memset(identity, 0, sizeof(*identity));
    typed_begin(&typed, text, size);
    if (!title_follows(&typed, identity_titles, &is_renewed) ||
        !key_follows(&typed, "seed", identity->seed) ||
        !key_follows(&typed, "cluster", identity->cluster) ||
        !key_follows(&typed, "secret", identity->gate) ||
        !certificate_follows(&typed, "certificate", &identity->certificate)) {
        error = invalid_at(&typed, ret_line);
        goto fail;
    }
    if (identity->certificate.has_issuer) {
        identity->has_issuer = certificate_follows(&typed, "issuer", &identity->issuer);
        if (!identity->has_issuer) {
            error = invalid_at(&typed, ret_line);
            goto fail;
        }
    }
    if ((is_renewed && !read_renewals(&typed, identity)) || typed_next(&typed, &rest, &rest_size)) {
        error = invalid_at(&typed, ret_line);
        goto fail;
    }
    crypto->key_pair(identity->seed, identity->key, identity->secret);
    node_id(crypto, identity->key, identity->node);
    if (!identity_is_sound(crypto, identity)) {
        error = GOSSIP_ERR_FORGED;
        goto fail;
    }
    *ret_identity = identity;
    return GOSSIP_OK;

fail:
    gossip_identity_destroy(identity);
    return error;
}
