/*
 * A virtual world: any number of nodes run the shipped code unchanged, on a virtual network,
 * virtual disks and virtual clocks. One seed decides everything, and nothing waits for real time.
 * The checker (checker.h) watches every step.
 *
 * Nodes are numbered from 0 and called n1, n2 ... All times are in milliseconds of the world.
 *
 * The same seed gives the same run, byte for byte, with any compiler. For that, code in the world
 * keeps these rules:
 *
 *   - Only one world uses SQLite at a time, because SQLite's random numbers belong to the whole
 *     process.
 *   - The store locks exclusively, so that the log's index stays on the virtual disk.
 *   - There is no floating point, and nothing is sorted by address.
 *   - A C statement draws at most one random number, because compilers evaluate the arguments of a
 *     call in different orders.
 *   - Simultaneous datagrams arrive in the order sent, and nodes wake in the order of their
 *     numbers.
 */
#ifndef GOSSIP_LAB_WORLD_H
#define GOSSIP_LAB_WORLD_H

#include "cmd/base/text.h"
#include "cmd/lab/sim/checker/checker.h"
#include "gossip/gossip.h"
#include "gossip/state/floor.h"
#include "gossip/state/readiness_reason.h"
#include "store/virtual/virtual_disk.h"
#include "transport/virtual/virtual.h"

enum world_store {
    WORLD_MEMORY, /* The memory store. It behaves like a disk that never fails. */
    WORLD_SQLITE, /* SQLite on a virtual disk. */
};

enum world_crypto {
    WORLD_STANDIN,
    WORLD_SODIUM,
};

/* What all nodes together may do in a whole run; 0: any amount. More violates INVARIANT_BOUNDS,
 * also in a world without a checker. */
struct world_budget {
    uint64_t steps;
    uint64_t datagrams;
};

struct world;
struct rogue;

/* A member that is no node of the world, and may lie. It has a host of its own on the network and
 * with the checker. The product has none: tests bring it (tests/campaign/rogue.h). */
struct rogue_ops {
    struct rogue *(*create)(struct world *world, unsigned host);
    void (*destroy)(struct rogue *rogue);
    uint64_t (*due)(const struct rogue *rogue); /* When it acts next; UINT64_MAX: it is silent. */
    void (*run)(struct rogue *rogue);           /* Acts, if it is time. */
    void (*hear)(struct rogue *rogue);          /* Takes what has come for it. */

    /* Some node has sent this datagram, which may be sent again one day. */
    void (*record)(struct rogue *rogue, unsigned to, const struct gossip_address *from,
                   const struct gossip_datagram *datagram);
};

struct world_options {
    uint64_t seed;
    unsigned nodes;     /* How many nodes there are at the start. */
    unsigned nodes_max; /* The most nodes that there can be, clones included. 0: twice nodes, and
                           one more. */
    enum world_store store;
    uint64_t observers; /* Bits by number: these keep no events, use the file store, and are not
                           watched by the checker. */
    enum world_crypto crypto;
    uint32_t period_ms; /* This and the next four are as in gossip_options. */
    uint32_t payload_max;
    uint32_t fanout;
    enum gossip_peer_choice choice;
    bool unconnected; /* No node is told of another. */
    bool joins_once; /* A node is not told again to join a node that it has met: its store must know
                        the address. */
    uint64_t checkpoint_pages; /* SQLite copies its log into the database once the log has so many
                                  pages; 0: as shipped. */
    uint64_t counted; /* New nodes start with these counts of boots, deliveries and boxes. */
    bool unchecked;   /* There is no checker. */
    bool stopped;     /* world_create() does not start the nodes. */
    /* Steps between two examinations of all stores; 0: 50 for each node, and at least 1000. */
    uint64_t examine_every;
    bool goes_on; /* The run goes on after a violation; from then on the checker judges nothing. */
    uint64_t budgets[GOSSIP_BUDGETS_ROOM]; /* As in gossip_options. */
    uint32_t pack_least;  /* Most processes pack lists of so many authors; 0: as real nodes. */
    uint32_t index_every; /* Most processes save their index of keys after so many events; 0: as
                             shipped. */
    unsigned keys;        /* Campaigns and the rogue write the first so many of world_key(). */
    uint64_t absent_ms;   /* As in gossip_options. */
    uint64_t store_max;   /* The same; only for WORLD_SQLITE. */
    uint64_t store_spare; /* The same. */
    bool has_reserve;     /* SQLite holds room back for a full disk, also without store_max. */
    uint64_t rate_max;    /* As in gossip_options. */
    uint32_t expiry_s;    /* If not 0, nodes that are added expire, and the first ones may evict. */
    uint64_t never_restored; /* Bits by number, modulo 64: these have GOSSIP_NEVER_RESTORED. */
    unsigned without;        /* Bits of enum without. */
    bool forgets; /* Nodes start without their clocks and events, and write at once. Needs unchecked
                     and WORLD_SQLITE. */
    const struct rogue_ops *rogue; /* NULL: there is no rogue beside the nodes. */
    struct world_budget budget;
};

