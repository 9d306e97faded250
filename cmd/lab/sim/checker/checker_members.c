/*
 * Checks what a node believes of its members: which events they have, and who has left.
 */
#include "cmd/lab/sim/checker/checker_state.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/library/admin/membership.h"
#include "gossip/membership.h"
#include "gossip/node.h"

/* For so long, datagrams of a member's earlier process can be on their way. */
constexpr int LATE_MS = 120000;

static struct pair *pair_of(const struct checker *checker, unsigned number, unsigned member)
{
    return &checker->pairs[number * checker->node_max + member];
}

void checker_set_absence(struct checker *checker, unsigned number, uint64_t absent_ms)
{
    checker->nodes[number].absent_ms = absent_ms == 0 ? ABSENT_MS : absent_ms;
}

/* A member that expires holds nothing back after that time either. */
static uint64_t present_until(const struct checker *checker, unsigned number, unsigned member)
{
    const struct node_record *node = &checker->nodes[number];
    uint64_t expiry_ms = rights_expiry_ms(checker->nodes[member].identity->certificate.rights);

    return node->running_ms +
           (expiry_ms > 0 && expiry_ms < node->absent_ms ? expiry_ms : node->absent_ms);
}

void checker_set_running(struct checker *checker, unsigned number, uint64_t running_ms)
{
    checker->nodes[number].running_ms = running_ms;
}

void checker_note_heard(struct checker *checker, unsigned number, unsigned member)
{
    struct pair *pair = pair_of(checker, number, member);

    pair->present_ms = present_until(checker, number, member);
    if (checker->time_ms >= checker->nodes[number].backlog_ms)
        pair->heard_ms = checker->time_ms;
}

void checker_resumed(struct checker *checker, unsigned number, uint64_t time_ms)
{
    checker->nodes[number].backlog_ms = time_ms + 1000;
}

static size_t hint_of(const uint8_t *key)
{
    return (size_t)key[0] << 4 | key[1] >> 4;
}

void checker_learn_member(struct checker *checker, unsigned number,
                          const struct gossip_record *record, bool is_saved)
{
    struct certificate certificate;
    unsigned *hint;

    /* Each key of the cluster gives a member another certificate. */
    if (record->kind != GOSSIP_RECORD_SIGNED ||
        record->as.signed_record.type != GOSSIP_SIGNED_CERTIFICATE ||
        !certificate_read(checker->crypto, record->as.signed_record.bytes,
                          record->as.signed_record.size, &certificate))
        return;
    hint = &checker->node_hints[hint_of(certificate.key)];
    for (unsigned turn = 0; turn < checker->node_max; turn++) {
        unsigned i = checker->has_clones ? turn : (*hint + turn) % checker->node_max;
        const struct gossip_identity *identity = checker->nodes[i].identity;
        struct pair *pair = pair_of(checker, number, i);

        if (identity == nullptr || identity == checker->nodes[number].identity ||
            memcmp(identity->key, certificate.key, GOSSIP_KEY_SIZE) != 0)
            continue;
        if (is_saved && !pair->is_member)
            pair->present_ms = present_until(checker, number, i);
        pair->is_member = true;
        *hint = i;
        return;
    }
}

void checker_rekeyed(struct checker *checker, unsigned number,
                     const struct gossip_identity *identity)
{
    size_t capacity = checker->node_max;
    unsigned former = checker->node_max;
    struct pair *pairs = checker->pairs;
    struct node_record *old = ROOM_ADD(checker->nodes, checker->node_max, capacity);
    struct node_record *node = &checker->nodes[number];

    *old = (struct node_record){.identity = node->identity,
                                .own = HISTORY_NONE,
                                .boot_most = node->boot_most,
                                .set_back_ms = node->set_back_ms,
                                .is_away = true};
    if (memcmp(&identity->certificate.limit, &old->identity->certificate.limit,
               sizeof(struct write_limit)) != 0)
        checker_report(checker, INVARIANT_LIMITS, "a new key changes the limit of n%u", number + 1);
    event_set_copy(&old->delivered, &node->delivered);
    event_set_copy(&old->lost, &node->lost);
    counts_copy(&old->durable, &node->have);
    node->identity = identity;
    node->reasons++;
    checker->pairs = room_new((size_t)checker->node_max * checker->node_max * sizeof(*pairs));
    for (unsigned i = 0; i < former; i++)
        for (unsigned j = 0; j < former; j++)
            *pair_of(checker, i, j == number ? former : j) = pairs[i * former + j];
    for (unsigned j = 0; j <= former; j++)
        pair_of(checker, number, j)->is_known = false;
    for (size_t i = 0; i < checker->history.author_count; i++)
        if (checker->history.authors[i].node == number)
            checker->history.authors[i].node = former;
    free(pairs);
}

