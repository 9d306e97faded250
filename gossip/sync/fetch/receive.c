#include "gossip/sync/fetch/receive.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/history/deliver.h"
#include "gossip/history/witness.h"
#include "gossip/members/cuts.h"
#include "gossip/members/holdings.h"
#include "gossip/members/members.h"
#include "gossip/publish/epoch.h"
#include "gossip/state/outbox.h"
#include "gossip/sync/fetch/forks.h"
#include "gossip/sync/fetch/pull.h"
#include "gossip/sync/fetch/repair.h"

/* Result of judging a run. */
enum run_outcome {
    RUN_TAKEN,    /* Its events are held back or delivered. */
    RUN_KNOWN,    /* It has nothing new. */
    RUN_EARLY,    /* The events before it are not here. */
    RUN_STRANGER, /* We do not know its author, and it does not introduce one that we may accept. */
    RUN_MALFORMED, /* Its bytes are not a run. */
    RUN_FORGED,    /* Its seal, or its author's id, does not fit. */
    RUN_UNPROVEN,  /* It has no seal, and nothing else proves it yet. */
    RUN_DISAGREES, /* It continues another chain than ours. */
    RUN_REFUSED,   /* Its author has written an event that no node accepts. */
    RUN_ABOVE,     /* Its author's key has used up a budget. */
};

static struct chain_owner owner_of(const struct gossip_node *node, const uint8_t *key,
                                   const uint8_t *epoch)
{
    return (struct chain_owner){node->identity->cluster, key, epoch};
}

/* Walks the events of a stream past chain->seq. If links is not NULL, stores there the state of the
 * chain after each event. */
static enum run_outcome walk_stream(const struct gossip_node *node, const struct run *run,
                                    const struct chain_owner *owner, struct chain *chain,
                                    struct chain links[GOSSIP_SEAL_EVERY])
{
    struct reader reader = {run->data, run->size, 0, false};

    for (uint64_t seq = run->first; seq <= run->last; seq++) {
        size_t size;
        const uint8_t *body = stream_read_body(&reader, &size);
        struct frame frame;
        bool requires_seal;

        if (body == nullptr)
            return RUN_MALFORMED;
        if (seq <= chain->seq)
            continue;
        if (!frame_read(body, size, &frame))
            return RUN_MALFORMED;
        requires_seal = chain_advance(chain, node->crypto, owner, body, size, &frame);
        if (requires_seal && (seq != run->last || !run->has_seal))
            return RUN_MALFORMED;
        if (links != nullptr)
            links[seq - run->first] = *chain;
    }
    return reader.offset == run->size ? RUN_TAKEN : RUN_MALFORMED;
}

/* Appends the events of a verified stream to their author's queue, up to the author's cut. */
static int hold_stream(struct gossip_node *node, const struct run *run, const struct chain *links,
                       struct author *author)
{
    struct reader reader = {run->data, run->size, 0, false};

    for (uint64_t seq = run->first; seq <= run->last && !author_is_contested(author, seq); seq++) {
        size_t size = (size_t)read_varint(&reader);
        const uint8_t *body = read_bytes(&reader, size);
        int error;

        if (seq <= author->tail.seq)
            continue;
        error = held_append(&node->held, author, &links[seq - run->first], body, size,
                            seq == run->last && run->has_seal ? run->seal : nullptr, run->source);
        if (error < 0)
            return error;
        author->held_last->is_pulled = run->is_pulled;
        if (run->is_asked)
            held_note_asked(&node->held, author);
    }
    return GOSSIP_OK;
}

/* Decides whether a run was written by its author. The proof is its seal, or the record of a cut
 * right behind the run, or the rest of the chain up to a seal, which the run's source has shown. */
static enum run_outcome prove_run(const struct gossip_node *node, const struct author *author,
                                  const struct run *run, const struct chain_owner *owner,
                                  const struct chain *chain)
{
    if (run->has_seal)
        return seal_verify(node->crypto, chain->hash, owner->key, run->seal) ? RUN_TAKEN
                                                                             : RUN_FORGED;
    if (author != nullptr && run->last + 1 == author->stored.cut &&
        cuts_vouch(node, author, chain->hash, run->has_link ? run->link : nullptr))
        return RUN_TAKEN;
    if (witness_of_run(node, run->source, owner, chain) != nullptr)
        return RUN_TAKEN;
    /* In an archive, any such proof comes before the run. */
    return run->source == NO_PEER ? RUN_FORGED : RUN_UNPROVEN;
}