enum world_state {
    WORLD_DOWN,
    WORLD_UP,
    WORLD_PAUSED, /* As by SIGSTOP: nothing runs, and datagrams wait. */
};

/* How often each thing was done to the world. The network and the disks have their own counts. */
struct world_stats {
    uint64_t steps;       /* How often a node has run. */
    uint64_t sent;        /* Datagrams of nodes; the rogue is none. */
    uint64_t sent_hash;   /* Over their bytes and times. */
    uint64_t packed_sets; /* Words of packed mentions that were saved. */
    uint64_t starts;
    uint64_t kills;
    uint64_t stops;
    uint64_t deaths; /* Processes that ended by themselves, with an error. */
    uint64_t pauses;
    uint64_t clock_jumps;
    uint64_t clock_drifts;
    uint64_t backups;
    uint64_t restored;           /* Disks set back as a whole machine is, */
    uint64_t restored_databases; /* set back except for the side file, */
    uint64_t copied_back;        /* restored by copying: all files are new ones, */
    uint64_t copied_over;        /* restored by copying over the files that are there. */
    uint64_t clones;
    uint64_t short_cursors;
    uint64_t put_away;
    uint64_t flips;          /* How often bits were flipped. */
    uint64_t flips_harmless; /* Of those: the store still held the same, */
    uint64_t flips_set_back; /* the log ended earlier, so the last commits were gone, */
    uint64_t rebuilt;        /* or the store was rebuilt from what could be verified. */
    uint64_t moves;
    uint64_t beacons;
    uint64_t evictions;
    uint64_t exports; /* Before floors. */
    uint64_t refused; /* Publications that ended with an error. */
    uint64_t published;
    uint64_t table_saves;
    uint64_t table_saves_failed;
    uint64_t floors[FLOOR_REASONS];       /* Floors that were taken, by their reason. */
    uint64_t verdicts[READINESS_REASONS]; /* How often each rule of readiness began to apply. */
    uint64_t absence_saves;               /* Saves of nothing but how long members are away. */
    uint64_t address_saves;               /* The same for a new address of a peer. */
};

/* Creates the nodes and starts them; each but the first joins the first two. Ends the process if
 * there is no memory. A node that cannot start is a violation. Only one world with SQLite can exist
 * at a time, because SQLite's random numbers belong to the process. */
struct world *world_create(const struct world_options *options);
void world_destroy(struct world *world);

unsigned world_nodes(const struct world *world);
uint64_t world_now(const struct world *world);
enum world_state world_state(const struct world *world, unsigned node);
struct gossip *world_gossip(struct world *world, unsigned node); /* NULL while it is down. */

/* The error with which the last process of node ended by itself; GOSSIP_OK: it did not. */
int world_end_error(const struct world *world, unsigned node);
struct virtual_network *world_network(struct world *world);
struct virtual_disk *world_disk(struct world *world, unsigned node);  /* NULL: it has none. */
struct gossip_store *world_store(struct world *world, unsigned node); /* NULL: it is not open. */
struct checker *world_checker(struct world *world);                   /* NULL if unchecked. */
struct gossip_address world_address(const struct world *world, unsigned node);
const struct gossip_identity *world_identity(struct world *world, unsigned node);
const struct gossip_cluster *world_cluster(const struct world *world);

/* The first violation. Its invariant is NONE as long as there is none. */
const struct violation *world_violation(const struct world *world);
bool world_is_sound(const struct world *world);

/* Whether time has stopped: after a violation (unless goes_on), or after a node has run without
 * end. Calls that let time pass then return at once. */
bool world_stands_still(const struct world *world);

/* A hash of everything that has happened so far. */
uint64_t world_trace(const struct world *world);

/* narrator gets a line of text for each thing that is done and each notice; NULL: nobody does. */
typedef void world_narrator(void *context, uint64_t time_ms, const char *line);
void world_set_narrator(struct world *world, world_narrator *narrator, void *context);

