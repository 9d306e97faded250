#include "gossip/sync/forward.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/least.h"
#include "gossip/members/presence.h"
#include "gossip/state/abilities.h"
#include "gossip/state/outbox.h"
#include "gossip/sync/flow.h"
#include "gossip/sync/uplink.h"

enum {
    MESSAGE_SIZE = 2 + GOSSIP_ID_SIZE + 8,
    TICK_MS = 1000,
    STRIKES_MAX = 2,
    /* What was sent to all peers fills a line for many ticks after it is found narrow, and a line
     * below 256 kbit/s is soon full again. So the writer has this many times the patience then. */
    DRAIN_MS = 20000,
    SLOW_RATE = 32000,
    SLOW_FACTOR = 4,
    SOUGHT_MS = 15000,
    /* A request to pass events on holds for so long. The writer repeats it much sooner. */
    LEASE_MS = 30000,
    /* We want to know a forwarder, a monitor and a spare one. */
    KNOWN_WANTED = 3,
    /* A peer that leaves so many questions in a row unanswered may be too old, or our line is down.
     * A writer asks it again after the pause. */
    OFFERS_MAX = 4,
    OFFERS_PAUSE_MS = 30000,
    SEEK_PAUSE_MS = 200,
    TELLING_PAUSE_MS = 10000, /* Between two answers that a peer has not asked for. */
    /* What a peer has said of its line, and a failure as forwarder, count for so long. */
    REMEMBERED_MS = 600000,
    /* After so many failures in a row, the writer pushes directly for a pause that doubles. */
    FAILURES_MAX = 2,
    PAUSE_FIRST_MS = 10000,
    PAUSE_DOUBLINGS = 6,
    PROVEN_TICKS = 10, /* A forwarder that has done well so often ends a row of failures. */
    /* The monitor begins an exchange with a peer at most this often, at a random time in the
     * spread.
     */
    SWEEP_PAUSE_MS = 2000,
    SWEEP_SPREAD_MS = 300,
    /* A peer that still asks for the same confirmed event after this time gets it from nobody else.
     */
    WITHHELD_MS = 3000,
    /* When a line is found to be narrow, about this many seconds of events already wait for it. */
    BACKLOG_SECONDS = 4,
};

static enum forward_fitness own_fitness(const struct gossip_node *node)
{
    if (!node_keeps_events(node) || node->space.is_read_only || node->has_left)
        return FITNESS_UNABLE;
    if ((node->options.flags & GOSSIP_SINGLE_COPY) != 0)
        return FITNESS_METERED;
    return uplink_was_narrow(node) ? FITNESS_NARROW : FITNESS_WIDE;
}

static int say(struct gossip_node *node, uint32_t peer, unsigned step, const uint8_t *author,
               uint64_t seq)
{
    uint8_t message[MESSAGE_SIZE] = {(uint8_t)step, (uint8_t)own_fitness(node)};

    memcpy(message + 2, author, GOSSIP_ID_SIZE);
    put_fixed(message + 2 + GOSSIP_ID_SIZE, seq, 8);
    return node_send(node, peer, MESSAGE_FORWARD, message, sizeof(message));
}

static int ask(struct gossip_node *node, uint32_t peer, enum forward_step step, uint64_t seq)
{
    return say(node, peer, step, node->authors.items[node->forwarding.author]->stored.id, seq);
}

/* ---- Choosing. ---- */

static bool is_there(const struct peer *peer)
{
    return peer->state == GOSSIP_PEER_ALIVE && !peer->has_left;
}

static enum forward_fitness fitness_of(const struct gossip_node *node, const struct peer *peer)
{
    const struct forward_peer *forward = &peer->spread.forward;

    /* On a line that is paid by the byte we do not ask again, unless the peer could not help. */
    if ((node->options.flags & GOSSIP_SINGLE_COPY) != 0 && forward->fitness != FITNESS_UNABLE)
        return forward->fitness;
    return forward->fitness == FITNESS_WIDE || node->now_ms - forward->said_ms < REMEMBERED_MS
               ? forward->fitness
               : FITNESS_UNKNOWN;
}

