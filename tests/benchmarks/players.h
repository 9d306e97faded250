/*
 * Many peers of one real node, at little cost. They speak the protocol over UDP, but store and
 * verify nothing, and agree with every digest. To the node they look like a sound full mesh.
 */
#ifndef TESTS_BENCHMARKS_PLAYERS_H
#define TESTS_BENCHMARKS_PLAYERS_H

#include "gossip/gossip.h"

constexpr int PLAYERS = 50;
constexpr int PLAYER_BATCH_MAX = 20;

struct players;

/* Returns once the node, which has this key and address, has welcomed all. */
struct players *players_join(const struct gossip_cluster *cluster, const uint8_t *key,
                             const struct gossip_address *address);
void players_destroy(struct players *players);

/* The next player sends count events under one seal. They have seen all earlier events. */
void players_publish(struct players *players, unsigned count);

/* Answers the node until this time of seconds(). */
void players_serve(struct players *players, double until);

#endif
