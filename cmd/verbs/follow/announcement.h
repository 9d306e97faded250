/*
 * The rules of `gossip announce`: which write makes a key's value equal to the result of a check.
 * They read no clock, and ask no node.
 *
 * Each round runs the check, reads the key, decides, and writes at most once. Nothing depends on
 * having seen a change, so a round also mends what happened while we or the node were away.
 */
#ifndef CMD_ANNOUNCEMENT_H
#define CMD_ANNOUNCEMENT_H

#include "cmd/server/answers/json.h"
#include "cmd/verbs/follow/check.h"

constexpr int RENEWALS_IN_A_TTL = 3;

enum goal {
    GOAL_NONE,
    GOAL_UP,      /* The check passes: the key has our value and no other. */
    GOAL_DOWN,    /* It fails: the key has no value of ours. */
    GOAL_ENDED,   /* The same, because the verb ends. */
    GOAL_YIELDED, /* It ends for a rival, which replaces what we cannot delete. */
};

/* What a value of the key is to us. */
enum origin {
    ORIGIN_FOREIGN,  /* Other data from another node. */
    ORIGIN_CURRENT,  /* Just as we would put it. */
    ORIGIN_OUTDATED, /* Our data from this node, but of an old key or epoch, or with another ttl. */
    ORIGIN_LOCAL,    /* Other data from this node, as after a change of the port. */
    ORIGIN_COPY,     /* Our data from another node: by `undo`, by `load`, or by a twin of ours. */
    ORIGINS,
};

enum action {
    ACTION_NONE,
    ACTION_PUT,
    ACTION_RENEW,    /* Puts the value again before its ttl ends. */
    ACTION_PUT_ANEW, /* Puts it again, because the node has a new epoch or key. */
    ACTION_RESTORE,  /* Puts it again after a delete, or to end a conflict that it leads. */
    ACTION_OVERRULE, /* Puts it over another writer's value: a dispute. */
    ACTION_DELETE,
    ACTION_DELETE_AGAIN,  /* Somebody has put our value back: a dispute too. */
    ACTION_LEAVE_TWIN,    /* Another machine seems to announce the same value. */
    ACTION_CANNOT_DELETE, /* A delete would take another value along. */
    ACTION_YIELD,         /* There were too many disputes, so the verb ends. */
    ACTIONS,
};

/* Set the first three fields, and all others to zero. */
struct announcement {
    const char *value;
    uint64_t ttl_ms; /* 0: none. */
    uint64_t interval_ms;

    enum goal goal;
    enum goal reached;    /* The goal of the last round that has succeeded. */
    uint64_t renewal_ms;  /* When a value with a ttl is put again. */
    unsigned disputes;    /* Corrections of another writer, */
    uint64_t disputes_ms; /* which we forget at this time. */
    uint64_t twin_ms;     /* We have deleted a copy. Until then, another one is a twin's. */
    char *author;         /* As which the node wrote in the last round that has succeeded. */
    char *own_context;    /* Of a read since our last write that has shown only our value. */
};

/* What one round has read. The caller sets the first three fields, and clears them. */
struct reading {
    struct json_values values;
    char *author; /* As which the node writes now, in full. */
    uint64_t time_ms;
    size_t counts[ORIGINS];
    enum origin newest;
};

/* Sets the goal by the check. Returns whether a round is due. */
bool announcement_follow(struct announcement *announcement, const struct check *check);

/* Finds the origin of each value. Call this before the next three. */
void announcement_classify(const struct announcement *announcement, struct reading *reading);

enum action announcement_decide(const struct announcement *announcement,
                                const struct reading *reading);

/* The context for an action that writes. It is lent. */
const char *announcement_context(const struct announcement *announcement,
                                 const struct reading *reading);

/* The action has succeeded, or was ACTION_CANNOT_DELETE. This may take strings out of reading. */
void announcement_remember(struct announcement *announcement, struct reading *reading,
                           enum action action);

/* The node has taken a write, or has refused its context. */
void announcement_note_write(struct announcement *announcement);

void announcement_clear(struct announcement *announcement);

#endif
