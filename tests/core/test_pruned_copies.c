/*
 * Recoveries, archives and backups of a pruned store. The nodes have no network: archives carry
 * their events.
 */
#include <setjmp.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <assert.h>
#include <cmocka.h>

#include "gossip/format/archive.h"
#include "gossip/format/salvaged.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/transport.h"
#include "gossip/values.h"
#include "gossip/values/segment.h"
#include "tests/support/scratch.h"

#define OK(call) assert_int_equal(call, GOSSIP_OK)
#define ALL      "a=2 b=1 c=1 d=1 e=1 f=1 "

/* NEW has the key of ONE. */
enum { ONE, TWO, THREE, NEW, NODES };

static char directory[64];
static char paths[NODES][80];
static struct gossip_cluster *cluster;
static struct gossip_identity *identities[NEW];
static struct gossip_store *stores[NODES];
static struct gossip *nodes[NODES];

/* The last archive, and what the last calls have reported. */
static struct writer file;
static struct gossip_archive archive;
static struct gossip_imported imported;
static struct gossip_archive_floor carried = {.size = sizeof(carried)};
static struct gossip_recovered recovered;
static struct gossip_floor_recovery report;
static char lost[64];

static void stop(unsigned node)
{
    gossip_destroy(nodes[node]);
    gossip_store_close(stores[node]);
    nodes[node] = nullptr;
    stores[node] = nullptr;
}

static void start_after(unsigned node, uint64_t after)
{
    stop(node);
    OK(gossip_sqlite_open(
        paths[node], access(paths[node], F_OK) == 0 ? GOSSIP_SQLITE_OPEN : GOSSIP_SQLITE_CREATE,
        nullptr, 0, &stores[node]));
    OK(gossip_create(&(struct gossip_options){.size = sizeof(struct gossip_options),
                                              .store = stores[node],
                                              .time = gossip_system_time(),
                                              .identity = identities[node % NEW],
                                              .payload_max = GOSSIP_PAYLOAD_MAX,
                                              .after = after},
                     &nodes[node]));
}

static void start(unsigned node)
{
    start_after(node, 0);
}

static void discard(unsigned node)
{
    char lock[sizeof(paths) + 8];

    stop(node);
    if (access(paths[node], F_OK) == 0)
        OK(gossip_store_remove(paths[node], nullptr, 0));
    snprintf(lock, sizeof(lock), "%s.lock", paths[node]);
    unlink(lock);
}

/* Writes a value for each letter of keys, all under one seal. NULL deletes. */
static void put(unsigned node, const char *keys, const char *value)
{
    uint64_t ticket;

    for (; *keys != '\0'; keys++)
        OK(gossip_publish_with(
            nodes[node],
            &(struct gossip_publication){.size = sizeof(struct gossip_publication),
                                         .key = (char[]){*keys, '\0'},
                                         .data = value,
                                         .data_size = value == nullptr ? 0 : strlen(value),
                                         .deletes = value == nullptr},
            &ticket));
    OK(gossip_run(nodes[node]));
}

static void print_fault(void *, const char *fault)
{
    print_error("%s\n", fault);
}

/* Starts the node again, verifies it, and lists the first byte of each value. */
static const char *values_of(unsigned node)
{
    static char text[256];
    struct gossip_query query = {.size = sizeof(query), .key = "", .match = GOSSIP_MATCH_PREFIX};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values;
    int found;

    start(node);
    OK(gossip_verify(nodes[node], print_fault, nullptr, nullptr));
    OK(gossip_run(nodes[node]));
    OK(gossip_values_open(nodes[node], &query, &values));
    text[0] = '\0';
    while ((found = gossip_values_next(values, &value)) == 1)
        snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s=%c ", value.key,
                 value.data[0]);
    OK(found);
    gossip_values_close(values);
    return text;
}

/* As if all members had sent receipts for everything. */
static enum gossip_kept prune(unsigned number, uint64_t keep)
{
    struct gossip_retention retention = {
        .size = sizeof(retention), .keep_events = keep, .prunes_unread = true};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    struct gossip_node *node = nodes[number]->node;

