#include "gossip/publish/reissue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/history/branch.h"
#include "gossip/base/bytes.h"
#include "gossip/members/cuts.h"
#include "gossip/state/state.h"
#include "gossip/history/issued.h"
#include "gossip/publish/publish.h"
#include "gossip/state/outbox.h"
#include "gossip/publish/epoch.h"
#include "gossip/base/array.h"
#include "gossip/publish/lineage.h"
#include "gossip/values/kept.h"
#include "gossip/members/members.h"

enum {
    ATTEMPTS_MAX = 10,
    WRITTEN_AT_ONCE = 64,
    FETCH_WINDOW = 262144,
    SEEK_AGAIN_MS = 60000,
    /* Wait at most this long for living peers to show what they hold. */
    LEARN_MS = 30000,
    /* Wait at most so many periods for silent peers, after the first peer was met. By then each
     * known address has got hellos after 1, 3 and 7 periods. */
    SILENT_PERIODS = 8,
};

static void original_clear(struct original *original)
{
    free(original->payload);
    keyed_original_destroy(original->keyed);
}

void reissue_clear(struct reissue *reissue)
{
    for (size_t i = 0; i < reissue->waiting_count; i++)
        original_clear(&reissue->waiting[i]);
    for (size_t i = 0; i < reissue->fetch_count; i++)
        lineage_release(reissue->fetches[i].lineage);
    free(reissue->waiting);
    free(reissue->issued);
    free(reissue->fetches);
    memset(reissue, 0, sizeof(*reissue));
}

void reissue_met(struct gossip_node *node)
{
    node->reissue.seeks = true;
}

/* Whether an author is ours and has forked. An eviction does not count: it was made on purpose. */
static bool is_forked_own(const struct gossip_node *node, const struct author *author)
{
    return author->proof != NULL &&
           memcmp(author->stored.key, node->identity->key, GOSSIP_KEY_SIZE) == 0;
}

/* ---- What was written again already. ---- */

