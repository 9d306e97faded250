/*
 * Times the turns of a node's loop. One thread does all work, so each request and each peer waits
 * for the present turn. Times are in microseconds of one monotonic clock.
 */
#ifndef CMD_TURNS_H
#define CMD_TURNS_H

#include "cmd/server/node/log.h"

/* All zero: there was no turn yet. */
struct loop_turns {
    uint64_t began_us;
    uint64_t noted_us;
    const char *work; /* The longest part of this turn, and its time. */
    uint64_t work_us;
    uint64_t window;        /* The number of the present five minutes. */
    uint64_t longest_us[2]; /* In these, and in the five before. */
};

/* Call turns_note() after each part of a turn, with a name that lasts. turns_end() logs a turn that
 * has taken over a second. */
void turns_begin(struct loop_turns *turns, uint64_t now_us);
void turns_note(struct loop_turns *turns, const char *work, uint64_t now_us);
void turns_end(struct loop_turns *turns, struct log *log);

/* The longest turn of the last five to ten minutes. */
uint64_t turns_longest_us(const struct loop_turns *turns);

#endif
