#include "transport/faults/faults.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "gossip/base/random.h"
#include "gossip/format/datagram.h"
#include "gossip/gossip.h"
#include "transport/address.h"
#include "transport/faults/virtual_flights.h"

constexpr int BATCH_MAX = 64;
constexpr int CHANCES = 1000000;

/* The sender of each outgoing datagram, and the receiver of each incoming one. */
static const struct gossip_address nobody;

/* A node that gets no answer tries a spare port (spares.h). A fault that names a port follows it
 * there. Its id tells it from other nodes at that IP address. */
struct target {
    bool is_known;
    uint8_t node[GOSSIP_ID_SIZE]; /* Of the node that was last at the named port. */
    uint16_t spare_port;          /* Another port at which that node was last heard; 0: none. */
    bool has_neighbour;           /* Some node has been at another port. */
};

struct faults_transport {
    struct gossip_transport base;
    struct gossip_transport *inner;
    struct gossip_time *time;
    struct random_source random;
    struct fault faults[FAULTS_MAX];
    struct target targets[FAULTS_MAX]; /* One for each fault. */
    size_t count;
    struct wire_arena arena;
    struct sky sky;       /* Delayed datagrams, of both directions. */
    struct flights shown; /* Shown to the caller; lent until the next receive. */
    struct faults_stats stats;
    int poll;  /* An epoll descriptor for the inner transport and the timer. */
    int timer; /* Expires when the next delayed datagram is due. */
};

static struct faults_transport *faults_of(const struct gossip_transport *transport)
{
    /* base is the first member. Dropping const is safe, because no transport is itself const. */
    union {
        const struct gossip_transport *transport;
        struct faults_transport *faults;
    } same = {transport};

    return same.faults;
}

static uint64_t now_ms(const struct faults_transport *faults)
{
    return faults->time->ops->monotonic_ms(faults->time);
}

static bool has_ip(const struct fault *fault, const struct gossip_address *address)
{
    return memcmp(fault->peer.ip, address->ip, sizeof(address->ip)) == 0;
}

static bool is_peer(const struct fault *fault, const struct target *target,
                    const struct gossip_address *address)
{
    return fault->is_any_peer ||
           (has_ip(fault, address) && (fault->peer.port == 0 || fault->peer.port == address->port ||
                                       target->spare_port == address->port));
}

static bool names_port_at(const struct fault *fault, const struct gossip_address *address)
{
    return !fault->is_any_peer && fault->peer.port != 0 && has_ip(fault, address);
}

void faults_note_node(struct gossip_transport *transport, const struct gossip_address *address,
                      const uint8_t node[GOSSIP_ID_SIZE])
{
    struct faults_transport *faults = faults_of(transport);

    for (size_t i = 0; i < faults->count; i++) {
        struct target *target = &faults->targets[i];
        bool is_target = target->is_known && memcmp(target->node, node, GOSSIP_ID_SIZE) == 0;

        if (!names_port_at(&faults->faults[i], address))
            continue;
        if (address->port == faults->faults[i].peer.port) {
            *target =
                (struct target){.is_known = true, .spare_port = is_target ? target->spare_port : 0};
            memcpy(target->node, node, GOSSIP_ID_SIZE);
        } else if (is_target) {
            target->spare_port = address->port;
        } else {
            target->spare_port = address->port == target->spare_port ? 0 : target->spare_port;
            target->has_neighbour = true;
        }
    }
}

static void note_sender(struct faults_transport *faults, const struct gossip_datagram *datagram)
{
    uint8_t node[GOSSIP_ID_SIZE];
    size_t i = 0;

    while (i < faults->count && !names_port_at(&faults->faults[i], &datagram->address))
        i++;
    if (i < faults->count && datagram_sender(gossip_crypto_sodium(), datagram->data, datagram->size,
                                             &faults->arena, node))
        faults_note_node(&faults->base, &datagram->address, node);
}

/* Returns the first fault that applies to a datagram, or NULL. */
static const struct fault *find(const struct faults_transport *faults,
                                const struct gossip_address *peer, bool is_out)
{
    for (size_t i = 0; i < faults->count; i++) {
        const struct fault *fault = &faults->faults[i];

        if ((is_out ? fault->is_out : fault->is_in) && is_peer(fault, &faults->targets[i], peer))
            return fault;
    }
    return nullptr;
}

static bool happens(struct faults_transport *faults, uint32_t ppm)
{
    return ppm > 0 && random_below(&faults->random, CHANCES) < ppm;
}

