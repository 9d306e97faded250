/*
 * How soon all nodes of a cluster on loopback have an event, each node a process of its own that
 * publishes its share; and how many datagrams an event takes.
 *
 *     benchmark_spread NODES RATE EVENTS      RATE: events a second, of all nodes
 *
 * An event's time counts from when it was due to be published until the last node has it on disk
 * and shows it. So it has the time that the event waited for its own node.
 */
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "tests/benchmarks/node.h"

/* Until all know each other, and once more until all have all. */
constexpr int PATIENCE_SECONDS = 60;

/* What a node tells the others. */
struct report {
    struct gossip_address address;
    atomic_bool is_listening;
    atomic_bool is_ready; /* It knows all others. */
    atomic_ulong delivered;
    uint64_t datagrams; /* Sent since the first event was due. */
};

/* A node, as the process knows it that has started all. */
struct member {
    struct gossip_identity *identity;
    pid_t process;
};

static unsigned long nodes;
static unsigned long rate;
static unsigned long events;

/* Shared by all processes. */
static struct report *reports;
static double *arrivals;       /* By event, then by node; 0: it is not there. */
static _Atomic double *begins; /* When the first event is due; 0: not known yet. */
static atomic_bool *is_over;

static void *share(size_t size)
{
    void *memory = mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    require_system(memory != MAP_FAILED, "shared memory");
    return memory;
}

static double due(unsigned long event)
{
    return *begins + (double)event / (double)rate;
}

static bool knows_all(const struct node *node)
{
    struct gossip_start start;
    struct gossip_peer peer;
    unsigned long alive = 0;

    gossip_start_state(node->gossip, &start);
    for (size_t i = 0; i < gossip_peer_count(node->gossip); i++) {
        require(gossip_peer(node->gossip, i, &peer), "peer");
        alive += peer.state == GOSSIP_PEER_ALIVE;
    }
    return start.state == GOSSIP_START_READY && alive == nodes - 1;
}

static void publish(const struct node *node, unsigned long event)
{
    uint8_t payload[PAYLOAD_SIZE];
    uint64_t ticket;

    require(gossip_system_time()->ops->random(gossip_system_time(), payload, sizeof(payload)),
            "random bytes");
    memcpy(payload, &event, sizeof(event));
    require(gossip_publish(node->gossip, payload, sizeof(payload), &ticket), "publish");
}

/* Waits until there is something to do, or the next event is due. */
static void turn(const struct node *node, double until)
{
    int timeout_ms = gossip_timeout_ms(node->gossip);
    double left = until - seconds();
    struct pollfd ready = {.fd = gossip_poll_fd(node->gossip), .events = POLLIN};
    struct timespec wait;

    if (timeout_ms >= 0 && timeout_ms / 1000.0 < left)
        left = timeout_ms / 1000.0;
    if (left < 0)
        left = 0;
    wait.tv_sec = (time_t)left;
    wait.tv_nsec = (long)((left - (double)wait.tv_sec) * 1e9);
    require_system(ppoll(&ready, 1, &wait, nullptr) >= 0, "poll");
    require(gossip_run(node->gossip), "run");
}

static void take_events(const struct node *node, unsigned long number)
{
    struct gossip_result result;
    struct gossip_event event;
    int more;

    while (gossip_result_pop(node->gossip, &result) == 1)
        require(result.error, "an event");
    while ((more = gossip_event_pop(node->gossip, &event)) == 1) {
        unsigned long which;

        memcpy(&which, event.data, sizeof(which));
        arrivals[which * nodes + number] = seconds();
        reports[number].delivered++;
    }
    require(more, "the next event");
}

/* Called at the first event and at the end: the nodes' coming together costs nothing. */
static void count_datagrams(const struct node *node, struct report *report)
{
    struct gossip_stats stats;

    gossip_stats(node->gossip, &stats);
    report->datagrams = stats.datagrams_sent - report->datagrams;
}

static void run_node(const struct node_plan *plan, unsigned long number)
{
    struct report *report = &reports[number];
    unsigned long next = number;
    struct node node;

    node_open(&node, plan);
    node_address(&node, &report->address);
    report->is_listening = true;
    while (*begins == 0) {
        node_turn(&node, 10);
        report->is_ready = knows_all(&node);
    }
    count_datagrams(&node, report);
    while (!*is_over) {
        double now = seconds();

        for (; next < events && due(next) <= now; next += nodes)
            publish(&node, next);
        turn(&node, next < events ? due(next) : now + 0.05);
        take_events(&node, number);
    }
    count_datagrams(&node, report);
    node_close(&node);
}

