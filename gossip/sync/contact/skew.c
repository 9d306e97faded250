#include "gossip/sync/contact/skew.h"

#include "gossip/base/least.h"
#include "gossip/state/outbox.h"

constexpr int STEP_QUESTION = 1;
constexpr int STEP_ANSWER = 2;
constexpr int MESSAGE_SIZE = 17;

constexpr int WRONG_MS = 60000;
/* A clock that moves by this much at once was set, or its machine has slept. */
constexpr int JUMP_MS = WRONG_MS / 2;
constexpr int SECOND_MS = 1000;
constexpr int SURVEYED = 5;
constexpr int TRIES = 3;
constexpr int TRY_PERIODS = 5;
/* After a start, the first peers are met within this time. */
constexpr int MEETING_PERIODS = 3;
/* A mere suspicion leads to a question or survey at most this often. */
constexpr int SUSPICION_MS = 600000;
constexpr int REPEAT_MS = 3600000;
constexpr int FRESH_MS = REPEAT_MS * 5 / 2; /* An answer outlasts one survey that fails. */

/* Differences of such times fit into an int64_t, and so do the differences of those. */
static int64_t bounded(uint64_t wall_ms)
{
    return (int64_t)least(wall_ms, UINT64_C(1) << 60);
}

static uint64_t distance(int64_t a, int64_t b)
{
    return (uint64_t)(a > b ? a - b : b - a);
}

static bool has_jumped(const struct skew *skew, uint64_t now_ms, uint64_t wall_ms)
{
    uint64_t moved_ms = wall_ms - now_ms - skew->origin_ms;

    return skew->has_origin && least(moved_ms, -moved_ms) >= JUMP_MS;
}

static struct peer *alive_at(const struct gossip_node *node, size_t place)
{
    struct peer *peer = node->peers.items[node->peers.met[place]];

    return peer->state == GOSSIP_PEER_ALIVE ? peer : nullptr;
}

static bool is_measured_within(const struct gossip_node *node, const struct peer *peer, uint64_t ms)
{
    const struct skew_peer *skew = &peer->rings->skew;

    return skew->is_measured && skew->boot_id == peer->boot_id &&
           node->now_ms - skew->measured_ms < ms;
}

static bool differs(const struct skew_peer *skew)
{
    return skew->is_measured && distance(skew->ahead_ms, 0) >= WRONG_MS;
}

static void plan(uint64_t *due_ms, uint64_t time_ms)
{
    if (*due_ms == 0 || time_ms < *due_ms)
        *due_ms = most(time_ms, 1);
}

static void want_answer(struct gossip_node *node, struct peer *peer)
{
    struct skew_peer *skew = &peer->rings->skew;

    if (!skew->is_waiting)
        skew->since_ms = node->now_ms;
    skew->is_waiting = true;
    skew->tries = TRIES;
    plan(&node->skew.ask_ms, most(skew->due_ms, node->now_ms));
}

/* Asks a few peers, and all that may still believe in a difference. */
static void survey(struct gossip_node *node)
{
    size_t count = 0;

    node->skew.survey_ms = 0;
    node->skew.surveyed_ms = most(node->now_ms, 1);
    for (size_t i = 0; i < node->peers.met_count; i++) {
        struct peer *peer = alive_at(node, (i + node->boot.id) % node->peers.met_count);

        if (peer == nullptr)
            continue;
        if (count++ < SURVEYED || differs(&peer->rings->skew) || peer->rings->skew.has_asked)
            want_answer(node, peer);
        peer->rings->skew.has_asked = false;
    }
}

static void suspect_own_clock(struct gossip_node *node)
{
    if (node->skew.surveyed_ms == 0 || node->now_ms >= node->skew.surveyed_ms + SUSPICION_MS)
        plan(&node->skew.survey_ms, node->now_ms);
}

