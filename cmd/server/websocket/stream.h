/*
 * A stream: one connection that is or becomes a WebSocket, at either end. It never blocks.
 */
#ifndef CMD_STREAM_H
#define CMD_STREAM_H

#include "cmd/server/websocket/call.h"
#include "cmd/server/websocket/frames.h"
#include "cmd/server/websocket/upgrade.h"
#include "gossip/base/splitmix.h"

constexpr int STREAM_IN_SIZE = 8192;
constexpr int STREAM_QUEUE_SIZE = 256 << 10;
constexpr int STREAM_STRANGER_QUEUE_SIZE = 4096;

struct stream {
    int descriptor;
    int epoll;         /* It reports the descriptor with a pointer to the stream. */
    struct call *call; /* NULL: the other end has called. */
    struct gossip_address address;
    bool is_open;    /* The upgrade is over. */
    bool has_more;   /* Input may wait. */
    bool is_blocked; /* Output waits for room. */
    const char *end; /* Why it has ended; NULL: it has not. */
    uint64_t begun_ms;
    uint64_t heard_ms; /* When a byte last came. */
    uint64_t asked_ms; /* When the first datagram since then was sent; 0: none was. */
    struct splitmix masks;

    /* At the hub: whose box the node has accepted here, and when the stream ends without another.
     */
    bool is_member;
    uint8_t member[GOSSIP_KEY_SIZE];
    uint64_t end_ms;

    uint8_t *out;
    size_t out_size;
    size_t out_capacity;
    char accept[UPGRADE_ACCEPT_SIZE];
    char refusal[UPGRADE_TEXT_SIZE];
    struct websocket_frame_reader reader;
    size_t in_at;
    size_t in_size;
    uint8_t in[STREAM_IN_SIZE + 1];
};

/* Takes over the descriptor, or the call if there is one; also if it returns NULL for lack of
 * memory. With a call, it asks for the upgrade at url. */
struct stream *stream_create(int epoll, int descriptor, struct call *call, const char *url,
                             uint64_t seed);
void stream_destroy(struct stream *stream);

void stream_end(struct stream *stream, const char *reason);

/* Queues a frame. Returns false if it finds no room, and is lost as a datagram would be. */
bool stream_put(struct stream *stream, struct websocket_frame frame);
void stream_flush(struct stream *stream);

/* Reads until a message is whole, but only a few frames. Returns whether there is one. */
bool stream_take(struct stream *stream, struct websocket_frame *ret_message);

#endif
