/*
 * Conditional writes at nodes that lack their values.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "gossip/library/handle.h"
#include "gossip/library/reads/lacking.h"
#include "gossip/reader.h"

enum { OLD, NEW };
constexpr int ALONE_MS = 10000;
constexpr int RESULTS_MAX = 4;

/* What the node NEW has answered. */
static struct {
    int errors[RESULTS_MAX];
    size_t count;
} results;

static void note_result(void *, unsigned node, const struct gossip_result *result)
{
    if (node == NEW && results.count < RESULTS_MAX)
        results.errors[results.count++] = result->error;
}

static bool has_no_write_left(struct world *world)
{
    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (world_asked(world, i) > 0)
            return false;
    }
    return true;
}

static void set_default(struct world *world, unsigned node, const char *key, bool complete,
                        uint64_t timeout_ms)
{
    struct gossip_publication put = story_put_of("off", nullptr);

    put.key = key;
    put.condition = GOSSIP_IF_ABSENT;
    put.complete = complete;
    put.timeout_ms = timeout_ms;
    assert_true(world_publish_with(world, node, &put));
}

/* Writes so many values of 200 bytes at OLD, and last the key. */
static void fill(struct world *world, unsigned count)
{
    char value[201] = "";
    char key[16];

    memset(value, 'v', sizeof(value) - 1);
    for (unsigned i = 0; i < count; i++) {
        struct gossip_publication put = story_put_of(value, nullptr);

        snprintf(key, sizeof(key), "k%u", i);
        put.key = key;
        assert_true(world_publish_with(world, OLD, &put));
    }
    assert_true(world_run_until(world, has_no_write_left, STORY_MINUTE_MS));
    story_puts(world, OLD, "on");
}

/* NEW has just been started. */
static struct world *begin(struct story *story, unsigned values)
{
    struct world *world = story_begin(story, 1);

    fill(world, values);
    assert_int_equal(world_add(world), NEW);
    results.count = 0;
    world_set_listener(world, note_result, nullptr);
    return world;
}

/* NEW has had the values, and has just been restarted, cut off. */
static struct world *begin_restarted(struct story *story)
{
    struct world *world = story_begin(story, 2);

    world_run(world, STORY_MINUTE_MS);
    world_stop(world, NEW);
    fill(world, 0);
    world_isolate(world, NEW);
    world_start(world, NEW);
    results.count = 0;
    world_set_listener(world, note_result, nullptr);
    return world;
}

/* The values need longer than both the wait for a peer and the patience with a stall. */
STORY(condition_waits_while_values_come, .seeds = 2)
{
    struct world *world = begin(story, 600);
    uint64_t began_ms = world_now(world);

    virtual_network_set_default(
        world_network(world),
        &(struct virtual_link){.latency_ms = 20, .bandwidth = 1500, .queue_size = 4000});
    set_default(world, NEW, STORY_KEY, false, 0);
    assert_true(world_publish(world, NEW, "later", 5));
    set_default(world, NEW, "nobody's", false, 0);
    assert_true(world_run_until(world, has_no_write_left, STORY_HOUR_MS));
    assert_true(world_now(world) - began_ms > STALL_MS);
    assert_int_equal(results.count, 3);
    assert_int_equal(results.errors[0], GOSSIP_ERR_STALE);
    assert_int_equal(results.errors[1], GOSSIP_OK);
    assert_int_equal(results.errors[2], GOSSIP_OK);
    assert_string_equal(story_values(world, NEW), "on");
    story_end(story);
}

