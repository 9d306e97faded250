/*
 * The state of a checker, for the files that implement it: checker.c (saves), checker_written.c
 * (who may write what), checker_seen.c (what a writer had seen), checker_values.c (values),
 * checker_floors.c (what is pruned), checker_members.c (who has what), checker_finality.c (the
 * end check), checker_start.c (what a start finds), shown.c (what programs see) and overheard.c
 * (datagrams).
 */
#ifndef GOSSIP_LAB_CHECKER_STATE_H
#define GOSSIP_LAB_CHECKER_STATE_H

#include "cmd/lab/sim/checker/checker.h"
#include "gossip/format/datagram.h"
#include "gossip/format/eviction.h"
#include "gossip/format/opening.h"
#include "gossip/format/token.h"
#include "gossip/state/digest.h"
#include "gossip/state/floor.h"
#include "gossip/state/path.h"

constexpr int DOT_TEXT = 64;

/* A node's events of one author. The event with number seq is at seq - 1. */
struct held_chain {
    uint32_t *events;
    size_t capacity;
};

/* What the checker knows of one node and its disk. */
struct node_record {
    const struct gossip_identity *identity;
    uint32_t *numbers; /* The history's author for each of the node's author numbers. */
    size_t number_count;
    size_t number_capacity;
    uint32_t *deliveries; /* Events in the order of delivery. HISTORY_NONE: below the floor. */
    size_t delivery_count;
    uint64_t delivered_before; /* The first of them has the number after this. */
    size_t delivery_capacity;
    size_t known_count;   /* How many come from saves that have returned OK, */
    size_t durable_count; /* and how many would survive a crash. */
    struct event_set delivered;
    struct event_set regained; /* Own events that its disk had lost, and that peers gave back or the
                                  node wrote again with the same bytes. */
    struct event_set copied;   /* Events that a clone has, and that this disk could still lose. */
    struct event_set backed_up; /* The same, of a backup. */
    struct held_chain *chains;  /* By the history's author numbers, as all counts below. */
    size_t chain_capacity;
    struct counts have;         /* All deliveries, also those behind a cut. */
    struct counts durable;      /* Deliveries that would survive a crash. */
    struct counts cuts;         /* The first seq that does not count; 0: all events do. */
    struct counts cuts_durable; /* The cuts that would survive a crash. */
    struct counts cuts_before;  /* The cuts before the save that is being checked. */
    struct counts shown;        /* The most that its datagrams have shown. */
    uint64_t boot;
    uint64_t durable_boot;
    uint64_t hlc;
    uint64_t hlc_least;    /* Its next event needs a stamp after this one. */
    uint64_t wall_ms;      /* Its wall clock at the last save. */
    uint64_t run_wall_ms;  /* The same at its last run; 0: nobody has told. */
    uint64_t wall_most_ms; /* The latest that its wall clock has ever shown. */
    uint64_t boot_most;    /* The highest boot of all its processes. */
    uint64_t started_boot; /* The boot in its store at the last start. */
    bool has_yielded; /* Its store says that it has stopped for its double. Such a start counts as
                         no boot. */
    uint64_t boot_id; /* The boot id that this process has shown; without has_boot_id, that of the
                         last process. */
    bool has_boot_id;
    uint32_t closed;   /* The author that it wrote as before it last opened an epoch. */
    uint32_t own;      /* The author that it writes as. */
    uint64_t answered; /* Publications were answered up to this seq of own. */
    bool has_epoch;    /* Its store names its epoch: */
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    bool must_open;    /* It was set back, and knows it or can know it: it must open an epoch before
                          its next event. */
    bool was_set_back; /* At any time. Or a crash has made its disk older than its backup. */
    bool has_forgotten_boots; /* At its last start, its store had a lower boot than its key has
                                 used. */
    bool may_fork;            /* It was set back, and may not know it. */
    struct {
        uint32_t own;
        bool must_open;
        bool may_fork;
    } saving;             /* The same before the save that is being checked. */
    unsigned epochs;      /* Epochs that it has opened after its first, */
    unsigned reasons;     /* and how many reasons it had for that. */
    unsigned epochs_told; /* Epochs that it had opened before its last start, or reported since. */
    unsigned epochs_before; /* These three as before a save of unknown outcome. */
    bool must_open_before;
    uint32_t own_before;
    size_t next_pop; /* The index in deliveries of the event that its program gets next. */
    bool is_up;
    bool is_away;    /* It never starts again. */
    bool is_unknown; /* A save has failed, and its outcome is unknown. This process must show
                        nothing any more. */
    struct counts floors;
    struct counts floors_tried; /* With its last commit, whose outcome may be unknown. */
    bool had_floor;             /* At any time. */
    bool has_taken_floor;       /* From a peer, at any time. */
    bool has_returned;          /* It had been ready before it took a floor. */
    uint32_t dropping;          /* 1 + the author whose branch a commit of unknown outcome drops. */
    struct gossip_table *table; /* Of its store, while it is up. */
    struct event_set lost;      /* What it held whenever it was set back or took a floor, */
    uint64_t set_back_ms;       /* and when that last happened. */
    uint64_t cut_ms;            /* When it last made a cut. */
    uint64_t backlog_ms;        /* Until then it answers what came during a pause. */
    struct event_set displaced; /* What floors have replaced since it was last set back. */
    struct event_set exported;  /* What it held when it last wrote an export. */
    bool has_rebooted;          /* It is restorable, and has opened no epoch since. */
    bool is_guarded;            /* It is restorable, and has started since it was last set back. */
    bool keeps_all;             /* It has a saver and no retention. */
    uint64_t starts;
    uint64_t running_ms;
    uint64_t absent_ms;
    bool is_liar;
    bool lacks_values; /* It does not claim to be ready. */
    bool was_ready;
    bool is_filled; /* Its store says that it has had all values. */
};

