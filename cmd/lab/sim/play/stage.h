/*
 * A stage is the place where a script is played: real processes or a virtual world. It does what it
 * is told and writes what it sees to the journal; of the script's statements it reads only
 * settings.
 *
 * All times are in milliseconds since the stage was opened.
 */
#ifndef GOSSIP_LAB_STAGE_H
#define GOSSIP_LAB_STAGE_H

#include "cmd/base/text.h"
#include "cmd/base/warning.h"
#include "cmd/lab/sim/judge/journal.h"
#include "cmd/lab/sim/script/script.h"
#include "cmd/lab/sim/script/script_check.h"
#include "gossip/format/certificate.h"
#include "gossip/retention.h"
#include "gossip/sim.h"
#include "gossip/transport.h"
#include "gossip/values.h"

constexpr int STAGE_WITNESS_MAX = 9000;

struct stage {
    const struct stage_ops *ops;
    struct journal *journal; /* Lent. */
    struct explanation explanation;
    warner *warn;      /* Reaches the user at the keyboard; or NULL. */
    bool is_unchanged; /* The call that set explanation has changed nothing: the run can go on. */
    int signal;        /* The signal that ended the run; 0: none. */
    size_t configured; /* Nodes start with the config statements before this index. */
    int wake;          /* In real time: advance() returns when this can be read from; -1: none. */
};

/* These set the explanation, unless a signal has ended the run, and return false. stage_refuse() is
 * for a call that has changed nothing. */
