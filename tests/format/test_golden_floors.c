/*
 * Messages 12 to 16, excerpts and pages against tests/vectors/floor.txt. A node writes and reads
 * each message.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/floors/proving.h"
#include "gossip/floors/prune.h"
#include "gossip/membership.h"
#include "gossip/sync/progress/receipts.h"
#include "gossip/sync/send/pages.h"
#include "tests/format/golden.h"

constexpr int ALICE = 0;
constexpr int PAGES = 5;

static const char *const pages[PAGES] = {"authors", "kept", "places", "values", "list_hash"};
static struct vectors *vectors;
static struct meeting meeting;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names. */
void __real_random_bytes(struct random_source *random, uint8_t *bytes, size_t size);
void __wrap_random_bytes(struct random_source *random, uint8_t *bytes, size_t size);
/* NOLINTEND(bugprone-reserved-identifier) */

/* The node draws the golden nonce for its receipts. */
void __wrap_random_bytes(struct random_source *random, uint8_t *bytes, size_t size)
{
    if (size == GOSSIP_NONCE_SIZE)
        memcpy(bytes, vectors_fixed(vectors, "nonce", size), size);
    else
        __real_random_bytes(random, bytes, size);
}

static int start(void **)
{
    uint8_t token[GOSSIP_TOKEN_SIZE];

    vectors = vectors_open("floor");
    meeting_start(&meeting, false);
    meeting_hello(&meeting, token);
    meeting_prove(&meeting, token);
    return 0;
}

static int end(void **)
{
    meeting_end(&meeting);
    vectors_close(vectors);
    return 0;
}

/* These two lend a field's name until their next call. */
static const char *field_of(size_t page, const char *name)
{
    static char field[64];

    snprintf(field, sizeof(field), "%s.%s", pages[page], name);
    return field;
}

static const char *chunk_of(size_t page, unsigned chunk)
{
    char name[16];

    snprintf(name, sizeof(name), "chunk%u", chunk);
    return field_of(page, name);
}

static struct reader golden(const char *field)
{
    struct reader reader = {};

    reader.data = vectors_get(vectors, field, &reader.size);
    return reader;
}

static void tell(enum message_kind kind, const char *field)
{
    struct reader message = golden(field);

    assert_int_equal(meeting_tell(&meeting, kind, message.data, message.size),
                     GOSSIP_DATAGRAM_ACCEPTED);
}

/* The last step has sent this message. */
static void check_sent(enum message_kind kind, const char *field)
{
    struct reader message = golden(field);

    for (size_t i = 0; i < meeting.effects.datagram_count; i++) {
        const struct gossip_datagram *sent = &meeting.effects.datagrams[i];
        uint8_t plain[GOSSIP_PLAIN_MAX];

        if (sent->data[4] == DATAGRAM_BOX &&
            box_open(meeting.node->crypto, meeting.key, sent->data, sent->size, plain) ==
                1 + message.size &&
            plain[0] == kind && memcmp(plain + 1, message.data, message.size) == 0)
            return;
    }
    fail_msg("%s was not sent", field);
}

static void step(void)
{
    struct gossip_input input = {.kind = GOSSIP_INPUT_TIME,
                                 .now_ms = meeting.node->now_ms,
                                 .wall_ms = meeting.node->wall_ms};

    assert_int_equal(gossip_node_step(meeting.node, &input), GOSSIP_OK);
}

static void tell_events(void)
{
    tell(MESSAGE_PART, "carol1.part");
    tell(MESSAGE_PART, "writer.part");
}

static void make_floor(void)
{
    struct gossip_node *node = meeting.node;
    struct gossip_pruned pruned = {};

    tell_events();
    for (size_t i = 0; i < node->peers.count; i++) {
        struct holdings *holdings = &node->peers.items[i]->holdings;

        holdings->flags = RECEIPT_KEEPS_EVENTS | RECEIPT_TAKES_FLOORS;
        assert_int_equal(gossip_vclock_copy(&holdings->clock, &node->have), GOSSIP_OK);
    }
    assert_int_equal(
        prune_slice(node, &(struct gossip_retention){.keep_events = 1}, 0, node->wall_ms, &pruned),
        GOSSIP_OK);
    assert_int_equal(pruned.kept, GOSSIP_KEPT_RETAINED);
    assert_int_equal(pruned.events, 8);
}

/* The kinds 12 to 16 stand as numbers here, since they too must never change. */
static void test_node_asks_for_a_receipt(void **)
{
    struct holdings *holdings = &meeting.node->peers.items[ALICE]->holdings;

    tell_events();
    step();
    holdings->version = 0; /* The digest of the meeting is one of 0.1.0. */
    receipts_want(meeting.node);
    assert_int_equal(receipts_review(meeting.node, ALICE), GOSSIP_OK);
    meeting_save(&meeting);
    check_sent(12, "receipt_ask");
    assert_int_equal(holdings->clock.count, 0);
    tell(13, "receipt_other");
    assert_true(gossip_vclock_covers(&holdings->clock, &meeting.node->have));
    assert_int_equal(holdings->flags, RECEIPT_KEEPS_EVENTS | RECEIPT_TAKES_FLOORS);
    assert_int_equal(holdings->version, GOSSIP_VERSION_NUMBER(0, 2, 0));
    assert_int_equal(holdings->revision, 300);
    assert_int_equal(holdings->cuts, vectors_number(vectors, "cuts"));
}

