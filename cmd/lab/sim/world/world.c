#include "cmd/lab/sim/world/world.h"

#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/world/remembering.h"
#include "cmd/lab/sim/world/standin.h"
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/base/least.h"
#include "gossip/format/identity.h"
#include "gossip/members/presence.h"
#include "gossip/membership.h"
#include "gossip/values/key_index.h"

constexpr int EXAMINE_EVERY = 1000;
/* In a large world each node has done little after so many steps. It gets this many. */
constexpr int EXAMINE_NODE_STEPS = 50;
constexpr int SMALL_STORE = 2000;  /* Events. */
constexpr int RUNS_AT_ONCE = 2000; /* A node that runs more often in one millisecond spins. */
/* So does one whose saves find no room more often in one second. */
constexpr int REFUSALS_MAX = 200;
/* If nodes run more often in a day, something feeds on itself. */
constexpr int STEPS_MAX = 20000000;
constexpr int DAY_MS = 24 * 3600 * 1000;
constexpr int FIRST_PORT = 7001;
constexpr int PROGRAM_WORK_MS = 10; /* Until peers have answered what was written just now. */

void world_narrate(struct world *world, const char *format, ...)
{
    char line[NARRATION_MAX];
    va_list arguments;

    if (world->narrator == nullptr)
        return;
    va_start(arguments, format);
    vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    world->narrator(world->narrator_context, world->now_ms, line);
}

void world_set_narrator(struct world *world, world_narrator *narrator, void *context)
{
    world->narrator = narrator;
    world->narrator_context = context;
}

/* ---- A heap of nodes by when they wake, so that a thousand sleeping nodes cost nothing. ---- */

static uint64_t due_of(const struct world *world, unsigned number)
{
    return least(world->nodes[number].chores_ms, world->nodes[number].wake_ms);
}

static bool wakes_before(const struct world *world, unsigned a, unsigned b)
{
    uint64_t wake_a = due_of(world, a);
    uint64_t wake_b = due_of(world, b);

    return wake_a < wake_b || (wake_a == wake_b && a < b);
}

static void heap_set(struct world *world, size_t place, unsigned node)
{
    world->heap[place] = node;
    world->nodes[node].heap_place = place;
}

static void heap_sift(struct world *world, size_t place)
{
    unsigned node = world->heap[place];

    while (place > 0 && wakes_before(world, node, world->heap[(place - 1) / 2])) {
        heap_set(world, place, world->heap[(place - 1) / 2]);
        place = (place - 1) / 2;
    }
    for (;;) {
        size_t child = 2 * place + 1;

        if (child >= world->count)
            break;
        if (child + 1 < world->count &&
            wakes_before(world, world->heap[child + 1], world->heap[child]))
            child++;
        if (!wakes_before(world, world->heap[child], node))
            break;
        heap_set(world, place, world->heap[child]);
        place = child;
    }
    heap_set(world, place, node);
}

void world_set_wake(struct world *world, struct world_node *node, uint64_t wake_ms)
{
    node->wake_ms = wake_ms;
    heap_sift(world, node->heap_place);
}

void world_wake(struct world *world, struct world_node *node)
{
    uint64_t soon = most(world->now_ms, node->busy_until_ms);

    if (node->state == WORLD_UP && soon < node->wake_ms)
        world_set_wake(world, node, soon);
}

/* ---- Creating and destroying. ---- */

void world_take_address(struct world *world, struct world_node *node)
{
    node->address = (struct gossip_address){.port = world->next_port++};
    node->address.ip[10] = 0xff;
    node->address.ip[11] = 0xff;
    node->address.ip[12] = 10;
    node->address.ip[14] = (uint8_t)(node->number >> 8);
    node->address.ip[15] = (uint8_t)node->number;
}

struct checker *world_checker_of(const struct world_node *node)
{
    const struct world *world = node->world;

    if (node->is_observer || (world->options.goes_on && !world_is_sound(world)))
        return nullptr;
    return world->checker;
}

