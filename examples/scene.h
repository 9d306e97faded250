/*
 * What the examples of values share: a few nodes in one process, and checks that end the program if
 * they fail. Build such an example outside this tree, with this file and merge.h beside it:
 *
 *     cc cart.c $(pkg-config --cflags --libs gossip)
 *
 * The nodes exchange archives instead of datagrams, and each write takes a second on a made-up
 * clock. So an example decides who has seen which event, and which is newer. embed.c has nodes on a
 * network.
 */
#ifndef EXAMPLES_SCENE_H
#define EXAMPLES_SCENE_H

#include "gossip/values.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES_MAX = 8, TEXT_MAX = 2048 };

static struct {
    uint64_t now_ms;
    struct gossip_cluster *cluster;
    struct {
        struct gossip_identity *identity;
        struct gossip_store *store;
        struct gossip *gossip;
    } nodes[NODES_MAX];
    size_t count;
} scene = {.now_ms = UINT64_C(1800000000000)};

/* ---- Checks. ---- */

static inline int check(int result, const char *what)
{
    if (result < 0) {
        fprintf(stderr, "%s: %s\n", what, gossip_strerror(result));
        exit(EXIT_FAILURE);
    }
    return result;
}

static inline void expect(bool holds, const char *what)
{
    if (!holds) {
        fprintf(stderr, "expected: %s\n", what);
        exit(EXIT_FAILURE);
    }
}

/* ---- Nodes. ---- */

static inline uint64_t scene_ms(struct gossip_time *time)
{
    (void)time;
    return scene.now_ms;
}

static inline int scene_random(struct gossip_time *time, uint8_t *buffer, size_t size)
{
    (void)time;
    return gossip_system_time()->ops->random(gossip_system_time(), buffer, size);
}

static const struct gossip_time_ops scene_time_ops = {scene_ms, scene_ms, scene_random};
static struct gossip_time scene_time = {&scene_time_ops};

static inline struct gossip *start_empty(size_t index)
{
    struct gossip_options options = {
        .size = sizeof(options), .time = &scene_time, .identity = scene.nodes[index].identity};

    check(gossip_memory_open(&options.store), "store");
    scene.nodes[index].store = options.store;
    check(gossip_create(&options, &scene.nodes[index].gossip), "node");
    return scene.nodes[index].gossip;
}

/* Starts a new member of the cluster. */
static inline struct gossip *start(const char *name)
{
    size_t index = scene.count++;

    expect(index < NODES_MAX, "few nodes");
    if (scene.cluster == NULL)
        check(gossip_cluster_create(&scene_time, &scene.cluster), "cluster");
    check(gossip_identity_create(scene.cluster, name, 0, &scene_time, &scene.nodes[index].identity),
          name);
    return start_empty(index);
}

static inline size_t index_of(const struct gossip *node)
{
    size_t index = 0;

    while (scene.nodes[index].gossip != node)
        expect(++index < scene.count, "a node of this scene");
    return index;
}

static inline const char *name_of(const struct gossip *node)
{
    return gossip_identity_name(scene.nodes[index_of(node)].identity);
}

/* Ends a node, and starts it with the same key and none of its events. */
static inline struct gossip *lose_disk(struct gossip *node)
{
    size_t index = index_of(node);

    gossip_destroy(node);
    gossip_store_close(scene.nodes[index].store);
    return start_empty(index);
}

/* Ends all nodes. Returns the exit status. */
static inline int finish(void)
{
    for (size_t i = 0; i < scene.count; i++) {
        gossip_destroy(scene.nodes[i].gossip);
        gossip_store_close(scene.nodes[i].store);
        gossip_identity_destroy(scene.nodes[i].identity);
    }
    gossip_cluster_destroy(scene.cluster);
    return EXIT_SUCCESS;
}

/* ---- Who hears whom. ---- */

struct archive {
    struct gossip_export *from;
    const uint8_t *bytes; /* The bytes that are not read yet. */
    size_t size;
};

