/*
 * The checker judges every step of a world by what the world itself has seen, never by the clocks
 * under test.
 *
 * The world tells the checker of every save, start, end, datagram, result and delivery. The checker
 * records what each disk holds for certain, what each node has shown to others, and which
 * deliveries came before each event was written. It keeps the first violation with its witness, and
 * ignores later ones.
 *
 * THE INVARIANTS
 *
 *   I1   No name (author, epoch, number) has two contents. No epoch, boot id, box counter or nonce
 *        comes twice.
 *   I2   What a node sends, returns or shows would survive a crash at that moment. An event and the
 *        clock that counts it are saved together. Nothing saved is missing at the next start. After
 *        a failed save the process says nothing more.
 *   I3   Stamps, clocks and counts of starts never go back. An ordinary start opens no epoch.
 *   I4   The clock of event a is less than that of event b exactly if b's node had seen a when it
 *        wrote b. If the writer passed a cursor, what the writer had seen counts instead.
 *   I5   Each event is delivered after everything that its author had seen. The application gets
 *        every delivery, in order.
 *   I6   After the faults all nodes agree within 240 s (and a second for every 16 KiB of events),
 *        then fall quiet. Narrow access links add the time that a copy for each node needs on them,
 *        or under the --rate-max of a hub. In a line that prunes, each hop adds the eight periods
 *        that a node waits before it takes a floor.
 *   I7   Every event that is saved, sent or shown is byte for byte what its author wrote; every
 *        message can be read; verify finds nothing.
 *   I8   Datagrams have at most 1,200 bytes; what is held back stays within the limits of held.h;
 *        no node runs more than 2,000 times in a millisecond without catching up with its index,
 *        tries more than 200 saves in a second that all lack room, crashes, or ends by itself while
 *        its disk is good.
 *   I9   All logs are the same, in the order of the protocol. No honest event is refused. Every
 *        fork is cut at the lowest name with two contents.
 *   I10  A node shows exactly the puts that nothing replaces, with the right context and cursor; at
 *        no node does a short cursor cover more than its long form. A put or delete replaces what
 *        its writer was shown, and nothing that its writer had not seen. After a fork, a copy
 *        replaces what its original replaced, and otherwise only copies of that. A conditional
 *        write finds exactly the values that were read, and a refused one leaves no event. No write
 *        is refused without a reason. A view without more changes has exactly the values and the
 *        writes of its node. A full node may drop the value of a deleted key. A member that takes
 *        its floor may then lack that key before the delete arrives, but a joiner only until it is
 *        ready. If an eviction takes the delete back, the value may stay away until a member brings
 *        it.
 *   I11  A node prunes no event that its retention or its reader keeps, that a present member
 *        lacks, or that no other member has. The exceptions are those of a limit and of a jam
 *        (docs/how-to/disk.md). Contested events stay until the node has their copies, or a limit
 *        prunes those of a former member. A floor has the causes of all its events. A node takes a
 *        floor only over events that were rightly pruned. It counts no member as having an event
 *        that it lacks, and knows who has left. A node without retention exports what a floor
 *        removes.
 *   I12  At the end, the checker gathers all puts and deletes that any remaining node has ever had,
 *        and treats a copy as its original. Nodes must show a put if none of these writes of its
 *        key has seen it, and must not show it otherwise.
 *   I13  In campaigns: in a calm mesh, all notice a death within a probe period and ten waits for
 *        an answer, also after a stall; a lossy past allows more waits. Also, after an hour in
 *        which a member was down or split off, each node calls it unheard. Once the nodes agree and
 *        are quiet, none reports trouble. A node that stays full says so, and its neighbours call
 *        it stuck. If two nodes hear each other and still show different values, one of them
 *        reports a problem. These rules do not judge runs with a rogue or a clone. A quarter of the
 *        runs end with a hidden copy of a node. If the copy cuts its original off from a peer, the
 *        original must report a problem, and a third node must say that this member runs twice. No
 *        node reports a copy otherwise (tests/campaign/campaign_health.h).
 *   I14  After the faults each member is ready, and in joint campaigns healthy. A node that is out
 *        or has left knows that. Two members that have swapped their addresses meet within two
 *        minutes. If a status names a step for the operator, the step works.
 *   I15  A node says "ready" only by the rule in docs/reference/metrics.md. Joint campaigns judge
 *        this when a process first says so, and when it hears nobody. Until then, no condition may
 *        be judged while the node lacks what an answering peer had.
 *   I16  In joint campaigns: no node removes an expiring member while it hears nobody, or reaches a
 *        member that hears it. No value expires early, and no reader reports one as deleted that
 *        was renewed in time.
 *   I17  After the faults, datagrams are bounded by the time, the members and the events. An idle
 *        node sends at most 30 datagrams a minute, beside its share of the greetings that seek lost
 *        members. tests/campaign/campaign_traffic.c has the allowances for a short --absent-after
 *        and for forks. A node that stays full receives under 2 kB a second. With --access, steady
 *        writing and a catch-up take at most 2.5 times the needed bytes on the node's line, beside
 *        greetings and exchanges. A writer may send a copy to each peer only if the layout is no
 *        mesh, there are NATs, --rate-max keeps its line from getting full, or all its peers have
 *        --single-copy and it has not. A catch-up by a floor is not judged.
 *   I18  No node saves an event beyond its author's limit, asks the limited rogue for a floor or
 *        values, or changes a limit. A limited node prunes only what an unlimited one has.
 *
 * After a violation of I13, I15 or I17, a campaign first goes on to its checks of data, and then
 * fails. The checker compares the past of the first 10,000 events exactly, and samples later ones.
 * It also looks by itself whether the files show a restore; if they do, the node must open a new
 * epoch.
 *
 * With --access, nodes get more time to agree. With --fixed-period, I17 allows each round its
 * questions and answers, and an idle cluster must have nine tenths of its rounds. If two nodes meet
 * for the first time during the two quiet minutes at the end, those minutes begin again. Nodes that
 * still lose datagrams, or still find addresses behind NATs, get half an hour more to fall quiet.
 */