/* Makes half a proof from a verified run: the author's chain from the cut to the run's seal. */
static void show_branch(const struct gossip_node *node, const struct author *author,
                        const struct run *run, struct proof_branch *ret_branch)
{
    struct chain_owner owner = owner_of(node, author->stored.key, author->stored.epoch);
    struct reader reader = {run->data, run->size, 0, false};
    struct chain chain = author->tail;

    ret_branch->link_count = 0;
    for (uint64_t seq = run->first; seq <= run->last; seq++) {
        size_t size = (size_t)read_varint(&reader);
        const uint8_t *body = read_bytes(&reader, size);
        struct frame frame;
        bool is_frame;

        if (seq <= chain.seq)
            continue;
        is_frame = frame_read(body, size, &frame);
        assert(is_frame);
        if (seq == author->stored.cut)
            memcpy(ret_branch->previous, chain.hash, GOSSIP_HASH_SIZE);
        chain_advance(&chain, node->crypto, &owner, body, size, &frame);
        if (author_is_contested(author, seq)) {
            struct proof_link *link = &ret_branch->links[ret_branch->link_count++];

            link->body_size = (uint32_t)size;
            event_inner(node->crypto, chain.mentions_hash, body, size, link->inner);
        }
    }
    memcpy(ret_branch->seal, run->seal, GOSSIP_SIGNATURE_SIZE);
}

/* Keeps the proof for the last event of a run that this node takes in, up to the cut, so that it
 * can prove the event to others. chain is the state after the run. */
static int note_witness(struct gossip_node *node, struct author *author, const struct run *run,
                        const struct chain_owner *owner, const struct chain *chain)
{
    const struct proof_half *half;
    struct proof_branch branch;
    uint8_t link[WIRE_LINK_SIZE];
    int error = GOSSIP_OK;

    if (run->has_seal && author_is_contested(author, run->last)) {
        show_branch(node, author, run, &branch);
        error = witness_note(node, author, author->stored.cut, &branch);
        put_fixed(link, branch.links[0].body_size, 4);
        memcpy(link + 4, branch.links[0].inner, GOSSIP_HASH_SIZE);
        if (error >= 0 && cuts_vouch(node, author, branch.previous, link))
            error = cuts_keep_link(node, author, link);
        return error;
    }
    if (run->has_seal)
        return GOSSIP_OK;
    half = witness_of_run(node, run->source, owner, chain);
    if (half != nullptr)
        error = witness_note(node, author, half->seq, &half->branch);
    if (error >= 0 && run->has_link && cuts_vouch(node, author, chain->hash, run->link))
        error = cuts_keep_link(node, author, run->link);
    return error;
}

/* When the first event of a run was written, by its own stamp. 0 if it has none. */
static uint64_t stamp_of(const struct run *run)
{
    struct reader reader = {run->data, run->size, 0, false};
    size_t size;
    const uint8_t *body = stream_read_body(&reader, &size);
    struct frame frame;

    return body != nullptr && frame_read(body, size, &frame) ? frame_time_ms(&frame) : 0;
}

/* Judges a run whose author is not known yet, by its introduction. */
static int judge_stranger(struct gossip_node *node, const struct run *run, uint32_t *ret_author,
                          enum run_outcome *ret_outcome)
{
    struct chain_owner owner = owner_of(node, run->key, run->epoch);
    struct budget_origin origin = {run->key, run->source, stamp_of(run)};
    struct chain chain = {};
    uint8_t id[GOSSIP_ID_SIZE];
    bool is_void;
    int takes;