static bool may_forward(const struct gossip_node *node, const struct peer *peer)
{
    enum forward_fitness fitness = fitness_of(node, peer);

    if ((node->options.flags & GOSSIP_SINGLE_COPY) == 0)
        return is_there(peer) && fitness == FITNESS_WIDE;
    return is_there(peer) && fitness != FITNESS_UNKNOWN && fitness != FITNESS_UNABLE;
}

static bool hears_most(const struct gossip_node *node, const struct peer *forwarder)
{
    size_t others = 0;
    size_t heard = 0;

    for (size_t i = 0; i < node->peers.met_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.met[i]];

        if (peer != forwarder && is_there(peer)) {
            others++;
            heard += !presence_are_apart(forwarder, peer);
        }
    }
    return heard > 0 && 2 * heard >= others;
}

static uint64_t failed_ms(const struct gossip_node *node, const struct peer *peer)
{
    uint64_t ms = peer->spread.forward.failed_ms;

    return node->now_ms - ms < REMEMBERED_MS ? ms : 0;
}

static bool is_better(const struct gossip_node *node, const struct peer *a, const struct peer *b)
{
    if (b == NULL)
        return true;
    if (failed_ms(node, a) != failed_ms(node, b))
        return failed_ms(node, a) < failed_ms(node, b);
    if (fitness_of(node, a) != fitness_of(node, b))
        return fitness_of(node, a) < fitness_of(node, b);
    return a->near_ms < b->near_ms;
}

static bool suits_as_forwarder(const struct gossip_node *node, const struct peer *peer)
{
    return may_forward(node, peer) && peer->presence.missed == 0 && hears_most(node, peer);
}

static bool suits_as_monitor(const struct gossip_node *node, const struct peer *peer)
{
    return forward_covers(node, peer) && fitness_of(node, peer) != FITNESS_UNKNOWN &&
           fitness_of(node, peer) != FITNESS_UNABLE;
}

static bool is_asked(const struct gossip_node *node, const struct peer *peer)
{
    const struct forward_peer *forward = &peer->spread.forward;

    return forward->offers > 0 && node->now_ms - forward->said_ms < peer_patience(peer);
}

static bool is_writing(const struct gossip_node *node)
{
    return node->now_ms - node->uplink.written_ms < TICK_MS;
}

/* A node that does not write asks each peer only until it has answered once, and only a few times.
 * A writer tries as often again after each pause, since a full line loses many questions. */
static bool is_worth_asking(const struct gossip_node *node, const struct peer *peer)
{
    const struct forward_peer *forward = &peer->spread.forward;
    bool is_first = forward->fitness == FITNESS_UNKNOWN &&
                    (forward->offers == 0 || forward->offers % OFFERS_MAX != 0);

    if (fitness_of(node, peer) != FITNESS_UNKNOWN || is_asked(node, peer) ||
        !peer_can(peer, CAN_FORWARD))
        return false;
    if (!is_first && (!is_writing(node) || node->now_ms - forward->said_ms < OFFERS_PAUSE_MS))
        return false;
    return hears_most(node, peer);
}

static bool may_answer(const struct gossip_node *node, const struct peer *peer)
{
    return is_asked(node, peer) || is_worth_asking(node, peer);
}

static uint32_t find_best(const struct gossip_node *node,
                          bool (*suits)(const struct gossip_node *node, const struct peer *peer))
{
    const struct peer *best = NULL;

    for (size_t i = 0; i < node->peers.met_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.met[i]];

        if (is_there(peer) && is_better(node, peer, best) && suits(node, peer))
            best = peer;
    }
    return best == NULL ? NO_PEER : best->number;
}

