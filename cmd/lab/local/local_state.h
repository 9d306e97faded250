/*
 * What the parts of the stage of real processes share. Only local_*.c and stage_local.c use it.
 */
#ifndef GOSSIP_LAB_LOCAL_STATE_H
#define GOSSIP_LAB_LOCAL_STATE_H

#include "cmd/base/directory.h"
#include "cmd/base/exit.h"
#include "cmd/lab/local/stage_local.h"
#include "cmd/lab/sim/play/stage.h"
#include "cmd/verbs/client/client.h"

#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#define LOCAL_PORT "7777" /* Of all nodes in namespaces. */

struct local;

/* The network between the nodes. */
struct local_network {
    /* Makes the network, and gives each node its address. An error fills local->failure. */
    bool (*open)(struct local *local);

    /* Makes the network cut the links to node and lose datagrams on them, whether the node runs or
     * not. NULL: the transport in each node does that. */
    bool (*fence)(struct local *local, unsigned node);

    /* Gives an address to a node that was added later. False if that address is not free; NULL: no
     * node can be added. */
    bool (*add)(struct local *local, unsigned node);

    /* Before a node's start: with needs_names, gives all nodes their host names. NULL: all nodes
     * share this machine, and there are no names. */
    bool (*prepare)(struct local *local, bool needs_names);
};

extern const struct local_network local_loopback;   /* On 127.77.1.1 and so on. */
extern const struct local_network local_namespaces; /* Each node in its own namespace. */

/* As in stage_ops, for local_namespaces. local_unmount() is for the end of any stage. */
bool local_nat(struct stage *stage, unsigned node, uint32_t timeout_ms);
bool local_access(struct stage *stage, unsigned node, const struct virtual_access *access);
bool local_move(struct stage *stage, unsigned node);
bool local_point_name(struct stage *stage, unsigned node, struct node_set others);
void local_unmount(struct local *local);

/* A script_address for a struct local: the host name of node, or else its address. */
void local_add_name(const void *context, unsigned node, struct text *ret_text);

/* A file of the system that this process and its children see replaced. */
struct local_mount {
    bool is_mounted;
    struct text original;
};

struct publication {
    struct publication *next;
    struct text target; /* Of its request; empty for a plain event. */
    const char *method; /* Of that request. */
    struct text body;
};

struct local_node {
    char *path;                            /* Its directory. */
    char *log;                             /* What it prints. */
    char *faults;                          /* The faults of its links at its start. */
    char *kept;                            /* The backup of its files. */
    char *program;                         /* The path of its program; NULL: this program. */
    char address[GOSSIP_ADDRESS_TEXT_MAX]; /* Where others see it. */
    char key[2 * GOSSIP_KEY_SIZE + 1];     /* In hex. */
    bool is_guest;
    bool is_bound; /* Its process listens on one address, so it cannot move. */
    unsigned moves;
    unsigned nats;         /* How many it has been behind. */
    uint32_t nat_ms;       /* 0: it is behind none now. */
    struct node_set named; /* The nodes whose addresses its name has; empty: its own. */
    char certified[SCRIPT_NAME_MAX + 1]; /* In its certificate; a clone has its original's. */
    pid_t pid;                           /* 0: it does not run. */
    bool is_paused;
    bool is_double;        /* It has ended with EXIT_CONFIGURATION. */
    bool is_stale;         /* The node has not been told its present links. */
    bool is_fence_stale;   /* The network has not been told them. */
    int space;             /* Its network namespace; -1: the same as this process. */
    struct directory home; /* Descriptor -1: it has no files. */

    uint64_t started_ms; /* By now_ms(). */

    int watch; /* The stream of events that it delivers; -1: none. */
    bool has_head;
    bool is_overtaken; /* By a floor: open the stream again. */
    struct text input; /* Of the stream: an incomplete line, or head. */
    struct text cursor;
    struct text kept_cursor;

    struct publication *first; /* Publications that are not sent yet. */
    struct publication *last;
    size_t queued;
    size_t payload_max; /* Of its process. */
    size_t asked;       /* Publications in the present request; 0: there is none. */
    struct client post;
    uint64_t answered; /* Own events that were answered since its start. */
    uint64_t shown;    /* Own events that it has shown since its start. */

    uint64_t datagrams; /* Traffic of its earlier processes. */
    uint64_t bytes;
    uint64_t process_datagrams; /* Traffic of this process, when last asked. */
    uint64_t process_bytes;
};

struct local {
    struct stage base;
    const struct script *script;
    const struct local_network *network;
    char *place;
    int place_lock; /* Held while place is in use. */
    unsigned count;
    struct local_mount hosts;
    int signals;
    int wake; /* During advance(), the stage's; else -1. */
    bool is_awake;
    warner *warn;
    struct explanation failure; /* Why the stage cannot be opened. */
    sigset_t signals_before;
    struct timespec began;
    struct local_node nodes[SCRIPT_PROCESSES_MAX];
    struct script_link links[SCRIPT_PROCESSES_MAX][SCRIPT_PROCESSES_MAX];
    bool is_cut[SCRIPT_PROCESSES_MAX][SCRIPT_PROCESSES_MAX];
};

struct local *local_of(const struct stage *stage);

/* Milliseconds since the stage was opened. */
uint64_t local_now(const struct stage *stage);

const char *local_name(const struct local *local, unsigned node);

/* The path of a file of node beside its directory, the caller's to free. */
char *local_path(const struct local *local, unsigned node, const char *ending);

