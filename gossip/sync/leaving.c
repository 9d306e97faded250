#include "gossip/sync/leaving.h"

#include "gossip/base/least.h"
#include "gossip/members/holdings.h"
#include "gossip/publish/epoch.h"
#include "gossip/sync/fetch/audit.h"

/* A branch may never come, so the node waits for one only while the mending makes progress. */
constexpr int PATIENCE_MS = 5 * 60000;

bool leaving_may_begin(const struct gossip_node *node)
{
    const struct reissue *reissue = &node->reissue;
    bool may_be_forked = epoch_is_unconfirmed(node) || amnesia_writes_alone(node);
    /* A node with a full disk does not look for branches of its fork, so we do not wait for that. A
     * waiting leave would also block the deletes behind it, which could make room. */
    bool searches = reissue->is_cut && !node->space.is_read_only;
    bool is_patient =
        searches && node->now_ms - most(reissue->cut_ms, reissue->written_ms) < PATIENCE_MS;
    bool has_members = false;

    /* The node is out already. Let the request go on, so that its caller gets that result. */
    if (node->has_left || node->standing.end != nullptr)
        return true;
    for (size_t i = 0; i < node->peers.current_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.current[i]];

        if (!holdings_takes_part(peer) || peer->stage == FILL_NEVER)
            continue;
        if (may_be_forked || holdings_differ_in_own(node, peer) ||
            (is_patient && audit_awaits_branch(node, peer)))
            return false;
        has_members = true;
    }
    if (!has_members)
        return true; /* No member is left that would receive the repaired events. */
    return !(searches && reissue->is_due) && reissue->waiting_count == 0 &&
           reissue->fetching == 0 && !(is_patient && (reissue->seeks || reissue->seek_ms != 0));
}
