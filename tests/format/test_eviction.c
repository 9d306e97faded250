#include "gossip/format/eviction.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/base/bytes.h"
#include "gossip/gossip.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

constexpr int RAW_MAX = 2 * EVICTION_MAX;

struct pair {
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t secret[GOSSIP_SECRET_SIZE];
};

static const struct gossip_crypto *crypto;
static struct pair cluster;
static struct pair stranger; /* Another cluster. */
static struct pair alice;    /* May evict. */
static struct pair bob;      /* May admit, and not evict. */
static struct pair carol;    /* May evict, but bob has admitted her. */
static struct pair dave;     /* Is evicted. */
static struct pair erin;     /* May evict, as alice. */
static struct certificate alice_certificate;
static struct certificate bob_certificate;
static struct certificate carol_certificate;
static struct certificate erin_certificate;
static struct eviction_last last[GOSSIP_EVICTION_EPOCHS_MAX];

static void make_pair(uint8_t number, struct pair *ret_pair)
{
    uint8_t seed[GOSSIP_SEED_SIZE];

    memset(seed, number, sizeof(seed));
    crypto->key_pair(seed, ret_pair->key, ret_pair->secret);
}

static int start(void **)
{
    crypto = gossip_crypto_sodium();
    make_pair(1, &cluster);
    make_pair(2, &stranger);
    make_pair(3, &alice);
    make_pair(4, &bob);
    make_pair(5, &carol);
    make_pair(6, &dave);
    make_pair(7, &erin);
    certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, alice.key,
                     "alice", GOSSIP_RIGHT_EVICT, &alice_certificate);
    certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, bob.key, "bob",
                     GOSSIP_RIGHT_ADMIT, &bob_certificate);
    certificate_make(crypto, &(struct signer){cluster.key, bob.key, bob.secret}, carol.key, "carol",
                     GOSSIP_RIGHT_EVICT, &carol_certificate);
    certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, erin.key,
                     "erin", GOSSIP_RIGHT_EVICT, &erin_certificate);
    assert_true(certificate_verify(crypto, &(struct keyring){cluster.key}, &carol_certificate,
                                   &bob_certificate));
    for (size_t i = 0; i < COUNT(last); i++) {
        put_fixed(last[i].epoch, 1000 + 7 * i, GOSSIP_EPOCH_SIZE);
        last[i].seq = GOSSIP_COUNTER_MAX - i;
        memset(last[i].hash, (int)i, GOSSIP_HASH_SIZE);
    }
    return 0;
}

static bool accepts(const uint8_t *bytes, size_t size, const struct certificate *issuer)
{
    static struct eviction eviction;

    return eviction_read(crypto, bytes, size, &eviction) &&
           eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, issuer);
}

static void check_made(const struct eviction *made, size_t count, const struct pair *issuer,
                       const struct certificate *certificate)
{
    static struct eviction eviction;
    uint8_t id[GOSSIP_HASH_SIZE];

    assert_true(eviction_verify(crypto, &(struct keyring){cluster.key}, made, certificate));
    assert_true(eviction_read(crypto, made->bytes, made->size, &eviction));
    assert_true(eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, certificate));
    assert_int_equal(eviction.size, made->size);
    assert_memory_equal(eviction.bytes, made->bytes, made->size);
    assert_memory_equal(made->last, last, count * sizeof(last[0]));
    assert_memory_equal(made->id, eviction.id, GOSSIP_HASH_SIZE);
    assert_memory_equal(eviction.key, dave.key, GOSSIP_KEY_SIZE);
    assert_int_equal(eviction.last_count, count);
    for (size_t i = 0; i < count; i++) {
        assert_memory_equal(eviction.last[i].epoch, last[i].epoch, GOSSIP_EPOCH_SIZE);
        assert_true(eviction.last[i].seq == last[i].seq);
        assert_memory_equal(eviction.last[i].hash, last[i].hash, GOSSIP_HASH_SIZE);
    }
    assert_int_equal(eviction.has_issuer, issuer != nullptr);
    if (issuer != nullptr)
        assert_memory_equal(eviction.issuer, issuer->key, GOSSIP_KEY_SIZE);
    record_id(crypto, made->bytes, made->size, id);
    assert_memory_equal(eviction.id, id, GOSSIP_HASH_SIZE);
}

