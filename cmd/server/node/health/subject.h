/*
 * The subject of an answer: a node, and what its process knows about it. json.c and plain.c show
 * it.
 */
#ifndef CMD_SUBJECT_H
#define CMD_SUBJECT_H

#include "cmd/base/kept.h"
#include "cmd/server/node/health/names.h"
#include "gossip/gossip.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/membership.h"
#include "gossip/retention.h"

/* One --join, to be shown. */
struct shown_join {
    const char *text;                       /* As the user wrote it. */
    const char *trouble;                    /* Why no node has answered yet; NULL: one has. */
    const struct gossip_address *addresses; /* Lent. */
    size_t count;
};

/* The nodes to join, as a running node knows them. Call subject_join(). */
struct join_list {
    bool (*get)(const struct join_list *list, const struct gossip *gossip, size_t index,
                struct shown_join *ret_join);
};

constexpr int SHOWN_LINKS_MAX = 8;
enum link_state { LINK_UNNEEDED, LINK_CONNECTING, LINK_IN_USE, LINK_FAILING };
extern const char *const link_words[];

/* A URL that the node calls where UDP fails. */
struct shown_link {
    const char *url;
    enum link_state state;
    const char *trouble; /* Why it fails; or NULL. */
    bool has_opened;     /* These two count since the start. */
    bool has_failed;
};

struct shown_websockets {
    struct shown_link links[SHOWN_LINKS_MAX];
    size_t count;
    bool listens;
    uint64_t callers[2]; /* The connections of members at the port, and those of strangers. */
};

/* Rules for pruning, and what they have done so far. */
struct shown_pruning {
    struct gossip_retention rules;
    uint64_t events;
    uint64_t bytes;
    uint64_t used_before;  /* Of a request: gossip_room.used when it began. */
    enum gossip_kept kept; /* After the last slice. */
    int error;             /* Of the last slice. */
};

struct key_count {
    uint64_t keys;      /* That have a value. */
    uint64_t conflicts; /* That have several. */
    uint64_t age_ms; /* 0: the count is current. Else the store has changed since it began so long
                        ago. */
};

/* The directory of a node. */
struct node_home {
    const char *path; /* Absolute if the node runs; else as the user has named it. */
    int descriptor;
};

struct subject {
    struct gossip *gossip;
    const struct gossip_identity *identity;
    struct gossip_transport *transport; /* NULL: the node is not running. */
    const struct names *names;
    const struct node_home *home;  /* NULL: the node is virtual, or not running. */
    const struct join_list *joins; /* The nodes to join; NULL: the node is not running. */
    const struct shown_websockets *websockets; /* Or NULL. */
    const struct shown_pruning *pruning;       /* By --keep; or NULL. */
    uint64_t unheard_ms;                       /* --unheard-after; 0: none. */
    const char *tokens_fault;     /* Why the file of --api-tokens is refused; or NULL. */
    const struct key_count *keys; /* NULL: they are not counted. */
    enum folding folding;         /* Of members; names has that of authors. */
    int slowest_reader;    /* The process whose stream needs the oldest event; 0: unknown; -1: no
                              stream does. */
    bool is_real;          /* The node runs, and its addresses are those of this machine. */
    bool refuses_watchers; /* In the last minute, a watch or wait has found no room. */
    bool has_lan;          /* --lan. */
    bool colour;           /* Use colours in text for people. */
};

/* How two events relate, and why. */
struct shown_relation {
    struct gossip_dot a;
    struct gossip_dot b;
    enum gossip_relation relation;
    uint64_t seen; /* BEFORE: the last event of a's author that b has seen. AFTER: the reverse. */
};

/* A proof that an author has forked, and what this node knows of that author. */
struct shown_proof {
    struct gossip_signed record;
    struct gossip_proof proof;
    int held;           /* Which of the two events this node has: 0, 1, or -1 for none. */
    uint64_t contested; /* Events of the author that were delivered but no longer count. */
};

/* Reads a proof and looks up its author. INVALID or FORGED (not a valid
 * proof), IO, DAMAGED, NOMEM. */
int subject_proof(const struct subject *subject, const struct gossip_signed *record,
                  struct shown_proof *ret_proof);

/* An answer shows at most so many held-back events. */
constexpr int HELD_SHOWN_MAX = 256;

/* How many former members a list leaves out that has room for so many: all or none. */
size_t subject_count_folded(const struct subject *subject, size_t room);

/* The peers in numbers. Those that are out count only in out, and those that have left only in
 * by_reach. */
struct peer_counts {
    uint64_t known;
    uint64_t by_reach[REACHES];
    uint64_t out;
    uint64_t in_step;       /* At the last exchange: what status shows. */
    uint64_t alive_in_step; /* Of those, the alive ones. */
    uint64_t still_in_step; /* Alive, and nothing was delivered since: the metric. */
};

