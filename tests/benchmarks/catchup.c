/*
 * How fast a new node gets all events from one that has them, what memory it takes at most, and how
 * often something was above a budget (docs/reference/metrics.md, "Budgets"): never, up to a million
 * events.
 *
 *     benchmark_catchup AUTHORS EVENTS
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "tests/benchmarks/node.h"

constexpr int IN_FLIGHT = 256;
constexpr int PATIENCE_SECONDS = 300;

/* What the new node is told. */
struct start {
    struct gossip_address join;
    uint64_t events;
};

/* An archive on its way from one node to another. */
struct archive {
    struct gossip_export *from;
    const uint8_t *bytes;
    size_t size;
};

static int read_archive(void *context, void *buffer, size_t size)
{
    struct archive *archive = context;

    if (archive->size == 0) {
        int more = gossip_export_next(archive->from, &archive->bytes, &archive->size);

        if (more <= 0)
            return more;
    }
    if (size > archive->size)
        size = archive->size;
    memcpy(buffer, archive->bytes, size);
    archive->bytes += size;
    archive->size -= size;
    return (int)size;
}

static uint64_t times_above_budget(const struct gossip *gossip)
{
    uint64_t times = 0;

    for (unsigned budget = 0; budget < GOSSIP_BUDGETS; budget++) {
        struct gossip_budget_use use;

        require(gossip_budget_use(gossip, (enum gossip_budget)budget, &use), "budget");
        times += use.above;
    }
    return times;
}

/* The new node: a process that has never held anything else. */
static void catch_up(const struct node_plan *plan, int told)
{
    struct node_plan joining = *plan;
    struct start start;
    struct rusage usage;
    struct node node;
    double began;
    double took;

    require_system(read(told, &start, sizeof(start)) == sizeof(start), "the start");
    joining.join = &start.join;
    began = seconds();
    node_open(&node, &joining);
    while (gossip_last_delivery(node.gossip) < start.events) {
        node_turn(&node, 100);
        if (seconds() - began > PATIENCE_SECONDS)
            require(GOSSIP_ERR_LIMIT, "the new node has not got all events in five minutes");
    }
    took = seconds() - began;
    getrusage(RUSAGE_SELF, &usage);
    printf("{\"events_per_second\": %.1f, \"peak_mib\": %.2f, \"above_budget\": %" PRIu64 "}\n",
           (double)start.events / took, (double)usage.ru_maxrss / 1024,
           times_above_budget(node.gossip));
    fflush(stdout);
    node_close(&node);
}

/* Has a node of its own write events, and gives them to the one that is to have all. */
static void add_author(struct node *server, const struct gossip_cluster *cluster,
                       struct node_plan plan, unsigned long events)
{
    struct gossip_identity *identity = make_identity(cluster, plan.name);
    struct gossip_archive read;
    struct gossip_imported imported;
    struct archive archive = {};
    struct node writer;

    plan.identity = identity;
    node_open(&writer, &plan);
    node_publish(&writer, events, IN_FLIGHT);
    require(gossip_export_open(writer.gossip, GOSSIP_ALL_AUTHORS, &archive.from), "export");
    require(gossip_import(server->gossip, read_archive, &archive, &read, &imported), "import");
    gossip_export_close(archive.from);
    node_close(&writer);
    gossip_identity_destroy(identity);
}

int main(int count, char **arguments)
{
    static const char usage[] = "AUTHORS EVENTS";
    unsigned long authors = number_argument(count == 3 ? arguments[1] : "", usage);
    unsigned long events = number_argument(arguments[2], usage);
    struct node_plan late = {.name = "late", .is_connected = true};
    struct node_plan plan = {.name = "server"};
    struct gossip_cluster *cluster;
    struct gossip_identity *late_identity;
    struct gossip_identity *identity;
    struct start start;
    struct node server;
    int told[2];
    pid_t child;

    require(gossip_cluster_create(gossip_system_time(), &cluster), "cluster");
    late_identity = make_identity(cluster, late.name);
    late.identity = late_identity;
    require_system(pipe(told) == 0, "pipe");
    child = fork_child(); /* Before there is anything whose memory it would share. */
    if (child == 0) {
        close(told[1]);
        catch_up(&late, told[0]);
        _exit(0);
    }

    identity = make_identity(cluster, plan.name);
    plan.identity = identity;
    node_open(&server, &plan);
    node_publish(&server, events / authors, IN_FLIGHT);
    for (unsigned long i = 1; i < authors; i++) {
        char name[32];

        snprintf(name, sizeof(name), "author%lu", i);
        add_author(&server, cluster, (struct node_plan){.name = name}, events / authors);
    }
    node_close(&server);
    plan.is_stored = true;
    plan.is_connected = true;
    node_open(&server, &plan);
    node_address(&server, &start.join);
    start.events = gossip_last_delivery(server.gossip);
    require_system(write(told[1], &start, sizeof(start)) == sizeof(start), "the start");
    while (!child_has_ended(child))
        node_turn(&server, 100);
    node_close(&server);
    gossip_identity_destroy(identity);
    gossip_identity_destroy(late_identity);
    gossip_cluster_destroy(cluster);
    return 0;
}
