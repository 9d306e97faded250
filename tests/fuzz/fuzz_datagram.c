/*
 * The whole path of a datagram, for libFuzzer. The input is a small program: datagrams as they are,
 * messages that a member puts into its box, events that it seals, claims, pulls, records that it
 * signs, beacons, time, publications, restarts, and talk with a real node whose boxes it alters.
 * After each operation what the node does is checked against what it may do; at the end a node made
 * anew of its store must show the same, and all in the store must fit.
 *
 * Cryptography is a stand-in: quick, the same at every run, and as hard to forge by mutation.
 */
#include "tests/fuzz/fuzz_datagram.h"

#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/format/eviction.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/state/targets.h"
#include "gossip/sync/contact/beacons.h"
#include "gossip/sync/fetch/audit.h"
#include "gossip/sync/recovery/gap.h"
#include "gossip/values/key_index.h"
#include "tests/fuzz/partner.h"

constexpr int MEMBERS = 2;
constexpr int EPOCHS = 3; /* Of each member. */
constexpr int BODIES_MAX = 80;
constexpr int ELSEWHERE = 7; /* A port from which nobody is ever proven. */
constexpr int PARTNER = 3;   /* Its port. */
constexpr int OWN = 9;
constexpr int OPERATIONS_MAX = 200;
constexpr int ROUNDS_MAX = 600; /* With the partner, in a whole program. */
constexpr int ALTERATIONS_MAX = 4;

struct reached fuzz_datagram_reached;

/* ---- Stand-ins. ---- */

static void stand_in_key_pair(const uint8_t *seed, uint8_t *ret_key, uint8_t *ret_secret)
{
    gossip_crypto_sodium()->hash(ret_key, &(struct gossip_piece){seed, GOSSIP_SEED_SIZE}, 1);
    memcpy(ret_secret, seed, GOSSIP_SEED_SIZE);
    memcpy(ret_secret + GOSSIP_SEED_SIZE, ret_key, GOSSIP_KEY_SIZE);
}

static bool stand_in_key_valid(const uint8_t *key)
{
    return key[0] != 0xff;
}

static void stand_in_sign(uint8_t *ret_signature, const void *data, size_t size,
                          const uint8_t *secret)
{
    memset(ret_signature, 0, GOSSIP_SIGNATURE_SIZE);
    gossip_crypto_sodium()->keyed_hash(ret_signature, secret + GOSSIP_SEED_SIZE, GOSSIP_KEY_SIZE,
                                       &(struct gossip_piece){data, size}, 1);
}

static bool stand_in_verify(const uint8_t *signature, const void *data, size_t size,
                            const uint8_t *key)
{
    uint8_t expected[GOSSIP_SIGNATURE_SIZE] = {};

    gossip_crypto_sodium()->keyed_hash(expected, key, GOSSIP_KEY_SIZE,
                                       &(struct gossip_piece){data, size}, 1);
    return memcmp(expected, signature, sizeof(expected)) == 0;
}

static bool stand_in_agree(uint8_t *ret_shared, const uint8_t *secret, const uint8_t *key)
{
    for (size_t i = 0; i < GOSSIP_KEY_SIZE; i++)
        ret_shared[i] = secret[GOSSIP_SEED_SIZE + i] ^ key[i];
    return true;
}

static void box_tag(uint8_t *ret_tag, const uint8_t *plain, size_t size, const uint8_t *header,
                    size_t header_size, const uint8_t *nonce, const uint8_t *key)
{
    gossip_crypto_sodium()->keyed_hash(ret_tag, key, 32,
                                       (const struct gossip_piece[]){
                                           {header, header_size},
                                           {nonce, GOSSIP_BOX_NONCE_SIZE},
                                           {plain, size},
                                       },
                                       3);
}

static void stand_in_box_seal(uint8_t *ret_cipher, const uint8_t *plain, size_t size,
                              const uint8_t *header, size_t header_size, const uint8_t *nonce,
                              const uint8_t *key)
{
    memcpy(ret_cipher, plain, size);
    box_tag(ret_cipher + size, plain, size, header, header_size, nonce, key);
}

static bool stand_in_box_open(uint8_t *ret_plain, const uint8_t *cipher, size_t size,
                              const uint8_t *header, size_t header_size, const uint8_t *nonce,
                              const uint8_t *key)
{
    uint8_t tag[GOSSIP_BOX_TAG_SIZE];

    if (size < sizeof(tag))
        return false;
    size -= sizeof(tag);
    box_tag(tag, cipher, size, header, header_size, nonce, key);
    if (memcmp(tag, cipher + size, sizeof(tag)) != 0)
        return false;
    memcpy(ret_plain, cipher, size);
    return true;
}

static struct gossip_crypto stand_in;

static uint64_t fixed_ms(struct gossip_time *)
{
    return 1000000;
}

static int fixed_random(struct gossip_time *, uint8_t *buffer, size_t size)
{
    memset(buffer, 1, size);
    return GOSSIP_OK;
}

static const struct gossip_time_ops fixed_ops = {fixed_ms, fixed_ms, fixed_random};
static struct gossip_time fixed_time = {&fixed_ops};

/* ---- The world: a node, and members that the input moves. ---- */

struct author_at_work {
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    uint8_t id[GOSSIP_ID_SIZE];
    struct chain chain;
};

