/*
 * A virtual network: transports whose datagrams travel in virtual time, and links with faults.
 *
 * A host is a machine; hosts are numbered. A host has at most one open transport at a time, and may
 * open the next one at another address. A link leads from one host to another, in one direction. A
 * host may also have an access link, which all its datagrams share.
 * The seed and the order of calls determine everything that happens. Nothing here waits: time
 * passes only in virtual_network_advance().
 */
#ifndef GOSSIP_TRANSPORT_VIRTUAL_H
#define GOSSIP_TRANSPORT_VIRTUAL_H

#include "gossip/transport.h"

/* What a link does. Chance decides for each datagram alone, unless said otherwise; chances are in
 * millionths. All zero is a perfect link. Whether a datagram passes is decided once, in this order:
 * cut, flap, burst, loss, queue. Delay and damage are drawn for each copy. A fault is off if its
 * chance or its time is 0. It then draws no random number, so that the rest of a run stays the
 * same. */
struct virtual_link {
    uint32_t latency_ms; /* Delay of every datagram. */
    uint32_t jitter_ms;  /* Up to this much is added, evenly distributed. */
    uint32_t tail_ppm;   /* Chance that tail_ms is added. */
    uint32_t tail_ms;    /* Added once, then again at half the chance, up to ten times. */
    uint32_t loss_ppm;
    uint32_t burst_ppm; /* A burst begins: everything is lost for up to burst_ms. */
    uint32_t burst_ms;
    uint32_t duplicate_ppm; /* Up to duplicate_max more copies come, each with its own delay. */
    uint32_t duplicate_max; /* 0 means 1. */
    uint32_t reorder_ppm;   /* Delayed by up to reorder_ms more: later datagrams overtake it. */
    uint32_t reorder_ms;
    uint32_t corrupt_ppm;  /* 1 to 8 bits are flipped, or 1 to 8 bytes overwritten, anywhere. */
    uint32_t truncate_ppm; /* Cut short anywhere, or random bytes are added at the end. */
    uint32_t bandwidth;    /* Bytes a second; faster datagrams queue. 0: no limit. */
    uint32_t queue_size; /* Most bytes in the queue; more are lost. A datagram that finds the queue
                            empty always passes. 0 means 65536. */
    uint32_t flap_up_ms; /* Up for so long, then down, again and again; 0: always up. */
    uint32_t flap_down_ms; /* Down for so long. The link is up at first, when it is set. */
    uint32_t size_max;     /* Larger datagrams are lost; 0: none are. */
    bool is_cut;           /* Nothing passes. Datagrams already on their way arrive. */
};

/* The one line of a site. A datagram passes the access link of its sender, then the link between
 * the two hosts, and then the access link of its receiver. All zero: the host has none. */
struct virtual_access {
    uint32_t down; /* Bytes a second to the host, with the headers of IP and UDP; 0: no limit. */
    uint32_t up;   /* The same from the host. */
    uint32_t queue_ms;   /* Each direction queues what it sends in this time, and loses more. */
    uint32_t latency_ms; /* This and the rest apply to each direction, as in struct virtual_link. */
    uint32_t jitter_ms;
    uint32_t loss_ppm;
    uint32_t burst_ppm;
    uint32_t burst_ms;
    /* Hosts with the same site, if that is not 0, share one line. Datagrams between them pass
     * neither it nor their NATs. */
    uint32_t site;
};

/* What the headers of IPv4 and UDP add to each datagram on an access link. */
constexpr int VIRTUAL_HEADER_SIZE = 28;

/* The bytes that were offered to one direction of an access link, with headers and lost ones. */
struct virtual_load {
    uint64_t bytes;
    uint64_t datagrams;
    uint64_t waited_ms; /* By all datagrams together, in the queue. */
};

/* Counts of what happened to datagrams. */
struct virtual_network_stats {
    uint64_t sent;
    uint64_t delivered; /* Copies that reached an open transport, and injected datagrams. */
    uint64_t astray;    /* No open transport had the address. */
    uint64_t lost;      /* By a link's chance, by the tap, or held when the transport was closed. */
    uint64_t lost_in_bursts;
    uint64_t lost_in_cuts;  /* At links that are cut, and between parts. */
    uint64_t lost_in_flaps; /* At links that are down in a flap. */
    uint64_t lost_in_queues;
    uint64_t lost_at_nats;
    uint64_t duplicated; /* Copies made. */
    uint64_t reordered;
    uint64_t corrupted;
    uint64_t truncated;
    uint64_t delayed_by_tail;
    uint64_t queued; /* Datagrams that waited for bandwidth. */
    uint64_t
        shared_bytes; /* Offered to the lines that hosts share, as struct virtual_load counts. */
};

struct virtual_network;

