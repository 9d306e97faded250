/*
 * Views, readers and values that expire, in a virtual world. Each node has a program with a copy of
 * the values under "k", and with the ids that it has read. Both outlive the process.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/library/reads/reader.h"
#include "gossip/membership.h"
#include "gossip/values/key_index.h"
#include "gossip/view.h"

constexpr int NODES = 5;
constexpr int KEYS = 12;
constexpr int PUTS_MAX = 400;
constexpr int TEXT_SIZE = 512;
constexpr int ID_SIZE = 33;

struct program {
    struct gossip_view *view;
    struct gossip_reader *reader;
    char copy[KEYS][TEXT_SIZE];  /* By the number in the key: its values. */
    char saved[KEYS][TEXT_SIZE]; /* The copy as of view_cursor. */
    bool is_shown[KEYS];         /* In this round. */
    char view_cursor[64];
    char *cursor;
    bool has_read[PUTS_MAX];
    unsigned resets;
    unsigned losses;
};

struct put {
    char id[ID_SIZE];
};

static struct program programs[NODES];
static struct put puts_made[PUTS_MAX];
static unsigned put_count;
static const struct gossip_retention keep_none = {.size = sizeof(keep_none)};

static void close_program(struct program *program)
{
    gossip_view_close(program->view);
    gossip_reader_close(program->reader);
    program->view = nullptr;
    program->reader = nullptr;
}

static struct world *begin(struct story *story, unsigned nodes)
{
    struct world *world = story_begin_with(
        story, nodes,
        &(struct world_options){.unchecked = true, .index_every = 16, .budget = STORY_BUDGET});

    put_count = 0;
    story_meet(world);
    return world;
}

static void end(struct story *story)
{
    story_end(story);
    for (unsigned i = 0; i < NODES; i++) {
        close_program(&programs[i]);
        free(programs[i].cursor);
    }
    memset(programs, 0, sizeof(programs));
}

static void add_values(struct gossip_values *values, char ret_text[TEXT_SIZE])
{
    struct gossip_value value = {.size = sizeof(value)};
    size_t size = 0;
    int found;

    ret_text[0] = '\0';
    while ((found = gossip_values_next(values, &value)) == 1)
        size += (size_t)snprintf(ret_text + size, TEXT_SIZE - size, "%s%.*s", size > 0 ? " " : "",
                                 (int)value.data_size, value.data);
    assert_int_equal(found, 0);
}

/* Lent until the next call. */
static const char *values_of(struct world *world, unsigned node, unsigned number)
{
    static char text[TEXT_SIZE];
    struct gossip_values *values;
    char key[16];

    snprintf(key, sizeof(key), "k%u", number);
    assert_int_equal(gossip_values_open(world_gossip(world, node),
                                        &(struct gossip_query){sizeof(struct gossip_query), key},
                                        &values),
                     GOSSIP_OK);
    add_values(values, text);
    gossip_values_close(values);
    return text;
}

/* The value is the number of the put, and so is the once key of every other one. */
static void put(struct world *world, unsigned node, unsigned number, uint64_t ttl_ms)
{
    char key[16];
    char text[16];
    struct gossip_publication put = {.size = sizeof(put), .key = key, .ttl_ms = ttl_ms};

    assert_true(put_count < PUTS_MAX);
    snprintf(key, sizeof(key), "%c%u", number < KEYS ? 'k' : 'x', number);
    snprintf(text, sizeof(text), "%u", put_count);
    put.data = text;
    put.data_size = strlen(text);
    if (put_count % 2 == 0) {
        put.once = text;
        put.once_size = strlen(text);
    }
    puts_made[put_count++] = (struct put){};
    world_publish_with(world, node, &put);
    world_run(world, 1);
}

static unsigned number_in(const uint8_t *data, size_t size)
{
    char text[16];

    snprintf(text, sizeof(text), "%.*s", (int)size, data);
    return (unsigned)strtoul(text, nullptr, 10);
}

/* ---- The program. ---- */

/* NULL while its process is down. */
static struct program *program_of(struct world *world, unsigned node)
{
    struct program *program = &programs[node];
    struct gossip *gossip = world_gossip(world, node);

