/*
 * A node as json.c and plain.c show it.
 */
#ifndef CMD_VIEW_H
#define CMD_VIEW_H

#include "cmd/answers/names.h"
#include "gossip/gossip.h"
#include "gossip/membership.h"
#include "gossip/retention.h"

/* One --join, to be shown. */
struct join_view {
    const char *text;    /* As the user wrote it. */
    const char *trouble; /* Why no node has answered yet; NULL: one has. */
};

/* The nodes to join, as a running node knows them. Call view_join(). */
struct join_list {
    bool (*get)(const struct join_list *list, const struct gossip *gossip, size_t index,
                struct join_view *ret_join);
};

/* Rules for pruning, and what they have done so far. */
struct pruning_view {
    struct gossip_retention rules;
    uint64_t events;
    uint64_t bytes;
    enum gossip_kept kept; /* After the last slice. */
    int error;             /* Of the last slice. */
};

struct key_count {
    uint64_t keys;      /* That have a value. */
    uint64_t conflicts; /* That have several. */
};

struct view {
    struct gossip *gossip;
    const struct gossip_identity *identity;
    struct gossip_transport *transport; /* NULL: the node is not running. */
    const struct names *names;
    const struct join_list *joins;      /* The nodes to join; NULL: the node is not running. */
    const struct pruning_view *pruning; /* By --keep; or NULL. */
    uint64_t unheard_ms;                /* --unheard-after; 0: none. */
    const struct key_count *keys;       /* NULL: they are not counted. */
    bool colour;                        /* Use colours in text for people. */
};

/* How two events relate, and why. */
struct relation_view {
    struct gossip_dot a;
    struct gossip_dot b;
    enum gossip_relation relation;
    uint64_t seen; /* BEFORE: the last event of a's author that b has seen. AFTER: the reverse. */
};

/* A proof that an author has forked, and what this node knows of that author. */
struct proof_view {
    struct gossip_signed record;
    struct gossip_proof proof;
    int held;           /* Which of the two events this node has: 0, 1, or -1 for none. */
    uint64_t contested; /* Events of the author that were delivered but no longer count. */
};

/* Reads a proof and looks up its author. INVALID or FORGED (not a valid
 * proof), IO, DAMAGED, NOMEM. */
int view_proof(const struct view *view, const struct gossip_signed *record,
               struct proof_view *ret_proof);

/* An answer shows at most so many held-back events. */
enum { VIEW_HELD_MAX = 256 };

/* The state of a peer: as in gossip_peer(), but "indirect" if it is not heard here and
 * other nodes hear it, and "left" once it has left. */
enum view_state {
    VIEW_UNREACHED,
    VIEW_ALIVE,
    VIEW_SILENT,
    VIEW_INDIRECT,
    VIEW_LEFT,
    VIEW_STATES,
};
enum view_state view_peer_state(const struct view *view, size_t index,
                                const struct gossip_peer *peer);

/* "unreached", "alive", "silent", "indirect" or "left". */
const char *view_state_name(enum view_state state);

/* The standing of a key in the cluster: "member", "forked" (in one of its epochs), "left",
 * "evicted", or "orphaned" (the member that admitted it was evicted). */
const char *view_standing(const struct view *view, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Whether the key is out of the cluster: evicted or orphaned. */
bool view_is_out(const struct view *view, const uint8_t key[GOSSIP_KEY_SIZE]);

/* The name, as in clocks, of the author as which the key writes now; NULL if none is known. A key
 * has one author for each epoch. */
const char *view_author_of(const struct view *view, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Shows a --join by its number. Returns false past the last one. */
bool view_join(const struct view *view, size_t index, struct join_view *ret_join);

/* Shows a member by its number. Returns false past the last one. */
bool view_member(const struct view *view, size_t index, struct gossip_member *ret_member);

/* Writes a member's version, such as "0.2.0". Returns false if it is not known. */
enum { VIEW_VERSION_SIZE = 12 };
bool view_version(const struct view *view, size_t index, char ret_text[VIEW_VERSION_SIZE]);

/* Whether this node has left its cluster. */
bool view_has_left(const struct view *view);

/* What a member has not confirmed. */
struct lack_view {
    struct gossip_member member;
    bool is_known; /* It takes part, and has told what it has. */
    bool has_since;
    uint64_t since_ms; /* When the oldest such event was written. */
};

/* Reads the store. NOT_FOUND, DAMAGED, IO, NOMEM. */
int view_lack(const struct view *view, size_t index, struct lack_view *ret_lack);

/* How many events that count are above the floor. */
uint64_t view_events_kept(const struct view *view);

/* The words of JSON and metrics: docs/how-to/disk.md. */
const char *view_member_state(enum gossip_member_state state);
const char *view_hold(enum gossip_hold hold);
const char *view_kept(enum gossip_kept kept);
const char *view_gap(enum gossip_gap gap);

/* Returns false if the store cannot measure its room. */
bool view_room(const struct view *view, struct gossip_room *ret_room);

/* About the room of the events that stay because this member has not confirmed them. */
uint64_t view_kept_for(const struct view *view, const struct gossip_member *member);

/* Why a node that is read-only writes nothing, and what helps. */
struct full_view {
    const char *cause;
    const char *refusal; /* The cause, and that an event was not written. */
    const char *remedy;
};

struct full_view view_full(const struct view *view);

/* Whether somebody must act to close the gap. */
bool view_gap_lasts(enum gossip_gap gap);

/* What has cut an author: "fork" or "eviction". */
const char *view_cut_cause(const struct gossip_author *author);

/* "application", "context", "epoch-open" or "leave"; NULL for a kind of a later version. */
const char *view_event_kind(uint64_t kind);

/* "ready", "asking" or "fetching". */
const char *view_start_state(enum gossip_start_state state);

/* The name of bit number index of enum gossip_evidence; NULL past the last one. */
const char *view_evidence(size_t index);

/* Adds the name of the author with this id; if it is not known, ? and the
 * first digits of the id. */
void view_add_author(const struct view *view, const uint8_t id[GOSSIP_ID_SIZE], struct text *text);

/* Who has brought a recent delivery, and how. Both are NULL if that is not known. */
struct sender_view {
    const struct gossip_address *address;
    const char *via; /* "push" or "exchange". */
};

struct sender_view view_sender(const struct gossip *gossip, uint64_t delivery);

#endif