struct member {
    struct gossip_identity *identity;
    struct gossip_address address;
    uint8_t key[32];
    uint64_t boot_id;
    uint64_t counter;
    uint8_t nonce[GOSSIP_NONCE_SIZE];
    uint8_t token[GOSSIP_TOKEN_SIZE];
    uint8_t exchange[GOSSIP_NONCE_SIZE]; /* The last that the node opened with it. */
    struct author_at_work authors[EPOCHS];
};

struct change {
    size_t offset;
    uint8_t bits;
    size_t cut;
};

struct alteration {
    uint8_t kind; /* 0: none. */
    unsigned passing;
    struct change change;
};

struct world {
    struct reader program;
    struct gossip_store *store;
    struct gossip_node *node;
    uint64_t now_ms;
    uint64_t starts;
    struct member members[MEMBERS];
    struct partner *partner;  /* NULL until the program needs it. */
    struct member as_partner; /* Only its identity, address and key. */
    struct alteration alterations[ALTERATIONS_MAX];
    size_t alteration_count;
    unsigned rounds;
    size_t certified;                /* Certificates that were signed for anybody else. */
    uint8_t query_kind;              /* Of the last page that the node has asked the partner for. */
    struct gossip_vclock clock;      /* As it was committed last. */
    uint8_t waiting[OPERATIONS_MAX]; /* Sizes of publications that the node does not take yet. */
    size_t waiting_count;
    uint64_t bytes_from_elsewhere;
    uint64_t bytes_to_elsewhere; /* But for hellos. */
};

static struct gossip_cluster *cluster;
static struct gossip_identity *own;
static struct gossip_identity *identities[MEMBERS + 1]; /* The last is the partner's. */

static void prepare(void)
{
    static const char *const names[MEMBERS + 1] = {"m1", "m2", "partner"};
    static const unsigned rights[MEMBERS + 1] = {GOSSIP_RIGHT_ADMIT, GOSSIP_RIGHT_REMOVE,
                                                 GOSSIP_RIGHT_EVICT};
    uint8_t seed[GOSSIP_SEED_SIZE] = {1};
    int error;

    if (cluster != nullptr)
        return;
    stand_in = *gossip_crypto_sodium();
    stand_in.key_pair = stand_in_key_pair;
    stand_in.key_valid = stand_in_key_valid;
    stand_in.sign = stand_in_sign;
    stand_in.verify = stand_in_verify;
    stand_in.agree = stand_in_agree;
    stand_in.box_seal = stand_in_box_seal;
    stand_in.box_open = stand_in_box_open;
    error = cluster_make(&stand_in, seed, seed, &cluster);
    assert(error == GOSSIP_OK);
    seed[0] = 2;
    error = identity_make(&stand_in, cluster, "own", 0, seed, &own);
    assert(error == GOSSIP_OK);
    for (unsigned i = 0; i <= MEMBERS; i++) {
        seed[0]++;
        error = identity_make(&stand_in, cluster, names[i], rights[i], seed, &identities[i]);
        assert(error == GOSSIP_OK);
    }
}

static struct gossip_address address_of(uint16_t port)
{
    struct gossip_address address = {.ip = {[10] = 0xff, [11] = 0xff, [12] = 127, [15] = 1},
                                     .port = port};

    return address;
}

static void start(struct world *world)
{
    struct gossip_address join = address_of(1);
    struct gossip_node_config config = {
        .options.crypto = &stand_in,
        .options.identity = own,
        .options.store = world->store,
        .options.table = gossip_store_table(world->store),
        .seed = {(uint8_t)++world->starts},
        .now_ms = world->now_ms,
        .wall_ms = world->now_ms,
        .options.period_ms = GOSSIP_PERIOD_MS,
        .options.payload_max = GOSSIP_PAYLOAD_DEFAULT,
        .options.fanout = 1,
        .options.alone_after_ms = GOSSIP_ALONE_AFTER_MS,
        .options.joins = &join,
        .options.join_count = 1,
    };
    int error = gossip_node_create(&config, &world->node);

    assert(error == GOSSIP_OK);
}

static struct member *member_at(struct world *world, const struct gossip_address *address)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        if (address_equal(&world->members[i].address, address))
            return &world->members[i];
    }
    return nullptr;
}

/* What a member learns from a datagram: its token, and what exchange the node has opened. */
static void look_at(struct member *member, const struct gossip_datagram *datagram)
{
    static struct wire_arena arena;
    uint8_t plain[GOSSIP_PLAIN_MAX];
    struct greeting greeting;
    struct wire_digest digest;
    size_t size;

    if (datagram->data[4] == DATAGRAM_WELCOME &&
        greeting_open(&stand_in, own->gate, DATAGRAM_WELCOME, datagram->data, datagram->size,
                      &arena, &greeting) == GOSSIP_DATAGRAM_ACCEPTED)
        memcpy(member->token, greeting.message.token, GOSSIP_TOKEN_SIZE);
    if (datagram->data[4] != DATAGRAM_BOX)
        return;
    /* Boxes are for whom they name, and only where somebody has been proven. */
    assert(memcmp(datagram->data + 8, member->identity->node, GOSSIP_ID_SIZE) == 0);
    size = box_open(&stand_in, member->key, datagram->data, datagram->size, plain);
    assert(size > 0);
    if (plain[0] == MESSAGE_DIGEST &&
        wire_decode_digest(&arena, plain + 1, size - 1 - GOSSIP_SIGNATURE_SIZE, &digest) &&
        digest.step == 1)
        memcpy(member->exchange, digest.exchange, GOSSIP_NONCE_SIZE);
}

