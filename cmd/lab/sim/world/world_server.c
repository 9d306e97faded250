/* What `gossip node` does around the library. Its own code decides; this gives it a machine. */
#include "cmd/lab/sim/world/world_state.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/server/node/health/problems.h"
#include "cmd/server/node/joins.h"
#include "cmd/server/node/lan.h"
#include "cmd/server/node/options.h"
#include "cmd/server/node/pruner.h"
#include "cmd/server/node/troubles.h"
#include "gossip/base/least.h"
#include "gossip/library/admin/member_expiry.h"
#include "gossip/library/admin/ways.h"
#include "gossip/library/reads/reader_steps.h"
#include "store/directory.h"

struct world_server {
    struct surroundings around;
    struct world_node *node;
    struct node_options options;
    char usual[USUAL_JOINS_MAX][GOSSIP_ADDRESS_TEXT_MAX];
    struct world_inviter inviter;
    struct inviter_file inviter_file;
    struct lan_medium medium;
    struct lan lan;
    struct gossip_address advertised;
    struct joins *joins;
    struct log *log; /* To nowhere. */
    struct troubles troubles;
    struct pruner pruner;
    uint64_t pruned_ms; /* Slices take no virtual time, so there is one in a millisecond. */
    const char *asked[JOINS_MAX + WORLD_WAYS_MAX]; /* The names that are being looked up. */
    size_t asked_count;
    bool has_moved;
};

void world_configure(struct world *world, unsigned number, const char *lines)
{
    free(world->nodes[number].config);
    world->nodes[number].config = room_string(lines);
}