    for (size_t i = 0; i < node->peers.count; i++) {
        node->peers.items[i]->holdings.flags = RECEIPT_KEEPS_EVENTS | RECEIPT_TAKES_FLOORS;
        OK(gossip_vclock_copy(&node->peers.items[i]->holdings.clock, &node->have));
    }
    do
        OK(gossip_prune(nodes[number], &retention, &pruned));
    while (pruned.kept == GOSSIP_KEPT_FOR_NOW);
    return pruned.kept;
}

static int write_file(void *context, const uint8_t *bytes, size_t size)
{
    writer_reserve(context, size);
    write_bytes(context, bytes, size);
    return GOSSIP_OK;
}

static int read_file(void *context, void *buffer, size_t size)
{
    size_t *offset = context;

    size = size < file.size - *offset ? size : file.size - *offset;
    memcpy(buffer, file.data + *offset, size);
    *offset += size;
    return (int)size;
}

static int check(void)
{
    return gossip_archive_check_floor(read_file, &(size_t){}, &archive, &carried);
}

static int finish_export(struct gossip_export *export)
{
    const uint8_t *bytes;
    size_t size;
    int result;

    file.size = 0;
    while ((result = gossip_export_next(export, &bytes, &size)) == 1)
        write_file(&file, bytes, size);
    gossip_export_close(export);
    return result < 0 ? result : check();
}

static void export_of(unsigned node, int64_t author)
{
    struct gossip_export *export;

    OK(gossip_export_open(nodes[node], author, &export));
    OK(finish_export(export));
}

static int import_at(unsigned node, bool may_drop)
{
    return gossip_import_floor(nodes[node], read_file, &(size_t){}, may_drop, &archive, &imported,
                               &carried);
}

static void carry(unsigned from, unsigned to)
{
    export_of(from, GOSSIP_ALL_AUTHORS);
    OK(import_at(to, false));
}

/* Ten events of two authors that have seen each other. ONE has all, TWO all but the last, THREE the
 * first two. */
static void write_history(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        discard(i);
        if (i != NEW)
            start(i);
    }
    put(ONE, "ax", "1");
    carry(ONE, TWO);
    carry(ONE, THREE);
    put(TWO, "a", "2");
    put(TWO, "x", nullptr);
    put(TWO, "f", "0");
    carry(TWO, ONE);
    put(ONE, "bcde", "1");
    carry(ONE, TWO);
    put(ONE, "f", "1");
    assert_memory_equal(file.data, "gsparch1", 8);
}

/* The floor lies before e, between two seals, and keeps five values. */
static void write_pruned(void)
{
    write_history();
    assert_int_equal(prune(ONE, 2), GOSSIP_KEPT_RETAINED);
}

static void damage(unsigned node, const char *sql)
{
    sqlite3 *db;

    stop(node);
    assert_int_equal(sqlite3_open(paths[node], &db), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, sql, nullptr, nullptr, nullptr), SQLITE_OK);
    assert_true(sqlite3_changes(db) > 0);
    sqlite3_close(db);
}

static int salvage(void *path, gossip_record_visit *visit, void *context)
{
    return gossip_sqlite_salvage(path, visit, context, &(struct gossip_salvaged){});
}

static void note_lost(void *, const char *key)
{
    snprintf(lost + strlen(lost), sizeof(lost) - strlen(lost), "%s", key);
}

static const char *recover_with(gossip_salvage_source *source, unsigned node)
{
    stop(node);
    discard(NEW);
    start(NEW);
    file.size = 0;
    lost[0] = '\0';
    report = (struct gossip_floor_recovery){.size = sizeof(report), .tell_lost = note_lost};
    OK(gossip_recover_floor(nodes[NEW], source, paths[node], write_file, &file, &recovered,
                            &report));
    return values_of(NEW);
}

static void test_recovery_keeps_floor_and_numbers(void **)
{
    struct gossip_floor floor = {.size = sizeof(floor)};
    struct gossip_event event;

    write_pruned();
    assert_string_equal(recover_with(salvage, ONE), ALL);
    assert_true(report.events == 8 && report.kept == 5 && recovered.events == 2);
    OK(gossip_floor(nodes[NEW], &floor));
    assert_true(floor.events == 8 && floor.kept == 5 && floor.taken == 1);
    start_after(NEW, 9);
    assert_int_equal(gossip_event_pop(nodes[NEW], &event), 1);
    assert_int_equal(event.dot.seq, 7);
}

