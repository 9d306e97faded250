/*
 * Packed lists: a store with them shows what a plain one shows, also after a crash while old rows
 * are packed, and after damage to a reference.
 */
#include <inttypes.h>
#include <setjmp.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <cmocka.h>

#include "cmd/lab/sim/world/trace.h"
#include "gossip/base/least.h"
#include "gossip/floors/repack.h"
#include "gossip/library/lifecycle.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "store/virtual/virtual_operations.h"
#include "tests/campaign/campaign.h"
#include "tests/support/former.h"
#include "tests/support/story.h"

#define OK(call) assert_int_equal(call, GOSSIP_OK)

constexpr int NEVER = 1 << 30;
constexpr int OWN = 70;
constexpr int UNPRUNED = 10;

struct site {
    struct virtual_disk *disk;
    const struct gossip_identity *identity; /* NULL: the one below. */
    struct gossip_store *store;
    struct gossip *gossip;
};

static struct gossip_cluster *cluster;
static struct gossip_identity *identity;

static int open_site(struct site *site, size_t pack_least)
{
    struct gossip_options options = {.size = sizeof(options),
                                     .time = gossip_system_time(),
                                     .identity =
                                         site->identity == nullptr ? identity : site->identity};
    enum gossip_sqlite_mode mode =
        site->disk == nullptr ? GOSSIP_SQLITE_CREATE : GOSSIP_SQLITE_OPEN;
    int error;

    if (site->disk == nullptr)
        site->disk = virtual_disk_create(1);
    error = virtual_disk_open_store(site->disk, "node.db", mode, nullptr, 0, &site->store);
    options.store = site->store;
    return error < 0 ? error
                     : lifecycle_create(&options, nullptr, 16384, pack_least, &site->gossip);
}

static void close_site(struct site *site)
{
    gossip_destroy(site->gossip);
    gossip_store_close(site->store);
    *site = (struct site){.disk = site->disk};
}

static void destroy_site(struct site *site)
{
    close_site(site);
    virtual_disk_destroy(site->disk);
}

static int take_number(void *number, int count, char **values, char **)
{
    *(long *)number = strtol(values[count - 1], nullptr, 10);
    return 0;
}

/* Closes the site, and returns the last number that sql shows. */
static long run_sql(struct site *site, const char *sql)
{
    long number = -1;
    sqlite3 *db;

    close_site(site);
    OK(sqlite3_open_v2("node.db", &db, SQLITE_OPEN_READWRITE, virtual_vfs_name(site->disk->vfs)));
    OK(sqlite3_exec(db, "PRAGMA locking_mode = EXCLUSIVE", nullptr, nullptr, nullptr));
    OK(sqlite3_exec(db, sql, take_number, &number, nullptr));
    OK(sqlite3_close(db));
    return number;
}

static int put(void *archive, const uint8_t *bytes, size_t size)
{
    append_bytes(archive, bytes, size);
    return GOSSIP_OK;
}

static int get(void *context, void *buffer, size_t size)
{
    struct reader *reader = context;

    size = least(size, reader->size - reader->offset);
    memcpy(buffer, read_bytes(reader, size), size);
    return (int)size;
}

/* Frees the archive. */
static void import(struct site *site, struct writer archive)
{
    struct gossip_imported imported;
    struct gossip_archive told;

    OK(gossip_import(site->gossip, get, &(struct reader){archive.data, archive.size, 0, false},
                     &told, &imported));
    assert_int_equal(imported.waiting + imported.refused, 0);
    free(archive.data);
}

/* A pruned store of former authors, with a checkpoint above the floor. */
static struct site make_site(size_t authors, size_t pack_least)
{
    struct gossip_retention retention = {
        .size = sizeof(retention), .keep_events = UNPRUNED, .prunes_unread = true};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    struct writer archive = {};
    struct site site = {};
    uint64_t ticket;

