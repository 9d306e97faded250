/*
 * The guards of the local API, one condition at a time: who may ask, which requests change nothing,
 * and for how long a client holds pruning back. The API's clock is that of the virtual node.
 */
#include "tests/support/by_hand.h"

#include "cmd/server/api/routes.h"
#include "cmd/server/api/state.h"
#include "gossip/base/hex.h"

enum { ARGUMENTS_MAX = 8 };

static struct world *world;
static struct gossip *gossip;
static struct api *api;
static char cluster_key[GOSSIP_IDENTITY_TEXT_MAX];
static char answered[4096]; /* The last body or part of a stream. */
static char noticed[1024];

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names. */
struct gossip_time *__real_gossip_system_time(void);
struct gossip_time *__wrap_gossip_system_time(void);
/* NOLINTEND(bugprone-reserved-identifier) */

struct gossip_time *__wrap_gossip_system_time(void)
{
    return gossip == NULL ? __real_gossip_system_time() : gossip->options.time;
}

/* The first node gets an API, and so many values. */
static void open_api(struct story *story, unsigned nodes, unsigned values)
{
    gossip = NULL;
    world = begin_with(story, nodes, (struct world_options){.crypto = WORLD_SODIUM});
    gossip = pause_all(world);
    for (unsigned i = 0; i < values; i++)
        put(gossip, (char[]){(char)('a' + i), '\0'}, 0);
    settle(world);
    gossip->has_popped = false;
    gossip_cluster_to_text(world_cluster(world), cluster_key);
    assert_int_equal(api_create(&(struct api_options){.gossip = gossip,
                                                      .identity = gossip->options.identity,
                                                      .transport = gossip->options.transport,
                                                      .period_ms = 1000,
                                                      .payload_max = 100},
                                &api),
                     GOSSIP_OK);
}

static void close_api(struct story *story)
{
    api_destroy(api);
    gossip = NULL;
    story_end(story);
}

/* line is "METHOD PATH?NAME=VALUE&NAME". A ~ in a value stands for a zero byte. */
static struct api_response ask_with(const char *line, struct api_request request)
{
    struct api_argument arguments[ARGUMENTS_MAX];
    struct api_response response;
    char text[512];
    char *rest = text;

    snprintf(text, sizeof(text), "%s", line);
    request.method = strsep(&rest, " ");
    request.path = strsep(&rest, "?");
    request.arguments = arguments;
    request.size = request.body == NULL ? 0 : strlen(request.body);
    while (rest != NULL) {
        char *value = strsep(&rest, "&");
        const char *name = strsep(&value, "=");

        arguments[request.argument_count++] =
            (struct api_argument){name, value, value == NULL ? 0 : strlen(value)};
        if (value != NULL)
            value[strcspn(value, "~")] = '\0';
    }
    api_handle(api, &request, &response);
    return response;
}

static struct api_response ask_as(enum api_asker asker, const char *line)
{
    return ask_with(line, (struct api_request){.asker = asker});
}

/* Clears the response. 0: it is pending. */
static int status_of(struct api_response response)
{
    int status = response.status;

    snprintf(answered, sizeof(answered), "%s", response.body.size > 0 ? response.body.data : "");
    snprintf(noticed, sizeof(noticed), "%s", response.notice.size > 0 ? response.notice.data : "");
    api_response_clear(&response);
    return status;
}

static int ask(const char *line)
{
    return status_of(ask_as(API_OPERATOR, line));
}

/* The same for a request that may wait, when its time is over. */
static int ask_late(const char *line, const char *body)
{
    struct api_response response = ask_with(line, (struct api_request){.body = body});
    struct api_response late;

    if (response.wait == NULL)
        return status_of(response);
    assert_true(api_wait_look(api, response.wait, true, &late));
    api_response_clear(&response);
    return status_of(late);
}

static bool is_met(const struct api_response *response)
{
    struct api_response late;

    return response->wait == NULL ||
           (api_wait_look(api, response->wait, false, &late) && status_of(late) == 200);
}

static int read_some(struct api_response *response, size_t size)
{
    int count = api_stream_read(response->stream, answered, size);

    answered[count > 0 ? count : 0] = '\0';
    return count;
}

static int read_all(struct api_response *response)
{
    return read_some(response, sizeof(answered) - 1);
}