    if (program->reader != nullptr && program->reader->gossip == nullptr)
        close_program(program);
    if (gossip == nullptr)
        return nullptr;
    if (program->reader == nullptr) {
        memset(program->is_shown, 0, sizeof(program->is_shown));
        memcpy(program->copy, program->saved, sizeof(program->copy));
        assert_int_equal(gossip_reader_open(gossip, program->cursor, &program->reader), GOSSIP_OK);
        assert_int_equal(gossip_view_open(gossip, "k",
                                          *program->view_cursor ? program->view_cursor : nullptr,
                                          &program->view),
                         GOSSIP_OK);
        if (node % 2 == 1)
            gossip_view_unsorted(program->view);
    }
    return program;
}

static void take_change(struct program *program, const struct gossip_change *change)
{
    if (change->kind == GOSSIP_CHANGE_KEY) {
        unsigned number = (unsigned)strtoul(change->key + 1, nullptr, 10);

        assert_true(change->key[0] == 'k' && !program->is_shown[number]);
        program->is_shown[number] = true;
        add_values(change->values, program->copy[number]);
        assert_int_equal(change->data == nullptr, program->copy[number][0] == '\0');
        assert_true(change->data == nullptr ||
                    memcmp(change->data, program->copy[number], change->data_size) == 0);
    } else if (change->kind != GOSSIP_CHANGE_BUSY) {
        memset(program->is_shown, 0, sizeof(program->is_shown));
        snprintf(program->view_cursor, sizeof(program->view_cursor), "%s",
                 change->kind == GOSSIP_CHANGE_CURRENT ? change->cursor : "");
    }
    if (change->kind == GOSSIP_CHANGE_CURRENT)
        memcpy(program->saved, program->copy, sizeof(program->copy));
    if (change->kind == GOSSIP_CHANGE_RESET) {
        memset(program->copy, 0, sizeof(program->copy));
        program->resets++;
    }
}

/* The view has exactly the events of the clock. */
static void require_clock(const struct gossip_view *view, const struct gossip_vclock *clock)
{
    for (size_t i = 0; i < clock->count; i++) {
        struct gossip_dot dot = {clock->authors[i], clock->counters[i]};

        assert_true(gossip_view_has(view, dot));
        dot.seq++;
        assert_false(gossip_view_has(view, dot));
    }
}

/* Takes at most so many changes. If there are no more, the copy must be right. */
static void view(struct world *world, unsigned node, unsigned most)
{
    struct program *program = program_of(world, node);
    struct gossip_change change = {.size = sizeof(change)};
    int found = 1;

    if (program == nullptr)
        return;
    for (; most > 0 && (found = gossip_view_next(program->view, &change)) == 1; most--)
        take_change(program, &change);
    assert_true(found >= 0);
    world_wake(world, &world->nodes[node]);
    if (found == 1 || key_index_backlog(world_gossip(world, node)->node) > 0)
        return;
    assert_true(*program->view_cursor);
    for (unsigned i = 0; i < KEYS; i++)
        assert_string_equal(program->copy[i], values_of(world, node, i));
    require_clock(program->view, gossip_clock(world_gossip(world, node)));
}

static void take_event(struct program *program, const struct gossip_event *event)
{
    struct put *made = &puts_made[number_in(event->data, event->size)];

    if (made->id[0] == '\0')
        memcpy(made->id, gossip_reader_id(program->reader), ID_SIZE);
    assert_string_equal(made->id, gossip_reader_id(program->reader));
    for (const struct put *other = puts_made; other < puts_made + put_count; other++)
        assert_true(other == made || strcmp(other->id, made->id) != 0);
    program->has_read[made - puts_made] = true;
}

static void read_events(struct world *world, unsigned node, unsigned most)
{
    struct program *program = program_of(world, node);
    struct gossip_event event;
    int found;

    if (program == nullptr)
        return;
    for (; most > 0 && (found = gossip_reader_next(program->reader, &event)) != 0; most--) {
        if (found == GOSSIP_ERR_PRUNED) {
            assert_int_equal(gossip_reader_next(program->reader, &event), GOSSIP_ERR_PRUNED);
            assert_true(gossip_reader_accept_loss(program->reader) > 0);
            program->losses++;
            continue;
        }
        assert_int_equal(found, 1);
        if (event.data != nullptr)
            take_event(program, &event);
    }
    free(program->cursor);
    program->cursor = strdup(gossip_reader_cursor(program->reader));
}

static uint64_t prune(struct world *world, unsigned node)
{
    struct gossip_pruned pruned = {.size = sizeof(pruned)};

    world_ask_members(world, node);
    world_run(world, 5 * STORY_SECOND_MS);
    world_prune(world, node, &keep_none, &pruned);
    return pruned.events;
}