/* Asks the nearest peers how well they could forward, until enough good ones are known. */
static int seek(struct gossip_node *node)
{
    size_t known = 0;
    int error = GOSSIP_OK;

    node->forwarding.seek_ms = node->now_ms + SEEK_PAUSE_MS;
    for (size_t i = 0; i < node->peers.met_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.met[i]];

        known += is_there(peer) && failed_ms(node, peer) == 0 &&
                 (peer->spread.forward.fitness == FITNESS_WIDE || is_asked(node, peer));
    }
    for (; known < KNOWN_WANTED && error >= 0; known++) {
        uint32_t number = find_best(node, is_worth_asking);
        struct forward_peer *forward;

        if (number == NO_PEER)
            break;
        forward = &node->peers.items[number]->spread.forward;
        forward->fitness = FITNESS_UNKNOWN;
        forward->offers++;
        forward->said_ms = node->now_ms;
        error = say(node, number, FORWARD_OFFER, (uint8_t[GOSSIP_ID_SIZE]){0}, 0);
    }
    return error;
}

static uint64_t acked_by(const struct peer *peer)
{
    return peer->flow == NULL ? 0 : peer->flow->acked;
}

/* From now on the forwarder owes all that we have handed over. */
static void expect_all(struct gossip_node *node)
{
    struct forwarding *forwarding = &node->forwarding;

    forwarding->owed =
        (struct forward_debt){.seq = forwarding->handed,
                              .bytes = forwarding->handed_bytes,
                              .acked = acked_by(node->peers.items[forwarding->forwarder]),
                              .since_ms = node->now_ms};
    forwarding->handed_bytes = 0;
}

static bool choose(struct gossip_node *node)
{
    struct forwarding *forwarding = &node->forwarding;

    if (node->now_ms < forwarding->pause_ms)
        return false;
    forwarding->forwarder = find_best(node, suits_as_forwarder);
    forwarding->monitor = find_best(node, suits_as_monitor);
    if (forwarding->monitor == NO_PEER) {
        forwarding->forwarder = NO_PEER;
        forwarding->pause_ms = node->now_ms + SEEK_PAUSE_MS;
        return false;
    }
    forwarding->watch = (struct forward_watch){.reached = forwarding->confirmed};
    forwarding->owed = (struct forward_debt){.seq = forwarding->confirmed};
    forwarding->is_fresh = true;
    return true;
}

/* Ends the work of the forwarder. forward_time() tells it so. */
static void dismiss(struct gossip_node *node)
{
    struct forwarding *forwarding = &node->forwarding;

    forwarding->dismissed = forwarding->forwarder;
    forwarding->forwarder = forwarding->monitor = NO_PEER;
    forwarding->tick_ms = UINT64_MAX;
}

/* The events that were under way may have reached nobody. Exchanges show that to the next
 * forwarder, or to all peers if there is none. */
static void hand_on(struct gossip_node *node)
{
    struct forwarding *forwarding = &node->forwarding;

    if (forwarding->confirmed == forwarding->handed)
        return;
    if (forwarding->forwarder != NO_PEER)
        forwarding->tick_ms = node->now_ms;
    for (size_t i = 0; i < node->peers.met_count; i++) {
        struct peer *peer = node->peers.items[node->peers.met[i]];

        if (is_there(peer) && !forward_covers(node, peer))
            peer_want_exchange(&node->peers, peer);
    }
}

static bool is_very_slow(const struct gossip_node *node)
{
    return node->uplink.is_narrow && node->uplink.capacity < SLOW_RATE;
}

static unsigned patience_factor(const struct gossip_node *node)
{
    bool drains = node->uplink.is_narrow && node->now_ms - node->uplink.found_ms < DRAIN_MS;

    return drains || is_very_slow(node) ? SLOW_FACTOR : 1;
}

static uint64_t failures_allowed(const struct gossip_node *node)
{
    return (uint64_t)FAILURES_MAX * (is_very_slow(node) ? SLOW_FACTOR : 1);
}

/* A writer with GOSSIP_SINGLE_COPY always uses a forwarder, and each new one fetches the run from
 * its first byte. So after many failures, each forwarder gets twice the time of the one before.
 * Otherwise a long run would never arrive. Meanwhile the writer withholds nothing from others. */
static unsigned strikes_allowed(const struct gossip_node *node)
{
    uint64_t failures = node->forwarding.failures;
    unsigned strikes = STRIKES_MAX * patience_factor(node);

    if ((node->options.flags & GOSSIP_SINGLE_COPY) == 0 || !node->forwarding.is_released ||
        failures <= failures_allowed(node))
        return strikes;
    return strikes << least(failures - failures_allowed(node), PAUSE_DOUBLINGS);
}

