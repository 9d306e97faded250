/* The states of docs/how-to/live.md in virtual time, and GET /v1/live without memory. */
#include "cmd/server/api/lag.h"
#include "gossip/format/datagram.h"
#include "gossip/state/path.h"
#include "tests/cmd/api_world.h"
#include "tests/support/allocation.h"

enum { N1, N2, PERIOD_MS = 100, ABSENT_MS = 20000 };

static void open_api(struct node *node)
{
    struct api_options options = {.gossip = node->gossip,
                                  .identity = node->identity,
                                  .store = node->store,
                                  .payload_max = PAYLOAD_MAX};

    assert_int_equal(api_create(&options, &node->api), GOSSIP_OK);
}

/* With a name, a new member takes the node's place. */
static void start(struct world *world, size_t index, const char *name)
{
    struct node *node = &world->nodes[index];
    struct gossip_options options = {.size = sizeof(options),
                                     .transport = &world->queues[index].base,
                                     .time = &world->time.base,
                                     .joins = &world->queues[1 - index].address,
                                     .join_count = 1,
                                     .period_ms = PERIOD_MS,
                                     .absent_ms = ABSENT_MS};

    if (name) {
        assert_int_equal(gossip_memory_open(&node->store), GOSSIP_OK);
        assert_int_equal(
            gossip_identity_create(world->cluster, name, 0, options.time, &node->identity),
            GOSSIP_OK);
        world->queues[index].address.port += NODES;
    }
    options.store = node->store;
    options.identity = node->identity;
    assert_int_equal(gossip_create(&options, &node->gossip), GOSSIP_OK);
    open_api(node);
}

static void restart(struct world *world, size_t index)
{
    api_destroy(world->nodes[index].api);
    gossip_destroy(world->nodes[index].gossip);
    start(world, index, nullptr);
}

/* What a node says of a member. */
struct row {
    const char *state;
    enum lag_level level;
    uint64_t lacks; /* UINT64_MAX: not known. */
    uint64_t behind_ms;
    char why[200];
};

static struct row look(struct world *world, size_t index, const char *name)
{
    struct node *node = &world->nodes[index];
    struct row row = {.state = "not listed"};
    struct lags lags = {};
    struct names *names;

    assert_int_equal(names_of(node->gossip, &names), GOSSIP_OK);
    assert_int_equal(lags_update(&lags, &(struct subject){.gossip = node->gossip, .names = names},
                                 PERIOD_MS, wall_ms(&world->time.base)),
                     GOSSIP_OK);
    for (const struct lag *lag = lags.items; lag < lags.items + lags.count; lag++) {
        if (strcmp(lag->name, name) != 0)
            continue;
        row = (struct row){lag->state, lag->level,
                           lag->measured.is_known ? lag->measured.lacks : UINT64_MAX,
                           lag->behind_ms, ""};
        snprintf(row.why, sizeof(row.why), "%s", lag->why.data);
    }
    lags_clear(&lags);
    names_destroy(names);
    return row;
}

static struct row await(struct world *world, size_t index, const char *name, const char *state,
                        enum lag_level level)
{
    struct row row = look(world, index, name);

    for (int i = 0; i < ROUNDS_MAX && strcmp(row.state, state) != 0; i++) {
        run_world(world);
        row = look(world, index, name);
    }
    assert_string_equal(row.state, state);
    assert_int_equal(row.level, level);
    return row;
}

static size_t dropped_size;

static void send_small(struct gossip_transport *transport, const struct gossip_datagram *datagrams,
                       size_t count)
{
    for (size_t i = 0; i < count; i++) {
        enum datagram_kind kind;

        assert_int_equal(datagram_kind(datagrams[i].data, datagrams[i].size, &kind),
                         GOSSIP_DATAGRAM_ACCEPTED);
        if (kind != DATAGRAM_BOX || datagrams[i].size < dropped_size)
            queue_send(transport, &datagrams[i], 1);
    }
}

/* n1 still takes part in exchanges, but cannot pass on an event of publish_large(). */
static void drop_large(struct world *world)
{
    static struct gossip_transport_ops ops;

    dropped_size = PAYLOAD_MAX;
    ops = queue_ops;
    ops.send = send_small;
    world->queues[N1].base.ops = &ops;
}

