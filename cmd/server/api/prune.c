/* Pruning, in slices between the node's other work: on request, and by the rules of --keep. */
#include "cmd/server/api/state.h"

#include "cmd/answers/json.h"
#include "cmd/answers/members.h"
#include "cmd/answers/plain_retention.h"
#include "cmd/args/amount.h"
#include "cmd/base/full_disk.h"
#include "cmd/base/now.h"
#include "cmd/server/api/wait.h"

enum {
    PATIENCE_MS = 2000,
    LOOK_MS = 20,
    /* Between two slices. A request takes several turns of the loop: without a pause, it would wait
     * for a slice in each. */
    PAUSE_MS = 2,
    /* Values that one slice keeps: as many as writers have earned, between these. */
    BUSY_VALUES = 24,
    IDLE_VALUES = 512,
    BUSY_MS = 1000,
    DEBT_MAX = 8192,
};

/* Prunes one slice of the events before the delivery number end. Returns whether it got on. */
static bool prune_some(struct api *api, struct shown_pruning *pruning, uint64_t end)
{
    struct gossip_retention rules = pruning->rules;
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    uint64_t unread = api_first_unread(api);
    uint64_t arrived = gossip_last_delivery(api->options.gossip) - api->prune_seen;

    api->prune_seen += arrived;
    api->prune_debt += arrived < DEBT_MAX ? 2 * arrived : DEBT_MAX;
    if (api->prune_debt > DEBT_MAX)
        api->prune_debt = DEBT_MAX;
    if (arrived > 0)
        api->prune_busy_ms = now_ms() + BUSY_MS;
    rules.values_max = api->prune_debt > BUSY_VALUES ? api->prune_debt : BUSY_VALUES;
    if (api->prune_busy_ms <= now_ms() || rules.values_max > IDLE_VALUES)
        rules.values_max = IDLE_VALUES;
    rules.size = sizeof(rules);
    rules.prunes_unread = true; /* unread has them. */
    rules.keep_from = unread < end ? unread : end;
    pruning->error = gossip_prune(api->options.gossip, &rules, &pruned);
    if (pruning->error < 0)
        return false;
    api->prune_debt -= pruned.kept == GOSSIP_KEPT_FOR_NOW && pruned.events < api->prune_debt
                           ? pruned.events
                           : api->prune_debt;
    pruning->events += pruned.events;
    pruning->bytes += pruned.bytes;
    pruning->kept =
        pruned.kept == GOSSIP_KEPT_UNREAD && end <= unread ? GOSSIP_KEPT_RETAINED : pruned.kept;
    return pruned.events > 0 || pruned.kept == GOSSIP_KEPT_FOR_NOW;
}

/* While more is to be pruned, each event that arrives earns two that go without a pause. */
static uint64_t pause_ms(const struct api *api)
{
    return api->prune_debt > 0 ? 0 : PAUSE_MS;
}

static void serve_request(struct api *api, struct prune_request *request)
{
    const struct shown_pruning *pruning = &request->pruning;

    if (prune_some(api, &request->pruning, request->end))
        request->moved_ms = now_ms();
    request->is_running =
        pruning->error == GOSSIP_OK &&
        (pruning->kept == GOSSIP_KEPT_FOR_NOW ||
         (pruning->kept != GOSSIP_KEPT_NOTHING && pruning->kept != GOSSIP_KEPT_RETAINED &&
          now_ms() - request->moved_ms < request->patience_ms));
    api->prune_due_ms = now_ms() + (pruning->kept == GOSSIP_KEPT_FOR_NOW ? pause_ms(api) : LOOK_MS);
}

const struct shown_pruning *api_keeping(const struct api *api)
{
    return amount_has_rule(&api->keeping.rules) ? &api->keeping : NULL;
}

int api_prune_timeout_ms(const struct api *api)
{
    uint64_t now;

    if (!api->prune.is_running && !api_keeping(api))
        return -1;
    now = now_ms();
    return api->prune_due_ms > now ? (int)(api->prune_due_ms - now) : 0;
}

