/*
 * A member that goes wrong: its key and certificate are good, and what it does is not. It is no
 * node of the world. It has a host and an address of its own on the virtual network, and writes its
 * datagrams by hand. The checker knows every event that it has published, and judges what nodes
 * make of these like any other.
 */
#ifndef GOSSIP_LAB_ROGUE_H
#define GOSSIP_LAB_ROGUE_H

#include "cmd/lab/sim/world/world.h"

/* For world_options.rogue. It is silent at first. */
extern const struct rogue_ops rogue_ops;

/* What the rogue can do wrong. */
enum world_wrong {
    WRONG_EVENTS,  /* It writes events without end, and sends some to one node and some to another.
                    */
    WRONG_EPOCHS,  /* It opens epochs. */
    WRONG_WAITING, /* It writes events that depend on events that will never exist. */
    WRONG_SEALS,   /* It sends events that it has not signed, also in the name of others. */
    WRONG_QUESTIONS, /* It asks for all events of others, and for the start of their chains. */
    WRONG_CLAIMS,    /* It claims to have the next event of other authors, and never sends it. */
    WRONG_ADDRESSES, /* It gives false addresses for members, and sends hellos from there. */
    WRONG_REPLAYS,   /* It repeats datagrams that nodes have sent. */
    WRONG_RECEIPTS,  /* It confirms all events, and has none. */
    WRONG_FLOORS, /* It says "pruned" of any event, and gives floors that are broken or leave values
                     out. */
    WRONG_ACKS,   /* It pulls all events, and acks what it has not got, or nothing. It sends pieces
                     that   fit to no message, and asks about all members. */
    WRONG_FORWARDS, /* It offers to forward and does not, answers falsely as a monitor, and floods
 nodes with requests. */
    WRONGS,
};

/* "events", "epochs" ...; never NULL. */
const char *world_wrong_name(enum world_wrong wrong);

struct world_wrongs {
    uint32_t kinds;      /* Bits by enum world_wrong; 0: it is silent, and nobody can reach it. */
    uint32_t every_ms;   /* Time between two acts of each kind. Not 0. */
    uint32_t size;       /* Payload bytes in each of its events. */
    uint64_t events_max; /* The most events that it writes, in all epochs together. */
    uint64_t epochs_max; /* The most epochs that it opens. */
};

/* Sets what the rogue of world does from now on. */
void world_go_wrong(struct world *world, const struct world_wrongs *wrongs);

/* Limits the rogue, before it has spoken. It then writes on both sides of its limit. */
void rogue_limit(struct world *world, const struct write_limit *limit);

struct rogue_stats {
    uint64_t wrongs[WRONGS]; /* How often it did each. */
    uint64_t pages;          /* Pages of floors that it has given. */
    uint64_t parts;          /* That it has sent, */
    uint64_t acks;           /* and that it has got. */
};

/* All zero if world has no rogue. */
struct rogue_stats rogue_stats(const struct world *world);

#endif
