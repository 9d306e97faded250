#include "gossip/library/writes/conditions.h"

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

static uint64_t end_ms(const struct gossip *gossip, const struct publication *publication)
{
    if (publication->due_ms != UINT64_MAX)
        return publication->due_ms;
    return most(publication->asked_ms, gossip->conditions.moved_ms) + STALL_MS;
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
    uint64_t progress = gossip->past.delivered + gossip->saved.delivered - gossip->past.published -
                        gossip->saved.published + host_transfer(gossip).bytes;

    if (progress != gossip->conditions.progress)
        gossip->conditions.moved_ms = gossip->node->now_ms;
    gossip->conditions.progress = progress;
}

/* The clients that have a write in a list. The rows of a request follow each other in the queue, so
 * only the last request matters. */
struct clients {
    bool has_program;
    uint64_t request;
};

static bool has_client(const struct clients *clients, const struct publication *publication)
{
    if (publication->requester == REQUESTER_TTL)
        return false;
    return publication->request == 0 ? clients->has_program
                                     : publication->request == clients->request;
}

static void add_client(struct clients *clients, const struct publication *publication)
{
    if (publication->request != 0)
        clients->request = publication->request;
    else if (publication->requester != REQUESTER_TTL)
        clients->has_program = true;
}

/* The core refuses a write whose limit is over, unless it repeats a once key. But a node that has
 * just started steps no write, so this refuses those that no earlier write of the client precedes.
 */
static void refuse_overdue(struct gossip *gossip)
{
    struct publication *before = NULL;
    struct clients earlier = {0};

    for (struct publication *at = gossip->first, *next; at != NULL; at = next) {
        next = at->next;
        if (is_conditional(at) && at->due_ms <= gossip->node->now_ms && !has_client(&earlier, at)) {
            queue_refuse(gossip, before, at, GOSSIP_ERR_NOT_FOUND);
        } else {
            add_client(&earlier, at);
            before = at;
        }
    }
}

void conditions_sort(struct gossip *gossip)
{
    struct publication *held = NULL;
    struct publication **held_end = &held;
    struct publication **front_end = &gossip->first;
    struct clients waiting = {0};
    uint64_t judged_ms;

    if (gossip->first == NULL || !may_get_values(gossip)) {
        gossip->conditions.ticket = 0;
        return;
    }
    note_progress(gossip);
    if (!gossip_node_may_publish(gossip->node))
        refuse_overdue(gossip);
    judged_ms = readiness_judges_from_ms(gossip->node);
    gossip->conditions.ticket = gossip->ticket;
    gossip->conditions.due_ms = UINT64_MAX;
    for (struct publication *at = gossip->first; at != NULL; at = at->next) {
        uint64_t until_ms = wait_end_ms(gossip, at, judged_ms);

        if (gossip->node->now_ms < until_ms) {
            gossip->conditions.due_ms = least(gossip->conditions.due_ms, until_ms);
        } else if (!has_client(&waiting, at)) {
            *front_end = at;
            front_end = &at->next;
            continue;
        }
        add_client(&waiting, at);
        gossip->last = *held_end = at;
        held_end = &at->next;
    }
    *held_end = NULL;
    *front_end = held;
    gossip->next = gossip->first;
    if (held != NULL)
        (void)health_poll_values(gossip); /* Makes peers list all that they have. */
}

uint64_t conditions_deadline_ms(const struct gossip *gossip)
{
    uint64_t judged_ms;

    if (gossip->next == NULL || !may_get_values(gossip))
        return UINT64_MAX;
    if (gossip->conditions.ticket != gossip->ticket)
        return 0;
    judged_ms = readiness_judges_from_ms(gossip->node); /* The last batch may have lost a peer. */
    return least(gossip->conditions.due_ms,
                 judged_ms > gossip->node->now_ms ? judged_ms : UINT64_MAX);
}
