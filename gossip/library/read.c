#include "gossip/library/read.h"

#include "gossip/library/handle.h"

#include <string.h>

#include "gossip/clocks/hlc.h"
#include "gossip/format/proof.h"
#include "gossip/library/readable.h"
#include "gossip/members/members.h"
#include "gossip/members/presence.h"
#include "gossip/state/outbox.h"
#include "gossip/state/pace.h"
#include "gossip/sync/progress/receipts.h"

int gossip_event_after(struct gossip *gossip, uint64_t after, struct gossip_event *ret_event)
{
    int found = check_readable(gossip);

    if (found < 0 || !node_keeps_events(gossip->node) || after >= gossip->node->delivery)
        return found;
    found = event_copy_after(gossip, after, &gossip->shown);
    if (found <= 0)
        return found;
    found = event_show(gossip, &gossip->shown, &gossip->clock, ret_event);
    return found < 0 ? found : 1;
}

uint64_t gossip_last_delivery(const struct gossip *gossip)
{
    return check_readable(gossip) < 0 ? 0 : gossip->node->delivery;
}

uint64_t gossip_stamps_ahead_ms(const struct gossip *gossip)
{
    struct gossip_time *time = gossip->options.time;
    uint64_t wall_ms = time->ops->wall_ms(time);

    if (check_readable(gossip) < 0 || !node_keeps_events(gossip->node) ||
        hlc_ms(gossip->node->hlc) <= wall_ms)
        return 0;
    return hlc_ms(gossip->node->hlc) - wall_ms;
}

int gossip_event_get(struct gossip *gossip, struct gossip_dot dot, struct gossip_event *ret_event)
{
    int error = event_copy_read(gossip, dot, &gossip->shown);

    return error < 0 ? error : event_show(gossip, &gossip->shown, &gossip->clock, ret_event);
}

size_t gossip_author_count(const struct gossip *gossip)
{
    return check_readable(gossip) < 0 ? 0 : gossip->node->authors.count;
}

int gossip_author(const struct gossip *gossip, uint32_t number, struct gossip_author *ret_author)
{
    const struct gossip_node *node = gossip->node;
    const struct certificate *certificate;
    const struct author *author;
    int error = check_readable(gossip);

    if (error < 0)
        return error;
    if (number >= node->authors.count)
        return GOSSIP_ERR_NOT_FOUND;
    author = node->authors.items[number];
    certificate = members_certificate(node, author->stored.key);
    *ret_author =
        (struct gossip_author){.number = number,
                               .name = certificate == nullptr ? nullptr : certificate->name,
                               .have = author_have(author),
                               .floor = author->stored.floor,
                               .held = author->held_count,
                               .is_self = number == node->self,
                               .cut = author->stored.cut,
                               .contested = author->stored.have - author_have(author)};
    ret_author->is_own = memcmp(author->stored.key, node->identity->key, GOSSIP_KEY_SIZE) == 0;
    ret_author->is_forked = author->proof != nullptr;
    memcpy(ret_author->id, author->stored.id, GOSSIP_ID_SIZE);
    memcpy(ret_author->key, author->stored.key, GOSSIP_KEY_SIZE);
    memcpy(ret_author->epoch, author->stored.epoch, GOSSIP_EPOCH_SIZE);
    return GOSSIP_OK;
}

void gossip_start_state(const struct gossip *gossip, struct gossip_start *ret_start)
{
    const struct gossip_node *node = gossip->node;
    const struct amnesia *amnesia = &node->amnesia;
    struct gossip_start start = {.state = GOSSIP_START_READY,
                                 .evidence = amnesia->evidence,
                                 .asked = (unsigned)amnesia->asked_count};

    for (size_t i = 0; i < amnesia->asked_count; i++)
        start.answered += amnesia->asked[i].has_answered;
    if (!start_is_over(amnesia)) {
        start.state = GOSSIP_START_ASKING;
        for (size_t i = 0; i < amnesia->asked_count; i++) {
            if (amnesia->asked[i].have > author_have(node->authors.items[node->self]))
                start.state = GOSSIP_START_FETCHING;
        }
        if (amnesia->end_ms > node->now_ms)
            start.left_ms = amnesia->end_ms - node->now_ms;
    }
    *ret_start = start;
}