static int find_issued(void *context, const struct gossip_record *record)
{
    struct gossip_node *node = context;
    struct frame frame;
    const uint8_t *hash;

    if (!frame_read(record->as.event.body, record->as.event.body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    return supersedes_find(&frame, &hash) ? issued_add(&node->reissue, hash) : GOSSIP_OK;
}

/* Whether an own author has forked. Otherwise there is nothing to write again. */
static bool has_forked(const struct gossip_node *node)
{
    for (size_t i = 0; i < node->authors.count; i++) {
        if (is_forked_own(node, node->authors.items[i]) || node->authors.items[i]->diverged != 0)
            return true;
    }
    return false;
}

static int find_kept_issued(struct gossip_node *node)
{
    struct kept_event copy = {0};
    int result = GOSSIP_OK;

    while (node->floor.exists && result >= 0 &&
           (result = kept_next(kept_of(node), "", &copy)) > 0) {
        uint32_t number = authors_find(&node->authors, copy.excerpt.author);
        const uint8_t *hash;

        if (number == NO_AUTHOR || !supersedes_find(&copy.excerpt.frame, &hash))
            result = GOSSIP_ERR_DAMAGED;
        else if (members_is_self(node, node->authors.items[number]->stored.key) &&
                 !author_is_contested(node->authors.items[number], copy.excerpt.seq))
            result = issued_add(&node->reissue, hash);
    }
    kept_event_clear(&copy);
    return result;
}

/* Reads all own events that count, to find what was written again. */
static int find_all_issued(struct gossip_node *node)
{
    node->reissue.issued_count = 0;
    for (uint32_t i = 0; i < node->authors.count; i++) {
        const struct author *author = node->authors.items[i];
        int error;

        if (memcmp(author->stored.key, node->identity->key, GOSSIP_KEY_SIZE) != 0 ||
            author_have(author) == 0)
            continue;
        error = events_read(&node->contexts, i, 1,
                            author->diverged != 0 ? author->diverged - 1 : author_have(author),
                            find_issued, node);
        if (error < 0)
            return error;
    }
    node->reissue.has_issued = true;
    return find_kept_issued(node);
}

/* ---- What is to be written again. ---- */

static bool comes_before(const struct original *a, uint64_t hlc, const uint8_t *hash)
{
    if (a->hlc != hlc)
        return a->hlc < hlc;
    return memcmp(a->hash, hash, GOSSIP_HASH_SIZE) < 0;
}

/* Copies what is needed to write an event again. lineage is NULL unless the event has a key. */
static int copy_original(struct original *original, struct lineage *lineage,
                         const struct frame *frame, const uint8_t *payload)
{
    const uint8_t *once;
    bool has_once = once_field_find(frame, &once, &original->once_size);

    original->payload = malloc(original->size + original->once_size + 1);
    if (lineage != NULL)
        original->keyed = keyed_original_create(lineage, frame);
    if (original->payload == NULL || (lineage != NULL && original->keyed == NULL)) {
        original_clear(original);
        return GOSSIP_ERR_NOMEM;
    }
    original->is_delete = payload == NULL;
    if (payload != NULL)
        memcpy(original->payload, payload, original->size);
    if (has_once)
        memcpy(original->payload + original->size, once, original->once_size);
    return GOSSIP_OK;
}

/* Notes the next event of a branch, if it has a payload or a key and was not written again yet. */
static int note_original(struct gossip_node *node, struct lineage *lineage, const uint8_t *hash,
                         const struct frame *frame)
{
    struct reissue *reissue = &node->reissue;
    struct original original = {.hlc = frame->hlc};
    bool is_keyed = !frame_has_key(frame, "");
    const uint8_t *payload = NULL;
    const uint8_t *first;
    size_t place = 0;
    int error = lineage_advance(lineage, hash, frame);

    if (error < 0 || frame->kind != GOSSIP_EVENT_APPLICATION ||
        (!payload_find(frame, &payload, &original.size) && !is_keyed))
        return error;
    original.bytes = original.size + (is_keyed ? keyed_original_size(lineage) : 0);
    if (supersedes_find(frame, &first))
        hash = first; /* This event was a copy itself: keep the hash of the original. */
    if (issued_has(reissue, hash))
        return GOSSIP_OK;
    while (place < reissue->waiting_count &&
           comes_before(&reissue->waiting[place], frame->hlc, hash))
        place++;
    for (size_t i = 0; i < reissue->waiting_count; i++) {
        if (memcmp(reissue->waiting[i].hash, hash, GOSSIP_HASH_SIZE) == 0)
            return GOSSIP_OK;
    }
    /* A small put must not overtake one that had no room: it could not replace that one's copy. */
    if (reissue->is_full || reissue->waiting_count == REISSUES_MAX ||
        reissue->waiting_bytes + original.bytes > REISSUE_BYTES_MAX) {
        reissue->is_full = true;
        return GOSSIP_OK;
    }
    if (reissue->waiting_count == reissue->waiting_capacity) {
        struct original *wider = array_reserve(reissue->waiting, &reissue->waiting_capacity,
                                               reissue->waiting_count + 1, sizeof(*wider));

        if (wider == NULL)
            return GOSSIP_ERR_NOMEM;
        reissue->waiting = wider;
    }
    error = copy_original(&original, is_keyed ? lineage : NULL, frame, payload);
    if (error < 0)
        return error;
    memcpy(original.hash, hash, GOSSIP_HASH_SIZE);
    if (place < reissue->waiting_count)
        memmove(reissue->waiting + place + 1, reissue->waiting + place,
                (reissue->waiting_count - place) * sizeof(*reissue->waiting));
    reissue->waiting[place] = original;
    reissue->waiting_count++;
    reissue->waiting_bytes += original.bytes;
    return GOSSIP_OK;
}

struct stored_branch {
    struct gossip_node *node;
    struct lineage *lineage;
};

static int find_original(void *context, const struct gossip_record *record)
{
    const struct stored_branch *branch = context;
    const struct gossip_event_record *event = &record->as.event;
    struct frame frame;

    if (!frame_read(event->body, event->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    return note_original(branch->node, branch->lineage, event->hash, &frame);
}

/* Notes the kept values of an author that its cut has taken away: those below our floor, or else
 * those above it, which came with a peer's floor. */
static int find_kept(struct gossip_node *node, const struct author *author, bool are_below,
                     struct lineage *lineage)
{
    struct kept_event kept = {0};
    int result = GOSSIP_OK;

    lineage_set_pruned(lineage, true);
    while (result >= 0 && (result = kept_next(kept_of(node), NULL, &kept)) > 0) {
        if (place_key(&kept.place)[0] != '\0' && author_is_contested(author, kept.excerpt.seq) &&
            (kept.excerpt.seq <= author->stored.floor) == are_below &&
            memcmp(kept.excerpt.author, author->stored.id, GOSSIP_ID_SIZE) == 0)
            result = note_original(node, lineage, kept.excerpt.hash, &kept.excerpt.frame);
    }
    lineage_set_pruned(lineage, false);
    kept_event_clear(&kept);
    return result;
}

/* Values from a peer's floor may be of another branch than our stored events, which have then not
 * seen them. So they get a lineage of their own. */
static int find_taken(struct gossip_node *node, const struct author *author, uint64_t last)
{
    struct lineage *lineage = NULL;
    int error = lineage_begin(node, author->stored.number, last, &lineage);

    if (error >= 0)
        error = find_kept(node, author, false, lineage);
    lineage_release(lineage);
    return error;
}

/* Notes the events behind cuts that this node has stored. */
static int find_held(struct gossip_node *node)
{
    for (uint32_t i = 0; i < node->authors.count; i++) {
        const struct author *author = node->authors.items[i];
        struct stored_branch branch = {.node = node};
        uint64_t first = is_forked_own(node, author) && author->diverged == 0 ? author->stored.cut
                                                                              : author->diverged;
        bool is_pruned = first <= author->stored.floor;
        uint64_t last = is_pruned ? author->stored.floor : first - 1;
        int error;

        if (first == 0 || author->stored.have + 1 < first)
            continue;
        error = lineage_begin(node, i, last, &branch.lineage);
        if (error >= 0 && is_pruned)
            error = find_kept(node, author, true, branch.lineage);
        if (error >= 0)
            error =
                events_read(&node->contexts, i, first, author->stored.have, find_original, &branch);
        lineage_release(branch.lineage);
        if (error >= 0 && node->floor.marks.taken > 0)
            error = find_taken(node, author, last);
        if (error < 0)
            return error;
    }
    return GOSSIP_OK;
}

/* ---- The branches that peers hold. ---- */

static struct branch_fetch *find_fetch(struct reissue *reissue, uint32_t author, uint32_t peer)
{
    for (size_t i = 0; i < reissue->fetch_count; i++) {
        if (reissue->fetches[i].author == author && reissue->fetches[i].peer == peer)
            return &reissue->fetches[i];
    }
    return NULL;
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

static int ask(struct gossip_node *node, struct branch_fetch *fetch)
{
    const struct author *author = node->authors.items[fetch->author];
    uint8_t bytes[GOSSIP_PLAIN_MAX];
    uint8_t seq[8];
    size_t size;

    judge_window(fetch);
    fetch->due_ms = node->now_ms + 2 * peer_patience(node->peers.items[fetch->peer]);
    if (!fetch->knows_have) {
        struct wire_hashes_ask message = {.author = author->stored.id, .seqs = {seq, sizeof(seq)}};

        put_fixed(seq, fetch->cut, sizeof(seq));
        size = wire_encode_hashes_ask(&message, bytes, sizeof(bytes) - 1);
        assert(size > 0);
        return node_send(node, fetch->peer, MESSAGE_HASHES_ASK, bytes, size);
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
        if (run != NULL && run->first == want->first && !run_is_whole(run))
            want_rest(run, fetch, want);
        size = wire_encode_pull(&message, bytes, sizeof(bytes) - 1);
        assert(size > 0);
        return node_send(node, fetch->peer, MESSAGE_PULL, bytes, size);
    }
}

/* Finds or makes the fetch of an author's branch from a peer. NOMEM. */
static int add_fetch(struct reissue *reissue, uint32_t author, uint32_t peer,
                     struct branch_fetch **ret_fetch)
{
    struct branch_fetch *fetch = find_fetch(reissue, author, peer);

    if (fetch == NULL && reissue->fetch_count == reissue->fetch_capacity) {
        void *wider = array_reserve(reissue->fetches, &reissue->fetch_capacity,
                                    reissue->fetch_count + 1, sizeof(*fetch));

        if (wider == NULL)
            return GOSSIP_ERR_NOMEM;
        reissue->fetches = wider;
    }
    if (fetch == NULL) {
        fetch = &reissue->fetches[reissue->fetch_count++];
        *fetch = (struct branch_fetch){.is_done = true};
    }
    *ret_fetch = fetch;
    return GOSSIP_OK;
}

static int begin_fetch(struct gossip_node *node, uint32_t number, uint32_t peer)
{
    struct reissue *reissue = &node->reissue;
    const struct author *author = node->authors.items[number];
    struct branch_fetch *fetch = find_fetch(reissue, number, peer);
    struct lineage *lineage;
    struct chain chain;
    int error;

    if (fetch != NULL && fetch->cut == author->stored.cut)
        return GOSSIP_OK;
    if (reissue->fetching == REISSUE_FETCHES_MAX && (fetch == NULL || fetch->is_done)) {
        reissue->seeks = true; /* Try again when one of the fetches is done. */
        return GOSSIP_OK;
    }
    error = branch_chain(node, number, author->stored.cut - 1, &chain);
    if (error >= 0)
        error = add_fetch(reissue, number, peer, &fetch);
    if (error >= 0)
        error = lineage_begin(node, number, chain.seq, &lineage);
    if (error < 0)
        return error;
    lineage_release(fetch->lineage);
    reissue->fetching += fetch->is_done;
    *fetch = (struct branch_fetch){.author = number,
                                   .peer = peer,
                                   .cut = author->stored.cut,
                                   .known = fetch->known,
                                   .is_settled = fetch->known == author->stored.cut,
                                   .chain = chain,
                                   .lineage = lineage,
                                   .window = FETCH_WINDOW};
    return ask(node, fetch);
}

static int begin_fetches(struct gossip_node *node)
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
            int error = node->peers.items[j]->state == GOSSIP_PEER_ALIVE ? begin_fetch(node, i, j)
                                                                         : GOSSIP_OK;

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
    if (!fetch->is_done || fetch->is_settled || fetch->known != fetch->cut)
        return;
    fetch->cut = 0;
    reissue->seeks = true;
}

static void end_fetch(struct reissue *reissue, struct branch_fetch *fetch)
{
    lineage_release(fetch->lineage);
    fetch->lineage = NULL;
    fetch->is_done = true;
    reissue->fetching--;
}

void reissue_knows(struct gossip_node *node, uint32_t peer, uint32_t author)
{
    struct branch_fetch *fetch = find_fetch(&node->reissue, author, peer);

    if (fetch == NULL)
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
    if (fetch != NULL && fetch->is_done && have > fetch->chain.seq)
        fetch->cut = 0;
}

bool reissue_receive(struct gossip_node *node, uint32_t peer, uint32_t author, uint64_t have)
{
    struct branch_fetch *fetch = find_fetch(&node->reissue, author, peer);

    if (fetch == NULL || fetch->is_done || fetch->knows_have)
        return false;
    fetch->knows_have = true;
    fetch->have = have;
    fetch->attempts = 0;
    fetch->due_ms = node->now_ms;
    if (have <= fetch->chain.seq) {
        end_fetch(&node->reissue, fetch);
        settle(&node->reissue, fetch);
    }
    return true;
}

bool reissue_wants(const struct gossip_node *node, uint32_t author, uint32_t peer, uint64_t first)
{
    for (size_t i = 0; i < node->reissue.fetch_count; i++) {
        const struct branch_fetch *fetch = &node->reissue.fetches[i];

        if (fetch->author == author && fetch->peer == peer)
            return !fetch->is_done && fetch->knows_have && first > fetch->chain.seq;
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
        uint64_t size = read_varint(&reader);
        const uint8_t *body = NULL;
        struct frame frame;
        int error = GOSSIP_OK;

        if (!reader.failed && size <= GOSSIP_BODY_MAX)
            body = read_bytes(&reader, (size_t)size);
        if (body == NULL || !frame_read(body, (size_t)size, &frame))
            return GOSSIP_OK;
        if (chain_advance(chain, node->crypto, owner, body, (size_t)size, &frame) &&
            seq != run->last)
            return GOSSIP_OK;
        if (lineage != NULL)
            error = note_original(node, lineage, chain->hash, &frame);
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
    if (run->first != chain.seq + 1 || memcmp(run->previous, chain.hash, GOSSIP_HASH_SIZE) != 0)
        return GOSSIP_OK; /* Out of order: we ask for it again. */
    error = walk_run(node, &owner, run, NULL, &chain, &is_run);
    if (error < 0)
        return error;
    if (!is_run || !seal_verify(node->crypto, chain.hash, owner.key, run->seal)) {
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

static int go_on_fetching(struct gossip_node *node)
{
    struct reissue *reissue = &node->reissue;

    for (size_t i = 0; i < reissue->fetch_count; i++) {
        struct branch_fetch *fetch = &reissue->fetches[i];
        bool is_alive = node->peers.items[fetch->peer]->state == GOSSIP_PEER_ALIVE;
        int error;

        if (fetch->is_done || (is_alive && fetch->due_ms > node->now_ms))
            continue;
        if (!is_alive || fetch->attempts >= ATTEMPTS_MAX) {
            /* If the peer is gone, the fetch begins again when we meet the peer; if it does not
             * answer, after SEEK_AGAIN_MS. */
            if (is_alive && reissue->seek_ms == 0)
                reissue->seek_ms = node->now_ms + SEEK_AGAIN_MS;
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

/* ---- What we did and have forgotten. ---- */

/* Until when to wait for peers that are not alive. */
static uint64_t silent_ms(const struct gossip_node *node)
{
    uint64_t patience = (uint64_t)SILENT_PERIODS * node->period_ms;

    return node->reissue.learn_ms - LEARN_MS + (patience < LEARN_MS ? patience : LEARN_MS);
}

/* A put or delete waits for the events that it had seen, so that its copy replaces them. They may
 * be lost, so it waits at most LEARN_MS. */
static bool waits_for_past(const struct gossip_node *node, const struct original *original)
{
    return original->keyed != NULL &&
           (node->reissue.learn_ms == 0 || node->reissue.learn_ms > node->now_ms) &&
           keyed_original_lacks_past(node, original->keyed);
}

/*
 * Whether the node may write now, because it has learnt what it wrote again before.
 *
 * If its store was set back, only its peers may have the copies that it wrote. So it waits until
 * each peer has shown, in a list, that it has no own event of this node that is missing here. The
 * wait for living peers ends after LEARN_MS. The wait for silent ones is usually shorter; it is
 * needed because the first peer that it meets may have been down when the copies were written. If
 * no peer is alive, the node waits without limit: it can ask nobody, and nobody would read its
 * events.
 *
 * If no living peer has the first copy, the node writes a second one. Both name the same original.
 */
static bool has_learnt(const struct gossip_node *node, bool *ret_is_alone)
{
    const struct reissue *reissue = &node->reissue;
    uint64_t until_ms = 0;
    bool waits = false;

    *ret_is_alone = true;
    for (size_t i = 0; i < node->peers.count; i++) {
        const struct peer *peer = node->peers.items[i];
        bool is_alive = peer->state == GOSSIP_PEER_ALIVE;
        uint64_t peer_until_ms = is_alive ? reissue->learn_ms : silent_ms(node);

        if (peer->end != NULL || (peer->has_left && !is_alive))
            continue; /* Nobody talks to it any more. */
        if (is_alive)
            *ret_is_alone = false;
        if (is_alive && peer->has_shown)
            continue;
        waits = true;
        if (until_ms < peer_until_ms)
            until_ms = peer_until_ms;
    }
    if (*ret_is_alone || waits_for_past(node, &reissue->waiting[0]))
        return false;
    return !waits || (reissue->learn_ms != 0 && until_ms <= node->now_ms);
}

/* When to ask a peer for a list of what it holds: at most once a period. UINT64_MAX: not now. */
static uint64_t ask_list_ms(const struct gossip_node *node, const struct peer *peer)
{
    if (peer->state != GOSSIP_PEER_ALIVE || peer->has_shown || peer->exchange != EXCHANGE_NONE)
        return UINT64_MAX;
    return peer->exchanges == 0 ? 0 : peer->asked_ms + node->period_ms;
}

/* Asks the peers for lists of what they hold. */
static void learn(struct gossip_node *node, bool is_alone)
{
    if (is_alone) {
        node->reissue.learn_ms = 0;
        return;
    }
    if (node->reissue.learn_ms == 0)
        node->reissue.learn_ms = node->now_ms + LEARN_MS;
    for (size_t i = 0; i < node->peers.count; i++) {
        struct peer *peer = node->peers.items[i];

        if (ask_list_ms(node, peer) > node->now_ms)
            continue;
        peer_want_exchange(peer);
        peer_stir(&node->peers, peer);
    }
}

/* ---- Writing. ---- */

static int write_again(struct gossip_node *node, const struct original *original)
{
    struct publication_fields fields = {
        .supersedes = original->hash,
        .payload = original->is_delete ? NULL : original->payload,
        .payload_size = original->size,
        .once = original->once_size == 0 ? NULL : original->payload + original->size,
        .once_size = original->once_size};
    struct beside beside;
    int keeps_key =
        original->keyed == NULL ? 0 : keyed_original_beside(node, original->keyed, &beside);
    int error;

    if (keeps_key < 0)
        return keeps_key;
    if (keeps_key) {
        fields.key = keyed_original_key(original->keyed);
        fields.beside = &beside;
    }
    error = publish_fields(node, &fields);
    if (error >= 0)
        error = issued_add(&node->reissue, original->hash);
    if (error < 0)
        return error;
    node->stats.reissued++;
    return node_notice(
        node, GOSSIP_NOTICE_REISSUED, NO_PEER,
        (struct gossip_dot){node->self, node->authors.items[node->self]->stored.have},
        original->keyed != NULL && !keeps_key);
}

/* All waiting events are written. If there was no room for more, searches again from the start,
 * here and at peers, and skips what is written by now. */
static void begin_anew(struct reissue *reissue)
{
    reissue->learn_ms = 0;
    if (!reissue->is_full)
        return;
    reissue->is_full = false;
    reissue->is_due = true;
    reissue->seeks = true;
    for (size_t i = 0; i < reissue->fetch_count; i++)
        reissue->fetches[i].cut = 0;
}

static int write_waiting(struct gossip_node *node)
{
    struct reissue *reissue = &node->reissue;
    size_t done = 0;
    int error = GOSSIP_OK;

    while (done < reissue->waiting_count && done < WRITTEN_AT_ONCE && error >= 0 &&
           !gossip_node_batch_is_full(node) && !waits_for_past(node, &reissue->waiting[done])) {
        struct original *original = &reissue->waiting[done];

        /* Skip it if a peer has sent us our earlier copy. */
        if (!issued_has(reissue, original->hash)) {
            error = write_again(node, original);
            if (error < 0)
                break;
        }
        reissue->waiting_bytes -= original->bytes;
        original_clear(original);
        done++;
    }
    reissue->waiting_count -= done;
    if (done > 0 && reissue->waiting_count > 0)
        memmove(reissue->waiting, reissue->waiting + done,
                reissue->waiting_count * sizeof(*reissue->waiting));
    if (reissue->waiting_count == 0)
        begin_anew(reissue);
    return error == GOSSIP_ERR_INDEXING ? GOSSIP_OK : error; /* The next step tries again. */
}

static bool may_write(const struct gossip_node *node)
{
    if (node->floor.is_taking && !node->reissue.has_diverged)
        return false; /* The floor may bring copies that we have forgotten. */
    return node_keeps_events(node) && !node->has_left && !node->read_only &&
           epoch_may_write(node) && !cuts_key_is_evicted(node, node->identity->key);
}

int reissue_time(struct gossip_node *node)
{
    struct reissue *reissue = &node->reissue;
    bool is_alone;
    int error = GOSSIP_OK;

    if (reissue->seek_ms != 0 && reissue->seek_ms <= node->now_ms) {
        reissue->seek_ms = 0;
        reissue->seeks = true;
    }
    if ((!reissue->is_due && reissue->waiting_count == 0 && !reissue->seeks &&
         reissue->fetching == 0) ||
        !may_write(node))
        return GOSSIP_OK;
    if (reissue->waiting_count == 0 && reissue->fetching == 0 && !has_forked(node)) {
        reissue->is_due = false;
        reissue->seeks = false;
        return GOSSIP_OK;
    }
    if (!reissue->has_issued)
        error = find_all_issued(node);
    if (error >= 0 && reissue->is_due) {
        reissue->is_due = false;
        error = find_held(node);
    }
    if (error >= 0 && reissue->seeks)
        error = begin_fetches(node);
    if (error >= 0)
        error = go_on_fetching(node);
    /* Fetch all branches first, so that the events are written in order. */
    if (error < 0 || reissue->fetching > 0 || reissue->waiting_count == 0)
        return error;
    if (has_learnt(node, &is_alone))
        return write_waiting(node);
    learn(node, is_alone);
    return GOSSIP_OK;
}

uint64_t reissue_deadline(const struct gossip_node *node)
{
    const struct reissue *reissue = &node->reissue;
    uint64_t deadline = UINT64_MAX;
    bool is_alone;

    if ((!reissue->is_due && reissue->seek_ms == 0 && reissue->fetching == 0 &&
         reissue->waiting_count == 0) ||
        !may_write(node))
        return UINT64_MAX;
    if (reissue->is_due)
        return node->now_ms;
    if (reissue->seek_ms != 0)
        deadline = reissue->seek_ms;
    for (size_t i = 0; i < reissue->fetch_count && reissue->fetching > 0; i++) {
        const struct branch_fetch *fetch = &reissue->fetches[i];

        if (!fetch->is_done && fetch->due_ms < deadline)
            deadline = fetch->due_ms;
    }
    if (reissue->fetching > 0 || reissue->waiting_count == 0)
        return deadline;
    if (has_learnt(node, &is_alone))
        return node->now_ms;
    if (!is_alone) {
        uint64_t due = reissue->learn_ms == 0           ? node->now_ms
                       : silent_ms(node) > node->now_ms ? silent_ms(node)
                                                        : reissue->learn_ms;

        if (due < deadline)
            deadline = due;
    }
    for (size_t i = 0; i < node->peers.count; i++) {
        uint64_t due = ask_list_ms(node, node->peers.items[i]);

        if (due < deadline)
            deadline = due;
    }
    return deadline;
}
