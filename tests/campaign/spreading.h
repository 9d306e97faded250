/*
 * Spreading: how soon all nodes of a calm world have a new event, over several kinds of links. Time
 * is virtual, so one seed gives the same figures on every machine.
 */
#ifndef GOSSIP_LAB_SPREADING_H
#define GOSSIP_LAB_SPREADING_H

#include "cmd/lab/sim/world/world.h"
#include "tests/campaign/times.h"

enum spreading {
    SPREADING_NEAR,  /* 10 to 30 ms each way. */
    SPREADING_FAR,   /* 150 to 250 ms. */
    SPREADING_LOSSY, /* As near, but one datagram in five is lost. */
    SPREADINGS,
};

/* "near", "far" ...; never NULL. */
const char *spreading_name(enum spreading kind);

/* Over each kind of link, random nodes write events, each when all nodes have the one before. Adds
 * to times, an array of SPREADINGS, how long each event took. False if an event takes longer than
 * limit_ms. Afterwards the links are near. */
bool spreading_measure(struct world *world, struct splitmix *lots, uint64_t limit_ms,
                       struct times *times);

#endif
