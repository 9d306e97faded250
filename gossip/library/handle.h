/*
 * struct gossip, the handle that programs hold: the core, and the state of each module of this
 * folder. With it come the clocks, and the checks with which each call begins.
 */
#ifndef GOSSIP_HANDLE_H
#define GOSSIP_HANDLE_H

#include "gossip/floors/arrivals.h"
#include "gossip/library/admin/member_lag.h"
#include "gossip/library/admin/ways.h"
#include "gossip/library/disk/floor_export.h"
#include "gossip/library/disk/lost_files.h"
#include "gossip/library/disk/room.h"
#include "gossip/library/disk/side_file.h"
#include "gossip/library/event_copy.h"
#include "gossip/library/notices.h"
#include "gossip/library/reads/alive.h"
#include "gossip/library/reads/cursor.h"
#include "gossip/library/writes/conditions.h"
#include "gossip/library/writes/queue.h"
#include "gossip/library/writes/ttl.h"
#include "gossip/library/writes/unconfirmed.h"
#include "gossip/state/state.h"

struct gossip {
    struct gossip_options options;
    struct gossip_address *joins; /* A copy of the addresses to join; options.joins points to it. */
    struct gossip_address advertised; /* The same for options.advertised. */
    struct ways ways;
    struct gossip_node *node;
    int failed;              /* The error that has stopped it for good. */
    unsigned no_memory;      /* Batches in a row that were dropped. */
    struct gossip_side side; /* As it was last written. */
    bool has_side;
    struct own_twin twin;
    struct census *census;             /* NULL until somebody counts keys. */
    struct held_when_asked *last_held; /* waiting_puts.c. The next put may share it. */
    uint64_t noted_ticket;             /* All puts up to this one that still wait have theirs. */
    uint64_t saved_have;               /* The last own event of its epoch that is in the store. */
    bool is_saving;                    /* See host_is_saving(). */
    bool had_values;                   /* The node was complete before the present batch. */
    bool was_filled;                   /* It had ever been so by then. */
    struct inflow {
        uint64_t progress; /* A number that changes while events or a floor arrive, */
        uint64_t moved_ms; /* and when it was last seen to. */
    } inflow;
    bool is_stale; /* The node is ahead of the store and must be made again. */
    uint64_t deadline_ms;
    uint64_t checks; /* Virtual worlds set 1: the node then checks its state after each batch. */

    struct publication *first; /* Publications; those in the present batch come first. */
    struct publication *last;
    struct publication *next; /* The first one that is not in a batch yet. */
    size_t waiting;
    size_t leavings; /* So many of them are calls of gossip_leave(). */
    struct {
        size_t waiting;
        size_t bytes;
        size_t unconfirmed; /* With those that are not saved yet. */
    } shares[HOST_SHARES];
    uint64_t ticket;
    struct conditions conditions;
    struct unconfirmed unconfirmed;
    struct results results[REQUESTER_TTL];
    enum requester requester; /* Of the publications that come now. */
    unsigned share;
    unsigned held_share; /* See host_hold_share(). */
    uint64_t request;
    bool was_incomplete; /* As in the publication whose result was popped last. */

    struct notices notices;
    struct notices *logged; /* A second queue of them, for a server's log; or NULL. */

    bool is_told_incomplete; /* See notice_reading(). */
    bool is_ahead; /* The application was told that our stamps are ahead of the wall clock. */

    /* disk/room.h explains these. */
    bool read_only;
    bool is_start_unsaved; /* This start had no room to be saved: nothing is sent. */
    bool has_sent_rest;    /* See host_send_rest(). */
    bool is_batch_urgent;  /* The batch removes or admits a member, so it may use the reserve. */
    bool is_told_full;     /* The last notice about the disk says that it is full. */
    uint64_t rebuild_ms;   /* A stale node has found no descriptor: it tries again then. */
    uint64_t full_saves;   /* Saves that have found no room. */
    uint64_t saved_boot;   /* The boot of this start, when it is saved; 0: it is not. */

