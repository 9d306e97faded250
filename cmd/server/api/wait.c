#include "cmd/server/api/wait.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/json_writer.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/api/state.h"
#include "cmd/server/node/health/health.h"
#include "cmd/server/node/health/members.h"
#include "gossip/base/splitmix.h"
#include "gossip/library/admin/health.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/read.h"
#include "gossip/library/reads/lacking.h"
#include "gossip/library/reads/reader_steps.h"

constexpr int DEFAULT_MS = 60000;
/* An error names at most so many missing nodes or authors. */
constexpr int NAMED_MAX = 3;
constexpr int STARTING_PERIODS = 3;

/* For names of events, in wait->body, of which some author was not known yet. They are read again
 * only when the node knows more authors. */
struct api_named {
    size_t authors;
    bool is_read;
    struct token token;
    struct text explanation;
};

/* A wait that has succeeded with the members that answer gives the others a moment to answer too.
 */
struct api_call {
    uint64_t members; /* Of struct steps, at that success; 0: there was none. */
    uint64_t until_ms;
};

void api_wait_close(struct api_wait *wait)
{
    if (!wait)
        return;
    if (wait->condition && wait->condition->end)
        wait->condition->end(wait->api);
    watchers_leave(wait->group);
    if (wait->named) {
        token_clear(&wait->named->token);
        text_clear(&wait->named->explanation);
        free(wait->named);
    }
    free(wait->call);
    token_clear(&wait->token);
    text_clear(&wait->body);
    text_clear(&wait->notice);
    free(wait);
}

/* ---- In step, and caught up. ---- */

static const struct api_condition caught_up;

static bool is_done(const struct subject *subject, const struct api_wait *wait, size_t index,
                    const struct gossip_peer *peer)
{
    if (wait->condition == &caught_up)
        return gossip_has_caught_up(subject->gossip, index, wait->mark);
    return gossip_has_answered(subject->gossip, index, wait->mark) && peer->still_in_step;
}

struct steps {
    size_t alive;
    size_t done;
    uint64_t members; /* A fingerprint of those that are alive. */
};

static struct steps count_steps(const struct subject *subject, const struct api_wait *wait)
{
    struct steps steps = {};
    struct gossip_peer peer;

    for (size_t i = 0; host_peer(subject->gossip, i, &peer) == GOSSIP_OK; i++) {
        if (peer.state != GOSSIP_PEER_ALIVE ||
            member_status(subject->gossip, i).reach != REACH_ALIVE)
            continue;
        steps.alive++;
        steps.members += splitmix_next(&(struct splitmix){i});
        steps.done += is_done(subject, wait, i, &peer);
    }
    return steps;
}

static void explain_step(const struct subject *subject, const struct api_wait *wait,
                         struct text *ret_text)
{
    struct steps steps = count_steps(subject, wait);
    size_t alive = steps.alive;
    size_t missing = steps.alive - steps.done;
    struct gossip_peer peer;
    size_t named = 0;

    if (alive == 0) {
        text_print(ret_text, "not %s: no other node answers",
                   wait->condition == &caught_up ? "caught up" : "in step");
        if (host_has_never_had_values(subject->gossip))
            text_add(ret_text, ", and this one has never had its cluster's values");
        for (size_t i = 0; host_peer(subject->gossip, i, &peer) == GOSSIP_OK; i++) {
            if (member_status(subject->gossip, i).has_stopped) {
                text_print(ret_text, ", and %s has stopped", peer.name);
                break;
            }
        }
        return;
    }
    if (missing == 0) {
        text_print(ret_text, "not caught up: this node %s",
                   health_of_self(subject).lacks_values
                       ? "still lacks its values"
                       : "has just started, and some members have not answered yet");
        return;
    }
    if (wait->condition == &caught_up)
        text_add(ret_text, "not caught up: this node is not known to have all events of");
    else
        text_print(
            ret_text,
            "not in step: of %zu node%s that answer%s, %zu %s not known to hold the same:", alive,
            alive == 1 ? "" : "s", alive == 1 ? "s" : "", missing, missing == 1 ? "is" : "are");
    for (size_t i = 0; named < NAMED_MAX && host_peer(subject->gossip, i, &peer) == GOSSIP_OK;
         i++) {
        if (member_status(subject->gossip, i).reach != REACH_ALIVE ||
            is_done(subject, wait, i, &peer))
            continue;
        text_print(ret_text, "%s %s", named > 0 ? "," : "", peer.name ? peer.name : "?");
        named++;
    }
    if (named < missing)
        text_add(ret_text, " ...");
}

