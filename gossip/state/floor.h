/*
 * What a node holds in memory of its floor, and of what its peers have. The code is in floors/ and
 * sync/.
 */
#ifndef GOSSIP_FLOOR_H
#define GOSSIP_FLOOR_H

#include "gossip/retention.h"

/* Added to a side: the other side holds a patch, which kept.h reads with it. */
enum { SIDE_PATCHED = 2 };

/* The part that is saved. All zero: the store has never had a floor. */
struct floor_marks {
    uint64_t passed;      /* No event up to this delivery number is left that counts. */
    uint64_t last_gone;   /* The greatest delivery number that an event below the floor had. */
    uint64_t side;        /* 0 or 1: where the kept events are. It may have SIDE_PATCHED. */
    uint64_t kept;        /* How many these are. */
    uint64_t taken;       /* Floors that were taken. */
    uint64_t found;       /* Values that peers have brought. */
    uint64_t measured;    /* The events after passed, up to this delivery number, */
    uint64_t bytes;       /* take this much room. */
    uint64_t is_littered; /* 1: events below the floor, or the other side, are still stored. */
    uint64_t sum;         /* Of kept_summand() over the kept events. */
    uint64_t began_ms;    /* floor_began() when the store got its first floor. */
    /* 0.2.0 does not save the rest. */
    uint64_t counts_pages; /* 1: bytes includes the room that is lost at the ends of pages. */
    uint64_t is_forced;    /* 1: a limit has pruned events that a present member lacked. */
    uint64_t is_thinned;   /* 1: values were dropped that only events above the floor replace. */
    uint64_t skips;        /* Slices that have pruned events behind one that had to stay. */
};

/* Grows with each slice of pruning. */
static inline uint64_t marks_version(const struct floor_marks *marks)
{
    return marks->passed + marks->skips;
}

/* How far the node is with taking a peer's floor: take.c. */
enum floor_stage {
    FLOOR_RESTING, /* It takes none, or has not yet accepted the floor's authors. */
    FLOOR_FILLING, /* The values of that floor gather on the spare side. */
    FLOOR_TURNING, /* They are all there. */
};

/* Why a node may take a peer's floor, in the order of docs/reference/protocol.md, "Who takes a
 * floor". */
enum floor_reason {
    REASON_NONE,
    REASON_GIVER_WAS_AWAY,
    REASON_AUTHOR_WAS_AWAY,
    /* With the next four, members may not know what this store lacks. */
    REASON_WAS_DOWN, /* Nothing had been delivered for a long time, or ever. */
    REASON_WAS_SET_BACK,
    REASON_ALL_HAVE_PRUNED, /* That shows a store that was set back without any other sign. */
    REASON_IS_YOUNG,
    REASON_FORCED,
    REASON_LOST_OWN_EVENTS,
    REASON_OTHER_BRANCH,
    REASON_LONG_GAP,
    REASON_BY_ORDER, /* gossip take-floor */
    REASON_IS_OBSERVER,
    FLOOR_REASONS,
};

/* floor_store.c. An author with a floor has the base of that floor, unless the node is an observer.
 * An author has diverged only while a floor is taken, and only an own one, above its floor. */
struct floor {
    struct gossip_table *table; /* NULL: the store cannot have a floor, or keeps no events. */
    struct floor_marks marks;
    bool exists;            /* The node keeps events, and some author's floor is above 0. */
    uint32_t swept;         /* The authors before this one have no litter. */
    size_t twins;           /* So many references are in the table too. */
    struct repack *repack;  /* repack.c; NULL: it has no work. */
    uint64_t copies_passed; /* Copies and lists that have gone below the floor in this run. */
    enum floor_stage stage;
    const struct peer *giver; /* The peer that gap.c last asked for its floor, or NULL. */
    uint64_t still_ms;        /* A peer needs our floor: it must not move before then. prune.c. */
};

static inline bool floor_is_taking(const struct floor *floor)
{
    return floor->stage != FLOOR_RESTING;
}

/* Until floor_sweep() has applied the patch, nothing else may change the kept events. */
static inline bool floor_is_patched(const struct floor *floor)
{
    return (floor->marks.side & SIDE_PATCHED) != 0;
}

/* What a peer has said of itself in a receipt. */
enum receipt_flag {
    RECEIPT_KEEPS_EVENTS = 1,
    RECEIPT_TAKES_FLOORS = 2,
    RECEIPT_SHOWS_VALUES = 4,
    RECEIPT_HAS_FLOOR = 8,
    RECEIPT_TAKES_VALUES = 16, /* It takes values below its floor on the word of others. */
    RECEIPT_SHARES_LINKS = 32, /* It answers QUERY_LINKS and QUERY_BARE. */
    RECEIPT_IS_FORCED = 64,    /* As in struct floor_marks. */
    RECEIPT_IS_JAMMED = 128,   /* As in struct space. */
};

/* The sender's version stands above the flags. 0.2.0 leaves these bits zero. */
enum { RECEIPT_VERSION_SHIFT = 16, RECEIPT_VERSION_MASK = 0xffffff };

enum { AUDIT_STAMP_SIZE = 3 * 8 };