bool stage_explain(struct stage *stage, bool is_unchanged, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
#define stage_fail(stage, ...)   stage_explain(stage, false, __VA_ARGS__)
#define stage_refuse(stage, ...) stage_explain(stage, true, __VA_ARGS__)

/* Where a user finds a node. */
struct stage_node {
    char address[GOSSIP_ADDRESS_TEXT_MAX]; /* Where the node listens. */
    const char *directory;                 /* Lent by the stage. */
    long process;                          /* 0: it does not run. */
};

struct stage_pruned {
    uint64_t events;
    char why[16]; /* The rest stays: a word of kept_word(). */
};

/* Functions that return bool return false if the place cannot do it, and then set explanation. The
 * stage also writes to the journal what happens by itself, and each event that a node shows. */
struct stage_ops {
    const char *name;
    unsigned abilities; /* Bits of enum ability. */

    uint64_t (*now_ms)(const struct stage *stage);

    /* Lets time pass until until_ms, or until the journal has something new. False if the run
     * cannot go on. A violated invariant does not stop the run; verdict() reports it. */
    bool (*advance)(struct stage *stage, uint64_t until_ms);

    /* line: the statement that asks for it, for the journal. */
    bool (*start)(struct stage *stage, unsigned line, unsigned node);
    bool (*stop)(struct stage *stage, unsigned line, unsigned node);
    bool (*kill)(struct stage *stage, unsigned line, unsigned node);
    bool (*pause)(struct stage *stage, unsigned node);
    bool (*resume)(struct stage *stage, unsigned node);

    /* Each of these is NULL if the place lacks its ability. install() sets the program for
     * all later starts of node; "" is this one. */
    bool (*lose_power)(struct stage *stage, unsigned line, unsigned node,
                       enum script_damage damage);
    bool (*disk)(struct stage *stage, unsigned node, enum script_disk disk, uint64_t number);
    bool (*skew)(struct stage *stage, unsigned node, int64_t ms);
    bool (*drift)(struct stage *stage, unsigned node, int32_t ppm);
    void (*install)(struct stage *stage, unsigned node, const char *program);

    void (*reboot)(struct stage *stage, unsigned node); /* Of a node that is down. */

    /* These need ABILITY_HOSTS. nat() is as world_set_nat(). */
    bool (*nat)(struct stage *stage, unsigned node, uint32_t timeout_ms);
    bool (*access)(struct stage *stage, unsigned node, const struct virtual_access *access);
    bool (*move)(struct stage *stage, unsigned node);
    bool (*point_name)(struct stage *stage, unsigned node, struct node_set others);

    /* Asks for an event, a put or a delete; once and seen are not set. journal_result() gets the
     * answer. */
    bool (*publish)(struct stage *stage, unsigned node,
                    const struct gossip_publication *publication);

    /* Asks the node of reading, which runs, for the values of its key. Fills in the values and
     * their context, or the problem if the node cannot show them now. */
    bool (*read_values)(struct stage *stage, struct reading *reading);

    /* Runs the key of reading as a command at its node, which runs, and gives the result to
     * reading_take_output(). NULL if the place lacks that ability. */
    bool (*command)(struct stage *stage, struct reading *reading);

    /* How many publications are not done yet at those of nodes that run. In virtual time, those at
     * a node that waits for a slow disk count only if with_disks. */
    size_t (*waiting)(struct stage *stage, struct node_set nodes, bool with_disks);

    /* Sets what the link does in this direction from now on; NULL: nothing passes. */
    bool (*set_link)(struct stage *stage, unsigned from, unsigned to,
                     const struct script_link *link);

    /* The node must be down. */
    bool (*backup)(struct stage *stage, unsigned node);
    bool (*restore)(struct stage *stage, unsigned node, enum restored what);
    bool (*clone)(struct stage *stage, unsigned node, unsigned copy);

    /* Does what the verb of STATEMENT_BACKUP_STORE, RESTORE_STORE or RENEW_NODE does. */
    bool (*verb)(struct stage *stage, enum statement_kind kind, unsigned node);

    /* Makes node, which has never run, a guest of the running node by. It does not start it. */
    bool (*invite)(struct stage *stage, unsigned node, unsigned by, unsigned rights,
                   const struct write_limit *limit);

    /* The node that acts must run. prune() has one rule at most, waits as `gossip prune` does with
     * this timeout, adds to *pruned, and leaves its why alone if the node fails. look_at_peers() is
     * a user's `gossip peers`; no other question to a node may count as a look. leave() asks like
     * publish(). */
    bool (*prune)(struct stage *stage, unsigned node, const struct gossip_retention *rules,
                  uint32_t patience_ms, struct stage_pruned *pruned);
    bool (*look_at_peers)(struct stage *stage, unsigned node);
    bool (*leave)(struct stage *stage, unsigned node);
    bool (*order)(struct stage *stage, enum statement_kind kind, unsigned node,
                  unsigned by); /* See TRAIT_ORDER. */

    /* Writes the floor of a running node to the journal, and what it knows of the others. */
    bool (*read_members)(struct stage *stage, unsigned node);

    /* Writes to the journal what a running node says of itself. */
    bool (*read_state)(struct stage *stage, unsigned node);

    /* Writes the clocks of all running nodes to the journal. */
    bool (*read_clocks)(struct stage *stage);

    /* Writes to the journal how much was sent so far. */
    bool (*count_traffic)(struct stage *stage);

    /* Reports the place's own check: its title, whether it passed, and if not, a witness for the
     * user. False if there is no such check. */
    bool (*verdict)(struct stage *stage, char *ret_title, size_t title_size, bool *ret_passed,
                    char *ret_witness, size_t witness_size);

    /* Adds the log of a node's processes; NULL: there are no logs. */
    void (*read_log)(struct stage *stage, unsigned node, struct text *ret_text);

    /* Tells where a user finds a node during the run; NULL: nowhere. */
    void (*locate)(const struct stage *stage, unsigned node, struct stage_node *ret_node);

    /* Makes room for the last node of the script, which was added during the run and will be a
     * clone. If the clone fails, the next one gets that room. NULL: all nodes must be there when
     * the stage is opened. */
    bool (*add)(struct stage *stage);

    void (*close)(struct stage *stage);
};

/* A place by its name. open() makes a stage for script. script and journal are lent until the stage
 * is closed; start the journal before. On an error open() explains it and returns NULL. warn gets
 * what the user should know about temporary files. */
struct stage_place {
    const struct stage_ops *ops;
    struct stage *(*open)(const struct script *script, uint64_t seed, struct journal *journal,
                          warner *warn, struct explanation *explanation);
};

/* A virtual world. The seed decides everything, and the checker judges every step. */
extern const struct stage_place stage_sim;

/* The same world with the user's program at each node, and without the checker. program is lent
 * like script. stage_sim_state() is what its start() has made; NULL while the node is down. */
extern const struct stage_ops stage_program_ops;
struct stage *stage_sim_open(const struct script *script, uint64_t seed, struct journal *journal,
                             const struct gossip_sim_program *program);
void *stage_sim_state(const struct stage *stage, unsigned node);

#endif
