/*
 * Which node deletes a value that has expired, and when. Each case tests one condition.
 */
#include "gossip/format/archive.h"
#include "gossip/format/token.h"
#include "gossip/view.h"
#include "tests/stories/mocked_room.h"
#include "tests/support/by_hand.h"

/* For how long a paused node waits until it asks for a delete, up to NEVER_MS. */
static uint64_t wait_for_delete(struct world *world, struct gossip *gossip, uint64_t *renewed_ms)
{
    uint64_t ms = 0;

    for (; gossip->ttl.asked == 0 && ms < NEVER_MS; ms += 25) {
        pass(world, gossip, 25);
        if (renewed_ms != nullptr)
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
    assert_in_range(wait_for_delete(story->world, gossip, nullptr), ms - 200, ms + 100);
    story_end(story);
}

STORY(nodes_delete_in_turn, .stores = IN_MEMORY, .seed = 1)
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

/* A renewal of the value, or another node's delete, may be among the events that are coming. */
STORY(node_that_catches_up_waits, .stores = IN_MEMORY, .seed = 1)
{
    struct gossip *nodes[3];
    struct authors *authors;

    for (size_t i = 0; i < 2; i++) {
        begin_expiring(story, nodes);
        nodes[1]->node->peers.items[i]->pull.open = true;
        assert_in_range(wait_for_delete(story->world, nodes[1], nullptr), PATIENCE_MS,
                        NEVER_MS - 1);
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

STORY(who_deletes_nothing, .stores = IN_MEMORY, .seed = 1)
{
    for (unsigned i = 0; i < 5; i++) {
        struct world *world = begin(story, 1);
        struct gossip *gossip = pause_all(world);

        put(gossip, "a", TTL_MS);
        gossip->node->has_left = i == 0;
        gossip->node->standing.end = i == 1 ? &some_end : nullptr;
        gossip->is_start_unsaved = i == 2;
        gossip->node->space.is_read_only = i == 3;
        if (i == 4)
            gossip->options.transport = nullptr;
        assert_int_equal(wait_for_delete(world, gossip, nullptr), NEVER_MS);
        story_end(story);
    }
}

/* The later put has the same author, or the same seq. */
STORY(replaced_value_gets_no_delete, .stores = IN_MEMORY, .seed = 1)
{
    for (unsigned writer = 0; writer < 2; writer++) {
        struct world *world = begin(story, 2);
        struct gossip *gossip = pause_all(world);

        put(gossip, "a", STORY_MINUTE_MS);
        settle(world);
        put(world_gossip(world, writer), "a", 0);
        settle(world);
        assert_int_equal(wait_for_delete(world, gossip, nullptr), NEVER_MS);
        authors_set_cut(&gossip->node->authors, author_of(world, writer),
                        2 - writer); /* That brings the value back. */
        assert_in_range(wait_for_delete(world, gossip, nullptr), STORY_MINUTE_MS, NEVER_MS - 1);
        story_end(story);
    }
}

/* A search meets values without a ttl, among the events and in the floor. */
STORY(search_finds_all_that_expires_and_no_more, .stores = IN_MEMORY, .seed = 1)
{
    constexpr int LASTING = 300; /* More than a search looks at in one turn. */

    for (unsigned prunes = 0; prunes < 2; prunes++) {
        struct world *world = begin(story, 1);
        struct gossip *gossip = pause_all(world);
        struct gossip_transport *transport = gossip->options.transport;

        gossip->options.transport = nullptr; /* So it notes no value. */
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

STORY(expiry_outlives_a_kill_before_its_delete, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 1);
    struct gossip *gossip = pause_all(world);

    put(gossip, "a", 3 * STORY_MINUTE_MS);
    assert_in_range(wait_for_delete(world, gossip, nullptr), 3 * STORY_MINUTE_MS, NEVER_MS - 1);
    pass(world, gossip, 2 * STORY_MINUTE_MS);
    assert_int_equal(ttl_work(gossip), GOSSIP_OK);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_start(world, 0);
    assert_int_equal(count_values(world_gossip(world, 0)), 1);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_int_equal(count_values(world_gossip(world, 0)), 0);
    story_end(story);
}

static int refuse_entries(struct gossip_table *, const struct gossip_entry *, size_t)
{
    return GOSSIP_ERR_FULL;
}

STORY(entry_without_room_is_saved_later, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 1);
    struct gossip *gossip = pause_all(world);
    const struct gossip_table_ops *ops = gossip->options.table->ops;
    struct gossip_table_ops full = *ops;

    full.save = refuse_entries;
    gossip->options.table->ops = &full;
    put(gossip, "a", TTL_MS);
    assert_int_equal(wait_for_delete(world, gossip, nullptr), NEVER_MS);
    gossip->options.table->ops = ops;
    assert_in_range(wait_for_delete(world, gossip, nullptr), 0, 11 * STORY_SECOND_MS);
    story_end(story);
}

STORY(damaged_entry_deletes_nothing, .stores = IN_MEMORY, .seed = 1)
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

STORY(wrong_publications_are_refused, .stores = IN_MEMORY, .seed = 1)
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

int main(void)
{
    return STORIES_RUN();
}
