#include "gossip/sync/recovery/forgotten.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/history/coverage.h"
#include "gossip/members/holdings.h"
#include "gossip/members/presence.h"
#include "gossip/state/outbox.h"

constexpr int DIGITS_SIZE = 8;
constexpr int POSSIBLE = 1;
constexpr int CERTAIN = 2;
constexpr int REPORTED_PERIODS = 10;

static const char name[] = "forgotten";

bool forgotten_is_in(const struct gossip_meta_record *meta)
{
    return strcmp(meta->name, name) == 0 && meta->bytes != nullptr;
}

void forgotten_load(struct gossip_node *node, const struct gossip_meta_record *meta)
{
    if (!forgotten_is_in(meta))
        return;
    node->forgotten.is_open = true;
    node->forgotten.is_certain = meta->size > 0 && meta->bytes[0] == CERTAIN;
    for (size_t i = 0; i < node->peers.count; i++) {
        struct peer *peer = node->peers.items[i];

        for (size_t at = 1; at + DIGITS_SIZE <= meta->size && holdings_takes_part(peer);
             at += DIGITS_SIZE)
            peer->is_compared |= memcmp(meta->bytes + at, peer->certificate.key, DIGITS_SIZE) == 0;
    }
}

void forgotten_begin(struct gossip_node *node)
{
    bool is_certain = (node->forgotten.is_open && node->forgotten.is_certain) ||
                      node->amnesia.evidence == GOSSIP_EVIDENCE_SIDE;

    node->forgotten =
        (struct forgotten){.is_open = true, .has_begun = true, .is_certain = is_certain};
    for (size_t i = 0; i < node->peers.count; i++)
        node->peers.items[i]->is_compared = false;
}

int forgotten_save(struct gossip_node *node)
{
    struct writer record = {};
    int error;

    if (!node->forgotten.is_open)
        return batch_save_number(&node->batch, name, 0);
    writer_reserve(&record, 1 + node->peers.current_count * DIGITS_SIZE);
    if (record.failed)
        return GOSSIP_ERR_NOMEM;
    write_fixed(&record, node->forgotten.is_certain ? CERTAIN : POSSIBLE, 1);
    for (size_t i = 0; i < node->peers.current_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.current[i]];

        if (peer->is_compared)
            write_bytes(&record, peer->certificate.key, DIGITS_SIZE);
    }
    error = batch_save_bytes(&node->batch, name, record.data, record.size);
    free(record.data);
    return error;
}

bool forgotten_may_be_at(const struct gossip_node *node, const struct peer *peer)
{
    return node->forgotten.is_open && holdings_takes_part(peer) && !peer->is_compared;
}

/* Whether we have all that peer had at some time in this run. It must also have our records, or it
 * might know a member that we have forgotten. A member out of our reach counts once a neighbour
 * that is in step with us has heard it for a while. */
static bool has_compared(const struct gossip_node *node, const struct peer *peer)
{
    if (presence_is_reported(node, peer)) {
        const struct peer *informant = node->peers.items[peer->reported.informant];

        if (informant->in_step && !coverage_is_limited(informant) && peer->holdings.is_known &&
            peer->reported.heard_ms >=
                node->lasting.start.ms + node_periods(node, REPORTED_PERIODS))
            return true;
    }
    return peer->absence.was_in_step ||
           (peer->goal.reached > 0 && peer->holdings.records == node->records.count);
}

int forgotten_time(struct gossip_node *node)
{
    const struct since_start *start = &node->lasting.start;
    bool has_news = start->was_set_back && !start->began_set_back && !node->forgotten.has_begun;
    size_t open = 0;

    if (node_saves_nothing(node))
        return GOSSIP_OK;
    if (has_news) /* A peer has shown the evidence. */
        forgotten_begin(node);
    if (!node->forgotten.is_open)
        return GOSSIP_OK;
    /* Until the start is over, the original of a copied store may yet turn up. */
    for (size_t i = 0; i < node->peers.current_count && start_is_over(&node->amnesia); i++) {
        struct peer *peer = node->peers.items[node->peers.current[i]];

        if (forgotten_may_be_at(node, peer) && has_compared(node, peer))
            peer->is_compared = has_news = true;
        open += forgotten_may_be_at(node, peer);
    }
    if (!has_news)
        return GOSSIP_OK;
    node->forgotten.is_open =
        open > 0 || node->peers.current_count == 0 || !start_is_over(&node->amnesia);
    return forgotten_save(node);
}
