/*
 * Reads points in time that people write.
 */
#ifndef CMD_WHEN_H
#define CMD_WHEN_H

#include <stdbool.h>
#include <stdint.h>

/*
 * Reads a point in time, as milliseconds since 1970. Accepts:
 *
 * - RFC 3339: 2026-01-02T03:04:05Z, also with a fraction (three digits count) or an offset such as
 *   +01:00 or +0100;
 * - a date: 2026-01-02, which means its first moment in UTC;
 * - an age, counted back from now_ms: 500ms, 10 or 10s, 5m, 2h, 7d. Never before 1970.
 *
 * Returns false if text is none of these.
 */
bool when_read(const char *text, uint64_t now_ms, uint64_t *ret_ms);

#endif
