/*
 * Results without a line `nodes` tell of partitions, cuts, pauses and backups only by the text of
 * statements. This reads those texts, in the language that such results have.
 */
#ifndef CMD_PICTURE_OLD_STATEMENTS_H
#define CMD_PICTURE_OLD_STATEMENTS_H

#include "cmd/lab/picture/spans.h"

/* Begins and ends the spans of the statement. */
void old_statement_apply(struct spans *spans, const char *text);

bool old_statement_backs_up(const struct spans *spans, const char *text, uint32_t node);

#endif
