#include "gossip/library/writes/conditions.h"

#include <string.h>

#include "gossip/base/crypto.h"
#include "gossip/base/least.h"
#include "gossip/library/handle.h"
#include "gossip/sync/readiness.h"

/* Without a limit of the caller, a write gives up when nothing has arrived for so long. Readiness
 * has the same patience with a peer. */
enum { STALL_MS = 60000 };

static bool is_conditional(const struct publication *publication)
{
    return publication->terms != NULL && publication->terms->is_conditional &&
           !publication->follows_leaving;
}

/* Whether the node holds all writes back after its start, and no values are on their way. */
static bool is_paused(const struct gossip *gossip)
{
    return !gossip_node_may_publish(gossip->node) &&
           readiness_judges_from_ms(gossip->node) != UINT64_MAX;
}

/* A plain write waits out such a pause whatever its timeout, and so does a conditional one. A write
 * that asks only for the node's values does not, nor one that its client has given up. */
static uint64_t end_ms(const struct gossip *gossip, const struct publication *publication)
{
    const struct conditions *conditions = &gossip->conditions;

    if (publication->due_ms == UINT64_MAX)
        return most(publication->asked_ms, conditions->moved_ms) + STALL_MS;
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
    if (!is_conditional(publication))
        return 0;
    return least(end_ms(gossip, publication),
                 publication->terms->needs_values ? UINT64_MAX : judged_ms);
}

/* A node without a network, or one that is out of its cluster, gets no values. */
static bool may_get_values(const struct gossip *gossip)
{
    const struct gossip_node *node = gossip->node;

    return !readiness_has_values(node) && gossip->options.transport != NULL &&
           node->standing.end == NULL && !node->has_left;
}

bool conditions_hold_back(const struct gossip *gossip, const struct publication *publication)
{
    return is_conditional(publication) && may_get_values(gossip) &&
           gossip->node->now_ms <
               wait_end_ms(gossip, publication, readiness_judges_from_ms(gossip->node));
}

static void note_progress(struct gossip *gossip)
{
    struct conditions *conditions = &gossip->conditions;
    uint64_t progress = gossip->past.delivered + gossip->saved.delivered - gossip->past.published -
                        gossip->saved.published + host_transfer(gossip).bytes;

    if (progress != conditions->progress)
        conditions->moved_ms = gossip->node->now_ms;
    conditions->progress = progress;
    if (conditions->is_paused)
        conditions->paused_ms = gossip->node->now_ms;
    conditions->is_paused = is_paused(gossip);
}

/* Two things keep writes in order: a common client, and within the program a common key. */
enum bond { BOND_CLIENT, BOND_KEY, BONDS };
enum { SLOTS = 512 };

/* A set of clients and keys. The first write of each stands for it, so the set needs no memory. */
struct bonds {
    struct publication *slots[BONDS][SLOTS];
};

static bool has_bond(const struct publication *publication, enum bond bond)
{
    if (bond == BOND_CLIENT)
        return publication->requester != REQUESTER_TTL;
    return publication->requester == REQUESTER_PROGRAM && publication->terms != NULL &&
           publication->terms->key[0] != '\0';
}

static size_t slot_of(const struct publication *publication, enum bond bond)
{
    const char *key = bond == BOND_KEY ? publication->terms->key : NULL;

    return (key != NULL ? gossip_table_hash(key, strlen(key))
                        : gossip_table_hash(&publication->client, sizeof(publication->client))) %
           SLOTS;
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
    for (const struct publication *at = bonds->slots[bond][slot_of(publication, bond)]; at != NULL;
         at = at->same_slot[bond]) {
        if (bond == BOND_KEY ? strcmp(at->terms->key, publication->terms->key) == 0
                             : has_same_client(at, publication))
            return true;
    }
    return false;
}

