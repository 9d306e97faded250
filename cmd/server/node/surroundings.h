/*
 * What the joins of a node need of its machine: a clock, look-ups of names, and word of new
 * addresses. surroundings.c has those of this machine; a virtual world has its own.
 */
#ifndef CMD_SURROUNDINGS_H
#define CMD_SURROUNDINGS_H

#include "cmd/base/obstacle.h"
#include "cmd/base/resolver.h"
#include "gossip/base/explanation.h"
#include "gossip/gossip.h"

struct surroundings {
    struct gossip_time *time;
    int poll_fd; /* Readable if a look-up has ended, or the machine's addresses may have changed. */

    /* As resolver_ask() and resolver_take(). wait() returns once there is an answer, or after ms.
     */
    int (*ask)(struct surroundings *around, size_t number, const char *text);
    bool (*take)(struct surroundings *around, struct resolver_answer *ret_answer);
    void (*wait)(struct surroundings *around, int ms);

    bool (*has_moved)(struct surroundings *around); /* As own_addresses_changed(). */

    /* As address_list_own(). */
    size_t (*list_own)(const struct gossip_address *bound, struct gossip_address *ret_addresses,
                       size_t capacity);

    /* As obstacle_find(); NULL: the machine has none. */
    const struct obstacle *(*find_obstacle)(const struct gossip_address *bound,
                                            const struct gossip_address *addresses, size_t count);
};

/* NOMEM, IO. Close *ret_around in either case; NULL is allowed. */
int surroundings_open(struct surroundings **ret_around, struct explanation *explanation);
void surroundings_close(struct surroundings *around);

#endif