static void test_round_trip(void **)
{
    static const size_t counts[] = {0, 1, 2, 63, 64};
    static struct eviction eviction;

    for (size_t i = 0; i < COUNT(counts); i++) {
        eviction_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, dave.key,
                      last, counts[i], &eviction);
        check_made(&eviction, counts[i], nullptr, nullptr);
        check_made(&eviction, counts[i], nullptr, &alice_certificate); /* Which nobody asks for. */
        eviction_make(crypto, &(struct signer){cluster.key, alice.key, alice.secret}, dave.key,
                      last, counts[i], &eviction);
        check_made(&eviction, counts[i], &alice, &alice_certificate);
    }
    assert_int_equal(eviction.size + 2 + 2 * GOSSIP_EPOCH_SIZE, EVICTION_MAX); /* With a span. */
}

/* Each epoch, named or not, is in the span of exactly one record. */
static void test_parts(void **)
{
    static struct eviction_last many[2 * GOSSIP_EVICTION_EPOCHS_MAX + 1];
    static struct eviction parts[3];
    size_t next = 0;

    for (size_t i = 0; i < COUNT(many); i++) {
        many[i] = (struct eviction_last){.seq = i + 1};
        memset(many[i].epoch, 0xff, GOSSIP_EPOCH_SIZE); /* The next epoch needs a carry. */
        many[i].epoch[0] = (uint8_t)i;
    }
    for (size_t i = 0; i < COUNT(parts); i++) {
        assert_true(next < COUNT(many));
        next = eviction_make_part(crypto, &(struct signer){cluster.key, nullptr, cluster.secret},
                                  dave.key, many, COUNT(many), next, &parts[i]);
        assert_true(eviction_verify(crypto, &(struct keyring){cluster.key}, &parts[i], nullptr));
    }
    assert_int_equal(next, COUNT(many));
    for (unsigned i = 0; i < 2 * 256; i++) {
        uint8_t epoch[GOSSIP_EPOCH_SIZE];
        uint64_t sum = 0;

        memset(epoch, i % 2 == 0 ? 0 : 0xff, sizeof(epoch));
        epoch[0] = (uint8_t)(i / 2);
        for (size_t j = 0; j < COUNT(parts); j++)
            sum += eviction_cut(&parts[j], epoch);
        assert_int_equal(sum, i % 2 == 1 && i / 2 < COUNT(many) ? i / 2 + 2 : 1);
    }
}

static void test_cut(void **)
{
    static const uint8_t unnamed[GOSSIP_EPOCH_SIZE] = {9};
    static struct eviction eviction;

    eviction_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, dave.key, last, 3,
                  &eviction);
    for (size_t i = 0; i < 3; i++)
        assert_true(eviction_cut(&eviction, last[i].epoch) == last[i].seq + 1);
    assert_true(eviction_cut(&eviction, last[3].epoch) == 1);
    assert_true(eviction_cut(&eviction, unnamed) == 1);
}

/* Who has signed, with all else in order. */
static void test_issuer(void **)
{
    static struct eviction eviction;
    struct certificate certificate;

    eviction_make(crypto, &(struct signer){cluster.key, alice.key, alice.secret}, dave.key, last, 2,
                  &eviction);
    assert_true(
        eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &alice_certificate));
    assert_false(eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, nullptr));
    assert_false(
        eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &bob_certificate));
    assert_false(
        eviction_verify(crypto, &(struct keyring){stranger.key}, &eviction, &alice_certificate));

    /* The right to evict has been taken away, or a bit of the signature changed. */
    certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, alice.key,
                     "alice", GOSSIP_RIGHT_ADMIT, &certificate);
    assert_false(eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &certificate));
    certificate = alice_certificate;
    certificate.bytes[certificate.size - 1] ^= 1;
    assert_false(eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &certificate));

    /* Rights of later versions mean nothing, and take nothing away. */
    certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, alice.key,
                     "alice", UINT32_MAX, &certificate);
    assert_true(eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &certificate));
    certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, alice.key,
                     "alice", UINT32_MAX & ~GOSSIP_RIGHT_EVICT, &certificate);
    assert_false(eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &certificate));

    /* Of another cluster, signed by it or by its certificate's holder. */
    certificate_make(crypto, &(struct signer){stranger.key, nullptr, stranger.secret}, alice.key,
                     "alice", GOSSIP_RIGHT_EVICT, &certificate);
    assert_false(eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &certificate));
    eviction_make(crypto, &(struct signer){stranger.key, alice.key, alice.secret}, dave.key, last,
                  2, &eviction);
    assert_false(
        eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &alice_certificate));
    eviction_make(crypto, &(struct signer){stranger.key, nullptr, stranger.secret}, dave.key, last,
                  2, &eviction);
    assert_false(eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, nullptr));
    assert_true(eviction_verify(crypto, &(struct keyring){stranger.key}, &eviction, nullptr));

    /* In the name of the cluster, or of who may, by somebody else. */
    eviction_make(crypto, &(struct signer){cluster.key, nullptr, alice.secret}, dave.key, last, 2,
                  &eviction);
    assert_false(eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, nullptr));
    assert_false(
        eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &alice_certificate));
    eviction_make(crypto, &(struct signer){cluster.key, alice.key, bob.secret}, dave.key, last, 2,
                  &eviction);
    assert_false(
        eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &alice_certificate));
    eviction_make(crypto, &(struct signer){cluster.key, alice.key, cluster.secret}, dave.key, last,
                  2, &eviction);
    assert_false(
        eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &alice_certificate));

    /* Who has signed may evict, but is not whom it names. */
    eviction_make(crypto, &(struct signer){cluster.key, alice.key, erin.secret}, dave.key, last, 2,
                  &eviction);
    assert_false(
        eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &erin_certificate));

    /* Without the right; with it, but admitted by a node. */
    eviction_make(crypto, &(struct signer){cluster.key, bob.key, bob.secret}, dave.key, last, 2,
                  &eviction);
    assert_false(
        eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &bob_certificate));
    eviction_make(crypto, &(struct signer){cluster.key, carol.key, carol.secret}, dave.key, last, 2,
                  &eviction);
    assert_false(
        eviction_verify(crypto, &(struct keyring){cluster.key}, &eviction, &carol_certificate));
}