static bool is_in_step(const struct subject *subject, const struct api_wait *wait)
{
    struct steps steps = count_steps(subject, wait);

    if (steps.done < steps.alive && wait->condition != &caught_up)
        host_note_wait(subject->gossip);
    return steps.alive > 0 && steps.done == steps.alive;
}

static bool is_left_out(const struct subject *subject, size_t index)
{
    return !member_status(subject->gossip, index).is_former && members_is_unheard(subject, index);
}

static void answer_step(const struct subject *subject, const struct api_wait *wait,
                        struct api_response *response)
{
    size_t alive = count_steps(subject, wait).alive;
    struct text *body = &response->body;
    bool leaves_out = members_any(subject, is_left_out);

    if (wait->plain) {
        text_print(body, "%s with %zu node%s\n",
                   wait->condition == &caught_up ? "caught up" : "in step", alive,
                   alive == 1 ? "" : "s");
        if (leaves_out) {
            text_add(&response->notice, "this leaves out members that do not answer this node: ");
            members_add_names(subject, is_left_out, nullptr, &response->notice);
        }
    } else {
        json_open(body, nullptr);
        json_put_number(body, wait->condition == &caught_up ? "caught_up" : "in_step", alive);
        if (leaves_out)
            json_put_members(body, "without", subject, is_left_out, nullptr);
        json_close(body);
    }
    api_answer(response, wait->plain);
}

static const struct api_condition step_reached = {
    .is_met = is_in_step, .answer = answer_step, .explain = explain_step};

static bool are_all_in_step(const struct subject *subject, const struct api_wait *wait)
{
    return is_in_step(subject, wait) && !members_any(subject, is_left_out);
}

static void explain_all(const struct subject *subject, const struct api_wait *wait,
                        struct text *ret_text)
{
    if (is_in_step(subject, wait))
        text_add(ret_text, "not in step with all");
    else
        explain_step(subject, wait, ret_text);
    if (!members_any(subject, is_left_out))
        return;
    text_add(ret_text, "; members that do not answer this node: ");
    members_add_names(subject, is_left_out, nullptr, ret_text);
}

static const struct api_condition all_in_step = {
    .is_met = are_all_in_step, .answer = answer_step, .explain = explain_all};

/* Whether this node has what the members that answer have. The only member has all. */
static bool has_all(const struct subject *subject, const struct api_wait *wait)
{
    struct gossip_health health;

    for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++)
        if (health_of(subject, i, &health))
            return is_in_step(subject, wait) && !health_of_self(subject).lacks_values;
    return !subject_seeks_cluster(subject) && !health_of_self(subject).lacks_values;
}

/* A node that has just started gives its members a moment to answer. */
static bool is_caught_up(const struct subject *subject, const struct api_wait *wait)
{
    struct gossip_health health;

    if (host_running_ms(subject->gossip) < STARTING_PERIODS * host_period_ms(subject->gossip))
        for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++)
            if (health_of(subject, i, &health) && health.progress == GOSSIP_PROGRESS_UNHEARD)
                return false;
    return has_all(subject, wait);
}

static const struct api_condition caught_up = {
    .is_met = is_caught_up,
    .answer = answer_step,
    .explain = explain_step,
    .hint = "`gossip status` says whether it advances; wait again, or with a longer --timeout"};

/* ---- The clock. ---- */

static void explain_clock(const struct subject *subject, const struct api_wait *wait,
                          struct text *ret_text)
{
    const struct token *token = wait->named ? &wait->named->token : &wait->token;
    struct gossip_author author;
    size_t known = 0;
    size_t named = 0;

    text_add(ret_text, "the clock does not cover the token:");
    for (uint32_t i = 0; subject_author(subject, i, &author); i++) {
        const struct token_entry *entry = token_find(token, author.id);

        known += entry != nullptr;
        if (!entry || author_covers(&author, entry->seq) || named++ >= NAMED_MAX)
            continue;
        text_print(ret_text, "%s it has %" PRIu64 " events of %s and needs %" PRIu64,
                   named > 1 ? "," : "", author.have, author.name, entry->seq);
    }
    if (named == 0 && known == token->count)
        text_add(ret_text, " that builds on another branch of a fork");
    if (named > NAMED_MAX)
        text_print(ret_text, ", and %zu more", named - NAMED_MAX);
    if (known < token->count)
        text_print(ret_text, "%s it knows nothing of %zu author%s", named > 0 ? "," : "",
                   token->count - known, token->count - known == 1 ? "" : "s");
}