/* tap gets each datagram before the network does, and returns whether to lose it. The rogue has the
 * number UINT_MAX. NULL: there is no tap. */
void world_set_tap(struct world *world, virtual_network_tap *tap, void *context);

/* application gets each event that a node shows its program. The node then counts it as processed.
 * NULL: nobody gets it. */
typedef void world_application(void *context, unsigned node, const struct gossip_event *event);
void world_set_application(struct world *world, world_application *application, void *context);

/* after_run is called after each run of a node. NULL: nobody is. */
typedef void world_after_run(void *context, unsigned node);
void world_set_after_run(struct world *world, world_after_run *after_run, void *context);

/* listener gets the result of each publication of the world. NULL: nobody does. */
typedef void world_listener(void *context, unsigned node, const struct gossip_result *result);
void world_set_listener(struct world *world, world_listener *listener, void *context);

/* A program that runs at each node. It has the node's results, notices and gossip_event_pop() for
 * itself. If start or turn fails, the process ends. end is called for each start that succeeded. */
struct world_program {
    int (*start)(void *context, unsigned node, struct gossip_time *time, const char *vfs);
    int (*turn)(void *context, unsigned node);
    void (*end)(void *context, unsigned node);
    void *context;
};

/* Call it before any node starts. Needs unchecked and WORLD_SQLITE. program is copied. */
void world_set_program(struct world *world, const struct world_program *program);

/* For gossip/sim.h. time is what start got. */
void world_wake_program(struct gossip_time *time, uint32_t ms);
bool world_is_disk_broken(struct gossip_time *time);

/* Lets time pass until the process of node does not wait for its disk. False if it does not run
 * then. After a call of its program from outside, call world_end_call(). */
bool world_begin_call(struct world *world, unsigned node);
void world_end_call(struct world *world, unsigned node);

/* Why the last process of node ended by itself, in words. */
const char *world_end_reason(const struct world *world, unsigned node);

/* Why time has stopped without a violation; empty: it has not. */
const char *world_obstacle(const struct world *world);

/* Lets time pass. */
void world_run(struct world *world, uint64_t ms);

/* Lets time pass until check returns true. Returns false if that takes longer than ms. */
typedef bool world_check(struct world *world);
bool world_run_until(struct world *world, world_check *check, uint64_t ms);
/* Whether all members that are up hold all events that exist, and the same ones. */
bool world_agrees(struct world *world);
/* Whether they also have the same records, and each knows from an alive peer that it is in step. */
bool world_in_step(struct world *world);

/* Asks node to publish. The result comes as time passes. False if node is down or accepts no more.
 * Everything is copied. */
bool world_publish_with(struct world *world, unsigned node,
                        const struct gossip_publication *publication);

/* The result that node has returned last. */
struct gossip_result world_last_result(const struct world *world, unsigned node);

/* How many publications of node have no result yet. */
size_t world_asked(const struct world *world, unsigned node);

/* Publishes and waits for the result. Time passes only if node has just started and still asks its
 * peers. Returns the error of the result; STOPPED if there is none. */
int world_tell_with(struct world *world, unsigned node,
                    const struct gossip_publication *publication);

/* Reads whatever values node has, for the checker to compare. With GOSSIP_MATCH_KEY, *ret_context
 * is the key's context, the caller's to free; NULL is allowed. False if node is not up or cannot
 * answer yet. If its store fails, its process ends. */
bool world_read(struct world *world, unsigned node, const struct gossip_query *query,
                char **ret_context);

/* Writes the key with this number, and returns it. Some keys begin with others, some are not ASCII,
 * and some are as long as a key can be. */
const char *world_key(unsigned number, char ret_key[GOSSIP_VALUE_KEY_MAX + 1]);

/* Reads a counter as world_read() reads values. *ret_error gets that of gossip_sum(). */
bool world_read_sum(struct world *world, unsigned node, const char *key, int64_t *ret_sum,
                    int *ret_error);

/* The end check of checker_finality(), at each node that takes part. Call it when they agree. */
void world_judge_finality(struct world *world);

/* From its next start on, node runs as `gossip node` does with these lines in its configuration
 * file, and world_options has no say in its options. The code of a real node then decides whom it
 * joins, when it looks names up, and when it prunes. The first node has the cluster's key in its
 * directory. Without a line for join, a node that was not invited joins the same addresses as all
 * others. A line that node_options_read_text() refuses is asserted, and so is a setting for which
 * world_honours() is false. */
