/*
 * A transport of one's own: two nodes at the ends of a serial line. A pseudo-terminal stands in for
 * the cable. For a real one, open /dev/ttyUSB0 or the like with O_NOCTTY, and give tcsetattr() the
 * raw settings of main() and a speed from cfsetspeed().
 *
 * A line carries bytes, so we mark where each datagram ends, as SLIP does (RFC 1055). We need no
 * checksum and no retries: a node drops a damaged datagram, and asks again for what it lacks.
 *
 *     cc transport_serial.c $(pkg-config --cflags --libs gossip)
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "gossip/gossip.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <termios.h>
#include <unistd.h>

enum { END = 0xc0, ESCAPE = 0xdb, ESCAPED_END = 0xdc, ESCAPED_ESCAPE = 0xdd };
enum { FRAME_MAX = 2 * GOSSIP_DATAGRAM_MAX + 2 };

struct serial {
    struct gossip_transport base;
    struct gossip_transport_stats stats;
    struct gossip_address own, other;
    int line;
    int ready; /* Readable if the line has bytes for us, or has room for the bytes that wait. */

    uint8_t in[GOSSIP_DATAGRAM_MAX + 1]; /* The datagram that is arriving. */
    size_t in_size;
    bool is_escaped;

    uint8_t out[2 * FRAME_MAX]; /* Short, because on a slow line a queue delays all answers. */
    size_t out_size;
};

/* A line has no addresses, so we number the stations: [fd00::1]:1, [fd00::2]:1 and so on. */
static struct gossip_address address_of(uint8_t station)
{
    return (struct gossip_address){.ip = {0xfd, [15] = station}, .port = 1};
}

static bool is_passing(ssize_t result)
{
    return result < 0 && (errno == EAGAIN || errno == EINTR);
}

/* Writes as much as the line takes. Returns false if the line is broken. */
static bool flush(struct serial *serial)
{
    ssize_t written;

    if (serial->out_size == 0)
        return true;
    written = write(serial->line, serial->out, serial->out_size);
    if (written > 0) {
        serial->out_size -= (size_t)written;
        memmove(serial->out, serial->out + written, serial->out_size);
    } else if (!is_passing(written)) {
        return false;
    }
    struct epoll_event wanted = {.events = EPOLLIN | (serial->out_size > 0 ? EPOLLOUT : 0)};
    return epoll_ctl(serial->ready, EPOLL_CTL_MOD, serial->line, &wanted) == 0;
}

static void add_frame(struct serial *serial, const uint8_t *data, size_t size)
{
    serial->out[serial->out_size++] = END; /* Ends any noise that the line has picked up. */
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = data[i];

        if (byte == END || byte == ESCAPE) {
            serial->out[serial->out_size++] = ESCAPE;
            byte = byte == END ? ESCAPED_END : ESCAPED_ESCAPE;
        }
        serial->out[serial->out_size++] = byte;
    }
    serial->out[serial->out_size++] = END;
}

static void serial_send(struct gossip_transport *transport, const struct gossip_datagram *datagrams,
                        size_t count)
{
    struct serial *serial = (struct serial *)transport;

    for (size_t i = 0; i < count; i++) {
        const struct gossip_datagram *datagram = &datagrams[i];
        /* The node also tries members that it has only heard of. This line leads to one station. */
        bool can_go = datagram->address.port == serial->other.port &&
                      memcmp(datagram->address.ip, serial->other.ip, 16) == 0 &&
                      serial->out_size + 2 * datagram->size + 2 <= sizeof(serial->out);

        if (can_go)
            add_frame(serial, datagram->data, datagram->size);
        if (can_go && flush(serial)) {
            serial->stats.sent++;
            serial->stats.sent_bytes += datagram->size;
        } else {
            serial->stats.send_failed++;
        }
    }
}

/* Returns the size of the datagram that this byte completes, or 0. */
static size_t take_byte(struct serial *serial, uint8_t byte)
{
    size_t size = serial->in_size;
    bool was_escaped = serial->is_escaped;

    serial->is_escaped = byte == ESCAPE;
    if (byte == END) {
        serial->in_size = 0;
        return size;
    }
    if (byte != ESCAPE && size < sizeof(serial->in))
        serial->in[serial->in_size++] = !was_escaped ? byte : byte == ESCAPED_END ? END : ESCAPE;
    return 0;
}

/* Reads byte by byte. The next datagram then stays in the kernel, and the descriptor readable. */
static int serial_receive(struct gossip_transport *transport, struct gossip_datagram *ret_datagrams,
                          size_t capacity)
{
    struct serial *serial = (struct serial *)transport;

    if (!flush(serial))
        return GOSSIP_ERR_IO;
    for (int i = 0; capacity > 0 && i < FRAME_MAX; i++) { /* Endless noise must not hold us. */
        uint8_t byte;
        ssize_t got = read(serial->line, &byte, 1);
        size_t size;

        if (got != 1)
            return is_passing(got) ? 0 : GOSSIP_ERR_IO;
        size = take_byte(serial, byte);
        if (size > 0) {
            *ret_datagrams = (struct gossip_datagram){serial->other, serial->in, size};
            serial->stats.received++;
            serial->stats.received_bytes += size;
            return 1;
        }
    }
    return 0;
}