static inline int read_archive(void *context, void *buffer, size_t size)
{
    struct archive *archive = context;

    if (archive->size == 0 &&
        check(gossip_export_next(archive->from, &archive->bytes, &archive->size), "export") == 0)
        return 0;
    if (size > archive->size)
        size = archive->size;
    memcpy(buffer, archive->bytes, size);
    archive->bytes += size;
    archive->size -= size;
    return (int)size;
}

/* One node gets all events that another holds. */
static inline void tell(struct gossip *from, struct gossip *to)
{
    struct archive archive = {0};
    struct gossip_archive read;
    struct gossip_imported imported;

    check(gossip_export_open(from, GOSSIP_ALL_AUTHORS, &archive.from), "export");
    check(gossip_import(to, read_archive, &archive, &read, &imported), "import");
    expect(imported.waiting == 0 && imported.refused == 0, "all events are taken in");
    gossip_export_close(archive.from);
}

/* Every node gets every event. */
static inline void sync_all(void)
{
    for (size_t i = 1; i < scene.count; i++)
        tell(scene.nodes[i].gossip, scene.nodes[0].gossip);
    for (size_t i = 1; i < scene.count; i++)
        tell(scene.nodes[0].gossip, scene.nodes[i].gossip);
}

/* ---- Writing. ---- */

/* Runs the node, and returns the error in the result of its one publication. */
static inline int outcome(struct gossip *node)
{
    struct gossip_result result;

    scene.now_ms += 1000;
    check(gossip_run(node), "run");
    expect(gossip_result_pop(node, &result) == 1, "a result");
    return result.error;
}

/* Takes what a call that publishes has returned, and passes it on once the event is written. */
static inline int commit(struct gossip *node, int returned)
{
    check(returned, "publish");
    check(outcome(node), "result");
    return returned;
}

/* Replaces the values that were read with context; NULL: all that the node holds. */
static inline void put(struct gossip *node, const char *key, const char *text, const char *context)
{
    const struct gossip_publication publication = {.size = sizeof(publication),
                                                   .key = key,
                                                   .data = text,
                                                   .data_size = strlen(text),
                                                   .context = context};
    uint64_t ticket;

    commit(node, gossip_publish_with(node, &publication, &ticket));
}

/* ---- Reading. ---- */

/* Appends bytes to text, after separator unless text is empty. */
static inline void append(char text[TEXT_MAX], const char *separator, const void *bytes,
                          size_t size)
{
    size_t used = strlen(text);
    int added = snprintf(text + used, TEXT_MAX - used, "%s%.*s", used > 0 ? separator : "",
                         (int)size, (const char *)bytes);

    expect((size_t)added < TEXT_MAX - used, "a short text");
}

/* What a user has on the screen. */
struct reading {
    size_t count;
    char text[TEXT_MAX]; /* All values, the newest first: "prepared | cancelled". */
    char context[TEXT_MAX];
};

static inline struct reading get(struct gossip *node, const char *key)
{
    const struct gossip_query query = {.size = sizeof(query), .key = key};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values;
    struct reading reading = {0};
    const char *context;

    check(gossip_values_open(node, &query, &values), key);
    for (; check(gossip_values_next(values, &value), key) == 1; reading.count++)
        append(reading.text, " | ", value.data, value.data_size);
    context = gossip_values_context(values);
    append(reading.context, "", context, strlen(context));
    gossip_values_close(values);
    return reading;
}

/* Prints what a node shows, and checks it. */
static inline void report(struct gossip *node, const char *what, const char *text,
                          const char *expected)
{
    printf("%-10s  %-12s  %s\n", name_of(node), what, text);
    expect(strcmp(text, expected) == 0, expected);
}

static inline void shows(struct gossip *node, const char *key, const char *expected)
{
    struct reading reading = get(node, key);

    report(node, key, reading.text, expected);
}

static inline void all_show(const char *key, const char *expected)
{
    for (size_t i = 0; i < scene.count; i++)
        shows(scene.nodes[i].gossip, key, expected);
}

static inline void shows_clock(struct gossip *node, const char *expected)
{
    char *text;

    check(gossip_vclock_to_text(gossip_clock(node), gossip_author_name, node, &text), "clock");
    report(node, "clock", text, expected);
    free(text);
}

#endif
