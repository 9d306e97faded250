#include "gossip/sync/readiness.h"

#include <string.h>

#include "gossip/base/least.h"
#include "gossip/history/coverage.h"
#include "gossip/members/absence.h"
#include "gossip/members/holdings.h"
#include "gossip/members/lacks.h"
#include "gossip/state/outbox.h"
#include "gossip/sync/gap.h"
#include "gossip/sync/goals.h"

/* The word stands in the nonce of an exchange. A number of hops may replace its last letter. */
enum { EARLY_MS = 3000, PATIENCE_MS = 60000, WORD_OFFSET = 4, WORD_SIZE = 4 };
enum { HOPS_OFFSET = WORD_OFFSET + WORD_SIZE - 1, HOPS_MAX = 16 };

static const char name[] = "stage";
static const char founder_name[] = "founder";
static const char *const words[] = {
    [FILL_NEW] = "anew", [FILL_BEGUN] = "fill", [FILL_NEVER] = "none"};

/* Busy nodes are seldom in step. */
static bool keeps_up(const struct gossip_node *node, const struct peer *peer)
{
    return peer->in_step || (peer->state == GOSSIP_PEER_ALIVE && peer->goal.reached > 0 &&
                             gap_state(node, peer) == GOSSIP_GAP_NONE &&
                             lacks_judge_ours(node, peer) <= GOSSIP_PROGRESS_FOLLOWING);
}

/* Within how many hops no member has more than we do. */
static unsigned drained_hops(const struct gossip_node *node)
{
    uint64_t hops = HOPS_MAX;

    for (size_t i = 0; i < node->peers.current_count && hops > 0; i++) {
        const struct peer *peer = node->peers.items[node->peers.current[i]];

        if (peer->state == GOSSIP_PEER_ALIVE && peer->stage != FILL_NEVER)
            hops = keeps_up(node, peer) ? least(hops, peer->drained_hops + 1U) : 0;
    }
    return (unsigned)hops;
}

/* How many joins lead from here to a node that has not answered; 0: none do, or they form a circle.
 * With any, a new peer must not take the two of us for a new cluster. */
static unsigned waiting_hops(const struct gossip_node *node, const struct peer *peer)
{
    uint64_t hops = node->options.joins_awaited > 0;

    for (size_t i = 0; i < node->peers.target_count; i++) {
        const struct target *target = &node->peers.targets[i];
        const struct peer *joined;

        if (!target->configured)
            continue;
        joined = target->peer == NO_PEER ? NULL : node->peers.items[target->peer];
        /* A node that lists itself is one of the servers, and may be the first. */
        if (target->is_self || address_equal(&target->address, &peer->address) || joined == peer ||
            (joined != NULL && joined->stage == FILL_NEW && joined->waiting_hops == 0))
            return 0;
        hops = most(hops, joined == NULL ? 1 : joined->waiting_hops + 1U);
    }
    return hops <= HOPS_MAX ? (unsigned)hops : 0;
}

void readiness_tell(const struct gossip_node *node, const struct peer *peer,
                    uint8_t exchange[GOSSIP_NONCE_SIZE])
{
    enum fill_stage stage = node->goals.readiness.stage;
    unsigned hops = stage == FILL_BEGUN ? drained_hops(node)
                    : stage == FILL_NEW ? waiting_hops(node, peer)
                                        : 0;

    if (stage != FILL_DONE)
        memcpy(exchange + WORD_OFFSET, words[stage], WORD_SIZE);
    if (hops > 0)
        exchange[HOPS_OFFSET] = (uint8_t)hops;
}

/* Tells the peers that may wait for news of our stage. */
static void tell_unfilled(struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.count; i++) {
        struct peer *peer = node->peers.items[i];

        if (peer->state == GOSSIP_PEER_ALIVE && peer->stage < FILL_DONE)
            peer_want_exchange(&node->peers, peer);
    }
}

static bool is_joined(const struct gossip_node *node, const struct peer *peer)
{
    bool is = false;

    for (size_t i = 0; i < node->peers.target_count && !is; i++)
        is = node->peers.targets[i].configured && node->peers.targets[i].peer == peer->number;
    return is;
}

