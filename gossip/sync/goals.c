#include "gossip/sync/goals.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/least.h"
#include "gossip/state/digest.h"

/* In the nonce of an exchange: 4 random bytes, the beginning of an id, this word, and the mark of
 * walks. */
enum { FIRST_OFFSET = 4, FIRST_SIZE = 4, WORD_OFFSET = 8 };
static const uint8_t word[] = {'l', 'i', 's', 't'};

static void want_exchange(struct gossip_node *node, struct peer *peer)
{
    if (peer->state != GOSSIP_PEER_ALIVE)
        return;
    peer_want_exchange(&node->peers, peer);
}

uint64_t goals_mark(struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.count; i++) {
        if (!peer_has_open_exchange(node->peers.items[i]))
            want_exchange(node, node->peers.items[i]);
    }
    return 1 + ++node->lasting.marks;
}

void goals_note_in_step(struct gossip_node *node)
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
static void review(struct gossip_node *node, struct peer *peer)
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

bool goals_is_reached(struct gossip_node *node, struct peer *peer, uint64_t mark)
{
    const struct goal *goal = &peer->goal;

    node->goals.are_wanted = true;
    review(node, peer);
    if (goal->reached < mark && (goal->mark == 0 || !goal->is_listed) && peer->has_boot &&
        peer->exchange == EXCHANGE_NONE &&
        (peer->rings->marks[(peer->asked_next - 1) % EXCHANGES_KEPT] < mark ||
         node->now_ms - peer->asked_ms >= node->options.period_ms))
        want_exchange(node, peer);
    return goal->reached >= mark;
}

bool goals_has_start(struct gossip_node *node, struct peer *peer)
{
    review(node, peer);
    return peer->goal.reached > 0;
}

void goals_ask_again(struct gossip_node *node, struct peer *peer)
{
    if (peer->goal.answered == 0)
        return;
    peer->goal.reached = peer->goal.mark = peer->goal.count = 0;
    want_exchange(node, peer);
}

void goals_ask(const struct gossip_node *node, struct peer *peer,
               uint8_t exchange[GOSSIP_NONCE_SIZE])
{
    struct goal *goal = &peer->goal;

    peer->rings->marks[(peer->asked_next - 1) % EXCHANGES_KEPT] = 1 + node->lasting.marks;
    if (!node->goals.are_wanted || goal->mark == 0 || goal->is_listed)
        return;
    memcpy(exchange + FIRST_OFFSET, goal->listed, FIRST_SIZE);
    memcpy(exchange + WORD_OFFSET, word, sizeof(word));
}

bool goals_is_asked(const uint8_t exchange[GOSSIP_NONCE_SIZE], uint8_t ret_first[GOSSIP_ID_SIZE])
{
    memset(ret_first, 0, GOSSIP_ID_SIZE);
    memcpy(ret_first, exchange + FIRST_OFFSET, FIRST_SIZE);
    return memcmp(exchange + WORD_OFFSET, word, sizeof(word)) == 0;
}

static int add_missing(const struct gossip_node *node, struct goal *goal,
                       const struct wire_list *authors)
{
    struct reader reader = {authors->entries.data, authors->entries.size, 0, false};
    struct digest_entry entry = {0};

    while (digest_entry_read(&reader, entry.id, &entry)) {
        struct goal_entry *events;

        if (!authors_lack(&node->authors, entry.id, entry.have) || entry.have == 0)
            continue;
        events = array_reserve(goal->events, &goal->capacity, goal->count + 1, sizeof(*events));
        if (events == NULL)
            return GOSSIP_ERR_NOMEM;
        goal->events = events;
        memcpy(events[goal->count].author, entry.id, GOSSIP_ID_SIZE);
        events[goal->count++].seq = entry.have;
    }
    return GOSSIP_OK;
}

int goals_note_answer(struct gossip_node *node, struct peer *peer, size_t place,
                      const struct wire_list *authors)
{
    struct goal *goal = &peer->goal;
    uint64_t mark = peer->rings->marks[place];
    int error;

    goal->answered = most(goal->answered, mark);
    review(node, peer);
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
    /* A peer can list authors without end; no context has more than so many. */
    if (goal->is_listed || !authors->present || goal->count > GOSSIP_CONTEXT_ENTRIES_MAX ||
        (authors->first != NULL && memcmp(authors->first, goal->listed, GOSSIP_ID_SIZE) > 0) ||
        (authors->last != NULL && memcmp(authors->last, goal->listed, GOSSIP_ID_SIZE) <= 0))
        return GOSSIP_OK;
    error = add_missing(node, goal, authors);
    if (error < 0)
        return error;
    goal->is_listed = authors->last == NULL;
    if (!goal->is_listed)
        memcpy(goal->listed, authors->last, GOSSIP_ID_SIZE);
    if (!goal->is_listed && node->goals.are_wanted)
        want_exchange(node, peer);
    review(node, peer);
    return GOSSIP_OK;
}

void goals_clear(struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.count; i++)
        free(node->peers.items[i]->goal.events);
}
