#include "gossip/format/certificate.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/gossip.h"
#include "tests/support/vectors.h"

#define LONGEST_NAME "abcdefghijklmnopqrstuvwxyz.-_019"

static const struct gossip_crypto *crypto;

struct pair {
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t secret[GOSSIP_SECRET_SIZE];
};

static struct pair pair_of(uint8_t seed_byte)
{
    struct pair pair;
    uint8_t seed[GOSSIP_SEED_SIZE];

    memset(seed, seed_byte, sizeof(seed));
    crypto->key_pair(seed, pair.key, pair.secret);
    return pair;
}

static void check_equal(const struct certificate *a, const struct certificate *b)
{
    assert_memory_equal(a->key, b->key, GOSSIP_KEY_SIZE);
    assert_memory_equal(a->node, b->node, GOSSIP_ID_SIZE);
    assert_string_equal(a->name, b->name);
    assert_true(a->rights == b->rights);
    assert_int_equal(a->has_issuer, b->has_issuer);
    assert_memory_equal(a->issuer, b->issuer, GOSSIP_KEY_SIZE);
    assert_memory_equal(a->id, b->id, GOSSIP_HASH_SIZE);
    assert_int_equal(a->size, b->size);
    assert_memory_equal(a->bytes, b->bytes, a->size);
}

