/*
 * Writes the corpus that fuzz_datagram starts from to the directory it is given: what nodes have
 * said to each other, as it was and out of its boxes, and a few programs written by hand.
 *
 *     build-fuzz/tests/fuzz/corpus_datagram tests/corpus/datagram
 */
#include "cmd/lab/sim/world/world.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/format/datagram.h"
#include "gossip/state/digest.h"
#include "gossip/state/state.h"
#include "tests/fuzz/fuzz_datagram.h"
#include "tests/fuzz/partner.h"
#include "tests/support/worlds.h"

constexpr int KINDS = 8 + MESSAGE_KINDS;
constexpr int OF_EACH = 3;
constexpr int PROGRAM_MAX = 4096;

struct recorder {
    struct world *world;
    const char *directory;
    unsigned written[KINDS];
    size_t sizes[KINDS][OF_EACH];
};

static void write_program(const char *directory, const char *name, const uint8_t *bytes,
                          size_t size)
{
    char path[4096];
    FILE *file;
    size_t written;

    snprintf(path, sizeof(path), "%s/%s", directory, name);
    file = fopen(path, "wb");
    if (file == nullptr) {
        perror(path);
        exit(EXIT_FAILURE);
    }
    written = fwrite(bytes, 1, size, file);
    if (written != size || fclose(file) != 0) {
        perror(path);
        exit(EXIT_FAILURE);
    }
}

static void add(uint8_t *program, size_t *size, const void *bytes, size_t count)
{
    assert(*size + count <= PROGRAM_MAX);
    memcpy(program + *size, bytes, count);
    *size += count;
}

/* One operation: number, who, size and bytes. */
static void add_bytes(uint8_t *program, size_t *size, uint8_t operation, const uint8_t *bytes,
                      size_t count)
{
    const uint8_t head[4] = {operation, 0, (uint8_t)(count >> 8), (uint8_t)count};

    add(program, size, head, sizeof(head));
    add(program, size, bytes, count);
}

/* Keeps of each kind those that differ in size from what there is. */
static bool is_wanted(struct recorder *recorder, unsigned kind, size_t size)
{
    for (unsigned i = 0; i < recorder->written[kind]; i++) {
        if (recorder->sizes[kind][i] == size)
            return false;
    }
    if (recorder->written[kind] == OF_EACH)
        return false;
    recorder->sizes[kind][recorder->written[kind]++] = size;
    return true;
}

static bool record(void *context, unsigned from, unsigned to,
                   const struct gossip_datagram *datagram)
{
    struct recorder *recorder = context;
    const uint8_t *data = datagram->data;
    size_t size = datagram->size;
    uint8_t program[PROGRAM_MAX];
    uint8_t plain[GOSSIP_PLAIN_MAX];
    uint8_t key[32];
    char name[64];
    size_t program_size = 0;
    bool opens;

    if (is_wanted(recorder, data[4], size)) {
        add_bytes(program, &program_size, 0, data, size);
        snprintf(name, sizeof(name), "datagram-%u-%zu", data[4], size);
        write_program(recorder->directory, name, program, program_size);
    }
    if (data[4] != DATAGRAM_BOX)
        return false;
    opens = pair_key(gossip_crypto_sodium(), world_identity(recorder->world, from),
                     gossip_identity_key(world_identity(recorder->world, to)), key);
    assert(opens);
    size = box_open(gossip_crypto_sodium(), key, data, size, plain);
    assert(size > 0);
    if (plain[0] == MESSAGE_DIGEST)
        size -= GOSSIP_SIGNATURE_SIZE; /* It is made anew. */
    if (is_wanted(recorder, 8 + plain[0], size)) {
        program_size = 0;
        add_bytes(program, &program_size, 3, plain, size);
        snprintf(name, sizeof(name), "message-%u-%zu", plain[0], size);
        write_program(recorder->directory, name, program, program_size);
    }
    return false;
}

