/*
 * Epochs: if this node may have sent events that its store has lost, or if its author was cut, the
 * node goes on as a new author, with the same key and another epoch. So no dot is used twice.
 */
#include "gossip/publish/epoch.h"

#include <string.h>

#include "gossip/state/museum.h"
#include "gossip/publish/publish.h"
#include "gossip/state/outbox.h"

bool epoch_is_due(const struct gossip_node *node)
{
    if (MUSEUM(OLD_EPOCH))
        return false;
    return node->amnesia.evidence != 0 || node->amnesia.reboot.is_unsure ||
           node->authors.items[node->self]->stored.cut != 0;
}

static int save_epoch(struct gossip_node *node, const uint8_t *epoch)
{
    struct gossip_record record = {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "epoch"}};

    record.as.meta.bytes = arena_copy(&node->batch.arena, epoch, GOSSIP_EPOCH_SIZE);
    record.as.meta.size = GOSSIP_EPOCH_SIZE;
    if (record.as.meta.bytes == NULL)
        return GOSSIP_ERR_NOMEM;
    return batch_save(&node->batch, &record);
}

int epoch_open(struct gossip_node *node)
{
    uint32_t before = node->self;
    struct gossip_author_record author = {.number = (uint32_t)node->authors.count};
    int error = publish_seal(node); /* The events of this batch are still the old author's. */

    if (error < 0)
        return error;
    epoch_mint(node, author.epoch);
    memcpy(author.key, node->identity->key, GOSSIP_KEY_SIZE);
    author_id(node->crypto, author.key, author.epoch, author.id);
    error = authors_add(&node->authors, &author);
    if (error >= 0)
        error = save_epoch(node, author.epoch);
    if (error >= 0)
        error = epoch_answered(node);
    if (error < 0)
        return error;
    authors_mark_dirty(&node->authors, author.number);
    node->self = author.number;
    gossip_vclock_clear(&node->told);
    node->has_told = true;
    error = publish_opening(node, before);
    if (error < 0)
        return error;
    return node_notice(node, GOSSIP_NOTICE_EPOCH, NO_PEER, (struct gossip_dot){node->self, 1}, 0);
}

void epoch_mint(struct gossip_node *node, uint8_t ret_epoch[GOSSIP_EPOCH_SIZE])
{
    random_bytes(&node->random, ret_epoch, GOSSIP_EPOCH_SIZE);
    if (MUSEUM(EPOCH_OF_TIME))
        museum_epoch(node, ret_epoch);
}

int epoch_save_number(struct gossip_node *node, const char *name, uint64_t number)
{
    struct gossip_record record = {.kind = GOSSIP_RECORD_META,
                                   .as.meta = {.name = name, .number = number}};

    return batch_save(&node->batch, &record);
}

int epoch_save_evidence(struct gossip_node *node, unsigned evidence)
{
    struct amnesia *amnesia = &node->amnesia;
    struct gossip_record record = {.kind = GOSSIP_RECORD_META};
    int error = GOSSIP_OK;

    if (amnesia->has_fingerprint) {
        record.as.meta.name = "place";
        record.as.meta.bytes =
            arena_copy(&node->batch.arena, amnesia->fingerprint, GOSSIP_HASH_SIZE);
        record.as.meta.size = GOSSIP_HASH_SIZE;
        error = record.as.meta.bytes == NULL ? GOSSIP_ERR_NOMEM : batch_save(&node->batch, &record);
    }
    if (error >= 0 && amnesia->is_backup)
        error = epoch_save_number(node, "backup", 0);
    if (error >= 0)
        error = epoch_save_number(node, "evidence", evidence);
    amnesia->evidence = evidence;
    return error;
}

int epoch_note_reboot(struct gossip_node *node)
{
    struct reboot *reboot = &node->amnesia.reboot;
    struct gossip_record record = {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "machine"}};

    if (!reboot->is_unsure)
        return GOSSIP_OK;
    reboot->is_unsure = false;
    record.as.meta.bytes = arena_copy(&node->batch.arena, reboot->present, GOSSIP_BOOT_ID_SIZE);
    record.as.meta.size = GOSSIP_BOOT_ID_SIZE;
    return record.as.meta.bytes == NULL ? GOSSIP_ERR_NOMEM : batch_save(&node->batch, &record);
}

int epoch_answered(struct gossip_node *node)
{
    struct amnesia *amnesia = &node->amnesia;
    int error = epoch_save_evidence(node, 0);

    if (error >= 0)
        error = epoch_note_reboot(node);
    if (error < 0)
        return error;
    amnesia->is_minted = true;
    amnesia->is_copy = false;
    amnesia->known_boot += AMNESIA_BOOTS_FORGOTTEN;
    return epoch_save_number(node, "boot", amnesia->known_boot);
}

bool epoch_may_write(const struct gossip_node *node)
{
    return start_is_over(&node->amnesia) && !node->amnesia.is_clone;
}