static void publish_large(struct node *node)
{
    char text[PAYLOAD_MAX + 1] = "";

    publish_text(node, memset(text, 'x', PAYLOAD_MAX));
}

static void prune_all(struct world *world)
{
    struct gossip_retention retention = {.size = sizeof(retention), .prunes_unread = true};
    struct gossip_pruned pruned = {.size = sizeof(pruned), .kept = GOSSIP_KEPT_FOR_NOW};

    for (int i = 0; i < ROUNDS_MAX && pruned.kept != GOSSIP_KEPT_NOTHING; i++) {
        assert_int_equal(gossip_prune(world->nodes[N1].gossip, &retention, &pruned), GOSSIP_OK);
        run_world(world);
    }
    assert_int_equal(pruned.kept, GOSSIP_KEPT_NOTHING);
}

static void run_a_second(struct world *world)
{
    for (int i = 0; i < 1000 / STEP_MS; i++)
        run_world(world);
}

static int set_up(void **state)
{
    struct world *world = make_world("n1", "n2");

    restart(world, N1); /* With ABSENT_MS. */
    run_a_second(world);
    await(world, N1, "n2", "in-step", LAG_GOOD);
    *state = world;
    return 0;
}

static int tear_down(void **state)
{
    destroy_world(*state);
    return 0;
}

static void test_a_peer_falls_behind_and_its_link_gets_lossy(void **state)
{
    struct world *world = *state;

    drop_large(world);
    dropped_size = PAYLOAD_MAX / PIECES_MAX + BOX_OVERHEAD; /* Its pieces too. */
    publish_large(&world->nodes[N1]);
    assert_int_equal(await(world, N1, "n2", "following", LAG_GOOD).lacks, 1);
    assert_int_equal(await(world, N1, "n2", "behind", LAG_UNSURE).behind_ms,
                     2000 + 3 * NODES * PERIOD_MS + STEP_MS);
    for (int i = 0; i < 1000; i++) {
        world->queues[N2].cut = world->time.ms / PERIOD_MS % 3 != 0;
        if (i % (PERIOD_MS / STEP_MS) == 0) /* By itself a node seldom asks a stuck peer. */
            (void)gossip_catch_up(world->nodes[N1].gossip);
        run_world(world);
    }
    world->queues[N2].cut = false;
    assert_non_null(strstr(await(world, N1, "n2", "stuck", LAG_BAD).why, " exchanges"));
    world->queues[N1].base.ops = &queue_ops;
    await(world, N1, "n2", "in-step", LAG_GOOD);
}

static void test_a_peer_stays_away_and_is_evicted(void **state)
{
    struct world *world = *state;
    const uint8_t *key = gossip_identity_key(world->nodes[N2].identity);

    world->queues[N2].cut = true;
    await(world, N1, "n2", "silent", LAG_BAD);
    restart(world, N1);
    assert_int_equal(await(world, N1, "n2", "unreached", LAG_BAD).lacks, UINT64_MAX);
    await(world, N1, "n2", "absent", LAG_BAD);
    assert_true(world->time.ms >= ABSENT_MS);
    assert_int_equal(gossip_evict(world->nodes[N1].gossip, key, world->cluster), GOSSIP_OK);
    await(world, N1, "n2", "evicted", LAG_GONE);
}

static void test_a_new_member_waits_for_a_cause(void **state)
{
    struct world *world = *state;
    struct row row;

    publish_large(&world->nodes[N2]);
    converge(world, 1);
    drop_large(world);
    close_node(&world->nodes[N2]);
    start(world, N2, "n3");
    assert_int_equal(await(world, N1, "n3", "unknown", LAG_GOOD).lacks, UINT64_MAX);
    publish_text(&world->nodes[N1], "effect");
    row = await(world, N2, "n3", "waiting", LAG_UNSURE);
    assert_int_equal(row.lacks, 1);
    assert_string_equal(strrchr(row.why, ':'), ":1");
    world->queues[N1].base.ops = &queue_ops;
    assert_int_equal(await(world, N2, "n3", "self", LAG_GOOD).lacks, 0);
}