/* So few authors fit a list: of trees nobody speaks. */
static void write_trees(const char *directory)
{
    static const uint8_t exchange[GOSSIP_NONCE_SIZE] = {1};
    static const uint8_t root[2 + 16 * DIGEST_CHILD_SIZE] = {0, 0};
    /* Nobody below half-byte 0; hashes below 1. */
    static const uint8_t two[6 + 16 * DIGEST_CHILD_SIZE] = {1, 0, 1, 1, 0x10, 0};
    const struct wire_tree trees[] = {
        {.exchange = exchange, .ranges = {root, sizeof(root)}},
        {.exchange = exchange, .ranges = {two, sizeof(two)}},
        {.exchange = exchange, .ranges = {two, 3}, .authors = {two, 3}},
    };
    uint8_t program[PROGRAM_MAX];
    uint8_t message[GOSSIP_PLAIN_MAX] = {MESSAGE_TREE};
    size_t size = 0;

    for (size_t i = 0; i < sizeof(trees) / sizeof(*trees); i++)
        add_bytes(program, &size, 3, message,
                  1 + wire_encode_tree(&trees[i], message + 1, sizeof(message) - 1));
    write_program(directory, "trees", program, size);
}

static void write_by_hand(const char *directory)
{
    /* The operations of fuzz_datagram.c. */
    static const uint8_t held[] = {
        4, 0,  0x08, 0, 1, 6,    2,    /* m1 waits for m2's second event. */
        1, 40,                         /* Time for a repair. */
        4, 1,  0x08, 1, 0, 1,    0, 1, /* m2's two, of which the second names the node's own. */
        7, 9,                          /* The node publishes, */
        6, 0,  0,    0, 5, 0,          /* is asked for it, */
        8, 1,  100,                    /* and starts again. */
        4, 0,  0x48, 0, 1, 0x81, 2,    /* m1 goes on, by mention number. */
        4, 1,  0x98, 0, 0,             /* A wrong seal; again. */
        4, 1,  0x28, 0, 0,             /* The end of a run. */
    };
    static const uint8_t claims[] = {
        2, 1,   1,                                             /* A new boot. */
        1, 70,                                                 /* An exchange begins. */
        5, 0,   1, 1, 0x3f, 255, 255, 255, 255, 255, 255, 255, /* Everything of another's. */
        5, 1,   0, 0, 0,    0,   0,   0,   0,   0,   0,   0,   /* An opening, */
        5, 1,   2, 4, 0,    0,   0,   0,   0,   0,   0,   9,   /* and its closing. */
        1, 255, 9, 1, 7,    3,   9,   0,   7,   3,   1,   255,
    };
    static const uint8_t gaps[] = {
        7, 200, 7,   200, 7, 200, 1,  1,   6,   0,   0,   0, 2, 3, 0, 0, 0, 0, 0,
        0, 0,   100, 0,   0, 0,   50, 255, 255, 255, 255, 0, 0, 2, 0, 0, 0, 0, 255,
    };
    uint8_t many[64 * 1 + 4] = {4, 0, 0x08, 63};

    write_program(directory, "held", held, sizeof(held));
    write_program(directory, "claims", claims, sizeof(claims));
    write_program(directory, "gaps", gaps, sizeof(gaps));
    write_program(directory, "many", many, sizeof(many));
}

