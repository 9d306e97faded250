/*
 * The library's guards against the loss of events and values, one condition at a time: expiry, the
 * limit of a store, exports before a floor, readers and views.
 */
#include "tests/support/by_hand.h"

#include "gossip/format/archive.h"
#include "gossip/format/token.h"
#include "gossip/values/siblings.h"
#include "gossip/view.h"

enum { MIB = 1 << 20, TTL_MS = 5000, TURN_MS = 2000, PATIENCE_MS = 128000, NEVER_MS = 200000 };

/* ---- Values that expire. ---- */

/* For how long a paused node waits until it asks for a delete, up to NEVER_MS. */
static uint64_t wait_for_delete(struct world *world, struct gossip *gossip, uint64_t *renewed_ms)
{
    uint64_t ms = 0;

    for (; gossip->ttl.asked == 0 && ms < NEVER_MS; ms += 25) {
        pass(world, gossip, 25);
        if (renewed_ms != NULL)
            *renewed_ms = gossip->node->now_ms - (TURN_MS - 1);
        assert_int_equal(ttl_work(gossip), GOSSIP_OK);
    }
    return ms;
}

/* Three nodes by their keys, the least first. That one writes a value that expires. */
static void begin_expiring(struct story *story, struct gossip *ret_nodes[3])
{
    struct world *world = begin(story, 3);
    unsigned writer = 0;

    for (unsigned i = 0; i < 3; i++) {
        unsigned place = 0;

        for (unsigned j = 0; j < 3; j++)
            place += memcmp(key_of(world, j), key_of(world, i), GOSSIP_KEY_SIZE) < 0;
        ret_nodes[place] = world_gossip(world, i);
        writer = place == 0 ? i : writer;
    }
    put(world_gossip(world, writer), "a", TTL_MS);
    world_run(world, 200);
    pause_all(world);
}

static void require_delete_after(struct story *story, struct gossip *gossip, uint64_t ms)
{
    assert_in_range(wait_for_delete(story->world, gossip, NULL), ms - 200, ms + 100);
    story_end(story);
}

static void nodes_delete_in_turn(struct story *story)
{
    struct gossip *nodes[3];

    for (unsigned i = 0; i < 3; i++) {
        begin_expiring(story, nodes);
        require_delete_after(story, nodes[i], TTL_MS + i * TURN_MS);
    }
    begin_expiring(story, nodes);
    peer_with(nodes[2], nodes[1]->node->identity->key)->state = GOSSIP_PEER_SILENT;
    require_delete_after(story, nodes[2], TTL_MS + TURN_MS);
}
GUARD(nodes_delete_in_turn, WORLD_MEMORY)

/* A renewal of the value, or another node's delete, may be among the events that are coming. */
static void node_that_catches_up_waits(struct story *story)
{
    struct gossip *nodes[3];
    struct authors *authors;

    for (size_t i = 0; i < 2; i++) {
        begin_expiring(story, nodes);
        nodes[1]->node->peers.items[i]->pull.open = true;
        assert_in_range(wait_for_delete(story->world, nodes[1], NULL), PATIENCE_MS, NEVER_MS - 1);
        story_end(story);
    }
    begin_expiring(story, nodes);
    authors = &nodes[1]->node->authors;
    assert_in_range(wait_for_delete(story->world, nodes[1],
                                    &authors->items[nodes[1]->node->have.authors[0]]->expired_ms),
                    PATIENCE_MS, NEVER_MS - 1);
    story_end(story);

    begin_expiring(story, nodes);
    nodes[0]->node->peers.items[0]->pull.open = true; /* The writer does not wait. */
    require_delete_after(story, nodes[0], TTL_MS);
}
GUARD(node_that_catches_up_waits, WORLD_MEMORY)

static void who_deletes_nothing(struct story *story)
{
    for (unsigned i = 0; i < 5; i++) {
        struct world *world = begin(story, 1);
        struct gossip *gossip = pause_all(world);

        put(gossip, "a", TTL_MS);
        gossip->node->has_left = i == 0;
        gossip->node->standing.end = i == 1 ? &some_end : NULL;
        gossip->is_uncounted = i == 2;
        gossip->node->space.is_read_only = i == 3;
        if (i == 4)
            gossip->options.transport = NULL;
        assert_int_equal(wait_for_delete(world, gossip, NULL), NEVER_MS);
        story_end(story);
    }
}
GUARD(who_deletes_nothing, WORLD_MEMORY)

/* The later put has the same author, or the same seq. */
static void replaced_value_gets_no_delete(struct story *story)
{
    for (unsigned writer = 0; writer < 2; writer++) {
        struct world *world = begin(story, 2);
        struct gossip *gossip = pause_all(world);

        put(gossip, "a", STORY_MINUTE_MS);
        settle(world);
        put(world_gossip(world, writer), "a", 0);
        settle(world);
        assert_int_equal(wait_for_delete(world, gossip, NULL), NEVER_MS);
        authors_set_cut(&gossip->node->authors, author_of(world, writer),
                        2 - writer); /* That brings the value back. */
        assert_in_range(wait_for_delete(world, gossip, NULL), STORY_MINUTE_MS, NEVER_MS - 1);
        story_end(story);
    }
}
GUARD(replaced_value_gets_no_delete, WORLD_MEMORY)

static size_t count_values(struct gossip *gossip)
{
    const struct gossip_query all = {sizeof(all), "", GOSSIP_MATCH_PREFIX};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values;
    size_t count = 0;

    assert_int_equal(gossip_values_open(gossip, &all, &values), GOSSIP_OK);
    while (gossip_values_next(values, &value) == 1)
        count++;
    gossip_values_close(values);
    return count;
}

/* A search meets values without a ttl, among the events and in the floor. */
static void search_finds_all_that_expires_and_no_more(struct story *story)
{
    enum { LASTING = 300 }; /* More than a search looks at in one turn. */

    for (unsigned prunes = 0; prunes < 2; prunes++) {
        struct world *world = begin(story, 1);
        struct gossip *gossip = pause_all(world);
        struct gossip_transport *transport = gossip->options.transport;

        gossip->options.transport = NULL; /* So it notes no value. */
        for (unsigned i = 0; i <= LASTING; i++) {
            char key[8];

            snprintf(key, sizeof(key), "%03u", i);
            put(gossip, key, i == LASTING ? TTL_MS : 0);
        }
        if (prunes)
            assert_int_equal(prune_with(gossip, keep_none), LASTING + 1);
        gossip->options.transport = transport;
        resume_all(world);
        world_run(world, 2 * TTL_MS);
        assert_int_equal(count_values(gossip), LASTING);
        assert_int_equal(gossip_last_delivery(gossip), LASTING + 2);
        story_end(story);
    }
}
GUARD(search_finds_all_that_expires_and_no_more, WORLD_MEMORY)

static void expiry_outlives_a_kill_before_its_delete(struct story *story)
{
    struct world *world = begin(story, 1);
    struct gossip *gossip = pause_all(world);

    put(gossip, "a", 3 * STORY_MINUTE_MS);
    assert_in_range(wait_for_delete(world, gossip, NULL), 3 * STORY_MINUTE_MS, NEVER_MS - 1);
    pass(world, gossip, 2 * STORY_MINUTE_MS);
    assert_int_equal(ttl_work(gossip), GOSSIP_OK);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_start(world, 0);
    assert_int_equal(count_values(world_gossip(world, 0)), 1);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_int_equal(count_values(world_gossip(world, 0)), 0);
    story_end(story);
}
GUARD(expiry_outlives_a_kill_before_its_delete, WORLD_MEMORY)

static int refuse_entries(struct gossip_table *table, const struct gossip_entry *entries,
                          size_t count)
{
    (void)table;
    (void)entries;
    (void)count;
    return GOSSIP_ERR_FULL;
}

static void entry_without_room_is_saved_later(struct story *story)
{
    struct world *world = begin(story, 1);
    struct gossip *gossip = pause_all(world);
    const struct gossip_table_ops *ops = gossip->options.table->ops;
    struct gossip_table_ops full = *ops;

    full.save = refuse_entries;
    gossip->options.table->ops = &full;
    put(gossip, "a", TTL_MS);
    assert_int_equal(wait_for_delete(world, gossip, NULL), NEVER_MS);
    gossip->options.table->ops = ops;
    assert_in_range(wait_for_delete(world, gossip, NULL), 0, 11 * STORY_SECOND_MS);
    story_end(story);
}
GUARD(entry_without_room_is_saved_later, WORLD_MEMORY)

