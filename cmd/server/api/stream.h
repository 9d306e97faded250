/*
 * Answers that are read in parts. Each kind embeds struct api_stream as its first member.
 */
#ifndef CMD_API_STREAM_H
#define CMD_API_STREAM_H

#include "cmd/server/api/state.h"

/* Events or values to look at in one turn, a few milliseconds' work. Then other requests are
 * served. */
constexpr int LOOK_AT_ONCE = 256;

/* Proxies close a connection that is silent for a minute. */
constexpr int HEARTBEAT_MS = 15000;

struct api_stream_kind {
    size_t size; /* Of its struct. */
    /* Returns 1 with the next part, 0 at the end, API_STREAM_AGAIN, _WAITS, or an error. */
    int (*next)(struct api_stream *stream, struct text *ret_part);
    void (*clear)(struct api_stream *stream); /* Also of one that is half opened. */
    /* False if next would wait. NULL: the stream has an end, and is no watcher. */
    bool (*is_ready)(struct api_stream *stream);
    /* For a stream that notices pruned events by itself: whether it has missed something else. */
    bool (*has_missed)(const struct api_stream *stream);
    /* In place of next, once it has missed something. NULL: it fails with PRUNED. */
    int (*overtake)(struct api_stream *stream, struct text *ret_part);
    /* If the library keeps events for it while it is read: the first delivery number of these. */
    uint64_t (*first_kept)(const struct api_stream *stream);
};

struct api_stream {
    struct api *api;
    bool plain;
    struct names_cache names;
    /* Events from this delivery number on must stay. UINT64_MAX: the library keeps them. */
    uint64_t needs_from;
    uint64_t due_ms; /* As of api_stream_due_ms(). */

    /* The rest belongs to stream.c. */
    const struct api_stream_kind *kind;
    struct api_stream *next; /* In api.streams. */
    enum api_asker asker;
    struct watcher_group *group; /* NULL: it is no watcher. */
    uint64_t floors_taken;       /* By the node, when the stream was opened. */
    uint64_t forced;             /* Up to where the limit had pruned then. */
    uint64_t read_ms;
    uint64_t goal; /* The last delivery at goal_ms. Both are renewed when it has passed that. */
    uint64_t goal_ms;
    int process;
    uint64_t pruned;  /* Events below the floor at that time. */
    struct text part; /* What to hand out next, from offset on. */
    size_t offset;
    int error; /* Why the stream ended; GOSSIP_OK if it is complete. */
    bool ended;
    bool is_verb;
    bool is_array; /* Its lines are the items of an array of JSON. */
    bool has_items;
    size_t held; /* What part counts in the share of its socket. */
};

/* Makes the struct of a kind; its own members are zero. Returns NULL if it has answered with an
 * error. */
void *api_stream_open(struct api *api, const struct api_request *request,
                      const struct api_stream_kind *kind, struct api_response *response);

/* Answers with the stream. Closes it instead if error is one, or if the response has an error
 * already. */
void api_answer_stream(struct api_stream *stream, int error, const char *type,
                       struct api_response *response);

/* Breaks off the streams of a full share that hold a large line and are not read. */
void api_cut_unread(struct api *api, const struct share *share);

/* All zero if the node has failed. The next read of a stream reports that. */
struct gossip_floor api_floor(const struct api *api);

#endif
