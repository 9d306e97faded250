/*
 * A site behind an access link: what its writes and its catch-ups cost. In virtual time, so the
 * figures are the same on every machine. Prints a line of JSON for each row whose name matches.
 *
 *     benchmark_access PATTERN [SEED]
 */
#include <inttypes.h>
#include <regex.h>
#include <stdio.h>

#include "tests/benchmarks/node.h"
#include "tests/campaign/site.h"

constexpr int SKIPPED_MS = 10000;
constexpr int WRITING_MS = 30000;
constexpr int MEGABYTE = 1000000;
constexpr int COUNTS = 3;

static const struct virtual_access none;
static const struct virtual_access megabit = {
    .down = 10000 * ACCESS_KBIT, .up = 1000 * ACCESS_KBIT, .queue_ms = ACCESS_QUEUE_MS};
static const struct virtual_access half_megabit_up = {.down = 16000 * ACCESS_KBIT,
                                                      .up = 500 * ACCESS_KBIT,
                                                      .queue_ms = ACCESS_QUEUE_MS,
                                                      .latency_ms = 20};

static const struct row {
    const char *link;
    const struct virtual_access *site;
    size_t size;
    uint64_t bytes;   /* Of a catch-up; 0: the site writes, */
    unsigned percent; /* and needs so much of its uplink for that. */
    bool has_all;     /* All nodes have such a link. */
    bool is_star;
    bool is_backlog; /* The site has written the bytes while its line was down. */
} rows[] = {
    {"1 Mbit/s", &megabit, 200, .percent = 50},
    {"1 Mbit/s", &megabit, 60000, .percent = 50},
    {"lte", &access_profiles[ACCESS_LTE], 200, .percent = 50},
    {"lte", &access_profiles[ACCESS_LTE], 60000, .percent = 50},
    {"lte", &access_profiles[ACCESS_LTE], 60000, .percent = 20},
    {"satellite", &access_profiles[ACCESS_SATELLITE], 200, .percent = 50},
    {"satellite", &access_profiles[ACCESS_SATELLITE], 60000, .percent = 50},
    {"bufferbloat", &access_profiles[ACCESS_BUFFERBLOAT], 60000, .percent = 50},
    {"wifi", &access_profiles[ACCESS_WIFI], 60000, .percent = 50},
    {"2g", &access_profiles[ACCESS_2G], 200, .percent = 25},
    {"all on lte", &access_profiles[ACCESS_LTE], 200, .percent = 1, .has_all = true},
    {"all on lte", &access_profiles[ACCESS_LTE], 200, .percent = 20, .has_all = true},
    {"all on lte", &access_profiles[ACCESS_LTE], 60000, .percent = 20, .has_all = true},
    {"all on lte", &access_profiles[ACCESS_LTE], 60000, .percent = 50, .has_all = true},
    {"star on lte", &access_profiles[ACCESS_LTE], 200, .percent = 20, .is_star = true},
    {"star on lte", &access_profiles[ACCESS_LTE], 60000, .percent = 50, .is_star = true},
    {"2g", &access_profiles[ACCESS_2G], 200, MEGABYTE},
    {"2g", &access_profiles[ACCESS_2G], 60000, MEGABYTE},
    {"2g", &access_profiles[ACCESS_2G], MEGABYTE, MEGABYTE},
    {"awful", &access_profiles[ACCESS_AWFUL], MEGABYTE, 9 * MEGABYTE},
    {"lte", &access_profiles[ACCESS_LTE], 60000, 12 * MEGABYTE},
    {"all on lte", &access_profiles[ACCESS_LTE], 60000, 12 * MEGABYTE, .has_all = true},
    {"wifi", &access_profiles[ACCESS_WIFI], 60000, 12 * MEGABYTE},
    {"satellite", &access_profiles[ACCESS_SATELLITE], 60000, 12 * MEGABYTE},
    {"bufferbloat", &access_profiles[ACCESS_BUFFERBLOAT], 60000, 12 * MEGABYTE},
    {"asymmetric", &access_profiles[ACCESS_ASYMMETRIC], 60000, 12 * MEGABYTE},
    {"16/0.5 Mbit/s", &half_megabit_up, 60000, 12 * MEGABYTE},
    {"2g", &access_profiles[ACCESS_2G], 200, MEGABYTE, .is_backlog = true},
    {"asymmetric", &access_profiles[ACCESS_ASYMMETRIC], 60000, MEGABYTE, .is_backlog = true},
    {"lte", &access_profiles[ACCESS_LTE], 60000, 12 * MEGABYTE, .is_backlog = true},
};

static void measure(const struct row *row, const char *name, unsigned nodes, uint64_t seed)
{
    struct world *world = world_create(&(struct world_options){
        .seed = seed, .nodes = nodes, .payload_max = MEGABYTE, .unchecked = true});
    uint64_t count = row->bytes / row->size;
    struct site_figures figures;

    if (row->is_star)
        site_make_star(world);
    site_connect(world, row->site, row->has_all ? row->site : &none);
    if (row->is_backlog)
        figures = site_return(world, count, row->size);
    else if (count > 0)
        figures = site_catch_up(world, count, row->size);
    else
        figures = site_write(
            world, &(struct site_writing){row->size, (uint64_t)row->site->up * row->percent / 100,
                                          SKIPPED_MS, WRITING_MS});
    require(figures.is_done ? GOSSIP_OK : GOSSIP_ERR_LIMIT, "not all nodes have got the events");
    printf("{\"row\": \"%s\", \"up\": %" PRIu64 ", \"down\": %" PRIu64 ", \"queued_ms\": %" PRIu64,
           name, figures.up_percent, figures.down_percent, figures.queued_ms);
    if (count > 0)
        printf(", \"time\": %" PRIu64 "}\n",
               figures.took_ms * (row->is_backlog ? row->site->up : row->site->down) / 10 /
                   site_needed(count, row->size));
    else
        printf(", \"median_ms\": %" PRIu64 ", \"longest_ms\": %" PRIu64 "}\n", figures.median_ms,
               figures.longest_ms);
    require(fflush(stdout) == 0 ? GOSSIP_OK : GOSSIP_ERR_IO, "the output");
    world_destroy(world);
}

int main(int argc, char **argv)
{
    static const unsigned counts[COUNTS] = {2, 10, 30};
    uint64_t seed = argc >= 3 ? number_argument(argv[2], "SEED") : 1;
    regex_t pattern;

    if (argc < 2 || regcomp(&pattern, argv[1], REG_EXTENDED | REG_NOSUB) != 0)
        require(GOSSIP_ERR_INVALID, "the pattern");
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows) * COUNTS; i++) {
        const struct row *row = &rows[i / COUNTS];
        unsigned nodes = counts[i % COUNTS];
        char name[128];

        if (row->bytes > 0)
            snprintf(name, sizeof(name), "%s, %s, %zu B, %u nodes",
                     row->is_backlog ? "backlog" : "catch-up", row->link, row->size, nodes);
        else
            snprintf(name, sizeof(name), "writer, %s, %zu B, %u %%, %u nodes", row->link, row->size,
                     row->percent, nodes);
        if (regexec(&pattern, name, 0, nullptr, 0) == 0)
            measure(row, name, nodes, seed);
    }
    regfree(&pattern);
    return 0;
}
