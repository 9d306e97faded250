/* The user's program at each node of a world. */
#include "cmd/lab/sim/world/world_state.h"

#include <stdio.h>

#include "cmd/lab/base/allocate.h"
#include "store/virtual/virtual_vfs.h"

/* Runs take no virtual time. So a program that writes one event after the other gets this many
 * runs in a millisecond, as on a very fast disk. */
constexpr int RUNS_A_MS = 20;
/* A program that needs all of them for so long will never stop. */
constexpr int HURRIED_MAX_MS = 2500;

void world_set_program(struct world *world, const struct world_program *program)
{
    world->program = *program;
}

enum requester world_requester(const struct world *world)
{
    return world->program.start != nullptr ? REQUESTER_SERVER : REQUESTER_PROGRAM;
}

void world_wake_program(struct gossip_time *time, uint32_t ms)
{
    struct world_node *node = world_node_of_time(time);
    uint64_t due_ms = node->world->now_ms + world_time_of(node, ms > 0 ? ms : 1);

    if (due_ms < node->turn_ms)
        node->turn_ms = due_ms;
}

bool world_is_disk_broken(struct gossip_time *time)
{
    const struct world_node *node = world_node_of_time(time);

    return node->faulted != 0 || node->is_short_of_room || virtual_disk_is_crashed(node->disk);
}

/* The next start needs the disk for itself. */
static void check_closed(struct world_node *node)
{
    const char *file = virtual_vfs_open_file(node->vfs);

    if (file != nullptr)
        snprintf(node->world->obstacle, sizeof(node->world->obstacle),
                 "the program has left the file %s open: finalize all statements and close it in "
                 "end(), and before start() fails",
                 file);
}

static void add_delay(struct world_node *node)
{
    if (node->busy_until_ms < node->world->now_ms)
        node->busy_until_ms = node->world->now_ms;
    node->busy_until_ms += virtual_disk_take_delay(node->disk);
}

static void fail(struct world_node *node, const char *function, int result)
{
    /* A program need not know our errors. If its disk is full, that is the likely reason. */
    world_died(node, "ends", node->is_short_of_room ? GOSSIP_ERR_FULL : result, function);
    snprintf(node->end_reason, sizeof(node->end_reason),
             "%s() has returned %d; as ours, that is: %s", function, result,
             gossip_strerror(result));
}

void world_start_program(struct world_node *node)
{
    const struct world_program *program = &node->world->program;
    int result;

    if (program->start == nullptr)
        return;
    if (node->vfs == nullptr)
        node->vfs = virtual_vfs_create(node->disk, &node->time);
    if (node->vfs == nullptr || notices_copy_from_now(node->gossip) < 0)
        room_give_up();
    node->turn_ms = node->world->now_ms + PROGRAM_TURN_MS;
    result =
        program->start(program->context, node->number, &node->time, virtual_vfs_name(node->vfs));
    add_delay(node);
    node->has_program = result >= 0;
    node->hurried = 0;
    if (result >= 0)
        return;
    check_closed(node);
    fail(node, "start", result);
}

void world_turn_program(struct world_node *node)
{
    struct world *world = node->world;
    int result;

    if (!node->has_program)
        return;
    node->turn_ms = world->now_ms + PROGRAM_TURN_MS;
    result = world->program.turn(world->program.context, node->number);
    add_delay(node);
    if (result < 0) {
        fail(node, "turn", result);
    } else if (gossip_timeout_ms(node->gossip) != 0) {
        node->hurried = 0;
    } else if (node->runs >= RUNS_A_MS && node->busy_until_ms == world->now_ms) {
        node->busy_until_ms++;
        if (++node->hurried > HURRIED_MAX_MS)
            snprintf(world->obstacle, sizeof(world->obstacle),
                     "the program has given its node new work in %d turns in a row: does it "
                     "answer its own events?",
                     RUNS_A_MS * HURRIED_MAX_MS);
    }
}

void world_end_program(struct world_node *node)
{
    if (!node->has_program)
        return;
    node->has_program = false;
    node->world->program.end(node->world->program.context, node->number);
    check_closed(node);
}

void world_destroy_disk(struct world_node *node)
{
    if (node->vfs != nullptr && virtual_vfs_open_file(node->vfs) != nullptr) {
        /* The program may still close it. */
        virtual_vfs_abandon(node->vfs);
        virtual_disk_crash(node->disk);
        return;
    }
    virtual_vfs_destroy(node->vfs);
    virtual_disk_destroy(node->disk);
}

int world_follow_events(struct world_node *node)
{
    struct world *world = node->world;
    struct gossip_event event;
    int found;

    while ((found = gossip_event_after(node->gossip, node->cursor, &event)) == 1) {
        node->cursor = event.delivery;
        if (event_is_for_applications(&event) && world->application != nullptr)
            world->application(world->application_context, node->number, &event);
    }
    return found;
}

static bool is_free(struct world *world)
{
    return world->awaited->state != WORLD_UP ||
           !virtual_network_is_held(world->network, world->awaited->number);
}

bool world_begin_call(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    world->awaited = node;
    node->is_called = true;
    if (!is_free(world))
        world_run_until(world, is_free, UINT32_MAX);
    node->is_called = false;
    return node->state == WORLD_UP && !world_stands_still(world);
}

void world_end_call(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    add_delay(node);
    world_set_wake(world, node, node->busy_until_ms);
}
