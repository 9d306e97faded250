/*
 * Exit codes. Each means the same for every verb; docs/reference/cli.md lists them. Codes from 65
 * on are those of sysexits.h, for errors that stop a node.
 */
#ifndef CMD_EXIT_H
#define CMD_EXIT_H

#include "gossip/gossip.h"

#include <stdarg.h>
#include <stddef.h>

enum exit_code {
    EXIT_OK = 0,
    EXIT_NO = 1,            /* The answer is no, or the request could not be carried out. */
    EXIT_USAGE = 2,         /* The command line is not understood. */
    EXIT_NO_NODE = 3,       /* No node runs on the directory. */
    EXIT_TIMED_OUT = 4,     /* No answer in time. */
    EXIT_CONFLICT = 5,      /* The key has several values, or fails a condition. */
    EXIT_MISSED = 6,        /* A reader has missed events or changes. */
    EXIT_DAMAGED = 65,      /* Stored data contradicts itself. */
    EXIT_MEMORY = 71,       /* No memory or no descriptors left. */
    EXIT_INPUT_OUTPUT = 74, /* Reading or writing failed. A write may or may not have happened. */
    EXIT_LOCKED = 75,     /* Another process uses the directory, or an address is not there yet. */
    EXIT_PERMISSION = 77, /* The system forbids it, or others can read a key. */
    EXIT_CONFIGURATION = 78, /* An option, a file or the directory does not fit. */
};

/* The exit code for an enum gossip_error, for a node or for a verb that uses a node's files. */
enum exit_code exit_for(int error);

/* Writes "gossip: " and a line to stderr. Escape bytes from other nodes first. */
void complain(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* From now on the complaints of this thread replace ret_line[size] instead. NULL ends that. */
void complain_into(char *ret_line, size_t size);

/* Like complain(), for a notice that is no error. complain_into() does not catch it. */
void remark(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Prints the complaint if result is an enum gossip_error. Returns result. */
struct complaint;
int complain_of(int result, const struct complaint *complaint);

/* Prints the error in errno: "what path: reason; next". next says what the user can do. Returns
 * the matching enum gossip_error; the second, for verbs, its exit code. */
int complain_of_errno(const char *what, const char *path, const char *next);
enum exit_code complain_of_system(const char *what, const char *path, const char *next);

/* If error is one, prints that verb cannot make a key, and what the user can do. Returns error. */
int complain_of_making_key(const char *verb, int error);

/* Leaves all memory of this process and its children out of core dumps. */
void keep_secrets_from_dumps(void);

#endif
