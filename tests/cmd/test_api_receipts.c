/*
 * The API hides no conflict, and confirms only what members have confirmed. Each case tests one
 * condition.
 */
#include "cmd/server/api/routes.h"
#include "cmd/server/api/state.h"
#include "gossip/base/hex.h"
#include "tests/cmd/api_by_hand.h"
#include "tests/support/by_hand.h"

STORY(conflict_is_not_hidden, .stores = IN_MEMORY, .seed = 1)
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

STORY(unconfirmed_write_is_no_success, .stores = IN_MEMORY, .seed = 1)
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

STORY(neighbour_cannot_confirm_a_leave, .stores = IN_MEMORY, .seed = 1)
{
    struct gossip_result result;
    uint64_t ticket;

    open_api(story, 2, 1);
    assert_int_equal(gossip_leave(gossip, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(gossip_result_pop(gossip, &result), 1);
    assert_int_not_equal(ask_late("GET /v1/wait?for=left", nullptr), 200);
    settle(world);
    assert_int_equal(ask_late("GET /v1/wait?for=left", nullptr), 200);
    peer_of(world, 1)->holdings.is_reported = true;
    assert_int_not_equal(ask_late("GET /v1/wait?for=left", nullptr), 200);
    assert_int_equal(ask_late("GET /v1/wait?for=received&dot=n1:1", nullptr), 200);
    assert_int_not_equal(ask_late("GET /v1/wait?for=received&dot=n1:1&direct", nullptr), 200);
    assert_int_not_equal(ask_late("GET /v1/wait?for=received&dot=n1:1&by=2", nullptr), 200);
    close_api(story);
}

static bool get_join(const struct join_list *, const struct gossip *, size_t index,
                     struct shown_join *ret_join)
{
    *ret_join = (struct shown_join){.text = "somewhere"};
    return index == 0;
}

STORY(node_that_has_met_nobody_is_not_the_last, .stores = IN_MEMORY, .seed = 1)
{
    static const struct join_list joins = {get_join};
    struct gossip_result result;
    uint64_t ticket;

    open_api(story, 1, 0);
    assert_int_equal(ask_late("GET /v1/wait?for=caught-up", nullptr), 200);
    api->options.joins = &joins;
    assert_int_not_equal(ask_late("GET /v1/wait?for=caught-up", nullptr), 200);
    assert_int_equal(gossip_leave(gossip, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(gossip_result_pop(gossip, &result), 1);
    assert_int_not_equal(ask_late("GET /v1/wait?for=left", nullptr), 200);
    api->options.joins = nullptr;
    assert_int_equal(ask_late("GET /v1/wait?for=left", nullptr), 200);
    close_api(story);
}

static bool is_met_at_timeout(const struct api_response *response)
{
    struct api_response late;

    assert_true(api_wait_look(api, response->wait, true, &late));
    return status_of(late) == 200;
}

static bool looks_caught_up(void)
{
    struct api_response response = ask_as(API_OPERATOR, "GET /v1/wait?for=caught-up&timeout_ms=0");
    bool is = response.wait ? is_met_at_timeout(&response) : response.status == 200;

    api_response_clear(&response);
    return is;
}

/* The event comes as a light push just after the first exchanges, and wakes nobody. */
STORY(far_nodes_are_soon_in_step_for_a_wait, .stores = IN_MEMORY, .seed = 1)
{
    struct api_response wait;
    unsigned seconds = 0;

    open_api(story, 5, 1);
    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 40});
    resume_all(world);
    world_run(world, 30 * STORY_MINUTE_MS);
    wait = ask_as(API_OPERATOR, "GET /v1/wait?for=in-step");
    pause_all(world);
    resume_all(world);
    world_run(world, 500);
    assert_true(world_publish(world, 1, "x", 1));
    world_run(world, 500);
    for (; !is_met(&wait); seconds++) {
        assert_in_range(seconds, 0, 4);
        pause_all(world);
        resume_all(world);
        world_run(world, STORY_SECOND_MS);
    }
    assert_true(seconds > 0);
    api_response_clear(&wait);
    close_api(story);
}

STORY(waiting_ends_only_with_fresh_word, .stores = IN_MEMORY, .seed = 1)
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
    /* After a start, a silent member has three periods to answer, within the timeout. */
    gossip->node->lasting.start.ms = gossip->node->now_ms - 2999;
    assert_false(is_met(&waits[0]));
    assert_true(is_met_at_timeout(&waits[0]));
    assert_false(looks_caught_up());
    gossip->node->lasting.start.ms--;
    assert_true(looks_caught_up());
    for (size_t i = 0; i < COUNT_OF(lines); i++)
        api_response_clear(&waits[i]);
    close_api(story);
}

int main(void)
{
    return STORIES_RUN();
}
