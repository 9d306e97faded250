/* How processes start and end. */
#include "cmd/lab/sim/world/world_state.h"

#include <stdio.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/least.h"
#include "gossip/format/datagram.h"
#include "gossip/library/lifecycle.h"
#include "gossip/library/reads/lacking.h"
#include "store/sqlite/sqlite.h"

static const char FILE_STORE_NAME[] = "clock.json";

void world_end_process(struct world_node *node)
{
    struct world *world = node->world;

    if (node->state != WORLD_DOWN)
        node->ended_ms = world_passed(node);
    world_end_program(node);
    world_close_server(node);
    gossip_destroy(node->gossip);
    node->gossip = nullptr;
    if (node->transport != nullptr)
        node->transport->ops->close(node->transport);
    node->transport = nullptr;
    if (node->disk != nullptr && node->store != nullptr) {
        node->store->ops->close(node->store);
        node->store = nullptr;
    }
    while (node->asked_first != nullptr)
        world_drop_asked(node);
    node->state = WORLD_DOWN;
    node->busy_until_ms = 0;
    world_set_wake(world, node, UINT64_MAX);
    if (world_checker_of(node) != nullptr)
        checker_ended(world->checker, node->number);
}

void world_died(struct world_node *node, const char *doing, int error, const char *explanation)
{
    struct world *world = node->world;
    bool is_crashed = node->disk != nullptr && virtual_disk_is_crashed(node->disk);
    /* A node reports a failed read as damage. */
    bool is_excused = (error == GOSSIP_ERR_IO && (node->faulted != 0 || is_crashed)) ||
                      (error == GOSSIP_ERR_DAMAGED && node->faulted != 0) ||
                      (error == GOSSIP_ERR_FULL && node->is_filled) ||
                      (error == GOSSIP_ERR_CLONED && node->has_double) ||
                      (error != GOSSIP_OK && error == node->save_error_last);

    world_narrate(world, "n%u %s: %s: %s", node->number + 1, doing, gossip_strerror(error),
                  explanation);
    if (!is_excused && world->checker != nullptr && error == GOSSIP_ERR_NOMEM)
        room_give_up(); /* The real machine lacks memory. That is no fault of the node. */
    if (!is_excused && world->checker != nullptr)
        checker_report(world->checker, INVARIANT_BOUNDS, "n%u %s: %s: %s", node->number + 1, doing,
                       gossip_strerror(error), explanation);
    world->stats.deaths++;
    node->end_error = error;
    snprintf(node->end_reason, sizeof(node->end_reason), "%s", gossip_strerror(error));
    node->was_stopped = node->was_stopped || error == GOSSIP_ERR_CLONED;
    world_end_process(node);
}

static void put_away(struct world_node *node)
{
    node->is_retired = true;
    node->world->stats.put_away++;
    if (world_checker_of(node) != nullptr)
        checker_put_away(node->world->checker, node->number);
    world_narrate(node->world, "n%u was a copy, and is put away", node->number + 1);
}

void world_put_copies_away(struct world *world)
{
    for (unsigned i = 0; i < world->count; i++) {
        if (!world->nodes[i].is_copy || world->nodes[i].is_retired)
            continue;
        world_stop(world, i);
        put_away(&world->nodes[i]);
        /* Peers may look for the original where its clone was. Its next start tells them where it
         * is. */
        for (unsigned j = 0; j < i; j++) {
            if (world->nodes[j].identity == world->nodes[i].identity)
                world_stop(world, j);
        }
    }
}

/* Acts as the user of a node that has stopped because of its double. If the node is a clone, puts
 * it away and returns false. If it is the original, puts its clones away. */
static bool settle_clone(struct world_node *node)
{
    if (!node->was_stopped)
        return true;
    node->was_stopped = false;
    if (node->is_copy) {
        put_away(node);
        return false;
    }
    for (unsigned i = 0; i < node->world->count; i++) {
        struct world_node *copy = &node->world->nodes[i];

        if (!copy->is_copy || copy->is_retired || copy->identity != node->identity)
            continue;
        world_stop(node->world, i);
        put_away(copy);
    }
    return true;
}

