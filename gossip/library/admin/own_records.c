#include "gossip/library/admin/own_records.h"

#include "gossip/format/archive.h"
#include "gossip/library/handle.h"
#include "gossip/members/revocations.h"
#include "gossip/sync/send/spread.h"

static int settle(struct gossip *gossip, int error, enum gossip_verdict verdict)
{
    gossip->deadline_ms = 0;
    if (error < 0) {
        gossip->is_stale = true; /* The next run makes the node again from the store. */
        return error;
    }
    if (verdict == GOSSIP_DATAGRAM_ACCEPTED || verdict == GOSSIP_DATAGRAM_DUPLICATE)
        return verdict == GOSSIP_DATAGRAM_ACCEPTED ? GOSSIP_OK : GOSSIP_ERR_EXISTS;
    return verdict == GOSSIP_DATAGRAM_FORGED ? GOSSIP_ERR_FORGED : GOSSIP_ERR_LIMIT;
}

int own_records_take(struct gossip *gossip, const uint8_t *bytes, size_t size)
{
    struct archive_block block = {.kind = ARCHIVE_RECORD, .record = {bytes, size}};
    enum gossip_verdict verdict = GOSSIP_DATAGRAM_NO_ROOM;
    /* Update the node's time first, because a new member's absence counts from that time. */
    int error = bytes[0] == GOSSIP_SIGNED_CERTIFICATE ? handle_step_time(gossip) : GOSSIP_OK;

    if (error >= 0)
        error = gossip_node_import(gossip->node, &block, &verdict);
    gossip->is_batch_urgent = gossip->is_batch_urgent || bytes[0] == GOSSIP_SIGNED_EVICTION;
    return settle(gossip, error, verdict);
}

int own_records_take_cluster(struct gossip *gossip, const struct gossip_cluster *cluster)
{
    enum gossip_verdict verdict = GOSSIP_DATAGRAM_NO_ROOM;
    int error;

    if (cluster->renewal.generation == 0)
        return GOSSIP_OK;
    error = gossip_node_renew(gossip->node, cluster, &verdict);
    error = settle(gossip, error, verdict);
    return error == GOSSIP_ERR_EXISTS ? GOSSIP_OK : error;
}

int own_records_push(struct gossip *gossip, const uint8_t id[GOSSIP_ID_SIZE])
{
    return settle(gossip, spread_record(gossip->node, NO_PEER, id, true), GOSSIP_DATAGRAM_ACCEPTED);
}

int own_records_note_revocation(struct gossip *gossip, const uint8_t id[GOSSIP_ID_SIZE])
{
    int error = revocations_note_own(gossip->node, id);

    if (error >= 0)
        error = spread_record(gossip->node, NO_PEER, id, true);
    return settle(gossip, error, GOSSIP_DATAGRAM_ACCEPTED);
}

int own_records_dismiss(struct gossip *gossip, const struct signed_record *record)
{
    return settle(gossip, gossip_node_dismiss(gossip->node, record), GOSSIP_DATAGRAM_ACCEPTED);
}

struct gossip_signed host_record(const struct gossip *gossip, const uint8_t id[GOSSIP_ID_SIZE])
{
    const struct signed_record *record = records_find(&gossip->node->records, id);

    if (record == nullptr)
        return (struct gossip_signed){0};
    return (struct gossip_signed){record->type, record->id, record->bytes, record->size};
}

int host_take_record(struct gossip *gossip, struct gossip_signed record)
{
    return own_records_take(gossip, record.bytes, record.size);
}

int host_record_is_late(const struct gossip *gossip, const uint8_t *bytes, size_t size)
{
    return revocations_would_be_late(gossip->node, bytes, size);
}

size_t host_alarm_count(const struct gossip *gossip)
{
    return gossip->node->revocations.alarms;
}
