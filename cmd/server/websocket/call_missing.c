/* Takes the place of call.c in a build without libcurl's headers, such as the static command. */
#include "cmd/server/websocket/call.h"

#include <stdio.h>
#include <stdlib.h>

struct call *call_begin(const char *, unsigned, int, char ret_trouble[CALL_TROUBLE_SIZE])
{
    snprintf(ret_trouble, CALL_TROUBLE_SIZE,
             "this build of gossip, like the static command, has no libcurl, and so calls no URL");
    return nullptr;
}

void call_end(struct call *)
{
}

/* No call exists, so nothing reaches the rest. */
/* NOLINTBEGIN(readability-non-const-parameter) */

bool call_is_ready(const struct call *)
{
    abort();
}

bool call_was_refused(const struct call *call)
{
    return call_is_ready(call);
}

bool call_had_choice(const struct call *call)
{
    return call_is_ready(call);
}

int call_finish(struct call *, char[CALL_TROUBLE_SIZE])
{
    abort();
}

ssize_t call_send(struct call *, const void *, size_t)
{
    abort();
}

ssize_t call_receive(struct call *call, void *ret_data, size_t size)
{
    return call_send(call, ret_data, size);
}

/* NOLINTEND(readability-non-const-parameter) */
