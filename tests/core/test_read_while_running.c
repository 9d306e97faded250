/*
 * A log and an archive that are read while their node goes on.
 */
#include "gossip/gossip.h"

#include <assert.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "cmd/lab/sim/world/remembering.h"
#include "gossip/format/archive.h"
#include "gossip/format/certificate.h"
#include "gossip/format/identity.h"
#include "gossip/library/reads/log_tail.h"
#include "gossip/library/service.h"

struct site {
    struct gossip_cluster *cluster;
    struct gossip_identity *identity;
    struct gossip_store *store;
    struct gossip *gossip;
};

static int begin(void **state)
{
    struct site *place = calloc(1, sizeof(*place));
    struct gossip_options options = {.size = sizeof(options), .time = gossip_system_time()};

    assert_non_null(place);
    assert_int_equal(gossip_cluster_create(options.time, &place->cluster), GOSSIP_OK);
    assert_int_equal(
        gossip_identity_create(place->cluster, "n1", 0, options.time, &place->identity), GOSSIP_OK);
    assert_int_equal(gossip_memory_open(&place->store), GOSSIP_OK);
    options.crypto = remembering_crypto();
    options.store = place->store;
    options.identity = place->identity;
    assert_int_equal(gossip_create(&options, &place->gossip), GOSSIP_OK);
    *state = place;
    return 0;
}

static int end(void **state)
{
    struct site *place = *state;

    gossip_destroy(place->gossip);
    place->store->ops->close(place->store);
    gossip_identity_destroy(place->identity);
    gossip_cluster_destroy(place->cluster);
    free(place);
    return 0;
}

/* After a failed save the node is made again from the store. A log that is open goes on. */
static void test_log_of_a_node_made_again(void **state)
{
    constexpr int EVENTS = 300;
    const struct site *place = *state;
    struct log_tail *newest;
    struct gossip_event event;
    uint64_t ticket;

    for (unsigned i = 0; i < EVENTS; i++)
        assert_int_equal(gossip_publish(place->gossip, "x", 1, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(place->gossip), GOSSIP_OK);
    assert_int_equal(
        log_tail_open(place->gossip, GOSSIP_LOG_EVENTS, &(struct log_tail_bounds){}, &newest),
        GOSSIP_OK);
    for (uint64_t seq = EVENTS; seq > 0; seq--) {
        assert_int_equal(log_tail_next(newest, &event), 1);
        assert_true(event.dot.seq == seq);
        if (seq % 100 != 0)
            continue;
        place->gossip->is_stale = true;
        place->gossip->node->lasting.start.ms = seq;
        assert_int_equal(gossip_run(place->gossip), GOSSIP_OK);
        assert_false(place->gossip->is_stale);
        assert_int_equal(place->gossip->node->lasting.start.ms, seq); /* As old as before. */
    }
    assert_int_equal(log_tail_next(newest, &event), 0);
    log_tail_close(newest);
}

/* Members number first to last of the cluster become known. */
static void meet(const struct site *place, unsigned first, unsigned last)
{
    const struct gossip_crypto *crypto = remembering_crypto();

    for (unsigned i = first; i <= last; i++) {
        const uint8_t seed[GOSSIP_SEED_SIZE] = {1, (uint8_t)i, (uint8_t)(i >> 8)};
        struct archive_block block = {.kind = ARCHIVE_RECORD};
        enum gossip_verdict verdict;
        struct certificate certificate;
        uint8_t key[GOSSIP_KEY_SIZE];
        uint8_t secret[GOSSIP_SECRET_SIZE];

        crypto->key_pair(seed, key, secret);
        certificate_make(crypto,
                         &(struct signer){place->cluster->key, nullptr, place->cluster->secret},
                         key, "somebody", 0, &certificate);
        block.record = (struct wire_bytes){certificate.bytes, certificate.size};
        assert_int_equal(gossip_node_import(place->gossip->node, &block, &verdict), GOSSIP_OK);
        assert_int_equal(verdict, GOSSIP_DATAGRAM_ACCEPTED);
    }
    place->gossip->deadline_ms = 0;
    assert_int_equal(gossip_run(place->gossip), GOSSIP_OK);
}

struct bytes {
    uint8_t *data;
    size_t size;
    size_t offset; /* Read so far. */
};

static int read_bytes_of(void *context, void *buffer, size_t size)
{
    struct bytes *bytes = context;
    size_t left = bytes->size - bytes->offset;
    size_t part = left < size ? left : size;

    if (part > 0)
        memcpy(buffer, bytes->data + bytes->offset, part);
    bytes->offset += part;
    return (int)part;
}

/* Certificates that arrive while an archive is written change the places of the others. */
static void test_archive_of_a_growing_cluster(void **state)
{
    constexpr int AT_FIRST = 300;
    constexpr int MORE = 2;
    const struct site *place = *state;
    struct gossip_export *export;
    struct gossip_archive archive;
    struct bytes bytes = {};
    const uint8_t *part;
    unsigned members = AT_FIRST;
    size_t size;
    int result;

    meet(place, 1, AT_FIRST);
    assert_int_equal(gossip_export_open(place->gossip, GOSSIP_ALL_AUTHORS, &export), GOSSIP_OK);
    while ((result = gossip_export_next(export, &part, &size)) == 1) {
        uint8_t *larger = realloc(bytes.data, bytes.size + size);

        assert(larger != nullptr);
        bytes.data = larger;
        memcpy(bytes.data + bytes.size, part, size);
        bytes.size += size;
        meet(place, members + 1, members + MORE);
        members += MORE;
        assert_true(members < 60000);
    }
    assert_int_equal(result, 0);
    gossip_export_close(export);
    if (gossip_archive_check(read_bytes_of, &bytes, &archive) != GOSSIP_OK)
        fail_msg("the archive is not sound: %s", archive.fault);
    assert_true(archive.records > AT_FIRST);
    free(bytes.data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_log_of_a_node_made_again, begin, end),
        cmocka_unit_test_setup_teardown(test_archive_of_a_growing_cluster, begin, end),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
