/*
 * Faults on purpose, for experiments: a transport around another one. It loses, delays and
 * duplicates datagrams, by peer and direction. Before faults_set() it changes nothing. The library
 * does not contain it.
 */
#ifndef TRANSPORT_FAULTS_H
#define TRANSPORT_FAULTS_H

#include "gossip/gossip.h"
#include "gossip/transport.h"

constexpr int FAULTS_MAX = 256;           /* Faults of one transport. */
constexpr int FAULTS_ON_THEIR_WAY = 4096; /* Delayed datagrams at a time: 5 MiB. More are lost. */
constexpr int FAULTS_TIME_MAX_MS = 60000;

/* What happens to datagrams of a peer, or of all peers. Chance decides for each datagram alone.
 * Chances are in millionths. */
struct fault {
    bool is_any_peer;
    /* Unless is_any_peer. Port 0 means all ports of the IP address. Another port means the node
     * that is heard there, also at its spare ports. */
    struct gossip_address peer;
    bool is_in;  /* Applies to datagrams from the peer. */
    bool is_out; /* Applies to datagrams to the peer. */
    bool is_cut; /* Nothing passes. Delayed datagrams are lost too. */
    uint32_t loss_ppm;
    uint32_t duplicate_ppm; /* A second copy comes, with its own delay. */
    uint32_t latency_ms;
    uint32_t jitter_ms; /* Up to this much is added to latency_ms. */
};

struct faults_stats {
    uint64_t cut;
    uint64_t lost; /* By chance. */
    uint64_t duplicated;
    uint64_t delayed;
    uint64_t overflowed; /* Lost: too many were delayed, or memory ran out. */
    /* Present faults that name a port at which no node is known, while one is at another port of
     * that address. It may be the one that was meant. */
    uint64_t unmatched;
};

/* Puts a transport around inner. Closing *ret_transport closes inner too. time is lent until then.
 * IO, NOMEM: then inner stays the caller's. */
int faults_open(struct gossip_transport *inner, struct gossip_time *time,
                struct gossip_transport **ret_transport);

/* Replaces all faults by a copy of these. If several match a datagram, the first one applies. At
 * most FAULTS_MAX, asserted. */
void faults_set(struct gossip_transport *transport, const struct fault *faults, size_t count);

/* Call this after faults_set() for each member whose address is known. Otherwise a fault learns who
 * is at its port only from the next datagram, and one from a spare port may come first. */
void faults_note_node(struct gossip_transport *transport, const struct gossip_address *address,
                      const uint8_t node[GOSSIP_ID_SIZE]);

void faults_stats(const struct gossip_transport *transport, struct faults_stats *ret_stats);

#endif
