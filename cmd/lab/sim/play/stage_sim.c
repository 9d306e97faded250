/* Plays scripts on the simulator. */
#include "cmd/lab/sim/play/sim_state.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/exit.h"
#include "cmd/base/kept.h"
#include "cmd/base/units.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/script/topology.h"
#include "cmd/lab/sim/world/world.h"
#include "cmd/server/node/health/subject.h"
#include "gossip/base/splitmix.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/read.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"

constexpr int KILLED = 128 + 9;
constexpr int LATENCY_MS = 1; /* Of every link, besides what the script says. */
constexpr int STEP_MS = 10;
constexpr int LIFE_MS = 2 * 3600 * 1000;
constexpr int LIFE_EXAMINE_STEPS = 100000;
constexpr int SAVE_OPERATIONS = 16; /* A few more file operations than the save of one event has. */
constexpr int RENEW_TRIES = 1000;   /* Until the node takes writes. */
/* One seed in so many uses libsodium; the others use the stand-in. */
constexpr int REAL_EVERY = 10;

struct sim *sim_of(const struct stage *stage)
{
    /* base is the first member of struct sim, and stages are never const themselves. */
    union {
        const struct stage *stage;
        struct sim *sim;
    } same = {stage};

    return same.sim;
}

static uint64_t sim_now(const struct stage *stage)
{
    return world_now(sim_of(stage)->world);
}

static bool sim_advance(struct stage *stage, uint64_t until_ms)
{
    struct sim *sim = sim_of(stage);
    uint64_t version = stage->journal->version;

    while (stage->journal->version == version && world_now(sim->world) < until_ms) {
        uint64_t left = until_ms - world_now(sim->world);

        world_run(sim->world, left < STEP_MS ? left : STEP_MS);
        sim_see_ends(sim, 0);
        if (!sim_goes_on(sim))
            return false;
    }
    return sim_goes_on(sim);
}

static void add_name(const void *context, unsigned node, struct text *ret_text)
{
    text_add(ret_text, world_name(((const struct sim *)context)->numbers[node]).text);
}

static bool sim_start(struct stage *stage, unsigned line, unsigned node)
{
    struct sim *sim = sim_of(stage);
    bool has_run = stage->journal->nodes[node].has_run;
    struct text config = {};

    script_config(sim->script, node, stage->configured, add_name, sim, &config);
    world_configure(sim->world, sim->numbers[node], room_text(&config));
    text_clear(&config);
    journal_started(stage->journal, world_now(sim->world), node);
    if (has_run && script_is_off(sim->script, STATEMENT_PERSISTENCE))
        journal_forgot(stage->journal, world_now(sim->world), node);
    free(sim->peers[node].items);
    sim->peers[node] = (struct sim_peers){};
    sim->deliveries[node] = 0;
    sim->copied[node] = (struct sim_copied){};
    sim->is_up[node] = true;
    world_start(sim->world, sim->numbers[node]);
    sim_see_ends(sim, line);
    return sim_goes_on(sim);
}

static bool sim_stop(struct stage *stage, unsigned line, unsigned node)
{
    struct sim *sim = sim_of(stage);

    world_stop(sim->world, sim->numbers[node]);
    sim->is_up[node] = false;
    journal_ended(stage->journal, world_now(sim->world), line, node, EXIT_OK, nullptr);
    return sim_goes_on(sim);
}

static bool sim_lose_power(struct stage *stage, unsigned line, unsigned node,
                           enum script_damage damage)
{
    static const enum virtual_damage damages[] = {[DAMAGE_NONE] = VIRTUAL_DAMAGE_NONE,
                                                  [DAMAGE_LOST] = VIRTUAL_DAMAGE_LOST,
                                                  [DAMAGE_TORN] = VIRTUAL_DAMAGE_TORN,
                                                  [DAMAGE_SHUFFLED] = VIRTUAL_DAMAGE_SHUFFLED};
    struct sim *sim = sim_of(stage);
    uint64_t most = SAVE_OPERATIONS;

    /* A program's commits come after the node's, and so few or many operations are as likely. */
    if (sim->program)
        most <<= splitmix_below(&sim->lots, 3);
    if (damage == DAMAGE_NONE && !sim->program) {
        world_kill(sim->world, sim->numbers[node], damages[damage]);
    } else if (!world_kill_at_work(sim->world, sim->numbers[node],
                                   splitmix_between(&sim->lots, 1, most), damages[damage])) {
        sim_see_ends(sim, 0);
        return sim_goes_on(sim);
    }
    sim->is_up[node] = false;
    journal_ended(stage->journal, world_now(sim->world), line, node, KILLED, nullptr);
    return sim_goes_on(sim);
}

