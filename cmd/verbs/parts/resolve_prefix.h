/*
 * `resolve --prefix`: settles many conflicts, a page at a time and with shared commits.
 */
#ifndef CMD_RESOLVE_PREFIX_H
#define CMD_RESOLVE_PREFIX_H

#include "cmd/verbs/parts/merging.h"

enum exit_code resolve_prefix(struct merging *merging, const char *prefix);

#endif
