#include "gossip/library/writes/waiting_puts.h"

#include <stdlib.h>

#include "gossip/library/handle.h"
#include "gossip/library/indexing.h"
#include "gossip/publish/seen.h"
#include "gossip/values/key_index.h"

static bool is_plain_put(const struct publish_terms *terms)
{
    return terms != nullptr && terms->key[0] != '\0' && !terms->deletes && !terms->has_seen &&
           !terms->has_context && !terms->is_conditional && !terms->adds;
}

int waiting_puts_note(struct gossip *gossip, struct publication *publication)
{
    struct gossip_node *node = gossip->node;
    struct held_when_asked *held = gossip->last_held;
    size_t size = 0;

    if (!is_plain_put(publication->terms) || publication->terms->held != nullptr)
        return 0;
    if (held == nullptr || seen_has_news(node, held)) {
        held = malloc(sizeof(*held));
        if (held == nullptr)
            return GOSSIP_ERR_NOMEM;
        *held = (struct held_when_asked){1, node->delivery, node->floor.marks.taken};
        if (gossip_vclock_copy(&held->clock, &node->have) < 0) {
            free(held);
            return GOSSIP_ERR_NOMEM;
        }
        waiting_puts_release(gossip->last_held);
        gossip->last_held = held;
        size = held->clock.count * (sizeof(*held->clock.authors) + sizeof(*held->clock.counters));
    }
    held->users++;
    publication->terms->held = held;
    return (int)size;
}

int waiting_puts_note_all(struct gossip *gossip)
{
    if (gossip->noted_ticket == gossip->ticket)
        return GOSSIP_OK;
    for (struct publication *at = gossip->next; at != nullptr; at = at->next) {
        int result = waiting_puts_note(gossip, at);

        if (result < 0)
            return result;
    }
    gossip->noted_ticket = gossip->ticket;
    return GOSSIP_OK;
}

bool waiting_puts_need_index(struct gossip *gossip, const struct publication *publication)
{
    struct gossip_node *node = gossip->node;
    const struct publish_terms *terms = publication->terms;

    /* The put itself meets any other error again, and reports it. */
    return terms != nullptr &&
           (terms->adds || (terms->held != nullptr && seen_has_news(node, terms->held))) &&
           key_index_prepare(node) == GOSSIP_ERR_INDEXING && indexing_has_work(gossip);
}

void waiting_puts_release(struct held_when_asked *held)
{
    if (held == nullptr || --held->users > 0)
        return;
    gossip_vclock_clear(&held->clock);
    free(held);
}