static bool sim_kill(struct stage *stage, unsigned line, unsigned node)
{
    return sim_lose_power(stage, line, node, DAMAGE_NONE);
}

static bool sim_pause(struct stage *stage, unsigned node)
{
    struct sim *sim = sim_of(stage);

    world_pause(sim->world, sim->numbers[node]);
    return sim_goes_on(sim);
}

static bool sim_resume(struct stage *stage, unsigned node)
{
    struct sim *sim = sim_of(stage);

    world_resume(sim->world, sim->numbers[node]);
    return sim_goes_on(sim);
}

static bool sim_publish(struct stage *stage, unsigned node,
                        const struct gossip_publication *publication)
{
    struct sim *sim = sim_of(stage);

    if (publication->data_size >
        world_gossip(sim->world, sim->numbers[node])->options.payload_max) {
        journal_result(stage->journal, world_now(sim->world), node, GOSSIP_ERR_LIMIT,
                       "it is larger than payload-max");
        return true;
    }
    if (world_publish_with(sim->world, sim->numbers[node], publication)) {
        sim->has_keys = sim->has_keys || publication->key;
        return true;
    }
    return stage_fail(stage, "too much waits to be published");
}

static int copy_values(struct sim *sim, const struct gossip_query *query, struct reading *reading)
{
    struct gossip *gossip = world_gossip(sim->world, sim->numbers[reading->node]);
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values = nullptr;
    int result = gossip_values_open(gossip, query, &values);

    while (result >= 0 && (result = gossip_values_next(values, &value)) > 0) {
        uint32_t author = sim_author(sim, gossip, value.dot.author);
        const struct journal_author *known = &sim->base.journal->authors[author];
        char stamp[48];

        snprintf(stamp, sizeof(stamp), "epoch %u, stamp %" PRIu64, known->epoch, value.hlc);
        reading_add(reading, value.data, value.data_size);
        reading_add_write(reading, sim->script->nodes[known->node].name, value.dot.seq, stamp);
    }
    gossip_values_close(values);
    return result;
}

/* The world could not read at the node. That may have ended its process. */
static void fail_unread(struct sim *sim, struct reading *reading)
{
    sim_see_ends(sim, 0);
    reading_fail(reading, sim->is_up[reading->node] ? "it is not ready yet" : "it has ended");
}

static void read_sum(struct sim *sim, struct reading *reading)
{
    char text[24];
    int64_t sum;
    int error;

    if (!world_read_sum(sim->world, sim->numbers[reading->node], reading->key, &sum, &error)) {
        fail_unread(sim, reading);
    } else if (error < 0) {
        reading_fail(reading, error == GOSSIP_ERR_STALE ? "a total has several values"
                              : error == GOSSIP_ERR_LIMIT
                                  ? "the sum does not fit into 64 bits"
                                  : "a key below it is no total of an author");
    } else {
        reading_add(reading, text, (size_t)snprintf(text, sizeof(text), "%" PRId64, sum));
    }
}

static bool sim_read_values(struct stage *stage, struct reading *reading)
{
    struct sim *sim = sim_of(stage);
    const struct gossip_query query = {.size = sizeof(query), .key = reading->key};
    unsigned number = sim->numbers[reading->node];
    int error;

    if (virtual_network_is_held(world_network(sim->world), number)) {
        reading_fail(reading, "it waits for its disk");
        return true;
    }
    error = gossip_values_ready(world_gossip(sim->world, number), GOSSIP_USE_READ, 0);
    if (error == GOSSIP_ERR_INDEXING || error == GOSSIP_ERR_LEFT || error == GOSSIP_ERR_EVICTED) {
        reading->is_put_off = error == GOSSIP_ERR_INDEXING;
        reading_fail(reading, reading->is_put_off ? READING_PUT_OFF : gossip_strerror(error));
    } else if (reading->is_sum) {
        read_sum(sim, reading);
    } else if (world_read(sim->world, number, &query, &reading->context)) {
        /* The checker must know what each context stands for, so the world reads first. */
        error = copy_values(sim, &query, reading);
        if (error < 0)
            reading_fail(reading, gossip_strerror(error));
    } else {
        fail_unread(sim, reading);
    }
    return sim_goes_on(sim);
}

