#include "gossip/members/lacks.h"

#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/least.h"
#include "gossip/members/holdings.h"
#include "gossip/state/outbox.h"
#include "gossip/state/rtt.h"

constexpr int BEHIND_PERIODS = 10;
constexpr int STUCK_PERIODS = 30;
/* While events of other authors arrive, the one that we follow may only be waiting for its
 * turn. Then it counts as stuck only after this longer time. */
constexpr int STUCK_AT_LAST_PERIODS = 600;
/* The time between two exchanges adds at most this much to the wait. Otherwise a node that had
 * slept would call its peer stuck at once. */
constexpr int GAP_PERIODS = STUCK_PERIODS / 2;

static uint64_t periods(const struct gossip_node *node, const struct peer *peer, uint64_t count)
{
    return count * most(node->options.period_ms, peer_patience(peer) / 2);
}

static bool is_ours_open(const struct gossip_node *node, const struct lack *lack)
{
    return lack->seq != 0 && authors_lack(&node->authors, lack->author, lack->seq);
}

/* Whether exchanges have long shown that peer lacks events, and it has taken none of any author. */
static bool stands_still(const struct gossip_node *node, const struct peer *peer)
{
    const struct lack *lack = &peer->holdings.theirs;

    return lack->waited_ms > 0 && peer->state == GOSSIP_PEER_ALIVE &&
           lack->waited_ms >= periods(node, peer, STUCK_PERIODS) &&
           peer->holdings.advanced_ms + periods(node, peer, STUCK_PERIODS) <= lack->seen_ms;
}

/* Whether peer still seems to lack the events that we follow. A walk of the trie does not mention
 * authors that have become equal, so a lack that no exchange has shown for long counts as ended.
 * Exchanges with a peer that stands still are further apart. */
static bool is_theirs_open(const struct gossip_node *node, const struct peer *peer)
{
    const struct lack *lack = &peer->holdings.theirs;
    const struct author *author =
        lack->seq == 0 ? nullptr : authors_get(&node->authors, lack->author);
    uint64_t rounds = STUCK_PERIODS + 3 * (node->peers.count - node->peers.out_count);

    if (author == nullptr || author_is_contested(author, lack->seq))
        return false;
    return gossip_vclock_get(&peer->holdings.clock, author->stored.number) < lack->seq &&
           node->now_ms - lack->seen_ms <
               most(periods(node, peer, rounds),
                    stands_still(node, peer) ? rounds * GOSSIP_PERIOD_MAX_MS : 0);
}

static uint64_t lot_of(const struct gossip_node *node, const uint8_t *id)
{
    return (get_fixed(id, 8) ^ node->now_ms) * UINT64_C(0x9e3779b97f4a7c15);
}

/* Adds the time since the last exchange to the wait without progress. others_ms is when other
 * authors last advanced, which counts as progress for a while. */
static void note_waiting(const struct gossip_node *node, const struct peer *peer, struct lack *lack,
                         uint64_t others_ms)
{
    uint64_t turn_ms = lack->moved_ms + periods(node, peer, STUCK_AT_LAST_PERIODS - STUCK_PERIODS);
    uint64_t from_ms = most(lack->moved_ms, least(others_ms, turn_ms));
    /* Our own pause makes the round trip leap. Periods that are stretched by it would count for far
     * more once the leap is forgotten. */
    uint64_t gap_ms = peer->leap_ms != 0 ? GAP_PERIODS * (uint64_t)node->options.period_ms
                                         : periods(node, peer, GAP_PERIODS);

    if (from_ms >= lack->seen_ms)
        lack->waited_ms = 0;
    lack->waited_ms += least(node->now_ms - most(from_ms, lack->seen_ms), gap_ms);
    lack->seen_ms = node->now_ms;
}

/* Updates the lack that we follow with what an exchange shows of one author (now). If that lack has
 * ended, this author may become the next one. */
