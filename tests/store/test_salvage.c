/*
 * What is left of a damaged store: all rows of the pages that can be read are found, and the rest
 * is told.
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
#include <unistd.h>
#include <cmocka.h>

constexpr int EVENTS = 300;
constexpr int FILE_MAX = 1 << 20;
constexpr int PAGE = 4096;

static char directory[] = "/tmp/gossip-salvage-XXXXXX";
static char path[64];
static uint8_t bytes[FILE_MAX];
static size_t size;

constexpr int TEXT_SIZE = 24;

/* The payload of event i. */
static void write_text(unsigned i, char ret_text[TEXT_SIZE])
{
    snprintf(ret_text, TEXT_SIZE, "<event-%05u>", i);
}

static int make_store(void **)
{
    struct gossip_options options = {.size = sizeof(options), .time = gossip_system_time()};
    struct gossip_identity *identity;
    struct gossip_cluster *cluster;
    struct gossip_store *store;
    struct gossip *gossip;
    uint64_t ticket;
    FILE *file;

    assert_non_null(mkdtemp(directory));
    snprintf(path, sizeof(path), "%s/store", directory);
    assert_int_equal(gossip_cluster_create(options.time, &cluster), GOSSIP_OK);
    assert_int_equal(gossip_identity_create(cluster, "n1", 0, options.time, &identity), GOSSIP_OK);
    assert_int_equal(gossip_sqlite_open(path, GOSSIP_SQLITE_CREATE, nullptr, 0, &store), GOSSIP_OK);
    options.store = store;
    options.identity = identity;
    assert_int_equal(gossip_create(&options, &gossip), GOSSIP_OK);
    for (unsigned i = 1; i <= EVENTS; i++) {
        char text[TEXT_SIZE];

        write_text(i, text);
        assert_int_equal(gossip_publish(gossip, text, strlen(text), &ticket), GOSSIP_OK);
    }
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    gossip_destroy(gossip);
    store->ops->close(store);
    gossip_identity_destroy(identity);
    gossip_cluster_destroy(cluster);
    file = fopen(path, "rb");
    assert(file != nullptr);
    size = fread(bytes, 1, sizeof(bytes), file);
    assert_true(size > 0 && size < sizeof(bytes));
    fclose(file);
    return 0;
}

static int remove_store(void **)
{
    char lock[80];

    gossip_store_remove(path, nullptr, 0);
    snprintf(lock, sizeof(lock), "%s.lock", path);
    unlink(lock);
    assert_int_equal(rmdir(directory), 0);
    return 0;
}

static int pass_over(void *, const struct gossip_record *)
{
    return 0;
}

static struct gossip_salvaged salvage_with(gossip_record_visit *visit, void *context)
{
    struct gossip_salvaged found;
    FILE *file = fopen(path, "wb");

    assert(file != nullptr);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(gossip_sqlite_salvage(path, visit, context, &found), GOSSIP_OK);
    return found;
}

static struct gossip_salvaged salvage(void)
{
    return salvage_with(pass_over, nullptr);
}

static void test_description_of_tables(void **)
{
    static const char start[] = "CREATE TABLE events";
    const uint8_t *text = memmem(bytes, size, start, sizeof(start) - 1);
    size_t flips = 0;
    size_t hidden = 0;

    assert_non_null(text);
    assert_int_equal(salvage().events, EVENTS);
    for (size_t i = (size_t)(text - bytes); bytes[i] >= ' ' || bytes[i] == '\n'; i++) {
        struct gossip_salvaged found;

        bytes[i] ^= (uint8_t)(1 << i % 7);
        found = salvage();
        bytes[i] ^= (uint8_t)(1 << i % 7);
        flips++;
        hidden += found.events == 0;
        if (found.events == 0 && found.unreadable == 0)
            fail_msg("with byte %zu damaged there seem to have been no events", i);
    }
    print_message("%zu of %zu flipped bits hide the events\n", hidden, flips);
    assert_true(flips > 100 && hidden <= flips / 50);
}

/* Finds event i in the file. */
static size_t place_of(unsigned i)
{
    char text[TEXT_SIZE];
    const uint8_t *found;

    write_text(i, text);
    found = memmem(bytes, size, text, strlen(text));
    assert_non_null(found);
    return (size_t)(found - bytes);
}

/* The last byte of the number of the row at this place. The number stands in the cell behind the
 * size of the row. https://www.sqlite.org/fileformat2.html#b_tree_pages */
static uint8_t *number_at(size_t place)
{
    const uint8_t *page = bytes + place / PAGE * PAGE;
    size_t cell = 0;

    for (size_t j = 0; j < (((size_t)page[3] << 8) | page[4]); j++) {
        size_t start = ((size_t)page[8 + 2 * j] << 8) | page[9 + 2 * j];

        if (start <= place % PAGE && start > cell)
            cell = start;
    }
    assert_int_not_equal(cell, 0);
    while (page[cell] >= 0x80)
        cell++;
    cell++;
    while (page[cell] >= 0x80)
        cell++;
    return bytes + (size_t)(page - bytes) + cell;
}

/* A page of events cannot be read, and a flipped bit has changed the number of a row near it. All
 * events of the other pages are found, each once, in the order of deliveries. */
