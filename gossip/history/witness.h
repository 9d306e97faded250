/*
 * Witnesses: they replace a seal that no event here has. Only the last event of a run has a seal. A
 * node may have delivered the first events of a run, while the others wait, or never come because
 * of a cut or an invalid event. The witness of an event is the chain from the next event to that
 * seal: half a proof (docs/reference/protocol.md), without bodies. With it, the node can pass these
 * events on to others.
 */
#ifndef GOSSIP_WITNESS_H
#define GOSSIP_WITNESS_H

#include "gossip/format/proof.h"
#include "gossip/state/state.h"

/* Finds the witness of event seq of an author, in what is stored, held back or kept. Returns 1, or
 * 0 if there is none. IO, DAMAGED, NOMEM. */
int witness_find(struct gossip_node *node, uint32_t author, uint64_t seq,
                 struct proof_half *ret_half);

/* Keeps in memory how an author's chain goes on after its tail. branch begins at event seq, the
 * first one after the tail. NOMEM. */
int witness_note(struct gossip_node *node, struct author *author, uint64_t seq,
                 const struct proof_branch *branch);

/* Call this before a commit: saves a witness for each author whose last delivered event has no
 * seal. Errors as of witness_find(). */
[[nodiscard]] int witness_save(struct gossip_node *node);

/* witness_receive() keeps a witness that a peer has sent without being asked. witness_of_run()
 * finds the one that vouches for a run from this peer (NO_PEER: from an archive). The run ends at
 * chain. NULL: there is none. */
enum gossip_verdict witness_receive(struct gossip_node *node, uint32_t peer,
                                    const struct proof_half *half, int *ret_error);
const struct proof_half *witness_of_run(const struct gossip_node *node, uint32_t peer,
                                        const struct chain_owner *owner, const struct chain *chain);

/* At a start: whether a meta record holds a witness, and loading it after the authors. NOMEM. */
bool witness_is_in(const struct gossip_meta_record *meta);
int witness_load(struct gossip_node *node, const struct gossip_meta_record *meta);

#endif