/* Pruned events have no age, but they are not new. */
static void test_both_sides_see_a_gap(void **state)
{
    struct world *world = *state;
    struct row row;

    publish_text(&world->nodes[N1], "old");
    prune_all(world);
    close_node(&world->nodes[N2]);
    start(world, N2, "n3");
    await(world, N2, "n3", "gap", LAG_UNSURE);
    gossip_members_ask(world->nodes[N1].gossip);
    row = await(world, N1, "n3", "behind", LAG_UNSURE);
    assert_int_equal(row.lacks, 1);
    assert_string_equal(row.why, "answers, but pruned events are unconfirmed");
    await(world, N2, "n3", "self", LAG_GOOD);
    await(world, N1, "n3", "in-step", LAG_GOOD);
}

static void test_a_peer_that_was_in_step_lacks_pruned_events(void **state)
{
    struct world *world = *state;
    struct node away = world->nodes[N2];
    struct gossip_address address = world->queues[N2].address;

    start(world, N2, "n3"); /* n1 does not prune the only copy. */
    publish_text(&world->nodes[N1], "old");
    prune_all(world);
    close_node(&world->nodes[N2]);
    world->nodes[N2] = away;
    world->queues[N2].address = address;
    assert_int_equal(await(world, N1, "n2", "behind", LAG_UNSURE).lacks, 1);
    run_a_second(world);
    await(world, N2, "n2", "gap", LAG_BAD); /* By its own absent_ms, it was not long away. */
    await(world, N1, "n2", "behind", LAG_UNSURE);
}

static void test_a_full_disk(void **state)
{
    struct world *world = *state;
    static struct gossip_store_ops full;
    const struct gossip_store_ops *before = fill_disk(&world->nodes[N1], &full);

    await(world, N1, "n1", "read-only", LAG_BAD);
    world->nodes[N1].store->ops = before;
    await(world, N1, "n1", "self", LAG_GOOD);
}

static void assert_whole(struct api_response response)
{
    static const char *const parts[] = {"first event", "second event", "is this node",
                                        "has yet to confirm the newest"};

    assert_int_equal(response.status, 200);
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        const char *found = strstr(response.body.data, parts[i]);

        assert_true(found && !strstr(found + 1, parts[i]));
    }
    api_response_clear(&response);
}

/* Returns false if the answer needs fewer allocations. */
static bool ask_with_failure(struct node *node, enum form form, size_t nth)
{
    struct api_response response;
    bool has_failed;

    api_destroy(node->api); /* It has kept its last look. */
    open_api(node);
    allocation_fail(nth);
    response = request(node, "GET", "/v1/live", none, form);
    has_failed = allocation_to_fail == 0;
    allocation_fail(0);
    if (response.status != 200) {
        assert_error(response, 503, EXIT_MEMORY, "no memory");
        response = request(node, "GET", "/v1/live", none, form);
    }
    assert_whole(response);
    return has_failed;
}

static void test_an_answer_is_whole_or_refused_without_memory(void **state)
{
    struct world *world = *state;

    publish_text(&world->nodes[N2], "first event");
    run_a_second(world);
    publish_text(&world->nodes[N1], "second event");
    for (enum form form = JSON; form <= PLAIN; form++) {
        size_t nth = 1;

        while (ask_with_failure(&world->nodes[N1], form, nth))
            nth++;
        assert_true(nth > 10);
    }
}

#define IN_A_WORLD(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_A_WORLD(test_a_peer_falls_behind_and_its_link_gets_lossy),
        IN_A_WORLD(test_a_peer_stays_away_and_is_evicted),
        IN_A_WORLD(test_a_new_member_waits_for_a_cause),
        IN_A_WORLD(test_both_sides_see_a_gap),
        IN_A_WORLD(test_a_peer_that_was_in_step_lacks_pruned_events),
        IN_A_WORLD(test_a_full_disk),
        IN_A_WORLD(test_an_answer_is_whole_or_refused_without_memory),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
