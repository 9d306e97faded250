/*
 * Reads the lines of a view from a running node, over one connection after another.
 */
#ifndef CMD_VIEW_FOLLOW_H
#define CMD_VIEW_FOLLOW_H

#include "cmd/verbs/common/ask.h"

struct view_follower {
    struct ask question; /* With the prefix, and what else every request needs. */
    const char *prefix;
    const char *directory;
    bool reconnects;
    struct reconnect reconnect;
    bool is_away; /* We have said that the node is away. */

    /* Gets whole lines, and may change them. Returns false to end the request. */
    bool (*take)(void *taker, char *lines, char *end);
    void *taker;
    struct text lines; /* The start of a line whose rest has not arrived. */
};

/* Makes one request, and passes its lines to follower->take. question is a copy of the follower's,
 * with more arguments. EXIT_NO_NODE with question.outlasts is silent. */
enum exit_code view_follower_ask(struct view_follower *follower, struct ask question);

/* Call this when a request has ended with code although it should have gone on. Returns EXIT_OK
 * after a pause, if another request should follow. Otherwise it has printed an error. */
enum exit_code view_follower_outlast(struct view_follower *follower, enum exit_code code);

/* Returns where the cursor begins if the line is "current", as text or JSON; else NULL. */
char *view_line_cursor(char *line);
#define VIEW_CURSOR_END "\"\t\n"

#endif
