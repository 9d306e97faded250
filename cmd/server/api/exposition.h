/*
 * Metrics in the text format of Prometheus, version 0.0.4.
 *
 * Each function adds to ret_text, which is marked as failed when memory runs out. Metric and label
 * names must be valid. Label values may be any text: they are escaped.
 */
#ifndef CMD_EXPOSITION_H
#define CMD_EXPOSITION_H

#include "cmd/base/text.h"

#define EXPOSITION_TYPE "text/plain; version=0.0.4; charset=utf-8"

enum exposition_kind {
    EXPOSITION_COUNTER,
    EXPOSITION_GAUGE,
    EXPOSITION_HISTOGRAM,
};

struct exposition_label {
    const char *name; /* NULL ends the list. */
    const char *value;
};

/* Begins a metric. Add all its values before you begin the next metric. */
void exposition_begin(struct text *ret_text, const char *name, enum exposition_kind kind,
                      const char *help);

/* Adds a value to the metric. labels may be NULL. */
void exposition_add(struct text *ret_text, const char *name, const struct exposition_label *labels,
                    uint64_t number);

/* Adds a time, given in microseconds and shown in seconds. */
void exposition_add_seconds(struct text *ret_text, const char *name,
                            const struct exposition_label *labels, uint64_t us);

/* A histogram of durations. The buckets are powers of two, in microseconds. */
struct exposition_durations {
    /* counts[i]: durations below 2^i us and not below 2^(i-1) us. The last count also
     * has all longer ones. */
    const uint64_t *counts;
    size_t count;
    uint64_t sum_us;
    size_t first; /* The first bucket to show. Shorter durations count in it. */
    size_t last;  /* The last bucket to show; less than count - 1. */
};

/* Adds a histogram, shown in seconds. */
void exposition_add_durations(struct text *ret_text, const char *name,
                              const struct exposition_durations *durations);

#endif