static unsigned rights_of(const struct world *world, unsigned number)
{
    if (world->options.expiry_s == 0)
        return 0;
    return number < world->options.nodes ? GOSSIP_RIGHT_EVICT
                                         : GOSSIP_EXPIRE_AFTER(world->options.expiry_s);
}

struct world_node *world_add_node(struct world *world, struct gossip_identity *identity)
{
    struct world_node *node = &world->nodes[world->count];
    uint8_t seed[GOSSIP_SEED_SIZE];
    char name[16];

    node->world = world;
    node->number = world->count;
    node->time.ops = &world_time_ops;
    node->is_observer = node->number < 64 && (world->options.observers >> node->number & 1) != 0;
    node->watched.base.ops =
        world->options.store == WORLD_SQLITE ? &world_watched_disk_ops : &world_watched_ops;
    if (node->is_observer)
        node->watched.base.ops = &world_watched_observer_ops;
    node->watched.node = node;
    node->table = (struct watched_table){{&world_watched_table_ops}, node};
    node->has_cluster_key = node->number == 0;
    node->lots = splitmix_split(&world->lots);
    node->clock.since_ms = world->now_ms;
    node->clock.passed_ms = world->now_ms; /* So the wall clock of a late node is right too. */
    node->identity = identity;
    if (identity == nullptr) {
        node->time.ops->random(&node->time, seed, sizeof(seed));
        snprintf(name, sizeof(name), "n%u", node->number + 1);
        if (identity_make(world->crypto, world->cluster, name, rights_of(world, node->number), seed,
                          &node->identity) < 0)
            room_give_up();
        node->owns_identity = true;
    }
    if (world->options.store == WORLD_SQLITE || node->is_observer) {
        node->disk = virtual_disk_create(splitmix_next(&node->lots));
        if (node->disk == nullptr)
            room_give_up();
    }
    world_take_address(world, node);
    node->wake_ms = node->chores_ms = UINT64_MAX;
    world->count++;
    heap_set(world, world->count - 1, node->number);
    heap_sift(world, world->count - 1);
    if (identity == nullptr)
        world_age_store(node);
    if (world->checker != nullptr)
        checker_add_node(world->checker, node->number, node->identity);
    return node;
}

struct world *world_create(const struct world_options *options)
{
    struct world *world = room_new(sizeof(*world));
    uint8_t seed[GOSSIP_SEED_SIZE];
    uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE];
    unsigned hosts;

    world->options = *options;
    if (world->options.nodes_max == 0)
        world->options.nodes_max = 2 * options->nodes + 1;
    if (world->options.examine_every == 0)
        world->options.examine_every =
            most(EXAMINE_EVERY, (uint64_t)EXAMINE_NODE_STEPS * options->nodes);
    world->crypto = options->crypto == WORLD_STANDIN ? standin_crypto() : remembering_crypto();
    world->lots = (struct splitmix){options->seed};
    world->next_port = FIRST_PORT;
    for (size_t i = 0; i < sizeof(seed); i++)
        seed[i] = (uint8_t)(splitmix_next(&world->lots) >> 56);
    for (size_t i = 0; i < sizeof(gate); i++)
        gate[i] = (uint8_t)(splitmix_next(&world->lots) >> 56);
    if (cluster_make(world->crypto, seed, gate, &world->cluster) < 0)
        room_give_up();
    world->nodes = room_new(world->options.nodes_max * sizeof(*world->nodes));
    world->heap = room_new(world->options.nodes_max * sizeof(*world->heap));
    hosts = world->options.nodes_max + (options->rogue != nullptr);
    world->network = virtual_network_create(splitmix_next(&world->lots), hosts);
    if (world->network == nullptr)
        room_give_up();
    virtual_network_set_tap(world->network, world_overhear, world);
    if (options->store == WORLD_SQLITE)
        virtual_disk_install(splitmix_next(&world->lots));
    if (!options->unchecked)
        world->checker = checker_create(world->crypto, splitmix_next(&world->lots), hosts);
    if (world->checker != nullptr)
        checker_begin_at(world->checker, options->counted);
    if (options->rogue != nullptr)
        world->rogue = options->rogue->create(world, world->options.nodes_max);
    for (unsigned i = 0; i < options->nodes; i++)
        world_add_node(world, nullptr);
    for (unsigned i = 0; i < options->nodes && !options->stopped; i++)
        world_start(world, i);
    return world;
}

