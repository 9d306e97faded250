/*
 * The state of a world, for the files that implement it: world.c (creating, running),
 * world_agreement.c, world_age.c (counts that do not begin at 1), world_clock.c, world_process.c
 * (starts and ends), world_faults.c (disks and addresses), world_evictions.c, world_flips.c
 * (flipped bits, and the repair), world_forget.c, world_program.c, world_retention.c (pruning),
 * world_server.c (what `gossip node` does around the library), world_values.c (reads) and
 * world_watch.c (what nodes save and send).
 */
#ifndef GOSSIP_LAB_WORLD_STATE_H
#define GOSSIP_LAB_WORLD_STATE_H

#include "cmd/lab/sim/world/trace.h"
#include "cmd/lab/sim/world/world.h"
#include "gossip/base/splitmix.h"
#include "gossip/base/twin.h"
#include "gossip/format/eviction.h"
#include "gossip/format/token.h"
#include "gossip/library/service.h"
#include "gossip/sync/progress/readiness.h"

constexpr int NARRATION_MAX = 512;
constexpr int JOINS = 2; /* All nodes are told to join these first nodes. */
constexpr int INTRODUCED_MAX = 8;
constexpr int USUAL_JOINS_MAX = JOINS + 1 + INTRODUCED_MAX;
constexpr int PROGRAM_TURN_MS = 100;

#define WORLD_STORE_NAME "node.db"
#define WORLD_SIDE_NAME  "node.db.side"

constexpr uint64_t WORLD_BEGAN_MS = UINT64_C(1800000000000); /* In January 2027. */

/* A node's clocks. At the world's time since_ms, passed_ms of the node's own time had passed. */
struct world_clock {
    uint64_t since_ms;
    uint64_t passed_ms;
    int32_t drift_ppm;
    int64_t skew_ms;       /* How far the wall clock is off. */
    uint64_t monotonic_ms; /* What the monotonic clock showed at time 0, for this process. */
    uint64_t read_ms;      /* What the monotonic clock has last shown. */
};

struct publication_asked {
    struct publication_asked *next;
    uint64_t ticket;
    struct gossip_publication publication; /* Without its once key. Points to the members below. */
    char *key;
    char *seen;
    char *context;
    uint64_t asked_ms;  /* By the node's clock. */
    bool held_seen;     /* As checker_refused() needs it. */
    struct counts held; /* These two are for a plain put, as in struct checker_request. */
    bool was_held_back;
    uint8_t payload[];
};

/* The store that a node uses. It watches each call and passes it on. */
struct watched_store {
    struct gossip_store base;
    struct world_node *node;
};

/* The same for its table. */
struct watched_table {
    struct gossip_table base;
    struct world_node *node;
};

/* Tells the checker of exports, and keeps none. */
struct world_saver {
    struct gossip_saver base;
    struct world_node *node;
    uint64_t size; /* Of the export that is being written. */
};

struct world_inviter {
    char ways[WORLD_WAYS_MAX][GOSSIP_ADDRESS_TEXT_MAX];
    size_t count; /* 0: the node was not invited. */
    uint8_t key[GOSSIP_KEY_SIZE];
};

