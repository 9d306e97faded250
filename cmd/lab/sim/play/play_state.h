/*
 * What the parts of the player share. Only play.c and play_*.c use it.
 */
#ifndef GOSSIP_LAB_PLAY_STATE_H
#define GOSSIP_LAB_PLAY_STATE_H

#include "cmd/lab/sim/play/play.h"
#include "cmd/lab/sim/script/wiring.h"
#include "gossip/base/splitmix.h"

constexpr int SAMPLE_MS = 1000;
constexpr int LATE_SAMPLE_MS = 600000; /* After the first day. */
constexpr int LOOK_MS = 10;
constexpr int SLOW_LOOK_MS = 100; /* For what is costly to ask, or takes seconds anyway. */
/* A node that has just started asks its peers what they know of it. Until then, for up to ten
 * seconds, it writes nothing. */
constexpr int ANSWER_MS = 15000;
/* An expectation that took less than this was not waited for: a real place needs a moment to
 * judge it, a virtual one does not. */
constexpr int MOMENT_MS = 100;
constexpr int LATE_MS = 1000;
/* A program that has just started again still prints what it had before. A mistake of its
 * recovery shows only after it has worked for a moment. */
constexpr int RECOVERY_MS = 1000;

/* A repeated statement or a load, which goes on while later statements are carried out. */
struct repeated {
    size_t index; /* Of the statement. */
    uint64_t began_ms;
    uint64_t until_ms;
    uint64_t count; /* How often it has happened. */
    bool is_told;   /* Its user was told that a turn was left out. */
    bool is_fresh;  /* No statement since has had a time. */
};

/* The present expectation or get, until it is judged or answered. */
struct asked {
    bool is_waiting;
    size_t index;       /* Of the statement. */
    bool is_settling;   /* First wait until what was published is on disk, ... */
    uint64_t settle_ms; /* ... but not past this time. */
    uint64_t began_ms;  /* When that wait was over. */
    uint64_t end_ms;
    uint64_t version;   /* Of the journal, when it was last judged. */
    uint64_t again_ms;  /* It is not judged again before this time. */
    bool is_put_off;    /* At the last look, a node has let a read wait for its values. */
    bool is_unanswered; /* A node could not show its values: ask again soon. */

    uint64_t asked_ms;  /* When the run came to the statement, ... */
    uint64_t script_ms; /* ... and the same by the script's time. */
    bool was_true_at_once;
    bool is_staying; /* It has been true since true_ms, and must stay so until end_ms. */
    uint64_t true_ms;
    uint64_t recovered_ms;    /* With `within`, an output counts only from then on. */
    struct node_set covered;  /* These nodes ran at a moment at which it was true. */
    struct node_set awaited;  /* The script brings these back in time, ... */
    struct node_set returned; /* ... and has brought these back. */
    struct node_set without;  /* These were left out of the judgements that count. */
    struct node_set held_for; /* It was true, but had to wait for these. */
};

/* A statement that has let time pass where the script's writer may not expect it. */
struct delay {
    unsigned line; /* 0: there is none. */
    struct node_set nodes;
};

/* A fault with `for` that has yet to end. */
struct ending {
    struct deed deed;
    uint64_t due_ms;
    uint64_t script_ms; /* The same by the script's time, which real time can be behind. */
};

/* What still needs a check. */
struct owed {
    struct owed_write {
        bool is_made;
        bool is_owed;
        uint64_t last_ms;
    } *writes; /* By the index of their statement. */
    size_t write_count;
    size_t write_capacity;
    size_t last_writes[SCRIPT_NODES_MAX]; /* That index for each node, plus 1; 0: none. */
    struct owed_node {
        unsigned line;     /* Of the check that has left the node out; 0: none. */
        bool is_of_writes; /* Then only another check of writes makes up for it. */
    } nodes[SCRIPT_NODES_MAX];
};

/* What the run knows of the lines that are still to come. */
struct ahead {
    size_t index;  /* Of the first statement that has not begun; SIZE_MAX: there is none. */
    uint64_t ms;   /* The run comes to it no earlier, ... */
    bool is_known; /* ... and no later. */
    bool is_timed; /* ms includes the statement's own `at`. */
};

/* The lab's looks at one node before a prune. */
struct looks {
    bool has_any;
    uint64_t last_ms;
    uint64_t enough_ms; /* If they go on until then, the node has had its time. */
};

struct play {
    const struct script *script;
    struct stage *stage;
    struct outcome *outcome;
    struct repeated *repeated;
    size_t repeated_count;
    size_t repeated_capacity;
    struct asked asked;
    struct ahead ahead;
    struct looks looks[SCRIPT_NODES_MAX];
    const struct reading **reads; /* What each get has shown, by the index of its statement. */
    size_t read_capacity;
    uint64_t sample_ms;      /* When to read the clocks next. */
    uint64_t late_ms;        /* How far the run is behind the script's time. */
    uint64_t recovered_ms;   /* RECOVERY_MS after the last restart of a node. */
    struct delay for_return; /* A `within` has waited until these nodes were back. */
    struct delay for_writes; /* A fault has waited for the writes of these nodes, ... */
    uint64_t written_then;   /* ... when so many were asked for. */
    struct wiring *wiring;
    struct splitmix lots[STATEMENTS];  /* By kind, so that shrinking changes few choices. */
    struct splitmix mark_lots;         /* For \{N} in texts. */
    uint64_t marked;                   /* The last number for \#. */
    struct node_set chosen;            /* By the last deed. */
    struct node_set hidden;            /* Behind a NAT. */
    struct node_set unjudged;          /* The last check of all nodes has left these out. */
    unsigned unread[SCRIPT_NODES_MAX]; /* The line of a config that no start has read; 0: none. */
    uint64_t deed_count;
    struct ending *endings;
    size_t ending_count;
    size_t ending_capacity;
    struct deed *settings; /* Of clocks, disks and lines, in order, unless they have ended. */
    size_t setting_count;
    size_t setting_capacity;
    uint64_t holders[SCRIPT_NODES_MAX]; /* The deed that has last changed each process. */
    uint64_t published;                 /* How many made-up events were published. */
    uint64_t written;                   /* How many writes were asked for. */
    uint32_t writes[SCRIPT_NODES_MAX];  /* The same for each node. */
    struct omissions unchecked;         /* Writes and changes since the last expectation. */
    struct owed owed;
    bool has_started;  /* play_start() was called. */
    bool failed;       /* The run cannot go on; a check says why. */
    bool is_refused;   /* The last statement was not carried out, and the run can go on. */
    bool has_left_out; /* The last turn of a repeated statement has left out a node. */
};