static void replace(struct gossip_node *node)
{
    struct forwarding *forwarding = &node->forwarding;
    struct peer *peer = node->peers.items[forwarding->forwarder];
    uint64_t failures = ++forwarding->failures;
    uint64_t allowed = failures_allowed(node);

    peer->spread.forward.failed_ms = node->now_ms;
    if (failures >= allowed && (node->options.flags & GOSSIP_SINGLE_COPY) == 0)
        forwarding->pause_ms =
            node->now_ms + (PAUSE_FIRST_MS << least(failures - allowed, PAUSE_DOUBLINGS));
    forwarding->handed_bytes += forwarding->owed.bytes;
    dismiss(node);
    forwarding->is_released = choose(node) && failures >= allowed;
    hand_on(node);
}

void forward_start(struct gossip_node *node)
{
    node->forwarding = (struct forwarding){
        .forwarder = NO_PEER, .monitor = NO_PEER, .dismissed = NO_PEER, .tick_ms = UINT64_MAX};
}

uint32_t forward_take(struct gossip_node *node, uint32_t author, uint64_t first, uint64_t bytes)
{
    struct forwarding *forwarding = &node->forwarding;

    if (forwarding->forwarder != NO_PEER &&
        (author != forwarding->author || !uplink_is_dear(node))) {
        bool is_old_epoch = author != forwarding->author;

        dismiss(node);
        /* Else this push follows the events under way, and a peer that lacks them asks. */
        if (is_old_epoch)
            hand_on(node);
    }
    if (forwarding->forwarder != NO_PEER &&
        !may_forward(node, node->peers.items[forwarding->forwarder]))
        replace(node);
    if (forwarding->forwarder == NO_PEER) {
        forwarding->author = author;
        forwarding->handed = forwarding->confirmed = first - 1;
        forwarding->handed_bytes =
            node->uplink.is_narrow ? BACKLOG_SECONDS * node->uplink.capacity : 0;
        forwarding->is_released = false;
        if (!uplink_is_dear(node) || !choose(node))
            return NO_PEER;
    }
    forwarding->handed = node->authors.items[author]->stored.have;
    forwarding->handed_bytes += bytes;
    if (forwarding->tick_ms == UINT64_MAX)
        forwarding->tick_ms = node->now_ms;
    return forwarding->forwarder;
}

bool forward_is_sought(const struct gossip_node *node)
{
    if (!is_very_slow(node) || node->forwarding.forwarder != NO_PEER ||
        node->now_ms - node->uplink.found_ms >= SOUGHT_MS)
        return false;
    return !node->receipts.is_hurried && find_best(node, may_answer) != NO_PEER;
}

bool forward_take_change(struct gossip_node *node)
{
    bool is_fresh = node->forwarding.is_fresh;

    node->forwarding.is_fresh = false;
    return is_fresh && node->forwarding.forwarder != NO_PEER;
}

bool forward_covers(const struct gossip_node *node, const struct peer *peer)
{
    uint32_t forwarder = node->forwarding.forwarder;

    return forwarder != NO_PEER && forwarder != peer->number &&
           !presence_are_apart(node->peers.items[forwarder], peer);
}

bool forward_withholds(struct gossip_node *node, struct peer *peer, uint32_t author, uint64_t first)
{
    const struct forwarding *forwarding = &node->forwarding;
    struct forward_peer *forward = &peer->spread.forward;

    if (author != forwarding->author || forwarding->tick_ms == UINT64_MAX ||
        forwarding->is_released || !forward_covers(node, peer))
        return false;
    if (first > forwarding->confirmed)
        return true;
    if (first != forward->withheld) {
        forward->withheld = first;
        forward->withheld_ms = node->now_ms;
    }
    return node->now_ms - forward->withheld_ms < WITHHELD_MS;
}

