/*
 * What the benchmarks share: nodes over SQLite as a service runs them, and the time.
 *
 * Whatever fails ends the process with a line that says what it was: a benchmark has no use for
 * half a figure.
 */
#ifndef TESTS_BENCHMARKS_NODE_H
#define TESTS_BENCHMARKS_NODE_H

#include "gossip/gossip.h"

#include <sys/types.h>

constexpr int PAYLOAD_SIZE = 200;

/* A node with what it stands on. Identities live as long as the process. */
struct node {
    struct gossip_store *store;
    struct gossip_transport *transport; /* NULL: none. */
    struct gossip *gossip;
};

/* What a node is to be. */
struct node_plan {
    const char *name; /* Of the node, and of its file in the present directory. */
    const struct gossip_identity *identity;
    bool is_stored;                    /* Its file is there already. */
    bool is_connected;                 /* To loopback, at a port that the system chooses. */
    const struct gossip_address *join; /* NULL: nobody. */
};

/* Ends the process if error is one. */
void require(int error, const char *what);

/* Ends the process unless the call of the system has succeeded; errno tells why. */
void require_system(bool has_succeeded, const char *what);

/* Room for count things of that size, all zero, to be given to free(). Never NULL. */
void *make_room(size_t count, size_t size) __attribute__((returns_nonnull));

/* Seconds of a clock that all processes share. */
double seconds(void);

/* A number from the command line, at least 1; the process ends with a word on usage otherwise. */
unsigned long number_argument(const char *text, const char *usage);

/* A process that ends with its parent: the process id, or 0 in the child. */
pid_t fork_child(void);

/* Whether the child has ended, which must have gone well. Does not wait. */
bool child_has_ended(pid_t child);

struct gossip_identity *make_identity(const struct gossip_cluster *cluster, const char *name);
void node_open(struct node *node, const struct node_plan *plan);
void node_close(struct node *node);
void node_address(const struct node *node, struct gossip_address *ret_address);

/* Waits for something to do, most_ms at most, and does it. */
void node_turn(struct node *node, int most_ms);

/* Publishes count events of PAYLOAD_SIZE bytes, so many at a time, and takes all results. */
void node_publish(struct node *node, unsigned long count, unsigned long in_flight);

#endif
