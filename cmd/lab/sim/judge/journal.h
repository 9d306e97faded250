/*
 * The journal of a run: what was done and what was seen, in order. Every place keeps it in the same
 * way, and expectations are judged from it alone.
 *
 * What an event's author had shown before the event is its true past; no clock is trusted for that.
 * Nodes are numbers from 0. Authors and events are numbered in the order in which they came up. If
 * there is no memory, the process ends: this is a tool, not a service.
 */
#ifndef GOSSIP_LAB_JOURNAL_H
#define GOSSIP_LAB_JOURNAL_H

#include "cmd/lab/base/counts.h"
#include "cmd/lab/base/event_set.h"
#include "cmd/lab/sim/judge/omissions.h"
#include "cmd/lab/sim/judge/reading.h"
#include "cmd/lab/sim/script/script.h"
#include "gossip/limits.h"

enum journal_kind {
    JOURNAL_DONE,      /* A statement was carried out: line, text. */
    JOURNAL_ASKED,     /* node was asked to publish; text is the key, if there is one. */
    JOURNAL_PUBLISHED, /* node has shown an event that it has written. */
    JOURNAL_DELIVERED, /* node has shown another node's event, or one again. */
    JOURNAL_STARTED,   /* A process of node has started. */
    JOURNAL_ENDED,     /* A process of node has ended with code. line: what ended it; 0: itself. */
    JOURNAL_RESTORED,  /* The files of node were replaced by its backup, which has clock. */
    JOURNAL_CLOCK,     /* The clock of node was read: clock. */
    JOURNAL_TRAFFIC,   /* How many datagrams and bytes were sent since the start. */
    JOURNAL_NOTICE,    /* Something that a user wants to know: text. Of a floor also: clock. */
    JOURNAL_CHECKED,   /* An expectation was judged: line, text. */
    JOURNAL_READ,      /* node has answered a get: line, reading. */
    JOURNAL_NETWORK,   /* A partition or a cut has begun or ended: network. */
    JOURNAL_PAUSED,    /* node was paused. */
    JOURNAL_RESUMED,   /* node goes on. */
    JOURNAL_CLONED,    /* node is a copy, and does not show the events of clock. */
    JOURNAL_LEFT,      /* node was told to leave. */
    JOURNAL_EVICTED,   /* node was evicted; its events count up to clock. */
    JOURNAL_REMOVED,
    JOURNAL_SILENT, /* node calls its peer silent, which it has last heard at heard_ms. */
    JOURNAL_HEARD,  /* It no longer does. */
    JOURNAL_KINDS,
};

#define JOURNAL_NONE UINT32_MAX

constexpr int JOURNAL_EXCHANGES_MAX = 200000; /* Later ones are only counted. */

/* How an event has come to a node. */
enum journal_via {
    VIA_UNKNOWN,
    VIA_PUSH,
    VIA_EXCHANGE, /* The node has asked for it. */
};

/* node has sent its digest to peer. */
struct journal_exchange {
    uint64_t time_ms;
    uint64_t answered_ms; /* 0: no answer has come. */
    unsigned node;
    unsigned peer;
    bool is_in_step; /* By the answer. */
};

/* Who cannot reach whom. */
struct journal_network {
    struct counts sides; /* By node, from 1. All 0: there is no partition. */
    struct journal_cut {
        unsigned from;
        unsigned to;
    } *cuts; /* Sorted by from. */
    size_t cut_count;
    size_t cut_capacity;
};

struct journal_entry {
    enum journal_kind kind;
    uint64_t time_ms;
    unsigned line; /* 0: none. */
    unsigned node;
    uint32_t event;  /* JOURNAL_NONE: none. */
    bool is_again;   /* Of an event: the node had shown it before. */
    bool is_early;   /* Of an event: a cause was not shown yet. CLOCK: it has gone back. */
    bool is_telling; /* CHECKED: it failed, or had to be waited for. */
    bool is_refusal; /* NOTICE: a write was not made. */
    int code;
    unsigned sender; /* As in struct journal_shown. */
    enum journal_via via;
    unsigned peer;
    uint64_t heard_ms;
    uint64_t datagrams;
    uint64_t bytes;
    uint64_t shared_bytes;           /* On access links that nodes share. */
    struct counts clock;             /* By author. If an event is_early, what the node had shown. */
    char *text;                      /* NULL: none. */
    struct reading *reading;         /* NULL: none. */
    struct journal_network *network; /* NULL: none. */
    struct deed *deed;               /* DONE: see journal_deed(). */
};

struct journal_author {
    uint8_t id[GOSSIP_ID_SIZE];
    unsigned node;
    unsigned epoch; /* Of its node; the first is 1. */
    uint64_t last;  /* The greatest seq that was seen. */
    bool is_forked; /* Two events have one dot. */
};