static void require_answer(const char *part)
{
    if (strstr(answered, part) == NULL)
        fail_msg("\"%s\" is not in %s", part, answered);
}

/* ---- Who may ask. ---- */

static void each_socket_has_its_routes(struct story *story)
{
    static const char *const allowed[] = {
        [API_WRITER] = " publish put putMany delete ",
        [API_READER] = " get keys view log watch wait clock relation peers members status live "
                       "getMany start problems describe health readiness metrics "};

    open_api(story, 1, 0);
    for (const struct route *route = routes; route < routes + route_count; route++) {
        char name[32];
        char line[64];

        snprintf(name, sizeof(name), " %s ", route->name);
        snprintf(line, sizeof(line), "%s %s", route->method, route->path);
        assert_int_equal(status_of(ask_as(API_READER, line)) != 403,
                         strstr(allowed[API_READER], name) != NULL);
        assert_int_equal(status_of(ask_as(API_WRITER, line)) != 403,
                         strstr(allowed[API_READER], name) || strstr(allowed[API_WRITER], name));
    }
    close_api(story);
}
GUARD(each_socket_has_its_routes, WORLD_MEMORY)

static void readers_cannot_crowd_others_out(struct story *story)
{
    static const char *const lines[] = {"GET /v1/watch", "GET /v1/view", "GET /v1/wait?clock=n1:9"};
    struct api_response responses[128];

    open_api(story, 1, 1);
    for (size_t kind = 0; kind < COUNT_OF(lines); kind++) {
        for (size_t i = 0; i < COUNT_OF(responses); i++) {
            responses[i] = ask_as(API_READER, lines[kind]);
            assert_true(responses[i].stream != NULL || responses[i].wait != NULL);
        }
        for (size_t i = 0; i < COUNT_OF(lines); i++) {
            assert_int_equal(status_of(ask_as(API_READER, lines[i])), 503);
            assert_int_not_equal(status_of(ask_as(API_WRITER, lines[i])), 503);
            assert_int_not_equal(ask(lines[i]), 503);
        }
        for (size_t i = 0; i < COUNT_OF(responses); i++)
            api_response_clear(&responses[i]);
    }
    close_api(story);
}
GUARD(readers_cannot_crowd_others_out, WORLD_MEMORY)

static void unclear_write_changes_nothing(struct story *story)
{
    static const char *const lines[] = {
        "PUT /v1/value",
        "PUT /v1/value?key=",
        "PUT /v1/value?key=a~b",
        "PUT /v1/value?key=a&contxt=c&failover",
        "PUT /v1/value?key=a&key=b",
        "PUT /v1/value?key=ab&key=a",
        "PUT /v1/value?key=a&key=ab",
        "PUT /v1/value?key=a&failover&failover=",
        "PUT /v1/value?key=a&failover=",
        "PUT /v1/value?key=a&failover=maybe",
        "PUT /v1/value?key=a&ttl_ms",
        "PUT /v1/value?key=a&ttl_ms=0",
        "PUT /v1/value?key=a&ttl_ms=soon",
        "PUT /v1/value?key=a&timeout_ms=5",
        "PUT /v1/value?key=a&timeout_ms=0",
        "PUT /v1/value?key=a&received_by=1&timeout_ms=999999999999",
        "PUT /v1/value?key=a&context=nonsense",
        "PUT /v1/value?key=a&context=n1:1",
        "PUT /v1/value?key=a&seen=nonsense",
        "PUT /v1/value?key=a&seen=n1:x",
        "DELETE /v1/value?key=a&ttl_ms=5",
        "POST /v1/events?lines&once=o",
        "POST /v1/prune",
        "POST /v1/prune?all=0",
        "POST /v1/prune?all&keep_events=1",
        "POST /v1/backup?file=relative",
        "POST /v1/remove",
        "GET /v1/keys?limit=0",
        "GET /v1/value?key=a~b",
        "GET /v1/view?after=nonsense",
    };

    open_api(story, 1, 1);
    for (size_t i = 0; i < COUNT_OF(lines); i++) {
        struct api_response response = ask_as(API_OPERATOR, lines[i]);
        bool has_begun = gossip->waiting > 0 || api->prune.is_running;

        if (status_of(response) != 400 || has_begun)
            fail_msg("%s: %s", lines[i], answered);
    }
    assert_int_equal(
        status_of(ask_with("PUT /v1/value?key=a", (struct api_request){.condition = "If-Match"})),
        400);
    assert_int_equal(ask("PUT /v1/value?key=a&seen=nobody:1"), 503);
    assert_int_equal(ask("GET /v1/stop"), 405);
    assert_int_equal(ask("POST /v1/faults"), 403);
    assert_int_equal(gossip->waiting, 0);
    api_fail(api, GOSSIP_ERR_IO);
    assert_int_equal(ask("GET /v1/clock"), 500);
    close_api(story);
}
GUARD(unclear_write_changes_nothing, WORLD_MEMORY)

