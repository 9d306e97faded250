/*
 * The museum: mistakes that other systems like ours have made. A node can be built to make each of
 * them, so that tests can show that the simulator's checker finds it. tests/museum/README.md tells
 * their stories.
 *
 * MUSEUM(NAME) tells whether this process makes the mistake. Normally it is constant false, and the
 * compiler drops the code that depends on it. Only -Dmuseum=true defines GOSSIP_MUSEUM, and only
 * for the programs of tests/museum, which are never installed.
 */
#ifndef GOSSIP_MUSEUM_H
#define GOSSIP_MUSEUM_H

#include <stddef.h>
#include <stdint.h>

enum museum_exhibit {
    MUSEUM_NONE,
    MUSEUM_SEND_EARLY,     /* Datagrams leave before the commit. */
    MUSEUM_MERGE_DIGEST,   /* A peer's digest is merged into the clock. */
    MUSEUM_CLOCK_APART,    /* The clock is saved separately from the events that it counts. */
    MUSEUM_REUSE_COUNTER,  /* After a restart the node's own counter comes from an older place. */
    MUSEUM_DELIVER_EARLY,  /* Events are delivered before their causes. */
    MUSEUM_TICK_ON_MERGE,  /* An author's own entry also counts merges. */
    MUSEUM_RESERIALISE,    /* Nodes decode and encode bodies again when they pass them on. */
    MUSEUM_GO_ON,          /* The node ignores a failed commit. */
    MUSEUM_SYNC_NORMAL,    /* SQLite commits with synchronous=NORMAL. */
    MUSEUM_UNBOUNDED_HOLD, /* Held-back events have no limit. */
    MUSEUM_IGNORE_SIDE,    /* The node ignores the side file. */
    MUSEUM_EPOCH_OF_TIME,  /* Epochs are the wall clock's seconds. */
    MUSEUM_NO_HEADS,       /* Digests contain no head hashes. */
    MUSEUM_OLD_EPOCH,      /* After its store was set back, a node goes on in the old epoch. */
    MUSEUM_STAND_STILL,    /* A forked author ends wherever each node is, without a common cut. */
    MUSEUM_FIRST_COMES,    /* The first cut that a node hears of counts. */
    MUSEUM_ALL_IS_WELL,    /* A member that nobody hears counts as sound. */
    MUSEUM_CRY_WOLF,       /* A member that has sent nothing for a period counts as unheard. */
    MUSEUM_NEVER_TOLD,     /* A restored node is not told that it has left. */
    MUSEUM_READY_EARLY,    /* A node is ready before it has its values. */
    MUSEUM_DEAF_JUDGE,     /* A node that hears nobody removes the members that expire. */
    MUSEUM_ASK_AGAIN,      /* A node asks again at once for events that it has refused. */
    MUSEUM_TRUST_WRITER,   /* Only the writer checks its limit. */
    MUSEUM_ANY_FLOOR,      /* A node takes the floor of a limited member. */
    MUSEUM_REVIVE,       /* After a fork, a put that was replaced is written again with its key. */
    MUSEUM_REMOVE_CUTS,  /* A member that is gone is evicted. */
    MUSEUM_LOCK_OUT,     /* A stranger with an old key of the cluster is refused without a word. */
    MUSEUM_TRUST_REBOOT, /* After a reboot a restorable node believes the first answer. */
    MUSEUM_KEEP_BRANCH,  /* Under a floor, only stamps show which own events are of another branch.
                          */
    MUSEUM_NEED_TWO,     /* A floor that only one member has is ignored. */
    MUSEUM_DROP_UNSAVED, /* A floor removes events that the node was to keep, without an export. */
    MUSEUM_EXPIRE_ANY,   /* A limited node deletes expired values beyond its limit. */
    MUSEUM_ANY_HOLDER,   /* A limited node prunes what only limited members have. */
    MUSEUM_EXHIBITS,
};

/* Rules that only save time or bytes. MUSEUM_LACKS(NAME) tells whether this process does without
 * one, so that a test can show what it earns. tests/museum/README.md has them in a table. */
/* clang-format off */
#define MUSEUM_RULES(RULE) \
    RULE(SEEKING) RULE(LEAVING) RULE(SLOTS) RULE(OVERTAKING) RULE(GATEWAY) RULE(LEADERS) \
    RULE(LIGHT) RULE(FORWARDERS) RULE(GAUGE) RULE(REVIEWS) RULE(RACES) RULE(HOLDS) RULE(ROUTINE) \
    RULE(SLOW_MEETING) RULE(SLOW_PATIENCE) RULE(SLOW_TURNS) RULE(SATED) RULE(ONE_FLOW) \
    RULE(WARM_UP) RULE(CLEARING) RULE(QUICKER) RULE(SOURCES) RULE(LEANING) RULE(SLOW_LEAVING) \
    RULE(EXCUSES) RULE(WIDE_START) RULE(WRITER_PATHS) RULE(KEEPALIVES) RULE(BARE_REQUESTS) RULE(REVISITS) \
    RULE(WITHHOLDING) RULE(STRIKING) RULE(SLOW_RACES) RULE(ADJACENT)
/* clang-format on */

#define MUSEUM_RULE_NUMBER(name) MUSEUM_RULE_##name,
enum museum_rule { MUSEUM_NO_RULE, MUSEUM_RULES(MUSEUM_RULE_NUMBER) };

#ifdef GOSSIP_MUSEUM
constexpr int MUSEUM_IS_BUILT = 1;
extern enum museum_exhibit museum_exhibit; /* The mistake that this process makes. */
extern enum museum_rule museum_lacking;
#define MUSEUM(name)       (museum_exhibit == MUSEUM_##name)
#define MUSEUM_LACKS(name) (museum_lacking == MUSEUM_RULE_##name)
#else
constexpr int MUSEUM_IS_BUILT = 0;
#define MUSEUM(name)       false
#define MUSEUM_LACKS(name) false
#endif

/* The rest is defined only in the museum. */

struct gossip_effects;
struct gossip_node;
struct gossip_store;

/* The name of an exhibit, like "SEND_EARLY"; never NULL. museum_find() returns MUSEUM_EXHIBITS for
 * an unknown name. */
const char *museum_name(enum museum_exhibit exhibit);
enum museum_exhibit museum_find(const char *name);

/* For a program's main(): reads the exhibit from `--exhibit NAME`, which it removes from the front
 * of the arguments, or from the environment variable GOSSIP_MUSEUM. GOSSIP_MUSEUM_LACKS names a
 * rule. Returns false, with the reason on stderr, if there is no such exhibit or rule. Defined in
 * tests/museum/choose.c, since gossip/ reads no environment. */
bool museum_choose(int *argc, char **argv);

/* CLOCK_APART: saves the clocks first, and then the rest. */
[[nodiscard]] int museum_save_apart(struct gossip_store *store,
                                    const struct gossip_effects *effects);

/* REUSE_COUNTER: sets this node's own author back by one event, as if its counter were stored in a
 * place that is written less often than the events. */
int museum_take_back(struct gossip_node *node);

/* EPOCH_OF_TIME: makes an epoch of the wall clock's seconds. */
void museum_epoch(const struct gossip_node *node, uint8_t ret_epoch[8]);

/* RESERIALISE: the size of body after a library has decoded and encoded it again. Only one thing
 * changes: a field with its default value, such as an empty payload, is not written. */
size_t museum_reserialise(const uint8_t *body, size_t size);

/* FIRST_COMES: whether any author of key already has a cut. */
bool museum_is_cut(const struct gossip_node *node, const uint8_t key[32]);

#endif