static void test_node_gives_a_receipt(void **)
{
    make_floor();
    meeting.node->receipts.version = GOSSIP_VERSION_NUMBER(1, 2, 3);
    tell(12, "receipt_ask");
    check_sent(13, "receipt_hashing");
}

static void test_node_says_pruned(void **)
{
    const struct wire_pull pull = {
        .events = GOSSIP_WINDOW_EVENTS,
        .size = GOSSIP_WINDOW_BYTES,
        .wants = {{.author = golden("writer.id").data, .first = 5, .last = 6}},
        .want_count = 1,
    };
    uint8_t message[GOSSIP_PLAIN_MAX];

    make_floor();
    meeting_tell(&meeting, MESSAGE_PULL, message,
                 wire_encode_pull(&pull, message, sizeof(message)));
    check_sent(14, "pruned");
}

static void test_node_hears_pruned(void **)
{
    const struct holdings *holdings = &meeting.node->peers.items[ALICE]->holdings;

    tell(14, "pruned");
    check(vectors, "writer.id", holdings->gap.author, GOSSIP_ID_SIZE);
    assert_int_equal(holdings->gap.seq, 5);
}

static void test_node_gives_pages(void **)
{
    make_floor();
    meeting.node->peers.items[ALICE]->holdings.version = 0; /* Its digest was one of 0.1.0. */
    for (size_t page = 0; page < PAGES; page++) {
        tell(15, field_of(page, "ask"));
        for (unsigned i = 0; (size_t)i * PAGE_CHUNK < golden(field_of(page, "page")).size; i++)
            check_sent(16, chunk_of(page, i));
    }
}

static void test_node_fetches_pages(void **)
{
    for (size_t page = 0; page < PAGES; page++) {
        struct reader bytes = golden(field_of(page, "query"));
        struct fetch fetch;
        struct query query;
        int error = GOSSIP_OK;

        assert_true(query_read(bytes.data, bytes.size, &query));
        step();
        fetch_start(meeting.node, ALICE, &fetch);
        fetch_page(meeting.node, &fetch, &query, 0);
        fetch.request = vectors_number(vectors, field_of(page, "request"));
        fetch.window = 31; /* It grows by one. */
        assert_int_equal(fetch_time(meeting.node, &fetch), GOSSIP_OK);
        meeting_save(&meeting);
        check_sent(15, field_of(page, "ask"));
        for (unsigned i = 0; fetch.state != FETCH_WHOLE; i++)
            assert_int_equal(
                fetch_receive(meeting.node, &fetch, ALICE, golden(chunk_of(page, i)), &error),
                GOSSIP_DATAGRAM_ACCEPTED);
        check(vectors, field_of(page, "page"), fetch.bytes, fetch.size);
        fetch_clear(&fetch);
    }
}

static void check_excerpt(const char *field, bool is_sealed)
{
    const struct gossip_node *node = meeting.node;
    const struct gossip_author_record *author =
        &node->authors.items[authors_find(&node->authors, golden("writer.id").data)]->stored;
    const struct chain_owner owner = {node->identity->cluster, author->key, author->epoch};
    uint8_t hash[GOSSIP_HASH_SIZE];
    struct writer again = {};
    struct excerpt excerpt;

    assert_true(excerpt_read(golden(field).data, golden(field).size, &excerpt));
    assert_true(excerpt_follow(node->crypto, &owner, &excerpt, excerpt.link_count, hash));
    check(vectors, "writer.6.hash", hash, sizeof(hash));
    assert_int_equal(proving_check(node, author->key, author->epoch, &excerpt), is_sealed);
    excerpt_write(&excerpt, &again);
    check(vectors, field, again.data, again.size);
    free(again.data);
}

static void test_excerpts(void **)
{
    tell_events();
    check_excerpt("excerpt", true);
    check_excerpt("excerpt_unsealed", false); /* No cut vouches for it. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_node_asks_for_a_receipt, start, end),
        cmocka_unit_test_setup_teardown(test_node_gives_a_receipt, start, end),
        cmocka_unit_test_setup_teardown(test_node_says_pruned, start, end),
        cmocka_unit_test_setup_teardown(test_node_hears_pruned, start, end),
        cmocka_unit_test_setup_teardown(test_node_gives_pages, start, end),
        cmocka_unit_test_setup_teardown(test_node_fetches_pages, start, end),
        cmocka_unit_test_setup_teardown(test_excerpts, start, end),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
