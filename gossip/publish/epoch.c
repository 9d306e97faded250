/*
 * Epochs: if this node may have sent events that its store has lost, or if its author was cut, the
 * node goes on as a new author, with the same key and another epoch. So no dot is used twice.
 */
#include "gossip/publish/epoch.h"

#include <string.h>

#include "gossip/history/deliver.h"
#include "gossip/members/members.h"
#include "gossip/state/museum.h"
#include "gossip/publish/publish.h"
#include "gossip/state/outbox.h"

bool epoch_is_due(const struct gossip_node *node)
{
    if (MUSEUM(OLD_EPOCH))
        return false;
    return node->amnesia.evidence != 0 || node->amnesia.reboot.may_lack_events ||
           node->authors.items[node->self]->stored.cut != 0;
}

bool epoch_has_all_events(const struct gossip_node *node)
{
    return node->amnesia.evidence != 0 ? !node->forgotten.is_open
                                       : !node->amnesia.reboot.may_lack_events;
}

static enum gossip_epoch_reason why_due(const struct gossip_node *node)
{
    const struct gossip_author_record *own = &node->authors.items[node->self]->stored;

    if (!members_is_self(node, own->key))
        return GOSSIP_EPOCH_NEW_KEY;
    if (own->cut != 0)
        return GOSSIP_EPOCH_FORK;
    return node->amnesia.evidence != 0 ? GOSSIP_EPOCH_SET_BACK : GOSSIP_EPOCH_REBOOT;
}

/* The member that has kept a reboot in doubt: one that is not heard, or else one that is slow. */
static uint32_t find_unanswering(const struct gossip_node *node)
{
    uint32_t found = NO_PEER;

    for (size_t i = 0; i < node->peers.current_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.current[i]];

        if (peer->state != GOSSIP_PEER_ALIVE)
            return peer->number;
        if (found == NO_PEER || peer->vouch != VOUCH_GIVEN)
            found = peer->number;
    }
    return found;
}

int epoch_open(struct gossip_node *node)
{
    enum gossip_epoch_reason reason = why_due(node);
    uint32_t before = node->self;
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    int error = publish_seal(node); /* The events of this batch are still the old author's. */

    if (error < 0)
        return error;
    epoch_mint(node, epoch);
    error = authors_add_new(&node->authors, node->crypto, node->identity->key, epoch);
    if (error >= 0)
        error = batch_save_bytes(&node->batch, "epoch", epoch, sizeof(epoch));
    if (error >= 0)
        error = epoch_answered(node);
    if (error >= 0)
        error = budget_note_own_epoch(node);
    if (error < 0)
        return error;
    node->self = (uint32_t)node->authors.count - 1;
    deliver_note_epoch(node);
    error = publish_opening(node, before);
    if (error < 0)
        return error;
    return node_notice(node, GOSSIP_NOTICE_EPOCH,
                       reason == GOSSIP_EPOCH_REBOOT ? find_unanswering(node) : NO_PEER,
                       (struct gossip_dot){node->self, 1}, reason);
}

void epoch_mint(struct gossip_node *node, uint8_t ret_epoch[GOSSIP_EPOCH_SIZE])
{
    random_bytes(&node->random, ret_epoch, GOSSIP_EPOCH_SIZE);
    if (MUSEUM(EPOCH_OF_TIME))
        museum_epoch(node, ret_epoch);
}

int epoch_save_evidence(struct gossip_node *node, unsigned evidence)
{
    struct amnesia *amnesia = &node->amnesia;
    int error = GOSSIP_OK;

    if (amnesia->has_fingerprint)
        error = batch_save_bytes(&node->batch, "place", amnesia->fingerprint, GOSSIP_HASH_SIZE);
    if (error >= 0 && amnesia->is_backup)
        error = batch_save_number(&node->batch, "backup", 0);
    if (error >= 0)
        error = batch_save_number(&node->batch, "evidence", evidence);
    amnesia->evidence = evidence;
    return error;
}

int epoch_answered(struct gossip_node *node)
{
    struct amnesia *amnesia = &node->amnesia;
    int error = epoch_save_evidence(node, 0);

    if (error < 0)
        return error;
    amnesia->reboot.may_lack_events = false;
    amnesia->is_minted = true;
    amnesia->began_with_evidence = false;
    amnesia->known_boot += AMNESIA_BOOTS_FORGOTTEN;
    return batch_save_number(&node->batch, "boot", amnesia->known_boot);
}

bool epoch_may_write(const struct gossip_node *node)
{
    return start_is_over(&node->amnesia) && !node->amnesia.is_yielding;
}

bool epoch_is_unconfirmed(const struct gossip_node *node)
{
    const struct author *self = node->authors.items[node->self];

    return self->in_run.confirmed < node->amnesia.alone_seq &&
           self->in_run.confirmed < author_have(self);
}

static const struct author *own(const struct gossip_node *node)
{
    return node->authors.items[node->self];
}

void epoch_note_start(struct gossip_node *node)
{
    struct since_start *start = &node->lasting.start;

    if (!start->has_begun)
        start->was_set_back = start->began_set_back = node->amnesia.evidence != 0;
}

int epoch_note_evidence(struct gossip_node *node, unsigned bit)
{
    struct amnesia *amnesia = &node->amnesia;
    int error;

    if ((amnesia->evidence & bit) != 0 || MUSEUM(OLD_EPOCH))
        return GOSSIP_OK;
    node->lasting.start.was_set_back = true;
    error = epoch_save_evidence(node, amnesia->evidence | bit);
    if (error < 0)
        return error;
    return node_notice(node, GOSSIP_NOTICE_EVIDENCE, NO_PEER,
                       (struct gossip_dot){node->self, own(node)->stored.have}, amnesia->evidence);
}

int epoch_yield(struct gossip_node *node, const struct gossip_address *address)
{
    struct gossip_notice notice = {.kind = GOSSIP_NOTICE_CLONED,
                                   .dot = {node->self, own(node)->stored.have},
                                   .address = *address};
    int error;

    if (node->amnesia.is_yielding)
        return GOSSIP_OK;
    node->amnesia.is_yielding = true;
    memcpy(notice.name, node->identity->certificate.name, sizeof(notice.name));
    error = batch_save_number(&node->batch, "cloned", 1);
    return error < 0 ? error : batch_notice(&node->batch, &notice);
}

/* Asks for the hash of our last event, if there is one, and for that of the next. */
int epoch_ask(struct gossip_node *node, uint32_t peer)
{
    uint64_t have = author_have(own(node));
    uint8_t seqs[16];
    struct wire_hashes_ask message = {.author = own(node)->stored.id,
                                      .seqs = {seqs, have == 0 ? 8 : 16}};

    put_fixed(seqs, have == 0 ? 1 : have, 8);
    put_fixed(seqs + 8, have + 1, 8);
    return node_ask_hashes(node, peer, &message);
}
