/*
 * Usually both soon have the same records. But one of the two may be unable to take some record:
 * its disk is full, or its version is older. Then the peer's lists show that we need nothing more.
 */
#include "gossip/sync/fetch/records_first.h"

#include "gossip/members/renewals.h"

/* A digest lists only LISTED records, and may get lost. So we go through all the peer's records
 * this many times before we conclude that we need none. */
constexpr int PASSES = 3;
/* After so many answers in a row without a record that we can take, we stop waiting for one. */
constexpr int FRUITLESS_MAX = 4;
constexpr int LISTED = 20;

void records_first_begin(struct peer *peer)
{
    peer->records_first = (struct records_first){.passes = PASSES};
}

void records_first_note_secret(struct gossip_node *node, struct peer *peer, uint32_t generation)
{
    if (peer->records_first.generation >= generation)
        return;
    peer->records_first = (struct records_first){
        .passes = PASSES, .generation = generation, .after = node->step.box_counter};
    peer_want_exchange(&node->peers, peer);
}

static int finish(struct gossip_node *node, struct peer *peer)
{
    uint32_t told = peer->records_first.generation;
    uint32_t own = node->identity->renewal.generation;

    peer->records_first = (struct records_first){};
    /* Also release the secret that came with our own identity, which a new node withholds although
     * no peer has told it. */
    return renewals_release(node, told > own ? told : own);
}

/* Whether the digest being received can end the wait. One that the peer sent before its secret
 * cannot, since it may not show the evictions that go with that secret. */
static bool counts(const struct gossip_node *node, const struct peer *peer)
{
    return records_first_waits(peer) && node->step.box_counter > peer->records_first.after;
}

int records_first_note_same(struct gossip_node *node, struct peer *peer)
{
    return counts(node, peer) ? finish(node, peer) : GOSSIP_OK;
}

int records_first_note_list(struct gossip_node *node, struct peer *peer,
                            const struct wire_list *list, size_t needed)
{
    struct records_first *state = &peer->records_first;

    if (!counts(node, peer))
        return GOSSIP_OK;
    if (needed > 0 && state->fruitless < FRUITLESS_MAX) {
        state->passes = PASSES;
        return GOSSIP_OK;
    }
    if (list->last == nullptr && (list->first == nullptr || --state->passes == 0))
        return finish(node, peer);
    if (state->generation != 0)
        records_first_hurry(node, peer);
    return GOSSIP_OK;
}

void records_first_hurry(struct gossip_node *node, struct peer *peer)
{
    size_t lists = node->records.count / LISTED + 2;

    if (peer_wants_exchange(peer) ||
        peer->records_first.hurried++ > (PASSES + FRUITLESS_MAX) * lists)
        return;
    if (peer->pull.open) {
        peer->pull.again = true;
        return;
    }
    peer_want_exchange(&node->peers, peer);
}

void records_first_note_answer(struct peer *peer, bool has_brought)
{
    struct records_first *state = &peer->records_first;

    state->hurried = has_brought ? 0 : state->hurried;
    state->fruitless = has_brought ? 0 : state->fruitless + (state->fruitless < FRUITLESS_MAX);
}