struct journal_event {
    uint32_t author;
    uint64_t seq;
    unsigned node; /* The node that wrote it; until that is known, its author's node. */
    uint8_t hash[GOSSIP_HASH_SIZE];
    uint8_t supersedes[GOSSIP_HASH_SIZE];
    bool is_reissue;     /* It reissues the event with the hash supersedes. */
    bool is_payload;     /* It is for the application. */
    bool is_published;   /* Its writer has shown it. */
    uint64_t time_ms;    /* When its writer showed it; until then, when it was first seen. */
    struct counts clock; /* The event's own clock, which counts the event itself. */
    struct counts past;  /* What its writer had shown before. */
    char *text;
    size_t size;
    bool deletes;
    char *key;          /* NULL: it is no put and no delete. */
    uint32_t next_copy; /* From an original on, the events with its content; 0 ends them. */
};

/* What a node has last said of itself. */
struct journal_state {
    struct text unready;  /* Why it is not ready; empty: it is. */
    struct text problems; /* One a line. */
    uint64_t store_bytes; /* UINT64_MAX: it cannot tell. */
    uint64_t sent;
};

/* What the journal knows of a node. */
struct journal_node {
    bool is_up;
    bool is_paused; /* It answers nobody. */
    bool has_run;
    unsigned starts;
    int code;                   /* The exit code of its last process. */
    bool ended_by_itself;       /* No statement has ended that process. */
    struct event_set shown;     /* Events that it has shown and still has. */
    struct event_set ever;      /* Events that it should not show again. */
    struct counts seen;         /* The last seq that it has shown of each author. */
    struct event_set kept;      /* shown at the time of its backup. */
    struct counts kept_seen;    /* seen at the time of its backup. */
    struct counts kept_skipped; /* The same for skipped. */
    enum statement_kind backup; /* What has made that; 0: there is none. */
    uint64_t owed;              /* Writes that have no answer yet. */
    uint64_t refused;           /* Also unconfirmed ones. */
    struct journal_state state;
    struct counts clock; /* As last read. */
    bool has_clock;      /* clock was read since the last start. */

    bool is_out; /* The script has made it leave, or has evicted it. */
    bool is_evicted;
    bool is_removed;
    struct counts counted; /* Then its events count up to here. */
    struct counts skipped; /* Its floor, if it has taken one: it need not show these events. */
    uint64_t pruned;       /* Events below its floor, as last read. */
    enum script_member members[SCRIPT_NODES_MAX]; /* What it knows of each node, as last read. */
    struct node_set silent;
    struct node_set alive; /* These two are read with members. */
    struct node_set heard;
};

/* An event that a node shows. */
struct journal_shown {
    const uint8_t *id; /* Of its author: GOSSIP_ID_SIZE bytes. */
    unsigned author_node;
    bool is_own;     /* Written with a key of the node that shows it. */
    unsigned sender; /* The node that brought it, plus 1. 0: not known. */
    const char *via; /* "push" or "exchange". NULL or empty: not known. */
    const char *key; /* NULL or empty: none. */
    uint64_t seq;
    const uint8_t *hash;
    const uint8_t *supersedes; /* NULL: it reissues nothing. */
    bool is_payload;
    const void *data; /* NULL with is_payload: a delete. */
    size_t size;
    const struct counts *clock; /* By the journal's numbers of authors. */
};

struct journal {
    unsigned node_count;
    struct journal_node *nodes;
    struct journal_entry *entries;
    size_t entry_count;
    size_t entry_capacity;
    struct journal_author *authors;
    size_t author_count;
    size_t author_capacity;
    struct journal_event *events;
    size_t event_count;
    size_t event_capacity;
    uint32_t *places;          /* Open hash table of events: 0 is free, else number + 1. */
    uint32_t *originals;       /* The same, of the first event with each content. */
    size_t place_count;        /* Of each table. A power of two. */
    uint64_t version;          /* Grows whenever an expectation could be judged differently. */
    struct reading **readings; /* For the present expectation; those of one key stand together. */
    size_t reading_count;
    size_t reading_capacity;
    struct journal_exchange *exchanges;
    size_t exchange_count; /* Also those past the limit. */
    size_t exchange_capacity;
    bool may_have_floors; /* Some node was told to prune. */
    struct omissions omissions;
};

void journal_start(struct journal *journal, unsigned node_count);
void journal_clear(struct journal *journal);

/* Adds a node, with the next number. */
void journal_add_node(struct journal *journal);

/* The number of the author with this id. A new author is added to node. */
uint32_t journal_author(struct journal *journal, const uint8_t id[GOSSIP_ID_SIZE], unsigned node);

/* The event with this hash, or with this dot; JOURNAL_NONE: there is none. */
uint32_t journal_find_hash(const struct journal *journal, const uint8_t hash[GOSSIP_HASH_SIZE]);
uint32_t journal_find(const struct journal *journal, struct script_dot dot);

/* The first event that came up with the same content: a node can write an event again several
 * times, and each copy names the original, which may never have been shown. */
uint32_t journal_original(const struct journal *journal, uint32_t event);

