/*
 * What a node does when the files of its store have lost their names. The store checks at each
 * commit, and rescues (enum store_files). Here the node makes it look while idle too, and tells.
 *
 * While the store is stranded, the node is read-only as on a full disk. It also sends nothing,
 * because its receipts and events would speak of what a restart may not find.
 */
#ifndef GOSSIP_LOST_FILES_H
#define GOSSIP_LOST_FILES_H

#include "gossip/base/builtin_store.h"
#include "gossip/gossip.h"

/* All zero at first. */
struct lost_files {
    enum store_files known; /* The state on which the node has acted. */
    uint64_t look_ms;       /* The store looks no sooner. */
    bool has_refused;       /* A write, because it would have been kept nowhere. */
    uint64_t pause_ms;      /* Between two tries to rescue. */
};

/* Call this at the end of each run. IO after a rescue, and the errors of rebuild_node(). */
int lost_files_work(struct gossip *gossip);

/* Whether a write would be kept nowhere: the store's files are removed, and no member is heard that
 * could take it. The node stays up all the same, since its open store may be the only copy. */
bool lost_files_refuse_writes(const struct gossip *gossip);

/* The same before a batch. Refuses the writes that wait, with FULL. */
void lost_files_guard(struct gossip *gossip);

/* When a stranded store tries again; UINT64_MAX: never. */
uint64_t lost_files_deadline_ms(const struct gossip *gossip);

#endif