static void test_names(void **)
{
    static const struct {
        const char *name;
        bool is_valid;
    } cases[] = {
        {"", false},
        {"a", true},
        {"Z", true},
        {"0", true},
        {".", true},
        {"_", true},
        {"-", true},
        {"node-1.example_A", true},
        {LONGEST_NAME, true},
        {LONGEST_NAME "x", false},
        {"a b", false},
        {"a/b", false},
        {"a\nb", false},
        {"\x1b[2J", false},
        {"caf\xc3\xa9", false},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        assert_int_equal(name_is_valid(cases[i].name, strlen(cases[i].name)), cases[i].is_valid);
    assert_false(name_is_valid("a\0b", 3));
    for (int c = -128; c < 128; c++) {
        char name = (char)c;
        bool is_valid = c > 0 && strchr("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                        "0123456789._-",
                                        c) != nullptr;

        assert_int_equal(name_is_valid(&name, 1), is_valid);
    }
}

/* Reads a golden record and holds it against its fields. */
static void check_golden(const struct vectors *vectors, const char *name,
                         struct certificate *ret_certificate)
{
    struct certificate *certificate = ret_certificate;
    const uint8_t *bytes;
    size_t size;
    char field[64];

    snprintf(field, sizeof(field), "%s.record", name);
    bytes = vectors_get(vectors, field, &size);
    assert_true(certificate_read(crypto, bytes, size, certificate));
    assert_int_equal(certificate->size, size);
    assert_memory_equal(certificate->bytes, bytes, size);
    snprintf(field, sizeof(field), "%s.key", name);
    assert_memory_equal(certificate->key, vectors_fixed(vectors, field, GOSSIP_KEY_SIZE),
                        GOSSIP_KEY_SIZE);
    snprintf(field, sizeof(field), "%s.id", name);
    assert_memory_equal(certificate->node, vectors_fixed(vectors, field, GOSSIP_ID_SIZE),
                        GOSSIP_ID_SIZE);
    snprintf(field, sizeof(field), "%s.record_id", name);
    assert_memory_equal(certificate->id, vectors_fixed(vectors, field, GOSSIP_HASH_SIZE),
                        GOSSIP_HASH_SIZE);
    snprintf(field, sizeof(field), "%s.name", name);
    bytes = vectors_get(vectors, field, &size);
    assert_int_equal(strlen(certificate->name), size);
    assert_memory_equal(certificate->name, bytes, size);
    snprintf(field, sizeof(field), "%s.rights", name);
    assert_true(certificate->rights == vectors_number(vectors, field));
    snprintf(field, sizeof(field), "%s.issuer", name);
    assert_int_equal(certificate->has_issuer, vectors_has(vectors, field));
    if (certificate->has_issuer)
        assert_memory_equal(certificate->issuer, vectors_fixed(vectors, field, GOSSIP_KEY_SIZE),
                            GOSSIP_KEY_SIZE);
}

static void test_golden(void **)
{
    struct vectors *vectors = vectors_open("certificate");
    const uint8_t *cluster = vectors_fixed(vectors, "cluster.key", GOSSIP_KEY_SIZE);
    struct certificate alice;
    struct certificate bob;
    struct certificate carol;
    struct certificate made;
    uint8_t secret[GOSSIP_SECRET_SIZE];
    uint8_t key[GOSSIP_KEY_SIZE];

    check_golden(vectors, "alice", &alice);
    check_golden(vectors, "bob", &bob);
    check_golden(vectors, "carol", &carol);
    assert_true(certificate_verify(crypto, &(struct keyring){cluster}, &alice, nullptr));
    assert_true(certificate_verify(crypto, &(struct keyring){cluster}, &carol, nullptr));
    assert_true(certificate_verify(crypto, &(struct keyring){cluster}, &bob, &alice));

    /* And we make the same ones. */
    crypto->key_pair(vectors_fixed(vectors, "cluster.seed", GOSSIP_SEED_SIZE), key, secret);
    certificate_make(crypto, &(struct signer){cluster, nullptr, secret}, alice.key, alice.name,
                     alice.rights, &made);
    check_equal(&made, &alice);
    crypto->key_pair(vectors_fixed(vectors, "alice.seed", GOSSIP_SEED_SIZE), key, secret);
    certificate_make(crypto, &(struct signer){cluster, alice.key, secret}, bob.key, bob.name,
                     bob.rights, &made);
    check_equal(&made, &bob);
    vectors_close(vectors);
}

/* What is made is read, at all lengths, and only a prefix makes it longer. */
static void test_round_trip(void **)
{
    static const char *const names[] = {"a", "a-longer.name", LONGEST_NAME};
    static const uint32_t rights[] = {0, 1, 2, 3, 127, 128, UINT32_MAX};
    const struct pair cluster = pair_of(1);
    const struct pair node = pair_of(2);
    const struct pair issuer = pair_of(3);
    size_t longest = 0;

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        for (size_t j = 0; j < 2 * sizeof(rights) / sizeof(rights[0]); j++) {
            bool has_issuer = j % 2 == 1;
            struct certificate made;
            struct certificate read;

            certificate_make(crypto,
                             &(struct signer){cluster.key, has_issuer ? issuer.key : nullptr,
                                              has_issuer ? issuer.secret : cluster.secret},
                             node.key, names[i], rights[j / 2], &made);
            assert_true(certificate_read(crypto, made.bytes, made.size, &read));
            check_equal(&made, &read);
            assert_string_equal(read.name, names[i]);
            assert_true(read.rights == rights[j / 2]);
            longest = made.size > longest ? made.size : longest;
        }
    }
    assert_int_equal(longest + 2 + NAME_AND_PREFIX_MAX - GOSSIP_NAME_MAX, CERTIFICATE_MAX);
}

static void test_damaged(void **)
{
    const struct pair cluster = pair_of(1);
    const struct pair node = pair_of(2);
    struct certificate made;
    struct certificate read;
    uint8_t bytes[CERTIFICATE_MAX + 1] = {};

    certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, node.key,
                     "some-name", 3, &made);
    memcpy(bytes, made.bytes, made.size);
    for (size_t bit = 0; bit < 8 * made.size; bit++) {
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        if (certificate_read(crypto, bytes, made.size, &read)) {
            assert_false(
                certificate_verify(crypto, &(struct keyring){cluster.key}, &read, nullptr));
            assert_memory_not_equal(read.id, made.id, GOSSIP_HASH_SIZE);
        }
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    for (size_t size = 0; size <= sizeof(bytes); size++) {
        if (size != made.size && certificate_read(crypto, bytes, size, &read))
            assert_false(
                certificate_verify(crypto, &(struct keyring){cluster.key}, &read, nullptr));
    }
    for (int type = 0; type < 256; type++) {
        bytes[0] = (uint8_t)type;
        assert_int_equal(certificate_read(crypto, bytes, made.size, &read),
                         type == GOSSIP_SIGNED_CERTIFICATE);
    }
}

