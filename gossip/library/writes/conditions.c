#include "gossip/library/writes/conditions.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/crypto.h"
#include "gossip/base/least.h"
#include "gossip/history/once.h"
#include "gossip/library/admin/health.h"
#include "gossip/library/handle.h"
#include "gossip/library/readable.h"
#include "gossip/library/reads/lacking.h"
#include "gossip/sync/progress/readiness.h"

static bool acts_on_values(const struct publication *publication)
{
    return publication->terms != nullptr && publication->terms->acts_on_values &&
           !publication->follows_leaving;
}

/* Whether the node holds all writes back after its start, and no values are on their way. */
static bool is_paused(const struct gossip *gossip)
{
    return !gossip_node_may_publish(gossip->node) &&
           readiness_judges_from_ms(gossip->node) != UINT64_MAX;
}

/* A plain write waits out such a pause whatever its timeout, and so does a conditional one. But the
 * timeout runs on for a write with `complete` or GOSSIP_NEVER, and for one whose client has gone.
 */
static uint64_t end_ms(const struct gossip *gossip, const struct publication *publication)
{
    const struct conditions *conditions = &gossip->conditions;

    if (publication->due_ms == UINT64_MAX)
        return most(publication->asked_ms, gossip->inflow.moved_ms) + STALL_MS;
    if (publication->terms->needs_values || publication->terms->never_holds ||
        publication->due_ms == 0)
        return publication->due_ms;
    return conditions->is_paused
               ? UINT64_MAX
               : most(publication->due_ms, conditions->paused_ms + publication->timeout_ms);
}

/* judged_ms is what readiness_judges_from_ms() says. */
static uint64_t wait_end_ms(const struct gossip *gossip, const struct publication *publication,
                            uint64_t judged_ms)
{
    if (!acts_on_values(publication) || readiness_excuses(gossip->node, publication->terms))
        return 0;
    return least(end_ms(gossip, publication),
                 publication->terms->needs_values ? UINT64_MAX : judged_ms);
}

/* A node without a network, or one that is out of its cluster, gets no values. */
static bool may_get_values(const struct gossip *gossip)
{
    const struct gossip_node *node = gossip->node;

    return !readiness_has_values(node) && gossip->options.transport != nullptr &&
           node->standing.end == nullptr && !node->has_left;
}

bool conditions_hold_back(const struct gossip *gossip, const struct publication *publication)
{
    return acts_on_values(publication) && may_get_values(gossip) &&
           gossip->node->now_ms <
               wait_end_ms(gossip, publication, readiness_judges_from_ms(gossip->node));
}

static void note_progress(struct gossip *gossip)
{
    struct conditions *conditions = &gossip->conditions;

    (void)host_values_patience_ms(gossip, 0); /* It notes what has arrived. */
    if (conditions->is_paused)
        conditions->paused_ms = gossip->node->now_ms;
    conditions->is_paused = is_paused(gossip);
}

/* Two things keep writes in order: a common client, and within the program a common key. */
enum bond { BOND_CLIENT, BOND_KEY, BONDS };
constexpr int FEW_SLOTS = 64;

/* A hash set of clients and keys, in which the first write of each stands for it. Without memory it
 * has only few slots, and is slower. */
struct bonds {
    struct publication **slots; /* slot_count for each bond. */
    size_t slot_count;
    struct publication *few[BONDS * FEW_SLOTS];
    /* A leaving keeps its place among all writes of the program. */
    bool has_program;
    bool has_leaving;
};

static void bonds_begin(struct bonds *bonds, size_t count)
{
    *bonds = (struct bonds){
        .slots = count > FEW_SLOTS ? calloc(BONDS * count, sizeof(struct publication *)) : nullptr,
        .slot_count = count};
    if (bonds->slots == nullptr) {
        bonds->slots = bonds->few;
        bonds->slot_count = FEW_SLOTS;
    }
}

static void bonds_end(struct bonds *bonds)
{
    if (bonds->slots != bonds->few)
        free(bonds->slots);
}

static bool has_bond(const struct publication *publication, enum bond bond)
{
    if (bond == BOND_CLIENT)
        return publication->requester != REQUESTER_TTL;
    return publication->requester == REQUESTER_PROGRAM && publication->terms != nullptr &&
           publication->terms->key[0] != '\0';
}

static struct publication **slot_of(const struct bonds *bonds,
                                    const struct publication *publication, enum bond bond)
{
    const char *key = bond == BOND_KEY ? publication->terms->key : nullptr;
    uint64_t hash = key != nullptr ? gossip_table_hash(key, strlen(key)) : publication->client;

    return &bonds->slots[bond * bonds->slot_count + hash % bonds->slot_count];
}

/* The program and the sockets number their clients each by themselves. */
static bool has_same_client(const struct publication *a, const struct publication *b)
{
    return a->client == b->client && (a->client == 0 || a->requester == b->requester);
}

static bool is_bound(const struct bonds *bonds, const struct publication *publication,
                     enum bond bond)
{
    if (!has_bond(publication, bond))
        return false;
    for (const struct publication *at = *slot_of(bonds, publication, bond); at != nullptr;
         at = at->same_slot[bond]) {
        if (bond == BOND_KEY ? strcmp(at->terms->key, publication->terms->key) == 0
                             : has_same_client(at, publication))
            return true;
    }
    return false;
}

static bool must_follow(const struct bonds *bonds, const struct publication *publication)
{
    if (queue_is_leaving(publication)
            ? bonds->has_program
            : bonds->has_leaving && publication->requester == REQUESTER_PROGRAM)
        return true;
    return is_bound(bonds, publication, BOND_CLIENT) || is_bound(bonds, publication, BOND_KEY);
}

