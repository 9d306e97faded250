#include "gossip/state/senders.h"

void senders_note(struct senders *senders, uint64_t delivery, uint32_t peer, bool is_pulled)
{
    struct senders_run *run = &senders->runs[senders->newest];

    if (run->peer == peer && run->is_pulled == is_pulled && run->first + run->count == delivery &&
        run->count < UINT32_MAX) {
        run->count++;
        return;
    }
    senders->newest = (senders->newest + 1) % SENDERS_KEPT;
    senders->runs[senders->newest] = (struct senders_run){delivery, 1, peer, is_pulled};
}

const struct gossip_address *senders_find(const struct senders *senders, const struct peers *peers,
                                          uint64_t delivery, bool *ret_is_pulled)
{
    for (size_t age = 0; age < SENDERS_KEPT; age++) {
        const struct senders_run *run =
            &senders->runs[(senders->newest + SENDERS_KEPT - age) % SENDERS_KEPT];

        if (run->first > delivery)
            continue;
        if (delivery - run->first >= run->count || run->peer == NO_PEER)
            return nullptr;
        *ret_is_pulled = run->is_pulled;
        return &peers->items[run->peer]->address;
    }
    return nullptr;
}