    if (!run->has_introduction || members_certificate(node, run->key) == nullptr) {
        *ret_outcome = RUN_STRANGER;
        return GOSSIP_OK;
    }
    author_id(node->crypto, run->key, run->epoch, id);
    if (memcmp(id, run->author, GOSSIP_ID_SIZE) != 0) {
        *ret_outcome = RUN_FORGED;
        return GOSSIP_OK;
    }
    if (run->first > 1) {
        *ret_outcome = RUN_EARLY;
        return GOSSIP_OK;
    }
    is_void = cuts_of_key(node, run->key, run->epoch) == 1;
    if (is_void)
        origin.stamp_ms = node->wall_ms; /* Nobody has signed the stamp. */
    takes = budget_takes_author(node, &origin, id);
    if (takes <= 0) {
        *ret_outcome = RUN_ABOVE;
        return takes;
    }
    if (is_void) {
        /* An eviction cuts this author at its first event, so none of its events counts. We add the
         * author all the same: otherwise this node would ask for its events again and again, and
         * peers would send them before newer ones. */
        *ret_outcome = RUN_TAKEN;
        budget_note_author(node, &origin);
        return cuts_add_author(node, run->key, run->epoch, ret_author);
    }
    *ret_outcome = walk_stream(node, run, &owner, &chain, nullptr);
    if (*ret_outcome != RUN_TAKEN)
        return GOSSIP_OK;
    *ret_outcome = prove_run(node, nullptr, run, &owner, &chain);
    /* An eviction cuts the author right behind this run and may prove it. judge_run() checks that
     * once the author is known. */
    if (!run->has_seal && cuts_of_key(node, run->key, run->epoch) == run->last + 1)
        *ret_outcome = RUN_TAKEN;
    if (*ret_outcome != RUN_TAKEN)
        return GOSSIP_OK;
    budget_note_author(node, &origin);
    return cuts_add_author(node, run->key, run->epoch, ret_author);
}

/* Judges a run whose parts are all here. If the run is valid, takes its events in. */
static int judge_run(struct gossip_node *node, const struct run *run, uint32_t *ret_author,
                     enum run_outcome *ret_outcome)
{
    static const uint8_t nothing[GOSSIP_HASH_SIZE];
    uint32_t number = authors_find(&node->authors, run->author);
    struct chain links[GOSSIP_SEAL_EVERY];
    struct author *author;
    struct chain chain;
    struct chain_owner owner;
    int error;

    assert(run->last - run->first < GOSSIP_SEAL_EVERY);
    *ret_outcome = RUN_TAKEN;
    if (run->first == 1 && memcmp(run->previous, nothing, GOSSIP_HASH_SIZE) != 0) {
        *ret_outcome = RUN_MALFORMED; /* No event comes before the first one. */
        return GOSSIP_OK;
    }
    if (number == NO_AUTHOR) {
        error = judge_stranger(node, run, &number, ret_outcome);
        if (error < 0 || *ret_outcome != RUN_TAKEN)
            return error;
    }
    author = node->authors.items[number];
    chain = author->tail;
    owner = owner_of(node, author->stored.key, author->stored.epoch);
    if (run->last <= chain.seq || author_is_contested(author, chain.seq + 1)) {
        *ret_outcome = RUN_KNOWN;
        return GOSSIP_OK;
    }
    if (run->first > chain.seq + 1) {
        *ret_outcome = RUN_EARLY;
        return GOSSIP_OK;
    }
    if (run->first == chain.seq + 1 && memcmp(run->previous, chain.hash, GOSSIP_HASH_SIZE) != 0) {
        *ret_outcome = RUN_DISAGREES;
        return GOSSIP_OK;
    }
    if (author->refused != 0) {
        *ret_outcome = RUN_REFUSED;
        return GOSSIP_OK;
    }
    error = budget_takes_events(
        node, &(struct budget_origin){.key = author->stored.key, .source = run->source},
        run->author, chain.seq + 1);
    if (error <= 0) {
        *ret_outcome = RUN_ABOVE;
        return error;
    }
    *ret_outcome = walk_stream(node, run, &owner, &chain, links);
    if (*ret_outcome != RUN_TAKEN)
        return GOSSIP_OK;
    *ret_outcome = prove_run(node, author, run, &owner, &chain);
    if (*ret_outcome != RUN_TAKEN)
        return GOSSIP_OK;
    error = note_witness(node, author, run, &owner, &chain);
    if (error < 0)
        return error;
    if (number == node->self) {
        /* The run bears our own seal, but the store does not know its events. An earlier boot wrote
         * them, or a double does. So we go on as another author. If there is a double, hellos
         * decide which process stops. */
        error = epoch_note_evidence(node, GOSSIP_EVIDENCE_EVENTS);
        if (error < 0)
            return error;
    }
    *ret_author = number;
    return hold_stream(node, run, links, author);
}

