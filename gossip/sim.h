/*
 * Runs your code at each node of the lab's virtual world, in one thread and in virtual time. The
 * seed decides everything, if your code reads no other clock, random number or file.
 *
 * These calls are in libgossip-sim, which is for tests only. It contains libgossip: link it
 * instead. A process can have one sim at a time, because a sim seeds SQLite's random numbers until
 * its close. Without memory it aborts.
 */
#ifndef GOSSIP_SIM_H
#define GOSSIP_SIM_H

#include "gossip/gossip.h"

#ifdef __cplusplus
extern "C" {
#endif

/* A virtual world, and the script that it has played so far. */
struct gossip_sim;

/* The machine on which a process of yours starts. All of it is lent until end(). */
struct gossip_sim_machine {
    size_t size;              /* sizeof(struct gossip_sim_machine) */
    const char *name;         /* "n1" */
    struct gossip *node;      /* For all calls except gossip_run() and gossip_destroy(). */
    struct gossip_time *time; /* Its clocks, with skew and drift, and its random numbers. */
    /* For sqlite3_open_v2(). Your files then fill up, lose power and are restored with the node's.
     * A name has at most 50 bytes. WAL needs locking_mode=EXCLUSIVE; set temp_store=MEMORY. */
    const char *vfs;
};

/*
 * Your program. Only start is needed. Its functions must not call the sim. The power can fail
 * inside turn(), and then files give errors: return one, do not exit. A negative result of start()
 * or turn() ends the process, which fails the run unless the script has broken that disk or expects
 * the exit.
 */
struct gossip_sim_program {
    size_t size; /* sizeof(struct gossip_sim_program) */
    void *context;
    /* If it fails, it cleans up itself: end() is not called. */
    int (*start)(void *context, const struct gossip_sim_machine *machine, void **ret_state);
    int (*turn)(void *state); /* After each gossip_run(), and at least every 100 ms. */
    /* For `run n1 "TEXT"` and `expect output n1 "TEXT" ...`. ret_output is empty, and has room for
     * size bytes with their NUL. Returns 0, or else an exit code. */
    int (*command)(void *state, const char *text, char *ret_output, size_t size);
    /* Close your files, readers and views. After a kill nothing reaches the disk any more. A file
     * that is left open ends the run. */
    void (*end)(void *state);
};

/* Copies program. *ret_sim is the caller's to close. INVALID (size; no start), LOCKED (another sim
 * is open). */
int gossip_sim_open(uint64_t seed, const struct gossip_sim_program *program,
                    struct gossip_sim **ret_sim);

/*
 * Plays lines of the lab's language (`gossip help experiments`), and lets their time pass:
 *
 *     nodes 3
 *     run n1 "pay 17"
 *     power-loss any 1 torn for 5s
 *     expect output * "sum" "17" within 60s
 *
 * The expectation waits for the node that has lost power, because it is back within those 60 s.
 *
 * The first call begins with `nodes`, and only it may have settings and `clone`. A time alone in
 * the last line just passes. Repeated statements and faults with `for` go on in later calls. All
 * calls together may have 10,000 statements and 1 MiB, and last 400 days. Returns how many checks
 * have failed so far. INVALID: a line is wrong, and none was played. STOPPED: the run cannot go on,
 * or is finished.
 */
int gossip_sim_do(struct gossip_sim *sim, const char *lines);

/* What start() has made at this node, to look at between calls. NULL while the node is down, and
 * for a name that no node has. */
void *gossip_sim_state(struct gossip_sim *sim, const char *name);

/* For the functions of your program: has turn() called within ms, by the machine's clock, for a
 * timer of yours. It holds until the next turn(). */
void gossip_sim_wake(const struct gossip_sim_machine *machine, uint32_t ms);

/* Whether the machine's disk is full, fails or has lost power now, so that errors are to be
 * expected. */
bool gossip_sim_is_disk_broken(const struct gossip_sim_machine *machine);

/* Plays repeated statements and faults to their end, adds the checks that every run has, and ends
 * all processes. Returns how many checks have failed. Unless out is NULL, makes a directory of
 * results in it as `lab run --out` does, for `lab report`. A later call only writes them. INVALID
 * (nothing was played), IO (they cannot be written). */
int gossip_sim_finish(struct gossip_sim *sim, const char *out);

/* The last error; or the failed checks, with what was seen, and the seed. Empty if all is well.
 * Lent until the next call. */
const char *gossip_sim_explain(const struct gossip_sim *sim);

/* Lines that say why checks may have passed too easily: the nodes that they have left out, and the
 * warnings of `lab run`. Print them after gossip_sim_finish(). Empty if there are none. Lent until
 * the next call. */
const char *gossip_sim_warnings(struct gossip_sim *sim);

/* Ends the processes that still run, and frees all. NULL is allowed. */
void gossip_sim_close(struct gossip_sim *sim);

#ifdef __cplusplus
}
#endif

#endif