static bool no_key_is_valid(const uint8_t *)
{
    return false;
}

/* An issuer whose key is unfit for a member is none, whatever a library makes of its signatures. */
static void test_issuer_key(void **)
{
    static struct eviction eviction;
    struct gossip_crypto strict = *crypto;

    strict.key_valid = no_key_is_valid;
    eviction_make(crypto, &(struct signer){cluster.key, alice.key, alice.secret}, dave.key, last, 2,
                  &eviction);
    assert_false(
        eviction_verify(&strict, &(struct keyring){cluster.key}, &eviction, &alice_certificate));
}

/* Evictions that eviction_make would not make, in order but for one thing. */
struct raw {
    uint8_t type;
    const char *domain;
    size_t key_size;
    const struct eviction_last *last;
    size_t last_count;
    size_t epoch_size;
    size_t hash_size;
    bool has_signature;
    size_t extra; /* Bytes after it. */
};

static size_t write_raw(const struct raw *raw, uint8_t *ret_bytes)
{
    uint8_t buffer[RAW_MAX];
    uint8_t part[128];
    uint8_t body[RAW_MAX];
    struct writer body_writer = {body, sizeof(body), 0, false};
    struct writer signed_writer = {buffer, sizeof(buffer), 0, false};
    struct writer writer = {ret_bytes, RAW_MAX, 0, false};
    uint8_t signature[GOSSIP_SIGNATURE_SIZE];
    uint8_t zeros[8] = {};

    write_varint(&body_writer, 1 << 3 | 2);
    write_varint(&body_writer, raw->key_size);
    write_bytes(&body_writer, dave.key, raw->key_size);
    for (size_t i = 0; i < raw->last_count; i++) {
        struct writer part_writer = {part, sizeof(part), 0, false};

        write_varint(&part_writer, 1 << 3 | 2);
        write_varint(&part_writer, raw->epoch_size);
        write_bytes(&part_writer, raw->last[i].epoch, raw->epoch_size);
        write_varint(&part_writer, 2 << 3);
        write_varint(&part_writer, raw->last[i].seq);
        write_varint(&part_writer, 3 << 3 | 2);
        write_varint(&part_writer, raw->hash_size);
        write_bytes(&part_writer, raw->last[i].hash, raw->hash_size);
        assert_false(part_writer.failed);
        write_varint(&body_writer, 2 << 3 | 2);
        write_varint(&body_writer, part_writer.size);
        write_bytes(&body_writer, part, part_writer.size);
    }
    write_bytes(&signed_writer, raw->domain, strlen(raw->domain) + 1);
    write_bytes(&signed_writer, cluster.key, GOSSIP_KEY_SIZE);
    write_bytes(&signed_writer, body, body_writer.size);
    crypto->sign(signature, buffer, signed_writer.size, cluster.secret);

    write_fixed(&writer, raw->type, 1);
    write_bytes(&writer, body, body_writer.size);
    if (raw->has_signature)
        write_bytes(&writer, signature, sizeof(signature));
    write_bytes(&writer, zeros, raw->extra);
    assert_false(body_writer.failed || signed_writer.failed || writer.failed);
    return writer.size;
}

