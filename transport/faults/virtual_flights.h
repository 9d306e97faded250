/*
 * Datagrams of a virtual network: lists of them, a pool of unused ones, and a queue of those on
 * their way, in the order of arrival. There are many and they live briefly, so their memory is
 * reused.
 */
#ifndef GOSSIP_TRANSPORT_VIRTUAL_FLIGHTS_H
#define GOSSIP_TRANSPORT_VIRTUAL_FLIGHTS_H

#include "gossip/transport.h"

/* One byte more than a node may send, so that the node notices a datagram that is too long. */
constexpr int FLIGHT_SIZE_MAX = GOSSIP_DATAGRAM_MAX + 1;

/* A datagram on its way, in an inbox, or lent to its receiver. */
struct flight {
    struct flight *next;
    struct gossip_address from;
    struct gossip_address to;
    bool is_on_access; /* It has entered the access link of its receiver. */
    bool is_local;     /* It stays within a site. */
    size_t size;
    uint8_t data[FLIGHT_SIZE_MAX];
};

/* Empty when all zero. */
struct flights {
    struct flight *first;
    struct flight *last;
    size_t count;
};

void flights_append(struct flights *flights, struct flight *flight);
struct flight *flights_take(struct flights *flights); /* Takes the first; there must be one. */

struct departure {
    uint64_t due_ms;
    uint64_t number; /* Orders datagrams that are due at the same time. */
    struct flight *flight;
};

/* Datagrams on their way, and unused ones. All zero at first. */
struct sky {
    struct departure *heap;
    size_t count; /* On their way. */
    size_t capacity;
    uint64_t departures;
    struct flights unused;
};

void sky_clear(struct sky *sky);

/* Returns a flight for sky_depart(), with undefined contents. NULL when there is no memory. */
struct flight *sky_get(struct sky *sky);

/* Takes back flights that are no longer needed. Keeps many of them for sky_get(). */
void sky_put(struct sky *sky, struct flight *flight);
void sky_put_all(struct sky *sky, struct flights *flights);

/* Sends a flight on its way. It must be the one that sky_get() or sky_arrive() has just returned.
 */
void sky_depart(struct sky *sky, struct flight *flight, uint64_t due_ms);

/* sky_due() tells when the next flight arrives; UINT64_MAX if none is on its way. sky_arrive()
 * takes that flight; there must be one. Of flights that are due at the same time, the first to
 * depart arrives first. */
uint64_t sky_due(const struct sky *sky);
struct flight *sky_arrive(struct sky *sky);

#endif
