/* Values in the local API, where processes cannot show it: turns, an index that is not ready, and
 * observers. */
#include "gossip/library/lifecycle.h"
#include "gossip/library/service.h"
#include "gossip/values.h"
#include "tests/cmd/api_world.h"

constexpr int DELETES = 1000;
constexpr int INDEX_EVERY = 16;

static const struct arguments last_key = {{"key"}, {"z"}};

/* The first node has many deleted keys, and behind them the key z with a value. */
static struct world *make_deleted(void)
{
    struct world *world = make_world("n1", "n2");

    assert_int_equal(gossip_bootstrap(world->nodes[0].gossip), 1);
    for (int i = 0; i <= DELETES; i++) {
        char key[16];
        const struct gossip_publication publication = {
            .size = sizeof(publication), .key = i < DELETES ? key : "z", .deletes = i < DELETES};
        uint64_t ticket;

        snprintf(key, sizeof(key), "%d", i);
        assert_int_equal(gossip_publish_with(world->nodes[0].gossip, &publication, &ticket),
                         GOSSIP_OK);
    }
    assert_int_equal(gossip_run(world->nodes[0].gossip), GOSSIP_OK);
    assert_int_equal(count_events(&world->nodes[0]), DELETES + 1);
    return world;
}

/* Starts the first node again, with an index that works in small slices. */
static void start_again(struct world *world, struct gossip_store *store,
                        struct gossip_transport *transport)
{
    struct node *node = &world->nodes[0];
    const struct gossip_options options = {.size = sizeof(options),
                                           .store = store,
                                           .transport = transport,
                                           .time = &world->time.base,
                                           .identity = node->identity};

    api_destroy(node->api);
    gossip_destroy(node->gossip);
    assert_int_equal(lifecycle_create(&options, nullptr, INDEX_EVERY, 0, &node->gossip), GOSSIP_OK);
    assert_int_equal(api_create(&(struct api_options){.gossip = node->gossip,
                                                      .identity = node->identity,
                                                      .transport = transport},
                                &node->api),
                     GOSSIP_OK);
}

static void assert_takes_turns(struct api_response response, const char *part)
{
    char buffer[256] = "";
    int turns = 0;

    assert_int_equal(response.status, 200);
    while (api_stream_read(response.stream, buffer, sizeof(buffer) - 1) == API_STREAM_AGAIN)
        turns++;
    assert_in_range(turns, 3, 10);
    assert_non_null(strstr(buffer, part));
    api_response_clear(&response);
}

static void test_deleted_keys_take_turns(void **)
{
    struct world *world = make_deleted();

    assert_takes_turns(request(&world->nodes[0], "GET", "/v1/keys", none, PLAIN), "z\n");
    assert_takes_turns(request(&world->nodes[0], "GET", "/v1/watch", last_key, PLAIN), "<put z>\n");
    destroy_world(world);
}

static void test_indexing(void **)
{
    struct world *world = make_deleted();
    struct node *node = &world->nodes[0];

    start_again(world, node->store, &world->queues[0].base);
    assert_error(request(node, "GET", "/v1/value", last_key, JSON), 503, EXIT_TIMED_OUT,
                 "indexing");
    assert_error(request(node, "GET", "/v1/keys", none, JSON), 503, EXIT_TIMED_OUT, "indexing");
    start_again(world, node->store, nullptr);
    assert_answer(request(node, "GET", "/v1/value", last_key, PLAIN), 200, EXIT_OK, "");
    destroy_world(world);
}

static void test_observer(void **)
{
    static const char *const methods[] = {"GET", "PUT", "DELETE"};
    struct world *world = make_world("n1", "n2");
    struct node *node = &world->nodes[0];
    struct gossip_store_ops ops;
    struct gossip_store *store;

    assert_int_equal(gossip_memory_open(&store), GOSSIP_OK);
    ops = *store->ops;
    ops.abilities = 0;
    store->ops = &ops;
    start_again(world, store, &world->queues[0].base);
    for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++)
        assert_error(request(node, methods[i], "/v1/value", last_key, JSON), 501, EXIT_NO,
                     "observer");
    assert_error(request(node, "GET", "/v1/keys", none, JSON), 501, EXIT_NO, "observer");
    destroy_world(world);
    store->ops->close(store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_deleted_keys_take_turns),
        cmocka_unit_test(test_indexing),
        cmocka_unit_test(test_observer),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
