#include "gossip/library/reads/consumer.h"

#include <string.h>

#include "gossip/state/outbox.h"

/* The name of the meta record with this delivery number. */
static const char name[] = "set-back";

static int load(void *context, const struct gossip_record *record)
{
    const struct gossip_meta_record *meta = &record->as.meta;

    if (record->kind != GOSSIP_RECORD_META)
        return 1; /* Meta records come first: stop here. */
    if (strcmp(meta->name, name) == 0 && meta->bytes == NULL)
        *(uint64_t *)context = meta->number;
    return 0;
}

int consumer_save(struct gossip *gossip, uint64_t set_back)
{
    int error = store_save_number(gossip->options.store, name, set_back);

    if (error >= 0)
        gossip->set_back = set_back;
    else if (error == GOSSIP_ERR_IO)
        gossip->failed = error; /* Nobody knows whether the commit took place. */
    return error;
}

int consumer_start(struct gossip *gossip)
{
    struct gossip_store *store = gossip->options.store;
    int error;

    if (!node_keeps_events(gossip->node))
        return GOSSIP_OK;
    memcpy(gossip->epoch, gossip_node_own(gossip->node)->epoch, GOSSIP_EPOCH_SIZE);
    gossip->started_at = gossip->node->delivery;
    error = store->ops->load(store, load, &gossip->set_back);
    if (error < 0)
        return error;
    if (gossip->after > gossip->started_at ||
        (gossip->set_back != 0 && gossip->after >= gossip->set_back))
        return GOSSIP_ERR_SET_BACK;
    return GOSSIP_OK;
}

/* Whether the store was set back: the node has found evidence, or has just opened a new epoch. */
static bool was_set_back(const struct gossip *gossip)
{
    return gossip->node->lasting.start.was_set_back ||
           memcmp(gossip_node_own(gossip->node)->epoch, gossip->epoch, GOSSIP_EPOCH_SIZE) != 0;
}

int consumer_note(struct gossip *gossip)
{
    uint64_t number = gossip->started_at + 1;
    int error = GOSSIP_OK;

    if (gossip->has_noted || !node_keeps_events(gossip->node) || !was_set_back(gossip))
        return GOSSIP_OK;
    /* If the application got an event in this run, it has a number of the present store. */
    if (gossip->after < number && (gossip->set_back == 0 || gossip->set_back > number))
        error = consumer_save(gossip, number);
    if (error == GOSSIP_ERR_FULL)
        return GOSSIP_OK; /* The save that follows fails too. The next one tries this again. */
    gossip->has_noted = error >= 0;
    return error;
}

int consumer_advance(struct gossip *gossip, uint64_t delivery)
{
    int error;

    if (gossip->set_back == 0 || delivery < gossip->set_back || gossip->read_only)
        return GOSSIP_OK;
    error = consumer_save(gossip, 0);
    /* If the disk is full, the next event tries it again. */
    return error == GOSSIP_ERR_FULL ? GOSSIP_OK : error;
}
