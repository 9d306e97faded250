#include "cmd/server/websocket/port.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cmd/base/now.h"
#include "gossip/base/bytes.h"
#include "gossip/base/least.h"
#include "gossip/base/splitmix.h"
#include "gossip/format/datagram.h"
#include "gossip/library/read.h"
#include "transport/address.h"

constexpr int STRANGER_MS = 10000;
constexpr int MEMBER_MS = 300000; /* After its last box. */
constexpr int MEMBER_STREAMS_MAX = 2;
constexpr int ACCEPTED_AT_ONCE = 16;
constexpr int REST_MS = 500;
constexpr int STIRRED_MS = 50; /* The least pause between reviews. */
constexpr int REVIEW_MS = 5000;

static bool poll_listener(struct websocket_port *port)
{
    port->rest_ms = 0;
    return epoll_ctl(port->epoll, EPOLL_CTL_ADD, port->listener,
                     &(struct epoll_event){EPOLLIN, {.ptr = port}}) == 0;
}

/* The store and the API must still find descriptors. */
static size_t count_places(void)
{
    struct rlimit limit = {.rlim_cur = PORT_PLACES_MAX};

    (void)getrlimit(RLIMIT_NOFILE, &limit);
    return least(limit.rlim_cur / 2, PORT_PLACES_MAX);
}

bool port_open(struct websocket_port *port, int listener, int epoll, uint64_t seed)
{
    *port = (struct websocket_port){
        listener, epoll, {seed}, .due_ms = UINT64_MAX, .places = listener < 0 ? 0 : count_places()};
    return listener < 0 || poll_listener(port);
}

/* A child of fork() may hold the socket too, and then closing it would not take it out of epoll. */
static void free_place(struct websocket_port *port, size_t place)
{
    if (!port->streams[place])
        return;
    stream_end(port->streams[place], "its place is needed");
    stream_destroy(port->streams[place]);
    port->streams[place] = nullptr;
}

void port_close(struct websocket_port *port)
{
    for (size_t i = 0; i < port->places; i++)
        if (port->streams[i])
            stream_destroy(port->streams[i]);
    if (port->listener >= 0)
        close(port->listener);
}

void port_stir(struct websocket_port *port)
{
    port->due_ms = least(port->due_ms, port->reviewed_ms + STIRRED_MS);
}

/* Strangers may take half of the places. Returns port->places if members have all. */
static size_t find_place(const struct websocket_port *port)
{
    size_t oldest = port->places;
    size_t unused = port->places;
    size_t strangers = 0;

    for (size_t i = 0; i < port->places; i++) {
        const struct stream *stream = port->streams[i];

        if (!stream || stream->end) {
            unused = least(unused, i);
        } else if (!stream->is_member) {
            strangers++;
            if (oldest == port->places || stream->begun_ms < port->streams[oldest]->begun_ms)
                oldest = i;
        }
    }
    return unused < port->places && strangers < port->places / 2 ? unused : oldest;
}

static void take_caller(struct websocket_port *port, int descriptor)
{
    size_t place = find_place(port);
    struct stream *stream;
    uint8_t id[8];

    if (place == port->places) {
        close(descriptor);
        return;
    }
    free_place(port, place);
    stream = port->streams[place] = stream_create(port->epoll, descriptor, nullptr, nullptr, 0);
    if (!stream)
        return;
    put_fixed(id, splitmix_next(&port->random) << 16 | place, sizeof(id));
    stream->address = address_of_stream(id);
    stream->end_ms = stream->begun_ms + STRANGER_MS;
    port_stir(port);
}

void port_accept(struct websocket_port *port)
{
    for (int i = 0; i < ACCEPTED_AT_ONCE; i++) {
        int descriptor = accept4(port->listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (descriptor >= 0) {
            take_caller(port, descriptor);
            continue;
        }
        /* Without descriptors, the listener would stay ready, and the loop would spin. */
        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
            epoll_ctl(port->epoll, EPOLL_CTL_DEL, port->listener, nullptr);
            port->rest_ms = now_ms() + REST_MS;
            port_stir(port);
        }
        return;
    }
}

struct stream *port_find(const struct websocket_port *port, const struct gossip_address *address)
{
    size_t place = (size_t)get_fixed(address->ip + 14, 2);
    struct stream *stream = place < port->places ? port->streams[place] : nullptr;

    return stream && address_equal(&stream->address, address) ? stream : nullptr;
}

static void admit(struct websocket_port *port, struct stream *stream, const uint8_t *key)
{
    struct stream *oldest = nullptr;
    size_t count = 1;

    for (size_t i = 0; i < port->places; i++) {
        struct stream *other = port->streams[i];

        if (!other || other->end || !other->is_member ||
            memcmp(other->member, key, GOSSIP_KEY_SIZE) != 0)
            continue;
        count++;
        oldest = !oldest || other->begun_ms < oldest->begun_ms ? other : oldest;
    }
    if (oldest && count > MEMBER_STREAMS_MAX)
        stream_end(oldest, "the member has newer connections");
    stream->is_member = true;
    memcpy(stream->member, key, GOSSIP_KEY_SIZE);
}

static void find_members(struct websocket_port *port, const struct gossip *gossip, uint64_t now)
{
    struct gossip_peer peer;

    for (size_t i = 0; host_peer(gossip, i, &peer) == GOSSIP_OK; i++) {
        struct stream *stream = port_find(port, &peer.address);

        if (!stream || peer.state != GOSSIP_PEER_ALIVE || peer.heard_ms >= MEMBER_MS ||
            gossip_standing(gossip, peer.key) != GOSSIP_STANDING_MEMBER)
            continue;
        if (!stream->is_member)
            admit(port, stream, peer.key);
        stream->end_ms = now + MEMBER_MS - peer.heard_ms;
    }
}

void port_review(struct websocket_port *port, const struct gossip *gossip)
{
    uint64_t now = now_ms();

    if (now < port->due_ms)
        return;
    if (port->rest_ms != 0 && port->rest_ms <= now && !poll_listener(port))
        port->rest_ms = now + REST_MS;
    find_members(port, gossip, now);
    port->reviewed_ms = now;
    port->due_ms = port->rest_ms != 0 ? port->rest_ms : UINT64_MAX;
    port->members = port->strangers = 0;
    for (size_t i = 0; i < port->places; i++) {
        struct stream *stream = port->streams[i];

        if (stream && stream->is_member &&
            gossip_standing(gossip, stream->member) != GOSSIP_STANDING_MEMBER) {
            stream->is_member = false;
            stream->end_ms = now + STRANGER_MS;
        }
        if (!stream || stream->end || stream->end_ms <= now) {
            free_place(port, i);
            continue;
        }
        *(stream->is_member ? &port->members : &port->strangers) += 1;
        port->due_ms =
            least(port->due_ms, least(most(stream->end_ms, now + STIRRED_MS), now + REVIEW_MS));
    }
}
