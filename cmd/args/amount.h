/*
 * Amounts of history that people write: 30d, 10GB, 1e6. Pruning cannot be undone, so a text with
 * two possible meanings is refused.
 */
#ifndef CMD_AMOUNT_H
#define CMD_AMOUNT_H

#include "cmd/args/command.h"
#include "cmd/base/text.h"
#include "gossip/retention.h"

/* Read optarg: a time with its unit; or a time, size or number of events, which becomes one more
 * rule. After an error they set line->ended and return false. */
bool amount_read_time(struct command_line *line, const char *option, uint64_t *ret_ms);
bool amount_read_keep(struct command_line *line, struct gossip_retention *rules);

/* Whether there is a rule of age, size or number. */
bool amount_has_rule(const struct gossip_retention *rules);

/* Adds the rules in words: "the last 30d and the newest 10GB". */
void amount_add_rules(struct text *text, const struct gossip_retention *rules);

#endif