/* ---- Streams and pruning. ---- */

static uint64_t prune_by_request(void)
{
    struct api_response response = ask_as(API_OPERATOR, "POST /v1/prune?all&timeout_ms=0");

    api_prune(api);
    api_response_clear(&response);
    return gossip->node->floor.marks.last_gone;
}

static void stalled_client_holds_pruning_for_a_minute(struct story *story)
{
    static const char *const lines[] = {"GET /v1/log", "GET /v1/watch"};

    for (unsigned i = 0; i < COUNT_OF(lines) * API_ASKERS; i++) {
        enum api_asker asker = (enum api_asker)(i % API_ASKERS);
        bool is_watch = i >= API_ASKERS;
        struct api_response stream;

        open_api(story, 1, 3);
        stream = ask_as(asker, lines[is_watch]);
        pass(world, gossip, STORY_MINUTE_MS - 1);
        assert_int_equal(prune_by_request(), 0);
        assert_int_equal(read_some(&stream, 1), 1);
        pass(world, gossip, STORY_MINUTE_MS - 1);
        assert_int_equal(prune_by_request(), is_watch);
        pass(world, gossip, 1);
        assert_int_equal(prune_by_request(), asker == API_OPERATOR ? is_watch : 3);
        /* It is told, and does not get an end that looks complete. */
        assert_int_equal(read_some(&stream, 1), 1);
        assert_true(read_all(&stream) > 0);
        assert_int_equal(strstr(answered, "n1:3") != NULL, asker == API_OPERATOR);
        assert_int_equal(strstr(answered, API_OVERTAKEN) != NULL,
                         is_watch && asker != API_OPERATOR);
        if (!is_watch)
            assert_int_equal(read_all(&stream), asker == API_OPERATOR ? 0 : GOSSIP_ERR_PRUNED);
        assert_int_equal(prune_by_request(), 3);
        api_response_clear(&stream);
        close_api(story);
    }
}
GUARD(stalled_client_holds_pruning_for_a_minute, WORLD_MEMORY)

/* It reads all the time, but does not catch up. */
static void slow_client_holds_pruning_for_two_minutes(struct story *story)
{
    static const char *const lines[] = {"GET /v1/log", "GET /v1/watch", "GET /v1/view"};

    for (unsigned i = 0; i < 2 * COUNT_OF(lines); i++) {
        enum api_asker asker = i % 2 ? API_READER : API_OPERATOR;
        struct api_response stream;

        open_api(story, 1, 30);
        stream = ask_as(asker, lines[i / 2]);
        api_stream_set_process(stream.stream, 4711);
        api->pruner.keeping.kept = GOSSIP_KEPT_UNREAD;
        for (unsigned turn = 0; turn < 10; turn++) {
            for (unsigned j = 0; j < 10; j++)
                put(gossip, "a", 0);
            read_some(&stream, 100);
            if (turn < 3)
                assert_int_equal(api_subject(api).slowest_reader, 4711);
            pass(world, gossip, STORY_MINUTE_MS / 2);
        }
        if (asker == API_READER)
            assert_int_equal(api_first_unread(api), UINT64_MAX);
        else if (i / 2 < 2)
            assert_in_range(api_first_unread(api), 1, 30);
        api_response_clear(&stream);
        close_api(story);
    }
}
GUARD(slow_client_holds_pruning_for_two_minutes, WORLD_MEMORY)

