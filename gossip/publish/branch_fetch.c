#include "gossip/publish/branch_fetch.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/bytes.h"
#include "gossip/base/least.h"
#include "gossip/history/branch.h"
#include "gossip/members/route.h"
#include "gossip/publish/originals.h"
#include "gossip/state/outbox.h"
#include "gossip/state/rtt.h"

constexpr int ATTEMPTS_MAX = 10;
constexpr int FETCH_WINDOW = 262144;
constexpr int SEEK_AGAIN_MS = 60000;
/* Of that pause, for a way that stays closed, or a branch without a seal. */
constexpr int DOUBLINGS_MAX = 8;

static struct branch_fetch *find_fetch(struct reissue *reissue, uint32_t author, uint32_t peer)
{
    for (size_t i = 0; i < reissue->fetch_count; i++) {
        if (reissue->fetches[i].author == author && reissue->fetches[i].peer == peer)
            return &reissue->fetches[i];
    }
    return nullptr;
}

/* Sets the next window by the answer to the last request: all, a part or nothing arrived. A slow
 * link loses most of a large window. */
static void judge_window(struct branch_fetch *fetch)
{
    bool is_all = fetch->asked > 0 && fetch->arrived >= fetch->asked;

    fetch->attempts = fetch->arrived > 0 ? 1 : fetch->attempts + 1;
    if (is_all)
        fetch->window = fetch->window < FETCH_WINDOW / 2 ? fetch->window * 2 : FETCH_WINDOW;
    else if (fetch->attempts > 1 || fetch->arrived > 0)
        fetch->window = fetch->window / 2 > GOSSIP_WINDOW_BYTES_MIN ? fetch->window / 2
                                                                    : GOSSIP_WINDOW_BYTES_MIN;
    fetch->asked = 0;
    fetch->arrived = 0;
}

/* If a part of the run is here, asks only for the rest, as much as fits the window. */
static void want_rest(const struct run *run, struct branch_fetch *fetch, struct wire_want *want)
{
    uint32_t room = fetch->window;
    size_t count = run_gaps(run, want->gaps, GOSSIP_GAPS_MAX);

    if (count > GOSSIP_GAPS_MAX)
        count = GOSSIP_GAPS_MAX;
    want->last = run->last;
    for (want->gap_count = 0; want->gap_count < count && room > 0; want->gap_count++) {
        struct wire_gap *gap = &want->gaps[want->gap_count];

        if (gap->size > room)
            gap->size = room;
        room -= gap->size;
        fetch->asked += gap->size;
    }
}

/* Without a pull, asks how much the member has. */
static int ask_through(struct gossip_node *node, uint32_t next, struct branch_fetch *fetch,
                       struct wire_bytes pull)
{
    struct route route = {.hops = ROUTE_HOPS,
                          .holder = node->peers.items[fetch->peer]->certificate.node,
                          .author = node->authors.items[fetch->author]->stored.id,
                          .seq = node->authors.items[fetch->author]->stored.cut};

    if (fetch->request == 0)
        random_bytes(&node->random, (uint8_t *)&fetch->request, sizeof(fetch->request));
    route.request = fetch->request;
    fetch->due_ms += 2 * peer_patience(node->peers.items[next]);
    return route_send(node, next, MESSAGE_BRANCH_ASK, &route, pull);
}

static int ask(struct gossip_node *node, struct branch_fetch *fetch)
{
    const struct author *author = node->authors.items[fetch->author];
    uint32_t next = route_next_hop(node, fetch->peer);
    uint8_t bytes[GOSSIP_PLAIN_MAX];
    uint8_t seq[8];
    size_t size;

    judge_window(fetch);
    fetch->due_ms = node->now_ms + 2 * peer_patience(node->peers.items[fetch->peer]);
    if (next != fetch->peer)
        fetch->window = GOSSIP_WINDOW_BYTES_MIN;
    if (fetch->stage == BRANCH_ASKING && next != fetch->peer)
        return ask_through(node, next, fetch, (struct wire_bytes){});
    if (fetch->stage == BRANCH_ASKING) {
        struct wire_hashes_ask message = {.author = author->stored.id, .seqs = {seq, sizeof(seq)}};

        put_fixed(seq, fetch->cut, sizeof(seq));
        return node_ask_hashes(node, fetch->peer, &message);
    } else {
        struct wire_pull message = {
            .events = GOSSIP_WINDOW_EVENTS, .size = fetch->window, .want_count = 1};
        struct wire_want *want = &message.wants[0];
        const struct run *run =
            runs_at(&node->runs, author->stored.id, fetch->chain.seq + 1, fetch->peer);

        /* This request is not an open pull. The node recognises the answer by its author. */
        random_bytes(&node->random, (uint8_t *)&message.request, sizeof(message.request));
        want->author = author->stored.id;
        want->first = fetch->chain.seq + 1;
        want->last = fetch->have;
        if (run != nullptr && run->first == want->first && !run_is_whole(run))
            want_rest(run, fetch, want);
        size = wire_encode_pull(&message, bytes, sizeof(bytes) - 1);
        assert(size > 0);
        return next == fetch->peer
                   ? node_send(node, next, MESSAGE_PULL, bytes, size)
                   : ask_through(node, next, fetch, (struct wire_bytes){bytes, size});
    }
}

