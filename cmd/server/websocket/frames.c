#include "cmd/server/websocket/frames.h"

#include <string.h>

#include "gossip/base/bytes.h"

constexpr int FINAL = 0x80;
constexpr int MASKED = 0x80;
constexpr int MASK_SIZE = 4;
constexpr int SHORT_MAX = 125;
constexpr int LONGER = 126;

static bool is_legal(const struct websocket_frame_reader *reader, uint8_t first, size_t size)
{
    switch (first & ~FINAL) { /* The bits of extensions stay, so that they match no kind. */
    case WEBSOCKET_BINARY:
        return !reader->is_amid && size <= sizeof(reader->message);
    case WEBSOCKET_CONTINUATION:
        return reader->is_amid && size <= sizeof(reader->message) - reader->size;
    case WEBSOCKET_CLOSE:
    case WEBSOCKET_PING:
    case WEBSOCKET_PONG:
        return (first & FINAL) != 0 && size <= SHORT_MAX;
    default:
        return false;
    }
}

int websocket_frame_read(struct websocket_frame_reader *reader, uint8_t *bytes, size_t size,
                         struct websocket_frame *ret_frame)
{
    size_t length = size < 2 ? 0 : bytes[1] & ~MASKED;
    size_t head = length == LONGER ? 4 : 2;
    enum websocket_frame_kind kind;
    uint8_t *data;

    if (size < head)
        return 0;
    if (length > LONGER || ((bytes[1] & MASKED) != 0) != reader->wants_masks)
        return -1;
    length = length == LONGER ? (size_t)get_fixed(bytes + 2, 2) : length;
    if (!is_legal(reader, bytes[0], length))
        return -1;
    head += reader->wants_masks ? MASK_SIZE : 0;
    if (size < head + length)
        return 0;
    data = bytes + head;
    for (size_t i = 0; i < length && reader->wants_masks; i++)
        data[i] ^= bytes[head - MASK_SIZE + i % MASK_SIZE];
    kind = (enum websocket_frame_kind)(bytes[0] & ~FINAL);
    if (kind >= WEBSOCKET_CLOSE) {
        *ret_frame = (struct websocket_frame){kind, data, length};
        return (int)(head + length);
    }
    reader->size = reader->is_amid ? reader->size : 0;
    memcpy(reader->message + reader->size, data, length);
    reader->size += length;
    reader->is_amid = (bytes[0] & FINAL) == 0;
    *ret_frame = (struct websocket_frame){
        reader->is_amid ? WEBSOCKET_CONTINUATION : WEBSOCKET_BINARY, reader->message, reader->size};
    return (int)(head + length);
}

size_t websocket_frame_write(struct websocket_frame frame, const uint8_t *mask, uint8_t *ret_bytes)
{
    size_t head = frame.size > SHORT_MAX ? 4 : 2;

    ret_bytes[0] = (uint8_t)(FINAL | frame.kind);
    ret_bytes[1] = (uint8_t)((mask ? MASKED : 0) | (frame.size > SHORT_MAX ? LONGER : frame.size));
    if (frame.size > SHORT_MAX)
        put_fixed(ret_bytes + 2, frame.size, 2);
    if (mask) {
        memcpy(ret_bytes + head, mask, MASK_SIZE);
        head += MASK_SIZE;
    }
    for (size_t i = 0; i < frame.size; i++)
        ret_bytes[head + i] = frame.data[i] ^ (mask ? mask[i % MASK_SIZE] : 0);
    return head + frame.size;
}