static void damaged_entry_deletes_nothing(struct story *story)
{
    static const uint8_t key[TTL_KEY_SIZE + 1] = {[7] = 1, [19] = 1};
    static const uint8_t value[26] = {[24] = 'a'};
    static const struct gossip_entry entries[] = {
        {SPACE_TTL, key, TTL_KEY_SIZE + 1, value, 25},
        {SPACE_TTL, key, TTL_KEY_SIZE, value, 23},
        {SPACE_TTL, key, TTL_KEY_SIZE, value, 26},
        {SPACE_TTL, key, 1, value, 24},
    };

    for (size_t i = 0; i < COUNT_OF(entries); i++) {
        struct gossip *gossip = pause_all(begin(story, 1));
        struct gossip_table *table = gossip->options.table;

        put(gossip, "a", TTL_MS);
        assert_int_equal(table->ops->save(table, &entries[i], 1), GOSSIP_OK);
        if (entries[i].key_size > 1)
            assert_int_equal(
                table->ops->save(table, &(struct gossip_entry){SPACE_TTL, key, 1, value, 25}, 1),
                GOSSIP_OK);
        ttl_clear(&gossip->ttl);
        gossip->ttl.is_loaded = false;
        assert_int_equal(ttl_work(gossip), GOSSIP_OK);
        assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_TTL_DAMAGED), 1);
        story_end(story);
    }
}
GUARD(damaged_entry_deletes_nothing, WORLD_MEMORY)

static void wrong_publications_are_refused(struct story *story)
{
    static const struct gossip_publication rows[] = {
        {.ttl_ms = 1},
        {.key = "a", .deletes = true, .ttl_ms = 1},
        {.key = "a", .ttl_ms = GOSSIP_TTL_MAX_MS + 1},
        {.received_by = 1, .timeout_ms = 24 * STORY_HOUR_MS + 1},
    };
    struct gossip *gossip = pause_all(begin(story, 1));

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct gossip_publication row = rows[i];
        uint64_t ticket;

        row.size = sizeof(row);
        assert_int_equal(gossip_publish_with(gossip, &row, &ticket), GOSSIP_ERR_INVALID);
    }
    story_end(story);
}
GUARD(wrong_publications_are_refused, WORLD_MEMORY)

/* ---- The limit. ---- */

enum {
    LIMIT = 16 * MIB,
    STEP = LIMIT / 16,
    USABLE = 12 * MIB,
    PRUNES_AT = USABLE - 2 * STEP,
    FULL_AT = USABLE - STEP - STEP / 8,
};

/* What the store and the saver say of their room. */
static struct gossip_usage usage;
static uint64_t others;
static uint64_t store_limit;
static struct gossip_table_ops mocked_ops;

static int measure_store(struct gossip_table *table, struct gossip_usage *ret_usage)
{
    (void)table;
    *ret_usage = usage;
    return GOSSIP_OK;
}

static void limit_store(struct gossip_table *table, uint64_t bytes)
{
    (void)table;
    store_limit = bytes;
}

static struct mock_saver {
    struct gossip_saver base;
    int write_error;
    int finish_error;
    unsigned finished;
    unsigned discarded;
} saver;

static int write_export(struct gossip_saver *base, const uint8_t *bytes, size_t size)
{
    (void)base;
    (void)bytes;
    (void)size;
    return saver.write_error;
}

static int finish_export(struct gossip_saver *base, const char **ret_name)
{
    (void)base;
    *ret_name = "export";
    saver.finished += saver.finish_error == GOSSIP_OK;
    return saver.finish_error;
}

static void discard_export(struct gossip_saver *base)
{
    (void)base;
    saver.discarded++;
}

static int measure_exports(struct gossip_saver *base, uint64_t *ret_bytes)
{
    (void)base;
    *ret_bytes = others;
    return GOSSIP_OK;
}

static void mock_saver(struct gossip *gossip)
{
    static const struct gossip_saver_ops ops = {sizeof(ops), write_export, finish_export,
                                                discard_export, measure_exports};

    saver = (struct mock_saver){.base.ops = &ops};
    others = 0;
    gossip->options.saver = &saver.base;
}

/* The first of two nodes has two values that the other has too. */
static struct gossip *begin_limited(struct story *story)
{

    struct world *world = begin_with(story, 2, (struct world_options){.store_max = LIMIT});
    struct gossip *gossip = pause_all(world);

    put(gossip, "a", 0);
    put(gossip, "b", 0);
    settle(world);
    mocked_ops = *gossip->node->floor.table->ops;
    mocked_ops.measure = measure_store;
    mocked_ops.limit = limit_store;
    gossip->node->floor.table->ops = &mocked_ops;
    usage = (struct gossip_usage){.usable = USABLE};
    mock_saver(gossip);
    return gossip;
}

/* Returns how many events the limit has pruned so far. */
static uint64_t use(struct gossip *gossip, uint64_t used)
{
    usage.used = used;
    gossip->room.is_due = true;
    assert_int_equal(room_work(gossip), GOSSIP_OK);
    return gossip->room.pruned;
}

static void limit_prunes_only_when_it_must(struct story *story)
{
    struct gossip *gossip = begin_limited(story);

    use(gossip, PRUNES_AT / 5 * 4);
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_LIMIT_NEAR), 0);
    assert_int_equal(use(gossip, PRUNES_AT), 0);
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_LIMIT_NEAR), 1);
    gossip->is_uncounted = true;
    assert_int_equal(use(gossip, PRUNES_AT + 1), 0);
    gossip->is_uncounted = false;
    assert_int_equal(use(gossip, PRUNES_AT + 1), 2);
    assert_int_equal(gossip_limit_pruned_until(gossip), 2);
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_LIMIT_PRUNES), 1);
    assert_int_equal(count_values(gossip), 2);

    put(gossip, "only here", 0);
    assert_int_equal(use(gossip, FULL_AT), 2);
    assert_int_equal(gossip->room.kept, GOSSIP_KEPT_ONLY_COPY);
    put(gossip, "c", 0);
    assert_int_equal(use(gossip, FULL_AT + 1), 2);
    assert_false(story_stats(story->world, 0).read_only); /* A receipt may come. */
    pass(story->world, gossip, 5 * STORY_SECOND_MS);
    assert_int_equal(use(gossip, FULL_AT + 1), 2);
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_LIMIT_REACHED), 1);
    assert_true(story_stats(story->world, 0).read_only);
    assert_int_equal(write_with(gossip, (struct gossip_publication){.key = "d"}), GOSSIP_ERR_FULL);
    assert_int_equal(write_with(gossip, (struct gossip_publication){.key = "c", .deletes = true}),
                     GOSSIP_OK);
    use(gossip, FULL_AT - STEP / 8 + 1);
    assert_true(gossip->room.is_full);
    use(gossip, FULL_AT - STEP / 8);
    put(gossip, "d", 0);
    story_end(story);
}
GUARD(limit_prunes_only_when_it_must, WORLD_SQLITE)

static void limit_waits_a_moment(struct story *story)
{
    for (unsigned i = 0; i < 3; i++) {
        struct gossip *gossip = begin_limited(story);
        struct gossip_export *archive = NULL;
        uint64_t ticket;

        if (i == 0) {
            assert_int_equal(gossip_export_open(gossip, GOSSIP_ALL_AUTHORS, &archive), GOSSIP_OK);
            gossip->exports_end_ms = UINT64_MAX; /* It is read all the time. */
        } else if (i == 1) {
            gossip->node->floor.still_ms = UINT64_MAX; /* A peer takes the floor. */
        } else {
            assert_int_equal(gossip_publish_once(gossip, "o", 1, "x", 1, &ticket), GOSSIP_OK);
        }
        /* The time begins only when writes wait. A request does not wait for itself. */
        pass(story->world, gossip, 2 * STORY_MINUTE_MS);
        assert_int_equal(use(gossip, FULL_AT), 0);
        assert_int_equal(use(gossip, FULL_AT + 1), 0);
        pass(story->world, gossip, 2 * STORY_SECOND_MS - 1);
        assert_int_equal(use(gossip, FULL_AT + 1), i < 2 ? 0 : 2);
        pass(story->world, gossip, 1);
        assert_int_equal(use(gossip, FULL_AT + 1), 2);
        gossip_export_close(archive);
        story_end(story);
    }
}
GUARD(limit_waits_a_moment, WORLD_SQLITE)

static void repeated_request_waits_for_no_room(struct story *story)
{
    const struct gossip_publication once = {.once = "x", .once_size = 1};
    struct gossip *gossip = begin_limited(story);
    struct gossip_result result;
    uint64_t ticket;

    assert_int_equal(write_with(gossip, once), GOSSIP_OK);
    settle(story->world);
    assert_int_equal(gossip_publish_once(gossip, "", 0, "x", 1, &ticket), GOSSIP_OK);
    use(gossip, FULL_AT + 1);
    assert_int_equal(use(gossip, FULL_AT + 1), 0);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(gossip_result_pop(gossip, &result), 1);
    assert_true(result.repeated);
    story_end(story);
}
GUARD(repeated_request_waits_for_no_room, WORLD_SQLITE)

static int scan_damaged(struct gossip_table *table, uint32_t space, const uint8_t *from,
                        size_t from_size, gossip_entry_visit *visit, void *context)
{
    (void)table, (void)space, (void)from, (void)from_size, (void)visit, (void)context;
    return GOSSIP_ERR_DAMAGED;
}

