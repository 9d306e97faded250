/*
 * The node's log on stderr: one line for each message, in logfmt (key=value) or JSON, as described
 * in docs/reference/messages.md. No call fails, and only log_close() may wait. A line is dropped if
 * there are too many of its kind, or if stderr has no room. A later line tells how many were
 * dropped. Only lines that must not be lost wait for room.
 */
#ifndef CMD_LOG_H
#define CMD_LOG_H

#include "cmd/server/node/messages.h"
#include "gossip/gossip.h"

#include <stdint.h>

enum log_format {
    LOG_LOGFMT,
    LOG_JSON,
};

struct log;

/* Logs to descriptor, which the caller closes; -1: nowhere. time must live as long as the log.
 * NOMEM. */
int log_open(int descriptor, enum log_format format, struct gossip_time *time,
             struct log **ret_log);

/* Waits up to a second until waiting lines are written. NULL is allowed. */
void log_close(struct log *log);

/* Write one line: begin, add the fields of its message, end. Values are escaped. */
void log_begin(struct log *log, enum message message);
void log_add(struct log *log, enum field field, const char *value);
void log_add_number(struct log *log, enum field field, uint64_t value);
void log_add_address(struct log *log, enum field field, const struct gossip_address *address);
void log_end(struct log *log);

/* For a message with a limit, of which so many lines wait to be made: whether one more would be
 * written. If not, it counts as lost. */
bool log_admits(struct log *log, enum message message, size_t waiting);

/* Writes the line for a notice of the library. author is the name of the notice's author. text is
 * the notice's, or for a full disk the store's explanation. */
void log_notice(struct log *log, const struct gossip_notice *notice, const char *author,
                const char *text);

/* In place of that, for the notice that a peer is silent if it has said goodbye. */
void log_stop_of_peer(struct log *log, const struct gossip_notice *notice);

/* Writes waiting lines and reports lost ones. Call this now and then. */
void log_settle(struct log *log);

#endif
