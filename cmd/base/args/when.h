/*
 * Reads points in time that people write.
 */
#ifndef CMD_WHEN_H
#define CMD_WHEN_H

#include <stdint.h>

#define WHEN_HINT "write 2026-01-02T03:04:05Z, 2026-01-02, or how long ago, such as 10m"

/*
 * Reads a point in time, as milliseconds since 1970. Accepts:
 *
 * - RFC 3339: 2026-01-02T03:04:05Z, also with a fraction (three digits count) or an offset such as
 *   +01:00 or +0100. Seconds may be missing, and the offset too where local time is UTC;
 * - a date: 2026-01-02, which means its first moment in UTC;
 * - an age, counted back from now_ms: 10s, 1h30m. Never before 1970.
 *
 * Returns NULL, or what is wrong, as units_read() does.
 */
const char *when_read(const char *text, uint64_t now_ms, uint64_t *ret_ms);

#endif