/* The first event with the same dot: event itself, unless the dot was used twice. */
uint32_t journal_first_of(const struct journal *journal, uint32_t event);

/* Call each of these when it happens; time_ms must not go back. */
void journal_done(struct journal *journal, uint64_t time_ms, unsigned line, const char *text);
void journal_asked(struct journal *journal, uint64_t time_ms, unsigned line, unsigned node,
                   const char *key);
void journal_shown(struct journal *journal, uint64_t time_ms, unsigned node,
                   const struct journal_shown *shown);
void journal_started(struct journal *journal, uint64_t time_ms, unsigned node);
/* line: the statement that ended the process; 0: it has ended by itself. */
void journal_ended(struct journal *journal, uint64_t time_ms, unsigned line, unsigned node,
                   int code, const char *text);
/* node has answered a write: GOSSIP_OK, UNCONFIRMED, or any other error for a refusal, with its
 * reason. */
void journal_result(struct journal *journal, uint64_t time_ms, unsigned node, int error,
                    const char *reason);
/* Empties the state of node, for the caller to fill in. */
struct journal_state *journal_new_state(struct journal *journal, unsigned node);
/* node starts without its events and its clock, and does not know that it ever had any. */
void journal_forgot(struct journal *journal, uint64_t time_ms, unsigned node);
/* Whether node calls peer silent now. It has last heard it so many milliseconds ago. */
void journal_silence(struct journal *journal, uint64_t time_ms, unsigned node, unsigned peer,
                     bool is_silent, uint64_t heard_ago_ms);
/* Returns the exchange's number, from 1, for journal_answered(). */
size_t journal_exchange(struct journal *journal, uint64_t time_ms, unsigned node, unsigned peer);
void journal_answered(struct journal *journal, uint64_t time_ms, size_t exchange, bool is_in_step);
void journal_paused(struct journal *journal, unsigned node, bool is_paused);
/* Takes over network, which is from room_new(). */
void journal_network(struct journal *journal, uint64_t time_ms, struct journal_network *network);
/* node has left or was evicted, as its struct journal_node says by now. */
void journal_out(struct journal *journal, uint64_t time_ms, unsigned node);
void journal_backed_up(struct journal *journal, unsigned node, enum statement_kind kind);
/* copy is a new machine with the files of node, and shows only events that node had not shown. Do
 * not call this if it shows all of them again, as on the simulator. */
void journal_cloned(struct journal *journal, unsigned node, unsigned copy);
void journal_restored(struct journal *journal, uint64_t time_ms, unsigned line, unsigned node);
void journal_clock(struct journal *journal, uint64_t time_ms, unsigned node,
                   const struct counts *clock);
/* is_taken: the node has taken a floor from a peer. */
void journal_floor(struct journal *journal, uint64_t time_ms, unsigned node,
                   const struct counts *floor, bool is_taken);
void journal_traffic(struct journal *journal, uint64_t time_ms, uint64_t datagrams, uint64_t bytes,
                     uint64_t shared_bytes);
void journal_notice(struct journal *journal, uint64_t time_ms, unsigned node, const char *text);
/* is_telling: a user wants to know when it was judged. */
void journal_checked(struct journal *journal, uint64_t time_ms, unsigned line, const char *text,
                     bool is_telling);

/* Both take over reading. The answer to a get stays as an entry; a reading for an expectation stays
 * until journal_forget_readings(). */
void journal_read(struct journal *journal, uint64_t time_ms, unsigned line,
                  struct reading *reading);
void journal_add_reading(struct journal *journal, struct reading *reading);
void journal_forget_readings(struct journal *journal);

/* Whether entry tells of a statement of script that was carried out, and how. An entry without a
 * deed of its own means the statement as it is written. */
bool journal_deed(const struct journal_entry *entry, const struct script *script,
                  struct deed *ret_deed);

/* PROCESS_UP, PROCESS_PAUSED or PROCESS_DOWN. */
enum process journal_process(const struct journal *journal, unsigned node);

/* Whether an eviction has made this event of author void. */
bool journal_is_cut(const struct journal *journal, uint32_t author, uint64_t seq);

/* Whether node has shown or skipped all events of clock. */
bool journal_has_passed(const struct journal *journal, unsigned node, const struct counts *clock);

/* How many events of the application node has shown. */
uint64_t journal_count_shown(const struct journal *journal, unsigned node);

/* Whether node has event, or the same content under another name: shown, or below a floor
 * that it has taken. */
bool journal_has(const struct journal *journal, unsigned node, uint32_t event);

/* Whether node has the content of event under another name. */
bool journal_has_copy(const struct journal *journal, unsigned node, uint32_t event);

/* Writes "n3:17" or "n3'2:17"; and "{n1:2 n3'2:17}", sorted by node. */
void journal_dot_text(const struct journal *journal, const struct script *script, uint32_t event,
                      char *ret_text, size_t size);
void journal_clock_text(const struct journal *journal, const struct script *script,
                        const struct counts *clock, char *ret_text, size_t size);

#endif