#ifndef GOSSIP_LAB_CHECKER_H
#define GOSSIP_LAB_CHECKER_H

#include "cmd/lab/base/counts.h"
#include "cmd/lab/sim/checker/history.h"
#include "gossip/base/splitmix.h"
#include "gossip/retention.h"
#include "gossip/values.h"

enum invariant {
    INVARIANT_NONE,
    INVARIANT_NO_REUSE,  /* I1 All bytes that were ever sent have one content for each dot. */
    INVARIANT_DURABLE,   /* I2 A node shows nothing that its disk could still lose. */
    INVARIANT_MONOTONIC, /* I3 A node's own seq, clock entries, boots and stamps never go back. */
    INVARIANT_CAUSAL,    /* I4 VC(a) < VC(b) exactly when a happened before b. */
    INVARIANT_CLOSED, /* I5 A node delivers an event after all its causes, and each author's events
                         in order. */
    INVARIANT_AGREEMENT, /* I6 After faults end, all nodes agree within a bounded time, and then
                            fall quiet. */
    INVARIANT_BYTES,     /* I7 Every event is stored and sent as its author wrote it. */
    INVARIANT_BOUNDS,    /* I8 No node crashes or spins, and everything has a limit. */
    INVARIANT_ORDER,     /* I9 What nodes accept does not depend on the order of arrival. */
    INVARIANT_VALUES, /* I10 Nodes show the puts that nothing replaces, and a put replaces what its
                         writer was shown. */
    INVARIANT_RETENTION, /* I11 A node prunes only what may go, and knows who has what and who has
                            left. */
    INVARIANT_FINALITY,  /* I12 No put that a remaining node has had is lost, and no replaced value
                            is back. */
    INVARIANT_HEALTH,    /* I13 A node says that a member is unheard when it is, and a sound cluster
                            reports no trouble. */
    INVARIANT_RETURN,    /* I14 After the faults each member gets ready and healthy. */
    INVARIANT_READY,     /* I15 A node is ready when it has the values, and not before. */
    INVARIANT_LIVING,    /* I16 No living member is removed, and no living value. */
    INVARIANT_TRAFFIC,   /* I17 Traffic is bounded by what there is to tell. */
    INVARIANT_LIMITS,    /* I18 A limited member changes nothing beyond its limit. */
    INVARIANTS,
};

/* "no-reuse" ... and "I1" ...; never NULL. */
const char *invariant_name(enum invariant invariant);
const char *invariant_letter(enum invariant invariant);

constexpr int WITNESS_MAX = 8192;