static bool has_clock(const struct subject *subject, const struct api_wait *wait)
{
    return token_is_covered(subject->gossip, &wait->token) != 0;
}

static void answer_clock(const struct subject *subject, const struct api_wait *wait,
                         struct api_response *response)
{
    int result = token_is_covered(subject->gossip, &wait->token);

    if (result == GOSSIP_ERR_NOT_FOUND)
        api_answer_error(response, 409, EXIT_NO,
                         "the token builds on an event that no longer counts",
                         "take a new one with `gossip clock --token`");
    else if (result < 0)
        api_answer_failure(response, result);
    else
        api_answer_clock(subject, nullptr, wait->plain, response);
}

static const struct api_condition clock_reached = {
    .is_met = has_clock, .answer = answer_clock, .explain = explain_clock};

static bool has_named(const struct subject *subject, const struct api_wait *wait)
{
    struct api_named *named = wait->named;

    if (!named->is_read && named->authors != gossip_author_count(subject->gossip)) {
        named->authors = gossip_author_count(subject->gossip);
        text_clear(&named->explanation);
        named->is_read = api_read_events(subject->gossip, wait->body.data, &named->token,
                                         &named->explanation) >= 0;
    }
    return named->is_read && token_is_covered(subject->gossip, &named->token) != 0;
}

static void explain_named(const struct subject *subject, const struct api_wait *wait,
                          struct text *ret_text)
{
    if (wait->named->is_read)
        explain_clock(subject, wait, ret_text);
    else
        text_add(ret_text, wait->named->explanation.size > 0 ? wait->named->explanation.data
                                                             : "an author is not known");
}

static const struct api_condition named_reached = {
    .is_met = has_named, .answer = answer_clock, .explain = explain_named};

/* ---- Requests. ---- */

static void answer_late(const struct subject *subject, const struct api_wait *wait,
                        struct api_response *response)
{
    const char *hint = wait->condition->hint;
    struct text explanation = {};

    wait->condition->explain(subject, wait, &explanation);
    api_answer_explained(
        response, 504, EXIT_TIMED_OUT, &explanation,
        hint ? hint
             : "`gossip peers` shows which nodes answer; wait again, or with a longer --timeout");
}

/* A success stands while the same members answer, even if nodes have written since. So a member
 * that is off cannot turn it into a time-out. */
static bool is_over(const struct subject *subject, const struct api_wait *wait, bool is_late)
{
    struct api_call *call = wait->call;
    uint64_t members = call ? count_steps(subject, wait).members : 0;

    if (is_late && call && wait->condition == &caught_up && has_all(subject, wait))
        return true;
    if (members == 0 || members != call->members) {
        if (!wait->condition->is_met(subject, wait))
            return false;
        if (members == 0 || !members_any(subject, is_left_out))
            return true;
        *call = (struct api_call){members, host_call_unheard(subject->gossip)};
    }
    return is_late || !host_awaits(subject->gossip, call->until_ms);
}

bool api_wait_look(struct api *api, const struct api_wait *wait, bool is_late,
                   struct api_response *ret_response)
{
    struct api_response response = {};
    struct subject subject = api_subject(api);
    int error = api_failure(api);
    bool done = error == GOSSIP_OK && is_over(&subject, wait, is_late);

    if (!done && !is_late && api->failed == GOSSIP_OK)
        return false;
    if (error == GOSSIP_OK)
        subject.names = api_names(api, false, wait->folding);
    if (!subject.names)
        api_answer_failure(&response, error < 0 ? error : GOSSIP_ERR_NOMEM);
    else if (done || !wait->condition->explain)
        wait->condition->answer(&subject, wait, &response);
    else
        answer_late(&subject, wait, &response);
    *ret_response = response;
    return true;
}

void api_wait_give_up(struct api_response *ret_response)
{
    *ret_response = (struct api_response){};
    api_answer_error(ret_response, 503, EXIT_NO_NODE, "the node ends",
                     "start it again and wait then");
}

/* Returns false if it has answered with an error. */
static bool ask_members(const struct subject *subject, const struct api_request *request,
                        struct api_wait *wait, struct api_response *response)
{
    /* A request that only looks cannot wait for an exchange. */
    if (api_number(request, "timeout_ms", DEFAULT_MS) == 0) {
        wait->mark = wait->condition == &caught_up;
        return true;
    }
    wait->call = calloc(1, sizeof(*wait->call));
    if (!wait->call) {
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        return false;
    }
    wait->mark = gossip_catch_up(subject->gossip);
    if (wait->condition == &all_in_step)
        host_call_unheard(subject->gossip);
    return true;
}

