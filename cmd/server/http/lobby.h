/*
 * Takes connections from a listener. While a socket's share of connections is taken, newcomers wait
 * here, and urgent ones get extra places. If no place gets free, the lobby turns waiting ones away,
 * so that an urgent one behind them gets through.
 */
#ifndef CMD_API_LOBBY_H
#define CMD_API_LOBBY_H

#include "cmd/server/api/shares.h"

constexpr int LOBBY_MAX = 16;

struct lobby_rules {
    unsigned places;
    unsigned extra;
    /* It turns nobody away until no place has got free for so long, while the node was running. */
    unsigned patience_ms;
    bool (*is_urgent)(const char *head); /* Of a request. NULL: every request is. */
    /* After that, it turns away whoever has waited for so long. 0: only if the lobby is full. */
    unsigned longest_ms;
};

/* Set the first three fields, and leave the others at zero. */
struct lobby {
    int listener; /* The caller closes it. */
    const struct lobby_rules *rules;
    struct share *share;
    bool has_queue;  /* The listener may have connections: see hangups_next(). */
    bool is_paused;  /* There was no descriptor at the last try. */
    bool is_patient; /* The caller knows that places will get free, so the time does not count. */
    unsigned lent;   /* The caller has so many more places, which clients that wait have taken. */
    unsigned stuck_ms;
    uint64_t look_ms;
    uint64_t halted_ms; /* Since when lobby_halt() holds; 0: it does not. */
    size_t count;
    struct newcomer {
        int descriptor;
        uint64_t since_ms;
        enum { NEWCOMER_SILENT, NEWCOMER_ORDINARY, NEWCOMER_URGENT } kind;
    } waiting[LOBBY_MAX]; /* The oldest first. */
};

/* How many connections it lets in, without the extra places. */
unsigned lobby_places(const struct lobby *lobby);

/* Returns the next connection to serve, the caller's to close; -1: there is none. */
int lobby_next(struct lobby *lobby, unsigned connections);

/* When to call that again at the latest; UINT64_MAX: never. */
uint64_t lobby_due_ms(const struct lobby *lobby);

/* Between these two calls no place can get free, so the lobby turns nobody away and loses no
 * patience. Whoever comes meanwhile counts as having come at the second call. */
void lobby_halt(struct lobby *lobby);
void lobby_go_on(struct lobby *lobby, uint64_t now);

/* Closes the connections that wait, and takes no more. */
void lobby_close(struct lobby *lobby);

#endif