void world_destroy(struct world *world)
{
    if (world == nullptr)
        return;
    /* A node that ends may still send, and the checker then looks at all other nodes. */
    for (unsigned i = 0; i < world->count; i++)
        world_end_process(&world->nodes[i]);
    for (unsigned i = 0; i < world->count; i++) {
        struct world_node *node = &world->nodes[i];

        if (node->store != nullptr)
            node->store->ops->close(node->store);
        world_destroy_disk(node);
        virtual_disk_image_destroy(node->backup);
        virtual_disk_image_destroy(node->store_backup);
        while (node->former_count > 0)
            gossip_identity_destroy(node->former[--node->former_count]);
        free(node->former);
        free(node->config);
        free(node->named);
        if (node->owns_identity)
            gossip_identity_destroy(node->identity);
    }
    for (size_t i = 0; i < WORLD_CURSORS; i++) {
        token_clear(&world->cursors[i].whole);
        token_clear(&world->cursors[i].brief);
    }
    if (world->rogue != nullptr)
        world->options.rogue->destroy(world->rogue);
    checker_destroy(world->checker);
    virtual_network_destroy(world->network);
    gossip_cluster_destroy(world->cluster);
    for (size_t i = 0; i < world->renewed_count; i++)
        gossip_cluster_destroy(world->renewed[i]);
    free(world->renewed);
    free(world->evictions);
    free(world->nodes);
    free(world->heap);
    free(world);
}

unsigned world_nodes(const struct world *world)
{
    return world->count;
}

uint64_t world_now(const struct world *world)
{
    return world->now_ms;
}

enum world_state world_state(const struct world *world, unsigned node)
{
    return world->nodes[node].state;
}

struct gossip *world_gossip(struct world *world, unsigned node)
{
    return world->nodes[node].gossip;
}

int world_end_error(const struct world *world, unsigned node)
{
    return world->nodes[node].end_error;
}

const char *world_end_reason(const struct world *world, unsigned node)
{
    return world->nodes[node].end_reason;
}

const char *world_obstacle(const struct world *world)
{
    return world->obstacle;
}

struct virtual_network *world_network(struct world *world)
{
    return world->network;
}

struct virtual_disk *world_disk(struct world *world, unsigned node)
{
    return world->nodes[node].disk;
}

struct gossip_store *world_store(struct world *world, unsigned node)
{
    return world->nodes[node].store;
}

const struct gossip_cluster *world_cluster(const struct world *world)
{
    return world->cluster;
}

struct checker *world_checker(struct world *world)
{
    return world->checker;
}

struct gossip_address world_address(const struct world *world, unsigned node)
{
    return world->nodes[node].address;
}

const struct gossip_identity *world_identity(struct world *world, unsigned node)
{
    return world->nodes[node].identity;
}

const struct violation *world_violation(const struct world *world)
{
    return world->checker == nullptr ? &world->unchecked : checker_violation(world->checker);
}

bool world_is_sound(const struct world *world)
{
    return world_violation(world)->invariant == INVARIANT_NONE;
}

bool world_stands_still(const struct world *world)
{
    return world->obstacle[0] != '\0' || (!world->options.goes_on && !world_is_sound(world));
}

uint64_t world_trace(const struct world *world)
{
    return world->trace.hash;
}

void world_stats(const struct world *world, struct world_stats *ret_stats)
{
    *ret_stats = world->stats;
}

/* ---- Running. ---- */

void world_drop_asked(struct world_node *node)
{
    struct publication_asked *asked = node->asked_first;

    node->asked_first = asked->next;
    if (node->asked_first == nullptr)
        node->asked_last = nullptr;
    free(asked->key);
    free(asked->seen);
    free(asked->context);
    counts_clear(&asked->held);
    free(asked);
}