/* Finds or makes the fetch of an author's branch from a peer. NOMEM. */
static int add_fetch(struct reissue *reissue, uint32_t author, uint32_t peer,
                     struct branch_fetch **ret_fetch)
{
    struct branch_fetch *fetch = find_fetch(reissue, author, peer);

    if (fetch == nullptr) {
        void *wider = array_reserve(reissue->fetches, &reissue->fetch_capacity,
                                    reissue->fetch_count + 1, sizeof(*fetch));

        if (wider == nullptr)
            return GOSSIP_ERR_NOMEM;
        reissue->fetches = wider;
        fetch = &reissue->fetches[reissue->fetch_count++];
        *fetch = (struct branch_fetch){.stage = BRANCH_DONE};
    }
    *ret_fetch = fetch;
    return GOSSIP_OK;
}

static void seek_at(struct reissue *reissue, uint64_t ms)
{
    reissue->seek_ms = reissue->seek_ms == 0 ? ms : least(reissue->seek_ms, ms);
}

static int begin_fetch(struct gossip_node *node, uint32_t number, uint32_t peer)
{
    struct reissue *reissue = &node->reissue;
    const struct author *author = node->authors.items[number];
    struct branch_fetch *fetch = find_fetch(reissue, number, peer);
    bool is_far = node->peers.items[peer]->state != GOSSIP_PEER_ALIVE;
    struct lineage *lineage;
    struct chain chain;
    int error;

    if (fetch != nullptr && fetch->cut == author->stored.cut)
        return GOSSIP_OK;
    if (fetch != nullptr && (is_far || fetch->is_unsealed) && fetch->failures > 0 &&
        fetch->due_ms > node->now_ms) {
        seek_at(reissue, fetch->due_ms);
        return GOSSIP_OK;
    }
    /* Far members may not answer, so they leave half of the places to neighbours. */
    if (reissue->fetching >= (size_t)REISSUE_FETCHES_MAX >> is_far &&
        (fetch == nullptr || fetch->stage == BRANCH_DONE)) {
        reissue->seeks = true; /* Try again when one of the fetches is done. */
        return GOSSIP_OK;
    }
    error = branch_chain(node, number, author->stored.cut - 1, &chain);
    if (error >= 0)
        error = add_fetch(reissue, number, peer, &fetch);
    if (error >= 0)
        error = lineage_begin(node, number, chain.seq, BRANCH_FORGOTTEN, &lineage);
    if (error < 0)
        return error;
    lineage_release(fetch->lineage);
    reissue->fetching += fetch->stage == BRANCH_DONE;
    *fetch = (struct branch_fetch){.author = number,
                                   .peer = peer,
                                   .cut = author->stored.cut,
                                   .known = fetch->known,
                                   .failures = fetch->failures,
                                   .stage = BRANCH_ASKING,
                                   .is_settled = fetch->known == author->stored.cut,
                                   .chain = chain,
                                   .lineage = lineage,
                                   .window = FETCH_WINDOW};
    return ask(node, fetch);
}

