/*
 * The frames of RFC 6455, for messages that are one datagram each.
 */
#ifndef CMD_FRAMES_H
#define CMD_FRAMES_H

#include <stddef.h>
#include <stdint.h>

#include "gossip/limits.h"

constexpr int WEBSOCKET_HEAD_MAX = 8;

enum websocket_frame_kind {
    WEBSOCKET_CONTINUATION = 0,
    WEBSOCKET_BINARY = 2,
    WEBSOCKET_CLOSE = 8,
    WEBSOCKET_PING = 9,
    WEBSOCKET_PONG = 10,
};

/* Puts the fragments of a message together. It begins all zero, apart from wants_masks. */
struct websocket_frame_reader {
    bool wants_masks; /* A client masks all its frames, and a server none. */
    bool is_amid;
    size_t size;
    uint8_t message[GOSSIP_DATAGRAM_MAX];
};

struct websocket_frame {
    enum websocket_frame_kind kind; /* CONTINUATION: the message is not whole yet. */
    const uint8_t *data;            /* Lent until the next call. */
    size_t size;
};

/* Reads one frame, and unmasks it in place. Returns its size; 0 if it is not whole yet; or -1 if it
 * breaks the protocol, is text, or makes a message larger than a datagram. */
int websocket_frame_read(struct websocket_frame_reader *reader, uint8_t *bytes, size_t size,
                         struct websocket_frame *ret_frame);

/* Writes a frame of at most WEBSOCKET_HEAD_MAX + frame.size bytes, and returns their number. A
 * server gives no mask. */
size_t websocket_frame_write(struct websocket_frame frame, const uint8_t *mask, uint8_t *ret_bytes);

#endif