static void give_to_partner(struct world *world, const struct gossip_datagram *datagram)
{
    constexpr int QUERY_OFFSET = 1 + 8 + 2 + 8;
    uint8_t plain[GOSSIP_PLAIN_MAX];
    struct query query;
    size_t size =
        datagram->data[4] != DATAGRAM_BOX
            ? 0
            : box_open(&stand_in, world->as_partner.key, datagram->data, datagram->size, plain);

    if (size > QUERY_OFFSET && plain[0] == MESSAGE_PAGE_ASK &&
        query_read(plain + QUERY_OFFSET, size - QUERY_OFFSET, &query))
        world->query_kind = (uint8_t)query.kind;
    partner_give(world->partner, datagram);
}

static void check_bounds(const struct world *world)
{
    const struct gossip_node *node = world->node;

    assert(node->held.count <= GOSSIP_PENDING_EVENTS && node->held.bytes <= GOSSIP_PENDING_BYTES);
    assert(node->runs.count <= GOSSIP_RUNS_HELD && node->runs.bytes <= GOSSIP_RUNS_BYTES);
    assert(node->flows.bytes <= GOSSIP_FLOWS_BYTES);
    assert(node->peers.target_count <= TARGETS_MAX);
    assert(node->peers.count <=
           MEMBERS + 1 + world->certified); /* Nobody else has a certificate. */
}

/* Commits and shows what the node would. */
static void take(struct world *world)
{
    struct gossip_effects effects;
    struct gossip_vclock *clock = &world->clock;
    int error = gossip_node_take(world->node, &effects);

    assert(error == GOSSIP_OK);
    assert(!world->node->space.is_read_only || effects.record_count == 0);
    if (effects.record_count > 0) {
        error = world->store->ops->save(world->store, effects.records, effects.record_count);
        assert(error == GOSSIP_OK);
    }
    for (size_t i = 0; i < effects.datagram_count; i++) {
        const struct gossip_datagram *datagram = &effects.datagrams[i];
        struct member *member = member_at(world, &datagram->address);

        assert(datagram->size <= GOSSIP_DATAGRAM_MAX && datagram->address.port != 0);
        if (member != nullptr)
            look_at(member, datagram);
        else if (datagram->address.port == PARTNER && world->partner != nullptr)
            give_to_partner(world, datagram);
        else
            assert(datagram->data[4] != DATAGRAM_BOX);
        if (datagram->address.port == ELSEWHERE && datagram->data[4] != DATAGRAM_HELLO)
            world->bytes_to_elsewhere += datagram->size;
    }
    assert(world->bytes_to_elsewhere <= world->bytes_from_elsewhere);
    assert(effects.deadline_ms >= world->node->now_ms || effects.deadline_ms > 0);
    for (size_t i = 0; i < clock->count; i++)
        assert(gossip_vclock_get(&world->node->have, clock->authors[i]) >= clock->counters[i] ||
               world->node->authors.items[clock->authors[i]]->stored.cut != 0);
    error = gossip_vclock_copy(clock, &world->node->have);
    assert(error == GOSSIP_OK);
    check_bounds(world);
}

/* What the driver does after a batch, for the index, a floor and a comparison of values. */
static void work(struct world *world)
{
    struct gossip_notice notice;
    int result = GOSSIP_OK;

    while (!world->node->space.is_read_only) {
        if (key_index_has_work(world->node, true)) {
            result = key_index_work(world->node, true);
        } else if (audit_has_work(world->node)) {
            result = audit_work(world->node, &notice);
        } else if (!gap_has_work(world->node)) {
            return;
        } else if ((result = gap_work(world->node, &notice)) > 0) {
            fuzz_datagram_reached.has_taken_floor = true;
            gossip_node_destroy(world->node);
            start(world);
            take(world);
        }
        assert(result >= 0);
    }
}

static void step(struct world *world, struct gossip_input *input)
{
    int error;

    input->now_ms = world->now_ms;
    input->wall_ms = world->now_ms;
    error = gossip_node_step(world->node, input);
    assert(error == GOSSIP_OK);
}

static uint64_t count_read(const struct world *world)
{
    const uint64_t *verdicts = world->node->stats.datagrams;

    return verdicts[GOSSIP_DATAGRAM_ACCEPTED] + verdicts[GOSSIP_DATAGRAM_UNASKED] +
           verdicts[GOSSIP_DATAGRAM_DUPLICATE];
}

/* Returns whether the node could read it. */
static bool deliver(struct world *world, const struct gossip_address *from, const uint8_t *data,
                    size_t size)
{
    uint64_t read = count_read(world);
    /* A copy of just that size, so that a read past its end is found. */
    uint8_t *copy = malloc(size > 0 ? size : 1);
    struct gossip_input input = {.kind = GOSSIP_INPUT_DATAGRAM, .datagram = {*from, copy, size}};

    assert(copy != nullptr);
    if (size > 0)
        memcpy(copy, data, size);
    if (from->port == ELSEWHERE)
        world->bytes_from_elsewhere += size;
    step(world, &input);
    free(copy);
    read = count_read(world) - read;
    take(world);
    work(world);
    return read > 0;
}