static const struct raw sound = {.type = GOSSIP_SIGNED_EVICTION,
                                 .domain = GOSSIP_DOMAIN_EVICTION,
                                 .key_size = GOSSIP_KEY_SIZE,
                                 .last = last,
                                 .last_count = 3,
                                 .epoch_size = GOSSIP_EPOCH_SIZE,
                                 .hash_size = GOSSIP_HASH_SIZE,
                                 .has_signature = true};

static bool takes(const struct raw *raw)
{
    uint8_t bytes[RAW_MAX];
    size_t size = write_raw(raw, bytes);

    return accepts(bytes, size, nullptr);
}

static void test_rules(void **)
{
    static struct eviction_last entries[GOSSIP_EVICTION_EPOCHS_MAX + 1];
    static struct eviction made;
    uint8_t bytes[RAW_MAX];
    struct raw raw = sound;

    assert_true(takes(&sound)); /* And is what eviction_make makes: */
    eviction_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, dave.key, last, 3,
                  &made);
    assert_int_equal(write_raw(&sound, bytes), made.size);
    assert_memory_equal(bytes, made.bytes, made.size);

    raw.type = GOSSIP_SIGNED_CERTIFICATE;
    assert_false(takes(&raw));
    raw.type = GOSSIP_SIGNED_PROOF;
    assert_false(takes(&raw));
    raw = sound;
    raw.domain = GOSSIP_DOMAIN_CERTIFICATE;
    assert_false(takes(&raw));
    raw = sound;
    raw.key_size = GOSSIP_KEY_SIZE - 1;
    assert_false(takes(&raw));
    raw = sound;
    raw.epoch_size = GOSSIP_EPOCH_SIZE - 1;
    assert_false(takes(&raw));
    raw = sound;
    raw.hash_size = GOSSIP_HASH_SIZE - 1;
    assert_false(takes(&raw));
    raw = sound;
    raw.has_signature = false;
    assert_false(takes(&raw));
    raw = sound;
    raw.extra = 1;
    assert_false(takes(&raw));

    /* What is named: not more than 64, ascending, no two of one, by seqs that there are. */
    memcpy(entries, last, sizeof(last));
    entries[COUNT(last)] = last[COUNT(last) - 1];
    memset(entries[COUNT(last)].epoch, 0xff, GOSSIP_EPOCH_SIZE);
    raw = sound;
    raw.last = entries;
    raw.last_count = COUNT(last);
    assert_true(takes(&raw));
    raw.last_count = COUNT(last) + 1;
    assert_false(takes(&raw));
    raw.last_count = 3;
    entries[1] = last[2];
    entries[2] = last[1];
    assert_false(takes(&raw));
    entries[1] = last[1];
    assert_false(takes(&raw)); /* One twice. */
    entries[2] = last[2];
    assert_true(takes(&raw));
    entries[2].seq = 0;
    assert_false(takes(&raw));
    entries[2].seq = GOSSIP_COUNTER_MAX + 1;
    assert_false(takes(&raw));
    entries[2].seq = GOSSIP_COUNTER_MAX;
    assert_true(takes(&raw));
}

static void test_every_bit(void **)
{
    static struct eviction eviction;
    const struct certificate *issuers[] = {nullptr, &alice_certificate};

    for (size_t i = 0; i < COUNT(issuers); i++) {
        eviction_make(crypto,
                      &(struct signer){cluster.key, i == 0 ? nullptr : alice.key,
                                       i == 0 ? cluster.secret : alice.secret},
                      dave.key, last, 2, &eviction);
        assert_true(accepts(eviction.bytes, eviction.size, issuers[i]));
        for (size_t bit = 0; bit < 8 * eviction.size; bit++) {
            eviction.bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
            if (accepts(eviction.bytes, eviction.size, issuers[i]))
                fail_msg("bit %zu may be changed", bit);
            eviction.bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        }
        for (size_t size = 0; size < eviction.size; size++)
            assert_false(accepts(eviction.bytes, size, issuers[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip), cmocka_unit_test(test_cut),
        cmocka_unit_test(test_parts),      cmocka_unit_test(test_issuer),
        cmocka_unit_test(test_issuer_key), cmocka_unit_test(test_rules),
        cmocka_unit_test(test_every_bit),
    };

    return cmocka_run_group_tests(tests, start, nullptr);
}
