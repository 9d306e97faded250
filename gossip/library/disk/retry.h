/*
 * When a read-only node tries to write again. A retry lets the node fetch events, which are lost if
 * they do not fit. So retries back off, and read_only.c looks for a sign of room before it repeats
 * one that has failed.
 */
#ifndef GOSSIP_RETRY_H
#define GOSSIP_RETRY_H

#include <stdint.h>

constexpr int RETRY_LEAST_MS = 1000;
constexpr int RETRY_MOST_MS = 60000;

/* All zero: no save has found the disk full. */
struct retry {
    uint64_t due_ms;   /* When to look for room again; 0: at once, because room was made. */
    uint64_t pause_ms; /* The length of the present pause. */
    uint64_t freed_ms; /* When the node last became writable again. */

    unsigned failures;  /* Retries in a row that have saved no event. */
    uint64_t failed_at; /* The last saved delivery when the last retry failed. */
    uint64_t failed_ms;

    bool has_test_fit;    /* The present retry began because a test write did fit. */
    uint64_t false_tests; /* How many of the failed retries began so. */
};

/* The node has become read-only, or has looked for room and found none. is_watched: the node will
 * notice new room without a retry, so the pause may grow longer. */
void retry_begin(struct retry *retry, bool is_watched, uint64_t now_ms);
void retry_back_off(struct retry *retry, bool is_watched, uint64_t now_ms);

/* Begins the present pause anew, or ends it because room was made. */
void retry_wait(struct retry *retry, uint64_t now_ms);
void retry_hurry(struct retry *retry);

/* A test write has fit, or not. */
void retry_note_test(struct retry *retry, bool has_fit);

/* The node is writable again. */
void retry_note_writable(struct retry *retry, uint64_t now_ms);

/* A batch without own publications did not fit, and delivery is the last one that is saved.
 * Failures are counted only with has_reserve. */
void retry_note_failure(struct retry *retry, bool has_reserve, uint64_t delivery, uint64_t now_ms);

#endif