uint32_t gossip_self(const struct gossip *gossip)
{
    return gossip->node->self;
}

const struct gossip_vclock *gossip_clock(const struct gossip *gossip)
{
    static const struct gossip_vclock nothing;

    return check_readable(gossip) < 0 ? &nothing : &gossip->node->have;
}

/* Whether clock, which is of node, has seen all of other, which is of other_node: 1 or 0. */
static int covers_foreign(const struct gossip_node *node, const struct gossip_vclock *clock,
                          const struct gossip_node *other_node, const struct gossip_vclock *other)
{
    bool covers = true;

    for (size_t i = 0; i < other->count; i++) {
        uint32_t author;

        if (other->authors[i] >= other_node->authors.count)
            return GOSSIP_ERR_NOT_FOUND;
        author =
            authors_find(&node->authors, other_node->authors.items[other->authors[i]]->stored.id);
        covers = covers && author != NO_AUTHOR &&
                 gossip_vclock_covers_dot(clock, author, other->counters[i]);
    }
    return covers;
}

int gossip_clock_compare(const struct gossip *a_node, const struct gossip_vclock *a,
                         const struct gossip *b_node, const struct gossip_vclock *b,
                         enum gossip_relation *ret_relation)
{
    int error = check_readable(a_node);
    int a_covers;
    int b_covers;

    if (error < 0 || (error = check_readable(b_node)) < 0)
        return error;
    if (memcmp(a_node->node->identity->cluster, b_node->node->identity->cluster, GOSSIP_KEY_SIZE) !=
        0)
        return GOSSIP_ERR_FOREIGN;
    a_covers = covers_foreign(a_node->node, a, b_node->node, b);
    b_covers = covers_foreign(b_node->node, b, a_node->node, a);
    if (a_covers < 0 || b_covers < 0)
        return GOSSIP_ERR_NOT_FOUND;
    if (a_covers)
        *ret_relation = b_covers ? GOSSIP_EQUAL : GOSSIP_AFTER;
    else
        *ret_relation = b_covers ? GOSSIP_BEFORE : GOSSIP_CONCURRENT;
    return GOSSIP_OK;
}

static bool is_delivered(const struct gossip_node *node, struct gossip_dot dot)
{
    return dot.author < node->authors.count && dot.seq > 0 &&
           dot.seq <= node->authors.items[dot.author]->stored.have;
}

/* Whether a happened before b, that is whether the context of b covers a: 1 or 0. PRUNED if this
 * node cannot know. */
static int happened_before(struct gossip_node *node, struct gossip_dot a, struct gossip_dot b)
{
    const struct author *author = node->authors.items[b.author];
    const struct gossip_vclock *context;
    int error;

    if (!node_keeps_events(node))
        return GOSSIP_ERR_PRUNED;
    if (a.author == b.author)
        return a.seq < b.seq;
    if (b.seq >= author->stored.floor) {
        error = context_of(&node->contexts, b.author, b.seq, &context);
        return error < 0 ? error : gossip_vclock_covers_dot(context, a.author, a.seq);
    }
    /* b has seen nothing above the floor, and no more than its author's event at the floor. */
    if (a.seq > node->authors.items[a.author]->stored.floor)
        return 0;
    if (author_is_contested(author, author->stored.floor))
        return GOSSIP_ERR_PRUNED;
    error = context_of(&node->contexts, b.author, author->stored.floor, &context);
    if (error < 0)
        return error;
    return gossip_vclock_covers_dot(context, a.author, a.seq) ? GOSSIP_ERR_PRUNED : 0;
}