void api_prune(struct api *api)
{
    if (api_prune_timeout_ms(api) != 0)
        return;
    if (api->prune.is_running)
        serve_request(api, &api->prune);
    else if (!prune_some(api, &api->keeping, UINT64_MAX) ||
             api->keeping.kept != GOSSIP_KEPT_FOR_NOW)
        api->prune_due_ms = now_ms() + api->options.period_ms;
    else
        api->prune_due_ms = now_ms() + pause_ms(api);
}

static bool is_pruned(const struct subject *subject, const struct api_wait *wait)
{
    (void)subject;
    return !wait->api->prune.is_running;
}

static void answer_pruned(const struct subject *subject, const struct api_wait *wait,
                          struct api_response *response)
{
    const struct shown_pruning *pruning = &wait->api->prune.pruning;

    if (pruning->error == GOSSIP_ERR_FULL) {
        api_answer_error(response, 507, EXIT_NO,
                         FULL_DISK ", and the room that the node held back for pruning is used up",
                         "free a few megabytes, and prune again");
    } else if (pruning->error < 0) {
        api_answer_failure(response, pruning->error);
    } else {
        (wait->plain ? plain_pruned : json_pruned)(subject, pruning, &response->body);
        api_answer(response, wait->plain);
    }
}

static void explain_pruned(const struct subject *subject, const struct api_wait *wait,
                           struct text *ret_text)
{
    (void)subject;
    (void)wait;
    text_add(ret_text, "pruning has not finished within a day");
}

static void end_request(struct api *api)
{
    api->prune = (struct prune_request){0};
}

static const struct api_condition pruned = {.is_met = is_pruned,
                                            .answer = answer_pruned,
                                            .explain = explain_pruned,
                                            .hint = "prune again: it goes on from here",
                                            .end = end_request};

/* Returns false if it has answered with an error. */
static bool read_rules(const struct api_request *request, struct gossip_retention *rules,
                       struct api_response *response)
{
    rules->keep_ms = api_number(request, "keep_ms", 0);
    rules->keep_bytes = api_number(request, "keep_bytes", 0);
    rules->keep_events = api_number(request, "keep_events", 0);
    if (amount_has_rule(rules) != api_is_set(request, "all"))
        return true;
    api_answer_error(response, 400, EXIT_USAGE, "the request must say which events stay",
                     "give keep_ms, keep_bytes or keep_events; or only all=1, to keep none");
    return false;
}

void api_handle_prune(struct api *api, const struct subject *subject,
                      const struct api_request *request, struct api_response *response)
{
    struct prune_request asked = {.is_open = true,
                                  .is_running = true,
                                  .end = gossip_last_delivery(subject->gossip) + 1,
                                  .moved_ms = now_ms(),
                                  .patience_ms =
                                      (uint32_t)api_number(request, "timeout_ms", PATIENCE_MS)};
    struct api_wait *wait;

    if (!read_rules(request, &asked.pruning.rules, response))
        return;
    if (api->prune.is_open) {
        api_answer_error(response, 409, EXIT_NO, "another request is pruning already",
                         "wait until it has ended");
        return;
    }
    wait = api_wait_open(api, request, response);
    if (!wait)
        return;
    wait->condition = &pruned;
    api->prune = asked;
    api->prune_due_ms = 0;
    gossip_members_ask(subject->gossip);
    api_wait_begin(wait, subject, API_WAIT_LAST_MS, response);
}

void api_handle_take_floor(struct api *api, const struct subject *subject,
                           const struct api_request *request, struct api_response *response)
{
    uint8_t key[GOSSIP_KEY_SIZE];
    int error;

    (void)api;
    if (!api_read_member(subject, api_argument(request, "name"), key, response))
        return;
    error = gossip_take_floor(subject->gossip, key);
    if (error == GOSSIP_ERR_NOT_FOUND) {
        api_answer_error(response, 409, EXIT_NO,
                         "this node ignores no floor of that member; nothing was changed",
                         "`gossip status` shows a gap, if there is one");
        return;
    }
    if (error < 0) {
        api_answer_failure(response, error);
        return;
    }
    if (request->plain)
        text_print(&response->body,
                   "this node takes the floor of %s; `gossip status` shows the gap until it has\n",
                   members_name(subject, key));
    else
        json_named("taking", members_name(subject, key), key, &response->body);
    api_answer(response, request->plain);
}