int branch_fetches_begin(struct gossip_node *node)
{
    node->reissue.seeks = false;
    for (uint32_t i = 0; i < node->authors.count; i++) {
        const struct author *author = node->authors.items[i];

        /* A branch that begins below our floor cannot be verified. */
        if (!is_forked_own(node, author) || author->stored.cut <= author->stored.floor)
            continue;
        if (author_have(author) + 1 != author->stored.cut) {
            node->reissue.seeks = true; /* The events before the cut must be here first. */
            continue;
        }
        for (uint32_t j = 0; j < node->peers.count; j++) {
            int error = route_next_hop(node, j) != NO_PEER ? begin_fetch(node, i, j) : GOSSIP_OK;

            if (error < 0)
                return error;
        }
    }
    return GOSSIP_OK;
}

/* Fetches a branch again if the peer has learnt of the cut since the fetch began. Only then has the
 * branch stopped growing. */
static void settle(struct reissue *reissue, struct branch_fetch *fetch)
{
    if (fetch->stage != BRANCH_DONE || fetch->is_settled || fetch->known != fetch->cut)
        return;
    fetch->cut = 0;
    reissue->seeks = true;
}

static void end_fetch(struct reissue *reissue, struct branch_fetch *fetch)
{
    lineage_release(fetch->lineage);
    fetch->lineage = nullptr;
    fetch->stage = BRANCH_DONE;
    reissue->fetching--;
}

void reissue_knows(struct gossip_node *node, uint32_t peer, uint32_t author)
{
    struct branch_fetch *fetch = find_fetch(&node->reissue, author, peer);

    if (fetch == nullptr)
        return; /* The peer says so again in the next exchange. */
    fetch->known = node->authors.items[author]->stored.cut;
    settle(&node->reissue, fetch);
}

void reissue_knows_all(struct gossip_node *node, uint32_t peer, const struct digest_path *path)
{
    for (size_t i = 0; i < node->reissue.fetch_count; i++) {
        uint32_t author = node->reissue.fetches[i].author;

        if (node->reissue.fetches[i].peer == peer &&
            digest_is_below(path, node->authors.items[author]->stored.id))
            reissue_knows(node, peer, author);
    }
}

void reissue_shown(struct gossip_node *node, uint32_t peer, uint32_t author, uint64_t have)
{
    struct branch_fetch *fetch;

    if (!is_forked_own(node, node->authors.items[author]))
        return;
    fetch = find_fetch(&node->reissue, author, peer);
    node->reissue.seeks = true;
    /* The branch has grown at a peer that does not know of the cut: fetch it again. */
    if (fetch != nullptr && fetch->stage == BRANCH_DONE && have > fetch->chain.seq)
        fetch->cut = 0;
}

bool reissue_receive(struct gossip_node *node, uint32_t peer, uint32_t author, uint64_t have)
{
    struct branch_fetch *fetch = find_fetch(&node->reissue, author, peer);

    if (fetch == nullptr || fetch->stage != BRANCH_ASKING)
        return false;
    fetch->stage = BRANCH_PULLING;
    fetch->have = have;
    fetch->attempts = 0;
    fetch->due_ms = node->now_ms;
    if (have <= fetch->chain.seq) {
        end_fetch(&node->reissue, fetch);
        settle(&node->reissue, fetch);
    }
    return true;
}

bool reissue_has_asked(struct gossip_node *node, uint32_t author, uint32_t peer, uint64_t request)
{
    const struct branch_fetch *fetch = find_fetch(&node->reissue, author, peer);

    return fetch != nullptr && request != 0 && fetch->request == request;
}

bool reissue_wants(const struct gossip_node *node, uint32_t author, uint32_t peer, uint64_t first)
{
    for (size_t i = 0; i < node->reissue.fetch_count; i++) {
        const struct branch_fetch *fetch = &node->reissue.fetches[i];

        if (fetch->author == author && fetch->peer == peer)
            return fetch->stage == BRANCH_PULLING && first > fetch->chain.seq;
    }
    return false;
}

void reissue_arrived(struct gossip_node *node, uint32_t author, uint32_t peer, size_t size)
{
    struct branch_fetch *fetch = find_fetch(&node->reissue, author, peer);

    fetch->arrived += (uint32_t)size;
    if (fetch->asked > 0 && fetch->arrived >= fetch->asked)
        fetch->due_ms = node->now_ms; /* Ask for the next piece. */
}

/* Goes through a run that follows chain. With a lineage, notes its events, to write them again.
 * *ret_is_run: the run is well-formed and has a seal. */