uint64_t forward_stop(struct gossip_node *node)
{
    const struct forwarding *forwarding = &node->forwarding;

    if (forwarding->forwarder == NO_PEER || forwarding->confirmed == forwarding->handed)
        return 0;
    dismiss(node);
    return forwarding->confirmed + 1;
}

/* ---- Watching. ---- */

/* Whether the forwarder lags only because our line cannot carry the events faster. */
static bool is_excused(struct gossip_node *node)
{
    struct forwarding *forwarding = &node->forwarding;
    const struct forward_debt *owed = &forwarding->owed;
    const struct flow *flow = node->peers.items[forwarding->forwarder]->flow;
    /* If the line was never full, only an earlier forwarder can show what it carries. */
    uint64_t line_rate = node->uplink.is_narrow ? node->uplink.capacity : forwarding->line_rate;
    uint64_t bytes;
    uint64_t rate;

    if (flow == NULL || (flow->open == 0 && flow->pushes == 0))
        return false;
    bytes = flow->acked - owed->acked;
    rate = bytes * 1000 / (node->now_ms - owed->since_ms + 1);
    forwarding->watch.rate = rate;
    return line_rate != 0 && 2 * rate >= line_rate && bytes < 2 * owed->bytes + WINDOW_FIRST;
}

static void hear_forwarder(struct gossip_node *node, uint64_t have)
{
    struct forward_watch *watch = &node->forwarding.watch;

    watch->awaits_forwarder = false;
    watch->reached = most(watch->reached, least(have, node->forwarding.handed));
    if (watch->reached >= watch->due || is_excused(node))
        watch->forwarder_strikes = 0;
    else
        watch->forwarder_strikes++;
    /* A lost push is not repeated. An exchange shows the forwarder what to pull. */
    if (watch->forwarder_strikes > 0)
        peer_want_exchange(&node->peers, node->peers.items[node->forwarding.forwarder]);
}

static void hear_monitor(struct gossip_node *node, uint64_t have)
{
    struct forwarding *forwarding = &node->forwarding;
    struct forward_watch *watch = &forwarding->watch;

    watch->awaits_monitor = false;
    watch->monitor_misses = 0;
    if (have < watch->checked) {
        watch->monitor_strikes++;
        return;
    }
    watch->monitor_strikes = 0;
    forwarding->confirmed = watch->checked;
    forwarding->is_released = false;
    if (++watch->good_ticks >= PROVEN_TICKS)
        forwarding->failures = 0;
    if (forwarding->confirmed == forwarding->handed)
        forwarding->tick_ms = UINT64_MAX;
}

/* The round trip of our line. It is the shorter of two, so that the forwarder cannot win time by
 * answering slowly. */
static uint64_t near_ms(const struct gossip_node *node)
{
    return least(node->peers.items[node->forwarding.forwarder]->near_ms,
                 node->peers.items[node->forwarding.monitor]->near_ms);
}

/* Replaces the forwarder or the monitor if they have failed. */
static void judge(struct gossip_node *node)
{
    struct forwarding *forwarding = &node->forwarding;
    struct forward_watch *watch = &forwarding->watch;
    struct peer *monitor = node->peers.items[forwarding->monitor];
    unsigned strikes_max = strikes_allowed(node);

    /* If the monitor lacks events, we cannot tell which of the two is at fault. */
    if (watch->monitor_strikes >= strikes_max || watch->monitor_misses >= strikes_max)
        monitor->spread.forward.failed_ms = node->now_ms;
    if (watch->monitor_misses >= strikes_max || !is_there(monitor) ||
        !suits_as_monitor(node, monitor)) {
        forwarding->monitor = find_best(node, suits_as_monitor);
        watch->monitor_misses = 0;
        watch->monitor_strikes++;
    }
    if (watch->forwarder_strikes < strikes_max && watch->monitor_strikes < strikes_max &&
        forwarding->monitor != NO_PEER &&
        may_forward(node, node->peers.items[forwarding->forwarder]))
        return;
    forwarding->line_rate = watch->rate;
    replace(node);
}