/* An event had an odd time. Its author may be out of reach, or our own clock may be the reason. */
static void suspect_author(struct gossip_node *node, const struct author *author)
{
    uint32_t number = peers_find_key(&node->peers, author->stored.key);
    struct peer *peer = number == NO_PEER ? nullptr : node->peers.items[number];

    if (peer == nullptr || peer->state != GOSSIP_PEER_ALIVE)
        suspect_own_clock(node);
    else if (!is_measured_within(node, peer, SUSPICION_MS) &&
             (!peer->rings->skew.is_waiting ||
              node->now_ms >= peer->rings->skew.due_ms + SUSPICION_MS))
        want_answer(node, peer);
}

/* Answers from before a jump of our clock say nothing any more. That includes those on their way,
 * which may have waited while the machine slept. */
static void follow_own_clock(struct gossip_node *node)
{
    if (has_jumped(&node->skew, node->now_ms, node->wall_ms)) {
        survey(node);
        for (size_t i = 0; i < node->peers.count; i++) {
            if (node->peers.items[i]->rings == nullptr)
                continue;
            node->peers.items[i]->rings->skew.is_measured = false;
            node->peers.items[i]->rings->skew.since_ms = node->now_ms;
        }
    }
    node->skew.has_origin = true;
    node->skew.origin_ms = node->wall_ms - node->now_ms;
}

static int send_time(struct gossip_node *node, uint32_t number, uint8_t step, uint64_t token)
{
    uint8_t bytes[MESSAGE_SIZE] = {step};
    struct writer message = {bytes, sizeof(bytes), 1, false};

    write_fixed(&message, token, 8);
    write_fixed(&message, node->wall_ms, 8);
    return node_send(node, number, MESSAGE_TIME, bytes, sizeof(bytes));
}

/* The token is the time of the question. The boot keeps it apart from those of earlier starts. */
static int ask(struct gossip_node *node)
{
    int error = GOSSIP_OK;

    node->skew.ask_ms = 0;
    for (size_t i = 0; i < node->peers.met_count && error >= 0; i++) {
        struct peer *peer = alive_at(node, i);
        struct skew_peer *skew = peer == nullptr ? nullptr : &peer->rings->skew;

        if (skew == nullptr || skew->tries == 0)
            continue;
        if (skew->due_ms <= node->now_ms) {
            skew->tries--;
            skew->due_ms = node->now_ms + node_periods(node, TRY_PERIODS) + peer->rtt_ms;
            error = send_time(node, peer->number, STEP_QUESTION, node->now_ms + node->boot.id);
        }
        if (skew->tries > 0)
            plan(&node->skew.ask_ms, skew->due_ms);
    }
    return error;
}

/* A question may have been long on its way. So its time only tells whether to ask back. */
static void note_question(struct gossip_node *node, struct peer *peer, int64_t ahead_ms)
{
    struct skew_peer *skew = &peer->rings->skew;
    int64_t known_ms = is_measured_within(node, peer, FRESH_MS) ? skew->ahead_ms : 0;

    skew->has_asked = skew->has_asked || distance(ahead_ms, 0) >= JUMP_MS;
    if (distance(ahead_ms, known_ms) >= JUMP_MS + peer->rtt_ms && skew->tries == 0)
        want_answer(node, peer);
}

/* The peer read its clock at some time within the round trip. We take the middle, in whole seconds.
 * If the round trip was long, we take the time that is best for the peer. */
static void note_answer(struct gossip_node *node, struct peer *peer, int64_t ahead_ms,
                        uint64_t rtt_ms)
{
    struct skew_peer *skew = &peer->rings->skew;
    int64_t middle_ms = ahead_ms + (int64_t)(rtt_ms / 2);
    uint64_t doubt_ms = rtt_ms / 2 < SECOND_MS ? 0 : rtt_ms / 2;
    uint64_t far_ms = most(distance(middle_ms, 0), doubt_ms) - doubt_ms;

    far_ms = (far_ms + SECOND_MS / 2) / SECOND_MS * SECOND_MS;
    skew->ahead_ms = middle_ms < 0 ? -(int64_t)far_ms : (int64_t)far_ms;
    skew->is_measured = true;
    skew->measured_ms = node->now_ms;
    skew->boot_id = peer->boot_id;
    skew->is_waiting = false;
    skew->tries = 0;
    if (!differs(skew))
        return;
    suspect_own_clock(node);
    plan(&node->skew.survey_ms, node->now_ms + REPEAT_MS);
}

