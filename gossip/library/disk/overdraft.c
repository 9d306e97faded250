#include "gossip/library/disk/overdraft.h"

#include "gossip/members/holdings.h"

constexpr int LASTS_MS = 10 * 60000;

/* A full node is rebuilt after each failed save, and may never get as far as setting has_diverged.
 * So a peer that differs in our own events counts too. */
void overdraft_watch(struct overdraft *overdraft, const struct gossip_node *node, bool is_full)
{
    bool may_have_diverged = node->reissue.has_diverged;

    for (size_t i = 0; i < node->peers.current_count && is_full && !may_have_diverged; i++)
        may_have_diverged = holdings_differ_in_own(node, node->peers.items[node->peers.current[i]]);
    if (may_have_diverged)
        overdraft->diverged_ms = node->now_ms + LASTS_MS;
}

bool overdraft_review(struct overdraft *overdraft, uint64_t spare, bool holds_fork, bool is_short,
                      uint64_t now_ms)
{
    uint64_t before = overdraft->bytes;

    if ((overdraft->diverged_ms > now_ms || holds_fork) && is_short)
        overdraft->end_ms = now_ms + LASTS_MS;
    overdraft->bytes = overdraft->end_ms > now_ms ? spare : 0;
    return overdraft->bytes != before;
}