static bool send_box(struct world *world, struct member *member, const uint8_t *plain, size_t size)
{
    struct box_header header = {.receiver = own->node,
                                .sender = member->identity->node,
                                .boot_id = member->boot_id,
                                .counter = ++member->counter};
    const uint8_t nonce[GOSSIP_BOX_NONCE_SIZE] = {};
    uint8_t signed_plain[GOSSIP_PLAIN_MAX];
    uint8_t data[GOSSIP_DATAGRAM_MAX];

    if (size > GOSSIP_PLAIN_MAX - GOSSIP_SIGNATURE_SIZE)
        size = GOSSIP_PLAIN_MAX - GOSSIP_SIGNATURE_SIZE;
    memcpy(signed_plain, plain, size);
    if (plain[0] == MESSAGE_DIGEST) {
        digest_sign(&stand_in, member->identity, &header, plain + 1, size - 1, signed_plain + size);
        size += GOSSIP_SIGNATURE_SIZE;
    }
    size = box_write(&stand_in, member->key, &header, nonce, signed_plain, size, data);
    if (!deliver(world, &member->address, data, size))
        return false;
    fuzz_datagram_reached.messages[plain[0]] = true;
    return true;
}

static void send_message(struct world *world, struct member *member, enum message_kind kind,
                         uint8_t plain[GOSSIP_PLAIN_MAX], size_t size)
{
    if (size == 0)
        return;
    plain[0] = (uint8_t)kind;
    send_box(world, member, plain, 1 + size);
}

static void send_digest(struct world *world, struct member *member, struct wire_digest *digest)
{
    static const uint8_t zeros[GOSSIP_HASH_SIZE];
    uint8_t plain[GOSSIP_PLAIN_MAX];
    struct digest_roots roots;

    /* It claims the node's records, or the node would take none of its events. */
    digest_roots(&stand_in, digest->exchange, zeros, world->node->records.hash, &roots);
    digest->root = zeros;
    digest->records_root = roots.records_root;
    send_message(world, member, MESSAGE_DIGEST, plain,
                 wire_encode_digest(digest, plain + 1, 1 + GOSSIP_PLAIN_MAX / 2));
}

static void join(struct world *world, struct member *member, bool as_new)
{
    const struct certificate *certificate = &member->identity->certificate;
    struct wire_hello hello = {.certificate = {certificate->bytes, certificate->size},
                               .boot_count = 1,
                               .nonce = member->nonce};
    struct wire_digest digest = {.exchange = member->nonce, .step = 1, .token = member->token};
    uint8_t data[GOSSIP_HELLO_SIZE];

    if (as_new) {
        member->boot_id++;
        member->counter = 0;
    }
    member->nonce[0]++;
    hello.boot_id = member->boot_id;
    greeting_write(&stand_in, member->identity, DATAGRAM_HELLO, &hello, nullptr, data);
    deliver(world, &member->address, data, sizeof(data));
    send_digest(world, member, &digest);
}

static void create(struct world *world)
{
    int error = gossip_memory_open(&world->store);

    assert(error == GOSSIP_OK);
    world->now_ms = 1000000;
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct member *member = &world->members[i];
        bool fits;

        member->identity = identities[i];
        member->address = address_of((uint16_t)(1 + i));
        member->boot_id = 100 * (i + 1);
        fits = pair_key(&stand_in, member->identity, own->key, member->key);
        assert(fits);
        for (unsigned j = 0; j < EPOCHS; j++) {
            struct author_at_work *author = &member->authors[j];

            author->epoch[0] = (uint8_t)j;
            author_id(&stand_in, member->identity->key, author->epoch, author->id);
        }
    }
    start(world);
    take(world);
    for (unsigned i = 0; i < MEMBERS; i++)
        join(world, &world->members[i], false);
    for (size_t i = 0; i < MEMBERS; i++)
        assert(world->node->peers.items[i]->state == GOSSIP_PEER_ALIVE);
}

/* ---- Operations. What the program lacks reads as 0. ---- */

static struct member *read_member(struct world *world)
{
    return &world->members[read_fixed(&world->program, 1) % MEMBERS];
}

static const uint8_t *read_up_to(struct world *world, size_t *size)
{
    size_t left = world->program.size - world->program.offset;

    if (*size > left)
        *size = left;
    return world->program.data + world->program.offset;
}

/* An author's id: of the node's own or of a member's. */
static const uint8_t *read_author(struct world *world)
{
    uint64_t choice = read_fixed(&world->program, 1);
    static const uint8_t nobody[GOSSIP_ID_SIZE] = {0xee};

    if (choice % 4 == 0)
        return world->node->authors.items[world->node->self]->stored.id;
    if (choice % 4 == 3)
        return nobody;
    return world->members[choice % MEMBERS].authors[choice / 4 % EPOCHS].id;
}

static void run_datagram(struct world *world)
{
    static const uint16_t ports[] = {1, 2, ELSEWHERE, 0};
    struct gossip_address from = address_of(ports[read_fixed(&world->program, 1) % 4]);
    size_t size = (size_t)read_fixed(&world->program, 2) % (GOSSIP_DATAGRAM_MAX + 2);
    const uint8_t *data = read_up_to(world, &size);

    read_bytes(&world->program, size);
    deliver(world, &from, data, size);
}

