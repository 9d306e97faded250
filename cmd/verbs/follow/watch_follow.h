/*
 * The work of `gossip watch`: following a node's events, and keeping the cursor.
 */
#ifndef CMD_WATCH_FOLLOW_H
#define CMD_WATCH_FOLLOW_H

#include "cmd/base/directory.h"
#include "cmd/base/text.h"
#include "cmd/verbs/client/client.h"
#include "cmd/verbs/client/reconnect.h"
#include "cmd/verbs/follow/watch_command.h"

#define ALL UINT64_MAX /* No limit for the number of events. */

struct watch {
    struct directory directory;
    const char *after; /* From --after; NULL: start with the first event. */
    const char *file;  /* The cursor's file; or NULL. */
    int lock;          /* On that file; or -1. */
    const char *key;   /* Show only keys that begin with this; NULL: all events. */
    uint64_t left;     /* Events still to show; 0: done. */
    bool json;
    bool all;
    bool shows_former;
    bool is_short;
    bool reconnects;
    bool is_strict;
    bool accepts_loss;
    bool is_partial;
    struct program program;
    int signals;
    int changes; /* With --reconnect and a directory: readable when a node may have started. Or -1.
                  */
    struct reconnect reconnect;
    uint64_t pause_until_ms; /* When to try again to reach the node; 0: we do not wait for that. */

    struct client client;
    struct text line;   /* The beginning of a line whose rest has not arrived. */
    struct text cursor; /* The cursor of the last event shown. */

    /* With --confirm, the file follows the confirmations that the reader writes
     * to our standard input. Without it, the file follows what the reader takes from a pipe. */
    bool confirms;
    bool follows_pipe;
    uint64_t lined_up; /* The bytes of all lines that were printed, or are about to be. */
    uint64_t printed;
    size_t heard; /* The bytes of a confirmation whose line has not ended. */
    bool is_deaf; /* No more confirmations can come. */
    bool has_heard;
    struct text unconfirmed;  /* For each shown event a line: lined_up after it, and its cursor. */
    size_t unconfirmed_start; /* The offset of the first unconfirmed one. */
    size_t unconfirmed_count; /* How many are unconfirmed. */
    struct text confirmed;    /* The cursor of the last confirmed event. */

    bool is_unsaved;
    uint64_t saved_ms;
    bool has_place;    /* The reader has had a cursor, so the next event is owed to it. */
    bool was_complete; /* The node had its values when this connection began. */
    bool has_shown;    /* Since the last connection ended. */
    bool is_overtaken; /* The node has taken a floor. The next connection says what is missing. */
    bool has_missed_change;

    bool signalled;
    bool ended; /* By a signal, the reader or an error. */
    enum exit_code code;
};

/* Follows the node of the directory path, until the watch ends. */
enum exit_code watch_follow(struct watch *watch, const char *path);

#endif