static void damaged_value_does_not_stop_the_limit(struct story *story)
{
    struct gossip *gossip = begin_limited(story);
    struct gossip_table_ops sound = mocked_ops;

    assert_int_equal(prune_with(gossip, keep_none), 2);
    use(gossip, 0);
    mocked_ops.scan = scan_damaged;
    use(gossip, USABLE / 2);
    mocked_ops = sound;
    story_end(story);
}
GUARD(damaged_value_does_not_stop_the_limit, WORLD_SQLITE)

static void other_files_count_against_the_limit(struct story *story)
{
    struct gossip *gossip = begin_limited(story);

    others = MIB;
    usage.used = (USABLE - STEP) / 2;
    assert_int_equal(room_has_export(gossip), 1);
    assert_int_equal(store_limit, LIMIT - MIB);
    usage.free = 1;
    assert_int_equal(room_has_export(gossip), 0);
    usage.free = 0;
    others = LIMIT / 2 - usage.used;
    assert_int_equal(room_has_export(gossip), 1);
    others++;
    assert_int_equal(room_has_export(gossip), 0);
    others = 2 * (uint64_t)LIMIT;
    pass(story->world, gossip, STORY_SECOND_MS);
    assert_int_equal(room_work(gossip), GOSSIP_OK);
    assert_int_equal(store_limit, 1); /* 0 would be no limit. */
    story_end(story);
}
GUARD(other_files_count_against_the_limit, WORLD_SQLITE)

/* After a save without room the limit prunes more, but only if the limit was the reason. */
static void full_disk_is_no_reason_to_prune(struct story *story)
{
    struct gossip *gossip = begin_limited(story);

    room_note_full(gossip, false);
    assert_int_equal(use(gossip, PRUNES_AT), 0);
    usage.was_limited = gossip->room.is_full = true;
    room_note_full(gossip, false);
    assert_int_equal(use(gossip, PRUNES_AT), 0);
    room_note_full(gossip, false);
    assert_int_equal(use(gossip, PRUNES_AT - STEP), 0);
    pass(story->world, gossip, 10 * STORY_MINUTE_MS);
    assert_int_equal(use(gossip, PRUNES_AT), 0);
    room_note_full(gossip, false);
    assert_int_equal(use(gossip, PRUNES_AT - STEP + 1), 2);
    story_end(story);
}
GUARD(full_disk_is_no_reason_to_prune, WORLD_SQLITE)

static void delete_and_removal_get_the_reserve(struct story *story)
{
    static const char large[GOSSIP_PAYLOAD_DEFAULT];
    struct world *world = begin_with(story, 2, (struct world_options){.store_max = LIMIT});
    struct gossip *gossip = pause_all(world);
    int error = GOSSIP_OK;

    put(gossip, "a", 0);
    world_fill_disk(world, 0, 0);
    for (unsigned i = 0; i < 1000 && error == GOSSIP_OK; i++)
        error = write_with(gossip,
                           (struct gossip_publication){.data = large, .data_size = sizeof(large)});
    assert_int_equal(error, GOSSIP_ERR_FULL);
    assert_int_equal(write_with(gossip, (struct gossip_publication){.key = "a", .deletes = true}),
                     GOSSIP_OK);
    assert_int_equal(gossip_remove(gossip, key_of(world, 1), 1, world_cluster(world)), GOSSIP_OK);
    assert_int_equal(service_save(gossip), GOSSIP_OK);
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_DISK_FREED), 0);
    gossip->is_uncounted = true;
    room_brief(gossip);
    assert_int_equal(check_reserve(gossip), GOSSIP_ERR_FULL);
    story_end(story);
}
GUARD(delete_and_removal_get_the_reserve, WORLD_SQLITE)

static enum gossip_need greatest_need;

static void note_need(struct gossip_table *table, enum gossip_need need)
{
    (void)table;
    greatest_need = need > greatest_need ? need : greatest_need;
}

static enum gossip_need need_of_run(struct gossip *gossip)
{
    greatest_need = GOSSIP_NEED_KEEP;
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    return greatest_need;
}

static void ordinary_batch_leaves_the_reserve(struct story *story)
{
    struct gossip *gossip = begin_limited(story);

    mocked_ops.need = note_need;
    assert_int_equal(need_of_run(gossip), GOSSIP_NEED_WRITE);
    assert_int_equal(gossip_remove(gossip, key_of(story->world, 1), 1, world_cluster(story->world)),
                     GOSSIP_OK);
    assert_int_equal(need_of_run(gossip), GOSSIP_NEED_DELETE);
    assert_int_equal(need_of_run(gossip), GOSSIP_NEED_WRITE);
    gossip->read_only = true;
    gossip->retry_ms = UINT64_MAX;
    assert_int_equal(need_of_run(gossip), GOSSIP_NEED_DELETE);

    room_note_full(gossip, false); /* Not even the reserve was enough. */
    room_brief(gossip);
    assert_false(gossip->node->space.has_reserve);
    room_note_freed(gossip);
    assert_true(gossip->node->space.has_reserve);
    story_end(story);
}
GUARD(ordinary_batch_leaves_the_reserve, WORLD_SQLITE)

static void limit_is_looked_at_after_each_commit(struct story *story)
{
    struct gossip *gossip = begin_limited(story);

    pass(story->world, gossip, STORY_SECOND_MS);
    use(gossip, 0);
    usage.used = FULL_AT + 1;
    put(gossip, "c", 0);
    assert_true(gossip->room.is_full);
    gossip->room.is_due = false;
    usage.used = 0;
    assert_int_equal(room_work(gossip), GOSSIP_OK);
    assert_false(gossip->room.is_full);
    story_end(story);
}
GUARD(limit_is_looked_at_after_each_commit, WORLD_SQLITE)

/* The delete is only here, so it cannot be pruned, and the floor still has the value. */
static void deleted_value_leaves_the_floor_only_in_need(struct story *story)
{
    struct gossip *gossip = begin_limited(story);
    struct floor *floor = &gossip->node->floor;

    assert_int_equal(prune_with(gossip, keep_none), 2);
    assert_int_equal(write_with(gossip, (struct gossip_publication){.key = "a", .deletes = true}),
                     GOSSIP_OK);
    prune_with(gossip, keep_none);
    gossip->room.is_full = true;
    floor->still_ms = UINT64_MAX; /* A peer takes the floor. */
    prune_with(gossip, keep_none);
    assert_int_equal(floor->marks.kept, 2);
    floor->still_ms = 0;
    prune_with(gossip, keep_none);
    assert_int_equal(floor->marks.kept, 1);
    assert_int_equal(count_values(gossip), 1);
    story_end(story);
}
GUARD(deleted_value_leaves_the_floor_only_in_need, WORLD_SQLITE)

static void floor_that_is_being_taken_is_left_alone(struct story *story)
{
    struct gossip *gossip = begin_limited(story);
    struct floor *floor = &gossip->node->floor;

    use(gossip, 0);
    floor->marks.is_littered = 1;
    assert_true(retention_has_work(gossip));
    floor->stage = FLOOR_FILLING; /* Its values gather on the side that a sweep empties. */
    assert_false(retention_has_work(gossip));
    floor->stage = FLOOR_RESTING;
    room_note_full(gossip, false);
    floor->stage = FLOOR_FILLING;
    usage.was_limited = true;
    pass(story->world, gossip, STORY_MINUTE_MS);
    for (unsigned i = 1; i <= 5; i++) {
        assert_int_equal(gossip->room.floor_ms, 0);
        room_note_full(gossip, true);
    }
    gossip->options.store_max = GOSSIP_STORE_MAX_LEAST;
    room_brief(gossip);
    assert_int_equal(gossip->node->space.floor_ms, gossip->node->now_ms + 2 * STORY_MINUTE_MS);
    assert_int_equal(gossip->node->space.batch_bytes, GOSSIP_STORE_MAX_LEAST / 32);
    floor->marks.is_littered = 0;
    use(gossip, MIB);
    assert_int_not_equal(gossip->node->space.floor_ms, 0);
    use(gossip, MIB / 2); /* Room ends the pause. */
    assert_int_equal(gossip->node->space.floor_ms, 0);
    story_end(story);
}
GUARD(floor_that_is_being_taken_is_left_alone, WORLD_SQLITE)