static void run_message(struct world *world)
{
    struct member *member = read_member(world);
    size_t size = (size_t)read_fixed(&world->program, 2) % (GOSSIP_PLAIN_MAX + 1);
    const uint8_t *data = read_up_to(world, &size);

    read_bytes(&world->program, size);
    if (size > 0)
        send_box(world, member, data, size);
}

/* How events are told: the epoch, and these. */
/* Contexts name authors there are: see read_framed(). Else size (1), body. */
constexpr int FRAMED = 0x08;
constexpr int WRONG_SEAL = 0x10;   /* The seal does not fit. */
constexpr int ONLY_END = 0x20;     /* The first byte of the stream is missing. */
constexpr int UNINTRODUCED = 0x40; /* As it is told to who knows the author. */
constexpr int AGAIN = 0x80;        /* The same seqs will come again, with other bodies. */

/* A body whose frame has entries that the program chooses: how many (1), then each an author (1)
 * and seq (1); with the highest bit set, the author is the gap to a mention number. */
static size_t read_framed(struct world *world, uint8_t body[256])
{
    struct writer writer = {body, 256, 0, false};
    const uint8_t *ids[4];
    uint64_t seqs[4];
    uint64_t gaps[4];
    size_t count = (size_t)read_fixed(&world->program, 1) % 5;
    size_t knowns = 0;
    size_t news = 0;

    for (size_t i = 0; i < count; i++) {
        size_t left = world->program.size - world->program.offset;
        bool is_known = left > 0 && world->program.data[world->program.offset] >= 0x80;

        if (is_known) {
            gaps[knowns] = read_fixed(&world->program, 1) & 0x7f;
            seqs[knowns + news] = seqs[knowns];
            seqs[knowns++] = read_fixed(&world->program, 1);
        } else {
            ids[news] = read_author(world);
            seqs[knowns + news++] = read_fixed(&world->program, 1);
        }
    }
    write_fixed(&writer, world->now_ms << 16, 8);
    write_varint(&writer, GOSSIP_EVENT_APPLICATION);
    write_varint(&writer, knowns);
    for (size_t i = 0; i < knowns; i++) {
        write_varint(&writer, gaps[i]);
        write_varint(&writer, seqs[i]);
    }
    write_varint(&writer, news);
    for (size_t i = 0; i < news; i++) {
        write_bytes(&writer, ids[i], GOSSIP_ID_SIZE);
        write_varint(&writer, seqs[knowns + i]);
    }
    assert(!writer.failed);
    return writer.size;
}

/* The next events of an author. The chain and the seal are right, if how does not say otherwise. */
static void run_events(struct world *world)
{
    static const uint8_t nothing[2] = {0, 0};
    struct member *member = read_member(world);
    uint8_t how = (uint8_t)read_fixed(&world->program, 1);
    struct author_at_work *author = &member->authors[how % EPOCHS];
    struct chain_owner owner = {own->cluster, member->identity->key, author->epoch};
    const struct certificate *certificate = &member->identity->certificate;
    size_t count = read_fixed(&world->program, 1) % BODIES_MAX + 1;
    uint8_t stream[900];
    uint8_t plain[GOSSIP_PLAIN_MAX];
    uint8_t seal[GOSSIP_SIGNATURE_SIZE];
    struct writer writer = {stream, sizeof(stream), 0, false};
    struct chain chain = author->chain;
    struct wire_part part = {
        .run = {.present = true, .author = author->id, .first = chain.seq + 1}};

    part.run.previous = author->chain.hash;
    for (size_t i = 0; i < count; i++) {
        uint8_t framed[256];
        const uint8_t *body = framed;
        struct frame frame;
        size_t size;

        if ((how & FRAMED) != 0) {
            size = read_framed(world, framed);
        } else {
            size = (size_t)read_fixed(&world->program, 1);
            body = read_up_to(world, &size);
            read_bytes(&world->program, size);
        }
        if (writer.size + size + 2 > sizeof(stream))
            break;
        write_varint(&writer, size);
        write_bytes(&writer, body, size);
        if (!frame_read(body, size, &frame))
            frame = (struct frame){.entries = nothing, .entries_size = sizeof(nothing)};
        chain_advance(&chain, &stand_in, &owner, body, size, &frame);
    }
    if (chain.seq == author->chain.seq)
        return;
    seal_sign(&stand_in, chain.hash, member->identity->secret, seal);
    part.run.seal = seal;
    part.run.last = chain.seq;
    part.run.size = (uint32_t)writer.size;
    part.run.data = (struct wire_bytes){stream, writer.size};
    part.run.has_introduction = (how & UNINTRODUCED) == 0;
    part.run.introduction =
        (struct wire_introduction){.key = member->identity->key,
                                   .epoch = author->epoch,
                                   .certificate = {certificate->bytes, certificate->size}};
    if ((how & WRONG_SEAL) != 0)
        seal[0] ^= 1;
    if ((how & ONLY_END) != 0 && writer.size > 1) {
        part.run.offset = 1;
        part.run.previous = nullptr;
        part.run.data.data++;
        part.run.data.size--;
    }
    send_message(world, member, MESSAGE_PART, plain,
                 wire_encode_part(&part, plain + 1, sizeof(plain) - 1));
    if ((how & AGAIN) == 0)
        author->chain = chain;
}