static int open_file(struct world_node *node, char *ret_explanation, size_t size)
{
    int error = virtual_disk_open_file(node->disk, FILE_STORE_NAME, GOSSIP_FILE_OPEN,
                                       ret_explanation, size, &node->store);

    if (error == GOSSIP_ERR_NOT_FOUND)
        error = virtual_disk_open_file(node->disk, FILE_STORE_NAME, GOSSIP_FILE_CREATE,
                                       ret_explanation, size, &node->store);
    if (error < 0)
        node->store = nullptr;
    return error;
}

void world_mend_crash(struct world_node *node)
{
    if (!virtual_disk_is_crashed(node->disk))
        return;
    virtual_disk_restart(node->disk, node->damage);
    node->reboots += node->damage != VIRTUAL_DAMAGE_NONE;
    node->damage = VIRTUAL_DAMAGE_NONE;
}

/* Each start can be in a new container, with another machine id, or with none and another host
 * name. */
static void draw_machine(struct world_node *node)
{
    struct splitmix lots = {node->world->options.seed ^ (uint64_t)node->number << 16 ^
                            node->world->stats.starts << 32};

    switch (splitmix_below(&lots, 4)) {
    case 0:
        virtual_disk_set_machine(node->disk, splitmix_next(&lots), 0);
        break;
    case 1:
        virtual_disk_set_machine(node->disk, 0, splitmix_next(&lots));
        break;
    }
}

static int open_store(struct world_node *node, char *ret_explanation, size_t size)
{
    int error;

    if (node->disk == nullptr)
        return node->store != nullptr ? GOSSIP_OK : gossip_memory_open(&node->store);
    world_mend_crash(node);
    draw_machine(node);
    if (node->is_observer)
        return open_file(node, ret_explanation, size);
    world_look_after(node);
    error = virtual_disk_open_store(node->disk, WORLD_STORE_NAME, GOSSIP_SQLITE_OPEN,
                                    ret_explanation, size, &node->store);
    if (error == GOSSIP_ERR_NOT_FOUND)
        error = virtual_disk_open_store(node->disk, WORLD_STORE_NAME, GOSSIP_SQLITE_CREATE,
                                        ret_explanation, size, &node->store);
    if (error < 0) {
        node->store = nullptr;
        return error;
    }
    node->is_flipped = false;
    /* Half of all nodes sync as `gossip node` does. */
    if ((node->world->options.seed + node->number) % 2 == 1)
        sqlite_store_set_waiter(node->store, world_read_during_sync, node);
    if (node->world->options.checkpoint_pages > 0)
        sqlite_store_checkpoint_every(node->store, node->world->options.checkpoint_pages);
    return GOSSIP_OK;
}

void world_set_deadline(struct world_node *node)
{
    int timeout = gossip_timeout_ms(node->gossip);
    uint64_t deadline = timeout < 0 ? UINT64_MAX
                                    : most(node->world->now_ms, node->busy_until_ms) +
                                          world_time_of(node, (uint64_t)timeout);

    trace_number(&node->world->trace, (uint64_t)timeout);
    if (node->has_program && deadline > node->turn_ms)
        deadline = node->turn_ms > node->world->now_ms ? node->turn_ms : node->world->now_ms;
    if (deadline < node->busy_until_ms)
        deadline = node->busy_until_ms;
    world_set_wake(node->world, node, node->is_called ? UINT64_MAX : deadline);
}

void world_note_delay(struct world_node *node)
{
    node->awaited_saves = node->saves;
    if (node->disk != nullptr)
        node->busy_until_ms = node->world->now_ms + virtual_disk_take_delay(node->disk);
}

/* Whether the node's own store has the address of other, so that the node is not told to join it
 * again. */
static bool has_stored(const struct world_node *node, unsigned other)
{
    return node->world->options.joins_once &&
           address_equal(&node->joined[other], &node->world->nodes[other].address);
}