struct violation {
    enum invariant invariant; /* NONE: none was found. */
    uint64_t time_ms;
    char witness[WITNESS_MAX]; /* Lines for a person: what, where, and what was seen. */
};

/*
 * The known limits (docs/explanation/durability.md) that the checker lets pass. Each excuse waives
 * only the checks that are named with it. If it excuses a lost put, I10 also lets that put be
 * missing below a floor.
 *
 *   - An eviction has taken a put back, or flipped bits have destroyed it; or after a fork, a value
 *     has come back, its owner has judged it wrongly, or its owner is gone. That waives I12 for
 *     that put.
 *   - A node at its limit may have dropped a put for a write that only an evicted node has. Each
 *     remaining node must have taken some floor. That waives I12 for that put.
 *   - The hash that would show a fork was pruned. That waives I12 for that put, or I11 for that
 *     receipt.
 *   - A pruned fork has split the nodes, and a write is lost. That waives I12 for the fork's keys,
 *     I2 for its copies.
 *   - A pruned fork keeps the nodes apart. That waives I6, until the operator has chosen a side.
 *   - A member lies. That waives I12 for that put, or I6 until the operator has chosen a side. If
 *     the liar has sent a receipt to the owner of a fork, and the nodes stay apart, also I12 for
 *     the fork's keys.
 *   - A peer is limited. That waives I15 for its floor, or after a minute.
 *
 * Three more cases are no fault. A store above its limit may answer a delete with "try again" while
 * it lists its keys; --counts has that under refused: indexing. And if a call between two runs
 * delivers events, the checker judges their stamps by the wall clock of the run before. In a swarm
 * that has lost pieces of messages, acks or the messages of floors, a node may be ready without the
 * events of a peer that it calls stuck.
 *
 * Most nodes of a campaign have the default for restores. For them, a fork is excused only if the
 * node has forgotten the one member with its events.
 */
enum checker_excuse {
    EXCUSE_EVICTION,   /* An eviction has taken back a write that a member had. */
    EXCUSE_UNTOLD,     /* A replaced value is back: the owner of a fork could not tell. */
    EXCUSE_MISJUDGED,  /* After two restores or with a wrong clock, it took a put for replaced. */
    EXCUSE_OWNER_GONE, /* The owner of a fork is gone, so nobody writes its events again. */
    EXCUSE_HASH,       /* A fork went unnoticed where a hash was pruned. */
    EXCUSE_SPLIT,      /* A fork reached others and was pruned: a write is lost or a value back, */
    EXCUSE_APART,      /* or nodes stay apart. */
    EXCUSE_LIAR,       /* The rogue has forked, or has lied in a floor or a receipt. */
    EXCUSE_DAMAGED,    /* A value is missing that a recovery has reported as lost. */
    EXCUSE_LIMITED,    /* A node is ready without what a limited peer has. */
    EXCUSES,
};

/* The rows of the table in docs/explanation/values.md; 0 for a node that has its values. */
enum checker_row { ROW_READY, ROW_NEW, ROW_CATCHING_UP, ROW_CUT_OFF, ROW_OUT, ROWS };