/* Results overtake those that wait for members. Makes the publication of this one the first. */
static struct publication_asked *bring_forward(struct world_node *node, uint64_t ticket)
{
    struct publication_asked *before = nullptr;
    struct publication_asked *asked = node->asked_first;

    for (; asked != nullptr && asked->ticket != ticket; asked = asked->next) {
        assert(asked->publication.received_by > 0);
        before = asked;
    }
    assert(asked != nullptr);
    if (before == nullptr)
        return asked;
    if (node->asked_last == asked)
        node->asked_last = before;
    before->next = asked->next;
    asked->next = node->asked_first;
    return node->asked_first = asked;
}

static void take_results(struct world_node *node)
{
    struct world *world = node->world;
    struct gossip_result result;

    while (queue_pop_result(node->gossip, world_requester(world), &result) == 1) {
        struct publication_asked *asked = bring_forward(node, result.ticket);

        trace_number(&world->trace, result.dot.seq);
        if (result.error == GOSSIP_OK || result.error == GOSSIP_ERR_UNCONFIRMED)
            world->stats.published++;
        else
            world->stats.refused++;
        if (world_checker_of(node) != nullptr && result.error == GOSSIP_ERR_INDEXING)
            checker_set_full(world->checker, node->gossip->room.quota.deletes != DELETES_ALL);
        if (world_checker_of(node) != nullptr && result.error == GOSSIP_OK)
            checker_result(world->checker, node->number, &result, asked->publication.data,
                           asked->publication.data_size);
        else if (world_checker_of(node) != nullptr)
            checker_refused(world->checker, node->number, &asked->publication, result.error,
                            asked->held_seen, handle_now_ms(node->gossip) - asked->asked_ms);
        if (world_checker_of(node) != nullptr && result.error == GOSSIP_OK &&
            asked->publication.received_by > 0)
            checker_received(world->checker, node->number, result.dot,
                             asked->publication.received_by);
        node->judged += asked->publication.condition != GOSSIP_ALWAYS &&
                        (result.error == GOSSIP_ERR_STALE ||
                         (result.error == GOSSIP_OK && asked->publication.received_by == 0));
        node->last_result = result;
        world_drop_asked(node);
        if (world->listener != nullptr)
            world->listener(world->listener_context, node->number, &result);
    }
}

void world_set_listener(struct world *world, world_listener *listener, void *context)
{
    world->listener = listener;
    world->listener_context = context;
}

void world_set_application(struct world *world, world_application *application, void *context)
{
    world->application = application;
    world->application_context = context;
}

void world_set_after_run(struct world *world, world_after_run *after_run, void *context)
{
    world->after_run = after_run;
    world->after_run_context = context;
}

/* The node's program: it processes every delivery at once. Returns the node's error, if any. */
static int take_events(struct world_node *node)
{
    struct gossip_event event;
    int found;

    if (node->has_program)
        return world_follow_events(node);
    while ((found = gossip_event_pop(node->gossip, &event)) == 1) {
        node->cursor = event.delivery;
        if (world_checker_of(node) != nullptr)
            checker_popped(node->world->checker, node->number, &event);
        if (node->world->application != nullptr)
            node->world->application(node->world->application_context, node->number, &event);
    }
    return found;
}

static void trace_notice(struct trace *trace, const struct gossip_notice *notice)
{
    trace_number(trace, notice->kind);
    trace_bytes(trace, notice->name, strlen(notice->name));
    trace_number(trace, notice->dot.seq);
    trace_number(trace, notice->number);
}

