#include "gossip/library/reads/lacking.h"

#include "gossip/base/least.h"
#include "gossip/library/admin/health.h"
#include "gossip/library/handle.h"
#include "gossip/library/readable.h"
#include "gossip/sync/progress/readiness.h"
#include "gossip/sync/recovery/gap.h"

int host_admit(struct gossip *gossip, enum gossip_use use)
{
    const struct gossip_node *node = gossip->node;
    /* During a save, programs are shown the node as it was before the batch. */
    bool is_filled = gossip->is_saving ? gossip->was_filled : node->readiness.stage >= FILL_DONE;

    return readiness_admit(node, use, health_poll_values(gossip), is_filled);
}

int gossip_values_ready(struct gossip *gossip, enum gossip_use use, uint64_t waited_ms)
{
    int error = use == GOSSIP_USE_READ || use == GOSSIP_USE_ACT ? check_readable(gossip)
                                                                : GOSSIP_ERR_INVALID;

    if (error >= 0)
        error = host_admit(gossip, use);
    return error == GOSSIP_ERR_INDEXING && host_values_patience_ms(gossip, waited_ms) == 0
               ? GOSSIP_ERR_NOT_FOUND
               : error;
}

bool host_excuses_deletes(const struct gossip *gossip)
{
    return readiness_excuses(gossip->node, &(struct publish_terms){.deletes = true});
}

bool host_is_complete(struct gossip *gossip)
{
    return health_poll_values(gossip) && host_admit(gossip, GOSSIP_USE_ACT) == GOSSIP_OK;
}

bool host_has_never_had_values(const struct gossip *gossip)
{
    return gossip->node->readiness.stage < FILL_DONE && !readiness_has_values(gossip->node);
}

uint64_t host_values_patience_ms(struct gossip *gossip, uint64_t waited_ms)
{
    struct inflow *inflow = &gossip->inflow;
    uint64_t progress;
    uint64_t values;

    gap_progress(gossip->node, &values, &progress);
    progress += gossip->past.delivered + gossip->saved.delivered - gossip->past.published -
                gossip->saved.published;
    if (progress != inflow->progress)
        *inflow = (struct inflow){progress, handle_now_ms(gossip)};
    return STALL_MS - least(least(waited_ms, handle_now_ms(gossip) - inflow->moved_ms), STALL_MS);
}

int gossip_bootstrap(struct gossip *gossip)
{
    int error = check_usable(gossip);

    if (error < 0 || gossip->node->readiness.stage >= FILL_DONE)
        return error;
    if (gossip->node->readiness.reason == LACKING_PEER_AHEAD)
        return GOSSIP_ERR_EXISTS;
    error = handle_save_number(gossip->options.store, READINESS_STAGE, FILL_DONE);
    if (error < 0)
        return error;
    readiness_note_bootstrap(gossip->node);
    gossip->deadline_ms = 0;
    return 1;
}

bool host_lacks_stage(const struct gossip *gossip)
{
    return gossip->node->readiness.stage < FILL_DONE && !gossip->node->readiness.is_joiner;
}

int host_note_joiner(struct gossip *gossip, bool saves)
{
    readiness_note_joiner(gossip->node);
    return saves ? handle_save_number(gossip->options.store, READINESS_JOINER, 1) : GOSSIP_OK;
}
