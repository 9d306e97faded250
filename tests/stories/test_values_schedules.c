/*
 * Random schedules of reads, writes, exchanges, restores, forks and evictions. At the end all nodes
 * show the same values, no put is lost, and no replaced value is back. This is judged by what each
 * writer's node held when it read, never by clocks or by the field beside.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

constexpr int NODES = 4;
constexpr int KEYS = 2;
constexpr int STEPS = 70;
constexpr int RECENT_READS = 4;

static const char *const keys[KEYS] = {"a", "b"};

/* Events have the numbers of the checker's history. */
struct reading {
    const char *key;
    char *context;
    char *cursor;
    struct event_set held;  /* The events of the key that counted at the node. */
    struct event_set shown; /* Its values and deletes. */
};

struct writing {
    uint32_t event;
    const struct event_set *may_replace;
    const struct event_set *must_replace;
};

struct schedule {
    struct world *world;
    const struct history *history;
    struct splitmix lots;
    struct reading reads[STEPS];
    unsigned read_count;
    struct writing writes[STEPS];
    unsigned write_count;
    bool has_evicted;
};

static unsigned below(struct schedule *schedule, unsigned bound)
{
    return (unsigned)splitmix_below(&schedule->lots, bound);
}

static uint32_t event_with(const struct history *history, const uint8_t *hash)
{
    uint32_t event = 0;

    while (event < history->event_count &&
           memcmp(history->events[event].hash, hash, GOSSIP_HASH_SIZE) != 0)
        event++;
    assert_true(event < history->event_count);
    return event;
}

static uint32_t event_at(const struct schedule *schedule, unsigned node, struct gossip_dot dot)
{
    struct gossip_event event;

    assert_int_equal(gossip_event_get(world_gossip(schedule->world, node), dot, &event), GOSSIP_OK);
    return event_with(schedule->history, event.hash);
}

static struct event_set held_at(const struct schedule *schedule, unsigned node, const char *key)
{
    const struct gossip_vclock *clock = gossip_clock(world_gossip(schedule->world, node));
    struct event_set held = {};

    for (size_t i = 0; i < clock->count; i++) {
        for (uint64_t seq = 1; seq <= clock->counters[i]; seq++) {
            uint32_t event = event_at(schedule, node, (struct gossip_dot){clock->authors[i], seq});

            if (history_has_key(&schedule->history->events[event], key))
                event_set_add(&held, event);
        }
    }
    return held;
}

static struct event_set shown_at(const struct schedule *schedule, unsigned node, const char *key)
{
    const struct gossip_query query = {
        .size = sizeof(query), .key = key, .with_deletes = true, .partial = true};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values;
    struct event_set shown = {};
    int found;

    assert_int_equal(gossip_values_open(world_gossip(schedule->world, node), &query, &values),
                     GOSSIP_OK);
    while ((found = gossip_values_next(values, &value)) == 1)
        event_set_add(&shown, event_at(schedule, node, value.dot));
    gossip_values_close(values);
    assert_int_equal(found, 0);
    return shown;
}

static bool is_subset(const struct event_set *a, const struct event_set *b)
{
    return event_set_missing(a, b, 0) == HISTORY_NONE;
}

/* ---- Steps. ---- */

static const struct reading *read_key(struct schedule *schedule, unsigned node)
{
    struct reading *read = &schedule->reads[schedule->read_count++];

    read->key = keys[below(schedule, KEYS)];
    read->context = world_context(schedule->world, node, read->key);
    read->cursor = world_cursor(schedule->world, node);
    assert_non_null(read->context);
    assert_non_null(read->cursor);
    read->held = held_at(schedule, node, read->key);
    read->shown = shown_at(schedule, node, read->key);
    return read;
}

static void write_key(struct schedule *schedule, unsigned node, const struct reading *read)
{
    struct gossip_publication put =
        story_put_of(below(schedule, 4) == 0 ? nullptr : "x", read->context);
    struct event_set held;
    int error;

    put.key = read->key;
    put.seen = below(schedule, 2) == 0 ? read->cursor : nullptr;
    error = world_tell_with(schedule->world, node, &put);
    if (error == GOSSIP_ERR_NOT_FOUND)
        return; /* The checker has looked whether an event was missing. */
    assert_int_equal(error, GOSSIP_OK);
    /* A cut since the read may have brought back values that the writer was never shown. */
    held = held_at(schedule, node, read->key);
    schedule->writes[schedule->write_count++] = (struct writing){
        .event = event_at(schedule, node, world_last_result(schedule->world, node).dot),
        .may_replace = &read->held,
        .must_replace = is_subset(&read->held, &held) ? &read->held : &read->shown};
    event_set_clear(&held);
}

/* The time may be too short for all events, or for any. */
static void exchange(struct schedule *schedule, unsigned node, unsigned other)
{
    story_link(schedule->world, node, other);
    world_run(schedule->world, below(schedule, 3 * STORY_SECOND_MS));
    story_part_all(schedule->world);
}

static void restore_from_copies(struct world *world, unsigned node)
{
    world_kill(world, node, VIRTUAL_DAMAGE_NONE);
    assert_true(world_copy_back(world, node));
    world_start(world, node);
}

