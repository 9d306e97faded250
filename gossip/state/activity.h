/*
 * Activities: the steps of the protocol, for a host that shows them. They change nothing in the
 * node.
 */
#ifndef GOSSIP_ACTIVITY_H
#define GOSSIP_ACTIVITY_H

#include "gossip/gossip.h"

constexpr int ACTIVITY_RANGES = 8;

enum activity_kind {
    ACTIVITY_EXCHANGE, /* One that we began has ended. */
    ACTIVITY_ANSWER,   /* We have answered one of a peer. */
    ACTIVITY_PULL,
    ACTIVITY_SAVE,     /* A commit has raised the clock. */
    ACTIVITY_GREETING, /* Its outcome is "hello" or "welcome". */
    ACTIVITY_REFUSAL,  /* The last kind that the core tells. */
    ACTIVITY_UNSENT,   /* The server adds these: the system has refused to send. */
};

/* Why a node pushes its own events to only some of its peers. */
enum push_limit {
    PUSH_TO_ALL,
    PUSH_NARROW_LINE,
    PUSH_SINGLE_COPY,
    PUSH_QUICKER, /* The way through a forwarder is. */
    PUSH_RELAYS,
};

struct activity {
    enum activity_kind kind;
    uint32_t peer;
    const char *outcome;           /* A constant word. Of a refusal: the verdict's name. */
    struct gossip_address address; /* Of the last three kinds. */
    int failure;                   /* The errno of a datagram that is unsent. */
    size_t records;                /* That a pull asks for. */
    size_t count;                  /* Of the ranges, also those that had no room. */
    struct activity_range {
        uint32_t author; /* UINT32_MAX: it is not known yet. */
        uint64_t first;
        uint64_t last;
    } ranges[ACTIVITY_RANGES];
};

/* It is called in the middle of a step, so it may only copy the activity. */
struct onlooker {
    void (*note)(void *context, const struct activity *activity); /* NULL: nobody looks. */
    void *context;
};

static inline void activity_add(struct activity *activity, uint32_t author, uint64_t first,
                                uint64_t last)
{
    if (activity->count < ACTIVITY_RANGES)
        activity->ranges[activity->count] = (struct activity_range){author, first, last};
    activity->count++;
}

static inline void activity_exchange(const struct onlooker *onlooker, enum activity_kind kind,
                                     uint32_t peer, const char *outcome)
{
    if (onlooker->note != nullptr)
        onlooker->note(onlooker->context,
                       &(struct activity){.kind = kind, .peer = peer, .outcome = outcome});
}

#endif