static size_t sim_waiting(struct stage *stage, struct node_set nodes, bool with_disks)
{
    struct sim *sim = sim_of(stage);
    size_t waiting = 0;

    for (unsigned i = 0; i < sim->node_count; i++)
        if (node_set_has(&nodes, i) && sim->is_up[i] &&
            world_state(sim->world, sim->numbers[i]) == WORLD_UP &&
            (with_disks || !virtual_network_is_held(world_network(sim->world), sim->numbers[i])))
            waiting += world_asked(sim->world, sim->numbers[i]) +
                       (sim->program ? world_gossip(sim->world, sim->numbers[i])->waiting : 0);
    return waiting;
}

static bool sim_set_link(struct stage *stage, unsigned from, unsigned to,
                         const struct script_link *link)
{
    struct sim *sim = sim_of(stage);
    struct virtual_link virtual = {.latency_ms = LATENCY_MS, .is_cut = link == nullptr};

    if (sim->numbers[from] == UINT_MAX || sim->numbers[to] == UINT_MAX)
        return true; /* The link is set when the node is there. */
    if (link) {
        virtual.latency_ms += link->latency_ms;
        virtual.jitter_ms = link->jitter_ms;
        virtual.loss_ppm = link->loss_ppm;
        virtual.duplicate_ppm = link->duplicate_ppm;
        virtual.reorder_ppm = link->reorder_ppm;
        virtual.reorder_ms = link->reorder_ms;
        virtual.bandwidth = link->bandwidth;
    }
    if (!virtual_network_set_link(world_network(sim->world), sim->numbers[from], sim->numbers[to],
                                  &virtual))
        room_give_up();
    return true;
}

static bool sim_backup(struct stage *stage, unsigned node)
{
    struct sim *sim = sim_of(stage);

    world_backup(sim->world, sim->numbers[node]);
    return sim_goes_on(sim);
}

static bool sim_restore(struct stage *stage, unsigned node, enum restored what)
{
    struct sim *sim = sim_of(stage);
    unsigned number = sim->numbers[node];
    bool is_done = what == RESTORED_MACHINE  ? world_restore(sim->world, number)
                   : what == RESTORED_VOLUME ? world_roll_back(sim->world, number)
                                             : world_copy_back(sim->world, number);

    return is_done ? sim_goes_on(sim) : stage_fail(stage, "there is no backup of it");
}

/* Waits until the node is between two runs, if it is up. False if the run cannot go on. */
static bool await_disk(struct sim *sim, unsigned node)
{
    if (sim->is_up[node] && world_begin_call(sim->world, sim->numbers[node]))
        world_end_call(sim->world, sim->numbers[node]);
    sim_see_ends(sim, 0);
    return sim_goes_on(sim);
}

static bool sim_verb(struct stage *stage, enum statement_kind kind, unsigned node)
{
    struct sim *sim = sim_of(stage);
    int error;

    if (!await_disk(sim, node))
        return false;
    error = (kind == STATEMENT_BACKUP_STORE    ? world_back_up_store
             : kind == STATEMENT_RESTORE_STORE ? world_restore_store
                                               : world_renew_node)(sim->world, sim->numbers[node]);
    return error >= 0 ||
           stage_refuse(
               stage, "the verb fails at %s: %s", sim->script->nodes[node].name,
               error == GOSSIP_ERR_NOT_FOUND ? "it has no store yet"
               : error == GOSSIP_ERR_SET_BACK
                   ? "it may lack events of its own: let it get in step with all members first"
                   : gossip_strerror(error));
}

static bool sim_invite(struct stage *stage, unsigned node, unsigned by, unsigned rights,
                       const struct write_limit *limit)
{
    struct sim *sim = sim_of(stage);
    int error;

    if (!await_disk(sim, by))
        return false;
    if (limit)
        world_limit(sim->world, sim->numbers[node], limit);
    else if (world_gossip(sim->world, sim->numbers[by]) &&
             host_knows_limited(world_gossip(sim->world, sim->numbers[by])))
        return stage_refuse(stage,
                            "the cluster has limited members: add writes \"PREFIX\", none or all");
    error = world_invite(sim->world, sim->numbers[node], sim->numbers[by], rights);
    sim_see_ends(sim, 0);
    return error >= 0 || stage_refuse(stage, "%s admits nobody: %s", sim->script->nodes[by].name,
                                      gossip_strerror(error));
}