static void wrong_options_are_refused(struct story *story)
{
    static const struct gossip_saver_ops short_ops = {offsetof(struct gossip_saver_ops, discard)};
    static const struct gossip_retention unknown = {.size = sizeof(unknown), .flags = 2};
    struct gossip_saver short_saver = {&short_ops};
    const struct gossip_options rows[] = {
        {.flags = 1 << 30},
        {.joins = &(struct gossip_address){.ip = {[15] = 1}}, .join_count = 1}, /* No port. */
        {.rate_max = GOSSIP_RATE_LEAST - 1},
        {.saver = &short_saver},
        {.retention = &unknown},
        {.store_max = GOSSIP_STORE_MAX_LEAST - 1},
        {.store_max = LIMIT}, /* Without a table that can keep it. */
    };
    struct gossip *gossip =
        pause_all(begin_with(story, 1, (struct world_options){.store_max = LIMIT}));
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    struct gossip *other;

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct gossip_options row = rows[i];

        row.size = sizeof(row);
        row.crypto = gossip->options.crypto;
        row.store = gossip->options.store;
        row.table = row.store_max == LIMIT ? NULL : gossip->options.table;
        row.time = gossip->options.time;
        row.identity = gossip->options.identity;
        assert_int_equal(gossip_create(&row, &other), GOSSIP_ERR_INVALID);
    }
    assert_int_equal(gossip_prune(gossip, &unknown, &pruned), GOSSIP_ERR_INVALID);
    story_end(story);
}
GUARD(wrong_options_are_refused, WORLD_SQLITE)

/* ---- Exports before a floor. ---- */

/* Returns how many exports the floor has caused, or the error. */
static int save_before(struct gossip *gossip, const struct take *take)
{
    int result = 1;

    saver.finished = 0;
    for (unsigned i = 0; i < 100 && result == 1; i++)
        result = floor_export_work(gossip, take);
    assert_int_not_equal(result, 1);
    return result < 0 ? result : (int)saver.finished;
}

static void floor_waits_for_its_export(struct story *story)
{
    static const struct {
        uint64_t floor;
        uint64_t keep_events;
        int exports;
    } rows[] = {{2, 0, 0}, {2, 1, 1}, {1, 1, 0}, {1, 2, 1}, {7, 5, 0}, {7, 6, 1}};
    struct gossip *gossip = begin_limited(story);
    struct gossip_retention retention = keep_none;
    struct page_author shown = {.last.author = author_of(story->world, 0)->stored.id};
    struct take take = {.authors = &shown, .count = 1};
    struct gossip_event event;

    assert_int_equal(save_before(gossip, &take), 0);
    gossip->options.retention = &retention;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        retention.keep_events = rows[i].keep_events;
        shown.last.seq = rows[i].floor;
        if (gossip_event_get(gossip, (struct gossip_dot){gossip_self(gossip), rows[i].floor},
                             &event) == GOSSIP_OK)
            shown.last.hash = event.hash;
        assert_int_equal(gossip_vclock_set(&take.floors, gossip_self(gossip), rows[i].floor), 0);
        assert_int_equal(save_before(gossip, &take), rows[i].exports);
        floor_export_end(gossip);
    }
    gossip->options.retention = NULL;
    gossip->options.saver = NULL;
    assert_int_equal(save_before(gossip, &take), 0);
    gossip->options.saver = &saver.base;
    others = LIMIT;
    assert_int_equal(save_before(gossip, &take), 0);
    others = 0;
    saver.write_error = GOSSIP_ERR_IO;
    assert_int_equal(save_before(gossip, &take), GOSSIP_ERR_IO);
    floor_export_end(gossip);
    assert_int_equal(saver.finished, 0);
    saver.write_error = GOSSIP_OK;
    saver.finish_error = GOSSIP_ERR_FULL;
    assert_int_equal(save_before(gossip, &take), GOSSIP_ERR_FULL);
    floor_export_end(gossip);
    assert_int_equal(saver.discarded, 2);
    saver.finish_error = GOSSIP_OK;
    count_notices(gossip, GOSSIP_NOTICE_EXPORTED);
    assert_int_equal(save_before(gossip, &take), 1);
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_EXPORTED), 1);
    assert_int_equal(save_before(gossip, &take), 0);

    /* One more event comes below the floor. */
    gossip->checks = 0; /* No peer gives this floor. */
    gossip->node->floor.stage = FLOOR_FILLING;
    put(gossip, "c", 0);
    assert_int_equal(save_before(gossip, &take), 1);

    /* A jam does without the export only if that has found no room. */
    enum { JAM, FITS, BROKEN, BY_TIME, KEEPS_ALL, LONG_AGO, NOT_FORCED, CASES };
    gossip->options.store_max = 0;
    for (unsigned why = 0; why < CASES; why++) {
        floor_export_end(gossip);
        saver.write_error = why == BROKEN ? GOSSIP_ERR_IO : GOSSIP_ERR_FULL;
        if (why == FITS)
            saver.write_error = GOSSIP_OK;
        retention.keep_ms = why == BY_TIME;
        gossip->options.retention = why == KEEPS_ALL ? NULL : &retention;
        gossip->room.jammed_ms = gossip->node->now_ms + (why != LONG_AGO);
        take.is_forced = why != NOT_FORCED;
        assert_int_equal(save_before(gossip, &take), why > FITS ? saver.write_error : why == FITS);
    }
    floor_export_end(gossip);
    gossip_vclock_clear(&take.floors);
    story_end(story);
}
GUARD(floor_waits_for_its_export, WORLD_SQLITE)

/* The floor has pruned an event behind a cut, which may have replaced the values that it had seen.
 */
static void floor_over_a_cut_names_values(struct story *story)
{
    static const struct {
        uint64_t last;
        uint64_t seen;
        unsigned named;
    } rows[] = {{1, 2, 0}, {2, 0, 1}, {2, 1, 2}, {2, 2, 3}};
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    uint8_t mention[PAGE_MENTION_SIZE] = {0};
    struct page_author shown = {.mentions = mention};
    struct take take = {.authors = &shown, .count = 1};

    put(gossip, "a", 0);
    put(gossip, "b", 0);
    put(world_gossip(world, 1), "c", 0);
    settle(world);
    assert_int_equal(gossip_evict(gossip, key_of(world, 1), world_cluster(world)), GOSSIP_OK);
    assert_int_equal(service_save(gossip), GOSSIP_OK);
    mock_saver(gossip);
    gossip->options.retention = &keep_none;
    shown.last.author = author_of(world, 1)->stored.id;
    shown.last.hash = author_head(author_of(world, 1));
    memcpy(mention, author_of(world, 0)->stored.id, GOSSIP_ID_SIZE);
    assert_int_equal(gossip_vclock_copy(&take.floors, gossip_clock(gossip)), GOSSIP_OK);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        shown.last.seq = rows[i].last;
        shown.mention_count = rows[i].seen > 0;
        put_fixed(mention + GOSSIP_ID_SIZE, rows[i].seen, 8);
        assert_int_equal(save_before(gossip, &take), rows[i].named > 0);
        assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_VALUE_DROPPED), rows[i].named);
        floor_export_end(gossip);
    }

    /* Not even a jam drops values without an export. */
    take.is_forced = true;
    gossip->room.jammed_ms = UINT64_MAX;
    saver.write_error = GOSSIP_ERR_FULL;
    assert_int_equal(save_before(gossip, &take), GOSSIP_ERR_FULL);
    floor_export_end(gossip);
    saver.write_error = GOSSIP_OK;

    /* The same for kept values. One that the floor does not cover stays. */
    assert_int_equal(prune_with(gossip, keep_none), 3);
    assert_int_equal(gossip_vclock_set(&take.floors, gossip_self(gossip), 1), GOSSIP_OK);
    floor_commit_begin(gossip->node, kept_spare(gossip->node), &take.commit);
    for (take.state = TAKE_MERGING; !take_turns_next(&take);)
        assert_true(take_work(gossip->node, &take) >= 0);
    assert_int_equal(save_before(gossip, &take), 1);
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_VALUE_DROPPED), 2);
    gossip_vclock_clear(&take.floors);
    story_end(story);
}
GUARD(floor_over_a_cut_names_values, WORLD_MEMORY)

/* n1 has one event, and is away while the others write and prune. */
static struct gossip *begin_behind_a_floor(struct story *story)
{
    struct world *world = begin_with(story, 3, (struct world_options){.absent_ms = 600000});

    story_tells(world, 0, "own");
    story_meet(world);
    world_isolate(world, 0);
    story_tells(world, 1, "missed");
    world_run(world, 20 * STORY_MINUTE_MS);
    settle(world);
    for (unsigned i = 1; i < 3; i++)
        assert_int_equal(prune_with(world_gossip(world, i), keep_none), 2);
    mock_saver(world_gossip(world, 0));
    return world_gossip(world, 0);
}

