#include "cmd/server/websocket/stream.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cmd/base/now.h"
#include "gossip/base/bytes.h"
#include "gossip/base/least.h"

constexpr int STEPS_AT_ONCE = 32;
constexpr int TLS_RECORD_SIZE = 16384;

void stream_end(struct stream *stream, const char *reason)
{
    if (stream->end)
        return;
    epoll_ctl(stream->epoll, EPOLL_CTL_DEL, stream->descriptor, nullptr);
    stream->end = reason;
    stream->has_more = false;
}

void stream_flush(struct stream *stream)
{
    bool is_blocked = false;

    while (stream->out_size > 0 && !is_blocked && !stream->end) {
        ssize_t sent =
            stream->call
                ? call_send(stream->call, stream->out, least(stream->out_size, TLS_RECORD_SIZE))
                : send(stream->descriptor, stream->out, stream->out_size, MSG_NOSIGNAL);

        is_blocked = sent == 0 || (sent < 0 && (errno == EAGAIN || errno == EINTR));
        if (sent < 0 && !is_blocked)
            stream_end(stream, "the connection has broken");
        if (sent <= 0)
            continue;
        stream->out_size -= (size_t)sent;
        memmove(stream->out, stream->out + sent, stream->out_size);
    }
    if (stream->out_size == 0) {
        free(stream->out);
        stream->out = nullptr;
        stream->out_capacity = 0;
    }
    if (is_blocked != stream->is_blocked && !stream->end &&
        epoll_ctl(stream->epoll, EPOLL_CTL_MOD, stream->descriptor,
                  &(struct epoll_event){EPOLLIN | (is_blocked ? EPOLLOUT : 0), {.ptr = stream}}) <
            0)
        stream_end(stream, "there is no memory");
    stream->is_blocked = is_blocked;
}

/* Returns whether the queue has room for size more bytes. The queue of a call never moves. */
static bool reserve(struct stream *stream, size_t size)
{
    size_t limit =
        stream->call || stream->is_member ? STREAM_QUEUE_SIZE : STREAM_STRANGER_QUEUE_SIZE;
    size_t capacity;
    uint8_t *out;

    if (stream->out_size + size > limit && !stream->is_blocked)
        stream_flush(stream);
    if (stream->end || stream->out_size + size > limit)
        return false;
    if (stream->out_size + size <= stream->out_capacity)
        return true;
    capacity = stream->call ? limit : least(2 * (stream->out_size + size), limit);
    out = realloc(stream->out, capacity);
    if (!out)
        return false;
    stream->out = out;
    stream->out_capacity = capacity;
    return true;
}

static void send_text(struct stream *stream, const char *text)
{
    size_t size = strlen(text);

    if (!reserve(stream, size)) {
        stream_end(stream, "there is no memory");
        return;
    }
    memcpy(stream->out + stream->out_size, text, size);
    stream->out_size += size;
    stream_flush(stream);
}

bool stream_put(struct stream *stream, struct websocket_frame frame)
{
    uint8_t mask[4];

    if (!stream->is_open || !reserve(stream, WEBSOCKET_HEAD_MAX + frame.size))
        return false;
    put_fixed(mask, splitmix_next(&stream->masks) >> 32, sizeof(mask));
    stream->out_size +=
        websocket_frame_write(frame, stream->call ? mask : nullptr, stream->out + stream->out_size);
    return true;
}

static void ask_for_upgrade(struct stream *stream, const char *text)
{
    uint8_t nonce[UPGRADE_NONCE_SIZE];
    char request[UPGRADE_TEXT_SIZE];
    struct url url;
    const char *fault = url_read(text, &url);

    if (fault) {
        stream_end(stream, fault);
        return;
    }
    put_fixed(nonce, splitmix_next(&stream->masks), 8);
    put_fixed(nonce + 8, splitmix_next(&stream->masks), 8);
    upgrade_request(&url, nonce, request, stream->accept);
    send_text(stream, request);
}