static int walk_run(struct gossip_node *node, const struct chain_owner *owner,
                    const struct run *run, struct lineage *lineage, struct chain *chain,
                    bool *ret_is_run)
{
    struct reader reader = {run->data, run->size, 0, false};

    *ret_is_run = false;
    for (uint64_t seq = run->first; seq <= run->last; seq++) {
        size_t size;
        const uint8_t *body = stream_read_body(&reader, &size);
        struct frame frame;
        int error = GOSSIP_OK;

        if (body == nullptr || !frame_read(body, size, &frame))
            return GOSSIP_OK;
        if (chain_advance(chain, node->crypto, owner, body, size, &frame) && seq != run->last)
            return GOSSIP_OK;
        if (lineage != nullptr)
            error = originals_note(node, lineage, seq, chain->hash, &frame);
        if (error < 0)
            return error;
    }
    *ret_is_run = reader.offset == run->size && run->has_seal;
    return GOSSIP_OK;
}

int reissue_take_run(struct gossip_node *node, uint32_t number, const struct run *run,
                     enum gossip_verdict *ret_verdict)
{
    const struct author *author = node->authors.items[number];
    struct chain_owner owner = {node->identity->cluster, author->stored.key, author->stored.epoch};
    struct branch_fetch *fetch = find_fetch(&node->reissue, number, run->source);
    struct chain chain = fetch->chain;
    bool is_run = false;
    int error;

    *ret_verdict = GOSSIP_DATAGRAM_DUPLICATE;
    if (node->reissue.search_ms != 0)
        return GOSSIP_OK; /* We do not know all our copies yet, and ask again afterwards. */
    if (run->first != chain.seq + 1 || memcmp(run->previous, chain.hash, GOSSIP_HASH_SIZE) != 0)
        return GOSSIP_OK; /* Out of order: we ask for it again. */
    error = walk_run(node, &owner, run, nullptr, &chain, &is_run);
    if (error < 0)
        return error;
    if (!is_run || !seal_verify(node->crypto, chain.hash, owner.key, run->seal)) {
        /* The peer's branch may end before a seal. It would send the same run again. */
        fetch->is_unsealed = true;
        fetch->attempts = ATTEMPTS_MAX;
        *ret_verdict = GOSSIP_DATAGRAM_FORGED;
        return GOSSIP_OK;
    }
    chain = fetch->chain;
    error = walk_run(node, &owner, run, fetch->lineage, &chain, &is_run);
    if (error < 0)
        return error;
    fetch->chain = chain;
    fetch->attempts = 0;
    fetch->due_ms = node->now_ms;
    if (chain.seq >= fetch->have) {
        end_fetch(&node->reissue, fetch);
        settle(&node->reissue, fetch);
    }
    *ret_verdict = GOSSIP_DATAGRAM_ACCEPTED;
    return GOSSIP_OK;
}

int branch_fetches_go_on(struct gossip_node *node)
{
    struct reissue *reissue = &node->reissue;

    for (size_t i = 0; i < reissue->fetch_count; i++) {
        struct branch_fetch *fetch = &reissue->fetches[i];
        bool is_reached = route_next_hop(node, fetch->peer) != NO_PEER;
        int error;

        if (fetch->stage == BRANCH_DONE || (is_reached && fetch->due_ms > node->now_ms))
            continue;
        if (is_reached && (fetch->request != 0 || fetch->is_unsealed) &&
            fetch->attempts >= ATTEMPTS_MAX) {
            end_fetch(reissue, fetch);
            fetch->cut = 0;
            fetch->due_ms =
                node->now_ms + ((uint64_t)SEEK_AGAIN_MS << least(fetch->failures++, DOUBLINGS_MAX));
            seek_at(reissue, fetch->due_ms);
            continue;
        }
        if (!is_reached || fetch->attempts >= ATTEMPTS_MAX) {
            /* If the peer is gone, the fetch begins again when we meet the peer; if it does not
             * answer, after SEEK_AGAIN_MS. */
            if (is_reached)
                seek_at(reissue, node->now_ms + SEEK_AGAIN_MS);
            end_fetch(reissue, fetch);
            reissue->fetches[i--] = reissue->fetches[--reissue->fetch_count];
            continue;
        }
        error = ask(node, fetch);
        if (error < 0)
            return error;
    }
    return GOSSIP_OK;
}

void branch_fetches_repeat(struct reissue *reissue)
{
    for (size_t i = 0; i < reissue->fetch_count; i++)
        reissue->fetches[i].cut = 0;
    reissue->seeks = true;
}