static void sim_reboot(struct stage *stage, unsigned node)
{
    world_reboot(sim_of(stage)->world, sim_of(stage)->numbers[node]);
}

static bool sim_nat(struct stage *stage, unsigned node, uint32_t timeout_ms)
{
    world_set_nat(sim_of(stage)->world, sim_of(stage)->numbers[node], timeout_ms);
    return true;
}

static bool sim_access(struct stage *stage, unsigned node, const struct virtual_access *access)
{
    struct sim *sim = sim_of(stage);

    virtual_network_set_access(world_network(sim->world), sim->numbers[node], access);
    return true;
}

static bool sim_move(struct stage *stage, unsigned node)
{
    world_relocate(sim_of(stage)->world, sim_of(stage)->numbers[node]);
    return true;
}

static bool sim_point_name(struct stage *stage, unsigned node, struct node_set others)
{
    struct sim *sim = sim_of(stage);
    unsigned numbers[SCRIPT_NODES_MAX];
    size_t count = 0;

    for (unsigned i = 0; i < sim->node_count; i++)
        if (node_set_has(&others, i))
            numbers[count++] = sim->numbers[i];
    world_point_name(sim->world, sim->numbers[node], numbers, count);
    return true;
}

static bool sim_clone(struct stage *stage, unsigned node, unsigned copy)
{
    struct sim *sim = sim_of(stage);
    unsigned number = world_clone(sim->world, sim->numbers[node]);

    if (number == UINT_MAX)
        return stage_fail(stage, "it cannot be copied");
    sim->numbers[copy] = number;
    sim->nodes[number] = copy;
    return sim_goes_on(sim);
}

static bool sim_skew(struct stage *stage, unsigned node, int64_t ms)
{
    struct sim *sim = sim_of(stage);

    world_set_skew(sim->world, sim->numbers[node], ms);
    return sim_goes_on(sim);
}

static bool sim_drift(struct stage *stage, unsigned node, int32_t ppm)
{
    struct sim *sim = sim_of(stage);

    world_set_drift(sim->world, sim->numbers[node], ppm);
    return sim_goes_on(sim);
}

static bool sim_disk(struct stage *stage, unsigned node, enum script_disk disk, uint64_t number)
{
    static const enum virtual_operation operations[] = {[DISK_FAIL_READ] = VIRTUAL_READ,
                                                        [DISK_FAIL_WRITE] = VIRTUAL_WRITE,
                                                        [DISK_FAIL_SYNC] = VIRTUAL_SYNC};
    struct sim *sim = sim_of(stage);
    unsigned place = sim->numbers[node];

    switch (disk) {
    case DISK_OK:
        world_fill_disk(sim->world, place, UINT64_MAX);
        world_slow_disk(sim->world, place, 0);
        for (size_t i = DISK_FAIL_READ; i <= DISK_FAIL_SYNC; i++)
            world_fail_disk(sim->world, place, operations[i], 0, 0);
        break;
    case DISK_FULL:
        world_fill_disk(sim->world, place, number);
        break;
    case DISK_SLOW:
        world_slow_disk(sim->world, place, (uint32_t)number);
        break;
    case DISK_FAIL_READ:
    case DISK_FAIL_WRITE:
    case DISK_FAIL_SYNC:
        world_fail_disk(sim->world, place, operations[disk], 1, UINT32_MAX);
        break;
    }
    return sim_goes_on(sim);
}

/* Waits as POST /v1/prune does. */
static bool sim_prune(struct stage *stage, unsigned node, const struct gossip_retention *rules,
                      uint32_t patience_ms, struct stage_pruned *pruned)
{
    struct sim *sim = sim_of(stage);
    uint64_t moved_ms = world_now(sim->world);
    struct gossip_retention steady = *rules;
    struct gossip_pruned done = {.size = sizeof(done)};

    steady.flags |= GOSSIP_PRUNE_STEADILY;
    world_ask_members(sim->world, sim->numbers[node]);
    while (world_prune(sim->world, sim->numbers[node], &steady, &done) == GOSSIP_OK) {
        const struct gossip *gossip = world_gossip(sim->world, sim->numbers[node]);

        pruned->events += done.events;
        if (done.events > 0)
            moved_ms = world_now(sim->world);
        if (!gossip ||
            !host_pruning_waits(gossip, done.kept, world_now(sim->world) - moved_ms, patience_ms)) {
            snprintf(pruned->why, sizeof(pruned->why), "%s", kept_word(done.kept));
            break;
        }
        world_run(sim->world, STEP_MS);
    }
    sim_see_ends(sim, 0);
    return sim_goes_on(sim);
}

