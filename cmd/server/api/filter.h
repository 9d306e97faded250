/*
 * Reads which events a request for the log wants.
 */
#ifndef CMD_API_FILTER_H
#define CMD_API_FILTER_H

#include "cmd/answers/log_filter.h"
#include "cmd/server/api/state.h"

/* Reads the request's arguments. Returns false if it has answered with an error. The caller clears
 * *ret_filter. *ret_limit: show only so many of the newest events; 0: show all. */
bool api_read_filter(const struct subject *subject, const struct api_request *request,
                     struct log_filter *ret_filter, size_t *ret_limit,
                     struct api_response *response);

#endif
