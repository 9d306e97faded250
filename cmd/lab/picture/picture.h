/*
 * What a picture shows: which node wrote which event, when the others were shown it, and what was
 * done to them meanwhile. The page and all exports are made of this.
 *
 * Nodes, authors and events are numbers from 0, in the order in which they were added. Texts are
 * copied, and may hold anything: whoever writes them out escapes them. A picture of zero bytes is
 * empty. If there is no memory, the process ends.
 */
#ifndef CMD_PICTURE_PICTURE_H
#define CMD_PICTURE_PICTURE_H

#include "cmd/lab/base/counts.h"
#include "gossip/limits.h"

#define PICTURE_NONE UINT32_MAX

/* One chain of events. A node has one for each epoch. */
struct picture_author {
    char *name; /* "n1", "n1'2". */
    uint32_t node;
};

/* After a fork, two events have the same author and seq. */
struct picture_event {
    uint32_t author;
    uint64_t seq;
    uint32_t node; /* The writer: the author's node, or a clone of it. */
    uint64_t time_ms;
    uint8_t hash[GOSSIP_HASH_SIZE];
    struct counts clock; /* By author. It counts the event, and may count some that are not here. */
    char *data;          /* NULL: a delete. A zero byte follows, which size does not count. */
    size_t size;
    char *key;         /* Of a put or a delete. NULL: none, or not known. */
    bool is_internal;  /* Not for the application: it opens an epoch, for example. */
    bool is_reissue;   /* It was written in place of ... */
    uint32_t replaces; /* ... this earlier event. */
};

enum picture_via { PICTURE_VIA_UNKNOWN, PICTURE_VIA_PUSH, PICTURE_VIA_EXCHANGE };

/* A node shows an event. The first delivery of each event is the writer's own. A node that was set
 * back can be shown an event again, also one that it wrote. */
struct picture_delivery {
    uint64_t time_ms;
    uint32_t event;
    uint32_t node;
    uint32_t from; /* The node that sent it. PICTURE_NONE: not known. */
    bool is_own;   /* The node writes the event now. */
    enum picture_via via;
};

enum picture_answer { PICTURE_UNANSWERED, PICTURE_IN_STEP, PICTURE_DIFFERENT };

/* node sends peer a digest of its clock. */
struct picture_exchange {
    uint64_t time_ms;
    uint64_t took_ms; /* Until the answer was back. */
    uint32_t node;
    uint32_t peer;
    enum picture_answer answer;
};

enum picture_span_kind {
    PICTURE_DOWN,   /* node does not run; text says why. */
    PICTURE_PAUSED, /* node is paused. */
    PICTURE_SIDE,   /* node is on side `other` of a partition. All nodes' spans stand together. */
    PICTURE_CUT,    /* Nothing passes from node to the node `other`. */
};

struct picture_span {
    enum picture_span_kind kind;
    uint64_t from_ms;
    uint64_t to_ms;
    uint32_t node;
    uint32_t other;
    char *text; /* NULL: none. */
};

enum picture_mark_kind {
    PICTURE_STATEMENT, /* A statement of the script; no node. */
    PICTURE_NOTICE,    /* node has noticed something. */
    PICTURE_RESTORE,   /* node was set back to the events of clock. */
    PICTURE_FLOOR,     /* node will never show the events of clock that it lacks. */
    PICTURE_EVICTION,  /* The events of node count only up to clock. */
    PICTURE_LEAVE,     /* node leaves the cluster. */
};

struct picture_mark {
    enum picture_mark_kind kind;
    uint64_t time_ms;
    unsigned line; /* 0: none. */
    uint32_t node; /* PICTURE_NONE: none. */
    char *text;
    struct counts clock;
};

/* What was done to a node, or a statement, in its order among the deliveries. Spans and marks tell
 * the same by time alone. */
struct picture_fault {
    uint64_t time_ms;
    size_t place;     /* So many deliveries came before it. */
    uint32_t node;    /* PICTURE_NONE: it is a statement. */
    uint32_t peer;    /* That node finds silent, or hears again. PICTURE_NONE: none. */
    const char *what; /* One word, not copied: "killed", "started", "statement". */
    char *text;       /* NULL: none. */
};

/* What all nodes have sent since the start. */
struct picture_traffic {
    uint64_t time_ms;
    uint64_t datagrams;
    uint64_t bytes;
};

struct picture {
    char *title; /* Freed with the picture. NULL: none. */
    uint64_t end_ms;
    char **nodes; /* Names. */
    size_t node_count, node_capacity;
    struct picture_author *authors;
    size_t author_count, author_capacity;
    struct picture_event *events;
    size_t event_count, event_capacity;
    struct picture_delivery *deliveries; /* In the order in which they happened. */
    size_t delivery_count, delivery_capacity;
    struct picture_span *spans;
    size_t span_count, span_capacity;
    struct picture_mark *marks;
    size_t mark_count, mark_capacity;
    struct picture_exchange *exchanges; /* By time. */
    size_t exchange_count, exchange_capacity;
    uint64_t exchanges_left_out; /* Later ones, which the run has only counted. */
    struct picture_fault *faults;
    size_t fault_count, fault_capacity;
    struct picture_traffic *traffic;
    size_t traffic_count, traffic_capacity;
};

void picture_clear(struct picture *picture);

/* These return the new number. They do not look whether the name is taken. */
uint32_t picture_add_node(struct picture *picture, const char *name);
uint32_t picture_add_author(struct picture *picture, const char *name, uint32_t node);

/* Also adds the writer's own delivery. */
uint32_t picture_add_event(struct picture *picture, const struct picture_event *event);

/* All that has a time raises end_ms to it. */
void picture_add_delivery(struct picture *picture, const struct picture_delivery *delivery);
void picture_add_exchange(struct picture *picture, const struct picture_exchange *exchange);
void picture_add_span(struct picture *picture, const struct picture_span *span);
void picture_add_mark(struct picture *picture, const struct picture_mark *mark);
void picture_add_fault(struct picture *picture, const struct picture_fault *fault,
                       const char *text);
void picture_add_traffic(struct picture *picture, const struct picture_traffic *traffic);

/* "push", "exchange" or NULL; and "no answer", "in step" or "not in step". */
const char *picture_via_word(enum picture_via via);
const char *picture_answer_words(enum picture_answer answer);

/* Whether the first word of a statement is one of verbs, such as "put delete". An "end of" before
 * it does not count. */
bool picture_statement_is(const char *statement, const char *verbs);

/* The verbs whose events say all. */
#define PICTURE_WRITES "publish put delete"

#endif