/* Reads what to wait for. Returns false if it has answered with an error. */
static bool read_condition(const struct subject *subject, const struct api_request *request,
                           struct api_wait *wait, struct api_response *response)
{
    const char *step = api_argument(request, "for");
    struct text clock = {};
    struct text explanation = {};
    int error;

    if (api_is_set(request, "all") && (!step || strcmp(step, "in-step") != 0))
        return api_refuse(response, "all goes with for=in-step", "leave it out");
    if ((step && request->size > 0) ||
        ((!step || strcmp(step, "received") != 0) &&
         (api_argument(request, "dot") || api_argument(request, "by") ||
          api_is_set(request, "direct"))))
        return api_refuse(response, "the request says more than this wait takes",
                          "dot, by and direct go with for=received, and a body goes without for");
    if (step && !api_argument(request, "clock")) {
        if (strcmp(step, "received") == 0)
            return api_await_received(subject, request, wait, response);
        if (strcmp(step, "left") == 0)
            return api_await_left(subject, wait, response);
        if (strcmp(step, "revocations") == 0) {
            api_await_revocations(subject, wait);
            return true;
        }
        wait->condition = strcmp(step, "caught-up") == 0 ? &caught_up
                          : api_is_set(request, "all")   ? &all_in_step
                                                         : &step_reached;
        if (wait->condition == &caught_up || strcmp(step, "in-step") == 0)
            return ask_members(subject, request, wait, response);
    }
    if (!step && !api_read_token(request, "clock", &clock, response)) {
        text_clear(&clock);
        return false;
    }
    if (step || (clock.size == 0 && !api_argument(request, "clock")))
        return api_refuse(
            response, "the request does not say what to wait for",
            "ask as /v1/wait?for=caught-up, /v1/wait?for=in-step, /v1/wait?for=revocations, "
            "/v1/wait?for=received&dot=DOT or /v1/wait?clock=TOKEN");
    wait->condition = &clock_reached;
    wait->body = clock;
    if (clock.size > 0 && api_names_events(&wait->body))
        error = api_read_events(subject->gossip, clock.data, &wait->token, &explanation);
    else
        error = token_read(gossip_identity_cluster(subject->identity),
                           clock.size > 0 ? clock.data : "", &wait->token, &explanation);
    if (error == GOSSIP_ERR_NOT_FOUND) {
        wait->condition = &named_reached;
        wait->named = calloc(1, sizeof(*wait->named));
        error = wait->named ? GOSSIP_OK : GOSSIP_ERR_NOMEM;
    }
    if (error == GOSSIP_ERR_NOMEM || explanation.failed)
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
    else if (error < 0)
        api_refuse(response, explanation.data,
                   "a token is copied whole, from `gossip clock --token`");
    text_clear(&explanation);
    return error == GOSSIP_OK;
}

struct api_wait *api_wait_open(struct api *api, const struct api_request *request,
                               const struct api_condition *condition)
{
    struct api_wait *wait = calloc(1, sizeof(*wait));

    if (!wait)
        return nullptr;
    wait->condition = condition;
    wait->api = api;
    wait->plain = request->plain;
    wait->folding = api_folding(request);
    wait->group = watchers_enter(api, request, WATCHER_WAIT);
    return wait;
}

void api_wait_begin(struct api_wait *wait, const struct subject *subject, uint32_t timeout_ms,
                    struct api_response *response)
{
    if (is_over(subject, wait, wait->api->ends)) {
        wait->condition->answer(subject, wait, response);
        api_wait_close(wait);
    } else if (wait->api->ends) {
        api_wait_give_up(response);
        api_wait_close(wait);
    } else {
        response->pending = true;
        response->wait = wait;
        response->timeout_ms = timeout_ms;
    }
}

void api_handle_wait(struct api *api, const struct subject *subject,
                     const struct api_request *request, struct api_response *response)
{
    /* Once the node has left, `gossip leave` must come to its end. */
    bool has_room = (request->is_verb && host_departure(subject->gossip).seq > 0) ||
                    api_has_room(api, request, WATCHER_WAIT, response);
    struct api_wait *wait = has_room ? api_wait_open(api, request, nullptr) : nullptr;
    uint32_t timeout_ms = (uint32_t)api_number(request, "timeout_ms", DEFAULT_MS);

    if (has_room && !wait)
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
    else if (wait && read_condition(subject, request, wait, response))
        api_wait_begin(wait, subject, timeout_ms, response);
    else
        api_wait_close(wait);
}