struct world_node {
    struct gossip_time time;
    struct watched_store watched;
    struct watched_table table;
    struct world_saver saver;
    struct world *world;
    unsigned number;
    enum world_state state;
    struct gossip_identity *identity;
    bool owns_identity;
    struct gossip_identity **former; /* Its identities before renewals. */
    size_t former_count;
    size_t former_capacity;
    bool has_run;
    bool is_observer;
    struct gossip_address address;
    struct gossip_transport *transport;
    struct gossip_store *store; /* With WORLD_MEMORY it outlives the process. */
    struct virtual_disk *disk;
    struct virtual_disk_image *backup;
    struct virtual_disk_image *store_backup;
    bool is_backup_flipped; /* Bits had been flipped when the backup was made. */
    struct gossip *gossip;
    struct splitmix lots;
    struct world_clock clock;
    enum virtual_damage damage; /* What the next restart of its machine does to unsynced writes. */
    unsigned faulted;           /* Bits by operation: these fail now, so it may end with IO. */
    int save_error;      /* Saves fail with this error and save nothing; GOSSIP_OK: they work. */
    int save_error_last; /* The last such error: the process may end with it. */
    bool is_filled;
    bool is_short_of_room; /* Now: its disk was left room bytes. */
    uint64_t room;
    uint64_t other_files;      /* What files beside its store take of its limit. */
    enum checker_disk disk_is; /* What was done to its disk since its last process. */
    bool is_flipped;           /* Bits of it were flipped since it was last opened. */
    uint64_t digest;           /* A digest of what the store held before that. */
    bool was_damaged;          /* Bits were flipped, and no start has read the whole store since. */
    uint64_t hidden;  /* Digest of what a log held before flipped bits cut it short; 0: none. */
    bool is_copy;     /* It is a clone of another node. */
    bool has_double;  /* It is a clone or was cloned, so one of the two has to stop. */
    bool was_stopped; /* Because of its double. Its next start settles which of the two goes on. */
    bool is_retired;  /* It never starts again. */
    unsigned part;    /* Of the network. */
    bool is_apart;    /* It is cut off from all others, whatever heals. */
    struct gossip_address
        joined[JOINS];   /* Where it has met the nodes that it joins, as far as its store knows. */
    bool has_met[JOINS]; /* Whether this process has met them. */
    bool has_old_names;  /* While it was paused, nodes that it was told to join have moved. */
    unsigned introduced[INTRODUCED_MAX]; /* Other nodes that it joins. */
    unsigned introduced_count;
    uint64_t cursor;    /* The last delivery that its program has processed. */
    uint64_t saves;     /* How many it has tried, */
    uint64_t compared;  /* and how many before the checker last read all that is stored. */
    uint64_t held_read; /* Its events at that time, and when it last verified its store. */
    uint64_t held_verified;
    uint64_t busy_until_ms;
    uint64_t awaited_saves; /* How many of its saves that time includes. */
    uint64_t wake_ms;       /* When its gossip runs next, */
    uint64_t chores_ms;     /* and when its server does. */
    size_t heap_place;
    uint64_t ran_ms; /* When it last ran, and (runs) how often within that millisecond. */
    unsigned runs;
    uint64_t refused_ms; /* Within a second from then, (refusals) saves in a row had no room. */
    unsigned refusals;
    uint64_t steps; /* Its share of the same counts of world_stats. */
    uint64_t sent;
    enum readiness_reason verdict; /* The last ones that were counted. */
    enum readiness_reason filled_by;
    uint64_t index_backlog; /* key_index_backlog() at its last run. */
    struct publication_asked *asked_first;
    struct publication_asked *asked_last;
    struct gossip_result last_result;
    uint64_t judged; /* Results of conditions. Those that wait for receipts come late, and do not
                        count. */
    int end_error;   /* Why its last process ended by itself; GOSSIP_OK: it did not. */
    char end_reason[96];
    struct virtual_vfs *vfs; /* Of its program; NULL: that has never started. */
    bool has_program;        /* Which runs now. */
    bool is_called;          /* It begins no new step, because a call of its program waits. */
    uint64_t turn_ms;        /* When it gets its next turn at the latest. */
    unsigned hurried;        /* Milliseconds in a row in which it had too much to do. */
    bool has_left;
    bool is_single_copy;
    bool is_never_restored;
    struct world_twin {
        struct twin base;
        uint8_t author[GOSSIP_ID_SIZE];
        struct twin_range range;
        uint64_t reboots; /* It lasts until the next one. */
    } twin;
    uint64_t reboots;                  /* Of its machine, */
    uint64_t reboots_told;             /* and of those, before its last start. */
    bool is_restored;                  /* It has had a restore that it may not notice. */
    struct gossip_retention retention; /* As in world_keep(); size 0: none. */
    uint64_t prune_every_ms;
    uint64_t prune_ms;           /* It does not prune before then. */
    uint64_t store_max;          /* Of its process. */
    uint64_t had_store_max;      /* The highest of all its processes; UINT64_MAX if one had none. */
    uint64_t started_size;       /* Of its files, when its process began. */
    bool has_late_limit;         /* Its store has yet to come down to that. */
    char *config;                /* As in world_configure(); NULL: it is a bare node. */
    struct world_server *server; /* Of its process; NULL if that is a bare node. */
    bool has_cluster_key;
    bool has_started;             /* At least once. */
    struct world_inviter inviter; /* As in world_keep_inviter(). */
    unsigned *named;              /* As in world_point_name(); NULL: its name is its own. */
    size_t named_count;
    uint64_t started_ms; /* The world's time at the start of its process. */
    uint64_t ended_ms;   /* By world_passed(): when its last process ended, */
    uint64_t down_ms;    /* and for how long none has run, in all. */
};