void checker_note_losses(const struct checker *checker, struct node_record *node)
{
    for (uint32_t i = 0; (i = event_set_missing(&node->delivered, &node->lost, i)) != HISTORY_NONE;)
        event_set_add(&node->lost, i);
    node->set_back_ms = checker->time_ms;
}

bool checker_is_known(const struct checker *checker, unsigned member)
{
    for (unsigned i = 0; i < checker->node_max; i++) {
        if (!checker->nodes[i].is_away && pair_of(checker, i, member)->is_member)
            return true;
    }
    return false;
}

void checker_forget_members(struct checker *checker, unsigned number)
{
    for (unsigned i = 0; i < checker->node_max; i++) {
        pair_of(checker, number, i)->is_member = false;
        pair_of(checker, number, i)->present_ms = 0;
    }
    checker_note_losses(checker, &checker->nodes[number]);
}

/* Whether node holds an event that counts, is the last of its author, and says that key leaves. */
static bool has_left(const struct checker *checker, unsigned number, const uint8_t *key)
{
    const struct node_record *node = &checker->nodes[number];
    const struct history *history = &checker->history;

    for (size_t at = 0; at < history->leaver_count; at++) {
        uint32_t i = history->leavers[at];
        uint32_t last = checker_held_event(node, i, counts_get(&node->have, i));

        if (last != HISTORY_NONE && history->events[last].kind == GOSSIP_EVENT_LEAVE &&
            counts_get(&node->cuts, i) == 0 &&
            memcmp(checker->nodes[history->authors[i].node].identity->key, key, GOSSIP_KEY_SIZE) ==
                0)
            return true;
    }
    return false;
}

bool checker_is_evicted(struct checker *checker, const struct gossip_identity *identity)
{
    unsigned *hint = &checker->eviction_hints[hint_of(identity->key)];

    for (size_t i = 0; i < checker->eviction_count; i++, ++*hint) {
        *hint %= (unsigned)checker->eviction_count;
        if (eviction_excludes(&checker->evictions[*hint], identity->cluster, identity->key))
            return true;
    }
    return false;
}

bool checker_is_abandoned(struct checker *checker, unsigned number,
                          const struct history_event *event)
{
    const struct history_author *author = &checker->history.authors[event->author];
    const struct gossip_identity *owner = checker->nodes[author->node].identity;

    return history_is_evicted(&checker->history, event) || checker_is_evicted(checker, owner) ||
           has_left(checker, number, owner->key);
}

void checker_rebooted(struct checker *checker, unsigned number)
{
    checker->nodes[number].has_rebooted = true;
    checker_guard(checker, number);
}

void checker_guard(struct checker *checker, unsigned number)
{
    checker->nodes[number].is_guarded = true;
    for (unsigned i = 0; i < checker->node_max; i++)
        pair_of(checker, number, i)->was_member = pair_of(checker, number, i)->is_member;
}

/* Whether node has had this event, or a later content of its dot. */
static bool has_had_dot(const struct checker *checker, const struct node_record *node,
                        uint32_t event)
{
    while (event != HISTORY_NONE && !event_set_has(&node->delivered, event))
        event = checker->history.events[event].other;
    return event != HISTORY_NONE;
}