static void add_bonds(struct bonds *bonds, struct publication *publication)
{
    bonds->has_program |= publication->requester == REQUESTER_PROGRAM;
    bonds->has_leaving |= queue_is_leaving(publication);
    for (enum bond bond = 0; bond < BONDS; bond++) {
        if (has_bond(publication, bond) && !is_bound(bonds, publication, bond)) {
            struct publication **slot = slot_of(bonds, publication, bond);

            publication->same_slot[bond] = *slot;
            *slot = publication;
        }
    }
}

/* Whether the write only repeats an earlier one. If the store fails, the core will report that. */
static bool is_repeat(struct gossip *gossip, const struct publication *publication)
{
    struct gossip_input input = queue_input(publication);
    struct once_event before;

    return publication->once_size > 0 && once_find(gossip->node, &input, &before) != 0;
}

/* The core refuses a write whose limit is over, unless it repeats a once key. But the core is not
 * asked while the node has just started, or while another client's write of the key waits. So this
 * refuses such a write, unless an earlier one of its client must have its result first. */
static void refuse_overdue(struct gossip *gossip)
{
    bool is_starting = !gossip_node_may_publish(gossip->node);
    struct publication *before = nullptr;
    struct bonds earlier;

    bonds_begin(&earlier, gossip->waiting);
    for (struct publication *at = gossip->first, *next; at != nullptr; at = next) {
        bool is_limited = acts_on_values(at) && at->due_ms != UINT64_MAX && !at->is_repeat &&
                          !is_bound(&earlier, at, BOND_CLIENT) &&
                          (is_starting || must_follow(&earlier, at));

        next = at->next;
        if (is_limited && end_ms(gossip, at) <= gossip->node->now_ms) {
            at->is_repeat = !is_starting && is_repeat(gossip, at);
            if (!at->is_repeat) {
                queue_refuse(gossip, before, at, GOSSIP_ERR_NOT_FOUND);
                continue;
            }
        } else if (is_limited)
            gossip->conditions.due_ms = least(gossip->conditions.due_ms, end_ms(gossip, at));
        add_bonds(&earlier, at);
        before = at;
    }
    bonds_end(&earlier);
}

/* Returns whether any write waits. */
static bool move_waiting_back(struct gossip *gossip)
{
    struct publication *held = nullptr;
    struct publication **held_end = &held;
    struct publication **front_end = &gossip->first;
    struct bonds waiting;

    bonds_begin(&waiting, gossip->waiting);
    for (struct publication *at = gossip->first; at != nullptr; at = at->next) {
        uint64_t until_ms = wait_end_ms(gossip, at, gossip->conditions.judged_ms);

        if (gossip->node->now_ms < until_ms) {
            gossip->conditions.due_ms = least(gossip->conditions.due_ms, until_ms);
        } else if (at->is_repeat || !must_follow(&waiting, at)) {
            *front_end = at;
            front_end = &at->next;
            continue;
        }
        add_bonds(&waiting, at);
        gossip->last = *held_end = at;
        held_end = &at->next;
    }
    bonds_end(&waiting);
    *held_end = nullptr;
    *front_end = held;
    gossip->next = gossip->first;
    return held != nullptr;
}

/* Whether the last sort still holds. Most turns of a node that catches up change nothing here. */
static bool is_sorted(const struct gossip *gossip)
{
    const struct conditions *conditions = &gossip->conditions;

    return conditions->ticket == gossip->ticket && conditions->waiting == gossip->waiting &&
           gossip->node->now_ms < conditions->due_ms &&
           conditions->is_paused == is_paused(gossip) &&
           conditions->may_publish == gossip_node_may_publish(gossip->node) &&
           conditions->judged_ms == readiness_judges_from_ms(gossip->node) &&
           gossip->next == gossip->first;
}

void conditions_sort(struct gossip *gossip)
{
    struct conditions *conditions = &gossip->conditions;
    bool was_sorted;

    if (gossip->first == nullptr || !may_get_values(gossip)) {
        conditions->ticket = 0;
        return;
    }
    was_sorted = is_sorted(gossip);
    note_progress(gossip);
    if (!was_sorted) {
        conditions->ticket = gossip->ticket;
        conditions->due_ms = UINT64_MAX;
        conditions->may_publish = gossip_node_may_publish(gossip->node);
        conditions->judged_ms = readiness_judges_from_ms(gossip->node);
        refuse_overdue(gossip);
        conditions->waiting = gossip->waiting;
        conditions->has_waiting = move_waiting_back(gossip);
    }
    if (conditions->has_waiting)
        (void)health_poll_values(gossip); /* Makes peers list all that they have. */
}

bool conditions_withdraw(struct gossip *gossip, uint64_t ticket, size_t count)
{
    struct publication *before = nullptr;
    bool has_withdrawn = false;
    size_t left = count;

    if (check_readable(gossip) < 0 || gossip->first != gossip->next || !may_get_values(gossip))
        return false;
    for (struct publication *at = gossip->first, *next; at != nullptr && left > 0; at = next) {
        bool is_meant = at->result.ticket - ticket < count;

        next = at->next;
        left -= is_meant;
        if (!is_meant || !acts_on_values(at)) {
            before = at;
            continue;
        }
        queue_refuse(gossip, before, at, GOSSIP_ERR_NOT_FOUND);
        gossip->conditions.due_ms = 0;
        has_withdrawn = true;
    }
    return has_withdrawn;
}

bool gossip_withdraw(struct gossip *gossip, uint64_t ticket)
{
    return conditions_withdraw(gossip, ticket, 1);
}

uint64_t conditions_deadline_ms(const struct gossip *gossip)
{
    if (gossip->next == nullptr || !may_get_values(gossip))
        return UINT64_MAX;
    return is_sorted(gossip) ? gossip->conditions.due_ms : 0;
}