static void follow(const struct gossip_node *node, const struct peer *peer, struct lack *lack,
                   bool is_open, const struct lack *now)
{
    if (is_open && memcmp(lack->author, now->author, GOSSIP_ID_SIZE) == 0) {
        if (now->has > lack->has || (lack->is_inherited && now->has < lack->has)) {
            lack->is_inherited = false;
            lack->has = now->has;
            lack->moved_ms = node->now_ms;
            lack->offset = 0;
        }
        note_waiting(node, peer, lack,
                     lack == &peer->holdings.ours ? node->pulls.pulled_ms
                                                  : peer->holdings.advanced_ms);
        is_open = now->has < least(lack->seq, now->seq);
    }
    if (!is_open)
        lack->seq = 0;
    if (now->has >= now->seq)
        return;
    /* If one exchange shows several authors with missing events, the lowest lot is followed. */
    if (!is_open ||
        (lack->since_ms == node->now_ms && lot_of(node, now->author) < lot_of(node, lack->author)))
        *lack = *now;
}

void lacks_note(struct gossip_node *node, struct peer *peer, const uint8_t id[GOSSIP_ID_SIZE],
                uint64_t has, bool is_cut)
{
    const struct author *author = authors_get(&node->authors, id);
    uint64_t have = author == nullptr ? 0 : author_have(author);
    struct holdings *holdings = &peer->holdings;
    struct lack now = {.seq = author_missing(author, has),
                       .has = have,
                       .since_ms = node->now_ms,
                       .moved_ms = node->now_ms,
                       .seen_ms = node->now_ms};

    memcpy(now.author, id, GOSSIP_ID_SIZE);
    if (now.seq > have || memcmp(holdings->ours.author, id, GOSSIP_ID_SIZE) == 0)
        follow(node, peer, &holdings->ours, is_ours_open(node, &holdings->ours), &now);
    /* With a full disk we pull nothing, so the lack of progress is not the peer's fault. */
    if (node->space.is_read_only) {
        holdings->ours.moved_ms = node->now_ms;
        holdings->ours.waited_ms = 0;
    }
    now.seq = is_cut ? 0 : have;
    now.has = has;
    if (now.seq > has || memcmp(holdings->theirs.author, id, GOSSIP_ID_SIZE) == 0)
        follow(node, peer, &holdings->theirs, is_theirs_open(node, peer), &now);
}

void lacks_inherit(struct peer *peer, const struct lack *before)
{
    if (before->seq == 0 || before->waited_ms == 0)
        return;
    peer->holdings.theirs = *before;
    peer->holdings.theirs.is_inherited = true;
}

void lacks_note_page(const struct gossip_node *node, struct peer *peer)
{
    peer->holdings.paged_ms = node->now_ms;
}

bool lacks_takes_nothing(const struct gossip_node *node, const struct peer *peer)
{
    return stands_still(node, peer) && is_theirs_open(node, peer);
}

void lacks_end(struct peer *peer)
{
    peer->holdings.ours.seq = peer->holdings.theirs.seq = 0;
}

/* One large event can take minutes on a slow link. So each new part counts as progress, or the
 * transfer would seem stuck. */
bool lacks_note_part(const struct gossip_node *node, struct peer *peer,
                     const struct wire_run_part *run)
{
    struct lack *lack = &peer->holdings.ours;

    if (memcmp(lack->author, run->author, GOSSIP_ID_SIZE) != 0 || run->first > lack->has + 1 ||
        run->offset <= lack->offset)
        return false;
    lack->offset = run->offset;
    lack->moved_ms = node->now_ms;
    lack->waited_ms = 0;
    return true;
}

static enum gossip_progress judge(const struct gossip_node *node, const struct peer *peer,
                                  const struct lack *lack, uint64_t others_ms)
{
    uint64_t stuck_ms = periods(node, peer, STUCK_PERIODS);

    if (lack->waited_ms >= stuck_ms &&
        lack->seen_ms >= least(most(lack->moved_ms, others_ms) + stuck_ms,
                               lack->moved_ms + periods(node, peer, STUCK_AT_LAST_PERIODS)))
        return GOSSIP_PROGRESS_STUCK;
    return lack->seen_ms - lack->since_ms >= periods(node, peer, BEHIND_PERIODS)
               ? GOSSIP_PROGRESS_BEHIND
               : GOSSIP_PROGRESS_FOLLOWING;
}

enum gossip_progress lacks_judge_ours(const struct gossip_node *node, const struct peer *peer)
{
    struct lack lack = peer->holdings.ours;
    const struct author *author;

    if (!is_ours_open(node, &lack))
        return GOSSIP_PROGRESS_CAUGHT_UP;
    author = authors_get(&node->authors, lack.author);
    if (floor_is_taking(&node->floor) || (author != nullptr && author_have(author) > lack.has))
        lack.waited_ms = 0;
    return judge(node, peer, &lack, node->pulls.pulled_ms);
}

