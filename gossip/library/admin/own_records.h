/*
 * Gives the node signed records that this process has made: certificates, evictions and renewals.
 */
#ifndef GOSSIP_OWN_RECORDS_H
#define GOSSIP_OWN_RECORDS_H

#include "gossip/state/state.h"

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

#endif