static void failing_saver_keeps_the_floor_out(struct story *story)
{
    static const int errors[] = {GOSSIP_ERR_IO, GOSSIP_ERR_EXISTS, GOSSIP_ERR_FULL};
    struct gossip *gossip = begin_behind_a_floor(story);
    struct gossip_floor floor = {.size = sizeof(floor)};

    resume_all(story->world);
    world_rejoin(story->world, 0);
    for (size_t i = 0; i < COUNT_OF(errors); i++) {
        saver.finish_error = errors[i];
        saver.discarded = 0;
        world_run(story->world, 10 * STORY_MINUTE_MS);
        assert_int_equal(world_state(story->world, 0), WORLD_UP);
        assert_int_equal(gossip_floor(gossip, &floor), GOSSIP_OK);
        assert_true(saver.discarded > 0 && floor.taken == 0 && !gossip->read_only);
    }
    saver.finish_error = GOSSIP_OK;
    world_run(story->world, 10 * STORY_MINUTE_MS);
    assert_int_equal(gossip->node->floor.marks.taken, 1);
    assert_int_equal(saver.finished, 1);
    story_end(story);
}
GUARD(failing_saver_keeps_the_floor_out, WORLD_MEMORY)

static int read_bytes_of(void *context, void *buffer, size_t size)
{
    struct reader *reader = context;

    if (size > reader->size - reader->offset)
        size = reader->size - reader->offset;
    memcpy(buffer, reader->data + reader->offset, size);
    reader->offset += size;
    return (int)size;
}

static struct writer export_all(struct gossip *gossip)
{
    struct gossip_export *archive;
    struct writer all = {0};
    const uint8_t *bytes;
    size_t size;

    assert_int_equal(gossip_export_open(gossip, GOSSIP_ALL_AUTHORS, &archive), GOSSIP_OK);
    while (gossip_export_next(archive, &bytes, &size) == 1) {
        writer_reserve(&all, size);
        write_bytes(&all, bytes, size);
    }
    gossip_export_close(archive);
    return all;
}

static void failing_saver_stops_an_import(struct story *story)
{
    struct gossip *gossip = begin_behind_a_floor(story);
    struct writer all = export_all(world_gossip(story->world, 1));
    struct gossip_imported imported;
    struct gossip_archive archive;

    gossip->options.transport = NULL;
    assert_int_equal(service_make_again(gossip), GOSSIP_OK);
    for (unsigned works = 0; works < 2; works++) {
        saver.finish_error = works ? GOSSIP_OK : GOSSIP_ERR_FULL;
        assert_int_equal(gossip_import(gossip, read_bytes_of,
                                       &(struct reader){all.data, all.size, 0, false}, &archive,
                                       &imported),
                         saver.finish_error);
        assert_int_equal(gossip->node->floor.marks.taken, works);
        assert_int_equal(saver.finished, works);
    }
    free(all.data);
    story_end(story);
}
GUARD(failing_saver_stops_an_import, WORLD_MEMORY)

static void archive_is_signed_unless_a_member_is_old(struct story *story)
{
    static const struct {
        uint32_t version;
        bool has_left;
        bool is_signed;
    } rows[] = {{0, false, true},
                {GOSSIP_VERSION_NUMBER(0, 2, 9), false, false},
                {GOSSIP_VERSION_NUMBER(0, 2, 9), true, true},
                {GOSSIP_VERSION_NUMBER(0, 3, 0), false, true}};
    struct world *world = begin_with(story, 2, (struct world_options){.crypto = WORLD_SODIUM});
    struct gossip *gossip = pause_all(world);

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct gossip_archive_floor floor = {.size = sizeof(floor)};
        struct gossip_archive archive;
        struct writer all;

        peer_of(world, 1)->holdings.version = rows[i].version;
        peer_of(world, 1)->has_left = rows[i].has_left;
        all = export_all(gossip);
        assert_int_equal(gossip_archive_check_floor(read_bytes_of,
                                                    &(struct reader){all.data, all.size, 0, false},
                                                    &archive, &floor),
                         GOSSIP_OK);
        assert_string_equal(floor.signer_name, rows[i].is_signed ? "n1" : "");
        free(all.data);
    }
    story_end(story);
}
GUARD(archive_is_signed_unless_a_member_is_old, WORLD_MEMORY)

static void stranger_cannot_sign_an_archive(struct story *story)
{
    struct world *world = begin_with(story, 1, (struct world_options){.crypto = WORLD_SODIUM});
    struct gossip *gossip = pause_all(world);
    const struct gossip_identity *own = gossip->node->identity;
    struct gossip_identity *stranger = make_key(gossip, 1);
    struct gossip_archive archive;
    struct writer all;

    gossip->node->identity = stranger;
    all = export_all(gossip);
    gossip->node->identity = own;
    gossip_identity_destroy(stranger);
    assert_int_equal(gossip_archive_check(read_bytes_of,
                                          &(struct reader){all.data, all.size, 0, false}, &archive),
                     GOSSIP_ERR_DAMAGED);
    free(all.data);
    story_end(story);
}
GUARD(stranger_cannot_sign_an_archive, WORLD_MEMORY)

/* ---- What pruning waits for. ---- */

/* A node alone, with so many values. */
static struct gossip *begin_with_values(struct story *story, unsigned count)
{
    struct gossip *gossip = pause_all(begin(story, 1));

    for (unsigned i = 0; i < count; i++)
        put(gossip, (char[]){(char)('a' + i), '\0'}, 0);
    return gossip;
}

static void export_holds_pruning_for_a_minute(struct story *story)
{
    struct gossip *gossip = begin_with_values(story, 1);
    struct gossip_export *archive;
    const uint8_t *bytes;
    size_t size;

    assert_int_equal(gossip_export_open(gossip, GOSSIP_ALL_AUTHORS, &archive), GOSSIP_OK);
    for (unsigned i = 0; i < 2; i++) {
        if (i == 1)
            assert_int_equal(gossip_export_next(archive, &bytes, &size), 1);
        pass(story->world, gossip, STORY_MINUTE_MS - 1);
        assert_int_equal(prune_with(gossip, keep_none), 0);
    }
    pass(story->world, gossip, 1);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    assert_int_equal(gossip_export_next(archive, &bytes, &size), GOSSIP_ERR_PRUNED);
    gossip_export_close(archive);
    put(gossip, "b", 0);
    assert_int_equal(gossip_export_open(gossip, GOSSIP_ALL_AUTHORS, &archive), GOSSIP_OK);
    gossip_export_close(archive);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    story_end(story);
}
GUARD(export_holds_pruning_for_a_minute, WORLD_MEMORY)

static void unsaved_record_holds_pruning(struct story *story)
{
    struct gossip *gossip = begin_with_values(story, 1);
    struct gossip_pruned pruned = {.size = sizeof(pruned)};

    assert_int_equal(gossip_remove(gossip, add_member(story->world, 1, 0)->certificate.key, 1,
                                   world_cluster(story->world)),
                     GOSSIP_OK);
    assert_int_equal(gossip_prune(gossip, &keep_none, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.events, 0);
    assert_int_equal(service_save(gossip), GOSSIP_OK);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    story_end(story);
}
GUARD(unsaved_record_holds_pruning, WORLD_MEMORY)

/* The writer's clock is a day behind. */
static void age_counts_from_arrival(struct story *story)
{
    struct world *world = begin(story, 2);
    struct gossip_retention hour = keep_none;
    struct gossip_retention both;
    struct gossip *gossip = pause_all(world);

    world_set_skew(world, 0, 24 * (int64_t)STORY_HOUR_MS);
    hour.keep_ms = STORY_HOUR_MS;
    hour.flags = GOSSIP_KEEP_AFTER_ARRIVAL;
    put(world_gossip(world, 1), "a", 0);
    put(world_gossip(world, 1), "b", 0);
    settle(world);
    assert_int_equal(prune_with(gossip, hour), 0);
    pass(world, gossip, 2 * STORY_HOUR_MS);
    put(world_gossip(world, 1), "c", 0);
    settle(world);
    both = hour;
    both.keep_events = 2;
    assert_int_equal(prune_with(gossip, both), 1);
    assert_int_equal(prune_with(gossip, hour), 1);
    world_set_skew(world, 0, 48 * (int64_t)STORY_HOUR_MS);
    assert_int_equal(prune_with(gossip, hour), 0);
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_CLOCK_JUMPED), 1);
    hour.flags = 0;
    assert_int_equal(prune_with(gossip, hour), 1);
    story_end(story);
}
GUARD(age_counts_from_arrival, WORLD_MEMORY)

static void slowest_reader_holds_pruning(struct story *story)
{
    struct gossip *gossip = begin_with_values(story, 4);
    struct gossip_retention own = keep_none;
    struct gossip_reader *readers[3];
    struct gossip_event event;

    for (size_t i = 0; i < COUNT_OF(readers); i++)
        assert_int_equal(gossip_reader_open(gossip, i == 1 ? NULL : "now", &readers[i]), GOSSIP_OK);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(gossip_reader_next(readers[1], &event), 1);
    assert_int_equal(prune_with(gossip, keep_none), 0);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(gossip_reader_next(readers[1], &event), 1);
    own.keep_from = 2;
    assert_int_equal(prune_with(gossip, own), 1);
    own.keep_from = 9;
    assert_int_equal(prune_with(gossip, own), 2);
    for (size_t i = 0; i < COUNT_OF(readers); i++)
        gossip_reader_close(readers[i]);
    story_end(story);
}
GUARD(slowest_reader_holds_pruning, WORLD_MEMORY)