static void take_notices(struct world_node *node)
{
    struct notices *notices = node->has_program ? node->gossip->logged : &node->gossip->notices;
    struct gossip_notice notice;

    while (notices_pop(notices, &notice) == 1) {
        /* This one answers a read, and a run must not depend on who has looked at it. */
        if (notice.kind == GOSSIP_NOTICE_INCOMPLETE && notice.number == 0)
            continue;
        trace_notice(&node->world->trace, &notice);
        if (world_checker_of(node) != nullptr)
            checker_notice(node->world->checker, node->number, &notice);
        if (notice.kind == GOSSIP_NOTICE_EXPIRED && node->server != nullptr)
            world_note_expired(node);
        if (notice.kind == GOSSIP_NOTICE_FLOOR)
            node->world->stats.floors[node->gossip->node->lasting.floor_reason]++;
        world_narrate(node->world, "n%u notices: %s %s", node->number + 1,
                      gossip_notice_name(notice.kind),
                      notice.name[0] ? notice.name : notices_text(notices));
    }
}

/* Readiness and health can change although the node sends and saves the same. So the trace also
 * gets their verdicts, for one peer in turn. gossip_health() would not do: it begins exchanges. */
static void trace_verdicts(struct world_node *node)
{
    const struct gossip_node *core = node->gossip->node;
    uint64_t verdicts = core->readiness.supply;

    if (core->peers.count > 0) {
        const struct peer *peer = core->peers.items[node->steps % core->peers.count];

        verdicts = verdicts << 1 | presence_is_reported(core, peer);
        verdicts = verdicts << 1 | presence_is_indirect(core, peer);
        verdicts = verdicts << 1 | presence_is_heard(core, peer);
        verdicts = verdicts << 1 | presence_is_pending(peer);
    }
    trace_number(&node->world->trace, verdicts);
}

/* What the library has told the core about its disk. */
static void trace_space(struct trace *trace, const struct space *space)
{
    const bool flags[] = {space->is_read_only, space->has_reserve, space->is_at_limit,
                          space->lacks_floor,  space->is_jammed,   space->is_waiting};

    trace_bytes(trace, flags, sizeof(flags));
    trace_number(trace, space->batch_bytes);
    trace_number(trace, space->floor_ms);
}

static void count_verdicts(struct world_node *node)
{
    const struct readiness *readiness = &node->gossip->node->readiness;
    uint64_t *counts = node->world->stats.verdicts;

    counts[readiness->reason] += readiness->reason != node->verdict;
    counts[readiness->filled_by] += readiness->filled_by != node->filled_by;
    node->verdict = readiness->reason;
    node->filled_by = readiness->filled_by;
}

static void check_spin(struct world_node *node)
{
    struct world *world = node->world;
    uint64_t backlog = key_index_backlog(node->gossip->node);

    /* A node that catches up with its index does not spin: its runs only take no virtual time. */
    if (node->ran_ms != world->now_ms || backlog < node->index_backlog)
        node->runs = 0;
    node->index_backlog = backlog;
    node->ran_ms = world->now_ms;
    if (++node->runs > RUNS_AT_ONCE && (world->checker != nullptr || world->options.goes_on))
        snprintf(world->obstacle, sizeof(world->obstacle), "n%u has run %u times in a millisecond",
                 node->number + 1, node->runs);
    else if (node->refusals > REFUSALS_MAX && (world->checker != nullptr || world->options.goes_on))
        snprintf(world->obstacle, sizeof(world->obstacle),
                 "n%u has tried %u times in a second to save what has no room", node->number + 1,
                 node->refusals);
    else if (world->stats.steps > STEPS_MAX * (1 + world->now_ms / DAY_MS) &&
             world->checker != nullptr)
        snprintf(world->obstacle, sizeof(world->obstacle),
                 "nodes have run %" PRIu64 " times: something feeds on itself", world->stats.steps);
    else
        return;
    if (world->checker != nullptr)
        checker_report(world->checker, INVARIANT_BOUNDS, "%s", world->obstacle);
}

static uint64_t share_of(const struct world_node *node, bool of_steps)
{
    return of_steps ? node->steps : node->sent;
}