struct checker_stats {
    uint64_t reads_by_row[ROWS];
    uint64_t deletes_by_row[ROWS];
    uint64_t checks;               /* Comparisons that could have failed. */
    uint64_t forks_past_strangers; /* Of restorable nodes that did not know who had their events. */
    uint64_t events;
    uint64_t deliveries; /* Events that were saved as delivered, at all nodes. */
    uint64_t popped;     /* Events that nodes have shown their programs. */
    uint64_t pairs;
    uint64_t pairs_exact;
    uint64_t datagrams;
    uint64_t boxes;    /* Of those, opened and read. */
    uint64_t claims;   /* Clock entries in digests, compared with the sender's disk. */
    uint64_t streamed; /* Bytes of events in datagrams, compared with what their authors wrote. */
    uint64_t restarts; /* Stores that were compared with the record at a start. */
    uint64_t set_back_seen;   /* Of those, set back in a way that the node notices, */
    uint64_t set_back_unseen; /* and in a way that it may not notice. */
    uint64_t epochs;          /* Epochs that nodes opened after their first. */
    uint64_t
        forks; /* Dots that got a second content, from a node that could not know of the first. */
    uint64_t cuts;      /* Cuts that were saved, at all nodes. */
    uint64_t contested; /* Events that were delivered and later cut off, at all nodes. */
    uint64_t reissued;  /* Events that write again what was cut off. */
    uint64_t branches_dropped;
    uint64_t excused;  /* Causes behind a cut that were missing at a delivery, as they may be. */
    uint64_t unknown;  /* Of restarts, those after a save whose outcome was unknown, */
    uint64_t returned; /* and of these, those after which the store held that save. */
    uint64_t relations;
    uint64_t puts; /* Without copies, as the next four. */
    uint64_t deletes;
    uint64_t with_context;
    uint64_t with_condition;
    uint64_t additions;
    uint64_t sums_read;
    uint64_t with_seen;
    uint64_t with_beside;
    uint64_t reissued_puts;
    uint64_t reissued_deletes;
    uint64_t keys_lost; /* Copies without the key of their original. */
    uint64_t keys_read;
    uint64_t conflicts_read;
    uint64_t refused_early;      /* Publications that ended with NOT_FOUND, */
    uint64_t refused_stale;      /* STALE, */
    uint64_t refused_indexing;   /* and INDEXING. */
    uint64_t pruned;             /* Events, at all nodes. */
    uint64_t pruned_past_absent; /* Of those, how many an absent member lacked. */
    uint64_t pruned_by_limit;
    uint64_t floors_taken;
    uint64_t floors_unknown;  /* Commits of unknown outcome, */
    uint64_t floors_returned; /* and those that had raised a floor. */
    uint64_t values_found;    /* Below floors, by comparing with peers. */
    uint64_t left;            /* Events that say so. */
    uint64_t finals;          /* Puts that the end check has judged. */
    bool excuses[EXCUSES];    /* Which limits the run has met. */
};

struct checker;

/* node_max: the numbers of all nodes are below it. checker_add_node() tells their identities. */
struct checker *checker_create(const struct gossip_crypto *crypto, uint64_t seed,
                               unsigned node_max);
void checker_destroy(struct checker *checker);

/* Sets the number before a new node's first delivery; it is 0 without this call. */
void checker_begin_at(struct checker *checker, uint64_t delivered_before);

/* identity is lent for the life of the checker. If several nodes have one identity, the first of
 * them counts as the owner of its authors. */
void checker_add_node(struct checker *checker, unsigned node,
                      const struct gossip_identity *identity);

/* node, which is down, has this new identity, lent like the old one. The old key goes on as a
 * member that never runs, under a new number. */
void checker_rekeyed(struct checker *checker, unsigned node,
                     const struct gossip_identity *identity);

/* The disk of node, which is down, has been copied to a backup, with what was not synced. */
void checker_backed_up(struct checker *checker, unsigned node);

/* The disk of node is now a copy of the disk of other, which is down. */
void checker_cloned(struct checker *checker, unsigned node, unsigned other);

/* node, which is down, never starts again. Events that only this node had are lost. */
void checker_put_away(struct checker *checker, unsigned node);

/* Gives node one more reason to open an epoch: somebody has told it that it is a clone, or has one.
 */
void checker_allow_epoch(struct checker *checker, unsigned node);

/* Somebody has issued an eviction: the record as it was signed. */
void checker_evicted(struct checker *checker, const uint8_t *bytes, size_t size);

/* The machine of a restorable node has booted, so the node may open an epoch. */
void checker_rebooted(struct checker *checker, unsigned node);

/* A restorable node starts on a disk that was set back. It must use no dot again that a member has.
 */
void checker_guard(struct checker *checker, unsigned node);

/* The cluster has one more secret. */
void checker_renewed(struct checker *checker, const uint8_t *secret);

/* Whether the limit of the node's store makes the next commit, whether it is jammed, and whether it
 * takes a floor. */
void checker_set_forced(struct checker *checker, bool is_forced, bool is_jammed, bool is_turning);

/* Whether the node that makes the next commit or refusal has no room; and whether node is not
 * ready. */
void checker_set_full(struct checker *checker, bool is_full);
void checker_set_lacking(struct checker *checker, unsigned node, bool lacks_values);

/* What else decides the row of a node. */
struct checker_standing {
    bool is_out;
    bool is_full;
    bool hears_peer; /* Or has heard one so lately that it must wait. */
    bool had_peer;   /* That was so before the present batch. */
    uint64_t running_ms;
};

