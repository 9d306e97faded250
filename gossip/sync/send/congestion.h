/*
 * Congestion control: how many bytes may be on their way to one peer. The window is judged once in
 * each round trip, by the delay of queues and by loss. Loss that a smaller window does not end is
 * taken for chance. So this is not fair to TCP; it suits radio links and long ones.
 */
#ifndef GOSSIP_CONGESTION_H
#define GOSSIP_CONGESTION_H

#include <stdint.h>

constexpr int WINDOW_LEAST = 4 * 1150;
constexpr int WINDOW_FIRST = 10 * 1150; /* RFC 9002, 7.2. */
constexpr int WINDOW_OPEN = 64000;      /* The first window if the round trip is short. */
constexpr int WINDOW_MOST = 4 << 20;

struct congestion {
    uint64_t window;     /* Bytes that may be on their way. */
    uint64_t burst;      /* This many bytes may be sent at once, without pacing. */
    unsigned caution;    /* The greater, the more slowly the window grows. */
    uint64_t base_ms;    /* The round trip without a queue. */
    uint64_t near_ms;    /* The same, as exchanges have shown it; 0: unknown. */
    uint64_t held_ms;    /* Delay that slow disks explain, and that is no queue. */
    uint64_t rtt_ms;     /* The shortest round trip in the last round. */
    uint64_t peak_ms;    /* The longest recent round trip. */
    uint64_t scatter_ms; /* How much the round trips within one round have differed lately. */
    /* The link's random loss, which no smaller window would avoid, in bytes per 1,024. */
    uint64_t chance;
    bool was_cut; /* The last round that we judged lost so much that we reduced the window. */
    bool was_doubted;
    struct congestion_round {
        uint64_t counter; /* The round ends when a box with a greater counter than this is acked. */
        uint64_t rtt_ms;  /* The shortest round trip in this round. */
        uint64_t peak_ms; /* The longest round trip in this round. */
        uint64_t pause_ms; /* The longest time without an ack. */
        uint64_t acked;
        uint64_t lost;
        bool was_full;
        /* Its boxes were sent before the window was last reduced, so we do not judge it. */
        bool is_stale;
    } round;
    struct {
        uint64_t sent_ms;
        uint64_t rtt_ms;
        uint64_t bytes;
    } train; /* The acked boxes that were sent in one millisecond. */
    struct plateau {
        uint64_t rtt_ms;
        uint64_t window; /* The largest. */
        uint64_t rounds;
    } plateau;         /* The last rounds that had the same round trip. */
    uint64_t full_ms;  /* When a round with a full window last ended. */
    uint64_t greatest; /* The greatest counter that was acked. */
    uint64_t mixed_ms; /* When we last saw boxes arrive out of order; 0: never. */
    uint64_t acked_ms; /* When the last ack came. */
};

/* rtt_ms is a first guess. Here and below, sent is the counter of the last box that has left. */
void congestion_start(struct congestion *congestion, uint64_t rtt_ms, uint64_t sent);

/* Sets the first window by the round trip of an exchange, unless a round has ended or the path was
 * doubted. Call this after congestion_start(), and whenever more is known. */
void congestion_guess(struct congestion *congestion, uint64_t near_ms);

/* Call this when the peer has answered probes, but nothing else arrives (RFC 9002, 7.6). */
void congestion_doubt(struct congestion *congestion);

/* The path is known to carry this window. What was sent so far says nothing against that. */
void congestion_widen(struct congestion *congestion, uint64_t window, uint64_t sent);

void congestion_note_rtt(struct congestion *congestion, uint64_t rtt_ms);
void congestion_note_acked(struct congestion *congestion, uint64_t counter, uint64_t bytes,
                           uint64_t sent_ms, uint64_t now_ms);

/* A box is not acked, although a later one is. Returns whether it is old enough to count as lost,
 * rather than as reordered. */
bool congestion_is_late(const struct congestion *congestion, uint64_t age_ms);

/* Call this after the boxes of an ack are noted. It may end the round. Returns whether it has, and
 * the round has found congestion. */
bool congestion_note_ack(struct congestion *congestion, uint64_t greatest, uint64_t sent,
                         uint64_t now_ms);
bool congestion_end_round(struct congestion *congestion, uint64_t sent);

/* How long to wait after so many bytes, in microseconds. */
uint64_t congestion_pace_us(const struct congestion *congestion, uint64_t bytes);

#endif