/* What the simulated nodes above had no reason to say. */
static void write_rare_messages(const char *directory)
{
    static const uint8_t id[GOSSIP_ID_SIZE] = {1, [15] = 1};
    static const uint8_t entry[GOSSIP_ID_SIZE + ADDRESS_SIZE] = {
        [GOSSIP_ID_SIZE + ADDRESS_SIZE - 1] = 5};
    const struct wire_hashes_ask ask = {.author = id, .seqs = {id + 8, 8}};
    uint8_t program[PROGRAM_MAX];
    uint8_t message[GOSSIP_PLAIN_MAX] = {MESSAGE_HASHES_ASK};
    size_t size = 0;

    add_bytes(program, &size, MESSAGE, message,
              1 + wire_encode_hashes_ask(&ask, message + 1, sizeof(message) - 1));
    message[0] = MESSAGE_HEARSAY;
    add_bytes(program, &size, MESSAGE, message,
              1 + wire_encode_addresses(&(struct wire_addresses){.entries = {entry, sizeof(entry)}},
                                        message + 1, sizeof(message) - 1));
    add_bytes(program, &size, MESSAGE, (const uint8_t[]){MESSAGE_RELAY_ASK}, 1);
    add_bytes(program, &size, MESSAGE, (const uint8_t[]){MESSAGE_RELAY_AGREE}, 1);
    add_bytes(program, &size, MESSAGE, (const uint8_t[]){MESSAGE_RENEWALS_ASK, 0, 0, 0, 1}, 5);
    add_bytes(program, &size, MESSAGE,
              (const uint8_t[1 + 18 + 1]){MESSAGE_PAGE_ASK, [18] = 1, QUERY_AUTHORS}, 20);
    write_program(directory, "rare", program, size);
    size = 0;
    add_bytes(program, &size, MESSAGE, (const uint8_t[8 + 64]){MESSAGE_RECORD_SEARCH, [7] = 4}, 72);
    add_bytes(program, &size, MESSAGE, (const uint8_t[8 + 16]){MESSAGE_RECORD_SEARCH, [6] = 1, 1},
              24);
    write_program(directory, "search", program, size);
    size = 0;
    for (uint8_t kind = MESSAGE_BRANCH_ASK; kind <= (uint8_t)MESSAGE_BRANCH; kind++)
        add_bytes(program, &size, MESSAGE, (const uint8_t[50]){kind, 1, [49] = 1}, 50);
    write_program(directory, "branch", program, size);
    size = 0;
    for (int i = 0; i < 2; i++)
        add_bytes(program, &size, MESSAGE, (const uint8_t[]){MESSAGE_GOODBYE}, 1);
    write_program(directory, "goodbye", program, size);
    size = 0;
    for (uint8_t step = 0; step < 6; step++)
        add_bytes(program, &size, MESSAGE, (const uint8_t[27]){MESSAGE_FORWARD, step, 1, [26] = 1},
                  27);
    write_program(directory, "forward", program, size);
    size = 0;
    for (uint8_t step = 0; step < 3; step++)
        add_bytes(program, &size, MESSAGE, (const uint8_t[18]){MESSAGE_TIME, step, [17] = 1}, 18);
    write_program(directory, "time", program, size);
}

static void write_light_pushes(const char *directory)
{
    static const uint8_t zeros[GOSSIP_SIGNATURE_SIZE];
    const struct wire_part part = {.run = {.present = true,
                                           .author = zeros,
                                           .first = 1,
                                           .last = 1,
                                           .size = 2,
                                           .previous = zeros,
                                           .data = {zeros, 1}}};
    uint8_t program[1024];
    uint8_t message[256];
    size_t message_size = 1 + wire_encode_part(&part, message + 1, sizeof(message) - 1);
    size_t size = 0;

    for (message[0] = MESSAGE_LIGHT_PUSH; message[0] <= MESSAGE_LIGHT_PASS; message[0]++)
        add_bytes(program, &size, MESSAGE, message, message_size);
    write_program(directory, "light", program, size);
}

static void write_beacons(const char *directory)
{
    /* clang-format off */
    static const uint8_t beacons[] = {
        BEACON, 2, 2, 1, 0, 0, 0, 0,  /* Of a member that the node has not met, */
        BEACON, 0, 0, 2, 0, 0, 0, 0,  /* of one that it hears, */
        BEACON, 3, 2, 3, 0, 0, 0, 0,  /* and its own. */
        BEACON, 2, 2, 4, 0, 40, 1, 0, /* A flipped bit, */
        BEACON, 2, 3, 5, 0, 0, 0, 0,  /* port 0, */
        BEACON, 2, 2, 6, 0, 0, 0, 1,  /* and a byte too few. */
    };
    /* clang-format on */

    write_program(directory, "beacons", beacons, sizeof(beacons));
}