static bool sim_look_at_peers(struct stage *stage, unsigned node)
{
    world_look(sim_of(stage)->world, sim_of(stage)->numbers[node]);
    return true;
}

static bool sim_leave(struct stage *stage, unsigned node)
{
    struct sim *sim = sim_of(stage);

    if (world_leave(sim->world, sim->numbers[node]))
        return true;
    return stage_fail(stage, "too much waits to be published");
}

/* What the running node by knows of each node. */
static void read_states(struct sim *sim, unsigned by,
                        enum script_member ret_states[SCRIPT_NODES_MAX])
{
    static const enum script_member states[] = {[GOSSIP_MEMBER_ACTIVE] = MEMBER_ACTIVE,
                                                [GOSSIP_MEMBER_LEFT] = MEMBER_LEFT,
                                                [GOSSIP_MEMBER_EVICTED] = MEMBER_EVICTED};
    struct gossip *gossip = world_gossip(sim->world, sim->numbers[by]);
    struct gossip_member member = {.size = sizeof(member)};

    for (unsigned i = 0; i < sim->node_count; i++)
        ret_states[i] = MEMBER_UNKNOWN;
    for (size_t i = 0; host_member(gossip, i, &member) == GOSSIP_OK; i++)
        for (unsigned j = 0; j < world_nodes(sim->world); j++)
            if (memcmp(member.key, gossip_identity_key(world_identity(sim->world, j)),
                       GOSSIP_KEY_SIZE) == 0)
                ret_states[sim->nodes[j]] = states[member.state];
}

static enum script_member state_at(struct sim *sim, unsigned node, unsigned by)
{
    enum script_member states[SCRIPT_NODES_MAX] = {MEMBER_UNKNOWN};

    read_states(sim, by, states);
    return states[node];
}

/* Returns why it cannot be done, or NULL. */
static const char *give_order(struct sim *sim, enum statement_kind kind, unsigned node, unsigned by)
{
    unsigned number = sim->numbers[node];
    unsigned told = sim->numbers[by];

    if (kind == STATEMENT_RENEW) {
        for (unsigned i = 0; i < RENEW_TRIES; i++, world_run(sim->world, STEP_MS)) {
            if (world_renew(sim->world, told))
                return nullptr;
        }
        return "cannot renew the cluster's key now";
    }
    if (kind == STATEMENT_ADMIT)
        return number != UINT_MAX && world_admit(sim->world, number, told)
                   ? nullptr
                   : "has not refused that node";
    if (state_at(sim, node, by) == MEMBER_UNKNOWN)
        return "does not know that member yet";
    if (kind == STATEMENT_TAKE_FLOOR)
        return world_take_floor(sim->world, number, told) ? nullptr
                                                          : "ignores no floor of that member";
    if (kind == STATEMENT_EVICT ? world_evict_by(sim->world, number, told)
                                : world_remove(sim->world, number, told, false))
        return nullptr;
    return state_at(sim, node, by) == MEMBER_EVICTED ? nullptr : "cannot write to its disk now";
}

static bool sim_order(struct stage *stage, enum statement_kind kind, unsigned node, unsigned by)
{
    struct sim *sim = sim_of(stage);
    const char *obstacle = give_order(sim, kind, node, by);

    if (obstacle)
        return stage_fail(stage, "the %s %s",
                          kind == STATEMENT_EVICT ? "evicting node" : "node after by", obstacle);
    world_run(sim->world, 1); /* The node saves the record. */
    sim_see_ends(sim, 0);
    return sim_goes_on(sim);
}

