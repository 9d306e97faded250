/* Waits until other members have an event: any event, or the one by which this node leaves. */
#include "cmd/server/api/wait.h"

#include <inttypes.h>

#include "cmd/server/answers/json.h"
#include "cmd/server/api/state.h"
#include "cmd/server/node/health/advice.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/node_status.h"

constexpr int NAMED_MAX = 3;

/* The members among the receipts of which only a neighbour has told. */
static uint64_t count_indirect(const struct subject *subject, const struct api_wait *wait)
{
    int count = host_count_receipts(subject->gossip, wait->dot, false);

    return count < 0 ? 0
                     : (uint64_t)(count - host_count_receipts(subject->gossip, wait->dot, true));
}

/* An event that has not arrived here, or no longer counts, has no receipts. */
static uint64_t count_receipts(const struct subject *subject, const struct api_wait *wait)
{
    int count = host_await_receipts(subject->gossip, wait->dot, wait->is_direct);

    return count < 0 ? 0 : (uint64_t)count;
}

static void add_receipts(const struct subject *subject, const struct api_wait *wait,
                         struct text *text)
{
    uint64_t count = count_receipts(subject, wait);

    text_print(text, "%s:%" PRIu64 " was received by %" PRIu64 " other member%s",
               names_get(subject->names, wait->dot.author), wait->dot.seq, count,
               count == 1 ? "" : "s");
}

static bool is_received(const struct subject *subject, const struct api_wait *wait)
{
    return count_receipts(subject, wait) >= wait->by;
}

static void answer_received(const struct subject *subject, const struct api_wait *wait,
                            struct api_response *response)
{
    if (wait->plain) {
        add_receipts(subject, wait, &response->body);
        text_add(&response->body, "\n");
    } else {
        json_received(subject->names, wait->dot, count_receipts(subject, wait),
                      wait->is_direct ? 0 : count_indirect(subject, wait), &response->body);
    }
    api_answer(response, wait->plain);
}

static void explain_received(const struct subject *subject, const struct api_wait *wait,
                             struct text *ret_text)
{
    struct gossip_member member;
    size_t named = 0;
    bool is_unchecked = false;

    add_receipts(subject, wait, ret_text);
    text_print(ret_text, ", not %" PRIu64, wait->by);
    if (subject_count_others(subject) < wait->by)
        text_print(ret_text, " (this node knows of only %zu)", subject_count_others(subject));
    for (size_t i = 0; subject_member(subject, i, &member); i++) {
        if (member.is_self || member.state != GOSSIP_MEMBER_ACTIVE ||
            host_has_receipt(subject->gossip, i, wait->dot, wait->is_direct))
            continue;
        is_unchecked = is_unchecked || host_has_unchecked_receipt(subject->gossip, i, wait->dot);
        if (named++ < NAMED_MAX)
            text_print(ret_text, "%s %s", named == 1 ? ": no receipt from" : ",", member.name);
    }
    if (named > NAMED_MAX)
        text_print(ret_text, " and %zu more", named - NAMED_MAX);
    if (is_unchecked)
        text_add(ret_text, "; a member says that it has pruned the event, which this node cannot "
                           "check while it is behind, so ask at another node, or see "
                           "`gossip status` here");
    if (named > 0 && node_status(subject->gossip).outruns_budget)
        text_add(ret_text, "; this node has written more than the budget lets its peers take, so "
                           "the event may wait behind earlier ones (see --budget)");
}

bool api_await_received(const struct subject *subject, const struct api_request *request,
                        struct api_wait *wait, struct api_response *response)
{
    static const struct api_condition received = {
        .is_met = is_received, .answer = answer_received, .explain = explain_received};
    const char *dot = api_argument(request, "dot");

    if (!dot)
        return api_refuse(response, "the argument dot is missing",
                          "ask as /v1/wait?for=received&dot=n1:7&by=2");
    if (!api_read_dot(subject, dot, &wait->dot, response))
        return false;
    if (host_count_receipts(subject->gossip, wait->dot, false) < 0) {
        api_answer_absent(subject, wait->dot, response);
        return false;
    }
    wait->by = api_number(request, "by", 1);
    wait->is_direct = api_is_set(request, "direct");
    wait->condition = &received;
    host_ask_members(subject->gossip);
    if (!is_received(subject, wait))
        host_hurry_receipts(subject->gossip);
    return true;
}