static void run_claim(struct world *world)
{
    struct member *member = read_member(world);
    struct wire_digest digest = {.exchange = member->exchange};
    uint8_t entry[64];
    struct writer writer = {entry, sizeof(entry), 0, false};
    const uint8_t *author;

    digest.step = (uint32_t)read_fixed(&world->program, 1) % 3 + 1;
    author = read_author(world);
    write_bytes(&writer, author, GOSSIP_ID_SIZE);
    write_varint(&writer, read_fixed(&world->program, 8));
    write_fixed(&writer, 0, GOSSIP_SHORT_HASH_SIZE);
    digest.authors.present = digest.step > 1;
    digest.authors.entries = (struct wire_bytes){entry, writer.size};
    if (digest.step == 1)
        digest.exchange = member->nonce;
    if (digest.step == 3)
        digest.exchange = member->nonce; /* Of the opening before. */
    send_digest(world, member, &digest);
}

static void run_pull(struct world *world)
{
    struct member *member = read_member(world);
    struct wire_pull pull = {
        .request = 1, .events = UINT32_MAX, .size = UINT32_MAX, .want_count = 1};
    struct wire_want *want = &pull.wants[0];
    uint8_t plain[GOSSIP_PLAIN_MAX];

    want->author = read_author(world);
    want->first = read_fixed(&world->program, 1) + 1;
    want->last = want->first + read_fixed(&world->program, 1);
    want->gap_count = (size_t)read_fixed(&world->program, 1) % (GOSSIP_GAPS_MAX + 1);
    for (size_t i = 0; i < want->gap_count; i++) {
        want->gaps[i].offset = (uint32_t)read_fixed(&world->program, 4);
        want->gaps[i].size = (uint32_t)read_fixed(&world->program, 4);
    }
    send_message(world, member, MESSAGE_PULL, plain,
                 wire_encode_pull(&pull, plain + 1, sizeof(plain) - 1));
}

/* Like the driver: what the node does not take yet waits, over restarts too. */
static void publish_waiting(struct world *world)
{
    static const uint8_t payload[256];
    size_t done = 0;

    while (done < world->waiting_count && gossip_node_may_publish(world->node)) {
        struct gossip_input input = {.kind = GOSSIP_INPUT_PUBLISH,
                                     .ticket = 1,
                                     .payload = payload,
                                     .payload_size = world->waiting[done++]};

        step(world, &input);
        take(world);
    }
    world->waiting_count -= done;
    memmove(world->waiting, world->waiting + done, world->waiting_count);
}

static void run_publish(struct world *world)
{
    world->waiting[world->waiting_count++] = (uint8_t)read_fixed(&world->program, 1);
}

static void pass(struct world *world, uint64_t ms)
{
    struct gossip_input input = {.kind = GOSSIP_INPUT_TIME};

    world->now_ms += ms;
    step(world, &input);
    take(world);
    work(world);
}

static struct change read_change(struct world *world)
{
    struct change change = {.offset = (size_t)read_fixed(&world->program, 2)};

    change.bits = (uint8_t)read_fixed(&world->program, 1);
    change.cut = (size_t)read_fixed(&world->program, 1);
    return change;
}

/* Changes what lies between the first byte and the last so many. Returns the new size. */
static size_t apply(struct change change, uint8_t *bytes, size_t size, size_t tail)
{
    size_t room = size - 1 - tail;

    if (room == 0)
        return size;
    bytes[1 + change.offset % room] ^= change.bits;
    return size - change.cut % room;
}

static struct partner *partner_of(struct world *world)
{
    struct member *member = &world->as_partner;

    if (world->partner == nullptr) {
        bool fits = pair_key(&stand_in, identities[MEMBERS], own->key, member->key);

        assert(fits);
        member->address = address_of(PARTNER);
        world->partner = partner_create(
            &(struct partner_options){&stand_in, cluster, identities[MEMBERS], identities[0]->key,
                                      address_of(OWN), &world->now_ms});
    }
    return world->partner;
}

/* Delivers a datagram of the partner. A box is opened, perhaps altered, and closed again. */
static void carry(struct world *world, uint8_t data[GOSSIP_DATAGRAM_MAX], size_t size)
{
    static const uint8_t nonce[GOSSIP_BOX_NONCE_SIZE];
    const struct member *member = &world->as_partner;
    uint8_t query_kind = world->query_kind;
    uint8_t plain[GOSSIP_PLAIN_MAX];
    uint8_t altered[GOSSIP_DATAGRAM_MAX];
    struct box_header header;
    size_t tail;

    if (data[4] != DATAGRAM_BOX) {
        deliver(world, &member->address, data, size);
        return;
    }
    box_header_read(data, &header);
    size = box_open(&stand_in, member->key, data, size, plain);
    if (size == 0)
        return; /* It is for a member of whom the partner was told that it is at our address. */
    tail = plain[0] == MESSAGE_DIGEST ? GOSSIP_SIGNATURE_SIZE : 0;
    for (size_t i = 0; i < ALTERATIONS_MAX; i++) {
        struct alteration *alteration = &world->alterations[i];

        if (alteration->kind != plain[0] || alteration->passing-- > 0)
            continue;
        alteration->kind = 0;
        size = apply(alteration->change, plain, size, tail);
    }
    if (tail > 0)
        digest_sign(&stand_in, identities[MEMBERS], &header, plain + 1, size - 1 - tail,
                    plain + size - tail);
    if (!deliver(world, &member->address, altered,
                 box_write(&stand_in, member->key, &header, nonce, plain, size, altered)))
        return;
    fuzz_datagram_reached.messages[plain[0]] = true;
    if (plain[0] == MESSAGE_PAGE)
        fuzz_datagram_reached.pages[query_kind] = true;
}