static void test_damage_that_costs_nothing(void **)
{
    static const char *const cases[] = {
        "DELETE FROM entries WHERE space = 3",
        "DELETE FROM entries WHERE space = 4",
        "UPDATE entries SET value = zeroblob(300) WHERE space = 5",
        "DELETE FROM entries WHERE space = 7",
        "UPDATE entries SET checksum = 0 WHERE space >= 8",
        "DELETE FROM authors",
        "UPDATE authors SET key = zeroblob(32), floor = 1",
        "DELETE FROM mentions",
        "DELETE FROM records",
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        write_pruned();
        damage(ONE, cases[i]);
        if (strcmp(recover_with(salvage, ONE), ALL) != 0 || report.lost + report.lost_authors > 0)
            fail_msg("%s: %s", cases[i], values_of(NEW));
    }
}

static void test_links_are_computed_again(void **)
{
    write_pruned();
    damage(ONE, "DELETE FROM entries WHERE space = 10");
    assert_string_equal(recover_with(salvage, ONE), "b=1 c=1 d=1 e=1 f=1 ");
    assert_string_equal(lost, "a"); /* A pruned delete lies between it and its seal. */
}

static void test_damaged_value(void **)
{
    write_pruned();
    damage(ONE, "UPDATE entries SET value = CAST(substr(value, 1, length(value) - 1) || '7' AS "
                "BLOB) WHERE space = 8 AND substr(key, 1, 1) = x'63'");
    assert_string_equal(recover_with(salvage, ONE), "a=2 b=1 d=1 e=1 f=1 ");
    assert_string_equal(lost, "c");
    assert_int_equal(report.lost, 1);
    discard(NEW);
    start(NEW);
    OK(gossip_recover(nodes[NEW], salvage, paths[ONE], nullptr, nullptr, &recovered));
    assert_true(recovered.found == 7 && recovered.events == 6);
}

/* The events above a lost floor may exist nowhere else. */
static void test_lost_author(void **)
{
    struct writer waiting;

    write_pruned();
    damage(
        ONE,
        "DELETE FROM entries WHERE substr(key, 1, 16) = (SELECT id FROM authors WHERE number = 1)");
    assert_string_equal(recover_with(salvage, ONE), "");
    assert_true(report.lost == 5 && report.lost_authors == 2 && recovered.waiting == 2);
    OK(check());
    waiting = file;
    file = (struct writer){};
    carry(TWO, NEW);
    free(file.data);
    file = waiting;
    OK(import_at(NEW, false));
    assert_string_equal(values_of(NEW), ALL);
}

static int show_store(void *context, gossip_record_visit *visit, void *visit_context)
{
    struct gossip_store *store = context;
    int error = store->ops->load(store, visit, visit_context);

    return error != 0 ? error : store->ops->follow(store, 0, visit, visit_context);
}

static void test_source_without_entries(void **)
{
    write_pruned();
    start(NEW);
    assert_int_equal(
        gossip_recover(nodes[NEW], show_store, stores[ONE], nullptr, nullptr, &recovered),
        GOSSIP_ERR_PRUNED);
    discard(NEW);
    start(NEW);
    report = (struct gossip_floor_recovery){.size = sizeof(report),
                                            .table = gossip_store_table(stores[ONE])};
    OK(gossip_recover_floor(nodes[NEW], show_store, stores[ONE], nullptr, nullptr, &recovered,
                            &report));
    assert_string_equal(values_of(NEW), ALL);
}

struct filter {
    gossip_record_visit *visit;
    void *context;
    bool is_stale; /* Passes only rows of values. Else all but the index. */
};

static int filter_record(void *context, const struct gossip_record *record)
{
    const struct filter *filter = context;
    enum salvaged_kind kind = SALVAGED_SOUND;
    struct gossip_entry entry;
    bool is_value = record->kind == GOSSIP_RECORD_META &&
                    salvaged_read(&record->as.meta, &kind, &entry) && entry.space >= SPACE_KEPT;

    return kind == SALVAGED_LISTED || (filter->is_stale && !is_value)
               ? 0
               : filter->visit(filter->context, record);
}

