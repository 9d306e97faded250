/*
 * Reads and prints times, sizes and other numbers with units, for options, requests and scripts.
 * docs/reference/cli.md, "Times and sizes", has the spellings. What has two meanings is refused.
 */
#ifndef CMD_UNITS_H
#define CMD_UNITS_H

#include <stddef.h>
#include <stdint.h>

/* Every JSON reader keeps it exact. */
constexpr uint64_t UNITS_MAX = UINT64_C(9000000000000000);

/* Amounts are in milliseconds, bytes, bytes a second, and pieces. */
enum measure { MEASURE_TIME, MEASURE_SIZE, MEASURE_RATE, MEASURE_COUNT };

/* Reads text[length]. A number without a unit counts bare each; 0: it is refused. Returns NULL, or
 * what is wrong, to stand after the text: "has an unknown unit". */
const char *units_read(const char *text, size_t length, enum measure measure, uint64_t bare,
                       uint64_t *ret_amount);

/* The same where a time, a size or a count can stand. */
const char *units_read_any(const char *text, enum measure *ret_measure, uint64_t *ret_amount);

/* What one of the unit word[length] is worth, of whatever measure; 0 if there is no such unit. */
uint64_t units_worth(const char *word, size_t length);

struct unit {
    const char *word;
    uint64_t worth;
};

/* Reads a number with one of the caller's count units. False if it is none, or above maximum. */
bool units_read_own(const char *text, size_t length, const struct unit *units, size_t count,
                    uint64_t maximum, uint64_t *ret_amount);

struct units_text {
    char text[28];
};

/* An amount in the largest unit that keeps it whole: 90s, 2min, 10GiB. units_read() reads it. */
struct units_text units_write(enum measure measure, uint64_t amount);

/* A time in seconds, or else in milliseconds, as scripts count. */
struct units_text units_write_seconds(uint64_t ms);

/* A time as the results of experiments show it: 1.200 s. */
struct units_text units_write_exactly(uint64_t ms);

/* A time, rounded down to what a person wants to know: 1.5 s, 7 min, 3 h, 12 d. */
struct units_text units_write_roughly(uint64_t ms);

/* A size, rounded likewise: 512 kB, 1.5 MB, 20 GB. */
struct units_text units_write_size(uint64_t bytes);

#endif