static void test_number_beside_an_unreadable_page(void **)
{
    static uint8_t lost[PAGE];
    unsigned first = EVENTS / 2;
    unsigned last;
    uint8_t *page;

    while (place_of(first - 1) / PAGE == place_of(first) / PAGE)
        first++;
    for (last = first; place_of(last + 1) / PAGE == place_of(first) / PAGE;)
        last++;
    assert_true(last + 5 < EVENTS);
    page = bytes + place_of(first) / PAGE * PAGE;
    for (unsigned event = first - 4; event <= last + 4; event++) {
        if (event == first)
            event = last + 1;
        for (unsigned bit = 0; bit < 14; bit++) {
            uint8_t *number = number_at(place_of(event)) - bit / 7;
            struct gossip_salvaged found;

            *number ^= (uint8_t)(1 << bit % 7);
            memcpy(lost, page, PAGE);
            memset(page, 0, PAGE);
            found = salvage();
            memcpy(page, lost, PAGE);
            *number ^= (uint8_t)(1 << bit % 7);
            if (found.events != EVENTS - (last - first + 1) || found.unreadable == 0)
                fail_msg("events %u to %u cannot be read, and bit %u of the number of event %u "
                         "has flipped: %u events are found",
                         first, last, bit, event, (unsigned)found.events);
        }
    }
}

/* Each event comes after those delivered before it, and is of the node's own author, 0. */
static int expect_order(void *context, const struct gossip_record *record)
{
    uint64_t *last = context;

    if (record->kind == GOSSIP_RECORD_AUTHOR)
        assert_int_equal(record->as.author.number, 0);
    if (record->kind != GOSSIP_RECORD_EVENT)
        return 0;
    assert_true(record->as.event.delivery > *last);
    assert_int_equal(record->as.event.author, 0);
    *last = record->as.event.delivery;
    return 0;
}

/* One page of the file is all zeros: every event of the other pages is found, whatever the page was
 * for. */
static void test_each_page(void **)
{
    static uint8_t kept[PAGE];
    size_t inner = 0;

    for (size_t page = 0; page < size; page += PAGE) {
        struct gossip_salvaged found;
        uint64_t last = 0;
        unsigned here = 0;

        for (unsigned i = 1; i <= EVENTS; i++)
            here += place_of(i) / PAGE * PAGE == page;
        inner += bytes[page] == 5;
        memcpy(kept, bytes + page, PAGE);
        memset(bytes + page, 0, PAGE);
        found = salvage_with(expect_order, &last);
        memcpy(bytes + page, kept, PAGE);
        if (found.events != EVENTS - here || (here > 0 && found.unreadable == 0))
            fail_msg("without page %zu, which has %u events, %u events are found", page / PAGE + 1,
                     here, (unsigned)found.events);
    }
    assert_true(inner > 0);
}

static int take_author(void *context, const struct gossip_record *record)
{
    uint8_t *author = context;

    if (record->kind == GOSSIP_RECORD_AUTHOR) {
        memcpy(author, record->as.author.key, GOSSIP_KEY_SIZE);
        memcpy(author + GOSSIP_KEY_SIZE, record->as.author.epoch, GOSSIP_EPOCH_SIZE);
    }
    return 0;
}

/* A bit of an author's number has flipped. Its events still belong to it. */
static void test_number_of_an_author(void **)
{
    uint8_t author[GOSSIP_KEY_SIZE + GOSSIP_EPOCH_SIZE];
    const uint8_t *found;

    salvage_with(take_author, author);
    found = memmem(bytes, size, author, sizeof(author));
    assert_non_null(found);
    for (unsigned bit = 0; bit < 7; bit++) {
        uint8_t *number = number_at((size_t)(found - bytes));
        uint64_t last = 0;

        *number ^= (uint8_t)(1 << bit);
        assert_int_equal(salvage_with(expect_order, &last).events, EVENTS);
        *number ^= (uint8_t)(1 << bit);
    }
}

/* Whatever bytes are damaged, salvage comes to an end, and shows no event again and again. */
static void test_any_bytes(void **)
{
    const unsigned long ROUNDS = 200;
    constexpr int CHANGES = 30;
    static uint8_t sound[FILE_MAX];
    const char *text = getenv("GOSSIP_TEST_ROUNDS");
    unsigned long rounds = text == nullptr ? ROUNDS : strtoul(text, nullptr, 10);

    memcpy(sound, bytes, size);
    for (unsigned long round = 0; round < rounds; round++) {
        srandom((unsigned)round);
        for (unsigned i = 0; i < CHANGES; i++)
            bytes[(size_t)random() % size] = (uint8_t)random();
        /* Most places are of no use: so change what leads to others, too. */
        for (unsigned i = 0; i < CHANGES / 10; i++)
            bytes[(size_t)random() % size / PAGE * PAGE + (size_t)random() % 40] =
                (uint8_t)random();
        assert_true(salvage().events <= 2 * EVENTS);
        memcpy(bytes, sound, size);
    }
}

/* A bit of the file's header has flipped. */
static void test_header(void **)
{
    struct gossip_salvaged found;
    uint64_t last;

    for (size_t bit = 0; bit < 8 * 100; bit++) {
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        last = 0;
        found = salvage_with(expect_order, &last);
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        if (found.events != EVENTS)
            fail_msg("with bit %zu of the header flipped, %u events are found", bit,
                     (unsigned)found.events);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_description_of_tables),
        cmocka_unit_test(test_number_beside_an_unreadable_page),
        cmocka_unit_test(test_each_page),
        cmocka_unit_test(test_number_of_an_author),
        cmocka_unit_test(test_any_bytes),
        cmocka_unit_test(test_header),
    };

    return cmocka_run_group_tests(tests, make_store, remove_store);
}
