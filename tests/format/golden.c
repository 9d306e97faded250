#include "tests/format/golden.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

void check(const struct vectors *vectors, const char *field, const void *data, size_t size)
{
    size_t golden_size;
    const uint8_t *golden = vectors_get(vectors, field, &golden_size);

    if (size != golden_size || (size > 0 && memcmp(data, golden, size) != 0))
        fail_msg("%s is another here", field);
}

struct members members_create(void)
{
    struct vectors *vectors = vectors_open("hello");
    const uint8_t dave_seed[GOSSIP_SEED_SIZE] = {'d', 'a', 'v', 'e'};
    struct members members;

    assert_int_equal(
        cluster_make(
            gossip_crypto_sodium(), vectors_fixed(vectors, "cluster.seed", GOSSIP_SEED_SIZE),
            vectors_fixed(vectors, "cluster.secret", GOSSIP_CLUSTER_SECRET_SIZE), &members.cluster),
        GOSSIP_OK);
    assert_int_equal(identity_make(gossip_crypto_sodium(), members.cluster, "alice",
                                   GOSSIP_RIGHT_ADMIT | GOSSIP_RIGHT_EVICT,
                                   vectors_fixed(vectors, "alice.seed", GOSSIP_SEED_SIZE),
                                   &members.alice),
                     GOSSIP_OK);
    assert_int_equal(identity_make(gossip_crypto_sodium(), members.cluster, "bob", 0,
                                   vectors_fixed(vectors, "bob.seed", GOSSIP_SEED_SIZE),
                                   &members.bob),
                     GOSSIP_OK);
    certificate_make(
        gossip_crypto_sodium(),
        &(struct signer){members.cluster->key, members.alice->key, members.alice->secret},
        members.bob->key, "bob", 0, &members.bob->certificate);
    members.bob->has_issuer = true;
    members.bob->issuer = members.alice->certificate;
    assert_int_equal(
        identity_make(gossip_crypto_sodium(), members.cluster, "dave", 0, dave_seed, &members.dave),
        GOSSIP_OK);
    vectors_close(vectors);
    return members;
}

void members_destroy(struct members *members)
{
    gossip_identity_destroy(members->alice);
    gossip_identity_destroy(members->bob);
    gossip_identity_destroy(members->dave);
    gossip_cluster_destroy(members->cluster);
}

static const struct gossip_address alice_address = {
    {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 127, 0, 0, 1}, 7946};

void meeting_save(struct meeting *meeting)
{
    assert_int_equal(gossip_node_take(meeting->node, &meeting->effects), GOSSIP_OK);
    assert_int_equal(meeting->store->ops->save(meeting->store, meeting->effects.records,
                                               meeting->effects.record_count),
                     GOSSIP_OK);
}

enum gossip_verdict meeting_receive(struct meeting *meeting, const uint8_t *data, size_t size)
{
    struct gossip_input input = {.kind = GOSSIP_INPUT_DATAGRAM,
                                 .now_ms = 1000,
                                 .wall_ms = UINT64_C(1700000003000),
                                 .datagram = {alice_address, data, size}};
    struct gossip_stats before = meeting->node->stats;

    assert_int_equal(gossip_node_step(meeting->node, &input), GOSSIP_OK);
    meeting_save(meeting);
    for (int verdict = 0; verdict < GOSSIP_DATAGRAM_VERDICTS; verdict++)
        if (meeting->node->stats.datagrams[verdict] == before.datagrams[verdict] + 1)
            return (enum gossip_verdict)verdict;
    fail_msg("a datagram was not counted");
    return GOSSIP_DATAGRAM_VERDICTS;
}

enum gossip_verdict meeting_tell(struct meeting *meeting, enum message_kind kind,
                                 const uint8_t *message, size_t size)
{
    struct box_header header = {.receiver = meeting->identity->node,
                                .sender = meeting->members.alice->node,
                                .boot_id = vectors_number(meeting->hello, "hello.boot_id"),
                                .counter = ++meeting->counter};
    uint8_t nonce[GOSSIP_BOX_NONCE_SIZE] = {(uint8_t)meeting->counter};
    uint8_t plain[GOSSIP_PLAIN_MAX];
    uint8_t data[GOSSIP_DATAGRAM_MAX];
    size_t plain_size = 1 + size;

    assert_true(plain_size + GOSSIP_SIGNATURE_SIZE <= sizeof(plain));
    plain[0] = (uint8_t)kind;
    memcpy(plain + 1, message, size);
    if (kind == MESSAGE_DIGEST) {
        digest_sign(gossip_crypto_sodium(), meeting->members.alice, &header, message, size,
                    plain + plain_size);
        plain_size += GOSSIP_SIGNATURE_SIZE;
    }
    size = box_write(gossip_crypto_sodium(), meeting->key, &header, nonce, plain, plain_size, data);
    return meeting_receive(meeting, data, size);
}