struct pair {
    bool is_known;
    bool is_fit;
    uint8_t key[32];
    uint64_t boot_id; /* Of the last box, as the next two. */
    uint64_t counter;
    uint8_t nonce[GOSSIP_BOX_NONCE_SIZE];
    bool is_member;      /* The first node has saved the certificate of the second. */
    bool was_member;     /* The same when the first last rebooted. */
    uint64_t heard_ms;   /* When it last answered the second. */
    uint64_t present_ms; /* Before this running time of the first, the second is not absent. */
};

struct checker {
    const struct gossip_crypto *crypto;
    struct splitmix lots;
    uint64_t time_ms;
    struct history history;
    struct node_record *nodes;
    unsigned node_max;
    bool has_clones;           /* Some nodes have one identity. */
    bool has_away;             /* Some node never starts again. */
    uint64_t delivered_before; /* For new nodes, as in checker_begin_at(). */
    /* By 12 bits of a key: where the last search for its node or its eviction has ended. */
    unsigned node_hints[1 << 12];
    unsigned eviction_hints[1 << 12];
    struct pair *pairs;         /* The keys of boxes: node_max * node_max. */
    struct eviction *evictions; /* All that were issued. */
    size_t eviction_count;
    size_t eviction_capacity;
    bool has_liar; /* There is a rogue. It may show a hash of an event that nobody wrote. */
    const struct checker_request *requests; /* Of the save that is being checked. */
    size_t request_count;
    const struct gossip_retention *retention; /* NULL: no node is pruning. */
    struct path path;                         /* For messages in pieces. */
    bool is_forced;  /* A limit prunes. Only the last copy of an event must stay then. */
    bool is_full;    /* The node may drop the kept values of deleted keys. */
    bool is_jammed;  /* The node may prune out of order, and past present members. */
    bool is_turning; /* It has all values of a peer's floor. */
    uint8_t (*gates)[GOSSIP_CLUSTER_SECRET_SIZE]; /* The secrets of renewals. */
    size_t gate_count;
    size_t gate_capacity;
    struct violation violation;
    struct violation deferred; /* See checker_report(). */
    struct checker_stats stats;
    struct wire_arena arena;
};

