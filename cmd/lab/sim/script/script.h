/*
 * Scripts of experiments: text in, data out. docs/reference/lab.md has the grammar.
 *
 * A script does not know where it is played: nodes are numbers from 0, times are milliseconds from
 * the start of the run. An error names the file and the line, and says what was found there and
 * what was expected.
 */
#ifndef GOSSIP_LAB_SCRIPT_H
#define GOSSIP_LAB_SCRIPT_H

#include <stddef.h>
#include <stdint.h>

#include "cmd/base/text.h"
#include "cmd/lab/sim/script/node_set.h"
#include "gossip/base/explanation.h"
#include "gossip/retention.h"
#include "transport/virtual/virtual.h"

constexpr int SCRIPT_NODES_MAX = NODE_SET_MAX;
constexpr int SCRIPT_PROCESSES_MAX = 64; /* The most nodes that are real processes. */
constexpr int SCRIPT_NAME_MAX = 32;      /* The same limit as in certificates. */
constexpr int SCRIPT_LINE_MAX = 4096;
constexpr int SCRIPT_SIZE_MAX = 1 << 20;
constexpr int SCRIPT_STATEMENTS_MAX = 10000;
constexpr int SCRIPT_EVENTS_MAX = 100000; /* In a whole script. */
constexpr int SCRIPT_PAYLOAD_MAX = 65536;
constexpr int SCRIPT_DAY_MS = 24 * 3600 * 1000;
constexpr uint64_t SCRIPT_TIME_MAX = UINT64_C(400) * SCRIPT_DAY_MS;
constexpr int SCRIPT_MARKS_MAX = 8;      /* In one text. */
constexpr int SCRIPT_MARK_SIZE = 10;     /* The most digits that stand in for one. */
constexpr int SCRIPT_CONFIG_MAX = 256;   /* Statements with config. */
constexpr int SCRIPT_OUTPUT_MAX = 65536; /* Of a command. */

/* Each has a row in script_statements.c. One that acts on nodes has another in play_nodes.c. */
enum statement_kind {
    STATEMENT_NODES,
    STATEMENT_PERIOD,
    STATEMENT_ABSENT_AFTER,
    STATEMENT_LINK,
    STATEMENT_PUBLISH,
    STATEMENT_PUT,
    STATEMENT_DELETE,
    STATEMENT_GET,
    STATEMENT_LOAD,
    STATEMENT_PARTITION,
    STATEMENT_CUT,
    STATEMENT_HEAL,
    STATEMENT_KILL,
    STATEMENT_STOP,
    STATEMENT_START,
    STATEMENT_PAUSE,
    STATEMENT_RESUME,
    STATEMENT_BACKUP,
    STATEMENT_RESTORE,
    STATEMENT_CLONE,
    STATEMENT_SKEW,
    STATEMENT_DISK,
    STATEMENT_PRUNE,
    STATEMENT_LEAVE,
    STATEMENT_EVICT,
    STATEMENT_TOPOLOGY,
    STATEMENT_POWER_LOSS,
    STATEMENT_DRIFT,
    STATEMENT_EXPECT,
    STATEMENT_REMOVE,
    STATEMENT_RENEW,
    STATEMENT_ADMIT,
    STATEMENT_TAKE_FLOOR,
    STATEMENT_RESTORABLE,
    STATEMENT_PUSH,
    STATEMENT_EXCHANGE,
    STATEMENT_PERSISTENCE,
    STATEMENT_FANOUT,
    STATEMENT_CHOICE,
    STATEMENT_KEEP,
    STATEMENT_PROGRAM,
    STATEMENT_RUN,
    STATEMENT_TIME, /* A time alone at the end of script_add_lines(). It has no word. */
    /* New kinds come last: the order decides what a seed draws. */
    STATEMENT_CONFIG,
    STATEMENT_REBOOT,
    STATEMENT_NAT,
    STATEMENT_MOVE,
    STATEMENT_NAME,
    STATEMENT_INVITE,
    STATEMENT_VERB, /* Its reader makes it one of the next three, which have no word. */
    STATEMENT_BACKUP_STORE,
    STATEMENT_RESTORE_STORE,
    STATEMENT_RENEW_NODE,
    STATEMENT_ACCESS,
    STATEMENT_RESTART,
    STATEMENT_WAIT,
    STATEMENT_SLOWDOWN,
    STATEMENT_ADD,
    STATEMENTS,
};

