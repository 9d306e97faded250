/*
 * Wrappers: stores that pass each call on to another store. A call is one value, so a wrapper needs
 * only one function around all of them.
 */
#ifndef GOSSIP_STORE_WRAPPER_H
#define GOSSIP_STORE_WRAPPER_H

#include "gossip/base/builtin_store.h"

/* A call with its arguments. kind tells which of them are set. */
struct store_call {
    enum gossip_store_call kind;
    struct gossip_store *inner;
    const struct gossip_record *records; /* SAVE */
    size_t count;
    uint32_t author; /* READ, HAS */
    uint64_t first;  /* READ; HAS: seq; FOLLOW: after. */
    uint64_t last;
    const uint8_t *once;        /* FIND_ONCE */
    gossip_record_visit *visit; /* LOAD, READ, FOLLOW, FIND_ONCE */
    void *context;
    uint8_t *ret_fingerprint;
    struct gossip_side *ret_side;
    const struct gossip_side *side;
    struct gossip_marker *ret_marker;
    const struct gossip_marker *marker;
    const char *path;

    /* Totals since the call began, over all its runs. */
    uint64_t moved_records; /* Saved, or shown. */
    uint64_t moved_bytes;   /* The size of their fields. */
    bool is_answered;       /* The result is that of visit. */
};

/* Passes the call on to the inner store, once. */
int store_call_run(struct store_call *call);

struct wrapper;
typedef int wrapper_around(struct wrapper *wrapper, struct store_call *call);

/* A wrapper embeds this as its first member. */
struct wrapper {
    struct builtin_store builtin;
    struct gossip_store_ops ops; /* NULL for what the inner store cannot do. */
    struct gossip_store *inner;
    wrapper_around *around;
};

/* Fills a wrapper, which the caller has allocated with malloc(). Closing the wrapper frees it and
 * closes inner. */
void wrapper_start(struct wrapper *wrapper, struct gossip_store *inner, wrapper_around *around);

#endif
