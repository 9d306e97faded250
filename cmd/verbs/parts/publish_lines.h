/*
 * Publishes standard input, one event a line, with many lines in one request.
 */
#ifndef CMD_PUBLISH_LINES_H
#define CMD_PUBLISH_LINES_H

#include "cmd/verbs/common/ask.h"

/* Reads standard input to its end, even if that takes for ever. Prints the dot of each line when
 * its event is durable. Stops at the first line that cannot be written. Of question it takes plain,
 * seen, retry_ms and received_by. */
enum exit_code publish_lines(const char *directory, const struct ask *question);

#endif