/* What a statement is like, as bits. The code asks for these, and not for lists of kinds. */
enum trait {
    TRAIT_SETTING = 1 << 0,    /* It says how nodes run, and stands before all that happens. */
    TRAIT_EARLY = 1 << 1,      /* Before the first time of a script, it holds before nodes start. */
    TRAIT_ONCE = 1 << 2,       /* It cannot follow `every`. */
    TRAIT_FAULT = 1 << 3,      /* `for` can end it. */
    TRAIT_SETTLES = 1 << 4,    /* It first waits until published events are on disk. */
    TRAIT_ASKS = 1 << 5,       /* It changes nothing, and may have to be waited for. */
    TRAIT_WRITES = 1 << 6,     /* It writes `number` events at each of its nodes. */
    TRAIT_ORDER = 1 << 7,      /* The node in others carries it out. */
    TRAIT_EXCLUDES = 1 << 8,   /* Its nodes are no members afterwards. */
    TRAIT_PROCESSES = 1 << 9,  /* It ends, starts, pauses or resumes processes. */
    TRAIT_MACHINES = 1 << 10,  /* It sets a clock, a disk or a line, which stays so. */
    TRAIT_FATAL = 1 << 11,     /* A process may end by itself afterwards. */
    TRAIT_LINKS = 1 << 12,     /* It is about links, and does nothing to a node. */
    TRAIT_WIRES = 1 << 13,     /* It changes the wiring (wiring.h). */
    TRAIT_SEPARATES = 1 << 14, /* It keeps nodes apart, so its end counts as a heal. */
    TRAIT_ERRAND = 1 << 22,    /* If a node refuses one of its turns, that is left out. */
    TRAIT_PATIENT = 1 << 25,   /* Without a time, it waits for the earlier writes of its nodes. */

    /* Of expectations. */
    TRAIT_FINAL = 1 << 15,     /* Waiting cannot make it true, so it takes no `within`. */
    TRAIT_AGREEMENT = 1 << 16, /* It names no count, clock, state or text: nodes must only agree. */
    TRAIT_OF_CLOCKS = 1 << 17, /* The nodes are asked for these before it is judged, ... */
    TRAIT_OF_VALUES = 1 << 18,
    TRAIT_OF_MEMBERS = 1 << 19, /* ... and with members for floors. */
    TRAIT_OF_TRAFFIC = 1 << 20,
    TRAIT_OF_OUTPUT = 1 << 21,
    TRAIT_OF_STATE = 1 << 23,
    TRAIT_EACH = 1 << 24,      /* It is about each of its nodes alone, and so is its `not`. */
    TRAIT_OF_WRITES = 1 << 26, /* It can fail because a write is missing. */
    /* Any of these: it looks at its nodes, and a star means those that run. */
    TRAIT_OF_NODES = TRAIT_EACH | TRAIT_AGREEMENT | TRAIT_OF_OUTPUT,
};

/* What is known of a node's process. */
enum process {
    PROCESS_UP,
    PROCESS_PAUSED,
    PROCESS_DOWN,
    PROCESS_ABSENT,  /* Its clone statement comes later. */
    PROCESS_UNKNOWN, /* It may end by itself, or a repeated statement starts and ends it. */
};

/* What the place must be able to do for a statement. */
enum ability {
    ABILITY_PROCESSES,  /* Start and end nodes, publish, ask. Every place can. */
    ABILITY_LINKS,      /* Delay, lose and duplicate datagrams; cut links. */
    ABILITY_FILES,      /* Copy the files of stopped nodes. */
    ABILITY_MACHINE,    /* Set back a whole machine. */
    ABILITY_CLOCKS,     /* Set wall clocks wrong. */
    ABILITY_DISKS,      /* Make disks full or slow, or let them fail. */
    ABILITY_POWER,      /* Lose writes that are not synced. */
    ABILITY_QUEUES,     /* Reorder datagrams, and limit bandwidth. */
    ABILITY_MANY,       /* Run more than SCRIPT_PROCESSES_MAX nodes. */
    ABILITY_PROGRAMS,   /* Run another program as a node. */
    ABILITY_COMMANDS,   /* Run the user's program, and commands beside it. */
    ABILITY_FORGETTING, /* Start nodes without their clocks. */
    ABILITY_HOSTS,      /* Give each node a machine with its own line, NAT, address and name. */
    ABILITY_SERVERS,    /* Honour the settings of sockets and logs. */
    ABILITY_SITES,      /* Put several nodes behind one line. */
    ABILITIES,
};

/* What a link does to each datagram. */
struct script_link {
    uint32_t latency_ms;
    uint32_t jitter_ms; /* Longest random delay on top of latency_ms. */
    uint32_t loss_ppm;
    uint32_t duplicate_ppm;
    uint32_t reorder_ppm; /* This share is late by up to reorder_ms more. */
    uint32_t reorder_ms;
    uint32_t bandwidth; /* Bytes a second; 0: no limit. */
};