static void check_budget(struct world *world)
{
    const struct world_budget *budget = &world->options.budget;
    bool of_steps = budget->steps != 0 && world->stats.steps > budget->steps;
    const struct world_node *busiest = world->nodes;
    struct violation *violation = &world->unchecked;

    if (!of_steps && (budget->datagrams == 0 || world->stats.sent <= budget->datagrams))
        return;
    for (unsigned i = 1; i < world->count; i++) {
        if (share_of(&world->nodes[i], of_steps) > share_of(busiest, of_steps))
            busiest = &world->nodes[i];
    }
    *violation = (struct violation){.invariant = INVARIANT_BOUNDS, .time_ms = world->now_ms};
    snprintf(violation->witness, sizeof(violation->witness),
             "the run is over its budget of %" PRIu64 " %s; n%u has the most, %" PRIu64,
             of_steps ? budget->steps : budget->datagrams, of_steps ? "steps" : "datagrams",
             busiest->number + 1, share_of(busiest, of_steps));
    if (world->checker != nullptr)
        checker_report(world->checker, violation->invariant, "%s", violation->witness);
}

/* Whether to go through a whole store again, which had *last events the last time. A large one
 * must have grown or shrunk by half, so that the time stays in proportion to the events. */
static bool is_due(const struct world_node *node, uint64_t *last)
{
    uint64_t held = checker_held(node->world->checker, node->number);

    held -= held >= node->world->options.counted ? node->world->options.counted : 0;
    if (held > SMALL_STORE && held < *last + *last / 2 && held > *last / 2)
        return false;
    *last = held;
    return true;
}

/* Compares stored bytes with what their authors wrote, but reads a store again only if its node has
 * saved something since: what is wrong with a store stays wrong. Asks one node in turn to verify
 * its store. With everything, reads and verifies all stores. */
static void examine(struct world *world, bool everything)
{
    unsigned turn = (unsigned)(world->stats.steps / world->options.examine_every % world->count);

    for (unsigned i = 0; i < world->count && world->checker != nullptr && world_is_sound(world);
         i++) {
        /* Skip a node whose disk is to fail, because our reads would use up the fault. Skip a node
         * that was told something since its last run, because it has not saved that yet. */
        struct world_node *node = &world->nodes[i];
        bool is_read;

        if (node->gossip == nullptr || node->faulted != 0 || node->is_observer ||
            (node->gossip->node->batch.record_count > 0 && !node->gossip->node->step.is_taken))
            continue;
        is_read = everything || (node->compared != node->saves && is_due(node, &node->held_read));
        checker_examine(world->checker, i, node->gossip, is_read ? node->store : nullptr);
        if (is_read)
            node->compared = node->saves;
        if (everything || (i == turn && is_due(node, &node->held_verified)))
            checker_verify(world->checker, i, node->gossip);
    }
}

void world_examine(struct world *world)
{
    examine(world, true);
}

/* Runs the node until it waits for its disk. The next call finishes the step. While the node waits,
 * it has sent nothing, answered nobody and shown no event. */
static void run_node(struct world_node *node)
{
    struct world *world = node->world;
    int error = GOSSIP_OK;

    if (!virtual_network_is_held(world->network, node->number)) {
        world->stats.steps++;
        node->steps++;
        trace_verdicts(node);
        trace_space(&world->trace, &node->gossip->node->space);
        count_verdicts(node);
        check_spin(node);
        check_budget(world);
        world_age_node(node);
        if (world->checker != nullptr) {
            checker_set_running(world->checker, node->number, world_passed(node) - node->down_ms);
            if (node->gossip->node->step.is_taken)
                checker_set_run_wall(world->checker, node->number,
                                     node->time.ops->wall_ms(&node->time));
        }
        if (node->disk != nullptr)
            virtual_network_hold(world->network, node->number);
        error = gossip_run(node->gossip);
        world_note_delay(node);
        if (error >= 0 && node->busy_until_ms > world->now_ms) {
            world_set_wake(world, node, node->busy_until_ms);
            return;
        }
    }
    virtual_network_release(world->network, node->number);
    take_results(node);
    if (error >= 0)
        error = take_events(node);
    if (error < 0) {
        world_died(node, "ends", error, node->store->ops->explain(node->store));
        return;
    }
    take_notices(node);
    if (world_checker_of(node) != nullptr)
        checker_stepped(world->checker, node->number, node->gossip);
    node->has_left = node->gossip->node->has_left;
    if (world->after_run != nullptr)
        world->after_run(world->after_run_context, node->number);
    world_turn_program(node);
    if (node->state != WORLD_DOWN)
        world_go_on_pruning(node);
    if (node->state == WORLD_DOWN)
        return;
    world_set_deadline(node);
    if (world->stats.steps % world->options.examine_every == 0)
        examine(world, false);
    world_serve(node);
}