constexpr int WORLD_CURSORS = 8;

struct cursor_forms {
    struct token whole;
    struct token brief;
};

struct world {
    struct cursor_forms cursors[WORLD_CURSORS];
    struct world_options options;
    const struct gossip_crypto *crypto;
    struct splitmix lots;
    uint64_t now_ms;
    struct trace trace;
    struct gossip_cluster *cluster;
    struct gossip_cluster **renewed; /* The keys after the first one. */
    size_t renewed_count;
    size_t renewed_capacity;
    struct virtual_network *network;
    struct checker *checker;
    struct rogue *rogue; /* NULL: there is none. */
    struct world_node *nodes;
    unsigned count;
    unsigned *heap; /* A heap of node numbers: the node that wakes first is at the top. */
    struct eviction *evictions; /* All that were issued. */
    size_t eviction_count;
    size_t eviction_capacity;
    uint16_t next_port;
    struct world_stats stats;
    struct violation unchecked;   /* The violation of a world without a checker. */
    char obstacle[NARRATION_MAX]; /* Why time stands still; empty: it does not. */
    unsigned last_apart;          /* The node that world_agrees() last found to differ. */
    unsigned last_behind;         /* The node that world_in_step() last found not to be in step. */
    world_narrator *narrator;
    void *narrator_context;
    virtual_network_tap *tap;
    void *tap_context;
    world_application *application;
    void *application_context;
    struct world_node *awaited; /* By world_kill_at_work() or world_begin_call(). */
    world_listener *listener;
    void *listener_context;
    world_after_run *after_run;
    void *after_run_context;
    struct world_program program; /* start is NULL: there is none. */
};