enum script_topology {
    TOPOLOGY_FULL,
    TOPOLOGY_RING,
    TOPOLOGY_LINE,
    TOPOLOGY_GRID,
    TOPOLOGY_TREE, /* Each node has up to `number` children. */
};

/* What happens to writes that are not synced when a node dies. */
enum script_damage {
    DAMAGE_NONE,
    DAMAGE_LOST,
    DAMAGE_TORN,
    DAMAGE_SHUFFLED,
};

/* What a number of datagrams is divided by. */
enum script_per {
    PER_RUN,
    PER_EVENT,
    PER_DELIVERY,
};

enum script_disk {
    DISK_OK,
    DISK_FULL,       /* size bytes are left. */
    DISK_SLOW,       /* A sync takes time_ms. */
    DISK_FAIL_READ,  /* Every read fails with an I/O error. */
    DISK_FAIL_WRITE, /* Every write fails with an I/O error. */
    DISK_FAIL_SYNC,  /* Every sync fails with an I/O error. */
};

/* Each has a row in script_expect.c and one in judge.c. Errors list them in this order. */
enum expectation {
    EXPECT_CONVERGED,     /* The nodes have the same clock and the same events. */
    EXPECT_NO_LOSS,       /* They have every published event. */
    EXPECT_NO_DUPLICATES, /* No node has shown an event twice. */
    EXPECT_CAUSAL,        /* No node has shown an event before its causes. */
    EXPECT_MONOTONIC,     /* No clock has gone back. */
    EXPECT_CLOCK,         /* The nodes, or the event dots[0], have this clock. */
    EXPECT_RELATION,      /* The two events in dots have this relation. */
    EXPECT_EVENTS,        /* Each of the nodes has shown `number` events. */
    EXPECT_DELIVERIES,    /* The nodes together have shown `number` events. */
    EXPECT_CONCURRENT,    /* So many pairs of events are concurrent. */
    EXPECT_VALUES,        /* Each of the nodes shows these values of key. */
    EXPECT_SUM,           /* Each of the nodes shows values[0] as the sum of the counter key. */
    EXPECT_SAME_VALUES,   /* They show the same values of every key that was written. */
    EXPECT_PRUNED,        /* Each of the nodes has `number` events below its floor. */
    EXPECT_MEMBER,        /* Each of them knows the nodes in others in this state. */
    EXPECT_LATENCY,       /* This percentile of all deliveries took `number` ms. */
    EXPECT_DATAGRAMS,     /* `number` thousandths of a datagram were sent. */
    EXPECT_OUTPUT,        /* The command in key prints values[0]; without one, the same at each. */
    EXPECT_EXIT,          /* The last process of each node has ended with `number`. */
    EXPECT_READY,
    EXPECT_HEALTHY,
    EXPECT_STORE,   /* The files of each node take `number` bytes. */
    EXPECT_SENT,    /* The process of each has sent `number` datagrams. */
    EXPECT_REFUSED, /* Each has refused `number` writes, or left them unconfirmed. */
    EXPECTATIONS,
};

/* What one node knows of another. */
enum script_member {
    MEMBER_UNKNOWN,
    MEMBER_ACTIVE,
    MEMBER_LEFT,
    MEMBER_EVICTED,
    MEMBER_SILENT, /* The last three are only in expectations: such a member is also active. */
    MEMBER_ALIVE,  /* The node hears it. */
    MEMBER_HEARD,  /* The node hears it, or knows that others do. */
    MEMBER_STATES,
};

enum script_comparison {
    COMPARE_EQUAL,
    COMPARE_AT_LEAST,
    COMPARE_AT_MOST,
};

enum script_relation {
    RELATION_BEFORE,
    RELATION_AFTER,
    RELATION_EQUAL,
    RELATION_CONCURRENT,
    RELATIONS,
};

/* n3:17 is event 17 of n3; n3'2:17 is of its second epoch. In a clock, seq is how many events of
 * that author it counts. */
struct script_dot {
    unsigned node;
    unsigned epoch; /* The first is 1. */
    uint64_t seq;
};

/* Any bytes, with a NUL after them. */
struct script_text {
    char *data;
    size_t size;
};

#define MARK_NAME UINT32_MAX

/* The places in a text at which each turn puts in a number, or the name of the node. */
struct script_marks {
    struct script_mark {
        uint16_t at;
        uint32_t most; /* A number from 1 to this is drawn. 0: a new number. Or MARK_NAME. */
    } items[SCRIPT_MARKS_MAX];
    size_t count;
};

