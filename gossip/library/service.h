/*
 * What a gossip consists of, for the files of this folder.
 */
#ifndef GOSSIP_SERVICE_H
#define GOSSIP_SERVICE_H

#include "gossip/floors/arrivals.h"
#include "gossip/library/host.h"
#include "gossip/library/disk/floor_export.h"
#include "gossip/library/notices.h"
#include "gossip/library/reads/cursor.h"
#include "gossip/library/disk/room.h"
#include "gossip/library/writes/ttl.h"
#include "gossip/library/writes/unconfirmed.h"
#include "gossip/state/state.h"

/* Who gets the result of a publication. */
enum requester { REQUESTER_PROGRAM, REQUESTER_SERVER, REQUESTER_TTL };

struct results {
    struct publication *first;
    struct publication *last;
};

/* A publication. It waits, then it is in a batch that is not saved yet, and then it holds its
 * result. So a result needs no more memory and cannot fail. */
struct publication {
    struct publication *next;
    struct gossip_result result; /* Has its ticket from the start. */
    struct publish_terms *terms; /* NULL: a plain event. */
    enum requester requester;
    unsigned share;                /* As of host_serve(). */
    struct completion *completion; /* Of a post; else NULL. */
    uint64_t received_by;          /* As in struct gossip_publication. */
    bool follows_leaving; /* It was asked for after gossip_leave(), and so writes nothing. */
    uint64_t timeout_ms;
    uint64_t due_ms; /* Once it is saved: the end of that time. */
    size_t size;
    size_t once_size;  /* 0: it has no once key. */
    uint8_t payload[]; /* Followed by the once key. */
};

/* A copy of a stored event. */
struct event_copy {
    struct gossip_event_record record; /* Its pointers lead to seal and memory. */
    uint8_t seal[GOSSIP_SIGNATURE_SIZE];
    uint8_t *memory; /* The body. */
    size_t capacity;
};

struct gossip {
    struct gossip_options options;
    struct gossip_address *joins; /* A copy of the addresses to join; options.joins points to it. */
    struct gossip_address advertised; /* The same for options.advertised. */
    struct gossip_node *node;
    int failed;              /* The error that has stopped it for good. */
    unsigned no_memory;      /* Batches in a row that were dropped. */
    struct gossip_side side; /* As it was last written. */
    bool has_side;
    uint64_t saved_have; /* The last own event of its epoch that is in the store. */
    bool is_stale;       /* The node is ahead of the store and must be made again. */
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
    struct unconfirmed unconfirmed;
    struct results results[REQUESTER_TTL];
    enum requester requester; /* Of the publications that come now. */
    unsigned share;

    struct notices notices;
    struct notices *logged; /* A second queue of them, for a server's log; or NULL. */

    bool is_ahead; /* The application was told that our stamps are ahead of the wall clock. */