static bool has_all(const struct report *report)
{
    return report->delivered == events;
}

static bool is_ready(const struct report *report)
{
    return report->is_ready;
}

/* Whether all nodes came to that in time. */
static bool wait_for_all(bool (*holds)(const struct report *report), const struct member *members,
                         double deadline)
{
    unsigned long held = 0;

    for (; held < nodes && seconds() < deadline; usleep(10000)) {
        held = 0;
        for (unsigned long i = 0; i < nodes; i++) {
            held += holds(&reports[i]);
            if (child_has_ended(members[i].process))
                require(GOSSIP_ERR_STOPPED, "a node");
        }
    }
    return held == nodes;
}

static int by_value(const void *a, const void *b)
{
    double left = *(const double *)a;
    double right = *(const double *)b;

    return (left > right) - (left < right);
}

static void tell(void)
{
    double *latencies = make_room(events, sizeof(*latencies));
    double last = 0; /* Since the first event was due. */
    double datagrams = 0;

    for (unsigned long event = 0; event < events; event++)
        for (unsigned long node = 0; node < nodes; node++) {
            double arrival = arrivals[event * nodes + node];

            if (arrival - due(event) > latencies[event])
                latencies[event] = arrival - due(event);
            if (arrival - *begins > last)
                last = arrival - *begins;
        }
    qsort(latencies, events, sizeof(*latencies), by_value);
    for (unsigned long i = 0; i < nodes; i++)
        datagrams += (double)reports[i].datagrams;
    printf("{\"p50_ms\": %.3f, \"p99_ms\": %.3f, \"events_per_second\": %.1f, "
           "\"datagrams_per_event\": %.2f}\n",
           latencies[events / 2] * 1000, latencies[events * 99 / 100] * 1000, (double)events / last,
           datagrams / (double)events);
    free(latencies);
}

/* Starts a node, which joins the first, and waits until it has an address. */
static void start(struct member *member, const struct gossip_cluster *cluster, unsigned long number)
{
    char name[32];
    struct node_plan plan = {
        .name = name, .is_connected = true, .join = number == 0 ? nullptr : &reports[0].address};

    snprintf(name, sizeof(name), "n%lu", number + 1);
    member->identity = make_identity(cluster, name);
    plan.identity = member->identity;
    member->process = fork_child();
    if (member->process == 0) {
        run_node(&plan, number);
        _exit(0);
    }
    while (!reports[number].is_listening)
        if (child_has_ended(member->process))
            require(GOSSIP_ERR_STOPPED, "a node");
        else
            usleep(1000);
}

int main(int count, char **arguments)
{
    static const char usage[] = "NODES RATE EVENTS";
    struct gossip_cluster *cluster;
    struct member *members;

    nodes = number_argument(count == 4 ? arguments[1] : "", usage);
    rate = number_argument(arguments[2], usage);
    events = number_argument(arguments[3], usage);
    reports = share(nodes * sizeof(*reports));
    arrivals = share(events * nodes * sizeof(*arrivals));
    begins = share(sizeof(*begins));
    is_over = share(sizeof(*is_over));
    members = make_room(nodes, sizeof(*members));
    require(gossip_cluster_create(gossip_system_time(), &cluster), "cluster");

    for (unsigned long i = 0; i < nodes; i++)
        start(&members[i], cluster, i);
    if (!wait_for_all(is_ready, members, seconds() + PATIENCE_SECONDS))
        require(GOSSIP_ERR_LIMIT, "the nodes do not all know each other after a minute");
    *begins = seconds() + 0.1;
    if (!wait_for_all(has_all, members, due(events) + PATIENCE_SECONDS))
        require(GOSSIP_ERR_LIMIT, "the nodes do not all have all events after a minute");
    *is_over = true;
    for (unsigned long i = 0; i < nodes; i++) {
        while (!child_has_ended(members[i].process))
            usleep(1000);
        gossip_identity_destroy(members[i].identity);
    }
    tell();
    gossip_cluster_destroy(cluster);
    free(members);
    return 0;
}
