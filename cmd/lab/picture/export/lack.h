/*
 * How many of the events written so far each node of a run lacks. Nobody lacks an event that was
 * replaced or that an eviction has cut, and a node that is out lacks nothing.
 */
#ifndef CMD_PICTURE_EXPORT_LACK_H
#define CMD_PICTURE_EXPORT_LACK_H

#include "cmd/lab/picture/picture.h"

typedef void lack_change(void *context, uint32_t node, uint64_t time_ms, uint64_t count);

/* Calls change for each new count, in the order of time. All counts start at 0. */
void lack_follow(const struct picture *picture, lack_change *change, void *context);

#endif
