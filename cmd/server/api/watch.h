/*
 * Watching: shows events in the order of their delivery, as they arrive. A reader can continue
 * after a cursor. A cursor is a token (token.h) that names all events that the reader has passed.
 * So it works after the store was restored or rebuilt, and on another node. Only for cmd/api.
 */
#ifndef CMD_API_WATCH_H
#define CMD_API_WATCH_H

#include "cmd/answers/subject.h"
#include "cmd/server/api/api.h"

struct api_watch;

/* Opens a watch for the request. Returns NULL if it has answered with an error. If the cursor does
 * not fit the stored events, adds an explanation for the reader to ret_notice. */
struct api_watch *api_watch_open(struct api *api, const struct subject *subject,
                                 const struct api_request *request, struct api_response *response,
                                 struct text *ret_notice);
void api_watch_close(struct api_watch *watch); /* NULL is allowed. */

/* Adds the line of the next event to ret_line. Returns 1, 0 at the end, API_STREAM_WAITS,
 * API_STREAM_AGAIN, or an error. */
int api_watch_next(struct api_watch *watch, struct text *ret_line);

/* The delivery number of the next event that the watch will look at. */
uint64_t api_watch_unread(const struct api_watch *watch);

/* Whether it watches keys, and values have changed without an event. */
bool api_watch_has_missed_change(const struct api_watch *watch);

/* Ends a watch that has missed something: adds a last line that says so. Returns as
 * api_watch_next(). */
int api_watch_overtake(struct api_watch *watch, struct text *ret_line);

/* False if api_watch_next() would return API_STREAM_WAITS. */
bool api_watch_is_ready(const struct api_watch *watch);

#endif