/* Hosts have the numbers below host_max. Returns NULL when there is no memory. */
struct virtual_network *virtual_network_create(uint64_t seed, unsigned host_max);

/* Frees the network. Close its transports before. NULL is allowed. */
void virtual_network_destroy(struct virtual_network *network);

/* Opens a transport for host at address. The host must have no open transport, and no other open
 * transport may have the address (asserted). Closing the transport drops its inbox. The host keeps
 * the address until it opens at another one, or until another host opens there. Until then,
 * datagrams to the address still travel; they are delivered if the host is open again when they
 * arrive. NULL when there is no memory. */
struct gossip_transport *virtual_network_open(struct virtual_network *network, unsigned host,
                                              const struct gossip_address *address);

/* Changes the address at which others see host, without telling the host: like a router that
 * gets a new one. The transport of host must be open. The old address leads nowhere. */
void virtual_network_rebind(struct virtual_network *network, unsigned host,
                            const struct gossip_address *address);

/* Puts host behind a new NAT, which has forgotten all that an earlier one knew; timeout_ms 0:
 * behind none. Others see the host at another port. A datagram gets in only from an address to
 * which the host has sent within timeout_ms. Once there is no such address, the next mapping has a
 * new port. The NAT stays when the transport is closed. */
void virtual_network_set_nat(struct virtual_network *network, unsigned host, uint32_t timeout_ms);

/* Holds back what host sends from now on, until virtual_network_release(). The simulator uses this
 * while the host's process waits for its disk. The tap sees held datagrams at once. Closing the
 * transport drops them. */
void virtual_network_hold(struct virtual_network *network, unsigned host);
void virtual_network_release(struct virtual_network *network, unsigned host);

/* Whether host is held. Its transport may be closed; then it is not held. */
bool virtual_network_is_held(const struct virtual_network *network, unsigned host);

/* Sets what links do that have no settings of their own. At first they are perfect. */
void virtual_network_set_default(struct virtual_network *network, const struct virtual_link *link);

/* Sets what the link from one host to another does from now on; NULL: as the default again. The
 * link starts anew, with an empty queue and in no burst. Returns false, and changes nothing, when
 * there is no memory. */
bool virtual_network_set_link(struct virtual_network *network, unsigned from, unsigned to,
                              const struct virtual_link *link);
struct virtual_link virtual_network_link(const struct virtual_network *network, unsigned from,
                                         unsigned to);

/* Gives host an access link from now on, with empty queues. */
void virtual_network_set_access(struct virtual_network *network, unsigned host,
                                const struct virtual_access *access);

/* What has gone to host and come from it since the network was made, also without an access link.
 */
struct virtual_load virtual_network_down(const struct virtual_network *network, unsigned host);
struct virtual_load virtual_network_up(const struct virtual_network *network, unsigned host);

/* Puts a host into a part of the network. Hosts in different parts do not hear each other, whatever
 * their links do. Datagrams lost between parts count as lost in cuts. All hosts are in part 0 at
 * first. */
void virtual_network_set_part(struct virtual_network *network, unsigned host, unsigned part);

/* Tells when the next datagram arrives; UINT64_MAX if none is on its way. */
uint64_t virtual_network_due(const struct virtual_network *network);

/* Lets time pass until now_ms; time never goes back. Datagrams that are due move to the inboxes of
 * their hosts, in the order of arrival. Those that arrive at the same time keep the order in which
 * they were sent. */
void virtual_network_advance(struct virtual_network *network, uint64_t now_ms);

/* Takes the next host whose inbox has got datagrams, in the order in which that happened. Each host
 * comes once, and is skipped if its inbox is empty again. Returns false if there is none. */
bool virtual_network_take_woken(struct virtual_network *network, unsigned *ret_host);

/* Returns how many datagrams wait in the inbox of host. */
size_t virtual_network_waiting(const struct virtual_network *network, unsigned host);

/* Called with each datagram that is sent, before any fault. to is the host that has the address, or
 * UINT_MAX if none has it. Returns whether the datagram is to be lost. */
typedef bool virtual_network_tap(void *context, unsigned from, unsigned to,
                                 const struct gossip_datagram *datagram);
void virtual_network_set_tap(struct virtual_network *network, virtual_network_tap *tap,
                             void *context);

/* Puts a datagram into the inbox of host at once, with from as its sender. If the transport of host
 * is closed, the datagram counts as astray. Returns false when there is no memory. */
bool virtual_network_inject(struct virtual_network *network, unsigned host,
                            const struct gossip_address *from, const uint8_t *data, size_t size);

/* Returns how many datagrams or copies were lost because memory ran out in a send. */
uint64_t virtual_network_failures(const struct virtual_network *network);

void virtual_network_stats(const struct virtual_network *network,
                           struct virtual_network_stats *ret_stats);

#endif