static int serial_poll_fd(struct gossip_transport *transport)
{
    return ((struct serial *)transport)->ready;
}

static void serial_address(struct gossip_transport *transport, struct gossip_address *ret_address)
{
    *ret_address = ((struct serial *)transport)->own;
}

static void serial_stats(struct gossip_transport *transport,
                         struct gossip_transport_stats *ret_stats)
{
    *ret_stats = ((struct serial *)transport)->stats;
}

static void serial_close(struct gossip_transport *transport)
{
    struct serial *serial = (struct serial *)transport;

    close(serial->ready);
    close(serial->line);
    free(serial);
}

/* The transport takes over the descriptor, which may be that of any stream of bytes. With a socket,
 * ignore SIGPIPE, or the program ends when the other side closes. */
static struct gossip_transport *serial_open(int line, uint8_t own, uint8_t other)
{
    static const struct gossip_transport_ops ops = {
        .poll_fd = serial_poll_fd,
        .receive = serial_receive,
        .send = serial_send,
        .address = serial_address,
        .stats = serial_stats,
        .close = serial_close,
    };
    struct serial *serial = malloc(sizeof(*serial));
    int ready = epoll_create1(EPOLL_CLOEXEC);

    if (!serial || ready < 0 || fcntl(line, F_SETFL, O_NONBLOCK) < 0 ||
        epoll_ctl(ready, EPOLL_CTL_ADD, line, &(struct epoll_event){.events = EPOLLIN}) < 0)
        err(EXIT_FAILURE, "cannot use the line");
    *serial = (struct serial){.base = {&ops}, .line = line, .ready = ready};
    serial->own = address_of(own);
    serial->other = address_of(other);
    return &serial->base;
}

/* The rest is a program like embed.c. */
struct node {
    struct gossip_store *store;
    struct gossip_transport *transport;
    struct gossip_identity *identity;
    struct gossip *gossip;
};

static int check(int result, const char *what)
{
    if (result < 0)
        errx(EXIT_FAILURE, "%s: %s", what, gossip_strerror(result));
    return result;
}

static void start(struct node *node, const struct gossip_cluster *cluster, const char *name,
                  const struct gossip_address *join)
{
    struct gossip_options options = {.size = sizeof(options), .time = gossip_system_time()};

    check(gossip_memory_open(&node->store), "store");
    check(gossip_identity_create(cluster, name, 0, options.time, &node->identity), "identity");
    options.store = node->store;
    options.transport = node->transport;
    options.identity = node->identity;
    options.joins = join;
    options.join_count = join != NULL;
    check(gossip_create(&options, &node->gossip), "node");
}

static void end(struct node *node)
{
    gossip_destroy(node->gossip);
    gossip_identity_destroy(node->identity);
    gossip_transport_close(node->transport);
    gossip_store_close(node->store);
}

static void turn(const struct node *a, const struct node *b)
{
    struct pollfd fds[] = {{.fd = gossip_poll_fd(a->gossip), .events = POLLIN},
                           {.fd = gossip_poll_fd(b->gossip), .events = POLLIN}};
    unsigned a_ms = (unsigned)gossip_timeout_ms(a->gossip); /* -1 (no limit) is the largest. */
    unsigned b_ms = (unsigned)gossip_timeout_ms(b->gossip);

    (void)poll(fds, 2, (int)(a_ms < b_ms ? a_ms : b_ms)); /* If interrupted, the next turn waits. */
    check(gossip_run(a->gossip), "run");
    check(gossip_run(b->gossip), "run");
}

int main(void)
{
    static uint8_t message[50000], noise[2000];
    struct termios raw = {.c_cflag = CREAD | CLOCAL};
    struct gossip_address first = address_of(1);
    struct gossip_cluster *cluster;
    struct gossip_event event;
    struct node a, b;
    uint64_t ticket;
    int ends[2];

    cfmakeraw(&raw); /* Otherwise the terminal would echo bytes, and change some. */
    if (openpty(&ends[0], &ends[1], NULL, &raw, NULL) < 0 ||
        write(ends[0], noise, sizeof(noise)) < 0)
        err(EXIT_FAILURE, "cannot make a line");
    a.transport = serial_open(ends[0], 1, 2);
    b.transport = serial_open(ends[1], 2, 1);
    check(gossip_cluster_create(gossip_system_time(), &cluster), "cluster");
    start(&a, cluster, "a", NULL);
    start(&b, cluster, "b", &first);

    for (size_t i = 0; i < sizeof(message); i++)
        message[i] = (uint8_t)i;
    check(gossip_publish(a.gossip, message, sizeof(message), &ticket), "publish");
    while (check(gossip_event_pop(b.gossip, &event), "event") == 0)
        turn(&a, &b);
    if (event.size != sizeof(message) || memcmp(event.data, message, event.size) != 0)
        errx(EXIT_FAILURE, "the event has changed on its way");
    printf("b has received %zu bytes over the line\n", event.size);

    end(&b);
    end(&a);
    gossip_cluster_destroy(cluster);
    return EXIT_SUCCESS;
}