int receive_disagreement(struct gossip_node *node, uint32_t number, uint32_t peer, uint64_t seq)
{
    struct author *author = node->authors.items[number];
    int error = forks_begin(node, number, peer, seq);

    if (peer != NO_PEER && author->refused == 0)
        holdings_note_difference(node, node->peers.items[peer], (struct gossip_dot){number, seq});
    if (error < 0 || author->disagreed)
        return error;
    author->disagreed = true;
    return node_notice(node, GOSSIP_NOTICE_DISAGREES,
                       peers_find_key(&node->peers, author->stored.key),
                       (struct gossip_dot){number, seq}, 0);
}

/* Judges a whole run, and then the runs of the same author that waited for it. */
static int take_run(struct gossip_node *node, struct run *run, enum gossip_verdict *ret_verdict)
{
    uint8_t id[GOSSIP_ID_SIZE];
    bool is_first = true;

    memcpy(id, run->author, GOSSIP_ID_SIZE);
    while (run != nullptr) {
        enum gossip_verdict verdict = GOSSIP_DATAGRAM_ACCEPTED;
        enum run_outcome outcome;
        uint32_t number = NO_AUTHOR;
        int error = judge_run(node, run, &number, &outcome);

        if (error < 0)
            return error;
        switch (outcome) {
        case RUN_EARLY:
        case RUN_STRANGER:
        case RUN_UNPROVEN:
            repair_plan(node);
            return GOSSIP_OK;
        case RUN_TAKEN:
            runs_remove_until(&node->runs, id, node->authors.items[number]->tail.seq);
            error = deliver_waiting(node, number);
            if (error < 0)
                return error;
            break;
        case RUN_KNOWN:
            verdict = GOSSIP_DATAGRAM_DUPLICATE;
            runs_remove(&node->runs, run);
            break;
        case RUN_MALFORMED:
            verdict = GOSSIP_DATAGRAM_MALFORMED;
            runs_remove(&node->runs, run);
            break;
        case RUN_FORGED:
            verdict = GOSSIP_DATAGRAM_FORGED;
            runs_remove(&node->runs, run);
            break;
        case RUN_REFUSED:
            verdict = GOSSIP_DATAGRAM_REFUSED;
            runs_remove(&node->runs, run);
            break;
        case RUN_ABOVE:
            verdict = GOSSIP_DATAGRAM_NO_ROOM;
            runs_remove(&node->runs, run);
            break;
        case RUN_DISAGREES:
            verdict = GOSSIP_DATAGRAM_REFUSED;
            error = receive_disagreement(node, authors_find(&node->authors, id), run->source,
                                         run->first - 1);
            if (error < 0)
                return error;
            runs_remove(&node->runs, run);
            break;
        }
        if (is_first)
            *ret_verdict = verdict;
        is_first = false;
        number = authors_find(&node->authors, id);
        if (number == NO_AUTHOR)
            break;
        /* Several runs may claim to be the next one, and one of them may be valid. */
        run = runs_whole_at(&node->runs, id, node->authors.items[number]->tail.seq + 1);
    }
    return GOSSIP_OK;
}

static int trim_held(struct gossip_node *node)
{
    uint32_t author = NO_AUTHOR;
    uint32_t above = NO_AUTHOR;
    size_t dropped = held_trim(&node->held, &node->authors, &author, &above);
    int error = GOSSIP_OK;

    if (dropped == 0)
        return GOSSIP_OK;
    node->stats.dropped += dropped;
    if (above != NO_AUTHOR)
        error = budget_note_held(node, node->authors.items[above]->stored.key);
    if (error < 0)
        return error;
    return node_notice(node, GOSSIP_NOTICE_DROPPED,
                       peers_find_key(&node->peers, node->authors.items[author]->stored.key),
                       (struct gossip_dot){author, node->authors.items[author]->tail.seq + 1},
                       dropped);
}

