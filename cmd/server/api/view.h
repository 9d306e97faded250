/*
 * GET /v1/view: the changes of a view (gossip/view.h) as lines, or as server-sent events.
 */
#ifndef CMD_API_VIEW_H
#define CMD_API_VIEW_H

#include "cmd/server/api/api.h"

struct api_view;

/* Returns NULL if it has answered with an error. */
struct api_view *api_view_open(struct api *api, const struct api_request *request,
                               struct api_response *response);
void api_view_close(struct api_view *view); /* NULL is allowed. */

/* Adds the next line. Returns 1, 0 at the end, API_STREAM_WAITS, API_STREAM_AGAIN, or an error. */
int api_view_next(struct api_view *view, struct text *ret_line);

/* As api_stream_is_ready() and api_stream_due_ms(). */
bool api_view_is_ready(const struct api_view *view);
uint64_t api_view_due_ms(const struct api_view *view);

#endif
