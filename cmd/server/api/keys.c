#include "cmd/server/api/keys.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/answers/json.h"
#include "cmd/server/api/state.h"
#include "gossip/library/host.h"

/* Values and deletes to look at in one turn, a few milliseconds' work. */
enum { LOOK_AT_ONCE = 256 };

struct api_keys {
    struct gossip_values *values;
    uint64_t left; /* Keys still to show. */
    size_t least;  /* Show keys that have at least so many values. */
    size_t looked; /* In this turn. */
    bool plain;
};

struct api_keys *api_keys_open(struct api *api, const struct api_request *request,
                               struct api_response *response)
{
    /* Without the deletes, one call of the library could pass over a million deleted keys. */
    struct gossip_query query = {
        .size = sizeof(query), .match = GOSSIP_MATCH_PREFIX, .with_deletes = true};
    struct api_keys *keys;

    if (!api_read_prefix(request, "prefix", &query.key, response) ||
        !api_read_prefix(request, "after", &query.after, response))
        return NULL;
    if (!query.key)
        query.key = "";
    keys = malloc(sizeof(*keys));
    if (!keys) {
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        return NULL;
    }
    *keys = (struct api_keys){.values = api_open_values(api, &query, response),
                              .left = api_number(request, "limit", UINT64_MAX),
                              .least = api_is_set(request, "conflicts") ? 2 : 1,
                              .plain = request->plain};
    if (!keys->values) {
        free(keys);
        return NULL;
    }
    values_skip_deleted(keys->values);
    return keys;
}

void api_keys_close(struct api_keys *keys)
{
    if (!keys)
        return;
    gossip_values_close(keys->values);
    free(keys);
}

int api_keys_next(struct api_keys *keys, struct text *ret_line)
{
    if (keys->left == 0)
        return 0;
    while (keys->looked++ < LOOK_AT_ONCE) {
        struct gossip_value value = {.size = sizeof(value)};
        int found = gossip_values_next(keys->values, &value);

        if (found == GOSSIP_ERR_INDEXING)
            break;
        if (found <= 0)
            return found;
        if (value.index > 0 || value.count < keys->least)
            continue;
        if (keys->plain)
            text_add_escaped(ret_line, value.key, strlen(value.key), TEXT_ESCAPE_TERMINAL);
        else
            json_key(value.key, value.count, ret_line);
        text_add(ret_line, "\n");
        keys->left--;
        return ret_line->failed ? GOSSIP_ERR_NOMEM : 1;
    }
    keys->looked = 0;
    return API_STREAM_AGAIN;
}