bool world_honours(const struct command_option *setting)
{
    static const char *const names[] = {"join",       "advertise",     "keep",
                                        "restorable", "unheard-after", "without",
                                        "store-max",  "lan",           "single-copy"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (strcmp(setting->name, names[i]) == 0)
            return true;
    /* All that only goes to the library. */
    return setting->size > 0 &&
           setting->offset - offsetof(struct node_options, node) < sizeof(struct gossip_options);
}

/* ---- Names. ---- */

struct world_name world_name(unsigned number)
{
    struct world_name name;

    snprintf(name.text, sizeof(name.text), "n%u:7001", number + 1);
    return name;
}

void world_point_name(struct world *world, unsigned number, const unsigned *others, size_t count)
{
    struct world_node *node = &world->nodes[number];

    free(node->named);
    node->named = memcpy(room_new((count + 1) * sizeof(*others)), others, count * sizeof(*others));
    node->named_count = count;
    world_narrate(world, "the name of n%u has the addresses of %zu nodes", number + 1, count);
}

static struct resolver_answer look_up(const struct world *world, const char *text)
{
    unsigned long number = strtoul(text + 1, nullptr, 10) - 1;
    struct resolver_answer answer = {.explanation = "there is no such name"};
    const struct world_node *node;

    if (number >= world->count || strcmp(world_name((unsigned)number).text, text) != 0)
        return answer;
    node = &world->nodes[number];
    if (node->named == nullptr) {
        answer.addresses[answer.count++] = node->address;
        return answer;
    }
    for (size_t i = 0; i < node->named_count && i < RESOLVER_ADDRESSES_MAX; i++)
        answer.addresses[answer.count++] = world->nodes[node->named[i]].address;
    return answer;
}

static int ask(struct surroundings *around, size_t number, const char *text)
{
    struct world_server *server = (struct world_server *)around;

    server->asked[number] = text;
    server->asked_count++;
    return GOSSIP_OK;
}

static bool take(struct surroundings *around, struct resolver_answer *ret_answer)
{
    struct world_server *server = (struct world_server *)around;
    size_t number = 0;

    if (server->asked_count == 0)
        return false;
    while (server->asked[number] == nullptr)
        number++;
    *ret_answer = look_up(server->node->world, server->asked[number]);
    server->asked[number] = nullptr;
    server->asked_count--;
    ret_answer->number = number;
    return true;
}

static void await(struct surroundings *around, int)
{
    (void)around; /* Answers are there at once. */
}

static bool has_moved(struct surroundings *around)
{
    struct world_server *server = (struct world_server *)around;
    bool has = server->has_moved;

    server->has_moved = false;
    return has;
}

static size_t list_own(const struct gossip_address *bound, struct gossip_address *ret_addresses,
                       size_t)
{
    *ret_addresses = *bound;
    return 1;
}

void world_keep_inviter(struct world *world, unsigned number, unsigned inviter,
                        const char *const *ways, size_t count)
{
    struct world_inviter *kept = &world->nodes[number].inviter;

    assert(count <= WORLD_WAYS_MAX);
    for (kept->count = 0; kept->count < count; kept->count++)
        snprintf(kept->ways[kept->count], sizeof(kept->ways[0]), "%s", ways[kept->count]);
    memcpy(kept->key, world->nodes[inviter].identity->key, sizeof(kept->key));
}

/* ---- One local network, which all nodes share. ---- */

static struct world_node *node_of_medium(struct lan_medium *medium)
{
    return world_node_of_time(medium->time);
}

static int list_sources(struct lan_medium *medium, struct lan_source *ret_sources, size_t)
{
    *ret_sources = (struct lan_source){1, node_of_medium(medium)->address};
    return 1;
}

/* A beacon arrives at once. The hello that answers it meets the faults of the network. */
static int broadcast(struct lan_medium *medium, const struct lan_source *source,
                     const uint8_t *data, size_t size)
{
    struct world *world = node_of_medium(medium)->world;

    world->stats.beacons++;
    for (struct world_node *node = world->nodes; node < world->nodes + world->count; node++) {
        if (node->state != WORLD_UP || node->server == nullptr ||
            node->server->lan.medium == nullptr)
            continue;
        host_receive_beacon(
            node->gossip,
            &(struct gossip_datagram){.address = source->address, .data = data, .size = size});
        if (gossip_timeout_ms(node->gossip) == 0)
            world_wake(world, node);
    }
    return 0;
}

/* ---- Starting and ending. ---- */

static void choose_joins(struct world_server *server, const struct gossip_options *bare)
{
    struct node_options *options = &server->options;
    struct inviter_file *file = &server->inviter_file;

    server->inviter = server->node->inviter;
    if (server->inviter.count > 0) {
        for (; file->count < server->inviter.count; file->count++)
            file->ways[file->count] = server->inviter.ways[file->count];
        file->has_key = true;
        memcpy(file->key, server->inviter.key, sizeof(file->key));
        if (options->join_count == 0 && directory_needs_inviter(file->ways[0], server->node->store))
            options->joins[options->join_count++] = file->ways[0];
        return;
    }
    for (size_t i = 0; i < bare->join_count && !settings_mention(&options->settings, "join"); i++) {
        gossip_address_to_text(&bare->joins[i], server->usual[i]);
        options->joins[options->join_count++] = server->usual[i];
    }
}

void world_open_server(struct world_node *node, struct gossip_options *options,
                       unsigned *ret_without)
{
    struct world_server *server = room_new(sizeof(*server));
    struct explanation explanation;
    int result = node_options_read_text(node->config, &server->options, &explanation);

    if (result == GOSSIP_ERR_NOMEM)
        room_give_up();
    assert(result == GOSSIP_OK);
    for (size_t i = 0; i < server->options.settings.count; i++)
        assert(world_honours(server->options.settings.items[i].option));
    node->server = server;
    server->node = node;
    server->around = (struct surroundings){&node->time, -1, ask, take, await, has_moved, list_own};
    server->medium = (struct lan_medium){&node->time, -1, list_sources, broadcast, nullptr};
    server->lan.medium = server->options.is_lan ? &server->medium : nullptr;
    choose_joins(server, options);
    result = log_open(-1, LOG_LOGFMT, &node->time, &server->log);
    if (result >= 0)
        result = joins_open(server->options.joins, server->options.join_count, &server->around,
                            &server->joins, &explanation);
    if (result >= 0)
        result = joins_add_ways(server->joins, &server->inviter_file, &explanation);
    if (result == GOSSIP_ERR_NOMEM)
        room_give_up();
    assert(result >= 0); /* Each join can be an address. */
    if (node->has_cluster_key)
        joins_note_founder(server->joins);
    *options = server->options.node;
    options->joins = joins_addresses(server->joins, &options->join_count);
    options->joins_awaited = joins_awaited(server->joins);
    if (server->options.advertise != nullptr) {
        server->advertised = look_up(node->world, server->options.advertise).addresses[0];
        assert(server->advertised.port != 0);
        options->advertised = &server->advertised;
    }
    *ret_without = server->options.without;
}

static struct gossip_cluster *copy_key(void *world)
{
    struct gossip_cluster *copy = gossip_secret_alloc(sizeof(*copy));

    if (copy != nullptr)
        *copy = *world_newest_key(world);
    return copy;
}

void world_begin_serving(struct world_node *node)
{
    if (node->server == nullptr)
        return;
    node->server->pruner = pruner_make(node->gossip, &node->time, &node->server->options.keep);
    if (node->has_cluster_key)
        host_lend_key(node->gossip, copy_key, node->world);
}

void world_close_server(struct world_node *node)
{
    if (node->server == nullptr)
        return;
    joins_close(node->server->joins);
    troubles_clear(&node->server->troubles);
    log_close(node->server->log);
    settings_clear(&node->server->options.settings);
    free(node->server);
    node->server = nullptr;
    node->chores_ms = UINT64_MAX;
}

/* ---- Running. ---- */

static struct subject subject_of(const struct world_node *node)
{
    const struct world_server *server = node->server;

    return (struct subject){.gossip = node->gossip,
                            .identity = node->identity,
                            .transport = node->transport,
                            .joins = server == nullptr ? nullptr : joins_list(server->joins),
                            .unheard_ms = server == nullptr ? 0 : server->options.unheard_ms};
}

static void set_chores(struct world_node *node, uint64_t due_ms)
{
    node->chores_ms = due_ms;
    world_set_wake(node->world, node, node->wake_ms);
}

void world_note_move(struct world_node *node)
{
    if (node->server == nullptr)
        return;
    node->server->has_moved = true;
    set_chores(node, node->world->now_ms);
}

static void keep(struct world_node *node)
{
    struct checker *checker = world_checker_of(node);
    struct pruner *pruner = &node->server->pruner;

    node->server->pruned_ms = node->world->now_ms;
    if (checker != nullptr) {
        checker_set_running(checker, node->number, world_passed(node) - node->down_ms);
        checker_set_retention(checker, &pruner->keeping.rules);
    }
    pruner_keep(pruner, host_first_unread(node->gossip));
    if (checker != nullptr)
        checker_set_retention(checker, nullptr);
    world_wake(node->world, node);
}

void world_serve(struct world_node *node)
{
    struct world_server *server = node->server;
    struct world *world = node->world;
    unsigned wait_ms; /* No limit is the longest. */
    int error;

    if (server == nullptr)
        return;
    if (node->state == WORLD_PAUSED || virtual_network_is_held(world->network, node->number)) {
        set_chores(node, UINT64_MAX); /* Its next run comes back here. */
        return;
    }
    if (pruner_timeout_ms(&server->pruner) == 0 && server->pruned_ms != world->now_ms)
        keep(node);
    error = node->gossip->failed < 0
                ? node->gossip->failed
                : joins_run(server->joins, true, node->gossip, node->transport, server->log);
    if (error < 0) {
        world_died(node, "ends", error, node->store->ops->explain(node->store));
        return;
    }
    lan_run(&server->lan, false, node->gossip, &node->address, server->log);
    troubles_run(&server->troubles, subject_of(node), &node->time, server->log);
    if (gossip_timeout_ms(node->gossip) == 0 && !node->is_called)
        world_wake(world, node);
    wait_ms = server->asked_count > 0 ? 0 : (unsigned)joins_timeout_ms(server->joins);
    wait_ms = (unsigned)least(wait_ms, (unsigned)pruner_timeout_ms(&server->pruner));
    wait_ms = (unsigned)least(wait_ms, (unsigned)lan_timeout_ms(&server->lan));
    wait_ms = (unsigned)least(wait_ms, (unsigned)troubles_timeout_ms(&server->troubles));
    set_chores(node, (int)wait_ms < 0
                         ? UINT64_MAX
                         : world->now_ms + world_time_of(node, wait_ms > 0 ? wait_ms : 1));
}

/* ---- Questions. ---- */

bool world_is_ready(struct world *world, unsigned number, struct text *ret_reason)
{
    const struct subject subject = subject_of(&world->nodes[number]);

    return problems_is_ready(&subject, ret_reason);
}

bool world_is_healthy(struct world *world, unsigned number, struct text *ret_reason)
{
    const struct subject subject = subject_of(&world->nodes[number]);
    bool has[PROBLEMS];
    bool is_healthy = true;

    problems_look(&subject, has);
    for (enum finding i = 0; i < PROBLEMS; i++) {
        if (!has[i])
            continue;
        text_add(ret_reason, is_healthy ? "" : "\n");
        problem_text(&subject, i, true, ret_reason);
        is_healthy = false;
    }
    return is_healthy;
}

uint64_t world_store_size(struct world *world, unsigned number)
{
    struct gossip_table *table = gossip_store_table(world->nodes[number].store);
    struct gossip_usage usage;

    return table != nullptr && table->ops->measure != nullptr &&
                   table->ops->measure(table, &usage) >= 0
               ? usage.files
               : UINT64_MAX;
}

uint64_t world_sent(const struct world *world, unsigned number)
{
    struct gossip_transport *transport = world->nodes[number].transport;
    struct gossip_transport_stats stats;

    transport->ops->stats(transport, &stats);
    return stats.sent;
}
