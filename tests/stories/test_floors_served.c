/*
 * A run that begins right above the floor names the hash of a pruned event as its previous hash.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/library/service.h"
#include "tests/support/evil.h"

constexpr int NODES = 4;

static void publish(struct world *world, unsigned node, size_t size)
{
    static const uint8_t payload[GOSSIP_PAYLOAD_MAX];

    assert_true(world_publish(world, node, payload, size));
}

/* n1 writes an event and prunes it. */
static void make_floor(struct world *world, uint8_t ret_hash[GOSSIP_HASH_SIZE])
{
    const struct authors *authors = &world_gossip(world, 0)->node->authors;
    const struct gossip_retention all = {.size = sizeof(all)};
    struct gossip_pruned pruned;

    story_tells(world, 0, "pruned");
    memcpy(ret_hash, authors->items[story_author(world, 0, 0)]->stored.head_hash, GOSSIP_HASH_SIZE);
    world_ask_members(world, 0);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_prune(world, 0, &all, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.events, 1);
}

/* A new member asks n1 for all events above the floor. Those of n1 come first. */
static void check_first_part(struct world *world, const uint8_t *previous)
{
    static struct wire_arena arena;
    struct wire_pull pull = {
        .events = GOSSIP_WINDOW_EVENTS, .size = GOSSIP_WINDOW_BYTES, .want_count = NODES};
    struct evil *asker = evil_create(world, "asker");
    uint8_t ids[NODES][GOSSIP_ID_SIZE];
    struct evil_message message;
    struct wire_part part;

    for (unsigned i = 0; i < NODES; i++) {
        evil_honest_id(world, i, ids[i]);
        pull.wants[i] = (struct wire_want){.author = ids[i], .first = i == 0 ? 2 : 1, .last = 4};
    }
    assert_true(evil_join(asker, 0));
    evil_forget(asker);
    message.size = wire_encode_pull(&pull, message.data, sizeof(message.data));
    evil_send(asker, 0, MESSAGE_PULL, message.data, message.size);
    assert_true(evil_take_kind(asker, 0, MESSAGE_PART, &message));
    assert_true(wire_decode_part(&arena, message.data, message.size, &part));
    assert_true(part.run.first == 2 && part.run.last == 4 && part.run.offset == 0);
    assert_memory_equal(part.run.previous, previous, GOSSIP_HASH_SIZE);
    evil_destroy_all(world);
}

static void serve(struct story *story, size_t size)
{
    struct world *world = story_begin_with(
        story, NODES,
        &(struct world_options){
            .unchecked = true, .crypto = WORLD_SODIUM, .payload_max = GOSSIP_PAYLOAD_MAX});
    uint8_t hash[GOSSIP_HASH_SIZE];

    world_run(world, STORY_MINUTE_MS);
    make_floor(world, hash);
    publish(world, 0, 1);
    publish(world, 0, size);
    for (unsigned i = 0; i < NODES; i++) {
        publish(world, i, size);
        world_run(world, STORY_MINUTE_MS);
    }
    assert_true(story_agrees(world));
    check_first_part(world, hash);
    story_end(story);
}

STORY(run_from_memory, .seeds = 1)
{
    serve(story, 1);
}

/* To choose the run, the node reads five large events. It keeps only four in memory. */
STORY(run_that_is_read_again, .seeds = 1, .is_dear = true)
{
    serve(story, GOSSIP_PAYLOAD_MAX);
}

int main(void)
{
    return STORIES_RUN();
}
