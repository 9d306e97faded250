/*
 * What a program can read from a node: events, clocks, relations, peers, figures.
 */
#include "gossip/library/service.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/builtin_store.h"
#include "gossip/floors/floor_store.h"
#include "gossip/library/reads/consumer.h"
#include "gossip/clocks/hlc.h"
#include "gossip/members/presence.h"
#include "gossip/state/museum.h"
#include "gossip/library/poison.h"
#include "gossip/format/proof.h"
#include "gossip/members/members.h"
#include "gossip/state/outbox.h"

int check_usable(const struct gossip *gossip)
{
    return gossip->failed < 0 ? gossip->failed : builtin_store_check_process(gossip->options.store);
}

int check_readable(const struct gossip *gossip)
{
    int error = check_usable(gossip);

    return error >= 0 && gossip->is_stale ? GOSSIP_ERR_NOMEM : error;
}

int event_copy_take(struct event_copy *copy, const struct gossip_event_record *record)
{
    if (copy->capacity < record->body_size) {
        uint8_t *memory = realloc(copy->memory, record->body_size);

        if (memory == NULL)
            return GOSSIP_ERR_NOMEM;
        copy->memory = memory;
        copy->capacity = record->body_size;
    }
    copy->record = *record;
    if (record->body_size > 0)
        memcpy(copy->memory, record->body, record->body_size);
    copy->record.body = copy->memory;
    copy->record.context = NULL;
    copy->record.context_size = 0;
    if (record->seal != NULL) {
        memcpy(copy->seal, record->seal, sizeof(copy->seal));
        copy->record.seal = copy->seal;
    }
    return GOSSIP_OK;
}

void event_copy_clear(struct event_copy *copy)
{
    free(copy->memory);
    memset(copy, 0, sizeof(*copy));
}

int event_show(struct gossip *gossip, const struct event_copy *copy, struct gossip_vclock *clock,
               struct gossip_event *ret_event)
{
    const struct gossip_event_record *record = &copy->record;
    const struct gossip_vclock *context;
    struct gossip_event event = {.delivery = record->delivery,
                                 .dot = {record->author, record->seq}};
    struct frame frame;
    int error;