void readiness_note_opening(struct gossip_node *node, struct peer *peer,
                            const uint8_t exchange[GOSSIP_NONCE_SIZE])
{
    uint8_t first[GOSSIP_ID_SIZE];
    enum fill_stage stage = FILL_DONE;
    uint8_t hops = exchange[HOPS_OFFSET] <= HOPS_MAX ? exchange[HOPS_OFFSET] : 0;

    if (goals_is_asked(exchange, first))
        return; /* That id takes the same place. */
    for (enum fill_stage i = FILL_NEW; i <= FILL_NEVER; i++) {
        if (i != FILL_DONE && memcmp(exchange + WORD_OFFSET, words[i], WORD_SIZE - (hops > 0)) == 0)
            stage = i;
    }
    if (node->goals.readiness.stage == FILL_NEW && stage == FILL_NEW &&
        hops != peer->waiting_hops && is_joined(node, peer))
        tell_unfilled(node);
    peer->drained_hops = stage == FILL_BEGUN ? hops : 0;
    peer->waiting_hops = stage == FILL_NEW ? hops : 0;
    /* What it has listed before may have been only a part. */
    if (stage == FILL_DONE && peer->stage != FILL_DONE && !peer->in_step &&
        node->goals.readiness.stage < FILL_DONE)
        goals_ask_again(node, peer);
    peer->stage = stage;
}

/* What this node knows of the members that keep events, and of the addresses to join. */
struct tally {
    size_t members;
    size_t in_step;
    size_t near;               /* They are heard, */
    size_t far;                /* or a neighbour hears of them. */
    size_t awaited;            /* They are heard, and have yet to say what they have. */
    size_t ahead;              /* They have shown events that are missing here, */
    size_t stuck;              /* or events that do not come. */
    bool is_forked;            /* A stuck one is on another side of a fork. */
    struct gossip_dot differs; /* Where one of them differs; seq 0: it is not known. */
    size_t reached;
    bool has_source;  /* One of those that are reached has had all values. */
    bool has_elder;   /* One that is heard is not new. */
    bool has_witness; /* One that is heard is believed: is_believed(). */
    bool has_met;
    bool has_limited;
    size_t joins; /* Without this node's own address. */
    size_t joined;
};

/* Then the missing events are more than a promise, and the status says how to get them. */
static bool has_shown_floor(const struct gossip_node *node, const struct peer *peer)
{
    enum gossip_gap gap = gap_state(node, peer);

    return gap == GOSSIP_GAP_IGNORED || gap == GOSSIP_GAP_UNSAVED || gap == GOSSIP_GAP_TAKING;
}

/* The owner of a fork needs some time for it. Its own node waits longer, but no member can keep
 * it waiting for ever. */
static bool awaits_mending(const struct gossip_node *node, const struct peer *peer)
{
    uint64_t limit_ms = (holdings_differ_in_own(node, peer) ? 30 : 3) * (uint64_t)PATIENCE_MS;

    return holdings_differ(node, peer) && node->now_ms - peer->holdings.differs_ms < limit_ms;
}

/* A link that loses exchanges may also lose each pull for a while, and then the peer is not to
 * blame. */
static bool may_be_unlucky(const struct gossip_node *node, const struct peer *peer)
{
    return peer->answers + peer_has_open_exchange(peer) < peer->exchanges &&
           node->now_ms - peer->holdings.ours.moved_ms < 5 * (uint64_t)PATIENCE_MS;
}

static bool is_bringing(const struct gossip_node *node, const struct peer *peer)
{
    enum gossip_progress progress = lacks_judge_ours(node, peer);

    return progress == GOSSIP_PROGRESS_FOLLOWING || progress == GOSSIP_PROGRESS_BEHIND ||
           has_shown_floor(node, peer);
}

/* Counts a peer that has not said what it has; but after a minute it is as one that is not heard.
 */
static void await(const struct gossip_node *node, struct peer *peer, uint64_t until_ms,
                  size_t *count)
{
    peer->awaited_until_ms = until_ms != 0 ? until_ms : node->now_ms + PATIENCE_MS;
    *count += node->now_ms < peer->awaited_until_ms;
}

/* A limited member could show a new node a part for the whole. So a node that has addresses to join
 * believes it only at one of these. */