    former_write(cluster, authors, put, &archive);
    OK(open_site(&site, pack_least));
    import(&site, archive);
    for (size_t i = 0; i < OWN; i++)
        OK(gossip_publish(site.gossip, "x", 1, &ticket));
    OK(gossip_run(site.gossip));
    do
        OK(gossip_prune(site.gossip, &retention, &pruned));
    while (pruned.kept == GOSSIP_KEPT_FOR_NOW);
    assert_int_equal(gossip_node_own(site.gossip->node)->floor, OWN - UNPRUNED);
    return site;
}

static void print_fault(void *, const char *line)
{
    print_error("%s\n", line);
}

/* Verifies a store. Returns a hash of its anchors, its kept values, and the last context of each
 * author in the order of mention. Local numbers play no part, nor does the epoch of a recovery. */
static uint64_t examine(const struct site *site)
{
    struct gossip_node *node = site->gossip->node;
    const struct authors *authors = &node->authors;
    struct kept_event kept = {};
    struct trace trace = {};
    uint64_t events;

    OK(gossip_verify(site->gossip, print_fault, nullptr, &events));
    for (size_t i = 0; i < authors->count; i++) {
        const struct author *author = authors->items[authors->by_id[i]];
        const struct gossip_vclock *context;
        struct page_author shown;

        if (author->base == nullptr)
            continue;
        OK(floor_read_author(node, author->stored.id, &kept.bytes, &shown));
        trace_bytes(&trace, shown.item.bytes, shown.item.size);
        trace_bytes(&trace, author->stored.head_hash, GOSSIP_HASH_SIZE);
        OK(context_of(&node->contexts, authors->by_id[i], author->stored.have, &context));
        assert_int_equal(context->count, author->stored.mentions);
        for (size_t j = 0; j < context->count; j++)
            trace_number(&trace, gossip_vclock_get(context, mentions_get(authors, author, j)));
    }
    while (kept_next(kept_of(node), nullptr, &kept) > 0)
        trace_bytes(&trace, kept.bytes.data, kept.bytes.size);
    kept_event_clear(&kept);
    return trace.hash;
}

static int open_and_repack(struct site *site, size_t pack_least)
{
    int error = open_site(site, pack_least);

    while (error >= 0 && site->gossip->node->floor.repack != nullptr)
        error = repack_work(site->gossip->node);
    return error;
}

static int salvage(void *disk, gossip_record_visit *visit, void *context)
{
    return virtual_disk_salvage(disk, "node.db", visit, context, &(struct gossip_salvaged){});
}

static struct site recover(const struct site *old, struct writer *waiting, uint64_t *ret_lost)
{
    struct gossip_floor_recovery floor = {.size = sizeof(floor)};
    struct site site = {};

    OK(open_site(&site, 0));
    OK(gossip_recover_floor(site.gossip, salvage, old->disk, waiting == nullptr ? nullptr : put,
                            waiting, &(struct gossip_recovered){}, &floor));
    *ret_lost = floor.lost;
    return site;
}

static struct writer export(const struct site *site)
{
    struct gossip_export *stream;
    struct writer archive = {};
    const uint8_t *bytes;
    size_t size;

    OK(gossip_export_open(site->gossip, -1, &stream));
    while (gossip_export_next(stream, &bytes, &size) > 0)
        append_bytes(&archive, bytes, size);
    gossip_export_close(stream);
    OK(gossip_archive_check(get, &(struct reader){archive.data, archive.size, 0, false},
                            &(struct gossip_archive){}));
    return archive;
}

/* No list of PACK_LEAST authors is plain. */
static void require_packed(struct site *site, uint64_t hash)
{
    assert_in_range(run_sql(site, "SELECT max(position) FROM mentions"), 1, PACK_LEAST + 20);
    assert_in_range(run_sql(site, "SELECT max(length(value)) FROM entries WHERE space = 4"), 1,
                    2 * PACK_LEAST + 70);
    assert_in_range(run_sql(site, "SELECT max(length(value)) FROM entries WHERE space IN (5, 7)"),
                    1, PACK_LEAST * PAGE_MENTION_SIZE + 1200);
    assert_in_range(run_sql(site, "SELECT max(length(value)) FROM entries WHERE space IN (8, 9)"),
                    1, PACK_LEAST * 17 + 300);
    OK(open_site(site, 0));
    assert_null(site->gossip->node->floor.repack);
    assert_int_equal(examine(site), hash);
}

