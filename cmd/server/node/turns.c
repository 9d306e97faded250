#include "cmd/server/node/turns.h"

#include "gossip/base/least.h"

constexpr int SLOW_US = 1000000;
constexpr int WINDOW_US = 300000000;

void turns_begin(struct loop_turns *turns, uint64_t now_us)
{
    turns->began_us = turns->noted_us = now_us;
    turns->work_us = 0;
}

void turns_note(struct loop_turns *turns, const char *work, uint64_t now_us)
{
    if (now_us - turns->noted_us > turns->work_us) {
        turns->work_us = now_us - turns->noted_us;
        turns->work = work;
    }
    turns->noted_us = now_us;
}

void turns_end(struct loop_turns *turns, struct log *log)
{
    uint64_t took_us = turns->noted_us - turns->began_us;
    uint64_t window = turns->noted_us / WINDOW_US;

    if (window != turns->window) {
        turns->longest_us[1] = window == turns->window + 1 ? turns->longest_us[0] : 0;
        turns->longest_us[0] = 0;
        turns->window = window;
    }
    turns->longest_us[0] = most(turns->longest_us[0], took_us);
    if (took_us <= SLOW_US)
        return;
    log_begin(log, MESSAGE_SLOW_TURN);
    log_add(log, FIELD_KIND, turns->work);
    log_add_number(log, FIELD_TOOK_MS, took_us / 1000);
    log_end(log);
}

uint64_t turns_longest_us(const struct loop_turns *turns)
{
    return most(turns->longest_us[0], turns->longest_us[1]);
}
