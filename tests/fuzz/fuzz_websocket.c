/*
 * WebSockets, for libFuzzer. The input is read as frames at both ends, as the head of a request and
 * of an answer, and as a URL.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/server/websocket/frames.h"
#include "cmd/server/websocket/upgrade.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void look_at_frames(uint8_t *bytes, size_t size, bool wants_masks)
{
    struct websocket_frame_reader reader = {.wants_masks = wants_masks};
    struct websocket_frame frame;

    for (int taken; (taken = websocket_frame_read(&reader, bytes, size, &frame)) > 0;
         bytes += taken, size -= (size_t)taken) {
        uint8_t written[WEBSOCKET_HEAD_MAX + GOSSIP_DATAGRAM_MAX];
        struct websocket_frame_reader other = {.wants_masks = true};
        struct websocket_frame again;
        size_t length;

        assert((size_t)taken <= size && frame.size <= GOSSIP_DATAGRAM_MAX);
        if (frame.kind == WEBSOCKET_CONTINUATION)
            continue;
        length = websocket_frame_write(frame, (const uint8_t *)"mask", written);
        taken = websocket_frame_read(&other, written, length, &again) == (int)length ? taken : 0;
        assert(taken > 0 && again.kind == frame.kind && again.size == frame.size);
        assert(memcmp(again.data, frame.data, frame.size) == 0);
    }
}

/* The request for any URL that is taken opens a WebSocket at our own hub. */
static void look_at_url(const char *text)
{
    char request[UPGRADE_TEXT_SIZE];
    char answer[UPGRADE_TEXT_SIZE];
    char accept[UPGRADE_ACCEPT_SIZE];
    struct url url;

    if (url_read(text, &url))
        return;
    upgrade_request(&url, (const uint8_t[UPGRADE_NONCE_SIZE]){}, request, accept);
    if (!upgrade_answer(request, answer) || !upgrade_is_granted(answer, accept, request))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = calloc(size + 1, 1);
    char written[UPGRADE_TEXT_SIZE];

    if (!text)
        return 0;
    memcpy(text, data, size);
    look_at_url(text);
    (void)upgrade_answer(text, written);
    (void)upgrade_is_granted(text, "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=", written);
    look_at_frames((uint8_t *)text, size, false);
    look_at_frames((uint8_t *)text, size, true);
    free(text);
    return 0;
}
