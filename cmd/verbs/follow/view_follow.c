#include "cmd/verbs/follow/view_follow.h"

#include <string.h>
#include <time.h>

#include "cmd/base/console/complain.h"
#include "cmd/verbs/client/remote.h"

char *view_line_cursor(char *line)
{
    const char *start = *line == '{' ? "{\"current\":\"" : "current\t";

    return strncmp(line, start, strlen(start)) == 0 ? line + strlen(start) : nullptr;
}

static bool take_block(void *taker, const char *data, size_t size)
{
    struct view_follower *follower = taker;
    struct text *lines = &follower->lines;
    const char *newline = memrchr(data, '\n', size);
    size_t whole = newline ? lines->size + (size_t)(newline + 1 - data) : 0;
    bool goes_on;

    follower->is_away = false;
    text_add_bytes(lines, data, size);
    if (lines->failed || whole == 0)
        return !lines->failed;
    goes_on = follower->take(follower->taker, lines->data, lines->data + whole);
    lines->size -= whole;
    memmove(lines->data, lines->data + whole, lines->size);
    return goes_on;
}

enum exit_code view_follower_ask(struct view_follower *follower, struct ask question)
{
    enum exit_code code;

    question.take = take_block;
    question.taker = follower;
    question.reconnect = follower->reconnects ? &follower->reconnect : nullptr;
    code = ask(&question, follower->directory);
    if (follower->lines.failed)
        code = complain_of_memory("no memory for a value");
    text_clear(&follower->lines);
    return code;
}

enum exit_code view_follower_outlast(struct view_follower *follower, enum exit_code code)
{
    bool is_away = code == EXIT_OK || code == EXIT_NO_NODE;

    /* The other code comes from a node that refuses the request for the moment. */
    if (!is_away && (code != EXIT_TIMED_OUT || !follower->reconnects))
        return code;
    if (is_away && !follower->is_away)
        complain("no node answers on %s; %s", follower->directory,
                 follower->reconnects ? "this waits for it to start"
                                      : "start it, or wait for it with --reconnect");
    follower->is_away = is_away;
    if (!follower->reconnects)
        return EXIT_NO_NODE;
    nanosleep(&(struct timespec){.tv_nsec = REMOTE_RETRY_MS * 1000000L}, nullptr);
    return EXIT_OK;
}