/* What `restore` puts back. */
enum restored {
    RESTORED_FILES,   /* As a person copies them. */
    RESTORED_MACHINE, /* A snapshot, from which the machine boots. */
    RESTORED_VOLUME,  /* A snapshot, while the machine stays up. */
};

struct statement {
    enum statement_kind kind;
    unsigned traits;    /* Bits of enum trait. Its row gives these two, ... */
    enum ability needs; /* ... and its arguments may change them. */
    unsigned line;
    size_t words;    /* Where the statement's name begins in the script's text. */
    bool is_dropped; /* Left out while a failing script is reduced. */

    /* With is_at, the statement happens at at_ms; with is_relative too, at_ms after the end of the
     * statement before. Without is_at, it happens right after that one. */
    bool is_at;
    bool is_relative;
    bool is_time_drawn; /* With is_relative: the seed chooses a pause of up to at_ms. */
    uint64_t at_ms;
    uint64_t every_ms; /* 0: it happens once. */
    uint64_t until_ms; /* End of a repetition or of a load. */
    bool is_lasting;   /* until_ms counts from where it begins. */
    uint64_t for_ms;   /* The fault ends after this time; 0: it stays. */

    struct node_set nodes; /* The nodes that the statement is about. */
    bool is_all; /* The script says *: of nodes, those for which the statement makes sense. */
    struct node_set others; /* The nodes after the arrow or `by`. */
    bool is_random;         /* The seed chooses `any` of nodes; of a partition, the first part. */
    unsigned any;           /* 0: the seed also chooses how many. */
    bool has_arrow;
    bool is_both_ways;
    struct node_set *parts; /* Of a partition: the nodes of each part. */
    size_t part_count;
    unsigned copy; /* The node that a clone makes. */
    struct script_link link;
    struct virtual_access access;

    struct script_marks text_marks;
    struct script_marks key_marks;
    bool is_off; /* Of push, exchange, slowdown and persistence. */
    enum gossip_peer_choice choice;
    struct gossip_retention keep; /* size 0: all. */

    char *text;  /* To publish, put or run, size bytes. NULL: publish number made-up events. */
    size_t size; /* Of text, or of each made-up event (0: as short as possible); room on a disk. */
    uint64_t number;  /* Of events, also expected ones; for a load, of events per time_ms. */
    uint64_t time_ms; /* Of a load, a setting, a prune, a wait, a skew or a slow disk. */
    bool is_negative; /* The skew sets the clock back, or the drift slows it. */
    enum restored restored;
    enum script_disk disk;
    enum script_topology topology;
    enum script_damage damage;
    uint32_t drift_ppm;
    char *program; /* The path after `with`; "": this program; NULL: the same as before. */

    int64_t amount;     /* Of an addition. */
    uint64_t condition; /* These four are as in struct gossip_publication. */
    uint64_t complete;
    uint64_t ttl_ms;
    uint64_t received_by;
    unsigned rights; /* Of an invitation, with its expiry. */

    char *key;   /* NULL: the statement is not about one key. Of config: the setting. */
    char *name;  /* Of a get; NULL: none. */
    size_t read; /* The index of the get whose context a put or delete uses; 0: none. */
    struct script_text *values; /* Those that are expected. */
    size_t value_count;
    bool is_newest; /* Only the newest value is compared. */

    enum expectation expectation;
    bool is_negated;
    bool spares_down; /* It says `running`: a star that is meant to leave nodes out. */
    bool is_within;
    uint64_t within_ms;
    uint64_t stays_ms;         /* It must stay true for this long; 0: one moment is enough. */
    struct script_dot dots[2]; /* seq 0: not given. */
    struct script_dot *clock;
    size_t clock_count;
    enum script_comparison comparison;
    enum script_relation relation;
    enum script_member member;
    unsigned percentile;
    enum script_per per;
};

/* One turn of a statement as it was carried out, or the end of its `for`. */
struct deed {
    size_t index;          /* Of the statement. */
    uint64_t number;       /* From 1. An ending has the number of the deed that it ends. */
    struct node_set nodes; /* In place of the statement's: those that were chosen. */
    bool is_ending;
};

struct script_node {
    char name[SCRIPT_NAME_MAX + 1];
    bool is_down;      /* Not started at first. */
    bool is_copy;      /* A clone statement makes this node, */
    unsigned original; /* of this one. */
};

struct script {
    char *name; /* For errors. */
    char *text; /* As it was read. */
    size_t size;
    struct script_node nodes[SCRIPT_NODES_MAX];
    unsigned node_count;
    uint32_t period_ms; /* Between exchanges, as last set for all nodes. */
    struct statement *statements;
    size_t count;
    size_t capacity;
    uint64_t end_ms; /* The latest time at which the run ends. */
    bool by_hand;    /* Typed while it is played, so errors name no file and no line. */
    bool is_strict;  /* A run fails unless it checks all that it does. Its reader does not set this.
                      */
};