static bool is_believed(const struct gossip_node *node, const struct peer *peer,
                        const struct tally *tally)
{
    return !coverage_is_limited(peer) || tally->joins == 0 || is_joined(node, peer);
}

/* A neighbour, and the members that only it reports on, if they have confirmed this event to it. */
static size_t count_side(const struct gossip_node *node, const struct peer *neighbour,
                         struct gossip_dot dot)
{
    size_t count = 1;

    for (size_t i = 0; i < node->peers.current_count && !coverage_is_limited(neighbour); i++) {
        const struct peer *member = node->peers.items[node->peers.current[i]];

        count += member->stage != FILL_NEVER && absence_is_indirect(node, member) &&
                 member->reported.informant == neighbour->number &&
                 gossip_vclock_get(&member->holdings.clock, dot.author) >= dot.seq;
    }
    return count;
}

/* Whether this node's side of a fork has over half of all members. No node sees all of the other
 * side, so it counts only its own. */
static bool has_majority(struct gossip_node *node, const struct tally *tally)
{
    struct gossip_dot dot = tally->differs;
    size_t ours = 1;

    dot.seq = least(dot.seq, gossip_vclock_get(&node->have, dot.author));
    for (size_t i = 0; i < node->peers.current_count && 2 * ours <= tally->members + 1; i++) {
        struct peer *peer = node->peers.items[node->peers.current[i]];

        if (peer->state == GOSSIP_PEER_ALIVE && peer->stage != FILL_NEVER &&
            (peer->in_step || goals_has_start(node, peer)))
            ours += count_side(node, peer, dot);
    }
    return 2 * ours > tally->members + 1;
}

static void count_peer(struct gossip_node *node, struct peer *peer, struct tally *tally)
{
    bool has_answered = peer->goal.answered > 0 || peer->in_step;
    uint64_t until_ms = peer->awaited_until_ms;

    peer->awaited_until_ms = 0;
    tally->has_limited |= coverage_is_limited(peer);
    if (peer->stage == FILL_NEVER)
        return;
    tally->members++;
    /* A limited member is not believed about others. */
    tally->far += absence_is_indirect(node, peer) &&
                  !coverage_is_limited(node->peers.items[peer->reported.informant]);
    if (peer->state != GOSSIP_PEER_ALIVE)
        return;
    tally->near++;
    tally->in_step += peer->in_step;
    tally->has_witness |= is_believed(node, peer, tally);
    /* A limited member must not keep the values of others from being served. */
    if (!coverage_is_limited(peer) || has_answered)
        tally->has_elder |= peer->stage > FILL_NEW;
    if (coverage_is_limited(peer) && node->now_ms - node->lasting.start.ms >= PATIENCE_MS &&
        (peer->stage == FILL_UNKNOWN || !(peer->in_step || goals_has_start(node, peer))))
        return;
    if (!has_answered ||
        (peer->stage == FILL_UNKNOWN && node->goals.readiness.stage != FILL_DONE &&
         (peer->in_step || goals_has_start(node, peer) || peer->goal.count == 0))) {
        await(node, peer, is_bringing(node, peer) ? 0 : until_ms, &tally->awaited);
    } else if (peer->in_step || goals_has_start(node, peer)) {
        tally->reached++;
        tally->has_source |= peer->stage == FILL_DONE && is_believed(node, peer, tally);
    } else if (lacks_judge_ours(node, peer) == GOSSIP_PROGRESS_STUCK &&
               !has_shown_floor(node, peer) && !awaits_mending(node, peer) &&
               (holdings_differ(node, peer) || !may_be_unlucky(node, peer))) {
        tally->stuck++;
        tally->is_forked |=
            holdings_differ(node, peer) || gap_state(node, peer) == GOSSIP_GAP_FORKED;
        if (holdings_differ(node, peer))
            tally->differs = peer->holdings.differs;
    } else {
        await(node, peer, is_bringing(node, peer) || peer->goal.count > 0 ? 0 : until_ms,
              &tally->ahead);
    }
}

static struct tally count_all(struct gossip_node *node)
{
    struct tally tally = {.has_met = node->peers.has_saved};
    bool has_addresses = false;