static int salvage_with_stale_rows(void *path, gossip_record_visit *visit, void *context)
{
    OK(salvage(paths[THREE], filter_record, &(struct filter){visit, context, true}));
    return salvage(path, visit, context);
}

static int salvage_without_index(void *path, gossip_record_visit *visit, void *context)
{
    return salvage(path, filter_record, &(struct filter){visit, context, false});
}

static void test_replaced_values_stay_away(void **)
{
    write_pruned();
    assert_int_equal(prune(THREE, 0), GOSSIP_KEPT_NOTHING);
    stop(THREE);
    assert_string_equal(recover_with(salvage_with_stale_rows, ONE), ALL);
    assert_string_equal(recover_with(salvage_without_index, ONE), ALL);

    /* THREE gets a=1 and x=1 on its spare side. */
    start(ONE);
    start(THREE);
    export_of(ONE, GOSSIP_ALL_AUTHORS);
    OK(import_at(THREE, true));
    assert_string_equal(recover_with(salvage_without_index, THREE), ALL);
    damage(THREE, "DELETE FROM entries WHERE space = 3");
    assert_string_equal(recover_with(salvage, THREE), ALL);
}

/* A flipped bit anywhere costs at most one value, and that is reported. */
static void test_flipped_bits(void **)
{
    constexpr int STRIDE = 211;
    static uint8_t bytes[1 << 18];
    size_t count = 0;
    size_t size;
    FILE *stream;

    write_history();
    assert_int_equal(prune(ONE, 8), GOSSIP_KEPT_RETAINED);
    assert_int_equal(prune(ONE, 0), GOSSIP_KEPT_NOTHING);
    stop(ONE);
    stream = fopen(paths[ONE], "r+");
    assert(stream != nullptr);
    size = fread(bytes, 1, sizeof(bytes), stream);
    for (size_t at = 0; at < size; at++) {
        const char *values;

        /* The header of a page speaks for many rows. */
        if (bytes[at] == 0 || at % 4096 < 8 || ++count % STRIDE != 0)
            continue;
        bytes[at] ^= (uint8_t)(1 << count % 8);
        assert_int_equal(pwrite(fileno(stream), bytes, size, 0), size);
        bytes[at] ^= (uint8_t)(1 << count % 8);
        values = recover_with(salvage, ONE);
        if (report.kept < 5 || report.kept + report.lost != 6 ||
            strlen(values) != 4 * report.kept || strstr(values, "a=1") != nullptr ||
            strchr(values, 'x') != nullptr)
            fail_msg("byte %zu: %s", at, values);
    }
    assert_int_equal(pwrite(fileno(stream), bytes, size, 0), size);
    fclose(stream);
}

static void test_import(void **)
{
    write_pruned();
    start(NEW);
    carry(ONE, NEW);
    assert_memory_equal(file.data, "gsparch2", 8);
    assert_true(carried.events == 8 && carried.kept == 5 && carried.skipped == 8);
    assert_string_equal(values_of(NEW), ALL);

    OK(import_at(TWO, true));
    assert_true(carried.skipped == 0 && imported.events == 1 && imported.refused == 0);
    assert_string_equal(values_of(TWO), ALL);
    assert_false(nodes[TWO]->node->floor.exists);

    put(THREE, "z", "3");
    assert_int_equal(gossip_import(nodes[THREE], read_file, &(size_t){}, &archive, &imported),
                     GOSSIP_ERR_PRUNED);
    assert_string_equal(values_of(THREE), "a=1 x=1 z=3 ");
    OK(import_at(THREE, true));
    assert_true(carried.skipped == 6 && carried.removed == 2 && carried.dropped == 2);
    assert_string_equal(values_of(THREE), ALL "z=3 ");

    /* THREE still has rows below its floor. */
    carry(THREE, ONE);
    assert_string_equal(values_of(ONE), ALL "z=3 ");
    assert_string_equal(recover_with(salvage, THREE), ALL "z=3 ");
    assert_true(recovered.found == 3 && recovered.events == 3);
}