static void hang_up(int descriptor, struct call *call)
{
    if (call)
        call_end(call);
    else
        close(descriptor);
}

struct stream *stream_create(int epoll, int descriptor, struct call *call, const char *url,
                             uint64_t seed)
{
    struct stream *stream = calloc(1, sizeof(*stream));

    if (!stream || epoll_ctl(epoll, EPOLL_CTL_ADD, descriptor,
                             &(struct epoll_event){EPOLLIN, {.ptr = stream}}) < 0) {
        free(stream);
        hang_up(descriptor, call);
        return nullptr;
    }
    /* Without the option, datagrams only wait a little longer. */
    (void)setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    stream->descriptor = descriptor;
    stream->epoll = epoll;
    stream->call = call;
    stream->masks.state = seed;
    stream->reader.wants_masks = !call;
    stream->begun_ms = stream->heard_ms = now_ms();
    if (call)
        ask_for_upgrade(stream, url);
    return stream;
}

void stream_destroy(struct stream *stream)
{
    hang_up(stream->descriptor, stream->call);
    free(stream->out);
    free(stream);
}

static void read_head(struct stream *stream)
{
    char *head = (char *)stream->in;
    char answer[UPGRADE_TEXT_SIZE];
    char *end;

    head[stream->in_size] = '\0';
    end = strstr(head, "\r\n\r\n");
    if (!end) {
        if (stream->in_size == STREAM_IN_SIZE)
            stream_end(stream, "the head of the answer is too long");
        return;
    }
    end[2] = '\0';
    stream->in_at = (size_t)(end + 4 - head);
    if (stream->call) {
        stream->is_open = upgrade_is_granted(head, stream->accept, stream->refusal);
    } else {
        stream->is_open = upgrade_answer(head, answer);
        send_text(stream, answer);
    }
    if (!stream->is_open)
        stream_end(stream, stream->refusal);
}

static void fill(struct stream *stream)
{
    size_t room = STREAM_IN_SIZE - (stream->in_size - stream->in_at);
    uint8_t *rest = stream->in + STREAM_IN_SIZE - room;
    ssize_t size;

    stream->in_size -= stream->in_at;
    memmove(stream->in, stream->in + stream->in_at, stream->in_size);
    stream->in_at = 0;
    size = stream->call ? call_receive(stream->call, rest, room)
                        : recv(stream->descriptor, rest, room, 0);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
        stream->has_more = false;
        return;
    }
    if (size <= 0) {
        stream_end(stream, "the other end has closed the connection");
        return;
    }
    stream->in_size += (size_t)size;
    stream->heard_ms = now_ms();
    stream->asked_ms = 0;
    if (!stream->is_open)
        read_head(stream);
}

bool stream_take(struct stream *stream, struct websocket_frame *ret_message)
{
    for (int step = 0; step < STEPS_AT_ONCE && stream->has_more && !stream->end; step++) {
        struct websocket_frame frame = {WEBSOCKET_CONTINUATION};
        int size = stream->is_open
                       ? websocket_frame_read(&stream->reader, stream->in + stream->in_at,
                                              stream->in_size - stream->in_at, &frame)
                       : 0;

        if (size < 0)
            stream_end(stream, "the other end has sent a frame that is no datagram");
        else if (size == 0)
            fill(stream);
        else
            stream->in_at += (size_t)size;
        if (frame.kind == WEBSOCKET_BINARY && frame.size > 0) {
            *ret_message = frame;
            return true;
        }
        if (frame.kind == WEBSOCKET_PING &&
            stream_put(stream, (struct websocket_frame){WEBSOCKET_PONG, frame.data, frame.size}))
            stream_flush(stream);
        if (frame.kind == WEBSOCKET_CLOSE &&
            stream_put(stream, (struct websocket_frame){WEBSOCKET_CLOSE}))
            stream_flush(stream);
        if (frame.kind == WEBSOCKET_CLOSE)
            stream_end(stream, "the other end has closed the connection");
    }
    return false;
}
