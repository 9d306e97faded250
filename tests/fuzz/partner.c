#include "tests/fuzz/partner.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/renewal.h"
#include "gossip/values.h"

constexpr int QUEUED_MAX = 64;
constexpr int FIRST_VALUES = 6;
constexpr int RUNS_MAX = 8;

struct queue {
    uint8_t data[QUEUED_MAX][GOSSIP_DATAGRAM_MAX];
    size_t sizes[QUEUED_MAX];
    size_t taken;
    size_t added;
};

struct partner {
    struct gossip_transport transport;
    struct gossip_time time;
    struct partner_options options;
    struct gossip_store *store;
    struct gossip *gossip;
    struct gossip_cluster *renewed;
    struct queue in;
    struct queue out;
    unsigned puts;
};

static void add(struct queue *queue, const struct gossip_datagram *datagram)
{
    if (queue->added - queue->taken == QUEUED_MAX)
        return;
    memcpy(queue->data[queue->added % QUEUED_MAX], datagram->data, datagram->size);
    queue->sizes[queue->added++ % QUEUED_MAX] = datagram->size;
}

static int receive(struct gossip_transport *transport, struct gossip_datagram *ret_datagrams,
                   size_t capacity)
{
    struct partner *partner = (struct partner *)transport;
    struct queue *in = &partner->in;
    size_t count = 0;

    for (; count < capacity && in->taken < in->added; in->taken++)
        ret_datagrams[count++] =
            (struct gossip_datagram){partner->options.other, in->data[in->taken % QUEUED_MAX],
                                     in->sizes[in->taken % QUEUED_MAX]};
    return (int)count;
}

static void send_all(struct gossip_transport *transport, const struct gossip_datagram *datagrams,
                     size_t count)
{
    struct partner *partner = (struct partner *)transport;

    for (size_t i = 0; i < count; i++) {
        if (datagrams[i].address.port == partner->options.other.port)
            add(&partner->out, &datagrams[i]);
    }
}

static int poll_fd(struct gossip_transport *)
{
    return -1;
}

static void address_of(struct gossip_transport *, struct gossip_address *ret_address)
{
    *ret_address = (struct gossip_address){.port = 1};
}

static void stats_of(struct gossip_transport *, struct gossip_transport_stats *ret_stats)
{
    *ret_stats = (struct gossip_transport_stats){};
}

static void close_nothing(struct gossip_transport *)
{
}

static uint64_t now_of(struct gossip_time *time)
{
    return *((struct partner *)((char *)time - offsetof(struct partner, time)))->options.now_ms;
}

static int fixed_random(struct gossip_time *, uint8_t *buffer, size_t size)
{
    memset(buffer, 3, size);
    return GOSSIP_OK;
}

void partner_run(struct partner *partner)
{
    struct gossip_notice notice;
    struct gossip_result result;
    unsigned runs = 0;

    do {
        int error = gossip_run(partner->gossip);

        assert(error >= 0);
        while (gossip_result_pop(partner->gossip, &result) == 1 ||
               gossip_notice_pop(partner->gossip, &notice) == 1)
            continue;
    } while (++runs < RUNS_MAX && gossip_timeout_ms(partner->gossip) == 0);
}

static void put(struct partner *partner, size_t size)
{
    static const uint8_t data[6000];
    struct gossip_publication publication = {.size = sizeof(publication)};
    uint64_t ticket;
    char key[16];

    snprintf(key, sizeof(key), "key/%u", partner->puts++ % 5);
    publication.key = key;
    publication.deletes = partner->puts % 6 == 0;
    publication.data = publication.deletes ? nullptr : data;
    publication.data_size = publication.deletes ? 0 : size;
    gossip_publish_with(partner->gossip, &publication, &ticket);
}

static void renew(struct partner *partner)
{
    static const uint8_t seed[GOSSIP_SEED_SIZE] = {77};

    if (partner->renewed == nullptr) {
        int error = cluster_renew(partner->options.crypto, partner->options.cluster, seed, seed,
                                  &partner->renewed);

        assert(error == GOSSIP_OK);
    }
    gossip_members_ask(partner->gossip);
    gossip_renew_cluster(partner->gossip, partner->renewed, true);
}

/* The partner may refuse any of these: it can be out, or not know the victim. */
void partner_do(struct partner *partner, enum partner_deed deed)
{
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    uint64_t ticket;

    if (deed == PARTNER_PUTS || deed == PARTNER_WRITES_MUCH)
        put(partner, deed == PARTNER_PUTS ? 20 : 6000);
    else if (deed == PARTNER_PRUNES)
        gossip_prune(partner->gossip,
                     &(struct gossip_retention){.size = sizeof(struct gossip_retention),
                                                .prunes_unread = true},
                     &pruned);
    else if (deed == PARTNER_EVICTS)
        gossip_evict(partner->gossip, partner->options.victim, nullptr);
    else if (deed == PARTNER_REMOVES)
        gossip_remove(partner->gossip, partner->options.victim, 1, nullptr);
    else if (deed == PARTNER_RENEWS)
        renew(partner);
    else
        gossip_leave(partner->gossip, &ticket);
    partner_run(partner);
}

struct partner *partner_create(const struct partner_options *options)
{
    static const struct gossip_transport_ops transport = {poll_fd,    receive,  send_all,
                                                          address_of, stats_of, close_nothing};
    static const struct gossip_time_ops time = {now_of, now_of, fixed_random};
    struct partner *partner = calloc(1, sizeof(*partner));
    int error;

    assert(partner != nullptr);
    partner->transport.ops = &transport;
    partner->time.ops = &time;
    partner->options = *options;
    error = gossip_memory_open(&partner->store);
    assert(error == GOSSIP_OK);
    error = gossip_create(&(struct gossip_options){.size = sizeof(struct gossip_options),
                                                   .store = partner->store,
                                                   .transport = &partner->transport,
                                                   .time = &partner->time,
                                                   .identity = options->identity,
                                                   .crypto = options->crypto},
                          &partner->gossip);
    assert(error == GOSSIP_OK);
    for (unsigned i = 0; i < FIRST_VALUES; i++)
        put(partner, 20);
    partner_run(partner);
    partner_do(partner, PARTNER_PRUNES);
    partner_do(partner, PARTNER_PRUNES);
    assert(partner->gossip->node->floor.exists);
    error = gossip_joins_set(partner->gossip, &options->other, 1);
    assert(error == GOSSIP_OK);
    return partner;
}

void partner_destroy(struct partner *partner)
{
    if (partner == nullptr)
        return;
    gossip_destroy(partner->gossip);
    partner->store->ops->close(partner->store);
    gossip_cluster_destroy(partner->renewed);
    free(partner);
}

void partner_give(struct partner *partner, const struct gossip_datagram *datagram)
{
    add(&partner->in, datagram);
}

size_t partner_take(struct partner *partner, uint8_t ret_data[GOSSIP_DATAGRAM_MAX])
{
    struct queue *out = &partner->out;
    size_t place = out->taken % QUEUED_MAX;

    if (out->taken == out->added)
        return 0;
    out->taken++;
    memcpy(ret_data, out->data[place], out->sizes[place]);
    return out->sizes[place];
}