void world_configure(struct world *world, unsigned node, const char *lines);
struct command_option;
bool world_honours(const struct command_option *setting);

/* Each node has a host name, for join and advertise. It has that node's present address, or from
 * world_point_name() on those of count others. */
struct world_name {
    char text[24];
};
struct world_name world_name(unsigned node);
void world_point_name(struct world *world, unsigned node, const unsigned *others, size_t count);

/* What /readyz and `gossip status --exit-code` say of a node that is not down. If false, they add
 * the reasons. */
bool world_is_ready(struct world *world, unsigned node, struct text *ret_reason);
bool world_is_healthy(struct world *world, unsigned node, struct text *ret_reason);

/* The bytes in the files of its store, UINT64_MAX if that cannot tell; and the datagrams that its
 * process has sent. */
uint64_t world_store_size(struct world *world, unsigned node);
uint64_t world_sent(const struct world *world, unsigned node);

/* What `gossip invite` and `gossip join` do, without their datagrams. rights is as for
 * gossip_identity_create(). The inviter signs if it has the right; else the cluster's key does.
 * guest, which is not started, then knows the inviter's name. EXISTS (guest has run), STOPPED (the
 * inviter cannot be told now), and the errors of admit_check() and admit_take(). */
int world_invite(struct world *world, unsigned guest, unsigned inviter, unsigned rights);

/* The same for a guest that was removed, and is down. It gets a new key and keeps its store. */
int world_join_again(struct world *world, unsigned guest, unsigned inviter);

/* Limits a node that has never run. An invitation keeps that. */
struct write_limit;
void world_limit(struct world *world, unsigned node, const struct write_limit *limit);

/* What `gossip renew node` does at a node that is down. world_identity() is the new one afterwards.
 * INVALID (it is up, or has a clone), and the errors of gossip_renew_identity(). */
int world_renew_node(struct world *world, unsigned node);

/* The first node that has or had this key; UINT_MAX: there is none. */
unsigned world_find_key(const struct world *world, const uint8_t key[GOSSIP_KEY_SIZE]);

/* What `gossip backup` does, at a node that runs or is down, and `gossip restore`, at one that is
 * down. There is one such backup of each node. NOT_FOUND (there is no store, or no backup),
 * LOCKED (the node is up), and the errors of the store. */
int world_back_up_store(struct world *world, unsigned node);
int world_restore_store(struct world *world, unsigned node);

/* Stops node, if it is not down, and boots its machine again. It does not start the node. */
void world_reboot(struct world *world, unsigned node);

/* Ends the process at once. damage says what happens to writes that are not synced: NONE if only
 * the process dies, the others if the machine loses power. */
void world_kill(struct world *world, unsigned node, enum virtual_damage damage);
void world_stop(struct world *world, unsigned node); /* Ends the process cleanly. */
void world_start(struct world *world, unsigned node);
void world_pause(struct world *world, unsigned node);
void world_resume(struct world *world, unsigned node);

/* The machine loses power just before this file operation, counted from 1 with the next one; 0:
 * never. The process ends when it notices. Does nothing with WORLD_MEMORY. */
void world_crash_at(struct world *world, unsigned node, uint64_t operation,
                    enum virtual_damage damage);

/* Like world_kill(), but a node that has work to do right now gets as far as this file operation.
 * With a program, the work of the next milliseconds counts too, and they pass. False if the
 * process has ended by itself in that time. */
bool world_kill_at_work(struct world *world, unsigned node, uint64_t operation,
                        enum virtual_damage damage);

/* Operations of this kind fail with an I/O error: count of them, from this number on, counted from
 * 1 with the next one. count 0: none fail any more. */
void world_fail_disk(struct world *world, unsigned node, enum virtual_operation operation,
                     uint64_t number, uint64_t count);

/* Sets how much room is left on the disk; UINT64_MAX: there is no limit. */
void world_fill_disk(struct world *world, unsigned node, uint64_t bytes);
void world_slow_disk(struct world *world, unsigned node, uint32_t sync_ms);

/* The wall clock of node jumps to this distance from the world's time. */
void world_set_skew(struct world *world, unsigned node, int64_t ms);

/* From now on both clocks of node run fast by so many millionths, or slow if ppm is negative:
 * -900000 to 900000. */
void world_set_drift(struct world *world, unsigned node, int32_t ppm);