void api_add_written(const struct api *api, const struct names *names,
                     const struct gossip_result *result, uint64_t received_by, size_t line,
                     bool plain, struct api_response *response)
{
    struct subject subject = api_subject(api);
    const struct api_wait wait = {.dot = result->dot, .by = received_by};
    struct json_written written = {.dot = result->dot,
                                   .repeated = result->repeated,
                                   .has_waited = received_by > 0,
                                   .received_by =
                                       received_by > 0 ? count_receipts(&subject, &wait) : 0,
                                   .line = line};
    struct text error = {};

    subject.names = names;
    if (result->error == GOSSIP_ERR_UNCONFIRMED) {
        text_add(&error, "the event is written, but ");
        explain_received(&subject, &wait, &error);
        written.error = error.failed ? gossip_strerror(result->error) : error.data;
        written.hint =
            "it still spreads, so do not write it again; `gossip wait received` waits on";
    }
    if (written.error && response->status == 200) {
        response->status = 504;
        response->exit_code = EXIT_TIMED_OUT;
        response->error = result->error;
    }
    if (plain && !written.error)
        names_add_dot(names, result->dot, &response->body);
    else
        json_written(names, &written, &response->body);
    text_add(&response->body, "\n");
    text_clear(&error);
}

/* The last member has nobody to tell. A node that has not met its cluster yet is not the last. */
static bool has_left(const struct subject *subject, const struct api_wait *wait)
{
    return is_received(subject, wait) ||
           (subject_count_others(subject) == 0 && !subject_seeks_cluster(subject));
}

static void answer_left(const struct subject *subject, const struct api_wait *wait,
                        struct api_response *response)
{
    struct gossip_member self;

    if (subject_member(subject, gossip_peer_count(subject->gossip), &self) && self.rights != 0)
        text_print(&response->notice,
                   "the key of this node keeps its rights; end them with `gossip remove %s` at "
                   "another member",
                   self.name);
    if (wait->plain)
        text_print(&response->body,
                   "%s has left the cluster%s: ", gossip_identity_name(subject->identity),
                   is_received(subject, wait) ? "" : ", as the last member that it knows");
    answer_received(subject, wait, response);
}

/* step is for advice_add(). */
static void refuse_leave(const struct subject *subject, int status, enum exit_code code,
                         const char *error, const char *step, struct api_response *response)
{
    struct text hint = {};

    advice_add(subject, step, SIZE_MAX, &hint);
    if (hint.failed)
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
    else
        api_answer_error(response, status, code, error, hint.data);
    text_clear(&hint);
}

bool api_await_left(const struct subject *subject, struct api_wait *wait,
                    struct api_response *response)
{
    static const struct api_condition left = {
        .is_met = has_left,
        .answer = answer_left,
        .explain = explain_received,
        .hint = "the node has left, but runs on to pass that event on: repeat `gossip leave` when "
                "another member is up"};

    wait->dot = host_departure(subject->gossip);
    if (!subject->transport) {
        refuse_leave(subject, 503, EXIT_NO_NODE,
                     wait->dot.seq == 0 ? "no node is running, and only a running one can leave"
                                        : "this node has left already, and is not running",
                     wait->dot.seq == 0
                         ? "start it with `gossip node{dir}` and its usual options, or, if it will "
                           "never run again, run "
                           "`gossip remove` at another node"
                         : "if `gossip members` at another node does not show that, start "
                           "this one and repeat the command",
                     response);
        return false;
    }
    if (wait->dot.seq == 0) {
        refuse_leave(subject, 409, EXIT_NO, "this node has not left",
                     "it was not told to, or was still starting then; run `gossip leave{dir}` now",
                     response);
        return false;
    }
    wait->by = 1;
    wait->is_direct = true;
    wait->condition = &left;
    host_ask_members(subject->gossip);
    return true;
}
