/*
 * Lists the keys that have a value, a few in each turn of the node. Only for cmd/api.
 */
#ifndef CMD_API_KEYS_H
#define CMD_API_KEYS_H

#include "cmd/server/api/api.h"

struct api_keys;

/* Opens the list that the request asks for. Returns NULL if it has answered with an error. */
struct api_keys *api_keys_open(struct api *api, const struct api_request *request,
                               struct api_response *response);
void api_keys_close(struct api_keys *keys); /* NULL is allowed. */

/* Adds the line of the next key to ret_line. Returns 1, 0 at the end, API_STREAM_AGAIN, or an
 * error. */
int api_keys_next(struct api_keys *keys, struct text *ret_line);

#endif