/* Makes the descriptor readable when the next delayed datagram is due. */
static void set_timer(struct faults_transport *faults)
{
    uint64_t due_ms = sky_due(&faults->sky);
    uint64_t time_ms = now_ms(faults);
    struct itimerspec timer = {};
    int result;

    if (due_ms != UINT64_MAX && due_ms <= time_ms) {
        timer.it_value.tv_nsec = 1; /* At once; 0 would stop the timer. */
    } else if (due_ms != UINT64_MAX) {
        timer.it_value.tv_sec = (time_t)((due_ms - time_ms) / 1000);
        timer.it_value.tv_nsec = (long)((due_ms - time_ms) % 1000) * 1000000;
    }
    result = timerfd_settime(faults->timer, 0, &timer, nullptr);
    assert(result == 0); /* Fails only for invalid arguments. */
    (void)result;
}

static void depart(struct faults_transport *faults, const struct fault *fault,
                   const struct gossip_datagram *datagram, bool is_out)
{
    uint64_t delay_ms = fault->latency_ms;
    struct flight *flight = nullptr;

    if (fault->jitter_ms > 0)
        delay_ms += random_below(&faults->random, (uint64_t)fault->jitter_ms + 1);
    if (faults->sky.count < FAULTS_ON_THEIR_WAY)
        flight = sky_get(&faults->sky);
    if (flight == nullptr) {
        faults->stats.overflowed++;
        return;
    }
    flight->from = is_out ? nobody : datagram->address;
    flight->to = is_out ? datagram->address : nobody;
    assert(datagram->size <= sizeof(flight->data));
    flight->size = datagram->size;
    memcpy(flight->data, datagram->data, datagram->size);
    if (delay_ms > 0)
        faults->stats.delayed++;
    sky_depart(&faults->sky, flight, now_ms(faults) + delay_ms);
}

/* Applies the faults to a datagram. Returns whether it passes now; false if it is lost or
 * delayed. */
static bool passes(struct faults_transport *faults, const struct gossip_datagram *datagram,
                   bool is_out)
{
    const struct fault *fault = find(faults, &datagram->address, is_out);
    bool is_late;

    if (fault == nullptr)
        return true;
    if (fault->is_cut) {
        faults->stats.cut++;
        return false;
    }
    if (happens(faults, fault->loss_ppm)) {
        faults->stats.lost++;
        return false;
    }
    is_late = fault->latency_ms > 0 || fault->jitter_ms > 0;
    if (happens(faults, fault->duplicate_ppm)) {
        faults->stats.duplicated++;
        depart(faults, fault, datagram, is_out);
    }
    if (is_late)
        depart(faults, fault, datagram, is_out);
    return !is_late;
}

static bool is_out(const struct flight *flight)
{
    return flight->from.port == 0;
}

/* Takes delayed datagrams that are due. Sends the outgoing ones, and shows up to capacity incoming
 * ones. */
static size_t arrive(struct faults_transport *faults, struct gossip_datagram *ret_datagrams,
                     size_t capacity)
{
    size_t count = 0;

    while (count < capacity && sky_due(&faults->sky) <= now_ms(faults)) {
        struct flight *flight = sky_arrive(&faults->sky);
        struct gossip_datagram datagram = {is_out(flight) ? flight->to : flight->from, flight->data,
                                           flight->size};
        const struct fault *fault = find(faults, &datagram.address, is_out(flight));

        if (fault != nullptr && fault->is_cut) {
            faults->stats.cut++;
            sky_put(&faults->sky, flight);
        } else if (is_out(flight)) {
            faults->inner->ops->send(faults->inner, &datagram, 1);
            sky_put(&faults->sky, flight);
        } else {
            flights_append(&faults->shown, flight);
            ret_datagrams[count++] = datagram;
        }
    }
    return count;
}

static int faults_poll_fd(struct gossip_transport *transport)
{
    return faults_of(transport)->poll;
}

/* Shows delayed datagrams before new ones, because they were due earlier. */
static int faults_receive(struct gossip_transport *transport, struct gossip_datagram *ret_datagrams,
                          size_t capacity)
{
    struct faults_transport *faults = faults_of(transport);
    size_t shown;
    int count = 1;

    if (capacity == 0)
        return 0;
    sky_put_all(&faults->sky, &faults->shown);
    shown = arrive(faults, ret_datagrams, capacity);
    /* Another receive would overwrite the data of the last one. So we call it again only while we
     * show nothing of the inner transport. */
    while (shown < capacity && count > 0) {
        size_t before = shown;

        count = faults->inner->ops->receive(faults->inner, ret_datagrams + shown, capacity - shown);
        for (int i = 0; i < count; i++) {
            struct gossip_datagram datagram = ret_datagrams[before + (size_t)i];

            note_sender(faults, &datagram);
            if (passes(faults, &datagram, false))
                ret_datagrams[shown++] = datagram;
        }
        if (shown > before)
            break;
    }
    set_timer(faults);
    return count < 0 && shown == 0 ? count : (int)shown;
}

