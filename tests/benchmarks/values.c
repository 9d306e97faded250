/*
 * What values cost: puts of new keys in random order beside as many events, the work on the index
 * included; then gets of random keys, after a restart.
 *
 *     benchmark_values IN_FLIGHT KEYS
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "gossip/base/splitmix.h"
#include "gossip/values.h"
#include "tests/benchmarks/node.h"

constexpr int KEY_SIZE = 16;
constexpr int GETS = 10000;
constexpr int TURNS = 20;

static void make_key(uint64_t number, char ret_key[KEY_SIZE + 1])
{
    snprintf(ret_key, KEY_SIZE + 1, "key/%012" PRIx64,
             splitmix_next(&(struct splitmix){number}) >> 16);
}

/* Writes events first to last, with keys or without, until the node rests. Returns the seconds. */
static double write_some(struct node *node, unsigned long first, unsigned long last,
                         unsigned long in_flight, bool has_keys)
{
    static const uint8_t payload[PAYLOAD_SIZE];
    char key[KEY_SIZE + 1];
    const struct gossip_publication publication = {.size = sizeof(publication),
                                                   .data = payload,
                                                   .data_size = sizeof(payload),
                                                   .key = has_keys ? key : nullptr};
    double began = seconds();
    struct gossip_result result;
    uint64_t ticket;

    for (unsigned long asked = first, done = first;
         done <= last || gossip_timeout_ms(node->gossip) == 0;) {
        for (; asked <= last && asked - done < in_flight; asked++) {
            make_key(asked, key);
            require(gossip_publish_with(node->gossip, &publication, &ticket), "publish");
        }
        node_turn(node, 1000);
        for (; gossip_result_pop(node->gossip, &result) == 1; done++)
            require(result.error, "an event");
    }
    return seconds() - began;
}

static int compare(const void *a, const void *b)
{
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

/* Returns the seconds within which 99 of 100 gets are done. */
static double get_some(struct node *node, unsigned long keys)
{
    static double taken[GETS];
    struct splitmix lots = {1};

    for (size_t i = 0; i < GETS; i++) {
        char key[KEY_SIZE + 1];
        const struct gossip_query query = {.size = sizeof(query), .key = key};
        struct gossip_value value = {.size = sizeof(value)};
        struct gossip_values *values = nullptr;
        double began = seconds();

        make_key(splitmix_between(&lots, 1, keys), key);
        require(gossip_values_open(node->gossip, &query, &values), "get");
        require(gossip_values_next(values, &value) == 1 ? GOSSIP_OK : GOSSIP_ERR_NOT_FOUND, key);
        gossip_values_close(values);
        taken[i] = seconds() - began;
    }
    qsort(taken, GETS, sizeof(*taken), compare);
    return taken[GETS * 99 / 100];
}

static double size_of(const char *path)
{
    struct stat file;

    require_system(stat(path, &file) == 0, path);
    return (double)file.st_size;
}

/* getrusage() would count the process that has started this one. */
static double peak_mib(void)
{
    static const char name[] = "VmHWM:";
    FILE *status = fopen("/proc/self/status", "r");
    char line[256] = "";

    require_system(status != nullptr, "/proc/self/status");
    if (status == nullptr)
        return 0;
    while (strncmp(line, name, strlen(name)) != 0 && fgets(line, sizeof(line), status) != nullptr)
        continue;
    fclose(status);
    require_system(strncmp(line, name, strlen(name)) == 0, name);
    return strtod(line + strlen(name), nullptr) / 1024;
}

int main(int count, char **arguments)
{
    static const char usage[] = "IN_FLIGHT KEYS";
    unsigned long in_flight = number_argument(count == 3 ? arguments[1] : "", usage);
    unsigned long keys = number_argument(arguments[2], usage);
    struct gossip_identity *identity;
    struct gossip_cluster *cluster;
    double event_seconds = 0;
    double put_seconds = 0;
    double get_seconds;
    struct node events;
    struct node values;

    require(gossip_cluster_create(gossip_system_time(), &cluster), "cluster");
    identity = make_identity(cluster, "n1");
    node_open(&events, &(struct node_plan){.name = "events", .identity = identity});
    node_open(&values, &(struct node_plan){.name = "values", .identity = identity});
    /* In turns, so that other work on the machine falls on both. */
    for (unsigned long turn = 0; turn < TURNS; turn++) {
        unsigned long first = keys * turn / TURNS + 1;
        unsigned long last = keys * (turn + 1) / TURNS;

        event_seconds += write_some(&events, first, last, in_flight, false);
        put_seconds += write_some(&values, first, last, in_flight, true);
    }
    node_close(&events);
    node_close(&values);
    node_open(&values,
              &(struct node_plan){.name = "values", .identity = identity, .is_stored = true});
    get_seconds = get_some(&values, keys);
    node_close(&values);
    printf("{\"put_in_events\": %.3f, \"get_p99_ms\": %.3f, \"value_bytes\": %.1f, "
           "\"event_bytes\": %.1f, \"peak_mib\": %.1f}\n",
           put_seconds / event_seconds, 1000 * get_seconds, size_of("values.db") / (double)keys,
           size_of("events.db") / (double)keys, peak_mib());
    gossip_identity_destroy(identity);
    gossip_cluster_destroy(cluster);
    return 0;
}
