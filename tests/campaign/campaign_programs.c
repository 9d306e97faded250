#include "tests/campaign/campaign_programs.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/library/reads/reader.h"
#include "gossip/library/reads/reader_steps.h"
#include "gossip/library/reads/view.h"
#include "gossip/reader.h"
#include "gossip/sync/progress/readiness.h"
#include "gossip/values/key_index.h"
#include "gossip/view.h"
#include "tests/campaign/campaign_state.h"

constexpr int ID_SIZE = 33;

struct program {
    struct gossip_view *view;
    struct gossip_reader *reader;
    struct counts copy;  /* By the number of a key: a hash of its values. */
    struct counts saved; /* The copy as of view_cursor. */
    struct counts shown; /* How often each key has come since. */
    char *view_cursor;
    char *cursor;
    struct event_set read;
    struct counts lost; /* The node's floors when the reader was told of losses. */
};

struct known_id {
    uint8_t hash[GOSSIP_HASH_SIZE]; /* Of the original. */
    char id[ID_SIZE];
};

struct programs {
    struct world *world;
    struct known_id *ids;
    size_t id_count;
    size_t id_capacity;
    char (*keys)[GOSSIP_VALUE_KEY_MAX + 1]; /* Those that views have shown, by their number. */
    size_t key_count;
    size_t key_capacity;
    struct program items[];
};

struct programs *programs_create(struct world *world)
{
    struct programs *programs =
        room_new(sizeof(*programs) + world->options.nodes_max * sizeof(struct program));

    programs->world = world;
    return programs;
}

static void close_program(struct program *program)
{
    gossip_view_close(program->view);
    gossip_reader_close(program->reader);
    program->view = nullptr;
    program->reader = nullptr;
}

void programs_close(struct programs *programs)
{
    for (unsigned i = 0; i < programs->world->count; i++)
        close_program(&programs->items[i]);
}

void programs_destroy(struct programs *programs)
{
    programs_close(programs);
    for (unsigned i = 0; i < programs->world->count; i++) {
        struct program *program = &programs->items[i];

        counts_clear(&program->copy);
        counts_clear(&program->saved);
        counts_clear(&program->shown);
        counts_clear(&program->lost);
        event_set_clear(&program->read);
        free(program->view_cursor);
        free(program->cursor);
    }
    free(programs->ids);
    free(programs->keys);
    free(programs);
}

static const char *prefix_of(unsigned node)
{
    return node % 3 == 2 ? "k0" : "k";
}

static bool only_alive(const struct programs *programs, unsigned node)
{
    return (programs->world->options.seed + node) % 3 == 1;
}

/* NULL if the node cannot be read now. */
static struct program *open_program(struct programs *programs, unsigned number)
{
    struct world_node *node = &programs->world->nodes[number];
    struct program *program = &programs->items[number];
    int error;

    if (program->reader != nullptr && program->reader->gossip == nullptr)
        close_program(program);
    if (!world_can_read(node))
        return nullptr;
    if (program->reader != nullptr)
        return program;
    counts_clear(&program->shown);
    counts_copy(&program->copy, &program->saved);
    error = gossip_reader_open(node->gossip, program->cursor, &program->reader);
    if (error >= 0)
        error =
            gossip_view_open(node->gossip, prefix_of(number), program->view_cursor, &program->view);
    if (error >= 0 && only_alive(programs, number))
        error = gossip_view_only_alive(program->view);
    if (error < 0)
        close_program(program);
    else if (number % 4 < 2)
        gossip_view_unsorted(program->view);
    return world_end_read(node, error) ? program : nullptr;
}

/* ---- Views. ---- */

static uint32_t number_of(struct programs *programs, const char *key)
{
    uint32_t number = 0;

    while (number < programs->key_count && strcmp(programs->keys[number], key) != 0)
        number++;
    if (number == programs->key_count)
        memcpy(ROOM_ADD(programs->keys, programs->key_count, programs->key_capacity), key,
               strlen(key) + 1);
    return number;
}

/* Adds the values, or only those whose authors a view shows. Returns how many of all values expire,
 * or an error. */