/* Finds out whether the node can notice what was done to its disk. */
static int judge_disk(struct world_node *node)
{
    bool shows = false;
    int error = GOSSIP_OK;

    if (node->disk != nullptr && !node->is_observer &&
        (node->disk_is == CHECKER_SET_BACK_UNSEEN ||
         (node->disk_is == CHECKER_AS_IT_WAS && node->was_damaged)))
        error = world_find_evidence(node, &shows);
    if (error >= 0 && shows)
        node->disk_is = CHECKER_SET_BACK_SEEN;
    if (error >= 0)
        node->was_damaged = false;
    return error;
}

static int note_delivery(void *context, const struct gossip_record *record)
{
    uint64_t *last = context;

    *last = record->as.event.delivery;
    return GOSSIP_OK;
}

/* Deliveries that the program has processed and the store has lost come again. */
static int set_back_cursor(struct world_node *node)
{
    uint64_t last = 0;
    int error = GOSSIP_OK;

    if (!node->is_observer)
        error = node->store->ops->follow(node->store, 0, note_delivery, &last);
    if (error >= 0 && node->cursor > last)
        node->cursor = last;
    return error;
}

/* Brings the checker and the program's cursor in line with the store that the node starts from. */
static int follow_store(struct world_node *node)
{
    struct checker *checker = world_checker_of(node);
    int error;

    if (checker == nullptr)
        return node->disk_is == CHECKER_AS_IT_WAS ? GOSSIP_OK : set_back_cursor(node);
    checker_set_time(checker, node->world->now_ms);
    error = checker_started(checker, node->number, node->store, node->disk_is);
    if (error < 0)
        return error;
    if (node->disk_is != CHECKER_AS_IT_WAS)
        node->cursor = least(node->cursor, checker_held(checker, node->number));
    checker_cursor(checker, node->number, node->cursor);
    return GOSSIP_OK;
}

unsigned world_first_member(const struct world *world)
{
    unsigned number = 0;

    while (number < world->count &&
           (world_is_evicted(world, number) || world_has_left(world, number) ||
            world_is_retired(world, number)))
        number++;
    return number < world->count ? number : 0;
}

/* One process in four saves its index as seldom as shipped. The next one then has many events to
 * list, as after an upgrade. */
static size_t index_every(const struct world *world)
{
    return world->stats.starts % 4 == 0 ? 0 : world->options.index_every;
}

/* Some processes store lists plain, as an earlier version does. */
static size_t pack_least(const struct world *world)
{
    return world->options.pack_least == 0 ||
                   (world->options.pack_least < PACK_LEAST && world->stats.starts % 5 == 4)
               ? PACK_LEAST
               : world->options.pack_least;
}

void world_reboot(struct world *world, unsigned number)
{
    world_stop(world, number);
    world->nodes[number].reboots++;
    world_narrate(world, "the machine of n%u boots", number + 1);
}

/* The addresses that node is told to join. Returns how many. */
static size_t list_joins(const struct world_node *node, bool with_stored,
                         struct gossip_address ret_joins[USUAL_JOINS_MAX])
{
    const struct world *world = node->world;
    unsigned member = world_first_member(world);
    size_t count = 0;

    for (unsigned i = 0; i < JOINS && i < world->count && !world->options.unconnected; i++) {
        if (i != node->number && node->number > 0 && (with_stored || !has_stored(node, i)))
            ret_joins[count++] = world->nodes[i].address;
    }
    if (member >= JOINS && member != node->number && !world->options.unconnected)
        ret_joins[count++] = world->nodes[member].address;
    for (unsigned i = 0; i < node->introduced_count; i++)
        ret_joins[count++] = world->nodes[node->introduced[i]].address;
    return count;
}

void world_tell_names(struct world *world)
{
    for (unsigned i = 1; i < world->count && !world->options.unconnected; i++) {
        struct world_node *node = &world->nodes[i];
        struct gossip_address joins[USUAL_JOINS_MAX];
        int error;

        node->has_old_names = node->state == WORLD_PAUSED;
        if (node->gossip == nullptr || node->state != WORLD_UP || node->server != nullptr)
            continue;
        error = gossip_joins_set(node->gossip, joins, list_joins(node, true, joins));
        if (error < 0 && error != GOSSIP_ERR_NOMEM)
            world_narrate(world, "n%u is not told: %s", i + 1, gossip_strerror(error));
        world_set_deadline(node);
    }
}