int receive_witnessed(struct gossip_node *node, uint32_t peer, const struct proof_half *half)
{
    uint8_t id[GOSSIP_ID_SIZE];
    enum gossip_verdict verdict;
    int error;

    author_id(node->crypto, half->key, half->epoch, id);
    for (struct run *run = node->runs.first; run != nullptr; run = run->next) {
        if (run->source != peer || run->last + 1 != half->seq || run->has_seal ||
            memcmp(run->author, id, sizeof(id)) != 0 || !run_is_whole(run))
            continue;
        error = take_run(node, run, &verdict);
        return error < 0 ? error : trim_held(node);
    }
    return GOSSIP_OK;
}

enum gossip_verdict receive_part(struct gossip_node *node, uint32_t peer,
                                 const struct wire_part *part, int *ret_error)
{
    const struct wire_run_part *run_part = &part->run;
    uint32_t number = authors_find(&node->authors, run_part->author);
    enum gossip_verdict verdict = GOSSIP_DATAGRAM_ACCEPTED;
    struct run *run;
    size_t dropped;
    bool is_wanted;

    if (node->space.is_read_only || node->receipts.floor_first_ms > node->now_ms)
        return GOSSIP_DATAGRAM_NO_ROOM;
    /* Each multiple of 64 requires a seal, and no event within a run bears one. */
    if ((run_part->first - 1) / GOSSIP_SEAL_EVERY != (run_part->last - 1) / GOSSIP_SEAL_EVERY)
        return GOSSIP_DATAGRAM_MALFORMED;
    if (number != NO_AUTHOR) {
        const struct author *author = node->authors.items[number];

        if (author->refused != 0 && run_part->first >= author->refused)
            return GOSSIP_DATAGRAM_REFUSED;
        if ((run_part->last <= author->tail.seq ||
             author_is_contested(author, author->tail.seq + 1)) &&
            !reissue_wants(node, number, peer, run_part->first))
            return GOSSIP_DATAGRAM_DUPLICATE;
    }
    if (run_part->has_introduction) {
        uint32_t member;

        verdict = members_introduced(node, &run_part->introduction, &member, ret_error);
        if (*ret_error < 0 || verdict != GOSSIP_DATAGRAM_ACCEPTED)
            return verdict;
    }
    switch (runs_take(&node->runs, run_part, peer, node->now_ms, &run, &dropped)) {
    case RUNS_NO_MEMORY:
        *ret_error = GOSSIP_ERR_NOMEM;
        return GOSSIP_DATAGRAM_NO_ROOM;
    case RUNS_CONFLICT:
        /* The peer has named two sizes for one run, or sends it in too many pieces. Only a seal
         * could show which size is wrong. So we drop the run and ask for all of it again. */
        runs_remove(&node->runs, run);
        return GOSSIP_DATAGRAM_FORGED;
    case RUNS_DUPLICATE:
        if (!run_is_whole(run) || run->has_seal)
            return GOSSIP_DATAGRAM_DUPLICATE;
        /* The proof that the run lacked may have come since. */
        break;
    case RUNS_NEW:
        break;
    }
    node->stats.dropped += dropped;
    run->is_pulled = part->has_request;
    run->is_asked = peer == NO_PEER ||
                    (part->has_request && pull_asks_for(&node->peers.items[peer]->pull, run_part));
    is_wanted = number != NO_AUTHOR && reissue_wants(node, number, peer, run_part->first);
    if (!run_is_whole(run)) {
        if (is_wanted)
            reissue_arrived(node, number, peer, run_part->data.size);
        repair_plan(node);
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    if (is_wanted) {
        *ret_error = reissue_take_run(node, number, run, &verdict);
        runs_remove(&node->runs, run);
        return verdict;
    }
    *ret_error = take_run(node, run, &verdict);
    if (*ret_error >= 0)
        *ret_error = trim_held(node);
    if (node->held.count > 0)
        repair_plan(node);
    return verdict;
}