STORY(cut_off_node_ends_each_wait, .seeds = 2)
{
    static const struct {
        uint64_t timeout_ms;
        uint64_t end_ms;
        int error;
        bool complete;
        bool is_new;
    } rows[] = {
        {0, ALONE_MS, GOSSIP_OK, false, false},
        {30000, ALONE_MS, GOSSIP_OK, false, false},
        {2000, ALONE_MS, GOSSIP_OK, false, false},
        {0, STALL_MS, GOSSIP_ERR_NOT_FOUND, false, true},
        {30000, 30000, GOSSIP_ERR_NOT_FOUND, false, true},
        {2000, 2000, GOSSIP_ERR_NOT_FOUND, false, true},
        {2000, 2000, GOSSIP_ERR_NOT_FOUND, true, true},
        {0, STALL_MS, GOSSIP_ERR_NOT_FOUND, true, true},
        {90000, 90000, GOSSIP_ERR_NOT_FOUND, true, true},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct world *world = rows[i].is_new ? begin(story, 0) : begin_restarted(story);

        world_isolate(world, NEW);
        set_default(world, NEW, STORY_KEY, rows[i].complete, rows[i].timeout_ms);
        world_run(world, rows[i].end_ms - 100);
        assert_int_equal(results.count, 0);
        world_run(world, 200);
        assert_int_equal(results.count, 1);
        assert_int_equal(results.errors[0], rows[i].error);
        assert_string_equal(story_values(world, NEW), rows[i].error == GOSSIP_OK ? "off" : "");
        story_end(story);
    }
}

/* The world knows no clients, so this runs the node by itself, and the world does not go on. */
STORY(timeout_runs_once_the_earlier_write_is_done, .seeds = 2)
{
    struct world *world = story_begin_with(story, 1, &(struct world_options){.unchecked = true});
    struct gossip *gossip = world_gossip(world, world_add(world));
    struct gossip_publication put = story_put_of("off", nullptr);
    struct gossip_result result;
    uint64_t ticket;

    world_isolate(world, NEW);
    world_run(world, 2 * ALONE_MS);
    set_default(world, NEW, STORY_KEY, true, STALL_MS);
    put.client = 2;
    put.key = "other";
    assert_int_equal(gossip_publish_with(gossip, &put, &ticket), GOSSIP_OK);
    put.key = STORY_KEY;
    put.condition = GOSSIP_IF_ABSENT;
    put.timeout_ms = 500;
    assert_int_equal(gossip_publish_with(gossip, &put, &ticket), GOSSIP_OK);
    while (gossip_timeout_ms(gossip) == 0)
        assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(gossip_result_pop(gossip, &result), 1);
    assert_int_equal(conditions_deadline_ms(gossip), handle_now_ms(gossip) + 500);
    story_end(story);
}

/* A plain put waits out the start whatever its timeout, and so does a conditional one. */
STORY(timeout_runs_only_while_values_come, .seeds = 2)
{
    struct world *world = begin(story, 600);

    virtual_network_set_default(
        world_network(world),
        &(struct virtual_link){.latency_ms = 20, .bandwidth = 1500, .queue_size = 4000});
    set_default(world, NEW, STORY_KEY, false, 2000);
    world_run(world, 1900);
    assert_int_equal(results.count, 0);
    assert_true(world_run_until(world, has_no_write_left, ALONE_MS));
    assert_int_equal(results.errors[0], GOSSIP_ERR_NOT_FOUND);

    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 1});
    assert_true(world_run_until(world, world_agrees, STORY_HOUR_MS));
    world_run(world, ALONE_MS);
    world_stop(world, OLD);
    world_stop(world, NEW);
    world_start(world, NEW);
    set_default(world, NEW, "nobody's", false, 2000);
    assert_true(world_run_until(world, has_no_write_left, STORY_MINUTE_MS));
    assert_int_equal(results.errors[1], GOSSIP_OK);
    world_start(world, OLD);
    story_end(story);
}

static void count_notice(void *count, uint64_t, const char *line)
{
    *(unsigned *)count += strcmp(line, "n2 notices: incomplete " STORY_KEY) == 0;
}

STORY(full_node_deletes_at_once_and_names_the_key, .stores = ON_SQLITE, .seeds = 2)
{
    const struct gossip_publication delete = story_put_of(nullptr, nullptr);
    struct world *world = story_begin(story, 1);
    unsigned count = 0;

    world_set_limit(world, 64 << 20);
    world_isolate(world, world_add(world));
    world_run(world, 2 * ALONE_MS);
    story_puts(world, NEW, "own");
    world_set_other_files(world, NEW, 60 << 20);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_true(world_gossip(world, NEW)->node->space.is_at_limit);
    world_set_narrator(world, count_notice, &count);
    assert_int_equal(world_tell_with(world, NEW, &delete), GOSSIP_OK);
    assert_int_equal(count, 1);
    world_set_narrator(world, nullptr, nullptr);
    story_end(story);
}