static int add_values(struct programs *programs, struct gossip_values *values,
                      const struct gossip_view *view, struct counts *copy)
{
    struct gossip_value value = {.size = sizeof(value)};
    int expiring = 0;
    int found;

    while ((found = gossip_values_next(values, &value)) == 1) {
        struct trace trace = {counts_get(copy, number_of(programs, value.key))};

        trace_bytes(&trace, value.data, value.data_size);
        trace_number(&trace, value.hlc);
        if (view == nullptr || host_view_shows(view, value.dot.author))
            counts_set(copy, number_of(programs, value.key), trace.hash);
        expiring += value.ttl_ms > 0;
    }
    return found < 0 ? found : expiring;
}

/* Returns as add_values(). */
static int compare_copy(struct programs *programs, unsigned node)
{
    const struct gossip_query query = {
        .size = sizeof(query), .key = prefix_of(node), .match = GOSSIP_MATCH_PREFIX};
    struct gossip_values *values = nullptr;
    struct counts truth = {};
    int result = gossip_values_open(world_gossip(programs->world, node), &query, &values);

    if (result >= 0)
        result = add_values(programs, values, programs->items[node].view, &truth);
    if (result >= 0 && !counts_equal(&truth, &programs->items[node].copy))
        checker_report(programs->world->checker, INVARIANT_VALUES,
                       "the view at n%u has no more changes, and other values than the node",
                       node + 1);
    gossip_values_close(values);
    counts_clear(&truth);
    return result;
}

static int take_change(struct programs *programs, unsigned node, const struct gossip_change *change)
{
    struct program *program = &programs->items[node];

    if (change->kind == GOSSIP_CHANGE_KEY) {
        uint32_t key = number_of(programs, change->key);

        if (counts_get(&program->shown, key) > 0)
            checker_report(programs->world->checker, INVARIANT_VALUES,
                           "the view at n%u shows a key twice in a round", node + 1);
        counts_set(&program->shown, key, 1);
        counts_set(&program->copy, key, 0);
        return add_values(programs, change->values, nullptr, &program->copy);
    }
    if (change->kind == GOSSIP_CHANGE_BUSY)
        return GOSSIP_OK;
    if (change->kind == GOSSIP_CHANGE_RESET)
        counts_clear(&program->copy);
    counts_clear(&program->shown);
    counts_copy(&program->saved, &program->copy);
    free(program->view_cursor);
    program->view_cursor =
        change->kind == GOSSIP_CHANGE_RESET ? nullptr : room_string(change->cursor);
    return GOSSIP_OK;
}

/* A view without more changes has exactly the events of its node's clock. */
static void compare_clock(struct programs *programs, unsigned node)
{
    const struct gossip *gossip = world_gossip(programs->world, node);
    const struct gossip_view *view = programs->items[node].view;

    for (uint32_t i = 0; i < gossip_author_count(gossip); i++) {
        uint64_t seq = gossip_vclock_get(gossip_clock(gossip), i);

        if (gossip_view_has(view, (struct gossip_dot){i, seq}) != (seq > 0) ||
            gossip_view_has(view, (struct gossip_dot){i, seq + 1}))
            checker_report(programs->world->checker, INVARIANT_VALUES,
                           "the view at n%u has no more changes, and other writes than the node",
                           node + 1);
    }
}

/* Whether the view may show nothing yet. */
static int admission(const struct gossip *gossip)
{
    return readiness_admit(gossip->node, GOSSIP_USE_READ, readiness_has_values(gossip->node),
                           gossip->node->readiness.stage >= FILL_DONE);
}

static bool is_held(const struct programs *programs, unsigned node)
{
    const struct gossip *gossip = world_gossip(programs->world, node);

    return admission(gossip) < 0 || (only_alive(programs, node) && !gossip->alive.is_settled);
}

