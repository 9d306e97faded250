/*
 * Answers for people about members, the floor and pruning. The rules of plain.h apply.
 */
#ifndef CMD_PLAIN_RETENTION_H
#define CMD_PLAIN_RETENTION_H

#include "cmd/answers/view.h"

void plain_members(const struct view *view, struct text *ret_text);

/* The column LACKS of a peer. Errors as view_lack(). */
int plain_lack(const struct view *view, size_t index, struct text *ret_text);

/* The lines of `status` about the floor, a gap, and pruning. */
void plain_retention(const struct view *view, struct text *ret_text);

/* What a request to prune has removed, and why the rest stays. */
void plain_pruned(const struct view *view, const struct pruning_view *pruning,
                  struct text *ret_text);

#endif