/* A run of the archive begins below the floor. */
static void test_whole_archive_into_pruned_store(void **)
{
    write_pruned();
    put(TWO, "z", "2");
    carry(TWO, ONE);
    assert_true(imported.events == 1 && imported.refused == 0);
    assert_string_equal(values_of(ONE), ALL "z=2 ");
}

static void test_export_of_one_author(void **)
{
    write_pruned();
    export_of(ONE, 0);
    assert_true(carried.events == 5 && carried.kept == 0 && archive.events == 2);
    OK(import_at(THREE, true));
    assert_true(imported.events == 0 && imported.waiting == 2);
    OK(import_at(TWO, false));
    assert_string_equal(values_of(TWO), ALL);
}

static void test_export_holds_the_floor(void **)
{
    struct gossip_export *first;
    struct gossip_export *second;

    write_history();
    OK(gossip_export_open(nodes[ONE], GOSSIP_ALL_AUTHORS, &first));
    OK(gossip_export_open(nodes[ONE], GOSSIP_ALL_AUTHORS, &second));
    OK(finish_export(first));
    assert_int_equal(prune(ONE, 0), GOSSIP_KEPT_BUSY);
    nodes[ONE]->node->now_ms += 60000;
    assert_int_equal(prune(ONE, 0), GOSSIP_KEPT_NOTHING);
    assert_int_equal(finish_export(second), GOSSIP_ERR_PRUNED);
}

static void test_large_values_and_an_eviction(void **)
{
    static char large[GOSSIP_PAYLOAD_MAX + 1];

    write_history();
    memset(large, 'L', GOSSIP_PAYLOAD_MAX);
    put(ONE, "yz", large);
    put(THREE, "v", "3");
    carry(THREE, ONE);
    put(ONE, "z", large);
    assert_int_equal(prune(ONE, 0), GOSSIP_KEPT_NOTHING);
    /* TWO has no event of THREE, so its eviction cuts below the floor of ONE. */
    export_of(THREE, 1);
    OK(import_at(TWO, false));
    OK(gossip_evict(nodes[TWO], gossip_identity_key(identities[THREE]), cluster));
    OK(gossip_run(nodes[TWO]));
    carry(TWO, ONE);
    start(NEW);
    carry(ONE, NEW);
    assert_string_equal(values_of(NEW), ALL "y=L z=L ");
    assert_string_equal(recover_with(salvage, ONE), ALL "y=L z=L ");
    assert_int_equal(report.lost + report.lost_authors, 0);
}

/* Writes the archive again with sound checksums. The last byte of one block of the floor is
 * changed, or the block is left out. */
static void forge(unsigned which, bool omits)
{
    struct archive_reader reader;
    struct archive_writer writer;
    struct archive_block block;
    struct writer forged = {};
    size_t offset = 0;
    unsigned count = 0;

    OK(archive_open(&reader, gossip_crypto_sodium(), read_file, &offset, &archive));
    OK(archive_write_pruned_header(&writer, reader.crypto, archive.cluster));
    write_file(&forged, writer.bytes, writer.size);
    while (archive_next(&reader, &block) == 1 && block.kind != ARCHIVE_RUN) {
        if (block.kind == ARCHIVE_FLOOR && count++ == which) {
            reader.payload[ARCHIVE_BLOCK_HEAD + block.item.size] ^= 1;
            if (omits)
                continue;
        }
        OK(block.kind == ARCHIVE_FLOOR
               ? archive_write_item(&writer, block.kind, &block.item)
               : archive_write_record(&writer, block.record.data, block.record.size));
        write_file(&forged, writer.bytes, writer.size);
    }
    OK(archive_write_end(&writer));
    write_file(&forged, writer.bytes, writer.size);
    archive_writer_clear(&writer);
    archive_close(&reader);
    free(file.data);
    file = forged;
}

static void test_altered_floor(void **)
{
    constexpr int AUTHORS = 2;
    constexpr int BLOCKS = AUTHORS + 5;

    write_pruned();
    for (unsigned i = 0; i < BLOCKS + AUTHORS; i++) {
        export_of(ONE, GOSSIP_ALL_AUTHORS);
        forge(i % BLOCKS, i >= BLOCKS);
        assert_int_equal(check(), GOSSIP_ERR_DAMAGED);
        assert_int_equal(import_at(THREE, true), GOSSIP_ERR_DAMAGED);
        assert_string_equal(values_of(THREE), "a=1 x=1 ");
    }
    export_of(ONE, GOSSIP_ALL_AUTHORS);
    forge(BLOCKS, false);
    OK(check());
}

