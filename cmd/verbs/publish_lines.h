/*
 * Publishes standard input, one event a line, with many lines in one request.
 */
#ifndef CMD_PUBLISH_LINES_H
#define CMD_PUBLISH_LINES_H

#include "cmd/base/exit.h"

#include <stdbool.h>
#include <stdint.h>

/* Reads standard input to its end, even if that takes for ever. Prints the dot of each line when
 * its event is durable. Stops at the first line that cannot be written. seen is a cursor or NULL;
 * waits up to timeout_ms for its events. */
enum exit_code publish_lines(const char *directory, bool plain, const char *seen,
                             uint32_t timeout_ms);

#endif
