/*
 * The rules of sync/progress/readiness.c, by name. Campaigns count how often each one decides.
 */
#ifndef GOSSIP_READINESS_REASON_H
#define GOSSIP_READINESS_REASON_H

enum readiness_reason {
    READINESS_NO_REASON,
    /* The node lacks values. */
    LACKING_PEER_AHEAD,
    LACKING_ONLY_STUCK_PEERS,
    LACKING_NEVER_FILLED,
    /* The last verdict stands. */
    UNDECIDED_PEER_AWAITED,
    UNDECIDED_NO_ANSWER,
    /* The node has its values so far. */
    SO_FAR_ALONE,
    SO_FAR_PEER_REACHED,
    SO_FAR_WAITED_IN_VAIN,
    /* It has them until the process ends. */
    SETTLED_ALL_REACHED,
    SETTLED_SOURCE_REACHED,
    /* Why the stage has become FILL_DONE. */
    FILLED_BY_SOURCE,
    FILLED_DESPITE_LIMITED,
    FILLED_ALL_IN_STEP,
    FILLED_DRAINED,
    FILLED_NEW_CLUSTER,
    FILLED_ALONE,
    READINESS_REASONS,
};

#endif