static bool sim_read_members(struct stage *stage, unsigned node)
{
    struct sim *sim = sim_of(stage);
    struct journal_node *known = &stage->journal->nodes[node];
    const struct subject subject = {.gossip = world_gossip(sim->world, sim->numbers[node])};
    struct gossip_peer peer;

    sim_see_floor(sim, sim->numbers[node]);
    read_states(sim, node, known->members);
    known->alive = known->heard = (struct node_set){};
    for (size_t i = 0; host_peer(subject.gossip, i, &peer) == GOSSIP_OK; i++) {
        unsigned number = world_find_key(sim->world, peer.key);
        enum reach reach = member_status(subject.gossip, i).reach;

        if (memcmp(peer.key, gossip_identity_key(world_identity(sim->world, number)),
                   GOSSIP_KEY_SIZE) != 0)
            continue; /* That node has a new key. */
        if (reach == REACH_ALIVE)
            node_set_add(&known->alive, sim->nodes[number]);
        if (reach == REACH_ALIVE || reach == REACH_INDIRECT)
            node_set_add(&known->heard, sim->nodes[number]);
    }
    return true;
}

static bool sim_read_state(struct stage *stage, unsigned node)
{
    struct world *world = sim_of(stage)->world;
    unsigned number = sim_of(stage)->numbers[node];
    struct journal_state *state = journal_new_state(stage->journal, node);

    world_is_ready(world, number, &state->unready);
    world_is_healthy(world, number, &state->problems);
    state->store_bytes = world_store_size(world, number);
    state->sent = world_sent(world, number);
    return true;
}

static bool note_clock_change(struct sim_copied *copied, const struct gossip *gossip)
{
    const struct gossip_vclock *clock = gossip_clock(gossip);
    const struct sim_copied before = *copied;

    copied->delivery = gossip_last_delivery(gossip);
    copied->counted = 0;
    for (size_t i = 0; i < clock->count; i++)
        copied->counted += clock->counters[i];
    return copied->delivery != before.delivery || copied->counted != before.counted ||
           copied->counted == 0;
}

static bool sim_read_clocks(struct stage *stage)
{
    struct sim *sim = sim_of(stage);

    for (unsigned i = 0; i < sim->node_count; i++) {
        struct gossip *gossip;
        struct counts clock = {};

        /* A node that waits for its disk answers nobody. */
        if (!sim->is_up[i] || world_state(sim->world, sim->numbers[i]) != WORLD_UP ||
            virtual_network_is_held(world_network(sim->world), sim->numbers[i]))
            continue;
        gossip = world_gossip(sim->world, sim->numbers[i]);
        sim_see_floor(sim, sim->numbers[i]);
        if (!note_clock_change(&sim->copied[i], gossip))
            continue;
        sim_copy_clock(sim, gossip, gossip_clock(gossip), &clock);
        journal_clock(stage->journal, world_now(sim->world), i, &clock);
        counts_clear(&clock);
    }
    return true;
}

static bool sim_count_traffic(struct stage *stage)
{
    struct sim *sim = sim_of(stage);
    struct virtual_network_stats stats;

    virtual_network_stats(world_network(sim->world), &stats);
    journal_traffic(stage->journal, world_now(sim->world), sim->datagrams, sim->bytes,
                    stats.shared_bytes);
    return true;
}

/* The end check needs all members, in agreement, with nothing left to write again. */
static bool is_at_rest(struct sim *sim)
{
    for (unsigned i = 0; i < world_nodes(sim->world); i++) {
        const struct gossip *gossip = world_gossip(sim->world, i);

        if (world_is_evicted(sim->world, i) || world_has_left(sim->world, i))
            continue;
        if (!gossip || !world_takes_part(sim->world, i) || gossip->node->reissue.is_due ||
            gossip->node->reissue.waiting_count + gossip->node->reissue.fetching > 0)
            return false;
    }
    return world_is_sound(sim->world) && world_in_step(sim->world) &&
           world_values_agree(sim->world);
}

static bool sim_verdict(struct stage *stage, char *ret_title, size_t title_size, bool *ret_passed,
                        char *ret_witness, size_t witness_size)
{
    struct sim *sim = sim_of(stage);
    const struct violation *violation;
    struct checker_stats stats;

    if (!world_checker(sim->world))
        return false;
    if (sim->has_keys && is_at_rest(sim))
        world_judge_finality(sim->world);
    world_examine(sim->world);
    violation = world_violation(sim->world);
    checker_stats(world_checker(sim->world), &stats);
    *ret_passed = violation->invariant == INVARIANT_NONE;
    snprintf(ret_title, title_size, "invariants I1 to I12, %" PRIu64 " comparisons", stats.checks);
    if (!*ret_passed)
        snprintf(ret_witness, witness_size, "%s, %s, at %s: %s",
                 invariant_letter(violation->invariant), invariant_name(violation->invariant),
                 units_write_exactly(violation->time_ms).text, violation->witness);
    return true;
}