/* node has answered gossip_values_ready() for a read; is asked for a plain delete; saves such a
 * delete, or a conditional write, and has lacked its values throughout the batch. */
void checker_read_verdict(struct checker *checker, unsigned node, struct checker_standing standing,
                          int verdict, int opened);

/* A node has shown the sum of a counter, or this error. */
void checker_read_sum(struct checker *checker, unsigned node, const char *counter, int error,
                      int64_t sum);

/* Whether a write is in the table's last column. */
static inline bool checker_needs_values(const struct gossip_publication *publication)
{
    if (publication->condition != GOSSIP_ALWAYS)
        return true;
    return publication->deletes && publication->context == nullptr && publication->seen == nullptr;
}

void checker_note_delete(struct checker *checker, unsigned node, struct checker_standing standing);
void checker_acted(struct checker *checker, unsigned node, struct checker_standing standing);

/* Whether the node's process must export all events that a floor removes; and that it has written
 * an export. */
void checker_set_keeps_all(struct checker *checker, unsigned node, bool keeps_all);
void checker_exported(struct checker *checker, unsigned node);

void checker_set_time(struct checker *checker, uint64_t time_ms);

/* What was done to a disk since the node's last process. */
enum checker_disk {
    CHECKER_AS_IT_WAS,
    CHECKER_SET_BACK_SEEN, /* It was made older in a way that the node notices. The node opens a new
                              epoch before its next event, and never gives a dot two contents. */
    CHECKER_SET_BACK_UNSEEN, /* It was made older in a way that perhaps only peers notice. */
    CHECKER_REBUILT, /* It was rebuilt from what could be verified, in another order. The node
                        notices. */
};

/* node is about to start from this store. Compares all that is stored with the record, and finds
 * out which saves of unknown outcome it holds. If the disk was set back, the record follows it. If
 * the store cannot be read, returns its error and changes nothing else. */
int checker_started(struct checker *checker, unsigned node, struct gossip_store *store,
                    enum checker_disk disk);
void checker_ended(struct checker *checker, unsigned node);

/* The store of node has its events in another order from now on, and so has each backup of it. */
void checker_rebuilt(struct checker *checker, unsigned node);

/* A recovery has made this store, and reports lost values. Notes which these are. Returns the
 * store's error. */
int checker_lost_values(struct checker *checker, struct gossip_store *store);

/* Call this before each save: what the node's wall clock shows. */
void checker_set_wall(struct checker *checker, unsigned node, uint64_t wall_ms);

/* The same before each run that begins a new batch. A call between two runs, such as an eviction,
 * can deliver events that the next run saves. The node follows their stamps by this reading. */
void checker_set_run_wall(struct checker *checker, unsigned node, uint64_t wall_ms);

/* A publication, and the dot that its node gives it. */
struct checker_request {
    struct gossip_dot dot;
    const struct gossip_publication *publication; /* NULL: the node deletes by itself ... */
    struct gossip_dot expired;                    /* ... this value, whose ttl is over. */
    const struct counts *held; /* Of a put that has waited: what the node held when it was asked. */
    bool was_held_back;        /* The wait had begun by then, so the put must spare all else. */
};

/* Copies what node holds now, for such a request. */
void checker_copy_held(const struct checker *checker, unsigned node, struct counts *ret_held);

/* Call this before a save that has publications with a key, a cursor or received_by. requests is
 * lent until the next call. */
void checker_set_requests(struct checker *checker, const struct checker_request *requests,
                          size_t count);

/* A save has returned result. is_durable: all of it would survive a crash now. */
void checker_saved(struct checker *checker, unsigned node, const struct gossip_record *records,
                   size_t count, int result, bool is_durable);

/* The same for a commit of the table. */
void checker_committed(struct checker *checker, unsigned node, const struct gossip_commit *commit,
                       int result, bool is_durable);

/* Call this before gossip_prune(), and with NULL after it. */
void checker_set_retention(struct checker *checker, const struct gossip_retention *retention);

/* Sets gossip_options.absent_ms of node, before it starts. */
void checker_set_absence(struct checker *checker, unsigned node, uint64_t absent_ms);

/* Call this before each run: for how long all processes of node have run, by its own clock. */
void checker_set_running(struct checker *checker, unsigned node, uint64_t running_ms);