static void restart(struct world *world, unsigned node)
{
    world_stop(world, node);
    world_start(world, node);
}

/* ---- Views and readers. ---- */

STORY(view_has_a_write_from_its_current_on, .seeds = 1)
{
    struct world *world = begin(story, 1);
    struct gossip_dot dot;

    put(world, 0, 1, 0);
    world_run(world, STORY_MINUTE_MS);
    view(world, 0, UINT32_MAX);
    put(world, 0, 2, 0);
    world_run(world, STORY_SECOND_MS);
    dot = (struct gossip_dot){gossip_self(world_gossip(world, 0)), 2};
    assert_false(gossip_view_has(programs[0].view, dot));
    while (!*programs[0].copy[2]) {
        view(world, 0, 1);
        assert_false(gossip_view_has(programs[0].view, dot));
    }
    view(world, 0, 1);
    assert_true(gossip_view_has(programs[0].view, dot));
    assert_false(gossip_view_has(programs[0].view, (struct gossip_dot){UINT32_MAX, 1}));
    end(story);
}

STORY(view_follows_an_eviction, .seeds = 2)
{
    struct world *world = begin(story, 3);

    put(world, 0, 1, 0);
    story_meet(world);
    world_isolate(world, 0);
    put(world, 2, 1, 0);
    world_run(world, STORY_MINUTE_MS);
    view(world, 1, UINT32_MAX);
    assert_string_equal(programs[1].copy[1], "1");
    restart(world, 1);
    view(world, 1, UINT32_MAX);
    assert_int_equal(programs[1].resets, 1); /* Its cursor fits. */
    assert_true(world_evict_by(world, 2, 0));
    world_rejoin(world, 0);
    world_run(world, 5 * STORY_MINUTE_MS);
    view(world, 1, UINT32_MAX);
    assert_string_equal(programs[1].copy[1], "0");
    end(story);
}

STORY(pruning_waits_for_them, .seeds = 2)
{
    struct world *world = begin(story, 2);

    view(world, 0, UINT32_MAX);
    put(world, 1, 1, 0);
    put(world, 1, 2, 0);
    assert_int_equal(prune(world, 0), 0);
    world_run(world, 2 * STORY_MINUTE_MS); /* The view is given up, the reader never. */
    assert_int_equal(prune(world, 0), 0);
    read_events(world, 0, 1);
    assert_int_equal(prune(world, 0), 0); /* It may still commit that. */
    read_events(world, 0, 1);
    assert_int_equal(prune(world, 0), 1);
    view(world, 0, UINT32_MAX);
    assert_int_equal(programs[0].resets, 2);
    assert_int_equal(programs[0].losses, 0);
    end(story);
}

/* Node 0 has read kept values ahead when more join them. Node 1 has deferred events that go. */
STORY(listing_outlasts_pruning, .seeds = 1)
{
    struct world *world = begin(story, 2);

    for (unsigned i = 0; i < 9; i++)
        put(world, 0, i, 0);
    assert_int_equal(prune(world, 0), 9);
    put(world, 1, 9, 0);
    put(world, 1, 7, 0);
    world_run(world, STORY_MINUTE_MS);
    for (unsigned node = 0; node < 2; node++) {
        struct gossip *gossip = world_gossip(world, node);

        read_events(world, node, UINT32_MAX);
        world_run(world, STORY_MINUTE_MS);
        read_events(world, node, 1); /* Now it holds nothing back. */
        view(world, node, 8);
        assert_int_equal(readers_first_needed(gossip) == 1, node == 1);
        world_run(world, 2 * STORY_MINUTE_MS);
        assert_true(prune(world, node) > 0);
        view(world, node, UINT32_MAX);
        assert_int_equal(programs[node].resets, 1 + node);
        assert_string_equal(programs[node].copy[9], "9");
    }
    end(story);
}

