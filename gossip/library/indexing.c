#include "gossip/library/indexing.h"

#include "gossip/library/handle.h"
#include "gossip/values/key_index.h"

constexpr int RETRY_MS = 60000;

/* A node without a network leaves its store as it is, until it saves an event or reads a value. */
static bool may_save(struct gossip *gossip)
{
    if (gossip->read_only ||
        (gossip->index_retry_ms != 0 && gossip->index_retry_ms > handle_now_ms(gossip)))
        return false;
    return gossip->options.transport != nullptr ||
           gossip->saved.published + gossip->saved.delivered > 0 ||
           key_index_is_wanted(gossip->node);
}

bool indexing_has_work(struct gossip *gossip)
{
    return key_index_has_work(gossip->node, may_save(gossip));
}

int indexing_work(struct gossip *gossip)
{
    int error = key_index_work(gossip->node, may_save(gossip));

    if (error != GOSSIP_ERR_FULL)
        return error;
    gossip->index_retry_ms = handle_now_ms(gossip) + RETRY_MS;
    return GOSSIP_OK;
}

int indexing_complete(struct gossip *gossip)
{
    int error = GOSSIP_OK;

    while (error >= 0 && indexing_has_work(gossip))
        error = indexing_work(gossip);
    return error;
}

bool host_is_indexing(const struct gossip *gossip)
{
    return key_index_backlog(gossip->node) > 0;
}