/* A pause is over. What the node reads first was sent long ago, and is no news. */
void checker_resumed(struct checker *checker, unsigned number, uint64_t time_ms);

/* Checks who has left and who has the newest events, as the node shows it. */
void checker_ask_members(struct checker *checker, unsigned node, struct gossip *gossip);

/* A node sends a datagram. to is the node at that address, or UINT_MAX. */
void checker_sent(struct checker *checker, unsigned from, unsigned to,
                  const struct gossip_datagram *datagram);

/* A node has run, and its program has taken all events. Checks its clock and its limits, and that
 * the program has got everything. */
void checker_stepped(struct checker *checker, unsigned node, struct gossip *gossip);

/* The result of a publication, and what was to be published. payload is NULL for a delete. */
void checker_result(struct checker *checker, unsigned node, const struct gossip_result *result,
                    const void *payload, size_t size);
void checker_notice(struct checker *checker, unsigned node, const struct gossip_notice *notice);

/* A publication has the result that so many other members have its event. */
void checker_received(struct checker *checker, unsigned node, struct gossip_dot dot,
                      uint64_t count);

/* Whether node holds all events that the cursor and the context of a publication name. */
bool checker_holds_seen(struct checker *checker, unsigned node,
                        const struct gossip_publication *publication);

/* A publication has ended with an error. held_seen: checker_holds_seen() when it was asked for,
 * which was waited_ms ago. */
void checker_refused(struct checker *checker, unsigned node,
                     const struct gossip_publication *publication, int error, bool held_seen,
                     uint64_t waited_ms);

/* Reads values, which node has just opened for query, to their end, and compares them and their
 * contexts with the record. Returns the node's error, if any. */
int checker_read_values(struct checker *checker, unsigned node, const struct gossip_query *query,
                        struct gossip_values *values);

/* Checks that a cursor covers exactly the events that the node's program has got. */
void checker_read_cursor(struct checker *checker, unsigned node, const char *cursor);

/* checker_cursor(): the program gets the deliveries after this number. checker_popped(): it has got
 * this event. */
void checker_cursor(struct checker *checker, unsigned node, uint64_t after);
void checker_popped(struct checker *checker, unsigned node, const struct gossip_event *event);

/* Checks everything that a running node can be asked: every stored byte, every clock, and the
 * relations of some pairs. NULL for store: nothing was saved since it was last compared. */
void checker_examine(struct checker *checker, unsigned node, struct gossip *gossip,
                     struct gossip_store *store);

/* Checks one event of a node that holds any, and its author, as the node shows them when asked. */
void checker_ask(struct checker *checker, unsigned node, struct gossip *gossip);

/* Lets the node verify all that it holds: hashes, seals and contexts. */
void checker_verify(struct checker *checker, unsigned node, struct gossip *gossip);

/* Whether these nodes agree. They must hold the same chain of every author, as far as it counts,
 * and have cut it at the same seq. They must hold all of it, unless a disk of its author was set
 * back or its key was evicted. */
bool checker_agree(const struct checker *checker, const unsigned *nodes, size_t count);

/* The end check, for the nodes that remain, once they agree. Of all puts that one of them has had,
 * node must show those that no writer has seen, and no others. Returns the node's error, if any. */
int checker_finality(struct checker *checker, const unsigned *nodes, size_t count, unsigned node,
                     struct gossip *gossip);

/* Tells which node lacks what, one line each. */
void checker_disagreement(const struct checker *checker, const unsigned *nodes, size_t count,
                          char *ret_text, size_t size);

/* Whether another node has saved the certificate of this member's present key. */
bool checker_is_known(const struct checker *checker, unsigned member);

/* Whether any dot has two contents. */
bool checker_has_fork(const struct checker *checker);

/* Reports a violation that the caller has seen. Only the first one counts. One of health, readiness
 * or traffic is deferred: the run goes on, so that its data is still judged. */
void checker_report(struct checker *checker, enum invariant invariant, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

const struct violation *checker_violation(const struct checker *checker);

/* The same at the end of a run: without another violation, the first deferred one. */
const struct violation *checker_verdict(const struct checker *checker);
void checker_stats(const struct checker *checker, struct checker_stats *ret_stats);
const struct history *checker_history(const struct checker *checker);

/* The number of the node's last delivery, whether it is up or down. */
uint64_t checker_held(const struct checker *checker, unsigned node);

#endif
