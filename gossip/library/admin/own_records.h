/*
 * Gives the node signed records that this process has made: certificates, evictions and renewals.
 */
#ifndef GOSSIP_OWN_RECORDS_H
#define GOSSIP_OWN_RECORDS_H

#include "gossip/gossip.h"

struct signed_record;

/* Give the node a signed record, and the renewal and secret of a cluster's key if it has any. They
 * are saved by the next run. EXISTS (the node has the record), FORGED, LIMIT, and the errors of a
 * step. */
int own_records_take(struct gossip *gossip, const uint8_t *bytes, size_t size);
int own_records_take_cluster(struct gossip *gossip, const struct gossip_cluster *cluster);

/* Call one of these right after the node has taken a record that this process has made: the second
 * for a revocation. NOMEM. */
int own_records_push(struct gossip *gossip, const uint8_t id[GOSSIP_ID_SIZE]);
int own_records_note_revocation(struct gossip *gossip, const uint8_t id[GOSSIP_ID_SIZE]);

/* Ends an alarm at this node. The next run saves that. NOMEM. */
int own_records_dismiss(struct gossip *gossip, const struct signed_record *record);

/* The signed record whose id begins with these bytes; its size is 0 if the node has none. */
struct gossip_signed host_record(const struct gossip *gossip, const uint8_t id[GOSSIP_ID_SIZE]);

/* Gives the node a signed record, which the next run saves. EXISTS, FORGED, LIMIT, NOMEM. */
int host_take_record(struct gossip *gossip, struct gossip_signed record);

/* Whether a revoked key has signed a record that is new here: 1 or 0. NOMEM. */
int host_record_is_late(const struct gossip *gossip, const uint8_t *bytes, size_t size);

/* How many records gossip_alarm_get() shows. */
size_t host_alarm_count(const struct gossip *gossip);

#endif
