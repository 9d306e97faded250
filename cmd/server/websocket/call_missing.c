/* Takes the place of call.c in a build without libcurl's headers, such as the static command. */
#include "cmd/server/websocket/call.h"

#include <stdio.h>
#include <stdlib.h>

struct call *call_begin(const char *url, unsigned flags, int wake,
                        char ret_trouble[CALL_TROUBLE_SIZE])
{
    (void)url;
    (void)flags;
    (void)wake;
    snprintf(ret_trouble, CALL_TROUBLE_SIZE,
             "this build of gossip, like the static command, has no libcurl, and so calls no URL");
    return NULL;
}

void call_end(struct call *call)
{
    (void)call;
}

/* No call exists, so nothing reaches the rest. */
/* NOLINTBEGIN(readability-non-const-parameter) */

bool call_is_ready(const struct call *call)
{
    (void)call;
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

int call_finish(struct call *call, char ret_trouble[CALL_TROUBLE_SIZE])
{
    (void)call;
    (void)ret_trouble;
    abort();
}

ssize_t call_send(struct call *call, const void *data, size_t size)
{
    (void)call;
    (void)data;
    (void)size;
    abort();
}

ssize_t call_receive(struct call *call, void *ret_data, size_t size)
{
    return call_send(call, ret_data, size);
}

/* NOLINTEND(readability-non-const-parameter) */