static bool has_crashed(struct world *world)
{
    return virtual_disk_is_crashed(world->awaited->disk);
}

bool world_kill_at_work(struct world *world, unsigned number, uint64_t operation,
                        enum virtual_damage damage)
{
    struct world_node *node = &world->nodes[number];

    if (node->state == WORLD_UP && node->has_program) {
        world_crash_at(world, number, operation, damage);
        world->awaited = node;
        world_run_until(world, has_crashed, PROGRAM_WORK_MS);
        if (node->state == WORLD_DOWN && !has_crashed(world)) { /* It has ended by itself. */
            world_crash_at(world, number, 0, VIRTUAL_DAMAGE_NONE);
            return false;
        }
    } else if (node->state == WORLD_UP && node->wake_ms <= world->now_ms &&
               !world_stands_still(world)) {
        world_crash_at(world, number, operation, damage);
        run_node(node);
    }
    world_kill(world, number, damage);
    return true;
}

/* Delivers datagrams that have arrived, and runs the nodes that are due. */
static void run_due(struct world *world)
{
    unsigned host;

    virtual_network_advance(world->network, world->now_ms);
    if (world->rogue != nullptr)
        world->options.rogue->run(world->rogue);
    while (virtual_network_take_woken(world->network, &host)) {
        if (host < world->count)
            world_wake(world, &world->nodes[host]);
        else if (world->rogue != nullptr)
            world->options.rogue->hear(world->rogue);
    }
    while (!world_stands_still(world) && world->count > 0 &&
           due_of(world, world->heap[0]) <= world->now_ms) {
        struct world_node *node = &world->nodes[world->heap[0]];

        if (node->wake_ms <= world->now_ms)
            run_node(node);
        else
            world_serve(node);
    }
}

/* When something is due next. */
static uint64_t next_due(const struct world *world)
{
    uint64_t due = virtual_network_due(world->network);

    if (world->count > 0 && due_of(world, world->heap[0]) < due)
        due = due_of(world, world->heap[0]);
    if (world->rogue != nullptr && world->options.rogue->due(world->rogue) < due)
        due = world->options.rogue->due(world->rogue);
    return due;
}

static void set_now(struct world *world, uint64_t now_ms)
{
    world->now_ms = now_ms;
    if (world->checker != nullptr)
        checker_set_time(world->checker, now_ms);
}

bool world_run_until(struct world *world, world_check *check, uint64_t ms)
{
    uint64_t end = world->now_ms + ms;

    run_due(world);
    while (!world_stands_still(world)) {
        uint64_t due;

        if (check != nullptr && check(world))
            return true;
        due = next_due(world);
        if (due > end) {
            set_now(world, end);
            /* Datagrams that are sent before the next run leave now. */
            virtual_network_advance(world->network, end);
            return false;
        }
        if (due > world->now_ms)
            set_now(world, due);
        run_due(world);
    }
    return false;
}

void world_run(struct world *world, uint64_t ms)
{
    world_run_until(world, nullptr, ms);
}

static struct publication_asked *copy_publication(const struct gossip_publication *given)
{
    struct publication_asked *asked = room_new(sizeof(*asked) + given->data_size);

    asked->key = room_string(given->key);
    asked->seen = room_string(given->seen);
    asked->context = room_string(given->context);
    if (given->data_size > 0)
        memcpy(asked->payload, given->data, given->data_size);
    asked->publication =
        (struct gossip_publication){.data = given->deletes ? nullptr : asked->payload,
                                    .data_size = given->data_size,
                                    .seen = asked->seen,
                                    .key = asked->key,
                                    .deletes = given->deletes,
                                    .context = asked->context,
                                    .ttl_ms = given->ttl_ms,
                                    .condition = given->condition,
                                    .complete = given->complete,
                                    .timeout_ms = given->timeout_ms,
                                    .adds = given->adds,
                                    .amount = given->amount,
                                    .received_by = given->received_by};
    return asked;
}