struct peer_counts subject_count_peers(const struct subject *subject);

/* How many other members take part. */
size_t subject_count_others(const struct subject *subject);

/* The standing of a key in the cluster: "member", "forked" (in one of its epochs), "left",
 * "evicted", or "orphaned" (the member that admitted it was evicted). */
const char *subject_standing(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Whether the key is out of the cluster: evicted or orphaned. */
bool subject_is_out(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Shows an author by its number, with its name as in clocks. Returns false past the last one. */
bool subject_author(const struct subject *subject, uint32_t number,
                    struct gossip_author *ret_author);

/* Shows a --join by its number. Returns false past the last one. */
bool subject_join(const struct subject *subject, size_t index, struct shown_join *ret_join);

/* Whether the node has a --join, and has not met a member yet. */
bool subject_seeks_cluster(const struct subject *subject);

/* The name of the author as which the key writes now; NULL if none is known. A key has one author
 * for each epoch. */
const char *subject_author_of(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Shows a member by its number. Returns false past the last one. */
bool subject_member(const struct subject *subject, size_t index, struct gossip_member *ret_member);

/* Where the node listens; all zero if it is not running. */
struct gossip_address subject_address(const struct subject *subject);

/* Whether this node has left its cluster. */
bool subject_has_left(const struct subject *subject);

/* The word for each enum push_limit. */
extern const char *const push_limit_words[];

/* All that `gossip peers` shows of a peer. */
struct shown_peer {
    struct member_status status;
    const char *standing;
    const char *author;      /* As which it writes now; NULL: none is known. */
    uint64_t lacks;          /* UINT64_MAX: it takes no part, or has not told what it has. */
    uint64_t lacks_since_ms; /* When the oldest such event was written; UINT64_MAX: none. */
    char version[12];        /* Such as "0.14.0"; empty: it is not known. */
    const char *progress;    /* NULL: it takes no part. */
};

/* index is that of a peer. Reads the store. DAMAGED, IO, NOMEM. */
int subject_peer(const struct subject *subject, size_t index, struct shown_peer *ret_peer);

/* A member, for the list of members or of those that hold pruning back. */
struct shown_member {
    struct gossip_member member;
    const char *state;
    bool is_removed; /* Its state is "evicted" then. */
    const char *rights;
    const char *writes;
    char issuer[2 * GOSSIP_KEY_SIZE + 1]; /* Empty: the cluster's key. */
    uint64_t expiry_ms;                   /* UINT64_MAX: it does not expire. */
    const bool *is_absent;                /* NULL: only a running node has a limit of absence. */
    uint64_t lacks;                       /* UINT64_MAX: it has not told what it has. */
    uint64_t kept_bytes;                  /* As of subject_kept_for(). */
};

/* How many events that count are above the floor. */
uint64_t subject_events_kept(const struct subject *subject);

/* The words of JSON and metrics: docs/how-to/disk.md. */
const char *subject_member_state(enum gossip_member_state state);

/* The words for the values of enums. NULL ends each list. */
extern const char *const reach_words[];
extern const char *const hold_words[];
extern const char *const gap_words[];
extern const char *const start_words[];
extern const char *const progress_words[];
extern const char *const evidence_words[]; /* By the number of the bit. */
extern const char *const cut_words[];      /* By gossip_author.is_forked. */

/* Returns false if the store cannot measure its room. */
bool subject_room(const struct subject *subject, struct gossip_room *ret_room);

/* The file system of the node's directory, in bytes. */
struct shown_volume {
    uint64_t size;
    uint64_t free; /* For an ordinary user. */
};

/* Returns false if the volume is not known, or tells no size. */
bool subject_volume(const struct subject *subject, struct shown_volume *ret_volume);

/* Whether the file cluster.key is in the node's directory. */
bool subject_holds_cluster_key(const struct subject *subject);

/* About the room of the events that stay because this member has not confirmed them. */
uint64_t subject_kept_for(const struct subject *subject, const struct gossip_member *member);

/* Whether somebody must act to close the gap. */
bool gap_lasts(enum gossip_gap gap);

/* "application", "context", "epoch-open" or "leave"; NULL for a kind of a later version. */
const char *event_kind_word(uint64_t kind);

/* Adds the name of the author with this id; if it is not known, ? and the
 * first digits of the id. */
void subject_add_author(const struct subject *subject, const uint8_t id[GOSSIP_ID_SIZE],
                        struct text *text);

/* Who has brought a recent delivery, and how. Both are NULL if that is not known. */
struct shown_sender {
    const struct gossip_address *address;
    const char *via; /* "push" or "exchange". */
};

struct shown_sender subject_sender(const struct gossip *gossip, uint64_t delivery);

#endif
