/*
 * Who may ask the local API, and which requests change nothing. Each case tests one condition.
 */
#include "cmd/server/api/routes.h"
#include "cmd/server/api/state.h"
#include "gossip/base/hex.h"
#include "tests/cmd/api_by_hand.h"
#include "tests/support/by_hand.h"

STORY(each_socket_has_its_routes, .stores = IN_MEMORY, .seed = 1)
{
    static const char *const allowed[] = {
        [API_WRITER] = " publish put putMany delete add ",
        [API_READER] =
            " get keys sum view log watch wait clock relation peers members status live "
            "history planUndo getMany start problems describe health readiness metrics "};

    open_api(story, 1, 0);
    for (const struct route *route = routes; route < routes + route_count; route++) {
        char name[32];
        char line[64];

        snprintf(name, sizeof(name), " %s ", route->name);
        snprintf(line, sizeof(line), "%s %s", route->method, route->path);
        assert_int_equal(status_of(ask_as(API_READER, line)) != 403,
                         strstr(allowed[API_READER], name) != nullptr);
        assert_int_equal(status_of(ask_with(line, (struct api_request){.asker = API_BEARER})), 403);
        assert_int_equal(status_of(ask_as(API_WRITER, line)) != 403,
                         strstr(allowed[API_READER], name) || strstr(allowed[API_WRITER], name));
    }
    close_api(story);
}

STORY(readers_cannot_crowd_others_out, .stores = IN_MEMORY, .seed = 1)
{
    static const char *const lines[] = {"GET /v1/watch", "GET /v1/view", "GET /v1/wait?clock=n1:9"};
    struct api_response responses[128];

    open_api(story, 1, 1);
    for (size_t kind = 0; kind < COUNT_OF(lines); kind++) {
        for (size_t i = 0; i < COUNT_OF(responses); i++) {
            responses[i] = ask_as(API_READER, lines[kind]);
            assert_true(responses[i].stream != nullptr || responses[i].wait != nullptr);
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

STORY(unclear_write_changes_nothing, .stores = IN_MEMORY, .seed = 1)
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

int main(void)
{
    return STORIES_RUN();
}