static void step(struct schedule *schedule)
{
    struct world *world = schedule->world;
    unsigned node = below(schedule, NODES);
    unsigned other = (node + 1 + below(schedule, NODES - 1)) % NODES;
    unsigned back = 1 + below(schedule, RECENT_READS);
    unsigned lot = below(schedule, 100);

    if (!world_takes_part(world, node))
        return;
    if (lot < 20 && back <= schedule->read_count) {
        write_key(schedule, node, &schedule->reads[schedule->read_count - back]);
    } else if (lot < 42) {
        write_key(schedule, node, read_key(schedule, node));
    } else if (lot < 48) {
        read_key(schedule, node);
    } else if (lot < 82) {
        exchange(schedule, node, other);
    } else if (lot < 87) {
        world_heal(world);
        world_run_until(world, world_agrees, 10 * STORY_SECOND_MS);
        story_part_all(world);
    } else if (lot < 89) {
        world_kill(world, node, VIRTUAL_DAMAGE_NONE);
        world_start(world, node);
    } else if (lot < 92) {
        story_back_up(world, node);
    } else if (lot < 94) {
        restore_from_copies(world, node);
    } else if (lot < 99) {
        story_set_back(world, node);
        write_key(schedule, node, read_key(schedule, node));
    } else if (!schedule->has_evicted) {
        schedule->has_evicted = world_evict(world, other, node, splitmix_next(&schedule->lots));
    }
    world_run(world, 1);
}

/* ---- The end. ---- */

static uint32_t original_of(const struct history *history, uint32_t event)
{
    const uint8_t *hash = history->events[event].supersedes;

    return hash == nullptr ? event : event_with(history, hash);
}

/* Whether set has event, its original, or another copy of that. */
static bool has_an_issue(const struct history *history, const struct event_set *set, uint32_t event)
{
    for (uint32_t i = 0; i < history->event_count; i++) {
        if (event_set_has(set, i) && original_of(history, i) == original_of(history, event))
            return true;
    }
    return false;
}

static void judge_event(const struct schedule *schedule, const struct event_set *held,
                        uint32_t event, bool is_shown)
{
    bool may_be_replaced = false;
    char text[HISTORY_TEXT_MAX];

    history_event_text(schedule->history, event, text, sizeof(text));
    for (size_t i = 0; i < schedule->write_count; i++) {
        const struct writing *write = &schedule->writes[i];

        if (is_shown && event_set_has(held, write->event) &&
            event_set_has(write->must_replace, event))
            fail_msg("a replaced value is back: %s", text);
        may_be_replaced =
            may_be_replaced || (has_an_issue(schedule->history, held, write->event) &&
                                has_an_issue(schedule->history, write->may_replace, event));
    }
    if (!is_shown && !may_be_replaced)
        fail_msg("a write is lost: %s", text);
}

static void judge_key(const struct schedule *schedule, const char *key)
{
    unsigned first = world_takes_part(schedule->world, 0) ? 0 : 1;
    struct event_set held = held_at(schedule, first, key);
    struct event_set shown = shown_at(schedule, first, key);

    for (unsigned i = first + 1; i < NODES; i++) {
        struct event_set other = shown_at(schedule, i, key);

        if (world_takes_part(schedule->world, i) &&
            !(is_subset(&shown, &other) && is_subset(&other, &shown)))
            fail_msg("n%u and n%u show different values of %s", first + 1, i + 1, key);
        event_set_clear(&other);
    }
    for (uint32_t i = 0; i < schedule->history->event_count; i++) {
        if (event_set_has(&held, i))
            judge_event(schedule, &held, i, event_set_has(&shown, i));
    }
    event_set_clear(&held);
    event_set_clear(&shown);
}

static struct checker_stats covered;

static void judge_random_schedules(void)
{
    print_message("%u puts written again, %u conflicts read\n", (unsigned)covered.reissued_puts,
                  (unsigned)covered.conflicts_read);
    if (!story_is_short() && getenv("GOSSIP_TEST_SEED") == nullptr)
        assert_true(covered.reissued_puts >= STORY_SEEDS && covered.conflicts_read >= STORY_SEEDS);
}

STORY(random_schedules, .stores = ON_SQLITE, .then = judge_random_schedules)
{
    struct world *world = story_begin(story, NODES);
    struct schedule schedule = {
        .world = world, .history = checker_history(world_checker(world)), .lots = {story->seed}};
    struct checker_stats stats;

    for (unsigned i = 0; i < NODES; i++)
        story_back_up(world, i);
    story_meet(world);
    story_part_all(world);
    for (unsigned i = 0; i < STEPS; i++)
        step(&schedule);
    world_tell_evictions(world);
    story_settle(world);
    world_read_all(world);
    for (size_t i = 0; i < KEYS; i++)
        judge_key(&schedule, keys[i]);

    checker_stats(world_checker(world), &stats);
    covered.reissued_puts += stats.reissued_puts;
    covered.conflicts_read += stats.conflicts_read;
    for (size_t i = 0; i < schedule.read_count; i++) {
        free(schedule.reads[i].context);
        free(schedule.reads[i].cursor);
        event_set_clear(&schedule.reads[i].held);
        event_set_clear(&schedule.reads[i].shown);
    }
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