    size_t index_every;        /* As in struct gossip_node_config. */
    size_t pack_least;         /* The same. */
    uint64_t index_retry_ms;   /* The index of keys had no room: do not save it before then. */
    uint64_t sweep_retry_ms;   /* The same for removing what a taken floor has left. */
    uint64_t returns_retry_ms; /* The same for saving that a member is back. */

    uint64_t expiry_ms;  /* Look for members that have expired no sooner. */
    uint64_t hearing_ms; /* Since when member_expiry_hears_most() holds; 0: it does not. */
    /* For a node without the right to remove them: returns the cluster's key, or NULL. */
    struct {
        struct gossip_cluster *(*read)(void *context);
        void *context;
    } key_reader;

    struct gossip_retention retention; /* options.retention points here. */
    struct floor_export floor_export;
    struct room room;
    struct lost_files lost_files;
    struct arrivals arrivals;
    struct ttl ttl;
    struct newest_clocks newest_clocks;
    struct alive alive;
    struct gossip_reader *readers; /* Also those of views and watches. */
    struct prefix_cache
        *prefix_cache; /* What those share: prefix_cache.c. NULL until it is needed. */
    uint64_t runs;     /* Calls of gossip_run(). */
    bool has_popped;   /* The program uses gossip_event_pop(). */

    size_t exports;          /* Open exports. Nothing is pruned meanwhile, */
    uint64_t exports_end_ms; /* unless none of them is read until then. */

    struct gossip_marker suspect; /* The event that ended the last process; zero: none. */
    bool is_handing_out;          /* The marker names an event. */
    uint8_t *poison;              /* Hashes of the events that are skipped. */
    size_t poison_count;          /* The number of these hashes. */

    uint64_t after;                   /* Delivery number of the event popped last. */
    uint64_t started_at;              /* The last delivery number at the start. */
    uint8_t epoch[GOSSIP_EPOCH_SIZE]; /* Our epoch at the start. */
    uint64_t set_back; /* The first delivery number that may have changed because the store was set
                          back. 0: none, or the application has got there. */
    bool has_noted;    /* consumer_note() has saved this in this run. */
    struct cursor cursor; /* Of gossip_event_pop(). Empty until the program uses cursors. */
    struct floor_marks popped_floor; /* The floor when gossip_event_pop() last looked at it. */
    struct event_copy popped;
    struct event_copy shown;    /* For gossip_event_get() and gossip_event_after(). */
    struct gossip_vclock clock; /* Of the event shown last. */
    struct gossip_stats past;   /* Of nodes that were replaced. */
    struct gossip_stats saved;  /* Of this node, at its last commit. What a batch has made counts
                                   only when it is saved. */
};

/* The monotonic clock, and the wall clock. */
uint64_t handle_now_ms(const struct gossip *gossip);
uint64_t handle_wall_ms(const struct gossip *gossip);

/* An input for the core, with the present times. */
struct gossip_input handle_input(struct gossip *gossip, enum gossip_input_kind kind);

/* Tells the time to a node with a network. An idle one may not have run for long. */
int handle_step_time(struct gossip *gossip);

/* Saves a number under a name, in a commit of its own. Errors as of the store. */
[[nodiscard]] int handle_save_number(struct gossip_store *store, const char *name, uint64_t number);

/* Whether the store's files have lost their names, and are not rescued: disk/lost_files.h. */
bool handle_is_stranded(const struct gossip *gossip);

/* Whether the node must send nothing, because its next start may not remember this one. */
bool handle_is_mute(const struct gossip *gossip);

/* The error that has stopped the node for good, or CHILD. */
int check_usable(const struct gossip *gossip);

/* Whether the node can take records in. FULL, and the errors of check_readable(). */
int check_writable(const struct gossip *gossip);

/* The same for an eviction, which may use the store's reserve. */
int check_reserve(const struct gossip *gossip);

#endif