/* An event, a clock or a dot in words. */
struct history_text {
    char text[HISTORY_TEXT_MAX];
};
struct dot_text {
    char text[DOT_TEXT];
};
struct history_text checker_event_text(const struct checker *checker, uint32_t event);
struct history_text checker_counts_text(const struct checker *checker, const struct counts *counts);
struct dot_text checker_dot_text(const struct checker *checker, uint32_t author, uint64_t seq);

/* The history's number for the node's author number; HISTORY_NONE: the node has no such author. */
static inline uint32_t checker_author(const struct node_record *node, uint32_t number)
{
    return number < node->number_count ? node->numbers[number] : HISTORY_NONE;
}

/* The event with this dot that node holds, or HISTORY_NONE. */
uint32_t checker_held_event(const struct node_record *node, uint32_t author, uint64_t seq);

/* How many of the first `have` events count with this cut. */
static inline uint64_t checker_counted(uint64_t have, uint64_t cut)
{
    return cut != 0 && have >= cut ? cut - 1 : have;
}

/* How many events of author count at node. */
static inline uint64_t checker_have(const struct node_record *node, uint32_t author)
{
    return checker_counted(counts_get(&node->have, author), counts_get(&node->cuts, author));
}

/* Whether node has cut author at this seq or before. */
bool checker_is_cut(const struct node_record *node, uint32_t author, uint64_t seq);

/* Whether node has the key of author. */
bool checker_is_own(const struct checker *checker, unsigned node, uint32_t author);

/* Compares all that is stored with the record. Returns the store's error. */
int checker_compare(struct checker *checker, unsigned number, struct gossip_store *store);

/* Notes that node has delivered an event. */
void checker_deliver(struct checker *checker, struct node_record *node, uint32_t event);

/* Removes the last deliveries until count are left. They were never saved; or, with is_set_back,
 * somebody has made the disk older. */
void checker_forget_deliveries(struct checker *checker, unsigned number, size_t count,
                               bool is_set_back);

/* Whether the record and the event have the same bytes. */
bool checker_is_same(const struct history_event *event, const struct gossip_event_record *record);

/* Notes an author record of a node. With is_saved, the node saves it now; else its store had it. */
void checker_learn_author(struct checker *checker, unsigned number,
                          const struct gossip_author_record *record, bool is_saved);

/* The highest boot of all processes with this node's key. */
uint64_t checker_most_boots(const struct checker *checker, const struct node_record *node);

/* Adds an event that nobody has seen before. Only its author can have written it, in this save. */
uint32_t checker_create_event(struct checker *checker, unsigned number, uint32_t author,
                              const struct gossip_event_record *record);

/* The node has delivered an event with this stamp, and its clock follows. */
void checker_follow_stamp(struct node_record *node, uint64_t stamp);

/* Check an event that node has just written and not yet delivered: one that is no copy, with the
 * node's dot for it, and a copy. */
void checker_check_request(struct checker *checker, unsigned number, uint32_t written,
                           struct gossip_dot dot);
void checker_check_copy(struct checker *checker, unsigned number, const struct history_event *copy);

/* Reads a token, which the caller clears. NULL gives an empty one. */
struct token checker_token(struct checker *checker, unsigned number, enum token_kind kind,
                           const char *text);
bool checker_token_names(const struct checker *checker, const struct token *token,
                         const struct history_event *event);

/* Valid until the history grows. The caller frees events. */
struct event_list {
    const struct history_event **events;
    size_t count;
    size_t capacity;
};

/* The puts and deletes of key that count at node. */
struct event_list checker_writes_of(const struct checker *checker, unsigned number,
                                    const char *key);

/* Whether none of these writes replaces the one at place. */
bool checker_is_sibling(const struct event_list *writes, size_t place);

/* Reports a violation of I10 that two events show. */
void checker_report_pair(struct checker *checker, unsigned number, const char *what,
                         const struct history_event *first, const struct history_event *second);

/* The first place from this one on in the deliveries whose event programs get. */
size_t checker_next_shown(const struct checker *checker, const struct node_record *node,
                          size_t place);

/* Puts an event into the node's chain of its author. */
void checker_hold(struct checker *checker, struct node_record *node, uint32_t event);

/* Whether the dot of event is below the floor of node. */
bool checker_is_below(const struct node_record *node, const struct history_event *event);