    if (!frame_read(record->body, record->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    error = context_of_record(&gossip->node->contexts, record, &context);
    if (error >= 0)
        error = gossip_vclock_copy(clock, context);
    if (error >= 0)
        error = gossip_vclock_set(clock, record->author, record->seq);
    if (MUSEUM(TICK_ON_MERGE) && error >= 0)
        error = gossip_vclock_set(clock, record->author,
                                  record->seq + gossip_vclock_get(context, record->author));
    if (error < 0)
        return error;
    event.kind = frame.kind;
    event.hlc = frame.hlc;
    event.time_ms = frame_time_ms(&frame);
    event.clock = clock;
    event.hash = record->hash;
    event.contested = author_is_contested(gossip->node->authors.items[record->author], record->seq);
    supersedes_find(&frame, &event.supersedes);
    if (!payload_find(&frame, &event.data, &event.size)) {
        event.data = NULL;
        event.size = 0;
    }
    if (ret_event != NULL)
        *ret_event = event;
    return GOSSIP_OK;
}

static int take_one(void *context, const struct gossip_record *record)
{
    int error = record->as.event.is_damaged ? GOSSIP_ERR_DAMAGED
                                            : event_copy_take(context, &record->as.event);

    return error < 0 ? error : 1;
}

static void tell_poison(struct gossip *gossip, struct gossip_dot dot)
{
    struct gossip_notice notice = {.kind = GOSSIP_NOTICE_POISON, .dot = dot};
    const struct certificate *certificate =
        members_certificate(gossip->node, gossip->node->authors.items[dot.author]->stored.key);

    if (certificate != NULL)
        memcpy(notice.name, certificate->name, sizeof(notice.name));
    notice_push(gossip, &notice);
}

bool event_is_for_applications(const struct gossip_event *event)
{
    return event->kind != GOSSIP_EVENT_CONTEXT && event->kind != GOSSIP_EVENT_EPOCH_OPEN &&
           event->kind != GOSSIP_EVENT_LEAVE && !event->contested;
}

int event_copy_after(struct gossip *gossip, uint64_t after, struct event_copy *copy)
{
    return events_follow(&gossip->node->contexts, floor_skip_leftovers(gossip->node, after),
                         take_one, copy);
}

static void pass(struct gossip *gossip, const struct gossip_event *event)
{
    gossip->after = event->delivery;
    if (gossip->cursor.count > 0)
        cursor_pass(&gossip->cursor, event);
}

int gossip_event_pop(struct gossip *gossip, struct gossip_event *ret_event)
{
    int error = check_readable(gossip);

    gossip->has_popped = true;
    if (error >= 0 && gossip->cursor.count > 0)
        error = cursor_reserve(&gossip->cursor, gossip);
    if (error >= 0 && gossip->node->floor.exists)
        error = cursor_follow_floor(gossip);
    if (error < 0 || !node_keeps_events(gossip->node))
        return error;
    for (;;) {
        struct gossip_event event;
        bool is_due;
        int found;

        if (gossip->after >= gossip->node->delivery)
            return poison_take_back(gossip); /* Usually there is nothing new. */
        found = event_copy_after(gossip, gossip->after, &gossip->popped);
        if (found == 0 && gossip->after < gossip->node->floor.marks.last_gone)
            gossip->after = gossip->node->floor.marks.last_gone;
        if (found <= 0)
            return found < 0 ? found : poison_take_back(gossip);
        found = event_show(gossip, &gossip->popped, &gossip->clock, &event);
        if (found < 0)
            return found;
        if (cursor_refute(&gossip->cursor, &event)) {
            gossip->after = 0;
            gossip->popped_floor = (struct floor_marks){0};
            error = cursor_follow_floor(gossip);
            if (error < 0)
                return error;
            continue;
        }
        is_due =
            event_is_for_applications(&event) && !cursor_has_passed(&gossip->cursor, event.dot);
        if (is_due && !poison_is(gossip, event.hash)) {
            error = consumer_advance(gossip, event.delivery);
            if (error >= 0)
                error = poison_hand_out(gossip, event.hash);
            if (error < 0)
                return error; /* The next call shows it. */
            pass(gossip, &event);
            if (ret_event != NULL)
                *ret_event = event;
            return 1;
        }
        pass(gossip, &event);
        if (is_due)
            tell_poison(gossip, event.dot);
    }
}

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

int event_copy_read(struct gossip *gossip, struct gossip_dot dot, struct event_copy *copy)
{
    const struct gossip_node *node = gossip->node;
    int found = check_readable(gossip);

    if (found < 0)
        return found;
    if (dot.author >= node->authors.count || dot.seq == 0 ||
        dot.seq > node->authors.items[dot.author]->stored.have)
        return GOSSIP_ERR_NOT_FOUND;
    if (dot.seq <= node->authors.items[dot.author]->stored.floor)
        return GOSSIP_ERR_PRUNED;
    found = events_read(&node->contexts, dot.author, dot.seq, dot.seq, take_one, copy);
    if (found <= 0)
        return found < 0 ? found : GOSSIP_ERR_DAMAGED;
    return GOSSIP_OK;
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
    *ret_author = (struct gossip_author){.number = number,
                                         .name = certificate == NULL ? NULL : certificate->name,
                                         .have = author_have(author),
                                         .floor = author->stored.floor,
                                         .held = author->held_count,
                                         .is_self = number == node->self,
                                         .cut = author->stored.cut,
                                         .contested = author->stored.have - author_have(author)};
    ret_author->is_own = memcmp(author->stored.key, node->identity->key, GOSSIP_KEY_SIZE) == 0;
    ret_author->is_forked = author->proof != NULL;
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
    for (const struct author *author = authors->cut; author != NULL; author = author->next_cut)
        count += author->proof != NULL;
    return count;
}

int gossip_signed(const struct gossip *gossip, size_t index, struct gossip_signed *ret_signed)
{
    const struct gossip_node *node = gossip->node;
    const struct signed_record *record = NULL;
    int error = check_readable(gossip);

    if (error < 0)
        return error;
    if (index < node->records.count)
        record = node->records.items[index];
    else
        index -= node->records.count;
    /* Proofs come after all other records, in the order of their authors. */
    for (size_t i = 0; i < node->authors.count && record == NULL; i++) {
        if (node->authors.items[i]->proof != NULL && index-- == 0)
            record = node->authors.items[i]->proof;
    }
    if (record == NULL)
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
    struct gossip_proof shown = {0};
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
    if (ret_proof != NULL)
        *ret_proof = shown;
    return GOSSIP_OK;
}

size_t gossip_peer_count(const struct gossip *gossip)
{
    return gossip->node->peers.count;
}

int gossip_peer(const struct gossip *gossip, size_t index, struct gossip_peer *ret_peer)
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

bool gossip_peer_is_indirect(const struct gossip *gossip, size_t index)
{
    const struct gossip_node *node = gossip->node;

    return index < node->peers.count && presence_is_indirect(node, node->peers.items[index]);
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

void gossip_stats(const struct gossip *gossip, struct gossip_stats *ret_stats)
{
    const struct gossip_node *node = gossip->node;
    const struct gossip_stats *past = &gossip->past;
    const struct gossip_stats *saved = &gossip->saved;
    struct gossip_stats stats = node->stats;

    for (size_t i = 0; i < GOSSIP_DATAGRAM_VERDICTS; i++)
        stats.datagrams[i] += past->datagrams[i];
    stats.datagrams_sent += past->datagrams_sent;
    stats.bytes_received += past->bytes_received;
    stats.bytes_sent += past->bytes_sent;
    stats.published = past->published + saved->published;
    stats.delivered = past->delivered + saved->delivered;
    stats.commits = past->commits + saved->commits;
    stats.exchanges += past->exchanges;
    stats.in_step += past->in_step;
    stats.pulls += past->pulls;
    stats.pulls_whole += past->pulls_whole;
    stats.dropped += past->dropped;
    stats.ahead_stamps += past->ahead_stamps;
    stats.forks_proven = past->forks_proven + saved->forks_proven;
    stats.reissued = past->reissued + saved->reissued;
    stats.held_events = node->held.count;
    stats.held_bytes = node->held.bytes;
    stats.poisonous = gossip->poison_count;
    stats.runs_held = node->runs.count;
    stats.runs_bytes = node->runs.bytes;
    stats.read_only = stats.read_only || (gossip->room.is_full && !room_is_awaited(gossip));
    *ret_stats = stats;
}