static void append_asked(struct world_node *node, struct publication_asked *asked)
{
    if (node->asked_last == nullptr)
        node->asked_first = asked;
    else
        node->asked_last->next = asked;
    node->asked_last = asked;
    world_wake(node->world, node);
}

/* Without a publication, asks the node to leave. */
static bool ask(struct world_node *node, const struct gossip_publication *publication,
                uint64_t *ret_ticket)
{
    int error;

    if (node->state == WORLD_DOWN || world_stands_still(node->world))
        return false;
    node->gossip->requester = world_requester(node->world);
    error = publication ? gossip_publish_with(node->gossip, publication, ret_ticket)
                        : gossip_leave(node->gossip, ret_ticket);
    node->gossip->requester = REQUESTER_PROGRAM;
    return error >= 0;
}

bool world_publish_with(struct world *world, unsigned number,
                        const struct gossip_publication *publication)
{
    struct world_node *node = &world->nodes[number];
    struct publication_asked *asked;
    uint64_t ticket;

    if (!ask(node, publication, &ticket))
        return false;
    asked = copy_publication(publication);
    asked->ticket = ticket;
    asked->asked_ms = handle_now_ms(node->gossip);
    asked->held_seen = world_checker_of(node) != nullptr &&
                       checker_holds_seen(world->checker, number, publication);
    if (world_checker_of(node) != nullptr && publication->key != nullptr && !publication->deletes &&
        !publication->adds && publication->context == nullptr && publication->seen == nullptr &&
        publication->condition == GOSSIP_ALWAYS) {
        checker_copy_held(world->checker, number, &asked->held);
        asked->was_held_back = !gossip_node_may_publish(node->gossip->node);
    }
    if (world_checker_of(node) != nullptr && publication->deletes &&
        checker_needs_values(publication)) {
        world_tell_readiness(node);
        checker_note_delete(world->checker, number, world_standing(node));
    }
    append_asked(node, asked);
    return true;
}

bool world_leave(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];
    struct publication_asked *asked;
    uint64_t ticket;

    if (!ask(node, nullptr, &ticket))
        return false;
    asked = room_new(sizeof(*asked));
    asked->ticket = ticket;
    append_asked(node, asked);
    world_narrate(world, "n%u leaves", number + 1);
    return true;
}

bool world_has_left(const struct world *world, unsigned node)
{
    return world->nodes[node].has_left;
}

size_t world_asked(const struct world *world, unsigned node)
{
    const struct publication_asked *asked = world->nodes[node].asked_first;
    size_t count = 0;

    for (; asked != nullptr; asked = asked->next)
        count++;
    return count;
}

struct gossip_result world_last_result(const struct world *world, unsigned node)
{
    return world->nodes[node].last_result;
}

int world_tell_with(struct world *world, unsigned number,
                    const struct gossip_publication *publication)
{
    struct world_node *node = &world->nodes[number];

    node->last_result = (struct gossip_result){.error = GOSSIP_ERR_STOPPED};
    if (node->state != WORLD_UP || !world_publish_with(world, number, publication))
        return GOSSIP_ERR_STOPPED;
    /* A node that has just started first asks its peers what they know of it, and that takes time.
     */
    while (node->asked_first != nullptr && !world_stands_still(world) && node->state == WORLD_UP) {
        struct gossip_start start;

        gossip_start_state(node->gossip, &start);
        if (start.state == GOSSIP_START_READY && node->gossip->unconfirmed.first == nullptr &&
            !room_is_awaited(node->gossip) &&
            (node->gossip->next == nullptr ||
             !conditions_hold_back(node->gossip, node->gossip->next)))
            run_node(node);
        else
            world_run(world, 1);
    }
    return node->last_result.error;
}
