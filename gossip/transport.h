/*
 * Transports: what carries datagrams. These may be lost, doubled, late or altered. This header also
 * has the table of functions for time and randomness.
 *
 * Calls never overlap and never block. There are two exceptions: the two functions that look up
 * names, and randomness in the machine's first moments. A transport belongs to the thread of its
 * gossip; any thread may use the machine's time.
 */
#ifndef GOSSIP_TRANSPORT_H
#define GOSSIP_TRANSPORT_H

#include "gossip/limits.h"
#include "gossip/store.h"

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A transport: defined below. */
struct gossip_transport;

/* A datagram on its way. */
struct gossip_datagram {
    struct gossip_address address; /* The receiver, or the sender. */
    const uint8_t *data;
    size_t size;
};

/* What has happened to datagrams outside the node, since the transport was opened. */
struct gossip_transport_stats {
    uint64_t sent;
    uint64_t sent_bytes;
    uint64_t
        send_failed; /* The system refused: no route, no permission, no room. Not sent again. */
    uint64_t received;
    uint64_t received_bytes;
    uint64_t receive_failed; /* Reading failed, or the sender has no address to answer to. */
    uint64_t overrun; /* The kernel dropped them: we were too slow, or their checksum was wrong. */
};

/*
 * Functions of a transport. examples/transport_serial.c has them for a stream of bytes.
 *
 * A transport must carry datagrams of at least GOSSIP_HELLO_SIZE (512) bytes. A node sends up to
 * GOSSIP_DATAGRAM_MAX (1,200), and changes to smaller datagrams if the large ones get lost.
 *
 * If your medium has no IP addresses, make them up: for example, ip[0] = 0xfd, the number of the
 * station in the last bytes, and port 1. Nodes save addresses and pass them on, so an address must
 * mean the same station at every node, also after a restart. Avoid port 0, the addresses :: and
 * ::ffff:0.0.0.0, and fe80::/64, which have meanings of their own. If you cannot reach the address
 * of a datagram, drop it.
 */
struct gossip_transport_ops {
    /* A descriptor that is readable when a datagram may wait; -1 if there is none. */
    int (*poll_fd)(struct gossip_transport *transport);

    /* Shows up to capacity of the waiting datagrams in ret_datagrams, perhaps not all that wait.
     * Their data is lent until the next receive. Of a datagram longer than GOSSIP_DATAGRAM_MAX,
     * shows the first GOSSIP_DATAGRAM_MAX + 1 bytes. Returns how many, 0 if none waits. Errors of
     * the network are counted and never returned. IO only if the transport can never work again. */
    int (*receive)(struct gossip_transport *transport, struct gossip_datagram *ret_datagrams,
                   size_t capacity);

    /* Sends each datagram if the system lets it. What the system refuses is counted. */
    void (*send)(struct gossip_transport *transport, const struct gossip_datagram *datagrams,
                 size_t count);

    /* The address that the transport is bound to, with its real port if the system chose that; the
     * first of several. It may stand for all addresses of the machine, which nobody can join. */
    void (*address)(struct gossip_transport *transport, struct gossip_address *ret_address);

    void (*stats)(struct gossip_transport *transport, struct gossip_transport_stats *ret_stats);

    void (*close)(struct gossip_transport *transport);
};

/* An implementation embeds this as its first member. */
struct gossip_transport {
    const struct gossip_transport_ops *ops;
};

/* Closes any transport, after its gossip was destroyed. NULL is allowed. */
void gossip_transport_close(struct gossip_transport *transport);

/*
 * Opens UDP sockets on listen: "ADDR:PORT", "[ADDR]:PORT", "NAME:PORT" (which asks the system's
 * resolver and so may wait), or ":PORT" for all addresses of both families ("0.0.0.0" and "[::]"
 * mean one family alone). Port 0 lets the system choose. If the system has only just got an IPv6
 * address, the call waits for it for some seconds. On failure ret_explanation (unless NULL) tells
 * in one line what is wrong and what to do next. INVALID (not an address), NOT_FOUND (the name has
 * no address, or none of this machine), IN_USE (port taken), PERMISSION (the port is reserved), IO,
 * NOMEM. *ret_transport is the caller's to close. While an address answers no greeting, the
 * transport now and then tries it from a further socket, of which at most eight are open.
 */
int gossip_udp_open(const char *listen, char *ret_explanation, size_t size,
                    struct gossip_transport **ret_transport);

/*
 * Looks up all addresses of "ADDR:PORT", "[ADDR]:PORT" or "NAME:PORT". Asks the system's resolver
 * and so may wait: call it before the loop runs. Returns how many (at least 1, at most capacity).
 * INVALID (also port 0, or no name), NOT_FOUND, IO (the resolver cannot be asked), NOMEM.
 */
int gossip_udp_resolve(const char *text, struct gossip_address *ret_addresses, size_t capacity,
                       char *ret_explanation, size_t size);

/* Removes those addresses at which this UDP transport itself listens, and returns how many are
 * left. A peer may name one of them: each machine with Docker has the same address, for example. If
 * the transport listens on all addresses, loopback and link-local ones may stay. */
size_t gossip_udp_drop_own(struct gossip_transport *transport, struct gossip_address *addresses,
                           size_t count);

/* Longest text of an address, with its final NUL: "[v6]:65535". */
enum { GOSSIP_ADDRESS_TEXT_MAX = 56 };

/* Writes "127.0.0.1:7001" or "[::1]:7001", and a final NUL. Cannot fail. */
void gossip_address_to_text(const struct gossip_address *address,
                            char ret_text[GOSSIP_ADDRESS_TEXT_MAX]);

/* Time and randomness: defined below. */
struct gossip_time;

/* Functions for time and randomness. */
struct gossip_time_ops {
    /* Milliseconds since some moment, never backwards; goes on while the machine sleeps. */
    uint64_t (*monotonic_ms)(struct gossip_time *time);

    /* Milliseconds since 1970, as far as the machine knows. May jump either way. */
    uint64_t (*wall_ms)(struct gossip_time *time);

    /* Fills buffer with bits nobody can guess. IO if there are none. */
    int (*random)(struct gossip_time *time, uint8_t *buffer, size_t size);
};

/* An implementation embeds this as its first member. */
struct gossip_time {
    const struct gossip_time_ops *ops;
};

/* The machine's clocks and randomness, for any thread. Never freed, never NULL. */
struct gossip_time *gossip_system_time(void);

/* Bytes of the id of a boot. */
enum { GOSSIP_BOOT_ID_SIZE = 16 };

/* Writes an id that changes whenever the machine boots; all zero if the system does not tell. */
void gossip_system_boot(uint8_t ret_id[GOSSIP_BOOT_ID_SIZE]);

#ifdef __cplusplus
}
#endif

#endif
