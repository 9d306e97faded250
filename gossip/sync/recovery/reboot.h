/*
 * GOSSIP_RESTORABLE. A disk that was restored with its machine cannot be told from a reboot. So
 * after a reboot the node writes on in its epoch only if all members say, at about the same time,
 * that they have no own event that it lacks. Until then a new epoch is due.
 *
 * A store that was not closed may be the snapshot of a running node, which went on to acknowledge
 * events that no member has. Then no answer helps, and the epoch ends.
 */
#ifndef GOSSIP_REBOOT_H
#define GOSSIP_REBOOT_H

#include "gossip/format/wire.h"
#include "gossip/transport.h"

struct reboot {
    uint8_t noted[GOSSIP_BOOT_ID_SIZE];   /* The boot id of the machine that the store has saved. */
    uint8_t present[GOSSIP_BOOT_ID_SIZE]; /* The boot id of the machine now. */
    bool may_lack_events; /* We may have written events in this epoch that the store has lost. */
    bool was_running;     /* The store says that the node was not stopped cleanly. */
    uint64_t end_ms;      /* When this round of questions to all members ends; 0: there is none. */
    uint64_t due_ms;
    uint64_t pause_ms; /* How long to wait if the next round fails. */
};

struct gossip_node;
struct gossip_node_config;

/* Call this at the end of amnesia_start(). NOMEM. */
int reboot_start(struct gossip_node *node, const struct gossip_node_config *config, bool is_new);

/* Returns whether the hashes answer our question. */
bool reboot_receive(struct gossip_node *node, uint32_t peer, const struct wire_hashes *hashes);

int reboot_time(struct gossip_node *node);
uint64_t reboot_deadline(const struct gossip_node *node);

#endif
