/* Helpers for the tests that ask the API of a paused virtual node, on that node's clock. */
#ifndef TESTS_API_BY_HAND_H
#define TESTS_API_BY_HAND_H

#include "cmd/server/api/tokens.h"
#include "tests/support/by_hand.h"

#include "cmd/server/api/routes.h"
#include "cmd/server/api/state.h"
#include "gossip/base/hex.h"

constexpr int ARGUMENTS_MAX = 8;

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
    return gossip == nullptr ? __real_gossip_system_time() : gossip->options.time;
}

/* The first node gets an API, and so many values. */
static inline void open_api(struct story *story, unsigned nodes, unsigned values)
{
    gossip = nullptr;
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

static inline void close_api(struct story *story)
{
    api_destroy(api);
    gossip = nullptr;
    story_end(story);
}

/* line is "METHOD PATH?NAME=VALUE&NAME". A ~ in a value stands for a zero byte. */
static inline struct api_response ask_with(const char *line, struct api_request request)
{
    struct api_argument arguments[ARGUMENTS_MAX];
    struct api_response response;
    char text[512];
    char *rest = text;

    snprintf(text, sizeof(text), "%s", line);
    request.method = strsep(&rest, " ");
    request.path = strsep(&rest, "?");
    request.arguments = arguments;
    request.size = request.body == nullptr ? 0 : strlen(request.body);
    while (rest != nullptr) {
        char *value = strsep(&rest, "&");
        const char *name = strsep(&value, "=");

        arguments[request.argument_count++] =
            (struct api_argument){name, value, value == nullptr ? 0 : strlen(value)};
        if (value != nullptr)
            value[strcspn(value, "~")] = '\0';
    }
    api_handle(api, &request, &response);
    return response;
}

static inline struct api_response ask_as(enum api_asker asker, const char *line)
{
    static const struct permit reading = {.reads_all = true};

    return ask_with(line, (struct api_request){.asker = asker,
                                               .permit = asker == API_BEARER ? &reading : nullptr});
}

/* Clears the response. 0: it is pending. */
static inline int status_of(struct api_response response)
{
    int status = response.status;

    snprintf(answered, sizeof(answered), "%s", response.body.size > 0 ? response.body.data : "");
    snprintf(noticed, sizeof(noticed), "%s", response.notice.size > 0 ? response.notice.data : "");
    api_response_clear(&response);
    return status;
}

static inline int ask(const char *line)
{
    return status_of(ask_as(API_OPERATOR, line));
}

/* The same for a request that may wait, when its time is over. */
static inline int ask_late(const char *line, const char *body)
{
    struct api_response response = ask_with(line, (struct api_request){.body = body});
    struct api_response late;

    if (response.wait == nullptr)
        return status_of(response);
    assert_true(api_wait_look(api, response.wait, true, &late));
    api_response_clear(&response);
    return status_of(late);
}

static inline bool is_met(const struct api_response *response)
{
    struct api_response late;

    return response->wait == nullptr ||
           (api_wait_look(api, response->wait, false, &late) && status_of(late) == 200);
}

static inline void require_answer(const char *part)
{
    if (strstr(answered, part) == nullptr)
        fail_msg("\"%s\" is not in %s", part, answered);
}

#endif
