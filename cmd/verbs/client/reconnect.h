/*
 * Which refusals of a node a follower with --reconnect outlasts. A node that is busy or stopping
 * answers 503. One whose file of tokens is being written again may answer 401 for a moment.
 */
#ifndef CMD_RECONNECT_H
#define CMD_RECONNECT_H

#include <stdint.h>

#include "gossip/base/explanation.h"

struct client;

/* Begins as zero, and lasts over all requests of a follower. */
struct reconnect {
    bool has_begun;      /* The node has served a request. */
    bool has_told;       /* That the node is busy. */
    uint64_t refused_ms; /* Since when the node refuses the token; 0: it does not. */
};

/* Call this with the status of each answer of the node on path. Returns whether to ask again after
 * a pause, instead of ending with that answer. Only then it may read the body. */
bool reconnect_outlasts(struct reconnect *reconnect, struct client *client, const char *path,
                        int status, struct explanation *explanation);

#endif
