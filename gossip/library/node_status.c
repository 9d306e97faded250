#include "gossip/library/node_status.h"

#include "gossip/base/least.h"
#include "gossip/library/admin/evict.h"
#include "gossip/library/admin/member_expiry.h"
#include "gossip/library/handle.h"
#include "gossip/members/holdings.h"
#include "gossip/members/lacks.h"
#include "gossip/members/members.h"
#include "gossip/members/presence.h"
#include "gossip/members/symptoms.h"
#include "gossip/state/targets.h"
#include "gossip/sync/contact/skew.h"
#include "gossip/sync/recovery/gap.h"
#include "gossip/sync/send/spread.h"

static void judge_peers(struct gossip *gossip, struct node_status *status)
{
    struct gossip_node *node = gossip->node;
    uint64_t now_ms = handle_now_ms(gossip);
    size_t taking_part = 0;

    status->members = rights_expiry_ms(node->identity->certificate.rights) == 0;
    for (size_t i = node->peers.current_count; i-- > 0;) {
        const struct peer *peer = node->peers.items[node->peers.current[i]];
        const char *name = peer->certificate.name;
        bool lasts = holdings_takes_part(peer) && rights_expiry_ms(peer->certificate.rights) == 0;

        taking_part += holdings_takes_part(peer);
        status->members += lasts;
        status->unheard +=
            lasts && !presence_is_heard(node, peer) && !presence_has_stopped(node, peer);
        status->outrun = lacks_is_outrun(node, peer) ? name : status->outrun;
        status->held_back = peer->budget.above_ms > now_ms ? name : status->held_back;
        status->overrun = peer->budget.overruns_ms > now_ms ? name : status->overrun;
    }
    status->is_minority = 2 * status->unheard > status->members;
    status->excess_members = (size_t)less(taking_part, TARGETS_MAX);
}

struct node_status node_status(struct gossip *gossip)
{
    struct gossip_node *node = gossip->node;
    struct skew_verdict skew = skew_judge(node, handle_now_ms(gossip), handle_wall_ms(gossip));
    struct node_status status = {
        .is_removed = evict_is_only_removed(gossip, node->identity->key),
        .is_restorable =
            gossip->twin.place != nullptr && (gossip->options.flags & GOSSIP_NEVER_RESTORED) == 0,
        .lacks_twin = side_file_lacks_twin(gossip),
        .hidden_writes = reissue_count_awaiting_member(node),
        .keeps_no_writes = lost_files_refuse_writes(gossip),
        .has_refused_unkept = gossip->lost_files.has_refused,
        .hears_most = member_expiry_hears_most(node),
        .left_out = node->dialer.left_out,
        .outruns_epochs = budget_is_outrun_by_epochs(node),
        .push_limit = spread_limit(node),
        .clocks = {skew.agreeing, skew.differing, skew.outvoting, skew.peer, skew.ahead_ms},
    };

    static_assert(STATUS_CALLERS_MAX == CALLERS_KEPT, "all callers fit");
    status.caller_count = symptoms_foreign_callers(node, status.callers);
    for (size_t i = 0; i < node->authors.count; i++)
        status.own_epochs += members_is_self(node, node->authors.items[i]->stored.key);
    judge_peers(gossip, &status);
    status.outruns_budget =
        node->peers.count > 0 &&
        (budget_is_outrun(node) || status.outruns_epochs || status.outrun != nullptr);
    gap_progress(node, &status.transfer_values, &status.transfer_bytes);
    return status;
}

enum push_limit host_push_limit(const struct gossip *gossip)
{
    return spread_limit(gossip->node);
}