static void test_backup_while_pruning(void **)
{
    static char large[GOSSIP_PAYLOAD_MAX + 1];
    uint64_t keep = 16;
    int result;

    write_history();
    memset(large, 'L', GOSSIP_PAYLOAD_MAX);
    put(ONE, "yzyzyzyzyz", large);
    OK(stores[ONE]->ops->backup_begin(stores[ONE], paths[NEW]));
    while ((result = stores[ONE]->ops->backup_step(stores[ONE])) == 0)
        prune(ONE, keep /= 2);
    assert_int_equal(result, 1);
    assert_string_equal(values_of(NEW), ALL "y=L z=L ");
    assert_true(nodes[NEW]->node->floor.exists);

    discard(NEW);
    damage(ONE, "UPDATE entries SET value = x'00' WHERE space = 8 AND substr(key, 1, 1) = x'63'");
    start(ONE);
    OK(stores[ONE]->ops->backup_begin(stores[ONE], paths[NEW]));
    do
        result = stores[ONE]->ops->backup_step(stores[ONE]);
    while (result == 0);
    assert_int_equal(result, GOSSIP_ERR_DAMAGED);
}

/* NEW is ONE, set back unnoticed. It has used a dot again that lies below the floor. */
static void test_import_buries_no_own_event(void **)
{
    int result;

    write_history();
    OK(stores[ONE]->ops->backup_begin(stores[ONE], paths[NEW]));
    do
        result = stores[ONE]->ops->backup_step(stores[ONE]);
    while (result == 0);
    put(ONE, "gh", "1");
    assert_int_equal(prune(ONE, 0), GOSSIP_KEPT_NOTHING);
    start(NEW);
    nodes[NEW]->node->amnesia.evidence = 0;
    nodes[NEW]->node->amnesia.reboot.may_lack_events = false;
    nodes[NEW]->node->hlc = nodes[ONE]->node->hlc;
    put(NEW, "z", "4");
    export_of(ONE, GOSSIP_ALL_AUTHORS);
    assert_int_equal(import_at(NEW, true), GOSSIP_ERR_EXISTS);
    assert_string_equal(values_of(NEW), ALL "z=4 ");
}

static int set_up(void **)
{
    assert_true(scratch_directory("pruned", directory, sizeof(directory)));
    OK(gossip_cluster_create(gossip_system_time(), &cluster));
    for (unsigned i = 0; i < NODES; i++) {
        snprintf(paths[i], sizeof(paths[i]), "%s/%u.db", directory, i);
        if (i != NEW)
            OK(gossip_identity_create(cluster, (char[]){'n', (char)('1' + i), '\0'}, 0,
                                      gossip_system_time(), &identities[i]));
    }
    return 0;
}

static int tear_down(void **)
{
    for (unsigned i = 0; i < NODES; i++)
        discard(i);
    for (unsigned i = 0; i < NEW; i++)
        gossip_identity_destroy(identities[i]);
    gossip_cluster_destroy(cluster);
    free(file.data);
    return rmdir(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_recovery_keeps_floor_and_numbers),
        cmocka_unit_test(test_damage_that_costs_nothing),
        cmocka_unit_test(test_links_are_computed_again),
        cmocka_unit_test(test_damaged_value),
        cmocka_unit_test(test_lost_author),
        cmocka_unit_test(test_source_without_entries),
        cmocka_unit_test(test_replaced_values_stay_away),
        cmocka_unit_test(test_flipped_bits),
        cmocka_unit_test(test_import_buries_no_own_event),
        cmocka_unit_test(test_import),
        cmocka_unit_test(test_whole_archive_into_pruned_store),
        cmocka_unit_test(test_export_of_one_author),
        cmocka_unit_test(test_export_holds_the_floor),
        cmocka_unit_test(test_large_values_and_an_eviction),
        cmocka_unit_test(test_altered_floor),
        cmocka_unit_test(test_backup_while_pruning),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