/* A record whose signature is right and whose name is not. */
static void test_a_name_that_is_none(void **)
{
    const struct pair node = pair_of(2);
    struct wire_certificate message = {
        .key = node.key, .name = {(const uint8_t *)"a\x1b", 2}, .rights = 0};
    struct certificate read;
    uint8_t bytes[CERTIFICATE_MAX] = {GOSSIP_SIGNED_CERTIFICATE};
    size_t size = wire_encode_certificate(&message, bytes + 1, sizeof(bytes) - 65);

    assert_true(size > 0);
    assert_false(certificate_read(crypto, bytes, 1 + size + GOSSIP_SIGNATURE_SIZE, &read));
    message.name.data = (const uint8_t *)"ab";
    wire_encode_certificate(&message, bytes + 1, sizeof(bytes) - 65);
    assert_true(certificate_read(crypto, bytes, 1 + size + GOSSIP_SIGNATURE_SIZE, &read));
}

/* Who may sign whom. */
static void test_issuers(void **)
{
    const struct pair cluster = pair_of(1);
    const struct pair other_cluster = pair_of(2);
    const struct pair admitter = pair_of(3);
    const struct pair evicter = pair_of(4);
    const struct pair second = pair_of(5);
    const struct pair node = pair_of(6);
    struct certificate of_admitter;
    struct certificate of_evicter;
    struct certificate of_second;
    struct certificate of_second_by_cluster;
    struct certificate direct;
    struct certificate by_admitter;
    struct certificate by_evicter;
    struct certificate by_second;
    struct certificate by_itself;
    struct certificate by_stranger;
    struct certificate of_stranger;
    struct certificate mislabelled;
    struct certificate for_other_cluster;

    certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, admitter.key,
                     "admitter", GOSSIP_RIGHT_ADMIT, &of_admitter);
    certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, evicter.key,
                     "evicter", ~(uint32_t)GOSSIP_RIGHT_ADMIT, &of_evicter);
    certificate_make(crypto, &(struct signer){cluster.key, admitter.key, admitter.secret},
                     second.key, "second", GOSSIP_RIGHT_ADMIT, &of_second);
    certificate_make(crypto, &(struct signer){cluster.key, admitter.key, cluster.secret},
                     second.key, "second", GOSSIP_RIGHT_ADMIT, &of_second_by_cluster);
    certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, node.key,
                     "node", 0, &direct);
    certificate_make(crypto, &(struct signer){cluster.key, admitter.key, admitter.secret}, node.key,
                     "node", 0, &by_admitter);
    certificate_make(crypto, &(struct signer){cluster.key, evicter.key, evicter.secret}, node.key,
                     "node", 0, &by_evicter);
    certificate_make(crypto, &(struct signer){cluster.key, second.key, second.secret}, node.key,
                     "node", 0, &by_second);
    certificate_make(crypto, &(struct signer){cluster.key, node.key, node.secret}, node.key, "node",
                     3, &by_itself);
    certificate_make(crypto, &(struct signer){other_cluster.key, nullptr, other_cluster.secret},
                     second.key, "second", 3, &of_stranger);
    certificate_make(crypto, &(struct signer){cluster.key, second.key, second.secret}, node.key,
                     "node", 0, &by_stranger);
    certificate_make(crypto, &(struct signer){cluster.key, nullptr, admitter.secret}, node.key,
                     "node", 0, &mislabelled);
    certificate_make(crypto, &(struct signer){other_cluster.key, admitter.key, admitter.secret},
                     node.key, "node", 0, &for_other_cluster);
    {
        const struct {
            const char *what;
            const struct certificate *certificate;
            const struct certificate *issuer;
            bool is_good;
        } cases[] = {
            {"the cluster's own", &direct, nullptr, true},
            {"the cluster's own, with an issuer beside", &direct, &of_admitter, true},
            {"a chain of one", &by_admitter, &of_admitter, true},
            {"the issuer", &of_admitter, nullptr, true},
            {"the issuer missing", &by_admitter, nullptr, false},
            {"another issuer", &by_admitter, &of_evicter, false},
            {"an issuer with every right but that", &by_evicter, &of_evicter, false},
            {"a chain of two", &by_second, &of_second, false},
            {"the same, whoever has signed", &by_second, &of_second_by_cluster, false},
            {"the middle of it alone", &of_second, &of_admitter, true},
            {"a node that admits itself", &by_itself, &by_itself, false},
            {"itself, of the cluster", &by_itself, &direct, false},
            {"an issuer of another cluster", &by_stranger, &of_stranger, false},
            {"a node that signs for the cluster", &mislabelled, nullptr, false},
            {"the same, with its certificate", &mislabelled, &of_admitter, false},
            {"made for another cluster", &for_other_cluster, &of_admitter, false},
        };

        for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
            if (certificate_verify(crypto, &(struct keyring){cluster.key}, cases[i].certificate,
                                   cases[i].issuer) != cases[i].is_good)
                fail_msg("%s", cases[i].what);
        }
    }
    assert_false(
        certificate_verify(crypto, &(struct keyring){other_cluster.key}, &direct, nullptr));
    assert_false(certificate_verify(crypto, &(struct keyring){other_cluster.key}, &by_admitter,
                                    &of_admitter));
}