enum reading { READING_VALUES, READING_HISTORY, READING_READER, READING_LOG, READINGS };

/* Returns how many notices say that the node lacks its values. */
static unsigned read_once(struct gossip *gossip, enum reading reading)
{
    const struct gossip_query query = {.size = sizeof(query), .key = STORY_KEY, .partial = true};
    struct gossip_values *values = nullptr;
    struct gossip_history *history = nullptr;
    struct gossip_reader *reader = nullptr;
    struct gossip_log *log = nullptr;
    struct gossip_notice notice;
    unsigned count = 0;

    if (reading == READING_VALUES)
        assert_int_equal(gossip_values_open(gossip, &query, &values), GOSSIP_OK);
    else if (reading == READING_HISTORY)
        assert_int_equal(gossip_history_open_with(gossip, &query, &history), GOSSIP_OK);
    else if (reading == READING_READER)
        assert_int_equal(gossip_reader_open(gossip, nullptr, &reader), GOSSIP_OK);
    else
        assert_int_equal(gossip_log_open(gossip, GOSSIP_LOG_EVENTS, &log), GOSSIP_OK);
    gossip_values_close(values);
    gossip_history_close(history);
    gossip_reader_close(reader);
    gossip_log_close(log);
    while (gossip_notice_pop(gossip, &notice) == 1)
        count += notice.kind == GOSSIP_NOTICE_INCOMPLETE && notice.number == 0;
    return count;
}

STORY(first_read_says_that_values_lack, .seeds = 2)
{
    for (enum reading reading = 0; reading < READINGS; reading++) {
        struct world *world = story_begin_with(story, 1, &(struct world_options){.nodes_max = 2});

        fill(world, 0);
        world_isolate(world, world_add(world));
        world_run(world, 2 * ALONE_MS);
        assert_int_equal(read_once(world_gossip(world, OLD), reading), 0);
        assert_int_equal(read_once(world_gossip(world, NEW), reading), 1);
        assert_int_equal(read_once(world_gossip(world, NEW), reading), 0);
        story_end(story);
    }
}

STORY(peer_dies_while_values_come, .seeds = 2)
{
    struct world *world = begin(story, 600);

    virtual_network_set_default(
        world_network(world),
        &(struct virtual_link){.latency_ms = 20, .bandwidth = 1500, .queue_size = 4000});
    set_default(world, NEW, STORY_KEY, false, 0);
    world_run(world, 2 * ALONE_MS);
    world_kill(world, OLD, VIRTUAL_DAMAGE_NONE);
    world_run(world, ALONE_MS / 2);
    assert_int_equal(results.count, 0);
    assert_true(world_run_until(world, has_no_write_left, STALL_MS));
    assert_int_equal(results.errors[0], GOSSIP_ERR_NOT_FOUND);
    story_end(story);
}

STORY(restarted_node_waits, .seeds = 4)
{
    struct world *world = story_begin(story, 2);

    world_stop(world, NEW);
    fill(world, 500);
    world_start(world, NEW);
    set_default(world, NEW, STORY_KEY, false, 0);
    assert_true(world_run_until(world, has_no_write_left, STORY_MINUTE_MS));
    assert_int_equal(world_last_result(world, NEW).error, GOSSIP_ERR_STALE);
    story_end(story);
}

STORY(ten_new_nodes_change_no_value, .stores = IN_MEMORY, .seeds = 1, .is_dear = true)
{
    constexpr int KEYS = 20000;
    constexpr int NEW_NODES = 10;
    struct world *world = story_begin_with(
        story, 1, &(struct world_options){.nodes_max = 1 + NEW_NODES, .unchecked = true});
    char key[16];

    fill(world, KEYS);
    for (unsigned i = 0; i < NEW_NODES; i++) {
        snprintf(key, sizeof(key), "k%u", KEYS - 1 - i * (KEYS / NEW_NODES));
        set_default(world, world_add(world), key, false, 0);
    }
    assert_true(world_run_until(world, has_no_write_left, STORY_HOUR_MS));
    for (unsigned i = 1; i <= NEW_NODES; i++)
        assert_int_equal(world_last_result(world, i).error, GOSSIP_ERR_STALE);
    story_end(story);
}