static void test_upgrade_floor_and_recovery(void **)
{
    struct site old = make_site(400, NEVER);
    uint64_t hash = examine(&old);
    struct site other = {};
    uint64_t lost;

    assert_int_equal(run_sql(&old, "SELECT max(position) FROM mentions"), 400);
    OK(open_and_repack(&old, 0));
    assert_int_equal(examine(&old), hash);
    require_packed(&old, hash);

    OK(open_site(&other, 0));
    import(&other, export(&old));
    require_packed(&other, hash);
    assert_in_range(run_sql(&other, "SELECT length(context) FROM contexts"), 1, 40);
    destroy_site(&other);

    close_site(&old);
    other = recover(&old, nullptr, &lost);
    require_packed(&other, hash);
    destroy_site(&other);
    destroy_site(&old);
}

static void test_crash_at_every_write_of_an_upgrade(void **)
{
    struct site site = make_site(7, NEVER);
    uint64_t hash = examine(&site);
    struct virtual_disk_image *image;
    bool has_crashed = true;
    uint64_t turn = 0;

    run_sql(&site, "PRAGMA user_version = 5");
    image = virtual_disk_copy(site.disk, false);
    for (; has_crashed; turn++) {
        assert_true(virtual_disk_restore(site.disk, image));
        virtual_disk_crash_at(site.disk, 1 + turn / VIRTUAL_DAMAGES);
        assert_true(open_and_repack(&site, 2) >= 0 || virtual_disk_is_crashed(site.disk));
        close_site(&site);
        has_crashed = virtual_disk_is_crashed(site.disk);
        virtual_disk_crash(site.disk);
        virtual_disk_restart(site.disk, (enum virtual_damage)(turn % VIRTUAL_DAMAGES));
        virtual_disk_crash_at(site.disk, 0);
        OK(open_and_repack(&site, 2));
        assert_int_equal(examine(&site), hash);
        assert_int_equal(run_sql(&site, "SELECT count(*) FROM entries WHERE space IN (5, 7, 8) AND "
                                        "substr(value, 1, 3) = x'800000'"),
                         2 * 8 + 2);
    }
    assert_true(turn > 40 * VIRTUAL_DAMAGES);
    virtual_disk_image_destroy(image);
    destroy_site(&site);
}

static void test_upgrade_on_a_full_disk(void **)
{
    struct site site = make_site(7, NEVER);
    uint64_t hash = examine(&site);

    close_site(&site);
    OK(open_site(&site, 2));
    virtual_disk_set_room(site.disk, virtual_disk_used(site.disk));
    OK(repack_work(site.gossip->node));
    assert_null(site.gossip->node->floor.repack);
    virtual_disk_set_room(site.disk, UINT64_MAX);
    /* The reference of the refused commit must come with the next one. */
    OK(repack_start(site.gossip->node));
    OK(repack_work(site.gossip->node));
    close_site(&site);
    OK(open_site(&site, 2));
    assert_int_equal(examine(&site), hash);
    destroy_site(&site);
}

/* A set that has only the last author of a block has the word that also ends mentions. */
static void test_set_with_the_end_word(void **)
{
    struct site site = make_site(31, 1);
    struct gossip_record record = {.kind = GOSSIP_RECORD_MENTION};
    struct words words = {};

    OK(mentions_pack(&site.gossip->node->authors, &(struct words){(uint32_t[]){31}, 1, 1}, 1,
                     &words));
    assert_int_equal(words.items[2], MENTIONS_SET);
    for (size_t i = 0; i < words.count; i++) {
        record.as.mention = (struct gossip_mention_record){
            .author = 1, .index = i + 1, .mentioned = words.items[i]};
        OK(site.store->ops->save(site.store, &record, 1));
    }
    assert_int_equal(run_sql(&site, "SELECT count(*) FROM mentions WHERE author = 1"), words.count);
    free(words.items);
    destroy_site(&site);
}

