/*
 * The fields of the flat objects in answers. Each table names the struct that it reads.
 */
#ifndef CMD_FIELDS_H
#define CMD_FIELDS_H

#include "cmd/base/json_fields.h"

extern const struct json_field peer_fields[];       /* struct shown_peer */
extern const struct json_field member_fields[];     /* struct shown_member */
extern const struct json_field holder_fields[];     /* struct shown_member */
extern const struct json_field peer_count_fields[]; /* struct peer_counts */
extern const struct json_field epoch_fields[];      /* struct gossip_author */
extern const struct json_field cut_fields[];        /* struct gossip_author */
extern const struct json_field stranger_fields[];   /* struct gossip_stranger */
extern const struct json_field link_fields[];       /* struct shown_link */
extern const struct json_field join_fields[];       /* struct shown_join */
extern const struct json_field counter_fields[];    /* struct gossip_stats */
extern const struct json_field budget_fields[];     /* struct gossip_budget_use */
extern const struct json_field transport_fields[];  /* struct gossip_transport_stats */
extern const struct json_field room_fields[];       /* struct gossip_room */

#endif