static void sim_close(struct stage *stage)
{
    struct sim *sim = sim_of(stage);

    if (!sim)
        return;
    world_destroy(sim->world);
    for (unsigned i = 0; i < sim->node_count; i++)
        free(sim->peers[i].items);
    free(sim);
}

#define VIRTUAL                                                                                    \
    .name = "sim", .now_ms = sim_now, .advance = sim_advance, .start = sim_start,                  \
    .stop = sim_stop, .kill = sim_kill, .lose_power = sim_lose_power, .drift = sim_drift,          \
    .pause = sim_pause, .resume = sim_resume, .publish = sim_publish,                              \
    .read_values = sim_read_values, .waiting = sim_waiting, .set_link = sim_set_link,              \
    .backup = sim_backup, .restore = sim_restore, .clone = sim_clone, .skew = sim_skew,            \
    .disk = sim_disk, .prune = sim_prune, .look_at_peers = sim_look_at_peers, .leave = sim_leave,  \
    .order = sim_order, .read_members = sim_read_members, .read_clocks = sim_read_clocks,          \
    .count_traffic = sim_count_traffic, .verdict = sim_verdict, .reboot = sim_reboot,              \
    .nat = sim_nat, .access = sim_access, .move = sim_move, .point_name = sim_point_name,          \
    .verb = sim_verb, .invite = sim_invite, .read_state = sim_read_state, .close = sim_close

constexpr int ALL_BUT_PROGRAMS =
    ((1U << ABILITIES) - 1) & ~(1U << ABILITY_PROGRAMS | 1U << ABILITY_SERVERS);

static const struct stage_ops sim_ops = {VIRTUAL,
                                         .abilities = ALL_BUT_PROGRAMS & ~(1U << ABILITY_COMMANDS)};
const struct stage_ops stage_program_ops = {VIRTUAL, .abilities = ALL_BUT_PROGRAMS,
                                            .command = sim_command};

static void introduce_neighbours(struct sim *sim, const struct script *script)
{
    for (unsigned i = 0; i < script->node_count; i++) {
        unsigned joins[TOPOLOGY_JOINS_MAX];
        unsigned count = topology_joins(script, i, joins);

        for (unsigned j = 0; j < count; j++)
            world_introduce(sim->world, sim->numbers[i], sim->numbers[joins[j]]);
    }
}

struct stage *stage_sim_open(const struct script *script, uint64_t seed, struct journal *journal,
                             const struct gossip_sim_program *program)
{
    static const struct virtual_link plain = {.latency_ms = LATENCY_MS};
    struct sim *sim = room_new(sizeof(*sim));
    struct world_options options = {
        .seed = seed,
        .nodes_max = script->node_count,
        .store = WORLD_SQLITE,
        .crypto = seed % REAL_EVERY == 0 ? WORLD_SODIUM : WORLD_STANDIN,
        .forgets = script_is_off(script, STATEMENT_PERSISTENCE),
        /* The checker must be told of each write, and holds nodes to the promises of gossip. */
        .unchecked = program || script_is_off(script, STATEMENT_PERSISTENCE),
        /* What is wrong with a store stays wrong, so a long life reads the stores less often. */
        .examine_every = script->end_ms < LIFE_MS ? 0 : LIFE_EXAMINE_STEPS,
        .has_reserve = true,
        .stopped = true,
        .goes_on = true,
    };

    sim->base = (struct stage){.ops = program ? &stage_program_ops : &sim_ops, .journal = journal};
    sim->script = script;
    sim->program = program;
    sim->lots.state = seed;
    sim->node_count = script->node_count;
    for (unsigned i = 0; i < script->node_count; i++) {
        sim->numbers[i] = UINT_MAX;
        if (script->nodes[i].is_copy)
            continue;
        sim->numbers[i] = options.nodes;
        sim->nodes[options.nodes++] = i;
    }
    sim->world = world_create(&options);
    introduce_neighbours(sim, script);
    virtual_network_set_default(world_network(sim->world), &plain);
    sim_watch(sim);
    if (program)
        sim_set_program(sim);
    return &sim->base;
}

static struct stage *open_sim(const struct script *script, uint64_t seed, struct journal *journal,
                              warner *, struct explanation *)
{
    return stage_sim_open(script, seed, journal, nullptr);
}

const struct stage_place stage_sim = {.ops = &sim_ops, .open = open_sim};
