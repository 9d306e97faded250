/*
 * The places for requests without an end: streams that follow, and waits. Streams cannot take the
 * places of waits, and each token has places for waits of its own. That takes many descriptors, so
 * a process with few has only the first places of each socket.
 */
#ifndef CMD_API_WATCHERS_H
#define CMD_API_WATCHERS_H

#include "cmd/server/api/api.h"

constexpr size_t WATCHERS_FIRST = 128; /* A socket has so many for streams and waits together. */
constexpr size_t STREAMS_MAX = 1024;
constexpr size_t WAITS_MAX = 128; /* Of one token, or of one socket without tokens. */
constexpr size_t PORT_WAITS_MAX = 512;

/* Verbs may open a few streams beyond those limits, and more waits. */
constexpr size_t VERB_STREAMS_MAX = 8;
constexpr size_t VERB_WAITS_MAX = 16;

enum watcher_kind { WATCHER_STREAM, WATCHER_WAIT };

/* The watchers of one kind, and of one socket or token. */
struct watcher_group {
    size_t count;
    size_t *all; /* Those of its socket. */
    uint8_t token[16];
};

struct watchers {
    size_t spare; /* The descriptors that all sockets have for watchers; 0: there are few. */
    size_t all[API_ASKERS];
    struct watcher_group streams[API_ASKERS];
    struct watcher_group waits[API_BEARER + PORT_WAITS_MAX + 1]; /* Of sockets, then of tokens. */
    uint64_t refused_ms; /* When one was last refused; 0: never. */
};

/* NULL if there is room for one more. Otherwise it notes a refusal, and returns a hint. */
const char *watchers_refuse(struct api *api, const struct api_request *request,
                            enum watcher_kind kind);

/* Counts one more, until watchers_leave() gets the result. That allows NULL. */
struct watcher_group *watchers_enter(struct api *api, const struct api_request *request,
                                     enum watcher_kind kind);

static inline void watchers_leave(struct watcher_group *group)
{
    if (!group)
        return;
    group->count--;
    --*group->all;
}

size_t watchers_count(const struct watchers *watchers);

/* How many connections of a socket are watchers that need none of its usual places. */
size_t watchers_apart(const struct watchers *watchers, enum api_asker asker);

#endif