/* ---- The table of docs/explanation/values.md. Released programs rely on each of its cells. ----
 */

enum outcome { AT_ONCE, WITH_VALUES, ALONE, TIMES_OUT, GIVES_UP };
enum age { IS_READY, IS_NEW, IS_RESTARTED };
constexpr int TIMEOUT_MS = 3000;

/* OLD has the key, so the write is refused as STALE if NEW judges it by the cluster's values. */
static enum outcome outcome_of(struct story *story, enum age age, bool has_peer, bool complete,
                               uint64_t timeout_ms)
{
    struct world *world = story_begin(story, age == IS_NEW ? 1 : 2);
    uint64_t took_ms;
    int error;

    if (age == IS_RESTARTED) {
        world_run(world, STORY_MINUTE_MS); /* NEW has its values long before that. */
        world_stop(world, NEW);
    }
    fill(world, 1);
    world_run(world, STORY_MINUTE_MS);
    if (!has_peer)
        world_stop(world, OLD);
    if (age == IS_NEW)
        world_add(world);
    if (age == IS_RESTARTED)
        world_start(world, NEW);
    took_ms = world_now(world);
    set_default(world, NEW, STORY_KEY, complete, timeout_ms);
    assert_true(world_run_until(world, has_no_write_left, STORY_HOUR_MS));
    took_ms = world_now(world) - took_ms;
    error = world_last_result(world, NEW).error;
    story_end(story);
    if (error == GOSSIP_ERR_STALE)
        return took_ms <= 1 ? AT_ONCE : WITH_VALUES;
    if (error == GOSSIP_OK) {
        assert_in_range(took_ms, ALONE_MS, ALONE_MS + 100);
        return ALONE;
    }
    assert_int_equal(error, GOSSIP_ERR_NOT_FOUND);
    assert_in_range(took_ms - (timeout_ms != 0 ? timeout_ms : STALL_MS), 0, 100);
    return timeout_ms != 0 ? TIMES_OUT : GIVES_UP;
}

STORY(outcomes_are_those_of_the_manual, .seeds = 2)
{
    static const struct {
        enum age age;
        bool has_peer;
        enum outcome outcomes[4]; /* Plain, with a timeout, with complete, and with both. */
    } rows[] = {
        {IS_READY, true, {AT_ONCE, AT_ONCE, AT_ONCE, AT_ONCE}},
        {IS_READY, false, {AT_ONCE, AT_ONCE, AT_ONCE, AT_ONCE}},
        {IS_NEW, true, {WITH_VALUES, WITH_VALUES, WITH_VALUES, WITH_VALUES}},
        {IS_RESTARTED, true, {WITH_VALUES, WITH_VALUES, WITH_VALUES, WITH_VALUES}},
        {IS_NEW, false, {GIVES_UP, TIMES_OUT, GIVES_UP, TIMES_OUT}},
        {IS_RESTARTED, false, {ALONE, ALONE, ALONE, TIMES_OUT}},
    };

    for (size_t row = 0; row < sizeof(rows) / sizeof(rows[0]); row++) {
        for (unsigned column = 0; column < 4; column++) {
            enum outcome outcome = outcome_of(story, rows[row].age, rows[row].has_peer, column >= 2,
                                              column % 2 ? TIMEOUT_MS : 0);

            if (outcome != rows[row].outcomes[column])
                fail_msg("row %zu, column %u has the outcome %d", row, column, (int)outcome);
        }
    }
    assert_int_equal(outcome_of(story, IS_RESTARTED, false, true, 2 * ALONE_MS), ALONE);
}

int main(void)
{
    return STORIES_RUN();
}