void meeting_hello(struct meeting *meeting, uint8_t ret_token[GOSSIP_TOKEN_SIZE])
{
    static struct wire_arena arena;
    struct greeting greeting;
    struct gossip_datagram welcome = {};
    size_t size;
    const uint8_t *data = vectors_get(meeting->hello, "hello.datagram", &size);

    assert_int_equal(meeting_receive(meeting, data, size), GOSSIP_DATAGRAM_ACCEPTED);
    for (size_t i = 0; i < meeting->effects.datagram_count; i++)
        if (meeting->effects.datagrams[i].data[4] == DATAGRAM_WELCOME)
            welcome = meeting->effects.datagrams[i];
    assert_non_null(welcome.data);
    assert_int_equal(greeting_open(gossip_crypto_sodium(), meeting->members.cluster->gate,
                                   DATAGRAM_WELCOME, welcome.data, welcome.size, &arena, &greeting),
                     GOSSIP_DATAGRAM_ACCEPTED);
    assert_true(greeting_verify(gossip_crypto_sodium(), meeting->members.cluster->key,
                                DATAGRAM_WELCOME, &greeting, meeting->identity->key,
                                meeting->members.alice->node));
    check(meeting->hello, "hello.nonce", greeting.message.echo, GOSSIP_NONCE_SIZE);
    memcpy(ret_token, greeting.message.token, GOSSIP_TOKEN_SIZE);
}

void meeting_prove(struct meeting *meeting, const uint8_t token[GOSSIP_TOKEN_SIZE])
{
    static const uint8_t zeros[16];
    struct digest_roots roots;
    struct wire_digest digest = {.exchange = zeros,
                                 .step = 1,
                                 .root = zeros,
                                 .records_root = roots.records_root,
                                 .token = token};
    uint8_t message[GOSSIP_PLAIN_MAX];
    size_t size;

    digest_roots(gossip_crypto_sodium(), zeros, (uint8_t[GOSSIP_HASH_SIZE]){},
                 meeting->node->records.hash, &roots);
    size = wire_encode_digest(&digest, message, sizeof(message));
    assert_int_equal(meeting_tell(meeting, MESSAGE_DIGEST, message, size),
                     GOSSIP_DATAGRAM_ACCEPTED);
}

void meeting_start(struct meeting *meeting, bool with_bob)
{
    struct gossip_node_config config = {.options.crypto = gossip_crypto_sodium(),
                                        .seed = {7},
                                        .now_ms = 1000,
                                        .wall_ms = UINT64_C(1700000003000),
                                        .options.period_ms = GOSSIP_PERIOD_MS,
                                        .options.payload_max = GOSSIP_PAYLOAD_DEFAULT,
                                        .options.fanout = 1,
                                        .options.choice = GOSSIP_CHOOSE_ROUND_ROBIN};

    *meeting = (struct meeting){.members = members_create(),
                                .hello = vectors_open("hello"),
                                .certificates = vectors_open("certificate")};
    meeting->identity = with_bob ? meeting->members.bob : meeting->members.dave;
    assert_int_equal(gossip_memory_open(&meeting->store), GOSSIP_OK);
    config.options.identity = meeting->identity;
    config.options.table = gossip_store_table(meeting->store);
    config.options.store = meeting->store;
    assert_int_equal(gossip_node_create(&config, &meeting->node), GOSSIP_OK);
    meeting_save(meeting);
    assert_true(pair_key(gossip_crypto_sodium(), meeting->members.alice, meeting->identity->key,
                         meeting->key));
}

void meeting_end(struct meeting *meeting)
{
    gossip_node_destroy(meeting->node);
    meeting->store->ops->close(meeting->store);
    vectors_close(meeting->certificates);
    vectors_close(meeting->hello);
    members_destroy(&meeting->members);
}