/* world_backup() copies the disk of node, which must be down. There is one copy of each disk. The
 * other calls set the disk back to that copy, or return false. world_restore() does it as a whole
 * machine is set back and booted, which nothing on it can notice; world_roll_back() sets back only
 * the volume, so that the twin stays; world_restore_database() leaves the side
 * file as it is; world_copy_back() does it as a person copies files, so that every file is a new
 * one; world_copy_over() copies over the files that are there, which stay the same files. */
void world_backup(struct world *world, unsigned node);
bool world_restore(struct world *world, unsigned node);
bool world_roll_back(struct world *world, unsigned node);
bool world_restore_database(struct world *world, unsigned node);
bool world_copy_back(struct world *world, unsigned node);
bool world_copy_over(struct world *world, unsigned node);

/* Flips so many bits in one file of node, which must be down; lot decides which. Before the next
 * start the node's files are verified, and rebuilt if that finds a fault. */
bool world_flip(struct world *world, unsigned node, uint64_t lot, unsigned bits);

/* Makes a second machine with the disk and the key of node, at another address, and does not start
 * it. Returns its number; UINT_MAX if node is up, is an observer or has no disk, or if there are
 * nodes_max nodes. */
unsigned world_clone(struct world *world, unsigned node);

/* Puts all clones away and stops their originals, which can then be started again. */
void world_put_copies_away(struct world *world);
bool world_is_retired(const struct world *world, unsigned node); /* Or a clone that was put away. */

/* From its next start on, node also joins other. At most 8 times for a node. */
void world_introduce(struct world *world, unsigned node, unsigned other);

/* The machine of node gets another IP address, and its name follows. A process of world_configure()
 * notices that. */
void world_relocate(struct world *world, unsigned node);

/* The address that node has after its next world_relocate(). */
struct gossip_address world_next_address(const struct world *world, unsigned node);

/* From its next start on, a node of world_configure() has these lines in its file of the inviter.
 * world_invite() writes the inviter's name there. */
constexpr int WORLD_WAYS_MAX = 3;
void world_keep_inviter(struct world *world, unsigned node, unsigned inviter,
                        const char *const *ways, size_t count);

/* As virtual_network_set_nat(). */
void world_set_nat(struct world *world, unsigned node, uint32_t timeout_ms);

/* Evicts the key of node by gossip_evict() at the node told. False if that is refused. */
bool world_evict_by(struct world *world, unsigned node, unsigned told);

/* Removes node by gossip_remove() at the node told. If that cannot be done now, returns false; with
 * is_certain the removal is then made all the same, for world_tell_evictions(). */
bool world_remove(struct world *world, unsigned node, unsigned told, bool is_certain);

/* Call gossip_renew_cluster(), gossip_admit() and gossip_take_floor() at the node told. False if
 * that is refused. Nodes that are added later still have the first key. */
bool world_renew(struct world *world, unsigned told);
bool world_admit(struct world *world, unsigned node, unsigned told);
bool world_take_floor(struct world *world, unsigned giver, unsigned told);

/* Whether it was evicted or removed. */
bool world_is_evicted(const struct world *world, unsigned node);

/* Asks node to leave, like world_publish_with(). The node runs on until it is stopped. */
bool world_leave(struct world *world, unsigned node);

/* Whether node, when it last ran, knew that it has left. */
bool world_has_left(const struct world *world, unsigned node);

/* Calls gossip_members_ask() at node, if it is up. The answers come as time passes. */
void world_ask_members(struct world *world, unsigned node);

/* Does to node, if it is up, what `gossip peers` does. */
void world_look(struct world *world, unsigned node);

/* Prunes at node, a slice each millisecond, until something keeps the rest. *ret_pruned has the
 * sums and that reason. A node prunes only what its members have confirmed: ask them first. STOPPED
 * if node is not up, and the errors of gossip_prune(). */
int world_prune(struct world *world, unsigned node, const struct gossip_retention *retention,
                struct gossip_pruned *ret_pruned);

/* Whether all members that are up show the same values. False if one cannot answer now. */
bool world_values_agree(struct world *world);

/* Whether both nodes can answer, and show different values. */
bool world_values_differ(struct world *world, unsigned first, unsigned second);

/* Whether node is up, has not left and was not evicted. */
bool world_takes_part(const struct world *world, unsigned node);
unsigned world_members_up(const struct world *world); /* How many do. */

/* Examines the store of every node that is up, now. */
void world_examine(struct world *world);

void world_stats(const struct world *world, struct world_stats *ret_stats);

#endif
