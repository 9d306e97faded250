/*
 * What a long history costs, and what pruning it does. Two nodes have EVENTS and a hundredth as
 * many; every tenth event is a put of one of 10,000 keys. The large one then prunes nine tenths,
 * and publishes an event after each slice. At last a new node takes its floor.
 *
 *     benchmark_prune EVENTS
 */
#include <stdio.h>
#include <stdlib.h>

#include "gossip/base/splitmix.h"
#include "gossip/library/newest.h"
#include "gossip/retention.h"
#include "gossip/values.h"
#include "tests/benchmarks/node.h"

enum { KEYS = 10000, IN_FLIGHT = 250, TRIES = 101 };

static void fill(struct node *node, unsigned long count)
{
    static const uint8_t payload[PAYLOAD_SIZE];
    struct gossip_publication publication = {
        .size = sizeof(publication), .data = payload, .data_size = sizeof(payload)};
    struct splitmix lots = {1};
    struct gossip_result result;
    uint64_t ticket;
    char key[32];

    for (unsigned long asked = 0, done = 0; done < count || gossip_timeout_ms(node->gossip) == 0;) {
        for (; asked < count && asked - done < IN_FLIGHT; asked++) {
            snprintf(key, sizeof(key), "key/%u", (unsigned)splitmix_between(&lots, 1, KEYS));
            publication.key = asked % 10 == 0 ? key : NULL;
            require(gossip_publish_with(node->gossip, &publication, &ticket), "publish");
        }
        node_turn(node, 1000);
        for (; gossip_result_pop(node->gossip, &result) == 1; done++)
            require(result.error, "an event");
    }
}

static int compare(const void *a, const void *b)
{
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

static void print_times(const char *what, const char *where, double *times, size_t count)
{
    qsort(times, count, sizeof(*times), compare);
    printf("%-8s %-8s median %7.2f ms, p99 %7.2f ms, longest %7.2f ms, of %zu\n", what, where,
           1000 * times[count / 2], 1000 * times[count * 99 / 100], 1000 * times[count - 1], count);
}

/* Returns the seconds since the last call. */
static double lap(void)
{
    static double last;
    double before = last;

    last = seconds();
    return last - before;
}

static void read_newest(struct node *node)
{
    struct gossip_event event;
    struct newest *newest = NULL;

    require(newest_open(node->gossip, GOSSIP_LOG_EVENTS, &(struct newest_bounds){0}, &newest),
            "log");
    for (unsigned i = 0; i < 10; i++)
        require(newest_next(newest, &event) == 1 ? GOSSIP_OK : GOSSIP_ERR_NOT_FOUND, "log");
    newest_close(newest);
}

/* In turns, so that other work on the machine falls on both. */
static void compare_sizes(struct node nodes[2], const struct node_plan plans[2])
{
    static const char *const names[] = {"start", "log 10", "publish"};
    static double times[3][2][TRIES];

    for (size_t i = 0; i < 2 * TRIES; i++) {
        struct node *node = &nodes[i % 2];

        node_close(node);
        lap();
        node_open(node, &plans[i % 2]);
        times[0][i % 2][i / 2] = lap();
        read_newest(node);
        times[1][i % 2][i / 2] = lap();
        node_publish(node, 1, 1);
        times[2][i % 2][i / 2] = lap();
    }
    for (size_t i = 0; i < 6; i++)
        print_times(names[i / 2], plans[i % 2].name, times[i / 2][i % 2], TRIES);
}

static void prune(struct node *node, unsigned long count)
{
    const struct gossip_retention retention = {
        .size = sizeof(retention), .keep_from = count + 1, .prunes_unread = true};
    struct gossip_pruned pruned = {.size = sizeof(pruned), .kept = GOSSIP_KEPT_FOR_NOW};
    double *slices = make_room(count + 1, sizeof(*slices));
    double *events = make_room(count + 1, sizeof(*events));
    double began = seconds();
    size_t done = 0;

    for (lap(); pruned.kept == GOSSIP_KEPT_FOR_NOW; done++) {
        require(gossip_prune(node->gossip, &retention, &pruned), "prune");
        slices[done] = lap();
        node_publish(node, 1, 1);
        events[done] = lap();
    }
    require(pruned.kept == GOSSIP_KEPT_UNREAD ? GOSSIP_OK : GOSSIP_ERR_INVALID,
            "the end of pruning");
    print_times("slice", "pruning", slices, done);
    print_times("publish", "pruning", events, done);
    printf("%.0f events pruned a second\n", (double)count / (seconds() - began));
    free(slices);
    free(events);
}

static void join(struct node *giver, const struct gossip_identity *identity)
{
    struct gossip_floor floor = {.size = sizeof(floor)};
    struct gossip_address address;
    struct node taker;
    double began = 0;

    node_address(giver, &address);
    node_open(&taker,
              &(struct node_plan){
                  .name = "new", .identity = identity, .is_connected = true, .join = &address});
    while (floor.taken == 0) {
        if (floor.gap != GOSSIP_GAP_TAKING)
            began = seconds();
        node_turn(giver, 0);
        node_turn(&taker, 1);
        require(gossip_floor(taker.gossip, &floor), "floor");
    }
    printf("%.0f values of a floor taken a second\n", (double)floor.kept / (seconds() - began));
    node_close(&taker);
}

int main(int count, char **arguments)
{
    unsigned long events = number_argument(count == 2 ? arguments[1] : "", "EVENTS");
    struct node_plan plans[2] = {{.name = "small"}, {.name = "large"}};
    struct gossip_identity *identities[3];
    struct gossip_cluster *cluster;
    struct node nodes[2];

    require(events >= 1000 ? GOSSIP_OK : GOSSIP_ERR_INVALID, "fewer than 1000 events");
    require(gossip_cluster_create(gossip_system_time(), &cluster), "cluster");
    for (size_t i = 0; i < 2; i++) {
        plans[i].identity = identities[i] = make_identity(cluster, plans[i].name);
        plans[i].is_connected = true;
        node_open(&nodes[i], &plans[i]);
        fill(&nodes[i], i == 0 ? events / 100 : events);
        plans[i].is_stored = true;
    }
    identities[2] = make_identity(cluster, "new");
    compare_sizes(nodes, plans);
    prune(&nodes[1], events / 10 * 9);
    join(&nodes[1], identities[2]);
    node_close(&nodes[0]);
    node_close(&nodes[1]);
    for (size_t i = 0; i < 3; i++)
        gossip_identity_destroy(identities[i]);
    gossip_cluster_destroy(cluster);
    return 0;
}