/* The words of the language, such as "kill" or "before"; never NULL. */
const char *statement_name(enum statement_kind kind);
const char *relation_word(enum script_relation relation);
const char *member_word(enum script_member member);
enum script_member member_of_word(const char *word); /* Any other word: MEMBER_UNKNOWN. */

static inline bool statement_has(const struct statement *statement, enum trait trait)
{
    return (statement->traits & trait) != 0;
}

/* How long the script waits at this statement in any case. */
static inline uint64_t statement_lasts_ms(const struct statement *statement)
{
    return statement->kind == STATEMENT_WAIT ? statement->time_ms : statement->stays_ms;
}

/* Whether it repeats writes or faults, so that a check right after it sees only the first. */
static inline bool statement_wants_later_check(const struct statement *statement)
{
    return statement->kind == STATEMENT_LOAD ||
           (statement->every_ms > 0 && statement_has(statement, TRAIT_WRITES | TRAIT_FAULT));
}

/* The last setting of this kind; NULL: there is none. */
const struct statement *script_setting(const struct script *script, enum statement_kind kind);

/* Whether the script switches off push, exchange or persistence. */
bool script_is_off(const struct script *script, enum statement_kind kind);

/* Adds the configuration file of node, as the statements before the index end have left it.
 * add_address adds what stands there for a node to join or to advertise. */
typedef void script_address(const void *context, unsigned node, struct text *ret_text);
void script_config(const struct script *script, unsigned node, size_t end,
                   script_address *add_address, const void *context, struct text *ret_text);

/* Whether the seed chooses nodes for any statement. */
bool script_is_random(const struct script *script);

/* Reads and checks text[size] (script_check.h). name is for errors; NULL: typed by hand. On an
 * error returns false and sets explanation. Clear script in either case. */
bool script_read(struct script *script, const char *name, const char *text, size_t size,
                 struct explanation *explanation);
void script_clear(struct script *script);

/* Adds a line with one statement, and checks the whole script again. On an error returns false,
 * sets explanation and leaves script as it was. */
bool script_add(struct script *script, const char *line, struct explanation *explanation);

/* How far a script has got. */
struct script_extent {
    size_t size;
    size_t count;
    unsigned node_count;
    unsigned line_count;
    uint32_t period_ms;
    uint64_t end_ms;
};

/* For a script that comes in parts. script_start() makes it empty. script_add_lines() is like
 * script_add(), for any number of lines; the last one may be a time alone. script_go_back() removes
 * all that was added since script_extent(). */
void script_start(struct script *script, const char *name);
bool script_add_lines(struct script *script, const char *lines, struct explanation *explanation);
struct script_extent script_extent(const struct script *script);
void script_go_back(struct script *script, const struct script_extent *extent);

/* How much of a pause of ms milliseconds fits before the next statement. A script lasts at most a
 * day, and nodes can be up for longer: then the rest of the pauses is left out. */
uint64_t script_pause(const struct script *script, uint64_t ms);

/* Removes the last line, which script_add() has added. */
void script_take_back(struct script *script);

/* Writes an error in this line, with FILE:LINE before it. Returns false. */
bool script_fail(const struct script *script, unsigned line, struct explanation *explanation,
                 const char *format, ...) __attribute__((format(printf, 4, 5)));

/* The statement in this line; NULL: there is none. */
const struct statement *script_statement_in(const struct script *script, unsigned line);

/* Writes a statement without its time, its comment and the white space around it. ret_text is cut
 * short if it does not fit, and always ends with a NUL. */
void script_words(const struct script *script, const struct statement *statement, char *ret_text,
                  size_t size);

/* Whether the character at `at` only looks like a sign of the language. If so, sets explanation to
 * "found ..., expected ...". */
bool script_is_lookalike(const char *at, const char *end, struct explanation *explanation);

/* The node with exactly this name; -1: there is none. */
int script_find_node(const struct script *script, const char *name, size_t length);

/* "n1 n2 n5" */
void script_names(const struct script *script, struct node_set nodes, char *ret_text, size_t size);

/* Adds the nodes that the seed has chosen for statement: ": n1 n4". */
void script_print_chosen(const struct script *script, const struct statement *statement,
                         struct node_set chosen, struct text *ret_text);

/* Adds the statements that are not dropped, as a script. */
void script_print(const struct script *script, struct text *ret_text);

#endif