static int tick(struct gossip_node *node)
{
    struct forwarding *forwarding = &node->forwarding;
    struct forward_watch *watch = &forwarding->watch;
    int error = GOSSIP_OK;

    watch->forwarder_strikes += watch->awaits_forwarder && !is_excused(node);
    watch->monitor_misses += watch->awaits_monitor;
    watch->awaits_forwarder = watch->awaits_monitor = false;
    judge(node);
    if (forwarding->forwarder == NO_PEER || forwarding->tick_ms == UINT64_MAX)
        return GOSSIP_OK;
    forwarding->tick_ms = node->now_ms + TICK_MS + 2 * near_ms(node);
    if (watch->reached > forwarding->confirmed) {
        watch->checked = watch->reached;
        watch->awaits_monitor = true;
        error = ask(node, forwarding->monitor, FORWARD_CHECK, watch->checked);
    }
    if (error < 0 || watch->reached == forwarding->handed)
        return error;
    watch->due = forwarding->owed.seq;
    if (watch->reached >= forwarding->owed.seq)
        expect_all(node);
    watch->awaits_forwarder = true;
    return ask(node, forwarding->forwarder, FORWARD_PASS, forwarding->confirmed + 1);
}

int forward_time(struct gossip_node *node)
{
    struct forwarding *forwarding = &node->forwarding;
    uint32_t dismissed;
    int error = GOSSIP_OK;

    if (forwarding->tick_ms <= node->now_ms)
        error = tick(node);
    dismissed = forwarding->dismissed;
    forwarding->dismissed = NO_PEER;
    if (error >= 0 && dismissed != NO_PEER && dismissed != forwarding->forwarder &&
        is_there(node->peers.items[dismissed]))
        error = ask(node, dismissed, FORWARD_OFFER, 0);
    /* With the option we ask before the first write. Else only a node that writes asks. */
    if (error >= 0 && node->now_ms >= forwarding->seek_ms && uplink_is_dear(node) &&
        (!node->uplink.is_narrow || is_writing(node)))
        error = seek(node);
    return error;
}

uint64_t forward_deadline(const struct gossip_node *node)
{
    return node->forwarding.tick_ms;
}

void forward_check(const struct gossip_node *node, const struct sample *sample)
{
    const struct forwarding *forwarding = &node->forwarding;

    (void)sample;
    assert((forwarding->forwarder == NO_PEER) == (forwarding->monitor == NO_PEER));
    assert(forwarding->confirmed <= forwarding->handed);
    if (forwarding->forwarder == NO_PEER)
        assert(forwarding->tick_ms == UINT64_MAX);
    else
        assert(forwarding->confirmed == forwarding->handed || forwarding->tick_ms != UINT64_MAX);
}

/* ---- As forwarder and monitor. ---- */

bool forward_is_asked(const struct gossip_node *node, const struct peer *writer, uint32_t author)
{
    return writer->spread.forward.until_ms > node->now_ms &&
           memcmp(writer->certificate.key, node->authors.items[author]->stored.key,
                  GOSSIP_KEY_SIZE) == 0;
}

int forward_tell_fitness(struct gossip_node *node, struct peer *peer)
{
    struct forward_peer *forward = &peer->spread.forward;

    if (!peer_can(peer, CAN_FORWARD) || node->now_ms - forward->told_ms < TELLING_PAUSE_MS)
        return GOSSIP_OK;
    forward->told_ms = node->now_ms;
    return say(node, peer->number, FORWARD_ANSWER + FORWARD_OFFER, (uint8_t[GOSSIP_ID_SIZE]){0}, 0);
}

bool forward_has_said_narrow(const struct gossip_node *node, const struct peer *peer)
{
    const struct forward_peer *forward = &peer->spread.forward;

    return forward->fitness > FITNESS_WIDE && node->now_ms - forward->said_ms < REMEMBERED_MS;
}

bool forward_take_request(struct gossip_node *node, uint32_t *ret_author, uint64_t *ret_first)
{
    struct forwarding *forwarding = &node->forwarding;

    *ret_author = forwarding->request.author;
    *ret_first = forwarding->request.seq;
    forwarding->request.seq = 0;
    return *ret_first != 0;
}