/* ---- Readers. ---- */

/* The program has popped two deliveries. Pruning may go past events that it has not removed. */
static void program_is_told_of_pruned_events(struct story *story)
{
    static const struct floor_marks known = {.passed = 1, .last_gone = 5};
    static const struct {
        struct floor_marks marks;
        unsigned told;
    } rows[] = {
        {{.passed = 1, .last_gone = 5}, 0}, {{.passed = 1, .last_gone = 6}, 1},
        {{.passed = 2, .last_gone = 5}, 0}, {{.passed = 3, .last_gone = 5}, 1},
        {{.passed = 5, .last_gone = 5}, 0}, {{.passed = 1, .last_gone = 5, .skips = 1}, 1},
    };
    struct gossip *gossip = begin_with_values(story, 1);
    struct gossip_event event;

    assert_int_equal(gossip_resume(gossip, "now"), 0);
    assert_int_equal(gossip_event_pop(gossip, &event), 0);
    progress_clear(&gossip->progress);
    gossip->after = 2;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        gossip->popped_floor = known;
        gossip->node->floor.marks = rows[i].marks;
        assert_int_equal(progress_follow_floor(gossip), GOSSIP_OK);
        assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_PRUNED), rows[i].told);
    }
    story_end(story);
}
GUARD(program_is_told_of_pruned_events, WORLD_MEMORY)

/* A cursor names an event that this node never has. It does not cover the one of the same seq. */
static void cursor_of_a_fork_hides_no_loss(struct story *story)
{
    for (uint64_t seq = 2; seq <= 4; seq++) {
        struct gossip *gossip = begin_with_values(story, 2);
        struct token_entry entry = {.seq = seq, .head = {1}};
        struct gossip_reader *reader;
        struct gossip_event event;
        char *cursor;

        memcpy(entry.id, author_of(story->world, 0)->stored.id, TOKEN_ID_SIZE);
        cursor = token_encode(TOKEN_CURSOR, gossip->node->identity->cluster, &entry, 1);
        assert_int_equal(gossip_has(gossip, cursor), seq == 2);
        assert_int_equal(gossip_reader_open(gossip, cursor, &reader), GOSSIP_OK);
        put(gossip, "c", 0);
        reader->keep_ms = 0; /* As at the limit. */
        assert_int_equal(prune_with(gossip, keep_none), 3);
        assert_int_equal(gossip_reader_next(reader, &event), seq < 4 ? GOSSIP_ERR_PRUNED : 0);
        assert_int_equal(gossip_reader_accept_loss(reader), seq < 4 ? 3 : 0);
        gossip_reader_close(reader);
        free(cursor);
        story_end(story);
    }
}
GUARD(cursor_of_a_fork_hides_no_loss, WORLD_MEMORY)

static void reader_notices_each_kind_of_floor(struct story *story)
{
    static const struct floor_marks rows[] = {
        {.passed = 1}, {.skips = 1}, {.last_gone = 1}, {.taken = 1}};

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct gossip *gossip = begin_with_values(story, 1);
        struct gossip_reader *reader;

        assert_int_equal(gossip_reader_open(gossip, NULL, &reader), GOSSIP_OK);
        assert_int_equal(reader_check(reader), GOSSIP_OK);
        author_of(story->world, 0)->stored.floor = 1;
        gossip->node->floor.marks = rows[i];
        assert_int_equal(reader_check(reader), GOSSIP_ERR_PRUNED);
        gossip_reader_close(reader);
        story_end(story);
    }
}
GUARD(reader_notices_each_kind_of_floor, WORLD_MEMORY)

static void test_cut_covers_only_what_it_takes(void **state)
{
    static const struct {
        struct gossip_author author;
        uint64_t seq;
        bool covers;
    } rows[] = {
        {{.have = 3}, 3, true},
        {{.have = 3}, 4, false},
        {{.have = 3, .cut = 4}, 4, true},
        {{.have = 3, .cut = 4}, 9, true},
        {{.have = 2, .cut = 4}, 3, false},
        {{.have = 2, .cut = 4}, 4, false},
    };

    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        assert_int_equal(author_covers(&rows[i].author, rows[i].seq), rows[i].covers);
}

static void reader_skips_what_no_longer_counts(struct story *story)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct gossip_reader *reader;
    struct gossip_event event;

    put(world_gossip(world, 1), "a", 0);
    put(world_gossip(world, 1), "b", 0);
    settle(world);
    authors_set_cut(&gossip->node->authors, author_of(world, 1), 2);
    assert_int_equal(gossip_reader_open(gossip, NULL, &reader), GOSSIP_OK);
    assert_int_equal(reader_step(reader, &event), 1);
    assert_int_equal(reader_step(reader, &event), READER_PASSED);
    gossip->failed = GOSSIP_ERR_IO;
    assert_int_equal(gossip_reader_next(reader, &event), GOSSIP_ERR_IO);
    gossip_reader_close(reader);
    story_end(story);
}
GUARD(reader_skips_what_no_longer_counts, WORLD_MEMORY)

/* n1 has delivered a before b, and the reader has had b at n2. */
static void reader_shows_only_what_is_new_to_the_program(struct story *story)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct gossip_reader *reader;
    struct gossip_event event;
    char *token;

    put(gossip, "a", 0);
    put(world_gossip(world, 1), "b", 0);
    assert_int_equal(gossip_token(world_gossip(world, 1), &token), GOSSIP_OK);
    resume_all(world);
    assert_true(world_leave(world, 1));
    settle(world);
    assert_int_equal(gossip_last_delivery(gossip), 3);
    assert_int_equal(gossip_reader_open(gossip, token, &reader), GOSSIP_OK);
    assert_int_equal(gossip_reader_next(reader, &event), 1);
    assert_string_equal(gossip_reader_key(reader), "a");
    assert_int_equal(gossip_reader_next(reader, &event), 0);
    gossip_reader_close(reader);
    free(token);
    story_end(story);
}
GUARD(reader_shows_only_what_is_new_to_the_program, WORLD_MEMORY)

static const char *seqs_shown(struct gossip *gossip, struct gossip_reader *reader)
{
    static char keys[16];
    struct gossip_event event;
    size_t count = 0;
    int found;

    while ((found = reader ? gossip_reader_next(reader, &event)
                           : gossip_event_pop(gossip, &event)) == 1)
        keys[count++] = (char)('0' + event.dot.seq);
    snprintf(keys + count, 2, "%s", found == GOSSIP_ERR_PRUNED ? "P" : found < 0 ? "?" : "");
    return keys;
}

/* A cursor covers three events of n2, of which n1 has none or one. Then n1 gets four. */
static void reader_skips_what_is_still_to_come(struct story *story)
{
    for (unsigned i = 0; i < 8; i++) {
        const bool has_one = i & 1;
        const bool is_other = i & 2; /* The cursor means another third event. */
        const bool pops = i & 4;
        struct world *world = begin(story, 2);
        struct gossip *gossip = pause_all(world);
        struct gossip *writer = world_gossip(world, 1);
        struct gossip_reader *reader = NULL;
        struct token token;
        char *cursor;
        char *kept;

        put(writer, "a", 0);
        if (has_one) {
            settle(world);
            pause_all(world);
        }
        put(writer, "b", 0);
        put(writer, "c", 0);
        assert_int_equal(gossip_token(writer, &cursor), GOSSIP_OK);
        assert_int_equal(
            token_decode(TOKEN_CURSOR, gossip->node->identity->cluster, cursor, &token, NULL),
            GOSSIP_OK);
        free(cursor);
        token.entries[0].head[0] ^= is_other;
        cursor = token_encode(TOKEN_CURSOR, gossip->node->identity->cluster, token.entries, 1);
        assert_int_equal(gossip_has(gossip, cursor), 0);
        if (pops)
            assert_int_equal(gossip_resume(gossip, cursor), 1);
        else
            assert_int_equal(gossip_reader_open(gossip, cursor, &reader), GOSSIP_OK);
        assert_string_equal(seqs_shown(gossip, reader), "");
        assert_int_equal(gossip_cursor(gossip, &kept), GOSSIP_OK);
        assert_string_equal(pops ? kept : gossip_reader_cursor(reader), cursor);
        put(writer, "d", 0);
        for (unsigned j = 0; j < 100; j++) { /* By hand, since the world would pop the events. */
            assert_int_equal(gossip_run(j % 2 ? gossip : writer), GOSSIP_OK);
            world_run(world, 100);
        }
        assert_string_equal(seqs_shown(gossip, reader), is_other ? "1234" : "4");
        gossip_reader_close(reader);
        token_clear(&token);
        free(cursor);
        free(kept);
        story_end(story);
    }
}
GUARD(reader_skips_what_is_still_to_come, WORLD_MEMORY)