static void run_talk(struct world *world)
{
    struct partner *partner = partner_of(world);
    uint64_t rounds = read_fixed(&world->program, 1);
    uint64_t ms = 16 * read_fixed(&world->program, 1);
    uint8_t data[GOSSIP_DATAGRAM_MAX];

    for (; rounds > 0 && world->rounds < ROUNDS_MAX; rounds--, world->rounds++) {
        pass(world, ms);
        partner_run(partner);
        for (size_t size; (size = partner_take(partner, data)) > 0;)
            carry(world, data, size);
    }
}

static void run_alter(struct world *world)
{
    struct alteration *alteration =
        &world->alterations[world->alteration_count++ % ALTERATIONS_MAX];

    alteration->kind = (uint8_t)(read_fixed(&world->program, 1) % MESSAGE_KINDS);
    alteration->passing = (unsigned)read_fixed(&world->program, 1) % 16;
    alteration->change = read_change(world);
}

/* One first event of a member's first epoch. */
static struct proof_branch branch_of(const struct chain_owner *owner, const uint8_t *secret,
                                     uint8_t content)
{
    struct proof_branch branch = {.link_count = 1,
                                  .links = {{.body_size = 20, .inner = {content}}}};
    uint8_t hash[GOSSIP_HASH_SIZE];

    event_hash(&stand_in, owner, 1, branch.previous, 20, branch.links[0].inner, hash);
    seal_sign(&stand_in, hash, secret, branch.seal);
    return branch;
}

static size_t write_fork(const struct gossip_identity *subject, bool is_half, uint8_t *ret_bytes)
{
    static const uint8_t epoch[GOSSIP_EPOCH_SIZE];
    struct chain_owner owner = {own->cluster, subject->key, epoch};
    struct proof_branch one = branch_of(&owner, subject->secret, 1);
    struct proof_branch other = branch_of(&owner, subject->secret, 2);
    struct proof_half half;
    struct proof proof;

    proof_half_make(&stand_in, &owner, 1, &one, &half);
    proof_make(&stand_in, &owner, 1, &one, &other, &proof);
    memcpy(ret_bytes, is_half ? half.bytes : proof.bytes, is_half ? half.size : proof.size);
    return is_half ? half.size : proof.size;
}

/* Writes a certificate, an eviction or a renewal. An odd choice is a guest, or a removal. */
static size_t write_signed(uint8_t type, const struct signer *signer,
                           const struct gossip_identity *subject, uint8_t choice,
                           uint8_t *ret_bytes)
{
    const uint8_t other[GOSSIP_KEY_SIZE] = {choice, 1};
    struct eviction_last last = {.seq = 1 + choice / 16};
    struct certificate certificate;
    struct eviction eviction;
    struct renewal renewal;

    if (type == GOSSIP_SIGNED_CERTIFICATE) {
        certificate_make(&stand_in, signer, choice % 2 ? other : subject->key, "guest", choice * 5U,
                         &certificate);
        memcpy(ret_bytes, certificate.bytes, certificate.size);
        return certificate.size;
    }
    if (type == GOSSIP_SIGNED_RENEWAL) {
        renewal_make(&stand_in, cluster, other, other, &renewal);
        memcpy(ret_bytes, renewal.bytes, RENEWAL_SIZE);
        return RENEWAL_SIZE;
    }
    if (choice % 2)
        eviction_make_removal(&stand_in, signer, subject->key, 1, &eviction);
    else
        eviction_make(&stand_in, signer, subject->key, &last, choice / 8 % 2, &eviction);
    memcpy(ret_bytes, eviction.bytes, eviction.size);
    return eviction.size;
}

static void run_record(struct world *world)
{
    static const char *const domains[RECORD_TYPES] = {
        [GOSSIP_SIGNED_CERTIFICATE] = GOSSIP_DOMAIN_CERTIFICATE,
        [GOSSIP_SIGNED_EVICTION] = GOSSIP_DOMAIN_EVICTION,
        [GOSSIP_SIGNED_RENEWAL] = GOSSIP_DOMAIN_RENEWAL};
    struct member *member = read_member(world);
    uint8_t type = (uint8_t)(read_fixed(&world->program, 1) % RECORD_TYPES);
    size_t who = (size_t)read_fixed(&world->program, 1) % (MEMBERS + 2);
    uint8_t choice = (uint8_t)read_fixed(&world->program, 1);
    struct signer signer =
        who > MEMBERS ? cluster_signer(cluster) : identity_signer(identities[who]);
    const struct gossip_identity *subject = identities[choice / 2 % (MEMBERS + 1)];
    size_t tail = domains[type] == nullptr ? 0 : GOSSIP_SIGNATURE_SIZE;
    uint8_t plain[GOSSIP_PLAIN_MAX] = {MESSAGE_PART};
    uint8_t bytes[GOSSIP_PLAIN_MAX];
    uint8_t id[GOSSIP_HASH_SIZE];
    struct wire_part part;
    size_t size = tail > 0 ? write_signed(type, &signer, subject, choice, bytes)
                           : write_fork(subject, type == PROOF_HALF_TYPE, bytes);

    size = apply(read_change(world), bytes, size, tail);
    if (tail > 0)
        record_sign(&stand_in, domains[type], own->cluster, bytes, size - 1 - tail, signer.secret);
    world->certified += type == GOSSIP_SIGNED_CERTIFICATE;
    record_id(&stand_in, bytes, size, id);
    part = (struct wire_part){
        .record = {.present = true, .id = id, .size = (uint32_t)size, .data = {bytes, size}}};
    if (send_box(world, member, plain, 1 + wire_encode_part(&part, plain + 1, sizeof(plain) - 1)))
        fuzz_datagram_reached.records[bytes[0]] = true;
}