int gossip_relation(struct gossip *gossip, struct gossip_dot a, struct gossip_dot b,
                    enum gossip_relation *ret_relation)
{
    struct gossip_node *node = gossip->node;
    int error = check_readable(gossip);
    int is_before;
    int is_after;

    if (error < 0)
        return error;
    if (!is_delivered(node, a) || !is_delivered(node, b))
        return GOSSIP_ERR_NOT_FOUND;
    if (a.author == b.author && a.seq == b.seq) {
        *ret_relation = GOSSIP_EQUAL;
        return GOSSIP_OK;
    }
    /* A dot behind a cut can have several contents. Nobody knows which one the caller means. */
    if (author_is_contested(node->authors.items[a.author], a.seq) ||
        author_is_contested(node->authors.items[b.author], b.seq)) {
        *ret_relation = GOSSIP_CONTESTED;
        return GOSSIP_OK;
    }
    is_before = happened_before(node, a, b);
    if (is_before < 0 && is_before != GOSSIP_ERR_PRUNED)
        return is_before;
    is_after = is_before > 0 ? 0 : happened_before(node, b, a);
    if (is_after < 0 && is_after != GOSSIP_ERR_PRUNED)
        return is_after;
    if (is_before > 0 || is_after > 0)
        *ret_relation = is_before > 0 ? GOSSIP_BEFORE : GOSSIP_AFTER;
    else
        *ret_relation = is_before == 0 && is_after == 0 ? GOSSIP_CONCURRENT : GOSSIP_PRUNED;
    return GOSSIP_OK;
}

size_t gossip_held(const struct gossip *gossip, struct gossip_held *ret_held, size_t capacity)
{
    const struct authors *authors = &gossip->node->authors;
    size_t count = 0;

    if (check_readable(gossip) < 0)
        return 0;
    for (size_t i = 0; i < authors->count; i++) {
        const struct author *author = authors->items[i];

        if (!author->blocked)
            continue;
        if (count < capacity) {
            ret_held[count].dot = (struct gossip_dot){(uint32_t)i, author->stored.have + 1};
            memcpy(ret_held[count].waits_id, author->waits_id, GOSSIP_ID_SIZE);
            ret_held[count].waits_seq = author->waits_seq;
        }
        count++;
    }
    return count;
}

size_t gossip_signed_count(const struct gossip *gossip)
{
    const struct authors *authors = &gossip->node->authors;
    size_t count = gossip->node->records.count;

    if (check_readable(gossip) < 0)
        return 0;
    for (const struct author *author = authors->cut; author != nullptr; author = author->next_cut)
        count += author->proof != nullptr;
    return count;
}

int gossip_signed(const struct gossip *gossip, size_t index, struct gossip_signed *ret_signed)
{
    const struct gossip_node *node = gossip->node;
    const struct signed_record *record = nullptr;
    int error = check_readable(gossip);

    if (error < 0)
        return error;
    if (index < node->records.count)
        record = node->records.items[index];
    else
        index -= node->records.count;
    /* Proofs come after all other records, in the order of their authors. */
    for (size_t i = 0; i < node->authors.count && record == nullptr; i++) {
        if (node->authors.items[i]->proof != nullptr && index-- == 0)
            record = node->authors.items[i]->proof;
    }
    if (record == nullptr)
        return GOSSIP_ERR_NOT_FOUND;
    *ret_signed = (struct gossip_signed){.type = (enum gossip_signed_type)record->type,
                                         .id = record->id,
                                         .bytes = record->bytes,
                                         .size = record->size};
    return GOSSIP_OK;
}

int gossip_proof_check(const uint8_t cluster[GOSSIP_KEY_SIZE], const uint8_t *bytes, size_t size,
                       struct gossip_proof *ret_proof)
{
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    struct gossip_proof shown = {};
    struct proof proof;

