#include "gossip/library/reads/consumer.h"

#include <string.h>

#include "gossip/library/readable.h"
#include "gossip/members/members.h"
#include "gossip/state/outbox.h"

#include "gossip/library/poison.h"

/* The name of the meta record with this delivery number. */
static const char name[] = "set-back";

static int load(void *context, const struct gossip_record *record)
{
    const struct gossip_meta_record *meta = &record->as.meta;

    if (record->kind != GOSSIP_RECORD_META)
        return 1; /* Meta records come first: stop here. */
    if (strcmp(meta->name, name) == 0 && meta->bytes == nullptr)
        *(uint64_t *)context = meta->number;
    return 0;
}

int consumer_save(struct gossip *gossip, uint64_t set_back)
{
    int error = handle_save_number(gossip->options.store, name, set_back);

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

static void tell_poison(struct gossip *gossip, struct gossip_dot dot)
{
    struct gossip_notice notice = {.kind = GOSSIP_NOTICE_POISON, .dot = dot};
    const struct certificate *certificate =
        members_certificate(gossip->node, gossip->node->authors.items[dot.author]->stored.key);

    if (certificate != nullptr)
        memcpy(notice.name, certificate->name, sizeof(notice.name));
    notice_push(gossip, &notice);
}

static void pass(struct gossip *gossip, const struct gossip_event *event)
{
    gossip->after = event->delivery;
    if (gossip->cursor.count > 0)
        cursor_pass(&gossip->cursor, event);
}

int gossip_event_pop(struct gossip *gossip, struct gossip_event *ret_event)
{
    int error = check_readable(gossip);

    gossip->has_popped = true;
    if (error >= 0 && gossip->cursor.count > 0)
        error = cursor_reserve(&gossip->cursor, gossip);
    if (error >= 0 && gossip->node->floor.exists)
        error = cursor_follow_floor(gossip);
    if (error < 0 || !node_keeps_events(gossip->node))
        return error;
    for (;;) {
        struct gossip_event event;
        bool is_due;
        int found;

        if (gossip->after >= gossip->node->delivery)
            return poison_take_back(gossip); /* Usually there is nothing new. */
        found = event_copy_after(gossip, gossip->after, &gossip->popped);
        if (found == 0 && gossip->after < gossip->node->floor.marks.last_gone)
            gossip->after = gossip->node->floor.marks.last_gone;
        if (found <= 0)
            return found < 0 ? found : poison_take_back(gossip);
        found = event_show(gossip, &gossip->popped, &gossip->clock, &event);
        if (found < 0)
            return found;
        if (cursor_refute(&gossip->cursor, &event)) {
            gossip->after = 0;
            gossip->popped_floor = (struct floor_marks){};
            error = cursor_follow_floor(gossip);
            if (error < 0)
                return error;
            continue;
        }
        is_due =
            event_is_for_applications(&event) && !cursor_has_passed(&gossip->cursor, event.dot);
        if (is_due && !poison_is(gossip, event.hash)) {
            error = consumer_advance(gossip, event.delivery);
            if (error >= 0)
                error = poison_hand_out(gossip, event.hash);
            if (error < 0)
                return error; /* The next call shows it. */
            pass(gossip, &event);
            if (ret_event != nullptr)
                *ret_event = event;
            return 1;
        }
        pass(gossip, &event);
        if (is_due)
            tell_poison(gossip, event.dot);
    }
}
