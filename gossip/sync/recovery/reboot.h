/*
 * Without a twin that fits its store (base/twin.h), as after a reboot, a node cannot tell whether
 * its disk was restored. So it writes on in its epoch only if all members say, at about the same
 * time, that they have no own event that it lacks. Until then a new epoch is due.
 */
#ifndef GOSSIP_REBOOT_H
#define GOSSIP_REBOOT_H

#include "gossip/format/wire.h"

struct reboot {
    bool may_lack_events; /* We may have written events in this epoch that the store has lost. */
    uint64_t end_ms;      /* When this round of questions to all members ends; 0: there is none. */
    size_t stored_peers;  /* How many peers we knew at the start, */
    size_t round_peers;   /* and when the last round began. */
    uint64_t due_ms;
    uint64_t pause_ms; /* How long to wait if the next round fails. */
};

struct gossip_node;
struct gossip_node_config;

/* Looks at the twin, for amnesia_start(). Returns the evidence that it gives. */
unsigned reboot_start(struct gossip_node *node, const struct gossip_node_config *config,
                      bool is_new);

/* Keeps the present doubt for a core that is made again in this process. */
void reboot_remember(struct gossip_node *node);

/* How long after the first answer a write waits for the others. That is one period if a stored
 * member seems to be off, and longer if only lost datagrams or new members may be the cause. */
uint64_t reboot_wait_ms(const struct gossip_node *node);

/* Returns whether the hashes answer our question. */
bool reboot_receive(struct gossip_node *node, uint32_t peer, const struct wire_hashes *hashes);

int reboot_time(struct gossip_node *node);
uint64_t reboot_deadline(const struct gossip_node *node);

#endif
