/*
 * The body of a request for many keys. A line is KEY for a get, and KEY VALUE [TTL [CONDITION]] for
 * a put. Tabs stand between the fields, which are escaped as by text_add_escaped(). A delete has
 * \N as its VALUE.
 */
#ifndef CMD_API_BATCH_H
#define CMD_API_BATCH_H

#include "cmd/server/api/api.h"
#include "gossip/values.h"

struct batch_row {
    const char *key;
    const char *data;
    size_t size;
    uint64_t ttl_ms;
    enum gossip_condition condition;
    const char *context; /* It replaces only these values; or NULL. */
    bool deletes;
    bool follows; /* It has a context, and is written only if the row before it is. */
};

/* The error of a row begins like this if its condition has failed. */
#define BATCH_UNMET "the condition does not hold"

/* Adds the line of a row; if it neither has data nor deletes, that for a get. */
void batch_add_row(struct text *body, const struct batch_row *row);

/* Checks the whole body, and returns its rows in one block for free(). Returns NULL if it has
 * answered with an error. */
struct batch_row *batch_read_rows(const struct api *api, const struct api_request *request,
                                  bool has_values, size_t *ret_count,
                                  struct api_response *response);

/* Counts the lines of a body. Returns false if it has answered that they are too many. */
bool batch_count_lines(const char *data, size_t size, size_t *ret_count,
                       struct api_response *response);

#endif