void checker_check_guard(struct checker *checker, unsigned number, uint32_t taken)
{
    struct node_record *node = &checker->nodes[number];

    if (!node->is_guarded)
        return;
    for (unsigned i = 0; i < checker->node_max; i++) {
        const struct node_record *other = &checker->nodes[i];

        if (other->identity == nullptr || other->identity == node->identity || other->is_away ||
            !has_had_dot(checker, other, taken) || checker_is_evicted(checker, other->identity) ||
            has_left(checker, number, other->identity->key))
            continue;
        if (pair_of(checker, number, i)->was_member) {
            checker_report(checker, INVARIANT_NO_REUSE,
                           "n%u is restorable, and uses a dot again that n%u has\n  %s", number + 1,
                           i + 1, checker_event_text(checker, taken).text);
            return;
        }
        checker->stats.forks_past_strangers++;
    }
    node->is_guarded = false;
}

/* Whether member has another event with this name, and a floor keeps node from seeing that: node
 * has no hash left to compare with, or member shows the hash of a cut's record. */
static bool is_fork_hidden(const struct checker *checker, const struct node_record *node,
                           const struct node_record *member, uint32_t number)
{
    const struct history_event *event = &checker->history.events[number];
    uint32_t held = checker_held_event(member, event->author, event->seq);

    return held != HISTORY_NONE && held != number &&
           (event->seq < counts_get(&node->floors, event->author) ||
            checker_is_cut(member, event->author, counts_get(&member->floors, event->author)));
}

/* Whether node may believe that member has an event: the member or its clone has it, or has lost
 * it or cut it off, and node cannot know that yet. The rogue can claim anything. */
static bool may_believe(struct checker *checker, unsigned number, unsigned member, uint32_t event)
{
    const struct history_event *asked = &checker->history.events[event];

    for (unsigned i = member; i < (checker->has_clones ? checker->node_max : member + 1); i++) {
        const struct node_record *other = &checker->nodes[i];

        if (other->identity != checker->nodes[member].identity)
            continue;
        if (other->is_liar ||
            (event_set_has(&other->delivered, event) && counts_include(&other->durable, asked)))
            return true;
        if (event_set_has(&other->lost, event) &&
            pair_of(checker, number, i)->heard_ms <= other->set_back_ms + LATE_MS)
            return true;
        if (event_set_has(&other->delivered, event) &&
            checker_is_cut(other, asked->author, asked->seq) &&
            !checker_is_cut(&checker->nodes[number], asked->author, asked->seq) &&
            pair_of(checker, number, i)->heard_ms <= other->cut_ms + LATE_MS)
            return true;
        if (is_fork_hidden(checker, &checker->nodes[number], other, event)) {
            checker->stats.excuses[EXCUSE_HASH] = true;
            return true;
        }
    }
    return false;
}

/* Whether it is the node's own put with a ttl, and the node has an event that replaces it. */
static bool is_renewed(const struct checker *checker, unsigned number, uint32_t event)
{
    const struct history *history = &checker->history;
    const struct history_event *put = &history->events[event];

    if (!checker_is_own(checker, number, put->author) || put->ttl_ms == 0)
        return false;
    for (uint32_t i = event + 1; i < history->event_count; i++) {
        if (event_set_has(&checker->nodes[number].delivered, i) &&
            history_has_key(&history->events[i], put->key) &&
            history_replaces(&history->events[i], put))
            return true;
    }
    return false;
}

/* No node takes a limited one's floor, so what that prunes must be at an unlimited one. */
static void check_unlimited_holder(struct checker *checker, unsigned number, uint32_t event)
{
    for (unsigned i = 0; i < checker->node_max; i++) {
        const struct gossip_identity *identity = checker->nodes[i].identity;

        if (identity != nullptr && !identity->certificate.limit.is_set &&
            may_believe(checker, number, i, event))
            return;
    }
    checker_report(checker, INVARIANT_LIMITS,
                   "n%u is limited, and prunes an event that no unlimited member has\n  %s",
                   number + 1, checker_event_text(checker, event).text);
}

