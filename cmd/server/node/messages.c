#include "cmd/server/node/messages.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* The node's own state, and what needs somebody at once. These messages are rare. */
static const struct message_budget all = {};

/* Enough for the start or the partition of a cluster. Nobody could read more. */
static const struct message_budget many = {.burst = 100, .per_second = 10};

/* Messages that other nodes can cause as often as they like. */
static const struct message_budget few = {.burst = 20, .per_second = 1};

/* Lists of keys, from which somebody may have to repair values. */
static const struct message_budget lists = {.burst = 10000, .per_second = 100};

#define BIT(name) (UINT32_C(1) << FIELD_##name)
static_assert(FIELDS <= 32, "a row has one bit for each field");

static const struct message_row messages[MESSAGES] = {
    [MESSAGE_READY] = {"ready", LEVEL_INFO, &all,
                       BIT(NODE) | BIT(ADDRESS) | BIT(BOOT) | BIT(DIR) | BIT(PID) | BIT(VERSION),
                       BIT(CLOCK) | BIT(HTTP) | BIT(PAGE) | BIT(API) | BIT(NEXT)},
    [MESSAGE_FAULTS_ALLOWED] = {"faults-allowed", LEVEL_WARN, &all, BIT(NEXT) | BIT(COUNT), 0},
    [MESSAGE_SIGNAL] = {"signal", LEVEL_INFO, &all, BIT(SIGNAL), 0},
    [MESSAGE_FAILED] = {"failed", LEVEL_ERROR, &all, BIT(REASON) | BIT(NEXT), BIT(STORE)},
    [MESSAGE_STOPPED] = {"stopped", LEVEL_INFO, &all, BIT(CODE), 0},
    [MESSAGE_ONLY_COPIES] = {"only-copies", LEVEL_WARN, &all, BIT(COUNT) | BIT(NEXT), 0},
    [MESSAGE_PEER_ALIVE] = {"peer-alive", LEVEL_INFO, &many, BIT(NODE) | BIT(ADDRESS) | BIT(KEY),
                            0},
    [MESSAGE_PEER_SILENT] = {"peer-silent", LEVEL_INFO, &many, BIT(NODE) | BIT(KEY), BIT(ADDRESS)},
    [MESSAGE_PEER_STOPPED] = {"peer-stopped", LEVEL_INFO, &many,
                              BIT(NODE) | BIT(ADDRESS) | BIT(KEY), 0},
    [MESSAGE_TROUBLE] = {"trouble", LEVEL_WARN, &few,
                         BIT(NODE) | BIT(KIND) | BIT(REASON) | BIT(NEXT), 0},
    [MESSAGE_TROUBLE_OVER] = {"trouble-over", LEVEL_INFO, &few, BIT(NODE) | BIT(KIND), 0},
    [MESSAGE_REVOKED_KEY] = {"revoked-key", LEVEL_WARN, &few, BIT(COUNT) | BIT(REASON) | BIT(NEXT),
                             0},
    [MESSAGE_MEMBER] = {"member", LEVEL_INFO, &many, BIT(NODE) | BIT(KEY), BIT(ADDRESS)},
    [MESSAGE_NAMESAKE] = {"namesake", LEVEL_WARN, &many, BIT(NODE) | BIT(KEY) | BIT(NEXT),
                          BIT(ADDRESS)},
    [MESSAGE_JOIN_UNRESOLVED] = {"join-unresolved", LEVEL_WARN, &many,
                                 BIT(JOIN) | BIT(REASON) | BIT(NEXT), 0},
    [MESSAGE_JOIN_UNANSWERED] = {"join-unanswered", LEVEL_WARN, &many,
                                 BIT(JOIN) | BIT(REASON) | BIT(NEXT), 0},
    [MESSAGE_WEBSOCKET_IN_USE] = {"websocket-in-use", LEVEL_INFO, &many, BIT(ADDRESS), 0},
    [MESSAGE_WEBSOCKET_CLOSED] = {"websocket-closed", LEVEL_INFO, &many, BIT(ADDRESS) | BIT(REASON),
                                  0},
    [MESSAGE_WEBSOCKET_FAILED] = {"websocket-failed", LEVEL_WARN, &many, BIT(ADDRESS) | BIT(REASON),
                                  0},
    [MESSAGE_ADDRESSES_LEFT_OUT] = {"addresses-left-out", LEVEL_WARN, &few, BIT(COUNT) | BIT(NEXT),
                                    0},
    [MESSAGE_ADVERTISE_IGNORED] = {"advertise-ignored", LEVEL_WARN, &all, BIT(ADDRESS) | BIT(NEXT),
                                   0},
    [MESSAGE_ADVERTISE_UNRESOLVED] = {"advertise-unresolved", LEVEL_WARN, &many,
                                      BIT(ADDRESS) | BIT(REASON) | BIT(NEXT), 0},
    [MESSAGE_LAN_FAILED] = {"lan-failed", LEVEL_WARN, &few, BIT(ADDRESS) | BIT(REASON) | BIT(NEXT),
                            0},
    [MESSAGE_REFUSED] = {"refused", LEVEL_WARN, &few, BIT(DOT), BIT(NODE) | BIT(ADDRESS)},
    [MESSAGE_DISAGREES] = {"disagrees", LEVEL_WARN, &few, BIT(DOT), BIT(NODE) | BIT(ADDRESS)},
    [MESSAGE_CUT] = {"cut", LEVEL_WARN, &many, BIT(DOT) | BIT(BY), BIT(NODE) | BIT(ADDRESS)},
    [MESSAGE_DROPPED] = {"dropped", LEVEL_WARN, &few, BIT(DOT) | BIT(COUNT),
                         BIT(NODE) | BIT(ADDRESS)},
    [MESSAGE_BUDGET] = {"budget", LEVEL_WARN, &few, BIT(NODE) | BIT(BUDGET), BIT(ADDRESS)},
    [MESSAGE_FUTURE_STAMP] = {"future-stamp", LEVEL_WARN, &few, BIT(DOT) | BIT(AHEAD_MS),
                              BIT(NODE) | BIT(ADDRESS)},
    [MESSAGE_STAMPS_AHEAD] = {"stamps-ahead", LEVEL_WARN, &all, BIT(AHEAD_MS) | BIT(NEXT), 0},
    [MESSAGE_POISON] = {"poison", LEVEL_ERROR, &all, BIT(DOT), BIT(NODE)},
    [MESSAGE_DISK_FULL] = {"disk-full", LEVEL_ERROR, &all, BIT(NEXT), 0},
    [MESSAGE_DISK_FREED] = {"disk-freed", LEVEL_INFO, &all, 0, 0},
    [MESSAGE_DIRECTORY_GONE] = {"directory-gone", LEVEL_WARN, &few, BIT(NEXT), 0},
    [MESSAGE_LIMIT_NEAR] = {"limit-near", LEVEL_WARN, &few, BIT(COUNT) | BIT(NEXT), 0},
    [MESSAGE_LIMIT_PRUNES] = {"limit-prunes", LEVEL_WARN, &all, BIT(COUNT) | BIT(NEXT), 0},
    [MESSAGE_LIMIT_REACHED] = {"limit-reached", LEVEL_ERROR, &all, BIT(NEXT), 0},
    [MESSAGE_CLOCK_JUMPED] = {"clock-jumped", LEVEL_WARN, &few, BIT(AHEAD_MS) | BIT(NEXT), 0},
    [MESSAGE_EXPIRED] = {"expired", LEVEL_INFO, &few, BIT(COUNT), 0},
    [MESSAGE_TTL_DAMAGED] = {"ttl-damaged", LEVEL_ERROR, &all, BIT(NEXT), 0},
    [MESSAGE_INCOMPLETE] = {"incomplete", LEVEL_WARN, &few, BIT(VALUE) | BIT(NEXT), BIT(DOT)},
    [MESSAGE_NO_MEMORY] = {"no-memory", LEVEL_WARN, &few, 0, 0},
    [MESSAGE_STORE_SET_BACK] = {"store-set-back", LEVEL_WARN, &all, BIT(EVIDENCE),
                                BIT(DOT) | BIT(NEXT)},
    [MESSAGE_NEW_EPOCH] = {"new-epoch", LEVEL_INFO, &all, BIT(DOT) | BIT(REASON), BIT(NODE)},
    [MESSAGE_NO_TWIN] = {"no-twin", LEVEL_WARN, &few, BIT(NEXT), 0},
    [MESSAGE_REISSUED] = {"reissued", LEVEL_INFO, &lists, BIT(DOT), BIT(VALUE) | BIT(NEXT)},
    [MESSAGE_CLONED] = {"cloned", LEVEL_ERROR, &all, 0, BIT(ADDRESS) | BIT(DOT)},
    [MESSAGE_EVICTED] = {"evicted", LEVEL_ERROR, &all, BIT(NEXT), 0},
    [MESSAGE_LEFT] = {"left", LEVEL_INFO, &few, BIT(DOT), BIT(NODE)},
    [MESSAGE_FLOOR_TAKEN] = {"floor", LEVEL_WARN, &few, BIT(NODE) | BIT(COUNT), BIT(ADDRESS)},
    [MESSAGE_VALUES_FOUND] = {"values", LEVEL_WARN, &few, BIT(NODE) | BIT(COUNT), BIT(ADDRESS)},
    [MESSAGE_EVENTS_SKIPPED] = {"pruned", LEVEL_WARN, &few, 0, 0},
    [MESSAGE_REVIVED] = {"revived", LEVEL_WARN, &few, BIT(NODE), BIT(ADDRESS) | BIT(DOT)},
    [MESSAGE_RENEWED] = {"renewed", LEVEL_INFO, &few, BIT(COUNT), 0},
    [MESSAGE_TAKEN_BACK] = {"taken-back", LEVEL_WARN, &lists, BIT(DOT),
                            BIT(VALUE) | BIT(COUNT) | BIT(NEXT)},
    [MESSAGE_VALUE_DROPPED] = {"value-dropped", LEVEL_WARN, &lists, BIT(NEXT),
                               BIT(DOT) | BIT(VALUE) | BIT(COUNT)},
    [MESSAGE_EXPORTED] = {"exported", LEVEL_WARN, &all, BIT(COUNT) | BIT(FILE) | BIT(NEXT), 0},
    [MESSAGE_STRANGER] = {"stranger", LEVEL_WARN, &few, BIT(NODE) | BIT(KEY) | BIT(NEXT),
                          BIT(ADDRESS)},
    [MESSAGE_INVITED] = {"invited", LEVEL_INFO, &many, BIT(NODE) | BIT(ADDRESS), 0},
    [MESSAGE_INVITATION_REFUSED] = {"invitation-refused", LEVEL_WARN, &few,
                                    BIT(NODE) | BIT(ADDRESS) | BIT(REASON), 0},
    [MESSAGE_NOTIFY_FAILED] = {"notify-failed", LEVEL_WARN, &few, BIT(REASON), 0},
    [MESSAGE_API] = {"api", LEVEL_WARN, &few, BIT(MESSAGE), 0},
    [MESSAGE_API_REFUSED] = {"api-refused", LEVEL_WARN, &few, BIT(REASON), BIT(ADDRESS)},
    [MESSAGE_TOKENS_READ] = {"tokens-read", LEVEL_INFO, &few, BIT(FILE) | BIT(COUNT), 0},
    [MESSAGE_TOKENS_REFUSED] = {"tokens-refused", LEVEL_WARN, &few,
                                BIT(FILE) | BIT(REASON) | BIT(NEXT), 0},
    [MESSAGE_SHARE_FULL] = {"share-full", LEVEL_WARN, &few,
                            BIT(SOCKET) | BIT(KIND) | BIT(COUNT) | BIT(NEXT), 0},
    [MESSAGE_GROUP_LOCKED_OUT] = {"group-locked-out", LEVEL_WARN, &all, BIT(DIR) | BIT(NEXT), 0},
    [MESSAGE_SLOW_TURN] = {"slow-turn", LEVEL_INFO, &few, BIT(KIND) | BIT(TOOK_MS), 0},
    [MESSAGE_EXCHANGE] = {"exchange", LEVEL_INFO, &many, BIT(NODE) | BIT(BY) | BIT(OUTCOME), 0},
    [MESSAGE_PULLING] = {"pull", LEVEL_INFO, &many, BIT(NODE), BIT(EVENTS) | BIT(COUNT)},
    [MESSAGE_CLOCK_SAVED] = {"clock-saved", LEVEL_INFO, &many, BIT(RAISED), BIT(CLOCK)},
    [MESSAGE_DATAGRAM_REFUSED] = {"datagram-refused", LEVEL_INFO, &few, BIT(ADDRESS) | BIT(REASON),
                                  0},
    [MESSAGE_GREETING] = {"greeting", LEVEL_INFO, &few, BIT(ADDRESS) | BIT(KIND), 0},
    [MESSAGE_SEND_REFUSED] = {"send-refused", LEVEL_INFO, &few, BIT(ADDRESS) | BIT(REASON), 0},
    [MESSAGE_PUSH_LIMIT] = {"push-limit", LEVEL_INFO, &few, BIT(REASON), 0},
    [MESSAGE_NOTICES_LOST] = {"notices-lost", LEVEL_WARN, &few, BIT(COUNT), 0},
    [MESSAGE_LINES_LOST] = {"lines-lost", LEVEL_WARN, &all, BIT(KIND) | BIT(COUNT), 0},
};

