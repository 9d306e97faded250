/*
 * What a slice of pruning costs. history.py runs this on directories that `gossip init` has made.
 *
 *     benchmark_prune fill DIRECTORY EVENTS SIZE   Every tenth is a put of one of 10,000 keys.
 *     benchmark_prune prune DIRECTORY EVENTS       Publishes an event after each slice.
 *
 * Plain commits are measured before, between and after the slices. They show the stalls of the
 * disk and of the machine that pruning does not cause.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "gossip/base/splitmix.h"
#include "gossip/directory.h"
#include "gossip/retention.h"
#include "gossip/values.h"
#include "tests/benchmarks/node.h"

#define USAGE "fill DIRECTORY EVENTS SIZE | prune DIRECTORY EVENTS"

constexpr int KEYS = 10000;
constexpr int IN_FLIGHT = 250;
constexpr int LONG_MS = 20;
constexpr int PRUNED_PER_PLAIN = 500;

enum cost { WALL, PROCESSOR, QUEUED, DISK, UNQUEUED, WRITTEN, COSTS };

/* The costs of many steps of one kind. */
struct series {
    double *costs[COSTS];
    size_t count;
};

static void fill(struct node *node, unsigned long count, size_t size)
{
    uint8_t *payload = make_room(size, 1);
    struct gossip_publication publication = {
        .size = sizeof(publication), .data = payload, .data_size = size};
    size_t in_flight =
        size * IN_FLIGHT < GOSSIP_SEAL_BYTES ? IN_FLIGHT : 1 + GOSSIP_SEAL_BYTES / size;
    struct splitmix lots = {1};
    struct gossip_result result;
    uint64_t ticket;
    char key[32];

    for (unsigned long asked = 0, done = 0; done < count || gossip_timeout_ms(node->gossip) == 0;) {
        for (; asked < count && asked - done < in_flight; asked++) {
            snprintf(key, sizeof(key), "key/%u", (unsigned)splitmix_between(&lots, 1, KEYS));
            memset(payload, (uint8_t)asked, size); /* SQLite skips pages that stay the same. */
            publication.key = asked % 10 == 0 ? key : nullptr;
            require(gossip_publish_with(node->gossip, &publication, &ticket), "publish");
        }
        node_turn(node, 1000);
        for (; gossip_result_pop(node->gossip, &result) == 1; done++)
            require(result.error, "an event");
    }
    free(payload);
}

/* The number after the first label in a small file. */
static double number_in(const char *path, const char *label)
{
    FILE *file = fopen(path, "re");
    char text[256] = "";
    const char *found;
    size_t size = 0;

    if (file != nullptr) {
        size = fread(text, 1, sizeof(text) - 1, file);
        fclose(file);
    }
    require_system(size > 0, path);
    found = strstr(text, label);
    require(found == nullptr ? GOSSIP_ERR_NOT_FOUND : GOSSIP_OK, path);
    return found == nullptr ? 0 : strtod(found + strlen(label), nullptr);
}

/* Adds the costs since the last call to series, unless that is NULL. */
static void lap(struct series *series)
{
    static double last[COSTS];
    double now[COSTS];

    now[PROCESSOR] = 1000.0 * (double)clock() / CLOCKS_PER_SEC;
    now[WRITTEN] = number_in("/proc/self/io", "wchar:") / 1024;
    now[QUEUED] = number_in("/proc/self/schedstat", " ") / 1e6;
    now[WALL] = 1000 * seconds();
    now[UNQUEUED] = now[WALL] - now[QUEUED];
    now[DISK] = now[UNQUEUED] - now[PROCESSOR];
    if (series != nullptr) {
        for (size_t i = 0; i < COSTS; i++)
            series->costs[i][series->count] = now[i] - last[i];
        series->count++;
    }
    memcpy(last, now, sizeof(last));
}

static struct series series_begin(size_t capacity)
{
    struct series series = {};

    for (size_t i = 0; i < COSTS; i++)
        series.costs[i] = make_room(capacity, sizeof(double));
    return series;
}

static int compare(const void *a, const void *b)
{
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

/* Prints and frees a series. */
static void series_end(struct series *series, const char *name)
{
    static const char *const names[COSTS] = {"wall, ms",
                                             "processor, ms",
                                             "waiting for a core, ms",
                                             "waiting for the disk, ms",
                                             "processor and disk, ms",
                                             "written, KiB"};
    size_t count = series->count;

    printf("%s: %zu\n", name, count);
    for (size_t i = 0; i < COSTS; i++) {
        double *costs = series->costs[i];
        size_t over = 0;

        qsort(costs, count, sizeof(*costs), compare);
        printf("  %-24s median %7.2f, p99 %7.2f, p99.9 %7.2f, most %7.2f", names[i],
               costs[count / 2], costs[count * 99 / 100], costs[count * 999 / 1000],
               costs[count - 1]);
        while (i != WRITTEN && over < count && costs[count - 1 - over] > LONG_MS)
            over++;
        if (over > 0)
            printf(", %zu over %d", over, LONG_MS);
        printf("\n");
        free(costs);
    }
}

static void publish_singly(struct node *node, size_t count, struct series *series)
{
    for (lap(nullptr); count > 0; count--) {
        node_publish(node, 1, 1);
        lap(series);
    }
}

static void prune(struct node *node, unsigned long count)
{
    const struct gossip_retention retention = {
        .size = sizeof(retention), .keep_from = count + 1, .prunes_unread = true};
    struct gossip_pruned pruned = {.size = sizeof(pruned), .kept = GOSSIP_KEPT_FOR_NOW};
    size_t plain_count = 1 + count / PRUNED_PER_PLAIN;
    struct series plain = series_begin(2 * plain_count);
    struct series slices = series_begin(count + 1);
    struct series between = series_begin(count + 1);
    double began;

    node_publish(node, 1, 1); /* The first event after a start does more than others. */
    publish_singly(node, plain_count, &plain);
    began = seconds();
    while (pruned.kept == GOSSIP_KEPT_FOR_NOW) {
        require(gossip_prune(node->gossip, &retention, &pruned), "prune");
        lap(&slices);
        publish_singly(node, 1, &between);
    }
    require(pruned.kept == GOSSIP_KEPT_UNREAD ? GOSSIP_OK : GOSSIP_ERR_INVALID,
            "the end of pruning");
    printf("%.0f events pruned a second\n", (double)count / (seconds() - began));
    publish_singly(node, plain_count, &plain);
    series_end(&slices, "slices");
    series_end(&between, "events between slices");
    series_end(&plain, "events before and after");
}

int main(int count, char **arguments)
{
    const struct gossip_options large = {.size = sizeof(large), .payload_max = GOSSIP_PAYLOAD_MAX};
    const struct gossip_directory_options options = {
        .size = sizeof(options), .listen = "127.0.0.1:0", .node = &large};
    bool fills = count == 5 && strcmp(arguments[1], "fill") == 0;
    bool prunes = count == 4 && strcmp(arguments[1], "prune") == 0;
    unsigned long events = number_argument(fills || prunes ? arguments[3] : "", USAGE);
    struct gossip_directory *directory = nullptr;
    struct node node = {};
    char why[256] = "";

    require(gossip_directory_open(arguments[2], &options, why, sizeof(why), &directory), why);
    node.gossip = gossip_directory_node(directory);
    if (fills)
        fill(&node, events, number_argument(arguments[4], USAGE));
    else
        prune(&node, events);
    gossip_directory_close(directory);
    return 0;
}
