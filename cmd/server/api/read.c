/* Reads names, keys and numbers in requests, and answers if one is wrong. */
#include "cmd/server/api/state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/server/node/health/names.h"
#include "gossip/format/frame.h"

#define KNOWN_AUTHORS "`gossip clock` shows the authors that are known"

/* Answers why a name could not be read, if error says so. Returns whether it was read. */
static bool judge_name(int error, struct text *explanation, const char *hint,
                       struct api_response *response)
{
    if (error == GOSSIP_ERR_NOT_FOUND)
        api_answer_explained(response, 404, EXIT_NO, explanation, KNOWN_AUTHORS);
    else if (error < 0)
        api_answer_explained(response, 400, EXIT_USAGE, explanation, hint);
    return error >= 0;
}

bool api_read_node(const struct subject *subject, const char *text, size_t size,
                   uint32_t *ret_authors, size_t *ret_count, struct api_response *response)
{
    struct text explanation = {};
    int error = names_find_node(subject->names, text, size, ret_authors, ret_count, &explanation);

    return judge_name(error, &explanation, KNOWN_AUTHORS, response);
}

bool api_read_dot(const struct subject *subject, const char *text, struct gossip_dot *ret_dot,
                  struct api_response *response)
{
    struct text explanation = {};
    int error = names_read_dot(subject->names, text, ret_dot, &explanation);

    return judge_name(error, &explanation, "`gossip log` shows the names of events", response);
}

void api_answer_absent(const struct subject *subject, struct gossip_dot dot,
                       struct api_response *response)
{
    const char *name = names_get(subject->names, dot.author);
    struct gossip_author author;
    char message[256];

    if (gossip_author(subject->gossip, dot.author, &author) == GOSSIP_OK &&
        dot.seq <= author.floor) {
        snprintf(message, sizeof(message),
                 "%s:%" PRIu64 " is pruned: the events of %s up to %" PRIu64
                 " are no longer held here",
                 name, dot.seq, name, author.floor);
        api_answer_error(response, 404, EXIT_NO, message, "name one that `gossip log` shows");
        return;
    }
    snprintf(message, sizeof(message), "%s:%" PRIu64 " is not here: of %s this node has %" PRIu64,
             name, dot.seq, name, gossip_vclock_get(gossip_clock(subject->gossip), dot.author));
    api_answer_error(response, 404, EXIT_NO, message, "ask again when it has arrived");
}

bool api_read_key(const struct api_request *request, const char **ret_key,
                  struct api_response *response)
{
    *ret_key = api_argument(request, "key");
    if (key_is_valid(*ret_key, strlen(*ret_key)))
        return true;
    return api_refuse(response, "a key has 1 to 256 bytes of UTF-8",
                      "ask as /v1/value?key=cart/ann");
}

bool api_read_prefix(const struct api_request *request, const char *name, const char **ret_prefix,
                     struct api_response *response)
{
    char message[96];

    *ret_prefix = api_argument(request, name);
    if (!*ret_prefix || strlen(*ret_prefix) <= GOSSIP_VALUE_KEY_MAX)
        return true;
    snprintf(message, sizeof(message), "%s is longer than a key can be", name);
    return api_refuse(response, message, "give at most 256 bytes");
}
