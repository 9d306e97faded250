/* Requests with one short answer: clock, relation, peers, members, status, problems, start and
 * stop. */
#include "cmd/server/api/state.h"

#include <stdlib.h>

#include "cmd/answers/json.h"
#include "cmd/answers/names.h"
#include "cmd/answers/plain.h"
#include "cmd/answers/plain_retention.h"
#include "cmd/server/api/problems.h"
#include "gossip/reader.h"

void api_handle_clock(struct api *api, const struct subject *subject,
                      const struct api_request *request, struct api_response *response)
{
    char *token = NULL;
    int error =
        api_is_set(request, "token") ? gossip_token(api->options.gossip, &token) : GOSSIP_OK;

    if (error < 0) {
        api_answer_failure(response, error);
        return;
    }
    if (request->plain && token) {
        text_add(&response->body, token);
        text_add(&response->body, "\n");
    } else if (request->plain) {
        plain_clock(subject->names, gossip_clock(api->options.gossip), &response->body);
        text_add(&response->body, "\n");
    } else {
        json_clock(subject, token, &response->body);
    }
    free(token);
    api_answer(response, request->plain);
}

/* Answers which of the two events this node does not have. */
static void answer_either_absent(const struct subject *subject,
                                 const struct shown_relation *relation,
                                 struct api_response *response)
{
    const struct gossip_vclock *clock = gossip_clock(subject->gossip);
    struct gossip_dot dot = gossip_vclock_covers_dot(clock, relation->a.author, relation->a.seq)
                                ? relation->b
                                : relation->a;

    api_answer_absent(subject, dot, response);
}

void api_handle_relation(struct api *api, const struct subject *subject,
                         const struct api_request *request, struct api_response *response)
{
    struct gossip *gossip = api->options.gossip;
    struct shown_relation relation = {0};
    struct gossip_event event;
    int error;

    if (!api_read_dot(subject, api_argument(request, "a"), &relation.a, response) ||
        !api_read_dot(subject, api_argument(request, "b"), &relation.b, response))
        return;
    error = gossip_relation(gossip, relation.a, relation.b, &relation.relation);
    if (error == GOSSIP_ERR_NOT_FOUND) {
        answer_either_absent(subject, &relation, response);
        return;
    }
    if (error == GOSSIP_OK && request->plain &&
        (relation.relation == GOSSIP_BEFORE || relation.relation == GOSSIP_AFTER)) {
        bool before = relation.relation == GOSSIP_BEFORE;

        error = gossip_event_get(gossip, before ? relation.b : relation.a, &event);
        if (error == GOSSIP_OK)
            relation.seen =
                gossip_vclock_get(event.clock, before ? relation.a.author : relation.b.author);
        if (error == GOSSIP_ERR_PRUNED) {
            relation.seen = before ? relation.a.seq : relation.b.seq;
            error = GOSSIP_OK;
        }
    }
    if (error < 0) {
        api_answer_failure(response, error);
        return;
    }
    if (request->plain)
        plain_relation(subject, &relation, &response->body);
    else
        json_relation(subject, &relation, &response->body);
    api_answer(response, request->plain);
}

/* Completes an answer in which each line has its newline already. */
static void answer_lines(struct api_response *response, bool plain)
{
    api_answer(response, true);
    if (!plain && response->status == 200)
        response->type = "application/x-ndjson";
}

void api_handle_peers(struct api *api, const struct subject *subject,
                      const struct api_request *request, struct api_response *response)
{
    struct gossip_peer peer;
    int error = request->plain ? plain_peers(subject, &response->body) : GOSSIP_OK;

    for (size_t i = 0;
         !request->plain && error >= 0 && gossip_peer(api->options.gossip, i, &peer) == GOSSIP_OK;
         i++) {
        error = json_peer(subject, i, &peer, &response->body);
        text_add(&response->body, "\n");
    }
    if (error < 0)
        api_answer_failure(response, error);
    else
        answer_lines(response, request->plain);
}

void api_handle_members(struct api *api, const struct subject *subject,
                        const struct api_request *request, struct api_response *response)
{
    struct gossip_member member;

    (void)api;
    if (request->plain)
        plain_members(subject, &response->body);
    for (size_t i = 0; !request->plain && view_member(subject, i, &member); i++) {
        json_member(subject, &member, &response->body);
        text_add(&response->body, "\n");
    }
    answer_lines(response, request->plain);
}

void api_handle_status(struct api *api, const struct subject *subject,
                       const struct api_request *request, struct api_response *response)
{
    struct subject counted = *subject;

    counted.keys = census_go_on(&api->census, subject->gossip);
    if (request->plain)
        plain_status(&counted, &response->body);
    else
        json_status(&counted, &response->body);
    api_answer(response, request->plain);
}

void api_handle_problems(struct api *api, const struct subject *subject,
                         const struct api_request *request, struct api_response *response)
{
    (void)api;
    if (request->plain)
        problems_plain(subject, &response->body);
    else
        problems_json(subject, &response->body);
    api_answer(response, request->plain);
}

/* Tells why the node does not write events yet. `gossip publish` shows it while it waits. */
void api_handle_start(struct api *api, const struct subject *subject,
                      const struct api_request *request, struct api_response *response)
{
    struct gossip_start start;

    (void)subject;
    gossip_start_state(api->options.gossip, &start);
    if (request->plain) {
        plain_start(&start, &response->body);
        text_add(&response->body, "\n");
    } else {
        json_start(&start, &response->body);
    }
    api_answer(response, request->plain);
}

void api_handle_stop(struct api *api, const struct subject *subject,
                     const struct api_request *request, struct api_response *response)
{
    (void)subject;
    if (request->plain)
        text_add(&response->body, "stopping\n");
    else
        json_yes("stopping", &response->body);
    api_answer(response, request->plain);
    api->stop_asked = true;
}