    for (size_t i = 0; i < node->peers.target_count; i++) {
        const struct target *target = &node->peers.targets[i];

        has_addresses |= target->configured;
        if (!target->configured || target->is_self)
            continue;
        tally.joins++;
        tally.joined += target->peer != NO_PEER &&
                        node->peers.items[target->peer]->state == GOSSIP_PEER_ALIVE &&
                        node->peers.items[target->peer]->waiting_hops == 0;
    }
    if (!has_addresses)
        tally.joins = node->options.joins_awaited;
    /* The servers that a founder joins come after it, so it does not wait for their values. */
    if (node->goals.readiness.is_founder && !node->lasting.start.was_set_back &&
        node->amnesia.end_ms <= node->now_ms)
        tally.joins = tally.joined = 0;
    for (size_t i = 0; i < node->peers.current_count; i++)
        count_peer(node, node->peers.items[node->peers.current[i]], &tally);
    return tally;
}

/* A limited member can claim an older cluster, but not the certificates of one. So the cluster is
 * new if each unlimited member that there ever was has the same as we. The first node of a line
 * compares only with its neighbours. */
static bool is_kept_only_by_limited(const struct gossip_node *node, const struct tally *tally)
{
    uint64_t until_ms = node->goals.readiness.limited_until_ms;
    bool has_witness = tally->joins == 0;

    if (until_ms == 0 || node->now_ms < until_ms)
        return false;
    for (size_t i = 0; i < node->peers.count; i++) {
        const struct peer *peer = node->peers.items[i];

        if (coverage_is_limited(peer) || peer->stage == FILL_NEVER ||
            identity_had_key(node->identity, peer->certificate.key) ||
            (tally->joins == 0 && tally->in_step > 0 && absence_is_indirect(node, peer)))
            continue;
        if (peer->state != GOSSIP_PEER_ALIVE || !peer->in_step)
            return false;
        has_witness = true;
    }
    return has_witness;
}

/* Whether a node that lacks nothing of the peers that answer has all values. */
static bool is_filled(const struct gossip_node *node, const struct tally *tally)
{
    const struct readiness *own = &node->goals.readiness;

    if (tally->has_source || is_kept_only_by_limited(node, tally))
        return true;
    /* No member is left that could have more. */
    if (own->stage == FILL_BEGUN)
        return (tally->in_step == tally->members ||
                (own->drained_ms != 0 && node->now_ms - own->drained_ms >= 2 * PATIENCE_MS)) &&
               (tally->has_witness || tally->members == 0);
    /* New nodes that find only each other are a new cluster, and so is one that writes alone. */
    if (tally->reached > 0)
        return tally->joined == tally->joins ||
               (tally->joined > 0 && node->amnesia.end_ms <= node->now_ms);
    return tally->joins == 0 && (tally->has_met ? tally->members == 0 : node->delivery > 0);
}

static void judge(struct gossip_node *node, const struct tally *tally)
{
    struct readiness *own = &node->goals.readiness;
    bool is_late = node->amnesia.end_ms <= node->now_ms;
    /* Before that it says nothing, so a peer that answers meanwhile still counts. */
    bool is_serving =
        start_is_over(&node->amnesia) && !node->space.is_read_only && !node->space.is_at_limit;
    bool is_alone = tally->joins == 0 && (!tally->has_met || tally->members == 0);

    if (own->stage == FILL_NEW && tally->has_elder)
        own->stage = FILL_BEGUN;
    if (own->limited_until_ms == 0 && tally->has_limited && tally->has_met)
        own->limited_until_ms = node->now_ms + PATIENCE_MS;
    if (own->stage != FILL_BEGUN || tally->near + tally->far < tally->members ||
        drained_hops(node) < least(tally->far + 2, HOPS_MAX))
        own->drained_ms = 0;
    else if (own->drained_ms == 0)
        own->drained_ms = node->now_ms;
    /* One member that promises events and brings none must not stop all others. Of the sides of a
     * fork, only a majority goes on. */
    if (tally->ahead > 0 || (tally->stuck > 0 && tally->reached == 0) ||
        (tally->is_forked && !has_majority(node, tally))) {
        own->supply = SUPPLY_LACKING;
        return;
    }
    /* A first node that serves already is judged at the first answer, so that a restart finds
     * what it has said. */
    if (tally->awaited > 0 &&
        (own->stage == FILL_DONE || own->supply == SUPPLY_LACKING || tally->reached == 0))
        return;
    if (own->stage != FILL_DONE && is_filled(node, tally)) {
        own->stage = FILL_DONE;
        tell_unfilled(node);
    }
    if (own->stage != FILL_DONE)
        own->supply = is_alone ? SUPPLY_SO_FAR : SUPPLY_LACKING;
    else if (tally->reached > 0 && tally->awaited == 0 && is_serving &&
             ((is_late && tally->has_source) || tally->reached == tally->members))
        own->supply = SUPPLY_SETTLED;
    else if (tally->reached > 0 || is_late || is_alone ||
             (tally->members == 0 && start_is_over(&node->amnesia)))
        own->supply = SUPPLY_SO_FAR;
}