/* Beacons have a port of their own, so they do not pass deliver(). */
static void run_beacon(struct world *world)
{
    static const uint16_t ports[] = {1, 2, ELSEWHERE, 0};
    size_t who = (size_t)read_fixed(&world->program, 1) % (MEMBERS + 2);
    const struct gossip_identity *sender = who > MEMBERS ? own : identities[who];
    const struct keyring *keyring = &world->node->keyring;
    struct beacon beacon = {.address = address_of(ports[read_fixed(&world->program, 1) % 4])};
    struct gossip_datagram datagram = {.address = beacon.address};
    uint8_t data[BEACON_SIZE];
    uint8_t *copy;
    int result;

    beacon.nonce[0] = (uint8_t)read_fixed(&world->program, 1);
    memcpy(beacon.sender, sender->node, GOSSIP_ID_SIZE);
    beacon_write(&stand_in, keyring_find(keyring, &own->renewal)->secret, &beacon, data);
    datagram.size = apply(read_change(world), data, sizeof(data), 0);
    copy = malloc(datagram.size); /* So that a read past its end is found. */
    assert(copy != nullptr);
    datagram.data = memcpy(copy, data, datagram.size);
    result = beacons_receive(world->node, &datagram, world->now_ms);
    assert(result == 0 || (result == 1 && sender != own && datagram.size == BEACON_SIZE));
    fuzz_datagram_reached.has_answered_beacon |= result == 1;
    result = beacons_receive(world->node, &datagram, world->now_ms);
    assert(result == 0); /* A replay draws nothing. */
    free(copy);
    pass(world, 0);
}

static void restart(struct world *world)
{
    gossip_node_destroy(world->node);
    start(world);
    assert(gossip_vclock_compare(&world->clock, &world->node->have) == GOSSIP_EQUAL);
    take(world);
}

static void run(struct world *world)
{
    struct member *member;

    switch ((enum operation)(read_fixed(&world->program, 1) % OPERATIONS)) {
    case DATAGRAM:
        run_datagram(world);
        break;
    case PASS:
        pass(world, 16 * read_fixed(&world->program, 1));
        break;
    case JOIN:
        member = read_member(world);
        join(world, member, read_fixed(&world->program, 1) % 2 == 1);
        break;
    case MESSAGE:
        run_message(world);
        break;
    case EVENTS:
        run_events(world);
        break;
    case CLAIM:
        run_claim(world);
        break;
    case PULL:
        run_pull(world);
        break;
    case PUBLISH:
        run_publish(world);
        break;
    case RESTART:
        restart(world);
        break;
    case FULL:
        gossip_node_set_space(
            world->node, (struct space){.is_read_only = read_fixed(&world->program, 1) % 2 == 1});
        break;
    case TALK:
        run_talk(world);
        break;
    case DEED:
        partner_do(partner_of(world),
                   (enum partner_deed)(read_fixed(&world->program, 1) % PARTNER_DEEDS));
        break;
    case ALTER:
        run_alter(world);
        break;
    case RECORD:
        run_record(world);
        break;
    case BEACON:
        run_beacon(world);
        break;
    case OPERATIONS:
        break;
    }
}

static void check_store(struct world *world)
{
    struct gossip_options options = {.size = sizeof(options),
                                     .store = world->store,
                                     .time = &fixed_time,
                                     .identity = own,
                                     .crypto = &stand_in};
    struct gossip *gossip;
    int error = gossip_create(&options, &gossip);

    assert(error == GOSSIP_OK);
    assert(gossip_vclock_compare(&world->clock, gossip_clock(gossip)) == GOSSIP_EQUAL);
    error = gossip_verify(gossip, nullptr, nullptr, nullptr);
    assert(error == GOSSIP_OK);
    gossip_destroy(gossip);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct world world = {.program = {.data = data, .size = size}};

    prepare();
    create(&world);
    for (unsigned i = 0; i < OPERATIONS_MAX && world.program.offset < size; i++) {
        world.program.failed = false;
        run(&world);
        publish_waiting(&world);
        if (world.program.failed)
            break;
    }
    gossip_node_set_space(
        world.node,
        (struct space){.is_read_only = false}); /* While the disk is full, all may wait. */
    pass(&world, 20000);
    assert(gossip_node_may_publish(world.node)); /* Nobody waits for ever. */
    publish_waiting(&world);
    gossip_node_destroy(world.node);
    partner_destroy(world.partner);
    check_store(&world);
    gossip_vclock_clear(&world.clock);
    world.store->ops->close(world.store);
    return 0;
}