STORY(loss_stays_until_accepted, .seeds = 2)
{
    struct world *world = begin(story, 2);
    struct gossip_event event;
    char *token;

    read_events(world, 0, 1);
    close_program(&programs[0]);
    put(world, 1, 1, 0);
    put(world, 1, 2, 0);
    assert_int_equal(prune(world, 0), 2);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(gossip_reader_next(program_of(world, 0)->reader, &event),
                         GOSSIP_ERR_PRUNED);
        assert_string_equal(gossip_reader_cursor(programs[0].reader), programs[0].cursor);
        restart(world, 0);
    }
    assert_int_equal(gossip_reader_accept_loss(program_of(world, 0)->reader), 2);
    assert_int_equal(gossip_reader_next(programs[0].reader, &event), 0);

    world_isolate(world, 0);
    put(world, 1, 3, 0);
    assert_int_equal(gossip_token(world_gossip(world, 1), &token), GOSSIP_OK);
    assert_int_equal(gossip_has(world_gossip(world, 0), token), 0);
    assert_int_equal(gossip_has(world_gossip(world, 0), "c1x"), GOSSIP_ERR_INVALID);
    world_rejoin(world, 0);
    story_meet(world);
    assert_int_equal(gossip_has(world_gossip(world, 0), token), 1);
    free(token);
    close_program(&programs[0]);
    free(programs[0].cursor);
    programs[0].cursor = strdup("now");
    put(world, 1, 4, 0);
    program_of(world, 0);
    story_meet(world);
    read_events(world, 0, UINT32_MAX);
    assert_true(programs[0].losses == 0 && !programs[0].has_read[2] && programs[0].has_read[3]);
    end(story);
}

/* The reader has had the events that the restored node gets only as a floor. */
STORY(restore_is_no_loss, .stores = ON_SQLITE)
{
    struct world *world = begin(story, 3);

    put(world, 1, 1, 0);
    story_meet(world);
    story_back_up(world, 0);
    put(world, 1, 2, 0);
    story_await(world, 0, 1, 2);
    read_events(world, 0, UINT32_MAX);
    assert_int_equal(prune(world, 1) + prune(world, 2), 4);
    story_set_back(world, 0);
    program_of(world, 0);
    story_settle(world);
    assert_int_equal(world_gossip(world, 0)->node->floor.marks.taken, 1);
    read_events(world, 0, UINT32_MAX);
    assert_int_equal(programs[0].losses, 0);
    end(story);
}

/* An eviction cuts n3 below the floor of n2, where the cursor of the reader ends. */
STORY(cut_below_the_floor_is_no_loss, .seeds = 1)
{
    struct world *world = begin(story, 3);
    struct gossip_event event;

    put(world, 2, 1, 0);
    story_meet(world);
    read_events(world, 1, UINT32_MAX);
    close_program(&programs[1]);
    world_isolate(world, 0);
    put(world, 2, 2, 0);
    world_gossip(world, 1)->node->options.absent_ms = STORY_MINUTE_MS;
    world_run(world, 3 * STORY_MINUTE_MS);
    assert_int_equal(prune(world, 1), 2);
    assert_true(world_evict_by(world, 2, 0));
    world_rejoin(world, 0);
    world_run(world, 5 * STORY_MINUTE_MS);
    assert_int_equal(gossip_reader_next(program_of(world, 1)->reader, &event), 0);
    end(story);
}

/* One put is copied after the fork, and the other is asked for twice. */
STORY(ids_survive_a_restore, .stores = ON_SQLITE)
{
    struct world *world = begin(story, 3);
    unsigned events = 0;
    struct gossip_reader *reader;
    struct gossip_event event;

    story_back_up(world, 0);
    put(world, 0, 1, 0);
    world_run(world, STORY_MINUTE_MS);
    put(world, 0, 2, 0);
    story_meet(world);
    read_events(world, 1, UINT32_MAX);
    story_set_back(world, 0);
    put_count = 2;
    put(world, 0, 3, 0);
    assert_int_equal(world_tell_with(world, 0,
                                     &(struct gossip_publication){sizeof(struct gossip_publication),
                                                                  "0", 1, "0", 1, .key = "k1"}),
                     GOSSIP_OK);
    story_settle(world);
    assert_int_equal(gossip_reader_open(world_gossip(world, 1), programs[1].cursor, &reader),
                     GOSSIP_OK);
    while (gossip_reader_next(reader, &event) == 1)
        events += event.supersedes != nullptr;
    gossip_reader_close(reader);
    assert_int_equal(events, 4);
    read_events(world, 1, UINT32_MAX);
    end(story);
}