void readiness_load(struct gossip_node *node, const struct gossip_meta_record *meta)
{
    if (strcmp(meta->name, name) == 0 && meta->bytes == NULL && meta->number <= FILL_DONE)
        node->goals.readiness.saved = (enum fill_stage)meta->number;
    if (strcmp(meta->name, founder_name) == 0 && meta->size == GOSSIP_EPOCH_SIZE &&
        meta->bytes != NULL)
        memcpy(node->goals.readiness.founding_epoch, meta->bytes, GOSSIP_EPOCH_SIZE);
}

/* The record names the epoch. A restored node opens another one, and so never counts as a founder
 * again, even when the evidence of the restore is gone. */
struct gossip_record readiness_become_founder(struct gossip_node *node)
{
    node->goals.readiness.is_founder = true;
    return (struct gossip_record){
        .kind = GOSSIP_RECORD_META,
        .as.meta = {.name = founder_name,
                    .bytes = node->authors.items[node->self]->stored.epoch,
                    .size = GOSSIP_EPOCH_SIZE}};
}

void readiness_start(struct gossip_node *node, bool is_offline)
{
    struct readiness *own = &node->goals.readiness;
    struct tally tally = count_all(node);

    /* Only a version before 0.4.0 meets a peer and saves no stage. */
    if (!node_keeps_events(node))
        own->saved = FILL_NEVER;
    else if (own->saved == FILL_UNKNOWN && tally.has_met)
        own->saved = FILL_DONE;
    own->stage = own->saved == FILL_UNKNOWN ? FILL_NEW : own->saved;
    own->supply = node->lasting.supply;
    own->is_offline = is_offline;
    own->is_founder =
        !tally.has_met && memcmp(own->founding_epoch, node->authors.items[node->self]->stored.epoch,
                                 GOSSIP_EPOCH_SIZE) == 0;
    if (is_offline || own->stage == FILL_NEVER)
        own->supply = own->stage == FILL_BEGUN ? SUPPLY_LACKING : SUPPLY_SETTLED;
    else if (own->supply == SUPPLY_SETTLED)
        own->stage = FILL_DONE; /* A full disk may have kept that from the store. */
    else
        judge(node, &tally);
}

int readiness_time(struct gossip_node *node)
{
    struct readiness *own = &node->goals.readiness;

    if (own->is_offline)
        return GOSSIP_OK;
    if (own->supply != SUPPLY_SETTLED) {
        struct tally tally = count_all(node);

        judge(node, &tally);
        if (own->stage == FILL_NEW && !tally.has_met)
            return GOSSIP_OK;
    }
    if (own->stage == own->saved || node->space.is_read_only)
        return GOSSIP_OK;
    own->saved = own->stage;
    return batch_save_number(&node->batch, name, own->stage);
}

static uint64_t early_until_ms(const struct gossip_node *node)
{
    return node->lasting.start.ms + least(EARLY_MS, node->options.alone_after_ms);
}

bool readiness_is_early(const struct gossip_node *node)
{
    const struct readiness *own = &node->goals.readiness;

    return own->stage < FILL_DONE && own->supply == SUPPLY_LACKING && !own->is_offline &&
           node->standing.end == NULL && node->now_ms < early_until_ms(node);
}

uint64_t readiness_deadline(const struct gossip_node *node)
{
    if (node->goals.readiness.supply != SUPPLY_LACKING || node->amnesia.end_ms <= node->now_ms)
        return UINT64_MAX;
    return readiness_is_early(node) ? early_until_ms(node) : node->amnesia.end_ms;
}
