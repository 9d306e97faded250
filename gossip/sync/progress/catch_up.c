#include "gossip/sync/progress/catch_up.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/least.h"
#include "gossip/state/digest.h"

static void want_exchange(struct gossip_node *node, struct peer *peer)
{
    if (peer->state != GOSSIP_PEER_ALIVE)
        return;
    peer_want_exchange(&node->peers, peer);
}

uint64_t catch_up_mark(struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.count; i++) {
        if (!peer_has_open_exchange(node->peers.items[i]))
            want_exchange(node, node->peers.items[i]);
    }
    return 1 + ++node->lasting.marks;
}

void catch_up_note_in_step(struct gossip_node *node)
{
    node->goals.has_caught_up = true;
    budget_note_caught_up(node);
}

static void reach(struct gossip_node *node, struct goal *goal, uint64_t mark)
{
    goal->reached = mark;
    goal->mark = goal->count = 0;
    node->goals.has_caught_up = true;
    budget_note_caught_up(node);
}

/* A peer that has started again may have lost what it had shown. */
void catch_up_review(struct gossip_node *node, struct peer *peer)
{
    struct goal *goal = &peer->goal;

    if (goal->boot_id != peer->boot_id)
        goal->mark = goal->count = 0;
    while (goal->count > 0 && !authors_lack(&node->authors, goal->events[goal->count - 1].author,
                                            goal->events[goal->count - 1].seq))
        goal->count--;
    if (goal->mark != 0 && goal->is_listed && goal->count == 0)
        reach(node, goal, goal->mark);
}

/* Whether only another exchange with peer can bring us closer to the goal for mark. */
static bool needs_exchange(const struct gossip_node *node, const struct peer *peer, uint64_t mark)
{
    const struct goal *goal = &peer->goal;

    if (goal->reached >= mark)
        return false;
    if (goal->mark != 0 && goal->is_listed)
        return false; /* We know what is missing, and pulls will bring it. */
    if (!peer->has_boot || peer->exchange != EXCHANGE_NONE)
        return false;
    /* Ask at once for a new mark, and after that once a period. */
    return peer->rings->marks[(peer->asked_next - 1) % EXCHANGES_KEPT] < mark ||
           node->now_ms - peer->asked_ms >= node->options.period_ms;
}

bool catch_up_pursue(struct gossip_node *node, struct peer *peer, uint64_t mark)
{
    node->goals.are_wanted = true;
    catch_up_review(node, peer);
    if (needs_exchange(node, peer, mark))
        want_exchange(node, peer);
    return peer->goal.reached >= mark;
}

void catch_up_ask_again(struct gossip_node *node, struct peer *peer)
{
    if (peer->goal.answered == 0)
        return;
    peer->goal.reached = peer->goal.mark = peer->goal.count = 0;
    want_exchange(node, peer);
}

void catch_up_ask(const struct gossip_node *node, struct peer *peer, struct opening *opening)
{
    struct goal *goal = &peer->goal;

    peer->rings->marks[(peer->asked_next - 1) % EXCHANGES_KEPT] = 1 + node->lasting.marks;
    if (!node->goals.are_wanted || goal->mark == 0 || goal->is_listed)
        return;
    opening->asks_for_list = true;
    memcpy(opening->first, goal->listed, sizeof(opening->first));
}

static int add_missing(const struct gossip_node *node, struct goal *goal,
                       const struct wire_list *authors)
{
    struct reader reader = {authors->entries.data, authors->entries.size, 0, false};
    struct digest_entry entry = {};

    while (digest_entry_read(&reader, entry.id, &entry)) {
        struct goal_entry *events;

        if (!authors_lack(&node->authors, entry.id, entry.have) || entry.have == 0)
            continue;
        events = array_reserve(goal->events, &goal->capacity, goal->count + 1, sizeof(*events));
        if (events == nullptr)
            return GOSSIP_ERR_NOMEM;
        goal->events = events;
        memcpy(events[goal->count].author, entry.id, GOSSIP_ID_SIZE);
        events[goal->count++].seq = entry.have;
    }
    return GOSSIP_OK;
}

/* Whether a list of authors continues the lists that the goal was built from. */
static bool extends_goal(const struct goal *goal, const struct wire_list *authors)
{
    if (goal->is_listed || !authors->present)
        return false;
    if (goal->count > GOSSIP_CONTEXT_ENTRIES_MAX)
        return false; /* A lying peer could list authors without end, and fill our memory. */
    if (authors->first != nullptr && memcmp(authors->first, goal->listed, GOSSIP_ID_SIZE) > 0)
        return false; /* We would miss the authors between the last list and this one. */
    return authors->last == nullptr || memcmp(authors->last, goal->listed, GOSSIP_ID_SIZE) > 0;
}

int catch_up_note_answer(struct gossip_node *node, struct peer *peer, size_t place,
                         const struct wire_list *authors)
{
    struct goal *goal = &peer->goal;
    uint64_t mark = peer->rings->marks[place];
    int error;

    goal->answered = most(goal->answered, mark);
    catch_up_review(node, peer);
    if (goal->reached >= mark || goal->mark > mark)
        return GOSSIP_OK;
    if (peer->in_step) {
        reach(node, goal, mark);
        return GOSSIP_OK;
    }
    if (goal->mark == 0) {
        goal->mark = mark;
        goal->boot_id = peer->boot_id;
        goal->is_listed = false;
        memset(goal->listed, 0, GOSSIP_ID_SIZE);
    }
    if (!extends_goal(goal, authors))
        return GOSSIP_OK;
    error = add_missing(node, goal, authors);
    if (error < 0)
        return error;
    goal->is_listed = authors->last == nullptr;
    if (!goal->is_listed)
        memcpy(goal->listed, authors->last, GOSSIP_ID_SIZE);
    if (!goal->is_listed && node->goals.are_wanted)
        want_exchange(node, peer);
    catch_up_review(node, peer);
    return GOSSIP_OK;
}

void catch_up_clear(struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.count; i++)
        free(node->peers.items[i]->goal.events);
}