/* The event that a cursor names arrives, and is pruned before the reader looks. */
static void floor_judges_what_was_still_to_come(struct story *story)
{
    for (uint8_t is_other = 0; is_other < 2; is_other++) {
        struct world *world = begin(story, 2);
        struct gossip *gossip = pause_all(world);
        struct gossip_reader *reader;
        struct token token;
        char *cursor;

        put(world_gossip(world, 1), "a", 0);
        assert_int_equal(gossip_token(world_gossip(world, 1), &cursor), GOSSIP_OK);
        assert_int_equal(
            token_decode(TOKEN_CURSOR, gossip->node->identity->cluster, cursor, &token, NULL),
            GOSSIP_OK);
        free(cursor);
        token.entries[0].head[0] ^= is_other;
        cursor = token_encode(TOKEN_CURSOR, gossip->node->identity->cluster, token.entries, 1);
        assert_int_equal(gossip_reader_open(gossip, cursor, &reader), GOSSIP_OK);
        settle(world);
        reader->keep_ms = 0; /* As at the limit. */
        assert_int_equal(prune_with(gossip, keep_none), 1);
        assert_string_equal(seqs_shown(gossip, reader), is_other ? "P" : "");
        gossip_reader_close(reader);
        token_clear(&token);
        free(cursor);
        story_end(story);
    }
}
GUARD(floor_judges_what_was_still_to_come, WORLD_MEMORY)

/* A program that drops repeated ids must lose no event by that. */
static void ids_differ_by_writer_and_payload(struct story *story)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct gossip_publication same = {.data = "x", .data_size = 1, .once = "o", .once_size = 1};
    struct event_notes notes[3];

    assert_int_equal(write_with(gossip, same), GOSSIP_OK);
    assert_int_equal(write_with(world_gossip(world, 1), same), GOSSIP_OK);
    settle(world);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(
            event_notes_read(gossip, (struct gossip_dot){story_author(world, 0, i), 1}, &notes[i]),
            GOSSIP_OK);
    assert_int_equal(prune_with(gossip, keep_none), 2);
    same.data = "y";
    assert_int_equal(write_with(gossip, same), GOSSIP_OK);
    assert_int_equal(
        event_notes_read(gossip, (struct gossip_dot){gossip_self(gossip), 2}, &notes[2]),
        GOSSIP_OK);
    assert_string_not_equal(notes[0].id, notes[1].id);
    assert_string_not_equal(notes[0].id, notes[2].id);
    story_end(story);
}
GUARD(ids_differ_by_writer_and_payload, WORLD_MEMORY)

/* ---- Views and listings. ---- */

static char view_cursor[64];

/* Up to so many changes: R for a reset, C for current, and the keys. Lent until the next call. */
static const char *changes_of(struct gossip_view *view, size_t most)
{
    static char text[32];
    struct gossip_change change = {.size = sizeof(change)};
    size_t size = 0;

    while (size < most && size + 1 < sizeof(text) && gossip_view_next(view, &change) == 1) {
        text[size++] = *(change.kind == GOSSIP_CHANGE_KEY     ? change.key
                         : change.kind == GOSSIP_CHANGE_RESET ? "R"
                                                              : "C");
        if (change.kind == GOSSIP_CHANGE_CURRENT)
            snprintf(view_cursor, sizeof(view_cursor), "%s", change.cursor);
    }
    text[size] = '\0';
    return text;
}

static bool resets(struct gossip *gossip, const char *prefix, const char *cursor)
{
    struct gossip_view *view;
    struct gossip_change change = {.size = sizeof(change)};

    assert_int_equal(gossip_view_open(gossip, prefix, cursor, &view), GOSSIP_OK);
    assert_int_equal(gossip_view_next(view, &change), 1);
    gossip_view_close(view);
    return change.kind == GOSSIP_CHANGE_RESET;
}

static void cursor_fits_only_its_own_copy(struct story *story)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct gossip_view *view;
    char wrong[3][sizeof(view_cursor) + 1];
    char long_prefix[GOSSIP_VALUE_KEY_MAX + 2] = "";

    put(gossip, "a", 0);
    settle(world);
    assert_int_equal(gossip_view_open(gossip, "", NULL, &view), GOSSIP_OK);
    assert_string_equal(changes_of(view, SIZE_MAX), "RaC");
    gossip_view_close(view);
    assert_false(resets(gossip, "", view_cursor));
    assert_true(resets(gossip, "a", view_cursor));
    memcpy(world_gossip(world, 1)->node->amnesia.fingerprint, gossip->node->amnesia.fingerprint, 8);
    assert_true(resets(world_gossip(world, 1), "", view_cursor));
    gossip->node->amnesia.fingerprint[0] ^= 1;
    assert_true(resets(gossip, "", view_cursor));
    gossip->node->amnesia.fingerprint[0] ^= 1;
    gossip->node->floor.marks.found++;
    assert_true(resets(gossip, "", view_cursor));
    gossip->node->floor.marks.found--;
    gossip->node->delivery--;
    assert_true(resets(gossip, "", view_cursor));
    gossip->node->delivery++;
    /* After a restore another event has this delivery number. */
    author_of(world, 0)->stored.id[0] ^= 2;
    assert_true(resets(gossip, "", view_cursor));
    author_of(world, 0)->stored.id[0] ^= 2;
    assert_int_equal(prune_with(gossip, keep_none), 1);
    assert_false(resets(gossip, "", view_cursor));
    author_of(world, 0)->stored.head_hash[0] ^= 1;
    assert_true(resets(gossip, "", view_cursor));
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        snprintf(wrong[i], sizeof(wrong[i]), "%s%s", view_cursor, i == 0 ? "0" : "");
        if (i > 0)
            wrong[i][i] = 'x';
        assert_int_equal(gossip_view_open(gossip, "", wrong[i], &view), GOSSIP_ERR_INVALID);
    }
    memset(long_prefix, 'a', sizeof(long_prefix) - 1);
    assert_int_equal(gossip_view_open(gossip, long_prefix, NULL, &view), GOSSIP_ERR_INVALID);
    story_end(story);
}
GUARD(cursor_fits_only_its_own_copy, WORLD_MEMORY)

static void view_holds_pruning_for_a_minute(struct story *story)
{
    struct gossip *gossip = begin_with_values(story, 1);
    struct gossip_view *view;

    assert_int_equal(gossip_view_open(gossip, "", NULL, &view), GOSSIP_OK);
    assert_int_equal(readers_first_needed(gossip), UINT64_MAX); /* It will list the values. */
    assert_string_equal(changes_of(view, SIZE_MAX), "RaC");
    put(gossip, "b", 0);
    pass(story->world, gossip, STORY_MINUTE_MS - 1);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    pass(story->world, gossip, 1);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    assert_string_equal(changes_of(view, SIZE_MAX), "RabC");

    /* The floor passes a listing. */
    gossip->node->floor.marks.found++;
    assert_string_equal(changes_of(view, 2), "Ra");
    put(gossip, "b", 0);
    pass(story->world, gossip, STORY_MINUTE_MS);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    assert_string_equal(changes_of(view, SIZE_MAX), "RabC");

    /* Values change without an event in the middle of a round. */
    put(gossip, "c", 0);
    assert_string_equal(changes_of(view, 1), "c");
    gossip->node->floor.marks.taken++;
    assert_string_equal(changes_of(view, SIZE_MAX), "RabcC");

    /* A round ends where it began, and shows a key once. */
    put(gossip, "a", 0);
    put(gossip, "b", 0);
    put(gossip, "a", 0);
    assert_string_equal(changes_of(view, 1), "b");
    put(gossip, "d", 0);
    assert_string_equal(changes_of(view, SIZE_MAX), "aCdC");
    gossip_view_close(view);
    story_end(story);
}
GUARD(view_holds_pruning_for_a_minute, WORLD_MEMORY)

static void listing_skips_only_deleted_keys(struct story *story)
{
    const struct gossip_query all = {sizeof(all), "", GOSSIP_MATCH_PREFIX};
    const struct gossip_publication delete_a = {.key = "a", .deletes = true};
    struct gossip_value value = {.size = sizeof(value)};
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct signed_record proof = {0};
    struct gossip_values *early;

    /* A listing that began before the put finds no value, and must not note that. */
    assert_int_equal(write_with(gossip, delete_a), GOSSIP_OK);
    assert_int_equal(gossip_values_open(gossip, &all, &early), GOSSIP_OK);
    put(gossip, "a", 0);
    assert_int_equal(gossip_values_next(early, &value), 0);
    gossip_values_close(early);
    assert_int_equal(count_values(gossip), 1);

    /* One that began before the delete still shows the value. */
    assert_int_equal(gossip_values_open(gossip, &all, &early), GOSSIP_OK);
    assert_int_equal(write_with(gossip, delete_a), GOSSIP_OK);
    assert_int_equal(count_values(gossip), 0);
    assert_int_equal(gossip_values_next(early, &value), 1);
    gossip_values_close(early);

    /* A concurrent put outlives a delete. */
    put(world_gossip(world, 1), "a", 0);
    settle(world);
    assert_int_equal(count_values(gossip), 1);
    put(gossip, "a", 0);
    assert_int_equal(write_with(world_gossip(world, 1), delete_a), GOSSIP_OK);
    settle(world);
    assert_int_equal(count_values(gossip), 1);

    /* A cut takes a delete back. */
    assert_int_equal(write_with(world_gossip(world, 1), delete_a), GOSSIP_OK);
    settle(world);
    assert_int_equal(count_values(gossip), 0);
    authors_set_cut(&gossip->node->authors, author_of(world, 1), 3);
    author_of(world, 1)->proof = &proof;
    assert_int_equal(count_values(gossip), 1);
    author_of(world, 1)->proof = NULL;
    story_end(story);
}
GUARD(listing_skips_only_deleted_keys, WORLD_MEMORY)