static const struct field_row fields[FIELDS] = {
    [FIELD_NODE] = {"node", false},         [FIELD_ADDRESS] = {"address", false},
    [FIELD_DOT] = {"dot", false},           [FIELD_COUNT] = {"count", true},
    [FIELD_AHEAD_MS] = {"ahead_ms", true},  [FIELD_BY] = {"by", false},
    [FIELD_EVIDENCE] = {"evidence", false}, [FIELD_NEXT] = {"next", false},
    [FIELD_REASON] = {"reason", false},     [FIELD_STORE] = {"store", false},
    [FIELD_CODE] = {"code", true},          [FIELD_SIGNAL] = {"signal", false},
    [FIELD_BOOT] = {"boot", true},          [FIELD_CLOCK] = {"clock", false},
    [FIELD_DIR] = {"dir", false},           [FIELD_PID] = {"pid", true},
    [FIELD_VERSION] = {"version", false},   [FIELD_MESSAGE] = {"message", false},
    [FIELD_KIND] = {"kind", false},         [FIELD_HTTP] = {"http", false},
    [FIELD_JOIN] = {"join", false},         [FIELD_KEY] = {"key", false},
    [FIELD_BUDGET] = {"budget", false},     [FIELD_PAGE] = {"page", false},
    [FIELD_OUTCOME] = {"outcome", false},   [FIELD_EVENTS] = {"events", false},
    [FIELD_RAISED] = {"raised", false},     [FIELD_API] = {"api", false},
    [FIELD_VALUE] = {"value", false},       [FIELD_FILE] = {"file", false},
    [FIELD_SOCKET] = {"socket", false},     [FIELD_TOOK_MS] = {"took_ms", true},
};

static const struct level_row levels[] = {
    [LEVEL_INFO] = {"info", '6'},
    [LEVEL_WARN] = {"warn", '4'},
    [LEVEL_ERROR] = {"error", '3'},
};

const struct message_row *message_row(enum message message)
{
    assert(message < MESSAGES);
    return &messages[message];
}

const struct field_row *field_row(enum field field)
{
    assert(field < FIELDS);
    return &fields[field];
}

const struct level_row *level_row(enum message_level level)
{
    return &levels[level];
}

enum message message_of_notice(enum gossip_notice_kind kind)
{
    for (enum message message = 0; message < MESSAGES; message++)
        if (strcmp(messages[message].name, gossip_notice_name(kind)) == 0)
            return message;
    abort();
}