    if (!proof_read(crypto, bytes, size, &proof))
        return GOSSIP_ERR_INVALID;
    if (!proof_verify(crypto, cluster, &proof, &shown.cut))
        return GOSSIP_ERR_FORGED;
    memcpy(shown.key, proof.key, GOSSIP_KEY_SIZE);
    memcpy(shown.epoch, proof.epoch, GOSSIP_EPOCH_SIZE);
    author_id(crypto, proof.key, proof.epoch, shown.author);
    shown.seq = proof.seq;
    proof_hashes(crypto, cluster, &proof, shown.hashes[0], shown.hashes[1]);
    if (ret_proof != nullptr)
        *ret_proof = shown;
    return GOSSIP_OK;
}

size_t gossip_peer_count(const struct gossip *gossip)
{
    return gossip->node->peers.count;
}

int host_peer(const struct gossip *gossip, size_t index, struct gossip_peer *ret_peer)
{
    const struct gossip_node *node = gossip->node;
    const struct peer *peer;

    if (index >= node->peers.count)
        return GOSSIP_ERR_NOT_FOUND;
    peer = node->peers.items[index];
    *ret_peer = (struct gossip_peer){
        .name = peer->certificate.name,
        .address = peer->address,
        .state = peer->state,
        .in_step = peer->in_step,
        .still_in_step = peer->in_step && peer->in_step_number == node->delivery,
        .heard_ms = peer->presence.heard ? node->now_ms - peer->presence.heard_ms : UINT64_MAX,
        .exchanges = peer->exchanges,
        .answered = peer->answers};
    memcpy(ret_peer->key, peer->certificate.key, GOSSIP_KEY_SIZE);
    return GOSSIP_OK;
}

void host_note_look(const struct gossip *gossip)
{
    if (check_usable(gossip) >= 0)
        receipts_note_look(gossip->node, pace_note_look(gossip->node, handle_now_ms(gossip)));
}

void host_note_look_at(const struct gossip *gossip, size_t index)
{
    if (index < gossip->node->peers.count)
        host_note_look(gossip);
}

int gossip_peer(const struct gossip *gossip, size_t index, struct gossip_peer *ret_peer)
{
    host_note_look_at(gossip, index);
    return host_peer(gossip, index, ret_peer);
}

bool gossip_peer_is_indirect(const struct gossip *gossip, size_t index)
{
    const struct gossip_node *node = gossip->node;

    return index < node->peers.count && presence_is_indirect(node, node->peers.items[index]);
}

uint64_t gossip_peer_round_trip_ms(const struct gossip *gossip, size_t index)
{
    const struct peers *peers = &gossip->node->peers;
    const struct peer *peer = index < peers->count ? peers->items[index] : nullptr;

    return peer != nullptr && peer->state == GOSSIP_PEER_ALIVE && peer->answers > 0 ? peer->last_ms
                                                                                    : UINT64_MAX;
}

int gossip_budget_use(const struct gossip *gossip, enum gossip_budget budget,
                      struct gossip_budget_use *ret_use)
{
    const struct budgets *budgets = &gossip->node->budgets;

    if ((unsigned)budget >= GOSSIP_BUDGETS)
        return GOSSIP_ERR_NOT_FOUND;
    *ret_use = (struct gossip_budget_use){.limit = budgets->limits[budget],
                                          .above = gossip->node->lasting.above[budget],
                                          .members = budget_members_above(gossip->node, budget)};
    return GOSSIP_OK;
}

size_t host_held_memory(const struct gossip *gossip)
{
    return held_memory(&gossip->node->held);
}

uint64_t host_period_ms(const struct gossip *gossip)
{
    return gossip->node->options.period_ms;
}

uint64_t host_running_ms(const struct gossip *gossip)
{
    return gossip->node->now_ms - gossip->node->lasting.start.ms;
}

const struct gossip_address *host_sender(const struct gossip *gossip, uint64_t delivery,
                                         bool *ret_is_pulled)
{
    return senders_find(&gossip->node->deliveries.senders, &gossip->node->peers, delivery,
                        ret_is_pulled);
}