static bool is_at_seq(const struct gossip_node *node, const void *context,
                      const struct keyed_event *write, uint64_t seq)
{
    (void)node;
    (void)seq;
    return write->dot.seq == *(const uint64_t *)context;
}

/* Whether the event seq of n1 would replace the last event of n2. */
static int replaces(struct world *world, uint64_t seq)
{
    return siblings_find_over(
        world_gossip(world, 0)->node, "a",
        (struct gossip_dot){story_author(world, 0, 1), story_have(world, 0, 1)},
        author_head(author_of(world, 1)), is_at_seq, &seq);
}

static void write_replaces_only_what_it_has_seen(struct story *story)
{
    enum { MORE = 100 };
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);

    put(gossip, "a", STORY_MINUTE_MS);
    put(world_gossip(world, 1), "a", 0);
    settle(world);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(siblings_count_with(gossip->node, "a",
                                             (struct gossip_dot){story_author(world, 0, i), 1}, 0),
                         2);
    assert_int_equal(replaces(world, 1), 0);
    resume_all(world);
    world_run(world, STORY_MINUTE_MS);
    pause_all(world);
    assert_int_equal(story_have(world, 0, 0), 2);
    assert_int_equal(replaces(world, 2), 0); /* The expiry has spared the other value. */

    /* Of many writes that have seen a put, the newest and the oldest are found. */
    put(world_gossip(world, 1), "a", 0);
    for (unsigned i = 0; i < 2 * MORE; i++) {
        if (i == MORE)
            settle(world);
        put(gossip, "a", 0);
    }
    assert_int_equal(replaces(world, 2 + 2 * MORE), 1);
    assert_int_equal(replaces(world, 2 + 2 * MORE - 31), 1);
    assert_int_equal(replaces(world, 3 + MORE), 1);
    assert_int_equal(replaces(world, 2 + MORE), 0);
    story_end(story);
}
GUARD(write_replaces_only_what_it_has_seen, WORLD_MEMORY)

/* ---- Notices, and a node that is made again. ---- */

static void lost_notices_are_counted(struct story *story)
{
    enum { PUSHED = 20000 };
    const struct gossip_notice taken_back = {.kind = GOSSIP_NOTICE_TAKEN_BACK};
    struct gossip *gossip = begin_with_values(story, 0);

    notices_push_all(gossip, &(struct gossip_effects){.notices = &taken_back,
                                                      .notice_count = 1,
                                                      .texts = (const char *[]){"a"}});
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_VALUES), 1);
    for (unsigned with_text = 0; with_text < 2; with_text++) {
        struct gossip_notice notice = {0};
        uint64_t count = 0;

        for (unsigned i = 0; i < PUSHED; i++)
            notice_push_text(gossip, &taken_back, with_text ? "a" : NULL);
        while (gossip_notice_pop(gossip, &notice) == 1 && notice.kind == taken_back.kind)
            count++;
        assert_int_equal(notice.kind, GOSSIP_NOTICE_LOST);
        assert_int_equal(count + notice.number, PUSHED);
    }
    story_end(story);
}
GUARD(lost_notices_are_counted, WORLD_MEMORY)

/* Else a restore to the time before a large batch would go unnoticed. */
static void side_file_is_never_behind_the_store(struct story *story)
{
    struct gossip *gossip = begin_with_values(story, 1);
    struct gossip_store *store = gossip->options.store;
    struct gossip_side side;
    uint64_t ticket;

    for (unsigned i = 0; i < GOSSIP_LEASE; i++)
        assert_int_equal(gossip_publish(gossip, "x", 1, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    gossip->saved_have = gossip->side.mark = 0;
    assert_int_equal(gossip_publish(gossip, "x", 1, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(store->ops->read_side(store, &side), GOSSIP_OK);
    assert_int_equal(side.mark, GOSSIP_LEASE + 2);
    story_end(story);
}
GUARD(side_file_is_never_behind_the_store, WORLD_SQLITE)

/* A full disk or a floor must not make a node forget what it knows of its own run. */
static void node_that_is_made_again_remembers(struct story *story)
{
    struct gossip *gossip = begin_with_values(story, 2);

    for (uint64_t unsaved = 0; unsaved < 2; unsaved++) {
        struct author *own = author_of(story->world, 0);

        gossip->node->lasting.start.was_away = gossip->node->lasting.start.was_set_back = true;
        gossip->node->lasting.start.refused.count = 1;
        own->in_run.first_written = own->in_run.confirmed = 2 + unsaved;
        assert_int_equal(service_make_again(gossip), GOSSIP_OK);
        own = author_of(story->world, 0);
        assert_true(gossip->node->lasting.start.was_away &&
                    gossip->node->lasting.start.was_set_back);
        assert_int_equal(gossip->node->lasting.start.refused.count, 1);
        assert_int_equal(own->in_run.first_written, unsaved ? 0 : 2);
        assert_int_equal(own->in_run.confirmed, 2);
    }
    story_end(story);
}
GUARD(node_that_is_made_again_remembers, WORLD_MEMORY)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORY_TEST(nodes_delete_in_turn),
        STORY_TEST(node_that_catches_up_waits),
        STORY_TEST(who_deletes_nothing),
        STORY_TEST(replaced_value_gets_no_delete),
        STORY_TEST(search_finds_all_that_expires_and_no_more),
        STORY_TEST(expiry_outlives_a_kill_before_its_delete),
        STORY_TEST(entry_without_room_is_saved_later),
        STORY_TEST(damaged_entry_deletes_nothing),
        STORY_TEST(wrong_publications_are_refused),
        STORY_TEST(limit_prunes_only_when_it_must),
        STORY_TEST(limit_waits_a_moment),
        STORY_TEST(repeated_request_waits_for_no_room),
        STORY_TEST(damaged_value_does_not_stop_the_limit),
        STORY_TEST(other_files_count_against_the_limit),
        STORY_TEST(full_disk_is_no_reason_to_prune),
        STORY_TEST(delete_and_removal_get_the_reserve),
        STORY_TEST(ordinary_batch_leaves_the_reserve),
        STORY_TEST(limit_is_looked_at_after_each_commit),
        STORY_TEST(deleted_value_leaves_the_floor_only_in_need),
        STORY_TEST(floor_that_is_being_taken_is_left_alone),
        STORY_TEST(wrong_options_are_refused),
        STORY_TEST(floor_waits_for_its_export),
        STORY_TEST(floor_over_a_cut_names_values),
        STORY_TEST(failing_saver_keeps_the_floor_out),
        STORY_TEST(failing_saver_stops_an_import),
        STORY_TEST(archive_is_signed_unless_a_member_is_old),
        STORY_TEST(stranger_cannot_sign_an_archive),
        STORY_TEST(export_holds_pruning_for_a_minute),
        STORY_TEST(unsaved_record_holds_pruning),
        STORY_TEST(age_counts_from_arrival),
        STORY_TEST(slowest_reader_holds_pruning),
        STORY_TEST(program_is_told_of_pruned_events),
        STORY_TEST(cursor_of_a_fork_hides_no_loss),
        STORY_TEST(reader_notices_each_kind_of_floor),
        cmocka_unit_test(test_cut_covers_only_what_it_takes),
        STORY_TEST(reader_skips_what_no_longer_counts),
        STORY_TEST(reader_shows_only_what_is_new_to_the_program),
        STORY_TEST(reader_skips_what_is_still_to_come),
        STORY_TEST(floor_judges_what_was_still_to_come),
        STORY_TEST(ids_differ_by_writer_and_payload),
        STORY_TEST(cursor_fits_only_its_own_copy),
        STORY_TEST(view_holds_pruning_for_a_minute),
        STORY_TEST(listing_skips_only_deleted_keys),
        STORY_TEST(write_replaces_only_what_it_has_seen),
        STORY_TEST(lost_notices_are_counted),
        STORY_TEST(side_file_is_never_behind_the_store),
        STORY_TEST(node_that_is_made_again_remembers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
