/*
 * Clones: another process has our key, because somebody copied this node's files or its machine.
 * One of the two must stop. The one in use goes on: a process yields if it still asks whether it
 * may write, or if it shows signs of being a copy and has opened no new epoch. Among equals the
 * process that started later yields.
 *
 * Both processes prove that they have the key by hellos and welcomes. A welcome to a clone carries
 * a claim, a number that stays the same once the two have met. So both compare the same two numbers
 * and agree. The first version sends 0, and stops at any welcome from a clone.
 *
 * Two clones behind NATs may never hear each other. Their peers then talk with the later one, and
 * drop the boxes of the other. If such an ended boot keeps greeting, a peer "challenges" it with a
 * hello of its own. The response changes nothing but what members/symptoms.h can tell the user.
 */
#ifndef GOSSIP_CLONE_H
#define GOSSIP_CLONE_H

#include "gossip/gossip.h"
#include "gossip/format/wire.h"

#include <stdint.h>

struct gossip_node;
struct greeting;
struct keyring_entry;
struct peer;

/* What is known of the clone that was heard last. */
struct clone {
    bool is_met;
    uint64_t boot_id; /* The clone's boot id. */
    uint64_t claim;   /* Our claim against the clone. */
    uint64_t heard_ms;
    bool is_settled; /* The clone's claim is known, and the clone must stop. */
};

/* A hello with our key, but from another boot, has come from address. Its signature fits. It proves
 * nothing: it may be an old hello of ours that somebody kept. NOMEM. */
int clone_hello(struct gossip_node *node, const struct gossip_address *address,
                const struct wire_hello *hello);

/* A clone has answered a hello of ours from address. That proves that there is a clone. NOMEM. */
int clone_welcome(struct gossip_node *node, const struct gossip_address *address,
                  const struct wire_hello *welcome);

/* Whether a clone was heard lately and it is not settled which of the two goes on. */
bool clone_is_open(const struct gossip_node *node);

/* A valid hello of peer has come from address, with the secret of entry. Challenges it if its boot
 * seems to have ended. NOMEM. */
int clone_challenge(struct gossip_node *node, struct peer *peer, const struct keyring_entry *entry,
                    const struct gossip_address *address, const struct wire_hello *hello);

/* Takes a welcome that answers none of our usual hellos. */
enum gossip_verdict clone_receive_response(struct gossip_node *node,
                                           const struct gossip_address *address,
                                           const struct greeting *welcome);

#endif
