/*
 * Looks up names without blocking. The system's resolver may take half a minute, so each look-up
 * has its own thread, and the caller takes the answers when they are ready.
 */
#ifndef CMD_RESOLVER_H
#define CMD_RESOLVER_H

#include "gossip/transport.h"

constexpr int RESOLVER_ADDRESSES_MAX = 16; /* Addresses of one name. */
constexpr int RESOLVER_EXPLANATION_SIZE = 400;

/* The answer to one question. */
struct resolver_answer {
    size_t number; /* The number passed to resolver_ask(). */
    int count; /* The number of addresses; or an error of gossip_udp_resolve(), see explanation. */
    struct gossip_address addresses[RESOLVER_ADDRESSES_MAX];
    char explanation[RESOLVER_EXPLANATION_SIZE];
};

struct resolver;

/* NOMEM, IO (too many open files). */
int resolver_open(struct resolver **ret_resolver);

/* Does not wait for running look-ups: they end by themselves. NULL is allowed. */
void resolver_close(struct resolver *resolver);

/* Readable if there is an answer. */
int resolver_poll_fd(const struct resolver *resolver);

/* Starts to look up "NAME:PORT". If no thread may start, it waits for the answer. NOMEM. */
int resolver_ask(struct resolver *resolver, size_t number, const char *text);

/* Takes the next answer; false if there is none yet. */
bool resolver_take(struct resolver *resolver, struct resolver_answer *ret_answer);

#endif
