/*
 * Answers for people about members, the floor and pruning. The rules of plain.h apply.
 */
#ifndef CMD_PLAIN_RETENTION_H
#define CMD_PLAIN_RETENTION_H

#include "cmd/server/node/health/subject.h"

void plain_members(const struct subject *subject, struct text *ret_text);

/* The lines of `status` about the floor, a gap, and pruning. */
void plain_retention(const struct subject *subject, struct text *ret_text);

/* What a request to prune has removed, and why the rest stays. */
void plain_pruned(const struct subject *subject, const struct shown_pruning *pruning,
                  struct text *ret_text);

#endif
