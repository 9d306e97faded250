/*
 * All messages of the log, one row each. docs/reference/messages.md explains them;
 * tests/cmd/test_messages.c compares that page with these rows.
 */
#ifndef CMD_MESSAGES_H
#define CMD_MESSAGES_H

#include "gossip/gossip.h"

#include <stdint.h>

/* MESSAGE_PEER_ALIVE is "peer-alive" in the log, and so on. */
enum message {
    MESSAGE_READY,
    MESSAGE_FAULTS_ALLOWED,
    MESSAGE_SIGNAL,
    MESSAGE_FAILED,
    MESSAGE_STOPPED,
    MESSAGE_ONLY_COPIES,
    MESSAGE_PEER_ALIVE,
    MESSAGE_PEER_SILENT,
    MESSAGE_PEER_STOPPED,
    MESSAGE_TROUBLE,
    MESSAGE_TROUBLE_OVER,
    MESSAGE_REVOKED_KEY,
    MESSAGE_MEMBER,
    MESSAGE_NAMESAKE,
    MESSAGE_JOIN_UNRESOLVED,
    MESSAGE_JOIN_UNANSWERED,
    MESSAGE_WEBSOCKET_IN_USE,
    MESSAGE_WEBSOCKET_CLOSED,
    MESSAGE_WEBSOCKET_FAILED,
    MESSAGE_ADDRESSES_LEFT_OUT,
    MESSAGE_ADVERTISE_IGNORED,
    MESSAGE_ADVERTISE_UNRESOLVED,
    MESSAGE_LAN_FAILED,
    MESSAGE_REFUSED,
    MESSAGE_DISAGREES,
    MESSAGE_CUT,
    MESSAGE_DROPPED,
    MESSAGE_BUDGET,
    MESSAGE_FUTURE_STAMP,
    MESSAGE_STAMPS_AHEAD,
    MESSAGE_POISON,
    MESSAGE_DISK_FULL,
    MESSAGE_DISK_FREED,
    MESSAGE_DIRECTORY_GONE,
    MESSAGE_LIMIT_NEAR,
    MESSAGE_LIMIT_PRUNES,
    MESSAGE_LIMIT_REACHED,
    MESSAGE_CLOCK_JUMPED,
    MESSAGE_EXPIRED,
    MESSAGE_TTL_DAMAGED,
    MESSAGE_INCOMPLETE,
    MESSAGE_NO_MEMORY,
    MESSAGE_STORE_SET_BACK,
    MESSAGE_NEW_EPOCH,
    MESSAGE_NO_TWIN,
    MESSAGE_REISSUED,
    MESSAGE_CLONED,
    MESSAGE_EVICTED,
    MESSAGE_LEFT,
    MESSAGE_FLOOR_TAKEN,
    MESSAGE_VALUES_FOUND,
    MESSAGE_EVENTS_SKIPPED,
    MESSAGE_REVIVED,
    MESSAGE_RENEWED,
    MESSAGE_TAKEN_BACK,
    MESSAGE_VALUE_DROPPED,
    MESSAGE_EXPORTED,
    MESSAGE_STRANGER,
    MESSAGE_INVITED,
    MESSAGE_INVITATION_REFUSED,
    MESSAGE_NOTIFY_FAILED,
    MESSAGE_API,
    MESSAGE_API_REFUSED,
    MESSAGE_TOKENS_READ,
    MESSAGE_TOKENS_REFUSED,
    MESSAGE_SHARE_FULL,
    MESSAGE_GROUP_LOCKED_OUT,
    MESSAGE_SLOW_TURN,
    MESSAGE_EXCHANGE,
    MESSAGE_PULLING,
    MESSAGE_CLOCK_SAVED,
    MESSAGE_DATAGRAM_REFUSED,
    MESSAGE_GREETING,
    MESSAGE_SEND_REFUSED,
    MESSAGE_PUSH_LIMIT,
    MESSAGE_NOTICES_LOST,
    MESSAGE_LINES_LOST,
    MESSAGES,
};

enum field {
    FIELD_NODE,
    FIELD_ADDRESS,
    FIELD_DOT,
    FIELD_COUNT,
    FIELD_AHEAD_MS,
    FIELD_BY,
    FIELD_VALUE,
    FIELD_FILE,
    FIELD_SOCKET,
    FIELD_EVIDENCE,
    FIELD_NEXT,
    FIELD_REASON,
    FIELD_STORE,
    FIELD_CODE,
    FIELD_SIGNAL,
    FIELD_BOOT,
    FIELD_CLOCK,
    FIELD_DIR,
    FIELD_PID,
    FIELD_VERSION,
    FIELD_MESSAGE,
    FIELD_KIND,
    FIELD_HTTP,
    FIELD_JOIN,
    FIELD_KEY,
    FIELD_BUDGET,
    FIELD_PAGE,
    FIELD_TOOK_MS,
    FIELD_API,
    FIELD_OUTCOME,
    FIELD_EVENTS,
    FIELD_RAISED,
    FIELDS,
};

struct field_row {
    const char *name;
    bool is_number; /* Else it is text. */
};

enum message_level {
    LEVEL_INFO,
    LEVEL_WARN,
    LEVEL_ERROR,
};

struct level_row {
    const char *name;
    char priority; /* The level's number in syslog(3) and journald. */
};

/* How many lines of one message may be written. */
struct message_budget {
    /* Lines at once, after a quiet time. 0: no limit, and lines wait if there is no room. */
    unsigned burst;
    unsigned per_second;
};

struct message_row {
    const char *name;
    enum message_level level;
    const struct message_budget *budget;
    uint32_t always;    /* Fields that each line has; bits by enum field. */
    uint32_t sometimes; /* Fields that a line has only if they are known. */
};

const struct message_row *message_row(enum message message);
const struct field_row *field_row(enum field field);
const struct level_row *level_row(enum message_level level);

/* The message for a notice of the library: the one of the same name. */
enum message message_of_notice(enum gossip_notice_kind kind);

#endif
