#include "gossip/members/report_rounds.h"

#include "gossip/base/least.h"
#include "gossip/members/absence.h"
#include "gossip/members/holdings.h"
#include "gossip/state/pace.h"

uint64_t report_rounds_pause_ms(const struct gossip_node *node, const struct peer *member)
{
    uint64_t limit_ms =
        least(node->options.absent_ms, absence_limit_ms(node, &member->certificate));

    return most(least(REPORT_ROUND_MS, limit_ms / 4), node->options.period_ms);
}

bool report_rounds_include(const struct gossip_node *node, const struct peer *member)
{
    return holdings_takes_part(member) &&
           absence_ms(node, member) < absence_limit_ms(node, &member->certificate) +
                                          4 * report_rounds_pause_ms(node, member);
}

void report_rounds_note_loss(struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.current_count; i++) {
        const struct peer *member = node->peers.items[node->peers.current[i]];

        /* Another neighbour may still hear a member of which only the lost one has told. */
        if (member->state != GOSSIP_PEER_ALIVE && member->reported.fresh_ms > node->now_ms &&
            node->peers.items[member->reported.informant]->state != GOSSIP_PEER_ALIVE)
            reports_soon(node);
        if (member->state != GOSSIP_PEER_ALIVE && holdings_takes_part(member) &&
            !report_rounds_include(node, member)) {
            reports_soon_of_all(node);
            return;
        }
    }
}