#define SPOIL " SET value = CAST(substr(value, 1, 30) || 'spoilt' || substr(value, 37) AS BLOB) "
#define META  "WHERE name LIKE 'reference %';"
#define TWIN  "WHERE space = 20;"

static void test_upgrade_of_a_damaged_store(void **)
{
    struct site site = make_site(7, NEVER);

    run_sql(&site, "UPDATE entries" SPOIL "WHERE space = 8");
    OK(open_and_repack(&site, 2));
    destroy_site(&site);
}

static void test_damaged_references(void **)
{
    static const char *const damages[] = {
        "UPDATE meta" SPOIL META, "UPDATE entries" SPOIL TWIN, ("DELETE FROM meta " META),
        "DELETE FROM authors; DELETE FROM meta",
        "UPDATE mentions SET mentioned = mentioned / 2 WHERE position = 3 AND author = 9"};
    struct site site = make_site(40, 2);
    uint64_t hash = examine(&site);
    struct writer peer = export(&site);
    struct virtual_disk_image *image;
    struct site mended;
    uint64_t lost;

    close_site(&site);
    image = virtual_disk_copy(site.disk, false);
    for (size_t i = 0; i < sizeof(damages) / sizeof(*damages); i++) {
        run_sql(&site, damages[i]);
        assert_int_equal(open_site(&site, 2), GOSSIP_ERR_DAMAGED);
        close_site(&site);
        mended = recover(&site, nullptr, &lost);
        assert_int_equal(lost, 0);
        assert_int_equal(examine(&mended), hash);
        destroy_site(&mended);
        assert_true(virtual_disk_restore(site.disk, image));
    }

    /* Without both, the loss is told, and a peer has it all. */
    run_sql(&site, "UPDATE meta" SPOIL META "UPDATE entries" SPOIL TWIN);
    mended = recover(&site, nullptr, &lost);
    assert_int_equal(lost, 5);
    import(&mended, peer);
    assert_int_equal(examine(&mended), hash);
    destroy_site(&mended);
    virtual_disk_image_destroy(image);
    destroy_site(&site);
}

static void add_authors(struct authors *authors, struct gossip_vclock *have, size_t count)
{
    while (authors->count < count) {
        struct gossip_author_record record = {.number = (uint32_t)authors->count};

        put_fixed(record.id, (record.number + 1) * UINT64_C(0x9e3779b97f4a7c15), 8);
        OK(authors_add(authors, &record));
        OK(gossip_vclock_set(have, record.number, 5));
    }
}

/* Stores have these bytes for ever. */
static void test_golden_bytes(void **)
{
    struct authors authors = {};
    struct gossip_vclock clock = {};
    struct references *references = references_create(&authors, &clock, PACK_LEAST);
    struct writer bytes = {};
    struct words words = {};

    add_authors(&authors, &clock, 3);
    OK(references_update(references, nullptr));
    assert_int_equal(references->items[0].size, 8 + 3 + 3 * 18);
    assert_memory_equal(references->items[0].data + 8, "\0\0\0\0\5\x9e\x37", 7);
    OK(gossip_vclock_set(&clock, 1, 0));
    OK(gossip_vclock_set(&clock, 2, 9));
    OK(references_pack_context(references, &clock, &bytes));
    assert_int_equal(bytes.size, 12);
    assert_memory_equal(bytes.data, "\x80\0\2\0\x75\x9e\xfa\xf8\1\5\1\x09", 12);
    OK(mentions_pack(&authors, &(struct words){authors.by_id, 3, 3}, 2, &words));
    assert_int_equal(words.count, 4);
    assert_memory_equal(words.items,
                        ((uint32_t[]){0x80000001, 1, 7, 0x80000000 + 31 * 31 + 31 + 7}), 16);
    free(words.items);
    free(bytes.data);
    references_destroy(references);
    gossip_vclock_clear(&clock);
    authors_clear(&authors);
}