static void faults_send(struct gossip_transport *transport, const struct gossip_datagram *datagrams,
                        size_t count)
{
    struct faults_transport *faults = faults_of(transport);
    struct gossip_datagram passing[BATCH_MAX];
    size_t passed = 0;

    for (size_t i = 0; i < count; i++) {
        if (passes(faults, &datagrams[i], true))
            passing[passed++] = datagrams[i];
        if (passed == BATCH_MAX || (passed > 0 && i + 1 == count)) {
            faults->inner->ops->send(faults->inner, passing, passed);
            passed = 0;
        }
    }
    set_timer(faults);
}

static void faults_address(struct gossip_transport *transport, struct gossip_address *ret_address)
{
    struct faults_transport *faults = faults_of(transport);

    faults->inner->ops->address(faults->inner, ret_address);
}

static void faults_inner_stats(struct gossip_transport *transport,
                               struct gossip_transport_stats *ret_stats)
{
    struct faults_transport *faults = faults_of(transport);

    faults->inner->ops->stats(faults->inner, ret_stats);
}

/* Frees everything except the inner transport. */
static void put_away(struct faults_transport *faults)
{
    sky_put_all(&faults->sky, &faults->shown);
    sky_clear(&faults->sky);
    if (faults->timer >= 0)
        close(faults->timer);
    if (faults->poll >= 0)
        close(faults->poll);
    free(faults);
}

static void faults_close(struct gossip_transport *transport)
{
    struct faults_transport *faults = faults_of(transport);

    faults->inner->ops->close(faults->inner);
    put_away(faults);
}

static const struct gossip_transport_ops faults_ops = {
    .poll_fd = faults_poll_fd,
    .receive = faults_receive,
    .send = faults_send,
    .address = faults_address,
    .stats = faults_inner_stats,
    .close = faults_close,
};

static bool watch(struct faults_transport *faults, int descriptor)
{
    struct epoll_event event = {.events = EPOLLIN};

    return epoll_ctl(faults->poll, EPOLL_CTL_ADD, descriptor, &event) == 0;
}

static int open_poll(struct faults_transport *faults)
{
    int inner = faults->inner->ops->poll_fd(faults->inner);

    faults->poll = epoll_create1(EPOLL_CLOEXEC);
    /* CLOCK_BOOTTIME goes on while the machine sleeps, as gossip_system_time() does. */
    faults->timer = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
    if (faults->poll < 0 || faults->timer < 0 || !watch(faults, faults->timer) ||
        (inner >= 0 && !watch(faults, inner)))
        return errno == ENOMEM ? GOSSIP_ERR_NOMEM : GOSSIP_ERR_IO;
    return GOSSIP_OK;
}

int faults_open(struct gossip_transport *inner, struct gossip_time *time,
                struct gossip_transport **ret_transport)
{
    struct faults_transport *faults = calloc(1, sizeof(*faults));
    uint8_t seed[32];
    int error;

    if (faults == nullptr)
        return GOSSIP_ERR_NOMEM;
    faults->base.ops = &faults_ops;
    faults->inner = inner;
    faults->time = time;
    faults->poll = faults->timer = -1;
    error = time->ops->random(time, seed, sizeof(seed));
    if (error == GOSSIP_OK)
        error = open_poll(faults);
    if (error < 0) {
        put_away(faults);
        return error;
    }
    random_start(&faults->random, gossip_crypto_sodium(), seed);
    *ret_transport = &faults->base;
    return GOSSIP_OK;
}

void faults_set(struct gossip_transport *transport, const struct fault *given, size_t count)
{
    struct faults_transport *faults = faults_of(transport);
    struct target targets[FAULTS_MAX] = {};

    assert(count <= FAULTS_MAX);
    for (size_t i = 0; i < count; i++)
        for (size_t old = 0; old < faults->count; old++)
            if (address_equal(&given[i].peer, &faults->faults[old].peer))
                targets[i] = faults->targets[old];
    memcpy(faults->targets, targets, sizeof(targets));
    if (count > 0)
        memcpy(faults->faults, given, count * sizeof(*given));
    faults->count = count;
}

void faults_stats(const struct gossip_transport *transport, struct faults_stats *ret_stats)
{
    const struct faults_transport *faults = faults_of(transport);

    *ret_stats = faults->stats;
    /* No node has spare ports on loopback. */
    for (size_t i = 0; i < faults->count; i++)
        ret_stats->unmatched += !faults->targets[i].is_known && faults->targets[i].has_neighbour &&
                                !address_is_loopback(&faults->faults[i].peer);
}
