/*
 * What the parts of the virtual stage share. Only sim_*.c and stage_sim.c use it.
 */
#ifndef GOSSIP_LAB_SIM_STATE_H
#define GOSSIP_LAB_SIM_STATE_H

#include "cmd/lab/sim/play/stage.h"
#include "cmd/lab/sim/world/world.h"
#include "gossip/base/splitmix.h"

constexpr int SIM_HINTS = 16384;

/* A peer of a node, as it was after that node's last run. */
struct sim_peer {
    uint8_t key[8]; /* The beginning of it; all zero: not seen yet. */
    unsigned node;
    bool is_silent;
    uint64_t exchanges;
    uint64_t answers;
    size_t exchange; /* The last one, as journal_exchange() has numbered it. */
};

struct sim {
    struct stage base;
    const struct script *script;
    struct world *world;
    unsigned node_count;                /* Of the script, with the nodes that clones will make. */
    unsigned numbers[SCRIPT_NODES_MAX]; /* To the world's nodes; UINT_MAX: none yet. */
    unsigned nodes[SCRIPT_NODES_MAX];   /* From the world's nodes. */
    bool is_up[SCRIPT_NODES_MAX];       /* As the journal has it. */
    uint64_t deliveries[SCRIPT_NODES_MAX]; /* The last one seen since the start; 0: none. */
    /* What the journal has since the start. With many authors, copying it again would be slow. */
    struct sim_copied {
        uint64_t pruned; /* Events below the floor, plus 1. */
        uint64_t taken;
        uint64_t delivery; /* With the next, it tells whether the clock has changed. */
        uint64_t counted;
    } copied[SCRIPT_NODES_MAX];
    struct sim_peers {
        struct sim_peer *items;
        size_t capacity;
    } peers[SCRIPT_NODES_MAX];
    uint32_t authors[SIM_HINTS]; /* By the beginning of an id: the journal's number, perhaps. */
    bool has_keys;               /* A put or a delete was asked for. */
    uint64_t datagrams;
    uint64_t bytes;
    struct splitmix lots; /* For the moments at which power is lost. */
    bool has_told;        /* The violated invariant is in the journal. */

    const struct gossip_sim_program *program; /* NULL: there is none. */
    struct sim_process {
        struct gossip_sim_machine machine;
        void *state;
    } processes[SCRIPT_NODES_MAX];
};

struct sim *sim_of(const struct stage *stage);

/* ---- sim_watch.c. number is a node of the world. ---- */

/* From now on the journal gets events, exchanges, notices and silent peers. */
void sim_watch(struct sim *sim);

/* The journal's number for an author that gossip knows by this number. */
uint32_t sim_author(struct sim *sim, struct gossip *gossip, uint32_t author);

void sim_copy_clock(struct sim *sim, struct gossip *gossip, const struct gossip_vclock *clock,
                    struct counts *ret_counts);
void sim_see_floor(struct sim *sim, unsigned number);
void sim_see_ends(struct sim *sim, unsigned line);
bool sim_goes_on(struct sim *sim);

/* ---- sim_program.c ---- */

/* Makes the world run sim->program. */
void sim_set_program(struct sim *sim);

/* As in stage_ops. */
bool sim_command(struct stage *stage, struct reading *reading);

#endif