static void stalled_client_that_has_missed_nothing_goes_on(struct story *story)
{
    struct api_response log;
    struct api_response watch;

    open_api(story, 1, 2);
    log = ask_as(API_READER, "GET /v1/log");
    watch = ask_as(API_READER, "GET /v1/watch?after=now");
    pass(world, gossip, STORY_MINUTE_MS);
    assert_true(read_all(&log) > 0);
    assert_int_equal(prune_by_request(), 2);
    put(gossip, "c", 0);
    assert_true(read_all(&watch) > 0);
    require_answer("\"dot\":\"n1:3\"");
    api_response_clear(&log);
    api_response_clear(&watch);
    close_api(story);
}
GUARD(stalled_client_that_has_missed_nothing_goes_on, WORLD_MEMORY)

static void pruning_waits_for_the_slowest(struct story *story)
{
    struct api_response streams[4];
    struct gossip_reader *reader;

    open_api(story, 1, 3);
    streams[0] = ask_as(API_OPERATOR, "GET /v1/watch?after=now");
    streams[1] = ask_as(API_OPERATOR, "GET /v1/watch?after=n1:2");
    streams[2] = ask_as(API_OPERATOR, "GET /v1/watch?after=now");
    streams[3] = ask_as(API_OPERATOR, "GET /v1/view");
    gossip->after = 1;
    assert_int_equal(api_first_unread(api), 3);
    gossip->has_popped = true; /* The program that has the node reads too. */
    assert_int_equal(api_first_unread(api), 2);
    assert_int_equal(gossip_reader_open(gossip, NULL, &reader), GOSSIP_OK);
    assert_int_equal(api_first_unread(api), 1);
    gossip_reader_close(reader);
    assert_int_equal(prune_by_request(), 1);
    for (size_t i = 0; i < COUNT_OF(streams); i++)
        api_response_clear(&streams[i]);
    assert_int_equal(api->pruner.keeping.rules.alone_ms, GOSSIP_ALONE_MS);
    assert_int_equal(api->pruner.keeping.rules.flags, GOSSIP_KEEP_AFTER_ARRIVAL);
    close_api(story);
}
GUARD(pruning_waits_for_the_slowest, WORLD_MEMORY)

/* Lets --keep look so many times, each after some puts. Returns how often it has pruned. */
static unsigned count_prunings(struct pruner *pruner, unsigned periods, unsigned puts)
{
    unsigned count = 0;

    while (periods-- > 0) {
        uint64_t before = pruner->keeping.events;

        for (unsigned i = 0; i < puts; i++)
            put(gossip, "a", 0);
        pruner_keep(pruner, UINT64_MAX);
        count += pruner->keeping.events > before;
    }
    return count;
}

static void keep_prunes_when_enough_is_due(struct story *story)
{
    struct pruner pruner;

    open_api(story, 1, 2);
    pruner =
        pruner_make(gossip, gossip->options.time, &(struct gossip_retention){.keep_events = 1});
    pruner.keeping.rules.alone_ms = 0;
    assert_int_equal(count_prunings(&pruner, 61, 1), 2);
    assert_int_equal(count_prunings(&pruner, 5, 32), 1);
    assert_int_equal(count_prunings(&pruner, 6, 0), 1);
    assert_int_equal(pruner.keeping.events, gossip_last_delivery(gossip) - 1);
    close_api(story);
}
GUARD(keep_prunes_when_enough_is_due, WORLD_MEMORY)

static void stream_that_is_overtaken_says_so(struct story *story)
{
    static const struct {
        const char *line;
        uint64_t forced;
        uint64_t taken;
        uint64_t found;
        bool is_overtaken;
    } rows[] = {
        {"GET /v1/log", .forced = 1, .is_overtaken = true},
        {"GET /v1/export", .forced = 1, .is_overtaken = true},
        {"GET /v1/log", .taken = 1, .is_overtaken = true},
        {"GET /v1/watch?after=n1:1", .forced = 1},
        {"GET /v1/watch?after=n1:1", .forced = 2, .is_overtaken = true},
        {"GET /v1/watch", .found = 1},
        {"GET /v1/watch?key=a&after=now", .found = 1, .is_overtaken = true},
    };
    struct api_response stream;

    open_api(story, 1, 2);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        gossip->room.pruned_until = 0;
        stream = ask_as(API_OPERATOR, rows[i].line);
        gossip->room.pruned_until = rows[i].forced;
        gossip->node->floor.marks.taken += rows[i].taken;
        gossip->node->floor.marks.found += rows[i].found;
        assert_true(api_stream_is_ready(stream.stream));
        assert_int_equal(read_all(&stream) == GOSSIP_ERR_PRUNED || strstr(answered, API_OVERTAKEN),
                         rows[i].is_overtaken);
        api_response_clear(&stream);
    }
    require_answer(API_CHANGED);
    gossip->room.pruned_until = 1;
    stream = ask_as(API_OPERATOR, "GET /v1/log");
    assert_true(read_all(&stream) > 0);
    api_response_clear(&stream);
    close_api(story);
}
GUARD(stream_that_is_overtaken_says_so, WORLD_MEMORY)