/* world.c */
void world_narrate(struct world *world, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void world_set_wake(struct world *world, struct world_node *node, uint64_t wake_ms);

/* Something has arrived for node: it runs as soon as its disk allows. */
void world_wake(struct world *world, struct world_node *node);

/* Removes the first publication that node was asked for. */
void world_drop_asked(struct world_node *node);

/* The checker, if it watches node; else NULL. It checks events, and observers keep none. */
struct checker *world_checker_of(const struct world_node *node);

/* Tells the checker whether node is ready, before it judges what node shows or writes. */
static inline void world_tell_readiness(const struct world_node *node)
{
    const struct gossip *gossip = node->gossip;

    /* A batch that makes the node ready may also hold writes from before that moment. */
    if (gossip != nullptr)
        checker_set_lacking(node->world->checker, node->number,
                            !readiness_has_values(gossip->node) ||
                                (gossip->is_saving && !gossip->had_values));
}

static inline struct checker_standing world_standing(const struct world_node *node)
{
    const struct gossip_node *core = node->gossip->node;

    return (struct checker_standing){.is_out = core->has_left || core->standing.end != nullptr,
                                     .is_full = core->space.is_read_only || core->space.is_at_limit,
                                     .hears_peer = readiness_judges_from_ms(core) == UINT64_MAX,
                                     .had_peer = node->gossip->conditions.judged_ms == UINT64_MAX,
                                     .running_ms = core->now_ms - core->lasting.start.ms};
}

/* Whether the node is between two runs. A node that waits for its disk is in the middle of one. */
static inline bool world_can_be_told(const struct world_node *node)
{
    return node->state == WORLD_UP && !virtual_network_is_held(node->world->network, node->number);
}

/* Adds a node, which is down. identity is lent; NULL: the node gets a new one. */
struct world_node *world_add_node(struct world *world, struct gossip_identity *identity);
void world_take_address(struct world *world, struct world_node *node);

/* world_age.c, for options.counted: world_age_store() makes the store of a new node as if it had
 * started that often; world_age_node() raises the other counts before each run. */
void world_age_store(struct world_node *node);
void world_age_node(struct world_node *node);

/* world_clock.c: world_passed() is how much of its own time has passed for node. world_time_of() is
 * how much of the world's time passes while ms pass for node, rounded up. */
extern const struct gossip_time_ops world_time_ops;
uint64_t world_passed(const struct world_node *node);
uint64_t world_time_of(const struct world_node *node, uint64_t ms);

struct world_node *world_node_of_time(struct gossip_time *time);

/* world_forget.c: replaces the open store of node by one without events and clocks. After an error
 * none may be open. */
int world_forget(struct world_node *node);

/* world_program.c. All do nothing without a program. The process may end in the first two. */
void world_start_program(struct world_node *node);
void world_turn_program(struct world_node *node);
void world_end_program(struct world_node *node);

/* Frees the disk of node, unless its program still has a file open there. */
void world_destroy_disk(struct world_node *node);

/* Shows the events after node->cursor to the application, and leaves them to the program. */
int world_follow_events(struct world_node *node);

/* Who the world is when it publishes. */
enum requester world_requester(const struct world *world);

/* world_server.c. world_open_server() fills in the options of a configured node, whose store is
 * open. *ret_without gets bits of enum without. The others do nothing at a bare node. world_serve()
 * does what a real node does between runs of its gossip; the process may end. */
void world_open_server(struct world_node *node, struct gossip_options *options,
                       unsigned *ret_without);
void world_begin_serving(struct world_node *node);
void world_serve(struct world_node *node);
void world_close_server(struct world_node *node);
void world_note_move(struct world_node *node);

/* world_evictions.c: the key that the cluster has now; and a node has removed expired members. */
const struct gossip_cluster *world_newest_key(const struct world *world);
void world_note_expired(struct world_node *node);
void world_note_eviction(struct world *world, const struct eviction *eviction); /* Copies it. */

/* world_retention.c: prunes a slice if world_keep() says so. The process may end. */
void world_go_on_pruning(struct world_node *node);

extern const struct gossip_saver_ops world_saver_ops;

/* world_values.c: whether a program can read at node now; and whether its read has succeeded. A
 * process ends when it cannot read its store. */
bool world_can_read(const struct world_node *node);

/* The waiter of a store (sqlite_waiter.h). It reads a key, which must be as before the batch. */
[[nodiscard]] int world_read_during_sync(void *node, int (*sync)(void *file), void *file);
bool world_end_read(struct world_node *node, int error);

/* world_watch.c */
extern const struct gossip_store_ops world_watched_ops;      /* Over the memory store, */
extern const struct gossip_store_ops world_watched_disk_ops; /* over SQLite on a disk, */
extern const struct gossip_store_ops world_watched_observer_ops;
extern const struct gossip_table_ops world_watched_table_ops;
struct twin *world_twin(struct world_node *node);             /* For lifecycle_create(). */
extern const struct gossip_table_ops world_limited_table_ops; /* With store_max or has_reserve. */
void world_trace_record(struct trace *trace, const struct gossip_record *record);
bool world_overhear(void *context, unsigned from, unsigned to,
                    const struct gossip_datagram *datagram);

/* world_process.c */
void world_end_process(struct world_node *node);

/* A process has ended by itself, or could not start. That is a violation, unless a fault that was
 * made on purpose explains the error. */
void world_died(struct world_node *node, const char *doing, int error, const char *explanation);
void world_set_deadline(struct world_node *node);
void world_note_delay(struct world_node *node); /* How long the disk takes. */

/* world_flips.c: world_look_after() verifies and repairs a node before its start if bits were
 * flipped. world_find_evidence() tells whether the node can find out from its open store that the
 * store was set back. */
void world_look_after(struct world_node *node);
int world_find_evidence(struct world_node *node, bool *ret_any);

/* A new disk with the files of disk; with durable_only, as a loss of power would leave them. */
struct virtual_disk *world_copy_disk(const struct virtual_disk *disk, bool durable_only);

/* world_process.c: restarts the machine of a node that is down, if it has lost power. */
void world_mend_crash(struct world_node *node);

/* world_faults.c: what happens to unsynced writes, in words. */
const char *world_damage_name(enum virtual_damage damage);

/* The first node that has not left and was not evicted or retired; 0 if there is none. All nodes
 * are told to join the first two nodes; if both are gone, they are told to join this one too. */
unsigned world_first_member(const struct world *world);

/* world_faults.c: opens the SQLite store of a node that is down, as a verb does. */
int world_open_files(struct world_node *node, struct gossip_store **ret_store);

/* Tells all bare nodes the present addresses of the nodes that they were told to join. */
void world_tell_names(struct world *world);

#endif