static void add_bonds(struct bonds *bonds, struct publication *publication)
{
    for (enum bond bond = 0; bond < BONDS; bond++) {
        if (has_bond(publication, bond) && !is_bound(bonds, publication, bond)) {
            struct publication **slot = &bonds->slots[bond][slot_of(publication, bond)];

            publication->same_slot[bond] = *slot;
            *slot = publication;
        }
    }
}

/* The core refuses a write whose limit is over, unless it repeats a once key. But the core is not
 * asked while the node has just started, or while another client's write of the key waits. So this
 * refuses such a write, unless an earlier one of its client must have its result first. */
static void refuse_overdue(struct gossip *gossip)
{
    bool is_starting = !gossip_node_may_publish(gossip->node);
    struct publication *before = NULL;
    struct bonds earlier = {0};

    for (struct publication *at = gossip->first, *next; at != NULL; at = next) {
        bool is_limited = is_conditional(at) && at->due_ms != UINT64_MAX &&
                          !is_bound(&earlier, at, BOND_CLIENT) &&
                          (is_starting || is_bound(&earlier, at, BOND_KEY));

        next = at->next;
        if (is_limited && end_ms(gossip, at) <= gossip->node->now_ms) {
            queue_refuse(gossip, before, at, GOSSIP_ERR_NOT_FOUND);
            continue;
        }
        if (is_limited)
            gossip->conditions.due_ms = least(gossip->conditions.due_ms, end_ms(gossip, at));
        add_bonds(&earlier, at);
        before = at;
    }
}

/* Returns whether any write waits. */
static bool move_waiting_back(struct gossip *gossip)
{
    uint64_t judged_ms = readiness_judges_from_ms(gossip->node);
    struct publication *held = NULL;
    struct publication **held_end = &held;
    struct publication **front_end = &gossip->first;
    struct bonds waiting = {0};

    for (struct publication *at = gossip->first; at != NULL; at = at->next) {
        uint64_t until_ms = wait_end_ms(gossip, at, judged_ms);

        if (gossip->node->now_ms < until_ms) {
            gossip->conditions.due_ms = least(gossip->conditions.due_ms, until_ms);
        } else if (!is_bound(&waiting, at, BOND_CLIENT) && !is_bound(&waiting, at, BOND_KEY)) {
            *front_end = at;
            front_end = &at->next;
            continue;
        }
        add_bonds(&waiting, at);
        gossip->last = *held_end = at;
        held_end = &at->next;
    }
    *held_end = NULL;
    *front_end = held;
    gossip->next = gossip->first;
    return held != NULL;
}

void conditions_sort(struct gossip *gossip)
{
    if (gossip->first == NULL || !may_get_values(gossip)) {
        gossip->conditions.ticket = 0;
        return;
    }
    note_progress(gossip);
    gossip->conditions.ticket = gossip->ticket;
    gossip->conditions.due_ms = UINT64_MAX;
    refuse_overdue(gossip);
    if (move_waiting_back(gossip))
        (void)health_poll_values(gossip); /* Makes peers list all that they have. */
}

bool conditions_withdraw(struct gossip *gossip, uint64_t ticket, size_t count)
{
    struct publication *before = NULL;
    bool has_withdrawn = false;

    if (check_readable(gossip) < 0 || gossip->first != gossip->next || !may_get_values(gossip))
        return false;
    for (struct publication *at = gossip->first, *next; at != NULL; at = next) {
        next = at->next;
        if (at->result.ticket - ticket >= count || !is_conditional(at)) {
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
    uint64_t judged_ms;

    if (gossip->next == NULL || !may_get_values(gossip))
        return UINT64_MAX;
    if (gossip->conditions.ticket != gossip->ticket ||
        gossip->conditions.is_paused != is_paused(gossip))
        return 0;
    judged_ms = readiness_judges_from_ms(gossip->node); /* The last batch may have lost a peer. */
    return least(gossip->conditions.due_ms,
                 judged_ms > gossip->node->now_ms ? judged_ms : UINT64_MAX);
}