static inline uint64_t play_now(const struct play *play)
{
    return play->stage->ops->now_ms(play->stage);
}

static inline bool play_runs(const struct play *play, unsigned node)
{
    return journal_process(play->stage->journal, node) == PROCESS_UP;
}

/* When the next turn is due; UINT64_MAX: there is none. */
static inline uint64_t play_next_due(const struct play *play, const struct repeated *repeated)
{
    const struct statement *statement = &play->script->statements[repeated->index];
    uint64_t due;

    if (statement->kind == STATEMENT_LOAD)
        due = repeated->began_ms + repeated->count * statement->time_ms / statement->number;
    else
        due = repeated->began_ms + repeated->count * statement->every_ms;
    return due <= repeated->until_ms ? due : UINT64_MAX;
}

/* ---- play.c ---- */

struct check *play_add_check(struct play *play, unsigned line);

/* Ends the run if the stage could not do what it was told. */
void play_require(struct play *play, unsigned line, bool is_done);

/* Gives a failed check its advice, if a wait or a goodbye may be the cause. */
void play_advise(const struct play *play, struct check *check);

/* Whether a statement writes or reads at node. A star leaves out nodes that are no members now. */
bool play_is_at(const struct play *play, const struct statement *statement, unsigned node);

/* Whether a statement makes sense for node now. */
bool play_fits(const struct play *play, const struct statement *statement, unsigned node);

void play_omit(struct play *play, enum omission kind, unsigned line);

/* The nodes that do not run now, and that a `for` or a repeated statement brings back before
 * end_ms, which is script_end_ms by the script's time. */
struct node_set play_returning(const struct play *play, uint64_t end_ms, uint64_t script_end_ms);

/* Notes how an expectation that has been judged may mislead. */
void play_note_check(struct play *play, const struct statement *statement);

/* Writes a load or a get to the journal. */
void play_note(struct play *play, const struct statement *statement);

/* ---- Choosing nodes, and ending faults (play_deeds.c). ---- */

/* Carries out one turn of a statement, which the script has at script_ms. */
void play_perform(struct play *play, size_t index, uint64_t script_ms);

/* Ends the faults that are due, and those that the script has ended by script_ms. */
void play_end_faults(struct play *play, uint64_t script_ms);

/* ---- What is done to one node (play_nodes.c). ---- */

/* Carries out a statement at one of its nodes. Returns as the stage's calls do. */
typedef bool play_action(struct play *play, const struct statement *statement, unsigned node);

play_action play_leave, play_order, play_invite; /* play_members.c */

void play_at_node(struct play *play, const struct statement *statement, unsigned node);

/* A text with new numbers and the name of node for its marks, the caller's to free. */
struct script_text play_fill(struct play *play, const char *text, size_t size,
                             const struct script_marks *marks, unsigned node);

/* A load publishes at one node after the other; those that do not run are left out. */
void play_publish_in_turn(struct play *play, const struct repeated *repeated);

/* ---- Pruning (play_prune.c). ---- */

play_action play_prune;

/* Call this with each sample. It looks at the peers of the nodes that will soon prune.
 * Returns as the stage's calls do. */
bool play_look_before_prunes(struct play *play);

/* When the next such look is due; UINT64_MAX: not before the next sample. */
uint64_t play_looks_due_ms(const struct play *play);

/* Adds the time that a statement takes. The index stays. */
struct ahead play_ahead_after(struct ahead ahead, const struct statement *statement);

/* ---- The user's commands (play_commands.c). ---- */

play_action play_run;

/* Gives the journal what the command of an expectation prints at its nodes. */
void play_read_outputs(struct play *play, const struct statement *statement);

/* ---- The check of --strict (play_strict.c). ---- */

/* Call these for each write, and for each expectation that has been judged. */
void play_owe_write(struct play *play, const struct statement *statement, unsigned node);
void play_settle_owed(struct play *play, const struct statement *check);

/* Adds lines about all that has gone unchecked, and what to write; nothing if the script is sound.
 */
void play_tell_owed(const struct play *play, struct text *ret_witness);

/* ---- Expectations and gets (play_asks.c). ---- */

void play_ask(struct play *play, size_t index, uint64_t script_ms);

/* Whether the present `expect ... for` must be judged to its end before this fault ends. */
bool play_outlasts_check(const struct play *play, const struct ending *ending);

/* Judges the expectation if there is something new to judge, or tries the get. */
void play_look(struct play *play);

/* When to look again if nothing happens before. */
uint64_t play_look_ms(const struct play *play);

#endif