enum gossip_verdict skew_receive(struct gossip_node *node, uint32_t number, struct reader message,
                                 int *ret_error)
{
    struct peer *peer = node->peers.items[number];
    uint64_t step = read_fixed(&message, 1);
    uint64_t token = read_fixed(&message, 8);
    int64_t ahead_ms = bounded(read_fixed(&message, 8)) - bounded(node->wall_ms);
    uint64_t asked_ms = token - node->boot.id;

    if (message.size != MESSAGE_SIZE || (step != STEP_QUESTION && step != STEP_ANSWER))
        return GOSSIP_DATAGRAM_MALFORMED;
    follow_own_clock(node);
    if (step == STEP_QUESTION) {
        note_question(node, peer, ahead_ms);
        *ret_error = send_time(node, number, STEP_ANSWER, token);
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    if (!peer->rings->skew.is_waiting || asked_ms < peer->rings->skew.since_ms ||
        asked_ms > node->now_ms)
        return GOSSIP_DATAGRAM_UNASKED;
    note_answer(node, peer, ahead_ms, node->now_ms - asked_ms);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

void skew_want(struct gossip_node *node)
{
    node->skew.is_wanted = true;
}

int skew_time(struct gossip_node *node)
{
    struct skew *skew = &node->skew;

    follow_own_clock(node);
    if (skew->odd_times != node->deliveries.odd_times) {
        skew->odd_times = node->deliveries.odd_times;
        suspect_author(node, node->authors.items[node->deliveries.odd_author]);
    }
    if (skew->is_wanted && node->peers.met_count > 0) {
        skew->is_wanted = false;
        plan(&skew->survey_ms, node->now_ms + node_periods(node, MEETING_PERIODS));
    }
    if (skew->survey_ms != 0 && skew->survey_ms <= node->now_ms)
        survey(node);
    return skew->ask_ms != 0 && skew->ask_ms <= node->now_ms ? ask(node) : GOSSIP_OK;
}

uint64_t skew_deadline(const struct gossip_node *node)
{
    const struct skew *skew = &node->skew;

    return least(skew->ask_ms == 0 ? UINT64_MAX : skew->ask_ms,
                 skew->survey_ms == 0 ? UINT64_MAX : skew->survey_ms);
}

static const struct peer *voter_at(const struct gossip_node *node, size_t place)
{
    const struct peer *peer = alive_at(node, place);

    return peer != nullptr && is_measured_within(node, peer, FRESH_MS) ? peer : nullptr;
}

/* The first loop finds the only clock that can have a majority (Boyer and Moore, 1981). */
struct skew_verdict skew_judge(const struct gossip_node *node, uint64_t now_ms, uint64_t wall_ms)
{
    struct skew_verdict verdict = {};
    size_t votes = 0;

    if (has_jumped(&node->skew, now_ms, wall_ms))
        return verdict;
    for (size_t i = 0; i < node->peers.met_count; i++) {
        const struct peer *peer = voter_at(node, i);

        if (peer == nullptr)
            continue;
        if (!differs(&peer->rings->skew)) {
            verdict.agreeing++;
            continue;
        }
        verdict.differing++;
        if (votes == 0) {
            verdict.peer = peer->number;
            verdict.ahead_ms = peer->rings->skew.ahead_ms;
        }
        if (distance(peer->rings->skew.ahead_ms, verdict.ahead_ms) < WRONG_MS)
            votes++;
        else
            votes--;
    }
    votes = 0;
    for (size_t i = 0; i < node->peers.met_count && verdict.differing > 1; i++) {
        const struct peer *peer = voter_at(node, i);

        votes += peer != nullptr && differs(&peer->rings->skew) &&
                 distance(peer->rings->skew.ahead_ms, verdict.ahead_ms) < WRONG_MS;
    }
    if (2 * votes > verdict.agreeing + verdict.differing + 1)
        verdict.outvoting = votes;
    return verdict;
}