static void strict_watch_misses_nothing(struct story *story)
{
    struct api_response watch;

    open_api(story, 1, 2);
    watch = ask_as(API_OPERATOR, "GET /v1/watch?strict&key=a");
    assert_true(read_all(&watch) > 0);
    assert_null(strstr(answered, "\"dot\":\"n1:2\""));
    require_answer(API_PASSED);
    api_response_clear(&watch);
    assert_int_equal(prune_by_request(), 2);
    assert_int_equal(ask("GET /v1/watch?strict"), 410);
    watch = ask_as(API_OPERATOR, "GET /v1/watch");
    assert_true(watch.status == 200 && watch.notice.size > 0);
    api_response_clear(&watch);
    close_api(story);
}
GUARD(strict_watch_misses_nothing, WORLD_MEMORY)

static void half_a_copy_gets_no_cursor(struct story *story)
{
    struct api_response view;
    char cursor[64];

    open_api(story, 1, 1);
    view = ask_with("GET /v1/view", (struct api_request){.wants_events = true});
    assert_true(read_all(&view) > 0);
    assert_int_equal(sscanf(strstr(answered, "id: w1"), "id: %63s", cursor), 1);
    assert_false(api_stream_is_ready(view.stream));
    put(gossip, "b", 0);
    assert_true(api_stream_is_ready(view.stream) && read_some(&view, 5) == 5);
    assert_string_equal(answered, "id: \n");
    assert_int_equal(api_stream_due_ms(view.stream), UINT64_MAX);
    assert_true(read_all(&view) > 0);
    gossip->node->floor.marks.found++;
    assert_true(api_stream_is_ready(view.stream));
    gossip->node->floor.marks.found--;
    api_response_clear(&view);

    view = ask_with("GET /v1/view?after=nonsense", (struct api_request){.last_id = cursor});
    assert_true(read_all(&view) > 0 && strstr(answered, "reset") == NULL);
    api_response_clear(&view);
    view = ask_as(API_OPERATOR, "GET /v1/view?dump");
    api_end_streams(api);
    assert_int_equal(read_all(&view), GOSSIP_ERR_STOPPED);
    api_response_clear(&view);
    close_api(story);
}
GUARD(half_a_copy_gets_no_cursor, WORLD_MEMORY)

/* ---- Values and receipts. ---- */

static void conflict_is_not_hidden(struct story *story)
{
    static const char *const rows[][3] = {
        {"xy", "xy", "xy"}, {"xz", "xy", "xy"}, {"xy", "xz", "xy"},
        {"x", "xy", "xy"},  {"", "xy", "xy"},
    };

    open_api(story, 3, 0);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        for (unsigned node = 0; node < 3; node++) {
            pass(world, gossip, 1);
            assert_int_equal(
                write_with(world_gossip(world, node),
                           (struct gossip_publication){.key = "a",
                                                       .data = rows[i][node],
                                                       .data_size = strlen(rows[i][node])}),
                GOSSIP_OK);
        }
        settle(world);
        assert_int_equal(
            status_of(ask_with("GET /v1/value?key=a", (struct api_request){.plain = true})),
            i == 0 ? 200 : 409);
    }
    close_api(story);
}
GUARD(conflict_is_not_hidden, WORLD_MEMORY)