void programs_view(struct programs *programs, unsigned number, uint64_t count)
{
    struct world_node *node = &programs->world->nodes[number];
    struct program *program = open_program(programs, number);
    struct gossip_change change = {.size = sizeof(change)};
    int found = 1;

    if (program == nullptr)
        return;
    for (; count > 0 && found == 1; count--) {
        int error;

        found = gossip_view_next(program->view, &change);
        error = found == 1 ? take_change(programs, number, &change) : GOSSIP_OK;
        if (error < 0)
            found = error;
    }
    if ((found == GOSSIP_ERR_LEFT || found == GOSSIP_ERR_EVICTED) &&
        found == admission(node->gossip))
        found = 0;
    if (found == 0 && key_index_backlog(node->gossip->node) == 0 && !is_held(programs, number)) {
        compare_clock(programs, number);
        found = compare_copy(programs, number);
    }
    world_end_read(node, found);
}

/* ---- Readers. ---- */

static void take_event(struct programs *programs, unsigned number, const struct gossip_event *event)
{
    struct checker *checker = programs->world->checker;
    const struct node_record *node = &checker->nodes[number];
    struct program *program = &programs->items[number];
    uint32_t held =
        checker_held_event(node, checker_author(node, event->dot.author), event->dot.seq);
    struct known_id known;

    event_set_add(&program->read, held);
    living_judge_report(checker, number, held);
    memcpy(known.hash, event->supersedes != nullptr ? event->supersedes : event->hash,
           sizeof(known.hash));
    memcpy(known.id, gossip_reader_id(program->reader), sizeof(known.id));
    for (size_t i = 0; i < programs->id_count; i++) {
        bool is_same = memcmp(programs->ids[i].hash, known.hash, sizeof(known.hash)) == 0;

        if (is_same != (strcmp(programs->ids[i].id, known.id) == 0))
            checker_report(checker, INVARIANT_CLOSED, "the reader at n%u shows %s", number + 1,
                           is_same ? "an event with another id" : "the id of another event");
        if (is_same)
            return;
    }
    *ROOM_ADD(programs->ids, programs->id_count, programs->id_capacity) = known;
}

/* Each put that a fork has taken is a loss of its own. It excuses no other event. */
static int accept_missed(struct programs *programs, unsigned number)
{
    struct gossip_reader *reader = programs->items[number].reader;
    uint64_t unread = host_reader_unread(reader);
    int count = gossip_reader_accept_loss(reader);

    if (count >= 0 && (count != 1 || host_reader_unread(reader) <= unread))
        checker_report(programs->world->checker, INVARIANT_CLOSED,
                       "the reader at n%u does not pass a loss that was accepted", number + 1);
    return count;
}

/* Goes to the next event with the prefix, as a watch does. Returns as reader_step(). */
static int watch_next(struct gossip_reader *reader, const char *prefix, bool skips)
{
    for (;;) {
        struct gossip_event event;
        int found = skips ? reader_skip(reader, prefix, reader->gossip->node->delivery) : 0;

        if (found == SKIPPED_SOME)
            continue;
        if (found >= 0)
            found = reader_step(reader, &event);
        if (found <= 0 || (found == 1 && strncmp(reader->notes.key, prefix, strlen(prefix)) == 0))
            return found;
    }
}

/* A watch that skips other keys must show the same events, cursors and losses as one that reads
 * them all. */
static int compare_watches(struct programs *programs, unsigned number)
{
    constexpr int COMPARED_MAX = 16;
    struct gossip_reader *readers[2] = {nullptr, nullptr};
    int found[2] = {1, 1};
    int error = GOSSIP_OK;

    for (size_t i = 0; i < 2 && error >= 0; i++)
        error = gossip_reader_open(world_gossip(programs->world, number),
                                   programs->items[number].cursor, &readers[i]);
    for (unsigned step = 0; step < COMPARED_MAX && error >= 0 && found[0] != 0; step++) {
        for (size_t i = 0; i < 2 && error >= 0; i++) {
            found[i] = watch_next(readers[i], prefix_of(number + 1), i == 1);
            error =
                found[i] == GOSSIP_ERR_PRUNED ? gossip_reader_accept_loss(readers[i]) : found[i];
        }
        if (error >= 0 && (found[0] != found[1] || strcmp(gossip_reader_cursor(readers[0]),
                                                          gossip_reader_cursor(readers[1])) != 0))
            checker_report(programs->world->checker, INVARIANT_CLOSED,
                           "a watch at n%u shows other lines if it skips other keys", number + 1);
    }
    gossip_reader_close(readers[0]);
    gossip_reader_close(readers[1]);
    return error;
}