static struct gossip_options bare_options(const struct world_node *node)
{
    const struct world_options *all = &node->world->options;
    struct gossip_options options = {
        .period_ms = all->period_ms,
        .absent_ms = all->absent_ms,
        .rate_max = all->rate_max,
        .store_max = node->is_observer ? 0 : all->store_max,
        .payload_max = all->payload_max,
        .fanout = all->fanout,
        .choice = all->choice,
        .flags = (all->never_restored >> node->number % 64 & 1 ? GOSSIP_NEVER_RESTORED : 0) |
                 (node->is_single_copy ? GOSSIP_SINGLE_COPY : 0),
        .retention = node->retention.size > 0 ? &node->retention : nullptr,
    };

    memcpy(options.budgets, all->budgets, sizeof(options.budgets));
    return options;
}

/* Adds the parts of the node's machine to its options, and tells the checker what they allow. */
static void add_machine(struct world_node *node, struct gossip_options *options)
{
    struct world *world = node->world;

    if (node->is_never_restored || world->options.forgets) /* It would notice the latter. */
        options->flags =
            (options->flags & ~(uint64_t)(GOSSIP_RESTORABLE | GOSSIP_RESTORABLE_START)) |
            GOSSIP_NEVER_RESTORED;
    options->size = sizeof(*options);
    options->store = &node->watched.base;
    options->table = node->is_observer ? nullptr : &node->table.base;
    options->time = &node->time;
    options->identity = node->identity;
    options->crypto = world->crypto;
    options->saver = &node->saver.base;
    options->poison_crashes =
        GOSSIP_POISON_NEVER; /* If a process ends here, no event is to blame. */
    options->store_spare = world->options.store_spare;
    node->has_late_limit = options->store_max > 0 && node->had_store_max > options->store_max;
    node->had_store_max =
        most(node->had_store_max, options->store_max == 0 ? UINT64_MAX : options->store_max);
    node->store_max = options->store_max;
    node->started_size = node->disk == nullptr ? 0 : virtual_disk_used(node->disk);
    if (world->options.store == WORLD_SQLITE && (node->store_max > 0 || world->options.has_reserve))
        node->table.base.ops = &world_limited_table_ops;
    if (world_checker_of(node) == nullptr)
        return;
    checker_set_absence(world->checker, node->number, options->absent_ms);
    checker_set_keeps_all(world->checker, node->number,
                          options->retention == nullptr && options->store_max == 0);
    if ((options->flags & GOSSIP_NEVER_RESTORED) != 0)
        return;
    if ((options->flags & GOSSIP_RESTORABLE_START) != 0 || node->reboots != node->reboots_told)
        checker_rebooted(world->checker, node->number);
    else if (node->disk_is != CHECKER_AS_IT_WAS)
        checker_guard(world->checker, node->number);
}

/* Does what `gossip init` does, for a node that runs as `gossip node`. */
static int note_origin(struct world_node *node)
{
    bool is_new = !node->has_started && node->config != nullptr;

    node->has_started = true;
    if (!is_new)
        return GOSSIP_OK;
    return node->number == 0 ? gossip_bootstrap(node->gossip)
                             : host_note_joiner(node->gossip, true);
}

