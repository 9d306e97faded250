/* GET /v1/sum, and what POST /v1/add has of its own. */
#include "cmd/server/api/state.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/base/json_writer.h"
#include "cmd/server/api/tokens.h"
#include "gossip/values/counter.h"

#define LOOK_AT_TOTALS "`gossip keys --values KEY/` shows the totals"

/* Returns false if it has answered with an error. */
static bool read_counter(const struct api_request *request, const char **ret_key,
                         char ret_prefix[GOSSIP_VALUE_KEY_MAX + 1], struct api_response *response)
{
    if (!api_read_key(request, ret_key, response))
        return false;
    if (counter_prefix(*ret_key, ret_prefix))
        return true;
    return api_refuse(response, "the key of a counter has at most 223 bytes",
                      "choose a shorter one");
}

bool api_read_addition(const struct api_request *request, struct gossip_publication *publication,
                       char ret_prefix[GOSSIP_VALUE_KEY_MAX + 1], struct api_response *response)
{
    const char *amount = api_argument(request, "amount");

    amount +=
        (*amount == '+' || *amount == ' ') && amount[1] != '-'; /* In a query, + is a blank. */
    publication->adds = true;
    publication->data = nullptr;
    if (!read_counter(request, &publication->key, ret_prefix, response))
        return false;
    publication->key = ret_prefix; /* A token's prefixes are held against this. */
    if (counter_read_total((const uint8_t *)amount, strlen(amount), &publication->amount))
        return true;
    return api_refuse(response, "the amount is no whole number of 64 bits; nothing was added",
                      "write digits, with - to subtract; count money in cents");
}

struct api_fault api_addition_fault(const struct api *api, int error)
{
    switch (error) {
    case GOSSIP_ERR_LIMIT:
        return (struct api_fault){409, EXIT_NO,
                                  "this node's total would not fit into 64 bits; nothing was added",
                                  "go on with a new counter"};
    case GOSSIP_ERR_STALE:
        return (struct api_fault){409, EXIT_CONFLICT,
                                  "this node's total has several values; nothing was added",
                                  LOOK_AT_TOTALS "; put the right one in their place"};
    case GOSSIP_ERR_INVALID:
        return (struct api_fault){409, EXIT_NO,
                                  "this node's total is no whole number; nothing was added",
                                  LOOK_AT_TOTALS "; undo the put that has overwritten it"};
    default:
        return api_publish_fault(api, error);
    }
}

static void refuse_sum(int error, const char *key, struct api_response *response)
{
    struct text message = {};

    text_add_quoted(&message, key);
    text_add(&message, error == GOSSIP_ERR_STALE
                           ? " has several values, so the sum is not known"
                           : " is no total of an author, so this is no counter");
    api_answer_explained(
        response, 409, error == GOSSIP_ERR_STALE ? EXIT_CONFLICT : EXIT_NO, &message,
        error == GOSSIP_ERR_STALE ? "look at them with `gossip get`, and put the right total"
                                  : "delete that key, or count under another name");
}

void api_handle_sum(struct api *api, const struct subject *subject,
                    const struct api_request *request, struct api_response *response)
{
    struct gossip_query query = {.size = sizeof(query), .partial = true};
    char prefix[GOSSIP_VALUE_KEY_MAX + 1];
    char at_fault[GOSSIP_VALUE_KEY_MAX + 1];
    int64_t sum;
    int error;

    if (!read_counter(request, &query.key, prefix, response))
        return;
    if (!permit_shows(request->permit, prefix)) {
        api_answer_error(response, 403, EXIT_PERMISSION, PERMIT_UNSHOWN,
                         request->permit->prefix_text);
        return;
    }
    if (!api_has_index(api, response))
        return;
    error = gossip_sum(subject->gossip, &query, &sum, at_fault);
    if (error == GOSSIP_ERR_STALE || error == GOSSIP_ERR_FOREIGN) {
        refuse_sum(error, at_fault, response);
    } else if (error == GOSSIP_ERR_LIMIT) {
        api_answer_error(response, 409, EXIT_NO, "the sum does not fit into 64 bits",
                         LOOK_AT_TOTALS);
    } else if (error < 0) {
        api_answer_failure(response, error);
    } else if (request->plain) {
        text_print(&response->body, "%" PRId64 "\n", sum);
    } else {
        json_open(&response->body, nullptr);
        json_put_string(&response->body, "key", query.key);
        json_put_signed(&response->body, "sum", sum);
        json_close(&response->body);
    }
    if (error < 0)
        response->error = error;
    else
        api_answer(response, request->plain);
}