void programs_read(struct programs *programs, unsigned number, uint64_t count)
{
    struct program *program = open_program(programs, number);
    struct gossip_event event;
    bool has_accepted = false;
    int found = 1;

    if (program == nullptr ||
        !world_end_read(&programs->world->nodes[number], compare_watches(programs, number)))
        return;
    for (; count > 0 && found > 0 && world_is_sound(programs->world); count--) {
        found = gossip_reader_next(program->reader, &event);
        if (found == 1)
            take_event(programs, number, &event);
        if (found != GOSSIP_ERR_PRUNED)
            continue;
        if (reader_is_at_lost_write(program->reader)) {
            found = accept_missed(programs, number);
            continue;
        }
        if (has_accepted)
            checker_report(programs->world->checker, INVARIANT_CLOSED,
                           "the reader at n%u tells of a loss that was accepted", number + 1);
        has_accepted = true;
        found = gossip_reader_accept_loss(program->reader);
        counts_merge(&program->lost, &programs->world->checker->nodes[number].floors);
    }
    free(program->cursor);
    program->cursor = room_string(gossip_reader_cursor(program->reader));
    world_end_read(&programs->world->nodes[number], found);
}

static void require_read(const struct programs *programs, unsigned number)
{
    struct checker *checker = programs->world->checker;
    const struct program *program = &programs->items[number];

    for (uint32_t i = 0; i < checker->history.event_count; i++) {
        const struct history_event *event = &checker->history.events[i];

        if (event->kind == GOSSIP_EVENT_APPLICATION && !living_is_expiry(event) &&
            event_set_has(&checker->nodes[number].delivered, i) &&
            !history_is_contested(&checker->history, event->author, event->seq) &&
            !event_set_has(&program->read, i) && !counts_include(&program->lost, event))
            checker_report(checker, INVARIANT_CLOSED,
                           "the reader at n%u has skipped an event\n  %s", number + 1,
                           checker_event_text(checker, i).text);
    }
}

/* Whether a node with this key runs and takes part. */
static bool is_running(struct world *world, const uint8_t *key)
{
    for (unsigned i = 0; i < world->count; i++) {
        if (world_takes_part(world, i) &&
            memcmp(gossip_identity_key(world_identity(world, i)), key, GOSSIP_KEY_SIZE) == 0)
            return true;
    }
    return false;
}

static void require_living(struct programs *programs, unsigned number)
{
    struct gossip *gossip = world_gossip(programs->world, number);
    struct gossip_author author;

    for (uint32_t i = 0; gossip_author(gossip, i, &author) == GOSSIP_OK; i++) {
        bool is_shown = host_view_shows(programs->items[number].view, i);

        if (is_shown != is_running(programs->world, author.key))
            checker_report(programs->world->checker, INVARIANT_VALUES,
                           "the view of living writers at n%u %s the values of %s", number + 1,
                           is_shown ? "shows" : "hides", author.name);
    }
}

void programs_require_all(struct programs *programs)
{
    struct world *world = programs->world;

    for (unsigned i = 0; i < world->count; i++) {
        int expiring;

        if (!world_takes_part(world, i))
            continue;
        programs_view(programs, i, UINT64_MAX);
        /* A first read may only begin the index of keys. The node finishes it when it runs. */
        if (key_index_backlog(world_gossip(world, i)->node) > 0) {
            world_run(world, SECOND_MS);
            programs_view(programs, i, UINT64_MAX);
        }
        programs_read(programs, i, UINT64_MAX);
        require_read(programs, i);
        if (only_alive(programs, i) && programs->items[i].view != nullptr)
            require_living(programs, i);
        expiring = world_is_sound(world) ? compare_copy(programs, i) : 0;
        if (expiring != 0)
            checker_report(world->checker, INVARIANT_VALUES, "at n%u, %s", i + 1,
                           expiring < 0 ? gossip_strerror(expiring)
                                        : "a value shows long after its ttl");
    }
    programs_close(programs);
}