/* Notes that last and the events before it in its chain are below the floor. */
void checker_raise_floor(struct checker *checker, unsigned number, uint32_t last);

/* Compares the stored floors with the record. With is_anew, or after a commit of unknown outcome,
 * the record follows them. Returns the store's error. */
int checker_load_floors(struct checker *checker, unsigned number, const struct counts *stored,
                        bool is_anew);

/* Reads passed, last_gone and side. Returns the store's error. */
int checker_read_marks(struct gossip_table *table, struct floor_marks *ret_marks);

/* Whether node may lack a value for now. The end check judges whether it had to come back. */
bool checker_may_lack(const struct checker *checker, unsigned number,
                      const struct history_event *value);

/* Whether a table has a value below its floor: 1, 0 or an error. */
int checker_is_kept(const struct checker *checker, struct gossip_table *table,
                    const struct history_event *value);

/* Whether node may have forgotten the write at place, so that its events cannot spare it. */
bool checker_may_forget(const struct checker *checker, unsigned number,
                        const struct event_list *writes, size_t place);

/* Whether author has forked, and some node has pruned the first event of a branch. */
bool checker_is_fork_buried(const struct checker *checker, uint32_t author);

/* The same, and two branches have reached other nodes than their owner. */
bool checker_is_split(const struct checker *checker, uint32_t author);

/* Whether one of these nodes can write what its key has written before. */
bool checker_has_writer(const struct checker *checker, const unsigned *nodes, size_t count,
                        uint32_t author);

/* Notes whether node, which writes this copy of a put, could tell that the put was replaced.
 * Returns whether it may leave the key out for that reason. */
bool checker_judge_copy(struct checker *checker, unsigned number, uint32_t copy);

/* The same hash for an original and its copies. */
const uint8_t *checker_original_hash(const struct history_event *event);

/* Whether the limit of node allows an application event with this key, or with NULL without one. */
bool checker_may_write(const struct checker *checker, unsigned number, const char *key);

/* Checks that an event that node delivers is within the limit of its author. */
void checker_check_covered(struct checker *checker, unsigned number, uint32_t event);

/* Checks that no later certificate has changed the limit of a member of node. */
struct gossip_member;
void checker_check_limit(struct checker *checker, unsigned number,
                         const struct gossip_member *member);

/* Whether some event with this dot of node is beyond that limit. */
bool checker_is_beyond(const struct checker *checker, unsigned number, struct gossip_dot dot);

/* Notes a record if it is a member's certificate. is_saved is as in checker_learn_author(). */
void checker_learn_member(struct checker *checker, unsigned number,
                          const struct gossip_record *record, bool is_saved);

/* The store of node was set back, and with it what it knows of members. */
void checker_forget_members(struct checker *checker, unsigned number);

bool checker_is_evicted(struct checker *checker, const struct gossip_identity *identity);

/* Marks as lossy the authors of which a node that never starts again has more than all members. */
void checker_note_unheld(struct checker *checker);

/* node is about to lose events that it may have confirmed. */
void checker_note_losses(const struct checker *checker, struct node_record *node);

/* node answers member, so it has just heard it. */
void checker_note_heard(struct checker *checker, unsigned number, unsigned member);

/* The commit that node->dropping tells of has taken place. */
void checker_drop_branch(struct checker *checker, struct node_record *node);

/* How many of the events that count at node are copies of this event, or of its original. */
unsigned checker_count_copies(const struct checker *checker, const struct node_record *node,
                              const struct history_event *event);

/* Whether the author of an event was put out, or node knows that it has left. */
bool checker_is_abandoned(struct checker *checker, unsigned number,
                          const struct history_event *event);

/* Checks that the members of node let it prune an event. */
void checker_check_holders(struct checker *checker, unsigned number, uint32_t event);

/* A node writes under the dot of taken. If it is restorable, no member that it knew may have that.
 */
void checker_check_guard(struct checker *checker, unsigned number, uint32_t taken);

/* Notes that a node has saved this cut, if there is a reason for it. */
void checker_save_cut(struct checker *checker, unsigned number, uint32_t author, uint64_t cut);

#endif
