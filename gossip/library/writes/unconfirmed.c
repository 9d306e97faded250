#include "gossip/library/writes/unconfirmed.h"

#include <stdlib.h>

#include "gossip/library/admin/membership.h"
#include "gossip/library/handle.h"

/* The limit for each share (the program, or one socket). It bounds the work, since each run looks
 * at all that wait. */
constexpr int UNCONFIRMED_MAX = 16384;

static void append(struct unconfirmed *list, struct publication *publication)
{
    if (list->first == nullptr || publication->due_ms < list->due_ms)
        list->due_ms = publication->due_ms;
    publication->next = nullptr;
    *(list->first == nullptr ? &list->first : &list->last->next) = publication;
    list->last = publication;
}

void unconfirmed_add(struct gossip *gossip, struct publication *publication)
{
    /* Free the payload, which is saved by now. */
    struct publication *smaller = realloc(publication, sizeof(*publication));

    if (smaller != nullptr)
        publication = smaller;
    publication->due_ms = handle_now_ms(gossip) + publication->timeout_ms;
    append(&gossip->unconfirmed, publication);
}

bool unconfirmed_is_full(const struct gossip *gossip)
{
    return gossip->shares[gossip->share].unconfirmed == UNCONFIRMED_MAX;
}

void unconfirmed_abandon(struct gossip *gossip, uint64_t ticket, size_t count)
{
    struct publication *const lists[] = {gossip->first, gossip->unconfirmed.first};

    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
        for (struct publication *at = lists[i]; at != nullptr; at = at->next)
            if (at->result.ticket - ticket < count)
                at->timeout_ms = at->due_ms = 0;
    gossip->unconfirmed.due_ms = gossip->conditions.due_ms = 0;
}

void unconfirmed_settle(struct gossip *gossip, bool gives_up)
{
    struct publication *next = gossip->unconfirmed.first;
    uint64_t now_ms = next == nullptr ? 0 : handle_now_ms(gossip);

    gossip->unconfirmed.first = nullptr;
    while (next != nullptr) {
        struct publication *publication = next;
        int count = host_await_receipts(gossip, publication->result.dot, false);
        bool is_confirmed = count > 0 && (uint64_t)count >= publication->received_by;

        next = publication->next;
        if (!is_confirmed && !gives_up && now_ms < publication->due_ms) {
            append(&gossip->unconfirmed, publication);
            continue;
        }
        publication->result.error = is_confirmed ? GOSSIP_OK : GOSSIP_ERR_UNCONFIRMED;
        queue_hand_out(gossip, publication);
    }
}

uint64_t unconfirmed_deadline_ms(const struct gossip *gossip)
{
    return gossip->unconfirmed.first == nullptr ? UINT64_MAX : gossip->unconfirmed.due_ms;
}