/* One author of which one of two nodes has less than the other: lacks.h. */
struct lack {
    uint8_t author[GOSSIP_ID_SIZE];
    uint64_t seq; /* What the other had at since_ms; 0: there is none. */
    uint64_t has;
    uint64_t offset; /* The furthest part of a run that has come since has grew. */
    uint64_t since_ms;
    uint64_t moved_ms;
    uint64_t seen_ms;   /* When an exchange last showed it, */
    uint64_t waited_ms; /* and for how long they have shown it without progress. */
};

/* A peer has pruned an event that we asked for: gap.c. state is never TAKING or UNABLE, which
 * lacks_gap() finds out anew each time. */
struct peer_gap {
    enum gossip_gap state;
    uint8_t author[GOSSIP_ID_SIZE];
    uint64_t seq;         /* 0: instead, its floor covers another chain of ours. */
    uint64_t since_ms;    /* Since when we know. */
    uint64_t due_ms;      /* Do not ask for its floor before then. */
    bool is_trusted;      /* The user has told us to take its floor. */
    uint64_t overtime_ms; /* Spent on attempts to take its floor that ran out of time. */
};

/* Requests for receipts between a peer and us: receipts.c. */
struct asking {
    unsigned unanswered; /* Of ours. */
    uint64_t asked_ms;
    size_t place;   /* Where our next one goes on in the list of authors. */
    bool has_asked; /* It has made one. */
};

/* What a peer has, as far as its present process has told us: holdings.c. clock names only events
 * that we have stored, and without a receipt there are no flags. */
struct holdings {
    uint64_t advanced_ms; /* When clock last grew. */
    bool is_known;
    bool is_reported; /* Some of this is a neighbour's word. */
    struct gossip_vclock clock;
    bool has_receipt; /* The next three are known. */
    unsigned flags;
    uint64_t revision;   /* Changes when it may have got values without their events. */
    uint64_t cuts;       /* A sum over the cuts that it knows. */
    uint32_t version;    /* As in struct gossip_member. */
    bool seems_old;      /* Its version knows no receipts. */
    bool misreads_floor; /* Its version does not know the lists of its own copies. */

    /* It holds another event under this dot; seq 0: we know of none. */
    struct gossip_dot differs;
    uint64_t differs_ms; /* Since when we know. */

    /* The rest belongs to other files. It stands here because it ends with the same process. */
    struct lack ours; /* What this node lacks. */
    struct lack theirs;
    struct asking asking;
    struct peer_gap gap;

    /* revocations.c */
    size_t records;     /* We had so many records when it last showed the same ones. */
    size_t revocations; /* So many of these were evictions, removals and renewals. */

    /* audit.c has compared values, in this state. A node with a floor saves that instead. */
    bool is_audited;
    uint8_t audit_stamp[AUDIT_STAMP_SIZE];
    uint64_t branch_cuts; /* The cuts when we last copied all that it has of our pruned branches. */
};

/* For how long we have not heard a member: absence.c. since_ms is not in the future. */
struct absence {
    uint64_t before_ms; /* In earlier runs of this node. */
    uint64_t since_ms;  /* In this run: when it was last heard, or became known. */
    uint64_t since_wall_ms;
    uint64_t saved_ms; /* What the store says. */
    bool was_in_step;  /* In this run. */
    bool was_long;     /* One of us may have given the other up, and we were not in step since. */
};

/* What neighbours have reported of a member that we do not hear. */
struct reported {
    uint64_t heard_ms;  /* When some node last heard it; 0: we do not know. */
    uint64_t fresh_ms;  /* Until then it counts as heard. */
    uint32_t informant; /* The neighbour that has told so. */
    uint8_t boot;       /* Of its boot id, to notice a restart. */
};

/* Our questions to one neighbour. */
struct reporter {
    struct question *question; /* The last one; NULL before the first. */
    uint64_t asked_ms;
    unsigned unanswered;
    uint64_t surveyed_ms; /* When we last began a question about all that it has answered. */
};

/* When to ask neighbours for reports: reports.c. */
struct reports {
    uint64_t due_ms;          /* When to look whether a question is due; 0: never. */
    uint64_t round_ms;        /* When to ask about all present members that we do not hear. */
    uint64_t absent_ms;       /* When to ask about absent ones too, */
    uint64_t absent_pause_ms; /* and the pause after that. */
    uint64_t explored_ms;     /* When we last asked a neighbour that is nobody's informant. */
    uint64_t pruning_ms;      /* When pruning may next cause a question, */
    uint64_t pause_ms;        /* and the pause after that one. */
    uint64_t survey_ms;       /* When the last survey began. */
    uint64_t surveying_ms;    /* Until when it is repeated. */
    uint64_t cut_ms;          /* When a cut last took events back here; 0: never. */
    uint32_t next;            /* The neighbour to explore next. */
};

/* When to ask peers for receipts: receipts.c. */
struct receipts {
    uint32_t version;        /* What our receipts tell. */
    uint64_t due_ms;         /* When to ask all that lack something; 0: no need. */
    bool is_hurried;         /* A writer waits: ask in this batch. */
    uint64_t pause_ms;       /* From then to the next time. */
    uint64_t poll_ms;        /* Do not ask a peer without a reason before then. */
    uint64_t floor_first_ms; /* Take no events before then: only a floor can make room. */
};

#endif
