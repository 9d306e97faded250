/*
 * What a node remembers of faults that it cannot mend, so that it can name them.
 * members/symptoms.h and sync/contact/skew.h explain the rules. All zero: nothing was seen.
 */
#ifndef GOSSIP_STATE_SYMPTOMS_H
#define GOSSIP_STATE_SYMPTOMS_H

#include "gossip/gossip.h"

constexpr int CALLERS_KEPT = 4;

/* Hellos in a row that have led to nothing. */
struct vain_hellos {
    struct gossip_address address; /* Of the last one. */
    unsigned count;
    uint64_t first_ms;
    uint64_t last_ms;
};

/* A process of a member, which has answered fresh questions. */
struct answerer {
    uint64_t boot_id;
    struct gossip_address address; /* Port 0: there is none. */
    uint64_t since_ms;             /* Its first answer since another process has answered. */
};

/* Of one peer: members/symptoms.c. */
struct symptoms {
    bool is_asked;           /* It has not answered our last exchange. */
    uint64_t first_asked_ms; /* When the first of the unanswered exchanges began. */
    uint64_t witness_ms;     /* The first of them that began after we heard it again; 0: none. */
    uint64_t box_ms;         /* When its last box came. */
    struct vain_hellos hellos;
    struct answerer answerers[2]; /* The latest one, and the one before. */
    unsigned turns;               /* How often these two have followed each other. */
};

/* Our hello to a boot of a peer that we took for ended: sync/contact/clone.c. */
struct challenge {
    bool is_open;
    uint8_t nonce[GOSSIP_NONCE_SIZE];
    struct gossip_address address;
    uint64_t sent_ms;
};

/* How the wall clock of one peer stands to ours: sync/contact/skew.c. */
struct skew_peer {
    uint8_t tries;     /* How often we may still ask. */
    bool is_waiting;   /* An answer is welcome, */
    uint64_t since_ms; /* if its question is no older than this. */
    uint64_t due_ms;   /* No question goes before then. */
    bool has_asked;    /* It has measured our clock, and must hear when that is set. */
    bool is_measured;
    uint64_t boot_id; /* Of the process that has answered. */
    uint64_t measured_ms;
    int64_t ahead_ms; /* Negative: it is behind. */
};

/* sync/contact/skew.c. */
struct skew {
    bool is_wanted; /* The program has asked for a survey, which waits for a peer. */
    bool has_origin;
    uint64_t origin_ms;   /* The wall clock less the monotonic one, modulo 2^64. */
    uint64_t odd_times;   /* deliveries.odd_times at the last look. */
    uint64_t ask_ms;      /* When the next question is due; 0: none is. */
    uint64_t survey_ms;   /* When the next survey is due; 0: none is. */
    uint64_t surveyed_ms; /* When the last one began; 0: never. */
};

#endif