STORY(write_after_failing_over, .seeds = 2)
{
    struct world *world = begin(story, 2);
    struct gossip_publication write;
    char *context;

    story_puts(world, 0, "old");
    story_meet(world);
    world_isolate(world, 0);
    story_puts(world, 0, "read");
    context = world_context(world, 0, STORY_KEY);
    write = story_put_of("new", context);
    assert_int_equal(world_tell_with(world, 1, &write), GOSSIP_ERR_NOT_FOUND);
    write.fails_over = true;
    world_run(world, 1000);
    assert_int_equal(world_tell_with(world, 1, &write), GOSSIP_OK);
    assert_string_equal(story_values(world, 1), "new");
    world_rejoin(world, 0);
    story_meet(world);
    assert_string_equal(story_values(world, 0), "new read");
    free(context);
    end(story);
}

/* ---- Expiry. ---- */

static uint64_t published(struct world *world, unsigned nodes)
{
    uint64_t count = 0;

    for (unsigned i = 0; i < nodes; i++)
        count += world_gossip(world, i) == nullptr ? 0 : story_stats(world, i).published;
    return count;
}

STORY(one_delete_for_one_value, .seeds = 4)
{
    struct world *world = begin(story, 4);

    world_set_skew(world, 1, 60 * (int64_t)24 * STORY_HOUR_MS);
    put(world, 0, 1, 5000);
    put(world, 0, 2, 5000);
    world_run(world, 3000);
    put(world, 0, 2, 0);
    world_run(world, 1990);
    assert_string_equal(values_of(world, 1, 1), "0");
    world_run(world, 200);
    assert_string_equal(values_of(world, 1, 1), "");
    put(world, 3, 3, 5000);
    world_run(world, 1000);
    world_stop(world, 3);
    world_run(world, STORY_MINUTE_MS);
    assert_string_equal(values_of(world, 1, 2), "2");
    assert_string_equal(values_of(world, 1, 3), "");
    assert_int_equal(published(world, 3), 3 + 2);
    end(story);
}

STORY(other_values_stay, .seeds = 2)
{
    struct world *world = begin(story, 3);

    world_isolate(world, 1);
    put(world, 0, 1, 30000);
    put(world, 1, 1, 0);
    put(world, 0, 2, 30000);
    world_rejoin(world, 1);
    world_run(world, 25000);
    assert_string_equal(values_of(world, 2, 1), "1 0");
    /* The writer renews one while the others, cut off, delete it. */
    world_isolate(world, 0);
    put(world, 0, 2, STORY_HOUR_MS);
    world_run(world, STORY_MINUTE_MS);
    assert_string_equal(values_of(world, 2, 2), "");
    world_rejoin(world, 0);
    story_meet(world);
    assert_string_equal(values_of(world, 2, 1), "1");
    assert_string_equal(values_of(world, 2, 2), "3");
    end(story);
}

STORY(running_time_outlives_restarts, .seeds = 1)
{
    struct world *world = begin(story, 1);
    unsigned starts = 0;

    put(world, 0, 1, 5 * STORY_MINUTE_MS);
    for (; *values_of(world, 0, 1) != '\0'; starts++) {
        assert_true(starts < 20);
        world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
        world_run(world, STORY_HOUR_MS);
        world_start(world, 0);
        world_run(world, 40 * STORY_SECOND_MS);
    }
    assert_true(starts >= 8);
    end(story);
}

STORY(full_disk_only_delays, .seeds = 1)
{
    struct world *world = begin(story, 1);

    put(world, 0, 1, STORY_HOUR_MS);
    world_run(world, STORY_HOUR_MS - 100);
    world_fail_saves(world, 0, GOSSIP_ERR_FULL);
    world_run(world, STORY_MINUTE_MS);
    assert_string_equal(values_of(world, 0, 1), "0");
    world_fail_saves(world, 0, GOSSIP_OK);
    world_run(world, 3 * STORY_MINUTE_MS);
    assert_string_equal(values_of(world, 0, 1), "");
    end(story);
}

STORY(value_of_a_floor_expires, .seeds = 2)
{
    struct world *world = begin(story, 2);

    put(world, 0, 1, 10 * STORY_MINUTE_MS);
    assert_int_equal(prune(world, 0) + prune(world, 1), 2);
    assert_int_equal(world_add(world), 2);
    world_run(world, 3 * STORY_MINUTE_MS);
    world_stop(world, 0);
    world_stop(world, 1);
    world_run(world, 6 * STORY_MINUTE_MS);
    assert_string_equal(values_of(world, 2, 1), "0");
    world_run(world, 6 * STORY_MINUTE_MS);
    assert_string_equal(values_of(world, 2, 1), "");
    end(story);
}

int main(void)
{
    return STORIES_RUN();
}