void checker_check_holders(struct checker *checker, unsigned number, uint32_t event)
{
    bool is_alone = true;
    bool is_held = false;
    bool are_absent = true;

    for (unsigned i = 0; i < checker->node_max; i++) {
        const struct node_record *member = &checker->nodes[i];
        const struct pair *pair = pair_of(checker, number, i);

        /* The checker never sees the store of an observer. */
        if (!pair->is_member || (member->boot_most == 0 && !member->is_liar) ||
            has_left(checker, number, member->identity->key))
            continue;
        if (may_believe(checker, number, i, event)) {
            is_held = true;
        } else if (!checker_is_evicted(checker, member->identity)) {
            is_alone = false;
            are_absent = are_absent && pair->present_ms <= checker->nodes[number].running_ms;
            if (!checker->is_forced && !checker->is_jammed &&
                pair->present_ms > checker->nodes[number].running_ms)
                checker_report(checker, INVARIANT_RETENTION,
                               "n%u prunes an event that n%u lacks, which is present\n  %s",
                               number + 1, i + 1, checker_event_text(checker, event).text);
        }
    }
    if (checker->nodes[number].identity->certificate.limit.is_set)
        check_unlimited_holder(checker, number, event);
    checker->stats.pruned_past_absent += !is_alone;
    if (!is_alone && !is_held &&
        !(checker->is_forced && are_absent && is_renewed(checker, number, event)))
        checker_report(checker, INVARIANT_RETENTION,
                       "n%u prunes an event that no other member has\n  %s", number + 1,
                       checker_event_text(checker, event).text);
}

void checker_received(struct checker *checker, unsigned number, struct gossip_dot dot,
                      uint64_t count)
{
    const struct node_record *node = &checker->nodes[number];
    uint32_t event = checker_held_event(node, checker_author(node, dot.author), dot.seq);
    uint64_t holders = 0;

    if (event == HISTORY_NONE)
        return;
    /* Nodes that were gone before its writer came do not have it, so they come last. */
    for (unsigned turn = 0, i = checker->history.events[event].node;
         turn < checker->node_max && holders < count;
         turn++, i = i + 1 < checker->node_max ? i + 1 : 0)
        holders += checker->nodes[i].identity != nullptr &&
                   checker->nodes[i].identity != node->identity &&
                   may_believe(checker, number, i, event);
    checker->stats.checks++;
    if (count != holders)
        checker_report(checker, INVARIANT_RETENTION,
                       "n%u says that %d members have an event, and %d have\n  %s", number + 1,
                       (int)count, (int)holders, checker_event_text(checker, event).text);
}

/* Asks about the newest event of an author, which members are most likely to lack. */
static void check_received(struct checker *checker, unsigned number, struct gossip *gossip,
                           uint32_t local)
{
    const struct node_record *node = &checker->nodes[number];
    struct gossip_dot dot = {local, checker_have(node, checker_author(node, local))};

    checker_received(checker, number, dot, (uint64_t)host_count_receipts(gossip, dot, false));
}

/* A node that has lost its own leaving may have it proven by a member. */
static bool may_be_told(const struct checker *checker, unsigned number, const uint8_t *key)
{
    const struct node_record *node = &checker->nodes[number];

    for (size_t i = 0; i < checker->history.event_count; i++) {
        const struct history_event *event = &checker->history.events[i];

        if (event->kind == GOSSIP_EVENT_LEAVE && event->is_spread &&
            checker_is_own(checker, number, event->author) &&
            counts_get(&node->cuts, event->author) == 0)
            return memcmp(key, node->identity->key, GOSSIP_KEY_SIZE) == 0;
    }
    return false;
}

void checker_ask_members(struct checker *checker, unsigned number, struct gossip *gossip)
{
    struct gossip_member member = {.size = sizeof(member)};

    for (uint32_t i = 0; i < checker->nodes[number].number_count; i++)
        check_received(checker, number, gossip, i);
    for (size_t i = 0; host_member(gossip, i, &member) == GOSSIP_OK; i++) {
        checker->stats.checks++;
        checker_check_limit(checker, number, &member);
        if (member.state != GOSSIP_MEMBER_EVICTED &&
            (member.state == GOSSIP_MEMBER_LEFT) != has_left(checker, number, member.key) &&
            !(member.state == GOSSIP_MEMBER_LEFT && may_be_told(checker, number, member.key)))
            checker_report(checker, INVARIANT_RETENTION, "n%u is wrong about whether %s has left",
                           number + 1, member.name);
    }
}
