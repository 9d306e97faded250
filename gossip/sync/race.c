#include "gossip/sync/race.h"

#include <string.h>

#include "gossip/base/least.h"

enum {
    LAP_LEAST_MS = 1000,
    /* Two flows share a line unevenly, so only this factor shows that one is slow by itself. */
    MUCH_FASTER = 4,
    WINS_MAX = 6,
    /* A race costs a slow line several seconds. So a source that sends at least this many bytes a
     * second is trusted longer there. */
    TRICKLE_RATE = 4000,
    RACES_APART_MS = GOSSIP_PROMISES_MAX * GOSSIP_PROMISE_MS / 2,
};

void race_enter(struct peer *peer)
{
    struct race_entry *entry = &peer->pull.race;

    entry->begun_ms = entry->bytes = entry->rate = 0;
}

uint64_t race_trust_ms(const struct gossip_node *node, const struct peer *peer)
{
    const struct race_entry *entry = &peer->pull.race;
    uint64_t promise_ms =
        entry->rate < TRICKLE_RATE ? GOSSIP_PROMISE_MS : node->pulls.promise_max_ms;

    if (entry->unproven > GOSSIP_RUN_SIZE_MAX ||
        (entry->wins > 0 && MUCH_FASTER * entry->rate < entry->won_rate))
        return (uint64_t)GOSSIP_PROMISES_MAX * GOSSIP_PROMISE_MS;
    return GOSSIP_PROMISES_MAX * promise_ms << entry->wins;
}

static uint64_t lap_ms(const struct peer *peer)
{
    return most(LAP_LEAST_MS, peer->rtt_ms);
}

static uint64_t rate_of(const struct gossip_node *node, const struct race_entry *entry)
{
    return most(entry->rate,
                entry->bytes * 1000 / most(node->now_ms - entry->begun_ms, LAP_LEAST_MS));
}

/* How much a peer has sent of the run with this event. */
static size_t lead_of(const struct gossip_node *node, const struct peer *peer, uint64_t next)
{
    const struct run *run = runs_at(&node->runs, peer->pull.race.author, next, peer->number);

    return run == NULL || run->first > next ? 0 : run_arrived(run);
}

bool race_leads(const struct gossip_node *node, const struct peer *peer, const struct peer *rival,
                const struct author *author)
{
    const struct run *own =
        runs_at(&node->runs, author->stored.id, author->tail.seq + 1, peer->number);
    const struct run *theirs =
        runs_at(&node->runs, author->stored.id, author->tail.seq + 1, rival->number);

    return own != NULL && own->first <= author->tail.seq + 1 &&
           (theirs == NULL || run_arrived(own) > run_arrived(theirs));
}

bool race_is_nearly_won(const struct gossip_node *node, const struct peer *peer,
                        const struct author *author)
{
    const struct run *own =
        runs_at(&node->runs, author->stored.id, author->tail.seq + 1, peer->number);

    return own != NULL && 2 * run_arrived(own) > own->size &&
           race_leads(node, peer, node->peers.items[author->asked_peer], author);
}

static bool beats(const struct gossip_node *node, const struct peer *rival, const struct peer *peer,
                  uint64_t next)
{
    const struct race_entry *theirs = &rival->pull.race;
    const struct race_entry *own = &peer->pull.race;

    if (rival == peer || !rival->pull.open || theirs->begun_ms == 0 ||
        memcmp(theirs->author, own->author, GOSSIP_ID_SIZE) != 0)
        return false;
    if (theirs->unproven > GOSSIP_RUN_SIZE_MAX || node->now_ms - theirs->new_ms > lap_ms(peer))
        return false;
    return MUCH_FASTER * rate_of(node, theirs) >= own->rate &&
           lead_of(node, rival, next) >= lead_of(node, peer, next);
}

struct peer *race_note_part(struct gossip_node *node, struct peer *peer,
                            const struct wire_run_part *part, bool is_new)
{
    struct race_entry *entry = &peer->pull.race;
    uint32_t author = authors_find(&node->authors, part->author);
    uint64_t next = author == NO_AUTHOR ? 1 : node->authors.items[author]->tail.seq + 1;
    uint64_t rate;

    memcpy(entry->author, part->author, GOSSIP_ID_SIZE);
    if (is_new)
        entry->new_ms = node->now_ms;
    /* Only bytes that bring the author's next event nearer count. Others cost a liar nothing. */
    if (is_new && part->first <= next)
        entry->bytes += part->data.size;
    if (is_new && part->last < next) {
        entry->unproven = 0;
        entry->wins = 0;
        entry->won_rate = 0;
    } else if (is_new && part->first <= next) {
        entry->unproven += part->data.size;
    }
    if (entry->begun_ms == 0)
        entry->begun_ms = node->now_ms;
    if (node->now_ms - entry->begun_ms < lap_ms(peer))
        return NULL;
    rate = entry->bytes * 1000 / (node->now_ms - entry->begun_ms);
    entry->rate = entry->rate == 0 ? rate : (3 * entry->rate + rate) / 4;
    entry->begun_ms = node->now_ms;
    entry->bytes = 0;
    for (size_t i = 0; i < node->peers.met_count; i++) {
        struct peer *rival = node->peers.items[node->peers.met[i]];

        if (!beats(node, rival, peer, next))
            continue;
        rival->pull.race.won_rate = most(rival->pull.race.won_rate, entry->rate);
        while (rival->pull.race.wins < WINS_MAX &&
               rival->pull.proven_ms + race_trust_ms(node, rival) < node->now_ms + RACES_APART_MS)
            rival->pull.race.wins++;
        return rival;
    }
    return NULL;
}
