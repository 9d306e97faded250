#include "gossip/library/disk/garbage.h"

#include "gossip/floors/raise.h"
#include "gossip/floors/reclaimable.h"

constexpr int COPIES_SETTLE_MS = 60000;

bool garbage_may_drop(const struct garbage *garbage, const struct gossip_node *node)
{
    if (!node->floor.exists || floor_is_patched(&node->floor))
        return false;
    return garbage->is_dropping || garbage->dropped_at != node->delivery;
}

int garbage_drop(struct garbage *garbage, struct gossip_node *node)
{
    int more;

    if (!garbage->is_dropping) {
        garbage->dropped.size = 0;
        garbage->dropped_at = node->delivery;
    }
    more = raise_drop_kept(node, true, &garbage->dropped);
    garbage->is_dropping = more > 0;
    return more < 0 ? more : GOSSIP_OK;
}

/* A number that grows when more of the kept values behind cuts may have become garbage. */
static uint64_t count_causes(struct garbage *garbage, const struct gossip_node *node)
{
    if (garbage->copies != node->floor.copies_passed)
        garbage->copies_ms = node->now_ms + COPIES_SETTLE_MS;
    garbage->copies = node->floor.copies_passed;
    if (garbage->copies_ms <= node->now_ms)
        garbage->copies_settled = garbage->copies;
    if (garbage->abandoned_at != reclaimable_revision(node))
        garbage->abandoned = reclaimable_count_abandoned(node);
    garbage->abandoned_at = reclaimable_revision(node);
    return garbage->abandoned + garbage->copies_settled;
}

static bool has_cut_below_floor(const struct gossip_node *node)
{
    const struct author *author = node->authors.cut;

    while (author != nullptr &&
           !author_is_contested(author, author->stored.floor + (node->floor.marks.taken > 0)))
        author = author->next_cut;
    return author != nullptr && node->floor.exists;
}

int garbage_purge(struct garbage *garbage, struct gossip_node *node, uint64_t revision)
{
    int more;

    revision += count_causes(garbage, node);
    if (!has_cut_below_floor(node))
        return 0;
    if (floor_is_taking(&node->floor) || floor_is_patched(&node->floor))
        return 0; /* Other work is changing the kept values. */
    if (!garbage->is_purging && garbage->purged_at == revision)
        return 0; /* Nothing has happened since the last pass. */
    if (!garbage->is_purging) {
        garbage->purged.size = 0;
        garbage->purged_at = revision;
    }
    more = raise_drop_kept(node, false, &garbage->purged);
    garbage->is_purging = more > 0;
    if (more >= 0)
        return 1;
    garbage->purged_at = 0;
    return more == GOSSIP_ERR_FULL ? 0 : more;
}