    bool read_only;
    uint64_t retry_ms;
    uint64_t retry_after_ms; /* 0 until the disk is full for the first time. */
    uint64_t freed_ms;       /* When there was room again. */
    bool is_told_full;       /* The last notice about the disk says that it is full. */
    uint64_t remake_ms;      /* A stale node has found no descriptor: it tries again then. */
    uint64_t falls;          /* Saves that have found no room. */
    bool is_uncounted;       /* This start is not saved, for lack of room: nothing is sent. */
    uint64_t counted_boot;   /* The boot of this start, when it is saved; 0: it is not. */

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
    struct arrivals arrivals;
    struct ttl ttl;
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

/* Like gossip_create(), but saves the index of keys after so many events. Simulations use a small
 * number, so that a few events fill several levels of it. pack_least is as in struct
 * gossip_node_config; 0: as usual. */
int service_create(const struct gossip_options *options, size_t index_every, size_t pack_least,
                   struct gossip **ret_gossip);

/* Saves a number under a name, in a commit of its own. Errors as of the store. */
int store_save_number(struct gossip_store *store, const char *name, uint64_t number);

/* Whether each of these addresses can be sent to. */
bool joins_are_valid(const struct gossip_address *joins, size_t count);

/* The monotonic clock. */
uint64_t service_now_ms(const struct gossip *gossip);

/* Tells the time to a node with a network. An idle one may not have run for long. */
int service_step_time(struct gossip *gossip);

/* Does all work on the index of keys that is due. The batch must be saved. DAMAGED, IO, NOMEM. */
int service_complete_index(struct gossip *gossip);

/* Replaces a node that is ahead of its store by a new one, made from the store. Of the old node's
 * batch, nothing but requests for events has been sent. If this fails, the old node stays, marked
 * as stale. */
int service_make_again(struct gossip *gossip);

/* Survives running out of memory twice in a row: drops the batch, keeps the publications, and lets
 * the next run make the node again. Any other error stops the node, and is returned. */
int service_survive(struct gossip *gossip, int error);

/* Makes the node read-only because the disk is full. If this happens soon after a try found room,
 * the room was enough for the try but not for a batch. Then the next try comes later.
 * is_floor: a floor was being taken. */
int service_fall_read_only(struct gossip *gossip, bool is_floor);

/* Reads a program's struct. False if its size is wrong. */
bool retention_read(const struct gossip_retention *given, struct gossip_retention *ret_retention);

/* Whether something in this process needs the oldest events for a moment. */
bool retention_must_wait(const struct gossip *gossip, bool ignores_exports);

/* Saves a slice of what concerns the floor, right after a batch. DAMAGED, IO, NOMEM. */
bool retention_has_work(const struct gossip *gossip);
int retention_work(struct gossip *gossip);

/* Whether the next publication is to be written. Ends it if it is withdrawn. */
bool queue_begin_next(struct gossip *gossip);

/* Whether the next publication is a leaving that must wait, because the node may have a fork. */
bool queue_awaits_mending(const struct gossip *gossip);

/* Whether publications wait behind such a leaving, although they could have their results; and puts
 * those before it. */
bool queue_can_overtake(const struct gossip *gossip);
void queue_overtake(struct gossip *gossip);

/* Turns the first publication into its result. */
void queue_finish_first(struct gossip *gossip, const struct gossip_result *result);

/* Queues a publication's result for its requester. */
void queue_hand_out(struct gossip *gossip, struct publication *publication);

/* Like gossip_result_pop(). */
int queue_pop_result(struct gossip *gossip, enum requester requester,
                     struct gossip_result *ret_result);

/* Asks for the delete of one value of key, whose time is over. LIMIT, NOMEM. */
int queue_expire(struct gossip *gossip, const char *key, struct gossip_dot dot, uint32_t tag,
                 uint64_t ttl_ms);

/* Frees all publications and results. */
void queue_clear(struct gossip *gossip);

/* The error that has stopped the node for good, or CHILD. */
int check_usable(const struct gossip *gossip);

/* Whether the node can take records in. FULL, and the errors of check_readable(). */
int check_writable(const struct gossip *gossip);

/* The same for an eviction, which may use the store's reserve. */
int check_reserve(const struct gossip *gossip);

/* Give the node a signed record, and the renewal and secret of a cluster's key if it has any. They
 * are saved by the next run. EXISTS (the node has the record), FORGED, LIMIT, and the errors of a
 * step. */
int own_records_take(struct gossip *gossip, const uint8_t *bytes, size_t size);
int own_records_take_cluster(struct gossip *gossip, const struct gossip_cluster *cluster);

/* Call one of these right after the node has taken a record that this process has made: the second
 * for a revocation. NOMEM. */
int own_records_push(struct gossip *gossip, const uint8_t id[GOSSIP_ID_SIZE]);
int own_records_note_revocation(struct gossip *gossip, const uint8_t id[GOSSIP_ID_SIZE]);

/* Ends an alarm at this node. The next run saves that. NOMEM. */
int own_records_dismiss(struct gossip *gossip, const struct signed_record *record);

/* Copies the record of an event. NOMEM. */
int event_copy_take(struct event_copy *copy, const struct gossip_event_record *record);
void event_copy_clear(struct event_copy *copy);

/* Copies a stored event. NOT_FOUND, PRUNED, IO, DAMAGED, NOMEM. */
int event_copy_read(struct gossip *gossip, struct gossip_dot dot, struct event_copy *copy);

/* Copies the first event after a delivery number. Returns 1 or 0. IO, DAMAGED, NOMEM. */
int event_copy_after(struct gossip *gossip, uint64_t after, struct event_copy *copy);

/* Reads the frame of an event. If it is not the one shown last, it is copied to other. */
int event_frame_read(struct gossip *gossip, struct gossip_dot dot, struct event_copy *other,
                     const struct event_copy **ret_copy, struct frame *ret_frame);

/* Applications get neither the node's own kinds of events nor contested ones. They get kinds that
 * only a later version knows, and judge these themselves. */
bool event_is_for_applications(const struct gossip_event *event);

/* Fills ret_event from a copy. Its clock is written to clock. Errors as of context_of(). */
int event_show(struct gossip *gossip, const struct event_copy *copy, struct gossip_vclock *clock,
               struct gossip_event *ret_event);

struct archive_block;

/* Gives a block to the node of a gossip without transport, and commits when the batch is full.
 * Counts blocks that the node refuses in *refused. */
int import_block(struct gossip *gossip, const struct archive_block *block, uint64_t *refused);

/* Commits what the node has made of the blocks so far. */
int import_commit(struct gossip *gossip);

#endif