static void write_with_partner(const char *directory)
{
    /* clang-format off */
    static const uint8_t floor[] = {
        ALTER, MESSAGE_PAGE, 9, 0, 40, 0, 0, TALK, 100, 10, DEED, PARTNER_PUTS, TALK, 40, 10,
    };
    /* The receipt no longer says that links are shared. */
    static const uint8_t plain_floor[] = {
        ALTER, MESSAGE_RECEIPT, 0, 0, GOSSIP_NONCE_SIZE, RECEIPT_SHARES_LINKS, 0,
        ALTER, MESSAGE_RECEIPT, 1, 0, GOSSIP_NONCE_SIZE, RECEIPT_SHARES_LINKS, 0, TALK, 100, 10,
    };
    /* The hash of a list differs, and that list names a value that the node lacks. */
    static const uint8_t values[] = {
        ALTER, MESSAGE_PAGE, 3, 0, 48, 1, 0, ALTER, MESSAGE_PAGE, 4, 0, 48, 1, 0, TALK, 150, 10,
    };
    static const uint8_t renewal[] = {
        PASS, 255, PASS, 255, PASS, 255, PASS, 255, PASS, 255, PASS, 255, PASS, 255, PASS, 255,
        TALK, 60, 10, DEED, PARTNER_WRITES_MUCH, DEED, PARTNER_RENEWS, TALK, 20, 100,
        DEED, PARTNER_RENEWS, TALK, 20, 10, DEED, PARTNER_EVICTS, TALK, 10, 10,
        DEED, PARTNER_LEAVES, PUBLISH, 9, TALK, 10, 10,
    };
    static const uint8_t records[] = {
        RECORD, 0, GOSSIP_SIGNED_CERTIFICATE, 0, 1, 0, 0, 0, 0, /* m1 admits a guest. */
        RECORD, 0, PROOF_HALF_TYPE, 0, 0, 0, 0, 0, 0,
        RECORD, 0, GOSSIP_SIGNED_PROOF, 0, 0, 0, 0, 0, 0,
        RECORD, 0, GOSSIP_SIGNED_EVICTION, 1, 1, 0, 0, 0, 0, /* m2 may not remove m1. */
        RECORD, 0, GOSSIP_SIGNED_EVICTION, 3, 2, 0, 0, 0, 0, /* The cluster's key evicts m2. */
        RECORD, 0, GOSSIP_SIGNED_RENEWAL, 3, 0, 0, 0, 0, 0,
        RECORD, 0, GOSSIP_SIGNED_RENEWAL, 3, 2, 0, 0, 0, 0, RESTART,
    };
    /* clang-format on */

    write_program(directory, "floor", floor, sizeof(floor));
    write_program(directory, "plain-floor", plain_floor, sizeof(plain_floor));
    write_program(directory, "values", values, sizeof(values));
    write_program(directory, "renewal", renewal, sizeof(renewal));
    write_program(directory, "records", records, sizeof(records));
}

int main(int argc, char **argv)
{
    static const struct virtual_link link = {.latency_ms = 5, .jitter_ms = 35, .loss_ppm = 200000};
    struct world_options options = {.seed = 1, .nodes = 3, .crypto = WORLD_SODIUM};
    static const uint8_t large[8000];
    struct recorder recorder = {};

    if (argc != 2) {
        fprintf(stderr, "usage: corpus_datagram DIRECTORY\n");
        return 2;
    }
    recorder.directory = argv[1];
    recorder.world = world_create(&options);
    virtual_network_set_default(world_network(recorder.world), &link);
    world_set_tap(recorder.world, record, &recorder);
    for (unsigned i = 0; i < 60; i++) {
        world_tell(recorder.world, i % 3, i % 7 == 0 ? "an event with a longer text" : "event");
        world_run(recorder.world, 500);
    }
    /* Acks and pieces, then reports. */
    virtual_network_set_default(world_network(recorder.world),
                                &(struct virtual_link){.latency_ms = 5, .size_max = 1000});
    world_publish(recorder.world, 0, large, sizeof(large));
    world_run(recorder.world, 60000);
    world_cut(recorder.world, 1, 2);
    world_cut(recorder.world, 2, 1);
    world_run(recorder.world, 600000);
    world_destroy(recorder.world);
    write_by_hand(recorder.directory);
    write_trees(recorder.directory);
    write_rare_messages(recorder.directory);
    write_light_pushes(recorder.directory);
    write_beacons(recorder.directory);
    write_with_partner(recorder.directory);
    return 0;
}