static void unconfirmed_write_is_no_success(struct story *story)
{
    static const char *const lines[] = {"PUT /v1/value?key=a&received_by=1&timeout_ms=0",
                                        "POST /v1/events?lines&received_by=1&timeout_ms=1",
                                        "POST /v1/events?received_by=1"};

    open_api(story, 2, 0);
    for (size_t i = 0; i < COUNT_OF(lines); i++) {
        struct api_response response = ask_with(lines[i], (struct api_request){.body = "x"});
        struct gossip_result result;

        assert_int_equal(gossip_run(gossip), GOSSIP_OK);
        assert_int_equal(gossip_result_pop(gossip, &result), 0);
        if (i == 2)
            api_abandon(api, &response);
        pass(world, gossip, 1);
        assert_int_equal(gossip_run(gossip), GOSSIP_OK);
        assert_int_equal(gossip_result_pop(gossip, &result), 1);
        assert_true(api_result(api, &result, true, &response));
        assert_int_equal(response.exit_code, EXIT_TIMED_OUT);
        assert_int_equal(status_of(response), 504);
        require_answer("the event is written");
    }
    close_api(story);
}
GUARD(unconfirmed_write_is_no_success, WORLD_MEMORY)

static void neighbour_cannot_confirm_a_leave(struct story *story)
{
    struct gossip_result result;
    uint64_t ticket;

    open_api(story, 2, 1);
    assert_int_equal(gossip_leave(gossip, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(gossip_result_pop(gossip, &result), 1);
    assert_int_not_equal(ask_late("GET /v1/wait?for=left", NULL), 200);
    settle(world);
    assert_int_equal(ask_late("GET /v1/wait?for=left", NULL), 200);
    peer_of(world, 1)->holdings.is_reported = true;
    assert_int_not_equal(ask_late("GET /v1/wait?for=left", NULL), 200);
    assert_int_equal(ask_late("GET /v1/wait?for=received&dot=n1:1", NULL), 200);
    assert_int_not_equal(ask_late("GET /v1/wait?for=received&dot=n1:1&direct", NULL), 200);
    assert_int_not_equal(ask_late("GET /v1/wait?for=received&dot=n1:1&by=2", NULL), 200);
    close_api(story);
}
GUARD(neighbour_cannot_confirm_a_leave, WORLD_MEMORY)

static bool get_join(const struct join_list *list, const struct gossip *node, size_t index,
                     struct shown_join *ret_join)
{
    (void)list;
    (void)node;
    *ret_join = (struct shown_join){.text = "somewhere"};
    return index == 0;
}

static void node_that_has_met_nobody_is_not_the_last(struct story *story)
{
    static const struct join_list joins = {get_join};
    struct gossip_result result;
    uint64_t ticket;

    open_api(story, 1, 0);
    assert_int_equal(ask_late("GET /v1/wait?for=caught-up", NULL), 200);
    api->options.joins = &joins;
    assert_int_not_equal(ask_late("GET /v1/wait?for=caught-up", NULL), 200);
    assert_int_equal(gossip_leave(gossip, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(gossip_result_pop(gossip, &result), 1);
    assert_int_not_equal(ask_late("GET /v1/wait?for=left", NULL), 200);
    api->options.joins = NULL;
    assert_int_equal(ask_late("GET /v1/wait?for=left", NULL), 200);
    close_api(story);
}
GUARD(node_that_has_met_nobody_is_not_the_last, WORLD_MEMORY)

static bool is_met_at_timeout(const struct api_response *response)
{
    struct api_response late;

    assert_true(api_wait_look(api, response->wait, true, &late));
    return status_of(late) == 200;
}

static void waiting_ends_only_with_fresh_word(struct story *story)
{
    static const char *const lines[] = {"GET /v1/wait?for=caught-up", "GET /v1/wait?for=in-step",
                                        "GET /v1/wait?clock=n2:2", "GET /v1/wait?for=caught-up",
                                        "GET /v1/wait?for=in-step"};
    struct api_response waits[COUNT_OF(lines)];

    open_api(story, 3, 1);
    world_stop(world, 2);
    resume_all(world);
    world_run(world, 5 * STORY_MINUTE_MS);
    pause_all(world);
    for (size_t i = 0; i < COUNT_OF(lines); i++) {
        waits[i] = ask_as(API_OPERATOR, lines[i]);
        assert_false(is_met(&waits[i]));
    }
    put(world_gossip(world, 1), "b", 0);
    settle(world);
    assert_false(is_met(&waits[2]));
    put(world_gossip(world, 1), "b", 0);
    settle(world);
    assert_true(is_met(&waits[2]));
    for (size_t i = 3; i < COUNT_OF(lines); i++) {
        assert_false(is_met(&waits[i])); /* n3 has a moment to answer. */
        assert_true(is_met_at_timeout(&waits[i]));
    }

    gossip->node->floor.stage = FLOOR_FILLING;
    assert_false(is_met_at_timeout(&waits[0]));
    assert_int_equal(ask("GET /readyz"), 503);
    gossip->node->floor.stage = FLOOR_RESTING;
    put(gossip, "c", 0);
    assert_false(is_met_at_timeout(&waits[1]));
    /* A write during that moment does not take the success back. */
    world_run(world, 3 * STORY_SECOND_MS);
    assert_true(is_met(&waits[3]) && is_met(&waits[4]));
    /* After a start, a silent member has three periods to answer. */
    gossip->node->lasting.start.ms = gossip->node->now_ms - 2999;
    assert_false(is_met_at_timeout(&waits[0]));
    gossip->node->lasting.start.ms--;
    assert_true(is_met_at_timeout(&waits[0]));
    for (size_t i = 0; i < COUNT_OF(lines); i++)
        api_response_clear(&waits[i]);
    close_api(story);
}
GUARD(waiting_ends_only_with_fresh_word, WORLD_MEMORY)

/* ---- Members. ---- */

static void require_no_record(const char *line, const char *body, int status)
{
    size_t records = gossip_signed_count(gossip);

    if (ask_late(line, body) != status || gossip_signed_count(gossip) != records)
        fail_msg("%s: %s", line, answered);
}

static void nobody_is_put_out_by_mistake(struct story *story)
{
    char admit[64] = "POST /v1/admit?key=";
    const char *const changes[] = {"POST /v1/evict?name=n2", "POST /v1/remove?name=n2", admit};
    struct stranger stranger = {.name = "s"};
    struct gossip_identity *identity;
    char foreign_key[GOSSIP_IDENTITY_TEXT_MAX];
    struct gossip_cluster *foreign;

    open_api(story, 2, 0);
    require_no_record("POST /v1/evict?name=n1", cluster_key, 409);
    require_no_record("POST /v1/evict?name=n1&force=0", cluster_key, 409);
    require_no_record("POST /v1/remove?name=n2,n1", cluster_key, 409);
    require_no_record("POST /v1/remove?name=n9,n2", cluster_key, 404);
    require_no_record("POST /v1/remove?name=n2,", cluster_key, 404);
    require_no_record("POST /v1/evict?name=n2&check", cluster_key, 200);
    require_no_record("POST /v1/evict?name=n2&check", NULL, 403);
    require_no_record("POST /v1/remove?silent_for_ms=1", NULL, 403);
    require_no_record("POST /v1/remove?name=n2&silent_for_ms=1", cluster_key, 400);
    require_no_record("POST /v1/take-floor?name=n2", NULL, 409);
    require_no_record("POST /v1/take-floor?name=n9", NULL, 404);
    require_no_record("POST /v1/dismiss", "no key", 400);
    assert_int_equal(gossip_cluster_create(gossip->options.time, &foreign), GOSSIP_OK);
    gossip_cluster_to_text(foreign, foreign_key);
    gossip_cluster_destroy(foreign);
    require_no_record("POST /v1/dismiss", foreign_key, 403);

    identity = make_key(gossip, 1);
    memcpy(stranger.key, identity->key, GOSSIP_KEY_SIZE);
    gossip_identity_destroy(identity);
    hex_write(stranger.key, 8, admit + strlen(admit));
    require_no_record(admit, cluster_key, 404);
    gossip->node->lasting.start.refused = (struct strangers){{stranger}, 1};
    for (size_t i = 0; i < COUNT_OF(changes); i++) {
        const char *line = changes[i];

        require_no_record(line, NULL, 403);
        require_no_record(line, "no key", 400);
        /* No answer says that it is done before it is saved. */
        world_fail_saves(world, 0, GOSSIP_ERR_FULL);
        require_no_record(line, cluster_key, 507);
        world_fail_saves(world, 0, GOSSIP_OK);
        pass(world, gossip, STORY_MINUTE_MS);
        assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    }
    close_api(story);
}
GUARD(nobody_is_put_out_by_mistake, WORLD_MEMORY)

static void silent_members_go_only_when_others_agree(struct story *story)
{
    static const char line[] = "POST /v1/remove?silent_for_ms=1000";
    struct peer *neighbour;

    open_api(story, 2, 0);
    neighbour = peer_of(world, 1);
    add_member(world, 1, 0);
    add_member(world, 2, 0);
    settle(world);
    require_no_record(line, cluster_key, 503);
    settle(world);
    neighbour->reporter.surveyed_ms = UINT64_MAX;
    require_no_record(line, cluster_key, 409);
    require_answer("may be cut off");
    neighbour->reporter.surveyed_ms = 0;
    neighbour->holdings.version = GOSSIP_VERSION_NUMBER(0, 2, 0);
    require_no_record(line, cluster_key, 409);
    require_answer("before 0.3.0");
    api->options.transport = NULL;
    require_no_record("POST /v1/remove?silent_for_ms=1000&force", cluster_key, 503);
    api->options.transport = gossip->options.transport;
    assert_int_equal(ask_late("POST /v1/remove?silent_for_ms=1000&force", cluster_key), 200);
    require_answer("\"m2\"");
    assert_null(neighbour->end);

    neighbour->reporter.surveyed_ms = UINT64_MAX;
    add_member(world, 3, 0);
    pass(world, gossip, 1000);
    assert_int_equal(ask_late(line, cluster_key), 200);
    require_answer("\"m3\"");
    close_api(story);
}
GUARD(silent_members_go_only_when_others_agree, WORLD_MEMORY)

static void eviction_warns_and_waits(struct story *story)
{
    struct api_request with_key = {.body = cluster_key, .plain = true};
    struct api_response response;

    open_api(story, 3, 0);
    assert_int_equal(status_of(ask_with("POST /v1/evict?name=n2&check", with_key)), 200);
    assert_string_equal(answered, "2\n");
    add_member(world, 1, 0);
    assert_int_equal(status_of(ask_with("POST /v1/evict?name=n2&check", with_key)), 200);
    require_answer("no answer from m1");
    response = ask_with("POST /v1/evict?name=n2", with_key);
    assert_false(is_met(&response));
    assert_int_equal(response.timeout_ms, 3000);
    settle(world);
    assert_true(is_met(&response));
    api_response_clear(&response);
    assert_int_not_equal(ask_late("GET /v1/wait?for=revocations", NULL), 200);
    require_answer("m1");

    /* An old version ignores a removal, so the member is not out there. */
    peer_of(world, 2)->holdings.version = GOSSIP_VERSION_NUMBER(0, 2, 0);
    assert_int_equal(ask_late("POST /v1/remove?name=m1", cluster_key), 200);
    assert_non_null(strstr(noticed, "n3: a version before"));
    peer_of(world, 2)->holdings.revocations = SIZE_MAX;
    assert_int_equal(ask_late("GET /v1/wait?for=revocations", NULL), 200);
    assert_non_null(strstr(noticed, "n3: a version before"));
    close_api(story);
}
GUARD(eviction_warns_and_waits, WORLD_MEMORY)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORY_TEST(each_socket_has_its_routes),
        STORY_TEST(readers_cannot_crowd_others_out),
        STORY_TEST(unclear_write_changes_nothing),
        STORY_TEST(stalled_client_holds_pruning_for_a_minute),
        STORY_TEST(slow_client_holds_pruning_for_two_minutes),
        STORY_TEST(stalled_client_that_has_missed_nothing_goes_on),
        STORY_TEST(pruning_waits_for_the_slowest),
        STORY_TEST(stream_that_is_overtaken_says_so),
        STORY_TEST(keep_prunes_when_enough_is_due),
        STORY_TEST(strict_watch_misses_nothing),
        STORY_TEST(half_a_copy_gets_no_cursor),
        STORY_TEST(conflict_is_not_hidden),
        STORY_TEST(unconfirmed_write_is_no_success),
        STORY_TEST(neighbour_cannot_confirm_a_leave),
        STORY_TEST(node_that_has_met_nobody_is_not_the_last),
        STORY_TEST(waiting_ends_only_with_fresh_word),
        STORY_TEST(nobody_is_put_out_by_mistake),
        STORY_TEST(silent_members_go_only_when_others_agree),
        STORY_TEST(eviction_warns_and_waits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