/* Any list comes back, however the references go on. Changed bytes are read safely. */
static void test_random_lists(void **)
{
    constexpr int ROUNDS = 60;
    struct gossip_vclock clocks[ROUNDS] = {};
    struct writer packed[ROUNDS] = {};
    struct gossip_vclock have = {};
    struct authors authors = {};
    struct references *references = references_create(&authors, &have, 2);
    struct splitmix lots = {1};

    for (size_t i = 0; i < ROUNDS; i++) {
        struct words named = {};
        struct words words = {};

        add_authors(&authors, &have, 70 + 9 * i + (i > 50) * 4500);
        for (size_t j = 0; j < authors.count; j++) {
            uint32_t other = authors.by_id[(j + i) % authors.count];

            if (splitmix_below(&lots, 4) == 0)
                OK(gossip_vclock_increment(&have, other, nullptr));
            if (splitmix_below(&lots, 8) > i % 8 || other / 70 == i % 5 + 1)
                continue;
            OK(words_add(&named, other));
            OK(gossip_vclock_set(&clocks[i], other,
                                 gossip_vclock_get(&have, other) - (j % 9 == 0)));
        }
        OK(references_pack_context(references, &clocks[i], &packed[i]));
        OK(mentions_pack(&authors, &named, 8, &words));
        for (size_t j = 0; j < words.count; j++)
            OK(mentions_add(authors.items[i], words.items[j], authors.count));
        assert_int_equal(authors.items[i]->stored.mentions, named.count);
        for (size_t j = 0; j < named.count; j += 1 + j / 100)
            assert_int_equal(mentions_find(&authors, authors.items[i], named.items[j]), j + 1);
        for (uint32_t j = 0; j < authors.count; j++)
            assert_int_equal(mentions_have(authors.items[i], j),
                             gossip_vclock_get(&clocks[i], j) > 0);
        free(named.items);
        free(words.items);
        assert_true(references->change_count <= 9 * authors.count);
    }
    for (size_t i = 0; i < ROUNDS; i++) {
        OK(references_unpack_context(references, packed[i].data, packed[i].size, &have));
        assert_int_equal(gossip_vclock_compare(&have, &clocks[i]), GOSSIP_EQUAL);
        for (size_t j = 0; j < 8 * least(packed[i].size, 40); j++) {
            packed[i].data[j / 8] ^= 1 << j % 8;
            if (references_unpack_context(references, packed[i].data, packed[i].size, &have) >= 0)
                assert_true(have.count == 0 || have.authors[have.count - 1] < authors.count);
            packed[i].data[j / 8] ^= 1 << j % 8;
        }
        gossip_vclock_clear(&clocks[i]);
        free(packed[i].data);
    }
    references_destroy(references);
    gossip_vclock_clear(&have);
    authors_clear(&authors);
}

/* Nodes send the same bytes at the same times, so they have the same events. The checker holds
 * their values and relations to those events in both runs. */
static void test_same_campaigns(void **)
{
    const char *seeds = getenv("GOSSIP_TEST_SEEDS");
    uint64_t sets = 0;

    for (uint64_t seed = 1; seed <= (seeds == nullptr ? 200 : strtoull(seeds, nullptr, 10));
         seed++) {
        struct campaign_result results[2];
        struct plan plan;

        plan_draw(&plan, seed,
                  &(struct plan_faults){
                      .restores = true, .evicts = true, .values = true, .retention = true});
        for (size_t i = 0; i < plan.action_count; i++) {
            struct action *action = &plan.actions[i];

            action->is_dropped =
                action->kind >= ACTION_CRASH_AT && action->kind <= ACTION_SLOW_DISK;
            action->damage = VIRTUAL_DAMAGE_NONE;
            /* A full batch is a size limit too: it ends at another event if contexts are packed. */
            if (action->kind == ACTION_PUBLISH && action->number > 0)
                action->size = least(action->size, GOSSIP_BATCH_BYTES / 2 / action->number);
        }
        for (size_t i = 0; i < 2; i++) {
            campaign_run(&plan, nullptr, nullptr, &results[i]);
            if (results[i].violation.invariant != INVARIANT_NONE)
                fail_msg("seed %" PRIu64 ": %s", seed, results[i].violation.witness);
            plan.options.pack_least = NEVER;
        }
        if (results[0].coverage.world.sent_hash != results[1].coverage.world.sent_hash)
            fail_msg("seed %" PRIu64 " differs", seed);
        sets += results[0].coverage.world.packed_sets;
        assert_int_equal(results[1].coverage.world.packed_sets, 0);
        plan_clear(&plan);
    }
    assert_true(sets > 0);
}

