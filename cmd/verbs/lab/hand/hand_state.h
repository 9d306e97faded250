/*
 * What the parts of experiments by hand share. Only hand_*.c uses it.
 */
#ifndef GOSSIP_LAB_HAND_STATE_H
#define GOSSIP_LAB_HAND_STATE_H

#include "cmd/base/directory.h"
#include "cmd/verbs/lab/hand/hand.h"
#include "cmd/lab/sim/play/play.h"

#include <stddef.h>
#include <stdint.h>

/* Files in the directory of results. */
#define HAND_SOCKET "up.socket"
#define HAND_LOCK   "up.lock" /* Held by the owner of the nodes; has its process and script. */
#define HAND_LOG    "up.log"  /* The owner's complaints. */

constexpr int HAND_GUESTS_MAX = 32;
constexpr int HAND_LINE_MAX = SCRIPT_LINE_MAX + 64;
constexpr int HAND_SEND_MS = 10000; /* How long a guest may take to read its answer. */

/* ---- The directory (hand_home.c). ---- */

struct hand_home {
    struct directory directory; /* Its path is lent. */
    int lock;                   /* -1: not held. */
};

/* The process that holds the lock, or held it last. */
struct hand_owner {
    long process;      /* 0: not known. */
    char script[4096]; /* Empty: there is none yet. */
};

/* Makes the directory if needed, takes the lock, and cleans up after an experiment that was killed.
 * EXIT_LOCKED: an experiment is up there. */
enum exit_code hand_home_take(const char *path, struct hand_home *ret_home);

/* Writes the owner's process and script to the lock. */
enum exit_code hand_home_sign(const struct hand_home *home, long process, const char *script);

/* Removes the lock, the socket and the log, and closes home. */
void hand_home_leave(struct hand_home *home);

/* Connects to the experiment in path. EXIT_NO_NODE: there is none. With is_ending, cleans up after
 * one that was killed; *ret_socket is then -1. */
enum exit_code hand_home_connect(const char *path, bool is_ending, int *ret_socket);

/* Listens on the socket, mode 0600. */
enum exit_code hand_home_listen(const struct hand_home *home, int *ret_socket);

/* ---- Requests and answers (hand_talk.c). ---- */

/* An answer to a guest. */
struct hand_answer {
    enum exit_code code;
    struct text out;
    struct text error;
};

/* False if the other side does not take it. */
bool hand_send(int socket, const void *data, size_t size);
bool hand_send_answer(int socket, const struct hand_answer *answer);

/* Waits for the whole answer. False if the connection ends before. Clear ret_answer in either
 * case. */
bool hand_receive_answer(int socket, struct hand_answer *ret_answer);

/* Shows the answer, and clears it. */
enum exit_code hand_show(struct hand_answer *answer);

/* ---- Status (hand_status.c). ---- */

struct hand_view {
    const struct script *script;
    const struct stage *stage;
    const struct wiring *wiring;
    const char *path;    /* Of the script that is written. */
    const char *waiting; /* The expectation that is waited for; NULL: none. */
};

void hand_print_status(const struct hand_view *view, struct text *ret_text);
void hand_print_status_json(const struct hand_view *view, struct text *ret_text);

/* ---- The process that owns the nodes. ---- */

/* A command that sends a request. */
struct guest {
    int socket;
    struct text input;
    char *line; /* Its request, once it is complete; points into input. */
    bool is_json;
};

struct hand {
    const struct run_wish *wish;
    struct script *script;
    struct hand_home *home;
    struct run run;
    struct stage *stage;
    struct play *play;
    struct results results;
    char *path;    /* Of the script's file. */
    int file;      /* The script's file. */
    size_t stored; /* How much of the script's text is in the file. */
    int log;
    off_t told; /* How much of the log was shown in answers. */
    int listener;
    int epoll;
    struct guest guests[HAND_GUESTS_MAX]; /* In the order in which they came. */
    unsigned guest_count;
    int waiting;      /* The socket of the guest whose expectation is waited for; -1: none. */
    size_t first;     /* How many statements there were before the first typed one. */
    uint64_t last_ms; /* When the last statement was carried out. */
    bool was_up[SCRIPT_PROCESSES_MAX];
    bool is_over;
};

/* Accepts new guests, and reads their requests (hand_guests.c). */
void hand_hear_guests(struct hand *hand);
void hand_drop_guest(struct hand *hand, unsigned number);

/* Sends the answer, and closes the connection. */
void hand_answer(struct hand *hand, unsigned number, struct hand_answer *what);
void hand_refuse(struct hand_answer *what, enum exit_code code, const char *text);

/* Carries out the requests that can be carried out now (hand_asked.c). After `down` there are no
 * more answers. */
void hand_do_asked(struct hand *hand);

/* Answers the waiting guest if its expectation is judged. */
void hand_look(struct hand *hand);

/* Adds `kill NODE` to the script for each node that has ended by itself, such as by a kill from
 * outside. */
void hand_note_ends(struct hand *hand);

/* Appends to the file what it lacks of the script. */
enum exit_code hand_write_script(struct hand *hand);

void hand_tell_status(struct hand *hand, bool is_json, struct text *ret_text);

/* ---- The whole (hand_driver.c). ---- */

/* Milliseconds since the stage was opened. */
uint64_t hand_now(const struct hand *hand);

/* Starts the nodes, reports that over socket, and then carries out requests until the end. Returns
 * the exit code for this process, which must own script and home. */
enum exit_code hand_drive(const struct run_wish *wish, struct script *script,
                          struct hand_home *home, int socket);

#endif