/* The request may come after the first events, or the writer may have changed its forwarder. */
static void begin_passing(struct gossip_node *node, struct peer *writer, uint32_t author,
                          uint64_t first)
{
    struct forward_peer *forward = &writer->spread.forward;
    bool is_new = forward->until_ms <= node->now_ms;
    struct author *asked;

    forward->until_ms = node->now_ms + LEASE_MS;
    if (!is_new || author == NO_AUTHOR)
        return;
    /* A writer must not make us push the same events again and again. */
    asked = node->authors.items[author];
    first = most(first, most(asked->requested, asked->stored.floor) + 1);
    asked->requested = asked->stored.have;
    if (first <= asked->saved)
        node->forwarding.request = (struct gossip_dot){author, first};
}

static void sweep(struct gossip_node *node, const struct peer *writer, uint32_t author,
                  uint64_t seq)
{
    for (size_t i = 0; i < node->peers.met_count; i++) {
        struct peer *peer = node->peers.items[node->peers.met[i]];

        if (!is_there(peer) || peer == writer || peer->check_ms != 0 ||
            gossip_vclock_get(&peer->holdings.clock, author) >= seq)
            continue;
        peer->check_ms = most(node->now_ms, peer->asked_ms + SWEEP_PAUSE_MS) +
                         random_below(&node->random, SWEEP_SPREAD_MS);
        peer_stir(&node->peers, peer);
    }
}

static int answer(struct gossip_node *node, struct peer *writer, enum forward_step step,
                  const uint8_t *id, uint64_t seq)
{
    uint32_t author = authors_find(&node->authors, id);
    uint64_t have = 0;

    if (author != NO_AUTHOR && memcmp(node->authors.items[author]->stored.key,
                                      writer->certificate.key, GOSSIP_KEY_SIZE) != 0)
        author = NO_AUTHOR; /* A peer can ask only for its own events. */
    if (author != NO_AUTHOR)
        have = author_have(node->authors.items[author]);
    if (step == FORWARD_PASS && own_fitness(node) != FITNESS_UNABLE)
        begin_passing(node, writer, author, seq);
    else
        writer->spread.forward.until_ms = 0;
    if (step == FORWARD_CHECK && have > 0)
        sweep(node, writer, author, least(have, seq));
    return say(node, writer->number, step + FORWARD_ANSWER, id, have);
}

enum gossip_verdict forward_receive(struct gossip_node *node, uint32_t number,
                                    struct reader message, int *ret_error)
{
    struct forwarding *forwarding = &node->forwarding;
    struct peer *peer = node->peers.items[number];
    uint64_t step = read_fixed(&message, 1);
    uint64_t fitness = read_fixed(&message, 1);
    const uint8_t *id = read_bytes(&message, GOSSIP_ID_SIZE);
    uint64_t seq = read_fixed(&message, 8);

    if (message.failed || step > FORWARD_ANSWER + FORWARD_CHECK || fitness < FITNESS_WIDE ||
        fitness > FITNESS_UNABLE)
        return GOSSIP_DATAGRAM_MALFORMED;
    peer->spread.forward.fitness = (enum forward_fitness)fitness;
    peer->spread.forward.said_ms = node->now_ms;
    peer->spread.forward.offers = 0;
    if (step < FORWARD_ANSWER) {
        *ret_error = answer(node, peer, (enum forward_step)step, id, seq);
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    if (forwarding->forwarder == NO_PEER ||
        memcmp(id, node->authors.items[forwarding->author]->stored.id, GOSSIP_ID_SIZE) != 0)
        return GOSSIP_DATAGRAM_ACCEPTED;
    if (step == FORWARD_ANSWER + FORWARD_PASS && number == forwarding->forwarder &&
        forwarding->watch.awaits_forwarder)
        hear_forwarder(node, seq);
    else if (step == FORWARD_ANSWER + FORWARD_CHECK && number == forwarding->monitor &&
             forwarding->watch.awaits_monitor)
        hear_monitor(node, seq);
    judge(node);
    return GOSSIP_DATAGRAM_ACCEPTED;
}