static void assert_not_stuck_on_thin_link(struct world *world)
{
    struct virtual_link link = {.latency_ms = 10, .bandwidth = 4000, .queue_size = 4000};
    struct gossip_health health = {.size = sizeof(health)};
    struct gossip *joiner = world_gossip(world, 1);

    virtual_network_set_default(world_network(world), &link);
    for (unsigned second = 0; second < 50; second++, world_run(world, 1000)) {
        OK(gossip_health(joiner, gossip_peer_count(joiner), &health));
        assert_int_not_equal(health.progress, GOSSIP_PROGRESS_STUCK);
    }
    link.bandwidth = 0;
    virtual_network_set_default(world_network(world), &link);
}

/* Over a thin link, the records and the floor's authors each take over half a minute. */
static void test_slow_join_is_not_stuck(void **)
{
    struct world *world = world_create(&(struct world_options){.nodes = 2,
                                                               .store = WORLD_SQLITE,
                                                               .crypto = WORLD_SODIUM,
                                                               .unchecked = true,
                                                               .stopped = true});
    struct gossip_retention retention = {.size = sizeof(retention), .prunes_unread = true};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    struct writer archive = {};
    struct site site = {.disk = world_disk(world, 0), .identity = world_identity(world, 0)};
    struct gossip *joiner;

    world_start(world, 0);
    world_stop(world, 0);
    OK(open_site(&site, PACK_LEAST));
    former_write(world_cluster(world), 600, put, &archive);
    import(&site, archive);
    do
        OK(gossip_prune(site.gossip, &retention, &pruned));
    while (pruned.kept == GOSSIP_KEPT_FOR_NOW);
    close_site(&site);
    world_start(world, 0);
    world_start(world, 1);
    joiner = world_gossip(world, 1);
    assert_not_stuck_on_thin_link(world);
    assert_true(joiner->node->records.count < 1200);
    for (; joiner->node->records.count < 1200; world_run(world, 10))
        assert_true(world_now(world) < 400000);
    assert_not_stuck_on_thin_link(world);
    assert_int_equal(joiner->node->floor.marks.taken, 0);
    world_run(world, 120000);
    assert_int_equal(joiner->node->floor.marks.taken, 1);
    world_destroy(world);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_golden_bytes),
        cmocka_unit_test(test_random_lists),
        DEAR(test_upgrade_floor_and_recovery, nullptr, nullptr),
        DEAR(test_crash_at_every_write_of_an_upgrade, nullptr, nullptr),
        cmocka_unit_test(test_upgrade_on_a_full_disk),
        cmocka_unit_test(test_set_with_the_end_word),
        cmocka_unit_test(test_upgrade_of_a_damaged_store),
        cmocka_unit_test(test_damaged_references),
        DEAR(test_slow_join_is_not_stuck, nullptr, nullptr),
        cmocka_unit_test(test_same_campaigns),
    };
    int failed;

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    OK(gossip_cluster_create(gossip_system_time(), &cluster));
    OK(gossip_identity_create(cluster, "n1", 0, gossip_system_time(), &identity));
    failed = cmocka_run_group_tests(tests, nullptr, nullptr);
    gossip_identity_destroy(identity);
    gossip_cluster_destroy(cluster);
    return failed;
}