/* A key unfit for a member is refused, however well signed. */
static void test_unfit_keys(void **)
{
    static const uint8_t unfit[][GOSSIP_KEY_SIZE] = {
        {},  /* Of order 4. */
        {1}, /* The identity. */
        {2}, /* On no point of the curve. */
        {0xec, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
         0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
         0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f}, /* Of order 2. */
    };
    const struct pair cluster = pair_of(1);
    struct certificate certificate;

    for (size_t i = 0; i < sizeof(unfit) / sizeof(unfit[0]); i++) {
        certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, unfit[i],
                         "unfit", GOSSIP_RIGHT_ADMIT, &certificate);
        assert_false(
            certificate_verify(crypto, &(struct keyring){cluster.key}, &certificate, nullptr));
    }
}

static uint8_t refused_key[GOSSIP_KEY_SIZE];

static bool is_not_refused(const uint8_t key[GOSSIP_KEY_SIZE])
{
    return memcmp(key, refused_key, GOSSIP_KEY_SIZE) != 0;
}

/* Both keys of a chain are asked about: of an unfit one, signatures may mean anything. */
static void test_keys_are_asked_about(void **)
{
    const struct pair cluster = pair_of(1);
    const struct pair issuer = pair_of(2);
    const struct pair node = pair_of(3);
    const struct pair other = pair_of(4);
    struct gossip_crypto strict = *crypto;
    struct certificate of_issuer;
    struct certificate of_node;

    strict.key_valid = is_not_refused;
    certificate_make(crypto, &(struct signer){cluster.key, nullptr, cluster.secret}, issuer.key,
                     "issuer", GOSSIP_RIGHT_ADMIT, &of_issuer);
    certificate_make(crypto, &(struct signer){cluster.key, issuer.key, issuer.secret}, node.key,
                     "node", 0, &of_node);
    memcpy(refused_key, other.key, GOSSIP_KEY_SIZE);
    assert_true(certificate_verify(&strict, &(struct keyring){cluster.key}, &of_node, &of_issuer));
    memcpy(refused_key, node.key, GOSSIP_KEY_SIZE);
    assert_false(certificate_verify(&strict, &(struct keyring){cluster.key}, &of_node, &of_issuer));
    memcpy(refused_key, issuer.key, GOSSIP_KEY_SIZE);
    assert_false(certificate_verify(&strict, &(struct keyring){cluster.key}, &of_node, &of_issuer));
    assert_false(certificate_verify(&strict, &(struct keyring){cluster.key}, &of_issuer, nullptr));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_golden),
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_damaged),
        cmocka_unit_test(test_a_name_that_is_none),
        cmocka_unit_test(test_issuers),
        cmocka_unit_test(test_unfit_keys),
        cmocka_unit_test(test_keys_are_asked_about),
    };

    crypto = gossip_crypto_sodium();
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
