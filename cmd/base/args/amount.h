/*
 * Amounts of history that people write: 30d, 10GB, 1e6. Pruning cannot be undone, so a text with
 * two possible meanings is refused.
 */
#ifndef CMD_AMOUNT_H
#define CMD_AMOUNT_H

#include "cmd/base/args/command.h"
#include "cmd/base/text.h"
#include "gossip/retention.h"

/* Reads a time, size or number of events as one more rule of a struct gossip_retention. */
option_reader amount_read_keep;

/* Whether there is a rule of age, size or number. */
bool amount_has_rule(const struct gossip_retention *rules);

/* Adds the rules in words: "the last 30d and the newest 10GB". */
void amount_add_rules(struct text *text, const struct gossip_retention *rules);

#endif