/* Adds a file, if it is there. Stops soon after ret_text has more than most bytes. */
void local_read_file(const char *path, size_t most, struct text *ret_text);

/* Replaces the file by text. On false, errno says why. */
bool local_write_file(const char *path, const struct text *text);

#define local_fail(local, ...)   stage_fail(&(local)->base, __VA_ARGS__)
#define local_refuse(local, ...) stage_refuse(&(local)->base, __VA_ARGS__)

/* Whether no signal has ended the run. */
bool local_is_sound(struct local *local);

/* ---- Events and requests (local_watch.c). ---- */

/* EXIT_NO_NODE if the node does not listen. Any other failure sets the explanation. */
enum exit_code local_connect(struct local *local, unsigned number, struct client *ret_client);

/* How many bytes of a node's answer an explanation shows: the start of its first line. */
int local_first_line(const char *answer);

/* A clock while it is read, entry by entry. */
struct seen_clock {
    struct local *local;
    struct counts counts;
    bool failed;
};

void local_see_entry(void *context, const char *author, uint64_t count);

/* Asks for the stream of events that a node delivers, and takes over client's socket. */
bool local_open_watch(struct local *local, unsigned number, struct client *client);

/* Opens the stream again if a floor has ended it. */
bool local_renew_watch(struct local *local, unsigned number);

/* Reads what has arrived on the stream, without waiting. Closes the stream at its end. */
bool local_read_watch(struct local *local, unsigned number);

/* Sends a request and waits for its answer. False if there is none, or if it is an error. */
bool local_ask(struct local *local, unsigned number, const char *method, const char *target,
               const struct text *body, struct text *ret_answer);

/* The same for a GET of the lab's own, which must cause no datagrams. */
bool local_sample(struct local *local, unsigned number, const char *target,
                  struct text *ret_answer);

/* As read_values() of a stage. */
bool local_get(struct local *local, struct reading *reading);

/* Publications: local_queue() adds one, local_post() sends those that wait, local_read_post() reads
 * the answer, and local_drop_publications() drops them all. */
void local_queue(struct local_node *node, const struct gossip_publication *given);
void local_queue_leave(struct local_node *node);
bool local_post(struct local *local, unsigned number);
void local_read_post(struct local *local, unsigned number);
void local_drop_publications(struct local_node *node);

/* ---- Members and floors (local_members.c). ---- */

/* As in stage_ops. */
bool local_prune(struct stage *stage, unsigned number, const struct gossip_retention *rules,
                 uint32_t patience_ms, struct stage_pruned *pruned);
bool local_order(struct stage *stage, enum statement_kind kind, unsigned number, unsigned by);
bool local_verb(struct stage *stage, enum statement_kind kind, unsigned number);
bool local_invite(struct stage *stage, unsigned number, unsigned by, unsigned rights,
                  const struct write_limit *limit);
bool local_look_at_peers(struct stage *stage, unsigned number);
bool local_read_state(struct stage *stage, unsigned number);
bool local_read_members(struct stage *stage, unsigned number);

/* Reads the key in the directory of a node. */
bool local_read_key(struct local *local, unsigned number);

/* Write to the journal the floor of a running node, and the peers that it calls silent. */
bool local_read_floor(struct local *local, unsigned number);
bool local_read_silence(struct local *local, unsigned number);

/* ---- Starting programs (local_programs.c). ---- */

/* Starts the process of a node. */
bool local_spawn(struct local *local, unsigned number);

/* Runs the node's program with these words on its machine, and waits for its end. If it fails,
 * refuses with what it has said. */
bool local_run(struct local *local, unsigned number, const char *const *words);

/* Sends a signal to a process and to those that it has started. */
void local_signal(pid_t pid, int signal);

/* After a process has ended, waits for those that it has started. Kills them after patience_ms. */
void local_end_group(struct local *local, pid_t pid, uint64_t patience_ms);

/* As command() of a stage. */
bool local_command(struct stage *stage, struct reading *reading);

/* ---- Processes and links (local_process.c). ---- */

/* Notes that a process has ended, after reading the last events that it has shown. */
bool local_see_end(struct local *local, unsigned number, unsigned line, int code, const char *text);

/* Notes all processes that have ended by themselves. */
bool local_see_ends(struct local *local);

/* Whether a node that does not answer has ended. Waits up to two seconds for that: a node stops
 * answering before its process ends. */
bool local_has_ended(struct local *local, unsigned number);

void local_read_signals(struct local *local);

/* Reads what the node has shown, and waits a moment for a signal. False if the run cannot go on. */
bool local_linger(struct local *local, unsigned number);

/* Waits up to ms until something happens, and reads everything that has arrived. */
bool local_look(struct local *local, uint64_t ms);

/* Adds what the links of node do, in the form that `gossip node --faults` reads. */
void local_add_faults(const struct local *local, unsigned node, struct text *ret_text);

/* Tells the network and the nodes what their links do, if that has changed. */
bool local_tell_links(struct local *local);

/* ---- Files (local_place.c, local_files.c). ---- */

/* Makes the temporary directory of this run, after removing those of runs that were killed.
 * An error fills local->failure. */
bool local_make_place(struct local *local);
void local_remove_place(struct local *local);

/* Fills local->failure from errno, as explain_given() does. Returns false. */
bool local_explain(struct local *local, const char *what, const char *path, const char *next);

/* Removes all that is in a directory. */
bool local_remove_files(const char *path);

/* Replaces the files in the directory `to` by copies of those in `from`. If there is no room for
 * the copies, `to` stays as it was. */
bool local_put_files(struct local *local, const char *from, const char *to);

#endif