enum gossip_progress lacks_judge_theirs(const struct gossip_node *node, const struct peer *peer)
{
    const struct holdings *holdings = &peer->holdings;

    if (!is_theirs_open(node, peer))
        return gossip_vclock_covers(&holdings->clock, &node->have) ? GOSSIP_PROGRESS_CAUGHT_UP
                                                                   : GOSSIP_PROGRESS_FOLLOWING;
    if (holdings->paged_ms != 0 &&
        node->now_ms - holdings->paged_ms < periods(node, peer, 2 * STUCK_PERIODS))
        return (enum gossip_progress)least(judge(node, peer, &holdings->theirs, 0),
                                           GOSSIP_PROGRESS_BEHIND);
    /* A peer that is below our floor must take a floor, and exchanges do not show its progress with
     * that. So it gets the longest time before it counts as stuck. */
    return judge(node, peer, &holdings->theirs,
                 holdings->theirs.has <
                         authors_get(&node->authors, holdings->theirs.author)->stored.floor
                     ? node->now_ms
                     : holdings->advanced_ms);
}

bool lacks_is_outrun(const struct gossip_node *node, const struct peer *peer)
{
    struct gossip_dot excess = node->budgets.last_excess;
    const struct holdings *holdings = &peer->holdings;

    if (excess.seq == 0 || peer->state != GOSSIP_PEER_ALIVE || !holdings->is_known)
        return false;
    if (!holdings_is_present(node, peer) || !holdings_keeps_events(node, peer))
        return false;
    if (gossip_vclock_covers_dot(&holdings->clock, excess.author, excess.seq))
        return false;
    if (lacks_judge_theirs(node, peer) == GOSSIP_PROGRESS_STUCK)
        return false; /* A budget only slows a peer down, so this has another cause. */
    /* A peer with a floor may only have taken it when it joined. Then it soon falls behind. */
    return (holdings->has_receipt && (holdings->flags & RECEIPT_HAS_FLOOR) == 0) ||
           lacks_judge_theirs(node, peer) >= GOSSIP_PROGRESS_BEHIND;
}

/* Whether the reason for which we noted a gap with peer still holds. */
static bool is_gap_open(const struct gossip_node *node, const struct peer *peer)
{
    const struct peer_gap *gap = &peer->holdings.gap;

    if (gap->state == GOSSIP_GAP_NONE || peer->state != GOSSIP_PEER_ALIVE || node->has_left)
        return false;
    if (gap->seq == 0) /* No event is missing, but its floor covers another branch of our chain. */
        return holdings_differ_in_own(node, peer);
    return authors_lack(&node->authors, gap->author, gap->seq);
}

enum gossip_gap lacks_noted_gap(const struct gossip_node *node, const struct peer *peer)
{
    if (floor_is_taking(&node->floor) && node->floor.giver == peer)
        /* Another attempt does not end the report of a fork, unless it succeeds. */
        return peer->holdings.gap.state == GOSSIP_GAP_FORKED ? GOSSIP_GAP_FORKED
                                                             : GOSSIP_GAP_TAKING;
    if (!is_gap_open(node, peer))
        return GOSSIP_GAP_NONE;
    if (node_keeps_events(node) && node->floor.table == nullptr)
        return GOSSIP_GAP_UNABLE;
    return peer->holdings.gap.state;
}

bool lacks_suspects_fork(const struct gossip_node *node, const struct peer *peer)
{
    return peer->state == GOSSIP_PEER_ALIVE && holdings_differ(node, peer) &&
           peer->holdings.differs_ms + node_periods(node, PROOF_PERIODS) <= node->now_ms;
}

enum gossip_gap lacks_gap(const struct gossip_node *node, const struct peer *peer)
{
    enum gossip_gap state = lacks_noted_gap(node, peer);
    bool has_either_pruned = node->floor.exists || (peer->holdings.flags & RECEIPT_HAS_FLOOR) != 0;

    if (state > GOSSIP_GAP_WAITING)
        return state;
    /* The fork is our own, and we are about to mend it by taking the peer's floor. */
    if (state == GOSSIP_GAP_WAITING && holdings_differ_in_own(node, peer))
        return state;
    /* A fork stays unproven if the events that would prove it have been pruned. */
    return has_either_pruned && lacks_suspects_fork(node, peer) ? GOSSIP_GAP_FORKED : state;
}