void world_start(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];
    struct gossip_address joins[USUAL_JOINS_MAX];
    struct gossip_options options = bare_options(node);
    unsigned without = world->options.without;
    char explanation[NARRATION_MAX] = "";
    int error;

    if (node->state != WORLD_DOWN || node->is_retired || world_stands_still(world))
        return;
    world->stats.starts++;
    node->has_run = true;
    node->end_error = GOSSIP_OK;
    world_narrate(world, "n%u starts", number + 1);
    error = open_store(node, explanation, sizeof(explanation));
    if (error >= 0 && world->options.forgets)
        error = world_forget(node);
    if (error < 0) {
        world_died(node, "cannot open its store", error, explanation);
        return;
    }
    if (!settle_clone(node)) {
        world_end_process(node);
        return;
    }
    error = judge_disk(node);
    if (error >= 0)
        error = follow_store(node);
    if (error < 0) {
        world_died(node, "cannot read its store", error, node->store->ops->explain(node->store));
        return;
    }
    node->clock.monotonic_ms = splitmix_below(&node->lots, UINT64_C(1) << 40);
    node->clock.read_ms = 0;
    options.joins = joins;
    options.join_count = list_joins(node, false, joins);
    if (node->config != nullptr)
        world_open_server(node, &options, &without);
    add_machine(node, &options);
    options.after = world->program.start != nullptr ? 0 : node->cursor;
    node->saver = (struct world_saver){.base.ops = &world_saver_ops, .node = node};
    node->reboots_told = node->reboots;
    memset(node->has_met, 0, sizeof(node->has_met));
    node->disk_is = CHECKER_AS_IT_WAS;
    node->transport = virtual_network_open(world->network, number, &node->address);
    if (node->transport == nullptr)
        room_give_up();
    options.transport = node->transport;
    if (world_stands_still(world))
        return;
    error = lifecycle_create(&options, world_twin(node), index_every(world), pack_least(world),
                             &node->gossip);
    if (error == GOSSIP_ERR_SET_BACK) { /* Then a program starts anew: docs/reference/library.md. */
        node->cursor = options.after = 0;
        if (world_checker_of(node) != nullptr)
            checker_cursor(world->checker, number, 0);
        error = lifecycle_create(&options, world_twin(node), index_every(world), pack_least(world),
                                 &node->gossip);
    }
    if (error < 0)
        node->gossip = nullptr;
    else
        error = note_origin(node);
    if (error < 0) {
        world_died(node, "cannot start", error, node->store->ops->explain(node->store));
        return;
    }
    if (node->disk != nullptr) /* The start has made a reserve again that a failed disk had lost. */
        node->started_size = most(node->started_size, virtual_disk_used(node->disk));
    node->down_ms += world_passed(node) - node->ended_ms;
    node->started_ms = world->now_ms;
    node->state = WORLD_UP;
    host_switch_off(node->gossip, without);
    world_begin_serving(node);
    node->gossip->checks = 1;
    if (world->options.forgets) { /* It does not ask its peers what it has written before. */
        node->gossip->node->lasting.has_waited = true;
        node->gossip->node->amnesia.start = START_OVER;
    }
    world_note_delay(node);
    world_start_program(node);
    if (node->state == WORLD_UP)
        world_set_deadline(node);
}

static void end_disk(struct world_node *node, enum virtual_damage damage)
{
    if (node->disk == nullptr || virtual_disk_is_crashed(node->disk))
        return;
    virtual_disk_crash(node->disk);
    node->damage = damage;
}

void world_kill(struct world *world, unsigned number, enum virtual_damage damage)
{
    struct world_node *node = &world->nodes[number];

    if (node->state == WORLD_DOWN)
        return;
    world->stats.kills++;
    world_narrate(world, "n%u is killed: %s", number + 1, world_damage_name(damage));
    end_disk(node, damage);
    if (node->transport != nullptr)
        virtual_network_hold(world->network, number); /* It sends nothing more. */
    world_end_process(node);
}

void world_stop(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    if (node->state == WORLD_DOWN)
        return;
    world->stats.stops++;
    world_narrate(world, "n%u stops", number + 1);
    world_end_process(node);
}

void world_pause(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    if (node->state != WORLD_UP)
        return;
    world->stats.pauses++;
    node->state = WORLD_PAUSED;
    world_set_wake(world, node, UINT64_MAX);
    world_narrate(world, "n%u is paused", number + 1);
}

void world_resume(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    if (node->state != WORLD_PAUSED)
        return;
    node->state = WORLD_UP;
    if (world_checker_of(node) != nullptr)
        checker_resumed(world->checker, number, world->now_ms);
    world_wake(world, node);
    world_narrate(world, "n%u goes on", number + 1);
    if (node->has_old_names)
        world_tell_names(world);
}
