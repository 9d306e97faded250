/*
 * The numbers of a run, from its journal alone.
 */
#ifndef GOSSIP_LAB_FIGURES_H
#define GOSSIP_LAB_FIGURES_H

#include "cmd/lab/sim/judge/journal.h"
#include "cmd/lab/sim/script/script.h"

/* How long it took from an event's publication until another node showed it. */
struct latency {
    uint64_t count;
    uint64_t p50_ms;
    uint64_t p95_ms;
    uint64_t max_ms;
};

enum latency_group {
    LATENCY_ALL,
    LATENCY_SAME,  /* To nodes that the writer could reach when it published. */
    LATENCY_OTHER, /* To nodes that it could not reach then. */
    LATENCY_GROUPS,
};

constexpr int FIGURES_HEALS_MAX = 100;

struct heal {
    uint64_t time_ms;
    unsigned line;
    bool agreed; /* All nodes had everything before the next partition or cut, or the end. */
    uint64_t took_ms;
    /* The nodes that ran at the heal got all events from before it, unless they ended for good.
     * Under load this comes first, because some later event is always on its way. */
    bool has_caught_up;
    uint64_t caught_up_ms;
};

/* How soon nodes have called a peer silent that had ended, and how often one that had not. */
struct detection {
    bool has_first;    /* A node has noticed an end. */
    bool has_all;      /* All running nodes have. */
    bool is_awaited;   /* When the run ended, a node had yet to notice an end. */
    uint64_t first_ms; /* Of several ends, the longest time. */
    uint64_t all_ms;
    uint64_t false_alarms;
};

struct figures {
    struct latency latencies[LATENCY_GROUPS];
    struct heal heals[FIGURES_HEALS_MAX]; /* The last ones. */
    size_t heal_count;
    uint64_t gap_ms; /* Longest time in which a running node lacked events and was shown none. */
    uint64_t gap_from_ms; /* When that time began. */
    unsigned gap_node;
    bool has_gap;
    bool has_converged;      /* There are events, and in the end all running nodes have them. */
    uint64_t convergence_ms; /* From the last publication or heal until then. */
    uint64_t published;      /* Events of the application. */
    uint64_t deliveries;     /* How often another node has shown one of them. */
    uint64_t datagrams;
    uint64_t bytes;
    uint64_t idle_datagrams; /* Those before the first write. */
    uint64_t due;            /* At the end: the events, times the members that run. */
    uint64_t reached;        /* So many of those are there. */
    double rounds;           /* convergence_ms in periods, to a thousandth. */
    uint64_t pushed;         /* Deliveries that are known to have come by a push, */
    uint64_t pulled;         /* or by an exchange. */
    uint64_t reused;         /* Events that have the name of an earlier one. */
    struct detection detection;
    struct omissions omissions;
};

void figures_take(const struct journal *journal, const struct script *script, uint64_t end_ms,
                  struct figures *ret_figures);

/* Part of figures_take(). */
struct detection detection_take(const struct journal *journal, const struct script *script);

/* The time that percent of all deliveries so far did not exceed. False if there was none. */
bool figures_latency(const struct journal *journal, const struct script *script, unsigned percent,
                     uint64_t *ret_ms);

#endif
